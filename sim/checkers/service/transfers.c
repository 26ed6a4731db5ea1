/* Finds transfers to a voter without faults that have not succeeded in time. */
#include "base/text.h"
#include "impl.h"

/* True if another transfer or a membership change was requested so near that it may interfere. */
static bool met_other_request(const struct journal *journal, const struct call *call)
{
    int64_t from_ns = call->sent_ns - journal->oracle.bound_ns;
    ARRAY_EACH (other, journal->calls.calls) {
        if (other != call && (is_change(other->method) || other->method == METHOD_MOVE_LEADER) &&
            other->sent_ns <= call->end_ns && other->sent_ns >= from_ns &&
            !peer_urls_are_malformed(journal, other)) {
            return true;
        }
    }
    return false;
}

/* True if the target was in the quorum of *must* until this time, and the transfer fits into the
 * election timeout after which the leader gives it up. */
static bool had_to_succeed(const struct facts *facts, const struct call *call, int64_t due_ns)
{
    struct journal *journal = facts->journal;
    if (due_ns > journal->end_ns || !has_time_to_transfer(facts, RULE_TRANSFER) ||
        !deadline_applies(facts, RULE_TRANSFER, call->sent_ns, due_ns) ||
        oracle_track_during(&journal->oracle.writes, call->sent_ns, due_ns) != ORACLE_MUST) {
        return false;
    }
    member_id_t target = target_of(journal, call);
    const struct moment then = facts_at(facts, call->sent_ns);
    size_t asked = member_of(journal, call);
    bool well = false;
    for (size_t i = 0; i < journal->member_count; i++) {
        well = well || (facts_id_at(facts, i, call->sent_ns) == target &&
                        (then.must & then.published & bit(i)) != 0);
    }
    return well && asked != SIZE_MAX && (then.must & bit(asked)) != 0;
}

void check_transfers(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->method != METHOD_MOVE_LEADER || call->sent_order == CALL_NONE ||
            !call_is_own(call)) {
            continue;
        }
        int64_t due_ns = call->sent_ns + facts->limits.hand_over_ns;
        bool refused = call->end_ns <= due_ns && call->end != CALL_END_OK;
        if (refused || !had_to_succeed(facts, call, due_ns) ||
            !rule_needs(journal, RULE_TRANSFER, NEED_LONE_REQUEST,
                        !met_other_request(journal, call))) {
            continue;
        }
        if (call->end_ns <= due_ns) {
            rule_held(journal, RULE_TRANSFER);
        } else {
            const char *text =
                text_printf(journal->mem, "%s: MoveLeader at %s", call->route->client->name,
                            failure_time(journal, call->sent_ns));
            rule_broken(journal, RULE_TRANSFER,
                        (struct breach){.what = "the leadership transfer did not complete in time, "
                                                "although both members were healthy",
                                        .details = text,
                                        .call = call});
            return;
        }
    }
}
