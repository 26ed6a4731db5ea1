/* Sees each use of a path on a machine before it happens, and each attempt to download a file. */
#include "cluster/scripts.h"
#include "unit.h"

#define MANIFESTS "/etc/kubernetes/manifests"

/* Without a kubelet, a script that edits or moves the manifest would pass and leave etcd untouched.
 * One that only looks for it may go on to use the unit. */
static void check_manifest(const struct host *host, const struct file_access *access)
{
    const bool is_of_etcd = strstr(access->path, "etcd") != NULL;
    const bool uses_content = access->kind != ACCESS_LOOK && access->kind != ACCESS_REMOVE;
    const bool moves_all = access->kind == ACCESS_RENAME && strcmp(access->path, MANIFESTS) == 0;
    const char *text =
        journal_text(host->journal,
                     "Quorate does not support static pods, as in %s: the machines have no "
                     "kubelet, and etcd runs as a systemd unit or a plain process",
                     access->path);
    if ((is_of_etcd && uses_content) || moves_all || strchr(access->path, '*') != NULL) {
        host_refuse(host, text);
    } else {
        machine_note_lack(host->machine, text);
    }
}

static int check(void *data, struct file_access *access)
{
    struct host *host = data;
    const struct unit *u = access->is_by_member ? host->member_unit : NULL;
    if (!access->is_by_member) {
        if (path_is_in(access->path, MANIFESTS)) {
            check_manifest(host, access);
        }
        packages_note_access(host, access);
        if (access->sandbox > 0 && access->sandbox <= host->units.count) {
            u = host->units.items[access->sandbox - 1];
        }
    }
    const bool writes = access->kind != ACCESS_LOOK && access->kind != ACCESS_READ;
    return u != NULL ? unit_sandbox_check(u, access->path, writes) : 0;
}

/* A short name or another port is more likely a mistake about the cluster, for which the script is
 * to blame. */
static void on_missed_host(void *data, const char *name, uint16_t port)
{
    const struct host *host = data;
    const bool is_of_web = port == 0 || port == 80 || port == 443 || (port >= 8000 && port <= 9000);
    if (is_of_web && strchr(name, '.') != NULL && !word_is_in(name, "127.* 0.0.0.0") &&
        cluster_member_at(&host->hosts->timeline->cluster, name) == SIZE_MAX) {
        machine_note_lack(
            host->machine,
            journal_text(
                host->journal,
                "Quorate does not support downloads, and %s is no machine of the scenario\nput the "
                "file into your working directory, and use the URL file://" INSTALLED_WORKING_DIR
                "/FILE with curl or get_url, or copy it with scp",
                name));
    }
}

void file_checks_install(struct host *host)
{
    host->files.check = check;
    host->files.missed_host = on_missed_host;
    host->files.check_data = host;
}
