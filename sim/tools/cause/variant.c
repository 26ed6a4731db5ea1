/* Which steps can be a cause, and the scenario without some of them. No step is removed, so labels,
 * fingerprints and the random choices of other faults stay as they are. */
#include "base/each.h"
#include "base/fmt.h"
#include "base/macros.h"
#include "base/sort.h"
#include "base/text.h"
#include "impl.h"
#include "journal/fault_ends.h"
#include "scenario/command.h"
#include "scenario/difference.h"

enum step_role {
    ROLE_OTHER, /* a request, a check, or the end of a fault */
    ROLE_FAULT,
    /* It changes the cluster on purpose. Later steps and expectations rely on that, so it stays
     * unless an experiment is about this one step. */
    ROLE_OPERATION
};

static bool is_plain_start(const struct action *a)
{
    return a->dir == DIR_OWN && a->flags.count == 0 && a->program == NULL && a->data == NULL &&
           a->address == NULL;
}

static bool changes_cluster(const struct ctl_action *ctl)
{
    static const char *const commands[][2] = {
        {"move-leader", NULL}, {"compaction", NULL}, {"defrag", NULL},     {"member", "add"},
        {"member", "remove"},  {"member", "update"}, {"member", "promote"}};
    for (size_t i = 0; i < COUNT(commands); i++) {
        if (ctl_action_is(ctl, commands[i][0], commands[i][1])) {
            return true;
        }
    }
    return false;
}

static enum step_role role_of(const struct action *a, bool is_random)
{
    const enum step_role change = is_random ? ROLE_FAULT : ROLE_OPERATION;
    switch (a->kind) {
    case ACTION_WAIT:
    case ACTION_HEAL:
    case ACTION_EXIT:
    case ACTION_SAVE_DIR:
    case ACTION_CTL_VIA:
    case ACTION_BACKUP: return ROLE_OTHER;
    case ACTION_CTL:
        return (is_random && !ctl_action_is(&a->ctl, "put", NULL)) || changes_cluster(&a->ctl)
                   ? change
                   : ROLE_OTHER;
    case ACTION_START: return is_plain_start(a) ? ROLE_OTHER : change;
    case ACTION_UPGRADE:
    case ACTION_DNS: return change;
    case ACTION_TLS: return action_end_of(a) != ENDS_AT_ONCE ? ROLE_FAULT : change;
    default: return ROLE_FAULT;
    }
}

/* Returns the member or instance that the step has hit, or else one that the failure is about. */
static const char *host_of(const struct journal *journal, size_t step, const struct failure *f)
{
    const struct who_list *who = &journal->s->steps[step].action.who;
    uint64_t members = journal->steps[step].victims;
    if (who->count > 0 && who->items[0].kind == WHO_INSTANCE) {
        return journal->s->instances[who->items[0].member].name;
    }
    if (members == 0 && f->instance != NULL) {
        return f->instance;
    }
    members = members != 0 ? members : f->members | f->origin.members;
    if (members != 0) {
        return journal->s->members[__builtin_ctzll(members)].name;
    }
    const size_t leader = journal->steps[step].leader;
    return leader != NONE ? journal->s->members[leader].name : "";
}

/* Returns the title of a command in its short spelling: with names in place of the members' IDs and
 * URLs, and without the default URL of a new member. */
static const char *with_plain_names(const struct search *search, const char *title)
{
    static const char *const fields[] = {"id", "peer", "client"};
    struct mem *mem = search->mem;
    for (size_t i = 0; i < search->s->member_count; i++) {
        const char *name = search->s->members[i].name;
        const char *usual = text_printf(mem, " --peer-urls=${%s.peer}", name);
        if (strstr(title, text_printf(mem, "member add %s ", name)) != NULL) {
            title = scenario_replace(mem, title, usual, "");
        }
        for (size_t k = 0; k < COUNT(fields); k++) {
            title =
                scenario_replace(mem, title, text_printf(mem, "${%s.%s}", name, fields[k]), name);
        }
    }
    title = scenario_replace(mem, title, "${leader.id}", "leader");
    return scenario_replace(mem, title, "${follower.id}", "follower");
}

/* Returns what a title leaves out, although it tells the step from a harmless one. */
static const char *target_of(const struct search *search, const struct action *a)
{
    const struct who_list *via = &a->ctl.via;
    if (a->kind == ACTION_START && a->data != NULL) {
        return text_printf(search->mem, " with the data in `%s`", a->data);
    }
    if (a->kind == ACTION_CTL && ctl_action_is(&a->ctl, "defrag", NULL) && via->count == 1 &&
        via->items[0].kind == WHO_MEMBER) {
        return text_printf(search->mem, " on %s", search->s->members[via->items[0].member].name);
    }
    return "";
}

/* Returns after how long a later step has ended the fault of this one; 0 if none has. */
static int64_t length_of(const struct journal *journal, size_t step)
{
    int64_t end_ns = 0;
    ARRAY_EACH (fault, journal->faults) {
        end_ns = fault->step == step + 1 ? MAX(end_ns, fault_end_ns(journal, fault)) : end_ns;
    }
    const struct action *a = &journal->s->steps[step].action;
    const bool has_length = end_ns > 0 && end_ns < journal->end_ns &&
                            a->restart.kind == RESTART_NONE && !action_is_armed_first(a);
    return has_length ? end_ns - journal->steps[step].fired_ns : 0;
}

static struct suspect suspect_of(const struct search *search, const struct journal *journal,
                                 size_t index, const struct failure *f)
{
    const struct step *step = &search->s->steps[index];
    const struct step_record *st = &search->steps[index];
    const char *title = journal->steps[index].title;
    struct buf text = {.mem = search->mem};
    struct suspect suspect = {.step = index, .ended_ns = INT64_MAX, .shown.time_ns = st->fired_ns};
    if (st->firings > 1) {
        suspect.shown.recurs = true;
        suspect.shown.time_ns = step->trigger.kind == TRIGGER_EVERY ? step->trigger.every.low : 0;
        title = NULL; /* it has the members of the last firing */
    } else if (st->ended_ns != NEVER_NS) {
        suspect.ended_ns = st->ended_ns;
    }
    if (st->firings == 1 && action_is_armed_first(&step->action) && st->finished_ns != NEVER_NS) {
        suspect.shown.time_ns = st->finished_ns;
    }
    if (st->firings == 1 && step->action.kind != ACTION_CTL) {
        suspect.shown.length_ns = st->length_ns > 0 ? st->length_ns : length_of(journal, index);
    }
    /* The title of a rolling restart has the member that came last. */
    if (title == NULL || step->action.restart.kind == RESTART_ROLLING) {
        title = scenario_step_title(search->s, index, &text);
    }
    fmt(suspect.shown.step, sizeof(suspect.shown.step), "%s%s",
        step->action.kind == ACTION_CTL ? with_plain_names(search, title) : title,
        target_of(search, &step->action));
    fmt(suspect.shown.host, sizeof(suspect.shown.host), "%s", host_of(journal, index, f));
    return suspect;
}

static int by_time(const void *a, const void *b, void *ctx)
{
    const int64_t one_ns = ((const struct suspect *)a)->shown.time_ns;
    const int64_t two_ns = ((const struct suspect *)b)->shown.time_ns;
    (void)ctx;
    return (one_ns > two_ns) - (one_ns < two_ns);
}

bool suspects_are_possible(const struct scenario *s)
{
    bool has_any = scenario_draws_faults(s) || s->control;
    for (size_t i = 0; i < s->step_count; i++) {
        has_any |= role_of(&s->steps[i].action, s->steps[i].drawn) != ROLE_OTHER;
    }
    return has_any;
}

void suspects_list(struct search *search, const struct journal *journal, const struct failure *f)
{
    const struct scenario *given = search->subject->s;
    for (size_t i = 0; i < search->s->step_count; i++) {
        const struct step *step = &search->s->steps[i];
        /* In the recording of an earlier random run, requests look like random commands. */
        const bool is_request =
            step->action.kind == ACTION_CTL && !changes_cluster(&step->action.ctl);
        const bool is_random = i >= given->step_count || (given->steps[i].drawn && !is_request);
        const enum step_role role = role_of(&step->action, is_random);
        const bool has_failed = position_equal(step->at, search->failure.at);
        if (role == ROLE_OTHER || search->steps[i].fired_ns == NEVER_NS ||
            (has_failed && step->action.kind == ACTION_CTL)) {
            continue;
        }
        struct suspect suspect = suspect_of(search, journal, i, f);
        suspect.shown.is_operation = role == ROLE_OPERATION;
        suspect.shown.line = i < given->step_count ? given->steps[i].at.line : 0;
        suspect.shown.round = i < given->step_count ? (uint32_t)given->steps[i].round : 0;
        *ARRAY_PUSH(search->mem, search->suspects) = suspect;
    }
    sort_stable(search->suspects.items, search->suspects.count, sizeof(struct suspect), by_time,
                NULL, search->mem);
}

/* Variants --------------------------------------------------------------------------------------*/

/* Replaces the condition of a step by its time in the failed run. That counts from the step before
 * it if possible, so that the order of the steps stays with other seeds. */
static void give_time(const struct search *search, size_t index, int64_t time_ns, struct step *step)
{
    const int64_t before_ns = index > 0 ? search->steps[index - 1].finished_ns : NEVER_NS;
    struct trigger trigger = {
        .kind = TRIGGER_AT, .at = step->trigger.at, .point.offset_ns = time_ns};
    if (!step->trigger.dated && before_ns != NEVER_NS && before_ns <= time_ns &&
        !step_recurs(&search->s->steps[index - 1])) {
        trigger.kind = TRIGGER_AFTER;
        trigger.point =
            (struct point){.kind = POINT_STEP, .step = index - 1, .offset_ns = time_ns - before_ns};
    }
    step->trigger = trigger;
    step_mark_edit(step, "timed", "", search->mem);
}

/* Has the step do nothing, and finish when it did in the failed run. */
static void leave_out(const struct search *search, size_t index, struct step *step)
{
    const struct step_record *st = &search->steps[index];
    const int64_t finished_ns = MAX(st->finished_ns, st->fired_ns);
    step->action = (struct action){.kind = ACTION_WAIT, .at = step->action.at};
    step->expect = (struct step_expect){0};
    step->relay_part = RELAY_NONE;
    step_mark_edit(step, "left-out", "", search->mem);
    if (step_recurs(step) || st->fired_ns == NEVER_NS) {
        step->drawn = true; /* its condition need not come true */
    } else if (step->trigger.kind == TRIGGER_WHEN) {
        give_time(search, index, finished_ns, step);
    } else {
        step->trigger.point.offset_ns += finished_ns - st->fired_ns;
    }
}

/* True if faults had taken the member down before this `start` or `exit`, and all are left out. */
static bool stays_up(const struct search *search, const bool *kept, size_t index, size_t member)
{
    const int64_t now_ns = search->steps[index].fired_ns;
    const struct suspect *killer = NULL;
    bool was_hit = false;
    bool is_hit = false;
    ARRAY_EACH (suspect, search->suspects) {
        const struct step_record *st = &search->steps[suspect->step];
        if (suspect->step == index || st->fired_ns > now_ns || (st->victims & bit(member)) == 0) {
            continue;
        }
        const unsigned effects = action_effects(&search->s->steps[suspect->step].action);
        killer = (effects & ENDS_PROCESS) != 0 && suspect->ended_ns > now_ns ? suspect : killer;
        was_hit = true;
        is_hit |= kept[suspect - search->suspects.items];
    }
    return killer != NULL ? !kept[killer - search->suspects.items] : was_hit && !is_hit;
}

/* Keeps a `start` or `exit` from failing because its member is still running. */
static void fit_to_faults(const struct search *search, const bool *kept, size_t index,
                          struct step *step)
{
    struct who_list *who = &step->action.who;
    /* Such a step is carried out as it is written, or skipped. */
    if (step->action.kind == ACTION_START && !step->expect.present &&
        !position_equal(step->at, search->failure.at)) {
        step->drawn = step->is_literal = true;
    }
    if (step->drawn && who->count == 1) {
        return;
    }
    struct who_list down = {.items = mem_zalloc(search->mem, who->count + 1, sizeof(struct who))};
    ARRAY_EACH (item, *who) {
        if (item->kind != WHO_MEMBER || !stays_up(search, kept, index, item->member)) {
            down.items[down.count++] = *item;
        } else {
            step_mark_edit(step, "stays-up", search->s->members[item->member].name, search->mem);
        }
    }
    *who = down;
    if (down.count == 0) {
        leave_out(search, index, step);
    }
}

struct scenario variant_of(const struct search *search, const bool *kept)
{
    struct scenario s = *search->s;
    s.steps = mem_zalloc(search->mem, s.step_count + 1, sizeof(s.steps[0]));
    for (size_t i = 0; i < s.step_count; i++) {
        struct step *step = &s.steps[i];
        *step = search->s->steps[i];
        /* A fault for which the failed run has ended too early cannot have caused anything. */
        if (search->steps[i].fired_ns == NEVER_NS && role_of(&step->action, false) == ROLE_FAULT &&
            !position_equal(step->at, search->failure.at)) {
            leave_out(search, i, step);
        }
    }
    for (size_t i = 0; i < search->suspects.count; i++) {
        const size_t index = search->suspects.items[i].step;
        struct action *a = &s.steps[index].action;
        if (!kept[i] && a->kind == ACTION_START) {
            *a = (struct action){.kind = ACTION_START, .at = a->at, .who = a->who};
            s.steps[index].expect = (struct step_expect){0};
            step_mark_edit(&s.steps[index], "plain", "", search->mem);
        } else if (!kept[i]) {
            leave_out(search, index, &s.steps[index]);
        }
    }
    for (size_t i = 0; i < s.step_count; i++) {
        const enum action_kind kind = s.steps[i].action.kind;
        if ((kind == ACTION_START || kind == ACTION_EXIT) && !s.steps[i].drawn) {
            fit_to_faults(search, kept, i, &s.steps[i]);
        }
    }
    return s;
}

bool variant_time_missed_steps(const struct search *search, const struct journal *journal,
                               struct scenario *s)
{
    bool has_changed = false;
    for (size_t i = 0; i < s->step_count; i++) {
        struct step *step = &s->steps[i];
        if (step->trigger.kind == TRIGGER_WHEN && !step_recurs(step) &&
            journal->steps[i].firings == 0 && journal->steps[i].watched_ns != 0 &&
            search->steps[i].fired_ns != NEVER_NS &&
            search->steps[i].fired_ns < failed_run_cut_ns(search)) {
            give_time(search, i, search->steps[i].fired_ns, step);
            has_changed = true;
        }
    }
    return has_changed;
}
