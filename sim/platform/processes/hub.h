/* Reads and writes the IP packets of all namespaces, through one packet socket in their hub. */
#ifndef PROCESSES_HUB_H
#define PROCESSES_HUB_H

#include "base/err.h"
#include "base/slice.h"

struct hub {
    int socket;
    uint8_t *ring; /* NULL: the hub is not open */
    size_t next;   /* the frame that is read next */
    uint64_t
        drops; /* packets that found the ring or a device's queue full; complete after hub_close */
};

/* Takes a result of namespaces_open_hub. Returns 0 or a negative errno. */
int hub_open(struct hub *hub, int socket) MUST_CHECK;
void hub_close(struct hub *hub);
/* Returns the oldest packet and the index of its device, until hub_pop; empty: there is none. */
struct slice hub_peek(const struct hub *hub, int *device);
void hub_pop(struct hub *hub);
void hub_send(struct hub *hub, int device, struct slice packet);

#endif
