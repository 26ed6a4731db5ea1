/* Calls that end without an answer of the API. Clients take them for an unknown outcome, which no
 * model contradicts, so each needs a cause in the run. Only for the simulator, where all faults are
 * known. */
#include "impl.h"

/* Returns the first moment from which on a member may stop, or lose a connection to a client. */
static int64_t intact_until_ns(const struct facts *facts)
{
    const struct journal *journal = facts->journal;
    /* With a short timeout for its pings, a member closes the connections of distant clients. */
    int64_t until_ns = flag_is_given(journal, "grpc-keepalive-timeout") ? 0 : journal->end_ns;
    until_ns = facts_intact_until_ns(facts) < until_ns ? facts_intact_until_ns(facts) : until_ns;
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        until_ns = call->method == METHOD_MEMBER_REMOVE && call->sent_ns < until_ns ? call->sent_ns
                                                                                    : until_ns;
    }
    return until_ns;
}

/* True for an error of etcd's API, or of the connection. */
static bool is_defined(struct slice error)
{
    static const char *const beginnings[] = {"etcdserver: ", "auth: ",      "election: ",
                                             "mutex: ",      "\"leader\" ", "context ",
                                             "grpc: ",       "transport "};
    for (size_t i = 0; i < sizeof(beginnings) / sizeof(beginnings[0]); i++) {
        if (slice_starts_with(error, beginnings[i])) {
            return true;
        }
    }
    return false;
}

/* True if the member has given up an answer that it wrote in pieces, because a snapshot replaced
 * its keys or the client did not read. */
static bool is_given_up(const struct call *call, struct slice error)
{
    bool in_pieces = (call->method <= METHOD_TXN && call->method != METHOD_PUT) ||
                     call->method == METHOD_WATCH || call->method == METHOD_SNAPSHOT ||
                     call->method == METHOD_LEASE_TIME_TO_LIVE;
    return in_pieces && (slice_eq_str(error, err_text(ERR_AGAIN)) ||
                         slice_eq_str(error, err_text(ERR_CANCELED)) ||
                         slice_eq_str(error, err_text(ERR_TIMEOUT)));
}

/* Returns the rule that the end of the call breaks in any run, or RULE_COUNT. Steps may send
 * requests that a member cannot read, and may close their streams. A defragmentation passes on
 * errors of the disk. */
static enum rule_name broken_rule(const struct call *call, struct slice error)
{
    bool valid = call->route->client->source == SOURCE_LOAD;
    if (call->end == CALL_END_OK) {
        bool endless = call->method == METHOD_WATCH || call->method == METHOD_OBSERVE;
        return valid && endless ? RULE_STREAM_END : RULE_COUNT;
    }
    bool excused =
        slice_eq_str(error, err_text(ERR_IO)) || slice_eq_str(error, err_text(ERR_PROTO));
    if (call->status == GRPC_UNIMPLEMENTED || (call->status == GRPC_INTERNAL && !excused)) {
        return RULE_GRPC;
    }
    return valid && call->method != METHOD_DEFRAGMENT && !is_defined(error) &&
                   !is_given_up(call, error)
               ? RULE_API_ERROR
               : RULE_COUNT;
}

/* True if the member has closed the connection, or has said that it stops. It may do the first to a
 * client that does not read, and a command may be on a host that has a fault. */
static bool is_cut_off(const struct call *call, struct slice error)
{
    return call->route->client->source == SOURCE_LOAD && call->resumed_ns == 0 &&
           (slice_eq_str(error, "transport is closing") ||
            slice_eq_str(error, err_text(ERR_ETCD_STOPPED)));
}

/* True if the call broke no rule only because of an exemption: for its error, or for a fault that
 * did not hit its member. */
static bool is_excused(const struct facts *facts, const struct call *call, struct slice error)
{
    const struct journal *journal = facts->journal;
    if (call->end != CALL_END_ERROR || (is_defined(error) && !is_cut_off(call, error))) {
        return false;
    }
    size_t member = journal_find_endpoint(journal, call->route->endpoint);
    return member != SIZE_MAX &&
           (!is_defined(error) ||
            (facts_unhindered(facts, member, call->sent_ns, call->end_ns) &&
             !facts_client_fault(facts, member, call->sent_ns, call->end_ns)));
}

/* Counts a call that has broken no rule. */
static void count_call(const struct facts *facts, const struct call *call, struct slice error,
                       int64_t intact_ns)
{
    struct journal *journal = facts->journal;
    bool of_load = call->route->client->source == SOURCE_LOAD;
    bool failed = call->end == CALL_END_ERROR;
    rule_held(journal, RULE_GRPC);
    if (failed && of_load && (call->method == METHOD_WATCH || call->method == METHOD_OBSERVE)) {
        rule_held(journal, RULE_STREAM_END);
    }
    if (failed && is_defined(error)) {
        rule_held(journal, RULE_API_ERROR);
    }
    if (!is_excused(facts, call, error)) {
        if (of_load && call->end_ns < intact_ns) {
            rule_held(journal, RULE_CONNECTION);
        }
    } else if (is_defined(error)) {
        rule_excused(journal, RULE_CONNECTION, EXCUSE_EARLIER_FAULT);
    } else {
        rule_excused(journal, RULE_API_ERROR, EXCUSE_OTHER_ERROR);
    }
}

void judge_broken_calls(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    struct buf scratch = {.mem = journal->mem};
    int64_t intact_ns = intact_until_ns(facts);
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        if (call->sent_order == CALL_NONE ||
            (call->end != CALL_END_ERROR && call->end != CALL_END_OK)) {
            continue;
        }
        struct slice error =
            call->end == CALL_END_ERROR ? call_bytes_read(call->answer, &scratch) : slice_str("OK");
        enum rule_name rule = broken_rule(call, error);
        bool early = rule == RULE_COUNT && call->end_ns < intact_ns && is_cut_off(call, error);
        size_t member = rule != RULE_COUNT || early
                            ? journal_find_endpoint(journal, call->route->endpoint)
                            : SIZE_MAX;
        if (member != SIZE_MAX &&
            (!early || facts_unhindered(facts, member, call->sent_ns, call->end_ns))) {
            fail_member_answer(journal, call, early ? RULE_CONNECTION : rule,
                               journal_text(journal, "the call has ended with: %.*s",
                                            (int)error.len, (const char *)error.ptr));
            break;
        }
        count_call(facts, call, error, intact_ns);
    }
    buf_fini(&scratch);
}
