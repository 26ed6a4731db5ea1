/* The addresses that stand for machines in a network of pods, and its search domains.
 *
 * A machine may have one alias at a time. Its programs have that as their own address, but its
 * first address still leads to them. A virtual port passes each connection on to one of its
 * targets. Both are translated when a connection begins, so links and their faults know only
 * machines. */
#ifndef NET_TRANSLATION_H
#define NET_TRANSLATION_H

#include "net/net.h"

/* Replaces the machine's alias; NULL: it has none. The former one leads nowhere, also for the
 * connects that wait for it. The text is borrowed. */
void net_set_alias(struct net *net, uint32_t machine, const char *address);
/* Returns NULL if the machine has none. */
const char *net_alias(const struct net *net, uint32_t machine);
/* Returns the first address of the machine with this alias, or else `address`. */
const char *net_without_alias(const struct net *net, const char *address);

struct net_virtual_port {
    const char *address; /* is borrowed */
    uint16_t port;
    uint16_t target_port;
    uint64_t targets; /* bit n - 1 for machine n; with none, connections are refused */
    /* Is called for each connect, and must not change the world. May be NULL. */
    void (*dialed)(void *data);
    void *data;
};

/* Open connections stay as they are. */
void net_clear_virtual_ports(struct net *net);
void net_add_virtual_port(struct net *net, const struct net_virtual_port *port);
/* Returns the port of the machine at which a connection to the name and port can arrive; 0: none.
 */
uint16_t net_port_behind(const struct net *net, uint32_t machine, const char *name, uint16_t port);
/* Returns the first address of the machine to which a connect was passed on, and sets *port.
 * Returns NULL if it was not translated. */
const char *net_translated_peer(const struct net_end *end, uint16_t *port);

/* Sets the domains, separated by spaces and borrowed, in which the functions of net.h look for a
 * name that has no address or server itself. */
void net_dns_search(struct net *net, const char *domains);
/* Like net_dns_address, but a name with servers has the address of the first. */
const char *net_dns_first_address(const struct net *net, const char *name);
/* True for a name that is only found in a search domain. */
bool net_dns_is_short(const struct net *net, const char *name);

#endif
