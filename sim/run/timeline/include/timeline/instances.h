/* The user's programs in a run: the instances of applications, and the command after `--`. */
#ifndef TIMELINE_INSTANCES_H
#define TIMELINE_INSTANCES_H

#include <regex.h>

#include "journal/crash_report.h"
#include "rules/table.h"
#include "timeline/endpoints.h"
#include "timeline/timeline.h"

/* Exit codes. */
#define GO_PANIC       2
#define RUST_PANIC     101
#define NOT_EXECUTABLE 126
#define NOT_FOUND      127
#define SIGNALED       128 /* a shell adds this to the signal that has ended its child */

/* A line of assertions or of a history whose end has not been written yet. */
struct open_line {
    enum task_report_kind kind;
    int writer;
    struct buf text;
    size_t last_write; /* its size in bytes */
};

struct crash {
    int signal;           /* 0: there was none */
    const char *function; /* that has faulted; may be empty */
    const char *place;
};

/* A place for one process of such a program at a time. */
/* A process that has failed after SIGTERM. */
struct stop_code {
    enum task_report_kind kind;
    int code; /* as a shell has it */
};

/* What the lines of a process have said about failures since its start. */
struct app_causes {
    ARRAY(const char *) tests; /* the names of those that have failed, sorted */
    const char *exception;     /* the type of the last one; NULL: none */
    bool in_thread_traceback;
    bool is_watcher_thread; /* that traceback is of the thread that python-etcd3 starts for watches
                             */
};

struct app_process {
    struct timeline *timeline;
    struct instance_view *view;
    struct task *task;
    const char *app_name;
    struct buf line;             /* the newest one */
    struct buf tail;             /* the last lines */
    struct recent_output recent; /* of `tail` */
    struct buf panic; /* the first lines of a panic of Go, whose stacks would fill the tail */
    bool muted; /* it is stopped at the end of the run: its lines are checked, but not shown */
    bool shell_waits;   /* for its program after SIGTERM */
    struct crash crash; /* the newest of any of its processes, since the start or SIGTERM */
    uint64_t crashes;
    struct app_causes causes;
    /* A process has crashed before SIGTERM. It is checked a moment later, because the whole
     * instance may be about to exit with the same code. */
    int crash_code; /* as a shell has it; 0: none */
    struct engine_event crash_due;
    int64_t started_ns;
    bool opened_assertions;
    ARRAY(struct stop_code) stop_codes;
    int hidden_code; /* the one of those that is checked in place of the first process's; 0: none */
    ARRAY(struct open_line) open_lines;
    struct map open_calls; /* by client and time: the place in journal.app_calls, plus 1 */
    /* Gets each line, and returns true if it has changed the state in the view. May be NULL. */
    bool (*read)(struct app_process *process, const char *line);
    struct observer *observer;  /* receives the calls of the next process; may be NULL */
    struct app_decoder decoder; /* gets the calls of a process without `observer` */
    bool is_undecoded;          /* so that a benchmark can measure what the decoder costs */
    struct slice input;         /* of the next process */
    bool keeps_input_open;
    const struct app_image *image; /* NULL: the process sees the user's files */
    const char *endpoint; /* the only one of the next process; NULL: it has the usual ones */
    void (*slowed)(struct app_process *process); /* it never sleeps; may be NULL */
    void (*ended)(struct app_process *process);
};

struct instance {
    struct app_process process;
    const struct instance_spec *spec;
    const struct app_spec *app;
    regex_t *signs; /* of its application */
    struct machine *machine;
    /* What the process has said of itself. */
    bool ready;
    bool leads;
    bool paused;
    struct engine_event waking; /* set while it may still yield after a pause */
    size_t resumed;             /* index in journal.instance_events of the end of that pause */
    int64_t caught_up_ns;       /* until then, a line may be about what happened before a pause */
    int64_t paused_ns;          /* when its newest pause began */
    bool may_have_won;          /* no other instance led then */
    bool doomed;                /* a step has ended the process, or has asked it to end */
    bool starts_again;          /* as soon as it has ended */
    bool is_supervised;         /* `restart-during-start` has started the process */
    struct engine_event due;    /* its restart, or the SIGKILL after a SIGTERM */
    int64_t wall_offset_ns;
    uint64_t finally_left;   /* the patterns of `finally` for which the run waits */
    struct etcdctl *etcdctl; /* NULL: the instance runs another program */
    enum proxy_option option;
    /* The calls as the clients of a proxy see them; NULL: they are those of the journal. */
    struct call_log *own_calls;
    /* Of a proxy, after the settle phase. */
    struct task *reader; /* etcdctl, if the proxy serves TLS */
    struct task *page_reader;
    size_t served;   /* how many of its requests: a read, and then its pages */
    bool has_served; /* all of them */
    size_t reads;
    struct engine_event read_due;
};

/* The compiled checks of an application. */
struct app_patterns {
    regex_t *of[APP_CHECKS];
    uint64_t broken; /* the patterns of `never` that have matched */
    uint64_t missed; /* those that have matched only after a timestamp */
    bool has_read_line;
    size_t first_goal; /* in journal.goals, of its `sometimes` */
    /* The instances of which one has yet to lead after the timeline; 0: that is not needed. */
    uint64_t successors;
};

/* A condition `printed` of a step. */
struct awaited_line {
    const struct predicate *predicate;
    regex_t *pattern;
    int64_t printed_ns; /* when it last matched; NEVER_NS: not since the step fired */
};

/* The state of the checks of all applications. */
struct app_checks {
    struct app_patterns *patterns;
    regex_t timestamp;
    ARRAY(struct awaited_line) awaited;
    struct map goals; /* by the hash of the name: the place in journal.goals, plus 1 */
    size_t history_bytes;
    /* A line that matches `never`. The run fails a moment later, so that it shows what follows. */
    struct {
        struct instance *instance; /* NULL: none */
        const char *pattern;
        const char *line;
        int64_t time_ns;
        struct engine_event due;
    } forbidden;
    struct timeline *timeline;
    struct engine_event ending; /* of the run, after the first such line */
    bool has_ended_run;
    bool awaits_finally;
    bool awaits_takeovers;
    /* Instances would have been stopped with the timeline, but one has yet to recover. A program
     * that reaches its regular end meanwhile has done nothing wrong. */
    bool prolongs_for_recovery;
    bool awaits_ends;
    bool awaits_tools;
};

/* How a system runs its own tools as instances of an application with `tool`. */
struct app_tools {
    void (*make)(struct instance *instance);
    /* Returns the arguments of its next process, which end with NULL; NULL: there is no next one.
     */
    const char *const *(*arguments)(struct instance *instance);

    /* For an instance that runs one command after another. */
    void (*command_printed)(struct instance *instance, const char *line);
    void (*command_paused)(struct instance *instance);
    /* Returns the time until the next command. */
    int64_t (*command_ended)(struct instance *instance);

    /* After the settle phase. `await` returns how long the event loop may run until all tools have
     * shown that they do not hang; 0: there is nothing to wait for. `check` follows the wait. */
    int64_t (*await)(struct timeline *t);
    bool (*are_done)(const struct timeline *t);
    void (*check)(struct timeline *t, int64_t waited_ns);
};

/* app_process.c */
void app_process_init(struct app_process *process, struct timeline *t, size_t index,
                      struct machine *machine, const char *name);
/* Starts the program with these variables and ETCDCTL_ENDPOINTS. `args` ends with NULL. */
bool app_process_start(struct app_process *process, const char *const *args,
                       const struct who_list *endpoints, const struct env_var *vars,
                       size_t var_count);
/* Sends a signal that ends the process. The calls that it has open do not count as failed. */
void app_process_stop(struct app_process *process, enum task_signal signal);
/* Returns the URLs at which an application reaches these members or proxies; NULL: all members. */
const char *app_endpoints(struct timeline *t, const struct who_list *endpoints);
/* Records the state in the view, with the line that has led to it; NULL: there is none. */
void app_process_note(struct app_process *process, const char *line);
/* Returns the last lines of the newest process. */
const char *app_process_tail(struct app_process *process);
/* Returns the message of the panic or abort with which its output ends, also before a long
 * backtrace; "": there is none. `code` is the exit code, or minus the signal. */
const char *app_process_crash_message(struct app_process *process, int code);
/* Returns "with code 1" or "by signal 9". */
const char *app_process_end_words(struct app_process *process);

/* Returns the text as one line that is fit for a terminal, and cut if it is long. */
const char *app_shown(struct timeline *t, struct slice text);

/* app_ends.c */
/* Returns the exit code as a shell has it: 128 + N for signal N. */
int app_process_code(const struct app_process *process);
/* Notes how one of its processes has ended after SIGTERM. `code` may be minus a signal. */
void app_process_stopped(struct app_process *process, enum task_report_kind kind, int code);
/* Fails the run for the end of the process. `title` is the first line of the failure. */
void app_process_fail(struct app_process *process, enum rule_name rule, const char *title,
                      const char *advice);
/* Checks the end of a process that was not killed. Returns true if it is expected. */
bool instance_check_end(struct instance *instance);

/* True if the process has ended with this code by a defect, rather than with an error. */
bool instance_has_crashed(const struct instance *instance, int code);
/* True if `exit` of the instance's application or an `exit` step names this code. */
bool instance_allows_crash(const struct instance *instance, int code);

/* instance_hosts.c: tells the views whom their instances have reached so far. */
void instances_note_connections(struct timeline *t);

/* app_crashes.c */
/* Takes REPORT_CRASH, REPORT_CHILD_FAILED or REPORT_BACKGROUND_FAILED. */
/* Returns NULL for the command after `--`. */
struct instance *app_process_instance(struct app_process *process);
void app_crashes_note(struct app_process *process, const struct task_report *report);
/* Fails the run for a noted crash, unless the exit code of the instance shows it. */
void app_crashes_check(struct app_process *process);

/* app_lines.c */
void app_checks_make(struct timeline *t);
void app_checks_free(struct timeline *t);
void app_checks_read(struct instance *instance, const char *line);
/* Fails the run now if a line has matched `never`. */
void app_checks_flush(struct timeline *t);
/* Adds a gap for each application with `never` that has printed nothing. */
void app_checks_note_unread(struct timeline *t);
/* Ends the run as undecided, unless it has failed. `what` is the end of the fingerprint, and
 * `advice` may be NULL. */
void app_checks_give_up(struct timeline *t, const char *what, const char *text, const char *advice);

/* app_reports.c */
void app_reports_read(struct app_process *process, const struct task_report *report);
/* Reads the lines that the process has left without a line break. */
void app_reports_end(struct app_process *process);

/* app_settle.c */
/* Stops the event loop if it has waited for instances, and these have printed or ended. */
void instances_look(struct timeline *t);

/* app_recovery.c */
/* Finds out which instances have yet to recover. To be called when the timeline ends. */
void recoveries_plan(struct timeline *t);
bool recoveries_are_pending(const struct timeline *t);
/* Looks at those instances again, after the settle phase and this further time. Returns true if
 * the run is to wait longer. */
bool recoveries_await(struct timeline *t, int64_t waited_ns);
#define RECOVERY_FURTHER_NS (10 * MIN_NS) /* a longer `settle` replaces it */
/* True if the instance runs, or is about to be restarted. */
bool instance_goes_on(const struct instance *instance);

/* app_supervisor.c */
/* To be called when a process has ended. Returns the time after which `restart-during-start` starts
 * the instance again; 0: it does not apply. */
int64_t supervisor_take_exit(struct instance *instance);

/* app_takeover.c */
/* Decides which applications still have to show a takeover. To be called when the timeline ends. */
void takeovers_plan(struct timeline *t);
bool takeovers_are_pending(const struct timeline *t);
/* To be called when the instance prints a line of `leads` after the timeline. */
void takeovers_note_leader(struct instance *instance);

/* proxy_urls.c */
#define PROXY_PORT 23790

/* True if it is one of the user's applications, and an endpoint of `load`. */
bool instance_serves_load(const struct instance *instance);
/* Returns HOST:PORT, at which such an instance or one of etcd's proxies listens. */
const char *proxy_address(const struct instance *proxy);
/* Returns the URL that stands for the proxy in the journal, whether or not it serves TLS. */
const char *proxy_url(const struct instance *proxy);
/* True if the run has client TLS, and no proxy of the list (NULL: none) has to do without it. */
bool proxies_serve_tls(const struct timeline *t, const struct who_list *list);
bool proxy_serves_tls(const struct instance *proxy);

/* instance_hosts.c */
/* Returns QUORATE_HOSTS_NAME, which has the addresses of the application's instances. */
struct env_var app_hosts_var(struct timeline *t, const struct app_spec *app);
void instance_disks_begin(struct step_state *st, uint64_t set);
void instance_disks_end(struct step_state *st);

/* instance.c */
static inline bool instance_runs(const struct instance *instance)
{
    return instance->process.task->state == TASK_RUNNING;
}
/* Starts the process; if it is still stopping, when it has ended. */
void instance_start(struct instance *instance);
/* Stops, kills or pauses the process, or cuts the power of its machine. */
void instance_hit(struct instance *instance, enum action_kind kind);
/* Stops it at the end of the run: SIGTERM goes to the main process first. */
void instance_shut_down(struct instance *instance);
void instance_resume(struct instance *instance);
/* Records the end of its faults of these subjects; see journal/fault_ends.h. */
void instance_end_faults(const struct instance *instance, unsigned subjects);

/* instance_steps.c */
/* Tells the steps that wait for the instance that it has ended. Signals count as in a shell. */
void instance_tell_end(const struct instance *instance, int exit_code);

/* app_causes.c */
void app_causes_read(struct app_process *process, struct slice line);
/* To be called when the process has exited by itself. */
void app_causes_note_exit(struct app_process *process);
void app_causes_reset(struct app_process *process);
/* Returns the failed tests, or else the last exception unless the fingerprint names it already. */
struct failure_cause app_causes_name(struct app_process *process, bool names_exception);

#endif
