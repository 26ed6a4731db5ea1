/* The life of a call, and the table of open files. */
#include <fcntl.h>
#include <sys/inotify.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/fmt.h"
#include "base/text.h"
#include "impl.h"

/* A call that waits for another one is tried again after times that double between these. */
#define AGAIN_MIN_NS (20 * US_NS)
#define AGAIN_MAX_NS (10 * MS_NS)
/* After an application has written so many bytes, all are made durable, as by vm.dirty_bytes.
 * Durable ones beyond the second number then leave the memory. */
#define DIRTY_BYTES_MAX    (UINT64_C(64) << 20)
#define RESIDENT_BYTES_MAX (UINT64_C(128) << 20)

static const struct {
    int64_t (*run)(struct call *call);
    int paths; /* in the payload; -1: none, and no file either */
} kinds[] = {
#define KIND(name) [STUB_FILE_##name - STUB_FILES]
    KIND(OPEN) = {call_open, 1},
    KIND(READ) = {call_read, 0},
    KIND(WRITE) = {call_write, 0},
    KIND(SEEK) = {call_seek, 0},
    KIND(SYNC) = {call_sync, 0},
    KIND(ALLOCATE) = {call_allocate, 0},
    KIND(TRUNCATE) = {call_truncate, 0},
    KIND(LOCK) = {call_lock, 0},
    KIND(MAP) = {call_map, 0},
    KIND(LIST) = {call_list, 0},
    KIND(STAT) = {call_stat, 1},
    KIND(SPACE) = {call_space, 1},
    KIND(ACCESS) = {call_access, 1},
    KIND(READ_LINK) = {call_read_link, 1},
    KIND(WINDOW) = {call_window, 0},
    KIND(CHANGE) = {call_change, 1},
    KIND(CHANGE_OWNER) = {call_change_owner, 1},
    KIND(CUT) = {call_cut, 1},
    KIND(SYNC_ALL) = {call_sync_all, 1},
    KIND(MAKE_MEMORY) = {call_make_memory, -1},
    KIND(MAKE_DIR) = {call_make_dir, 1},
    KIND(MAKE_NODE) = {call_make_node, 1},
    KIND(REMOVE) = {call_remove, 1},
    KIND(RENAME) = {call_rename, 2},
    KIND(LINK) = {call_link, 2},
    KIND(CHANGE_DIR) = {call_change_dir, 1},
    KIND(WORKING_DIR) = {call_working_dir, -1},
    KIND(WRITE_OUT) = {call_write_out, 0},
    KIND(EVICT) = {call_evict, 0},
#undef KIND
};

static void begin_directory(struct filesystem *fs, const struct object *object, uint32_t mode)
{
    object_begin(fs, object, S_IFDIR | mode);
    object->on_disk.attributes->user = image_owner(fs);
    object->on_disk.attributes->group = group_of(fs, image_owner(fs));
}

/* What lies below the disk at this path still shows in the directory. A link of a root directory
 * stays. */
static void add_directory(struct filesystem *fs, const char *path, uint32_t mode)
{
    struct disk_status status;
    struct object object;
    if (has_root(fs) && strcmp(path, USER_HOME) != 0 && path_find(fs, path, &object) == 0 &&
        object.type == S_IFLNK) {
        return;
    }
    const char *origin = disk_bind_at(fs->disk, path) == NULL ? path : NULL;
    (void)disk_take_over(fs->disk, path, true, origin, &status);
    if (disk_status(fs->disk, path, &status) && status.is_directory &&
        status.attributes->mode == 0) {
        object = object_on_disk(status);
        begin_directory(fs, &object, mode);
        status.attributes->is_in_memory |=
            origin != NULL && stub_device_of(path) != STUB_DEVICE_DISK;
    }
}

int make_directories(struct filesystem *fs, struct slice name, char **path)
{
    int err = 0;
    *path = NULL;
    for (size_t len = 0; len <= name.len && err == 0; len++) {
        struct object object = {.type = S_IFDIR};
        if (len < name.len && (len == 0 || name.ptr[len] != '/')) {
            continue;
        }
        mem_free(fs->mem, *path);
        err = path_resolve(fs, NULL, slice_of(name.ptr, len), false, 0, path, NULL);
        err = err != 0 ? err : path_find(fs, *path, &object);
        if (err == -ENOENT && (err = path_prepare_parent(fs, *path)) == 0) {
            add_directory(fs, *path, 0755);
        }
        err = err == 0 && object.type != S_IFDIR ? -ENOTDIR : err;
    }
    return err;
}

int filesystem_enter(struct filesystem *fs, const char *directory)
{
    char *path;
    const int err = make_directories(fs, slice_str(directory), &path);
    mem_free(fs->mem, fs->first_dir);
    fs->first_dir = path;
    return err;
}

struct filesystem *filesystem_new(const struct filesystem_options *options)
{
    struct filesystem *fs = mem_zalloc(options->mem, 1, sizeof(*fs));
    fs->options = *options;
    fs->mem = options->mem;
    fs->disk = options->disk;
    const char *first_dir = is_application(fs) && !has_root(fs) ? USER_FOLDER : "/";
    fs->first_dir = text_copy(fs->mem, first_dir);
    list_init(&fs->calls);
    buf_init(&fs->payload, fs->mem);
    buf_init(&fs->synced, fs->mem);
    buf_init(&fs->holes, fs->mem);
    given_start(fs);
    disk_mount(fs->disk);
    struct disk_status root;
    if (has_root_user(fs) && disk_status(fs->disk, "/", &root)) {
        const struct object object = object_on_disk(root);
        begin_directory(fs, &object, 0755);
    }
    if (options->user_files != NULL) {
        if (setup_of(fs) == NULL) {
            add_directory(fs, USER_HOME, has_root_user(fs) ? 0755 : 0700);
        }
        add_directory(fs, "/tmp", 01777);
        add_directory(fs, STUB_RUNTIME_DIR, 0755);
        add_directory(fs, "/var", 0755);
        add_directory(fs, "/var/tmp", 01777);
        add_directory(fs, "/dev", 0755);
        add_directory(fs, STUB_SHARED_MEMORY, 01777);
        installed_copy_to_disk(fs);
    }
    return fs;
}

static void close_real(struct open_file *file)
{
    if (file != NULL && file->fd >= 0) {
        (void)close(file->fd);
        file->fd = -1;
    }
}

void filesystem_drop(struct filesystem *fs)
{
    for (size_t i = 0; i < fs->files.count; i++) {
        close_real(fs->files.items[i]);
    }
    engine_cancel(disk_engine(fs->disk), &fs->collection);
    list_each (it, &fs->calls) {
        engine_cancel(disk_engine(fs->disk), &container_of(it, struct call, link)->again);
    }
}

int filesystem_refused(struct filesystem *fs, const char *what)
{
    fmt(fs->trouble, sizeof(fs->trouble), "this machine cannot %s: %s", what, strerror(errno));
    return -EIO;
}

const char *filesystem_trouble(const struct filesystem *fs)
{
    return fs->trouble[0] != '\0' ? fs->trouble : NULL;
}

/* Open files ------------------------------------------------------------------------------------*/

struct open_file *open_file_add(struct filesystem *fs, const char *path, int flags,
                                const struct object *object)
{
    size_t at = 0;
    while (at < fs->files.count && fs->files.items[at] != NULL) {
        at++;
    }
    if (at == fs->files.count) {
        (void)ARRAY_PUSH(fs->mem, fs->files);
    }
    struct open_file *file = mem_alloc(fs->mem, sizeof(*file));
    *file = (struct open_file){.number = (uint32_t)at + 1,
                               .references = 1,
                               .flags = flags,
                               .path = text_copy(fs->mem, path),
                               .object = *object,
                               .listing = {.mem = fs->mem},
                               .fd = -1,
                               .fs = fs};
    file->object.on_disk = (struct disk_status){0};
    fs->files.items[at] = file;
    return file;
}

struct open_file *open_file_numbered(const struct filesystem *fs, int64_t number)
{
    return number > 0 && (uint64_t)number <= fs->files.count ? fs->files.items[number - 1] : NULL;
}

void open_file_release(struct open_file *file)
{
    if (file == NULL || --file->references > 0) {
        return;
    }
    struct filesystem *fs = file->fs;
    note_open_file_event(file,
                         (file->flags & O_ACCMODE) != O_RDONLY ? IN_CLOSE_WRITE : IN_CLOSE_NOWRITE);
    if (file->handle != NULL) {
        disk_handle_close(file->handle);
    }
    close_real(file);
    fs->files.items[file->number - 1] = NULL;
    buf_fini(&file->listing);
    mem_free(fs->mem, file->path);
    mem_free(fs->mem, file);
}

/* Calls -----------------------------------------------------------------------------------------*/

/* The size of the machine's memory is also the limit for the temporary file, so that a program that
 * writes without end does not fill the real disk. */
void filesystem_limit_memory(struct filesystem *fs)
{
    struct sysinfo machine;
    uint64_t bytes = is_application(fs) ? disk_write_back(fs->disk, DIRTY_BYTES_MAX) : 0;
    if (bytes == 0 || sysinfo(&machine) != 0) {
        return;
    }
    uint64_t memory = (uint64_t)(machine.totalram + machine.totalswap) * machine.mem_unit;
    uint64_t spilled = disk_spill(fs->disk, RESIDENT_BYTES_MAX, memory);
    if (bytes > memory || bytes - spilled > memory / 4 * 3) {
        fmt(fs->trouble, sizeof(fs->trouble),
            "its files have %llu MiB, which is too much for the memory of this machine",
            (unsigned long long)(bytes >> 20));
    }
}

int64_t call_refuse(const struct call *call, int error, enum stub_refusal_kind kind,
                    const char *name)
{
    const struct filesystem_options *options = &call->fs->options;
    if (options->refused != NULL) {
        const uint32_t asked = call->message->kind;
        const struct stub_refusal refusal = {.kind = kind,
                                             .error = -error,
                                             .only_tests = asked == STUB_FILE_STAT ||
                                                           asked == STUB_FILE_ACCESS};
        options->refused(options->data, &refusal, name);
    }
    return error;
}

/* Notes the errors that come from the simulator's small tree of files. */
static void note_tree_error(const struct call *call, int64_t result)
{
    if (result == -EROFS && !call->is_denied) {
        (void)call_refuse(call, 0, STUB_REFUSED_PROBE, "writing outside of the simulated disk");
    }
    if (result == -ENOENT && call->path != NULL && stub_device_of(call->path) == STUB_DEVICE_DISK &&
        (path_is_within(call->path, "/sys") || path_is_within(call->path, "/dev"))) {
        (void)call_refuse(call, 0, STUB_REFUSED_PROBE, call->path);
    }
}

static void note_missed_file(const struct call *call, int64_t result)
{
    const struct installed_files *installed = call->fs->options.installed;
    if (result == -ENOENT && installed != NULL && installed->missed != NULL && call->path != NULL &&
        call->message->kind == STUB_FILE_OPEN &&
        (call->message->args[1] & (O_ACCMODE | O_PATH)) == O_RDONLY) {
        installed->missed(installed, call->path);
    }
}

/* Reports what a successful call has changed. */
static void note_change(const struct call *call)
{
    const struct filesystem_options *options = &call->fs->options;
    const struct stub_message *message = call->message;
    if (options->changed == NULL || call->path == NULL) {
        return;
    }
    switch (message->kind) {
    case STUB_FILE_OPEN:
        if ((message->args[1] & (O_CREAT | O_TRUNC | O_APPEND | O_WRONLY)) != 0) {
            options->changed(options->data, message->process, call->path, false);
        }
        break;
    case STUB_FILE_CHANGE:
    case STUB_FILE_CHANGE_OWNER:
    case STUB_FILE_CUT:
    case STUB_FILE_MAKE_DIR:
    case STUB_FILE_MAKE_NODE:
        options->changed(options->data, message->process, call->path, false);
        break;
    case STUB_FILE_REMOVE:
        options->changed(options->data, message->process, call->path, true);
        break;
    case STUB_FILE_RENAME:
        options->changed(options->data, message->process, call->path, true);
        options->changed(options->data, message->process, call->path_to, false);
        break;
    case STUB_FILE_LINK:
        options->changed(options->data, message->process, call->path_to, false);
        break;
    default: break;
    }
}

/* Frees the call and returns its answer; NULL if the call has to wait. */
static struct filesystem_answer *settle(struct call *call, int64_t result)
{
    struct filesystem *fs = call->fs;
    fs->user = fs->sandbox = 0;
    if (result == CALL_AGAIN) {
        engine_set(disk_engine(fs->disk), &call->again,
                   disk_engine(fs->disk)->now_ns + call->again_ns);
        call->again_ns = call->again_ns < AGAIN_MAX_NS / 2 ? 2 * call->again_ns : AGAIN_MAX_NS;
    }
    if (result == CALL_AGAIN || result == CALL_LATER) {
        return NULL;
    }
    note_tree_error(call, result);
    note_missed_file(call, result);
    hidden_files_note_call(call, result);
    if (result >= 0) {
        note_change(call);
    }
    buf_fini(&fs->payload);
    fs->payload = call->payload;
    fs->answer = (struct filesystem_answer){.kind = call->message->kind,
                                            .thread = call->message->thread,
                                            .result = result,
                                            .echo = call->message->args[STUB_ECHO],
                                            .inode = object_key(&call->object),
                                            .type = call->object.type,
                                            .is_on_disk = call->object.source == SOURCE_DISK,
                                            .payload = buf_slice(&fs->payload)};
    if (call->moves) {
        call->file->is_moving = false;
    }
    open_file_release(call->file);
    fs->naming = fs->naming != call ? fs->naming : NULL;
    filesystem_limit_memory(fs);
    list_remove(&call->link);
    mem_free(fs->mem, call->path);
    mem_free(fs->mem, call->path_to);
    mem_free(fs->mem, call->spelled);
    mem_free(fs->mem, call->message);
    mem_free(fs->mem, call);
    return &fs->answer;
}

static int errno_of(enum disk_op op, int status)
{
    switch (status) {
    case ERR_NOT_FOUND: return ENOENT;
    case ERR_EXISTS: return op == DISK_REMOVE || op == DISK_RENAME ? ENOTEMPTY : EEXIST;
    case ERR_NO_SPACE: return ENOSPC;
    case ERR_PERMISSION: return EACCES;
    case ERR_INVALID: return EINVAL;
    default: return EIO;
    }
}

static void request_done(struct disk_req *req, int status)
{
    struct call *call = req->owner;
    struct filesystem *fs = call->fs;
    fs->user = call->user;
    fs->sandbox = call->sandbox;
    bool is_sync = req->op == DISK_SYNC || req->op == DISK_SYNC_DIR;
    if (is_sync) {
        buf_clear(&fs->synced);
        buf_add_str(&fs->synced, disk_request_path(req));
    }
    int64_t result = status != 0          ? -errno_of(req->op, status)
                     : call->then != NULL ? call->then(call, req)
                                          : 0;
    struct filesystem_answer *answer = settle(call, result);
    if (answer != NULL) {
        answer->synced = is_sync ? buf_cstr(&fs->synced) : NULL;
        fs->options.answered(fs->options.data, answer);
    }
}

struct disk_req *file_call_request(struct call *call, enum disk_op op)
{
    struct disk_req *req = disk_request(call->fs->disk, op, call->fs->options.node);
    req->owner = call;
    req->done = request_done;
    req->is_cached = op != DISK_SYNC && op != DISK_SYNC_DIR && op != DISK_READ;
    if (call->path == NULL && call->file->handle != NULL) {
        req->handle = call->file->handle;
    } else {
        const char *path = call->path != NULL ? call->path : call->file->path;
        disk_path(req, path + 1, call->path_to != NULL ? call->path_to + 1 : NULL);
    }
    return req;
}

int64_t call_submit(struct call *call, struct disk_req *req,
                    int64_t (*then)(struct call *call, struct disk_req *req))
{
    call->then = then;
    disk_submit(req);
    return CALL_LATER;
}

static bool changes_name(const struct stub_message *message)
{
    switch (message->kind) {
    case STUB_FILE_OPEN: return (message->args[1] & O_CREAT) != 0;
    case STUB_FILE_MAKE_DIR:
    case STUB_FILE_MAKE_NODE:
    case STUB_FILE_REMOVE:
    case STUB_FILE_RENAME:
    case STUB_FILE_LINK: return true;
    default: return false;
    }
}

/* Calls that change names take turns, because each looks at the names before its request. So only
 * one of two processes gets a lock by mkdir. */
static int64_t run(struct call *call)
{
    struct filesystem *fs = call->fs;
    if (changes_name(call->message)) {
        if (fs->naming != NULL) {
            return CALL_AGAIN;
        }
        fs->naming = call;
    }
    return kinds[call->message->kind - STUB_FILES].run(call);
}

static void try_again(struct engine_event *event)
{
    struct call *call = container_of(event, struct call, again);
    struct filesystem *fs = call->fs;
    fs->user = call->user;
    fs->sandbox = call->sandbox;
    const struct filesystem_answer *answer = settle(call, run(call));
    if (answer != NULL) {
        fs->options.answered(fs->options.data, answer);
    }
}

/* Returns the next path of the payload. A slash at its end does not lead through a link that is to
 * lose its name. */
static struct slice take_path(struct call *call, struct slice *rest)
{
    struct slice path = slice_cut(rest, '\0');
    bool removes =
        call->message->kind == STUB_FILE_REMOVE || call->message->kind == STUB_FILE_RENAME;
    for (; removes && path.len > 1 && path.ptr[path.len - 1] == '/'; path.len--) {
        call->wants_directory = true;
    }
    return path;
}

static int64_t begin(struct call *call)
{
    struct filesystem *fs = call->fs;
    const struct stub_message *message = call->message;
    size_t kind = message->kind - STUB_FILES;
    if (kind >= sizeof(kinds) / sizeof(kinds[0])) {
        return -ENOSYS;
    }
    if (kinds[kind].paths == 0 && call->file == NULL) {
        return -EBADF;
    }
    if (kinds[kind].paths > 0 && has_root_user(fs)) {
        int64_t *both = &call->message->args[STUB_KEEPS_LINK];
        fs->user = call->user = is_application(fs) ? (uint32_t)((uint64_t)*both >> STUB_USER_SHIFT)
                                                   : fs->options.installed->member_user;
        fs->sandbox = call->sandbox = is_application(fs) ? (uint8_t)(*both >> STUB_SANDBOX_SHIFT)
                                                         : fs->options.installed->member_sandbox;
        *both &= 1;
    }
    struct slice rest = slice_of(message->payload, (size_t)message->len);
    int err = 0;
    if (kinds[kind].paths > 0) {
        uint64_t resolve = message->kind == STUB_FILE_OPEN ? (uint64_t)message->args[3] : 0;
        err = path_resolve(fs, call->file, take_path(call, &rest),
                           message->args[STUB_KEEPS_LINK] != 0, resolve, &call->path,
                           message->kind == STUB_FILE_OPEN ? &call->spelled : NULL);
    }
    if (kinds[kind].paths > 1 && err == 0) {
        err = path_resolve(fs, open_file_numbered(fs, message->args[1]), take_path(call, &rest),
                           true, 0, &call->path_to, NULL);
    }
    err = err != 0 ? err : call_check_access(call);
    return err != 0 ? err : run(call);
}

const struct filesystem_answer *filesystem_call(struct filesystem *fs,
                                                const struct stub_message *message)
{
    struct open_file *file = open_file_numbered(fs, message->args[0]);
    if (message->kind == STUB_FILE_CLOSE) {
        open_file_release(file);
        return NULL;
    }
    if ((message->thread == 0 && message->kind != STUB_FILE_WINDOW) ||
        message->len > STUB_PAYLOAD_MAX) {
        return NULL; /* a bad pointer has ended the system call while it wrote the message */
    }
    struct call *call = mem_alloc(fs->mem, sizeof(*call));
    size_t size = sizeof(*message) + (size_t)message->len;
    *call =
        (struct call){.fs = fs,
                      .message = memcpy(mem_alloc(fs->mem, size), message, size),
                      .file = file,
                      .payload = {.mem = fs->mem},
                      .again = {.run = try_again, .node = fs->options.node, .kind = ENGINE_DISK},
                      .again_ns = AGAIN_MIN_NS};
    list_push_back(&fs->calls, &call->link);
    if (file != NULL) {
        file->references++;
        open_file_follow_copy(file);
    }
    const struct filesystem_answer *answer = settle(call, begin(call));
    return message->thread != 0 ? answer : NULL;
}

uint32_t filesystem_list_open(const struct filesystem *fs, struct stub_server_file *out)
{
    uint32_t count = 0;
    for (size_t i = 0; i < fs->files.count && count < STUB_SERVER_FILES_MAX; i++) {
        const struct open_file *file = fs->files.items[i];
        if (file != NULL && file->handle != NULL && strlen(file->path) < sizeof(out->path)) {
            out[count].inode = object_key(&file->object);
            memcpy(out[count++].path, file->path, strlen(file->path) + 1);
        }
    }
    return count;
}

const char *filesystem_path(const struct filesystem *fs, int64_t number)
{
    const struct open_file *file = open_file_numbered(fs, number);
    return file != NULL ? file->path : "";
}
