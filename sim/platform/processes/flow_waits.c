/* Tells the observer when a connection waits for a retransmission although its links pass packets
 * (struct tcp_wait). The switch sees losses and acknowledgements. Only the kernel knows that a
 * program has closed a socket whose FIN is stuck behind lost data, or that TCP has given up. */
#include "flow.h"

static struct tcp_observer *observer_of(struct packet_switch *sw)
{
    if (sw->is_in_callback) {
        sw->enter(sw);
    }
    return sw->observer;
}

static void report_end(struct packet_switch *sw, struct flow_wait *wait)
{
    if (wait->is_reported) {
        wait->is_reported = false;
        observer_of(sw)->ended(sw->observer, wait->number);
    }
}

static void report_beginning(struct packet_switch *sw, struct flow_end *end)
{
    struct flow_wait *wait = &end->wait;
    wait->is_closed = flow_socket_state(&end->flow->dialler) != SOCKET_OPEN;
    const struct tcp_wait record = {.from = end->machine - 1,
                                    .to = end->peer->machine - 1,
                                    .lost_ns = wait->lost_ns,
                                    .open_ns = wait->open_ns,
                                    .until_ns = TCP_STILL_WAITS_NS,
                                    .closed_ns =
                                        wait->is_closed ? wait->open_ns : TCP_STILL_WAITS_NS,
                                    .handshake = end->flow->established_ns == NOT_ESTABLISHED_NS,
                                    .by_cut = wait->by_cut};
    wait->is_reported = true;
    wait->number = observer_of(sw)->began(sw->observer, &record);
}

/* Returns how many of the end's retransmissions, or of their acknowledgements, faults lose. */
static enum link_loss loss_of(struct packet_switch *sw, const struct flow_end *end)
{
    const struct link_packet there = flow_packet(end, MAX(end->wait.lost_bytes, NET_HEADER_BYTES));
    const struct link_packet back = flow_packet(end->peer, NET_HEADER_BYTES);
    enum link_loss of_data = links_loss(sw->links, &there);
    enum link_loss of_acks = links_loss(sw->links, &back);
    return MAX(of_data, of_acks);
}

/* Follows the links. Returns true if the wait is one to report. */
static bool update(struct packet_switch *sw, struct flow_end *end, int64_t now_ns)
{
    struct flow_wait *wait = &end->wait;
    enum link_loss loss = loss_of(sw, end);
    bool is_cut = forwarding_is_cut(sw, end) || forwarding_is_cut(sw, end->peer);
    wait->has_fault |= is_cut || loss != LINK_LOSES_NONE;
    if (is_cut || loss == LINK_LOSES_ALL) {
        wait->by_cut |= loss != LINK_LOSES_ALL;
        wait->open_ns = TCP_STILL_WAITS_NS;
        report_end(sw, wait);
        return false;
    }
    wait->open_ns = MIN(wait->open_ns, now_ns);
    return end->flow->established_ns == NOT_ESTABLISHED_NS ||
           now_ns - wait->lost_ns > TCP_SHORT_WAIT_NS ||
           (wait->has_fault && loss == LINK_LOSES_NONE);
}

static void restart(struct flow_wait *wait, int64_t now_ns)
{
    wait->lost_ns = wait->open_ns = now_ns;
    wait->has_fault = wait->by_cut = false;
}

static void begin(struct packet_switch *sw, struct flow_end *end)
{
    if (list_empty(&end->wait.link)) {
        end->wait = (struct flow_wait){.lost_end = end->acked_end};
        restart(&end->wait, switch_now_ns(sw));
        list_push_back(&sw->waiting, &end->wait.link);
    }
}

void waits_note_loss(struct packet_switch *sw, struct flow_end *end, uint32_t lost_end,
                     uint32_t ip_bytes)
{
    struct flow_wait *wait = &end->wait;
    if (end->is_forgotten || !seq_is_after(lost_end, end->acked_end)) {
        return;
    }
    begin(sw, end);
    wait->lost_end = seq_is_after(lost_end, wait->lost_end) ? lost_end : wait->lost_end;
    wait->lost_bytes = MAX(wait->lost_bytes, ip_bytes);
    (void)update(sw, end, switch_now_ns(sw));
}

void waits_note_reset(struct packet_switch *sw, struct flow_end *end)
{
    if (end == &end->flow->server && end->flow->established_ns != NOT_ESTABLISHED_NS) {
        begin(sw, end);
        end->wait.is_half_open = true;
        (void)update(sw, end, switch_now_ns(sw));
    }
}

void waits_note_progress(struct packet_switch *sw, struct flow_end *end)
{
    if (list_empty(&end->wait.link) || end->wait.is_half_open) {
        return;
    }
    if (seq_is_after(end->wait.lost_end, end->acked_end)) {
        report_end(sw, &end->wait);
        restart(&end->wait, switch_now_ns(sw));
    } else {
        waits_end(sw, end);
    }
}

void waits_end(struct packet_switch *sw, struct flow_end *end)
{
    report_end(sw, &end->wait);
    list_remove(&end->wait.link);
}

/* The dialler of a half-open connection waits until its keepalive probe gets a reset. Without a
 * timer, nothing in TCP ends that, so it is no wait for TCP. */
static bool is_over(const struct flow_end *end)
{
    if (end->wait.is_half_open) {
        return flow_socket_state(end->peer) != SOCKET_OPEN || !flow_socket_has_timer(end->peer);
    }
    return flow_socket_state(end) == SOCKET_GONE;
}

void waits_review(struct packet_switch *sw, int64_t now_ns)
{
    list_each_safe (it, &sw->waiting) {
        struct flow_end *end = container_of(it, struct flow_end, wait.link);
        struct flow_wait *wait = &end->wait;
        if (!update(sw, end, now_ns) && !wait->is_reported) {
            continue;
        }
        if (is_over(end)) {
            waits_end(sw, end);
        } else if (!wait->is_reported) {
            report_beginning(sw, end);
        } else if (!wait->is_closed && flow_socket_state(&end->flow->dialler) != SOCKET_OPEN) {
            wait->is_closed = true;
            observer_of(sw)->closed(sw->observer, wait->number);
        }
    }
}
