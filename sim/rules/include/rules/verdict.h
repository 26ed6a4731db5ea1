/* The verdicts of a run. Of several failures, the one with the highest verdict counts. */
#ifndef RULES_VERDICT_H
#define RULES_VERDICT_H

enum verdict {
    VERDICT_PASS,
    VERDICT_STOPPED,    /* the run was ended early by an option, without a failure */
    VERDICT_UNFINISHED, /* the run reached its limit of events before its end */
    VERDICT_UNDECIDED,
    VERDICT_UNMET,
    VERDICT_STALLED,
    VERDICT_UNSAFE,
    VERDICT_NONDETERMINISTIC,
    VERDICT_ABORTED,
    VERDICT_COUNT
};

const char *verdict_name(enum verdict verdict);
/* Returns the exit code of the program for this verdict. */
int verdict_exit(enum verdict verdict);

#endif
