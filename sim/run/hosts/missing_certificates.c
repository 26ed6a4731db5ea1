/* The machines lack the certificates of the user's cluster, which is not the runbook's fault. So a
 * run is undecided if a program has looked for one, unless the runbook then makes it. */
#include "base/duration.h"
#include "base/each.h"
#include "base/text.h"
#include "impl.h"
#include "journal/runbook.h"

#define PATHS_MAX 64 /* further ones are not followed */
#define LOOK_NS   (10 * MS_NS)
/* TLS libraries try several paths for the system's CA bundle. */
#define SYSTEM_PATHS                                                                      \
    "/usr/* /etc/ssl/cert.pem /etc/ssl/ca-bundle.pem /etc/ssl/certs/ca-certificates.crt " \
    "/etc/pki/tls/cert.pem /etc/pki/tls/cacert.pem /etc/pki/tls/certs/ca-* /etc/pki/ca-trust/*"

struct missing_certificate {
    struct engine_event due;
    const struct host *host;
    const char *path;
};

/* A file that the runbook has given only to other servers is missing by its own mistake. */
static bool is_provided(const struct host *host, const char *path)
{
    bool exists = machine_disk_inode(host->machine, path + 1) != 0;
    ARRAY_EACH (other, host->hosts->members) {
        exists |= host->member != NULL && machine_disk_inode((*other)->machine, path + 1) != 0;
    }
    return exists;
}

static void on_due(struct engine_event *event)
{
    const struct missing_certificate *missing =
        container_of(event, struct missing_certificate, due);
    struct journal *journal = missing->host->journal;
    const struct runbook_record *record = journal->runbook;
    if (is_provided(missing->host, missing->path)) {
        return;
    }
    const bool has_exited =
        record->attempts.count > 0 &&
        record->attempts.items[record->attempts.count - 1].end == ATTEMPT_EXITED;
    if (!has_exited && journal->phase < RUN_SETTLING) {
        engine_set(journal->engine, event, journal_now(journal) + LOOK_NS);
        return;
    }
    host_refuse(missing->host, text_printf(journal->mem,
                                           "there is no %s\nuse --tls, and name the path with "
                                           "--ca-file, --cert-file, --key-file or --ca-key-file",
                                           missing->path));
}

static bool is_new_certificate(const struct host *host, const char *path)
{
    const char *suffix = strrchr(path, '.');
    return suffix != NULL && word_is_in(suffix, ".pem .crt .cert .key") &&
           !word_is_in(path, SYSTEM_PATHS) && host->known_certificates.count < PATHS_MAX &&
           !words_have(&host->known_certificates, path);
}

void certificates_note_read(struct host *host, const char *path)
{
    if (is_new_certificate(host, path) && machine_disk_inode(host->machine, path + 1) != 0) {
        words_add(host->mem, &host->known_certificates,
                  journal_shared(host->journal, slice_str(path)));
    }
}

void certificates_note_missing(const struct installed_files *files, const char *path)
{
    struct host *host =
        container_of((struct installed_files *)(uintptr_t)files, struct host, files);
    if (!is_new_certificate(host, path)) {
        return;
    }
    ARRAY_EACH (file, files->list) {
        if (strcmp(file->path, path) == 0) {
            return; /* the runbook has removed it */
        }
    }
    struct missing_certificate *missing = mem_alloc(host->mem, sizeof(*missing));
    *missing = (struct missing_certificate){.due = {.run = on_due, .kind = ENGINE_STEP},
                                            .host = host,
                                            .path = journal_shared(host->journal, slice_str(path))};
    words_add(host->mem, &host->known_certificates, missing->path);
    engine_set(host->journal->engine, &missing->due, journal_now(host->journal));
}
