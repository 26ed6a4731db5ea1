/* Reads Jepsen's histories. An event is a line of a log, or a map in EDN:
 *
 *   INFO  jepsen.util - 2  :invoke  :cas  [3 0]
 *   {:process 2, :type :invoke, :f :cas, :value [3 0]}
 *
 * Events are in the order of real time. A process completes its :invoke with :ok, with :fail (no
 * effect) or with :info (outcome unknown). With independent keys, each value is [KEY VALUE]. */
#include "base/array.h"
#include "base/hash.h"
#include "base/map.h"
#include "base/text.h"
#include "datum.h"
#include "register.h"

struct event {
    struct slice process;
    struct slice type;
    struct slice function;
    const struct datum *value;
    const struct datum *key; /* NULL: the event has no :key */
    bool has_error;
};

struct reading {
    struct recorded *r;
    /* The file is read twice. The first pass only finds out whether values are [KEY VALUE]. */
    bool first_pass;
    bool keyed;
    /* true if a :fail without an error can have another reason than a failed comparison */
    bool hides_errors;
    size_t line;
    int64_t events;
    struct map open; /* from the hash of a process to its request */
    ARRAY(struct search_op *) ops;
};

static const struct datum nil = {.text = {(const uint8_t *)"nil", 3}};

static int refuse(const struct reading *g, const char *cause, struct slice word)
{
    buf_printf(&g->r->reason, "line %zu: %s", g->line, cause);
    buf_add(&g->r->reason, word.ptr, word.len < 60 ? word.len : 60);
    return ERR_INVALID;
}

static bool is_pair(const struct datum *d)
{
    return d->kind == DATUM_LIST && d->count == 2;
}

static struct register_value value_of(const struct datum *d)
{
    return (struct register_value){datum_hash(d), d->text};
}

static bool is_type(struct slice word)
{
    return slice_eq_str(word, ":invoke") || slice_eq_str(word, ":ok") ||
           slice_eq_str(word, ":fail") || slice_eq_str(word, ":info");
}

static int read_operands(const struct reading *g, const struct event *e, struct register_op *op)
{
    const struct datum *value = e->value;
    op->written = value->text;
    op->key = e->key != NULL ? datum_hash(e->key) : op->key;
    if (g->keyed) {
        if (!is_pair(value)) {
            return refuse(g, "other values of this history are [KEY VALUE], but this is ",
                          value->text);
        }
        op->key = datum_hash(value->first);
        value = value->first->next;
    }
    if (op->function != REGISTER_CAS) {
        *(op->function == REGISTER_READ ? &op->expected : &op->value) = value_of(value);
    } else if (is_pair(value)) {
        op->expected = value_of(value->first);
        op->value = value_of(value->first->next);
    } else {
        return refuse(g, "the value of :cas is [OLD NEW], not ", value->text);
    }
    return 0;
}

static int invoke(struct reading *g, const struct event *e, enum register_function function)
{
    if (g->r->requests++ == RECORDED_REQUESTS_MAX) {
        return refuse(g, "the history has more than 2 million requests", slice_str(""));
    }
    struct register_op *op = mem_alloc(g->r->mem, sizeof(*op));
    *op = (struct register_op){.op = {.call = g->events, .end = NO_RETURN},
                               .function = function,
                               .line = g->line,
                               .process = e->process};
    *ARRAY_PUSH(g->r->mem, g->ops) = &op->op;
    g->r->unknown++;
    if (map_put(&g->open, hash64(e->process.ptr, e->process.len, 0), op) != NULL) {
        return refuse(g, "a second :invoke before the first is completed, by process ", e->process);
    }
    return read_operands(g, e, op);
}

static int complete(struct reading *g, const struct event *e, enum register_function function)
{
    struct register_op *op = map_remove(&g->open, hash64(e->process.ptr, e->process.len, 0));
    if (op == NULL || op->function != function) {
        return refuse(g, "this completes a request that was not invoked by process ", e->process);
    }
    op->end_line = g->line;
    if (slice_eq_str(e->type, ":info")) {
        return 0;
    }
    g->r->unknown--;
    if (slice_eq_str(e->type, ":fail")) {
        bool explained = e->has_error || !slice_eq(e->value->text, op->written);
        g->hides_errors = g->hides_errors || (function != REGISTER_CAS && !explained);
        op->failed = true;
        op->op.end = function == REGISTER_CAS && !explained ? g->events : NO_RETURN;
        return 0;
    }
    struct register_op invoked = *op;
    op->op.end = g->events;
    int err = read_operands(g, e, op);
    if (err == 0 && (op->key != invoked.key || op->value.hash != invoked.value.hash ||
                     (function == REGISTER_CAS && op->expected.hash != invoked.expected.hash))) {
        return refuse(g, "this request was invoked with another value: ", invoked.written);
    }
    return err;
}

static int add_event(struct reading *g, const struct event *e)
{
    static const char *const functions[] = {":read", ":write", ":cas"};
    int function = REGISTER_READ;
    bool invokes = slice_eq_str(e->type, ":invoke");
    if (slice_eq_str(e->process, ":nemesis")) {
        return 0;
    }
    if (!is_type(e->type)) {
        return refuse(g, "the type is :invoke, :ok, :fail or :info, not ", e->type);
    }
    while (!slice_eq_str(e->function, functions[function])) {
        if (++function > REGISTER_CAS) {
            return refuse(g, "only registers with :read, :write and :cas are judged, not ",
                          e->function);
        }
    }
    if (g->first_pass) {
        const struct datum *v = e->value;
        g->keyed = g->keyed || (invokes && is_pair(v) &&
                                (function == REGISTER_READ ||
                                 (function == REGISTER_CAS && is_pair(v->first->next) &&
                                  v->first->kind != DATUM_LIST && !datum_is(v->first, "nil"))));
        return 0;
    }
    g->events++;
    return (invokes ? invoke : complete)(g, e, (enum register_function)function);
}

static int add_map(struct reading *g, const struct datum *map)
{
    const struct datum *process = datum_get(map, ":process");
    const struct datum *type = datum_get(map, ":type");
    const struct datum *function = datum_get(map, ":f");
    const struct datum *value = datum_get(map, ":value");
    if (process == NULL || type == NULL || function == NULL) {
        return refuse(g, "an event is a map with :process, :type and :f, not ", map->text);
    }
    /* Many EDN files were stripped of their errors, so any :fail may have had one. */
    const struct event e = {process->text,          type->text,
                            function->text,         value != NULL ? value : &nil,
                            datum_get(map, ":key"), true};
    return add_event(g, &e);
}

/* Reads maps that follow each other, alone or in one vector or list. */
static int read_edn(struct reading *g, struct slice text)
{
    struct datum_reader in = datum_reader_of(g->r->mem, text);
    int open = datum_edn_peek(&in);
    int close = open == '[' ? ']' : open == '(' ? ')' : -1;
    int err = 0;
    in.rest = slice_from(in.rest, close >= 0 ? 1 : 0);
    for (int c = datum_edn_peek(&in); err == 0 && c >= 0 && c != close; c = datum_edn_peek(&in)) {
        g->line = datum_line(&in);
        struct datum *map = datum_edn(&in);
        err = in.wrong == NULL ? add_map(g, map) : 0;
        datum_free(in.mem, map);
    }
    if (err == 0 && in.wrong == NULL && close >= 0) {
        in.wrong = in.rest.len == 0 ? "the history is cut off: its bracket is not closed" : NULL;
        in.rest = slice_from(in.rest, 1);
        in.wrong = datum_edn_peek(&in) >= 0 ? "text follows the end of the history" : in.wrong;
    }
    g->line = datum_line(&in);
    return err == 0 && in.wrong != NULL ? refuse(g, in.wrong, slice_str("")) : err;
}

/* Finds process, type and function in a line of a log, and leaves the rest in *line. The process
 * follows the name of the logger, or begins the line as in history.txt. */
static bool find_event(struct slice *line, struct event *e)
{
    bool logged = false;
    bool may_begin = true;
    while (line->len > 0) {
        uint64_t number = 0;
        struct slice word = text_word(line);
        if (may_begin && (slice_to_u64(word, &number) == 0 || slice_eq_str(word, ":nemesis"))) {
            struct slice rest = *line;
            e->process = word;
            e->type = text_word(&rest);
            if (logged || slice_starts_with(e->type, ":")) {
                e->function = text_word(&rest);
                *line = rest;
                return true;
            }
        }
        logged = slice_starts_with(word, "jepsen.util") ||
                 slice_starts_with(word, "jepsen.print") || (logged && slice_eq_str(word, "-"));
        may_begin = logged || slice_eq_str(word, "-") || slice_starts_with(word, "jepsen.");
    }
    return false;
}

static int read_log(struct reading *g, struct slice text)
{
    size_t others = 0;
    size_t first_other = 0;
    bool any = false;
    int err = 0;
    for (g->line = 1; text.len > 0 && err == 0; g->line++) {
        struct slice line = text_trim(text_line(&text));
        struct event e = {.key = NULL};
        if (line.len == 0) {
            continue;
        }
        if (!find_event(&line, &e)) {
            first_other = others++ == 0 ? g->line : first_other;
        } else if (!slice_eq_str(e.process, ":nemesis")) {
            struct datum_reader in = datum_reader_of(g->r->mem, line);
            struct datum *value = datum_edn(&in);
            e.value = value;
            e.has_error = in.rest.len > 0;
            err = in.wrong != NULL ? refuse(g, in.wrong, slice_str("")) : add_event(g, &e);
            datum_free(in.mem, value);
            any = true;
        }
    }
    if (!any && others > 0) {
        g->line = first_other;
        return refuse(g, "this is no history: neither JSON objects, nor a log or EDN of Jepsen",
                      slice_str(""));
    }
    if (others > 0 && !g->first_pass) {
        buf_printf(&g->r->warnings, "lines without an event are ignored: %zu, from line %zu on\n",
                   others, first_other);
    }
    return err;
}

static bool is_edn(struct mem *mem, struct slice text)
{
    struct datum_reader in = datum_reader_of(mem, text);
    int c = datum_edn_peek(&in);
    if (c == '[' || c == '(') {
        in.rest = slice_from(in.rest, 1);
        c = datum_edn_peek(&in);
    }
    return c < 0 || c == '{' || c == ']' || c == ')' ||
           (c == '#' && !slice_starts_with(in.rest, "# "));
}

/* Drops the requests that say nothing about a register. With `compares`, a compare-and-swap that
 * has failed without an error stays. */
static void drop_silent(struct reading *g, bool compares)
{
    size_t kept = 0;
    for (size_t i = 0; i < g->ops.count; i++) {
        const struct register_op *op = (const struct register_op *)g->ops.items[i];
        bool answered = op->op.end != NO_RETURN;
        if (op->failed ? answered && compares : answered || op->function != REGISTER_READ) {
            g->ops.items[kept++] = g->ops.items[i];
        }
    }
    g->ops.count = kept;
}

/* A history does not say how its register began, or why a :cas has failed. Says so if the violation
 * depends on one of these. Knossos's own tests use a register that begins with 0. */
static void try_other_conventions(struct reading *g, bool edn, const struct datum *initial)
{
    const struct datum zero = {.text = slice_str("0")};
    struct recorded *r = g->r;
    struct recorded other = *r;
    size_t before = g->ops.count;
    bool from_zero = edn && r->initial == NULL;
    buf_init(&other.reason, r->mem);
    drop_silent(g, false);
    if (from_zero || g->ops.count < before) {
        registers_judge(&other, g->ops.items, g->ops.count, value_of(from_zero ? &zero : initial));
    }
    if (other.result == RECORDED_LINEARIZABLE && from_zero) {
        r->result = other.result;
        r->reason = other.reason;
        buf_add_str(&r->warnings,
                    "this holds only if registers begin with 0; if not: --initial nil\n");
    } else if (other.result == RECORDED_LINEARIZABLE) {
        buf_add_str(&r->warnings,
                    "this holds only if a :cas that failed without an error found another value\n");
    }
}

int recorded_jepsen(struct recorded *r, struct slice text)
{
    struct reading g = {.r = r};
    struct datum_reader in =
        datum_reader_of(r->mem, slice_str(r->initial != NULL ? r->initial : "nil"));
    const struct datum *initial = datum_edn(&in);
    bool edn = is_edn(r->mem, text);
    if (datum_edn_peek(&in) >= 0 || in.wrong != NULL) {
        buf_add_str(&r->reason, "--initial is one value in EDN, such as 0 or nil");
        return ERR_INVALID;
    }
    r->format = edn ? "Jepsen EDN" : "Jepsen log";
    map_init(&g.open, r->mem);
    for (int pass = 0; pass < 2; pass++) {
        g.first_pass = pass == 0;
        if ((edn ? read_edn : read_log)(&g, text) != 0) {
            return ERR_INVALID;
        }
    }
    if (r->unknown == r->requests) {
        r->result = RECORDED_UNDECIDED;
        buf_add_str(&r->reason, "no request was answered");
        return 0;
    }
    drop_silent(&g, !g.hides_errors);
    registers_judge(r, g.ops.items, g.ops.count, value_of(initial));
    if (r->result == RECORDED_VIOLATED) {
        try_other_conventions(&g, edn, initial);
    }
    return 0;
}
