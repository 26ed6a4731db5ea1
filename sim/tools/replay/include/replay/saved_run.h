/* A run in a results file, ready to be repeated from the scenario text in the file. */
#ifndef REPLAY_SAVED_RUN_H
#define REPLAY_SAVED_RUN_H

#include "base/mem.h"
#include "inputs/platforms.h"
#include "messages/messages.h"
#include "resultdb/read.h"
#include "runner/runner.h"

struct saved_run {
    const char *db;
    struct resultdb_run run;
    struct scenario *s;
    const struct target *target; /* set by saved_run_choose_platform; NULL: the built-in server */
    struct app_commands apps;    /* likewise, from the command line */
    const char *files;           /* the run_checksums of the run; "": none */
    struct slice known;          /* the list that `run --known` has applied */
    const char *build;           /* of this program */
    bool same_build;
    bool has_other_files; /* an image differs, or a file in saved_run_compare_files */
    bool lacks_files;     /* set by that too: the run uses files, and their list is not stored */
    const char *changed_folders; /* set by that too: a line for each; NULL: none */
};

/* Finds a run and parses its scenario. Returns 0, or a negative error after a message.
 * Everything except the scenario is allocated from mem. */
int saved_run_open(const char *path, const char *id, struct mem *mem, struct saved_run *kept,
                   const char *build, struct messages *messages) MUST_CHECK;
/* True if the run was on real processes, so that it cannot be repeated. */
bool saved_run_is_real(const struct saved_run *kept);
/* Returns the architecture of the run's binaries, or NULL if it had none but the built-in server,
 * which behaves the same on all. */
const char *saved_run_architecture(const struct saved_run *kept);
/* True if the run has simulated binaries of another architecture, so that it cannot be repeated. */
bool saved_run_is_foreign(const struct saved_run *kept);
/* Opens one platform: that of the run, unless the user has chosen one. Adds the server's files that
 * have changed to run.changed_libraries. Returns 0, or an error after a message, as for a
 * foreign run. */
int saved_run_choose_platform(struct saved_run *kept, struct platforms *platforms, struct mem *mem,
                              struct messages *messages) MUST_CHECK;
/* Returns how many seeds a campaign should get to find the run's failure again. */
uint64_t saved_run_seeds_to_recur(const struct saved_run *kept);
void saved_run_close(struct saved_run *kept);
enum verdict saved_run_verdict(const struct saved_run *kept);
/* Adds to run.changed_libraries the files of applications that differ in a repetition of the run.
 * `is_whole` is false if that has ended earlier. */
void saved_run_compare_files(struct saved_run *kept, const struct run *run, bool is_whole,
                             struct mem *mem);
/* Outputs the libraries that have changed since the run was recorded, if any have. */
void saved_run_tell_libraries(const struct saved_run *kept, struct messages *output);
/* Returns options that repeat the run exactly. */
struct run_options saved_run_options(const struct saved_run *kept);

#endif
