/* Reads the messages and the status of a gRPC call (doc/PROTOCOL-HTTP2.md in gRPC's repository). */
#define ZLIB_CONST
#include <zlib.h>

#include "base/macros.h"
#include "base/text.h"
#include "impl.h"

#define MESSAGE_HEAD_BYTES 5
#define FAILURE_BYTES      200
#define INFLATE_STEP_BYTES ((size_t)16 << 10)
#define GZIP_WINDOW_BITS   (16 + MAX_WBITS) /* zlib's way to ask for the format of gzip */

/* gRPC writes some bytes of an error as %XX. */
static void add_decoded(struct buf *out, struct slice text)
{
    for (size_t i = 0; i < text.len; i++) {
        uint64_t byte = 0;
        bool is_escape = text.ptr[i] == '%' && i + 2 < text.len &&
                         slice_hex_to_u64(slice_of(text.ptr + i + 1, 2), &byte) == 0;
        buf_add_u8(out, is_escape ? (uint8_t)byte : text.ptr[i]);
        i += is_escape ? 2 : 0;
    }
}

static void add_failure(struct exchange *x, struct slice words)
{
    if (x->failure.len < FAILURE_BYTES && words.len > 0) {
        buf_add_str(&x->failure, x->failure.len > 0 ? ", " : "failed with status ");
        buf_add_slice(&x->failure, words);
    }
}

void grpc_read_response_field(struct exchange *x, struct slice name, struct slice value)
{
    if (slice_eq_str(name, "grpc-encoding")) {
        x->bodies[1].is_gzip = slice_eq_str(value, "gzip");
    } else if (slice_eq_str(name, "grpc-message")) {
        buf_clear(&x->error);
        add_decoded(&x->error, value);
        add_failure(x, value);
    } else if (slice_eq_str(name, "grpc-status")) {
        uint64_t status = 0;
        const bool is_known = slice_to_u64(value, &status) == 0 && status <= GRPC_UNAUTHENTICATED;
        x->has_grpc_status = true;
        x->grpc_status = is_known ? (enum grpc_status)status : GRPC_UNKNOWN;
        add_failure(x, x->grpc_status != GRPC_OK ? value : slice_str(""));
    }
}

/* Appends the content of one or more members of gzip (RFC 1952). Returns why it cannot; or NULL. */
static const char *gunzip(struct slice packed, struct buf *out)
{
    z_stream z = {.next_in = packed.ptr, .avail_in = (uInt)packed.len};
    int result = inflateInit2(&z, GZIP_WINDOW_BITS);
    while (result == Z_OK && out->len <= MESSAGE_BYTES_MAX) {
        const size_t room = MIN(INFLATE_STEP_BYTES, MESSAGE_BYTES_MAX + 1 - out->len);
        z.next_out = buf_reserve(out, room);
        z.avail_out = (uInt)room;
        result = inflate(&z, Z_NO_FLUSH);
        out->len += room - z.avail_out;
        if (result == Z_STREAM_END && z.avail_in > 0) {
            result = inflateReset(&z);
        }
    }
    (void)inflateEnd(&z);
    if (out->len > MESSAGE_BYTES_MAX) {
        return WHY_TOO_LARGE;
    }
    return result == Z_STREAM_END ? NULL : "a compressed message is malformed";
}

static void skip_message(struct traffic *t, struct exchange *x, bool answer, size_t len,
                         const char *why)
{
    struct buf words = {.mem = t->mem};
    buf_printf(&words, "(%zu bytes)", len);
    traffic_tell(t, answer, x, buf_slice(&words));
    observed_unreadable(t, x, answer, why);
    buf_fini(&words);
}

static void take_message(struct traffic *t, struct exchange *x, bool answer, struct slice message)
{
    traffic_tell_message(t, answer, x, message);
    if (x->method == NULL && answer) {
        observed_verdict(t, x, false);
        observed_other_response(t, x, GRPC_OK);
    } else if (x->method == NULL) {
        observed_other_request(t, x);
    } else if (t->listens &&
               pb_scan(message, api_method_type(x->api, answer), &pb_limits_response, NULL) != 0) {
        observed_unreadable(t, x, answer, "a message is malformed, or has too many fields");
    } else if (answer && !x->api->streams[1]) {
        x->has_response = true;
        buf_clear(&x->response);
        buf_add(&x->response, message.ptr, traffic_needs_response(t, x) ? message.len : 0);
    } else {
        observed_message(t, x, answer, message);
    }
}

static void take_compressed(struct traffic *t, struct exchange *x, bool answer, struct slice packed)
{
    struct buf message = {.mem = t->mem};
    const char *why = x->bodies[answer].is_gzip
                          ? gunzip(packed, &message)
                          : "a message is compressed with another encoding than gzip";
    if (why != NULL) {
        skip_message(t, x, answer, packed.len, why);
    } else {
        take_message(t, x, answer, buf_slice(&message));
    }
    buf_fini(&message);
}

void grpc_add_body(struct traffic *t, struct exchange *x, bool answer, struct slice bytes)
{
    struct body *body = &x->bodies[answer];
    const size_t skipped = MIN(body->skipped, bytes.len);
    body->skipped -= skipped;
    buf_add_slice(&body->held, slice_from(bytes, skipped));
    struct slice rest = buf_slice(&body->held);
    while (rest.len >= MESSAGE_HEAD_BYTES) {
        const size_t len = big_endian(rest.ptr + 1, 4);
        const struct slice message =
            slice_of(rest.ptr + MESSAGE_HEAD_BYTES, MIN(len, rest.len - MESSAGE_HEAD_BYTES));
        if (len > MESSAGE_BYTES_MAX) {
            skip_message(t, x, answer, len, WHY_TOO_LARGE);
            body->skipped = len - message.len;
        } else if (message.len < len) {
            break;
        } else {
            (rest.ptr[0] != 0 ? take_compressed : take_message)(t, x, answer, message);
        }
        rest = slice_from(rest, MESSAGE_HEAD_BYTES + message.len);
    }
    if (rest.len < body->held.len) {
        buf_consume(&body->held, body->held.len - rest.len);
    }
}

/* True if gRPC's server has not passed the request to etcd. */
static bool is_refused(const struct exchange *x)
{
    static const char *const errors[] = {"grpc: error unmarshalling", "grpc: failed to unmarshal",
                                         "grpc: failed to decompress", "grpc: compressed flag",
                                         "grpc: received message"};
    bool found = x->has_grpc_status ? x->grpc_status == GRPC_UNIMPLEMENTED : exchange_is_refused(x);
    for (size_t i = 0; i < COUNT(errors); i++) {
        found |= slice_starts_with(buf_slice(&x->error), errors[i]);
    }
    return found;
}

void grpc_end_response(struct traffic *t, struct exchange *x)
{
    observed_verdict(t, x, is_refused(x));
    if (!x->has_grpc_status) {
        buf_clear(&x->error);
        buf_printf(&x->error, "the response has HTTP status %s and no gRPC status", x->status);
        observed_finish(t, x, GRPC_UNKNOWN, buf_slice(&x->error), exchange_is_refused(x));
    } else if (x->grpc_status != GRPC_OK) {
        /* A server need not offer a compression. It does have to offer the methods of the API. */
        const bool lacks_compression =
            x->grpc_status == GRPC_UNIMPLEMENTED &&
            slice_starts_with(buf_slice(&x->error), "grpc: Decompressor is not installed");
        observed_finish(t, x, x->grpc_status, buf_slice(&x->error), lacks_compression);
    } else if (x->method != NULL && !x->api->streams[1] && !x->has_response) {
        observed_unreadable(t, x, true, "a call has succeeded without a response");
    } else {
        observed_finish(t, x, GRPC_OK, buf_slice(&x->response), false);
    }
}
