/* The directory tree: the names that readers see, the durable names, and changes that are not
 * durable yet. */
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/text.h"
#include "impl.h"

/* Files and directories (inodes), with reference counts. */

struct inode *inode_new(struct disk *disk, bool is_directory)
{
    struct inode *inode = mem_zalloc(disk->mem, 1, sizeof(*inode));
    inode->disk = disk;
    inode->number = ++disk->inode_last;
    inode->is_directory = is_directory;
    list_init(&inode->pending);
    list_init(&inode->damages);
    list_init(&inode->failed);
    map_init(&inode->failed_by_index, disk->mem);
    list_push_back(&disk->inodes, &inode->link);
    return inode;
}

void inode_hold(struct inode *inode)
{
    inode->refs++;
}

static void set_binding(struct inode **at, struct inode *to)
{
    struct inode *before = *at;
    if (to != NULL) {
        inode_hold(to);
    }
    *at = to;
    if (before != NULL) {
        inode_release(before);
    }
}

static void set_visible(struct entry *entry, struct inode *to)
{
    if (entry->now != NULL) {
        entry->now->links--;
    }
    if (to != NULL) {
        to->links++;
    }
    set_binding(&entry->now, to);
}

void names_add_durable(struct inode *dir, const char *name, struct inode *inode)
{
    struct entry *entry = names_entry(dir, name, true);
    set_visible(entry, inode);
    set_binding(&entry->durable, inode);
}

void names_clear(struct inode *dir)
{
    for (size_t i = 0; i < dir->entry_count; i++) {
        struct entry *entry = dir->entries[i];
        set_visible(entry, NULL);
        set_binding(&entry->durable, NULL);
        mem_free(dir->disk->mem, entry->name);
        mem_free(dir->disk->mem, entry);
    }
    mem_free(dir->disk->mem, dir->entries);
    dir->entries = NULL;
    dir->entry_count = 0;
    dir->entry_cap = 0;
}

void inode_release(struct inode *inode)
{
    ASSERT(inode->refs > 0);
    if (--inode->refs > 0) {
        return;
    }
    names_clear(inode);
    inode_clear(inode);
    inode_set_origin(inode, NULL);
    list_remove(&inode->link);
    mem_free(inode->disk->mem, inode);
}

/* Entries of a directory. They are an array that is sorted by name. */

static size_t entry_place(const struct inode *dir, const char *name, bool *found)
{
    size_t low = 0;
    size_t high = dir->entry_count;
    while (low < high) {
        size_t mid = low + (high - low) / 2;
        int order = strcmp(dir->entries[mid]->name, name);
        if (order == 0) {
            *found = true;
            return mid;
        }
        if (order < 0) {
            low = mid + 1;
        } else {
            high = mid;
        }
    }
    *found = false;
    return low;
}

struct entry *names_entry(struct inode *dir, const char *name, bool create)
{
    bool found;
    size_t at = entry_place(dir, name, &found);
    if (found || !create) {
        return found ? dir->entries[at] : NULL;
    }
    struct mem *mem = dir->disk->mem;
    ARRAY_ROOM(mem, dir->entries, dir->entry_count, dir->entry_cap);
    memmove(dir->entries + at + 1, dir->entries + at,
            (dir->entry_count - at) * sizeof(struct entry *));
    struct entry *entry = mem_zalloc(mem, 1, sizeof(*entry));
    entry->name = text_copy(mem, name);
    dir->entries[at] = entry;
    dir->entry_count++;
    return entry;
}

/* Frees a directory entry if readers do not see its name, the name is not durable, and no change of
 * it is pending. */
static void entry_tidy(struct inode *dir, struct entry *entry)
{
    if (entry->now != NULL || entry->durable != NULL || entry->pending > 0 ||
        entry->hides_original) {
        return;
    }
    bool found;
    size_t at = entry_place(dir, entry->name, &found);
    ASSERT(found);
    dir->entry_count--;
    memmove(dir->entries + at, dir->entries + at + 1,
            (dir->entry_count - at) * sizeof(struct entry *));
    mem_free(dir->disk->mem, entry->name);
    mem_free(dir->disk->mem, entry);
}

void names_drop(struct inode *dir, struct entry *entry)
{
    set_visible(entry, NULL);
    set_binding(&entry->durable, NULL);
    entry->hides_original = false;
    entry_tidy(dir, entry);
}

bool names_empty(const struct inode *dir)
{
    for (size_t i = 0; i < dir->entry_count; i++) {
        if (dir->entries[i]->now != NULL) {
            return false;
        }
    }
    return true;
}

/* Copies the next component of the path to `name` and moves `path` behind it. Returns 1; 0 at the
 * end of the path; ERR_INVALID if the component is too long or "..". */
static int next_component(const char **path, char *name)
{
    const char *p = *path;
    while (*p == '/' || (p[0] == '.' && (p[1] == '/' || p[1] == '\0'))) {
        p++;
    }
    size_t len = 0;
    while (p[len] != '\0' && p[len] != '/') {
        len++;
    }
    *path = p + len;
    if (len == 0) {
        return 0;
    }
    if (len > NAME_BYTES_MAX || (len == 2 && p[0] == '.' && p[1] == '.')) {
        return ERR_INVALID;
    }
    memcpy(name, p, len);
    name[len] = '\0';
    return 1;
}

struct inode *names_find(const struct disk *disk, const char *path)
{
    char name[NAME_BYTES_MAX + 1];
    struct inode *at = binds_start(disk, &path, false);
    int more;
    while ((more = next_component(&path, name)) > 0) {
        struct entry *entry = at->is_directory ? names_entry(at, name, false) : NULL;
        if (entry == NULL || entry->now == NULL) {
            return NULL;
        }
        at = entry->now;
    }
    return more == 0 ? at : NULL;
}

/* Follows a path through the directory tree. The function `of` returns the file or directory to
 * which a name refers: the visible or the durable one. Returns NULL if a name on the path refers to
 * nothing. */
static struct inode *follow(const struct disk *disk, const char *path,
                            struct inode *(*of)(const struct entry *entry))
{
    char name[NAME_BYTES_MAX + 1];
    struct inode *at = binds_start(disk, &path, false);
    int more;
    while ((more = next_component(&path, name)) > 0) {
        struct entry *entry = at->is_directory ? names_entry(at, name, false) : NULL;
        at = entry != NULL ? of(entry) : NULL;
        if (at == NULL) {
            return NULL;
        }
    }
    return more == 0 ? at : NULL;
}

static struct inode *bound_durable(const struct entry *entry)
{
    return entry->durable;
}

bool names_is_certain(const struct entry *entry)
{
    return entry->pending == entry->superseded && entry->now == entry->durable;
}

static struct inode *bound_certainly(const struct entry *entry)
{
    return names_is_certain(entry) ? entry->durable : NULL;
}

/* Returns what the name would durably refer to if no sync had been a false one; NULL if another
 * change of it is pending. */
static struct inode *bound_trustingly(const struct entry *entry)
{
    bool false_sync =
        entry->false_sync > 0 && entry->false_sync == entry->pending - entry->superseded;
    return false_sync ? entry->now : bound_certainly(entry);
}

struct inode *names_find_durable(const struct disk *disk, const char *path)
{
    return follow(disk, path, bound_durable);
}

struct inode *names_find_certain(const struct disk *disk, const char *path, bool trusting)
{
    return follow(disk, path, trusting ? bound_trustingly : bound_certainly);
}

int names_parent(const struct disk *disk, const char *path, struct inode **dir, char *name)
{
    char next[NAME_BYTES_MAX + 1];
    struct inode *at = binds_start(disk, &path, true);
    int more = next_component(&path, name);
    if (more <= 0) {
        return more < 0 ? more : ERR_INVALID;
    }
    while ((more = next_component(&path, next)) > 0) {
        struct entry *entry = names_entry(at, name, false);
        if (entry == NULL || entry->now == NULL || !entry->now->is_directory) {
            return ERR_NOT_FOUND;
        }
        at = entry->now;
        memcpy(name, next, sizeof(next));
    }
    *dir = at;
    return more;
}

/* Changes of names, which become durable with a sync of their directory. */

static struct name_change *change_new(struct disk *disk)
{
    struct name_change *change = mem_zalloc(disk->mem, 1, sizeof(*change));
    change->serial = ++disk->serial;
    change->at_ns = disk->engine->now_ns;
    disk->dirty_bytes += PAGE_BYTES;
    change->key = change_key(disk);
    list_push_back(&disk->names, &change->link);
    return change;
}

static void note_relinked(struct inode *inode, uint64_t serial)
{
    if (inode != NULL) {
        inode->touched = inode->relinked = serial;
        inode->reshaped = inode->refs == 0 ? serial : inode->reshaped; /* it is new */
    }
}

static void change_add(struct name_change *change, struct inode *dir, const char *name,
                       struct inode *to)
{
    struct entry *entry = names_entry(dir, name, true);
    size_t i = change->count++;
    note_relinked(dir, change->serial);
    note_relinked(entry->now, change->serial);
    note_relinked(to, change->serial);
    inode_hold(dir);
    if (to != NULL) {
        inode_hold(to);
    }
    change->binding[i].dir = dir;
    change->binding[i].entry = entry;
    change->binding[i].to = to;
    entry->pending++;
    entry->superseded = entry->lost;
    set_visible(entry, to);
}

/* Ends a pending change of names: makes it durable, or drops it. */
static void change_end(struct disk *disk, struct name_change *change, bool durable)
{
    list_remove(&change->link);
    if (change->file != NULL) {
        if (durable) {
            journal_apply(change->file, change->serial);
        }
        inode_release(change->file);
    }
    for (size_t i = 0; i < change->count; i++) {
        struct inode *dir = change->binding[i].dir;
        struct entry *entry = change->binding[i].entry;
        struct inode *to = change->binding[i].to;
        if (durable) {
            set_binding(&entry->durable, to);
        }
        entry->pending--;
        entry->false_sync -= change->false_sync != 0;
        entry->lost -= change->lost;
        entry->superseded -= change->lost && entry->superseded > 0;
        entry_tidy(dir, entry);
        if (to != NULL) {
            inode_release(to);
        }
        inode_release(dir);
    }
    mem_free(disk->mem, change);
}

void names_bind(struct inode *dir, const char *name, struct inode *to)
{
    struct name_change *change = change_new(dir->disk);
    change_add(change, dir, name, to);
    if (dir->attributes.is_in_memory) {
        if (to != NULL) {
            to->attributes.is_in_memory = true;
        }
        change_end(dir->disk, change, true);
    }
}

void names_rename(struct inode *from_dir, const char *from, struct inode *to_dir, const char *to,
                  bool exchanges)
{
    struct entry *entry = names_entry(from_dir, from, false);
    ASSERT(entry != NULL && entry->now != NULL);
    struct inode *inode = entry->now;
    struct inode *other = names_entry(to_dir, to, true)->now;
    struct name_change *change = change_new(from_dir->disk);
    /* The durable name or a pending change keeps `other` alive meanwhile. */
    change_add(change, to_dir, to, inode);
    change_add(change, from_dir, from, exchanges ? other : NULL);
    if (from_dir->attributes.is_in_memory) {
        change_end(from_dir->disk, change, true);
    }
}

int names_make_dirs(struct disk *disk, const char *path)
{
    char name[NAME_BYTES_MAX + 1];
    struct inode *at = binds_start(disk, &path, false);
    int more;
    while ((more = next_component(&path, name)) > 0) {
        struct entry *entry = names_entry(at, name, false);
        if (entry == NULL || entry->now == NULL) {
            names_bind(at, name, inode_new(disk, true));
            entry = names_entry(at, name, false);
        } else if (!entry->now->is_directory) {
            return ERR_EXISTS;
        }
        at = entry->now;
    }
    return more;
}

static bool change_touches(const struct name_change *change, const struct inode *dir)
{
    for (size_t i = 0; i < change->count; i++) {
        if (change->binding[i].dir == dir) {
            return true;
        }
    }
    return dir == NULL;
}

/* Returns the other directory of the latest pending rename between `dir` and another directory, and
 * sets `until` to the rename's serial. A sync of `dir` makes the rename durable, so earlier changes
 * in the other directory have to become durable too. NULL if there is no such rename. */
static const struct inode *tied_to(const struct disk *disk, const struct inode *dir,
                                   uint64_t serial, uint64_t *until)
{
    const struct inode *other = NULL;
    list_each (it, &disk->names) {
        const struct name_change *change = container_of(it, struct name_change, link);
        if (change->serial > serial) {
            break;
        }
        if (change->count == 2 && change_touches(change, dir) &&
            change->binding[0].dir != change->binding[1].dir) {
            other = change->binding[0].dir == dir ? change->binding[1].dir : change->binding[0].dir;
            *until = change->serial;
        }
    }
    return other;
}

static void sync_one(struct disk *disk, const struct inode *dir, uint64_t serial)
{
    list_each_safe (it, &disk->names) {
        struct name_change *change = container_of(it, struct name_change, link);
        if (change->serial > serial) {
            break;
        }
        if (!change->lost && change_touches(change, dir)) {
            change_end(disk, change, true);
        }
    }
}

void names_sync(struct disk *disk, struct inode *dir, uint64_t serial)
{
    if (list_empty(&disk->names) || serial == 0) {
        return;
    }
    if (dir == NULL) {
        sync_one(disk, NULL, serial);
        return;
    }
    inode_hold(dir);
    uint64_t until = 0;
    const struct inode *other = tied_to(disk, dir, serial, &until);
    if (other != NULL) {
        list_each_safe (it, &disk->names) {
            struct name_change *change = container_of(it, struct name_change, link);
            if (change->serial <= until && !change->lost) {
                change_end(disk, change, true);
            }
        }
    }
    sync_one(disk, dir, serial);
    inode_release(dir);
}

void names_lose(struct disk *disk, struct inode *dir, uint64_t serial)
{
    list_each (it, &disk->names) {
        struct name_change *change = container_of(it, struct name_change, link);
        if (change->serial > serial || change->false_sync != 0 || change->lost ||
            !change_touches(change, dir)) {
            continue;
        }
        change->lost = true;
        for (size_t i = 0; i < change->count; i++) {
            change->binding[i].entry->lost++;
        }
    }
}

void names_sync_falsely(struct disk *disk, struct inode *dir, uint64_t serial, uint32_t fault)
{
    list_each (it, &disk->names) {
        struct name_change *change = container_of(it, struct name_change, link);
        if (change->serial > serial || change->false_sync != 0 || change->lost ||
            !change_touches(change, dir)) {
            continue;
        }
        change->false_sync = fault;
        for (size_t i = 0; i < change->count; i++) {
            change->binding[i].entry->false_sync++;
        }
    }
}

void names_end_false_syncs(struct disk *disk, uint32_t fault)
{
    list_each_safe (it, &disk->names) {
        struct name_change *change = container_of(it, struct name_change, link);
        if (change->false_sync != 0 && (fault == 0 || change->false_sync == fault)) {
            change_end(disk, change, true);
        }
    }
}

void names_forget(struct disk *disk)
{
    while (!list_empty(&disk->names)) {
        change_end(disk, container_of(disk->names.next, struct name_change, link), false);
    }
}

/* Lets readers see only the durable names below the directory, after a power failure. The loop runs
 * backwards because it removes entries. */
static void revert(struct inode *dir)
{
    for (size_t i = dir->entry_count; i > 0; i--) {
        struct entry *entry = dir->entries[i - 1];
        set_visible(entry, entry->durable);
        if (entry->durable == NULL) {
            entry_tidy(dir, entry);
        } else if (entry->durable->attributes.is_in_memory) {
            names_clear(entry->durable);
        } else if (entry->durable->is_directory) {
            revert(entry->durable);
        }
    }
}

const char *names_of_file(const struct inode *file)
{
    list_each (it, &file->disk->inodes) {
        const struct inode *dir = container_of(it, struct inode, link);
        for (size_t i = 0; i < dir->entry_count; i++) {
            if (dir->entries[i]->now == file || dir->entries[i]->durable == file) {
                return dir->entries[i]->name;
            }
        }
    }
    return "a removed file";
}

static void trace_undone(struct disk *disk, const struct name_change *change, const char *suffix)
{
    if (change->file != NULL) {
        engine_trace(disk->engine, disk->user, "damage",
                     "the power failure undoes a change of the %s of %s: %s%s",
                     change->old_mode != 0 ? "mode" : "size or blocks", names_of_file(change->file),
                     change->false_sync != 0 ? "an fsync was acknowledged without persisting it"
                                             : "it was not fsynced",
                     suffix);
        return;
    }
    size_t last = change->count - 1;
    const char *what = last > 0                        ? "renaming"
                       : change->binding[0].to != NULL ? "creation"
                                                       : "removal";
    engine_trace(disk->engine, disk->user, "damage",
                 "the power failure undoes the %s of %s%s%s: %s%s", what,
                 change->binding[last].entry->name, last > 0 ? " to " : "",
                 last > 0 ? change->binding[0].entry->name : "",
                 change->false_sync != 0 ? "an fsync was acknowledged without persisting it"
                                         : "its directory was not fsynced",
                 suffix);
}

void names_note_undone(struct disk *disk, const struct name_change *change, const char *suffix)
{
    if (engine_traced(disk->engine)) {
        trace_undone(disk, change, suffix);
    }
    disk->counts.names_dropped += change->file == NULL;
    disk->counts.false_syncs_lost += change->false_sync != 0;
}

void names_revert(struct disk *disk)
{
    names_forget(disk);
    revert(disk->root);
}

void names_power_off(struct disk *disk)
{
    struct disk_options shares = fault_power(disk);
    while (!list_empty(&disk->names)) {
        struct name_change *change = container_of(disk->names.next, struct name_change, link);
        struct rng draw = draw_from(change->key, DRAW_POWER, disk->counts.power_failures);
        bool kept = !rng_chance(&draw, shares.name_drop_ppm) ||
                    (change->false_sync != 0 && disk->keep_false_syncs);
        if (!kept) {
            names_note_undone(disk, change, "");
        }
        change_end(disk, change, kept && !change->lost);
    }
    names_revert(disk);
}
