/* Chooses the lines of a log that can be symptoms. A healthy member also logs an election and
 * refused connections while it starts, and closed ones while it stops. So the lines of a start
 * count only if it never succeeds, and those about peers only if no peer connects after them. */
#include <ctype.h>
#include <time.h>

#include "base/duration.h"
#include "base/hash.h"
#include "base/list.h"
#include "base/text.h"
#include "log_files.h"
#include "symptoms.h"

#define HELD_BYTES   ((size_t)256 << 10)
#define CHOSEN_BYTES ((size_t)8 << 20)
#define SEEN_BITS    ((size_t)1 << 27)
/* etcd's probers repeat their last error for so long after a peer has connected. */
#define PROBER_NS (35 * SEC_NS)

struct held_lines {
    uint64_t starts;
    int64_t connected_ns; /* when a peer last became active */
    struct buf of_start;
    struct buf of_peers;
};

struct choosing {
    struct log_reader reader;
    struct held_lines held[LOG_SOURCES_MAX];
    struct buf *chosen;
    uint8_t *seen; /* a bit for the hash of each chosen line */
};

/* Lines that differ only in times, IDs and other numbers have the same hash. */
static uint64_t hash_of_words(struct slice line)
{
    uint64_t hash = 0;
    uint64_t word = 0;
    bool has_digit = false;
    for (size_t i = 0; i <= line.len; i++) {
        if (i < line.len && isalnum(line.ptr[i])) {
            word = word * 131 + line.ptr[i];
            has_digit |= isdigit(line.ptr[i]) != 0;
        } else if (word != 0) {
            hash = has_digit ? hash : hash64_mix(hash, word);
            word = 0;
            has_digit = false;
        }
    }
    return hash;
}

static void choose(struct choosing *c, struct slice lines)
{
    while (lines.len > 0) {
        struct slice line = text_line(&lines);
        size_t bit = (size_t)(hash_of_words(line) >> 16) % SEEN_BITS;
        if ((c->seen[bit / 8] >> bit % 8 & 1) != 0) {
            continue;
        }
        c->seen[bit / 8] |= (uint8_t)(1U << bit % 8);
        if (c->chosen->len > CHOSEN_BYTES) {
            buf_consume(c->chosen, CHOSEN_BYTES / 2);
        }
        buf_add_slice(c->chosen, line);
        buf_add_u8(c->chosen, '\n');
    }
}

static void hold(struct choosing *c, struct buf *held, struct slice line)
{
    held->mem = c->reader.mem;
    if (held->len > HELD_BYTES) { /* no healthy start takes so long */
        choose(c, buf_slice(held));
        buf_clear(held);
    }
    buf_add_slice(held, line);
    buf_add_u8(held, '\n');
}

static void release(struct choosing *c, struct held_lines *held)
{
    choose(c, buf_slice(&held->of_start));
    choose(c, buf_slice(&held->of_peers));
    buf_clear(&held->of_start);
    buf_clear(&held->of_peers);
}

static void on_line(struct log_reader *reader, const struct log_source *s, struct slice line)
{
    struct choosing *c = container_of(reader, struct choosing, reader);
    struct held_lines *held = &c->held[s - reader->sources];
    if (s->starts != held->starts) {
        release(c, held);
        held->starts = s->starts;
    }
    if (text_find(line, "became active") >= 0) {
        held->connected_ns = s->last_ns;
    }
    if (s->phase == LOG_STARTING) {
        hold(c, &held->of_start, line);
        return;
    }
    if (s->phase == LOG_STOPPING && text_find(line, "panic") < 0) {
        return;
    }
    if (s->phase == LOG_RUNNING) {
        buf_clear(&held->of_start);
    }
    if (s->phase == LOG_FAILED || s->starts == 0 || s->has_lost_peer ||
        (text_find(line, "peer") < 0 && text_find(line, "version") < 0)) {
        choose(c, line);
    } else if (text_find(line, "became active") >= 0) {
        buf_clear(&held->of_peers);
    } else if (s->last_ns > held->connected_ns + PROBER_NS ||
               (text_find(line, "prober") < 0 && text_find(line, "health check") < 0)) {
        hold(c, &held->of_peers, line);
    }
}

int symptoms_read_log(const char *path, struct buf *lines, bool *is_log)
{
    struct choosing *c = mem_zalloc(lines->mem, 1, sizeof(*c));
    struct buf why = {.mem = lines->mem};
    struct log_input in;
    c->reader.mem = lines->mem;
    c->reader.now_ns = time(NULL) * SEC_NS;
    c->reader.on_line = on_line;
    c->chosen = lines;
    c->seen = mem_zalloc(lines->mem, SEEN_BITS / 8, 1);
    int err = log_input_open(&in, path, lines->mem);
    if (err != 0) {
        return err;
    }
    log_begin_file(&c->reader, path, NULL);
    err = log_input_feed(&in, &c->reader);
    log_input_close(&in);
    *is_log = log_end_file(&c->reader, &why) == 0;
    for (size_t i = 0; i < c->reader.source_count; i++) {
        release(c, &c->held[i]);
    }
    return err;
}
