#include "delivery.h"

/* Maximum number of extents; then the last one grows. Large revisions need few, because deletions
 * are in the order of their keys. */
#define EXTENTS_MAX 16

void delivery_add(struct delivery **delivery, struct mem *mem, struct mvcc_place place,
                  struct mvcc_place previous_end, size_t bytes)
{
    struct delivery *d = *delivery;
    if (d == NULL) {
        d = mem_zalloc(mem, 1, sizeof(*d) + sizeof(d->extents[0]));
        d->users = 1;
        d->extents[d->count++].from = place;
    } else if (d->count < EXTENTS_MAX &&
               mvcc_place_less(d->extents[d->count - 1].end, previous_end)) {
        d = mem_resize(mem, d, sizeof(*d) + (d->count + 1) * sizeof(d->extents[0]));
        d->extents[d->count++].from = place;
    }
    d->extents[d->count - 1].end = (struct mvcc_place){place.revision, place.sub + 1};
    d->last_bytes = (d->last == place.revision ? d->last_bytes : 0) + bytes;
    d->last = place.revision;
    d->bytes += bytes;
    *delivery = d;
}

void delivery_release(struct delivery *delivery, struct mem *mem)
{
    if (delivery != NULL && --delivery->users == 0) {
        mem_free(mem, delivery);
    }
}

struct reading {
    struct mvcc_place end;
    bool (*visit)(const struct mvcc_event *event, void *ctx);
    void *ctx;
    bool stopped;
};

static bool visit_extent(const struct mvcc_event *event, void *ctx)
{
    struct reading *r = ctx;
    if (!mvcc_place_less((struct mvcc_place){event->kv.mod_revision, event->sub}, r->end)) {
        return false;
    }
    r->stopped = !r->visit(event, r->ctx);
    return !r->stopped;
}

void delivery_read(const struct delivery *delivery, const struct mvcc *m, struct mvcc_place from,
                   bool (*visit)(const struct mvcc_event *event, void *ctx), void *ctx)
{
    struct reading r = {.visit = visit, .ctx = ctx};
    for (size_t i = 0; i < delivery->count && !r.stopped; i++) {
        const struct extent *extent = &delivery->extents[i];
        r.end = extent->end;
        if (mvcc_place_less(from, extent->end)) {
            mvcc_events(m, mvcc_place_less(from, extent->from) ? extent->from : from, visit_extent,
                        &r);
        }
    }
}

bool span_wants(const struct watch_span *span, const struct mvcc_event *event)
{
    unsigned unwanted = event->deletion ? GROUP_NO_DELETE : GROUP_NO_PUT;
    return (span->options & unwanted) == 0 && slice_cmp(event->kv.key, span->from) >= 0 &&
           (!span->bounded || slice_cmp(event->kv.key, span->to) < 0);
}

struct mvcc_event span_event(const struct watch_span *span, const struct mvcc_event *found,
                             revision_t compacted)
{
    struct mvcc_event event = *found;
    if ((span->options & GROUP_PREV_KV) != 0) {
        mvcc_event_add_prev(&event, compacted);
    }
    return event;
}
