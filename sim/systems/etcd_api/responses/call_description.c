#include "call_description.h"

#include "base/text.h"
#include "fields.h"
#include "verifier.h"

#define EARLIER_MAX 4 /* messages of a stream that are told before its answer */

struct telling {
    const struct responses_finding *finding;
    const struct call_log *log;
    struct mem *mem;
};

static bool is_progress(const void *response)
{
    const Etcdserverpb__WatchResponse *r = response;
    return r != NULL && r->base.descriptor == &etcdserverpb__watch_response__descriptor &&
           r->n_events == 0 && !r->created && !r->canceled;
}

static void describe_response(const struct telling *s, void *response, struct mem *scratch,
                              struct contradicting_call *out)
{
    const Etcdserverpb__ResponseHeader *header = response != NULL ? *header_of(response) : NULL;
    struct buf text = {.mem = s->mem};
    const char *fields = response != NULL ? fields_text(scratch, response) : "malformed";
    if (header != NULL) {
        out->member = responses_name(s->finding->facts, header->member_id, out->member);
        bool range = ((const ProtobufCMessage *)response)->descriptor ==
                     &etcdserverpb__range_response__descriptor;
        fields = strcmp(fields, "{}") != 0 ? fields : range ? "no keys" : "";
        buf_printf(&text, "revision %lld%s", (long long)header->revision,
                   *fields != '\0' ? ": " : "");
    }
    buf_add_str(&text, fields);
    buf_add_str(&text, is_progress(response) ? " (a progress notification)" : "");
    out->answer = buf_cstr(&text);
}

static bool creates_watch(const Etcdserverpb__WatchRequest *request)
{
    return request != NULL &&
           request->request_union_case == ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST;
}

/* Finds the watch with this number; for 0, the one that has got the message `last`. A member
 * answers the requests for watches in their order. */
static void find_watch(const struct telling *s, size_t number, const struct call_message *last,
                       struct mem *scratch, struct contradicting_call *out)
{
    const struct call_message *messages = s->log->messages.items;
    const struct call *call = &s->log->calls.items[out->index];
    const Etcdserverpb__WatchResponse *answer =
        number == 0 && last != NULL ? call_message_unpack(s->log, last, scratch) : NULL;
    ARRAY(uint32_t) creations = {0};
    size_t answered = 0;
    if (creates_watch(call_request(call, scratch))) {
        *ARRAY_PUSH(scratch, creations) = CALL_NONE;
    }
    for (uint32_t i = call->first_message; i != CALL_NONE; i = messages[i].next) {
        void *message = call_message_unpack(s->log, &messages[i], scratch);
        const Etcdserverpb__WatchResponse *response = messages[i].received ? message : NULL;
        if (!messages[i].received && creates_watch(message)) {
            *ARRAY_PUSH(scratch, creations) = i;
        } else if (response != NULL && response->created) {
            answered++;
            bool is = answer != NULL
                          ? response->watch_id == answer->watch_id && &messages[i] <= last
                          : answered == number;
            number = is ? answered : number;
            out->watch_id = is ? response->watch_id : out->watch_id;
        }
        pb_free(scratch, message);
    }
    out->creation =
        number > 0 && number <= creations.count ? creations.items[number - 1] : CALL_NONE;
}

/* True if the message is about the watch of `told`, or about all. */
static bool is_of_watch(const struct telling *s, const struct contradicting_call *told,
                        uint32_t index, struct mem *scratch)
{
    const struct call_message *m = &s->log->messages.items[index];
    if (told->creation != CALL_NONE && index <= told->creation) {
        return index == told->creation;
    }
    void *message = told->watch_id >= 0 ? call_message_unpack(s->log, m, scratch) : NULL;
    const Etcdserverpb__WatchRequest *request = message;
    const Etcdserverpb__WatchResponse *response = message;
    bool is = message == NULL;
    if (!is && m->received) {
        is = response->watch_id == told->watch_id || (response->watch_id < 0 && !response->created);
    } else if (!is && !creates_watch(request)) {
        is = request->request_union_case !=
                 ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CANCEL_REQUEST ||
             request->cancel_request->watch_id == told->watch_id;
    }
    pb_free(scratch, message);
    return is;
}

/* Describes the last messages of a stream before its answer, which is the message `last`, or an
 * error if that is NULL. Of several watches, only one counts. */
static void describe_earlier(const struct telling *s, const struct call_message *last,
                             struct mem *scratch, struct contradicting_call *out)
{
    const struct call_message *messages = s->log->messages.items;
    const struct call *call = &s->log->calls.items[out->index];
    ARRAY(uint32_t) told = {0};
    if (call->method == METHOD_WATCH) {
        find_watch(s, out->wrong ? s->finding->watch : 0, last, scratch, out);
    }
    for (uint32_t i = call->first_message; i != CALL_NONE && &messages[i] != last;
         i = messages[i].next) {
        if (is_of_watch(s, out, i, scratch)) {
            *ARRAY_PUSH(scratch, told) = i;
        }
    }
    if (out->creation != CALL_NONE) {
        out->request = "Watch, a stream that began with another watch";
    }
    size_t most = EARLIER_MAX - (out->creation != CALL_NONE);
    for (size_t k = 0; k < told.count; k++) {
        const struct call_message *m = &messages[told.items[k]];
        if (k + most < told.count && told.items[k] != out->creation) {
            continue;
        }
        void *message = call_message_unpack(s->log, m, scratch);
        const char *text = NULL;
        if (m->received || message == NULL) {
            describe_response(s, message, scratch, out);
            text = out->answer;
        } else {
            text = fields_text(scratch, message);
            text = text_copy(s->mem, text);
        }
        *ARRAY_PUSH(s->mem, out->earlier) =
            (struct contradicting_message){text, m->at_ns, m->received};
    }
    out->answer = "";
}

/* Returns the name of the member that has answered another call at this call's endpoint, or else
 * the endpoint. An error has no header that names its member. */
static const char *member_at(const struct telling *s, const struct call *call, struct mem *scratch)
{
    const char *endpoint = call->route->endpoint != NULL ? call->route->endpoint : "";
    struct contradicting_call named = {.member = endpoint};
    const struct call *nearest = NULL;
    for (const struct call *other = s->log->calls.items;
         other < s->log->calls.items + s->log->calls.count && (nearest == NULL || other < call);
         other++) {
        if (other->end == CALL_END_OK && other->answer != NULL && other->route->endpoint != NULL &&
            other->first_message == CALL_NONE && strcmp(other->route->endpoint, endpoint) == 0) {
            nearest = other;
        }
    }
    if (nearest != NULL) {
        describe_response(s, call_response(nearest, scratch), scratch, &named);
    }
    return named.member;
}

struct contradicting_call proof_call(const struct responses_finding *finding, uint32_t index,
                                     uint32_t cut, struct mem *mem)
{
    const struct telling *s = &(struct telling){finding, finding->log, mem};
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct mem *scratch = mem_pool_mem(pool);
    const struct call *call = &s->log->calls.items[index];
    enum call_end end = call->end_order <= cut ? call->end : CALL_END_NONE;
    const struct call_message *last = NULL;
    const void *request = call_request(call, scratch);
    struct buf text = {.mem = s->mem};
    buf_printf(&text, "%s %s", call_method_name(call->method),
               request != NULL ? fields_text(scratch, request) : "");
    if (call->route->user != NULL) {
        buf_printf(&text, " as %s", fields_quoted(scratch, slice_str(call->route->user)));
    }
    struct contradicting_call out = {.client = call->route->client->name,
                                     .request = buf_cstr(&text),
                                     .answer = "",
                                     .sent_ns = call->sent_ns,
                                     .answered_ns = INT64_MAX,
                                     .wrong = index == s->finding->call,
                                     .index = index,
                                     .message = CALL_NONE,
                                     .watch_id = -1,
                                     .creation = CALL_NONE};
    for (uint32_t i = call->first_message; i != CALL_NONE; i = s->log->messages.items[i].next) {
        const struct call_message *m = &s->log->messages.items[i];
        last = m->received && m->order <= cut ? m : last;
    }
    if (last != NULL && !(out.wrong && end == CALL_END_ERROR)) {
        out.answered_ns = last->at_ns;
        out.message = (uint32_t)(last - s->log->messages.items);
        describe_earlier(s, last, scratch, &out);
        describe_response(s, call_message_unpack(s->log, last, scratch), scratch, &out);
        /* The response for another watch only shows that the stream still works. */
        if (!is_of_watch(s, &out, out.message, scratch)) {
            out.message = CALL_NONE;
            out.answer = "nothing more for this watch";
        }
    } else if (end == CALL_END_OK) {
        out.answered_ns = call->end_ns;
        describe_response(s, call_response(call, scratch), scratch, &out);
    } else if (end == CALL_END_ERROR) {
        struct slice error = call_bytes_read(call->answer, &(struct buf){.mem = scratch});
        out.answered_ns = call->end_ns;
        describe_earlier(s, NULL, scratch, &out);
        out.answer = text_copy_slice(s->mem, error);
    }
    out.member = out.member != NULL ? out.member : member_at(s, call, scratch);
    mem_pool_free(pool);
    return out;
}
