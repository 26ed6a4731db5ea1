/* Lets the run see a call with a path before it is carried out, and deny it
 * (installed_files.check).
 */
#include <fcntl.h>

#include "base/turn.h"
#include "impl.h"

static enum file_access_kind kind_of(const struct stub_message *message)
{
    switch (message->kind) {
    case STUB_FILE_OPEN:
        return (message->args[1] & (O_ACCMODE | O_CREAT)) != 0 ? ACCESS_WRITE : ACCESS_READ;
    case STUB_FILE_CHANGE:
    case STUB_FILE_CHANGE_OWNER:
    case STUB_FILE_CUT:
    case STUB_FILE_MAKE_DIR:
    case STUB_FILE_MAKE_NODE:
    case STUB_FILE_LINK: return ACCESS_WRITE;
    case STUB_FILE_RENAME: return ACCESS_RENAME;
    case STUB_FILE_REMOVE: return ACCESS_REMOVE;
    default: return ACCESS_LOOK;
    }
}

static int check_path(struct call *call, const char *path)
{
    struct filesystem *fs = call->fs;
    const struct installed_files *files = fs->options.installed;
    struct file_access access = {path, kind_of(call->message), !is_application(fs), call->sandbox,
                                 NULL};
    struct object object;
    struct turn *turn = turn_enter(NULL);
    const int err = files->check(files->check_data, &access);
    turn_leave(turn);
    if (access.used_real_path != NULL) {
        struct user_file *used = user_file_at(fs->options.user_files, access.used_real_path);
        if (used != NULL) {
            user_file_use(fs->options.user_files, used);
        }
    }
    if (err == 0 || path_find(fs, path, &object) != 0) {
        return err;
    }
    /* A member's libraries lie wherever the real machine has them. */
    const bool is_library = access.is_by_member && object.source == SOURCE_REAL;
    const bool reports_existence = err == -EROFS && call->message->kind == STUB_FILE_MAKE_DIR;
    return is_library || reports_existence ? 0 : err;
}

int call_check_access(struct call *call)
{
    const struct installed_files *files = call->fs->options.installed;
    const int by_mounts = call->path != NULL ? mounts_check(call, kind_of(call->message)) : 0;
    if (by_mounts != 0) {
        call->is_denied = true;
        return by_mounts;
    }
    if (files == NULL || files->check == NULL || call->path == NULL ||
        call->message->payload[0] == '\0') {
        return 0;
    }
    int err = check_path(call, call->path);
    if (err == 0 && call->path_to != NULL) {
        err = check_path(call, call->path_to);
    }
    call->is_denied = err != 0;
    return err;
}
