/* Well-known errors in the operation of a cluster, each recognised by what the run shows. */
#include "base/each.h"
#include "base/macros.h"
#include "journal/call_parts.h"
#include "journal/endpoints.h"
#include "journal/past_roles.h"
#include "rules/table.h"
#include "scenario/command.h"
#include "scene.h"

/* A leader that a returning member deposes ------------------------------------------------------*/

/* Returns the last election that a member has begun while it was cut off, after this leader's term
 * and before the time. NULL: there is none, or some member has won a later term by then. */
static const struct role_change *cut_off_candidate(const struct journal *journal, term_t term,
                                                   int64_t before_ns)
{
    const struct role_change *found = NULL;
    ARRAY_EACH (change, journal->roles) {
        if (change->down || change->term <= term || change->time_ns > before_ns) {
            continue;
        }
        if (change->role == OBS_LEADER) {
            return NULL;
        }
        if (change->role == OBS_CANDIDATE &&
            (voter_states_at(journal, change->time_ns).absent & bit(change->member)) != 0) {
            found = change;
        }
    }
    return found;
}

/* True if the election that followed this time is one of those that the failure counts. */
static bool is_counted(const struct scene *scene, int64_t time_ns)
{
    ARRAY_EACH (change, scene->journal->roles) {
        if (!change->down && change->role == OBS_LEADER && change->time_ns >= time_ns) {
            return change->time_ns >= scene->origin.from_ns;
        }
    }
    return false;
}

static struct lesson leader_is_deposed(const struct scene *scene)
{
    const struct journal *journal = scene->journal;
    const struct figure_expect *limit = scene->f->limit;
    const bool has_too_many =
        limit != NULL && limit->kind == FIGURE_ELECTIONS && scenario_compare(&limit->compare, 0);
    if (!has_too_many || journal->oracle.pre_vote || !journal->system->has_revisions ||
        !journal_sees_elections(journal)) {
        return (struct lesson){0};
    }
    ARRAY_EACH (change, journal->roles) {
        const struct role_change *before = role_at(journal, change->member, change->time_ns - 1);
        if (change->down || change->time_ns < journal->zero_ns ||
            change->time_ns > scene->origin.to_ns || before == NULL || before->down ||
            before->role != OBS_LEADER || change->role == OBS_LEADER ||
            voter_states_at(journal, change->time_ns).absent != 0) {
            continue;
        }
        const struct role_change *rival = cut_off_candidate(journal, before->term, change->time_ns);
        if (rival != NULL && is_counted(scene, change->time_ns)) {
            return (struct lesson){
                text_printf(scene->mem,
                            "the leader %s stepped down at %s, when %s was back with the higher "
                            "term of the elections that it had begun while it was cut off",
                            journal->members[change->member].spec->name,
                            scene_time(scene, change->time_ns),
                            journal->members[rival->member].spec->name),
                "Run all members with --pre-vote=true, the default since etcd 3.5. A member then "
                "raises its term only if a quorum would vote for it."};
        }
    }
    return (struct lesson){0};
}

/* A restore that no member uses -----------------------------------------------------------------*/

static struct lesson restore_is_unused(const struct scene *scene)
{
    const struct journal *journal = scene->journal;
    if (scene->f->row != rule_at(RULE_EXPECT_KEY) || journal->epochs.count > 1) {
        return (struct lesson){0};
    }
    for (size_t i = 0; i < journal->s->step_count; i++) {
        const struct action *action = &journal->s->steps[i].action;
        const struct step_record *record = &journal->steps[i];
        if (action->kind == ACTION_CTL && ctl_action_is(&action->ctl, "snapshot", "restore") &&
            record->finished_ns != NEVER_NS && record->exit_code == 0 &&
            record->fired_ns > scene->origin.from_ns) {
            return (struct lesson){
                NULL, "`snapshot restore` only writes a data directory, and no member was started "
                      "from it, so it has changed no key. A cluster that starts from restored "
                      "directories lacks all writes after the snapshot."};
        }
    }
    return (struct lesson){0};
}

/* Members that have moved -----------------------------------------------------------------------*/

static struct lesson peer_urls_are_stale(const struct scene *scene)
{
    const struct journal *journal = scene->journal;
    struct buf names = {.mem = scene->mem};
    uint64_t moved = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        moved |= m->moved_to != NULL && m->spec->dns_name == NULL && m->running &&
                         config_votes(&journal->newest, m->id)
                     ? bit(i)
                     : 0;
    }
    ARRAY_EACH (call, journal->calls.calls) {
        moved = call->method == METHOD_MEMBER_UPDATE && call->end == CALL_END_OK ? 0 : moved;
    }
    /* A member that has moved still reaches those that have not. */
    const size_t voters = journal->newest.voter_count;
    if ((size_t)__builtin_popcountll(moved) + oracle_quorum(voters) <= voters + 1 ||
        leader_at(journal, scene->failed_ns) != SIZE_MAX || journal->epochs.count > 1 ||
        (scene->f->verdict != VERDICT_STALLED && scene->f->verdict != VERDICT_UNMET)) {
        return (struct lesson){0};
    }
    format_members(journal, moved, &names);
    return (struct lesson){
        text_printf(scene->mem,
                    "%s have new addresses, but the member list still has their old peer URLs",
                    buf_cstr(&names)),
        "`member update` needs a quorum. Give the members their old addresses back, and then move "
        "and update one at a time. Otherwise, restore a backup with the new URLs, which loses the "
        "later writes. Host names in peer URLs avoid this."};
}

/* A serializable read of a member that lags -----------------------------------------------------*/

/* Returns the failed step's serializable read, if it ran once and expects some output; or NULL. */
static const struct call *read_with_wrong_output(const struct scene *scene)
{
    const struct step *step = scene->step;
    const struct step_record *record =
        step != NULL ? &scene->journal->steps[step - scene->journal->s->steps] : NULL;
    if (record == NULL || record->firings != 1 ||
        (step->expect.stdout_text == NULL && step->expect.contains.count == 0)) {
        return NULL;
    }
    ARRAY_EACH (call, scene->journal->calls.calls) {
        if (call->route->client == record->client && call->end == CALL_END_OK &&
            call_is_serializable_range(call, scene->mem)) {
            return call;
        }
    }
    return NULL;
}

static struct lesson serializable_read_is_stale(const struct scene *scene)
{
    const struct journal *journal = scene->journal;
    const struct call *read = journal->epochs.count == 1 ? read_with_wrong_output(scene) : NULL;
    struct subjects key = {0};
    if (read == NULL) {
        return (struct lesson){0};
    }
    const revision_t own = call_revision(read, scene->mem);
    subjects_add_key(&key, part_key(call_request(read, scene->mem)));
    for (const struct call *write = journal->calls.calls.items; write < read; write++) {
        if (write->end_ns <= read->sent_ns && call_revision(write, scene->mem) > own &&
            (call_concerns(&journal->calls, write, &key, scene->mem) & CONCERNS_WRITE) != 0) {
            return (struct lesson){
                text_printf(scene->mem,
                            "%s answered the serializable read at revision %lld, and lacked the "
                            "write to the key at %s",
                            call_member_name(journal->s, read), (long long)own,
                            scene_time(scene, write->end_ns)),
                "A serializable read returns what one member has, however old. Where the newest "
                "value matters, use a linearizable read, which is the default."};
        }
    }
    return (struct lesson){0};
}

/* An instance whose endpoints were all removed --------------------------------------------------*/

static struct lesson endpoints_are_removed(const struct scene *scene)
{
    const struct journal *journal = scene->journal;
    const struct instance_view *view = scene->instance != NULL ? scene_instance(scene) : NULL;
    if (view == NULL || fate_of(view, scene->f->time_ns).failed == NULL ||
        view->requests.has_unread_connection) {
        return (struct lesson){0};
    }
    ARRAY_EACH (request, view->requests.list) {
        const struct member_view *m = journal->members;
        while (m < journal->members + journal->member_count &&
               strcmp(m->spec->name, request->member) != 0) {
            m++;
        }
        if (m == journal->members + journal->member_count || m->id == 0 ||
            config_has(&journal->newest, m->id)) {
            return (struct lesson){0};
        }
    }
    return (struct lesson){
        text_printf(scene->mem, "each member that %s has ever tried was removed from the cluster",
                    view->name),
        "Let the client use all of its endpoints, and follow the member list, as AutoSyncInterval "
        "does in etcd's Go client. "
        "If it can use only one member, name that in the application's `endpoints`."};
}

struct lesson scene_lesson(const struct scene *scene)
{
    static struct lesson (*const lessons[])(const struct scene *scene) = {
        leader_is_deposed, restore_is_unused, peer_urls_are_stale, serializable_read_is_stale,
        endpoints_are_removed};
    struct lesson found = {0};
    for (size_t i = 0; i < COUNT(lessons) && found.cause == NULL && found.advice == NULL; i++) {
        found = lessons[i](scene);
    }
    return found;
}
