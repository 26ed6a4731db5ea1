/* Tells a watch that an instance has lost from one that it has moved to another member.
 *
 * A program asks for the error "no leader" in order to leave a stale member, and the next member
 * may have compacted its revision. Neither is a harm if it watches again no later than it would
 * have got events by staying. */
#include "base/bisect.h"
#include "base/each.h"
#include "base/macros.h"
#include "impl.h"
#include "journal/holdings.h"

bool app_watch_has_moved(const struct app_requests *all, size_t request, const char *error,
                         int64_t time_ns, int64_t due_ns)
{
    const struct key_watch *watch =
        all->keys != NULL ? app_keys_watch_of(all->keys, request) : NULL;
    return watch != NULL && (watch->is_compacted || app_error_is_no_leader(error)) &&
           watch_was_replaced(all, watch, time_ns, due_ns);
}

/* Returns when the member next knew a leader, at the latest the end of the timeline. */
static int64_t led_again_ns(const struct journal *journal, const char *member, int64_t time_ns)
{
    size_t i;
    BISECT(i, journal->roles.count, journal->roles.items[i].time_ns < time_ns);
    for (; i < journal->roles.count; i++) {
        const struct role_change *r = &journal->roles.items[i];
        if (!r->down && r->leader != 0 &&
            strcmp(journal->members[r->member].spec->name, member) == 0) {
            return MIN(r->time_ns, journal->end_ns);
        }
    }
    return journal->end_ns;
}

/* Returns when a leader has first had a quorum for `span_ns` on end since this time. */
static int64_t after_serving_ns(const struct periods *serving, int64_t time_ns, int64_t span_ns)
{
    for (size_t i = periods_first_until(serving, time_ns); i < serving->count; i++) {
        time_ns = MAX(time_ns, serving->items[i].from_ns);
        if (time_ns + span_ns <= serving->items[i].to_ns) {
            break;
        }
    }
    return time_ns + span_ns;
}

int64_t app_harmful_cancellations(const struct journal *journal, size_t group, int64_t harmless_ns)
{
    const struct measuring whole = {
        .journal = journal, .from_ns = journal->zero_ns, .to_ns = journal->end_ns};
    const struct instances all = known_instances_of(journal, group);
    const struct periods serving = serving_times(&whole, journal->mem);
    int64_t count = 0;
    ARRAY_EACH (view, all) {
        int64_t stale_until_ns = NEVER_NS; /* of the last member that it has left */
        ARRAY_EACH (loss, view->requests.losses) {
            if (loss->kind != APP_WATCH_CANCELED || loss->time_ns < whole.from_ns ||
                loss->time_ns >= whole.to_ns) {
                continue;
            }
            if (app_error_is_no_leader(loss->why)) {
                stale_until_ns = led_again_ns(
                    journal, view->requests.list.items[loss->request].member, loss->time_ns);
            }
            const int64_t due_ns =
                after_serving_ns(&serving, MAX(loss->time_ns, stale_until_ns), harmless_ns);
            count += !app_watch_has_moved(&view->requests, loss->request, loss->why, loss->time_ns,
                                          due_ns);
        }
    }
    mem_free(journal->mem, serving.items);
    return count;
}

struct periods app_times_outside_moves(const struct journal *journal,
                                       const struct app_requests *all,
                                       const struct periods *serving, int64_t harmless_ns,
                                       struct mem *mem)
{
    struct periods moves = {0};
    ARRAY_EACH (loss, all->losses) {
        if (loss->kind != APP_WATCH_CANCELED || !app_error_is_no_leader(loss->why)) {
            continue;
        }
        const int64_t led_ns =
            led_again_ns(journal, all->list.items[loss->request].member, loss->time_ns);
        const int64_t due_ns = after_serving_ns(serving, led_ns, harmless_ns);
        if (!app_watch_has_moved(all, loss->request, loss->why, loss->time_ns, led_ns) &&
            app_watch_has_moved(all, loss->request, loss->why, loss->time_ns, due_ns)) {
            periods_add(&moves, mem, led_ns, due_ns);
        }
    }
    periods_order(&moves, mem);
    struct periods others = {0};
    for (size_t i = 0; i <= moves.count; i++) {
        periods_add(&others, mem, i > 0 ? moves.items[i - 1].to_ns : NEVER_NS,
                    i < moves.count ? moves.items[i].from_ns : NOT_YET_NS);
    }
    return periods_common(serving, &others, mem);
}
