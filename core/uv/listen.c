/* Listeners, and how they distinguish record links from byte streams.
 *
 * On an address that accepts links, the first bytes of a connection decide: NUL begins the preamble
 * of a record link, anything else is the first byte of a byte stream. Until they arrive the
 * connection needs one small structure, no buffer and no callback. The time until then and the
 * number of such connections are limited; at the limit the oldest one is dropped.
 *
 * The same limits hold for TLS handshakes, which come before everything else. Only the time in
 * which a handshake waits for its client counts, not the time in the queue of the handshake thread.
 * At the limit further connections wait in the system's queue until a handshake ends or a client
 * has had one second, so that many clients which connect at the same time do not push each other
 * out. */
#include <netinet/in.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/probe.h"
#include "base/url.h"
#include "sock.h"
#include "tls.h"

/* Bounds for the number of connections that have not sent their first bytes. Between them it is one
 * for each FREE_PER_HELLO descriptors that the process may still open, because links of members and
 * the disk need descriptors too. */
#define HELLOS_MAX     256
#define HELLOS_FEW     32
#define FREE_PER_HELLO 8
#define BACKLOG        1024

/* Number of descriptors that accepted connections never get, so that files can always be opened. */
#define KEPT_FOR_FILES     32

#define HANDSHAKES_MAX     4096 /* limit on an address with TLS, in place of HELLOS_MAX */
#define HANDSHAKE_LEAST_NS INT64_C(1000000000)

struct listening {
    union {
        uv_tcp_t tcp;
        uv_pipe_t pipe; /* a Unix socket */
    };
    struct uv_node *node;
    struct list link;              /* link in node->listeners */
    struct env_listener *listener; /* the node's handle of the listener; NULL: the node has ended */
    bool closing;
    struct list hellos; /* connections that have not sent their first bytes, by their deadlines */
    struct list paused; /* those whose TLS handshake waits for this process, not for the client */
    size_t hello_count; /* number of connections in both lists */
    bool full;          /* a connection waits in the system's queue for the end of a handshake */
    struct env_timer hello_timer; /* deadline of the oldest connection in `hellos` */
};

/* Accepting ----------------------------------------------------------------------------------- */

static void nothing(struct sock *sock)
{
    (void)sock;
}

static struct sock *oldest_hello(const struct listening *listening)
{
    return container_of(listening->hellos.next, struct sock, hello_link);
}

/* Returns the time from which the oldest handshake may be dropped in favour of a new one.
 * INT64_MAX: none waits for its client. */
static int64_t oldest_may_go_ns(const struct listening *listening)
{
    if (list_empty(&listening->hellos)) {
        return INT64_MAX;
    }
    int64_t hello_ns = listening->node->world->options.hello_ns;
    int64_t least_ns = hello_ns < HANDSHAKE_LEAST_NS ? hello_ns : HANDSHAKE_LEAST_NS;
    return oldest_hello(listening)->hello_deadline_ns - hello_ns + least_ns;
}

static void arm_hello_timer(struct listening *listening)
{
    struct env *env = &listening->node->env;
    if (list_empty(&listening->hellos)) {
        time_stop(env, &listening->hello_timer);
        return;
    }
    time_set(env, &listening->hello_timer,
             listening->full ? oldest_may_go_ns(listening)
                             : oldest_hello(listening)->hello_deadline_ns);
}

static void on_connection(uv_stream_t *server, int status);

static void hello_over(struct sock *sock)
{
    if (sock->hello) {
        sock->hello = false;
        list_remove(&sock->hello_link);
        sock->listening->hello_count--;
        if (sock->listening->full) {
            sock->listening->full = false;
            on_connection((uv_stream_t *)&sock->listening->tcp, 0);
        }
        arm_hello_timer(sock->listening);
    }
}

void hello_pause(struct sock *sock)
{
    if (sock->hello) {
        sock->hello_paused_ns = time_now_ns(&sock->node->env);
        list_remove(&sock->hello_link);
        list_push_back(&sock->listening->paused, &sock->hello_link);
        arm_hello_timer(sock->listening);
    }
}

void hello_resume(struct sock *sock)
{
    if (sock->hello) {
        struct list *after = sock->listening->hellos.prev;
        sock->hello_deadline_ns += time_now_ns(&sock->node->env) - sock->hello_paused_ns;
        while (after != &sock->listening->hellos &&
               container_of(after, struct sock, hello_link)->hello_deadline_ns >
                   sock->hello_deadline_ns) {
            after = after->prev;
        }
        list_remove(&sock->hello_link);
        list_push_front(after, &sock->hello_link);
        arm_hello_timer(sock->listening);
    }
}

static void hello_drop(struct sock *sock, const char *why)
{
    char remote[ENV_ADDRESS_MAX];
    sock_remote(sock, remote, sizeof(remote));
    if (sock->state == SOCK_SECURING && !sock->tls->refused) {
        tls_tell(sock->tls, ERR_TIMEOUT, why);
    } else {
        LOG(&sock->node->env, DEBUG, why, log_str("remote", remote));
    }
    hello_over(sock);
    sock_close(sock);
}

static void offer(struct listening *listening, struct sock *sock, bool is_link)
{
    struct env_incoming incoming = {.is_link = is_link, .impl = sock};
    sock_remote(sock, incoming.remote, sizeof(incoming.remote));
    struct env_listener *listener = listening->listener;
    NODE_CALL(listening->node, listener->incoming(listener, &incoming));
    if (sock->handle == NULL && sock->state != SOCK_CLOSING) {
        sock_reset(sock);
    }
}

/* Called when the TLS handshake of an accepted connection has succeeded. */
static void hello_opened(struct sock *sock, int status)
{
    ASSERT(status == 0);
    if (sock->listening->listener->links) {
        sock_read(sock, true);
    } else {
        hello_over(sock);
        offer(sock->listening, sock, false);
    }
}

static void hello_bytes(struct sock *sock, struct slice head)
{
    struct listening *listening = sock->listening;
    if (head.ptr[0] != link_preamble[0]) {
        hello_over(sock);
        sock_read(sock, false);
        offer(listening, sock, false);
    } else if (memcmp(head.ptr, link_preamble, head.len) != 0) {
        PROBE("link.bad_preamble");
        hello_drop(sock, "dropped a connection with an unknown protocol");
    } else if (head.len == LINK_PREAMBLE_LEN) {
        hello_over(sock);
        sock->head_len = 0;
        sock_read(sock, false);
        offer(listening, sock, true);
    }
}

static void hello_eof(struct sock *sock)
{
    hello_over(sock);
    sock_close(sock);
}

static void hello_failed(struct sock *sock, int err)
{
    (void)err;
    hello_eof(sock);
}

static const struct sock_owner hello_owner = {hello_opened, hello_bytes,  hello_eof,
                                              nothing,      hello_failed, nothing};

static void hello_late(struct env_timer *timer)
{
    struct listening *listening = container_of(timer, struct listening, hello_timer);
    int64_t now = time_now_ns(&listening->node->env);
    while (!list_empty(&listening->hellos) && oldest_hello(listening)->hello_deadline_ns <= now) {
        struct sock *sock = oldest_hello(listening);
        PROBE("link.silent");
        hello_drop(sock, sock->state == SOCK_SECURING ? "the TLS handshake took too long"
                                                      : "dropped a connection that sent nothing");
    }
    if (listening->full) {
        listening->full = false;
        on_connection((uv_stream_t *)&listening->tcp, 0);
    }
    arm_hello_timer(listening);
}

static bool too_many_hellos(const struct listening *listening)
{
    size_t max = listening->listener->tls != NULL ? HANDSHAKES_MAX : HELLOS_MAX;
    size_t open_max = listening->node->world->options.open_max;
    size_t open = listening->node->busy; /* each connection keeps the node busy */
    size_t most = open < open_max ? (open_max - open) / FREE_PER_HELLO : 0;
    most = most < HELLOS_FEW ? HELLOS_FEW : most;
    return listening->hello_count >= (most < max ? most : max);
}

/* Makes room for one more connection that has not sent its first bytes: at the limit, drops the
 * oldest one. Returns false if the new connection has to wait, because each TLS handshake waits for
 * this process or for a client that still has time. */
static bool make_room(struct listening *listening)
{
    if (!too_many_hellos(listening)) {
        return true;
    }
    bool with_tls = listening->listener->tls != NULL;
    struct env *env = &listening->node->env;
    if (with_tls && time_now_ns(env) < oldest_may_go_ns(listening)) {
        PROBE("tls.handshakes_full");
        LOG_REPEATED(env, WARN, 1, 0,
                     "too many TLS handshakes: new connections wait until some of them end",
                     log_u64("handshakes", listening->hello_count));
        return false;
    }
    PROBE("link.too_many_silent");
    hello_drop(oldest_hello(listening),
               with_tls ? "the client was the slowest of too many TLS handshakes"
                        : "dropped the oldest of too many silent connections");
    return true;
}

static void hello_begin(struct listening *listening, struct sock *sock)
{
    struct uv_node *node = listening->node;
    sock->hello = true;
    sock->hello_deadline_ns = time_now_ns(&node->env) + node->world->options.hello_ns;
    list_push_back(&listening->hellos, &sock->hello_link);
    listening->hello_count++;
    if (listening->hello_count == 1) {
        arm_hello_timer(listening);
    }
    sock_read(sock, true);
}

/* True if the connection has one of the last descriptors. The system hands out the lowest free one.
 */
static bool is_one_too_many(const struct sock *sock)
{
    uv_os_fd_t fd;
    return uv_fileno((const uv_handle_t *)&sock->tcp->uv, &fd) == 0 &&
           (size_t)fd + KEPT_FOR_FILES >= sock->node->world->descriptor_limit;
}

static void on_connection(uv_stream_t *server, int status)
{
    struct listening *listening = server->data;
    struct uv_node *node = listening->node;
    if (status < 0 || node->exiting || listening->closing) {
        return;
    }
    if (!make_room(listening)) {
        listening->full = true; /* until this connection is accepted, libuv reports no other */
        arm_hello_timer(listening);
        return;
    }
    struct sock *sock = sock_new(node, &hello_owner, server->type == UV_NAMED_PIPE);
    sock->listening = listening;
    if (sock_accept(sock, server) < 0) {
        sock_close(sock);
    } else if (is_one_too_many(sock)) {
        LOG_REPEATED(
            &node->env, WARN, 1, 0,
            "refused a connection, because the process is near its limit of open files (ulimit -n)",
            log_u64("limit", node->world->descriptor_limit));
        sock_reset(sock);
    } else if (listening->listener->tls != NULL) {
        tls_begin(sock, listening->listener->tls, NULL);
        hello_begin(listening, sock);
    } else if (listening->listener->links) {
        hello_begin(listening, sock);
    } else {
        offer(listening, sock, false);
    }
}

/* Opening and closing ------------------------------------------------------------------------- */

/* Looks up the address to listen on. This blocks the loop, which is acceptable because a server
 * listens only when it starts. Prefers IPv4, as etcd does for `localhost`. */
static int resolve(struct uv_world *world, const char *host, uint16_t port,
                   struct sockaddr_storage *out)
{
    if (parse_address(host, port, out) == 0) {
        return 0;
    }
    const int families[] = {AF_INET, AF_INET6};
    for (size_t i = 0; i < 2; i++) {
        uv_getaddrinfo_t req;
        const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_family = families[i]};
        if (uv_getaddrinfo(&world->loop, &req, NULL, host, NULL, &hints) == 0) {
            memcpy(out, req.addrinfo->ai_addr, req.addrinfo->ai_addrlen);
            uv_freeaddrinfo(req.addrinfo);
            if (families[i] == AF_INET) {
                ((struct sockaddr_in *)out)->sin_port = htons(port);
            } else {
                ((struct sockaddr_in6 *)out)->sin6_port = htons(port);
            }
            return 0;
        }
    }
    return UV_EADDRNOTAVAIL;
}

static void on_listener_closed(uv_handle_t *handle)
{
    struct listening *listening = handle->data;
    struct uv_node *node = listening->node;
    struct env_listener *listener = listening->listener;
    list_remove(&listening->link);
    mem_free(node->own, listening);
    if (listener != NULL && !node->exiting) {
        listener->impl = NULL;
        NODE_CALL(node, listener->closed(listener));
    }
    node_release(node);
}

static int try_listen(struct listening *listening, const struct sockaddr_storage *address)
{
    struct uv_node *node = listening->node;
    int status = uv_tcp_init(&node->world->loop, &listening->tcp);
    ASSERT(status == 0);
    listening->tcp.data = listening;
    status = uv_tcp_bind(&listening->tcp, (const struct sockaddr *)address, 0);
    if (status == 0) {
        status = uv_listen((uv_stream_t *)&listening->tcp, BACKLOG, on_connection);
    }
    return status;
}

/* Listens on a Unix socket. As in etcd, a socket that a process left behind is replaced. libuv
 * removes the file when the listener is closed. */
static int try_listen_local(struct listening *listening, const char *path)
{
    struct stat file;
    int status = uv_pipe_init(&listening->node->world->loop, &listening->pipe, 0);
    ASSERT(status == 0);
    listening->pipe.data = listening;
    if (strlen(path) > LOCAL_PATH_MAX) {
        return UV_EADDRNOTAVAIL;
    }
    if (lstat(path, &file) == 0 && S_ISSOCK(file.st_mode)) {
        unlink(path);
    }
    status = uv_pipe_bind(&listening->pipe, path);
    return status < 0 ? status : uv_listen((uv_stream_t *)&listening->pipe, BACKLOG, on_connection);
}

/* Listens on the Unix socket `path` or, if that is NULL, on `address`. */
static int open_at(struct uv_node *node, struct env_listener *listener, const char *path,
                   const struct sockaddr_storage *address)
{
    struct listening *listening = mem_zalloc(node->own, 1, sizeof(*listening));
    listening->node = node;
    listening->hello_timer.fire = hello_late;
    list_init(&listening->hellos);
    list_init(&listening->paused);
    list_push_back(&node->listeners, &listening->link);
    node->busy++;
    int status = path != NULL ? try_listen_local(listening, path) : try_listen(listening, address);
    if (status < 0) {
        listening->closing = true;
        uv_close((uv_handle_t *)&listening->tcp, on_listener_closed);
        return status;
    }
    listening->listener = listener;
    listener->impl = listening;
    return 0;
}

int listener_open(struct env *env, struct env_listener *listener, const char *host, uint16_t port)
{
    struct uv_node *node = node_of(env);
    const char *where = world_address(node->world, host);
    const char *path = host_local_path(host);
    struct sockaddr_storage address;
    int status;
    if (path != NULL) {
        return err_of_net(open_at(node, listener, path, NULL));
    }
    if (where[0] == '\0') {
        status = parse_address("::", port, &address); /* listens on IPv6 and, if available, IPv4 */
        status = status == 0 ? open_at(node, listener, NULL, &address) : status;
        if (status != UV_EAFNOSUPPORT && status != UV_EADDRNOTAVAIL) {
            return err_of_net(status);
        }
        where = "0.0.0.0";
    }
    status = resolve(node->world, where, port, &address);
    return err_of_net(status < 0 ? status : open_at(node, listener, NULL, &address));
}

static void close_hellos(struct list *hellos)
{
    list_each_safe (it, hellos) {
        struct sock *sock = container_of(it, struct sock, hello_link);
        list_remove(it);
        sock->hello = false;
        if (sock->state != SOCK_CLOSING) {
            sock_close(sock);
        }
    }
}

static void close_listening(struct listening *listening)
{
    listening->closing = true;
    close_hellos(&listening->hellos);
    close_hellos(&listening->paused);
    uv_close((uv_handle_t *)&listening->tcp, on_listener_closed);
}

void listener_close(struct env *env, struct env_listener *listener)
{
    struct listening *listening = listener->impl;
    ASSERT(!listening->closing);
    time_stop(env, &listening->hello_timer);
    close_listening(listening);
}

void listeners_drop(struct uv_node *node)
{
    list_each_safe (it, &node->listeners) {
        struct listening *listening = container_of(it, struct listening, link);
        listening->listener = NULL;
        if (!listening->closing) {
            close_listening(listening);
        }
    }
}
