/* The forms that consist of lines: systemd units, files of variables, and scripts. */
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

/* Adds a variable of `Environment=`. An environment file overrides it, whichever was given first.
 */
static void assign_in_unit(struct settings *s, const struct setting *word)
{
    if (!command_assigns(s, word->value, word->line)) {
        settings_note_ignored(s, word->line, "it is not of the form NAME=VALUE");
        return;
    }
    const struct setting *added = &s->variables.items[s->variables.count - 1];
    const struct setting *first = s->variables.items;
    while (strcmp(first->name, added->name) != 0) {
        first++;
    }
    bool set_by_file = s->has_variables_file && first->path != s->path;
    if (set_by_file) {
        s->variables.count--;
    }
}

static void read_directive(struct settings *s, struct slice key, const char *value, size_t line)
{
    const char *plain = value + strspn(value, "-@+!");
    if (slice_eq_str(key, "ExecStart") && *value == '\0') {
        s->commands.count = 0; /* a drop-in replaces the command */
    } else if (slice_eq_str(key, "ExecStart")) {
        settings_push(s, &s->commands, (struct setting){.value = plain, .line = line});
    } else if (slice_eq_str(key, "EnvironmentFile")) {
        s->wanted = (struct setting){.name = plain, .path = s->path, .line = line};
    } else if (slice_eq_str(key, "Environment")) {
        const struct setting_list words = command_words(s, value, line);
        for (size_t i = 0; i < words.count; i++) {
            assign_in_unit(s, &words.items[i]);
        }
    } else if (slice_starts_with(key, "ETCD_")) {
        settings_note_ignored(s, line, "in a unit, a variable needs `Environment=`");
    }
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
    return command_assigns(s, buf_cstr(&text), line);
}

const char *lines_read(struct settings *s, struct slice text, size_t line)
{
    bool unit = text_find(text, "[Service]") >= 0 || text_find(text, "ExecStart=") >= 0;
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
            buf_printf(&s->notes,
                       "%s:%zu: this flag is left out: the line before it does not end with \\\n",
                       s->path, first);
        } else if (unit) {
            read_directive(s, key, value, first);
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
    s->has_variables_file = s->has_variables_file || (!unit && !commands && s->form == NULL);
    if (unit && s->launcher == LAUNCHER_UNKNOWN) {
        s->launcher = LAUNCHER_SYSTEMD;
        s->unit_path = s->path;
    }
    if (unit) {
        return "a systemd unit";
    }
    if (commands) {
        return "a command line";
    }
    return variables || (assignments > 0 && others == 0) ? "an environment file" : NULL;
}
