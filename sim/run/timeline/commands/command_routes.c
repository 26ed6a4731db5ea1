/* `ctl-via` keeps the commands of a scenario out of the faults that later steps add to it. A write
 * that the scenario's checks count on then still happens, if only later. */
#include "commands_impl.h"
#include "steps/steps_impl.h"

#include "base/duration.h"
#include "base/macros.h"

/* Between the commands that have waited, so that they take effect in their order. */
#define SPACING_NS (50 * MS_NS)

static uint64_t own_members(const struct timeline *t, size_t index)
{
    const struct ctl_action *ctl = &t->s->steps[index].action.ctl;
    return ctl->via.count > 0 ? whos_resolve(t, &ctl->via) : ctl_default_members(t);
}

static bool is_in_force(const struct timeline *t, size_t route)
{
    return t->s->steps[route].action.kind == ACTION_CTL_VIA && engine_is_set(&t->steps[route].undo);
}

uint64_t command_members(const struct timeline *t, size_t index)
{
    uint64_t members = own_members(t, index);
    for (size_t i = index + 1; i < t->s->step_count; i++) {
        if (is_in_force(t, i)) {
            members &= whos_resolve(t, &t->s->steps[i].action.ctl.via);
        }
    }
    return members;
}

bool command_defer(struct timeline *t, size_t index)
{
    struct step_state *st = &t->steps[index];
    const bool has_waited = st->is_deferred;
    st->is_deferred = false;
    if (t->s->steps[index].action.kind != ACTION_CTL) {
        return false;
    }
    for (size_t i = index + 1; i < t->s->step_count; i++) {
        struct step_state *route = &t->steps[i];
        const bool is_blocked = is_in_force(t, i) && command_members(t, index) == 0;
        const bool has_queue = !is_in_force(t, i) && route->resumed_ns >= journal_now(t->journal) &&
                               route->resumed_ns != 0;
        if (is_blocked || (has_queue && !has_waited)) {
            route->resumed_ns = MAX(route->resumed_ns, route->undo.at_ns) + SPACING_NS;
            engine_set(t->engine, &st->trigger, route->resumed_ns);
            st->is_deferred = true;
            return true;
        }
    }
    return false;
}

bool command_extends_wait(struct timeline *t, size_t index)
{
    struct step_state *st = &t->steps[index];
    int64_t last_ns = 0; /* when the last of those commands runs, or has run */
    for (size_t i = index + 1; i < t->s->step_count; i++) {
        last_ns = MAX(last_ns, t->steps[i].resumed_ns);
    }
    const int64_t limit_ns = last_ns + t->s->steps[index].trigger.within_ns;
    if (st->record->phase != STEP_WATCHED || last_ns == 0 || limit_ns <= journal_now(t->journal)) {
        return false;
    }
    engine_set(t->engine, &st->late, limit_ns);
    return true;
}
