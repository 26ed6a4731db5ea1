/* The keys in the calls of an instance: which it has put with a lease, watched, and read at which
 * revision. The decoder of app_requests.h records them. All processes of an instance count as one
 * program, and each start of the instance as a new `process`. */
#ifndef JOURNAL_APP_KEYS_H
#define JOURNAL_APP_KEYS_H

#include "journal/app_requests.h"
#include "journal/span_index.h"

/* A lease that the instance has been granted, has renewed, or has named in a write. */
struct used_lease {
    int64_t id;
    int64_t ttl_ns;       /* 0: no response has shown it */
    int64_t refreshed_ns; /* when it was last granted or renewed */
    int64_t ended_ns;     /* when it was revoked, or found missing; 0: it was not */
    size_t renewals;
    size_t process;     /* the last that has used it */
    bool is_kept_alive; /* a renewal was sent */
    bool is_revoked;
};

/* The time for which a key had one lease of the instance. */
struct leased_key {
    struct slice key;
    const struct used_lease *lease;
    int64_t from_ns;
    int64_t to_ns;   /* when the instance changed the key; INT64_MAX: it has not */
    const char *why; /* of that */
    bool is_deleted;
    bool is_repeated; /* it has replaced an earlier lease of the key */
};

/* All watches of one range. */
struct watched_range {
    struct key_span span;
    size_t index; /* in app_keys.ranges */
    const struct key_watch *first;
    struct key_watch *last;
};

enum watched_events {
    WATCHES_PUTS = 1,
    WATCHES_DELETIONS = 2,
    WATCHES_ALL = 3
};

struct key_watch {
    struct watched_range *range;
    const struct key_watch *next;     /* of that range */
    const struct key_watch *previous; /* its last one when this one was requested; may be NULL */
    size_t index;                     /* in app_requests.watches */
    size_t process;
    const void *connection;
    int64_t created_ns;
    uint64_t cluster_id;
    int64_t start_revision;   /* of its first possible event */
    int64_t created_revision; /* of the member at that time */
    int64_t seen_revision;    /* up to which events and progress notifications have come */
    unsigned events;          /* enum watched_events: what its filters let through */
    bool is_from_now;
    bool is_compacted;
    bool is_of_own_key; /* it watches a single key, which had a lease of the instance */
};

/* The newest response that had all keys of a range. */
struct key_read {
    struct key_span span;
    uint64_t cluster_id;
    size_t process;
    int64_t revision;
    int64_t time_ns; /* of the last response */
    bool is_brief;   /* it has asked for no values, or for at most one key */
};

enum receipt_kind {
    RECEIPT_PUT, /* this and the next are watch events */
    RECEIPT_DELETION,
    RECEIPT_READ,
    RECEIPT_BRIEF_READ, /* see struct key_read */
    RECEIPT_WATCH       /* a new watch, which begins after the revision */
};

/* A response that has brought the instance up to a revision for some keys. */
struct key_receipt {
    enum receipt_kind kind;
    struct key_span span;
    int64_t revision;
    int64_t member_revision; /* in its header */
    uint64_t member_id;
    int64_t lease; /* of RECEIPT_PUT */
    int64_t time_ns;
};

/* The attempts to get a lock: to create a leased key, or to own the oldest key of a range. */
struct lock_contest {
    struct key_span span;
    int64_t lost_ns; /* the first response that showed another holder; INT64_MAX: none did */
    int64_t won_ns;  /* the last one that showed the instance as the holder; 0: none did */
};

struct app_keys {
    ARRAY(struct leased_key *) leased; /* by time, as are the ranges */
    ARRAY(struct watched_range *) ranges;
    struct span_index range_index;
    struct span_index reads;            /* of struct key_read */
    ARRAY(int64_t) process_ends;        /* their number is that of the running process */
    ARRAY(struct key_receipt) receipts; /* by time */
    bool records_receipts;
    bool has_unread_message; /* one was too large, compressed or malformed */

    /* Private fields. */
    struct mem *mem;
    struct buf scratch;
    struct span_index contests;  /* of struct lock_contest */
    struct span_index undeleted; /* the leased keys that no deletion of a range has hit */
    struct map rivals;           /* by key: when it was first seen ahead of the instance */
    struct map leases_by_id;
    struct map leased_by_key; /* the newest */
    struct map sent_puts;     /* by key and lease */
    struct map watches_by_request;
    struct map ranges_by_span;
    struct map reads_by_span;
    struct map contests_by_span;
};

struct app_keys *app_keys_new(struct mem *mem);
/* Returns the lease if the running process has used it; otherwise NULL. */
const struct used_lease *app_keys_lease(const struct app_keys *keys, int64_t id);
/* True if the instance has sent a write of the key with this lease, whatever its result. */
bool app_keys_has_put(const struct app_keys *keys, struct slice key, int64_t lease);
/* True if a response has shown the key ahead of the instance, which was trying to get a lock. */
bool app_keys_has_lost_to(const struct app_keys *keys, struct slice key);
/* True if the instance has queued for a lock under the prefix, as in etcd's recipes. */
bool app_keys_has_queued(const struct app_keys *keys, struct slice prefix);
/* True if the watch has waited for a lock that the instance has won since. */
bool app_keys_has_won(const struct app_keys *keys, const struct app_watch *watch);

/* Returns the watch that the request has asked for, whatever its result; NULL: none. */
const struct key_watch *app_keys_watch_of(const struct app_keys *keys, size_t request);

struct leased_key_end {
    int64_t time_ns; /* INT64_MAX: the instance still has the key */
    const char *why;
    bool is_release; /* the instance has deleted the key, or revoked its live lease */
};

/* Returns what the calls show. A lease outlives its TTL while the cluster has no leader, and other
 * clients can delete the key, so only a read of the cluster is certain. */
struct leased_key_end leased_key_end(const struct app_keys *keys, const struct leased_key *key,
                                     int64_t now_ns);

#endif
