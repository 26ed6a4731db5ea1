#include "links.h"

#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"

#define CHUNK_MS 20 /* at the rate of a link */

void links_distance(struct links *links, uint32_t from, uint32_t to, int64_t low_ns,
                    int64_t high_ns)
{
    uint64_t key = (uint64_t)from << 32 | to;
    struct link_distance *distance = map_get(&links->distances, key);
    if (distance == NULL) {
        distance = mem_alloc(links->mem, sizeof(*distance));
        links->distances.mem = links->mem;
        (void)map_put(&links->distances, key, distance);
    }
    *distance = (struct link_distance){low_ns, high_ns, rng_stream(key, "distance", 0)};
}

void links_add(struct links *links, const char *label, uint32_t from, uint32_t to,
               const struct net_fault *fault, int64_t now_ns)
{
    *ARRAY_PUSH(links->mem, links->faults) =
        (struct link_fault){.label = text_copy(links->mem, label),
                            .from = from,
                            .to = to,
                            .fault = *fault,
                            .since_ns = now_ns,
                            .rng = rng_stream(fault->key, "link", (uint64_t)from << 32 | to)};
}

bool links_heal(struct links *links, const char *label)
{
    size_t before = links->faults.count;
    links->faults.count = 0;
    for (size_t i = 0; i < before; i++) {
        const struct link_fault *f = &links->faults.items[i];
        if (label == NULL || strcmp(f->label, label) == 0) {
            mem_free(links->mem, f->label);
        } else {
            links->faults.items[links->faults.count++] = *f;
        }
    }
    return links->faults.count < before;
}

bool links_open(const struct links *links, uint32_t from, uint32_t to)
{
    for (size_t i = 0; i < links->faults.count; i++) {
        const struct link_fault *f = &links->faults.items[i];
        if (f->from == from && f->to == to && (f->fault.blocked || f->fault.hang)) {
            return false;
        }
    }
    return true;
}

bool links_blocked(const struct links *links, uint32_t from, uint32_t to)
{
    ARRAY_EACH (f, links->faults) {
        if (f->from == from && f->to == to && f->fault.blocked) {
            return true;
        }
    }
    return false;
}

bool links_plain(const struct links *links, uint32_t from, uint32_t to)
{
    for (size_t i = 0; i < links->faults.count; i++) {
        if (links->faults.items[i].from == from && links->faults.items[i].to == to) {
            return false;
        }
    }
    return true;
}

static int64_t draw_distance_ns(struct links *links, uint32_t from, uint32_t to)
{
    struct link_distance *distance = map_get(&links->distances, (uint64_t)from << 32 | to);
    return distance != NULL ? rng_range(&distance->rng, distance->low_ns, distance->high_ns) : 0;
}

/* Chunks of streams -----------------------------------------------------------------------------*/

/* Bytes on their way over a link with a delay: the rate of TCP with the buffers of Linux. */
#define LONG_LINK_WINDOW ((size_t)2 << 20)

void links_pace(const struct links *links, uint32_t from, uint32_t to, struct link_pace *pace)
{
    const struct link_distance *distance = map_get(&links->distances, (uint64_t)from << 32 | to);
    int64_t delay_ns = distance != NULL ? distance->high_ns : 0;
    uint64_t chunk = UINT64_MAX;
    for (size_t i = 0; i < links->faults.count; i++) {
        const struct link_fault *f = &links->faults.items[i];
        if (f->from == from && f->to == to) {
            uint64_t own = f->fault.bytes_per_second / (1000 / CHUNK_MS) + 1;
            chunk = f->fault.bytes_per_second != 0 && own < chunk ? own : chunk;
            delay_ns += f->fault.delay_max_ns;
        }
    }
    if (delay_ns > 0 && pace->window_bytes < LONG_LINK_WINDOW) {
        pace->window_bytes = LONG_LINK_WINDOW;
    }
    if (chunk < pace->chunk_bytes) {
        uint64_t window = chunk * (3 + (uint64_t)(delay_ns / (CHUNK_MS * MS_NS)));
        pace->chunk_bytes = chunk;
        pace->window_bytes = window < pace->window_bytes ? window : pace->window_bytes;
    }
}

bool links_pass_chunk(struct links *links, uint32_t from, uint32_t to, size_t bytes, int64_t now_ns,
                      struct link_passage *passage)
{
    int64_t sent_ns = now_ns;
    int64_t delay_ns = draw_distance_ns(links, from, to);
    for (size_t i = 0; i < links->faults.count; i++) {
        struct link_fault *f = &links->faults.items[i];
        if (f->from != from || f->to != to) {
            continue;
        }
        if (rng_chance(&f->rng, f->fault.reset_ppm)) {
            return false;
        }
        delay_ns += rng_range(&f->rng, f->fault.delay_min_ns, f->fault.delay_max_ns);
        if (f->fault.bytes_per_second != 0) {
            f->free_ns = f->free_ns > now_ns ? f->free_ns : now_ns;
            f->free_ns += (int64_t)(bytes * SEC_NS / f->fault.bytes_per_second);
            sent_ns = f->free_ns > sent_ns ? f->free_ns : sent_ns;
        }
    }
    *passage = (struct link_passage){sent_ns, sent_ns + delay_ns};
    return true;
}

/* Packets ---------------------------------------------------------------------------------------*/

/* The queue before a rate holds this much, and drops further packets, like Linux's tbf. */
#define QUEUE_NS      (50 * MS_NS)
#define QUEUE_PACKETS 4
#define REORDER_NS    (4 * MS_NS)

static bool affects(const struct link_fault *f, const struct link_packet *packet)
{
    return f->from == packet->from && f->to == packet->to &&
           net_fault_matches(&f->fault, packet->dialled_port, packet->established_ns <= f->since_ns,
                             packet->ip_bytes);
}

static int64_t reorder_max_ns(const struct net_fault *fault)
{
    return fault->reorder_ns > 0 ? fault->reorder_ns : REORDER_NS;
}

static int64_t time_at_rate_ns(const struct link_fault *f, uint64_t bytes)
{
    return (int64_t)(bytes * SEC_NS / f->fault.bytes_per_second);
}

static enum packet_outcome draw_outcome(struct link_fault *f, const struct link_packet *packet,
                                        int64_t now_ns)
{
    if (rng_chance(&f->rng, f->fault.loss_ppm)) {
        if (!f->fault.reject) {
            return PACKET_LOST;
        }
        return f->fault.reject_resets ? PACKET_REJECTED_BY_RESET : PACKET_REJECTED;
    }
    if (packet->ends_chunk && rng_chance(&f->rng, f->fault.reset_ppm)) {
        return PACKET_BREAKS_CONNECTION;
    }
    bool is_queue_full = f->fault.bytes_per_second != 0 &&
                         f->free_ns - now_ns >
                             QUEUE_NS + time_at_rate_ns(f, (uint64_t)QUEUE_PACKETS * NET_MTU_BYTES);
    return is_queue_full ? PACKET_LOST : PACKET_PASSES;
}

struct packet_fate links_packet_fate(struct links *links, const struct link_packet *packet,
                                     int64_t now_ns)
{
    struct packet_fate fate = {.copies = 1, .departure_ns = now_ns};
    int64_t delay_ns = draw_distance_ns(links, packet->from, packet->to);
    for (size_t i = 0; i < links->faults.count; i++) {
        struct link_fault *f = &links->faults.items[i];
        if (!affects(f, packet)) {
            continue;
        }
        fate.outcome = draw_outcome(f, packet, now_ns);
        if (fate.outcome != PACKET_PASSES) {
            return (struct packet_fate){.outcome = fate.outcome};
        }
        delay_ns += rng_range(&f->rng, f->fault.delay_min_ns, f->fault.delay_max_ns);
        fate.copies = rng_chance(&f->rng, f->fault.duplicate_ppm) ? 2 : fate.copies;
        if (rng_chance(&f->rng, f->fault.reorder_ppm)) {
            fate.reordered_ns += rng_range(&f->rng, 1, reorder_max_ns(&f->fault));
        }
        if (f->fault.bytes_per_second != 0) {
            f->free_ns = MAX(f->free_ns, now_ns) + time_at_rate_ns(f, packet->ip_bytes);
            fate.departure_ns = MAX(fate.departure_ns, f->free_ns);
        }
    }
    fate.arrival_ns = fate.departure_ns + delay_ns;
    return fate;
}

enum link_loss links_loss(const struct links *links, const struct link_packet *packet)
{
    enum link_loss loss = LINK_LOSES_NONE;
    ARRAY_EACH (f, links->faults) {
        if (affects(f, packet) && f->fault.loss_ppm >= NET_LOSS_OF_ALL) {
            return LINK_LOSES_ALL;
        }
        if (affects(f, packet) && (f->fault.loss_ppm != 0 || f->fault.bytes_per_second != 0)) {
            loss = LINK_LOSES_SOME;
        }
    }
    return loss;
}

void links_release(const struct links *links, const struct link_packet *packet, int64_t now_ns,
                   struct link_passage *passage)
{
    const struct link_distance *distance =
        map_get(&links->distances, (uint64_t)packet->from << 32 | packet->to);
    int64_t longest_ns = distance != NULL ? distance->high_ns : 0;
    int64_t empty_ns = now_ns; /* when the queues of all rates are empty */
    ARRAY_EACH (f, links->faults) {
        if (affects(f, packet)) {
            empty_ns = MAX(empty_ns, f->free_ns);
            longest_ns += f->fault.delay_max_ns;
            longest_ns += f->fault.reorder_ppm != 0 ? reorder_max_ns(&f->fault) : 0;
        }
    }
    const int64_t skipped_ns = MAX(passage->departure_ns - empty_ns, 0);
    passage->departure_ns -= skipped_ns;
    passage->arrival_ns -= skipped_ns;
    passage->arrival_ns = MIN(passage->arrival_ns, passage->departure_ns + longest_ns);
}
