/* The faults that are in force on the links between machines. Machines are numbered from 1. The
 * proxy asks what they do to each chunk of bytes. */
#ifndef PROCESSES_LINKS_H
#define PROCESSES_LINKS_H

#include "base/array.h"
#include "base/map.h"
#include "base/rng.h"
#include "fault/fault.h"

struct link_fault {
    char *label;
    uint32_t from;
    uint32_t to;
    struct net_fault fault;
    struct rng rng;
    int64_t free_ns; /* with a rate: when the link has carried the bytes that it has accepted */
};

struct link_distance {
    int64_t low_ns;
    int64_t high_ns;
    struct rng rng;
};

/* Initialise it with zeros and `mem`. */
struct links {
    struct mem *mem;
    ARRAY(struct link_fault) faults;
    struct map distances;
};

/* Delays each chunk of the link by a time between low_ns and high_ns, beside its faults. */
void links_distance(struct links *links, uint32_t from, uint32_t to, int64_t low_ns,
                    int64_t high_ns);
void links_add(struct links *links, const char *label, uint32_t from, uint32_t to,
               const struct net_fault *fault);
/* Removes the faults with this label; NULL: all. Returns false if there was none. */
bool links_heal(struct links *links, const char *label);
/* True if bytes pass from one machine to the other. */
bool links_open(const struct links *links, uint32_t from, uint32_t to);
/* True if the link has no fault. */
bool links_plain(const struct links *links, uint32_t from, uint32_t to);

/* How many bytes of one connection the proxy reads at once, and holds at most. */
struct link_pace {
    size_t chunk_bytes;
    size_t window_bytes;
};

/* Lowers the pace to the rate of the link, if it has one. Bytes then arrive evenly instead of in
 * bursts after long silences, and one connection does not queue seconds of data before another. */
void links_pace(const struct links *links, uint32_t from, uint32_t to, struct link_pace *pace);

#define LINK_RESETS INT64_MIN
/* Returns when a chunk that is sent now arrives; LINK_RESETS: it breaks its connection. */
int64_t links_arrival_ns(struct links *links, uint32_t from, uint32_t to, size_t bytes,
                         int64_t now_ns);

#endif
