/* Links that other members have dialled: answers the hello of the other member, then passes on its
 * records. */
#include "base/assert.h"
#include "base/probe.h"
#include "link.h"
#include "wire.h"

/* Maximum number of accepted links. Each member dials one link, but may dial again before this side
 * notices that the old link is broken. */
#define ACCEPTED_MAX (4 * MEMBERS_MAX)
/* Maximum number of those without an accepted hello, beside one for each member. */
#define STRANGERS_MAX 16

void links_changed(struct peers *peers)
{
    if (peers_gone(peers)) {
        buf_fini(&peers->scratch);
        peers->events->closed(peers);
    }
}

void accepted_drop(struct peer_accepted *accepted)
{
    if (!accepted->closing) {
        accepted->closing = true;
        env_timer_stop(accepted->peers->env, &accepted->timer);
        env_link_close(accepted->peers->env, &accepted->env_link);
    }
}

static void reply(struct peer_accepted *accepted, struct slice record)
{
    int rv = env_link_send(accepted->peers->env, &accepted->env_link, record);
    if (rv != 0) {
        PROBE("peer.reply_refused");
    }
}

static void on_hello(struct peer_accepted *accepted, struct slice body)
{
    struct peers *peers = accepted->peers;
    struct peer_hello hello = {0};
    int rv = wire_get_hello(body, &hello);
    if (rv == ERR_PROTO) {
        PROBE("peer.bad_hello");
        accepted_drop(accepted);
        return;
    }
    struct wire_welcome welcome = {PEER_WRONG_VERSION, peers->cluster, peers->start, peers->epoch,
                                   peers->level};
    if (rv == 0) {
        welcome.refusal = peers->events->judge(peers, &hello);
    }
    if (peers->closing) {
        return;
    }
    buf_clear(&peers->scratch);
    wire_put_welcome(&peers->scratch, &welcome);
    reply(accepted, buf_slice(&peers->scratch));
    if (welcome.refusal == PEER_ACCEPTED) {
        accepted->from = hello.from;
        accepted->start = hello.start;
        accepted->epoch = hello.epoch;
        accepted->level = hello.level;
        links_met(peers, hello.from, &hello.start, hello.level);
    }
    /* A refused link stays open, so that the peer can read the reason. The peer closes it, or it is
     * dropped because it is silent. */
}

static void on_record(struct env_link *link, struct slice record)
{
    struct peer_accepted *accepted = link->data;
    struct peers *peers = accepted->peers;
    if (record.len == 0 || accepted->closing) {
        return;
    }
    accepted->heard_ns = env_now_ns(peers->env);
    uint8_t kind = record.ptr[0];
    if (kind == WIRE_HELLO) {
        on_hello(accepted, slice_from(record, 1));
    } else if (accepted->from == 0) {
        PROBE("peer.record_before_hello");
    } else if (kind == WIRE_PING) {
        uint8_t pong[WIRE_BEAT_BYTES];
        accepted->pause_ns = wire_get_pause_ns(slice_from(record, 1), LARGE_RECORD_NS);
        reply(accepted, wire_beat(pong, WIRE_PONG, accepted->pause_ns));
    } else if (kind >= PEER_KIND_USER) {
        links_received(peers, accepted->from, record.len);
        peers->events->record(peers, accepted->from, record);
    }
}

static void on_failed(struct env_link *link, int err)
{
    struct peer_accepted *accepted = link->data;
    (void)err;
    accepted_drop(accepted);
}

static void on_closed(struct env_link *link)
{
    struct peer_accepted *accepted = link->data;
    struct peers *peers = accepted->peers;
    ASSERT(peers->accepted_count > 0 && peers->links > 0);
    list_remove(&accepted->link);
    peers->accepted_count--;
    peers->links--;
    mem_free(peers->env->mem, accepted);
    links_changed(peers);
}

static const struct env_link_events link_events = {
    .record = on_record,
    .failed = on_failed,
    .closed = on_closed,
};

/* Drops the link if the other member was removed, or if it was silent for two election timeouts, to
 * which an announced pause is added. It sends three pings in each election timeout. */
static void on_timer(struct env_timer *timer)
{
    struct peer_accepted *accepted = timer->data;
    struct peers *peers = accepted->peers;
    int64_t silent_at = accepted->heard_ns + accepted->pause_ns + 2 * peers->election_ns;
    if (accepted->unwelcome) {
        PROBE("peer.removed_is_dropped");
        accepted_drop(accepted);
    } else if (env_now_ns(peers->env) >= silent_at) {
        PROBE("peer.accepted_silent");
        accepted_drop(accepted);
    } else {
        env_timer_set(peers->env, timer, silent_at);
    }
}

void accepted_retire(struct peer_accepted *accepted)
{
    struct peers *peers = accepted->peers;
    if (!accepted->unwelcome && !accepted->closing) {
        accepted->unwelcome = true;
        env_timer_set(peers->env, &accepted->timer, env_now_ns(peers->env) + peers->election_ns);
    }
}

/* At the limit, drops the oldest link without an accepted hello. A member sends its hello at once,
 * so strangers can neither keep it out nor hold many file descriptors. */
static void limit_strangers(struct peers *peers)
{
    struct peer_accepted *oldest = NULL;
    size_t count = 0;
    list_each (it, &peers->accepted) {
        struct peer_accepted *accepted = container_of(it, struct peer_accepted, link);
        if (accepted->from == 0 && !accepted->closing) {
            oldest = oldest != NULL ? oldest : accepted;
            count++;
        }
    }
    if (oldest != NULL && count >= STRANGERS_MAX + peers->by_id.count) {
        PROBE("peer.too_many_links");
        accepted_drop(oldest);
    }
}

void peers_accept(struct peers *peers, struct env_incoming *incoming)
{
    if (peers->closing || peers->accepted_count >= ACCEPTED_MAX) {
        return;
    }
    limit_strangers(peers);
    struct peer_accepted *accepted = mem_zalloc(peers->env->mem, 1, sizeof(*accepted));
    accepted->peers = peers;
    accepted->env_link = (struct env_link){.events = &link_events, .data = accepted};
    accepted->heard_ns = env_now_ns(peers->env);
    accepted->timer.fire = on_timer;
    accepted->timer.data = accepted;
    list_push_back(&peers->accepted, &accepted->link);
    peers->accepted_count++;
    peers->links++;
    env_link_accept(peers->env, incoming, &accepted->env_link);
    env_timer_set(peers->env, &accepted->timer, accepted->heard_ns + 2 * peers->election_ns);
}
