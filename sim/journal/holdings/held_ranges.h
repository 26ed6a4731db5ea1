/* The state of an instance's watches of one range. */
#ifndef JOURNAL_HELD_RANGES_H
#define JOURNAL_HELD_RANGES_H

#include "journal/holdings.h"

/* The arguments of watch_status. */
struct watch_inquiry {
    const struct journal *journal;
    const struct app_requests *all;
    struct key_span prefix;
    bool is_mirror;
    struct watch_times times;
};

/* The range must overlap the prefix. */
struct holding_status watched_range_status(const struct watch_inquiry *q,
                                           const struct watched_range *range);
/* True if each watch of the range starts beyond all revisions that the run has reached, also before
 * a restore. The instance has then never held it, so no fault can have taken it. */
bool watched_range_was_always_ahead(const struct journal *journal, const struct app_requests *all,
                                    const struct watched_range *range);

#endif
