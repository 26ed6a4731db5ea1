/* The forms that consist of lines: files of variables, and scripts. Both are read as by a shell. */
#include "base/text.h"
#include "impl.h"

/* Returns the next line with those that continue it, without comments. Line feeds stay in it, so
 * that each word keeps the number of its line. */
static const char *next_line(struct settings *s, struct slice *text, size_t *number)
{
    struct buf out = {.mem = s->mem};
    for (bool continues = true; continues && text->len > 0; ++*number) {
        struct slice line = text_trim(text_line(text));
        if (slice_starts_with(line, "#") || slice_starts_with(line, ";")) {
            continues = out.len > 0;
        } else {
            continues = line.len > 0 && line.ptr[line.len - 1] == '\\';
            while (line.len > 0 && line.ptr[line.len - 1] == '\\') {
                line.len--;
            }
            buf_add_slice(&out, line);
        }
        buf_add_str(&out, continues ? "\n" : "");
    }
    return buf_cstr(&out);
}

/* Adds the variable and returns true if the line only sets one. As for systemd, there may be blanks
 * around the `=` and in the value. */
static bool read_variable(struct settings *s, struct slice key, const char *value, size_t line)
{
    const struct setting_list words = command_words(s, value, line);
    struct buf text = {.mem = s->mem};
    buf_add_slice(&text, slice_starts_with(key, "export ")
                             ? text_trim(slice_from(key, strlen("export")))
                             : key);
    buf_add_str(&text, "=");
    for (size_t i = 0; i < words.count; i++) {
        const char *word = words.items[i].value;
        if (i > 0 && *words.items[0].value != '-' &&
            (command_names_etcd(word) || *word == ';' || strncmp(word, "ETCD_", 5) == 0)) {
            return false;
        }
        buf_printf(&text, "%s%s", i > 0 ? " " : "", word);
    }
    if (!command_assigns(s, buf_cstr(&text), line)) {
        return false;
    }
    if (slice_starts_with(key, "export ")) {
        s->variables.items[s->variables.count - 1].scope = SCOPE_EXPORTED;
    }
    return true;
}

const char *lines_read(struct settings *s, struct slice text, size_t line)
{
    const struct slice whole_text = text;
    const size_t notes = s->notes.len;
    bool variables = text_find(text, "ETCD_") >= 0;
    bool commands = false;
    size_t assignments = 0;
    size_t others = 0;
    while (text.len > 0) {
        size_t first = line;
        const char *whole = next_line(s, &text, &line);
        struct slice rest = slice_str(whole);
        struct slice key = text_trim(slice_cut(&rest, '='));
        const char *value = text_copy_slice(s->mem, text_trim(rest));
        if (strncmp(whole, "--", 2) == 0 && whole[2] != '-') {
            settings_note_gap(s, first,
                              "this flag is left out: the line before it does not end with \\");
        } else if (strchr(whole, '=') != NULL && read_variable(s, key, value, first)) {
            variables = variables || *value == '"';
            assignments++;
        } else if (*whole != '\0') {
            others++;
            settings_push(s, &s->commands, (struct setting){.value = whole, .line = first});
            commands = commands || (strstr(whole, "etcd") != NULL && strstr(whole, " -") != NULL) ||
                       strstr(whole, "\n-") != NULL;
        }
    }
    if (!commands && s->form == NULL) {
        *ARRAY_PUSH(s->mem, s->variable_files) = (struct variable_file){
            .path = s->path,
            .text = whole_text,
            .notes = text_copy_slice(s->mem, slice_from(buf_slice(&s->notes), notes)),
            .is_for_shell = true};
        s->notes.len = notes;
    }
    if (commands) {
        return "a command line";
    }
    return variables || (assignments > 0 && others == 0) ? "an environment file" : NULL;
}
