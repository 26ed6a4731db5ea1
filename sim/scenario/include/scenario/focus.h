/* The kinds of focus that a seed can draw with `swarm`. */
#ifndef SCENARIO_FOCUS_H
#define SCENARIO_FOCUS_H

enum focus_kind {
    FOCUS_NONE,   /* the scenario has no `swarm` */
    FOCUS_WIDE,   /* all groups of clients, and most kinds of faults */
    FOCUS_MEDIUM, /* about a third of the kinds of requests and of faults, and many requests */
    FOCUS_NARROW, /* a few kinds of requests and of faults, for a short time */
    FOCUS_CALM,   /* a few kinds of requests, and no faults */
    FOCUS_STORM,  /* elections and membership changes in quick succession, and few requests */
    FOCUS_LONG,   /* few faults that outlast the limits of the rules, and times without requests */
    FOCUS_RECOVERY,  /* restores and forced clusters, beside a few kinds of other faults */
    FOCUS_CONSENSUS, /* `swarm: consensus`: rounds of a few faults from all tables */
    FOCUS_KINDS
};

/* The keys of `swarm`; "" for FOCUS_NONE. */
extern const char *const scenario_focuses[FOCUS_KINDS];

#endif
