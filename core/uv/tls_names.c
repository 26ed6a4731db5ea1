/* Finds out whether a client's address belongs to one of the host names in its certificate, as etcd
 * does for members (transport.isHostInDNS): either the address resolves to one of the names, or one
 * of the names to the address. */
#include <netinet/in.h>
#include <openssl/x509v3.h>
#include <string.h>

#include "base/fmt.h"
#include "base/probe.h"
#include "tls.h"

struct tls_names {
    struct uv_node *node;
    struct tls_conn *conn; /* the connection; NULL: the look-up was cancelled */
    GENERAL_NAMES *names;
    int next; /* index of the host name to look up next */
    uv_getnameinfo_t reverse;
    uv_getaddrinfo_t forward;
    struct sockaddr_storage address;
    char why[TLS_WHY_MAX];
};

/* Frees the look-up, and finishes the handshake that waits for it, unless the connection was
 * closed. */
static void end(struct tls_names *names, int err)
{
    struct uv_node *node = names->node;
    struct tls_conn *conn = names->conn;
    GENERAL_NAMES_free(names->names);
    if (conn != NULL) {
        conn->names = NULL;
        tls_finish(conn, err, names->why);
    }
    mem_free(node->own, names);
    node_release(node);
}

static bool has_address(const struct tls_names *names, const struct addrinfo *found)
{
    char address[64];
    for (; found != NULL; found = found->ai_next) {
        if (uv_ip_name(found->ai_addr, address, sizeof(address)) == 0 &&
            strcmp(address, names->conn->host) == 0) {
            return true;
        }
    }
    return false;
}

static void ask_next(struct tls_names *names);

static void on_address(uv_getaddrinfo_t *req, int status, struct addrinfo *found)
{
    struct tls_names *names = container_of(req, struct tls_names, forward);
    bool known = names->conn != NULL && status == 0 && has_address(names, found);
    uv_freeaddrinfo(found);
    if (known || names->conn == NULL) {
        end(names, 0);
    } else {
        ask_next(names);
    }
}

static void ask_next(struct tls_names *names)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_family = AF_UNSPEC};
    uv_loop_t *loop = &names->node->world->loop;
    while (names->next < sk_GENERAL_NAME_num(names->names)) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names->names, names->next++);
        char host[256];
        if (name->type != GEN_DNS) {
            continue;
        }
        fmt(host, sizeof(host), "%.*s", ASN1_STRING_length(name->d.dNSName),
            (const char *)ASN1_STRING_get0_data(name->d.dNSName));
        if (strchr(host, '*') == NULL &&
            uv_getaddrinfo(loop, &names->forward, on_address,
                           world_address(names->node->world, host), NULL, &hints) == 0) {
            return;
        }
    }
    PROBE("tls.address_without_name");
    end(names, ERR_TLS_NAME);
}

static void on_name(uv_getnameinfo_t *req, int status, const char *host, const char *service)
{
    struct tls_names *names = container_of(req, struct tls_names, reverse);
    (void)service;
    if (names->conn == NULL) {
        end(names, 0);
        return;
    }
    X509 *cert = SSL_get0_peer_certificate(names->conn->ssl);
    if (status == 0 && tls_names_host(cert, slice_str(host), TLS_MANY_LABELS)) {
        end(names, 0);
    } else {
        ask_next(names);
    }
}

void tls_names_ask(struct tls_conn *conn, const char *why)
{
    struct uv_node *node = conn->sock->node;
    struct tls_names *names = mem_zalloc(node->own, 1, sizeof(*names));
    int len = sizeof(names->address);
    names->node = node;
    names->conn = conn;
    names->names =
        X509_get_ext_d2i(SSL_get0_peer_certificate(conn->ssl), NID_subject_alt_name, NULL, NULL);
    fmt(names->why, sizeof(names->why), "%s", why);
    conn->names = names;
    node->busy++;
    if (uv_tcp_getpeername(&conn->sock->tcp->uv, (struct sockaddr *)&names->address, &len) < 0 ||
        uv_getnameinfo(&node->world->loop, &names->reverse, on_name,
                       (const struct sockaddr *)&names->address, NI_NAMEREQD) < 0) {
        ask_next(names);
    }
}

void tls_names_cancel(struct tls_conn *conn)
{
    struct tls_names *names = conn->names;
    if (names != NULL) {
        conn->names = NULL;
        names->conn = NULL;
        /* If a look-up runs already, libuv cannot cancel it. Then its result is ignored. */
        uv_cancel((uv_req_t *)&names->reverse);
        uv_cancel((uv_req_t *)&names->forward);
    }
}
