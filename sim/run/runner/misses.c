#include "runner/misses.h"

#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "run.h"
#include "scenario/optional_step.h"
#include "scenario/recording.h"

static void add(const struct journal *journal, struct run_misses *misses, enum miss_kind kind,
                int line, const char *text)
{
    struct buf printable = {.mem = journal->mem};
    for (struct slice rest = slice_str(text); rest.len > 0;) {
        text_printable(&printable, slice_cut(&rest, '\n'));
        buf_add_str(&printable, rest.len > 0 ? " " : "");
    }
    *ARRAY_PUSH(journal->mem, misses->list) = (struct run_miss){kind, line, buf_cstr(&printable)};
    misses->has[kind] = true;
}

/* Steps -----------------------------------------------------------------------------------------*/

static bool is_fault(const struct action *a)
{
    switch (a->kind) {
    case ACTION_WAIT:
    case ACTION_CTL:
    case ACTION_HEAL:
    case ACTION_EXIT:
    case ACTION_SAVE_DIR:
    case ACTION_BACKUP:
    case ACTION_UPGRADE:
    case ACTION_CTL_VIA:
    case ACTION_RUNBOOK: return false;
    case ACTION_START: return a->dir != DIR_OWN;
    default: return true;
    }
}

static bool is_fault_or_command(const struct action *a)
{
    return is_fault(a) || a->kind == ACTION_CTL;
}

/* A run that has ended early has not listed those of its disk faults that were still waiting. */
static size_t count_unlisted_disks(const struct run *run, size_t index, enum disk_fault_kind kind)
{
    const bool has_ended_early = run->journal->timeline_incomplete || run->journal->cut_short;
    size_t count = 0;
    ARRAY_EACH (mark, run->timeline->steps[index].disk_faults) {
        count +=
            has_ended_early && mark->kind == kind &&
            machine_disk_fault_is_idle(run->timeline->members[mark->member].host, mark->number);
    }
    return count;
}

/* True if one of the effects of a disk step has hit none of its victims. */
static bool has_idle_disk_effect(const struct run *run, size_t index)
{
    const struct step_state *st = &run->timeline->steps[index];
    const size_t victims = (size_t)MAX(__builtin_popcountll(st->record->victims), 1);
    size_t idle = 0;
    for (enum disk_fault_kind kind = 0; kind < DISK_FAULT_COUNT; kind++) {
        idle = MAX(idle, st->idle_effects[kind] + count_unlisted_disks(run, index, kind));
    }
    return st->futile + idle >= st->record->firings * victims;
}

/* A link fault is listed once for all of its firings. */
static bool has_spared_all(const struct run *run, size_t index)
{
    const struct step_state *st = &run->timeline->steps[index];
    switch (run->s->steps[index].action.kind) {
    case ACTION_DISK: return has_idle_disk_effect(run, index);
    case ACTION_LINK: return st->futile > 0;
    default: return st->futile >= st->record->firings;
    }
}

/* A recurring step keeps its title if a later firing is skipped. */
static bool has_begun(const struct step_record *record)
{
    return record->fired_ns != NEVER_NS || record->title != NULL;
}

static bool has_taken_effect(const struct run *run, size_t index)
{
    const struct step_state *st = &run->timeline->steps[index];
    const struct action *a = &run->s->steps[index].action;
    if (action_is_armed_first(a)) {
        return st->fault_count > 0;
    }
    if (!has_begun(st->record) || st->record->misses >= st->record->firings) {
        return false;
    }
    if (a->kind == ACTION_TRAP && st->record->victims != 0) {
        return st->trapped != 0;
    }
    return !has_spared_all(run, index);
}

bool run_step_is_idle(const struct run *run, size_t index)
{
    return is_fault_or_command(&run->s->steps[index].action) && !has_taken_effect(run, index);
}

/* The steps that `repeat` or `relay` makes of one step of the file have its position. */
static bool are_rounds(const struct step *a, const struct step *b)
{
    return position_equal(a->at, b->at) && a->action.kind == b->action.kind;
}

/* True for the first round of a step that was due, and has taken effect in none. */
static bool is_missed(const struct run *run, size_t index)
{
    const struct journal *journal = run->journal;
    for (size_t i = 0; i < journal->given->step_count; i++) {
        if (are_rounds(&run->s->steps[i], &run->s->steps[index]) &&
            (i < index || has_taken_effect(run, i))) {
            return false;
        }
    }
    return !journal->cut_short || journal->steps[index].firings > 0;
}

bool scenario_has_nemesis(const struct scenario *s)
{
    bool has_nemesis = s->swarm || s->failpoints.chance_ppm != 0 || s->walk.present;
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        has_nemesis |= s->nemesis[i].mean_ns != 0;
    }
    return has_nemesis;
}

/* False if the only random faults are kills that `restartable: false` forbids. */
static bool can_draw_fault(const struct journal *journal)
{
    const struct scenario *s = journal->given;
    const struct failpoint_draws *draws = &s->failpoints;
    const uint64_t killable = scenario_killable_instances(s, &journal->options.apps);
    const bool has_failpoint_target = (s->member_count > 0 && !draws->spares_members) ||
                                      (draws->kinds & bit(FAILPOINT_PAUSE)) != 0 ||
                                      (draws->instances & killable) != 0;
    bool can_draw = s->swarm || s->walk.present || (draws->chance_ppm != 0 && has_failpoint_target);
    for (enum nemesis_kind kind = 0; kind < NEMESIS_KINDS; kind++) {
        can_draw |= scenario_draws_kind(s, kind, &journal->options.apps);
    }
    return can_draw;
}

static bool has_random_fault(const struct run *run)
{
    bool has_fault = false;
    for (size_t i = run->journal->given->step_count; i < run->s->step_count && !has_fault; i++) {
        const struct step *step = &run->s->steps[i];
        has_fault =
            !step->is_literal && is_fault_or_command(&step->action) && has_taken_effect(run, i);
    }
    return has_fault;
}

static bool has_several_effects(const struct action *action)
{
    size_t count = 0;
    for (size_t kind = 0; kind < DISK_FAULT_COUNT && action->kind == ACTION_DISK; kind++) {
        count += disk_action_faults(&action->disk)[kind].present ? 1 : 0;
    }
    return count > 1;
}

static void add_idle_step(const struct run *run, size_t index, struct run_misses *misses)
{
    const struct journal *journal = run->journal;
    const struct step *step = &run->s->steps[index];
    const struct scenario *s = step->is_asked ? run->s : journal->given;
    struct buf title = {.mem = journal->mem};
    add(journal, misses, MISS_STEP, step->is_asked ? 0 : step->at.line,
        text_printf(journal->mem, "%s%s\"%s\" never took effect",
                    has_several_effects(&step->action) ? "at least a part of " : "",
                    step->is_asked ? "the requested step " : "",
                    scenario_step_title(s, index, &title)));
}

/* An application learns at once that a step of its was refused, but not that one had no effect. */
static void add_requested_steps(const struct run *run, struct run_misses *misses)
{
    for (size_t i = run->journal->given->step_count; i < run->s->step_count; i++) {
        const struct step *step = &run->s->steps[i];
        if (step->is_asked && is_fault(&step->action) && !step_is_optional(step) &&
            run->journal->steps[i].fired_ns != NEVER_NS && !has_taken_effect(run, i)) {
            add_idle_step(run, i, misses);
        }
    }
}

static void add_steps(const struct run *run, struct run_misses *misses)
{
    const struct journal *journal = run->journal;
    bool has_fault = has_random_fault(run);
    /* With the profile `calm`, a swarm asks for runs without faults. */
    const bool needs_random_fault = can_draw_fault(journal) && !journal->given->plan.is_optional &&
                                    journal->drawn.focus != FOCUS_CALM;
    bool lacks_fault = needs_random_fault && !has_fault && !journal->cut_short;
    if (lacks_fault) {
        add(journal, misses, MISS_NEMESIS, 0, "no random fault took effect");
    }
    for (size_t i = 0; i < journal->given->step_count; i++) {
        const struct step *step = &run->s->steps[i];
        if (step->action.kind == ACTION_WAIT || has_taken_effect(run, i)) {
            has_fault |= is_fault(&step->action);
        } else if (!step_is_optional(step) && is_missed(run, i)) {
            add_idle_step(run, i, misses);
            lacks_fault |= is_fault(&step->action);
        }
    }
    add_requested_steps(run, misses);
    misses->lacks_all_faults = lacks_fault && !has_fault;
}

/* The whole run ---------------------------------------------------------------------------------*/

static void add_events(const struct run *run, struct run_misses *misses)
{
    const struct journal *journal = run->journal;
    for (size_t i = 0; i < run->s->reach_count; i++) {
        const struct reach_spec *reach = &run->s->reaches[i];
        const enum reach result = run->timeline->reaches[i];
        if (result == REACH_UNCHECKED && !reach->may_be_hidden) {
            add(journal, misses, MISS_HIDDEN_EVENT, reach->at.line,
                text_printf(journal->mem, "not visible on this platform: %s", reach->text));
        } else if (result == REACH_MISSED && !reach->may_be_missed && !journal->cut_short) {
            add(journal, misses, MISS_EVENT, reach->at.line,
                text_printf(journal->mem, "never seen: %s", reach->text));
        }
    }
}

static bool has_recorded_failure(const struct journal *journal)
{
    const char *recorded = journal->given->from.fails;
    ARRAY_EACH (f, journal->failures) {
        if (recorded != NULL && run_fails_alike(recorded, f->checker)) {
            return true;
        }
    }
    return false;
}

struct run_misses run_misses(const struct run *run)
{
    struct run_misses misses = {0};
    if (!has_recorded_failure(run->journal)) {
        add_steps(run, &misses);
        add_events(run, &misses);
    }
    return misses;
}

void misses_add_gaps(struct run *run)
{
    if (run->journal->timeline_incomplete || !run->journal->had_timeline) {
        return; /* they are consequences of the failure that has ended the run */
    }
    const struct run_misses misses = run_misses(run);
    const bool needs_each_step =
        !scenario_is_whole_recording(run->journal->given) || misses.lacks_all_faults;
    ARRAY_EACH (miss, misses.list) {
        switch (miss->kind) {
        case MISS_STEP:
            if (needs_each_step) {
                journal_add_caveat_at(run->journal, CAVEAT_IDLE_STEP, miss->line, miss->text);
            }
            break;
        case MISS_NEMESIS:
            journal_add_caveat_at(run->journal, CAVEAT_NO_RANDOM_FAULT, miss->line, miss->text);
            break;
        case MISS_HIDDEN_EVENT:
            journal_add_caveat_at(run->journal, CAVEAT_NOT_VISIBLE, miss->line, miss->text);
            break;
        case MISS_EVENT: /* the timeline has listed it as not done */
        case MISS_KINDS: break;
        }
    }
}
