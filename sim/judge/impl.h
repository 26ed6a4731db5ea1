/* The judges of this folder, which give the calls of a run to the judge of answers. */
#ifndef JUDGE_IMPL_H
#define JUDGE_IMPL_H

#include "facts/flags.h"
#include "facts/requests.h"
#include "facts/troubles.h"
#include "journal/judging.h"

/* answers.c */
void judge_histories(const struct facts *known);
/* Fails the run if judge_histories could not order the answers. */
void judge_undecided(const struct facts *known);

/* backups.c */
void judge_backups(const struct facts *facts);
/* Calls epochs_correct, and reads the backups of those epochs whose first revision stays in doubt.
 */
void judge_find_epoch_starts(struct journal *journal);

/* client_checks.c */
void judge_client_checks(const struct facts *facts);

/* repeats.c */
void judge_repeats(const struct facts *facts);

/* resumed_watches.c */
void judge_resumed_watches(const struct facts *facts);

#endif
