/* Makes answers that hold key-values. Most are small and made at once, within a budget for each
 * turn. Large answers, and small ones beyond the budget, are made in steps of less than a
 * millisecond, one in each turn:
 *
 *   waiting --> the store finds the keys of each list --> the length is sent
 *       --> a piece is sent --> the client has taken it --> the next piece ... --> the end
 *
 * The answer shows the store at the time of the request, while the store changes (mvcc_read). A
 * slow client costs only the memory of one piece, but a compaction above the revision of its answer
 * has to wait. So progress is checked every PATIENCE_NS: the answer is given up if a compaction
 * waits for it, or if the client has taken nothing since the last check. */
#include "rpc/range.h"

#include "base/assert.h"
#include "base/fmt.h"
#include "base/probe.h"
#include "node.h"
#include "rpc/kvs.h"
#include "rpc/rpc.h"

/* A small answer reads at most half of --max-turn-keys keys and copies at most SMALL_BYTES. The
 * budget of a turn is eight times as much. */
#define SMALL_BYTES     (1u << 20)
#define SMALL_IN_A_TURN 8

#define PIECE_BYTES     (128u * 1024)
#define PATIENCE_NS     (60 * SEC_NS)

/* Maximum numbers of large answers being made at the same time, unsorted and sorted. A sorted
 * answer holds 32 bytes for each key of its range. */
#define ACTIVE_MAX 256
#define SORTED_MAX 4
/* Maximum number of lists in large answers, including those that wait. */
#define RANGES_MAX 4096

/* The longest message that grpc-go sends, as etcd configures it. */
#define MESSAGE_MAX INT32_MAX

/* State of this feature, mainly for large answers, which are made in steps. */
struct ranges {
    /* Answers that are not begun yet; [1]: sorted ones, which take more memory. */
    struct list waiting[2];
    struct list ready;         /* answers whose next step can be made */
    struct list sent;          /* answers that wait until the client has taken the last piece */
    size_t active[2];          /* number of answers in `ready` and `sent`; [1]: sorted ones */
    size_t count;              /* number of key-value lists in all large answers */
    struct env_timer timer;    /* timer that starts the next step */
    struct mvcc_kvs kvs;       /* the key-values of the piece that is being sent */
    struct buf text;           /* encoded fields of a small answer */
    struct mvcc_budget budget; /* remaining budget of small answers in this turn */
};

static struct ranges *state_of(const struct server *server)
{
    return server->features[FEATURE_ranges];
}

struct range {
    struct pending pending;
    struct list link;
    struct kvs_answer *answer;
    struct buf text;
    size_t text_sent;
    size_t at; /* index of the list whose keys are being found or, once `announced`, sent */
    bool active;
    bool sorts;                /* a list has to be sorted, which needs memory for each key */
    bool announced;            /* the length of the answer has been sent */
    bool moved;                /* the answer has made progress since the time limit was set */
    struct mvcc_read *reads[]; /* one read of the store for each list of the answer */
};

static size_t measure_all(const struct mvcc_kvs *kvs)
{
    size_t bytes = 0;
    for (size_t i = 0; i < kvs->count; i++) {
        bytes += kvs_measure(&kvs->at[i]);
    }
    return bytes;
}

static uint8_t *put(uint8_t *to, const uint8_t *bytes, size_t len)
{
    memcpy(to, bytes, len);
    return to + len;
}

static uint8_t *put_all(uint8_t *to, unsigned field, const struct mvcc_kvs *kvs)
{
    for (size_t i = 0; i < kvs->count; i++) {
        to = kvs_write(to, field, &kvs->at[i]);
    }
    return to;
}

/* Small answers -------------------------------------------------------------------------------- */

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t small_keys(const struct server *server)
{
    return (server->config.turn_keys_max + 1) / 2;
}

static void begin_turn(struct server *server)
{
    state_of(server)->budget =
        (struct mvcc_budget){SMALL_IN_A_TURN * small_keys(server), SMALL_IN_A_TURN * SMALL_BYTES};
}

static void send_whole(struct grpc_call *call, struct kvs_answer *answer)
{
    struct server *server = rpc_server(call);
    struct buf *text = &state_of(server)->text;
    size_t sent = 0;
    buf_clear(text);
    answer->write(answer, server, text);
    size_t bytes = text->len;
    for (size_t i = 0; i < answer->count; i++) {
        bytes += answer->lists[i].bytes;
    }
    uint8_t *to = port_call_reserve(call, bytes);
    for (size_t i = 0; i < answer->count; i++) {
        const struct kvs_list *list = &answer->lists[i];
        to = put(to, text->ptr + sent, list->at - sent);
        to = put_all(to, list->field, &list->kvs);
        sent = list->at;
    }
    (void)put(to, text->ptr + sent, text->len - sent);
    port_call_ok(call);
}

static int read_list(struct server *server, struct kvs_list *list, struct mvcc_budget *budget)
{
    struct mvcc_range_result result;
    int rv = mvcc_range_within(server->mvcc, &list->request, budget, server->env->mem, &result);
    list->kvs = result.kvs;
    list->more = result.more;
    list->count = result.count;
    list->revision = result.revision;
    list->bytes = measure_all(&result.kvs);
    return rv;
}

/* Makes a small answer. ERR_LIMIT: it is too large, or exceeds the budget of this turn. */
static int answer_at_once(struct grpc_call *call, struct kvs_answer *answer)
{
    struct server *server = rpc_server(call);
    struct mvcc_budget *left = &state_of(server)->budget;
    const struct mvcc_budget given = {least(left->keys, small_keys(server)),
                                      least(left->bytes, SMALL_BYTES)};
    struct mvcc_budget budget = given;
    int rv = 0;
    size_t done = 0;
    while (done < answer->count && rv == 0) {
        rv = read_list(server, &answer->lists[done++], &budget);
    }
    left->keys -= given.keys - budget.keys;
    left->bytes -= given.bytes - budget.bytes;
    if (rv == 0) {
        send_whole(call, answer);
    }
    for (size_t i = 0; i < done; i++) {
        mvcc_kvs_fini(&answer->lists[i].kvs, server->env->mem);
    }
    return rv;
}

/* Large answers -------------------------------------------------------------------------------- */

static struct range *range_of(struct pending *pending)
{
    return container_of(pending, struct range, pending);
}

static void end_range(struct pending *pending, int err)
{
    struct range *range = range_of(pending);
    struct server *server = pending->server;
    struct ranges *ranges = state_of(server);
    if (err == ERR_CANCELED) {
        PROBE("server.range_client_gone");
    }
    server_hurry(server); /* a compaction or another answer may have waited for this one */
    list_remove(&range->link);
    ranges->active[range->sorts] -= range->active;
    ranges->count -= range->answer->count;
    for (size_t i = 0; i < range->answer->count; i++) {
        mvcc_read_free(range->reads[i]);
    }
    buf_fini(&range->text);
    mem_free(server->env->mem, range->answer);
    mem_free(server->env->mem, range);
}

/* Returns the error to report to the client. If the request has changed keys, that is always a
 * timeout, because other errors would mean that nothing was written. */
static int told(const struct range *range, int err)
{
    return range->answer->wrote ? ERR_ETCD_TIMEOUT : err;
}

/* Sends the length of the answer. Returns false if gRPC allows no answer of that length; the call
 * is then ended. */
static bool announce(struct range *range)
{
    struct kvs_answer *answer = range->answer;
    struct grpc_call *call = range->pending.call;
    answer->write(answer, range->pending.server, &range->text);
    uint64_t bytes = range->text.len;
    for (size_t i = 0; i < answer->count; i++) {
        bytes += answer->lists[i].bytes;
    }
    if (bytes > MESSAGE_MAX) {
        PROBE("server.answer_too_long");
        char text[96];
        size_t len =
            fmt(text, sizeof(text), "grpc: trying to send message larger than max (%llu vs. %d)",
                (unsigned long long)bytes, MESSAGE_MAX);
        pending_take(&range->pending);
        port_call_finish(call, GRPC_RESOURCE_EXHAUSTED, slice_of(text, len));
        return false;
    }
    range->announced = true;
    range->at = 0;
    port_call_announce(call, (size_t)bytes);
    return true;
}

/* Sends the encoded fields up to the offset `until`. */
static void send_text(struct range *range, size_t until)
{
    size_t len = until - range->text_sent;
    if (len > 0) {
        put(port_call_piece(range->pending.call, len), range->text.ptr + range->text_sent, len);
        range->text_sent = until;
    }
}

/* Sends the next key-values of the current list. Returns false after the last one. */
static bool send_keys(struct range *range)
{
    struct ranges *ranges = state_of(range->pending.server);
    size_t keys = range->pending.server->config.turn_keys_max;
    const struct kvs_list *list = &range->answer->lists[range->at];
    struct mvcc_read *read = range->reads[range->at];
    if (mvcc_read_step(read, keys)) {
        return true; /* the read has started again, and has not found all keys yet */
    }
    send_text(range, list->at);
    ranges->kvs.count = 0;
    bool more =
        mvcc_read_next(read, keys, PIECE_BYTES, range->pending.server->env->mem, &ranges->kvs);
    size_t bytes = measure_all(&ranges->kvs);
    if (bytes > 0) {
        put_all(port_call_piece(range->pending.call, bytes), list->field, &ranges->kvs);
    }
    return more;
}

static void send_piece(struct range *range)
{
    struct ranges *ranges = state_of(range->pending.server);
    struct grpc_call *call = range->pending.call;
    if (range->at < range->answer->count && !send_keys(range)) {
        mvcc_read_free(range->reads[range->at]);
        range->reads[range->at++] = NULL;
    }
    if (range->at < range->answer->count) {
        /* If the filters of the request dropped all keys of this piece, there is nothing for the
         * client to take. */
        bool sent = grpc_call_pending(call) > 0;
        list_push_back(sent ? &ranges->sent : &ranges->ready, &range->link);
        return;
    }
    send_text(range, range->text.len);
    port_call_ok(pending_take(&range->pending));
}

/* Takes the next step of finding the keys. Returns true while some list is unfinished. */
static bool find_keys(struct range *range)
{
    struct kvs_answer *answer = range->answer;
    struct kvs_list *list = &answer->lists[range->at];
    struct mvcc_read *read = range->reads[range->at];
    if (mvcc_read_step(read, range->pending.server->config.turn_keys_max)) {
        return true;
    }
    const struct mvcc_read_result *result = mvcc_read_result(read);
    list->more = result->more;
    list->count = result->count;
    list->revision = result->revision;
    list->bytes = result->bytes;
    if (answer->count > 1 && mvcc_read_sorts(read)) {
        mvcc_read_rewind(read);
    }
    return ++range->at < answer->count;
}

static void go_on(struct range *range)
{
    range->moved = true;
    list_remove(&range->link);
    if (range->announced) {
        send_piece(range);
    } else if (find_keys(range)) {
        list_push_back(&state_of(range->pending.server)->ready, &range->link);
    } else if (announce(range)) {
        send_piece(range);
    }
}

static void admit(struct ranges *ranges)
{
    static const size_t max[] = {ACTIVE_MAX, SORTED_MAX};
    for (size_t kind = 0; kind < 2; kind++) {
        while (ranges->active[kind] < max[kind] && !list_empty(&ranges->waiting[kind])) {
            struct range *range = container_of(ranges->waiting[kind].next, struct range, link);
            list_remove(&range->link);
            list_push_back(&ranges->ready, &range->link);
            range->active = true;
            ranges->active[kind]++;
        }
    }
}

static void on_step(struct env_timer *timer)
{
    const struct server *server = timer->data;
    if (!list_empty(&state_of(server)->ready)) {
        go_on(container_of(state_of(server)->ready.next, struct range, link));
    }
}

static void hurry(struct server *server)
{
    struct ranges *ranges = state_of(server);
    if (!list_empty(&ranges->ready) && !env_timer_is_set(&ranges->timer)) {
        env_timer_set(server->env, &ranges->timer, env_now_ns(server->env));
    }
}

/* Renews the budget of small answers, and schedules the next step of large ones. */
static void turn(struct server *server)
{
    begin_turn(server);
    admit(state_of(server));
    hurry(server);
}

static bool is_in_the_way(const struct range *range)
{
    for (size_t i = 0; i < range->answer->count; i++) {
        if (range->reads[i] != NULL && mvcc_read_in_the_way(range->reads[i])) {
            return true;
        }
    }
    return false;
}

static int expired(struct pending *pending)
{
    struct range *range = range_of(pending);
    if (is_in_the_way(range)) {
        PROBE("server.range_given_up_for_compaction");
        return told(range, ERR_ETCD_COMPACTED);
    }
    if (range->active && !range->moved) {
        PROBE("server.range_stalled");
        return told(range, ERR_TIMEOUT);
    }
    range->moved = false;
    pending_set_deadline(pending, env_now_ns(pending->server->env) + PATIENCE_NS);
    return 0;
}

static void drained(struct pending *pending)
{
    struct range *range = range_of(pending);
    if (range->announced) {
        list_remove(&range->link);
        list_push_back(&state_of(pending->server)->ready, &range->link);
        hurry(pending->server);
    }
}

static const struct pending_hooks range_hooks = {
    .end = end_range, .expired = expired, .drained = drained};

/* Begins the reads of all lists, at the present state of the store. */
static int begin_reads(struct range *range)
{
    const struct kvs_answer *answer = range->answer;
    int rv = 0;
    for (size_t i = 0; i < answer->count && rv == 0; i++) {
        rv = mvcc_read_new(range->pending.server->mvcc, &answer->lists[i].request, kvs_measure,
                           &range->reads[i]);
        range->sorts = range->sorts || (rv == 0 && mvcc_read_sorts(range->reads[i]));
    }
    return rv;
}

static struct kvs_answer *copy_answer(const struct kvs_answer *answer, struct mem *mem)
{
    uint8_t *copy = mem_alloc(mem, answer->size);
    size_t lists = (size_t)((const uint8_t *)answer->lists - (const uint8_t *)answer);
    memcpy(copy, answer, answer->size);
    struct kvs_answer *copied = (struct kvs_answer *)(void *)copy;
    copied->lists = (struct kvs_list *)(void *)(copy + lists);
    return copied;
}

static void answer_in_pieces(struct grpc_call *call, const struct kvs_answer *answer)
{
    struct server *server = rpc_server(call);
    struct ranges *ranges = state_of(server);
    struct mem *mem = server->env->mem;
    PROBE("server.range_in_pieces");
    struct range *range =
        mem_zalloc(mem, 1, sizeof(*range) + answer->count * sizeof(struct mvcc_read *));
    range->answer = copy_answer(answer, mem);
    buf_init(&range->text, mem);
    list_init(&range->link);
    bool full = ranges->count + answer->count > RANGES_MAX && ranges->count > 0;
    ranges->count += answer->count;
    pending_begin(&range->pending, &range_hooks, call);
    int rv = full ? ERR_ETCD_TOO_MANY : begin_reads(range);
    if (rv != 0) {
        pending_fail(&range->pending, told(range, rv));
        return;
    }
    pending_set_deadline(&range->pending, env_now_ns(server->env) + PATIENCE_NS);
    list_push_back(&ranges->waiting[range->sorts], &range->link);
}

void range_answer(struct grpc_call *call, struct kvs_answer *answer)
{
    int rv = answer_at_once(call, answer);
    if (rv == ERR_LIMIT) {
        answer_in_pieces(call, answer);
    } else if (rv != 0) {
        port_call_err(call, rv);
    }
}

static void init(struct server *server)
{
    struct ranges *ranges = state_of(server);
    list_init(&ranges->waiting[0]);
    list_init(&ranges->waiting[1]);
    list_init(&ranges->ready);
    list_init(&ranges->sent);
    buf_init(&ranges->text, server->env->mem);
    ranges->timer.fire = on_step;
    ranges->timer.data = server;
    begin_turn(server);
}

static void fail_all(struct server *server, int err)
{
    struct ranges *ranges = state_of(server);
    struct list *const lists[] = {&ranges->waiting[0], &ranges->waiting[1], &ranges->ready,
                                  &ranges->sent};
    for (size_t i = 0; i < 4; i++) {
        while (!list_empty(lists[i])) {
            struct range *range = container_of(lists[i]->next, struct range, link);
            pending_fail(&range->pending, told(range, err));
        }
    }
    env_timer_stop(server->env, &ranges->timer);
}

static void replacing(struct server *server)
{
    fail_all(server, ERR_AGAIN);
}

static void stop(struct server *server)
{
    fail_all(server, ERR_ETCD_STOPPED);
}

static void fini(struct server *server)
{
    ASSERT(state_of(server)->count == 0);
    mvcc_kvs_fini(&state_of(server)->kvs, server->env->mem);
    buf_fini(&state_of(server)->text);
}

const struct feature feature_ranges = {.state_bytes = sizeof(struct ranges),
                                       .init = init,
                                       .fini = fini,
                                       .turn = turn,
                                       .replacing = replacing,
                                       .stop = stop};
