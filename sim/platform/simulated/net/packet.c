/* Decides whether the faults of a link let one TCP packet pass. A fault may select packets by their
 * port, size and connection, so the answer depends on the pipe and not only on its link.
 *
 * A fault cannot select packets by their source port. */
#include "base/macros.h"
#include "impl.h"

#define UDP_HEADER_BYTES 28 /* with that of IPv4 */

bool fault_hits(const struct fault *fault, const struct flow *flow, size_t payload)
{
    size_t ip_bytes = payload + (flow->is_datagram ? UDP_HEADER_BYTES : NET_HEADER_BYTES);
    bool existed = flow->established != 0 && flow->established <= fault->established;
    return net_fault_matches(&fault->what, flow->port, existed,
                             (uint32_t)MIN(ip_bytes, NET_MTU_BYTES));
}

/* Returns the share of such packets that the fault loses. */
static uint32_t loss_ppm(const struct fault *fault, const struct pipe *pipe, size_t payload)
{
    const struct net_fault *f = &fault->what;
    return f->loss_ppm != 0 && f->messages == 0 && fault_hits(fault, &pipe->flow, payload)
               ? f->loss_ppm
               : 0;
}

/* Returns the first fault that loses at least this share of such packets; NULL: there is none. */
static const struct fault *find_loss(const struct pipe *pipe, size_t payload, uint32_t least_ppm)
{
    const struct link *link = pipe->link;
    for (size_t i = 0; i < link->fault_count; i++) {
        if (loss_ppm(link->faults[i].fault, pipe, payload) >= least_ppm) {
            return link->faults[i].fault;
        }
    }
    return NULL;
}

bool pipe_is_lossy(const struct pipe *pipe)
{
    return pipe->link->lossy > 0 && find_loss(pipe, PACKET_BYTES, 1) != NULL;
}

bool pipe_loses_all(const struct pipe *pipe, size_t payload)
{
    return pipe->link->lossy > 0 && find_loss(pipe, payload, NET_LOSS_OF_ALL) != NULL;
}

bool pipe_drops_all(const struct pipe *pipe, size_t payload)
{
    return link_drops_all(pipe->link) || pipe_loses_all(pipe, payload);
}

bool pipe_may_drop(const struct pipe *pipe)
{
    const struct pipe *back = &pipe->to->out;
    return link_drops_all(pipe->link) || link_drops_all(back->link) || pipe_is_lossy(pipe) ||
           (back->link->lossy > 0 && find_loss(back, 0, 1) != NULL);
}

/* Draws the fault that loses the packet; NULL: it passes. */
static const struct fault *draw_loss(struct pipe *pipe, size_t payload)
{
    struct link *link = pipe->link;
    const struct fault *fault = find_loss(pipe, payload, NET_LOSS_OF_ALL);
    for (size_t i = 0; i < link->fault_count && fault == NULL; i++) {
        struct fault_here *here = &link->faults[i];
        uint32_t ppm = loss_ppm(here->fault, pipe, payload);
        fault = ppm != 0 && rng_chance(&here->rng, ppm) ? here->fault : NULL;
    }
    return fault;
}

enum packet_fate packet_send(struct pipe *pipe, size_t payload)
{
    if (link_is_silent(pipe->link)) {
        return PACKET_DROPPED;
    }
    const struct fault *fault = draw_loss(pipe, payload);
    if (fault == NULL) {
        return PACKET_PASSES;
    }
    if (fault->what.reject_resets && pipe->flow.established != 0) {
        end_reset_alone(pipe->from);
    }
    return fault->what.reject ? PACKET_REJECTED : PACKET_DROPPED;
}

bool packet_passes(struct pipe *pipe, size_t payload)
{
    return packet_send(pipe, payload) == PACKET_PASSES;
}
