/* Internals of `struct invariants`: votes.c checks elections, log.c logs, snapshot.c snapshots,
 * commit.c commits, apply.c applied entries and configurations; epoch.c starts a new cluster epoch,
 * intact_copies.c finds undamaged copies, violation_text.c writes the texts. */
#ifndef INVARIANTS_INTERNAL_H
#define INVARIANTS_INTERNAL_H

#include "base/array.h"
#include "base/each.h"
#include "base/list.h"
#include "base/map.h"
#include "invariants/invariants.h"
#include "rules/table.h"

/* What a check knows of a log entry: its term, and a hash chained over it and all entries before
 * it. Both are 0 if unknown. */
struct cell {
    term_t term;
    uint64_t chain;
};

/* Value of the chained hash for an empty log. */
#define CHAIN_EMPTY UINT64_C(0x51ED270B9F8A3C4D)

/* True if both are known, and belong to different logs. */
static inline bool cells_differ(struct cell a, struct cell b)
{
    return a.chain != 0 && b.chain != 0 && a.chain != b.chain;
}

struct ballot {
    term_t term;
    member_id_t candidate;
};

struct ballots {
    struct ballot *items; /* the votes in ascending order of their terms */
    size_t count;
    size_t cap;
};

/* The leader of a term and the entries it created, which have consecutive indexes. */
struct term_log {
    term_t term;
    struct member *leader; /* the leader of the term; NULL: its election was not seen */
    index_t first;
    index_t committed;      /* index of the last entry that this leader committed; 0: none */
    ARRAY(uint64_t) chains; /* chained hashes of the leader's entries, from index `first` on */
};

struct config {
    index_t index;
    size_t voter_count;
    size_t learner_count;
    member_id_t *voters; /* IDs of the voters, followed by those of the learners */
};

/* The state after applying an index, as reported by the first member that applied it. */
struct outcome {
    uint64_t state_hash; /* hash of the state; only valid if `by` is set */
    uint64_t state_parts;
    revision_t revision;
    struct member *by;
    bool other_members; /* the next report has the same revision, and replaces the hash */
};

struct member {
    struct list link;
    member_id_t id;
    struct invariants_place *place;
    /* the same member on another machine, which has a copy of its data directory; NULL: none. The
     * one that booted last comes first. */
    struct member *copy;
    bool running;
    bool was_running; /* true if the member has booted at least once */
    uint64_t boot;
    enum obs_role role;
    term_t term;
    member_id_t leader;
    /* the term of its last campaign, and the index and term of its last entry at that time */
    term_t campaign_term;
    index_t campaign_last;
    term_t campaign_last_term;

    /* votes that the member reported since its last start and that may not be durable yet */
    struct ballots said;
    struct ballots durable_votes;
    term_t durable_term;
    /* true if the disk of the member does not hold what its boot reported as durable */
    bool boot_claim_false;

    /* The member's log in memory: the `count` entries after index `base`. The first `shared` of
     * them equal the committed entries and are read from check.committed; cells[0] is the entry
     * after them. */
    index_t base;
    struct cell base_cell;
    size_t count;
    size_t shared;
    struct cell *cells;
    size_t cap;
    bool log_to_come; /* true if the next append event reports the log that the boot has read */
    index_t durable;  /* index of the last entry that a power failure would keep */
    /* value of `durable` before the present boot; only until the log is reported */
    index_t boot_durable;
    struct cell durable_cell; /* term and hash of the entry at boot_durable */
    /* lowest index from which the log was truncated since the last persist event that matched the
     * log */
    index_t cut_low;
    term_t own_term;  /* term in which the member last appended entries from its leader */
    index_t own_last; /* index of the last entry that the member has appended in own_term */

    index_t commit;
    index_t applied;
    revision_t revision;
    const struct config *config; /* the configuration that is active on the member; NULL: none */
};

struct invariants_place {
    struct invariants *invariants;
    size_t index;
    char *name;
    bool (*survives)(void *disk, const char *path, uint64_t offset, uint64_t len);
    void *disk;
    bool damaged;
    struct member *member; /* the member whose event came last */
};

struct invariants {
    struct mem_pool *pool; /* owns all that belongs to the check */
    struct mem *mem;
    struct list members; /* the members in the order of their first event */
    struct map by_id;
    ARRAY(struct term_log *) terms; /* the leaders and their entries, in ascending order of terms */
    ARRAY(struct cell) committed;   /* the committed entries, from index 1 on */
    /* index of the last entry that was committed without a leader: by the creation of a cluster, or
     * at the start of an epoch */
    index_t committed_at_first;
    index_t bootstrap_last; /* index of the last entry with which a new cluster began */
    /* index of the last entry that counts as committed because this epoch began with it */
    index_t recovered_last;
    /* the state after applying each index: outcomes[0] is that after index 1 */
    ARRAY(struct outcome) outcomes;
    ARRAY(struct config *)
    configs; /* configurations in ascending order of the index of their entries */

    struct messages *messages; /* what the messages of stock etcd have shown; NULL: nothing */

    uint64_t performed;
    uint32_t tested[RULE_COUNT];    /* the number of cases in which each rule has held */
    uint32_t undecided[RULE_COUNT]; /* the number of cases that lack something to compare with */
    uint32_t earlier_quorums;       /* the number of cases of EXEMPTION_EARLIER_QUORUM */
    uint64_t violation_count;
    struct invariants_violation
        violations[INVARIANTS_VIOLATIONS_MAX + 1]; /* the last one is not kept */
    /* The event that is being checked. */
    int64_t now_ns;
    uint64_t event;
    enum obs_kind kind;
    size_t actor;        /* index of its place */
    uint64_t about;      /* its place, and those for which place_name was called */
    bool is_unexplained; /* while invariants_report has a violation that cannot be a known bug */
};

struct member *invariants_member_find(const struct invariants *c, member_id_t id);
/* These return a name for the text of a violation, and add the member to those that it is about. */
const char *place_name(struct invariants *c, const struct invariants_place *place);
const char *member_name(struct invariants *c, member_id_t id);
static inline index_t member_last(const struct member *m)
{
    return m->base + m->count;
}

/* violation_text.c: records a violation. The text is formatted as by printf. */
struct invariants_violation *violate(struct invariants *c, enum rule_name rule, const char *format,
                                     ...) __attribute__((format(printf, 3, 4)));
/* Returns a configuration as text, such as "n1 n2 n3, quorum 2". */
const char *config_words(struct invariants *c, const struct config *config);

/* votes.c: elections. */
void invariants_boot_votes(struct invariants *c, struct member *m, const struct obs_event *obs);
void invariants_role(struct invariants *c, struct member *m, const struct obs_event *obs);
void invariants_vote(struct invariants *c, struct member *m, const struct obs_event *obs);
/* Records that this term and vote are durable. That makes all votes of the member in lower terms
 * durable, too. */
void votes_durable(struct invariants *c, struct member *m, term_t term, member_id_t vote);
/* Returns the last entry that a leader of this term or an earlier one has committed; without such a
 * leader, the last entry that was committed without one. */
index_t committed_through(const struct invariants *c, term_t term);

/* message_rules.c: elections of stock etcd. */
/* Forgets what is known of the processes on this machine, and with disk_lost_data of its votes. */
void messages_ended(struct invariants_place *place, bool disk_lost_data);

/* log.c: the members' logs. */
struct term_log *term_log_at(struct invariants *c, term_t term, bool create);
/* Returns the member's log entry at the index; {0, 0} if it is not known. */
struct cell cell_at(const struct member *m, index_t index);
/* Drops the newest entries of the member's log, so that `count` entries after `base` remain. */
void cells_keep(struct member *m, size_t count);
/* Frees the member's copy of entries that it knows are committed. */
void cells_share(const struct invariants *c, struct member *m);
void invariants_boot_log(struct invariants *c, struct member *m, const struct obs_event *obs);
void invariants_append(struct invariants *c, struct member *m, const struct obs_event *obs);
void invariants_truncate(struct invariants *c, struct member *m, const struct obs_event *obs);
void invariants_persisted(struct invariants *c, struct member *m, const struct obs_event *obs);

/* snapshot.c: snapshots. */
void invariants_snapshot(struct invariants *c, struct member *m, const struct obs_event *obs);

/* commit.c: commits. */
void invariants_commit(struct invariants *c, struct member *m, const struct obs_event *obs);
/* Reports a leader whose configuration is more than one change older than the newest. */
void invariants_config_age(struct invariants *c, const struct member *m);

/* epoch.c: marks the entries that began the epoch as committed, once the log of the member that
 * began it is known. */
void invariants_recovered(struct invariants *c, const struct member *m);

/* apply.c: applied entries and configurations. */
/* Compares the state of a member after this index with the state that the first member reported for
 * it. */
void invariants_state_at(struct invariants *c, struct member *m, index_t index,
                         const struct obs_event *obs);
void invariants_apply(struct invariants *c, struct member *m, const struct obs_event *obs);
void invariants_config(struct invariants *c, struct member *m, const struct obs_event *obs);
void invariants_read(struct invariants *c, struct member *m, const struct obs_event *obs);
bool ids_have(const member_id_t *ids, size_t count, member_id_t id);
/* True if the member may lead with this configuration: it is a voter, or the configuration is the
 * one that removed it, of which the other members may not know yet. */
bool config_lets_lead(const struct invariants *c, const struct config *config, member_id_t id);
static inline size_t config_quorum(const struct config *config)
{
    return config->voter_count / 2 + 1;
}

#endif
