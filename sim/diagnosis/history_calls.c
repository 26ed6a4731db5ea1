/* Chooses the calls that belong to a failure. */
#include "base/macros.h"
#include "base/text.h"
#include "history.h"
#include "journal/call_parts.h"
#include "journal/responder.h"
#include "journal/stalls.h"
#include "pb/rpc.pb-c.h"
#include "rules/table.h"

#define CALLS_SEARCHED 200000

static bool has_error(const struct history *h, const struct call *call, int error)
{
    return call_has_error(call, error, h->scene->mem);
}

bool history_is_denied(const struct history *h, const struct call *call)
{
    return call->status == GRPC_PERMISSION_DENIED || call->status == GRPC_UNAUTHENTICATED ||
           has_error(h, call, ERR_ETCD_USER_EMPTY);
}

static bool disarms(const struct history *h, const struct call *call)
{
    const Etcdserverpb__AlarmRequest *request = call_request(call, h->scene->mem);
    return request != NULL &&
           request->action == ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__DEACTIVATE;
}

static bool changes_alarm(const struct history *h, const struct call *call)
{
    const Etcdserverpb__AlarmRequest *request = call_request(call, h->scene->mem);
    return request != NULL && request->alarm != ETCDSERVERPB__ALARM_TYPE__NONE &&
           request->action != ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__GET;
}

static enum clue clue_of_keys(const struct history *h, const struct call *call, enum clue clue,
                              unsigned concern)
{
    const struct subjects *subjects = &h->scene->subjects;
    bool fits = h->room[clue] > 0 && subjects->key_count + subjects->lease_count > 0 &&
                (call_concerns(&h->journal->calls, call, subjects, h->scene->mem) & concern) != 0;
    return fits ? clue : CLUE_END_OF_LIST;
}

static bool changes_permissions(const struct history *h, const struct call *call)
{
    return h->room[CLUE_PERMISSIONS] > 0 && call->method >= METHOD_AUTH_ENABLE &&
           call_may_change(call) && !call_is_refused(call) && scene_has_name(h->scene, call);
}

static enum clue clue_of_method(const struct history *h, const struct call *call)
{
    switch (call->method) {
    case METHOD_PUT:
    case METHOD_DELETE_RANGE:
    case METHOD_TXN:
        return history_is_denied(h, call) ? CLUE_END_OF_LIST
                                          : clue_of_keys(h, call, CLUE_WRITES, CONCERNS_WRITE);
    case METHOD_LOCK:
    case METHOD_UNLOCK:
    case METHOD_CAMPAIGN:
    case METHOD_PROCLAIM:
    case METHOD_RESIGN:
        return clue_of_keys(h, call, CLUE_HOLDER,
                            call->method == METHOD_UNLOCK ? CONCERNS_KEY : CONCERNS_LEASE) !=
                       CLUE_END_OF_LIST
                   ? CLUE_HOLDER
                   : clue_of_keys(h, call, CLUE_LOCKS, CONCERNS_KEY);
    case METHOD_LEASE_KEEP_ALIVE: /* its first request is no message */
        return call->end_ns - call->sent_ns > SEC_NS &&
                       (message_concerns(call_request(call, h->scene->mem), &h->scene->subjects) &
                        CONCERNS_LEASE) != 0
                   ? CLUE_LEASE
                   : CLUE_END_OF_LIST;
    case METHOD_LEASE_GRANT:
    case METHOD_LEASE_REVOKE:
    case METHOD_LEASE_TIME_TO_LIVE: return clue_of_keys(h, call, CLUE_LEASE, CONCERNS_LEASE);
    case METHOD_COMPACT: return !call_is_refused(call) ? CLUE_COMPACTIONS : 0;
    case METHOD_ALARM:
        return changes_alarm(h, call) && !history_is_denied(h, call) ? CLUE_ALARMS : 0;
    case METHOD_MEMBER_ADD:
    case METHOD_MEMBER_REMOVE:
    case METHOD_MEMBER_UPDATE:
    case METHOD_MEMBER_PROMOTE:
        if (h->scene->instance != NULL && call->route->client->source == SOURCE_AUDIT) {
            return CLUE_END_OF_LIST;
        }
        return (!call_is_refused(call) && !has_error(h, call, ERR_ETCD_UNHEALTHY)) ||
                       h->scene->topic->clues[0] == CLUE_MEMBERSHIP
                   ? CLUE_MEMBERSHIP
                   : CLUE_END_OF_LIST;
    case METHOD_MOVE_LEADER: return CLUE_TRANSFERS;
    case METHOD_SNAPSHOT:
    case METHOD_DEFRAGMENT: return CLUE_MAINTENANCE;
    default: return changes_permissions(h, call) ? CLUE_PERMISSIONS : CLUE_END_OF_LIST;
    }
}

/* True if the call may have changed the part that the failure names; any part, if it names none. */
static bool is_change(const struct history *h, const struct call *call)
{
    bool names_any = false;
    for (enum call_method method = 0; method < METHOD_COUNT; method++) {
        names_any = names_any || scene_names_part(h->scene, method);
    }
    if (call_is_refused(call) || (call->method == METHOD_ALARM && !changes_alarm(h, call))) {
        return false;
    }
    bool is_named = scene_names_part(h->scene, call->method) ||
                    (call->method == METHOD_LEASE_REVOKE && scene_names_part(h->scene, METHOD_PUT));
    return names_any ? is_named && (call_may_change(call) || call->method == METHOD_WATCH)
                     : call_may_change(call);
}

static enum clue clue_of_call(const struct history *h, const struct call *call)
{
    const struct scene *scene = h->scene;
    const struct call *calls = h->journal->calls.calls.items;
    const struct call *failed = scene->call != CALL_NONE ? &calls[scene->call] : NULL;
    size_t member = journal_find_endpoint(h->journal, call->route->endpoint);
    enum clue clue = clue_of_method(h, call);
    if (failed != NULL && failed->route->user != NULL && failed->route->login == call - calls) {
        return CLUE_PERMISSIONS;
    }
    if (call->sent_ns < h->journal->zero_ns && call->route->client->source == SOURCE_SETTLE) {
        return CLUE_END_OF_LIST; /* the warm-up */
    }
    if (call->end == CALL_END_UNPROCESSED || has_error(h, call, ERR_ETCD_LEARNER_RPC)) {
        return CLUE_END_OF_LIST; /* the client repeats it at another member */
    }
    if (h->room[CLUE_CLIENT] > 0 && scene_is_of_client(scene, call)) {
        return CLUE_CLIENT;
    }
    if (h->room[clue] > 0) {
        return clue;
    }
    if (h->room[CLUE_CHANGES] > 0 && is_change(h, call)) {
        return CLUE_CHANGES;
    }
    if (h->room[CLUE_SERVED] > 0 && call->method <= METHOD_TXN && call_may_change(call) &&
        call->end == CALL_END_OK && call->end_ns < scene->time_ns) {
        return CLUE_SERVED;
    }
    if (call->end_ns >= scene->time_ns && call->sent_ns < scene->time_ns &&
        call->first_message == CALL_NONE && member != SIZE_MAX &&
        (scene->members & bit(member)) != 0 && h->room[CLUE_WAITING] > 0) {
        return CLUE_WAITING;
    }
    bool is_own = failed != NULL && failed->route->client == call->route->client && call < failed;
    return is_own && h->room[CLUE_CLIENT] > 0 ? CLUE_CLIENT : CLUE_ANY_CALL;
}

void history_write_sender(struct history *h, const struct call *call, const char *direction)
{
    buf_printf(&h->text, "%s %s %s: ", call->route->client->name, direction,
               call_member_name(h->journal->s, call));
    const size_t server =
        h->journal->platform.driver != NULL ? call_responder(h->journal, call) : SIZE_MAX;
    if (server != SIZE_MAX && bit(server) != call_member_set(h->journal, call)) {
        h->text.len -= strlen(": ");
        buf_printf(&h->text, ", forwarded to %s: ", h->journal->members[server].spec->name);
    }
}

/* Writes how far the responses of a stream of watches have come. */
static void write_stream(struct history *h, const struct call *call)
{
    const struct call_log *log = &h->journal->calls;
    size_t events = 0;
    int64_t revision = 0;
    int64_t created = 0;
    int64_t last_ns = 0;
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        const Etcdserverpb__WatchResponse *response =
            log->messages.items[i].received
                ? call_message_unpack(log, &log->messages.items[i], h->scene->mem)
                : NULL;
        if (created == 0 && response != NULL && response->created && response->header != NULL) {
            created = response->header->revision;
        }
        if (response != NULL && response->n_events > 0) {
            events += response->n_events;
            last_ns = log->messages.items[i].at_ns;
        }
        revision =
            response != NULL && response->header != NULL ? response->header->revision : revision;
    }
    if (created != 0) {
        buf_printf(&h->text, "created at revision %lld, ", (long long)created);
    }
    buf_printf(&h->text, "%zu event%s by revision %lld", events, text_plural(events),
               (long long)revision);
    if (events > 0) {
        buf_add_str(&h->text, ", the last at ");
        format_time(h->journal, last_ns, &h->text);
    }
    buf_add_str(&h->text, "; ");
}

void history_add_call(struct history *h, uint32_t index, enum clue clue, const char *mark)
{
    const struct call *call = &h->journal->calls.calls.items[index];
    const struct divergence_told *d = &h->scene->diverged;
    struct subjects brief = d->count > 0 && index == d->calls[0] ? d->subjects : h->brief;
    bool is_sent = call->sent_order != CALL_NONE;
    brief.few_values = h->brief.few_values;
    brief.names_of = h->journal;
    brief.no_compares = h->scene->f->row != rule_at(RULE_WRONG_COMPARE) || d->count > 0;
    if (clue == CLUE_FAILED || clue == CLUE_EARLIER) {
        buf_printf(&h->text, "call %u, ", index + 1);
    }
    history_write_sender(h, call, "to");
    call_write_request(call, &brief, &h->text);
    struct history_item *item = history_note(h, clue, is_sent ? call->sent_ns : call->queued_ns);
    item->order = is_sent ? call->sent_order : 0;
    item->call = index;
    item->text.mark = mark;
    /* A client that has a user finds authentication enabled already. */
    item->routine = call->method == METHOD_AUTH_ENABLE && call->route->user != NULL;
    item->disarms = call->method == METHOD_ALARM && disarms(h, call);
    if (call->method == METHOD_WATCH && (clue == CLUE_CLIENT || clue == CLUE_CHANGES)) {
        write_stream(h, call);
    } else if (call->first_message != CALL_NONE && call->end != CALL_END_ERROR) {
        return;
    }
    if (call->end_ns != INT64_MAX) {
        format_time(h->journal, call->end_ns, &h->text);
        buf_add_u8(&h->text, ' ');
    }
    if (call->end == CALL_END_OK && clue != CLUE_FAILED && clue != CLUE_EARLIER &&
        clue != CLUE_PROOF && call->method >= METHOD_MEMBER_ADD &&
        call->method <= METHOD_MEMBER_PROMOTE) {
        buf_add_str(&h->text, "ok"); /* the answer lists all members */
    } else {
        call_write_end(call, &brief, &h->text);
    }
    item->text.answer = history_take_text(h);
}

enum clue history_role_of(const struct scene *scene, uint32_t index,
                          const struct contradicting_call **told)
{
    const struct divergence_told *d = &scene->diverged;
    const struct call *call = &scene->journal->calls.calls.items[index];
    *told = NULL;
    for (size_t i = 0; scene->proof != NULL && i < scene->proof->calls.count; i++) {
        *told = scene->proof->calls.items[i].index == index ? &scene->proof->calls.items[i] : *told;
    }
    if (index == (d->count > 0 ? d->calls[0] : scene->call)) {
        return CLUE_FAILED;
    }
    /* A proof about permissions also has calls that only rule out other states. */
    if (*told != NULL && index != scene->earlier && scene->names.key_count > 0 &&
        (index > scene->call || call->end != CALL_END_OK || !call_may_change(call) ||
         !scene_has_name(scene, call))) {
        return CLUE_END_OF_LIST;
    }
    return index == scene->earlier                 ? CLUE_EARLIER
           : *told != NULL || index == scene->call ? CLUE_PROOF
                                                   : CLUE_END_OF_LIST;
}

/* Of a stream in the proof, adds the message that matters and the request for its watch. */
static void add_named(struct history *h, uint32_t index, enum clue clue,
                      const struct contradicting_call *told)
{
    const struct scene *scene = h->scene;
    const struct call_message *messages = h->journal->calls.messages.items;
    const char *mark = index == scene->call ? "fails" : NULL;
    if (clue == CLUE_FAILED && scene->diverged.count > 0) {
        mark = scene->diverged.certain ? "cause" : mark;
    }
    if (told != NULL && told->message != CALL_NONE) {
        history_add_message(h, &messages[told->message], clue)->text.mark = mark;
        if (!told->wrong) {
            return;
        }
        mark = NULL;
        clue = CLUE_PROOF;
    }
    if (told != NULL && told->creation != CALL_NONE) {
        history_add_message(h, &messages[told->creation], clue)->text.mark = mark;
    } else {
        history_add_call(h, index, clue, mark);
    }
}

/* A member raises an alarm without a call. The first refusal of each series shows it. */
static void add_refusals(struct history *h)
{
    const struct call_log *log = &h->journal->calls;
    const struct call *first = NULL;
    const struct call *last = NULL;
    bool in_series = false;
    for (size_t i = 0;
         i < log->calls.count && history_wants(h, CLUE_ALARMS, log->calls.items[i].queued_ns);
         i++) {
        const struct call *call = &log->calls.items[i];
        bool refused =
            has_error(h, call, ERR_ETCD_NO_SPACE) || has_error(h, call, ERR_ETCD_CORRUPT);
        first = refused && !in_series ? call : first;
        last = refused ? call : last;
        in_series =
            refused || (in_series && !(call->method == METHOD_ALARM && changes_alarm(h, call)));
    }
    if (first == NULL) {
        return;
    }
    buf_printf(&h->text, "alarm %s: %s refuses a %s of %s because of it",
               has_error(h, first, ERR_ETCD_NO_SPACE) ? "NOSPACE" : "CORRUPT",
               call_member_name(h->journal->s, first), call_method_name(first->method),
               first->route->client->name);
    if (last != first) {
        buf_add_str(&h->text, "; further refusals until ");
        format_time(h->journal, last->end_ns, &h->text);
    }
    history_note(h, CLUE_ALARMS, first->end_ns);
    /* The hashes by which members find corruption depend on compactions. */
    h->room[CLUE_COMPACTIONS] |= has_error(h, first, ERR_ETCD_CORRUPT) ? 2 : 0;
}

/* Returns true if the list lacks room for the call, but would have had it at first. */
static bool is_cut_off(const struct history *empty, const struct call *call)
{
    const enum clue clue = clue_of_call(empty, call);
    return empty->room[clue] > 0 && clue != CLUE_SERVED; /* which means only the last write */
}

bool history_is_of_cluster(const struct history *h, const struct call *call)
{
    const bool changes_members =
        call->method >= METHOD_MEMBER_ADD && call->method <= METHOD_MEMBER_PROMOTE;
    return call_is_own(call) ||
           (call_is_checked(call) && !changes_members && h->scene->origin.instances == 0);
}

static void add_calls(struct history *h)
{
    const struct call_log *log = &h->journal->calls;
    const struct history empty = *h;
    size_t cut = 0;
    size_t searched = 0;
    for (uint32_t i = (uint32_t)log->calls.count; i-- > 0;) {
        const struct call *call = &log->calls.items[i];
        const struct contradicting_call *told;
        enum clue clue = history_role_of(h->scene, i, &told);
        if (clue != CLUE_END_OF_LIST) {
            add_named(h, i, clue, told);
        } else if (!history_is_of_cluster(h, call)) {
            continue;
        } else if (call->sent_order == CALL_NONE) {
            if (history_wants(h, CLUE_CLIENT, call->queued_ns) &&
                scene_is_of_client(h->scene, call)) {
                history_add_call(h, i, CLUE_CLIENT, NULL);
            } else {
                cut += history_wants(&empty, CLUE_CLIENT, call->queued_ns) &&
                       scene_is_of_client(h->scene, call);
            }
        } else if (call->sent_ns <= h->scene->time_ns && searched++ < CALLS_SEARCHED) {
            clue = clue_of_call(h, call);
            if (h->room[clue] > 0) {
                history_add_call(h, i, clue, NULL);
            } else {
                cut += is_cut_off(&empty, call);
            }
        }
    }
    history_leave_out(h, cut, "earlier calls of these kinds", NULL);
    history_leave_out(h, searched - MIN(searched, CALLS_SEARCHED), "calls that were not searched",
                      NULL);
}

void history_add_calls(struct history *h)
{
    add_refusals(h);
    add_calls(h);
}
