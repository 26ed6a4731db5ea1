/* What the commands that run campaigns share: some options, and the line of progress. */
#ifndef CMD_CAMPAIGN_LINE_H
#define CMD_CAMPAIGN_LINE_H

#include "campaign/campaign.h"

struct campaign_line {
    struct campaign_options options;
    bool seeds_given;
    bool jobs_given;
};

struct campaign_line campaign_line_default(void);
/* Parse --seeds, --jobs and --shard. `into` is a struct that begins with a struct campaign_line. */
int campaign_take_seeds(void *into, const char *value);
int campaign_take_shard(void *into, const char *value);
int campaign_take_jobs(void *into, const char *value);

/* Shows the progress of a campaign on stderr. */
struct campaign_meter {
    struct campaign_sink sink; /* must be the first field, because `progress` casts it */
    struct mem *mem;
    const char *label;
    bool terminal;
    /* If stderr is not a terminal: the time between lines, and the wall time of the next one. */
    int64_t interval_ns;
    int64_t next_ns;
};

/* Each line begins with the label, unless that is NULL. */
void campaign_meter_begin(struct campaign_meter *meter, struct mem *mem, const char *label);
/* Removes the line. */
void campaign_meter_end(const struct campaign_meter *meter);

#endif
