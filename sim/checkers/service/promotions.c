/* Checks the promotions that no client has asked for. A leader promotes a learner by itself only if
 * that runs and has caught up; otherwise the new voter may cost the quorum. */
#include "base/text.h"
#include "impl.h"

/* Returns the learners that cannot have nine tenths of the leader's durable log. */
static uint64_t find_behind(const struct service_checkers *checkers,
                            const struct member_view *leader)
{
    index_t durable = checkers->notes[leader->index].durable;
    uint64_t set = 0;
    for (size_t i = 0; i < leader->config.learner_count; i++) {
        size_t k = journal_find_member(checkers->journal, leader->config.learners[i]);
        bool behind = k != SIZE_MAX && checkers->notes[k].longest + durable / 10 < durable;
        set |= behind ? bit(k) : 0;
    }
    return set;
}

static void note_proposal(struct service_checkers *checkers, const struct member_view *m,
                          const struct obs_event *e)
{
    const struct member_facts *known = &checkers->facts->members[m->index];
    size_t done = 0;
    while (done < checkers->proposals.count && checkers->proposals.items[done].last <= m->applied) {
        done++;
    }
    if (2 * done > checkers->proposals.count) {
        checkers->proposals.count -= done;
        memmove(checkers->proposals.items, checkers->proposals.items + done,
                checkers->proposals.count * sizeof(struct proposal));
    }
    *PUSH(checkers->journal, checkers->proposals) = (struct proposal){
        .first = e->append.first,
        .last = m->last,
        .term = m->term,
        .leader = m->index,
        .time_ns = journal_now(checkers->journal),
        .behind = find_behind(checkers, m),
        .after_transfer = known->transfer_term == m->term || known->had_disk_fault};
}

/* Notes a promotion when the first member applies it. */
static void note_config(struct service_checkers *checkers, const struct member_view *m,
                        const struct obs_event *e)
{
    const struct checked_member *note = &checkers->notes[m->index];
    for (size_t n = checkers->proposals.count; n-- > 0 && !e->config.restored;) {
        const struct proposal *p = &checkers->proposals.items[n];
        if (p->first > e->config.index || p->last < e->config.index ||
            p->term != note->applied_term) {
            continue;
        }
        for (size_t i = 0; i < note->config.learner_count; i++) {
            member_id_t id = note->config.learners[i];
            size_t count = checkers->promotions.count;
            size_t k = journal_find_member(checkers->journal, id);
            if (config_votes(&m->config, id) && k != SIZE_MAX &&
                (count == 0 || checkers->promotions.items[count - 1].id != id)) {
                *PUSH(checkers->journal, checkers->promotions) = (struct promotion){id, k, *p};
            }
        }
    }
}

void promotions_observed(struct service_checkers *checkers, const struct member_view *m,
                         const struct obs_event *e)
{
    struct checked_member *note = &checkers->notes[m->index];
    note->longest = m->last > note->longest ? m->last : note->longest;
    if (e->kind == OBS_BOOT) {
        note->durable = 0;
    } else if (e->kind == OBS_PERSISTED) {
        note->durable = e->persisted.index;
    } else if (e->kind == OBS_TRUNCATE && note->durable > m->last) {
        note->durable = m->last;
    } else if (e->kind == OBS_APPLY) {
        note->applied_term = e->apply.term;
    } else if (e->kind == OBS_APPEND && e->append.by_leader && m->config.learner_count > 0) {
        note_proposal(checkers, m, e);
    } else if (e->kind == OBS_CONFIG) {
        note_config(checkers, m, e);
        note->config = m->config;
    }
}

/* True if a call of MemberPromote can have caused the promotion. */
static bool was_asked_for(struct journal *journal, const struct promotion *promotion)
{
    bool asked = false;
    for (size_t i = 0; i < journal->calls.calls.count && !asked; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        if (call->method != METHOD_MEMBER_PROMOTE || call->sent_ns > promotion->by.time_ns ||
            (call->end == CALL_END_ERROR && call->end_ns < promotion->by.time_ns &&
             load_outcome_of(error_of(journal, call)) == LOAD_REFUSED)) {
            continue;
        }
        asked = target_of(journal, call) == promotion->id;
    }
    return asked;
}

/* A leader proposes in the turn in which it decides. While it hands over, the proposal waits for up
 * to the request timeout, and may go to the next leader. */
static bool may_have_waited(const struct facts *facts, const struct proposal *by)
{
    int64_t from_ns = by->time_ns - limits_with_drift_ns(facts->limits.request_timeout_ns) -
                      facts_lag_ns(facts, by->time_ns);
    bool waited = by->after_transfer;
    ARRAY_EACH (office, facts->offices) {
        waited = waited || (office->term == by->term && office->from_ns >= from_ns);
    }
    return waited;
}

static const char *mistake_of(const struct facts *facts, const struct promotion *promotion)
{
    const struct proposal *by = &promotion->by;
    if (facts_link_since_ns(facts, by->leader, promotion->member, by->time_ns, false) >
        by->time_ns) {
        return "had no link to it";
    }
    return (by->behind & bit(promotion->member)) != 0 ? "had a much longer log" : NULL;
}

void check_promotions(const struct service_checkers *checkers)
{
    struct journal *journal = checkers->journal;
    for (size_t i = 0; i < checkers->promotions.count && !rule_has_failed(journal, RULE_PROMOTION);
         i++) {
        const struct promotion *promotion = &checkers->promotions.items[i];
        if (was_asked_for(journal, promotion) || !rule_applies(journal, RULE_PROMOTION)) {
            continue;
        }
        const char *mistake = mistake_of(checkers->facts, promotion);
        if (mistake == NULL) {
            rule_held(journal, RULE_PROMOTION);
            continue;
        }
        if (may_have_waited(checkers->facts, &promotion->by)) {
            rule_exempted(journal, RULE_PROMOTION, EXEMPTION_EARLIER_DECISION);
            continue;
        }
        const char *text =
            text_printf(journal->mem, "%s promoted %s automatically at %s, although it %s",
                        journal->members[promotion->by.leader].spec->name,
                        journal->members[promotion->member].spec->name,
                        failure_time(journal, promotion->by.time_ns), mistake);
        uint64_t members = bit(promotion->by.leader) | bit(promotion->member);
        const struct failure_origin origin = {.culprit =
                                                  journal->members[promotion->by.leader].spec->name,
                                              .why = "promoted the learner"};
        rule_broken(journal, RULE_PROMOTION,
                    (struct breach){.details = text, .members = members, .origin = origin})
            ->calls.until_ns = promotion->by.time_ns;
    }
}
