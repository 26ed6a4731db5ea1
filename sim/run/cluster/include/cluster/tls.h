/* The certificates of members and clients, and which connections they allow. Each side of a
 * connection checks the certificate of the other. */
#ifndef CLUSTER_TLS_H
#define CLUSTER_TLS_H

#include "cluster/cluster.h"

/* Members, and perhaps the clients, which all have the same files. */
struct tls_owners {
    uint64_t members;
    bool clients;
};

/* Gives all machines their first files, if the scenario has TLS. No member may have started. */
void cluster_tls_init(struct cluster *cluster);
/* Replaces files as the action says; those of clients only if they use TLS. */
void cluster_tls_change(struct cluster *cluster, struct tls_owners owners,
                        const struct tls_action *action);
/* Returns the contents of a member's files, or of the clients' for NULL. Without TLS they are NULL.
 */
struct tls_files cluster_tls_texts(const struct cluster *cluster, const struct member *m);
/* Returns the private key of the CA that has signed the first certificates; NULL without TLS. */
const char *cluster_tls_ca_key(const struct cluster *cluster);
/* True if steps can change the files of TLS in this run. */
bool cluster_tls_may_change(const struct cluster *cluster);
/* Returns the port at which applications get TLS from the member at this address. */
int cluster_tls_port(const struct cluster *cluster, const char *host);
/* Returns the files with which etcd's gRPC proxies serve and connect. Clients have to use TLS. */
const struct tls_files *cluster_tls_proxy_files(struct cluster *cluster);
/* If anybody could refuse a certificate, lets all trust both authorities, and gives all a valid
 * certificate from the one that more processes trust. Returns the running members that only accept
 * it after a restart. */
uint64_t cluster_tls_repair(struct cluster *cluster);

#endif
