/* Follows the responses that rely on the cached tail: the records that a crashed process has
 * written without an fsync, and that the next process reads from the page cache. */
#include "impl.h"

static bool is_tail_durable(const struct raft_process *p)
{
    return p->cached.path == NULL ||
           p->start.host->survives(p->start.data, p->cached.path, p->cached.last_byte, 1);
}

/* A later term replaces the vote, because the member can never vote in this one again. */
static bool state_has(const struct hard_state *state, term_t term, member_id_t vote)
{
    return state->term > term || (state->term == term && (vote == 0 || state->vote == vote));
}

void cache_check(struct raft_process *p, const struct etcd_message *m, index_t entry,
                 member_id_t vote)
{
    const bool is_saved = entry <= p->log.last && state_has(&p->state, m->term, vote);
    const bool needs_entry = entry >= p->cached.first_entry;
    if (!is_saved || (!needs_entry && state_has(&p->cached.state, m->term, vote)) ||
        p->phase != PROCESS_FOLLOWED || p->is_doubtful || is_tail_durable(p)) {
        return;
    }
    struct raft_cached_response *r = p->start.cached_response;
    r->member = p->id;
    r->entry = MAX(r->entry, needs_entry ? entry : 0);
    r->vote = vote == 0 && r->term == m->term ? r->vote : vote;
    r->term = m->term;
    p->circumstance = RAFT_CACHED_TAIL;
    if (needs_entry) {
        process_violated(p, RULE_DURABLE_TRUE,
                         "sends MsgAppResp for entry %llu to %s in term %llu, but that entry is "
                         "only in the page cache: the process has found it at its start, and has "
                         "not fsynced the WAL since (Raft dissertation, section 3.8)",
                         U(entry), peer_name(p, m->to), U(m->term));
    } else {
        process_violated(p, RULE_DURABLE_TRUE,
                         "sends %s to %s in term %llu, but that %s is only in the page cache: the "
                         "process has found it at its start, and has not fsynced the WAL since "
                         "(Raft dissertation, section 3.8)",
                         etcd_message_name(m), peer_name(p, m->to), U(m->term),
                         vote != 0 ? "vote" : "term");
    }
    p->circumstance = RAFT_NOTHING_ELSE;
}

void cache_boot(struct raft_process *p)
{
    struct raft_cached_response *r = p->start.cached_response;
    const bool is_same_member = r->member != 0 && r->member == p->id;
    p->has_lost_response =
        is_same_member && (r->entry > p->log.last || !state_has(&p->state, r->term, r->vote));
    if (!is_same_member || p->has_lost_response || is_tail_durable(p)) {
        *r = (struct raft_cached_response){0};
    }
}

void cache_synced(struct raft_process *p)
{
    if (p->start.cached_response->member != 0 && is_tail_durable(p)) {
        *p->start.cached_response = (struct raft_cached_response){0};
    }
}

bool raft_process_has_lost_response(const struct raft_process *p)
{
    return p->has_lost_response;
}
