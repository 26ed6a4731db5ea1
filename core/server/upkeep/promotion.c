/* Automatic promotion: the leader promotes a learner that was added for it (`member add
 * --auto-promote`) once the learner runs and has caught up. The member list has this setting, so
 * every leader knows it, also after restarts.
 *
 * A learner has caught up if its log has every entry that was committed one election timeout ago
 * (thesis, section 4.2.1: the last round of replication takes less than that). A learner
 * acknowledges a snapshot only when it has loaded the keys (snapshot/load.c). */
#include "links/links.h"
#include "log/consensus.h"
#include "node.h"
#include "rpc/rpc.h"

struct promotion {
    /* Timer of the next check; set while this member leads and a learner waits. */
    struct env_timer timer;
    bool waits;
    member_id_t learner; /* ID of the learner that was seen at the last check; 0: none */
    index_t target;      /* commit index at the last check */
};

static struct promotion *state_of(const struct server *server)
{
    return server->features[FEATURE_promotion];
}

/* Returns the first learner that waits for its promotion; with `runs`, the first that has published
 * itself and is connected. NULL: there is none. */
static const struct member *waiting(const struct server *server, bool runs)
{
    for (size_t i = 0; i < server->members.count; i++) {
        const struct member *member = server->members.members[i];
        if (member->auto_promote && (!runs || (member_is_started(member) &&
                                               peers_up_since(&server->peers, member->id) >= 0))) {
            return member;
        }
    }
    return NULL;
}

static void on_interval(struct env_timer *timer)
{
    struct server *server = timer->data;
    struct promotion *self = state_of(server);
    struct raft_progress progress = {0};
    const struct member *learner = waiting(server, true);
    if (learner == NULL || !consensus_is_leader(server) || raft_pending_conf(server->raft) != 0 ||
        !raft_progress(server->raft, learner->id, &progress)) {
        self->learner = 0;
        return;
    }
    if (self->learner == learner->id && progress.match >= self->target) {
        LOG_REPEATED(server->env, INFO, 1, learner->id, "promoting a learner that has caught up",
                     log_hex("member", learner->id));
        self->learner = 0;
        promote_own(server, learner->id);
        return;
    }
    self->learner = learner->id;
    self->target = server->commit;
}

static void applied(struct server *server)
{
    state_of(server)->waits = waiting(server, false) != NULL;
}

/* Sets the timer for the next check, if this member leads and a learner waits. */
static void turn(struct server *server)
{
    struct promotion *self = state_of(server);
    if (self->waits && server->phase == SERVER_RUNNING && consensus_is_leader(server) &&
        !env_timer_is_set(&self->timer)) {
        env_timer_set(server->env, &self->timer,
                      env_now_ns(server->env) + server->config.election_ns);
    }
}

static void init(struct server *server)
{
    state_of(server)->timer.fire = on_interval;
    state_of(server)->timer.data = server;
}

static void stop(struct server *server)
{
    env_timer_stop(server->env, &state_of(server)->timer);
}

const struct feature feature_promotion = {.state_bytes = sizeof(struct promotion),
                                          .init = init,
                                          .applied = applied,
                                          .turn = turn,
                                          .stop = stop};
