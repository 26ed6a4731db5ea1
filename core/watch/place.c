/* Keeps track of whether each watch is in a cohort, waits for one, or waits for its client. */
#include "base/assert.h"
#include "base/sort.h"

#include "hub.h"

static bool is_in_head(const struct watch *watch)
{
    return watch->state == WATCH_SERVED && watch->group->cohort == &watch->stream->hub->head;
}

static void count_lag(struct watch *watch, bool lags)
{
    struct watch_stream *stream = watch->stream;
    if (lags) {
        stream->lagging++;
        stream->hub->stats.behind++;
    } else {
        ASSERT(stream->lagging > 0);
        stream->lagging--;
        stream->hub->stats.behind--;
    }
}

void watch_part(struct watch *watch)
{
    if (is_in_head(watch)) {
        count_lag(watch, true);
    }
    list_remove(&watch->link);
    watch->group = NULL;
    watch->state = WATCH_WAITING;
}

static void watch_join(struct watch *watch, struct cohort *cohort)
{
    struct watch_group *group = watch_index_get(&cohort->index, &watch->span);
    group->cohort = cohort;
    list_push_back(&group->watches, &watch->link);
    watch->group = group;
    watch->state = WATCH_SERVED;
    if (is_in_head(watch)) {
        count_lag(watch, false);
    }
}

void watch_wait(struct watch *watch)
{
    struct watch_stream *stream = watch->stream;
    if (watch->delivery != NULL) {
        return; /* queue_remove calls this function again */
    }
    if (list_empty(&stream->late)) {
        stream->before_late = stream->queued;
    }
    list_push_back(&stream->late, &watch->link);
    stream_go_on(stream);
}

void watch_end(struct watch *watch)
{
    struct watch_group *group = watch->group;
    if (watch->state == WATCH_ENDED) {
        return;
    }
    watch_part(watch);
    if (group != NULL) {
        group_tidy(group);
    }
    count_lag(watch, false);
    watch->state = WATCH_ENDED;
}

void watch_end_compacted(struct watch *watch, revision_t compacted)
{
    struct watch_stream *stream = watch->stream;
    watch_end(watch);
    stream->hub->sink->compacted(stream->data, watch->id, compacted);
}

void group_tidy(struct watch_group *group)
{
    if (list_empty(&group->watches)) {
        delivery_release(group->delivery, group->cohort->index.mem);
        watch_index_remove(&group->cohort->index, group);
    }
}

/* Takes all watches out of the cohort and calls `move` for each, which puts the watch into another
 * list or cohort. */
static void empty(struct cohort *cohort, void (*move)(struct watch *watch, void *ctx), void *ctx)
{
    while (cohort->index.root != NULL) {
        struct watch_group *group = cohort->index.root;
        while (!list_empty(&group->watches)) {
            struct watch *watch = container_of(group->watches.next, struct watch, link);
            /* The cohort has read all revisions before its position, and they had no more events
             * for this watch. */
            if (watch->next < cohort->next) {
                watch->next = cohort->next;
            }
            watch_part(watch);
            move(watch, ctx);
        }
        group_tidy(group);
    }
}

static void wait_again(struct watch *watch, void *ctx)
{
    (void)ctx;
    watch_wait(watch);
}

void cohort_dissolve(struct cohort *cohort)
{
    empty(cohort, wait_again, NULL);
}

static void join_next(struct watch *watch, void *ctx)
{
    watch_join(watch, ctx);
}

void cohort_merge(struct cohort *cohort, struct cohort *into)
{
    ASSERT(cohort->next == into->next && cohort->at.sub == 0 && into->at.sub == 0);
    empty(cohort, join_next, into);
}

static struct cohort *cohort_new(struct watch_hub *hub, revision_t at, struct list *before)
{
    struct cohort *cohort = mem_zalloc(hub->mem, 1, sizeof(*cohort));
    cohort->index.mem = hub->mem;
    cohort->at = (struct mvcc_place){at, 0};
    cohort->next = at;
    list_init(&cohort->touched);
    list_push_back(before, &cohort->link);
    return cohort;
}

/* Returns a cohort for a watch that wants the events from `next` on. An existing cohort that is
 * further behind is used if it reads the additional history faster than a new one would catch up.
 * So each cohort is at most half as far behind hub->head as the one before it, and there are few
 * cohorts. A watch whose events are held needs a cohort whose events are held, too. */
static struct cohort *cohort_for(struct watch_hub *hub, revision_t next)
{
    const struct mvcc_place wanted = {next, 0};
    if (!mvcc_place_less(wanted, hub->head.at)) {
        return &hub->head;
    }
    struct list *before = &hub->cohorts;
    while (before->prev != &hub->cohorts &&
           mvcc_place_less(wanted, container_of(before->prev, struct cohort, link)->at)) {
        before = before->prev;
    }
    if (before->prev != &hub->cohorts) {
        struct cohort *last = container_of(before->prev, struct cohort, link);
        bool safe = last->next >= hub->hold.revision || next < hub->hold.revision;
        if (next - last->at.revision <= hub->head.at.revision - next && safe) {
            return last;
        }
    }
    return cohort_new(hub, next, before);
}

static int by_next(const void *a, const void *b, void *ctx)
{
    const struct watch *x = *(struct watch *const *)a;
    const struct watch *y = *(struct watch *const *)b;
    (void)ctx;
    return (x->next > y->next) - (x->next < y->next);
}

static void assign(struct watch_hub *hub, const struct mvcc *m, struct watch *watch)
{
    if (!watch->too_old && watch->next >= hub_oldest(hub, m)) {
        watch_join(watch, cohort_for(hub, watch->next));
    } else if (watch->stream->large != NULL) {
        watch_wait(watch); /* no other response may come between two fragments */
    } else {
        watch_end_compacted(watch, mvcc_compacted(m));
    }
}

void watch_assign(struct watch_hub *hub, const struct mvcc *m)
{
    size_t count = 0;
    list_each (it, &hub->behind) {
        count++;
    }
    if (count == 0) {
        return;
    }
    struct watch **sorted = mem_alloc(hub->mem, count * sizeof(*sorted));
    for (size_t i = 0; i < count; i++) {
        sorted[i] = container_of(list_pop_front(&hub->behind), struct watch, link);
    }
    sort_stable(sorted, count, sizeof(struct watch *), by_next, NULL, hub->mem);
    for (size_t i = 0; i < count; i++) {
        assign(hub, m, sorted[i]);
    }
    mem_free(hub->mem, sorted);
}
