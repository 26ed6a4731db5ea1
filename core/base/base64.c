#include "base/base64.h"

static const char alphabets[][65] = {
    [BASE64_STANDARD] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/",
    [BASE64_URL] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_",
};

void base64_add(struct buf *out, struct slice bytes, enum base64_form form)
{
    const uint8_t *digits = (const uint8_t *)alphabets[form];
    size_t padded = (bytes.len + 2) / 3 * 4;
    if (bytes.len == 0) {
        return;
    }
    uint8_t *to = buf_reserve(out, padded);
    for (size_t i = 0; i < bytes.len; i += 3) {
        uint32_t bits = (uint32_t)bytes.ptr[i] << 16;
        bits |= i + 1 < bytes.len ? (uint32_t)bytes.ptr[i + 1] << 8 : 0;
        bits |= i + 2 < bytes.len ? bytes.ptr[i + 2] : 0;
        *to++ = digits[bits >> 18];
        *to++ = digits[bits >> 12 & 63];
        *to++ = i + 1 < bytes.len ? digits[bits >> 6 & 63] : '=';
        *to++ = i + 2 < bytes.len ? digits[bits & 63] : '=';
    }
    out->len += form == BASE64_STANDARD ? padded : (4 * bytes.len + 2) / 3;
}

int base64_read(struct buf *out, struct slice text, enum base64_form form, size_t *bad)
{
    uint32_t bits = 0;
    unsigned unused = 0; /* number of bits that belong to no byte yet */
    size_t count = 0;    /* number of characters in the current group of four, padding included */
    size_t padding = 0;
    size_t at = 0;
    for (; at < text.len; at++) {
        uint8_t c = text.ptr[at];
        const char *digit = memchr(alphabets[form], c, 64);
        if (digit != NULL && padding == 0) {
            bits = bits << 6 | (uint32_t)(digit - alphabets[form]);
            unused += 6;
        } else if (form == BASE64_STANDARD && (c == '\r' || c == '\n')) {
            continue;
        } else if (form == BASE64_STANDARD && c == '=' && count >= 2) {
            padding++;
        } else {
            break;
        }
        if (unused >= 8) {
            unused -= 8;
            buf_add_u8(out, (uint8_t)(bits >> unused));
            bits &= (1U << unused) - 1;
        }
        count = (count + 1) % 4;
    }
    bool ended = at == text.len;
    if (ended && (form == BASE64_STANDARD ? count == 0 : count != 1 && bits == 0)) {
        return 0;
    }
    /* The offsets are those of Go: the beginning of an incomplete group, unless only its second `=`
     * is missing. */
    if (padding == 1 && count == 3) {
        *bad = ended ? at : at - 1;
    } else {
        *bad = ended ? at - count : at;
    }
    return ERR_PROTO;
}
