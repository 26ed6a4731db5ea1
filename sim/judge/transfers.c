/* When leaders may have been handing over, according to the calls of MoveLeader, and whether they
 * had to succeed. */
#include "impl.h"
#include "pb/rpc.pb-c.h"

bool transfer_next(const struct journal *journal, size_t *cursor, struct transfer *transfer)
{
    const struct oracle_timeouts *timeouts = &journal->oracle.timeouts;
    while (*cursor < journal->calls.calls.count) {
        const struct call *call = &journal->calls.calls.items[(*cursor)++];
        if (call->method != METHOD_MOVE_LEADER || call->sent_order == CALL_NONE ||
            call->status == GRPC_FAILED_PRECONDITION) {
            continue;
        }
        /* A leader gives up after an election timeout (thesis 3.10). */
        int64_t to_ns = call->sent_ns + timeouts->election_ns;
        int64_t known_ns = call->end == CALL_END_OK ? call->end_ns : to_ns;
        known_ns +=
            call->end == CALL_END_OK ? timeouts->round_trip_ns + journal->platform.slack_ns : 0;
        *transfer = (struct transfer){call->sent_ns, known_ns < to_ns ? known_ns : to_ns};
        return true;
    }
    return false;
}

/* True if another transfer or a membership change was requested so near that it may interfere. */
static bool met_other_request(const struct journal *journal, const struct call *call)
{
    int64_t from_ns = call->sent_ns - journal->oracle.bound_ns;
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *other = &journal->calls.calls.items[i];
        if (other != call && (is_change(other->method) || other->method == METHOD_MOVE_LEADER) &&
            other->sent_ns <= call->end_ns && other->sent_ns >= from_ns &&
            !peer_urls_are_malformed(journal, other)) {
            return true;
        }
    }
    return false;
}

/* True if the call has waited for half an election timeout although its target was in the quorum of
 * *must*, and the few messages and syncs of a transfer need much less. */
static bool has_failed_needlessly(struct journal *journal, const struct call *call)
{
    const struct oracle_timeouts *timeouts = &journal->oracle.timeouts;
    int64_t due_ns = call->sent_ns + timeouts->election_ns / 2;
    if (call->end_ns <= due_ns || due_ns > journal->end_ns ||
        oracle_delay_ns(timeouts) > timeouts->election_ns / 4 ||
        oracle_track_during(&journal->oracle.writes, call->sent_ns, due_ns) != ORACLE_MUST ||
        met_other_request(journal, call)) {
        return false;
    }
    Etcdserverpb__MoveLeaderRequest *request = call_request(call, journal->mem);
    const struct oracle_sample *sample = journal_sample_at(journal, call->sent_ns);
    size_t asked = journal_find_endpoint(journal, call->route->endpoint);
    bool well = false;
    for (size_t i = 0; i < journal->member_count; i++) {
        well = well || (sample->ids[i] == request->targetid &&
                        (sample->answer.set & sample->published & bit(i)) != 0);
    }
    pb_free(journal->mem, &request->base);
    return well && asked != SIZE_MAX && (sample->answer.set & bit(asked)) != 0;
}

void judge_transfers(struct journal *journal)
{
    for (size_t i = 0; i < journal->calls.calls.count && !journal_is_polled(journal); i++) {
        const struct call *call = &journal->calls.calls.items[i];
        if (call->method == METHOD_MOVE_LEADER && call->sent_order != CALL_NONE &&
            has_failed_needlessly(journal, call)) {
            struct buf text = {.mem = journal->mem};
            buf_printf(
                &text,
                "the leader did not hand over though it MUST\n"
                "rule: a voter without faults takes over at once (thesis 3.10)\n%s: MoveLeader at ",
                call->route->client->name);
            format_time(journal, call->sent_ns, &text);
            journal_fail(journal, VERDICT_STALLED, "oracle", "must", "transfer", buf_cstr(&text));
            return;
        }
    }
}
