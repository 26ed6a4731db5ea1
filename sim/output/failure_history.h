/* The list of what led to a failure, while it is collected. */
#ifndef OUTPUT_FAILURE_HISTORY_H
#define OUTPUT_FAILURE_HISTORY_H

#include "failure.h"

struct history_item {
    int64_t time_ns;
    enum clue clue;
    size_t number; /* items are added from the newest to the oldest */
    const char *text;
    const struct call *call; /* NULL: it is no call */
};

struct history {
    struct scene *scene;
    const struct journal *journal;
    ARRAY(struct history_item) items;
    uint8_t room[CLUE_COUNT]; /* how many more items each clue may have */
    struct buf text;
};

static inline bool history_wants(const struct history *h, enum clue clue, int64_t time_ns)
{
    return h->room[clue] > 0 && time_ns <= h->scene->time_ns;
}

/* failure_history.c */
/* Adds the text that was written into `text`. */
void history_note(struct history *h, enum clue clue, int64_t time_ns);

/* failure_history_calls.c */
void history_add_calls(struct history *h);

#endif
