/* Notes at each item of `calls` when it was sent and answered in a run, and which revisions it has
 * made. */
#include "impl.h"
#include "journal/journal.h"
#include "pb/rpc.pb-c.h"
#include "runner/moments.h"

/* The attempts of unary calls that one step has made. */
struct cursor {
    const struct journal *journal;
    const struct call_client *client;
    size_t next;
};

/* Returns the revision in the answer to a call, or 0, and tells whether the call may write. */
static int64_t revision_of(const struct call *call, struct mem *mem, bool *writes)
{
    ProtobufCMessage *answer = call_response(call, mem);
    int64_t revision = 0;
    if (answer != NULL && answer->descriptor->n_fields > 0 &&
        answer->descriptor->fields[0].descriptor == &etcdserverpb__response_header__descriptor) {
        const void *at = (const char *)answer + answer->descriptor->fields[0].offset;
        const Etcdserverpb__ResponseHeader *header = *(const void *const *)at;
        revision = header != NULL ? header->revision : 0;
    }
    pb_free(mem, answer);
    switch (call->method) {
    case METHOD_PUT:
    case METHOD_DELETE_RANGE:
    case METHOD_TXN:
    case METHOD_LEASE_REVOKE:
    case METHOD_LOCK:
    case METHOD_UNLOCK:
    case METHOD_CAMPAIGN:
    case METHOD_PROCLAIM:
    case METHOD_RESIGN: *writes = true; break;
    default: *writes = false; break;
    }
    return revision;
}

/* Returns for each call the revision that it has probably made, or 0. A put has made its own; any
 * other write has if no earlier call knows that revision. */
static int64_t *revisions_made(const struct call_log *log, struct mem *mem)
{
    int64_t *made = mem_zalloc(mem, log->calls.count + 1, sizeof(made[0]));
    int64_t newest = 1;
    for (size_t i = 0; i < log->calls.count; i++) {
        bool writes = false;
        int64_t revision = revision_of(&log->calls.items[i], mem, &writes);
        made[i] = writes && (revision > newest || log->calls.items[i].method == METHOD_PUT)
                      ? revision
                      : 0;
        newest = revision > newest ? revision : newest;
    }
    return made;
}

/* Returns the index of the step's next call of this method; CALL_NONE: there is none. */
static size_t next_call(struct cursor *c, const char *method)
{
    const struct call_log *log = &c->journal->calls;
    for (size_t i = c->next; i < log->calls.count; i++) {
        const struct call *call = &log->calls.items[i];
        if (call->route->client == c->client && call->previous == CALL_NONE &&
            strcmp(call_method_name(call->method), method) == 0) {
            c->next = i + 1;
            return i;
        }
    }
    return CALL_NONE;
}

static void note_step(const struct journal *journal, const struct step_record *record,
                      const int64_t *made, struct ctl_action *ctl)
{
    struct cursor c = {journal, record->client, record->client->calls_before};
    int64_t free_ns = journal_time(journal, record->fired_ns); /* when the next pause begins */
    for (size_t i = 0; i < ctl->call_count; i++) {
        struct call_item *item = &ctl->calls[i];
        struct call_seen *seen = &item->seen;
        uint64_t times = item->method == NULL || item->streams ? 0 : call_item_times(item);
        seen->sent_ns = seen->end_ns = free_ns + item->pause_ns;
        for (size_t at; times > 0 && (at = next_call(&c, item->method)) != CALL_NONE; times--) {
            const struct call *call = &journal->calls.calls.items[at];
            seen->end_ns =
                call->end != CALL_END_NONE ? journal_time(journal, call->end_ns) : INT64_MAX;
            seen->revision = made[at] != 0 ? made[at] : seen->revision;
            seen->revisions += made[at] != 0 ? 1 : 0;
        }
        free_ns = item->unawaited || seen->end_ns == INT64_MAX ? seen->sent_ns : seen->end_ns;
    }
}

void calls_note(struct shrinking *sh, const struct run *run)
{
    const struct journal *journal = run_journal(run);
    struct best *best = &sh->best;
    struct mem *mem = mem_pool_mem(best->pool);
    const int64_t *made = count_calls(best->s) > 0 ? revisions_made(&journal->calls, mem) : NULL;
    size_t kept = 0; /* the file leaves out drawn steps that have not fired */
    for (size_t i = 0; made != NULL && i < journal->s->step_count && kept < best->s->step_count;
         i++) {
        const struct step_record *record = &journal->steps[i];
        if (record->client != NULL) {
            note_step(journal, record, made, &best->s->steps[kept].action.ctl);
        }
        kept += sh->recurs || record->fired_ns != NEVER_NS || !journal->s->steps[i].drawn ? 1 : 0;
    }
    best->first_leader = run_past(run, 0).leader;
    best->transcript =
        draft_requests(best->s) > 0 ? transcript_of(run, mem) : (struct call_list){0};
}
