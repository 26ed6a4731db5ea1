/* Orders the requests by the revisions in their answers, and checks that this order agrees with
 * real time. */
#include "base/array.h"
#include "base/sort.h"
#include "history.h"

static int compare_placed(const void *a, const void *b, void *ctx)
{
    const struct placed *x = a;
    const struct placed *y = b;
    const struct history_op *ops = ctx;
    if (x->revision != y->revision) {
        return x->revision < y->revision ? -1 : 1;
    }
    int64_t p = x->op == NOBODY ? 0 : ops[x->op].call_ns;
    int64_t q = y->op == NOBODY ? 0 : ops[y->op].call_ns;
    return p < q ? -1 : p > q;
}

static void sort_placed(const struct judge *j, struct placed *items, size_t count)
{
    sort_stable(items, count, sizeof(*items), compare_placed, j->h->ops, j->mem);
}

/* True if this request, which was answered, has created a revision. */
static bool makes_revision(const struct history_op *op)
{
    return op->kind == HISTORY_PUT || (op->kind == HISTORY_DELETE && op->count > 0);
}

/* Returns the index of the write with this revision among the first `count` writes; NOBODY if there
 * is none. */
static size_t find_write(const struct judge *j, size_t count, revision_t revision)
{
    size_t low = 0;
    size_t high = count;
    while (low < high) {
        size_t mid = low + (high - low) / 2;
        if (j->writes[mid].revision < revision) {
            low = mid + 1;
        } else {
            high = mid;
        }
    }
    return low < count && j->writes[low].revision == revision ? low : NOBODY;
}

/* A clue: a key that a read shows with a revision which no answered write has. */
struct clue {
    revision_t revision;
    size_t read;
    struct slice key;
    struct slice value;
    bool value_known;
};

static int compare_clues(const void *a, const void *b, void *ctx)
{
    const struct clue *x = a;
    const struct clue *y = b;
    (void)ctx;
    if (x->revision != y->revision) {
        return x->revision < y->revision ? -1 : 1;
    }
    /* Sorts clues by revision. Of those with the same revision, one with a value comes first. */
    return (int)y->value_known - (int)x->value_known;
}

static void clue_add(const struct judge *j, struct clue *clues, size_t *count, size_t answered,
                     const struct clue *clue)
{
    if (find_write(j, answered, clue->revision) == NOBODY) {
        clues[(*count)++] = *clue;
    }
}

static size_t collect_clues(struct judge *j, struct clue **clues)
{
    size_t most = 1;
    for (size_t i = 0; i < j->h->count; i++) {
        most += j->h->ops[i].kvs == NULL ? 0 : 2 * j->h->ops[i].count;
    }
    *clues = mem_alloc(j->mem, most * sizeof(**clues));
    size_t count = 0;
    size_t answered = j->write_count;
    for (size_t i = 0; i < j->h->count; i++) {
        const struct history_op *op = &j->h->ops[i];
        for (size_t k = 0; op->kvs != NULL && k < op->count; k++) {
            const struct history_kv *kv = &op->kvs[k];
            struct clue clue = {kv->mod_revision, i, kv->key, kv->value, true};
            clue_add(j, *clues, &count, answered, &clue);
            if (kv->create_revision != kv->mod_revision) {
                clue.revision = kv->create_revision;
                clue.value_known = false;
                clue_add(j, *clues, &count, answered, &clue);
            }
        }
    }
    sort_stable(*clues, count, sizeof(**clues), compare_clues, NULL, j->mem);
    return count;
}

/* True if this put may have made the revision of the clue. If the clue shows only when the key was
 * created, a compare-and-swap that expected a value cannot have done that. */
static bool could_be(const struct history_op *op, const struct clue *clue)
{
    return op->kind == HISTORY_PUT && slice_eq(op->key, clue->key) &&
           (clue->value_known ? slice_eq(op->value, clue->value)
                              : !op->swap || op->expected.len == 0);
}

/* Finds the put with unknown outcome that explains the clue. If several could, takes the one that
 * was called first, because such a put can take effect at any time after its call. */
static size_t find_culprit(struct judge *j, const struct clue *clue)
{
    size_t best = NOBODY;
    for (size_t i = 0; i < j->unknown_count; i++) {
        size_t n = j->unknowns[i];
        if (j->placed_ops[n] || !could_be(&j->h->ops[n], clue)) {
            continue;
        }
        if (best != NOBODY) {
            /* two puts with unknown outcome could explain the clue, so the choice between them is a
             * guess */
            j->guessed = true;
            break;
        }
        best = n;
        if (!clue->value_known) {
            break;
        }
    }
    return best;
}

static size_t find_refused(const struct judge *j, const struct clue *clue)
{
    for (size_t i = 0; i < j->h->count; i++) {
        if (j->h->ops[i].outcome == HISTORY_REFUSED && could_be(&j->h->ops[i], clue)) {
            return i;
        }
    }
    return NOBODY;
}

static void follow_clue(struct judge *j, const struct clue *clue)
{
    size_t op = find_culprit(j, clue);
    if (op == NOBODY) {
        size_t refused = find_refused(j, clue);
        blame(j, refused == NOBODY ? "phantom" : "refused-took-effect", clue->read, refused,
              refused == NOBODY ? "a read shows %.*s of revision %lld, which no request wrote"
                                : "a read shows %.*s of revision %lld, which was refused",
              (int)clue->key.len, (const char *)clue->key.ptr, (long long)clue->revision);
        return;
    }
    j->placed_ops[op] = true;
    j->writes[j->write_count++] = (struct placed){clue->revision, op};
}

/* Matches clues with puts of unknown outcome. Clues with a value come first, as they identify the
 * put; a clue that shows only the creation of a key is matched with any remaining put of that
 * key. */
static bool follow_clues(struct judge *j)
{
    struct clue *clues;
    size_t count = collect_clues(j, &clues);
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < count && !is_blamed(j); i++) {
            bool first = i == 0 || clues[i - 1].revision != clues[i].revision;
            if (first && clues[i].value_known == (pass == 0)) {
                follow_clue(j, &clues[i]);
            }
        }
    }
    mem_free(j->mem, clues);
    sort_placed(j, j->writes, j->write_count);
    return !is_blamed(j);
}

static bool find_holes(struct judge *j, revision_t newest)
{
    revision_t at = 2; /* the first write has revision 2, because an empty store is at revision 1 */
    size_t cap = 0;
    for (size_t i = 0; i < j->unknown_count; i++) {
        j->spare += !j->placed_ops[j->unknowns[i]];
    }
    for (size_t i = 0; i <= j->write_count; i++) {
        revision_t next = i < j->write_count ? j->writes[i].revision : newest + 1;
        for (; at < next; at++) {
            if (j->hole_count == j->spare) {
                blame(j, "phantom", NOBODY, NOBODY,
                      "no request wrote revision %lld: %zu revisions are explained by no "
                      "answer, and only %zu writes have an unknown fate",
                      (long long)at, j->hole_count + 1, j->spare);
                return false;
            }
            ARRAY_ROOM(j->mem, j->holes, j->hole_count, cap);
            j->holes[j->hole_count++] = at;
        }
        at = next + 1;
    }
    return true;
}

static int compare_calls(const void *a, const void *b, void *ctx)
{
    const struct history_op *ops = ctx;
    int64_t x = ops[*(const size_t *)a].call_ns;
    int64_t y = ops[*(const size_t *)b].call_ns;
    return x < y ? -1 : x > y;
}

static void collect_unknowns(struct judge *j)
{
    j->unknowns = mem_alloc(j->mem, (j->h->count + 1) * sizeof(*j->unknowns));
    for (size_t i = 0; i < j->h->count; i++) {
        if (j->h->ops[i].outcome == HISTORY_UNKNOWN && op_is_write(&j->h->ops[i])) {
            j->unknowns[j->unknown_count++] = i;
        }
    }
    sort_stable(j->unknowns, j->unknown_count, sizeof(*j->unknowns), compare_calls, j->h->ops,
                j->mem);
}

bool place_writes(struct judge *j)
{
    revision_t newest = 1;
    collect_unknowns(j);
    j->writes = mem_alloc(j->mem, (j->h->count + 1) * sizeof(*j->writes));
    j->reads = mem_alloc(j->mem, (j->h->count + 1) * sizeof(*j->reads));
    for (size_t i = 0; i < j->h->count; i++) {
        const struct history_op *op = &j->h->ops[i];
        if (op->outcome != HISTORY_OK) {
            continue;
        }
        newest = op->revision > newest ? op->revision : newest;
        if (makes_revision(op)) {
            j->placed_ops[i] = true;
            j->writes[j->write_count++] = (struct placed){op->revision, i};
        } else {
            j->reads[j->read_count++] = (struct placed){op->revision, i};
        }
    }
    sort_placed(j, j->writes, j->write_count);
    sort_placed(j, j->reads, j->read_count);
    for (size_t i = 1; i < j->write_count; i++) {
        if (j->writes[i].revision == j->writes[i - 1].revision) {
            blame(j, "same-revision", j->writes[i - 1].op, j->writes[i].op,
                  "two writes have revision %lld", (long long)j->writes[i].revision);
            return false;
        }
    }
    if (j->write_count > 0 && j->writes[0].revision < 2) {
        blame(j, "same-revision", j->writes[0].op, NOBODY, "a write has revision %lld",
              (long long)j->writes[0].revision);
        return false;
    }
    return follow_clues(j) && find_holes(j, newest);
}

/* The call or the return of a request that has a revision, as a point in time. */

struct moment {
    int64_t time_ns;
    revision_t revision;
    uint32_t op;
    bool is_return;
    bool is_write;
};

static int compare_moments(const void *a, const void *b, void *ctx)
{
    const struct moment *x = a;
    const struct moment *y = b;
    (void)ctx;
    if (x->time_ns != y->time_ns) {
        return x->time_ns < y->time_ns ? -1 : 1;
    }
    /* Events at the same instant overlap, so calls sort first. */
    return (int)x->is_return - (int)y->is_return;
}

static void add_moments(const struct judge *j, struct moment *moments, size_t *count,
                        const struct placed *placed, bool is_write)
{
    const struct history_op *op = &j->h->ops[placed->op];
    if (op->serializable) {
        return;
    }
    moments[(*count)++] =
        (struct moment){op->call_ns, placed->revision, (uint32_t)placed->op, false, is_write};
    if (op->outcome == HISTORY_OK) {
        moments[(*count)++] =
            (struct moment){op->return_ns, placed->revision, (uint32_t)placed->op, true, is_write};
    }
}

bool check_real_time(struct judge *j)
{
    struct moment *moments =
        mem_alloc(j->mem, (2 * (j->write_count + j->read_count) + 1) * sizeof(*moments));
    size_t count = 0;
    for (size_t i = 0; i < j->write_count; i++) {
        add_moments(j, moments, &count, &j->writes[i], true);
    }
    for (size_t i = 0; i < j->read_count; i++) {
        add_moments(j, moments, &count, &j->reads[i], false);
    }
    sort_stable(moments, count, sizeof(*moments), compare_moments, NULL, j->mem);
    /* The newest revision that was returned to a client up to a certain time. */
    revision_t told = 0;
    size_t told_by = NOBODY;
    for (size_t i = 0; i < count && !is_blamed(j); i++) {
        const struct moment *at = &moments[i];
        if (at->is_return) {
            if (at->revision > told) {
                told = at->revision;
                told_by = at->op;
            }
        } else if (at->is_write && at->revision <= told) {
            blame(j, "real-time", told_by, at->op,
                  "a write took revision %lld, though %lld had been answered before it was called",
                  (long long)at->revision, (long long)told);
        } else if (at->revision < told) {
            blame(j, "stale-read", told_by, at->op,
                  "a read saw revision %lld, though %lld had been answered before it was called",
                  (long long)at->revision, (long long)told);
        }
    }
    mem_free(j->mem, moments);
    return !is_blamed(j);
}
