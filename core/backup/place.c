#include "place.h"

#include "base/assert.h"
#include "base/probe.h"
#include "base/text.h"

static char *join(struct env *env, struct slice a, const char *b)
{
    struct buf text;
    buf_init(&text, env->mem);
    buf_add_slice(&text, a);
    buf_add_str(&text, b);
    char *copy = text_copy_slice(env->mem, buf_slice(&text));
    buf_fini(&text);
    return copy;
}

static struct slice without_slashes(const char *path)
{
    struct slice s = slice_str(path);
    while (s.len > 1 && s.ptr[s.len - 1] == '/') {
        s.len--;
    }
    return s;
}

static void add_dir(struct backup_place *place, const char *flag, struct slice name)
{
    place->dirs[place->count++] = (struct backup_dir){
        .flag = flag, .temp = join(place->env, name, ".part"), .name = join(place->env, name, "")};
}

int backup_place_init(struct backup_place *place, struct env *env, const char *data_dir,
                      const char *wal_dir)
{
    *place = (struct backup_place){.env = env};
    buf_init(&place->words, env->mem);
    struct slice data = without_slashes(data_dir);
    struct slice wal = without_slashes(wal_dir);
    bool within =
        wal.len > data.len && memcmp(wal.ptr, data.ptr, data.len) == 0 && wal.ptr[data.len] == '/';
    if (slice_eq(wal, data)) {
        buf_printf(&place->words, "--wal-dir and --data-dir are both \"%s\"; name two directories",
                   data_dir);
        return ERR_INVALID;
    }
    if (wal.len > 0 && !within) {
        add_dir(place, "wal-dir", wal);
        place->wal_dir = join(env, wal, ".part");
    }
    add_dir(place, "data-dir", data);
    if (within) {
        struct slice temp = slice_str(backup_place_data(place));
        struct buf rest;
        buf_init(&rest, env->mem);
        buf_add_slice(&rest, slice_from(wal, data.len));
        place->wal_dir = join(env, temp, buf_cstr(&rest));
        buf_fini(&rest);
    }
    return 0;
}

void backup_place_fini(struct backup_place *place)
{
    if (place->env == NULL) {
        return;
    }
    struct mem *mem = place->env->mem;
    for (size_t i = 0; i < place->count; i++) {
        mem_free(mem, place->dirs[i].temp);
        mem_free(mem, place->dirs[i].name);
    }
    mem_free(mem, place->wal_dir);
    buf_fini(&place->words);
}

const char *backup_place_data(const struct backup_place *place)
{
    return place->dirs[place->count - 1].temp;
}

static struct env_disk_req *request(struct backup_place *place,
                                    void (*done)(struct env_disk_req *req, int status))
{
    place->req = (struct env_disk_req){.done = done, .data = place};
    return &place->req;
}

/* Looking -------------------------------------------------------------------------------------- */

static void looked_for(struct env_disk_req *req, int status);

/* Checks the data directory before the directory of the log, so that an error names the data
 * directory first, as in etcdctl. */
static void look_for_next(struct backup_place *place)
{
    if (place->at == 0 && !place->temps) {
        place->temps = true;
        place->at = place->count;
    }
    if (place->at == 0) {
        place->done(place, 0);
        return;
    }
    const struct backup_dir *dir = &place->dirs[--place->at];
    env_disk_stat(place->env, request(place, looked_for), place->temps ? dir->temp : dir->name);
}

static void looked_for(struct env_disk_req *req, int status)
{
    struct backup_place *place = req->data;
    const struct backup_dir *dir = &place->dirs[place->at];
    if (status == ERR_NOT_FOUND) {
        look_for_next(place);
        return;
    }
    if (status != 0) {
        buf_printf(&place->words, "cannot access %s: %s", place->temps ? dir->temp : dir->name,
                   err_text(status));
    } else if (place->temps) {
        PROBE("backup.broken_off");
        buf_printf(&place->words, "%s was left by an interrupted restore; remove it", dir->temp);
    } else {
        buf_printf(&place->words, "%s \"%s\" exists", dir->flag, dir->name);
    }
    place->done(place, status == 0 ? ERR_EXISTS : status);
}

void backup_place_look(struct backup_place *place,
                       void (*done)(struct backup_place *place, int err))
{
    place->done = done;
    place->at = place->count;
    place->temps = false;
    look_for_next(place);
}

/* Renaming ------------------------------------------------------------------------------------- */

static void renamed(struct env_disk_req *req, int status);

static void rename_next(struct backup_place *place)
{
    if (place->at == place->count) {
        place->done(place, 0);
        return;
    }
    const struct backup_dir *dir = &place->dirs[place->at];
    env_disk_rename(place->env, request(place, renamed), dir->temp, dir->name);
}

static void parent_synced(struct env_disk_req *req, int status)
{
    struct backup_place *place = req->data;
    if (status != 0) {
        buf_printf(&place->words, "cannot sync the directory of %s: %s",
                   place->dirs[place->at].name, err_text(status));
        place->done(place, status);
        return;
    }
    place->at++;
    rename_next(place);
}

static void renamed(struct env_disk_req *req, int status)
{
    struct backup_place *place = req->data;
    const struct backup_dir *dir = &place->dirs[place->at];
    if (status != 0) {
        buf_printf(&place->words, "cannot rename %s: %s", dir->temp, err_text(status));
        place->done(place, status);
        return;
    }
    /* Shortens `temp`, which is no longer needed, to the path of the parent directory. */
    char *path = dir->temp;
    size_t len = strlen(path);
    while (len > 0 && path[len - 1] != '/') {
        len--;
    }
    while (len > 1 && path[len - 1] == '/') {
        len--;
    }
    if (len == 0) {
        path[len++] = '.';
    }
    path[len] = '\0';
    env_disk_sync_dir(place->env, request(place, parent_synced), path);
}

void backup_place_rename(struct backup_place *place,
                         void (*done)(struct backup_place *place, int err))
{
    place->done = done;
    place->at = 0;
    rename_next(place);
}
