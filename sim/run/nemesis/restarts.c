/* Restarts that show what members have on their disks. A member that keeps running never reads what
 * it has written, so a mistake in that, or damage, would go unnoticed. */
#include "impl.h"

#include "base/duration.h"

#define DOWN_MAX_NS (200 * MS_NS)

/* True if the scenario has faults of this kind, even if the focus has left them out. */
static bool is_allowed(const struct nemesis *nemesis, enum nemesis_kind kind)
{
    return nemesis->scenario->focused && (nemesis->given_kinds & bit(kind)) != 0;
}

static void restart(struct nemesis *nemesis, enum nemesis_kind kind, uint64_t set, size_t after,
                    int64_t delay_ns)
{
    size_t index;
    struct step *step = nemesis_step(
        nemesis, kind, kind == NEMESIS_CRASH ? ACTION_CRASH : ACTION_POWER_OFF, &index);
    step->duration = (struct range){.present = true, .low = 10 * MS_NS, .high = DOWN_MAX_NS};
    nemesis_name_all(nemesis, &step->action.who, set);
    nemesis_after(nemesis, index, after, delay_ns);
}

void restart_after_disk_fault(struct nemesis *nemesis, size_t member, size_t step)
{
    enum nemesis_kind kind = rng_chance(&nemesis->rng, 500000) ? NEMESIS_CRASH : NEMESIS_POWER_OFF;
    if (is_allowed(nemesis, kind) && rng_chance(&nemesis->rng, 500000)) {
        restart(nemesis, kind, bit(member), step, rng_range(&nemesis->rng, 1, 500) * MS_NS);
    }
}

bool draw_restart_of_all(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    if (!is_allowed(nemesis, NEMESIS_POWER_OFF)) {
        return false;
    }
    nemesis->restart_ns = s->until_ns / 100 * rng_range(rng, 50, 90);
    return true;
}

static void on_restart(struct engine_event *event)
{
    struct nemesis *nemesis = container_of(event, struct nemesis, restart);
    uint64_t running = journal_running(nemesis->journal);
    if (nemesis->journal->phase == RUN_TIMELINE && running != 0 && !nemesis->older &&
        nemesis_has_room(nemesis)) {
        restart(nemesis, NEMESIS_POWER_OFF, running, SIZE_MAX, 0);
    }
}

void restarts_begin(struct nemesis *nemesis)
{
    if (nemesis->restart_ns > 0) {
        nemesis->restart.run = on_restart;
        nemesis->restart.kind = ENGINE_STEP;
        engine_set(nemesis->journal->engine, &nemesis->restart,
                   journal_now(nemesis->journal) + nemesis->restart_ns);
    }
}
