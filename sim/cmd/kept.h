/* A run in a results file, ready to be repeated from the scenario text in the file. */
#ifndef CMD_KEPT_H
#define CMD_KEPT_H

#include "base/mem.h"
#include "platforms.h"
#include "runner/runner.h"
#include "store/read.h"

struct kept {
    struct store_run run;
    struct scenario *s;
    const struct target *target; /* set by kept_choose_platform; NULL: the built-in server */
    bool same_build;
};

/* Finds a run and parses its scenario. Returns 0, or a negative error after a message on stderr.
 * Everything except the scenario is allocated from mem. */
int kept_open(const char *path, const char *id, struct mem *mem, struct kept *kept) MUST_CHECK;
/* True if the run was on real processes, so that it cannot be repeated. */
bool kept_is_real(const struct kept *kept);
/* Opens one platform: that of the run, unless the user has chosen one. Adds the server's files that
 * have changed to run.changed_libraries. Returns 0, or an error after a message on stderr. */
int kept_choose_platform(struct kept *kept, struct platforms *platforms,
                         struct mem *mem) MUST_CHECK;
void kept_close(struct kept *kept);
enum verdict kept_verdict(const struct kept *kept);
/* Prints the libraries that have changed since the run was recorded, if any have. */
void kept_tell_libraries(const struct kept *kept);
/* Returns options that repeat the run exactly. */
struct run_options kept_options(const struct kept *kept);

#endif
