/* What the files of sim/platform/tls share. */
#ifndef TLS_IMPL_H
#define TLS_IMPL_H

#include <nettle/chacha-poly1305.h>
#include <nettle/gcm.h>
#include <nettle/nettle-meta.h>

#include "tls/connection.h"

#define RANDOM_BYTES      32
#define SECRET_BYTES_MAX  48
#define NONCE_BYTES       12
#define RECORD_HEAD_BYTES 5

enum record_type {
    CHANGE_CIPHER_SPEC = 20,
    ALERT = 21,
    HANDSHAKE = 22,
    APPLICATION_DATA = 23
};

struct secret {
    uint8_t bytes[SECRET_BYTES_MAX];
    size_t len; /* 0: it is not known */
};

struct suite {
    uint16_t id;
    bool is_1_3;
    const struct nettle_aead *aead;
    const struct nettle_hash *hash;
};

/* What protects the records of one direction. */
struct keys {
    const struct suite *suite; /* NULL: there are no keys yet */
    union {
        struct gcm_aes128_ctx aes_128;
        struct gcm_aes256_ctx aes_256;
        struct chacha_poly1305_ctx chacha;
    } aead;
    uint8_t iv[NONCE_BYTES];
};

/* What the plaintext messages of the handshake say. */
struct handshake {
    struct tls_keyring *keyring;
    uint8_t client_random[RANDOM_BYTES];
    uint8_t server_random[RANDOM_BYTES];
    bool excludes_http_1;
    bool has_server_hello;
    uint16_t suite_id;
    const struct suite *suite; /* NULL: none yet, or an unsupported one */
    /* TLS 1.2 */
    uint64_t ticket; /* the hash of the session ticket that the client has offered */
    bool is_full;    /* false: the server resumes the session of that ticket */
};

/* keyring.c */
struct secret keyring_find(const struct tls_keyring *keyring, const char *label,
                           const uint8_t client_random[RANDOM_BYTES]);
/* The master secret of TLS 1.2, by the hash of a session ticket. */
void keyring_add_ticket(struct tls_keyring *keyring, uint64_t ticket, const struct secret *master);
struct secret keyring_find_ticket(const struct tls_keyring *keyring, uint64_t ticket);

/* handshake.c */
enum message_type {
    CLIENT_HELLO = 1,
    SERVER_HELLO = 2,
    NEW_SESSION_TICKET = 4,
    CERTIFICATE = 11,
    SERVER_KEY_EXCHANGE = 12,
    CERTIFICATE_REQUEST = 13,
    SERVER_HELLO_DONE = 14,
    CLIENT_KEY_EXCHANGE = 16,
    FINISHED = 20,
    KEY_UPDATE = 24
};
/* Reads a number in network byte order. */
uint32_t read_big_endian(struct reader *from, size_t bytes);
/* Reads bytes that follow their length. */
struct slice read_vector(struct reader *from, size_t length_bytes);
/* Takes a whole plaintext message. It does no harm to pass one twice. */
void handshake_read(struct handshake *h, struct slice message);
struct secret handshake_master_secret(const struct handshake *h);

/* keys.c */
/* Returns NULL for a cipher suite that is not supported. */
const struct suite *suite_find(uint16_t id);
struct secret secret_hmac(const struct suite *suite, const struct secret *key, struct slice bytes);
/* The PRF of RFC 5246, section 5, for a seed in two parts. */
void secret_stretch(const struct suite *suite, const struct secret *secret, const char *label,
                    struct slice first, struct slice second, uint8_t *out, size_t len);
/* HKDF-Expand-Label of RFC 8446, section 7.1, for at most one block. */
struct secret secret_expand(const struct suite *suite, const struct secret *secret,
                            const char *label, struct slice context, size_t len);
void keys_derive_1_2(struct keys *keys, const struct handshake *h, const struct secret *master,
                     bool of_client);
void keys_derive_1_3(struct keys *keys, const struct suite *suite, const struct secret *traffic);
/* Replaces a traffic secret of TLS 1.3 by the one that follows a KeyUpdate. */
void secret_update(struct secret *traffic, const struct suite *suite);

/* protection.c */
/* Replaces `content` by that of the record, and sets its real type. Returns false if the record is
 * not authentic. */
bool record_decrypt(struct keys *keys, uint64_t sequence, struct slice record, uint8_t *type,
                    struct buf *content);
void record_encrypt(struct keys *keys, uint64_t sequence, uint8_t type, struct slice content,
                    struct buf *out);

#endif
