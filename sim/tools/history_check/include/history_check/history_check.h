/* Reads a recorded history of any known format from a file or a directory, and checks it. */
#ifndef HISTORY_CHECK_HISTORY_CHECK_H
#define HISTORY_CHECK_HISTORY_CHECK_H

#include "base/array.h"
#include "history/recorded.h"
#include "journal/contradiction.h"
#include "messages/messages.h"

struct history_check {
    const char *path;
    struct recorded r;
    uint64_t steps_max; /* 0: not given */
    bool json;
    const char *svg; /* where to draw a violation; NULL: nowhere */
    struct contradiction calls;
    struct messages *messages;
    size_t bytes;
    size_t answered;
    const char *broken; /* what the history is not, if it fails */
    struct buf methods;
    const char *lost; /* a client of a report whose requests are missing; NULL: none */
    ARRAY(struct recorded_file) files;
};

/* Returns 0, or an error after a message. */
int history_check_run(struct history_check *c) MUST_CHECK;
/* Appends the result as text or JSON, and returns the exit code. */
int history_check_tell(struct history_check *c, struct buf *out);

#endif
