/* Clients that hold something for as long as they can: a lease, a lock, the leadership of an
 * election, or a watch.
 *
 * Their arguments are --name, --key, --endpoints, --balancer and --timeout-ns as in load.h, and
 * those below. They report their requests, and each gain and loss (load/note.h). */
#ifndef LOAD_HOLDER_H
#define LOAD_HOLDER_H

#include "env/env.h"

/* Takes a lease, renews it at intervals, and waits for the lock or the leadership with it. It has
 * lost what it held when a renewal says that the lease has ended, or when the time to live has
 * passed since it sent the last renewal that succeeded. Then it revokes the lease and begins again.
 *   --hold=lease|lock|leadership    --ttl-s=N    --renew-ns=N
 *   --stream=1   all renewals use one stream, with the timing of etcd's client for Go */
extern const struct env_program holder_program;

/* Holds the key by writing it again and again, without a lease, as the leader election of
 * Kubernetes does. Others take it over when they have seen no change for the time to live.
 *   --ttl-s=N    --renew-ns=N */
extern const struct env_program record_holder_program;

/* Reads all keys that begin with --key, and keeps one watch on them from that revision on. It reads
 * them again if the server ends the watch.
 *   --needs-leader=1   a member without a leader ends the watch */
extern const struct env_program watch_holder_program;

#endif
