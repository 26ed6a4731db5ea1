/* Encrypts and decrypts the bytes of a connection. */
#include <openssl/err.h>
#include <string.h>

#include "base/assert.h"
#include "base/fmt.h"
#include "base/probe.h"
#include "base/text.h"
#include "base/url.h"
#include "tls.h"

/* Maximum number of bytes that are encrypted for one write to the network. */
#define SEAL_BYTES ((size_t)256 * 1024)

/* Removes "::ffff:" from an address such as "::ffff:10.0.0.1", which an IPv4 client has on a
 * socket for IPv4 and IPv6. */
static const char *bare_address(const char *address)
{
    static const char mapped[] = "::ffff:";
    bool v4 = strncmp(address, mapped, sizeof(mapped) - 1) == 0 && strchr(address, '.') != NULL;
    return v4 ? address + sizeof(mapped) - 1 : address;
}

void tls_begin(struct sock *sock, struct env_tls *tls, const char *host)
{
    char address[ENV_ADDRESS_MAX];
    bool accepted = host == NULL;
    if (accepted) {
        sock_remote_host(sock, address, sizeof(address));
        host = bare_address(address);
    }
    struct tls_conn *conn = mem_zalloc(sock->node->own, 1, sizeof(*conn) + strlen(host) + 1);
    memcpy(conn->host, host, strlen(host) + 1);
    conn->tls = tls;
    conn->sock = sock;
    conn->accepted = accepted;
    list_init(&conn->link);
    buf_init(&conn->received, sock->node->own);
    buf_init(&conn->to_send, sock->node->own);
    sock->tls = conn;
    sock->state = SOCK_SECURING;
    if (accepted) {
        sock_read_raw(sock, true);
    } else {
        char server[HOST_PORT_MAX + ENV_ADDRESS_MAX];
        sock_remote(sock, address, sizeof(address));
        size_t len = fmt(server, sizeof(server), "%s %s", host, address);
        conn->server = mem_strdup(sock->node->own, server, len);
        tls_continue(conn);
    }
}

void tls_cancel(struct tls_conn *conn)
{
    list_remove(&conn->link);
    tls_names_cancel(conn);
}

void tls_free(struct sock *sock)
{
    struct tls_conn *conn = sock->tls;
    ASSERT(!conn->working);
    list_remove(&conn->link);
    SSL_free(conn->ssl);
    buf_fini(&conn->received);
    buf_fini(&conn->to_send);
    mem_free(sock->node->own, conn->peer_name);
    mem_free(sock->node->own, conn->server);
    mem_free(sock->node->own, conn);
    sock->tls = NULL;
}

/* Returns the empty buffer to which OpenSSL writes in the loop's thread: encrypted data, alerts and
 * keys. The caller sends its contents at once. */
static struct tls_bytes *output_of(struct tls_conn *conn)
{
    struct tls_bytes *out = &conn->sock->node->world->tls->sealed;
    out->len = 0;
    conn->out = out;
    return out;
}

const char *tls_peer_name(struct tls_conn *conn)
{
    X509 *cert = SSL_get0_peer_certificate(conn->ssl);
    if (conn->peer_name == NULL && cert != NULL &&
        SSL_get_verify_mode(conn->ssl) != SSL_VERIFY_NONE) {
        char *name = tls_common_name(cert);
        if (name != NULL) {
            conn->peer_name = text_copy(conn->sock->node->own, name);
        }
        OPENSSL_free(name);
    }
    return conn->peer_name;
}

/* Sending -------------------------------------------------------------------------------------- */

void tls_gather(struct sock *sock, struct slice bytes)
{
    sock->queued += bytes.len;
    buf_add_slice(&sock->tls->to_send, bytes);
}

struct slice tls_seal(struct sock *sock)
{
    struct tls_conn *conn = sock->tls;
    struct buf *from = &conn->to_send;
    struct tls_bytes *out = output_of(conn);
    size_t len = from->len - conn->sealed;
    len = len < SEAL_BYTES ? len : SEAL_BYTES;
    ERR_clear_error();
    if (len > 0 && SSL_write(conn->ssl, from->ptr + conn->sealed, (int)len) != (int)len) {
        /* OpenSSL writes to memory, so writing fails only if there was an error before. */
        sock_fail(sock, ERR_TLS);
        return slice_of(NULL, 0);
    }
    conn->sealed += len;
    sock->queued -= len;
    if (conn->sealed == from->len) {
        buf_fini(from);
        conn->sealed = 0;
    } else if (conn->sealed > from->len / 2) {
        buf_consume(from, conn->sealed);
        conn->sealed = 0;
    }
    return slice_of(out->ptr, out->len);
}

struct slice tls_part(struct sock *sock)
{
    struct tls_conn *conn = sock->tls;
    const struct tls_bytes *out = output_of(conn);
    if (!conn->parted) {
        conn->parted = true;
        ERR_clear_error();
        (void)SSL_shutdown(conn->ssl); /* sends close_notify without waiting for the other side's */
    }
    return slice_of(out->ptr, out->len);
}

/* Receiving ------------------------------------------------------------------------------------ */

/* Decrypts up to len bytes. Returns their number; 0 if no more bytes have arrived, or if the other
 * side has ended the TLS session. */
static size_t unseal(struct sock *sock, uint8_t *into, size_t len)
{
    struct tls_conn *conn = sock->tls;
    size_t n = 0;
    const struct tls_bytes *out = output_of(conn);
    ERR_clear_error();
    while (n < len) {
        int got = SSL_read(conn->ssl, into + n, (int)(len - n));
        if (got > 0) {
            n += (size_t)got;
            continue;
        }
        int why = SSL_get_error(conn->ssl, got);
        if (why == SSL_ERROR_ZERO_RETURN) {
            conn->ended = true;
        } else if (why != SSL_ERROR_WANT_READ) {
            char text[TLS_WHY_MAX];
            PROBE("tls.broken_record");
            sock_fail(sock, tls_explain(conn, text, sizeof(text)));
        }
        break;
    }
    if (out->len > 0) {
        sock_send_raw(sock, slice_of(out->ptr, out->len));
    }
    return n;
}

/* Decrypts the first bytes of an accepted connection, which show whether it is a link or a byte
 * stream. */
static void deliver_head(struct sock *sock)
{
    size_t got = unseal(sock, sock->head + sock->head_len, sizeof(sock->head) - sock->head_len);
    sock->head_len += got;
    if (got > 0) {
        sock->owner->bytes(sock, slice_of(sock->head, sock->head_len));
    }
}

static void deliver_input(struct sock *sock)
{
    struct tls_world *of = sock->node->world->tls;
    size_t got = 1;
    while (got > 0 && sock->state == SOCK_OPEN && sock->reading) {
        if (sock->hello) {
            size_t before = sock->head_len;
            deliver_head(sock);
            got = sock->head_len != before || !sock->hello;
            continue;
        }
        if (sock->head_len > 0) {
            size_t len = sock->head_len;
            sock->head_len = 0;
            sock->owner->bytes(sock, slice_of(sock->head, len));
            continue;
        }
        got = unseal(sock, of->plain, sizeof(of->plain));
        if (got > 0) {
            sock->owner->bytes(sock, slice_of(of->plain, got));
        }
    }
}

static void end_if_read(struct sock *sock)
{
    if (sock->tls->ended && sock->state == SOCK_OPEN && sock->reading && !sock->got_eof &&
        sock->head_len == 0) {
        sock->got_eof = true;
        sock_read_raw(sock, false);
        sock->owner->eof(sock);
    }
}

void tls_deliver(struct sock *sock)
{
    struct tls_conn *conn = sock->tls;
    conn->input = buf_slice(&conn->received);
    deliver_input(sock);
    buf_consume(&conn->received, conn->received.len - conn->input.len);
    conn->input = slice_of(NULL, 0);
    if (conn->received.len == 0) {
        buf_fini(&conn->received);
    }
    end_if_read(sock);
}

bool tls_has_more(const struct sock *sock)
{
    const struct tls_conn *conn = sock->tls;
    return conn->received.len > 0 || conn->ended || SSL_pending(conn->ssl) > 0;
}

void tls_received(struct sock *sock, struct slice bytes)
{
    struct tls_conn *conn = sock->tls;
    conn->heard = true;
    if (conn->refused) {
        return;
    }
    if (sock->state == SOCK_SECURING || conn->received.len > 0 || !sock->reading) {
        buf_add_slice(&conn->received, bytes);
        if (sock->state == SOCK_SECURING) {
            sock_read_raw(sock, false);
            tls_continue(conn);
        } else {
            tls_deliver(sock);
        }
        return;
    }
    /* Usually no earlier bytes are waiting. Then the new ones are decrypted in place, without a
     * copy. */
    conn->input = bytes;
    deliver_input(sock);
    buf_add_slice(&conn->received, conn->input);
    conn->input = slice_of(NULL, 0);
    end_if_read(sock);
}

/* In TLS 1.3 a client writes before the server has checked its certificate. Its write may fail
 * while the alert with the reason still waits in the socket. */
int tls_cause_of_reset(struct sock *sock)
{
    struct tls_conn *conn = sock->tls;
    uint8_t bytes[256];
    char text[TLS_WHY_MAX];
    uv_os_fd_t fd;
    if (conn->accepted || uv_fileno((uv_handle_t *)&sock->tcp->uv, &fd) != 0) {
        return ERR_CONN_RESET;
    }
    ssize_t len = recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT);
    buf_add_slice(&conn->received, slice_of(bytes, len > 0 ? (size_t)len : 0));
    conn->input = buf_slice(&conn->received);
    (void)output_of(conn);
    ERR_clear_error();
    bool refused = SSL_read(conn->ssl, bytes, 1) <= 0 &&
                   tls_explain(conn, text, sizeof(text)) == ERR_TLS_REFUSED;
    conn->input = slice_of(NULL, 0);
    return refused ? ERR_TLS_REFUSED : ERR_CONN_RESET;
}

void tls_ended(struct sock *sock, int status)
{
    struct tls_conn *conn = sock->tls;
    sock_read_raw(sock, false);
    if (conn->accepted && sock->state == SOCK_SECURING) {
        /* If the client has sent no bytes, nothing is logged, because it only checked whether the
         * port is open. */
        if (conn->heard && !conn->refused) {
            tls_tell(conn, ERR_CONN_CLOSED, "EOF");
        }
        sock->owner->eof(sock);
    } else if (sock->state == SOCK_SECURING && !conn->heard) {
        tls_finish(conn, ERR_TLS_PLAIN, "EOF");
    } else if (sock->state == SOCK_SECURING) {
        tls_finish(conn, ERR_CONN_CLOSED, "EOF");
    } else {
        tls_deliver(sock);
        if (sock->state == SOCK_OPEN && !conn->ended) {
            /* The other side has not sent close_notify, so the received data may be incomplete. */
            sock->state = SOCK_FAILED;
            sock->owner->failed(sock, err_of_net(status));
        }
    }
}
