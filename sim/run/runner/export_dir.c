/* The directory of --files: where it is, and what an earlier export has left in it. */
#define _GNU_SOURCE
#include "export_dir.h"

#include <sys/stat.h>

#include "base/macros.h"
#include "base/text.h"
#include "runner/runner.h"

#define EXPORT_SECONDS_MAX 60

/* An export without a manifest. Its members have notes, which were written right after the files of
 * its instances. Without simulated members, only directories such as worker.1 identify it. */
struct unlisted {
    struct outdir *dir;
    struct mem *mem;
    time_t noted_at; /* 0: there is no note */
};

/* The times of modification that count. */
struct period {
    int64_t from;
    int64_t to;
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

/* Returns the time of the newest file that was adopted; 0: there is none. */
static time_t adopt_files(const struct unlisted *u, const char *name, struct period written,
                          enum outdir_ownership ownership)
{
    struct stat status;
    time_t newest = 0;
    if (lstat(outdir_path(u->dir, name), &status) != 0) {
        return 0;
    }
    if (S_ISDIR(status.st_mode)) {
        for (const char *const *child = outdir_list(u->dir, name); *child != NULL; child++) {
            char *path = text_printf(u->mem, "%s/%s", name, *child);
            const time_t time = adopt_files(u, path, written, ownership);
            newest = MAX(newest, time);
            mem_free(u->mem, path);
        }
    } else if (status.st_mtime >= written.from && status.st_mtime <= written.to) {
        outdir_adopt(u->dir, name, ownership);
        newest = status.st_mtime;
    }
    return newest;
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

static bool is_name_of_export(const struct scenario *s, const char *entry)
{
    struct slice name = slice_str(entry);
    const bool has_suffix = cut_suffix(&name, ".cwd") || cut_suffix(&name, ".root");
    return slice_eq_str(name, COMMAND_NAME) ? has_suffix : is_instance(s, name);
}

/* Without a note nothing is removed, because the user may have added any of the files. */
static void adopt_instances(const struct unlisted *u, const struct scenario *s,
                            const char *const *names)
{
    const bool has_note = u->noted_at != 0;
    struct period written = {u->noted_at - EXPORT_SECONDS_MAX, has_note ? u->noted_at : INT64_MAX};
    time_t newest = u->noted_at;
    for (size_t i = 0; names[i] != NULL; i++) {
        if (is_name_of_export(s, names[i])) {
            const time_t time =
                adopt_files(u, names[i], written, has_note ? OUTDIR_FILE : OUTDIR_REPLACEABLE);
            newest = MAX(newest, time);
        }
    }
    if (newest == 0) {
        return;
    }
    /* A project may have its own files of these names, so they have to be as old as the export. */
    if (!has_note) {
        written = (struct period){newest - EXPORT_SECONDS_MAX, newest + EXPORT_SECONDS_MAX};
    }
    (void)adopt_files(u, COMMAND_NAME, written, OUTDIR_REPLACEABLE);
    (void)adopt_files(u, EXPORT_HISTORY, written, OUTDIR_REPLACEABLE);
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
    adopt_instances(&u, s, names);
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
