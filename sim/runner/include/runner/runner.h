/* Runs a scenario: builds its world, boots the cluster, runs the timeline and judges the result.
 *
 * Timeline zero: a run begins with a warm-up of fixed length, 10 election timeouts and 10 s. In it
 * all listed members start, form their cluster, and get peer links older than the 5 s that etcd's
 * strict reconfiguration check needs. Times of the timeline count from the end of the warm-up, so
 * times within it are negative. If the cluster has not formed by then, the run is stalled. With
 * `boot: cold` there is no warm-up.
 *
 * A run is a pure function of (scenario, seed, code). Options may only add output, end the run
 * early, or change things that must not influence it.
 *
 * With a `target`, the members are real processes instead. The warm-up then ends when the cluster
 * is ready, and the seed decides the faults but not the timing.
 *
 * This module knows the world, its programs and the checkers. It knows nothing about terminals or
 * databases, except for the rows that it passes to store. */
#ifndef RUNNER_RUNNER_H
#define RUNNER_RUNNER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/slice.h"
#include "processes/target.h"
#include "scenario/scenario.h"
#include "store/store.h"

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

struct run;

/* A line of the trace. Its strings are only valid until run_sink.line returns. time_ns counts from
 * timeline zero. */
struct run_line {
    int64_t time_ns;
    uint64_t event;
    uint64_t cause;
    const char *node; /* name of the node to which the event belongs; "" for the world itself */
    const char *kind;
    const char *text;
    const char *cause_text; /* the causing event in a few words; "" unless the run is recorded */
};

/* Writes a line without a newline:
 *   5.911870  #31410  n2  role     leader term 8  < #31402 n3 vote for n2 in term 8
 * All parts are on one line, so that grep finds them. */
void run_line_write(const struct run_line *line, struct buf *out);

struct run_sink {
    void (*line)(struct run_sink *sink, const struct run_line *line);
};

/* Learns how far a run has come. `show` is called between two events, after every 50,000. time_ns
 * is a time of the timeline and total_ns its end, or INT64_MAX if it ends with the last step. */
struct run_progress {
    void (*show)(struct run_progress *progress, int64_t time_ns, int64_t total_ns);
};

/* Default limit for the size of a stored trace and its requests, in bytes. */
#define RUN_KEEP_BYTES (UINT64_C(64) << 20)

/* Where a person types steps. */
struct run_console {
    int fd;
    const char *build;
    void (*say)(const char *text);
    int (*save)(const char *path, const struct buf *text); /* returns 0, or says what failed */
};

struct run_options {
    /* the server of real processes, which has accepted the scenario; NULL: the simulator */
    const struct target *target;
    /* With a target: a command that runs beside the timeline (it ends with NULL), how long it may
     * go on afterwards, and the console. They may be NULL. */
    const char *const *application;
    int64_t application_wait_ns;
    const struct run_console *console;
    uint64_t seed;
    /* number of events after which the run ends as unfinished; 0: run_events_limit() */
    uint64_t events_limit;
    /* run_into: maximum size of the stored trace and requests, in bytes; 0: no limit */
    uint64_t keep_bytes;
    /* time of the timeline at which the run is ended; INT64_MAX: it runs to its end */
    int64_t until_ns;
    uint64_t events_max; /* number of events after which the run is ended; 0: it runs to its end */
    /* value of each byte in new memory of nodes, to find reads of uninitialised memory; -1: the
     * memory stays as it is */
    int memory_fill;
    bool record;          /* true: record causes and states, for the failure page and for replay */
    uint64_t break_event; /* number of the event before which at_break is called; 0: none */
    void (*at_break)(const struct run *run);
    struct run_sink *sink;
    struct run_progress *progress; /* NULL: none */
};

struct run_options run_options_default(uint64_t seed);
/* The default limit: 50 million events, and one million more for each minute of `until`. A healthy
 * cluster of 30 members stays below it; an endless storm of messages reaches it within minutes. */
uint64_t run_events_limit(const struct scenario *s);

/* Appends a line `PATH:LINE:COLUMN: text` to `mistakes` for each flag of the scenario that quorated
 * refuses. Returns their number. */
size_t run_check_flags(const struct scenario *s, struct buf *mistakes);

/* Creates a run. The scenario, the sink and the progress have to live longer than the run. */
struct run *run_new(const struct scenario *s, const struct run_options *options);
/* Executes the run until it ends. To be called once. */
void run_go(struct run *run);
void run_free(struct run *run);

/* The result of the settle phase. */
enum run_settle {
    RUN_SETTLE_NONE, /* the settle phase was switched off, was not reached, or failed */
    RUN_SETTLE_PROGRESS,
    /* progress was not demanded, because fewer voters than a quorum could be started */
    RUN_SETTLE_EXCUSED
};

/* The result of a run. Its strings live as long as the run. A summary contains everything for the
 * row of table `run`, so that another process can store it. */
struct run_summary {
    const struct target *target; /* that of the options */
    enum verdict verdict;
    /* identifies the kind of failure: runs that fail in the same way have the same one; "" if
     * nothing failed */
    const char *fingerprint;
    /* reason of the failure; "" if nothing failed. Members are named by MEMBER_MARK and ID, which
     * run_reason replaces by their names */
    const char *reason;
    uint64_t trace_hash;
    uint64_t events;
    uint64_t ops;
    uint64_t ops_ok;
    uint64_t ops_refused;
    uint64_t ops_unknown;
    int64_t sim_ns; /* simulated time of the whole run, with warm-up and settle phase */
    int64_t timeline_ns;
    int64_t wall_ns;
    int64_t cpu_ns;
    uint64_t members;
    int64_t bound_ns;
    int64_t must_ns; /* how long writes had to succeed, as the oracle computed it */
    int64_t cannot_ns;
    int64_t may_ns;
    /* time of the timeline at which an option ended the run; 0 or INT64_MAX: no option did */
    int64_t until_ns;
    enum run_settle settle;
    uint64_t steps_fired; /* bit i is set if step i has fired; only for the first 64 steps */
};

/* Writes the finished run as a scenario file that repeats the run with the same seed: the options,
 * requests and faults that were drawn have become explicit. */
void run_write(const struct run *run, const char *build, struct buf *out);
/* Returns when each of the `count` steps in the file of run_write fired, as a time of the timeline;
 * INT64_MAX: never. */
void run_fired(const struct run *run, int64_t *fired_ns, size_t count);

/* The cluster at one time of the timeline. */
struct run_past {
    int64_t time_ns;
    uint64_t voters; /* of the newest configuration; bit i is set for the member with index i */
    size_t leader;   /* index of the newest leader; SIZE_MAX: none led then */
};

struct run_past run_past(const struct run *run, int64_t time_ns);

/* True if both fingerprints are of the same kind of failure. Some fingerprints end with the line of
 * an expectation in the scenario file. This line is not compared, because run_write may move the
 * expectation. */
bool run_fails_alike(const char *fingerprint, const char *other);
/* Tells what happened in the finished run and why it failed, in at most this many numbered lines.
 */
void run_story(struct run *run, size_t lines, struct buf *out);

/* To be called if the same run had another result in another process; `how` describes the
 * difference. The verdict becomes nondeterministic. */
void run_differs(struct run *run, const char *how);

struct run_summary run_summary(const struct run *run);
/* True if clients or steps have sent requests, none was acknowledged, and no expectation says that
 * this is right. Such a run does not pass. */
bool run_is_idle(const struct run *run);
/* Writes the reason for the verdict in several lines; nothing if nothing failed. */
void run_reason(const struct run *run, struct buf *out);
/* Returns how often each probe in the code was reached: probe_count() numbers, which live as long
 * as the run. */
const uint64_t *run_probe_hits(const struct run *run);

/* Records that the database at this path has the run under this ID. The failure page then shows how
 * to replay it from there. */
void run_saved(struct run *run, const char *path, const char *id);
/* Returns the ID under which run_into or run_saved has stored the run; NULL: it is in no database.
 */
const char *run_saved_id(const struct run *run);
/* Writes the complete state of one member at the end of a recorded run. Returns false if there is
 * no such member; `out` then lists the members. */
bool run_tell_state(const struct run *run, const char *member, struct buf *out);

/* Writes the result of the run for a terminal, at most 100 columns wide. With `story`, it has every
 * change of role and configuration. `build` is the ID of this program's build. */
void run_tell(const struct run *run, const char *build, bool story, struct buf *out);
/* Writes the summary as one JSON object and a newline. */
void run_tell_json(const struct run *run, const char *build, struct buf *out);
/* Stores everything except the lines of the trace. `number` is the one that store_begin has
 * returned. */
void run_save(const struct run *run, const char *build, struct store *store, int64_t number);
/* Runs the scenario and stores the run with its trace in the database at `path`. If the trace is
 * longer than options->keep_bytes allows, only its newest events are stored. The sink in `options`
 * is not used. `differs` says how the result of the same run in another process was different, or
 * is NULL. If *out is not NULL, it is the finished run, which the caller frees, also after an
 * error. Returns ERR_IO and writes `why` if the run could not be stored. */
int run_into(const struct scenario *s, const struct run_options *options, const char *build,
             const char *path, const char *differs, struct run **out, struct buf *why) MUST_CHECK;
/* Stores a finished run on real processes, which has kept its trace. Errors are as for run_into. */
int run_store(struct run *run, const char *build, const char *path, struct buf *why) MUST_CHECK;
/* Appends a line "SUBJECT\tOUTCOME" for each outcome that should be the same on all platforms. The
 * outcome is empty if the run has not reached it. */
void run_outcomes(const struct run *run, struct buf *out);
/* Stores only the row of table `run`, from a summary that may come from another process. With
 * `whole`, the row has the text of the scenario. */
void run_save_summary(const struct scenario *s, uint64_t seed, const char *build,
                      const struct run_summary *sum, bool whole, struct store *store,
                      int64_t number);
/* Appends the ID of a run: SCENARIO/SEED@BUILD. */
void run_id(const struct scenario *s, uint64_t seed, const char *build, struct buf *out);

#endif
