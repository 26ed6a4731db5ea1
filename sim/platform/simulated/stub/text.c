/* The functions for strings that a C library would provide. */
#include <stdarg.h>

#include "stub.h"

int memcmp(const void *a, const void *b, size_t len)
{
    const uint8_t *x = a;
    const uint8_t *y = b;
    for (size_t i = 0; i < len; i++) {
        if (x[i] != y[i]) {
            return x[i] - y[i];
        }
    }
    return 0;
}

size_t strlen(const char *text)
{
    size_t len = 0;
    while (text[len] != '\0') {
        len++;
    }
    return len;
}

int strcmp(const char *a, const char *b)
{
    while (*a != '\0' && *a == *b) {
        a++;
        b++;
    }
    return (uint8_t)*a - (uint8_t)*b;
}

bool text_begins(const char *text, const char *prefix)
{
    while (*prefix != '\0' && *text == *prefix) {
        text++;
        prefix++;
    }
    return *prefix == '\0';
}

/* Writes the digits before `end`, and returns their start. */
static const char *digits_of(long value, unsigned base, char *end)
{
    uint64_t rest = value < 0 ? -(uint64_t)value : (uint64_t)value;
    do {
        *--end = "0123456789abcdef"[rest % base];
        rest /= base;
    } while (rest > 0);
    if (value < 0) {
        *--end = '-';
    }
    return end;
}

size_t text_format(char *out, size_t size, const char *format, ...)
{
    va_list args;
    size_t len = 0;
    va_start(args, format);
    for (; *format != '\0'; format++) {
        char own[24] = {*format};
        const char *piece = own;
        if (*format == '%') {
            format++;
            piece = *format == 's' ? va_arg(args, const char *)
                                   : digits_of(va_arg(args, long), *format == 'x' ? 16 : 10,
                                               own + sizeof(own) - 1);
        }
        while (*piece != '\0' && len + 1 < size) {
            out[len++] = *piece++;
        }
    }
    va_end(args);
    out[len] = '\0';
    return len;
}

long text_take_number(const char **text)
{
    long number = -1;
    for (; **text >= '0' && **text <= '9' && number < INT32_MAX; ++*text) {
        number = MAX(number, 0) * 10 + **text - '0';
    }
    return number;
}
