/* The figure of a run, for members whose states are known from elsewhere and by the wall clock. */
#ifndef REPORT_MEMBER_CHART_H
#define REPORT_MEMBER_CHART_H

#include "base/array.h"
#include "base/slice.h"

struct chart_span {
    const char *member; /* the spans of a member follow each other, in the order of time */
    const char *state;  /* down, paused, starting, follower, candidate or leader */
    int64_t from_ns;
    int64_t to_ns;
    int64_t term;
};

struct chart_event {
    const char *text;
    int64_t from_ns;
    int64_t to_ns;
    bool is_outage;
    bool is_start;
};

/* Times count from 1970. */
struct member_chart {
    const char *title;
    int64_t from_ns;
    int64_t to_ns;
    ARRAY(struct chart_span) spans;
    ARRAY(struct chart_event) events;
};

/* Appends a gnuplot script that writes chart.svg. Texts reach gnuplot only as data. */
void report_member_chart(const struct member_chart *chart, struct buf *out);

#endif
