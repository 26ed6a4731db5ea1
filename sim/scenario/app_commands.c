/* The programs that the command line gives to the applications of scenarios. */
#include "base/duration.h"
#include "base/text.h"
#include "scenario/scenario.h"

const char *app_commands_find(const struct app_commands *commands, const char *name)
{
    for (size_t i = 0; i < commands->count; i++) {
        if (slice_eq_str(commands->named[i].name, name)) {
            return commands->named[i].line;
        }
    }
    return NULL;
}

size_t app_commands_missing(const struct app_commands *commands, const struct scenario *s,
                            struct buf *out)
{
    size_t count = 0;
    for (size_t k = 0; k < s->app_count; k++) {
        const struct app_spec *app = &s->apps[k];
        if (app->tool == APP_NO_TOOL && app_commands_find(commands, app->name) == NULL) {
            buf_printf(out, "%s:%d:%d: application \"%s\" needs its command: --app %s=COMMAND\n",
                       s->path, app->at.line, app->at.column, app->name, app->name);
            count++;
        }
    }
    return count;
}

void app_commands_add_options(const struct app_commands *commands, const struct scenario *s,
                              struct buf *out)
{
    for (size_t i = 0; i < (s != NULL ? s->app_count : commands->count); i++) {
        struct slice name = s != NULL ? slice_str(s->apps[i].name) : commands->named[i].name;
        const char *line =
            s != NULL ? app_commands_find(commands, s->apps[i].name) : commands->named[i].line;
        if (line != NULL) {
            buf_printf(out, " --app %.*s=", (int)name.len, (const char *)name.ptr);
            text_shell_word(out, line);
        }
    }
    if (commands->beside != NULL && commands->wait_ns != 0) {
        char time[40];
        duration_format(time, sizeof(time), commands->wait_ns);
        buf_printf(out, " --wait %s", time);
    }
    for (const char *const *word = commands->beside; word != NULL && *word != NULL; word++) {
        buf_add_str(out, word == commands->beside ? " -- " : " ");
        text_shell_word(out, *word);
    }
}

bool app_line_needs_shell(const char *line)
{
    struct slice rest = slice_str(line);
    struct slice first = text_word(&rest);
    return strpbrk(line, "|&;<>()$`\\\"'*?[]{}#~!\n") != NULL || slice_find(first, '=') >= 0 ||
           slice_eq_str(first, "exec") || slice_eq_str(first, "exit") || slice_eq_str(first, ".") ||
           slice_eq_str(first, ":");
}
