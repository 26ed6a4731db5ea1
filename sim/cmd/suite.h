/* The state of `quorate test`.
 *
 *   suite_file.h     reads quorate.yaml
 *   suite_open.c     has `campaign` and `runbook` check the options and scenarios of a test
 *   suite_run.c      runs the tests, and divides the time among them
 *   suite_outputs.c  the summary, the results file and the reports */
#ifndef CMD_SUITE_H
#define CMD_SUITE_H

#include "campaign_command.h"
#include "runbook_command.h"
#include "suite_file.h"

/* In the directory of the outputs, with a subdirectory for each such test. */
#define SUITE_RUNBOOKS "runbooks"

struct suite_test {
    const struct suite_entry *entry;
    uint64_t checksum; /* of its programs, once it was opened */
    /* From suite_open_test until the test has run: a campaign with its command, or a runbook. */
    struct mem_pool *pool;
    struct campaign_command *command;
    struct campaign *campaign;
    struct runbook_command *runbook;
    /* The result. A test that has not run is unfinished. */
    bool is_elsewhere; /* other shards have all of its runs */
    enum verdict verdict;
    uint64_t runs;
    int64_t wall_ns;
    struct buf summary; /* a part of a line */
    struct buf details; /* the failures in brief */
    struct buf junit;   /* that of its campaign; empty: the test is a single testcase */
    struct buf json;    /* that of `campaign` or `runbook`; empty: it has not run */
};

struct suite {
    struct campaign_line line; /* must be the first field, see campaign_line.h */
    struct ci_reports reports;
    const char *dir; /* of the outputs */
    bool lists;
    bool json;
    bool verbose;
    struct mem *mem;
    struct suite_file file;
    const char *file_name; /* without its directory */
    /* The file's directory, to which the process changes, as seen from the caller's; NULL: the
     * same. */
    const char *project;
    bool keeps_results; /* --db was given */
    bool has_default_dir;
    bool has_output_error;
    struct buf errors; /* in the file or its tests, which keep all tests from running */
    ARRAY(struct suite_test) tests; /* the selected ones */
    ARRAY(const char *) unselected;
    struct annotations annotations;
};

/* Appends to suite->errors if the test cannot run. */
void suite_open_test(struct suite *suite, struct suite_test *test);
/* To be called when all tests are open. Appends an error for each application that none would run.
 */
void suite_check_applications(struct suite *suite);
void suite_close_test(struct suite_test *test);
void suite_run(struct suite *suite);

/* Removes the outputs of an earlier invocation. Returns 0, or an error after a message. */
int suite_begin_outputs(struct suite *suite) MUST_CHECK;
/* Writes the JUnit report and the verdicts in the results file as they stand now, in case that this
 * process is killed. */
void suite_save(struct suite *suite);
void suite_print_line(const struct suite *suite, const struct suite_test *test);
/* Writes all outputs, and returns the exit code. */
int suite_end_outputs(struct suite *suite);

#endif
