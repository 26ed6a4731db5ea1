/* Checks what the watches of the client library pass on to their user, over all of their streams.
 * Each stream by itself is checked with the answers. The reports are those of `random-resume`
 * (load/load.h). */
#include "base/bisect.h"
#include "base/ordered.h"
#include "base/text.h"
#include "impl.h"
#include "journal/attempts.h"
#include "pb/rpc.pb-c.h"

struct known_event {
    int64_t revision;
    const char *key;
};

struct resumed {
    struct journal *journal;
    bool collected;
    ARRAY(struct known_event) events; /* of the watched keys, by revision */
};

static void add_event(struct resumed *r, int64_t revision, ProtobufCBinaryData key)
{
    static const char part[] = "-followed/";
    if (key.len > sizeof(part) &&
        slice_starts_with(slice_from(pb_slice(key), key.len - sizeof(part)), part)) {
        *PUSH(r->journal, r->events) =
            (struct known_event){revision, journal_shared(r->journal, pb_slice(key))};
    }
}

static void add_put(struct resumed *r, const struct call *call)
{
    struct mem *mem = r->journal->mem;
    Etcdserverpb__PutRequest *put = call_request(call, mem);
    Etcdserverpb__PutResponse *answer = call_response(call, mem);
    if (answer != NULL) {
        add_event(r, answer->header->revision, put->key);
        pb_free(mem, &answer->base);
    }
    pb_free(mem, &put->base);
}

static void add_response(struct resumed *r, const struct call_message *message)
{
    struct mem *mem = r->journal->mem;
    Etcdserverpb__WatchResponse *response = call_message_unpack(&r->journal->calls, message, mem);
    for (size_t i = 0; response != NULL && i < response->n_events; i++) {
        add_event(r, response->events[i]->kv->mod_revision, response->events[i]->kv->key);
    }
    pb_free(mem, (ProtobufCMessage *)response);
}

ORDER_BY(by_revision, struct known_event, it->revision)

static void collect(struct resumed *r)
{
    const struct call_log *log = &r->journal->calls;
    for (size_t i = 0; i < log->calls.count; i++) {
        const struct call *call = &log->calls.items[i];
        if (call_is_checked(call) && call->method == METHOD_PUT && call->end == CALL_END_OK) {
            add_put(r, call);
        }
    }
    ARRAY_EACH (message, log->messages) {
        const struct call *call = &log->calls.items[message->call];
        if (message->received && call_is_checked(call) && call->method == METHOD_WATCH) {
            add_response(r, message);
        }
    }
    sort_stable(r->events.items, r->events.count, sizeof(r->events.items[0]), by_revision, NULL,
                r->journal->mem);
    r->collected = true;
}

/* Returns the first revision from `from` to `to` with an event of the prefix; 0: none is known. */
static int64_t event_within(const struct resumed *r, struct slice prefix, int64_t from, int64_t to)
{
    size_t at;
    BISECT(at, r->events.count, r->events.items[at].revision < from);
    for (; at < r->events.count && r->events.items[at].revision <= to; at++) {
        if (strncmp(r->events.items[at].key, (const char *)prefix.ptr, prefix.len) == 0) {
            return r->events.items[at].revision;
        }
    }
    return 0;
}

static int64_t take_number(struct slice *text)
{
    uint64_t number = 0;
    return slice_to_u64(slice_cut(text, ' '), &number) == 0 ? (int64_t)number : 0;
}

/* Returns what is wrong with the report of one watch, or NULL. Sets *gap if it lacks an event. */
static const char *mistake_in(const struct resumed *r, const struct op *op, struct slice prefix,
                              struct slice report, revision_t *gap)
{
    int64_t first = take_number(&report);
    int64_t through = take_number(&report);
    if (slice_eq_str(slice_cut(&report, ' '), "dropped")) {
        return "has ended with its connection";
    }
    for (int64_t last = 0; last <= through;) {
        int64_t revision = report.len > 0 ? take_number(&report) : through + 1;
        int64_t missed = event_within(r, prefix, last < first ? first : last + 1, revision - 1);
        /* In both cases, the run may already have failed for a known bug that explains it. */
        const struct symptom old = {SYMPTOM_OLD_EVENT, .op = op, .next = revision};
        if (revision <= last && etcd_claim(r->journal, &old).bug == NULL) {
            return text_printf(r->journal->mem, "has received revision %lld after revision %lld",
                               (long long)revision, (long long)last);
        }
        const struct symptom symptom = {SYMPTOM_GAP_AFTER_RESUMING, .op = op, .missed = missed,
                                        .next = revision};
        if (missed != 0 && etcd_claim(r->journal, &symptom).bug == NULL) {
            *gap = missed;
            return text_printf(r->journal->mem, "has missed the event of revision %lld",
                               (long long)missed);
        }
        last = revision;
    }
    return NULL;
}

void check_resumed_watches(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    struct resumed r = {.journal = journal};
    ARRAY_EACH (op, journal->ops) {
        if (!op_got_service(op) || strcmp(op->kind, "random-resume") != 0) {
            continue;
        }
        if (!r.collected) {
            collect(&r);
        }
        const char *result = op->partial_result != NULL ? op->partial_result : op->result;
        for (struct slice rest = slice_str(result); rest.len > 0;) {
            struct slice report = slice_cut(&rest, ';');
            struct slice prefix = slice_cut(&report, ' ');
            revision_t gap = 0;
            const char *mistake = mistake_in(&r, op, prefix, report, &gap);
            if (mistake != NULL) {
                const char *key = text_copy_slice(journal->mem, prefix);
                const char *text = text_printf(journal->mem, "%s: the watch of \"%s\" %s",
                                               op->client, key, mistake);
                rule_broken(journal, RULE_RESUMES,
                            (struct breach){.details = text, .key = key, .missed = gap, .op = op});
                return;
            }
            rule_held(journal, RULE_RESUMES);
        }
    }
}
