/* Makes paths absolute, and finds what they refer to. */
#include <limits.h>
#include <linux/openat2.h>
#include <unistd.h>

#include "base/text.h"
#include "impl.h"

#define LINKS_MAX 40

struct walk {
    struct filesystem *fs;
    struct buf path;    /* so far; empty for the root */
    struct buf spelled; /* see path_resolve */
    bool ends_in_link;  /* `spelled` does */
    int links;
    int user_links;   /* those of the user's files whose targets are being followed */
    uint64_t resolve; /* the flags of openat2 */
    /* The length of the path of the first directory, if those flags confine the walk to that. */
    size_t root_len;
    bool is_on_disk;          /* the first directory */
    const char *private_root; /* see struct sandbox */
};

struct object object_on_disk(struct disk_status status)
{
    uint32_t type = status.attributes->mode & S_IFMT;
    bool is_copy = status.attributes->original_inode != 0;
    return (struct object){.source = SOURCE_DISK,
                           .type = type != 0             ? type
                                   : status.is_directory ? S_IFDIR
                                                         : S_IFREG,
                           .inode = is_copy ? status.attributes->original_inode : status.number,
                           .is_copy = is_copy,
                           .size = status.size,
                           .on_disk = status};
}

struct object object_of_file(const struct open_file *file)
{
    struct disk_status status;
    if (file->handle != NULL) {
        return object_on_disk(disk_handle_status(file->handle));
    }
    if (file->object.source != SOURCE_DISK || !disk_status(file->fs->disk, file->path, &status)) {
        return file->object;
    }
    const struct object named = object_on_disk(status);
    return object_key(&named) == object_key(&file->object) ? named : file->object;
}

int call_find(struct call *call, struct object *object)
{
    if (call->file == NULL || call->message->payload[0] != '\0') {
        return path_find(call->fs, call->path, object);
    }
    *object = object_of_file(call->file);
    return 0;
}

/* An image often has a log file that is a link to /dev/stdout. */
int call_find_or_refer(struct call *call, struct object *object)
{
    int err = call_find(call, object);
    if (err != -ENOENT || !is_application(call->fs) || !is_kernel_path(call->fs, call->path) ||
        strlen(call->path) >= STUB_PATH_MAX ||
        strcmp(call->path, (const char *)call->message->payload) == 0) {
        return err;
    }
    buf_add(&call->payload, call->path, strlen(call->path) + 1);
    return STUB_OTHER_PATH;
}

void link_read(const struct object *link, struct buf *out)
{
    if (link->source != SOURCE_DISK) {
        buf_add_str(out, link->text);
    } else if (link->on_disk.inode != NULL) {
        out->len += disk_read_start(&link->on_disk, buf_reserve(out, STUB_PATH_MAX), STUB_PATH_MAX);
    }
}

static int add_component(struct buf *path, struct slice name)
{
    if (slice_eq_str(name, "..")) {
        while (path->len > 0 && path->ptr[--path->len] != '/') {
        }
    } else if (name.len > 0 && !slice_eq_str(name, ".")) {
        buf_add_str(path, "/");
        buf_add_slice(path, name);
    }
    return name.len > NAME_MAX || path->len >= DEEP_PATH_MAX ? -ENAMETOOLONG : 0;
}

static int walk_add(struct walk *walk, struct slice name)
{
    if (walk->user_links == 0) {
        if (walk->ends_in_link && slice_eq_str(name, "..")) {
            buf_clear(&walk->spelled);
            buf_add_slice(&walk->spelled, buf_slice(&walk->path));
        }
        (void)add_component(&walk->spelled, name);
        walk->ends_in_link = false;
    }
    return add_component(&walk->path, name);
}

static void enter_private_directory(struct walk *walk)
{
    const bool is_tmp = slice_eq_str(buf_slice(&walk->path), "/tmp");
    if (is_tmp || slice_eq_str(buf_slice(&walk->path), "/var/tmp")) {
        buf_clear(&walk->path);
        buf_printf(&walk->path, "%s%s", walk->private_root, is_tmp ? "/tmp" : "/var/tmp");
    }
}

/* Prepares for a "." or "..", which needs a directory. */
static int require_directory(struct walk *walk, bool stays)
{
    if (stays && is_application(walk->fs) && is_kernel_path(walk->fs, buf_cstr(&walk->path))) {
        return 0; /* the stub may know it */
    }
    struct object object = {.type = S_IFDIR};
    int err = walk->path.len > 0 ? path_find(walk->fs, buf_cstr(&walk->path), &object) : 0;
    return err != 0 ? err : object.type != S_IFDIR ? -ENOTDIR : 0;
}

static int walk_along(struct walk *walk, struct slice name, bool keeps_link);

/* Replaces the last component by its target. `ending` is added to that. */
// NOLINTNEXTLINE(misc-no-recursion): at most LINKS_MAX deep
static int follow(struct walk *walk, const struct object *link, const char *ending)
{
    struct filesystem *fs = walk->fs;
    if ((walk->resolve & RESOLVE_NO_SYMLINKS) != 0 || ++walk->links > LINKS_MAX) {
        return -ELOOP;
    }
    struct buf target = {.mem = fs->mem};
    link_read(link, &target);
    buf_add_str(&target, ending);
    walk->user_links += link->user_file != NULL;
    (void)walk_add(walk, slice_str(".."));
    int err = walk_along(walk, buf_slice(&target), false);
    walk->user_links -= link->user_file != NULL;
    walk->ends_in_link |= link->user_file != NULL;
    buf_fini(&target);
    return err;
}

/* True for the user's working folder under another of its paths. */
static bool is_working_folder(const struct filesystem *fs, const struct object *object)
{
    const struct user_file *file = object->user_file;
    return file != NULL && !has_root(fs) && strcmp(file->name, USER_FOLDER) == 0 &&
           strcmp(file->seen, USER_FOLDER) != 0;
}

/* A run depends on each file of a root directory that it finds, even if it never opens it. */
static int find_component(struct walk *walk, struct object *object)
{
    int err = path_find(walk->fs, buf_cstr(&walk->path), object);
    if (err == 0 && object->user_file != NULL) {
        aliases_link_copy(walk->fs, buf_cstr(&walk->path), object->user_file);
    }
    if (err == 0 && object->user_file != NULL && has_root(walk->fs)) {
        user_file_use(walk->fs->options.user_files, object->user_file);
    }
    return err;
}

/* Looks at the component that was just added. `is_inner`: a slash follows it. */
// NOLINTNEXTLINE(misc-no-recursion): at most LINKS_MAX deep
static int pass(struct walk *walk, bool is_inner, bool is_searched)
{
    struct filesystem *fs = walk->fs;
    const char *path = buf_cstr(&walk->path);
    struct disk_status status;
    struct object object;
    /* The real machine resolves the links among the libraries of a member. */
    if ((!is_application(fs) && !disk_status(fs->disk, path, &status)) ||
        find_component(walk, &object) != 0) {
        return 0;
    }
    if ((walk->resolve & RESOLVE_NO_XDEV) != 0 && is_kernel_path(fs, path) == walk->is_on_disk) {
        return -EXDEV;
    }
    if (object.type == S_IFLNK) {
        return follow(walk, &object, is_searched ? "/." : is_inner ? "/" : "");
    }
    if (walk->resolve == 0 && is_working_folder(fs, &object)) { /* each file has one copy */
        buf_clear(&walk->path);
        buf_add_str(&walk->path, USER_FOLDER);
    }
    return is_inner && object.type != S_IFDIR                 ? -ENOTDIR
           : is_searched && !object_allows(fs, &object, X_OK) ? -EACCES
                                                              : 0;
}

// NOLINTNEXTLINE(misc-no-recursion): at most LINKS_MAX deep
static int walk_along(struct walk *walk, struct slice name, bool keeps_link)
{
    int err = 0;
    if (slice_starts_with(name, "/")) {
        err = (walk->resolve & RESOLVE_BENEATH) != 0 ? -EXDEV : 0;
        walk->path.len = walk->root_len;
        walk->spelled.len = walk->user_links == 0 ? 0 : walk->spelled.len;
    }
    while (err == 0 && name.len > 0) {
        size_t before = name.len;
        struct slice part = slice_cut(&name, '/');
        bool is_inner = part.len < before;
        if (slice_eq_str(part, "..") && walk->path.len == walk->root_len) {
            err = (walk->resolve & RESOLVE_BENEATH) != 0 ? -EXDEV : 0;
            continue;
        }
        if (slice_eq_str(part, "..") || slice_eq_str(part, ".")) {
            err = require_directory(walk, part.len == 1);
        }
        err = err != 0 ? err : walk_add(walk, part);
        if (err == 0 && walk->private_root != NULL) {
            enter_private_directory(walk);
        }
        if (err == 0 && walk->resolve == 0) {
            aliases_redirect(walk->fs, &walk->path);
        }
        if (err == 0 && part.len > 0 && walk->path.len > 0 && (is_inner || !keeps_link)) {
            err = pass(walk, is_inner, name.len > 0);
        }
    }
    return err;
}

/* Returns 0 if a relative path can start from this open file. */
static int check_start(const struct open_file *dir, struct slice name)
{
    const struct object object = object_of_file(dir);
    if (object.type != S_IFDIR) {
        return -ENOTDIR;
    }
    if (object.source != SOURCE_DISK) {
        return 0;
    }
    if (object.on_disk.inode == NULL) { /* another directory may have taken its name */
        return slice_starts_with(name, "..") ? 0 : -ENOENT;
    }
    return object_allows(dir->fs, &object, X_OK) ? 0 : -EACCES;
}

static char *take_text(struct buf *path)
{
    if (path->len == 0) {
        buf_add_str(path, "/");
    }
    char *text = mem_strdup(path->mem, (const char *)path->ptr, path->len);
    buf_fini(path);
    return text;
}

/* A member's libraries lie wherever the real machine has them. */
static const char *private_root_for(struct filesystem *fs, struct slice name)
{
    const struct sandbox *sandbox = caller_sandbox(fs);
    if (sandbox == NULL || sandbox->private_root == NULL) {
        return NULL;
    }
    struct object object;
    char *path = text_copy_slice(fs->mem, name);
    const bool is_library = !is_application(fs) && *path == '/' &&
                            path_find(fs, path, &object) == 0 && object.source == SOURCE_REAL &&
                            object.type == S_IFREG;
    mem_free(fs->mem, path);
    return is_library ? NULL : sandbox->private_root;
}

int path_resolve(struct filesystem *fs, const struct open_file *dir, struct slice name,
                 bool keeps_link, uint64_t resolve, char **path, char **spelled)
{
    struct walk walk = {.fs = fs, .path.mem = fs->mem, .spelled.mem = fs->mem, .resolve = resolve};
    const char *start = dir != NULL ? dir->path : fs->first_dir;
    buf_add_str(&walk.path, start[1] != '\0' ? start : "");
    buf_add_slice(&walk.spelled, buf_slice(&walk.path));
    walk.root_len = (resolve & (RESOLVE_BENEATH | RESOLVE_IN_ROOT)) != 0 ? walk.path.len : 0;
    walk.private_root = private_root_for(fs, name);
    walk.is_on_disk = slice_starts_with(name, "/") || !is_kernel_path(fs, start);
    int err = dir != NULL && name.len > 0 && name.ptr[0] != '/' ? check_start(dir, name) : 0;
    err = err != 0 ? err : walk_along(&walk, name, keeps_link);
    if (err == 0 && keeps_link && walk.path.len > 0 && is_application(fs)) {
        (void)find_component(&walk, &(struct object){0});
    }
    *path = take_text(&walk.path);
    if (spelled != NULL) {
        *spelled = take_text(&walk.spelled);
    } else {
        buf_fini(&walk.spelled);
    }
    return err;
}

bool path_is_within(const char *path, const char *dir)
{
    size_t len = strlen(dir);
    return strncmp(path, dir, len) == 0 && (path[len] == '\0' || path[len] == '/');
}

int path_find_parent(const struct filesystem *fs, const char *path, struct object *parent)
{
    char above[DEEP_PATH_MAX];
    struct disk_status status;
    size_t len = strnlen(path, sizeof(above) - 1);
    memcpy(above, path, len);
    above[len] = '\0';
    for (int err = 0;; err = -ENOENT) {
        *strrchr(above, '/') = '\0';
        if (disk_status(fs->disk, above, &status)) {
            *parent = object_on_disk(status);
            return status.is_directory ? err : -ENOTDIR;
        }
    }
}

int path_find(struct filesystem *fs, const char *path, struct object *object)
{
    char origin[DEEP_PATH_MAX];
    struct disk_status status;
    if (is_kernel_path(fs, path)) {
        return lower_find(fs, path, object);
    }
    int err = path_locate(fs, path, &status, origin);
    if (err != 0 || origin[0] != '\0') {
        return err != 0 ? err : lower_find(fs, origin, object);
    }
    *object = object_on_disk(status);
    return 0;
}

int path_prepare_parent(struct filesystem *fs, const char *path)
{
    struct object parent;
    if (is_kernel_path(fs, path)) {
        return -EROFS;
    }
    int err = path_find_parent(fs, path, &parent);
    if (err == -ENOENT) {
        err = !is_application(fs) && is_input(path) ? -EROFS : copy_parents(fs, path);
        err = err != 0 ? err : path_find_parent(fs, path, &parent);
    }
    return err == 0 && !object_allows(fs, &parent, W_OK | X_OK) ? -EACCES : err;
}

/* Returns false if the path is not within `from`. */
static bool move(struct mem *mem, char **path, const char *from, const char *to)
{
    if (!path_is_within(*path, from)) {
        return false;
    }
    struct buf moved = {.mem = mem};
    buf_printf(&moved, "%s%s", to, *path + strlen(from));
    mem_free(mem, *path);
    *path = text_copy_slice(mem, buf_slice(&moved));
    buf_fini(&moved);
    return true;
}

void paths_move(struct filesystem *fs, const char *from, const char *to, bool exchanges)
{
    if (!move(fs->mem, &fs->first_dir, from, to) && exchanges) {
        (void)move(fs->mem, &fs->first_dir, to, from);
    }
    for (size_t i = 0; i < fs->files.count; i++) {
        struct open_file *file = fs->files.items[i];
        bool has_moved = file != NULL && (move(fs->mem, &file->path, from, to) ||
                                          (exchanges && move(fs->mem, &file->path, to, from)));
        if (has_moved && file->handle != NULL) {
            disk_handle_rename(file->handle, file->path + 1);
        }
    }
}
