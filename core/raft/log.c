#include "log.h"

#include "base/assert.h"

#define CAP_MIN 16

/* Makes room for one more item at the end of a queue, which is items[head .. head + count). If the
 * free part before `head` is at least half of the array, moves the items to the front; otherwise
 * doubles the array. The average cost per added item is constant. */
static void *make_room(struct mem *mem, void *items, size_t size, size_t *head, size_t count,
                       size_t *cap)
{
    if (*head + count < *cap) {
        return items;
    }
    if (count > 0 && *head > 0 && *head >= count) {
        memmove(items, (uint8_t *)items + *head * size, count * size);
        *head = 0;
        return items;
    }
    if (count == 0 && *cap > 0) {
        *head = 0;
        return items;
    }
    *cap = *cap == 0 ? CAP_MIN : *cap * 2;
    return mem_resize(mem, items, *cap * size);
}

static void marks_push(struct marks *m, struct mem *mem, index_t index, uint64_t value)
{
    ASSERT_IF(m->count > 0, m->items[m->head + m->count - 1].index < index);
    m->items = make_room(mem, m->items, sizeof(*m->items), &m->head, m->count, &m->cap);
    m->items[m->head + m->count] = (struct mark){index, value};
    m->count++;
}

static void marks_cut(struct marks *m, index_t from)
{
    while (m->count > 0 && m->items[m->head + m->count - 1].index >= from) {
        m->count--;
    }
}

static void marks_forget(struct marks *m, index_t through)
{
    while (m->count > 0 && m->items[m->head].index <= through) {
        m->head++;
        m->count--;
    }
}

void entries_init(struct entries *log, struct mem *mem)
{
    *log = (struct entries){.mem = mem};
}

/* Returns the payload's memory without `const`, to free it: the log has allocated it. */
static void *own(const uint8_t *copy)
{
    void *p;
    memcpy(&p, &copy, sizeof(p));
    return p;
}

/* Returns the memory that an entry uses, about: its payload, and its place in the array. */
static uint64_t memory_of(const struct raft_entry *entry)
{
    return entry->payload.len + 2 * sizeof(*entry);
}

/* Frees the payloads of `count` entries in memory, from the one with the number `first` on. */
static void free_payloads(struct entries *log, size_t first, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct raft_entry *entry = &log->entries[log->head + first + i];
        log->bytes -= memory_of(entry);
        mem_free(log->mem, own(entry->payload.ptr));
    }
}

void entries_fini(struct entries *log)
{
    free_payloads(log, 0, log->count);
    mem_free(log->mem, log->entries);
    mem_free(log->mem, log->sizes.items);
    mem_free(log->mem, log->runs.items);
    mem_free(log->mem, log->confs.items);
    *log = (struct entries){.mem = log->mem};
}

/* Returns how many runs begin at or before `index` and have a term <= `term`. `runs` has the first
 * index of each term. Indexes and terms both increase from run to run, so a binary search works. */
static size_t count_runs(const struct entries *log, index_t index, term_t term)
{
    const struct mark *runs = log->runs.items + log->runs.head;
    size_t low = 0;
    size_t high = log->runs.count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (runs[middle].index <= index && runs[middle].value <= term) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

term_t entries_term(const struct entries *log, index_t index)
{
    if (index == log->base) {
        return log->base_term;
    }
    if (!entries_has(log, index)) {
        return 0;
    }
    if (index > log->spilled) {
        return entries_at(log, index)->term;
    }
    return log->runs.items[log->runs.head + count_runs(log, index, UINT64_MAX) - 1].value;
}

void entries_append(struct entries *log, term_t term, enum raft_entry_type type,
                    struct slice payload)
{
    index_t index = entries_last(log) + 1;
    term_t before = entries_term(log, index - 1);
    ASSERT(term > 0);
    ASSERT(before <= term);
    uint8_t *copy = NULL;
    if (payload.len > 0 && payload.ptr != NULL) {
        copy = mem_alloc(log->mem, payload.len);
        memcpy(copy, payload.ptr, payload.len);
    }
    log->entries =
        make_room(log->mem, log->entries, sizeof(*log->entries), &log->head, log->count, &log->cap);
    log->entries[log->head + log->count] = (struct raft_entry){
        .term = term, .index = index, .payload = {copy, payload.len}, .type = type};
    log->bytes += memory_of(&log->entries[log->head + log->count]);
    log->count++;
    if (log->runs.count == 0 || before != term) {
        marks_push(&log->runs, log->mem, index, term);
    }
    if (type == RAFT_ENTRY_CONF) {
        marks_push(&log->confs, log->mem, index, 0);
    }
}

void entries_spill(struct entries *log, index_t to, uint64_t bytes_max)
{
    struct sizes *sizes = &log->sizes;
    while (log->bytes > bytes_max && log->spilled < to) {
        size_t count = (size_t)(log->spilled - log->base);
        sizes->items = make_room(log->mem, sizes->items, sizeof(*sizes->items), &sizes->head, count,
                                 &sizes->cap);
        ASSERT(log->count > 0);
        ASSERT(log->entries[log->head].payload.len <= UINT32_MAX);
        sizes->items[sizes->head + count] = (uint32_t)log->entries[log->head].payload.len;
        free_payloads(log, 0, 1);
        log->spilled++;
        log->head++;
        log->count--;
    }
}

void entries_truncate(struct entries *log, index_t from)
{
    ASSERT(entries_has(log, from));
    ASSERT(from > log->spilled);
    size_t keep = (size_t)(from - log->spilled - 1);
    free_payloads(log, keep, log->count - keep);
    log->count = keep;
    marks_cut(&log->runs, from);
    marks_cut(&log->confs, from);
    ASSERT(entries_last(log) == from - 1);
}

void entries_compact(struct entries *log, index_t to)
{
    ASSERT(entries_has(log, to));
    term_t term = entries_term(log, to);
    if (to > log->spilled) {
        size_t drop = (size_t)(to - log->spilled);
        free_payloads(log, 0, drop);
        log->head += drop;
        log->count -= drop;
        log->spilled = to;
        log->sizes.head = 0;
    } else {
        log->sizes.head += (size_t)(to - log->base);
    }
    log->base = to;
    log->base_term = term;
    marks_forget(&log->runs, to);
    /* `runs` has the first index of each term. If entries after `to` have the term of `to`, their
     * first index is now to + 1. */
    if (entries_last(log) > to &&
        (log->runs.count == 0 || log->runs.items[log->runs.head].index > to + 1)) {
        ASSERT(log->runs.head > 0);
        log->runs.head--;
        log->runs.count++;
        log->runs.items[log->runs.head] = (struct mark){to + 1, term};
    }
    marks_forget(&log->confs, to);
}

void entries_reset(struct entries *log, index_t index, term_t term)
{
    free_payloads(log, 0, log->count);
    log->head = 0;
    log->count = 0;
    log->base = index;
    log->base_term = term;
    log->spilled = index;
    log->sizes.head = 0;
    log->runs.count = 0;
    log->confs.count = 0;
}

index_t entries_find_term(const struct entries *log, index_t index, term_t term)
{
    if (index > entries_last(log)) {
        index = entries_last(log);
    }
    if (index <= log->base || log->runs.count == 0) {
        return log->base;
    }
    size_t count = count_runs(log, index, term);
    if (count == 0) {
        return log->base;
    }
    index_t end = count < log->runs.count ? log->runs.items[log->runs.head + count].index - 1
                                          : entries_last(log);
    return end < index ? end : index;
}

void entries_forget_confs(struct entries *log, index_t applied)
{
    marks_forget(&log->confs, applied);
}

index_t entries_first_conf(const struct entries *log)
{
    return log->confs.count == 0 ? 0 : log->confs.items[log->confs.head].index;
}

index_t entries_last_conf(const struct entries *log)
{
    return log->confs.count == 0 ? 0
                                 : log->confs.items[log->confs.head + log->confs.count - 1].index;
}
