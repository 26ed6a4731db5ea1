/* Pairs the events of a Jepsen history into requests on registers, and checks them.
 *
 * A history does not say what its values consist of, how its registers began, or why a :cas has
 * failed. Before it is called wrong, the other readings that its form allows are tried. */
#include "jepsen.h"

#include "base/each.h"
#include "base/map.h"

/* What surrounds the value V of a register. Jepsen's test of etcd has [KEY [VERSION V]]. */
struct shape {
    bool keyed;     /* [KEY ...]: independent registers */
    bool versioned; /* [VERSION V]: how many writes the register has had; nil in an invocation */
};

struct reading {
    struct events events;
    struct recorded *r;
    struct register_value initial;
    struct shape shape;
    bool by_time;      /* true: :time says when events happened; false: their order does */
    bool without_nils; /* true: a read of nil says nothing */
    /* true if a :fail without an error can have another reason than a failed comparison */
    bool hides_errors;
    struct map open; /* from the hash of a process to its request */
    ARRAY(struct search_op *) ops;
};

static const struct datum nil = {.text = {(const uint8_t *)"nil", 3},
                                 .source = {(const uint8_t *)"nil", 3}};

static bool is_pair(const struct datum *d)
{
    return d->kind == DATUM_LIST && d->count == 2;
}

static struct register_value value_of(const struct datum *d)
{
    return (struct register_value){datum_hash(d), d->source};
}

/* Returns the value of an event, which the caller frees. */
static struct datum *parse_value(const struct reading *g, const struct event *e)
{
    bool json = g->events.json && e->value.len > 0;
    struct datum_reader in = datum_reader_of(g->r->mem, e->value.len > 0 ? e->value : nil.text);
    return json ? datum_json(&in) : datum_edn(&in);
}

/* The shape of the values -----------------------------------------------------------------------*/

/* Signs of versions in whole values, or in what follows their keys. */
struct version_signs {
    bool asked;    /* an invocation is [nil V] */
    bool told;     /* an answer is [NUMBER V], or a read is invoked with [nil nil] */
    bool excluded; /* an invocation is something else */
};

struct signs {
    struct version_signs versions[2];
    bool keyed_read; /* a read is invoked with a pair */
    bool keyed_cas;  /* a :cas is invoked with [KEY [OLD NEW]], and KEY is unlike a pair or nil */
    bool keyless;    /* a value cannot have a key */
};

static void note_version(struct version_signs *s, const struct event *e, const struct datum *v)
{
    uint64_t number = 0;
    bool read = e->function == REGISTER_READ;
    if (e->type == EVENT_OK) {
        s->told |= is_pair(v) && datum_natural(v->first, &number);
    } else if (is_pair(v) && datum_is_nil(v->first) &&
               (e->function != REGISTER_CAS || is_pair(v->first->next))) {
        s->asked = true;
        s->told |= read;
    } else {
        s->excluded |= !read || !datum_is_nil(v);
    }
}

static struct signs find_signs(const struct reading *g)
{
    struct signs s = {.keyless = false};
    ARRAY_EACH (e, g->events.list) {
        if (e->type != EVENT_INVOKE && e->type != EVENT_OK) {
            continue;
        }
        struct datum *v = parse_value(g, e);
        bool read = e->function == REGISTER_READ;
        bool cas = e->function == REGISTER_CAS;
        bool has_key = is_pair(v) && (!cas || is_pair(v->first->next));
        note_version(&s.versions[0], e, v);
        note_version(&s.versions[1], e, is_pair(v) ? v->first->next : v);
        s.keyed_read |= read && has_key && e->type == EVENT_INVOKE;
        s.keyed_cas |= cas && has_key && v->first->kind != DATUM_LIST && !datum_is_nil(v->first);
        s.keyless |= !has_key && (!datum_is_nil(v) || (!read && e->type == EVENT_INVOKE));
        datum_free(g->r->mem, v);
    }
    return s;
}

static bool has_versions(const struct version_signs *s)
{
    return s->asked && s->told && !s->excluded;
}

static struct shape shape_of(const struct signs *s)
{
    if (has_versions(&s->versions[0])) {
        return (struct shape){.versioned = true};
    }
    bool versioned = has_versions(&s->versions[1]);
    return (struct shape){versioned || s->keyed_read || (s->keyed_cas && !s->keyless), versioned};
}

static bool shape_named(const char *name, struct shape *shape)
{
    static const char *const names[] = {"plain", "keyed", "versioned", "keyed-versioned"};
    for (unsigned i = 0; i < 4; i++) {
        if (strcmp(name, names[i]) == 0) {
            *shape = (struct shape){(i & 1) != 0, (i & 2) != 0};
            return true;
        }
    }
    return false;
}

/* Requests --------------------------------------------------------------------------------------*/

static int read_parts(const struct reading *g, const struct datum *value, struct register_op *op)
{
    bool read = op->function == REGISTER_READ;
    uint64_t version = 0;
    if (g->shape.keyed && is_pair(value)) {
        op->key = datum_hash(value->first);
        value = value->first->next;
    } else if (g->shape.keyed && !(read && datum_is_nil(value))) {
        return events_refuse(&g->events, "the values of this history are [KEY VALUE], but this is ",
                             value->source);
    }
    if (g->shape.versioned && is_pair(value) &&
        (datum_is_nil(value->first) ||
         (datum_natural(value->first, &version) && version < INT64_MAX / 2))) {
        op->version = datum_is_nil(value->first) ? NO_VERSION : (int64_t)version;
        value = value->first->next;
    } else if (g->shape.versioned && !(read && datum_is_nil(value))) {
        return events_refuse(&g->events,
                             "the values of this history are [VERSION VALUE], but this is ",
                             value->source);
    }
    if (op->function != REGISTER_CAS) {
        *(read ? &op->expected : &op->value) = value_of(value);
    } else if (is_pair(value)) {
        op->expected = value_of(value->first);
        op->value = value_of(value->first->next);
    } else {
        return events_refuse(&g->events, "the value of :cas is [OLD NEW], not ", value->source);
    }
    return 0;
}

static int read_operands(const struct reading *g, const struct event *e, struct register_op *op)
{
    struct datum *value = parse_value(g, e);
    int err = 0;
    op->key = e->key != 0 && !g->shape.keyed ? e->key : op->key;
    /* The completion of a write need not repeat its value. */
    if (e->type == EVENT_INVOKE || e->function == REGISTER_READ || !datum_is_nil(value)) {
        op->written = value->source;
        err = read_parts(g, value, op);
    }
    datum_free(g->r->mem, value);
    return err;
}

static int invoke(struct reading *g, const struct event *e, int64_t now)
{
    struct register_op *op = mem_alloc(g->r->mem, sizeof(*op));
    *op = (struct register_op){.op = {.call = now, .end = NO_RETURN},
                               .function = e->function,
                               .line = e->line,
                               .process = e->process};
    *ARRAY_PUSH(g->r->mem, g->ops) = &op->op;
    g->r->requests++;
    g->r->unknown++;
    if (map_put(&g->open, e->process_hash, op) != NULL) {
        return events_refuse(
            &g->events, "a second :invoke before the first is completed, by process ", e->process);
    }
    int err = read_operands(g, e, op);
    op->version = NO_VERSION; /* only an answer tells it */
    return err;
}

static int complete(struct reading *g, const struct event *e, int64_t now)
{
    struct register_op *op = map_remove(&g->open, e->process_hash);
    if (op == NULL || op->function != e->function) {
        return events_refuse(
            &g->events, "this completes a request that was not invoked by process ", e->process);
    }
    op->end_line = e->line;
    if (e->type == EVENT_INFO) {
        return 0;
    }
    g->r->unknown--;
    now = now > op->op.call ? now : op->op.call;
    if (e->type == EVENT_FAIL) {
        bool explained = e->has_error || !slice_eq(e->value, op->written);
        g->hides_errors = g->hides_errors || (op->function != REGISTER_CAS && !explained);
        op->failed = true;
        op->op.end = op->function == REGISTER_CAS && !explained ? now : NO_RETURN;
        return 0;
    }
    struct register_op invoked = *op;
    op->op.end = now;
    int err = read_operands(g, e, op);
    bool other_key = op->key != invoked.key && invoked.key != 0;
    if (err == 0 &&
        (other_key || op->value.hash != invoked.value.hash ||
         (op->function != REGISTER_READ && op->key != invoked.key) ||
         (op->function == REGISTER_CAS && op->expected.hash != invoked.expected.hash))) {
        return events_refuse(&g->events,
                             "this request was invoked with another value: ", invoked.written);
    }
    return err;
}

static int pair_events(struct reading *g)
{
    int err = 0;
    g->r->requests = g->r->unknown = 0;
    g->ops.count = 0;
    map_init(&g->open, g->r->mem);
    for (size_t i = 0; i < g->events.list.count && err == 0; i++) {
        const struct event *e = &g->events.list.items[i];
        g->events.line = e->line;
        err = (e->type == EVENT_INVOKE ? invoke : complete)(g, e,
                                                            (int64_t)(g->by_time ? e->time : i));
    }
    map_fini(&g->open);
    return err;
}

/* Drops the requests that say nothing about a register, and returns true if there were any. With
 * `compares`, a compare-and-swap that has failed without an error stays. */
static bool drop_silent(struct reading *g, bool compares)
{
    size_t before = g->ops.count;
    uint64_t nil_hash = datum_hash(&nil);
    g->ops.count = 0;
    for (size_t i = 0; i < before; i++) {
        const struct register_op *op = (const struct register_op *)g->ops.items[i];
        bool answered = op->op.end != NO_RETURN;
        bool tells = answered && !(g->without_nils && op->expected.hash == nil_hash);
        if (op->failed ? answered && compares : tells || op->function != REGISTER_READ) {
            g->ops.items[g->ops.count++] = g->ops.items[i];
        }
    }
    return g->ops.count < before;
}

/* Readings --------------------------------------------------------------------------------------*/

/* Checks the requests once more. Returns true if they are linearizable now. */
static bool passes_from(const struct reading *g, struct register_value initial)
{
    struct recorded other = *g->r;
    buf_init(&other.reason, other.mem);
    registers_check(&other, g->ops.items, g->ops.count, initial);
    if (other.result != RECORDED_VIOLATED || initial.hash == g->initial.hash) {
        g->r->result = other.result;
        g->r->reason = other.reason;
        g->r->named = other.named;
    }
    return other.result == RECORDED_LINEARIZABLE;
}

static void check_requests(struct reading *g)
{
    const struct datum zero = {.text = slice_str("0"), .source = slice_str("0")};
    struct recorded *r = g->r;
    (void)drop_silent(g, !g->hides_errors);
    registers_check(r, g->ops.items, g->ops.count, g->initial);
    if (r->result == RECORDED_VIOLATED && drop_silent(g, false) && passes_from(g, g->initial)) {
        buf_add_str(&r->warnings, "a :cas fails without an error, although the register has the "
                                  "expected value; for Jepsen, :fail means only that it had no "
                                  "effect\n");
    }
    /* The registers of Knossos's own tests, and of several tests of Jepsen, begin with 0. */
    if (r->result == RECORDED_VIOLATED && r->initial == NULL && !g->shape.versioned &&
        passes_from(g, value_of(&zero))) {
        buf_add_str(&r->warnings,
                    "this holds only if registers begin with 0; if not: --initial nil\n");
    }
}

/* Returns the result of another reading of the same events; "undecided" if they do not fit it. */
static enum recorded_result result_of(struct reading other)
{
    struct recorded r = *other.r;
    buf_init(&r.reason, r.mem);
    buf_init(&r.warnings, r.mem);
    other.r = other.events.r = &r;
    if (pair_events(&other) != 0) {
        return RECORDED_UNDECIDED;
    }
    check_requests(&other);
    return r.result;
}

static void call_ambiguous(struct recorded *r, const char *why)
{
    struct buf reason = {.mem = r->mem};
    buf_printf(&reason, "the history is ambiguous: %s%s", why, buf_cstr(&r->reason));
    r->reason = reason;
    r->result = RECORDED_UNDECIDED;
}

/* True if every event has a :time, and these are not in the order of the events. */
static bool has_other_times(const struct events *events)
{
    bool other = false;
    for (size_t i = 0; i < events->list.count; i++) {
        if (events->list.items[i].time >= NO_RETURN) {
            return false;
        }
        other = other || (i > 0 && events->list.items[i].time < events->list.items[i - 1].time);
    }
    return other;
}

static void try_other_readings(const struct reading *g, bool may_be_keyed)
{
    struct recorded *r = g->r;
    struct reading keyed = *g;
    struct reading timed = *g;
    struct reading lenient = *g;
    keyed.shape.keyed = timed.by_time = lenient.without_nils = true;
    if (r->result == RECORDED_VIOLATED && may_be_keyed &&
        result_of(keyed) == RECORDED_LINEARIZABLE) {
        call_ambiguous(r, "it is linearizable if its values are [KEY VALUE] (--values keyed), but "
                          "not if one register holds these pairs (--values plain):\n");
    }
    enum recorded_result by_time = r->result != RECORDED_UNDECIDED && has_other_times(&g->events)
                                       ? result_of(timed)
                                       : RECORDED_UNDECIDED;
    if (r->result == RECORDED_VIOLATED && by_time == RECORDED_LINEARIZABLE) {
        call_ambiguous(r, "it is linearizable in the order of :time, but not in the order of its "
                          "events; sort them by :time, or remove :time:\n");
    } else if (r->result == RECORDED_LINEARIZABLE && by_time == RECORDED_VIOLATED) {
        buf_add_str(&r->warnings,
                    "this holds only in the order of the events, not in that of "
                    ":time; if one clock gave these times, sort the events by them\n");
    } else if (r->result == RECORDED_VIOLATED && result_of(lenient) == RECORDED_LINEARIZABLE) {
        buf_add_str(&r->warnings, "this holds only if a read of nil has found the register empty; "
                                  "Knossos accepts such a read in any state\n");
    }
    if (r->result == RECORDED_VIOLATED && g->events.odd_field.len > 0) {
        buf_printf(&r->warnings,
                   "the field %.*s is ignored; if it names a register, call it :key\n",
                   (int)g->events.odd_field.len, (const char *)g->events.odd_field.ptr);
    }
}

static int read_options(struct reading *g)
{
    struct recorded *r = g->r;
    struct slice text = slice_str(r->initial != NULL ? r->initial : "nil");
    struct datum_reader in = datum_reader_of(r->mem, text);
    const struct datum *initial = g->events.json ? datum_json(&in) : NULL;
    if (initial == NULL || in.wrong != NULL || datum_edn_peek(&in) >= 0) {
        in = datum_reader_of(r->mem, text);
        initial = datum_edn(&in);
    }
    if (datum_edn_peek(&in) >= 0 || in.wrong != NULL) {
        buf_add_str(&r->reason, "--initial is one value in EDN or JSON, such as 0 or nil");
        return ERR_INVALID;
    }
    g->initial = value_of(initial);
    if (r->values != NULL && !shape_named(r->values, &g->shape)) {
        buf_add_str(&r->reason, "--values is plain, keyed, versioned or keyed-versioned");
        return ERR_INVALID;
    }
    return 0;
}

int recorded_jepsen(struct recorded *r, struct slice text)
{
    struct reading g = {.events = {.r = r}, .r = r};
    if (events_read(&g.events, text) != 0 || read_options(&g) != 0) {
        return ERR_INVALID;
    }
    const struct signs signs = find_signs(&g);
    g.shape = r->values != NULL ? g.shape : shape_of(&signs);
    if (pair_events(&g) != 0) {
        return ERR_INVALID;
    }
    if (r->unknown == r->requests) {
        r->result = RECORDED_UNDECIDED;
        buf_add_str(&r->reason, "no request got a response");
        return 0;
    }
    check_requests(&g);
    memset(&g.ops, 0, sizeof(g.ops)); /* each reading grows an array of its own */
    try_other_readings(&g,
                       r->values == NULL && !g.shape.keyed && !g.shape.versioned && !signs.keyless);
    return 0;
}
