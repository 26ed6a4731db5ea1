/* The part of the failure page that lists what happened before: the calls, steps and events that
 * belong to the topic of the rule, in the order of time. */
#include <stdlib.h>

#include "failure.h"
#include "pb/rpc.pb-c.h"

#define CALLS_SEARCHED 200000
#define SUMMARY_CLUES  3
/* The summary leaves out what happened so long before the first call of the failure. */
#define RECENT_NS (10 * SEC_NS)

/* How many of each clue are listed. */
static const uint8_t limits[CLUE_COUNT] = {
    [CLUE_WRITES] = 4,       [CLUE_LOCKS] = 5,      [CLUE_LEASE] = 4,       [CLUE_RENEWALS] = 4,
    [CLUE_STREAM] = 6,       [CLUE_READER] = 2,     [CLUE_COMPACTIONS] = 2, [CLUE_ALARMS] = 3,
    [CLUE_PERMISSIONS] = 10, [CLUE_MEMBERSHIP] = 6, [CLUE_MAINTENANCE] = 2, [CLUE_WAITING] = 4,
    [CLUE_CLIENT] = 3,       [CLUE_STEPS] = 6,      [CLUE_LEADERS] = 3,     [CLUE_RESTARTS] = 4,
    [CLUE_DAMAGE] = 5,       [CLUE_VOTES] = 10,     [CLUE_LOG] = 8};

struct item {
    int64_t time_ns;
    enum clue clue;
    size_t number; /* items are added from the newest to the oldest */
    const char *text;
};

struct history {
    struct scene *scene;
    const struct journal *journal;
    ARRAY(struct item) items;
    uint8_t room[CLUE_COUNT];
    struct buf text;
};

static bool wants(const struct history *h, enum clue clue, int64_t time_ns)
{
    return h->room[clue] > 0 && time_ns <= h->scene->time_ns;
}

/* Adds the text that was written into `text`. */
static void add(struct history *h, enum clue clue, int64_t time_ns)
{
    struct buf named = {.mem = h->scene->mem};
    format_names(h->journal, buf_cstr(&h->text), &named);
    size_t number = h->items.count;
    *PUSH(h->scene, h->items) = (struct item){time_ns, clue, number, buf_cstr(&named)};
    h->room[clue] -= h->room[clue] > 0;
    buf_clear(&h->text);
}

/* Calls -----------------------------------------------------------------------------------------*/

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
    return request != NULL && request->action != ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__GET;
}

static enum clue clue_of_keys(const struct history *h, const struct call *call, enum clue clue,
                              unsigned concern)
{
    const struct subjects *subjects = &h->scene->subjects;
    bool fits = h->room[clue] > 0 && subjects->key_count + subjects->lease_count > 0 &&
                (call_concerns(&h->journal->calls, call, subjects, h->scene->mem) & concern) != 0;
    return fits ? clue : CLUE_END_OF_LIST;
}

static enum clue clue_of_method(const struct history *h, const struct call *call)
{
    switch (call->method) {
    case METHOD_PUT:
    case METHOD_DELETE_RANGE:
    case METHOD_TXN: return clue_of_keys(h, call, CLUE_WRITES, CONCERNS_WRITE);
    case METHOD_LOCK:
    case METHOD_UNLOCK:
    case METHOD_CAMPAIGN:
    case METHOD_PROCLAIM:
    case METHOD_RESIGN: return clue_of_keys(h, call, CLUE_LOCKS, CONCERNS_KEY | CONCERNS_LEASE);
    case METHOD_LEASE_GRANT:
    case METHOD_LEASE_REVOKE:
    case METHOD_LEASE_TIME_TO_LIVE: return clue_of_keys(h, call, CLUE_LEASE, CONCERNS_LEASE);
    case METHOD_COMPACT: return call->status != GRPC_OUT_OF_RANGE ? CLUE_COMPACTIONS : 0;
    case METHOD_ALARM: return changes_alarm(h, call) ? CLUE_ALARMS : 0;
    case METHOD_MEMBER_ADD:
    case METHOD_MEMBER_REMOVE:
    case METHOD_MEMBER_UPDATE:
    case METHOD_MEMBER_PROMOTE:
    case METHOD_MOVE_LEADER: return CLUE_MEMBERSHIP;
    case METHOD_SNAPSHOT:
    case METHOD_DEFRAGMENT: return CLUE_MAINTENANCE;
    case METHOD_AUTH_STATUS:
    case METHOD_AUTHENTICATE:
    case METHOD_USER_GET:
    case METHOD_USER_LIST:
    case METHOD_ROLE_GET:
    case METHOD_ROLE_LIST: return CLUE_END_OF_LIST;
    default:
        return call->method >= METHOD_AUTH_ENABLE &&
                       (call->end != CALL_END_ERROR || call->status == GRPC_UNAVAILABLE)
                   ? CLUE_PERMISSIONS
                   : CLUE_END_OF_LIST;
    }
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
    if (call->end == CALL_END_UNPROCESSED || has_error(h, call, ERR_ETCD_LEARNER_RPC)) {
        return CLUE_END_OF_LIST; /* the client repeats it at another member */
    }
    if (h->room[clue] > 0) {
        return clue;
    }
    if (call->end_ns >= scene->time_ns && call->first_message == CALL_NONE && member != SIZE_MAX &&
        (scene->members & bit(member)) != 0 && h->room[CLUE_WAITING] > 0) {
        return CLUE_WAITING;
    }
    bool is_own = failed != NULL && failed->route->client == call->route->client;
    return is_own ? CLUE_CLIENT : CLUE_END_OF_LIST;
}

static void write_sender(struct history *h, const struct call *call, const char *direction)
{
    buf_printf(&h->text, "%s %s %s: ", call->route->client->name, direction,
               call_member_name(h->journal->s, call));
}

static void write_call(struct history *h, const struct call *call)
{
    struct buf request = {.mem = h->scene->mem};
    const int most = 110; /* so that the answer fits into the second line */
    call_write_request(call, &h->scene->subjects, &request);
    write_sender(h, call, "to");
    buf_printf(&h->text, "%.*s%s", most, buf_cstr(&request), (int)request.len > most ? "..." : "");
    if (call->end == CALL_END_ERROR || call->first_message == CALL_NONE) {
        buf_add_str(&h->text, " -> ");
        if (call->end_ns != INT64_MAX) {
            format_time(h->journal, call->end_ns, &h->text);
            buf_add_u8(&h->text, ' ');
        }
        call_write_end(call, &h->scene->subjects, &h->text);
    }
}

/* A member raises an alarm without a call. The first refusal of each series shows it. */
static void add_refusals(struct history *h)
{
    const struct call_log *log = &h->journal->calls;
    const struct call *first = NULL;
    bool in_series = false;
    for (const struct call *call = log->calls.items;
         call < log->calls.items + log->calls.count && wants(h, CLUE_ALARMS, call->queued_ns);
         call++) {
        bool refused =
            has_error(h, call, ERR_ETCD_NO_SPACE) || has_error(h, call, ERR_ETCD_CORRUPT);
        first = refused && !in_series ? call : first;
        in_series =
            refused || (in_series && !(call->method == METHOD_ALARM && changes_alarm(h, call)));
    }
    if (first != NULL) {
        buf_printf(&h->text, "alarm %s: %s refuses a %s of %s with it%s",
                   has_error(h, first, ERR_ETCD_NO_SPACE) ? "NOSPACE" : "CORRUPT",
                   call_member_name(h->journal->s, first), call_method_name(first->method),
                   first->route->client->name, in_series ? "; no later call disarms it" : "");
        add(h, CLUE_ALARMS, first->end_ns);
    }
}

static void add_calls(struct history *h)
{
    const struct call_log *log = &h->journal->calls;
    size_t searched = 0;
    for (size_t i = log->calls.count; i-- > 0 && searched < CALLS_SEARCHED;) {
        const struct call *call = &log->calls.items[i];
        if (call->sent_ns > h->scene->time_ns) {
            continue;
        }
        searched++;
        enum clue clue = clue_of_call(h, call);
        if (i == h->scene->call || wants(h, clue, call->sent_ns)) {
            write_call(h, call);
            buf_add_str(&h->text, i == h->scene->call ? "   <- fails" : "");
            add(h, i == h->scene->call ? CLUE_END_OF_LIST : clue, call->sent_ns);
        }
    }
}

static void add_messages(struct history *h)
{
    const struct call_log *log = &h->journal->calls;
    const struct subjects *subjects = &h->scene->subjects;
    for (size_t i = log->messages.count; i-- > 0;) {
        const struct call_message *m = &log->messages.items[i];
        const struct call *call = &log->calls.items[m->call];
        enum clue clue = call->method == METHOD_LEASE_KEEP_ALIVE ? CLUE_RENEWALS : CLUE_STREAM;
        if (!wants(h, clue, m->at_ns) || (clue == CLUE_STREAM && m->call != h->scene->call) ||
            (clue == CLUE_RENEWALS &&
             message_concerns(call_message_unpack(log, m, h->scene->mem), subjects) == 0)) {
            continue;
        }
        write_sender(h, call, m->received ? "from" : "to");
        buf_add_str(&h->text, clue != CLUE_RENEWALS ? "" : m->received ? "renewed, " : "renew ");
        call_write_message(log, m, subjects, &h->text);
        add(h, clue, m->at_ns);
    }
}

static void add_reader(struct history *h)
{
    const struct call *call = &h->journal->calls.calls.items[h->scene->call];
    if (call->resumed_ns == 0 || !wants(h, CLUE_READER, call->paused_ns)) {
        return;
    }
    buf_printf(&h->text, "%s stops reading its stream", call->route->client->name);
    if (call->resumed_ns != INT64_MAX) {
        buf_add_str(&h->text, ", until ");
        format_time(h->journal, call->resumed_ns, &h->text);
    }
    add(h, CLUE_READER, call->paused_ns);
}

/* Steps and members -----------------------------------------------------------------------------*/

static bool is_in_scene(const struct history *h, const char *name)
{
    for (size_t i = 0; i < h->journal->member_count; i++) {
        if (strcmp(h->journal->members[i].spec->name, name) == 0) {
            return (h->scene->members & bit(i)) != 0;
        }
    }
    return false;
}

static enum clue clue_of_row(const struct history *h, const struct row *row)
{
    struct slice text = slice_str(row->text);
    if (row->time_ns < h->journal->zero_ns && h->scene->time_ns >= h->journal->zero_ns) {
        return CLUE_END_OF_LIST; /* the warm-up */
    }
    if (strcmp(row->who, "step") == 0 || strcmp(row->who, "settle") == 0) {
        return CLUE_STEPS;
    }
    if (slice_starts_with(text, "leader") || text_find(text, "cluster epoch") >= 0) {
        return CLUE_LEADERS;
    }
    if (!is_in_scene(h, row->who)) {
        return CLUE_END_OF_LIST;
    }
    if (slice_starts_with(text, "configuration: ")) {
        return CLUE_MEMBERSHIP;
    }
    bool restarts = slice_starts_with(text, "boot ") || slice_starts_with(text, "exits ") ||
                    slice_starts_with(text, "crashes ") ||
                    (text_find(text, " a snapshot at ") >= 0 && !slice_starts_with(text, "took "));
    return restarts ? CLUE_RESTARTS : CLUE_END_OF_LIST;
}

static void add_rows(struct history *h)
{
    for (size_t i = h->journal->rows.count; i-- > 0;) {
        const struct row *row = &h->journal->rows.items[i];
        enum clue clue = clue_of_row(h, row);
        if (wants(h, clue, row->time_ns)) {
            buf_printf(&h->text, "%s: %s", row->who, row->text);
            add(h, clue, row->time_ns);
        }
    }
}

/* The messages by which etcd tells what polling does not show. */
static enum clue clue_of_log(struct slice text)
{
    static const struct {
        const char *message;
        enum clue clue;
    } messages[] = {{"compact tree index", CLUE_COMPACTIONS},
                    {"alarm raised", CLUE_ALARMS},
                    {"restarting local member", CLUE_RESTARTS},
                    {"applied snapshot", CLUE_RESTARTS},
                    {"repaired", CLUE_DAMAGE}};
    for (size_t i = 0; i < sizeof(messages) / sizeof(messages[0]); i++) {
        if (slice_starts_with(text, messages[i].message)) {
            return messages[i].clue;
        }
    }
    return CLUE_END_OF_LIST;
}

static enum clue clue_of_line(const struct record_line *line, bool in_scene)
{
    struct slice kind = slice_str(line->kind);
    struct slice text = slice_str(line->text);
    if (slice_eq_str(kind, "vote") ||
        (slice_eq_str(kind, "role") &&
         (slice_starts_with(text, "candidate") || text_find(text, " votes ") >= 0))) {
        return CLUE_VOTES;
    }
    if (!in_scene) {
        return CLUE_END_OF_LIST;
    }
    if (slice_eq_str(kind, "append") || slice_eq_str(kind, "truncate") ||
        slice_eq_str(kind, "persisted") || slice_eq_str(kind, "commit")) {
        return CLUE_LOG;
    }
    return slice_eq_str(kind, "damage") ? CLUE_DAMAGE
           : slice_eq_str(kind, "log")  ? clue_of_log(text)
                                        : CLUE_END_OF_LIST;
}

static void add_without_caller(struct slice line, struct buf *out)
{
    ptrdiff_t at = text_find(line, "(caller: ");
    struct slice rest = slice_from(line, at >= 0 ? (size_t)at : line.len);
    buf_add(out, line.ptr, line.len - rest.len);
    (void)slice_cut(&rest, ',');
    buf_add_str(out, rest.len > 0 ? "(" : "");
    buf_add_slice(out, slice_from(rest, 1));
}

static void add_lines(struct history *h)
{
    const struct record *record = h->journal->record;
    for (size_t i = record->lines.count; i-- > 0;) {
        const struct record_line *line = &record->lines.items[i];
        size_t member = scene_member_of(h->journal, line->node);
        if (member == SIZE_MAX) {
            continue;
        }
        enum clue clue = clue_of_line(line, (h->scene->members & bit(member)) != 0);
        if (wants(h, clue, line->time_ns)) {
            buf_printf(&h->text, "%s %s: ", h->journal->members[member].spec->name, line->kind);
            add_without_caller(slice_str(line->text), &h->text);
            add(h, clue, line->time_ns);
        }
    }
}

/* The list --------------------------------------------------------------------------------------*/

static int by_time(const void *one, const void *other)
{
    const struct item *a = one;
    const struct item *b = other;
    if (a->time_ns != b->time_ns) {
        return a->time_ns < b->time_ns ? -1 : 1;
    }
    return (a->number < b->number) - (a->number > b->number);
}

/* Adds the newest item of each of the topic's first clues to the summary. */
static void add_summary(const struct history *h)
{
    struct scene *scene = h->scene;
    bool *chosen = mem_zalloc(scene->mem, h->items.count, sizeof(bool));
    size_t count = 0;
    for (size_t k = 0; k < TOPIC_CLUES && count < SUMMARY_CLUES; k++) {
        enum clue clue = scene->topic->clues[k];
        bool lasts = clue == CLUE_ALARMS || clue == CLUE_PERMISSIONS || clue == CLUE_DAMAGE;
        size_t i = clue != CLUE_END_OF_LIST ? h->items.count : 0;
        while (i > 0 && h->items.items[i - 1].clue != clue) {
            i--;
        }
        if (i > 0 && (lasts || h->items.items[i - 1].time_ns >= scene->from_ns - RECENT_NS)) {
            chosen[i - 1] = true;
            count++;
        }
    }
    for (size_t i = 0; i < h->items.count; i++) {
        if (chosen[i]) {
            page_moment(h->journal, h->items.items[i].time_ns, h->items.items[i].text, 1,
                        &scene->summary);
        }
    }
}

void page_history(struct scene *scene, struct buf *out)
{
    static const enum clue always[] = {CLUE_STEPS, CLUE_LEADERS, CLUE_RESTARTS, CLUE_DAMAGE};
    struct history h = {.scene = scene, .journal = scene->journal, .text = {.mem = scene->mem}};
    if (scene->topic->clues[0] == CLUE_END_OF_LIST) {
        return;
    }
    for (size_t i = 0; i < TOPIC_CLUES; i++) {
        h.room[scene->topic->clues[i]] = limits[scene->topic->clues[i]];
    }
    for (size_t i = 0; i < sizeof(always) / sizeof(always[0]); i++) {
        h.room[always[i]] = limits[always[i]];
    }
    /* Of items with the same time, those that are added later are listed first. */
    add_messages(&h);
    if (scene->call != CALL_NONE) {
        add_reader(&h);
    }
    add_refusals(&h);
    add_calls(&h);
    if (h.journal->record != NULL) {
        add_lines(&h);
    }
    add_rows(&h);
    if (h.items.count == 0) {
        return;
    }
    qsort(h.items.items, h.items.count, sizeof(h.items.items[0]), by_time);
    buf_add_str(out, "\n  what led to it\n");
    for (size_t i = 0; i < h.items.count; i++) {
        page_moment(h.journal, h.items.items[i].time_ns, h.items.items[i].text, 3, out);
    }
    add_summary(&h);
}
