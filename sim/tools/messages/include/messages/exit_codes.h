/* The exit codes of `quorate`. */
#ifndef MESSAGES_EXIT_CODES_H
#define MESSAGES_EXIT_CODES_H

enum exit_status {
    EXIT_PASS = 0,
    EXIT_UNSAFE = 1,
    EXIT_INVALID = 2,
    EXIT_STALLED = 3,
    EXIT_NONDETERMINISTIC = 4,
    EXIT_ABORTED = 5,
    EXIT_UNDECIDED = 6,
    EXIT_UNMET = 7,
    EXIT_UNFINISHED = 8
};

struct exit_code {
    int code;
    const char *text;
};

/* Exit codes of the commands that run scenarios: one for each verdict. */
extern const struct exit_code exits_of_verdicts[];
/* Returns the text of one of them without the names of its verdicts. */
const char *verdict_exit_meaning(int code);

#endif
