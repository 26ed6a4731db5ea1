/* How the cases of rules have ended in many runs, and which rules were not checked. */
#ifndef RULES_SUMS_H
#define RULES_SUMS_H

#include "base/json.h"
#include "rules/rule.h"

/* All fields are numbers of runs, unless they say `cases`. */
struct rule_sums {
    uint64_t runs;
    struct rule_sum {
        uint64_t held;
        uint64_t exempted;
        uint64_t broken;
        uint64_t not_checked;
        uint64_t no_case; /* the run counts in none of the others */
        uint64_t held_cases;
        uint64_t exempted_cases;
        uint64_t lacks[NEED_COUNT];
    } rules[RULES_MAX];
    struct exemption_sum {
        uint64_t runs;
        uint64_t cases;
    } exemptions[EXEMPTIONS_MAX];
};

void rule_sums_add(struct rule_sums *sums, const struct rule_tally *run);
/* Appends tables of the rules and exemptions, and the rules that were never decided. */
void rule_sums_write(const struct rule_sums *sums, struct buf *out);
/* Writes the keys "rules", "exempts" and "never_decided" with their values. */
void rule_sums_json(const struct rule_sums *sums, struct json *j);

/* Appends a sentence about the rules that were not checked for the lack of this precondition: a few
 * by their IDs, many by their subjects. A rule that lacks several counts for the first. Returns
 * false, and appends nothing, if there is no such rule. */
bool rules_write_unchecked(const struct rule_tally *tally, enum need need, struct buf *out);
/* Writes the keys "not_checked" and "exempted" of one run with their values. */
void rule_tally_json(const struct rule_tally *tally, struct json *j);

#endif
