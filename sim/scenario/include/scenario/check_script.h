/* A user's lines of shell whose exit code decides a verdict: a test's command, or a canary. */
#ifndef SCENARIO_CHECK_SCRIPT_H
#define SCENARIO_CHECK_SCRIPT_H

#include "base/mem.h"
#include "base/slice.h"

#define CHECK_SCRIPT_TEE_ERROR "`| tee` hides the exit code of the command before it; remove it"

/* Returns the arguments that run it. As in the steps of CI systems, the first line that fails ends
 * the script. */
const char *const *check_script_arguments(struct slice script, struct mem *mem);
/* The exit code of a pipeline in sh is that of its last command, so such a line could not fail. */
bool check_script_ends_in_tee(struct slice script);
/* True if a line before the last is `A && B` or `! A`, whose failure `sh -e` ignores. */
bool check_script_ignores_failure(struct slice script);

#endif
