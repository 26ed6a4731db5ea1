/* Checks JSON before json-c reads it: finds mistakes in the order and with the words of Go's
 * encoding/json, which clients of etcd's gateway see, and limits what json-c will allocate.
 * It also refuses what json-c would change silently: names with NUL, and integers beyond 64 bits.
 */
#include "base/fmt.h"
#include "base/probe.h"
#include "pb/json.h"

/* Maximum nesting of JSON. A transaction needs six levels of JSON for two levels of messages, and
 * pb_limits_request allows 64 of those. */
#define DEPTH_MAX 200
/* Maximum number of keys in an object. The largest message has 13 fields. json-c searches linearly
 * if an attacker has chosen the keys such that their hashes collide. */
#define KEYS_MAX 256

/* An object or array that contains the current value. */
struct level {
    uint8_t close; /* bracket that ends the object or array */
    uint16_t keys;
};

struct check {
    struct slice text;
    size_t at;
    struct level open[DEPTH_MAX];
    size_t depth;
    uint64_t values_left;
    struct buf *why;
};

static bool is_space(uint8_t c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static bool is_digit(uint8_t c)
{
    return c >= '0' && c <= '9';
}

static bool is_hex(uint8_t c)
{
    return is_digit(c) || ((c | 0x20) >= 'a' && (c | 0x20) <= 'f');
}

/* Returns the next byte. At the end of the text returns 0, which is not valid anywhere in JSON. */
static uint8_t peek(const struct check *c)
{
    return c->at < c->text.len ? c->text.ptr[c->at] : 0;
}

static uint8_t skip_space(struct check *c)
{
    while (c->at < c->text.len && is_space(c->text.ptr[c->at])) {
        c->at++;
    }
    return peek(c);
}

/* Appends a byte in the form that it has in the errors of Go's JSON scanner. */
static void add_byte(struct buf *out, uint8_t byte)
{
    static const char escaped[] = "\a\b\f\n\r\t\v\\'";
    static const char letters[] = "abfnrtv\\'";
    const char *found = byte != 0 ? strchr(escaped, byte) : NULL;
    buf_add_u8(out, '\'');
    if (found != NULL) {
        buf_printf(out, "\\%c", letters[found - escaped]);
    } else if (byte < 0x20 || byte == 0x7f) {
        buf_printf(out, "\\x%02x", byte);
    } else if (byte < 0x7f) {
        buf_add_u8(out, byte);
    } else if (byte <= 0xa0 || byte == 0xad) {
        buf_printf(out, "\\u%04x", byte);
    } else {
        buf_add_u8(out, (uint8_t)(0xc0 | byte >> 6));
        buf_add_u8(out, (uint8_t)(0x80 | (byte & 0x3f)));
    }
    buf_add_u8(out, '\'');
}

/* Fails with Go's error for an invalid next byte, or for an unexpected end of the text. */
static int refuse(struct check *c, const char *where)
{
    if (c->at >= c->text.len) {
        buf_add_str(c->why, "unexpected EOF");
        return ERR_PROTO;
    }
    buf_add_str(c->why, "invalid character ");
    add_byte(c->why, peek(c));
    buf_printf(c->why, " %s", where);
    return ERR_PROTO;
}

static int check_string(struct check *c, bool is_name)
{
    c->at++;
    for (;;) {
        uint8_t byte = peek(c);
        if (byte < 0x20) {
            return refuse(c, "in string literal");
        }
        c->at++;
        if (byte == '"') {
            return 0;
        }
        if (byte != '\\') {
            continue;
        }
        byte = peek(c);
        if (byte == 0 || strchr("bfnrt\\/\"u", byte) == NULL) {
            return refuse(c, "in string escape code");
        }
        if (is_name && slice_starts_with(slice_from(c->text, c->at), "u0000")) {
            buf_add_str(c->why, "the name of a field contains a NUL");
            return ERR_PROTO;
        }
        c->at++;
        for (int i = 0; byte == 'u' && i < 4; i++, c->at++) {
            if (!is_hex(peek(c))) {
                return refuse(c, "in \\u hexadecimal character escape");
            }
        }
    }
}

/* Skips digits. Fails if there is none. */
static int check_digits(struct check *c, const char *where)
{
    if (!is_digit(peek(c))) {
        return refuse(c, where);
    }
    while (is_digit(peek(c))) {
        c->at++;
    }
    return 0;
}

static int check_integer(struct check *c, struct slice digits)
{
    const size_t shown = 40;
    int64_t negative;
    uint64_t positive;
    if (slice_to_u64(digits, &positive) == 0 || slice_to_i64(digits, &negative) == 0) {
        return 0;
    }
    buf_printf(c->why, "json: cannot unmarshal number %.*s%s into a value of 64 bits",
               (int)(digits.len < shown ? digits.len : shown), (const char *)digits.ptr,
               digits.len > shown ? "..." : "");
    return ERR_PROTO;
}

static int check_number(struct check *c)
{
    size_t begin = c->at;
    int rv = 0;
    c->at += peek(c) == '-';
    if (peek(c) == '0') {
        c->at++;
    } else {
        rv = check_digits(c, "in numeric literal");
    }
    if (rv == 0 && c->depth > 0 && peek(c) != '.' && (peek(c) | 0x20) != 'e') {
        return check_integer(c, slice_of(c->text.ptr + begin, c->at - begin));
    }
    if (rv == 0 && peek(c) == '.') {
        c->at++;
        rv = check_digits(c, "after decimal point in numeric literal");
    }
    if (rv == 0 && (peek(c) | 0x20) == 'e') {
        c->at++;
        c->at += peek(c) == '+' || peek(c) == '-';
        rv = check_digits(c, "in exponent of numeric literal");
    }
    return rv;
}

static int check_word(struct check *c, const char *word)
{
    for (size_t i = 0; word[i] != '\0'; i++, c->at++) {
        if (peek(c) != (uint8_t)word[i]) {
            char where[48];
            fmt(where, sizeof(where), "in literal %s (expecting '%c')", word, word[i]);
            return refuse(c, where);
        }
    }
    return 0;
}

static int check_scalar(struct check *c)
{
    switch (peek(c)) {
    case '"': return check_string(c, false);
    case 't': return check_word(c, "true");
    case 'f': return check_word(c, "false");
    case 'n': return check_word(c, "null");
    default: break;
    }
    return peek(c) == '-' || is_digit(peek(c)) ? check_number(c)
                                               : refuse(c, "looking for beginning of value");
}

static int too_large(struct check *c, const char *what)
{
    PROBE("pb.json_too_large");
    buf_add_str(c->why, what);
    return ERR_LIMIT;
}

static int check_key(struct check *c)
{
    if (++c->open[c->depth - 1].keys > KEYS_MAX) {
        return too_large(c, "too many keys in an object");
    }
    if (skip_space(c) != '"') {
        return refuse(c, "looking for beginning of object key string");
    }
    int rv = check_string(c, true);
    if (rv != 0) {
        return rv;
    }
    if (skip_space(c) != ':') {
        return refuse(c, "after object key");
    }
    c->at++;
    return 0;
}

/* Checks the characters between the end of a value and the beginning of the next one. */
static int check_between(struct check *c)
{
    while (c->depth > 0) {
        uint8_t close = c->open[c->depth - 1].close;
        uint8_t byte = skip_space(c);
        if (byte == ',') {
            c->at++;
            return close == '}' ? check_key(c) : 0;
        }
        if (byte != close) {
            return refuse(c, close == '}' ? "after object key:value pair" : "after array element");
        }
        c->at++;
        c->depth--;
    }
    return 0;
}

/* Checks the beginning of an object or array. Sets *empty if it ends at once; then check_between
 * checks its end. */
static int check_open(struct check *c, bool *empty)
{
    if (c->depth == DEPTH_MAX) {
        return too_large(c, "exceeded max depth");
    }
    uint8_t close = peek(c) == '{' ? '}' : ']';
    c->open[c->depth++] = (struct level){.close = close};
    c->at++;
    *empty = skip_space(c) == close;
    return *empty || close == ']' ? 0 : check_key(c);
}

static int check_value(struct check *c)
{
    do {
        if (c->values_left-- == 0) {
            return too_large(c, "too many values");
        }
        uint8_t byte = skip_space(c);
        bool ends = true;
        int rv = byte == '{' || byte == '[' ? check_open(c, &ends) : check_scalar(c);
        if (rv == 0 && ends) {
            rv = check_between(c);
        }
        if (rv != 0) {
            return rv;
        }
    } while (c->depth > 0);
    return 0;
}

int pb_json_check(struct slice text, uint64_t values_max, struct slice *value, struct buf *why)
{
    struct check c = {.text = text, .values_left = values_max, .why = why};
    (void)skip_space(&c);
    size_t begin = c.at;
    if (begin == text.len) {
        return ERR_EOF;
    }
    int rv = check_value(&c);
    *value = slice_of(text.ptr + begin, c.at - begin);
    return rv;
}
