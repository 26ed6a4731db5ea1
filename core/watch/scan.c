/* Reads history for a cohort: finds the groups of each event, and then queues a delivery for each
 * of their watches.
 *
 * A scan ends between two revisions. For a revision with very many events it takes several steps,
 * and the groups keep what was found in between. */
#include "base/probe.h"

#include "hub.h"

/* Number of events, plus one for each group that an event matches, after which a step ends. */
#define STEP_MAX 2000

struct scan {
    struct watch_hub *hub;
    struct cohort *cohort;
    struct mvcc_place until;
    struct mvcc_place end;
    struct mvcc_place previous_end; /* position after the event before `event` */
    const struct mvcc_event *event;
    size_t bytes[2]; /* size of `event` without and with prev_kv; 0: not measured yet */
    revision_t compacted;
    size_t found; /* number of events and matches in this step */
    bool full;    /* the scan ends after the current revision */
};

static void match(struct watch_group *group, void *ctx)
{
    struct scan *s = ctx;
    const struct mvcc_place place = {s->event->kv.mod_revision, s->event->sub};
    unsigned unwanted = s->event->deletion ? GROUP_NO_DELETE : GROUP_NO_PUT;
    size_t *bytes = &s->bytes[(group->span.options & GROUP_PREV_KV) != 0];
    s->found++;
    if ((group->span.options & unwanted) != 0) {
        return;
    }
    if (*bytes == 0) {
        const struct mvcc_event event = span_event(&group->span, s->event, s->compacted);
        *bytes = s->hub->sink->measure(&event);
    }
    if (group->delivery == NULL) {
        list_push_back(&s->cohort->touched, &group->touched);
    }
    delivery_add(&group->delivery, s->hub->mem, place, s->previous_end, *bytes);
    s->full = s->full || group->delivery->bytes > BATCH_BYTES;
}

static bool visit(const struct mvcc_event *event, void *ctx)
{
    struct scan *s = ctx;
    const struct mvcc_place place = {event->kv.mod_revision, event->sub};
    bool begins = place.revision != s->previous_end.revision;
    if (!mvcc_place_less(place, s->until)) {
        return false;
    }
    if (s->found >= STEP_MAX || (begins && s->full)) {
        s->end = (struct mvcc_place){place.revision, begins ? 0 : place.sub};
        return false;
    }
    s->event = event;
    s->bytes[0] = 0;
    s->bytes[1] = 0;
    s->found++;
    watch_index_find(&s->cohort->index, event->kv.key, match, s);
    s->previous_end = (struct mvcc_place){place.revision, place.sub + 1};
    return true;
}

/* Queues the delivery for the watch. If an earlier one is still unsent, the watch leaves its
 * cohort instead. */
static void offer(struct watch *watch, struct delivery *delivery, bool urgent)
{
    revision_t first = delivery->extents[0].from.revision;
    if (watch->next > delivery->last) {
        return;
    }
    watch->next = watch->next > first ? watch->next : first;
    if (watch->delivery == NULL) {
        queue_add(watch, delivery, urgent);
    } else {
        PROBE("watch.falls_behind");
        watch_part(watch);
        watch_wait(watch);
    }
}

static void end_scan(struct watch_hub *hub, const struct mvcc *m, struct cohort *cohort)
{
    bool is_head = cohort == &hub->head;
    cohort->next = cohort->at.revision;
    while (!list_empty(&cohort->touched)) {
        struct watch_group *group =
            container_of(list_pop_front(&cohort->touched), struct watch_group, touched);
        struct delivery *delivery = group->delivery;
        group->delivery = NULL;
        delivery->header = is_head ? delivery->last : mvcc_events_revision(m);
        list_each_safe (it, &group->watches) {
            offer(container_of(it, struct watch, link), delivery, is_head);
        }
        delivery_release(delivery, hub->mem);
        group_tidy(group);
    }
}

void cohort_scan(struct watch_hub *hub, const struct mvcc *m, struct cohort *cohort,
                 revision_t until)
{
    struct scan s = {.hub = hub,
                     .cohort = cohort,
                     .until = {until, 0},
                     .end = {until, 0},
                     .previous_end = cohort->at,
                     .compacted = mvcc_compacted(m),
                     .full = cohort->at.sub > 0};
    if (cohort->index.root != NULL) {
        mvcc_events(m, cohort->at, visit, &s);
    }
    cohort->at = s.end;
    hub->credit -= (int64_t)(s.found / EVENTS_PER_US);
    if (cohort->at.sub == 0) {
        end_scan(hub, m, cohort);
    }
}
