/* Derives the keys of one direction from a secret. */
#include <nettle/hmac.h>
#include <nettle/sha2.h>

#include "base/macros.h"
#include "impl.h"

#define KEY_BYTES_MAX    32
#define GCM_1_2_IV_BYTES 4 /* each record has the rest of its nonce */
#define LABEL_1_3_PREFIX "tls13 "

/* The suites with an AEAD that Go offers, which are the only ones that HTTP/2 allows. */
static const struct suite suites[] = {
    {0x1301, true, &nettle_gcm_aes128, &nettle_sha256},
    {0x1302, true, &nettle_gcm_aes256, &nettle_sha384},
    {0x1303, true, &nettle_chacha_poly1305, &nettle_sha256},
    /* TLS 1.2, with ECDHE and ECDSA, with ECDHE and RSA, and with RSA alone */
    {0xc02b, false, &nettle_gcm_aes128, &nettle_sha256},
    {0xc02c, false, &nettle_gcm_aes256, &nettle_sha384},
    {0xcca9, false, &nettle_chacha_poly1305, &nettle_sha256},
    {0xc02f, false, &nettle_gcm_aes128, &nettle_sha256},
    {0xc030, false, &nettle_gcm_aes256, &nettle_sha384},
    {0xcca8, false, &nettle_chacha_poly1305, &nettle_sha256},
    {0x009c, false, &nettle_gcm_aes128, &nettle_sha256},
    {0x009d, false, &nettle_gcm_aes256, &nettle_sha384},
};

const struct suite *suite_find(uint16_t id)
{
    for (size_t i = 0; i < COUNT(suites); i++) {
        if (suites[i].id == id) {
            return &suites[i];
        }
    }
    return NULL;
}

/* Writes the HMAC of the joined parts. `out` may be one of them. */
static void hmac(const struct nettle_hash *hash, const struct secret *key,
                 const struct slice *parts, size_t count, uint8_t *out)
{
    union {
        struct sha256_ctx sha256;
        struct sha384_ctx sha384;
    } outer, inner, state;
    hmac_set_key(&outer, &inner, &state, hash, key->len, key->bytes);
    for (size_t i = 0; i < count; i++) {
        hmac_update(&state, hash, parts[i].len, parts[i].ptr);
    }
    hmac_digest(&outer, &inner, &state, hash, hash->digest_size, out);
}

static void set_keys(struct keys *keys, const struct suite *suite, const uint8_t *key,
                     struct slice iv)
{
    keys->suite = suite;
    suite->aead->set_encrypt_key(&keys->aead, key); /* both ciphers decrypt with the same */
    memset(keys->iv, 0, sizeof(keys->iv));
    memcpy(keys->iv, iv.ptr, iv.len);
}

struct secret secret_hmac(const struct suite *suite, const struct secret *key, struct slice bytes)
{
    struct secret result = {.len = suite->hash->digest_size};
    hmac(suite->hash, key, &bytes, 1, result.bytes);
    return result;
}

void secret_stretch(const struct suite *suite, const struct secret *secret, const char *label,
                    struct slice first, struct slice second, uint8_t *out, size_t len)
{
    const struct nettle_hash *hash = suite->hash;
    uint8_t block[SECRET_BYTES_MAX];
    uint8_t chain[SECRET_BYTES_MAX]; /* A(i), which the seed follows */
    const struct slice parts[] = {slice_of(chain, hash->digest_size), slice_str(label), first,
                                  second};
    hmac(hash, secret, parts + 1, COUNT(parts) - 1, chain);
    for (size_t at = 0; at < len; at += hash->digest_size) {
        hmac(hash, secret, parts, COUNT(parts), block);
        memcpy(out + at, block, MIN(len - at, (size_t)hash->digest_size));
        hmac(hash, secret, parts, 1, chain);
    }
}

/* RFC 5246, section 6.3. The key block has both keys, and then both IVs. */
void keys_derive_1_2(struct keys *keys, const struct handshake *h, const struct secret *master,
                     bool of_client)
{
    const size_t key_bytes = h->suite->aead->key_size;
    const size_t iv_bytes =
        h->suite->aead == &nettle_chacha_poly1305 ? NONCE_BYTES : GCM_1_2_IV_BYTES;
    uint8_t block[2 * (KEY_BYTES_MAX + NONCE_BYTES)];
    secret_stretch(h->suite, master, "key expansion", slice_of(h->server_random, RANDOM_BYTES),
                   slice_of(h->client_random, RANDOM_BYTES), block, sizeof(block));
    const size_t side = of_client ? 0 : 1;
    set_keys(keys, h->suite, block + side * key_bytes,
             slice_of(block + 2 * key_bytes + side * iv_bytes, iv_bytes));
}

struct secret secret_expand(const struct suite *suite, const struct secret *secret,
                            const char *label, struct slice context, size_t len)
{
    const uint8_t lengths[] = {0, (uint8_t)len,
                               (uint8_t)(strlen(LABEL_1_3_PREFIX) + strlen(label))};
    const uint8_t context_len = (uint8_t)context.len;
    const uint8_t counter = 1;
    const struct slice parts[] = {slice_of(lengths, sizeof(lengths)),
                                  slice_str(LABEL_1_3_PREFIX),
                                  slice_str(label),
                                  slice_of(&context_len, 1),
                                  context,
                                  slice_of(&counter, 1)};
    struct secret result = {.len = len};
    hmac(suite->hash, secret, parts, COUNT(parts), result.bytes);
    return result;
}

void keys_derive_1_3(struct keys *keys, const struct suite *suite, const struct secret *traffic)
{
    const struct slice none = slice_str("");
    const struct secret key = secret_expand(suite, traffic, "key", none, suite->aead->key_size);
    const struct secret iv = secret_expand(suite, traffic, "iv", none, NONCE_BYTES);
    set_keys(keys, suite, key.bytes, slice_of(iv.bytes, iv.len));
}

void secret_update(struct secret *traffic, const struct suite *suite)
{
    *traffic = secret_expand(suite, traffic, "traffic upd", slice_str(""), traffic->len);
}
