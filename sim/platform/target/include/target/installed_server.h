/* An etcd that a script has installed during a simulated run. */
#ifndef TARGET_INSTALLED_SERVER_H
#define TARGET_INSTALLED_SERVER_H

#include "scenario/target.h"

/* Asks the binary at this real path for its version, on the platform of `tested`. Returns NULL and
 * appends a clause if it is no etcd that can run there. The result is from why->mem. */
const struct target *target_installed_server(const struct target *tested, const char *path,
                                             struct buf *why);

#endif
