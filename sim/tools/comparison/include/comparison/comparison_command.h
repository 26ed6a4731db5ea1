/* The steps of `quorate compare`, which runs one campaign for each platform. */
#ifndef COMPARISON_COMPARISON_COMMAND_H
#define COMPARISON_COMPARISON_COMMAND_H

#include "campaign/progress_meter.h"
#include "comparison/comparison.h"
#include "inputs/campaign_options.h"
#include "inputs/platforms.h"
#include "pages/report_dir.h"

struct comparison_command {
    struct campaign_line line; /* must be the first field, see campaign_options.h */
    struct platforms platforms;
    const char *during;
    const char *dir;
    struct report_dir files;
    uint64_t real_runs; /* 0: one for each seed */
    bool json;
    bool csv;
    bool has_output_error; /* --db lacks some runs */
    struct mem *mem;
    struct messages *messages;
    struct progress_meter *meter;
    struct campaign_sink sink;
    struct comparison *comparison;
    struct campaign *campaigns[PLATFORMS_MAX];
};

/* Runs the scenarios on the opened platforms, and appends the notes about their figures. Returns
 * the exit code: EXIT_INVALID after a message if nothing was run. */
int comparison_command_run(struct comparison_command *c, int count, char **paths,
                           struct buf *notes);
/* Writes the report into c->dir. Returns 0, or an error after a message. */
int comparison_command_write_files(struct comparison_command *c, const char *notes) MUST_CHECK;

#endif
