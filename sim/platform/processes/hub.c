#include "hub.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <sys/mman.h>
#include <unistd.h>

#include "devices.h"

/* Packets are read from a ring, because net.core.rmem_max limits the buffer of a socket to less
 * than what one connection can have in flight. If the ring is full, packets are lost. */
#define FRAME_BYTES 2048
#define BLOCK_BYTES 65536
#define FRAMES      8192
#define RING_BYTES  ((size_t)FRAMES * FRAME_BYTES)

int hub_open(struct hub *hub, int socket)
{
    const int version = TPACKET_V2;
    const struct tpacket_req size = {BLOCK_BYTES, RING_BYTES / BLOCK_BYTES, FRAME_BYTES, FRAMES};
    const struct sockaddr_ll everywhere = {.sll_family = AF_PACKET,
                                           .sll_protocol = htons(ETH_P_IP)};
    void *ring = MAP_FAILED;
    if (socket < 0) {
        return socket;
    }
    if (setsockopt(socket, SOL_PACKET, PACKET_VERSION, &version, sizeof(version)) == 0 &&
        setsockopt(socket, SOL_PACKET, PACKET_RX_RING, &size, sizeof(size)) == 0 &&
        bind(socket, (const struct sockaddr *)&everywhere, sizeof(everywhere)) == 0) {
        ring = mmap(NULL, RING_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, socket, 0);
    }
    if (ring == MAP_FAILED) {
        int err = -errno;
        (void)close(socket);
        return err;
    }
    (void)madvise(ring, RING_BYTES, MADV_DONTFORK);
    *hub = (struct hub){.socket = socket, .ring = ring};
    return 0;
}

void hub_close(struct hub *hub)
{
    if (hub->ring != NULL) {
        struct tpacket_stats stats;
        socklen_t len = sizeof(stats);
        if (getsockopt(hub->socket, SOL_PACKET, PACKET_STATISTICS, &stats, &len) == 0) {
            hub->drops += stats.tp_drops;
        }
        (void)munmap(hub->ring, RING_BYTES);
        (void)close(hub->socket);
        hub->ring = NULL;
    }
}

static struct tpacket2_hdr *next_frame(const struct hub *hub)
{
    return (void *)(hub->ring + hub->next * FRAME_BYTES);
}

struct slice hub_peek(const struct hub *hub, int *device)
{
    const struct tpacket2_hdr *frame = next_frame(hub);
    const uint8_t *bytes = (const uint8_t *)frame;
    if ((__atomic_load_n(&frame->tp_status, __ATOMIC_ACQUIRE) & TP_STATUS_USER) == 0) {
        return slice_of(bytes, 0);
    }
    const struct sockaddr_ll *from = (const void *)(bytes + TPACKET2_HDRLEN - sizeof(*from));
    *device = from->sll_ifindex;
    return slice_of(bytes + frame->tp_net, frame->tp_snaplen);
}

void hub_pop(struct hub *hub)
{
    __atomic_store_n(&next_frame(hub)->tp_status, TP_STATUS_KERNEL, __ATOMIC_RELEASE);
    hub->next = (hub->next + 1) % FRAMES;
}

void hub_send(struct hub *hub, int device, struct slice packet)
{
    const struct sockaddr_ll to = {.sll_family = AF_PACKET,
                                   .sll_protocol = htons(ETH_P_IP),
                                   .sll_ifindex = device,
                                   .sll_halen = ETH_ALEN,
                                   .sll_addr = DEVICE_ADDRESS};
    if (sendto(hub->socket, packet.ptr, packet.len, 0, (const struct sockaddr *)&to, sizeof(to)) <
        0) {
        hub->drops += errno == ENOBUFS || errno == EAGAIN || errno == ENOMEM;
    }
}
