/* Changes of times: shorter waits and faults, round numbers, and steps that
 * follow each other. */
#include "base/duration.h"
#include "impl.h"

#define GAP_LEAST_NS (100 * MS_NS)

static const int64_t units_ns[] = {SEC_NS, 100 * MS_NS, 10 * MS_NS, MS_NS};
#define UNITS (sizeof(units_ns) / sizeof(units_ns[0]))

/* Returns the time of the first step or request after after_ns; `until` if there is none. */
static int64_t next_time(const struct best *best, int64_t after_ns)
{
    int64_t next = best->s->until_ns;
    for (size_t i = 0; i < best->s->step_count; i++) {
        int64_t at = best->fired_ns[i];
        next = at > after_ns && at < next ? at : next;
    }
    for (size_t i = 0; i < best->s->load_count; i++) {
        const struct load_spec *load = &best->s->loads[i];
        for (size_t k = 0; k < load->request_count; k++) {
            int64_t at = load->requests[k].at_ns;
            next = at > after_ns && at < next ? at : next;
        }
    }
    return next;
}

/* Halves the time before next_ns in which no step or request happens. Returns true if the run still
 * fails in the same way. */
static bool shorten_wait(struct shrinking *sh, int64_t next_ns, int64_t gap_ns)
{
    struct draft d;
    draft_init(&d, &sh->best);
    bool shorter =
        draft_shift(&d, next_ns, gap_ns / 2 / MS_NS * MS_NS) && attempt(sh, &d, sh->shrink->seeds);
    draft_fini(&d);
    return shorter;
}

/* Tries to change the time of one step, with one unit after the other, until a changed run still
 * fails in the same way. */
static void try_units(struct shrinking *sh, size_t step, bool reverse,
                      bool (*change)(struct draft *d, size_t step, int64_t unit_ns))
{
    bool done = false;
    for (size_t i = 0; i < UNITS && !done && step < sh->best.s->step_count; i++) {
        struct draft d;
        draft_init(&d, &sh->best);
        done = change(&d, step, units_ns[reverse ? UNITS - 1 - i : i]) && attempt(sh, &d, 1);
        draft_fini(&d);
    }
}

void times_shorten(struct shrinking *sh)
{
    for (int64_t at = 0; at < sh->best.s->until_ns && !is_over(sh);) {
        int64_t next = next_time(&sh->best, at);
        while (next - at > GAP_LEAST_NS && shorten_wait(sh, next, next - at)) {
            next = next_time(&sh->best, at);
        }
        at = next;
    }
    for (size_t i = 0; i < sh->best.s->step_count; i++) {
        try_units(sh, i, false, draft_round);
        try_units(sh, i, true, draft_shorten);
    }
}

void times_anchor(struct shrinking *sh)
{
    static bool (*const changes[])(struct draft * d, size_t step) = {draft_hasten, draft_follow};
    for (size_t i = 0; i < sh->best.s->step_count; i++) {
        for (size_t k = 0; k < 2 && i < sh->best.s->step_count; k++) {
            struct draft d;
            draft_init(&d, &sh->best);
            if (changes[k](&d, i)) {
                attempt(sh, &d, 1);
            }
            draft_fini(&d);
        }
    }
}
