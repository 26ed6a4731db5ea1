/* The names of verdicts and caveats. */
#include "rules/rule.h"

const char *verdict_name(enum verdict verdict)
{
    static const char *const names[VERDICT_COUNT] = {
        "pass",    "stopped", "unfinished",       "undecided", "unmet",
        "stalled", "unsafe",  "nondeterministic", "aborted"};
    return names[verdict];
}

int verdict_exit(enum verdict verdict)
{
    static const int exits[VERDICT_COUNT] = {0, 0, 8, 6, 7, 3, 1, 4, 5};
    return exits[verdict];
}

const char *caveat_name(enum caveat_kind kind)
{
#define X(NAME, name, words) name,
    static const char *const names[] = {CAVEATS(X)};
#undef X
    return names[kind];
}

const char *caveat_words(enum caveat_kind kind)
{
#define X(NAME, name, words) words,
    static const char *const texts[] = {CAVEATS(X)};
#undef X
    return texts[kind];
}
