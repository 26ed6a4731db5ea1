/* Which calls a member takes, by its role during the call. As in etcd, a learner serves only the
 * status, serializable reads and backups, and a client can ask to be served only by a member that
 * knows a leader. Only for the simulator, where every change of a role is known. */
#include "answers/answers.h"
#include "impl.h"

/* A watch that needs a leader ends after three election timeouts without one. One more is allowed.
 */
#define LEADERLESS_ELECTIONS 4

struct period {
    int64_t from_ns;
    int64_t to_ns; /* INT64_MAX: it has not ended */
};

/* The times in which a member had some property, in ascending order. */
struct periods {
    struct period *items;
    size_t count;
    size_t cap;
};

struct roles {
    struct periods learner;
    struct periods leaderless; /* includes the times in which it was down */
    struct periods down;       /* includes those with the process of another cluster */
};

static void note(struct journal *journal, struct periods *p, int64_t time_ns, bool holds)
{
    bool open = p->count > 0 && p->items[p->count - 1].to_ns == INT64_MAX;
    if (holds && !open) {
        *PUSH(journal, *p) = (struct period){time_ns, INT64_MAX};
    } else if (!holds && open) {
        p->items[p->count - 1].to_ns = time_ns;
    }
}

/* Returns the index of the first period that has not ended before this time. */
static size_t first_until(const struct periods *p, int64_t time_ns)
{
    size_t low = 0;
    for (size_t high = p->count; low < high;) {
        size_t middle = low + (high - low) / 2;
        if (p->items[middle].to_ns < time_ns) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static bool meets(const struct periods *p, int64_t from_ns, int64_t to_ns)
{
    size_t i = first_until(p, from_ns);
    return i < p->count && p->items[i].from_ns <= to_ns;
}

static bool covers(const struct periods *p, int64_t from_ns, int64_t to_ns)
{
    size_t i = first_until(p, to_ns);
    return i < p->count && p->items[i].from_ns < from_ns && p->items[i].to_ns > to_ns;
}

static bool lists(const struct journal *journal, const member_id_t *ids, size_t count,
                  size_t member)
{
    for (size_t i = 0; i < count; i++) {
        if (journal_find_ever(journal, ids[i]) == member) {
            return true;
        }
    }
    return false;
}

static void find_roles(struct journal *journal, struct roles *roles)
{
    for (size_t i = 0; i < journal->member_count; i++) {
        note(journal, &roles[i].leaderless, INT64_MIN, true);
        note(journal, &roles[i].down, INT64_MIN, true);
    }
    for (size_t i = 0; i < journal->roles.count; i++) {
        const struct role_change *c = &journal->roles.items[i];
        note(journal, &roles[c->member].leaderless, c->time_ns, c->down || c->leader == 0);
        note(journal, &roles[c->member].down, c->time_ns, c->down);
    }
    for (size_t i = 0; i < journal->configs.count; i++) {
        const struct config_change *c = &journal->configs.items[i];
        note(journal, &roles[c->member].learner, c->time_ns,
             lists(journal, c->config.learners, c->config.learner_count, c->member) &&
                 !lists(journal, c->config.voters, c->config.voter_count, c->member));
    }
}

/* Returns when the client got the first message of a stream; INT64_MAX: never. */
static int64_t first_received_ns(const struct call_log *log, const struct call *call)
{
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        if (log->messages.items[i].received) {
            return log->messages.items[i].at_ns;
        }
    }
    return INT64_MAX;
}

/* Returns the time in which a connection carries all messages of a stream. */
static int64_t transfer_ns(const struct journal *journal, const struct call *call)
{
    const struct call_log *log = &journal->calls;
    struct buf scratch = {.mem = journal->mem};
    size_t bytes = 0;
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        bytes += call_bytes_read(log->messages.items[i].bytes, &scratch).len;
    }
    buf_fini(&scratch);
    return (int64_t)(bytes / ROUND_TRIP_BYTES) * journal->oracle.timeouts.round_trip_ns;
}

static bool is_for_learners(struct journal *journal, const struct call *call)
{
    return call->method == METHOD_STATUS || call->method == METHOD_SNAPSHOT ||
           call_is_serializable_range(call, journal->mem);
}

static const char *mistake_of_service(struct journal *journal, const struct roles *roles,
                                      const struct call *call)
{
    int64_t served_ns = first_received_ns(&journal->calls, call);
    served_ns = served_ns == INT64_MAX && call->end == CALL_END_OK ? call->end_ns : served_ns;
    if (served_ns == INT64_MAX || meets(&roles->down, call->sent_ns, served_ns)) {
        return NULL;
    }
    if (covers(&roles->learner, call->sent_ns, served_ns) && !is_for_learners(journal, call)) {
        return "a learner has served the call";
    }
    return call->needs_leader && covers(&roles->leaderless, call->sent_ns, served_ns)
               ? "the call needs a leader, and was served by a member that knew none"
               : NULL;
}

static const char *mistake_of_refusal(const struct roles *roles, const struct call *call,
                                      struct slice error)
{
    if (meets(&roles->down, call->sent_ns, call->end_ns)) {
        return NULL;
    }
    if (slice_eq_str(error, err_text(ERR_ETCD_LEARNER_RPC))) {
        return meets(&roles->learner, call->sent_ns, call->end_ns)
                   ? NULL
                   : "the member refused the call as unsupported for a learner, but was no learner";
    }
    if (!slice_eq_str(error, err_text(ERR_ETCD_NO_LEADER))) {
        return NULL;
    }
    if (call->method == METHOD_WATCH && !call->needs_leader) {
        return "a watch that needs no leader was ended for the lack of one";
    }
    /* Renewals that need a leader end with each change of it. */
    bool renews = call->method == METHOD_LEASE_KEEP_ALIVE && call->needs_leader;
    return renews || meets(&roles->leaderless, call->sent_ns, call->end_ns)
               ? NULL
               : "the call was refused for the lack of a leader, but the member knew one";
}

/* True if the client of a watch that needs a leader was not told that its member has none. Such a
 * client, as the API server of Kubernetes is, relies on that to move to another member. */
static bool was_left_waiting(const struct journal *journal, const struct roles *roles,
                             const struct call *call, size_t member)
{
    const struct oracle_timeouts *t = &journal->oracle.timeouts;
    const struct periods *p = &roles->leaderless;
    int64_t heard_ns = first_received_ns(&journal->calls, call);
    if (heard_ns == INT64_MAX || call->resumed_ns != 0) {
        return false;
    }
    int64_t limit_ns =
        LEADERLESS_ELECTIONS * t->election_ns + oracle_delay_ns(t) + transfer_ns(journal, call);
    for (size_t i = first_until(p, heard_ns); i < p->count; i++) {
        int64_t from_ns = p->items[i].from_ns > heard_ns ? p->items[i].from_ns : heard_ns;
        int64_t due_ns = from_ns + limit_ns;
        if (due_ns >= call->end_ns || due_ns >= journal->end_ns) {
            return false;
        }
        int64_t since_ns = from_ns - aftermath_ns(journal, due_ns);
        if (due_ns < p->items[i].to_ns && !meets(&roles->down, call->sent_ns, due_ns) &&
            ran_unhindered(journal, member, since_ns, due_ns) &&
            !met_client_fault(journal, member, since_ns, due_ns)) {
            return true;
        }
    }
    return false;
}

static const char *mistake_of(struct journal *journal, const struct roles *roles,
                              const struct call *call, struct buf *scratch)
{
    size_t member = journal_find_endpoint(journal, call->route->endpoint);
    if (member == SIZE_MAX) {
        return NULL;
    }
    const char *mistake = mistake_of_service(journal, &roles[member], call);
    if (mistake == NULL && call->end == CALL_END_ERROR) {
        mistake = mistake_of_refusal(&roles[member], call, call_bytes_read(call->answer, scratch));
    }
    /* Watches of commands are left out: the journal does not show when their process ended. */
    if (mistake == NULL && call->method == METHOD_WATCH && call->needs_leader &&
        call->route->client->source == SOURCE_LOAD &&
        was_left_waiting(journal, &roles[member], call, member)) {
        mistake =
            "a watch that needs a leader has stayed open for four election timeouts without one";
    }
    return mistake;
}

void judge_admission(struct judge *judge)
{
    struct journal *journal = judge->journal;

    struct roles *roles = mem_zalloc(journal->mem, journal->member_count, sizeof(*roles));
    struct buf scratch = {.mem = journal->mem};
    find_roles(journal, roles);
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        if (call->sent_order == CALL_NONE) {
            continue;
        }
        const char *mistake = mistake_of(journal, roles, call, &scratch);
        if (mistake != NULL) {
            fail_member_answer(journal, call, RULE_ROLE_SERVES, mistake);
            break;
        }
        if (call->end == CALL_END_OK || call->end == CALL_END_ERROR) {
            rule_held(journal, RULE_ROLE_SERVES);
        }
    }
    buf_fini(&scratch);
}
