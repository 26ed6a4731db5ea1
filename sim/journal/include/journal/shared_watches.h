/* Watches that only some instances of an application have: its leader, or a number of them. */
#ifndef JOURNAL_SHARED_WATCHES_H
#define JOURNAL_SHARED_WATCHES_H

#include "journal/holdings.h"

/* A `watch` or `mirror` with `leader` or a count. */
struct shared_watch {
    const struct app_spec *app;
    struct holding holding;
    struct key_span span; /* of its prefix */
    struct watch_times times;
};

/* Each instance that leads needs the watch. With a count, each instance that has the watch counts,
 * and must meet the demands of its kind. */
struct holding_status shared_watch_status(const struct journal *journal,
                                          const struct shared_watch *shared);

/* The instances that have watched all keys of a span. */
struct watchers {
    uint64_t ever;
    uint64_t usual; /* when the first fault began, but at least 1 */
    /* An instance was served, and had not yet watched it 2 s after that and after another had. */
    bool has_standby;
};

struct watchers watchers_of(const struct journal *journal, const struct app_spec *app,
                            struct key_span span);
/* True if each of them led when it first watched the span, or within 2 s. */
bool watchers_were_leaders(const struct journal *journal, const struct app_spec *app,
                           struct key_span span);
/* True if the span has had a standby, and the usual number of other instances watch it now. With
 * `leads`, one of those has to lead, and this instance must not. */
bool watch_is_handed_over(const struct journal *journal, const struct app_spec *app,
                          size_t instance, struct key_span span);
/* True if `holds` says which of the instances have to watch the whole span. */
bool watch_is_declared_shared(const struct journal *journal, const struct app_spec *app,
                              struct key_span span);

#endif
