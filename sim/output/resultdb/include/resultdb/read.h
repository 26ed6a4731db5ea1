/* Reads a stored run from a results file, so that it can be repeated or compared.
 *
 * The file is only opened for reading and may have any size. The results are copies in the caller's
 * memory. A run is selected by its ID, scenario/seed@build, by its number in the file, or by an
 * unambiguous beginning of its ID. */
#ifndef RESULTDB_READ_H
#define RESULTDB_READ_H

#include "resultdb/inputs.h"
#include "resultdb/resultdb.h"

struct resultdb_run {
    int64_t number;
    const char *id;
    const char *scenario;
    uint64_t seed;
    const char *build;
    const char *architecture; /* see arch_name; may be "" for real processes */
    /* a line for each library of which this process has another version; NULL: none is known */
    const char *changed_libraries;
    const char *path;          /* path of the scenario, as given by the user */
    struct slice text;         /* empty in the summary of a run that passed */
    const char *text_checksum; /* hash64 of that missing text, in hexadecimal; may be "" */
    const char *verdict;
    const char *fingerprint;
    const char *trace_hash;
    struct run_inputs inputs;
    const char *server;        /* the version of an unmodified server; else "" */
    const char *checksums;     /* of that server's files; may be "" */
    const char *program_files; /* a line NAME=VERSION=CHECKSUMS for each --program */
    /* time of the timeline at which an option ended the run; INT64_MAX: none did */
    int64_t until_ns;
    uint64_t events; /* number of the run's rows in table `event` */
    uint64_t ran;    /* number of events that the engine had run when the run ended */
};

struct sqlite3;

/* Opens a file for reading, and adds its secrets to those of this process. The connection has the
 * present schema and all committed runs, if need be in a private copy; the file never changes. The
 * caller closes it with sqlite3_close. Returns the errors of resultdb_open; *db is then NULL and
 * `why` has the reason. */
int resultdb_open_read_only(const char *path, struct sqlite3 **db, struct buf *why) MUST_CHECK;

/* While this is on, the functions that take a path share one connection, which saves each of them
 * milliseconds. The process must not fork meanwhile. */
void resultdb_keep_open(bool keeps);

/* Finds the run that `wanted` names, and sets *number. "" names the only run. Returns ERR_IO,
 * ERR_NOT_FOUND, or ERR_EXISTS if several runs match. */
int resultdb_pick(struct sqlite3 *db, const char *wanted, int64_t *number) MUST_CHECK;

/* Reads the row of the run that `id` names; NULL: the only run of the file. Returns ERR_IO,
 * ERR_FORMAT, ERR_NOT_FOUND, or ERR_EXISTS if several runs
 * match; `why` then has the reason, with a list of the runs. */
int resultdb_read_run(const char *path, const char *id, struct mem *mem, struct resultdb_run *run,
                      struct buf *why) MUST_CHECK;
/* Reads the lines of the run's trace in their order. The array is allocated from mem, also after an
 * error. Returns ERR_IO or ERR_FORMAT. */
int resultdb_read_lines(const char *path, const struct resultdb_run *run, struct mem *mem,
                        struct resultdb_line **lines, size_t *count) MUST_CHECK;

/* Passes on lines of the run's trace in their order, without copies: the texts of a line last until
 * `take` returns. After an error nothing is passed on, and resultdb_trace_close returns ERR_IO. */
struct resultdb_trace;
typedef void resultdb_line_fn(void *ctx, const struct resultdb_line *line);
struct resultdb_trace *resultdb_trace_open(const char *path, const struct resultdb_run *run,
                                           struct mem *mem);
/* Ends before the first line after this time. Unless `kinds` is NULL, skips the lines whose kind
 * is no part of that text. `take` may call resultdb_trace_of_event. */
void resultdb_trace_until(struct resultdb_trace *trace, int64_t until_ns, const char *kinds,
                          resultdb_line_fn *take, void *ctx);
void resultdb_trace_of_event(struct resultdb_trace *trace, uint64_t event, resultdb_line_fn *take,
                             void *ctx);
int resultdb_trace_close(struct resultdb_trace *trace) MUST_CHECK;

/* Returns the text of a row of table `artifact`; empty: the run has none with this name. */
struct slice resultdb_read_artifact(const char *path, const struct resultdb_run *run,
                                    const char *name, struct mem *mem);

/* Appends the shell command that runs the scenario file of a stored run again. */
void resultdb_run_command(const char *path, const char *scenario, uint64_t seed,
                          const struct run_inputs *inputs, const char *verdict, struct buf *out);

#endif
