/* Keeps the outputs up to date while the tests run, in case this process is killed.
 *
 * The results file gets each verdict at once. The JUnit report can only be written whole, so a
 * large suite writes it once for several short tests. Until then it shows them as unfinished. */
#include "base/duration.h"
#include "campaign/clock.h"
#include "impl.h"

#define REPORT_STEPS    32 /* a suite with at most so many tests writes the report after each */
#define REPORT_DELAY_NS SEC_NS

void suite_save(struct suite *suite)
{
    suite_save_verdicts(suite, NULL);
    suite_save_junit(suite);
}

static void save_junit_if_due(struct suite *suite)
{
    if (suite->unreported * REPORT_STEPS >= suite->tests.count ||
        (suite->unreported > 0 && campaign_clock_ns() - suite->reported_ns >= REPORT_DELAY_NS)) {
        suite_save_junit(suite);
    }
}

/* Since the save before the first test, the tests have got their checksums and their order. */
void suite_save_test(struct suite *suite, const struct suite_test *test)
{
    suite_save_verdicts(suite, test == suite->tests.items ? NULL : test);
    suite->unreported++;
    save_junit_if_due(suite);
}

/* During a long test ----------------------------------------------------------------------------*/

struct watching_meter {
    struct progress_meter meter; /* must be the first field, because its functions cast it */
    struct progress_meter *shown;
    struct suite *suite;
};

static void on_progress(struct campaign_sink *sink, const struct campaign_progress *progress)
{
    const struct watching_meter *m = (struct watching_meter *)sink;
    save_junit_if_due(m->suite);
    m->shown->sink.progress(&m->shown->sink, progress);
}

static void begin(struct progress_meter *meter, const char *label)
{
    const struct watching_meter *m = (struct watching_meter *)meter;
    m->shown->begin(m->shown, label);
}

/* This process does such a run itself, and it may be long. */
static struct run_progress *begin_run(struct progress_meter *meter, const char *label)
{
    const struct watching_meter *m = (struct watching_meter *)meter;
    if (m->suite->unreported > 0) {
        suite_save_junit(m->suite);
    }
    return m->shown->begin_run(m->shown, label);
}

static void end(struct progress_meter *meter)
{
    const struct watching_meter *m = (struct watching_meter *)meter;
    m->shown->end(m->shown);
}

static struct progress_meter *watch(struct suite *suite, struct progress_meter *shown)
{
    struct watching_meter *m = mem_alloc(suite->mem, sizeof(*m));
    *m = (struct watching_meter){{{.progress = on_progress}, begin, begin_run, end}, shown, suite};
    return &m->meter;
}

void suite_watch_progress(struct suite *suite)
{
    suite->campaign_meter = watch(suite, suite->campaign_meter);
    suite->runbook_meter = watch(suite, suite->runbook_meter);
}
