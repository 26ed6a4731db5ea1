/* Checks what a process sends as a leader: entries, commit indexes, snapshots, read indexes and
 * leadership transfers. */
#include "base/duration.h"
#include "base/fmt.h"
#include "impl.h"

/* When this many requests for a read index are known, the older half is forgotten. */
#define READS_MAX          1024
#define COMMIT_PLACE_BYTES 32
/* Messages that a stream sends within this time may have been queued together. */
#define SAME_BATCH_NS (2 * MS_NS)

static void read_request(struct raft_process *p, const struct etcd_message *m)
{
    if (p->reads.count == READS_MAX) {
        p->reads.count = READS_MAX / 2;
        memcpy(p->reads.items, p->reads.items + p->reads.count,
               p->reads.count * sizeof(p->reads.items[0]));
    }
    *ARRAY_PUSH(p->mem, p->reads) = (struct read_request){m->context, p->clock, p->commit_sent,
                                                          MAX(p->applied_floor, p->log.base.index)};
}

static void read_confirmation(struct exchange *x, uint64_t context)
{
    size_t end = x->rounds.count;
    while (end > 0 && x->rounds.items[end - 1].context != context) {
        end--;
    }
    if (end > 0) {
        x->confirmed_at = MAX(x->confirmed_at, x->rounds.items[end - 1].sent_at);
        x->rounds.count -= end - 1;
        memmove(x->rounds.items, x->rounds.items + end - 1,
                x->rounds.count * sizeof(x->rounds.items[0]));
    }
}

void leader_read(struct raft_process *p, const struct etcd_message *m)
{
    if (m->type == ETCD_READ_INDEX) {
        read_request(p, m);
    } else if (m->type == ETCD_APPEND_RESULT && !m->rejected) {
        struct exchange *x = exchange_with(p, term_view(p, m->term), m->from);
        x->match = MAX(x->match, m->index);
    } else if (m->type == ETCD_HEARTBEAT_RESULT && m->context != 0) {
        read_confirmation(exchange_with(p, term_view(p, m->term), m->from), m->context);
    }
}

/* A leader sends its new entries before it saves them (thesis 10.2.1). */
static void check_entry(struct raft_process *p, const struct etcd_message *m, struct entry_id entry)
{
    const struct entry_id inherited = log_last_before(&p->log, m->term);
    if (entry.term == 0 || p->state.term < m->term) {
        return; /* etcd 3.4 gives a compacted entry the term 0 */
    }
    DEMAND(p, RULE_MESSAGE_JUSTIFIED,
           entry.index > inherited.index ? entry.term == m->term || p->start.forced
                                         : log_holds(&p->log, entry) || p->start.forced,
           "sends %s to %s with entry %llu of term %llu, which the log in its WAL does not have; "
           "its entries of term %llu follow entry %llu of term %llu (etcdraft.tla, AppendEntries)",
           etcd_message_name(m), peer_name(p, m->to), U(entry.index), U(entry.term), U(m->term),
           U(inherited.index), U(inherited.term));
}

static void check_change(struct raft_process *p, struct term_view *t, const struct etcd_message *m)
{
    if (m->change <= MAX(t->change, log_last_before(&p->log, m->term).index) ||
        p->state.term < m->term) {
        return;
    }
    index_t before = MAX(MAX(t->change, m->change_before), log_last_change(&p->log, m->change - 1));
    t->change = m->change;
    DEMAND(p, RULE_CONF_STALE, before <= m->commit,
           "sends MsgApp to %s with a membership change at entry %llu, but the change at entry "
           "%llu is not committed (Raft dissertation, section 4.1)",
           peer_name(p, m->to), U(m->change), U(before));
}

static void note_round(struct raft_process *p, struct exchange *x, uint64_t context)
{
    if (x->rounds.count == 0 || x->contexts[0] != context) {
        for (size_t i = 1; i < ROUNDS_REMEMBERED; i++) {
            x->repeated_at = x->contexts[i] == context ? p->clock : x->repeated_at;
        }
        memmove(x->contexts + 1, x->contexts, sizeof(x->contexts) - sizeof(x->contexts[0]));
        x->contexts[0] = context;
        ARRAY_PUSH(p->mem, x->rounds)->context = context;
    }
    x->rounds.items[x->rounds.count - 1].sent_at = p->clock;
}

static void check_heartbeat(struct raft_process *p, struct term_view *t,
                            const struct etcd_message *m)
{
    struct exchange *x = exchange_with(p, t, m->to);
    DEMAND(p, RULE_COMMIT_HEARTBEAT, m->commit <= x->match,
           "sends MsgHeartbeat with the commit index %llu to %s, which has acknowledged entry %llu "
           "in term %llu (etcdraft.tla, Heartbeat)",
           U(m->commit), peer_name(p, m->to), U(x->match), U(m->term));
    if (m->context == 0) {
        return;
    }
    note_round(p, x, m->context);
    /* etcd has taken the read index when it begins the round, also for its own clients. */
    commits_count(p);
    DEMAND(p, RULE_READ_INDEX, p->led == t && p->counted >= commits_first_entry(p, t),
           "sends MsgHeartbeat to %s to confirm a read, before it has committed an entry of its "
           "term %llu (Raft dissertation, section 6.4, step 1)",
           peer_name(p, m->to), U(m->term));
}

static bool has_confirmed(const void *question, member_id_t id)
{
    const struct quorum_question *q = question;
    return id == q->process->id || exchange_of(q->term, id)->confirmed_at > q->least;
}

/* A follower repeats its request, and any round that has followed the first one confirms it. */
static const struct read_request *first_request(const struct raft_process *p, uint64_t context)
{
    ARRAY_EACH (request, p->reads) {
        if (request->context == context) {
            return request;
        }
    }
    return NULL;
}

bool raft_process_knows_read(const struct raft_process *p, uint64_t context)
{
    return first_request(p, context) != NULL;
}

static void check_read_index(struct raft_process *p, const struct term_view *t,
                             const struct etcd_message *m)
{
    const struct read_request *request = first_request(p, m->context);
    index_t floor = MAX(campaign_floor(t), request != NULL ? request->config_floor : 0);
    if (request == NULL || !log_knows_configs(&p->log, floor)) {
        process_undecided(p, RULE_READ_INDEX);
        return;
    }
    const struct quorum_question q = {p, t, request->read_at, has_confirmed};
    struct buf words = {.mem = p->mem};
    DEMAND(p, RULE_READ_INDEX, m->index >= request->commit,
           "sends MsgReadIndexResp with the index %llu to %s, but had committed entry %llu before "
           "it received the request (Raft dissertation, section 6.4, step 2)",
           U(m->index), peer_name(p, m->to), U(request->commit));
    if (exchange_of(t, m->to)->repeated_at > request->read_at) {
        p->circumstance = RAFT_REPEATED_ROUND;
    }
    DEMAND(p, RULE_READ_INDEX, quorum_agrees(&q, floor),
           "sends MsgReadIndexResp to %s in term %llu, before a quorum has responded to a "
           "heartbeat that followed the request (%s; Raft dissertation, section 6.4, step 3)",
           peer_name(p, m->to), U(m->term), quorum_words(&q, floor, &words));
    p->circumstance = RAFT_NOTHING_ELSE;
}

static void check_commit(struct raft_process *p, const struct etcd_message *m, index_t commit)
{
    if (commit > p->commit_sent && p->state.term == m->term) {
        char where[COMMIT_PLACE_BYTES];
        fmt(where, sizeof(where), "in %s", etcd_message_name(m));
        commits_check(p, commit, where);
        p->commit_sent = commit;
    }
}

static void note_heartbeat(struct raft_process *p, struct term_view *t, int64_t now_ns,
                           const struct etcd_message *m)
{
    if (m->on_stream && p->state.term == m->term) {
        struct exchange *x = exchange_with(p, t, m->to);
        x->heartbeat_ns = now_ns;
        x->last_at_heartbeat = p->log.last;
    }
}

/* A leader that has given a transfer up appends entries again, and the message may have waited that
 * long. But it was not queued yet when the stream sent an earlier batch, so Raft has made it with
 * at least the entries that were durable then. */
static void check_transfer(struct raft_process *p, const struct term_view *t, int64_t now_ns,
                           const struct etcd_message *m)
{
    const struct exchange *x = exchange_of(t, m->to);
    index_t floor = campaign_floor(t);
    struct buf words = {.mem = p->mem};
    if (p->state.term == m->term && log_knows_configs(&p->log, floor)) {
        DEMAND(
            p, RULE_MESSAGE_JUSTIFIED, may_both_vote(p, m->to, floor),
            "sends MsgTimeoutNow to %s in term %llu, but according to its log the target is not a "
            "voter; at entry %llu the members are %s (Raft dissertation, sections 3.10 and 4.2.1)",
            peer_name(p, m->to), U(m->term), U(floor),
            members_words(p, &log_point(&p->log, floor)->config, &words));
    }
    if (!m->on_stream || x->heartbeat_ns == 0 || now_ns - x->heartbeat_ns < SAME_BATCH_NS) {
        process_undecided(p, RULE_MESSAGE_JUSTIFIED);
        return;
    }
    DEMAND(p, RULE_MESSAGE_JUSTIFIED, x->match >= x->last_at_heartbeat,
           "sends MsgTimeoutNow to %s, which has acknowledged entry %llu in term %llu, but its own "
           "log had entry %llu before (Raft dissertation, section 3.10, step 2)",
           peer_name(p, m->to), U(x->match), U(m->term), U(x->last_at_heartbeat));
}

void leader_sent(struct raft_process *p, int64_t now_ns, const struct etcd_message *m)
{
    struct term_view *t = term_view(p, m->term);
    struct config named;
    if (p->state.term > m->term) {
        return; /* the message has waited, and another leader may have changed the log since */
    }
    if (!t->leads) {
        t->leads = true;
        elections_won(p, t, m);
    }
    if (p->led != t && t->vote == p->id) {
        commits_count(p);
        p->led = t;
    }
    switch (m->type) {
    case ETCD_APPEND:
        history_note_contact(&p->model->history, m->to, MAX(p->log.last, m->commit));
        check_entry(p, m, (struct entry_id){m->previous, m->previous_term});
        check_entry(p, m, (struct entry_id){m->index, m->log_term});
        check_change(p, t, m);
        check_commit(p, m, m->commit);
        break;
    case ETCD_HEARTBEAT:
        note_heartbeat(p, t, now_ns, m);
        check_heartbeat(p, t, m);
        check_commit(p, m, m->commit);
        break;
    case ETCD_SNAPSHOT:
        config_decode(&named, m->members);
        check_entry(p, m, (struct entry_id){m->index, m->log_term});
        check_commit(p, m, m->index);
        snapshot_check_members(p, "sends", m->index, &named);
        break;
    case ETCD_READ_INDEX_RESULT:
        check_read_index(p, t, m);
        check_commit(p, m, m->index);
        break;
    case ETCD_TIMEOUT_NOW: check_transfer(p, t, now_ns, m); break;
    default: break;
    }
}
