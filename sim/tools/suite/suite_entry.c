#define _DEFAULT_SOURCE
#include "suite/suite_entry.h"

#include <limits.h>
#include <unistd.h>

#include "base/each.h"
#include "base/text.h"
#include "campaign/campaign.h"
#include "scenario/tree.h"
#include "secrets/secrets.h"
#include "suite/suite_file.h"

static void write_name(const char *path, struct buf *out)
{
    const char *slash = strrchr(path, '/');
    const char *name = slash != NULL ? slash + 1 : path;
    for (size_t i = 0; i < strlen(name) - campaign_yaml_ending(name) && i < SUITE_NAME_MAX; i++) {
        const bool is_allowed =
            strchr(i == 0 ? SUITE_NAME_START : SUITE_NAME_REST, name[i]) != NULL;
        buf_add_u8(out, is_allowed ? (uint8_t)name[i] : '_');
    }
}

/* With an absolute path into the project, another checkout would test the files of this one. */
static void write_portable(const char *text, struct buf *out)
{
    char here[PATH_MAX];
    const size_t len = getcwd(here, sizeof(here)) != NULL ? strlen(here) : 0;
    struct buf portable = {.mem = out->mem};
    for (const char *at = text; *at != '\0'; at++) {
        const bool begins_word = at == text || at[-1] == ' ' || at[-1] == '=';
        if (len > 1 && begins_word && strncmp(at, here, len) == 0 && at[len] == '/') {
            buf_add_u8(&portable, '.');
            at += len;
        }
        buf_add_u8(&portable, (uint8_t)*at);
    }
    write_text(out, buf_cstr(&portable));
    buf_fini(&portable);
}

/* A map cannot have a value without a name, or a name twice. */
static bool fits_map(const struct run_input *row, struct text_list values, struct mem *mem)
{
    for (size_t i = 0; i < values.count; i++) {
        const char *name = run_input_value_of(row, values.items[i], mem).name;
        if (name == NULL) {
            return false;
        }
        for (size_t k = 0; k < i; k++) {
            if (strncmp(values.items[k], values.items[i], strlen(name) + 1) == 0) {
                return false;
            }
        }
    }
    return true;
}

static void write_values(const struct run_input *row, struct text_list values, struct buf *out)
{
    const bool is_map = fits_map(row, values, out->mem);
    /* The settings of members are about their machines, not about this one. */
    const bool has_paths = row->group != RUN_INPUTS_SETTINGS && row != run_input_named("--holds");
    buf_add_u8(out, is_map ? '{' : '[');
    for (size_t i = 0; i < values.count; i++) {
        const struct run_input_value pair = run_input_value_of(row, values.items[i], out->mem);
        const char *text = is_map ? pair.value : run_input_argument(row, values.items[i], out->mem);
        buf_add_str(out, text_comma(i));
        if (is_map) {
            write_text(out, pair.name);
            buf_add_str(out, ": ");
        }
        if (has_paths) {
            write_portable(text, out);
        } else {
            write_text(out, text);
        }
    }
    buf_add_u8(out, is_map ? '}' : ']');
}

static void write_key(const struct run_input *row, struct text_list values, struct buf *out)
{
    buf_printf(out, "    %s: ", row->type == RUN_INPUT_WORDS ? "command" : row->option + 2);
    if (row->type == RUN_INPUT_SWITCH) {
        buf_add_str(out, "true");
    } else if (run_input_is_list(row) && row->type != RUN_INPUT_PLATFORMS) {
        write_values(row, values, out);
    } else {
        write_portable(run_input_argument(row, values.items[0], out->mem), out);
    }
    buf_add_u8(out, '\n');
}

/* Names the file in place of the flags that it gave, so that a fix in it reaches the test. */
static void use_config_file(struct run_inputs *inputs, struct mem *mem)
{
    const struct text_list all = inputs->flags;
    if (inputs->from_config.path == NULL || access(inputs->from_config.path, R_OK) != 0) {
        return;
    }
    inputs->config_file = inputs->from_config.path;
    inputs->flags = inputs->omitted_keys = (struct text_list){0};
    for (size_t i = inputs->from_config.count; i < all.count; i++) {
        text_list_add(&inputs->flags, all.items[i], mem);
    }
}

void suite_entry_write(const char *path, const struct scenario *s, struct needs needs,
                       uint64_t seeds, const struct platforms *platforms, struct buf *out)
{
    const struct run_inputs *given = &platforms->given;
    struct run_inputs inputs = run_inputs_of(platforms->targets[0], &given->apps, s, out->mem);
    /* The suite's own `on` applies, unless the file cannot run on etcd. */
    if (inputs.on == NULL && needs.platforms != 0 && (needs.platforms & 1U << ON_SIM_ETCD) == 0) {
        inputs.on = "sim";
    }
    inputs.ignores_copied_flags |=
        inputs.flags.count > 0;          /* so that deleting a flag can be the fix */
    inputs.apps.member.generated = NULL; /* only this machine has those values */
    inputs.known = given->known;
    use_config_file(&inputs, out->mem);
    buf_add_str(out, "  ");
    write_name(path, out);
    buf_add_str(out, ":\n    scenarios: [");
    write_portable(path, out);
    buf_printf(out, "]\n    seeds: 1..%llu\n", (unsigned long long)seeds);
    ARRAY_EACH (row, run_input_table) {
        const struct text_list values = run_input_get(row, &inputs, out->mem);
        if (values.count > 0) {
            write_key(row, values, out);
        }
    }
    if (secrets_occur(buf_slice(out))) {
        buf_add_str(out, "    # `root-password` and `env` take $NAME from the environment; "
                         "elsewhere, write its value\n");
    }
    if (inputs.config_file == NULL && inputs.flags.count > 0) {
        buf_add_str(out, "    # these flags are a copy; with `config-file: FILE` instead, the test "
                         "follows your real settings\n");
    }
}
