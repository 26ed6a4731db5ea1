/* Operators list the members and change the membership with quoratectl. They choose changes by the
 * last member list that they got, which may be out of date. Only cluster_can_remove knows the true
 * state, so that no removal makes a quorum impossible for good. */
#include "churn.h"

#include "base/assert.h"

const char *other_url(const struct churn *c, const struct listed *listed)
{
    const struct place *p = &c->places[listed->member];
    return p->peer_urls[strcmp(listed->peer_url, p->peer_urls[0]) == 0 ? 1 : 0];
}

bool operators_busy(const struct churn *c)
{
    return c->operators[0].busy || c->operators[1].busy;
}

void operators_stop(struct churn *c)
{
    for (int i = 0; i < OPERATORS; i++) {
        if (c->operators[i].busy) {
            node_crash(simulated_node(c->operators[i].node));
        }
    }
}

/* Plans when to start the members that are listed but have not started: soon, late or never. */
static void plan_joins(struct churn *c)
{
    for (size_t i = 0; i < c->cluster.list.count; i++) {
        const struct listed *listed = &c->cluster.list.items[i];
        struct member *m = &c->cluster.members[listed->member];
        struct place *p = &c->places[listed->member];
        if (!listed->started && !m->view->running && !m->view->ever_booted && !m->view->wiped &&
            !p->never && m->start_ns == NOT_PLANNED_NS && !c->settling) {
            int64_t delay = rng_range(&c->rng_op, 0, 2500) * MS_NS;
            p->never = rng_chance(&c->rng_op, 150000);
            m->start_ns = p->never ? NOT_PLANNED_NS : churn_now(c) + (delay > SEC_NS ? delay : 0);
        }
    }
}

static void take_output(struct churn *c, const struct operator* op)
{
    struct slice out = node_output(simulated_node(op->node), ENV_STDOUT);
    const char *name = node_name(simulated_node(op->node));
    char text[4096];
    size_t len = out.len < sizeof(text) - 1 ? out.len : sizeof(text) - 1;
    if (len > 0) {
        memcpy(text, out.ptr, len);
    }
    text[len] = '\0';
    if (op->verb == VERB_PUT) {
        client_told_put(c, name, op->value, op->call_ns, op->ok, text);
    } else if (op->verb == VERB_GET && op->ok) {
        client_told_get(c, name, op->call_ns, text);
    } else if (op->verb == VERB_LIST && op->ok) {
        cluster_take_list(&c->cluster, out);
        plan_joins(c);
    } else if ((op->verb == CHANGE_ADD || op->verb == CHANGE_ADD_LEARNER) && op->ok) {
        member_added(&c->cluster.members[op->target], out);
    }
}

static void command_ended(struct task *node, void *data)
{
    struct operator* op = data;
    struct churn *c = op->churn;
    if (c->over) {
        return;
    }
    op->busy = false;
    op->ok = node->state == TASK_EXITED && node->exit_code == 0;
    op->look = !op->ok || (op->verb != VERB_LIST && rng_chance(&c->rng_op, 700000));
    op->next_ns = churn_now(c) + rng_range(&c->rng_op, 10, 300) * MS_NS;
    c->sums.commands[op->verb] += op->ok;
    take_output(c, op);
    if (c->settling && op == &c->operators[0]) {
        settle_answered(&c->settle, op->ok);
    }
}

void operator_call(struct churn *c, struct operator* op, int verb, uint64_t through,
                   const struct listed *target)
{
    const char *const words[VERB_COUNT][5] = {
        [VERB_LIST] = {"--command-timeout=3s", "member", "list"},
        [VERB_PUT] = {"--command-timeout=3s", "--write-out=json", "put", "k/settle", op->value},
        [VERB_GET] = {"--command-timeout=3s", "--write-out=json", "get", "k", "--prefix"}};
    ASSERT(!op->busy);
    op->busy = true;
    op->verb = verb;
    op->target = target != NULL ? target->member : 0;
    op->call_ns = churn_now(c);
    bool started = target != NULL ? cluster_change(&c->cluster, op->node, through,
                                                   (enum change)verb, target, command_ended, op)
                                  : cluster_command(&c->cluster, op->node, through, words[verb],
                                                    verb == VERB_LIST ? 3 : 5, slice_str(""),
                                                    command_ended, op);
    ASSERT(started);
}

/* Returns all running members, or a single one, so that a leader that is cut off gets changes
 * too. */
static uint64_t draw_endpoints(struct churn *c)
{
    uint64_t all = journal_running(c->cluster.journal);
    bool alone = rng_chance(&c->rng_op, 400000);
    uint64_t chosen = rng_below(&c->rng_op, PLACES);
    size_t leader = journal_leader(c->cluster.journal);
    if (alone && leader != SIZE_MAX && rng_chance(&c->rng_op, 500000)) {
        chosen = leader;
    }
    return alone || all == 0 ? UINT64_C(1) << chosen : all;
}

static bool draw_free_place(struct churn *c, struct listed *target)
{
    size_t from = (size_t)rng_below(&c->rng_op, PLACES);
    for (size_t step = 0; step < PLACES; step++) {
        size_t i = (from + step) % PLACES;
        const struct member *m = &c->cluster.members[i];
        if (cluster_listed(&c->cluster, i) == NULL && m->view->id == 0 && !m->view->running) {
            *target = (struct listed){.member = i, .peer_url = m->spec->peer_url};
            return true;
        }
    }
    return false;
}

static const struct listed *draw_listed(struct churn *c)
{
    return &c->cluster.list.items[rng_below(&c->rng_op, c->cluster.list.count)];
}

/* Returns the listed member whose disk was emptied; NULL: none. */
static const struct listed *find_wiped(const struct churn *c)
{
    for (size_t i = 0; i < c->cluster.list.count; i++) {
        const struct listed *listed = &c->cluster.list.items[i];
        const struct member *m = &c->cluster.members[listed->member];
        if (m->view->wiped && m->view->id == listed->id) {
            return listed;
        }
    }
    return NULL;
}

/* Chooses the member to remove: if there is one whose disk was emptied, that one; otherwise the
 * leader or a random member. */
static const struct listed *draw_removed(struct churn *c)
{
    const struct listed *wiped = find_wiped(c);
    size_t leader = journal_leader(c->cluster.journal);
    bool the_leader = rng_chance(&c->rng_op, 250000);
    const struct listed *leads =
        the_leader && leader != SIZE_MAX ? cluster_listed(&c->cluster, leader) : NULL;
    return wiped != NULL ? wiped : leads != NULL ? leads : draw_listed(c);
}

/* Promotes a learner if there is one. Otherwise sometimes changes the peer URL of a member. */
static void promote(struct churn *c, struct operator* op, uint64_t through, bool updates)
{
    struct listed target = *draw_listed(c);
    for (size_t i = 0; i < c->cluster.list.count; i++) {
        target = c->cluster.list.items[i].learner ? c->cluster.list.items[i] : target;
    }
    if (target.learner) {
        operator_call(c, op, CHANGE_PROMOTE, through, &target);
    } else if (updates) {
        target.peer_url = other_url(c, &target);
        operator_call(c, op, CHANGE_UPDATE, through, &target);
    }
}

static void choose(struct churn *c, struct operator* op)
{
    uint64_t dice = rng_below(&c->rng_op, 100);
    uint64_t through = draw_endpoints(c);
    size_t count = c->cluster.list.count;
    bool any_wiped = find_wiped(c) != NULL;
    struct listed target;
    if (dice < (count < 3 ? 60 : 28) && count < MEMBERS) {
        if (draw_free_place(c, &target)) {
            bool learner = rng_chance(&c->rng_op, 450000);
            operator_call(c, op, learner ? CHANGE_ADD_LEARNER : CHANGE_ADD, through, &target);
        }
    } else if (dice < 60 && !any_wiped) {
        promote(c, op, through, dice < 45);
    } else if (dice < 90 || any_wiped) {
        target = *draw_removed(c);
        if (cluster_can_remove(&c->cluster, target.id) && (count > 2 || any_wiped)) {
            operator_call(c, op, CHANGE_REMOVE, through, &target);
        }
    } else {
        operator_call(c, op, CHANGE_MOVE_LEADER, through, draw_listed(c));
    }
}

/* Sometimes lets the second operator change the membership at the same time, based on the same
 * member list. */
static void join_in(struct churn *c, const struct operator* first)
{
    struct operator* other = & c->operators[first == &c->operators[0] ? 1 : 0];
    bool together = rng_chance(&c->rng_op, 500000);
    if (together && c->draws.operators == 2 && !other->busy) {
        other->look = false;
        other->next_ns = churn_now(c);
    }
}

void operators_work(struct churn *c)
{
    for (int i = 0; i < c->draws.operators; i++) {
        struct operator* op = & c->operators[i];
        if (op->busy || churn_now(c) < op->next_ns) {
            continue;
        }
        op->next_ns = churn_now(c) + 100 * MS_NS;
        if (op->look || c->cluster.list.count == 0) {
            operator_call(c, op, VERB_LIST, draw_endpoints(c), NULL);
        } else {
            choose(c, op);
            join_in(c, op);
        }
    }
}
