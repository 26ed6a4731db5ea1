/* The errors and warnings of a tool, in their order. The caller decides whether they are shown at
 * once or collected. To "fail with a message" is to add one here, and to return an error. */
#ifndef MESSAGES_MESSAGES_H
#define MESSAGES_MESSAGES_H

#include "base/array.h"
#include "base/slice.h"

#define CULPRIT_LAST SIZE_MAX

/* A value of an option that has caused an error. */
struct culprit {
    const char *option; /* with its dashes */
    size_t index;       /* among the option's values, or CULPRIT_LAST */
};

struct messages {
    const char *prefix; /* of each error and warning, such as the name of the program */
    void (*show)(struct slice text); /* NULL: the messages stay in `text` */
    struct buf text;
    ARRAY(struct culprit) culprits;
};

/* Each of these two adds the prefix and a line feed. */
void messages_error(struct messages *m, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void messages_warn(struct messages *m, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Adds each line as a warning, with control characters made visible. */
void messages_warn_lines(struct messages *m, const struct buf *lines);
/* Adds the text as it is. */
void messages_add(struct messages *m, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Adds text that contains users' input, with control characters made visible. */
void messages_show(struct messages *m, const struct buf *text);
/* Adds `why` as an error unless `err` is 0, and empties it. Returns `err`. */
int messages_report(struct messages *m, int err, struct buf *why);
/* Notes a cause of the last error. An error can have several, and the option need not be given. */
void messages_blame(struct messages *m, const char *option, size_t index);

#endif
