/* The options --app and `-- COMMAND`, which name the user's own programs. */
#define _DEFAULT_SOURCE
#include "inputs/app_options.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/each.h"
#include "base/fmt.h"
#include "base/text.h"
#include "chart_inputs.h"
#include "manifest/chart.h"
#include "scenario/canary.h"

/* The bits of --app come first, then those of --image. */
#define OPTION_BITS  ((size_t)2 * APP_COMMANDS_MAX)
#define REPLICAS_BIT (UINT64_C(1) << OPTION_BITS)

static bool is_executable(const char *path)
{
    struct stat about;
    return stat(path, &about) == 0 && S_ISREG(about.st_mode) && access(path, X_OK) == 0;
}

bool app_options_is_program(struct slice word)
{
    const char *folders = getenv("PATH");
    char path[4096];
    if (slice_find(word, '/') >= 0) {
        fmt(path, sizeof(path), "%.*s", (int)word.len, (const char *)word.ptr);
        return is_executable(path);
    }
    for (struct slice rest = slice_str(folders != NULL ? folders : "/bin:/usr/bin");
         rest.len > 0;) {
        struct slice folder = slice_cut(&rest, ':');
        folder = folder.len > 0 ? folder : slice_str(".");
        fmt(path, sizeof(path), "%.*s/%.*s", (int)folder.len, (const char *)folder.ptr,
            (int)word.len, (const char *)word.ptr);
        if (is_executable(path)) {
            return true;
        }
    }
    return false;
}

/* Returns false after a message. app_images_open checks the programs of images. */
static bool has_program(const struct app_commands *apps, const char *option,
                        const struct app_command *command, const char *advice,
                        struct messages *messages)
{
    struct slice rest = slice_str(command->line);
    struct slice program = text_word(&rest);
    if (app_commands_image(apps, command->name) != NULL || app_line_needs_shell(command->line) ||
        app_options_is_program(program)) {
        return true;
    }
    messages_error(
        messages, "%s: \"%.*s\" is %s%s", option, (int)program.len, (const char *)program.ptr,
        slice_find(program, '/') >= 0 ? "not an executable file"
                                      : "not in PATH; prefix it with ./ if it is in this directory",
        advice);
    return false;
}

/* Returns false after a message. A canary never runs in an image. */
static bool has_canary_programs(const struct app_commands *apps, struct messages *messages)
{
    for (size_t i = 0; i < apps->canaries.count; i++) {
        struct canary canary;
        char option[128] = "--canary takes :PORT/PATH or a command";
        if (!canary_parse(apps->canaries.items[i], &canary) || canary.port != 0) {
            continue;
        }
        if (canary.name.len > 0) {
            fmt(option, sizeof(option), "--canary for the application %.*s", (int)canary.name.len,
                (const char *)canary.name.ptr);
        }
        if (!has_program(&(struct app_commands){0}, option,
                         &(struct app_command){canary.name, canary.request},
                         canary.name.len > 0 ? ";\n  " CANARY_ENV_ADVICE : "", messages)) {
            messages_blame(messages, "--canary", i);
            return false;
        }
    }
    return true;
}

/* Returns false after a message. */
static bool has_programs(const struct run_inputs *inputs, struct mem *mem,
                         struct messages *messages)
{
    const struct app_commands *apps = &inputs->apps;
    const struct slice image = slice_str(POD_IMAGE_NAME);
    char option[128];
    for (const struct app_command *c = apps->named; c < apps->named + apps->count; c++) {
        fmt(option, sizeof(option), "--app %.*s", (int)c->name.len, (const char *)c->name.ptr);
        if (!has_program(apps, option, c, "", messages)) {
            messages_blame(messages, "--app", (size_t)(c - apps->named));
            return false;
        }
    }
    const struct run_input_values values = run_inputs_values(inputs, mem);
    ARRAY_EACH (given, values) {
        if (given->input->type == RUN_INPUT_POD_LINE &&
            !has_program(apps, given->input->option, &(struct app_command){image, given->value}, "",
                         messages)) {
            messages_blame(messages, given->input->option, 0);
            return false;
        }
    }
    return has_canary_programs(apps, messages);
}

bool app_options_check(struct run_inputs *inputs, struct mem *mem, struct messages *messages)
{
    return chart_inputs_check(&inputs->apps, messages) &&
           input_options_are_complete(inputs, mem, messages) && has_programs(inputs, mem, messages);
}

/* Returns the name in the option with this bit; empty: there is none. */
static struct slice name_at(const struct app_commands *apps, size_t bit)
{
    if (bit < APP_COMMANDS_MAX) {
        return bit < apps->count ? apps->named[bit].name : slice_str("");
    }
    bit -= APP_COMMANDS_MAX;
    return bit < apps->image_count ? apps->images[bit].name : slice_str("");
}

static bool is_image_of_pods(const struct pod_commands *member, struct slice name)
{
    return member->chart != NULL ? chart_uses_image(member->chart, name)
                                 : members_are_pods(member) && slice_eq_str(name, POD_IMAGE_NAME);
}

uint64_t app_options_used(const struct app_commands *apps, const struct scenario *s)
{
    const bool has_size = s->pod_domain != NULL && s->listed_count == apps->member.replicas;
    uint64_t used = s->min_replicas != 0 || has_size ? REPLICAS_BIT : 0;
    for (size_t i = 0; i < OPTION_BITS; i++) {
        if (i >= APP_COMMANDS_MAX && is_image_of_pods(&apps->member, name_at(apps, i))) {
            used |= UINT64_C(1) << i;
        }
        for (size_t k = 0; k < s->app_count; k++) {
            used |= slice_eq_str(name_at(apps, i), s->apps[k].name) ? UINT64_C(1) << i : 0;
        }
    }
    return used;
}

bool app_options_is_unused(const struct app_commands *apps, uint64_t used, struct slice name)
{
    for (size_t i = 0; i < OPTION_BITS && name.len > 0; i++) {
        if (slice_eq(name_at(apps, i), name) && (used & UINT64_C(1) << i) == 0) {
            return true;
        }
    }
    return false;
}

bool app_options_ignores_replicas(const struct app_commands *apps, uint64_t used)
{
    return apps->member.replicas != 0 && (used & REPLICAS_BIT) == 0;
}

void app_options_warn(const struct app_commands *apps, uint64_t used, struct messages *messages)
{
    if (app_options_ignores_replicas(apps, used)) {
        messages_warn(messages, "--replicas is ignored: " REPLICAS_ADVICE);
    }
    for (size_t i = 0; i < OPTION_BITS; i++) {
        const struct slice name = name_at(apps, i);
        if (name.len > 0 && (used & UINT64_C(1) << i) == 0) {
            messages_warn(
                messages, "%s %.*s is ignored: none of the scenarios has this name under `apps`%s",
                i < APP_COMMANDS_MAX ? "--app" : "--image", (int)name.len, (const char *)name.ptr,
                apps->member.chart != NULL ? ",\n  and no simulated container has it" : "");
        }
    }
}
