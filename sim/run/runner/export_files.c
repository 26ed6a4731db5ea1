/* Copies files to the real machine: the reports of the command after `--`, and with --files the
 * files of instances and the data directories of simulated members. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "export_dir.h"
#include "journal/rule_results.h"
#include "run.h"
#include "scenario/report_files.h"
#include "secrets/secrets.h"
#include "simulated/inspection.h"

struct copying {
    const char *folder;
    struct buf path; /* of the newest file */
};

/* Creates the folders of the path. If that fails, so does the creation of the file. */
static void make_folders(struct buf *path)
{
    for (size_t i = 1; i < path->len; i++) {
        if (path->ptr[i] == '/') {
            path->ptr[i] = '\0';
            (void)mkdir((const char *)path->ptr, 0777);
            path->ptr[i] = '/';
        }
    }
}

static int write_piece(void *data, const char *name, uint64_t offset, struct slice bytes)
{
    struct copying *c = data;
    if (offset > 0 && bytes.len > 0 && bytes.ptr[0] == 0 &&
        memcmp(bytes.ptr, bytes.ptr + 1, bytes.len - 1) == 0) {
        return 0; /* zeros stay a hole; the empty last piece sets the size */
    }
    buf_clear(&c->path);
    buf_printf(&c->path, "%s/%s", c->folder, name);
    if (offset == 0) {
        make_folders(&c->path);
    }
    const mode_t mode = secrets_at(0) != NULL ? 0600 : 0666; /* any file may have one */
    int fd = open(buf_cstr(&c->path), O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, mode);
    if (fd < 0) {
        return -errno;
    }
    int err = ftruncate(fd, (off_t)offset) == 0 ? 0 : -errno;
    while (err == 0 && bytes.len > 0) {
        ssize_t written = write(fd, bytes.ptr, bytes.len);
        err = written < 0 ? -errno : 0;
        bytes = slice_from(bytes, written < 0 ? 0 : (size_t)written);
    }
    return close(fd) != 0 ? -errno : err;
}

static int export_member(struct run *run, const struct member *m, const char *root,
                         struct copying *c)
{
    struct journal *journal = run->journal;
    const char *directory = text_printf(journal->mem, "%s/%s", root, m->spec->name);
    const char *note = text_printf(journal->mem, "%s" EXPORT_NOTE, m->spec->name);
    struct buf text = {.mem = run->mem};
    if (mkdir(directory, 0700) != 0) {
        return -errno;
    }
    buf_printf(&text, "data directory of %s in %s, seed %llu, at ", m->spec->name, run->s->name,
               (unsigned long long)journal->options.seed);
    format_time(journal, journal_now(journal), &text);
    buf_add_str(&text, "s\n");
    c->folder = root;
    int err = write_piece(c, note, 0, buf_slice(&text));
    c->folder = directory;
    return err != 0 ? err : simulated_read_tree(m->host, m->data, write_piece, c);
}

struct written_copying {
    const char *working_directory;
    const char *instance_folder;
    struct copying *copying;
};

/* Returns what follows a directory in a path that has no slash in front; NULL: it lies elsewhere.
 */
static const char *path_below(const char *path, const char *directory)
{
    const char *relative = directory + 1;
    size_t len = strlen(relative);
    return strncmp(path, relative, len) == 0 && path[len] == '/' ? path + len + 1 : NULL;
}

static int write_written_piece(void *data, const char *name, uint64_t offset, struct slice bytes)
{
    const struct written_copying *written = data;
    struct copying *c = written->copying;
    if (path_below(name, TASK_OWN_DIR) != NULL) {
        return 0;
    }
    const char *local = path_below(name, written->working_directory);
    char *path = text_printf(c->path.mem, "%s.%s/%s", written->instance_folder,
                             local != NULL ? "cwd" : "root", local != NULL ? local : name);
    int err = write_piece(c, path, offset, bytes);
    mem_free(c->path.mem, path);
    return err;
}

/* QUORATE_DIR goes to NAME, the user's working directory to NAME.cwd, and the rest to NAME.root. */
static int export_instance(struct run *run, size_t index, const char *root, struct copying *c)
{
    struct journal *journal = run->journal;
    struct machine *machine = instance_task(run->timeline, index)->machine;
    struct written_copying written = {simulated_working_directory(), journal->instances[index].name,
                                      c};
    c->folder = text_printf(journal->mem, "%s/%s", root, written.instance_folder);
    int err = machine_read_own_files(machine, write_piece, c);
    if (err != 0 || !journal_can(journal, HAS_VIRTUAL_TIME)) {
        return err;
    }
    c->folder = root;
    return simulated_read_tree(machine, "/", write_written_piece, &written);
}

static bool has_data_directory(const struct run *run, const struct member *m)
{
    return journal_can(run->journal, HAS_VIRTUAL_TIME) && m->node != NULL &&
           m->node->state != TASK_NEW;
}

static int export_all(struct run *run, const char *root, struct copying *c)
{
    struct journal *journal = run->journal;
    size_t members = journal_can(journal, HAS_VIRTUAL_TIME) ? journal->member_count : 0;
    struct buf calls = {.mem = run->mem};
    journal_write_app_calls(journal, &calls);
    int err = calls.len > 0 ? write_piece(c, EXPORT_HISTORY, 0, buf_slice(&calls)) : 0;
    buf_fini(&calls);
    for (size_t i = 0; i < journal->instance_count && err == 0; i++) {
        err = export_instance(run, i, root, c);
    }
    bool expects_files = journal->instance_count > 0 || members == 0;
    if (err == 0 && expects_files && c->path.len == 0 && journal->options.warn != NULL) {
        journal->options.warn(journal_can(journal, HAS_VIRTUAL_TIME)
                                  ? "--files: no application has written a file"
                                  : "--files: no application has a file in its QUORATE_DIR");
    }
    for (size_t i = 0; i < members && err == 0; i++) {
        const struct member *m = &run->timeline->members[i];
        if (has_data_directory(run, m)) {
            err = export_member(run, m, root, c);
        }
    }
    return err;
}

struct report_copying {
    const char *name; /* on the simulated disk */
    const char *path;
    struct copying copying;
};

static int write_report_piece(void *data, const char *name, uint64_t offset, struct slice bytes)
{
    struct report_copying *report = data;
    size_t len = strlen(report->name);
    if (strncmp(name, report->name, len) != 0 || (name[len] != '\0' && name[len] != '/')) {
        return 0;
    }
    struct buf path = {.mem = report->copying.path.mem};
    buf_printf(&path, "%s%s", report->path, name + len); /* the report may be a directory */
    int err = write_piece(&report->copying, buf_cstr(&path), offset, bytes);
    buf_fini(&path);
    return err;
}

static void fail_copy(struct journal *journal, const char *text)
{
    journal_add_row(journal, ROW_PLAIN, "files", text);
    rule_broken(journal, RULE_MACHINE_WORKS, (struct breach){.text = text});
}

void export_reports(struct run *run)
{
    struct journal *journal = run->journal;
    const char *const *words = journal->options.apps.beside;
    if (!journal->options.writes_reports || run->timeline->application == NULL ||
        !journal_can(journal, HAS_VIRTUAL_TIME)) {
        return;
    }
    struct machine *host = instance_task(run->timeline, run->s->instance_count)->machine;
    for (size_t i = 0; words[i] != NULL; i++) {
        const char *path = report_file_path(words, i);
        if (path == NULL) {
            continue;
        }
        struct report_copying report = {report_file_name(i, run->mem),
                                        path,
                                        {.folder = *path == '/' ? "" : ".", .path.mem = run->mem}};
        int err = machine_read_own_files(host, write_report_piece, &report);
        if (err != 0) {
            fail_copy(journal, text_printf(journal->mem, "cannot write the report %s: %s", path,
                                           strerror(-err)));
        } else if (report.copying.path.len > 0) {
            journal_add_row(journal, ROW_PLAIN, "files",
                            text_printf(journal->mem, "%s/%s is copied to %s", TASK_OWN_DIR,
                                        report.name, path));
        } else if (access(path, F_OK) == 0 && journal->options.warn != NULL) {
            journal->options.warn(text_printf(
                journal->mem, "the command wrote no report, so %s is still that of an earlier run",
                path));
        }
    }
}

/* A data directory is replaced with all that a server has added to it, because the WAL files of two
 * runs must not mix. */
static int export_into(struct run *run, struct outdir *dir, struct buf *why)
{
    for (size_t i = 0; i < run->journal->member_count; i++) {
        const struct member *m = &run->timeline->members[i];
        if (has_data_directory(run, m) && outdir_claim(dir, m->spec->name) != 0) {
            return ERR_EXISTS;
        }
    }
    struct copying c = {.folder = outdir_staging(dir), .path = {.mem = run->mem}};
    if (c.folder == NULL) {
        return ERR_IO;
    }
    const int err = export_all(run, c.folder, &c);
    if (err != 0) {
        buf_printf(why, "%s: %s", run->journal->options.files, strerror(-err));
        return ERR_IO;
    }
    return outdir_commit(dir);
}

bool export_files(struct run *run)
{
    struct journal *journal = run->journal;
    struct buf why = {.mem = run->mem};
    struct outdir *dir = NULL;
    if (journal->options.files == NULL) {
        return true;
    }
    int err = export_dir_open(journal->s, journal->options.files, &why, &dir);
    err = err == 0 ? export_into(run, dir, &why) : err;
    outdir_close(dir);
    if (err != 0) {
        fail_copy(journal, text_printf(journal->mem, EXPORT_FAILED "%s", buf_cstr(&why)));
    }
    return err == 0;
}
