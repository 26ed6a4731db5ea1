/* `status` can show a member as a follower although it has never returned from a fault. So after
 * the faults each voter has to respond to a read, and to be part of a bare quorum that serves a
 * write and a read. */
#include "journal/rule_results.h"
#include "scenario/driver.h"
#include "store/run.h"

#define LABEL    "bare-quorum"
#define RETRY_NS (200 * MS_NS)

struct request {
    struct timeline *timeline;
    struct task *task;
    struct call_client *client;
    struct engine_event due;
    bool is_put;
    uint64_t via;  /* the members that get the attempts in turn; 0: it is over */
    size_t member; /* that got the last attempt */
    size_t attempts;
};

static void on_response(struct task *task, void *data)
{
    struct request *request = data;
    struct journal *journal = request->timeline->journal;
    if (request->via != 0 && task->exit_code == 0) {
        request->via = 0;
        journal->stopping = true;
    } else if (request->via != 0) {
        engine_set(journal->engine, &request->due, journal_now(journal) + RETRY_NS);
    }
}

static void attempt(struct engine_event *event)
{
    struct request *request = container_of(event, struct request, due);
    struct timeline *t = request->timeline;
    if (request->via == 0) {
        return;
    }
    do {
        request->member = (request->member + 1) % t->member_count;
    } while ((request->via & bit(request->member)) == 0);
    const char *const words[] = {request->is_put ? "put" : "get", LABEL,
                                 journal_text(t->journal, "%zu", ++request->attempts)};
    const struct task_start start = {.args = words,
                                     .arg_count = request->is_put ? 3 : 2,
                                     .observer = &request->client->observer,
                                     .ended = on_response,
                                     .data = request};
    (void)cluster_start_command(&t->cluster, request->task, bit(request->member), start);
}

static void isolate(struct timeline *t, uint64_t set)
{
    const struct net_fault blocked = {.blocked = true};
    for (size_t from = 0; from < t->member_count; from++) {
        for (size_t to = 0; to < t->member_count && t->members[from].host != NULL; to++) {
            if (from != to && (set & (bit(from) | bit(to))) != 0 && t->members[to].host != NULL) {
                machine_link_fault(t->members[from].host, t->members[to].host, LABEL, &blocked);
            }
        }
    }
}

static const char *names_of(struct journal *journal, uint64_t set)
{
    struct buf text = {.mem = journal->mem};
    for (size_t i = 0; i < journal->member_count; i++) {
        if ((set & bit(i)) != 0) {
            buf_printf(&text, "%s%s", text.len > 0 ? ", " : "", journal->members[i].spec->name);
        }
    }
    return buf_cstr(&text);
}

/* Repeats the request until it succeeds, or fails the run. `who` is the subject of that failure. */
static void require(const struct phase_host *host, struct request *request, uint64_t via,
                    const char *who, const char *place)
{
    struct timeline *t = host->timeline;
    struct journal *journal = t->journal;
    if (!store_has_settled(t)) {
        return;
    }
    struct failure_origin origin = {
        .from_ns = journal_now(journal),
        .why = "any member of this quorum may be the one that does not take part"};
    if (__builtin_popcountll(via) == 1) {
        origin.culprit = journal->members[__builtin_ctzll(via)].spec->name;
        origin.why = "serves no client, although the cluster has recovered";
    }
    request->via = via;
    engine_set(t->engine, &request->due, journal_now(journal));
    journal->stopping = false;
    phase_advance(host, journal_now(journal) + journal->oracle.bound_ns + OP_TIMEOUT_NS);
    if (request->via == 0) {
        rule_held(journal, RULE_STORE_RECOVERS);
    } else if (store_has_settled(t)) {
        const char *text = journal_text(
            journal,
            "%s served no %s within %llds\nthe faults of the timeline had ended; has a member "
            "never recovered?%s",
            who, request->is_put ? "write" : "read", (long long)(journal->oracle.bound_ns / SEC_NS),
            buf_cstr(&t->platform->driver_record->last_error));
        rule_broken(
            journal, RULE_STORE_RECOVERS,
            (struct breach){.text = text, .place = place, .members = via, .origin = origin});
    }
    request->via = 0;
}

static void require_of_quorum(const struct phase_host *host, struct request *request,
                              uint64_t quorum, uint64_t others)
{
    struct timeline *t = host->timeline;
    struct journal *journal = t->journal;
    const char *who = journal_text(journal, "with %s cut off, the quorum %s",
                                   names_of(journal, others), names_of(journal, quorum));
    journal_add_row(
        journal, ROW_STORY, "settle",
        journal_text(journal, "isolates %s for a write and a read", names_of(journal, others)));
    isolate(t, others);
    request->is_put = true;
    require(host, request, quorum, who, "quorum");
    request->is_put = false;
    require(host, request, quorum, who, "quorum");
    if (store_has_settled(t)) { /* a failure is shown with the links as they were */
        (void)platform_heal_links(t->platform, LABEL);
    }
}

/* Adds members of `from` to the set until it has this size. */
static uint64_t fill(uint64_t set, uint64_t from, size_t size)
{
    for (from &= ~set; from != 0 && (size_t)__builtin_popcountll(set) < size; from &= from - 1) {
        set |= from & -from;
    }
    return set;
}

void store_test_voters(const struct phase_host *host)
{
    struct timeline *t = host->timeline;
    struct journal *journal = t->journal;
    size_t size = oracle_quorum(journal->newest.voter_count);
    uint64_t voters = 0;
    for (size_t i = 0; i < t->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        voters |= m->running && config_votes(&journal->newest, m->id) ? t->settle.set & bit(i) : 0;
    }
    if (!store_has_settled(t) || journal_first_fault_ns(journal) == INT64_MAX) {
        return;
    }
    struct request *request = mem_alloc(t->mem, sizeof(*request));
    *request = (struct request){.timeline = t,
                                .task = task_new(t->client_host, LABEL),
                                .client = call_log_client(&journal->calls, LABEL, SOURCE_SETTLE),
                                .due = {.run = attempt, .kind = ENGINE_STEP}};
    for (size_t i = 0; i < t->member_count; i++) {
        if ((voters & bit(i)) != 0) {
            require(host, request, bit(i), journal->members[i].spec->name, "member");
        }
    }
    /* If there are no more voters than a quorum, the settle phase has needed them all. The leader
     * stays in each quorum, so that no election is needed. */
    uint64_t untested = (size_t)__builtin_popcountll(voters) > size ? voters : 0;
    while (untested != 0 && store_has_settled(t)) {
        size_t leader = journal_leader(journal);
        uint64_t quorum = leader != SIZE_MAX ? voters & bit(leader) : 0;
        quorum = fill(fill(quorum, untested, size), voters, size);
        require_of_quorum(host, request, quorum, voters & ~quorum);
        untested &= ~quorum;
    }
}
