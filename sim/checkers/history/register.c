#include "register.h"

#include "base/array.h"
#include "base/hash.h"
#include "base/map.h"
#include "base/ordered.h"

#define SHOWN_MAX 50 /* bytes of a value in a message */

struct state {
    struct register_value value;
    int64_t version; /* at most one more than the cell's last version */
};

struct cell {
    struct search_model model;
    struct mem *mem;
    ARRAY(struct state) states; /* the first one, and the one after each request */
    int64_t last_version;       /* the highest that a request tells, or NO_VERSION */
    struct map claims;          /* from a version to the answered write that has made it */
};

static uint64_t hash_of(const struct state *state)
{
    return state->value.hash + (uint64_t)state->version;
}

static void add_short(struct buf *out, struct slice text)
{
    buf_add(out, text.ptr, text.len < SHOWN_MAX ? text.len : SHOWN_MAX);
    buf_add_str(out, text.len > SHOWN_MAX ? "..." : "");
}

static bool apply(struct search_model *model, const struct search_op *base, struct buf *why)
{
    struct cell *cell = (struct cell *)model;
    const struct register_op *op = (const struct register_op *)base;
    struct state now = cell->states.items[cell->states.count - 1];
    int64_t version = now.version + (!base->read_only && now.version <= cell->last_version);
    if ((op->function != REGISTER_WRITE && (now.value.hash == op->expected.hash) == op->failed) ||
        (op->version != NO_VERSION && op->version != version)) {
        if (why != NULL) {
            buf_add_str(why, "the register has the value ");
            add_short(why, now.value.text);
        }
        if (why != NULL && cell->last_version != NO_VERSION) {
            buf_printf(why, " and the version %lld", (long long)now.version);
        }
        return false;
    }
    bool useless = version == now.version ? op->value.hash == now.value.hash
                                          : map_get(&cell->claims, (uint64_t)version) != NULL;
    if (base->end == NO_RETURN && useless) {
        return false;
    }
    now = (struct state){base->read_only ? now.value : op->value, version};
    *ARRAY_PUSH(cell->mem, cell->states) = now;
    model->hash = hash_of(&now);
    return true;
}

static void undo(struct search_model *model, const struct search_op *op)
{
    struct cell *cell = (struct cell *)model;
    (void)op;
    cell->states.count--;
    model->hash = hash_of(&cell->states.items[cell->states.count - 1]);
}

static size_t describe(const struct search_op *base, struct buf *out)
{
    static const char *const names[] = {"read", "write", "cas"};
    const struct register_op *op = (const struct register_op *)base;
    if (op->end_line > op->line) {
        buf_printf(out, "lines %zu and %zu", op->line, op->end_line);
    } else {
        buf_printf(out, "line %zu", op->line);
    }
    size_t place_end = out->len;
    buf_add_str(out, ": process ");
    add_short(out, op->process);
    buf_printf(out, " %s ", names[op->function]);
    add_short(out, op->written);
    buf_add_str(out, op->failed ? ", failed" : base->end == NO_RETURN ? ", outcome unknown" : "");
    return place_end;
}

ORDER_BY(compare_keys, struct search_op *, ((const struct register_op *)*it)->key)

static void check_register(struct recorded *r, struct search_op **ops, size_t count,
                           struct register_value initial)
{
    struct cell cell = {.model = {apply, undo, describe, initial.hash, 0},
                        .mem = r->mem,
                        .last_version = NO_VERSION};
    *ARRAY_PUSH(r->mem, cell.states) = (struct state){initial, 0};
    struct map expected; /* the values that a request reads or compares with */
    map_init(&expected, r->mem);
    map_init(&cell.claims, r->mem);
    for (size_t i = 0; i < count; i++) {
        const struct register_op *op = (const struct register_op *)ops[i];
        cell.last_version = op->version > cell.last_version ? op->version : cell.last_version;
        if (op->function != REGISTER_WRITE) {
            (void)map_put(&expected, op->expected.hash, ops[i]);
        }
    }
    for (size_t i = 0; i < count; i++) {
        const struct register_op *op = (const struct register_op *)ops[i];
        ops[i]->read_only = op->function == REGISTER_READ || op->failed;
        ops[i]->overwrites = op->function == REGISTER_WRITE && cell.last_version == NO_VERSION;
        /* No request can tell the other values apart. */
        uint64_t value =
            map_get(&expected, op->value.hash) != NULL ? hash64_mix(1, op->value.hash) : 0;
        ops[i]->effect = hash64_mix(hash64_mix(op->function, op->expected.hash), value);
        ops[i]->rank = ops[i]->end;
        if (!ops[i]->read_only && op->version != NO_VERSION) {
            (void)map_put(&cell.claims, (uint64_t)op->version, ops[i]);
        }
    }
    map_fini(&expected);
    search_order(r, &cell.model, ops, count);
    map_fini(&cell.claims);
    mem_free(r->mem, cell.states.items);
}

void registers_check(struct recorded *r, struct search_op **ops, size_t count,
                     struct register_value initial)
{
    const char *undecided = NULL;
    sort_stable(ops, count, sizeof(void *), compare_keys, NULL, r->mem);
    r->result = RECORDED_LINEARIZABLE;
    buf_clear(&r->reason);
    for (size_t first = 0, end = 0; first < count && r->result != RECORDED_VIOLATED; first = end) {
        while (end < count && compare_keys(&ops[first], &ops[end], NULL) == 0) {
            end++;
        }
        check_register(r, ops + first, end - first, initial);
        if (r->result == RECORDED_UNDECIDED) {
            undecided = mem_strdup(r->mem, buf_cstr(&r->reason), r->reason.len);
        }
    }
    if (r->result == RECORDED_LINEARIZABLE && undecided != NULL) {
        r->result = RECORDED_UNDECIDED;
        buf_add_str(&r->reason, undecided);
    }
}
