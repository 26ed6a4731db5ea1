/* A run joins the modules of the pipeline. Only sim/run/runner knows all of them. */
#ifndef RUNNER_RUN_H
#define RUNNER_RUN_H

#include "checkers/checkers.h"
#include "nemesis/nemesis.h"
#include "runner/command_output.h"
#include "runner/runner.h"
#include "timeline/timeline.h"

extern const struct timeline_events run_listener;

/* The trace that run_store needs. */
struct kept_trace {
    ARRAY(struct resultdb_line) lines; /* with engine times */
    uint64_t bytes;
    size_t passed; /* on real processes: so many lines were passed to the sink of the options */
};

/* A callback between two events, after all events up to a time of the timeline. It is no event
 * itself, so it changes nothing in the run. */
struct run_pause {
    int64_t at_ns;
    void (*reached)(struct run *run, void *data);
    void *data;
    struct run_pause *next;
};

struct run {
    const struct scenario *s;
    struct mem *mem;
    struct platform *platform;
    struct engine *engine;
    struct journal *journal;
    struct timeline *timeline;
    struct nemesis *nemesis; /* NULL: the seed draws nothing */
    struct checkers *checkers;
    struct added_steps *added_steps; /* NULL: there are none */
    struct undoing *undoing;         /* NULL: no application has asked for a step */
    struct kept_trace kept;
    struct mem_pool *pool;
    struct engine_sink engine_sink;
    struct engine_watch watch;
    /* Until time 0 of the timeline is known: the lines for the sink, with engine times. */
    size_t app_line_bytes; /* of the recorded lines of applications */
    bool holds_lines;
    ARRAY(struct run_line) held;
    /* The arguments of run_diverge, which is called again when time 0 is known. */
    int64_t diverge_ns;
    uint64_t diverge_variant;
    int64_t started_wall_ns;
    int64_t started_cpu_ns;
    struct run_pause *pauses; /* sorted by time */
    bool is_cut;              /* by run_cut_at: no further event runs */
    bool has_new_end;         /* a pause has changed `until` */
    const char *stops_at;     /* the fingerprint of run_stop_at; NULL: none */
    size_t failures_seen;     /* by run_stop_if_failed */
    struct {
        size_t lengths[3]; /* of its lines and its two unfinished ones, when they were last shown */
        ARRAY(struct command_junit) junit;
    } command;
    struct late_start *late_start; /* NULL: programs start at once */
    /* The state of tcp_waits.c. */
    struct tcp_observer tcp_observer;
    ARRAY(size_t) open_waits; /* indexes in journal.tcp.waits */
};

/* tcp_waits.c */
void tcp_waits_init(struct run *run);

/* late_start.c: to be called after each event. */
void late_start_look(struct run *run);

/* run.c */
/* Counts the wall time and CPU time of the run from now on. */
void run_start_clocks(struct run *run);
/* Runs the world until this time, and records a failure if a process was aborted. */
void run_loop(struct run *run, int64_t until_ns);

/* moments.c */
/* Adds a pause, before those that have the same time. */
void run_pause_at(struct run *run, int64_t at_ns, void (*reached)(struct run *run, void *data),
                  void *data);
/* Carries out run_stop_at. To be called after each event. */
void run_stop_if_failed(struct run *run);
/* Gives a run that was created with the first seed of its group its own seed, which takes effect at
 * the scenario's checkpoint. */
void run_set_own_seed(struct run *run, uint64_t seed);

/* export_files.c: carries out options.files. After an error it fails the run and returns false. */
bool export_files(struct run *run);
/* Carries out options.writes_reports. An error fails the run. */
void export_reports(struct run *run);

/* command_output.c: carries out run_watch_commands. To be called after each event. */
void command_output_look(struct run *run);
/* Reads the files of run_command_junit, before the platform finishes. */
void command_output_keep_junit(struct run *run);

/* interruption.c: carries out run_go_until_signal. To be called after each event. */
void run_stop_if_signalled(struct run *run);

/* trace.c */
void trace_line(struct engine_sink *sink, const struct engine_line *line);
/* Passes on the lines that were held back. */
void trace_release(struct run *run);

/* unmodified.c */
/* Returns a copy with the target's flags, and without random faults that cannot be done. */
const struct scenario *unmodified_scenario(struct run *run, const struct scenario *s);
/* Returns the steps of another scenario with the same setup, as that copy would have them. */
const struct step *unmodified_steps(struct run *run, const struct scenario *s);
/* Writes the stacks of options.stacks_of into the journal. Only platform_finish may follow. */
void unmodified_keep_stacks(struct run *run);
/* Replaces all failures if the platform could not go on. To be called after all checkers. */
void unmodified_check(struct run *run);

/* omissions.c */
/* To be called after lacks_check. */
void omissions_check(struct run *run);

/* failed_members.c: to be called after all checkers. */
void failed_members_exempt_steps(struct run *run);

/* pod_losses.c: to be called once the failures have their known bugs. */
void pod_losses_check(struct run *run);

/* misses.c: adds a gap for each miss. In a whole recording one fault with an effect is enough. */
void misses_add_gaps(struct run *run);

/* lacks.c */
/* To be called after all checkers. */
void lacks_check(struct run *run);
void run_drop_failure(struct run *run, size_t index);
/* Lists the flags that servers do not get as written. `asked`: how many of the scenario's flags
 * were not drawn. */
void unmodified_try_flags(struct run *run, size_t asked);

/* real_processes.c */
struct platform *real_platform(struct run *run);
/* Makes failures undecided that this machine may have caused. To be called after all checkers. */
void real_check(struct run *run);

/* save_run.c */
/* Keeps a line for run_store, and takes over its text. Its other strings live as long as the run.
 */
void kept_add_line(struct run *run, const struct resultdb_line *line);
/* Keeps a line of a run on real processes, and passes it to the sink. */
void real_keep_line(struct run *run, const struct engine_line *line);

/* console.c */
void console_begin(struct run *run);

/* added_steps.c */
/* Adds the step with these keys, such as "crash: n1, for: 2s", which the caller has to fire.
 * Returns its index; SIZE_MAX after appending lines to `errors`. */
size_t added_steps_add(struct run *run, const char *keys, bool is_asked, struct buf *errors);
/* Lets later steps use the labels of earlier ones, to which they can no longer refer. */
void added_steps_forget(struct run *run);
void added_steps_free(struct added_steps *added);

/* control.c */
void control_take(struct run *run, struct app_process *process, struct task_question *q);
/* Like added_steps_add, for a step that fires as soon as the present event is over. */
size_t control_add_step(struct run *run, const char *keys, struct buf *errors);

/* undo_all.c */
/* To be called before each step of an application. */
void undo_all_note_origin(struct run *run);
void undo_all_begin(struct run *run);
/* Sets *failure to a line that says why it has given up; NULL: the cluster is healthy. */
bool undo_all_is_over(const struct run *run, const char **failure);

#endif
