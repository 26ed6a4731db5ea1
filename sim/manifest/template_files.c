/* Reads the Go templates of the charts in a render command, without evaluating them. */
#define _GNU_SOURCE /* for scandir */
#include <dirent.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/text.h"
#include "outfile/outfile.h"
#include "templates.h"

#define ENTRIES_MAX 16384
#define DEPTH_MAX   16
#define BLANKS      " \t\r\n"

struct scan {
    struct templates *all;
    struct template_part *file;
    struct template_part *part; /* the file, or the definition in it */
    size_t depth;               /* of the blocks in that definition */
    const char *at;
    const char *counted; /* up to here, the lines are counted */
    int line;
};

static bool has_room(struct templates *all)
{
    all->is_incomplete |= ++all->entries > ENTRIES_MAX;
    return all->entries <= ENTRIES_MAX;
}

static struct template_part *add_part(struct templates *all, const char *name, const char *path)
{
    struct template_part *part = mem_alloc(all->mem, sizeof(*part));
    *part = (struct template_part){.name = name, .path = path};
    *ARRAY_PUSH(all->mem, all->parts) = part;
    return part;
}

static void note_line(struct scan *s, int *line)
{
    for (; s->counted < s->at; s->counted++) {
        s->line += *s->counted == '\n';
    }
    *line = *line != 0 ? *line : s->line;
}

/* Returns the next word, string or sign of an action; empty at its end. */
static struct slice peek(const struct scan *s)
{
    const char *at = s->at + strspn(s->at, BLANKS);
    size_t len = 1;
    if (*at == '\0' || strncmp(at, "}}", 2) == 0) {
        len = 0;
    } else if (*at == '"' || *at == '`') {
        while (at[len] != '\0' && at[len] != *at) {
            len += *at == '"' && at[len] == '\\' && at[len + 1] != '\0' ? 2 : 1;
        }
        len += at[len] != '\0';
    } else if (strncmp(at, "/*", 2) == 0) {
        const char *end = strstr(at, "*/");
        len = end != NULL ? (size_t)(end + 2 - at) : strlen(at);
    } else if (strchr("()|:=,-", *at) == NULL) {
        len += strcspn(at + 1, BLANKS "()|:=,}\"`");
    }
    return slice_of(at, len);
}

static bool is_string(struct slice token)
{
    return token.len >= 2 && (*token.ptr == '"' || *token.ptr == '`');
}

static const char *unquoted(const struct scan *s, struct slice token)
{
    return mem_strdup(s->all->mem, (const char *)token.ptr + 1, token.len - 2);
}

static struct slice take(struct scan *s)
{
    const struct slice token = peek(s);
    s->at = (const char *)token.ptr + token.len;
    return token;
}

/* The name is a string, or has the form (print $.Template.BasePath "/FILE"). */
static void scan_include(struct scan *s)
{
    struct scan ahead = *s;
    struct slice name = take(&ahead);
    if (slice_eq_str(name, "(") && slice_eq_str(take(&ahead), "print") &&
        slice_ends_with(take(&ahead), ".Template.BasePath")) {
        name = take(&ahead);
    }
    if (!is_string(name)) {
        s->part->has_computed_include = true;
    } else if (has_room(s->all)) {
        text_list_add(&s->part->included, unquoted(s, name), s->all->mem);
    }
}

static void scan_lookup(struct scan *s)
{
    struct scan ahead = *s;
    (void)take(&ahead);
    const struct slice kind = take(&ahead);
    const bool is_data = slice_eq_str(kind, "\"Secret\"") || slice_eq_str(kind, "\"ConfigMap\"");
    note_line(s, is_data ? &s->part->data_lookup_line : &s->part->lookup_line);
}

static void scan_token(struct scan *s, struct slice token)
{
    const bool is_field = *token.ptr == '.' || *token.ptr == '$';
    if (slice_eq_str(token, "define") && is_string(peek(s)) && has_room(s->all)) {
        s->part = add_part(s->all, unquoted(s, take(s)), s->file->path);
        s->part->is_definition = true;
        s->depth = 1;
    } else if (slice_eq_str(token, "if") || slice_eq_str(token, "range") ||
               slice_eq_str(token, "with") || slice_eq_str(token, "block")) {
        s->depth++;
    } else if (slice_eq_str(token, "else") &&
               (slice_eq_str(peek(s), "if") || slice_eq_str(peek(s), "with"))) {
        (void)take(s); /* it has no `end` of its own */
    } else if (slice_eq_str(token, "end") && s->depth > 0 && --s->depth == 0) {
        s->part = s->file;
    } else if (slice_eq_str(token, "include") || slice_eq_str(token, "template")) {
        scan_include(s);
    } else if (slice_eq_str(token, "lookup")) {
        scan_lookup(s);
    } else if (slice_eq_str(token, "tpl")) {
        s->part->calls_tpl = true;
    } else if (slice_eq_str(token, "\"Files\"") || (is_field && text_find(token, ".Files") >= 0)) {
        s->part->reads_files = true;
    } else if (slice_eq_str(token, "\"Revision\"") ||
               (is_field && slice_ends_with(token, ".Revision") &&
                text_find(token, ".Values.") < 0)) {
        note_line(s, &s->part->revision_line);
    }
}

static void scan_text(struct templates *all, const char *name, const char *path, const char *text)
{
    struct scan s = {.all = all, .at = text, .counted = text, .line = 1};
    s.file = s.part = add_part(all, name, path);
    while ((s.at = strstr(s.at, "{{")) != NULL) {
        s.at += 2;
        for (struct slice token = take(&s); token.len > 0; token = take(&s)) {
            scan_token(&s, token);
        }
    }
}

static bool read_file(struct templates *all, const char *path, struct buf *text)
{
    const size_t room = MANIFEST_BYTES_MAX - all->bytes;
    const bool is_read = has_room(all) && outfile_read(path, room, text) && text->len < room;
    all->bytes += MIN(text->len, room);
    all->is_incomplete |= !is_read;
    return is_read;
}

static bool has_type(const char *path, mode_t type)
{
    struct stat status;
    return stat(path, &status) == 0 && (status.st_mode & S_IFMT) == type;
}

/* Helm evaluates no comment in a file of values. */
static void scan_file(struct templates *all, const char *name, const char *path)
{
    struct buf text = {.mem = all->mem};
    struct buf kept = {.mem = all->mem};
    if (has_type(path, S_IFREG) && read_file(all, path, &text)) {
        for (struct slice rest = buf_slice(&text); rest.len > 0;) {
            const struct slice line = text_line(&rest);
            if (*name != '\0' || !slice_starts_with(text_trim(line), "#")) {
                buf_add_slice(&kept, line);
            }
            buf_add_u8(&kept, '\n');
        }
        scan_text(all, name, path, buf_cstr(&kept));
    }
    buf_fini(&text);
    buf_fini(&kept);
}

/* Returns the names in a directory in their order, without hidden ones. */
static struct text_list list_directory(struct templates *all, const char *path)
{
    struct text_list names = {0};
    struct dirent **entries = NULL;
    const int count = scandir(path, &entries, NULL, alphasort);
    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        if (*name != '.' && has_room(all)) {
            text_list_add(&names, text_copy(all->mem, name), all->mem);
        }
        free(entries[i]);
    }
    free((void *)entries);
    return names;
}

static void scan_tree(struct templates *all, const char *name, const char *path, size_t depth)
{
    if (!has_type(path, S_IFDIR)) {
        scan_file(all, name, path);
        return;
    }
    all->is_incomplete |= depth == DEPTH_MAX;
    const struct text_list names =
        depth < DEPTH_MAX ? list_directory(all, path) : (struct text_list){0};
    for (size_t i = 0; i < names.count; i++) {
        scan_tree(all, text_printf(all->mem, "%s/%s", name, names.items[i]),
                  text_printf(all->mem, "%s/%s", path, names.items[i]), depth + 1);
    }
}

/* Returns the name in Chart.yaml; NULL: the directory is no chart. */
static const char *chart_name(struct templates *all, const char *directory)
{
    const char *path = text_printf(all->mem, "%s/Chart.yaml", directory);
    struct buf text = {.mem = all->mem};
    if (!has_type(path, S_IFREG) || !read_file(all, path, &text)) {
        return NULL;
    }
    for (const char *at = buf_cstr(&text); (at = strstr(at, "name:")) != NULL; at++) {
        if (at == (const char *)text.ptr || at[-1] == '\n') {
            at += strlen("name:");
            at += strspn(at, " \t\"'");
            return mem_strdup(all->mem, at, strcspn(at, BLANKS "\"'"));
        }
    }
    return "";
}

static void scan_chart(struct templates *all, const char *parent, const char *directory,
                       size_t depth)
{
    struct mem *mem = all->mem;
    const char *own = depth < DEPTH_MAX ? chart_name(all, directory) : NULL;
    if (own == NULL) {
        return;
    }
    scan_tree(all, text_printf(mem, "%s%s/templates", parent, own),
              text_printf(mem, "%s/templates", directory), 0);
    scan_file(all, "", text_printf(mem, "%s/values.yaml", directory));
    const struct text_list names = list_directory(all, text_printf(mem, "%s/charts", directory));
    for (size_t i = 0; i < names.count; i++) {
        scan_chart(all, text_printf(mem, "%s%s/charts/", parent, own),
                   text_printf(mem, "%s/charts/%s", directory, names.items[i]), depth + 1);
    }
}

/* Splits a command as a shell does, and also at `=`. Nothing is expanded. */
static struct text_list words_of(const char *command, struct mem *mem)
{
    struct text_list words = {0};
    for (const char *at = command; *at != '\0'; at += *at != '\0') {
        struct buf word = {.mem = mem};
        char quote = '\0';
        for (; *at != '\0' && (quote != '\0' || strchr(BLANKS ";&|()<>=", *at) == NULL); at++) {
            if (*at == quote) {
                quote = '\0';
            } else if (quote == '\0' && (*at == '"' || *at == '\'')) {
                quote = *at;
            } else {
                buf_add_u8(&word, (uint8_t)*at);
            }
        }
        if (word.len > 0) {
            text_list_add(&words, buf_cstr(&word), mem);
        }
    }
    return words;
}

struct templates *templates_read(const char *command, struct mem *mem)
{
    struct templates *all = mem_zalloc(mem, 1, sizeof(*all));
    const struct text_list words = words_of(command, mem);
    all->mem = mem;
    scan_text(all, "", "--render", command);
    for (size_t i = 0; i < words.count; i++) {
        scan_chart(all, "", words.items[i], 0);
        if (i > 0 && words_include("-f --values", words.items[i - 1])) {
            scan_file(all, "", words.items[i]);
        }
    }
    return all;
}
