/* Lets a binary of etcd decide about a configuration file. It runs in the simulator, also for a
 * platform of real processes, so the addresses and directories of the file lead nowhere. */
#ifndef INPUTS_CONFIG_TRIAL_H
#define INPUTS_CONFIG_TRIAL_H

#include "scenario/target.h"

enum config_trial {
    CONFIG_ACCEPTED,
    CONFIG_REFUSED,
    CONFIG_DOUBTFUL, /* etcd exits, but the cause may be the simulated machine */
    CONFIG_UNTRIED   /* the simulator cannot run the binary */
};

/* Appends the reason unless the file is accepted. */
enum config_trial config_try(const struct target *server, struct slice text, struct buf *why);
/* True if the binary reads this key at the top level of a file. */
bool config_has_key(const struct target *server, const char *key, struct mem *mem);

#endif
