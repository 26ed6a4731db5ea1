/* What the files of the suite share. */
#ifndef SUITE_IMPL_H
#define SUITE_IMPL_H

#include "suite/suite.h"

#define SUITE_NO_RESULT \
    ((struct resultdb_test_result){.server = "", .headline = "", .identifier = ""})

/* suite_open.c */
/* Appends to suite->errors if the test cannot run. */
void suite_open_test(struct suite *suite, struct suite_test *test);
/* To be called when all tests are open. Appends an error for each application that none would run.
 */
void suite_check_applications(struct suite *suite);
/* Closes a test that waits for its turn, unless it is costly or impossible to open it again. */
void suite_suspend_test(struct suite_test *test);
/* Opens such a test again, without messages. Returns false if its scenarios have changed, or after
 * adding errors to its details. */
bool suite_resume_test(const struct suite *suite, struct suite_test *test);
void suite_close_test(struct suite_test *test);

/* suite_run.c */
/* Sets the test's JUnit, its JSON, and the end of its details from its campaign. */
void suite_describe_campaign(const struct suite *suite, struct suite_test *test);

/* suite_causes.c */
/* Returns how many failures of a test that has run get a search. It has to stay open for them. */
size_t suite_count_new_failures(const struct suite *suite, const struct suite_test *test);
/* Adds the causes to the tests and to the results file. Returns false if no failure is new. */
bool suite_find_causes(struct suite *suite);

/* suite_outputs.c */
/* Removes the outputs of an earlier invocation. Returns 0, or an error after a message. */
int suite_begin_outputs(struct suite *suite) MUST_CHECK;
/* For a suite that cannot begin. The results file stays, because a refused option may have named
 * another place for the outputs. */
void suite_withdraw_reports(const struct suite *suite);
/* These write the results as they stand now. Unless `changed` is NULL, no other test has changed
 * since the last call. */
void suite_save_verdicts(struct suite *suite, const struct suite_test *changed);
void suite_save_junit(struct suite *suite);

/* suite_interim.c */
/* Writes the JUnit report and all verdicts in the results file. */
void suite_save(struct suite *suite);
/* To be called when a test is over. */
void suite_save_test(struct suite *suite, const struct suite_test *test);
/* Replaces the suite's meters by ones that also write the JUnit report when it is due. */
void suite_watch_progress(struct suite *suite);

#endif
