/* The network namespaces of a run, without any privilege.
 *
 * A forked copy of the runner, the keeper, enters a new user namespace and a network namespace that
 * is called the hub. Each further namespace has one veth device, whose other end lies in the hub.
 * No device leads anywhere else, so no packet can leave. The runner stays where it is, and has the
 * keeper create its sockets. The keeper ends when its socket to the runner closes, also after
 * SIGKILL, and the kernel removes a namespace with its last process and socket. */
#ifndef PROCESSES_NAMESPACES_H
#define PROCESSES_NAMESPACES_H

#include <sys/types.h>

#include "base/err.h"

#define NAMESPACES_MAX 256

struct namespaces {
    pid_t keeper; /* 0: there is none */
    int socket;
    int user; /* the descriptor of the user namespace */
    int count;
};

struct netns {
    int number;
    int fd;        /* for setns */
    int hub_index; /* of the other end of its device */
};

enum namespace_kind {
    NAMESPACE_OF_MEMBER, /* it has the address MEMBER_ADDRESS */
    NAMESPACE_OF_CLIENTS /* it has all addresses of CLIENT_SOURCES */
};

/* These return a negative errno if they fail. */
int namespaces_init(struct namespaces *all) MUST_CHECK;
/* The caller closes out->fd. */
int namespaces_add(struct namespaces *all, enum namespace_kind kind, struct netns *out) MUST_CHECK;
/* Returns a packet socket of the hub, which is not bound yet. */
int namespaces_open_hub(const struct namespaces *all);
/* Returns a TCP socket of the namespace. */
int namespaces_open_tcp(const struct namespaces *all, const struct netns *netns);
/* Returns a netlink socket of the namespace for procfs_find_socket. */
int namespaces_open_diag(const struct namespaces *all, const struct netns *netns);

/* May also follow a namespaces_init that has failed. */
void namespaces_fini(struct namespaces *all);

#endif
