/* Says what the pass of a runbook covers, and without an effect, which one to paste. */
#ifndef OUTPUT_COVERAGE_H
#define OUTPUT_COVERAGE_H

#include "base/slice.h"

struct journal;
struct json;

struct coverage {
    const char *effect; /* as in quorate.yaml; NULL: none is stated */
    /* Those of struct effect_line, if none is stated and the runbook has exited with 0; else NULL.
     */
    const char *options;
    const char *yaml;
    const char *obstacle;
    size_t cases;
    size_t successes; /* the cases in which the runbook has exited with 0 */
    bool omits_users; /* a new cluster can have other ones, which no effect has to name */
    bool has_rebooted;
    bool accepts_failures;
};

/* Returns that of one run of a runbook. Its texts belong to `mem`. */
struct coverage coverage_of_run(const struct journal *journal, struct mem *mem);
/* Appends the sentences on one line. The effect to paste has to follow them, if there is one. */
void coverage_write(const struct coverage *coverage, struct buf *out);
/* Appends both for a terminal. */
void coverage_print(const struct coverage *coverage, struct buf *out);
/* Writes the keys "effect" and "suggested_effect". */
void coverage_json(const struct coverage *coverage, struct json *j);

#endif
