/* Translates the addresses of a scenario, such as 10.0.0.1:2380, into ports of 127.0.0.1, and back.
 *
 * Each address gets two ports: the server listens on the inner one, and everybody else dials the
 * outer one, which belongs to the proxy or the switch. Both stay bound until the run ends. So no
 * other program gets them, and a connection to an address without a server is refused. */
#ifndef PROCESSES_ADDRESSES_H
#define PROCESSES_ADDRESSES_H

#include <netinet/in.h>

#include "base/array.h"
#include "base/slice.h"

#define LOOPBACK "127.0.0.1"
/* The only address of a member that has a network namespace. */
#define MEMBER_HOST    "127.0.0.2"
#define MEMBER_ADDRESS UINT32_C(0x7F000002)
/* Clients connect from this address plus the number of their machine: 127.1.0.1 and so on. */
#define CLIENT_SOURCES UINT32_C(0x7F010000)

enum side {
    SIDE_OUTER,
    SIDE_INNER,
    SIDES
};

struct address {
    const char *name;      /* "host:port", as the scenario has it */
    uint16_t named_port;   /* the port in `name`; 0: none */
    uint16_t ports[SIDES]; /* 0, which nobody can dial, after an error */
    int sockets[SIDES];
    char outer[16]; /* its real name, which clients may read in the member list */
};

/* Initialise it with zeros and `mem`. */
struct addresses {
    struct mem *mem;
    const char *inner_host; /* MEMBER_HOST; NULL: LOOPBACK */
    ARRAY(struct address *) known;
    int err; /* negative errno of the last port that could not be reserved; 0: none */
};

void addresses_fini(struct addresses *addresses);
/* Returns the address with this name or real name, and reserves its ports at the first call. */
struct address *addresses_get(struct addresses *addresses, struct slice name);
/* Appends a list such as "n1=http://10.0.0.1:2380,n2=…" with each host and port replaced. Returns
 * the address of the first item; NULL: the list is empty. */
struct address *addresses_to_real(struct addresses *addresses, struct slice list, enum side side,
                                  struct buf *out);
/* Appends what a program has printed, with the scenario's addresses instead of the real ones. */
void addresses_to_scenario(const struct addresses *addresses, struct slice text, struct buf *out);

const char *addresses_host(const struct addresses *addresses, enum side side);
struct sockaddr_in loopback_address(uint16_t port);

#endif
