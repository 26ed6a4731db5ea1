/* Where the programs of a run execute: machines, their processes, links and disks.
 *
 * This is the only way by which a run acts. It knows neither steps nor the journal. Callers use the
 * addresses of the scenario; a platform that has other ones translates them, in arguments and in
 * output. Timers of the run are events of `engine`, whose clock the platform advances. Callbacks
 * come from platform_advance, or from the call that ends a process. ops.h has what a platform
 * implements. */
#ifndef PLATFORM_PLATFORM_H
#define PLATFORM_PLATFORM_H

#include "base/array.h"
#include "base/list.h"
#include "engine/engine.h"
#include "env/env.h"
#include "env/observer.h"
#include "fault/fault.h"
#include "fault/kernel_refusals.h"
#include "rafthttp/message_log.h"

struct dns_record;
struct stand_in;
struct program_watch;
struct target;
struct image; /* the saved contents of a disk */

/* A host with an address, a disk, clocks and power. It lives as long as its platform. */
struct machine {
    struct platform *platform;
    const char *name;
    const char *address;
    size_t index; /* in platform.machines */
};

enum task_state {
    TASK_NEW,
    TASK_RUNNING, /* also while it is paused */
    TASK_EXITED,
    TASK_KILLED, /* by SIGNAL_KILL, a trap or a power failure */
    TASK_ABORTED /* by a fault of the program, such as a failed assertion */
};

/* A step that an external program has sent to TASK_CONTROL. It is reported again and again, until
 * `status` is set. */
struct task_question {
    struct slice text;
    size_t ticket; /* 0 at first, and then what the receiver has set */
    int status;    /* of HTTP */
    struct buf *response;
};

/* An attempt of an external program to connect, which has failed or is slow. */
struct task_dial {
    int64_t since_ns;
    const char *why; /* a clause that lives for ever */
    bool has_failed;
    bool is_for_request; /* the program had a request, which it would have sent without TLS */
};

/* A gRPC client backs off from a failed attempt to connect until it connects or exits. */
enum task_backoff {
    BACKOFF_BEGINS,
    BACKOFF_CONNECTS,
    BACKOFF_EXITS
};

/* The end of a connection from an external program to a member. */
struct task_connection_end {
    const void *connection; /* as in the events of its calls */
    int64_t broken_ns;      /* when the member or the network ended it; 0: the program closes it */
    bool is_impaired;       /* by a fault of its links */
    bool may_be_grpc;
};

/* What an external program tells the run beside its output. */
struct task_report {
    enum task_report_kind {
        /* `text` was written to TASK_ASSERTIONS or TASK_HISTORY. It may end inside of a line, so
         * `number` tells apart the writers that have the file open. It is empty when the file is
         * opened. */
        REPORT_ASSERTIONS,
        REPORT_HISTORY,
        /* One of its processes has crashed with the signal `number`. The first line of `text` is
         * the function or file that has faulted, or empty; the second has the place in words. */
        REPORT_CRASH,
        /* A child process has exited with the error code `number` before SIGNAL_STOP. */
        REPORT_CHILD_FAILED,
        REPORT_BACKGROUND_FAILED, /* the same for a daemon, or a command that was started with `&`
                                   */
        REPORT_CHILD_LEFT,        /* the first process has exited with 0, and a child still ran */
        REPORT_REQUEST,           /* it has sent bytes to the member whose address is `text` */
        REPORT_UNREACHED, /* it has waited for a connection to that member, as `dial` says */
        REPORT_BACKOFF,   /* `number` is an enum task_backoff */
        REPORT_QUESTION,
        REPORT_CONNECTIONS,    /* the number of its open ones to members has changed by `number` */
        REPORT_CONNECTION_END, /* to the member whose address is `text`, as `end` says */
        /* One of its processes has ended after SIGNAL_STOP, and a shell may hide how. `number` is
         * the exit code, or minus a signal. */
        REPORT_STOPPED,
        /* Likewise for a shell and for etcdctl, in the order of child/roles.h. */
        REPORT_SHELL_STOPPED,
        REPORT_CLIENT_STOPPED
    } kind;
    int number;
    struct slice text;
    const struct task_dial *dial;
    const struct task_connection_end *end;
    struct task_question *question;
    bool printed_traceback; /* of Python, by the process that has failed or its failed child */
};

/* A place for one process at a time. It lives as long as its platform. */
struct task {
    struct machine *machine;
    const char *name;
    uint32_t number; /* from 1; the `node` of its trace lines */
    bool hidden;     /* the platform runs it for itself; its trace lines would be noise */
    bool external;   /* of the newest start */
    enum task_state state;
    int exit_code; /* of the last process; minus the signal's number if one ended it */
    /* Of a store's server: where it has crashed, or why its driver calls it halted; or NULL. */
    const char *exit_reason;
    const char *fault;      /* TASK_ABORTED: the kind of fault in a word */
    const char *fault_text; /* and its description */
    uint64_t connections;   /* that its external programs have opened to members */
    int64_t traffic_ns; /* when they last exchanged bytes with one, in the simulator; 0: never */
    bool reached_other_host; /* they have tried to talk to a host that is no member; likewise */
    bool used_localhost;     /* they have reached a member through task_start.localhost */
    uint16_t plaintext_port; /* a member's client port that they have used without TLS; 0: none */
    /* The callbacks of the newest start. */
    void (*printed)(struct task *task, struct slice text, void *data);
    void (*logged)(struct task *task, struct slice text, void *data);
    void (*slowed)(struct task *task, void *data);
    void (*reported)(struct task *task, const struct task_report *report, void *data);
    void (*ended)(struct task *task, void *data);
    void *data;
};

/* In the value of QUORATE_DIR: the writable directory of an external program on its machine. */
#define TASK_OWN_DIR "/data"
/* The values of ANTITHESIS_SDK_LOCAL_OUTPUT and QUORATE_HISTORY. */
#define TASK_ASSERTIONS "/dev/quorate-assertions"
#define TASK_HISTORY    "/dev/quorate-history"
/* The value of QUORATE_CONTROL, in the simulator. */
#define TASK_CONTROL "http://127.0.0.53:61379"

/* Where a simulated etcd member finds the flags of task_start.args. */
enum flag_source {
    FLAGS_IN_ARGUMENTS,
    FLAGS_IN_VARIABLES,
    FLAGS_IN_FILE
};

struct task_start {
    const struct env_program *program; /* a client; NULL: the server under test */
    bool external; /* instead the program args[0] of this machine, which is searched in PATH */
    /* In the simulator, the directory of the real machine that an external program has as its `/`,
     * and the working directory in it (NULL: `/`). NULL: the program sees the user's files. */
    const char *root;
    const char *directory;
    const struct target *server; /* which unmodified server; NULL: the first */
    /* Instead a tool of such a server, by its path. It works on the files of the machine. */
    const char *tool;
    const char *const *args; /* args[0] is the name of the program */
    size_t arg_count;
    const struct env_var *vars;
    size_t var_count;
    enum flag_source flag_source;
    bool has_default_logger; /* etcd does not get --logger=zap */
    /* A simulated etcd member gets these arguments as they are, and starts in `directory`. They end
     * with NULL. `args` then only tell the platform their meaning, as --NAME=VALUE. May be NULL. */
    const char *const *exact_args;
    struct slice input;
    bool keeps_input_open; /* in the simulator, an external program reads no end after `input` */
    /* In the simulator, the URL to which an external program's connections to localhost:2379 lead,
     * unless it listens there. NULL: none. */
    const char *localhost;
    /* In the simulator, starts a member when an external program executes etcd. May be NULL. */
    struct stand_in *stand_in;
    /* Makes a server a member: receives its events, and its errors are logged to stderr. In the
     * simulator, that of an external program receives the gRPC calls on its connections. */
    struct observer *observer;
    /* In the simulator, receives the calls of an external program without an `observer`:
     * those to members, by gRPC or the JSON API, without the Auth service and tokens. May be NULL.
     */
    struct observer *listener;
    /* Of a polled member: the number of its cluster epoch, which the caller keeps up to date.
     * Indexes of logs are compared only within an epoch. */
    const size_t *epoch;
    /* With platform.reads_messages: receives each Raft message that the member sends or receives,
     * before the events that follow from it. */
    void (*message)(struct observer *observer, const struct etcd_message *message, bool sent);
    /* Likewise each completed fsync, and the beginning and end of each stream on which the member
     * sends its responses to another one. */
    void (*synced)(struct observer *observer);
    void (*stream)(struct observer *observer, member_id_t to, bool open);
    /* In the simulator, receives the JSON of /members that a poll of the member has read, after the
     * events of that poll. May be NULL. */
    void (*listed)(struct observer *observer, struct slice members);
    /* Receives each write to stdout, which task_output then need not keep; of an external program
     * each line of stdout and stderr, without its newline. May be NULL. */
    void (*printed)(struct task *task, struct slice text, void *data);
    /* Receives each line or write of an unmodified member's log. May be NULL. */
    void (*logged)(struct task *task, struct slice text, void *data);
    /* The simulator has begun to slow an external program that never sleeps. May be NULL. */
    void (*slowed)(struct task *task, void *data);
    void (*reported)(struct task *task, const struct task_report *report, void *data); /* or NULL */
    void (*ended)(struct task *task, void *data); /* may be NULL */
    void *data;
};

struct platform_counter {
    const char *name;
    uint64_t value;
};

/* A time in which a process had to wait for a processor. */
struct starvation {
    int64_t from_ns;
    int64_t to_ns;
    int64_t waited_ns;
    const char *who;
};

/* The paths of the files with which a program uses TLS. */
struct tls_files {
    const char *authorities;
    const char *certificate;
    const char *key;
};

/* Callers only read the fields, except for `client_files`, `watch` and `call_filter`. */
struct platform {
    const struct platform_ops *driver;
    struct mem *mem;
    struct engine *engine;
    /* True: members report every event, so that Raft's rules can be checked. False: the platform
     * polls them, and reports changes as OBS_BOOT, OBS_ROLE, OBS_COMMIT, OBS_APPLY, OBS_CONFIG and
     * OBS_PUBLISHED. */
    bool reports_all_events;
    /* True: the messages between polled members are read, so OBS_ROLE, OBS_VOTE and the OBS_COMMIT
     * of leaders come at their exact times. It turns false at a connection that cannot be read. */
    bool reads_messages;
    ARRAY(const char *) unread_connections; /* a sentence for each, with the reason */
    struct message_log messages;            /* those that were read while a trace was written */
    int64_t latency_max_ns;                 /* of a message without faults */
    int64_t sync_max_ns;
    int64_t wall_start_ns; /* what a wall clock without faults shows at the engine's time 0 */
    /* how late an answer or a polled change may be seen without starvation; 0: exactly */
    int64_t slack_ns;
    ARRAY(struct starvation) starved;
    uint64_t overload_drops; /* packets that the switch has lost without a fault; after
                                platform_finish */
    /* What has ended the run without being a fault of the server; NULL: nothing. It is an error of
     * the real machine, or with a trouble_kind ("stuck", "unsupported") a limit of the simulator.
     */
    const char *trouble;
    const char *trouble_kind;
    bool is_driver_trouble;              /* the driver of a store has broken its protocol */
    struct driver_record *driver_record; /* NULL: the run has no such driver */
    bool is_process_trouble;     /* the simulator cannot execute what a running process does */
    bool is_application_trouble; /* an external program has met the limit, and no member */
    struct kernel_refusals refusals;
    /* ssh has sent text to this host from an input that another process read afterwards; NULL: that
     * has not happened. */
    const char *host_of_missed_input;
    /* With these, applications use TLS, and on real processes all clients; NULL: none does. */
    struct tls_files client_files;
    struct program_watch *watch;     /* NULL: none */
    struct call_filter *call_filter; /* of connections that begin later; NULL: none */
    ARRAY(struct machine *) machines;
    ARRAY(struct task *) tasks;
    const struct task *aborted; /* the first task that was aborted; NULL: none */
    uint64_t *probe_hits;       /* how often each PROBE was reached: probe_count() numbers */
    ARRAY(struct platform_counter) counters; /* valid after platform_finish */
};

/* Lets time pass and runs the engine's events, like engine_run. */
enum engine_end platform_advance(struct platform *platform, int64_t until_ns, uint64_t count);
/* Releases processes and disks without callbacks. Names and output can still be read. */
void platform_finish(struct platform *platform);
void platform_free(struct platform *platform);
/* Appends the URLs that processes really use for a list of the scenario's URLs. */
void platform_real_url(struct platform *platform, const char *url, struct buf *out);
/* Appends a line CHECKSUM NAME for each file of the real machine that external programs have used
 * in the simulator. These are inputs of the run. */
void platform_checksums(const struct platform *platform, struct buf *out);
/* Creates or replaces, at once, a small file that programs of the machine can read (NULL: those of
 * all clients), and returns its path. It is not on the machine's disk. The bytes are copied.
 * With `is_update` programs see that the file is new, by its mtime, its inode and inotify. */
const char *platform_give_file(struct platform *platform, struct machine *machine, const char *name,
                               struct slice bytes, bool is_update);
void platform_set_dns(struct platform *platform, const struct dns_record *record);
/* Returns the address that the name server has for a name now; without a record the name itself,
 * and NULL for a record without an address. */
const char *platform_resolve(const struct platform *platform, const char *name);

/* Machines --------------------------------------------------------------------------------------*/

/* Adds a machine that is switched on. Name and address must be unique. */
struct machine *machine_new(struct platform *platform, const char *name, const char *address);
/* Returns the machine with this name or first address; NULL: none. */
struct machine *machine_find(const struct platform *platform, const char *name);
void machine_add_address(struct machine *machine, const char *address);
/* Without power, processes end at once and unsynced writes may be lost. */
void machine_power(struct machine *machine, bool on);

enum clock_change {
    CLOCK_DRIFT,    /* both clocks run faster by `amount` ppm */
    CLOCK_FORWARD,  /* both clocks jump forward by `amount` ns */
    CLOCK_WALL_JUMP /* the wall clock jumps by `amount` ns */
};
void machine_change_clock(struct machine *machine, enum clock_change change, int64_t amount);

#define CPU_NORMAL INT64_C(-1)
/* Keeps processes busy for up to busy_ns after each turn. CPU_NORMAL ends this. */
void machine_slow_cpu(struct machine *machine, int64_t busy_ns);

/* Processes -------------------------------------------------------------------------------------*/

enum task_signal {
    SIGNAL_STOP, /* SIGTERM */
    /* SIGTERM for the main process of an application. A later SIGNAL_STOP goes to the others. */
    SIGNAL_STOP_MAIN,
    SIGNAL_KILL, /* `ended` is called before task_signal returns */
    SIGNAL_PAUSE,
    SIGNAL_RESUME
};

/* Adds a task, whose name must be unique. */
struct task *task_new(struct machine *machine, const char *name);
/* Starts a process; the texts are copied. Returns false if one runs or there is no power. */
bool task_start(struct task *task, const struct task_start *start);
/* Returns on how many sockets its processes listen. Only in the simulator. */
size_t task_listener_count(const struct task *task);
/* Does nothing if no process runs. */
void task_signal(struct task *task, enum task_signal signal);
/* Kills the process when it reaches the PROBE for the n-th time, or with NULL at its n-th call into
 * its env. n = 0 cancels this. */
void task_trap(struct task *task, const char *probe, uint64_t n);
/* Likewise at its n-th sync of a file whose path contains `file` (NULL: any). */
void task_trap_sync(struct task *task, const char *file, uint64_t n);
/* Returns what the newest process has printed. Valid until the platform advances. */
struct slice task_output(const struct task *task, enum env_output from);
/* Appends the stacks of the process; false: they cannot be had. Only platform_finish may follow. */
bool task_stacks(struct task *task, struct buf *out);
/* Has external programs that are still trying to connect report REPORT_UNREACHED for the time so
 * far, and not again. Their listeners also learn which calls are paused. */
void platform_report_dials(struct platform *platform);
/* Has an external program report REPORT_CONNECTION_END for the broken connections that it has not
 * closed. The run is not influenced. */
void task_report_broken_connections(struct task *task);
/* Appends a line for each waiting goroutine of a Go process: its functions from the innermost on,
 * each followed by a tab. The run is not influenced. Returns false if they cannot be read. */
bool task_goroutines(struct task *task, struct buf *out);

/* Links, each in one direction ------------------------------------------------------------------*/

enum link_quality {
    LINK_IS_OPEN,  /* both machines have power, and bytes pass */
    LINK_IS_PLAIN, /* no fault is in force */
    /* A connection that `from` has opened is still silent after a fault that has ended, and TCP
     * will resume or reset it. Only the simulator tells. */
    LINK_IS_RECOVERING
};

/* Adds a time between low_ns and high_ns to each message. This is no fault, and never heals. */
void machine_link_distance(struct machine *from, struct machine *to, int64_t low_ns,
                           int64_t high_ns);
void machine_link_fault(struct machine *from, struct machine *to, const char *label,
                        const struct net_fault *fault);
/* Ends the faults with this label; NULL: all. Returns false if there was none. */
bool platform_heal_links(struct platform *platform, const char *label);
/* Breaks all connections between two machines. */
void machine_link_reset(struct machine *a, struct machine *b);
bool machine_link_is(const struct machine *from, const struct machine *to,
                     enum link_quality quality);

/* Disks -----------------------------------------------------------------------------------------*/

enum disk_quality {
    DISK_IS_WORKING, /* it is not stalled, and not all writes or syncs fail */
    DISK_IS_HONEST,  /* no data depends on a false sync */
    DISK_IS_SOUND,   /* honest, without damage, and without a fault that damages data silently */
    DISK_IS_WELL     /* sound, without any fault, and not full */
};

struct disk_totals {
    uint64_t requests;
    uint64_t failures;          /* requests that failed or read wrong bytes */
    uint64_t misreads;          /* those of them that have read wrong bytes */
    uint64_t failed_removals;   /* those of them that were to remove a file */
    uint64_t refusals;          /* further requests that failed because the disk was full */
    uint64_t losses;            /* durable changes that are lost or damaged for good */
    uint64_t failed_pages;      /* pages of failed fsyncs that only the page cache has now */
    uint64_t failed_pages_lost; /* those that a power failure has dropped */
    uint64_t names_lost;        /* changes of directories that a power failure has undone */
};

#define DISK_ALL_FAULTS 0
/* Begins a fault and returns its number; 0: there are no bytes to corrupt. */
uint32_t machine_disk_fault(struct machine *machine, const struct disk_fault *fault);
/* Ends the fault with this number if it is still in force, or DISK_ALL_FAULTS. */
void machine_disk_heal(struct machine *machine, uint32_t number);
/* True if the fault is in force and has met no request yet; false if the platform cannot tell. */
bool machine_disk_fault_is_idle(const struct machine *machine, uint32_t number);
bool machine_disk_is(const struct machine *machine, enum disk_quality quality);
struct disk_totals machine_disk_totals(const struct machine *machine);
/* True if a fault has ever changed bytes of this file, or has lost a write to it after its sync. */
bool machine_disk_has_damaged(const struct machine *machine, const char *path);
/* True if a power failure has dropped or torn the first write to this file. */
bool machine_disk_lost_first_write(const struct machine *machine, const char *path);
/* True if this file has had only one write, and a full disk or a crash has cut that short. */
bool machine_disk_cut_only_write(const struct machine *machine, const char *path);
/* True if the file has no unsynced byte before offset `len`, even if its name is not durable. Only
 * in the simulator. */
bool machine_disk_has_synced(const struct machine *machine, const char *path, uint64_t len);
/* True if a power failure now would keep these bytes. Only in the simulator. */
bool machine_disk_keeps(const struct machine *machine, const char *path, uint64_t offset,
                        uint64_t len);
/* Copies the bytes that a process would read now, and returns their number; 0 also without such a
 * file. Only in the simulator. */
size_t machine_disk_read(const struct machine *machine, const char *path, uint64_t offset,
                         uint8_t *into, size_t len);
/* Visits the file at this path, or each file below the directory. `durable` is true if a power
 * failure now would keep all of it. Only in the simulator. */
void machine_disk_visit(const struct machine *machine, const char *path,
                        void (*visit)(void *data, const char *name, bool durable), void *data);
/* Returns the inode number of a file, which is higher for a file that was created later; 0: there
 * is no such file. Only in the simulator. */
uint64_t machine_disk_inode(const struct machine *machine, const char *path);
/* Appends the path from the root without symbolic links, dots or a first slash, which the functions
 * above need. The file need not exist. Only in the simulator. */
void machine_disk_resolve(const struct machine *machine, const char *path, struct buf *out);
/* Receives a piece of a file. The first has the offset 0, the last is empty and at the size, and
 * what lies between two pieces is zeros. Returns 0 or a negative errno. */
typedef int file_visitor(void *data, const char *path, uint64_t offset, struct slice bytes);
/* Visits the regular files below TASK_OWN_DIR, by their paths in it. Returns the first error. */
int machine_read_own_files(struct machine *machine, file_visitor *visit, void *data);
/* The same for any directory of the machine. Only in the simulator. */
int machine_read_files(struct machine *machine, const char *directory, file_visitor *visit,
                       void *data);
/* Lets the next power failure keep the data of false syncs. */
void machine_disk_spare(struct machine *machine);
/* Lets the next power failure pick any outcome that Linux allows. Only for unmodified programs in
 * the simulator; otherwise it does nothing. */
void machine_disk_randomize(struct machine *machine);
/* Makes all writes durable, as a real kernel does after a while. */
void machine_disk_flush(struct machine *machine);
/* Creates or replaces a durable file in the working directory. Only in the simulator. */
void machine_disk_put(struct machine *machine, const char *name, struct slice bytes);
/* Undoes all changes to files outside of these directories, and creates those that are missing. No
 * process may be running. Only in the simulator. */
void machine_disk_keep_only(struct machine *machine, const char *const *directories, size_t count);
/* Saves the files of the machine. The caller frees the image before the platform. */
struct image *machine_disk_save(struct machine *machine);
/* Replaces the files by those of the image; NULL: by none. No process may be running. */
void machine_disk_load(struct machine *machine, const struct image *image);
void platform_free_image(struct platform *platform, struct image *image);

#endif
