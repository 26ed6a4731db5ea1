/* Puts the files of TLS at the paths that the user's machines have them at. */
#include "base/macros.h"
#include "cluster/tls.h"
#include "impl.h"

#define TLS_DIRECTORY "/etc/tls"

/* A path that is named for several kinds of file holds all of them. */
static void add_file(struct host *host, size_t first, const char *path, const char *text)
{
    for (size_t i = first; i < host->files.list.count; i++) {
        struct installed_file *file = &host->files.list.items[i];
        if (strcmp(file->path, path) == 0) {
            if (strstr(file->text, text) == NULL) {
                file->text = journal_text(host->journal, "%s%s", file->text, text);
            }
            return;
        }
    }
    struct installed_file *file = files_add(host, path, INSTALLED_TEXT, text);
    file->is_on_disk = host->member != NULL;
    file->owner = host->files.data_user;
}

static void add_files(struct host *host, size_t first, const struct text_list *paths,
                      const char *text)
{
    for (size_t i = 0; i < paths->count && text != NULL; i++) {
        const char *path = paths->items[i];
        if (*path == '/') {
            add_file(host, first, path, text);
        } else if (host->member == NULL) {
            add_file(host, first, journal_text(host->journal, INSTALLED_WORKING_DIR "/%s", path),
                     text);
        }
    }
}

/* The machines lack the certificates of the user's cluster, which is not the runbook's fault. TLS
 * libraries try several paths for the system's CA bundle. */
static void on_missed(const struct installed_files *files, const char *path)
{
    const struct host *host = (const void *)((const char *)files - offsetof(struct host, files));
    const char *suffix = strrchr(path, '.');
    for (size_t i = 0; i < files->list.count; i++) {
        if (strcmp(files->list.items[i].path, path) == 0) {
            return; /* the runbook has removed it */
        }
    }
    if (suffix != NULL && word_is_in(suffix, ".pem .crt .cert .key") &&
        !word_is_in(path, "/usr/* /etc/ssl/cert.pem /etc/ssl/ca-bundle.pem "
                          "/etc/ssl/certs/ca-certificates.crt /etc/pki/tls/cert.pem "
                          "/etc/pki/tls/cacert.pem /etc/pki/tls/certs/ca-* /etc/pki/ca-trust/*")) {
        host_refuse(host, journal_text(host->journal,
                                       "there is no %s\nuse --tls, and name the path with "
                                       "--ca-file, --cert-file or --key-file",
                                       path));
    }
}

/* These hide the read-only files that the platform gives to all programs, so that a script can
 * renew them. */
static void add_usual_files(struct host *host, const struct tls_files *texts)
{
    files_add(host, TLS_DIRECTORY, INSTALLED_DIRECTORY, NULL);
    const size_t first = host->files.list.count;
    add_file(host, first, TLS_DIRECTORY "/ca.pem", texts->authorities);
    add_file(host, first, TLS_DIRECTORY "/cert.pem", texts->certificate);
    add_file(host, first, TLS_DIRECTORY "/key.pem", texts->key);
    add_file(host, first, TLS_DIRECTORY "/ca-key.pem",
             cluster_tls_ca_key(&host->hosts->timeline->cluster));
}

void certificates_install(struct host *host)
{
    const struct hosts_spec *spec = &host->hosts->spec;
    const struct cluster *cluster = &host->hosts->timeline->cluster;
    const struct tls_files texts = cluster_tls_texts(cluster, host->member);
    if (texts.key != NULL && !cluster_tls_may_change(cluster)) {
        add_usual_files(host, &texts);
    }
    const size_t first = host->files.list.count;
    add_files(host, first, &spec->cert_files, texts.certificate);
    add_files(host, first, &spec->ca_files, texts.authorities);
    add_files(host, first, &spec->key_files, texts.key);
    add_files(host, first, &spec->ca_key_files, cluster_tls_ca_key(cluster));
    host->files.missed = on_missed;
}

const char *certificates_setting(const struct host *host, const struct flag *var)
{
    const struct hosts_spec *spec = &host->hosts->spec;
    const struct {
        const char *names;
        const struct text_list *paths;
    } kinds[] = {{"ETCD_TRUSTED_CA_FILE ETCD_PEER_TRUSTED_CA_FILE", &spec->ca_files},
                 {"ETCD_CERT_FILE ETCD_PEER_CERT_FILE", &spec->cert_files},
                 {"ETCD_KEY_FILE ETCD_PEER_KEY_FILE", &spec->key_files}};
    for (size_t k = 0; k < COUNT(kinds); k++) {
        for (size_t i = 0; i < kinds[k].paths->count; i++) {
            if (word_is_in(var->name, kinds[k].names) && *kinds[k].paths->items[i] == '/') {
                return kinds[k].paths->items[i];
            }
        }
    }
    return var->value;
}
