/* The record layer of TLS 1.2 (RFC 5246, 5288 and 7905) and of TLS 1.3 (RFC 8446, section 5). */
#include <openssl/evp.h>

#include "tls.h"

#define CHANGE_CIPHER_SPEC  20
#define APPLICATION_DATA    23
#define RECORD_HEAD_BYTES   5
#define MESSAGE_HEAD_BYTES  4
#define TAG_BYTES           16
#define SEQUENCE_BYTES      8
#define HANDSHAKE_BYTES_MAX ((size_t)64 << 10)

void tls_reader_init(struct tls_reader *r, struct mem *mem, struct rng client_bytes)
{
    *r = (struct tls_reader){.client_bytes = client_bytes, .transcript.mem = mem};
    for (size_t i = 0; i < 2; i++) {
        r->directions[i].records.mem = r->directions[i].messages.mem = mem;
    }
}

void tls_reader_fini(struct tls_reader *r)
{
    buf_fini(&r->transcript);
    for (size_t i = 0; i < 2; i++) {
        buf_fini(&r->directions[i].records);
        buf_fini(&r->directions[i].messages);
    }
}

static bool open_sealed(const struct tls_reader *r, const uint8_t *key, const uint8_t *nonce,
                        struct slice associated, struct slice sealed, struct buf *out)
{
    const EVP_CIPHER *cipher = r->has_chacha ? EVP_chacha20_poly1305() : EVP_aes_128_gcm();
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
    size_t len = sealed.len - TAG_BYTES;
    uint8_t *plain = buf_reserve(out, sealed.len);
    uint8_t tag[TAG_BYTES];
    int written = 0;
    memcpy(tag, sealed.ptr + len, TAG_BYTES);
    bool is_authentic =
        context != NULL && EVP_DecryptInit_ex(context, cipher, NULL, key, nonce) == 1 &&
        EVP_DecryptUpdate(context, NULL, &written, associated.ptr, (int)associated.len) == 1 &&
        EVP_DecryptUpdate(context, plain, &written, sealed.ptr, (int)len) == 1 &&
        EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, TAG_BYTES, tag) == 1 &&
        EVP_DecryptFinal_ex(context, plain + len, &written) == 1;
    EVP_CIPHER_CTX_free(context);
    out->len += is_authentic ? len : 0;
    return is_authentic;
}

static bool decrypt(const struct tls_reader *r, struct tls_keys *keys, struct slice record,
                    struct buf *out)
{
    size_t explicit_bytes = r->is_1_3 || r->has_chacha ? 0 : SEQUENCE_BYTES;
    struct slice sealed = slice_from(record, RECORD_HEAD_BYTES + explicit_bytes);
    uint8_t associated[SEQUENCE_BYTES + RECORD_HEAD_BYTES];
    uint8_t nonce[TLS_NONCE_BYTES];
    uint8_t *counter = nonce + TLS_NONCE_BYTES - SEQUENCE_BYTES;
    if (sealed.len < TAG_BYTES) {
        return false;
    }
    memcpy(nonce, keys->iv, sizeof(nonce));
    for (size_t i = 0; i < SEQUENCE_BYTES; i++) {
        associated[i] = (uint8_t)(keys->sequence >> 8 * (SEQUENCE_BYTES - 1 - i));
        counter[i] ^= associated[i];
    }
    keys->sequence++;
    if (r->is_1_3) {
        return open_sealed(r, keys->key, nonce, slice_of(record.ptr, RECORD_HEAD_BYTES), sealed,
                           out);
    }
    memcpy(counter, record.ptr + RECORD_HEAD_BYTES, explicit_bytes);
    memcpy(associated + SEQUENCE_BYTES, record.ptr, RECORD_HEAD_BYTES);
    associated[sizeof(associated) - 2] = (uint8_t)((sealed.len - TAG_BYTES) >> 8);
    associated[sizeof(associated) - 1] = (uint8_t)(sealed.len - TAG_BYTES);
    return open_sealed(r, keys->key, nonce, slice_of(associated, sizeof(associated)), sealed, out);
}

/* Returns the first item of `bytes`, whose head ends with its length; empty if it is incomplete. */
static struct slice first_item(struct slice bytes, size_t head_bytes, size_t length_bytes)
{
    struct reader from = reader_of(bytes);
    (void)read_bytes(&from, head_bytes - length_bytes);
    size_t len = read_bytes(&from, tls_number(&from, length_bytes)).len;
    return slice_of(bytes.ptr, from.failed ? 0 : head_bytes + len);
}

static bool read_messages(struct tls_reader *r, bool answer, struct slice bytes)
{
    struct buf *held = &r->directions[answer].messages;
    bool good = held->len + r->transcript.len + bytes.len <= HANDSHAKE_BYTES_MAX;
    buf_add(held, bytes.ptr, good ? bytes.len : 0);
    for (struct slice m;
         good && (m = first_item(buf_slice(held), MESSAGE_HEAD_BYTES, 3)).len > 0;) {
        good = tls_handshake_read(r, answer, m);
        buf_consume(held, m.len);
    }
    return good;
}

static bool read_record(struct tls_reader *r, bool answer, struct slice record, struct buf *plain)
{
    struct tls_direction *d = &r->directions[answer];
    struct buf content = {.mem = plain->mem};
    uint8_t type = record.ptr[0];
    bool good = true;
    if (type == CHANGE_CIPHER_SPEC) {
        d->is_encrypted = d->is_encrypted || !r->is_1_3;
        return true;
    }
    if (d->is_encrypted) {
        good = decrypt(r, &d->keys, record, &content);
    } else {
        buf_add_slice(&content, slice_from(record, RECORD_HEAD_BYTES));
    }
    if (d->is_encrypted && r->is_1_3) {
        for (type = 0; type == 0 && content.len > 0;) { /* zeros after the real type are padding */
            type = content.ptr[--content.len];
        }
    }
    if (good && type == TLS_HANDSHAKE) {
        good = read_messages(r, answer, buf_slice(&content));
    } else if (good && type == APPLICATION_DATA) {
        buf_add_slice(plain, buf_slice(&content));
    }
    buf_fini(&content);
    return good;
}

bool tls_reader_take(struct tls_reader *r, bool answer, struct slice bytes, struct buf *plain)
{
    struct buf *held = &r->directions[answer].records;
    bool good = true;
    buf_add_slice(held, bytes);
    for (struct slice record;
         good && (record = first_item(buf_slice(held), RECORD_HEAD_BYTES, 2)).len > 0;) {
        good = read_record(r, answer, record, plain);
        buf_consume(held, record.len);
    }
    return good;
}
