/* A write takes effect at most once, even if its client never got an answer: a value must not
 * appear at more revisions than there were requests to write it. */
#include "base/sort.h"
#include "history.h"

/* A value that a client has written or seen: a put, or a key in the answer of a read. It refers to
 * the request instead of copying its texts, because there are about as many of these as
 * requests. */
struct sight {
    uint32_t op;
    uint32_t shown; /* index of the key in the answer; unused for a put */
};

struct value {
    struct slice key;
    struct slice value;
    revision_t revision; /* revision at which the value was written; 0: a put without an answer */
};

static struct value value_of(const struct history_op *ops, const struct sight *sight)
{
    const struct history_op *op = &ops[sight->op];
    if (op->kind == HISTORY_PUT) {
        return (struct value){op->key, op->value, op->revision};
    }
    const struct history_kv *kv = &op->kvs[sight->shown];
    return (struct value){kv->key, kv->value, kv->mod_revision};
}

static int compare_sights(const void *a, const void *b, void *ctx)
{
    const struct sight *s = a;
    const struct sight *t = b;
    const struct value x = value_of(ctx, s);
    const struct value y = value_of(ctx, t);
    int order = slice_cmp(x.key, y.key);
    order = order != 0 ? order : slice_cmp(x.value, y.value);
    if (order != 0) {
        return order;
    }
    if (x.revision != y.revision) {
        return x.revision < y.revision ? -1 : 1;
    }
    return s->op < t->op ? -1 : s->op > t->op;
}

static size_t collect_sights(const struct judge *j, struct sight **sights)
{
    size_t most = 1;
    for (size_t i = 0; i < j->h->count; i++) {
        most += 1 + (j->h->ops[i].kvs == NULL ? 0 : j->h->ops[i].count);
    }
    *sights = mem_alloc(j->mem, most * sizeof(**sights));
    size_t count = 0;
    for (size_t i = 0; i < j->h->count; i++) {
        const struct history_op *op = &j->h->ops[i];
        if (op->kind == HISTORY_PUT) {
            (*sights)[count++] = (struct sight){(uint32_t)i, 0};
        }
        for (size_t k = 0; op->kvs != NULL && k < op->count; k++) {
            if (op->kvs[k].mod_revision != 0) {
                (*sights)[count++] = (struct sight){(uint32_t)i, (uint32_t)k};
            }
        }
    }
    sort_stable(*sights, count, sizeof(**sights), compare_sights, j->h->ops, j->mem);
    return count;
}

/* Reports a value that took effect at more revisions than there were puts of it. The sights [from,
 * to) have the same key and value. */
static void judge_value(struct judge *j, const struct sight *sights, size_t from, size_t to)
{
    size_t puts = 0;
    size_t refused = 0;
    size_t times = 0;
    size_t first = NOBODY;
    size_t last = NOBODY;
    revision_t first_revision = 0;
    revision_t last_revision = 0;
    for (size_t i = from; i < to; i++) {
        const struct history_op *op = &j->h->ops[sights[i].op];
        revision_t revision = value_of(j->h->ops, &sights[i]).revision;
        puts += op->kind == HISTORY_PUT;
        refused += op->kind == HISTORY_PUT && op->outcome == HISTORY_REFUSED;
        if (revision != 0 && revision != last_revision) {
            first = first == NOBODY ? i : first;
            first_revision = first_revision == 0 ? revision : first_revision;
            last = i;
            last_revision = revision;
            times++;
        }
    }
    /* Values without a put, and those of refused puts, are reported by witness.c. */
    if (puts > 0 && refused == 0 && times > puts) {
        const struct slice key = value_of(j->h->ops, &sights[from]).key;
        blame(j, "twice", sights[first].op, sights[last].op,
              "%zu request%s to put this value of %.*s took effect %zu times, at revisions %lld to "
              "%lld",
              puts, puts == 1 ? "" : "s", (int)key.len, (const char *)key.ptr, times,
              (long long)first_revision, (long long)last_revision);
    }
}

static bool is_same(struct value a, struct value b)
{
    return slice_eq(a.key, b.key) && slice_eq(a.value, b.value);
}

bool check_once(struct judge *j)
{
    struct sight *sights;
    size_t count = collect_sights(j, &sights);
    size_t from = 0;
    for (size_t i = 1; i <= count && !is_blamed(j); i++) {
        if (i == count ||
            !is_same(value_of(j->h->ops, &sights[i]), value_of(j->h->ops, &sights[from]))) {
            judge_value(j, sights, from, i);
            from = i;
        }
    }
    mem_free(j->mem, sights);
    return !is_blamed(j);
}
