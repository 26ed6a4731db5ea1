/* Links that this member dials: connects, sends pings, and dials again after a failure of the
 * link. */
#include "base/assert.h"
#include "base/duration.h"
#include "base/macros.h"
#include "base/probe.h"
#include "link.h"
#include "wire.h"

/* Pause before the next attempt to connect, as in etcd (rafthttp: 100 ms, apart from
 * connReadTimeout). */
#define DIAL_AGAIN_NS (100 * MS_NS)
/* Interval between pings: a third of the election timeout, so that the link stays up if one record
 * is lost. */
#define PING_NS(peers) ((peers)->election_ns / 3)
/* Number of links up to which the pings of a member never pause. */
#define LINKS_FEW 6
/* How long a link counts as narrow after the last sign of it, and its least bytes per second. */
#define NARROW_NS   (60 * SEC_NS)
#define NARROW_RATE (32 * 1024)

static void send_record(struct peer *peer, struct slice record)
{
    int rv = env_link_send(peer->peers->env, &peer->env_link, record);
    if (rv != 0) {
        PROBE("peer.send_refused");
    }
}

bool dial_is_narrow(const struct peer *peer, size_t len)
{
    return len >= LARGE_RECORD_BYTES && env_now_ns(peer->peers->env) < peer->narrow_until_ns;
}

/* An entry cannot be divided, and pings wait behind it. If that takes an election timeout, each new
 * link would be dropped before the entry has arrived. So once a new link has fallen silent after a
 * large record, both sides allow such records extra time. */
int dial_send(struct peer *peer, struct slice record)
{
    struct env *env = peer->peers->env;
    peer->sent_large = peer->sent_large || record.len >= LARGE_RECORD_BYTES;
    if ((int64_t)record.len * SEC_NS / NARROW_RATE >= 2 * peer->peers->election_ns) {
        peer->blocking_sent_ns = env_now_ns(env);
    }
    if (dial_is_narrow(peer, record.len)) {
        uint8_t ping[WIRE_BEAT_BYTES];
        int64_t now = env_now_ns(env);
        int64_t extra_ns = (int64_t)record.len * SEC_NS / NARROW_RATE;
        extra_ns = extra_ns < LARGE_RECORD_NS ? extra_ns : LARGE_RECORD_NS;
        if (now + extra_ns > peer->busy_until_ns) {
            peer->busy_until_ns = now + extra_ns;
        }
        send_record(peer, wire_beat(ping, WIRE_PING, extra_ns));
    }
    return env_link_send(env, &peer->env_link, record);
}

/* True if the peer was heard within an election timeout on a link that it has dialled. */
static bool is_alive(const struct peer *peer, int64_t now)
{
    list_each (it, &peer->peers->accepted) {
        const struct peer_accepted *accepted = container_of(it, struct peer_accepted, link);
        if (accepted->from == peer->id && now - accepted->heard_ns < peer->peers->election_ns) {
            return true;
        }
    }
    return false;
}

/* True if the peer has not answered for too long. Notes whether a large record may be the cause. */
static bool check_silence(struct peer *peer, int64_t now)
{
    int64_t election_ns = peer->peers->election_ns;
    int64_t silent_ns = now - peer->heard_ns - peer->pause_ns;
    if (silent_ns < election_ns) {
        return false;
    }
    bool busy = now < peer->busy_until_ns;
    if (busy || (peer->sent_large && peer->heard_ns - peer->up_since_ns < election_ns)) {
        PROBE("peer.link_narrow");
        peer->narrow_until_ns = now + NARROW_NS;
    }
    /* The link to a live peer may be merely congested. Dropping it loses what is queued on it. But
     * if one record blocks it, this side has to redial before the peer does, or the record would be
     * sent again on the peer's link, where it gets no extra time. */
    bool blocked = peer->blocking_sent_ns >= peer->heard_ns;
    bool congested = !blocked && silent_ns < 2 * election_ns && is_alive(peer, now);
    return !busy && !congested;
}

/* Returns the pause that this member wants between its pings to the peer. It is 0 in a small
 * cluster, on all links of the leader (the hub), and while no leader is known. */
static int64_t wanted_pause_ns(const struct peer *peer)
{
    const struct peers *peers = peer->peers;
    bool depends = peers->hub == 0 || peers->hub == peers->self || peers->hub == peer->id;
    int64_t pause_ns = PEER_PAUSE_MAX_NS - PING_NS(peers);
    return depends || peers->by_id.count <= LINKS_FEW || pause_ns < 0 ? 0 : pause_ns;
}

static void wait_to_dial(struct peer *peer)
{
    peer->state = PEER_WAITING;
    env_timer_set(peer->peers->env, &peer->timer, env_now_ns(peer->peers->env) + DIAL_AGAIN_NS);
}

void dial_drop(struct peer *peer)
{
    struct peers *peers = peer->peers;
    bool was_up = peer->state == PEER_UP;
    env_timer_stop(peers->env, &peer->timer);
    if (peer->state != PEER_WAITING && peer->state != PEER_DOWN) {
        peer->state = PEER_DOWN;
        env_link_close(peers->env, &peer->env_link);
    }
    peer->up_since_ns = -1;
    if (was_up && !peer->removed && !peers->closing) {
        peers->events->down(peers, peer->id);
    }
}

/* Logs a failed TLS handshake, because it may be permanent, unlike an unreachable address. */
static void tell_if_tls(const struct peer *peer, int err)
{
    if (err <= ERR_TLS && err >= ERR_TLS_REFUSED) {
        LOG_REPEATED(peer->peers->env, WARN, 1, peer->id, "cannot connect to a member",
                     log_hex("member", peer->id), log_err(err));
    }
}

static void on_opened(struct env_link *link, int status)
{
    struct peer *peer = link->data;
    struct peers *peers = peer->peers;
    if (status != 0) {
        tell_if_tls(peer, status);
        dial_drop(peer);
        return;
    }
    const struct peer_hello hello = {peers->cluster, peers->self,  peer->id,
                                     peers->start,   peers->epoch, peers->level};
    peer->state = PEER_HELLO;
    buf_clear(&peers->scratch);
    wire_put_hello(&peers->scratch, &hello);
    send_record(peer, buf_slice(&peers->scratch));
}

static void on_welcome(struct peer *peer, struct slice body)
{
    struct peers *peers = peer->peers;
    struct wire_welcome welcome;
    if (peer->state != PEER_HELLO) {
        return; /* a second welcome: the link is up already */
    }
    if (wire_get_welcome(body, &welcome) != 0) {
        PROBE("peer.bad_welcome");
        dial_drop(peer);
        return;
    }
    if (welcome.refusal != PEER_ACCEPTED) {
        dial_drop(peer);
        peers->events->refused(peers, peer->id, welcome.refusal, welcome.cluster, welcome.epoch);
        return;
    }
    if (!peers->events->trusts(peers, peer->id, &welcome.start, welcome.epoch, welcome.level)) {
        PROBE("peer.not_trusted");
        dial_drop(peer);
        return;
    }
    peer->start = welcome.start;
    peer->epoch = welcome.epoch;
    peer->state = PEER_UP;
    links_met(peers, peer->id, &welcome.start, welcome.level);
    peer->up_since_ns = env_now_ns(peers->env);
    peer->pause_ns = 0;
    peer->sent_large = false;
    peer->busy_until_ns = 0;
    env_timer_set(peers->env, &peer->timer, peer->up_since_ns + PING_NS(peers));
    peers->events->up(peers, peer->id);
}

/* Handles the answer to a ping. The pings pause only if the peer has agreed. */
static void on_pong(struct peer *peer, struct slice body)
{
    struct peers *peers = peer->peers;
    if (peer->pinged_ns != 0) {
        histogram_add(&peer->traffic.round_trips, peer->heard_ns - peer->pinged_ns);
        peer->pinged_ns = 0;
    }
    peer->pause_ns = wire_get_pause_ns(body, wanted_pause_ns(peer));
    if (peer->pause_ns > 0) {
        env_timer_set(peers->env, &peer->timer, peer->heard_ns + peer->pause_ns + PING_NS(peers));
    }
}

static void on_record(struct env_link *link, struct slice record)
{
    struct peer *peer = link->data;
    struct peers *peers = peer->peers;
    if (record.len == 0 || peer->state == PEER_DOWN) {
        return;
    }
    peer->heard_ns = env_now_ns(peers->env);
    if (record.ptr[0] == WIRE_WELCOME) {
        on_welcome(peer, slice_from(record, 1));
    } else if (record.ptr[0] == WIRE_PONG && peer->state == PEER_UP && !peer->removed) {
        on_pong(peer, slice_from(record, 1));
    } else if (record.ptr[0] >= PEER_KIND_USER && peer->state == PEER_UP) {
        /* The peer sends its records on this link as long as the link that it dials itself is not
         * up. */
        peer->traffic.received_bytes += record.len;
        peers->events->record(peers, peer->id, record);
    }
}

static void on_failed(struct env_link *link, int err)
{
    struct peer *peer = link->data;
    tell_if_tls(peer, err);
    dial_drop(peer);
}

static void on_closed(struct env_link *link)
{
    struct peer *peer = link->data;
    struct peers *peers = peer->peers;
    ASSERT(peer->state == PEER_DOWN && peers->links > 0);
    peers->links--;
    peer->env_link.impl = NULL;
    if (peer->removed || peers->closing) {
        peer->state = PEER_WAITING;
        dial_free(peer);
        links_changed(peers);
        return;
    }
    wait_to_dial(peer);
}

static const struct env_link_events link_events = {
    .opened = on_opened,
    .record = on_record,
    .failed = on_failed,
    .closed = on_closed,
};

static bool is_ip_address(const char *host)
{
    const char *end = host;
    while (*end == '.' || (*end >= '0' && *end <= '9')) {
        end++;
    }
    return *end == 0 || strchr(host, ':') != NULL;
}

/* As in etcd, connecting may take a second and an election timeout. With short election timeouts,
 * a new attempt reaches a machine that has regained power sooner than TCP's retransmission after a
 * second. So an address that needs no lookup gets at most three election timeouts. */
static int64_t dial_timeout_ns(const struct peers *peers, const char *host)
{
    int64_t timeout_ns = SEC_NS + peers->election_ns;
    return is_ip_address(host) ? MIN(timeout_ns, 3 * peers->election_ns) : timeout_ns;
}

static void connect_next(struct peer *peer)
{
    struct peers *peers = peer->peers;
    const struct peer_address *to = &peer->addresses[peer->address_next % peer->address_count];
    peer->address_next++;
    peer->state = PEER_CONNECTING;
    peer->env_link = (struct env_link){.events = &link_events, .data = peer, .tls = to->tls};
    peer->heard_ns = env_now_ns(peers->env);
    peers->links++;
    env_timer_set(peers->env, &peer->timer, peer->heard_ns + dial_timeout_ns(peers, to->host));
    env_link_connect(peers->env, &peer->env_link, to->host, to->port);
}

static void on_timer(struct env_timer *timer)
{
    uint8_t ping[WIRE_BEAT_BYTES];
    struct peer *peer = timer->data;
    struct peers *peers = peer->peers;
    int64_t now = env_now_ns(peers->env);
    if (peer->removed) {
        dial_free(peer);
        return;
    }
    switch (peer->state) {
    case PEER_WAITING: connect_next(peer); break;
    case PEER_CONNECTING:
    case PEER_HELLO:
        PROBE("peer.dial_timeout");
        dial_drop(peer);
        break;
    case PEER_UP:
        if (check_silence(peer, now)) {
            PROBE("peer.link_silent");
            dial_drop(peer);
            break;
        }
        peer->pinged_ns = now;
        send_record(peer, wire_beat(ping, WIRE_PING, wanted_pause_ns(peer)));
        env_timer_set(peers->env, &peer->timer, now + PING_NS(peers));
        break;
    case PEER_DOWN: UNREACHABLE();
    }
}

void dial_now(struct peer *peer)
{
    if (peer->timer.fire == NULL) {
        peer->timer.fire = on_timer;
        peer->timer.data = peer;
    }
    if (peer->state == PEER_WAITING) {
        env_timer_set(peer->peers->env, &peer->timer, env_now_ns(peer->peers->env));
    }
}

void dial_end_pause(struct peer *peer)
{
    struct env *env = peer->peers->env;
    int64_t now = env_now_ns(env);
    if (peer->state == PEER_UP && !peer->removed && peer->pause_ns > 0 &&
        wanted_pause_ns(peer) == 0) {
        /* The pause counts as over now, so the peer has one election timeout from now on to answer
         * the next ping. */
        int64_t silent_ns = now - peer->heard_ns;
        peer->pause_ns = silent_ns < peer->pause_ns ? silent_ns : peer->pause_ns;
        env_timer_set(env, &peer->timer, now);
    }
}

void dial_free(struct peer *peer)
{
    struct peers *peers = peer->peers;
    peer->removed = true;
    dial_drop(peer);
    if (peer->state == PEER_DOWN) {
        return; /* dial_free is called again as soon as the link is closed */
    }
    list_remove(&peer->link);
    mem_free(peers->env->mem, peer);
}

void dial_retire(struct peer *peer)
{
    struct env *env = peer->peers->env;
    if (peer->state != PEER_UP) {
        dial_free(peer);
        return;
    }
    peer->removed = true;
    env_timer_set(env, &peer->timer, env_now_ns(env) + peer->peers->election_ns);
}
