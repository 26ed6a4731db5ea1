/* Turns what a runbook has changed into the effect that says so, for the user to paste. */
#ifndef RUNBOOK_CHECK_EFFECT_LINE_H
#define RUNBOOK_CHECK_EFFECT_LINE_H

#include "journal/journal.h"

/* It has either the first two texts, or the last one. They live as long as the journal. */
struct effect_line {
    const char *options; /* for a shell, such as "--effect remove=n3 --effect add=n4" */
    const char *yaml;    /* for quorate.yaml, such as "effect: {remove: n3, add: n4}" */
    /* Why no effect describes the result, as a clause: "the version changes only on n1, n2". */
    const char *obstacle;
};

/* Returns an effect with which the same run passes the check of its effect. The runbook has to have
 * exited with 0. */
struct effect_line effect_line_of(const struct journal *journal);

#endif
