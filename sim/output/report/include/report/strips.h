/* A picture of distributions: panels below each other, each with its own axis and a strip of dots
 * for each thing that is compared. Texts reach gnuplot only as data. */
#ifndef REPORT_STRIPS_H
#define REPORT_STRIPS_H

#include <stdint.h>

#include "base/slice.h"

#define STRIP_VALUES_MAX 200

struct strip {
    const char *label; /* to the left of the strip */
    const char *note;  /* to its right */
    int64_t values[STRIP_VALUES_MAX];
    size_t count; /* 0: the strip is empty */
    int64_t median;
    int64_t p99;
};

struct strip_panel {
    const char *title;
    const char *unit; /* of the axis, such as "ms" */
    int64_t per_unit; /* the value that is one unit */
    int64_t end;      /* where the axis ends; 0: it begins at 0 instead, and ends as needed */
    struct strip *strips;
    size_t count;
};

/* Appends a gnuplot script that writes NAME.svg and NAME.png. `name` is a word without quotes. The
 * lines of `rest` stand below the panels. */
void report_strips(const char *title, const struct strip_panel *panels, size_t count,
                   const char *rest, const char *name, struct buf *out);

#endif
