/* Answers of Maintenance.Alarm. All of its actions go through the log. */
#include "alarms.h"
#include "deviation.h"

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

/* etcd stores an alarm of an unknown type, and quorated ignores it. */
static bool is_stored(const struct verifier *a, int type)
{
    bool is_known =
        protobuf_c_enum_descriptor_get_value(&etcdserverpb__alarm_type__descriptor, type) != NULL;
    return type != 0 && (is_known || a->facts->etcd);
}

/* etcd's corruption check names the member 0 if it cannot tell whose data is wrong. */
static bool blames_cluster(const struct verifier *a, uint64_t member, int type)
{
    return a->facts->etcd && a->facts->has_corrupt_data && member == 0 &&
           type == ETCDSERVERPB__ALARM_TYPE__CORRUPT;
}

/* Members raise alarms themselves too, so an answer may show further ones for started members. */
static const char *mistake_of_alarms(struct verifier *a, const struct exchange *x,
                                     const struct alarm_changes *changes)
{
    const Etcdserverpb__AlarmRequest *request = call_request(x->call, a->scratch);
    const Etcdserverpb__AlarmResponse *response = call_response(x->call, a->scratch);
    bool lists = request->action != ACTIVATE && request->action != DEACTIVATE;
    if (lists && request->action != ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__GET) {
        return response->n_alarms > 0 ? "the response to an unknown action has an alarm" : NULL;
    }
    for (size_t i = 0; i < response->n_alarms; i++) {
        uint64_t member = response->alarms[i]->memberid;
        int type = (int)response->alarms[i]->alarm;
        bool asked = lists ? request->alarm == 0 || (int)request->alarm == type
                           : request->memberid == member && (int)request->alarm == type;
        if (type == 0 && asked &&
            deviation_is_tolerated(a, DEVIATION_ALARM_WITHOUT_TYPE, x,
                                   "shows an alarm without a type")) {
            continue;
        }
        if (type == 0 || !asked || shows(response, i, member, type)) {
            return "the response has an alarm that was not asked for";
        }
        if (request->action != ACTIVATE && a->facts->start_count > 0 &&
            responses_name(a->facts, member, NULL) == NULL && !a->other_writers &&
            !blames_cluster(a, member, type) &&
            !alarm_may_change(&alarm_find(changes, member, type)->raises, NULL, x->call)) {
            return "the response has an alarm that was never raised";
        }
    }
    /* Only the last request that raised each alarm counts. */
    for (size_t i = 0; i < changes->count && !a->other_writers && a->facts->epoch_count == 1; i++) {
        const struct alarm *alarm = &changes->items[i];
        bool asked = lists
                         ? request->alarm == 0 || (int)request->alarm == alarm->type
                         : request->memberid == alarm->member && (int)request->alarm == alarm->type;
        const struct call *raised = asked && is_stored(a, alarm->type)
                                        ? alarm_last_answered(&alarm->raises, x->call)
                                        : NULL;
        if (raised != NULL && !shows(response, response->n_alarms, alarm->member, alarm->type) &&
            (raised == x->call || !alarm_may_change(&alarm->clears, raised, x->call))) {
            return "the response lacks an alarm that was raised and not cleared";
        }
    }
    return NULL;
}

void verifier_alarms(struct verifier *a)
{
    if (a->epoch != 0) {
        return; /* the answers have no header, so those of all epochs are checked with the first */
    }
    struct alarm_changes changes = alarm_changes_of(a);
    VERIFIER_EACH (x, a) {
        if (x->call->method == METHOD_ALARM && x->call->end == CALL_END_OK) {
            arena_empty(&a->arena);
            const char *mistake = mistake_of_alarms(a, x, &changes);
            if (mistake != NULL) {
                verifier_fail(a, RULE_WRONG_FIELD, x, NULL, "%s", mistake);
            }
        }
    }
    verifier_alarmed_writes(a, &changes);
}
