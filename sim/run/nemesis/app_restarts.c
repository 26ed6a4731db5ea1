/* `restart`: kills instances of applications at random times, and starts them again.
 *
 * A new process reads, watches and registers anew, and so would hide what an earlier fault has done
 * to the old one. The kills therefore get the first half of the time for faults, and the other
 * faults the second half, at twice their rate. Half of the seeds have no kills. */
#include "impl.h"

#include "base/macros.h"

#define SEEDS_PPM 500000

static void set_due(struct nemesis *nemesis)
{
    const int64_t mean_ns = nemesis->scenario->plan.restart.mean_ns;
    nemesis_set_after(nemesis, &nemesis->kill, 1 + rng_range(&nemesis->kill_rng, 0, 2 * mean_ns));
}

static void on_due(struct engine_event *event)
{
    struct nemesis *nemesis = container_of(event, struct nemesis, kill);
    const struct scenario *s = nemesis->scenario;
    const struct nemesis_spec *spec = &s->plan.restart;
    /* The last process starts before the other faults can keep it from doing so. */
    if (nemesis->journal->phase != RUN_TIMELINE || !nemesis_has_room(nemesis) ||
        journal_now(nemesis->journal) + spec->duration.high > nemesis->kills_end_ns) {
        return;
    }
    set_due(nemesis);
    const uint64_t targets =
        spec->instances & targets_killable(nemesis) & instances_running(nemesis->timeline);
    if (targets == 0) {
        return;
    }
    const size_t victim = draw_element(&nemesis->kill_rng, targets);
    size_t index;
    struct step *step = nemesis_step(nemesis, NEMESIS_CRASH, ACTION_CRASH, &index);
    step->at = step->action.at = spec->at;
    step->duration = spec->duration;
    nemesis->app = &s->apps[s->instances[victim].app];
    nemesis_name(nemesis, &step->action.who, victim);
    nemesis_after(nemesis, index, SIZE_MAX, 0);
    targets_release(nemesis, index);
}

void app_restarts_begin(struct nemesis *nemesis)
{
    const struct scenario *s = nemesis->scenario;
    if (s->plan.restart.mean_ns == 0 ||
        (s->plan.restart.instances & targets_killable(nemesis)) == 0) {
        return;
    }
    nemesis->kill_rng = engine_rng(nemesis->journal->engine, "restart", 0);
    if (rng_chance(&nemesis->kill_rng, SEEDS_PPM)) {
        const int64_t now_ns = journal_now(nemesis->journal);
        const int64_t left_ns =
            s->until_ns - s->plan.calm_ns - journal_time(nemesis->journal, now_ns);
        nemesis->kills_end_ns = now_ns + MAX(left_ns, 0) / 2;
        nemesis->kill = (struct engine_event){.run = on_due, .kind = ENGINE_STEP};
        set_due(nemesis);
    }
}
