#include "scenario/check_script.h"

#include "base/macros.h"
#include "base/text.h"
#include "scenario/app.h"

const char *const *check_script_arguments(struct slice script, struct mem *mem)
{
    struct buf line = {.mem = mem};
    script = text_trim(script);
    buf_add_str(&line, slice_find(script, '\n') >= 0 ? "set -e; " : "");
    buf_add_slice(&line, script);
    return app_line_arguments(buf_cstr(&line), mem);
}

/* True if the line ends with a pipe into tee, outside of quotes, and does more than write a text.
 */
static bool ends_in_tee(struct slice line)
{
    struct slice rest = line;
    const struct slice first = text_word(&rest);
    char quote = '\0';
    bool is_tee = false;
    for (size_t i = 0; i < line.len; i++) {
        const char c = (char)line.ptr[i];
        const bool is_redirection = i > 0 && line.ptr[i - 1] == '>';
        if (quote != '\0') {
            quote = c == quote ? '\0' : quote;
        } else if (c == '\'' || c == '"') {
            quote = c;
        } else if (c == '|' || c == ';' || (c == '&' && !is_redirection)) {
            rest = slice_from(line, i + 1);
            const struct slice next = text_word(&rest);
            is_tee = next.len == 0 && c == ';' ? is_tee : c == '|' && slice_eq_str(next, "tee");
        }
    }
    const bool is_plain_text = slice_eq_str(first, "echo") || slice_eq_str(first, "printf");
    return is_tee && !(is_plain_text && slice_find(line, ';') < 0 && text_find(line, "&&") < 0);
}

static bool is_continued(struct slice line)
{
    line = text_trim(line);
    return (line.len > 0 && line.ptr[line.len - 1] == '\\') ||
           (line.len > 1 && slice_eq_str(slice_from(line, line.len - 2), "&&"));
}

/* Takes a line, with those that a backslash or && joins to it. */
static struct slice take_command(struct slice *script)
{
    const uint8_t *begin = script->ptr;
    struct slice line = text_line(script);
    while (is_continued(line) && script->len > 0) {
        line = text_line(script);
    }
    return slice_of(begin, (size_t)(line.ptr - begin) + line.len);
}

bool check_script_ends_in_tee(struct slice script)
{
    bool found = false;
    while (script.len > 0 && !found) {
        found = ends_in_tee(take_command(&script));
    }
    return found;
}

static bool escapes_errexit(struct slice line)
{
    static const char *const conditions[] = {"if", "elif", "while", "until"};
    struct slice rest = line;
    const struct slice first = text_word(&rest);
    bool is_handled = text_find(line, "||") >= 0 || slice_starts_with(first, "#");
    for (size_t i = 0; i < COUNT(conditions); i++) {
        is_handled |= slice_eq_str(first, conditions[i]);
    }
    return !is_handled && (slice_eq_str(first, "!") || text_find(line, "&&") >= 0);
}

bool check_script_ignores_failure(struct slice script)
{
    script = text_trim(script);
    while (script.len > 0) {
        if (escapes_errexit(take_command(&script)) && script.len > 0) {
            return true;
        }
    }
    return false;
}
