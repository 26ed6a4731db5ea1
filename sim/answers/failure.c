/* The text of a violation: the rule, what is wrong, and the calls. */
#include "audit.h"
#include "base/duration.h"
#include "base/fmt.h"
#include "fields.h"

static const char *const rules[][2] = {
#define X(NAME, checker, name) {checker, name},
    ANSWER_RULES(X)
#undef X
};

static const char *const laws[][2] = {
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

void audit_fail(struct audit *a, enum answer_rule rule, const struct exchange *x,
                const struct exchange *witness, const char *format, ...)
{
    struct answers_verdict *v = a->verdict;
    struct buf text = {.mem = a->scratch};
    size_t law = 0;
    va_list args;
    a->stopped = true;
    if (v->checker != NULL) {
        return;
    }
    if ((rule == LOST_WRITE || rule == STALE_READ) && witness != NULL &&
        witness->role == ROLE_WRITER && x->call->route->client->source == SOURCE_SETTLE) {
        rule = NOT_DURABLE;
    }
    v->checker = rules[rule][0];
    v->rule = rules[rule][1];
    v->call = (uint32_t)(x - a->exchanges);
    while (strcmp(laws[law][0], v->checker) != 0) {
        law++;
    }
    buf_printf(&text, "%s: %s\nrule: %s\n", v->checker, v->rule, laws[law][1]);
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    add_call(a, &text, x);
    if (witness != NULL && witness != x) {
        v->witness = (uint32_t)(witness - a->exchanges);
        buf_add_str(&text, "\nit contradicts");
        add_call(a, &text, witness);
    }
    fmt(v->text, sizeof(v->text), "%s", buf_cstr(&text));
}
