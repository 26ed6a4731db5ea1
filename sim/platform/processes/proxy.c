#include "proxy.h"

#include "base/duration.h"
#include "traffic/traffic.h"

/* A sender is not read while so many of its bytes are held, like the window of TCP. */
#define WINDOW_BYTES (256 * 1024)

struct listener {
    uv_tcp_t tcp;
    struct list link;
    struct proxy *proxy;
    uint32_t machine;
    const struct address *address;
};

struct chunk {
    uv_write_t write;
    struct list link;
    struct half *from;
    struct link_passage passage;
    size_t len;
    char bytes[];
};

enum half_state {
    HALF_OPEN,
    HALF_ENDED,    /* the sender has ended its stream; the receiver does not know yet */
    HALF_FINISHED, /* the receiver has got the end of the stream */
    HALF_BROKEN    /* the sender is gone; the receiver gets a reset after the held bytes */
};

/* One socket of a connection, and the bytes that were read from it. */
struct half {
    uv_tcp_t tcp;
    struct connection *connection;
    struct half *other;
    uint32_t machine;
    enum half_state state;
    struct list held;
    size_t bytes; /* held, or being written */
    bool reading;
};

struct connection {
    struct list link;
    struct proxy *proxy;
    struct half client;
    struct half server;
    uv_connect_t connect;
    uv_timer_t timer;
    struct traffic *traffic; /* NULL: the bytes are not read */
    const struct address *address;
    bool dialled;
    bool connected;
    int closing; /* number of handles that are being closed */
};

static void advance(struct connection *c);

static void drop_held(struct half *half)
{
    for (struct list *it; (it = list_pop_front(&half->held)) != NULL;) {
        struct chunk *chunk = container_of(it, struct chunk, link);
        half->bytes -= chunk->len;
        mem_free(half->connection->proxy->mem, chunk);
    }
}

static void on_closed(uv_handle_t *handle)
{
    struct connection *c = handle->data;
    if (--c->closing == 0) {
        if (c->traffic != NULL) {
            traffic_free(c->traffic);
        }
        mem_free(c->proxy->mem, c);
    }
}

static void close_half(struct half *half, bool reset)
{
    const struct linger at_once = {.l_onoff = 1};
    uv_os_fd_t fd;
    if (reset && uv_fileno((uv_handle_t *)&half->tcp, &fd) == 0) {
        (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
    }
    drop_held(half);
    uv_close((uv_handle_t *)&half->tcp, on_closed);
}

static void close_connection(struct connection *c, bool reset)
{
    c->closing = 3;
    list_remove(&c->link);
    close_half(&c->client, reset);
    close_half(&c->server, reset);
    uv_close((uv_handle_t *)&c->timer, on_closed);
}

static bool passes(const struct half *from)
{
    struct proxy *proxy = from->connection->proxy;
    return proxy->is_on(proxy, from->machine) && proxy->is_on(proxy, from->other->machine) &&
           links_open(&proxy->links, from->machine, from->other->machine);
}

static struct link_pace pace_of(const struct half *from)
{
    const struct proxy *proxy = from->connection->proxy;
    struct link_pace pace = {sizeof(proxy->scratch), WINDOW_BYTES};
    links_pace(&proxy->links, from->machine, from->other->machine, &pace);
    return pace;
}

static void on_alloc(uv_handle_t *handle, size_t size, uv_buf_t *buf)
{
    struct connection *c = handle->data;
    (void)size;
    *buf = uv_buf_init(c->proxy->scratch, (unsigned)pace_of((struct half *)handle).chunk_bytes);
}

static void on_read(uv_stream_t *stream, ssize_t len, const uv_buf_t *buf)
{
    struct half *half = (struct half *)stream;
    struct connection *c = half->connection;
    if (len < 0) {
        half->state = len == UV_EOF ? HALF_ENDED : HALF_BROKEN;
    } else if (len > 0) {
        struct link_passage passage;
        if (!links_pass_chunk(&c->proxy->links, half->machine, half->other->machine, (size_t)len,
                              (int64_t)uv_hrtime(), &passage)) {
            close_connection(c, true);
            return;
        }
        if (c->traffic != NULL && half == &c->client) {
            c->proxy->look(c->proxy, c->traffic, false, slice_of(buf->base, (size_t)len));
        }
        struct chunk *chunk = mem_alloc(c->proxy->mem, sizeof(*chunk) + (size_t)len);
        chunk->from = half;
        chunk->passage = passage;
        chunk->len = (size_t)len;
        memcpy(chunk->bytes, buf->base, chunk->len);
        list_push_back(&half->held, &chunk->link);
        half->bytes += chunk->len;
    }
    advance(c);
}

static void written(struct chunk *chunk, int status)
{
    struct half *half = chunk->from;
    /* A receiver that is still read reports its end there, after the bytes that it has sent. */
    if (status < 0 && half->other->state != HALF_OPEN) {
        half->other->state = HALF_BROKEN;
    }
    half->bytes -= chunk->len;
    mem_free(half->connection->proxy->mem, chunk);
}

static void on_written(uv_write_t *write, int status)
{
    struct connection *c = write->handle->data;
    written((struct chunk *)write, status);
    advance(c);
}

static void write_chunk(struct chunk *chunk)
{
    uv_stream_t *to = (uv_stream_t *)&chunk->from->other->tcp;
    uv_buf_t buf = uv_buf_init(chunk->bytes, (unsigned)chunk->len);
    struct connection *c = chunk->from->connection;
    if (c->traffic != NULL && chunk->from == &c->server) {
        c->proxy->look(c->proxy, c->traffic, true, slice_of(chunk->bytes, chunk->len));
    }
    int status = uv_try_write(to, &buf, 1);
    if (status == UV_EAGAIN || (status >= 0 && (size_t)status < chunk->len)) {
        size_t sent = status > 0 ? (size_t)status : 0;
        buf = uv_buf_init(chunk->bytes + sent, (unsigned)(chunk->len - sent));
        status = uv_write(&chunk->write, to, &buf, 1, on_written);
        if (status == 0) {
            return;
        }
    }
    written(chunk, status);
}

/* Passes on what has arrived. Returns the time until the next chunk arrives; INT64_MAX: none. */
static int64_t deliver(struct half *half)
{
    uv_os_fd_t fd;
    if ((list_empty(&half->held) && half->state != HALF_ENDED) || !passes(half)) {
        return INT64_MAX;
    }
    for (int64_t now_ns = (int64_t)uv_hrtime(); !list_empty(&half->held);) {
        struct chunk *chunk = container_of(half->held.next, struct chunk, link);
        if (chunk->passage.arrival_ns > now_ns) {
            return chunk->passage.arrival_ns - now_ns;
        }
        list_remove(&chunk->link);
        write_chunk(chunk);
    }
    if (half->state == HALF_ENDED && half->bytes == 0 &&
        uv_fileno((uv_handle_t *)&half->other->tcp, &fd) == 0) {
        half->state = HALF_FINISHED;
        (void)shutdown(fd, SHUT_WR);
    }
    return INT64_MAX;
}

static void read_within_window(struct half *half)
{
    bool wanted = half->state == HALF_OPEN && half->bytes < pace_of(half).window_bytes;
    if (wanted && !half->reading) {
        uv_read_start((uv_stream_t *)&half->tcp, on_alloc, on_read);
    } else if (!wanted && half->reading) {
        uv_read_stop((uv_stream_t *)&half->tcp);
    }
    half->reading = wanted;
}

static void on_connected(uv_connect_t *connect, int status)
{
    struct connection *c = container_of(connect, struct connection, connect);
    c->connected = status == 0;
    if (status != 0) {
        c->server.state = HALF_BROKEN;
    }
    advance(c);
}

static void dial(struct connection *c)
{
    const enum side side = c->proxy->uplink != NULL ? SIDE_OUTER : SIDE_INNER;
    const struct sockaddr_in to = loopback_address(c->address->ports[side]);
    int err = 0;
    if (c->proxy->uplink != NULL) {
        int fd = c->proxy->uplink->open(c->proxy, c->client.machine);
        err = fd < 0 ? fd : uv_tcp_open(&c->server.tcp, fd);
    }
    if (err == 0) {
        err =
            uv_tcp_connect(&c->connect, &c->server.tcp, (const struct sockaddr *)&to, on_connected);
    }
    c->dialled = true;
    if (err != 0) {
        c->proxy->err = err;
        c->server.state = HALF_BROKEN;
    }
}

static bool reset_arrives(const struct half *half)
{
    return half->state == HALF_BROKEN && half->bytes == 0 && passes(half);
}

/* True if the client has given up while a fault kept the connection from the server. */
static bool is_abandoned(const struct connection *c)
{
    const struct proxy_uplink *uplink = c->proxy->uplink;
    if (c->connected || c->client.state == HALF_OPEN) {
        return false;
    }
    return !c->dialled || (uplink != NULL && uplink->is_obstructed(c->proxy, c->client.machine,
                                                                   c->server.machine, c->address));
}

static void on_timer(uv_timer_t *timer)
{
    advance(timer->data);
}

/* Does everything that the state of the connection and its links allows now. */
static void advance(struct connection *c)
{
    if (c->closing > 0) {
        return;
    }
    bool abandoned = is_abandoned(c);
    if (!c->dialled && !abandoned && passes(&c->client) && passes(&c->server)) {
        dial(c);
    }
    if (c->connected) {
        int64_t there_ns = deliver(&c->client);
        int64_t back_ns = deliver(&c->server);
        int64_t wait_ns = there_ns < back_ns ? there_ns : back_ns;
        if (wait_ns != INT64_MAX) {
            uv_timer_start(&c->timer, on_timer, (uint64_t)(wait_ns / MS_NS) + 1, 0);
        }
        read_within_window(&c->server);
    }
    read_within_window(&c->client);
    if (abandoned || reset_arrives(&c->client) || reset_arrives(&c->server)) {
        close_connection(c, true);
    } else if (c->client.state == HALF_FINISHED && c->server.state == HALF_FINISHED) {
        close_connection(c, false);
    }
}

static void half_init(struct half *half, struct connection *c, struct half *other)
{
    uv_tcp_init(c->proxy->loop, &half->tcp);
    uv_tcp_nodelay(&half->tcp, 1);
    half->tcp.data = c;
    half->connection = c;
    half->other = other;
    list_init(&half->held);
}

static void on_connection(uv_stream_t *stream, int status)
{
    struct listener *listener = (struct listener *)stream;
    struct proxy *proxy = listener->proxy;
    const struct sockaddr_in to = loopback_address(listener->address->ports[SIDE_OUTER]);
    struct sockaddr_in from;
    int len = sizeof(from);
    if (status != 0) {
        proxy->err = status;
        return;
    }
    struct connection *c = mem_zalloc(proxy->mem, 1, sizeof(*c));
    c->proxy = proxy;
    c->address = listener->address;
    half_init(&c->client, c, &c->server);
    half_init(&c->server, c, &c->client);
    uv_timer_init(proxy->loop, &c->timer);
    c->timer.data = c;
    list_push_back(&proxy->connections, &c->link);
    c->server.machine = listener->machine;
    if (uv_accept(stream, (uv_stream_t *)&c->client.tcp) == 0 &&
        uv_tcp_getpeername(&c->client.tcp, (struct sockaddr *)&from, &len) == 0) {
        c->client.machine = proxy->dialler(proxy, &from, &to, &c->traffic);
    }
    if (c->client.machine == 0) {
        close_connection(c, true);
    }
    advance(c);
}

void proxy_init(struct proxy *proxy, uv_loop_t *loop, struct mem *mem)
{
    proxy->loop = loop;
    proxy->mem = mem;
    proxy->links = (struct links){.mem = mem};
    proxy->uplink = NULL;
    proxy->err = 0;
    list_init(&proxy->listeners);
    list_init(&proxy->connections);
}

int proxy_listen(struct proxy *proxy, uint32_t machine, const struct address *address)
{
    const struct sockaddr_in outer = loopback_address(address->ports[SIDE_OUTER]);
    struct listener *listener = mem_alloc(proxy->mem, sizeof(*listener));
    *listener = (struct listener){.proxy = proxy, .machine = machine, .address = address};
    list_push_back(&proxy->listeners, &listener->link);
    uv_tcp_init(proxy->loop, &listener->tcp);
    int err = uv_tcp_bind(&listener->tcp, (const struct sockaddr *)&outer, 0);
    return err != 0 ? err : uv_listen((uv_stream_t *)&listener->tcp, SOMAXCONN, on_connection);
}

static void on_listener_closed(uv_handle_t *handle)
{
    struct listener *listener = (struct listener *)handle;
    mem_free(listener->proxy->mem, listener);
}

void proxy_unlisten(struct proxy *proxy, uint32_t machine)
{
    list_each_safe (it, &proxy->listeners) {
        struct listener *listener = container_of(it, struct listener, link);
        if (listener->machine == machine) {
            list_remove(it);
            uv_close((uv_handle_t *)&listener->tcp, on_listener_closed);
        }
    }
}

void proxy_fini(struct proxy *proxy)
{
    while (!list_empty(&proxy->listeners)) {
        proxy_unlisten(proxy, container_of(proxy->listeners.next, struct listener, link)->machine);
    }
    list_each_safe (it, &proxy->connections) {
        close_connection(container_of(it, struct connection, link), true);
    }
}

/* Brings the chunks forward that wait for a rate or delay which has ended. */
static void release_held(struct half *half)
{
    const struct link_packet any = {
        .from = half->machine, .to = half->other->machine, .ip_bytes = NET_MTU_BYTES};
    const int64_t now_ns = (int64_t)uv_hrtime();
    list_each (it, &half->held) {
        links_release(&half->connection->proxy->links, &any, now_ns,
                      &container_of(it, struct chunk, link)->passage);
    }
}

void proxy_resume(struct proxy *proxy)
{
    list_each_safe (it, &proxy->connections) {
        struct connection *c = container_of(it, struct connection, link);
        release_held(&c->client);
        release_held(&c->server);
        advance(c);
    }
}

void proxy_reset(struct proxy *proxy, uint32_t a, uint32_t b)
{
    list_each_safe (it, &proxy->connections) {
        struct connection *c = container_of(it, struct connection, link);
        if ((c->client.machine == a && c->server.machine == b) ||
            (c->client.machine == b && c->server.machine == a)) {
            close_connection(c, true);
        }
    }
}

void proxy_power_off(struct proxy *proxy, uint32_t machine)
{
    list_each_safe (it, &proxy->connections) {
        struct connection *c = container_of(it, struct connection, link);
        struct half *half = c->client.machine == machine ? &c->client : &c->server;
        if (half->machine == machine) {
            drop_held(half);
            half->state = HALF_BROKEN;
            advance(c);
        }
    }
}
