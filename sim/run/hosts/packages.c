/* The package manager. The real apt and dpkg run on a database that has etcd's packages, those of
 * the imitated programs, and those of the real machine, whose software the machines see. There is
 * no repository. */
#include <stdio.h>
#include <unistd.h>

#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "fault/lacks.h"
#include "target/target.h"
#include "unit.h"

#define DATABASE         "/var/lib/dpkg"
#define REAL_PROGRAMS    "/usr/libexec/packages"
#define STATUS_BYTES_MAX (32 << 20)
#define APT_FAILED       100
#define ETCD_PACKAGES    "etcd etcd-server etcd-client"
#define INSTALLED        "Status: install ok installed\n"
/* Without the fields for dependencies, no package is broken. */
#define KEPT_FIELDS                                                                           \
    "Package Essential Priority Section Maintainer Architecture Multi-Arch Version Provides " \
    "Description"

/* Each has this version unless the real machine has the package. */
static const char *const imitated[][2] = {
    {"iputils-ping", "3:20221126-1"}, {"openssh-client", "1:9.2p1-2"},
    {"openssh-server", "1:9.2p1-2"},  {"sshpass", "1.09-1"},
    {"sudo", "1.9.13p3-1"},           {"systemd", "252-1"}};

void packages_install(struct host *host)
{
    static const char *const directories[] = {DATABASE,
                                              "/var/lib/apt",
                                              "/var/cache/apt",
                                              "/etc/apt",
                                              "/etc/dpkg",
                                              DATABASE "/info",
                                              DATABASE "/updates",
                                              DATABASE "/triggers",
                                              "/var/lib/apt/lists/partial",
                                              "/var/cache/apt/archives/partial",
                                              "/var/log/apt",
                                              "/etc/apt/sources.list.d",
                                              "/etc/apt/preferences.d"};
    static const char *const programs[] = {"apt", "apt-get", "apt-mark", "dpkg"};
    for (size_t i = 0; i < COUNT(directories); i++) {
        files_add(host, directories[i], INSTALLED_DIRECTORY, NULL);
    }
    for (size_t i = 0; i < COUNT(programs); i++) {
        files_add(host, text_printf(host->journal->mem, REAL_PROGRAMS "/%s", programs[i]),
                  INSTALLED_BINARY, text_printf(host->journal->mem, "/usr/bin/%s", programs[i]));
    }
    files_add(host, DATABASE "/info/format", INSTALLED_TEXT, "1\n");
    files_add(host, DATABASE "/triggers/Unincorp", INSTALLED_TEXT, "");
    /* With this record, an upgrade leaves a disabled unit disabled. */
    files_add(host, "/var/lib/systemd/deb-systemd-helper-enabled/etcd.service.dsh-also",
              INSTALLED_TEXT, "/etc/systemd/system/multi-user.target.wants/etcd.service\n");
    files_add(host, "/etc/apt/sources.list", INSTALLED_TEXT, "");
    files_add(host, "/etc/apt/apt.conf.d/00machine", INSTALLED_TEXT,
              "Dir::Cache::pkgcache \"\";\nDir::Cache::srcpkgcache \"\";\nAPT::Sandbox::User "
              "\"root\";\nDpkg::Use-Pty \"false\";\n");
}

/* The database ----------------------------------------------------------------------------------*/

/* Removes the record of one package from *rest, and returns it. */
static struct slice next_record(struct slice *rest)
{
    const ptrdiff_t end = text_find(*rest, "\n\n");
    const struct slice record = slice_of(rest->ptr, end >= 0 ? (size_t)end + 1 : rest->len);
    *rest = slice_from(*rest, record.len + 1);
    return record;
}

static const char *field_of(struct journal *journal, struct slice record, const char *name)
{
    while (record.len > 0) {
        struct slice value = slice_cut(&record, '\n');
        if (slice_eq_str(slice_cut(&value, ':'), name)) {
            return journal_shared(journal, text_trim(value));
        }
    }
    return "";
}

static void read_real_status(struct buf *out)
{
    FILE *file = fopen(DATABASE "/status", "re");
    if (file == NULL) {
        return;
    }
    for (size_t got = BUFSIZ; got == BUFSIZ && out->len < STATUS_BYTES_MAX; out->len += got) {
        got = fread(buf_reserve(out, BUFSIZ), 1, BUFSIZ, file);
    }
    (void)fclose(file);
}

static void add_record(struct buf *out, const char *name, const char *version)
{
    /* With the checksums of Debian 12's files, an upgrade keeps the settings without a question. */
    static const char settings[] = "Conffiles:\n"
                                   " /etc/default/etcd b7921986da4a49739814359cc296d2fb\n"
                                   " /etc/init.d/etcd 5b39b3bf0aeaf8f4b96f15a104339ffb\n";
    buf_printf(out, "Package: %s\nVersion: %s\nDescription: %s\n", name, version, name);
    buf_add_str(out, strcmp(name, "etcd-server") == 0 ? settings : "");
    buf_add_str(out, "Section: net\nMaintainer: Debian\nArchitecture: all\n" INSTALLED "\n");
}

static void copy_record(struct journal *journal, struct slice record, struct buf *out)
{
    while (record.len > 0) {
        const struct slice line = slice_cut(&record, '\n');
        struct slice rest = line;
        if (!slice_starts_with(line, " ") &&
            word_is_in(journal_shared(journal, slice_cut(&rest, ':')), KEPT_FIELDS)) {
            buf_add_slice(out, line);
            buf_add_u8(out, '\n');
        }
    }
    buf_add_str(out, INSTALLED "\n");
}

/* etcd's packages have the version of --on, with Debian's revision if the real machine has that. */
static const char *status_text(struct journal *journal)
{
    const char *title = journal->options.target->version;
    const char *upstream = title + strcspn(title, "0123456789");
    const char *version = text_printf(journal->mem, "%s-1", upstream);
    struct buf real = {.mem = journal->mem};
    struct buf out = {.mem = journal->mem};
    struct words names = {0};
    read_real_status(&real);
    for (struct slice rest = buf_slice(&real); rest.len > 0;) {
        const struct slice record = next_record(&rest);
        const char *name = field_of(journal, record, "Package");
        const char *state = field_of(journal, record, "Status");
        if (word_is_in(name, ETCD_PACKAGES)) {
            const char *own = field_of(journal, record, "Version");
            version = word_is_in(own, text_printf(journal->mem, "%s-*", upstream)) ? own : version;
        } else if (text_ends_with(state, " installed") || text_ends_with(state, " unpacked")) {
            copy_record(journal, record, &out);
            words_add(journal->mem, &names, name);
        }
    }
    for (size_t i = 0; i < COUNT(imitated); i++) {
        if (!words_have(&names, imitated[i][0])) {
            add_record(&out, imitated[i][0], imitated[i][1]);
        }
    }
    for (struct slice rest = slice_str(ETCD_PACKAGES); rest.len > 0;) {
        add_record(&out, journal_shared(journal, slice_cut(&rest, ' ')), version);
    }
    buf_fini(&real);
    return buf_cstr(&out);
}

static void install_status(struct host *host)
{
    struct hosts *hosts = host->hosts;
    if (!host->has_package_database) {
        host->has_package_database = true;
        hosts->package_status =
            hosts->package_status != NULL ? hosts->package_status : status_text(host->journal);
        files_add(host, DATABASE "/status", INSTALLED_TEXT, hosts->package_status);
    }
}

/* Installs the list of a package's files. */
static void install_list(struct host *host, const char *path)
{
    const char *name = path_last_name(path);
    ARRAY_EACH (file, host->files.list) {
        if (strcmp(file->path, path) == 0) {
            return;
        }
    }
    path = journal_shared(host->journal, slice_str(path));
    if (strcmp(name, "etcd-server.list") == 0) {
        files_add(host, path, INSTALLED_TEXT,
                  "/etc/default/etcd\n/etc/init.d/etcd\n/usr/bin/etcd\n");
    } else if (strcmp(name, "etcd-client.list") == 0) {
        files_add(host, path, INSTALLED_TEXT, "/usr/bin/etcdctl\n");
    } else if (access(path, R_OK) == 0) {
        files_add(host, path, INSTALLED_BINARY, path)->permissions = 0644;
    } else {
        files_add(host, path, INSTALLED_TEXT, "");
    }
}

void packages_note_access(struct host *host, struct file_access *access)
{
    if (!path_is_in(access->path, DATABASE)) {
        return;
    }
    install_status(host);
    access->used_real_path = DATABASE "/status";
    if (access->kind == ACCESS_READ && text_ends_with(access->path, ".list")) {
        install_list(host, access->path);
    }
    host->is_package_wanted |=
        access->kind == ACCESS_RENAME && text_ends_with(access->path, "/etcd-server.list");
}

/* The programs ----------------------------------------------------------------------------------*/

/* True if the machine has what NAME[:ARCHITECTURE][=VERSION] asks for. */
static bool is_installed(struct program *p, const char *wanted)
{
    struct journal *journal = p->host->journal;
    const char *name = journal_shared(journal, slice_of(wanted, strcspn(wanted, ":=")));
    const char *version = strchr(wanted, '=') != NULL ? strchr(wanted, '=') + 1 : "*";
    struct buf status = {.mem = journal->mem};
    bool is_found = false;
    install_status(p->host);
    if (agent_read_file(p->agent, DATABASE "/status", &status) != 0) {
        buf_add_str(&status, p->host->hosts->package_status);
    }
    for (struct slice rest = buf_slice(&status); rest.len > 0 && !is_found;) {
        const struct slice record = next_record(&rest);
        is_found = strcmp(field_of(journal, record, "Package"), name) == 0 &&
                   word_is_in(field_of(journal, record, "Version"), version);
    }
    buf_fini(&status);
    return is_found;
}

/* Returns false if the real machine lacks the program, or an image hides its libraries. */
static bool exec_real(struct program *p)
{
    const char *path = text_printf(p->host->journal->mem, REAL_PROGRAMS "/%s", p->name);
    const bool has_image =
        p->host->member == NULL && p->host->journal->options.apps.image_count > 0;
    if (has_image || files_find_program(p->host, p->agent, path, NULL) == NULL) {
        return false;
    }
    if (!p->has_ended) {
        agent_exec(p->agent, path, &p->agent->command);
    }
    return true;
}

/* Returns true if the machine has all packages. If apt failed to get another etcd, the script might
 * go on with the old one, so that is refused at once. */
static bool check_packages(struct program *p, const char *const *packages, bool needs_archive)
{
    struct journal *journal = p->host->journal;
    bool has_all = true;
    for (; *packages != NULL; packages++) {
        const char *name = journal_shared(journal, slice_of(*packages, strcspn(*packages, ":=/")));
        if (!needs_archive && is_installed(p, *packages)) {
            continue;
        }
        has_all = false;
        if (word_is_in(name, ETCD_PACKAGES)) {
            program_refuse(p, "the download of %s" LACK_PACKAGE_ADVICE, *packages);
        } else if (!text_ends_with(*packages, ".deb")) {
            machine_note_lack(
                p->host->machine,
                text_printf(journal->mem,
                            "Quorate does not support the download of %s" LACK_PACKAGE_ADVICE,
                            *packages));
        }
    }
    return has_all;
}

/* Returns true if the server's package is among them. Its files are not unpacked again, so it
 * refuses if a script has changed the binaries. */
static bool check_reinstalled(struct program *p, const char *const *packages)
{
    bool has_server = false;
    for (; *packages != NULL; packages++) {
        const bool is_server = word_is_in(*packages, "etcd-server etcd-server=* etcd-server:*");
        const char *path = is_server ? ETCD_PATH : "/usr/bin/etcdctl";
        has_server |= is_server;
        if ((is_server || word_is_in(*packages, "etcd-client etcd-client=* etcd-client:*")) &&
            (machine_disk_inode(p->host->machine, path + 1) != 0 ||
             agent_find_file(p->agent, path, true, NULL) < 0)) {
            program_refuse(p, "the download of %s to restore %s" LACK_PACKAGE_ADVICE, *packages,
                           path);
        }
    }
    return has_server;
}

/* Does what the package's postinst does, which includes a restart. */
static void reinstall_server(struct program *p, const char *const *packages)
{
    struct mem *mem = p->host->mem;
    struct buf script = {.mem = mem};
    buf_add_str(&script, "apt-get install -y");
    for (; *packages != NULL; packages++) {
        buf_printf(&script, " %s", word_quoted(mem, *packages));
    }
    buf_printf(&script,
               " || exit\nmkdir -p " ETCD_HOME "; chmod 700 " ETCD_HOME
               "; systemctl daemon-reload; u=%s\n"
               "systemctl -q is-enabled $u || systemctl -q is-active $u || exit 0\n"
               "[ ! -x /usr/sbin/policy-rc.d ] || /usr/sbin/policy-rc.d $u restart || exit 0\n"
               "systemctl restart $u || true",
               word_quoted(mem, p->host->hosts->spec.unit));
    program_exec_script(p, buf_cstr(&script));
    buf_fini(&script);
}

void run_apt(struct program *p)
{
    struct words words = {0};
    bool needs_archive = false;
    bool reinstalls = false;
    bool is_dry = false;
    while (program_next_permuted(p, "-o --option -t --target-release -c", &words)) {
        needs_archive |= option_is(p, "--only-upgrade -t --target-release");
        reinstalls |= option_is(p, "--reinstall");
        is_dry |= option_is(p, "-s --simulate --dry-run --just-print --no-act -d --download-only");
    }
    const char *verb = words.count > 0 ? words.items[0] : "";
    bool changes_nothing = strcmp(verb, "update") == 0;
    if (word_is_in(verb, "upgrade dist-upgrade full-upgrade source build-dep")) {
        program_refuse(p, "the downloads of `%s`" LACK_PACKAGE_ADVICE, verb);
    } else if (word_is_in(verb, "install reinstall download")) {
        changes_nothing = check_packages(p, words.items + 1, needs_archive || *verb == 'd');
        if ((reinstalls || *verb == 'r') && !is_dry && check_reinstalled(p, words.items + 1) &&
            p->host->member != NULL && !p->has_ended) {
            reinstall_server(p, words.items + 1);
            return;
        }
    }
    /* For an installed package, Ansible runs only `apt-mark manual`. */
    for (size_t i = 1; i < words.count && word_is_in(verb, "install manual"); i++) {
        if (word_is_in(words.items[i], "etcd etcd=* etcd-server*")) {
            units_note_package(p->host);
        }
    }
    if (exec_real(p)) {
        return;
    }
    if (!changes_nothing) {
        program_refuse(p, "this use of %s, because your machine lacks that program", p->name);
    } else if (p->agent->command.user != 0) {
        program_fail(p, APT_FAILED, "E: Unable to acquire the dpkg frontend lock, are you root?");
    } else {
        agent_exit(p->agent, 0);
    }
}

/* The database lacks the scripts with which a package stops its service and deletes its data. */
void run_dpkg(struct program *p)
{
    bool removes = false;
    for (const char *const *arg = p->args; *arg != NULL; arg++) {
        removes |= word_is_in(*arg, "-r --remove -P --purge");
        if (removes && **arg != '-' && is_installed(p, *arg)) {
            program_refuse(p, "the removal of the package %s", *arg);
        }
    }
    if (!exec_real(p)) {
        program_fail(p, 127, "dpkg: command not found");
    }
}
