#define _DEFAULT_SOURCE
#include "inputs/input_options.h"

#include <limits.h>

#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "host_inputs.h"
#include "scenario/canary.h"
#include "scenario/given_secrets.h"
#include "scenario/holdings.h"
#include "scenario/pod_naming.h"
#include "scenario/runbook_effect.h"

static struct option option_of(const struct run_input *row, size_t at)
{
    return (struct option){.name = row->option,
                           .value = row->placeholder,
                           .text = row->help,
                           .choices = row->choices,
                           .list = row->may_begin != NULL,
                           .repeats = row->may_begin == NULL && run_input_is_list(row),
                           .input = row,
                           .at = at};
}

const struct option *input_options_expand(const struct option *declared, struct mem *mem)
{
    ARRAY(struct option) options = {0};
    for (const struct option *o = declared; o != NULL && o->name != NULL; o++) {
        if (o->input_groups == 0) {
            struct option *own = ARRAY_PUSH(mem, options);
            *own = *o;
            own->input = o->is_input ? run_input_named(o->name) : NULL;
        }
        ARRAY_EACH (row, run_input_table) {
            if ((row->group & o->input_groups) != 0 && row->help != NULL) {
                *ARRAY_PUSH(mem, options) = option_of(row, o->at);
            }
        }
    }
    *ARRAY_PUSH(mem, options) = (struct option){.name = NULL};
    return options.items;
}

static int check_app(const struct app_commands *apps, struct run_input_value app, const char *text,
                     struct messages *messages)
{
    if (app.name == NULL || *app.name == '\0' || strchr(app.name, ' ') != NULL ||
        text_trim(slice_str(app.value)).len == 0) {
        return option_refuse("--app", "NAME=COMMAND, as in worker='python3 worker.py'", text,
                             messages);
    }
    if (app_commands_find(apps, app.name) != NULL) {
        messages_error(messages, "--app %s is given twice", app.name);
        return ERR_USAGE;
    }
    return 0;
}

static int check_image(const struct app_commands *apps, struct run_input_value image,
                       const char *text, struct messages *messages)
{
    if (image.name != NULL && (*image.name == '\0' || *image.value == '\0')) {
        return option_refuse("--image", "NAME=DIR, or DIR for the command after `--`", text,
                             messages);
    }
    if (app_commands_image(apps, slice_str(image.name != NULL ? image.name : "")) != NULL) {
        messages_error(messages, "--image is given twice for %s",
                       image.name != NULL
                           ? image.name
                           : "the command after `--`; an application takes NAME=DIR");
        return ERR_USAGE;
    }
    return 0;
}

static int check_volume(const char *path, struct messages *messages)
{
    struct slice rest = slice_str(path);
    bool is_plain = slice_cut(&rest, '/').len == 0 && rest.len > 0 && rest.len < PATH_MAX &&
                    strstr(path, ",/") == NULL;
    while (is_plain && rest.len > 0) {
        const struct slice part = slice_cut(&rest, '/');
        is_plain = part.len > 0 && part.len <= NAME_MAX && !slice_eq_str(part, ".") &&
                   !slice_eq_str(part, "..");
    }
    return is_plain
               ? 0
               : option_refuse("--volume", "one directory by its full path, as in /var/lib/etcd",
                               path, messages);
}

static int check_holding(const struct app_commands *apps, const char *text, struct mem *mem,
                         struct messages *messages)
{
    struct slice name;
    struct holding holding;
    if (apps->holds.count == HOLDINGS_MAX) {
        messages_error(messages, "--holds is given more than %d times", HOLDINGS_MAX);
        return ERR_USAGE;
    }
    if (!holding_parse(text, &name, &holding, mem)) {
        return option_refuse(
            "--holds",
            "leased=PREFIX, watch=PREFIX or mirror=PREFIX, perhaps followed by =N or =N+ (1 to "
            "1000000), or watch-by-leader=PREFIX or mirror-by-leader=PREFIX",
            text, messages);
    }
    for (size_t i = 0; i < apps->holds.count; i++) {
        struct slice other_name;
        struct holding other;
        if (holding_parse(apps->holds.items[i], &other_name, &other, mem) &&
            slice_eq(name, other_name) && holdings_contradict(&holding, &other)) {
            messages_error(messages, "--holds gives two counts for one prefix; keep %s or %s",
                           apps->holds.items[i], text);
            return ERR_USAGE;
        }
    }
    return 0;
}

static int check_canary(const char *text, struct messages *messages)
{
    struct canary canary;
    if (canary_parse(text, &canary)) {
        return 0;
    }
    return option_refuse(
        "--canary",
        canary.name.len > 0 && !canary.is_of_any
            ? "a port and path, as in :8080/users, or a command (" CANARY_ENV_ADVICE ")"
            : "a port and path, as in :8080/users, or a command",
        text, messages);
}

/* The names of members are checked with each scenario. */
static int check_effect(const struct app_commands *apps, const char *text, struct mem *mem,
                        struct messages *messages)
{
    struct text_list texts = {0};
    struct runbook_effect effect;
    size_t at = 0;
    ARRAY_EACH (earlier, apps->effect) {
        text_list_add(&texts, *earlier, mem);
    }
    text_list_add(&texts, text, mem);
    const char *mistake = runbook_effect_parse(texts, NULL, mem, &effect, &at);
    if (mistake != NULL) {
        messages_error(messages, "--effect: %s", mistake);
    }
    return mistake != NULL ? ERR_USAGE : 0;
}

static int check_replicas(const char *text, struct messages *messages)
{
    uint64_t count = 0;
    return slice_to_u64(slice_str(text), &count) == 0 && count >= 1 && count <= POD_REPLICAS_MAX
               ? 0
               : option_refuse("--replicas", "a number from 1 to 7", text, messages);
}

/* Checks what the row's type leaves open. Returns 0, or ERR_USAGE after a message. */
static int check(const struct run_input *row, const struct run_inputs *inputs, const char *text,
                 struct mem *mem, struct messages *messages)
{
    if (row->type == RUN_INPUT_APPS) {
        return check_app(&inputs->apps, run_input_value_of(row, text, mem), text, messages);
    }
    if (row->type == RUN_INPUT_IMAGES) {
        return check_image(&inputs->apps, run_input_value_of(row, text, mem), text, messages);
    }
    if (row == run_input_named("--holds")) {
        return check_holding(&inputs->apps, text, mem, messages);
    }
    if (row == run_input_named("--canary")) {
        return check_canary(text, messages);
    }
    if (row == run_input_named("--effect")) {
        return check_effect(&inputs->apps, text, mem, messages);
    }
    if (row == run_input_named("--replicas")) {
        return check_replicas(text, messages);
    }
    if (row == run_input_named("--volume")) {
        return check_volume(text, messages);
    }
    return row == run_input_named("--host-file") ? host_inputs_check_file(text, messages) : 0;
}

/* Returns "a, b or c", with `last` in place of " or ". */
static const char *enumeration(struct slice words, const char *last, struct mem *mem)
{
    struct buf text = {.mem = mem};
    while (words.len > 0) {
        const struct slice word = slice_cut(&words, ' ');
        if (text.len > 0) {
            buf_add_str(&text, words.len > 0 ? ", " : last);
        }
        buf_add_slice(&text, word);
    }
    return buf_cstr(&text);
}

/* Says why run_input_add has failed. */
static int refuse(const struct run_input *row, const char *text, struct mem *mem,
                  struct messages *messages)
{
    switch (row->type) {
    case RUN_INPUT_NUMBER: return option_refuse(row->option, "a number", text, messages);
    case RUN_INPUT_TIME:
        return option_refuse(row->option, "a duration with a unit, such as 60s", text, messages);
    case RUN_INPUT_CHOICE:
        return option_refuse(row->option, enumeration(slice_str(row->choices), " or ", mem), text,
                             messages);
    case RUN_INPUT_POD_LINE:
        return option_refuse(row->option, "a command, as in ./start.sh", text, messages);
    default:
        messages_error(messages, "%s is given more than %d times", row->option, APP_COMMANDS_MAX);
        return ERR_USAGE;
    }
}

int input_options_add(const struct run_input *row, struct run_inputs *inputs, const char *value,
                      struct mem *mem, struct messages *messages)
{
    given_secrets_in_option(row, value, mem);
    if (check(row, inputs, value, mem, messages) != 0) {
        return ERR_USAGE;
    }
    return run_input_add(row, inputs, value, mem) ? 0 : refuse(row, value, mem, messages);
}

int input_options_take(const struct run_input *row, struct run_inputs *inputs, const char *argument,
                       struct mem *mem, struct messages *messages)
{
    const struct text_list values = row->may_begin != NULL ? run_input_split(row, argument, mem)
                                                           : (struct text_list){&argument, 1};
    for (size_t i = 0; i < values.count; i++) {
        if (input_options_add(row, inputs, values.items[i], mem, messages) != 0) {
            return ERR_USAGE;
        }
    }
    return 0;
}

static void say_needed(const struct run_input *needed, struct mem *mem, struct messages *messages)
{
    struct buf names = {.mem = mem};
    ARRAY_EACH (row, run_input_table) {
        if (row->needs != NULL && strcmp(row->needs, needed->option) == 0) {
            buf_printf(&names, "%s ", row->option);
        }
    }
    messages_error(messages, "%s need %s %s", enumeration(buf_slice(&names), " and ", mem),
                   needed->option, needed->placeholder);
}

bool input_options_are_complete(const struct run_inputs *inputs, struct mem *mem,
                                struct messages *messages)
{
    ARRAY_EACH (row, run_input_table) {
        if (row->needs != NULL && run_input_get(row, inputs, mem).count > 0 &&
            run_input_get(run_input_named(row->needs), inputs, mem).count == 0) {
            say_needed(run_input_named(row->needs), mem, messages);
            messages_blame(messages, row->option, 0);
            return false;
        }
    }
    return true;
}
