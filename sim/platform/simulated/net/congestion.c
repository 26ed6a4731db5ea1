/* The congestion window of a sender: how many packets it may send in one round trip.
 *
 * A loss halves the window, a timeout shrinks it to one packet, and it grows with each round trip
 * in which it was used: twofold up to the threshold, and then by one packet (RFC 5681). While the
 * sender repairs a loss, it sends only as many packets as were just acknowledged (RFC 6937). So on
 * a connection with little traffic, nothing follows a lost retransmission, and only the timeout can
 * discover it.
 *
 * A packet's acknowledgement is drawn when the packet is sent. It counts against the window until
 * the end of the round trip. */
#include "base/macros.h"
#include "impl.h"

#define THRESHOLD_MIN 2

void congestion_begin(struct congestion *c, size_t packets_in_flight)
{
    if (c->window == 0) {
        *c = (struct congestion){.window = MAX(packets_in_flight, INITIAL_WINDOW),
                                 .threshold = SIZE_MAX};
    }
}

/* Lets the acknowledgements of the round trip take effect, if they have arrived. */
static void end_round(struct congestion *c, int64_t now_ns)
{
    size_t count = c->acknowledged;
    if (c->window == 0 || count == 0 || now_ns < c->round_end_ns) {
        return;
    }
    c->acknowledged = 0;
    c->acknowledged_before = count;
    if (c->repair_window != 0 && c->window >= c->threshold) {
        return;
    }
    if (c->window >= c->threshold) {
        c->window += count >= c->window;
    } else if (c->window < 2 * count) {
        c->window = MIN(c->window + count, c->threshold);
    }
}

size_t congestion_room(struct congestion *c, int64_t now_ns, size_t unanswered)
{
    if (c->window == 0) {
        return SIZE_MAX;
    }
    end_round(c, now_ns);
    size_t window = c->repair_window != 0 ? MIN(c->repair_window, c->window) : c->window;
    return window - MIN(window, c->acknowledged + unanswered);
}

void congestion_note_acknowledged(struct congestion *c, int64_t now_ns, int64_t round_trip_ns,
                                  size_t count)
{
    end_round(c, now_ns);
    if (c->acknowledged == 0) {
        c->round_end_ns = now_ns + round_trip_ns;
    }
    c->acknowledged += count;
}

void congestion_note_loss(struct congestion *c, int64_t now_ns)
{
    end_round(c, now_ns);
    c->window = c->threshold = MAX(c->window / 2, THRESHOLD_MIN);
    c->repair_window = MAX(c->acknowledged + c->acknowledged_before, 1);
}

void congestion_note_repair(struct congestion *c, int64_t now_ns)
{
    end_round(c, now_ns);
    c->repair_window = 0;
}

void congestion_note_timeout(struct congestion *c)
{
    c->threshold = MAX(c->window / 2, THRESHOLD_MIN);
    c->window = 1;
    c->acknowledged = 0;
}
