/* Looks for a path from the other side's certificate to a trusted authority.
 *
 * OpenSSL takes one issuer for each certificate and never goes back. So it fails if an authority
 * has several certificates, as while the root above it is replaced, and the first one leads to an
 * untrusted root, or is not valid for this use. Go, and so etcd, tries all paths. Everything here
 * runs in the thread of the handshakes. */
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "base/assert.h"
#include "tls.h"

/* Limits of the work for one handshake. */
#define SENT_MAX   32
#define TRIALS_MAX 32

struct search {
    X509_STORE_CTX *failed;
    STACK_OF(X509) * sent;
    STACK_OF(X509) * path; /* the issuers that are chosen so far, the nearest first */
    int trials_left;
};

/* Verifies with the certificates of s->path alone. If that succeeds, puts the result in the place
 * of the failed one. */
static bool try_path(struct search *s)
{
    int index = SSL_get_ex_data_X509_STORE_CTX_idx();
    X509_STORE_CTX *trial = X509_STORE_CTX_new();
    ASSERT(trial != NULL);
    s->trials_left--;
    bool valid =
        X509_STORE_CTX_init(trial, X509_STORE_CTX_get0_store(s->failed),
                            X509_STORE_CTX_get0_cert(s->failed), s->path) == 1 &&
        X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(trial),
                               X509_STORE_CTX_get0_param(s->failed)) == 1 &&
        X509_STORE_CTX_set_ex_data(trial, index, X509_STORE_CTX_get_ex_data(s->failed, index)) == 1;
    if (valid) {
        X509_VERIFY_PARAM_clear_flags(X509_STORE_CTX_get0_param(trial), X509_V_FLAG_TRUSTED_FIRST);
        X509_STORE_CTX_set_verify_cb(trial, X509_STORE_CTX_get_verify_cb(s->failed));
        valid = X509_verify_cert(trial) == 1;
    }
    if (valid) {
        X509_STORE_CTX_set0_verified_chain(s->failed, X509_STORE_CTX_get1_chain(trial));
        X509_STORE_CTX_set_error(s->failed, X509_V_OK);
    }
    X509_STORE_CTX_free(trial);
    return valid;
}

/* True if `issuer` has the name of the issuer of `cert`, and is not on the path yet. */
static bool may_follow(const struct search *s, const X509 *cert, const X509 *issuer)
{
    for (int i = 0; i < sk_X509_num(s->path); i++) {
        if (sk_X509_value(s->path, i) == issuer) {
            return false;
        }
    }
    return issuer != X509_STORE_CTX_get0_cert(s->failed) &&
           X509_NAME_cmp(X509_get_issuer_name(cert), X509_get_subject_name(issuer)) == 0;
}

/* Tries the paths that begin with s->path, whose last certificate is `cert`. A sent certificate is
 * also tried in the place of a trusted one with its name, which may have expired. */
static bool extend(struct search *s, const X509 *cert)
{
    for (int i = 0; i < sk_X509_num(s->sent) && s->trials_left > 0; i++) {
        X509 *issuer = sk_X509_value(s->sent, i);
        if (may_follow(s, cert, issuer) && sk_X509_push(s->path, issuer) > 0) {
            if (try_path(s) || extend(s, issuer)) {
                return true;
            }
            (void)sk_X509_pop(s->path);
        }
    }
    return false;
}

int tls_verify_paths(X509_STORE_CTX *store, void *data)
{
    struct search s = {
        .failed = store, .sent = X509_STORE_CTX_get0_untrusted(store), .trials_left = TRIALS_MAX};
    (void)data;
    if (X509_verify_cert(store) == 1) {
        return 1;
    }
    /* tls_judge refuses a certificate only at the end of a valid path. */
    if (X509_STORE_CTX_get_error(store) == X509_V_ERR_CERT_REJECTED ||
        sk_X509_num(s.sent) > SENT_MAX) {
        return 0;
    }
    s.path = sk_X509_new_null();
    ASSERT(s.path != NULL);
    ERR_set_mark();
    bool found = extend(&s, X509_STORE_CTX_get0_cert(store));
    ERR_pop_to_mark();
    sk_X509_free(s.path);
    return found;
}
