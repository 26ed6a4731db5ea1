/* Chooses the calls and messages that belong to a failure. */
#include "failure_history.h"
#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"
#include "rules/table.h"

#define CALLS_SEARCHED 200000
#define SILENCE_NS     (500 * MS_NS)

static bool has_error(const struct history *h, const struct call *call, int error)
{
    struct buf scratch = {.mem = h->scene->mem};
    bool has = call->end == CALL_END_ERROR &&
               slice_eq_str(call_bytes_read(call->answer, &scratch), err_text(error));
    buf_fini(&scratch);
    return has;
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
    struct buf text = {.mem = h->scene->mem};
    if (h->room[CLUE_PERMISSIONS] == 0 || call->method < METHOD_AUTH_ENABLE ||
        !call_may_change(call) || call_is_refused(call)) {
        return false;
    }
    call_write_request(call, NULL, &text);
    return scene_has_name(h->scene, buf_cstr(&text));
}

static enum clue clue_of_method(const struct history *h, const struct call *call)
{
    switch (call->method) {
    case METHOD_PUT:
    case METHOD_DELETE_RANGE:
    case METHOD_TXN:
        return call->status == GRPC_PERMISSION_DENIED || call->status == GRPC_UNAUTHENTICATED ||
                       has_error(h, call, ERR_ETCD_USER_EMPTY)
                   ? CLUE_END_OF_LIST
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
    case METHOD_ALARM: return changes_alarm(h, call) ? CLUE_ALARMS : 0;
    case METHOD_MEMBER_ADD:
    case METHOD_MEMBER_REMOVE:
    case METHOD_MEMBER_UPDATE:
    case METHOD_MEMBER_PROMOTE:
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

/* Returns the words by which a failure names the part of the server that the call changes: the
 * part of the state that differs, and the folder of a failed assertion. */
static const char *const *names_of_part(enum call_method m)
{
    static const char *const names[][2] = {
        {"their users", "auth/"},   {"their alarms", "alarm"},     {"their members", "member"},
        {"their leases", "lease/"}, {"their keys", "core/watch/"}, {"their keys", "core/mvcc/"}};
    return names[m >= METHOD_AUTH_ENABLE                                   ? 0
                 : m == METHOD_ALARM                                       ? 1
                 : m >= METHOD_MEMBER_ADD && m <= METHOD_MEMBER_PROMOTE    ? 2
                 : m >= METHOD_LEASE_GRANT && m <= METHOD_LEASE_KEEP_ALIVE ? 3
                 : m == METHOD_WATCH                                       ? 4
                                                                           : 5];
}

static bool names_part(const struct scene *scene, enum call_method method)
{
    const char *const *names = names_of_part(method);
    return (method != METHOD_WATCH && strstr(scene->text, names[0]) != NULL) ||
           strstr(scene->text, names[1]) != NULL;
}

/* True if the call may have changed the part that the failure names; any part, if it names none. */
static bool is_change(const struct history *h, const struct call *call)
{
    bool names_any = false;
    for (enum call_method method = 0; method < METHOD_COUNT; method++) {
        names_any = names_any || names_part(h->scene, method);
    }
    if (call_is_refused(call) || (call->method == METHOD_ALARM && !changes_alarm(h, call))) {
        return false;
    }
    bool is_named = names_part(h->scene, call->method) ||
                    (call->method == METHOD_LEASE_REVOKE && names_part(h->scene, METHOD_PUT));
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

static void write_sender(struct history *h, const struct call *call, const char *direction)
{
    buf_printf(&h->text, "%s %s %s: ", call->route->client->name, direction,
               call_member_name(h->journal->s, call));
}

/* Writes how far the responses of a stream of watches have come. */
static void write_stream(struct history *h, const struct call *call)
{
    const struct call_log *log = &h->journal->calls;
    size_t events = 0;
    int64_t revision = 0;
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        const Etcdserverpb__WatchResponse *response =
            log->messages.items[i].received
                ? call_message_unpack(log, &log->messages.items[i], h->scene->mem)
                : NULL;
        events += response != NULL ? response->n_events : 0;
        revision =
            response != NULL && response->header != NULL ? response->header->revision : revision;
    }
    buf_printf(&h->text, "%zu event%s by revision %lld; ", events, events == 1 ? "" : "s",
               (long long)revision);
}

static void add_call(struct history *h, uint32_t index, enum clue clue, const char *mark)
{
    const struct call *call = &h->journal->calls.calls.items[index];
    const struct divergence_told *d = &h->scene->diverged;
    struct subjects brief = d->count > 0 && index == d->calls[0] ? d->subjects : h->brief;
    bool is_sent = call->sent_order != CALL_NONE;
    brief.few_values = true;
    brief.no_compares = h->scene->f->row != rule_at(RULE_WRONG_COMPARE) || d->count > 0;
    if (clue == CLUE_FAILED || clue == CLUE_EARLIER) {
        buf_printf(&h->text, "call %u, ", index + 1);
    }
    write_sender(h, call, "to");
    call_write_request(call, &brief, &h->text);
    struct history_item *item = history_note(h, clue, is_sent ? call->sent_ns : call->queued_ns);
    item->order = is_sent ? call->sent_order : 0;
    item->text.mark = mark;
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

static struct history_item *add_message(struct history *h, const struct call_message *m,
                                        enum clue clue)
{
    const struct call_log *log = &h->journal->calls;
    const struct call *call = &log->calls.items[m->call];
    write_sender(h, call, m->received ? "from" : "to");
    buf_add_str(&h->text, call->method == METHOD_LEASE_KEEP_ALIVE ? "keep-alive " : "");
    call_write_message(log, m, &h->brief, &h->text);
    if (call->method == METHOD_LEASE_KEEP_ALIVE && m->received &&
        strstr(buf_cstr(&h->text), "TTL") == NULL) {
        buf_add_str(&h->text, ": the lease has ended");
    }
    struct history_item *item = history_note(h, clue, m->at_ns);
    item->order = m->order;
    return item;
}

/* Returns what the call is to the failure, if the judge or the search for a divergence has named
 * it. */
static enum clue role_of(const struct scene *scene, uint32_t index,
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
         !scene_has_name(scene, (*told)->request))) {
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
        add_message(h, &messages[told->message], clue)->text.mark = mark;
        if (!told->wrong) {
            return;
        }
        mark = NULL;
        clue = CLUE_PROOF;
    }
    if (told != NULL && told->creation != CALL_NONE) {
        add_message(h, &messages[told->creation], clue)->text.mark = mark;
    } else {
        add_call(h, index, clue, mark);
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
    buf_printf(&h->text, "alarm %s: %s refuses a %s of %s with it",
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

static void add_calls(struct history *h)
{
    const struct call_log *log = &h->journal->calls;
    size_t searched = 0;
    for (uint32_t i = (uint32_t)log->calls.count; i-- > 0;) {
        const struct call *call = &log->calls.items[i];
        const struct contradicting_call *told;
        enum clue clue = role_of(h->scene, i, &told);
        if (clue != CLUE_END_OF_LIST) {
            add_named(h, i, clue, told);
        } else if (call->sent_order == CALL_NONE) {
            if (history_wants(h, CLUE_CLIENT, call->queued_ns) &&
                scene_is_of_client(h->scene, call)) {
                add_call(h, i, CLUE_CLIENT, NULL);
            }
        } else if (call->sent_ns <= h->scene->time_ns && searched++ < CALLS_SEARCHED) {
            clue = clue_of_call(h, call);
            if (h->room[clue] > 0) {
                add_call(h, i, clue, NULL);
            }
        }
    }
}

/* A stream can have hundreds of watches. The ID -1 means all of them. */
static bool is_of_other_watch(const struct history *h, const struct call_message *m)
{
    const struct call_log *log = &h->journal->calls;
    const struct contradicting_call *wrong = h->scene->wrong;
    if (wrong == NULL || wrong->watch_id < 0 || h->room[CLUE_STREAM] == 0) {
        return false;
    }
    if (wrong->creation != CALL_NONE && m < &log->messages.items[wrong->creation]) {
        return true;
    }
    Etcdserverpb__WatchResponse *response = call_message_unpack(log, m, h->scene->mem);
    bool other =
        response != NULL && response->watch_id >= 0 && response->watch_id != wrong->watch_id;
    pb_free(h->scene->mem, (ProtobufCMessage *)response);
    return other;
}

static enum clue clue_of_message(const struct history *h, const struct call_message *m)
{
    const struct call_log *log = &h->journal->calls;
    const struct call *call = &log->calls.items[m->call];
    const struct contradicting_call *told = NULL;
    bool renews = call->method == METHOD_LEASE_KEEP_ALIVE;
    if (renews ? h->room[CLUE_RENEWALS] == 0 : m->call != h->scene->call) {
        return CLUE_END_OF_LIST;
    }
    (void)role_of(h->scene, m->call, &told);
    uint32_t index = (uint32_t)(m - log->messages.items);
    if (told != NULL && (index == told->message || (told->wrong && index > told->message))) {
        return CLUE_END_OF_LIST;
    }
    if (told != NULL && call->method == METHOD_WATCH && !m->received) {
        /* The proof has the request for its watch. */
        const Etcdserverpb__WatchRequest *request = call_message_unpack(log, m, h->scene->mem);
        return request != NULL && request->request_union_case ==
                                      ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_PROGRESS_REQUEST
                   ? CLUE_SENT
                   : CLUE_END_OF_LIST;
    }
    if (!renews && m->received) {
        return is_of_other_watch(h, m) ? CLUE_END_OF_LIST : CLUE_STREAM;
    }
    bool concerns =
        message_concerns(call_message_unpack(log, m, h->scene->mem), &h->scene->subjects) != 0;
    return renews     ? concerns ? CLUE_RENEWALS : CLUE_END_OF_LIST
           : concerns ? CLUE_WATCHES
                      : CLUE_SENT;
}

static void add_messages(struct history *h)
{
    const struct call_log *log = &h->journal->calls;
    size_t ended_at = SIZE_MAX;
    for (size_t i = log->messages.count; i-- > 0;) {
        const struct call_message *m = &log->messages.items[i];
        enum clue clue = m->at_ns <= h->scene->time_ns ? clue_of_message(h, m) : CLUE_END_OF_LIST;
        if (history_wants(h, clue, m->at_ns)) {
            bool ended =
                strstr(add_message(h, m, clue)->text.request, ": the lease has ended") != NULL;
            /* Of a series of such answers only the first is listed. */
            if (ended && ended_at == h->items.count - 1) {
                h->items.items[ended_at - 1] = h->items.items[--h->items.count];
                h->items.items[ended_at - 1].number--;
                h->room[clue]++;
            }
            ended_at = ended ? h->items.count : SIZE_MAX;
        }
    }
}

static void add_reader(struct history *h)
{
    const struct call *call = &h->journal->calls.calls.items[h->scene->call];
    if (call->resumed_ns == 0 || !history_wants(h, CLUE_READER, call->paused_ns)) {
        return;
    }
    buf_printf(&h->text, "%s stops reading its stream", call->route->client->name);
    if (call->resumed_ns != INT64_MAX) {
        buf_add_str(&h->text, ", until ");
        format_time(h->journal, call->resumed_ns, &h->text);
    }
    history_note(h, CLUE_READER, call->paused_ns);
}

/* Adds the longest time in which a watch stream delivered nothing, although its keys were written.
 * A slow link makes a reader as slow as a pause does. */
static void add_silence(struct history *h)
{
    const struct call_log *log = &h->journal->calls;
    const struct call *stream = &log->calls.items[h->scene->call];
    int64_t last_ns = stream->sent_ns;
    int64_t from_ns = 0;
    int64_t to_ns = 0;
    size_t writes = 0;
    for (uint32_t i = stream->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        const struct call_message *m = &log->messages.items[i];
        if (m->received && m->at_ns <= h->scene->time_ns && m->at_ns - last_ns > to_ns - from_ns) {
            from_ns = last_ns;
            to_ns = m->at_ns;
        }
        last_ns = m->received ? m->at_ns : last_ns;
    }
    for (size_t i = 0; i < log->calls.count && to_ns - from_ns >= SILENCE_NS; i++) {
        const struct call *call = &log->calls.items[i];
        writes +=
            call->end == CALL_END_OK && call->sent_ns > from_ns &&
            call->end_ns < to_ns - SILENCE_NS / 2 && call->method <= METHOD_TXN &&
            (call_concerns(log, call, &h->scene->subjects, h->scene->mem) & CONCERNS_WRITE) != 0;
    }
    if (writes > 0 && h->room[CLUE_READER] > 0) {
        buf_printf(&h->text, "%s gets nothing on its stream until ", stream->route->client->name);
        format_time(h->journal, to_ns, &h->text);
        buf_printf(&h->text, ", during %zu write%s of the key", writes, writes == 1 ? "" : "s");
        history_note(h, CLUE_READER, from_ns);
    }
}

void history_add_calls(struct history *h)
{
    if (h->scene->call != CALL_NONE) {
        add_reader(h);
    }
    if (h->scene->call != CALL_NONE &&
        h->journal->calls.calls.items[h->scene->call].resumed_ns == 0) {
        add_silence(h);
    }
    add_refusals(h);
    add_calls(h);
    add_messages(h);
}
