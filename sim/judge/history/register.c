#include "register.h"

#include "base/array.h"
#include "base/hash.h"
#include "base/sort.h"

#define SHOWN_MAX 50 /* bytes of a value in a message */

struct cell {
    struct search_model model;
    struct mem *mem;
    ARRAY(struct register_value) values; /* the first value, and the one after each request */
};

static void add_short(struct buf *out, struct slice text)
{
    buf_add(out, text.ptr, text.len < SHOWN_MAX ? text.len : SHOWN_MAX);
    buf_add_str(out, text.len > SHOWN_MAX ? "..." : "");
}

static bool apply(struct search_model *model, const struct search_op *base, struct buf *why)
{
    struct cell *cell = (struct cell *)model;
    const struct register_op *op = (const struct register_op *)base;
    struct register_value now = cell->values.items[cell->values.count - 1];
    if (op->function != REGISTER_WRITE && (now.hash == op->expected.hash) == op->failed) {
        if (why != NULL) {
            buf_add_str(why, "the register has the value ");
            add_short(why, now.text);
        }
        return false;
    }
    if (base->end == NO_RETURN && op->value.hash == now.hash) {
        return false;
    }
    now = base->read_only ? now : op->value;
    *ARRAY_PUSH(cell->mem, cell->values) = now;
    model->hash = now.hash;
    return true;
}

static void undo(struct search_model *model, const struct search_op *op)
{
    struct cell *cell = (struct cell *)model;
    (void)op;
    cell->values.count--;
    model->hash = cell->values.items[cell->values.count - 1].hash;
}

static void describe(const struct search_op *base, struct buf *out)
{
    static const char *const names[] = {"read", "write", "cas"};
    const struct register_op *op = (const struct register_op *)base;
    if (op->end_line > op->line) {
        buf_printf(out, "lines %zu and %zu: process ", op->line, op->end_line);
    } else {
        buf_printf(out, "line %zu: process ", op->line);
    }
    add_short(out, op->process);
    buf_printf(out, " %s ", names[op->function]);
    add_short(out, op->written);
    buf_add_str(out, op->failed ? ", failed" : base->end == NO_RETURN ? ", outcome unknown" : "");
}

static int compare_keys(const void *a, const void *b, void *ctx)
{
    const struct register_op *x = (const struct register_op *)*(struct search_op *const *)a;
    const struct register_op *y = (const struct register_op *)*(struct search_op *const *)b;
    (void)ctx;
    return (x->key > y->key) - (x->key < y->key);
}

void registers_judge(struct recorded *r, struct search_op **ops, size_t count,
                     struct register_value initial)
{
    struct cell cell = {.model = {apply, undo, describe, initial.hash, 0}, .mem = r->mem};
    const char *undecided = NULL;
    *ARRAY_PUSH(r->mem, cell.values) = initial;
    for (size_t i = 0; i < count; i++) {
        const struct register_op *op = (const struct register_op *)ops[i];
        ops[i]->read_only = op->function == REGISTER_READ || op->failed;
        ops[i]->overwrites = op->function == REGISTER_WRITE;
        ops[i]->effect = hash64_mix(hash64_mix(op->function, op->expected.hash), op->value.hash);
        ops[i]->rank = ops[i]->end;
    }
    sort_stable(ops, count, sizeof(void *), compare_keys, NULL, r->mem);
    r->result = RECORDED_LINEARIZABLE;
    buf_clear(&r->reason);
    for (size_t first = 0, end = 0; first < count && r->result != RECORDED_VIOLATED; first = end) {
        while (end < count && compare_keys(&ops[first], &ops[end], NULL) == 0) {
            end++;
        }
        search_order(r, &cell.model, ops + first, end - first);
        if (r->result == RECORDED_UNDECIDED) {
            undecided = mem_strdup(r->mem, buf_cstr(&r->reason), r->reason.len);
        }
    }
    if (r->result == RECORDED_LINEARIZABLE && undecided != NULL) {
        r->result = RECORDED_UNDECIDED;
        buf_add_str(&r->reason, undecided);
    }
}
