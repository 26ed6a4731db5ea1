/* A request of the kind `lock`: takes a lock with a new lease, holds it for a moment and releases
 * it. Private to sim/run/load. */
#ifndef LOAD_LOCK_H
#define LOAD_LOCK_H

#include "client/client.h"

struct load_lock {
    /* Called when the lock is held, or with the reason why it was not acquired. */
    void (*taken)(struct load_lock *lock, struct slice error);
    /* Called right before a held lock is released. */
    void (*releasing)(struct load_lock *lock);
    /* called when the request has ended; may free the struct */
    void (*done)(struct load_lock *lock);
    void *data;

    /* The result, valid when `taken` is called. */
    int64_t lease;
    int64_t revision;
    uint64_t member;

    /* The following fields are private to lock.c. */
    struct env *env;
    struct client *client;
    struct client_call call;
    struct env_timer timer;
    int64_t until_ns; /* time until which the client may rely on the lock */
    struct buf name;
};

/* Begins the request for the lock with this name. */
void load_lock_begin(struct load_lock *lock, struct env *env, struct client *client,
                     struct slice name);

#endif
