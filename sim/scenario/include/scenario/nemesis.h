/* The random faults that a scenario asks for (`nemesis`). */
#ifndef SCENARIO_NEMESIS_H
#define SCENARIO_NEMESIS_H

#include <stdint.h>

#include "fault/fault.h"
#include "scenario/action.h"
#include "scenario/step.h"
#include "scenario/value.h"

/* The kinds of faults that `nemesis` draws. Each has its own key. */
enum nemesis_kind {
    NEMESIS_CRASH,
    NEMESIS_POWER_OFF,
    NEMESIS_PAUSE,
    NEMESIS_PARTITION,
    NEMESIS_LINK,
    NEMESIS_DISK,
    NEMESIS_MEMBERSHIP,
    NEMESIS_CLOCK,
    NEMESIS_CPU,
    NEMESIS_COMMANDS,
    NEMESIS_RECOVERY,
    NEMESIS_KINDS
};

/* Values of `kinds` of `crash`: how a member crashes. */
enum nemesis_crash {
    CRASH_ONCE,
    CRASH_LOOP, /* the member crashes again soon after each start */
    CRASH_CALL, /* the member crashes at one of its next calls into the environment */
    CRASH_PROBE /* the member crashes at a probe that a member has passed before */
};

/* Values of `kinds` of `partition`, in addition to enum partition_kind. */
enum nemesis_cut {
    CUT_FLAPPING = PARTITION_RING + 1, /* the same partition begins and ends several times */
    CUT_STAGGERED,                     /* a member loses one link after the other */
    CUT_HELD, /* the links of a member hold their bytes, and release them one after the other */
    CUT_BURST /* the leader is cut off, and gets several writes at once */
};

/* The variants that instances of applications can have, and those that need no other instance. */
#define CRASHES_OF_INSTANCES (1U << CRASH_ONCE | 1U << CRASH_LOOP)
#define CUTS_OF_INSTANCES    (~(1U << CUT_BURST))
#define CUTS_OF_CLIENTS                                                           \
    (1U << PARTITION_ISOLATE | 1U << PARTITION_GROUPS | 1U << PARTITION_ONE_WAY | \
     1U << CUT_FLAPPING)

/* Values of `kinds` of `membership`: random membership changes. */
enum nemesis_change {
    DRAW_ADD,         /* a voter is added and started within a second */
    DRAW_ADD_LEARNER, /* a learner is added and started within a second */
    DRAW_NEVER_START, /* a voter or learner is added, and its process never starts */
    DRAW_LATE_START,  /* a voter or learner is added and started after 3 to 15 seconds */
    DRAW_STALE_START, /* a member is added and started with a copy of another member's directory */
    /* a member is added and started with the directory of a member of another cluster */
    DRAW_FOREIGN_START,
    DRAW_EMPTY_START, /* a member restarts with an empty directory, and is replaced later */
    DRAW_OLD_START,   /* a member restarts with an older copy of its directory */
    DRAW_ADD_AGAIN,   /* a peer URL is added that the cluster has or has had */
    DRAW_PROMOTE,
    DRAW_REMOVE,
    DRAW_REMOVE_LEADER,
    DRAW_REMOVE_UNHEARD, /* a member is removed while it is cut off, so that it keeps running */
    DRAW_REMOVE_CUT,     /* the leader is removed, and cut off at the same time */
    DRAW_REPLACE,        /* a member is removed and a new one added, in random order */
    DRAW_TRANSFER,       /* leadership is transferred */
    DRAW_UPDATE,         /* a voter or learner gets its peer URL once more */
    DRAW_RACE,           /* two operators promote learners at the same time */
    DRAW_OTHER_URL,      /* a voter or learner gains or loses a second peer URL */
    DRAW_MOVE,           /* a member restarts at another address */
    DRAW_CHANGES,        /* the number of those that a scenario has by default */
    /* a voter is removed, returns on its machine as a learner, and is promoted much later */
    DRAW_REBUILD = DRAW_CHANGES
};

/* Values of `kinds` of `commands`: what an operator does beside membership changes. */
enum nemesis_command {
    DRAW_COMPACT,
    DRAW_DEFRAGMENT,
    DRAW_USERS,          /* a user or role is added, changed or deleted */
    DRAW_AUTHENTICATION, /* authentication is enabled, and disabled after `for` */
    DRAW_DISARM,         /* alarms are disarmed */
    DRAW_COMMANDS
};

/* Values of `kinds` of `recovery`: how an operator begins a new cluster after the loss of the old.
 */
enum nemesis_recovery {
    DRAW_FORCE,
    DRAW_RESTORE,
    DRAW_RESTORE_ALL /* every member keeps its address; a scenario has it only by name */
};

/* Values of `aim`: events of a member at which a fault that hits it is likely to find bugs. */
enum nemesis_aim {
    AIM_ELECTION, /* the member was elected */
    AIM_VOTE,     /* the member granted a vote */
    AIM_WRITE,    /* the member began to write entries to its log */
    AIM_COMMIT,   /* the member, as leader, committed entries */
    AIM_CHANGE,   /* the member applied a configuration */
    AIM_SNAPSHOT, /* the member took or installed a snapshot */
    AIM_CAMPAIGN, /* the member became a candidate */
    AIM_TRUNCATE, /* the member removed entries from its log */
    AIM_START,    /* the member has read its disk */
    AIM_READ,     /* the member answered a read */
    AIM_REQUEST,  /* the member accepted a write; each method is about as likely as the others */
    AIM_COMMAND,  /* the nemesis sent a command or a membership change; the member is the leader */
    AIM_OVERLAP,  /* the event of one long operation came right after that of another */
    AIM_ACK,      /* the member acknowledged new entries */
    AIM_PROMOTE, /* a member was the first to apply a promotion; the member is the former learner */
    AIM_RETURN,  /* the member's process was started, or it was reconnected to a quorum */
    AIM_REJOIN,  /* the member follows a leader, or leads, for the first time since it returned */
    AIM_APPLICATION, /* an application sent bytes to the member */
    AIMS
};

/* The random faults of one kind. */
struct nemesis_spec {
    struct position at;
    int64_t mean_ns;       /* mean time between two faults; 0: there are none */
    struct range duration; /* `for`: how long a fault lasts, in ns */
    /* Set of the variants that may be drawn. Bit i is enum nemesis_crash, enum partition_kind, enum
     * nemesis_cut, enum disk_fault_kind, enum nemesis_change, enum
     * nemesis_command or enum nemesis_recovery i. */
    uint32_t variants;
    bool names_variants;    /* with `kinds`; otherwise the platform decides which there are */
    bool spares_members;    /* `hits` names only applications */
    uint64_t instances;     /* the set of those that the faults may hit */
    uint32_t aims;          /* set of enum nemesis_aim; 0: faults hit at random times */
    uint32_t file_ops_ppm;  /* share of the faults that wait for a file operation of their victim */
    struct net_fault worst; /* `link`: the highest share and delay of each effect */
    bool resets;            /* `link`: a fault may break the connections when it begins */
    bool clients;           /* `link`: some faults affect clients instead of members */
    struct clock_action clock; /* `clock`: the largest value of each effect, in both directions */
    /* `cpu`: the longest time for which a process is busy after a turn */
    int64_t cpu_slow_ns;
};

/* Values of `kinds` of `walk`: how a member leaves the quorum. */
enum walk_exit {
    WALK_CRASH,
    WALK_POWER_OFF,
    WALK_ISOLATE,
    WALK_EXITS
};

/* `walk`: only a bare quorum runs, and gives way to one that overlaps with it, again and again. */
struct walk_spec {
    struct position at;
    bool present;
    struct range duration; /* `for`: how long a quorum serves */
    int64_t patience_ns;   /* how long it may take to form */
    uint32_t exits;        /* set of enum walk_exit */
    uint32_t file_ops_ppm; /* chance that a returning member fails at a file operation */
};

/* The keys of `nemesis` that apply to all kinds of faults. */
struct nemesis_plan {
    int64_t calm_ns;  /* the last part of the timeline, in which no fault begins */
    bool is_optional; /* a run needs none of the faults */
    bool subsets;     /* each seed uses only some kinds, variants and aims, at a pace of its own */
    struct nemesis_spec restart; /* kills of instances, before the other faults begin */
};

enum failpoint_kind {
    FAILPOINT_PAUSE,
    FAILPOINT_CRASH,
    FAILPOINT_POWER_OFF,
    FAILPOINT_IO_ERROR, /* only with `once` */
    FAILPOINT_KINDS
};

/* `failpoints`: faults that are drawn by what members execute, and not by the time. */
struct failpoint_draws {
    struct position at;
    uint32_t chance_ppm;    /* at a failpoint that was never passed; 0: none are drawn */
    uint32_t kinds;         /* a set of enum failpoint_kind */
    uint32_t conflicts_ppm; /* share of the seeds whose pauses get conflicting requests */
    struct range duration;
    struct range once;   /* the part of the timeline that gets the only fault; absent: no limit */
    bool is_optional;    /* a run goes on without them if no binary has any */
    bool spares_members; /* these two are as in struct nemesis_spec */
    uint64_t instances;
    struct text_list prefixes; /* of the names of functions; none: all failpoints */
};

#endif
