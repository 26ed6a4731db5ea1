/* Turns the polled states of members into the events that a simulated member reports. */
#ifndef PROCESSES_VIEWS_H
#define PROCESSES_VIEWS_H

#include "env/observer.h"
#include "poller.h"

/* The newest configuration that any member has shown. A server does not say which entry has made
 * it, so `index` is the applied index at which it was first seen. Zeros at first. */
struct newest_config {
    struct polled_config config;
    index_t index;
    index_t seen_until; /* highest applied index at which a member had it */
};

/* What was reported of one process. Zeros at first, and the observer. */
struct view {
    struct observer *observer;
    struct polled last;
    index_t config_index;
};

/* Reports what has changed since the last call. */
void view_update(struct view *view, struct newest_config *newest, const struct polled *now);

#endif
