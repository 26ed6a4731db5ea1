/* `reaches`: the events that show that the situation of a scenario has arisen. */
#ifndef SCENARIO_REACHES_H
#define SCENARIO_REACHES_H

#include <stddef.h>

#include "scenario/predicate.h"

/* When the condition of an item is checked. */
enum reach_moment {
    REACH_AT_ANY_TIME,
    REACH_AT_STEP,            /* right before `step` takes effect */
    REACH_AT_RANDOM_FAILPOINT /* likewise, for each failpoint that the nemesis has armed */
};

struct reach_spec {
    struct position at;
    const char *text;             /* the item in words */
    const struct predicate *when; /* NULL: the moment is enough */
    const char *when_text;
    enum reach_moment moment;
    size_t step;
    struct point after; /* events count from then on */
    bool may_be_missed; /* `optional: true` */
    bool may_be_hidden; /* that, or `optional: if-hidden` */
    bool has_before;
    struct point before;
};

/* `sweep`: the cases differ in `nth` of scenario_swept_step. */
struct sweep_spec {
    uint64_t point;  /* of this case, from 1; 0: the file has no such key */
    uint64_t setup;  /* a hash that is equal for cases that are the same run up to that step */
    uint64_t series; /* one that is equal for cases that differ in nothing but that `nth` */
};

#endif
