/* Decides which failures of a campaign are regressions, by a comparison with a reference build. */
#ifndef CAMPAIGN_BASELINE_H
#define CAMPAIGN_BASELINE_H

#include "campaign/campaign.h"

/* What `git bisect run` takes for good, bad, "skip this commit" and "stop". */
enum baseline_exit {
    BASELINE_NO_WORSE = 0,
    BASELINE_WORSE = 1,
    BASELINE_UNTESTED = 125,
    BASELINE_MISTAKE = 128
};

/* Counts the failures of the finished campaign, and reads what its results file has of the
 * baseline. Call it first. After an error, the comparison works without that. */
int baseline_load(struct campaign *tested, struct buf *why) MUST_CHECK;
/* False if the baseline is the same build on the same platform, and the runs of the finished
 * campaign can stand for its runs. */
bool baseline_needs_runs(const struct campaign *tested);
/* Repeats as many runs of the campaign on the baseline as the comparison lacks. The caller frees
 * *out after `tested` has been written, also on errors. */
int baseline_repeat(const struct campaign *tested, struct campaign **out,
                    struct buf *why) MUST_CHECK;
/* Decides for each failure whether it is a regression or inherited, within the time limit of the
 * campaign, and makes that a part of its summaries, results file and exit code. For identical
 * builds, `baseline` is `tested` itself. */
int baseline_compare(struct campaign *tested, const struct campaign *baseline,
                     struct buf *why) MUST_CHECK;

#endif
