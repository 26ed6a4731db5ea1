/* The queue in front of a link whose `rate` is limited. Each chunk, record and datagram gets its
 * time of arrival when it is sent, so the end of the fault has to bring these times forward.
 *
 * Each link has a queue of its own, so links cannot share one limit. */
#include "base/macros.h"
#include "impl.h"

void rate_enqueue(struct fault_here *here, int64_t now_ns, size_t len, struct fate *fate)
{
    uint64_t bytes_per_second = here->fault->what.bytes_per_second;
    here->free_ns =
        MAX(here->free_ns, now_ns) + (int64_t)(len * (uint64_t)SEC_NS / bytes_per_second);
    fate->arrive_ns += here->free_ns - now_ns;
    fate->leaves_ns += here->free_ns - now_ns;
    fate->departs_ns = MAX(fate->departs_ns, here->free_ns);
}

bool rate_release(const struct link *link, const struct flow *flow, struct passage *passage)
{
    int64_t now_ns = link->net->engine->now_ns;
    int64_t empty_ns = now_ns; /* when the queues of the remaining faults are empty */
    for (size_t i = 0; i < link->fault_count; i++) {
        const struct fault_here *here = &link->faults[i];
        if (fault_hits(here->fault, flow, PACKET_BYTES)) {
            empty_ns += MAX(here->free_ns - now_ns, 0);
        }
    }
    if (!link->has_healed_rate || passage->leaves_ns <= empty_ns) {
        return false;
    }
    passage->leaves_ns = empty_ns;
    return true;
}

static void release_segments(struct pipe *pipe)
{
    int64_t last_ns = pipe->floor_ns;
    bool has_changed = false;
    list_each (it, &pipe->segments) {
        struct segment *segment = container_of(it, struct segment, link);
        if (segment->sent && rate_release(pipe->link, &pipe->flow, &segment->passage)) {
            segment->arrive_ns =
                MAX(segment->passage.leaves_ns + segment->passage.transit_ns, last_ns);
            has_changed = true;
        }
        last_ns = MAX(last_ns, segment->arrive_ns);
    }
    if (has_changed) {
        pipe->last_ns = last_ns;
        engine_cancel(pipe->link->net->engine, &pipe->arrival);
        pipe_schedule(pipe);
    }
}

static void release_records(struct pipe *pipe)
{
    int64_t last_ns = pipe->floor_ns;
    bool has_changed = false;
    list_each (it, &pipe->records) {
        struct record *record = container_of(it, struct record, link);
        if (rate_release(pipe->link, &pipe->flow, &record->passage)) {
            int64_t at_ns = record->passage.leaves_ns + record->passage.transit_ns;
            record->departs_ns = MIN(record->departs_ns, record->passage.leaves_ns);
            has_changed = true;
            if (!record->held) {
                engine_set(pipe->link->net->engine, &record->event,
                           MAX(at_ns, record->is_reordered ? pipe->floor_ns : last_ns));
            }
        }
        if (!record->held && !record->is_reordered) {
            last_ns = MAX(last_ns, record->event.at_ns);
        }
    }
    if (has_changed) {
        pipe->last_ns = last_ns;
    }
}

void rates_release_all(struct net *net)
{
    list_each (it, &net->conns) {
        struct conn *conn = container_of(it, struct conn, link);
        for (int i = 0; i < 2; i++) {
            release_segments(&conn->end[i].out);
            release_records(&conn->end[i].out);
        }
    }
    datagrams_release(net);
    for (size_t i = 0; i < net->machine_cap * net->machine_cap; i++) {
        if (net->links[i] != NULL) {
            net->links[i]->has_healed_rate = false;
        }
    }
}
