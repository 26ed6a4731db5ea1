/* Finds the known secrets in a text, in the forms that outputs give them. */
#include <ctype.h>
#include <strings.h>

#include "base/fmt.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"

#define CUT_BYTES_MIN   4 /* of the beginning of a value, before "..." */
#define ESCAPE_STARTS   "\\&%'+"
#define BASE64_REST_MAX 3 /* letters after those of a value, with its last bits and a line feed */

/* Each function that returns a length returns 0 if the text does not begin with what it looks for.
 */

static size_t length_of(struct slice text, const char *start)
{
    const size_t len = strlen(start);
    if (text.len == 0 || text.len < len) {
        return 0;
    }
    return strncasecmp((const char *)text.ptr, start, len) == 0 ? len : 0;
}

static bool is_among(uint8_t c, const char *bytes)
{
    return c != '\0' && strchr(bytes, c) != NULL;
}

static size_t backslashes_length(struct slice text)
{
    size_t len = 0;
    while (len < text.len && text.ptr[len] == '\\') {
        len++;
    }
    return len;
}

/* For an escape sequence without a backslash in front. */
static size_t named_length(struct slice text, uint8_t c)
{
    static const struct {
        uint8_t c;
        const char *form;
    } forms[] = {{'&', "&amp;"},    {'<', "&lt;"},     {'>', "&gt;"},
                 {'"', "&quot;"},   {'\'', "&#39;"},   {'\'', "'\\''"},
                 {'\'', "'\\\\''"}, {'\'', "'\"'\"'"}, {'\'', "'\\\"'\\\"'"},
                 {'\'', "&#x27;"},  {'\'', "&apos;"},  {'"', "&#34;"},
                 {' ', "+"}};
    char percent[4];
    for (size_t i = 0; i < COUNT(forms); i++) {
        if (forms[i].c == c && length_of(text, forms[i].form) > 0) {
            return strlen(forms[i].form);
        }
    }
    fmt(percent, sizeof(percent), "%%%02x", c);
    return length_of(text, percent);
}

/* For what follows the backslashes of an escape sequence. */
static size_t escaped_length(struct slice text, uint8_t c)
{
    char code[8];
    if (named_length(text, c) > 0) {
        return named_length(text, c); /* JSON within HTML */
    }
    if (text.len > 0 && text.ptr[0] == (c == '\n' ? 'n' : c == '\t' ? 't' : c)) {
        return 1;
    }
    fmt(code, sizeof(code), "%03o", c);
    if (length_of(text, code) == 0) {
        fmt(code, sizeof(code), length_of(text, "u") > 0 ? "u%04x" : "x%02x", c);
    }
    return length_of(text, code);
}

static size_t unit_length(struct slice text, uint32_t unit)
{
    char code[16];
    const size_t backslashes = backslashes_length(text);
    fmt(code, sizeof(code), "u%04x", (unsigned)unit);
    const size_t len = length_of(slice_from(text, backslashes), code);
    return backslashes > 0 && len > 0 ? backslashes + len : 0;
}

/* For a character of several bytes, as the one or two \uXXXX of JSON. */
static size_t character_length(struct slice text, struct slice character)
{
    uint32_t point = character.ptr[0] & 0x7FU >> character.len;
    for (size_t i = 1; i < character.len; i++) {
        point = point << 6 | (character.ptr[i] & 0x3FU);
    }
    if (point < 0x10000) {
        return unit_length(text, point);
    }
    const size_t high = unit_length(text, 0xD800 + ((point - 0x10000) >> 10));
    const size_t low = unit_length(slice_from(text, high), 0xDC00 + (point & 0x3FF));
    return high > 0 && low > 0 ? high + low : 0;
}

/* For one byte of a value. Text that is quoted twice has several backslashes. */
static size_t byte_length(struct slice text, uint8_t c)
{
    if (text.len == 0 || isalnum(c)) {
        return text.len > 0 && text.ptr[0] == c ? 1 : 0;
    }
    const size_t backslashes = backslashes_length(text);
    if (backslashes > 0) {
        const size_t len = c == '\\' ? 0 : escaped_length(slice_from(text, backslashes), c);
        return c == '\\' || len > 0 ? backslashes + len : 0;
    }
    const size_t named = is_among(text.ptr[0], ESCAPE_STARTS) ? named_length(text, c) : 0;
    return MAX(named, text.ptr[0] == c ? 1U : 0U);
}

/* For the end of a wrapped line, and the indentation of the next. */
static size_t line_break_length(struct slice text)
{
    size_t len = MAX(length_of(text, "\n"), MAX(length_of(text, "\\n"), length_of(text, "%0a")));
    while (len > 0 && len < text.len && text.ptr[len] == ' ') {
        len++;
    }
    return len;
}

/* YAML and SQL write an apostrophe twice. */
static bool is_doubled_quote(struct slice text, const char *value)
{
    return value[0] == '\'' && value[1] != '\'' && value[1] != '\0' && length_of(text, "''") > 0;
}

static size_t value_length(struct slice text, const char *value)
{
    size_t len = 0;
    if (text.len == 0) {
        return 0;
    }
    if (text.ptr[0] != (uint8_t)value[0] &&
        (isalnum((uint8_t)value[0]) || !is_among(text.ptr[0], ESCAPE_STARTS))) {
        return 0;
    }
    for (size_t i = 0; value[i] != '\0';) {
        const struct slice rest = slice_from(text, len);
        const size_t byte = byte_length(rest, (uint8_t)value[i]);
        const size_t line_break = i > 0 ? line_break_length(rest) : 0;
        const size_t width =
            (uint8_t)value[i] >= 0xC0 ? slice_utf8_length(slice_str(value + i)) : 0;
        const size_t character = width > 0 ? character_length(rest, slice_of(value + i, width)) : 0;
        if (character > 0) {
            len += character;
            i += width;
        } else if (byte > 0) {
            len += is_doubled_quote(rest, value + i) ? 2 : byte;
            i += value[i] == '\\' ? strspn(value + i, "\\") : 1;
        } else if (line_break > 0) {
            len += line_break;
            i += strspn(value + i, " ");
        } else {
            const bool is_cut = length_of(rest, "...") > 0 || length_of(rest, "…") > 0;
            return is_cut && i >= CUT_BYTES_MIN ? len : 0;
        }
    }
    return len;
}

/* Includes the rest of the encoded text if that ends with the value. */
static size_t base64_length(struct slice text, const struct secret *secret)
{
    size_t len = 0;
    for (size_t i = 0; i < COUNT(secret->base64) && len == 0 && !secret->is_weak; i++) {
        len = value_length(text, secret->base64[i]);
    }
    size_t end = len;
    while (len > 0 && end < text.len && (isalnum(text.ptr[end]) || is_among(text.ptr[end], "+/"))) {
        end++;
    }
    if (len == 0 || end - len > BASE64_REST_MAX) {
        return len;
    }
    while (end < text.len && text.ptr[end] == '=') {
        end++;
    }
    return end;
}

static bool is_in_word(struct slice text, size_t at)
{
    return at < text.len && (isalnum(text.ptr[at]) || text.ptr[at] == '_' || text.ptr[at] == '-');
}

/* True if the text ends with the marker, and then only with quotes or separators. */
static bool ends_with_marker(struct slice text, const char *marker)
{
    static const char *const separators[] = {"=", ":", " ", "'", "\"", "\\", "&quot;", "&#39;"};
    size_t i = 0;
    while (i < COUNT(separators) && !slice_ends_with(text, marker)) {
        const bool is_there = slice_ends_with(text, separators[i]);
        text.len -= is_there ? strlen(separators[i]) : 0;
        i = is_there ? 0 : i + 1;
    }
    return slice_ends_with(text, marker);
}

/* A value of letters alone, such as `example`, is also a part of other words. */
static bool is_meant(const struct secret *secret, struct slice text, size_t at, size_t len)
{
    const bool follows_escape = at >= 2 && text.ptr[at - 2] == '\\';
    const bool continues_word = at > 0 && is_in_word(text, at - 1) && !follows_escape;
    const bool stands_alone = !continues_word && !is_in_word(text, at + len);
    if (secret->is_weak) {
        return stands_alone && ends_with_marker(slice_of(text.ptr, at), secret->marker);
    }
    const bool is_word = secret->value[strspn(secret->value, "abcdefghijklmnopqrstuvwxyz")] == '\0';
    return stands_alone || !is_word;
}

/* False if an escape sequence, a line break or the mark of a cut may begin here. */
static bool is_literal(struct slice text)
{
    return !is_among(text.ptr[0], ESCAPE_STARTS "\n") && text.ptr[0] != '\0' &&
           !slice_starts_with(text, "...") && !slice_starts_with(text, "…");
}

struct search {
    struct slice text;
    size_t at;
    struct secret_match best;
};

static void try_secret(const struct secret *secret, void *data)
{
    struct search *s = data;
    const struct slice rest = slice_from(s->text, s->at);
    const size_t len = value_length(rest, secret->value);
    const size_t encoded = base64_length(rest, secret);
    const bool is_name = s->at > 0 && s->text.ptr[s->at - 1] == '$';
    const bool is_hidden = is_name && slice_starts_with(rest, secret->name);
    if (len > s->best.len && !is_hidden && is_meant(secret, s->text, s->at, len)) {
        s->best = (struct secret_match){secret, s->at, len, ""};
    } else if (encoded > s->best.len) {
        s->best = (struct secret_match){secret, s->at, encoded, "_BASE64"};
    }
}

struct secret_match secrets_next_match(struct slice text, size_t from)
{
    struct search s = {text, from, {NULL, text.len, 0, ""}};
    for (; s.at < text.len && s.best.secret == NULL && secrets_at(0) != NULL; s.at++) {
        secrets_index_search(slice_from(text, s.at), is_literal, try_secret, &s);
    }
    return s.best;
}

bool secrets_occur(struct slice text)
{
    return secrets_next_match(text, 0).secret != NULL;
}

void secrets_shell_word(struct buf *out, const char *before, const char *word)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct mem *mem = mem_pool_mem(pool);
    const struct slice text = slice_str(text_printf(mem, "%s %s", before, word));
    size_t done = strlen(before) + 1;
    do {
        const struct secret_match match = secrets_next_match(text, done);
        if (match.at > done || match.secret == NULL) {
            text_shell_word(out, text_copy_slice(mem, slice_of(text.ptr + done, match.at - done)));
        }
        if (match.secret != NULL) {
            buf_printf(out, "\"$%s%s\"", match.secret->name, match.suffix);
        }
        done = match.at + match.len;
    } while (done < text.len);
    mem_pool_free(pool);
}
