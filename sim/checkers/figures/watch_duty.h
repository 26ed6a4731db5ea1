/* The times in which an instance has to follow a prefix that `holds` declares as a watch or mirror.
 * Each `mem` is a pool. */
#ifndef FIGURES_WATCH_DUTY_H
#define FIGURES_WATCH_DUTY_H

#include "facts/periods.h"
#include "journal/holdings.h"
#include "journal/journal.h"

struct declared_watch {
    const struct app_spec *app;
    struct holding holding;
    struct key_span span;
    struct periods covered; /* with a count: when that many instances had a watch in the span */
};

struct declared_watch declared_watch_of(const struct journal *journal, const struct app_spec *app,
                                        struct holding holding, struct mem *mem);
/* Returns when the instance was ready, not paused, and had tried to reach etcd since its start. For
 * a watch of the leader it must also have led, and with a count have had its turn. */
struct periods duty_of_instance(const struct journal *journal,
                                const struct declared_watch *declared, size_t instance,
                                struct mem *mem);
/* True if the instance only needs the parts of the span that it watches, such as single keys. */
bool duty_is_for_parts(const struct journal *journal, const struct app_requests *all,
                       struct key_span span);
/* Returns when the instance needed such a part: from a watch of it until the next, or until the
 * process has closed its last one or has exited. */
struct periods duty_for_part(const struct app_requests *all, const struct watched_range *part,
                             struct mem *mem);

#endif
