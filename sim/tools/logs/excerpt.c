/* What may be shown of a line: its message and its error. etcd quotes the keys, values and names of
 * its clients, so quoted texts are left out, and so are hexadecimal dumps, tokens and the values of
 * variables. */
#include <ctype.h>

#include "impl.h"

#define ID_DIGITS_MAX 16
#define OMITTED       "..."
#define HEAD_BYTES    170 /* of a long message; its cause is mostly at its end */
#define TAIL_BYTES    110

/* Removes a quoted text and its closing quote from the front of *rest. */
static struct slice take_quoted(struct slice *rest)
{
    size_t len = 0;
    while (len < rest->len && rest->ptr[len] != '"') {
        len += rest->ptr[len] == '\\' ? 2 : 1;
    }
    struct slice text = slice_of(rest->ptr, MIN(len, rest->len));
    *rest = slice_from(*rest, len + 1);
    return text;
}

static bool is_address(struct slice text)
{
    struct slice rest = text;
    if (skip(&rest, "http://") || skip(&rest, "https://")) {
        return line_front(rest, LOG_NAME_CHARACTERS ":[]/").len == rest.len;
    }
    return has(text, ":") && line_front(text, LOG_DIGITS ".:[]").len == text.len;
}

static size_t word_length(struct slice text)
{
    size_t len = 0;
    while (len < text.len && !isspace(text.ptr[len]) && text.ptr[len] != '"') {
        len++;
    }
    return len;
}

/* Returns the length of the secret at the front of the text; 0: there is none. */
static size_t secret_length(const struct buf *out, struct slice text)
{
    size_t digits = 0;
    uint8_t last = out->len > 0 ? out->ptr[out->len - 1] : ' ';
    if (isalnum(last)) {
        return 0;
    }
    while (digits < text.len && isxdigit(text.ptr[digits])) {
        digits++;
    }
    if (digits > ID_DIGITS_MAX || slice_ends_with(buf_slice(out), "(hex)")) {
        return digits;
    }
    struct slice word = slice_of(text.ptr, word_length(text));
    if (slice_ends_with(buf_slice(out), "://") && has(word, "@")) {
        return (size_t)line_find(word, "@");
    }
    bool is_value = last == '=' && !has(word, "://") && !slice_starts_with(word, "(") &&
                    line_front(word, LOG_HEX_DIGITS ",)").len < word.len;
    return is_value || slice_ends_with(buf_slice(out), "token: ") ? word.len : 0;
}

static void add_text(struct buf *out, struct slice rest)
{
    bool is_in_error = false;
    while (rest.len > 0) {
        size_t secret = secret_length(out, rest);
        uint8_t c = rest.ptr[0];
        rest = slice_from(rest, MAX(secret, 1));
        if (secret > 0) {
            buf_add_str(out, OMITTED);
        } else if (c == '\\' && is_in_error && skip(&rest, "\"")) {
            ptrdiff_t end = line_find(rest, "\\\"");
            rest = slice_from(rest, end >= 0 ? (size_t)end + 2 : rest.len);
            buf_add_str(out, OMITTED);
        } else if (c != '"') {
            buf_add_u8(out, isspace(c) ? ' ' : c);
        } else if (is_in_error || slice_ends_with(buf_slice(out), "error ") ||
                   slice_ends_with(buf_slice(out), "desc = ") ||
                   slice_ends_with(buf_slice(out), "err=") ||
                   slice_ends_with(buf_slice(out), "error=")) {
            is_in_error = !is_in_error;
            buf_add_u8(out, c);
        } else {
            struct slice quoted = take_quoted(&rest);
            buf_add_u8(out, c);
            buf_add_slice(out, quoted.len == 0 || is_address(quoted) ? quoted : slice_str(OMITTED));
            buf_add_u8(out, c);
        }
    }
}

/* Returns the JSON string that follows the label, with its escapes; empty: there is none. */
static struct slice line_field(struct slice body, const char *label)
{
    ptrdiff_t at = line_find(body, label);
    struct slice rest =
        text_trim(slice_from(body, at >= 0 ? (size_t)at + strlen(label) : body.len));
    return skip(&rest, "\"") ? take_quoted(&rest) : slice_str("");
}

void excerpt_write(const struct parsed_line *line, struct buf *scratch, struct buf *out)
{
    static const char *const fields[] = {"\"alarm\":", "\"reason\":", "\"error\":", "\"err\":"};
    bool is_json = slice_starts_with(line->body, "{");
    ptrdiff_t brace = is_json ? 0 : line_find(line->message, "{\"");
    struct slice message = line->message;
    buf_clear(out);
    if (is_json || line->is_quoted) {
        message = line_unquote(message, scratch);
    } else if (line->is_of_host && skip(&message, "\"")) {
        add_text(out, take_quoted(&message));
        buf_add_str(out, message.len > 0 ? " " : "");
    } else if (brace >= 0) {
        message.len = (size_t)brace;
    }
    add_text(out, text_trim(message));
    for (size_t i = 0; i < COUNT(fields) && brace >= 0; i++) {
        struct slice value = line_field(line->body, fields[i]);
        if (value.len > 0) {
            buf_add_str(out, out->len > 0 ? ": " : "");
            add_text(out, text_trim(line_unquote(value, scratch)));
        }
    }
}

const char *excerpt_for_people(struct mem *mem, struct slice text)
{
    struct buf out = {.mem = mem};
    if (text.len > HEAD_BYTES + TAIL_BYTES) {
        text_printable(&out, slice_of(text.ptr, HEAD_BYTES));
        buf_add_str(&out, " ... ");
        text = slice_from(text, text.len - TAIL_BYTES);
    }
    text_printable(&out, text.len > 0 ? text : slice_str("(cut before its message)"));
    return buf_cstr(&out);
}

uint64_t log_hash_of_words(struct slice text)
{
    uint64_t hash = 0;
    uint64_t word = 0;
    bool has_digit = false;
    for (size_t i = 0; i <= text.len; i++) {
        if (i < text.len && (isalnum(text.ptr[i]) || text.ptr[i] >= 0x80)) {
            word = word * 131 + text.ptr[i];
            has_digit |= isdigit(text.ptr[i]) != 0;
        } else if (word != 0) {
            hash = has_digit ? hash : hash64_mix(hash, word);
            word = 0;
            has_digit = false;
        }
    }
    return hash;
}
