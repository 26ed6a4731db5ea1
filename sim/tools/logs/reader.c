/* Cuts files into lines, gives each line a time and a source, and keeps the last ones. */
#include "base/encoding.h"
#include "base/sort.h"
#include "impl.h"

#define LINE_BYTES_MAX ((size_t)16 << 10) /* the rest of a longer line is ignored */
#define TAIL_BYTES     ((size_t)1 << 20)
#define EVENTS_MAX     50000
/* Goroutines write their lines a little out of order, and some times have whole seconds. */
#define DISORDER_NS  (3 * SEC_NS)
#define ZONE_STEP_NS (15 * MIN_NS)
#define BURST_NS     (100 * MS_NS)
#define NO_SOURCE    SIZE_MAX

/* It stands before each line in a tail. */
struct tail_header {
    uint64_t number;
    int64_t time_ns;
    uint64_t len;
};

bool log_tail_next(const struct log_source *source, size_t *at, struct tail_line *line)
{
    struct tail_header header;
    if (*at >= source->tail.len) {
        return false;
    }
    memcpy(&header, source->tail.ptr + *at, sizeof(header));
    *line = (struct tail_line){header.number, header.time_ns,
                               slice_of(source->tail.ptr + *at + sizeof(header), header.len)};
    *at += sizeof(header) + header.len;
    return true;
}

static void keep_line(struct log_source *s, uint64_t number, struct slice text)
{
    const struct tail_header header = {number, s->last_ns, text.len};
    if (s->tail.len + sizeof(header) + text.len > 2 * TAIL_BYTES) {
        struct tail_line line;
        size_t at = 0;
        while (s->tail.len - at > TAIL_BYTES && log_tail_next(s, &at, &line)) {
        }
        buf_consume(&s->tail, at);
    }
    buf_add(&s->tail, &header, sizeof(header));
    buf_add_slice(&s->tail, text);
}

size_t reader_member(struct log_reader *r, uint64_t id)
{
    size_t i = 0;
    while (i < r->id_count && r->ids[i] != id) {
        i++;
    }
    if (id == 0 || i == LOG_MEMBERS_MAX) {
        r->overflowed |= id != 0;
        return LOG_NOBODY;
    }
    r->ids[i] = id;
    r->id_count = MAX(r->id_count, i + 1);
    return i;
}

static int by_time(const void *left, const void *right, void *unused)
{
    const int64_t *a = left;
    const int64_t *b = right;
    (void)unused;
    return (*a > *b) - (*a < *b);
}

/* Drops the older half of the events, so that all logs are complete from the same time on. */
static void drop_old_events(struct log_reader *r)
{
    int64_t *times = mem_zalloc(r->mem, r->events.count, sizeof(times[0]));
    size_t kept = 0;
    for (size_t i = 0; i < r->events.count; i++) {
        times[i] = r->events.items[i].ns;
    }
    sort_stable(times, r->events.count, sizeof(times[0]), by_time, NULL, r->mem);
    r->cut_ns = MAX(r->cut_ns, times[r->events.count / 2] + 1);
    mem_free(r->mem, times);
    for (size_t i = 0; i < r->events.count; i++) {
        if (r->events.items[i].ns >= r->cut_ns) {
            r->events.items[kept++] = r->events.items[i];
        }
    }
    r->events.count = kept;
}

struct log_event *reader_add(struct log_reader *r, const struct log_source *s, enum event_kind kind,
                             size_t peer)
{
    if (r->events.count == EVENTS_MAX) {
        drop_old_events(r);
    }
    struct log_event *e = ARRAY_PUSH(r->mem, r->events);
    *e = (struct log_event){.ns = s->last_ns,
                            .until_ns = s->last_ns,
                            .kind = (uint8_t)kind,
                            .source = (uint8_t)(s - r->sources),
                            .peer = (uint8_t)peer};
    return e;
}

/* Returns NULL if there are too many. */
static struct log_source *add_source(struct log_reader *r, const char *label)
{
    if (r->source_count == LOG_SOURCES_MAX) {
        r->overflowed = true;
        return NULL;
    }
    struct log_source *s = &r->sources[r->source_count++];
    *s = (struct log_source){.path = r->file.path,
                             .label = label,
                             .directory = r->file.directory,
                             .tail.mem = r->mem,
                             .file = r->file.number,
                             .previous = NO_SOURCE,
                             .is_current = true};
    return s;
}

/* A line without a label continues the line before it. Returns NULL if there are too many. */
static struct log_source *labelled_source(struct log_reader *r, struct slice label)
{
    if (label.len == 0 && r->file.source != NO_SOURCE) {
        return &r->sources[r->file.source];
    }
    for (size_t i = r->source_count; i-- > 0 && r->sources[i].file == r->file.number;) {
        struct log_source *s = &r->sources[i];
        if (*s->label == '\0' && s->clock == LOG_CLOCK_NONE) { /* a heading, or a prompt */
            s->label = label.len > 0 ? mem_strdup(r->mem, (const char *)label.ptr, label.len) : "";
        }
        if (s->is_current && slice_eq_str(label, s->label)) {
            return s;
        }
    }
    bool needs_copy = label.len > 0 && r->source_count < LOG_SOURCES_MAX;
    return add_source(r, needs_copy ? mem_strdup(r->mem, (const char *)label.ptr, label.len) : "");
}

/* Returns the source that gets the lines of `old` from now on, or `old` if there are too many. */
static struct log_source *succeed(struct log_reader *r, struct log_source *old, uint64_t id)
{
    struct log_source *s = NULL;
    for (size_t i = 0; i < r->source_count && id != 0; i++) {
        struct log_source *other = &r->sources[i];
        if (other->file == old->file && other->id == id && strcmp(other->label, old->label) == 0) {
            s = other;
        }
    }
    s = s != NULL ? s : add_source(r, old->label);
    if (s == NULL) {
        return old;
    }
    old->is_current = false;
    s->is_current = true;
    s->id = id;
    s->clock = old->clock;
    s->zone_ns = old->zone_ns;
    s->year_ns = old->year_ns;
    return s;
}

/* A member was replaced, or the logs of several stand in one file. etcd logs its ID some lines
 * after its start, which then belongs to the new source. */
static struct log_source *change_author(struct log_reader *r, struct log_source *old, uint64_t id)
{
    struct log_source *s = succeed(r, old, id);
    if (s == old || !source_is_unidentified(old)) {
        return s;
    }
    if (old->name != NULL && s->name == NULL) {
        s->name = mem_strdup(r->mem, old->name, strlen(old->name));
    }
    s->phase = old->phase;
    s->start_stage = old->start_stage;
    s->starts++;
    old->start_stage = 0;
    for (size_t i = r->events.count; i-- > 0;) {
        struct log_event *e = &r->events.items[i];
        if (&r->sources[e->source] == old && e->kind == EVENT_START) {
            e->source = (uint8_t)(s - r->sources);
            s->first_ns = s->first_ns != LOG_NO_TIME ? s->first_ns : e->ns;
            old->last_ns = old->alive_ns = e->until_ns != LOG_NO_TIME ? e->until_ns : e->ns;
            break;
        }
    }
    return s;
}

/* Moves all earlier times of a source, because a line has shown their year or their zone. */
static void move_times(struct log_reader *r, struct log_source *s, int64_t by_ns)
{
    struct tail_line line;
    s->first_ns += by_ns;
    s->last_ns += by_ns;
    s->burst_ns += by_ns;
    s->before_burst_ns += s->before_burst_ns != LOG_NO_TIME ? by_ns : 0;
    s->alive_ns += s->alive_ns != LOG_NO_TIME ? by_ns : 0;
    for (size_t i = 0; i < r->events.count; i++) {
        struct log_event *e = &r->events.items[i];
        if (&r->sources[e->source] == s && e->ns != LOG_NO_TIME) {
            e->ns += by_ns;
            e->until_ns += e->until_ns != LOG_NO_TIME ? by_ns : 0;
        }
    }
    for (size_t at = 0, next = 0; log_tail_next(s, &next, &line); at = next) {
        const struct tail_header header = {
            line.number, line.time_ns != LOG_NO_TIME ? line.time_ns + by_ns : 0, line.text.len};
        memcpy(s->tail.ptr + at, &header, sizeof(header));
    }
}

static int64_t in_zone_steps(int64_t ns)
{
    return (ns + (ns < 0 ? -ZONE_STEP_NS : ZONE_STEP_NS) / 2) / ZONE_STEP_NS * ZONE_STEP_NS;
}

/* Returns the best time of a line. Lines with a better clock show what the others lack. */
static struct timestamp time_of(struct log_reader *r, struct log_source *s,
                                const struct parsed_line *line)
{
    const struct timestamp *inner = &line->inner;
    const struct timestamp *outer = &line->outer;
    struct timestamp t = outer->clock > inner->clock ? *outer : *inner;
    if (inner->clock == LOG_CLOCK_EXACT) {
        s->zone_ns = outer->clock == LOG_CLOCK_LOCAL ? in_zone_steps(inner->ns - outer->ns)
                                                     : -inner->zone_ns;
    }
    t.ns += t.clock == LOG_CLOCK_LOCAL ? s->zone_ns : 0;
    if (outer->clock == LOG_CLOCK_YEARLESS && t.clock > LOG_CLOCK_YEARLESS) {
        s->year_ns = in_zone_steps(t.ns - outer->ns);
    }
    t.ns += t.clock == LOG_CLOCK_YEARLESS ? s->year_ns : 0;
    if (t.clock > s->clock && s->first_ns != LOG_NO_TIME) {
        move_times(r, s, s->clock == LOG_CLOCK_YEARLESS ? s->year_ns : s->zone_ns);
    }
    s->clock = MAX(s->clock, t.clock);
    return t;
}

/* Returns the source of the line, and advances its time. */
static struct log_source *place_line(struct log_reader *r, struct log_source *s,
                                     const struct parsed_line *line)
{
    const struct timestamp t = time_of(r, s, line);
    uint64_t id = message_author(line);
    bool has_time = t.clock != LOG_CLOCK_NONE;
    if (has_time && s->last_ns != LOG_NO_TIME) {
        r->file.forward_steps += t.ns > s->last_ns;
        r->file.backward_steps += t.ns + (t.is_coarse ? SEC_NS : 0) < s->last_ns;
    }
    if (id != 0 && s->id != 0 && id != s->id) {
        s = change_author(r, s, id);
    } else if (has_time && t.ns + DISORDER_NS < s->last_ns &&
               r->source_count < LOG_SOURCES_MAX / 2) {
        size_t previous = (size_t)(s - r->sources);
        s = succeed(r, s, 0);
        s->previous = previous;
    }
    s->id = id != 0 ? id : s->id;
    if (has_time) {
        s->first_ns = s->first_ns != LOG_NO_TIME ? s->first_ns : t.ns;
        s->last_ns = t.ns + DISORDER_NS < s->last_ns ? t.ns : MAX(s->last_ns, t.ns);
    }
    return s;
}

static struct slice without_colours(struct log_reader *r, struct slice text)
{
    if (memchr(text.ptr, '\x1b', text.len) == NULL) {
        return text;
    }
    struct slice plain = text_without_colours(r->mem, text);
    buf_clear(&r->cleaned);
    buf_add_slice(&r->cleaned, plain);
    if (plain.ptr != text.ptr) {
        mem_free(r->mem, (void *)(uintptr_t)plain.ptr);
    }
    return buf_slice(&r->cleaned);
}

static void take_line(struct log_reader *r, struct slice text)
{
    struct parsed_line line;
    r->file.lines++;
    if (text.len == 0) {
        return;
    }
    line_parse(without_colours(r, text), r->now_ns, &r->unquoted, &line);
    struct log_source *s = labelled_source(r, line.label);
    if (s == NULL) {
        return;
    }
    s = place_line(r, s, &line);
    s->lines++;
    r->file.source = (size_t)(s - r->sources);
    if (s->last_ns > s->burst_ns + BURST_NS) {
        s->before_burst_ns = s->alive_ns;
        s->burst_ns = s->last_ns;
    }
    bool is_known = message_take(r, s, &line);
    if (!r->file.is_of_etcd && s->last_ns != LOG_NO_TIME) {
        /* Go clients log in the same form. */
        r->file.is_of_etcd =
            is_known || (line.is_of_etcd && text_find(text, "retry_interceptor") < 0);
    }
    s->alive_ns = line.is_of_system ? s->alive_ns : s->last_ns;
    keep_line(s, r->file.lines, line.body);
    if (r->on_line != NULL) {
        r->on_line(r, s, line.body);
    }
}

void log_begin_file(struct log_reader *r, const char *path, const char *directory)
{
    r->line.mem = r->decoded.mem = r->cleaned.mem = r->unquoted.mem = r->mem;
    r->file = (struct log_file){
        .path = path, .directory = directory, .number = r->file.number + 1, .source = NO_SOURCE};
}

/* PowerShell saves the output of a command as UTF-16. Only ASCII matters in a message. */
static struct slice decode(struct log_reader *r, struct slice bytes)
{
    if (r->file.encoding == LOG_UNDECIDED) {
        r->file.encoding = LOG_UTF8;
        if (skip(&bytes, "\xff\xfe") || (bytes.len > 1 && bytes.ptr[0] != 0 && bytes.ptr[1] == 0)) {
            r->file.encoding = LOG_UTF16_LITTLE;
        } else if (skip(&bytes, "\xfe\xff") ||
                   (bytes.len > 1 && bytes.ptr[0] == 0 && bytes.ptr[1] != 0)) {
            r->file.encoding = LOG_UTF16_BIG;
        } else {
            (void)skip(&bytes, "\xef\xbb\xbf");
        }
    }
    if (r->file.encoding == LOG_UTF8) {
        return bytes;
    }
    size_t low = r->file.encoding == LOG_UTF16_BIG ? 1 : 0;
    buf_clear(&r->decoded);
    for (size_t i = 0; i + 1 < bytes.len; i += 2) {
        buf_add_u8(&r->decoded, bytes.ptr[i + 1 - low] == 0 ? bytes.ptr[i + low] : '?');
    }
    return buf_slice(&r->decoded);
}

/* Returns the position of the first LF or CR, or the length. */
static size_t line_end(struct slice bytes)
{
    size_t len = MIN(bytes.len, LINE_BYTES_MAX);
    const uint8_t *feed = memchr(bytes.ptr, '\n', len);
    len = feed != NULL ? (size_t)(feed - bytes.ptr) : len;
    const uint8_t *back = memchr(bytes.ptr, '\r', len);
    return back != NULL ? (size_t)(back - bytes.ptr) : len;
}

void log_feed(struct log_reader *r, struct slice bytes)
{
    for (bytes = decode(r, bytes); bytes.len > 0;) {
        if (r->file.after_return) {
            r->file.after_return = false;
            (void)skip(&bytes, "\n");
            continue;
        }
        size_t len = line_end(bytes);
        buf_add(&r->line, bytes.ptr, MIN(len, LINE_BYTES_MAX - r->line.len));
        bytes = slice_from(bytes, len);
        r->file.after_return = skip(&bytes, "\r");
        if (r->file.after_return || skip(&bytes, "\n")) {
            take_line(r, buf_slice(&r->line));
            buf_clear(&r->line);
        }
    }
}

int log_end_file(struct log_reader *r, struct buf *why)
{
    if (r->line.len > 0) {
        take_line(r, buf_slice(&r->line));
        buf_clear(&r->line);
    }
    if (r->overflowed && r->file.source == NO_SOURCE) {
        return 0; /* the caller reports that there are too many logs */
    }
    bool is_reversed = r->file.backward_steps > 2 * r->file.forward_steps + 2;
    if (r->file.is_of_etcd && !is_reversed) {
        return 0;
    }
    for (size_t i = 0; i < r->source_count; i++) {
        if (r->sources[i].file == r->file.number) {
            r->sources[i].clock = LOG_CLOCK_NONE;
            r->sources[i].tail.len = is_reversed ? 0 : r->sources[i].tail.len;
        }
    }
    buf_printf(why, "%s: %s", r->file.path,
               is_reversed ? "its newest line comes first; reverse it with `tac`"
                           : "it has no line of etcd with a time; save the log of the etcd server, "
                             "as with `journalctl -u etcd` or `kubectl logs --timestamps`");
    return ERR_FORMAT;
}

unsigned log_likeness(struct mem *mem, struct slice head)
{
    struct log_reader *r = mem_zalloc(mem, 1, sizeof(*r));
    size_t lines = 0;
    size_t alike = 0;
    r->mem = mem;
    log_begin_file(r, "", NULL);
    for (struct slice rest = decode(r, head); rest.len > 0;) {
        struct slice text = text_trim(text_line(&rest));
        struct parsed_line line;
        if (text.len > 0) {
            line_parse(without_colours(r, text), 0, &r->unquoted, &line);
            alike += line.is_of_etcd || line.outer.clock != LOG_CLOCK_NONE;
            lines++;
        }
    }
    buf_fini(&r->decoded);
    mem_free(mem, r);
    return lines > 0 ? (unsigned)((100 * alike + lines - 1) / lines) : 0;
}
