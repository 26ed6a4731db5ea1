#include "polling/views.h"

#include "base/macros.h"

static bool same_config(const struct polled_config *a, const struct polled_config *b)
{
    return memcmp(a, b, sizeof(*a)) == 0;
}

/* Returns an index for the member's configuration, by which it can be ordered among all others. */
static index_t config_index(struct newest_config *newest, const struct polled *now)
{
    bool same = same_config(&newest->config, &now->config);
    if (now->applied <= newest->seen_until) {
        return same || newest->index == 0 ? newest->index : newest->index - 1;
    }
    newest->seen_until = now->applied;
    if (!same) {
        newest->config = now->config;
        newest->index = now->applied;
    }
    return newest->index;
}

static void report(struct view *view, struct obs_event event)
{
    event.member = view->id;
    view->observer->event(view->observer, &event);
}

/* Reports the boot before the first other event. Returns true if it has done so. */
static bool report_boot(struct view *view, member_id_t id)
{
    if (view->id != 0) {
        return false;
    }
    view->id = id;
    report(view,
           (struct obs_event){.kind = OBS_BOOT,
                              .boot = {.last = view->last.commit, .learner = view->last.learner}});
    return true;
}

/* Returns true if the standing is new. */
static bool report_standing(struct view *view, struct standing now, bool first)
{
    const struct standing before = view->standing;
    if (!first && now.role == before.role && now.term == before.term &&
        now.leader == before.leader) {
        return false;
    }
    view->standing = now;
    if (before.role == OBS_LEADER && now.role != OBS_LEADER) {
        view->resigned_term = before.term;
    }
    report(view,
           (struct obs_event){.kind = OBS_ROLE,
                              .role = {.role = now.role, .term = now.term, .leader = now.leader}});
    return true;
}

static void report_commit(struct view *view, index_t commit)
{
    const struct standing *s = &view->standing;
    if (commit > view->commit) {
        view->commit = commit;
        report(view, (struct obs_event){.kind = OBS_COMMIT,
                                        .commit = {commit, s->term, s->role == OBS_LEADER}});
    }
}

static enum obs_role following_role(const struct view *view)
{
    return view->last.learner ? OBS_LEARNER : OBS_FOLLOWER;
}

/* A poll shows no campaign, and on etcd only the term of the last applied entry. */
static struct standing standing_by_poll(const struct view *view, const struct polled *now)
{
    struct standing s = view->standing;
    bool campaigns = now->leader == 0 && (s.role == OBS_CANDIDATE || s.role == OBS_PRE_CANDIDATE);
    /* A candidate that has received a higher term follows, whether or not it has a leader. */
    campaigns &= s.role != OBS_CANDIDATE || now->term <= s.term || now->term > view->received_term;
    s.leader = now->leader;
    s.term = now->term > s.term ? now->term : s.term;
    if (view->heard.leader == now->leader && view->heard.term > s.term) {
        s.term = view->heard.term;
    }
    if (!campaigns) {
        s.role = now->leader == now->id && !now->learner ? OBS_LEADER : following_role(view);
    }
    return s;
}

/* A pre-vote of an earlier campaign in this term can have waited for a broken link. A new campaign
 * of a follower also shows in the pre-vote for its leader, or in the next poll. */
static bool may_be_old_pre_vote(const struct view *view, const struct etcd_message *m,
                                const struct standing *s)
{
    return view->pre_vote_term == s->term && s->leader != 0 && m->to != s->leader;
}

/* A message can leave its sender after newer ones. It then changes nothing, if its term shows that
 * or if Raft has no way back to such a message within a term. */
static struct standing standing_by_message(const struct view *view, const struct etcd_message *m)
{
    term_t term = etcd_message_own_term(m);
    struct standing s = view->standing;
    if (term < s.term) {
        return s;
    }
    if (term > s.term) {
        s = (struct standing){following_role(view), term, 0};
    }
    if (etcd_message_is_of_leader(m) && term != view->resigned_term) {
        return (struct standing){OBS_LEADER, term, m->from};
    }
    if (etcd_message_followed(m) != 0) {
        return (struct standing){following_role(view), term, m->to};
    }
    if (m->type == ETCD_PRE_VOTE && !may_be_old_pre_vote(view, m, &s)) {
        return (struct standing){OBS_PRE_CANDIDATE, term, 0};
    }
    if (m->type == ETCD_VOTE && view->vote_term < term && s.leader == 0) {
        s.role = OBS_CANDIDATE;
    }
    return s;
}

static void note_entries(struct plain_entries *plain, const struct etcd_message *m)
{
    index_t after = m->type == ETCD_SNAPSHOT    ? m->index
                    : m->change != 0            ? m->change
                    : m->previous > plain->last ? m->previous
                                                : 0;
    plain->after = after > plain->after ? after : plain->after;
    plain->last = m->index > plain->last ? m->index : plain->last;
}

void view_message(struct view *view, const struct etcd_message *m, bool sent)
{
    if (m->type == ETCD_APPEND || m->type == ETCD_SNAPSHOT) {
        note_entries(&view->plain, m);
    }
    if (!sent) {
        view->received_term = MAX(view->received_term, etcd_message_own_term(m));
        if (etcd_message_is_of_leader(m) && m->term >= view->heard.term) {
            view->heard = (struct standing){OBS_LEADER, m->term, m->from};
        }
        return;
    }
    if (etcd_message_own_term(m) == 0) {
        return;
    }
    bool first = report_boot(view, m->from);
    view->poll_is_outdated |= report_standing(view, standing_by_message(view, m), first);
    if (m->type == ETCD_PRE_VOTE) {
        view->pre_vote_term = MAX(view->pre_vote_term, etcd_message_own_term(m));
    }
    if (etcd_message_vote(m) != 0 && m->term > view->vote_term) {
        view->vote_term = m->term;
        report(view, (struct obs_event){.kind = OBS_VOTE, .vote = {m->term, etcd_message_vote(m)}});
    }
    if (m->type == ETCD_APPEND) {
        report_commit(view, m->commit);
    }
}

void view_update(struct view *view, struct newest_config *newest, const struct polled *now)
{
    const struct polled before = view->last;
    const struct polled_config *config = &now->config;
    index_t index = config_index(newest, now);
    bool first = before.id == 0;
    view->last = *now;
    view->revision_may_lag =
        (int64_t)now->applied - now->revision != (int64_t)before.applied - before.revision;
    bool boots = report_boot(view, now->id);
    if (!view->poll_is_outdated) {
        (void)report_standing(view, standing_by_poll(view, now), boots);
    }
    report_commit(view, now->commit);
    if (now->applied != before.applied || now->revision != before.revision ||
        (before.revision_is_old && !now->revision_is_old)) {
        /* An old revision beside a new index would look like a member that has skipped writes. */
        revision_t revision = now->revision_is_old ? 0 : now->revision;
        report(view,
               (struct obs_event){
                   .kind = OBS_APPLY,
                   .store.bytes = now->database_bytes,
                   .apply = {.index = now->applied, .term = now->term, .revision = revision}});
    }
    if (!same_config(config, &before.config) ||
        (index == newest->index && index != view->config_index)) {
        view->config_index = index;
        report(view, (struct obs_event){.kind = OBS_CONFIG,
                                        .config = {.index = index,
                                                   .voters = config->voters,
                                                   .voter_count = config->voter_count,
                                                   .learners = config->learners,
                                                   .learner_count = config->learner_count}});
    }
    if (first) {
        report(view, (struct obs_event){.kind = OBS_PUBLISHED});
    }
}
