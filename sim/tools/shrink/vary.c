/* Random changes of a small file. Some make it smaller; others make faults stronger, have them
 * recur or hit the leader, or make the moments longer at which a bug can show. strengthen.c keeps
 * those that are worth it. */
#include <string.h>

#include "base/duration.h"
#include "impl.h"
#include "scenario/command.h"

#define UNTIL_MAX_NS (60 * SEC_NS)
#define PROBE_NS     (500 * MS_NS)
#define FEW_STEPS    5
#define RATE_MAX     800 /* requests per second */
#define SHARE_MAX    600000

/* Returns a random step that is not removed; SIZE_MAX: there is none. */
static size_t any_step(const struct draft *d, struct rng *rng)
{
    size_t count = draft_steps(d);
    size_t nth = count > 0 ? rng_below(rng, count) : 0;
    for (size_t i = 0; i < d->s.step_count; i++) {
        if (d->fired_ns[i] != REMOVED && nth-- == 0) {
            return i;
        }
    }
    return SIZE_MAX;
}

/* Returns a time from 1 ms to 5 s with few digits. Half of them are near the old one. */
static int64_t other_time(struct rng *rng, int64_t old_ns)
{
    int64_t time_ns =
        old_ns > 0 && rng_below(rng, 2) == 0
            ? old_ns / 100 * rng_range(rng, 40, 200)
            : ONE_OF(rng, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000) * MS_NS;
    int64_t unit_ns = 10 * US_NS;
    while (time_ns >= 100 * unit_ns) {
        unit_ns *= 10;
    }
    return time_ns / unit_ns * unit_ns;
}

/* Changes of one step ---------------------------------------------------------------------------*/

/* Of many steps, up to a quarter are removed. */
static void remove_steps(struct draft *d, size_t step, struct rng *rng)
{
    size_t left = 1 + rng_below(rng, draft_steps(d) / 4 + 1);
    for (; step < d->s.step_count && left > 0; step++) {
        left -= d->fired_ns[step] != REMOVED ? 1 : 0;
        d->fired_ns[step] = REMOVED;
    }
}

static void change_wait(struct draft *d, size_t step, struct rng *rng)
{
    struct trigger *g = &d->s.steps[step].trigger;
    int64_t *wait_ns = g->kind == TRIGGER_WHEN ? &g->delay_ns : &g->point.offset_ns;
    if (g->kind == TRIGGER_EVERY) {
        g->every.high = other_time(rng, g->every.high);
        g->every.low = g->every.high / 2;
    } else if (!g->each) {
        *wait_ns = rng_below(rng, 6) == 0 ? 0 : other_time(rng, *wait_ns);
    }
}

static void change_length(struct draft *d, size_t step, struct rng *rng)
{
    struct range *length = &d->s.steps[step].duration;
    length->high = other_time(rng, length->high);
    length->low = rng_below(rng, 2) == 0 ? length->high : length->high / 10;
}

static void recur(struct draft *d, size_t step, struct rng *rng)
{
    if (d->rounds == 1) {
        recur_step(d, step, rng);
    }
}

static void isolate(struct draft *d, struct action *a, struct who_list one)
{
    one.items[0].kind = one.items[0].kind == WHO_MEMBER ? WHO_MEMBER : WHO_LEADER;
    *a = (struct action){.kind = ACTION_PARTITION,
                         .partition = PARTITION_ISOLATE,
                         .keep_clients = true,
                         .groups = draft_dup(d, &one, 1, sizeof(one)),
                         .group_count = 1};
}

/* Lets the step hit other members. A member that was away may be cut off instead: it then still
 * takes requests. */
static void change_victim(struct draft *d, size_t step, struct rng *rng)
{
    struct action *a = &d->s.steps[step].action;
    struct who_list one = {mem_zalloc(d->mem, 1, sizeof(struct who)), 1};
    bool away = a->kind == ACTION_CRASH || a->kind == ACTION_POWER_OFF || a->kind == ACTION_PAUSE;
    one.items[0].kind = (enum who_kind)ONE_OF(rng, WHO_LEADER, WHO_LEADER, WHO_LEADER, WHO_MEMBER,
                                              WHO_OTHERS, WHO_ALL);
    one.items[0].member = rng_below(rng, d->s.listed_count);
    if (action_names_instances(a)) {
        return;
    }
    if (a->kind == ACTION_CTL) {
        a->ctl.via = one;
        for (size_t i = 0; i < a->ctl.call_count; i++) {
            a->ctl.calls[i].via = NULL;
        }
    } else if (a->kind == ACTION_PARTITION || (away && rng_below(rng, 2) == 0)) {
        isolate(d, a, one);
    } else if (away) {
        a->who = one;
    }
}

void vary_patience(struct draft *d, struct ctl_action *ctl)
{
    for (size_t i = 0; i < ctl->call_count; i++) {
        ctl->calls[i].timeout_ns = ctl->calls[i].streams ? 0 : 200 * MS_NS;
    }
    if (ctl->call_count == 0 && *ctl_action_value(ctl, "command-timeout") == '\0') {
        ctl_action_prepend(ctl, "--command-timeout=200ms", d->mem);
    }
}

/* Doubles a share or drops it. */
static uint32_t other_share(struct rng *rng, uint32_t ppm)
{
    ppm = (uint32_t)ONE_OF(rng, 0, ppm, 2 * (int64_t)ppm, 2 * (int64_t)ppm);
    return ppm < SHARE_MAX ? ppm : SHARE_MAX;
}

static void make_stronger(struct draft *d, size_t step, struct rng *rng)
{
    struct action *a = &d->s.steps[step].action;
    struct net_fault *fault = &a->link.fault;
    if (a->kind == ACTION_CRASH) {
        a->kind = ACTION_POWER_OFF;
    } else if (a->kind == ACTION_LINK && !net_fault_selects(fault) && !fault->reject) {
        fault->loss_ppm = other_share(rng, fault->loss_ppm);
        fault->duplicate_ppm = other_share(rng, fault->duplicate_ppm);
        fault->reorder_ppm = other_share(rng, fault->reorder_ppm);
        fault->reset_ppm = other_share(rng, fault->reset_ppm);
        d->s.steps[step].duration.present =
            rng_below(rng, 2) == 0 && d->s.steps[step].duration.present;
    } else if (a->kind == ACTION_CTL) {
        vary_patience(d, &a->ctl);
    } else if (a->kind == ACTION_PARTITION) {
        a->keep_clients = !a->keep_clients;
    } else {
        change_length(d, step, rng);
    }
}

/* Changes when, where or how often one of the `calls` is sent. */
static void change_call(struct draft *d, struct rng *rng)
{
    size_t number = rng_below(rng, count_calls(&d->s));
    struct call_item *item = draft_call(d, number);
    bool unary = item->method != NULL && !item->streams;
    switch (rng_below(rng, 8)) {
    case 0: draft_remove_calls(d, number, number + 1); break;
    case 1: item->unawaited = unary && !item->unawaited; break;
    case 2: item->via = d->s.members[rng_below(rng, d->s.listed_count)].name; break;
    case 3:
        item->times = call_item_times(item) * (uint64_t)ONE_OF(rng, 2, 3, 5);
        item->at_once = unary && !item->unawaited && rng_below(rng, 2) == 0 ? item->times : 0;
        break;
    case 4: item->timeout_ns = unary ? other_time(rng, item->timeout_ns) : 0; break;
    default: item->pause_ns = other_time(rng, item->pause_ns); break;
    }
}

/* Changes of the whole file ---------------------------------------------------------------------*/

static void change_machines(struct draft *d, struct rng *rng)
{
    if (rng_below(rng, 3) == 0) {
        draft_calm(d);
    } else if (rng_below(rng, 2) == 0) {
        d->s.latency_max_ns = ONE_OF(rng, 1, 3, 15, 30) * MS_NS;
    } else {
        d->s.sync_max_ns = ONE_OF(rng, 2, 10, 40) * MS_NS;
    }
}

static void change_end(struct draft *d, struct rng *rng)
{
    int64_t seconds = d->s.until_ns / SEC_NS;
    int64_t until_ns = ONE_OF(rng, seconds / 2 + 1, 2 * seconds, 2 * seconds, 4 * seconds) * SEC_NS;
    d->s.until_ns = until_ns < UNTIL_MAX_NS ? until_ns : UNTIL_MAX_NS;
}

static void remove_detail(struct draft *d, struct rng *rng)
{
    if (d->s.flags.count > 0 && rng_below(rng, 3) > 0) {
        size_t flag = rng_below(rng, d->s.flags.count);
        draft_remove_flags(d, flag, flag + 1);
    } else {
        draft_remove_member(d, rng_below(rng, d->s.listed_count));
    }
}

/* A run passes only if a request is acknowledged, which a few that it still has may not be. */
static void toggle_probe(struct draft *d, struct rng *rng)
{
    (void)rng;
    d->s.probe.put_ns = d->s.probe.put_ns == 0 ? PROBE_NS : 0;
}

/* Gives a scenario without clients one that sends nothing yet. */
static void add_writer(struct scenario *s)
{
    if (s->load_count == 0) {
        s->loads[s->load_count++] =
            (struct load_spec){.name = "writer", .clients = 1, .keys = 1, .recorded = true};
    }
}

static void change_requests(struct draft *d, struct rng *rng)
{
    struct scenario *s = &d->s;
    add_writer(s);
    size_t group = rng_below(rng, s->load_count);
    struct load_spec *load = &s->loads[group];
    size_t op =
        rng_below(rng, LOAD_OPS - (size_t)__builtin_popcountll(workloads_with(WORK_NOT_IN_ALL)));
    switch (rng_below(rng, load->recorded ? 2 : 6)) {
    case 0: recur_requests(d, group, (uint64_t)ONE_OF(rng, 2, 5, 10, 20, 50, 100, 200)); break;
    case 1: memmove(load, load + 1, (--s->load_count - group) * sizeof(*load)); break;
    case 2: load->rate = load->rate < RATE_MAX ? 2 * load->rate : load->rate; break;
    case 3: load->clients = (size_t)rng_range(rng, 1, 5); break;
    case 4: load->keys = (uint64_t)rng_range(rng, 1, 3); break;
    default:
        for (size_t i = 0; i < LOAD_OPS && load->mix[op] == 0; i++) {
            op = (op + 1) % LOAD_OPS;
        }
        load->mix[op] = 0;
    }
}

/* Has most groups of clients go on for the whole run, which lasts some seconds at least. */
static void keep_busy(struct draft *d, struct rng *rng)
{
    int64_t until_ns = ONE_OF(rng, 5, 10, 20) * SEC_NS;
    bool busy = d->s.probe.put_ns != 0;
    d->s.until_ns =
        until_ns > d->s.until_ns || d->s.until_ns > 20 * SEC_NS ? until_ns : d->s.until_ns;
    if (count_calls(&d->s) > 0 && rng_below(rng, 2) == 0) {
        add_writer(&d->s);
    }
    for (size_t i = 0; i < d->s.load_count; i++) {
        if (d->s.loads[i].recorded && rng_below(rng, 4) > 0) {
            recur_requests(d, i, (uint64_t)ONE_OF(rng, 5, 10, 20, 50));
        }
        busy = busy || !d->s.loads[i].recorded;
    }
    d->s.probe.put_ns = busy ? d->s.probe.put_ns : PROBE_NS;
}

static void repeat_in_order(struct draft *d, struct rng *rng)
{
    keep_busy(d, rng);
    recur_all(d, ONE_OF(rng, 100, 300, 1000, 2000) * MS_NS);
}

/* Keeps a few steps, and has each recur by itself. */
static void repeat_apart(struct draft *d, struct rng *rng)
{
    if (d->rounds > 1) {
        return;
    }
    keep_busy(d, rng);
    /* The last steps are the most likely causes. */
    size_t last = (size_t)FEW_STEPS << rng_below(rng, 4);
    for (size_t i = 0; draft_steps(d) > last; i++) {
        d->fired_ns[i] = REMOVED;
    }
    for (size_t kept = 1 + rng_below(rng, FEW_STEPS); draft_steps(d) > kept;) {
        d->fired_ns[any_step(d, rng)] = REMOVED;
    }
    for (size_t i = 0; i < d->s.step_count; i++) {
        if (d->fired_ns[i] == REMOVED || is_recurring(&d->s.steps[i]) || rng_below(rng, 8) == 0) {
            continue;
        }
        recur_step(d, i, rng);
        if (rng_below(rng, 2) == 0) {
            change_victim(d, i, rng);
        }
        if (rng_below(rng, 2) == 0) {
            make_stronger(d, i, rng);
        }
    }
}

/* Gives the first cluster one of the spare machines as a further member. */
static void add_member(struct draft *d, struct rng *rng)
{
    struct scenario *s = &d->s;
    size_t spares = s->member_count - s->listed_count;
    if (spares > 0) {
        uint64_t voters = (UINT64_C(1) << s->listed_count) - 1;
        voters |= UINT64_C(1) << (s->listed_count + rng_below(rng, spares));
        draft_begin_at(d, &(struct run_past){0, voters, SIZE_MAX});
    }
}

/* Steps and calls that name a member then meet it in the same role with each seed. */
static void choose_leader(struct draft *d, struct rng *rng)
{
    d->s.leader = rng_below(rng, d->s.listed_count);
    d->s.leader_given = true;
}

struct change {
    void (*of_step)(struct draft *d, size_t step, struct rng *rng);
    void (*of_file)(struct draft *d, struct rng *rng);
    unsigned weight;
};

/* An expectation of the scenario may be unmet just because a fault is stronger or recurs. So a run
 * that fails because of one gets only the first GENTLE changes. */
#define GENTLE 3
static const struct change changes[] = {
    {.of_step = remove_steps, .weight = 4},    {.of_step = change_wait, .weight = 4},
    {.of_step = change_length, .weight = 3},   {.of_file = change_machines, .weight = 2},
    {.of_step = recur, .weight = 3},           {.of_step = change_victim, .weight = 2},
    {.of_step = make_stronger, .weight = 2},   {.of_file = change_end, .weight = 2},
    {.of_file = remove_detail, .weight = 2},   {.of_file = change_requests, .weight = 4},
    {.of_file = repeat_in_order, .weight = 3}, {.of_file = repeat_apart, .weight = 6},
    {.of_file = add_member, .weight = 1},      {.of_file = toggle_probe, .weight = 1},
    {.of_file = choose_leader, .weight = 1}};

static const struct change *draw_change(struct rng *rng, size_t count)
{
    uint64_t weights = 0;
    for (size_t i = 0; i < count; i++) {
        weights += changes[i].weight;
    }
    const struct change *change = changes;
    for (uint64_t at = rng_below(rng, weights); at >= change->weight; change++) {
        at -= change->weight;
    }
    return change;
}

void vary(const struct shrinking *sh, struct draft *d, struct rng *rng)
{
    bool gentle = sh->shrink->verdict == VERDICT_UNMET;
    for (int64_t left = ONE_OF(rng, 1, 1, 2, 3); left > 0; left--) {
        const struct change *change =
            draw_change(rng, gentle ? GENTLE : sizeof(changes) / sizeof(changes[0]));
        size_t step = any_step(d, rng);
        if (!gentle && count_calls(&d->s) > 0 && rng_below(rng, 4) == 0) {
            change_call(d, rng);
        } else if (change->of_file != NULL) {
            change->of_file(d, rng);
        } else if (step != SIZE_MAX) {
            change->of_step(d, step, rng);
        }
    }
    if (d->rounds > 1) {
        /* The steps that followed a removed one need another, and the end may have moved. */
        size_t first = 0;
        while (first + 1 < d->s.step_count && d->fired_ns[first] == REMOVED) {
            first++;
        }
        const struct trigger *g = &d->s.steps[first].trigger;
        recur_all(d, g->kind == TRIGGER_AT ? g->point.offset_ns : SEC_NS);
    }
}
