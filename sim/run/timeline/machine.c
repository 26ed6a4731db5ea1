/* Faults of clocks and processors. Each member has one drift and one offset, those of the step that
 * fired last. */
#include "impl.h"

void clock_fault_begin(struct machine *host, const struct clock_action *clock, int64_t *offset_ns)
{
    if (clock->has_offset) {
        machine_change_clock(host, CLOCK_WALL_JUMP, clock->offset_ns - *offset_ns);
        *offset_ns = clock->offset_ns;
    }
    if (clock->has_drift) {
        machine_change_clock(host, CLOCK_DRIFT, clock->drift_ppm);
    }
    if (clock->jump_ns != 0) {
        machine_change_clock(host, CLOCK_WALL_JUMP, clock->jump_ns);
    }
    if (clock->forward_ns != 0) {
        machine_change_clock(host, CLOCK_FORWARD, clock->forward_ns);
    }
}

void clock_fault_end(struct machine *host, const struct clock_action *clock, int64_t *offset_ns)
{
    const struct clock_action right = {.has_offset = clock->has_offset,
                                       .has_drift = clock->has_drift};
    clock_fault_begin(host, &right, offset_ns);
}

static void tell_oracle(struct timeline *t)
{
    t->cluster.changed = true;
    t->changed = true;
}

void machine_begin(struct timeline *t, size_t index)
{
    const struct action *a = &t->s->steps[index].action;
    if (a->kind == ACTION_CLOCK && a->clock.forward_ns > 0) {
        cluster_survey(&t->cluster, t->client_host);
        *PUSH(t, t->journal->jumps) = (struct clock_jump){
            journal_now(t->journal), a->clock.forward_ns, t->journal->steps[index].victims};
        t->events->clock_jumped(t->listener, t->journal->steps[index].victims);
    }
    for (size_t i = 0; i < t->member_count; i++) {
        struct member *m = &t->members[i];
        if ((t->journal->steps[index].victims & bit(i)) == 0 || m->host == NULL) {
            continue;
        }
        if (a->kind == ACTION_CPU) {
            machine_slow_cpu(m->host, a->cpu_slow_ns);
            t->journal->members[i].cpu_slow_ns = a->cpu_slow_ns;
        } else {
            clock_fault_begin(m->host, &a->clock, &t->notes[i].wall_offset_ns);
        }
    }
    tell_oracle(t);
}

void machine_end(struct timeline *t, size_t index)
{
    const struct action *a = &t->s->steps[index].action;
    for (size_t i = 0; i < t->member_count; i++) {
        struct member *m = &t->members[i];
        if ((t->journal->steps[index].victims & bit(i)) == 0 || m->host == NULL) {
            continue;
        }
        if (a->kind == ACTION_CPU) {
            machine_slow_cpu(m->host, CPU_NORMAL);
            t->journal->members[i].cpu_slow_ns = 0;
        }
        clock_fault_end(m->host, &a->clock, &t->notes[i].wall_offset_ns);
    }
    tell_oracle(t);
}
