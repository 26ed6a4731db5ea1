/* Faults of clocks and processors. Each member has one drift and one offset, those of the step that
 * fired last. */
#include "run.h"

static void set_offset(struct run *run, const struct member *m, int64_t offset_ns)
{
    struct note *note = &run->notes[m->index];
    machine_change_clock(m->host, CLOCK_WALL_JUMP, offset_ns - note->wall_offset_ns);
    note->wall_offset_ns = offset_ns;
}

static void set_clock(struct run *run, struct member *m, const struct clock_action *clock)
{
    if (clock->has_offset) {
        set_offset(run, m, clock->offset_ns);
    }
    if (clock->has_drift) {
        machine_change_clock(m->host, CLOCK_DRIFT, clock->drift_ppm);
    }
    if (clock->jump_ns != 0) {
        machine_change_clock(m->host, CLOCK_WALL_JUMP, clock->jump_ns);
    }
    if (clock->forward_ns != 0) {
        machine_change_clock(m->host, CLOCK_FORWARD, clock->forward_ns);
    }
}

static void tell_oracle(struct run *run)
{
    run->cluster.changed = true;
    run->changed = true;
}

void machine_begin(struct run *run, size_t index)
{
    const struct action *a = &run->s->steps[index].action;
    if (a->kind == ACTION_CLOCK && a->clock.forward_ns > 0) {
        /* A jump of a monotonic clock can depose a leader, so the oracle's bound begins again. */
        run->clock_jumps = true;
        foresee(run);
        run->clock_jumps = false;
        *PUSH(run, run->jumps) =
            (struct clock_jump){run_now(run), a->clock.forward_ns, run->steps[index].victims};
    }
    for (size_t i = 0; i < run->member_count; i++) {
        struct member *m = &run->members[i];
        if ((run->steps[index].victims & UINT64_C(1) << i) == 0 || m->host == NULL) {
            continue;
        }
        if (a->kind == ACTION_CPU) {
            machine_slow_cpu(m->host, a->cpu_slow_ns);
            run->notes[i].cpu_slow_ns = a->cpu_slow_ns;
        } else {
            set_clock(run, m, &a->clock);
            if (a->clock.forward_ns > 0) {
                present_jumped(run, i);
            }
        }
    }
    tell_oracle(run);
}

void machine_end(struct run *run, size_t index)
{
    const struct action *a = &run->s->steps[index].action;
    for (size_t i = 0; i < run->member_count; i++) {
        struct member *m = &run->members[i];
        if ((run->steps[index].victims & UINT64_C(1) << i) == 0 || m->host == NULL) {
            continue;
        }
        if (a->kind == ACTION_CPU) {
            machine_slow_cpu(m->host, CPU_NORMAL);
            run->notes[i].cpu_slow_ns = 0;
        }
        if (a->clock.has_offset) {
            set_offset(run, m, 0);
        }
        if (a->clock.has_drift) {
            machine_change_clock(m->host, CLOCK_DRIFT, 0);
        }
    }
    tell_oracle(run);
}
