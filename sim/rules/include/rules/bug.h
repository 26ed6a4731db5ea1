/* The known bugs and hazards of etcd. A hazard is behaviour that breaks a rule, and that etcd
 * documents or intends. This header does not depend on the rows; rules/bugs.h has their names.
 *
 * A version is written as a target has it, "etcd 3.5.30", or as the number alone. Other programs
 * have none of the bugs. */
#ifndef RULES_BUG_H
#define RULES_BUG_H

#include <stdbool.h>

#include "base/slice.h"

#define BUG_LINES_MAX 4

struct bug {
    const char *name; /* no other row has it */
    bool hazard;
    const char *what; /* what goes wrong, in one sentence */
    /* The numbers of the issue and the pull request in etcd's tracker; 0: none was found. */
    unsigned issue;
    unsigned pull;
    const char *advisory; /* instead: the ID of a security advisory; may be NULL */
    const char *tracker;  /* the repository of these numbers; NULL: etcd-io/etcd */
    /* For each release line, the first version with the bug and the first without it, in ascending
     * order. The last entry also holds for all later lines. No `since`: every version before the
     * fix; no `fixed`: no version is known to correct it. `since` after `fixed`: it has returned.
     */
    const char *since[BUG_LINES_MAX];
    const char *fixed[BUG_LINES_MAX];
    const char *scenario; /* in scenarios/etcd, with its case after a dot; NULL: it has none */
    bool needs_votes;     /* its rule is checked only where the messages of Raft are read */
    const char *evidence; /* what a run must show before a failure is given this name */
};

/* The rows are numbered from 0, in the order of the table. */
size_t bug_count(void);
const struct bug *bug_at(size_t number);

/* True if the word is the bug's name, or the number of its issue or pull request. */
bool bug_is_called(const struct bug *bug, struct slice word);

/* True if this version has the bug. NULL stands for a version that is not known, and has none. */
bool bug_affects(const struct bug *bug, const char *version);
/* Returns the first version that corrects the bug in the release line of `version`, or else in a
 * later line; if both have none, the last entry of `fixed`. NULL: no version corrects it. */
const char *bug_fix(const struct bug *bug, const char *version);

/* Appends "issue 18667", "pull request 22386", an advisory or "no issue found". */
void bug_write_reference(const struct bug *bug, struct buf *out);
/* Appends the address of the issue or pull request; nothing if there is none. */
void bug_write_url(const struct bug *bug, struct buf *out);

#endif
