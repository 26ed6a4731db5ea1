/* Each test of a suite is a campaign, so only a file with a suite has so many campaigns that it
 * needs these indexes. They are no part of the schema: each query has the same result without them,
 * and SQLite keeps them up to date for a release that does not know them. */
#include "impl.h"

int resultdb_index_suites(struct resultdb *store)
{
    return resultdb_sql(
        store,
        "CREATE INDEX IF NOT EXISTS main.attempt_of_campaign ON attempt (campaign);"
        "CREATE INDEX IF NOT EXISTS main.attempt_of_test ON attempt (test);"
        "CREATE INDEX IF NOT EXISTS main.attempt_of_age ON attempt (age);"
        "CREATE INDEX IF NOT EXISTS main.attempt_run_of_attempt ON attempt_run (attempt);"
        "CREATE INDEX IF NOT EXISTS main.progress_of_campaign ON progress (campaign);"
        "CREATE INDEX IF NOT EXISTS main.cause_of_campaign ON cause (campaign);"
        "CREATE INDEX IF NOT EXISTS main.open_failure_of_campaign ON open_failure (campaign);"
        "CREATE INDEX IF NOT EXISTS main.test_of_name ON test (name, suite);"
        "CREATE INDEX IF NOT EXISTS main.test_result_of_name ON test_result (name);"
        "CREATE INDEX IF NOT EXISTS main.test_case_of_test ON test_case (test)");
}
