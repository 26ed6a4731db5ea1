/* What a failure has to do with the known bugs of etcd, and how that is shown. */
#ifndef RULES_BUG_MATCH_H
#define RULES_BUG_MATCH_H

#include "base/json.h"
#include "rules/bug.h"

/* Zeros: the failure has the evidence of no bug. It owns its texts, so it can be copied. */
struct bug_match {
    const struct bug *bug; /* the failure is this bug, which the member's version has */
    /* Instead: the failure has the evidence of this bug, but the version should not have it. It
     * counts as a new failure. */
    const struct bug *resembles;
    char version[32];   /* of the member concerned */
    char evidence[320]; /* what the run has shown */
    int64_t began_ns;   /* the engine's time of the bug's first step; 0: not known */
    /* What could not be checked because of the bug, and from when on; "": the checkers continued.
     */
    char undecided[160];
};

/* Returns the match for a failure that has this evidence on a member of this version. */
struct bug_match bug_match_of(const struct bug *bug, const char *version, const char *evidence);

/* Appends one line without its end, such as "stale-read, a bug of etcd 3.4.23 (issue 20418),
 * corrected in 3.4.42". The match must have `bug` or `resembles`. */
void bug_match_write_title(const struct bug_match *match, struct buf *out);
/* Appends the lines "known:" or "new:", "seen:" and "hides:"; nothing for zeros. */
void bug_match_write(const struct bug_match *match, size_t indent, struct buf *out);
/* Writes the key "bug" or "resembles" with an object; nothing for zeros. */
void bug_match_json(const struct bug_match *match, struct json *j);

/* These write all that the table says about a bug, for `quorate explain`. */
void bug_write_text(const struct bug *bug, struct buf *out);
void bug_write_json(const struct bug *bug, struct json *j);

#endif
