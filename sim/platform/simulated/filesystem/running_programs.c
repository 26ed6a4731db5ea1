/* The files of the servers that run. As on Linux, they can be removed or replaced, but not written.
 */
#include "impl.h"

void filesystem_hold_program(struct filesystem *fs, uint32_t process, const char *path)
{
    struct object object;
    if (path_find(fs, path, &object) == 0) {
        *ARRAY_PUSH(fs->mem, fs->running) = (struct running_program){process, object_key(&object)};
    }
}

void filesystem_release_program(struct filesystem *fs, uint32_t process)
{
    for (size_t i = fs->running.count; i-- > 0;) {
        if (fs->running.items[i].process == process) {
            fs->running.items[i] = fs->running.items[--fs->running.count];
        }
    }
}

bool object_is_running(const struct filesystem *fs, const struct object *object)
{
    for (size_t i = 0; i < fs->running.count; i++) {
        if (fs->running.items[i].key == object_key(object)) {
            return true;
        }
    }
    return false;
}
