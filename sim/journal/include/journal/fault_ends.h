/* When faults have ended, by their own steps or by anything else: a start, an exit, another fault,
 * or the recovery.
 *
 * This is for explanations, pictures and the faults of applications. For members, checkers read
 * `to_ns` of a fault, which only its own step sets. */
#ifndef JOURNAL_FAULT_ENDS_H
#define JOURNAL_FAULT_ENDS_H

#include "journal/journal.h"

/* Sets of enum fault_subject. */
#define FAULTS_OF_PROCESS (FAULT_PAUSED | FAULT_HELD)
#define FAULTS_OF_CLOCK   (FAULT_OF_OFFSET | FAULT_OF_DRIFT)

/* Returns what the action keeps out of order, as a set of enum fault_subject. */
unsigned fault_subjects_of(const struct action *a);

/* These end the earlier faults of the subjects on the hosts; or those of all links; or the faults
 * of links and disks from every firing of a step. */
void faults_end(struct journal *journal, unsigned subjects, uint64_t members, uint64_t instances);
void faults_end_on_links(struct journal *journal);
void faults_end_of_step(struct journal *journal, size_t step, uint64_t members, uint64_t instances);

/* Returns when the fault had ended on all of these hosts; INT64_MAX: it has not. A fault without a
 * duration ends when it begins. */
int64_t fault_end_on(const struct journal *journal, const struct fault *fault, uint64_t members,
                     uint64_t instances);

static inline int64_t fault_end_ns(const struct journal *journal, const struct fault *fault)
{
    return fault_end_on(journal, fault, fault->victims, fault->instances);
}

#endif
