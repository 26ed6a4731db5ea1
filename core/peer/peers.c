#include "peer/peers.h"

#include "base/assert.h"
#include "base/probe.h"
#include "link.h"

void peers_init(struct peers *peers, struct env *env, const struct peer_events *events, void *data,
                int64_t election_ns)
{
    *peers = (struct peers){.env = env, .events = events, .data = data, .election_ns = election_ns};
    list_init(&peers->dialled);
    list_init(&peers->accepted);
    map_init(&peers->by_id, env->mem);
    buf_init(&peers->scratch, env->mem);
}

void peers_identify(struct peers *peers, uint64_t cluster, member_id_t self,
                    const struct peer_start *start, uint8_t level)
{
    ASSERT(self != 0 && list_empty(&peers->dialled));
    peers->cluster = cluster;
    peers->self = self;
    peers->start = *start;
    peers->level = level;
}

void peers_enter_epoch(struct peers *peers, uint64_t epoch)
{
    peers->epoch = epoch;
}

void peers_set_hub(struct peers *peers, member_id_t hub)
{
    peers->hub = hub;
    list_each (it, &peers->dialled) {
        dial_end_pause(container_of(it, struct peer, link));
    }
}

static bool same_address(const struct peer_address *a, const struct peer_address *b)
{
    return a->port == b->port && a->tls == b->tls && strcmp(a->host, b->host) == 0;
}

static bool same_addresses(const struct peer *peer, const struct peer_address *addresses,
                           size_t count)
{
    if (peer->address_count != count) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (!same_address(&peer->addresses[i], &addresses[i])) {
            return false;
        }
    }
    return true;
}

/* Returns the index of the address to which the peer's link is up; `count`: there is none. */
static size_t find_connected(const struct peer *peer, const struct peer_address *addresses,
                             size_t count)
{
    size_t i = 0;
    if (peer == NULL || peer->state != PEER_UP) {
        return count;
    }
    const struct peer_address *used =
        &peer->addresses[(peer->address_next - 1) % peer->address_count];
    while (i < count && !same_address(used, &addresses[i])) {
        i++;
    }
    return i;
}

void peers_set(struct peers *peers, member_id_t id, const struct peer_address *addresses,
               size_t count)
{
    ASSERT(id != 0 && id != peers->self && peers->self != 0);
    ASSERT(count > 0 && count <= MEMBER_URLS_MAX);
    struct peer *peer = map_get(&peers->by_id, id);
    if (peer != NULL && same_addresses(peer, addresses, count)) {
        return;
    }
    /* A link to an address that stays is kept, because the proposals on it would be lost. */
    size_t connected = find_connected(peer, addresses, count);
    if (connected < count) {
        memcpy(peer->addresses, addresses, count * sizeof(*addresses));
        peer->address_count = count;
        peer->address_next = connected + 1;
        return;
    }
    if (peer != NULL) {
        /* The addresses of the member have changed: drops the link and dials the new addresses. */
        dial_drop(peer);
    } else {
        peer = mem_zalloc(peers->env->mem, 1, sizeof(*peer));
        peer->peers = peers;
        peer->id = id;
        peer->up_since_ns = -1;
        histogram_init_network(&peer->traffic.round_trips);
        list_push_back(&peers->dialled, &peer->link);
        map_put(&peers->by_id, id, peer);
    }
    memcpy(peer->addresses, addresses, count * sizeof(*addresses));
    peer->address_count = count;
    peer->address_next = 0;
    dial_now(peer);
}

void peers_remove(struct peers *peers, member_id_t id)
{
    struct peer *peer = map_remove(&peers->by_id, id);
    if (peer != NULL) {
        dial_retire(peer);
    }
    /* Accepted links of the member stay open for a while, so that it can receive the entry that
     * removes it. When it dials again, its hello is refused with the reason. */
    list_each (it, &peers->accepted) {
        struct peer_accepted *accepted = container_of(it, struct peer_accepted, link);
        if (accepted->from == id) {
            accepted_retire(accepted);
        }
    }
}

void peers_recheck(struct peers *peers)
{
    list_each (it, &peers->dialled) {
        struct peer *peer = container_of(it, struct peer, link);
        if (peer->state == PEER_UP &&
            !peers->events->trusts(peers, peer->id, &peer->start, peer->epoch, peer->level)) {
            PROBE("peer.unexpected_dialled");
            dial_drop(peer);
        }
    }
    list_each (it2, &peers->accepted) {
        struct peer_accepted *accepted = container_of(it2, struct peer_accepted, link);
        if (accepted->from != 0 && !accepted->closing &&
            !peers->events->trusts(peers, accepted->from, &accepted->start, accepted->epoch,
                                   accepted->level)) {
            PROBE("peer.unexpected_accepted");
            accepted_drop(accepted);
        }
    }
}

int peers_level(const struct peers *peers, member_id_t id)
{
    const struct peer *peer = map_get(&peers->by_id, id);
    return peer == NULL || peer->newest.boot == 0 ? -1 : peer->level;
}

bool peers_met_later(const struct peers *peers, member_id_t id, const struct peer_start *start)
{
    const struct peer *peer = map_get(&peers->by_id, id);
    if (peer == NULL || peer->newest.instance != start->instance) {
        return false;
    }
    return start->boot < peer->newest.boot ||
           (start->boot == peer->newest.boot && start->process != peer->newest.process);
}

static bool is_same(const struct peer_start *a, const struct peer_start *b)
{
    return a->instance == b->instance && a->boot == b->boot && a->process == b->process;
}

void links_met(struct peers *peers, member_id_t id, const struct peer_start *start, uint8_t level)
{
    struct peer *peer = map_get(&peers->by_id, id);
    if (peer == NULL || is_same(&peer->newest, start)) {
        return;
    }
    peer->newest = *start;
    peer->level = level;
    if (peer->state == PEER_UP && !is_same(&peer->start, start)) {
        PROBE("peer.earlier_dialled");
        dial_drop(peer);
    }
    list_each (it, &peers->accepted) {
        struct peer_accepted *accepted = container_of(it, struct peer_accepted, link);
        if (accepted->from == id && !is_same(&accepted->start, start)) {
            PROBE("peer.earlier_accepted");
            accepted_drop(accepted);
        }
    }
}

static struct peer_accepted *accepted_from(const struct peers *peers, member_id_t id)
{
    /* Returns the newest link, because older ones of the same member are probably broken. */
    for (struct list *it = peers->accepted.prev; it != &peers->accepted; it = it->prev) {
        struct peer_accepted *accepted = container_of(it, struct peer_accepted, link);
        if (accepted->from == id && !accepted->closing) {
            return accepted;
        }
    }
    return NULL;
}

static int send(struct peers *peers, struct peer *peer, member_id_t id, struct slice record)
{
    if (peer != NULL && peer->state == PEER_UP) {
        return dial_send(peer, record);
    }
    if (peer != NULL && dial_is_narrow(peer, record.len)) {
        return ERR_CONN_CLOSED; /* only the dialling side can announce extra time */
    }
    struct peer_accepted *accepted = accepted_from(peers, id);
    if (accepted != NULL) {
        return env_link_send(peers->env, &accepted->env_link, record);
    }
    return peer == NULL ? ERR_NOT_FOUND : ERR_CONN_CLOSED;
}

int peers_send(struct peers *peers, member_id_t id, struct slice record)
{
    ASSERT(record.len > 0 && record.ptr[0] >= PEER_KIND_USER);
    struct peer *peer = map_get(&peers->by_id, id);
    int rv = send(peers, peer, id, record);
    if (peer != NULL) {
        peer->traffic.sent_bytes += rv == 0 ? record.len : 0;
        peer->traffic.sent_failures += rv != 0;
    }
    return rv;
}

void links_received(struct peers *peers, member_id_t from, size_t len)
{
    struct peer *peer = map_get(&peers->by_id, from);
    if (peer != NULL) {
        peer->traffic.received_bytes += len;
    }
}

const struct peer_traffic *peers_traffic(const struct peers *peers, member_id_t id)
{
    const struct peer *peer = map_get(&peers->by_id, id);
    return peer != NULL ? &peer->traffic : NULL;
}

int64_t peers_up_since(const struct peers *peers, member_id_t id)
{
    const struct peer *peer = map_get(&peers->by_id, id);
    return peer == NULL ? -1 : peer->up_since_ns;
}

void peers_close(struct peers *peers)
{
    ASSERT(!peers->closing);
    peers->closing = true;
    list_each_safe (it, &peers->dialled) {
        dial_free(container_of(it, struct peer, link));
    }
    list_each_safe (it2, &peers->accepted) {
        accepted_drop(container_of(it2, struct peer_accepted, link));
    }
    map_fini(&peers->by_id);
    if (peers_gone(peers)) {
        buf_fini(&peers->scratch);
    }
}

bool peers_gone(const struct peers *peers)
{
    return peers->closing && peers->links == 0;
}
