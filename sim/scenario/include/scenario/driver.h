/* The driver of another Raft store: one executable that starts its servers and talks to them.
 * docs/reference/driver.md describes the protocol. */
#ifndef SCENARIO_DRIVER_H
#define SCENARIO_DRIVER_H

#include "base/array.h"
#include "base/hash.h"
#include "base/slice.h"
#include "base/types.h"
#include "scenario/predicate.h"

#define DRIVER_PROTOCOL     1
#define DRIVER_EXIT_CODES   256
#define DRIVER_VALUE_MAX    (64 << 10)
#define DRIVER_REQUESTS_MAX 8 /* writes, or reads, that one server gets at once */
/* On each member's host: for the testbed's clients, and for requests that other members pass on. */
#define DRIVER_CLIENT_PORT 61379
#define DRIVER_RELAY_PORT  61380
/* The exit code of a server that was killed because `status` has called it halted. */
#define DRIVER_HALTED DRIVER_EXIT_CODES

enum driver_op {
    DRIVER_PUT,
    DRIVER_GET,
    DRIVER_DELETE,
    DRIVER_CAS,
    DRIVER_STATUS,
    DRIVER_ADD,
    DRIVER_REMOVE,
    DRIVER_PROMOTE,
    DRIVER_TRANSFER,
    DRIVER_WIPE, /* no request: a member may restart with an empty data directory */
    DRIVER_OPS
};

extern const char *const driver_op_names[DRIVER_OPS];

/* What `driver describe` has printed. */
struct driver {
    const char
        *command; /* its path as the user gave it, so that a run does not depend on the directory */
    bool offers[DRIVER_OPS];
    int64_t recovery_ns;
    uint64_t snapshot_writes; /* a member that has missed so many writes needs a snapshot */
    /* Text in the line that a member logs for such a snapshot; NULL: none is stated. */
    const char *snapshot_texts[SNAPSHOT_ORIGINS];
    bool is_normal_exit[DRIVER_EXIT_CODES];
    bool changes_voters; /* the store promotes and demotes members by itself */
};

/* A member has passed a client's request on to another one, after its own driver had failed it. */
struct driver_relay {
    int64_t time_ns;
    uint64_t request_hash; /* of its bytes in etcd's API */
    const char *from_host;
    const char *to_host;
};

/* When a member's own driver has last responded with `ok`; 0: never. */
struct driver_member {
    member_id_t id;
    int64_t status_ns;
    int64_t served_ns; /* to a put, get or swap */
};

/* How a driver has behaved in a run. */
struct driver_record {
    bool works; /* a put has succeeded, and a get has returned its value */
    bool reports_terms;
    bool reports_voters;
    /* It reports none, and its store changes them. Otherwise all members are assumed to vote. */
    bool has_unknown_voters;
    size_t trials_served;  /* how many founders have served the get of the warm-up themselves */
    bool followers_refuse; /* one has refused it, although its server was up and had a leader */
    uint64_t answered[DRIVER_OPS];
    uint64_t unanswered; /* requests after which its client had to be restarted */
    enum driver_op last_unanswered;
    /* The most puts, gets and swaps that one server had at once when one of them succeeded. */
    size_t most_concurrent;
    bool has_pauses; /* random failpoints could pause the goroutines of a server */
    ARRAY(struct driver_member) members; /* those that were started */
    ARRAY(struct driver_relay) relays;   /* by time */
    struct buf last_error; /* the last request that did not succeed, and its response */
};

/* True for a store whose terms only number its leaders. `driver` is NULL for other systems. */
static inline bool driver_lacks_terms(const struct driver_record *driver)
{
    return driver != NULL && !driver->reports_terms;
}

/* True if the warm-up has shown that followers serve reads. `driver` is NULL for other systems. */
static inline bool driver_followers_serve(const struct driver_record *driver)
{
    return driver != NULL && driver->trials_served > 1 && !driver->followers_refuse;
}

/* Returns NULL if the member was never started. */
static inline const struct driver_member *driver_member_of(const struct driver_record *record,
                                                           member_id_t id)
{
    for (size_t i = 0; i < record->members.count; i++) {
        if (record->members.items[i].id == id) {
            return &record->members.items[i];
        }
    }
    return NULL;
}

/* Drivers name members by their hosts. */
static inline member_id_t driver_member_id(const char *host)
{
    return hash64(host, strlen(host), 0) | 1;
}

#endif
