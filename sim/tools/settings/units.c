/* Takes etcd's settings from systemd units, and tells which of their lines have no effect. */
#include <ctype.h>

#include "base/each.h"
#include "impl.h"
#include "server/flags.h"

struct taking {
    struct settings *s;
    const struct systemd_unit *unit;
};

static void report_failure(struct taking *t, struct systemd_place place, const char *effect,
                           const char *reason)
{
    t->s->path = place.path;
    settings_note_failure(t->s, place.line, effect, reason);
}

/* A specifier that is not known stays in its value, which matters only if etcd rejects that. */
static void report_problems(struct taking *t)
{
    const struct systemd_problem *last = NULL;
    ARRAY_EACH (problem, t->unit->problems) {
        t->s->path = problem->place.path;
        if (problem->kind == SYSTEMD_FATAL) {
            report_failure(t, problem->place, "systemd rejects this file", problem->reason);
        } else if (problem->kind != SYSTEMD_UNRESOLVED &&
                   (last == NULL || last->reason != problem->reason ||
                    last->place.line != problem->place.line)) {
            settings_note_ignored(t->s, problem->place.line, problem->reason);
        }
        last = problem;
    }
}

/* An unknown variable is not taken for empty, because a file that was not given may set it. */
static const char *value_of(const void *data, struct slice name)
{
    const struct taking *t = data;
    const char *value = command_last_value(t->s, name);
    return value == NULL && systemd_unit_unsets(t->unit, name, "") ? "" : value;
}

/* True for a word between a flag that needs a value and the next flag, or the end. */
static bool is_value_of_flag(const struct systemd_words *args, size_t i)
{
    const char *before = args->items[i - 1].text;
    char digits[SERVER_FLAG_DIGITS];
    const bool is_boolean =
        strcmp(server_flag_canonical(before + strspn(before, "-"), "1", digits), "true") == 0;
    return *before == '-' && strchr(before, '=') == NULL && !is_boolean &&
           (i + 1 == args->count || *args->items[i + 1].text == '-');
}

/* Returns true if the word at index i ends what its author meant as the command. */
static bool is_stray(struct taking *t, const struct systemd_words *args, size_t i, bool is_of_etcd)
{
    const struct systemd_word *word = &args->items[i];
    const char *reason = NULL;
    if (*word->text == '#' && (word->text[1] == '\0' || !is_value_of_flag(args, i))) {
        reason = "systemd passes this comment as arguments; put it on a line of its own";
    } else if (strcmp(word->text, "\\") == 0) {
        reason = "systemd passes \\ as an argument; only a single one at the very end continues "
                 "a line";
    }
    if (reason != NULL && is_of_etcd) {
        report_failure(t, word->place, "etcd does not start", reason);
    } else if (reason != NULL) {
        buf_printf(&t->s->notes, "%s:%zu: %s\n", word->place.path, word->place.line, reason);
    }
    return reason != NULL;
}

static void take_command(struct taking *t, const struct systemd_command *command)
{
    struct settings *s = t->s;
    const bool is_of_etcd = command_runs_etcd(command->program.text);
    struct systemd_words args = {0};
    struct setting_list words = {0};
    if (!systemd_command_expand(s->mem, command, (struct systemd_expansion){value_of, t}, &args)) {
        report_failure(t, command->program.place, "etcd does not start",
                       "the arguments are too long for Linux");
        return;
    }
    s->path = command->program.place.path;
    *ARRAY_PUSH(s->mem, words) =
        (struct setting){.value = command->program.text, .line = command->program.place.line};
    bool has_ended = false;
    for (size_t i = 1; i < args.count && !has_ended; i++) {
        const struct systemd_word *arg = &args.items[i];
        has_ended = is_stray(t, &args, i, is_of_etcd);
        if (has_ended && is_of_etcd) {
            break; /* Behind a wrapper, command_take finds out whether etcd gets the word. */
        }
        const char *dollar = strchr(arg->text, '$');
        if (is_of_etcd && dollar != NULL && dollar > arg->text &&
            isalpha((unsigned char)dollar[1])) {
            buf_printf(&s->notes, "%s:%zu: within a word, systemd expands ${NAME}, but not $NAME\n",
                       s->path, arg->place.line);
        }
        *ARRAY_PUSH(s->mem, words) = (struct setting){.value = arg->text, .line = arg->place.line};
    }
    if (!command_take(s, &words, true)) {
        settings_note_gap(s, command->program.place.line,
                          "the flags that %s gives to etcd are missing", command->program.text);
    }
}

/* A fragment whose variables are all reset or ignored leaves etcd with its defaults. */
static bool mentions_variables(const struct settings *s)
{
    ARRAY_EACH (file, s->unit_files) {
        if (text_find(file->content.text, "Environment") >= 0 &&
            text_find(file->content.text, "ETCD_") >= 0) {
            return true;
        }
    }
    return false;
}

/* Removes the commands that a shell would see in the files that systemd reads or ignores. */
static void remove_commands(struct settings *s)
{
    size_t kept = 0;
    for (size_t i = 0; i < s->commands.count; i++) {
        if (!unit_variables_replace(s, s->commands.items[i].path)) {
            s->commands.items[kept++] = s->commands.items[i];
        }
    }
    s->commands.count = s->commands.count < SETTINGS_MAX ? kept : SETTINGS_MAX;
}

int units_take(struct settings *s, struct buf *why)
{
    if (s->unit_files.count > UNIT_FILES_MAX) {
        buf_printf(why, "%s: there are more than %d units and drop-ins", s->path, UNIT_FILES_MAX);
        return ERR_USAGE;
    }
    const struct unit_list units = units_load(s);
    const struct setting_list others = s->variables;
    struct taking t = {.s = s};
    bool has_etcd = false;
    s->variables = (struct setting_list){0};
    s->starts_etcd |= mentions_variables(s);
    ARRAY_EACH (unit, units) {
        has_etcd |= unit_starts_etcd(unit);
    }
    for (size_t i = 0; i < units.count; i++) {
        struct systemd_unit *unit = &units.items[i];
        if (has_etcd && !unit_starts_etcd(unit) && unit->commands[SYSTEMD_START].count > 0) {
            buf_printf(&s->notes, "%s: this service is ignored, because another one runs etcd\n",
                       unit->commands[SYSTEMD_START].items[0].program.place.path);
            continue;
        }
        t.unit = unit;
        unit_variables_take(s, unit, &others);
        report_problems(&t);
        ARRAY_EACH (command, unit->commands[SYSTEMD_START]) {
            take_command(&t, command);
        }
    }
    remove_commands(s);
    return 0;
}
