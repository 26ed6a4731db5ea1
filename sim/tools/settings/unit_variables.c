/* The variables that a unit gives to etcd: its own, and those of the given environment files. */
#include <fnmatch.h>

#include "base/each.h"
#include "impl.h"

#define NOT_NAMED SIZE_MAX

static const char *path_of(const struct systemd_word *entry)
{
    return *entry->text == '-' ? entry->text + 1 : entry->text;
}

/* Returns how many names at the end of the path match those of the pattern. */
static size_t likeness(struct mem *mem, const char *pattern, const char *path)
{
    char *patterns = text_printf(mem, "/%s", pattern);
    char *names = text_printf(mem, "/%s", path);
    size_t count = 0;
    for (char *a = strrchr(patterns, '/'), *b = strrchr(names, '/');
         a != NULL && b != NULL && fnmatch(a + 1, b + 1, 0) == 0; count++) {
        *a = *b = '\0';
        a = strrchr(patterns, '/');
        b = strrchr(names, '/');
    }
    mem_free(mem, patterns);
    mem_free(mem, names);
    return count;
}

static bool is_given(const struct settings *s, size_t entry)
{
    ARRAY_EACH (file, s->variable_files) {
        if (file->entry == entry) {
            return true;
        }
    }
    return false;
}

/* Finds the EnvironmentFile that each given file is a copy of. Files that were saved under other
 * names stand for the remaining ones, in their order. */
static void match_files(struct settings *s, const struct systemd_words *entries)
{
    size_t spare = NOT_NAMED;
    bool has_names = false;
    for (size_t i = 0; i < s->variable_files.count; i++) {
        struct variable_file *file = &s->variable_files.items[i];
        size_t best = 1;
        file->entry = NOT_NAMED;
        for (size_t k = 0; k < entries->count; k++) {
            const size_t count = likeness(s->mem, path_of(&entries->items[k]), file->path);
            if (count >= best) {
                file->entry = k;
                best = count;
                has_names = true;
            }
        }
    }
    for (size_t i = 0; i < s->variable_files.count; i++) {
        struct variable_file *file = &s->variable_files.items[i];
        size_t k = 0;
        while (k < entries->count && is_given(s, k)) {
            k++;
        }
        /* If no name tells which file is the right one, all count. */
        if (file->entry == NOT_NAMED && k < entries->count) {
            file->entry = spare = k;
        } else if (file->entry == NOT_NAMED && !has_names) {
            file->entry = spare;
        }
    }
}

/* The files of a wildcard are read in the order of their names. */
static const struct variable_file *next_file(const struct settings *s, size_t entry, bool by_name,
                                             const struct variable_file *last)
{
    const struct variable_file *next = NULL;
    ARRAY_EACH (file, s->variable_files) {
        const bool is_later =
            last == NULL || (by_name ? strcmp(file->path, last->path) > 0 : file > last);
        if (file->entry == entry && is_later &&
            (next == NULL || (by_name && strcmp(file->path, next->path) < 0))) {
            next = file;
        }
    }
    return next;
}

static void read_files(struct settings *s, struct systemd_unit *unit)
{
    const struct systemd_words *entries = &unit->variable_files;
    for (size_t k = 0; k < entries->count; k++) {
        const struct systemd_word *entry = &entries->items[k];
        const bool is_pattern = strpbrk(entry->text, "*?[") != NULL;
        for (const struct variable_file *file = next_file(s, k, is_pattern, NULL); file != NULL;
             file = next_file(s, k, is_pattern, file)) {
            (void)systemd_variables_read(s->mem, &unit->variables, file->path, file->text,
                                         &unit->problems);
        }
        if (k + 1 == entries->count && s->variable_files.count == 0) {
            s->wanted = (struct setting){
                .name = path_of(entry), .path = entry->place.path, .line = entry->place.line};
        } else if (*entry->text != '-' && !is_given(s, k)) {
            buf_printf(&s->notes, "%s:%zu: the settings in %s are missing; give that file\n",
                       entry->place.path, entry->place.line, path_of(entry));
        }
    }
}

/* Also true if systemd ignores the key, or a later line resets it. */
static bool mentions_files(const struct systemd_unit *unit)
{
    ARRAY_EACH (problem, unit->problems) {
        if (strcmp(problem->key, "EnvironmentFile") == 0) {
            return true;
        }
    }
    return systemd_unit_setting(unit, "EnvironmentFile") != NULL;
}

/* A script or a container's runtime may read a file that the unit does not name. */
static void decide_on_others(struct settings *s, const struct systemd_unit *unit)
{
    for (size_t i = 0; i < s->variable_files.count; i++) {
        struct variable_file *file = &s->variable_files.items[i];
        file->is_for_shell = file->entry == NOT_NAMED;
        if (file->is_for_shell && unit_starts_etcd(unit)) {
            file->is_for_shell = !mentions_files(unit);
            buf_printf(&s->notes, "%s: %s\n", file->path,
                       file->is_for_shell
                           ? "this is read, but systemd needs an `EnvironmentFile=` for it"
                           : "this is ignored: no `EnvironmentFile=` that is in force names it");
        }
    }
}

static void push(struct settings *s, const struct systemd_variable *variable)
{
    s->path = variable->place.path;
    settings_push(s, &s->variables,
                  (struct setting){.name = variable->name,
                                   .value = variable->value,
                                   .line = variable->place.line,
                                   .is_literal = true,
                                   .scope = SCOPE_SERVICE});
}

static void remove_unset(struct settings *s, const struct systemd_unit *unit, size_t first)
{
    size_t kept = first;
    for (size_t i = first; i < s->variables.count; i++) {
        const struct slice name = slice_str(s->variables.items[i].name);
        if (!systemd_unit_unsets(unit, name, command_last_value(s, name))) {
            s->variables.items[kept++] = s->variables.items[i];
        }
    }
    s->variables.count = kept;
}

bool unit_variables_replace(const struct settings *s, const char *path)
{
    ARRAY_EACH (file, s->variable_files) {
        if (file->path == path) {
            return !file->is_for_shell;
        }
    }
    return false;
}

void unit_variables_take(struct settings *s, struct systemd_unit *unit,
                         const struct setting_list *others)
{
    const size_t first = s->variables.count;
    for (size_t i = 0; i < first; i++) {
        if (s->variables.items[i].scope == SCOPE_SERVICE) {
            s->variables.items[i].scope = SCOPE_UNKNOWN; /* it belongs to another unit */
        }
    }
    match_files(s, &unit->variable_files);
    read_files(s, unit);
    decide_on_others(s, unit);
    ARRAY_EACH (variable, unit->variables) {
        if (variable->replaced != NULL) {
            push(s, variable->replaced); /* for the note that it is overridden */
        }
        push(s, variable);
        if (slice_starts_with(slice_str(variable->name), "ETCD_") &&
            strchr(variable->value, '$') != NULL) {
            buf_printf(&s->notes, "%s:%zu: systemd expands no variables in the value of %s\n",
                       variable->place.path, variable->place.line, variable->name);
        }
    }
    ARRAY_EACH (other, *others) {
        s->path = other->path;
        if (!unit_variables_replace(s, other->path)) {
            settings_push(s, &s->variables, *other);
        }
    }
    if (s->variables.count < SETTINGS_MAX) { /* a full list has to stay full, as the sign of loss */
        remove_unset(s, unit, first);
    }
}
