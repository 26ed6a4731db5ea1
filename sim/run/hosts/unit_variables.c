/* The variables of a unit, and their use in its commands (systemd.exec(5)). */
#include "base/each.h"
#include "base/text.h"
#include "systemd/syntax.h"
#include "unit.h"

#define NAME_BYTES "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

static bool is_assignment(const char *text)
{
    const size_t len = strspn(text, NAME_BYTES);
    return len > 0 && text[len] == '=';
}

/* This is no shell: nothing is substituted, and a line with `export` is ignored. */
static void read_variables(struct mem *mem, struct slice rest, struct words *vars)
{
    while (rest.len > 0) {
        struct slice after = rest;
        const struct slice line = text_trim(slice_cut(&after, '\n'));
        if (slice_find(line, '=') < 0 || line.ptr[0] == '#' || line.ptr[0] == ';') {
            rest = after;
            continue;
        }
        struct buf assignment = {.mem = mem};
        buf_add_slice(&assignment, text_trim(slice_cut(&rest, '=')));
        buf_add_u8(&assignment, '=');
        systemd_cut_value(&rest, &assignment);
        if (is_assignment(buf_cstr(&assignment))) {
            vars_set(mem, vars, buf_cstr(&assignment));
        }
    }
}

bool unit_file_add_vars(struct host *host, const struct unit_file *file, struct words *vars)
{
    ARRAY_EACH (assignment, file->vars) {
        if (is_assignment(*assignment)) {
            vars_set(host->mem, vars, *assignment);
        }
    }
    ARRAY_EACH (path, file->var_files) {
        const bool is_optional = **path == '-';
        struct buf content = {.mem = host->mem};
        const int err = agent_read_file(host->init, *path + is_optional, &content);
        read_variables(host->mem, buf_slice(&content), vars);
        buf_fini(&content);
        if (err != 0 && !is_optional) {
            return false;
        }
    }
    return true;
}

/* Rewrites each escape as a shell would need it. An unknown one keeps its backslash. */
bool unit_words_split(struct mem *mem, const char *text, struct words *words)
{
    static const char escapes[] = "abfnrtvs\\\"';";
    static const char meanings[] = "\a\b\f\n\r\t\v \\\"';";
    struct buf plain = {.mem = mem};
    bool has_number = false;
    char quote = '\0';
    for (; *text != '\0'; text++) {
        if (*text == '\\') {
            const char *known = text[1] != '\0' ? strchr(escapes, text[1]) : NULL;
            const char *around = quote == '\'' ? "'" : "";
            has_number |= strspn(text + 1, "xuU") > 0 || strspn(text + 1, "01234567") >= 3;
            buf_printf(&plain, "%s\\%c%s", around, known != NULL ? meanings[known - escapes] : '\\',
                       around);
            text += known != NULL ? 1 : 0;
            continue;
        }
        if (*text == quote) {
            quote = '\0';
        } else if (quote == '\0' && (*text == '"' || *text == '\'')) {
            quote = *text;
        }
        buf_add(&plain, text, 1);
    }
    const bool is_closed = words_add_split(mem, buf_slice(&plain), words);
    buf_fini(&plain);
    return is_closed && !has_number;
}

/* Replaces ${NAME} and $$. */
static const char *substitute(struct mem *mem, const char *word, const char *const *vars)
{
    struct buf text = {.mem = mem};
    while (*word != '\0') {
        const char *end = word[0] == '$' && word[1] == '{' ? strchr(word, '}') : NULL;
        if (end != NULL) {
            const char *value = vars_get(vars, slice_of(word + 2, (size_t)(end - word - 2)));
            buf_add_str(&text, value != NULL ? value : "");
            word = end + 1;
        } else {
            buf_add_u8(&text, (uint8_t)*word);
            word += word[0] == '$' && word[1] == '$' ? 2 : 1;
        }
    }
    return buf_cstr(&text);
}

void unit_command_split(struct mem *mem, const char *line, const char *const *vars,
                        struct words *args, bool *may_fail)
{
    const size_t prefix = strspn(line, "-+!");
    struct words words = {0};
    *may_fail = memchr(line, '-', prefix) != NULL;
    (void)unit_words_split(mem, line + prefix, &words);
    ARRAY_EACH (word, words) {
        const char *name = *word + 1;
        if (args->count > 0 && **word == '$' && *name != '{' && *name != '$') {
            const char *value = vars_get(vars, slice_str(name));
            (void)words_add_split(mem, slice_str(value != NULL ? value : ""), args);
        } else {
            words_add(mem, args, substitute(mem, *word, vars));
        }
    }
}
