/* Environment variables for members. */
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "impl.h"

#define NAME_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

/* Returns the length of the name in NAME=VALUE; 0: the text does not begin so. */
static size_t name_length(const char *text)
{
    size_t len = strspn(text, NAME_LETTERS);
    return text[len] == '=' ? len : 0;
}

/* Returns the flag that the variable would set without the checkers' knowledge; NULL: none. */
static const char *flag_of(const struct target *target, const char *name, struct mem *mem)
{
    if (target->driver != NULL || !slice_starts_with(slice_str(name), "ETCD_")) {
        return NULL;
    }
    char *flag = text_copy(mem, name + 5);
    for (char *c = flag; *c != '\0'; c++) {
        *c = (char)(*c == '_' ? '-' : *c | 0x20);
    }
    return !target->etcd || etcd_has_flag(target, flag) ? flag : NULL;
}

/* Returns the number of variables if none has this name. */
static size_t index_of(const struct flag_list *list, const char *name)
{
    size_t i = 0;
    while (i < list->count && strcmp(list->items[i].name, name) != 0) {
        i++;
    }
    return i;
}

void variables_set(struct target *target, const char *name, const char *value, struct mem *mem)
{
    struct flag_list *list = &target->variables;
    const size_t i = index_of(list, name);
    if (i == list->count) {
        list->items = mem_resize(mem, list->items, ++list->count * sizeof(list->items[0]));
    }
    list->items[i] = (struct flag){.name = name, .value = value};
}

int target_set_variables(struct target *target, struct text_list given, struct buf *why)
{
    target->env = given;
    for (size_t i = 0; i < given.count; i++) {
        const char *at = given.items[i];
        const size_t len = name_length(at);
        const char *name = mem_strdup(why->mem, at, len);
        const char *flag = flag_of(target, name, why->mem);
        if (len == 0 || index_of(&target->variables, name) == TARGET_VARIABLES_MAX) {
            buf_printf(why,
                       "--env takes up to %d of NAME=VALUE, with a name in capitals; not \"%s\"",
                       TARGET_VARIABLES_MAX, at);
            return ERR_USAGE;
        }
        if (flag != NULL) {
            buf_printf(why,
                       "--env: %s sets a flag, which the checks have to know; with a chart or "
                       "start script, set it there, and otherwise use --flag %s=VALUE",
                       name, flag);
            return ERR_USAGE;
        }
        variables_set(target, name, at + len + 1, why->mem);
    }
    return 0;
}

static bool file_has_text(const char *path, const char *text)
{
    struct stat status;
    bool found = false;
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    const size_t size = fstat(fd, &status) == 0 ? (size_t)status.st_size : 0;
    void *bytes = mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0);
    if (bytes != MAP_FAILED) {
        found = memmem(bytes, size, text, strlen(text)) != NULL;
        munmap(bytes, size);
    }
    close(fd);
    return found;
}

bool target_names_variable(const struct target *target, const char *name)
{
    bool found = file_has_text(target->path, name);
    for (size_t i = 0; i < target->program_count && !found; i++) {
        found = file_has_text(target->programs[i].path, name);
    }
    return found;
}
