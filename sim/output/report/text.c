#define _DEFAULT_SOURCE
#include "impl.h"

#include "base/text.h"
#include "base/xml.h"

/* Returns the length in bytes of the UTF-8 character at `text`; 0 if it cannot be shown. */
static size_t sequence(const char *text)
{
    return xml_character_length(slice_of(text, strnlen(text, 4)));
}

/* True for characters that every font has: letters of Latin, Greek and Cyrillic scripts and common
 * punctuation. Others may be drawn as a box of any size. Combining marks and marks that change the
 * text direction are excluded. */
static bool in_any_font(const uint8_t *p, size_t len)
{
    if (len == 2) {
        return p[0] <= 0xC9 || (p[0] == 0xCD && p[1] >= 0xB0) || (p[0] >= 0xCE && p[0] <= 0xD1);
    }
    return len == 3 && p[0] == 0xE2 && p[1] == 0x80 && p[2] >= 0x90 && p[2] <= 0xA7;
}

void text_field(struct buf *out, const char *text)
{
    while (*text != '\0') {
        size_t len = sequence(text);
        uint8_t c = (uint8_t)*text;
        if (len > 1 && in_any_font((const uint8_t *)text, len)) {
            buf_add(out, text, len);
        } else if (len > 1 || c >= 0x80) {
            buf_add_u8(out, '?');
        } else {
            c = c < 0x20 || c == 0x7F ? ' ' : c == '"' || c == '`' ? '\'' : c == '\\' ? '/' : c;
            buf_add_u8(out, c);
        }
        text += len == 0 ? 1 : len;
    }
}

/* Returns the character's width in thousandths of the font size. The widths are those of DejaVu
 * Sans, which is wider than the other fonts that viewers use for `sans-serif`. */
static int64_t advance(const char *text, size_t len)
{
    uint8_t c = (uint8_t)*text;
    if (len > 1) {
        return c >= 0xE3 ? 1000 : 750;
    }
    if (strchr("ijl'|", c) != NULL) {
        return 310;
    }
    if (strchr(" .,:;!/It()[]-fr", c) != NULL) {
        return 410;
    }
    if (strchr("mwMW@%+=<>~", c) != NULL) {
        return c == 'm' || c == '@' || c == 'W' ? 1000 : 880;
    }
    return c >= 'A' && c <= 'Z' ? 730 : 640;
}

int64_t text_width(const char *text, int64_t size)
{
    int64_t sum = 0;
    while (*text != '\0') {
        size_t len = sequence(text);
        len = len == 0 ? 1 : len;
        sum += advance(text, len);
        text += len;
    }
    return (sum * size + 999) / 1000;
}

const char *text_fit(struct mem *mem, const char *text, int64_t size, int64_t width)
{
    static const char ellipsis[] = "\xE2\x80\xA6";
    size_t kept = 0;
    int64_t sum = 1000; /* width of the ellipsis, in thousandths of the font size */
    if (text_width(text, size) <= width) {
        return text;
    }
    while (text[kept] != '\0') {
        size_t len = sequence(text + kept);
        len = len == 0 ? 1 : len;
        sum += advance(text + kept, len);
        if (sum * size > width * 1000) {
            break;
        }
        kept += len;
    }
    struct buf out;
    buf_init(&out, mem);
    buf_add(&out, text, kept);
    buf_add_str(&out, ellipsis);
    return buf_cstr(&out);
}

const char *text_fit_name(struct mem *mem, const char *name, int64_t size, int64_t width)
{
    const char *end = name + strlen(name);
    if (text_width(name, size) <= width) {
        return name;
    }
    for (int i = 0; i < 4 && end > name && (uint8_t)end[-1] < 0x80; i++) {
        end--;
    }
    return text_printf(mem, "%s%s", text_fit(mem, name, size, width - text_width(end, size)), end);
}

const char *text_first_line(struct mem *mem, const char *text)
{
    return mem_strdup(mem, text, strcspn(text, "\n"));
}

void text_seconds(struct buf *out, int64_t ns)
{
    uint64_t us = (ns < 0 ? -(uint64_t)ns : (uint64_t)ns) / 1000;
    buf_printf(out, "%s%llu.%06llu", ns < 0 ? "-" : "", (unsigned long long)(us / 1000000),
               (unsigned long long)(us % 1000000));
}
