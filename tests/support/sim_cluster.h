/* A simulated cluster for tests and benchmarks in C. The members m0, m1, … run the real server,
 * each on a host of its own (10.0.0.1, …). Clients have hosts from 10.0.1.1 on. */
#ifndef TESTS_SUPPORT_SIM_CLUSTER_H
#define TESTS_SUPPORT_SIM_CLUSTER_H

#include "host/host.h"
#include "invariants/invariants.h"

#define SIM_MEMBERS_MAX 7
#define SIM_FLAGS_MAX   4

struct sim_cluster;

struct sim_member {
    struct observer observer;
    struct invariants_place *place;
    struct sim_cluster *cluster;
    struct host *host;
    struct node *node;
    member_id_t id;
    enum obs_role role;
    term_t term;
    bool published;
    uint64_t applied;
    uint64_t state_hash;
};

struct sim_cluster {
    struct world *world;
    struct invariants
        *check; /* checks every event against the rules; NULL: events are not checked */
    size_t count;
    struct sim_member members[SIM_MEMBERS_MAX];
    int64_t leader_since_ns; /* time at which the newest leader was elected; -1: there was none */
    term_t leader_term;
    size_t leader; /* number of the newest leader (0: m0); valid if leader_since_ns is not -1 */
    uint64_t cluster_id; /* cluster ID, computed from the initial cluster as in etcd */
    size_t client_hosts;
    char endpoints[256];
    char initial[512];
    const char *flags[SIM_FLAGS_MAX]; /* additional flags for every member */
    size_t flag_count;
    const struct env_program *program; /* program of the members; NULL: the server */
    /* Most files and connections that a member may have open; see struct node_start. */
    size_t open_max;
    bool observed;
    char trouble[512];
    /* Called with every event of an observed cluster, after the event was checked; may be NULL. */
    void (*tap)(struct sim_cluster *cluster, struct sim_member *member,
                const struct obs_event *event);
    void *data;
};

/* Creates the hosts and nodes of `count` members, and starts none. With `observed` every event of
 * every member is checked; without it members have no observer. */
void sim_cluster_init(struct sim_cluster *cluster, const struct world_options *options,
                      size_t count, bool observed);
void sim_cluster_fini(struct sim_cluster *cluster);
/* Switches the host on if it is off, and starts member i with the usual flags and those in
 * `flags`. */
void sim_member_start(struct sim_cluster *cluster, size_t i);
/* Starts a member like sim_member_start, but with this --initial-cluster and
 * --initial-cluster-state; `initial` NULL: without these flags. */
void sim_member_start_as(struct sim_cluster *cluster, size_t i, const char *initial,
                         const char *state);
/* Creates another host with a node for a client's program. */
struct node *sim_client_new(struct sim_cluster *cluster, const char *name);
void sim_client_start(struct node *node, const struct env_program *program,
                      const char *const *args);
/* sim_run_until runs the cluster until this time. sim_run_until_ended runs it until the node has
 * ended, for at most limit_ns, and returns true if the node has ended. */
void sim_run_until(struct sim_cluster *cluster, int64_t until_ns);
bool sim_run_until_ended(struct sim_cluster *cluster, struct node *node, int64_t limit_ns);
/* Runs until a member leads and has published itself. Returns false if that takes longer than
 * limit_ns. */
bool sim_run_until_led(struct sim_cluster *cluster, int64_t limit_ns);
/* Runs until a member leads and has published itself. Ends the program with an error after 30
 * simulated seconds. */
void sim_run_until_served(struct sim_cluster *cluster);
/* Returns the first problem so far, such as a failed assertion or a broken rule; "" if there is
 * none. Valid until the next call. */
const char *sim_trouble(struct sim_cluster *cluster);
int64_t sim_now_ns(const struct sim_cluster *cluster);

#endif
