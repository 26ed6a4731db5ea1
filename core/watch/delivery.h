/* A delivery: where the history has the events that one scan has found for a group of watches. The
 * watches share it until each has been sent the events. It holds positions and no events, so it is
 * small, and stays valid when the store is replaced. Private to core/watch. */
#ifndef WATCH_DELIVERY_H
#define WATCH_DELIVERY_H

#include "index.h"

/* A part of the history: the events from `from` on, before `end`. */
struct extent {
    struct mvcc_place from;
    struct mvcc_place end;
};

struct delivery {
    size_t users;        /* number of groups and watches that refer to it */
    revision_t last;     /* revision of the last event */
    revision_t header;   /* revision in the header of the response */
    uint64_t bytes;      /* encoded size of all events */
    uint64_t last_bytes; /* encoded size of the events of revision `last` */
    size_t count;
    struct extent extents[];
};

/* Size of a group's events at which a scan adds no further revision. A single revision with more
 * gets a large response. */
#define BATCH_BYTES ((size_t)64 * 1024)

static inline bool delivery_ends_large(const struct delivery *delivery)
{
    return delivery->last_bytes > BATCH_BYTES;
}

/* Adds the event at `place` to *delivery, which is created if it is NULL, and may move.
 * previous_end: the position after the preceding event of the history. */
void delivery_add(struct delivery **delivery, struct mem *mem, struct mvcc_place place,
                  struct mvcc_place previous_end, size_t bytes);
/* Frees the delivery if this was its last user. Does nothing for NULL. */
void delivery_release(struct delivery *delivery, struct mem *mem);
/* Like mvcc_events, but skips the history between the extents. The last extent may contain events
 * of other groups, so `visit` has to ask span_wants. */
void delivery_read(const struct delivery *delivery, const struct mvcc *m, struct mvcc_place from,
                   bool (*visit)(const struct mvcc_event *event, void *ctx), void *ctx);

bool span_wants(const struct watch_span *span, const struct mvcc_event *event);
/* Returns the event as a watch with these options receives it. */
struct mvcc_event span_event(const struct watch_span *span, const struct mvcc_event *found,
                             revision_t compacted);

#endif
