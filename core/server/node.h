/* The state of a member. Private to core/server, whose parts are:
 *
 *   main.c         start, end, and the end of a turn
 *   stop.c         orderly shutdown
 *   config*.c      flags and environment variables
 *   pending.c      calls that wait for something else than the log, and streams
 *   gate.c         calls that wait for room in a budget
 *   feature.c      parts with a state of their own, and the table of them
 *   observe.c      events for observers
 *   boot/          the start of a member: new, joining, restarted, or with --force-new-cluster
 *   log/           raft, committed entries, and the requests and reads that wait for them
 *   links/         links to peers, which peers may connect, and the member list
 *   upkeep/        what a member does by itself: automatic compaction, the quota, checks
 *   snapshot/      snapshots: taken, sent, received, restored
 *   rpc/           services for clients
 *   recipe/        the services Lock and Election, which use the others
 *   http/          pages and the JSON API
 *
 * In a turn, callbacks step raft and gather requests; `server_turn_end` proposes them, applies
 * committed entries, answers and flushes. */
#ifndef SERVER_NODE_H
#define SERVER_NODE_H

#include "config.h"
#include "feature.h"
#include "gate.h"
#include "log/forward.h"
#include "log/overload.h"
#include "log/read.h"
#include "log/request.h"
#include "membership/membership.h"
#include "mvcc/mvcc.h"
#include "peer/fetch.h"
#include "peer/peers.h"
#include "pending.h"
#include "raft/raft.h"
#include "server/server.h"
#include "snapshot/snapshot.h"
#include "state/alarm.h"
#include "state/state.h"
#include "storage/storage.h"
#include "stream/port.h"

enum server_phase {
    SERVER_READING, /* reads the log from the disk, then restores its snapshot */
    SERVER_JOINING, /* asks the members of an existing cluster for the member list */
    SERVER_RUNNING,
    SERVER_LEAVING, /* the member was asked to stop, and transfers leadership first */
    /* The member was removed. It serves no clients, but votes and replicates until the other voters
     * have applied the removal. */
    SERVER_REMOVED,
    SERVER_STOPPING, /* the member stops, and everything is being closed */
};

/* The newest cluster epoch in the log when the member started. epoch 0: the log has none. */
struct begun {
    uint64_t epoch;
    uint64_t parent;
    /* Index of the last entry that was kept from the old epoch; 0: that entry is not in the log. */
    index_t kept;
    /* Index of the last entry that began the epoch; 0: that entry is not in the log. */
    index_t last;
};

/* Kinds of the records that core/server sends to peers. */
enum record_kind {
    RECORD_RAFT = PEER_KIND_USER,
    RECORD_ASK = PEER_KIND_USER + 1,    /* asks the leader to promote a learner */
    RECORD_ANSWER = PEER_KIND_USER + 2, /* the leader's answer to RECORD_ASK */
    /* Snapshot transfer; see snapshot/wire.h. */
    RECORD_SNAPSHOT_ASK = PEER_KIND_USER + 3,
    RECORD_SNAPSHOT_PIECE = PEER_KIND_USER + 4,
    RECORD_SNAPSHOT_END = PEER_KIND_USER + 5,
    /* Questions about leases; see lease/ask.c. */
    RECORD_LEASE_ASK = PEER_KIND_USER + 6,
    RECORD_LEASE_ANSWER = PEER_KIND_USER + 7,
    /* Hashes of the key space; see upkeep/corruption.c. */
    RECORD_HASH_ASK = PEER_KIND_USER + 8,
    RECORD_HASH_ANSWER = PEER_KIND_USER + 9,
    RECORD_OVERLOAD = PEER_KIND_USER + 10, /* log/overload.h */
};

/* Syncs of the log that the disk has not completed. If they take too long, a leader transfers its
 * leadership (log/slow.c). */
struct slow_disk {
    uint64_t submitted; /* token of the last persist with a sync */
    uint64_t done;
    int64_t since_ns;
    bool handed_on;
    int64_t handed_on_ns; /* time of the last leadership transfer because of the disk */
};

/* Counts since the start of the member, for /metrics. */
struct server_counts {
    uint64_t leader_changes;
    uint64_t proposals_failed; /* requests whose entry was not applied in time */
    uint64_t reads_failed;     /* rounds of linearizable reads that got no answer in time */
    /* Numbers of operations, also of those within transactions. */
    uint64_t puts;
    uint64_t deletions;
    uint64_t ranges;
    uint64_t txns;
    uint64_t put_bytes;  /* keys and values of all puts */
    uint64_t events;     /* events that were sent to watches */
    uint64_t promotions; /* of learners, while this member was the leader */
    uint64_t healthy;    /* answers of /health: the member is healthy, or not */
    uint64_t unhealthy;
    uint64_t leases_granted;
    uint64_t leases_renewed;
    uint64_t leases_revoked; /* leases that were revoked or have expired */
    uint64_t leases_expired;
};

struct server {
    struct env *env;
    struct server_config config;
    enum server_phase phase;
    int exit_code;

    uint64_t cluster_id;
    member_id_t id;
    uint64_t boot;
    /* Marks the entries that this process proposes. The boot number would not do, because a member
     * that starts on an old copy of its directory uses a number again. */
    uint64_t entry_boot;
    uint32_t instance; /* log ID of this member; see storage_boot */
    uint64_t seq;      /* number of the last request since this start */

    struct storage *storage;
    struct raft *raft;
    struct mvcc *mvcc;
    struct membership members;
    uint64_t members_hash;
    struct env_tls *client_tls;    /* encryption for clients; NULL: no URL for clients needs it */
    struct env_tls *peer_tls;      /* for connecting to members; NULL: this env has no encryption */
    struct env_tls *peer_port_tls; /* for members that connect to this one */
    struct peers peers;
    struct port clients;
    struct port peer_port;
    struct port metrics_port; /* --listen-metrics-urls */
    struct server_counts counts;
    int64_t started_wall_ns; /* wall-clock time of the start */
    struct join *join; /* state of joining an existing cluster; NULL: this member is not joining */
    bool joined_as_voter;    /* this process has joined, and a peer listed it as a voter then */
    struct srv *srv;         /* look-up of the members in DNS; NULL: there is none */
    struct initial *initial; /* lookup of the host names of a new cluster; NULL: there is none */
    /* Data of the start; NULL before the log is open and once the member runs. */
    struct boot *booting;
    struct forced *forced; /* plan of --force-new-cluster; NULL once its entries are durable */
    struct begun begun;
    struct snapshots snapshots;
    size_t fetches; /* number of HTTP requests to peers in progress */
    bool fast_forwarded;
    /* When a peer first refused this member as not listed; 0: none has (links/refused.c). */
    int64_t unlisted_ns;

    /* Used by log/consensus.c: */
    struct env_timer raft_timer;
    struct list held; /* records to peers that wait for a persist, or for the load of keys */
    size_t held_count;
    struct list late; /* appends that wait for entries from the disk (log/late.c) */
    /* The entries that are being read for the first of them; late_count 0: none are. */
    index_t late_first;
    size_t late_count;
    struct raft_message_space space;
    struct buf record;
    index_t commit;  /* commit index in raft's last update */
    index_t applied; /* index of the last applied entry; raft is notified after each batch */
    index_t applied_told;
    /* Timer that is set while committed entries wait for the next turn. */
    struct env_timer apply_timer;
    term_t applied_term; /* term of the newest applied entry; clients see this term */
    member_id_t leader;
    term_t term;
    enum raft_role role;
    int64_t leader_elected_ns;
    int64_t leaderless_since_ns; /* time since when there is no leader; valid while there is none */
    bool halted;
    bool stepping;

    /* Used by log/request.c: */
    struct list queued;
    struct list gathered;
    struct list parked;
    struct list proposed;
    struct forwards forwards;
    struct map waiting; /* the requests of these five lists, by their `seq` */
    size_t waiting_count;
    size_t flight_bytes; /* sum of `flight_bytes` of all requests */
    int64_t dequeued_ns; /* time at which a request last left `queued` */
    struct overload overload;
    struct buf scratch;

    struct txn_applied *txn; /* the transaction that is being applied, or NULL (log/txn.c) */
    struct read_rounds reads[ROUND_KINDS];
    struct list key_waits; /* reads that wait for the key space (read_await_keys) */

    struct list pending;           /* calls that wait for something else than the log (pending.h) */
    struct map pending_of_call;    /* map from a struct grpc_call * to its struct pending */
    size_t unused_streams;         /* how many of those calls are streams without a request yet */
    struct map shares;             /* map from a connection to its struct share */
    void *features[FEATURE_COUNT]; /* state of each feature; see feature.h */
    bool applied_in_turn;
    bool hurried;                 /* see server_hurry */
    struct env_timer hurry_timer; /* starts the turn that server_hurry has asked for */

    /* Used by boot/publish.c: */
    struct env_timer publish_timer;
    int64_t publish_until_ns; /* when the present attempt is reported as timed out */
    enum {
        PUBLICATION_NONE,
        PUBLICATION_PARKED,
        PUBLICATION_SENT
    } publication;
    bool published;

    /* Used by links/level.c: */
    char cluster_version[CLUSTER_VERSION_MAX]; /* newest cluster version in the log; empty: none */
    unsigned level;         /* feature level of the cluster, from cluster_version */
    unsigned level_wanted;  /* the highest level that a request of this member has needed */
    int64_t version_due_ns; /* until then, the version that this member proposed may be committed */
    unsigned level_proposed;

    struct slow_disk disk;

    /* Used by rpc/alarm.c: */
    struct alarms alarms;
    bool space_is_low;  /* this member's disk is nearly full */
    bool quota_reached; /* puts that were applied have reached --quota-backend-bytes */
    int64_t space_reported_ns;
    int64_t alarm_next_ns;

    /* Used by observe.c: */
    /* Number of conf entries for the initial members, which are active in raft from the start. */
    index_t bootstrap_count;
    index_t conf_index;    /* index of the conf entry that raft is being notified of, or 0 */
    bool observed_learner; /* the last observed role was learner */

    /* Used by stop.c: */
    int stop_signal;
    bool storage_closed;
    bool ending;
    struct env_timer stop_timer;
    int64_t removed_ns;  /* time when this member applied its removal */
    uint64_t refused_by; /* the voters that have refused its links since; bit i is voter i */
};

/* A running member that cannot read its own committed data stops after this many attempts in a row.
 */
#define SERVER_READ_ATTEMPTS 10

/* etcd's limit for a request that waits for consensus: 5 s and two election timeouts. */
static inline int64_t server_request_timeout_ns(const struct server *server)
{
    return 5 * SEC_NS + 2 * server->config.election_ns;
}

/* Returns a number for a question to another member, whose answer repeats it. No question of an
 * earlier start has the same, because its answer may arrive late. */
static inline uint64_t server_token(struct server *server)
{
    return (server->boot << 32) + ++server->seq;
}

/* Announces work for the end of a turn, such as a feature's hook `turn`. If the end of this turn
 * has begun already, the next turn follows at once. Events that occur while connections are flushed
 * need this, because on a quiet member the next turn would be that of a heartbeat. */
static inline void server_hurry(struct server *server)
{
    server->hurried = true;
}

/* Defined in main.c. */
void server_fatal(struct server *server, const char *why);
void server_turn_end(void *data);
void server_end(struct server *server);

/* Defined in stop.c. */
void stop_asked(void *data, int signal);
/* Ends all waiting requests with an error, closes everything and exits with this code. */
void stop_now(struct server *server, int code);
/* Ends the service for clients because this member was removed. Stops the member at once if the
 * others no longer need it; otherwise when they refuse its links. */
void stop_removed(struct server *server);
/* Called for each refusal of a link by a peer while the phase is SERVER_REMOVED. */
void stop_refused(struct server *server, member_id_t by);
void stop_leader_changed(struct server *server);
/* Called when something was closed: ends the server once everything is closed. */
void stop_continue(struct server *server);

#endif
