/* The option --config-file: the settings of an etcd become flags for the members of a run. */
#ifndef CMD_ETCD_CONFIG_H
#define CMD_ETCD_CONFIG_H

#include "target/target.h"

#define ETCD_CONFIG_BYTES_MAX ((size_t)1 << 20)

/* Adds the settings in `text`, the content of the file at `path`, to the target's flags, and says
 * on stderr which were taken and which were left out. Returns ERR_USAGE and appends the reasons to
 * `why` if members cannot run with them. */
int etcd_config_take(const char *path, struct slice text, struct target *target,
                     struct buf *why) MUST_CHECK;

#endif
