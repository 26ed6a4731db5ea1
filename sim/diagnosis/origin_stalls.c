/* The origin of a lack of progress. The member that a client waits for is often waiting itself, so
 * the Raft messages decide, where the run has them. */
#include "origin.h"

/* Returns the call of the first write that was not served after the last one that was; INT64_MAX:
 * there is none. */
static int64_t outage_begin_ns(const struct inquiry *q)
{
    int64_t served_ns = NEVER_NS;
    int64_t begin_ns = INT64_MAX;
    ARRAY_EACH (op, q->journal->ops) {
        if (op->service == SERVICE_WRITES && op->outcome == LOAD_OK && op->return_ns != NEVER_NS &&
            op->return_ns <= q->origin.to_ns) {
            served_ns = MAX(served_ns, op->call_ns);
        }
    }
    ARRAY_EACH (op, q->journal->ops) {
        if (op->service == SERVICE_WRITES && op->call_ns > served_ns &&
            op->call_ns <= q->origin.to_ns) {
            begin_ns = MIN(begin_ns, op->call_ns);
        }
    }
    return begin_ns;
}

/* True if another member has served a call of the same method within this call. */
static bool others_served(const struct inquiry *q, const struct call *stuck)
{
    ARRAY_EACH (call, q->journal->calls.calls) {
        if (call->end == CALL_END_OK && call->method == stuck->method &&
            call->sent_ns >= stuck->sent_ns && call->end_ns <= q->origin.to_ns &&
            call_member_set(q->journal, call) != call_member_set(q->journal, stuck)) {
            return true;
        }
    }
    return false;
}

static const struct journal *journal_at_failure(const struct inquiry *q)
{
    return q->f->moment != NULL ? journal_at_moment(q->journal, q->f->moment, q->scene->mem)
                                : q->journal;
}

/* Returns the only running member of the configuration that had not applied what another had, when
 * the rule failed; otherwise SIZE_MAX. */
static size_t only_laggard(const struct inquiry *q)
{
    const struct journal *then = journal_at_failure(q);
    const uint64_t healed = q->f->row == rule_at(RULE_SETTLE) && then->settle.healed != 0
                                ? then->settle.healed
                                : UINT64_MAX;
    uint64_t behind = 0;
    for (size_t i = 0; i < then->member_count; i++) {
        const struct member_view *m = &then->members[i];
        if (m->running && config_has(&then->newest, m->id) &&
            (!m->published || m->applied < then->commit_max)) {
            behind |= bit(i) & healed;
        }
    }
    return __builtin_popcountll(behind) == 1 ? (size_t)__builtin_ctzll(behind) : SIZE_MAX;
}

/* The member has been stuck since the last poll that showed a change. */
static void begin_at_last_progress(struct inquiry *q, size_t member)
{
    int64_t last_ns = q->origin.from_ns;
    ARRAY_EACH (poll, q->journal->polls) {
        last_ns =
            poll->member == member && poll->time_ns <= q->origin.to_ns ? poll->time_ns : last_ns;
    }
    q->origin.from_ns = q->origin.acted_ns = last_ns;
}

static void inquire_election(struct inquiry *q)
{
    const struct journal *then = journal_at_failure(q);
    bool has_had_leader = q->f->row == rule_at(RULE_FORMED);
    ARRAY_EACH (change, then->roles) {
        has_had_leader |= !change->down && change->role == OBS_LEADER;
    }
    /* The driver of a store need not report roles. */
    q->origin.why = has_had_leader ? "there was no leader" : NULL;
    for (size_t i = 0; i < then->member_count && journal_can(then, SEES_EVENTS); i++) {
        const struct member_view *m = &then->members[i];
        if (m->running && !m->paused && m->open_to != 0 && config_votes(&then->newest, m->id) &&
            config_has(&m->config, m->id) && !config_votes(&m->config, m->id)) {
            inquiry_blame(q, i,
                          "is a voter but takes itself for a learner, and no leader was elected");
        }
    }
}

static void inquire_members(struct inquiry *q)
{
    const struct scene *scene = q->scene;
    const struct call *call =
        scene->call != CALL_NONE ? &q->journal->calls.calls.items[scene->call] : NULL;
    const uint64_t asked = call != NULL ? call_member_set(q->journal, call) : 0;
    const size_t leader = leader_at(q->journal, q->origin.to_ns);
    const bool awaits_member =
        q->f->row == rule_at(RULE_SETTLE) || q->f->row == rule_at(RULE_CATCHES_UP);
    const size_t laggard = awaits_member && leader != SIZE_MAX ? only_laggard(q) : SIZE_MAX;
    q->origin.members |= asked;
    q->origin.acted_ns = asked != 0 && call->sent_order != CALL_NONE ? call->sent_ns : 0;
    if (leader != SIZE_MAX && q->f->verdict == VERDICT_STALLED &&
        inquire_configurations(q, journal_at_failure(q), leader)) {
        return;
    }
    if (call != NULL && call->end == CALL_END_OK && asked != 0 &&
        q->f->verdict != VERDICT_STALLED) {
        inquiry_blame(q, (size_t)__builtin_ctzll(asked), "served the call");
    } else if (asked != 0 && others_served(q, call)) {
        inquiry_blame(q, (size_t)__builtin_ctzll(asked),
                      "did not serve the call while other members served theirs");
    } else if (q->f->row == rule_at(RULE_AUDIT_RESPONDS) &&
               __builtin_popcountll(q->f->members) == 1) {
        inquiry_blame(q, (size_t)__builtin_ctzll(q->f->members), "did not respond to the audit");
    } else if (q->journal->member_count == 1 && q->f->verdict == VERDICT_STALLED) {
        inquiry_blame(q, 0, "is the only member, and does not serve");
    } else if (laggard != SIZE_MAX && laggard == leader) {
        begin_at_last_progress(q, leader);
        inquiry_blame(q, leader, "leads, and has not applied all committed entries");
    } else if (laggard != SIZE_MAX) {
        q->origin.members |= bit(leader) | bit(laggard);
        begin_at_last_progress(q, laggard);
        q->origin.why = inquiry_text(q, "%s is the only member that stays behind the leader %s",
                                     inquiry_name(q, laggard), inquiry_name(q, leader));
    } else if (leader == SIZE_MAX) {
        inquire_election(q);
    } else {
        q->origin.members |= bit(leader);
        q->origin.why =
            inquiry_text(q, "%s was the leader, and the run does not show what it waited for",
                         inquiry_name(q, leader));
    }
}

void inquire_stall(struct inquiry *q)
{
    const struct journal *journal = q->journal;
    q->origin.to_ns = q->scene->failed_ns;
    int64_t from_ns = q->origin.from_ns != 0 ? q->origin.from_ns : q->scene->from_ns;
    if (q->f->row == rule_at(RULE_SETTLE)) {
        from_ns = journal->end_ns;
    } else if (q->f->row == rule_at(RULE_FORMED)) {
        from_ns = journal->roles.count > 0 ? journal->roles.items[0].time_ns : from_ns;
    }
    q->origin.from_ns = MIN(from_ns, outage_begin_ns(q));
    if (!inquire_messages(q)) {
        inquire_members(q);
    }
}
