/* Functions that the commands of `quorate` share. Each command gets the words after its name and
 * returns the exit code of the program. Unlike the modules of the simulator, the commands may print
 * and use stdio. */
#ifndef CMD_CMD_H
#define CMD_CMD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include "base/err.h"
#include "base/slice.h"

enum cmd_exit {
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

/* Prints a message for the user to the stream `to`. Control characters other than tabs and line
 * feeds are shown as \xNN. Write errors are ignored, because they could not be reported. */
void cmd_say(FILE *to, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Prints one line to stderr: "quorate: warning: " and the message. */
void cmd_warn(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Prints each line as a warning, with control characters made visible. */
void cmd_warn_lines(const struct buf *lines);
/* Appends the later messages for stderr to the buffer instead, without the program's name; NULL
 * ends that. */
void cmd_collect_messages(struct buf *into);
/* Prints JSON to stdout. */
void cmd_json(const struct buf *json);
/* Prints text that contains users' input, with control characters made visible. */
void cmd_show(FILE *to, const struct buf *text);

/* Reads at most max + 1 bytes of a file into `into`, so that the caller notices a file that is
 * longer than max. Returns 0, or ERR_IO after a message on stderr. */
int cmd_read_file(const char *path, size_t max, struct buf *into) MUST_CHECK;
/* Appends a text file to `into` as UTF-8, if it is UTF-8 or UTF-16, and otherwise as it is. The
 * path
 * "-" is standard input. Returns 0, or an error after a message on stderr: ERR_LIMIT if the file is
 * longer than max. */
int cmd_read_text(const char *path, size_t max, struct buf *into) MUST_CHECK;

/* Changes the working directory, so that printed commands still work in the caller's. Returns 0, or
 * ERR_IO after a message. */
int cmd_change_directory(const char *path) MUST_CHECK;
/* Returns the working directory as seen from the caller's; NULL: it has not changed. */
const char *cmd_directory(void);

/* Reads a number of bytes, which may end in KiB, MiB or GiB. */
bool cmd_parse_size(const char *text, uint64_t *out);

/* Returns how many processors this process may use, by its CPU affinity and the CPU limit of its
 * container; at least 1 and at most `max`. */
size_t cmd_processors(size_t max);

#endif
