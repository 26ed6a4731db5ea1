/* What steps do when they fire, and when their faults end. */
#include "apps/apps_impl.h"
#include "calls/calls_impl.h"
#include "commands/commands_impl.h"
#include "faults/faults_impl.h"
#include "members/members_impl.h"
#include "network/network_impl.h"
#include "steps_impl.h"
#include "warm_up/warm_up_impl.h"

#include "base/assert.h"
#include "base/macros.h"
#include "base/text.h"
#include "journal/fault_ends.h"
#include "scenario/optional_step.h"

static bool has_pod(const struct timeline *t, const struct member *m)
{
    return t->pods != NULL && m->host != NULL;
}

static struct fault *note_fault(struct timeline *t, size_t index, const char *target)
{
    const struct action *a = &t->s->steps[index].action;
    struct step_state *st = &t->steps[index];
    struct fault *fault =
        journal_add_fault(t->journal, step_name(t, index), action_rows[a->kind].key, target);
    fault->title = st->record->title;
    fault->step = index + 1;
    fault->subjects = fault_subjects_of(a);
    fault->effects = action_effects(a);
    fault->once = action_end_of(a) == ENDS_AT_ONCE;
    fault->lag_ns = action_lag_ns(a);
    st->fault = t->journal->faults.count - 1;
    st->fault_count = 1;
    return fault;
}

static void note_victims(struct timeline *t, size_t index, uint64_t set)
{
    note_fault(t, index, members_named(t, set))->victims = set;
}

/* If the step starts the member with another data directory than its own, replaces the contents of
 * the member's disk. Its old data is lost. */
static void prepare_dir(struct timeline *t, struct member *m, const struct action *a)
{
    if (a->dir == DIR_OWN || (a->dir == DIR_MEMBER && a->dir_of == m->index)) {
        return;
    }
    if (has_pod(t, m)) {
        t->pod_delegate->lose_volume(t, m);
    }
    switch (a->dir) {
    case DIR_MEMBER:
        member_copy_member(m, &t->members[a->dir_of]);
        t->journal->members[a->dir_of].copied = true;
        t->journal->members[m->index].copied = true;
        break;
    case DIR_HOST:
        member_copy_disk(m, machine_find(t->platform, t->s->steps[a->dir_of].action.ctl.host));
        break;
    case DIR_SAVED:
        if (t->s->steps[a->dir_of].action.who.items[0].member == m->index) {
            member_load_older(m, t->steps[a->dir_of].image);
        } else {
            member_replace_disk(m, t->steps[a->dir_of].image);
        }
        member_disk_came_from(m, &t->members[t->s->steps[a->dir_of].action.who.items[0].member],
                              t->journal->steps[a->dir_of].fired_ns);
        m->view->foreign = t->steps[a->dir_of].image_is_foreign;
        break;
    case DIR_FOREIGN: member_load_foreign(m, foreign_dir(t)); break;
    default:
        if (member_is_new(m)) {
            member_renew(m);
        } else {
            member_replace_disk(m, NULL);
        }
        break;
    }
}

static void do_save(struct timeline *t, size_t index)
{
    const struct member *m = &t->members[t->s->steps[index].action.who.items[0].member];
    t->steps[index].image = machine_disk_save(m->host);
    t->steps[index].image_is_foreign = m->view->foreign;
    step_finish(t, index);
}

/* Executes an `exit` step: waits until the member exits by itself. If it has already ended, the
 * step finishes at once. */
static void do_exit(struct timeline *t, size_t index)
{
    const struct step *step = &t->s->steps[index];
    struct member *m = &t->members[step->action.who.items[0].member];
    if (!m->view->running) {
        step_finish(t, index);
        step_conclude(t, index);
        return;
    }
    t->notes[m->index].waiting_exit = index;
    engine_set(t->engine, &t->steps[index].late, journal_now(t->journal) + step->expect.within_ns);
}

/* Returns the members that a `start` means: those that it names, and of a site or of `all` those
 * that are down. */
static uint64_t starters(const struct timeline *t, const struct who_list *list)
{
    uint64_t down = members_present(t, true) & ~members_up(t);
    uint64_t set = 0;
    for (size_t i = 0; i < list->count; i++) {
        const struct who *who = &list->items[i];
        set |= who->kind == WHO_MEMBER ? bit(who->member)
               : who->kind == WHO_SITE ? site_members(t, who->member) & down
               : who_is_instance(who)  ? 0
                                       : down;
    }
    return set;
}

static void start_one(struct timeline *t, size_t index, struct member *m)
{
    const struct step *step = &t->s->steps[index];
    prepare_dir(t, m, &step->action);
    if (step->action.data != NULL) {
        member_move_data(m, step->action.data);
    }
    if (step->action.address != NULL) {
        const char *before = m->address;
        member_move_address(m, step->action.address);
        m->address = step->action.peer_url != NULL ? before : m->address;
    }
    bool started = timeline_start_member(t, m, &step->action);
    ASSERT(started);
    step_watch_start(t, index, m);
}

/* The nemesis restarts a member some time after it has exited by itself. Once a written step has
 * started the member, that restart would only disturb the steps that follow. */
static void skip_drawn_starts(struct timeline *t, uint64_t set)
{
    for (size_t i = t->journal->given->step_count; i < t->s->step_count; i++) {
        const struct step *step = &t->s->steps[i];
        if (step->drawn && step->action.kind == ACTION_START &&
            engine_is_set(&t->steps[i].trigger) && (starters(t, &step->action.who) & ~set) == 0) {
            engine_cancel(t->engine, &t->steps[i].trigger);
            step_skip(t, i);
        }
    }
}

static void do_start(struct timeline *t, size_t index)
{
    struct step_record *record = t->steps[index].record;
    record->victims = starters(t, &t->s->steps[index].action.who);
    note_victims(t, index, record->victims);
    if (record->victims == 0 || (record->victims & journal_running(t->journal)) != 0) {
        record->got = "it is already running";
        record->finished_ns = journal_now(t->journal);
        step_conclude(t, index);
        steps_stop_if_blocked(t);
        return;
    }
    if (t->pods != NULL) {
        t->pod_delegate->scale(t, record->victims, true);
    }
    if (!t->s->steps[index].drawn) {
        skip_drawn_starts(t, record->victims);
    }
    for (size_t i = 0; i < t->member_count; i++) {
        if ((record->victims & bit(i)) != 0) {
            start_one(t, index, &t->members[i]);
        }
    }
    step_finish(t, index);
}

static void stop_member(struct timeline *t, struct member *m, bool is_rolling)
{
    if (t->pods != NULL) {
        t->pod_delegate->stop(t, m, is_rolling);
    } else {
        member_stop(m);
    }
}

/* Stops, kills, pauses or cuts the power of a member. Only a regular stop takes time: then the step
 * finishes when the process has ended. */
static void end_member(struct timeline *t, struct member *m, enum action_kind kind, size_t index)
{
    if (kind == ACTION_PAUSE) {
        member_pause(m);
    } else if (kind == ACTION_STOP) {
        t->notes[m->index].waiting_stop = index;
        t->steps[index].pending++;
        if (!has_pod(t, m)) { /* which has its grace period */
            step_limit_stop(t, index);
        }
        stop_member(t, m, t->s->steps[index].action.restart.kind == RESTART_ROLLING);
    } else if (kind == ACTION_CRASH) {
        member_crash(m);
    } else {
        if (t->s->steps[index].action.has_random_outcome) {
            machine_disk_randomize(m->host);
        }
        disk_power_fails(t, m);
        member_power_off(m);
    }
    if (has_pod(t, m) && kind != ACTION_STOP) {
        t->pod_delegate->signal(t, m, kind == ACTION_PAUSE ? SIGNAL_PAUSE : SIGNAL_KILL);
    }
    if (has_pod(t, m) && kind == ACTION_POWER_OFF) {
        t->pod_delegate->power_off(t, m);
    }
}

/* Chooses the place in the code at which the running process crashes; with `on` false, cancels the
 * crash. */
static void set_trap(struct member *m, const struct action *a, bool on)
{
    if (!m->view->running) {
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

void action_members_ended(struct timeline *t, size_t index)
{
    if (t->s->steps[index].action.restart.kind != RESTART_NONE) {
        restart_ended(t, index);
    } else {
        step_finish(t, index);
    }
}

/* For a step that has hit others. */
static void note_missed(struct timeline *t, size_t index, uint64_t members)
{
    step_not_done(t, index, NOT_DONE_NO_MEMBER,
                  text_printf(t->journal->mem, "missed %s, which was not running",
                              members_named(t, members)));
}

void action_end_members(struct timeline *t, size_t index, uint64_t set)
{
    const struct action *a = &t->s->steps[index].action;
    struct step_state *st = &t->steps[index];
    uint64_t down = set & ~members_up(t);
    note_victims(t, index, set);
    if (down != 0 && down != set && a->restart.kind == RESTART_NONE) {
        note_missed(t, index, down);
    }
    /* The loop counts its members from 1, so that the step cannot finish before the loop has ended.
     */
    st->pending = 1;
    for (size_t i = 0; i < t->member_count; i++) {
        if ((set & bit(i)) != 0 && a->kind == ACTION_TRAP) {
            set_trap(&t->members[i], a, true);
        } else if ((set & members_up(t) & bit(i)) != 0) {
            end_member(t, &t->members[i], a->kind, index);
        }
    }
    if (a->kind == ACTION_PAUSE && down != 0) {
        faults_end(t->journal, FAULT_PAUSED, down, 0); /* no process to pause */
    }
    t->cluster.changed = true;
    t->changed = true;
    if (--st->pending == 0) {
        action_members_ended(t, index);
    }
}

static void do_end(struct timeline *t, size_t index)
{
    const struct action *a = &t->s->steps[index].action;
    t->journal->steps[index].victims = whos_resolve(t, &a->who);
    if (a->restart.kind != RESTART_NONE) {
        restart_begin(t, index);
        return;
    }
    if (t->pods != NULL && a->kind == ACTION_STOP && t->s->steps[index].duration.high == 0) {
        t->pod_delegate->scale(t, t->journal->steps[index].victims, false);
    }
    action_end_members(t, index, t->journal->steps[index].victims);
}

static void runbook_step_begin(struct timeline *t, size_t index)
{
    t->runbook_delegate->step_begin(t, index);
}

static void runbook_step_end(struct timeline *t, size_t index)
{
    t->runbook_delegate->step_end(t, index);
}

static void do_network(struct timeline *t, size_t index)
{
    const size_t own_row = t->journal->rows.count - 1;
    const struct network_hit hit = network_begin(t, index, step_name(t, index));
    struct fault *fault = note_fault(t, index, hit.target);
    fault->client_links = hit.client_links;
    fault->instance_links = hit.instance_links;
    fault->link_ends[0] = hit.link_ends[0];
    fault->link_ends[1] = hit.link_ends[1];
    if (action_has_roles_as_ends(&t->s->steps[index].action)) {
        fault->title = text_printf(t->journal->mem, "%s (%s)", fault->title, hit.target);
    }
    t->journal->rows.items[own_row].detail = hit.links;
    t->journal->rows.items[own_row].members |= hit.members;
    step_finish(t, index);
}

static void do_disk(struct timeline *t, size_t index)
{
    struct step_state *st = &t->steps[index];
    st->record->victims = whos_resolve(t, &t->s->steps[index].action.who);
    note_victims(t, index, st->record->victims);
    action_disk_begin(t, index);
    step_finish(t, index);
}

static void do_machine(struct timeline *t, size_t index)
{
    const struct action *a = &t->s->steps[index].action;
    t->journal->steps[index].victims = whos_resolve(t, &a->who);
    machine_note_replacement(t, index, t->journal->steps[index].victims, 0);
    note_victims(t, index, t->journal->steps[index].victims);
    machine_begin(t, index);
    step_finish(t, index);
}

static void do_dns(struct timeline *t, size_t index)
{
    dns_apply(t, &t->s->steps[index].action.dns);
    step_finish(t, index);
}

static void do_discovery(struct timeline *t, size_t index)
{
    discovery_service_crash(t);
    note_fault(t, index, "discovery service");
    step_finish(t, index);
}

/* Shows when the condition of a step without an action came true, or its label was reached. */
static void do_wait(struct timeline *t, size_t index)
{
    const struct step *step = &t->s->steps[index];
    if (step->relay_part == RELAY_CHECK) {
        member_check_step(t, index);
        return;
    }
    if (step->trigger.kind == TRIGGER_WHEN) {
        journal_add_row(t->journal, ROW_STORY, "step",
                        text_printf(t->journal->mem, "now %s", step->trigger.when_text));
    } else if (step->label != NULL) {
        journal_add_row(t->journal, ROW_STORY, "step",
                        text_printf(t->journal->mem, "reached %s", step_name(t, index)));
    }
    step_finish(t, index);
    step_conclude(t, index);
}

/* How actions end -------------------------------------------------------------------------------*/

static void tell_member(struct timeline *t, enum row_event event, const char *verb,
                        const struct member *m)
{
    journal_add_step_row(t->journal, event, bit(m->index),
                         text_printf(t->journal->mem, "%s %s", verb, m->spec->name));
}

static void undo_start(struct timeline *t, const struct action *a, struct member *m)
{
    (void)a;
    if ((members_up(t) & bit(m->index)) != 0) {
        tell_member(t, ROW_SAYS_OTHER, "stop", m);
        stop_member(t, m, false);
    }
}

static void undo_end(struct timeline *t, const struct action *a, struct member *m)
{
    (void)a;
    if (has_pod(t, m) && t->pod_delegate->replace(t, m)) {
        return;
    }
    if (!m->view->running && m->host != NULL && !m->view->kept_down) {
        tell_member(t, ROW_SAYS_HARMLESS, "start", m);
        (void)timeline_start_member(t, m, NULL);
    }
}

static void undo_pause(struct timeline *t, const struct action *a, struct member *m)
{
    (void)a;
    if (m->view->paused) {
        tell_member(t, ROW_SAYS_HARMLESS, "resume", m);
        member_resume(m);
    }
    if (has_pod(t, m)) {
        t->pod_delegate->signal(t, m, SIGNAL_RESUME);
    }
}

static void set_traps(struct timeline *t, size_t index, uint64_t set, bool on)
{
    for (; set != 0; set &= set - 1) {
        set_trap(&t->members[__builtin_ctzll(set)], &t->s->steps[index].action, on);
    }
}

static void end_trap(struct timeline *t, size_t index)
{
    uint64_t victims = t->steps[index].record->victims;
    set_traps(t, index, victims, false);
    for (size_t i = 0; i < t->s->step_count; i++) {
        set_traps(t, i, victims & overlaps_shared(t, index, i, HOST_MEMBER), true);
    }
}

static void end_network(struct timeline *t, size_t index)
{
    network_heal(t, index, step_name(t, index));
}

static void end_discovery(struct timeline *t, size_t index)
{
    (void)index;
    journal_add_step_row(t->journal, ROW_SAYS_HARMLESS, 0, "start the discovery service");
    discovery_service_start(t);
    t->cluster.changed = true;
    t->changed = true;
}

/* Whom faults hit -------------------------------------------------------------------------------*/

/* A restart also starts a member that is down. */
static bool hits_process(const struct timeline *t, const struct action *a)
{
    const uint64_t set = whos_resolve(t, &a->who);
    bool hits = (set & members_up(t)) != 0;
    for (size_t i = 0; i < t->member_count && a->restart.kind != RESTART_NONE; i++) {
        hits |= (set & bit(i)) != 0 && t->members[i].host != NULL;
    }
    return hits;
}

static bool hits_machine(const struct timeline *t, const struct action *a)
{
    return whos_resolve(t, &a->who) != 0;
}

/* The table -------------------------------------------------------------------------------------*/

/* How an action is played. sim/scenario/steps/action_table.c has the matching rows that say what it
 * is.
 */
struct play {
    void (*begin)(struct timeline *t, size_t index);
    void (*end)(struct timeline *t, size_t index); /* by `heal`, or after `for` */
    /* Only after `for`, for each member of the step. */
    void (*undo)(struct timeline *t, const struct action *a, struct member *m);
    /* False if a fault finds no member to act on, as `crash: leader` does while nobody leads.
     * Faults of the network count the links that they hit instead (network.c). */
    bool (*hits)(const struct timeline *t, const struct action *a);
};

static void do_heal(struct timeline *t, size_t index);

static void do_upgrade(struct timeline *t, size_t index)
{
    t->pod_delegate->upgrade(t, index);
}

static const struct play plays[] = {
    [ACTION_WAIT] = {.begin = do_wait},
    [ACTION_CTL] = {.begin = ctl_do},
    [ACTION_START] = {.begin = do_start, .undo = undo_start},
    [ACTION_STOP] = {.begin = do_end, .undo = undo_end, .hits = hits_process},
    [ACTION_CRASH] = {.begin = do_end, .undo = undo_end, .hits = hits_process},
    [ACTION_POWER_OFF] = {.begin = do_end, .undo = undo_end, .hits = hits_process},
    [ACTION_PAUSE] = {.begin = do_end, .undo = undo_pause, .hits = hits_process},
    [ACTION_PARTITION] = {.begin = do_network, .end = end_network},
    [ACTION_HEAL] = {.begin = do_heal},
    [ACTION_LINK] = {.begin = do_network, .end = end_network},
    [ACTION_EXIT] = {.begin = do_exit},
    [ACTION_SAVE_DIR] = {.begin = do_save},
    [ACTION_DISK] = {.begin = do_disk, .end = action_disk_end, .hits = hits_machine},
    [ACTION_DNS] = {.begin = do_dns},
    [ACTION_DISCOVERY] = {.begin = do_discovery, .end = end_discovery},
    [ACTION_CLOCK] = {.begin = do_machine, .end = machine_end, .hits = hits_machine},
    [ACTION_CPU] = {.begin = do_machine, .end = machine_end, .hits = hits_machine},
    [ACTION_TRAP] = {.begin = do_end, .end = end_trap, .undo = undo_end, .hits = hits_process},
    [ACTION_TLS] = {.begin = certificates_begin, .end = certificates_end, .hits = certificates_hit},
    [ACTION_HOLD] = {.begin = failpoint_step_begin, .end = failpoint_step_end},
    [ACTION_CRASH_AT] = {.begin = failpoint_step_begin, .undo = undo_end},
    [ACTION_POWER_OFF_AT] = {.begin = failpoint_step_begin, .undo = undo_end},
    [ACTION_BACKUP] = {.begin = backup_step_begin},
    [ACTION_RUNBOOK] = {.begin = runbook_step_begin, .end = runbook_step_end},
    [ACTION_CALL] = {.begin = call_step_begin, .end = call_step_end},
    [ACTION_UPGRADE] = {.begin = do_upgrade},
    [ACTION_CTL_VIA] = {.begin = step_finish},
};
static_assert(sizeof(plays) / sizeof(plays[0]) == ACTION_KINDS, "each kind of action needs a row");

/* True if the action's delay holds no message of a member beyond its end. Selected and reordered
 * messages keep their delay, and so do datagrams, which a store behind a driver may send. */
static bool releases_delayed(const struct timeline *t, const struct action *a)
{
    const struct net_fault *f = &a->link.fault;
    return a->kind == ACTION_LINK && t->journal->system->has_grpc_clients && f->messages == 0 &&
           f->reorder_ppm == 0 && f->bytes_per_second == 0;
}

void action_end(struct timeline *t, size_t index)
{
    const struct play *play = &plays[t->s->steps[index].action.kind];
    struct step_state *st = &t->steps[index];
    for (size_t i = 0; i < st->fault_count; i++) {
        struct fault *fault = &t->journal->faults.items[st->fault + i];
        fault->to_ns = fault->to_ns == NEVER_NS ? journal_now(t->journal) : fault->to_ns;
        if (releases_delayed(t, &t->s->steps[index].action)) {
            fault->lag_ns = MIN(fault->lag_ns, fault->to_ns - fault->from_ns);
        }
    }
    faults_end_of_step(t->journal, index, UINT64_MAX, UINT64_MAX);
    instance_step_end(t, index);
    if (play->end != NULL) {
        play->end(t, index);
    }
    st->in_force[HOST_MEMBER] = st->in_force[HOST_INSTANCE] = 0;
}

static void do_heal(struct timeline *t, size_t index)
{
    const struct action *a = &t->s->steps[index].action;
    for (size_t i = 0; i < t->s->step_count; i++) {
        bool of_links =
            plays[t->s->steps[i].action.kind].end == end_network || t->steps[i].holds_call;
        bool meant =
            a->heal_all ? of_links && !step_survives_heal(&t->s->steps[i]) : a->heal_step == i;
        if (meant && t->journal->steps[i].fired_ns != NEVER_NS) {
            action_end(t, i);
        } else if (meant && !a->heal_all) {
            step_not_done(t, index, NOT_DONE_NO_EFFECT, "had no effect: that fault had not begun");
        }
    }
    step_finish(t, index);
}

/* Returns why a member of the set cannot be started; NULL: all can. */
static const char *why_unstartable(struct timeline *t, uint64_t set)
{
    const uint64_t running = set & journal_running(t->journal);
    if (running != 0) {
        return text_printf(t->journal->mem, "the step has no target, because it finds %s running",
                           members_named(t, running));
    }
    for (uint64_t rest = set; rest != 0; rest &= rest - 1) {
        const struct member *m = &t->members[__builtin_ctzll(rest)];
        if (!m->spec->startable) {
            return text_printf(t->journal->mem, "no machine has the peer URL of %s", m->spec->name);
        }
    }
    return set == 0 ? "the step has no target, because none of these members is down" : NULL;
}

/* Returns false after refusing a literal `start` that cannot be carried out as written. */
static bool accept_start(struct timeline *t, size_t index)
{
    const char *why = why_unstartable(t, starters(t, &t->s->steps[index].action.who));
    if (why != NULL) {
        step_refuse(t, index, why);
    }
    return why == NULL;
}

/* True if a step of a recorded run can still have an effect: the member can start, and the fault
 * hits at least one member. */
static bool makes_sense(struct timeline *t, size_t index)
{
    const struct action *a = &t->s->steps[index].action;
    if (instance_step_victims(t, a) != 0 || action_has_failpoint(a)) {
        return true;
    }
    const bool is_literal = t->s->steps[index].is_literal;
    if (a->kind == ACTION_START && is_literal) {
        return accept_start(t, index);
    }
    if (a->kind == ACTION_START) {
        bool one = a->who.count == 1 && a->who.items[0].kind == WHO_MEMBER;
        uint64_t set = starters(t, &a->who);
        return one ? drawn_start_prepare(t, index)
                   : set != 0 && (set & journal_running(t->journal)) == 0;
    }
    return (is_literal || drawn_records_fit(t, &a->dns)) &&
           (a->who.count == 0 || whos_resolve(t, &a->who) != 0) &&
           (a->group_count == 0 || whos_resolve(t, &a->groups[0]) != 0 ||
            instances_resolve(t, &a->groups[0], true) != 0 ||
            (a->groups[0].items[0].kind >= WHO_SITE && !who_is_instance(a->groups[0].items)));
}

static uint64_t members_meant(const struct timeline *t, const struct action *a)
{
    return a->kind == ACTION_START ? starters(t, &a->who) : whos_resolve(t, &a->who);
}

/* Returns those, the ends of the action's links, and the member whose data it copies. */
static uint64_t members_involved(const struct timeline *t, const struct action *a)
{
    uint64_t set = members_meant(t, a) | (a->dir == DIR_MEMBER ? bit(a->dir_of) : 0) |
                   (a->disk.clone ? bit(a->disk.clone_of) : 0);
    for (size_t i = 0; i < a->group_count; i++) {
        set |= whos_resolve(t, &a->groups[i]);
    }
    return set;
}

/* Returns the title of a step for the output. If the step names members by their role, as in "crash
 * leader", the title also tells which ones have it now. */
static const char *title_now(struct timeline *t, size_t index, struct buf *title)
{
    const struct action *a = &t->s->steps[index].action;
    const char *text = scenario_step_title(t->s, index, title);
    bool by_role = false;
    for (size_t i = 0; i < a->who.count; i++) {
        by_role =
            by_role || (a->who.items[i].kind != WHO_MEMBER && a->who.items[i].kind != WHO_INSTANCE);
    }
    uint64_t instances = action_has_failpoint(a) ? instances_resolve(t, &a->who, false)
                                                 : instance_step_victims(t, a);
    for (size_t i = 0; i < a->group_count; i++) {
        for (size_t k = 0; k < a->groups[i].count; k++) {
            const struct who *who = &a->groups[i].items[k];
            bool is_role = who->kind > WHO_APP && who->kind != WHO_COMMAND;
            by_role = by_role || is_role;
            instances |= is_role ? instance_resolve(t, who) : 0;
        }
    }
    if (!by_role) {
        return text;
    }
    const char *names = hosts_named(t, members_meant(t, a), instances);
    return text_printf(t->journal->mem, "%s (%s)", text, *names != '\0' ? names : "nobody");
}

void action_do(struct timeline *t, size_t index)
{
    const struct action *a = &t->s->steps[index].action;
    const struct play *play = &plays[a->kind];
    struct buf title;
    buf_init(&title, t->mem);
    if (t->s->steps[index].drawn && !makes_sense(t, index)) {
        step_skip(t, index);
        return;
    }
    bool of_instances = instance_step_applies(t, a);
    bool of_members = !of_instances || members_meant(t, a) != 0;
    const bool misses_members = of_members && play->hits != NULL && !play->hits(t, a);
    if (misses_members && instance_step_hits(t, a)) {
        note_missed(t, index, members_meant(t, a));
    } else {
        t->journal->steps[index].misses += misses_members;
    }
    if (a->kind != ACTION_WAIT && a->kind != ACTION_CTL && a->kind != ACTION_RUNBOOK &&
        a->kind != ACTION_CALL) {
        t->journal->steps[index].title = title_now(t, index, &title);
        journal_add_step_row(t->journal, ROW_SAYS_ACTION, members_involved(t, a),
                             t->journal->steps[index].title)
            ->step = index;
    }
    if (of_instances) {
        instance_step_begin(t, index, !of_members);
    }
    if (of_members) {
        play->begin(t, index);
    }
    overlaps_note_fault(t, index);
}

void action_undo(struct timeline *t, size_t index)
{
    const struct action *a = &t->s->steps[index].action;
    const struct play *play = &plays[a->kind];
    const struct step_state *st = &t->steps[index];
    const bool is_healed =
        st->fault_count > 0 &&
        t->journal->faults.items[st->fault + st->fault_count - 1].to_ns != NEVER_NS;
    if (action_rows[a->kind].end == ENDS_BY_HEAL && play->undo == NULL && a->kind != ACTION_HOLD &&
        !is_healed) {
        struct buf title = {.mem = t->mem};
        const char *label = t->s->steps[index].label;
        const char *text =
            text_printf(t->journal->mem, "heal %s",
                        label != NULL ? label : scenario_step_title(t->s, index, &title));
        journal_add_step_row(t->journal, ROW_SAYS_HEALED, 0, text)->step = index;
        buf_fini(&title);
    }
    uint64_t undone = overlaps_undone(t, index, HOST_MEMBER, t->steps[index].record->victims);
    action_end(t, index);
    if (play->undo != NULL) {
        for (size_t i = 0; i < t->member_count; i++) {
            if ((undone & bit(i)) != 0) {
                play->undo(t, a, &t->members[i]);
            }
        }
        t->cluster.changed = true;
        t->changed = true;
    }
    step_undone(t, index);
}
