/* Sees each use of a path on a machine before it happens. */
#include "base/text.h"
#include "unit.h"

#define MANIFESTS  "/etc/kubernetes/manifests"
#define SYSTEM_BUS "/run/dbus/system_bus_socket"

/* Without a kubelet, a script that edits or moves the manifest would pass and leave etcd untouched.
 * One that only looks for it may go on to use the unit. */
static void check_manifest(const struct host *host, const struct file_access *access)
{
    const bool is_of_etcd = strstr(access->path, "etcd") != NULL;
    const bool uses_content = access->kind != ACCESS_LOOK && access->kind != ACCESS_REMOVE;
    const bool moves_all = access->kind == ACCESS_RENAME && strcmp(access->path, MANIFESTS) == 0;
    const char *text =
        text_printf(host->journal->mem,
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
    const struct sandbox *sandbox = installed_sandbox(&host->files, access->sandbox);
    const struct unit *u = sandbox != NULL ? sandbox->unit : NULL;
    if (!access->is_by_member) {
        if (path_is_in(access->path, MANIFESTS)) {
            check_manifest(host, access);
        }
        if (strcmp(access->path, SYSTEM_BUS) == 0) {
            machine_note_lack(host->machine,
                              "the machines have no D-Bus, which tools such as timedatectl need");
        }
        packages_note_access(host, access);
    } else if (u != NULL) {
        unit_sandbox_check_data(u, access);
    }
    if (access->is_by_member && access->kind == ACCESS_READ) {
        certificates_note_read(host, access->path);
    }
    const bool writes = access->kind != ACCESS_LOOK && access->kind != ACCESS_READ;
    return u != NULL ? unit_sandbox_check(u, access->path, writes) : 0;
}

void file_checks_install(struct host *host)
{
    host->files.check = check;
    host->files.check_data = host;
    downloads_install(host);
}
