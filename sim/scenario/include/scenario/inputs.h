/* The inputs of a run beside its scenario and seed: the options that choose its programs.
 *
 * The command line fills this record, and results files store it (resultdb/inputs.h). Whatever
 * repeats or identifies a run does so through the functions below. */
#ifndef SCENARIO_INPUTS_H
#define SCENARIO_INPUTS_H

#include "scenario/target.h"

/* How a run reports the keys of --config-file that its members did not get. Results files have the
 * keys only after this text, so a replay depends on its wording. */
#define RUN_INPUTS_LEFT_OUT "members run without these keys of --config-file: "

/* A text is NULL if its option is not given. Repeated options are joined by commas. */
struct run_inputs {
    const char *on;
    const char *programs;
    const char *flags;
    const char *left_out; /* of a stored run: the keys of --config-file that members did not get */
    const char *env;
    bool tls;
    struct app_commands apps;
};

/* Returns the inputs of a run on `target` (NULL: the built-in server). Of `apps` (NULL: none), they
 * have those that the scenario uses (NULL: all). */
struct run_inputs run_inputs_of(const struct target *target, const struct app_commands *apps,
                                const struct scenario *s, struct mem *mem);
/* Appends the options for a shell, each after a blank. They may end with `-- COMMAND`, so no other
 * option can follow. */
void run_inputs_write(const struct run_inputs *inputs, struct buf *out);
/* Returns the same options as the arguments of a process. They end with NULL. */
char **run_inputs_arguments(const struct run_inputs *inputs, struct mem *mem);
/* Continues `hash` with the options of run_inputs_of(target, apps, NULL). It covers the versions of
 * the servers instead of their paths, which differ between machines. */
uint64_t run_inputs_hash(const struct target *target, const struct app_commands *apps,
                         uint64_t hash);

/* Cut the first value off run_inputs.flags or .programs. */
struct slice run_inputs_cut_flag(struct slice *rest);
struct slice run_inputs_cut_program(struct slice *rest);

#endif
