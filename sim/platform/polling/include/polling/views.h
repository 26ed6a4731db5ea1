/* Turns the polled states of members into the events that the built-in server reports. */
#ifndef POLLING_VIEWS_H
#define POLLING_VIEWS_H

#include "base/limits.h"
#include "base/types.h"
#include "env/observer.h"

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
    struct polled_config config; /* as it was at `applied` */
};

/* The newest configuration that any member has shown. A server does not say which entry has made
 * it, so `index` is the applied index at which it was first seen. Zeros at first. */
struct newest_config {
    struct polled_config config;
    index_t index;
    index_t seen_until; /* highest applied index at which a member had it */
};

/* What was reported of one process. Zeros at first, and the observer. */
struct view {
    struct observer *observer;
    struct polled last;
    index_t config_index;
};

/* Reports what has changed since the last call. */
void view_update(struct view *view, struct newest_config *newest, const struct polled *now);

#endif
