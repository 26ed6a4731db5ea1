/* The faults that are in force on the links between machines. Machines are numbered from 1. The
 * proxy asks what they do to each chunk of bytes, and the switch what they do to each packet. */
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
    int64_t since_ns;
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
               const struct net_fault *fault, int64_t now_ns);
/* Removes the faults with this label; NULL: all. Returns false if there was none. */
bool links_heal(struct links *links, const char *label);
/* True if bytes pass from one machine to the other. */
bool links_open(const struct links *links, uint32_t from, uint32_t to);
/* True if the link is part of a partition. */
bool links_blocked(const struct links *links, uint32_t from, uint32_t to);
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

struct link_passage {
    int64_t departure_ns; /* when the chunk or packet has passed the link's rate */
    int64_t arrival_ns;
};

/* Draws the passage of a chunk that is sent now. Returns false if it breaks its connection. */
bool links_pass_chunk(struct links *links, uint32_t from, uint32_t to, size_t bytes, int64_t now_ns,
                      struct link_passage *passage);

/* What faults select a packet by. */
struct link_packet {
    uint32_t from;
    uint32_t to;
    uint16_t dialled_port;  /* its destination port in the scenario; 0: it goes to a dialler */
    int64_t established_ns; /* of its connection; INT64_MAX: not yet */
    uint32_t ip_bytes;
    bool ends_chunk; /* it has the last bytes of a write */
};

struct packet_fate {
    enum packet_outcome {
        PACKET_PASSES,
        PACKET_LOST,
        PACKET_REJECTED,
        PACKET_REJECTED_BY_RESET,
        PACKET_BREAKS_CONNECTION
    } outcome;
    int copies;           /* that arrive */
    int64_t departure_ns; /* when it has passed the link's rate */
    int64_t arrival_ns;
    int64_t reordered_ns; /* by so much more it is late, and later packets overtake it */
};

/* Draws what happens to a packet that is sent now, apart from `blocked` and `hang`. */
struct packet_fate links_packet_fate(struct links *links, const struct link_packet *packet,
                                     int64_t now_ns);

enum link_loss {
    LINK_LOSES_NONE,
    LINK_LOSES_SOME,
    LINK_LOSES_ALL
};

/* Returns how many such packets links_packet_fate loses or rejects. */
enum link_loss links_loss(const struct links *links, const struct link_packet *packet);
/* Shortens the passage of such a packet to what the faults that are still in force explain. */
void links_release(const struct links *links, const struct link_packet *packet, int64_t now_ns,
                   struct link_passage *passage);

#endif
