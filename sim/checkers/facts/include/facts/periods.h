/* Spans of time in which something held. */
#ifndef FACTS_PERIODS_H
#define FACTS_PERIODS_H

#include <stddef.h>
#include <stdint.h>

#include "base/mem.h"

/* As a time: it has not come. */
#define NOT_YET_NS INT64_MAX

struct period {
    int64_t from_ns;
    int64_t to_ns; /* NOT_YET_NS: it has not ended */
};

/* Periods in ascending order that do not overlap. A moment is a period without length. */
struct periods {
    struct period *items;
    size_t count;
    size_t cap;
};

/* Records whether the property holds from this time on, which is not before an earlier one. */
void periods_note(struct periods *p, struct mem *mem, int64_t time_ns, bool holds);
/* Adds a period. Unless it follows all others, periods_order has to be called before a question. */
void periods_add(struct periods *p, struct mem *mem, int64_t from_ns, int64_t to_ns);
/* Sorts the periods, and joins those that overlap. */
void periods_order(struct periods *p, struct mem *mem);
/* Returns the times that both have. */
struct periods periods_common(const struct periods *a, const struct periods *b, struct mem *mem);

/* Returns the index of the first period that has not ended before this time. */
size_t periods_first_until(const struct periods *p, int64_t time_ns);
/* True if the property held at some moment between the times, both included. */
bool periods_meet(const struct periods *p, int64_t from_ns, int64_t to_ns);
/* True if it held from before the first time until after the second. */
bool periods_cover(const struct periods *p, int64_t from_ns, int64_t to_ns);

#endif
