#include "base/decimal.h"

#define EXPONENT_MAX 400 /* more than a double has */

/* Removes the exponent from the text, if it has one. */
static int take_exponent(struct slice *text, int64_t *exponent)
{
    ptrdiff_t at = slice_find(*text, 'e');
    at = at >= 0 ? at : slice_find(*text, 'E');
    *exponent = 0;
    if (at < 0) {
        return 0;
    }
    struct slice rest = slice_from(*text, (size_t)at + 1);
    text->len = (size_t)at;
    int rv = slice_to_i64(slice_from(rest, slice_starts_with(rest, "+")), exponent);
    return rv != 0 || *exponent < -EXPONENT_MAX || *exponent > EXPONENT_MAX ? ERR_INVALID : 0;
}

int decimal_read(struct slice text, uint64_t *whole, bool *exact)
{
    int64_t places; /* number of digits that the integer part still lacks */
    ptrdiff_t point = slice_find(text, '.');
    if (take_exponent(&text, &places) != 0 || text.len == 0 || point == 0) {
        return ERR_INVALID;
    }
    places += point < 0 ? (int64_t)text.len : point;
    *whole = 0;
    *exact = true;
    for (size_t i = 0; i < text.len || places > 0; i++) {
        unsigned digit = i < text.len ? (unsigned)(text.ptr[i] - '0') : 0;
        if ((ptrdiff_t)i == point) {
            continue;
        }
        if (digit > 9) {
            return ERR_INVALID;
        }
        if (places-- <= 0) {
            *exact = *exact && digit == 0;
        } else if (*whole > (UINT64_MAX - digit) / 10) {
            *whole = UINT64_MAX;
            *exact = false;
        } else {
            *whole = *whole * 10 + digit;
        }
    }
    return 0;
}
