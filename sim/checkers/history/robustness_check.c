/* Collects what the answers of a report say about each revision and key, and searches for an order.
 */
#include "base/each.h"
#include "base/hash.h"
#include "base/ordered.h"
#include "robustness.h"

static int compare_keys(const void *a, const void *b, void *ctx)
{
    (void)ctx;
    return slice_cmp((*(struct etcd_key *const *)a)->name, (*(struct etcd_key *const *)b)->name);
}

ORDER_BY(compare_sightings, struct etcd_sighting, it->at)

/* Notes that a read showed these keys at revision `at`, or in the transaction after it. */
static void note_shown(struct etcd_report *p, const struct etcd_operation *o, int64_t at)
{
    ARRAY_EACH (kv, o->shown) {
        *ARRAY_PUSH(p->r->mem, kv->key->sightings) = (struct etcd_sighting){at, kv->mod};
        if (!o->keys_only) {
            kv->value->mod = kv->mod;
            etcd_revision(p, kv->mod)->seen = *kv;
        }
    }
}

static void note_answer(struct etcd_report *p, struct etcd_request *q)
{
    int64_t revision = q->revision->number > 0 ? q->revision->number : 0;
    bool writes = false;
    ARRAY_EACH (o, q->branches[q->failure]) {
        writes = writes || o->type == ETCD_PUT || (o->type == ETCD_DELETE && o->count > 0);
    }
    for (size_t i = 0; i < q->branches[q->failure].count; i++) {
        note_shown(p, &q->branches[q->failure].items[i],
                   q->number > 0 ? q->number : revision - writes);
    }
    if (q->type == ETCD_RANGE && q->number > 0) {
        struct etcd_revision *read = etcd_revision(p, q->number);
        *ARRAY_PUSH(p->r->mem, read->reads) = q;
    }
    q->op.read_only = !writes && (q->type == ETCD_RANGE || q->type == ETCD_TXN);
    q->op.rank = revision < INT64_MAX / 2 ? 2 * revision + !writes : INT64_MAX;
    q->revision->waiting++;
    q->revision->claimed = q->revision->claimed || writes;
    p->last_revision = revision > p->last_revision ? revision : p->last_revision;
}

static uint64_t effect_of(const struct etcd_request *q)
{
    uint64_t hash = hash64(&q->number, sizeof(q->number), q->type);
    for (size_t i = 0; i < q->conditions.count; i++) {
        hash = hash64_mix(hash, etcd_kv_hash(&q->conditions.items[i]));
    }
    for (size_t branch = 0; branch < 2; branch++) {
        ARRAY_EACH (o, q->branches[branch]) {
            hash = hash64_mix(hash64_mix(hash, branch << 8 | o->type), etcd_kv_hash(&o->kv));
        }
    }
    return hash;
}

/* Notes all answers, and drops the requests that cannot matter. */
static void note_requests(struct etcd_report *p)
{
    size_t kept = 0;
    for (size_t i = 0; i < p->requests.count; i++) {
        struct etcd_request *q = (struct etcd_request *)p->requests.items[i];
        bool invisible = q->type == ETCD_RANGE || (q->type == ETCD_COMPACT && !p->has_compacted);
        q->op.read_only = q->op.end != NO_RETURN && (q->compacted || q->future);
        if (q->revision != NULL) {
            note_answer(p, q);
        }
        if (q->type != ETCD_DEFRAGMENT && !(q->op.end == NO_RETURN && invisible)) {
            p->requests.items[kept++] = &q->op;
        }
    }
    p->requests.count = kept;
}

/* Notes the values that watches saw. */
static void note_events(struct etcd_report *p)
{
    size_t late = 0;
    for (size_t i = 0; i < p->watches.count; i++) {
        ARRAY_EACH (e, p->watches.items[i].events) {
            late += e->kv.mod > p->last_revision;
            if (e->kv.value != NULL) {
                e->kv.value->mod = e->kv.mod;
            }
            if (e->previous.value != NULL) {
                e->previous.value->mod = e->previous.mod;
            }
        }
    }
    if (late > 0) {
        buf_printf(&p->r->warnings,
                   "events after the last revision in a response are not checked: %zu\n", late);
    }
}

/* Returns why no verdict is possible, or NULL. */
static const char *obstacle(const struct etcd_report *p)
{
    int64_t first = INT64_MAX;
    for (size_t i = 0; i < p->requests.count; i++) {
        const struct etcd_revision *revision =
            ((struct etcd_request *)p->requests.items[i])->revision;
        first = revision != NULL && revision->number < first ? revision->number : first;
    }
    if (first == INT64_MAX) {
        return "no request got a response";
    }
    return first > (int64_t)p->r->requests + 2 ? "the store was not empty when the report began"
                                               : NULL;
}

static void search(struct etcd_report *p)
{
    sort_stable(p->keys.items, p->keys.count, sizeof(void *), compare_keys, NULL, p->r->mem);
    for (size_t i = 0; i < p->keys.count; i++) {
        struct etcd_key *key = p->keys.items[i];
        key->index = i;
        sort_stable(key->sightings.items, key->sightings.count, sizeof(struct etcd_sighting),
                    compare_sightings, NULL, p->r->mem);
    }
    for (size_t i = 0; i < p->requests.count; i++) {
        p->requests.items[i]->effect = effect_of((struct etcd_request *)p->requests.items[i]);
    }
    etcd_model_init(p);
    search_order(p->r, &p->model, p->requests.items, p->requests.count);
}

/* Reads and checks the report. *watches says whether they count, and then whether there are any. */
static int check(struct recorded *r, const struct recorded_file *files, size_t count, bool *watches)
{
    struct etcd_report p = {.r = r};
    map_init(&p.keys_by_hash, r->mem);
    map_init(&p.values, r->mem);
    map_init(&p.revisions, r->mem);
    map_init(&p.ignored, r->mem);
    buf_init(&p.disorder, r->mem);
    for (size_t i = 0; i < count; i++) {
        if (etcd_read(&p, &files[i]) != 0) {
            return ERR_INVALID;
        }
    }
    p.watches.count = *watches ? p.watches.count : 0;
    *watches = p.watches.count > 0;
    note_requests(&p);
    note_events(&p);
    const char *undecided = obstacle(&p);
    if (*watches && p.disorder.len > 0) {
        r->result = RECORDED_VIOLATED;
        buf_add_slice(&r->reason, buf_slice(&p.disorder));
    } else if (undecided != NULL) {
        r->result = RECORDED_UNDECIDED;
        buf_add_str(&r->reason, undecided);
    } else {
        search(&p);
    }
    return 0;
}

int recorded_etcd(struct recorded *r, const struct recorded_file *files, size_t count)
{
    bool watches = true;
    r->format = "etcd robustness report";
    int err = check(r, files, count, &watches);
    if (err != 0 || r->result != RECORDED_VIOLATED || !watches) {
        return err;
    }
    /* Events make the search short, so it is repeated without them only to say what is wrong. */
    struct recorded alone = {.mem = r->mem, .steps_max = r->steps_max};
    buf_init(&alone.reason, r->mem);
    buf_init(&alone.warnings, r->mem);
    watches = false;
    err = check(&alone, files, count, &watches);
    if (alone.result == RECORDED_VIOLATED) {
        r->reason = alone.reason;
        r->named = alone.named;
    } else {
        r->result = RECORDED_WRONG_WATCH;
    }
    return err;
}
