/* What the instances of applications have experienced over time, for charts. */
#ifndef FIGURES_APP_CALLS_H
#define FIGURES_APP_CALLS_H

#include "figures/figures.h"

/* What has happened to an instance in one slot of time. */
enum app_mark {
    MARK_SERVED = 1,   /* a request has got service */
    MARK_UNSERVED = 2, /* a request that failed was under way, or one has waited all the time */
    MARK_LOST_LEASE = 4,
    MARK_CANCELED_WATCH = 8
};

/* Sets marks[i] to the set of enum app_mark of the i-th slot since the start of the timeline.
 * Returns false if the calls of the instance are not known. */
bool app_marks_of(const struct journal *journal, size_t instance, int64_t slot_ns, uint8_t *marks,
                  size_t count);

/* Returns the first instance of an application, or GROUP_COMMAND, that may have made calls which
 * its figures do not cover; NULL: none. */
const struct instance_view *app_unseen_instance(const struct journal *journal, size_t group,
                                                bool has_figure);
/* True if the group is an application whose `holds` or --holds has a `watch` or `mirror`. */
bool app_declares_watch(const struct journal *journal, size_t group);

#endif
