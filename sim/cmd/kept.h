/* A run in a results file, ready to be repeated from the scenario text in the file. */
#ifndef CMD_KEPT_H
#define CMD_KEPT_H

#include "base/mem.h"
#include "platforms.h"
#include "resultdb/read.h"
#include "runner/runner.h"

struct kept {
    struct resultdb_run run;
    struct scenario *s;
    const struct target *target; /* set by kept_choose_platform; NULL: the built-in server */
    struct app_commands apps;    /* likewise, from the command line */
    bool same_build;
    bool has_other_files;        /* set by kept_compare_files */
    const char *changed_folders; /* likewise: a line for each; NULL: none */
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
/* Adds to run.changed_libraries the files of applications that differ in a repetition of the run.
 * `is_whole` is false if that has ended earlier. */
void kept_compare_files(struct kept *kept, const char *db, const struct run *run, bool is_whole,
                        struct mem *mem);
/* Prints the libraries that have changed since the run was recorded, if any have. */
void kept_tell_libraries(const struct kept *kept);
/* Returns options that repeat the run exactly. */
struct run_options kept_options(const struct kept *kept);

#endif
