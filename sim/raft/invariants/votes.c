/* Checks elections: which votes are durable, and which member may lead. */
#include "base/bisect.h"
#include "base/text.h"
#include "internal.h"

static void ballots_add(struct invariants *c, struct ballots *b, term_t term, member_id_t candidate)
{
    if (b->count > 0 && b->items[b->count - 1].term >= term) {
        /* nothing to add, because the vote was reported before. If it was for a different
         * candidate, the caller reports that */
        return;
    }
    *ARRAY_PUSH(c->mem, *b) = (struct ballot){term, candidate};
}

/* Returns the candidate that got the vote in this term; 0: no vote. */
static member_id_t ballots_find(const struct ballots *b, term_t term)
{
    size_t at;
    BISECT(at, b->count, b->items[at].term < term);
    return at < b->count && b->items[at].term == term ? b->items[at].candidate : 0;
}

void votes_durable(struct invariants *c, struct member *m, term_t term, member_id_t vote)
{
    c->performed++;
    if (term < m->durable_term) {
        violate(c, RULE_MONOTONIC, "%s persisted term %llu after the higher term %llu",
                m->place->name, (unsigned long long)term, (unsigned long long)m->durable_term);
        return;
    }
    /* A vote in a lower term counts as durable: the member can never return to that term. */
    ARRAY_EACH (said, m->said) {
        if (said->term < term || (said->term == term && said->candidate == vote)) {
            ballots_add(c, &m->durable_votes, said->term, said->candidate);
        }
    }
    /* The term may become durable before the vote that was cast in it. */
    while (m->said.count > 0 &&
           (m->said.items[0].term < term || (m->said.items[0].term == term && vote != 0))) {
        m->said.count--;
        memmove(m->said.items, m->said.items + 1, m->said.count * sizeof(*m->said.items));
    }
    m->durable_term = term;
    if (vote == 0) {
        return;
    }
    member_id_t before = ballots_find(&m->durable_votes, term);
    if (before != 0 && before != vote) {
        violate(c, RULE_ONE_VOTE, "%s persisted a vote for %s in term %llu, after one for %s",
                m->place->name, member_name(c, vote), (unsigned long long)term,
                member_name(c, before));
    }
    ballots_add(c, &m->durable_votes, term, vote);
}

void invariants_boot_votes(struct invariants *c, struct member *m, const struct obs_event *obs)
{
    term_t term = obs->boot.term;
    member_id_t vote = obs->boot.vote;
    c->performed++;
    if (term < m->durable_term) {
        violate(c, RULE_DURABLE_KEPT, "%s restarts in term %llu, although term %llu was durable",
                m->place->name, (unsigned long long)term, (unsigned long long)m->durable_term);
    }
    member_id_t durable = ballots_find(&m->durable_votes, term);
    if (durable != 0 && durable != vote) {
        violate(c, RULE_DURABLE_KEPT,
                "%s restarts without its vote for %s in term %llu, which was durable",
                m->place->name, member_name(c, durable), (unsigned long long)term);
    }
    m->said.count = 0;
    m->term = term;
    if (!m->boot_claim_false && term >= m->durable_term) {
        votes_durable(c, m, term, vote);
    }
}

/* Compares the log of a voter with the one with which the candidate has asked for votes. */
static void check_up_to_date(struct invariants *c, const struct member *m, member_id_t id,
                             term_t term)
{
    const struct member *candidate = invariants_member_find(c, id);
    term_t own_term = cell_at(m, member_last(m)).term;
    if (candidate == NULL || candidate == m || candidate->copy != NULL ||
        candidate->campaign_term != term || candidate->campaign_last_term == 0) {
        /* A candidate that has begun a later campaign no longer counts this vote. */
        c->undecided[RULE_VOTE_UP_TO_DATE] +=
            candidate != m && (candidate == NULL || candidate->campaign_term <= term);
        return;
    }
    c->tested[RULE_VOTE_UP_TO_DATE]++;
    if (own_term > candidate->campaign_last_term ||
        (own_term == candidate->campaign_last_term && member_last(m) > candidate->campaign_last)) {
        violate(
            c, RULE_VOTE_UP_TO_DATE,
            "%s, whose log ends at %llu in term %llu, votes in term %llu for %s, whose log ends "
            "at %llu in term %llu",
            m->place->name, (unsigned long long)member_last(m), (unsigned long long)own_term,
            (unsigned long long)term, place_name(c, candidate->place),
            (unsigned long long)candidate->campaign_last,
            (unsigned long long)candidate->campaign_last_term);
    }
}

void invariants_vote(struct invariants *c, struct member *m, const struct obs_event *obs)
{
    term_t term = obs->vote.term;
    member_id_t candidate = obs->vote.candidate;
    member_id_t said = ballots_find(&m->said, term);
    if (said == 0) {
        said = ballots_find(&m->durable_votes, term);
    }
    c->performed++;
    c->tested[RULE_ONE_VOTE]++;
    if (said != 0 && said != candidate) {
        violate(c, RULE_ONE_VOTE, "%s votes for %s in term %llu, and voted for %s before",
                m->place->name, member_name(c, candidate), (unsigned long long)term,
                member_name(c, said));
    }
    if (term < m->term) {
        violate(c, RULE_MONOTONIC, "%s votes in term %llu, although it is in term %llu",
                m->place->name, (unsigned long long)term, (unsigned long long)m->term);
    }
    if (said == 0) {
        check_up_to_date(c, m, candidate, term);
    }
    ballots_add(c, &m->said, term, candidate);
}

/* Returns the candidate that got the voter's durable vote in this term; 0: no vote. */
static member_id_t durable_vote(const struct invariants *c, member_id_t id, term_t term)
{
    member_id_t vote = 0;
    for (const struct member *m = invariants_member_find(c, id); m != NULL && vote == 0;
         m = m->copy) {
        vote = ballots_find(&m->durable_votes, term);
    }
    return vote;
}

static const char *votes_words(struct invariants *c, const struct member *m)
{
    struct buf *out = &(struct buf){.mem = c->mem};
    for (size_t i = 0; i < m->config->voter_count; i++) {
        member_id_t vote = durable_vote(c, m->config->voters[i], m->term);
        buf_printf(out, "%s%s: %s", text_comma(i), member_name(c, m->config->voters[i]),
                   vote == 0 ? "none" : member_name(c, vote));
    }
    return buf_cstr(out);
}

static void check_votes(struct invariants *c, const struct member *m, const struct obs_event *obs)
{
    size_t granted = 0;
    for (size_t i = 0; i < m->config->voter_count; i++) {
        granted += durable_vote(c, m->config->voters[i], m->term) == m->id;
    }
    c->tested[RULE_LEADER_VOTES]++;
    if (granted < config_quorum(m->config)) {
        violate(c, RULE_LEADER_VOTES,
                "%s leads in term %llu with only %zu durable votes; the quorum is %zu (%s)",
                m->place->name, (unsigned long long)m->term, granted, config_quorum(m->config),
                votes_words(c, m));
    }
    for (size_t i = 0; i < obs->role.vote_count; i++) {
        if (durable_vote(c, obs->role.votes[i], m->term) != m->id) {
            violate(c, RULE_LEADER_VOTES,
                    "%s counts a vote of %s in term %llu that the voter has not persisted",
                    m->place->name, member_name(c, obs->role.votes[i]),
                    (unsigned long long)m->term);
        }
    }
}

index_t committed_through(const struct invariants *c, term_t term)
{
    for (size_t i = c->terms.count; i > 0; i--) {
        const struct term_log *log = c->terms.items[i - 1];
        if (log->term <= term && log->committed > 0) {
            return log->committed < c->committed.count ? log->committed : c->committed.count;
        }
    }
    return c->committed_at_first;
}

static void elected(struct invariants *c, struct member *m, const struct obs_event *obs)
{
    struct term_log *term = term_log_at(c, m->term, true);
    c->performed++;
    c->tested[RULE_ONE_LEADER]++;
    c->tested[RULE_LEADER_VOTER]++;
    if (term->leader != NULL) {
        violate(c, RULE_ONE_LEADER, "%s leads in term %llu, in which %s was elected",
                m->place->name, (unsigned long long)m->term, place_name(c, term->leader->place));
    }
    term->leader = m;
    if (m->config == NULL || !config_lets_lead(c, m->config, m->id)) {
        violate(c, RULE_LEADER_VOTER, "%s leads in term %llu without being a voter", m->place->name,
                (unsigned long long)m->term);
    }
    if (m->config != NULL) {
        check_votes(c, m, obs);
    }
    /* A leader can be elected by late votes in a term that is no longer the newest. It needs the
     * entries and configurations that were committed in earlier terms, but not those of newer
     * terms. */
    if (term == c->terms.items[c->terms.count - 1]) {
        invariants_config_age(c, m);
    }
    index_t owed = committed_through(c, m->term - 1);
    if (owed > 0) {
        const struct cell *last = &c->committed.items[owed - 1];
        struct cell own = cell_at(m, owed);
        c->tested[RULE_LEADER_COMPLETE]++;
        if (member_last(m) < owed || cells_differ(own, *last)) {
            violate(c, RULE_LEADER_COMPLETE,
                    "%s leads in term %llu without entry %llu of term %llu, which is committed; "
                    "its log ends at %llu in term %llu; votes: %s",
                    m->place->name, (unsigned long long)m->term, (unsigned long long)owed,
                    (unsigned long long)last->term, (unsigned long long)member_last(m),
                    (unsigned long long)cell_at(m, member_last(m)).term,
                    m->config != NULL ? votes_words(c, m) : "none");
        }
    }
}

static void check_known_leader(struct invariants *c, const struct member *m)
{
    const struct term_log *term = term_log_at(c, m->term, false);
    bool campaigns = m->role == OBS_PRE_CANDIDATE || m->role == OBS_CANDIDATE;
    bool other = term != NULL && term->leader != NULL && term->leader->id != m->leader;
    c->tested[RULE_KNOWN_LEADER]++;
    if (m->role == OBS_LEADER ? m->leader != m->id
                              : m->leader != 0 && (campaigns || other || m->leader == m->id)) {
        violate(c, RULE_KNOWN_LEADER, "%s is %s in term %llu and reports %s as its leader",
                m->place->name, obs_role_name(m->role), (unsigned long long)m->term,
                member_name(c, m->leader));
    }
}

void invariants_role(struct invariants *c, struct member *m, const struct obs_event *obs)
{
    term_t before = m->term;
    bool led = m->role == OBS_LEADER;
    c->performed++;
    c->tested[RULE_MONOTONIC]++;
    if (obs->role.term < before || obs->role.term < m->durable_term) {
        violate(c, RULE_MONOTONIC, "%s goes back from term %llu to term %llu", m->place->name,
                (unsigned long long)before, (unsigned long long)obs->role.term);
    }
    m->role = obs->role.role;
    m->term = obs->role.term;
    m->leader = obs->role.leader;
    check_known_leader(c, m);
    if (m->role == OBS_CANDIDATE) {
        m->campaign_term = m->term;
        m->campaign_last = member_last(m);
        m->campaign_last_term = cell_at(m, member_last(m)).term;
    }
    if (m->role == OBS_LEADER && (!led || m->term != before)) {
        elected(c, m, obs);
    }
}
