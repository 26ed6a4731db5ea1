/* What a leader without faults has to achieve for the other members: they catch up and serve
 * clients, and a learner that waits for it is promoted. The other checkers demand nothing of a
 * member before it has caught up. */
#include "base/text.h"
#include "impl.h"
#include "pb/rpc.pb-c.h"

static bool is_misaddressed(const struct facts *facts, const struct member_view *m)
{
    int64_t now_ns = journal_now(facts->journal);
    return periods_meet(&facts->members[m->index].misaddressed, now_ns, now_ns);
}

static bool are_linked(const struct member_view *a, const struct member_view *b)
{
    return a == b || ((a->plain_to & bit(b->index)) != 0 && (b->plain_to & bit(a->index)) != 0);
}

/* True if nothing keeps the member from following this leader. */
static bool can_follow(const struct facts *facts, const struct member_view *m,
                       const struct member_view *leader)
{
    return is_well(m) && !m->stopping && m->ever_booted && m->epoch == leader->epoch &&
           m->older_until_ns != INT64_MAX && config_has(&leader->config, m->id) &&
           are_linked(m, leader) && !is_misaddressed(facts, m) && !is_misaddressed(facts, leader) &&
           m->term <= leader->term;
}

static void fail(struct journal *journal, enum rule_name rule, uint64_t members, const char *what,
                 const char *condition, int64_t since_ns)
{
    const char *text =
        text_printf(journal->mem, "%s since %s", condition, failure_time(journal, since_ns));
    rule_broken(journal, rule,
                (struct breach){
                    .what = what, .details = text, .members = members, .origin.from_ns = since_ns});
}

/* Catching up -----------------------------------------------------------------------------------*/

/* True if the leader may still have waited at this time for a record of a snapshot transfer that a
 * fault has delayed or lost, without breaking the link. */
static bool may_await_transfer(const struct service_checkers *checkers, const struct member_view *m,
                               const struct member_view *leader, int64_t time_ns)
{
    const struct facts *facts = checkers->facts;
    int64_t from_ns = time_ns - facts->limits.snapshot_silent_ns;
    unsigned own = PAUSES_MEMBER | SLOWS_MEMBER | STRAINS_DISK;
    bool is_unseen = !journal_can(checkers->journal, SEES_STORAGE);
    return (is_unseen || checkers->notes[leader->index].upkeep.snapshot >= m->applied) &&
           (facts_link_fault(facts, m->index, leader->index, from_ns, NOT_YET_NS) ||
            facts_hit(facts, m->index, own, from_ns, NOT_YET_NS) ||
            facts_hit(facts, leader->index, own, from_ns, NOT_YET_NS));
}

static bool has_to_catch_up(const struct service_checkers *checkers, const struct member_view *m,
                            const struct member_view *leader, int64_t from_ns)
{
    struct journal *journal = checkers->journal;
    bool may_need_snapshot = facts_are_polled(checkers->facts) ||
                             checkers->notes[leader->index].upkeep.snapshot > m->applied;
    bool large_snapshot = may_need_snapshot &&
                          checkers->facts->members[leader->index].most_bytes > ORDINARY_STORE_BYTES;
    return deadline_applies_to(checkers->facts, RULE_CATCHES_UP, bit(m->index) | bit(leader->index),
                               from_ns, journal_now(journal)) &&
           has_live_streams(checkers->facts, RULE_CATCHES_UP, m->index, leader->index, from_ns,
                            journal_now(journal)) &&
           rule_needs(journal, RULE_CATCHES_UP, NEED_ORDINARY, !large_snapshot) &&
           rule_needs(journal, RULE_CATCHES_UP, NEED_ADDRESSES, journal->s->dns.count == 0);
}

/* Ends a case in which a member is late: with its next entry if it is `stuck`, else with serving.
 */
static void end_late(struct service_checkers *checkers, const struct member_view *m,
                     const struct member_view *leader, bool stuck)
{
    struct journal *journal = checkers->journal;
    struct progress *p = &checkers->notes[m->index].progress;
    p->follows = false;
    if (!has_to_catch_up(checkers, m, leader, stuck ? p->advanced_ns : p->closed_ns)) {
        return;
    }
    fail(journal, RULE_CATCHES_UP, bit(m->index) | bit(leader->index),
         stuck ? text_printf(journal->mem,
                             "%s is stuck at entry %llu, although entry %llu is committed",
                             m->spec->name, (unsigned long long)member_reached(m),
                             (unsigned long long)journal->commit_max)
               : text_printf(journal->mem, "%s does not serve clients", m->spec->name),
         text_printf(journal->mem, "it has had no fault, and a working link to the leader %s,",
                     leader->spec->name),
         stuck ? p->advanced_ns : p->closed_ns);
}

static void check_member(struct service_checkers *checkers, const struct member_view *m,
                         const struct member_view *leader)
{
    const struct facts *facts = checkers->facts;
    struct journal *journal = checkers->journal;
    struct progress *p = &checkers->notes[m->index].progress;
    int64_t now_ns = journal_now(journal);
    /* A polled member shows its entries only once it serves clients. */
    bool is_seen = m->published || !facts_are_polled(facts);
    bool lags = is_seen && member_reached(m) < journal->commit_max;
    if (leader == NULL || !can_follow(facts, m, leader)) {
        bool is_in_doubt = leader != NULL && (facts_move_is_in_doubt(facts, m->index) ||
                                              facts_move_is_in_doubt(facts, leader->index));
        (void)rule_needs(journal, RULE_CATCHES_UP, NEED_ADDRESSES, !is_in_doubt);
        p->follows = false;
        return;
    }
    if (!p->follows || !lags || member_reached(m) != p->applied) {
        if (p->follows && p->lagged && !p->extended &&
            has_to_catch_up(checkers, m, leader, p->advanced_ns)) {
            rule_held(journal, RULE_CATCHES_UP);
        }
        p->advanced_ns = now_ns;
        p->extended = false;
    }
    p->closed_ns = !p->follows || m->published || (is_seen && m->fetching) ? now_ns : p->closed_ns;
    p->applied = member_reached(m);
    p->follows = true;
    p->lagged = lags;
    int64_t limit_ns = journal->oracle.bound_ns;
    bool stuck = now_ns - p->advanced_ns > limit_ns;
    if (stuck && may_await_transfer(checkers, m, leader, now_ns - limit_ns)) {
        if (!p->extended) {
            rule_exempted(journal, RULE_CATCHES_UP, EXEMPTION_SNAPSHOT_WAIT);
        }
        p->extended = true;
        stuck = false;
    }
    if (stuck || now_ns - p->closed_ns > limit_ns + facts->limits.request_timeout_ns) {
        end_late(checkers, m, leader, stuck);
    }
}

/* Promotions ------------------------------------------------------------------------------------*/

/* Returns the members of the leader's configuration that are prompt and linked. */
static uint64_t prompt_members(const struct facts *facts, const struct member_view *leader)
{
    const struct journal *journal = facts->journal;
    uint64_t set = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        bool well = prompt_now(facts, i) != NULL && can_follow(facts, &journal->members[i], leader);
        set |= well ? bit(i) : 0;
    }
    return set;
}

/* Returns `prompt` if it has all voters and learners of the leader's configuration; otherwise 0. */
static uint64_t all_members_in(const struct member_view *leader, uint64_t prompt)
{
    size_t count = leader->config.voter_count + leader->config.learner_count;
    return (size_t)__builtin_popcountll(prompt) == count ? prompt : 0;
}

/* Returns a learner that was added with autoPromote; 0: there is none. */
static member_id_t waiting_learner(struct journal *journal, const struct oracle_config *config)
{
    member_id_t found = 0;
    ARRAY_EACH (call, journal->calls.calls) {
        Etcdserverpb__MemberAddResponse *added =
            call->method == METHOD_MEMBER_ADD ? call_response(call, journal->mem) : NULL;
        if (added == NULL) {
            continue;
        }
        const Etcdserverpb__Member *m = added->member;
        if (m != NULL && config_has(config, m->id) && !config_votes(config, m->id)) {
            found = m->autopromote ? m->id : found == m->id ? 0 : found;
        }
        pb_free(journal->mem, &added->base);
    }
    return found;
}

static void check_learners(struct service_checkers *checkers, const struct member_view *leader)
{
    struct journal *journal = checkers->journal;
    struct complete_time *time = &checkers->complete;
    if (leader->config.learner_count == 0 || time->learners_checked ||
        facts_are_polled(checkers->facts) ||
        journal_now(journal) - time->since_ns <= checkers->facts->limits.promotion_ns) {
        return;
    }
    time->learners_checked = true;
    size_t learner = journal_find_member(journal, waiting_learner(journal, &leader->config));
    if (learner != SIZE_MAX && config_has(&leader->config, journal->members[learner].id) &&
        is_due_of_all(checkers->facts, RULE_PROMOTED, time->since_ns)) {
        fail(journal, RULE_PROMOTED, bit(learner),
             text_printf(journal->mem, "%s is still a learner",
                         journal->members[learner].spec->name),
             "all members have been without faults", time->since_ns);
    }
}

static void look_at_complete(struct service_checkers *checkers, const struct member_view *leader,
                             uint64_t prompt)
{
    const struct journal *journal = checkers->journal;
    struct complete_time *time = &checkers->complete;
    uint64_t set = leader != NULL ? all_members_in(leader, prompt) : 0;
    if (set == 0) {
        time->set = 0;
    } else if (set != time->set || leader->term != time->term ||
               leader->config.index != time->config.index) {
        if (set == time->set && leader->config.learner_count < time->config.learner_count &&
            waiting_learner(checkers->journal, &time->config) != 0 &&
            is_due_of_all(checkers->facts, RULE_PROMOTED, time->since_ns)) {
            rule_held(checkers->journal, RULE_PROMOTED);
        }
        *time = (struct complete_time){.set = set,
                                       .leader = leader->index,
                                       .term = leader->term,
                                       .config = leader->config,
                                       .since_ns = journal_now(journal)};
    } else {
        check_learners(checkers, leader);
    }
}

void progress_update(struct service_checkers *checkers)
{
    const struct journal *journal = checkers->journal;
    struct facts *facts = checkers->facts;
    const struct oracle_present *present = &facts->leader.now;
    const struct member_view *leader =
        present->writes == ORACLE_SOUND && is_well(&journal->members[present->leader]) &&
                journal->members[present->leader].epoch == journal->epoch
            ? &journal->members[present->leader]
            : NULL;
    for (size_t i = 0; i < journal->member_count; i++) {
        checkers->notes[i].progress.follows &= facts->leader.stays;
        check_member(checkers, &journal->members[i], leader);
    }
    uint64_t prompt = leader != NULL ? prompt_members(facts, leader) : 0;
    look_at_complete(checkers, leader, prompt);
    hand_over_update(checkers, leader, prompt);
    if (leader != NULL) {
        facts_due_at(facts, journal_now(journal) + facts->limits.heartbeat_ns);
    }
}
