/* The steps of `quorate campaign` before its first run. */
#ifndef CMD_CAMPAIGN_COMMAND_H
#define CMD_CAMPAIGN_COMMAND_H

#include "campaign_line.h"
#include "ci_reports.h"
#include "known_option.h"
#include "platforms.h"

struct campaign_command {
    struct campaign_line line; /* must be the first field, see campaign_line.h */
    struct campaign_meter meter;
    struct ci_reports reports;
    struct known_option known;
    struct buf unreached;
    struct platforms platforms;
    const char *baseline_name; /* NULL: there is no baseline */
    struct campaign *baseline;
    bool brief;
    bool lists;
    bool verbose;
    bool json;
};

/* Initializes *c from the arguments, as command_parse does. */
int campaign_command_parse(struct campaign_command *c, const struct command *command, int count,
                           char **words, struct mem *mem) MUST_CHECK;
/* Finds the programs, and completes c->line.options. Returns an error after a message:
 * ERR_NOT_FOUND if the tested platform cannot be used. */
int campaign_command_open(struct campaign_command *c, struct mem *mem) MUST_CHECK;
/* Like campaign_add. Returns ERR_UNIMPLEMENTED if the binary lacks a failpoint of the user's
 * scenario. */
int campaign_command_add(struct campaign *c, const char *path, struct buf *mistakes) MUST_CHECK;

#endif
