/* The connections of agents (platform/agent.h) to the simulator. Like those to the name server,
 * they are no part of the simulated network. */
#ifndef NATIVE_CHANNEL_H
#define NATIVE_CHANNEL_H

#include "fault/installed_files.h"
#include "native/native.h"

/* The functions are called in turns of the agent's node, so they must not change the world. */
struct native_installation {
    const struct installed_files *files;
    void (*wrote)(void *data, struct native_connection *channel, struct slice bytes);
    /* Appends the bytes for the agent, after native_channel_wake. */
    void (*take)(struct native_connection *channel, struct buf *out);
    void (*ended)(struct native_connection *channel);
    void *data;
    struct node *starter; /* whose process has last executed etcd; NULL: none has */
    struct node *server;  /* the member that has last listened; NULL: none has */
};

/* To be called right after native_start, for an application. */
void native_install(struct node *node, struct native_installation *installation);
/* Likewise, also for a member: replaces /etc/hosts and /etc/resolv.conf. Each may be NULL. */
void native_set_resolver(struct node *node, const char *hosts_text, const char *resolver_text);
void native_channel_wake(struct native_connection *channel);
/* Sends SIGHUP to a process of a running node. To be called between turns. */
void native_hang_up(struct node *node, uint32_t process);
/* Appends a file as the node's processes would read it now. Returns 0 or a negative errno. */
int native_read_file(struct node *node, const char *path, struct buf *out);
/* As agent_find_file. */
int native_find_file(struct node *node, const char *path, bool keeps_link, struct buf *resolved);
/* Sets *address to the number by which the node's processes reach a host; false: DNS lacks it. */
bool native_resolve(struct node *node, const char *host, uint32_t *address);

#endif
