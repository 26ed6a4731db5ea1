/* Shared by the tests of snapshots: three members that take snapshots often and compact their logs
 * soon, so that a member that was down for a moment needs a snapshot. */
#ifndef TESTS_CLUSTER_SNAPSHOTS_H
#define TESTS_CLUSTER_SNAPSHOTS_H

#include "support/sim_cluster.h"

#define SNAPSHOTS_MEMBERS 3
#define SNAPSHOTS_PUTS    100

struct snapshots {
    struct sim_cluster cluster;
    struct node *load;
    struct node *ctl;
    unsigned taken[SNAPSHOTS_MEMBERS];
    unsigned installed[SNAPSHOTS_MEMBERS];
    unsigned restored[SNAPSHOTS_MEMBERS];
    index_t newest[SNAPSHOTS_MEMBERS]; /* index of the last snapshot that each member has taken */
};

/* Starts the members with a snapshot every 30 entries and 5 entries kept before it, and waits for a
 * leader. */
void snapshots_setup(struct snapshots *s, uint64_t seed);
/* Like snapshots_setup, but with these flags instead, which end with NULL. */
void snapshots_setup_with(struct snapshots *s, uint64_t seed, const char *const *flags);
/* Fails the test if, up to now, a safety rule was broken or a process has failed. */
void snapshots_sound(struct snapshots *s);
void snapshots_teardown(struct snapshots *s);
/* Starts four clients, each of which puts 25 keys of 4000 bytes, and waits until every put is
 * acknowledged. After so many puts, each member has taken more than three snapshots. */
void snapshots_put(struct snapshots *s);
/* Starts the same clients as snapshots_put, but with `endpoints` as their members, and returns
 * before the puts are done. */
void snapshots_start_puts(struct snapshots *s, const char *endpoints);
/* Waits until all puts are acknowledged, and checks that the keys exist. */
void snapshots_expect_all(struct snapshots *s, uint64_t seed);
/* Fails the test unless all members run and, within a minute, have published themselves and applied
 * the same entries to the same state. */
void snapshots_agree(struct snapshots *s);
size_t snapshots_follower(const struct snapshots *s);
/* Kills a follower, then calls snapshots_put, so that the follower needs a snapshot when it
 * returns. Returns the number of the follower. */
size_t snapshots_leave_behind(struct snapshots *s);
/* Disconnects a member from the network, or reconnects it. */
void snapshots_isolate(struct snapshots *s, size_t i, bool off);
/* Asks the leader to transfer leadership to member `to`. The leader may refuse, or be in a transfer
 * already. */
void snapshots_move_leader(struct snapshots *s, size_t to);

#endif
