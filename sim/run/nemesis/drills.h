/* What the files of `swarm: drills` share. drills.c has the course of a drill. */
#ifndef NEMESIS_DRILLS_H
#define NEMESIS_DRILLS_H

#include "impl.h"

/* What the other members do while the subject has its fault. */
enum drill_work {
    DRILL_IDLE,
    DRILL_WRITES,
    DRILL_STREAM,   /* writes in quick succession, so that several appends are under way */
    DRILL_FLOOD,    /* more writes than a leader may have in flight to one follower */
    DRILL_SNAPSHOT, /* so many writes that the subject needs a snapshot */
    DRILL_ELECTION  /* another member takes over, and gets writes */
};

#define DRILLS_MAX           16      /* of a run */
#define LARGE_SNAPSHOT_BYTES 2400000 /* more than the buffers of a connection hold */

struct drill_setback;

struct drill {
    struct nemesis *nemesis;
    uint64_t number; /* among the drills of all seeds */
    size_t subject;
    enum drill_work work;
    int64_t away_ns;   /* how long the subject's fault lasts */
    int64_t return_ns; /* when it ends */
    bool is_absent;    /* the fault keeps the subject from getting entries */
    const struct drill_setback *setback;
    size_t strikes; /* how often the setback may still happen */
    size_t victim;  /* the member at whose event it happens next */
    struct engine_event strike;
};

/* Returns an index of `weights`, in proportion to them. Consecutive drills take turns, so a
 * short campaign seldom misses a row. The weights add up to at most 64. */
size_t drill_choose(const struct drill *drill, const char *name, const uint8_t *weights,
                    size_t count);
#define DRILL_ONE_OF(drill, name, ...)                                     \
    (((const int64_t[]){__VA_ARGS__})[draw_at_place((drill)->number, name, \
                                                    COUNT(((const int64_t[]){__VA_ARGS__})))])

/* Returns the running members of the newest configuration that vote, or those that do not. */
uint64_t drill_members(const struct nemesis *nemesis, bool voters);

/* drill_requests.c */
/* These send a request to a member, or with SIZE_MAX to any. They return its step. */
size_t drill_send_put(struct nemesis *nemesis, size_t member);
size_t drill_send_get(struct nemesis *nemesis, size_t member);
/* The requests when the subject's fault begins, and those after the time for an election. */
void drill_begin_work(struct nemesis *nemesis, const struct drill *drill);
void drill_continue_work(struct nemesis *nemesis, const struct drill *drill);
/* Sends a random membership change or command, which names the subject if it can. */
void drill_operate(struct nemesis *nemesis, const struct drill *drill);
void drill_try_on_learner(struct nemesis *nemesis, const struct drill *drill);

/* drill_faults.c */
/* Begins a fault or change of one of the tables, with these of its variants. */
void drill_inject(struct nemesis *nemesis, enum nemesis_kind kind, uint32_t variants, size_t victim,
                  int64_t length_ns);
/* Begins the subject's fault. */
void drill_begin_fault(struct nemesis *nemesis, struct drill *drill);
/* Picks a second fault, which waits for a step of the recovery from the first. */
void drill_plan_setback(struct nemesis *nemesis, struct drill *drill);
bool drill_needs_large_snapshot(const struct drill *drill);
/* To be called when the first fault ends, and with each event of a member. */
void drill_note_return(struct nemesis *nemesis, struct drill *drill);
void drill_note_event(struct nemesis *nemesis, struct drill *drill, size_t member,
                      enum nemesis_aim event);

#endif
