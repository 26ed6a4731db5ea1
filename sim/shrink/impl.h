#ifndef SHRINK_IMPL_H
#define SHRINK_IMPL_H

#include "base/rng.h"
#include "shrink/shrink.h"

#define RECENT_PARTS 6

/* The smallest failing run so far. */
struct best {
    struct scenario *s;
    int64_t *fired_ns; /* when each step fired, as a time of the timeline */
    uint64_t events;
    struct run_past *pasts; /* the cluster when each step fired */
    /* where its last parts begin, the shortest part first */
    struct run_past recent[RECENT_PARTS];
};

struct shrinking {
    struct shrink *shrink;
    struct best best;
    uint64_t first_seed;
    /* the broken rule or the reason of the failure, for the key `about` of the file */
    const char *about;
    bool idle;       /* no request of the first run was acknowledged */
    uint64_t events; /* of all runs so far */
    /* Shrinking ends at this CPU time. A stage ends at this number of events, so that its result
     * does not depend on the speed of the machine. */
    int64_t end_ns;
    uint64_t events_max;
};

/* A copy of the smallest failing run, whose steps, requests and members can be changed. */
struct draft {
    struct scenario s;
    int64_t *fired_ns; /* when each step fired; INT64_MIN: the step was removed */
    struct mem_pool *pool;
    struct mem *mem;
};

/* edit.c ----------------------------------------------------------------------------------------*/

void draft_init(struct draft *d, const struct best *best);
void draft_fini(struct draft *d);
/* The functions with a result return false if they change nothing. A range is [from, to). */
bool draft_remove_steps(struct draft *d, size_t from, size_t to);
bool draft_remove_requests(struct draft *d, size_t from, size_t to);
/* Keeps each step with a chance of 1 in `steps`, and each request with 1 in `requests`. */
void draft_thin_out(struct draft *d, struct rng *rng, uint64_t steps, uint64_t requests);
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
void draft_remove_flag(struct draft *d, size_t flag);
bool draft_end_at(struct draft *d, int64_t until_ns);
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

/* attempt.c -------------------------------------------------------------------------------------*/

/* Runs the draft with several seeds. If it fails in the same way as the first run, makes it the
 * smallest failing run and returns true. */
bool attempt(struct shrinking *sh, const struct draft *d, uint64_t seeds);
/* Likewise with this seed. */
bool attempt_once(struct shrinking *sh, const struct draft *d, uint64_t seed);
/* Returns the number of seeds with which a change is tried: more than `seeds` if a run takes little
 * time. */
uint64_t attempt_seeds(const struct shrinking *sh, uint64_t seeds);
/* Runs a changed scenario once. Sets *same to true if it fails in the same way as the first run. */
struct run *attempt_play(struct shrinking *sh, const struct scenario *s, uint64_t seed, bool *same);
/* Writes the draft as a file and parses it. Returns NULL if the file has mistakes. */
struct scenario *draft_read(const struct draft *d, struct mem *mem);
/* Makes a finished run the smallest failing run. */
void attempt_take(struct shrinking *sh, const struct run *run);
struct shrink_size size_of(const struct scenario *s);
bool is_over(const struct shrinking *sh);
/* Returns the time to which the limit applies: CPU time, or wall time on real processes. */
int64_t shrink_clock_ns(const struct shrink *shrink);

/* firm.c ----------------------------------------------------------------------------------------*/

/* Changes waits and lengths of faults so that the file fails with more seeds. */
void firm_up(struct shrinking *sh);
/* Returns with how many fresh seeds the smallest run fails. */
uint64_t firm_count(struct shrinking *sh);

/* leap.c ----------------------------------------------------------------------------------------*/

/* Notes the voters and the leader at each step of the smallest failing run, and where its last
 * parts begin. */
void past_note(struct shrinking *sh, const struct run *run);
/* Replaces the run by small random parts of it, as long as they still fail in the same way. */
void leap_down(struct shrinking *sh);

/* times.c ---------------------------------------------------------------------------------------*/

/* Shortens the waits between steps and requests and the lengths of faults, and rounds times. */
void times_shorten(struct shrinking *sh);
/* Lets steps follow the step before them or an event instead of a time. So the file still has the
 * same meaning with other timeouts or elections. */
void times_anchor(struct shrinking *sh);

/* shrink.c --------------------------------------------------------------------------------------*/

/* Runs the scenario, and makes the run the smallest failing run. Returns ERR_NOT_FOUND if it does
 * not fail, and ERR_INVALID if it cannot be written as a file. */
int shrinking_begin(struct shrinking *sh, const struct scenario *s,
                    const struct run_options *options, struct buf *why) MUST_CHECK;
void shrinking_end(struct shrinking *sh);

#endif
