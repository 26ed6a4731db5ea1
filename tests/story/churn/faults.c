/* Faults of members and links. Periods with faults (storms) alternate with calm ones, because
 * otherwise no membership change would succeed. */
#include "churn.h"

#include "base/assert.h"
#include "disk/fault.h"

enum strike {
    STRIKE_KILL,
    STRIKE_POWER,
    STRIKE_CUT,
    STRIKE_STALL,
    STRIKE_COUNT
};

static uint32_t machine_of(const struct churn *c, int i)
{
    return host_machine(simulated_host(c->cluster.members[i].host));
}

static void cut(struct churn *c, int a, int b, bool out, bool in)
{
    const struct net_fault blocked = {.key = 8, .blocked = true};
    if (out) {
        net_fault_add(world_net(c->world), "cut", machine_of(c, a), machine_of(c, b), &blocked);
    }
    if (in) {
        net_fault_add(world_net(c->world), "cut", machine_of(c, b), machine_of(c, a), &blocked);
    }
}

static void isolate(struct churn *c, int who, int64_t for_ns)
{
    for (int other = 0; other < PLACES; other++) {
        if (other != who) {
            cut(c, who, other, true, true);
        }
    }
    c->sums.cuts++;
    c->cut_until_ns = churn_now(c) + for_ns;
}

static void fall(struct churn *c, struct member *m, bool power, int64_t for_ns)
{
    m->start_ns = churn_now(c) + for_ns;
    if (power) {
        c->sums.power_failures++;
        member_power_off(m);
    } else {
        c->sums.crashes++;
        member_crash(m);
    }
}

static void slow(struct churn *c, struct member *m, bool stall, int64_t for_ns)
{
    if (stall) {
        disk_stall(host_disk(simulated_host(m->host)), true);
    } else {
        member_pause(m);
    }
    c->places[m->index].slow_until_ns = churn_now(c) + for_ns;
}

static void quicken(struct churn *c, struct member *m)
{
    disk_stall(host_disk(simulated_host(m->host)), false);
    member_resume(m);
    c->places[m->index].slow_until_ns = NOT_PLANNED_NS;
}

static void on_strike(struct engine_event *event)
{
    struct churn *c = container_of(event, struct churn, strike);
    struct member *m = &c->cluster.members[c->strike_place];
    c->strike_place = -1;
    if (!c->storm || !m->view->running) {
        return;
    }
    int64_t for_ns = rng_range(&c->rng, 0, 3 * c->draws.election_ms) * MS_NS;
    switch ((enum strike)c->strike_kind) {
    case STRIKE_KILL: fall(c, m, false, for_ns); break;
    case STRIKE_POWER: fall(c, m, true, for_ns); break;
    case STRIKE_CUT:
        if (c->cut_until_ns == NOT_PLANNED_NS) {
            isolate(c, (int)m->index, for_ns);
        }
        break;
    case STRIKE_STALL: slow(c, m, true, for_ns); break;
    case STRIKE_COUNT: UNREACHABLE();
    }
}

void faults_tempt(struct churn *c, const struct member *m, uint32_t weight_ppm)
{
    uint32_t chance = (uint32_t)((uint64_t)c->draws.strike_ppm * weight_ppm / 1000000);
    if (!c->storm || c->strike_place >= 0 || c->settling || chance == 0 ||
        !rng_chance(&c->rng, chance)) {
        return;
    }
    bool at_once = rng_chance(&c->rng, 500000);
    int64_t after = rng_range(&c->rng, 0, 5 * MS_NS);
    c->strike_place = (int)m->index;
    c->strike_kind = (int)rng_below(&c->rng, STRIKE_COUNT);
    c->strike.run = on_strike;
    c->strike.kind = ENGINE_STEP;
    engine_set(world_engine(c->world), &c->strike, churn_now(c) + (at_once ? 0 : after));
}

/* Returns a random running member other than `member`; `member` itself if no other one runs. */
static size_t another(struct churn *c, size_t member)
{
    size_t from = (size_t)rng_below(&c->rng, PLACES);
    for (size_t step = 0; step < PLACES; step++) {
        size_t other = (from + step) % PLACES;
        if (other != member && c->cluster.members[other].view->running) {
            return other;
        }
    }
    return member;
}

/* Cuts the links between some members and the others. Often the leader alone is cut off while a
 * client keeps writing to it, so that its log gets a long tail that no other member has. */
static void cut_links(struct churn *c)
{
    if (churn_now(c) >= c->cut_until_ns) {
        net_heal(world_net(c->world), "cut");
        c->cut_until_ns = NOT_PLANNED_NS;
    }
    if (c->cut_until_ns != NOT_PLANNED_NS || !rng_chance(&c->rng, c->draws.cut_ppm)) {
        return;
    }
    size_t leader = journal_leader(c->cluster.journal);
    uint64_t side = 0;
    uint64_t kind = rng_below(&c->rng, 4);
    bool out = rng_chance(&c->rng, 800000);
    bool in = rng_chance(&c->rng, 800000);
    for (int i = 0; i < PLACES; i++) {
        side |= rng_chance(&c->rng, 400000) ? UINT64_C(1) << i : 0;
    }
    if (leader != SIZE_MAX && kind <= 1) {
        side = UINT64_C(1) << leader;
    } else if (kind == 2) {
        side = UINT64_C(1) << rng_below(&c->rng, PLACES);
    }
    for (int a = 0; a < PLACES; a++) {
        for (int b = 0; b < PLACES; b++) {
            if ((side >> a & 1) != 0 && (side >> b & 1) == 0) {
                cut(c, a, b, out || !in, in);
            }
        }
    }
    c->sums.cuts++;
    c->cut_until_ns = churn_now(c) + rng_range(&c->rng, 0, 6 * c->draws.election_ms) * MS_NS;
    if (c->draws.bursts && leader != SIZE_MAX) {
        client_burst(c, (int)leader, false);
        client_burst(c, (int)another(c, leader), true);
    }
}

/* Restarts the member with an empty disk and, in half of the cases, its old flags. If the cluster
 * began with this member alone, the old flags would make it create a new cluster, which no other
 * member could prevent. So it then gets the flags of a joining member. */
void faults_wipe(struct churn *c, size_t member)
{
    struct member *m = &c->cluster.members[member];
    c->places[member].wipe_due = false;
    if (!cluster_can_wipe(&c->cluster, member)) {
        return;
    }
    bool joins = rng_chance(&c->rng, 500000);
    member_replace_disk(m, NULL);
    if (joins || c->draws.members == 1) {
        member_join_listed(m);
    }
    c->sums.wipes++;
}

static void befall(struct churn *c, struct member *m)
{
    struct place *p = &c->places[m->index];
    if (!m->view->running) {
        return;
    }
    if (p->slow_until_ns == NOT_PLANNED_NS && rng_chance(&c->rng, c->draws.slow_ppm)) {
        bool stall = rng_chance(&c->rng, 500000);
        slow(c, m, stall, rng_range(&c->rng, 0, 3 * c->draws.election_ms) * MS_NS);
    }
    if (rng_chance(&c->rng, c->draws.fall_ppm)) {
        uint64_t how = rng_below(&c->rng, 10);
        bool far = rng_chance(&c->rng, 200000);
        int64_t for_ns = rng_range(&c->rng, 0, far ? 4000 : 1000) * MS_NS;
        if (how < 2) {
            c->sums.crashes++;
            node_crash_at_call(simulated_node(m->node), 1 + rng_below(&c->rng, 200));
        } else {
            fall(c, m, how < 6, for_ns);
        }
    } else if (rng_chance(&c->rng, c->draws.wipe_ppm)) {
        p->wipe_due = true;
        fall(c, m, true, rng_range(&c->rng, 100, 1000) * MS_NS);
    }
}

static void noise(struct churn *c)
{
    const struct net_fault bad = {.key = 7,
                                  .loss_ppm = 30000,
                                  .duplicate_ppm = 50000,
                                  .reorder_ppm = 80000,
                                  .reorder_ns = 60 * MS_NS,
                                  .reset_ppm = 300};
    for (int a = 0; a < PLACES; a++) {
        for (int b = 0; b < PLACES; b++) {
            if (a != b) {
                net_fault_add(world_net(c->world), "noise", machine_of(c, a), machine_of(c, b),
                              &bad);
            }
        }
    }
}

void faults_end(struct churn *c)
{
    c->storm = false;
    net_heal(world_net(c->world), NULL);
    c->cut_until_ns = NOT_PLANNED_NS;
    for (int i = 0; i < PLACES; i++) {
        quicken(c, &c->cluster.members[i]);
    }
}

void faults_round(struct churn *c)
{
    if (churn_now(c) >= c->storm_until_ns) {
        int64_t most = c->storm ? c->draws.calm_ns : c->draws.storm_ns;
        if (c->storm) {
            faults_end(c);
        } else {
            c->storm = true;
            if (c->draws.noise) {
                noise(c);
            }
        }
        c->storm_until_ns = churn_now(c) + rng_range(&c->rng, most / 4, most);
    }
    if (!c->storm) {
        return;
    }
    for (int i = 0; i < PLACES; i++) {
        struct member *m = &c->cluster.members[i];
        if (churn_now(c) >= c->places[i].slow_until_ns) {
            quicken(c, m);
        }
        befall(c, m);
    }
    cut_links(c);
}
