/* The end of a `delay`. A connection keeps the order of its chunks and records, so those that the
 * fault still delays would hold back all later ones. They arrive now instead, or when the remaining
 * faults let them. Datagrams and reordered records hold nothing back, and keep their delay. */
#include "base/macros.h"
#include "impl.h"

/* Returns the latest time at which the pipe's present faults would let this passage end. */
static int64_t latest_arrival_ns(const struct pipe *pipe, const struct passage *passage)
{
    const struct link *link = pipe->link;
    int64_t at_ns = passage->leaves_ns + link->net->options.latency_max_ns + link->distance_high_ns;
    for (size_t i = 0; i < link->fault_count; i++) {
        const struct fault *fault = link->faults[i].fault;
        if (fault->what.messages == 0 && fault_hits(fault, &pipe->flow, 0)) {
            at_ns += fault->what.delay_max_ns;
        }
    }
    return MAX(at_ns, link->net->engine->now_ns);
}

/* Returns the new time of an arrival that is due at `due_ns`, and keeps it behind earlier ones. */
static int64_t release(struct pipe *pipe, struct passage *passage, int64_t due_ns)
{
    const int64_t latest_ns = latest_arrival_ns(pipe, passage);
    passage->transit_ns = MIN(passage->transit_ns, latest_ns - passage->leaves_ns);
    pipe->last_ns = MAX(pipe->last_ns, MIN(due_ns, latest_ns));
    return pipe->last_ns;
}

static void release_pipe(struct pipe *pipe)
{
    struct engine *engine = pipe->link->net->engine;
    pipe->last_ns = pipe->floor_ns;
    list_each (it, &pipe->segments) {
        struct segment *segment = container_of(it, struct segment, link);
        if (segment->sent) {
            segment->arrive_ns = release(pipe, &segment->passage, segment->arrive_ns);
        }
    }
    if (engine_is_set(&pipe->arrival)) {
        engine_cancel(engine, &pipe->arrival);
        pipe_schedule(pipe);
    }
    list_each (it, &pipe->records) {
        struct record *record = container_of(it, struct record, link);
        if (!record->held && !record->is_reordered) {
            engine_set(engine, &record->event,
                       release(pipe, &record->passage, record->event.at_ns));
        }
    }
}

void delays_release_all(struct net *net)
{
    list_each (it, &net->conns) {
        struct conn *conn = container_of(it, struct conn, link);
        for (int i = 0; i < 2 && conn->answered; i++) {
            struct pipe *pipe = &conn->end[i].out;
            if (pipe->link->has_healed_delay) {
                release_pipe(pipe);
                retransmit_note_faster_link(pipe);
                retransmit_note_faster_link(&pipe->to->out);
            }
        }
    }
    for (size_t i = 0; i < net->machine_cap * net->machine_cap; i++) {
        if (net->links[i] != NULL) {
            net->links[i]->has_healed_delay = false;
        }
    }
}
