/* Counts the runs of each scenario, and checks the answers. */
#include "state_impl.h"

#include "base/text.h"
#include "rules/bug.h"
#include "scenario/printed_command.h"

#define EXIT_UNUSABLE_INPUT 2

static int read_names(const struct checkup *c, const char *list, bool accepts, uint32_t *set,
                      struct buf *why)
{
    for (struct slice rest = slice_str(list != NULL ? list : ""); rest.len > 0;) {
        struct slice name = slice_cut(&rest, ',');
        size_t i = 0;
        while (i < c->count && !slice_eq_str(name, c->answers[i].event.name)) {
            i++;
        }
        bool is_of_state =
            accepts ? findings_accept(c->state, name) : slice_eq_str(name, CHECKUP_STATE);
        if (i == c->count && !is_of_state) {
            buf_printf(why, "\"%.*s\" is not a question of this checkup; they are", (int)name.len,
                       (const char *)name.ptr);
            for (i = 0; i < c->count; i++) {
                buf_printf(why, " %s", c->answers[i].event.name);
            }
            buf_add_str(why, accepts ? "; or name a finding" : " " CHECKUP_STATE);
            return ERR_USAGE;
        }
        *set |= 1U << i;
    }
    return 0;
}

int checkup_choose(struct checkup *c, const char *only, const char *accepted, struct buf *why)
{
    uint32_t kept = 0;
    uint32_t accepts = 0;
    size_t count = c->count;
    if (read_names(c, only, false, &kept, why) != 0 ||
        read_names(c, accepted, true, &accepts, why) != 0) {
        return ERR_USAGE;
    }
    c->count = 0;
    for (size_t i = 0; i < count; i++) {
        /* Reproducing the bugs takes ten times as long as all other questions. */
        c->runs_bugs &= !c->answers[i].of_bugs || (kept >> i & 1) != 0;
        c->answers[i].accepted = (accepts >> i & 1) != 0;
        if (kept == 0 || (kept >> i & 1) != 0) {
            c->answers[c->count++] = c->answers[i];
        }
    }
    return 0;
}

int64_t play_median(const struct play *play, enum figure_kind kind)
{
    const struct play_values *v = &play->values[kind];
    return v->count > 0 ? v->items[figures_rank(v->count, 50)] : NOT_MEASURED;
}

int64_t play_worst(const struct play *play, enum figure_kind kind)
{
    const struct play_values *v = &play->values[kind];
    return v->count > 0 ? v->items[figure_types[kind].worse > 0 ? v->count - 1 : 0] : NOT_MEASURED;
}

static void insert(struct mem *mem, struct play_values *v, int64_t value)
{
    size_t i = v->count;
    (void)ARRAY_PUSH(mem, *v);
    for (; i > 0 && v->items[i - 1] > value; i--) {
        v->items[i] = v->items[i - 1];
    }
    v->items[i] = value;
}

/* From best to worst. */
enum result {
    RESULT_NO_VIOLATION,
    RESULT_KNOWN_BUG,
    RESULT_NEW_FAILURE
};

static enum result result_of(enum verdict verdict, const struct bug *bug)
{
    if (bug != NULL) {
        return RESULT_KNOWN_BUG;
    }
    return verdict > VERDICT_UNMET ? RESULT_NEW_FAILURE : RESULT_NO_VIOLATION;
}

/* True if a run is worse than the worst one so far. */
static bool is_worst_run(const struct play *play, enum verdict verdict, const struct bug *bug,
                         const struct run_outcome *outcome)
{
    if (result_of(verdict, bug) != result_of(play->verdict, play->bug)) {
        return result_of(verdict, bug) > result_of(play->verdict, play->bug);
    }
    if (bug == NULL && verdict != play->verdict) {
        return verdict > play->verdict;
    }
    if (outcome_grade(outcome) != outcome_grade(&play->outcome)) {
        return outcome_grade(outcome) > outcome_grade(&play->outcome);
    }
    return outcome->outage_ns > play->outcome.outage_ns;
}

void play_count_run(struct checkup *c, struct play *play, const struct campaign_run *run)
{
    const struct run_summary *sum = run->summary;
    struct run_failure failure = run_worst_failure(sum);
    struct buf command = {.mem = c->mem};
    for (size_t i = 0; i < sum->further_count && sum->match.bug != NULL; i++) {
        const struct run_failure *other = &sum->further[i];
        if (other->match.bug == NULL &&
            (failure.match.bug != NULL || other->rule->verdict > failure.rule->verdict)) {
            failure = *other;
        }
    }
    enum verdict verdict = failure.rule != NULL ? failure.rule->verdict : sum->verdict;
    play->unexplained |= verdict != VERDICT_PASS && failure.match.bug == NULL;
    for (enum figure_kind kind = 0; kind < FIGURE_KIND_COUNT; kind++) {
        /* The commands of steps would hide an outage of the writers. */
        const struct figure *f = figures_find(run->figures, kind, 0);
        f = f != NULL ? f : figures_find(run->figures, kind, GROUP_CLUSTER);
        if (f != NULL) {
            insert(c->mem, &play->values[kind], f->value);
        }
    }
    outcome_sums_add(&play->outcomes, run->outcome, NULL, run->seed);
    play->runs++;
    if (play->runs > 1 && !is_worst_run(play, verdict, failure.match.bug, run->outcome)) {
        return;
    }
    const struct printed_command again =
        printed_command_of_run(run->s, &run->seed, sum->target, NULL);
    printed_command_write(&again, &command);
    play->command = buf_cstr(&command);
    play->outcome = *run->outcome;
    play->verdict = verdict;
    play->bug = failure.match.bug;
    play->failure = failure.rule != NULL ? text_printf(c->mem, "%s", failure.fingerprint) : NULL;
}

void checkup_count(struct checkup *c, const struct campaign_run *run)
{
    for (size_t i = 0; i < 2 * c->count; i++) {
        struct play *play = i % 2 == 0 ? &c->answers[i / 2].event : &c->answers[i / 2].remedy;
        if (play->name != NULL && strcmp(play->name, run->s->name) == 0) {
            play_count_run(c, play, run);
        }
    }
}

/* Seeds differ, so a time has to change by a tenth, and a share by a percentage point. */
static bool is_clearly_better(enum figure_kind kind, int64_t value, int64_t other)
{
    if (value == NOT_MEASURED || other == NOT_MEASURED) {
        return false;
    }
    return kind == FIGURE_SERVED ? value > other + SHARE_WHOLE / 100 : value < other / 10 * 9;
}

static bool is_usually_better(enum figure_kind kind, const struct play *play,
                              const struct play *other)
{
    return is_clearly_better(kind, play_median(play, kind), play_median(other, kind));
}

bool remedy_helps(const struct answer *a)
{
    const struct play *event = &a->event;
    const struct play *remedy = &a->remedy;
    enum grade before = outcome_sums_grade(&event->outcomes);
    enum grade after = outcome_sums_grade(&remedy->outcomes);
    if (a->of_bugs) {
        return remedy->runs > 0;
    }
    if (MIN(event->runs, remedy->runs) < REMEDY_SEEDS || remedy->verdict != VERDICT_PASS ||
        after > before || after == GRADE_UNKNOWN) {
        return false;
    }
    if (before == GRADE_BAD && after < before) {
        return true;
    }
    bool has_cost = is_usually_better(FIGURE_SERVED, event, remedy) ||
                    is_clearly_better(a->measure, play_worst(event, a->measure),
                                      play_worst(remedy, a->measure));
    return !has_cost && is_usually_better(a->measure, remedy, event);
}

bool remedy_is_offered(const struct answer *a)
{
    return a->status >= ANSWER_ACT && remedy_helps(a);
}

bool play_has_new_failure(const struct play *play)
{
    return play->verdict >= VERDICT_STALLED && play->bug == NULL;
}

#define DOUBTS (1U << HARM_NOT_DONE | 1U << HARM_UNCHECKED)

static uint32_t harms_of(const struct answer *a)
{
    uint32_t harms = 0;
    for (enum harm harm = 0; harm < HARM_KINDS; harm++) {
        if (a->event.outcomes.harms[harm].runs > 0) {
            harms |= 1U << harm;
        }
    }
    if (a->event.bug != NULL && a->event.bug == a->usual_bug) {
        harms &= ~(1U << HARM_FAILED_CHECK);
    }
    /* A lasting fault that costs requests is not ok, however short its run is. */
    if (a->event.outcome.failed_requests > 0) {
        harms |= a->usual & 1U << HARM_FAILED_REQUESTS;
    }
    return harms;
}

/* Split votes prolong some elections of any cluster. True if only a minority of the runs had a long
 * outage, writes returned, and neither other timeouts nor further members are there to try. */
static bool has_unlucky_elections(const struct answer *a)
{
    return a->event.by_chance && a->remedy.text.len == 0 &&
           a->event.outcome.recovery == RECOVERY_SERVES &&
           2 * a->event.outcomes.harms[HARM_OUTAGE].runs < a->event.runs;
}

static bool shows_avoidable_harm(const struct checkup *c, const struct answer *a)
{
    bool outage_is_usual = (a->usual & 1U << HARM_OUTAGE) != 0;
    uint32_t usual = a->usual | (has_unlucky_elections(a) ? 1U << HARM_OUTAGE : 0);
    return (harms_of(a) & ~usual & ~DOUBTS) != 0 ||
           (a->event.bug != NULL && a->event.bug != a->usual_bug) ||
           (answer_demotion(c, a) >= DEMOTION_MAYBE && !outage_is_usual);
}

bool checkup_needs_remedy(const struct checkup *c, const struct answer *a)
{
    return a->remedy.text.len > 0 && (a->concern != NULL || shows_avoidable_harm(c, a));
}

static enum answer_status status_of(const struct checkup *c, const struct answer *a)
{
    const struct state_finding *f = findings_of_question(c->state, a->event.name);
    bool harmed = shows_avoidable_harm(c, a) || a->remedy.bug != NULL;
    bool has_open_concern = a->concern != NULL && (f == NULL || !f->accepted);
    bool has_doubts = a->event.runs == 0 || a->event.unexplained || a->remedy.unexplained ||
                      ((harms_of(a) & DOUBTS) != 0 && a->event.bug == NULL);
    if (play_has_new_failure(&a->event) || play_has_new_failure(&a->remedy)) {
        return ANSWER_FAILED;
    }
    if ((harmed || has_open_concern) && !a->accepted) {
        return ANSWER_ACT;
    }
    if (has_doubts || (a->lacks_estimate && !a->accepted)) {
        return ANSWER_UNKNOWN;
    }
    if (harmed || a->concern != NULL || a->lacks_estimate) {
        return ANSWER_ACCEPTED;
    }
    bool is_harmless = harms_of(a) == 0 && a->estimate == NULL && a->consequence == NULL;
    return is_harmless ? ANSWER_OK : ANSWER_EXPECTED;
}

static bool is_worse(const struct answer *a, const struct answer *b)
{
    enum grade grade_a = outcome_sums_grade(&a->event.outcomes);
    enum grade grade_b = outcome_sums_grade(&b->event.outcomes);
    if (a->status != b->status) {
        return a->status > b->status;
    }
    if (grade_a != grade_b) {
        return grade_a > grade_b;
    }
    return play_worst(&a->event, FIGURE_WRITE_OUTAGE) > play_worst(&b->event, FIGURE_WRITE_OUTAGE);
}

void checkup_finish(struct checkup *c)
{
    for (size_t i = 0; i < c->count; i++) {
        struct answer a = c->answers[i];
        size_t k = i;
        if (a.skipped != NULL) {
            a.status = ANSWER_UNKNOWN;
        } else if (a.of_bugs) {
            bugs_answer(c, &a);
        } else {
            a.status = status_of(c, &a);
        }
        for (; k > 0 && is_worse(&a, &c->answers[k - 1]); k--) {
            c->answers[k] = c->answers[k - 1];
        }
        c->answers[k] = a;
    }
}

enum answer_status checkup_status(const struct checkup *c)
{
    enum answer_status worst = c->count > 0 ? c->answers[0].status : ANSWER_OK;
    if (findings_first_open(c->state) != NULL) {
        return MAX(worst, ANSWER_ACT);
    }
    return findings_are_undecided(c->state) ? MAX(worst, ANSWER_UNKNOWN) : worst;
}

int checkup_exit(const struct checkup *c)
{
    enum answer_status worst = checkup_status(c);
    if (c->profile->corrupt_backup != NULL) {
        return EXIT_UNUSABLE_INPUT;
    }
    if (c->interrupted && worst != ANSWER_FAILED) {
        return verdict_exit(VERDICT_UNFINISHED);
    }
    switch (worst) {
    case ANSWER_FAILED: return verdict_exit(VERDICT_UNSAFE);
    case ANSWER_ACT: return verdict_exit(VERDICT_UNMET);
    case ANSWER_UNKNOWN: return verdict_exit(VERDICT_UNDECIDED);
    default: return verdict_exit(VERDICT_PASS);
    }
}
