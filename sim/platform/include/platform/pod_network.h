/* What a network of pods needs of a platform. Only the simulator has it.
 *
 * A machine keeps the address of the scenario, which leads to the ports of its present pod. The
 * platform reports all connections with that address, whichever one a program has dialled. Texts
 * have to live as long as the platform. */
#ifndef PLATFORM_POD_NETWORK_H
#define PLATFORM_POD_NETWORK_H

#include "platform/ops.h"

/* What the programs of a machine know of their network. */
struct pod_interface {
    const char *address;  /* NULL: the machine has no pod */
    const char *hosts;    /* the text of /etc/hosts */
    const char *resolver; /* that of /etc/resolv.conf; NULL: the usual one */
};

/* A port of an address that no machine has. Each connection goes to one of the machines. */
struct service_port {
    const char *address;
    uint16_t port;
    uint16_t target_port;
    uint64_t machines; /* a bit for each index; with none, connections are refused */
    /* Is called for each connect, and must not change the world. May be NULL. */
    void (*dialed)(void *data);
    void *data;
};

/* A TCP connection that the run itself opens from a machine. Callbacks come between turns. */
struct run_stream {
    struct task *task; /* in whose name it is traced; it needs no process */
    void (*opened)(struct run_stream *stream);
    void (*received)(struct run_stream *stream, struct slice bytes);
    void (*ended)(struct run_stream *stream, int err); /* ERR_EOF at an orderly end */
    void *impl;                                        /* NULL: it is closed */
};

struct pod_network_ops {
    /* No program of the machine may be running. The former address leads nowhere. */
    void (*set_interface)(struct machine *machine, const struct pod_interface *interface);
    /* Sets the search domains of the programs outside of pods, separated by spaces. */
    void (*set_search)(struct platform *platform, const char *domains);
    /* Replaces all of them. Open connections stay as they are. */
    void (*set_service_ports)(struct platform *platform, const struct service_port *ports,
                              size_t count);
    /* Returns the port of the machine at which a connection to the host and port can arrive now;
     * 0: none. */
    uint16_t (*port_behind)(const struct machine *machine, const char *host, uint16_t port);
    void (*connect)(struct run_stream *stream, const char *host, uint16_t port);
    void (*write)(struct run_stream *stream, struct slice bytes);
    /* No callback follows. Does nothing if it is closed. */
    void (*close)(struct run_stream *stream);
};

static inline const struct pod_network_ops *pod_network_of(const struct platform *platform)
{
    return platform->driver->pod_network;
}

#endif
