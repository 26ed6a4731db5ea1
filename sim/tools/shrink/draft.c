/* A copy of a scenario that can be changed, and the file that it becomes. */
#include <string.h>

#include "impl.h"
#include "target/target.h"

void *draft_dup(struct draft *d, const void *items, size_t count, size_t size)
{
    void *copy = mem_zalloc(d->mem, count + 1, size);
    if (count > 0) {
        memcpy(copy, items, count * size);
    }
    return copy;
}

void draft_copy(struct draft *d, const struct draft *from)
{
    struct scenario *s = &d->s;
    *d = *from;
    d->pool = mem_pool_new(DRAFT_MEMORY_MAX, -1);
    d->mem = mem_pool_mem(d->pool);
    s->steps = draft_dup(d, s->steps, s->step_count, sizeof(s->steps[0]));
    for (size_t i = 0; i < s->step_count; i++) {
        struct ctl_action *ctl = &s->steps[i].action.ctl;
        if (ctl->call_count > 0) {
            ctl->calls = draft_dup(d, ctl->calls, ctl->call_count, sizeof(ctl->calls[0]));
        }
    }
    s->members = draft_dup(d, s->members, s->member_count, sizeof(s->members[0]));
    s->loads = draft_dup(d, s->loads, s->load_count, sizeof(s->loads[0]));
    for (size_t i = 0; i < s->load_count; i++) {
        struct load_spec *load = &s->loads[i];
        load->requests =
            draft_dup(d, load->requests, load->request_count, sizeof(load->requests[0]));
    }
    d->fired_ns = draft_dup(d, d->fired_ns, s->step_count, sizeof(d->fired_ns[0]));
}

void draft_init(struct draft *d, const struct best *best)
{
    draft_copy(d, &(struct draft){.s = *best->s,
                                  .target = best->target,
                                  .fired_ns = best->fired_ns,
                                  .control_ns = best->s->control ? best->s->until_ns : 0,
                                  .rounds = 1});
}

void draft_fini(struct draft *d)
{
    mem_pool_free(d->pool);
}

size_t draft_steps(const struct draft *d)
{
    size_t steps = 0;
    for (size_t i = 0; i < d->s.step_count; i++) {
        steps += d->fired_ns[i] != REMOVED ? 1 : 0;
    }
    return steps;
}

/* Copies a file, and makes its steps those of a `repeat`. In a round no step can have a time, so
 * one that has it waits this long after the step above. */
static void add_rounds(struct slice file, size_t rounds, struct buf *out)
{
    static const char timed[] = "  - {at: ";
    bool inside = false;
    while (file.len > 0) {
        struct slice line = slice_cut(&file, '\n');
        inside = inside && line.len > 0 && line.ptr[0] == ' ';
        buf_add_str(out, inside ? "      " : "");
        if (inside && line.len >= strlen(timed) && memcmp(line.ptr, timed, strlen(timed)) == 0) {
            buf_add_str(out, "  - {after: ");
            line = slice_of(line.ptr + strlen(timed), line.len - strlen(timed));
        }
        buf_add_slice(out, line);
        buf_add_u8(out, '\n');
        if (slice_eq(line, slice_str("timeline:"))) {
            buf_printf(out, "  - repeat:\n      times: %zu\n      steps:\n", rounds);
            inside = true;
        }
    }
}

void draft_write(const struct draft *d, struct buf *out)
{
    struct buf once = {.mem = out->mem};
    struct scenario s = d->s;
    s.until_ns = d->control_ns > 0 ? d->control_ns : s.until_ns;
    s.reach_count = 0; /* they are about the whole run; a result gets a witness of its own */
    s.leader_given &= target_can(d->target, HAS_ETCD_API); /* a driver cannot move the leader */
    scenario_write(&s, d->fired_ns, d->rounds > 1 ? &once : out);
    add_rounds(buf_slice(&once), d->rounds, out);
    buf_fini(&once);
}

struct scenario *draft_read(const struct draft *d, struct mem *mem)
{
    struct scenario *s = NULL;
    struct buf text = {.mem = mem};
    struct buf mistakes = {.mem = mem};
    size_t wrong = 0;
    draft_write(d, &text);
    int err = scenario_parse(buf_slice(&text), DRAFT_PATH, &s, &mistakes, &wrong);
    if (err == 0 && !target_can(d->target, HAS_ETCD_API) &&
        target_refusals(d->target, s, &mistakes).count > 0) {
        scenario_free(s);
        s = NULL;
    }
    buf_fini(&text);
    buf_fini(&mistakes);
    return err == 0 ? s : NULL;
}
