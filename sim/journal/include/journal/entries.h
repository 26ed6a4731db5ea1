/* The entries of the journal: steps, requests, faults, roles and failures. */
#ifndef JOURNAL_ENTRIES_H
#define JOURNAL_ENTRIES_H

#include "base/duration.h"
#include "env/log_topic.h"
#include "journal/call.h"
#include "journal/member.h"
#include "journal/summary.h"
#include "load/load.h"

#define NEVER_NS INT64_MIN
/* limit for the answer to a request of `probe`; etcdctl has the same default */
#define OP_TIMEOUT_NS (5 * SEC_NS)
/* how many of the last lines of a process that exited by itself are shown */
#define PRINTED_LINES 8
#define MEMBER_MARK   "\x01"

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

/* The event of a member at which a random fault was aimed. */
struct cue {
    bool present;
    enum nemesis_aim event;
    size_t member;
    int64_t event_ns;
    int64_t before_ns; /* when the event had happened last before */
};

struct op {
    const char *client;
    const char *kind;
    const char *arg;
    /* the key of a `probe` or `load` request; NULL: a quoratectl command, see `arg` */
    const char *key;
    uint64_t bytes;       /* size of the value that the request writes */
    enum service service; /* the service that the request needs; SERVICE_COUNT: none of them */
    enum load_outcome outcome;
    uint16_t group;  /* `load`: index of the group of the client */
    uint16_t number; /* `load`: number of the client in its group, from 1 */
    /* true if the oracle's prediction applies: a request from the default host that may use every
     * member */
    bool usual;
    bool gave_up;  /* true if a command ended at its own timeout */
    bool load;     /* true if a client of `load` sent the request; it may know only some members */
    bool fresh;    /* true if a new `load` client sent the request, so that no back-off delays it */
    bool settling; /* true if the settle phase sent the request */
    /* true if the last call of a command was refused, but another may have had an effect */
    bool partly_refused;
    int64_t call_ns;
    int64_t return_ns; /* time of the answer; NEVER_NS: none yet */
    /* revision in the header of the answer; 0: unknown, as for commands that print none */
    int64_t revision;
    const char *result;
    /* of a request that has failed although some of its calls were served: their result; else NULL
     */
    const char *partial_result;
    /* numbers of the engine events in which the request was sent and answered */
    uint64_t call_event;
    uint64_t return_event;
};

enum row_kind {
    ROW_PLAIN,
    ROW_STORY,  /* shown only with --story */
    ROW_ORACLE, /* a change of the oracle's prediction for writes; `sample` has the details */
    ROW_ELECTION
};

/* What a row says, for the code that selects rows. */
enum row_event {
    ROW_SAYS_OTHER,
    /* Of a member. Those up to ROW_SAYS_SERVING are usual while a cluster forms. */
    ROW_SAYS_ELECTED,
    ROW_SAYS_STEPPED_DOWN,
    ROW_SAYS_ROLE, /* any other change of its role, term or leader */
    ROW_SAYS_CONFIG,
    ROW_SAYS_FIRST_BOOT,
    ROW_SAYS_BOOT,
    ROW_SAYS_SERVING,
    ROW_SAYS_EXIT,
    ROW_SAYS_CRASH,
    ROW_SAYS_SNAPSHOT_TAKEN,
    ROW_SAYS_SNAPSHOT_INSTALLED,
    ROW_SAYS_SNAPSHOT_RESTORED,
    ROW_SAYS_CAMPAIGN, /* it begins an election, or its last one was a split vote */
    /* Of the cluster. */
    ROW_SAYS_EXPIRY, /* of `lease` */
    /* Of a step. */
    ROW_SAYS_ACTION,  /* the action of `step` begins */
    ROW_SAYS_HEALED,  /* the fault of `step` ends after its `for` */
    ROW_SAYS_HARMLESS /* a process starts or resumes after a fault, or the step is skipped */
};

/* A row of the table that a run prints on the terminal. Its text names members by MEMBER_MARK and
 * ID, because an ID may be known before its name. */
struct row {
    enum row_kind kind;
    enum row_event event;
    uint64_t members; /* that the event is about */
    size_t step;      /* its index, see `event`; also of the step that runs `op` */
    int64_t time_ns;
    const char *who;
    const char *text;
    const char *detail; /* further lines below the row; NULL: none */
    const char *stack;  /* the end of `detail` that lists the frames of a crash; NULL: none */
    size_t op;          /* index in journal.ops of the command that the row shows; SIZE_MAX: none */
    size_t
        sample; /* ROW_ORACLE, ROW_ELECTION: index in `samples` or `elections` of the prediction */
    size_t voters;
    size_t up;
    const char *printed; /* what the command has printed beside its result; NULL: nothing */
    uint64_t via;        /* the members that the command's `via` meant; 0: it has none */
    int64_t lease;
};

struct boot_seen {
    const char *name;
    uint64_t member;
    int64_t time_ns; /* of the timeline */
};

/* The process of a member has ended, although no step had ended it. */
struct member_exit {
    int64_t time_ns;
    size_t member;
    member_id_t id;
    int code; /* negative: a signal */
    const char *reason;
};

struct journal_counter {
    const char *name;
    uint64_t value;
};

struct role_change {
    int64_t time_ns;
    size_t member;
    bool down;
    enum obs_role role;
    term_t term;
    member_id_t leader;
};

/* A warning or error of a built-in member, whether or not its log level shows it. */
struct warning {
    int64_t time_ns;
    size_t member;
    enum log_topic topic;
    const char *text;
    size_t about;        /* index of the member that it is about; SIZE_MAX: none, or not known */
    bool had_disk_fault; /* its process has met a fault of its disk, or damaged data */
};

/* What Go's race detector has printed in the log of a member. */
struct race_report {
    int64_t time_ns;
    uint64_t event;
    size_t member;
    bool complete;
    size_t lines;    /* of the access that is being read */
    struct buf text; /* the stacks of the two accesses */
};

/* A client of `load` has gained or lost what it holds. */
struct hold_change {
    int64_t time_ns;
    size_t group;
    size_t number; /* of the client in its group, from 1 */
    bool held;
};

/* A comparison that a client of `load` has made (load/note.h). */
struct client_check {
    int64_t time_ns;
    const char *client;
    enum load_check subject;
    bool held;
    const char *text;
    struct load_exchange exchange;
};

/* What a fault keeps out of order. A set of these tells which faults a healing ends. */
enum fault_subject {
    FAULT_OF_LINKS = 1 << 0,
    FAULT_DOWN = 1 << 1,
    FAULT_PAUSED = 1 << 2,
    FAULT_HELD = 1 << 3, /* a thread */
    FAULT_TRAPPED = 1 << 4,
    FAULT_OF_DISK = 1 << 5,
    FAULT_OF_CPU = 1 << 6,
    FAULT_OF_OFFSET = 1 << 7,
    FAULT_OF_DRIFT = 1 << 8
};

/* Something that ends the earlier faults of these subjects on these hosts; see
 * journal/fault_ends.h. */
struct healing {
    int64_t time_ns;
    unsigned subjects;
    uint64_t members;
    uint64_t instances;
    size_t step; /* its index, plus 1, if it only ends the faults of that step; otherwise 0 */
};

struct fault {
    const char *label;
    const char *kind; /* for output; checkers ask for `effects` */
    const char *target;
    const char *title; /* the words of its step's row; NULL: it has no step */
    int64_t from_ns;
    /* When its step ended it; NEVER_NS: not yet. Something else may have: see fault_end_ns. */
    int64_t to_ns;
    size_t step;             /* its index, plus 1; 0: it has none */
    unsigned subjects;       /* a set of enum fault_subject */
    size_t first_healing;    /* index of the first in journal.healings that can end it */
    uint64_t instances;      /* those that it hits */
    uint64_t instance_links; /* those whose links to members it may affect; see instance_bit */
    uint64_t client_links;   /* the members whose links to clients it may affect */
    uint64_t link_ends[2];   /* it affects only the links between these two sets of members */
    bool once;            /* true if it happens in a moment and has no end, as a jump of a clock */
    bool hits_one_call;   /* of an application, so it explains nothing that other clients see */
    unsigned effects;     /* a set of enum effect */
    uint64_t victims;     /* the members that it hits; 0 for a fault of links */
    int64_t lag_ns;       /* for how long after its end it can still delay a message */
    int64_t waited_ns;    /* the end of the last struct tcp_wait of a member that began during it */
    const char *function; /* of its failpoint; NULL: none */
};

/* Beside the most instances that a scenario can have, the command after `--` shares a bit. */
static inline uint64_t instance_bit(size_t instance)
{
    return UINT64_C(1) << instance % SCENARIO_INSTANCES_MAX;
}

/* True if the fault may affect a link between the two sets, in either direction. */
static inline bool fault_lies_between(const struct fault *fault, uint64_t some, uint64_t others)
{
    const uint64_t *ends = fault->link_ends;
    return ((ends[0] & some) != 0 && (ends[1] & others) != 0) ||
           ((ends[1] & some) != 0 && (ends[0] & others) != 0);
}

/* False for the start of a process and for the settle phase, which are listed with the faults. */
static inline bool fault_harms(const struct fault *fault)
{
    return strcmp(fault->kind, "start") != 0 && strcmp(fault->kind, "settle") != 0;
}

/* What a checker knows of the calls of a failure. Zeros: nothing. */
struct failure_calls {
    uint32_t failed;  /* index in the journal's calls, plus 1 */
    uint32_t earlier; /* likewise: the call that it contradicts or repeats */
    /* Instead of one call: the client whose calls since `from_ns` have failed as a whole. */
    const char *client;
    int64_t from_ns;
    int64_t until_ns; /* also without `client`: when the rule was broken, if that was earlier */
    /* For a wrong answer in a recorded run, or on real processes; otherwise NULL. */
    const struct contradiction *proof;
};

/* When a failure happened and who caused it. A checker sets what the calls and members of its
 * breach do not show, and sim/diagnosis derives the rest. Zeros: not known. */
struct failure_origin {
    int64_t from_ns;
    int64_t to_ns;
    int64_t acted_ns; /* the decisive moment */
    /* The name of a member or instance, only if the run proves that it has caused the failure. */
    const char *culprit;
    /* Follows that name, or without one is a whole sentence. It does not repeat the failure. */
    const char *why;
    const char *advice; /* for that cause; may be NULL */
    uint64_t members;   /* that are involved */
    uint64_t instances;
};

/* Why a failure does not count for the verdict. */
enum acceptance {
    NOT_ACCEPTED,
    ACCEPTED_AS_KNOWN,  /* by --known */
    ACCEPTED_AS_WARNING /* by `known-stalls: warn` */
};

struct failure {
    const struct rule *row; /* in the table of rules */
    enum verdict verdict;
    int64_t time_ns;
    /* number of the engine event in which the rule was broken */
    uint64_t event;
    size_t line; /* how many trace lines were recorded when the failure happened; 0: unknown */
    const char *checker;         /* the fingerprint */
    const char *rule;            /* its second part, */
    const char *place;           /* and the rest */
    const char *text;            /* the first line says what failed, further lines give details */
    struct reason_layout layout; /* of `text` */
    struct failure_cause cause;
    /* As in struct breach; the first four are never NULL. */
    const char *what;
    const char *details;
    const char *why;
    const char *advice;
    const char *log;
    uint64_t members;
    const char *instance;
    const char *key;
    const struct ctl_action *command;
    const char *command_error;
    const struct figure_expect *limit;
    const struct objection *objection;
    const struct invariants_violation *violation;
    revision_t missed;
    struct failure_calls calls;
    struct failure_origin origin;
    struct bug_match match;
    enum acceptance acceptance; /* set when the run is over; see journal_accept_failures */
    /* The cluster when the rule failed; NULL if the run was over by then, or is not recorded. */
    const struct cluster_moment *moment;
    bool is_follow_up; /* it came after journal.broken, whose failure names the run instead */
    bool is_left_out;  /* the history was checked again without this wrong response */
    const struct member_view *exited; /* of a member that exited with an error: its state then */
    struct diagnosis *diagnosis;      /* belongs to diagnosis_of */
};

/* True if these lines of a member's log are among those that the failure shows. */
static inline bool failure_quotes(const struct failure *f, const char *lines)
{
    return f->log != NULL && strstr(f->log, lines) != NULL;
}

enum run_phase {
    RUN_BOOTING,
    RUN_TIMELINE,
    RUN_SETTLING,
    RUN_OVER
};

/* What a step has done to the call of an application that it names. */
struct call_hit {
    size_t count;    /* of its hits; 0: the call has not come */
    int64_t time_ns; /* this and the next five are of the last hit */
    size_t instance; /* index in journal.instances */
    const char *method;
    const char *keys;      /* see journal/call_keys.h */
    const char *main_keys; /* the same, but of a Txn with writes only the key of the first */
    const char *member;
    uint64_t matches; /* how many such calls came after the step had last fired */
};

/* What has become of a step. */
struct step_record {
    enum step_phase phase;
    const char *title;  /* the words of its latest row, with the members that it meant then */
    int64_t watched_ns; /* when it began to wait for its condition; 0: it has not */
    int64_t fired_ns;
    int64_t finished_ns;
    uint64_t passes;   /* of a failpoint that was not reached */
    int64_t length_ns; /* how long the fault lasts, as drawn from `for` */
    int64_t ended_ns;  /* when the fault that the step began ended; NEVER_NS: not yet */
    uint64_t victims;  /* members that the step affects; bit i is member i */
    size_t firings; /* how often the step has fired; more than once only with `every` and `each` */
    size_t misses;  /* how often its fault hit no member */
    size_t op;      /* `ctl` steps: index of the request in journal.ops; SIZE_MAX: none */
    /* How the command or the member of the step has ended, and its stdout or stderr. */
    int exit_code;
    const char *output;
    const char *errors; /* the stderr of its command line; NULL: it has none */
    bool was_ended;     /* another step has stopped or killed the member that it watches */
    /* A file that its command has reported as written, but that is not durable; NULL: none. */
    const char *unsynced;
    size_t files_synced; /* number of such files that are */
    bool endless;        /* true if the command still ran at the end, as `watch` does */
    const struct call_client *client; /* of its command */
    const struct step_expect *expect; /* the step's, with its placeholders filled in */
    size_t checks;                    /* how many of its firings were checked */
    size_t failures;                  /* how many of those were commands that failed */
    size_t unmet;                     /* how many were not as expected, even if exempt */
    int64_t met_ns;                   /* when the last one that was as expected has fired, */
    const char *met_got;              /* and its `got` */
    bool is_left_over;                /* it has failed because the timeline ended */
    bool checked;
    bool met;
    const char *got;
    const char *got_log; /* the lines of a member's log that `got` quotes; NULL: none */
    struct call_hit call;
    /* What the writer of recorded runs (export_scenario.c) needs to know of a drawn step. */
    struct cue cue;
    size_t follows; /* index of the membership change that this one waited for; SIZE_MAX: none */
    size_t leader;  /* index of the leader when the step fired; SIZE_MAX: none */
};

#endif
