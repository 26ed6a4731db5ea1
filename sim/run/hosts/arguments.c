/* Lists of words and variables, and the options of programs. */
#include <stdlib.h>

#include "base/text.h"
#include "impl.h"

#define BLANKS " \t\r\n"

void words_add(struct mem *mem, struct words *words, const char *word)
{
    *ARRAY_PUSH(mem, *words) = word;
    *ARRAY_PUSH(mem, *words) = NULL;
    words->count--;
}

void words_add_all(struct mem *mem, struct words *words, const char *const *list)
{
    for (; list != NULL && *list != NULL; list++) {
        words_add(mem, words, *list);
    }
}

static bool has_name(const char *assignment, struct slice name)
{
    return slice_eq(slice_of(assignment, strcspn(assignment, "=")), name);
}

void vars_set(struct mem *mem, struct words *vars, const char *assignment)
{
    for (size_t i = 0; i < vars->count; i++) {
        if (has_name(vars->items[i], slice_of(assignment, strcspn(assignment, "=")))) {
            vars->items[i] = assignment;
            return;
        }
    }
    words_add(mem, vars, assignment);
}

void vars_put(struct mem *mem, struct words *vars, const char *name, const char *value)
{
    const char *text = text_printf(mem, "%s=%s", name, value);
    vars_set(mem, vars, text);
}

void vars_copy(struct mem *mem, struct words *vars, const char *const *from, const char *names)
{
    for (; from != NULL && *from != NULL; from++) {
        char *name = mem_strdup(mem, *from, strcspn(*from, "="));
        if (word_is_in(name, names)) {
            vars_set(mem, vars, *from);
        }
        mem_free(mem, name);
    }
}

const char *vars_get(const char *const *vars, struct slice name)
{
    for (; vars != NULL && *vars != NULL; vars++) {
        if (has_name(*vars, name) && (*vars)[name.len] == '=') {
            return *vars + name.len + 1;
        }
    }
    return NULL;
}

bool words_add_split(struct mem *mem, struct slice text, struct words *words)
{
    uint8_t quote = 0;
    while ((text = text_trim(text)).len > 0) {
        struct buf word = {.mem = mem};
        size_t at = 0;
        for (; at < text.len && (quote != 0 || strchr(BLANKS, text.ptr[at]) == NULL); at++) {
            const uint8_t c = text.ptr[at];
            if (c == '\\' && at + 1 < text.len && quote != '\'') {
                buf_add_u8(&word, text.ptr[++at]);
            } else if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
                quote ^= c;
            } else {
                buf_add_u8(&word, c);
            }
        }
        words_add(mem, words, buf_cstr(&word));
        text = slice_from(text, at + 1);
    }
    return quote == 0;
}

const char *words_join(struct mem *mem, const char *const *list)
{
    struct buf text = {.mem = mem};
    for (const char *const *word = list; word != NULL && *word != NULL; word++) {
        buf_printf(&text, "%s%s", word != list ? " " : "", *word);
    }
    return buf_cstr(&text);
}

bool words_have(const struct words *words, const char *word)
{
    for (size_t i = 0; i < words->count; i++) {
        if (strcmp(words->items[i], word) == 0) {
            return true;
        }
    }
    return false;
}

const char *word_quoted(struct mem *mem, const char *word)
{
    struct buf text = {.mem = mem};
    text_shell_word(&text, word);
    return buf_cstr(&text);
}

bool word_is_in(const char *word, const char *list)
{
    for (struct slice rest = slice_str(list); rest.len > 0;) {
        const struct slice one = slice_cut(&rest, ' ');
        const bool is_prefix = one.len > 0 && one.ptr[one.len - 1] == '*';
        if (is_prefix ? strncmp(word, (const char *)one.ptr, one.len - 1) == 0
                      : slice_eq_str(one, word)) {
            return true;
        }
    }
    return false;
}

static int by_name(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

void words_sort(struct words *words)
{
    size_t kept = 1;
    if (words->count == 0) {
        return;
    }
    qsort(words->items, words->count, sizeof(words->items[0]), by_name);
    for (size_t i = 1; i < words->count; i++) {
        if (strcmp(words->items[i], words->items[kept - 1]) != 0) {
            words->items[kept++] = words->items[i];
        }
    }
    words->count = kept;
    words->items[kept] = NULL;
}

/* Options ---------------------------------------------------------------------------------------*/

static bool take_value(struct program *p)
{
    if (*p->args == NULL) {
        program_fail(p, 1, "%s: option %s requires an argument", p->name, p->option);
        return false;
    }
    p->value = *p->args++;
    return true;
}

static bool take_letter(struct program *p, const char *with_value)
{
    const char *rest = p->letters + 1;
    p->option = journal_shared(p->host->journal, slice_of((char[]){'-', *p->letters}, 2));
    p->letters = *rest != '\0' && !option_is(p, with_value) ? rest : NULL;
    if (!option_is(p, with_value)) {
        return true;
    }
    p->value = rest;
    return *rest != '\0' || take_value(p);
}

bool program_next_option(struct program *p, const char *with_value)
{
    const char *word = *p->args;
    p->value = NULL;
    if (p->has_ended) {
        return false;
    }
    if (p->letters != NULL) {
        return take_letter(p, with_value);
    }
    if (p->has_only_operands || word == NULL || word[0] != '-' || word[1] == '\0') {
        return false;
    }
    p->args++;
    if (word[1] != '-') {
        p->letters = word + 1;
        return take_letter(p, with_value);
    }
    if (word[2] == '\0') {
        p->has_only_operands = true;
        return false;
    }
    const size_t len = strcspn(word, "=");
    p->option = journal_shared(p->host->journal, slice_of(word, len));
    p->value = word[len] == '=' ? word + len + 1 : NULL;
    return p->value != NULL || !option_is(p, with_value) || take_value(p);
}

bool program_next_permuted(struct program *p, const char *with_value, struct words *operands)
{
    while (!program_next_option(p, with_value)) {
        if (p->has_ended || *p->args == NULL) {
            return false;
        }
        words_add(p->host->mem, operands, *p->args++);
    }
    return true;
}
