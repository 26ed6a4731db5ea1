/* Checks the responses of a process to appends and heartbeats (etcdraft.tla,
 * HandleAppendEntriesRequest). */
#include "impl.h"

/* A follower that rejects this many appends of one leader is no longer compared with each. */
#define OFFERS_MAX 8192

void follower_read(struct raft_process *p, const struct etcd_message *m)
{
    if (!etcd_message_is_of_leader(m)) {
        return;
    }
    struct term_view *t = term_view(p, m->term);
    const struct offer offer = {{m->previous, m->previous_term}, {m->index, m->log_term}};
    t->leader = m->from;
    if (m->type != ETCD_APPEND && m->type != ETCD_SNAPSHOT) {
        return;
    }
    t->was_offered = true;
    if (m->index > t->acknowledged && t->offers.count < OFFERS_MAX) {
        *ARRAY_PUSH(p->mem, t->offers) = offer;
    } else if (m->index > t->acknowledged) {
        t->unlisted = MAX(t->unlisted, m->index);
    }
    if (m->type == ETCD_SNAPSHOT) {
        *ARRAY_PUSH(p->mem, p->snapshots_read) = offer.last;
    } else if (log_term(&p->log, m->previous) != m->previous_term || m->previous_term == 0 ||
               p->start.forced) {
        t->mismatch_low = MIN(t->mismatch_low, m->previous);
        t->mismatch_high = MAX(t->mismatch_high, m->previous);
    }
}

static bool holds_offer(const struct raft_log *log, const struct offer *offer)
{
    return log_holds(log, offer->last) &&
           (offer->previous.term == 0 || log_holds(log, offer->previous));
}

/* A follower acknowledges the end of an append, or its commit index if the append begins before. */
static void check_acknowledgement(struct raft_process *p, struct term_view *t,
                                  const struct etcd_message *m)
{
    const struct offer *offer = NULL;
    ARRAY_EACH (each, t->offers) {
        if (each->last.index == m->index && (offer == NULL || !holds_offer(&p->log, offer))) {
            offer = each;
        }
    }
    bool is_committed = m->index <= MAX(p->told, p->counted);
    DEMAND(p, RULE_MESSAGE_JUSTIFIED, offer != NULL || is_committed || m->index <= t->unlisted,
           "sends MsgAppResp for entry %llu to %s, but has received no append of term %llu that "
           "ends there (etcdraft.tla, AcceptAppendEntriesRequest)",
           U(m->index), peer_name(p, m->to), U(m->term));
    /* A later leader may have replaced the entries before they were saved. */
    if (p->state.term == m->term) {
        DEMAND(p, RULE_DURABLE_TRUE, m->index <= p->log.last,
               "sends MsgAppResp for entry %llu to %s in term %llu, but its durable log ends at "
               "entry %llu (Raft dissertation, section 3.8)",
               U(m->index), peer_name(p, m->to), U(m->term), U(p->log.last));
    }
    if (p->state.term == m->term && offer != NULL && m->index > p->state.commit) {
        const struct entry_id *named =
            log_holds(&p->log, offer->last) ? &offer->previous : &offer->last;
        DEMAND(p, RULE_DURABLE_TRUE, holds_offer(&p->log, offer),
               "sends MsgAppResp for entry %llu to %s, whose entry %llu has term %llu, but in its "
               "durable log it has term %llu (Raft dissertation, sections 3.5 and 3.8)",
               U(m->index), peer_name(p, m->to), U(named->index), U(named->term),
               U(log_term(&p->log, named->index)));
    }
    size_t kept = 0;
    for (size_t i = 0; i < t->offers.count; i++) {
        if (t->offers.items[i].last.index > m->index) {
            t->offers.items[kept++] = t->offers.items[i];
        }
    }
    t->offers.count = kept;
    t->acknowledged = m->index;
}

void follower_sent(struct raft_process *p, const struct etcd_message *m)
{
    if (etcd_message_followed(m) == 0) {
        return; /* it only tells the leader of an earlier term about a later one */
    }
    struct term_view *t = term_view(p, m->term);
    DEMAND(p, RULE_MESSAGE_JUSTIFIED, t->leader != 0,
           "sends %s to %s in term %llu, but has received no message of a leader of that term "
           "(etcdraft.tla, HandleAppendEntriesRequest)",
           etcd_message_name(m), peer_name(p, m->to), U(m->term));
    if (m->type == ETCD_HEARTBEAT_RESULT) {
        return; /* a response to a heartbeat acknowledges no durable state */
    }
    DEMAND(p, RULE_DURABLE_TRUE, p->state.term >= m->term,
           "sends %s to %s in term %llu, but its durable WAL has term %llu (Raft dissertation, "
           "section 3.8)",
           etcd_message_name(m), peer_name(p, m->to), U(m->term), U(p->state.term));
    if (m->rejected) {
        /* A leader of an earlier term may have replaced the entry after the append was read. */
        bool differed = (m->index >= t->mismatch_low && m->index <= t->mismatch_high) ||
                        m->index >= p->truncated_from;
        DEMAND(p, RULE_MESSAGE_JUSTIFIED, differed,
               "sends MsgAppResp that rejects an append of %s after entry %llu, but the log in its "
               "WAL has that entry (etcdraft.tla, RejectAppendEntriesRequest)",
               peer_name(p, m->to), U(m->index));
    } else if (m->index > t->acknowledged) {
        check_acknowledgement(p, t, m);
    }
    cache_check(p, m, m->rejected ? 0 : m->index, 0);
}
