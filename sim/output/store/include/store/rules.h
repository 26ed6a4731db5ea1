/* The tables `rule` and `excuse` of a results file. */
#ifndef STORE_RULES_H
#define STORE_RULES_H

#include "rules/sums.h"
#include "store/store.h"

/* The metric of a run whose rows include the rules that have only held. */
#define STORE_ALL_RULES "rules.all"

/* Writes the rules that were broken, excused or not judged, and the excuses. With `all`, also the
 * rules that have only held, which take several times the room of a summary. */
void store_rules_write(struct store *store, int64_t run, const struct rule_tally *tally, bool all);

struct store_rules {
    struct rule_sums sums;   /* of the runs that were written with `all` */
    uint64_t uncounted_runs; /* the others */
    uint64_t unknown_rows;   /* of rules and excuses that this build does not have */
};

/* Adds up the runs of the file in *rules, which must be zeroed. Returns 0 or ERR_IO. */
int store_rules_read(struct store *store, struct store_rules *rules) MUST_CHECK;

#endif
