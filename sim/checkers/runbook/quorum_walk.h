/* Follows the quorum through a run, for the rules about runbooks and about pods.
 *
 * The walk follows the oracle's samples, not the requests of clients, so an outage counts however
 * short it is. It follows two quorums: the real one, and the one that there would be without
 * faults. The second shows what scripts do while a fault hides it. */
#ifndef RUNBOOK_QUORUM_WALK_H
#define RUNBOOK_QUORUM_WALK_H

#include "impl.h"

#define FAULTS_OF_MEMBERS (ENDS_PROCESS | PAUSES_MEMBER | STRAINS_DISK | DAMAGES_DATA)

/* The cluster at one sample of the oracle. */
struct quorum_state {
    const struct oracle_sample *sample;
    const struct oracle_config *config;
    uint64_t up; /* the members that run, and have begun to serve clients */
};

struct walk;

/* What the scripts under test have done. A cause of zeros means that they are not to blame. */
struct walk_subject {
    enum rule_name rule;
    /* Returns the change for which a member has just gone down. */
    struct cause (*cause_of_absence)(struct walk *w, size_t member);
    /* Returns the request that has just changed the role of a member, which may be SIZE_MAX. */
    struct cause (*cause_of_role)(struct walk *w, enum change_kind kind, size_t member);
    /* True if the removal that a poll shows at seen_ns was requested by time_ns. NULL: always. */
    bool (*had_asked_removal)(const struct walk *w, int64_t seen_ns, int64_t time_ns);
    /* Returns the members of which nobody had checked by this time whether they serve. NULL: none.
     */
    uint64_t (*unchecked)(const struct walk *w, int64_t time_ns);
    /* Returns those of `starting` that already vote, although they serve no client. NULL: none. */
    uint64_t (*voting)(const struct walk *w, uint64_t starting, int64_t time_ns);
    /* Returns why a member of `kept_down` is down, such as "after command 2". */
    const char *(*why_kept_down)(const struct walk *w, size_t member);
};

struct walk {
    const struct walk_subject *subject;
    const struct facts *facts;
    struct journal *journal;
    const struct oracle_sample *end; /* after the last sample */
    struct quorum_state now;
    uint64_t kept_down; /* the members that are not up because of a change or the start state */
    struct cause causes[ORACLE_MEMBERS_MAX]; /* of those */
    int64_t started_ns[ORACLE_MEMBERS_MAX];  /* when each member last began to run */
};

/* What has happened between two samples. */
struct walk_step {
    struct cause cause; /* it has taken a voter down, or has changed the voters */
    bool had_quorum;
    bool is_lost;
    bool is_lost_without_faults;
    bool was_lost_for_good; /* by a fault that never ends */
};

struct quorum_state walk_state_of(const struct walk *w, const struct oracle_sample *sample);
/* Goes on to the next sample. Returns false if there is none. */
bool walk_next(struct walk *w, struct walk_step *step);
/* Returns when the cluster has a quorum again; NOT_YET_NS: at no sample. */
int64_t walk_outage_end_ns(const struct walk *w);
/* Returns the failure for the outage that the change begins, without its place and advice. */
struct breach walk_breach(const struct walk *w, const char *culprit,
                          const struct runbook_change *change);
/* Exempts the outage that begins now. */
void walk_exempt_outage(const struct walk *w, enum exemption_name exemption);
/* Counts a change that has kept the quorum. */
void walk_count_held(const struct walk *w);

/* Returns the voters that have a machine. */
uint64_t quorum_voters(const struct journal *journal, const struct quorum_state *state);
/* True if a voter of `up` has two-way links to a quorum of them. */
bool quorum_exists_with(const struct journal *journal, const struct quorum_state *state,
                        uint64_t up, const uint64_t *open);
bool quorum_exists(const struct journal *journal, const struct quorum_state *state);

#endif
