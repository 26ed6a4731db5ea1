#include "base/slice.h"

#include "base/err.h"

int slice_cmp(struct slice a, struct slice b)
{
    size_t n = a.len < b.len ? a.len : b.len;
    int order = n > 0 ? memcmp(a.ptr, b.ptr, n) : 0;
    if (order != 0) {
        return order;
    }
    return (a.len > b.len) - (a.len < b.len);
}

bool slice_starts_with(struct slice s, const char *prefix)
{
    size_t n = strlen(prefix);
    return n == 0 || (s.len >= n && memcmp(s.ptr, prefix, n) == 0);
}

bool slice_ends_with(struct slice s, const char *suffix)
{
    size_t n = strlen(suffix);
    return n == 0 || (s.len >= n && memcmp(s.ptr + s.len - n, suffix, n) == 0);
}

ptrdiff_t slice_find(struct slice s, uint8_t c)
{
    const uint8_t *p = s.len > 0 ? memchr(s.ptr, c, s.len) : NULL;
    return p == NULL ? -1 : p - s.ptr;
}

struct slice slice_cut(struct slice *rest, uint8_t separator)
{
    ptrdiff_t at = slice_find(*rest, separator);
    struct slice first = at < 0 ? *rest : slice_of(rest->ptr, (size_t)at);
    *rest = slice_from(*rest, first.len + 1);
    return first;
}

static int digit_of(uint8_t c)
{
    if (c >= '0' && c <= '9') {
        return c - '0';
    }
    if (c >= 'a' && c <= 'f') {
        return c - 'a' + 10;
    }
    if (c >= 'A' && c <= 'F') {
        return c - 'A' + 10;
    }
    return 99;
}

static int parse_digits(struct slice s, unsigned radix, uint64_t *value)
{
    uint64_t v = 0;
    if (s.len == 0) {
        return ERR_INVALID;
    }
    for (size_t i = 0; i < s.len; i++) {
        unsigned digit = (unsigned)digit_of(s.ptr[i]);
        if (digit >= radix || v > (UINT64_MAX - digit) / radix) {
            return ERR_INVALID;
        }
        v = v * radix + digit;
    }
    *value = v;
    return 0;
}

int slice_to_u64(struct slice s, uint64_t *value)
{
    return parse_digits(s, 10, value);
}

int slice_hex_to_u64(struct slice s, uint64_t *value)
{
    return parse_digits(s, 16, value);
}

int slice_to_i64(struct slice s, int64_t *value)
{
    bool negative = s.len > 0 && s.ptr[0] == '-';
    uint64_t magnitude = 0;
    int rv = parse_digits(negative ? slice_from(s, 1) : s, 10, &magnitude);
    if (rv != 0 || magnitude > (uint64_t)INT64_MAX + (negative ? 1 : 0)) {
        return ERR_INVALID;
    }
    *value = negative ? (int64_t)(0 - magnitude) : (int64_t)magnitude;
    return 0;
}

size_t slice_utf8_length(struct slice s)
{
    if (s.len == 0) {
        return 0;
    }
    uint8_t c = s.ptr[0];
    size_t n = c < 0x80                ? 1
               : c >= 0xC2 && c < 0xE0 ? 2
               : c >= 0xE0 && c < 0xF0 ? 3
               : c >= 0xF0 && c < 0xF5 ? 4
                                       : 0;
    if (n == 0 || n > s.len) {
        return 0;
    }
    for (size_t i = 1; i < n; i++) {
        if ((s.ptr[i] & 0xC0) != 0x80) {
            return 0;
        }
    }
    /* Overlong forms, surrogates, and characters above U+10FFFF are not well formed. */
    if ((c == 0xE0 && s.ptr[1] < 0xA0) || (c == 0xED && s.ptr[1] > 0x9F) ||
        (c == 0xF0 && s.ptr[1] < 0x90) || (c == 0xF4 && s.ptr[1] > 0x8F)) {
        return 0;
    }
    return n;
}

bool slice_is_utf8(struct slice s)
{
    while (s.len > 0) {
        size_t n = slice_utf8_length(s);
        if (n == 0) {
            return false;
        }
        s = slice_from(s, n);
    }
    return true;
}
