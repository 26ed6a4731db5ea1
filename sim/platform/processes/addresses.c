#include "addresses.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/fmt.h"
#include "base/text.h"

struct sockaddr_in loopback_address(uint16_t port)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

/* Binds a socket to a free port. With SO_REUSEADDR, a server that names the port can still listen
 * on it, but the kernel does not give it to a program that asks for any port. */
static int reserve(struct address *address, enum side side)
{
    struct sockaddr_in bound = loopback_address(0);
    socklen_t len = sizeof(bound);
    const int on = 1;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    address->sockets[side] = fd;
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0 ||
        bind(fd, (struct sockaddr *)&bound, len) != 0 ||
        getsockname(fd, (struct sockaddr *)&bound, &len) != 0) {
        return -errno;
    }
    address->ports[side] = ntohs(bound.sin_port);
    return 0;
}

struct address *addresses_get(struct addresses *addresses, struct slice name)
{
    for (size_t i = 0; i < addresses->known.count; i++) {
        if (slice_eq_str(name, addresses->known.items[i]->name) ||
            slice_eq_str(name, addresses->known.items[i]->outer)) {
            return addresses->known.items[i];
        }
    }
    struct address *address = mem_zalloc(addresses->mem, 1, sizeof(*address));
    address->name = text_copy_slice(addresses->mem, name);
    const char *colon = strrchr(address->name, ':');
    address->named_port = colon != NULL ? (uint16_t)strtoul(colon + 1, NULL, 10) : 0;
    for (enum side side = 0; side < SIDES; side++) {
        int err = reserve(address, side);
        addresses->err = err != 0 ? err : addresses->err;
    }
    fmt(address->outer, sizeof(address->outer), LOOPBACK ":%u", address->ports[SIDE_OUTER]);
    *ARRAY_PUSH(addresses->mem, addresses->known) = address;
    return address;
}

void addresses_fini(struct addresses *addresses)
{
    for (size_t i = 0; i < addresses->known.count; i++) {
        for (enum side side = 0; side < SIDES; side++) {
            if (addresses->known.items[i]->sockets[side] >= 0) {
                (void)close(addresses->known.items[i]->sockets[side]);
            }
        }
    }
    addresses->known.count = 0;
}

/* Returns the position of a word in the text; text.len: it is not there. */
static size_t find(struct slice text, const char *word)
{
    const uint8_t *at = text.len > 0 ? memmem(text.ptr, text.len, word, strlen(word)) : NULL;
    return at != NULL ? (size_t)(at - text.ptr) : text.len;
}

const char *addresses_host(const struct addresses *addresses, enum side side)
{
    return side == SIDE_INNER && addresses->inner_host != NULL ? addresses->inner_host : LOOPBACK;
}

struct address *addresses_to_real(struct addresses *addresses, struct slice list, enum side side,
                                  struct buf *out)
{
    struct address *first = NULL;
    while (list.len > 0) {
        struct slice item = slice_cut(&list, ',');
        size_t scheme = find(item, "://");
        size_t from = scheme < item.len ? scheme + 3 : 0;
        size_t len = find(slice_from(item, from), "/");
        struct address *address = addresses_get(addresses, slice_of(item.ptr + from, len));
        buf_add_str(out, first != NULL ? "," : "");
        buf_add(out, item.ptr, from);
        buf_printf(out, "%s:%u", addresses_host(addresses, side), address->ports[side]);
        buf_add_slice(out, slice_from(item, from + len));
        first = first != NULL ? first : address;
    }
    return first;
}

static const char *name_of(const struct addresses *addresses, uint64_t port)
{
    for (size_t i = 0; i < addresses->known.count; i++) {
        const struct address *address = addresses->known.items[i];
        if (address->ports[SIDE_OUTER] == port || address->ports[SIDE_INNER] == port) {
            return address->name;
        }
    }
    return NULL;
}

/* Returns the position of the first host of ours that a port follows. All have the same length. */
static size_t find_host(const struct addresses *addresses, struct slice text)
{
    size_t outer = find(text, LOOPBACK ":");
    return addresses->inner_host != NULL ? find(slice_of(text.ptr, outer), MEMBER_HOST ":") : outer;
}

void addresses_to_scenario(const struct addresses *addresses, struct slice text, struct buf *out)
{
    for (size_t from; (from = find_host(addresses, text)) < text.len;) {
        size_t end = from + strlen(LOOPBACK ":");
        uint64_t port = 0;
        while (end < text.len && text.ptr[end] >= '0' && text.ptr[end] <= '9') {
            port = port * 10 + (uint64_t)(text.ptr[end++] - '0');
        }
        const char *name = name_of(addresses, port);
        buf_add(out, text.ptr, name != NULL ? from : end);
        buf_add_str(out, name != NULL ? name : "");
        text = slice_from(text, end);
    }
    buf_add_slice(out, text);
}
