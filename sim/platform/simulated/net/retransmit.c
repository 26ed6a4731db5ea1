/* What the sender of a stream does when packets are lost. A partition is the loss of all of them.
 *
 * Each packet and each acknowledgement passes its link or not. A segment arrives when none of its
 * packets is missing, and later segments wait behind it. The sender learns of a loss in two ways:
 *
 *   - A later packet is acknowledged. It then resends the missing ones after a round trip (RACK,
 *     RFC 8985). So most losses in a large write or a busy stream cost little.
 *   - Its timer expires (RFC 6298). It then resends only the first packet, with a timeout that
 *     doubles, and sends no new data until that packet is acknowledged.
 *
 * Packets that do not fit into the congestion window (congestion.c) count as missing, too, and are
 * sent with the repairs of the next round trip.
 *
 * Whether an acknowledgement passes is decided together with its packet, so a stream without losses
 * has no event and no random draw here. */
#include "base/macros.h"
#include "impl.h"

/* For how long Linux retransmits for a closed socket: what the default of tcp_orphan_retries
 * amounts to (Documentation/networking/ip-sysctl.rst). */
#define ORPHAN_LIMIT_NS (102 * SEC_NS)

#define PROBE_DELAY_NS  (2 * MS_NS) /* beyond two round trips (RFC 8985, 7.2) */

/* What has become of the packets that the sender has sent at one moment. */
struct flight {
    bool has_hole; /* a packet before the next one is missing */
    bool arrived;
    bool acknowledged;
    bool hole_reported; /* a packet behind a missing one was acknowledged */
};

static struct engine *engine_of(const struct pipe *pipe)
{
    return pipe->link->net->engine;
}

static struct pipe *back_of(const struct pipe *pipe)
{
    return &pipe->to->out;
}

static int64_t round_trip_ns(const struct pipe *pipe)
{
    return pipe_mean_delay(pipe) + pipe_mean_delay(back_of(pipe));
}

int64_t retransmit_rto_ns(const struct pipe *pipe)
{
    int64_t jitter_ns = pipe_jitter(pipe) + pipe_jitter(back_of(pipe));
    return tcp_rto_ns(round_trip_ns(pipe) + pipe->lateness_ns,
                      jitter_ns + 4 * pipe->lateness_variation_ns);
}

/* The sender learns of all packets that have arrived. If earlier acknowledgements were lost, it
 * measures a long round trip, which raises its timeout (RFC 6298, 2.3). `fresh` packets have only
 * just arrived. */
static void acknowledge(struct pipe *pipe, size_t fresh)
{
    struct retransmit *r = &pipe->retransmit;
    congestion_note_acknowledged(&pipe->congestion, engine_of(pipe)->now_ns, round_trip_ns(pipe),
                                 r->unacknowledged + fresh);
    int64_t late_ns = r->unacknowledged > 0 ? engine_of(pipe)->now_ns - r->arrived_ns : 0;
    int64_t error_ns = MAX(late_ns - pipe->lateness_ns, pipe->lateness_ns - late_ns);
    pipe->lateness_variation_ns = (3 * pipe->lateness_variation_ns + error_ns) / 4;
    pipe->lateness_ns = (7 * pipe->lateness_ns + late_ns) / 8;
    r->unacknowledged = 0;
}

/* The state of the sender ---------------------------------------------------------------------- */

void retransmit_stop(struct pipe *pipe)
{
    engine_cancel(pipe->from->conn->net->engine, &pipe->retransmit.timer);
    pipe->retransmit = (struct retransmit){0};
    pipe->congestion.repair_window = 0;
    wait_end(pipe);
}

/* Returns when the sender gives up unless it gets an acknowledgement. */
static int64_t limit_ns(const struct pipe *pipe)
{
    const struct net_end *end = pipe->from;
    int64_t default_ns = end->closed ? ORPHAN_LIMIT_NS : NET_RETRANSMIT_LIMIT_NS;
    return pipe->retransmit.since_ns +
           (end->timers.user_ns != 0 ? end->timers.user_ns : default_ns);
}

static void timer_event(struct engine_event *event);

static void set_timer(struct pipe *pipe, enum retransmit_action action, int64_t at_ns)
{
    struct retransmit *r = &pipe->retransmit;
    r->action = action;
    r->timer.run = timer_event;
    r->timer.kind = ENGINE_STEP;
    /* As in Linux, the first retransmission precedes the shortest TCP_USER_TIMEOUT. */
    engine_set(engine_of(pipe), &r->timer, r->timeouts > 0 ? MIN(at_ns, limit_ns(pipe)) : at_ns);
}

static bool is_repairing(const struct pipe *pipe)
{
    return pipe->congestion.repair_window != 0;
}

/* Returns when the next timeout is due. A sender that repairs a loss sends no probe, so its first
 * timeout already doubles. */
static int64_t next_timeout_ns(const struct pipe *pipe)
{
    return tcp_data_retry_ns(engine_of(pipe)->now_ns, retransmit_rto_ns(pipe),
                             pipe->retransmit.timeouts + (is_repairing(pipe) ? 1 : 0));
}

static size_t window_room(struct pipe *pipe)
{
    const struct retransmit *r = &pipe->retransmit;
    return congestion_room(&pipe->congestion, engine_of(pipe)->now_ns, r->lost + r->unacknowledged);
}

/* Starts the timeout for what is unacknowledged now. */
static void restart(struct pipe *pipe)
{
    struct retransmit *r = &pipe->retransmit;
    r->pending = true;
    r->probed = false;
    r->timeouts = 0;
    r->since_ns = engine_of(pipe)->now_ns;
    r->due_ns = next_timeout_ns(pipe);
    congestion_begin(&pipe->congestion, 0);
    set_timer(pipe, RETRANSMIT_TIMEOUT, r->due_ns);
}

void retransmit_note_faster_link(struct pipe *pipe)
{
    struct retransmit *r = &pipe->retransmit;
    const int64_t round_end_ns = engine_of(pipe)->now_ns + round_trip_ns(pipe);
    pipe->congestion.round_end_ns = MIN(pipe->congestion.round_end_ns, round_end_ns);
    if (!engine_is_set(&r->timer)) {
        return;
    }
    r->due_ns = MIN(r->due_ns, next_timeout_ns(pipe));
    const int64_t at_ns = r->action == RETRANSMIT_TIMEOUT ? r->due_ns : round_end_ns;
    if (at_ns < r->timer.at_ns) {
        set_timer(pipe, r->action, at_ns);
    }
}

/* The sender has received an acknowledgement. */
static void take_acknowledgement(struct pipe *pipe, bool hole_reported)
{
    struct retransmit *r = &pipe->retransmit;
    if (r->missing == 0 && r->unacknowledged == 0) {
        retransmit_stop(pipe);
        return;
    }
    bool was_due = r->pending && r->action == RETRANSMIT_REPAIR;
    int64_t repair_ns = was_due ? r->timer.at_ns : engine_of(pipe)->now_ns + round_trip_ns(pipe);
    r->has_backlog = r->missing > 0 && (r->has_backlog || r->timeouts > 0);
    restart(pipe);
    if ((hole_reported || was_due || r->has_backlog) && r->missing > 0) {
        set_timer(pipe, RETRANSMIT_REPAIR, repair_ns);
    }
}

/* Sets the timer according to what the sender has learned from the flight. */
static void conclude(struct pipe *pipe, const struct flight *flight)
{
    struct retransmit *r = &pipe->retransmit;
    const struct congestion *c = &pipe->congestion;
    r->lost = MIN(r->lost, r->missing);
    r->has_backlog &= r->missing > 0;
    if (flight->acknowledged) {
        take_acknowledgement(pipe, flight->hole_reported);
    } else if (!r->pending) {
        restart(pipe);
    }
    if (r->pending) {
        bool may_probe = r->action == RETRANSMIT_TIMEOUT && r->timeouts == 0 && !r->probed &&
                         !is_repairing(pipe);
        int64_t probe_ns = engine_of(pipe)->now_ns + 2 * round_trip_ns(pipe) + PROBE_DELAY_NS;
        if (r->has_backlog && r->action != RETRANSMIT_REPAIR && r->timeouts == 0 &&
            c->acknowledged > 0 && c->round_end_ns > engine_of(pipe)->now_ns) {
            set_timer(pipe, RETRANSMIT_REPAIR, c->round_end_ns);
        } else if (may_probe && r->lost + r->unacknowledged > 1 && probe_ns < r->due_ns) {
            set_timer(pipe, RETRANSMIT_PROBE, probe_ns);
        }
        wait_note_loss(pipe);
    }
    /* Every packet also acknowledges what has arrived from the peer. */
    struct pipe *back = back_of(pipe);
    if (flight->arrived && back->retransmit.unacknowledged > 0 && !back->retransmit.has_given_up) {
        acknowledge(back, 0);
        take_acknowledgement(back, false);
    }
}

/* Sending packets ------------------------------------------------------------------------------ */

/* Sends one packet, and returns true if the receiver has it now. A peer that no longer knows the
 * connection keeps nothing, so a packet for it counts only if its reset comes back. */
static bool send_packet(struct pipe *pipe, size_t payload, struct flight *flight)
{
    bool arrives = packet_passes(pipe, payload);
    bool is_answered = arrives && packet_passes(back_of(pipe), 0);
    if (!arrives || (!is_answered && end_is_gone(pipe->to))) {
        pipe->retransmit.lost++;
        pipe->retransmit.lost_bytes = payload;
        flight->has_hole = true;
        return false;
    }
    flight->arrived = true;
    flight->acknowledged |= is_answered;
    flight->hole_reported |= is_answered && flight->has_hole;
    if (is_answered) {
        acknowledge(pipe, 1);
    } else if (pipe->retransmit.unacknowledged++ == 0) {
        pipe->retransmit.arrived_ns = engine_of(pipe)->now_ns;
    }
    return true;
}

static void note_arrival(struct pipe *pipe, struct segment *segment)
{
    segment->missing--;
    pipe->retransmit.missing--;
}

static void note_missing(struct pipe *pipe, struct segment *segment)
{
    segment->missing = MAX((segment->len - segment->at + PACKET_BYTES - 1) / PACKET_BYTES, 1);
    pipe->retransmit.missing += segment->missing;
}

/* Returns the payload of the packet that begins with this segment, and sets *end to the first
 * segment that is not in it. Small segments that follow each other share a packet. */
static size_t pack(struct pipe *pipe, struct segment *first, struct list **end)
{
    size_t payload = MIN(first->len, PACKET_BYTES);
    for (*end = first->link.next; *end != &pipe->segments; *end = (*end)->next) {
        const struct segment *next = container_of(*end, struct segment, link);
        if (next->missing != 1 || payload + next->len >= PACKET_BYTES) {
            break;
        }
        payload += next->len;
    }
    return payload;
}

/* Sends up to `count` packets with missing data. Returns true if that was all of it. */
static bool resend(struct pipe *pipe, size_t count, struct flight *flight)
{
    int64_t arrive_ns = engine_of(pipe)->now_ns + pipe_transit(pipe);
    size_t left = pipe->retransmit.missing;
    for (struct list *it = pipe->segments.next, *end; left > 0 && count > 0; it = end) {
        struct segment *first = container_of(it, struct segment, link);
        end = it->next;
        for (uint32_t packets = first->missing; packets > 0 && count > 0; packets--, count--) {
            bool has_arrived = send_packet(pipe, pack(pipe, first, &end), flight);
            for (struct list *part = it; part != end; part = part->next, left--) {
                struct segment *segment = container_of(part, struct segment, link);
                if (has_arrived) {
                    note_arrival(pipe, segment);
                    segment->arrive_ns = MAX(segment->arrive_ns, arrive_ns);
                }
            }
        }
    }
    return left == 0;
}

/* Resends the first packet that is not acknowledged. The receiver may have it already. */
static void resend_first(struct pipe *pipe, struct flight *flight)
{
    struct retransmit *r = &pipe->retransmit;
    if (r->unacknowledged == 0 && r->missing > 0) {
        (void)resend(pipe, 1, flight);
    } else {
        flight->arrived = packet_passes(pipe, 0);
        flight->acknowledged = flight->arrived && packet_passes(back_of(pipe), 0);
        r->arrived_ns = flight->arrived ? engine_of(pipe)->now_ns : r->arrived_ns;
        if (flight->acknowledged) {
            acknowledge(pipe, 0);
        }
        if (flight->acknowledged && end_has_failed_alone(pipe->to)) {
            end_fail_later(pipe->from, ERR_CONN_RESET);
        }
    }
    flight->hole_reported = flight->acknowledged;
}

/* An open end fails. A closed one is forgotten without a word, so its peer waits on. */
static void give_up(struct pipe *pipe)
{
    pipe->retransmit.has_given_up = true;
    end_time_out(pipe->from);
}

static void timer_event(struct engine_event *event)
{
    struct pipe *pipe = container_of(event, struct pipe, retransmit.timer);
    struct retransmit *r = &pipe->retransmit;
    int64_t now_ns = engine_of(pipe)->now_ns;
    enum retransmit_action action = r->action;
    struct flight flight = {0};
    if ((r->timeouts > 0 && now_ns >= limit_ns(pipe)) ||
        (pipe->from->closed && pipe->from->is_reset_alone)) {
        give_up(pipe);
        return;
    }
    r->probed = action != RETRANSMIT_REPAIR;
    if (action == RETRANSMIT_TIMEOUT && r->timeouts++ == 0) {
        congestion_note_timeout(&pipe->congestion);
    } else if (action == RETRANSMIT_REPAIR && r->lost > 0) {
        congestion_note_loss(&pipe->congestion, now_ns);
    } else if (action == RETRANSMIT_REPAIR) {
        congestion_note_repair(&pipe->congestion, now_ns);
    }
    if (action != RETRANSMIT_PROBE) {
        r->lost = 0;
        r->due_ns = next_timeout_ns(pipe);
    }
    set_timer(pipe, RETRANSMIT_TIMEOUT, r->due_ns);
    if (action == RETRANSMIT_REPAIR) {
        r->has_backlog = !resend(pipe, window_room(pipe), &flight);
    } else {
        resend_first(pipe, &flight);
    }
    conclude(pipe, &flight);
    pipe_schedule(pipe);
}

void retransmit_note_sent(struct pipe *pipe, struct segment *segment)
{
    struct retransmit *r = &pipe->retransmit;
    if (r->pending || pipe_may_drop(pipe)) {
        congestion_begin(&pipe->congestion, (pipe->in_flight - segment->len) / PACKET_BYTES);
    } else {
        pipe->congestion.window = 0;
        if (!back_of(pipe)->retransmit.pending && pipe->lateness_ns == 0) {
            return;
        }
    }
    struct flight flight = {.has_hole = r->missing > 0};
    note_missing(pipe, segment);
    if (r->timeouts > 0 || r->has_backlog) {
        wait_note_loss(pipe);
        return;
    }
    size_t count = MIN(window_room(pipe), segment->missing);
    r->has_backlog = count < segment->missing;
    for (size_t i = 0; i < count; i++) {
        if (send_packet(pipe, MIN(segment->len - i * PACKET_BYTES, PACKET_BYTES), &flight)) {
            note_arrival(pipe, segment);
        }
    }
    conclude(pipe, &flight);
}

bool retransmit_loses_on_the_way(struct pipe *pipe, struct segment *segment)
{
    bool is_lost = end_is_gone(pipe->to)
                       ? pipe_drops_all(pipe, 0) || pipe_drops_all(back_of(pipe), 0)
                       : link_drops_all(pipe->link) && segment->arrive_ns > pipe->link->cut_ns;
    if (is_lost && !segment->outlives_sender) {
        note_missing(pipe, segment);
        pipe->retransmit.lost += segment->missing;
        conclude(pipe, &(struct flight){0});
    }
    return segment->missing > 0;
}

bool retransmit_holds_record(struct pipe *pipe)
{
    if (pipe_drops_all(pipe, 0) || pipe_drops_all(back_of(pipe), 0)) {
        conclude(pipe, &(struct flight){0});
        return true;
    }
    if (pipe->retransmit.pending && pipe->retransmit.timeouts == 0) {
        retransmit_stop(pipe);
    }
    return pipe->retransmit.pending;
}
