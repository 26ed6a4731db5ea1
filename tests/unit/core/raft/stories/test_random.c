/* Some hundred clusters with random options, under message loss, duplication and reordering, cut
 * links, crashes, stalled disks, slow application of entries, membership changes, leadership
 * transfers and snapshots. The simulated cluster checks safety at every step. At the end all faults
 * are removed, and the cluster must work and its members must agree. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/duration.h"
#include "base/fmt.h"
#include "support/raft_cluster.h"

#define SEEDS  600
#define ROUNDS 1000

struct run {
    struct cluster *c;
    struct rng rng;
    uint64_t proposals;
    /* Members that were removed; their IDs are not used again, as in etcd. */
    bool removed[NODES_MAX];
};

static bool chance(struct run *r, uint32_t percent)
{
    return rng_chance(&r->rng, percent * 10000);
}

static uint64_t below(struct run *r, uint64_t n)
{
    return rng_below(&r->rng, n);
}

static void draw_options(struct run *r)
{
    struct raft_config *config = &r->c->config;
    struct cluster *c = r->c;
    config->pre_vote = chance(r, 60);
    config->check_quorum = chance(r, 60);
    if (config->check_quorum && chance(r, 30)) {
        config->read_mode = RAFT_READS_BY_LEASE;
    }
    config->append_entries_max = (uint32_t)(1 + below(r, 4));
    config->append_bytes_max = 16 + below(r, 100);
    config->inflight_max = (uint32_t)(1 + below(r, 8));
    config->heartbeat_ns = 20 * MS_NS;
    config->election_ns = 100 * MS_NS;
    config->lease_margin_ns = 20 * MS_NS;
    config->log_memory_max = chance(r, 50) ? below(r, 1000) : UINT64_MAX;
    c->keep_some_unsynced = true;
    c->forget_commits = chance(r, 50);
    c->disk_ns = (int64_t)below(r, 30) * MS_NS;
    c->jitter_ns = (int64_t)below(r, 40) * MS_NS;
    c->loss_ppm = chance(r, 70) ? (uint32_t)below(r, 200000) : 0;
    c->duplicate_ppm = chance(r, 70) ? (uint32_t)below(r, 200000) : 0;
}

/* Returns the ID of a random running member; 0 if there is none. */
static member_id_t pick_running(struct run *r)
{
    for (int i = 0; i < 20; i++) {
        member_id_t id = 1 + below(r, NODES_MAX - 1);
        if (r->c->nodes[id].raft != NULL) {
            return id;
        }
    }
    return 0;
}

static void change_members(struct run *r)
{
    struct cluster *c = r->c;
    member_id_t leader = cluster_leader(c);
    member_id_t asked = pick_running(r);
    if (leader == 0 || asked == 0) {
        return;
    }
    const struct raft_conf *conf = raft_conf(cluster_raft(c, leader));
    member_id_t other = 1 + below(r, NODES_MAX - 1);
    if (raft_conf_is_learner(conf, other)) {
        cluster_conf(c, asked, chance(r, 70) ? RAFT_CONF_PROMOTE : RAFT_CONF_REMOVE, other);
    } else if (!raft_conf_is_voter(conf, other) && !r->removed[other] && conf->voter_count < 5) {
        bool learner = chance(r, 50);
        cluster_conf(c, asked, learner ? RAFT_CONF_ADD_LEARNER : RAFT_CONF_ADD_VOTER, other);
        if (c->nodes[other].raft == NULL) {
            cluster_start(c, other);
        }
    } else if (conf->voter_count > 2) {
        r->removed[other] = true;
        cluster_conf(c, asked, RAFT_CONF_REMOVE, other);
    }
}

static void disturb(struct run *r)
{
    struct cluster *c = r->c;
    member_id_t id = 1 + below(r, NODES_MAX - 1);
    struct node *n = &c->nodes[id];
    switch (below(r, 12)) {
    case 0:
        if (n->raft != NULL) {
            cluster_crash(c, id);
        }
        break;
    case 1:
    case 2:
    case 3:
        if (n->raft == NULL && n->boot > 0) {
            cluster_start(c, id);
        }
        break;
    case 4: cluster_isolate(c, id); break;
    case 5: cluster_cut(c, id, 1 + below(r, NODES_MAX - 1)); break;
    case 6:
    case 7: cluster_heal(c); break;
    case 8: cluster_disk_stall(c, id, !n->disk_stalled); break;
    case 9: cluster_apply_stop(c, id, !n->apply_stopped); break;
    case 10: change_members(r); break;
    default:
        if (n->raft != NULL) {
            cluster_transfer(c, id, 1 + below(r, NODES_MAX - 1));
        }
        break;
    }
}

static void ask(struct run *r)
{
    struct cluster *c = r->c;
    member_id_t id = pick_running(r);
    if (id == 0) {
        return;
    }
    switch (below(r, 8)) {
    case 0:
    case 1: cluster_read(c, id); break;
    case 2:
        if (!c->nodes[id].disk_stalled) {
            cluster_snapshot(c, id, below(r, 6));
        }
        break;
    default:
        for (uint64_t i = below(r, 4); i > 0; i--) {
            char text[TEXT_MAX];
            fmt(text, sizeof(text), "p%llu", (unsigned long long)++r->proposals);
            cluster_propose(c, id, text);
        }
        break;
    }
}

static void heal(struct run *r)
{
    struct cluster *c = r->c;
    cluster_heal(c);
    c->loss_ppm = 0;
    c->duplicate_ppm = 0;
    c->jitter_ns = 0;
    c->disk_ns = 1 * MS_NS;
    for (member_id_t id = 1; id < NODES_MAX; id++) {
        struct node *n = &c->nodes[id];
        cluster_disk_stall(c, id, false);
        cluster_apply_stop(c, id, false);
        if (n->raft == NULL && n->boot > 0) {
            cluster_start(c, id);
        }
    }
}

/* Stops removed members. Without pre-vote they might campaign forever and depose every leader. */
static void stop_removed(struct cluster *c)
{
    const struct node *best = NULL;
    for (int i = 1; i < NODES_MAX; i++) {
        const struct node *n = &c->nodes[i];
        if (n->raft != NULL && (best == NULL || n->applied > best->applied)) {
            best = n;
        }
    }
    struct raft_conf conf = *raft_conf(best->raft);
    for (member_id_t id = 1; id < NODES_MAX; id++) {
        bool member = raft_conf_is_voter(&conf, id) || raft_conf_is_learner(&conf, id);
        if (c->nodes[id].raft != NULL && !member) {
            cluster_crash(c, id);
        }
    }
}

static void run_seed(uint64_t seed)
{
    struct run r = {.c = cluster_new(seed), .rng = rng_stream(seed, "test.random", 0)};
    struct cluster *c = r.c;
    const char *tell = getenv("TELL");
    c->tell = tell != NULL ? (int)strtol(tell, NULL, 10) : 0;
    draw_options(&r);
    uint32_t trouble = (uint32_t)below(&r, 50);
    cluster_bootstrap(c, (int)(1 + below(&r, 5)));
    cluster_run(c, 300);
    for (int i = 0; i < ROUNDS; i++) {
        if (chance(&r, trouble)) {
            disturb(&r);
        }
        ask(&r);
        cluster_run(c, (int64_t)below(&r, 20));
    }
    heal(&r);
    for (int i = 0; i < 4; i++) {
        cluster_run(c, 2500);
        stop_removed(c);
    }
    cluster_run(c, 1000);
    if (c->tell != 0) {
        (void)fprintf(stderr, "%s", buf_cstr(&c->story));
    }
    member_id_t leader = cluster_leader(c);
    if (leader == 0) {
        fail_msg("no leader after healing");
    }
    index_t before = c->committed;
    cluster_propose(c, leader, "last");
    cluster_run(c, 2000);
    assert_true(c->committed > before);
    check_converged(c);
    cluster_free(c);
}

static void test_safety_and_convergence_under_faults(void **state)
{
    (void)state;
    /* For debugging: with SEED=41 and TELL=351 in the environment, runs only seed 41 and prints its
     * story, with the kinds of events that TELL selects. */
    const char *one = getenv("SEED");
    uint64_t first = one != NULL ? strtoull(one, NULL, 10) : 1;
    uint64_t count = getenv("QUORATE_ALL") != NULL ? SEEDS : SEEDS / 4;
    uint64_t last = one != NULL ? first : count;
    for (uint64_t seed = first; seed <= last; seed++) {
        run_seed(seed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_safety_and_convergence_under_faults),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
