/* Turns the polled states of members, and the messages of stock etcd where they are read, into the
 * events that the built-in server reports. */
#ifndef POLLING_VIEWS_H
#define POLLING_VIEWS_H

#include "base/limits.h"
#include "base/types.h"
#include "env/observer.h"
#include "rafthttp/message.h"

/* IDs in ascending order; the rest of the arrays is 0. */
struct polled_config {
    member_id_t voters[MEMBERS_MAX];
    member_id_t learners[MEMBERS_MAX];
    size_t voter_count;
    size_t learner_count;
};

struct polled {
    member_id_t id;
    member_id_t leader;
    bool learner;
    term_t term;
    index_t commit;
    index_t applied;
    revision_t revision;
    uint64_t database_bytes;     /* 0: the poll could not read it */
    bool revision_is_old;        /* it is from an earlier poll than `applied` */
    struct polled_config config; /* as it was at `applied` */
};

/* The newest configuration that any member has shown. A server does not say which entry has made
 * it, so `index` is the applied index at which it was first seen. Zeros at first. */
struct newest_config {
    struct polled_config config;
    index_t index;
    index_t seen_until; /* highest applied index at which a member had it */
};

/* Entries that a process has sent or received, and that do not change the configuration. */
struct plain_entries {
    index_t after;
    index_t last;
};

/* What was reported of one process. Zeros at first, and the observer. */
struct view {
    struct observer *observer;
    struct polled last;
    index_t config_index;
    member_id_t id;
    struct standing {
        enum obs_role role;
        term_t term;
        member_id_t leader;
    } standing;
    index_t commit;
    term_t vote_term;
    term_t pre_vote_term;  /* the last own term in which it has asked for pre-votes */
    term_t resigned_term;  /* the last term in which it has ceased to lead */
    term_t received_term;  /* the highest term of a sender */
    struct standing heard; /* the sender of the newest message that it has got from a leader */
    struct plain_entries plain;
    /* True if the last poll shows new entries without a revision. etcd reads its revision before
     * its applied index, so the revision may be too old. */
    bool revision_may_lag;
    /* True if a message has changed `standing` since the running poll began. Whoever begins a poll
     * clears it. */
    bool poll_is_outdated;
};

/* Reports what has changed since the last call. */
void view_update(struct view *view, struct newest_config *newest, const struct polled *now);
/* Reports what a message shows that the member has sent, or notes one that it has received. */
void view_message(struct view *view, const struct etcd_message *m, bool sent);

#endif
