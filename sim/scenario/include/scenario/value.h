/* Values that several keys of a scenario have: members, flags, points in time, comparisons, ranges.
 */
#ifndef SCENARIO_VALUE_H
#define SCENARIO_VALUE_H

#include <stddef.h>
#include <stdint.h>

/* A position in the scenario file. Lines and columns are counted from 1; columns count
 * characters. */
struct position {
    int line;
    int column;
};

static inline bool position_equal(struct position a, struct position b)
{
    return a.line == b.line && a.column == b.column;
}

/* The members that a step or a predicate refers to. All kinds except WHO_MEMBER are resolved when
 * the step fires. */
enum who_kind {
    WHO_MEMBER,
    WHO_LEADER, /* the running member with the role of leader and the highest term */
    WHO_OTHERS, /* all running members except the leader */
    /* the leader and the first other voters in file order, as many as a quorum needs */
    WHO_MAJORITY,
    WHO_MINORITY,  /* the voters that are not in WHO_MAJORITY */
    WHO_ALL,       /* all members that are running */
    WHO_FOLLOWER,  /* the first of WHO_FOLLOWERS in file order */
    WHO_FOLLOWERS, /* the running voters except the leader */
    WHO_SITE,
    /* The following five are only ends of network faults. They mean machines, whatever runs there.
     */
    WHO_MEMBERS,        /* those of all members, also if they are down or added later */
    WHO_OTHER_MEMBERS,  /* those of them that no other end has */
    WHO_CLIENTS,        /* those of `load`, `probe`, commands and applications */
    WHO_MACHINES,       /* all */
    WHO_OTHER_MACHINES, /* all that no other end has */
    /* The following kinds are instances of applications, and no members. */
    WHO_INSTANCE,
    WHO_APP,           /* all its instances */
    WHO_APP_LEADER,    /* of those that lead, the one that began last */
    WHO_APP_FOLLOWER,  /* the first of WHO_APP_FOLLOWERS */
    WHO_APP_FOLLOWERS, /* those that run and do not lead */
    WHO_APP_SENDER,    /* the one whose call a step has hit last */
    WHO_COMMAND        /* the command after `--`, in faults of links */
};

struct who {
    enum who_kind kind;
    size_t member; /* index into the scenario's members, sites, instances or applications */
    struct position at;
    const char *word; /* from WHO_MEMBERS on, except WHO_INSTANCE: as the file has it */
    bool is_load;     /* WHO_CLIENTS: only those of the group of `load` whose name is `word` */
};

static inline bool who_is_instance(const struct who *who)
{
    return who->kind >= WHO_INSTANCE;
}

struct who_list {
    struct who *items;
    size_t count;
};

bool who_list_has(const struct who_list *list, enum who_kind kind);
/* True if the list has `clients`, or a word for machines that includes them. */
bool who_list_has_clients(const struct who_list *list);

struct flag {
    const char *name; /* name of the flag without its dashes */
    const char *value;
    struct position at;
    const char *written; /* the name in the scenario's file; NULL: the same as `name` */
};

/* Returns the name without the prefix "experimental-", which may be left out. */
const char *flag_short_name(const char *name);

struct flag_list {
    struct flag *items;
    size_t count;
};

/* A point in time: absolute, or relative to the time when a step finished or its `for` ended. */
enum point_kind {
    POINT_ABSOLUTE,
    POINT_STEP, /* a time relative to the end of the step with this label */
    /* `LABEL.end`: a time relative to the end of the effect of the step with this label */
    POINT_STEP_END
};

struct point {
    enum point_kind kind;
    size_t step;
    int64_t offset_ns;
    struct position at;
    const char *variable; /* of `vary`, which a written file has in place of an absolute time */
};

enum compare_op {
    COMPARE_NONE, /* there is no condition, so every value meets it */
    COMPARE_EQ,
    COMPARE_NE,
    COMPARE_LT,
    COMPARE_LE,
    COMPARE_GT,
    COMPARE_GE
};

struct compare {
    enum compare_op op;
    int64_t value;
    struct position at;
};

/* A range of numbers, both ends included. */
struct range {
    bool present;
    int64_t low;
    int64_t high;
    struct position at;
};

#endif
