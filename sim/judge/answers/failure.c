/* The text of a violation: the rule, what is wrong, and the calls. */
#include "answers/stored.h"
#include "audit.h"
#include "base/duration.h"
#include "base/fmt.h"
#include "fields.h"

static const char *const rules[][2] = {
#define X(NAME, checker, name) {checker, name},
    ANSWER_RULES(X)
#undef X
};

_Static_assert(sizeof(rules) / sizeof(rules[0]) <= 64, "audit.broken has a bit for each rule");

/* The first row whose name begins the fingerprint applies. */
static const char *const laws[][2] = {
    {"lease/silent", "a member without faults answers each renewal"},
    {"lock/not", "a member without faults grants a free lock, and deletes the key of a client that "
                 "gives up (etcd, concurrency API)"},
    {"linearizability", "requests take effect in one order, each between its call and its answer "
                        "(thesis 6.3, linearizability)"},
    {"serializable-reads", "a serializable read returns a state that existed, and the answers "
                           "of one member do not go back while it runs (etcd, API guarantees)"},
    {"client", "a request takes effect at most once (thesis 6.3)"},
    {"durability", "an acknowledged write exists after any failure that the cluster can survive"},
    {"answer", "each field of an answer agrees with the request and the cluster (etcd, API)"},
    {"watch", "a watch receives every event of its range once, in the order of revisions, all "
              "events of a revision together (etcd, API guarantees)"},
    {"lock", "at each moment, a lock or election has one holder, whose key exists (etcd, "
             "concurrency API)"},
    {"lease", "a lease lives at least for its time to live after each renewal, and all its keys "
              "are deleted together when it ends (etcd, API: Lease)"},
    {"auth", "changes of users, roles and authentication take effect in the order of the log "
             "(etcd, API: Auth)"},
};

bool answers_own(const char *fingerprint)
{
    struct slice rest = slice_str(fingerprint);
    struct slice checker = slice_cut(&rest, '/');
    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        if (slice_eq_str(checker, rules[i][0]) && slice_eq_str(rest, rules[i][1])) {
            return true;
        }
    }
    return strcmp(fingerprint, "linearizability/undecided") == 0;
}

static void add_time(const struct audit *a, struct buf *out, int64_t time_ns)
{
    long long us = (time_ns - a->facts->zero_ns) / 1000;
    buf_add_str(out, us < 0 ? "-" : "");
    us = us < 0 ? -us : us;
    buf_printf(out, "%lld.%06lld", us / 1000000, us % 1000000);
}

static const char *member_name(const struct audit *a, const struct exchange *x)
{
    for (size_t i = 0; i < a->facts->start_count; i++) {
        if (a->facts->starts[i].member == x->member) {
            return a->facts->starts[i].name;
        }
    }
    return x->call->route->endpoint;
}

static void add_call(struct audit *a, struct buf *out, const struct exchange *x)
{
    const struct call *call = x->call;
    const void *request = call_request(call, a->scratch);
    void *response = call_response(call, a->scratch);
    buf_printf(out, "\n  %s", call->route->client->name);
    if (call->route->user != NULL) {
        buf_printf(out, " as %s", fields_quoted(a->scratch, slice_str(call->route->user)));
    }
    buf_printf(out, " to %s at ", member_name(a, x));
    add_time(a, out, call->sent_ns);
    buf_printf(out, ": %s %s", call_method_name(call->method),
               request != NULL ? fields_text(a->scratch, request) : "");
    if (x->outcome == OUTCOME_STREAM) {
        return;
    }
    if (call->end != CALL_END_OK && call->end != CALL_END_ERROR) {
        buf_add_str(out, "\n    no answer");
        return;
    }
    buf_add_str(out, "\n    answer at ");
    add_time(a, out, call->end_ns);
    if (call->end == CALL_END_ERROR) {
        buf_add_str(out, ": ");
        buf_add_slice(out, call_bytes_read(call->answer, &(struct buf){.mem = a->scratch}));
    } else if (response != NULL && *header_of(response) != NULL) {
        buf_printf(out, ", revision %lld: %s", (long long)(*header_of(response))->revision,
                   fields_text(a->scratch, response));
    }
}

/* Returns where the text of this violation belongs, or NULL if it is not reported. */
static char *add_violation(struct audit *a, enum answer_rule rule, const struct exchange *x,
                           const struct exchange *witness)
{
    struct answers_verdict *v = a->verdict;
    if (v->checker == NULL) {
        v->checker = rules[rule][0];
        v->rule = rules[rule][1];
        v->call = (uint32_t)(x - a->exchanges);
        v->witness =
            witness != NULL && witness != x ? (uint32_t)(witness - a->exchanges) : CALL_NONE;
        return v->text;
    }
    if (!a->resumed || a->broken & UINT64_C(1) << rule || v->further_count == ANSWERS_FURTHER_MAX) {
        return NULL;
    }
    struct answers_further *further = &v->further[v->further_count++];
    further->checker = rules[rule][0];
    further->rule = rules[rule][1];
    return further->text;
}

void audit_resume(struct audit *a)
{
    if (a->stopped && a->facts->every_rule) {
        a->stopped = false;
        a->resumed = true;
    }
}

void audit_fail(struct audit *a, enum answer_rule rule, const struct exchange *x,
                const struct exchange *witness, const char *format, ...)
{
    struct buf text = {.mem = a->scratch};
    size_t law = 0;
    va_list args;
    if ((rule == LOST_WRITE || rule == STALE_READ) && witness != NULL &&
        witness->role == ROLE_WRITER && x->call->route->client->source == SOURCE_SETTLE) {
        rule = NOT_DURABLE;
    }
    char *place = add_violation(a, rule, x, witness);
    a->stopped = true;
    a->resumed = false; /* what the same check finds next may be a consequence */
    if (place == NULL) {
        return;
    }
    a->broken |= UINT64_C(1) << rule;
    char fingerprint[64];
    fmt(fingerprint, sizeof(fingerprint), "%s/%s", rules[rule][0], rules[rule][1]);
    while (!slice_starts_with(slice_str(fingerprint), laws[law][0])) {
        law++;
    }
    buf_printf(&text, "%s: %s\nrule: %s\n", rules[rule][0], rules[rule][1], laws[law][1]);
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    add_call(a, &text, x);
    if (witness != NULL && witness != x) {
        buf_add_str(&text, "\nit contradicts");
        add_call(a, &text, witness);
    }
    fmt(place, ANSWERS_TEXT_BYTES, "%s", buf_cstr(&text));
}
