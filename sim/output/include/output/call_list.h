/* Lists the calls of a run: each with its answer, or as lines of a trace. */
#ifndef OUTPUT_CALL_LIST_H
#define OUTPUT_CALL_LIST_H

#include "journal/call.h"
#include "scenario/added_flags.h"
#include "scenario/scenario.h"

struct run_calls {
    const struct call_log *log;
    const struct scenario *s;
    int64_t zero_ns;                /* the time of the log at which the timeline begins */
    struct added_flags added_flags; /* for JSON */
};

/* A call is listed if it meets all conditions. NULL or 0: no condition. */
struct call_filter {
    uint64_t number;     /* from 1 */
    const char *key;     /* a message of the call has this key, or a range with it */
    int64_t lease;       /* or this lease */
    const char *names;   /* of clients and members, separated by commas */
    const char *methods; /* separated by commas, in any case */
    int64_t from_ns;     /* the call ran at a time of the timeline between these; INT64_MIN, MAX */
    int64_t until_ns;
};

/* Returns the first word of a list of methods that is no method; empty if there is none. */
struct slice call_list_unknown_method(const char *methods);
/* Appends the calls as text or as one JSON object, and returns their number. */
size_t call_list_write(const struct run_calls *calls, const struct call_filter *filter, bool json,
                       struct buf *out);

/* A place in the order of all sendings, messages and ends. It begins with zeros. The log may grow.
 */
struct call_cursor {
    uint32_t order;
    size_t calls;    /* how many of the log's calls were added to `open` */
    size_t messages; /* how many were passed */
    ARRAY(uint32_t) open;
};

struct call_line {
    int64_t time_ns; /* of the timeline */
    const char *client;
    const char *member;
    const char *kind; /* "call" for what the client sends, otherwise "reply" */
};

/* Moves to the next line if that is before this time of the timeline, and replaces `text` by its
 * text. Otherwise returns false. The cursor's memory is from that of `text`. It skips the calls of
 * applications, which a trace has as lines of their own. */
bool call_cursor_next(struct call_cursor *cursor, const struct run_calls *calls, int64_t before_ns,
                      struct call_line *line, struct buf *text);

#endif
