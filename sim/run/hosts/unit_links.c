/* The names of units, and the links in /etc/systemd/system that enable, mask or rename one. */
#include <sys/stat.h>

#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "unit.h"

#define TYPES ".service .target .timer .socket .mount .automount .device .slice .scope .path .swap"
#define BOOT_TARGETS                                                                            \
    "default.target graphical.target multi-user.target basic.target sysinit.target "            \
    "network.target network-online.target network-pre.target local-fs.target remote-fs.target " \
    "nss-lookup.target nss-user-lookup.target time-set.target time-sync.target sockets.target " \
    "timers.target paths.target swap.target"
#define BOOT_SERVICES                                                                         \
    "systemd-journald.service systemd-networkd.service systemd-networkd-wait-online.service " \
    "networking.service dbus.service"

static const char *admin_path(struct host *host, const char *name)
{
    return text_printf(host->journal->mem, UNIT_ADMIN_DIRECTORY "/%s", name);
}

static void install_link(struct host *host, const char *link, const char *unit)
{
    files_add(host, admin_path(host, link), INSTALLED_LINK,
              text_printf(host->journal->mem, "/usr/lib/systemd/system/%s", unit));
}

void unit_links_install(struct host *host)
{
    const struct hosts_spec *spec = &host->hosts->spec;
    for (size_t i = 0; i <= spec->other_units.count; i++) {
        const char *unit = i < spec->other_units.count ? spec->other_units.items[i] : spec->unit;
        install_link(host, text_printf(host->journal->mem, "multi-user.target.wants/%s", unit),
                     unit);
    }
    if (strcmp(spec->unit, "etcd2.service") != 0) {
        install_link(host, "etcd2.service", spec->unit);
    }
}

/* Names -----------------------------------------------------------------------------------------*/

const char *unit_name_with_type(struct journal *journal, const char *name)
{
    const char *dot = strrchr(name, '.');
    return dot != NULL && word_is_in(dot, TYPES) ? name
                                                 : text_printf(journal->mem, "%s.service", name);
}

const char *unit_real_name(struct host *host, const char *name)
{
    name = unit_name_with_type(host->journal, name);
    const char *path = files_resolve(host, admin_path(host, name));
    for (const char *const *directory = unit_directories; *directory != NULL; directory++) {
        if (path_is_in(path, *directory) && text_ends_with(path, ".service")) {
            return path_last_name(path);
        }
    }
    return name;
}

bool unit_is_of_system(const char *name)
{
    return word_is_in(name, BOOT_TARGETS " " BOOT_SERVICES) ||
           word_is_in(strrchr(name, '.'), ".mount .device .slice");
}

/* States ----------------------------------------------------------------------------------------*/

static bool is_link(struct host *host, const char *name)
{
    const int mode = agent_find_file(host->init, admin_path(host, name), true, NULL);
    return mode > 0 && S_ISLNK((unsigned)mode);
}

static bool is_on_disk(struct host *host, const char *name)
{
    return machine_disk_inode(host->machine, admin_path(host, name) + 1) != 0;
}

bool unit_lacks_package_links(struct host *host, const char *name)
{
    const struct hosts_spec *spec = &host->hosts->spec;
    bool has_own_file = false;
    if (!spec->is_unconfigured || host->is_package_wanted || strcmp(name, spec->unit) != 0) {
        return false;
    }
    for (const char *const *directory = unit_directories; *directory != NULL; directory++) {
        has_own_file |= machine_disk_inode(host->machine, text_printf(host->journal->mem, "%s/%s",
                                                                      *directory + 1, name)) != 0;
    }
    return has_own_file;
}

/* Returns the links that enable the unit, relative to their directory. */
static struct words links_of(struct host *host, const char *name)
{
    struct words entries = {0};
    struct words links = {0};
    const bool needs_own = unit_lacks_package_links(host, name);
    files_list(host, UNIT_ADMIN_DIRECTORY, &entries);
    ARRAY_EACH (entry, entries) {
        if (text_ends_with(*entry, ".wants") || text_ends_with(*entry, ".requires")) {
            const char *link = text_printf(host->journal->mem, "%s/%s", *entry, name);
            if (is_link(host, link) && (!needs_own || is_on_disk(host, link))) {
                words_add(host->mem, &links, link);
            }
        } else if (strcmp(*entry, name) != 0 && (!needs_own || is_on_disk(host, *entry)) &&
                   is_link(host, *entry) && strcmp(unit_real_name(host, *entry), name) == 0) {
            words_add(host->mem, &links, *entry);
        }
    }
    return links;
}

/* Adds the units that pull this one in, by a link or by a key of their own. */
static void add_pullers(struct host *host, const char *name, struct words *pullers)
{
    static const char *const keys[] = {"Wants", "Requires", "BindsTo"};
    const struct words links = links_of(host, name);
    ARRAY_EACH (link, links) {
        const char *end = strstr(*link, ".wants/");
        end = end != NULL ? end : strstr(*link, ".requires/");
        if (end != NULL) {
            words_add(host->mem, pullers,
                      journal_shared(host->journal, slice_of(*link, (size_t)(end - *link))));
            if (word_is_in(pullers->items[pullers->count - 1], BOOT_TARGETS)) {
                return;
            }
        }
    }
    const struct words others = unit_files_list(host, "");
    ARRAY_EACH (other, others) {
        if (!text_ends_with(*other, ".target") && !text_ends_with(*other, ".service")) {
            continue;
        }
        struct unit_file file;
        unit_file_read(host, *other, &file);
        for (size_t i = 0; i < COUNT(keys); i++) {
            if (word_is_in(name, unit_setting(&file, keys[i], ""))) {
                words_add(host->mem, pullers, *other);
            }
        }
    }
}

bool unit_starts_at_boot(struct host *host, const char *name)
{
    struct words pullers = {0};
    struct words seen = {0};
    add_pullers(host, name, &pullers);
    for (size_t i = 0; i < pullers.count; i++) {
        const char *puller = pullers.items[i];
        if (word_is_in(puller, BOOT_TARGETS)) {
            return true;
        }
        if (!words_have(&seen, puller) && !word_is_in(unit_file_state(host, puller), "masked")) {
            words_add(host->mem, &seen, puller);
            add_pullers(host, puller, &pullers);
        }
    }
    return false;
}

/* Returns the links that [Install] asks for. */
static struct words wanted_links(struct host *host, const struct unit_file *file, const char *name)
{
    struct words links = unit_setting_words(host->mem, file, "Alias");
    const struct words wanting = unit_setting_words(host->mem, file, "WantedBy");
    const struct words requiring = unit_setting_words(host->mem, file, "RequiredBy");
    ARRAY_EACH (other, wanting) {
        words_add(host->mem, &links, text_printf(host->journal->mem, "%s.wants/%s", *other, name));
    }
    ARRAY_EACH (other, requiring) {
        words_add(host->mem, &links,
                  text_printf(host->journal->mem, "%s.requires/%s", *other, name));
    }
    return links;
}

const char *unit_file_state(struct host *host, const char *name)
{
    struct unit_file file;
    unit_file_read(host, name, &file);
    if (file.is_masked || file.path == NULL) {
        return file.is_masked ? "masked" : "";
    }
    if (strcmp(unit_real_name(host, name), name) != 0) {
        return "alias";
    }
    const struct words links = links_of(host, name);
    const struct words wanted = wanted_links(host, &file, name);
    ARRAY_EACH (link, links) {
        if (strchr(*link, '/') != NULL || words_have(&wanted, *link)) {
            return "enabled";
        }
    }
    if (is_link(host, name)) {
        return "linked";
    }
    if (links.count > 0 || (wanted.count == 0 && unit_setting(&file, "Also", NULL) != NULL)) {
        return "indirect";
    }
    return wanted.count > 0 ? "disabled" : "static";
}

/* Changes ---------------------------------------------------------------------------------------*/

static void add_link(struct host *host, const char *link, const char *target, struct buf *script)
{
    buf_printf(
        script,
        "l=%s; t=%s; [ -d \"${l%%/*}\" ] || mkdir -m 755 \"${l%%/*}\"; "
        "[ ! -L \"$l\" ] || rm \"$l\"; ln -sfn \"$t\" \"$l\"; say \"Created symlink $l → $t.\"\n",
        word_quoted(host->mem, admin_path(host, link)), word_quoted(host->mem, target));
}

static void add_removal(struct host *host, const char *link, struct buf *script)
{
    buf_printf(script, "l=%s; rm -f \"$l\"; say \"Removed \\\"$l\\\".\"\n",
               word_quoted(host->mem, admin_path(host, link)));
}

static void add_failure(struct host *host, const char *verb, const char *link, const char *why,
                        struct buf *script)
{
    buf_printf(script, "echo Failed to %s unit: File %s %s. >&2; exit 1\n", verb,
               word_quoted(host->mem, admin_path(host, link)), why);
}

/* `removed` has the links that the script has just removed. */
static void add_enabling(struct host *host, const struct unit_file *file, const char *name,
                         const struct words *removed, bool is_forced, struct buf *script)
{
    const struct words present = links_of(host, name);
    const struct words wanted = wanted_links(host, file, name);
    if (wanted.count == 0 && unit_setting(file, "Also", NULL) == NULL) {
        buf_add_str(script, "say The unit files have no installation config.\n");
    }
    ARRAY_EACH (link, wanted) {
        const bool is_own = words_have(&present, *link);
        if (strcmp(*link, name) == 0 || (is_own && !words_have(removed, *link))) {
            continue;
        }
        if (!is_own && is_on_disk(host, *link) &&
            files_have(host, admin_path(host, *link), false) &&
            !(is_forced && is_link(host, *link))) {
            add_failure(host, "enable", *link, "already exists", script);
        }
        add_link(host, *link, files_resolve(host, file->path), script);
    }
}

void unit_links_change(struct host *host, const char *verb, const char *name, bool is_forced,
                       struct buf *script)
{
    struct unit_file file;
    struct words removed = {0};
    const bool has_own_file = files_have(host, admin_path(host, name), true);
    unit_file_read(host, name, &file);
    if (file.is_masked) {
        if (strcmp(verb, "unmask") == 0 && has_own_file) {
            add_removal(host, name, script);
        } else if (word_is_in(verb, "enable reenable")) {
            add_failure(host, "enable", name, "is masked", script);
        }
        return;
    }
    if (strcmp(verb, "mask") == 0) {
        if (has_own_file && !(is_forced && is_link(host, name))) {
            add_failure(host, verb, name, "already exists", script);
        }
        add_link(host, name, "/dev/null", script);
    }
    if (word_is_in(verb, "disable reenable")) {
        removed = links_of(host, name);
    }
    if (strcmp(verb, "disable") == 0 && is_link(host, name)) {
        words_add(host->mem, &removed, name);
    }
    ARRAY_EACH (link, removed) {
        add_removal(host, *link, script);
    }
    if (word_is_in(verb, "enable reenable")) {
        host->is_package_wanted |=
            strcmp(name, host->hosts->spec.unit) == 0 && !unit_lacks_package_links(host, name);
        add_enabling(host, &file, name, &removed, is_forced, script);
    }
}
