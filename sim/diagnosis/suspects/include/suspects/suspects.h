/* Searches the calls of applications for what may have caused their failure.
 *
 * An instance that reports wrong data has often only noticed it. Quorate knows nothing of the
 * application's rules, but it sees the usual mistakes of etcd's clients: a write over a value that
 * was never read, a watch that skips revisions, a write after the lease has expired. Correct
 * programs do some of these too, so a suspect explains a failure and never causes one. */
#ifndef SUSPECTS_SUSPECTS_H
#define SUSPECTS_SUSPECTS_H

#include "journal/journal.h"

#define SUSPECTS_MAX      3
#define SUSPECT_CALLS_MAX 4

/* The failure of an application, with the instance that reported it. */
struct complaint {
    const char *instance;
    int64_t time_ns;
    const char *text; /* the keys that it names count as more likely */
};

struct suspect {
    const char *instance;
    const char *why; /* continues "app.2, which " */
    int64_t from_ns;
    int64_t acted_ns;
    int64_t to_ns;
    const struct call *calls[SUSPECT_CALLS_MAX]; /* that show it; unused ones are NULL */
    bool is_likely;                              /* enough to name the instance as the culprit */
    bool is_strong;                              /* correct programs hardly ever do it */
};

/* The most likely first. */
struct suspects {
    struct suspect items[SUSPECTS_MAX];
    size_t count;
};

/* Nothing is freed, so `mem` should be a pool. */
struct suspects suspects_find(const struct journal *journal, struct complaint complaint,
                              struct mem *mem);

#endif
