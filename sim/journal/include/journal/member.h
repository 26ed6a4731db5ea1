/* What the journal knows of members, configurations and cluster epochs. */
#ifndef JOURNAL_MEMBER_H
#define JOURNAL_MEMBER_H

#include "env/observer.h"
#include "invariants/invariants.h"
#include "oracle/oracle.h"
#include "scenario/scenario.h"

struct journal;

/* Appends an item to an ARRAY of `owner` and returns a pointer to it. The item is zeroed; the
 * memory is from owner->mem. */
#define PUSH(owner, array) ARRAY_PUSH((owner)->mem, array)

/* The files on a member's disk, as of its last OBS_SNAPSHOT. */
struct member_files {
    bool known; /* false if the disk has or had a fault since the process started */
    size_t snapshots;
    size_t segments;
    bool newest_is_durable; /* the file of that snapshot would survive a power failure */
};

/* What a member has reported, and the true state of its process, disk and links. */
struct member_view {
    const struct member_spec *spec;
    size_t index;
    uint32_t node;  /* number of the member in trace lines; 0: it can never run */
    member_id_t id; /* the member's ID; 0: not known yet */
    size_t epoch;   /* index in cluster.epochs of the cluster epoch to which the member belongs */
    const char *moved_to; /* the address at which it listens for members; NULL: its first one */
    /* Until when it was started with --max-feature-level=0; INT64_MAX: also last time; 0: never. */
    int64_t older_until_ns;
    bool has_level_0; /* its process was started with --max-feature-level=0 */
    bool running;
    /* true if the disk has the data of another cluster's member, whose events are not observed */
    bool foreign;
    bool left_out; /* it stays a learner, so `load` and `probe` do not use it by default */
    bool paused;
    int held_threads; /* at failpoints */
    bool forced;      /* true if its process was started with --force-new-cluster */
    bool ever_started;
    bool ever_booted; /* true if a process of the member has read its log and reported its boot */
    bool was_killed;  /* its last process was ended by a crash or a power failure at once */
    bool stopping;    /* true if the process was told to end, so that its end is no failure */
    bool published;   /* true if the process serves clients */
    /* the process has not applied all entries that it knew as committed when it started */
    bool replaying;
    /* the process has not applied all entries that the cluster had committed when it started */
    bool fetching;
    /* Its last process has reported its state. Until then the following fields are only initial
     * values, which no output may show. */
    bool has_reported;
    enum obs_role role;
    term_t term;
    member_id_t leader;
    term_t vote_term; /* term of the last vote that the member reported */
    member_id_t vote;
    index_t commit;
    index_t applied;
    /* The last snapshot that a polled process has installed. etcd's applied index shows it only
     * with the next entry. */
    index_t installed;
    uint64_t state_hash;
    revision_t revision;
    /* the configuration that the process uses; no voters: it has reported none */
    struct oracle_config config;
    /* True if the member has the settings to join an existing cluster. */
    bool added;
    int64_t added_ns;
    /* The members in --initial-cluster of a process that has yet to join; 0: it does not join, or
     * they are not known. */
    uint64_t expected;
    /* The peer URLs that the cluster lists for it, separated by commas. NULL: they are not known,
     * as in a run in which only steps can change them. */
    const char *peer_urls;
    bool scripted; /* the user's scripts start it, with their own settings (cluster/scripts.h) */
    /* Only a script or a `start` step may start it: a script has stopped it or has never started
     * it, or it has exited and nothing restarts it. */
    bool kept_down;
    struct flag_list flags;                /* scripted: those that its last process really got */
    bool has_new_state;                    /* its last process got --initial-cluster-state=new */
    ARRAY(struct flag_list) earlier_flags; /* those of its earlier processes, if they differ */
    bool misaddressed;                     /* its process listens at none of `peer_urls` */
    bool deaf_to_clients;                  /* its process does not listen at its client URL */
    bool lost_directory;                   /* a script has taken files from its running process */
    index_t last;                          /* of its log */
    /* Why clients or peers reject its TLS, as a clause that follows its name; NULL: none does. */
    const char *tls_problem;
    /* etcd: the highest index that any of its processes has acknowledged to a leader */
    index_t acknowledged;
    /* What is known of the member's disk. */
    bool wiped; /* true if the disk was replaced and the member has not served clients since */
    /* In place of `wiped`, with system.rejoins_after_wipe: the disk was emptied, and the member has
     * not had a leader since. Unlike `wiped`, it exempts the member from no rule. */
    bool rejoining;
    /* a process of the member has started on this disk after the disk had lost or damaged durable
     * data */
    bool on_damaged_disk;
    bool lacks_writes; /* the same, until it starts again after it has fetched what it lacked */
    struct member_files files;
    struct member_storage *storage; /* of etcd in the simulator (journal/storage.h), or NULL */
    ARRAY(int64_t) worked_ns[OBS_WORK_COUNT]; /* the times, in all its processes */
    /* How its last process ended. */
    int exit_code;
    const char *last_lines;    /* of its error output */
    const char *last_log;      /* more of these, but without a panic; only of a store */
    const char *crash_message; /* of a store, as crash_report_find gives it; NULL: none */
    const char *final_lines;   /* of a store: `last_lines` without that search */
    const char *final_log;     /* likewise `last_log` */
    const char *exit_reason;   /* see task.exit_reason */
    bool disk_has_failed;      /* a request of that process has failed, or has read wrong bytes */
    bool disk_is_damaged;      /* it may have lost or changed durable data */
    bool db_is_damaged;        /* it has done so to etcd's database file */
    bool db_lost_first_write;  /* a power failure has dropped or torn the first write to it */
    bool db_is_cut_short;      /* a full disk or a crash has cut the only write to it short */
    bool disk_was_full;        /* it has refused a write of that process for lack of space */
    member_id_t ended_as;      /* `id`, or the ID of an earlier member whose data the machine had */
    /* Its disk and links, as of the last cluster_survey. platform.h explains the qualities. */
    bool disk_is_working;
    bool disk_is_sound;
    bool disk_is_well;
    bool reached;     /* the links to and from the machine of commands are open */
    uint64_t open_to; /* the members to which its links are open */
    uint64_t plain_to;
    /* The members with which it has a connection that waits for a retransmission (fault/tcp.h). */
    uint64_t silent_to;
    int64_t cpu_slow_ns; /* how long the slow processor is busy at most; 0: it is not slow */
    bool copied; /* true if this member and another one were started with the same directory */
};

/* Returns the index up to which the member has caught up, by entries or by a snapshot. */
static inline index_t member_reached(const struct member_view *m)
{
    return m->installed > m->applied ? m->installed : m->applied;
}

struct config_change {
    int64_t time_ns;
    size_t member;
    struct oracle_config config;
    member_id_t id; /* of the process; with a copied directory, that of another member */
};

enum epoch_origin {
    EPOCH_FOUNDED,   /* members with empty disks have created a cluster */
    EPOCH_RECOVERED, /* by --force-new-cluster, or from a backup */
    /* A quorum with emptied disks or old copies has begun to elect a leader. It has the IDs of the
     * epoch that it has left. */
    EPOCH_REWOUND
};

struct revision_seen {
    revision_t revision;
    int64_t time_ns;
};

/* A cluster epoch: the first one, or one that members began without the consent of a quorum. Each
 * is a cluster of its own, within which the safety rules apply. */
struct epoch {
    enum epoch_origin origin;
    uint64_t cluster; /* the cluster ID, or for polled members a hash of their flags; 0: unknown */
    uint64_t id;      /* ID of the epoch, as reported by members; 0: never forced or restored */
    /* index of the epoch that this one continues, or beside which it was founded; the first epoch
     * has its own index */
    size_t parent;
    size_t member; /* index of the member that began the epoch; SIZE_MAX: the first epoch */
    int64_t time_ns;
    index_t kept;    /* entries up to this index are the same as in the parent epoch */
    index_t owed;    /* forced: its member knew the entries up to this one to be committed */
    revision_t bump; /* what `snapshot restore` has added to the revision after `kept` */
    bool forced;     /* that member was started with --force-new-cluster */
    bool of_etcd;    /* it was restored from what `snapshot save --etcd-format` has written */
    /* A polled epoch has no `kept`. It has begun at the revision `first` (0: not known yet), which
     * a poll has shown at first_ns. With `first_in_doubt` it may have begun at an earlier one. */
    bool polled;
    bool first_in_doubt;
    revision_t doubtful_writes; /* calls that may have made a revision before that poll */
    revision_t first;
    int64_t first_ns;
    revision_t least;    /* forced: its member had this one on its disk; 0: not known */
    uint32_t saved_by;   /* restored: index of the call that has saved its backup, plus 1; or 0 */
    revision_t revision; /* the highest that a member has reported */
    ARRAY(struct revision_seen) rises; /* of `revision`; only in a run with applications */
    /* The backup from which a runbook has restored it (journal/backups.h); NULL: none. */
    const struct database_content *backup;
    bool led;           /* true once it has had a leader */
    bool served;        /* true once a member has served clients */
    int64_t served_ns;  /* since when */
    uint64_t published; /* the members that have served clients; bit i is member i */
    bool complete;      /* true once all members of a configuration have */
    index_t commit_max;
    struct oracle_config newest;
    struct invariants *check;
    struct invariants_place *places[SCENARIO_MEMBERS_MAX];
    uint64_t seen; /* how many violations cluster_observe has already returned */
};

/* Records the epoch of a member's process, which started at time_ns. */
struct epoch_move {
    member_id_t member;
    size_t index; /* index in cluster.members */
    int64_t time_ns;
    size_t epoch;
    uint32_t log; /* the ID of its log; 0: not known */
};

/* members.c */
/* Returns the index of the member with this ID, if possible one of the current epoch; SIZE_MAX:
 * none. */
size_t journal_find_member(const struct journal *journal, member_id_t id);
/* Like journal_find_member, but also finds members by IDs that they had before they were added
 * again. */
size_t journal_find_ever(const struct journal *journal, member_id_t id);
/* Returns the index of the member to which a client connects with this endpoint; SIZE_MAX: none. */
size_t journal_find_endpoint(const struct journal *journal, const char *endpoint);
/* Returns the running member of the current epoch with the role of leader and the highest term;
 * SIZE_MAX: there is none. */
size_t journal_leader(const struct journal *journal);
/* Returns the set of running members; bit i is member i. */
uint64_t journal_running(const struct journal *journal);
/* Returns the role of a member that runs, or a word that says why none is known. */
const char *member_role_word(const struct journal *journal, const struct member_view *m);
bool config_votes(const struct oracle_config *config, member_id_t id);
/* True if the member is a voter or a learner in this configuration. */
bool config_has(const struct oracle_config *config, member_id_t id);
/* True if both configurations have the same voters and learners. */
bool config_same_members(const struct oracle_config *a, const struct oracle_config *b);
/* Returns the value of a flag for a member: its own, or else that for all members; NULL: neither is
 * set. Checkers need the effective value instead (facts/flags.h). */
const char *member_flag(const struct member_spec *spec, const struct flag_list *flags,
                        const char *name);
/* The same for a member of a run. A scripted one has only the flags that its script gave it. */
const char *member_view_flag(const struct member_view *m, const struct flag_list *flags,
                             const char *name);

/* epochs.c */
/* Returns the index of the epoch to which a member belonged at an engine time, for instance when it
 * answered a request. */
size_t epoch_of_answer(const struct journal *journal, member_id_t member, int64_t time_ns);
/* The same for the process that ran on the machine of member `index`. */
size_t epoch_of_machine(const struct journal *journal, size_t index, int64_t time_ns);
/* Returns the last revision up to which an epoch has the same writes as its parent; 0: it was
 * founded, or that is not known. */
revision_t epoch_shared(const struct journal *journal, size_t epoch);
/* Corrects the first and the highest revisions of polled epochs by the answers to clients, which
 * may have written between two polls. To be called before checkers ask for them. */
void epochs_correct(struct journal *journal);
/* Appends where an epoch leaves its parent: " after entry 7", " after revision 5", or nothing. */
void epoch_words_start(const struct journal *journal, size_t epoch, struct buf *out);
/* True if a member of another epoch than the current one runs. It may answer requests. */
bool epochs_overlap(const struct journal *journal);
/* Returns an earlier epoch that has acknowledged a write or a linearizable read after this one
 * began to serve, if this one has acknowledged any; otherwise SIZE_MAX. */
size_t epoch_rival(const struct journal *journal, size_t epoch);
/* epoch_lost returns the number of writes of the parent epoch that this epoch does not have.
 * epoch_words_lost appends the same in words: "7 writes (revisions 5 to 11)". */
uint64_t epoch_lost(const struct journal *journal, size_t epoch);
/* Like epoch_lost, if each call that may have written before the epoch's first poll has done so. */
uint64_t epoch_lost_at_most(const struct journal *journal, size_t epoch);
void epoch_words_lost(const struct journal *journal, size_t epoch, struct buf *out);

#endif
