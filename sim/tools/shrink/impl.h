#ifndef SHRINK_IMPL_H
#define SHRINK_IMPL_H

#include "base/array.h"
#include "base/bits.h"
#include "base/rng.h"
#include "shrink/shrink.h"

#define RECENT_PARTS 6
#define SMALL_STEPS  5  /* a file with so few steps is easy to read */
#define TRIALS_MAX   64 /* in one batch */
/* The search uses the seeds from this one on, so that the lower ones are fresh for its result. */
#define SEARCH_SEEDS 1000
#define REMOVED      INT64_MIN /* as the time at which a step of a draft fires */
/* The limit for the events of a run that lasts longer than the failing one is derived from this. */
#define VARIED_EVENTS    100000
#define DRAFT_PATH       "shrunk"
#define DRAFT_MEMORY_MAX (UINT64_C(1) << 30)

struct call_list {
    struct call_item *items;
    size_t count;
};

/* What the diagnosis of a failure points to. Times are those of the timeline. */
struct suspects {
    int64_t end_ns; /* of its origin */
    uint64_t members;
    size_t group;       /* of `load`, whose call has failed; SIZE_MAX: none */
    size_t client;      /* in that group */
    int64_t request_ns; /* when the request with that call began */
};

/* The smallest failing run so far. */
struct best {
    struct scenario *s;
    const struct target *target;
    int64_t *fired_ns; /* when each step fired, as a time of the timeline */
    bool *is_futile;   /* for each step: its command was refused, or its fault hit nothing */
    /* A member has exited. Only a full audit starts it again, and some known bugs are recognised by
     * that start. */
    bool has_exit;
    int64_t failure_ns;
    /* When its cause was over, which is earlier for a failure that the end of a run detects. */
    int64_t caused_ns;
    struct suspects suspects; /* only with takes_large_cuts */
    uint64_t events;
    uint64_t trace_hash;
    int64_t run_ns;         /* how long the run has taken, by workers_clock_ns */
    struct run_past *pasts; /* the cluster when each step fired */
    /* where its last parts begin, the shortest part first */
    struct run_past recent[RECENT_PARTS];
    size_t first_leader;         /* SIZE_MAX: none */
    struct call_list transcript; /* the calls of `load` */
    struct mem_pool *pool;       /* of the transcript, and of the notes on steps */
};

/* How well the requests of a run show the write outage by which it fails. Zeros: it has another
 * failure. */
struct outage_shape {
    int64_t length_ns;
    int64_t gap_ns; /* the longest time in it without a new request */
    bool has_end;   /* a request is acknowledged at its end */
};

struct shrinking {
    struct shrink *shrink;
    struct best best;
    const char *recorded_files; /* of the first run's options */
    uint64_t first_seed;
    int64_t failure_ns; /* when the first run failed */
    /* the broken rule or the reason of the failure, for the key `about` of the file */
    const char *about;
    struct outage_shape outage; /* of the first run */
    bool idle;                  /* no request of the first run was acknowledged */
    uint64_t delayed_instances; /* which the trials of anchors have started later */
    bool keeps_optional;        /* the user's file has optional steps */
    bool varied;                /* `strengthen` has changed the file */
    bool is_seen_at_once; /* the failure is a broken rule of Raft or an exit, in the timeline */
    bool stops_early;     /* trials end at the failure */
    bool ends_at_failure; /* the failure needs no later steps, requests or phases */
    /* The steps recur, and the clients draw their requests. A run is taken as it is, because its
     * recording would end at the failure and lose the later chances. */
    bool recurs;
    /* Nearly all seeds fail, and a change is only kept if they still do. */
    bool steady;
    uint64_t steady_seeds; /* number of seeds that have tested this */
    uint64_t events;       /* of all runs so far */
    int64_t end_ns;        /* of the present stage, by workers_clock_ns */
    size_t closing_runs;   /* for which every stage has to leave time before the limit */
    /* Changed files of unmodified programs that did not fail. Later stages make many of them again.
     */
    ARRAY(struct tried {
        uint64_t hash;
        uint64_t seeds;
    })
    tried;
    struct warm_ups *warm_ups; /* NULL: each run starts from the beginning */
    int64_t clock_offset_ns;
    int64_t helpers_ns; /* CPU time of other workers that the clock does not show */
};

/* What some runs have shown. */
struct tally {
    uint64_t runs;
    uint64_t forked;
    uint64_t fails;  /* in the same way as the first run */
    uint64_t others; /* runs that fail in another way */
    /* runs that would not pass without the bug either: idle, endless, with an unmet expectation or
     * with a gap for an outage
     */
    uint64_t useless;
    uint64_t events;
    uint64_t seed;   /* of a run that fails in the same way */
    bool ends_batch; /* the later trials of the batch are not needed */
};

/* A copy of the smallest failing run, whose steps, requests and members can be changed. */
struct draft {
    struct scenario s;
    const struct target *target; /* on which it has to run; NULL: it needs no check */
    int64_t *fired_ns;           /* when each step fired, or REMOVED */
    /* With `control`, the application asks for the steps. Once it is fixed it gets further, and
     * then needs this time and all members. 0: the scenario has no `control`. */
    int64_t control_ns;
    size_t rounds; /* with more than 1, the steps are those of a `repeat` */
    struct mem_pool *pool;
    struct mem *mem;
};

/* draft.c ---------------------------------------------------------------------------------------*/

void draft_init(struct draft *d, const struct best *best);
/* Copies a draft, which has to live as long as the copy. */
void draft_copy(struct draft *d, const struct draft *from);
void draft_fini(struct draft *d);
/* Returns a copy of an array, with room for one more item, in the memory of the draft. */
void *draft_dup(struct draft *d, const void *items, size_t count, size_t size);
size_t draft_steps(const struct draft *d);
void draft_write(const struct draft *d, struct buf *out);
/* Writes the draft as a file and parses it. Returns NULL if the file has mistakes. */
struct scenario *draft_read(const struct draft *d, struct mem *mem);

/* edit.c ----------------------------------------------------------------------------------------*/

/* The functions with a result return false if they change nothing. A range is [from, to). */
bool draft_remove_steps(struct draft *d, size_t from, size_t to);
bool draft_remove_requests(struct draft *d, size_t from, size_t to);
/* Keeps each step with a chance of 1 in `steps`, and each request with 1 in `requests`. */
void draft_thin_out(struct draft *d, struct rng *rng, uint64_t steps, uint64_t requests);
/* Keeps only the requests of these groups and of these kinds. Bit i is group i, or enum load_op i.
 */
void draft_keep_kinds(struct draft *d, uint64_t groups, uint64_t kinds);
/* True if the draft has fewer steps than the scenario, or as many and fewer requests. */
bool draft_is_smaller(const struct draft *d, const struct scenario *s);
/* Keeps only the steps [from, to), shortens the waits between them to random ones of at most 1 s,
 * and lets the run end soon after the last step. */
void draft_pack(struct draft *d, struct rng *rng, size_t from, size_t to);
bool draft_remove_client(struct draft *d, size_t group);
bool draft_remove_member(struct draft *d, size_t member);
/* Gives all messages the same short delay, and likewise all syncs, so that fewer things depend on
 * chance. */
bool draft_calm(struct draft *d);
/* Removes flags that apply to all members. */
bool draft_remove_flags(struct draft *d, size_t from, size_t to);
bool draft_end_at(struct draft *d, int64_t until_ns);
/* Lets the run end soon after the time of the failure, without a settle phase. */
bool draft_end_after_failure(struct draft *d, const struct best *best);
/* Removes all steps and requests before this moment, and lets the run begin there, with a new
 * cluster that has the same voters and leader. */
bool draft_begin_at(struct draft *d, const struct run_past *past);
/* Lets all steps and requests from from_ns on happen by_ns earlier. */
bool draft_shift(struct draft *d, int64_t from_ns, int64_t by_ns);
/* Rounds the time of a step down to a multiple of unit_ns. */
bool draft_round(struct draft *d, size_t step, int64_t unit_ns);
/* Shortens the fault of a step to length_ns. */
bool draft_shorten(struct draft *d, size_t step, int64_t length_ns);
/* Replaces the time of a step by a delay after the step before it. A step that waits for an event
 * then does so from the step before it on. */
bool draft_follow(struct draft *d, size_t step);
/* Lets a step fire at the event for which it waits, not some time later. */
bool draft_hasten(struct draft *d, size_t step);
size_t draft_requests(const struct scenario *s);

/* outage.c --------------------------------------------------------------------------------------*/

struct outage_shape outage_shape_of(const struct shrinking *sh, const struct run *run);
/* False if the run has too few requests to show that its outage was continuous, and when it ended.
 */
bool outage_is_observed(const struct shrinking *sh, const struct run *run);

/* transcript.c, call_notes.c --------------------------------------------------------------------*/

/* Returns the calls of the clients of `load` in the order of their times, without pauses. */
struct call_list transcript_of(const struct run *run, struct mem *mem);
/* Sets `seen` in the calls of the smallest failing run, its first leader and its transcript. */
void calls_note(struct shrinking *sh, const struct run *run);

/* call_steps.c ----------------------------------------------------------------------------------*/

/* Ways to send the calls of a transcript, from the most readable to the most exact. */
enum manner {
    MANNER_SIMPLE,      /* each after the answer to the one before, unless that took long */
    MANNER_ROUTED,      /* likewise, but to the same member as in the run, as in those below */
    MANNER_OVERLAPPING, /* calls overlap that did so, on connections that precede all faults */
    MANNER_TIMED,       /* each at its time, whatever is answered */
    MANNERS
};

/* Replaces the groups of `load` that send requests by steps with their calls. */
bool draft_transcribe(struct draft *d, const struct best *best, enum manner manner);
/* Divides a list of calls where other steps happen. */
bool draft_split_calls(struct draft *d, size_t step);
/* Appends the calls of the next step to those of this one. */
bool draft_join_calls(struct draft *d, size_t step);
int64_t rounded_pause(int64_t pause_ns);

/* call_edit.c -----------------------------------------------------------------------------------*/

/* What a call may do without. */
enum detail {
    DETAIL_WINDOW,
    DETAIL_NEEDS_LEADER,
    DETAIL_VIA,
    DETAIL_USER,
    DETAIL_UNAWAITED,
    DETAIL_TIMEOUT,
    DETAIL_STREAM,
    DETAIL_SHORT_PAUSE,
    DETAIL_PAUSE,
    DETAILS
};

/* These count the items and fields to which the ranges below refer. */
size_t count_calls(const struct scenario *s);
size_t count_fields(const struct scenario *s);
/* Returns NULL if there are not so many. */
struct call_item *draft_call(struct draft *d, size_t number);
/* Returns how many requests the `calls` of a step send. */
size_t requests_in(const struct step *step);
bool has_request(const struct call_item *items, size_t count);
/* Removes calls, and lowers the revisions in the others by those that they have made. */
bool draft_remove_calls(struct draft *d, size_t from, size_t to);
size_t count_calls_of(const struct scenario *s, const char *method);
bool draft_remove_method(struct draft *d, const char *method);
/* Leaves the revisions as they are. Returns false if draft_remove_calls does that, too. */
bool draft_remove_calls_only(struct draft *d, size_t from, size_t to);
/* Replaces the calls from the first write on by that write, as many `times` as they have written.
 */
bool draft_fold_calls(struct draft *d, size_t from, size_t to);
bool draft_drop_detail(struct draft *d, enum detail detail, size_t from, size_t to);
/* Rounds pauses and timeouts up to one digit. */
bool draft_round_pauses(struct draft *d, size_t from, size_t to);
/* Replaces the first nested transaction that has only one branch by its operations. */
bool draft_unnest(struct draft *d, size_t from, size_t to);
/* Makes large values short. */
bool draft_unpad(struct draft *d, size_t from, size_t to);
/* Replaces equal calls that follow each other by one with `times`. */
bool draft_merge_calls(struct draft *d, size_t from, size_t to);
/* These take a range of one. */
bool draft_halve_times(struct draft *d, size_t from, size_t to);
bool draft_halve_pause(struct draft *d, size_t from, size_t to);
bool draft_remove_field(struct draft *d, size_t from, size_t to);

/* calls.c ---------------------------------------------------------------------------------------*/

/* The functions with a result return true if the smallest failing run has changed. */
bool has_seeded_requests(const struct scenario *s);
/* Replaces the requests with a seed by plain puts, or else all requests by `calls`. */
bool calls_write_down(struct shrinking *sh, uint64_t seeds);
/* Replaces plain requests by `calls`, too, if nearly all seeds fail with both. Otherwise they are
 * more useful to `strengthen`, which can have their clients go on. */
bool calls_write_down_plain(struct shrinking *sh);
/* Removes calls in ranges down to one of `parts`. Once few are left, also single ones and fields.
 */
bool calls_thin_out(struct shrinking *sh, size_t parts);
/* Makes the calls that are left easy to read. */
void calls_tidy(struct shrinking *sh);

/* attempt.c -------------------------------------------------------------------------------------*/

/* Runs the draft with several seeds. If one fails in the same way as the first run, or with
 * `steady` nearly all do, makes it the smallest failing run and returns true. */
bool attempt(struct shrinking *sh, const struct draft *d, uint64_t seeds);
/* True if nearly all fresh seeds of the scenario fail. Sets *seed to one of them. */
bool attempt_is_steady(struct shrinking *sh, const struct scenario *s, uint64_t *seed);
/* Like `attempt`, with this seed. */
bool attempt_once(struct shrinking *sh, const struct draft *d, uint64_t seed);
/* Returns the number of seeds with which a change is tried: more than `seeds` if a run takes little
 * time. */
uint64_t attempt_seeds(const struct shrinking *sh, uint64_t seeds);
struct run_options attempt_options(const struct shrinking *sh, uint64_t seed);
/* Creates a run of a changed scenario, with a limit for its events. */
struct run *attempt_new(const struct shrinking *sh, const struct scenario *s, uint64_t seed);
/* Counts a finished run. Returns true if it fails in the same way as the first run. */
bool attempt_count(const struct shrinking *sh, const struct run *run, struct tally *tally);
/* Executes the run and counts it. */
bool attempt_go(const struct shrinking *sh, struct run *run, struct tally *tally);
/* Creates, executes, counts and frees a run. */
bool attempt_play(const struct shrinking *sh, const struct scenario *s, uint64_t seed,
                  struct tally *tally);
/* Likewise, for a file from draft_read and a seed that other trials have too. With `takes`, a run
 * that fails in the same way becomes the smallest failing run. */
bool attempt_trial(struct shrinking *sh, const struct scenario *s, uint64_t seed, bool takes,
                   struct tally *tally);
/* Returns the first failure of the run with such a fingerprint; zeros if it has none. */
struct run_failure failure_like(const struct run_summary *sum, const char *fingerprint);
/* True if the run has the failure that is being shrunk. A new one must not become a known bug. */
bool fails_the_same(const struct shrink *shrink, const struct run_summary *sum);
struct shrink_size size_of(const struct scenario *s);
/* True if the present stage may start no further run. */
bool is_over(const struct shrinking *sh);
/* True if the limit allows only a few dozen runs like the smallest one. */
bool is_short_of_time(const struct shrinking *sh);
/* True if no run at all may start any more. */
bool is_past_limit(const struct shrinking *sh);

typedef bool (*remover)(struct draft *d, size_t from, size_t to);

/* Removes a range of steps or requests from a copy of the smallest run, and tries the copy. Returns
 * true if it still fails in the same way. */
bool without(struct shrinking *sh, remover remove, size_t from, size_t to, uint64_t seeds);
/* Removes ranges of steps or requests: first half of them at a time, at last one of `parts` (delta
 * debugging, Zeller and Hildebrandt 2002). */
bool thin_out(struct shrinking *sh, remover remove, size_t (*count)(const struct scenario *),
              size_t parts);

/* best.c ----------------------------------------------------------------------------------------*/

/* Makes a finished run the smallest failing run, unless it cannot be written as a file. */
void best_take(struct shrinking *sh, const struct run *run);
/* The same in two halves: the first in a process that then exits, the second in the search. */
void best_pack(struct shrinking *sh, const struct run *run, struct buf *out);
void best_unpack(struct shrinking *sh, struct reader *r);
void best_fini(struct best *best);

/* forks.c ---------------------------------------------------------------------------------------*/

void forks_begin(struct shrinking *sh);
void forks_end(struct shrinking *sh);
/* Prepares for so many simultaneous trials like this one. In a worker it does nothing. */
void forks_expect(const struct shrinking *sh, const struct scenario *s, uint64_t seed,
                  size_t count);
/* Does attempt_trial in a fork, and sets *same to its result. Returns false if it cannot. */
bool forks_try(struct shrinking *sh, const struct scenario *s, uint64_t seed, bool takes,
               struct tally *tally, bool *same);

/* workers.c -------------------------------------------------------------------------------------*/

/* A trial may run in another process, so all that it changes beside its tally can be lost. */
typedef void trial_fn(struct shrinking *sh, void *data, size_t index, struct tally *tally);

/* Does the trials 0 to count - 1, until one ends the batch or the time is over. Returns how many
 * were done. */
size_t workers_try(struct shrinking *sh, trial_fn *trial, void *data, size_t count,
                   struct tally *tallies);
/* Returns the time to which the limit applies. In each batch it advances by the CPU time of the
 * busiest worker, as the wall time does on an idle machine, or by the wall time itself. */
int64_t workers_clock_ns(const struct shrinking *sh);

/* rate.c ----------------------------------------------------------------------------------------*/

/* Which runs of a scenario are counted. */
struct sample {
    uint64_t first; /* seed */
    uint64_t count;
};

/* Adds the runs to the tally; fewer if the time is over. */
void rate_measure(struct shrinking *sh, const struct scenario *s, struct sample sample,
                  struct tally *tally);
/* Returns how many seeds have to run so that at least one fails with a chance of 99 %. */
uint64_t rate_seeds_needed(uint64_t fails, uint64_t runs);

/* strengthen.c ----------------------------------------------------------------------------------*/

/* Searches for a variation of the smallest run that is small and fails with most seeds, and makes
 * it the result. Returns false if the time was over before the search ended. */
bool strengthen(struct shrinking *sh);

/* vary.c ----------------------------------------------------------------------------------------*/

/* Makes a few random changes that may let the draft fail more often, or make it smaller. */
void vary(const struct shrinking *sh, struct draft *d, struct rng *rng);
/* Lets a command give up soon, so that it can be sent more often. */
void vary_patience(struct draft *d, struct ctl_action *ctl);

/* repeat_steps.c
 * ---------------------------------------------------------------------------------------*/

/* Has a step fire again and again: at random intervals, or at each event of a random kind. */
void recur_step(struct draft *d, size_t step, struct rng *rng);
/* Has a step fire every few election timeouts, or with `may_aim` perhaps at each event of a random
 * kind. Some faults then hit a role instead of a member, a file operation, or a type of message. */
void recur_densely(struct draft *d, size_t step, bool may_aim, struct rng *rng);
/* Has all steps, in their order, begin again after a pause, until the run ends. */
void recur_all(struct draft *d, int64_t pause_ns);
/* Has a group of clients draw requests of the kinds that it has sent. */
void recur_requests(struct draft *d, size_t group, uint64_t rate);
/* Does that for all groups, at a multiple of the rate that they have had. */
void recur_all_requests(struct draft *d, uint64_t factor);
bool is_recurring(const struct step *step);

/* random_slices.c
 * ----------------------------------------------------------------------------------------*/

/* Notes the voters and the leader at each step of the smallest failing run, and where its last
 * parts begin. */
void past_note(struct shrinking *sh, const struct run *run);
/* Replaces the run by small random parts of it, as long as they still fail in the same way. */
void random_slices_shrink(struct shrinking *sh);

/* large_cuts.c ----------------------------------------------------------------------------------*/

/* False if the following functions do nothing. */
bool takes_large_cuts(const struct shrinking *sh);
struct suspects suspects_of(const struct shrinking *sh, const struct run *run);
/* These return true if the smallest failing run has changed. */
/* Replaces `audit: full`, which costs more than most timelines, by a smaller check. */
bool cut_audit(struct shrinking *sh);
/* Removes the time, the clients and the members that the diagnosis does not point to. */
bool cut_largely(struct shrinking *sh);

/* step_groups.c ---------------------------------------------------------------------------------*/

enum grain {
    GRAIN_KINDS,  /* a procedure, or all other steps of one kind */
    GRAIN_CHAINS, /* steps that wait for each other, with their parts */
    GRAIN_PARTS,  /* steps of which one does nothing without the other */
    GRAIN_STEPS
};

/* Sets group_of[i] to the first step of the group of step i. Returns the number of groups. */
size_t step_groups(const struct scenario *s, enum grain grain, size_t *group_of);
/* True if the group of the step has several kinds of actions. */
bool step_is_in_procedure(const struct scenario *s, const size_t *group_of, size_t step);

/* step_search.c ---------------------------------------------------------------------------------*/

/* Removes steps from a run of unmodified programs with few trials. Once it has only SMALL_STEPS,
 * the search ends at small_end_ns. */
void step_search(struct shrinking *sh, int64_t small_end_ns);

/* times.c ---------------------------------------------------------------------------------------*/

/* Shortens the waits between steps and requests and the lengths of faults, and rounds times. */
void times_shorten(struct shrinking *sh);
/* Lets steps follow the step before them or an event instead of a time. So the file still has the
 * same meaning with other timeouts or elections. */
void times_anchor(struct shrinking *sh);

/* observation.c, anchor_search.c, witness.c; anchors.h has the rest ----------------------------*/

/* True if the user's simulated programs have failed, or have not met an expectation. */
bool is_failure_of_application(const struct shrinking *sh, const struct run *run);
/* Ties the steps of the smallest run to what the programs do, and makes that file the result. Only
 * its scenario in `best` is valid afterwards. `given` is the scenario of the first run. */
void anchors_choose(struct shrinking *sh, const struct scenario *given, int64_t end_ns);
/* Runs the result with fresh seeds, and with the programs started later. */
void anchors_measure(struct shrinking *sh);
uint64_t anchors_seeds_needed(const struct shrink *shrink);
/* Gives the result a witness that the steps which need an event or a leader have had it. */
void witness_add_to_result(struct shrinking *sh);

/* given_events.c: takes one run if the original has `reaches`. */
void given_events_add_to_result(struct shrinking *sh, const struct scenario *given);

/* shrink.c --------------------------------------------------------------------------------------*/

/* Runs the scenario, and makes the run the smallest failing run. Returns ERR_NOT_FOUND if it does
 * not fail, and ERR_INVALID if it cannot be written as a file. */
int shrinking_begin(struct shrinking *sh, const struct scenario *s,
                    const struct run_options *options, struct buf *why) MUST_CHECK;
void shrinking_end(struct shrinking *sh);
/* Makes a failing file the one that an interruption leaves. best_take does this itself; a stage
 * that finds better files in another way has to call it, and not in a worker. */
void shrinking_offer(const struct shrinking *sh, struct shrink_file file);

#endif
