/* The steps of `quorate checkup` after checkup_read_inputs, in their order. */
#ifndef CHECKUP_COMMAND_CHECKUP_COMMAND_H
#define CHECKUP_COMMAND_CHECKUP_COMMAND_H

#include "campaign/progress_meter.h"
#include "checkup_command/checkup_files.h"
#include "inputs/campaign_options.h"
#include "inputs/platforms.h"
#include "messages/messages.h"

struct checkup_command {
    struct campaign_line line; /* must be the first field, see campaign_options.h */
    struct platforms platforms;
    struct checkup_inputs inputs;
    const char *only;
    const char *accepted;
    const char *dir;
    struct outdir *files;
    bool dry;
    bool json;
    struct mem *mem;
    struct buf why;
    struct target target;
    struct profile profile;
    struct cluster_state state;
    struct checkup checkup;
    struct messages *messages;
    struct progress_meter *meter;
    struct campaign_sink sink;
    enum trial trial; /* of the campaign in progress */
};

/* Finds the state of the cluster. */
void checkup_command_assess(struct checkup_command *c);
/* Chooses the questions, and writes their scenarios. Returns an error after a message, or with one
 * in c->why. */
int checkup_command_prepare(struct checkup_command *c) MUST_CHECK;
/* Runs the scenarios, and returns the exit code. */
int checkup_command_run(struct checkup_command *c);

#endif
