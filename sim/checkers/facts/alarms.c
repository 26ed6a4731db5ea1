/* When alarms can have been in force, according to the calls of clients. */
#include "impl.h"
#include "pb/rpc.pb-c.h"

static void note_alarm(struct facts *facts, const struct call *call)
{
    struct journal *journal = facts->journal;
    Etcdserverpb__AlarmRequest *request = call_request(call, journal->mem);
    if (request->action == ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__ACTIVATE) {
        *PUSH(journal, facts->alarms) =
            (struct raised_alarm){request->memberid, request->alarm, call, NOT_YET_NS};
    }
    bool clears = request->action == ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__DEACTIVATE &&
                  call->end == CALL_END_OK && journal->epochs.count == 1;
    for (size_t i = 0; i < facts->alarms.count && clears; i++) {
        struct raised_alarm *old = &facts->alarms.items[i];
        if (old->member == request->memberid && old->type == (int)request->alarm &&
            old->by->end == CALL_END_OK && old->by->end_order < call->sent_order &&
            call->end_ns < old->cleared_ns) {
            old->cleared_ns = call->end_ns;
        }
    }
    pb_free(journal->mem, &request->base);
}

/* The alarm CORRUPT may last from a request that raises it, or from the
 * last successful write before a refusal for it, until a later write succeeds. */
static void find_corrupt_times(const struct journal *journal, struct periods *times)
{
    const struct call_log *log = &journal->calls;
    int64_t healthy_ns = 0;
    struct period alarm = {NOT_YET_NS, 0};
    ARRAY_EACH (call, log->calls) {
        bool raises = call_raises_corrupt(call, journal->mem);
        bool writes = call->method == METHOD_PUT || call->method == METHOD_DELETE_RANGE ||
                      call->method == METHOD_LEASE_GRANT;
        if (raises || call->status == GRPC_DATA_LOSS) {
            int64_t from_ns = raises ? call->sent_ns : healthy_ns;
            alarm.from_ns = from_ns < alarm.from_ns ? from_ns : alarm.from_ns;
            alarm.to_ns = call->end_ns > alarm.to_ns ? call->end_ns : alarm.to_ns;
        } else if (writes && call->end == CALL_END_OK && call->queued_ns > alarm.to_ns) {
            if (alarm.from_ns != NOT_YET_NS) {
                periods_add(times, journal->mem, alarm.from_ns, call->end_ns);
            }
            alarm.from_ns = NOT_YET_NS;
            healthy_ns = call->queued_ns;
        }
    }
    periods_add(times, journal->mem, alarm.from_ns, NOT_YET_NS);
}

void alarms_find(struct facts *facts)
{
    const struct call_log *log = &facts->journal->calls;
    ARRAY_EACH (call, log->calls) {
        if (call->method == METHOD_ALARM && call->sent_order != CALL_NONE) {
            note_alarm(facts, call);
        }
    }
    facts->corrupt.count = 0;
    find_corrupt_times(facts->journal, &facts->corrupt);
    periods_order(&facts->corrupt, facts->journal->mem);
}

bool facts_alarm_raised(const struct facts *facts, int type, int64_t from_ns, int64_t to_ns)
{
    ARRAY_EACH (alarm, facts->alarms) {
        if (alarm->type == type && alarm->by->sent_ns <= to_ns && alarm->cleared_ns >= from_ns) {
            return true;
        }
    }
    return false;
}
