/* The parts of the sentences about suspects. */
#include <ctype.h>

#include "base/hash.h"
#include "base/text.h"
#include "usage.h"

#define KEY_BYTES_SHOWN 40

const char *usage_text(const struct usage *u, const char *format, ...)
{
    struct buf text = {.mem = u->mem};
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    return buf_cstr(&text);
}

const char *usage_time(const struct usage *u, int64_t time_ns)
{
    struct buf text = {.mem = u->mem};
    format_time(u->journal, time_ns, &text);
    buf_add_u8(&text, 's');
    return buf_cstr(&text);
}

const char *range_words(const struct usage *u, struct key_range range)
{
    struct buf text = {.mem = u->mem};
    buf_add_str(&text, range.end.len > 0 ? "the keys from \"" : "\"");
    for (size_t i = 0; i < MIN(range.key.len, (size_t)KEY_BYTES_SHOWN); i++) {
        const uint8_t c = range.key.ptr[i];
        buf_printf(&text, c >= ' ' && c <= '~' ? "%c" : "\\x%02x", c);
    }
    buf_add_str(&text, range.key.len > KEY_BYTES_SHOWN ? "...\"" : "\"");
    return buf_cstr(&text);
}

const char *change_words(const struct usage *u, const struct access *change)
{
    return usage_text(u, "%s's %s of %s (revision %lld)", change->actor.name,
                      change->kind == ACCESS_PUT ? "write" : "deletion",
                      range_words(u, change->range), (long long)change->revision);
}

const char *trouble_words(const struct usage *u, const struct access *write)
{
    const struct access *before = access_before(u, write);
    while (before != NULL && before->kind == ACCESS_READ) {
        before = access_before(u, before);
    }
    if (before == NULL) {
        return write->actor.since_ns != NEVER_NS ? " after its restart" : "";
    }
    if (before->result == ACCESS_IN_DOUBT) {
        return usage_text(u, " after its write of %s had got no result",
                          range_words(u, before->range));
    }
    ARRAY_EACH (e, u->journal->instance_events) {
        if (e->time_ns > write->sent_ns) {
            break;
        }
        if (e->instance == write->actor.instance && e->state == INSTANCE_PAUSED &&
            e->time_ns > before->sent_ns) {
            return " after a pause";
        }
    }
    return "";
}

/* A word with a digit counts as a number, so that hexadecimal IDs do too. */
uint64_t shape_of(struct slice text, uint64_t seed)
{
    uint64_t hash = seed;
    for (size_t i = 0; i < text.len;) {
        size_t end = i;
        bool has_digit = false;
        for (; end < text.len && isalnum(text.ptr[end]); end++) {
            has_digit |= isdigit(text.ptr[end]) != 0;
        }
        end = MAX(end, i + 1);
        hash = has_digit ? hash64("0", 1, hash) : hash64(text.ptr + i, end - i, hash);
        i = end;
    }
    return hash;
}
