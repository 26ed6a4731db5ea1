/* What the canary has found at an instance. run/timeline/apps/canaries.c writes it. */
#ifndef JOURNAL_CANARY_H
#define JOURNAL_CANARY_H

#include "journal/journal.h"
#include "scenario/canary.h"

struct canary_try {
    /* Since when the run has waited to make this try: the end of the one before, unless the
     * instance has been down or paused since, or no try was needed. */
    int64_t idle_ns;
    int64_t from_ns;
    int64_t to_ns;       /* INT64_MAX: it is open */
    const char *failure; /* one line with the response or output; NULL: none */
};

/* The result of the check after the faults. */
enum canary_state {
    CANARY_NO_CLUSTER, /* it was not checked, because the cluster did not recover */
    CANARY_NOT_RUNNING,
    CANARY_FAILS,
    CANARY_SUCCEEDS,
    CANARY_NOT_NEEDED /* with NAME.any, it succeeds at another instance */
};

struct canary_record {
    struct canary canary;
    ARRAY(struct canary_try) tries; /* they do not overlap */
    size_t successes;
    int64_t first_success_ns; /* INT64_MAX: there is none */
    int64_t last_success_ns;  /* NEVER_NS: likewise */
    enum canary_state state;
    int64_t waited_ns; /* in that check */
    int64_t missed_ns; /* for which it had to keep succeeding, if it began to and failed; else 0 */
    bool follows_final_outage;
    const char *tail; /* the last lines of the instance at the end of that check */
};

/* Returns NULL if the application has no canary. */
static inline const struct canary *app_canary(const struct journal *journal,
                                              const struct app_spec *app)
{
    const struct canary_record *record = journal->instances[app->first].canary;
    return record != NULL ? &record->canary : NULL;
}

/* A series of tries with the same result. It lasts until the next try, unless that is not due. */
struct canary_span {
    int64_t from_ns;
    int64_t to_ns;
    const char *failure; /* of its first try; NULL: they have succeeded */
};

struct canary_spans {
    struct canary_span *items;
    size_t count;
    size_t cap;
};

/* Returns none if the instance has no canary. The caller frees the items. */
struct canary_spans canary_spans_of(const struct journal *journal, size_t instance);

#endif
