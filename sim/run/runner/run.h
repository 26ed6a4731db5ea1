/* A run joins the modules of the pipeline. Only sim/run/runner knows all of them. */
#ifndef RUNNER_RUN_H
#define RUNNER_RUN_H

#include "judge/judge.h"
#include "nemesis/nemesis.h"
#include "runner/runner.h"
#include "timeline/timeline.h"

extern const struct timeline_events run_listener;

/* The state of a run on real processes. */
struct real {
    struct console *console;
    ARRAY(struct store_line) lines; /* the trace, with engine times */
    uint64_t line_bytes;
    size_t lines_passed; /* to the sink of the options */
};

struct run {
    const struct scenario *s;
    struct mem *mem;
    struct platform *platform;
    struct engine *engine;
    struct journal *journal;
    struct timeline *timeline;
    struct nemesis *nemesis; /* NULL: the seed draws nothing */
    struct judge *judge;
    struct real real;
    struct mem_pool *pool;
    struct engine_sink engine_sink;
    struct engine_watch watch;
};

/* run.c */
/* Runs the world until this time, and records a failure if a process was aborted. */
void run_loop(struct run *run, int64_t until_ns);

/* final_stop.c */
void final_stop(struct run *run);

/* real.c */
/* Returns a copy with the target's flags, and without random faults that cannot be done. */
const struct scenario *real_scenario(struct run *run, const struct scenario *s);
struct platform *real_platform(const struct run *run);
/* Makes failures undecided that this machine may have caused. To be called after all judges. */
void real_judge(struct run *run);

/* store_run.c */
/* Keeps a line of the trace for run_store. */
void real_keep_line(struct run *run, const struct engine_line *line);

/* console.c */
void console_begin(struct run *run);
void console_free(struct console *c);

#endif
