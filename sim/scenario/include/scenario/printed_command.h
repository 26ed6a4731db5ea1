/* Builds the commands that Quorate prints for the user to run: on the terminal, in JSON and in all
 * reports. */
#ifndef SCENARIO_PRINTED_COMMAND_H
#define SCENARIO_PRINTED_COMMAND_H

#include "scenario/inputs.h"

/* Only `verb` is required. */
struct printed_command {
    const char *verb;     /* such as "run" or "report --campaign" */
    const char *scenario; /* a path; a shipped scenario is printed by its name */
    /* A results file, and a run in it. The command then omits the inputs that the file supplies. */
    const char *db;
    const char *run;
    const uint64_t *seed;
    const char *case_name;
    /* Further options, quoted for a shell, each after a blank. They come before and after those of
     * the server. */
    const char *options;
    const char *last_options;
    /* The inputs of a stored run. If NULL, the fields below give them, as for run_inputs_of. */
    const struct run_inputs *inputs;
    const struct target *target;
    const struct app_commands *apps;
    const struct scenario *s;
    int64_t until_ns;
    uint64_t events_limit;
    struct text_list known;
};

/* Makes all later commands of this process begin with `quorate -C DIRECTORY`. The text is not
 * copied. */
void printed_command_set_directory(const char *directory);
/* Returns the command that runs this case of a scenario. The seed must outlive it. */
struct printed_command printed_command_of_run(const struct scenario *s, const uint64_t *seed,
                                              const struct target *target,
                                              const struct app_commands *apps);
/* Appends the command for a shell, without a newline. It may end with `-- COMMAND`, so no option
 * can follow. */
void printed_command_write(const struct printed_command *command, struct buf *out);

#endif
