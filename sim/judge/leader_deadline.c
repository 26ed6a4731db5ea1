/* Compares the answers of members with what the oracle says about the present leader
 * (oracle_present): while it leads a quorum without faults, each write that one of these members
 * has accepted must be answered in time. This judges the writes of every client, whatever member
 * the client has chosen. */
#include "impl.h"

#include "base/assert.h"
#include "base/duration.h"

#define GRPC_UNAVAILABLE 14
#define CATCH_UPS        2
/* A write waits for at most this many busy times of slow processors: at four messages and at two
 * requests to the disks of three members, and at each of these once more behind earlier writes. */
#define SLOW_TURNS 20

/* The members that can answer at once -----------------------------------------------------------*/

static struct link_pair *pair_of(const struct judge *judge, size_t a, size_t b)
{
    return &judge->deadline.pairs[a > b ? a * judge->journal->member_count + b
                                        : b * judge->journal->member_count + a];
}

/* Waits between retransmissions double, so the silence after a cut lasts at most as long as the cut
 * and the first wait. */
static void look_at_backoff(struct judge *judge, size_t a, size_t b)
{
    const struct member_view *members = judge->journal->members;
    struct link_pair *pair = pair_of(judge, a, b);
    int64_t now_ns = journal_now(judge->journal);
    bool cut = (members[a].open_to & bit(b)) == 0 || (members[b].open_to & bit(a)) == 0;
    if (cut && !pair->cut && now_ns > pair->silent_ns) {
        pair->cut_ns = now_ns;
    } else if (!cut && pair->cut) {
        /* Members replace a link that is silent for two election timeouts. */
        int64_t most_ns = 2 * judge->journal->oracle.timeouts.election_ns;
        int64_t wait_ns = now_ns - pair->cut_ns + TCP_BACKOFF_FIRST_NS;
        pair->silent_ns = now_ns + (wait_ns < most_ns ? wait_ns : most_ns);
    }
    pair->cut = cut;
}

/* Notes since when the links between members have been without faults. */
static void look_at_links(struct judge *judge)
{
    for (size_t a = 0; a < judge->journal->member_count; a++) {
        for (size_t b = 0; b < a; b++) {
            bool plain = (judge->journal->members[a].plain_to & bit(b)) != 0 &&
                         (judge->journal->members[b].plain_to & bit(a)) != 0 &&
                         (~judge->misaddressed & (bit(a) | bit(b))) != 0;
            int64_t *since = &pair_of(judge, a, b)->plain_ns;
            *since = !plain                 ? NOT_YET_NS
                     : *since == NOT_YET_NS ? journal_now(judge->journal)
                                            : *since;
            if (judge->journal->s->tcp_backoff) {
                look_at_backoff(judge, a, b);
            }
        }
    }
}

void deadline_disturbed(struct judge *judge, size_t member)
{
    judge->notes[member].well_since_ns = NOT_YET_NS;
    judge->notes[member].transfer_term = judge->journal->members[member].term;
    for (size_t i = 0; i < judge->journal->member_count; i++) {
        int64_t *since = &pair_of(judge, member, i)->plain_ns;
        *since = i == member || *since == NOT_YET_NS ? *since : journal_now(judge->journal);
    }
}

/* Returns the time from which on the links between two members work. Until the next ping, a link
 * may still break because of messages that a fault has lost. */
static int64_t links_ready_ns(const struct judge *judge, size_t a, size_t b)
{
    const struct link_pair *pair = pair_of(judge, a, b);
    int64_t since = a == b                             ? 0
                    : pair->plain_ns > pair->silent_ns ? pair->plain_ns
                                                       : pair->silent_ns;
    return since == 0 || since == NOT_YET_NS
               ? since
               : since + judge->journal->oracle.timeouts.election_ns / 3;
}

/* Returns since when no fault has affected the member's process and disk. */
static int64_t well_since_ns(struct judge *judge, const struct member_view *m)
{
    struct judged_member *note = &judge->notes[m->index];
    bool disk = m->disk_is_well;
    /* Turns that are longer than the interval of pings break links, as a pause does. */
    bool paused =
        m->paused || m->cpu_slow_ns > judge->journal->oracle.timeouts.election_least_ns / 3;
    if (!m->running || paused || m->stopping || !disk) {
        note->well_since_ns = NOT_YET_NS;
        note->was_held = m->running && (paused || !disk || note->was_held);
    } else if (note->well_since_ns == NOT_YET_NS) {
        /* The other members may need this time to notice that links of a paused one are broken, and
         * a leader to end a transfer of leadership that it began because of its disk. */
        note->well_since_ns =
            journal_now(judge->journal) +
            (note->was_held ? judge->journal->oracle.timeouts.election_ns * 4 / 3 : 0);
        note->was_held = false;
    }
    return note->well_since_ns;
}

/* Returns the index of the member that leads the term of `m`; ORACLE_NOBODY: unknown. */
static size_t leader_of(const struct journal *journal, const struct member_view *m)
{
    size_t leader = m->leader != 0 ? journal_find_member(journal, m->leader) : SIZE_MAX;
    bool leads = leader != SIZE_MAX && journal->members[leader].running &&
                 journal->members[leader].role == OBS_LEADER &&
                 journal->members[leader].term == m->term;
    return leads ? leader : ORACLE_NOBODY;
}

static void await(struct judge *judge, const struct member_view *m, index_t index)
{
    struct judged_member *note = &judge->notes[m->index];
    note->awaited = index > judge->journal->commit_max ? index : judge->journal->commit_max;
    note->caught = 0;
}

/* True if the member has applied what the leader had when it began to follow, and then also what
 * had been committed meanwhile. In a member that only did the first, the leader may have compacted
 * the next entries, so that it needs a snapshot. */
static bool has_caught_up(struct judge *judge, const struct member_view *m)
{
    struct judged_member *note = &judge->notes[m->index];
    while (note->caught < CATCH_UPS && m->applied >= note->awaited) {
        note->caught++;
        note->awaited = judge->journal->commit_max;
    }
    return note->caught == CATCH_UPS;
}

/* True if the member runs and still has to apply more than one committed entry. */
static bool lags(const struct journal *journal, const struct member_view *m)
{
    return m->running && m->applied + 1 < journal->commit_max;
}

/* True if the member may have to wait for old entries, which the leader reads from its disk, for
 * one message after the other. On a slow processor this delays all members. */
static bool needs_old_entries(const struct judge *judge, const struct member_view *m)
{
    bool needed = judge->deadline.short_memory && lags(judge->journal, m);
    if (judge->deadline.short_memory && judge->journal->members[m->index].cpu_slow_ns > 0) {
        for (size_t i = 0; i < judge->journal->member_count; i++) {
            needed = needed || lags(judge->journal, &judge->journal->members[i]);
        }
    }
    return needed;
}

/* True if links between members may time out although they have no fault. */
static bool is_too_far(const struct judge *judge)
{
    const struct oracle_timeouts *t = &judge->journal->oracle.timeouts;
    return 2 * t->distance_ns > t->election_least_ns;
}

/* True if the member can answer at once. Before that it needs time without faults, in which broken
 * links are dialled again, and then has to catch up. */
static bool is_prompt(struct judge *judge, const struct member_view *m, size_t leader)
{
    struct judged_member *note = &judge->notes[m->index];
    int64_t since = well_since_ns(judge, m);
    int64_t links = leader != ORACLE_NOBODY ? links_ready_ns(judge, m->index, leader) : NOT_YET_NS;
    since = links > since ? links : since;
    /* The other members refuse one that has lost data, but perhaps not before the next time that a
     * link between them is dialled. */
    if (since == NOT_YET_NS || m->replaying || m->on_damaged_disk || is_too_far(judge)) {
        note->awaited = 0;
        return false;
    }
    int64_t due = since + judge->journal->oracle.timeouts.redial_ns +
                  oracle_delay_ns(&judge->journal->oracle.timeouts);
    if (due > journal_now(judge->journal)) {
        note->awaited = 0;
        judge->deadline.due_ns = due < judge->deadline.due_ns ? due : judge->deadline.due_ns;
        return false;
    }
    if (note->awaited == 0) {
        await(judge, m, judge->journal->members[leader].last);
    }
    return has_caught_up(judge, m) && !needs_old_entries(judge, m);
}

static void look_at_members(struct judge *judge)
{
    int64_t busy = 0;
    judge->deadline.due_ns = INT64_MAX;
    for (size_t i = 0; i < judge->journal->member_count; i++) {
        const struct member_view *m = &judge->journal->members[i];
        struct oracle_member *o = &judge->view->members[i];
        o->leads = m->role == OBS_LEADER && judge->notes[i].led_term == m->term;
        o->leader = m->spec->startable ? leader_of(judge->journal, m) : ORACLE_NOBODY;
        o->prompt = m->spec->startable && is_prompt(judge, m, o->leader);
        busy = judge->journal->members[i].cpu_slow_ns > busy
                   ? judge->journal->members[i].cpu_slow_ns
                   : busy;
    }
    /* The turn in which a fault ends is still slow. */
    struct leader_deadline *deadline = &judge->deadline;
    int64_t now_ns = journal_now(judge->journal);
    if (busy < deadline->busy_ns) {
        deadline->slow_until_ns =
            (deadline->slow_until_ns > now_ns ? deadline->slow_until_ns : now_ns) +
            deadline->busy_ns;
    }
    deadline->busy_ns = busy;
    deadline->delay_ns = oracle_delay_ns(&judge->journal->oracle.timeouts) + SLOW_TURNS * busy +
                         (deadline->slow_until_ns > now_ns ? deadline->slow_until_ns - now_ns : 0);
}

/* The writes that they have accepted ------------------------------------------------------------*/

static void fail_write(struct judge *judge, const struct accepted *a, const char *what)
{
    struct buf text;
    char within[32];
    buf_init(&text, judge->journal->mem);
    duration_format(within, sizeof(within), a->delay_ns);
    const char *first = journal_text(judge->journal, "%s %s a write that MUST pass",
                                     judge->journal->members[a->member].spec->name, what);
    buf_add_str(&text, "accepted ");
    format_time(judge->journal, a->call_ns, &text);
    buf_printf(&text, ", due within %s, leader %s", within,
               judge->journal->members[judge->deadline.leader].spec->name);
    rule_broken(judge->journal, RULE_WRITE_DEADLINE,
                (struct breach){.what = first, .details = buf_cstr(&text)});
}

/* Fails the run if an accepted write has waited too long. */
static void judge_waiting(struct judge *judge)
{
    struct leader_deadline *deadline = &judge->deadline;
    for (size_t i = 0; i < deadline->accepted.count; i++) {
        struct accepted *a = &deadline->accepted.items[i];
        if (journal_now(judge->journal) - a->call_ns > a->delay_ns && !a->extended) {
            a->delay_ns += long_deletion_ns(judge, a->call_ns);
            a->extended = true;
            if (journal_now(judge->journal) - a->call_ns <= a->delay_ns) {
                rule_excused(judge->journal, RULE_WRITE_DEADLINE, EXCUSE_LARGE_DELETION);
            }
        }
        if (journal_now(judge->journal) - a->call_ns > a->delay_ns) {
            fail_write(judge, a, "has not answered");
            deadline->accepted.count = 0;
        }
    }
}

/* Keeps the writes that still must be answered: the leader, the member that has accepted the write,
 * and further members, together a quorum, were prompt all the time since then. */
static void narrow(struct judge *judge, uint64_t set)
{
    struct leader_deadline *deadline = &judge->deadline;
    ASSERT(deadline->leader < judge->journal->member_count);
    size_t quorum = oracle_quorum(judge->journal->members[deadline->leader].config.voter_count);
    size_t kept = 0;
    for (size_t i = 0; i < deadline->accepted.count; i++) {
        struct accepted a = deadline->accepted.items[i];
        uint64_t needed = bit(a.member) | bit(deadline->leader);
        a.set &= set;
        a.delay_ns = a.delay_ns > deadline->delay_ns ? a.delay_ns : deadline->delay_ns;
        if ((a.set & needed) == needed && (size_t)__builtin_popcountll(a.set) >= quorum) {
            deadline->accepted.items[kept++] = a;
        }
    }
    deadline->accepted.count = kept;
}

static enum oracle_now present_writes(const struct oracle_view *view)
{
    return oracle_present(view).writes;
}

void deadline_update(struct judge *judge, bool faults)
{
    struct leader_deadline *deadline = &judge->deadline;
    if (!judge->follows || judge->journal->phase > RUN_TIMELINE) {
        return;
    }
    judge_waiting(judge);
    if (faults) {
        look_at_links(judge);
    }
    look_at_members(judge);
    deadline->changed = false;
    struct oracle_present p = oracle_present(judge->view);
    elections_update(judge, p.writes);
    removed_update(judge);
    if (p.writes == ORACLE_SOUND && deadline->transfer_ns > journal_now(judge->journal)) {
        p = (struct oracle_present){ORACLE_UNSURE, ORACLE_NOBODY, 0};
        deadline->due_ns =
            deadline->due_ns < deadline->transfer_ns ? deadline->due_ns : deadline->transfer_ns;
    }
    prompt_update(judge, &p);
    stable_leader_update(judge);
    term_t term = p.leader != ORACLE_NOBODY ? judge->journal->members[p.leader].term : 0;
    if (p.writes == ORACLE_SOUND && p.leader == deadline->leader && term == deadline->term) {
        uint64_t common = deadline->track.set & p.set;
        narrow(judge, p.set);
        if (common != deadline->track.set &&
            (size_t)__builtin_popcountll(common) >=
                oracle_quorum(judge->journal->members[p.leader].config.voter_count)) {
            oracle_track_move(&deadline->track, journal_now(judge->journal), p.set);
        }
    } else {
        deadline->accepted.count = 0;
    }
    deadline->leader = p.leader;
    deadline->term = term;
    oracle_track_set(&deadline->track, journal_now(judge->journal), p.writes, p.set);
    oracle_input_sum(judge, &deadline->track, &deadline->sum, present_writes);
}

static void answered(struct judge *judge, const struct member_view *m, const struct obs_event *e)
{
    struct leader_deadline *deadline = &judge->deadline;
    for (size_t i = 0; i < deadline->accepted.count; i++) {
        struct accepted *a = &deadline->accepted.items[i];
        if (a->member != m->index || a->id != e->answer.id) {
            continue;
        }
        /* The member's clock may be faster than the simulation's. */
        bool ended = journal_now(judge->journal) >=
                     a->end_ns - oracle_delay_ns(&judge->journal->oracle.timeouts);
        if (e->answer.status == GRPC_UNAVAILABLE && !deadline->changed && !ended) {
            fail_write(judge, a, "has refused");
        } else if (!a->extended) {
            rule_held(judge->journal, RULE_WRITE_DEADLINE);
        }
        deadline->accepted.count--;
        memmove(a, a + 1, (deadline->accepted.count - i) * sizeof(*a));
        return;
    }
}

static bool is_write(const char *method)
{
    return strcmp(method, "Put") == 0 || strcmp(method, "DeleteRange") == 0 ||
           strcmp(method, "Txn") == 0;
}

void deadline_observed(struct judge *judge, const struct member_view *m, const struct obs_event *e)
{
    struct leader_deadline *deadline = &judge->deadline;
    struct judged_member *note = &judge->notes[m->index];

    switch (e->kind) {
    case OBS_BOOT:
    case OBS_ROLE: deadline->changed = true; break;
    case OBS_CONFIG:
        peer_urls_update(judge);
        deadline->changed = true; /* it may remove the leader, which then refuses */
        break;
    case OBS_COMMIT:
        if (e->commit.by_leader && note->led_term != m->term) {
            /* The member may end in the same event, before the oracle is asked again. */
            oracle_track_break(&deadline->track, journal_now(judge->journal));
            note->led_term = m->term;
            deadline->changed = true;
        }
        break;
    case OBS_SNAPSHOT:
        if (e->snapshot.what == OBS_SNAPSHOT_INSTALLED && note->awaited != 0) {
            await(judge, m, 0);
            deadline->changed = true;
        }
        break;
    case OBS_APPLY:
        deadline->changed = deadline->changed || (note->awaited != 0 && note->caught < CATCH_UPS &&
                                                  m->applied >= note->awaited);
        break;
    case OBS_TRANSFER:
        /* The leader accepts no writes for up to an election timeout (thesis 3.10). */
        deadline->transfer_ns = journal_now(judge->journal) +
                                judge->journal->oracle.timeouts.election_ns + deadline->delay_ns;
        deadline->changed = true;
        break;
    case OBS_REQUEST:
        if (judge->journal->phase == RUN_TIMELINE && deadline->track.now == ORACLE_SOUND &&
            (deadline->track.set & bit(m->index)) != 0 && is_write(e->request.method)) {
            *PUSH(judge->journal, deadline->accepted) =
                (struct accepted){m->index,
                                  e->request.id,
                                  journal_now(judge->journal),
                                  deadline->delay_ns,
                                  journal_now(judge->journal) + e->request.left_ns,
                                  deadline->track.set,
                                  false};
        }
        break;
    case OBS_ANSWER:
        judge_waiting(judge);
        answered(judge, m, e);
        break;
    default: break;
    }
}
