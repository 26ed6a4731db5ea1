/* How long each group of clients has waited for the cluster, whatever kind of requests it sends. */
#include "impl.h"

#include "base/each.h"
#include "base/fmt.h"
#include "base/macros.h"
#include "responses/responses.h"

static bool is_random(const struct op *op)
{
    return op->load && slice_starts_with(slice_str(op->kind), "random-");
}

bool requests_are_random(const struct journal *journal)
{
    ARRAY_EACH (op, journal->ops) {
        if (is_random(op)) {
            return true;
        }
    }
    return false;
}

/* True if the error blames the request, and not the cluster's health. */
static bool rejects_request(struct slice error)
{
    static const int errors[] = {ERR_ETCD_MEMBER_NOT_FOUND, ERR_ETCD_BAD_URLS, ERR_ETCD_NOT_LEARNER,
                                 ERR_ETCD_BAD_TRANSFEREE, ERR_ETCD_PEER_URL_EXISTS};
    for (size_t i = 0; i < COUNT(errors); i++) {
        if (slice_eq_str(error, err_text(errors[i]))) {
            return true;
        }
    }
    return responses_checks_error(error);
}

bool request_was_invalid(const struct op *op)
{
    return op->return_ns != NEVER_NS && op->outcome != LOAD_OK &&
           rejects_request(slice_str(op->result));
}

static void add_attempt(const struct journal *journal, const struct call *call,
                        struct attempt attempt, struct attempt_list *list)
{
    if (attempt.from_ns < journal->end_ns) {
        attempt.served = attempt.served && attempt.to_ns <= journal->end_ns;
        attempt.to_ns = MIN(attempt.to_ns, journal->end_ns);
        attempt.repeats = call->route->client->source != SOURCE_COMMAND;
        *ARRAY_PUSH(journal->mem, *list) = attempt;
    }
}

/* A stream waits for its first response, and LeaseKeepAlive also for that to each later request. */
static void add_stream(const struct journal *journal, const struct call *call, bool ended_well,
                       struct attempt_list *list)
{
    const struct call_message *messages = journal->calls.messages.items;
    int64_t since_ns = call->queued_ns;
    for (uint32_t i = call->first_message; i != CALL_NONE; i = messages[i].next) {
        int64_t at_ns = messages[i].at_ns;
        if (messages[i].received) {
            add_attempt(journal, call,
                        (struct attempt){MIN(since_ns, at_ns), at_ns, .served = true}, list);
            since_ns = INT64_MAX;
        } else if (call->method == METHOD_LEASE_KEEP_ALIVE) {
            since_ns = MIN(since_ns, at_ns);
        }
    }
    add_attempt(journal, call, (struct attempt){since_ns, call->end_ns, .served = ended_well},
                list);
}

static void add_call(const struct journal *journal, const struct call *call, struct buf *scratch,
                     struct attempt_list *list)
{
    bool responded =
        call->end == CALL_END_OK ||
        (call->end == CALL_END_ERROR && rejects_request(call_bytes_read(call->answer, scratch)));
    struct attempt attempt = {call->queued_ns, call->end_ns, .served = responded};
    switch (call->method) {
    case METHOD_WATCH:
    case METHOD_LEASE_KEEP_ALIVE:
    case METHOD_SNAPSHOT:
        if (call->resumed_ns == 0) { /* its client has never stopped reading */
            add_stream(journal, call, responded, list);
        }
        return;
    case METHOD_LOCK:
    case METHOD_CAMPAIGN:
    case METHOD_OBSERVE:
        /* Once sent, these wait for other clients. */
        attempt.to_ns = MIN(call->sent_ns, call->end_ns);
        break;
    default: break;
    }
    add_attempt(journal, call, attempt, list);
}

/* Returns the group for which the call counts. The commands of steps are the group after the last
 * one, with their reads, writes and leases. SIZE_MAX: it counts for none. */
static bool shows_cluster(const struct journal *journal, const struct call_client *client)
{
    for (size_t i = 0; i < journal->s->step_count && has_other_clients(journal); i++) {
        if (journal->steps[i].client == client && journal->steps[i].op != SIZE_MAX) {
            return request_shows_cluster(journal, &journal->ops.items[journal->steps[i].op]);
        }
    }
    return true;
}

static size_t group_of(const struct journal *journal, const struct call *call)
{
    const struct call_client *client = call->route->client;
    bool uses_data = call->method <= METHOD_TXN || (call->method >= METHOD_LEASE_GRANT &&
                                                    call->method <= METHOD_LEASE_KEEP_ALIVE);
    switch (client->source) {
    case SOURCE_LOAD:
    case SOURCE_PROBE: return client->group;
    case SOURCE_COMMAND:
        return uses_data && shows_cluster(journal, client) ? scenario_group_count(journal->s)
                                                           : SIZE_MAX;
    default: return SIZE_MAX;
    }
}

static void note_wait(struct run_outcome *o, const char *group, int64_t wait_ns)
{
    if (wait_ns > o->wait_ns) {
        o->wait_ns = wait_ns;
        fmt(o->waiting_group, sizeof(o->waiting_group), "%s", group);
    }
}

const char *waiting_group_name(const struct journal *journal, size_t group)
{
    return group < scenario_group_count(journal->s) ? scenario_group_name(journal->s, group)
                                                    : "commands";
}

struct outage longest_group_outage(const struct journal *journal)
{
    const struct measuring whole = {
        .journal = journal, .from_ns = journal->zero_ns, .to_ns = journal->end_ns};
    size_t groups = scenario_group_count(journal->s);
    struct attempt_list *lists = mem_zalloc(journal->mem, groups + 1, sizeof(*lists));
    struct buf scratch = {.mem = journal->mem};
    ARRAY_EACH (call, journal->calls.calls) {
        size_t group = group_of(journal, call);
        if (group != SIZE_MAX) {
            add_call(journal, call, &scratch, &lists[group]);
        }
    }
    struct outage longest = {.group = GROUP_CLUSTER};
    for (size_t i = 0; i <= groups; i++) {
        if (lists[i].count == 0) {
            continue;
        }
        const struct outage outage = longest_outage(&whole, &lists[i]);
        if (longest.group == GROUP_CLUSTER || outage_ns(&outage) > outage_ns(&longest)) {
            longest = outage;
            longest.group = i;
        }
    }
    buf_fini(&scratch);
    mem_free(journal->mem, lists);
    return longest;
}

void find_longest_wait(const struct journal *journal, const struct figures *figures,
                       struct run_outcome *o)
{
    const struct outage longest = longest_group_outage(journal);
    if (longest.group != GROUP_CLUSTER) {
        note_wait(o, waiting_group_name(journal, longest.group), outage_ns(&longest));
    }
    /* A group may get other responses while it cannot write, or cannot get its lock. */
    ARRAY_EACH (f, figures->list) {
        if (f->group != GROUP_CLUSTER &&
            (f->kind == FIGURE_WRITE_OUTAGE || f->kind == FIGURE_HOLDER_GAP)) {
            note_wait(o, scenario_group_name(journal->s, f->group), f->value);
        }
    }
}
