/* Finds the committed changes of keys, and when they were committed.
 *
 * A change is known from the response to its write, from a watch event or a read that shows it, or
 * from the end of its key's lease. It was committed when a member or a response first showed its
 * revision or a later one. A write without a response that nothing else shows is not known.
 *
 * Only the current cluster epoch counts, and those that it continues. */
#include "key_changes.h"

#include "base/bisect.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/ordered.h"
#include "base/text.h"
#include "journal/app_keys.h"
#include "journal/call_parts.h"
#include "journal/own_writes.h"
#include "journal/responder.h"
#include "pb/rpc.pb-c.h"

enum clue_kind {
    CLUE_REVISION, /* it only shows that the revision exists */
    CLUE_PUT,
    CLUE_DELETION, /* of a key, or of those in a range that exist */
    CLUE_REVOCATION,
    CLUE_EXPIRY /* its revision is a lower bound, and need not exist */
};

struct clue {
    enum clue_kind kind;
    size_t epoch;
    revision_t revision;
    int64_t seen_ns;
    int64_t sent_ns; /* of its write; 0: not known */
    struct key_span span;
    int64_t lease;
    bool keeps_lease;
};

/* A key after the clues that were replayed so far. */
struct key_state {
    struct key_change last;
    int64_t lease;
    bool is_indexed;
};

struct lease_keys {
    ARRAY(struct key_state *) keys; /* that have had the lease */
};

struct search {
    struct part_visitor visitor;
    const struct journal *journal;
    const struct span_index *spans;
    struct mem *mem;
    struct buf scratch;
    size_t *successors; /* for each epoch; the current one has itself, and a rival SIZE_MAX */
    revision_t *shared; /* epoch_shared of each */
    ARRAY(struct clue) clues;
    bool has_unanswered_write;
    const struct call *read; /* that is being visited */

    struct map states; /* by key */
    struct map leases;
    struct span_index existing; /* the states that no deletion of a range has hit */
    struct key_changes changes;
};

/* Epochs ----------------------------------------------------------------------------------------*/

static void link_epochs(struct search *s)
{
    const struct journal *journal = s->journal;
    s->successors = mem_zalloc(s->mem, journal->epochs.count, sizeof(*s->successors));
    s->shared = mem_zalloc(s->mem, journal->epochs.count, sizeof(*s->shared));
    for (size_t i = 0; i < journal->epochs.count; i++) {
        s->successors[i] = i == journal->epoch ? i : SIZE_MAX;
    }
    for (size_t i = journal->epoch; i != 0; i = journal->epochs.items[i].parent) {
        s->successors[journal->epochs.items[i].parent] = i;
        s->shared[i] = epoch_shared(journal, i);
    }
}

static int64_t dropped_ns(const struct search *s, size_t epoch, revision_t revision)
{
    while (epoch != s->journal->epoch) {
        epoch = s->successors[epoch];
        if (revision > s->shared[epoch]) {
            return s->journal->epochs.items[epoch].time_ns;
        }
    }
    return INT64_MAX;
}

static size_t epoch_at(const struct journal *journal, int64_t time_ns)
{
    size_t epoch = journal->epoch;
    while (epoch != 0 && journal->epochs.items[epoch].time_ns > time_ns) {
        epoch = journal->epochs.items[epoch].parent;
    }
    return epoch;
}

static size_t epoch_of_call(const struct journal *journal, const struct call *call)
{
    const size_t member = journal->epochs.count > 1 ? call_responder(journal, call) : SIZE_MAX;
    return member != SIZE_MAX ? epoch_of_machine(journal, member, call->end_ns)
                              : epoch_at(journal, call->end_ns);
}

/* Clues -----------------------------------------------------------------------------------------*/

static struct slice copy(const struct search *s, struct slice key)
{
    return slice_of(key.len > 0 ? text_copy_slice(s->mem, key) : "", key.len);
}

static bool is_wanted(const struct search *s, struct key_span span)
{
    return span_index_next(s->spans, span, NULL) != NULL;
}

/* Copies the span. A revision that an epoch has inherited is no change in it. */
static void add_clue(struct search *s, struct clue clue)
{
    if (s->successors[clue.epoch] != SIZE_MAX && clue.revision > s->shared[clue.epoch] &&
        clue.seen_ns <= journal_observed_ns(s->journal)) {
        clue.span = (struct key_span){copy(s, clue.span.begin), copy(s, clue.span.end)};
        *ARRAY_PUSH(s->mem, s->clues) = clue;
    }
}

/* A gRPC proxy may add a namespace to the keys of its clients. */
static void take_write(void *data, const struct own_write *write)
{
    struct search *s = data;
    struct clue clue = {.kind = CLUE_REVOCATION,
                        .revision = write->revision,
                        .seen_ns = write->call->end_ns,
                        .sent_ns = write->call->sent_ns,
                        .lease = write->lease,
                        .keeps_lease = write->keeps_lease};
    if (write->kind == OWN_GRANT || write->call->route->proxied) {
        return;
    }
    if (write->kind != OWN_REVOKE) {
        clue.kind = write->kind == OWN_PUT ? CLUE_PUT : CLUE_DELETION;
        clue.span = key_span_of(write->key, write->range_end, &s->scratch);
        if (!is_wanted(s, clue.span)) {
            return;
        }
    }
    if (write->revision == 0 || clue.seen_ns > journal_observed_ns(s->journal)) {
        s->has_unanswered_write |= write->kind == OWN_PUT;
    } else if (write->kind != OWN_DELETE || write->deleted > 0) {
        clue.epoch = epoch_of_call(s->journal, write->call);
        add_clue(s, clue);
    }
}

static void take_receipts(struct search *s, const struct app_keys *keys)
{
    ARRAY_EACH (r, keys->receipts) {
        struct clue clue = {.epoch = epoch_of_answer(s->journal, r->member_id, r->time_ns),
                            .revision = r->member_revision,
                            .seen_ns = r->time_ns};
        if ((r->kind == RECEIPT_PUT || r->kind == RECEIPT_DELETION) && is_wanted(s, r->span)) {
            clue.kind = r->kind == RECEIPT_PUT ? CLUE_PUT : CLUE_DELETION;
            clue.revision = r->revision;
            clue.span = r->span;
            clue.lease = r->lease;
        }
        add_clue(s, clue);
    }
}

static void take_read_key(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    struct search *s = container_of(visitor, struct search, visitor);
    if (part->descriptor != &mvccpb__key_value__descriptor) {
        return;
    }
    const Mvccpb__KeyValue *kv = (const void *)part;
    const struct key_span span = key_span_of(pb_slice(kv->key), slice_str(""), &s->scratch);
    if (is_wanted(s, span)) {
        add_clue(s, (struct clue){.kind = CLUE_PUT,
                                  .epoch = epoch_of_call(s->journal, s->read),
                                  .revision = kv->mod_revision,
                                  .seen_ns = s->read->end_ns,
                                  .span = span,
                                  .lease = kv->lease});
    }
}

static void take_reads(struct search *s)
{
    ARRAY_EACH (call, s->journal->calls.calls) {
        if ((method_is_range(call->method) || call->method == METHOD_TXN) &&
            !call->route->proxied) {
            ProtobufCMessage *response = call_response(call, s->mem);
            s->read = call;
            message_visit(response, &s->visitor);
            pb_free(s->mem, response);
        }
    }
}

static void take_expiry(struct search *s, const struct row *row)
{
    const size_t index = epoch_at(s->journal, row->time_ns);
    const struct epoch *epoch = &s->journal->epochs.items[index];
    const int64_t before_ns = row->time_ns - s->journal->platform.slack_ns;
    size_t later;
    BISECT(later, epoch->rises.count, epoch->rises.items[later].time_ns < before_ns);
    const revision_t known = later > 0 ? epoch->rises.items[later - 1].revision : 0;
    add_clue(s, (struct clue){.kind = CLUE_EXPIRY,
                              .epoch = index,
                              .revision = MAX(known, s->shared[index]) + 1,
                              .seen_ns = row->time_ns,
                              .lease = row->lease});
}

static void find_clues(struct search *s)
{
    const struct journal *journal = s->journal;
    all_writes_visit(journal, take_write, s);
    for (size_t i = 0; i < journal->s->instance_count; i++) {
        take_receipts(s, journal->instances[i].requests.keys);
    }
    if (s->has_unanswered_write) {
        take_reads(s);
    }
    ARRAY_EACH (row, journal->rows) {
        if (row->event == ROW_SAYS_EXPIRY) {
            take_expiry(s, row);
        }
    }
    for (size_t i = 0; i < journal->epochs.count; i++) {
        ARRAY_EACH (rise, journal->epochs.items[i].rises) {
            add_clue(
                s, (struct clue){.epoch = i, .revision = rise->revision, .seen_ns = rise->time_ns});
        }
    }
}

ORDER_BY(by_revision, struct clue, it->revision)
ORDER_BY(by_epoch, struct clue, it->epoch)

/* Sorts the clues, and gives each the first time at which its revision or a later one was seen. */
static void date_clues(struct search *s)
{
    struct clue *clues = s->clues.items;
    sort_stable(clues, s->clues.count, sizeof(*clues), by_revision, NULL, s->mem);
    sort_stable(clues, s->clues.count, sizeof(*clues), by_epoch, NULL, s->mem);
    int64_t first_ns = INT64_MAX;
    for (size_t end = s->clues.count, begin = end; end > 0; end = begin) {
        const struct clue last = clues[end - 1];
        first_ns = end < s->clues.count && clues[end].epoch == last.epoch ? first_ns : INT64_MAX;
        for (; begin > 0 && clues[begin - 1].epoch == last.epoch &&
               clues[begin - 1].revision == last.revision;
             begin--) {
            if (clues[begin - 1].kind != CLUE_EXPIRY) {
                first_ns = MIN(first_ns, clues[begin - 1].seen_ns);
            }
        }
        for (size_t i = begin; i < end; i++) {
            clues[i].seen_ns = MAX(MIN(clues[i].seen_ns, first_ns), clues[i].sent_ns);
        }
    }
}

/* Changes ---------------------------------------------------------------------------------------*/

static struct key_state *state_of(struct search *s, struct key_span span)
{
    struct key_state *state = map_get(&s->states, key_span_hash(span, 0));
    if (state == NULL) {
        state = mem_alloc(s->mem, sizeof(*state));
        *state = (struct key_state){.last = {.span = span, .is_deletion = true}};
        (void)map_put(&s->states, key_span_hash(span, 0), state);
    }
    return state;
}

/* Returns false if an earlier clue has shown that change. */
static bool change(struct search *s, struct key_state *state, const struct clue *clue)
{
    if (state->last.epoch == clue->epoch && state->last.revision == clue->revision) {
        return false;
    }
    state->last = (struct key_change){.span = state->last.span,
                                      .epoch = clue->epoch,
                                      .revision = clue->revision,
                                      .time_ns = clue->seen_ns,
                                      .dropped_ns = dropped_ns(s, clue->epoch, clue->revision),
                                      .is_deletion = clue->kind != CLUE_PUT};
    state->lease = clue->keeps_lease ? state->lease : 0;
    *ARRAY_PUSH(s->mem, s->changes) = state->last;
    return true;
}

static void put(struct search *s, const struct clue *clue)
{
    struct key_state *state = state_of(s, clue->span);
    if (!change(s, state, clue)) {
        return;
    }
    if (!state->is_indexed) {
        state->is_indexed = true;
        span_index_add(&s->existing, clue->span, state, s->mem);
    }
    if (clue->lease != 0) {
        struct lease_keys *lease = map_get(&s->leases, (uint64_t)clue->lease);
        if (lease == NULL) {
            lease = mem_zalloc(s->mem, 1, sizeof(*lease));
            (void)map_put(&s->leases, (uint64_t)clue->lease, lease);
        }
        state->lease = clue->lease;
        *ARRAY_PUSH(s->mem, lease->keys) = state;
    }
}

static void delete_if_present(struct search *s, struct key_state *state, const struct clue *clue)
{
    if (!state->last.is_deletion && state->last.dropped_ns > clue->seen_ns) {
        change(s, state, clue);
    }
}

static void delete_keys(struct search *s, const struct clue *clue)
{
    if (key_span_is_single(clue->span)) {
        change(s, state_of(s, clue->span), clue);
        return;
    }
    SPANS_IN (entry, s->existing, clue->span) {
        struct key_state *state = entry->item;
        delete_if_present(s, state, clue);
        state->is_indexed = false;
        span_index_remove(&s->existing, entry);
    }
}

static void end_lease(struct search *s, const struct clue *clue)
{
    const struct lease_keys *lease = map_remove(&s->leases, (uint64_t)clue->lease);
    for (size_t i = 0; lease != NULL && i < lease->keys.count; i++) {
        if (lease->keys.items[i]->lease == clue->lease) {
            delete_if_present(s, lease->keys.items[i], clue);
        }
    }
}

ORDER_BY(by_time, struct key_change, it->time_ns)

struct key_changes key_changes_in(const struct journal *journal, const struct span_index *spans,
                                  struct mem *mem)
{
    struct search s = {.visitor = {take_read_key},
                       .journal = journal,
                       .spans = spans,
                       .mem = mem,
                       .scratch = {.mem = mem}};
    map_init(&s.states, mem);
    map_init(&s.leases, mem);
    link_epochs(&s);
    find_clues(&s);
    date_clues(&s);
    ARRAY_EACH (clue, s.clues) {
        switch (clue->kind) {
        case CLUE_REVISION: break;
        case CLUE_PUT: put(&s, clue); break;
        case CLUE_DELETION: delete_keys(&s, clue); break;
        case CLUE_REVOCATION:
        case CLUE_EXPIRY: end_lease(&s, clue); break;
        }
    }
    sort_stable(s.changes.items, s.changes.count, sizeof(struct key_change), by_time, NULL, mem);
    return s.changes;
}
