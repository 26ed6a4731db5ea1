/* The paths that ProtectSystem, ReadWritePaths and their relatives leave to the processes of a unit
 * (systemd.exec(5)). */
#include <errno.h>

#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "unit.h"

#define PRIVATE_ROOTS "/run/systemd-private"

static const struct {
    const char *key;
    const char *values; /* NULL: the value has the paths */
    const char *paths;
    enum path_right right;
} settings[] = {{"ProtectSystem", "yes full", "/usr /boot", PATH_READ_ONLY},
                {"ProtectSystem", "full", "/etc", PATH_READ_ONLY},
                {"ProtectSystem", "strict", "/", PATH_READ_ONLY},
                {"ProtectSystem", "strict", "/dev /proc /sys /home /root /run/user", PATH_WRITABLE},
                {"ProtectHome", "read-only", "/home /root /run/user", PATH_READ_ONLY},
                {"ProtectHome", "yes tmpfs", "/home /root /run/user", PATH_HIDDEN},
                {"PrivateTmp", "yes", "/tmp /var/tmp", PATH_PRIVATE},
                {"PrivateTmp", "yes", PRIVATE_ROOTS, PATH_WRITABLE},
                {"ReadWritePaths", .right = PATH_WRITABLE},
                {"ReadWriteDirectories", .right = PATH_WRITABLE},
                {"ReadOnlyPaths", .right = PATH_READ_ONLY},
                {"ReadOnlyDirectories", .right = PATH_READ_ONLY},
                {"InaccessiblePaths", .right = PATH_HIDDEN},
                {"InaccessibleDirectories", .right = PATH_HIDDEN}};

/* Returns a path that has no `-` and does not exist, or NULL. */
static const char *add_rules(struct unit *u, struct words paths, enum path_right right,
                             bool are_given)
{
    ARRAY_EACH (word, paths) {
        const char *path = *word + strspn(*word, "-+");
        if (*path != '/') {
            continue;
        }
        if (!are_given || files_have(u->host, path, false)) {
            *ARRAY_PUSH(u->host->mem, u->sandbox) =
                (struct path_rule){files_resolve(u->host, path), right};
        } else if (**word != '-') {
            return path;
        }
    }
    return NULL;
}

const char *unit_sandbox_build(struct unit *u)
{
    struct mem *mem = u->host->mem;
    const char *missing = NULL;
    u->sandbox.count = 0;
    for (size_t i = 0; i < COUNT(settings) && missing == NULL; i++) {
        struct words paths = {0};
        if (settings[i].values == NULL) {
            paths = unit_setting_words(mem, &u->file, settings[i].key);
        } else if (unit_setting_is(&u->file, settings[i].key, settings[i].values)) {
            (void)words_add_split(mem, slice_str(settings[i].paths), &paths);
        }
        missing = add_rules(u, paths, settings[i].right, settings[i].values == NULL);
    }
    if (u->sandbox.count > 0) {
        (void)add_rules(u, unit_own_directories(u), PATH_WRITABLE, false);
    }
    return missing;
}

/* The innermost directory decides, but nothing shows within a hidden one. */
int unit_sandbox_check(const struct unit *u, const char *path, bool writes)
{
    struct path_rule found = {"", PATH_WRITABLE};
    ARRAY_EACH (rule, u->sandbox) {
        if (!path_is_in(path, rule->path)) {
            continue;
        }
        if (rule->right == PATH_HIDDEN) {
            return -EACCES;
        }
        const bool is_inner =
            found.right != PATH_PRIVATE && strlen(rule->path) >= strlen(found.path);
        found = is_inner ? *rule : found;
    }
    if (found.right != PATH_PRIVATE || strcmp(path, found.path) == 0) {
        return writes && found.right == PATH_READ_ONLY ? -EROFS : 0;
    }
    return -ENOENT;
}

void unit_sandbox_check_data(const struct unit *u, const struct file_access *access)
{
    if (access->kind == ACCESS_WRITE && path_is_in(access->path, PRIVATE_ROOTS) &&
        (text_ends_with(access->path, ".wal") || text_ends_with(access->path, "/snap/db"))) {
        host_refuse(
            u->host,
            text_printf(
                u->host->journal->mem,
                "%s has `PrivateTmp`, so systemd would delete etcd's data when the unit stops\n"
                "keep the data outside of /tmp and /var/tmp",
                u->name));
    }
}

const char *unit_private_root(const struct unit *u)
{
    struct journal *journal = u->host->journal;
    if (!unit_setting_is(&u->file, "PrivateTmp", "yes")) {
        return NULL;
    }
    return journal_shared(journal,
                          slice_str(text_printf(journal->mem, PRIVATE_ROOTS "/%s", u->name)));
}

struct sandbox unit_sandbox_for(const struct unit *u, uint32_t user)
{
    if (u == NULL || u->sandbox.count == 0) {
        return (struct sandbox){.user = user};
    }
    return (struct sandbox){.unit = u, .private_root = unit_private_root(u), .user = user};
}
