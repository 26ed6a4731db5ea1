/* Checks which calls the client library repeats. The model takes each attempt as a request of its
 * own, so it accepts a write that takes effect twice because its client has sent it twice, and any
 * error that the client should have overcome. */
#include "base/duration.h"
#include "base/text.h"
#include "impl.h"
#include "journal/call_parts.h"
#include "responses/responses.h"

/* The policy of etcd's client: so many attempts, with a pause whenever a quorum of the endpoints
 * was tried. */
#define ATTEMPTS_MAX   100
#define PAUSE_LEAST_NS (20 * MS_NS)

struct attempt {
    uint32_t number; /* from 1 */
    uint32_t first;  /* index of the earliest attempt of its request */
};

struct repeating {
    struct journal *journal;
    struct attempt *attempts; /* for each call */
};

/* True if the attempt was refused before a member could act on it: unread, by a learner, or with an
 * error that the model checks, such as an invalid token. */
static bool had_no_effect(struct repeating *r, const struct call *call)
{
    return call->end == CALL_END_UNPROCESSED ||
           call_has_error(call, ERR_ETCD_LEARNER_RPC, r->journal->mem) ||
           (call->end == CALL_END_ERROR && responses_checks_error(error_of(r->journal, call)));
}

/* True if a second request would have an effect of its own, or fail because of the first. */
static bool changes_state(enum call_method method)
{
    return (method >= METHOD_PUT && method <= METHOD_COMPACT) || is_change(method);
}

static bool is_read(enum call_method method)
{
    return method == METHOD_RANGE || method == METHOD_MEMBER_LIST || method == METHOD_STATUS ||
           method == METHOD_HASH || method == METHOD_HASH_KV ||
           method == METHOD_LEASE_TIME_TO_LIVE || method == METHOD_LEASE_LEASES;
}

/* These return false if the call fails the run. */

static bool fail(struct journal *journal, enum rule_name rule, const struct call *call,
                 const char *verb, const char *mistake)
{
    const char *text =
        text_printf(journal->mem, "%s %s a %s %s, at %s", call->route->client->name, verb,
                    call_method_name(call->method), mistake, failure_time(journal, call->sent_ns));
    const struct call *before =
        call->previous != CALL_NONE ? &journal->calls.calls.items[call->previous] : NULL;
    rule_broken(journal, rule, (struct breach){.what = text, .call = call, .earlier = before});
    return false;
}

static bool check_repetition(struct repeating *r, const struct call *call)
{
    struct journal *journal = r->journal;
    const struct call *calls = journal->calls.calls.items;
    const struct call *before = &calls[call->previous];
    if (changes_state(call->method)) {
        if (!had_no_effect(r, before)) {
            return fail(journal, RULE_TWICE, call, "repeated", "that may have taken effect");
        }
        rule_held(journal, RULE_TWICE);
    }
    if (call->route->user != NULL && call->route->login == before->route->login &&
        call_has_error(before, ERR_ETCD_AUTH_TOKEN, r->journal->mem)) {
        return fail(journal, RULE_RETRIES, call, "repeated", "with the token that was refused");
    }
    if (before->status != GRPC_UNAVAILABLE && !had_no_effect(r, before)) {
        return fail(journal, RULE_RETRIES, call, "repeated", "after an error that is final");
    }
    /* An attempt that was not read, and one with a refused token, do not count. */
    const struct attempt *attempt = &r->attempts[call - calls];
    const struct call *first = &calls[attempt->first];
    size_t counted = attempt->number > 2 ? attempt->number - 2 : 1;
    int64_t pauses = (int64_t)((counted - 1) / (journal->member_count / 2 + 2));
    if (counted > ATTEMPTS_MAX || call->sent_ns - first->sent_ns < pauses * PAUSE_LEAST_NS) {
        return fail(journal, RULE_RETRIES, call, "repeated", "too often, or without a pause");
    }
    rule_held(journal, RULE_RETRIES);
    return true;
}

/* Checks the last attempt of a request. */
static bool check_error(struct repeating *r, const struct call *call)
{
    if (call->bare) {
        return true;
    }
    size_t number = r->attempts[call - r->journal->calls.calls.items].number;
    if (is_read(call->method) && call->status == GRPC_UNAVAILABLE && number < ATTEMPTS_MAX) {
        return fail(r->journal, RULE_RETRIES, call, "did not retry", "that failed as unavailable");
    }
    if (number == 1 && call->route->user != NULL && call->method != METHOD_AUTHENTICATE &&
        call->first_message == CALL_NONE &&
        call_has_error(call, ERR_ETCD_AUTH_TOKEN, r->journal->mem)) {
        return fail(r->journal, RULE_RETRIES, call, "did not retry", "whose token was refused");
    }
    return true;
}

void check_repeats(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    const struct call *calls = journal->calls.calls.items;
    struct repeating r = {.journal = journal};
    r.attempts = mem_zalloc(journal->mem, journal->calls.calls.count + 1, sizeof(r.attempts[0]));
    bool passed = true;
    for (size_t i = 0; i < journal->calls.calls.count && passed; i++) {
        const struct call *call = &calls[i];
        r.attempts[i] = call->previous != CALL_NONE ? r.attempts[call->previous]
                                                    : (struct attempt){.first = (uint32_t)i};
        r.attempts[i].number++;
        bool repeats = call->previous != CALL_NONE && call->sent_order != CALL_NONE;
        passed =
            (!repeats || check_repetition(&r, call)) && (!call->failed || check_error(&r, call));
    }
    mem_free(journal->mem, r.attempts);
}
