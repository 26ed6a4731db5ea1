/* Certificates and settings of TLS.
 *
 * Before each handshake, the files are read again if one was replaced. A new certificate and its
 * key are two files, so for a moment they may not fit each other; the old pair stays in use until
 * they do.
 *
 * OpenSSL is stricter than Go in two cases. With TLS 1.2, it signs with the key of an ECDSA server
 * certificate only if the key usage, if there is one, includes digitalSignature. And it treats a
 * certificate with the subject of its CA as self-signed, unless it has an authority key identifier;
 * Go tries the CA's key. */
#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/fmt.h"
#include "base/text.h"
#include "tls.h"

#define REFUSE(...) (fmt(why, why_size, __VA_ARGS__), ERR_INVALID)

static bool given(const char *text)
{
    return text != NULL && text[0] != '\0';
}

static struct tls_stamp stamp_of(const char *path)
{
    struct stat at;
    if (path == NULL || stat(path, &at) != 0) {
        return (struct tls_stamp){0};
    }
    return (struct tls_stamp){at.st_ino, (uint64_t)at.st_size,
                              (int64_t)at.st_mtim.tv_sec * 1000000000 + at.st_mtim.tv_nsec};
}

static int check_readable(const char *path, char *why, size_t why_size)
{
    int fd = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
    if (path != NULL && fd < 0) {
        return REFUSE("open %s: %s", path, uv_strerror(-errno));
    }
    if (fd >= 0) {
        close(fd);
    }
    return 0;
}

static const char *reason(void)
{
    const char *text = ERR_reason_error_string(ERR_peek_last_error());
    return text != NULL ? text : "not in PEM format";
}

/* Refuses to give OpenSSL a password for a key. By default, OpenSSL would ask for it on the
 * terminal. */
static int no_password(char *buf, int size, int rwflag, void *data)
{
    (void)buf, (void)size, (void)rwflag, (void)data;
    return -1;
}

/* Chooses the protocol (ALPN). HTTP/2 is preferred, as in etcd. */
static int choose_protocol(SSL *ssl, const unsigned char **out, unsigned char *out_len,
                           const unsigned char *in, unsigned in_len, void *data)
{
    static const unsigned char known[] = "\x02h2\x08http/1.1";
    unsigned char *chosen;
    (void)ssl, (void)data;
    if (SSL_select_next_proto(&chosen, out_len, known, sizeof(known) - 1, in, in_len) !=
        OPENSSL_NPN_NEGOTIATED) {
        return SSL_TLSEXT_ERR_NOACK;
    }
    *out = chosen;
    return SSL_TLSEXT_ERR_OK;
}

/* Allows only these cipher suites, which have their registered names. As in Go, the suites of TLS
 * 1.3 cannot be chosen. */
static int set_suites(SSL_CTX *context, const char *names, char *why, size_t why_size)
{
    char list[2048] = "";
    size_t len = 0;
    for (const char *at = names; *at != '\0';) {
        size_t end = strcspn(at, ",");
        char name[80];
        fmt(name, sizeof(name), "%.*s", (int)(end < 64 ? end : 64), at);
        const char *found = OPENSSL_cipher_name(name);
        if (strcmp(found, "(NONE)") == 0) {
            /* In Go, the names of suites with CHACHA20 do not end in _SHA256. */
            fmt(name, sizeof(name), "%.*s_SHA256", (int)(end < 64 ? end : 64), at);
            found = OPENSSL_cipher_name(name);
        }
        if (strcmp(found, "(NONE)") == 0) {
            bool weak = strstr(name, "_RC4_") != NULL || strstr(name, "_3DES_") != NULL;
            return REFUSE("unexpected TLS cipher suite \"%.*s\"%s", (int)end, at,
                          weak ? ": RC4 and 3DES are too weak; remove it from the list" : "");
        }
        if (strncmp(found, "TLS_", 4) != 0 && len < sizeof(list)) {
            len += fmt(list + len, sizeof(list) - len, "%s%s", len > 0 ? ":" : "", found);
        }
        at += end + (at[end] == ',');
    }
    if (len == 0 && SSL_CTX_get_max_proto_version(context) == TLS1_2_VERSION) {
        return REFUSE("--cipher-suites has no suite of TLS 1.2, which is the --tls-max-version");
    }
    if (len == 0) {
        SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
        return 0;
    }
    if (len >= sizeof(list) || SSL_CTX_set_cipher_list(context, list) != 1) {
        return REFUSE("--cipher-suites: %s", len >= sizeof(list) ? "too many" : reason());
    }
    return 0;
}

static int load_identity(SSL_CTX *context, char *const *files, char *why, size_t why_size)
{
    if (files[TLS_CERT] == NULL) {
        return 0;
    }
    if (SSL_CTX_use_certificate_chain_file(context, files[TLS_CERT]) != 1) {
        return REFUSE("%s: no valid certificate: %s", files[TLS_CERT], reason());
    }
    bool loaded = SSL_CTX_use_PrivateKey_file(context, files[TLS_KEY], SSL_FILETYPE_PEM) == 1;
    if (!loaded && ERR_GET_REASON(ERR_peek_last_error()) != X509_R_KEY_VALUES_MISMATCH) {
        return REFUSE("%s: no valid key: %s", files[TLS_KEY], reason());
    }
    /* OpenSSL loads a key of another type without an error, for a second certificate. */
    if (!loaded || SSL_CTX_check_private_key(context) != 1) {
        return REFUSE("%s does not have the key of the certificate in %s", files[TLS_KEY],
                      files[TLS_CERT]);
    }
    return 0;
}

static int load_authorities(SSL_CTX *context, const char *file, char *why, size_t why_size)
{
    if (file == NULL) {
        SSL_CTX_set_default_verify_paths(context);
        return 0;
    }
    STACK_OF(X509_NAME) *names = SSL_load_client_CA_file(file);
    if (names == NULL || SSL_CTX_load_verify_file(context, file) != 1) {
        sk_X509_NAME_pop_free(names, X509_NAME_free);
        return REFUSE("%s: no valid certificate: %s", file, reason());
    }
    SSL_CTX_set_client_CA_list(context, names);
    return 0;
}

/* If the certificate's file has no certificates of intermediate authorities, adds those from the CA
 * file. OpenSSL would search for them, and read the system's directory of authorities, in every
 * handshake. */
static void complete_chain(SSL_CTX *context)
{
    STACK_OF(X509) *chain = NULL;
    SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
    SSL_CTX_get0_chain_certs(context, &chain);
    if (SSL_CTX_get0_certificate(context) != NULL && chain == NULL) {
        (void)SSL_CTX_build_cert_chain(context, SSL_BUILD_CHAIN_FLAG_NO_ROOT |
                                                    SSL_BUILD_CHAIN_FLAG_IGNORE_ERROR);
    }
}

/* Reads all revocation lists of a file in PEM format, or the one of a file in DER format. */
static int load_revoked(const char *file, STACK_OF(X509_CRL) * revoked, char *why, size_t why_size)
{
    BIO *in = file == NULL ? NULL : BIO_new_file(file, "r");
    bool whole = false;
    if (in != NULL) {
        X509_CRL *list;
        while ((list = PEM_read_bio_X509_CRL(in, NULL, no_password, NULL)) != NULL) {
            sk_X509_CRL_push(revoked, list);
        }
        whole = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
        if (sk_X509_CRL_num(revoked) == 0) {
            list = BIO_reset(in) == 0 ? d2i_X509_CRL_bio(in, NULL) : NULL;
            whole = list != NULL && sk_X509_CRL_push(revoked, list) > 0;
        }
        BIO_free(in);
    }
    return file == NULL || whole ? 0 : REFUSE("%s: no valid revocation list", file);
}

static int load(const struct env_tls *tls, SSL_CTX *context, STACK_OF(X509_CRL) * revoked,
                char *why, size_t why_size)
{
    static const unsigned char session[] = "quorate";
    /* The protocol that this side offers when it connects, after its length. */
    unsigned char offered[32];
    const char *protocol = given(tls->options.protocol) ? tls->options.protocol : "h2";
    size_t offered_len = 1 + fmt((char *)offered + 1, sizeof(offered) - 1, "%s", protocol);
    int rv = 0;
    SSL_CTX_set_min_proto_version(context,
                                  tls->options.version_min == 13 ? TLS1_3_VERSION : TLS1_2_VERSION);
    SSL_CTX_set_max_proto_version(context,
                                  tls->options.version_max == 12 ? TLS1_2_VERSION : TLS1_3_VERSION);
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE);
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
    /* Clients keep the ticket with which they resume a session, so the server needs no cache. The
     * keys of the tickets end with the context. */
    SSL_CTX_set_session_id_context(context, session, sizeof(session) - 1);
    SSL_CTX_set_num_tickets(context, 1); /* as Go; with each session a client gets another one */
    SSL_CTX_set_default_passwd_cb(context, no_password);
    SSL_CTX_set_alpn_select_cb(context, choose_protocol, NULL);
    offered[0] = (unsigned char)(offered_len - 1);
    SSL_CTX_set_alpn_protos(context, offered, (unsigned)offered_len);
    /* As in Go, each certificate in the CA file is trusted, even if it is not self-signed. */
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
    X509_STORE_set_get_issuer(SSL_CTX_get_cert_store(context), tls_find_authority);
    SSL_CTX_set_cert_verify_callback(context, tls_verify_paths, NULL);
    /* A common name is no host name, so the name constraints of authorities do not apply to it. */
    X509_VERIFY_PARAM_set_hostflags(SSL_CTX_get0_param(context),
                                    X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
    for (size_t i = 0; i < TLS_FILES && rv == 0; i++) {
        rv = check_readable(tls->files[i], why, why_size);
    }
    rv = rv != 0 ? rv : load_identity(context, tls->files, why, why_size);
    rv = rv != 0 ? rv : load_authorities(context, tls->files[TLS_CA], why, why_size);
    if (rv == 0) {
        complete_chain(context);
    }
    if (rv == 0 && given(tls->options.cipher_suites)) {
        rv = set_suites(context, tls->options.cipher_suites, why, why_size);
    }
    return rv != 0 ? rv : load_revoked(tls->files[TLS_CRL], revoked, why, why_size);
}

int tls_refresh(struct env_tls *tls, char *why, size_t why_size)
{
    struct tls_stamp now[TLS_FILES] = {{0}};
    for (size_t i = 0; i < TLS_FILES; i++) {
        now[i] = stamp_of(tls->files[i]);
    }
    if (tls->context != NULL && memcmp(now, tls->stamps, sizeof(now)) == 0) {
        return 0;
    }
    STACK_OF(X509_CRL) *revoked = sk_X509_CRL_new_null();
    ASSERT(revoked != NULL);
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    ERR_clear_error();
    int rv = context == NULL ? REFUSE("%s", reason()) : load(tls, context, revoked, why, why_size);
    ERR_clear_error();
    if (rv != 0) {
        SSL_CTX_free(context);
        sk_X509_CRL_pop_free(revoked, X509_CRL_free);
        return rv;
    }
    tls_sessions_begin(&tls->sessions, context);
    SSL_CTX_free(tls->context);
    sk_X509_CRL_pop_free(tls->revoked, X509_CRL_free);
    tls->context = context;
    tls->revoked = revoked;
    memcpy(tls->stamps, now, sizeof(now));
    return 0;
}

static char *path_of(struct uv_node *node, const char *dir, const char *name)
{
    const char *root = node->options.root;
    struct buf path;
    if (!given(name)) {
        return NULL;
    }
    buf_init(&path, node->own);
    if (root != NULL && (dir != NULL ? dir : name)[0] != '/') {
        buf_printf(&path, "%s/", root);
    }
    buf_printf(&path, "%s%s%s", dir != NULL ? dir : "", dir != NULL ? "/" : "", name);
    /* The copy is freed together with all memory of the node. */
    return mem_strdup(node->own, buf_cstr(&path), path.len);
}

static const char *copy(struct uv_node *node, const char *text)
{
    return given(text) ? text_copy(node->own, text) : NULL;
}

int tls_new(struct env *env, const struct env_tls_options *options, struct env_tls **result,
            char *why, size_t why_size)
{
    /* libuv's threads, which do the handshakes, end after the exit handlers. They can free their
     * state in OpenSSL only if the library has not cleaned up by then. */
    (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
    struct uv_node *node = node_of(env);
    const char *self = given(options->self_signed_dir) ? options->self_signed_dir : NULL;
    if (self == NULL && given(options->cert_file) != given(options->key_file)) {
        return REFUSE("KeyFile and CertFile must both be present[key: %s, cert: %s]",
                      given(options->key_file) ? options->key_file : "",
                      given(options->cert_file) ? options->cert_file : "");
    }
    if (given(options->allowed_cn) && given(options->allowed_hostname)) {
        return REFUSE("AllowedCN and AllowedHostname are mutually exclusive (cn=\"%s\", "
                      "hostname=\"%s\")",
                      options->allowed_cn, options->allowed_hostname);
    }
    struct env_tls *tls = mem_zalloc(node->own, 1, sizeof(*tls));
    tls->options = *options;
    tls->options.cipher_suites = copy(node, options->cipher_suites);
    tls->options.allowed_cn = copy(node, options->allowed_cn);
    tls->options.allowed_hostname = copy(node, options->allowed_hostname);
    tls->options.server_name = copy(node, options->server_name);
    tls->options.protocol = copy(node, options->protocol);
    tls->files[TLS_CERT] = path_of(node, self, self != NULL ? "cert.pem" : options->cert_file);
    tls->files[TLS_KEY] = path_of(node, self, self != NULL ? "key.pem" : options->key_file);
    tls->files[TLS_CA] = path_of(node, NULL, options->ca_file);
    tls->files[TLS_CRL] = path_of(node, NULL, options->crl_file);
    tls_sessions_init(&tls->sessions);
    list_push_back(&node->tls, &tls->link);
    if (node->world->tls == NULL) {
        node->world->tls = tls_world_new();
    }
    if (self != NULL) {
        /* Other members have self-signed certificates too, which cannot be verified. */
        tls->options.skip_verify = true;
        int rv = tls_self_sign(tls->files[TLS_CERT], tls->files[TLS_KEY], options, why, why_size);
        if (rv != 0) {
            return rv;
        }
    }
    *result = tls;
    return tls_refresh(tls, why, why_size);
}

void tls_drop(struct uv_node *node)
{
    list_each (it, &node->tls) {
        struct env_tls *tls = container_of(it, struct env_tls, link);
        tls_sessions_fini(&tls->sessions);
        SSL_CTX_free(tls->context);
        sk_X509_CRL_pop_free(tls->revoked, X509_CRL_free);
    }
    list_init(&node->tls);
}
