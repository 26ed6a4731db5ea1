/* Changes that give a failure many chances in one run: steps and requests happen again and again.
 */
#include <string.h>

#include "base/duration.h"
#include "impl.h"

#define ROUNDS_MAX 100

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
    load->open = true;
}
