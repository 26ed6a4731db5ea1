/* The requests that raise and clear alarms, ordered so that no question has to visit all of them.
 */
#include "alarms.h"
#include "base/bisect.h"
#include "base/ordered.h"

/* Returns the order by which a request has had its effect, if any. */
static uint32_t done_by(const struct call *call)
{
    return call->end == CALL_END_OK ? call->end_order : CALL_NONE;
}

static const struct call *latest_until(const struct alarm_list *list, size_t index)
{
    return list->items[list->items[index].latest].call;
}

ORDER_BY(by_sending, struct alarm_change, it->call->sent_order)

static void arrange(struct alarm_list *list, struct mem *mem)
{
    sort_stable(list->items, list->count, sizeof(list->items[0]), by_sending, NULL, mem);
    for (size_t i = 1; i < list->count; i++) {
        bool later = done_by(list->items[i].call) >= done_by(latest_until(list, i - 1));
        list->items[i].latest = later ? i : list->items[i - 1].latest;
    }
}

static size_t index_of(const struct alarm_changes *changes, uint64_t member, int type)
{
    size_t i = 0;
    while (i < changes->count &&
           (changes->items[i].member != member || changes->items[i].type != type)) {
        i++;
    }
    return i;
}

struct alarm_changes alarm_changes_of(struct verifier *a)
{
    struct alarm_changes changes = {0};
    VERIFIER_EACH (x, a) {
        if (x->call->method != METHOD_ALARM || x->call->sent_order == CALL_NONE ||
            x->outcome == OUTCOME_FAILED) {
            continue;
        }
        arena_empty(&a->arena);
        const Etcdserverpb__AlarmRequest *request = call_request(x->call, a->scratch);
        if (request->action != ACTIVATE && request->action != DEACTIVATE) {
            continue;
        }
        size_t at = index_of(&changes, request->memberid, (int)request->alarm);
        if (at >= changes.count) {
            *ARRAY_PUSH(a->mem, changes) =
                (struct alarm){.member = request->memberid, .type = (int)request->alarm};
        }
        struct alarm *alarm = &changes.items[at];
        struct alarm_list *list = request->action == ACTIVATE ? &alarm->raises : &alarm->clears;
        ARRAY_PUSH(a->mem, *list)->call = x->call;
    }
    for (size_t i = 0; i < changes.count; i++) {
        arrange(&changes.items[i].raises, a->mem);
        arrange(&changes.items[i].clears, a->mem);
    }
    return changes;
}

const struct alarm *alarm_find(const struct alarm_changes *changes, uint64_t member, int type)
{
    static const struct alarm unchanged;
    size_t at = index_of(changes, member, type);
    return at < changes->count ? &changes->items[at] : &unchanged;
}

static size_t sent_before(const struct alarm_list *list, uint32_t order)
{
    size_t at;
    BISECT(at, list->count, list->items[at].call->sent_order < order);
    return at;
}

bool alarm_may_change(const struct alarm_list *list, const struct call *after,
                      const struct call *before)
{
    uint32_t since = after != NULL ? after->sent_order : 0;
    size_t count = sent_before(list, before->end_order);
    for (; count > 0 && latest_until(list, count - 1) == before; count--) {
        const struct call *call = list->items[count - 1].call;
        if (call != before && done_by(call) >= since) {
            return true;
        }
    }
    return count > 0 && done_by(latest_until(list, count - 1)) >= since;
}

const struct call *alarm_last_answered(const struct alarm_list *list, const struct call *call)
{
    for (size_t i = sent_before(list, call->sent_order + 1); i-- > 0;) {
        if (list->items[i].call == call || done_by(list->items[i].call) < call->sent_order) {
            return list->items[i].call;
        }
    }
    return NULL;
}

uint32_t alarm_first_after(const struct alarm_list *list, const struct call *call)
{
    size_t at;
    BISECT(at, list->count, done_by(latest_until(list, at)) < call->sent_order);
    return at < list->count ? list->items[at].call->sent_order : CALL_NONE;
}
