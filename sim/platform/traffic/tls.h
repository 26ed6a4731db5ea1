/* Decrypts both directions of a TLS connection whose client is a program in the simulator.
 *
 * The client's random bytes follow from the seed, and its X25519 key is 32 of them. So the secrets
 * can be derived as the client derives them, and neither side has to be changed. This covers what
 * Go negotiates without post-quantum keys: a full handshake of TLS 1.2 or 1.3, with AES-128-GCM or
 * ChaCha20-Poly1305. Index 0 of a pair is for the client's bytes, 1 for the server's. */
#ifndef TRAFFIC_TLS_H
#define TRAFFIC_TLS_H

#include "base/rng.h"
#include "base/slice.h"

#define TLS_HANDSHAKE    22 /* the type of a record, and so the first byte of a connection */
#define TLS_SECRET_BYTES 32 /* also of a hash, a hello's random, and a key of X25519 */
#define TLS_NONCE_BYTES  12

struct tls_keys {
    uint8_t key[TLS_SECRET_BYTES];
    uint8_t iv[TLS_NONCE_BYTES];
    uint64_t sequence;
};

struct tls_direction {
    struct buf records;  /* an incomplete one */
    struct buf messages; /* of the handshake; likewise */
    bool is_encrypted;
    struct tls_keys keys;
};

struct tls_reader {
    struct rng client_bytes;
    struct tls_direction directions[2];
    struct buf transcript;
    uint8_t randoms[2][TLS_SECRET_BYTES];
    uint8_t server_key[TLS_SECRET_BYTES];
    bool is_1_3;
    bool has_chacha;
    bool extends_master;              /* TLS 1.2: RFC 7627 */
    uint8_t master[TLS_SECRET_BYTES]; /* TLS 1.3 */
    struct tls_keys client_traffic;   /* TLS 1.3: for after the client's Finished */
};

/* tls_records.c */
void tls_reader_init(struct tls_reader *r, struct mem *mem, struct rng client_bytes);
void tls_reader_fini(struct tls_reader *r);
/* Appends the application data of the completed records. Returns false if one cannot be read. */
bool tls_reader_take(struct tls_reader *r, bool answer, struct slice bytes, struct buf *plain);

/* tls_handshake.c */
/* Takes a whole message of the handshake, and sets the keys that follow from it. Returns false if
 * they cannot be derived. */
bool tls_handshake_read(struct tls_reader *r, bool answer, struct slice message);
/* Reads a number in network byte order. */
uint32_t tls_number(struct reader *from, size_t bytes);

#endif
