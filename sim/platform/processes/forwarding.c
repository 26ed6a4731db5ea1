/* The way of a packet through the switch: the faults of its link, its delay, a fault that holds it
 * back, and its delivery. */
#include <string.h>

#include "flow.h"

struct kept_packet {
    struct list link;
    struct link_passage passage;
    struct segment segment;
    uint8_t data[];
};

static void transmit(struct packet_switch *sw, struct flow_end *from, const struct segment *s);

static struct kept_packet *packet_at(struct list *it)
{
    return container_of(it, struct kept_packet, link);
}

static struct kept_packet *keep(struct packet_switch *sw, const struct segment *s)
{
    struct kept_packet *packet = mem_zalloc(sw->mem, 1, sizeof(*packet) + s->data.len);
    packet->segment = *s;
    packet->segment.data.ptr = packet->data;
    if (s->data.len > 0) {
        memcpy(packet->data, s->data.ptr, s->data.len);
    }
    return packet;
}

static void inject(struct packet_switch *sw, const struct station *to, const struct segment *s)
{
    uint8_t bytes[NET_MTU_BYTES];
    hub_send(&sw->hub, to->netns.hub_index, segment_write(s, bytes));
}

/* Gives the segment to the socket of an end, as coming from its remote port. */
static void inject_at(struct packet_switch *sw, const struct flow_end *to, struct segment s)
{
    s.from_address = INADDR_LOOPBACK;
    s.from_port = to->remote_port;
    s.to_address = to->address;
    s.to_port = to->port;
    inject(sw, to->station, &s);
}

static void answer_with_reset(struct packet_switch *sw, const struct station *sender,
                              const struct segment *s)
{
    const struct segment reset = segment_reset_for(s);
    if (!segment_has(s, TH_RST)) {
        inject(sw, sender, &reset);
    }
}

static void advance(uint32_t *end, uint32_t seq)
{
    *end = seq_is_after(seq, *end) ? seq : *end;
}

static bool is_partitioned(struct packet_switch *sw, const struct flow_end *from)
{
    return !sw->has_power(sw, from->peer->machine) ||
           links_blocked(sw->links, from->machine, from->peer->machine);
}

bool forwarding_is_cut(struct packet_switch *sw, const struct flow_end *from)
{
    return sw->tcp_backoff && is_partitioned(sw, from);
}

static bool is_held_back(struct packet_switch *sw, const struct flow_end *from)
{
    return !sw->has_power(sw, from->peer->machine) ||
           !links_open(sw->links, from->machine, from->peer->machine);
}

static void lose(struct packet_switch *sw, struct flow_end *from, const struct segment *s)
{
    if (segment_end(s) != s->seq) {
        waits_note_loss(sw, from, segment_end(s), segment_ip_bytes(s));
    }
    if (segment_has(s, TH_ACK)) {
        waits_note_loss(sw, from->peer, s->ack, 0);
    }
}

static void deliver(struct packet_switch *sw, struct flow_end *from, const struct segment *s)
{
    struct flow_end *to = from->peer;
    if (to->is_forgotten) {
        const struct segment reset = segment_reset_for(s);
        if (!segment_has(s, TH_RST) && !from->is_forgotten) {
            transmit(sw, to, &reset);
        }
        return;
    }
    inject_at(sw, to, *s);
    if (segment_end(s) != s->seq) {
        advance(&from->delivered_end, segment_end(s));
    }
    if (segment_has(s, TH_ACK) && !segment_has(s, TH_RST) && seq_is_after(s->ack, to->acked_end)) {
        to->acked_end = s->ack;
        from->flow->established_ns = MIN(from->flow->established_ns, switch_now_ns(sw));
        waits_note_progress(sw, to);
    }
}

/* True if the segment has nothing to hold, or is the retransmission of one that is held. */
static bool adds_nothing(const struct flow_end *from, const struct segment *s)
{
    if (segment_end(s) == s->seq) {
        return !segment_has(s, TH_RST);
    }
    list_each (it, &from->held) {
        const struct segment *held = &packet_at(it)->segment;
        if (held->seq == s->seq && segment_end(held) == segment_end(s)) {
            return true;
        }
    }
    return false;
}

/* Holds the data of a segment back, but lets its acknowledgement pass. So the other direction goes
 * on, and after the fault nothing waits for a retransmission. */
static void hold(struct packet_switch *sw, struct flow_end *from, const struct segment *s)
{
    if (!adds_nothing(from, s)) {
        list_push_back(&from->held, &keep(sw, s)->link);
    }
    if (!segment_has(s, TH_SYN | TH_RST) && !from->peer->is_forgotten) {
        struct segment ack = *s;
        ack.flags = TH_ACK;
        ack.data.len = 0;
        deliver(sw, from, &ack);
    }
}

static void arrive(struct packet_switch *sw, struct flow_end *from, const struct segment *s)
{
    if (forwarding_is_cut(sw, from)) {
        lose(sw, from, s);
    } else if (is_held_back(sw, from)) {
        hold(sw, from, s);
    } else {
        deliver(sw, from, s);
    }
}

static void delay(struct packet_switch *sw, struct flow_end *from, const struct segment *s,
                  const struct packet_fate *fate)
{
    struct kept_packet *packet = keep(sw, s);
    struct list *before = from->delayed.prev;
    from->last_arrival_ns = MAX(from->last_arrival_ns, fate->arrival_ns); /* jitter keeps order */
    packet->passage.departure_ns = fate->departure_ns;
    packet->passage.arrival_ns = from->last_arrival_ns + fate->reordered_ns;
    while (before != &from->delayed &&
           packet_at(before)->passage.arrival_ns > packet->passage.arrival_ns) {
        before = before->prev;
    }
    list_push_front(before, &packet->link);
    if (list_empty(&from->link)) {
        list_push_back(&sw->delaying, &from->link);
    }
}

static void reject(struct packet_switch *sw, struct flow_end *from, const struct segment *s,
                   enum packet_outcome outcome)
{
    uint8_t bytes[NET_MTU_BYTES];
    if (from->is_forgotten) {
        return;
    }
    if (outcome == PACKET_REJECTED) {
        hub_send(&sw->hub, from->station->netns.hub_index, segment_write_rejection(s, bytes));
    } else if (outcome == PACKET_REJECTED_BY_RESET && !segment_has(s, TH_RST)) {
        answer_with_reset(sw, from->station, s);
        waits_note_reset(sw, from);
    }
}

static void transmit(struct packet_switch *sw, struct flow_end *from, const struct segment *s)
{
    const int64_t now_ns = switch_now_ns(sw);
    struct link_packet packet = flow_packet(from, segment_ip_bytes(s));
    if (forwarding_is_cut(sw, from)) {
        lose(sw, from, s);
        return;
    }
    packet.ends_chunk = segment_has(s, TH_PUSH);
    const struct packet_fate fate = links_packet_fate(sw->links, &packet, now_ns);
    if (fate.outcome == PACKET_BREAKS_CONNECTION) {
        forwarding_reset(sw, from->flow);
    } else if (fate.outcome != PACKET_PASSES) {
        reject(sw, from, s, fate.outcome);
        lose(sw, from, s);
    }
    for (int i = 0; i < fate.copies; i++) {
        if (fate.arrival_ns + fate.reordered_ns > now_ns || !list_empty(&from->delayed)) {
            delay(sw, from, s, &fate);
        } else {
            arrive(sw, from, s);
        }
    }
}

static void note_sent(struct flow_end *from, struct segment *s)
{
    const uint8_t *timestamp = segment_timestamp(s);
    if (timestamp != NULL) {
        memcpy(from->timestamp, timestamp, sizeof(from->timestamp));
    }
    if (segment_has(s, TH_SYN) && from->flow->established_ns == NOT_ESTABLISHED_NS) {
        from->sent_end = from->delivered_end = from->acked_end = s->seq;
    }
    if (!segment_has(s, TH_RST)) {
        advance(&from->sent_end, segment_end(s));
    }
    from->has_sent = true;
    from->flow->was_used = true;
}

void forwarding_receive(struct packet_switch *sw, const struct station *station,
                        struct slice packet)
{
    struct segment s;
    if (!segment_read(packet, &s)) {
        return;
    }
    struct flow_end *from = flows_find(sw, station, &s);
    if (from != NULL && !sw->has_power(sw, from->machine)) {
        forwarding_forget(sw, from);
    }
    if (from == NULL || from->is_forgotten) {
        answer_with_reset(sw, station, &s);
        return;
    }
    note_sent(from, &s);
    transmit(sw, from, &s);
}

int64_t forwarding_deliver_due(struct packet_switch *sw)
{
    const int64_t now_ns = switch_now_ns(sw);
    int64_t next_ns = INT64_MAX;
    struct list unseen; /* a delivery may add or remove any end */
    list_init(&unseen);
    list_splice_back(&unseen, &sw->delaying);
    for (struct list *it; (it = list_pop_front(&unseen)) != NULL;) {
        struct flow_end *from = container_of(it, struct flow_end, link);
        list_push_back(&sw->delaying, it);
        while (!list_empty(&from->delayed) &&
               packet_at(from->delayed.next)->passage.arrival_ns <= now_ns) {
            struct kept_packet *packet = packet_at(list_pop_front(&from->delayed));
            arrive(sw, from, &packet->segment);
            mem_free(sw->mem, packet);
        }
        if (list_empty(&from->delayed)) {
            list_remove(it);
        }
    }
    list_each (it, &sw->delaying) {
        const struct flow_end *from = container_of(it, struct flow_end, link);
        next_ns = MIN(next_ns, packet_at(from->delayed.next)->passage.arrival_ns);
    }
    return next_ns;
}

/* Brings the packets forward that wait for a rate or delay which has ended. */
static void release_delayed(struct packet_switch *sw, struct flow_end *from)
{
    const struct link_packet any = flow_packet(from, NET_MTU_BYTES);
    const int64_t now_ns = switch_now_ns(sw);
    from->last_arrival_ns = 0;
    list_each (it, &from->delayed) {
        struct link_passage *passage = &packet_at(it)->passage;
        links_release(sw->links, &any, now_ns, passage);
        from->last_arrival_ns = MAX(from->last_arrival_ns, passage->arrival_ns);
    }
}

void forwarding_resume(struct packet_switch *sw, struct flow_end *from)
{
    release_delayed(sw, from);
    while (!list_empty(&from->held) && !is_held_back(sw, from)) {
        struct kept_packet *packet = packet_at(list_pop_front(&from->held));
        /* The receiver has seen newer acknowledgements, and would discard it (RFC 7323, 5). */
        uint8_t *timestamp = segment_timestamp(&packet->segment);
        if (timestamp != NULL) {
            memcpy(timestamp, from->timestamp, sizeof(from->timestamp));
        }
        deliver(sw, from, &packet->segment);
        mem_free(sw->mem, packet);
    }
}

void forwarding_forget(struct packet_switch *sw, struct flow_end *end)
{
    end->is_forgotten = true;
    list_splice_back(&end->held, &end->delayed);
    for (struct list *it; (it = list_pop_front(&end->held)) != NULL;) {
        mem_free(sw->mem, packet_at(it));
    }
    list_remove(&end->link);
    waits_end(sw, end);
}

/* If the number of a reset is not the next one that the socket expects, it sends an acknowledgement
 * (RFC 5961, 3.2). The reset in response to that has the right one. */
static void reset_end(struct packet_switch *sw, struct flow_end *end)
{
    if (!end->is_forgotten) {
        inject_at(sw, end,
                  (struct segment){.seq = end->peer->delivered_end,
                                   .ack = end->sent_end,
                                   .flags = TH_RST | TH_ACK});
    }
    forwarding_forget(sw, end);
}

void forwarding_reset(struct packet_switch *sw, struct flow *flow)
{
    reset_end(sw, &flow->dialler);
    reset_end(sw, &flow->server);
}
