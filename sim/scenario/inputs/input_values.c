/* Converts between the fields of a run's inputs and texts, by the types of their rows. */
#include "base/duration.h"
#include "base/each.h"
#include "base/fmt.h"
#include "base/text.h"
#include "scenario/canary.h"
#include "scenario/inputs.h"

bool run_input_is_list(const struct run_input *row)
{
    switch (row->type) {
    case RUN_INPUT_SWITCH:
    case RUN_INPUT_NUMBER:
    case RUN_INPUT_TIME:
    case RUN_INPUT_CHOICE:
    case RUN_INPUT_TEXT:
    case RUN_INPUT_POD_LINE: return false;
    default: return true;
    }
}

/* Returns an empty word after the last choice. */
static struct slice choice_at(const struct run_input *row, unsigned index)
{
    struct slice rest = slice_str(row->choices);
    for (unsigned i = 0; i < index; i++) {
        (void)text_word(&rest);
    }
    return text_word(&rest);
}

/* Returns NULL for the default. A limit at the maximum of its type is none. */
static const char *single_text(const struct run_input *row, const void *field, struct mem *mem)
{
    char text[40];
    switch (row->type) {
    case RUN_INPUT_SWITCH: return *(const bool *)field ? "" : NULL;
    case RUN_INPUT_NUMBER: {
        const uint64_t number = *(const uint64_t *)field;
        fmt(text, sizeof(text), "%llu", (unsigned long long)number);
        return number != 0 && number != UINT64_MAX ? text_copy(mem, text) : NULL;
    }
    case RUN_INPUT_TIME: {
        const int64_t time_ns = *(const int64_t *)field;
        duration_format(text, sizeof(text), time_ns);
        return time_ns > 0 && time_ns != INT64_MAX ? text_copy(mem, text) : NULL;
    }
    case RUN_INPUT_CHOICE: {
        const unsigned index = *(const unsigned *)field;
        return index != 0 ? text_copy_slice(mem, choice_at(row, index)) : NULL;
    }
    default: return *(const char *const *)field;
    }
}

/* Does nothing if the value is NULL. The name may be empty. */
static void list_value(struct text_list *list, struct slice name, const char *value,
                       struct mem *mem)
{
    if (value != NULL) {
        struct buf text = {.mem = mem};
        buf_add_slice(&text, name);
        buf_printf(&text, "%s%s", name.len > 0 ? "=" : "", value);
        text_list_add(list, buf_cstr(&text), mem);
    }
}

struct text_list run_input_get(const struct run_input *row, const struct run_inputs *inputs,
                               struct mem *mem)
{
    const void *field = (const char *)inputs + row->at;
    const struct app_commands *apps = &inputs->apps;
    struct text_list list = {0};
    switch (row->type) {
    case RUN_INPUT_LIST:
    case RUN_INPUT_PATHS:
    case RUN_INPUT_PROGRAMS: return *(const struct text_list *)field;
    case RUN_INPUT_PLATFORMS:
        list_value(&list, slice_str(""), inputs->on, mem);
        for (size_t i = 0; i < inputs->also_on.count; i++) {
            text_list_add(&list, inputs->also_on.items[i], mem);
        }
        break;
    case RUN_INPUT_APPS:
        for (size_t i = 0; i < apps->count; i++) {
            list_value(&list, apps->named[i].name, apps->named[i].line, mem);
        }
        break;
    case RUN_INPUT_IMAGES:
        for (size_t i = 0; i < apps->image_count; i++) {
            list_value(&list, apps->images[i].name, apps->images[i].path, mem);
        }
        break;
    case RUN_INPUT_WORDS:
        for (size_t i = 0; apps->beside != NULL && apps->beside[i] != NULL; i++) {
            text_list_add(&list, apps->beside[i], mem);
        }
        break;
    default: list_value(&list, slice_str(""), single_text(row, field, mem), mem); break;
    }
    return list;
}

struct run_input_value run_input_value_of(const struct run_input *row, const char *text,
                                          struct mem *mem)
{
    const size_t len = strcspn(text, row->type == RUN_INPUT_IMAGES ? "=/" : "=");
    struct canary canary;
    const bool lacks_name =
        row == run_input_named("--canary") && canary_parse(text, &canary) && canary.name.len == 0;
    if (row->is_pair && text[len] == '=' && !lacks_name) {
        return (struct run_input_value){row, mem_strdup(mem, text, len), text + len + 1};
    }
    return (struct run_input_value){row, NULL, row->type == RUN_INPUT_SWITCH ? NULL : text};
}

struct run_input_values run_inputs_values(const struct run_inputs *inputs, struct mem *mem)
{
    struct run_input_values values = {0};
    ARRAY_EACH (row, run_input_table) {
        const struct text_list texts = run_input_get(row, inputs, mem);
        for (size_t i = 0; i < texts.count; i++) {
            *ARRAY_PUSH(mem, values) = run_input_value_of(row, texts.items[i], mem);
        }
    }
    return values;
}

static bool set_choice(const struct run_input *row, const char *text, unsigned *field)
{
    for (unsigned i = 0; choice_at(row, i).len > 0; i++) {
        if (slice_eq_str(choice_at(row, i), text)) {
            *field = i;
            return true;
        }
    }
    return false;
}

static const char *without_last_slashes(const char *path, struct mem *mem)
{
    size_t len = strlen(path);
    while (len > 1 && path[len - 1] == '/') {
        len--;
    }
    return mem_strdup(mem, path, len);
}

static const char *without_first_blanks(const char *line)
{
    const struct slice trimmed = text_trim(slice_str(line));
    return trimmed.len > 0 ? (const char *)trimmed.ptr : "";
}

static bool add_program(struct app_commands *apps, struct run_input_value pair)
{
    const struct slice name = slice_str(pair.name != NULL ? pair.name : "");
    const bool is_image = pair.input->type == RUN_INPUT_IMAGES;
    if ((is_image ? apps->image_count : apps->count) == APP_COMMANDS_MAX) {
        return false;
    }
    if (is_image) {
        apps->images[apps->image_count++] = (struct app_image){.name = name, .path = pair.value};
    } else {
        apps->named[apps->count++] = (struct app_command){name, without_first_blanks(pair.value)};
    }
    return true;
}

/* The earlier words must come from this function too. */
static void add_word(struct app_commands *apps, const char *word, struct mem *mem)
{
    struct text_list words = {.items = (const char **)(uintptr_t)apps->beside};
    while (words.items != NULL && words.items[words.count] != NULL) {
        words.count++;
    }
    text_list_add(&words, word, mem);
    text_list_add(&words, NULL, mem);
    apps->beside = words.items;
}

bool run_input_add(const struct run_input *row, struct run_inputs *inputs, const char *text,
                   struct mem *mem)
{
    void *field = (char *)inputs + row->at;
    switch (row->type) {
    case RUN_INPUT_SWITCH: *(bool *)field = true; break;
    case RUN_INPUT_NUMBER: return slice_to_u64(slice_str(text), field) == 0;
    case RUN_INPUT_TIME:
        return duration_parse(slice_str(text), field) == 0 && *(int64_t *)field > 0;
    case RUN_INPUT_CHOICE: return set_choice(row, text, field);
    case RUN_INPUT_TEXT: *(const char **)field = text; break;
    case RUN_INPUT_POD_LINE:
        *(const char **)field = without_first_blanks(text);
        return **(const char **)field != '\0';
    case RUN_INPUT_LIST:
    case RUN_INPUT_PROGRAMS: text_list_add(field, text, mem); break;
    case RUN_INPUT_PATHS: text_list_add(field, without_last_slashes(text, mem), mem); break;
    case RUN_INPUT_PLATFORMS:
        if (inputs->on == NULL) {
            inputs->on = text;
        } else {
            text_list_add(&inputs->also_on, text, mem);
        }
        break;
    case RUN_INPUT_APPS:
    case RUN_INPUT_IMAGES: return add_program(&inputs->apps, run_input_value_of(row, text, mem));
    case RUN_INPUT_WORDS: add_word(&inputs->apps, text, mem); break;
    }
    return true;
}
