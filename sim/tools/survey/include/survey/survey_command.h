/* The runs of `quorate bugs`: chooses the platform, and runs the scenario of each known bug of etcd
 * with further seeds until the bug shows. */
#ifndef SURVEY_SURVEY_COMMAND_H
#define SURVEY_SURVEY_COMMAND_H

#include "campaign/progress_meter.h"
#include "inputs/campaign_options.h"
#include "inputs/platforms.h"
#include "survey/bug_survey.h"

struct survey_command {
    struct campaign_line line; /* must be the first field, see campaign_options.h */
    struct messages *messages;
    struct progress_meter *meter;
    struct campaign_sink sink;
    struct survey survey;
    struct platforms platforms;
    const char *only;
    bool json;
    bool markdown;
    int64_t began_ns;
    /* The campaign in progress. */
    const struct round *round;
    const struct target *target;
};

/* Fills in the initialised survey. `program` is a binary, the directory of a release, or NULL.
 * Returns 0, or an error after a message. */
int survey_command_run(struct survey_command *a, const char *program) MUST_CHECK;

#endif
