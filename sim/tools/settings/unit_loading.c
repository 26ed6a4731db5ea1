/* Decides which of the given files form a unit, and in which order systemd would read them. */
#include "base/each.h"
#include "base/macros.h"
#include "impl.h"

#define DROP_INS ".service.d/"

static bool is_in_drop_ins(const struct unit_source *file)
{
    return strstr(file->name, "service.d/") != NULL;
}

/* Returns the name of the unit that the file's path tells, or NULL. */
static const char *unit_name_of(struct mem *mem, const struct unit_source *file)
{
    const char *directory = strstr(file->name, DROP_INS);
    if (directory == NULL) {
        return text_ends_with(file->name, ".service") ? settings_last_name(file->name) : NULL;
    }
    const size_t len = (size_t)(directory - file->name) + strlen(".service");
    const char *name = settings_last_name(text_copy_slice(mem, slice_of(file->name, len)));
    return text_ends_with(name, "-.service") ? NULL : name; /* for all units with a prefix */
}

/* A unit's own file may have been saved under another name. */
static bool is_own_file(const struct unit_source *file)
{
    const struct slice text = file->content.text;
    return text_ends_with(file->name, ".service") ||
           (!text_ends_with(file->name, ".conf") && text_find(text, "[Unit]") >= 0 &&
            text_find(text, "ExecStart=") >= 0 && text_find(text, "ExecStart=\n") < 0);
}

/* An instance and its template count as the same. */
static bool are_same_unit(const char *a, const char *b)
{
    return a != NULL && b != NULL &&
           slice_eq(slice_of(a, strcspn(a, "@")), slice_of(b, strcspn(b, "@")));
}

bool unit_starts_etcd(const struct systemd_unit *unit)
{
    ARRAY_EACH (command, unit->commands[SYSTEMD_START]) {
        if (command_runs_etcd(command->program.text)) {
            return true;
        }
    }
    return false;
}

/* Returns how well an own file fits a drop-in; 0: not at all. */
static int fit_of(const struct unit_source *own, const struct unit_source *drop_in)
{
    if (own->content.start.path == drop_in->content.start.path && own < drop_in) {
        return 4;
    }
    if (drop_in->unit != NULL && own->unit != NULL) {
        return are_same_unit(own->unit, drop_in->unit) ? 3 : 0;
    }
    return own->starts_etcd ? 2 : 1;
}

/* Returns the first file of the unit to which a drop-in belongs, which may be itself. */
static const struct unit_source *owner_of(const struct settings *s,
                                          const struct unit_source *drop_in)
{
    const struct unit_source *owner = NULL;
    int best = 0;
    ARRAY_EACH (file, s->unit_files) {
        const int fit = file->is_own && !file->is_hidden ? fit_of(file, drop_in) : 0;
        if (fit > best || fit == 4) {
            owner = file;
            best = fit;
        }
    }
    ARRAY_EACH (file, s->unit_files) {
        if (owner == NULL && !file->is_own && fit_of(file, drop_in) > 0) {
            owner = file->owner;
        }
    }
    return owner != NULL ? owner : drop_in;
}

/* Of two files with the same name, systemd reads only that with the higher result. 0: unknown. */
static size_t priority_of(const struct unit_source *file)
{
    static const char *const directories[] = {"lib/systemd/", "run/systemd/", "etc/systemd/"};
    size_t priority = COUNT(directories);
    while (priority > 0 && strstr(file->name, directories[priority - 1]) == NULL) {
        priority--;
    }
    return priority;
}

static void classify(struct settings *s, struct unit_source *file)
{
    struct systemd_unit alone = {.mem = s->mem};
    file->unit = unit_name_of(s->mem, file);
    file->is_own = is_own_file(file);
    systemd_unit_add(&alone, &file->content);
    file->starts_etcd = unit_starts_etcd(&alone);
    ARRAY_EACH (other, s->unit_files) {
        if (!file->is_hidden && priority_of(file) > 0 && priority_of(other) > priority_of(file) &&
            strcmp(settings_last_name(file->name), settings_last_name(other->name)) == 0 &&
            are_same_unit(file->unit, unit_name_of(s->mem, other))) {
            file->is_hidden = true;
            buf_printf(&s->notes, "%s:%zu: this is ignored: systemd reads %s instead\n",
                       file->content.start.path, file->content.start.line, other->name);
        }
    }
}

/* The own file is first, and drop-ins are last, by name. Others stay in the given order. */
static bool is_read_before(const struct unit_source *a, const struct unit_source *b)
{
    const bool a_is_named = text_ends_with(a->name, ".conf");
    const bool b_is_named = text_ends_with(b->name, ".conf");
    if (a->is_own != b->is_own) {
        return a->is_own;
    }
    if (a_is_named != b_is_named) {
        return b_is_named;
    }
    const int order =
        a_is_named ? strcmp(settings_last_name(a->name), settings_last_name(b->name)) : 0;
    return order != 0 ? order < 0 : a < b;
}

/* Returns the file of the unit that is read after `last`, or NULL. */
static const struct unit_source *
next_file(const struct settings *s, const struct unit_source *owner, const struct unit_source *last)
{
    const struct unit_source *next = NULL;
    ARRAY_EACH (file, s->unit_files) {
        if (file->owner == owner && !file->is_hidden &&
            (last == NULL || is_read_before(last, file)) &&
            (next == NULL || is_read_before(file, next))) {
            next = file;
        }
    }
    return next;
}

static void add_file(struct settings *s, struct systemd_unit *unit, const struct unit_source *file,
                     bool is_first)
{
    struct systemd_file content = file->content;
    s->path = content.start.path;
    if (is_in_drop_ins(file) && !text_ends_with(file->name, ".conf") && !is_first) {
        settings_note_ignored(s, content.start.line, "the name of a drop-in must end in .conf");
        return;
    }
    if (is_in_drop_ins(file) && content.may_be_fragment && text_find(content.text, "[") < 0) {
        buf_printf(&s->notes,
                   "%s:%zu: this is read as a part of [Service]; systemd ignores a drop-in "
                   "without that header\n",
                   s->path, content.start.line);
    }
    content.is_drop_in = !is_first || is_in_drop_ins(file);
    systemd_unit_add(unit, &content);
}

struct unit_list units_load(struct settings *s)
{
    struct unit_list units = {0};
    for (size_t i = 0; i < s->unit_files.count; i++) {
        classify(s, &s->unit_files.items[i]);
    }
    for (size_t i = 0; i < s->unit_files.count; i++) {
        struct unit_source *file = &s->unit_files.items[i];
        file->owner = file->is_own ? file : owner_of(s, file);
    }
    ARRAY_EACH (owner, s->unit_files) {
        const struct unit_source *first = next_file(s, owner, NULL);
        if (first == NULL) {
            continue;
        }
        struct systemd_unit *unit = ARRAY_PUSH(s->mem, units);
        *unit = (struct systemd_unit){.mem = s->mem, .name = owner->unit};
        for (const struct unit_source *file = first; file != NULL;
             file = next_file(s, owner, file)) {
            add_file(s, unit, file, file == first);
        }
        systemd_unit_finish(unit);
    }
    return units;
}
