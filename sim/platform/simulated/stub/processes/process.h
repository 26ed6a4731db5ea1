/* The processes of a program, and their address spaces.
 *
 * Each address space is a real process. All of them share the stub's variables, so there is one
 * table of threads, one of open files, and one scheduler. Only one real process runs at a time: it
 * wakes another one when a thread of that has its turn, because only there the thread's memory can
 * be reached. Only an application has more than one process. */
#ifndef STUB_PROCESS_H
#define STUB_PROCESS_H

#include <sys/resource.h>

#include "stub.h"

#define SIGNALS            64
#define QUEUED_SIGNALS_MAX 4096
#define ALARMS_MAX         32
#define INTERVAL_TIMERS    3  /* the first alarms: those of setitimer */
#define NAME_BYTES         16 /* of a thread, with its NUL */

struct space {
    uint32_t id;
    uint32_t futex; /* 0: the entry is free; see address_spaces.c */
    uint32_t users; /* processes; more than one only between vfork and exec */
    struct stub_running running;
    uint64_t thread_pointer; /* that the CPU has at present, where writing it is slow */
    /* The rest is zero before a program is loaded. */
    struct space_program {
        bool is_go;
        uint64_t heap_bytes;  /* after HEAP_AT */
        uint64_t maps_bytes;  /* after MAPS_AT */
        uint64_t low_bytes;   /* that MAP_LOW has taken */
        uint64_t stack_bytes; /* of the first thread; 0: STACK_BYTES */
        uint64_t huge_at;     /* the first contiguous part of Go's heap */
        uint64_t huge_end;
        /* Of a Go program: its first address, and where its instructions and its data end. */
        const uint8_t *code;
        const uint8_t *code_end;
        const uint8_t *end;
        const uint8_t *go_code; /* the instructions that are not those of C */
        const uint8_t *go_code_end;
        const uint8_t *next_detour; /* NULL: the program gets no detours */
        int barriers;               /* the commands of membarrier for which it has registered */
        bool has_stack_abi;         /* Go passes arguments on the stack, as its early versions do */
        bool has_replaced_ticks;
        bool have_traps_ended;
    } program;
};

/* As rt_sigaction takes it. */
struct action {
    uint64_t handler;
    uint64_t flags;
    uint64_t restorer;
    uint64_t blocked;
};

/* Where a signal comes from, as in siginfo_t. */
struct origin {
    int code;
    uint32_t sender;
    int64_t status; /* of SIGCHLD; or the value of a timer */
};

/* See alarms.c. */
struct alarm {
    int64_t due_ns; /* CPU time if `clock` is negative, otherwise monotonic; 0: it is not set */
    int64_t interval_ns;
    int64_t value;
    uint64_t expirations; /* that its last signal stands for, or that a timerfd has not given */
    int signal;           /* 0: it sends none */
    int clock;
    uint32_t thread; /* that gets the signal; 0: any */
    bool exists;     /* timer_create has made it */
    bool is_on_wall; /* it is set to a time of the wall clock */
};

struct descriptor {
    uint16_t file; /* its index plus 1; 0: the descriptor is not open */
    bool close_on_exec;
};

enum process_state {
    PROCESS_FREE,
    PROCESS_RUNS,
    PROCESS_ENDED /* its parent has not waited for it yet */
};

struct process {
    enum process_state state;
    uint32_t id;
    uint32_t group;
    uint32_t session;
    struct process *parent; /* NULL: that has ended, or this is the first process */
    struct space *space;
    uint32_t lender;  /* ID of the thread that waits after its vfork; 0: none */
    uint32_t creator; /* ID of the thread at whose end it gets `death_signal` */
    int death_signal;
    int exit_signal; /* for its parent; may be 0 */
    bool adopts_orphans;
    bool has_run_exec;
    bool is_stand_in;
    bool has_dialed;        /* another host, with TCP */
    bool printed_traceback; /* of Python; also if a child has, and has then failed */
    bool was_told_to_stop;  /* by the signal of the supervisor */
    bool stop_is_deferred;  /* that signal is still to come */
    uint32_t hung_up_group; /* of a session leader: the foreground group at a hangup; else 0 */
    int64_t start_ns;
    int64_t cpu_ns;
    int64_t children_cpu_ns;
    bool is_stopped;
    bool has_report;
    struct origin report; /* for wait: how it has ended, or that it was stopped or continued */
    uint64_t pending;     /* signals that all threads have blocked; signal n is bit n - 1 */
    struct alarm alarms[ALARMS_MAX];
    size_t alarms_end; /* none from here on is set */
    struct origin origins[SIGNALS + 1];
    /* A child gets copies of the rest. */
    struct process_heritage {
        uint32_t user;      /* on a machine that has users; elsewhere 0 */
        bool has_left_root; /* also as its real and its saved user */
        struct action actions[SIGNALS + 1];
        struct file *working_dir;  /* NULL: the first one */
        uint64_t proc_dir;         /* replaces it if it is in /proc (see proc_find); else 0 */
        uint32_t detached_session; /* whose controlling terminal it has given up; 0: none */
        int umask;
        uint32_t sandbox_user; /* as this user, it has the next group */
        uint32_t sandbox_group;
        uint8_t sandbox;
        bool keeps_capabilities;
        bool has_no_huge_pages;
        bool is_undumpable;
        bool gains_no_privileges;
        struct rlimit limits[RLIM_NLIMITS];
        uint32_t command_len;
        char command[PAGE];          /* the start of its arguments */
        char program[STUB_PATH_MAX]; /* the target of /proc/self/exe */
        char cgroup[512];            /* of its unit; "": it belongs to a login session */
    } heritage;
    uint32_t descriptors_end; /* none from here on is open */
    struct descriptor descriptors[STUB_FILES_MAX];
};

/* address_spaces.c */
extern struct space *space; /* the one that runs */
/* Makes a new real process die with the supervisor. It touches no variable of the stub. */
void spaces_tie_to_supervisor(void);
/* Called before any variable of the stub changes. */
void spaces_start(void);
/* Returns the name of the first real process in the real /proc. */
long spaces_proc_id(void);
/* Lets the real process of another space go on. Returns when this one runs again. */
void space_enter(struct space *other);
/* Has the real process of a space call a function, which must not wait. */
void space_visit(struct space *other, void (*errand)(void *data), void *data);
/* Returns a copy of the running space, without users. */
struct space *space_copy(void);
/* Gives a user of the running space an empty one instead, which then runs. */
void space_renew(void);
/* Takes one user from a space. It ends with the last one. */
void space_leave(struct space *left);
/* Parks all real processes. It returns when checkpoint_park does. */
void spaces_park(void);
/* Lets the copy of a parked process take its place. */
void space_set_copy(struct space *owner, int32_t real_id);

/* checkpoint.c. `index` is that of the space, and of its entry in real_ids. */
/* Carries out the supervisor's orders. Returns in each copy, and after STUB_ORDER_RESUME. */
void checkpoint_park(struct space *own, size_t index);
void checkpoint_await_parked(size_t index);
/* Closes a real descriptor, unless a parked process needs it. */
void checkpoint_close(long fd);
/* To be called at the start of each turn. */
void checkpoint_count_turn(void);

/* processes.c */
extern struct process processes[STUB_PROCESSES_MAX];
extern struct process *processes_end; /* all processes from here on are free */
/* Creates the first process and its thread, which becomes `current`. */
void processes_start(void);
/* True if process_clone supports these flags. */
bool process_can_clone(long flags);
/* Carries out a clone without CLONE_THREAD. */
long process_clone(long flags, long stack, uint32_t *parent_id, uint32_t *child_id);
/* `code` is the exit status, or minus a signal. This may free `current`. */
void process_end(struct process *process, int code);
/* Sends STUB_DETACHED if a hook's first process has exited, and no other one holds its output. */
void processes_report_detachment(void);
/* Stops all of its threads by this signal, or continues them with SIGCONT. */
void process_set_stopped(struct process *process, int signal);
/* True if no process of the group has a parent in another group of the same session. */
bool process_group_is_orphaned(uint32_t group);
/* Sends the signals of PR_SET_PDEATHSIG to the children of a thread that has ended. */
void processes_lose_creator(uint32_t thread);
/* An ID of 0 stands for the calling process. Returns NULL if there is none. */
struct process *process_find(int id);
long process_parent_id(const struct process *process);
/* Lets the parent go on that has lent the process its memory by vfork. */
void process_release_lender(struct process *process);
/* True if a `pid` of kill or wait4 stands for the process. */
bool process_matches(const struct process *process, int pid);
long processes_call(long number, const long *args);

/* crashes.c: called when `current` has faulted, and before a process ends. */
void crash_note_fault(int signal);
void crash_note_end(const struct process *process, int code);
/* Called when `current` has written so many bytes of these parts to stdout or stderr. */
void crash_note_output(const struct iovec *parts, size_t len);

/* process_events.c: these report nothing without stub_start.reports_processes. */
void process_events_fork(const struct process *child);
void process_events_exec(const struct process *process);
void process_events_redirect(const struct process *process);
void process_events_exit(const struct process *process, int code);
void process_events_hang_up(int id);
/* Opens STUB_TASK. */
long process_events_open_task(int flags);

/* exec.c */
/* Loads SHARED->start.program into the running space, and lets `current` begin it. */
void exec_begin(void);
long exec_call(long number, const long *args);

/* stand_in.c */
/* Returns true if `current` becomes a stand-in instead of running SHARED->start.program. */
bool stand_in_begin(void);
/* Sets up the next call of `current`, or lets it wait or exit. */
void stand_in_continue(void);
/* Returns false if the signal also has its usual effect. */
bool stand_in_takes_signal(const struct process *process, int signal);
void stand_in_end(const struct process *process);
/* Returns the path of a file that the member has open under this descriptor of its stand-in, from
 * STAND_IN_FD_FIRST on; NULL: there is none. */
#define STAND_IN_FD_FIRST 32
const char *stand_in_file(const struct process *process, long fd);
/* True if the running member has locked the file, with flock or else with fcntl. */
bool stand_in_has_lock(uint64_t inode, bool by_flock);
/* Writes /proc/PID/environ of a stand-in, and returns its length. */
size_t stand_in_write_variables(char *out, const struct process *process);
void stand_in_receive(const struct stub_message *message);
/* Gives the stand-in a socket for a listener of its etcd, which ss and lsof then list. */
void stand_in_mirror_port(const struct stub_message *message);

/* descriptors.c */
void descriptors_inherit(struct process *child, const struct process *parent);
/* Like file_of, for any process. */
struct file *file_in(const struct process *process, long fd);
/* Closes all descriptors, or only those with FD_CLOEXEC. */
void descriptors_close(struct process *process, bool all);

/* Sends SIGIO for the files with O_ASYNC that have got input. */
void descriptors_signal(void);

/* terminal_jobs.c */
/* Sends the signals that terminals have caused since the last call. */
void terminals_signal(void);
void terminals_note_exit(struct process *process);
/* Sets the device and the foreground group of its controlling terminal, as /proc shows them. */
void terminals_describe(const struct process *process, long *device, long *foreground);

/* locks.c: ends the locks that a process, or the open file itself, has on the file. */
void locks_drop(const void *owner, struct file *file);

/* limits.c */
void limits_start(struct process *first);
/* Carries out prlimit. */
long limits_exchange(int id, uint32_t resource, const struct rlimit *new, struct rlimit *old);
/* Sends the signals of RLIMIT_CPU, which may end the process. */
void limits_check_cpu(struct process *process);
int64_t limits_file_bytes(void);
/* True if RLIMIT_AS and RLIMIT_DATA allow a mapping that replaces what is at `at`; with 0, nothing.
 * Data is private and writable. */
bool limits_allow_memory(uint64_t at, uint64_t len, bool is_data);

/* settings.c */
void usage_put(struct rusage *usage, int64_t cpu_ns);
long settings_call(long number, const long *args);

/* mappings.c: the mappings that are shared, or that keep a file open. */
struct mapping {
    const struct space *owner;
    uint64_t at;
    uint64_t len;
    uint64_t offset;
    uint64_t object;   /* equal for all mappings of the same shared memory; 0: it is private */
    struct file *file; /* may be NULL */
    int prot;          /* as the program has set it */
    bool is_read_only; /* mprotect cannot change that */
};
/* Returns a new value for `object`, which is no ID of a space. */
uint64_t mapping_new_object(void);
/* Adds a mapping to the running space, with a reference to its file. */
void mapping_add(struct mapping mapping);
/* Returns the lowest mapping of the running space that overlaps the range; NULL: none does. */
const struct mapping *mapping_find(uint64_t at, uint64_t len);
/* Forgets the mappings and the fork advice of a range. */
void mappings_remove(const struct space *owner, uint64_t at, uint64_t len);
/* Forgets only the mappings. */
void mappings_cut(const struct space *owner, uint64_t at, uint64_t len);
/* Notes an mprotect in the running space. */
void mappings_protect(uint64_t at, uint64_t len, int prot);
void mappings_inherit(const struct space *child);
bool mappings_are_shared(const struct space *owner);
/* Iterates over the space's shared memory without a file, from *next = 0 until NULL. What several
 * spaces map in the same way is returned for only one of them. */
const struct mapping *mapping_next_anonymous(const struct space *owner, size_t *next);

/* fork_advice.c */
/* Carries out MADV_DONTFORK, MADV_WIPEONFORK and their opposites in the running space. */
long fork_advice_give(uint64_t at, uint64_t len, int advice);
void fork_advice_remove(const struct space *owner, uint64_t at, uint64_t len);
/* Notes an mremap in the running space. */
void fork_advice_move(uint64_t at, uint64_t len, uint64_t to, uint64_t new_len);
/* Unmaps and wipes the memory of a new copy of the running space, as the program has advised. */
void fork_advice_follow(struct space *child);

/* stopping.c */
/* Ends the run if a hook or probe asks for a process of its container's command; -1: for all. */
void process_require_visible(long id);
/* Linux gives init only the signals that it handles or waits for. */
bool signal_spares_init(const struct process *process, int signal);
/* Passes on a signal of the supervisor, or STOP_MAIN_SIGNAL. From now on, the program is over only
 * when all its processes have exited. */
void stopping_signal(int signal);
bool stopping_has_begun(void);
/* Sends the deferred SIGTERM to the processes whose parent has exited. */
void stopping_continue(void);
/* Notes that a process gets a signal, which may be SIGTERM that its parent passes on. */
void stopping_note_signal(struct process *process, int signal);

#endif
