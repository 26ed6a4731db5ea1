/* What etcd and quorated share beside their rows of systems/checkers.def. */
#ifndef ETCD_API_CHECKS_H
#define ETCD_API_CHECKS_H

#include "journal/journal.h"

/* backups.c */
/* Calls epochs_correct, and reads the backups of those epochs whose first revision stays in doubt.
 */
void check_find_epoch_starts(struct journal *journal);

#endif
