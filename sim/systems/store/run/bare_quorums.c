/* `status` can show a member as a follower although it has never returned from a fault. So after
 * the faults each voter has to take part in a write for which the quorum needs it. */
#include "journal/rule_results.h"
#include "scenario/driver.h"
#include "store/run.h"

#define LABEL    "bare-quorum"
#define RETRY_NS (200 * MS_NS)

struct quorum_write {
    struct timeline *timeline;
    struct task *task;
    struct call_client *client;
    struct engine_event due;
    uint64_t quorum; /* 0: no write is needed now */
    size_t member;   /* that got the last attempt */
    size_t attempts;
};

static void on_written(struct task *task, void *data)
{
    struct quorum_write *write = data;
    struct journal *journal = write->timeline->journal;
    if (write->quorum != 0 && task->exit_code == 0) {
        write->quorum = 0;
        journal->stopping = true;
    } else if (write->quorum != 0) {
        engine_set(journal->engine, &write->due, journal_now(journal) + RETRY_NS);
    }
}

/* The attempts use the members of the quorum in turn. */
static void attempt(struct engine_event *event)
{
    struct quorum_write *write = container_of(event, struct quorum_write, due);
    struct timeline *t = write->timeline;
    if (write->quorum == 0) {
        return;
    }
    do {
        write->member = (write->member + 1) % t->member_count;
    } while ((write->quorum & bit(write->member)) == 0);
    const char *const words[] = {"put", LABEL, journal_text(t->journal, "%zu", ++write->attempts)};
    const struct task_start start = {.args = words,
                                     .arg_count = 3,
                                     .observer = &write->client->observer,
                                     .ended = on_written,
                                     .data = write};
    (void)cluster_start_command(&t->cluster, write->task, bit(write->member), start);
}

static void isolate(struct timeline *t, uint64_t set)
{
    const struct net_fault blocked = {.blocked = true};
    for (size_t i = 0; i < t->member_count * t->member_count; i++) {
        size_t from = i / t->member_count;
        size_t to = i % t->member_count;
        if (from != to && (set & (bit(from) | bit(to))) != 0 && t->members[from].host != NULL &&
            t->members[to].host != NULL) {
            machine_link_fault(t->members[from].host, t->members[to].host, LABEL, &blocked);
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

static void write_with(const struct phase_host *host, struct quorum_write *write, uint64_t quorum,
                       uint64_t others)
{
    struct timeline *t = host->timeline;
    struct journal *journal = t->journal;
    journal_add_row(journal, ROW_STORY, "settle",
                    journal_text(journal, "isolates %s for one write", names_of(journal, others)));
    isolate(t, others);
    write->quorum = quorum;
    engine_set(t->engine, &write->due, journal_now(journal));
    journal->stopping = false;
    phase_advance(host, journal_now(journal) + journal->oracle.bound_ns + OP_TIMEOUT_NS);
    if (write->quorum == 0) {
        rule_held(journal, RULE_STORE_RECOVERS);
        (void)platform_heal_links(t->platform, LABEL);
    } else if (store_has_settled(t)) {
        const char *text = journal_text(
            journal,
            "the quorum %s served no write within %llds while %s was cut off\n"
            "all other faults had ended; has one of these members never rejoined?%s",
            names_of(journal, quorum), (long long)(journal->oracle.bound_ns / SEC_NS),
            names_of(journal, others), buf_cstr(&t->platform->driver_record->last_error));
        rule_broken(journal, RULE_STORE_RECOVERS,
                    (struct breach){.text = text, .place = "quorum", .members = quorum});
    }
    write->quorum = 0;
}

/* Adds members of `from` to the set until it has this size. */
static uint64_t fill(uint64_t set, uint64_t from, size_t size)
{
    for (from &= ~set; from != 0 && (size_t)__builtin_popcountll(set) < size; from &= from - 1) {
        set |= from & -from;
    }
    return set;
}

void store_write_with_bare_quorums(const struct phase_host *host)
{
    struct timeline *t = host->timeline;
    struct journal *journal = t->journal;
    size_t size = oracle_quorum(journal->newest.voter_count);
    uint64_t voters = 0;
    for (size_t i = 0; i < t->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        voters |= m->running && config_votes(&journal->newest, m->id) ? t->settle.set & bit(i) : 0;
    }
    /* If there are no more voters than a quorum, the settle phase has needed them all. */
    if (!store_has_settled(t) || journal_first_fault_ns(journal) == INT64_MAX ||
        (size_t)__builtin_popcountll(voters) <= size) {
        return;
    }
    struct quorum_write *write = mem_alloc(t->mem, sizeof(*write));
    *write = (struct quorum_write){.timeline = t,
                                   .task = task_new(t->client_host, LABEL),
                                   .client = call_log_client(&journal->calls, LABEL, SOURCE_SETTLE),
                                   .due = {.run = attempt, .kind = ENGINE_STEP}};
    /* The leader stays in each quorum, so that no election is needed. */
    for (uint64_t untested = voters; untested != 0 && store_has_settled(t);) {
        size_t leader = journal_leader(journal);
        uint64_t quorum = leader != SIZE_MAX ? voters & bit(leader) : 0;
        quorum = fill(fill(quorum, untested, size), voters, size);
        write_with(host, write, quorum, voters & ~quorum);
        untested &= ~quorum;
    }
}
