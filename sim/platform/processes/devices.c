#include "devices.h"

#include <errno.h>
#include <net/if.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#include <linux/ip.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>

#include "base/assert.h"
#include "fault/fault.h"

#define DEVICE  "eth0"
#define CREATES (NLM_F_CREATE | NLM_F_EXCL)

struct request {
    struct nlmsghdr header;
    uint8_t body[256];
};

static void append(struct request *r, const void *data, size_t len)
{
    size_t used = r->header.nlmsg_len - sizeof(r->header);
    ASSERT(used + NLMSG_ALIGN(len) <= sizeof(r->body));
    memcpy(r->body + used, data, len);
    r->header.nlmsg_len += (uint32_t)NLMSG_ALIGN(len);
}

static void begin(struct request *r, uint16_t type, int flags, const void *fixed, size_t len)
{
    *r = (struct request){.header = {.nlmsg_len = sizeof(r->header),
                                     .nlmsg_type = type,
                                     .nlmsg_flags = (uint16_t)(NLM_F_REQUEST | NLM_F_ACK | flags)}};
    append(r, fixed, len);
}

/* Appends an attribute, and returns its offset for end_nest. */
static size_t add(struct request *r, uint16_t type, const void *data, size_t len)
{
    const struct rtattr header = {(uint16_t)RTA_LENGTH(len), type};
    size_t offset = r->header.nlmsg_len - sizeof(r->header);
    append(r, &header, sizeof(header));
    append(r, data, len);
    return offset;
}

static void add_number(struct request *r, uint16_t type, uint32_t number)
{
    (void)add(r, type, &number, sizeof(number));
}

static void add_text(struct request *r, uint16_t type, const char *text)
{
    (void)add(r, type, text, strlen(text) + 1);
}

static size_t begin_nest(struct request *r, uint16_t type)
{
    return add(r, type, "", 0);
}

/* Makes all later attributes a part of the one at this offset. */
static void end_nest(struct request *r, size_t offset)
{
    const uint16_t len = (uint16_t)(r->header.nlmsg_len - sizeof(r->header) - offset);
    memcpy(r->body + offset, &len, sizeof(len));
}

static int submit(const struct request *r)
{
    struct {
        struct nlmsghdr header;
        struct nlmsgerr result;
    } response = {.result.error = -EPROTO};
    int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_ROUTE);
    if (fd < 0) {
        return -errno;
    }
    bool is_answered =
        send(fd, r, r->header.nlmsg_len, 0) >= 0 && recv(fd, &response, sizeof(response), 0) >= 0;
    int err = is_answered ? response.result.error : -errno;
    (void)close(fd);
    return err;
}

int devices_add_pair(const char *name, int hub)
{
    const struct ifinfomsg link = {.ifi_flags = IFF_NOARP, .ifi_change = IFF_NOARP};
    const uint8_t address[] = DEVICE_ADDRESS;
    struct request r;
    begin(&r, RTM_NEWLINK, CREATES, &link, sizeof(link));
    add_text(&r, IFLA_IFNAME, DEVICE);
    (void)add(&r, IFLA_ADDRESS, address, sizeof(address));
    add_number(&r, IFLA_MTU, NET_MTU_BYTES);
    add_number(&r, IFLA_GSO_MAX_SEGS, 1); /* so that no packet is larger than the MTU */
    size_t info = begin_nest(&r, IFLA_LINKINFO);
    add_text(&r, IFLA_INFO_KIND, "veth");
    size_t data = begin_nest(&r, IFLA_INFO_DATA);
    size_t peer = add(&r, VETH_INFO_PEER, &link, sizeof(link));
    add_text(&r, IFLA_IFNAME, name);
    add_number(&r, IFLA_NET_NS_FD, (uint32_t)hub);
    end_nest(&r, peer);
    end_nest(&r, data);
    end_nest(&r, info);
    return submit(&r);
}

int devices_bring_up(const char *name)
{
    const struct ifinfomsg link = {
        .ifi_index = (int)if_nametoindex(name), .ifi_flags = IFF_UP, .ifi_change = IFF_UP};
    struct request r;
    begin(&r, RTM_SETLINK, 0, &link, sizeof(link));
    int err = submit(&r);
    return err != 0 ? err : link.ifi_index;
}

/* Sets route_localnet. Containers mount /proc/sys read-only, so netlink does it. */
static int allow_loopback_addresses(int device)
{
    const struct ifinfomsg link = {.ifi_index = device};
    struct request r;
    begin(&r, RTM_SETLINK, 0, &link, sizeof(link));
    size_t families = begin_nest(&r, IFLA_AF_SPEC);
    size_t family = begin_nest(&r, AF_INET);
    size_t settings = begin_nest(&r, IFLA_INET_CONF);
    add_number(&r, IPV4_DEVCONF_ROUTE_LOCALNET, 1);
    end_nest(&r, settings);
    end_nest(&r, family);
    end_nest(&r, families);
    return submit(&r);
}

static int change_address(uint16_t type, int device, uint32_t address, uint8_t prefix_len)
{
    const struct ifaddrmsg fixed = {
        .ifa_family = AF_INET, .ifa_prefixlen = prefix_len, .ifa_index = (uint32_t)device};
    struct request r;
    begin(&r, type, type == RTM_NEWADDR ? CREATES : 0, &fixed, sizeof(fixed));
    add_number(&r, IFA_LOCAL, htonl(address));
    return submit(&r);
}

/* Adds the namespace's only route. `congestion_control` may be NULL. */
static int add_route(int device, uint32_t source, const char *congestion_control)
{
    const struct rtmsg route = {.rtm_family = AF_INET,
                                .rtm_dst_len = 32,
                                .rtm_table = RT_TABLE_MAIN,
                                .rtm_protocol = RTPROT_STATIC,
                                .rtm_scope = RT_SCOPE_LINK,
                                .rtm_type = RTN_UNICAST};
    struct request r;
    begin(&r, RTM_NEWROUTE, CREATES, &route, sizeof(route));
    add_number(&r, RTA_DST, htonl(INADDR_LOOPBACK));
    add_number(&r, RTA_PREFSRC, htonl(source));
    add_number(&r, RTA_OIF, (uint32_t)device);
    if (congestion_control != NULL) {
        size_t metrics = begin_nest(&r, RTA_METRICS);
        add_text(&r, RTAX_CC_ALGO, congestion_control);
        end_nest(&r, metrics);
    }
    return submit(&r);
}

int devices_configure(uint32_t address, uint8_t prefix_len)
{
    int loopback = devices_bring_up("lo");
    int device = loopback < 0 ? loopback : devices_bring_up(DEVICE);
    int err = device < 0 ? device : allow_loopback_addresses(device);
    err = err != 0 ? err : change_address(RTM_DELADDR, loopback, INADDR_LOOPBACK, 8);
    err = err != 0 ? err : change_address(RTM_NEWADDR, loopback, address, prefix_len);
    /* A route may name any algorithm of the kernel, whereas a sysctl may only name allowed ones. */
    if (err != 0 || add_route(device, address, "cubic") == 0) {
        return err;
    }
    return add_route(device, address, NULL);
}
