/* Looks at the files of a machine as its programs see them. */
#include <sys/stat.h>

#include "base/each.h"
#include "base/text.h"
#include "impl.h"

const char *path_last_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL ? slash + 1 : path;
}

bool path_is_in(const char *path, const char *directory)
{
    const size_t len = strcmp(directory, "/") != 0 ? strlen(directory) : 0;
    return strncmp(path, directory, len) == 0 && (path[len] == '\0' || path[len] == '/');
}

static bool is_program(struct agent *agent, const char *path)
{
    const int mode = agent_find_file(agent, path, false, NULL);
    return mode > 0 && S_ISREG((unsigned)mode) && (mode & 0111) != 0;
}

const char *files_find_program(struct host *host, struct agent *agent, const char *name,
                               const char *search_path)
{
    if (strchr(name, '/') != NULL) {
        return is_program(agent, name) ? name : NULL;
    }
    for (struct slice rest = slice_str(search_path != NULL ? search_path : SYSTEM_PATH);
         rest.len > 0;) {
        const char *directory = journal_shared(host->journal, slice_cut(&rest, ':'));
        const char *path = text_printf(host->journal->mem, "%s/%s", directory, name);
        if (is_program(agent, path)) {
            return path;
        }
    }
    return NULL;
}

bool files_have(struct host *host, const char *path, bool keeps_link)
{
    return agent_find_file(host->init, path, keeps_link, NULL) > 0;
}

const char *files_resolve(struct host *host, const char *path)
{
    struct buf resolved = {.mem = host->mem};
    (void)agent_find_file(host->init, path, false, &resolved);
    path = journal_shared(host->journal, slice_str(buf_cstr(&resolved)));
    buf_fini(&resolved);
    return path;
}

struct listing {
    struct host *host;
    const char *directory;
    struct words *names;
};

static void add_name(void *data, const char *name, bool is_durable)
{
    const struct listing *listing = data;
    struct host *host = listing->host;
    (void)is_durable;
    name = journal_shared(host->journal, slice_of(name, strcspn(name, "/")));
    char *path = text_printf(host->mem, "%s/%s", listing->directory, name);
    if (files_have(host, path, true)) {
        words_add(host->mem, listing->names, name);
    }
    mem_free(host->mem, path);
}

void files_list(struct host *host, const char *directory, struct words *names)
{
    struct listing listing = {host, directory, names};
    machine_disk_visit(host->machine, directory, add_name, &listing);
    ARRAY_EACH (file, host->files.list) {
        if (path_is_in(file->path, directory) && strcmp(file->path, directory) != 0) {
            add_name(&listing, file->path + strlen(directory) + 1, true);
        }
    }
    words_sort(names);
}
