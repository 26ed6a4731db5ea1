/* Finds out whether the user has changed a binary or an application since a run was stored. A
 * replay is then meant to show the new run. */
#define _DEFAULT_SOURCE
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/each.h"
#include "base/hash.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "target/target.h"

/* A missing file cannot give another run. A results file must not make Quorate open a device. */
static bool has_other_content(const char *path, struct slice checksum)
{
    struct stat about;
    uint64_t then = 0;
    if (path == NULL || stat(path, &about) != 0) {
        return false;
    }
    const size_t size = (size_t)about.st_size;
    const int fd = S_ISREG(about.st_mode) ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;
    const size_t mapped = MAX(size, 1); /* mmap refuses a length of 0 */
    void *bytes =
        fd >= 0 ? mmap(NULL, mapped, PROT_READ, MAP_PRIVATE | MAP_POPULATE, fd, 0) : MAP_FAILED;
    const bool is_same = bytes != MAP_FAILED && slice_hex_to_u64(checksum, &then) == 0 &&
                         hash64(bytes, size, 0) == then;
    if (bytes != MAP_FAILED) {
        (void)munmap(bytes, mapped);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return !is_same;
}

static int refuse_to_start(const char *, const char *const *, struct buf *, struct buf *)
{
    return TARGET_CANNOT_RUN;
}

/* Returns the binary that this value of --on means now, without starting it; NULL: none. */
static const char *server_path(const char *on, struct mem *mem)
{
    struct target target;
    struct buf why = {.mem = mem};
    [[maybe_unused]] const int err = target_find(on, refuse_to_start, &target, &why);
    return target.path;
}

/* The first of a server's checksums is that of its binary. */
static struct slice checksum_of_binary(struct slice checksums)
{
    struct slice first = slice_cut(&checksums, ',');
    (void)slice_cut(&first, '=');
    return first;
}

/* The files of a store's driver are among those of the applications. */
static bool has_other_server(const struct resultdb_run *run, struct mem *mem)
{
    const char *on = run->inputs.on;
    if (on == NULL || target_names_store(on)) {
        return false;
    }
    struct slice lines = slice_str(run->program_files);
    ARRAY_EACH (program, run->inputs.programs) {
        struct slice line = slice_cut(&lines, '\n');
        const char *path = strchr(*program, '=');
        (void)slice_cut(&line, '='); /* the name */
        (void)slice_cut(&line, '='); /* the version */
        if (path != NULL && has_other_content(path + 1, checksum_of_binary(line))) {
            return true;
        }
    }
    return has_other_content(server_path(on, mem), checksum_of_binary(slice_str(run->checksums)));
}

static bool has_other_file(const struct saved_run *kept, struct mem *mem)
{
    const char *files = kept->run.inputs.apps.files;
    struct buf backup = {.mem = mem};
    for (struct slice rest = slice_str(files != NULL ? files : ""); rest.len > 0;) {
        struct slice path = slice_cut(&rest, '\n');
        const struct slice checksum = slice_cut(&path, ' ');
        if (has_other_content(text_copy_slice(mem, path), checksum)) {
            return true;
        }
    }
    target_add_backup_checksum(kept->s, &backup);
    return strstr(kept->files, buf_cstr(&backup)) == NULL;
}

static const char *app_options(const struct app_commands *apps, const struct scenario *s,
                               struct mem *mem)
{
    struct buf text = {.mem = mem};
    const struct run_inputs inputs = run_inputs_of(NULL, apps, s, mem);
    run_inputs_write(&inputs, RUN_INPUTS_APPS, &text);
    return buf_cstr(&text);
}

static bool has_stored_app_options(const struct replay *r)
{
    return strcmp(app_options(&r->kept.apps, r->kept.s, r->mem),
                  app_options(&r->kept.run.inputs.apps, r->kept.s, r->mem)) == 0;
}

bool replay_inputs_seem_unchanged(const struct replay *r)
{
    struct buf options = {.mem = r->mem};
    run_inputs_write(&r->platforms.given, RUN_INPUTS_APPS, &options);
    /* Only the platform knows which files a command, an image or a chart means now. */
    return options.len == 0 && !has_other_file(&r->kept, r->mem) &&
           !has_other_server(&r->kept.run, r->mem);
}

bool replay_opened_inputs_are_unchanged(const struct replay *r)
{
    const char *then = r->kept.run.inputs.apps.files;
    const char *now = r->kept.apps.files;
    return r->kept.run.changed_libraries == NULL && has_stored_app_options(r) &&
           strcmp(then != NULL ? then : "", now != NULL ? now : "") == 0 &&
           !has_other_file(&r->kept, r->mem);
}
