/* Quotes and escapes (systemd.syntax(7)), and specifiers (systemd.unit(5)). */
#define _GNU_SOURCE /* for memmem and strnlen */
#include <ctype.h>

#include "base/macros.h"
#include "impl.h"

#define SPECIFIERS "aAbBcCdDEfgGhHiIjJlLmMnNopPqrRsStTuUvVwWyY"

/* Words -----------------------------------------------------------------------------------------*/

/* Returns the number in the first `count` digits; 0: the text has fewer. */
static uint32_t number_at(const char *text, size_t count, uint32_t base)
{
    static const char digits[] = "0123456789abcdef";
    uint32_t number = 0;
    for (size_t i = 0; i < count; i++) {
        const char *digit = memchr(digits, tolower((unsigned char)text[i]), base);
        if (digit == NULL) {
            return 0;
        }
        number = number * base + (uint32_t)(digit - digits);
    }
    return number;
}

static void add_utf8(struct buf *out, uint32_t point)
{
    static const uint32_t limits[] = {0x80, 0x800, 0x10000};
    static const uint8_t marks[] = {0x00, 0xC0, 0xE0, 0xF0};
    size_t further = 0;
    while (further < COUNT(limits) && point >= limits[further]) {
        further++;
    }
    buf_add_u8(out, (uint8_t)(marks[further] | point >> (6 * further)));
    while (further-- > 0) {
        buf_add_u8(out, (uint8_t)(0x80 | (point >> (6 * further) & 0x3F)));
    }
}

/* Appends what the text after a backslash means. Returns its length; 0: it is no valid escape. */
static size_t add_escape(struct buf *out, const char *text)
{
    static const char letters[] = "abfnrtvs\\\"'";
    static const char meanings[] = "\a\b\f\n\r\t\v \\\"'";
    const char *letter = *text != '\0' ? strchr(letters, *text) : NULL;
    if (letter != NULL) {
        buf_add(out, &meanings[letter - letters], 1);
        return 1;
    }
    if (*text == 'u' || *text == 'U') {
        const size_t digits = *text == 'u' ? 4 : 8;
        const uint32_t point = number_at(text + 1, digits, 16);
        if (point == 0 || point > 0x10FFFF) {
            return 0;
        }
        add_utf8(out, point);
        return 1 + digits;
    }
    const uint32_t byte = *text == 'x' ? number_at(text + 1, 2, 16) : number_at(text, 3, 8);
    if (byte == 0 || byte > UINT8_MAX) {
        return 0;
    }
    buf_add_u8(out, (uint8_t)byte);
    return 3;
}

/* Bounds the search for the end of a placeholder, which is repeated for each one that has none. */
#define PLACEHOLDER_BYTES_MAX 4096

/* Returns the length of the placeholder at the front of the text; 0: there is none. */
static size_t placeholder_length(const char *text)
{
    static const char *const marks[][2] = {{"{{", "}}"}, {"$(", ")"}, {"`", "`"}};
    for (size_t i = 0; i < COUNT(marks); i++) {
        const bool opens = strncmp(text, marks[i][0], strlen(marks[i][0])) == 0;
        const char *end = opens ? memmem(text + 1, strnlen(text + 1, PLACEHOLDER_BYTES_MAX),
                                         marks[i][1], strlen(marks[i][1]))
                                : NULL;
        if (end != NULL) {
            return (size_t)(end - text) + strlen(marks[i][1]);
        }
    }
    return 0;
}

const char *systemd_word_cut(const char **text, enum word_syntax syntax, struct buf *word)
{
    const char *at = *text;
    char quote = '\0';
    buf_clear(word);
    while (*at != '\0' && (quote != '\0' || strchr(BLANKS, *at) == NULL)) {
        size_t len = syntax == WORD_OF_TEMPLATE && quote == '\0' ? placeholder_length(at) : 0;
        if (len > 0) {
            buf_add(word, at, len);
        } else if (*at == '\\' && syntax == WORD_OF_VARIABLE) {
            len = at[1] != '\0' ? 2 : 1;
            buf_add(word, at + 1, len - 1);
        } else if (*at == '\\') {
            len = 1 + add_escape(word, at + 1);
            if (len == 1 && syntax == WORD_OF_ASSIGNMENTS) {
                return "it has an unknown escape; write \\\\ for a backslash";
            }
            if (len == 1) {
                len = at[1] != '\0' ? 2 : 1;
                buf_add(word, at, len);
            }
        } else if (*at == quote) {
            quote = '\0';
        } else if (quote == '\0' && (*at == '"' || *at == '\'')) {
            quote = *at;
        } else {
            buf_add(word, at, 1);
        }
        at += MAX(len, 1);
    }
    *text = at + strspn(at, BLANKS);
    return quote != '\0' && syntax != WORD_OF_VARIABLE ? "a quote is not closed" : NULL;
}

/* Specifiers ------------------------------------------------------------------------------------*/

/* Appends a part of a name such as PREFIX@INSTANCE.service. Returns false if it is unknown. */
static bool add_name_part(struct buf *out, const char *name, char letter)
{
    const char *dot = strrchr(name, '.');
    const struct slice stem = slice_of(name, dot != NULL ? (size_t)(dot - name) : strlen(name));
    struct slice instance = stem;
    const struct slice prefix = slice_cut(&instance, '@');
    const bool is_escaped = slice_find(instance, '-') >= 0 || slice_find(instance, '\\') >= 0;
    if (letter != 'p' && (strstr(name, "@.") != NULL || (letter == 'I' && is_escaped))) {
        return false;
    }
    switch (letter) {
    case 'n': buf_add_str(out, name); return true;
    case 'N': buf_add_slice(out, stem); return true;
    case 'p': buf_add_slice(out, prefix); return true;
    case 'i':
    case 'I': buf_add_slice(out, instance); return true;
    default: return false;
    }
}

/* Returns false if the value is unknown. */
static bool add_specifier(struct buf *out, const struct systemd_unit *unit, char letter)
{
    /* These describe the system's service manager, whatever `User` the unit has. */
    static const struct {
        char letter;
        const char *value;
    } fixed[] = {{'t', "/run"}, {'S', "/var/lib"}, {'C', "/var/cache"}, {'L', "/var/log"},
                 {'E', "/etc"}, {'T', "/tmp"},     {'V', "/var/tmp"},   {'h', "/root"},
                 {'u', "root"}, {'U', "0"},        {'g', "root"},       {'G', "0"}};
    for (size_t i = 0; i < COUNT(fixed); i++) {
        if (fixed[i].letter == letter) {
            buf_add_str(out, fixed[i].value);
            return true;
        }
    }
    if ((letter == 'H' || letter == 'l') && unit->host != NULL) {
        buf_add(out, unit->host, strcspn(unit->host, letter == 'l' ? "." : ""));
        return true;
    }
    return unit->name != NULL && add_name_part(out, unit->name, letter);
}

const char *systemd_resolve(struct reading *r, const char *text, const char *at)
{
    struct mem *mem = r->unit->mem;
    struct buf out = {.mem = mem};
    char unresolved = '\0';
    for (; *text != '\0'; text++) {
        const size_t placeholder = r->file->is_template ? placeholder_length(text) : 0;
        if (placeholder > 0) {
            buf_add(&out, text, placeholder); /* such as $(date +%F), which systemd never sees */
            text += placeholder - 1;
        } else if (*text != '%' || !isalnum((unsigned char)text[1])) {
            buf_add(&out, text, 1);
            text += text[0] == '%' && text[1] == '%' ? 1 : 0;
        } else if (strchr(SPECIFIERS, *++text) == NULL) {
            buf_fini(&out);
            return NULL;
        } else if (!add_specifier(&out, r->unit, *text)) {
            buf_add(&out, text - 1, 2);
            unresolved = *text;
        }
    }
    if (unresolved != '\0') {
        systemd_report(r, SYSTEMD_UNRESOLVED, at,
                       text_printf(mem, "the value of %%%c is not known", unresolved));
    }
    const char *resolved = text_copy_slice(mem, buf_slice(&out));
    buf_fini(&out);
    return resolved;
}
