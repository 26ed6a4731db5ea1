/* Reads operations.json and watch.json: JSON objects that follow each other, written from the Go
 * types in etcd's tests/robustness/model. As in Go, a field that is missing or null is zero. */
#include "base/hash.h"
#include "base/json_read.h"
#include "base/text.h"
#include "datum.h"
#include "robustness.h"

#define WARNINGS_MAX 20

struct reading {
    struct etcd_report *report;
    struct mem *mem;
    const char *file;
    size_t line;
    bool failed;
    struct buf scratch;
};

static void refuse(struct reading *g, const char *name, const char *cause)
{
    if (!g->failed) {
        buf_printf(&g->report->r->reason, "%s: line %zu: %s%s%s", g->file, g->line, name,
                   *name != '\0' ? " " : "", cause);
    }
    g->failed = true;
}

/* Returns a field of this kind, or NULL, and marks it as read. */
static struct datum *field(struct reading *g, struct datum *object, const char *name,
                           enum datum_kind kind)
{
    struct datum *d = datum_get(object, name);
    if (d == NULL) {
        return NULL;
    }
    d->read = true;
    if (d->kind == DATUM_ATOM && datum_is(d, "null")) {
        return NULL;
    }
    if (d->kind != kind) {
        refuse(g, name, "has a value of the wrong type");
        return NULL;
    }
    return d;
}

/* Returns the first of a list of objects, or NULL. */
static struct datum *first_of(struct reading *g, struct datum *object, const char *name)
{
    struct datum *list = field(g, object, name, DATUM_LIST);
    for (struct datum *d = list != NULL ? list->first : NULL; d != NULL; d = d->next) {
        if (d->kind != DATUM_MAP) {
            refuse(g, name, "is not a list of objects");
        }
    }
    return list != NULL && !g->failed ? list->first : NULL;
}

static int64_t number(struct reading *g, struct datum *object, const char *name)
{
    const struct datum *d = field(g, object, name, DATUM_ATOM);
    int64_t value = 0;
    uint64_t natural = 0;
    if (d == NULL || slice_to_i64(d->text, &value) == 0) {
        return value;
    }
    /* A tool that reads numbers as doubles may write 1e+06. Larger ones have lost digits. */
    if (!datum_natural(d, &natural) || natural > UINT64_C(1) << 53) {
        refuse(g, name, "is not a whole number");
    }
    value = (int64_t)natural;
    return value;
}

static bool truth(struct reading *g, struct datum *object, const char *name)
{
    const struct datum *d = field(g, object, name, DATUM_ATOM);
    if (d != NULL && !datum_is(d, "true") && !datum_is(d, "false")) {
        refuse(g, name, "is neither true nor false");
    }
    return datum_is(d, "true");
}

/* Returns a string, which is valid until the next call. */
static struct slice string(struct reading *g, struct datum *object, const char *name)
{
    const struct datum *d = field(g, object, name, DATUM_STRING);
    buf_clear(&g->scratch);
    if (d != NULL &&
        json_text(&(struct json_reader){.text = d->text, .token = JSON_STRING}, &g->scratch) != 0) {
        refuse(g, name, "has half of a surrogate pair");
    }
    return slice_of(buf_cstr(&g->scratch), g->scratch.len);
}

static struct slice copy(const struct reading *g, struct slice text)
{
    return slice_of(text_copy_slice(g->mem, text), text.len);
}

static struct etcd_key *read_key(struct reading *g, struct datum *object, const char *name)
{
    struct slice text = string(g, object, name);
    uint64_t hash = hash64(text.ptr, text.len, 0);
    struct etcd_key *key = map_get(&g->report->keys_by_hash, hash);
    if (key == NULL) {
        key = mem_alloc(g->mem, sizeof(*key));
        *key = (struct etcd_key){.name = copy(g, text), .hash = hash, .now = {.key = key}};
        (void)map_put(&g->report->keys_by_hash, hash, key);
        *ARRAY_PUSH(g->mem, g->report->keys) = key;
    }
    return key;
}

static struct etcd_kv read_kv(struct reading *g, struct datum *object, struct etcd_key *key)
{
    struct datum *value = field(g, object, "Value", DATUM_MAP);
    int64_t digest = number(g, value, "Hash");
    struct slice text = string(g, value, "Value");
    uint64_t hash = hash64(text.ptr, text.len, hash64_mix(key->hash, (uint64_t)digest));
    struct etcd_kv kv = {.key = key, .value = map_get(&g->report->values, hash)};
    if (kv.value == NULL) {
        struct buf shown;
        buf_init(&shown, g->mem);
        if (digest != 0) {
            buf_printf(&shown, "hash %lld", (long long)digest);
        } else {
            buf_printf(&shown, "\"%.40s\"", (const char *)text.ptr);
        }
        kv.value = mem_alloc(g->mem, sizeof(*kv.value));
        *kv.value = (struct etcd_value){.text = buf_cstr(&shown), .hash = hash};
        (void)map_put(&g->report->values, hash, kv.value);
    }
    kv.mod = number(g, object, "ModRevision");
    kv.version = number(g, object, "Version");
    kv.lease = number(g, object, "LeaseID");
    return kv;
}

struct etcd_revision *etcd_revision(struct etcd_report *report, int64_t number)
{
    struct etcd_revision *revision = map_get(&report->revisions, (uint64_t)number);
    if (revision == NULL) {
        revision = mem_zalloc(report->r->mem, 1, sizeof(*revision));
        revision->number = number;
        (void)map_put(&report->revisions, (uint64_t)number, revision);
    }
    return revision;
}

static struct datum *required(struct reading *g, struct datum *object, const char *name,
                              enum datum_kind kind)
{
    struct datum *d = field(g, object, name, kind);
    if (d == NULL) {
        refuse(g, name, "is missing");
    }
    return d;
}

static void read_range(struct reading *g, struct datum *range, struct etcd_operation *o)
{
    o->type = ETCD_RANGE;
    o->kv.key = read_key(g, range, "Start");
    o->end = copy(g, string(g, range, "End"));
    o->limit = number(g, range, "Limit");
    o->keys_only = truth(g, range, "KeysOnly");
}

static void read_operation(struct reading *g, struct datum *d, struct etcd_operation *o)
{
    const struct datum *type = field(g, d, "Type", DATUM_STRING);
    if (datum_is(type, "range-operation")) {
        read_range(g, required(g, d, "Range", DATUM_MAP), o);
    } else if (datum_is(type, "put-operation")) {
        struct datum *put = required(g, d, "Put", DATUM_MAP);
        o->type = ETCD_PUT;
        o->kv = read_kv(g, put, read_key(g, put, "Key"));
        o->kv.value->puts++;
    } else if (datum_is(type, "delete-operation")) {
        o->type = ETCD_DELETE;
        o->kv.key = read_key(g, required(g, d, "Delete", DATUM_MAP), "Key");
    } else {
        refuse(g, "Type", "is none of range-operation, put-operation and delete-operation");
    }
}

static void read_txn(struct reading *g, struct datum *txn, struct etcd_request *q)
{
    static const char *const branches[] = {"OperationsOnSuccess", "OperationsOnFailure"};
    for (struct datum *d = first_of(g, txn, "Conditions"); d != NULL; d = d->next) {
        struct etcd_kv *condition = ARRAY_PUSH(g->mem, q->conditions);
        condition->key = read_key(g, d, "Key");
        condition->mod = number(g, d, "ExpectedRevision");
        condition->version = number(g, d, "ExpectedVersion");
    }
    for (size_t i = 0; i < 2; i++) {
        for (struct datum *d = first_of(g, txn, branches[i]); d != NULL && !g->failed;
             d = d->next) {
            read_operation(g, d, ARRAY_PUSH(g->mem, q->branches[i]));
        }
    }
}

static void read_input(struct reading *g, struct datum *input, struct etcd_request *q)
{
    const struct datum *type = field(g, input, "Type", DATUM_STRING);
    if (datum_is(type, "range")) {
        struct datum *range = required(g, input, "Range", DATUM_MAP);
        q->type = ETCD_RANGE;
        q->number = number(g, range, "Revision");
        read_range(g, range, ARRAY_PUSH(g->mem, q->branches[0]));
    } else if (datum_is(type, "txn")) {
        q->type = ETCD_TXN;
        read_txn(g, required(g, input, "Txn", DATUM_MAP), q);
    } else if (datum_is(type, "leaseGrant")) {
        q->type = ETCD_GRANT;
        q->number = number(g, required(g, input, "LeaseGrant", DATUM_MAP), "LeaseID");
    } else if (datum_is(type, "leaseRevoke")) {
        q->type = ETCD_REVOKE;
        q->number = number(g, required(g, input, "LeaseRevoke", DATUM_MAP), "LeaseID");
    } else if (datum_is(type, "compact")) {
        q->type = ETCD_COMPACT;
        q->number = number(g, required(g, input, "Compact", DATUM_MAP), "Revision");
    } else if (datum_is(type, "defragment")) {
        q->type = ETCD_DEFRAGMENT;
    } else {
        refuse(g, "Type", "is none of range, txn, leaseGrant, leaseRevoke, compact and defragment");
    }
}

/* Adds the next result of the branch that the answer names. */
static void read_result(struct reading *g, struct datum *result, struct etcd_request *q)
{
    if (q->results++ >= q->branches[q->failure].count) {
        return; /* the model rejects the number of results */
    }
    struct etcd_operation *o = &q->branches[q->failure].items[q->results - 1];
    int64_t count = number(g, result, "Count");
    int64_t deleted = number(g, result, "Deleted");
    for (struct datum *d = first_of(g, result, "KVs"); d != NULL; d = d->next) {
        struct etcd_kv kv = read_kv(g, d, read_key(g, d, "Key"));
        *ARRAY_PUSH(g->mem, o->shown) = kv;
    }
    bool other_type = o->type == ETCD_RANGE ? deleted != 0 : count != 0 || o->shown.count > 0;
    o->count = other_type ? -1 : o->type == ETCD_RANGE ? count : deleted;
}

static void read_output(struct reading *g, struct datum *output, struct etcd_request *q)
{
    int64_t revision = number(g, output, "Revision");
    struct slice error = string(g, output, "ClientError");
    q->compacted = text_find(error, "has been compacted") >= 0;
    q->future = text_find(error, "future revision") >= 0;
    if (q->compacted || q->future) {
        g->report->has_compacted = g->report->has_compacted || q->compacted;
        return;
    }
    if (error.len > 0 || string(g, output, "Error").len > 0 ||
        truth(g, output, "PartialResponse") || truth(g, output, "Persisted")) {
        q->op.end = NO_RETURN;
        return;
    }
    if (q->op.end < q->op.call || q->op.end == NO_RETURN) {
        refuse(g, "Return", "is missing, or before Call");
    }
    if (q->type == ETCD_RANGE) {
        read_result(g, required(g, output, "Range", DATUM_MAP), q);
    } else if (q->type == ETCD_TXN) {
        struct datum *txn = required(g, output, "Txn", DATUM_MAP);
        q->failure = truth(g, txn, "Failure");
        for (struct datum *d = first_of(g, txn, "Results"); d != NULL; d = d->next) {
            read_result(g, d, q);
        }
    }
    if (q->type != ETCD_COMPACT && q->type != ETCD_DEFRAGMENT) {
        q->revision = etcd_revision(g->report, revision);
    }
}

static void read_request(struct reading *g, struct datum *d)
{
    struct etcd_request *q = mem_zalloc(g->mem, 1, sizeof(*q));
    q->file = g->file;
    q->line = g->line;
    read_input(g, required(g, d, "Input", DATUM_MAP), q);
    (void)required(g, d, "Call", DATUM_ATOM);
    q->op.call = number(g, d, "Call");
    q->op.end = number(g, d, "Return");
    read_output(g, required(g, d, "Output", DATUM_MAP), q);
    *ARRAY_PUSH(g->mem, g->report->requests) = &q->op;
    g->report->r->unknown += q->op.end == NO_RETURN;
    if (g->report->r->requests++ == RECORDED_REQUESTS_MAX) {
        refuse(g, "", "the report has more than 2 million requests");
    }
}

/* Moves a watch on to the revision of an event or of a progress notification. */
static void advance(struct reading *g, struct etcd_watch *w, int64_t revision, bool may_repeat)
{
    if ((revision < w->last || (revision == w->last && !may_repeat)) &&
        g->report->disorder.len == 0) {
        buf_printf(&g->report->disorder,
                   "%s:%zu: revision %lld arrives when the watch is past revision %lld", w->file,
                   w->line, (long long)revision, (long long)w->last);
    }
    w->last = revision;
}

static void read_event(struct reading *g, struct datum *d, struct etcd_event *e)
{
    struct datum *previous = field(g, d, "PrevValue", DATUM_MAP);
    e->kv = read_kv(g, d, read_key(g, d, "Key"));
    e->kv.mod = number(g, d, "Revision");
    e->kv.value =
        datum_is(required(g, d, "Type", DATUM_STRING), "delete-operation") ? NULL : e->kv.value;
    e->creates = truth(g, d, "IsCreate");
    g->report->has_creates = g->report->has_creates || e->creates;
    if (previous != NULL) {
        e->previous = read_kv(g, previous, e->kv.key);
    }
}

static void read_watch(struct reading *g, struct datum *d)
{
    struct etcd_watch *w = ARRAY_PUSH(g->mem, g->report->watches);
    struct datum *request = required(g, d, "Request", DATUM_MAP);
    w->file = g->file;
    w->line = g->line;
    w->key = read_key(g, request, "Key")->name;
    w->prefix = truth(g, request, "WithPrefix");
    w->first = number(g, request, "Revision");
    for (struct datum *answer = first_of(g, d, "Responses"); answer != NULL;
         answer = answer->next) {
        struct datum *first = first_of(g, answer, "Events");
        int64_t header = number(g, answer, "Revision");
        for (struct datum *event = first; event != NULL; event = event->next) {
            struct etcd_event *e = ARRAY_PUSH(g->mem, w->events);
            read_event(g, event, e);
            w->first = w->first > 0 ? w->first : e->kv.mod;
            w->last = w->last < w->first ? w->first - 1 : w->last;
            advance(g, w, e->kv.mod, event != first);
        }
        if (truth(g, answer, "IsProgressNotify")) {
            advance(g, w, header, true);
        }
    }
    w->first = w->first > 0 ? w->first : INT64_MAX;
}

/* Warns once of each field that has a value, was not read, and is not known to be irrelevant. */
static void warn_of_unread(struct reading *g, const struct datum *object)
{
    static const char irrelevant[] =
        " ClientId Metadata member-id Time Error WithProgressNotify WithPrevKV ";
    for (const struct datum *key = object->first; key != NULL; key = key->next) {
        if (object->kind != DATUM_MAP) {
            warn_of_unread(g, key);
            continue;
        }
        struct slice name = key->text;
        const struct datum *value = key = key->next;
        bool zero = value->text.len == 0 || datum_is(value, "0") || datum_is(value, "false") ||
                    datum_is(value, "null");
        if (value->read) {
            warn_of_unread(g, value);
        } else if (!zero && g->report->ignored.count < WARNINGS_MAX &&
                   map_put(&g->report->ignored, hash64(name.ptr, name.len, 0), g->report) == NULL) {
            buf_clear(&g->scratch);
            buf_printf(&g->scratch, " %.60s ", (const char *)copy(g, name).ptr);
            if (strstr(irrelevant, buf_cstr(&g->scratch)) == NULL) {
                buf_printf(&g->report->r->warnings, "%s: line %zu: the field%sis ignored\n",
                           g->file, g->line, buf_cstr(&g->scratch));
            }
        }
    }
}

int etcd_read(struct etcd_report *report, const struct recorded_file *file)
{
    struct reading g = {.report = report, .mem = report->r->mem, .file = file->name};
    struct datum_list list = datum_list_of(g.mem, file->text, true);
    buf_init(&g.scratch, g.mem);
    for (struct datum *d; !g.failed && (d = datum_list_next(&list)) != NULL;) {
        g.line = list.line;
        (datum_get(d, "Request") != NULL ? read_watch : read_request)(&g, d);
        if (!g.failed) {
            warn_of_unread(&g, d);
        }
        datum_free(g.mem, d);
    }
    if (list.in.wrong != NULL) {
        g.line = list.line;
        refuse(&g, "", list.in.wrong);
    }
    return g.failed ? ERR_INVALID : 0;
}
