#include "checks.h"

#include "base/assert.h"

static uint64_t bit(size_t i)
{
    return UINT64_C(1) << i;
}

static uint64_t voters(const struct run *run)
{
    uint64_t set = 0;
    for (size_t i = 0; i < run->cluster.newest.voter_count; i++) {
        size_t member = cluster_find(&run->cluster, run->cluster.newest.voters[i]);
        set |= member != SIZE_MAX ? bit(member) : 0;
    }
    return set;
}

/* Returns a smallest quorum of the voters: the leader if it is a voter, then voters in the order of
 * the scenario file. */
static uint64_t majority(const struct run *run)
{
    size_t leader = cluster_leader(&run->cluster);
    size_t left = oracle_quorum(run->cluster.newest.voter_count);
    uint64_t set = 0;
    if (leader != SIZE_MAX && (voters(run) & bit(leader)) != 0) {
        set = bit(leader);
        left--;
    }
    for (size_t i = 0; i < run->member_count && left > 0; i++) {
        if ((voters(run) & ~set & bit(i)) != 0) {
            set |= bit(i);
            left--;
        }
    }
    return set;
}

uint64_t who_resolve(const struct run *run, const struct who *who)
{
    size_t leader = cluster_leader(&run->cluster);
    uint64_t leads = leader != SIZE_MAX ? bit(leader) : 0;
    switch (who->kind) {
    case WHO_MEMBER: return bit(who->member);
    case WHO_LEADER: return leads;
    case WHO_OTHERS: return cluster_running(&run->cluster) & ~leads;
    case WHO_MAJORITY: return majority(run);
    case WHO_MINORITY: return voters(run) & ~majority(run);
    case WHO_ALL: return cluster_running(&run->cluster);
    }
    UNREACHABLE();
}

uint64_t whos_resolve(const struct run *run, const struct who_list *list)
{
    uint64_t set = 0;
    for (size_t i = 0; i < list->count; i++) {
        set |= who_resolve(run, &list->items[i]);
    }
    return set;
}

const char *members_named(struct run *run, uint64_t set)
{
    struct buf text;
    buf_init(&text, run->mem);
    for (size_t i = 0; i < run->member_count; i++) {
        if ((set & bit(i)) != 0) {
            buf_printf(&text, "%s%s", text.len > 0 ? ", " : "", run->members[i].spec->name);
        }
    }
    return buf_cstr(&text);
}

static void note_fault(struct run *run, size_t index, const char *kind, const char *target)
{
    struct step_state *st = &run->steps[index];
    fault_add(run, step_name(run, index), kind, target);
    st->fault = run->faults.count - 1;
    st->fault_count = 1;
}

/* If the step starts the member with another data directory than its own, replaces the contents of
 * the member's disk. Its old data is lost. */
static void prepare_dir(struct run *run, struct member *m, const struct action *a)
{
    if (a->dir == DIR_OWN || (a->dir == DIR_MEMBER && a->dir_of == m->index)) {
        return;
    }
    switch (a->dir) {
    case DIR_MEMBER:
        member_copy_member(m, &run->members[a->dir_of]);
        run->notes[a->dir_of].copied = true;
        run->notes[m->index].copied = true;
        break;
    case DIR_HOST:
        member_copy_disk(m, machine_find(run->platform, run->s->steps[a->dir_of].action.ctl.host));
        break;
    case DIR_SAVED:
        if (run->s->steps[a->dir_of].action.who.items[0].member == m->index) {
            member_load_older(m, run->steps[a->dir_of].image);
        } else {
            member_replace_disk(m, run->steps[a->dir_of].image);
        }
        m->foreign = run->steps[a->dir_of].image_is_foreign;
        break;
    case DIR_FOREIGN: member_load_foreign(m, foreign_dir(run)); break;
    default:
        if (member_is_new(m)) {
            member_renew(m);
        } else {
            member_replace_disk(m, NULL);
        }
        break;
    }
}

static void do_save(struct run *run, size_t index)
{
    const struct member *m = &run->members[run->s->steps[index].action.who.items[0].member];
    run->steps[index].image = machine_disk_save(m->host);
    run->steps[index].image_is_foreign = m->foreign;
    step_finish(run, index);
}

/* Executes an `exit` step: waits until the member exits by itself. If it has already ended, the
 * step finishes at once. */
static void do_exit(struct run *run, size_t index)
{
    const struct step *step = &run->s->steps[index];
    struct member *m = &run->members[step->action.who.items[0].member];
    if (!m->running) {
        step_finish(run, index);
        judge_step(run, index);
        return;
    }
    run->notes[m->index].waiting_exit = index;
    engine_set(run->engine, &run->steps[index].late, run_now(run) + step->expect.within_ns);
}

static void do_start(struct run *run, size_t index)
{
    const struct step *step = &run->s->steps[index];
    struct step_state *st = &run->steps[index];
    struct member *m = &run->members[step->action.who.items[0].member];
    st->victims = bit(m->index);
    note_fault(run, index, "start", m->spec->name);
    if (m->running) {
        st->got = "it runs already";
        st->finished_ns = run_now(run);
        judge_step(run, index);
        return;
    }
    prepare_dir(run, m, &step->action);
    if (step->action.data != NULL) {
        member_move_data(m, step->action.data);
    }
    if (step->action.address != NULL) {
        member_move_address(m, step->action.address);
    }
    bool started = run_start(run, m, &step->action);
    ASSERT(started);
    if (step->expect.present) {
        run->notes[m->index].waiting_exit = index;
        engine_set(run->engine, &st->late, run_now(run) + step->expect.within_ns);
    }
    step_finish(run, index);
}

/* Stops, kills, pauses or cuts the power of a member. Only a regular stop takes time: then the step
 * finishes when the process has ended. */
static void end_member(struct run *run, struct member *m, enum action_kind kind, size_t index)
{
    if (kind == ACTION_PAUSE) {
        member_pause(m);
    } else if (kind == ACTION_STOP) {
        run->notes[m->index].waiting_stop = index;
        run->steps[index].pending++;
        member_stop(m);
    } else if (kind == ACTION_CRASH) {
        member_crash(m);
    } else {
        disk_power_fails(run, m);
        member_power_off(m);
    }
}

/* Chooses the place in the code at which the running process crashes; with `on` false, cancels the
 * crash. */
static void set_trap(struct member *m, const struct action *a, bool on)
{
    if (!m->running) {
        return;
    }
    if (a->crash_sync != 0) {
        task_trap_sync(m->node, a->crash_file, on ? a->crash_sync : 0);
    } else if (a->crash_probe != NULL) {
        task_trap(m->node, a->crash_probe, on ? 1 : 0);
    } else {
        task_trap(m->node, NULL, on ? a->crash_call : 0);
    }
}

static void do_end(struct run *run, size_t index)
{
    static const char *const kinds[] = {[ACTION_STOP] = "stop",
                                        [ACTION_CRASH] = "crash",
                                        [ACTION_POWER_OFF] = "power-off",
                                        [ACTION_PAUSE] = "pause",
                                        [ACTION_TRAP] = "crash"};
    const struct action *a = &run->s->steps[index].action;
    struct step_state *st = &run->steps[index];
    st->victims = whos_resolve(run, &a->who);
    note_fault(run, index, kinds[a->kind], members_named(run, st->victims));
    /* The loop counts its members from 1, so that the step cannot finish before the loop has ended.
     */
    st->pending = 1;
    for (size_t i = 0; i < run->member_count; i++) {
        if ((st->victims & bit(i)) != 0 && a->kind == ACTION_TRAP) {
            set_trap(&run->members[i], a, true);
        } else if ((st->victims & bit(i)) != 0 && run->members[i].running) {
            end_member(run, &run->members[i], a->kind, index);
        }
    }
    run->cluster.changed = true;
    run->changed = true;
    if (--st->pending == 0) {
        step_finish(run, index);
    }
}

static void do_network(struct run *run, size_t index)
{
    const struct action *a = &run->s->steps[index].action;
    bool partition = a->kind == ACTION_PARTITION;
    const char *label = step_name(run, index);
    const char *target =
        partition ? network_partition(run, index, label) : network_link(run, index, label);
    note_fault(run, index, partition ? "partition" : "link", target);
    step_finish(run, index);
}

static void do_disk(struct run *run, size_t index)
{
    struct step_state *st = &run->steps[index];
    st->victims = whos_resolve(run, &run->s->steps[index].action.who);
    note_fault(run, index, "disk", members_named(run, st->victims));
    action_disk_begin(run, index);
    step_finish(run, index);
}

static void do_machine(struct run *run, size_t index)
{
    const struct action *a = &run->s->steps[index].action;
    run->steps[index].victims = whos_resolve(run, &a->who);
    note_fault(run, index, a->kind == ACTION_CLOCK ? "clock" : "cpu",
               members_named(run, run->steps[index].victims));
    machine_begin(run, index);
    step_finish(run, index);
}

static void end_fault(struct run *run, size_t index)
{
    const struct step_state *st = &run->steps[index];
    for (size_t i = 0; i < st->fault_count; i++) {
        struct fault *fault = &run->faults.items[st->fault + i];
        fault->to_ns = fault->to_ns == NEVER_NS ? run_now(run) : fault->to_ns;
    }
}

static void heal(struct run *run, size_t index)
{
    enum action_kind kind = run->s->steps[index].action.kind;
    if (kind == ACTION_DISK) {
        action_disk_end(run, index);
    } else if (kind == ACTION_CLOCK || kind == ACTION_CPU) {
        machine_end(run, index);
    } else {
        network_heal(run, index, step_name(run, index));
    }
    end_fault(run, index);
}

static void do_heal(struct run *run, size_t index)
{
    const struct action *a = &run->s->steps[index].action;
    for (size_t i = 0; i < run->s->step_count; i++) {
        enum action_kind kind = run->s->steps[i].action.kind;
        bool cut = kind == ACTION_PARTITION || kind == ACTION_LINK;
        bool meant = a->heal_all ? cut : a->heal_step == i;
        if (meant && run->steps[i].fired_ns != NEVER_NS) {
            heal(run, i);
        }
    }
    step_finish(run, index);
}

/* True if a step of a recorded run can still have an effect: the member can start, and the fault
 * hits at least one member. */
static bool makes_sense(struct run *run, size_t index)
{
    const struct action *a = &run->s->steps[index].action;
    if (a->kind == ACTION_START) {
        return nemesis_may_start(run, index);
    }
    return (a->who.count == 0 || whos_resolve(run, &a->who) != 0) &&
           (a->group_count == 0 || whos_resolve(run, &a->groups[0]) != 0);
}

/* Returns the title of a step for the output. If the step names members by their role, as in "crash
 * leader", the title also tells which ones have it now. */
static const char *title_now(struct run *run, size_t index, struct buf *title)
{
    const struct action *a = &run->s->steps[index].action;
    const char *text = scenario_step_title(run->s, index, title);
    bool by_role = false;
    for (size_t i = 0; i < a->who.count; i++) {
        by_role = by_role || a->who.items[i].kind != WHO_MEMBER;
    }
    if (!by_role) {
        return text;
    }
    uint64_t set = whos_resolve(run, &a->who);
    return run_text(run, "%s (%s)", text, set != 0 ? members_named(run, set) : "nobody");
}

void action_do(struct run *run, size_t index)
{
    const struct action *a = &run->s->steps[index].action;
    struct buf title;
    buf_init(&title, run->mem);
    if (run->s->steps[index].drawn && !makes_sense(run, index)) {
        step_skip(run, index);
        return;
    }
    if (a->kind != ACTION_WAIT && a->kind != ACTION_CTL) {
        row_add(run, ROW_PLAIN, "step", title_now(run, index, &title));
    }
    switch (a->kind) {
    case ACTION_WAIT:
        step_finish(run, index);
        judge_step(run, index);
        break;
    case ACTION_CTL: ctl_do(run, index); break;
    case ACTION_START: do_start(run, index); break;
    case ACTION_STOP:
    case ACTION_CRASH:
    case ACTION_POWER_OFF:
    case ACTION_PAUSE:
    case ACTION_TRAP: do_end(run, index); break;
    case ACTION_PARTITION:
    case ACTION_LINK: do_network(run, index); break;
    case ACTION_EXIT: do_exit(run, index); break;
    case ACTION_SAVE_DIR: do_save(run, index); break;
    case ACTION_HEAL: do_heal(run, index); break;
    case ACTION_DISK: do_disk(run, index); break;
    case ACTION_DNS:
        dns_apply(run, &a->dns);
        step_finish(run, index);
        break;
    case ACTION_DISCOVERY:
        service_crash(run);
        note_fault(run, index, "crash", "discovery service");
        step_finish(run, index);
        break;
    case ACTION_CLOCK:
    case ACTION_CPU: do_machine(run, index); break;
    }
}

void action_undo(struct run *run, size_t index)
{
    const struct action *a = &run->s->steps[index].action;
    const struct step_state *st = &run->steps[index];
    if (a->kind == ACTION_PARTITION || a->kind == ACTION_LINK || a->kind == ACTION_DISK ||
        a->kind == ACTION_CLOCK || a->kind == ACTION_CPU) {
        row_add(run, ROW_PLAIN, "step", run_text(run, "heal %s", step_name(run, index)));
        heal(run, index);
        step_undone(run, index);
        return;
    }
    end_fault(run, index);
    if (a->kind == ACTION_DISCOVERY) {
        row_add(run, ROW_PLAIN, "step", "start the discovery service");
        service_start(run);
    }
    for (size_t i = 0; i < run->member_count; i++) {
        struct member *m = &run->members[i];
        if ((st->victims & bit(i)) == 0) {
            continue;
        }
        if (a->kind == ACTION_PAUSE && m->paused) {
            row_add(run, ROW_PLAIN, "step", run_text(run, "resume %s", m->spec->name));
            member_resume(m);
        } else if (a->kind == ACTION_TRAP && m->running) {
            set_trap(m, a, false);
        } else if (a->kind == ACTION_START && m->running) {
            row_add(run, ROW_PLAIN, "step", run_text(run, "stop %s", m->spec->name));
            member_stop(m);
        } else if (a->kind != ACTION_PAUSE && a->kind != ACTION_START && !m->running &&
                   m->host != NULL) {
            row_add(run, ROW_PLAIN, "step", run_text(run, "start %s", m->spec->name));
            (void)run_start(run, m, NULL);
        }
    }
    run->cluster.changed = true;
    run->changed = true;
    step_undone(run, index);
}
