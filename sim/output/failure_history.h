/* The list of what led to a failure, while it is collected. */
#ifndef OUTPUT_FAILURE_HISTORY_H
#define OUTPUT_FAILURE_HISTORY_H

#include "failure.h"

/* What happened so long before the first call of a failure is seldom its cause. */
#define RECENT_NS (10 * SEC_NS)

struct history_item {
    int64_t time_ns;
    enum clue clue;
    uint32_t order; /* of a call or message; other items come first, with 0 */
    size_t number;  /* items are added from the newest to the oldest */
    struct exchange_text text;
};

struct history {
    struct scene *scene;
    const struct journal *journal;
    ARRAY(struct history_item) items;
    uint8_t room[CLUE_COUNT]; /* how many more items each clue may have */
    struct subjects brief;    /* those of the scene, without values */
    struct buf text;
};

static inline bool history_wants(const struct history *h, enum clue clue, int64_t time_ns)
{
    return h->room[clue] > 0 && time_ns <= h->scene->time_ns;
}

/* failure_history.c */
/* Adds the text that was written into `text`. */
struct history_item *history_note(struct history *h, enum clue clue, int64_t time_ns);
/* Returns that text with the names of members in the place of their IDs, and empties it. */
const char *history_take_text(struct history *h);

/* failure_history_calls.c */
void history_add_calls(struct history *h);

/* failure_summary.c */
/* Appends the most telling items, which are in the order of time, to the summary of the scene. */
void history_summarize(const struct history *h);

#endif
