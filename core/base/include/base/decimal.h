/* Numbers with a fraction or an exponent, such as 99.5 or 8.589934592e+09, read without rounding.
 * Programs that keep all numbers as floating point write integers that way. */
#ifndef BASE_DECIMAL_H
#define BASE_DECIMAL_H

#include "base/err.h"
#include "base/slice.h"

/* Reads a number without a sign. *whole gets its integer part, at most UINT64_MAX, and *exact
 * whether that is the whole number. ERR_INVALID: the text is no such number. */
MUST_CHECK int decimal_read(struct slice text, uint64_t *whole, bool *exact);

#endif
