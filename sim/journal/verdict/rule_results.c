/* Records how the cases of rules have ended, and decides which rules a run can check. */
#include "journal/rule_results.h"

#include "base/assert.h"
#include "base/each.h"
#include "base/text.h"
#include "journal/halt.h"
#include "journal/place.h"
#include "rules/sums.h"

static unsigned needs_lacking(const struct journal *journal)
{
    const struct oracle_timeouts *timeouts = &journal->oracle.timeouts;
    return (journal_sees_elections(journal) ? 0 : NEEDS_ELECTIONS) |
           (!journal_can(journal, SEES_EVENTS) ? NEEDS_EVENTS : 0) |
           (!journal_can(journal, SEES_STORAGE) ? NEEDS_STORAGE : 0) |
           (!journal_can(journal, HAS_VIRTUAL_TIME) ? NEEDS_SIMULATED_TIME : 0) |
           (journal_can(journal, RUNS_PROGRAM) ? NEEDS_BUILT_IN : 0) | journal->system->lacks |
           (journal->epochs.count > 1 ? NEEDS_ONE_EPOCH : 0) |
           (timeouts->election_least_ns != timeouts->election_ns ? NEEDS_EQUAL_TIMEOUTS : 0) |
           (journal->calls_held_back ? NEEDS_FREE_STREAMS : 0) |
           (journal->drawn.focus == FOCUS_RECOVERY && journal->epochs.count > 1 ? NEEDS_NO_RECOVERY
                                                                                : 0) |
           (history_lacks_calls(journal) ? NEEDS_KNOWN_CLIENTS : 0) |
           (journal->cut_short ? NEEDS_WHOLE_RUN : 0);
}

bool rule_applies(struct journal *journal, enum rule_name rule)
{
    unsigned lacks = rule_at(rule)->needs & needs_lacking(journal);
    if ((journal->system->lacks & NEEDS_ETCD_API) != 0 && !rule_at(rule)->any_system) {
        lacks = NEEDS_ETCD_API;
    }
    journal->tally.rules[rule].lacks |= lacks;
    return lacks == 0;
}

bool rule_applies_so_far(struct journal *journal, enum rule_name rule)
{
    return rule_applies(journal, rule) || journal->tally.rules[rule].lacks == NEEDS_WHOLE_RUN;
}

bool rule_needs(struct journal *journal, enum rule_name rule, enum need need, bool holds)
{
    if (!holds) {
        ASSERT((rule_at(rule)->needs & 1U << need) != 0);
        journal->tally.rules[rule].lacks |= 1U << need;
    }
    return holds;
}

void rules_end(struct journal *journal)
{
    if (journal->member_count == 0 && journal_has_applications(journal) && !journal->cut_short) {
        return; /* no rule about a cluster is missed */
    }
    for (enum rule_name rule = 0; rule < RULE_COUNT; rule++) {
        if (!rule_at(rule)->when_asked) {
            (void)rule_applies(journal, rule);
        }
    }
    for (enum need need = 0; need < NEED_COUNT && !journal_can(journal, RUNS_PROGRAM); need++) {
        struct buf text = {.mem = journal->mem};
        if (rules_write_unchecked(&journal->tally, need, &text)) {
            *PUSH(journal, journal->caveats) = (struct caveat){
                CAVEAT_NOT_CHECKED, text_printf(journal->mem, "not checked: %s", buf_cstr(&text)),
                1, .is_routine = need == NEED_KNOWN_CLIENTS || need == NEED_NO_WRITERS};
        }
        buf_fini(&text);
    }
}

void rule_met(struct journal *journal, enum rule_name rule, struct position at, const char *subject,
              const char *got)
{
    const struct met_expectation met = {at, subject,
                                        text_printf(journal->mem, "%s: %s", subject, got)};
    rule_held(journal, rule);
    for (size_t i = 0; i < journal->met.count; i++) {
        struct met_expectation *earlier = &journal->met.items[i];
        if (position_equal(earlier->at, at) && strcmp(earlier->subject, subject) == 0) {
            *earlier = met;
            return;
        }
    }
    *PUSH(journal, journal->met) = met;
}

static void add_caveat(struct journal *journal, enum exemption_name exemption, const char *text,
                       size_t count)
{
    if (!exemption_at(exemption)->has_caveat) {
        return;
    }
    enum caveat_kind kind = exemption_at(exemption)->caveat;
    journal_add_caveat(journal, kind, text != NULL ? text : caveat_words(kind), count)->exemption =
        exemption;
}

void rule_exempted_as(struct journal *journal, enum rule_name rule, enum exemption_name exemption,
                      const char *text, size_t count)
{
    tally_exempted(&journal->tally, rule, exemption, count);
    add_caveat(journal, exemption, text, count);
}

void rules_add(struct journal *journal, const struct rule_tally *tally, const char *const *texts)
{
    for (size_t i = 0; i < RULE_COUNT; i++) {
        journal->tally.rules[i].held += tally->rules[i].held;
        journal->tally.rules[i].exempted += tally->rules[i].exempted;
        journal->tally.rules[i].lacks |= tally->rules[i].lacks;
    }
    for (enum exemption_name i = EXEMPTION_NONE + 1; i < EXEMPTION_COUNT; i++) {
        journal->tally.exemptions[i] += tally->exemptions[i];
        if (tally->exemptions[i] > 0) {
            add_caveat(journal, i, texts[i], tally->exemptions[i]);
        }
    }
}

void rule_exempted(struct journal *journal, enum rule_name rule, enum exemption_name exemption)
{
    rule_exempted_as(journal, rule, exemption, NULL, 1);
}

static const char *part_of(struct journal *journal, struct slice of_row, const char *of_checker)
{
    ASSERT(of_row.len == 0 || of_checker == NULL);
    return of_checker != NULL ? of_checker : text_copy_slice(journal->mem, of_row);
}

static void write_text(struct journal *journal, struct failure *failure,
                       const struct breach *breach)
{
    struct reason_layout *parts = &failure->layout;
    struct buf text = {.mem = journal->mem};
    *parts = (struct reason_layout){.at = breach->at, .law = breach->objection != NULL ? 1 : 0};
    if (breach->at.line != 0) {
        buf_printf(&text, "%s:%d:%d: ", journal->s->path, breach->at.line, breach->at.column);
    }
    buf_add_str(&text, failure->what);
    if (breach->text == NULL) {
        parts->law = reason_last_line(buf_cstr(&text)) + 1;
        buf_printf(&text, "\nrule: %s", failure->row->law);
    }
    if (breach->details != NULL) {
        buf_printf(&text, "\n%s", breach->details);
    }
    parts->expected = reason_add_part(&text, "expected", breach->expected);
    parts->got = reason_add_part(&text, "got", breach->got);
    const uint32_t why = reason_add_part(&text, "why", breach->why);
    const uint32_t advice = reason_add_part(&text, "advice", breach->advice);
    parts->why = why != 0 ? why : advice;
    if (breach->tail != NULL) {
        buf_add_str(&text, "\nits last lines:\n");
        parts->tail = reason_last_line(buf_cstr(&text));
        buf_add_str(&text, breach->tail);
    }
    failure->text = buf_cstr(&text);
}

static void describe(struct journal *journal, struct failure *failure, enum rule_name rule,
                     const struct breach *breach)
{
    const struct rule *row = rule_at(rule);
    const struct rule_parts parts = rule_parts(row);
    const char *group = text_copy_slice(journal->mem, parts.group);
    ASSERT(rule_applies_so_far(journal, rule));
    journal->tally.rules[rule].broken++;
    failure->row = row;
    failure->match = (struct bug_match){0};
    failure->verdict = row->verdict;
    failure->rule = part_of(journal, parts.name, breach->name);
    failure->place = part_of(journal, parts.place, breach->place);
    failure->checker = text_printf(journal->mem, "%s/%s%s%s", group, failure->rule,
                                   *failure->place != '\0' ? "/" : "", failure->place);
    failure->what = breach->text != NULL ? breach->text
                    : breach->what != NULL
                        ? breach->what
                        : text_printf(journal->mem, "%s: %s", group, failure->rule);
    failure->details = breach->details != NULL ? breach->details : "";
    failure->why = breach->why != NULL ? breach->why : "";
    failure->advice = breach->advice != NULL ? breach->advice : "";
    write_text(journal, failure, breach);
}

static struct failure_calls calls_of(const struct journal *journal, const struct breach *breach)
{
    const struct call *calls = journal->calls.calls.items;
    const struct op *op = breach->op;
    if (breach->call != NULL || op == NULL) {
        return (struct failure_calls){
            .failed = breach->call != NULL ? (uint32_t)(breach->call - calls) + 1 : 0,
            .earlier = breach->earlier != NULL ? (uint32_t)(breach->earlier - calls) + 1 : 0};
    }
    return (struct failure_calls){.client = op->client,
                                  .from_ns = op->call_ns,
                                  .until_ns = op->return_ns != NEVER_NS ? op->return_ns
                                                                        : journal_now(journal)};
}

/* True if the run cannot continue after a failure of this rule. */
static bool halts_run(const struct journal *journal, enum rule_name rule)
{
    switch (rule) {
    case RULE_NODE_SOUND:
    case RULE_EVENT_LIMIT:
    case RULE_TIME_ADVANCES:
    case RULE_MACHINE_WORKS:
    case RULE_FORMED: return true;
    default: break;
    }
    enum verdict verdict = rule_at(rule)->verdict;
    if (journal->phase == RUN_BOOTING) {
        return verdict >= VERDICT_STALLED;
    }
    if (journal_can(journal, RUNS_PROGRAM)) {
        return false;
    }
    /* The built-in server asserts its invariants, so it would probably abort a little later. That
     * is no loss after a broken invariant of Raft, which keeps the name of the run. */
    return journal->broken.event != 0 ? verdict > VERDICT_UNSAFE : verdict >= VERDICT_UNSAFE;
}

static void stop_if_needed(struct journal *journal, const struct failure *failure)
{
    const enum rule_name rule = (enum rule_name)rule_number(failure->row);
    /* The deadlines of the built-in server assume that all earlier ones were met. */
    bool ends_timeline = journal->phase == RUN_TIMELINE && !journal_can(journal, RUNS_PROGRAM) &&
                         rule_at(rule)->verdict == VERDICT_STALLED;
    bool halts = journal->phase != RUN_OVER && halts_run(journal, rule);
    if (halts && failure->violation != NULL) {
        journal_continue_broken(journal);
    } else if (halts) {
        journal_halt(journal);
    } else if (ends_timeline) {
        journal->stopping = true;
        journal->timeline_incomplete |= journal->end_ns == 0;
    }
}

/* True if the same check has failed at an earlier time, for the same members, step and file. */
static bool is_repetition(const struct journal *journal, const struct failure *failure)
{
    ARRAY_EACH (earlier, journal->failures) {
        if (earlier->row == failure->row && earlier->time_ns < failure->time_ns &&
            earlier->members == failure->members &&
            (failure->row != rule_at(RULE_AUDIT_FILES) ||
             strcmp(earlier->place, failure->place) == 0) &&
            earlier->layout.at.line == failure->layout.at.line &&
            strcmp(earlier->checker, failure->checker) == 0) {
            return true;
        }
    }
    return false;
}

/* True if the run has a failure of the rule that no known bug explains. */
static bool has_unexplained(struct journal *journal, const struct rule *rule)
{
    for (size_t i = 0; i < journal->failures.count; i++) {
        const struct failure *f = &journal->failures.items[i];
        if (f->row == rule && !journal_explains(journal, f)) {
            return true;
        }
    }
    return false;
}

/* True if a known bug explains each earlier violation of the same rule of Raft, but not this one.
 */
static bool has_new_cause(struct journal *journal, const struct failure *failure)
{
    if (failure->violation == NULL || journal->system->recognise == NULL) {
        return false;
    }
    return !has_unexplained(journal, failure->row) && !journal_explains(journal, failure);
}

/* Adds the failure to the list, unless it only repeats an entry while the run continues. */
static struct failure *record_failure(struct journal *journal, const struct failure *failure)
{
    struct failure *entry;
    if (journal->phase != RUN_OVER && is_repetition(journal, failure) &&
        !has_new_cause(journal, failure)) {
        journal->tally.rules[rule_number(failure->row)].broken--;
        entry = &journal->repeated;
    } else {
        entry = PUSH(journal, journal->failures);
    }
    *entry = *failure;
    if (entry != &journal->repeated && journal->record != NULL && journal->phase != RUN_OVER &&
        !journal->halted) {
        entry->moment = journal_save_moment(journal);
    }
    return entry;
}

/* A checker finds wrong responses after the run, also those from before the broken invariant. */
static bool is_follow_up(const struct journal *journal, const struct failure *failure,
                         const struct breach *breach)
{
    if (journal->broken.event == 0 || failure->verdict == VERDICT_NONDETERMINISTIC) {
        return false;
    }
    if (breach->call == NULL) {
        return failure->event > journal->broken.event;
    }
    return breach->call->end_ns > journal->broken.time_ns ||
           (breach->earlier != NULL && breach->earlier->end_ns > journal->broken.time_ns);
}

struct failure *rule_broken(struct journal *journal, enum rule_name rule, struct breach breach)
{
    struct failure *failure = &(struct failure){0};
    if (breach.place == NULL && breach.at.line != 0) {
        breach.place = journal_place(journal, breach.at);
    }
    describe(journal, failure, rule, &breach);
    failure->log = breach.log;
    failure->members = breach.members;
    failure->instance = breach.instance;
    failure->key = breach.key;
    failure->command = breach.command;
    failure->command_error = breach.command_error;
    failure->limit = breach.limit;
    failure->objection = breach.objection;
    failure->violation = breach.violation;
    failure->missed = breach.missed;
    failure->origin = breach.origin;
    failure->calls = calls_of(journal, &breach);
    if (breach.op != NULL && breach.op->return_ns != NEVER_NS) {
        failure->time_ns = breach.op->return_ns;
        failure->event = breach.op->return_event;
        failure->line = 0;
    } else {
        failure->time_ns = journal_now(journal);
        failure->event = journal->engine->event;
        failure->line = journal->record != NULL ? journal->record->lines.count : 0;
    }
    failure->is_follow_up = is_follow_up(journal, failure, &breach);
    stop_if_needed(journal, failure);
    return record_failure(journal, failure);
}

void rule_broken_once(struct journal *journal, enum rule_name rule, struct breach breach)
{
    bool is_first = !rule_has_failed(journal, rule);
    if (has_unexplained(journal, rule_at(rule))) {
        return;
    }
    size_t failures = journal->failures.count;
    const struct failure *failure = rule_broken(journal, rule, breach);
    if (!is_first && journal_explains(journal, failure)) {
        journal->failures.count = failures;
        journal->tally.rules[rule].broken -= failure != &journal->repeated;
    }
}

void rule_broken_instead(struct journal *journal, struct failure *failure, enum rule_name rule,
                         const char *preface)
{
    journal->tally.rules[rule_number(failure->row)].broken--;
    describe(journal, failure, rule, &(struct breach){.text = preface, .details = failure->text});
}
