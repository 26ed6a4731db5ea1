/* The examination of the whole cluster at the end of a run. The settle phase tests one quorum under
 * one leader, and begins with a write, which can cure a stalled member. So on every system:
 *
 *   1. Before any write or restart, each voter of a healthy quorum serves a read.
 *   2. Voters are isolated. A bare quorum of the others serves a write, and returns all keys.
 *   3. The last leader carries out a membership change: an update that changes nothing, or else
 *      the removal of an isolated voter, with which the run ends.
 *
 * Steps 2 and 3 follow all that metrics, expectations and applications can see. */
#ifndef PHASES_EXAMINATION_H
#define PHASES_EXAMINATION_H

#include "systems/phase.h"
#include "timeline/timeline.h"

/* Step 1, a phase before phase_settle. */
void phase_read_each_voter(const struct phase_host *host);
/* Fails the run for the members that served no read in step 1, and are in `serving` now. A stall
 * that has outlasted the settle phase breaks another rule. */
void examination_report_reads(const struct phase_host *host, uint64_t serving);

struct examination {
    uint64_t voters; /* those that have served since the faults ended, and have none left */
    /* true: each voter is left out of one quorum; false: the seed picks a single quorum */
    bool isolates_each;
    uint64_t updatable; /* the voters whose only peer URL is settle_peer_url */
    bool removes;       /* with isolates_each: the last quorum removes a voter outside of it */
    /* Reads all keys under a new leader, if no single request does. NULL: one does. */
    void (*read_keys)(const struct phase_host *host, uint64_t via);
};

/* Steps 2 and 3. The links are healed afterwards, unless the run has failed. */
void examine_quorums(const struct phase_host *host, const struct examination *plan);

#endif
