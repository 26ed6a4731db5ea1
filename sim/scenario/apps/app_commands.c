/* The programs that the command line gives to the applications of scenarios. */
#include "base/array.h"
#include "base/text.h"
#include "scenario/canary.h"
#include "scenario/holdings.h"
#include "scenario/runbook_effect.h"

const char *app_commands_find(const struct app_commands *commands, const char *name)
{
    for (size_t i = 0; i < commands->count; i++) {
        if (slice_eq_str(commands->named[i].name, name)) {
            return commands->named[i].line;
        }
    }
    return NULL;
}

const struct app_image *app_commands_image(const struct app_commands *commands, struct slice name)
{
    for (size_t i = 0; i < commands->image_count; i++) {
        if (slice_eq(commands->images[i].name, name)) {
            return &commands->images[i];
        }
    }
    return NULL;
}

bool app_commands_has_single(const struct app_commands *commands)
{
    return commands->beside != NULL || app_commands_image(commands, slice_str("")) != NULL;
}

size_t app_commands_missing(const struct app_commands *commands, const struct scenario *s,
                            struct position *first, struct buf *out)
{
    struct position at = {0};
    size_t count = holdings_check_options(commands, s, &at, out);
    count += canaries_check_options(commands, s, &at, out);
    size_t index = 0;
    const char *refusal = runbook_effect_refusal(commands, s, out->mem, &index);
    if (refusal != NULL) {
        at = s->runbook ? s->runbook_at : (struct position){1, 1};
        buf_printf(out, "%s:%d:%d: --effect: %s\n", s->path, at.line, at.column, refusal);
        count++;
    }
    if (s->pod_domain != NULL && !members_are_pods(&commands->member)) {
        buf_printf(out,
                   "%s:%d:%d: `pods` need the command that starts etcd: --start-command COMMAND, "
                   "--manifest FILE or --render COMMAND\n",
                   s->path, s->pods_at.line, s->pods_at.column);
        at = count == 0 ? s->pods_at : at;
        count++;
    }
    for (size_t k = 0; k < s->app_count; k++) {
        const struct app_spec *app = &s->apps[k];
        const struct app_image *image = app_commands_image(commands, slice_str(app->name));
        if (app->tool != APP_NO_TOOL || app_commands_find(commands, app->name) != NULL ||
            (image != NULL && (image->root == NULL || image->args != NULL))) {
            continue;
        }
        buf_printf(out, "%s:%d:%d: application \"%s\" needs its command: --app %s=COMMAND", s->path,
                   app->at.line, app->at.column, app->name, app->name);
        if (commands->image_count > 0) {
            buf_printf(out, " or --image %s=DIR", app->name);
        }
        buf_add_u8(out, '\n');
        at = count == 0 ? app->at : at;
        count++;
    }
    if (first != NULL && count > 0) {
        *first = at;
    }
    return count;
}

bool app_line_needs_shell(const char *line)
{
    struct slice rest = slice_str(line);
    struct slice first = text_word(&rest);
    return strpbrk(line, "|&;<>()$`\\\"'*?[]{}#~!\n") != NULL || slice_find(first, '=') >= 0 ||
           slice_eq_str(first, "exec") || slice_eq_str(first, "exit") || slice_eq_str(first, ".") ||
           slice_eq_str(first, ":");
}

const char *const *app_line_arguments(const char *line, struct mem *mem)
{
    ARRAY(const char *) args = {0};
    if (app_line_needs_shell(line)) {
        *ARRAY_PUSH(mem, args) = "/bin/sh";
        *ARRAY_PUSH(mem, args) = "-c";
        *ARRAY_PUSH(mem, args) = line;
    }
    for (struct slice rest = slice_str(args.count == 0 ? line : ""); rest.len > 0;) {
        const struct slice word = text_word(&rest);
        *ARRAY_PUSH(mem, args) = text_copy_slice(mem, word);
    }
    *ARRAY_PUSH(mem, args) = NULL;
    return args.items;
}
