/* The command lines of ExecStart and its relatives (systemd.service(5)). */
#include "base/assert.h"
#include "base/each.h"
#include "base/macros.h"
#include "impl.h"

#define ARGUMENT_BYTES_MAX ((size_t)2 << 20) /* Linux's limit with a stack of 8 MiB */

static const char *const keys[SYSTEMD_PHASES] = {"ExecStartPre", "ExecStart",    "ExecStartPost",
                                                 "ExecStop",     "ExecStopPost", "ExecReload",
                                                 "ExecCondition"};

/* Reading ---------------------------------------------------------------------------------------*/

/* Returns the word without its prefixes. `!!` has no effect on a kernel since Linux 4.3. */
static const char *take_prefixes(struct systemd_command *c, const char *word)
{
    size_t marks = 0; /* of `!` */
    for (;; word++) {
        if (*word == '-' && !c->may_fail) {
            c->may_fail = true;
        } else if (*word == '@' && !c->has_own_name) {
            c->has_own_name = true;
        } else if (*word == ':' && !c->is_literal) {
            c->is_literal = true;
        } else if (*word == '+' && !c->is_privileged && marks == 0) {
            c->is_privileged = true;
        } else if (*word == '!' && !c->is_privileged && marks < 2) {
            marks++;
        } else {
            c->runs_as_root = c->is_privileged || marks == 1;
            return word;
        }
    }
}

static bool is_valid_program(const char *path)
{
    for (const char *c = path; *c != '\0'; c++) {
        if ((unsigned char)*c < ' ' || strchr("\"'\\\x7F", *c) != NULL) {
            return false;
        }
    }
    if (*path == '/') {
        return !text_ends_with(path, "/");
    }
    return *path != '\0' && strchr(path, '/') == NULL && !systemd_list_has(". ..", path);
}

/* Skips the word if the text begins with it, without quotes. */
static bool skips(const char **text, const char *word)
{
    const size_t len = strcspn(*text, BLANKS);
    if (!slice_eq_str(slice_of(*text, len), word)) {
        return false;
    }
    *text += len + strspn(*text + len, BLANKS);
    return true;
}

static enum word_syntax syntax_of(const struct reading *r)
{
    return r->file->is_template ? WORD_OF_TEMPLATE : WORD_OF_COMMAND;
}

/* Returns false. */
static bool reject(struct reading *r, const struct systemd_command *c, const char *at,
                   const char *reason)
{
    systemd_report(r, c->may_fail ? SYSTEMD_IGNORED : SYSTEMD_FATAL, at, reason);
    return false;
}

/* Reads up to the end of the line, or a `;`. */
static bool read_arguments(struct reading *r, struct systemd_command *c, const char **text,
                           struct buf *word)
{
    while (**text != '\0' && !skips(text, ";")) {
        const char *at = *text;
        const bool is_semicolon = skips(text, "\\;");
        const char *error = is_semicolon ? NULL : systemd_word_cut(text, syntax_of(r), word);
        if (error != NULL) {
            return reject(r, c, at, error);
        }
        const char *arg = is_semicolon ? ";" : systemd_resolve(r, buf_cstr(word), at);
        if (arg == NULL) {
            return reject(r, c, at, UNKNOWN_SPECIFIER);
        }
        if (!systemd_has_room(r, c->args.count, at)) {
            return false;
        }
        *ARRAY_PUSH(r->unit->mem, c->args) = (struct systemd_word){arg, systemd_place_of(r, at)};
    }
    return true;
}

/* Returns false if systemd reads no further command of the line. A command that keeps the unit from
 * loading is added as far as it was read, so that the caller can tell what was meant. */
static bool read_command(struct reading *r, const char **text, struct buf *word,
                         struct systemd_commands *commands)
{
    const char *at = *text;
    struct systemd_command c = {.program.place = systemd_place_of(r, at)};
    const char *error = systemd_word_cut(text, syntax_of(r), word);
    if (error != NULL) {
        systemd_report(r, SYSTEMD_IGNORED, at, error);
        return false;
    }
    if (slice_eq_str(buf_slice(word), ";")) {
        return true;
    }
    c.program.text = systemd_resolve(r, take_prefixes(&c, buf_cstr(word)), at);
    if (c.program.text == NULL) {
        return reject(r, &c, at, UNKNOWN_SPECIFIER);
    }
    if (!c.has_own_name) {
        *ARRAY_PUSH(r->unit->mem, c.args) = c.program;
    }
    /* An unresolved specifier, such as %Y, may stand for an absolute path. */
    const bool is_open =
        *c.program.text == '%' || (r->file->is_template && strpbrk(c.program.text, "{$`") != NULL);
    bool is_valid = is_open || is_valid_program(c.program.text) ||
                    reject(r, &c, at, "the program must be an absolute path, or a name without /");
    is_valid = read_arguments(r, &c, text, word) && is_valid;
    if (c.args.count == 0) {
        return is_valid &&
               reject(r, &c, at, "after `@`, the program needs an argument as its name");
    }
    if ((is_valid || !(c.may_fail || r->has_ended)) && systemd_has_room(r, commands->count, at)) {
        *ARRAY_PUSH(r->unit->mem, *commands) = c;
    }
    return is_valid && !r->has_ended;
}

void systemd_take_commands(struct reading *r, const char *value)
{
    struct buf word = {.mem = r->unit->mem};
    size_t phase = 0;
    while (phase < COUNT(keys) && strcmp(keys[phase], r->key) != 0) {
        phase++;
    }
    ASSERT(phase < COUNT(keys));
    if (*value == '\0') {
        r->unit->commands[phase].count = 0;
    }
    for (bool goes_on = true; goes_on && *value != '\0';) {
        goes_on = read_command(r, &value, &word, &r->unit->commands[phase]);
    }
    buf_fini(&word);
}

/* Expansion -------------------------------------------------------------------------------------*/

/* Replaces ${NAME} and $$. systemd has no ${NAME:-default}, and leaves it in the word. */
static void substitute(const char *word, struct systemd_expansion e, struct buf *out)
{
    buf_clear(out);
    while (*word != '\0' && out->len <= ARGUMENT_BYTES_MAX) {
        const bool opens = word[0] == '$' && word[1] == '{';
        const size_t len = opens ? strcspn(word, ":}") : 1;
        const char *value =
            opens && word[len] == '}' ? e.value_of(e.data, slice_of(word + 2, len - 2)) : NULL;
        if (value != NULL) {
            buf_add_str(out, value);
            word += len + 1;
        } else {
            buf_add(out, word, len);
            word += word[0] == '$' && word[1] == '$' ? 2 : len;
        }
    }
}

bool systemd_command_expand(struct mem *mem, const struct systemd_command *command,
                            struct systemd_expansion expansion, struct systemd_words *args)
{
    struct buf word = {.mem = mem};
    size_t bytes = 0;
    ARRAY_EACH (arg, command->args) {
        const char *name = arg->text + 1;
        /* Only a whole word can be $NAME, and it becomes as many words as the value has. */
        const bool splits =
            !command->is_literal && *arg->text == '$' && *name != '{' && *name != '$';
        const char *rest = splits ? expansion.value_of(expansion.data, slice_str(name)) : NULL;
        rest = rest != NULL ? rest + strspn(rest, BLANKS) : NULL;
        for (bool more = rest == NULL || *rest != '\0'; more && bytes <= ARGUMENT_BYTES_MAX;) {
            if (rest != NULL) {
                (void)systemd_word_cut(&rest, WORD_OF_VARIABLE, &word);
            } else if (command->is_literal) {
                buf_clear(&word);
                buf_add_str(&word, arg->text);
            } else {
                substitute(arg->text, expansion, &word);
            }
            *ARRAY_PUSH(mem, *args) =
                (struct systemd_word){text_copy_slice(mem, buf_slice(&word)), arg->place};
            bytes += word.len + 1 + sizeof(char *);
            more = rest != NULL && *rest != '\0';
        }
    }
    buf_fini(&word);
    return bytes <= ARGUMENT_BYTES_MAX;
}
