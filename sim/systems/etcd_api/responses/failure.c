/* The text of a violation: the rule, what is wrong, and the calls. */
#include "base/duration.h"
#include "base/fmt.h"
#include "deviation.h"
#include "fields.h"
#include "history/call_time.h"
#include "responses/serialized_calls.h"
#include "verifier.h"

bool responses_own(const char *fingerprint)
{
    const char *subject = rule_at(RULE_DECIDED)->subject;
    for (size_t i = 0; i < RULE_COUNT; i++) {
        if (strcmp(rule_at(i)->subject, subject) == 0 && strcmp(rule_at(i)->id, fingerprint) == 0) {
            return true;
        }
    }
    return false;
}

static void add_time(const struct verifier *a, struct buf *out, int64_t time_ns)
{
    call_time_write(out, time_ns - a->facts->zero_ns);
}

const char *responses_name(const struct responses_facts *facts, uint64_t member,
                           const char *otherwise)
{
    for (size_t i = 0; i < facts->start_count; i++) {
        if (facts->starts[i].member == member) {
            return facts->starts[i].name;
        }
    }
    return otherwise;
}

static void add_call(struct verifier *a, struct buf *out, const struct exchange *x)
{
    const struct call *call = x->call;
    const void *request = call_request(call, a->scratch);
    void *response = call_response(call, a->scratch);
    buf_printf(out, "\n  %s", call->route->client->name);
    if (call->route->user != NULL) {
        buf_printf(out, " as %s", fields_quoted(a->scratch, slice_str(call->route->user)));
    }
    buf_printf(out, " to %s at ", responses_name(a->facts, x->member, call->route->endpoint));
    add_time(a, out, call->sent_ns);
    buf_printf(out, ": %s %s", call_method_name(call->method),
               request != NULL ? fields_text(a->scratch, request) : "");
    if (x->outcome == OUTCOME_STREAM) {
        return;
    }
    if (call->end != CALL_END_OK && call->end != CALL_END_ERROR) {
        buf_add_str(out, "\n    no response");
        return;
    }
    buf_add_str(out, "\n    response at ");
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
static char *add_violation(struct verifier *a, enum rule_name rule, const struct exchange *x,
                           const struct exchange *witness)
{
    struct responses_verdict *v = a->verdict;
    uint32_t other =
        witness != NULL && witness != x ? (uint32_t)(witness - a->exchanges) : CALL_NONE;
    if (v->rule == NULL) {
        v->rule = rule_at(rule);
        v->call = (uint32_t)(x - a->exchanges);
        v->witness = other;
        v->watch = a->watch;
        v->objection = a->objection;
        suspects_note_failure(a, 0);
        return v->text;
    }
    if (!a->resumed || a->reported[rule] || v->further_count == RESPONSES_FURTHER_MAX) {
        return NULL;
    }
    struct responses_further *further = &v->further[v->further_count++];
    further->rule = rule_at(rule);
    further->call = (uint32_t)(x - a->exchanges);
    further->witness = other;
    further->watch = a->watch;
    further->objection = a->objection;
    suspects_note_failure(a, v->further_count);
    return further->text;
}

void verifier_resume(struct verifier *a)
{
    if (a->stopped && a->facts->every_rule) {
        a->stopped = false;
        a->resumed = true;
    }
}

const char *verifier_key(struct verifier *a, struct slice key)
{
    objection_add_key(&a->objection, key);
    return fields_quoted(a->scratch, key);
}

unsigned long long verifier_lease(struct verifier *a, int64_t id)
{
    a->objection.lease = id;
    return (unsigned long long)id;
}

void verifier_fail(struct verifier *a, enum rule_name rule, const struct exchange *x,
                   const struct exchange *witness, const char *format, ...)
{
    struct buf text = {.mem = a->scratch};
    va_list args;
    if ((rule == RULE_LOST_WRITE || rule == RULE_STALE_READ) && witness != NULL &&
        witness->role == ROLE_WRITER && x->call->route->client->source == SOURCE_SETTLE) {
        rule = RULE_NOT_DURABLE;
    }
    a->verdict->tally.rules[rule].held -= a->verdict->tally.rules[rule].held > 0;
    const struct rule_parts parts = rule_parts(rule_at(rule));
    buf_printf(&text, "%.*s: %.*s\nrule: %s\n", (int)parts.group.len, (const char *)parts.group.ptr,
               (int)parts.name.len, (const char *)parts.name.ptr, rule_at(rule)->law);
    size_t head = text.len;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    const char *what = buf_cstr(&text) + head;
    int len = (int)strcspn(what, "\n");
    fmt(a->objection.what, sizeof(a->objection.what), "%.*s", len, what);
    fmt(a->objection.model, sizeof(a->objection.model), "%s", what + len + (what[len] != '\0'));
    char *place = add_violation(a, rule, x, witness);
    a->reported[rule] |= place != NULL;
    a->objection = (struct objection){0};
    a->stopped = true;
    a->resumed = false; /* what the same check finds next may be a consequence */
    if (place == NULL) {
        return;
    }
    add_call(a, &text, x);
    if (witness != NULL && witness != x) {
        buf_add_str(&text, "\nit contradicts");
        add_call(a, &text, witness);
    }
    if (a->skipped_revisions > 0) {
        buf_printf(&text, "\nrevisions after the restore are shown lower by %lld, without its bump",
                   (long long)a->skipped_revisions);
    }
    fmt(place, RESPONSES_TEXT_BYTES, "%s", buf_cstr(&text));
}
