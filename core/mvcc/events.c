/* Reads the history as events, for watches. */
#include "store.h"

revision_t mvcc_events_revision(const struct mvcc *m)
{
    return m->revision - (mvcc_deleting(m) > 0 ? 1 : 0);
}

static struct mvcc_event event_of(const struct record *record)
{
    struct mvcc_event event = {.kv = mvcc_record_kv(record),
                               .deletion = record_is_tombstone(record),
                               .sub = record->sub,
                               .record = record};
    return event;
}

void mvcc_events(const struct mvcc *m, struct mvcc_place from,
                 bool (*visit)(const struct mvcc_event *event, void *ctx), void *ctx)
{
    revision_t newest = mvcc_events_revision(m);
    struct history_at at = mvcc_history_from(&m->history, (struct stamp){from.revision, from.sub});
    for (;; at.slot++) {
        const struct record *record = mvcc_history_get(&m->history, &at);
        if (record == NULL || record->mod > newest) {
            return;
        }
        const struct mvcc_event event = event_of(record);
        if (!record_is_placeholder(record) && !visit(&event, ctx)) {
            return;
        }
    }
}

void mvcc_event_add_prev(struct mvcc_event *event, revision_t compacted)
{
    const struct record *record = event->record;
    if (record->version == 1 || record->mod - 1 < compacted) {
        return;
    }
    const struct record *before = mvcc_key_at(record->key, record->mod - 1);
    if (before != NULL) {
        event->has_prev_kv = true;
        event->prev_kv = mvcc_record_kv(before);
    }
}

void mvcc_hold(struct mvcc *m, struct mvcc_hold *hold, revision_t revision)
{
    hold->revision = revision;
    list_push_back(&m->holds, &hold->link);
}

void mvcc_release(struct mvcc_hold *hold)
{
    list_remove(&hold->link);
}

bool mvcc_hold_in_the_way(const struct mvcc *m, const struct mvcc_hold *hold)
{
    return hold->revision < m->compacted;
}
