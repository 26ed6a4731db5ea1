/* The status of an answer whose runs have met a known bug, and which remedies count. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "checkup/checkup.h"
#include "etcd_bugs/table.h"
#include "rules/bug.h"

static const struct rule unsafe = {.verdict = VERDICT_UNSAFE};
static const struct rule undecided = {.verdict = VERDICT_UNDECIDED};

static struct run_summary failed(const struct rule *rule, const struct bug *bug)
{
    return (struct run_summary){
        .verdict = rule->verdict, .rule = rule, .fingerprint = "f", .match.bug = bug};
}

/* Returns the status of an accepted question with these runs. */
static enum answer_status status_after(const struct run_summary *runs, size_t count)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 24, -1);
    const struct profile profile = {0};
    struct cluster_state present = {0};
    struct checkup c = {
        .mem = mem_pool_mem(pool), .profile = &profile, .state = &present, .count = 1};
    struct buf mistakes = {.mem = c.mem};
    struct scenario *s = NULL;
    size_t mistake_count = 0;
    const struct figures figures = {0};
    const struct run_outcome outcome = {0};
    assert_int_equal(scenario_parse(slice_str("{version: 2, scenario: own, members: 1, until: 1s}"),
                                    "own.yaml", &s, &mistakes, &mistake_count),
                     0);
    c.answers[0] = (struct answer){.event.name = "own", .accepted = true};
    for (size_t i = 0; i < count; i++) {
        checkup_count(
            &c,
            &(struct campaign_run){
                .s = s, .seed = i, .summary = &runs[i], .figures = &figures, .outcome = &outcome});
    }
    checkup_finish(&c);
    scenario_free(s);
    mem_pool_free(pool);
    return c.answers[0].status;
}

static void a_known_bug_hides_no_other_failure(void **state)
{
    struct run_summary runs[] = {failed(&unsafe, bug_at(0)), failed(&undecided, NULL)};
    (void)state;
    assert_int_equal(status_after(runs, 1), ANSWER_ACCEPTED);
    assert_int_equal(status_after(runs, 2), ANSWER_UNKNOWN);
    struct run_failure further[] = {{.rule = &undecided, .fingerprint = "g"},
                                    {.rule = &unsafe, .fingerprint = "h"}};
    runs[0].further = further;
    runs[0].further_count = 2;
    assert_int_equal(status_after(runs, 1), ANSWER_FAILED);
}

/* Returns whether a remedy helps that cuts the latency of an event in which 89 % were served. */
static bool helps(uint64_t runs, int64_t served_percent)
{
    int64_t latency[] = {500, 3};
    int64_t served[] = {89 * SHARE_WHOLE / 100, served_percent * SHARE_WHOLE / 100};
    struct answer a = {.measure = FIGURE_LATENCY_P50};
    struct play *plays[] = {&a.event, &a.remedy};
    for (size_t i = 0; i < 2; i++) {
        plays[i]->runs = runs;
        plays[i]->outcomes.grades[GRADE_DEGRADED] = runs;
        plays[i]->values[FIGURE_LATENCY_P50] = (struct play_values){&latency[i], 1, 1};
        plays[i]->values[FIGURE_SERVED] = (struct play_values){&served[i], 1, 1};
    }
    return remedy_helps(&a);
}

static void a_remedy_needs_several_seeds_and_must_not_serve_less(void **state)
{
    (void)state;
    assert_true(helps(3, 89));
    assert_false(helps(2, 89));
    assert_false(helps(3, 61));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_known_bug_hides_no_other_failure),
        cmocka_unit_test(a_remedy_needs_several_seeds_and_must_not_serve_less)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
