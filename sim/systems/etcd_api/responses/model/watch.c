/* Which events a watch receives. */
#include "model/kv.h"

struct model_range model_watch_range(const Etcdserverpb__WatchCreateRequest *watch)
{
    struct model_range range = MODEL_RANGE(watch);
    range.key = range.key.len > 0 ? range.key : slice_of("", 1);
    return range;
}

int model_watch_check(const Etcdserverpb__WatchCreateRequest *watch, bool id_in_use)
{
    struct model_range range = model_watch_range(watch);
    if (!model_covers(range, range.key)) {
        return ERR_ETCD_WATCH_RANGE;
    }
    return watch->watch_id != 0 && id_in_use ? ERR_ETCD_WATCH_ID : 0;
}

bool model_watch_receives(const Etcdserverpb__WatchCreateRequest *watch,
                          const struct model_version *change)
{
    for (size_t i = 0; i < watch->n_filters; i++) {
        if (watch->filters[i] ==
            (change->version > 0 ? ETCDSERVERPB__WATCH_CREATE_REQUEST__FILTER_TYPE__NOPUT
                                 : ETCDSERVERPB__WATCH_CREATE_REQUEST__FILTER_TYPE__NODELETE)) {
            return false;
        }
    }
    return model_covers(model_watch_range(watch), change->key->name);
}

Mvccpb__Event *model_event(struct model *m, const Etcdserverpb__WatchCreateRequest *watch,
                           const struct model_version *change)
{
    Mvccpb__Event *event = model_message(m->scratch, &mvccpb__event__descriptor);
    const struct model_version *old = model_get(change->key, change->revision - 1);
    event->type =
        change->version > 0 ? MVCCPB__EVENT__EVENT_TYPE__PUT : MVCCPB__EVENT__EVENT_TYPE__DELETE;
    event->kv = model_kv(m, change);
    if (watch->prev_kv && old != NULL && change->revision > m->compacted) {
        event->prev_kv = model_kv(m, old);
    }
    return event;
}
