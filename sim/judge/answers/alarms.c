/* Answers of Maintenance.Alarm. All of its actions go through the log. */
#include "alarms.h"

#include "base/hash.h"

/* True if a request of this kind may have taken effect after the call `after`, which may be NULL,
 * and before the call `before`. */
static bool may_change(const struct alarm_changes *changes, int action, uint64_t member, int type,
                       const struct call *after, const struct call *before)
{
    for (size_t i = 0; i < changes->count; i++) {
        const struct call *call = changes->items[i].by->call;
        const Etcdserverpb__AlarmRequest *request = changes->items[i].request;
        bool earlier =
            after != NULL && call->end == CALL_END_OK && call->end_order < after->sent_order;
        if ((int)request->action == action && request->memberid == member &&
            (int)request->alarm == type && !earlier && call->sent_order < before->end_order &&
            call != before) {
            return true;
        }
    }
    return false;
}

static bool was_started(const struct audit *a, uint64_t member)
{
    for (size_t i = 0; i < a->facts->start_count; i++) {
        if (a->facts->starts[i].member == member) {
            return true;
        }
    }
    return a->facts->start_count == 0;
}

static bool shows(const Etcdserverpb__AlarmResponse *response, size_t count, uint64_t member,
                  int type)
{
    for (size_t i = 0; i < count; i++) {
        if (response->alarms[i]->memberid == member && (int)response->alarms[i]->alarm == type) {
            return true;
        }
    }
    return false;
}

/* Members raise alarms themselves too, so an answer may show further ones for started members. */
static const char *mistake_of_alarms(struct audit *a, const struct exchange *x,
                                     const struct alarm_changes *changes)
{
    const Etcdserverpb__AlarmRequest *request = call_request(x->call, a->scratch);
    const Etcdserverpb__AlarmResponse *response = call_response(x->call, a->scratch);
    bool lists = request->action != ACTIVATE && request->action != DEACTIVATE;
    for (size_t i = 0; i < response->n_alarms; i++) {
        uint64_t member = response->alarms[i]->memberid;
        int type = (int)response->alarms[i]->alarm;
        bool asked = lists ? request->alarm == 0 || (int)request->alarm == type
                           : request->memberid == member && (int)request->alarm == type;
        if (type == 0 || !asked || shows(response, i, member, type)) {
            return "the answer has an alarm that was not asked for";
        }
        if (request->action != ACTIVATE && !was_started(a, member) && !a->other_writers &&
            !may_change(changes, ACTIVATE, member, type, NULL, x->call)) {
            return "the answer has an alarm that nobody has raised";
        }
    }
    /* Only the last request that raised each alarm counts. */
    struct map seen;
    map_init(&seen, a->scratch);
    for (size_t i = changes->count; i-- > 0;) {
        const struct call *call = changes->items[i].by->call;
        const Etcdserverpb__AlarmRequest *raised = changes->items[i].request;
        int type = (int)raised->alarm;
        bool asked = lists
                         ? request->alarm == 0 || request->alarm == raised->alarm
                         : request->memberid == raised->memberid && request->alarm == raised->alarm;
        bool in_force = raised->action == ACTIVATE && call->end == CALL_END_OK && type != 0 &&
                        (call == x->call || call->end_order < x->call->sent_order) &&
                        !a->other_writers && a->facts->epoch_count == 1;
        if (asked && in_force &&
            map_put(&seen, hash64_mix(raised->memberid, (uint64_t)type), a) == NULL &&
            !shows(response, response->n_alarms, raised->memberid, type) &&
            (call == x->call ||
             !may_change(changes, DEACTIVATE, raised->memberid, type, call, x->call))) {
            return "the answer lacks an alarm that was raised and not cleared";
        }
    }
    return NULL;
}

void audit_alarms(struct audit *a)
{
    struct alarm_changes changes = {0};
    if (a->epoch != 0) {
        return; /* the answers have no header, so those of all epochs are judged with the first */
    }
    AUDIT_EACH (x, a) {
        if (x->call->method == METHOD_ALARM && x->call->sent_order != CALL_NONE &&
            x->outcome != OUTCOME_FAILED) {
            Etcdserverpb__AlarmRequest *request = call_request(x->call, a->mem);
            if (request->action == ACTIVATE || request->action == DEACTIVATE) {
                *ARRAY_PUSH(a->mem, changes) = (struct alarm_change){x, request};
            }
        }
    }
    AUDIT_EACH (x, a) {
        if (x->call->method == METHOD_ALARM && x->call->end == CALL_END_OK) {
            arena_empty(&a->arena);
            const char *mistake = mistake_of_alarms(a, x, &changes);
            if (mistake != NULL) {
                audit_fail(a, RULE_WRONG_FIELD, x, NULL, "%s", mistake);
            }
        }
    }
    audit_alarmed_writes(a, &changes);
}
