/* When leaders may have been handing over, according to the calls of MoveLeader. */
#include "impl.h"

bool facts_next_transfer(const struct facts *facts, size_t *cursor, struct period *transfer)
{
    const struct journal *journal = facts->journal;
    while (*cursor < journal->calls.calls.count) {
        const struct call *call = &journal->calls.calls.items[(*cursor)++];
        if (call->method != METHOD_MOVE_LEADER || call->sent_order == CALL_NONE ||
            call->status == GRPC_FAILED_PRECONDITION) {
            continue;
        }
        int64_t to_ns = call->sent_ns + facts->limits.transfer_ns;
        int64_t known_ns = call->end == CALL_END_OK ? call->end_ns + facts->limits.round_trip_ns +
                                                          journal->platform.slack_ns
                                                    : to_ns;
        *transfer = (struct period){call->sent_ns, known_ns < to_ns ? known_ns : to_ns};
        return true;
    }
    return false;
}
