/* Translates between the IPv4 addresses that a program sees and the names and addresses of the
 * simulated network. A name that is no such address gets one from 198.18.0.0/15, which RFC 2544
 * keeps for tests. */
#include "base/assert.h"
#include "base/fmt.h"
#include "base/text.h"
#include "impl.h"
#include "net/translation.h"

#define MADE_UP_FIRST 0xc6120001
#define LOOPBACK      0x7f000001
#define ETCD_PORT     2379
/* The simulated network has no loopback address, so a host gets one more name for it. */
#define LOOPBACK_NAME "localhost of %s"

bool address_parse(const char *name, uint32_t *number)
{
    struct slice rest = slice_str(name);
    *number = 0;
    for (int i = 0; i < 4; i++) {
        uint64_t part;
        if (slice_to_u64(slice_cut(&rest, '.'), &part) != 0 || part > UINT8_MAX) {
            return false;
        }
        *number = *number << 8 | (uint32_t)part;
    }
    return rest.len == 0;
}

uint32_t address_number(struct native *native, const char *name)
{
    uint32_t number;
    if (address_parse(name, &number)) {
        return number;
    }
    size_t i = 0;
    while (i < native->names.count && strcmp(native->names.items[i], name) != 0) {
        i++;
    }
    if (i == native->names.count) {
        *ARRAY_PUSH(native->env->mem, native->names) = text_copy(native->env->mem, name);
    }
    return MADE_UP_FIRST + (uint32_t)i;
}

const char *address_of_pod(const struct native *native)
{
    const struct host *host = node_host(native->node);
    return net_alias(world_net(host_world(host)), host_machine(host));
}

void address_text(uint32_t number, char *text, size_t size)
{
    fmt(text, size, "%u.%u.%u.%u", number >> 24, number >> 16 & 0xff, number >> 8 & 0xff,
        number & 0xff);
}

const char *native_loopback_address(const struct host *host, char name[ENV_ADDRESS_MAX])
{
    fmt(name, ENV_ADDRESS_MAX, LOOPBACK_NAME, host_name(host));
    return name;
}

void address_name(struct native *native, uint32_t number, char name[ENV_ADDRESS_MAX])
{
    struct host *host = node_host(native->node);
    if (number - MADE_UP_FIRST < native->names.count) {
        fmt(name, ENV_ADDRESS_MAX, "%s", native->names.items[number - MADE_UP_FIRST]);
        return;
    }
    address_text(number, name, ENV_ADDRESS_MAX);
    /* A scenario may give a host an address of the loopback range, which is then like any other. */
    if (number >> 24 == LOOPBACK >> 24 && host_by_address(host_world(host), name) == NULL) {
        (void)native_loopback_address(host, name);
        if (number != LOOPBACK && native_is_application(native)) {
            fmt(name, ENV_ADDRESS_MAX, LOOPBACK_NAME " %u", host_name(host), number - LOOPBACK);
        }
        if (host_by_address(host_world(host), name) == NULL) {
            int rc = host_address_add(host, name);
            ASSERT(rc == 0);
        }
    }
}

void native_forward_localhost(struct node *node, const char *url)
{
    struct native *native = node_attached(node);
    if (url_parse(slice_str(url), &native->localhost) != 0) {
        native->localhost.port = 0;
    }
}

bool native_used_localhost(struct node *node)
{
    const struct native *native = node_attached(node);
    return native->used_localhost;
}

void address_forward(struct native *native, int64_t *args)
{
    const struct host *own = node_host(native->node);
    if (native->localhost.port == 0 || args[1] != LOOPBACK || args[2] != ETCD_PORT) {
        return;
    }
    const char *address = net_dns_address(world_net(host_world(own)), native->localhost.host);
    args[1] = address_number(native, address != NULL ? address : native->localhost.host);
    args[2] = native->localhost.port;
    native->used_localhost = true;
    args[4] = address_number(native, host_address(own));
}

/* Forwarding does not resume when the listener closes, because that would hide the outage of the
 * program's own server. */
void address_note_listener(struct native *native, uint32_t number, uint16_t port)
{
    if (port == ETCD_PORT && (number == LOOPBACK || number == 0)) {
        native->localhost.port = 0;
    }
}
