/* Which members and links had which faults at which times. No other module of the checkers reads
 * the faults in the journal or the samples of the oracle. This one follows a run, writes the
 * oracle's predictions into the journal, and fails nothing. facts/queries.h has the questions
 * about the past. */
#ifndef FACTS_FACTS_H
#define FACTS_FACTS_H

#include "base/each.h"
#include "base/macros.h"
#include "facts/limits.h"
#include "facts/periods.h"
#include "journal/journal.h"

/* A time in which a member was prompt under one leader: it served clients, had caught up, and no
 * fault affected it, its leader, their links or the leader's quorum. */
struct prompt_time {
    int64_t from_ns;
    int64_t to_ns; /* NOT_YET_NS: it has not ended */
    size_t leader;
    term_t term;
    int64_t delay_ns; /* time limit for a write */
};

/* A time in which a member led, from the first entry of its term that it has applied until the
 * next election. */
struct office {
    int64_t from_ns;
    int64_t to_ns; /* NOT_YET_NS: it has not ended */
    size_t member;
    term_t term;
    size_t epoch;
};

/* The key space of a member when it accepted or answered a request. */
struct key_space_seen {
    int64_t time_ns;
    struct obs_store store;
};

struct member_facts {
    /* Each change of `removed`; if members have a quota, each change at all, or each poll. */
    ARRAY(struct key_space_seen) stores;
    struct periods installs; /* when it installed a snapshot */
    /* It had installed a snapshot, and had neither loaded its keys nor started again. */
    struct periods without_keys;
    uint64_t most_bytes; /* of its key space so far */
    ARRAY(struct prompt_time) prompt;
    /* It was a voter in a set that had been a healthy quorum for the oracle's bound. */
    struct periods must_serve;
    struct periods must_serve_later; /* likewise after the timeline; valid after facts_finish */
    /* Its log was shorter than 90% of the leader's commit index; updated at each commit. */
    struct periods far_behind;
    struct periods absent; /* it had no process */
    struct periods closed; /* it served no clients */
    struct periods paused;
    struct periods leaving;      /* it ran, and was told to stop or was no member any more */
    struct periods bad_disk;     /* its disk had a fault, or had lost durable data */
    struct periods stalled;      /* it was paused, its turns were very slow, or its clock jumped */
    struct periods misaddressed; /* the cluster had no URL at which it listened */
    /* Valid after facts_finish. */
    struct periods down; /* includes the times with the process of another cluster */
    struct periods learner;
    struct periods leaderless; /* includes the times in which it was down */
    /* The last term in which a fault may have made it hand over as leader, or a client has. */
    term_t transfer_term;
    bool had_disk_fault; /* since its process started */
};

/* What the present leader can do, as of the last facts_look. */
struct present_leader {
    /* The answer of oracle_present; ORACLE_UNSURE instead of ORACLE_SOUND during a transfer. */
    struct oracle_present now;
    term_t term;
    bool stays; /* true if it is sound, with the leader and term of the answer before */
    struct oracle_track track;
    int64_t delay_ns; /* time limit for writes that are accepted now */
    bool changed;     /* true if an event of a member may have changed the answer */
    int64_t due_ns;   /* when time alone may change it, or the case of a rule */
};

/* A request that has raised an alarm, or may have. */
struct raised_alarm {
    member_id_t member;
    int type;
    const struct call *by;
    int64_t cleared_ns; /* by when a later request had cleared it; NOT_YET_NS: none has */
};

struct following;

/* A fault that has hit instances of applications, or their links to members. */
struct app_fault {
    uint64_t instances; /* see instance_bit */
    int64_t from_ns;
    int64_t end_ns;
    int64_t quiet_ns; /* by then, TCP has retransmitted what the fault has held up */
};

struct facts {
    struct journal *journal;
    struct limits limits;
    struct member_facts members[SCENARIO_MEMBERS_MAX];
    struct present_leader leader;
    ARRAY(struct office) offices;
    struct periods changes; /* when leaders have applied or refused a membership change */
    struct periods growth;  /* when the log of the leader had grown by a sixteenth */
    /* Valid after facts_finish. */
    uint64_t sent_bytes; /* in the requests of all clients */
    ARRAY(struct raised_alarm) alarms;
    ARRAY(struct app_fault) app_faults;
    ARRAY(size_t) change_calls; /* the indexes of the calls that change the membership */
    struct periods corrupt;     /* the alarm CORRUPT can have been in force; no lease ends then */
    struct following *following;
};

/* facts.c */
struct facts *facts_new(struct journal *journal);
/* To be called with each event of a member, after the journal has it. */
void facts_observed(struct facts *facts, const struct member_view *m, const struct obs_event *e);
/* To be called when members lose their links for a moment, as by a jump of their monotonic clock.
 * That can depose a leader, so the oracle's bound begins again. */
void facts_disturbed(struct facts *facts, uint64_t victims);
/* Ends the predictions, at the end of the timeline. */
void facts_end_timeline(struct facts *facts);
/* Completes the facts, when nothing more will happen. */
void facts_finish(struct facts *facts);
/* True while the present leader is followed: in the simulator, until the end of the timeline. */
bool facts_follow_leader(const struct facts *facts);

/* True if members are observed from the outside: by polling, and by etcd's Raft messages. */
static inline bool facts_are_polled(const struct facts *facts)
{
    return !journal_can(facts->journal, SEES_EVENTS);
}

/* oracle_input.c */
/* Gives the oracle the state of processes, disks, links and configurations. To be called whenever
 * one of them has changed. */
void facts_survey(struct facts *facts);

/* present_leader.c */
/* Asks the oracle about the present leader, while facts_follow_leader. `faults` is true if one may
 * have begun or ended. */
void facts_look(struct facts *facts, bool faults);

/* True if facts_look has to be called although no fault has begun or ended. */
static inline bool facts_are_due(const struct facts *facts)
{
    return facts->leader.changed || journal_now(facts->journal) >= facts->leader.due_ns;
}

/* Makes facts_are_due true from this time on, until the next facts_look. */
static inline void facts_due_at(struct facts *facts, int64_t time_ns)
{
    facts->leader.due_ns = time_ns < facts->leader.due_ns ? time_ns : facts->leader.due_ns;
}

/* prompt_times.c */
/* These return a prompt time of the member, or NULL: the one that has not ended; the first one that
 * ends after `time_ns`; the one that includes both times, once the timeline has ended. */
const struct prompt_time *prompt_now(const struct facts *facts, size_t member);
const struct prompt_time *prompt_after(const struct facts *facts, size_t member, int64_t time_ns);
const struct prompt_time *prompt_during(const struct facts *facts, size_t member, int64_t from_ns,
                                        int64_t to_ns);

#endif
