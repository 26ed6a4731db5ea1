/* Reads what a process printed before it ended: panics and stacks of Go, fatal lines of logs, and
 * failed assertions. */
#ifndef JOURNAL_EXIT_OUTPUT_H
#define JOURNAL_EXIT_OUTPUT_H

#include "base/slice.h"

/* What last_words_frames writes before the name of a function. */
#define LAST_WORDS_FRAME "in "

/* Returns the output from its first panic or fatal error of Go on; empty if it has none. */
struct slice last_words_panic(struct slice printed);
/* Appends the first `most` functions of a stack of Go, each on a new line with its file and line.
 * Those of the runtime and of loggers are left out. */
void last_words_frames(struct slice stack, size_t most, struct buf *out);
/* Returns the message of a line of the level C in the default log of etcd 3.4, after which etcd
 * exits; of any other line nothing. */
struct slice critical_message(struct slice line);
/* Appends the stack of a line of a JSON log, if it has one. */
void last_words_logged_stack(struct slice line, struct buf *out);
/* Appends a name for the reason of an exit, such as "removed-all-voters": the words of the message
 * without numbers, IDs, paths and quoted texts. An error of Go's runtime is named with its
 * function. Without a message the name is the exit code, or the signal if `code` is negative. */
void last_words_name(struct slice printed, int code, struct buf *out);
/* Returns the last lines of a log, which last_words_reason searches for an error. */
struct slice last_words_log(struct slice printed);
/* Appends a longer name than last_words_name, with quoted texts: that of the panic, or of the last
 * error in `log`, which need not be the last line. Appends nothing if there is neither. */
void last_words_reason(struct slice printed, struct slice log, struct buf *out);
/* Appends such a name for one message. */
void last_words_of_message(struct slice message, struct buf *out);
/* For any program: appends "-" and a name if its output ends with a panic of Go or Rust, a failed
 * assertion of C, or an exception of Python. Returns the line that says so; else the last line. */
struct slice last_words_cause(struct slice printed, struct buf *out);
/* True if that cause is an exception of Python. */
bool last_words_are_an_exception(struct slice printed, struct mem *mem);
/* Returns the lines of the innermost frame that belongs neither to the language nor to an installed
 * library, in a stack of Python, Go, Java or Node.js; empty if there is none. */
struct slice last_words_own_frame(struct slice printed);

/* True for an error of Go's runtime, a failed assertion, a panic of Raft, or a signal such as
 * SIGSEGV. No program ends in these ways on purpose. */
bool last_words_are_a_defect(struct slice printed, int code);
/* True for a panic of Go or a call of abort that is neither an error of Go's runtime nor a failed
 * assertion. */
bool last_words_are_deliberate(struct slice printed, int code);
/* True if one of the last lines of the log has this text, in upper or lower case. */
bool last_words_mention(struct slice log, const char *text);
/* True if one of them has the text of this error, or its number in a form that can only be an
 * errno: "errno=5", "os error 5", "fsync() returned 5". */
bool last_words_name_error(struct slice log, const char *text, int number);
/* Returns the one line that says why the process has ended, without a stack. */
struct slice last_words_error(struct slice printed);
/* True if that line calls the member's data corrupt, incomplete or that of another one. */
bool last_words_refuse_data(struct slice printed);
/* True if bbolt has found the pages of its file inconsistent. It walks them when it opens the file,
 * and panics at the first mistake, whether a disk or bbolt itself has made that. */
bool last_words_refuse_pages(struct slice printed);
/* True if the error says that the member cannot join with its settings, or is refused. */
bool last_words_refuse_start(struct slice printed);
/* Appends a name for a report of Go's race detector: the functions of its two accesses, sorted. */
void last_words_race_name(struct slice report, struct buf *out);
/* Appends "raft.node.run" for "go.etcd.io/raft/v3.(*node).run.func1(0xc0)". Paths of packages and
 * numbers of closures differ between versions. */
void last_words_function(struct slice function, struct buf *out);

#endif
