/* Restarts that show what members have on their disks. A member that keeps running never reads what
 * it has written, so a mistake in that, or damage, would go unnoticed. */
#include "impl.h"

#include "base/duration.h"

#define DOWN_MAX_NS (200 * MS_NS)

void restart_members(struct nemesis *nemesis, enum action_kind how, uint64_t set, size_t after,
                     int64_t delay_ns)
{
    size_t index;
    struct step *step = nemesis_step(
        nemesis, how == ACTION_POWER_OFF ? NEMESIS_POWER_OFF : NEMESIS_CRASH, how, &index);
    step->duration = (struct range){.present = true, .low = 10 * MS_NS, .high = DOWN_MAX_NS};
    nemesis_name_all(nemesis, &step->action.who, set);
    nemesis_after(nemesis, index, after, delay_ns);
}

void restart_after_disk_fault(struct nemesis *nemesis, size_t member, size_t step)
{
    enum nemesis_kind kind = rng_chance(&nemesis->rng, 500000) ? NEMESIS_CRASH : NEMESIS_POWER_OFF;
    if (nemesis_allows(nemesis, kind) && rng_chance(&nemesis->rng, 500000)) {
        restart_members(nemesis, kind == NEMESIS_CRASH ? ACTION_CRASH : ACTION_POWER_OFF,
                        bit(member), step, rng_range(&nemesis->rng, 1, 500) * MS_NS);
    }
}

bool draw_restart_of_all(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    if (!nemesis_allows(nemesis, NEMESIS_POWER_OFF)) {
        return false;
    }
    nemesis->restart_ns = s->until_ns / 100 * rng_range(rng, 50, 90);
    return true;
}

bool draw_stop_of_leader(struct nemesis *nemesis, struct rng *rng, struct scenario *s)
{
    if (!nemesis_allows(nemesis, NEMESIS_CRASH)) {
        return false;
    }
    nemesis->stop_ns = s->until_ns / 100 * rng_range(rng, 20, 80);
    return true;
}

static bool may_restart(const struct nemesis *nemesis)
{
    return nemesis->journal->phase == RUN_TIMELINE && !nemesis->older && nemesis_has_room(nemesis);
}

static void on_restart(struct engine_event *event)
{
    struct nemesis *nemesis = container_of(event, struct nemesis, restart);
    uint64_t running = journal_running(nemesis->journal);
    if (may_restart(nemesis) && running != 0) {
        restart_members(nemesis, ACTION_POWER_OFF, running, SIZE_MAX, 0);
    }
}

static void on_stop(struct engine_event *event)
{
    struct nemesis *nemesis = container_of(event, struct nemesis, stop);
    size_t leader = journal_leader(nemesis->journal);
    if (may_restart(nemesis) && leader != SIZE_MAX) {
        restart_members(nemesis, ACTION_STOP, bit(leader), SIZE_MAX, 0);
    }
}

static void plan(struct nemesis *nemesis, struct engine_event *event, int64_t delay_ns,
                 void (*run)(struct engine_event *event))
{
    if (delay_ns > 0) {
        event->run = run;
        event->kind = ENGINE_STEP;
        engine_set(nemesis->journal->engine, event, journal_now(nemesis->journal) + delay_ns);
    }
}

void restarts_begin(struct nemesis *nemesis)
{
    plan(nemesis, &nemesis->restart, nemesis->restart_ns, on_restart);
    plan(nemesis, &nemesis->stop, nemesis->stop_ns, on_stop);
}
