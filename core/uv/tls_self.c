/* Certificates that a member makes for itself (--auto-tls): a key on P-521 and a certificate that
 * is signed by itself, as etcd makes them. They encrypt, but prove nothing. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fmt.h"
#include "tls.h"

/* Creates the directories in the path of a file that do not exist yet. */
static int make_dirs(const char *path)
{
    char dir[4096];
    for (size_t i = 1; path[i] != '\0' && i < sizeof(dir); i++) {
        if (path[i] != '/') {
            continue;
        }
        memcpy(dir, path, i);
        dir[i] = '\0';
        if (mkdir(dir, 0700) != 0 && errno != EEXIST) {
            return -errno;
        }
    }
    return 0;
}

static bool add_extension(X509 *cert, int nid, const char *value)
{
    X509V3_CTX ctx;
    X509V3_set_ctx_nodb(&ctx);
    X509V3_set_ctx(&ctx, cert, cert, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &ctx, nid, value);
    bool ok = extension != NULL && X509_add_ext(cert, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return ok;
}

static bool add_hosts(X509 *cert, const char *const *hosts, size_t count)
{
    char names[4096] = "";
    size_t len = 0;
    for (size_t i = 0; i < count && len < sizeof(names); i++) {
        uint8_t address[16];
        bool numeric = inet_pton(AF_INET, hosts[i], address) == 1 ||
                       inet_pton(AF_INET6, hosts[i], address) == 1;
        if (hosts[i][0] != '\0') {
            len += fmt(names + len, sizeof(names) - len, "%s%s:%s", len > 0 ? "," : "",
                       numeric ? "IP" : "DNS", hosts[i]);
        }
    }
    return len < sizeof(names) && (len == 0 || add_extension(cert, NID_subject_alt_name, names));
}

static X509 *make_cert(EVP_PKEY *key, const struct env_tls_options *options)
{
    int days = 365 * (options->self_signed_years > 0 ? (int)options->self_signed_years : 1);
    X509 *cert = X509_new();
    X509_NAME *name = X509_get_subject_name(cert);
    uint64_t serial = 0;
    bool ok = RAND_bytes((unsigned char *)&serial, sizeof(serial)) == 1 &&
              X509_set_version(cert, 2) == 1 &&
              ASN1_INTEGER_set_uint64(X509_get_serialNumber(cert), serial >> 1) == 1 &&
              X509_gmtime_adj(X509_getm_notBefore(cert), 0) != NULL &&
              X509_time_adj_ex(X509_getm_notAfter(cert), days, 0, NULL) != NULL &&
              X509_NAME_add_entry_by_txt(name, "O", MBSTRING_ASC, (const unsigned char *)"etcd", -1,
                                         -1, 0) == 1 &&
              X509_set_issuer_name(cert, name) == 1 && X509_set_pubkey(cert, key) == 1 &&
              add_extension(cert, NID_key_usage, "critical,digitalSignature,keyEncipherment") &&
              add_extension(cert, NID_ext_key_usage, "serverAuth,clientAuth") &&
              add_hosts(cert, options->hosts, options->host_count) &&
              X509_sign(cert, key, EVP_sha512()) > 0;
    if (!ok) {
        X509_free(cert);
        return NULL;
    }
    return cert;
}

/* Writes a key or a certificate to a file that only its owner may read, and syncs the file. */
static int write_file(const char *path, EVP_PKEY *key, X509 *cert)
{
    BIO *text = BIO_new(BIO_s_mem());
    const uint8_t *bytes;
    int made = key != NULL ? PEM_write_bio_PrivateKey(text, key, NULL, NULL, 0, NULL, NULL)
                           : PEM_write_bio_X509(text, cert);
    long len = BIO_get_mem_data(text, &bytes);
    int fd = made == 1 ? open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600) : -1;
    bool ok = fd >= 0 && write(fd, bytes, (size_t)len) == len && fsync(fd) == 0;
    int rv = ok ? 0 : -errno;
    if (fd >= 0) {
        close(fd);
    }
    BIO_free(text);
    return rv;
}

int tls_self_sign(const char *cert_path, const char *key_path,
                  const struct env_tls_options *options, char *why, size_t why_size)
{
    if (access(cert_path, F_OK) == 0 && access(key_path, F_OK) == 0) {
        return 0;
    }
    EVP_PKEY *key = EVP_EC_gen("P-521");
    X509 *cert = key == NULL ? NULL : make_cert(key, options);
    int rv = make_dirs(cert_path);
    if (cert == NULL) {
        fmt(why, why_size, "cannot make a certificate: %s",
            ERR_reason_error_string(ERR_peek_last_error()));
        rv = ERR_INVALID;
    } else {
        /* The key is written first. If the process ends before the certificate is written, the next
         * start creates both again. */
        rv = rv != 0 ? rv : write_file(key_path, key, NULL);
        rv = rv != 0 ? rv : write_file(cert_path, NULL, cert);
        if (rv != 0) {
            fmt(why, why_size, "cannot write %s: %s", cert_path, uv_strerror(rv));
            rv = ERR_INVALID;
        }
    }
    X509_free(cert);
    EVP_PKEY_free(key);
    return rv;
}
