/* Reads from the plaintext part of a handshake which secret and cipher suite a connection has. */
#include "base/hash.h"
#include "base/text.h"
#include "impl.h"

#define ALPN_EXTENSION           16
#define SESSION_TICKET_EXTENSION 35

uint32_t read_big_endian(struct reader *from, size_t bytes)
{
    uint32_t value = 0;
    for (size_t i = 0; i < bytes; i++) {
        value = value << 8 | read_u8(from);
    }
    return value;
}

struct slice read_vector(struct reader *from, size_t length_bytes)
{
    return read_bytes(from, read_big_endian(from, length_bytes));
}

/* Reads what both hellos begin with: the version, the random and the session ID. */
static void read_hello_start(struct reader *from, uint8_t random[RANDOM_BYTES])
{
    (void)read_bytes(from, 2);
    for (size_t i = 0; i < RANDOM_BYTES; i++) {
        random[i] = read_u8(from);
    }
    (void)read_vector(from, 1);
}

static void read_client_hello(struct handshake *h, struct reader *from)
{
    read_hello_start(from, h->client_random);
    (void)read_vector(from, 2); /* the cipher suites */
    (void)read_vector(from, 1); /* the compression methods */
    struct reader extensions = reader_of(read_vector(from, 2));
    while (extensions.len > 0 && !extensions.failed) {
        uint32_t type = read_big_endian(&extensions, 2);
        struct slice value = read_vector(&extensions, 2);
        if (type == SESSION_TICKET_EXTENSION) {
            h->ticket = hash64(value.ptr, value.len, 0);
        } else if (type == ALPN_EXTENSION) {
            h->excludes_http_1 = text_find(value, "http/1.") < 0;
        }
    }
}

/* The cipher suite also tells the version, because TLS 1.3 has suites of its own. */
static void read_server_hello(struct handshake *h, struct reader *from)
{
    read_hello_start(from, h->server_random);
    h->has_server_hello = true;
    h->suite_id = (uint16_t)read_big_endian(from, 2);
    h->suite = suite_find(h->suite_id);
}

/* A server reveals no secret when it resumes a session of TLS 1.2. Go's server resumes sessions
 * only by tickets (RFC 5077), so each ticket is stored with the master secret that it stands for.
 */
static void read_session_ticket(const struct handshake *h, struct reader *from)
{
    const struct secret master = handshake_master_secret(h);
    (void)read_bytes(from, 4); /* the lifetime */
    const struct slice ticket = read_vector(from, 2);
    keyring_add_ticket(h->keyring, hash64(ticket.ptr, ticket.len, 0), &master);
}

void handshake_read(struct handshake *h, struct slice message)
{
    struct reader from = reader_of(message);
    uint8_t type = read_u8(&from);
    (void)read_bytes(&from, 3); /* the length */
    switch (type) {
    case CLIENT_HELLO: read_client_hello(h, &from); break;
    case SERVER_HELLO: read_server_hello(h, &from); break;
    case SERVER_HELLO_DONE: h->is_full = true; break;
    case NEW_SESSION_TICKET: read_session_ticket(h, &from); break;
    default: break;
    }
}

struct secret handshake_master_secret(const struct handshake *h)
{
    return h->is_full ? keyring_find(h->keyring, "CLIENT_RANDOM", h->client_random)
                      : keyring_find_ticket(h->keyring, h->ticket);
}
