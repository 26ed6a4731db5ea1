/* Tells when a lease has expired. The built-in server reports that. The WAL of a simulated etcd
 * shows a revocation, which is an expiry if no client has asked for it. No verdict depends on this.
 */
#include "base/each.h"
#include "base/text.h"
#include "events_impl.h"
#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"
#include "rafthttp/fields.h"

/* The fields of etcd's InternalRaftRequest, and of the requests in it. */
enum {
    REQUEST_GRANT = 8,
    REQUEST_REVOKE = 9,
    GRANT_ID = 2,
    REVOKE_ID = 1
};

/* In the order of certainty that a client has asked for a revocation. */
enum request {
    NOT_REQUESTED,
    MAYBE_REQUESTED,
    REQUESTED
};

/* A revocation that is not known to be committed. */
struct proposal {
    index_t index;
    int64_t lease;
    enum request request;
};

struct expiries {
    size_t epoch;
    index_t index; /* the newest entry that was looked at */
    term_t term;
    ARRAY(struct proposal) proposals;
    struct map ended; /* the leases that were revoked since their last grant */
    /* Of journal.calls, up to `calls_read`. */
    size_t calls_read;
    struct map revocations;    /* by lease: the index of the last call, plus 1 */
    ARRAY(size_t) step_grants; /* indexes */
    bool has_random_leases;    /* a group of `load` lets leases expire all the time */
};

struct expiries *expiries_new(struct mem *mem)
{
    struct expiries *x = mem_zalloc(mem, 1, sizeof(*x));
    map_init(&x->ended, mem);
    map_init(&x->revocations, mem);
    return x;
}

static void read_calls(struct timeline *t)
{
    struct expiries *x = t->expiries;
    for (; x->calls_read < t->journal->calls.calls.count; x->calls_read++) {
        const struct call *call = &t->journal->calls.calls.items[x->calls_read];
        const struct call_client *client = call->route->client;
        if (!call_is_own(call)) {
            continue; /* see request_of_instance */
        }
        if (call->method == METHOD_LEASE_GRANT && client->source == SOURCE_LOAD) {
            x->has_random_leases |= t->s->loads[client->group].hold == HOLD_NOTHING;
        } else if (call->method == METHOD_LEASE_GRANT) {
            *PUSH(t, x->step_grants) = x->calls_read;
        } else if (call->method == METHOD_LEASE_REVOKE) {
            Etcdserverpb__LeaseRevokeRequest *request = call_request(call, t->mem);
            if (request != NULL) {
                (void)map_put(&x->revocations, (uint64_t)request->id,
                              (void *)(uintptr_t)(x->calls_read + 1));
                pb_free(t->mem, &request->base);
            }
        }
    }
}

static bool is_of_step(struct timeline *t, int64_t lease)
{
    bool is_found = false;
    for (size_t i = t->expiries->step_grants.count; i-- > 0 && !is_found;) {
        Etcdserverpb__LeaseGrantResponse *response = call_response(
            &t->journal->calls.calls.items[t->expiries->step_grants.items[i]], t->mem);
        if (response != NULL) {
            is_found = response->id == lease;
            pb_free(t->mem, &response->base);
        }
    }
    return is_found;
}

static void tell(struct timeline *t, const struct member *m, int64_t lease, enum request request)
{
    if (t->journal->phase != RUN_TIMELINE || request == REQUESTED) {
        return;
    }
    read_calls(t);
    const char *text = text_printf(t->journal->mem, "%llx expires%s", (unsigned long long)lease,
                                   request == MAYBE_REQUESTED ? ", or a client revokes it" : "");
    const bool is_plain = !t->expiries->has_random_leases || is_of_step(t, lease);
    struct row *row = journal_add_row(t->journal, is_plain ? ROW_PLAIN : ROW_STORY, "lease", text);
    row->event = ROW_SAYS_EXPIRY;
    row->lease = lease;
    engine_trace(t->engine, m->node->number, "lease", "%s", text);
}

/* True if no member of the current cluster has shown this entry or a newer one before. */
static bool advances(struct timeline *t, const struct member *m, index_t index, term_t term)
{
    struct expiries *x = t->expiries;
    if (x->epoch != t->journal->epoch) {
        x->epoch = t->journal->epoch;
        x->index = x->term = x->proposals.count = 0;
        map_fini(&x->ended);
        map_init(&x->ended, t->mem);
    }
    if (m->view->epoch != x->epoch || term < x->term || (term == x->term && index <= x->index)) {
        return false;
    }
    x->index = index;
    x->term = term;
    return true;
}

void expiries_note_applied(struct timeline *t, const struct member *m, int64_t lease)
{
    if (advances(t, m, m->view->applied + 1, 0)) {
        tell(t, m, lease, NOT_REQUESTED);
    }
}

/* The WAL of etcd -------------------------------------------------------------------------------*/

static enum request request_of_calls(struct timeline *t, int64_t lease)
{
    const size_t number = (size_t)(uintptr_t)map_get(&t->expiries->revocations, (uint64_t)lease);
    if (number == 0) {
        return NOT_REQUESTED;
    }
    const struct call *call = &t->journal->calls.calls.items[number - 1];
    const bool is_sent = call->sent_order != CALL_NONE && !call_is_refused(call);
    if (is_sent && (call->end == CALL_END_NONE || call->end == CALL_END_OK)) {
        return REQUESTED;
    }
    return is_sent || call->previous != CALL_NONE ? MAYBE_REQUESTED : NOT_REQUESTED;
}

/* The requests of applications do not name their leases. A single voter of etcd 3.4 responds before
 * it has saved the entry. */
static enum request request_of_instance(const struct journal *journal,
                                        const struct app_requests *requests)
{
    const int64_t since_ns = journal_now(journal) - (journal->newest.voter_count == 1 ? SEC_NS : 0);
    enum request request = requests->has_unread_connection ? MAYBE_REQUESTED : NOT_REQUESTED;
    for (size_t i = requests->list.count; i-- > 0;) {
        const struct app_request *r = &requests->list.items[i];
        if (r->method == METHOD_LEASE_REVOKE && r->end_ns >= since_ns && r->result != APP_FAILED) {
            return REQUESTED;
        }
        if (r->method == METHOD_LEASE_REVOKE && r->result == APP_FAILED) {
            request = MAYBE_REQUESTED;
        }
    }
    return request;
}

static enum request request_of(struct timeline *t, int64_t lease)
{
    const struct journal *journal = t->journal;
    enum request request = request_of_calls(t, lease);
    for (size_t i = 0; i < journal->instance_count && request != REQUESTED; i++) {
        const enum request own = request_of_instance(journal, &journal->instances[i].requests);
        request = own > request ? own : request;
    }
    const bool has_unseen_clients = journal->has_writing_proxy ||
                                    journal->options.console != NULL ||
                                    members_are_pods(&journal->options.apps.member);
    return request == NOT_REQUESTED && has_unseen_clients ? MAYBE_REQUESTED : request;
}

void expiries_note_saved(struct cluster *cluster, struct member *m, index_t index, term_t term,
                         struct slice data)
{
    struct timeline *t = container_of(cluster, struct timeline, cluster);
    struct expiries *x = t->expiries;
    struct etcd_fields f;
    if (!advances(t, m, index, term)) {
        return;
    }
    /* A new leader has replaced these. */
    while (x->proposals.count > 0 && x->proposals.items[x->proposals.count - 1].index >= index) {
        x->proposals.count--;
    }
    if (!etcd_fields_read(data, &f)) {
        return;
    }
    const struct slice grant = f.bytes[REQUEST_GRANT];
    const struct slice revoke = f.bytes[REQUEST_REVOKE];
    if (grant.len > 0 && etcd_fields_read(grant, &f)) {
        if (map_remove(&x->ended, f.numbers[GRANT_ID]) != NULL) {
            (void)map_remove(&x->revocations, f.numbers[GRANT_ID]);
        }
    } else if (revoke.len > 0 && etcd_fields_read(revoke, &f)) {
        const int64_t lease = (int64_t)f.numbers[REVOKE_ID];
        read_calls(t);
        *PUSH(t, x->proposals) = (struct proposal){index, lease, request_of(t, lease)};
        if (t->journal->newest.voter_count == 1) {
            expiries_note_commit(t, m, index);
        }
    }
}

void expiries_note_commit(struct timeline *t, const struct member *m, index_t commit)
{
    struct expiries *x = t->expiries;
    size_t left = 0;
    for (size_t i = 0; i < x->proposals.count; i++) {
        const struct proposal p = x->proposals.items[i];
        if (p.index > commit || m->view->epoch != x->epoch) {
            x->proposals.items[left++] = p;
        } else if (map_put(&x->ended, (uint64_t)p.lease, x) == NULL) {
            tell(t, m, p.lease, p.request); /* etcd repeats a revocation that takes long */
        }
    }
    x->proposals.count = left;
}
