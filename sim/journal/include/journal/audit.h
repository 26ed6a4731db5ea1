/* What the final audit has read from the members after the settle phase. */
#ifndef JOURNAL_AUDIT_H
#define JOURNAL_AUDIT_H

#include "base/array.h"
#include "base/slice.h"
#include "base/text_list.h"
#include "scenario/scenario.h"

enum state_kind {
    STATE_KEY,
    STATE_LEASE,
    STATE_USER,
    STATE_ROLE,
    STATE_ALARM,
    STATE_MEMBER,
    STATE_SETTING, /* whether authentication is enabled */
    STATE_HISTORY, /* the revisions since the last compaction; only databases show them */
    STATE_KINDS
};

/* A member in a member list. */
struct listed_member {
    bool is_learner;
    struct text_list peer_urls;
};

/* Two sources that disagree on one item of the replicated state. */
struct state_difference {
    enum difference_kind {
        DIFFERS_FROM_MEMBER, /* `member` and `other`, both by the API or both by their databases */
        DIFFERS_ON_DISK,     /* the database of `member`, and its API */
        DIFFERS_AFTER_RESTART
    } between;
    size_t member;
    size_t other;
    enum state_kind kind;
    struct slice name;
    const char *found; /* at `member`; NULL: the item is missing */
    const char *expected;
    /* What `found` and `expected` say of a STATE_MEMBER; otherwise NULL. */
    const struct listed_member *found_member;
    const struct listed_member *expected_member;
};

/* The goroutines of a member that were not idle at some time, as lines of text. */
struct stack_sample {
    int64_t time_ns;
    size_t member;
    const char *text;
    const char *stuck_function; /* of the most suspicious one; NULL: all were idle */
    unsigned rank;              /* of that goroutine; 0 is the most suspicious */
};

struct audit_record {
    int64_t began_ns;
    uint64_t read;      /* the members whose state was read; 0: there was no audit */
    uint64_t unread;    /* running members that still had a fault, or did not respond */
    uint64_t stored;    /* the members whose database was read */
    uint64_t exercised; /* the members that have responded to every RPC */
    uint64_t restarted;
    uint64_t stopped;
    uint64_t covered;           /* bit(STATE_…) of the kinds that were read */
    uint64_t lost[STATE_KINDS]; /* acknowledged changes that are missing, except those of keys */
    bool compared_changes;      /* `lost` covers all that the cluster can have lost of them */
    const struct member_state *state; /* of one voter, before the audit changed anything */
    ARRAY(struct state_difference) differences;
    ARRAY(struct stack_sample) stacks;
};

/* What the examination (phases/examination.h) has done. */
struct examination_record {
    int64_t read_sent_ns;                         /* when each voter got its first read */
    int64_t read_served_ns[SCENARIO_MEMBERS_MAX]; /* for the members in `read` */
    uint64_t read;   /* the voters that have served a read before the settle phase */
    uint64_t silent; /* those that had to, and have not */
    int64_t silent_until_ns;
    size_t member_requests; /* how many the checks of timeline/member_check.h have sent */
    size_t readers;         /* how many clients have read the keys one by one */
    uint64_t isolated;      /* the voters without which a quorum has served */
    int64_t removal_ns;     /* when it began to remove a voter; 0: it has not */
};

#endif
