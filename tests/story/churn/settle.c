/* The settle phase: a random quorum is healed; all other members stay as broken as they are, or are
 * disconnected or switched off for good. Then the cluster has to work: see `struct settle` in
 * cluster.h. In some runs all members are healed: then removed members that still run must notice
 * their removal. */
#include "churn.h"

enum rest {
    REST_HEALED,
    REST_OFF,
    REST_CUT,
    /* The member sends but receives nothing; with pre-vote it must not disturb the others. */
    REST_DEAF,
    REST_COUNT
};

static void left_label(size_t i, char *out, size_t size)
{
    snprintf(out, size, "left-%zu", i);
}

static void leave_behind(struct churn *c, size_t i, enum rest rest)
{
    const struct net_fault blocked = {.key = 9, .blocked = true};
    struct member *m = &c->cluster.members[i];
    char label[24];
    left_label(i, label, sizeof(label));
    if (rest == REST_OFF) {
        member_power_off(m);
        return;
    }
    for (size_t k = 0; k < PLACES; k++) {
        uint32_t mine = host_machine(simulated_host(m->host));
        uint32_t other = host_machine(simulated_host(c->cluster.members[k].host));
        if (k == i) {
            continue;
        }
        net_fault_add(world_net(c->world), label, other, mine, &blocked);
        if (rest == REST_CUT) {
            net_fault_add(world_net(c->world), label, mine, other, &blocked);
        }
    }
}

/* Reconnects healed members that were left disconnected before. */
static void take_back(struct churn *c)
{
    char label[24];
    for (size_t i = 0; i < PLACES; i++) {
        if ((c->settle.set & bit(i)) != 0) {
            left_label(i, label, sizeof(label));
            (void)net_heal(world_net(c->world), label);
        }
    }
}

/* Returns the set of running voters that are healed. */
static uint64_t endpoints(const struct churn *c)
{
    uint64_t set = 0;
    for (size_t i = 0; i < PLACES; i++) {
        const struct member *m = &c->cluster.members[i];
        bool votes = m->view->running && config_votes(&c->cluster.journal->newest, m->view->id);
        set |= votes ? c->settle.set & bit(i) : 0;
    }
    return set;
}

/* Sends the request of a stage. The membership change is an update, because an update is never
 * refused for its content. */
static void call(struct settle *settle, enum settle_stage stage)
{
    struct churn *c = container_of(settle, struct churn, settle);
    struct operator* op = & c->operators[0];
    uint64_t through = endpoints(c);
    const struct listed *listed = NULL;
    struct listed target;
    for (size_t i = 0; i < PLACES && listed == NULL; i++) {
        listed = (through & bit(i)) != 0 ? cluster_listed(&c->cluster, i) : NULL;
    }
    if (stage == SETTLE_EXCUSED) {
        return;
    }
    if (through == 0 || (stage == SETTLE_CHANGE && listed == NULL)) {
        settle_answered(settle, false);
        return;
    }
    snprintf(op->value, sizeof(op->value), "settle-%llu", (unsigned long long)churn_now(c));
    if (stage == SETTLE_CHANGE) {
        target = *listed;
        target.peer_url = other_url(c, listed);
        operator_call(c, op, CHANGE_UPDATE, through, &target);
    } else {
        operator_call(c, op, stage == SETTLE_WRITE ? VERB_PUT : VERB_GET, through, NULL);
    }
}

static void tell_stuck(struct churn *c)
{
    static const char *const names[] = {[SETTLE_WRITE] = "write",
                                        [SETTLE_AGREE] = "convergence",
                                        [SETTLE_CHANGE] = "change",
                                        [SETTLE_FOLLOW] = "agreement",
                                        [SETTLE_READ] = "read"};
    const struct cluster *cluster = &c->cluster;
    const char *name = names[c->settle.stage];
    struct buf text;
    buf_init(&text, c->mem);
    buf_printf(&text, "no %s in time; healed:", name);
    for (size_t i = 0; i < PLACES; i++) {
        const struct member *m = &cluster->members[i];
        if ((c->settle.set & bit(i)) != 0) {
            buf_printf(&text, " %s(%llx%s%s applied %llu conf %llu)", m->spec->name,
                       (unsigned long long)m->view->id, m->view->running ? "" : " down",
                       m->view->published ? "" : " unpublished",
                       (unsigned long long)m->view->applied,
                       (unsigned long long)m->view->config.index);
        }
    }
    buf_printf(&text, "; committed %llu, configuration %llu with %zu voters, %zu learners\n",
               (unsigned long long)cluster->journal->commit_max,
               (unsigned long long)cluster->journal->newest.index,
               cluster->journal->newest.voter_count, cluster->journal->newest.learner_count);
    check_write_state(cluster->journal->epochs.items[epoch_newest(cluster->journal)].check, &text);
    churn_fail(c, "settle", name, "%s", buf_cstr(&text));
    buf_fini(&text);
}

/* Runs `member list`, because members that join need a current member list. */
static void look_around(struct churn *c)
{
    struct operator* op = & c->operators[1];
    uint64_t through = endpoints(c);
    if (!op->busy && churn_now(c) >= op->next_ns && through != 0) {
        operator_call(c, op, VERB_LIST, through, NULL);
    }
}

void churn_settle(struct churn *c)
{
    enum rest rest = (enum rest)rng_below(&c->rng_plan, c->draws.pre_vote ? REST_COUNT : REST_DEAF);
    struct settle *settle = &c->settle;
    faults_end(c);
    clients_stop(c);
    operators_stop(c);
    c->settling = true;
    *settle = (struct settle){.cluster = &c->cluster,
                              .rng = &c->rng_plan,
                              .all = rest == REST_HEALED,
                              .every_config = true,
                              .change = true,
                              .call = call};
    if (settle_start(settle)) {
        for (size_t i = 0; i < PLACES; i++) {
            bool wiped = c->cluster.members[i].view->wiped;
            if ((settle->set & bit(i)) == 0 && (rest != REST_HEALED || wiped)) {
                leave_behind(c, i, wiped ? REST_OFF : rest);
            }
        }
    }
    int64_t until = churn_now(c) + (40 * c->draws.election_ms + 20000) * MS_NS;
    while (settle->stage < SETTLE_DONE && c->checker == NULL) {
        if (churn_now(c) > until) {
            tell_stuck(c);
            return;
        }
        look_around(c);
        (void)settle_look(settle);
        take_back(c);
        (void)world_run(c->world, churn_now(c) + ROUND_NS, UINT64_MAX);
    }
    c->sums.excused += settle->stage == SETTLE_EXCUSED;
}
