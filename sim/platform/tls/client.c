/* RFC 5246 and RFC 8446, with ECDHE on P-256. The private key is 1, so the public key is the
 * curve's base point, and the shared secret is the x coordinate of the server's key. */
#include "tls/client.h"

#include <nettle/sha2.h>

#include "base/rng.h"
#include "impl.h"

#define COORDINATE_BYTES    32
#define MESSAGE_HEAD_BYTES  4
#define HANDSHAKE_BYTES_MAX ((size_t)1 << 18)
#define CONTENT_BYTES_MAX   16384
#define VERIFY_1_2_BYTES    12
#define KEY_SHARE_EXTENSION 51
#define BYTES(literal)      slice_of(literal, sizeof(literal) - 1)

/* After its length. */
#define BASE_POINT                                                     \
    "\x41\x04"                                                         \
    "\x6b\x17\xd1\xf2\xe1\x2c\x42\x47\xf8\xbc\xe6\xe5\x63\xa4\x40\xf2" \
    "\x77\x03\x7d\x81\x2d\xeb\x33\xa0\xf4\xa1\x39\x45\xd8\x98\xc2\x96" \
    "\x4f\xe3\x42\xe2\xfe\x1a\x7f\x9b\x8e\xe7\xeb\x4a\x7c\x0f\x9e\x16" \
    "\x2b\xce\x33\x57\x6b\x31\x5e\xce\xcb\xb6\x40\x68\x37\xbf\x51\xf5"

static const char offered_suites[] =
    "\x13\x01\x13\x02\x13\x03\xc0\x2b\xc0\x2c\xcc\xa9\xc0\x2f\xc0\x30\xcc\xa8";
static const char offered_extensions[] =
    /* supported_groups: P-256 */
    "\x00\x0a\x00\x04\x00\x02\x00\x17"
    /* ec_point_formats: uncompressed */
    "\x00\x0b\x00\x02\x01\x00"
    /* signature_algorithms: ECDSA on three curves, Ed25519, RSA-PSS and RSA */
    "\x00\x0d\x00\x0e\x00\x0c\x04\x03\x05\x03\x06\x03\x08\x07\x08\x04\x04\x01"
    /* supported_versions: 1.3 and 1.2 */
    "\x00\x2b\x00\x05\x04\x03\x04\x03\x03"
    /* key_share */
    "\x00\x33\x00\x47\x00\x45\x00\x17\x00" BASE_POINT;

struct direction {
    struct keys keys;
    uint64_t sequence;
    struct secret traffic; /* of TLS 1.3 */
};

struct tls_client {
    struct handshake handshake;
    struct secret secret; /* the newest of the key schedule */
    struct direction sent;
    struct direction received;
    struct slice request;
    struct buf records;    /* that are incomplete */
    struct buf messages;   /* likewise, of the handshake */
    struct buf transcript; /* all messages of the handshake */
    struct buf content;
    bool is_asked_for_certificate;
    bool is_established;
};

/* Sending ---------------------------------------------------------------------------------------*/

static void add_vector(struct buf *out, size_t length_bytes, struct slice bytes)
{
    while (length_bytes-- > 0) {
        buf_add_u8(out, (uint8_t)(bytes.len >> 8 * length_bytes));
    }
    buf_add_slice(out, bytes);
}

static void send_record(struct tls_client *c, uint8_t type, struct slice content, struct buf *out)
{
    if (c->sent.keys.suite != NULL) {
        record_encrypt(&c->sent.keys, c->sent.sequence++, type, content, out);
        return;
    }
    buf_add_u8(out, type);
    buf_add_str(out, "\3\3");
    add_vector(out, 2, content);
}

static void send_message(struct tls_client *c, uint8_t type, struct slice body, struct buf *out)
{
    const size_t start = c->transcript.len;
    buf_add_u8(&c->transcript, type);
    add_vector(&c->transcript, 3, body);
    send_record(c, HANDSHAKE, slice_from(buf_slice(&c->transcript), start), out);
}

static void send_request(struct tls_client *c, struct buf *out)
{
    c->is_established = true;
    for (struct slice rest = c->request; rest.len > 0; rest = slice_from(rest, CONTENT_BYTES_MAX)) {
        const size_t len = rest.len < CONTENT_BYTES_MAX ? rest.len : CONTENT_BYTES_MAX;
        send_record(c, APPLICATION_DATA, slice_of(rest.ptr, len), out);
    }
}

struct tls_client *tls_client_new(struct mem *mem, uint64_t seed, struct slice request,
                                  struct buf *out)
{
    struct tls_client *c = mem_zalloc(mem, 1, sizeof(*c));
    struct buf hello = {.mem = mem};
    c->records.mem = c->messages.mem = c->transcript.mem = c->content.mem = mem;
    c->request = request;
    for (size_t i = 0; i < RANDOM_BYTES; i++) {
        c->handshake.client_random[i] = (uint8_t)rng_hash(seed, i);
    }
    buf_add_str(&hello, "\3\3");
    buf_add(&hello, c->handshake.client_random, RANDOM_BYTES);
    buf_add_u8(&hello, 0); /* no session */
    add_vector(&hello, 2, BYTES(offered_suites));
    add_vector(&hello, 1, BYTES("\0")); /* no compression */
    add_vector(&hello, 2, BYTES(offered_extensions));
    send_message(c, CLIENT_HELLO, buf_slice(&hello), out);
    buf_fini(&hello);
    return c;
}

void tls_client_free(struct tls_client *client)
{
    if (client != NULL) {
        struct mem *mem = client->records.mem;
        buf_fini(&client->records);
        buf_fini(&client->messages);
        buf_fini(&client->transcript);
        buf_fini(&client->content);
        mem_free(mem, client);
    }
}

/* Secrets ---------------------------------------------------------------------------------------*/

static struct slice bytes_of(const struct secret *secret)
{
    return slice_of(secret->bytes, secret->len);
}

/* Returns the hash of the first bytes of the transcript. */
static struct secret hash_transcript(const struct tls_client *c, size_t len)
{
    const struct nettle_hash *hash = c->handshake.suite->hash;
    struct secret digest = {.len = hash->digest_size};
    union {
        struct sha256_ctx sha256;
        struct sha384_ctx sha384;
    } state;
    hash->init(&state);
    hash->update(&state, len, c->transcript.ptr);
    hash->digest(&state, digest.len, digest.bytes);
    return digest;
}

/* In both versions, four bytes come before the server's point, and one before its coordinates. */
static struct secret read_shared_secret(struct slice share)
{
    const struct slice x = slice_from(share, 5);
    struct secret shared = {.len = COORDINATE_BYTES};
    if (x.len >= shared.len) {
        memcpy(shared.bytes, x.ptr, shared.len);
    }
    return shared;
}

/* TLS 1.2 ---------------------------------------------------------------------------------------*/

static void derive_master_secret(struct tls_client *c, struct slice key_exchange)
{
    const struct handshake *h = &c->handshake;
    const struct secret shared = read_shared_secret(key_exchange);
    c->secret.len = SECRET_BYTES_MAX;
    secret_stretch(h->suite, &shared, "master secret", slice_of(h->client_random, RANDOM_BYTES),
                   slice_of(h->server_random, RANDOM_BYTES), c->secret.bytes, c->secret.len);
}

static void finish_1_2(struct tls_client *c, struct buf *out)
{
    uint8_t verify[VERIFY_1_2_BYTES];
    if (c->is_asked_for_certificate) {
        send_message(c, CERTIFICATE, BYTES("\0\0\0"), out);
    }
    send_message(c, CLIENT_KEY_EXCHANGE, BYTES(BASE_POINT), out);
    send_record(c, CHANGE_CIPHER_SPEC, BYTES("\1"), out);
    keys_derive_1_2(&c->sent.keys, &c->handshake, &c->secret, true);
    const struct secret digest = hash_transcript(c, c->transcript.len);
    secret_stretch(c->handshake.suite, &c->secret, "client finished", bytes_of(&digest), BYTES(""),
                   verify, sizeof(verify));
    send_message(c, FINISHED, slice_of(verify, sizeof(verify)), out);
}

/* TLS 1.3 ---------------------------------------------------------------------------------------*/

static struct secret derive(const struct tls_client *c, const char *label, size_t transcript_len)
{
    const struct secret digest = hash_transcript(c, transcript_len);
    return secret_expand(c->handshake.suite, &c->secret, label, bytes_of(&digest), digest.len);
}

static void advance_schedule(struct tls_client *c, const struct secret *input)
{
    const struct secret salt = derive(c, "derived", 0);
    c->secret = secret_hmac(c->handshake.suite, &salt, bytes_of(input));
}

static void set_traffic(struct tls_client *c, struct direction *direction, const char *label,
                        size_t transcript_len)
{
    direction->traffic = derive(c, label, transcript_len);
    direction->sequence = 0;
    keys_derive_1_3(&direction->keys, c->handshake.suite, &direction->traffic);
}

static void begin_1_3(struct tls_client *c, struct slice hello)
{
    const struct secret zeros = {.len = c->handshake.suite->hash->digest_size};
    struct secret shared = zeros;
    struct reader from = reader_of(slice_from(hello, 2 + RANDOM_BYTES));
    (void)read_vector(&from, 1); /* the session */
    (void)read_bytes(&from, 5);  /* the suite, the compression, and the length of the extensions */
    while (from.len > 0 && !from.failed) {
        const uint32_t type = read_big_endian(&from, 2);
        const struct slice value = read_vector(&from, 2);
        shared = type == KEY_SHARE_EXTENSION ? read_shared_secret(value) : shared;
    }
    c->secret = secret_hmac(c->handshake.suite, &zeros, bytes_of(&zeros));
    advance_schedule(c, &shared);
    set_traffic(c, &c->sent, "c hs traffic", c->transcript.len);
    set_traffic(c, &c->received, "s hs traffic", c->transcript.len);
}

static void finish_1_3(struct tls_client *c, struct buf *out)
{
    const struct suite *suite = c->handshake.suite;
    const size_t servers_end = c->transcript.len;
    if (c->is_asked_for_certificate) {
        send_message(c, CERTIFICATE, BYTES("\0\0\0\0"), out);
    }
    const struct secret digest = hash_transcript(c, c->transcript.len);
    const struct secret key =
        secret_expand(suite, &c->sent.traffic, "finished", BYTES(""), digest.len);
    const struct secret verify = secret_hmac(suite, &key, bytes_of(&digest));
    send_message(c, FINISHED, bytes_of(&verify), out);
    advance_schedule(c, &(struct secret){.len = digest.len});
    set_traffic(c, &c->sent, "c ap traffic", servers_end);
    set_traffic(c, &c->received, "s ap traffic", servers_end);
}

/* Receiving -------------------------------------------------------------------------------------*/

static int take_message(struct tls_client *c, struct slice message, struct buf *out)
{
    const uint8_t type = message.ptr[0];
    const struct slice body = slice_from(message, MESSAGE_HEAD_BYTES);
    buf_add_slice(&c->transcript, message);
    if (type == SERVER_HELLO) {
        handshake_read(&c->handshake, message);
    }
    if (c->handshake.suite == NULL) {
        return ERR_TLS;
    }
    const bool is_1_3 = c->handshake.suite->is_1_3;
    c->is_asked_for_certificate |= type == CERTIFICATE_REQUEST;
    if (type == SERVER_HELLO && is_1_3) {
        begin_1_3(c, body);
    } else if (type == SERVER_KEY_EXCHANGE) {
        derive_master_secret(c, body);
    } else if (type == SERVER_HELLO_DONE) {
        finish_1_2(c, out);
    } else if (type == FINISHED) {
        if (is_1_3) {
            finish_1_3(c, out);
        }
        send_request(c, out);
    }
    return 0;
}

/* Returns the record or message with which the bytes begin; empty: it is incomplete. */
static struct slice first_of(const struct buf *bytes, size_t head_bytes, size_t length_bytes)
{
    struct reader from = reader_of(buf_slice(bytes));
    (void)read_bytes(&from, head_bytes - length_bytes);
    (void)read_vector(&from, length_bytes);
    return slice_of(bytes->ptr, from.failed ? 0 : bytes->len - from.len);
}

static int take_handshake(struct tls_client *c, struct slice content, struct buf *out)
{
    struct slice message;
    int err = c->transcript.len + c->messages.len > HANDSHAKE_BYTES_MAX ? ERR_TLS : 0;
    buf_add_slice(&c->messages, content);
    while (err == 0 && !c->is_established &&
           (message = first_of(&c->messages, MESSAGE_HEAD_BYTES, 3)).len > 0) {
        err = take_message(c, message, out);
        buf_consume(&c->messages, message.len);
    }
    return err;
}

static int take_record(struct tls_client *c, struct slice record, struct buf *out,
                       struct buf *response)
{
    uint8_t type = record.ptr[0];
    struct slice content = slice_from(record, RECORD_HEAD_BYTES);
    if (type == CHANGE_CIPHER_SPEC) {
        if (c->handshake.suite != NULL && !c->handshake.suite->is_1_3) {
            keys_derive_1_2(&c->received.keys, &c->handshake, &c->secret, false);
        }
        return 0;
    }
    if (c->received.keys.suite != NULL) {
        if (!record_decrypt(&c->received.keys, c->received.sequence++, record, &type,
                            &c->content)) {
            return ERR_TLS;
        }
        content = buf_slice(&c->content);
    }
    if (type == HANDSHAKE) {
        return take_handshake(c, content, out);
    }
    if (type == APPLICATION_DATA && c->is_established) {
        buf_add_slice(response, content);
        return 0;
    }
    if (type == ALERT && content.len == 2 && content.ptr[1] == 0) { /* close_notify */
        return ERR_EOF;
    }
    return c->is_asked_for_certificate ? ERR_TLS_REFUSED : ERR_TLS;
}

int tls_client_receive(struct tls_client *client, struct slice bytes, struct buf *out,
                       struct buf *response)
{
    struct buf *records = &client->records;
    struct slice record;
    int err = 0;
    buf_add_slice(records, bytes);
    if (records->len > 0 && records->ptr[0] > APPLICATION_DATA) {
        return ERR_TLS_PLAIN;
    }
    while (err == 0 && (record = first_of(records, RECORD_HEAD_BYTES, 2)).len > 0) {
        err = take_record(client, record, out, response);
        buf_consume(records, record.len);
    }
    return err;
}
