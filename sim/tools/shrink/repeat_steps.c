/* Changes that give a failure many chances in one run: steps and requests happen again and again.
 */
#include <string.h>

#include "base/duration.h"
#include "base/macros.h"
#include "impl.h"

#define ROUNDS_MAX 100
#define RATE_USUAL 10 /* requests per second of a group that has sent too few to tell */
#define RATE_MAX   200
#define ALL_PPM    1000000

bool is_recurring(const struct step *step)
{
    return step->trigger.kind == TRIGGER_EVERY || step->trigger.each;
}

/* Returns a member on which the step acts, or else any. */
static const char *victim_of(const struct draft *d, const struct action *a, struct rng *rng)
{
    const struct who_list *list = a->group_count > 0 ? &a->groups[0] : &a->who;
    const struct who *who = list->count > 0 ? &list->items[rng_below(rng, list->count)] : NULL;
    if (who != NULL && who->kind == WHO_LEADER) {
        return "leader";
    }
    bool named = who != NULL && who->kind == WHO_MEMBER;
    return d->s.members[named ? who->member : rng_below(rng, d->s.listed_count)].name;
}

static struct trigger draw_aim(struct draft *d, const struct action *a, struct rng *rng)
{
    static const char *const events[] = {"vote", "change", "snapshot"};
    struct buf text = {.mem = d->mem};
    if (rng_below(rng, 2) == 0) {
        buf_add_str(&text, "election(leader)");
    } else {
        const char *event = events[rng_below(rng, 3)];
        buf_printf(&text, "%s(%s)", event, victim_of(d, a, rng));
    }
    return (struct trigger){.kind = TRIGGER_WHEN, .when_text = buf_cstr(&text), .each = true};
}

void recur_step(struct draft *d, size_t step, struct rng *rng)
{
    struct step *s = &d->s.steps[step];
    struct trigger *g = &s->trigger;
    enum action_kind kind = s->action.kind;
    int64_t most_ns = (kind == ACTION_CTL ? ONE_OF(rng, 50, 100, 200, 500, 1000)
                                          : ONE_OF(rng, 100, 500, 1000, 1000, 2000, 4000)) *
                      MS_NS;
    most_ns = most_ns < d->s.until_ns ? most_ns : d->s.until_ns / 2;
    if (g->kind == TRIGGER_WHEN && !g->each && rng_below(rng, 2) == 0) {
        *g = (struct trigger){.kind = TRIGGER_WHEN, .when_text = g->when_text, .each = true};
    } else if (rng_below(rng, 4) == 0) {
        *g = draw_aim(d, &s->action, rng);
    } else {
        *g = (struct trigger){.kind = TRIGGER_EVERY,
                              .every = {.present = true, .low = most_ns / 2, .high = most_ns}};
    }
    /* A fault can only recur if it ends. */
    bool ends = kind == ACTION_CRASH || kind == ACTION_POWER_OFF || kind == ACTION_STOP;
    if (s->duration.present ? s->duration.high > most_ns || rng_below(rng, 2) == 0 : ends) {
        s->duration = (struct range){.present = true, .low = most_ns / 10, .high = most_ns};
    }
}

static struct trigger draw_protocol_aim(struct draft *d, const struct action *a, struct rng *rng)
{
    /* Of the events after the first two, only a platform that reads Raft's messages has any. */
    static const char *const events[] = {"change", "rejoin", "campaign", "vote",
                                         "write",  "ack",    "truncate", "snapshot"};
    size_t count = target_can(d->target, SEES_ELECTIONS) ? COUNT(events) : 2;
    struct buf text = {.mem = d->mem};
    if (rng_below(rng, 3) == 0) {
        buf_add_str(&text, "election(leader)");
    } else {
        const char *event = events[rng_below(rng, count)];
        buf_printf(&text, "%s(%s)", event, victim_of(d, a, rng));
    }
    return (struct trigger){.kind = TRIGGER_WHEN, .when_text = buf_cstr(&text), .each = true};
}

/* Lets a fault of one member hit the leader or a follower. */
static void hit_role(struct draft *d, struct action *a, struct rng *rng)
{
    bool isolates = a->kind == ACTION_PARTITION && a->partition == PARTITION_ISOLATE;
    bool ends = a->kind == ACTION_CRASH || a->kind == ACTION_POWER_OFF || a->kind == ACTION_PAUSE;
    struct who_list one = {mem_zalloc(d->mem, 1, sizeof(struct who)), 1};
    one.items[0].kind = (enum who_kind)ONE_OF(rng, WHO_LEADER, WHO_LEADER, WHO_FOLLOWER);
    if (isolates) {
        a->groups = draft_dup(d, &one, 1, sizeof(one));
    } else if (ends) {
        a->who = one;
    }
}

/* Lets a crash or power failure wait for a file operation, and a fault of links drop only appends
 * or their responses. */
static void narrow(struct draft *d, struct action *a, struct rng *rng)
{
    bool ends = a->kind == ACTION_CRASH || a->kind == ACTION_POWER_OFF;
    if (ends && a->who.count == 1 && target_can(d->target, HAS_FAILPOINTS)) {
        a->kind = a->kind == ACTION_CRASH ? ACTION_CRASH_AT : ACTION_POWER_OFF_AT;
        a->failpoint =
            (struct failpoint){.op = FILE_OP_SYNC, .nth = (uint64_t)rng_range(rng, 1, 4)};
    } else if (a->kind == ACTION_LINK && !a->link.clients && !action_names_clients(a) &&
               target_can(d->target, SEES_ELECTIONS)) {
        a->link.reset_now = false;
        a->link.fault = (struct net_fault){
            .messages = 1U << ONE_OF(rng, MSG_APPEND, MSG_APPEND_RESPONSE), .loss_ppm = ALL_PPM};
    }
}

void recur_densely(struct draft *d, size_t step, bool may_aim, struct rng *rng)
{
    struct step *s = &d->s.steps[step];
    struct action *a = &s->action;
    struct trigger *g = &s->trigger;
    int64_t election_ns = scenario_election_timeouts(&d->s).high;
    int64_t most_ns = ONE_OF(rng, 1, 1, 1, 2, 4) * election_ns;
    if (a->kind == ACTION_CTL) {
        vary_patience(d, &a->ctl);
    }
    if (a->kind != ACTION_CTL && action_end_of(a) != ENDS_AT_ONCE) {
        int64_t length_ns = s->duration.present ? s->duration.high : 0;
        length_ns = MAX(length_ns, ONE_OF(rng, 0, 1, 3) * election_ns);
        length_ns = MIN(length_ns, 4 * election_ns) / (10 * MS_NS) * (10 * MS_NS) + 10 * MS_NS;
        s->duration = (struct range){.present = true, .low = length_ns / 2, .high = length_ns};
        most_ns = 2 * (length_ns + most_ns);
    }
    if (!action_names_instances(a) && rng_below(rng, 4) == 0) {
        hit_role(d, a, rng);
    }
    if (!action_names_instances(a) && rng_below(rng, 8) == 0) {
        narrow(d, a, rng);
    }
    if (may_aim && g->kind == TRIGGER_WHEN && rng_below(rng, 2) == 0) {
        *g = (struct trigger){.kind = TRIGGER_WHEN, .when_text = g->when_text, .each = true};
    } else if (may_aim && rng_below(rng, 5) == 0) {
        *g = draw_protocol_aim(d, a, rng);
    } else {
        *g = (struct trigger){.kind = TRIGGER_EVERY,
                              .every = {.present = true, .low = most_ns / 2, .high = most_ns}};
    }
}

/* Has a step with a time follow an earlier step of its round instead. That is no command if there
 * is another one, because a command may take seconds to finish. */
static void follow_earlier(struct draft *d, size_t step, size_t first)
{
    struct step *steps = d->s.steps;
    size_t anchor = first;
    for (size_t i = first; i < step; i++) {
        bool fits = d->fired_ns[i] != REMOVED && d->fired_ns[i] <= d->fired_ns[step];
        anchor = fits && steps[i].action.kind != ACTION_CTL ? i : anchor;
    }
    int64_t wait_ns = d->fired_ns[step] > d->fired_ns[anchor] && d->fired_ns[step] < INT64_MAX
                          ? d->fired_ns[step] - d->fired_ns[anchor]
                          : 0;
    wait_ns -= wait_ns > 10 * MS_NS ? wait_ns % MS_NS : 0;
    steps[step].trigger = (struct trigger){
        .kind = TRIGGER_AFTER, .point = {.kind = POINT_STEP, .step = anchor, .offset_ns = wait_ns}};
}

void recur_all(struct draft *d, int64_t pause_ns)
{
    size_t first = SIZE_MAX;
    int64_t length_ns = 0;
    for (size_t i = 0; i < d->s.step_count; i++) {
        struct trigger *g = &d->s.steps[i].trigger;
        if (d->fired_ns[i] == REMOVED) {
            continue;
        }
        first = first == SIZE_MAX ? i : first;
        if (d->fired_ns[i] < INT64_MAX && d->fired_ns[i] - d->fired_ns[first] > length_ns) {
            length_ns = d->fired_ns[i] - d->fired_ns[first];
        }
        if (i == first) {
            *g = (struct trigger){.kind = TRIGGER_AT, .point.offset_ns = pause_ns};
        } else if (g->kind == TRIGGER_WHEN) {
            g->dated = g->each = false;
            g->within_ns = 2 * SEC_NS;
        } else if (g->kind != TRIGGER_AFTER || d->fired_ns[g->point.step] == REMOVED) {
            follow_earlier(d, i, first);
        }
    }
    int64_t rounds = d->s.until_ns / (pause_ns + length_ns + 1) + 1;
    d->rounds = rounds < 2 ? 2 : rounds < ROUNDS_MAX ? (size_t)rounds : ROUNDS_MAX;
}

void recur_requests(struct draft *d, size_t group, uint64_t rate)
{
    struct load_spec *load = &d->s.loads[group];
    if (load->recorded) {
        memset(load->mix, 0, sizeof(load->mix));
        load->mix[LOAD_OP_PUT] = load->request_count == 0 ? 1 : 0;
        load->value_min = load->value_max = 0;
    }
    for (size_t i = 0; i < load->request_count; i++) {
        const struct load_request *r = &load->requests[i];
        load->mix[r->op] = 1;
        load->value_max = r->bytes > load->value_max ? r->bytes : load->value_max;
        load->value_min = load->value_max;
    }
    load->recorded = false;
    load->request_count = 0;
    load->rate = rate;
    load->rate_ns = SEC_NS;
    load->open = true;
}

void recur_all_requests(struct draft *d, uint64_t factor)
{
    for (size_t i = 0; i < d->s.load_count; i++) {
        const struct load_spec *load = &d->s.loads[i];
        size_t count = load->request_count;
        if (!load->recorded || load->hold != HOLD_NOTHING) {
            continue;
        }
        int64_t span_ns = count > 2 ? load->requests[count - 1].at_ns - load->requests[0].at_ns : 0;
        uint64_t rate = span_ns > 0 ? count * SEC_NS / (uint64_t)span_ns + 1 : RATE_USUAL;
        recur_requests(d, i, MIN(factor * rate, RATE_MAX));
    }
}
