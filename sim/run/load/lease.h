/* A request of the kind `lease`: takes a lease with two keys, changes one of them, renews the
 * lease a few times, lets it expire, and reports how long the keys existed. Private to
 * sim/run/load. */
#ifndef LOAD_LEASE_H
#define LOAD_LEASE_H

#include "client/client.h"
#include "load/load.h"

struct load_lease {
    /* called when the request has ended; may free the struct */
    void (*done)(struct load_lease *lease);
    void *data;

    /* The result. If `outcome` is LOAD_OK, the keys have existed and are deleted, and the fields
     * after `text` are valid. */
    enum load_outcome outcome;
    struct buf text; /* why the outcome is not LOAD_OK; free it with buf_fini */
    int64_t ttl_ns;  /* time to live that the cluster has granted */
    /* time from sending the last successful renewal until the client noticed that a key was gone */
    int64_t lasted_ns;
    uint64_t left; /* number of keys that still existed when the first one was gone */
    int64_t revision;
    uint64_t member;

    /* The following fields are private to lease.c. */
    struct env *env;
    struct client *client;
    struct client_call call;
    struct env_timer timer;
    struct buf beginning; /* beginning of the names of both keys */
    struct buf end;
    int64_t id;
    unsigned renewals; /* number of renewals still to do */
    int64_t sent_ns;   /* when the request in progress was sent */
    int64_t renewed_ns;
    int64_t ends_ns; /* time at which the client stops waiting for the expiry */
};

/* Begins the request. The names of its keys begin with `beginning`, which no other request may
 * use. */
void load_lease_begin(struct load_lease *lease, struct env *env, struct client *client,
                      struct slice beginning);

#endif
