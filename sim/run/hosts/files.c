/* The files of the machines: etcd's binaries, and what Debian's package and its administrator would
 * have put on a server. */
#include <ctype.h>

#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "cluster/scripts.h"
#include "journal/runbook.h"
#include "target/target.h"
#include "unit.h"

#define OWN_VARIABLES                                                                          \
    "ETCD_NAME ETCD_DATA_DIR ETCD_LISTEN_* ETCD_ADVERTISE_* ETCD_INITIAL_ADVERTISE_PEER_URLS " \
    "ETCD_TRUSTED_CA_FILE ETCD_CERT_FILE ETCD_KEY_FILE ETCD_CLIENT_CERT_AUTH ETCD_PEER_*"
#define OTHER_UNIT_TEXT "[Service]\nExecStart=/bin/true\n\n[Install]\nWantedBy=multi-user.target\n"

struct installed_file *files_add(struct host *host, const char *path, enum installed_kind kind,
                                 const char *text)
{
    struct installed_file *file = ARRAY_PUSH(host->mem, host->files.list);
    *file = (struct installed_file){.path = path, .kind = kind, .text = text};
    return file;
}

static void add_in(struct host *host, const char *directory, const char *name,
                   enum installed_kind kind, const char *text)
{
    files_add(host, text_printf(host->journal->mem, "%s/%s", directory, name), kind, text);
}

void files_add_program(struct host *host, const char *name, enum installed_kind kind,
                       const char *real)
{
    const bool is_for_root = word_is_in(
        name,
        "service runuser sshd reboot shutdown poweroff halt telinit runlevel policy-rc.d iptables");
    add_in(host, "/path", name, kind, real);
    add_in(host, "/usr/local/bin", name, kind, real);
    add_in(host, is_for_root ? "/usr/sbin" : "/usr/bin", name, kind, real);
}

const char *files_login_shell(struct agent *agent)
{
    return agent_find_file(agent, BASH_PATH, false, NULL) > 0 ? BASH_PATH : "/bin/sh";
}

static const char *bin_dir_of(const struct host *host)
{
    const char *given = host->member != NULL ? host->hosts->spec.bin_dir : NULL;
    return given != NULL ? given : "/usr/bin";
}

/* A real machine has the binary only once, so an upgrade of that file counts for all its names. */
static void add_binary(struct host *host, const char *name, const char *real)
{
    const char *own = text_printf(host->journal->mem, "%s/%s", bin_dir_of(host), name);
    const size_t first = host->files.list.count;
    if (real == NULL) {
        return;
    }
    files_add_program(host, name, INSTALLED_BINARY, real);
    for (size_t i = first; i < host->files.list.count; i++) {
        host->files.list.items[i].follows = own;
    }
    files_add(host, own, INSTALLED_BINARY, real);
}

void files_note_binary(struct host *host, size_t member, const struct member_launch *launch)
{
    static const char *const usual[] = {"/usr/local/bin", "/usr/bin"};
    const char **unused = &host->journal->runbook->unused_binaries[member];
    *unused = NULL;
    for (size_t i = 0; i < COUNT(usual) && launch->other_binary == NULL; i++) {
        const char *path = text_printf(host->journal->mem, "%s/etcd", usual[i]);
        if (strcmp(usual[i], bin_dir_of(host)) != 0 && strcmp(path, launch->path) != 0 &&
            machine_disk_inode(host->machine, path + 1) != 0) {
            *unused = text_printf(host->journal->mem,
                                  "the runbook has written %s, but members ran the old %s; if your "
                                  "unit runs the former, use --bin-dir %s",
                                  path, launch->path, usual[i]);
        }
    }
}

void files_add_binaries(struct host *host)
{
    const struct target *target = host->journal->options.target;
    add_binary(host, "etcd", target->path);
    add_binary(host, "etcdctl", target_etcdctl(target, host->mem));
    if (target_api_minor(target) >= 5) {
        const char *tool = target_tool(target, TOOL_RESTORE, host->mem);
        const bool is_etcdutl = tool != NULL && strcmp(strrchr(tool, '/'), "/etcdutl") == 0;
        add_binary(host, "etcdutl", is_etcdutl ? tool : NULL);
    }
}

/* The settings of etcd --------------------------------------------------------------------------*/

/* Like most servers, a member also listens for clients on the loopback address. */
static struct flag_list settings_of(const struct host *host)
{
    const struct member *m = host->member;
    const bool has_tls =
        scenario_hides_plaintext(host->journal->s) && !host->hosts->spec.plaintext_loopback;
    struct flag_list vars = member_initial_variables(m);
    vars.items = mem_resize(host->mem, vars.items, (vars.count + 1) * sizeof(vars.items[0]));
    vars.items[vars.count++] =
        (struct flag){.name = "ETCD_DATA_DIR", .value = host->hosts->spec.data_dir};
    for (struct flag *var = vars.items; var < vars.items + vars.count; var++) {
        var->value = certificates_setting(host, var);
        if (strcmp(var->name, "ETCD_LISTEN_CLIENT_URLS") == 0 &&
            strstr(var->value, "//127.0.0.1:") == NULL &&
            strstr(var->value, "//0.0.0.0:") == NULL) {
            var->value = text_printf(host->journal->mem, "%s,%s://127.0.0.1:%d", var->value,
                                     has_tls ? "https" : "http", m->spec->client_port);
        }
    }
    return vars;
}

static void add_escaped(struct buf *out, const char *value)
{
    for (; *value != '\0'; value++) {
        buf_add_str(out, strchr("\"\\", *value) != NULL ? "\\" : "");
        buf_add_u8(out, (uint8_t)*value);
    }
}

/* Writes a line `before`NAME="VALUE" for each variable in the list of names. */
static const char *as_lines(struct host *host, const struct flag_list *vars, const char *names,
                            const char *before)
{
    struct buf text = {.mem = host->mem};
    for (const struct flag *var = vars->items; var < vars->items + vars->count; var++) {
        if (word_is_in(var->name, names)) {
            buf_printf(&text, "%s%s=\"", before, var->name);
            add_escaped(&text, var->value);
            buf_add_str(&text, "\"\n");
        }
    }
    return buf_cstr(&text);
}

static const char *as_yaml(struct host *host, const struct flag_list *vars, const char *names)
{
    struct words args = {0};
    words_add(host->mem, &args, "etcd");
    for (const struct flag *var = vars->items; var < vars->items + vars->count; var++) {
        if (!word_is_in(var->name, names)) {
            continue;
        }
        struct buf flag = {.mem = host->mem};
        buf_add_str(&flag, "--");
        for (const char *c = var->name + strlen("ETCD_"); *c != '\0'; c++) {
            buf_add_u8(&flag, (uint8_t)(*c == '_' ? '-' : tolower((unsigned char)*c)));
        }
        buf_printf(&flag, "=%s", var->value);
        words_add(host->mem, &args, buf_cstr(&flag));
    }
    return target_flags_as_file(args.items, host->mem);
}

static void add_settings(struct host *host)
{
    const struct hosts_spec *spec = &host->hosts->spec;
    const bool is_initial =
        (host->member->spec->listed || host->member->spec->learner) && !spec->is_unconfigured;
    const struct flag_list vars = settings_of(host);
    const bool in_variables = is_initial && spec->etcd_config == NULL;
    const char *lines =
        in_variables ? as_lines(host, &vars, "*", "") : "## etcd(1) daemon options\n";
    files_add(host, spec->env_file, INSTALLED_TEXT, lines)->is_on_disk = true;
    if (spec->etcd_config != NULL && (is_initial || spec->provisioned)) {
        const char *text = as_yaml(host, &vars, is_initial ? "*" : OWN_VARIABLES);
        files_add(host, spec->etcd_config, INSTALLED_TEXT, text)->is_on_disk = true;
    } else if (spec->provisioned) {
        files_add(host,
                  text_printf(host->journal->mem, "/etc/systemd/system/%s.d/host.conf", spec->unit),
                  INSTALLED_TEXT,
                  text_printf(host->journal->mem, "[Service]\n%s",
                              as_lines(host, &vars, OWN_VARIABLES, "Environment=")));
    }
}

static const char *unit_text(struct host *host)
{
    const struct hosts_spec *spec = &host->hosts->spec;
    const char *config =
        spec->etcd_config != NULL
            ? text_printf(host->journal->mem, " --config-file %s", spec->etcd_config)
            : "";
    return text_printf(host->journal->mem,
                       "[Unit]\n"
                       "Description=etcd - highly-available key value store\n"
                       "After=network.target\n"
                       "Wants=network-online.target\n"
                       "\n"
                       "[Service]\n"
                       "Environment=DAEMON_ARGS=\n"
                       "Environment=ETCD_NAME=%%H\n"
                       "Environment=ETCD_DATA_DIR=%s\n"
                       "EnvironmentFile=-%s\n"
                       "Type=notify\n"
                       "User=%s\n"
                       "PermissionsStartOnly=true\n"
                       "ExecStart=%s/etcd%s $DAEMON_ARGS\n"
                       "Restart=on-abnormal\n"
                       "LimitNOFILE=65536\n"
                       "\n"
                       "[Install]\n"
                       "WantedBy=multi-user.target\n"
                       "Alias=etcd2.service\n",
                       spec->data_dir, spec->env_file, spec->user, bin_dir_of(host), config);
}

/* Without this file, Ansible's facts have no addresses. As for netlink, the hardware address ends
 * with the IPv4 address. */
static void add_hardware_address(struct host *host)
{
    struct buf text = {.mem = host->mem};
    struct slice rest = slice_str(host->machine->address);
    buf_add_str(&text, "02:00");
    for (int i = 0; i < 4; i++) {
        uint64_t part = 0;
        const bool is_number = slice_to_u64(slice_cut(&rest, '.'), &part) == 0;
        buf_printf(&text, ":%02x", is_number ? (uint8_t)part : 0U);
    }
    buf_add_u8(&text, '\n');
    files_add(host, "/sys/class/net/eth0/address", INSTALLED_TEXT, buf_cstr(&text));
}

static void add_data_directory(struct host *host, const char *path)
{
    struct installed_file *directory = files_add(host, path, INSTALLED_DIRECTORY, NULL);
    directory->is_on_disk = true;
    directory->owner = host->files.data_user;
    directory->permissions = 0700;
}

static void add_server_files(struct host *host)
{
    /* Members see only the disk, and would hide these directories by creating them anew. */
    static const char *const on_disk[] = {"/var/log", "/var/backups"};
    static const char *const empty[] = {"/root", "/etc/systemd/system", "/etc/etcd",
                                        "/usr/lib/systemd", "/run/systemd/system"};
    for (size_t i = 0; i < COUNT(on_disk); i++) {
        files_add(host, on_disk[i], INSTALLED_DIRECTORY, NULL)->is_on_disk = true;
    }
    for (size_t i = 0; i < COUNT(empty); i++) {
        files_add(host, empty[i], INSTALLED_DIRECTORY, NULL);
    }
    files_add(host, "/run/lock", INSTALLED_DIRECTORY, NULL)->permissions = 01777;
    users_install(host);
    logins_install(host);
    unit_links_install(host);
    add_data_directory(host, ETCD_HOME);
    /* etcd's tool refuses to restore into a directory that exists. */
    host->files.restores_data = host->journal->s->data.given && host->member->spec->listed;
    if (!host->files.restores_data &&
        !slice_starts_with(slice_str(host->hosts->spec.data_dir), ETCD_HOME "/")) {
        add_data_directory(host, host->hosts->spec.data_dir);
    }
    files_add(host, "/etc/debian_version", INSTALLED_TEXT, "12.0\n");
    files_add(
        host, "/etc/os-release", INSTALLED_TEXT,
        "PRETTY_NAME=\"Debian GNU/Linux 12 (bookworm)\"\nNAME=\"Debian GNU/Linux\"\n"
        "VERSION_ID=\"12\"\nVERSION=\"12 (bookworm)\"\nVERSION_CODENAME=bookworm\nID=debian\n");
    files_add(host, "/etc/init.d/etcd", INSTALLED_AGENT, NULL);
    files_add(host, INIT_PATH, INSTALLED_AGENT, NULL);
    for (size_t i = 0; i < host->hosts->spec.other_units.count; i++) {
        add_in(host, "/usr/lib/systemd/system", host->hosts->spec.other_units.items[i],
               INSTALLED_TEXT, OTHER_UNIT_TEXT);
    }
    add_in(host, "/usr/lib/systemd/system", host->hosts->spec.unit, INSTALLED_TEXT,
           unit_text(host));
    add_settings(host);
}

void files_install_base(struct host *host)
{
    host->files.has_root_user = true;
    host->files.starts_as_init = host->member != NULL || host->files.is_container;
    add_hardware_address(host);
    files_add(host, "/etc/hostname", INSTALLED_TEXT,
              text_printf(host->journal->mem, "%s\n", host->machine->name));
}

void files_install(struct host *host)
{
    files_install_base(host);
    host->files.has_default_endpoints = host->member == NULL;
    programs_install(host);
    packages_install(host);
    file_checks_install(host);
    if (host->member != NULL) {
        add_server_files(host);
    }
    certificates_install(host);
    if (host->member != NULL ||
        app_commands_image(&host->journal->options.apps, slice_str("")) == NULL) {
        files_add_binaries(host);
    }
}
