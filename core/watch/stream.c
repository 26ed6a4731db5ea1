/* The watches of one client's stream: creates, cancels and frees them. */
#include "base/assert.h"
#include "base/probe.h"

#include "hub.h"

/* Maximum number of requested progress notifications that are counted for a stream. Further
 * requests are ignored. */
#define ASKED_MAX 1000

struct watch_stream *watch_stream_new(struct watch_hub *hub, void *data)
{
    struct watch_stream *stream = mem_zalloc(hub->mem, 1, sizeof(*stream));
    stream->hub = hub;
    stream->data = data;
    list_init(&stream->watches);
    list_init(&stream->queue);
    list_init(&stream->ready);
    list_init(&stream->late);
    list_init(&stream->asking);
    map_init(&stream->ids, hub->mem);
    list_push_back(&hub->streams, &stream->link);
    hub->stats.streams++;
    return stream;
}

void watch_free(struct watch *watch)
{
    struct watch_stream *stream = watch->stream;
    struct watch_hub *hub = stream->hub;
    if (stream->large != NULL && stream->large->watch == watch) {
        large_free(stream->large);
    }
    watch_end(watch);
    if (watch->delivery != NULL) {
        queue_remove(watch);
    }
    if (watch->start == stream->start_max && watch->start > hub->head.next) {
        stream->start_max = 0;
    }
    list_remove(&watch->of_stream);
    if (!watch->canceled) {
        (void)map_remove(&stream->ids, (uint64_t)watch->id);
    }
    hub->bytes -= watch->size;
    hub->stats.watches--;
    mem_free(hub->mem, watch);
}

void watch_stream_free(struct watch_stream *stream)
{
    struct watch_hub *hub = stream->hub;
    while (!list_empty(&stream->watches)) {
        watch_free(container_of(stream->watches.next, struct watch, of_stream));
    }
    ASSERT(stream->lagging == 0);
    list_remove(&stream->asking);
    list_remove(&stream->link);
    map_fini(&stream->ids);
    hub->stats.streams--;
    mem_free(hub->mem, stream);
}

bool watch_stream_drained(struct watch_stream *stream)
{
    bool waited = stream->full;
    stream->full = false;
    if (stream->large != NULL) {
        list_remove(&stream->large->link);
        list_push_back(&stream->hub->large_ready, &stream->large->link);
    }
    stream_go_on(stream);
    return waited;
}

void watch_stream_ask_progress(struct watch_stream *stream)
{
    if (stream->asked == 0) {
        list_push_back(&stream->hub->asking, &stream->asking);
    }
    stream->asked += stream->asked < ASKED_MAX ? 1 : 0;
}

void stream_answer_progress(struct watch_stream *stream, revision_t revision)
{
    if (stream->lagging > 0 || stream->queued > 0 || stream_is_busy(stream)) {
        return;
    }
    if (stream->start_max == 0) {
        list_each (it, &stream->watches) {
            revision_t start = container_of(it, struct watch, of_stream)->start;
            stream->start_max = start > stream->start_max ? start : stream->start_max;
        }
    }
    /* Clients resume all watches after the revision, which must not be before the start of one. */
    if (revision + 1 >= stream->start_max) {
        list_remove(&stream->asking);
        for (; stream->asked > 0; stream->asked--) {
            stream->hub->sink->progress(stream->data, WATCH_ALL, revision);
        }
    }
}

void watch_stream_notify(struct watch_stream *stream)
{
    struct watch_hub *hub = stream->hub;
    revision_t revision = hub->head.next - 1;
    list_each (it, &stream->watches) {
        struct watch *watch = container_of(it, struct watch, of_stream);
        bool current = watch->state == WATCH_SERVED && watch->group->cohort == &hub->head &&
                       watch->delivery == NULL;
        bool begun = revision >= (watch->names_start ? watch->start : watch->start - 1);
        if (watch->notify && watch->quiet && current && begun && !stream_is_busy(stream)) {
            hub->sink->progress(stream->data, watch->id, revision);
        }
        watch->quiet = true;
    }
}

/* Converts the range of the request to `span`, which borrows from the request. Returns
 * ERR_ETCD_WATCH_RANGE if the range is empty. */
static int read_span(const struct watch_request *request, struct watch_span *span)
{
    static const uint8_t zero = 0;
    struct slice end = request->range_end;
    span->from = request->key.len > 0 ? request->key : slice_of(&zero, 1);
    span->one = end.len == 0;
    span->bounded = end.len != 1 || end.ptr[0] != 0;
    span->to = span->bounded ? end : slice_of(NULL, 0);
    span->options = (uint8_t)((request->no_put ? GROUP_NO_PUT : 0) |
                              (request->no_delete ? GROUP_NO_DELETE : 0) |
                              (request->prev_kv ? GROUP_PREV_KV : 0));
    if (!span->one && span->bounded && slice_cmp(span->from, span->to) >= 0) {
        return ERR_ETCD_WATCH_RANGE;
    }
    return 0;
}

/* Copies the span into the watch. A single key becomes the range from the key to its smallest
 * successor, which is the key with a zero byte added. */
static void own_span(struct watch *watch, const struct watch_span *span)
{
    size_t len = span->from.len;
    watch->span = *span;
    memcpy(watch->bytes, span->from.ptr, len);
    watch->span.from = slice_of(watch->bytes, len);
    if (span->one) {
        watch->bytes[len] = 0;
        watch->span.to = slice_of(watch->bytes, len + 1);
    } else if (span->bounded) {
        memcpy(watch->bytes + len, span->to.ptr, span->to.len);
        watch->span.to = slice_of(watch->bytes + len, span->to.len);
    }
}

static int64_t choose_id(struct watch_stream *stream)
{
    while (map_get(&stream->ids, (uint64_t)stream->next_id) != NULL) {
        stream->next_id++;
    }
    return stream->next_id++;
}

int watch_create(struct watch_stream *stream, const struct mvcc *m,
                 const struct watch_request *request, int64_t *id)
{
    struct watch_hub *hub = stream->hub;
    struct watch_span span;
    int rv = request->start_revision < 0 ? ERR_ETCD_COMPACTED : read_span(request, &span);
    if (rv != 0) {
        return rv;
    }
    if (request->id != 0 && map_get(&stream->ids, (uint64_t)request->id) != NULL) {
        return ERR_ETCD_WATCH_ID;
    }
    size_t size = sizeof(struct watch) + span.from.len + span.to.len + 1;
    /* The range is counted twice, because the struct watch_group has a copy of it. */
    size_t cost = 2 * size + sizeof(struct watch_group);
    if (cost > WATCH_BYTES_MAX - hub->bytes) {
        PROBE("watch.too_many");
        return ERR_ETCD_TOO_MANY;
    }
    struct watch *watch = mem_zalloc(hub->mem, 1, size);
    own_span(watch, &span);
    watch->stream = stream;
    watch->size = cost;
    watch->id = request->id != 0 ? request->id : choose_id(stream);
    watch->notify = request->progress_notify;
    watch->quiet = true;
    watch->fragment = request->fragment;
    list_push_back(&stream->watches, &watch->of_stream);
    (void)map_put(&stream->ids, (uint64_t)watch->id, watch);
    hub->bytes += cost;
    hub->stats.watches++;
    hub->stats.behind++;
    stream->lagging++;
    watch->names_start = request->start_revision != 0;
    watch->start = watch->names_start ? request->start_revision : mvcc_revision(m) + 1;
    watch->next = watch->start;
    watch->too_old = watch->start < mvcc_compacted(m);
    if (stream->start_max != 0 && watch->start > stream->start_max) {
        stream->start_max = watch->start;
    }
    watch_wait(watch);
    *id = watch->id;
    return 0;
}

bool watch_cancel(struct watch_stream *stream, int64_t id)
{
    struct watch *watch = map_get(&stream->ids, (uint64_t)id);
    if (watch == NULL) {
        return false;
    }
    if (stream->large != NULL && stream->large->watch == watch && stream->large->writing) {
        PROBE("watch.canceled_within_response");
        watch->canceled = true;
        (void)map_remove(&stream->ids, (uint64_t)id);
        return true;
    }
    watch_free(watch);
    return true;
}
