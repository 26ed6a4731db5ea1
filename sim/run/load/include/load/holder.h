/* A client that holds a lease, a lock or the leadership of an election for as long as it can.
 *
 * It takes a lease, renews it at intervals, and waits for the lock or the leadership with it. It
 * has lost what it held when a renewal says that the lease has ended, or when the time to live has
 * passed since it sent the last renewal that succeeded. Then it revokes the lease and begins again.
 *
 * Arguments: --name, --key, --endpoints, --balancer and --timeout-ns as in load.h, and
 *   --hold=lease|lock|leadership    --ttl-s=N    --renew-ns=N
 *
 * It prints the lines of load.h for its requests `grant` and `renew`, and these two. */
#ifndef LOAD_HOLDER_H
#define LOAD_HOLDER_H

#include "env/env.h"

#define HOLDER_HELD "held"
#define HOLDER_LOST "lost " /* and the reason */

extern const struct env_program holder_program;

#endif
