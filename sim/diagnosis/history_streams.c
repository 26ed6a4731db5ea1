/* Chooses the messages of streams that belong to a failure. */
#include "base/text.h"
#include "history.h"
#include "pb/rpc.pb-c.h"

#define SILENCE_NS (500 * MS_NS)

struct history_item *history_add_message(struct history *h, const struct call_message *m,
                                         enum clue clue)
{
    const struct call_log *log = &h->journal->calls;
    const struct call *call = &log->calls.items[m->call];
    history_write_sender(h, call, m->received ? "from" : "to");
    buf_add_str(&h->text, call->method == METHOD_LEASE_KEEP_ALIVE ? "keep-alive " : "");
    call_write_message(log, m, &h->brief, &h->text);
    const Etcdserverpb__LeaseKeepAliveResponse *renewal =
        call->method == METHOD_LEASE_KEEP_ALIVE && m->received
            ? call_message_unpack(log, m, h->scene->mem)
            : NULL;
    bool ended = renewal != NULL && renewal->ttl == 0;
    buf_add_str(&h->text, ended ? ": the lease has ended" : "");
    struct history_item *item = history_note(h, clue, m->at_ns);
    item->order = m->order;
    item->call = m->call;
    item->message = (uint32_t)(m - log->messages.items);
    item->routine = ended;
    return item;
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
    if (renews ? h->room[CLUE_RENEWALS] == 0 || !history_is_of_cluster(h, call)
               : m->call != h->scene->call) {
        return CLUE_END_OF_LIST;
    }
    (void)history_role_of(h->scene, m->call, &told);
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
    const struct history empty = *h;
    size_t ended_at = SIZE_MAX;
    size_t cut = 0;
    for (size_t i = log->messages.count; i-- > 0;) {
        const struct call_message *m = &log->messages.items[i];
        enum clue clue =
            m->at_ns <= h->scene->time_ns ? clue_of_message(&empty, m) : CLUE_END_OF_LIST;
        if (history_wants(h, clue, m->at_ns)) {
            bool ended = history_add_message(h, m, clue)->routine;
            /* Of a series of answers for an ended lease only the first is listed. */
            if (ended && ended_at == h->items.count - 1) {
                h->items.items[ended_at - 1] = h->items.items[--h->items.count];
                h->items.items[ended_at - 1].number--;
                h->room[clue]++;
            }
            ended_at = ended ? h->items.count : SIZE_MAX;
        } else {
            cut += empty.room[clue] > 0;
        }
    }
    history_leave_out(h, cut, "earlier messages of these streams", NULL);
}

static void add_reader(struct history *h)
{
    const struct call *call = &h->journal->calls.calls.items[h->scene->call];
    if (!history_wants(h, CLUE_READER, call->paused_ns)) {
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
        buf_printf(&h->text, ", during %zu write%s of the key", writes, text_plural(writes));
        history_note(h, CLUE_READER, from_ns);
    }
}

void history_add_streams(struct history *h)
{
    const struct call *calls = h->journal->calls.calls.items;
    if (h->scene->call != CALL_NONE) {
        (calls[h->scene->call].resumed_ns != 0 ? add_reader : add_silence)(h);
    }
    add_messages(h);
}
