/* Links between machines: their latency, their faults, and the connections that wait for a blocked
 * link to open. */
#include <string.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/text.h"
#include "impl.h"

/* Faults of a single link: how each one affects a chunk or record. */

static bool applies(const struct fault *fault, const struct link *link)
{
    if (link->from == link->to) {
        return fault->from == link->from && fault->to == link->to;
    }
    return (fault->from == 0 || fault->from == link->from) &&
           (fault->to == 0 || fault->to == link->to);
}

/* Returns the share of packets that the fault loses. */
static uint32_t packet_loss_ppm(const struct fault *fault)
{
    return fault->what.messages == 0 ? fault->what.loss_ppm : 0;
}

static bool loses_all(const struct fault *fault)
{
    return packet_loss_ppm(fault) >= NET_LOSS_OF_ALL && !net_fault_selects(&fault->what);
}

static bool delays_packets(const struct fault *fault)
{
    return fault->what.messages == 0 && fault->what.delay_max_ns > 0;
}

static void attach(struct link *link, const struct fault *fault)
{
    struct net *net = link->net;
    link->cut_ns = link_drops_all(link) ? link->cut_ns : net->engine->now_ns;
    link->faults =
        mem_resize(net->mem, link->faults, (link->fault_count + 1) * sizeof(struct fault_here));
    uint64_t key =
        fault->what.key != 0 ? fault->what.key : engine_rng(net->engine, fault->label, 0).key;
    link->faults[link->fault_count++] = (struct fault_here){
        .fault = fault,
        .rng = {.key = rng_hash(key, (uint64_t)link->from << 32 | link->to),
                .salt = &net->engine->salt},
    };
    link->blocked += fault->what.blocked;
    link->lossy += packet_loss_ppm(fault) != 0;
    link->loses_all += loses_all(fault);
    link->hung += fault->what.hang;
    link->refusing += fault->what.refuse;
    link->selective += fault->what.messages != 0;
}

static void detach(struct link *link, const struct fault *fault)
{
    for (size_t i = 0; i < link->fault_count; i++) {
        if (link->faults[i].fault == fault) {
            memmove(link->faults + i, link->faults + i + 1,
                    (link->fault_count - i - 1) * sizeof(struct fault_here));
            link->fault_count--;
            link->blocked -= fault->what.blocked;
            link->lossy -= packet_loss_ppm(fault) != 0;
            link->loses_all -= loses_all(fault);
            link->has_healed_rate |= fault->what.bytes_per_second != 0;
            link->has_healed_delay |= delays_packets(fault);
            link->hung -= fault->what.hang;
            link->refusing -= fault->what.refuse;
            link->selective -= fault->what.messages != 0;
            return;
        }
    }
}

struct link *link_get(struct net *net, uint32_t from, uint32_t to)
{
    ASSERT(from > 0 && from <= net->machine_count);
    ASSERT(to > 0 && to <= net->machine_count);
    struct link **at = &net->links[from * net->machine_cap + to];
    if (*at == NULL) {
        struct link *link = mem_zalloc(net->mem, 1, sizeof(*link));
        link->net = net;
        link->from = from;
        link->to = to;
        link->rng = engine_rng(net->engine, "net.link", (uint64_t)from << 32 | to);
        list_init(&link->waiters);
        list_each (it, &net->faults) {
            const struct fault *fault = container_of(it, struct fault, link);
            if (applies(fault, link)) {
                attach(link, fault);
            }
        }
        *at = link;
    }
    return *at;
}

static bool is_cut(const struct link *link)
{
    const struct net *net = link->net;
    return link->blocked > 0 || !net->machines[link->from].up || !net->machines[link->to].up;
}

bool link_is_open(const struct link *link)
{
    return link->hung == 0 && !is_cut(link);
}

bool link_holds(const struct link *link)
{
    return link->hung > 0 || (!link->net->options.tcp_backoff && is_cut(link));
}

bool link_is_silent(const struct link *link)
{
    return link->net->options.tcp_backoff && is_cut(link);
}

bool link_drops_all(const struct link *link)
{
    return link->loses_all > 0 || link_is_silent(link);
}

enum link_harm {
    HARM_KNOWN = 1, /* the other bits are valid */
    HARM_CLOSED = 2,
    HARM_NOT_PLAIN = 4
};

static uint8_t harm_of(const struct net *net, uint32_t from, uint32_t to)
{
    uint8_t *harm = &net->harms[from * net->machine_cap + to];
    if (*harm != 0) {
        return *harm;
    }
    *harm = HARM_KNOWN;
    list_each (it, &net->faults) {
        const struct fault *fault = container_of(it, struct fault, link);
        if ((fault->from == 0 || fault->from == from) && (fault->to == 0 || fault->to == to)) {
            bool hits = from != to || (fault->from == from && fault->to == to);
            *harm |= hits && (fault->what.blocked || fault->what.hang) ? HARM_CLOSED : 0;
            *harm |= fault->what.known ? 0 : HARM_NOT_PLAIN;
        }
    }
    return *harm;
}

/* Forgets what harm_of knows of the links that this fault can affect. */
static void forget_harms(struct net *net, const struct fault *fault)
{
    if (fault->from != 0 && fault->to != 0) {
        net->harms[fault->from * net->machine_cap + fault->to] = 0;
    } else if (net->harms != NULL) {
        memset(net->harms, 0, net->machine_cap * net->machine_cap);
    }
}

uint64_t net_fault_changes(const struct net *net)
{
    return net->fault_changes;
}

bool net_is_open(const struct net *net, uint32_t from, uint32_t to)
{
    return net->machines[from].up && net->machines[to].up &&
           (harm_of(net, from, to) & HARM_CLOSED) == 0;
}

bool net_is_plain(const struct net *net, uint32_t from, uint32_t to)
{
    return (harm_of(net, from, to) & HARM_NOT_PLAIN) == 0;
}

/* Latency of a link. Each chunk or record has one random number: its upper half decides the
 * latency, its lower half whether a chunk is split. */

static int64_t base_latency(const struct link *link, uint64_t draw)
{
    const struct net_options *o = &link->net->options;
    if (link->from == link->to) {
        return o->loopback_ns;
    }
    uint64_t span = (uint64_t)(o->latency_max_ns - o->latency_min_ns) + 1;
    return o->latency_min_ns + (int64_t)((draw >> 32) * span >> 32);
}

void net_distance(struct net *net, uint32_t from, uint32_t to, int64_t low_ns, int64_t high_ns)
{
    struct link *link = link_get(net, from, to);
    link->distance_low_ns = low_ns;
    link->distance_high_ns = high_ns;
}

static int64_t distance(struct link *link)
{
    return link->distance_low_ns < link->distance_high_ns
               ? rng_range(&link->rng, link->distance_low_ns, link->distance_high_ns)
               : link->distance_low_ns;
}

int64_t link_latency(struct link *link)
{
    int64_t latency_ns = base_latency(link, rng_u64(&link->rng));
    return latency_ns + distance(link);
}

int64_t pipe_transit(struct pipe *pipe)
{
    struct link *link = pipe->link;
    int64_t transit_ns = link_latency(link);
    for (size_t i = 0; i < link->fault_count; i++) {
        const struct net_fault *f = &link->faults[i].fault->what;
        if (f->messages == 0 && f->delay_max_ns > 0 &&
            fault_hits(link->faults[i].fault, &pipe->flow, 0)) {
            transit_ns += rng_range(&link->faults[i].rng, f->delay_min_ns, f->delay_max_ns);
        }
    }
    return transit_ns;
}

int64_t pipe_jitter(const struct pipe *pipe)
{
    const struct link *link = pipe->link;
    int64_t jitter_ns = link->distance_high_ns - link->distance_low_ns;
    for (size_t i = 0; i < link->fault_count; i++) {
        const struct net_fault *f = &link->faults[i].fault->what;
        if (f->messages == 0 && fault_hits(link->faults[i].fault, &pipe->flow, 0)) {
            jitter_ns += f->delay_max_ns - f->delay_min_ns;
        }
    }
    return jitter_ns;
}

int64_t pipe_mean_delay(const struct pipe *pipe)
{
    const struct link *link = pipe->link;
    const struct net_options *o = &link->net->options;
    int64_t both_ends_ns =
        link->from == link->to ? 2 * o->loopback_ns : o->latency_min_ns + o->latency_max_ns;
    both_ends_ns += link->distance_low_ns + link->distance_high_ns;
    for (size_t i = 0; i < link->fault_count; i++) {
        const struct net_fault *f = &link->faults[i].fault->what;
        if (f->delay_max_ns > 0 && fault_hits(link->faults[i].fault, &pipe->flow, 0)) {
            both_ends_ns += f->delay_min_ns + f->delay_max_ns;
        }
    }
    return both_ends_ns / 2;
}

int64_t link_split_gap(struct link *link)
{
    return base_latency(link, rng_u64(&link->rng)) / 4;
}

int64_t link_resume_delay(struct link *link)
{
    const struct net_options *o = &link->net->options;
    /* Without tcp_backoff, this time stands for the retransmission after a partition. */
    return o->tcp_backoff ? link_latency(link) : rng_range(&link->rng, MS_NS, o->resume_max_ns);
}

static void fault_fate(struct link *link, struct fault_here *here, size_t len, bool is_record,
                       struct fate *fate)
{
    const struct net_fault *f = &here->fault->what;
    if (is_record && f->loss_ppm != 0 && rng_chance(&here->rng, f->loss_ppm)) {
        fate->rejecter = !fate->lost && f->reject ? f : fate->rejecter;
        fate->lost = true;
    }
    if (f->reset_ppm != 0 && rng_chance(&here->rng, f->reset_ppm)) {
        fate->reset = true;
    }
    if (f->delay_max_ns > 0) {
        fate->arrive_ns += rng_range(&here->rng, f->delay_min_ns, f->delay_max_ns);
    }
    if (is_record && f->duplicate_ppm != 0 && rng_chance(&here->rng, f->duplicate_ppm)) {
        fate->duplicated = true;
    }
    if (is_record && f->reorder_ppm != 0 && rng_chance(&here->rng, f->reorder_ppm)) {
        int64_t most = f->reorder_ns > 0 ? f->reorder_ns : 4 * link->net->options.latency_max_ns;
        fate->reordered = true;
        fate->arrive_ns += rng_range(&here->rng, 1, most);
    }
    if (f->bytes_per_second != 0) {
        rate_enqueue(here, link->net->engine->now_ns, len, fate);
    }
    if (!is_record && f->reset_after != 0 && here->bytes < f->reset_after) {
        here->bytes += len;
        if (here->bytes >= f->reset_after) {
            fate->cut = len - (here->bytes - f->reset_after);
        }
    }
}

struct fate link_fate(struct link *link, const struct flow *flow, size_t len, bool is_record)
{
    uint64_t draw = rng_u64(&link->rng);
    struct fate fate = {.arrive_ns =
                            link->net->engine->now_ns + base_latency(link, draw) + distance(link),
                        .leaves_ns = link->net->engine->now_ns,
                        .split = (uint32_t)draw,
                        .cut = UINT64_MAX};
    for (size_t i = 0; i < link->fault_count; i++) {
        const struct fault *fault = link->faults[i].fault;
        if (fault->what.messages == 0 && fault_hits(fault, flow, len)) {
            fault_fate(link, &link->faults[i], len, is_record, &fate);
        }
    }
    return fate;
}

struct message_fate link_message_fate(struct link *link, enum message_kind kind)
{
    struct message_fate fate = {0};
    for (size_t i = 0; i < link->fault_count; i++) {
        struct fault_here *here = &link->faults[i];
        const struct net_fault *f = &here->fault->what;
        if ((f->messages >> kind & 1) != 0) {
            fate.lost |= rng_chance(&here->rng, f->loss_ppm);
            fate.delay_ns += rng_range(&here->rng, f->delay_min_ns, f->delay_max_ns);
        }
    }
    return fate;
}

uint64_t net_connection_number(const struct net_end *end)
{
    return end->conn->number;
}

bool net_has_message_faults(struct net_end *end)
{
    const struct link *link = end_peer(end)->out.link;
    return link != NULL && link->selective > 0;
}

struct message_fate net_message_fate(struct net_end *end, enum message_kind kind)
{
    return link_message_fate(end_peer(end)->out.link, kind);
}

/* Connections that wait for a blocked link to open. */

void link_wait(struct link *link, struct waiter *waiter)
{
    if (waiter->link.next == NULL) {
        list_push_back(&link->waiters, &waiter->link);
    }
}

void waiter_cancel(struct waiter *waiter)
{
    if (waiter->link.next != NULL) {
        list_remove(&waiter->link);
        waiter->link = (struct list){NULL, NULL};
    }
}

void link_kick(struct link *link)
{
    if (!link_is_open(link)) {
        return;
    }
    struct list kicked;
    list_init(&kicked);
    list_splice_back(&kicked, &link->waiters);
    while (!list_empty(&kicked)) {
        struct waiter *waiter = container_of(kicked.next, struct waiter, link);
        waiter_cancel(waiter);
        waiter->kick(waiter);
    }
}

static void kick_all(struct net *net)
{
    for (uint32_t from = 1; from <= net->machine_count; from++) {
        for (uint32_t to = 1; to <= net->machine_count; to++) {
            struct link *link = net->links[from * net->machine_cap + to];
            if (link != NULL) {
                link_kick(link);
            }
        }
    }
}

void net_machine_up(struct net *net, uint32_t machine, bool up)
{
    net->machines[machine].up = up;
    net->fault_changes++;
    waits_update(net);
    if (!up) {
        memset(net->machines[machine].waiting_ports, 0,
               sizeof(net->machines[machine].waiting_ports));
    }
    if (up) {
        kick_all(net);
        return;
    }
    /* Closed connections may still have bytes to send; they are lost with the machine's memory. */
    list_each (it, &net->conns) {
        struct conn *conn = container_of(it, struct conn, link);
        for (int i = 0; i < 2; i++) {
            if (conn->end[i].machine == machine && conn->end[i].closed) {
                pipe_lose_power(&conn->end[i].out);
            }
        }
    }
}

/* Adding and removing faults. */

/* The machines that one end of a fault stands for: one, or with 0 all. */
static uint32_t first_of(uint32_t machine)
{
    return machine != 0 ? machine : 1;
}

static uint32_t last_of(const struct net *net, uint32_t machine)
{
    return machine != 0 ? machine : (uint32_t)net->machine_count;
}

void net_fault_add(struct net *net, const char *label, uint32_t from, uint32_t to,
                   const struct net_fault *what)
{
    struct fault *fault = mem_zalloc(net->mem, 1, sizeof(*fault));
    fault->label = text_copy(net->mem, label);
    fault->from = from;
    fault->to = to;
    fault->what = *what;
    fault->established = net->established;
    net->fault_changes++;
    list_push_back(&net->faults, &fault->link);
    forget_harms(net, fault);
    for (uint32_t a = first_of(fault->from); a <= last_of(net, fault->from); a++) {
        for (uint32_t b = first_of(fault->to); b <= last_of(net, fault->to); b++) {
            struct link *link = net->links[a * net->machine_cap + b];
            if (link != NULL && applies(fault, link)) {
                attach(link, fault);
            }
        }
    }
    waits_update(net);
}

static void fault_free(struct net *net, struct fault *fault)
{
    forget_harms(net, fault);
    for (uint32_t a = first_of(fault->from); a <= last_of(net, fault->from); a++) {
        for (uint32_t b = first_of(fault->to); b <= last_of(net, fault->to); b++) {
            struct link *link = net->links[a * net->machine_cap + b];
            if (link != NULL) {
                detach(link, fault);
            }
        }
    }
    list_remove(&fault->link);
    mem_free(net->mem, fault->label);
    mem_free(net->mem, fault);
}

bool net_heal(struct net *net, const char *label)
{
    bool found = false;
    bool had_rate = false;
    bool had_delay = false;
    list_each_safe (it, &net->faults) {
        struct fault *fault = container_of(it, struct fault, link);
        if (label == NULL || strcmp(fault->label, label) == 0) {
            had_rate |= fault->what.bytes_per_second != 0;
            had_delay |= delays_packets(fault);
            fault_free(net, fault);
            found = true;
        }
    }
    if (had_rate) {
        rates_release_all(net);
    }
    if (had_delay) {
        delays_release_all(net);
    }
    if (found) {
        net->fault_changes++;
        waits_update(net);
        kick_all(net);
    }
    return found;
}

void links_free(struct net *net)
{
    while (!list_empty(&net->faults)) {
        fault_free(net, container_of(net->faults.next, struct fault, link));
    }
    for (size_t i = 0; i < net->machine_cap * net->machine_cap; i++) {
        if (net->links[i] != NULL) {
            mem_free(net->mem, net->links[i]->faults);
            mem_free(net->mem, net->links[i]);
        }
    }
    mem_free(net->mem, net->links);
    mem_free(net->mem, net->harms);
}
