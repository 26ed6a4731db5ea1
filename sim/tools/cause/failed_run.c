/* Repeats the failed run, and recognises its failure in other runs. */
#include "base/each.h"
#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "output/conclude.h"
#include "runner/moments.h"

static const char *identifier_of(const struct failure *f, struct mem *mem)
{
    struct buf text = {.mem = mem};
    run_identifier(f->checker, &f->cause, &text);
    return buf_cstr(&text);
}

/* Returns the worst failure, or beside a known bug the one that the page calls new. */
static const struct failure *worst_new_failure(const struct journal *journal)
{
    const struct run_summary sum = journal_summary(journal);
    ARRAY_EACH (f, journal->failures) {
        if (sum.match.bug != NULL && sum.further_count > 0 && f->match.bug == NULL &&
            f->acceptance == NOT_ACCEPTED && strcmp(f->checker, sum.further->fingerprint) == 0) {
            return f;
        }
    }
    return journal_worst_failure(journal);
}

const char *cause_new_failure(const struct run *run, struct mem *mem)
{
    const struct failure *found = worst_new_failure(run_journal(run));
    const bool is_new =
        found != NULL && found->match.bug == NULL && found->verdict >= VERDICT_UNMET;
    return is_new ? identifier_of(found, mem) : NULL;
}

static struct signature signature_of(const struct failure *f, struct mem *mem)
{
    /* Such a metric can be too high in one run, and too low in another. */
    const bool has_two_sides =
        f->limit != NULL && f->limit->compare.op == COMPARE_EQ && f->limit->compare.value != 0;
    /* A member that is down, or no leader at all, is another failure than a wrong role or leader.
     */
    const struct slice got =
        f->layout.got != 0 ? reason_line(f->text, f->layout.got) : slice_str("");
    const char *value = text_copy_slice(mem, got);
    const bool is_absence = f->row == rule_at(RULE_EXPECT_END) &&
                            (text_ends_with(value, " down") || text_ends_with(value, " none"));
    return (struct signature){.fingerprint = text_copy(mem, f->checker),
                              .cause = text_copy(mem, f->cause.name),
                              .bug = f->match.bug,
                              .at = f->layout.at,
                              .has_command_error = f->command_error != NULL,
                              .value = has_two_sides || is_absence ? value : ""};
}

static bool is_same(const struct signature *a, const struct signature *b)
{
    return strcmp(a->fingerprint, b->fingerprint) == 0 && strcmp(a->cause, b->cause) == 0 &&
           a->bug == b->bug && position_equal(a->at, b->at) &&
           a->has_command_error == b->has_command_error && strcmp(a->value, b->value) == 0;
}

static struct outcome outcome_of(const struct journal *journal, const struct failure *f)
{
    const int64_t from_ns = f->origin.from_ns > 0 ? f->origin.from_ns : f->time_ns;
    const int64_t to_ns = f->origin.to_ns > 0 ? f->origin.to_ns : f->time_ns;
    return (struct outcome){.kind = OUTCOME_FAILS,
                            .from_ns = journal_time(journal, MIN(from_ns, to_ns)),
                            .to_ns = journal_time(journal, to_ns),
                            .runs = 1};
}

bool outcome_has_incident(struct outcome o, struct outcome incident)
{
    /* Chance can shift a short incident. Long ones have to overlap by half of the shorter one. */
    const int64_t length_ns = incident.to_ns - incident.from_ns;
    const int64_t slack_ns = MAX(NEAR_NS - length_ns, -MIN(length_ns, o.to_ns - o.from_ns) / 2);
    return o.kind == OUTCOME_FAILS && o.from_ns <= incident.to_ns + slack_ns &&
           incident.from_ns <= o.to_ns + slack_ns;
}

static struct run *repeat(struct search *search)
{
    const int64_t before_ns = search_spent_ns(search);
    struct run *run = run_new(search->s, &search->subject->options);
    run_go(run);
    search->run_ns = search_spent_ns(search) - before_ns;
    search->cause.runs++;
    return run;
}

static const struct failure *find_identified(const struct search *search,
                                             const struct journal *journal)
{
    const char *wanted = search->subject->identifier;
    const struct failure *worst = journal_worst_failure(journal);
    if (wanted == NULL) {
        const char *recorded = search->s->from.fails;
        ARRAY_EACH (f, journal->failures) {
            if (recorded != NULL && run_fails_alike(recorded, f->checker)) {
                return f;
            }
        }
        return worst_new_failure(journal);
    }
    if (worst != NULL && strcmp(identifier_of(worst, search->mem), wanted) == 0) {
        return worst;
    }
    ARRAY_EACH (f, journal->failures) {
        if (strcmp(identifier_of(f, search->mem), wanted) == 0) {
            return f;
        }
    }
    return NULL;
}

/* A recording has other names for its steps, so the time decides among similar failures. */
static const struct failure *find_recorded(const struct search *search,
                                           const struct journal *journal)
{
    const struct failure *found = NULL;
    int64_t least_ns = INT64_MAX;
    ARRAY_EACH (f, journal->failures) {
        const int64_t later_ns = outcome_of(journal, f).from_ns - search->failed.from_ns;
        const int64_t apart_ns = MAX(later_ns, -later_ns);
        if (run_fails_alike(search->failure.fingerprint, f->checker) &&
            f->match.bug == search->failure.bug && apart_ns < least_ns) {
            found = f;
            least_ns = apart_ns;
        }
    }
    return found;
}

static int64_t timeline_ns(const struct journal *journal, int64_t engine_ns)
{
    return engine_ns != NEVER_NS ? journal_time(journal, engine_ns) : NEVER_NS;
}

/* Returns the command whose expectation has failed, if it is checked once; otherwise NONE. */
static size_t find_failed_step(const struct search *search, const struct failure *failure)
{
    size_t found = NONE;
    size_t checks = 0;
    for (size_t i = 0; i < search->s->step_count; i++) {
        const struct step *step = &search->s->steps[i];
        if (position_equal(step->at, failure->layout.at) && step->action.kind == ACTION_CTL) {
            found = search->steps[i].finished_ns != NEVER_NS && !step_recurs(step) ? i : NONE;
            checks++;
        }
    }
    return checks == 1 ? found : NONE;
}

int64_t failed_run_cut_ns(const struct search *search)
{
    /* The evidence for a known bug can come later. */
    const bool can_cut = search->failed_step != NONE && search->failure.bug == NULL &&
                         target_can(search->subject->options.target, HAS_VIRTUAL_TIME);
    return can_cut ? search->steps[search->failed_step].finished_ns + NEAR_NS : INT64_MAX;
}

static void note_run(struct search *search, const struct run *run, const struct failure *failure)
{
    const struct journal *journal = run_journal(run);
    search->steps = mem_zalloc(search->mem, search->s->step_count + 1, sizeof(search->steps[0]));
    for (size_t i = 0; i < search->s->step_count; i++) {
        const struct step_record *st = &journal->steps[i];
        search->steps[i] =
            (struct step_record){.fired_ns = timeline_ns(journal, st->fired_ns),
                                 .finished_ns = timeline_ns(journal, st->finished_ns),
                                 .ended_ns = timeline_ns(journal, st->ended_ns),
                                 .length_ns = st->length_ns,
                                 .firings = st->firings,
                                 .victims = st->victims,
                                 .leader = st->leader};
    }
    ARRAY_EACH (f, journal->failures) {
        *ARRAY_PUSH(search->mem, search->fingerprints) = text_copy(search->mem, f->checker);
    }
    search->failure = signature_of(failure, search->mem);
    search->failed = outcome_of(journal, failure);
    search->failed_step = find_failed_step(search, failure);
    search->events = run_summary(run).events;
    search->first_leader = run_past(run, 0).leader;
    suspects_list(search, journal, failure);
    fork_points_begin(search, run);
}

/* Returns NULL if the file has mistakes. */
static const struct scenario *recording_of(const struct run *run, struct mem *mem)
{
    struct buf text = {.mem = mem};
    struct buf mistakes = {.mem = mem};
    struct scenario *s = NULL;
    size_t count = 0;
    run_write(run, "unsaved", &text);
    return scenario_parse(buf_slice(&text), "recording", &s, &mistakes, &count) == 0 ? s : NULL;
}

static void note_in_table(const struct search *search, const struct journal *journal,
                          const struct failure *f)
{
    struct cause_table *table = &search->study->table;
    table->passes = f == NULL || f->row == rule_at(RULE_NO_GAP);
    if (!table->passes) {
        const struct conclusion c =
            output_conclusion_of(journal, &(struct run_failure){.reason = f->text}, search->mem);
        fmt(table->headline, sizeof(table->headline), "%s", conclusion_headline(&c));
        fmt(table->identifier, sizeof(table->identifier), "%s", identifier_of(f, search->mem));
        fmt(table->fingerprint, sizeof(table->fingerprint), "%s", f->checker);
        table->failure_ns = journal_time(journal, f->time_ns);
    }
}

bool failed_run_repeat(struct search *search)
{
    search->s = search->subject->s;
    struct run *run = repeat(search);
    const struct journal *journal = run_journal(run);
    const struct failure *failure = find_identified(search, journal);
    if (search->study != NULL) {
        note_in_table(search, journal, failure);
        failure = search->study->table.passes ? NULL : failure;
    }
    for (size_t i = 0; i < journal->s->step_count; i++) {
        search->has_requested_faults |= journal->s->steps[i].is_asked;
    }
    /* Each random fault depends on the state of the cluster. Without one, all later ones would be
     * different, so the experiments use a recording. */
    if (failure != NULL && scenario_draws_faults(search->s)) {
        search->failure = signature_of(failure, search->mem);
        search->failed = outcome_of(journal, failure);
        search->s = recording_of(run, search->mem);
        run_free(run);
        if (search->s == NULL) {
            return false;
        }
        run = repeat(search);
        failure = find_recorded(search, run_journal(run));
    }
    if (failure != NULL) {
        note_run(search, run, failure);
    }
    run_free(run);
    return failure != NULL;
}

/* True if another failure may have kept the searched one from happening, or from being seen. A
 * missed expectation does not: many expect the effect of a fault that is now left out. */
static bool may_hide_failure(const struct search *search, const struct journal *journal,
                             const struct failure *f)
{
    if (f->layout.at.line != 0 && position_equal(f->layout.at, search->failure.at)) {
        return true;
    }
    if (text_is_among(f->checker, search->fingerprints.items, search->fingerprints.count)) {
        return strcmp(f->checker, search->failure.fingerprint) == 0 && f->layout.at.line == 0;
    }
    for (size_t i = 0; i < journal->s->step_count; i++) {
        const struct step *step = &journal->s->steps[i];
        if (position_equal(step->at, f->layout.at) && step->action.kind != ACTION_CTL) {
            return true;
        }
    }
    return (f->verdict != VERDICT_UNMET && f->verdict != VERDICT_UNDECIDED) ||
           f->layout.at.line == 0 || f->instance != NULL;
}

/* True if a written step has not fired, although it did in the failed run. */
static bool lacks_step(const struct search *search, const struct journal *journal)
{
    for (size_t i = 0; i < search->s->step_count; i++) {
        if (search->steps[i].firings > 0 && journal->steps[i].firings == 0 &&
            !journal->s->steps[i].drawn && search->steps[i].fired_ns < failed_run_cut_ns(search)) {
            return true;
        }
    }
    return false;
}

struct outcome failed_run_compare(const struct search *search, const struct run *run)
{
    const struct journal *journal = run_journal(run);
    struct outcome outcome = {.kind = OUTCOME_HOLDS};
    ARRAY_EACH (f, journal->failures) {
        const struct signature signature = signature_of(f, search->mem);
        if (is_same(&signature, &search->failure)) {
            return outcome_of(journal, f);
        }
        if (may_hide_failure(search, journal, f) || journal->halted ||
            journal->timeline_incomplete || lacks_step(search, journal)) {
            outcome.kind = OUTCOME_OPEN;
        }
    }
    return outcome;
}
