/* A connection whose listener writes each event as a line, and the frames of HTTP/2 for it. */
#ifndef TRAFFIC_LISTENER_H
#define TRAFFIC_LISTENER_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macros.h"
#include "client/event.h"
#include "engine/engine.h"
#include "env/observer.h"
#include "traffic/traffic.h"

#define BYTES(text) slice_of(text, sizeof(text) - 1)

struct connection {
    struct observer listener;
    struct engine_sink sink;
    struct mem_pool *pool;
    struct mem *mem;
    struct engine engine;
    struct traffic *traffic;
    struct buf events;
    struct buf trace;
    size_t piece; /* the most bytes of one read */
};

/* A line such as `2 sent Put user=abc`, with the number of the call. Bytes that are no printable
 * ASCII are written as <NN>. */
static inline void note_event(struct observer *observer, const struct client_event *event)
{
    static const char *const kinds[] = {
        [CLIENT_QUEUED] = "queued",     [CLIENT_SENT] = "sent",
        [CLIENT_MESSAGE_OUT] = "out",   [CLIENT_MESSAGE_IN] = "in",
        [CLIENT_PAUSED] = "paused",     [CLIENT_RESUMED] = "resumed",
        [CLIENT_FINISHED] = "finished", [CLIENT_ABANDONED] = "abandoned",
        [CLIENT_NOTE] = "note"};
    struct buf *out = &container_of(observer, struct connection, listener)->events;
    if (event->kind != CLIENT_NOTE) {
        buf_printf(out, "%llu ", (unsigned long long)traffic_call_number(event->call));
    }
    buf_add_str(out, kinds[event->kind]);
    if (event->method != NULL && (event->kind == CLIENT_QUEUED || event->kind == CLIENT_NOTE)) {
        buf_printf(out, " %s", strrchr(event->method->path, '/') + 1);
    }
    if (event->user != NULL) {
        buf_printf(out, " user=%s", event->user);
    }
    if (event->status != GRPC_OK) {
        buf_printf(out, " status=%d", (int)event->status);
    }
    buf_add_str(out, event->kind == CLIENT_QUEUED && event->needs_leader ? " needs-leader" : "");
    buf_add_str(out, event->unprocessed ? " unprocessed" : "");
    buf_add_str(out, event->bytes.len > 0 ? " " : "");
    for (size_t i = 0; i < event->bytes.len; i++) {
        const uint8_t c = event->bytes.ptr[i];
        buf_printf(out, c >= ' ' && c <= '~' ? "%c" : "<%02x>", c);
    }
    buf_add_u8(out, '\n');
}

static inline void note_unread(void *data, const char *why)
{
    buf_printf(&((struct connection *)data)->events, "unread: %s\n", why);
}

static inline void note_line(struct engine_sink *sink, const struct engine_line *line)
{
    buf_printf(&container_of(sink, struct connection, sink)->trace, "%s\n", line->text);
}

static inline void connection_init(struct connection *c)
{
    *c = (struct connection){.listener.call = note_event,
                             .sink = {note_line},
                             .pool = mem_pool_new(UINT64_C(1) << 30, -1),
                             .piece = SIZE_MAX};
    c->mem = c->events.mem = c->trace.mem = mem_pool_mem(c->pool);
    engine_init(&c->engine, c->mem, 1);
    c->engine.sink = &c->sink;
    c->traffic = traffic_new(c->mem, &c->engine, 1, "n1");
    traffic_listen(c->traffic, &c->listener, "http://10.0.0.1:2379");
    traffic_on_unread(c->traffic, note_unread, c);
}

/* Checks the events since the last check. */
#define assert_events(c, expected)                               \
    do {                                                         \
        assert_string_equal(buf_cstr(&(c)->events), (expected)); \
        buf_clear(&(c)->events);                                 \
    } while (0)

/* Closes the connection, and checks the events since the last check. */
#define assert_last_events(c, expected) \
    do {                                \
        traffic_free((c)->traffic);     \
        assert_events(c, expected);     \
        mem_pool_free((c)->pool);       \
    } while (0)

static inline void pass(struct connection *c, bool answer, struct slice bytes)
{
    for (; bytes.len > 0; bytes = slice_from(bytes, c->piece)) {
        (void)traffic_read(c->traffic, answer, slice_of(bytes.ptr, MIN(bytes.len, c->piece)));
    }
}

/* HTTP/1 --------------------------------------------------------------------------------------- */

static inline void client_writes(struct connection *c, const char *text)
{
    pass(c, false, slice_str(text));
}

static inline void client_reads(struct connection *c, const char *text)
{
    pass(c, true, slice_str(text));
}

/* Each of `fields` ends with CR LF. */
static inline void post(struct connection *c, const char *target, const char *fields,
                        const char *body)
{
    struct buf text = {.mem = c->mem};
    buf_printf(&text, "POST %s HTTP/1.1\r\n%sContent-Length: %zu\r\n\r\n%s", target, fields,
               strlen(body), body);
    pass(c, false, buf_slice(&text));
}

static inline void respond(struct connection *c, int status, const char *body)
{
    struct buf text = {.mem = c->mem};
    buf_printf(&text, "HTTP/1.1 %d X\r\nContent-Length: %zu\r\n\r\n%s", status, strlen(body), body);
    pass(c, true, buf_slice(&text));
}

/* HTTP/2 --------------------------------------------------------------------------------------- */

enum frame_type {
    FRAME_DATA = 0,
    FRAME_HEADERS = 1,
    FRAME_SETTINGS = 4,
    FRAME_WINDOW_UPDATE = 8
};

#define END_STREAM  1
#define END_HEADERS 4

static inline void add_big_endian(struct buf *out, size_t value, size_t bytes)
{
    while (bytes-- > 0) {
        buf_add_u8(out, (uint8_t)(value >> (8 * bytes)));
    }
}

static inline void frame(struct connection *c, bool answer, enum frame_type type, uint8_t flags,
                         uint32_t stream, struct slice payload)
{
    struct buf out = {.mem = c->mem};
    add_big_endian(&out, payload.len, 3);
    buf_add_u8(&out, (uint8_t)type);
    buf_add_u8(&out, flags);
    add_big_endian(&out, stream, 4);
    buf_add_slice(&out, payload);
    pass(c, answer, buf_slice(&out));
    buf_fini(&out);
}

/* `lines` has "name=value\n" for each field. They become literals of HPACK. */
static inline void headers(struct connection *c, bool answer, uint8_t flags, uint32_t stream,
                           const char *lines)
{
    struct buf block = {.mem = c->mem};
    for (struct slice rest = slice_str(lines); rest.len > 0;) {
        struct slice value = slice_cut(&rest, '\n');
        const struct slice name = slice_cut(&value, '=');
        buf_add_u8(&block, 0);
        buf_add_u8(&block, (uint8_t)name.len);
        buf_add_slice(&block, name);
        buf_add_u8(&block, (uint8_t)value.len);
        buf_add_slice(&block, value);
    }
    frame(c, answer, FRAME_HEADERS, flags | END_HEADERS, stream, buf_slice(&block));
    buf_fini(&block);
}

static inline void connection_init_http2(struct connection *c)
{
    connection_init(c);
    client_writes(c, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
}

static inline void open_call(struct connection *c, uint32_t stream, const char *path,
                             const char *metadata)
{
    struct buf lines = {.mem = c->mem};
    buf_printf(&lines, ":method=POST\n:path=%s\n%scontent-type=application/grpc\n", path, metadata);
    headers(c, false, 0, stream, buf_cstr(&lines));
    buf_fini(&lines);
}

static inline void message(struct connection *c, bool answer, uint32_t stream, bool is_compressed,
                           struct slice bytes)
{
    struct buf data = {.mem = c->mem};
    buf_add_u8(&data, is_compressed);
    add_big_endian(&data, bytes.len, 4);
    buf_add_slice(&data, bytes);
    frame(c, answer, FRAME_DATA, 0, stream, buf_slice(&data));
    buf_fini(&data);
}

static inline void end_call(struct connection *c, uint32_t stream, const char *trailers)
{
    headers(c, true, END_STREAM, stream, trailers);
}

#endif
