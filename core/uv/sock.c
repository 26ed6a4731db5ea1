/* Opens, reads and closes connections. Sending is in sock_send.c. */
#include "sock.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <strings.h>

#include "base/assert.h"
#include "base/fmt.h"
#include "base/probe.h"
#include "base/text.h"
#include "base/url.h"
#include "tls.h"

#define KEEPALIVE_SECONDS 30
#define NEXT_ADDRESS_NS   (INT64_C(300) * 1000000)
/* Maximum number of connection attempts at the same time for one connection. One more ends the
 * oldest. */
#define TRIES_MAX 8

/* Addresses ----------------------------------------------------------------------------------- */

const char *world_address(const struct uv_world *world, const char *host)
{
    for (size_t i = 0; i < world->options.host_count; i++) {
        if (strcmp(world->options.hosts[i].name, host) == 0) {
            return world->options.hosts[i].address;
        }
    }
    return host;
}

int parse_address(const char *text, uint16_t port, struct sockaddr_storage *out)
{
    char bare[64];
    size_t len = strlen(text);
    memset(out, 0, sizeof(*out));
    if (strcasecmp(text, "localhost") == 0 || strcasecmp(text, "localhost.") == 0) {
        /* `localhost` needs no look-up (RFC 6761, section 6.3), and many containers have no
         * resolver. */
        text = "127.0.0.1";
    }
    if (len >= 2 && len - 2 < sizeof(bare) && text[0] == '[' && text[len - 1] == ']') {
        memcpy(bare, text + 1, len - 2);
        bare[len - 2] = '\0';
        return uv_ip6_addr(bare, port, (struct sockaddr_in6 *)out);
    }
    if (uv_ip4_addr(text, port, (struct sockaddr_in *)out) == 0) {
        return 0;
    }
    return uv_ip6_addr(text, port, (struct sockaddr_in6 *)out);
}

static void format_host(const struct sockaddr_storage *address, char *out, size_t size)
{
    if (address->ss_family == AF_INET6) {
        uv_ip6_name((const struct sockaddr_in6 *)address, out, size);
    } else {
        uv_ip4_name((const struct sockaddr_in *)address, out, size);
    }
}

static void format_address(const struct sockaddr_storage *address, char *out, size_t size)
{
    char text[64] = "?";
    format_host(address, text, sizeof(text));
    if (address->ss_family == AF_INET6) {
        const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)address;
        fmt(out, size, "[%s]:%u", text, (unsigned)ntohs(in6->sin6_port));
    } else {
        const struct sockaddr_in *in = (const struct sockaddr_in *)address;
        fmt(out, size, "%s:%u", text, (unsigned)ntohs(in->sin_port));
    }
}

static bool is_local(const struct sock *sock)
{
    return sock->tcp->uv.type == UV_NAMED_PIPE;
}

static void remote_as(const struct sock *sock, char *out, size_t size,
                      void (*format)(const struct sockaddr_storage *, char *, size_t))
{
    struct sockaddr_storage address = {0};
    int len = sizeof(address);
    if (is_local(sock)) {
        fmt(out, size, "@");
        return;
    }
    if (uv_tcp_getpeername(&sock->tcp->uv, (struct sockaddr *)&address, &len) < 0) {
        fmt(out, size, "?");
        return;
    }
    format(&address, out, size);
}

void sock_remote(const struct sock *sock, char *out, size_t size)
{
    remote_as(sock, out, size, format_address);
}

void sock_remote_host(const struct sock *sock, char *out, size_t size)
{
    remote_as(sock, out, size, format_host);
}

/* Making and freeing -------------------------------------------------------------------------- */

static struct sock_tcp *tcp_new(struct uv_node *node, struct sock *sock, bool local)
{
    struct sock_tcp *tcp = mem_zalloc(node->own, 1, sizeof(*tcp));
    tcp->node = node;
    tcp->sock = sock;
    int status = local ? uv_pipe_init(&node->world->loop, &tcp->pipe, 0)
                       : uv_tcp_init(&node->world->loop, &tcp->uv);
    ASSERT(status == 0); /* no descriptor is opened yet, so there can be no error */
    tcp->uv.data = tcp;
    list_init(&tcp->link);
    node->busy++;
    return tcp;
}

static void run_failure(struct deferred *deferred)
{
    struct sock *sock = container_of(deferred, struct sock, later);
    if (sock->state == SOCK_FAILED && sock->failure != 0) {
        int err = sock->failure;
        sock->failure = 0;
        if (err == ERR_CONN_RESET && sock->tls != NULL) {
            err = tls_cause_of_reset(sock);
        }
        sock->owner->failed(sock, err);
    } else if (sock->state == SOCK_RESOLVING) {
        sock->state = SOCK_FAILED;
        sock->owner->opened(sock, sock->failure);
    } else if (sock->state == SOCK_OPEN && sock->tls != NULL) {
        tls_deliver(sock);
    } else if (sock->state == SOCK_OPEN && sock->reading && sock->head_len > 0) {
        size_t len = sock->head_len;
        sock->head_len = 0;
        sock->owner->bytes(sock, slice_of(sock->head, len));
    }
}

struct sock *sock_new(struct uv_node *node, const struct sock_owner *owner, bool local)
{
    struct sock *sock = mem_zalloc(node->own, 1, sizeof(*sock));
    sock->node = node;
    sock->owner = owner;
    sock->state = SOCK_RESOLVING;
    sock->later.run = run_failure;
    sock->tcp = tcp_new(node, sock, local);
    list_init(&sock->tries);
    list_init(&sock->chunks);
    list_init(&sock->flush_link);
    list_init(&sock->hello_link);
    link_reader_init(&sock->reader, node->own);
    list_push_back(&node->socks, &sock->link);
    return sock;
}

void sock_free_if_done(struct sock *sock)
{
    if (!sock->tcp_closed || sock->resolving || (sock->tls != NULL && sock->tls->working)) {
        return;
    }
    struct uv_node *node = sock->node;
    if (sock->addresses != NULL) {
        uv_freeaddrinfo(sock->addresses);
    }
    list_each_safe (it, &sock->chunks) {
        mem_free(node->own, container_of(it, struct sock_chunk, link));
    }
    if (sock->tls != NULL) {
        tls_free(sock);
    }
    mem_free(node->own, sock->tls_host);
    mem_free(node->own, sock->dialled);
    link_reader_fini(&sock->reader);
    list_remove(&sock->link);
    mem_free(node->own, sock);
}

static void on_closed(uv_handle_t *handle)
{
    struct sock_tcp *tcp = handle->data;
    struct uv_node *node = tcp->node;
    struct sock *sock = tcp->sock;
    mem_free(node->own, tcp);
    if (sock != NULL) {
        sock->tcp = NULL;
        sock->tcp_closed = true;
        sock->owner->closed(sock);
        sock_free_if_done(sock);
    }
    node_release(node);
}

/* Closes an older attempt to connect, so that its result is ignored. */
static void give_up_try(struct sock *sock, struct sock_tcp *tcp)
{
    list_remove(&tcp->link);
    sock->try_count--;
    tcp->sock = NULL;
    uv_close((uv_handle_t *)&tcp->uv, on_closed);
}

static void give_up_tries(struct sock *sock)
{
    list_each_safe (it, &sock->tries) {
        give_up_try(sock, container_of(it, struct sock_tcp, link));
    }
}

static void close_sock(struct sock *sock, bool reset)
{
    ASSERT(sock->state != SOCK_CLOSING);
    if (sock->tls != NULL && sock->state == SOCK_OPEN && !reset && !sock->end_sent) {
        sock_send_raw(sock, tls_part(sock));
    }
    give_up_tries(sock);
    sock->state = SOCK_CLOSING;
    node_undefer(&sock->later);
    list_remove(&sock->flush_link);
    list_remove(&sock->hello_link);
    time_stop(&sock->node->env, &sock->timer);
    if (sock->tls != NULL) {
        tls_cancel(sock->tls);
    }
    if (sock->resolving) {
        uv_cancel((uv_req_t *)&sock->resolve_req);
    }
    if (!reset || uv_tcp_close_reset(&sock->tcp->uv, on_closed) < 0) {
        uv_close((uv_handle_t *)&sock->tcp->uv, on_closed);
    }
}

/* Closes the connection. If some bytes were not sent yet, the peer sees a reset, so that it does
 * not take the incomplete data for complete. */
void sock_close(struct sock *sock)
{
    close_sock(sock, sock->queued > 0 && sock->state == SOCK_OPEN);
}

void sock_reset(struct sock *sock)
{
    close_sock(sock, true);
}

void socks_drop(struct uv_node *node)
{
    list_each_safe (it, &node->socks) {
        struct sock *sock = container_of(it, struct sock, link);
        sock->handle = NULL;
        if (sock->state != SOCK_CLOSING) {
            sock->timer.item.position = 0; /* the node's heap of timers is freed as a whole */
            close_sock(sock, false);
        }
    }
}

void sock_fail(struct sock *sock, int err)
{
    if (sock->state != SOCK_OPEN) {
        return;
    }
    sock->state = SOCK_FAILED;
    sock->failure = err;
    uv_read_stop((uv_stream_t *)&sock->tcp->uv);
    node_defer(sock->node, &sock->later);
}

/* Connecting ---------------------------------------------------------------------------------- */

/* True if the socket is connected to itself. That can happen on an attempt to connect to a port of
 * this machine on which no process listens. */
static bool met_itself(const struct sock_tcp *tcp)
{
    struct sockaddr_storage here = {0};
    struct sockaddr_storage there = {0};
    int here_len = sizeof(here);
    int there_len = sizeof(there);
    return uv_tcp_getsockname(&tcp->uv, (struct sockaddr *)&here, &here_len) == 0 &&
           uv_tcp_getpeername(&tcp->uv, (struct sockaddr *)&there, &there_len) == 0 &&
           here_len == there_len && memcmp(&here, &there, (size_t)here_len) == 0;
}

static void set_options(struct sock *sock)
{
    if (is_local(sock)) {
        return;
    }
    /* These functions fail only on a broken socket, and the first read reports that. */
    uv_tcp_nodelay(&sock->tcp->uv, 1);
    uv_tcp_keepalive(&sock->tcp->uv, 1, KEEPALIVE_SECONDS);
}

/* Makes this attempt to connect the newest one. The previous one becomes the first in
 * sock->tries. */
static void put_first(struct sock *sock, struct sock_tcp *tcp)
{
    list_remove(&tcp->link);
    list_push_front(&sock->tries, &sock->tcp->link);
    sock->tcp = tcp;
}

static int bind_source(struct sock *sock, const struct sockaddr *to)
{
    const char *text = sock->node->options.address;
    struct sockaddr_storage from;
    if (text == NULL || parse_address(text, 0, &from) < 0 || from.ss_family != to->sa_family) {
        return 0;
    }
    return uv_tcp_bind(&sock->tcp->uv, (const struct sockaddr *)&from, 0);
}

static int open_given_socket(struct sock *sock)
{
    const struct uv_node_options *options = &sock->node->options;
    if (options->open_socket == NULL) {
        return 0;
    }
    int fd = options->open_socket(options->socket_data);
    return fd < 0 ? fd : uv_tcp_open(&sock->tcp->uv, fd);
}

static void on_connected(uv_connect_t *req, int status);

static int start_connect(struct sock *sock, const struct sockaddr *address)
{
    struct sock_tcp *tcp = sock->tcp;
    sock->state = SOCK_CONNECTING;
    int status = open_given_socket(sock);
    status = status < 0 ? status : bind_source(sock, address);
    return status < 0 ? status : uv_tcp_connect(&tcp->connect, &tcp->uv, address, on_connected);
}

static void next_is_due(struct env_timer *timer);

static void wait_for_next(struct sock *sock)
{
    struct env *env = &sock->node->env;
    if (sock->address_next != NULL) {
        sock->timer.fire = next_is_due;
        time_set(env, &sock->timer, time_now_ns(env) + NEXT_ADDRESS_NS);
    } else {
        time_stop(env, &sock->timer);
    }
}

/* Tries to connect to the next address of the name, with a new socket. Returns false if there are
 * no more addresses. */
static bool try_next(struct sock *sock)
{
    while (sock->address_next != NULL) {
        const struct addrinfo *next = sock->address_next;
        sock->address_next = next->ai_next;
        if (sock->try_count == TRIES_MAX) {
            give_up_try(sock, container_of(sock->tries.prev, struct sock_tcp, link));
        }
        sock->try_count++;
        put_first(sock, tcp_new(sock->node, sock, false));
        if (start_connect(sock, next->ai_addr) == 0) {
            wait_for_next(sock);
            return true;
        }
        struct sock_tcp *failed = sock->tcp;
        put_first(sock, container_of(sock->tries.next, struct sock_tcp, link));
        give_up_try(sock, failed);
    }
    return false;
}

static void next_is_due(struct env_timer *timer)
{
    PROBE("sock.silent_address");
    (void)try_next(container_of(timer, struct sock, timer));
}

static void connect_ended(struct sock *sock, int status)
{
    time_stop(&sock->node->env, &sock->timer);
    give_up_tries(sock);
    sock->state = status < 0 ? SOCK_FAILED : SOCK_OPEN;
    if (status == 0) {
        set_options(sock);
    }
    if (status == 0 && sock->tls_with != NULL) {
        tls_begin(sock, sock->tls_with, sock->tls_host);
        return;
    }
    int err = err_of_net(status);
    sock->owner->opened(sock, err == ERR_IO || err == ERR_ADDR_INVALID ? ERR_UNREACHABLE : err);
}

static void on_connected(uv_connect_t *req, int status)
{
    struct sock_tcp *tcp = container_of(req, struct sock_tcp, connect);
    struct sock *sock = tcp->sock;
    if (sock == NULL || sock->state != SOCK_CONNECTING) {
        return; /* this attempt was given up, or the connection is closing */
    }
    if (status == 0 && !is_local(sock) && met_itself(tcp)) {
        PROBE("sock.met_itself");
        status = UV_ECONNREFUSED;
    }
    /* The peer has accepted the connection and reset it before this callback ran. So the attempt to
     * connect counts as successful. */
    bool was_reset = status == UV_ECONNRESET;
    if (status < 0 && !was_reset && (try_next(sock) || !list_empty(&sock->tries))) {
        if (tcp == sock->tcp) {
            put_first(sock, container_of(sock->tries.next, struct sock_tcp, link));
        }
        give_up_try(sock, tcp);
        return;
    }
    if (tcp != sock->tcp) {
        put_first(sock, tcp);
    }
    connect_ended(sock, was_reset ? 0 : status);
    if (was_reset) {
        PROBE("sock.reset_before_opened");
        sock_fail(sock, ERR_CONN_RESET);
    }
}

/* Reports in a later turn that connecting has failed at once, so that `opened` is never called
 * inside the call that connects. */
static void connect_failed(struct sock *sock, int err)
{
    sock->state = SOCK_RESOLVING;
    sock->failure = err;
    node_defer(sock->node, &sock->later);
}

/* Connects to the first address of a name. The others are in sock->address_next. */
static void connect_first(struct sock *sock, const struct sockaddr *address)
{
    struct sock_tcp *first = sock->tcp;
    if (start_connect(sock, address) == 0) {
        wait_for_next(sock);
    } else if (try_next(sock)) {
        give_up_try(sock, first);
    } else {
        connect_failed(sock, ERR_UNREACHABLE);
    }
}

static void set_port(struct addrinfo *list, uint16_t port)
{
    for (struct addrinfo *it = list; it != NULL; it = it->ai_next) {
        if (it->ai_family == AF_INET6) {
            ((struct sockaddr_in6 *)it->ai_addr)->sin6_port = htons(port);
        } else {
            ((struct sockaddr_in *)it->ai_addr)->sin_port = htons(port);
        }
    }
}

static void on_resolved(uv_getaddrinfo_t *req, int status, struct addrinfo *list)
{
    struct sock *sock = container_of(req, struct sock, resolve_req);
    struct uv_node *node = sock->node;
    sock->resolving = false;
    sock->addresses = list;
    if (sock->state == SOCK_CLOSING) {
        sock_free_if_done(sock);
    } else if (status < 0 || list == NULL) {
        sock->state = SOCK_FAILED;
        sock->owner->opened(sock, ERR_NOT_FOUND);
    } else {
        set_port(list, sock->port);
        sock->address_next = list->ai_next;
        connect_first(sock, list->ai_addr);
    }
    node_release(node);
}

static void connect_local(struct sock *sock, const char *path)
{
    if (strlen(path) > LOCAL_PATH_MAX) {
        connect_failed(sock, ERR_ADDR_INVALID);
        return;
    }
    sock->state = SOCK_CONNECTING;
    uv_pipe_connect(&sock->tcp->connect, &sock->tcp->pipe, path, on_connected);
}

void sock_connect(struct sock *sock, const char *host, uint16_t port, struct env_tls *tls)
{
    struct sockaddr_storage address;
    const char *path = host_local_path(host);
    if (tls != NULL) {
        sock->tls_with = tls;
        const char *name = tls->options.server_name;
        name = name != NULL ? name : path != NULL ? "localhost" : host;
        sock->tls_host = text_copy(sock->node->own, name);
    }
    if (path != NULL) {
        connect_local(sock, path);
        return;
    }
    const char *where = world_address(sock->node->world, host);
    sock->port = port;
    if (parse_address(where, port, &address) == 0) {
        connect_first(sock, (const struct sockaddr *)&address);
        return;
    }
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_family = AF_UNSPEC};
    int status = uv_getaddrinfo(&sock->node->world->loop, &sock->resolve_req, on_resolved, where,
                                NULL, &hints);
    if (status < 0) {
        connect_failed(sock, ERR_NOT_FOUND);
        return;
    }
    sock->resolving = true;
    sock->node->busy++;
}

/* Linux would take up to 4 MiB for a client that does not read, and show a slow reader's progress
 * only after a third of that. Bytes in flight do not count, so long links lose nothing. */
static void limit_unsent(struct sock *sock)
{
    const int bytes = ENV_STREAM_QUEUE_HIGH;
    uv_os_fd_t fd;
    if (!is_local(sock) && uv_fileno((uv_handle_t *)&sock->tcp->uv, &fd) == 0) {
        (void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &bytes, sizeof(bytes));
    }
}

int sock_accept(struct sock *sock, uv_stream_t *listener)
{
    int status = uv_accept(listener, (uv_stream_t *)&sock->tcp->uv);
    if (status == 0) {
        sock->state = SOCK_OPEN;
        set_options(sock);
        limit_unsent(sock);
    }
    return status;
}

/* Reading ------------------------------------------------------------------------------------- */

static void on_alloc(uv_handle_t *handle, size_t size, uv_buf_t *buf)
{
    (void)size;
    struct sock *sock = ((struct sock_tcp *)handle->data)->sock;
    uint8_t *into = sock->node->world->read_buf;
    if (sock->tls != NULL) {
        *buf = uv_buf_init((char *)into, READ_BYTES);
        return;
    }
    if (sock->hello) {
        *buf = uv_buf_init((char *)sock->head + sock->head_len,
                           (unsigned)(sizeof(sock->head) - sock->head_len));
        return;
    }
    /* Leaves room at the start of the buffer for the first bytes of the connection, which were read
     * before to find out its kind. */
    *buf = uv_buf_init((char *)into + sock->head_len, (unsigned)(READ_BYTES - sock->head_len));
}

static void read_ended(struct sock *sock, int status)
{
    uv_read_stop((uv_stream_t *)&sock->tcp->uv);
    if (sock->head_len > 0 && !sock->hello) {
        size_t len = sock->head_len;
        sock->head_len = 0;
        sock->owner->bytes(sock, slice_of(sock->head, len));
        if (sock->state != SOCK_OPEN) {
            return;
        }
    }
    if (status == UV_EOF) {
        sock->got_eof = true;
        sock->owner->eof(sock);
    } else {
        sock->state = SOCK_FAILED;
        sock->owner->failed(sock, err_of_net(status));
    }
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    (void)buf;
    struct sock *sock = ((struct sock_tcp *)stream->data)->sock;
    if (n == 0 || (sock->state != SOCK_OPEN && sock->state != SOCK_SECURING)) {
        return;
    }
    if (sock->tls != NULL && n < 0) {
        tls_ended(sock, (int)n);
    } else if (sock->tls != NULL) {
        tls_received(sock, slice_of(sock->node->world->read_buf, (size_t)n));
    } else if (n < 0) {
        read_ended(sock, (int)n);
    } else if (sock->hello) {
        sock->head_len += (size_t)n;
        sock->owner->bytes(sock, slice_of(sock->head, sock->head_len));
    } else {
        uint8_t *bytes = sock->node->world->read_buf;
        size_t len = sock->head_len + (size_t)n;
        memcpy(bytes, sock->head, sock->head_len);
        sock->head_len = 0;
        sock->owner->bytes(sock, slice_of(bytes, len));
    }
}

void sock_read(struct sock *sock, bool on)
{
    sock->reading = on;
    if (sock->state != SOCK_OPEN || sock->got_eof) {
        return;
    }
    if (on && ((sock->head_len > 0 && !sock->hello) || (sock->tls != NULL && tls_has_more(sock)))) {
        node_defer(sock->node, &sock->later);
    }
    sock_read_raw(sock, on);
}

void sock_read_raw(struct sock *sock, bool on)
{
    uv_stream_t *stream = (uv_stream_t *)&sock->tcp->uv;
    if (!on) {
        uv_read_stop(stream);
        return;
    }
    int status = uv_read_start(stream, on_alloc, on_read);
    if (status < 0 && status != UV_EALREADY) {
        sock_fail(sock, err_of_net(status));
    }
}
