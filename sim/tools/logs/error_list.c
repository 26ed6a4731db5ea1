/* The errors and warnings that the logs repeat or end with, and the lines that were not read. */
#include "base/json.h"
#include "base/sort.h"
#include "base/text.h"
#include "impl.h"

/* A log ends with what it has in its last minute or its last lines. */
#define END_NS    MIN_NS
#define END_LINES 10
/* A healthy member has fewer slow requests than this, plus one for each hour. */
#define RARE_COUNT 10
/* From so many on, slow requests also count by their share of the lines. */
#define SHARE_COUNT 5
/* So often an ordinary message has to complain. */
#define COMPLAINT_COUNT 3
#define WIDTH           100

static enum log_sign sign_of(const struct log_error *e)
{
    return e->symptom != NULL ? e->symptom->sign : SIGN_NONE;
}

static bool is_rare(const struct log_source *s, const struct log_error *e)
{
    uint64_t hours = (uint64_t)(MAX(s->last_ns - s->first_ns, 0) / (60 * MIN_NS));
    if (e->seen.count == 1 && e->symptom != NULL &&
        has(slice_str(e->symptom->words), "took too long")) {
        return true;
    }
    return e->symptom != NULL && e->symptom->routine == ROUTINE_IF_RARE && e->slowest_ns > 0 &&
           e->slowest_ns < SEC_NS && e->seen.count < RARE_COUNT + hours &&
           (e->seen.count < SHARE_COUNT || e->seen.count * RARE_COUNT <= s->lines);
}

static bool is_listed(const struct log_source *s, const struct log_error *e)
{
    bool is_at_end =
        e->seen.last_ns + END_NS >= s->last_ns || e->seen.line + END_LINES > s->last_line;
    if (e->seen.count == 0 || is_rare(s, e)) {
        return false;
    }
    if (e->is_complaint) {
        return e->seen.count >= COMPLAINT_COUNT && is_at_end && !e->is_outdated;
    }
    return e->seen.count > 1 || e->is_fatal || is_at_end || sign_of(e) != SIGN_NONE;
}

/* An exit comes first. Any other error may be the cause of a lost connection, except a wrong clock.
 */
static int weight_of(const struct log_error *e)
{
    enum symptom_routine routine = e->symptom != NULL ? e->symptom->routine : ROUTINE_NEVER;
    if (e->is_outdated) {
        return e->is_fatal;
    }
    if (sign_of(e) == SIGN_CLOCK_SKEW) {
        return 2;
    }
    if (e->is_fatal || sign_of(e) != SIGN_NONE) {
        return 5 + 2 * e->is_fatal + (sign_of(e) != SIGN_NONE);
    }
    return routine == ROUTINE_UNTIL_CONNECTED || routine == ROUTINE_UNTIL_READY ? 3 : 4;
}

static int by_weight(const void *left, const void *right, void *unused)
{
    const struct log_listed_error *a = left;
    const struct log_listed_error *b = right;
    (void)unused;
    if (weight_of(a->error) != weight_of(b->error)) {
        return weight_of(b->error) - weight_of(a->error);
    }
    return (a->seen.count < b->seen.count) - (a->seen.count > b->seen.count);
}

/* The files of one member may overlap. */
static void list_error(struct log_history *h, const struct log_source *s, const struct log_error *e)
{
    for (size_t i = 0; i < h->errors.count && s->member != LOG_NOBODY; i++) {
        struct log_listed_error *other = &h->errors.items[i];
        if (other->source->member == s->member && other->error->key == e->key) {
            bool overlap =
                e->seen.first_ns <= other->seen.last_ns && other->seen.first_ns <= e->seen.last_ns;
            uint64_t count =
                overlap ? MAX(other->seen.count, e->seen.count) : other->seen.count + e->seen.count;
            int64_t first_ns = MIN(other->seen.first_ns, e->seen.first_ns);
            if (e->seen.last_ns > other->seen.last_ns) {
                *other = (struct log_listed_error){s, e, e->seen};
            }
            other->seen.count = count;
            other->seen.first_ns = first_ns;
            return;
        }
    }
    *ARRAY_PUSH(h->mem, h->errors) = (struct log_listed_error){s, e, e->seen};
}

void errors_list(struct log_history *h, const struct log_reader *r)
{
    for (const struct log_source *s = r->sources; s < r->sources + r->source_count; s++) {
        ARRAY_EACH (e, s->errors) {
            if (is_listed(s, e)) {
                list_error(h, s, e);
            }
        }
    }
    sort_stable(h->errors.items, h->errors.count, sizeof(h->errors.items[0]), by_weight, NULL,
                h->mem);
}

const char *log_error_member(const struct log_history *h, const struct log_listed_error *listed)
{
    const struct log_source *s = listed->source;
    if (s->member != LOG_NOBODY) {
        return h->members[s->member].name;
    }
    return source_name(s) != NULL ? source_name(s) : s->path;
}

/* Returns NULL if the error is about no peer. */
static const char *peer_name(const struct log_history *h, const struct log_error *e)
{
    if (e->peer_id == 0) {
        return e->host[0] != '\0' ? e->host : NULL;
    }
    for (size_t i = 0; i < h->member_count; i++) {
        if (h->members[i].id == e->peer_id) {
            return h->members[i].name;
        }
    }
    return text_printf(h->mem, "%llx", (unsigned long long)e->peer_id);
}

const char *log_error_text(struct mem *mem, const struct log_error *e)
{
    return excerpt_for_people(mem, buf_slice(&e->text));
}

void log_error_write_times(const struct log_listed_error *listed, struct buf *out)
{
    const struct log_tally *seen = &listed->seen;
    if (seen->count == 1) {
        buf_add_str(out, "once");
    } else {
        buf_printf(out, "%llu times", (unsigned long long)seen->count);
    }
    if (seen->first_ns != LOG_NO_TIME && seen->last_ns >= seen->first_ns + MS_NS) {
        buf_add_str(out, " in ");
        log_duration_write(seen->last_ns - seen->first_ns, out);
    }
    if (seen->last_ns != LOG_NO_TIME) {
        buf_add_str(out, seen->count == 1 ? ", at " : ", until ");
        log_time_write(seen->last_ns, out);
        out->len -= strlen(".000");
    }
}

void log_error_write_cause(const struct log_error *e, struct buf *out)
{
    struct slice questions = slice_str(e->symptom != NULL ? e->symptom->questions : "");
    if (sign_of(e) != SIGN_NONE) {
        buf_printf(out, "cause: %s", log_cause_of(sign_of(e))->text);
    } else {
        buf_add_str(out, "no known cause");
    }
    for (const char *lead = "; see "; questions.len > 0; lead = ", ") {
        buf_printf(out, "%squestions/", lead);
        buf_add_slice(out, text_word(&questions));
    }
}

static void add_indented(struct buf *out, size_t indent, const char *text)
{
    buf_printf(out, "%*s", (int)indent, "");
    text_wrap(out, text, indent, WIDTH - indent);
}

void log_errors_tell(const struct log_history *h, size_t most, struct buf *out)
{
    struct buf line = {.mem = h->mem};
    buf_add_str(out, "Errors and warnings that the logs repeat or end with:\n");
    for (size_t i = 0; i < MIN(h->errors.count, most); i++) {
        const struct log_listed_error *listed = &h->errors.items[i];
        const char *peer = peer_name(h, listed->error);
        buf_clear(&line);
        buf_printf(&line, "%s%s%s, ", log_error_member(h, listed), peer != NULL ? " about " : "",
                   peer != NULL ? peer : "");
        log_error_write_times(listed, &line);
        buf_printf(&line, " (%s:%llu)", listed->source->path,
                   (unsigned long long)listed->seen.line);
        add_indented(out, 2, buf_cstr(&line));
        buf_clear(&line);
        buf_printf(&line, "%s [", log_error_text(h->mem, listed->error));
        log_error_write_cause(listed->error, &line);
        buf_add_str(&line, "]");
        add_indented(out, 6, buf_cstr(&line));
    }
}

static void json_optional(struct json *j, const char *key, const char *text)
{
    json_key(j, key);
    if (text != NULL) {
        json_cstr(j, text);
    } else {
        json_null(j);
    }
}

static void json_time(struct json *j, const char *key, int64_t time_ns)
{
    char text[40];
    time_format(text, sizeof(text), time_ns);
    json_optional(j, key, time_ns != LOG_NO_TIME ? text : NULL);
}

void log_errors_json(const struct log_history *h, struct json *j)
{
    json_key_array(j, "errors");
    ARRAY_EACH (listed, h->errors) {
        json_object(j);
        json_key_cstr(j, "member", log_error_member(h, listed));
        json_optional(j, "peer", peer_name(h, listed->error));
        json_key_cstr(j, "text", log_error_text(h->mem, listed->error));
        json_optional(j, "cause", log_cause_of(sign_of(listed->error))->text);
        json_key_u64(j, "count", listed->seen.count);
        json_time(j, "from", listed->seen.first_ns);
        json_time(j, "to", listed->seen.last_ns);
        json_key_cstr(j, "file", listed->source->path);
        json_key_u64(j, "line", listed->seen.line);
        json_object_end(j);
    }
    json_array_end(j);
}

uint64_t log_unread_count(const struct log_reader *r)
{
    uint64_t count = 0;
    ARRAY_EACH (file, r->unread) {
        for (enum log_unread_kind kind = 0; kind < UNREAD_KINDS; kind++) {
            count += kind != UNREAD_WRAPPED ? file->lines[kind] : 0;
        }
    }
    return count;
}

void log_unread_write(const struct log_reader *r, struct buf *out)
{
    static const char *const words[] = {
        [UNREAD_CUT] = "cut",
        [UNREAD_WRAPPED] = "wrapped, and joined again",
        [UNREAD_SUPPRESSED] = "dropped by journald",
        [UNREAD_UNKNOWN] = "in no known format",
        [UNREAD_EXCESS] = "left out, beyond the limits for logs and kinds of errors"};
    const char *separator = "Not read in full: ";
    bool has_cut = false;
    ARRAY_EACH (file, r->unread) {
        has_cut |= file->lines[UNREAD_CUT] > 0;
        for (enum log_unread_kind kind = 0; kind < UNREAD_KINDS; kind++) {
            if (file->lines[kind] > 0) {
                buf_printf(out, "%s%llu line%s of %s %s %s", separator,
                           (unsigned long long)file->lines[kind], text_plural(file->lines[kind]),
                           file->path, file->lines[kind] == 1 ? "was" : "were", words[kind]);
                separator = "; ";
            }
        }
    }
    buf_add_str(out, r->unread.count > 0 ? "." : "");
    buf_add_str(out, has_cut ? " Save logs into a file, as with `journalctl --no-pager`." : "");
}
