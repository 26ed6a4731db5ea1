/* How a tool has its caller show the progress of its runs. */
#ifndef CAMPAIGN_PROGRESS_METER_H
#define CAMPAIGN_PROGRESS_METER_H

#include "campaign/campaign.h"
#include "runner/runner.h"

struct progress_meter {
    struct campaign_sink sink; /* only `progress` is set */
    /* Starts the line of a campaign. It begins with the label, unless that is NULL. */
    void (*begin)(struct progress_meter *meter, const char *label);
    /* Starts the line of a single run, and returns the `progress` of its options. */
    struct run_progress *(*begin_run)(struct progress_meter *meter, const char *label);
    /* Removes the line. */
    void (*end)(struct progress_meter *meter);
};

#endif
