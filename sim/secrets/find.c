/* Finds the secrets in settings and command lines. */
#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"
#include "secrets/secrets.h"

#define NAME_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define NESTING_MAX  4 /* of scripts in the words of scripts */

static void add(struct slice name, struct slice marker, struct slice value,
                enum secrets_scope scope)
{
    if (scope == SECRETS_ALL || !secrets_value_is_weak(value)) {
        secrets_add(name, marker, value);
    }
}

/* Takes USER:PASSWORD. */
static void find_in_login(struct slice login, enum secrets_scope scope)
{
    const ptrdiff_t colon = slice_find(login, ':');
    char name[80];
    if (colon >= 0) {
        fmt(name, sizeof(name), "%.*s_PASSWORD", (int)MIN(colon, 60), (const char *)login.ptr);
        add(slice_str(name), slice_of(login.ptr, (size_t)colon + 1),
            slice_from(login, (size_t)colon + 1), scope);
    }
}

static void find_in_urls(struct slice text, enum secrets_scope scope)
{
    for (ptrdiff_t at; (at = text_find(text, "://")) >= 0;) {
        text = slice_from(text, (size_t)at + strlen("://"));
        size_t login_len = 0;
        for (size_t i = 0; i < text.len && strchr("/ \n", text.ptr[i]) == NULL; i++) {
            login_len = text.ptr[i] == '@' ? i : login_len;
        }
        find_in_login(slice_of(text.ptr, login_len), scope);
    }
}

static bool names_user(struct slice name)
{
    const size_t len = strlen("user");
    return slice_eq_str(name, "u") ||
           (name.len >= len &&
            strncasecmp((const char *)name.ptr + name.len - len, "user", len) == 0);
}

/* True for the value of a switch such as ALLOW_EMPTY_PASSWORD, or of etcd's --auth-token. */
static bool is_choice(struct slice value)
{
    static const char *const choices[] = {"true", "false", "yes", "no", "simple", "jwt"};
    bool is_one = slice_starts_with(value, "jwt,") || slice_starts_with(value, "simple,");
    for (size_t i = 0; i < COUNT(choices); i++) {
        is_one |= slice_eq_str(value, choices[i]);
    }
    return is_one;
}

void secrets_find_in_setting(struct slice name, struct slice value, enum secrets_scope scope)
{
    while (slice_starts_with(name, "-")) {
        name = slice_from(name, 1);
    }
    if (secrets_name_marks_one(name) && !is_choice(value)) {
        add(name, name, value, scope);
    } else if (names_user(name)) {
        find_in_login(value, scope);
    } else {
        find_in_urls(value, scope);
    }
}

/* Command lines ---------------------------------------------------------------------------------*/

struct command {
    enum secrets_scope scope;
    int nesting;
    const char *before[2]; /* the last word, and the one before it */
};

static void find_in_script(const char *script, enum secrets_scope scope, int nesting);

static bool is_name_letter(char c)
{
    return isalnum((unsigned char)c) || c == '_' || c == '-' || c == '.';
}

/* Takes NAME=VALUE, also within a list as in `--set a=1,password=x` or in the query of a URL. */
static void find_in_pairs(const char *word, enum secrets_scope scope)
{
    for (const char *equals = word; (equals = strchr(equals, '=')) != NULL; equals++) {
        const char *name = equals;
        while (name > word && is_name_letter(name[-1])) {
            name--;
        }
        const bool is_first = name == word;
        if (is_first || strchr("=,?&", name[-1]) != NULL) {
            const size_t len = is_first ? strlen(equals + 1) : strcspn(equals + 1, ",&");
            secrets_find_in_setting(slice_of(name, (size_t)(equals - name)),
                                    slice_of(equals + 1, len), scope);
        }
    }
}

static void find_in_word(struct command *c, const char *word)
{
    const char *last = c->before[0];
    const bool follows_option = *last == '-' && strchr(last, '=') == NULL;
    const bool is_script = follows_option && last[1] != '-' && text_ends_with(last, "c");
    if (strcmp(c->before[1], "user") == 0 && strcmp(last, "add") == 0) {
        find_in_login(slice_str(word), c->scope);
    } else if (follows_option && !is_script && *word != '-') {
        secrets_find_in_setting(slice_str(last), slice_str(word), c->scope);
    }
    const bool sets_secret = !is_script && word[strcspn(word, "= ")] == '=' &&
                             secrets_name_marks_one(slice_of(word, strcspn(word, "=")));
    if (strpbrk(word, " \n") != NULL && !sets_secret && c->nesting < NESTING_MAX) {
        find_in_script(word, c->scope, c->nesting + 1);
    } else {
        find_in_urls(slice_str(word), c->scope);
    }
    if (!is_script) {
        find_in_pairs(word, c->scope);
    }
    c->before[1] = last;
    c->before[0] = word;
}

void secrets_find_in_words(const char *const *words, enum secrets_scope scope)
{
    struct command c = {scope, 0, {"", ""}};
    for (; *words != NULL; words++) {
        find_in_word(&c, *words);
    }
}

/* Reads a word as a shell does, and returns the rest. *expands says that its value is not known. */
static const char *read_word(const char *at, struct buf *word, bool *expands)
{
    char quote = '\0';
    for (; *at != '\0' && (quote != '\0' || strchr(" \t\n;&|()<>", *at) == NULL); at++) {
        if (*at == quote) {
            quote = '\0';
        } else if (quote == '\0' && (*at == '"' || *at == '\'')) {
            quote = *at;
        } else if (*at == '\\' && quote != '\'' && at[1] != '\0') {
            buf_add(word, ++at, 1);
        } else {
            *expands |= quote != '\'' && (*at == '$' || *at == '`');
            buf_add(word, at, 1);
        }
    }
    return at;
}

static void find_in_script(const char *script, enum secrets_scope scope, int nesting)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct command c = {scope, nesting, {"", ""}};
    for (const char *at = script; *(at += strspn(at, " \t")) != '\0';) {
        struct buf word = {.mem = mem_pool_mem(pool)};
        bool expands = false;
        const char *rest = read_word(at, &word, &expands);
        const bool is_operator = rest == at;
        if (expands && strchr(buf_cstr(&word), ' ') != NULL && nesting < NESTING_MAX) {
            find_in_script(buf_cstr(&word), scope, nesting + 1);
        }
        find_in_word(&c, is_operator || expands ? "" : buf_cstr(&word));
        at = is_operator ? at + 1 : rest;
    }
    mem_pool_free(pool);
}

void secrets_find_in_script(const char *script, enum secrets_scope scope)
{
    if (strpbrk(script, "=:-") != NULL) {
        find_in_script(script, scope, 0);
    }
}

bool secrets_expand(const char *text, struct buf *out)
{
    while (*text != '\0') {
        const struct slice name =
            slice_of(text + 1, *text == '$' ? strspn(text + 1, NAME_LETTERS) : 0);
        if (!secrets_name_marks_one(name)) {
            buf_add(out, text++, 1);
            continue;
        }
        const char *value = getenv(text_copy_slice(out->mem, name));
        if (value == NULL) {
            buf_clear(out);
            buf_add_slice(out, name);
            return false;
        }
        secrets_add(name, name, slice_str(value));
        buf_add_str(out, value);
        text += 1 + name.len;
    }
    return true;
}
