/* The modes and times of files, and the events that change them. Reads leave the
 * time of access as it is, as with the mount option noatime. */
#include <sys/inotify.h>

#include "base/duration.h"
#include "impl.h"

uint32_t object_permissions(const struct object *object)
{
    const struct disk_attributes *own = object->on_disk.attributes;
    if (own != NULL && own->mode != 0) {
        return own->mode & ALLPERMS;
    }
    if (object->source == SOURCE_DISK) {
        return object->type == S_IFDIR ? 0700 : 0600;
    }
    if (object->type == S_IFLNK) {
        return ACCESSPERMS;
    }
    if (object->installed.permissions != 0) {
        return object->installed.permissions;
    }
    if (object->user_file != NULL) {
        return object->user_file->permissions;
    }
    if (object->can_be_copied) {
        return object->type == S_IFDIR || object->is_installed_program ? 0755 : 0644;
    }
    return object->type == S_IFCHR ? 0666 : 0555;
}

bool object_can_change(const struct object *object)
{
    return object->source == SOURCE_DISK || object->can_be_copied;
}

uint64_t object_key(const struct object *object)
{
    return (object->inode << 1 & INT64_MAX) | (object->source == SOURCE_DISK && !object->is_copy);
}

static int64_t now_ns(const struct filesystem *fs)
{
    return fs->options.wall_ns(fs->options.data);
}

void object_begin(struct filesystem *fs, const struct object *object, uint32_t mode)
{
    struct disk_attributes *own = object->on_disk.attributes;
    const bool is_restored =
        has_root_user(fs) && !is_application(fs) && fs->options.installed->restores_data;
    own->user = is_restored ? fs->options.installed->data_user : fs->user;
    const struct sandbox *sandbox = caller_sandbox(fs);
    own->group = sandbox != NULL && sandbox->user == own->user ? sandbox->groups[0]
                                                               : group_of(fs, own->user);
    const bool has_umask = has_root_user(fs) && !is_application(fs) && fs->naming != NULL;
    own->mode = has_umask ? mode & ~fs->options.installed->member_umask : mode;
    own->access_ns = own->modify_ns = own->change_ns = now_ns(fs);
}

void object_inherit_group(const struct filesystem *fs, const char *path,
                          const struct object *object)
{
    struct object parent;
    if (path_find_parent(fs, path, &parent) == 0 && (object_permissions(&parent) & S_ISGID) != 0) {
        object->on_disk.attributes->group = object_ownership(fs, &parent).group;
    }
}

struct disk_attributes *object_attributes(struct filesystem *fs, const struct object *object)
{
    struct disk_attributes *own = object->on_disk.attributes;
    if (own != NULL && own->mode == 0) {
        const struct ownership before = object_ownership(fs, object);
        object_begin(fs, object, object->type | before.permissions);
        own->user = before.user;
        own->group = before.group;
    }
    return own;
}

static void stamp(struct filesystem *fs, const struct object *object, bool is_modified)
{
    struct disk_attributes *own = object_attributes(fs, object);
    if (own != NULL) {
        own->change_ns = now_ns(fs);
        own->modify_ns = is_modified ? own->change_ns : own->modify_ns;
    }
}

void note_notice(struct filesystem *fs, const struct object *watched, uint32_t mask,
                 const char *name)
{
    if (fs->has_watches) {
        fs->options.noticed(fs->options.data, object_key(watched), mask,
                            (mask & IN_MOVE) != 0 ? fs->renames : 0, name);
    }
}

static uint32_t mask_for(const struct object *object, uint32_t event)
{
    return event | (object->type == S_IFDIR ? IN_ISDIR : 0);
}

void note_file_event(struct filesystem *fs, const char *path, const struct object *object,
                     uint32_t event)
{
    struct object parent;
    if (event == IN_MODIFY || event == IN_ATTRIB || event == IN_MOVE_SELF) {
        stamp(fs, object, event == IN_MODIFY);
    }
    if (fs->has_watches && object->source == SOURCE_TEXT && path != NULL && is_given_path(path)) {
        given_note_event(fs, path, object, mask_for(object, event));
    }
    if (!fs->has_watches || object->source != SOURCE_DISK) {
        return;
    }
    if (path != NULL && path_find_parent(fs, path, &parent) == 0) {
        note_notice(fs, &parent,
                    mask_for(object, event) | (object->on_disk.links == 0 ? IN_EXCL_UNLINK : 0),
                    strrchr(path, '/') + 1);
    }
    note_notice(fs, object, event == IN_MOVE_SELF ? event : mask_for(object, event), "");
}

void note_open_file_event(const struct open_file *file, uint32_t event)
{
    const struct object object = object_of_file(file);
    note_file_event(file->fs, file->path, &object, event);
}

void note_name_event(struct filesystem *fs, const char *path, const struct object *object,
                     uint32_t event)
{
    struct object parent;
    if (path_find_parent(fs, path, &parent) == 0) {
        stamp(fs, &parent, true);
        note_notice(fs, &parent, mask_for(object, event), strrchr(path, '/') + 1);
    }
}

void note_unlinked(struct filesystem *fs, const struct object *object)
{
    if (object->type != S_IFDIR) {
        note_notice(fs, object, IN_ATTRIB, "");
    }
    if (object->on_disk.links == 1) {
        note_notice(fs, object, IN_DELETE_SELF, "");
    }
}

static void set_time(const struct filesystem *fs, int64_t *own_ns, int64_t new_ns)
{
    if (new_ns != STUB_TIME_KEPT) {
        *own_ns = new_ns == STUB_TIME_NOW ? now_ns(fs) : new_ns;
    }
}

int64_t call_change(struct call *call)
{
    const int64_t *args = call->message->args;
    struct object object;
    int err = call_find(call, &object);
    if (err == 0 && args[1] >= 0 && !caller_owns(call->fs, &object)) {
        return -EPERM;
    }
    if (err == 0 && object.can_be_copied) {
        if (args[1] < 0 && args[2] == STUB_TIME_KEPT && args[3] == STUB_TIME_KEPT) {
            return 0; /* a chown to the only owner */
        }
        err = copy_up(call->fs, call->path, COPY_WHOLE, &object);
    }
    if (err != 0 || object.source != SOURCE_DISK) {
        return err != 0                   ? err
               : object.type != S_IFCHR   ? -EROFS
               : args[2] == STUB_TIME_NOW ? 0
                                          : -EPERM;
    }
    struct disk_attributes *own = object_attributes(call->fs, &object);
    if (own != NULL) {
        if (args[1] >= 0) {
            disk_set_mode(&object.on_disk, object.type | ((uint32_t)args[1] & ALLPERMS));
        }
        set_time(call->fs, &own->access_ns, args[2]);
        set_time(call->fs, &own->modify_ns, args[3]);
        note_file_event(call->fs, call->path, &object, IN_ATTRIB);
    }
    return 0;
}
