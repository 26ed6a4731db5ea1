/* The memory that the supervisor (native) shares with the stub of one process, and their messages.
 *
 * Only one side runs at a time, so nothing needs a lock. In a turn the supervisor fills the inbox
 * and sets the time; the stub reads the inbox, runs the program's threads, and leaves messages in
 * the outbox. Its clock may then be ahead of the host's, and the supervisor carries out the outbox
 * when the host's clock has caught up. The two sides map this memory at different addresses, so it
 * holds no pointers. */
#ifndef STUB_PROTOCOL_H
#define STUB_PROTOCOL_H

#include <stddef.h>
#include <stdint.h>

#include "stub/failpoints.h"

#define STUB_SHARED_FD     3 /* the descriptor of the shared memory when the stub starts */
#define STUB_NEVER         (INT64_MAX / 2)
#define STUB_PAYLOAD_MAX   (4 << 20) /* bytes that one system call may send, or get in one answer */
#define STUB_MAIL_BYTES    (16 << 20) /* size of the inbox and of the outbox */
#define STUB_FILES_MAX     16384      /* descriptors of a process, and open files of all */
#define STUB_PROCESSES_MAX 256
#define STUB_POINTS_MAX    16
#define STUB_REFUSALS_MAX  32 /* of each kind */
#define STUB_CPU_READS_MAX 256
#define STUB_PATH_MAX      4096
#define STUB_TEXT_MAX      (2 << 20) /* bytes of all arguments and environment variables */
/* Bytes of a connection that the stub holds unread, and that it may write ahead of STUB_CREDIT. */
#define STUB_SOCKET_BYTES (256 << 10)
/* An application that has run this much longer than it has slept is slowed by this factor. */
#define STUB_BUSY_NS  INT64_C(250000000)
#define STUB_SLOWDOWN 50
/* 127.0.0.53. The supervisor answers connections to this address and port from the simulated DNS.
 */
#define STUB_NAME_SERVER 0x7f000035
#define STUB_NAME_PORT   53

/* A socket's ID modulo STUB_FILES_MAX is unique among the open sockets of a process. Addresses are
 * IPv4, as numbers. Errors are negative values of errno. */
enum stub_kind {
    /* From the stub. The comments list `args`. */
    STUB_PRINT,  /* 1 for stdout or 2 for stderr; the payload is the text */
    STUB_STDIN,  /* the most bytes to read, and their place, which the answer with them repeats */
    STUB_HELD,   /* number of the hold, and the counter of its failpoint */
    STUB_INPUT,  /* the payload is the path of a file of the real machine that was opened */
    STUB_BIND,   /* 0, port; is answered with 0, or with an error if the port is in TIME_WAIT */
    STUB_LISTEN, /* socket, address, port; is answered with 0 or an error, and the socket */
    /* socket, address, port, own port, own address, nanoseconds until it fails */
    STUB_CONNECT,
    STUB_ACCEPT, /* new socket (0: resets the connection), listener, serial of a STUB_INCOMING */
    STUB_WRITE,  /* socket; the payload is the bytes */
    STUB_READ,   /* socket, number of bytes that the program has read */
    STUB_UNACKNOWLEDGED, /* socket; is answered with the number of such bytes */
    STUB_SHUTDOWN,       /* socket; it sends no more bytes */
    STUB_CLOSE,          /* socket */
    /* socket, seconds before the first keep-alive probe (0: none), and between two, number of
     * probes, TCP_USER_TIMEOUT, whether a close resets the connection */
    STUB_TCP_OPTIONS,
    /* In both directions: address and port of the sender, those of the receiver, and whether this
     * only reports that the sender's port is closed; the payload is the bytes. */
    STUB_DATAGRAM,
    /* A directory and a path as in stub/files.h. The answer is a struct stub_program. For a script,
     * the arguments follow that replace the first one, and the result is their number. */
    STUB_EXEC,
    STUB_REPORT, /* 0 for STUB_ASSERTIONS or 1 for STUB_HISTORY, index of the open file; the bytes
                  */
    /* The code of a process that has ended, as for STUB_EXITED. After a crash the payload is a
     * struct stub_crash. Without one, the process has got STUB_SIGNAL, and its role follows the
     * code: see child/roles.h. */
    STUB_ENDED,
    /* A child process has exited with an error before STUB_SIGNAL: its code, 1 if it ran in the
     * background, and 1 if it has printed a Python traceback. With the code 0, the first process
     * has exited and left a child running. */
    STUB_CHILD_FAILED,
    /* The exit code of a hook's first process. Others still run, but have closed its output. */
    STUB_DETACHED,
    /* A process reads an input from which ssh has taken text. The payload is the host of that ssh.
     */
    STUB_INPUT_MISSED,
    /* The lengths of a label, a client's random and a secret of TLS, which are the payload. */
    STUB_SECRET,
    /* With shares_sockets, for each UDP socket: its port, or 0 for an ephemeral one. A claim is
     * answered with the port or an error. */
    STUB_UDP_CLAIM,
    STUB_UDP_RELEASE,
    /* From the supervisor. */
    STUB_ANSWER,    /* for `thread`: the result, and whatever else the request defines */
    STUB_TYPED,     /* with has_open_input: the payload is further standard input */
    STUB_RELEASE,   /* number of a hold */
    STUB_SIGNAL,    /* number of the signal, for all processes */
    STUB_WALL_JUMP, /* only begins a turn, in which the stub finds a new wall_offset_ns */
    STUB_INCOMING,  /* listener, address and port of the peer, serial */
    STUB_OPENED,    /* socket */
    STUB_DATA,      /* socket; the payload is the bytes */
    STUB_CREDIT,    /* socket, by how many bytes the room in its buffer grows or shrinks */
    STUB_EOF,       /* socket */
    STUB_FAILED,    /* socket, error */
    /* About a process that stands in for etcd, whose ID is the first argument. From the stub: */
    /* number of arguments, working directory, number of the program, whether the log is wanted,
     * user; the payload is the path with its NUL, and then as stub_start.text */
    STUB_SERVER_EXEC,
    STUB_SERVER_SIGNAL, /* SIGTERM, SIGKILL, SIGSTOP or SIGCONT */
    /* From the supervisor: */
    STUB_SERVER_LOG,  /* the payload is for its stderr */
    STUB_SERVER_EXIT, /* the code, as for STUB_EXITED */
    STUB_SERVER_PORT, /* 0, address, port, and 1 if etcd listens there now or else 0 */
    /* With reports_processes, from the stub: a kind of child/process_events.h, and its number; for
     * PROCESS_BRANCHES that of the open file. The payload is the text. */
    STUB_PROCESS_EVENT,
    STUB_HANG_UP, /* from the supervisor: the ID of a process that gets SIGHUP */
    /* This and all higher numbers are about files, in both directions. */
    STUB_FILES = 64
};

struct stub_message {
    uint32_t kind;
    uint32_t thread;  /* ID of the thread that waits for the answer; 0: none does */
    uint32_t process; /* from the stub: ID of the process that ran */
    uint64_t len;     /* of the payload */
    int64_t args[6];
    uint8_t payload[];
};

/* Returns the bytes that a message takes in a mailbox. */
static inline size_t stub_message_size(size_t len)
{
    return sizeof(struct stub_message) + ((len + 7) & ~(size_t)7);
}

enum stub_state {
    STUB_RUNS,
    STUB_EXITED,       /* `code` is the exit status, or minus the signal that ended the program */
    STUB_MISSING,      /* the program needs the system call `code`, or its variant `why` */
    STUB_SPINS,        /* a thread waits at `place` in a loop that no other thread ends */
    STUB_LACKS_POINTS, /* the running program has got fewer than its `points_needed` */
    STUB_BROKEN        /* the stub cannot go on: see `why`, and `code` if that is an error */
};

/* Where an ELF file has instructions that read from the real processor (symbols_find_cpu_reads). */
struct stub_cpu_reads {
    uint32_t count;
    uint32_t offsets[STUB_CPU_READS_MAX];
};

/* An ELF file to load. */
struct stub_program {
    char path[STUB_PATH_MAX];   /* on the real machine */
    char name[STUB_PATH_MAX];   /* the path that an application sees */
    char linker[STUB_PATH_MAX]; /* its dynamic linker on the real machine; empty: as it names it */
    uint32_t number;            /* by which the supervisor knows it */
    /* Entries of Go functions at which a thread can lose its turn, as addresses of the ELF file. */
    uint64_t points[STUB_POINTS_MAX];
    uint32_t point_count;
    uint32_t points_needed; /* with fewer that work, the program must not run */
    bool is_go;
    bool is_server; /* a process that would run it as a server becomes a stand-in */
    bool is_etcdctl;
    uint64_t go_code; /* where the functions of its table begin and end, as addresses of the file */
    uint64_t go_code_end;
    uint64_t go_ticks;   /* address of runtime.cputicks in the ELF file; 0: none */
    uint64_t go_key_log; /* likewise of the function that gets the secrets of TLS */
    struct stub_cpu_reads cpu_reads;
};

/* The real process that has the turn. */
struct stub_running {
    int32_t real_id;
    uint32_t program; /* its number */
    uint64_t base;    /* what was added to the addresses of the ELF file */
};

/* As in struct kernel_refusals. */
enum stub_refusal_kind {
    STUB_REFUSED_CALL,
    STUB_REFUSED_FEATURE,
    STUB_REFUSED_PROBE,
    STUB_REFUSAL_KINDS
};

#define STUB_FURTHER_CALLS (-1) /* as `call`: the list of this kind is incomplete */

/* How the variant begins if a script has looked for a file of /proc that tells about the member. */
#define STUB_OF_SERVER "/of etcd:"

struct stub_refusal {
    enum stub_refusal_kind kind;
    int32_t call;
    int32_t error;   /* the errno with which it has failed; 0: not known */
    bool only_tests; /* whether a file exists */
    /* Such as "for IPv6", or the path of a missing file. Empty: the whole call is missing. */
    char variant[64];
};

/* Files of applications whose bytes go to the supervisor, and not to the disk. */
#define STUB_ASSERTIONS "/dev/quorate-assertions"
#define STUB_TASK       "/dev/quorate-task"
#define STUB_HISTORY    "/dev/quorate-history"

struct stub_crash {
    struct stub_running running;
    uint64_t place;       /* of the instruction */
    bool is_fault;        /* false: the process has sent the signal to itself */
    uint64_t link;        /* the return address, if a register holds it; otherwise 0 */
    uint64_t stack[1024]; /* the words from the stack pointer on */
    char maps[128 << 10]; /* the text of /proc/self/maps */
};

/* What the supervisor sets before the stub starts. The stub uses `program` and the text again for
 * each exec. */
struct stub_start {
    /* With an empty path the stub only tests whether it can run here, and exits. */
    struct stub_program program;
    bool is_application; /* it may start processes, and reads the user's files */
    bool has_users;      /* it starts with the next two IDs; otherwise it has the only user */
    uint32_t user;
    uint32_t group;
    bool has_sudo; /* so any process can become root */
    bool is_init;  /* the first process has the ID 1 */
    /* It runs in a chart's container: as its command, or without `is_init` as a hook or probe. */
    bool is_in_pod;
    bool lacks_setuid; /* the capability, even as root */
    bool lacks_setgid;
    uint32_t further_group; /* of all its processes; 0: none */
    /* A variable of the first program that gets another value: its address in the ELF file, or 0.
     */
    uint64_t variable_address;
    uint64_t variable_value;
    /* NAME=VALUE of a variable that etcdctl does not get beside --endpoints; or empty. */
    char default_endpoints[STUB_PATH_MAX];
    bool allows_ptrace; /* to the children of the supervisor */
    bool reports_processes;
    bool has_open_input; /* standard input is a pipe that never ends */
    bool shares_sockets; /* its UDP and Unix sockets reach those of other nodes on its host */
    int32_t supervisor;  /* its process ID */
    int64_t clock_ns;
    uint32_t arg_count;
    uint32_t var_count;
    uint32_t text_len;
    char
        text[STUB_TEXT_MAX]; /* the arguments, then NAME=VALUE of each variable; each ends in NUL */
    uint32_t address;        /* of the host */
    char host_name[64];
    uint64_t schedule_key; /* keys of the stub's two random streams */
    uint64_t bytes_key;
    uint64_t boot_key; /* for the ID of the host's present boot */
    bool has_xfs;      /* false: the disk has ext4 */
    bool real_cpuid;   /* true: acts as on a machine that cannot trap reads of the CPU */
};

/* What the supervisor asks of a real process that is parked at a checkpoint (stub/checkpoint.c). */
enum stub_order {
    STUB_ORDER_DONE,
    STUB_ORDER_PARK,    /* the process saves its shared memory, and waits for orders */
    STUB_ORDER_RESTORE, /* that memory */
    STUB_ORDER_FORK,
    STUB_ORDER_RESUME /* the process drops what it has saved, and continues itself */
};

#define STUB_CHECKPOINT_FDS 1024

struct stub_checkpoint {
    bool is_wanted; /* the stub parks its processes instead of taking this turn */
    bool has_failed;
    bool has_short_forks; /* many end so soon that they write only a small part of the heap */
    uint32_t orders[STUB_PROCESSES_MAX + 1]; /* futexes, in the order of real_ids */
    /* Forks share the real descriptors of the parked processes. They must not close these, and the
     * others below fd_end are closed after each fork. */
    bool keeps_fd[STUB_CHECKPOINT_FDS];
    int32_t fd_end;
};

/* A file on the disk that the member has open, for which a process of this program stands in. */
#define STUB_SERVER_FILES_MAX 16
struct stub_server_file {
    uint64_t inode; /* as in STUB_INODE */
    char path[504];
};

struct stub_shared {
    /* The host's monotonic clock as the program sees it. Calls and reads of the clock move it. */
    int64_t clock_ns;
    int64_t slice_end_ns;   /* a read of the clock at or after this time enters the scheduler */
    int64_t wall_offset_ns; /* of the host; the supervisor sets it for each turn */
    uint64_t entry;         /* the address by which code in the program's memory enters the stub */
    /* Set by the supervisor for each turn. */
    int64_t horizon_ns; /* the turn ends when the clock would pass it; the stub may lower it */
    uint64_t salt;      /* of the random streams, see engine_diverge */
    uint64_t inbox_len;
    /* A futex: 1 while the stub runs, 0 while the supervisor does. */
    uint32_t turn;
    /* Set by the stub. */
    enum stub_state state;
    int64_t code;
    int64_t wake_ns; /* when the process needs its next turn without a message; or STUB_NEVER */
    int64_t sent_ns; /* the clock at the last message in the outbox */
    uint64_t outbox_len;
    uint64_t hash;       /* of all calls of the program so far, with their results and bytes */
    bool was_slowed;     /* see STUB_BUSY_NS */
    bool generates_code; /* it has made memory executable that it can have written */
    /* The first calls that have failed although Linux can grant them, without repetitions. */
    uint32_t refusal_count;
    struct stub_refusal refusals[STUB_REFUSAL_KINDS * STUB_REFUSALS_MAX];
    /* The IDs of processes that have sent STUB_CONNECT, and have ended since the supervisor last
     * looked. They are no messages, because those end a turn sooner and so change the trace. */
    uint32_t ended_client_count;
    uint32_t ended_clients[STUB_PROCESSES_MAX];
    int32_t ended_client_codes[STUB_PROCESSES_MAX]; /* as for STUB_EXITED */
    struct stub_running running;
    int32_t real_ids[STUB_PROCESSES_MAX + 1]; /* of all real processes; 0: none */
    uint64_t real_exits;                      /* number of those that were told to exit */
    /* Where the running thread was last seen: at a missing call, or computing without any call. */
    uint64_t place;
    char why[128];
    /* The supervisor renews these whenever a process executes a program. */
    uint32_t server_file_count;
    struct stub_server_file server_files[STUB_SERVER_FILES_MAX];
    struct stub_start start;
    alignas(4096) uint8_t inbox[STUB_MAIL_BYTES];
    uint8_t outbox[STUB_MAIL_BYTES];
    struct stub_failpoints failpoints;
    struct stub_checkpoint checkpoint;
};

#endif
