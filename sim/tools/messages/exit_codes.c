#include "messages/exit_codes.h"

#include <stddef.h>

#define VERDICT_EXITS(X)                                                                \
    X(EXIT_PASS, "pass or stopped", "every check passed")                               \
    X(EXIT_UNSAFE, "unsafe", "a safety rule was violated")                              \
    X(EXIT_INVALID, "invalid", "an error in the command or the scenario")               \
    X(EXIT_STALLED, "stalled", "the cluster made no progress when it should have")      \
    X(EXIT_NONDETERMINISTIC, "nondeterministic", "two runs of one seed differ")         \
    X(EXIT_ABORTED, "aborted", "a member failed an assertion, or exited with an error") \
    X(EXIT_UNDECIDED, "undecided",                                                      \
      "the run was inconclusive, for instance because too little happened")             \
    X(EXIT_UNMET, "unmet",                                                              \
      "one of the scenario's expectations failed, without a safety violation")          \
    X(EXIT_UNFINISHED, "unfinished",                                                    \
      "a run reached --max-events or --wait, or a signal stopped the campaign")

#define WITH_NAMES(code, names, meaning)    {(code), names ": " meaning},
#define WITHOUT_NAMES(code, names, meaning) {(code), (meaning)},

const struct exit_code exits_of_verdicts[] = {VERDICT_EXITS(WITH_NAMES){0, NULL}};

const char *verdict_exit_meaning(int code)
{
    static const struct exit_code meanings[] = {VERDICT_EXITS(WITHOUT_NAMES){0, NULL}};
    for (const struct exit_code *e = meanings; e->text != NULL; e++) {
        if (e->code == code) {
            return e->text;
        }
    }
    return "";
}
