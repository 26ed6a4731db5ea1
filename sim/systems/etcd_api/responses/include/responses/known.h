/* Tells which wrong answers are known bugs of etcd.
 *
 * At each place where a known bug can break a rule, the checker reports a deviation. The rows of
 * the bugs that cause such deviations look for their cause, and if it is there, note their bug as a
 * suspect. The calls are then checked again with the effect of that one bug allowed. If the failure
 * disappears, it is that bug. The effect stays allowed, so the checker reaches the answers behind
 * it, until only new failures remain. */
#ifndef RESPONSES_KNOWN_H
#define RESPONSES_KNOWN_H

#include "responses/responses.h"

struct deviation;
struct verifier;

/* A table of known bugs, with at most RESPONSES_BUGS_MAX rows. */
struct known_bugs {
    const struct bug *(*named)(const char *name); /* NULL: there is none */
    size_t (*number)(const struct bug *bug);
    /* Asks the rows that claim this kind of deviation, until one returns true. */
    bool (*claim)(struct verifier *a, struct deviation *d);
};

struct responses_finding {
    const struct rule *rule;
    const char *text;
    const struct objection *objection;
    uint32_t call; /* as in struct responses_verdict */
    uint32_t witness;
    size_t watch;
    struct bug_match match;
    /* The input of the check that has this failure. */
    const struct call_log *log;
    const struct responses_facts *facts;
};

struct responses_findings {
    ARRAY(struct responses_finding) list;    /* new failures come first */
    const struct responses_verdict *verdict; /* with the effects of the listed bugs allowed */
    const struct responses_verdict *first;   /* has the first finding as its first failure */
};

/* Finds the failure of a verdict that has the rule, call and watch of `f`, and takes its objection
 * and witness. Returns false if there is none. */
bool responses_find_again(const struct responses_verdict *verdict, struct responses_finding *f);

/* Checks as responses_check does. `mem` is a pool. */
void responses_explain(const struct call_log *log, const struct responses_facts *facts,
                       struct mem *mem, struct responses_findings *out);

/* Returns a copy of the log as it was just before this time. */
const struct call_log *responses_log_before(const struct call_log *whole, int64_t time_ns,
                                            struct mem *mem);
/* Returns a copy of the log in which the call with this index has got no response. */
const struct call_log *responses_without_response(const struct call_log *whole, uint32_t index,
                                                  struct mem *mem);

#endif
