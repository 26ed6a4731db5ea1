/* A member whose pod has lost its data through the chart's own volumes may exit as in a hazard of
 * etcd. That is the chart's fault, so the failure is not a known one. */
#include "pods/container.h"
#include "pods/pods.h"
#include "run.h"

void pod_losses_check(struct run *run)
{
    const struct pods *pods = run->timeline != NULL ? run->timeline->pods : NULL;
    for (size_t i = 0; i < run->journal->failures.count && pods != NULL; i++) {
        struct failure *f = &run->journal->failures.items[i];
        if (f->match.bug != NULL && f->match.bug->hazard && f->exited != NULL &&
            pod_data_loss(&pods->all[f->exited->index]) != NULL) {
            f->match = (struct bug_match){0};
        }
    }
}
