/* TCP packets over IPv4: reads their headers, and writes them with other addresses and fields. */
#ifndef PROCESSES_SEGMENT_H
#define PROCESSES_SEGMENT_H

#include <netinet/in.h>
#include <netinet/tcp.h>

#include "base/slice.h"
#include "fault/fault.h"

#define SEGMENT_OPTIONS_MAX 40

/* All numbers are in the host's byte order. */
struct segment {
    uint32_t from_address;
    uint32_t to_address;
    uint16_t from_port;
    uint16_t to_port;
    uint32_t seq;
    uint32_t ack;
    uint8_t flags; /* TH_SYN and so on */
    uint16_t window;
    uint8_t options[SEGMENT_OPTIONS_MAX];
    size_t options_len;
    struct slice data; /* borrowed */
};

/* Returns false if the packet is no whole TCP packet that fits the MTU. */
bool segment_read(struct slice packet, struct segment *out);
/* These write an IP packet into `out`, and return it. */
struct slice segment_write(const struct segment *s, uint8_t out[NET_MTU_BYTES]);
/* ICMP's "port unreachable" for the sender of the segment. */
struct slice segment_write_rejection(const struct segment *s, uint8_t out[NET_MTU_BYTES]);

/* Returns the reset with which a host answers a segment of an unknown connection. */
struct segment segment_reset_for(const struct segment *s);
/* Returns the length of its IP packet. */
uint32_t segment_ip_bytes(const struct segment *s);
/* Returns the sequence number after the segment. */
uint32_t segment_end(const struct segment *s);
/* Returns the four bytes of the sender's timestamp in s->options; NULL: it has none. */
uint8_t *segment_timestamp(struct segment *s);

static inline bool segment_has(const struct segment *s, uint8_t flags)
{
    return (s->flags & flags) != 0;
}

/* Compares sequence numbers, which wrap around. */
static inline bool seq_is_after(uint32_t a, uint32_t b)
{
    return (int32_t)(a - b) > 0;
}

#endif
