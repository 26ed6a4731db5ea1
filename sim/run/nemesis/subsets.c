/* `subsets`: swarm testing within `nemesis`. A bug needs a few faults to meet, and often the
 * absence of others, so each seed keeps only some (Groce et al., "Swarm Testing", ISSTA 2012). They
 * are drawn when the timeline begins, so the seeds of a checkpoint differ in them, too. */
#include "impl.h"

#include "base/macros.h"

/* Returns one, two, about half or all of the elements. */
static uint32_t draw_subset(struct rng *rng, uint32_t set)
{
    int64_t all = __builtin_popcount(set);
    return (uint32_t)draw_few(rng, set, (size_t)ONE_OF(rng, 1, 2, all / 2 + 1, all));
}

void subsets_draw(struct nemesis *nemesis)
{
    struct scenario *s = nemesis->scenario;
    struct rng *rng = &nemesis->rng;
    uint64_t given = 0;
    if (!s->plan.subsets) {
        return;
    }
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        given |= s->nemesis[i].mean_ns != 0 ? bit(i) : 0;
    }
    /* A scenario that has membership changes is about them. */
    uint64_t kept = draw_most(rng, given) | (given & bit(NEMESIS_MEMBERSHIP));
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        struct nemesis_spec *spec = &s->nemesis[i];
        spec->mean_ns = (kept & bit(i)) != 0 ? spec->mean_ns * ONE_OF(rng, 1, 2, 2, 4) / 2 : 0;
        spec->variants = i == NEMESIS_MEMBERSHIP ? (uint32_t)draw_most(rng, spec->variants)
                                                 : draw_subset(rng, spec->variants);
        spec->aims = (uint32_t)draw_most(rng, spec->aims);
        spec->worst.messages = (uint32_t)draw_most(rng, spec->worst.messages);
    }
    s->walk.exits = draw_subset(rng, s->walk.exits);
    nemesis->again_ppm = (uint32_t)ONE_OF(rng, 0, 0, 500000);
    nemesis->together_ppm = (uint32_t)ONE_OF(rng, 0, 0, 300000);
}
