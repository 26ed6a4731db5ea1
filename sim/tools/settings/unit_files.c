/* Finds the files of systemd units in what operators paste: a file itself, the output of `systemctl
 * cat` or `systemctl show`, or a script that writes them. The lines keep their numbers. */
#include "base/macros.h"
#include "impl.h"

#define SHOWN_COMMAND "ExecStart={ path="

static bool is_comment(struct slice line)
{
    return line.len == 0 || line.ptr[0] == '#' || line.ptr[0] == ';';
}

/* A variable of an environment file may also be called Environment. */
static bool is_key_of_variables(struct slice line)
{
    const struct slice key = text_trim(slice_cut(&line, '='));
    return (slice_eq_str(key, "Environment") && (line.len == 0 || slice_find(line, '=') >= 0)) ||
           slice_eq_str(key, "EnvironmentFile") || slice_eq_str(key, "UnsetEnvironment");
}

bool unit_files_recognise(struct slice text)
{
    const bool has_marks = text_find(text, "[Service]") >= 0 || text_find(text, "ExecStart=") >= 0;
    bool has_keys = false;
    bool has_variables = false;
    bool has_lines = false;
    for (bool is_continued = false; text.len > 0;) {
        const struct slice line = text_trim(text_line(&text));
        if (is_comment(line)) {
            continue;
        }
        if (text_find(line, "[Service]") >= 0 || text_find(line, "ExecStart=") >= 0) {
            return true;
        }
        has_keys |= is_key_of_variables(line) || slice_eq_str(line, "[Unit]") ||
                    slice_eq_str(line, "[Install]");
        has_variables |= !is_continued && slice_starts_with(line, "ETCD_");
        has_lines = true;
        is_continued = line.ptr[line.len - 1] == '\\';
    }
    return has_lines ? has_keys && !has_variables : has_marks;
}

/* `name` is the file's path on its machine, as far as it is known. */
static struct unit_source *add(struct settings *s, const char *name, struct slice text, size_t line)
{
    struct unit_source *file = ARRAY_PUSH(s->mem, s->unit_files);
    *file = (struct unit_source){.name = name,
                                 .content = {.start = {s->path, line},
                                             .text = text,
                                             .may_be_fragment = true,
                                             .is_template = text_find(text, "{{") >= 0}};
    return file;
}

static bool is_name_of_drop_in(const char *path)
{
    return text_ends_with(path, ".conf") && strstr(path, "service.d/") != NULL;
}

static bool is_name_of_unit_file(const char *path)
{
    return strchr(path, ' ') == NULL &&
           (text_ends_with(path, ".service") || is_name_of_drop_in(path));
}

/* systemctl cat ---------------------------------------------------------------------------------*/

/* Returns the path in a heading of `systemctl cat` or of `tail`; NULL: the line is none. */
static const char *path_in_heading(struct settings *s, struct slice line)
{
    line = text_trim(line);
    if (!slice_starts_with(line, "# /") && !slice_starts_with(line, "==> ")) {
        return NULL;
    }
    (void)text_word(&line);
    const char *path = text_copy_slice(s->mem, text_word(&line));
    return (line.len == 0 || slice_eq_str(line, "<==")) && is_name_of_unit_file(path) ? path : NULL;
}

/* Returns the text before the next heading, and removes it from *rest. Adds its lines to *number.
 */
static struct slice cut_part(struct settings *s, struct slice *rest, size_t *number)
{
    const struct slice whole = *rest;
    for (struct slice after = *rest; rest->len > 0 && path_in_heading(s, text_line(&after)) == NULL;
         ++*number) {
        *rest = after;
    }
    return slice_of(whole.ptr, whole.len - rest->len);
}

/* Returns false unless the text is a listing, which has a heading before its first file. The files
 * after that are whole, so systemd ignores their lines outside of a section. */
static bool add_listed(struct settings *s, struct slice text)
{
    size_t number = 1;
    if (unit_files_recognise(cut_part(s, &text, &number)) || text.len == 0) {
        return false;
    }
    for (bool is_first = true; text.len > 0; is_first = false) {
        const char *path = path_in_heading(s, text_line(&text));
        const size_t first = ++number;
        add(s, path, cut_part(s, &text, &number), first)->content.may_be_fragment = is_first;
    }
    return true;
}

/* Empties the lines that only look like section headers: a prompt such as `[root@n1 ~]#`, and
 * `[...]` for omitted lines. */
static struct slice without_false_headers(struct mem *mem, struct slice text)
{
    struct buf out = {.mem = mem};
    while (text.len > 0) {
        const struct slice line = text_line(&text);
        struct slice after = text_trim(line);
        const struct slice inside = slice_cut(&after, ']');
        const bool is_prompt = slice_starts_with(inside, "[") && slice_find(inside, '@') >= 0 &&
                               (slice_starts_with(after, "#") || slice_starts_with(after, "$"));
        const bool is_omission = slice_eq_str(inside, "[...") || slice_eq_str(inside, "[…");
        buf_add(&out, line.ptr, is_prompt || is_omission ? 0 : line.len);
        buf_add_u8(&out, '\n');
    }
    return buf_slice(&out);
}

/* systemctl show --------------------------------------------------------------------------------*/

static void add_escaped(struct buf *out, struct slice text, const char *special)
{
    for (size_t i = 0; i < text.len; i++) {
        if (strchr(special, text.ptr[i]) != NULL) {
            buf_add_u8(out, text.ptr[i] == '%' ? '%' : '\\');
        }
        buf_add_u8(out, text.ptr[i]);
    }
}

static struct slice before_mark(struct slice text, const char *mark)
{
    const ptrdiff_t at = text_find(text, mark);
    return at >= 0 && (size_t)at < text.len ? slice_of(text.ptr, (size_t)at) : text;
}

/* The arguments are shown without quotes, so all that follows `sh -c` is taken for its script. */
static void add_shown_arguments(struct buf *out, struct slice args)
{
    static const char special[] = "%\\\"'";
    struct slice script = before_mark(args, " ; ignore_errors=");
    for (struct slice last = {0}; script.len > 0;) {
        const struct slice word = text_word(&script);
        if (slice_ends_with(last, "sh") && slice_starts_with(word, "-") &&
            !slice_starts_with(word, "--") && slice_ends_with(word, "c")) {
            add_escaped(out, slice_of(args.ptr, (size_t)(word.ptr - args.ptr) + word.len), special);
            buf_add_str(out, " \"");
            add_escaped(out, text_trim(script), special);
            buf_add_str(out, "\"");
            return;
        }
        last = word;
    }
    add_escaped(out, before_mark(args, " ; "), special);
}

/* Rewrites the properties that decide etcd's settings as keys, and leaves out all others. */
static void add_shown(struct settings *s, struct slice text)
{
    struct buf unit = {.mem = s->mem};
    while (text.len > 0) {
        const struct slice line = text_trim(text_line(&text));
        if (slice_starts_with(line, SHOWN_COMMAND)) {
            const struct slice args =
                slice_from(line, before_mark(line, "argv[]=").len + strlen("argv[]="));
            buf_add_str(&unit, "ExecStart=");
            add_shown_arguments(&unit, args);
        } else if (slice_starts_with(line, "EnvironmentFiles=")) {
            const struct slice file = slice_from(line, strlen("EnvironmentFiles="));
            buf_printf(&unit, "EnvironmentFile=%s", text_find(file, "=yes)") >= 0 ? "-" : "");
            add_escaped(&unit, before_mark(file, " (ignore_errors="), "%");
        } else if (is_key_of_variables(line)) {
            add_escaped(&unit, line, "%");
        }
        buf_add_u8(&unit, '\n');
    }
    (void)add(s, s->path, buf_slice(&unit), 1);
}

/* Scripts ---------------------------------------------------------------------------------------*/

struct here_document {
    struct slice end; /* the line that ends it; empty: none has begun */
    const char *name;
    bool is_quoted;
    bool appends;
};

static struct here_document here_document_in(struct settings *s, struct slice line)
{
    struct here_document here = {.name = s->path};
    const ptrdiff_t at = text_find(line, "<<");
    const ptrdiff_t sum = text_find(line, "((");
    const bool is_shift = sum >= 0 && sum < at && text_find(line, "))") > at;
    if (at < 0 || is_shift || is_comment(line) || slice_starts_with(line, "Exec")) {
        return here;
    }
    const char *mark = text_copy_slice(s->mem, slice_from(line, (size_t)at + 2));
    mark += strspn(mark, "- \t");
    here.is_quoted = strspn(mark, "\"'\\") > 0;
    mark += here.is_quoted ? 1 : 0;
    here.end = slice_of(mark, strcspn(mark, "\"' \t|><;&)"));
    while (line.len > 0) {
        const char *word = text_copy_slice(s->mem, text_word(&line));
        here.appends |=
            strncmp(word, ">>", 2) == 0 || strcmp(word, "-a") == 0 || strcmp(word, "--append") == 0;
        word += strspn(word, ">");
        here.name = is_name_of_unit_file(word) ? word : here.name;
    }
    return here;
}

/* Unless the delimiter is quoted, the shell removes a backslash before these characters. */
static void add_line_of_script(struct buf *out, struct slice line, bool is_quoted)
{
    for (size_t i = 0; i < line.len; i++) {
        if (!is_quoted && line.ptr[i] == '\\' && i + 1 < line.len &&
            strchr("\\$`", line.ptr[i + 1]) != NULL) {
            i++;
        }
        buf_add_u8(out, line.ptr[i]);
    }
    buf_add_u8(out, '\n');
}

/* Returns the file of the here-document, if the same script has written it before. */
static struct unit_source *earlier_file(struct settings *s, const struct here_document *here)
{
    for (size_t i = s->unit_files.count; here->name != s->path && i-- > 0;) {
        struct unit_source *file = &s->unit_files.items[i];
        if (file->content.start.path == s->path && strcmp(file->name, here->name) == 0) {
            return file;
        }
    }
    return NULL;
}

/* The body is from line `first` to before line `end` of the script. */
static void add_body(struct settings *s, const struct here_document *here, struct slice body,
                     size_t first, size_t end)
{
    struct unit_source *file = earlier_file(s, here);
    if (file == NULL && !unit_files_recognise(body)) {
        if (text_find(body, "ETCD_") >= 0) {
            settings_note_ignored(s, first,
                                  "of a script that writes a unit, only the unit is read");
        }
        return;
    }
    if (file == NULL || !here->appends) {
        file = file != NULL ? file : add(s, here->name, body, first);
        file->content.start.line = file->next_line = first;
        file->content.may_be_fragment = here->appends || here->name == s->path;
        file->written.mem = s->mem;
        buf_clear(&file->written);
    }
    for (; file->next_line < first; file->next_line++) {
        buf_add_u8(&file->written, '\n');
    }
    buf_add_slice(&file->written, body);
    file->next_line = end;
    file->content.text = buf_slice(&file->written);
    file->content.is_template |= !here->is_quoted || text_find(body, "{{") >= 0;
}

static bool begins_unit(struct slice line)
{
    return slice_eq_str(line, "[Unit]") || slice_eq_str(line, "[Service]") ||
           slice_starts_with(line, "ExecStart=");
}

/* True if a command other than a here-document may change a unit. */
static bool changes_unit(struct settings *s, struct slice line)
{
    static const char *const writers[] = {"tee",   "sed",     "cp",   "mv",   "rm",
                                          "ln",    "install", "curl", "wget", "perl",
                                          "patch", "crudini", "dd"};
    bool has_keys = text_find(line, "Environment") >= 0 || text_find(line, "ExecStart") >= 0 ||
                    text_find(line, "set-environment") >= 0;
    bool writes = slice_find(line, '>') >= 0;
    bool has_file = false;
    for (struct slice rest = line; rest.len > 0;) {
        const char *word = text_copy_slice(s->mem, text_word(&rest));
        writes |= text_is_among(word, writers, COUNT(writers));
        has_keys |= strcmp(word, "edit") == 0 && text_find(line, "systemctl") >= 0;
        has_file |= strchr(word, '/') != NULL &&
                    (strstr(word, ".service") != NULL || strstr(word, "systemd/system") != NULL);
    }
    return !is_comment(line) && (has_keys || (writes && has_file));
}

/* Returns false if no here-document has a unit. */
static bool add_written(struct settings *s, struct slice text)
{
    const size_t before = s->unit_files.count;
    ARRAY(size_t) unread = {0};
    for (size_t number = 1; text.len > 0 && s->unit_files.count <= UNIT_FILES_MAX; number++) {
        const struct slice command = text_trim(text_line(&text));
        if (s->unit_files.count == before && begins_unit(command)) {
            return false; /* the text is no script, so a later `<<` is a part of a value */
        }
        const struct here_document here = here_document_in(s, command);
        const size_t first = number + 1;
        struct buf body = {.mem = s->mem};
        if (here.end.len == 0 && changes_unit(s, command)) {
            *ARRAY_PUSH(s->mem, unread) = number;
        }
        while (here.end.len > 0 && text.len > 0) {
            const struct slice line = text_line(&text);
            number++;
            if (slice_eq(text_trim(line), here.end)) {
                break;
            }
            add_line_of_script(&body, line, here.is_quoted);
        }
        add_body(s, &here, buf_slice(&body), first, number);
        buf_fini(&body);
    }
    const bool has_unit = s->unit_files.count > before;
    for (size_t i = 0; i < unread.count && has_unit; i++) {
        settings_note_ignored(
            s, unread.items[i],
            "only units in here-documents are read; give the output of `systemctl cat`");
    }
    return has_unit;
}

/* Templates -------------------------------------------------------------------------------------*/

/* `${NAME}` is also systemd's syntax, so it marks no template in a file with a unit's name. */
static bool is_template(const char *path, struct slice text)
{
    static const char *const endings[] = {".tpl", ".tmpl", ".tftpl", ".template", ".j2", ".in"};
    const char *ending = strrchr(path, '.');
    const bool is_installed = text_ends_with(path, ".service") || text_ends_with(path, ".conf");
    return (ending != NULL && text_is_among(ending, endings, COUNT(endings))) ||
           text_find(text, "{{") >= 0 ||
           (!is_installed && text_find(text, "${") >= 0 && text_find(text, "\\\\\n") >= 0);
}

/* Many tools that fill in a template turn `\\` into `\`. */
static struct slice with_single_backslashes(struct settings *s, struct slice text)
{
    struct buf out = {.mem = s->mem};
    bool is_noted = false;
    for (size_t number = 1; text.len > 0; number++) {
        const struct slice line = text_line(&text);
        const bool is_doubled = slice_ends_with(line, "\\\\");
        if (is_doubled && !is_noted) {
            buf_printf(&s->notes,
                       "%s:%zu: \\\\ is read as \\ in this template; systemd needs a single one\n",
                       s->path, number);
            is_noted = true;
        }
        buf_add(&out, line.ptr, line.len - (is_doubled ? 1 : 0));
        buf_add_u8(&out, '\n');
    }
    return buf_slice(&out);
}

void unit_files_add(struct settings *s, struct slice text)
{
    const struct slice plain = without_false_headers(s->mem, text);
    if (text_find(text, SHOWN_COMMAND) >= 0) {
        add_shown(s, text);
    } else if (!add_written(s, text) && !add_listed(s, plain)) {
        struct systemd_file *file = &add(s, s->path, plain, 1)->content;
        /* A file that lies among the drop-ins is one, and not an excerpt. */
        file->may_be_fragment = !is_name_of_drop_in(s->path);
        file->is_template = is_template(s->path, plain);
        file->text = file->is_template ? with_single_backslashes(s, plain) : plain;
    }
    if (s->launcher == LAUNCHER_UNKNOWN) {
        s->launcher = LAUNCHER_SYSTEMD;
        s->unit_path = s->path;
    } else if (s->launcher == LAUNCHER_SYSTEMD && !text_ends_with(s->unit_path, ".service")) {
        s->unit_path = s->path;
    }
}
