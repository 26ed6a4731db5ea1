/* What a step of a scenario does: a command, a start or stop of members, or a fault. */
#ifndef SCENARIO_ACTION_H
#define SCENARIO_ACTION_H

#include <stddef.h>
#include <stdint.h>

#include "base/mem.h"
#include "fault/failpoint.h"
#include "fault/fault.h"
#include "scenario/app_call.h"
#include "scenario/calls.h"
#include "scenario/effect.h"
#include "scenario/runbook.h"
#include "scenario/tls.h"
#include "scenario/value.h"

/* A server of a service in DNS. */
struct dns_server {
    const char *host;
    uint16_t port;
};

/* A change of a name in DNS: it gets an address, the servers of a service, or nothing. */
struct dns_record {
    /* the name in DNS; NULL: the change sets `delay_ns`, the time that the name server needs */
    const char *name;
    struct position at;
    const char *address; /* new address of the name; NULL: the name has none */
    struct dns_server *servers;
    size_t server_count;
    int64_t delay_ns;
};

struct dns_list {
    struct dns_record *items;
    size_t count;
};

/* A new kind goes to the end, where the build fails until it has its rows. */
enum action_kind {
    ACTION_WAIT, /* the step does nothing but wait for its trigger */
    ACTION_CTL,
    ACTION_START,
    ACTION_STOP,
    ACTION_CRASH,
    ACTION_POWER_OFF,
    ACTION_PAUSE,
    ACTION_PARTITION,
    ACTION_HEAL,
    ACTION_LINK,
    ACTION_EXIT, /* waits until a member exits by itself, at most expect.within_ns */
    ACTION_SAVE_DIR,
    ACTION_DISK,
    ACTION_DNS,
    ACTION_DISCOVERY, /* the discovery service crashes */
    ACTION_CLOCK,
    ACTION_CPU,
    ACTION_TRAP, /* a member crashes at a place in the code */
    ACTION_TLS,
    /* At a failpoint: one thread is held, the process crashes, or the power fails. */
    ACTION_HOLD,
    ACTION_CRASH_AT,
    ACTION_POWER_OFF_AT,
    ACTION_BACKUP,
    ACTION_RUNBOOK, /* waits for a command of the runbook, and may hit it */
    ACTION_CALL,    /* waits for a call of an application, and hits it */
    ACTION_UPGRADE, /* of a chart */
    ACTION_CTL_VIA  /* limits the commands of the steps above it to the members of `ctl.via` */
};
#define ACTION_KINDS (ACTION_CTL_VIA + 1)

enum partition_kind {
    PARTITION_GROUPS,
    PARTITION_ISOLATE, /* separates each member of groups[0] from all other members */
    PARTITION_ONE_WAY, /* blocks links from groups[0] to groups[1]; with link.both, also back */
    PARTITION_BRIDGE,  /* groups[0] reaches all; the others are split into two halves */
    PARTITION_RING     /* each member of groups[0] reaches only its two neighbours in file order */
};

/* What happens to the links from groups[0] to groups[1]. */
struct link_action {
    bool both;      /* the fault also affects the links from groups[1] to groups[0] */
    bool reset_now; /* breaks the connections once, when the step fires */
    /* The fault affects the links between these members and the clients of `load` instead, in both
     * directions. In `nemesis`: some faults do. */
    bool clients;
    struct net_fault fault;
};

struct disk_fault_spec {
    bool present;
    struct position at;
    struct disk_fault fault;
};

struct disk_action {
    struct disk_fault_spec *specs; /* see disk_action_faults; NULL: none is present */
    bool wipe;
    bool clone;
    size_t clone_of;
};

/* Returns the faults that the step begins; the index is enum disk_fault_kind. */
const struct disk_fault_spec *disk_action_faults(const struct disk_action *disk);
/* Returns one of them, to be filled in. Few steps have any, so the first call allocates them. */
struct disk_fault_spec *disk_action_edit(struct disk_action *disk, enum disk_fault_kind kind,
                                         struct mem *mem);

struct clock_action {
    /* The offset of the wall clock and the drift of both clocks last until the fault ends. */
    bool has_offset;
    bool has_drift;
    int64_t offset_ns;
    int32_t drift_ppm;
    int64_t jump_ns;    /* the wall clock jumps once, in either direction */
    int64_t forward_ns; /* both clocks jump forward once */
};

/* The kinds of parts that an argument of a command consists of. All but PART_TEXT get their value
 * when the step fires. */
enum part_kind {
    PART_TEXT,
    PART_ID,       /* ${MEMBER.id}: the member's ID, in hexadecimal as printed by `member list` */
    PART_FOLLOWER, /* for `transfer`: the ID of WHO_FOLLOWER */
    PART_PEER,     /* ${MEMBER.peer}: the member's peer URL */
    PART_CLIENT,   /* ${MEMBER.client}: the member's client URL */
    PART_REVISION  /* for `compact`: the newest revision of a running member, minus `back` */
};

struct word_part {
    enum part_kind kind;
    const char *text;
    size_t member;
    int64_t back;
    struct position at;
};

struct word {
    struct word_part *parts;
    size_t count;
};

enum result_field {
    RESULT_LEASE,
    RESULT_REVISION,
    RESULT_VALUE,
    RESULT_OUTPUT,
    RESULT_FIELDS
};

/* A placeholder for what an earlier step has returned. It stands in the words or the input of a
 * command as it was written. */
struct result_use {
    const char *text;   /* such as "${grant.lease}" */
    const char *packed; /* what stands for it in the script of `calls`; else NULL */
    size_t step;
    enum result_field field;
};

struct ctl_action {
    struct word *words;
    size_t word_count;
    const struct ctl_line *line; /* the words, parsed (scenario/command.h); NULL: there are none */
    const char *text;            /* the command as it stands in the file, for output */
    struct who_list via; /* members to which quoratectl connects; empty: all running members */
    /* name of the machine on which quoratectl runs, which may be that of a member; NULL: the
     * default machine */
    const char *host;
    const char *input; /* the standard input of quoratectl; NULL: empty */
    int minor;         /* it can only succeed with etcdctl 3.MINOR or later; 0: no limit */
    bool as_root;      /* the command logs in as root if authentication may be enabled */
    /* `calls`: the input of the client of load/script.h, which runs instead of quoratectl; or NULL
     */
    const char *script;
    struct call_item *calls; /* the same, as they are written */
    size_t call_count;
    struct result_use *uses;
    size_t use_count;
    bool names_program; /* the step has `program` */
};

/* The commands for which an unmodified server's own tool runs in the place of quoratectl. */
enum tool_command {
    TOOL_NONE,
    TOOL_RESTORE, /* snapshot restore */
    TOOL_DEFRAG,  /* defrag --data-dir; only on etcd */
    TOOL_STATUS,  /* snapshot status with `program`; this one and all further ones only on etcd */
    TOOL_BACKUP,
    TOOL_HASHKV,
    TOOL_MIGRATE,
    TOOL_DOWNGRADE
};

enum tool_command scenario_tool_command(const struct ctl_action *ctl);

/* The name by which a scenario means the server of --on. */
#define PROGRAM_FIRST "first"

enum start_dir {
    DIR_OWN,
    DIR_EMPTY,
    DIR_MEMBER, /* the member starts with a copy of another member's disk */
    /* the member starts with a copy of the disk of a machine on which a step ran a command */
    DIR_HOST,
    DIR_SAVED,  /* the member starts with the disk contents that a `save-dir` step has saved */
    DIR_FOREIGN /* the member starts with the data directory of a member of another cluster */
};

enum restart_kind {
    RESTART_NONE,
    RESTART_TOGETHER,
    RESTART_ROLLING
};

/* How the members of a stop, crash or power failure are started again by the same step. */
struct restart_action {
    enum restart_kind kind;
    int64_t down_ns;
    int64_t pause_ns; /* from the time when a member has joined until the next one goes down */
};

struct action {
    enum action_kind kind;
    struct position at;
    struct ctl_action ctl;
    /* the affected members, for start, stop, crash, power-off, pause, disk, clock and cpu */
    struct who_list who;
    enum start_dir dir;
    size_t dir_of; /* index of the member (DIR_MEMBER) or of the step (DIR_HOST, DIR_SAVED) */
    struct restart_action restart;
    struct flag_list flags; /* start, restart: flags that override those of the member */
    /* start, restart: the server that the members run from now on; ctl: the one whose tool is used.
     * It is PROGRAM_FIRST or a name of --program. NULL: unchanged; for ctl the first. */
    const char *program;
    const char *data; /* start: new path of the data directory; NULL: unchanged */
    /* start: new address on which the member listens for other members; NULL: unchanged */
    const char *address;
    const char
        *peer_url; /* start: the URL that the member takes for its own; NULL: the right one */
    struct dns_list dns;
    struct link_action link;
    struct disk_action disk;
    struct clock_action clock;
    struct tls_action tls;
    struct failpoint failpoint;
    const char *backup_path;
    struct runbook_action runbook;
    struct call_action call;
    /* trap: the member crashes at its n-th call into the environment; 0: when it passes the probe
     */
    uint64_t crash_call;
    const char *crash_probe;
    /* trap: instead at its n-th sync of a file whose path contains `crash_file` (NULL: any) */
    uint64_t crash_sync;
    const char *crash_file;
    int64_t cpu_slow_ns; /* cpu: how long a process is busy after each turn, at most */
    enum partition_kind partition;
    struct who_list *groups;
    size_t group_count;
    bool keep_clients;
    bool has_random_outcome; /* power-off: `unsynced: random` */
    bool heal_all;
    size_t heal_step;
};

static inline bool action_has_failpoint(const struct action *a)
{
    return a->kind == ACTION_HOLD || a->kind == ACTION_CRASH_AT || a->kind == ACTION_POWER_OFF_AT;
}

/* True if the action takes effect only when its failpoint or call comes. */
static inline bool action_is_armed_first(const struct action *a)
{
    return action_has_failpoint(a) || a->kind == ACTION_CALL;
}

enum action_end {
    ENDS_AT_ONCE,   /* there is nothing to undo */
    ENDS_AFTER_FOR, /* a step's `for` undoes it */
    ENDS_BY_HEAL    /* so does `heal` */
};

/* What waits for a narrow link may need any time. */
#define ACTION_ENDLESS_LAG_NS (INT64_MAX / 4)

/* What holds for all actions of a kind (action_table.c). */
struct action_row {
    const char *key;     /* in scenarios, and the kind of its faults in results */
    const char *failure; /* its name in the fingerprint step/NAME; NULL: the key */
    enum action_end end;
    bool draws;       /* true if its random draws depend on the name of its step */
    unsigned effects; /* a set of enum effect */
    /* For kinds in which the details of an action matter; otherwise NULL. */
    bool (*lasts)(const struct action *a); /* false: this one ends at once */
    unsigned (*further_effects)(const struct action *a);
    int64_t (*lag_ns)(const struct action *a);
};

extern const struct action_row action_rows[];

enum action_end action_end_of(const struct action *a);
/* True if it only resets the connections that are open when it begins. */
bool action_only_resets(const struct action *a);
unsigned action_effects(const struct action *a);
/* Returns for how long after its end the action can still delay a message. */
int64_t action_lag_ns(const struct action *a);
const char *action_failure_name(const struct action *a);
bool action_names_instances(const struct action *a);
/* These three are about the ends of a network fault: the sides of its arrow, or its groups. */
bool action_has_end(const struct action *a, enum who_kind kind);
bool action_names_clients(const struct action *a);
/* True if the words do not tell which members it hits. */
bool action_has_roles_as_ends(const struct action *a);
/* True if the action hits only instances of applications, or their links. */
bool action_spares_members(const struct action *a);

#endif
