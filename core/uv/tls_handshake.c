/* TLS handshakes: a queue, one thread that works on them, and what follows from its results.
 *
 * A step takes all bytes received so far. While the thread works on a connection the loop
 * neither reads from it nor frees it. */
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/fmt.h"
#include "base/probe.h"
#include "tls.h"

/* Maximum number of failed handshakes that are logged in a minute, for each kind of error. */
#define FAILURES_TOLD 10

/* The memory that OpenSSL reads and writes ----------------------------------------------------- */

static int bio_read(BIO *bio, char *into, int len)
{
    struct tls_conn *conn = BIO_get_data(bio);
    size_t take = conn->input.len < (size_t)len ? conn->input.len : (size_t)len;
    BIO_clear_retry_flags(bio);
    if (take == 0) {
        BIO_set_retry_read(bio);
        return -1;
    }
    memcpy(into, conn->input.ptr, take);
    conn->input = slice_from(conn->input, take);
    return (int)take;
}

static int bio_write(BIO *bio, const char *from, int len)
{
    struct tls_conn *conn = BIO_get_data(bio);
    struct tls_bytes *out = conn->out;
    size_t need = out->len + (size_t)len;
    if (need > out->cap) {
        size_t cap = need < 4096 ? 4096 : need + need / 2;
        uint8_t *grown = realloc(out->ptr, cap);
        ASSERT(grown != NULL);
        out->ptr = grown;
        out->cap = cap;
    }
    memcpy(out->ptr + out->len, from, (size_t)len);
    out->len = need;
    return len;
}

static long bio_ctrl(BIO *bio, int command, long number, void *pointer)
{
    (void)bio, (void)number, (void)pointer;
    return command == BIO_CTRL_FLUSH;
}

struct tls_world *tls_world_new(void)
{
    struct tls_world *of = calloc(1, sizeof(*of));
    ASSERT(of != NULL);
    of->method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "node");
    ASSERT(of->method != NULL);
    BIO_meth_set_read(of->method, bio_read);
    BIO_meth_set_write(of->method, bio_write);
    BIO_meth_set_ctrl(of->method, bio_ctrl);
    list_init(&of->waiting);
    return of;
}

void tls_world_free(struct tls_world *of)
{
    if (of != NULL) {
        ASSERT(!of->working);
        BIO_meth_free(of->method);
        free(of->sealed.ptr);
        free(of->batches[0].out.ptr);
        free(of->batches[1].out.ptr);
        free(of);
    }
}

/* In the thread -------------------------------------------------------------------------------- */

/* Called by OpenSSL for each certificate of the chain. Judges the other side's own certificate
 * here, and not after the handshake, so that the other side gets an alert if it is refused. */
static int verify(int ok, X509_STORE_CTX *store)
{
    SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
    const struct tls_conn *conn = SSL_get_app_data(ssl);
    struct tls_step *step = conn->step;
    if (ok != 1 && X509_STORE_CTX_get_error(store) == X509_V_ERR_INVALID_PURPOSE &&
        tls_has_usage(X509_STORE_CTX_get_current_cert(store), conn->accepted)) {
        X509_STORE_CTX_set_error(store, X509_V_OK);
        return 1; /* OpenSSL continues with its other checks */
    }
    if (ok != 1 || X509_STORE_CTX_get_error_depth(store) != 0) {
        return ok;
    }
    step->err = tls_judge(conn, X509_STORE_CTX_get_current_cert(store),
                          X509_STORE_CTX_get0_chain(store), step->why, sizeof(step->why));
    if (step->err < 0) {
        X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REJECTED);
    }
    return step->err >= 0;
}

static void make_ssl(struct tls_conn *conn)
{
    const struct env_tls_options *options = &conn->tls->options;
    SSL *ssl = SSL_new(conn->tls->context);
    BIO *bio = BIO_new(conn->sock->node->world->tls->method);
    ASSERT(ssl != NULL && bio != NULL);
    BIO_set_data(bio, conn);
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl, bio, bio);
    SSL_set_app_data(ssl, conn);
    if (conn->accepted) {
        bool demanded = options->client_auth || conn->tls->files[TLS_CA] != NULL;
        SSL_set_accept_state(ssl);
        SSL_set_verify(
            ssl, demanded ? SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT : SSL_VERIFY_NONE,
            verify);
    } else {
        SSL_set_connect_state(ssl);
        SSL_set_verify(ssl, options->skip_verify ? SSL_VERIFY_NONE : SSL_VERIFY_PEER, verify);
        tls_indicate_host(ssl, conn->host);
    }
    conn->ssl = ssl;
    conn->begun_ns = uv_hrtime();
    if (!conn->accepted) {
        tls_sessions_offer(conn);
    }
}

static void run_step(struct tls_step *step)
{
    struct tls_conn *conn = step->conn;
    if (conn->ssl == NULL) {
        if (tls_refresh(conn->tls, step->stale, sizeof(step->stale)) == 0) {
            step->stale[0] = '\0';
        }
        make_ssl(conn);
    }
    ERR_clear_error();
    int rv = SSL_do_handshake(conn->ssl);
    if (rv == 1) {
        step->done = true;
        X509 *cert = SSL_session_reused(conn->ssl) ? SSL_get0_peer_certificate(conn->ssl) : NULL;
        if (cert != NULL) {
            step->err = tls_judge(conn, cert, NULL, step->why, sizeof(step->why));
        }
    } else if (SSL_get_error(conn->ssl, rv) != SSL_ERROR_WANT_READ && step->err >= 0) {
        step->err = tls_explain(conn, step->why, sizeof(step->why));
    }
    ERR_clear_error();
}

static void work(uv_work_t *work)
{
    struct tls_batch *batch = container_of(work, struct tls_batch, work);
    for (size_t i = 0; i < batch->count; i++) {
        run_step(&batch->steps[i]);
        batch->steps[i].out_end = batch->out.len;
    }
}

/* In the loop ---------------------------------------------------------------------------------- */

void tls_tell(const struct tls_conn *conn, int err, const char *why)
{
    struct env *env = &conn->sock->node->env;
    char remote[ENV_ADDRESS_MAX];
    const char *name =
        conn->ssl == NULL ? NULL : SSL_get_servername(conn->ssl, TLSEXT_NAMETYPE_host_name);
    sock_remote(conn->sock, remote, sizeof(remote));
    if (conn->accepted) {
        LOG_REPEATED(env, WARN, FAILURES_TOLD, (uint64_t)-err, "rejected connection",
                     log_str("remote-addr", remote),
                     log_str("server-name", name != NULL ? name : ""), log_str("error", why));
    } else {
        /* This side has connected, so the owner of the connection gets the error, and reports
         * it. */
        LOG(env, DEBUG, "TLS handshake failed", log_str("remote-addr", remote),
            log_str("error", why));
    }
}

void tls_finish(struct tls_conn *conn, int err, const char *why)
{
    struct sock *sock = conn->sock;
    if (err == 0) {
        sock->state = SOCK_OPEN;
        sock->owner->opened(sock, 0);
        return;
    }
    PROBE("tls.handshake_failed");
    tls_tell(conn, err, why);
    if (!conn->accepted) {
        sock->state = SOCK_FAILED;
        sock->owner->opened(sock, err);
        return;
    }
    /* The connection stays open until the client closes it or the time limit ends: closing it now
     * would drop the alert with the reason, if the client has sent more than was read. */
    conn->refused = true;
    sock_end_raw(sock);
    sock_read_raw(sock, true);
}

/* Uses the result of a step. `out` are the bytes that it wants to send. */
static void use_result(const struct tls_step *step, struct slice out)
{
    struct tls_conn *conn = step->conn;
    struct sock *sock = conn->sock;
    struct uv_node *node = sock->node;
    conn->working = false;
    if (sock->state == SOCK_CLOSING) {
        sock_free_if_done(sock);
        node_release(node);
        return;
    }
    hello_resume(sock);
    buf_consume(&conn->received, conn->received.len - conn->input.len);
    if (step->stale[0] != '\0') {
        LOG_REPEATED(&node->env, WARN, 1, 0,
                     "cannot use the changed TLS files; the old ones stay in use",
                     log_str("error", step->stale));
    }
    sock_send_raw(sock, out);
    if (step->err == TLS_ASK_NAMES) {
        tls_names_ask(conn, step->why);
    } else if (step->done || step->err != 0) {
        tls_finish(conn, step->err, step->why);
    } else {
        sock_read_raw(sock, true);
    }
    node_release(node);
}

static void start_next(struct uv_world *world);

static void worked(uv_work_t *work, int status)
{
    struct tls_batch *batch = container_of(work, struct tls_batch, work);
    struct uv_world *world = container_of(work->loop, struct uv_world, loop);
    size_t from = 0;
    ASSERT(status == 0);
    world->tls->working = false;
    start_next(world);
    for (size_t i = 0; i < batch->count; i++) {
        const struct tls_step *step = &batch->steps[i];
        use_result(step, slice_of(batch->out.ptr + from, step->out_end - from));
        from = step->out_end;
    }
    batch->out.len = 0;
}

static void start_next(struct uv_world *world)
{
    struct tls_world *of = world->tls;
    struct tls_batch *batch = &of->batches[of->next];
    if (of->working || list_empty(&of->waiting)) {
        return;
    }
    for (batch->count = 0; batch->count < TLS_BATCH_MAX && !list_empty(&of->waiting);) {
        struct tls_step *step = &batch->steps[batch->count++];
        struct tls_conn *conn = container_of(list_pop_front(&of->waiting), struct tls_conn, link);
        step->conn = conn;
        step->done = false;
        step->err = 0;
        step->why[0] = '\0';
        step->stale[0] = '\0';
        conn->working = true;
        conn->input = buf_slice(&conn->received);
        conn->out = &batch->out;
        conn->step = step;
        conn->sock->node->busy++;
    }
    of->next = 1 - of->next;
    of->working = true;
    int status = uv_queue_work(&world->loop, &batch->work, work, worked);
    ASSERT(status == 0);
}

void tls_continue(struct tls_conn *conn)
{
    struct uv_world *world = conn->sock->node->world;
    hello_pause(conn->sock);
    list_push_back(&world->tls->waiting, &conn->link);
    start_next(world);
}
