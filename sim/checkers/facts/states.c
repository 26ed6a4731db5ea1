/* The periods of each member: in which state its process and disk were, and which role it had. */
#include "base/bisect.h"
#include "impl.h"
#include "journal/incident.h"

static struct office *office_of(const struct facts *facts, size_t member)
{
    size_t number = facts->following->offices[member];
    return number != 0 ? &facts->offices.items[number - 1] : NULL;
}

static void end_office(struct facts *facts, struct office *office)
{
    office->to_ns = journal_now(facts->journal);
    facts->following->offices[office->member] = 0;
}

/* An office also ends when a later term has a leader, although a paused member does not know that.
 */
static void look_at_office(struct facts *facts, const struct member_view *m)
{
    struct office *own = office_of(facts, m->index);
    bool leads = m->running && m->role == OBS_LEADER;
    if (own != NULL && (!leads || m->term != own->term)) {
        end_office(facts, own);
    }
    for (size_t i = 0; i < facts->journal->member_count && leads; i++) {
        struct office *other = office_of(facts, i);
        if (other != NULL && other->epoch == m->epoch && other->term < m->term) {
            end_office(facts, other);
        }
    }
}

void states_survey(struct facts *facts)
{
    const struct journal *journal = facts->journal;
    struct mem *mem = journal->mem;
    int64_t now_ns = journal_now(journal);
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        struct member_facts *known = &facts->members[i];
        bool removed = journal->newest.voter_count > 0 && !config_has(&journal->newest, m->id);
        look_at_office(facts, m);
        periods_note(&known->absent, mem, now_ns, !m->running);
        periods_note(&known->closed, mem, now_ns, !m->running || !m->published);
        periods_note(&known->paused, mem, now_ns, m->running && m->paused);
        bool slow = m->cpu_slow_ns > facts->limits.lease_turn_ns || m->held_threads > 0;
        periods_note(&known->stalled, mem, now_ns, m->running && (m->paused || slow));
        periods_note(&known->leaving, mem, now_ns, m->running && (m->stopping || removed));
        periods_note(&known->bad_disk, mem, now_ns, !m->disk_is_well || m->on_damaged_disk);
    }
}

static void note_store(struct facts *facts, struct member_facts *known, const struct obs_event *e)
{
    static const struct obs_store none;
    size_t count = known->stores.count;
    const struct obs_store *last = count > 0 ? &known->stores.items[count - 1].store : &none;
    known->most_bytes = e->store.bytes > known->most_bytes ? e->store.bytes : known->most_bytes;
    bool resized = facts->following->has_quota && e->store.bytes != last->bytes;
    if (facts_are_polled(facts)
            ? facts->following->has_quota
            : e->kind != OBS_APPLY && (e->store.removed != last->removed || resized)) {
        *PUSH(facts->journal, known->stores) =
            (struct key_space_seen){journal_now(facts->journal), e->store};
    }
}

struct key_space_range facts_key_space_during(const struct facts *facts, size_t member,
                                              int64_t from_ns, int64_t to_ns)
{
    const struct member_facts *known = &facts->members[member];
    struct key_space_range range = {.least_bytes = UINT64_MAX};
    size_t at;
    BISECT(at, known->stores.count, known->stores.items[at].time_ns < from_ns);
    range.least_bytes = at == 0 ? 0 : range.least_bytes;
    for (size_t i = at - (at > 0);
         i < known->stores.count && known->stores.items[i].time_ns <= to_ns; i++) {
        const struct obs_store *store = &known->stores.items[i].store;
        range.least_bytes = store->bytes < range.least_bytes ? store->bytes : range.least_bytes;
        range.most_removed =
            store->removed > range.most_removed ? store->removed : range.most_removed;
    }
    return range;
}

int64_t facts_view_lag_ns(const struct facts *facts)
{
    return facts_are_polled(facts) ? facts->journal->platform.slack_ns + 2 * facts->limits.write_ns
                                   : 0;
}

/* True if a defragmentation, a snapshot or a restart may have shrunk the member's database. */
static bool may_have_shrunk(const struct facts *facts, size_t member, int64_t from_ns,
                            int64_t to_ns)
{
    const struct member_facts *known = &facts->members[member];
    return periods_meet(&known->closed, from_ns, to_ns) ||
           periods_meet(&known->installs, from_ns, to_ns) ||
           incident_during(facts->journal->incidents, INCIDENT_DEFRAGMENTING, member, from_ns,
                           to_ns) != NULL;
}

struct size_range facts_database_during(const struct facts *facts, size_t member, int64_t from_ns,
                                        int64_t to_ns)
{
    const struct member_facts *known = &facts->members[member];
    const struct key_space_seen *polls = known->stores.items;
    int64_t lag_ns = facts_view_lag_ns(facts);
    struct size_range range = {0, UINT64_MAX};
    size_t before;
    size_t after;
    BISECT(before, known->stores.count, polls[before].time_ns < from_ns);
    BISECT(after, known->stores.count, polls[after].time_ns < to_ns + lag_ns);
    if (before > 0 && !may_have_shrunk(facts, member, polls[before - 1].time_ns - lag_ns, to_ns)) {
        range.least_bytes = polls[before - 1].store.bytes;
    }
    if (after < known->stores.count && polls[after].store.bytes != 0 &&
        !may_have_shrunk(facts, member, from_ns, polls[after].time_ns)) {
        range.most_bytes = polls[after].store.bytes;
    }
    return range;
}

bool facts_view_is_fresh(const struct facts *facts, size_t member, int64_t from_ns, int64_t to_ns)
{
    const struct member_facts *m = &facts->members[member];
    const struct periods *gaps[] = {&m->closed, &m->leaving, &m->stalled, &m->bad_disk};
    int64_t lag_ns = facts_view_lag_ns(facts);
    if (!facts_are_polled(facts)) {
        return true;
    }
    for (size_t i = 0; i < COUNT(gaps); i++) {
        if (periods_meet(gaps[i], from_ns - lag_ns, to_ns + lag_ns)) {
            return false;
        }
    }
    return !facts_hit(facts, member, SLOWS_MEMBER, from_ns - lag_ns, to_ns + lag_ns) &&
           to_ns + lag_ns <= journal_now(facts->journal);
}

int64_t facts_started_ns(const struct facts *facts, size_t member, int64_t time_ns)
{
    const struct periods *absent = &facts->members[member].absent;
    size_t next = periods_first_until(absent, time_ns + 1);
    return next > 0 ? absent->items[next - 1].to_ns : 0;
}

void states_observed(struct facts *facts, const struct member_view *m, const struct obs_event *e)
{
    int64_t now_ns = journal_now(facts->journal);
    struct periods *without_keys = &facts->members[m->index].without_keys;
    if (e->kind == OBS_APPLY || e->kind == OBS_REQUEST || e->kind == OBS_ANSWER) {
        note_store(facts, &facts->members[m->index], e);
    }
    if (e->kind == OBS_SNAPSHOT && e->snapshot.what == OBS_SNAPSHOT_INSTALLED) {
        periods_add(&facts->members[m->index].installs, facts->journal->mem, now_ns, now_ns);
        periods_note(without_keys, facts->journal->mem, now_ns, e->snapshot.without_keys);
    } else if (e->kind == OBS_LOADED || e->kind == OBS_BOOT) {
        periods_note(without_keys, facts->journal->mem, now_ns, false);
    }
    if (e->kind == OBS_ROLE) {
        look_at_office(facts, m);
    } else if (e->kind == OBS_APPLY && m->role == OBS_LEADER && e->apply.term == m->term &&
               facts->following->offices[m->index] == 0) {
        *PUSH(facts->journal, facts->offices) =
            (struct office){now_ns, NOT_YET_NS, m->index, m->term, m->epoch};
        facts->following->offices[m->index] = facts->offices.count;
    }
}

/* Adds the jumps of clocks to the times in which members were stalled. */
static void add_jumps(struct facts *facts)
{
    const struct journal *journal = facts->journal;
    for (size_t m = 0; m < journal->member_count; m++) {
        struct periods *stalled = &facts->members[m].stalled;
        ARRAY_EACH (jump, journal->jumps) {
            if ((jump->victims & bit(m)) != 0) {
                periods_add(stalled, journal->mem, jump->time_ns, jump->time_ns);
            }
        }
        periods_order(stalled, journal->mem);
    }
}

void states_finish(struct facts *facts)
{
    const struct journal *journal = facts->journal;
    struct mem *mem = journal->mem;
    add_jumps(facts);
    ARRAY_EACH (it, *journal->incidents) {
        if (it->kind == INCIDENT_INSTALLING) {
            periods_add(&facts->members[it->member].installs, mem, it->from_ns, it->to_ns);
        }
    }
    for (size_t i = 0; i < journal->member_count; i++) {
        periods_note(&facts->members[i].leaderless, mem, INT64_MIN, true);
        periods_note(&facts->members[i].down, mem, INT64_MIN, true);
    }
    ARRAY_EACH (c, journal->roles) {
        struct member_facts *m = &facts->members[c->member];
        periods_note(&m->leaderless, mem, c->time_ns, c->down || c->leader == 0);
        periods_note(&m->down, mem, c->time_ns, c->down);
    }
    ARRAY_EACH (c, journal->configs) {
        periods_note(&facts->members[c->member].learner, mem, c->time_ns,
                     config_has(&c->config, c->id) && !config_votes(&c->config, c->id));
    }
}
