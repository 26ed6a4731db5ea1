#include "polling/views.h"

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

static enum obs_role role_of(const struct polled *state)
{
    if (state->learner) {
        return OBS_LEARNER;
    }
    return state->leader == state->id ? OBS_LEADER : OBS_FOLLOWER;
}

static void report(struct view *view, struct obs_event event)
{
    event.member = view->last.id;
    view->observer->event(view->observer, &event);
}

void view_update(struct view *view, struct newest_config *newest, const struct polled *now)
{
    const struct polled before = view->last;
    const struct polled_config *config = &now->config;
    index_t index = config_index(newest, now);
    enum obs_role role = role_of(now);
    bool first = before.id == 0;
    view->last = *now;
    if (first) {
        report(view, (struct obs_event){.kind = OBS_BOOT,
                                        .boot = {.last = now->commit, .learner = now->learner}});
    }
    if (first || role != role_of(&before) || now->term != before.term ||
        now->leader != before.leader) {
        report(view, (struct obs_event){
                         .kind = OBS_ROLE,
                         .role = {.role = role, .term = now->term, .leader = now->leader}});
    }
    if (now->commit > before.commit) {
        report(view, (struct obs_event){.kind = OBS_COMMIT,
                                        .commit = {now->commit, now->term, role == OBS_LEADER}});
    }
    if (now->applied != before.applied || now->revision != before.revision) {
        report(view,
               (struct obs_event){
                   .kind = OBS_APPLY,
                   .apply = {.index = now->applied, .term = now->term, .revision = now->revision}});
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
