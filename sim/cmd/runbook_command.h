/* The steps of `quorate runbook`. It runs a script that operates the cluster once without faults,
 * writes a scenario with a case for each fault at each of its commands, and has a campaign run
 * those. Each function returns an error after a message. */
#ifndef CMD_RUNBOOK_COMMAND_H
#define CMD_RUNBOOK_COMMAND_H

#include "campaign_line.h"
#include "known_option.h"
#include "platforms.h"
#include "runbook/table.h"
#include "runbook_scenario.h"

#define RUNBOOK_OUTPUT_DIR "quorate-runbook"

struct runbook_command {
    struct campaign_line line; /* must be the first field, see campaign_line.h */
    struct platforms platforms;
    struct cluster_options cluster;
    struct table_options cases;
    struct known_option known;
    const char *faults;
    const char *dir;
    bool json;
    struct mem *mem;
    struct campaign_meter meter;
    void (*show_progress)(struct campaign_sink *sink, const struct campaign_progress *progress);
    const char *label;  /* of the progress line; NULL: it says which runs these are */
    struct scenario *s; /* the caller frees it */
    /* The results. */
    struct runbook_table *table;
    const char *page;    /* NULL: it could not be written */
    bool is_interrupted; /* by a signal */
    bool is_stored;      /* false: --db lacks the table */
};

/* Initializes *c from the arguments, as command_parse does. */
int runbook_command_parse(struct runbook_command *c, int count, char **words,
                          struct mem *mem) MUST_CHECK;
/* Checks the options, and finds the programs. */
int runbook_command_open(struct runbook_command *c) MUST_CHECK;
/* `path` is the user's scenario, or NULL. */
int runbook_command_load(struct runbook_command *c, const char *path) MUST_CHECK;
/* Does all runs, and writes the files. After an error there is no table. */
int runbook_command_run(struct runbook_command *c) MUST_CHECK;

#endif
