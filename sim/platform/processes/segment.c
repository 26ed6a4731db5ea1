#include "segment.h"

#include <netinet/ip.h>
#include <netinet/ip_icmp.h>
#include <string.h>

#define IP_BYTES  sizeof(struct iphdr)
#define TCP_BYTES sizeof(struct tcphdr)

bool segment_read(struct slice packet, struct segment *out)
{
    struct iphdr ip;
    struct tcphdr tcp;
    if (packet.len < IP_BYTES + TCP_BYTES || packet.len > NET_MTU_BYTES) {
        return false;
    }
    memcpy(&ip, packet.ptr, IP_BYTES);
    memcpy(&tcp, packet.ptr + IP_BYTES, TCP_BYTES);
    size_t tcp_bytes = (size_t)tcp.th_off * 4;
    if (ip.protocol != IPPROTO_TCP || (size_t)ip.ihl * 4 != IP_BYTES ||
        ntohs(ip.tot_len) != packet.len || (ntohs(ip.frag_off) & (IP_MF | IP_OFFMASK)) != 0 ||
        tcp_bytes < TCP_BYTES || IP_BYTES + tcp_bytes > packet.len) {
        return false;
    }
    *out = (struct segment){.from_address = ntohl(ip.saddr),
                            .to_address = ntohl(ip.daddr),
                            .from_port = ntohs(tcp.th_sport),
                            .to_port = ntohs(tcp.th_dport),
                            .seq = ntohl(tcp.th_seq),
                            .ack = ntohl(tcp.th_ack),
                            .flags = tcp.th_flags,
                            .window = ntohs(tcp.th_win),
                            .options_len = tcp_bytes - TCP_BYTES,
                            .data = slice_from(packet, IP_BYTES + tcp_bytes)};
    memcpy(out->options, packet.ptr + IP_BYTES + TCP_BYTES, out->options_len);
    return true;
}

/* Writes the checksum of RFC 1071 over the bytes and `sum` into their field at `offset`, which is
 * zero before. */
static void set_checksum(uint8_t *bytes, size_t len, uint32_t sum, size_t offset)
{
    for (size_t i = 0; i + 1 < len; i += 2) {
        sum += (uint32_t)bytes[i] << 8 | bytes[i + 1];
    }
    sum += len % 2 != 0 ? (uint32_t)bytes[len - 1] << 8 : 0;
    while (sum > UINT16_MAX) {
        sum = (sum >> 16) + (sum & UINT16_MAX);
    }
    bytes[offset] = (uint8_t)(~sum >> 8);
    bytes[offset + 1] = (uint8_t)~sum;
}

static struct slice add_ip_header(uint8_t *out, size_t len, uint8_t protocol, uint32_t from,
                                  uint32_t to)
{
    const struct iphdr ip = {.version = IPVERSION,
                             .ihl = IP_BYTES / 4,
                             .tot_len = htons((uint16_t)len),
                             .frag_off = htons(IP_DF),
                             .ttl = IPDEFTTL,
                             .protocol = protocol,
                             .saddr = htonl(from),
                             .daddr = htonl(to)};
    memcpy(out, &ip, IP_BYTES);
    set_checksum(out, IP_BYTES, 0, offsetof(struct iphdr, check));
    return slice_of(out, len);
}

struct slice segment_write(const struct segment *s, uint8_t out[NET_MTU_BYTES])
{
    const uint32_t len = segment_ip_bytes(s) - (uint32_t)IP_BYTES;
    const uint32_t pseudo_header = (s->from_address >> 16) + (s->from_address & UINT16_MAX) +
                                   (s->to_address >> 16) + (s->to_address & UINT16_MAX) +
                                   IPPROTO_TCP + len;
    const struct tcphdr tcp = {.th_sport = htons(s->from_port),
                               .th_dport = htons(s->to_port),
                               .th_seq = htonl(s->seq),
                               .th_ack = htonl(s->ack),
                               .th_off = (TCP_BYTES + s->options_len) / 4 & 0xF,
                               .th_flags = s->flags,
                               .th_win = htons(s->window)};
    uint8_t *at = out + IP_BYTES;
    memcpy(at, &tcp, TCP_BYTES);
    memcpy(at + TCP_BYTES, s->options, s->options_len);
    if (s->data.len > 0) {
        memcpy(at + TCP_BYTES + s->options_len, s->data.ptr, s->data.len);
    }
    set_checksum(at, len, pseudo_header, offsetof(struct tcphdr, th_sum));
    return add_ip_header(out, IP_BYTES + len, IPPROTO_TCP, s->from_address, s->to_address);
}

struct slice segment_write_rejection(const struct segment *s, uint8_t out[NET_MTU_BYTES])
{
    const struct icmphdr icmp = {.type = ICMP_DEST_UNREACH, .code = ICMP_PORT_UNREACH};
    const size_t len = sizeof(icmp) + IP_BYTES + TCP_BYTES;
    uint8_t rejected[NET_MTU_BYTES];
    memcpy(out + IP_BYTES, &icmp, sizeof(icmp));
    memcpy(out + IP_BYTES + sizeof(icmp), segment_write(s, rejected).ptr, IP_BYTES + TCP_BYTES);
    set_checksum(out + IP_BYTES, len, 0, offsetof(struct icmphdr, checksum));
    return add_ip_header(out, IP_BYTES + len, IPPROTO_ICMP, s->to_address, s->from_address);
}

struct segment segment_reset_for(const struct segment *s)
{
    const bool has_ack = segment_has(s, TH_ACK); /* RFC 9293, 3.10.7.1 */
    return (struct segment){.from_address = s->to_address,
                            .to_address = s->from_address,
                            .from_port = s->to_port,
                            .to_port = s->from_port,
                            .seq = has_ack ? s->ack : 0,
                            .ack = has_ack ? 0 : segment_end(s),
                            .flags = has_ack ? TH_RST : TH_RST | TH_ACK};
}

uint32_t segment_ip_bytes(const struct segment *s)
{
    return (uint32_t)(IP_BYTES + TCP_BYTES + s->options_len + s->data.len);
}

uint32_t segment_end(const struct segment *s)
{
    return s->seq + (uint32_t)s->data.len + (segment_has(s, TH_SYN | TH_FIN) ? 1 : 0);
}

uint8_t *segment_timestamp(struct segment *s)
{
    for (size_t at = 0; at + TCPOLEN_TIMESTAMP <= s->options_len;) {
        if (s->options[at] == TCPOPT_TIMESTAMP) {
            return s->options + at + 2;
        }
        at += s->options[at] <= TCPOPT_NOP || s->options[at + 1] == 0 ? 1 : s->options[at + 1];
    }
    return NULL;
}
