/* The difference between two states of a cluster. */
#ifndef JOURNAL_DIFFERENCE_H
#define JOURNAL_DIFFERENCE_H

#include "journal/cluster_state.h"

/* Why a fact that differs is no change by itself. */
enum side_effect {
    SIDE_NONE, /* it is a change */
    SIDE_RISING_REVISION,
    SIDE_FURTHER_BACKUP,
    SIDE_NEW_KEYS,        /* one entry for all of them: `name` is the first, `count` their number */
    SIDE_OF_MEMBERSHIP,   /* a fact of a member that has joined or left, other than its role */
    SIDE_VERSION_DEFAULT, /* the default of another version, or a setting that it lacks */
    /* A new ID of a member that was damaged before, or in a restored or forced cluster. */
    SIDE_OF_REPAIR
};

/* One fact that differs in the same way on a set of members. A member that has joined or left has a
 * "role" on only one side, and one that was replaced on its machine has another "id". */
struct state_change {
    enum state_topic topic;
    const char *name;
    uint64_t members;   /* 0: the whole cluster, or for a backup the operator's machine */
    const char *before; /* NULL: there was none */
    const char *after;  /* NULL: there is none; of a revision that went back: where it began */
    enum side_effect side_effect;
    size_t count;     /* of SIDE_NEW_KEYS */
    bool is_of_lease; /* only the lease of the key differs, and `after` says how */
    /* Of a certificate that replaces another one: the hosts for which only the old one is valid,
     * and only the new one. NULL: there are none. */
    const char *lost_hosts;
    const char *new_hosts;
};

struct difference {
    ARRAY(struct state_change) changes; /* sorted by topic and name */
    /* What could not be compared. A fact that a gap hides has no entry in `changes`. */
    ARRAY(struct state_gap) gaps;
};

/* Both states have to be taken. The result lives as long as the journal. */
struct difference difference_of(const struct journal *journal, const struct cluster_state *before,
                                const struct cluster_state *after);

/* A version or setting in which new members differ from the one value of all older members, or in a
 * first cluster from each other. */
struct unlike_fact {
    const char *name;
    const char *values; /* such as "5 on n1, n2 and 9 on n4" */
    bool is_path;       /* each member may well have its own */
    bool is_chosen;     /* the user's input has set the value of the older members */
};

struct unlike_facts {
    ARRAY(struct unlike_fact) facts;
};

/* unlike_members.c: leaves out the members' own names and URLs. */
struct unlike_facts unlike_facts_of(const struct journal *journal,
                                    const struct cluster_state *before,
                                    const struct cluster_state *after);

#endif
