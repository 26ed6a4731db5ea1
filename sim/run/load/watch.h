/* A request of the kind `watch`: receives the events of a range for some time, then asks up to
 * which revision they are complete. Private to sim/run/load. */
#ifndef LOAD_WATCH_H
#define LOAD_WATCH_H

#include "client/watcher.h"

struct load_watch {
    /* called when the request has ended; may free the struct */
    void (*done)(struct load_watch *watch);
    void *data;

    /* The result: the events of the revisions [from, through]. */
    int64_t from;
    int64_t through;
    uint64_t member;
    uint64_t count;
    /* the received events, in the format of a `done` line; free it with buf_fini */
    struct buf events;

    /* The following fields are private to watch.c. */
    struct env *env;
    struct client_watcher *watcher;
    struct client_watch watch;
    Etcdserverpb__WatchCreateRequest request;
    struct buf range;
    struct env_timer timer;
    /* time at which the client asks up to which revision the events are complete */
    int64_t ends_ns;
    bool complete;
};

/* Begins to watch all keys that begin with `beginning`, from the revision `from` on, or from the
 * first revision that is not compacted. */
void load_watch_begin(struct load_watch *watch, struct env *env, struct client *client,
                      struct slice beginning, int64_t from);

#endif
