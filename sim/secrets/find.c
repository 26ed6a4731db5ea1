/* Finds the secrets in settings and command lines. */
#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"

#define NAME_LETTERS    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define BLANKS          " \t\n"
#define LOGIN_BYTES_MAX 1024
#define NESTING_MAX     4      /* of scripts in the words of scripts */
#define EXPANSION       '\x01' /* stands in a word for a part that the shell fills in */

static void add(struct slice name, struct slice marker, struct slice value,
                enum secrets_scope scope)
{
    for (ptrdiff_t at; (at = slice_find(marker, EXPANSION)) >= 0;) {
        marker = slice_from(marker, (size_t)at + 1);
    }
    const bool is_known = slice_find(value, EXPANSION) < 0;
    if (is_known && scope == SECRETS_SEEN) {
        secrets_add_seen(name, marker, value);
    } else if (is_known && (scope == SECRETS_ALL || !secrets_value_is_weak(value))) {
        secrets_add(name, marker, value);
    }
}

/* Takes USER:PASSWORD. The format in `date -u +%H:%M:%S` is none. */
static void find_in_login(struct slice login, enum secrets_scope scope)
{
    const ptrdiff_t colon = slice_find(login, ':');
    char name[80];
    if (colon >= 0 && !slice_starts_with(login, "+")) {
        fmt(name, sizeof(name), "%.*s_PASSWORD", (int)MIN(colon, 60), (const char *)login.ptr);
        add(slice_str(name), slice_of(login.ptr, (size_t)colon + 1),
            slice_from(login, (size_t)colon + 1), scope);
    }
}

/* A program that has taken the URL apart has the password without %XX. */
static void find_in_url_login(struct slice login, enum secrets_scope scope)
{
    char plain[LOGIN_BYTES_MAX];
    size_t len = 0;
    for (size_t i = 0; i < login.len && len < sizeof(plain); i++) {
        char digits[3] = "";
        if (login.ptr[i] == '%' && i + 2 < login.len && isxdigit(login.ptr[i + 1]) &&
            isxdigit(login.ptr[i + 2])) {
            memcpy(digits, login.ptr + i + 1, 2);
            i += 2;
        }
        plain[len++] = (char)(*digits != '\0' ? strtol(digits, NULL, 16) : login.ptr[i]);
    }
    find_in_login(login, scope);
    find_in_login(slice_of(plain, len), scope);
}

static void find_in_urls(struct slice text, enum secrets_scope scope)
{
    for (ptrdiff_t at; (at = text_find(text, "://")) >= 0;) {
        text = slice_from(text, (size_t)at + strlen("://"));
        size_t login_len = 0;
        for (size_t i = 0; i < text.len && strchr("/ \n", text.ptr[i]) == NULL; i++) {
            login_len = text.ptr[i] == '@' ? i : login_len;
        }
        find_in_url_login(slice_of(text.ptr, login_len), scope);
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

void secrets_find_in_template(struct slice name, struct slice value)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    char *text = text_copy_slice(mem_pool_mem(pool), value);
    for (char *c = text; *c != '\0'; c++) {
        const bool begins_part = c == text || c[-1] == ':';
        if ((begins_part && strchr("$<`", *c) != NULL) || strncmp(c, "${", 2) == 0 ||
            strncmp(c, "{{", 2) == 0) {
            *c = EXPANSION;
        }
    }
    secrets_find_in_setting(name, slice_str(text), SECRETS_ALL);
    mem_pool_free(pool);
}

void secrets_find_in_request(const char *user, const char *password)
{
    char marker[80];
    char name[80];
    fmt(marker, sizeof(marker), "%.60s:", user);
    fmt(name, sizeof(name), "%.60s_PASSWORD", user);
    secrets_add_seen(slice_str(name), slice_str(marker), slice_str(password));
    secrets_add_seen(slice_str(name), slice_str("password"), slice_str(password)); /* in JSON */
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

/* Takes the value of an HTTP header, with or without a scheme. `set -x` may print it unquoted. */
static void find_in_authorization(const struct command *c, const char *word)
{
    static const char header[] = "Authorization:";
    const bool is_scheme = strcasecmp(word, "Bearer") == 0 || strcasecmp(word, "Basic") == 0;
    const bool follows_scheme =
        strcasecmp(c->before[0], "Bearer") == 0 || strcasecmp(c->before[0], "Basic") == 0;
    if (strcasecmp(c->before[follows_scheme ? 1 : 0], header) == 0 && !is_scheme) {
        add(slice_str("AUTH_TOKEN"), slice_str(c->before[0]), slice_str(word), c->scope);
    }
}

static void find_in_word(struct command *c, const char *word)
{
    const char *last = c->before[0];
    const bool follows_option = *last == '-' && strchr(last, '=') == NULL;
    const bool is_script = follows_option && last[1] != '-' && text_ends_with(last, "c");
    if (strcmp(c->before[1], "user") == 0 && strcmp(last, "add") == 0) {
        find_in_login(slice_str(word), c->scope);
    } else if (text_ends_with(c->before[1], "sshpass") && strcmp(last, "-p") == 0) {
        add(slice_str("SSHPASS"), slice_str("sshpass -p"), slice_str(word), c->scope);
    } else if (strncmp(word, "-u", 2) == 0 && word[strcspn(word, "=: ")] == ':') {
        find_in_login(slice_str(word + 2), c->scope);
    } else if (follows_option && !is_script && *word != '-') {
        secrets_find_in_setting(slice_str(last), slice_str(word), c->scope);
    }
    find_in_authorization(c, word);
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

/* Returns the length of the mark that begins an expansion; 0: the text begins otherwise. */
static size_t expansion_length(const char *at, bool is_shell)
{
    if (strncmp(at, "${", 2) == 0) {
        return strcspn(at, "}");
    }
    const bool is_parameter =
        at[0] == '$' && at[1] != '\0' && strchr(NAME_LETTERS "($?!#*@-", at[1]) != NULL;
    return is_shell && (is_parameter || *at == '`') ? 1 : 0;
}

/* Reads a word and returns the rest. A `ctl` step has the quotes of a shell, and ${...}. */
static const char *read_word(const char *at, bool is_shell, struct buf *word)
{
    const char *ends = is_shell ? BLANKS ";&|()<>" : BLANKS;
    char quote = '\0';
    for (; *at != '\0' && (quote != '\0' || strchr(ends, *at) == NULL); at++) {
        if (*at == quote) {
            quote = '\0';
        } else if (quote == '\0' && (*at == '"' || *at == '\'')) {
            quote = *at;
        } else if (*at == '\\' && at[1] != '\0' &&
                   (quote == '\0' || (quote == '"' && strchr("$`\"\\", at[1]) != NULL))) {
            buf_add(word, ++at, 1);
        } else if (quote != '\'' && expansion_length(at, is_shell) > 0) {
            buf_add_u8(word, EXPANSION);
            at += expansion_length(at, is_shell) - 1;
        } else {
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
        const char *rest = read_word(at, true, &word);
        const bool is_operator = rest == at;
        if (strchr(buf_cstr(&word), EXPANSION) != NULL && strchr(buf_cstr(&word), ' ') != NULL &&
            nesting < NESTING_MAX) {
            find_in_script(buf_cstr(&word), scope, nesting + 1); /* as in A_TOKEN="$(COMMAND)" */
        }
        find_in_word(&c, buf_cstr(&word));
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

void secrets_find_in_exec(struct slice words)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct command c = {SECRETS_SEEN, 0, {"", ""}};
    while (words.len > 0) {
        find_in_word(&c, text_copy_slice(mem_pool_mem(pool), slice_cut(&words, '\0')));
    }
    mem_pool_free(pool);
}

void secrets_find_in_output(const char *line)
{
    const size_t depth = strspn(line, "+");
    if (depth > 0 && line[depth] == ' ') {
        secrets_find_in_script(line + depth, SECRETS_SEEN);
    }
    const size_t name_len = strspn(line, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");
    if (name_len > 0 && line[name_len] == '=') {
        secrets_find_in_setting(slice_of(line, name_len), text_trim(slice_str(line + name_len + 1)),
                                SECRETS_SEEN);
    } else if (strncmp(line, "export ", strlen("export ")) == 0 ||
               strncmp(line, "declare -x ", strlen("declare -x ")) == 0) {
        secrets_find_in_script(line, SECRETS_SEEN);
    }
}

/* Kubernetes Secrets ----------------------------------------------------------------------------*/

/* For a key or value in a line of YAML or JSON. */
static struct slice unquoted(struct slice text)
{
    text = text_trim(text);
    text.len -= slice_ends_with(text, "\",") ? 1 : 0;
    const bool is_quoted = text.len >= 2 && strchr("\"'", text.ptr[0]) != NULL &&
                           text.ptr[text.len - 1] == text.ptr[0];
    return is_quoted ? slice_of(text.ptr + 1, text.len - 2) : text;
}

/* A Secret may also hold a user's name, or settings of etcd for `envFrom`. */
void secrets_find_in_entry(struct slice key, struct slice value)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    value = text_trim(value);
    const bool is_file = slice_find(value, '\n') >= 0;
    const bool is_setting =
        slice_starts_with(key, "ETCD_") || names_user(key) || secrets_name_is_harmless(key);
    if (!is_file && !is_setting && !is_choice(value)) {
        add(key, key, value, SECRETS_ALL);
    }
    secrets_find_in_setting(key, value, SECRETS_ALL);
    for (struct slice rest = value; is_file && rest.len > 0;) {
        struct slice line = text_line(&rest);
        secrets_find_in_script(text_copy_slice(mem_pool_mem(pool), line), SECRETS_ALL);
        const struct slice name = unquoted(slice_cut(&line, ':'));
        if (slice_starts_with(line, " ") && slice_find(name, ' ') < 0) {
            secrets_find_in_template(name, unquoted(line));
        }
    }
    mem_pool_free(pool);
}

/* Commands of etcdctl ---------------------------------------------------------------------------*/

/* The input has the password of --user first, and then the new one, which may be repeated. */
static void find_in_prompts(const char *const *words, struct slice input, enum secrets_scope scope)
{
    const char *caller = NULL;
    const char *changed = NULL;
    bool has_password = false;
    bool has_user_command = false;
    char name[80];
    for (const char *const *word = words; *word != NULL; word++) {
        const char *next = word[1] != NULL ? word[1] : "";
        if (strcmp(*word, "--user") == 0 || strncmp(*word, "--user=", strlen("--user=")) == 0) {
            caller = strchr(*word, '=') != NULL ? *word + strlen("--user=") : next;
        } else if (has_user_command &&
                   (strcmp(*word, "add") == 0 || strcmp(*word, "passwd") == 0)) {
            changed = *next != '-' ? next : "user";
        }
        has_user_command |= strcmp(*word, "user") == 0;
        has_password |= slice_starts_with(slice_str(*word), "--password");
    }
    const bool asks_caller = caller != NULL && strchr(caller, ':') == NULL && !has_password;
    for (const char *user = asks_caller ? caller : changed; user != NULL && input.len > 0;
         user = changed) {
        fmt(name, sizeof(name), "%.60s_PASSWORD", user);
        add(slice_str(name), slice_str(name), text_trim(text_line(&input)), scope);
    }
}

void secrets_find_in_ctl(const char *const *words, const char *input, enum secrets_scope scope)
{
    secrets_find_in_words(words, scope);
    find_in_prompts(words, slice_str(input), scope);
}

const char *const *secrets_split_ctl(const char *line, struct mem *mem)
{
    const char **words = mem_zalloc(mem, strlen(line) / 2 + 2, sizeof(*words));
    size_t count = 0;
    for (const char *at = line; *(at += strspn(at, BLANKS)) != '\0';) {
        struct buf word = {.mem = mem};
        at = read_word(at, false, &word);
        words[count++] = buf_cstr(&word);
    }
    return words;
}

/* Variables of this process ---------------------------------------------------------------------*/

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
