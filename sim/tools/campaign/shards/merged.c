/* Gives the verdict of campaigns whose shards were merged into one results file. */
#include <stdlib.h>

#include "base/each.h"
#include "base/fmt.h"
#include "base/text.h"
#include "base/text_list.h"
#include "campaign/baseline.h"
#include "campaign/command_cases.h"
#include "coverage/coverage_impl.h"
#include "resultdb/attempts.h"
#include "resultdb/conclusions.h"
#include "resultdb/misses.h"
#include "resultdb/open_failures.h"
#include "resultdb/shard.h"
#include "resultdb/tests.h"
#include "shard_findings.h"
#include "shards_impl.h"
#include "summary/finding_sums.h"
#include "summary/summary_impl.h"
#include "totals/sums_impl.h"
#include "totals/totals_impl.h"

struct merged_failure {
    char *name;
    bool is_regression;  /* in some shard */
    bool is_open;        /* some shard has left it undecided, and --known does not accept it */
    bool is_unexplained; /* in some shard */
    enum test_result result;
};

/* The shards of one campaign. */
struct merged {
    const struct resultdb_shard *shards;
    size_t count;
    struct comparison comparison;
    ARRAY(struct merged_failure) failures;
    struct campaign_sums *sums; /* may be NULL */
    const char *unchecked;      /* why the verdict lacks the sums that it needs; or NULL */
    struct buf *out;
    struct buf *findings;
    bool has_own_failure; /* see merged_result */
    bool is_undecided;    /* the campaign has a baseline, and would exit with BASELINE_UNTESTED */
};

static enum verdict worse(enum verdict a, enum verdict b)
{
    return a > b ? a : b;
}

enum verdict merged_verdict_named(const char *name)
{
    for (int verdict = 0; verdict < VERDICT_COUNT; verdict++) {
        if (strcmp(name, verdict_name((enum verdict)verdict)) == 0) {
            return (enum verdict)verdict;
        }
    }
    return VERDICT_UNDECIDED;
}

/* Reports the shards from `first` to `last`, if there are any, as missing. */
static enum verdict check_gap(uint64_t first, uint64_t last, uint64_t shards, struct buf *out)
{
    if (first > last) {
        return VERDICT_PASS;
    }
    if (first == last) {
        buf_printf(out, "  shard %llu of %llu is missing\n", (unsigned long long)first,
                   (unsigned long long)shards);
    } else {
        buf_printf(out, "  shards %llu to %llu of %llu are missing\n", (unsigned long long)first,
                   (unsigned long long)last, (unsigned long long)shards);
    }
    return VERDICT_UNFINISHED;
}

/* The comparison with a baseline
 * ------------------------------------------------------------------*/

static void take_count(void *ctx, const struct resultdb_count *row)
{
    comparison_count(&((struct merged *)ctx)->comparison, row);
}

static void take_observation(void *ctx, const struct resultdb_observation *row)
{
    (void)comparison_observe(&((struct merged *)ctx)->comparison, row);
}

/* The trials come sorted by their failure. */
static void take_trial(void *ctx, const struct resultdb_trial *row, bool is_earlier)
{
    struct merged *m = ctx;
    struct mem *mem = m->comparison.mem;
    comparison_add_rounds(&m->comparison, row);
    if (is_earlier) {
        return;
    }
    if (m->failures.count == 0 ||
        strcmp(m->failures.items[m->failures.count - 1].name, row->failure) != 0) {
        ARRAY_PUSH(mem, m->failures)->name = text_copy(mem, row->failure);
    }
    struct merged_failure *f = &m->failures.items[m->failures.count - 1];
    f->is_regression |= strcmp(row->status, test_result_name(TEST_REGRESSION)) == 0;
    f->is_open |= strcmp(row->status, test_result_name(TEST_UNDECIDED)) == 0 && !row->is_accepted;
    f->is_unexplained |= !row->is_explained;
}

static enum test_result result_of(const struct merged *m, const struct merged_failure *f)
{
    const struct earlier_rounds rounds = comparison_rounds(&m->comparison, f->name);
    struct sequential_test test = sequential_test_new(m->failures.count);
    sequential_test_carry(&test, rounds.tested_only, rounds.baseline_only);
    test.rounds = rounds.rounds;
    if (f->is_regression || sequential_test_is_regression(&test) ||
        comparison_has_increased(&m->comparison, f->name, m->failures.count)) {
        return TEST_REGRESSION;
    }
    return f->is_open ? sequential_test_end(&test, comparison_standing(&m->comparison, f->name,
                                                                       false, !f->is_unexplained))
                      : TEST_INHERITED;
}

/* Keeps a regression open that only the shards together have shown. */
static int keep_open(const struct merged *m, struct resultdb *store, const struct merged_failure *f)
{
    ARRAY(struct resultdb_reproducer) samples = {0};
    const bool by_counts = comparison_has_increased(&m->comparison, f->name, m->failures.count);
    ARRAY_EACH (row, m->comparison.tested) {
        const struct failure_counts s = comparison_stratum(&m->comparison, row->scenario, f->name);
        if (by_counts && *row->failure == '\0' && s.tested_runs > 0 && s.baseline_runs > 0) {
            *ARRAY_PUSH(m->comparison.mem, samples) =
                (struct resultdb_reproducer){.scenario = "",
                                             .scenario_hash = row->scenario,
                                             .fingerprint = "",
                                             .identifier = "",
                                             .is_sample = true,
                                             .failed = s.tested,
                                             .seeds = s.tested_runs,
                                             .baseline_failed = s.baseline,
                                             .baseline_seeds = s.baseline_runs};
        }
    }
    const int err = resultdb_open_failure_promote(store, m->shards->campaign, f->name,
                                                  samples.items, samples.count);
    mem_free(m->comparison.mem, samples.items);
    return err;
}

/* Returns VERDICT_UNSAFE, which has the exit code of a regression, if there is one. */
static enum verdict check_comparison(struct merged *m, struct resultdb *store)
{
    const struct resultdb_comparison_reader reader = {take_count, take_observation, take_trial, m};
    enum verdict worst = VERDICT_PASS;
    if (resultdb_comparison_read(store, m->shards->campaign, &reader) != 0) {
        buf_printf(m->out, "  the comparison cannot be read: %s\n", resultdb_error(store));
        worst = VERDICT_UNFINISHED;
    }
    for (size_t i = 0; i < m->failures.count; i++) {
        struct merged_failure *f = &m->failures.items[i];
        const enum test_result result = f->result = result_of(m, f);
        if (result != TEST_INHERITED) {
            const struct failure_counts counts = comparison_sum(&m->comparison, f->name);
            buf_printf(m->out, "  %s: %s\n  ", test_result_name(result), f->name);
            baseline_tell_counts(&counts, m->out);
        }
        if (result == TEST_REGRESSION && !f->is_regression && keep_open(m, store, f) != 0) {
            buf_printf(m->out, "    it cannot be kept open: %s\n", resultdb_error(store));
        }
        worst = result == TEST_REGRESSION ? VERDICT_UNSAFE : worst;
        m->is_undecided |= result == TEST_UNDECIDED;
    }
    return worst;
}

/* Campaigns
 * -----------------------------------------------------------------------------------------*/

static enum verdict check_shard(struct merged *m, const struct resultdb_shard *s)
{
    const struct resultdb_shard *first = m->shards;
    enum verdict verdict = merged_verdict_named(s->verdict);
    if (s->baseline != 0 && verdict <= VERDICT_UNDECIDED) {
        /* The failures that it has left undecided are decided for all shards together. */
        verdict = s->finished ? VERDICT_PASS : VERDICT_UNFINISHED;
    }
    if (verdict_fails(verdict)) {
        buf_printf(m->out, "  shard %llu of %llu: %s%s\n", (unsigned long long)s->shard,
                   (unsigned long long)s->shards, verdict_name(verdict),
                   s->finished ? "" : "; some of its runs are missing");
    } else if (s->has_tested_too_little) {
        buf_printf(m->out, "  shard %llu of %llu: its runs have tested too little\n",
                   (unsigned long long)s->shard, (unsigned long long)s->shards);
        m->is_undecided = true;
    }
    if (s->baseline != 0 && verdict > VERDICT_UNDECIDED) {
        verdict = VERDICT_UNSAFE;
    }
    if (s->binaries != 0 && first->binaries != 0 &&
        (s->binaries != first->binaries || s->baseline != first->baseline)) {
        buf_printf(m->out, "  shards %llu and %llu do not belong together: their %s differ\n",
                   (unsigned long long)first->shard, (unsigned long long)s->shard,
                   s->binaries != first->binaries ? "binaries" : "baselines");
        verdict = worse(verdict, VERDICT_UNFINISHED);
        m->has_own_failure = true;
    }
    return verdict;
}

/* Beside a baseline, all shards together decide on a failure that has a trial. One that no shard
 * counts can only become a regression. */
static enum test_result result_of_trial(const struct merged *m, const char *trial,
                                        const char *compared_as, bool counts)
{
    enum test_result result = TEST_INHERITED;
    ARRAY_EACH (f, m->failures) {
        const bool is_own = strcmp(f->name, trial) == 0;
        if (f->result == TEST_REGRESSION && (is_own || strcmp(f->name, compared_as) == 0)) {
            return TEST_REGRESSION;
        }
        if (f->result == TEST_UNDECIDED && is_own && counts) {
            result = TEST_UNDECIDED;
        }
    }
    return result;
}

static enum standing standing_of(enum test_result result)
{
    switch (result) {
    case TEST_REGRESSION: return STANDING_REGRESSION;
    case TEST_UNDECIDED: return STANDING_UNDECIDED;
    default: return STANDING_INHERITED;
    }
}

/* Leaves out the failures that the sums describe. They lack those of a shard's earlier attempts. */
static const char *label_of(const void *ctx, const struct resultdb_finding *row)
{
    const struct merged *m = ctx;
    if (m->sums != NULL && merged_findings_have(m->sums, row->failure)) {
        return "";
    }
    if (m->shards->baseline == 0 || *row->trial == '\0') {
        return row->label;
    }
    return standing_label(
        standing_of(result_of_trial(m, row->trial, row->compared_as, *row->label != '\0')));
}

/* Replaces the shards' own comparisons by that of all. */
static void compare_sums(const struct merged *m, struct slice comparison)
{
    struct campaign_sums *sums = m->sums;
    bool has_inherited = false;
    ARRAY_EACH (s, sums->scenarios) {
        for (size_t i = 0; i < s->failures.count; i++) {
            struct failure_sum *f = &s->failures.items[i];
            const enum test_result result =
                result_of_trial(m, f->trial, f->compared_as, standing_counts(f->standing));
            if (*f->trial != '\0' && (!f->is_known || result == TEST_REGRESSION)) {
                f->standing = standing_of(result);
                f->status = test_result_name(result);
            }
            has_inherited |= f->standing == STANDING_INHERITED;
        }
    }
    merged_findings_update_standings(sums);
    sums->comparison = text_copy_slice(sums->mem, comparison);
    if (!sums_have_failure(sums) && m->is_undecided) {
        sums->undecided = text_printf(
            sums->mem, "undecided (exit %d): the runs have tested too little", BASELINE_UNTESTED);
    }
    if (!sums_have_failure(sums) && has_inherited) {
        cases_mark_inherited(sums->cases, sums->mem);
    }
}

/* Beside a baseline, runs that have tested too little have an exit code of their own. */
static enum verdict tested_too_little(struct merged *m, enum verdict verdict)
{
    m->is_undecided |= m->shards->baseline != 0;
    return m->shards->baseline != 0 ? VERDICT_PASS : verdict;
}

/* Evidence may have had enough chances only in all shards together, and the HTML report reads it
 * from the table `goal`. Without sums, that table is all there is. */
static enum verdict check_goals(struct merged *m, struct resultdb *store)
{
    struct mem *mem = m->out->mem;
    struct goal_sums stored = {0};
    const struct goal_sums *goals = m->sums != NULL ? &m->sums->goals : &stored;
    for (struct slice rest = slice_str(m->shards->missed_goals); rest.len > 0;) {
        ARRAY_PUSH(mem, stored.list)->name = text_copy_slice(mem, slice_cut(&rest, '\n'));
    }
    if (!goals_are_missed(goals, mem)) {
        return VERDICT_PASS;
    }
    buf_add_str(m->out, "  the campaign tested too little; no run has seen:\n");
    ARRAY_EACH (goal, goals->list) {
        if (goal_is_missed(goal)) {
            buf_printf(m->out, "    %s\n", goal->name);
            if (resultdb_goal_write(store, m->shards->campaign, goal->name, false) != 0) {
                buf_printf(m->out, "      that cannot be stored: %s\n", resultdb_error(store));
            }
        }
    }
    return tested_too_little(m, VERDICT_UNDECIDED);
}

static enum verdict check_probes(struct merged *m, struct resultdb *store)
{
    const struct campaign_sums *sums = m->sums;
    if (sums == NULL || !sums_have_checked_probes(sums) || sums->missing_probes.count == 0) {
        return VERDICT_PASS;
    }
    const size_t start = m->out->len;
    buf_printf(m->out, "  no run reached these instrumented branches:\n    %s\n",
               text_list_join(sums->missing_probes, "\n    ", sums->mem));
    limit_lines(m->out, start, false);
    const struct resultdb_overruling texts = {
        verdict_name(VERDICT_UNMET),
        text_printf(sums->mem, "no run reached these instrumented branches: %s",
                    text_list_join(sums->missing_probes, " ", sums->mem)),
        "", slice_str("")};
    if (resultdb_test_overrule(store, m->shards->test, m->shards->shards, &texts) != 0) {
        buf_printf(m->out, "      that cannot be stored: %s\n", resultdb_error(store));
    }
    return tested_too_little(m, VERDICT_UNMET);
}

static enum verdict check_sums(struct merged *m, struct resultdb *store)
{
    if (m->unchecked == NULL) {
        return VERDICT_PASS;
    }
    buf_printf(m->out,
               "  %s\n    --unreached and the random faults of all shards together cannot be "
               "checked without them\n",
               m->unchecked);
    const struct resultdb_overruling texts = {verdict_name(VERDICT_UNFINISHED), m->unchecked, "",
                                              slice_str(m->unchecked)};
    if (resultdb_test_overrule(store, m->shards->test, m->shards->shards, &texts) != 0) {
        buf_printf(m->out, "      that cannot be stored: %s\n", resultdb_error(store));
    }
    return VERDICT_UNFINISHED;
}

struct resolved_list {
    struct resultdb *store;
    struct buf *out;
};

static void tell_resolved(void *ctx, const struct resultdb_failure_state *row)
{
    const struct resolved_list *list = ctx;
    const char *headline = resultdb_headline(list->store, row->scenario, row->identifier,
                                             slice_str(row->identifier), list->out->mem);
    state_write_resolved(row->scenario, headline, row->note, list->out);
}

/* Begins with a line break, like each block. */
static void tell_findings(const struct campaign_sums *sums, struct buf *out)
{
    struct buf text = {.mem = sums->mem};
    merged_findings_tell(sums, &text);
    buf_add_str(out, text.len > 0 && text.ptr[0] != '\n' ? "\n" : "");
    buf_add_slice(out, buf_slice(&text));
}

static enum verdict check_campaign(struct merged *m, struct resultdb *store)
{
    const struct resultdb_shard *first = m->shards;
    enum verdict worst = VERDICT_PASS;
    uint64_t next = 1;
    bool is_complete = m->count == first->shards;
    if (*first->test != '\0') {
        buf_printf(m->out, "test %s: ", first->test);
    }
    buf_printf(m->out, "campaign %.8s, seeds %s, build %s: %zu of %llu shards\n", first->campaign,
               first->seeds, first->build, m->count, (unsigned long long)first->shards);
    for (const struct resultdb_shard *s = first; s < first + m->count; s++) {
        worst = worse(worst, check_gap(next, s->shard - 1, s->shards, m->out));
        worst = worse(worst, check_shard(m, s));
        next = s->shard + 1;
        is_complete &= s->finished;
    }
    if (m->count == first->shards && worst != VERDICT_UNFINISHED) {
        worst = worse(worst, check_goals(m, store));
        worst = worse(worst, check_probes(m, store));
    }
    worst = worse(worst, check_gap(next, first->shards, first->shards, m->out));
    const size_t mark = m->out->len;
    worst = worse(worst, check_comparison(m, store));
    if (m->sums != NULL && first->baseline != 0) {
        compare_sums(m, slice_from(buf_slice(m->out), mark));
    }
    if (is_complete && worst != VERDICT_UNFINISHED) {
        struct gaps *gaps = m->sums != NULL ? &m->sums->gaps : &(struct gaps){0};
        worst = worse(worst, misses_check_shards(store, first, gaps, m->out));
        worst = worse(worst, check_sums(m, store));
    }
    m->has_own_failure |= !is_complete;
    const struct resultdb_state_reader resolved = {tell_resolved,
                                                   &(struct resolved_list){store, m->out}};
    const size_t start = m->out->len;
    int err =
        m->count == first->shards ? resultdb_resolved_read(store, first->campaign, &resolved) : 0;
    limit_items(m->out, start, 0, false);
    if (err == 0 && (verdict_fails(worst) || m->is_undecided)) {
        err = shard_findings_tell(store, first->campaign, label_of, m, m->findings);
    }
    if (m->sums != NULL) {
        tell_findings(m->sums, m->findings);
    }
    if (err == 0 && m->sums != NULL && *first->test != '\0' && sums_have_failure(m->sums)) {
        const struct headline headline = sums_headline(m->sums);
        err = resultdb_test_set_headline(store, first->test, headline.text, headline.identifier);
    }
    if (err != 0) {
        buf_printf(m->out, "  the failures cannot be read: %s\n", resultdb_error(store));
    }
    if (m->sums != NULL && !m->sums->is_part) {
        sums_tell_notes(m->sums, m->out);
        sums_tell_warnings(m->sums, m->out);
    }
    return worst;
}

static const char *difference_between(const struct resultdb_shard *a,
                                      const struct resultdb_shard *b)
{
    if (strcmp(a->build, b->build) != 0) {
        return "builds of Quorate";
    }
    if (strcmp(a->seeds, b->seeds) != 0) {
        return "seeds";
    }
    return a->shards != b->shards ? "numbers of shards" : "scenarios, server versions or flags";
}

static void tell_untested(void *ctx, const struct resultdb_open_failure *row)
{
    buf_printf(ctx,
               "regression: %s\n  it is open since an earlier campaign; to test it again, start "
               "each shard with a copy of this file\n",
               row->identifier);
}

/* A regression does not close because the shards have not known of it. */
static enum verdict check_untested(struct resultdb *store, struct buf *out)
{
    const size_t start = out->len;
    if (resultdb_regressions_untested(store, tell_untested, out) != 0) {
        buf_printf(out, "the open failures cannot be read: %s\n", resultdb_error(store));
        return VERDICT_UNFINISHED;
    }
    return out->len > start ? VERDICT_UNSAFE : VERDICT_PASS;
}

/* Suites ----------------------------------------------------------------------------------------*/

/* The verdicts of tests cover what campaigns do not record: runbooks, and tests that never began.
 */
struct merged_tests {
    struct buf *out;
    enum verdict worst;
    bool lacks_shards;
    /* Of the suite whose rows are being read. */
    char suite[32];
    uint64_t shards;
    uint64_t last_shard;
    struct text_list names; /* of the tests of all suites, each once */
};

static void check_shards_up_to(struct merged_tests *m, uint64_t last)
{
    const enum verdict verdict = check_gap(m->last_shard + 1, last, m->shards, m->out);
    m->worst = worse(m->worst, verdict);
    m->lacks_shards |= verdict != VERDICT_PASS;
}

static void check_test(void *ctx, const struct resultdb_test *row)
{
    struct merged_tests *m = ctx;
    if (strcmp(m->suite, row->suite) != 0) {
        check_shards_up_to(m, m->shards);
        buf_printf(m->out, "suite %.8s%s:\n", row->suite,
                   m->shards > 0
                       ? ", with another file, selection of tests, programs, build or seeds"
                       : "");
        fmt(m->suite, sizeof(m->suite), "%s", row->suite);
        m->shards = row->shards;
        m->last_shard = 0;
    }
    check_shards_up_to(m, row->shard - 1);
    m->last_shard = row->shard;
    if (strcmp(row->verdict, RESULTDB_ELSEWHERE) == 0) {
        return;
    }
    const enum verdict verdict = merged_verdict_named(row->verdict);
    m->worst = worse(m->worst, verdict);
    if (!text_is_among(row->name, m->names.items, m->names.count)) {
        text_list_add(&m->names, text_copy(m->out->mem, row->name), m->out->mem);
    }
    if (row->is_whole && row->summary.len == 0) {
        return;
    }
    buf_printf(m->out, "  %-10s %s", row->verdict, row->name);
    if (!row->is_whole) {
        buf_printf(m->out, ", shard %llu", (unsigned long long)row->shard);
    }
    buf_printf(m->out, ": %.*s\n", (int)row->summary.len, (const char *)row->summary.ptr);
    for (struct slice rest = row->details;
         rest.len > 0 && verdict != VERDICT_PASS && !row->has_campaign;) {
        const struct slice line = text_line(&rest);
        buf_printf(m->out, "%s%.*s\n", line.len > 0 ? "    " : "", (int)line.len,
                   (const char *)line.ptr);
    }
}

static void tell_failed_cases(struct resultdb *store, const char *test, struct buf *out)
{
    struct buf text = {.mem = out->mem};
    cases_tell_failed(resultdb_cases_of(store, test, out->mem), false, &text);
    if (text.len > 0) {
        buf_printf(out, "test %s: %s", test, buf_cstr(&text));
    }
    buf_fini(&text);
}

static enum verdict check_suites(struct resultdb *store, struct merged_result *result,
                                 struct buf *out)
{
    struct merged_tests m = {.out = out};
    if (resultdb_tests_merged(store, check_test, &m) != 0) {
        buf_printf(out, "the tests cannot be read: %s\n", resultdb_error(store));
        return VERDICT_UNFINISHED;
    }
    check_shards_up_to(&m, m.shards);
    result->has_own_failure |= m.lacks_shards;
    for (size_t i = 0; i < m.names.count; i++) {
        tell_failed_cases(store, m.names.items[i], out);
    }
    return m.worst;
}

struct merged_result merged_check(struct resultdb *store, const struct resultdb_shard *shards,
                                  size_t count, const char *build, struct buf *out)
{
    const struct resultdb_shard *incomplete = NULL;
    struct merged_result result = {0};
    enum verdict worst = VERDICT_PASS;
    bool is_undecided = false;
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && strcmp(shards[end].campaign, shards[first].campaign) == 0) {
            end++;
        }
        struct merged_campaign *campaign = ARRAY_PUSH(out->mem, result.campaigns);
        campaign->identity = shards[first].campaign;
        campaign->test = shards[first].test;
        campaign->findings.mem = out->mem;
        struct merged m = {.shards = shards + first,
                           .count = end - first,
                           .out = out,
                           .findings = &campaign->findings};
        m.unchecked = shard_sums_read(store, m.shards, m.count, build, campaign, out->mem);
        m.sums = campaign->sums;
        comparison_init(&m.comparison, out->mem);
        const enum verdict verdict = check_campaign(&m, store);
        if (m.count == m.shards->shards) {
            campaign->verdict = worse(verdict, m.is_undecided ? VERDICT_UNDECIDED : VERDICT_PASS);
        }
        worst = worse(worst, verdict);
        is_undecided |= m.is_undecided;
        result.has_own_failure |= m.has_own_failure;
        if (m.count < m.shards->shards && incomplete != NULL &&
            strcmp(incomplete->test, m.shards->test) == 0) {
            buf_printf(out,
                       "  these shards and those of %.8s do not belong together: their %s differ\n",
                       incomplete->campaign, difference_between(incomplete, m.shards));
        }
        incomplete = m.count < m.shards->shards ? m.shards : incomplete;
        ARRAY_EACH (f, m.failures) {
            mem_free(out->mem, f->name);
        }
        mem_free(out->mem, m.failures.items);
        comparison_fini(&m.comparison);
    }
    const enum verdict untested = check_untested(store, out);
    result.has_own_failure |= untested != VERDICT_PASS;
    result.verdict = worse(worst, untested);
    result.is_undecided = is_undecided;
    return result;
}

/* The rows of the test of one campaign. */
struct test_rows {
    const struct merged_campaign *campaign;
    char suite[32];
    uint64_t count;
    uint64_t shards;
    bool differ; /* they say something that the campaign does not */
};

/* In the order of the campaigns, which are sorted by their tests. */
struct test_rows_list {
    struct test_rows *items;
    size_t count;
};

static int compare_with_test(const void *name, const void *rows)
{
    return strcmp(name, ((const struct test_rows *)rows)->campaign->test);
}

static void take_test_row(void *ctx, const struct resultdb_test *row)
{
    const struct test_rows_list *all = ctx;
    struct test_rows *rows =
        bsearch(row->name, all->items, all->count, sizeof(*rows), compare_with_test);
    if (rows == NULL) {
        return;
    }
    rows->differ |= rows->count++ > 0 && strcmp(rows->suite, row->suite) != 0;
    rows->differ |=
        strcmp(row->verdict, RESULTDB_ELSEWHERE) != 0 &&
        (!row->has_campaign || merged_verdict_named(row->verdict) > rows->campaign->verdict);
    rows->shards = row->shards;
    fmt(rows->suite, sizeof(rows->suite), "%s", row->suite);
}

static bool has_all_sums(const struct merged_campaign *c)
{
    return c->sums != NULL && c->sums->of_test != NULL && !c->sums->is_part &&
           c->verdict != VERDICT_UNFINISHED;
}

/* The shards keep their own texts unless the sums of one campaign cover all of them. */
static void join_tests(struct resultdb *store, const struct merged_result *result, struct buf *out)
{
    const size_t count = result->campaigns.count;
    struct test_rows_list all = {mem_zalloc(out->mem, count + 1, sizeof(*all.items)), count};
    for (size_t i = 0; i < count; i++) {
        struct test_rows *rows = &all.items[i];
        rows->campaign = &result->campaigns.items[i];
        if (i > 0 && compare_with_test(rows->campaign->test, &rows[-1]) == 0) {
            rows->differ = rows[-1].differ = true;
        }
    }
    const int err = resultdb_tests_merged(store, take_test_row, &all);
    ARRAY_EACH (rows, all) {
        const bool joins = !rows->differ && rows->count == rows->shards;
        if (has_all_sums(rows->campaign) &&
            (err != 0 || (joins && test_sums_store(store, rows->suite, rows->campaign) != 0))) {
            buf_printf(out, "test %s: its totals cannot be stored: %s\n", rows->campaign->test,
                       resultdb_error(store));
        }
    }
    mem_free(out->mem, all.items);
}

void merged_conclude(struct resultdb *store, struct merged_result *result, struct buf *out)
{
    join_tests(store, result, out);
    result->verdict = worse(result->verdict, check_suites(store, result, out));
    result->exit = result->is_undecided && !verdict_fails(result->verdict)
                       ? BASELINE_UNTESTED
                       : verdict_exit(result->verdict);
}

void merged_tell_failures(const struct merged_result *result, struct buf *out)
{
    for (enum verdict verdict = 0; verdict < VERDICT_COUNT; verdict++) {
        ARRAY_EACH (c, result->campaigns) {
            if (c->verdict != verdict || c->findings.len == 0) {
                continue;
            }
            if (*c->test != '\0') {
                buf_printf(out, "\nin test %s:", c->test);
            } else if (result->campaigns.count > 1) {
                buf_printf(out, "\nin campaign %.8s:", c->identity);
            }
            buf_add_slice(out, buf_slice(&c->findings));
        }
    }
}
