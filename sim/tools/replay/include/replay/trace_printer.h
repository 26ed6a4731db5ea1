/* Passes all or chosen lines of a trace to an output. */
#ifndef REPLAY_TRACE_PRINTER_H
#define REPLAY_TRACE_PRINTER_H

#include "messages/messages.h"
#include "runner/runner.h"

struct line_printer {
    struct run_sink sink; /* must be the first field: line_print casts it to struct line_printer */
    struct buf *scratch;
    struct messages *output;
    /* nodes whose lines are printed, separated by commas; "world" for the simulator's own; NULL:
     * all */
    const char *only;
    const char *kinds; /* kinds of lines that are printed, separated by commas; NULL: all */
    int64_t from_ns;   /* if `timed` is true: lines are printed from this time of the timeline on */
    bool timed;
    uint64_t seen;
    uint64_t printed;
    uint64_t only_seen; /* bit i is set if a line had word i of `only` */
    uint64_t kinds_seen;
};

void line_print(struct run_sink *sink, const struct run_line *line);
bool line_is_selected(const struct line_printer *p, const struct run_line *line);
/* Warns of each word of `only` and `kinds` that no line had, and if no line was printed. */
void line_warn_unmatched(const struct line_printer *p, struct messages *messages);
/* True if that function would warn. */
bool line_has_unmatched(const struct line_printer *p);
/* True if the word is in the list, which is separated by commas. */
bool line_listed(const char *list, const char *word);

/* A sink that prints the calls up to each line, and then the line. */
struct call_printer {
    struct run_sink sink; /* must be the first field */
    struct line_printer *print;
    const struct run *run; /* a run in progress, whose calls are printed; NULL: `calls` */
    struct run_calls calls;
    struct call_cursor cursor;
    uint64_t event; /* of the last line */
    struct buf text;
};

struct call_printer call_printer_of(struct line_printer *print, struct mem *mem);
/* Prints the remaining calls before this time of the timeline. */
void call_printer_flush(struct call_printer *p, int64_t before_ns);

#endif
