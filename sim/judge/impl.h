/* What the files of sim/judge share. */
#ifndef JUDGE_IMPL_H
#define JUDGE_IMPL_H

#include "base/duration.h"
#include "journal/judging.h"
#include "judge/judge.h"

#define NOT_YET_NS     INT64_MAX
#define ATTEMPTS_MIN   3
#define BEHIND_ENTRIES 5000 /* number of log entries that etcd keeps for slow followers */
/* A member counts as connected for the strict reconfiguration check after this time, as in etcd. */
#define HEALTHY_AFTER_NS (5 * SEC_NS)

/* A write that a member has accepted and must answer. `set` contains the members that were prompt
 * all the time since then. */
struct accepted {
    size_t member;
    uint64_t id;
    int64_t call_ns;
    int64_t delay_ns; /* time limit for the answer */
    int64_t end_ns;   /* deadline of the client or the member, after which the write is refused */
    uint64_t set;
    bool extended; /* delay_ns includes the time for a large deletion */
};

/* The links between two members. */
struct link_pair {
    int64_t plain_ns; /* since when no fault has affected them; NOT_YET_NS: one does */
    /* The rest is only used with `tcp-backoff`. */
    bool cut;
    int64_t cut_ns;    /* when the back-off began */
    int64_t silent_ns; /* until then connections may wait for their next retransmission */
};

/* The present leader, and the writes that its quorum must answer. */
struct leader_deadline {
    struct oracle_track track;
    struct oracle_sum sum; /* see oracle_input_sum */
    size_t leader;
    term_t term;
    int64_t delay_ns;    /* time limit for writes that are accepted now */
    bool changed;        /* true if an event of a member may have changed the oracle's answer */
    bool short_memory;   /* true if a member keeps only a few entries of its log in memory */
    int64_t transfer_ns; /* until then a leader may wait for a transfer to another member */
    int64_t due_ns;      /* when a member has been without faults for long enough to be prompt */
    struct link_pair *pairs;         /* see pair_of */
    ARRAY(struct accepted) accepted; /* in the order of time */
    int64_t busy_ns;                 /* the longest turn that a fault in force causes */
    int64_t slow_until_ns;           /* when the last turn of an ended fault is over */
};

/* The keys that clients have put, as sets of their hashes. Only filled when a write is late. */
struct long_deletions {
    size_t calls_seen;
    struct map keys;
    struct map leased;
    uint64_t key_count;
    uint64_t leased_count;
    ARRAY(size_t) ranges; /* the calls that delete or compare a range */
};

struct rewording {
    const char *before;
    const char *today;
};

/* A time in which a member could answer at once, under one leader. */
struct prompt_time {
    int64_t from_ns;
    int64_t to_ns; /* INT64_MAX: it has not ended */
    size_t leader;
    term_t term;
    int64_t delay_ns; /* time limit for a write */
};

/* Moments of a run, in ascending order. */
struct times {
    int64_t *items;
    size_t count;
    size_t cap;
};

/* What the judges of availability remember of a member. */
struct judged_member {
    bool unheard; /* true while the member is leader but no quorum can reach it */
    int64_t unheard_ns;
    term_t unheard_term;
    /* since when the member is removed and could learn that from the leader; NOT_YET_NS: it is not
     */
    int64_t removed_ns;
    /* the last term in which the member has committed an entry as leader */
    term_t led_term;
    /* since when no fault has affected the member's process and disk; NOT_YET_NS: one does */
    int64_t well_since_ns;
    /* true if the member was paused or its disk had a fault, since it was last without faults */
    bool was_held;
    /* the entry that the member has to apply next to catch up; 0: it does not follow a leader
     * without faults */
    index_t awaited;
    size_t caught; /* how often the member has applied the entry `awaited`, see leader_deadline.c */
    ARRAY(struct prompt_time) prompt;
    /* the last term in which it may have handed over as leader, see stable_leader.c */
    term_t transfer_term;
    bool had_disk_fault; /* true if that has happened since the process started */
    bool has_campaigned; /* likewise */
};

struct judge {
    struct journal *journal;
    bool follows;          /* true if the judges that follow the events of members can run */
    const char *undecided; /* why the answers could not be judged; NULL: they could */
    struct judged_member notes[SCENARIO_MEMBERS_MAX];
    bool disturbed;        /* true during judge_disturbance */
    uint64_t misaddressed; /* the members that were given a peer URL other than their own */
    bool readdressed;      /* true if that has ever happened */
    size_t calls_seen;     /* by peer_urls_update */
    struct oracle_view *view;
    struct oracle_sum writes_sum; /* see oracle_input_sum */
    struct leader_deadline deadline;
    struct long_deletions deletions;
    struct times changes; /* when leaders have applied or refused a membership change */
    struct times marks;   /* when the log of the leader had grown by a sixteenth */
    index_t marked;       /* its last index at the newest mark */
};

/* True if a step has begun a fault of this kind that was in force at some moment between the times.
 */
static inline bool fault_meets(const struct fault *fault, const char *kind, int64_t from_ns,
                               int64_t to_ns)
{
    return strcmp(fault->kind, kind) == 0 && fault->from_ns <= to_ns &&
           (fault->to_ns == NEVER_NS || fault->to_ns >= from_ns);
}

/* True if the cluster has clients whose calls are not in the journal. */
static inline bool has_other_clients(const struct journal *journal)
{
    return journal->options.application != NULL || journal->options.console;
}

static inline bool is_change(enum call_method method)
{
    return method >= METHOD_MEMBER_ADD && method <= METHOD_MEMBER_PROMOTE &&
           method != METHOD_MEMBER_LIST;
}

/* True if a command ended at its own timeout before an answer was due. */
static inline bool gave_up_early(const struct op *op, int64_t limit_ns)
{
    return op->gave_up && op->return_ns - op->call_ns < limit_ns - limit_ns / 100;
}

/* oracle_input.c */
/* To be called after each answer of the oracle. Several states, in each of which nothing can be
 * committed, may together allow it, because a leader keeps the answers that it has received. `sum`
 * collects these states. When `ask` finds that they allow a commit, requests that began earlier are
 * no longer predicted. */
void oracle_input_sum(struct judge *judge, struct oracle_track *track, struct oracle_sum *sum,
                      enum oracle_now (*ask)(const struct oracle_view *view));

/* leader_deadline.c */
void deadline_observed(struct judge *judge, const struct member_view *m, const struct obs_event *e);
/* The links of the member are dialled again. */
void deadline_disturbed(struct judge *judge, size_t member);

/* long_deletions.c */
/* Returns how long a write that was accepted at this time may wait behind a deletion or comparison
 * of a range, or behind the end of a lease. A range counts as all keys that clients have put, a
 * lease as all that were put with any lease.
 */
int64_t long_deletion_ns(struct judge *judge, int64_t accepted_ns);

/* prompt_times.c */
/* To be called with each answer of oracle_present, and with each event of a member. */
void prompt_update(struct judge *judge, const struct oracle_present *present);
void prompt_observed(struct judge *judge, const struct member_view *m, const struct obs_event *e);
/* These return a prompt time of the member, or NULL: the one that has not ended; the first one that
 * ends after `time_ns`; the one that includes both times, once the timeline has ended. */
struct prompt_time *prompt_now(struct judge *judge, size_t member);
const struct prompt_time *prompt_after(const struct judge *judge, size_t member, int64_t time_ns);
const struct prompt_time *prompt_during(const struct judge *judge, size_t member, int64_t from_ns,
                                        int64_t to_ns);
/* Returns how long a fault of a link or processor can still delay messages after its end. */
int64_t aftermath_ns(const struct journal *journal, int64_t time_ns);
bool times_meet(const struct times *times, int64_t from_ns, int64_t to_ns);

/* stable_leader.c */
/* To be called when a fault may have begun, and with each event of a member. */
void stable_leader_update(struct judge *judge);
void stable_leader_observed(struct judge *judge, const struct member_view *m,
                            const struct obs_event *e);
/* Counts the times in which a leader has stayed. */
void stable_leader_end(struct judge *judge);

/* unanswered.c */
void judge_unanswered(struct judge *judge);
/* True if a fault may have delayed the bytes between a client and the member in this time. */
bool met_client_fault(const struct journal *journal, size_t member, int64_t from_ns, int64_t to_ns);
/* True if the member served clients all this time, and no processor was slow. */
bool ran_unhindered(const struct journal *journal, size_t member, int64_t from_ns, int64_t to_ns);

/* admission.c */
void judge_admission(struct judge *judge);

/* broken_calls.c */
void judge_broken_calls(struct judge *judge);

/* strict_check.c */
void judge_strict_check(struct judge *judge);

/* member_answers.c */
void judge_member_answers(struct judge *judge);
void fail_member_answer(struct journal *journal, const struct call *call, enum rule_name rule,
                        const char *mistake);

/* elections.c */
/* To be called with each answer of oracle_present. */
void elections_update(struct judge *judge, enum oracle_now present);

/* peer_urls.c */
/* To be called when a member has applied a membership change. */
void peer_urls_update(struct judge *judge);
/* False if the member with this ID certainly had none of the peer URLs of an addition or update. */
bool peer_urls_may_collide(const struct journal *journal, const struct call *call, member_id_t id);
/* True if the call names only the peer URL of a member that the scenario can start. */
bool peer_urls_are_valid(const struct journal *journal, const struct call *call);
/* True if the call is an addition or update that every member has to refuse for its URLs. */
bool peer_urls_are_malformed(const struct journal *journal, const struct call *call);

/* removed.c */
/* Finds removed members that go on running although they reach the leader. */
void removed_update(struct judge *judge);

/* transfers.c */
/* A time in which a leader may have been handing over. As in etcd, such a leader drops forwarded
 * proposals, whose clients wait until their timeout. */
struct transfer {
    int64_t from_ns;
    int64_t to_ns;
};
/* Returns the next transfer that a client has asked for. *cursor begins at 0. */
bool transfer_next(const struct journal *journal, size_t *cursor, struct transfer *transfer);
/* Finds transfers to a voter without faults that have not succeeded in time. */
void judge_transfers(struct judge *judge);

/* flags.c */
/* Returns the lowest number that a member may have for a flag. */
uint64_t flag_lowest(const struct journal *journal, const char *name, uint64_t otherwise);
/* Returns the next value that the scenario gives a flag, for a member or in a start; NULL: there is
 * no further one. *cursor begins at 0. */
const char *flag_next(const struct journal *journal, const char *name, size_t *cursor);

/* answers.c */
void judge_histories(struct judge *judge);
/* Fails the run if judge_histories could not order the answers. */
void judge_undecided(struct judge *judge);
bool has_clock_faults(const struct journal *journal);
/* Returns the request or command to which a call belongs, or NULL. */
const struct op *op_of_call(const struct journal *journal, const struct call *call);

/* calm.c */
struct answers_calm;
/* Returns the number of the times without faults. They live as long as the run. */
size_t calms_find(struct journal *journal, const struct answers_calm **found);
/* Returns until when the connections of clients may stay silent because of a fault. */
int64_t fault_silence_end_ns(const struct journal *journal, const struct fault *fault);

/* refusals.c */
/* Finds requests that a member has refused without a reason. */
void judge_refusals(struct judge *judge);

/* step_down.c */
/* Finds leaders that do not step down although no quorum can reach them. */
void step_down_update(struct judge *judge);
void judge_step_downs(struct judge *judge);

/* intervals.c */
void judge_intervals(struct judge *judge);
void fail_open_interval(struct journal *journal, const struct interval_expect *e);

/* figures.c */
void judge_figures(struct judge *judge);

/* reworded.c */
/* Ends with a row of NULL. */
extern const struct rewording rewordings[];
/* True if the output has the expected text, or a message that had this text before it was
 * reworded. */
bool has_expected_text(const char *output, const char *expected);

/* lost_writes.c */
/* Compares the writes that each new epoch lacks with `expect: {lost: …}`. Without this expectation
 * no write may be lost. */
void judge_lost_writes(struct judge *judge);

/* failure_text.c */
void failure_add_line(struct buf *out, const char *name, const char *text);
void failure_add_quoted(struct buf *out, const char *name, const char *text);
void failure_add_place(struct journal *journal, struct position at, struct buf *out);
void failure_add_why(struct journal *journal, int64_t time_ns, struct buf *out);
const char *failure_place(struct journal *journal, struct position at);

/* availability.c */
void judge_predictions(struct judge *judge);

/* backups.c */
void judge_backups(struct judge *judge);

/* repeats.c */
void judge_repeats(struct judge *judge);

/* end_state.c */
/* Ends the oracle's tracks, and joins them into the prediction that the output shows. */
void predictions_end(struct judge *judge);
void judge_ends(struct judge *judge);

/* vacuous.c */
void judge_missed_faults(struct judge *judge);
void judge_vacuous(struct judge *judge);

/* steps.c */
void judge_leftovers(struct judge *judge);

#endif
