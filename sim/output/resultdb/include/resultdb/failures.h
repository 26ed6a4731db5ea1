/* What campaigns have made of the failures in a results file, and which of them are still open. */
#ifndef RESULTDB_FAILURES_H
#define RESULTDB_FAILURES_H

#include "resultdb/resultdb.h"

/* Sets the status of a failure, and renames it to `counted_as`, in the newest run that has it and
 * this ID, with any number after "#". Returns 0 or ERR_IO. */
int resultdb_failure_status(struct resultdb *store, const char *id, const char *identifier,
                            const char *counted_as, const char *status) MUST_CHECK;

typedef void resultdb_open_failure_fn(void *ctx, const char *scenario, uint64_t seed,
                                      const char *identifier);
/* Calls `take` for each failure of the runs that no later run of their seed has superseded, the
 * newest first and at most `most` for each scenario and identifier. Accepted and inherited failures
 * are left out, and so are reruns and other tests. `platform` is the value of --on up to its `=`.
 * Returns 0 or ERR_IO. */
int resultdb_open_failures(struct resultdb *store, struct slice platform, const char *test,
                           size_t most, resultdb_open_failure_fn *take, void *ctx) MUST_CHECK;

#endif
