/* Gives a container the `sh` of an image that is not given. A copy of the right shell of this
 * machine is mounted at /bin/sh, so it also applies to the scripts that other scripts start. */
#define _GNU_SOURCE /* for memmem */
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "reading.h"

#define BUSYBOX "/bin/busybox"
#define BASH    "/bin/bash"
/* The `sh` of BusyBox has these, and Debian's dash does not. */
#define EXTENSIONS "[[ |source |pipefail|&>|function | == |echo -e|RANDOM|:0:|: -1}|//,/|/ash"

/* Returns a private copy of the file that lasts as long as the process, or an empty slice. */
static struct slice map_file(const char *path)
{
    struct stat status;
    void *bytes = MAP_FAILED;
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd >= 0 && fstat(fd, &status) == 0) {
        bytes = mmap(NULL, (size_t)status.st_size, PROT_READ | PROT_WRITE, MAP_PRIVATE, fd, 0);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return bytes != MAP_FAILED ? slice_of(bytes, (size_t)status.st_size) : (struct slice){0};
}

/* Debian's BusyBox runs its own applets whatever PATH has, and they lack options of an image's. No
 * setting turns that off, so this overwrites their names in its table, which is sorted and ends
 * with an empty name. The shells keep their places in that order. Returns false if they are not
 * found. */
static bool remove_applets(struct slice busybox)
{
    static const char first[] = "[\0[[";
    char *name = busybox.len > 0 ? memmem(busybox.ptr, busybox.len, first, sizeof(first)) : NULL;
    const char *end =
        name != NULL
            ? memmem(name, busybox.len - (size_t)(name - (const char *)busybox.ptr), "\0", 2)
            : NULL;
    size_t shells = 0;
    for (; end != NULL && name < end; name += strlen(name) + 1) {
        if (shells < 2 && words_include("ash sh", name)) {
            shells++;
        } else {
            memset(name, '/', strlen(name));
            *name = "/b~"[shells];
        }
    }
    return shells == 2;
}

/* Returns the binary, which all manifests share; empty: this machine has none. */
static struct slice shell_binary(bool is_busybox)
{
    static struct slice binaries[2];
    static bool is_read[2];
    if (!is_read[is_busybox]) {
        const struct slice file = map_file(is_busybox ? BUSYBOX : BASH);
        binaries[is_busybox] = !is_busybox || remove_applets(file) ? file : (struct slice){0};
        is_read[is_busybox] = true;
    }
    return binaries[is_busybox];
}

/* The name of the volume is no DNS label, so a chart has no such one. */
static size_t volume_index(struct reading *r, const char *name, struct slice binary)
{
    struct manifest *m = r->manifest;
    for (size_t i = 0; i < m->volumes.count; i++) {
        if (strcmp(m->volumes.items[i].name, name) == 0) {
            return i;
        }
    }
    struct manifest_volume volume = {.name = name, .kind = MANIFEST_FILES};
    *ARRAY_PUSH(r->mem, volume.files) =
        (struct manifest_file){.path = "sh", .bytes = binary, .mode = 0755};
    *ARRAY_PUSH(r->mem, m->volumes) = volume;
    return m->volumes.count - 1;
}

static void mount_shell(struct reading *r, struct manifest_container *c, size_t volume,
                        const char *path)
{
    if (mounts_find(c, path) == NULL) {
        *ARRAY_PUSH(r->mem, c->mounts) =
            (struct manifest_mount){.volume = volume, .path = path, .sub_path = "sh"};
    }
}

static bool machine_sh_is_bash(void)
{
    struct stat sh;
    struct stat bash;
    return stat("/bin/sh", &sh) == 0 && stat(BASH, &bash) == 0 && sh.st_dev == bash.st_dev &&
           sh.st_ino == bash.st_ino;
}

/* True if bash is the program of the command, or the interpreter of that program. */
static bool starts_bash(struct reading *r, const struct manifest_container *c,
                        struct text_list command)
{
    const size_t first =
        command.count > 1 && words_include("env /bin/env /usr/bin/env", command.items[0]) ? 1 : 0;
    if (command.count == 0) {
        return false;
    }
    const struct manifest_file *file = mounts_file(r, c, command.items[first]);
    if (file == NULL) {
        return words_include("bash /bin/bash /usr/bin/bash", command.items[first]);
    }
    struct slice rest = file->bytes;
    const struct slice line = text_line(&rest);
    return slice_starts_with(line, "#!") && text_find(line, "bash") >= 0;
}

/* True if the fields of the container, or a file of its volumes, pass the test. */
static bool has_text(struct reading *r, const struct tree *t, const struct manifest_container *c,
                     bool (*test)(const char *text))
{
    bool found = test(tree_words(t, r->mem));
    for (size_t i = 0; i < r->manifest->volumes.count; i++) {
        bool is_mounted = false;
        ARRAY_EACH (mount, c->mounts) {
            is_mounted |= mount->volume == i;
        }
        ARRAY_EACH (file, r->manifest->volumes.items[i].files) {
            found =
                found || (is_mounted && file->bytes.len > 0 && test((const char *)file->bytes.ptr));
        }
    }
    return found;
}

static bool needs_more_than_dash(const char *text)
{
    return text_has_any(text, EXTENSIONS);
}

/* POSIX leaves `[^` in a pattern open, and versions of dash differ in whether it negates. */
static bool negates_with_caret(const char *text)
{
    for (const char *at = text; (at = strstr(at, "${")) != NULL;) {
        const size_t len = strcspn(at, "}");
        if (text_find(slice_of(at, len), "[^") >= 0) {
            return true;
        }
        at += len;
    }
    return false;
}

static void check_machine_shell(struct reading *r, const struct tree *t,
                                const struct manifest_container *c)
{
    if (!starts_bash(r, c, c->args) && has_text(r, t, c, negates_with_caret)) {
        reading_omit(
            r, tree_get(t, "image"), ALWAYS,
            "the container %s has `[^` in a pattern, which only some versions of `sh` take "
            "for `[!`; pass --image %s=DIR, or --leave-out Image/%s to use bash",
            c->name, c->name, c->name);
    }
}

void shells_provide(struct reading *r, const struct tree *t, enum image_shell shell,
                    struct manifest_container *c)
{
    if (r->error != NULL) {
        return;
    }
    if (shell == SHELL_OF_MACHINE || shell == SHELL_NONE || shell == SHELL_UNKNOWN) {
        check_machine_shell(r, t, c);
        return;
    }
    if (shell == SHELL_BUSYBOX || shell == SHELL_BASH_AS_SH) {
        text_list_add(&c->absent_programs, "bash", r->mem);
    }
    const bool is_busybox = shell == SHELL_BUSYBOX || shell == SHELL_BUSYBOX_AND_BASH;
    const struct slice binary = shell_binary(is_busybox);
    if (binary.len > 0) {
        const size_t volume = volume_index(r, is_busybox ? "image.ash" : "image.bash", binary);
        /* A mount would follow the link that this machine has there. */
        text_list_add(&c->absent_programs, "sh", r->mem);
        mount_shell(r, c, volume, "/bin/sh");
        if (shell != SHELL_BASH_AS_SH) {
            text_list_add(&c->absent_programs, "ash", r->mem);
            mount_shell(r, c, volume, "/bin/ash");
        }
    } else if (machine_sh_is_bash() || has_text(r, t, c, needs_more_than_dash)) {
        reading_omit(r, tree_get(t, "image"), ALWAYS,
                     "the container %s needs the `sh` of its image; install %s, or pass --image "
                     "%s=DIR, or --leave-out Image/%s to use bash",
                     c->name, is_busybox ? BUSYBOX : BASH, c->name, c->name);
    }
}
