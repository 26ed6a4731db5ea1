/* Derives the keys of a TLS connection from its handshake and the client's random bytes. */
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include "base/assert.h"
#include "tls.h"

enum {
    CLIENT_HELLO = 1,
    SERVER_HELLO = 2,
    SERVER_KEY_EXCHANGE = 12,
    CLIENT_KEY_EXCHANGE = 16,
    FINISHED = 20
};

enum {
    EXTENDED_MASTER_SECRET = 23,
    SUPPORTED_VERSIONS = 43,
    KEY_SHARE = 51
};

#define CHACHA_1_2       0xcca9
#define CHACHA_1_3       0x1303
#define MASTER_1_2_BYTES 48
/* In words of 8 bytes: how much a process draws before a hello, and from there to its key. */
#define WORDS_BEFORE_HELLO_MAX ((uint64_t)1 << 20)
#define WORDS_BEFORE_KEY_MAX   1024

static const uint8_t zeros[TLS_SECRET_BYTES];

uint32_t tls_number(struct reader *from, size_t bytes)
{
    uint32_t value = 0;
    for (size_t i = 0; i < bytes; i++) {
        value = value << 8 | read_u8(from);
    }
    return value;
}

static void read_value(struct reader *from, uint8_t out[TLS_SECRET_BYTES])
{
    for (size_t i = 0; i < TLS_SECRET_BYTES; i++) {
        out[i] = read_u8(from);
    }
}

static size_t key_bytes(const struct tls_reader *r)
{
    return r->has_chacha ? 32 : 16;
}

static void hmac(struct slice key, struct slice data, uint8_t out[TLS_SECRET_BYTES])
{
    const uint8_t *result =
        HMAC(EVP_sha256(), key.ptr, (int)key.len, data.ptr, data.len, out, NULL);
    ASSERT(result != NULL);
}

static struct slice whole(const uint8_t value[TLS_SECRET_BYTES])
{
    return slice_of(value, TLS_SECRET_BYTES);
}

/* The shared secret -----------------------------------------------------------------------------*/

/* Moves the stream to the random of the client's hello. Returns false if it does not have it. */
static bool find_hello(const struct tls_reader *r, struct rng *stream)
{
    for (stream->n = 0; stream->n < WORDS_BEFORE_HELLO_MAX;) {
        if (rng_u64(stream) == load_u64(r->randoms[0])) {
            return true;
        }
    }
    return false;
}

/* True if the client has sent the public half of this key. */
static bool was_offered(const struct tls_reader *r, const EVP_PKEY *key)
{
    uint8_t public[TLS_SECRET_BYTES];
    size_t len = sizeof(public);
    bool is_known = EVP_PKEY_get_raw_public_key(key, public, &len) == 1;
    for (size_t at = 0; is_known && at + len <= r->transcript.len; at++) {
        if (memcmp(r->transcript.ptr + at, public, len) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the private key of the client, which the caller frees; NULL: it was not found. */
static EVP_PKEY *find_client_key(const struct tls_reader *r)
{
    struct rng stream = r->client_bytes;
    if (!find_hello(r, &stream)) {
        stream.salt = NULL; /* the run has diverged during the handshake */
        if (!find_hello(r, &stream)) {
            return NULL;
        }
    }
    for (size_t i = 0; i < WORDS_BEFORE_KEY_MAX; i++, stream.n++) {
        struct rng from = stream;
        uint8_t bytes[TLS_SECRET_BYTES];
        for (size_t at = 0; at < sizeof(bytes); at += 8) {
            store_u64(bytes + at, rng_u64(&from));
        }
        EVP_PKEY *key = EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL, bytes, sizeof(bytes));
        if (key != NULL && was_offered(r, key)) {
            return key;
        }
        EVP_PKEY_free(key);
    }
    return NULL;
}

static bool find_shared_secret(const struct tls_reader *r, uint8_t out[TLS_SECRET_BYTES])
{
    EVP_PKEY *client = find_client_key(r);
    EVP_PKEY *server =
        EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, NULL, r->server_key, TLS_SECRET_BYTES);
    EVP_PKEY_CTX *context = client != NULL ? EVP_PKEY_CTX_new(client, NULL) : NULL;
    size_t len = TLS_SECRET_BYTES;
    bool found = context != NULL && server != NULL && EVP_PKEY_derive_init(context) == 1 &&
                 EVP_PKEY_derive_set_peer(context, server) == 1 &&
                 EVP_PKEY_derive(context, out, &len) == 1;
    EVP_PKEY_CTX_free(context);
    EVP_PKEY_free(server);
    EVP_PKEY_free(client);
    return found;
}

/* TLS 1.2 (RFC 5246, sections 5, 6.3 and 8.1) ---------------------------------------------------*/

/* Appends at least `len` bytes of the PRF, whose seed is the label and the two parts. */
static void prf(struct slice secret, const char *label, struct slice first, struct slice second,
                size_t len, struct buf *out)
{
    struct buf input = {.mem = out->mem}; /* A(i), then the seed */
    uint8_t block[TLS_SECRET_BYTES];
    buf_add_slice(&input, whole(zeros));
    buf_add_str(&input, label);
    buf_add_slice(&input, first);
    buf_add_slice(&input, second);
    struct slice previous = slice_from(buf_slice(&input), sizeof(block));
    for (; out->len < len; previous = whole(input.ptr)) {
        hmac(secret, previous, block);
        memcpy(input.ptr, block, sizeof(block));
        hmac(secret, buf_slice(&input), block);
        buf_add_slice(out, whole(block));
    }
    buf_fini(&input);
}

static bool derive_keys_1_2(struct tls_reader *r)
{
    struct buf master = {.mem = r->transcript.mem};
    struct buf block = {.mem = r->transcript.mem};
    size_t iv_bytes = r->has_chacha ? TLS_NONCE_BYTES : 4;
    uint8_t shared[TLS_SECRET_BYTES];
    uint8_t hash[TLS_SECRET_BYTES];
    if (!find_shared_secret(r, shared)) {
        return false;
    }
    if (r->extends_master) {
        SHA256(r->transcript.ptr, r->transcript.len, hash);
        prf(whole(shared), "extended master secret", whole(hash), slice_str(""), MASTER_1_2_BYTES,
            &master);
    } else {
        prf(whole(shared), "master secret", whole(r->randoms[0]), whole(r->randoms[1]),
            MASTER_1_2_BYTES, &master);
    }
    prf(slice_of(master.ptr, MASTER_1_2_BYTES), "key expansion", whole(r->randoms[1]),
        whole(r->randoms[0]), 2 * (key_bytes(r) + iv_bytes), &block);
    for (size_t i = 0; i < 2; i++) {
        memcpy(r->directions[i].keys.key, block.ptr + i * key_bytes(r), key_bytes(r));
        memcpy(r->directions[i].keys.iv, block.ptr + 2 * key_bytes(r) + i * iv_bytes, iv_bytes);
    }
    buf_fini(&master);
    buf_fini(&block);
    return true;
}

/* TLS 1.3 (RFC 8446, section 7) -----------------------------------------------------------------*/

/* HKDF-Expand-Label, for at most one block. */
static void expand(const struct tls_reader *r, const uint8_t *secret, const char *label,
                   struct slice context, uint8_t *out, size_t len)
{
    struct buf info = {.mem = r->transcript.mem};
    uint8_t block[TLS_SECRET_BYTES];
    buf_add_u8(&info, 0);
    buf_add_u8(&info, (uint8_t)len);
    buf_add_u8(&info, (uint8_t)(strlen("tls13 ") + strlen(label)));
    buf_printf(&info, "tls13 %s", label);
    buf_add_u8(&info, (uint8_t)context.len);
    buf_add_slice(&info, context);
    buf_add_u8(&info, 1);
    hmac(whole(secret), buf_slice(&info), block);
    memcpy(out, block, len);
    buf_fini(&info);
}

/* Replaces the secret by that of the next stage of the key schedule. */
static void advance(const struct tls_reader *r, uint8_t *secret, const uint8_t *input)
{
    uint8_t hash[TLS_SECRET_BYTES];
    uint8_t salt[TLS_SECRET_BYTES];
    expand(r, secret, "derived", whole(SHA256(zeros, 0, hash)), salt, sizeof(salt));
    hmac(whole(salt), whole(input), secret);
}

static struct tls_keys traffic_keys(const struct tls_reader *r, const char *label)
{
    struct tls_keys keys = {0};
    uint8_t hash[TLS_SECRET_BYTES];
    uint8_t secret[TLS_SECRET_BYTES];
    SHA256(r->transcript.ptr, r->transcript.len, hash);
    expand(r, r->master, label, whole(hash), secret, sizeof(secret));
    expand(r, secret, "key", slice_str(""), keys.key, key_bytes(r));
    expand(r, secret, "iv", slice_str(""), keys.iv, TLS_NONCE_BYTES);
    return keys;
}

static bool derive_handshake_keys(struct tls_reader *r)
{
    uint8_t shared[TLS_SECRET_BYTES];
    if (!find_shared_secret(r, shared)) {
        return false;
    }
    hmac(whole(zeros), whole(zeros), r->master);
    advance(r, r->master, shared);
    r->directions[0].keys = traffic_keys(r, "c hs traffic");
    r->directions[1].keys = traffic_keys(r, "s hs traffic");
    r->directions[0].is_encrypted = r->directions[1].is_encrypted = true;
    return true;
}

static void finish_1_3(struct tls_reader *r, bool answer)
{
    if (answer) {
        advance(r, r->master, zeros);
        r->client_traffic = traffic_keys(r, "c ap traffic");
        r->directions[1].keys = traffic_keys(r, "s ap traffic");
    } else {
        r->directions[0].keys = r->client_traffic;
    }
}

/* Messages --------------------------------------------------------------------------------------*/

/* Reads what follows the random. */
static void read_server_hello(struct tls_reader *r, struct reader *from)
{
    (void)read_bytes(from, read_u8(from)); /* the session ID */
    uint32_t suite = tls_number(from, 2);
    r->has_chacha = suite == CHACHA_1_2 || suite == CHACHA_1_3;
    (void)read_bytes(from, 3); /* the compression, and the length of the extensions */
    while (from->len > 0 && !from->failed) {
        uint32_t type = tls_number(from, 2);
        struct reader extension = reader_of(read_bytes(from, tls_number(from, 2)));
        r->is_1_3 = r->is_1_3 || type == SUPPORTED_VERSIONS;
        r->extends_master = r->extends_master || type == EXTENDED_MASTER_SECRET;
        if (type == KEY_SHARE) {
            (void)read_bytes(&extension, 4); /* the group, and the length of the key */
            read_value(&extension, r->server_key);
        }
    }
}

bool tls_handshake_read(struct tls_reader *r, bool answer, struct slice message)
{
    struct reader from = reader_of(message);
    uint8_t type = read_u8(&from);
    (void)tls_number(&from, 3);
    buf_add_slice(&r->transcript, message);
    if (type == CLIENT_HELLO || type == SERVER_HELLO) {
        (void)read_bytes(&from, 2); /* the version */
        read_value(&from, r->randoms[answer]);
    }
    switch (type) {
    case SERVER_HELLO: read_server_hello(r, &from); return !r->is_1_3 || derive_handshake_keys(r);
    case SERVER_KEY_EXCHANGE:
        (void)read_bytes(&from, 4); /* the curve, and the length of the key */
        read_value(&from, r->server_key);
        return true;
    case CLIENT_KEY_EXCHANGE: return derive_keys_1_2(r);
    case FINISHED:
        if (r->is_1_3) {
            finish_1_3(r, answer);
        }
        return true;
    default: return true;
    }
}
