/* Whether a server accepts a flag is found out by starting it. */
#ifndef TARGET_FLAG_TRIALS_H
#define TARGET_FLAG_TRIALS_H

#include "target/target.h"

enum flag_trial {
    TRIAL_ACCEPTED,
    TRIAL_UNDEFINED, /* the server has no such flag */
    TRIAL_REFUSED    /* for its value, or because the run sets it */
};

/* Like target_accepts, but tells the refusals apart. */
enum flag_trial flag_try(const struct target *target, const struct flag *flag, struct buf *why);
/* Tries the flags in as few starts of etcd as possible. If it accepts them, target_accepts need not
 * start it. */
void flags_try_together(const struct target *target, const struct flag_list *flags);
/* True if the server has a flag of exactly this name. */
bool flag_is_defined(const struct target *target, const char *name);

#endif
