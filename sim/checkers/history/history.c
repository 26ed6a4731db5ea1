#include "history.h"

#include "base/array.h"
#include "base/assert.h"
#include "base/bisect.h"
#include "base/sort.h"
#include "base/text.h"
#include "history/call_time.h"

struct history *history_new(struct mem *mem)
{
    struct history *h = mem_zalloc(mem, 1, sizeof(*h));
    h->mem = mem;
    return h;
}

struct history *history_borrowing(struct mem *mem)
{
    struct history *h = history_new(mem);
    h->borrows = true;
    return h;
}

static void *own(struct history *h, void *copy)
{
    return *ARRAY_PUSH(h->mem, h->copies) = copy;
}

static struct slice keep(struct history *h, struct slice s)
{
    if (s.len == 0) {
        return (struct slice){NULL, 0};
    }
    return h->borrows ? s : slice_of(own(h, text_copy_slice(h->mem, s)), s.len);
}

void history_free(struct history *h)
{
    if (h == NULL) {
        return;
    }
    for (size_t i = 0; i < h->copies.count; i++) {
        mem_free(h->mem, h->copies.items[i]);
    }
    mem_free(h->mem, h->copies.items);
    mem_free(h->mem, h->ops);
    mem_free(h->mem, h->starts);
    mem_free(h->mem, h);
}

size_t history_add(struct history *h, const struct history_op *op)
{
    ASSERT(h->count < UINT32_MAX); /* the checks store the numbers of requests in 32 bits */
    ARRAY_ROOM(h->mem, h->ops, h->count, h->cap);
    struct history_op *copy = &h->ops[h->count];
    *copy = *op;
    copy->client = h->borrows ? op->client : own(h, text_copy(h->mem, op->client));
    copy->key = keep(h, op->key);
    copy->end = keep(h, op->end);
    copy->value = keep(h, op->value);
    copy->expected = keep(h, op->expected);
    copy->kvs = NULL;
    if (op->kind == HISTORY_RANGE && op->outcome == HISTORY_OK && op->count > 0) {
        struct history_kv *kvs = own(h, mem_zalloc(h->mem, op->count, sizeof(*kvs)));
        for (size_t k = 0; k < op->count; k++) {
            kvs[k] = op->kvs[k];
            kvs[k].key = keep(h, op->kvs[k].key);
            kvs[k].value = keep(h, op->kvs[k].value);
        }
        copy->kvs = kvs;
    }
    if (op->outcome != HISTORY_OK) {
        copy->revision = 0;
        copy->member = 0;
        copy->count = 0;
    }
    return h->count++;
}

size_t history_count(const struct history *h)
{
    return h->count;
}

const struct history_op *history_at(const struct history *h, size_t number)
{
    ASSERT(number < h->count);
    return &h->ops[number];
}

const struct history_start *history_next_start(const struct history *h,
                                               const struct history_start *previous)
{
    size_t next = previous != NULL ? (size_t)(previous - h->starts) + 1 : 0;
    return next < h->start_count ? &h->starts[next] : NULL;
}

static bool is_open_end(struct slice end)
{
    return end.len == 1 && end.ptr[0] == 0;
}

void history_started(struct history *h, uint64_t member, int64_t time_ns)
{
    ARRAY_ROOM(h->mem, h->starts, h->start_count, h->start_cap);
    h->starts[h->start_count++] = (struct history_start){member, time_ns};
}

void history_shift(struct history *h, int64_t by_ns)
{
    for (size_t i = 0; i < h->count; i++) {
        h->ops[i].call_ns += by_ns;
        h->ops[i].return_ns += h->ops[i].outcome == HISTORY_OK ? by_ns : 0;
    }
    for (size_t i = 0; i < h->start_count; i++) {
        h->starts[i].time_ns += by_ns;
    }
}

static void write_slice(struct buf *out, struct slice s)
{
    buf_printf(out, "%.*s", (int)(s.len < 64 ? s.len : 64), (const char *)s.ptr);
}

void history_write_request(struct buf *out, const struct history_op *op)
{
    static const char *const kinds[] = {"put", "del", "get"};
    buf_printf(out, "%s ", kinds[op->kind]);
    write_slice(out, op->key);
    if (op->end.len > 0) {
        buf_add_str(out, is_open_end(op->end) ? " and all keys after it" : " to ");
        write_slice(out, is_open_end(op->end) ? (struct slice){NULL, 0} : op->end);
    }
    if (op->kind == HISTORY_PUT) {
        buf_add_str(out, " ");
        write_slice(out, op->value);
    }
    if (op->serializable) {
        buf_add_str(out, " (serializable)");
    }
    if (op->swap) {
        buf_add_str(out, " (if it ");
        buf_add_str(out, op->expected.len > 0 ? "is " : "does not exist");
        write_slice(out, op->expected);
        buf_add_str(out, ")");
    }
}

void history_write_answer(struct buf *out, const struct history_op *op)
{
    if (op->outcome != HISTORY_OK) {
        return;
    }
    if (op->revision != 0) {
        buf_printf(out, "  revision %lld", (long long)op->revision);
    }
    if (op->kind == HISTORY_DELETE && op->count != HISTORY_ANY_COUNT) {
        buf_printf(out, "  %zu deleted", op->count);
    }
    if (op->kind == HISTORY_RANGE && op->count == 0) {
        buf_add_str(out, "  -> no key");
    } else if (op->kind == HISTORY_RANGE) {
        buf_printf(out, "  -> %zu", op->count);
        for (size_t i = 0; i < op->count && i < 3; i++) {
            buf_add_str(out, i == 0 ? " (" : ", ");
            write_slice(out, op->kvs[i].key);
            buf_add_str(out, "=");
            write_slice(out, op->kvs[i].value);
            if (op->kvs[i].mod_revision != 0) {
                buf_printf(out, " of %lld", (long long)op->kvs[i].mod_revision);
            }
        }
        buf_add_str(out, op->count > 3 ? ", …)" : ")");
    }
}

void history_write_op(struct buf *out, const struct history_op *op)
{
    buf_printf(out, "\n  %s  ", op->client);
    history_write_request(out, op);
    buf_add_str(out, "  called ");
    call_time_write(out, op->call_ns);
    if (op->outcome != HISTORY_OK) {
        buf_add_str(out, op->outcome == HISTORY_UNKNOWN ? "  unknown" : "  refused");
        return;
    }
    buf_add_str(out, "  ok ");
    call_time_write(out, op->return_ns);
    history_write_answer(out, op);
}

static int compare_keys(const void *a, const void *b, void *ctx)
{
    (void)ctx;
    return slice_cmp(*(const struct slice *)a, *(const struct slice *)b);
}

void collect_keys(struct history_checker *j)
{
    size_t most = 0;
    for (size_t i = 0; i < j->h->count; i++) {
        most += 1 + (j->h->ops[i].kvs == NULL ? 0 : j->h->ops[i].count);
    }
    j->keys = mem_alloc(j->mem, (most + 1) * sizeof(*j->keys));
    size_t count = 0;
    for (size_t i = 0; i < j->h->count; i++) {
        const struct history_op *op = &j->h->ops[i];
        j->keys[count++] = op->key;
        for (size_t k = 0; op->kvs != NULL && k < op->count; k++) {
            j->keys[count++] = op->kvs[k].key;
        }
    }
    sort_stable(j->keys, count, sizeof(*j->keys), compare_keys, NULL, j->mem);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || !slice_eq(j->keys[i], j->keys[j->key_count - 1])) {
            j->keys[j->key_count++] = j->keys[i];
        }
    }
    j->keys = mem_resize(j->mem, j->keys, (j->key_count + 1) * sizeof(*j->keys));
}

size_t key_place(const struct history_checker *j, struct slice key)
{
    size_t at;
    BISECT(at, j->key_count, slice_cmp(j->keys[at], key) < 0);
    return at;
}

void key_range(const struct history_checker *j, const struct history_op *op, size_t *first,
               size_t *last)
{
    *first = key_place(j, op->key);
    if (op->end.len == 0) {
        /* a single key: the range ends before the next index, because `keys` contains the key of
         * every request */
        *last = *first + 1;
    } else {
        *last = is_open_end(op->end) ? j->key_count : key_place(j, op->end);
    }
    *last = *last < *first ? *first : *last;
}

bool op_covers(const struct history_op *op, struct slice key)
{
    if (op->kind == HISTORY_PUT || op->end.len == 0) {
        return slice_eq(op->key, key);
    }
    return slice_cmp(key, op->key) >= 0 && (is_open_end(op->end) || slice_cmp(key, op->end) < 0);
}
