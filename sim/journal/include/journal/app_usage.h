/* What an application has asked of etcd's API in the simulator, and with what result. The size does
 * not grow with the number of requests. Encrypted calls are not seen. */
#ifndef JOURNAL_APP_USAGE_H
#define JOURNAL_APP_USAGE_H

#include "journal/call.h"

/* The methods that an application needs for its work, in groups whose members can replace each
 * other. Others, such as Status or LeaseRevoke, may always fail or succeed without consequence. */
enum app_use {
    APP_USE_NONE,
    APP_USE_READ,
    APP_USE_WRITE,
    APP_USE_WATCH,
    APP_USE_LEASE,
    APP_USE_KINDS
};

struct method_usage {
    uint64_t served;
    uint64_t refused;    /* it was rejected as invalid, or has failed on a cluster without faults */
    uint64_t mismatched; /* a Txn has written nothing, because its comparison was false */
    const char *error;   /* of the first refusal */
};

/* The requests of one kind. A failure is an error that a fault can explain, or a timeout. */
struct kind_usage {
    int64_t served_ns;      /* of the last success; 0: none */
    int64_t longest_gap_ns; /* between two successes of one process */
    bool has_resumed;       /* a process has had a success after a failure */
    /* The longest time for which a process has run after a failure without another success. */
    int64_t stuck_from_ns;
    int64_t stuck_to_ns;
    bool was_idle; /* no read or write at all has succeeded in that time */
};

struct app_usage {
    struct method_usage methods[METHOD_COUNT];
    struct kind_usage kinds[APP_USE_KINDS];
    bool is_encrypted; /* some connection, so that calls may be missing */
    bool was_served;   /* by any API or page */
    bool has_called;   /* some method of etcd's API, or a page about health or metrics */
    bool has_missed;   /* a read has found no key, or a watch was created */
    bool has_found;    /* a read has found a key, a watch got an event, or a comparison was true */
    bool has_lost_write; /* the last write has failed, and no read or write has succeeded since */
    bool has_failed_put;
    bool has_followed_up; /* it has written or read the key of a failed Put again */
    int64_t work_ns;      /* of the last request that is no cleanup; 0: none */
    int64_t cleanup_ns;   /* of the last request that deletes keys or revokes a lease; 0: none */
    int64_t waited_ns; /* until when it has had an open watch, or has waited for a lock; 0: never */
    int64_t leader_wrote_ns; /* when it last wrote a key, or may have, as a leader; 0: never */
    int64_t longest_gap_ns;  /* for which a process has sent nothing, before it did so again */
    int64_t longest_ttl_s;   /* of its leases */
};

#endif
