#include "systemd/syntax.h"

#include "base/text.h"

struct slice systemd_next_line(struct slice *rest, struct buf *line)
{
    buf_clear(line);
    while (rest->len > 0) {
        const struct slice part = text_line(rest);
        if (slice_starts_with(text_trim(part), "#") || slice_starts_with(text_trim(part), ";")) {
            continue;
        }
        bool continues = false;
        for (size_t i = part.len; i > 0 && part.ptr[i - 1] == '\\'; i--) {
            continues = !continues;
        }
        buf_add(line, part.ptr, continues ? part.len - 1 : part.len);
        if (!continues) {
            break;
        }
        buf_add_u8(line, ' ');
    }
    return text_trim(buf_slice(line));
}

void systemd_cut_value(struct slice *rest, struct buf *out)
{
    uint8_t quote = 0;
    bool is_plain = false;
    size_t kept = out->len;
    size_t at = 0;
    for (; at < rest->len && (quote != 0 || rest->ptr[at] != '\n'); at++) {
        const uint8_t c = rest->ptr[at];
        const uint8_t next = at + 1 < rest->len ? rest->ptr[at + 1] : '\n';
        const bool is_blank = quote == 0 && (c == ' ' || c == '\t' || c == '\r');
        if (c == '\\' && (quote == 0 || (quote == '"' && strchr("\"\\`$\n", next) != NULL))) {
            buf_add(out, &next, next != '\n');
            is_plain |= quote == 0;
            at++;
        } else if (quote == 0 ? !is_plain && (c == '"' || c == '\'') : c == quote) {
            quote ^= c;
        } else if (!is_blank || is_plain) {
            buf_add_u8(out, c);
            is_plain |= quote == 0;
        }
        kept = is_blank ? kept : out->len;
    }
    out->len = kept;
    *rest = slice_from(*rest, at + 1);
}
