/* Hides secrets in the parts of a document that hold text, and copies its structure unchanged. A
 * password can be any word, including the name of an element, a key or a function. */
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"

#define KEY_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789_-."

/* Each function that takes a document moves `at` forward, and appends what it has passed. */
struct document {
    struct slice text;
    size_t at;
    struct buf *out;
};

/* Returns the length of the character or escape sequence that a text begins with. */
typedef size_t unit_fn(struct slice text);

static struct slice rest_of(const struct document *d)
{
    return slice_from(d->text, d->at);
}

/* Returns the offset of the next occurrence, or else the end of the text. */
static size_t offset_of(const struct document *d, const char *part)
{
    const ptrdiff_t found = text_find(rest_of(d), part);
    return found >= 0 ? d->at + (size_t)found : d->text.len;
}

static void copy_to(struct document *d, size_t end)
{
    end = MIN(end, d->text.len);
    buf_add(d->out, d->text.ptr + d->at, end - d->at);
    d->at = end;
}

static void copy_through(struct document *d, const char *part)
{
    copy_to(d, offset_of(d, part) + strlen(part));
}

/* Replaces whole units, so that no half of an escape sequence remains. */
static void hide_to(struct document *d, size_t end, unit_fn *unit_length)
{
    const struct slice text = slice_of(d->text.ptr, end);
    while (d->at < end) {
        const struct secret_match match = secrets_next_match(text, d->at);
        if (match.secret == NULL) {
            copy_to(d, end);
            return;
        }
        for (size_t next; (next = d->at + unit_length(slice_from(text, d->at))) <= match.at;) {
            copy_to(d, next);
        }
        buf_printf(d->out, "$%s%s", match.secret->name, match.suffix);
        while (d->at < match.at + match.len) {
            d->at += unit_length(slice_from(text, d->at));
        }
    }
}

static size_t character_length(struct slice text)
{
    size_t len = 1;
    while (len < text.len && (text.ptr[len] & 0xC0) == 0x80) {
        len++;
    }
    return len;
}

static bool is_key_letter(uint8_t c)
{
    return c != '\0' && strchr(KEY_LETTERS, c) != NULL;
}

/* JSON and YAML ---------------------------------------------------------------------------------*/

static size_t backslash_unit_length(struct slice text)
{
    if (text.ptr[0] != '\\') {
        return character_length(text);
    }
    return MIN(text.len, slice_starts_with(text, "\\u") ? strlen("\\u0000") : strlen("\\n"));
}

static void hide_in_json(struct document *d)
{
    for (copy_through(d, "\""); d->at < d->text.len; copy_through(d, "\"")) {
        size_t end = d->at;
        bool is_name = true; /* other keys come from the input */
        while (end < d->text.len && d->text.ptr[end] != '"') {
            is_name &= is_key_letter(d->text.ptr[end]);
            end += backslash_unit_length(slice_from(d->text, end));
        }
        if (!is_name || !slice_starts_with(slice_from(d->text, end), "\":")) {
            hide_to(d, end, backslash_unit_length);
        }
        copy_to(d, end + 1);
    }
}

static bool is_in_yaml_key(struct slice text, struct secret_match match)
{
    size_t start = match.at;
    size_t end = match.at;
    while (start > 0 && is_key_letter(text.ptr[start - 1])) {
        start--;
    }
    while (end < text.len && is_key_letter(text.ptr[end])) {
        end++;
    }
    while (start > 0 && (text.ptr[start - 1] == ' ' || text.ptr[start - 1] == '-')) {
        start--;
    }
    const struct slice after = slice_from(text, end);
    return end >= match.at + match.len &&
           (start == 0 || strchr("\n{,", text.ptr[start - 1]) != NULL) &&
           (slice_starts_with(after, ": ") || slice_starts_with(after, ":\n"));
}

static void hide_in_yaml(struct document *d)
{
    for (size_t from = 0; d->at < d->text.len;) {
        const struct secret_match match = secrets_next_match(d->text, from);
        from = match.at + match.len;
        if (match.secret == NULL || is_in_yaml_key(d->text, match)) {
            hide_to(d, match.at, backslash_unit_length);
            copy_to(d, from);
        }
    }
}

/* XML, SVG and HTML -----------------------------------------------------------------------------*/

static size_t entity_unit_length(struct slice text)
{
    const struct slice longest = slice_of(text.ptr, MIN(text.len, strlen("&#x10FFFF;")));
    const ptrdiff_t end = text.ptr[0] == '&' ? slice_find(longest, ';') : -1;
    return end > 0 ? (size_t)end + 1 : character_length(text);
}

/* True if the text ends where the value of an attribute for readers begins. */
static bool opens_text_attribute(struct slice text)
{
    static const char *const starts[] = {" name=\"",  " classname=\"", " message=\"",   " value=\"",
                                         " title=\"", " alt=\"",       " aria-label=\""};
    bool opens = false;
    for (size_t i = 0; i < COUNT(starts); i++) {
        opens |= slice_ends_with(text, starts[i]);
    }
    return opens && !slice_ends_with(text, "<meta name=\"");
}

static void hide_in_tag(struct document *d)
{
    while (d->at < d->text.len && d->text.ptr[d->at] != '>') {
        const bool is_quote = d->text.ptr[d->at] == '"';
        copy_to(d, d->at + 1);
        if (is_quote && opens_text_attribute(slice_of(d->text.ptr, d->at))) {
            hide_to(d, offset_of(d, "\""), entity_unit_length);
        }
        if (is_quote) {
            copy_through(d, "\"");
        }
    }
    copy_to(d, d->at + 1);
}

/* The scripts and styles of pages are constant. Their data is in a script element of its own. */
static void hide_in_markup(struct document *d)
{
    while (d->at < d->text.len) {
        hide_to(d, offset_of(d, "<"), entity_unit_length);
        const struct slice tag = rest_of(d);
        hide_in_tag(d);
        if (slice_starts_with(tag, "<script type=\"application/json\"")) {
            struct document data = {slice_of(d->text.ptr, offset_of(d, "</script>")), d->at,
                                    d->out};
            hide_in_json(&data);
            d->at = data.at;
        } else if (slice_starts_with(tag, "<script")) {
            copy_through(d, "</script>");
        } else if (slice_starts_with(tag, "<style")) {
            copy_through(d, "</style>");
        }
    }
}

/* Formats of lines ------------------------------------------------------------------------------*/

/* Returns the offset of the next of these bytes, or else the end of the text. */
static size_t offset_of_any(const struct document *d, const char *bytes)
{
    size_t end = d->at;
    while (end < d->text.len && slice_find(slice_str(bytes), d->text.ptr[end]) < 0) {
        end++;
    }
    return end;
}

static void hide_in_csv(struct document *d)
{
    copy_through(d, "\n");
    while (d->at < d->text.len) {
        const bool is_quoted = d->text.ptr[d->at] == '"';
        copy_to(d, d->at + (is_quoted ? 1 : 0));
        hide_to(d, offset_of_any(d, is_quoted ? "\"" : ",\r\n"), character_length);
        copy_to(d, d->at + 1);
    }
}

/* The texts of a chart are in its data blocks. */
static void hide_in_gnuplot(struct document *d)
{
    while (d->at < d->text.len) {
        copy_through(d, " << EOD");
        hide_to(d, offset_of(d, "\nEOD\n"), character_length);
    }
}

static size_t percent_unit_length(struct slice text)
{
    return text.ptr[0] == '%' ? MIN(text.len, strlen("%0A")) : character_length(text);
}

/* Each line is ::LEVEL NAME=VALUE,NAME=VALUE::TEXT. */
static void hide_in_annotations(struct document *d)
{
    while (d->at < d->text.len) {
        do {
            copy_through(d, "=");
            hide_to(d, offset_of_any(d, ",:"), percent_unit_length);
        } while (slice_starts_with(rest_of(d), ","));
        copy_through(d, "::");
        hide_to(d, offset_of(d, "\n"), percent_unit_length);
    }
}

static void hide_in_text(struct document *d)
{
    hide_to(d, d->text.len, character_length);
}

void secrets_hide(enum secrets_syntax syntax, struct slice text, struct buf *out)
{
    static void (*const hide[])(struct document * d) = {[SECRETS_TEXT] = hide_in_text,
                                                        [SECRETS_JSON] = hide_in_json,
                                                        [SECRETS_YAML] = hide_in_yaml,
                                                        [SECRETS_MARKUP] = hide_in_markup,
                                                        [SECRETS_CSV] = hide_in_csv,
                                                        [SECRETS_GNUPLOT] = hide_in_gnuplot,
                                                        [SECRETS_ANNOTATIONS] =
                                                            hide_in_annotations};
    if (secrets_occur(text)) {
        hide[syntax](&(struct document){text, 0, out});
    } else {
        buf_add_slice(out, text);
    }
}
