/* A client of TLS 1.2 and 1.3 for simulated probes: bytes in, bytes out.
 *
 * It verifies nothing, has no certificate, and keeps nothing secret. Its bytes depend only on its
 * seed and on the server, which a library would not promise. */
#ifndef TLS_CLIENT_H
#define TLS_CLIENT_H

#include "base/err.h"
#include "base/slice.h"

struct tls_client;

/* Appends its hello to `out`. It borrows `request`, and sends it after the handshake. */
struct tls_client *tls_client_new(struct mem *mem, uint64_t seed, struct slice request,
                                  struct buf *out);
/* Does nothing for NULL. */
void tls_client_free(struct tls_client *client);
/* Appends what has to be sent to `out`, and the server's plaintext to `response`. Returns 0,
 * ERR_EOF at the orderly end, ERR_TLS_REFUSED if the server needs a certificate, ERR_TLS_PLAIN or
 * ERR_TLS. */
int tls_client_receive(struct tls_client *client, struct slice bytes, struct buf *out,
                       struct buf *response) MUST_CHECK;

#endif
