/* Looks up services in DNS with c-ares, which reads /etc/resolv.conf at each look-up. libuv watches
 * its sockets. The result of a look-up is reported in a later turn, for two reasons: c-ares may
 * have it before the call that begins the look-up returns, and c-ares must not be freed inside its
 * callbacks. */
#include "services.h"

#include <ares.h>
#include <arpa/nameser.h>
#include <string.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/fmt.h"
#include "node.h"

/* A name server gets 5 s for its first answer and 10 s for its second. */
#define TIMEOUT_MS 5000
#define TRIES      2
#define DNS_PORT   53

struct inquiry {
    struct list link; /* link in node->inquiries */
    struct uv_node *node;
    struct env_services *owner;
    ares_channel channel;
    struct list watches;
    struct env_timer timer;
    struct deferred later;
    int status;
    struct env_service *at;
    size_t count;
};

/* A socket that c-ares has opened and libuv watches. */
struct watch {
    struct list link;
    struct inquiry *inquiry; /* look-up to which the socket belongs; NULL: c-ares has closed it */
    struct uv_node *node;
    ares_socket_t socket;
    uv_poll_t poll;
};

static int err_of(int status)
{
    switch (status) {
    case ARES_SUCCESS: return 0;
    case ARES_ENODATA:
    case ARES_ENOTFOUND: return ERR_NOT_FOUND;
    case ARES_ETIMEOUT: return ERR_TIMEOUT;
    case ARES_EBADNAME: return ERR_INVALID;
    case ARES_EBADRESP: return ERR_PROTO;
    default: return ERR_UNREACHABLE;
    }
}

static void on_answer(void *arg, int status, int timeouts, unsigned char *bytes, int len)
{
    struct inquiry *inquiry = arg;
    (void)timeouts;
    if (status == ARES_ECANCELLED || status == ARES_EDESTRUCTION) {
        return;
    }
    inquiry->status = err_of(status);
    if (status == ARES_SUCCESS) {
        inquiry->status = services_read(inquiry->node->own, slice_of(bytes, (size_t)len),
                                        &inquiry->at, &inquiry->count);
    }
    node_defer(inquiry->node, &inquiry->later);
}

/* Watching the sockets ------------------------------------------------------------------------ */

static void wait_on(struct inquiry *inquiry)
{
    struct timeval longest = {TIMEOUT_MS / 1000, 0};
    struct timeval left;
    const struct timeval *next = ares_timeout(inquiry->channel, &longest, &left);
    int64_t wait_ns = next->tv_sec * SEC_NS + next->tv_usec * 1000;
    struct env *env = &inquiry->node->env;
    time_set(env, &inquiry->timer, time_now_ns(env) + wait_ns);
}

static void on_time(struct env_timer *timer)
{
    struct inquiry *inquiry = timer->data;
    ares_process_fd(inquiry->channel, ARES_SOCKET_BAD, ARES_SOCKET_BAD);
    wait_on(inquiry);
}

static void on_ready(uv_poll_t *poll, int status, int events)
{
    struct watch *watch = container_of(poll, struct watch, poll);
    struct inquiry *inquiry = watch->inquiry;
    ares_socket_t socket = watch->socket;
    /* After an error, c-ares is told that the socket is readable and writable, because it notices
     * the error only when it uses the socket. */
    bool readable = status < 0 || (events & UV_READABLE) != 0;
    bool writable = status < 0 || (events & UV_WRITABLE) != 0;
    ares_process_fd(inquiry->channel, readable ? socket : ARES_SOCKET_BAD,
                    writable ? socket : ARES_SOCKET_BAD);
    wait_on(inquiry);
}

static void on_closed(uv_handle_t *handle)
{
    struct watch *watch = container_of((uv_poll_t *)handle, struct watch, poll);
    struct uv_node *node = watch->node;
    mem_free(node->own, watch);
    node_release(node);
}

static struct watch *find_watch(struct inquiry *inquiry, ares_socket_t socket)
{
    list_each (it, &inquiry->watches) {
        struct watch *watch = container_of(it, struct watch, link);
        if (watch->socket == socket) {
            return watch;
        }
    }
    return NULL;
}

/* Called by c-ares when it begins or ends to wait for a socket, and before it closes one. */
static void on_socket(void *arg, ares_socket_t socket, int readable, int writable)
{
    struct inquiry *inquiry = arg;
    struct uv_node *node = inquiry->node;
    struct watch *watch = find_watch(inquiry, socket);
    if (readable == 0 && writable == 0) {
        if (watch != NULL) {
            list_remove(&watch->link);
            watch->inquiry = NULL;
            uv_close((uv_handle_t *)&watch->poll, on_closed);
        }
        return;
    }
    if (watch == NULL) {
        watch = mem_zalloc(node->own, 1, sizeof(*watch));
        watch->node = node;
        watch->inquiry = inquiry;
        watch->socket = socket;
        int status = uv_poll_init(&node->world->loop, &watch->poll, socket);
        ASSERT(status == 0); /* c-ares has just opened the socket, and no other handle has it */
        list_push_back(&inquiry->watches, &watch->link);
        node->busy++;
    }
    int events = (readable != 0 ? UV_READABLE : 0) | (writable != 0 ? UV_WRITABLE : 0);
    uv_poll_start(&watch->poll, events, on_ready);
}

/* Beginning and ending ------------------------------------------------------------------------ */

/* Writes the address of the first name server to `out`. */
static void name_server(ares_channel channel, char *out, size_t size)
{
    struct ares_addr_port_node *servers = NULL;
    char host[INET6_ADDRSTRLEN] = "";
    out[0] = '\0';
    if (ares_get_servers_ports(channel, &servers) != ARES_SUCCESS || servers == NULL) {
        return;
    }
    int port = servers->udp_port != 0 ? servers->udp_port : DNS_PORT;
    uv_inet_ntop(servers->family, &servers->addr, host, sizeof(host));
    fmt(out, size, servers->family == AF_INET6 ? "[%s]:%d" : "%s:%d", host, port);
    ares_free_data(servers);
}

static void inquiry_free(struct inquiry *inquiry)
{
    struct uv_node *node = inquiry->node;
    if (inquiry->channel != NULL) {
        ares_destroy(inquiry->channel);
    }
    ASSERT(list_empty(&inquiry->watches));
    ares_library_cleanup();
    list_remove(&inquiry->link);
    mem_free(node->own, inquiry->at);
    mem_free(node->own, inquiry);
}

static void run_later(struct deferred *deferred)
{
    struct inquiry *inquiry = container_of(deferred, struct inquiry, later);
    struct env_services *owner = inquiry->owner;
    time_stop(&inquiry->node->env, &inquiry->timer);
    owner->at = inquiry->at;
    owner->count = inquiry->count;
    owner->impl = NULL;
    owner->done(owner, inquiry->status);
    inquiry_free(inquiry);
}

void services_find(struct env *env, struct env_services *owner, const char *name)
{
    struct uv_node *node = node_of(env);
    struct inquiry *inquiry = mem_zalloc(node->own, 1, sizeof(*inquiry));
    struct ares_options options = {.timeout = TIMEOUT_MS,
                                   .tries = TRIES,
                                   .sock_state_cb = on_socket,
                                   .sock_state_cb_data = inquiry};
    inquiry->node = node;
    inquiry->owner = owner;
    inquiry->later.run = run_later;
    inquiry->timer.fire = on_time;
    inquiry->timer.data = inquiry;
    list_init(&inquiry->watches);
    list_push_back(&node->inquiries, &inquiry->link);
    owner->impl = inquiry;
    owner->at = NULL;
    owner->count = 0;
    owner->asked[0] = '\0';
    int status = ares_library_init(ARES_LIB_INIT_ALL);
    ASSERT(status == ARES_SUCCESS);
    status = ares_init_options(&inquiry->channel, &options,
                               ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_SOCK_STATE_CB);
    if (status != ARES_SUCCESS) {
        inquiry->channel = NULL;
        inquiry->status = ERR_UNREACHABLE;
        node_defer(node, &inquiry->later);
        return;
    }
    name_server(inquiry->channel, owner->asked, sizeof(owner->asked));
    ares_search(inquiry->channel, name, ns_c_in, ns_t_srv, on_answer, inquiry);
    wait_on(inquiry);
}

void services_cancel(struct env *env, struct env_services *owner)
{
    struct inquiry *inquiry = owner->impl;
    owner->impl = NULL;
    node_undefer(&inquiry->later);
    time_stop(env, &inquiry->timer);
    inquiry_free(inquiry);
}

void services_drop(struct uv_node *node)
{
    list_each_safe (it, &node->inquiries) {
        inquiry_free(container_of(it, struct inquiry, link));
    }
}
