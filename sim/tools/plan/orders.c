/* Lists the orders in which the wanted changes can be made, and checks their steps. */
#include <string.h>

#include "base/sort.h"
#include "impl.h"

#define KIND_REBUILT (1 << 16) /* in part.kind: the removal of a member that has a successor */

/* Steps that follow each other without another change between them. */
struct part {
    struct plan_step steps[PLAN_STEPS_MAX];
    size_t count;
    uint32_t after; /* parts that must come before this one; bit i is part i */
    /* First verb of the part, and state of its member. Parts of the same kind do the same to equal
     * members, so their order makes no difference. */
    int kind;
};

struct search {
    struct plan *plan;
    enum plan_way way;
    struct part parts[PLAN_STEPS_MAX];
    size_t part_count;
    uint32_t used;
    struct plan_order order; /* the order as far as it was built */
    bool crowded;            /* true if there are more than PLAN_ORDERS_MAX orders */
};

static void add_step(struct part *part, enum plan_verb verb, size_t member)
{
    part->steps[part->count++] = (struct plan_step){verb, member};
}

/* Adds a part that begins with this step. */
static struct part *add_part(struct search *s, enum plan_verb verb, size_t member)
{
    struct part *part = &s->parts[s->part_count++];
    *part = (struct part){.kind = (int)verb << 8 | state_letter(&s->plan->now, member)};
    add_step(part, verb, member);
    return part;
}

/* Adds the steps by which s->way adds a new voter. A learner is promoted in a part of its own, so
 * that other changes can be made while it catches up. */
static void add_voter(struct search *s, size_t member, struct part **batch)
{
    enum plan_verb verb = s->way == PLAN_WAY_LEARNER ? PLAN_ADD_LEARNER
                          : s->way == PLAN_WAY_AUTO  ? PLAN_ADD_AUTO
                                                     : PLAN_ADD;
    if (s->way == PLAN_WAY_BATCH) {
        if (*batch != NULL) {
            add_step(*batch, verb, member);
        } else {
            *batch = add_part(s, verb, member);
        }
        return;
    }
    size_t added = s->part_count;
    add_step(add_part(s, verb, member), PLAN_START, member);
    if (s->way == PLAN_WAY_LEARNER) {
        add_part(s, PLAN_PROMOTE, member)->after = UINT32_C(1) << added;
    }
}

static void make_parts(struct search *s)
{
    const struct plan *plan = s->plan;
    struct part *batch = NULL;
    for (size_t i = 0; i < plan->wishes.count; i++) {
        const struct plan_wish *wish = &plan->wishes.items[i];
        if (wish->verb == PLAN_ADD) {
            add_voter(s, wish->member, &batch);
            continue;
        }
        struct part *part = add_part(s, wish->verb, wish->member);
        if (wish->verb == PLAN_ADD_LEARNER) {
            add_step(part, PLAN_START, wish->member);
        }
    }
    for (size_t i = 0; i < plan->wishes.count && batch != NULL; i++) {
        if (plan->wishes.items[i].verb == PLAN_ADD) {
            add_step(batch, PLAN_START, plan->wishes.items[i].member);
        }
    }
}

/* Lets the addition of a member wait for the removal of its predecessors. Such a removal is of
 * another kind than one for which nothing waits. */
static void wait_for_removals(struct search *s, struct part *part)
{
    for (size_t i = 0; i < part->count; i++) {
        uint32_t predecessors = s->plan->members[part->steps[i].member].predecessors;
        for (size_t k = 0; k < s->part_count; k++) {
            if ((predecessors >> s->parts[k].steps[0].member & 1) != 0) {
                part->after |= UINT32_C(1) << k;
                s->parts[k].kind |= KIND_REBUILT;
            }
        }
    }
}

static size_t steps_of(const struct plan_order *order, struct plan_step *steps)
{
    for (size_t i = 0; i < order->count; i++) {
        steps[i] = order->rows[i].step;
    }
    return order->count;
}

/* Finds out which voters would stall the cluster if they died after these steps, and whether the
 * last step could be undone if it adds a member. */
static void check_failures(struct plan *plan, struct plan_row *row, struct plan_step *steps,
                           size_t count, bool lax)
{
    struct plan_state state = plan->now;
    for (size_t i = 0; i < count; i++) {
        state_step(&state, steps[i]);
    }
    for (size_t i = 0; i < plan->member_count; i++) {
        if (state_letter(&state, i) != 'V') {
            continue;
        }
        row->voters_up |= UINT32_C(1) << i;
        steps[count] = (struct plan_step){PLAN_DIE, i};
        if (row->result.writes && !evaluate(plan, steps, count + 1, lax).writes) {
            row->fatal |= UINT32_C(1) << i;
        }
    }
    if (count > 0 && state_adds(steps[count - 1])) {
        steps[count] = (struct plan_step){PLAN_REMOVE, steps[count - 1].member};
        row->can_undo = evaluate(plan, steps, count + 1, lax).outcome == PLAN_DONE;
    }
}

/* Finds out whether a promotion would stall the cluster if the learner had died before it. */
static void check_promotion(struct plan *plan, struct plan_row *row, struct plan_step *steps,
                            size_t count, bool lax)
{
    size_t learner = row->step.member;
    if (row->step.verb != PLAN_PROMOTE || !row->result.writes) {
        return;
    }
    steps[count - 1] = (struct plan_step){PLAN_DIE, learner};
    steps[count] = row->step;
    struct plan_result dead = evaluate(plan, steps, count + 1, lax);
    row->is_trap = dead.outcome == PLAN_DONE && !dead.writes;
    steps[count - 1] = row->step;
}

/* Appends a step to the order and checks it. Returns false if the step fails, so that no other step
 * can follow. */
static bool take_step(struct plan *plan, struct plan_order *order, struct plan_step step, bool lax)
{
    struct plan_step steps[PLAN_STEPS_MAX + 2];
    struct plan_row *row = &order->rows[order->count++];
    *row = (struct plan_row){.step = step, .lax = lax && !plan->lax};
    size_t count = steps_of(order, steps);
    row->result = evaluate(plan, steps, count, lax);
    if (row->result.outcome != PLAN_DONE) {
        order->refused = order->refused || row->result.outcome == PLAN_REFUSED;
        order->stalls = order->stalls || row->result.outcome == PLAN_UNANSWERED;
        return false;
    }
    check_failures(plan, row, steps, count, lax);
    check_promotion(plan, row, steps, count, lax);
    order->stalls = order->stalls || !row->result.writes;
    order->exposed += (size_t)__builtin_popcount(row->fatal);
    return true;
}

/* Plays a refused step again without the strict check, to show what the check prevents. */
static void show_lax(struct plan *plan, struct plan_order *order)
{
    struct plan_step step = order->rows[order->count - 1].step;
    if (plan->lax || order->count >= PLAN_STEPS_MAX) {
        return;
    }
    struct plan_order other = *order;
    struct plan_step steps[PLAN_STEPS_MAX + 2];
    other.count--;
    size_t count = steps_of(&other, steps);
    steps[count++] = step;
    struct plan_row row = {.step = step, .result = evaluate(plan, steps, count, true), .lax = true};
    if (row.result.outcome == PLAN_DONE) {
        check_failures(plan, &row, steps, count, true);
        order->rows[order->count++] = row;
    }
}

static void keep(struct search *s)
{
    if (s->plan->orders.count == PLAN_ORDERS_MAX) {
        s->crowded = true;
        return;
    }
    struct plan_order *order = ARRAY_PUSH(s->plan->mem, s->plan->orders);
    *order = s->order;
    order->way = s->way;
    if (order->refused) {
        show_lax(s->plan, order);
    }
}

/* True if the part is not in the order yet, and all that must come before it are. */
static bool is_ready(const struct search *s, size_t part)
{
    return (s->used >> part & 1) == 0 && (s->parts[part].after & ~s->used) == 0;
}

/* True if this part may come next: it is the first of its kind that is ready. Running voters are
 * rebuilt one at a time, so that the cluster keeps as many copies of its data as it can. */
static bool may_follow(const struct search *s, size_t part)
{
    bool rebuilds = s->parts[part].kind == (KIND_REBUILT | PLAN_REMOVE << 8 | 'V');
    for (size_t i = 0; i < s->part_count; i++) {
        bool same_kind = i < part && s->parts[i].kind == s->parts[part].kind;
        if (is_ready(s, i) && (same_kind || (rebuilds && s->parts[i].after != 0))) {
            return false;
        }
    }
    return is_ready(s, part);
}

static void search(struct search *s)
{
    size_t left = s->part_count - (size_t)__builtin_popcount(s->used);
    if (left == 0) {
        keep(s);
    }
    for (size_t i = 0; i < s->part_count && left > 0 && !s->crowded; i++) {
        if (!may_follow(s, i)) {
            continue;
        }
        struct plan_order before = s->order;
        bool goes_on = true;
        for (size_t k = 0; k < s->parts[i].count && goes_on; k++) {
            goes_on = take_step(s->plan, &s->order, s->parts[i].steps[k], s->plan->lax);
        }
        s->used |= UINT32_C(1) << i;
        if (goes_on) {
            search(s);
        } else {
            keep(s);
        }
        s->used &= ~(UINT32_C(1) << i);
        s->order = before;
    }
}

/* Sorts safe orders before those that fail. Of the safe ones, those with the fewest cases in which
 * the death of a member stalls the cluster come first, then the shortest ones. Of those that fail,
 * the one that gets furthest comes first. */
static int compare(const void *a, const void *b, void *ctx)
{
    (void)ctx;
    const struct plan_order *x = a;
    const struct plan_order *y = b;
    if (x->refused != y->refused || x->stalls != y->stalls) {
        return (x->refused * 2 + x->stalls) - (y->refused * 2 + y->stalls);
    }
    if (!plan_is_safe(x)) {
        return (x->count < y->count) - (x->count > y->count);
    }
    if (x->exposed != y->exposed) {
        return x->exposed < y->exposed ? -1 : 1;
    }
    return (x->count > y->count) - (x->count < y->count);
}

static size_t count_adds(const struct plan *plan)
{
    size_t adds = 0;
    for (size_t i = 0; i < plan->wishes.count; i++) {
        adds += plan->wishes.items[i].verb == PLAN_ADD;
    }
    return adds;
}

int plan_make(struct plan *plan, struct buf *why)
{
    struct plan_step steps[2];
    size_t adds = count_adds(plan);
    if (members_link(plan, why) != 0) {
        return ERR_USAGE;
    }
    struct play *play = play_new(plan, 1, plan->lax, why);
    if (play == NULL) {
        return ERR_USAGE;
    }
    play_free(play);
    plan->before.result = evaluate(plan, NULL, 0, plan->lax);
    check_failures(plan, &plan->before, steps, 0, plan->lax);
    if (!plan->before.result.writes && plan->trouble == NULL) {
        cures_find(plan);
    }
    for (int way = PLAN_WAY_ANY; way < PLAN_WAYS; way++) {
        struct search s = {.plan = plan, .way = (enum plan_way)way};
        if ((way == PLAN_WAY_ANY) != (adds == 0) || (way == PLAN_WAY_BATCH && adds < 2) ||
            (way == PLAN_WAY_AUTO && plan->etcd) || plan->wishes.count == 0) {
            continue;
        }
        make_parts(&s);
        for (size_t i = 0; i < s.part_count; i++) {
            wait_for_removals(&s, &s.parts[i]);
        }
        search(&s);
        if (s.crowded) {
            buf_printf(why, "there are more than %d orders: plan fewer changes at once",
                       PLAN_ORDERS_MAX);
            return ERR_USAGE;
        }
    }
    if (plan->trouble != NULL) {
        buf_printf(why, "a run has failed, so there is no plan: %s", plan->trouble);
        return ERR_USAGE;
    }
    sort_stable(plan->orders.items, plan->orders.count, sizeof(plan->orders.items[0]), compare,
                NULL, plan->mem);
    if (plan->etcd) {
        etcd_advise(plan);
    }
    return 0;
}
