/* The part of etcd's API that its robustness tests use, as a store that can take requests back. */
#include "base/each.h"
#include "base/hash.h"
#include "robustness.h"

/* Appends the reason if one is wanted, and returns false. */
__attribute__((format(printf, 2, 3))) static bool reject(struct buf *why, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    if (why != NULL) {
        buf_vprintf(why, format, args);
    }
    va_end(args);
    return false;
}

static void add_kv(struct buf *out, const char *before, const struct etcd_kv *kv)
{
    buf_printf(out, "%s%.60s", before, (const char *)kv->key->name.ptr);
    if (kv->value == NULL) {
        buf_add_str(out, " deleted");
        return;
    }
    buf_printf(out, " = %s, revision %lld", kv->value->text, (long long)kv->mod);
    if (kv->version != 0) {
        buf_printf(out, ", version %lld", (long long)kv->version);
    }
}

static bool kv_fits(const struct etcd_kv *seen, const struct etcd_kv *kv, bool keys_only,
                    struct buf *why)
{
    bool fits = seen->key == kv->key && (keys_only || seen->value == kv->value) &&
                (kv->value == NULL || seen->mod == kv->mod) &&
                (seen->version == 0 || seen->version == kv->version);
    if (!fits && why != NULL) {
        add_kv(why, "the client saw ", seen);
        add_kv(why, "\n    the store has  ", kv);
    }
    return fits;
}

static bool range_fits(struct etcd_report *p, const struct etcd_operation *o, struct buf *why)
{
    bool open = o->end.len == 1 && o->end.ptr[0] == '\0';
    int64_t count = 0;
    size_t shown = 0;
    for (size_t i = o->kv.key->index; i < p->keys.count; i++, p->model.steps++) {
        const struct etcd_key *key = p->keys.items[i];
        if (o->end.len == 0 ? key != o->kv.key : !open && slice_cmp(key->name, o->end) >= 0) {
            break;
        }
        if (key->now.value == NULL || (++count > o->limit && o->limit > 0)) {
            continue;
        }
        if (shown < o->shown.count &&
            !kv_fits(&o->shown.items[shown], &key->now, o->keys_only, why)) {
            return false;
        }
        shown++;
    }
    return (shown == o->shown.count && count == o->count) ||
           reject(why, "the response shows %zu of %lld keys, but the store has %zu of %lld",
                  o->shown.count, (long long)o->count, shown, (long long)count);
}

/* Values that no client saw cannot be told apart, so they have one hash. */
uint64_t etcd_kv_hash(const struct etcd_kv *kv)
{
    uint64_t hash = kv->value != NULL && kv->value->mod != 0 ? kv->value->hash : kv->key->hash;
    hash = hash64_mix(hash64_mix(hash, (uint64_t)kv->mod), (uint64_t)kv->version);
    return hash64_mix(hash, (uint64_t)kv->lease);
}

static void change(struct etcd_report *p, struct etcd_kv kv)
{
    *ARRAY_PUSH(p->r->mem, p->changes) = kv.key->now;
    p->model.hash ^= etcd_kv_hash(&kv.key->now) ^ etcd_kv_hash(&kv);
    kv.key->now = kv;
}

static bool apply_operation(struct etcd_report *p, const struct etcd_operation *o, bool answered,
                            struct buf *why)
{
    struct etcd_kv kv = o->kv;
    bool deletes = o->type == ETCD_DELETE && kv.key->now.value != NULL;
    if (o->type == ETCD_RANGE) {
        return !answered || range_fits(p, o, why);
    }
    if (o->type == ETCD_PUT) {
        if (kv.lease != 0 && map_get(&p->leases, (uint64_t)kv.lease) == NULL) {
            return reject(why, "lease %lld does not exist", (long long)kv.lease);
        }
        kv.mod = p->revision + 1;
        kv.version = kv.key->now.version + 1;
    }
    if (o->type == ETCD_PUT || deletes) {
        change(p, kv);
    }
    return !answered || o->count == deletes ||
           reject(why, "the store deletes %d keys and shows none", deletes);
}

static bool apply_txn(struct etcd_report *p, const struct etcd_request *q, struct buf *why)
{
    bool answered = q->op.end != NO_RETURN;
    bool failure = false;
    for (size_t i = 0; i < q->conditions.count; i++, p->model.steps++) {
        const struct etcd_kv *c = &q->conditions.items[i];
        failure = failure ||
                  (c->version > 0 ? c->key->now.version != c->version : c->key->now.mod != c->mod);
    }
    if (answered && failure != q->failure) {
        return reject(why, "in the store its conditions %s", failure ? "fail" : "hold");
    }
    if (answered && q->results != q->branches[failure].count) {
        return reject(why, "it has %zu results for %zu operations", q->results,
                      q->branches[failure].count);
    }
    for (size_t i = 0; i < q->branches[failure].count; i++, p->model.steps++) {
        if (!apply_operation(p, &q->branches[failure].items[i], answered, why)) {
            return false;
        }
    }
    return true;
}

static void toggle_lease(struct etcd_report *p, int64_t id)
{
    if (map_remove(&p->leases, (uint64_t)id) == NULL) {
        (void)map_put(&p->leases, (uint64_t)id, p);
    }
    p->model.hash ^= hash64(&id, sizeof(id), ETCD_GRANT);
}

static void apply_lease(struct etcd_report *p, const struct etcd_request *q, struct etcd_undo *undo)
{
    bool exists = map_get(&p->leases, (uint64_t)q->number) != NULL;
    undo->toggled_lease = q->number != 0 && exists == (q->type == ETCD_REVOKE);
    if (undo->toggled_lease) {
        toggle_lease(p, q->number);
    }
    for (size_t i = 0; i < p->keys.count && exists && q->type == ETCD_REVOKE;
         i++, p->model.steps++) {
        if (p->keys.items[i]->now.lease == q->number) {
            change(p, (struct etcd_kv){.key = p->keys.items[i]});
        }
    }
}

static void set_counter(struct etcd_report *p, int64_t *counter, int64_t value, enum etcd_type salt)
{
    p->model.hash ^= hash64(counter, sizeof(value), salt) ^ hash64(&value, sizeof(value), salt);
    *counter = value;
}

static bool apply_request(struct etcd_report *p, const struct etcd_request *q,
                          struct etcd_undo *undo, struct buf *why)
{
    bool compacts = q->type == ETCD_COMPACT;
    bool has_revision = compacts || (q->type == ETCD_RANGE && q->number > 0);
    bool compacted = has_revision && q->number < p->compacted + compacts;
    bool future = has_revision && q->number > p->revision;
    if (compacted != q->compacted || future != q->future) {
        return reject(why, "the store has the revisions from %lld to %lld",
                      (long long)(p->compacted > 0 ? p->compacted : 1), (long long)p->revision);
    }
    if (compacts && !compacted && !future) {
        set_counter(p, &p->compacted, q->number, ETCD_COMPACT);
    } else if (q->type == ETCD_GRANT || q->type == ETCD_REVOKE) {
        apply_lease(p, q, undo);
    } else if (q->type == ETCD_RANGE && q->number == 1 && !compacted) {
        const struct etcd_operation *o = q->branches[0].items;
        return (o->shown.count == 0 && o->count == 0) || reject(why, "revision 1 has no keys");
    } else if (!has_revision) {
        return apply_txn(p, q, why);
    }
    return true;
}

/* Returns the index of the first item whose number at `offset` is at least `least`. */
static size_t first_from(const void *items, size_t count, size_t size, size_t offset, int64_t least)
{
    size_t low = 0;
    while (low < count) {
        size_t middle = low + (count - low) / 2;
        int64_t number;
        memcpy(&number, (const char *)items + middle * size + offset, sizeof(number));
        if (number < least) {
            low = middle + 1;
        } else {
            count = middle;
        }
    }
    return low;
}

/* False if later answers already show that this unanswered write has not made the new revision. */
static bool is_plausible(struct etcd_report *p, const struct etcd_revision *revision,
                         size_t first_change)
{
    const struct etcd_kv *seen = &revision->seen;
    if (revision->claimed || p->revision > p->last_revision ||
        (seen->key != NULL && !kv_fits(seen, &seen->key->now, false, NULL))) {
        return false;
    }
    for (size_t i = first_change; i < p->changes.count; i++) {
        const struct etcd_key *key = p->changes.items[i].key;
        const struct etcd_value *value = key->now.value;
        size_t next =
            first_from(key->sightings.items, key->sightings.count, sizeof(struct etcd_sighting),
                       offsetof(struct etcd_sighting, at), p->revision);
        if ((next < key->sightings.count && key->sightings.items[next].mod < p->revision) ||
            (value != NULL && value->puts == 1 && value->mod != 0 && value->mod != p->revision)) {
            return false;
        }
    }
    return true;
}

/* Compares the events that a watch has for the new revision with the changes of its keys. */
static bool watch_fits(struct etcd_report *p, const struct etcd_watch *w, size_t first_change,
                       struct buf *why)
{
    size_t first = first_from(w->events.items, w->events.count, sizeof(struct etcd_event),
                              offsetof(struct etcd_event, kv.mod), p->revision);
    size_t end = first;
    size_t expected = 0;
    while (end < w->events.count && w->events.items[end].kv.mod == p->revision) {
        end++;
    }
    for (size_t i = first_change; i < p->changes.count; i++) {
        const struct etcd_kv *before = &p->changes.items[i];
        struct slice name = before->key->name;
        name.len = w->prefix && name.len > w->key.len ? w->key.len : name.len;
        if (!slice_eq(name, w->key)) {
            continue;
        }
        size_t k = first;
        for (; k < end && w->events.items[k].kv.key != before->key; k++) {
            p->model.steps++;
        }
        if (k == end) {
            return reject(why, "the event for %.60s is missing", (const char *)name.ptr);
        }
        const struct etcd_event *e = &w->events.items[k];
        if (!kv_fits(&e->kv, &before->key->now, false, why) ||
            (e->previous.value != NULL && !kv_fits(&e->previous, before, false, why))) {
            return false;
        }
        if (p->has_creates && e->creates != (before->value == NULL)) {
            return reject(why, "IsCreate is wrong for %.60s", (const char *)name.ptr);
        }
        expected++;
    }
    return expected == end - first ||
           reject(why, "%zu events stand for %zu changes", end - first, expected);
}

/* Compares the store with all that clients saw of its new revision. */
static bool revision_fits(struct etcd_report *p, const struct etcd_request *q, size_t first_change,
                          struct buf *why)
{
    const struct etcd_revision *revision = etcd_revision(p, p->revision);
    if (etcd_revision(p, p->revision - 1)->waiting > 0) {
        return reject(why, "a response with revision %lld has to come first",
                      (long long)p->revision - 1);
    }
    if (q->op.end == NO_RETURN && !is_plausible(p, revision, first_change)) {
        return false;
    }
    for (size_t i = 0; i < revision->reads.count; i++) {
        const struct etcd_request *read = revision->reads.items[i];
        if (!range_fits(p, read->branches[0].items, why)) {
            return reject(why, "\n    in the read of this revision at %s:%zu", read->file,
                          read->line);
        }
    }
    p->model.steps += p->watches.count / 16; /* most of them are passed by quickly */
    ARRAY_EACH (w, p->watches) {
        if (w->first <= p->revision && p->revision <= w->last &&
            !watch_fits(p, w, first_change, why)) {
            return reject(why, "\n    in the watch at %s:%zu", w->file, w->line);
        }
    }
    return true;
}

static void undo(struct search_model *model, const struct search_op *op)
{
    struct etcd_report *p = (struct etcd_report *)model;
    const struct etcd_request *q = (const struct etcd_request *)op;
    const struct etcd_undo *u = &p->undos.items[--p->undos.count];
    while (p->changes.count > u->changes) {
        const struct etcd_kv *before = &p->changes.items[--p->changes.count];
        before->key->now = *before;
    }
    if (u->toggled_lease) {
        toggle_lease(p, q->number);
    }
    if (q->revision != NULL) {
        q->revision->waiting++;
    }
    p->revision = u->revision;
    p->compacted = u->compacted;
    model->hash = u->hash;
}

static bool apply(struct search_model *model, const struct search_op *op, struct buf *why)
{
    struct etcd_report *p = (struct etcd_report *)model;
    const struct etcd_request *q = (const struct etcd_request *)op;
    if (q->revision != NULL &&
        (q->revision->number < p->revision || q->revision->number > p->revision + !op->read_only)) {
        return reject(why, "the store is at revision %lld", (long long)p->revision);
    }
    /* An unanswered compaction can wait until an answer needs it. */
    bool guessed = p->undos.count > 0 && p->undos.items[p->undos.count - 1].guessed_compaction;
    if (guessed && !q->compacted) {
        return false;
    }
    struct etcd_undo *u = ARRAY_PUSH(p->r->mem, p->undos);
    *u = (struct etcd_undo){
        p->changes.count, p->revision, p->compacted,
        model->hash,      false,       q->type == ETCD_COMPACT && op->end == NO_RETURN};
    model->hash ^= guessed != u->guessed_compaction;
    bool fits = apply_request(p, q, u, why);
    bool wrote = p->changes.count > u->changes;
    set_counter(p, &p->revision, p->revision + wrote, ETCD_TXN);
    if (q->revision != NULL) {
        q->revision->waiting--;
        fits =
            fits && (q->revision->number == p->revision ||
                     reject(why, "the store responds with revision %lld", (long long)p->revision));
    }
    /* No answer depends on an unanswered request that changes nothing, or only ends an empty lease.
     */
    bool matters = op->end != NO_RETURN || (q->type != ETCD_REVOKE && model->hash != u->hash);
    fits = fits && (wrote ? revision_fits(p, q, u->changes, why) : matters);
    if (!fits) {
        undo(model, op);
    }
    return fits;
}

static size_t describe(const struct search_op *op, struct buf *out)
{
    static const char *const names[] = {"range", "put",    "delete", "txn",
                                        "grant", "revoke", "compact"};
    const struct etcd_request *q = (const struct etcd_request *)op;
    buf_printf(out, "%s:%zu:", q->file, q->line);
    size_t place_end = out->len - 1;
    if (q->type != ETCD_RANGE) {
        buf_printf(out, " %s", names[q->type]);
    }
    for (size_t i = 0; i < q->branches[q->failure].count && i < 4; i++) {
        const struct etcd_operation *o = &q->branches[q->failure].items[i];
        buf_printf(out, " %s %.60s", names[o->type], (const char *)o->kv.key->name.ptr);
        if (o->type == ETCD_PUT) {
            buf_printf(out, " %s", o->kv.value->text);
        }
    }
    if (q->number != 0) {
        buf_printf(out, " %s%lld", q->type == ETCD_RANGE ? "at " : "", (long long)q->number);
    }
    if (q->revision != NULL) {
        buf_printf(out, " -> revision %lld", (long long)q->revision->number);
    }
    buf_add_str(out, op->end == NO_RETURN        ? ", outcome unknown"
                     : q->compacted || q->future ? ", refused"
                                                 : "");
    return place_end;
}

void etcd_model_init(struct etcd_report *report)
{
    report->model = (struct search_model){.apply = apply, .undo = undo, .describe = describe};
    report->revision = 1;
    report->compacted = -1;
    map_init(&report->leases, report->r->mem);
}
