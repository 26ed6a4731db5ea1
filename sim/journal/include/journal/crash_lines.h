/* Classifies the lines that a program of any language prints around its crash: those of its log,
 * of a backtrace and of a crash handler. It knows nothing about the faults of the run. */
#ifndef JOURNAL_CRASH_LINES_H
#define JOURNAL_CRASH_LINES_H

#include "base/slice.h"

enum line_level {
    LINE_PLAIN,   /* it has no log level */
    LINE_ROUTINE, /* a warning or less */
    LINE_ERROR    /* an error or worse */
};

enum line_level crash_line_level(struct slice line);
/* True if the level of the line is that of a warning, or worse. */
bool crash_line_warns(struct slice line);
/* True for a frame, and for the headings, notes and empty lines around frames. */
bool crash_line_is_of_backtrace(struct slice line);
/* Returns the signal of a crash that the line names, such as SIGSEGV or SIGABRT; 0: none. */
int crash_line_signal(struct slice line);

/* What a signal handler has printed. It reaches to the end of the output. */
struct crash_dump {
    struct slice text;        /* empty: there is none */
    struct slice signal_line; /* its first line that names a signal, or else its first line */
    int signal;               /* the one of that line. A handler may end any crash with SIGABRT. */
};

/* `code` is the exit code, or minus the signal. */
struct crash_dump crash_dump_of(struct slice output, int code);
/* Returns the output up to the last line of the log. That leaves out the backtrace and the dump of
 * an abort; any other dump ends the log with its first line. */
struct slice crash_log_of(struct slice output, int code);

/* True if the last line of such a log names this error, or is one of a series of errors of which
 * one names it. Between that error and a later PANIC or FATAL, and after that, there may also be
 * lines without a level. `text` and `number` are as for last_words_name_error. */
bool crash_log_ends_with_error(struct slice log, const char *text, int number);
/* True if a line reports a memory error, a broken invariant or a signal such as SIGSEGV, and does
 * not name this error itself. */
bool crash_lines_show_defect(struct slice lines, const char *text, int number);

#endif
