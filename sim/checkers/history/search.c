#include "search.h"

#include "base/array.h"
#include "base/fmt.h"
#include "base/hash.h"
#include "base/map.h"
#include "base/ordered.h"
#include "base/text.h"

/* What a new state counts, so that the limit of steps also limits memory. */
#define STATE_STEPS 16

/* A request in one of two lists, which are sorted by calls: the answered and the unknown ones. */
struct entry {
    const struct search_op *op;
    struct entry *prev;
    struct entry *next;
    /* The next unknown request with the same effect. It is in the list only while this is taken. */
    struct entry *twin;
    uint64_t hash;
    bool taken;
};

/* A set of unknown requests that have taken effect. Sets share their tails. */
struct used {
    const struct entry *entry;
    const struct used *rest;
};

struct visit {
    const struct used *used;
    struct visit *earlier; /* visit of the same state with the same answered requests */
};

struct frame {
    struct entry *taken; /* the request that has led here; NULL in the first frame */
    const struct used *used;
    struct entry *tried; /* the last request that was tried from here; NULL: none */
    int64_t horizon;     /* the earliest return of the requests that are left */
    bool in_unknown;
    bool exhausted;
};

struct search {
    struct recorded *r;
    struct search_model *model;
    struct mem *mem;
    bool repeats;          /* true: unknown requests may take effect many times */
    struct entry answered; /* the heads of the lists */
    struct entry unknown;
    uint64_t hash; /* of the answered requests that were taken */
    size_t taken;  /* and their number */
    struct map visits;
    ARRAY(struct frame) path;
    int64_t best_horizon; /* of the dead end that r->reason describes */
    size_t best_taken;
};

static bool is_unknown(const struct entry *e)
{
    return e != NULL && e->op->end == NO_RETURN;
}

/* Links a request to the neighbours that it names, or these to each other. */
static void set_listed(struct entry *e, bool listed)
{
    e->prev->next = listed ? e : e->next;
    if (e->next != NULL) {
        e->next->prev = listed ? e : e->prev;
    }
}

static void list_twin(struct search *s, struct entry *e)
{
    struct entry *prev = e->prev;
    for (; prev->next != NULL && prev->next < e->twin; prev = prev->next) {
        s->model->steps++; /* the array of entries is sorted by calls */
    }
    e->twin->prev = prev;
    e->twin->next = prev->next;
    set_listed(e->twin, true);
}

static void set_taken(struct search *s, struct entry *e, bool taken)
{
    if (!is_unknown(e)) {
        s->hash ^= e->hash;
        s->taken = taken ? s->taken + 1 : s->taken - 1;
    } else if (s->repeats) {
        return;
    }
    e->taken = taken;
    if (!taken && e->twin != NULL) {
        set_listed(e->twin, false);
    }
    set_listed(e, !taken);
    if (taken && e->twin != NULL) {
        list_twin(s, e);
    }
}

/* Notes the present state. Returns false if it was reached before with no other unknown requests.
 */
static bool visit(struct search *s, const struct frame *f)
{
    uint64_t key = hash64_mix(hash64_mix(s->hash, is_unknown(f->taken)), s->model->hash);
    for (const struct visit *v = map_get(&s->visits, key); v != NULL; v = v->earlier) {
        const struct used *u = v->used;
        for (s->model->steps++; u != NULL && u->entry->taken; u = u->rest) {
            s->model->steps++;
        }
        if (u == NULL) {
            return false;
        }
    }
    struct visit *v = mem_alloc(s->mem, sizeof(*v));
    v->used = f->used;
    v->earlier = map_put(&s->visits, key, v);
    s->model->steps += STATE_STEPS;
    return true;
}

/* Adds a frame after the model has carried out the request. */
static void enter(struct search *s, struct entry *taken, const struct used *used)
{
    struct frame *f = ARRAY_PUSH(s->mem, s->path);
    *f = (struct frame){.taken = taken, .used = used, .horizon = NO_RETURN};
    if (taken != NULL) {
        set_taken(s, taken, true);
    }
    if (is_unknown(taken) && !s->repeats) {
        struct used *more = mem_alloc(s->mem, sizeof(*more));
        *more = (struct used){taken, used};
        f->used = more;
    }
    for (struct entry *e = s->answered.next; e != NULL && e->op->call <= f->horizon; e = e->next) {
        f->horizon = e->op->end < f->horizon ? e->op->end : f->horizon;
        s->model->steps++;
    }
    f->exhausted = !visit(s, f);
}

static void leave(struct search *s)
{
    struct entry *taken = s->path.items[--s->path.count].taken;
    if (taken != NULL) {
        set_taken(s, taken, false);
        s->model->undo(s->model, taken->op);
    }
}

ORDER_BY(compare_ranks, struct search_op *, (*it)->rank)

/* Appends the words for a request, and adds it to the named ones. */
static struct recorded_call *name(const struct search *s, const struct search_op *op,
                                  struct buf *out)
{
    struct recorded_call *call = &s->r->named.items[s->r->named.count++];
    size_t start = out->len;
    size_t place_len = s->model->describe(op, out) - start;
    *call = (struct recorded_call){.call = op->call, .end = op->end};
    fmt(call->text, sizeof(call->text), "%s", buf_cstr(out) + start);
    call->place_len = place_len < sizeof(call->text) ? place_len : 0;
    return call;
}

static void tell_last_writes(const struct search *s, struct buf *out)
{
    size_t named = 0;
    for (size_t i = s->path.count; i-- > 1 && named < RECORDED_NAMED_MAX; s->model->steps++) {
        const struct search_op *op = s->path.items[i].taken->op;
        if (!op->read_only) {
            buf_add_str(out, named++ == 0 ? "\nthe last writes of that order, newest first:\n  "
                                          : "\n  ");
            (void)name(s, op, out);
        }
    }
}

/* Describes a dead end in r->reason, if no earlier one has come as far. */
static void explain(struct search *s, const struct frame *f)
{
    ARRAY(const struct search_op *) open = {NULL, 0, 0};
    struct buf *out = &s->r->reason;
    if (f->horizon < s->best_horizon ||
        (f->horizon == s->best_horizon && s->taken <= s->best_taken)) {
        return;
    }
    s->best_horizon = f->horizon;
    s->best_taken = s->taken;
    for (struct entry *e = s->answered.next; e != NULL && e->op->call <= f->horizon; e = e->next) {
        if (s->model->apply(s->model, e->op, NULL)) {
            s->model->undo(s->model, e->op);
        } else {
            *ARRAY_PUSH(s->mem, open) = e->op;
        }
    }
    sort_stable(open.items, open.count, sizeof(void *), compare_ranks, NULL, s->mem);
    buf_clear(out);
    s->r->named.count = 0;
    buf_printf(out,
               "the best order explains %zu response%s; none of these can come next:", s->taken,
               text_plural(s->taken));
    for (size_t i = 0; i < open.count && i < RECORDED_NAMED_MAX; i++) {
        buf_add_str(out, "\n  ");
        struct recorded_call *call = name(s, open.items[i], out);
        buf_add_str(out, "\n    ");
        size_t start = out->len;
        (void)s->model->apply(s->model, open.items[i], out);
        fmt(call->why, sizeof(call->why), "%s", buf_cstr(out) + start);
        call->wrong = true;
    }
    tell_last_writes(s, out);
    mem_free(s->mem, open.items);
}

/* Carries out the first request after `from` in its list that can come next; NULL if none can. */
static struct entry *apply_next(struct search *s, const struct frame *f, struct entry *from,
                                bool read_only)
{
    for (struct entry *e = from->next; e != NULL && e->op->call <= f->horizon; e = e->next) {
        /* An unknown request that is overwritten at once need not have taken effect. */
        bool useless = e->op->overwrites && is_unknown(f->taken);
        s->model->steps++;
        if (e->op->read_only == read_only && !useless && s->model->apply(s->model, e->op, NULL)) {
            return e;
        }
    }
    return NULL;
}

/* Carries out the next request that was not tried from this frame; NULL if none is left. */
static struct entry *advance(struct search *s, struct frame *f)
{
    if (f->tried == NULL) {
        /* If there is any order from here, there is one that begins with a read that fits. */
        struct entry *read = apply_next(s, f, &s->answered, true);
        if (read != NULL) {
            f->exhausted = true;
            return read;
        }
        f->tried = &s->answered;
    }
    f->tried = apply_next(s, f, f->tried, false);
    if (f->tried == NULL && !f->in_unknown) {
        explain(s, f);
        f->in_unknown = true;
        f->tried = apply_next(s, f, &s->unknown, false);
    }
    return f->tried;
}

static void make_lists(struct search *s, struct search_op **ops, size_t count)
{
    struct entry *entries = mem_zalloc(s->mem, count, sizeof(*entries));
    struct entry *last[2] = {&s->answered, &s->unknown};
    struct map twins;
    map_init(&twins, s->mem);
    for (size_t i = 0; i < count; i++) {
        struct entry *e = &entries[i];
        e->op = ops[i];
        e->hash = hash64_mix(1, i + 2);
        struct entry *earlier = is_unknown(e) ? map_put(&twins, e->op->effect, e) : NULL;
        if (earlier != NULL) {
            earlier->twin = e;
        } else {
            e->prev = last[is_unknown(e)];
            e->prev->next = e;
            last[is_unknown(e)] = e;
        }
    }
}

static enum recorded_result run(struct search s, struct search_op **ops, size_t count)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX / 2, -1);
    s.mem = mem_pool_mem(pool);
    s.model->steps = 0;
    s.best_horizon = INT64_MIN;
    map_init(&s.visits, s.mem);
    make_lists(&s, ops, count);
    enter(&s, NULL, NULL);
    while (s.path.count > 0 && s.answered.next != NULL && s.model->steps < s.r->steps_max) {
        struct frame *f = &s.path.items[s.path.count - 1];
        struct entry *next = f->exhausted ? NULL : advance(&s, f);
        if (next != NULL) {
            enter(&s, next, f->used);
        } else {
            leave(&s);
        }
    }
    enum recorded_result result = s.answered.next == NULL ? RECORDED_LINEARIZABLE
                                  : s.path.count == 0     ? RECORDED_VIOLATED
                                                          : RECORDED_UNDECIDED;
    while (s.path.count > 0) {
        leave(&s);
    }
    s.r->steps += s.model->steps;
    mem_pool_free(pool);
    return result;
}

ORDER_BY(compare_calls, struct search_op *, (*it)->call)

void search_order(struct recorded *r, struct search_model *model, struct search_op **ops,
                  size_t count)
{
    sort_stable(ops, count, sizeof(void *), compare_calls, NULL, r->mem);
    r->result = run((struct search){.r = r, .model = model, .repeats = true}, ops, count);
    if (r->result != RECORDED_VIOLATED && r->unknown > 0) {
        r->result = run((struct search){.r = r, .model = model}, ops, count);
    }
    if (r->result != RECORDED_VIOLATED) {
        buf_clear(&r->reason);
    }
    if (r->result == RECORDED_UNDECIDED) {
        buf_printf(&r->reason,
                   "the search for a valid order gave up after %llu steps; --max-steps allows more",
                   (unsigned long long)r->steps_max);
    }
}
