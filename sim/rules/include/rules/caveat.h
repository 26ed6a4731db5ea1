/* The warnings of a run: checks that did not run or did not decide, failures that a checker has
 * exempted, faults that had no effect, and flaws of the user's programs. The class of a warning
 * says what it does to the verdict (journal/warning_verdict.h). */
#ifndef RULES_CAVEAT_H
#define RULES_CAVEAT_H

#include <stddef.h>

enum caveat_class {
    /* Leaves the verdict as it is. It must never be the only trace of a false expectation. */
    CLASS_NOTE,
    /* Something that is written in the user's input was not done or not checked: undecided. */
    CLASS_GAP,
    /* The run has seen harm in the user's program, script or chart: unmet. */
    CLASS_FLAW
};

enum caveat_kind {
#define WARNING(NAME, class, name, words, remedy) CAVEAT_##NAME,
#include "rules/warnings/all.def"
    CAVEAT_COUNT
};

struct caveat {
    enum caveat_kind kind;
    const char *text; /* that of a gap has no times or IDs, because campaigns compare it */
    size_t count;     /* how often it applied */
    bool is_routine;  /* every run with unchecked clients has it, so only --verbose prints it */
    const char *skip_reason; /* of the skipped checkers that it lists; otherwise NULL */
    unsigned exemption;      /* the enum exemption_name that has added it; 0: none */
    int line;                /* in the scenario, if `text` begins with "line N: "; otherwise 0 */
};

/* True for the kinds that outputs show in the list of what was not done. */
static inline bool caveat_is_not_done(enum caveat_kind kind)
{
    return kind == CAVEAT_NOT_DONE || kind == CAVEAT_NO_MEMBER || kind == CAVEAT_DROPPED ||
           kind == CAVEAT_NOT_REACHED;
}

/* True for the kinds by which the real machine has distorted the run's metrics. Even the shortest
 * output shows them. */
static inline bool caveat_distorts_metrics(enum caveat_kind kind)
{
    return kind == CAVEAT_STARVED || kind == CAVEAT_SWITCH_LOSS;
}

const char *caveat_name(enum caveat_kind kind);
const char *caveat_words(enum caveat_kind kind);
/* Returns "" for a kind that is no gap, or whose texts name the remedy themselves. */
const char *caveat_remedy(enum caveat_kind kind);
enum caveat_class caveat_class(enum caveat_kind kind);
const char *caveat_class_name(enum caveat_kind kind);

/* True for the kinds that are about the user's script or chart, and not about the run. Outputs show
 * them apart from the other caveats. */
static inline bool caveat_is_finding(enum caveat_kind kind)
{
    return kind == CAVEAT_UNFINISHED || caveat_class(kind) == CLASS_FLAW;
}

#endif
