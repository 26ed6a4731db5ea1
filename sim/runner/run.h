/* The state of a run, and the functions that the files of sim/runner call in each other. Private to
 * sim/runner.
 *
 *   run.c       creation, event loop, end          boot.c     warm-up
 *   member.c    starts and ends of members         observe.c  what members report, as output
 *   step.c      triggers, firing, finishing        action.c   starts and ends of members
 *   network.c   partitions and link faults         load.c     clients of `load`
 *   disk.c      disk faults and their budget       ctl.c      quoratectl commands
 *   when.c      predicates                         probe.c    clients of `probe`
 *   foresee.c   input of the oracle                settle.c   settle phase
 *   present.c   answers that the present leader's quorum owes
 *   judge.c     expectations, and contradictions between the oracle and the clients
 *   ledger.c    durability of acknowledged writes  lost.c     leaders that hear no quorum
 *   into.c      a complete run in a database       fail.c     failures
 *   words.c     quorum arithmetic in words         tell*.c    output on a terminal
 *   save.c      tables of the database             trace.c    trace lines of member events
 *   checks.c    connection to sim/check            keys.c     keys expected at the end
 *   epochs.c    writes lost by cluster epochs      record.c   recorded events and causes
 *   page.c      the failure page                   line.c     format of a trace line
 *   state.c     the state of one member            idle.c     runs that prove nothing
 *   flags.c     flags that quorated refuses      draw.c, nemesis.c, changes.c  random faults
 *
 * Times are engine times; `run_time` converts them to times of the timeline. */
#ifndef RUNNER_RUN_H
#define RUNNER_RUN_H

#include "base/map.h"
#include "cluster/cluster.h"
#include "ctl/ctl.h"
#include "journal/call.h"
#include "load/load.h"
#include "oracle/oracle.h"
#include "runner/runner.h"

#define PROBE_COUNT  3
#define CLIENT_HOST  "client"
#define NEVER_NS     INT64_MIN
#define NOT_YET_NS   INT64_MAX
#define ATTEMPTS_MIN 3
#define LINKS_OLD_NS (6 * SEC_NS) /* for the strict reconfiguration check */
/* limit for the answer to a request of `probe`; etcdctl has the same default */
#define OP_TIMEOUT_NS (5 * SEC_NS)
/* how many of the last lines of a process that exited by itself are shown */
#define PRINTED_LINES  8
#define BEHIND_ENTRIES 5000 /* number of log entries that etcd keeps for slow followers */

/* What a run knows of a member in addition to `struct member` of sim/cluster. */
struct note {
    bool unheard; /* true while the member is leader but no quorum can reach it */
    int64_t unheard_ns;
    term_t unheard_term;
    /* how many requests the disk had received when the timeline began */
    uint64_t disk_requests_before;
    int64_t wall_offset_ns; /* how far a step has moved the member's wall clock */
    int64_t event_ns[AIMS]; /* when the member last had each of these events; 0: never */
    int64_t cpu_slow_ns;    /* how long the slow processor is busy at most; 0: it is not slow */
    /* the last term in which the member has committed an entry as leader */
    term_t led_term;
    /* since when no fault has affected the member's process and disk; NOT_YET_NS: one does */
    int64_t well_since_ns;
    bool copied; /* true if this member and another one were started with the same directory */
    /* true if the member was paused or its disk had a fault, since it was last without faults */
    bool was_held;
    /* the entry that the member has to apply next to catch up; 0: it does not follow a leader
     * without faults */
    index_t awaited;
    size_t caught;       /* how often the member has applied the entry `awaited`, see present.c */
    size_t waiting_stop; /* index of the step that waits for the member to stop; SIZE_MAX: none */
    size_t waiting_exit;
};

/* A jump of the monotonic clocks of some members. */
struct clock_jump {
    int64_t time_ns;
    int64_t forward_ns;
    uint64_t victims; /* bit i is member i */
};

enum step_phase {
    STEP_WAITING, /* the step's trigger has not come yet */
    STEP_WATCHED, /* the condition of this `when` step is checked after each event */
    STEP_FIRED,
    STEP_FINISHED
};

struct disk_mark {
    size_t member;
    uint32_t number; /* number of the disk fault on the machine of the member */
};

/* The event of a member at which a random fault was aimed. */
struct cue {
    bool present;
    enum nemesis_aim event;
    size_t member;
    int64_t event_ns;
    int64_t before_ns; /* when the event had happened last before */
};

struct step_state {
    struct engine_event trigger;
    struct engine_event late; /* set for the end of the step's time limit, `within` */
    struct engine_event undo;
    struct run *run;
    size_t index;
    enum step_phase phase;
    int64_t watched_ns;
    int64_t fired_ns;
    int64_t finished_ns;
    int64_t length_ns; /* how long the fault lasts, as drawn from `for` */
    int64_t ended_ns;  /* when the fault that the step began ended; NEVER_NS: not yet */
    uint64_t victims;  /* members that the step affects; bit i is member i */
    /* number of members in `victims` whose processes have not ended yet */
    size_t pending;
    struct image *image;   /* `save-dir` steps: the saved contents of the disk */
    bool image_is_foreign; /* true if this is the data of another cluster's member */
    ARRAY(struct disk_mark) disk_faults;
    size_t firings; /* how often the step has fired; more than once only with `every` and `each` */
    bool was_true;  /* `each`: whether the condition was true at its last check */
    struct task *node;    /* `ctl` steps: the node on which quoratectl runs */
    size_t op;            /* `ctl` steps: index of the request in run.ops; SIZE_MAX: none */
    struct ctl_line line; /* `ctl` steps: what the command line says */
    const struct call_client *client; /* `ctl` steps: the command in run.calls */
    bool judged;
    bool met;
    const char *got;
    size_t fault; /* index in run.faults of the first fault that the step began; SIZE_MAX: none */
    size_t fault_count;
    /* What the writer of recorded runs (write.c) needs to know of a drawn step. */
    struct cue cue;
    size_t follows; /* index of the membership change that this one waited for; SIZE_MAX: none */
    size_t leader;  /* index of the leader when the step fired; SIZE_MAX: none */
};

struct op {
    const char *client;
    const char *kind;
    const char *arg;
    /* the key of a `probe` or `load` request; NULL: a quoratectl command, see `arg` */
    const char *key;
    uint64_t bytes; /* size of the value that the request writes */
    /* `txn` requests: the value that the key must have; "": the key must not exist */
    const char *expected;
    enum service service; /* the service that the request needs; SERVICE_COUNT: none of them */
    enum load_outcome outcome;
    /* true if the oracle's prediction applies: a request from the default host that may use every
     * member */
    bool usual;
    bool load;     /* true if a client of `load` sent the request; it may know only some members */
    bool fresh;    /* true if a new `load` client sent the request, so that no back-off delays it */
    bool settling; /* true if the settle phase sent the request */
    int64_t call_ns;
    int64_t return_ns; /* time of the answer; NEVER_NS: none yet */
    /* revision in the header of the answer; 0: unknown, as for commands that print none */
    int64_t revision;
    int64_t create; /* create revision of the key that was read; 0: the key does not exist */
    int64_t mod;
    int64_t version;
    uint64_t member; /* ID of the member that answered; 0: unknown */
    const char *result;
    /* numbers of the engine events in which the request was sent and answered */
    uint64_t call_event;
    uint64_t return_event;
};

/* True if the request is a compare-and-swap that has put its value. See load.h. */
static inline bool op_swapped(const struct op *op)
{
    return op->expected != NULL && op->outcome == LOAD_OK && op->mod != 0 && op->create == 0;
}

struct probe {
    struct run *run;
    struct task *node;
    const char *name;
    const char *kind;
    enum service service;
    int64_t interval_ns;
    bool load; /* true: a client of `load`, in the group `group`; false: a client of `probe` */
    size_t group;
    size_t number;     /* number of the client in its group, from 1 */
    ARRAY(size_t) ops; /* items[n - 1] is the index in run.ops of this client's n-th request */
};

enum row_kind {
    ROW_PLAIN,
    ROW_STORY, /* shown only with --story */
    ROW_ORACLE /* a change of the oracle's prediction for writes; `sight` has the details */
};

/* A row of the table that a run prints on the terminal. Its text names members by MEMBER_MARK and
 * ID, because an ID may be known before its name. */
struct row {
    enum row_kind kind;
    int64_t time_ns;
    const char *who;
    const char *text;
    const char *detail; /* further lines below the row; NULL: none */
    size_t op;          /* index in run.ops of the command that the row shows; SIZE_MAX: none */
    size_t sight;       /* ROW_ORACLE: index in run.sights */
    size_t voters;
    size_t up;
};

struct role_change {
    int64_t time_ns;
    size_t member;
    bool down;
    enum obs_role role;
    term_t term;
    member_id_t leader;
};

struct fault {
    const char *label;
    const char *kind;
    const char *target;
    int64_t from_ns;
    int64_t to_ns; /* when the fault ended; NEVER_NS: not yet */
};

/* What the oracle was given and what it answered. Valid from time_ns until the time of the next
 * sight. Sets of members have bit i for member i. */
struct sight {
    int64_t time_ns;
    struct oracle_answer answer;
    struct oracle_config newest;
    uint64_t running; /* without paused members */
    uint64_t paused;
    uint64_t published;
    uint64_t ever_started;
    uint64_t reached;
    uint64_t disk_works;
    member_id_t ids[ORACLE_MEMBERS_MAX];
    uint64_t open[ORACLE_MEMBERS_MAX];
};

struct failure {
    enum verdict verdict;
    int64_t time_ns;
    /* number of the engine event in which the rule was broken; the chain of causes begins there */
    uint64_t event;
    size_t line; /* how many trace lines were recorded when the failure happened; 0: unknown */
    /* number of the event in which the failed request was sent; 0: the failure is about no
     * request */
    uint64_t since;
    /* index in run.ops of a second request that contradicts the failed one; SIZE_MAX: none */
    size_t witness;
    const char *checker;
    const char *rule;
    const char *place;
    const char *text;  /* the first line says what failed, further lines give details */
    const char *state; /* the state of all members, as the checks knew it; NULL: unknown */
};

enum run_phase {
    RUN_BOOTING,
    RUN_TIMELINE,
    RUN_SETTLING,
    RUN_OVER
};

/* A write that a member has accepted and must answer. `set` contains the members that were prompt
 * all the time since then. */
struct accepted {
    size_t member;
    uint64_t id;
    int64_t call_ns;
    int64_t delay_ns; /* time limit for the answer */
    int64_t end_ns;   /* deadline of the client or the member, after which the write is refused */
    uint64_t set;
};

/* The present leader, and the writes that its quorum must answer. */
struct led {
    struct oracle_track track;
    struct oracle_sum sum; /* see never_look */
    size_t leader;
    term_t term;
    int64_t delay_ns;    /* time limit for writes that are accepted now */
    bool changed;        /* true if an event of a member may have changed the oracle's answer */
    bool short_memory;   /* true if a member keeps only a few entries of its log in memory */
    int64_t transfer_ns; /* until then a leader may wait for a transfer to another member */
    int64_t due_ns;      /* when a member has been without faults for long enough to be prompt */
    /* since when no fault has affected the links between two members, for each pair (see
     * links_since); NOT_YET_NS: one does */
    int64_t *plain_since;
    ARRAY(struct accepted) accepted; /* in the order of time */
};

struct checks;
struct record;
struct nemesis;

/* The state of a run on real processes. */
struct real {
    const char *not_drawn; /* the random faults that the platform cannot do */
    int64_t ready_ns;      /* when the warm-up may end; 0: the cluster has not formed */
    bool transferring;     /* a command moves the leader in the warm-up */
    struct task *application;
    bool awaits_application;
    struct console *console;
    ARRAY(struct store_line) lines; /* the trace, with engine times */
    uint64_t line_bytes;
    size_t lines_passed; /* to the sink of the options */
};

struct run {
    const struct scenario *given; /* before anything was drawn or left out */
    struct real real;
    const struct scenario *s;
    struct nemesis *nemesis; /* what the seed draws of the scenario; NULL: nothing */
    struct run_options options;
    struct mem_pool *pool;
    struct mem *mem;
    struct platform *platform;
    struct engine *engine;
    struct engine_sink engine_sink;
    struct engine_watch watch;
    struct rng rng;
    enum run_phase phase;
    bool stopping; /* ends the event loop after the current event */
    bool cut_short;
    int64_t zero_ns;
    /* when the timeline ends, as engine time; INT64_MAX: when every step has finished */
    int64_t until_ns;
    int64_t end_ns; /* when the timeline ended, as engine time; valid in the phases after it */
    struct cluster cluster;
    struct member *members; /* the members in `cluster`, in the order of the scenario file */
    size_t member_count;
    /* further state of each member; same indices as `members` */
    struct note notes[SCENARIO_MEMBERS_MAX];
    struct step_state *steps;
    /* number of keys whose value at the end of the run has not been read yet (keys.c) */
    size_t keys_left;
    size_t steps_left; /* number of steps that have not finished */
    size_t watched;    /* number of steps in phase STEP_WATCHED */
    struct machine *client_host;
    struct task *stranger; /* a member of another cluster; NULL: there is none */
    struct image *foreign; /* the disk of that member; NULL: the member still runs */
    struct task *service;  /* the discovery service; NULL: there is none */
    void (*service_ready)(struct run *run); /* called when the service has a token */
    struct probe probes[PROBE_COUNT];
    size_t probe_count;
    ARRAY(struct probe) clients; /* the clients of `load` */
    struct engine_event boot_event;
    /* set for the time at which a `stable` condition may become true */
    struct engine_event stable_event;
    int64_t stable_since_ns; /* when the leader or the configuration last changed */
    /* index of the member that has been leader since stable_since_ns; SIZE_MAX: none */
    size_t leader_known;
    bool changed;    /* true if something has changed that the conditions of steps may depend on */
    bool asks_disks; /* true if the condition of a step counts disk requests */
    /* true if a fault exceeded the disk budget, so that committed entries may be lost */
    bool beyond_budget;
    /* number of `link` faults in force; while there are any, requests need not succeed */
    size_t bad_link_count;
    bool clock_jumps; /* true while a monotonic clock jumps forward */
    struct oracle_view *view;
    struct oracle_track writes;
    struct oracle_sum writes_sum; /* see never_look */
    struct oracle_track serializable;
    struct led led;
    /* the prediction for writes: `writes` and `led.track` together; valid after the timeline */
    struct oracle_track predicted;
    bool pre_vote;
    struct oracle_timeouts timeouts;
    int64_t bound_ns;
    int64_t bound_local_ns;
    /* State of the settle phase, for settle.c. */
    struct settle settle;
    size_t settle_tries;
    size_t ledger_tries;
    struct engine_event
        ledger_due;    /* when all leases of clients have ended and the keys are read */
    bool leases_ended; /* true: none of them may exist any more */
    bool settled;
    struct checks *checks;
    struct record *record; /* the recorded events; NULL: the run is not recorded */
    const char *saved;     /* path of the database in which the run is stored; NULL: none */
    const char *saved_id;  /* ID of the run in the database `saved` */
    /* number of the first event whose trace lines are in the database `saved`; 0: all are */
    uint64_t kept_from;
    struct map texts; /* the texts that run_shared has returned, by their hash */
    ARRAY(struct op) ops;
    struct call_log calls; /* every call of every client of the cluster */
    ARRAY(struct row) rows;
    ARRAY(struct role_change) roles;
    ARRAY(struct fault) faults;
    ARRAY(struct sight) sights;
    ARRAY(struct clock_jump) jumps;
    ARRAY(struct failure) failures;
    int64_t wall_ns;
    int64_t cpu_ns;
};

static inline int64_t run_now(const struct run *run)
{
    return run->engine->now_ns;
}
/* Converts an engine time to a time of the timeline. */
static inline int64_t run_time(const struct run *run, int64_t engine_ns)
{
    return engine_ns - run->zero_ns;
}
/* run_text formats a text, run_copy copies one. The result lives as long as the run. */
const char *run_text(struct run *run, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
const char *run_copy(struct run *run, struct slice text);
/* Like run_copy, but equal texts share one copy. Saves memory for texts that occur often. */
const char *run_shared(struct run *run, struct slice text);

/* boot.c: the warm-up */
void boot_begin(struct run *run);
/* True if all listed members have published themselves and agree on a leader. */
bool boot_ready(const struct run *run);
/* Starts the command that gives the leadership to the member that the scenario names. */
void boot_transfer(struct run *run);
/* Begins the timeline, or fails the run if the cluster has not formed. */
void boot_end(struct run *run);

/* real.c: runs on real processes */
static inline bool run_is_real(const struct run *run)
{
    return run->options.target != NULL;
}
/* Returns a copy with the target's flags, and without random faults that cannot be done. */
const struct scenario *real_scenario(struct run *run, const struct scenario *s);
struct platform *real_platform(const struct run *run);
void real_warm_up(struct engine_event *event);
/* Makes failures undecided that this machine may have caused. To be called after all judges. */
void real_judge(struct run *run);
void real_not_checked(const struct run *run, struct buf *out);
/* into.c: keeps a line of the trace for run_store. */
void real_keep_line(struct run *run, const struct engine_line *line);

/* application.c: the user's program */
void real_add_endpoints(const struct run *run, struct buf *out);
void application_begin(struct run *run);
/* Returns false if no application runs. Otherwise the event loop stops when it ends. */
bool application_await(struct run *run);
void application_judge(struct run *run);

/* console.c: typed steps */
void console_begin(struct run *run);
void console_free(struct console *c);

/* member.c: starts and ends of members */
void members_make(struct run *run);
/* Starts the member's process. Flags in `action` (NULL: none) override the member's other flags.
 * Returns false if the process cannot start. */
bool run_start(struct run *run, struct member *m, const struct action *action);

/* observe.c: what members report, as output */
void run_observed(struct cluster *cluster, struct member *m, const struct obs_event *e);
void role_record(struct run *run, struct member *m, bool down);

/* trace.c: trace lines of member events */
void trace_observed(struct run *run, const struct member *m, const struct obs_event *e);

/* draw.c, nemesis.c: what a seed draws of a scenario, and random faults */
bool scenario_draws(const struct scenario *s);
/* Replaces run->s by a copy that contains what the seed has drawn. */
void scenario_draw(struct run *run, const struct scenario *s);
void nemesis_begin(struct run *run);
/* To be called for each event at which a fault can be aimed. */
void nemesis_observed(struct run *run, const struct member *m, enum nemesis_aim event);
/* To be called when a member's process has ended by itself. Starts it again after a while. */
void nemesis_ended(struct run *run, struct member *m);
/* True if the `start` step still makes sense: the member was added and does not run, and may lose
 * its data if the step replaces it. */
bool nemesis_may_start(struct run *run, size_t index);

/* step.c: triggers of steps */
void steps_make(struct run *run);
/* Prepares the state of a step. To be called for each step that is added during the run. */
void step_init(struct run *run, size_t index);
void steps_begin(struct run *run);
/* Return the name of a step, and the number by which it selects its random draws. Both stay the
 * same if another step is removed from the file, unless the step has no label. */
const char *step_name(struct run *run, size_t index);
uint64_t step_key(struct run *run, size_t index);
void step_fire(struct run *run, size_t index);
void step_finish(struct run *run, size_t index);
/* To be called when a fault that the step began for a limited time has ended. */
void step_undone(struct run *run, size_t index);
/* Leaves out a step of a recorded run that makes no sense any more, and says so in the output. */
void step_skip(struct run *run, size_t index);
/* Converts a point of the scenario's timeline, such as "2s after step x", to engine time. Returns
 * NEVER_NS if the step on which it depends has not finished. */
int64_t point_ns(const struct run *run, const struct point *point);

/* action.c: what steps do to members */
void action_do(struct run *run, size_t index);
void action_undo(struct run *run, size_t index);
/* Return the members that a scenario means by words such as `leader` or `majority`; bit i is member
 * i. */
uint64_t who_resolve(const struct run *run, const struct who *who);
uint64_t whos_resolve(const struct run *run, const struct who_list *list);

/* Returns the names of the members in a set, such as "n1, n2". */
const char *members_named(struct run *run, uint64_t set);

/* dns.c: records of the simulated name server */
void dns_apply(struct run *run, const struct dns_list *list);

/* network.c: the first two functions begin the network fault of a step and return the names of the
 * affected members, for output. */
const char *network_partition(struct run *run, size_t index, const char *label);
const char *network_link(struct run *run, size_t index, const char *label);
void network_heal(struct run *run, size_t index, const char *label);

/* disk.c: disk faults and their budget */
void action_disk_begin(struct run *run, size_t index);
void action_disk_end(struct run *run, size_t index);

/* machine.c: faults of clocks and processors */
void machine_begin(struct run *run, size_t index);
void machine_end(struct run *run, size_t index);
/* To be called right before the member's process starts. If the process would read damaged data
 * that the other members cannot replace, ends the recurring faults of its disk. */
void disk_starts(struct run *run, struct member *m);
/* To be called right before the power of the member's machine fails. The disk keeps the data of
 * false syncs if the other members could not replace it. */
void disk_power_fails(struct run *run, struct member *m);

/* ctl.c: quoratectl commands */
void ctl_do(struct run *run, size_t index);
/* Starts a command of the testbed itself, as root if authentication may be enabled. Each further
 * `attempt` tries another password that root has had. */
void ctl_launch(struct run *run, const char *name, uint64_t via, const char *const *words,
                size_t count, size_t attempt, void (*ended)(struct task *node, void *data),
                void *data);
/* command_result.c: records what the command of a step has done. `result` is what it printed. */
void command_ended(struct run *run, const struct step_state *st, const char *result);
/* Records which services the commands are waiting for at the end of the timeline. */
void commands_end(struct run *run);
/* Returns the end of what a process printed: at most `lines` lines, without the last newline. */
struct slice ctl_last_lines(struct slice text, size_t lines);
/* logged.c: returns the last lines that a member has logged, in words. */
const char *logged_last(struct mem *mem, const struct member *m, size_t lines);
void ctl_hosts_make(struct run *run);

/* foreign.c: a member of another cluster, whose data directory `dir: foreign` stands for */
/* Adds its machine if a step needs the directory, or if `nemesis` may draw such a step. */
void foreign_make(struct run *run);
void foreign_begin(struct run *run);
/* Ends the member at the first call, and returns its disk. */
const struct image *foreign_dir(struct run *run);

/* service.c: the discovery service, a server beside the cluster */
/* Adds the machine of the discovery service if the scenario has one. To be called before any member
 * starts. */
void service_make(struct run *run);
/* Starts the discovery service, and creates the token with which the members find each other. Then
 * calls `ready`. */
void service_begin(struct run *run, void (*ready)(struct run *run));
void service_crash(struct run *run);
void service_start(struct run *run);

/* when.c: conditions of steps */
bool predicate_holds(struct run *run, const struct predicate *p, int64_t since_ns);
void predicates_look(struct run *run);
/* True if the condition of some step depends on the number of disk requests. */
bool predicates_ask_disks(const struct run *run);

/* probe.c: clients of `probe` */
void probes_make(struct run *run);
void probes_begin(struct run *run);
/* Returns a copy of a key's value that lives as long as the run. A long value is replaced by its
 * beginning, length and hash, to limit the memory for each request; equal values stay equal. */
const char *run_value(struct run *run, struct slice value);
/* watches.c: judges the watches of `load` clients. */
void watches_judge(struct run *run);
void locks_judge(struct run *run);
/* leases.c: judges the leases of `load` clients. */
void leases_judge(struct run *run);
/* Returns in how many ns all these leases must have ended after the timeline, if the leader stays.
 * 0: they have; INT64_MAX: there is no leader. */
int64_t leases_left_ns(const struct run *run);
/* Fails the run because this key of the lease still exists. */
void leases_judge_key(struct run *run, const struct op *op, const char *key);
/* auth.c: judges the requests of `load` clients while authentication is enabled and disabled. */
void auth_judge(struct run *run);
/* Returns the newest revision that is known to be committed. For an `auth` command, op.create is
 * this revision when the command began, and op.mod when it ended. */
revision_t auth_revision(const struct run *run);
void probes_output(struct task *node, struct slice text, void *data);

/* load.c: clients of `load` */
void loads_make(struct run *run);
void loads_begin(struct run *run);
/* Ends the clients of `load`. To be called at the end of the timeline. */
void loads_end(struct run *run);

/* foresee.c: input and answers of the oracle */
void foresee_begin(struct run *run);
void foresee(struct run *run);
/* To be called after each answer of the oracle. Several states, in each of which nothing can be
 * committed, may together allow it, because a leader keeps the answers that it has received. `sum`
 * collects these states. When `ask` finds that they allow a commit, requests that began earlier are
 * no longer predicted. */
void never_look(struct run *run, struct oracle_track *track, struct oracle_sum *sum,
                enum oracle_now (*ask)(const struct oracle_view *view));
/* Returns what the oracle answered at an engine time; NULL: before its first answer. */
const struct sight *sight_at(const struct run *run, int64_t time_ns);

/* present.c: the present leader, and the answers that its quorum owes */
/* Asks the oracle again. `faults` is true if a fault may have begun or ended. */
void present_look(struct run *run, bool faults);
void present_observed(struct run *run, const struct member *m, const struct obs_event *e);
/* To be called when a quoratectl command begins and ends. */
void present_command(struct run *run, const struct op *op);
/* Call this when the monotonic clock of a member has jumped forward. The timers of all its links
 * are due then, so that the members dial them again. */
void present_jumped(struct run *run, size_t member);

/* lost.c: finds leaders that do not step down although no quorum can reach them. */
void lost_look(struct run *run);
/* To be called when the member stops being leader, and for every member when the run ends. */
void lost_end(struct run *run, struct member *m);
void lost_judge(struct run *run);

/* judge.c: expectations of the scenario */
void judge_step(struct run *run, size_t index);
void judge_end(struct run *run);
void judge_intervals(struct run *run);
void judge_oracle(struct run *run);

void judge_key(struct run *run, const struct key_expect *e, const char *got);

/* reworded.c: texts that scenarios expect in logs and in the output of commands */
struct rewording {
    const char *before;
    const char *today;
};
/* Ends with a row of NULL. */
extern const struct rewording run_rewordings[];
/* True if the output has the expected text, or a message that had this text before it was
 * reworded. */
bool run_output_has(const char *output, const char *expected);

/* keys.c: begins to read the keys for which the scenario has expectations at the end. Returns false
 * if there are none. Each read ends within quoratectl's timeout. */
bool keys_begin(struct run *run);

/* epochs.c: writes lost by cluster epochs */
/* True if the request belongs to the history of this cluster epoch. A request answered in an
 * earlier epoch belongs to it if it wrote something that this epoch has kept. */
bool epoch_holds(const struct run *run, const struct op *op, size_t epoch);
/* Compares the writes that each new epoch lacks with `expect: {lost: …}`. Without this expectation
 * no write may be lost. */
void epochs_judge(struct run *run);

/* idle.c: runs that prove nothing */
void judge_idle(struct run *run);

/* settle.c: the settle phase */
void settle_begin(struct run *run);

/* ledger.c: fails the run if an acknowledged write is missing in `read`, quoratectl's JSON output
 * with all keys. */
void ledger_judge(struct run *run, struct slice read);

/* fail.c: failures */
void run_fail(struct run *run, enum verdict verdict, const char *checker, const char *rule,
              const char *place, const char *text);
/* Links the last failure to the request that failed. If the request was answered, the chain of
 * causes begins at the answer. */
void fail_op(struct run *run, const struct op *op);
const struct failure *worst_failure(const struct run *run);

/* words.c: writes how many voters there are, how many a quorum needs, and why other voters do not
 * count, at the time of `sight`. Members are named by MEMBER_MARK and ID. */
void words_quorum(const struct run *run, const struct sight *sight, struct buf *out);
#define MEMBER_MARK "\x01"
/* Writes MEMBER_MARK and the ID as 16 hexadecimal digits. */
void words_member(member_id_t id, struct buf *out);
/* Replaces each MEMBER_MARK and ID by the member's name, or by the ID alone if the name is
 * unknown. */
void words_render(const struct run *run, const char *text, struct buf *out);
/* Writes an engine time as seconds of the timeline, such as "2.004". */
void words_time(const struct run *run, int64_t engine_ns, struct buf *out);
void words_step_expected(const struct step_expect *e, struct buf *out);

/* run.c: lists of what happened in the run */
struct row *row_add(struct run *run, enum row_kind kind, const char *who, const char *text);
struct fault *fault_add(struct run *run, const char *label, const char *kind, const char *target);
size_t op_add(struct run *run, struct op op);
void op_end(struct run *run, size_t index, enum load_outcome outcome, const char *result);

#endif
