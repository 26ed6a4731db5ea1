/* Internals of the supervisor. Its code runs in turns of the node, where the tripwire forbids the
 * real machine: real system calls stand between turn_enter(NULL) and turn_leave. */
#ifndef NATIVE_IMPL_H
#define NATIVE_IMPL_H

#include <sys/types.h>

#include "base/array.h"
#include "base/list.h"
#include "base/map.h"
#include "base/url.h"
#include "filesystem/filesystem.h"
#include "native/channel.h"
#include "stub/protocol.h"

#define REPORT_GO_VERSION "build it with an older Go, and report what `go version -m` prints for it"

struct native_program {
    struct mem *mem;
    struct native_options options;
    struct user_files *user_files;      /* NULL: it is one program, and no application */
    ARRAY(struct stub_program *) files; /* that its processes have run, by their numbers */
    char **inputs;
    size_t input_count;
    size_t input_cap;
    uint64_t connections; /* number of connections so far */
    bool machine_failed;
};

/* The real process in which a stub starts. Its ID is that of the group of all that it makes. */
struct child {
    pid_t pid; /* 0: there is none */
    struct stub_shared *shared;
    int shared_fd;    /* open only between child_prepare and child_spawn; else 0 */
    int core;         /* the processor to which it is bound; -1: none */
    uint64_t reaped;  /* number of real processes that have exited and were waited for */
    int signal;       /* by which it has ended without being killed here */
    struct list link; /* in children_all(), while it has shared memory */
    /* NULL unless the processes are copies from a checkpoint, which another process reaps. That
     * reads here whether they were killed on purpose. */
    bool *is_released;
};

/* The supervisor of one process. It lies in the node's memory, env->mem, which is freed as a whole
 * when the process ends. */
struct native {
    struct env *env;
    struct node *node;
    struct native_program *program;
    struct child child;
    struct env_timer timer;
    struct env_timer wall_timer;
    int64_t rested_ns;  /* no message starts a turn before this time */
    struct buf inbox;   /* messages for the next turn */
    struct buf line[3]; /* the unfinished line of each enum env_output */
    struct buf input;   /* standard input that the program has not read */
    struct map sockets; /* the connections, by the IDs of their sockets */
    struct map listeners;
    struct list connections;
    uint64_t fault_changes; /* net_fault_changes at the last turn */
    ARRAY(char *) names;    /* of hosts, for which addresses.c has made up addresses */
    native_reader *reader;  /* see native_open_pipes; NULL: none */
    void *reader_data;
    bool keeps_input_open;
    bool used_localhost;
    struct url localhost;      /* see native_forward_localhost; port 0: none */
    uint64_t variable_address; /* see native_set_variable; 0: none */
    uint64_t variable_value;
    struct user_files *user_files; /* those of the program, or of its root directory */
    const char *directory;         /* the first working directory in a root; NULL: it has none */
    const char *hosts_text;        /* see native_set_resolver */
    const char *resolver_text;
    struct native_installation *installation; /* NULL: none */
    const char *server_path;                  /* see native_expect_server; NULL: none */
    struct files *files;
    struct node_traps *traps; /* NULL: the run has no failpoints */
    struct turn_log *log;     /* that it writes or follows; NULL: none */
    size_t refusal_count;     /* of the stub's refusals that have been noted */
    struct lack last_lack;
    bool is_after_lack; /* it has used no other path and no socket since it has asked for that */
    bool was_slowed;    /* options.slowed has been called */
};

static inline bool native_is_application(const struct native *native)
{
    return native->program->user_files != NULL;
}

/* image.S: the stub's program file. It is empty in a build without QUORATE_NATIVE. */
extern const uint8_t stub_image[], stub_image_end[];

/* child.c. These functions make real system calls. */
enum turn_result {
    TURN_RETURNED,
    TURN_STUCK, /* the stub's clock has stood still for too much CPU time */
    TURN_DIED   /* something outside of the simulation has ended the process */
};
/* child_prepare creates the shared memory, and child_spawn the process, whose first turn then runs.
 * Both return 0 or a value of errno. */
int child_prepare(struct child *child);
int child_spawn(struct child *child);
void child_resume(struct child *child);
/* Waits for the end of the turn. */
enum turn_result child_await(struct child *child, int64_t stuck_ns);
/* Kills the processes and frees the memory, as far as they exist. */
void child_end(struct child *child);
/* Ends `to`, and gives it the processes and the memory of `from`. */
void child_move(struct child *to, struct child *from);
struct list *children_all(void);

/* turn_log.c. Except for the last three, these functions make real system calls. */
/* To be called when the start of the stub has been described. It may replace native->child. */
void turn_log_begin(struct native *native);
/* To be called when the inputs of a turn are set. Returns true if the log has supplied the outputs.
 * Otherwise the stub has to run, and turn_log_end_turn follows. */
bool turn_log_begin_turn(struct native *native);
void turn_log_end_turn(struct native *native);
void turn_log_drop(struct native *native);
/* One of these has to precede each access to the process between its turns: the first if it only
 * reads, the second if it may write. */
void turn_log_require_process(const struct native *native);
void turn_log_note_change(struct native *native);
bool turn_log_is_written(struct child *child);

/* process_events.c: takes STUB_PROCESS_EVENT, and the messages about a stand-in. */
struct native;
void process_events_receive(struct native *native, const struct stub_message *message);

/* checkpoint_files.c. A checkpoint has to restore the files in memory that processes map. */
struct saved_files {
    struct mem *mem;
    ARRAY(struct saved_file) list;
    uint64_t bytes;
};
/* Saves those that a process has open, and marks all its descriptors in `is_open` unless that is
 * NULL. Returns false if they are too large or too many, or a disk has spilled into a file. */
bool saved_files_add(struct saved_files *files, pid_t pid, bool is_open[STUB_CHECKPOINT_FDS]);
bool saved_files_restore(const struct saved_files *files);
void saved_files_close(const struct saved_files *files);
/* Returns one more than the highest descriptor of a process; -1 after an error. */
int process_descriptors_end(pid_t pid);
/* False if the process has memory that a fork would lack, or that cannot be restored. */
bool process_memory_can_fork(pid_t pid);

/* core.c */
/* Called before each turn of a stub. */
void core_share(struct child *child);
/* Lets the supervisor run on all of its processors again. */
void core_release(void);
/* Called after each turn, for native_may_show_core. */
void core_note_turn(const struct child *child);

/* refusals.c */
void refusals_add(struct native *native, const struct stub_refusal *refusal, const char *name);
/* Returns NULL unless the program is an application. */
struct lacks *native_lacks(const struct native *native);
/* A deliberate request also explains an exit without a message that follows at once. */
void refusals_note_request(struct native *native, const struct lack *lack, bool is_deliberate);
void refusals_note_exec(struct native *native, const char *path);
/* To be called before the message is carried out. */
void refusals_note_message(struct native *native, const struct stub_message *message);
void refusals_note_line(struct native *native, struct slice line);
void refusals_note_exit(struct native *native, int code);
/* Adds those that the stub has noted since the last call. */
void refusals_collect(struct native *native);

/* program.c */
/* Returns the description of an ELF file; NULL if the stub cannot load it. `disk_path` is empty,
 * unless the file is the copy of one on a simulated disk. It becomes the `name`. */
const struct stub_program *program_file(struct native_program *program, const char *path,
                                        const char *disk_path);
/* Returns the path by which the user knows such a file. */
const char *program_title(const struct stub_program *file);
/* Returns the file of a process; one with an empty path if there is none. */
const struct stub_program *program_running(const struct native_program *program,
                                           const struct stub_running *running);
void program_note_input(struct native_program *program, struct slice path);
void program_add_call_name(int64_t number, struct buf *out);
/* Appends why the stub has ended without an exit of the program, or has not returned. */
void program_explain(const struct native_program *program, const struct child *child,
                     enum turn_result result, struct buf *out);

/* exec.c */
struct exec {
    const struct stub_program *program;
    const char *name;   /* NULL: that of `program` */
    const char *linker; /* the real path of the dynamic linker; NULL: it was not looked for */
    char missing[320]; /* names the interpreter or dynamic linker that cannot be run, or is empty */
    /* For a script: the arguments that replace the first one. Each ends in NUL. */
    struct buf words;
    uint32_t word_count;
    uint32_t user; /* who executes it */
    uint32_t sandbox;
    bool is_server; /* as in struct stub_program */
};
/* Finds the first program of an application as execvp would. Returns 0 or a negative errno. */
int exec_find_first(struct native *native, struct exec *exec);
void exec_describe(const struct exec *exec, struct stub_program *program);
void exec_answer(struct native *native, const struct stub_message *request);

/* stand_in.c */
/* True if the program, which was found at `path`, is etcd and needs a stand-in. */
bool stand_in_recognises(const struct native *native, const char *path,
                         const struct stub_program *program);
/* Receives STUB_SERVER_EXEC and STUB_SERVER_SIGNAL. */
void stand_in_report(struct native *native, const struct stub_message *message);
/* Returns the member that runs on the machine of this program; NULL: none does. */
const struct native *stand_in_member(const struct native *native);
/* Renews stub_shared.server_files, if a process of this program stands in for a member. */
void stand_in_list_files(struct native *native);

/* Tells the stand-in of a member that this has opened or closed a listener. */
void stand_in_note_port(const struct native *member, uint32_t address, uint16_t port, bool listens);

/* failpoints.c */
/* To be called before the stub loads a program. */
void failpoints_load(struct native *native, const struct stub_program *file);
/* Returns true if the thread that has sent the message is held. It needs native->traps. */
bool failpoints_take(struct native *native, const struct stub_message *message);
/* To be called when the process ends, while its shared memory exists. */
void failpoints_drop(struct native *native);

/* printing.c */
void printing_add(struct native *native, enum env_output to, struct slice text);
/* Ends the lines that the program has left unfinished at its exit. */
void printing_end(struct native *native);

/* reports.c: receives STUB_REPORT, STUB_ENDED, STUB_CHILD_FAILED, STUB_DETACHED and
 * STUB_INPUT_MISSED. */
void reports_receive(struct native *native, const struct stub_message *message);

/* sockets.c */
/* Adapts the send buffers to the faults of links. To be called before each turn. */
void sockets_note_faults(struct native *native);
/* Tells the tap which clients have ended, once the outbox has closed their connections. */
void sockets_note_ended_clients(struct native *native);
void sockets_receive(struct native *native, const struct stub_message *message);
/* Tells the tap that all connections have ended. */
void sockets_drop(struct native *native);

/* datagrams.c */
void datagrams_start(struct native *native);
void datagrams_send(struct native *native, const struct stub_message *message);
/* Receives STUB_UDP_CLAIM and STUB_UDP_RELEASE. */
void datagrams_change_port(struct native *native, const struct stub_message *message);
void datagrams_drop(struct native *native);

/* addresses.c. The program sees only IPv4 addresses, while hosts also have names. */
/* Returns false if the name is no IPv4 address. */
bool address_parse(const char *name, uint32_t *number);
/* Returns the number for a name or address of the simulated network. */
uint32_t address_number(struct native *native, const char *name);
/* Writes the name or address that a number of the program stands for. */
void address_name(struct native *native, uint32_t number, char name[ENV_ADDRESS_MAX]);
/* Returns the address of the program's pod; NULL: it has that of its machine. */
const char *address_of_pod(const struct native *native);
void address_text(uint32_t number, char *text, size_t size);
/* Changes the `args` of STUB_CONNECT if native_forward_localhost applies to them. */
void address_forward(struct native *native, int64_t *args);
/* To be called when the program begins to listen. */
void address_note_listener(struct native *native, uint32_t number, uint16_t port);

/* name_server.c. Queries and answers are messages of DNS without the length that TCP adds. */
/* Returns how long the answer takes. */
int64_t name_server_delay_ns(struct native *native, struct slice query);
void name_server_answer(struct native *native, struct slice query, struct buf *answer);

/* turns.c */
/* Ends the node with a fault unless `error`, a value of errno, is 0. */
void native_require_start(struct native *native, int error);
/* The end of each turn of the node: carries out what is due, and sets the timer. */
void native_advance(void *data);
/* Appends a message with zeroed `args` for the stub, which gets a turn soon. The caller fills in
 * these and the payload before it posts another one. */
struct stub_message *native_post(struct native *native, uint32_t kind, size_t len);
/* Posts the answer for the thread that has sent a request. */
struct stub_message *native_answer(struct native *native, uint32_t thread, int64_t result,
                                   size_t len);

/* The file system. */
/* Called in the first turn, before the stub starts. */
void native_files_start(struct native *native);
struct filesystem *native_filesystem(const struct native *native);
/* Receives a message of a kind from STUB_FILES on, which is valid until the function returns. */
void native_files_receive(struct native *native, const struct stub_message *message);
/* Has the stub end and returns true if the real machine has refused something to its files. */
bool native_files_post_trouble(struct native *native);
/* Tells an application's stub, before its turn, for which mapped pages a full disk has no blocks.
 */
void native_files_post_holes(struct native *native);
/* Called outside of turns when the process has ended, to release what is not in env->mem. */
void native_files_drop(struct native *native);

#endif
