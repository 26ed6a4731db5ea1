/* The failures that later campaigns test again: the tables `open_failure` and `reproducer` of
 * reports/schema.sql, which explains the fields. All functions return 0 or ERR_IO. A row that is
 * read is valid until its callback returns. */
#ifndef RESULTDB_OPEN_FAILURES_H
#define RESULTDB_OPEN_FAILURES_H

#include "resultdb/resultdb.h"

struct resultdb_reproducer {
    const char *scenario;
    uint64_t scenario_hash;
    uint64_t seed;
    struct slice recording;
    const char *fingerprint;
    const char *identifier;
    int64_t cut_ns;
    uint64_t failing_seed;
    bool is_sample;
    uint64_t failed, seeds;
    uint64_t later_failed, later_seeds;
    uint64_t baseline_failed, baseline_seeds;
};

struct resultdb_open_failure {
    const char *id; /* NULL: the failure is new, and gets one */
    uint64_t version;
    struct slice platform;
    const char *failure;
    const char *compared_as;
    const char *status;
    const char *campaign;
    uint64_t shard;
    uint64_t baseline;
    bool is_accepted;
    uint64_t relapses;
    uint64_t seeds_used;
    const char *scenario;
    uint64_t seed;
    const char *rule;
    const char *fingerprint;
    const char *identifier;
    const char *reason;
    const char *layout;
    const char *bug;
    const char *server;
    const char *evidence;
    const struct resultdb_reproducer *reproducers;
    size_t reproducer_count;
};

typedef void resultdb_open_failure_take(void *ctx, const struct resultdb_open_failure *row);

/* Reads the failures of the platform and test ("": none) that are not closed, regressions first. */
int resultdb_open_failures_read(struct resultdb *store, struct slice platform, const char *test,
                                resultdb_open_failure_take *take, void *ctx) MUST_CHECK;
/* Reads the regressions in scenarios of the merged campaigns that none of their shards has tested.
 * Call resultdb_shards_merged first. */
int resultdb_regressions_untested(struct resultdb *store, resultdb_open_failure_take *take,
                                  void *ctx) MUST_CHECK;
/* Does nothing if the file has a higher version of the row. Of two shards that write the same
 * version, the one that keeps the failure open prevails. */
int resultdb_open_failure_write(struct resultdb *store,
                                const struct resultdb_open_failure *row) MUST_CHECK;
/* Makes a regression of what the shards of a campaign have left undecided or inherited, and adds
 * these reproducers to it. */
int resultdb_open_failure_promote(struct resultdb *store, const char *campaign, const char *failure,
                                  const struct resultdb_reproducer *reproducers,
                                  size_t count) MUST_CHECK;

#endif
