/* Compares the files that the applications of a stored run have used with those of its repetition.
 * Both lists have a line CHECKSUM NAME for each file. A name that ends in a slash stands for the
 * list of a folder, for PATH, or for the entries of all lists. */
#include "replay/saved_run.h"

#define NAMED_MAX 10

/* Returns an empty checksum if the list lacks the file. */
static struct slice checksum_in(struct slice list, struct slice name)
{
    while (list.len > 0) {
        struct slice line = slice_cut(&list, '\n');
        struct slice checksum = slice_cut(&line, ' ');
        if (slice_eq(line, name)) {
            return checksum;
        }
    }
    return slice_str("");
}

static void add_name(struct slice name, const char *how, size_t *count, struct buf *out)
{
    if (++*count <= NAMED_MAX) {
        buf_printf(out, "%s  %.*s: %s", out->len > 0 ? "\n" : "", (int)name.len,
                   (const char *)name.ptr, how);
    } else if (*count == NAMED_MAX + 1) {
        buf_add_str(out, "\n  and more");
    }
}

static bool is_folder(struct slice name)
{
    return name.len > 0 && name.ptr[name.len - 1] == '/';
}

/* Folders differ often, and rarely change a run. */
static const char *changed_folders(struct slice then, struct slice now, struct mem *mem)
{
    struct buf out = {.mem = mem};
    size_t count = 0;
    while (then.len > 0) {
        struct slice name = slice_cut(&then, '\n');
        struct slice own = slice_cut(&name, ' ');
        struct slice other = is_folder(name) ? checksum_in(now, name) : own;
        if (other.len == 0 || slice_eq(own, other) || slice_eq_str(name, "LISTED/")) {
            continue;
        }
        if (slice_eq_str(name, "PATH/")) {
            add_name(slice_str("PATH"),
                     "it selects a different virtual environment or shim directory", &count, &out);
        } else {
            add_name(name, "files were added to or removed from this directory", &count, &out);
        }
    }
    return count > 0 ? buf_cstr(&out) : NULL;
}

/* Names the files of `list` that `other` has with another checksum, or else those that it lacks. */
static void add_differing(struct slice list, struct slice other, bool lacking, const char *how,
                          size_t *count, struct buf *out)
{
    while (list.len > 0) {
        struct slice name = slice_cut(&list, '\n');
        struct slice own = slice_cut(&name, ' ');
        struct slice others = checksum_in(other, name);
        if (!is_folder(name) &&
            (lacking ? others.len == 0 : others.len > 0 && !slice_eq(own, others))) {
            add_name(name, how, count, out);
        }
    }
}

void saved_run_compare_files(struct saved_run *kept, const struct run *run, bool is_whole,
                             struct mem *mem)
{
    struct buf now = {.mem = mem};
    struct buf changed = {.mem = mem};
    size_t count = 0;
    run_checksums(run, &now);
    struct slice then = slice_str(kept->files);
    kept->lacks_files = then.len == 0 && now.len > 0;
    if (then.len == 0) {
        /* A summary that passed or was pruned has only the files that its commands name. */
        if (kept->run.inputs.apps.files == NULL || kept->apps.files == NULL) {
            return;
        }
        then = slice_str(kept->run.inputs.apps.files);
        buf_clear(&now);
        buf_add_str(&now, kept->apps.files);
        is_whole = false;
    }
    buf_add_str(&changed, kept->run.changed_libraries != NULL ? kept->run.changed_libraries : "");
    add_differing(then, buf_slice(&now), false, "its content has changed", &count, &changed);
    /* After a changed file, others may be used or left out only as a consequence. */
    if (count == 0 && is_whole) {
        add_differing(then, buf_slice(&now), true, "used then, but not now", &count, &changed);
        add_differing(buf_slice(&now), then, true, "used now, but not then", &count, &changed);
    }
    kept->has_other_files |= count > 0;
    kept->changed_folders = changed_folders(then, buf_slice(&now), mem);
    kept->run.changed_libraries = changed.len > 0 ? buf_cstr(&changed) : NULL;
}
