/* Writes that an alarm had to refuse. NOSPACE refuses puts and new leases; CORRUPT also deletions,
 * compactions and revocations. Runs on etcd are not checked, because etcd stops refusing for one
 * alarm when another is raised or disarmed. */
#include "alarms.h"
#include "base/bisect.h"
#include "base/ordered.h"

/* An alarm was certainly in force between these orders. */
struct certainty {
    uint32_t from;
    uint32_t to;
};

struct certainties {
    struct certainty *items;
    size_t count;
    size_t cap;
};

ORDER_BY(by_beginning, struct certainty, it->from)

/* Returns the times after `since` in which answers show an alarm of this type, sorted. Each lasts
 * at least as long as the earlier ones. */
static struct certainties find_times(struct verifier *a, const struct alarm_changes *changes,
                                     int type, uint32_t since)
{
    struct certainties times = {0};
    VERIFIER_EACH (x, a) {
        if (x->call->method != METHOD_ALARM || x->call->end != CALL_END_OK) {
            continue;
        }
        arena_empty(&a->arena);
        const Etcdserverpb__AlarmRequest *request = call_request(x->call, a->scratch);
        const Etcdserverpb__AlarmResponse *response = call_response(x->call, a->scratch);
        for (size_t i = 0; i < response->n_alarms && request->action != DEACTIVATE; i++) {
            if ((int)response->alarms[i]->alarm == type) {
                const struct alarm *alarm =
                    alarm_find(changes, response->alarms[i]->memberid, type);
                *ARRAY_PUSH(a->mem, times) =
                    (struct certainty){x->call->end_order > since ? x->call->end_order : since,
                                       alarm_first_after(&alarm->clears, x->call)};
            }
        }
    }
    sort_stable(times.items, times.count, sizeof(times.items[0]), by_beginning, NULL, a->mem);
    for (size_t i = 1; i < times.count; i++) {
        uint32_t before = times.items[i - 1].to;
        times.items[i].to = times.items[i].to > before ? times.items[i].to : before;
    }
    return times;
}

static bool is_within(const struct certainties *times, const struct call *call)
{
    size_t at;
    BISECT(at, times->count, times->items[at].from < call->sent_order);
    return at > 0 && call->end_order < times->items[at - 1].to;
}

/* Returns when an answer first showed that the cluster has feature level 1, which leases and the
 * refusals of CORRUPT need. */
static uint32_t level_shown(struct verifier *a)
{
    VERIFIER_EACH (x, a) {
        if (x->call->method == METHOD_LEASE_GRANT && x->outcome == OUTCOME_OK) {
            return x->call->end_order;
        }
    }
    return CALL_NONE;
}

/* True if an alarm of this type refuses what the successful call has done. */
static bool is_forbidden(struct verifier *a, const struct exchange *x, int type)
{
    bool corrupt = type == ETCDSERVERPB__ALARM_TYPE__CORRUPT;
    enum call_method method = x->call->method;
    if (!is_kv(x)) {
        return method == METHOD_LEASE_GRANT ||
               (corrupt && (method == METHOD_COMPACT || method == METHOD_LEASE_REVOKE));
    }
    struct unpacked u;
    verifier_unpack(a, x, &u);
    for (size_t i = 0; i < u.steps.count; i++) {
        const Etcdserverpb__RequestOp *op = u.steps.items[i];
        if (op->request_case == OP_PUT || (corrupt && op->request_case == OP_DELETE)) {
            return true;
        }
    }
    return false;
}

static void check_type(struct verifier *a, const struct alarm_changes *changes, int type,
                       const char *name, uint32_t since)
{
    struct certainties times = find_times(a, changes, type, since);
    VERIFIER_EACH (x, a) {
        if (x->outcome == OUTCOME_OK && is_within(&times, x->call) && is_forbidden(a, x, type)) {
            verifier_fail(a, RULE_WRONG_ERROR, x, NULL, "the request succeeded during the alarm %s",
                          name);
        }
    }
}

void verifier_alarmed_writes(struct verifier *a, const struct alarm_changes *changes)
{
    if (!a->facts->etcd && !a->other_writers && a->facts->epoch_count == 1) {
        check_type(a, changes, ETCDSERVERPB__ALARM_TYPE__NOSPACE, "NOSPACE", 0);
        check_type(a, changes, ETCDSERVERPB__ALARM_TYPE__CORRUPT, "CORRUPT", level_shown(a));
    } else if (changes->count > 0 && a->verdict->skipped[RESPONSES_ERRORS] == NULL) {
        a->verdict->skipped[RESPONSES_ERRORS] = "writes are not checked against alarms on etcd, "
                                                "with other clients, or after a new cluster epoch";
    }
}
