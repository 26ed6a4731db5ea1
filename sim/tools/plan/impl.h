/* Functions that are shared by the files of sim/tools/plan. */
#ifndef PLAN_IMPL_H
#define PLAN_IMPL_H

#include "base/duration.h"
#include "plan/plan.h"

/* read.c: members and wanted changes */
/* True if the text can name a member: it is not too long, and has no control characters. */
bool is_member_name(struct slice name);
/* Adds a member that has no role yet. `urls` may be empty. Returns 0, or ERR_USAGE and a message.
 */
int members_add(struct plan *plan, struct slice name, struct slice urls,
                struct buf *why) MUST_CHECK;
/* True if two comma-separated lists of URLs have a host and port in common. */
bool urls_overlap(struct slice a, struct slice b);
/* Sets the predecessors of new members. Returns ERR_USAGE and a message if one is not removed. */
int members_link(struct plan *plan, struct buf *why) MUST_CHECK;

/* state.c: roles and processes of members */
/* Returns the role and process of a member as one letter: V, v, u for a running, stopped or never
 * started voter; L, l, m for a learner; w for a learner that waits for its promotion; - for no
 * member. */
char state_letter(const struct plan_state *state, size_t member);
/* Changes the state as a successful step does. */
void state_step(struct plan_state *state, struct plan_step step);
/* True if the step adds a member. */
bool state_adds(struct plan_step step);
/* Returns the kind of `member add` that gives a new member the role of this member. */
enum plan_verb state_addition(const struct plan_state *state, size_t member);
/* Returns the option of `member add` for this verb, such as "--learner"; "" for a voter. */
const char *state_option(enum plan_verb verb);

/* simulate.c: plays steps on a simulated cluster */
struct play;
/* Creates a simulated cluster whose members are in the state plan->now. Returns NULL, with the
 * reason in `why`, if membership changes cannot lead to this state. If a run cannot be trusted,
 * play_free sets plan->trouble. */
struct play *play_new(struct plan *plan, uint64_t seed, bool lax, struct buf *why);
void play_free(struct play *play);
/* Carries out a step. Then waits until an election is over and new links are old enough for the
 * strict reconfiguration check. Writes the error of a refused or unanswered change to `error`. */
enum plan_outcome play_step(struct play *play, struct plan_step step, struct buf *error);
/* Sets the numbers of voters, of a quorum and of running voters in *result, as the members have
 * reported them. */
void play_count(const struct play *play, struct plan_result *result);
/* True if a write is acknowledged within etcdctl's default timeout. */
bool play_write(struct play *play);
/* True if quoratectl succeeds with these arguments. */
bool play_serves(struct play *play, const char *const *words, size_t count);
/* Stops the member's process and starts it again. */
void play_restart(struct play *play, size_t member);
/* Each of these functions tries a cure of a stalled cluster, and returns how long after the start
 * of the process the first write was acknowledged; -1: never. play_start starts all members in the
 * set, play_force restarts the member with --force-new-cluster, play_restore restarts it from its
 * own snapshot. */
int64_t play_start(struct play *play, uint32_t set);
int64_t play_force(struct play *play, size_t member);
int64_t play_restore(struct play *play, size_t member);
/* True if a key that was written before the steps still exists. */
bool play_has_data(struct play *play);

/* evaluate.c: results of steps */
/* Plays the steps, and returns the result of the last one; without steps, the result for the
 * cluster as it is. All steps but the last must be known to succeed. Steps with equal results
 * (key_of) are played only once. */
struct plan_result evaluate(struct plan *plan, const struct plan_step *steps, size_t count,
                            bool lax);

/* The text of functions.sh.in, embedded by the build. */
extern const char plan_functions[];

/* remedies.c: cures of a stalled cluster */
void cures_find(struct plan *plan);
#define SERVICE_MEMBER_LIST "`member list`"

/* etcd.c: corrects the finished plan for stock etcd, and adds its notes. */
void etcd_advise(struct plan *plan);

#endif
