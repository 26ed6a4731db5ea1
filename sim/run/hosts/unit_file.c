/* Finds and reads the files of a unit (systemd.syntax(7), systemd.unit(5)). */
#include "base/each.h"
#include "base/text.h"
#include "systemd/syntax.h"
#include "unit.h"

/* On most systems /lib is a link to /usr/lib. */
const char *const unit_directories[] = {UNIT_ADMIN_DIRECTORY, "/run/systemd/system",
                                        "/usr/lib/systemd/system", NULL};

struct reading {
    struct host *host;
    const char *name;
    struct unit_file *file;
    struct buf text;
};

/* Returns NULL if the value has a specifier that is not supported. */
static const char *with_specifiers(const struct reading *r, struct slice value)
{
    struct buf text = {.mem = r->host->mem};
    const char *host = r->host->machine->name;
    for (size_t i = 0; i < value.len; i++) {
        if (value.ptr[i] != '%' || i + 1 == value.len) {
            buf_add_u8(&text, value.ptr[i]);
            continue;
        }
        switch (value.ptr[++i]) {
        case '%': buf_add_u8(&text, '%'); break;
        case 'H': buf_add_str(&text, host); break;
        case 'l': buf_add(&text, host, strcspn(host, ".")); break;
        case 'n': buf_add_str(&text, r->name); break;
        case 'N':
        case 'p': buf_add(&text, r->name, (size_t)(strrchr(r->name, '.') - r->name)); break;
        default: buf_fini(&text); return NULL;
        }
    }
    return buf_cstr(&text);
}

/* Returns false if there is no such file. */
static bool read_file(struct reading *r, const char *path)
{
    struct journal *journal = r->host->journal;
    struct buf content = {.mem = journal->mem};
    struct buf buffer = {.mem = journal->mem};
    const char *section = "";
    const bool is_null = strcmp(files_resolve(r->host, path), "/dev/null") == 0;
    const bool exists = is_null || agent_read_file(r->host->init, path, &content) == 0;
    if (exists) {
        r->file->is_masked |= r->text.len == 0 && content.len == 0;
        buf_printf(&r->text, "%s# %s\n%s", r->text.len > 0 ? "\n" : "", path, buf_cstr(&content));
    }
    for (struct slice rest = buf_slice(&content); rest.len > 0;) {
        const struct slice line = systemd_next_line(&rest, &buffer);
        struct slice value = line;
        if (slice_starts_with(line, "[")) {
            section = journal_shared(journal, line);
            r->file->is_bad |= !text_ends_with(section, "]");
        } else if (slice_find(line, '=') > 0) {
            const char *key = journal_shared(journal, text_trim(slice_cut(&value, '=')));
            if (!unit_key_read(journal, r->file, section, key,
                               with_specifiers(r, text_trim(value))) &&
                r->file->unsupported == NULL) {
                r->file->unsupported = journal_shared(journal, line);
            }
        }
    }
    buf_fini(&content);
    buf_fini(&buffer);
    return exists;
}

/* Reads the file with this name from the first directory that has it. Returns its path, or NULL. */
static const char *read_first(struct reading *r, const char *name)
{
    for (const char *const *directory = unit_directories; *directory != NULL; directory++) {
        const char *path = text_printf(r->host->journal->mem, "%s/%s", *directory, name);
        if (read_file(r, path)) {
            return path;
        }
    }
    return NULL;
}

struct words unit_files_list(struct host *host, const char *below)
{
    struct words names = {0};
    for (const char *const *directory = unit_directories; *directory != NULL; directory++) {
        files_list(host, text_printf(host->journal->mem, "%s%s", *directory, below), &names);
    }
    return names;
}

static void read_drop_ins(struct reading *r)
{
    struct journal *journal = r->host->journal;
    const struct words names =
        unit_files_list(r->host, text_printf(journal->mem, "/%s.d", r->name));
    ARRAY_EACH (name, names) {
        if (text_ends_with(*name, ".conf")) {
            (void)read_first(r, text_printf(journal->mem, "%s.d/%s", r->name, *name));
        }
    }
}

/* The links in NAME.wants and NAME.requires add to these keys. */
static void read_links(struct reading *r, const char *suffix, const char *key)
{
    struct journal *journal = r->host->journal;
    const struct words names =
        unit_files_list(r->host, text_printf(journal->mem, "/%s%s", r->name, suffix));
    ARRAY_EACH (name, names) {
        (void)unit_key_read(journal, r->file, "[Unit]", key, *name);
    }
}

void unit_file_read(struct host *host, const char *name, struct unit_file *file)
{
    struct reading r = {host, name, file, {.mem = host->mem}};
    *file = (struct unit_file){0};
    file->path = read_first(&r, name);
    if (file->path != NULL && !file->is_masked) {
        read_drop_ins(&r);
        read_links(&r, ".wants", "Wants");
        read_links(&r, ".requires", "Requires");
    }
    unit_keys_finish(host->journal, file);
    file->description = unit_setting(file, "Description", name);
    file->text = journal_shared(host->journal, slice_str(buf_cstr(&r.text)));
    buf_fini(&r.text);
}
