/* Replaces the IDs and counters in a key, so that they do not make calls distinct. */
#include "journal/key_pattern.h"

#include <ctype.h>

#include "base/text.h"
#include "journal/key_span.h"
#include "scenario/app_call.h"

#define RANDOM_WORD_BYTES 5   /* from this length on, one digit makes a word an ID */
#define PATTERN_BYTES_MAX 200 /* `**` stands for the rest */

static bool has_digit(struct slice word)
{
    bool found = false;
    for (size_t i = 0; i < word.len; i++) {
        found |= isdigit(word.ptr[i]) != 0;
    }
    return found;
}

static bool is_id(struct slice word)
{
    return key_word_looks_like_id(word) || (has_digit(word) && word.len >= RANDOM_WORD_BYTES);
}

/* Returns the length of the name in a word such as `lock1`; 0 if it has another form. */
static size_t name_length(struct slice word)
{
    size_t letters = 0;
    bool is_hex = true;
    for (; letters < word.len && isalpha(word.ptr[letters]); letters++) {
        is_hex &= isxdigit(word.ptr[letters]) != 0;
    }
    for (size_t i = letters; i < word.len; i++) {
        if (!isdigit(word.ptr[i])) {
            return 0;
        }
    }
    return is_hex ? 0 : letters;
}

/* One `*` stands for everything from the first ID to the last, as in an address or a UUID. The
 * first part of a key is a name rather than an ID, so only its number may vary. Letters
 * beyond ASCII are never part of an ID. */
static void add_part(struct slice part, bool is_first, struct buf *out)
{
    size_t from = part.len;
    size_t to = 0;
    for (size_t start = 0, end = 0; start < part.len; start = ++end) {
        while (end < part.len && isalnum(part.ptr[end])) {
            end++;
        }
        const struct slice word = slice_of(part.ptr + start, end - start);
        const bool is_in_name = (start > 0 && part.ptr[start - 1] > INT8_MAX) ||
                                (end < part.len && part.ptr[end] > INT8_MAX);
        if (is_in_name ? is_id(word) && has_digit(word) : is_id(word)) {
            from = to == 0 ? start + (is_first ? name_length(word) : 0) : from;
            to = end;
        }
    }
    call_key_write(out, slice_of(part.ptr, from));
    if (to > 0) {
        buf_add_u8(out, '*');
        call_key_write(out, slice_from(part, to));
    }
}

/* Appends the bytes of the key for as long as they are text. Returns false if that is not all. */
static bool read_text(struct slice text, struct buf *key)
{
    while (text.len > 0 && key->len < PATTERN_BYTES_MAX) {
        uint8_t bytes[4] = {text.ptr[0]};
        const bool is_escaped = text.ptr[0] == '\\';
        const size_t length = is_escaped ? call_key_character(text, bytes) : 1;
        if (length == 0) {
            return false;
        }
        buf_add(key, bytes, length);
        text = slice_from(text, is_escaped ? length * strlen("\\xNN") : 1);
    }
    return text.len == 0;
}

/* A binary ID can have any byte, also a slash, so the pattern ends in the directory of the first
 * byte that is not text. */
const char *key_pattern(struct slice text, struct mem *mem)
{
    struct buf pattern = {.mem = mem};
    struct buf key = {.mem = mem};
    const bool is_cut = !read_text(text, &key);
    const struct slice known = is_cut ? key_directory(buf_slice(&key)) : buf_slice(&key);
    for (size_t start = 0, end = 0; start < known.len; start = ++end) {
        while (end < known.len && known.ptr[end] != '/') {
            end++;
        }
        add_part(slice_of(known.ptr + start, end - start), start <= 1, &pattern);
        buf_add_str(&pattern, end < known.len ? "/" : "");
    }
    buf_add_str(&pattern, is_cut ? "**" : "");
    buf_fini(&key);
    return buf_cstr(&pattern);
}
