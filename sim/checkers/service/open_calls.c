/* How long calls stay open. A client takes a timeout for an unknown outcome, which no model
 * contradicts, and never learns what a member still keeps for a call that has ended. */
#include "base/duration.h"
#include "base/text.h"
#include "impl.h"

/* A call of Lock or Election has its own place, and those of the calls that it makes. */
#define PLACES_OF_CALL 3

/* Deadlines -------------------------------------------------------------------------------------*/

/* Returns the time less the most that the drift of a clock takes off. */
static int64_t least_ns(int64_t time_ns)
{
    return time_ns - (limits_with_drift_ns(time_ns) - time_ns) - MS_NS;
}

/* Returns for how long the call had to wait before it could end with this text; 0: any time. */
static int64_t patience_ns(const struct facts *facts, const struct call *call, struct slice text)
{
    int64_t left_ns = (int64_t)call->left_ms * MS_NS;
    if (!slice_starts_with(text, err_text(ERR_DEADLINE)) &&
        !slice_starts_with(text, err_text(ERR_ETCD_TIMEOUT))) {
        return 0;
    }
    if (call->end == CALL_END_ABANDONED) {
        return left_ns;
    }
    return call->method == METHOD_MOVE_LEADER ? 0 : MIN(left_ns, facts->limits.request_least_ns);
}

/* True if a promotion was decided by a leader whose apply loop had no reason to lag. */
static bool had_prompt_leader(const struct facts *facts, const struct call *call)
{
    size_t member = member_of(facts->journal, call);
    return member != SIZE_MAX &&
           prompt_during(facts, member, call->sent_ns, call->end_ns) != NULL &&
           facts_ordinary(facts, call->sent_ns, call->end_ns);
}

/* True if the call timed out waiting for the applied index, and etcd has such a wait in it. */
static bool awaited_applied_index(const struct facts *facts, const struct call *call)
{
    return call->end == CALL_END_ERROR &&
           slice_eq_str(error_of(facts->journal, call), err_text(ERR_ETCD_TIMEOUT_APPLIED)) &&
           (call->method == METHOD_LEASE_KEEP_ALIVE || call->method == METHOD_LEASE_TIME_TO_LIVE ||
            (call->method == METHOD_MEMBER_PROMOTE && !had_prompt_leader(facts, call)));
}

/* True if the call may time out this much too early: a clock has jumped so far, which may be that
 * of the leader; or its member has replaced the keys from which it answers. */
static bool may_time_out(const struct facts *facts, const struct call *call, int64_t early_ns)
{
    for (size_t i = 0; i < facts->journal->member_count; i++) {
        if (facts_jumps_ns(facts, i, call->sent_ns, call->end_ns, INT64_MAX) >= early_ns) {
            return true;
        }
    }
    size_t member = member_of(facts->journal, call);
    return member != SIZE_MAX &&
           periods_meet(&facts->members[member].installs, call->sent_ns, call->end_ns);
}

/* True if the member may have stopped while it sent the answer of a write in pieces. Any other
 * error would tell the client that nothing was written. */
static bool may_have_cut_answer(const struct facts *facts, const struct call *call)
{
    size_t member = member_of(facts->journal, call);
    return (call->method == METHOD_DELETE_RANGE || call->method == METHOD_TXN) &&
           call->end == CALL_END_ERROR && member != SIZE_MAX &&
           (member_was_ending(facts, member, call->sent_ns, call->end_ns) ||
            knew_its_removal(facts, member, call->end_ns));
}

void check_open_calls(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    ARRAY_EACH (call, journal->calls.calls) {
        if ((call->end != CALL_END_ERROR && call->end != CALL_END_ABANDONED) ||
            call->left_ms == 0) {
            continue;
        }
        int64_t wait_ns = patience_ns(facts, call, error_of(journal, call));
        int64_t took_ns = call->end_ns - call->sent_ns;
        if (wait_ns == 0) {
            continue;
        }
        if (took_ns >= least_ns(wait_ns)) {
            rule_held(journal, RULE_PATIENCE);
            continue;
        }
        if (awaited_applied_index(facts, call)) {
            wait_ns = MIN(wait_ns, facts->limits.lease_applied_ns);
        }
        if (took_ns >= least_ns(wait_ns)) {
            rule_exempted(journal, RULE_PATIENCE, EXEMPTION_APPLIED_WAIT);
        } else if (may_time_out(facts, call, least_ns(wait_ns) - took_ns)) {
            rule_exempted(journal, RULE_PATIENCE, EXEMPTION_EARLY_TIMEOUT);
        } else if (may_have_cut_answer(facts, call)) {
            rule_exempted(journal, RULE_PATIENCE, EXEMPTION_CUT_ANSWER);
        } else {
            fail_member_answer(
                journal, call, RULE_PATIENCE,
                text_printf(journal->mem, "the call timed out after only %lldms of %lld",
                            (long long)(took_ns / MS_NS), (long long)(wait_ns / MS_NS)));
            break;
        }
    }
}

/* What members keep -----------------------------------------------------------------------------*/

/* Returns how many watches the client of a stream can have asked for. */
static size_t watches_of(const struct call_log *log, const struct call *call)
{
    size_t count = 1;
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        count += !log->messages.items[i].received;
    }
    return count;
}

struct obs_calls calls_needed(const struct facts *facts, size_t member, int64_t time_ns)
{
    struct journal *journal = facts->journal;
    /* A member learns of the end of a call soon, but a lock first has to delete its key. */
    int64_t ended_ns = time_ns - facts->limits.state_known_ns;
    int64_t claimed_ns = ended_ns - 2 * facts->limits.request_timeout_ns;
    struct obs_calls needed = {0};
    ARRAY_EACH (call, journal->calls.calls) {
        bool is_recipe = call->method >= METHOD_LOCK && call->method <= METHOD_RESIGN;
        if (call->sent_ns > time_ns ||
            call->end_ns < (is_recipe && call->end != CALL_END_OK ? claimed_ns : ended_ns) ||
            member_of(journal, call) != member) {
            continue;
        }
        needed.pending += is_recipe ? PLACES_OF_CALL : 1;
        needed.watches +=
            call->method == METHOD_WATCH ? watches_of(&journal->calls, call) : is_recipe;
    }
    return needed;
}
