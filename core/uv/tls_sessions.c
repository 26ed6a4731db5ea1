/* TLS sessions that this side resumes when it connects to a server again. A resumed handshake needs
 * no signatures and no certificates.
 *
 * Clients of etcd resume no sessions. So a session must not let this side accept a server that it
 * would refuse after a complete handshake:
 *
 * - A session is resumed only with the same settings, for the same host name and address.
 * - All sessions end when a certificate or key file of this side has changed.
 * - A session ends one minute after the server has proved its certificate, or when that
 *   certificate expires. So a server whose certificate was replaced may be accepted for one minute
 *   more, if it still takes the old ticket. Members refuse tickets from before the replacement. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/limits.h"
#include "tls.h"

#define SESSION_NS (60 * SEC_NS)
/* A member connects to at most that many servers. */
#define SESSIONS_MAX MEMBERS_MAX

struct kept {
    struct list link; /* link in tls_sessions.kept, newest first */
    SSL_SESSION *session;
    uint64_t until_ns; /* on the clock of uv_hrtime */
    char server[];
};

static void drop(struct tls_sessions *of, struct kept *kept)
{
    list_remove(&kept->link);
    of->count--;
    SSL_SESSION_free(kept->session);
    free(kept);
}

static struct kept *find(struct tls_sessions *of, const char *server)
{
    list_each (it, &of->kept) {
        struct kept *kept = container_of(it, struct kept, link);
        if (strcmp(kept->server, server) == 0) {
            return kept;
        }
    }
    return NULL;
}

static SSL_SESSION *copy(const SSL_SESSION *session)
{
    SSL_SESSION *made = SSL_SESSION_dup(session);
    ASSERT(made != NULL);
    return made;
}

/* Called by OpenSSL when the server has sent a ticket: in the thread of the handshakes with TLS
 * 1.2, later in the loop with TLS 1.3. Returns 0, because it keeps a copy. OpenSSL ends the session
 * itself when its connection is lost. */
static int keep(SSL *ssl, SSL_SESSION *session)
{
    const struct tls_conn *conn = SSL_get_app_data(ssl);
    struct tls_sessions *of = &conn->tls->sessions;
    uv_mutex_lock(&of->lock);
    /* A server that has resumed a session has not proved its certificate again. */
    if (!SSL_session_reused(ssl) && SSL_get_SSL_CTX(ssl) == of->context) {
        struct kept *old = find(of, conn->server);
        if (old == NULL && of->count == SESSIONS_MAX) {
            old = container_of(of->kept.prev, struct kept, link);
        }
        if (old != NULL) {
            drop(of, old);
        }
        size_t size = strlen(conn->server) + 1;
        struct kept *kept = malloc(sizeof(*kept) + size);
        ASSERT(kept != NULL);
        kept->session = copy(session);
        kept->until_ns = conn->begun_ns + SESSION_NS;
        memcpy(kept->server, conn->server, size);
        list_push_front(&of->kept, &kept->link);
        of->count++;
    }
    uv_mutex_unlock(&of->lock);
    return 0;
}

void tls_sessions_init(struct tls_sessions *of)
{
    int status = uv_mutex_init(&of->lock);
    ASSERT(status == 0);
    list_init(&of->kept);
}

void tls_sessions_begin(struct tls_sessions *of, SSL_CTX *context)
{
    if (context != NULL) {
        SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_CLIENT | SSL_SESS_CACHE_NO_INTERNAL);
        SSL_CTX_sess_set_new_cb(context, keep);
    }
    uv_mutex_lock(&of->lock);
    of->context = context;
    list_each_safe (it, &of->kept) {
        drop(of, container_of(it, struct kept, link));
    }
    uv_mutex_unlock(&of->lock);
}

void tls_sessions_fini(struct tls_sessions *of)
{
    tls_sessions_begin(of, NULL);
    uv_mutex_destroy(&of->lock);
}

static bool is_over(const struct kept *kept)
{
    const X509 *cert = SSL_SESSION_get0_peer(kept->session);
    return uv_hrtime() > kept->until_ns ||
           (cert != NULL && X509_cmp_current_time(X509_get0_notAfter(cert)) < 0);
}

void tls_sessions_offer(struct tls_conn *conn)
{
    struct tls_sessions *of = &conn->tls->sessions;
    uv_mutex_lock(&of->lock);
    struct kept *kept = find(of, conn->server);
    if (kept != NULL && (is_over(kept) || conn->tls->options.never_resume)) {
        drop(of, kept);
    } else if (kept != NULL) {
        /* OpenSSL would use the session itself only once. */
        SSL_SESSION *session = copy(kept->session);
        SSL_set_session(conn->ssl, session);
        SSL_SESSION_free(session);
    }
    uv_mutex_unlock(&of->lock);
}
