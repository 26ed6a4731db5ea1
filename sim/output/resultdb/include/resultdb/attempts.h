/* Which campaigns of a results file make up its last night, and what they have reported: the tables
 * `attempt`, `attempt_run`, `not_run` and `failure_state` of reports/schema.sql, which explains the
 * fields.
 *
 * A night can have several campaigns, and no clock separates it from the next. When a campaign is
 * run again, its previous attempt and all attempts before that one belong to earlier nights.
 *
 * All functions return 0 or ERR_IO. */
#ifndef RESULTDB_ATTEMPTS_H
#define RESULTDB_ATTEMPTS_H

#include "resultdb/resultdb.h"

struct resultdb_start {
    const char *campaign;
    uint64_t shard;
    const char *test;
    struct slice platform;
    uint64_t options;
    const char *scenarios;
    bool begins_night; /* all other attempts are of earlier nights */
    bool resumes;      /* it takes over the runs of the shard's last attempt */
};

/* Sets *attempt to a number that is not 0. */
int resultdb_attempt_begin(struct resultdb *store, const struct resultdb_start *start,
                           int64_t *attempt) MUST_CHECK;
/* Adds the stored run with this ID to the attempt. */
int resultdb_attempt_add_run(struct resultdb *store, int64_t attempt, const char *id,
                             const char *rerun_of) MUST_CHECK;

struct resultdb_not_run {
    const char *scenario;
    const char *reason;
};

int resultdb_not_run_write(struct resultdb *store, int64_t attempt,
                           const struct resultdb_not_run *rows, size_t count) MUST_CHECK;

struct resultdb_not_run_reader {
    void (*take)(void *ctx, const struct resultdb_not_run *row);
    void *ctx;
};
/* Reads those of the last night, each once. Their names begin with that of their test, if any. */
int resultdb_not_run_read(struct resultdb *store,
                          const struct resultdb_not_run_reader *reader) MUST_CHECK;

struct resultdb_failure_state {
    const char *scenario;
    const char *identifier;
    const char *state;
    const char *note;
};

int resultdb_failure_state_write(struct resultdb *store, int64_t attempt,
                                 const struct resultdb_failure_state *row) MUST_CHECK;

struct resultdb_state_reader {
    void (*take)(void *ctx, const struct resultdb_failure_state *row);
    void *ctx;
};
/* Reads the failures that a shard of the campaign has resolved, and none has left open. */
int resultdb_resolved_read(struct resultdb *store, const char *campaign,
                           const struct resultdb_state_reader *reader) MUST_CHECK;

#endif
