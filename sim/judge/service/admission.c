/* Which calls a member takes, by its role during the call. As in etcd, a learner serves only the
 * status, serializable reads and backups, and a client can ask to be served only by a member that
 * knows a leader. Only for the simulator, where every change of a role is known. */
#include "impl.h"

/* Returns when the client got the first message of a stream; INT64_MAX: never. */
static int64_t first_received_ns(const struct call_log *log, const struct call *call)
{
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        if (log->messages.items[i].received) {
            return log->messages.items[i].at_ns;
        }
    }
    return INT64_MAX;
}

/* Returns the time in which a connection carries all messages of a stream. */
static int64_t transfer_ns(const struct facts *facts, const struct call *call)
{
    const struct journal *journal = facts->journal;
    const struct call_log *log = &journal->calls;
    struct buf scratch = {.mem = journal->mem};
    size_t bytes = 0;
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        bytes += call_bytes_read(log->messages.items[i].bytes, &scratch).len;
    }
    buf_fini(&scratch);
    return limits_carry_ns(&facts->limits, bytes);
}

static bool is_for_learners(struct journal *journal, const struct call *call)
{
    return call->method == METHOD_STATUS || call->method == METHOD_SNAPSHOT ||
           call_is_serializable_range(call, journal->mem);
}

static const char *mistake_of_service(struct journal *journal, const struct member_facts *roles,
                                      const struct call *call)
{
    int64_t served_ns = first_received_ns(&journal->calls, call);
    served_ns = served_ns == INT64_MAX && call->end == CALL_END_OK ? call->end_ns : served_ns;
    if (served_ns == INT64_MAX || periods_meet(&roles->down, call->sent_ns, served_ns)) {
        return NULL;
    }
    if (periods_cover(&roles->learner, call->sent_ns, served_ns) &&
        !is_for_learners(journal, call)) {
        return "a learner has served the call";
    }
    return call->needs_leader && periods_cover(&roles->leaderless, call->sent_ns, served_ns)
               ? "the call needs a leader, and was served by a member that knew none"
               : NULL;
}

static const char *mistake_of_refusal(const struct member_facts *roles, const struct call *call,
                                      struct slice error)
{
    if (periods_meet(&roles->down, call->sent_ns, call->end_ns)) {
        return NULL;
    }
    if (slice_eq_str(error, err_text(ERR_ETCD_LEARNER_RPC))) {
        return periods_meet(&roles->learner, call->sent_ns, call->end_ns)
                   ? NULL
                   : "the member refused the call as unsupported for a learner, but was no learner";
    }
    if (!slice_eq_str(error, err_text(ERR_ETCD_NO_LEADER))) {
        return NULL;
    }
    if (call->method == METHOD_WATCH && !call->needs_leader) {
        return "a watch that needs no leader was ended for the lack of one";
    }
    /* Renewals that need a leader end with each change of it. */
    bool renews = call->method == METHOD_LEASE_KEEP_ALIVE && call->needs_leader;
    return renews || periods_meet(&roles->leaderless, call->sent_ns, call->end_ns)
               ? NULL
               : "the call was refused for the lack of a leader, but the member knew one";
}

/* True if the client of a watch that needs a leader was not told that its member has none. Such a
 * client, as the API server of Kubernetes is, relies on that to move to another member. */
static bool was_left_waiting(const struct facts *facts, const struct call *call, size_t member)
{
    const struct journal *journal = facts->journal;
    const struct member_facts *roles = &facts->members[member];
    const struct periods *p = &roles->leaderless;
    int64_t heard_ns = first_received_ns(&journal->calls, call);
    if (heard_ns == INT64_MAX || call->resumed_ns != 0) {
        return false;
    }
    int64_t limit_ns = facts->limits.leaderless_ns + transfer_ns(facts, call);
    for (size_t i = periods_first_until(p, heard_ns); i < p->count; i++) {
        int64_t from_ns = p->items[i].from_ns > heard_ns ? p->items[i].from_ns : heard_ns;
        int64_t due_ns = from_ns + limit_ns;
        if (due_ns >= call->end_ns || due_ns >= journal->end_ns) {
            return false;
        }
        int64_t since_ns = from_ns - facts_lag_ns(facts, due_ns);
        if (due_ns < p->items[i].to_ns && !periods_meet(&roles->down, call->sent_ns, due_ns) &&
            facts_unhindered(facts, member, since_ns, due_ns) &&
            !facts_client_fault(facts, member, since_ns, due_ns)) {
            return true;
        }
    }
    return false;
}

static const char *mistake_of(const struct facts *facts, const struct call *call,
                              struct buf *scratch)
{
    struct journal *journal = facts->journal;
    size_t member = journal_find_endpoint(journal, call->route->endpoint);
    if (member == SIZE_MAX) {
        return NULL;
    }
    const char *mistake = mistake_of_service(journal, &facts->members[member], call);
    if (mistake == NULL && call->end == CALL_END_ERROR) {
        mistake = mistake_of_refusal(&facts->members[member], call,
                                     call_bytes_read(call->answer, scratch));
    }
    /* Watches of commands are left out: the journal does not show when their process ended. */
    if (mistake == NULL && call->method == METHOD_WATCH && call->needs_leader &&
        call->route->client->source == SOURCE_LOAD && was_left_waiting(facts, call, member)) {
        mistake =
            "a watch that needs a leader has stayed open for four election timeouts without one";
    }
    return mistake;
}

void judge_admission(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    struct buf scratch = {.mem = journal->mem};
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        if (call->sent_order == CALL_NONE) {
            continue;
        }
        const char *mistake = mistake_of(facts, call, &scratch);
        if (mistake != NULL) {
            fail_member_answer(journal, call, RULE_ROLE_SERVES, mistake);
            break;
        }
        if (call->end == CALL_END_OK || call->end == CALL_END_ERROR) {
            rule_held(journal, RULE_ROLE_SERVES);
        }
    }
    buf_fini(&scratch);
}
