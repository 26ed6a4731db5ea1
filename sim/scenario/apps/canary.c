/* Reads --canary, and finds the application that it means. */
#include "scenario/canary.h"

#include "base/each.h"
#include "base/text.h"
#include "scenario/check_script.h"
#include "scenario/holdings.h"

#define DIGITS "0123456789"
/* Before the first `=`, these show that it is a part of a path or a command. */
#define NOT_IN_NAMES " \t\n:/'\"`$\\;|&<>()"

/* Takes NAME= or NAME.any= from the beginning of the request. A malformed name is taken too, so
 * that it is reported and does not reach a shell. */
static void take_name(struct canary *canary)
{
    const char *text = canary->request;
    const size_t len = strcspn(text, "=" NOT_IN_NAMES);
    const size_t any_len = strlen(CANARY_ANY);
    if (len > 0 && text[len] == '=') {
        canary->is_of_any = len > any_len && memcmp(text + len - any_len, CANARY_ANY, any_len) == 0;
        canary->name = slice_of(text, canary->is_of_any ? len - any_len : len);
        canary->request = text + len + 1;
    }
}

static bool is_path(const char *path)
{
    for (const char *c = path; *c != '\0'; c++) {
        if ((uint8_t)*c <= ' ' || *c == 0x7f) {
            return false;
        }
    }
    return *path == '/';
}

bool canary_parse(const char *text, struct canary *canary)
{
    *canary = (struct canary){.name = slice_str(""), .request = text};
    take_name(canary);
    const bool has_colon = *canary->request == ':';
    const char *port = has_colon ? canary->request + 1 : canary->request;
    const size_t len = strspn(port, DIGITS);
    if (!has_colon && (len == 0 || (port[len] != '/' && port[len] != '\0'))) {
        struct slice words = text_trim(slice_str(canary->request));
        const struct slice program = text_word(&words);
        return program.len > 0 && !slice_starts_with(program, "http://") &&
               !slice_starts_with(program, "https://");
    }
    uint64_t number = 0;
    if (slice_to_u64(slice_of(port, len), &number) != 0 || number == 0 || number > UINT16_MAX) {
        return false;
    }
    canary->port = (uint16_t)number;
    canary->path = port[len] != '\0' ? port + len : "/";
    return is_path(canary->path);
}

bool canary_of(const struct scenario *s, const struct app_spec *app,
               const struct app_commands *commands, struct canary *canary)
{
    ARRAY_EACH (text, commands->canaries) {
        if (canary_parse(*text, canary) && holdings_owner(s, canary->name) == app) {
            return true;
        }
    }
    return false;
}

static void explain_missing_owner(const struct scenario *s, const struct canary *canary,
                                  struct buf *out)
{
    if (s->app_count == scenario_tool_count(s)) {
        buf_add_str(out, "needs a program that keeps running, not a command after `--`; use the "
                         "scenario `service` with --app service=COMMAND\n");
    } else if (canary->name.len == 0) {
        buf_printf(out, "has to name one of the applications, as in --canary %s=...\n",
                   s->apps[0].name);
    } else if (slice_find(canary->name, '.') >= 0) {
        buf_printf(out,
                   "names \"%.*s\", which is no application; write NAME= for each of its "
                   "instances, or NAME" CANARY_ANY "= if one is enough\n",
                   (int)canary->name.len, (const char *)canary->name.ptr);
    } else {
        buf_printf(out,
                   "names \"%.*s\", which is no program of yours under `apps`; " CANARY_ENV_ADVICE
                   "\n",
                   (int)canary->name.len, (const char *)canary->name.ptr);
    }
}

/* Returns why the command could hide a failure; NULL: it cannot. */
static const char *flaw_of(struct slice request)
{
    if (check_script_ends_in_tee(request)) {
        return "could not fail: " CHECK_SCRIPT_TEE_ERROR;
    }
    if (check_script_ignores_failure(request)) {
        return "has a line with `&&` or `!` whose failure sh ignores; end it with `|| exit 1`";
    }
    return NULL;
}

size_t canaries_check_options(const struct app_commands *commands, const struct scenario *s,
                              struct position *first, struct buf *out)
{
    uint64_t tried = 0; /* the instances that have a canary */
    size_t count = 0;
    ARRAY_EACH (text, commands->canaries) {
        struct canary canary;
        (void)canary_parse(*text, &canary);
        const struct app_spec *owner = holdings_owner(s, canary.name);
        const char *flaw = flaw_of(slice_str(canary.request));
        if (owner != NULL && (tried & app_instances(owner)) == 0 && flaw == NULL) {
            tried |= app_instances(owner);
            continue;
        }
        *first = s->app_count > 0 ? s->apps[0].at : (struct position){1, 1};
        *first = owner != NULL ? owner->at : *first;
        buf_printf(out, "%s:%d:%d: --canary ", s->path, first->line, first->column);
        if (flaw != NULL) {
            buf_printf(out, "%s\n", flaw);
        } else if (owner != NULL) {
            buf_printf(out, "is given twice for %s; one command can ask several things\n",
                       owner->name);
        } else {
            explain_missing_owner(s, &canary, out);
        }
        count++;
    }
    return count;
}
