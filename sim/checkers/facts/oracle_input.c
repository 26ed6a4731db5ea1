/* Gives the oracle the true state of processes, disks and links, and the configurations that
 * members report, whenever one of them changes. */
#include "impl.h"
#include "journal/pods.h"

#define BEHIND_ENTRIES 5000 /* number of log entries that etcd keeps for slow followers */

/* True if the process has yet to join, and expects other members than the cluster has now. It is
 * then refused, unless it asks a member that lags behind. */
static bool expects_other_members(const struct journal *journal, const struct member_view *m)
{
    const struct oracle_config *config = &journal->newest;
    if (m->expected == 0) {
        return false;
    }
    for (size_t i = 0; i < journal->member_count; i++) {
        if ((m->expected & bit(i)) != 0 && !config_has(config, journal->members[i].id)) {
            return true;
        }
    }
    return (size_t)__builtin_popcountll(m->expected) != config->voter_count + config->learner_count;
}

bool facts_members_are_outdated(const struct facts *facts)
{
    const struct journal *journal = facts->journal;
    for (size_t i = 0; i < journal->member_count; i++) {
        if (journal->members[i].running && expects_other_members(journal, &journal->members[i])) {
            return true;
        }
    }
    return oracle_none_has_newest(&facts->following->view);
}

static void view_member(struct facts *facts, size_t i)
{
    const struct member_view *m = &facts->journal->members[i];
    struct oracle_member *o = &facts->following->view.members[i];

    facts->following->view.open[i] = m->open_to;
    o->id = m->id;
    /* A member with the data of another cluster is of no use for this one. */
    o->running = m->running && !m->paused && !m->foreign;
    /* The others refuse a member whose disk was replaced, but it may never learn that. A member
     * that has lost entries does not vote until it has them again. */
    o->leaving = m->stopping || m->wiped || m->rejoining || (m->lacks_writes && m->fetching) ||
                 expects_other_members(facts->journal, m) ||
                 (m->config.voter_count > 0 && m->published && !config_has(&m->config, m->id));
    if (!m->spec->startable) {
        return;
    }
    o->disk_works = m->disk_is_working;
    o->published = m->published;
    o->reached = m->reached;
    o->unused = m->left_out && !config_votes(&facts->journal->newest, m->id);
    o->replaying = m->replaying;
    o->fetching = m->fetching;
    o->behind = !m->fetching && facts->journal->commit_max > member_reached(m) + BEHIND_ENTRIES;
    if (m->epoch == facts->journal->epoch) {
        o->config = m->config;
    } else {
        o->config = (struct oracle_config){0};
    }
}

/* True if this member votes in the newest configuration, has it, and has two-way links to a quorum
 * of it. */
static bool can_lead_newest(const struct oracle_view *view, size_t member)
{
    const struct oracle_member *m = &view->members[member];
    size_t votes = 0;
    if (!m->running || !m->disk_works || !config_votes(&view->newest, m->id) ||
        !config_same_members(&m->config, &view->newest)) {
        return false;
    }
    for (size_t i = 0; i < view->count; i++) {
        const struct oracle_member *other = &view->members[i];
        bool is_linked = i == member ||
                         ((view->open[member] & bit(i)) != 0 && (view->open[i] & bit(member)) != 0);
        if (is_linked && other->running && other->disk_works &&
            config_votes(&view->newest, other->id)) {
            votes++;
        }
    }
    return votes >= oracle_quorum(view->newest.voter_count);
}

/* True if the member shows an earlier leader's configuration, and has never shown the newest. One
 * that has left the newest may have a later one, which polls have missed at the leader. */
static bool has_missed_change(const struct journal *journal, size_t member)
{
    index_t index = journal->members[member].config.index;
    if (index == 0 || index >= journal->newest.index) {
        return false;
    }
    ARRAY_EACH (change, journal->configs) {
        if (change->member == member && change->config.index >= journal->newest.index) {
            return false;
        }
    }
    return true;
}

/* A driver need not report log indexes, so only its configuration shows that a member of a store
 * has entries to fetch. It has to vote for a candidate with the newest one, and accept its entries,
 * whatever its own configuration says (thesis 4.1). */
static void view_missed_changes(struct facts *facts)
{
    struct oracle_view *view = &facts->following->view;
    bool has_candidate = false;
    for (size_t i = 0; i < view->count && !has_candidate; i++) {
        has_candidate = can_lead_newest(view, i);
    }
    for (size_t i = 0; i < view->count && has_candidate; i++) {
        view->members[i].fetching |= has_missed_change(facts->journal, i);
    }
}

static struct oracle_sample sample_of(const struct facts *facts, const struct oracle_answer *answer)
{
    const struct oracle_view *view = &facts->following->view;
    struct oracle_sample sample;
    memset(&sample, 0, sizeof(sample));
    sample.time_ns = journal_now(facts->journal);
    sample.answer = *answer;
    sample.newest = facts->journal->newest;
    for (size_t i = 0; i < view->count; i++) {
        uint64_t mask = bit(i);
        sample.running |= view->members[i].running ? mask : 0;
        sample.paused |=
            facts->journal->members[i].running && facts->journal->members[i].paused ? mask : 0;
        sample.stopping |= facts->journal->members[i].stopping ? mask : 0;
        sample.published |= view->members[i].published ? mask : 0;
        sample.reached |= view->members[i].reached ? mask : 0;
        sample.disk_works |= view->members[i].disk_works ? mask : 0;
        sample.ever_started |= facts->journal->members[i].ever_started ? mask : 0;
        sample.ids[i] = view->members[i].id;
        sample.open[i] = view->open[i];
    }
    return sample;
}

/* True if the set of members that serve requests has changed without the need for an election: the
 * leader is the same, and a quorum of the earlier set still follows it. Members may leave the set.
 * A member may also join it before it has published itself through the log: clients do not use it
 * yet, and pre-vote keeps it from disturbing the leader. */
static bool goes_on(const struct facts *facts, uint64_t before, uint64_t after)
{
    size_t leader = journal_leader(facts->journal);
    uint64_t common = before & after;
    if (leader == SIZE_MAX || before == 0 || after == 0 || !facts->journal->oracle.pre_vote) {
        return false;
    }
    const struct member_view *l = &facts->journal->members[leader];
    for (size_t i = 0; i < facts->journal->member_count; i++) {
        const struct member_view *m = &facts->journal->members[i];
        bool follows = m->running && m->leader == l->id && m->term == l->term;
        if ((after & bit(i)) != 0 && ((before & bit(i)) != 0 ? !follows : m->published)) {
            return false;
        }
    }
    return (common & bit(leader)) != 0 && oracle_set_is_quorum(&facts->following->view, common);
}

/* Updates the predicted availability of serializable reads. Any published member can answer them.
 * If a member leaves the set of those that can, requests to it may fail. */
static void track_local(struct facts *facts, enum oracle_now now)
{
    uint64_t set = 0;
    for (size_t i = 0; i < facts->journal->member_count && now == ORACLE_SOUND; i++) {
        const struct oracle_member *m = &facts->following->view.members[i];
        set |= m->running && m->reached && m->published ? bit(i) : 0;
    }
    if (now == ORACLE_SOUND && facts->journal->oracle.serializable.now == ORACLE_SOUND &&
        set != facts->journal->oracle.serializable.set) {
        oracle_track_move(&facts->journal->oracle.serializable, journal_now(facts->journal), set);
    }
    oracle_track_set(&facts->journal->oracle.serializable, journal_now(facts->journal), now, set);
}

/* True if a processor is slow, a disk in use is faulty, members are disturbed, two of them
 * cannot dial each other, or a connection between two of them waits for a retransmission. */
static bool is_strained(const struct facts *facts)
{
    uint64_t running = journal_running(facts->journal);
    bool strained = facts->following->disturbed ||
                    __builtin_popcountll(facts->following->misaddressed & running) > 1;
    for (size_t i = 0; i < facts->journal->member_count; i++) {
        const struct member_view *m = &facts->journal->members[i];
        strained = strained || m->cpu_slow_ns > 0 || m->held_threads > 0 ||
                   (m->running && (!m->disk_is_well || (m->silent_to & running) != 0));
    }
    return strained;
}

void oracle_input_sum(struct facts *facts, struct oracle_track *track, struct oracle_sum *sum,
                      enum oracle_now (*ask)(const struct oracle_view *view))
{
    if (track->now != ORACLE_NEVER) {
        *sum = (struct oracle_sum){0};
        return;
    }
    oracle_sum_add(sum, &facts->following->view);
    oracle_sum_swap(sum, &facts->following->view);
    enum oracle_now together = ask(&facts->following->view);
    oracle_sum_swap(sum, &facts->following->view);
    if (together != ORACLE_NEVER) {
        oracle_track_break(track, journal_now(facts->journal));
        *sum = (struct oracle_sum){0};
        oracle_sum_add(sum, &facts->following->view);
    }
}

static enum oracle_now possible_writes(const struct oracle_view *view)
{
    return oracle_predict(view, 0).writes;
}

void facts_survey(struct facts *facts)
{
    struct journal *journal = facts->journal;
    struct oracle_view *view = &facts->following->view;
    facts_follow_flags(facts);
    states_survey(facts);
    links_survey(facts);
    if (facts_follow_leader(facts)) {
        addresses_survey(facts);
    }
    view->count = journal->member_count;
    view->newest = journal->newest;
    view->pre_vote = journal->oracle.pre_vote;
    for (size_t i = 0; i < journal->member_count; i++) {
        view_member(facts, i);
    }
    if (!journal->system->has_revisions) {
        view_missed_changes(facts);
    }
    healthy_update(facts);
    enum oracle_now before = journal->oracle.writes.now;
    struct oracle_answer answer = oracle_predict(view, journal->oracle.writes.set);
    if (epochs_overlap(journal)) {
        answer = (struct oracle_answer){ORACLE_UNSURE, ORACLE_UNSURE, 0};
    }
    if (journal->bad_link_count > 0 || is_strained(facts)) {
        /* With bad links, disks or processors the oracle no longer predicts that requests must
         * succeed. It still predicts when they cannot succeed. */
        answer.writes = answer.writes == ORACLE_SOUND ? ORACLE_UNSURE : answer.writes;
        answer.serializable =
            answer.serializable == ORACLE_SOUND ? ORACLE_UNSURE : answer.serializable;
        answer.set = 0;
    }
    if (answer.writes == ORACLE_SOUND && !oracle_elections_are_sure(&journal->oracle.timeouts)) {
        answer.writes = ORACLE_UNSURE;
        answer.set = 0;
    }
    if (journal->phase == RUN_SETTLING && journal->pods->events.count > 0 &&
        !journal->survey.is_taken) {
        *PUSH(journal, journal->pods->later_samples) = sample_of(facts, &answer);
    }
    if (journal->phase == RUN_SETTLING || journal->phase == RUN_OVER) {
        return;
    }
    if (journal->oracle.writes.set != answer.set &&
        goes_on(facts, journal->oracle.writes.set, answer.set)) {
        oracle_track_move(&journal->oracle.writes, journal_now(journal), answer.set);
    }
    oracle_track_set(&journal->oracle.writes, journal_now(journal), answer.writes, answer.set);
    oracle_input_sum(facts, &journal->oracle.writes, &facts->following->writes_sum,
                     possible_writes);
    track_local(facts, answer.serializable);
    *PUSH(journal, journal->oracle.samples) = sample_of(facts, &answer);
    if (answer.writes != before) {
        struct row *row = journal_add_row(journal, ROW_ORACLE, "oracle", "");
        row->sample = journal->oracle.samples.count - 1;
    }
}
