/* Checks of the other side's certificate that OpenSSL does not make, and the texts of errors.
 * Everything here runs in the thread of the handshakes. */
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <string.h>

#include "base/fmt.h"
#include "base/text.h"
#include "tls.h"

#define REFUSE(err, ...) (fmt(why, why_size, __VA_ARGS__), (err))

/* Writes a list of the addresses or (depending on `type`) host names that the certificate is valid
 * for. */
static void list_names(const GENERAL_NAMES *names, int type, char *out, size_t size)
{
    size_t len = 0;
    out[0] = '\0';
    for (int i = 0; i < sk_GENERAL_NAME_num(names) && len < size; i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
        char text[256] = "?";
        if (name->type != type) {
            continue;
        }
        if (type == GEN_DNS) {
            fmt(text, sizeof(text), "%.*s", ASN1_STRING_length(name->d.dNSName),
                (const char *)ASN1_STRING_get0_data(name->d.dNSName));
        } else if (ASN1_STRING_length(name->d.iPAddress) >= 4) {
            bool v6 = ASN1_STRING_length(name->d.iPAddress) == 16;
            uv_inet_ntop(v6 ? AF_INET6 : AF_INET, ASN1_STRING_get0_data(name->d.iPAddress), text,
                         sizeof(text));
        }
        len += fmt(out + len, size - len, "%s%s", text_comma(len), text);
    }
}

/* A member's certificate must be valid for the address that it connects from, unless it names
 * neither addresses nor hosts (etcd: transport.checkCertSAN). */
static int judge_address(X509 *cert, const char *address, char *why, size_t why_size)
{
    char addresses[256];
    char hosts[256];
    GENERAL_NAMES *names = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
    list_names(names, GEN_IPADD, addresses, sizeof(addresses));
    list_names(names, GEN_DNS, hosts, sizeof(hosts));
    GENERAL_NAMES_free(names);
    if ((addresses[0] == '\0' && hosts[0] == '\0') ||
        tls_names_host(cert, slice_str(address), TLS_ONE_LABEL)) {
        return 0;
    }
    if (hosts[0] != '\0') {
        return REFUSE(TLS_ASK_NAMES, "tls: \"%s\" does not match any of DNSNames [%s]", address,
                      hosts);
    }
    return REFUSE(ERR_TLS_NAME, "x509: certificate is valid for %s, not %s", addresses, address);
}

static bool is_listed(const STACK_OF(X509_CRL) * revoked, X509 *cert)
{
    X509_REVOKED *entry;
    for (int i = 0; i < sk_X509_CRL_num(revoked); i++) {
        if (X509_CRL_get0_by_cert(sk_X509_CRL_value(revoked, i), &entry, cert) == 1) {
            return true;
        }
    }
    return false;
}

static bool is_revoked(const STACK_OF(X509_CRL) * revoked, X509 *cert, const STACK_OF(X509) * chain)
{
    for (int i = 0; i < sk_X509_num(chain); i++) {
        if (is_listed(revoked, sk_X509_value(chain, i))) {
            return true;
        }
    }
    return is_listed(revoked, cert);
}

static bool has_common_name(X509 *cert, struct slice expected)
{
    char *name = tls_common_name(cert);
    bool same = name != NULL && slice_eq_str(expected, name);
    OPENSSL_free(name);
    return same;
}

static bool has_host(X509 *cert, struct slice host)
{
    return tls_names_host(cert, host, TLS_ONE_LABEL);
}

/* True if there is no list, or the certificate has one of its names. The whole list counts as a
 * name, too, because etcd 3.4 takes only one, which may contain commas. */
static bool is_allowed(X509 *cert, const char *list, bool (*has)(X509 *cert, struct slice name))
{
    if (list == NULL) {
        return true;
    }
    struct slice rest = slice_str(list);
    uint8_t separator = list[rest.len - 1] == '\n' ? '\n' : ',';
    bool found = separator == ',' && has(cert, rest);
    while (rest.len > 0 && !found) {
        found = has(cert, slice_cut(&rest, separator));
    }
    return found;
}

int tls_judge(const struct tls_conn *conn, X509 *cert, const STACK_OF(X509) * chain, char *why,
              size_t why_size)
{
    const struct env_tls_options *options = &conn->tls->options;
    /* The date is checked here, because OpenSSL does not check it when a session is resumed. */
    if (X509_cmp_current_time(X509_get0_notAfter(cert)) < 0) {
        return REFUSE(ERR_TLS_DATE, "x509: certificate has expired or is not yet valid");
    }
    if (is_revoked(conn->tls->revoked, cert, chain)) {
        return REFUSE(ERR_TLS, "transport: certificate was revoked");
    }
    if (!conn->accepted && !options->skip_verify && !has_host(cert, slice_str(conn->host))) {
        return REFUSE(ERR_TLS_NAME, "x509: certificate is not valid for %s", conn->host);
    }
    if (!is_allowed(cert, options->allowed_cn, has_common_name) ||
        !is_allowed(cert, options->allowed_hostname, has_host)) {
        return REFUSE(ERR_TLS, "client certificate authentication failed");
    }
    return conn->accepted && options->check_address ? judge_address(cert, conn->host, why, why_size)
                                                    : 0;
}

/* Returns the error because of which the verification of a certificate has failed, and sets `why`
 * to its text. */
static int explain_verify(const struct tls_conn *conn, char *why, size_t why_size)
{
    long result = SSL_get_verify_result(conn->ssl);
    const char *prefix =
        conn->accepted ? "tls: failed to verify client certificate: x509: " : "x509: ";
    switch (result) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
        return REFUSE(ERR_TLS_DATE, "%scertificate has expired or is not yet valid", prefix);
    case X509_V_ERR_INVALID_PURPOSE:
        return REFUSE(ERR_TLS, "%scertificate specifies an incompatible key usage", prefix);
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
        return REFUSE(ERR_TLS_AUTHORITY, "%scertificate signed by unknown authority", prefix);
    default: return REFUSE(ERR_TLS, "%s%s", prefix, X509_verify_cert_error_string(result));
    }
}

int tls_explain(const struct tls_conn *conn, char *why, size_t why_size)
{
    unsigned long error = ERR_peek_error();
    int reason = ERR_GET_REASON(error);
    const char *text = ERR_reason_error_string(error);
    /* For an alert of the other side, the reason is SSL_AD_REASON_OFFSET plus the number of the
     * alert. */
    if (ERR_GET_LIB(error) == ERR_LIB_SSL && reason >= SSL_AD_REASON_OFFSET) {
        int alert = reason - SSL_AD_REASON_OFFSET;
        bool about_certificate = (alert >= SSL_AD_BAD_CERTIFICATE && alert <= SSL_AD_UNKNOWN_CA) ||
                                 alert == SSL_AD_CERTIFICATE_REQUIRED ||
                                 alert == SSL_AD_ACCESS_DENIED;
        return REFUSE(about_certificate ? ERR_TLS_REFUSED : ERR_TLS, "remote error: tls: %s",
                      SSL_alert_desc_string_long(alert));
    }
    switch (ERR_GET_LIB(error) == ERR_LIB_SSL ? reason : 0) {
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
        return REFUSE(ERR_TLS, "tls: client didn't provide a certificate");
    case SSL_R_CERTIFICATE_VERIFY_FAILED: return explain_verify(conn, why, why_size);
    case SSL_R_HTTP_REQUEST:
    case SSL_R_HTTPS_PROXY_REQUEST:
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_PACKET_LENGTH_TOO_LONG:
    case SSL_R_BAD_RECORD_TYPE:
    case SSL_R_RECORD_LENGTH_MISMATCH:
        return REFUSE(ERR_TLS_PLAIN, "tls: first record does not look like a TLS handshake");
    default: return REFUSE(ERR_TLS, "tls: %s", text != NULL ? text : "handshake failed");
    }
}
