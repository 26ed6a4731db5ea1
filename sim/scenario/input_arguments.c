/* The inputs of a run as the arguments of a command line. */
#include "base/each.h"
#include "base/text.h"
#include "scenario/inputs.h"

static bool may_separate(const struct run_input *row, const char *at)
{
    return *at == ',' && row->may_begin != NULL && row->may_begin(at + 1);
}

static size_t last_backslashes(const struct buf *text)
{
    size_t count = 0;
    while (count < text->len && text->ptr[text->len - 1 - count] == '\\') {
        count++;
    }
    return count;
}

struct text_list run_input_split(const struct run_input *row, const char *argument, struct mem *mem)
{
    struct text_list values = {0};
    struct buf value = {.mem = mem};
    for (const char *at = argument; *at != '\0'; at++) {
        bool ends = false;
        if (may_separate(row, at)) {
            const size_t backslashes = last_backslashes(&value);
            value.len -= (backslashes + 1) / 2;
            ends = backslashes % 2 == 0 &&
                   (row->continues == NULL || !row->continues(buf_slice(&value), at + 1));
        }
        if (ends) {
            text_list_add(&values, buf_cstr(&value), mem);
            value = (struct buf){.mem = mem};
        } else {
            buf_add_u8(&value, (uint8_t)*at);
        }
    }
    if (value.len > 0) {
        text_list_add(&values, buf_cstr(&value), mem);
    }
    return values;
}

static void double_last_backslashes(struct buf *text)
{
    for (size_t count = last_backslashes(text); count > 0; count--) {
        buf_add_u8(text, '\\');
    }
}

const char *run_input_argument(const struct run_input *row, const char *value, struct mem *mem)
{
    struct buf argument = {.mem = mem};
    for (const char *at = value; *at != '\0'; at++) {
        if (may_separate(row, at)) {
            double_last_backslashes(&argument);
            buf_add_u8(&argument, '\\');
        }
        buf_add_u8(&argument, (uint8_t)*at);
    }
    return buf_cstr(&argument);
}

/* Appends the options of one row, and their arguments. */
static void add_words(const struct run_input *row, const struct run_inputs *inputs,
                      struct text_list *words, struct mem *mem)
{
    const struct text_list values = run_input_get(row, inputs, mem);
    struct buf argument = {.mem = mem};
    for (size_t i = 0; i < values.count; i++) {
        buf_add_str(&argument, run_input_argument(row, values.items[i], mem));
        if (row->is_joined && i + 1 < values.count) {
            double_last_backslashes(&argument);
            buf_add_u8(&argument, ',');
            continue;
        }
        if (row->type != RUN_INPUT_WORDS || i == 0) {
            text_list_add(words, row->option, mem);
        }
        if (row->type != RUN_INPUT_SWITCH) {
            text_list_add(words, buf_cstr(&argument), mem);
        }
        argument = (struct buf){.mem = mem};
    }
}

struct text_list run_inputs_arguments(const struct run_inputs *inputs, struct mem *mem)
{
    struct text_list words = {0};
    ARRAY_EACH (row, run_input_table) {
        add_words(row, inputs, &words, mem);
    }
    return words;
}

/* In NAME=VALUE, each half gets its own quotes. */
static void write_word(const struct run_input *row, const char *word, struct mem *mem,
                       struct buf *out)
{
    const struct run_input_value pair = run_input_value_of(row, word, mem);
    buf_add_u8(out, ' ');
    if (pair.name != NULL && !row->is_joined) {
        text_shell_word(out, pair.name);
        buf_add_u8(out, '=');
        word = pair.value;
    }
    text_shell_word(out, word);
}

void run_inputs_write(const struct run_inputs *inputs, unsigned groups, struct buf *out)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct mem *mem = mem_pool_mem(pool);
    ARRAY_EACH (row, run_input_table) {
        struct text_list words = {0};
        if ((row->group & groups) != 0) {
            add_words(row, inputs, &words, mem);
        }
        for (size_t i = 0; i < words.count; i++) {
            write_word(row, words.items[i], mem, out);
        }
    }
    mem_pool_free(pool);
}
