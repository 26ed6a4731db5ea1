/* Passes what happens in a run to the files that follow it. */
#include "facts/requests.h"
#include "impl.h"

/* A member with less memory for its log reads entries from its disk for followers that lag. */
#define SHORT_MEMORY_BYTES 65536
#define ELECTION_MAX_NS    (50 * SEC_NS) /* etcd refuses a longer timeout */

struct facts *facts_new(struct journal *journal)
{
    struct mem *mem = journal->mem;
    struct prediction *oracle = &journal->oracle;
    struct facts *facts = mem_zalloc(mem, 1, sizeof(*facts));
    struct following *f = mem_zalloc(mem, 1, sizeof(*f));
    facts->journal = journal;
    facts->limits = limits_of(&oracle->timeouts);
    facts->following = f;
    f->short_memory = flag_lowest(journal, "log-memory-bytes") < SHORT_MEMORY_BYTES;
    f->has_quota = !flag_is_default(journal, "quota-backend-bytes");
    f->pairs = mem_zalloc(mem, journal->member_count * journal->member_count, sizeof(f->pairs[0]));
    f->cuts = mem_zalloc(mem, journal->member_count * journal->member_count, sizeof(f->cuts[0]));
    f->short_turns = facts_have_short_turns(facts);
    oracle_track_init(&oracle->writes, mem, oracle->bound_ns, 0);
    oracle_track_init(&oracle->serializable, mem, oracle->bound_local_ns, 0);
    oracle_track_init(&facts->leader.track, mem, 0, 0);
    facts->leader.track.least_ns = facts->limits.write_ns;
    facts->leader.now.leader = ORACLE_NOBODY;
    for (size_t i = 0; i < journal->member_count; i++) {
        oracle->healthy_since_ns[i] = NOT_YET_NS;
    }
    return facts;
}

void facts_follow_flags(struct facts *facts)
{
    struct journal *journal = facts->journal;
    struct prediction *oracle = &journal->oracle;
    struct oracle_timeouts *timeouts = &oracle->timeouts;
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        if (m->flags.items == facts->following->flags[i] || !m->has_reported) {
            continue;
        }
        const int64_t election_ns = (int64_t)MIN(
            flag_of_member(journal, i, "election-timeout").number, (uint64_t)ELECTION_MAX_NS);
        facts->following->flags[i] = m->flags.items;
        facts->following->has_quota |=
            !flag_of_member(journal, i, "quota-backend-bytes").is_default;
        timeouts->election_ns = MAX(timeouts->election_ns, election_ns);
        timeouts->election_least_ns = MIN(timeouts->election_least_ns, election_ns);
        oracle->pre_vote &= flag_of_member(journal, i, "pre-vote").number != 0;
        oracle->writes.bound_ns = oracle->bound_ns = oracle_bound_ns(timeouts);
        oracle->serializable.bound_ns = oracle->bound_local_ns = oracle_bound_local_ns(timeouts);
        facts->limits = limits_of(timeouts);
    }
}

bool facts_follow_leader(const struct facts *facts)
{
    const struct journal *journal = facts->journal;
    return (journal->phase == RUN_BOOTING || journal->phase == RUN_TIMELINE) &&
           journal_can(journal, HAS_VIRTUAL_TIME) && journal->system->has_known_timeouts;
}

void facts_observed(struct facts *facts, const struct member_view *m, const struct obs_event *e)
{
    states_observed(facts, m, e);
    if (!facts_follow_leader(facts)) {
        if (e->kind == OBS_ROLE) {
            healthy_update(facts);
        }
        return;
    }
    transfers_update(facts);
    prompt_observed(facts, m, e);
    if (e->kind == OBS_CONFIG) {
        addresses_update(facts);
    }
    present_leader_observed(facts, m, e);
}

void facts_disturbed(struct facts *facts, uint64_t victims)
{
    facts->following->disturbed = true;
    facts_survey(facts);
    facts->following->disturbed = false;
    for (size_t i = 0; i < facts->journal->member_count; i++) {
        if ((victims & bit(i)) != 0 && facts->journal->members[i].spec->startable) {
            present_leader_disturbed(facts, i);
        }
    }
}

void facts_end_timeline(struct facts *facts)
{
    struct journal *journal = facts->journal;
    struct prediction *oracle = &journal->oracle;
    oracle_track_end(&oracle->writes, journal->end_ns);
    oracle_track_end(&oracle->serializable, journal->end_ns);
    oracle_track_end(&facts->leader.track, journal->end_ns);
    oracle->predicted.mem = journal->mem;
    oracle_track_join(&oracle->predicted, &oracle->writes, &facts->leader.track);
    healthy_end_timeline(facts);
    samples_doubt_unreached(journal);
    faults_doubt_client_links(journal);
    struct period transfer;
    for (size_t i = 0; facts_next_transfer(facts, &i, &transfer);) {
        oracle_track_doubt(&oracle->predicted, transfer.from_ns, transfer.to_ns);
    }
}

static void find_change_calls(struct facts *facts)
{
    const struct call_log *log = &facts->journal->calls;
    facts->change_calls.count = 0;
    for (size_t i = 0; i < log->calls.count; i++) {
        if (is_change(log->calls.items[i].method)) {
            *PUSH(facts->journal, facts->change_calls) = i;
        }
    }
}

void facts_finish(struct facts *facts)
{
    healthy_finish(facts);
    states_finish(facts);
    addresses_finish(facts);
    alarms_find(facts);
    app_faults_find(facts);
    find_change_calls(facts);
    ordinary_finish(facts);
    facts->journal->calls_held_back = requests_exceed_streams(facts->journal);
}
