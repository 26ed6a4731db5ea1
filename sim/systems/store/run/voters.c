/* `status` can show a member as a follower although it has never returned from a fault, and a
 * timeline may never have needed a new leader. So after the faults each voter has to serve a write
 * and a read. Then bare quorums have to do so, until each voter was in one and was left out of one.
 */
#include "journal/rule_results.h"
#include "request.h"
#include "scenario/driver.h"

#define LABEL        "bare-quorum"
#define FAILOVER_KEY "failover" /* of the quorums without the leader */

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
static void require(const struct phase_host *host, struct store_request *request, uint64_t via,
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
    if (store_request_repeat(host, request, via)) {
        rule_held(journal, RULE_STORE_RECOVERS);
    } else if (store_has_settled(t)) {
        const char *text = journal_text(
            journal, "%s served no %s within %llds\nthe faults of the timeline had ended; %s%s",
            who, request->is_put ? "write" : "read", (long long)(journal->oracle.bound_ns / SEC_NS),
            strcmp(request->key, FAILOVER_KEY) == 0 ? "can the store replace its leader?"
                                                    : "has a member never recovered?",
            buf_cstr(&t->platform->driver_record->last_error));
        rule_broken(
            journal, RULE_STORE_RECOVERS,
            (struct breach){.text = text, .place = place, .members = via, .origin = origin});
    }
}

static void require_both(const struct phase_host *host, struct store_request *request, uint64_t via,
                         const char *who, const char *place)
{
    request->is_put = true;
    require(host, request, via, who, place);
    request->is_put = false;
    require(host, request, via, who, place);
}

static void require_of_quorum(const struct phase_host *host, struct store_request *request,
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
    require_both(host, request, quorum, who, "quorum");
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

/* The leader is left out last, so that few elections are needed. */
static void test_quorums(const struct phase_host *host, struct store_request *request,
                         uint64_t voters, size_t size)
{
    struct timeline *t = host->timeline;
    size_t index = journal_leader(t->journal);
    uint64_t leader = index != SIZE_MAX ? voters & bit(index) : 0;
    uint64_t quorum = fill(leader, voters, size);
    uint64_t always_in = voters;
    while (always_in != 0 && store_has_settled(t)) {
        request->key = (quorum & leader) != 0 ? LABEL : FAILOVER_KEY;
        require_of_quorum(host, request, quorum, voters & ~quorum);
        always_in &= quorum;
        uint64_t left_out = fill(0, always_in != leader ? always_in & ~leader : leader, 1);
        uint64_t others = voters & ~left_out;
        quorum =
            fill(fill(fill(others & leader, others & ~quorum, size), others & ~always_in, size),
                 others, size);
    }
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
    struct store_request *request = store_request_new(t, LABEL);
    request->key = "each-voter";
    for (size_t i = 0; i < t->member_count; i++) {
        if ((voters & bit(i)) != 0) {
            require_both(host, request, bit(i), journal->members[i].spec->name, "member");
        }
    }
    /* With fewer voters, the settle phase has needed all. */
    if ((size_t)__builtin_popcountll(voters) > size &&
        !t->platform->driver_record->has_unknown_voters) {
        test_quorums(host, request, voters, size);
    }
}
