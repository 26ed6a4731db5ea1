/* The platform of real processes: each member is an unmodified program, quorated or stock etcd.
 *
 * It needs no privilege and uses only loopback addresses. Time is real, so a seed repeats the
 * faults of a run but not its timing. Clients run inside of the runner, on the same event loop as
 * the proxy and the switch.
 *
 *   ops.c         disks and power                    program.c     servers and external programs
 *   guest.c       clients inside of the runner       starvation.c  waits for a processor
 *   loop.c        the engine in real time            workdir.c     directories and their removal
 *   addresses.c   scenario addresses and ports       network.c, links.c   links and their faults
 *   proxy.c       passes streams on loopback         switch.h      passes packets in namespaces
 *   syncs.c       intercepted syncs                  durable.c     what a power failure leaves
 *   tool.c        the tools of a server              external.c    the user's own programs */
#ifndef PROCESSES_PROCESSES_H
#define PROCESSES_PROCESSES_H

#include "fault/tcp.h"
#include "platform/platform.h"
#include "target/target.h"

struct processes_options {
    const struct target *target; /* must live longer than the platform */
    uint64_t seed;
    /* name of the machine whose links other programs use; NULL: their connections are reset */
    const char *outside;
    bool power_fails;    /* true: synced data is copied, so that a power failure can restore it */
    int64_t sync_max_ns; /* longest time of a sync without faults */
    /* True: each member gets a network namespace, and whole packets pass between them. */
    bool passes_packets;
    bool tcp_backoff; /* with passes_packets: partitions and machines without power drop packets */
    struct tcp_observer *tcp_observer;
};

/* Returns a negative errno if the system does not let syncs be intercepted. */
int processes_check_seccomp(void);
/* Likewise if it does not allow `passes_packets`. */
int processes_check_namespaces(void);
/* An error of this machine, now or later, is reported in platform.trouble. */
struct platform *processes_new(const struct processes_options *options);

#endif
