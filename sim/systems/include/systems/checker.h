/* The form of a row of checkers.def, and the declarations of the functions that its rows name. */
#ifndef SYSTEMS_CHECKER_H
#define SYSTEMS_CHECKER_H

#include "systems/system.h"

enum checker_stage {
    AFTER_TIMELINE,
    AFTER_REQUESTS, /* of the timeline, as far as expectations depend on how they end */
    AFTER_RUN
};

/* What a checker needs beside the journal. */
enum checker_input {
    INPUT_TIMELINE = 1 << 0,  /* the timeline has run to its end */
    INPUT_WHOLE_RUN = 1 << 1, /* the run has gone through all its phases */
    INPUT_ONE_STATE = 1 << 2  /* the members have one state to compare responses with */
};

struct checker {
    const char *name; /* NULL ends the table */
    void (*check)(const struct facts *facts);
    enum checker_stage stage;
    /* RULE_…: the checker is skipped unless the run has the preconditions of this rule. It asks
     * rule_applies for those of its rules that have others. RULE_COUNT: it only needs etcd's API.
     */
    size_t rule;
    unsigned inputs; /* INPUT_…: it is skipped, with a caveat, if the run lacks one */
    /* It also runs if an option has cut the run short, and then reports only the violations that
     * the rest of the run could not undo. */
    bool checks_so_far;
    const struct system *only; /* runs on other systems do not list it; NULL: all do */
};

#define CHECKER(NAME, FUNCTION, ...) void FUNCTION(const struct facts *facts);
#include "systems/checkers.def"

#endif
