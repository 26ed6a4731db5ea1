/* The directory of --files: where it is, and what an earlier export has left in it. */
#define _GNU_SOURCE
#include "export_dir.h"

#include <sys/stat.h>

#include "base/macros.h"
#include "runner/runner.h"

#define EXPORT_SECONDS_MAX 60

/* An export without a manifest. Its members have notes, which were written right after the files of
 * its instances. */
struct unlisted {
    struct outdir *dir;
    struct mem *mem;
    time_t noted_at; /* 0: there is no note */
};

/* Removes the suffix, and returns whether the name had it. */
static bool cut_suffix(struct slice *name, const char *suffix)
{
    const size_t len = strlen(suffix);
    const bool has = name->len > len && slice_eq_str(slice_from(*name, name->len - len), suffix);
    name->len -= has ? len : 0;
    return has;
}

static void adopt_member(struct unlisted *u, const char *note)
{
    struct slice name = slice_str(note);
    struct stat status;
    if (*note != '.' && cut_suffix(&name, EXPORT_NOTE) &&
        outdir_adopt_format(u->dir, note, OUTFILE_EXPORT_NOTE) &&
        stat(outdir_path(u->dir, note), &status) == 0) {
        outdir_adopt(u->dir, mem_strdup(u->mem, note, name.len), OUTDIR_TREE);
        u->noted_at = MAX(u->noted_at, status.st_mtime);
    }
}

static void adopt_files(const struct unlisted *u, const char *name, enum outdir_ownership ownership)
{
    struct stat status;
    if (lstat(outdir_path(u->dir, name), &status) != 0) {
        return;
    }
    if (S_ISDIR(status.st_mode)) {
        for (const char *const *child = outdir_list(u->dir, name); *child != NULL; child++) {
            struct buf path = {.mem = u->mem};
            buf_printf(&path, "%s/%s", name, *child);
            adopt_files(u, buf_cstr(&path), ownership);
            buf_fini(&path);
        }
    } else if (status.st_mtime <= u->noted_at &&
               status.st_mtime >= u->noted_at - EXPORT_SECONDS_MAX) {
        outdir_adopt(u->dir, name, ownership);
    }
}

static bool is_instance(const struct scenario *s, struct slice name)
{
    for (size_t i = 0; i < s->instance_count; i++) {
        if (slice_eq_str(name, s->instances[i].name)) {
            return true;
        }
    }
    return false;
}

/* A project may have its own `app` and history.json, so nothing is removed under these names. */
static void adopt_instance(const struct unlisted *u, const struct scenario *s, const char *entry)
{
    struct slice name = slice_str(entry);
    const bool has_suffix = cut_suffix(&name, ".cwd") || cut_suffix(&name, ".root");
    const bool is_command = slice_eq_str(name, COMMAND_NAME);
    if (is_instance(s, name) || (is_command && has_suffix)) {
        adopt_files(u, entry, OUTDIR_FILE);
    } else if (is_command || strcmp(entry, EXPORT_HISTORY) == 0) {
        adopt_files(u, entry, OUTDIR_REPLACEABLE);
    }
}

int export_dir_open(const struct scenario *s, const char *root, struct buf *why,
                    struct outdir **out)
{
    struct buf path = {.mem = why->mem};
    buf_add_str(&path, root);
    if (s->case_name != NULL) {
        buf_printf(&path, "/%s", s->case_name);
    }
    const int err = outdir_open(buf_cstr(&path), "files", why, out);
    if (err != 0 || outdir_has_manifest(*out)) {
        return err;
    }
    struct unlisted u = {.dir = *out, .mem = why->mem};
    const char *const *names = outdir_list(u.dir, ".");
    for (size_t i = 0; names[i] != NULL; i++) {
        adopt_member(&u, names[i]);
    }
    for (size_t i = 0; names[i] != NULL && u.noted_at != 0; i++) {
        adopt_instance(&u, s, names[i]);
    }
    return 0;
}

int run_check_files(const struct scenario *s, const struct target *target, const char *root,
                    struct buf *why)
{
    struct outdir *dir = NULL;
    if (root == NULL) {
        return 0;
    }
    const size_t members = target_can(target, HAS_VIRTUAL_TIME) ? s->listed_count : 0;
    buf_add_str(why, EXPORT_FAILED);
    int err = export_dir_open(s, root, why, &dir);
    for (size_t i = 0; i < members && err == 0; i++) {
        err = outdir_claim(dir, s->members[i].name);
    }
    outdir_close(dir);
    return err;
}
