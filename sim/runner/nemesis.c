#include "nemesis.h"

#include "base/assert.h"
#include "base/duration.h"

#define STEPS_SPARE   16 /* maximum number of steps that one fault adds */
#define AIMED_PPM     750000
#define STRUCK_PPM    300000 /* chance that an aimed fault begins at an event that fits its aim */
#define RESTART_PPM   300000 /* share of the removed members that are started again */
#define PER_CENT_PPM  10000
#define FAULT_COUNT   4 /* maximum number of requests that `fail`, `flip` and `misdirect` affect */
#define MISFORTUNE_NS (5 * MS_NS)

static uint64_t bit(size_t i)
{
    return UINT64_C(1) << i;
}

struct step *nemesis_step(struct run *run, enum nemesis_kind kind, enum action_kind action,
                          size_t *index)
{
    struct scenario *s = run->nemesis->scenario;
    const struct nemesis_spec *spec = &s->nemesis[kind];
    ASSERT(s->step_count < run->nemesis->step_limit);
    *index = s->step_count++;
    struct step *step = &s->steps[*index];
    *step =
        (struct step){.at = spec->at, .drawn = true, .action = {.kind = action, .at = spec->at}};
    step_init(run, *index);
    return step;
}

void nemesis_after(struct run *run, size_t index, size_t after, int64_t delay_ns)
{
    struct trigger *trigger = &run->nemesis->scenario->steps[index].trigger;
    if (after != SIZE_MAX) {
        trigger->kind = TRIGGER_AFTER;
        trigger->point = (struct point){.kind = POINT_STEP, .step = after, .offset_ns = delay_ns};
        return;
    }
    /* The step fires one nanosecond later, when no other event is due. So it has the same place in
     * the order of events if the run is recorded and repeated from the recorded time. */
    int64_t at = run_now(run) + delay_ns + 1;
    trigger->kind = TRIGGER_AT;
    trigger->point = (struct point){.kind = POINT_ABSOLUTE, .offset_ns = run_time(run, at)};
    engine_set(run->engine, &run->steps[index].trigger, at);
}

void nemesis_name(struct run *run, struct who_list *list, size_t member)
{
    list->items = mem_resize(run->mem, list->items, (list->count + 1) * sizeof(list->items[0]));
    list->items[list->count++] = (struct who){.kind = WHO_MEMBER, .member = member};
}

void nemesis_name_all(struct run *run, struct who_list *list, uint64_t set)
{
    for (size_t i = 0; i < run->member_count; i++) {
        if ((set & bit(i)) != 0) {
            nemesis_name(run, list, i);
        }
    }
}

size_t nemesis_pick(struct run *run, uint64_t set)
{
    uint64_t nth = rng_below(&run->nemesis->rng, (uint64_t)__builtin_popcountll(set));
    while (nth-- > 0) {
        set &= set - 1;
    }
    return (size_t)__builtin_ctzll(set);
}

size_t nemesis_victim(struct run *run, const struct attack *attack)
{
    uint64_t running = cluster_running(&run->cluster);
    size_t leader = cluster_leader(&run->cluster);
    bool leads = rng_chance(&run->nemesis->rng, 333333);
    size_t victim = nemesis_pick(run, running);
    if (attack->victim != SIZE_MAX && run->members[attack->victim].running) {
        return attack->victim;
    }
    return leads && leader != SIZE_MAX ? leader : victim;
}

/* Returns a random share between 0 and `worst`, in whole per cents if `worst` is more than one per
 * cent. */
static uint32_t draw_share(struct rng *rng, uint32_t worst)
{
    uint32_t share = (uint32_t)rng_range(rng, 0, worst);
    return worst > PER_CENT_PPM ? share / PER_CENT_PPM * PER_CENT_PPM : share;
}

static void attack_links(struct run *run)
{
    const struct nemesis_spec *spec = &run->s->nemesis[NEMESIS_LINK];
    struct rng *rng = &run->nemesis->rng;
    const struct net_fault *worst = &spec->worst;
    uint64_t running = cluster_running(&run->cluster);
    bool everywhere = rng_chance(rng, 500000);
    size_t victim = nemesis_pick(run, running);
    size_t index;
    struct step *step = nemesis_step(run, NEMESIS_LINK, ACTION_LINK, &index);
    struct action *a = &step->action;
    struct net_fault *fault = &a->link.fault;
    step->duration = spec->duration;
    a->link.clients = spec->clients && rng_chance(rng, 500000);
    a->group_count = 2;
    a->groups = mem_zalloc(run->mem, 2, sizeof(a->groups[0]));
    nemesis_name_all(run, &a->groups[0], everywhere ? running : bit(victim));
    nemesis_name_all(run, &a->groups[1], a->link.clients && !everywhere ? bit(victim) : running);
    a->link.both = !everywhere && rng_chance(rng, 500000);
    fault->loss_ppm = draw_share(rng, worst->loss_ppm);
    fault->duplicate_ppm = draw_share(rng, worst->duplicate_ppm);
    fault->reorder_ppm = draw_share(rng, worst->reorder_ppm);
    fault->reset_ppm = draw_share(rng, worst->reset_ppm);
    fault->hang = worst->hang && rng_chance(rng, 200000);
    a->link.reset_now = spec->resets && rng_chance(rng, 500000);
    fault->delay_min_ns = worst->delay_min_ns;
    fault->delay_max_ns = rng_range(rng, worst->delay_min_ns, worst->delay_max_ns) / MS_NS * MS_NS;
    fault->delay_max_ns =
        fault->delay_max_ns < fault->delay_min_ns ? fault->delay_min_ns : fault->delay_max_ns;
    if (worst->bytes_per_second != 0) {
        fault->bytes_per_second = worst->bytes_per_second * (uint64_t)rng_range(rng, 1, 10);
    }
    nemesis_after(run, index, SIZE_MAX, 0);
}

/* Returns the running members whose disks may have this fault within the disk budget. */
static uint64_t disks_to_harm(struct run *run, enum disk_fault_kind kind)
{
    uint64_t set = cluster_running(&run->cluster);
    for (size_t i = 0; i < run->member_count && disk_fault_is_silent(kind); i++) {
        bool can = run->s->unbounded || cluster_can_lose(&run->cluster, i, NULL);
        set &= can ? UINT64_MAX : ~bit(i);
    }
    return set;
}

static struct disk_fault draw_disk_fault(struct rng *rng, enum disk_fault_kind kind)
{
    static const enum disk_op ops[] = {DISK_WRITE, DISK_SYNC, DISK_READ, DISK_RENAME};
    struct disk_fault fault = {.kind = kind,
                               .count = DISK_FOR_EVER,
                               .err = ERR_IO,
                               .offset = DISK_ANYWHERE,
                               .below = DISK_ANYWHERE};
    uint64_t few = 1 + rng_below(rng, FAULT_COUNT);
    switch (kind) {
    case DISK_FAULT_SLOW:
        fault.low_ns = MS_NS;
        fault.high_ns = rng_range(rng, 10, 500) * MS_NS;
        break;
    case DISK_FAULT_FAIL:
        fault.op = ops[rng_below(rng, sizeof(ops) / sizeof(ops[0]))];
        fault.count = 1;
        break;
    case DISK_FAULT_CORRUPT: fault.bytes = few; break;
    case DISK_FAULT_FLIP:
        fault.bytes = few;
        fault.count = 1;
        break;
    case DISK_FAULT_MISDIRECT: fault.count = 1; break;
    default: break;
    }
    return fault;
}

static void attack_disk(struct run *run)
{
    const struct nemesis_spec *spec = &run->s->nemesis[NEMESIS_DISK];
    enum disk_fault_kind kind = (enum disk_fault_kind)nemesis_pick(run, spec->variants);
    uint64_t set = disks_to_harm(run, kind);
    size_t index;
    if (set == 0) {
        return;
    }
    struct step *step = nemesis_step(run, NEMESIS_DISK, ACTION_DISK, &index);
    step->duration = spec->duration;
    nemesis_name(run, &step->action.who, nemesis_pick(run, set));
    step->action.disk.faults[kind] = (struct disk_fault_spec){
        .present = true, .at = spec->at, .fault = draw_disk_fault(&run->nemesis->rng, kind)};
    if (kind == DISK_FAULT_FAIL && run_is_real(run)) {
        step->action.disk.faults[kind].fault.op = DISK_SYNC;
    }
    nemesis_after(run, index, SIZE_MAX, 0);
}

static bool has_room(const struct run *run)
{
    return run->s->step_count + STEPS_SPARE <= run->nemesis->step_limit;
}

/* Begins a fault of this kind, unless no member runs or the scenario has no room for more steps. */
static void begin(struct run *run, struct attack *attack)
{
    if (cluster_running(&run->cluster) == 0 || !has_room(run)) {
        return;
    }
    switch (attack->kind) {
    case NEMESIS_CRASH:
    case NEMESIS_POWER_OFF:
    case NEMESIS_PAUSE: attack_members(run, attack); break;
    case NEMESIS_PARTITION: attack_connections(run, attack); break;
    case NEMESIS_LINK: attack_links(run); break;
    case NEMESIS_DISK: attack_disk(run); break;
    case NEMESIS_MEMBERSHIP: change_draw(run); break;
    case NEMESIS_CLOCK: attack_clock(run, attack); break;
    case NEMESIS_CPU: attack_cpu(run, attack); break;
    case NEMESIS_COMMANDS: command_draw(run); break;
    case NEMESIS_KINDS: UNREACHABLE();
    }
}

static void set_due(struct attack *attack)
{
    struct run *run = attack->run;
    int64_t mean = run->s->nemesis[attack->kind].mean_ns;
    engine_set(run->engine, &attack->due,
               run_now(run) + 1 + rng_range(&run->nemesis->rng, 0, 2 * mean));
}

static void on_due(struct engine_event *event)
{
    struct attack *attack = container_of(event, struct attack, due);
    struct run *run = attack->run;
    uint32_t aims = run->s->nemesis[attack->kind].aims;
    if (run->phase != RUN_TIMELINE) {
        return;
    }
    set_due(attack);
    attack->victim = SIZE_MAX;
    if (aims != 0 && rng_chance(&run->nemesis->rng, AIMED_PPM)) {
        attack->aim = (int)nemesis_pick(run, aims);
    } else {
        attack->aim = -1;
        begin(run, attack);
    }
}

static void on_hit(struct engine_event *event)
{
    struct attack *attack = container_of(event, struct attack, hit);
    struct run *run = attack->run;
    size_t first = run->s->step_count;
    if (run->phase != RUN_TIMELINE) {
        return;
    }
    begin(run, attack);
    for (size_t i = first; i < run->s->step_count; i++) {
        run->steps[i].cue = attack->cue;
    }
}

void nemesis_begin(struct run *run)
{
    struct nemesis *nemesis = run->nemesis;
    nemesis->rng = engine_rng(run->engine, "nemesis", 0);
    nemesis->change = SIZE_MAX;
    nemesis->disable = SIZE_MAX;
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        struct attack *attack = &nemesis->attacks[i];
        *attack = (struct attack){
            .run = run, .kind = (enum nemesis_kind)i, .aim = -1, .victim = SIZE_MAX};
        attack->due.run = on_due;
        attack->due.kind = ENGINE_STEP;
        attack->hit.run = on_hit;
        attack->hit.kind = ENGINE_STEP;
        if (run->s->nemesis[i].mean_ns != 0) {
            set_due(attack);
        }
    }
    learners_draw(run);
}

/* Returns the event at which a fault is aimed. An election is one of the cluster, so the elections
 * of the other members count as earlier ones. */
static struct cue cue_of(const struct run *run, const struct member *m, enum nemesis_aim event)
{
    struct cue cue = {
        .present = true, .event = event, .member = m->index, .event_ns = run_now(run)};
    for (size_t i = 0; i < run->member_count; i++) {
        int64_t last = run->notes[i].event_ns[event];
        bool counts = i == m->index || event == AIM_ELECTION;
        cue.before_ns = counts && last > cue.before_ns ? last : cue.before_ns;
    }
    return cue;
}

void nemesis_observed(struct run *run, const struct member *m, enum nemesis_aim event)
{
    struct rng *rng = &run->nemesis->rng;
    if (run->phase != RUN_TIMELINE) {
        return;
    }
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        struct attack *attack = &run->nemesis->attacks[i];
        if (attack->aim == (int)event && rng_chance(rng, STRUCK_PPM)) {
            bool at_once = rng_chance(rng, 500000);
            attack->aim = -1;
            attack->victim = m->index;
            attack->cue = cue_of(run, m, event);
            engine_set(run->engine, &attack->hit,
                       run_now(run) + (at_once ? 0 : rng_range(rng, 0, MISFORTUNE_NS)));
        }
    }
}

void nemesis_ended(struct run *run, struct member *m)
{
    struct rng *rng = &run->nemesis->rng;
    bool belongs = config_has(&run->cluster.newest, m->id);
    bool again = rng_chance(rng, RESTART_PPM);
    int64_t delay_ns = rng_range(rng, 300, 3000) * MS_NS;
    size_t index;
    if (m->added && !m->ever_booted && !m->wiped) {
        member_take_refusal(m);
    }
    if (run->phase == RUN_SETTLING && (run->settle.set & bit(m->index)) != 0) {
        m->start_ns = run_now(run) + 300 * MS_NS;
    }
    if (run->s->from.given || run->phase != RUN_TIMELINE || !(belongs || again) || !has_room(run)) {
        return;
    }
    struct step *step = nemesis_step(run, NEMESIS_MEMBERSHIP, ACTION_START, &index);
    /* The other members refuse a member whose directory is not its own or has lost its data. */
    bool useless = (m->wiped && m->added) || member_has_old_data(m);
    step->action.dir = useless ? DIR_EMPTY : DIR_OWN;
    nemesis_name(run, &step->action.who, m->index);
    nemesis_after(run, index, SIZE_MAX, delay_ns);
}
