/* Who owns a file, and who may use it. Only the machines of runbooks, pods and images have several
 * users. On all others, each program has the permissions of the owner. */
#include <linux/capability.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "impl.h"

struct ownership object_ownership(const struct filesystem *fs, const struct object *object)
{
    const struct disk_attributes *own = object->on_disk.attributes;
    struct ownership result = object->installed;
    result.permissions = object_permissions(object);
    if (own != NULL && own->mode != 0) {
        result.user = own->user;
        result.group = own->group;
    } else if (object->source == SOURCE_DISK && has_root_user(fs)) {
        result.user = result.group = fs->options.installed->data_user;
        if (object->type == S_IFDIR && fs->options.installed->is_container) {
            result.permissions = 0755; /* a volume, or a directory above one */
        }
    } else if (object->can_be_copied && image_owner(fs) != 0) {
        result.user = image_owner(fs);
        result.group = group_of(fs, result.user);
    } else if (object->user_file != NULL) {
        result.user = object->user_file->user;
        result.group = object->user_file->group;
        if (has_root(fs) && setup_of(fs) != NULL && setup_of(fs)->has_true_owners) {
            result.group = object->user_file->true_group;
            result.permissions = object->user_file->true_permissions;
        }
    }
    return result;
}

static bool caller_is_in(const struct filesystem *fs, uint32_t group)
{
    const struct sandbox *sandbox = caller_sandbox(fs);
    if (setup_of(fs) != NULL && group != 0 && group == setup_of(fs)->further_group &&
        fs->user == first_user(fs)) {
        return true;
    }
    return sandbox != NULL && sandbox->user == fs->user ? sandbox_has_group(sandbox, group)
                                                        : group == group_of(fs, fs->user);
}

static bool caller_has(const struct filesystem *fs, unsigned capability)
{
    return fs->user == 0 && (setup_of(fs) == NULL ||
                             (setup_of(fs)->dropped_capabilities & CAP_TO_MASK(capability)) == 0);
}

bool object_allows(const struct filesystem *fs, const struct object *object, uint32_t wanted)
{
    const struct ownership own = object_ownership(fs, object);
    uint32_t granted = own.permissions >> 6;
    if (!has_root_user(fs)) {
        return (wanted & ~granted) == 0;
    }
    const bool has_true_owner =
        object->source == SOURCE_DISK ||
        (has_root(fs) && setup_of(fs) != NULL && setup_of(fs)->has_true_owners);
    if (has_true_owner ? caller_has(fs, CAP_DAC_OVERRIDE) : fs->user == 0) {
        const bool can_run = object->type == S_IFDIR || (own.permissions & 0111) != 0;
        granted = (can_run ? X_OK : 0) | R_OK | (object_can_change(object) ? W_OK : granted);
    } else if (object->user_file != NULL && !has_root(fs)) {
        granted &= ~(uint32_t)W_OK; /* the owners on the real machine must not matter */
    } else if (fs->user != own.user) {
        granted = caller_is_in(fs, own.group) ? own.permissions >> 3 : own.permissions;
    }
    return (wanted & ~granted) == 0;
}

bool caller_owns(const struct filesystem *fs, const struct object *object)
{
    return caller_has(fs, CAP_FOWNER) || fs->user == object_ownership(fs, object).user;
}

int64_t call_change_owner(struct call *call)
{
    struct filesystem *fs = call->fs;
    const int64_t *args = call->message->args;
    struct object object;
    int err = call_find(call, &object);
    if (err != 0) {
        return err;
    }
    const struct ownership before = object_ownership(fs, &object);
    const uint32_t user = args[1] != -1 ? (uint32_t)args[1] : before.user;
    const uint32_t group = args[2] != -1 ? (uint32_t)args[2] : before.group;
    const bool gives_away =
        user != before.user || (group != before.group && !caller_is_in(fs, group));
    if (!caller_has(fs, CAP_CHOWN) && (fs->user != before.user || gives_away)) {
        return -EPERM;
    }
    if (user == before.user && group == before.group) {
        return 0;
    }
    err = copy_up(fs, call->path, COPY_WHOLE, &object);
    struct disk_attributes *own = err == 0 ? object_attributes(fs, &object) : NULL;
    if (own != NULL) {
        own->user = user;
        own->group = group;
        note_file_event(fs, call->path, &object, IN_ATTRIB);
    }
    return err;
}
