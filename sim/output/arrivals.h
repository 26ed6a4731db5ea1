/* The responses that the commands of steps have received on streams, such as the events of a watch.
 */
#ifndef OUTPUT_ARRIVALS_H
#define OUTPUT_ARRIVALS_H

#include "journal/journal.h"

struct arrival {
    const struct call_message *message;
    size_t op;     /* of its command, as an index of journal.ops */
    size_t number; /* among those of its command, from 1 */
};

struct command_arrivals {
    size_t count;
    size_t first; /* indexes of the list */
    size_t last;
    bool is_folded; /* the table shows an equal command in its place */
};

struct arrivals {
    ARRAY(struct arrival) list;     /* in the order of time */
    struct command_arrivals *of_op; /* for each of journal.ops */
};

struct arrivals arrivals_of(const struct journal *journal);
void arrivals_fini(struct arrivals *arrivals, const struct journal *journal);
/* Appends the response on one line, with long values shortened. */
void arrival_write(const struct journal *journal, const struct arrival *arrival, struct buf *out);

#endif
