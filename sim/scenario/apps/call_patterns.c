/* Matches the calls of applications against the selectors of a scenario. */
#include "scenario/app_call.h"

#include "base/macros.h"
#include "base/text.h"
#include "scenario/key_operation.h"

const char *const key_operation_methods[KEY_OPERATIONS] = {
    [KEY_GET] = "AnyGet", [KEY_PUT] = "AnyPut", [KEY_DELETE] = "AnyDelete"};

void call_key_write(struct buf *out, struct slice key)
{
    for (size_t i = 0; i < key.len; i++) {
        const uint8_t byte = key.ptr[i];
        if (byte < ' ' || byte > '~' || byte == '*' || byte == '\\') {
            buf_printf(out, "\\x%02x", byte);
        } else {
            buf_add_u8(out, byte);
        }
    }
}

#define ESCAPE_BYTES (sizeof("\\xNN") - 1)

size_t call_key_character(struct slice text, uint8_t bytes[4])
{
    size_t count = 0;
    uint64_t number = 0;
    while (count < 4 && text.len >= ESCAPE_BYTES && slice_starts_with(text, "\\x") &&
           slice_hex_to_u64(slice_of(text.ptr + 2, 2), &number) == 0) {
        bytes[count++] = (uint8_t)number;
        text = slice_from(text, ESCAPE_BYTES);
    }
    const size_t length = count > 0 ? slice_utf8_length(slice_of(bytes, count)) : 0;
    const bool is_control =
        length > 0 && (bytes[0] < ' ' || bytes[0] == 0x7F || (bytes[0] == 0xC2 && bytes[1] < 0xA0));
    return is_control ? 0 : length;
}

/* False for `*` and `\`, and for the characters that look like none or like a blank, or that change
 * the direction of a line. */
static bool is_visible(struct slice character)
{
    static const char *const hidden[][2] = {
        {"\u00A0", "\u00A0"}, {"\u00AD", "\u00AD"}, {"\u2000", "\u200B"}, {"\u200E", "\u200F"},
        {"\u2028", "\u202F"}, {"\u205F", "\u206F"}, {"\uFEFF", "\uFEFF"}, {"\uFFF0", "\uFFFF"}};
    for (size_t i = 0; i < COUNT(hidden); i++) {
        if (slice_cmp(character, slice_str(hidden[i][0])) >= 0 &&
            slice_cmp(character, slice_str(hidden[i][1])) <= 0) {
            return false;
        }
    }
    return character.len > 1;
}

void call_key_show(struct buf *out, struct slice text)
{
    while (text.len > 0) {
        uint8_t bytes[4];
        const struct slice character = slice_of(bytes, call_key_character(text, bytes));
        const bool is_shown = is_visible(character);
        buf_add_slice(out, is_shown ? character : slice_of(text.ptr, 1));
        text = slice_from(text, is_shown ? character.len * ESCAPE_BYTES : 1);
    }
}

/* Adds the places of the pattern that follow from a star that stands for no text. */
static void skip_stars(const char *pattern, size_t len, bool *is_reached)
{
    for (size_t i = 0; i < len; i++) {
        is_reached[i + 1] |= is_reached[i] && pattern[i] == '*';
    }
}

/* All places of the pattern are followed at once, because backtracking can take exponential time.
 */
bool call_key_matches(const char *pattern, struct slice key_text)
{
    const size_t len = strlen(pattern);
    bool is_reached[CALL_PATTERN_BYTES_MAX + 1] = {true};
    if (len > CALL_PATTERN_BYTES_MAX) {
        return false;
    }
    skip_stars(pattern, len, is_reached);
    for (size_t at = 0; at < key_text.len; at++) {
        const char c = (char)key_text.ptr[at];
        is_reached[len] = false;
        for (size_t i = len; i-- > 0;) {
            const bool is_star = pattern[i] == '*';
            is_reached[i + 1] |= is_reached[i] && !is_star && pattern[i] == c;
            is_reached[i] &= is_star && (c != '/' || pattern[i + 1] == '*');
        }
        skip_stars(pattern, len, is_reached);
    }
    return is_reached[len];
}

bool call_selector_matches(const struct call_selector *s, const char *method, const char *keys)
{
    const bool has_method = s->methods.count > 0
                                ? text_is_among(method, s->methods.items, s->methods.count)
                                : strcmp(method, APP_CALL_WATCH_EVENT) != 0 &&
                                      !text_is_among(method, key_operation_methods, KEY_OPERATIONS);
    bool has_key = s->key == NULL;
    for (struct slice rest = slice_str(keys); has_method && !has_key && rest.len > 0;) {
        has_key = call_key_matches(s->key, slice_cut(&rest, '\n'));
    }
    return has_method && has_key;
}
