#define _GNU_SOURCE /* for O_PATH */
#include "app_images.h"

#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "app_checksum.h"
#include "base/arch.h"
#include "base/each.h"
#include "base/fmt.h"
#include "base/text.h"
#include "oci_bundle.h"

#define SHELL        "/bin/sh"
#define DEFAULT_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
#define HOW_TO_UNPACK                                                                            \
    "Quorate does not pull or unpack images. Make a directory with one of these:\n"              \
    "  umoci unpack --rootless --image LAYOUT:TAG DIR\n"                                         \
    "    (for a file of `docker save`, first: skopeo copy docker-archive:FILE oci:LAYOUT:TAG)\n" \
    "  mkdir DIR && docker export $(docker create IMAGE) | tar -x -C DIR"

enum presence {
    ABSENT,
    PRESENT,
    NOT_BINARY,
    FOREIGN /* a binary for another architecture */
};

__attribute__((format(printf, 3, 4))) static int
refuse(const struct app_image *image, struct messages *messages, const char *format, ...)
{
    struct buf text = {.mem = messages->text.mem};
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    messages_error(messages, "--image %.*s%s%s: %s", (int)image->name.len,
                   (const char *)image->name.ptr, image->name.len > 0 ? "=" : "", image->path,
                   buf_cstr(&text));
    buf_fini(&text);
    return ERR_USAGE;
}

static bool has_entry(const char *dir, const char *name)
{
    char path[PATH_MAX];
    fmt(path, sizeof(path), "%s/%s", dir, name);
    return access(path, F_OK) == 0;
}

static int check_unpacked(const struct app_image *image, struct messages *messages)
{
    const char *slash = strrchr(image->path, '/');
    struct stat status;
    if (stat(image->path, &status) != 0) {
        return refuse(image, messages, "%s\n" HOW_TO_UNPACK, strerror(errno));
    }
    if (strcmp(slash != NULL ? slash + 1 : image->path, OCI_CONFIG) == 0) {
        return refuse(image, messages, "name the directory of this file");
    }
    if (!S_ISDIR(status.st_mode)) {
        return refuse(image, messages, "not a directory\n" HOW_TO_UNPACK);
    }
    if (access(image->path, R_OK | X_OK) != 0) {
        return refuse(image, messages, "%s; unpack it as this user", strerror(errno));
    }
    if (has_entry(image->path, "oci-layout") ||
        (has_entry(image->path, "manifest.json") && has_entry(image->path, "repositories"))) {
        return refuse(image, messages, "its layers are still packed\n" HOW_TO_UNPACK);
    }
    return 0;
}

static int check_root(const struct app_image *image, struct messages *messages)
{
    char real[PATH_MAX];
    int fd = open(image->root, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return refuse(image, messages, "cannot open its root %s: %s", image->root, strerror(errno));
    }
    close(fd);
    if (realpath(image->root, real) != NULL && strcmp(real, "/") == 0) {
        return refuse(image, messages,
                      "that is the root of this machine; leave out --image to use it");
    }
    return 0;
}

/* Resolves links within the root. Returns a descriptor or a negative errno. */
static int open_in_root(const struct app_image *image, struct slice dir, const char *name)
{
    const struct open_how how = {.flags = O_PATH | O_CLOEXEC, .resolve = RESOLVE_IN_ROOT};
    const bool is_absolute = dir.len > 0 ? dir.ptr[0] == '/' : *name == '/';
    char path[PATH_MAX];
    fmt(path, sizeof(path), "%s/%.*s/%s", is_absolute ? "" : image->directory, (int)dir.len,
        (const char *)dir.ptr, name);
    int root = open(image->root, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int fd = root >= 0 ? (int)syscall(SYS_openat2, root, path, &how, sizeof(how)) : -1;
    fd = fd >= 0 ? fd : -errno;
    if (root >= 0) {
        close(root);
    }
    return fd;
}

/* Returns EM_NONE if the file is no ELF binary. */
static unsigned machine_of(const char *path)
{
    Elf64_Ehdr header;
    struct stat status;
    int fd =
        stat(path, &status) == 0 && S_ISREG(status.st_mode) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0) {
        return EM_NONE;
    }
    const bool is_elf = read(fd, &header, sizeof(header)) == (ssize_t)sizeof(header) &&
                        memcmp(header.e_ident, ELFMAG, SELFMAG) == 0;
    close(fd);
    return is_elf ? header.e_machine : EM_NONE;
}

/* A program counts as present if the kernel cannot tell; the run then will. */
static enum presence presence_of(const struct app_image *image, struct slice dir, const char *name)
{
    char path[64];
    const int fd = open_in_root(image, dir, name);
    if (fd < 0) {
        return fd == -ENOENT || fd == -ENOTDIR || fd == -ELOOP ? ABSENT : PRESENT;
    }
    fmt(path, sizeof(path), "/proc/self/fd/%d", fd);
    const unsigned machine = machine_of(path);
    const unsigned own = machine_of("/proc/self/exe");
    close(fd);
    return machine == EM_NONE ? NOT_BINARY : own == EM_NONE || machine == own ? PRESENT : FOREIGN;
}

/* The shell stands for the interpreter of a script. */
static int check_architecture(const struct app_image *image, enum presence program,
                              struct messages *messages)
{
    if (program == NOT_BINARY) {
        program = presence_of(image, slice_str(""), SHELL);
    }
    return program == FOREIGN ? refuse(image, messages,
                                       "its binaries are for another architecture; "
                                       "use an image for %s",
                                       arch_name())
                              : 0;
}

static int check_program(const struct app_image *image, const char *name, struct messages *messages)
{
    const char *search_path = DEFAULT_PATH;
    enum presence found = ABSENT;
    if (strchr(name, '/') != NULL) {
        found = presence_of(image, slice_str(""), name);
        return found == ABSENT
                   ? refuse(image, messages, "the image has no %s%s%s", name,
                            *name != '/' ? " in " : "", *name != '/' ? image->directory : "")
                   : check_architecture(image, found, messages);
    }
    ARRAY_EACH (variable, image->env) {
        search_path = strcmp(variable->name, "PATH") == 0 ? variable->value : search_path;
    }
    for (struct slice rest = slice_str(search_path); rest.len > 0 && found == ABSENT;) {
        found = presence_of(image, slice_cut(&rest, ':'), name);
    }
    return found == ABSENT
               ? refuse(image, messages, "\"%s\" is not in the image's PATH, %s", name, search_path)
               : check_architecture(image, found, messages);
}

static int check_line(const struct app_image *image, const char *line, struct mem *mem,
                      struct messages *messages)
{
    if (!app_line_needs_shell(line)) {
        struct slice rest = slice_str(line);
        struct slice word = text_word(&rest);
        return check_program(image, text_copy_slice(mem, word), messages);
    }
    const enum presence shell = presence_of(image, slice_str(""), SHELL);
    if (shell == ABSENT) {
        return refuse(image, messages,
                      "the command of --app needs " SHELL ", which the image lacks\n"
                      "Write only words between blanks, without quotes or variables, or put the "
                      "arguments\ninto process.args of a bundle's " OCI_CONFIG ".");
    }
    return check_architecture(image, shell, messages);
}

static void blame_line(const struct app_commands *apps, const char *line, struct messages *messages)
{
    for (size_t i = 0; i < apps->count; i++) {
        if (apps->named[i].line == line) {
            messages_blame(messages, "--app", i);
            return;
        }
    }
    messages_blame(messages, "--start-command", 0);
}

static int check_command(struct app_commands *apps, const struct app_image *image, struct mem *mem,
                         struct messages *messages)
{
    const char *name = text_copy_slice(mem, image->name);
    const char *line = app_commands_find(apps, name);
    line = line == NULL && strcmp(name, POD_IMAGE_NAME) == 0 ? apps->member.start : line;
    if (line != NULL) {
        const int err = check_line(image, line, mem, messages);
        if (err != 0) {
            blame_line(apps, line, messages);
        }
        return err;
    }
    if (*name == '\0') {
        apps->beside = apps->beside != NULL ? apps->beside : image->args;
        return apps->beside != NULL
                   ? check_program(image, apps->beside[0], messages)
                   : refuse(image, messages,
                            "it names no command; add `-- COMMAND`, or for an application\n"
                            "write --image NAME=DIR --app NAME=COMMAND");
    }
    if (pods_have_chart(&apps->member)) {
        return check_architecture(image, NOT_BINARY,
                                  messages); /* the manifest can name the command */
    }
    return image->args != NULL
               ? check_program(image, image->args[0], messages)
               : refuse(image, messages, "it names no command; add --app %s=COMMAND", name);
}

static int open_image(struct app_commands *apps, struct app_image *image, struct mem *mem,
                      struct buf *warnings, struct messages *messages)
{
    image->root = image->path;
    image->directory = "/";
    image->user = image->group = IMAGE_USER;
    if (check_unpacked(image, messages) != 0 ||
        (oci_bundle_is_at(image->path, mem, messages) &&
         oci_bundle_read(image, mem, warnings, messages) != 0) ||
        check_root(image, messages) != 0 || check_command(apps, image, mem, messages) != 0) {
        return ERR_USAGE;
    }
    return 0;
}

int app_images_open(struct app_commands *apps, bool is_repetition, struct mem *mem,
                    struct messages *messages)
{
    struct buf warnings = {.mem = mem};
    for (struct app_image *image = apps->images; image < apps->images + apps->image_count;
         image++) {
        if (image->root != NULL) {
            continue;
        }
        if (open_image(apps, image, mem, &warnings, messages) != 0) {
            messages_blame(messages, "--image", (size_t)(image - apps->images));
            return ERR_USAGE;
        }
        image->checksum = is_repetition ? 0 : app_image_checksum(image);
    }
    if (!is_repetition) {
        messages_warn_lines(messages, &warnings);
    }
    return 0;
}
