/* When random faults begin and whom they hit; faults of links and disks. */
#include "impl.h"

#include "base/assert.h"
#include "base/duration.h"

#define STEPS_SPARE  16 /* maximum number of steps that one fault adds */
#define AIMED_PPM    750000
#define SPARED_PPM   800000 /* see is_spared */
#define RESTART_PPM  300000 /* share of the removed members that are started again */
#define PER_CENT_PPM 10000
#define FAULT_COUNT  4 /* maximum number of requests that `fail`, `flip` and `misdirect` affect */

struct step *nemesis_step(struct nemesis *nemesis, enum nemesis_kind kind, enum action_kind action,
                          size_t *index)
{
    struct scenario *s = nemesis->scenario;
    const struct nemesis_spec *spec = &s->nemesis[kind];
    ASSERT(s->step_count < nemesis->journal->step_limit);
    *index = s->step_count++;
    struct step *step = &s->steps[*index];
    *step =
        (struct step){.at = spec->at, .drawn = true, .action = {.kind = action, .at = spec->at}};
    step->action.has_random_outcome =
        (action == ACTION_POWER_OFF || action == ACTION_POWER_OFF_AT) &&
        journal_can(nemesis->journal, HAS_VIRTUAL_TIME) &&
        (journal_can(nemesis->journal, RUNS_PROGRAM) || s->instance_count > 0);
    step_init(nemesis->timeline, *index);
    return step;
}

void nemesis_after(struct nemesis *nemesis, size_t index, size_t after, int64_t delay_ns)
{
    struct trigger *trigger = &nemesis->scenario->steps[index].trigger;
    if (after != SIZE_MAX) {
        trigger->kind = TRIGGER_AFTER;
        trigger->point = (struct point){.kind = POINT_STEP, .step = after, .offset_ns = delay_ns};
        return;
    }
    /* The step fires one nanosecond later, when no other event is due. So it has the same place in
     * the order of events if the run is recorded and repeated from the recorded time. */
    int64_t at = journal_now(nemesis->journal) + delay_ns + 1;
    trigger->kind = TRIGGER_AT;
    trigger->point =
        (struct point){.kind = POINT_ABSOLUTE, .offset_ns = journal_time(nemesis->journal, at)};
    engine_set(nemesis->journal->engine, &nemesis->timeline->steps[index].trigger, at);
}

bool nemesis_is_pending(const struct nemesis *nemesis, size_t index)
{
    return index != SIZE_MAX && nemesis->journal->steps[index].phase != STEP_FINISHED;
}

bool nemesis_has_succeeded(const struct nemesis *nemesis, size_t command)
{
    size_t op = command != SIZE_MAX ? nemesis->journal->steps[command].op : SIZE_MAX;
    return op != SIZE_MAX && nemesis->journal->ops.items[op].outcome == LOAD_OK;
}

void nemesis_name(struct nemesis *nemesis, struct who_list *list, size_t member)
{
    list->items = mem_resize(nemesis->mem, list->items, (list->count + 1) * sizeof(list->items[0]));
    list->items[list->count++] =
        (struct who){.kind = nemesis->app != NULL ? WHO_INSTANCE : WHO_MEMBER, .member = member};
}

void nemesis_name_all(struct nemesis *nemesis, struct who_list *list, uint64_t set)
{
    for (; set != 0; set &= set - 1) {
        nemesis_name(nemesis, list, (size_t)__builtin_ctzll(set));
    }
}

size_t nemesis_pick(struct nemesis *nemesis, uint64_t set)
{
    return draw_element(&nemesis->rng, set);
}

static bool is_target_again(struct nemesis *nemesis, uint64_t set)
{
    return nemesis->again_ppm > 0 && (set & bit(nemesis->target)) != 0 &&
           rng_chance(&nemesis->rng, nemesis->again_ppm);
}

size_t nemesis_target(struct nemesis *nemesis, uint64_t set)
{
    if (set == 0) {
        return 0;
    }
    nemesis->target = is_target_again(nemesis, set) ? nemesis->target : nemesis_pick(nemesis, set);
    return nemesis->target;
}

size_t nemesis_victim(struct nemesis *nemesis, const struct attack *attack)
{
    uint64_t running = targets_allowed(nemesis, attack->kind);
    size_t leader = targets_leader(nemesis);
    bool leads =
        rng_chance(&nemesis->rng, 333333) && leader != SIZE_MAX && (running & bit(leader)) != 0;
    size_t victim = running != 0 ? nemesis_pick(nemesis, running) : 0;
    bool aimed = attack->victim != SIZE_MAX && nemesis->journal->members[attack->victim].running;
    /* A command has two members at which a fault can be aimed: the leader, and the one it names. */
    if ((!aimed || attack->cue.event == AIM_COMMAND) && is_target_again(nemesis, running)) {
        return nemesis->target;
    }
    victim = leads ? leader : victim;
    nemesis->target = aimed ? attack->victim : victim;
    return nemesis->target;
}

int64_t nemesis_paced(const struct nemesis *nemesis, int64_t time_ns)
{
    int64_t election_ms = nemesis->journal->oracle.timeouts.election_ns / MS_NS;
    return nemesis->scenario->swarm && election_ms < 1000 ? time_ns / 1000 * election_ms : time_ns;
}

/* Returns a random share between 0 and `worst`, in whole per cents if `worst` is more than one per
 * cent. */
static uint32_t draw_share(struct rng *rng, uint32_t worst)
{
    uint32_t share = (uint32_t)rng_range(rng, 0, worst);
    return worst > PER_CENT_PPM ? share / PER_CENT_PPM * PER_CENT_PPM : share;
}

static bool has_link_effects(const struct nemesis_spec *spec)
{
    const struct net_fault *f = &spec->worst;
    return f->loss_ppm != 0 || f->duplicate_ppm != 0 || f->reorder_ppm != 0 || f->reset_ppm != 0 ||
           f->bytes_per_second != 0 || f->delay_max_ns != 0 || f->hang || spec->resets;
}

/* True if some faults are firewall rules, which drop all packets that they select. */
static bool has_firewall_rules(const struct nemesis_spec *spec)
{
    const struct net_fault *f = &spec->worst;
    return f->larger_than != 0 || f->existing_only || f->reject ||
           (f->dialled_port != 0 && !has_link_effects(spec));
}

bool attack_hits_messages(struct nemesis *nemesis)
{
    const struct nemesis_spec *spec = &nemesis->scenario->nemesis[NEMESIS_LINK];
    bool has_others = has_link_effects(spec) || has_firewall_rules(spec);
    return spec->worst.messages != 0 && nemesis->app == NULL &&
           (!has_others || rng_chance(&nemesis->rng, 500000));
}

static void draw_link_effects(struct rng *rng, const struct nemesis_spec *spec,
                              struct link_action *link)
{
    const struct net_fault *worst = &spec->worst;
    struct net_fault *fault = &link->fault;
    fault->dialled_port = worst->dialled_port;
    if (has_firewall_rules(spec) && (!has_link_effects(spec) || rng_chance(rng, 500000))) {
        fault->loss_ppm = NET_LOSS_OF_ALL;
        fault->larger_than = worst->larger_than;
        fault->existing_only = worst->existing_only;
        fault->reject = worst->reject;
        fault->reject_resets = worst->reject_resets;
        return;
    }
    fault->loss_ppm = draw_share(rng, worst->loss_ppm);
    fault->duplicate_ppm = draw_share(rng, worst->duplicate_ppm);
    fault->reorder_ppm = draw_share(rng, worst->reorder_ppm);
    fault->reset_ppm = draw_share(rng, worst->reset_ppm);
    fault->hang = worst->hang && rng_chance(rng, 200000);
    link->reset_now = spec->resets && rng_chance(rng, 500000);
    fault->delay_min_ns = worst->delay_min_ns;
    fault->delay_max_ns = rng_range(rng, worst->delay_min_ns, worst->delay_max_ns) / MS_NS * MS_NS;
    fault->delay_max_ns =
        fault->delay_max_ns < fault->delay_min_ns ? fault->delay_min_ns : fault->delay_max_ns;
    if (worst->bytes_per_second != 0) {
        fault->bytes_per_second = worst->bytes_per_second * (uint64_t)rng_range(rng, 1, 10);
    }
}

void attack_links(struct nemesis *nemesis)
{
    const struct nemesis_spec *spec = &nemesis->scenario->nemesis[NEMESIS_LINK];
    struct rng *rng = &nemesis->rng;
    uint64_t running = targets_running(nemesis);
    uint64_t allowed = targets_allowed(nemesis, NEMESIS_LINK);
    bool everywhere = rng_chance(rng, 500000) && allowed == running;
    const struct attack *attack = &nemesis->attacks[NEMESIS_LINK];
    bool is_aimed = spec->aims != 0 && attack->victim != SIZE_MAX;
    size_t victim = is_aimed ? attack->victim : nemesis_target(nemesis, allowed);
    size_t index;
    struct step *step = nemesis_step(nemesis, NEMESIS_LINK, ACTION_LINK, &index);
    struct action *a = &step->action;
    step->duration = spec->duration;
    a->link.clients = spec->clients && nemesis->app == NULL && rng_chance(rng, 500000);
    a->group_count = 2;
    a->groups = mem_zalloc(nemesis->mem, 2, sizeof(a->groups[0]));
    nemesis_name_all(nemesis, &a->groups[0], everywhere ? running : bit(victim));
    nemesis_name_all(nemesis, &a->groups[1],
                     a->link.clients && !everywhere ? bit(victim) : running);
    a->link.both = !everywhere && rng_chance(rng, 500000);
    if (targets_are_clients(nemesis, NEMESIS_LINK)) {
        targets_name_client_links(nemesis, a, victim);
    }
    draw_link_effects(rng, spec, &a->link);
    nemesis_after(nemesis, index, SIZE_MAX, 0);
}

/* Returns the running members whose disks may have this fault within the disk budget. */
static uint64_t disks_to_harm(struct nemesis *nemesis, enum disk_fault_kind kind)
{
    uint64_t set = targets_allowed(nemesis, NEMESIS_DISK);
    if (nemesis->app != NULL) {
        return set;
    }
    for (size_t i = 0; i < nemesis->journal->member_count && disk_fault_is_silent(kind); i++) {
        /* The budget does not know what a cluster of another epoch can survive. */
        bool current = nemesis->journal->members[i].epoch == nemesis->journal->epoch;
        bool can = nemesis->scenario->unbounded ||
                   (current && cluster_can_lose(&nemesis->timeline->cluster, i, NULL));
        set &= can ? UINT64_MAX : ~bit(i);
    }
    return set;
}

struct disk_fault draw_disk_fault(struct rng *rng, enum disk_fault_kind kind)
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
    case DISK_FAULT_FULL: fault.bytes = (uint64_t)ONE_OF(rng, 4, 32, 128, 512) * 1024; break;
    case DISK_FAULT_RATE: fault.bytes = (uint64_t)ONE_OF(rng, 64, 256, 1024) * 1024; break;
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

/* Lets any request that changes the disk fail, mostly an fsync, and some for lack of space. */
static void widen_disk_error(struct nemesis *nemesis, struct disk_fault *fault)
{
    struct rng *rng = &nemesis->rng;
    fault->file = draw_files(nemesis);
    fault->op = (enum disk_op)ONE_OF(rng, DISK_SYNC, DISK_SYNC, DISK_SYNC, DISK_SYNC, DISK_WRITE,
                                     DISK_WRITE, DISK_SYNC, fault->op, DISK_SYNC_DIR, DISK_OPEN);
    fault->count = (uint64_t)ONE_OF(rng, 1, 1, FAULT_COUNT);
    fault->err = fault->op == DISK_WRITE && rng_chance(rng, 500000) ? ERR_NO_SPACE : ERR_IO;
}

static void attack_disk(struct nemesis *nemesis, const struct attack *attack)
{
    const struct nemesis_spec *spec = &nemesis->scenario->nemesis[NEMESIS_DISK];
    enum disk_fault_kind kind = (enum disk_fault_kind)nemesis_pick(nemesis, spec->variants);
    uint64_t set = disks_to_harm(nemesis, kind);
    size_t index;
    if (set == 0) {
        return;
    }
    if (attack->victim != SIZE_MAX && (set & bit(attack->victim)) != 0) {
        set = bit(attack->victim);
    }
    struct step *step = nemesis_step(nemesis, NEMESIS_DISK, ACTION_DISK, &index);
    step->duration = spec->duration;
    size_t member = nemesis_target(nemesis, set);
    nemesis_name(nemesis, &step->action.who, member);
    struct disk_fault_spec *drawn = disk_action_edit(&step->action.disk, kind, nemesis->mem);
    *drawn = (struct disk_fault_spec){
        .present = true, .at = spec->at, .fault = draw_disk_fault(&nemesis->rng, kind)};
    if (kind == DISK_FAULT_FAIL && nemesis_has_rounds(nemesis)) {
        widen_disk_error(nemesis, &drawn->fault);
        /* An error has to wait for its operation. */
        step->duration.low = MAX(step->duration.low, 3 * nemesis->rounds.unit_ns);
        step->duration.high = MAX(step->duration.high, step->duration.low);
    }
    if (kind == DISK_FAULT_FAIL && !journal_can(nemesis->journal, CAN_FAULT_DISKS)) {
        drawn->fault.op = DISK_SYNC;
    }
    nemesis_after(nemesis, index, SIZE_MAX, 0);
    if (nemesis->app == NULL) {
        restart_after_disk_fault(nemesis, member, index);
    }
}

bool nemesis_has_room(const struct nemesis *nemesis)
{
    return nemesis->scenario->step_count + STEPS_SPARE <= nemesis->journal->step_limit;
}

/* A cluster without a quorum does little in which a bug could show. So with `swarm` most faults
 * that would keep it from working for longer are left out. */
static bool is_spared(struct nemesis *nemesis, enum nemesis_kind kind)
{
    const struct journal *journal = nemesis->journal;
    size_t samples = journal->oracle.samples.count;
    return nemesis->scenario->swarm && kind != NEMESIS_COMMANDS && kind != NEMESIS_RECOVERY &&
           samples > 0 &&
           journal->oracle.samples.items[samples - 1].answer.writes == ORACLE_NEVER &&
           rng_chance(&nemesis->rng, SPARED_PPM);
}

bool nemesis_is_calm(const struct nemesis *nemesis)
{
    const struct scenario *s = nemesis->scenario;
    int64_t now_ns = journal_time(nemesis->journal, journal_now(nemesis->journal));
    return s->plan.calm_ns > 0 && now_ns >= s->until_ns - s->plan.calm_ns;
}

static bool is_respite(const struct nemesis *nemesis)
{
    int64_t now_ns = journal_time(nemesis->journal, journal_now(nemesis->journal));
    if (nemesis_has_rounds(nemesis)) {
        return !nemesis->rounds.is_attacking;
    }
    return nemesis->respite_ns > 0 &&
           now_ns % (nemesis->attack_ns + nemesis->respite_ns) >= nemesis->attack_ns;
}

bool nemesis_may_attack(const struct nemesis *nemesis)
{
    return !is_respite(nemesis) && !nemesis_is_calm(nemesis) && !nemesis->older;
}

/* Begins a fault of this kind, unless no member runs or the scenario has no room for more steps. */
static void begin(struct nemesis *nemesis, struct attack *attack)
{
    size_t steps = nemesis->scenario->step_count;
    if (!nemesis_has_room(nemesis)) {
        journal_not_done(
            nemesis->journal, NOT_DONE_LIMITED, 0,
            "a random fault was left out, because the run has reached its limit of steps");
    }
    bool all_down = nemesis->journal->member_count > 0 && journal_running(nemesis->journal) == 0;
    if (all_down || !nemesis_has_room(nemesis) || !nemesis_may_attack(nemesis) ||
        is_spared(nemesis, attack->kind) || !targets_choose(nemesis, attack->kind)) {
        return;
    }
    if (nemesis->app != NULL) {
        attack->victim = SIZE_MAX; /* the event of a member gives only the time */
    }
    switch (attack->kind) {
    case NEMESIS_CRASH:
    case NEMESIS_POWER_OFF:
    case NEMESIS_PAUSE: attack_members(nemesis, attack); break;
    case NEMESIS_PARTITION: attack_connections(nemesis, attack); break;
    case NEMESIS_LINK:
        if (attack_hits_messages(nemesis)) {
            attack_messages(nemesis, attack);
        } else {
            attack_links(nemesis);
        }
        break;
    case NEMESIS_DISK: attack_disk(nemesis, attack); break;
    case NEMESIS_MEMBERSHIP: change_draw(nemesis); break;
    case NEMESIS_CLOCK: attack_clock(nemesis, attack); break;
    case NEMESIS_CPU: attack_cpu(nemesis, attack); break;
    case NEMESIS_COMMANDS: command_draw(nemesis); break;
    case NEMESIS_RECOVERY: recovery_draw(nemesis, attack); break;
    case NEMESIS_KINDS: UNREACHABLE();
    }
    if (nemesis->app != NULL) {
        targets_release(nemesis, steps);
        return;
    }
    if (nemesis->scenario->step_count == steps) {
        return;
    }
    if (attack->kind == NEMESIS_MEMBERSHIP || attack->kind == NEMESIS_COMMANDS) {
        aim_at_command(nemesis);
    }
    aim_at_fault(nemesis, attack->kind);
}

static void set_due(struct attack *attack)
{
    struct nemesis *nemesis = attack->nemesis;
    int64_t mean = nemesis->scenario->nemesis[attack->kind].mean_ns;
    int64_t from_ns = journal_now(nemesis->journal);
    if (nemesis->kills_end_ns != 0 && attack->kind != NEMESIS_COMMANDS) {
        from_ns = MAX(from_ns, nemesis->kills_end_ns);
        mean /= 2; /* the kills take half of the time, and the run keeps its number of faults */
    }
    engine_set(nemesis->journal->engine, &attack->due,
               from_ns + 1 + rng_range(&nemesis->rng, 0, 2 * mean));
}

void nemesis_inject(struct nemesis *nemesis, enum nemesis_kind kind, size_t victim)
{
    struct attack *attack = &nemesis->attacks[kind];
    attack->victim = victim;
    attack->cue = (struct cue){0};
    begin(nemesis, attack);
}

void nemesis_set_pace(struct nemesis *nemesis, enum nemesis_kind kind, int64_t mean_ns)
{
    struct attack *attack = &nemesis->attacks[kind];
    nemesis->scenario->nemesis[kind].mean_ns = mean_ns;
    attack->aim = -1;
    engine_cancel(nemesis->journal->engine, &attack->due);
    if (mean_ns != 0) {
        set_due(attack);
    }
}

static void on_due(struct engine_event *event)
{
    struct attack *attack = container_of(event, struct attack, due);
    struct nemesis *nemesis = attack->nemesis;
    uint32_t aims = nemesis->scenario->nemesis[attack->kind].aims;
    if (nemesis->journal->phase != RUN_TIMELINE) {
        return;
    }
    set_due(attack);
    attack->victim = SIZE_MAX;
    /* An operator seldom has bad luck: most of the commands are to reach a cluster that works. */
    bool operates = attack->kind == NEMESIS_MEMBERSHIP || attack->kind == NEMESIS_COMMANDS;
    if (aims == 1U << AIM_APPLICATION) {
        attack->aim = AIM_APPLICATION;
    } else if (aims != 0 && rng_chance(&nemesis->rng, operates ? AIMED_PPM / 3 : AIMED_PPM)) {
        attack->aim = (int)nemesis_pick(nemesis, aims);
    } else {
        attack->aim = -1;
        begin(nemesis, attack);
    }
}

static void on_hit(struct engine_event *event)
{
    struct attack *attack = container_of(event, struct attack, hit);
    struct nemesis *nemesis = attack->nemesis;
    size_t first = nemesis->scenario->step_count;
    if (nemesis->journal->phase != RUN_TIMELINE) {
        return;
    }
    const struct cue cue = attack->cue;
    begin(nemesis, attack);
    for (size_t i = first; i < nemesis->scenario->step_count; i++) {
        nemesis->journal->steps[i].cue = cue;
    }
}

void nemesis_attach(struct nemesis *nemesis, struct timeline *timeline)
{
    nemesis->timeline = timeline;
}

void nemesis_begin(struct nemesis *nemesis)
{
    nemesis->rng = engine_rng(nemesis->journal->engine, "nemesis", 0);
    nemesis->change = SIZE_MAX;
    nemesis->disable = SIZE_MAX;
    nemesis->recovery = SIZE_MAX;
    nemesis->backup = SIZE_MAX;
    subsets_draw(nemesis);
    app_restarts_begin(nemesis);
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        struct attack *attack = &nemesis->attacks[i];
        *attack = (struct attack){
            .nemesis = nemesis, .kind = (enum nemesis_kind)i, .aim = -1, .victim = SIZE_MAX};
        attack->due.run = on_due;
        attack->due.kind = ENGINE_STEP;
        attack->hit.run = on_hit;
        attack->hit.kind = ENGINE_STEP;
        if (nemesis->scenario->nemesis[i].aims == 1U << AIM_APPLICATION) {
            attack->aim = AIM_APPLICATION; /* the application may be done within milliseconds */
        }
        if (nemesis->scenario->nemesis[i].mean_ns != 0) {
            set_due(attack);
        }
    }
    beginning_draw(nemesis);
    learners_draw(nemesis);
    restarts_begin(nemesis);
    catch_up_begin(nemesis);
    rounds_begin(nemesis);
    walk_begin(nemesis);
    failpoint_rounds_begin(nemesis);
    single_fault_begin(nemesis);
}

void nemesis_ended(struct nemesis *nemesis, struct member *m)
{
    if (!scenario_draws(nemesis->journal->given)) {
        return; /* all added steps are typed by a person */
    }
    struct rng *rng = &nemesis->rng;
    /* The only fault may end a restored or forced member before a poll has shown its cluster. */
    bool is_unseen =
        nemesis->scenario->failpoints.once.present && nemesis->journal->newest.voter_count == 0;
    bool belongs = is_unseen || config_has(&nemesis->journal->newest, m->view->id);
    bool again = rng_chance(rng, RESTART_PPM);
    int64_t delay_ns = nemesis_paced(nemesis, rng_range(rng, 300, 3000) * MS_NS);
    size_t index;
    if (m->view->added && !m->view->ever_booted && !m->view->wiped) {
        member_take_refusal(m);
    }
    if (nemesis->journal->phase == RUN_SETTLING &&
        (nemesis->timeline->settle.set & bit(m->index)) != 0) {
        m->start_ns = journal_now(nemesis->journal) + 300 * MS_NS;
    }
    if (nemesis->scenario->from.given || nemesis->journal->phase != RUN_TIMELINE ||
        !(belongs || again) || !nemesis_has_room(nemesis)) {
        return;
    }
    struct step *step = nemesis_step(nemesis, NEMESIS_MEMBERSHIP, ACTION_START, &index);
    /* The other members refuse a member whose directory is not its own or has lost its data. */
    bool useless = (m->view->wiped && m->view->added) || member_has_old_data(m);
    step->action.dir = useless ? DIR_EMPTY : DIR_OWN;
    nemesis_name(nemesis, &step->action.who, m->index);
    nemesis_after(nemesis, index, SIZE_MAX, delay_ns);
}
