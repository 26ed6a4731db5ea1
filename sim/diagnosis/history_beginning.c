/* Adds the step or call at which a failure begins, whatever the topic of its rule lists. */
#include "base/each.h"
#include "history.h"
#include "journal/call_parts.h"
#include "origin.h"
#include "pb/rpc.pb-c.h"
#include "scenario/command.h"

/* Returns a call that was sent at this time, or else the last call of a step that had begun by
 * then, even if it still waited for its connection; CALL_NONE: there is none. */
static uint32_t last_call(const struct history *h, int64_t time_ns)
{
    const struct call_log *log = &h->journal->calls;
    uint32_t found = CALL_NONE;
    for (uint32_t i = 0; i < log->calls.count && log->calls.items[i].queued_ns <= time_ns; i++) {
        const struct call *call = &log->calls.items[i];
        if (call->sent_ns == time_ns) {
            return i;
        }
        if (call->sent_ns != INT64_MAX && call->route->client->source == SOURCE_COMMAND) {
            found = i;
        }
    }
    return found;
}

static struct history_item *item_of_row(struct history *h, const struct row *row)
{
    for (size_t i = 0; i < h->items.count; i++) {
        if (h->items.items[i].row == row) {
            return &h->items.items[i];
        }
    }
    history_add_row(h, row, CLUE_BEGINNING);
    return &h->items.items[h->items.count - 1];
}

static struct history_item *item_of_call(struct history *h, uint32_t index)
{
    for (size_t i = 0; i < h->items.count; i++) {
        if (h->items.items[i].call == index) {
            return &h->items.items[i];
        }
    }
    history_add_call(h, index, CLUE_BEGINNING, NULL);
    return &h->items.items[h->items.count - 1];
}

static void mark(struct history_item *item, enum beginning beginning)
{
    item->beginning = MAX(item->beginning, beginning);
}

/* The clues about a failed call tell more than a fault that is merely near. */
static enum beginning beginning_of(const struct scene *scene, enum step_relation relation,
                                   const struct row *row)
{
    if (relation == STEP_AT_BEGINNING) {
        return BEGINS_HERE;
    }
    return row->event == ROW_SAYS_ACTION && scene->call == CALL_NONE ? BEGINS_NEARBY : BEGINS_LATER;
}

static bool begins_at_action(const struct scene *scene)
{
    ARRAY_EACH (first, scene->first_steps) {
        if (first->relation == STEP_AT_BEGINNING &&
            scene->journal->rows.items[first->row].event == ROW_SAYS_ACTION) {
            return true;
        }
    }
    return false;
}

/* Returns true if the failure begins at the call that it adds. */
static bool add_first_call(struct history *h)
{
    const int64_t from_ns = h->scene->origin.from_ns;
    const struct row *step = scene_last_step(h->scene, from_ns);
    const uint32_t index = last_call(h, from_ns);
    if (index == CALL_NONE || scene_is_whole_run(h->scene)) {
        return false;
    }
    const int64_t sent_ns = h->journal->calls.calls.items[index].sent_ns;
    if (step != NULL && step->time_ns >= sent_ns) {
        return false;
    }
    if (sent_ns != from_ns && begins_at_action(h->scene)) {
        return false;
    }
    mark(item_of_call(h, index), sent_ns == from_ns ? BEGINS_HERE : BEGINS_LATER);
    return sent_ns == from_ns;
}

/* True if a branch that the transaction has taken writes a key of the scene. */
// NOLINTNEXTLINE(misc-no-recursion): as deep as the nested transactions
static bool branch_writes_key(const struct scene *scene, const Etcdserverpb__TxnRequest *request,
                              const Etcdserverpb__TxnResponse *response)
{
    Etcdserverpb__RequestOp *const *ops = response->succeeded ? request->success : request->failure;
    const size_t count = response->succeeded ? request->n_success : request->n_failure;
    for (size_t i = 0; i < count; i++) {
        const bool is_nested =
            ops[i]->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_TXN &&
            i < response->n_responses &&
            response->responses[i]->response_case ==
                ETCDSERVERPB__RESPONSE_OP__RESPONSE_RESPONSE_TXN;
        if (is_nested ? branch_writes_key(scene, ops[i]->request_txn,
                                          response->responses[i]->response_txn)
                      : (message_concerns(&ops[i]->base, &scene->subjects) & CONCERNS_WRITE) != 0) {
            return true;
        }
    }
    return false;
}

static bool writes_key(const struct scene *scene, const struct call *call)
{
    if (call->method == METHOD_TXN) {
        const Etcdserverpb__TxnRequest *request = call_request(call, scene->mem);
        const Etcdserverpb__TxnResponse *response = call_response(call, scene->mem);
        if (request != NULL && response != NULL) {
            return branch_writes_key(scene, request, response);
        }
    }
    return (call_concerns(&scene->journal->calls, call, &scene->subjects, scene->mem) &
            CONCERNS_WRITE) != 0;
}

static bool changes_members(const struct scene *scene, const struct call *call)
{
    if (call_has_error(call, ERR_ETCD_UNHEALTHY, scene->mem)) {
        return false;
    }
    return call->method == METHOD_MEMBER_ADD || call->method == METHOD_MEMBER_REMOVE ||
           call->method == METHOD_MEMBER_PROMOTE;
}

static bool moves_leader(const struct scene *scene, const struct call *call)
{
    (void)scene;
    return call->method == METHOD_MOVE_LEADER;
}

static bool revokes_lease(const struct scene *scene, const struct call *call)
{
    return call->method == METHOD_LEASE_REVOKE &&
           (call_concerns(&scene->journal->calls, call, &scene->subjects, scene->mem) &
            CONCERNS_LEASE) != 0;
}

static bool changes_access(const struct scene *scene, const struct call *call)
{
    (void)scene;
    return call->method >= METHOD_AUTH_ENABLE && call->method != METHOD_AUTHENTICATE;
}

static bool compacts(const struct scene *scene, const struct call *call)
{
    (void)scene;
    return call->method == METHOD_COMPACT;
}

static bool is_alarm_call(const struct scene *scene, const struct call *call,
                          Etcdserverpb__AlarmRequest__AlarmAction action)
{
    const Etcdserverpb__AlarmRequest *request =
        call->method == METHOD_ALARM ? call_request(call, scene->mem) : NULL;
    return request != NULL && request->action == action;
}

static bool raises_alarm(const struct scene *scene, const struct call *call)
{
    return is_alarm_call(scene, call, ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__ACTIVATE);
}

static bool clears_alarm(const struct scene *scene, const struct call *call)
{
    return is_alarm_call(scene, call, ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__DEACTIVATE);
}

/* Returns the last such call of the timeline that was sent by this time, and not refused. */
static uint32_t last_change(const struct scene *scene, int64_t time_ns,
                            bool (*fits)(const struct scene *scene, const struct call *call))
{
    const struct call_log *log = &scene->journal->calls;
    for (size_t i = log->calls.count; i-- > 0;) {
        const struct call *call = &log->calls.items[i];
        if (call->sent_ns >= scene->journal->zero_ns && call->sent_ns <= time_ns &&
            call_may_change(call) && !call_is_refused(call) && fits(scene, call)) {
            return (uint32_t)i;
        }
    }
    return CALL_NONE;
}

/* Returns since when there has been no quorum at this time; NEVER_NS: there is one. */
static int64_t quorum_lost_ns(const struct journal *journal, int64_t time_ns)
{
    int64_t lost_ns = NEVER_NS;
    ARRAY_EACH (sample, journal->oracle.samples) {
        if (sample->time_ns > time_ns) {
            break;
        }
        if (sample->answer.writes != ORACLE_NEVER) {
            lost_ns = NEVER_NS;
        } else if (lost_ns == NEVER_NS) {
            lost_ns = sample->time_ns;
        }
    }
    return lost_ns;
}

static void add_change(struct history *h, uint32_t index)
{
    if (index != CALL_NONE) {
        mark(item_of_call(h, index), BEGINS_NEARBY);
    }
}

/* Adds the last step or membership change before the quorum was lost, if it is still lost. */
static void add_quorum_loss(struct history *h)
{
    const int64_t lost_ns = quorum_lost_ns(h->journal, h->scene->origin.from_ns);
    if (lost_ns == NEVER_NS) {
        return;
    }
    const struct row *step = scene_last_step(h->scene, lost_ns);
    const uint32_t change = last_change(h->scene, lost_ns, changes_members);
    if (step != NULL &&
        (change == CALL_NONE || step->time_ns > h->journal->calls.calls.items[change].sent_ns)) {
        mark(item_of_row(h, step), BEGINS_NEARBY);
    } else {
        add_change(h, change);
    }
}

/* Adds the last write of the scene's key, and the revocation of the lease that it has attached. */
static void add_key_changes(struct history *h, struct scene scene)
{
    const uint32_t index = last_change(&scene, scene.origin.to_ns, writes_key);
    add_change(h, index);
    if (index != CALL_NONE && h->journal->calls.calls.items[index].method == METHOD_PUT) {
        const Etcdserverpb__PutRequest *put =
            call_request(&h->journal->calls.calls.items[index], scene.mem);
        subjects_add_lease(&scene.subjects, put != NULL ? put->lease : 0);
        add_change(h, last_change(&scene, scene.origin.to_ns, revokes_lease));
    }
}

/* A member raises the alarm NOSPACE by itself when it refuses a write. Returns the first such write
 * since an alarm was last cleared before `refused`; CALL_NONE: there is none. */
static uint32_t call_beyond_quota(const struct scene *scene, const struct call *refused)
{
    const struct call_log *log = &scene->journal->calls;
    const uint32_t cleared = last_change(scene, refused->sent_ns, clears_alarm);
    uint32_t first = CALL_NONE;
    for (uint32_t i = cleared != CALL_NONE ? cleared : 0; i < log->calls.count; i++) {
        const struct call *call = &log->calls.items[i];
        if (call_has_error(call, ERR_ETCD_NO_SPACE, scene->mem) &&
            (first == CALL_NONE || call->sent_ns < log->calls.items[first].sent_ns)) {
            first = i;
        }
    }
    return first;
}

/* Returns the first call of the series that `refused` ends: those of its client, with its status.
 */
static const struct call *first_refusal(const struct call_log *log, const struct call *refused)
{
    const struct call *first = refused;
    for (size_t i = (size_t)(refused - log->calls.items); i-- > 0;) {
        const struct call *call = &log->calls.items[i];
        if (call->route->client != refused->route->client || call->method == METHOD_AUTHENTICATE) {
            continue;
        }
        if (call->end != CALL_END_ERROR || call->status != refused->status) {
            break;
        }
        first = call;
    }
    return first;
}

/* Adds the last change of authentication, compaction or alarm before the first call of the interval
 * that is refused because of one. */
static void add_refusal_cause(struct history *h)
{
    const struct scene *scene = h->scene;
    ARRAY_EACH (call, h->journal->calls.calls) {
        if (call->end != CALL_END_ERROR || call->end_ns < scene->origin.from_ns ||
            call->sent_ns > scene->origin.to_ns) {
            continue;
        }
        if (history_is_denied(h, call) || call_has_error(call, ERR_ETCD_AUTH_FAILED, scene->mem)) {
            const struct call *first = first_refusal(&h->journal->calls, call);
            add_change(h, last_change(scene, first->end_ns, changes_access));
            add_change(h, last_change(scene, call->end_ns, changes_access));
            return;
        }
        if (call_has_error(call, ERR_ETCD_COMPACTED, scene->mem)) {
            add_change(h, last_change(scene, call->end_ns, compacts));
            return;
        }
        const bool lacks_space = call_has_error(call, ERR_ETCD_NO_SPACE, scene->mem);
        if (lacks_space || call->status == GRPC_DATA_LOSS) {
            add_change(h, last_change(scene, call->end_ns, raises_alarm));
            add_change(h, lacks_space ? call_beyond_quota(scene, call) : CALL_NONE);
            return;
        }
    }
}

/* An expectation can fail on a state that arose long before the interval. Adds where it arose. */
static void add_lasting_changes(struct history *h)
{
    const struct scene *scene = h->scene;
    if (scene->f->row == rule_at(RULE_EXPECT_KEY)) {
        add_key_changes(h, *scene);
    } else if (scene->f->command != NULL && scene->f->command_error == NULL &&
               ctl_action_is(scene->f->command, "get", NULL)) {
        struct scene of_key = *scene;
        subjects_add_key(&of_key.subjects, slice_str(ctl_action_argument(scene->f->command)));
        add_key_changes(h, of_key);
    } else if (scene->f->row == rule_at(RULE_EXPECT_END)) {
        add_change(h, last_change(scene, scene->origin.to_ns, changes_members));
        add_change(h, last_change(scene, scene->origin.to_ns, moves_leader));
    }
    add_quorum_loss(h);
    add_refusal_cause(h);
}

void history_add_beginning(struct history *h)
{
    const struct scene *scene = h->scene;
    /* The page has the command already, as a call or in the title of a failed step. */
    const bool has_command =
        add_first_call(h) || scene->call != CALL_NONE || scene->f->row == rule_at(RULE_STEP);
    ARRAY_EACH (first, scene->first_steps) {
        const struct row *row = &h->journal->rows.items[first->row];
        if (row->op != SIZE_MAX && (has_command || first->relation != STEP_AT_BEGINNING)) {
            continue;
        }
        mark(item_of_row(h, row), beginning_of(scene, first->relation, row));
    }
    if (scene->f->verdict == VERDICT_UNMET && !scene_is_whole_run(scene)) {
        add_lasting_changes(h);
    }
    /* A known bug can begin long before the interval in which it does harm. */
    const int64_t began_ns = scene_is_whole_run(scene) ? 0 : scene->f->match.began_ns;
    const struct row *step = began_ns != 0 ? scene_last_step(scene, began_ns) : NULL;
    if (step != NULL) {
        mark(item_of_row(h, step), BEGINS_HERE);
    }
}
