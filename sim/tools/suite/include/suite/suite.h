/* The tests of a project's quorate.yaml, for `quorate test`. Its steps are in this order:
 *
 *   suite.c          finds and reads the file, and selects the tests
 *   suite_open.c     checks the options and scenarios of each test
 *   suite_run.c      runs the tests, and divides the time among them
 *   suite_interim.c  keeps the outputs up to date meanwhile
 *   suite_outputs.c  the summary, the results file and the reports
 *   suite_causes.c   finds the faults that new failures need */
#ifndef SUITE_SUITE_H
#define SUITE_SUITE_H

#include "cause/cause.h"
#include "inputs/campaign_command.h"
#include "messages/messages.h"
#include "resultdb/tests.h"
#include "runbook/runbook_command.h"
#include "scenario/added_flags.h"
#include "suite/suite_file.h"

/* In the directory of the outputs, with a subdirectory for each such test. */
#define SUITE_RUNBOOKS    "runbooks"
#define SUITE_CALL_TABLES "calls"

struct suite_test {
    struct added_flags added_flags;
    const struct suite_entry *entry;
    /* What suite_open_test has found. */
    uint64_t checksum; /* of its programs */
    uint64_t scenarios_hash;
    uint64_t size; /* the runs of its campaign; 0 for a runbook */
    bool *is_used; /* for each setting; see suite_check_applications */
    /* From suite_open_test until the test has run, or with new failures until the end: a campaign
     * with its command, or a runbook. A large suite closes it until its turn. */
    struct mem_pool *pool;
    struct messages *messages;
    struct campaign_command *command;
    struct campaign *campaign;
    struct runbook_command *runbook;
    /* The result. A test that has not run is unfinished. */
    bool is_over;       /* it has had its turn, and so has a summary */
    bool is_elsewhere;  /* other shards have all of its runs */
    bool is_refused;    /* none of its scenarios can run */
    bool is_annotated;  /* its campaign has added an error to suite.annotations */
    bool lacks_results; /* some could not be written, so the results file must not show a pass */
    enum verdict verdict;
    struct resultdb_test_result result;
    int64_t wall_ns;
    int64_t limit_ns;        /* its own `time`, or --time; 0: none */
    struct buf causes_json;  /* of its new failures, as the items of an array */
    struct buf summary;      /* a part of a line */
    struct buf details;      /* the failures in brief */
    size_t campaign_details; /* where those of its campaign begin */
    struct buf junit;        /* that of its campaign; empty: the test is a single testcase */
    struct buf json;         /* that of `campaign` or `runbook`; empty: it has not run */
};

struct suite {
    struct campaign_line line; /* must be the first field, see campaign_options.h */
    struct ci_reports reports;
    const char *dir; /* of the outputs */
    bool lists;
    bool json;
    bool verbose;
    struct cause_budget blame;
    int64_t began_ns; /* by campaign_clock_ns */
    struct mem *mem;
    struct messages *messages;
    struct progress_meter *campaign_meter;
    struct progress_meter *runbook_meter;
    void (*on_result)(const struct suite *suite, const struct suite_test *test);
    struct suite_file file;
    const char *file_name; /* without its directory */
    /* The file's directory, to which the process changes, as seen from the caller's; NULL: the
     * same. */
    const char *project;
    const char *project_name; /* the last part of the path of that directory */
    bool keeps_results;       /* --db was given */
    bool has_output_error;
    bool has_explained_env;
    size_t name_columns; /* in the lines with the results */
    char identity[17];   /* under which the results file has all verdicts; "": it lacks some */
    size_t unreported;   /* tests that have ended since the JUnit report was written */
    int64_t reported_ns; /* when that was, by campaign_clock_ns */
    struct buf errors;   /* in the file or its tests, which keep all tests from running */
    ARRAY(struct suite_test) tests; /* the selected ones */
    ARRAY(const char *) unselected;
    struct annotations annotations;
};

/* Returns the file of the nearest directory that has one, or NULL. */
const char *suite_find_file(struct mem *mem);
/* Reads file.path, or else the nearest file. Returns an error after a message if there is none.
 * Errors in it are added to suite->errors. */
int suite_read(struct suite *suite) MUST_CHECK;
/* Selects the tests with these names, or all if there are none. */
void suite_select(struct suite *suite, const char *const *wanted, size_t count);
/* Locks the outputs and replaces the earlier ones by unfinished ones, unless the suite only lists
 * its tests. Returns an error after a message. */
int suite_begin(struct suite *suite) MUST_CHECK;
/* In place of that, if the file or an option is refused: only removes the earlier reports. */
void suite_refuse(struct suite *suite);
/* Opens the tests. Their errors are in suite->errors. */
void suite_open(struct suite *suite);
void suite_run(struct suite *suite);
/* Appends the line with the result of a test. */
void suite_write_line(const struct suite *suite, const struct suite_test *test, struct buf *out);
/* Saves the verdicts, and completes suite->annotations. */
void suite_conclude(struct suite *suite);
/* Writes the reports, finds the causes of new failures, appends the summary as text or JSON, and
 * returns the exit code. */
int suite_end_outputs(struct suite *suite, struct buf *out);
void suite_close(struct suite *suite);

#endif
