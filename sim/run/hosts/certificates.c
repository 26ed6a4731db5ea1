/* Puts the files of TLS at the paths that the user's machines have them at. */
#include "base/macros.h"
#include "base/text.h"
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
                file->text = text_printf(host->journal->mem, "%s%s", file->text, text);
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
            add_file(host, first,
                     text_printf(host->journal->mem, INSTALLED_WORKING_DIR "/%s", path), text);
        }
    }
}

/* These hide the read-only files that the platform gives to all programs. */
void certificates_install_usual(struct host *host, const struct member *m)
{
    const struct cluster *cluster = &host->hosts->timeline->cluster;
    const struct tls_files texts = cluster_tls_texts(cluster, m);
    if (texts.key == NULL || cluster_tls_may_change(cluster)) {
        return;
    }
    const char *const files[][2] = {{TLS_DIRECTORY "/ca.pem", texts.authorities},
                                    {TLS_DIRECTORY "/cert.pem", texts.certificate},
                                    {TLS_DIRECTORY "/key.pem", texts.key},
                                    {TLS_DIRECTORY "/ca-key.pem", cluster_tls_ca_key(cluster)}};
    files_add(host, TLS_DIRECTORY, INSTALLED_DIRECTORY, NULL);
    for (size_t i = 0; i < COUNT(files); i++) {
        struct installed_file *file = files_add(host, files[i][0], INSTALLED_TEXT, files[i][1]);
        file->is_on_disk = m != NULL;
        file->owner = host->files.data_user;
    }
}

void certificates_install(struct host *host)
{
    const struct hosts_spec *spec = &host->hosts->spec;
    const struct cluster *cluster = &host->hosts->timeline->cluster;
    const struct tls_files texts = cluster_tls_texts(cluster, host->member);
    certificates_install_usual(host, host->member);
    const size_t first = host->files.list.count;
    add_files(host, first, &spec->cert_files, texts.certificate);
    add_files(host, first, &spec->ca_files, texts.authorities);
    add_files(host, first, &spec->key_files, texts.key);
    add_files(host, first, &spec->ca_key_files, cluster_tls_ca_key(cluster));
    host->files.missed = certificates_note_missing;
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
