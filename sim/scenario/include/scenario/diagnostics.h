/* Collects the mistakes of a file and writes them in the order of their positions. */
#ifndef SCENARIO_DIAGNOSTICS_H
#define SCENARIO_DIAGNOSTICS_H

#include <stdarg.h>

#include "base/slice.h"
#include "scenario/scenario.h"

#define DIAGNOSTICS_PRINTED_MAX 100

struct diagnostic {
    struct position at;
    char *text;
};

struct diagnostics {
    struct diagnostic items[DIAGNOSTICS_PRINTED_MAX];
    size_t kept;
    size_t count;
    struct mem *mem;
    const char *if_empty; /* the advice for an empty file; NULL: that for a scenario */
};

/* Adds a mistake. After DIAGNOSTICS_PRINTED_MAX they are only counted. */
void diagnostic_add(struct diagnostics *m, struct position at, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void diagnostic_print(struct diagnostics *m, const char *path, struct buf *out);

/* Returns the candidate that was probably meant by a misspelled word, because few letters differ;
 * NULL: none. */
const char *diagnostic_suggest(const char *word, const char *const *candidates, size_t count);

#endif
