/* A member's log without the contents of its entries, and the configurations that it implies. */
#ifndef RAFT_MODEL_LOG_H
#define RAFT_MODEL_LOG_H

#include "base/array.h"
#include "base/limits.h"
#include "base/slice.h"
#include "base/types.h"

struct entry_id {
    index_t index;
    term_t term;
};

/* True if a log that ends with `a` is less up to date than one that ends with `b`. */
static inline bool entry_is_older(struct entry_id a, struct entry_id b)
{
    return a.term < b.term || (a.term == b.term && a.index < b.index);
}

enum {
    ROLE_ABSENT = 1,
    ROLE_LEARNER = 2,
    ROLE_VOTER = 4
};

/* etcd can reject a committed membership change when it applies it, for reasons that the log does
 * not show completely. So each member has a set of possible roles, which is mostly one. */
struct config {
    bool known;
    size_t count;
    struct config_member {
        member_id_t id;
        unsigned roles;
    } members[MEMBERS_MAX];
};

/* A raftpb.ConfChange. */
struct change {
    enum change_kind {
        CHANGE_ADD_VOTER,
        CHANGE_REMOVE,
        CHANGE_UPDATE,
        CHANGE_ADD_LEARNER,
        CHANGE_PROMOTE,
        CHANGE_UNKNOWN
    } kind;
    member_id_t id;
    index_t index;
};

/* The changes in the logs of all members. They tell which later change etcd may reject, also for a
 * member whose log begins at a snapshot. */
struct change_history {
    struct mem *mem;
    ARRAY(struct past_change {
        struct change change;
        uint64_t url; /* hash of a peer URL that the change gives to the member; 0: none */
    })
    past;
    /* The members to which a leader has sent an append, and the end of its log at the first one. */
    ARRAY(struct contact {
        member_id_t id;
        index_t index;
    })
    contacts;
};

/* config.c */
/* Decodes the data of the entry at `index`, and adds the change to the history. */
struct change change_decode(struct change_history *history, index_t index, struct slice data);
/* Notes that a leader whose log ends at this index treats the ID as a member. */
void history_note_contact(struct change_history *history, member_id_t id, index_t index);
void config_apply(struct config *config, const struct change *change,
                  const struct change_history *history);
/* Decodes a raftpb.ConfState. */
void config_decode(struct config *config, struct slice bytes);
unsigned config_roles(const struct config *config, member_id_t id);
/* True if each member's role in `exact` is possible in `config`. */
bool config_allows(const struct config *config, const struct config *exact);
/* True if the members for which `agrees` is true may be a quorum. */
bool config_has_quorum(const struct config *config,
                       bool (*agrees)(const void *context, member_id_t id), const void *context);

struct config_point {
    struct change change; /* with the index from which `config` holds */
    bool of_snapshot;     /* a snapshot names the members, and `change` has only its index */
    struct config config;
};

struct raft_log {
    struct mem *mem;
    struct entry_id base;        /* the entry before the first; its term is 0 if it is unknown */
    index_t last;                /* base.index if the log is empty */
    ARRAY(struct entry_id) runs; /* the first entry of each term */
    ARRAY(struct config_point) points; /* ascending; the first is at the base */
};

/* log.c */
/* Empties the log. Its configuration is empty at index 0, and otherwise unknown. */
void log_reset(struct raft_log *log, struct entry_id base);
/* Returns 0 if the log does not show the term. */
term_t log_term(const struct raft_log *log, index_t index);
/* True if the log has this entry, or has compacted its index. */
bool log_holds(const struct raft_log *log, struct entry_id entry);
/* Returns the last entry of a term before `term`. */
struct entry_id log_last_before(const struct raft_log *log, term_t term);
static inline struct entry_id log_last(const struct raft_log *log)
{
    return (struct entry_id){log->last, log_term(log, log->last)};
}
/* Replaces the entries from this one on. Its index is after the base, and at most last + 1. */
void log_append(struct raft_log *log, struct entry_id entry);
/* Records that the last entry is this change. */
void log_add_change(struct raft_log *log, const struct change *change,
                    const struct change_history *history);
/* Sets the configuration at an index of the log, and derives the later ones from it. */
void log_set_config(struct raft_log *log, index_t index, const struct config *config,
                    const struct change_history *history);
/* Returns the point that holds at this index; NULL: the index is before the base. */
const struct config_point *log_point(const struct raft_log *log, index_t index);
static inline const struct config_point *log_points_end(const struct raft_log *log)
{
    return log->points.items + log->points.count;
}
/* True if all configurations from this index on are known. */
bool log_knows_configs(const struct raft_log *log, index_t from);
/* Returns the index of the last membership change up to `index`; 0: the log shows none. */
index_t log_last_change(const struct raft_log *log, index_t index);

#endif
