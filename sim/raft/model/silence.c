/* Finds requests that a process has read and leaves without a response.
 *
 * No deadline is involved. The process sends all its responses to a member through one queue. If
 * that queue's stream has stayed open, and has carried three further rounds of messages, then Raft
 * has dealt with the request: one round may have been ready before it, and one may go with it.
 *
 * With asynchronous storage writes, other messages overtake a response that waits for the disk.
 *
 * etcd's writer discards the queue when it gives up a stream. That can be long after the connection
 * has ended, and after the next one was accepted, but it is before any further message leaves. */
#include "impl.h"

#define ROUNDS 3

static struct peer *peer_of(struct raft_process *p, member_id_t id)
{
    for (size_t i = 0; i < p->peers.count; i++) {
        if (p->peers.items[i].id == id) {
            return &p->peers.items[i];
        }
    }
    struct peer *peer = ARRAY_PUSH(p->mem, p->peers);
    peer->id = id;
    return peer;
}

void raft_process_stream(struct raft_process *p, member_id_t to, bool open)
{
    struct peer *peer = peer_of(p, to);
    peer->may_discard |= peer->streams > 0;
    peer->streams += open ? 1 : -1;
    memset(peer->requests, 0, sizeof(peer->requests));
}

static const struct {
    enum etcd_message_type request;
    enum etcd_message_type response;
} types[REQUEST_KINDS] = {[REQUEST_VOTE] = {ETCD_VOTE, ETCD_VOTE_RESULT},
                          [REQUEST_PRE_VOTE] = {ETCD_PRE_VOTE, ETCD_PRE_VOTE_RESULT},
                          [REQUEST_APPEND] = {ETCD_APPEND, ETCD_APPEND_RESULT},
                          [REQUEST_HEARTBEAT] = {ETCD_HEARTBEAT, ETCD_HEARTBEAT_RESULT}};

/* Of the responses to appends in one batch, etcd sends only the last. A heartbeat of an earlier
 * term gets such a response, too. */
static void drop_other_appends(struct raft_process *p, member_id_t leader)
{
    for (size_t i = 0; i < p->peers.count; i++) {
        if (p->peers.items[i].id != leader) {
            p->peers.items[i].requests[REQUEST_APPEND].term = 0;
            p->peers.items[i].requests[REQUEST_HEARTBEAT].has_rival = true;
        }
    }
}

/* True if a message of another leader was read so recently that Raft may still see it last. */
static bool has_recent_rival(const struct raft_process *p, int64_t now_ns, member_id_t leader)
{
    ARRAY_EACH (peer, p->peers) {
        if (peer->id != leader && now_ns < peer->rival_until_ns) {
            return true;
        }
    }
    return false;
}

void silence_read(struct raft_process *p, int64_t now_ns, const struct etcd_message *m)
{
    struct peer *peer = peer_of(p, m->from);
    if (etcd_message_is_of_leader(m)) {
        drop_other_appends(p, m->from);
        peer->rival_until_ns = now_ns + p->start.election_ns / 2;
    }
    if (peer->streams == 0 || m->to != p->id || m->cluster != p->cluster) {
        return;
    }
    for (size_t kind = 0; kind < REQUEST_KINDS; kind++) {
        const struct open_request *earlier = &peer->requests[kind];
        const bool replaces =
            m->term > earlier->term || (earlier->may_be_discarded && !peer->may_discard);
        if (m->type == types[kind].request && replaces) {
            peer->requests[kind] = (struct open_request){
                .term = m->term,
                .own_term = p->state.term,
                .is_transfer = m->context != 0,
                .may_be_discarded = peer->may_discard,
                .may_wait_for_disk = p->start.host->has_disk_fault(p->start.data),
                .has_rival = has_recent_rival(p, now_ns, m->from)};
        }
    }
}

static bool has_later_term(const struct raft_process *p, const struct open_request *request)
{
    return MAX(p->state.term, p->highest_term) > request->term;
}

/* A member ignores a candidate while it may have a leader (thesis 4.2.3). It rejects a request of
 * an earlier term, so that the sender learns the present one (thesis 3.3). etcd omits that only for
 * votes: such a candidate times out, and its next request has a later term or is a pre-vote. */
static bool may_ignore(const struct raft_process *p, enum request_kind kind,
                       const struct open_request *request)
{
    const bool may_be_stale = has_later_term(p, request);
    if (kind == REQUEST_APPEND || kind == REQUEST_HEARTBEAT) {
        return may_be_stale && request->has_rival;
    }
    if (kind == REQUEST_VOTE && may_be_stale) {
        return true;
    }
    if (request->is_transfer) {
        return false;
    }
    for (size_t i = p->terms.count; i-- > 0 && p->terms.items[i]->term >= request->own_term;) {
        const struct term_view *t = p->terms.items[i];
        if (t->term < request->term && (t->leader != 0 || t->leads || t == p->led)) {
            return true;
        }
    }
    return false;
}

static void count_round(struct raft_process *p, int64_t now_ns, member_id_t from,
                        enum request_kind kind, struct open_request *request)
{
    request->may_wait_for_disk |= p->start.host->has_disk_fault(p->start.data);
    if (p->start.host->is_held(p->start.data)) {
        request->rounds = 0;
        return;
    }
    if (request->rounds > 0 && now_ns - request->round_ns < p->start.election_ns / 2) {
        return;
    }
    request->round_ns = now_ns;
    if (++request->rounds < ROUNDS) {
        return;
    }
    const bool is_missing = !may_ignore(p, kind, request);
    /* MsgHeartbeatResp never waits, but a heartbeat of an earlier term gets MsgAppResp. */
    const bool may_wait =
        request->may_wait_for_disk && (kind != REQUEST_HEARTBEAT || has_later_term(p, request));
    if (is_missing && (request->may_be_discarded || may_wait)) {
        process_undecided(p, RULE_MESSAGE_ANSWERED);
    } else if (is_missing) {
        process_violated(p, RULE_MESSAGE_ANSWERED,
                         "has received %s from %s in term %llu, and keeps sending it other "
                         "messages, but no response (etcdraft.tla, ReceiveDirect)",
                         etcd_message_name(&(struct etcd_message){.type = types[kind].request}),
                         peer_name(p, from), U(request->term));
    }
    request->term = 0;
}

/* A heartbeat of an earlier term is rejected like an append. */
static bool responds_to(const struct etcd_message *m, enum request_kind kind,
                        const struct open_request *request)
{
    return m->type == types[kind].response ||
           (kind == REQUEST_HEARTBEAT && m->type == ETCD_APPEND_RESULT && m->term > request->term);
}

void silence_sent(struct raft_process *p, int64_t now_ns, const struct etcd_message *m)
{
    if (m->type == ETCD_APPEND_RESULT) {
        drop_other_appends(p, m->to);
    }
    if (m->type == ETCD_APPEND || m->type == ETCD_SNAPSHOT) {
        return; /* these have connections of their own */
    }
    struct peer *peer = peer_of(p, m->to);
    peer->may_discard = false;
    for (size_t kind = 0; kind < REQUEST_KINDS; kind++) {
        struct open_request *request = &peer->requests[kind];
        if (request->term != 0 && responds_to(m, (enum request_kind)kind, request)) {
            request->term = 0;
            process_held(p, RULE_MESSAGE_ANSWERED);
        } else if (request->term != 0) {
            count_round(p, now_ns, m->to, (enum request_kind)kind, request);
        }
    }
}
