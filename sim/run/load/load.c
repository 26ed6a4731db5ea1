#include "load/load.h"

#include "activity.h"
#include "arguments.h"
#include "base/assert.h"
#include "base/duration.h"
#include "base/fmt.h"
#include "client/client.h"
#include "lease.h"
#include "lock.h"
#include "pb/rpc.pb-c.h"
#include "txn.h"
#include "watch.h"
#include "zipf.h"

#define BACK_MAX 64 /* reads of earlier revisions go back by less than this */

enum load_kind {
    LOAD_PUT,
    LOAD_GET,
    LOAD_GET_SERIALIZABLE,
    LOAD_DELETE,
    LOAD_LIST,
    LOAD_CLEAR,
    LOAD_TXN,
    LOAD_WATCH,
    LOAD_LOCK,
    LOAD_LEASE,
    LOAD_ACTIVITY, /* this kind and the further ones have a `first` step */
};

static const struct {
    const char *name;
    activity_step *first;
} kinds[LOAD_KINDS] = {
    {"put", NULL},
    {"get", NULL},
    {"get-serializable", NULL},
    {"delete", NULL},
    {"list", NULL},
    {"clear", NULL},
    {"txn", NULL},
    {"watch", NULL},
    {"lock", NULL},
    {"lease", NULL},
    {"random-range", random_range},
    {"random-put", random_put},
    {"random-delete", random_delete},
    {"random-txn", random_txn},
    {"random-compact", random_compact},
    {"random-watch", random_watch},
    {"random-lease", random_lease},
    {"random-lock", random_lock},
    {"random-election", random_election},
    {"random-users", random_users},
    {"random-auth", random_auth},
    {"random-maintenance", random_maintenance},
    {"random-alarm", random_alarm},
    {"kubernetes", kubernetes_request},
    {"random-bulk", random_bulk},
    {"random-everywhere", random_everywhere},
    {"random-race", random_race},
    {"random-reset", random_reset},
    {"random-login", random_login},
    {"random-resume", random_resume},
    {"random-gateway", random_gateway},
    {"random-grpc", random_grpc},
    {"random-command", random_command},
};

struct load {
    struct env *env;
    uint64_t mix[LOAD_KINDS]; /* relative frequency of each kind of request */
    const char *name;
    const char *key;
    /* cumulative weights of the keys KEY/1, KEY/2, …; NULL: all requests use KEY itself */
    uint64_t *chosen;
    uint64_t keys;
    /* true: the client sends the requests of --requests, instead of drawing them */
    bool recorded;
    struct slice wanted; /* the requests that were not sent yet */
    struct load_wanted next;
    int64_t interval_ns;
    int64_t sending_ns; /* after each such time the client sends nothing for silent_ns */
    int64_t silent_ns;
    int64_t silence_ns; /* when the next silence begins */
    int64_t timeout_ns;
    uint64_t retries;
    int64_t retry_pause_ns;
    uint64_t value_bytes;
    uint64_t value_bytes_max;
    bool paced; /* true: an interval is skipped while a request is waiting for its answer */
    bool fresh; /* true: each request uses a new client */
    uint64_t open;
    struct rng draws;
    uint64_t count;
    uint64_t calls;
    int64_t next_ns;
    struct env_timer timer;
    struct client *lasting; /* the client of all requests; NULL with `fresh` */
    int64_t newest;         /* the newest revision in an answer so far */
    int64_t watched; /* revisions up to this one were watched; the next watch continues there */
    struct buf line;
    struct buf end;         /* `range_end` of the request that is being built */
    struct load_seen *seen; /* what the last transaction of this client has shown of each key */
    struct actor actor;
};

/* A request in progress. With `fresh` it has its own client. */
struct request {
    struct load *load;
    struct client_call call;
    struct client *client;
    uint64_t n;
    enum load_kind kind;
    struct buf key;
    uint64_t key_number; /* index of the key in `seen` */
    int64_t revision;    /* GET_SERIALIZABLE: the revision that is read; 0: the newest */
    struct buf value;    /* the value that a PUT or TXN request puts */
    struct load_kv txn;  /* the key as a TXN request expects it */
    uint64_t retries;    /* so far */
    struct env_timer retry;
    struct load_watch watch;
    struct load_lock lock;
    bool releases; /* true while the lock that the request has taken is being released */
    struct load_lease lease;
    struct activity activity;
};

static void say(struct load *load)
{
    env_print(load->env, ENV_STDOUT, buf_slice(&load->line));
    buf_clear(&load->line);
}

/* Returns the index of the key for a random number below the sum of all weights: the lowest i with
 * load->chosen[i] > at. */
static uint64_t key_at(const struct load *load, uint64_t at)
{
    uint64_t low = 0;
    uint64_t high = load->keys - 1;
    while (low < high) {
        uint64_t middle = (low + high) / 2;
        if (load->chosen[middle] > at) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

static void draw_kind(struct load *load, struct request *r)
{
    uint64_t sum = 0;
    for (int i = 0; i < LOAD_KINDS; i++) {
        sum += load->mix[i];
    }
    uint64_t share = rng_below(&load->draws, sum);
    r->kind = LOAD_PUT;
    while (share >= load->mix[r->kind]) {
        share -= load->mix[r->kind];
        r->kind++;
    }
}

/* Sets the kind and the key of the next request. */
static void draw(struct load *load, struct request *r)
{
    if (load->recorded) {
        r->kind = (enum load_kind)load->next.kind;
    } else {
        draw_kind(load, r);
    }
    r->key_number = 0;
    buf_clear(&r->key);
    buf_add_str(&r->key, load->key);
    if (r->kind >= LOAD_ACTIVITY) {
        uint64_t seed =
            load->recorded ? load->next.key : 1 + rng_below(&load->draws, LOAD_SEED_MAX);
        r->activity = (struct activity){.rng = rng_stream(seed, kinds[r->kind].name, 0)};
        buf_printf(&r->key, "/seed/%llu", (unsigned long long)seed);
    } else if (r->kind == LOAD_LIST || r->kind == LOAD_CLEAR || r->kind == LOAD_WATCH) {
        buf_add_u8(&r->key, '/');
    } else if (r->kind == LOAD_LEASE) {
        buf_printf(&r->key, "-lease/%s-%llu/", load->name, (unsigned long long)r->n);
    } else if (load->chosen != NULL) {
        if (load->recorded) {
            r->key_number =
                load->next.key > 0 && load->next.key <= load->keys ? load->next.key - 1 : 0;
        } else {
            r->key_number = key_at(load, rng_below(&load->draws, load->chosen[load->keys - 1]));
        }
        buf_printf(&r->key, "/%llu", (unsigned long long)r->key_number + 1);
    }
}

static uint64_t draw_value_bytes(struct load *load)
{
    uint64_t bytes = load->recorded ? load->next.bytes : load->value_bytes;
    if (!load->recorded && load->value_bytes_max > load->value_bytes) {
        bytes += rng_below(&load->draws, load->value_bytes_max - load->value_bytes + 1);
    }
    return bytes;
}

static void fill_value(struct load *load, struct request *r)
{
    uint64_t bytes = draw_value_bytes(load);
    buf_clear(&r->value);
    buf_printf(&r->value, "%s-%llu", load->name, (unsigned long long)r->n);
    if (r->value.len < bytes) {
        size_t dots = (size_t)bytes - r->value.len;
        memset(buf_reserve(&r->value, dots), '.', dots);
        r->value.len += dots;
    }
}

/* Returns the revision that a serializable read asks for; 0: the newest. Every third read of a
 * client with a lasting connection asks for an earlier one, which may be compacted. */
static int64_t revision_of(const struct load *load, const struct request *r)
{
    int64_t back = (int64_t)(r->n / 3 % BACK_MAX);
    bool early = r->kind == LOAD_GET_SERIALIZABLE && load->chosen != NULL && !load->fresh &&
                 r->n % 3 == 0 && load->newest > back;
    return early ? load->newest - back : 0;
}

static void watch_done(struct load_watch *watch);
static void begin_lock(struct load *load, struct request *r, struct client *client);
static void lease_done(struct load_lease *lease);
static void begin_activity(struct load *load, struct request *r, struct client *client);

static void start_call(struct load *load, struct request *r, struct client *client)
{
    if (r->kind >= LOAD_ACTIVITY) {
        begin_activity(load, r, client);
        return;
    }
    if (r->kind == LOAD_WATCH) {
        r->watch = (struct load_watch){.done = watch_done, .data = r};
        load_watch_begin(&r->watch, load->env, client, buf_slice(&r->key), load->watched + 1);
        return;
    }
    if (r->kind == LOAD_LOCK) {
        begin_lock(load, r, client);
        return;
    }
    if (r->kind == LOAD_LEASE) {
        r->lease = (struct load_lease){.done = lease_done, .data = r};
        load_lease_begin(&r->lease, load->env, client, buf_slice(&r->key));
        return;
    }
    int64_t deadline = env_now_ns(load->env) + load->timeout_ns;
    struct slice key = buf_slice(&r->key);
    struct slice end = {NULL, 0};
    if (r->kind == LOAD_LIST || r->kind == LOAD_CLEAR) {
        buf_clear(&load->end);
        load_end_of(key, &load->end);
        end = buf_slice(&load->end);
    }
    if (r->kind == LOAD_PUT) {
        Etcdserverpb__PutRequest put;
        etcdserverpb__put_request__init(&put);
        put.key = pb_bytes(key);
        put.value = pb_bytes(buf_slice(&r->value));
        client_start(client, &r->call, &client_put, &put.base, deadline);
        return;
    }
    if (r->kind == LOAD_TXN) {
        r->txn = load->seen[r->key_number].kv;
        load_txn_start(client, &r->call, key, &load->seen[r->key_number], buf_slice(&r->value),
                       r->n, deadline);
        return;
    }
    if (r->kind == LOAD_DELETE || r->kind == LOAD_CLEAR) {
        Etcdserverpb__DeleteRangeRequest gone;
        etcdserverpb__delete_range_request__init(&gone);
        gone.key = pb_bytes(key);
        gone.range_end = pb_bytes(end);
        gone.prev_kv = r->kind == LOAD_CLEAR;
        client_start(client, &r->call, &client_delete_range, &gone.base, deadline);
        return;
    }
    Etcdserverpb__RangeRequest range;
    etcdserverpb__range_request__init(&range);
    range.key = pb_bytes(key);
    range.range_end = pb_bytes(end);
    range.serializable = r->kind == LOAD_GET_SERIALIZABLE;
    range.revision = r->revision = revision_of(load, r);
    client_start(client, &r->call, &client_range, &range.base, deadline);
}

/* as_put, as_range and as_delete return the response to a request as its real type; NULL if it has
 * a different type. */
static const Etcdserverpb__PutResponse *as_put(const ProtobufCMessage *m)
{
    return m->descriptor == &etcdserverpb__put_response__descriptor
               ? (const Etcdserverpb__PutResponse *)(const void *)m
               : NULL;
}

static const Etcdserverpb__RangeResponse *as_range(const ProtobufCMessage *m)
{
    return m->descriptor == &etcdserverpb__range_response__descriptor
               ? (const Etcdserverpb__RangeResponse *)(const void *)m
               : NULL;
}

static const Etcdserverpb__DeleteRangeResponse *as_delete(const ProtobufCMessage *m)
{
    return m->descriptor == &etcdserverpb__delete_range_response__descriptor
               ? (const Etcdserverpb__DeleteRangeResponse *)(const void *)m
               : NULL;
}

static void say_txn(struct load *load, const struct request *r,
                    const Etcdserverpb__TxnResponse *txn)
{
    struct load_seen *seen = &load->seen[r->key_number];
    load_txn_answered(txn, &r->txn, buf_slice(&r->value), seen);
    bool put = txn->succeeded;
    buf_printf(&load->line, "done %llu ok %lld %lld %lld %lld %llu ", (unsigned long long)r->n,
               (long long)txn->header->revision, (long long)(put ? 0 : seen->kv.create),
               (long long)seen->kv.mod, (long long)(put ? 0 : seen->kv.version),
               (unsigned long long)txn->header->member_id);
    buf_add_slice(&load->line, put ? (struct slice){NULL, 0} : buf_slice(&seen->value));
    buf_add_u8(&load->line, '\n');
    say(load);
}

/* Appends for each key in the response of a range request: the key, its create revision, mod
 * revision, version and value. */
static void add_list(struct buf *line, const Etcdserverpb__RangeResponse *range)
{
    for (size_t i = 0; i < range->n_kvs; i++) {
        const Mvccpb__KeyValue *kv = range->kvs[i];
        buf_add_str(line, i > 0 ? " " : "");
        buf_add_slice(line, pb_slice(kv->key));
        buf_printf(line, " %lld %lld %lld ", (long long)kv->create_revision,
                   (long long)kv->mod_revision, (long long)kv->version);
        buf_add_slice(line, pb_slice(kv->value));
    }
}

static void say_ok(struct load *load, const struct request *r, const ProtobufCMessage *response)
{
    const Etcdserverpb__PutResponse *put = as_put(response);
    const Etcdserverpb__RangeResponse *range = as_range(response);
    const Etcdserverpb__ResponseHeader *header = put != NULL ? put->header : NULL;
    const Etcdserverpb__DeleteRangeResponse *gone = as_delete(response);
    header = range != NULL ? range->header : header;
    header = gone != NULL ? gone->header : header;
    int64_t revision = header != NULL ? header->revision : 0;
    uint64_t member = header != NULL ? header->member_id : 0;
    int64_t create = 0;
    int64_t mod = 0;
    int64_t version = 0;
    struct slice value = {NULL, 0};
    bool list = r->kind == LOAD_LIST && range != NULL;
    if (range != NULL && range->n_kvs > 0 && !list) {
        create = range->kvs[0]->create_revision;
        mod = range->kvs[0]->mod_revision;
        version = range->kvs[0]->version;
        value = pb_slice(range->kvs[0]->value);
    }
    load->newest = revision > load->newest ? revision : load->newest;
    if (r->revision != 0) {
        /* The answer shows an earlier state, so it says nothing about the member's present one. */
        revision = r->revision;
        member = 0;
    }
    version = gone != NULL ? gone->deleted : version;
    version = list ? range->count : version;
    ASSERT_IF(r->kind == LOAD_CLEAR && gone != NULL, gone->n_prev_kvs == (size_t)gone->deleted);
    buf_printf(&load->line, "done %llu ok %lld %lld %lld %lld %llu ", (unsigned long long)r->n,
               (long long)revision, (long long)create, (long long)mod, (long long)version,
               (unsigned long long)member);
    if (list) {
        add_list(&load->line, range);
    } else {
        buf_add_slice(&load->line, value);
    }
    buf_add_u8(&load->line, '\n');
    say(load);
}

static void next_closed(struct load *load, struct request *r);

static void request_free(struct request *r)
{
    buf_fini(&r->key);
    buf_fini(&r->value);
    mem_free(r->load->env->mem, r);
}

/* Ends a request whose `done` line was written. */
static void end_request(struct request *r)
{
    struct load *load = r->load;
    load->open--;
    if (r->client != NULL) {
        client_close(r->client, NULL, NULL);
        r->client = NULL;
    }
    if (load->interval_ns == 0 && !load->recorded) {
        next_closed(load, r);
        return;
    }
    request_free(r);
}

static void watch_done(struct load_watch *watch)
{
    struct request *r = watch->data;
    struct load *load = r->load;
    buf_printf(&load->line, "done %llu ok %lld %lld 0 %llu %llu ", (unsigned long long)r->n,
               (long long)watch->through, (long long)watch->from, (unsigned long long)watch->count,
               (unsigned long long)watch->member);
    buf_add_slice(&load->line, buf_slice(&watch->events));
    buf_add_u8(&load->line, '\n');
    say(load);
    buf_fini(&watch->events);
    load->watched = watch->through > load->watched ? watch->through : load->watched;
    end_request(r);
}

static void lock_taken(struct load_lock *lock, bool held)
{
    struct request *r = lock->data;
    struct load *load = r->load;
    if (held) {
        buf_printf(&load->line, "done %llu ok %lld 0 0 0 %llu %llx\n", (unsigned long long)r->n,
                   (long long)lock->revision, (unsigned long long)lock->member,
                   (unsigned long long)lock->lease);
    } else {
        buf_printf(&load->line, "done %llu unknown 0 0 0 0 0 not taken\n",
                   (unsigned long long)r->n);
    }
    say(load);
}

/* Reports the release of the lock as a request of its own, so that the time at which the release
 * begins is known. */
static void lock_releasing(struct load_lock *lock)
{
    struct request *r = lock->data;
    struct load *load = r->load;
    r->n = ++load->calls;
    r->releases = true;
    buf_printf(&load->line, "call %llu unlock %s %llx\n", (unsigned long long)r->n,
               buf_cstr(&r->key), (unsigned long long)lock->lease);
    say(load);
}

static void lock_done(struct load_lock *lock)
{
    struct request *r = lock->data;
    struct load *load = r->load;
    if (r->releases) {
        r->releases = false;
        buf_printf(&load->line, "done %llu ok 0 0 0 0 0 \n", (unsigned long long)r->n);
        say(load);
    }
    end_request(r);
}

static void begin_lock(struct load *load, struct request *r, struct client *client)
{
    /* The prefix keeps the keys of locks apart from the keys that other requests read. */
    struct buf name;
    buf_init(&name, load->env->mem);
    buf_printf(&name, "lock-%s", buf_cstr(&r->key));
    r->lock = (struct load_lock){
        .taken = lock_taken, .releasing = lock_releasing, .done = lock_done, .data = r};
    load_lock_begin(&r->lock, load->env, client, buf_slice(&name));
    buf_fini(&name);
}

static void lease_done(struct load_lease *lease)
{
    struct request *r = lease->data;
    struct load *load = r->load;
    bool ok = lease->outcome == LOAD_OK;
    buf_printf(&load->line, "done %llu %s %lld %lld %lld %llu %llu ", (unsigned long long)r->n,
               load_outcome_name(lease->outcome), (long long)lease->revision,
               (long long)(ok ? lease->ttl_ns / MS_NS : 0),
               (long long)(ok ? lease->lasted_ns / MS_NS : 0), (unsigned long long)lease->left,
               (unsigned long long)lease->member);
    buf_add_slice(&load->line, buf_slice(&lease->text));
    buf_add_u8(&load->line, '\n');
    say(load);
    buf_fini(&lease->text);
    end_request(r);
}

static void activity_done(void *data, struct slice error, struct slice report)
{
    struct request *r = data;
    struct load *load = r->load;
    buf_printf(&load->line, "done %llu %s 0 0 0 0 0 ", (unsigned long long)r->n,
               load_outcome_name(error.len == 0 ? LOAD_OK : load_outcome_of(error)));
    buf_add_slice(&load->line, error.len == 0 ? report : error);
    buf_add_u8(&load->line, '\n');
    say(load);
    end_request(r);
}

static void begin_activity(struct load *load, struct request *r, struct client *client)
{
    load->actor.newest = load->newest > load->actor.newest ? load->newest : load->actor.newest;
    r->activity.actor = &load->actor;
    r->activity.client = client;
    r->activity.done = activity_done;
    r->activity.data = r;
    activity_begin(&r->activity, kinds[r->kind].first);
}

static void on_retry(struct env_timer *timer)
{
    struct request *r = timer->data;
    start_call(r->load, r, r->client != NULL ? r->client : r->load->lasting);
}

static void done(struct client_call *call)
{
    struct request *r = call->data;
    struct load *load = r->load;
    bool ok = call->status == GRPC_OK && call->response != NULL;
    enum load_outcome outcome = ok ? LOAD_OK : load_outcome_of(buf_slice(&call->text));
    if (outcome == LOAD_UNKNOWN && r->retries < load->retries) {
        r->retries++;
        r->retry = (struct env_timer){.fire = on_retry, .data = r};
        client_call_fini(call);
        env_timer_set(load->env, &r->retry, env_now_ns(load->env) + load->retry_pause_ns);
        return;
    }
    if (ok && r->kind == LOAD_TXN) {
        say_txn(load, r, (const Etcdserverpb__TxnResponse *)(const void *)call->response);
    } else if (ok) {
        say_ok(load, r, call->response);
    } else {
        /* After a retry, an earlier attempt may have taken effect. */
        buf_printf(&load->line, "done %llu %s 0 0 0 0 0 ", (unsigned long long)r->n,
                   load_outcome_name(r->retries > 0 ? LOAD_UNKNOWN : outcome));
        buf_add_slice(&load->line, buf_slice(&call->text));
        buf_add_u8(&load->line, '\n');
        say(load);
    }
    client_call_fini(call);
    end_request(r);
}

static void begin(struct load *load, struct request *r)
{
    r->n = ++load->calls;
    load->open++;
    r->revision = 0;
    r->retries = 0;
    draw(load, r);
    buf_printf(&load->line, "call %llu %s %s ", (unsigned long long)r->n, kinds[r->kind].name,
               buf_cstr(&r->key));
    if (r->kind == LOAD_PUT) {
        fill_value(load, r);
        buf_add_slice(&load->line, buf_slice(&r->value));
    } else if (r->kind == LOAD_TXN) {
        struct slice seen = buf_slice(&load->seen[r->key_number].value);
        fill_value(load, r);
        buf_add_slice(&load->line, seen.len > 0 ? seen : slice_str("-"));
        buf_add_u8(&load->line, ' ');
        buf_add_slice(&load->line, buf_slice(&r->value));
    } else if (r->kind >= LOAD_ACTIVITY) {
        r->activity.value_bytes = draw_value_bytes(load);
        buf_printf(&load->line, "%llu", (unsigned long long)r->activity.value_bytes);
    }
    buf_add_u8(&load->line, '\n');
    say(load);
}

static struct client *client_of(struct load *load)
{
    struct client *client = NULL;
    int err = client_new(load->env, &load->actor.config, &client);
    ASSERT(err == 0);
    return client;
}

static struct request *request_new(struct load *load)
{
    struct request *r = mem_zalloc(load->env->mem, 1, sizeof(*r));
    r->load = load;
    r->call.done = done;
    r->call.data = r;
    buf_init(&r->key, load->env->mem);
    buf_init(&r->value, load->env->mem);
    return r;
}

static void next_closed(struct load *load, struct request *r)
{
    if (load->count != 0 && load->calls >= load->count) {
        return;
    }
    memset(&r->call, 0, sizeof(r->call));
    r->call.done = done;
    r->call.data = r;
    begin(load, r);
    r->client = load->fresh ? client_of(load) : NULL;
    start_call(load, r, r->client != NULL ? r->client : load->lasting);
}

/* Waits for the time of the next request of --requests. */
static void next_wanted(struct load *load)
{
    if (load_wanted_take(&load->wanted, &load->next)) {
        env_timer_set(load->env, &load->timer, load->next_ns + load->next.at_ns);
    }
}

/* Sets the timer to next_ns, after moving that beyond the silences before it. */
static void await_next(struct load *load)
{
    while (load->silent_ns > 0 && load->next_ns >= load->silence_ns) {
        load->next_ns += load->silent_ns;
        load->silence_ns += load->silent_ns + load->sending_ns;
    }
    env_timer_set(load->env, &load->timer, load->next_ns);
}

static void on_interval(struct env_timer *timer)
{
    struct load *load = timer->data;
    if (load->recorded || !load->paced || load->open == 0) {
        struct request *r = request_new(load);
        begin(load, r);
        r->client = load->fresh ? client_of(load) : NULL;
        start_call(load, r, r->client != NULL ? r->client : load->lasting);
    }
    if (load->recorded) {
        next_wanted(load);
    } else if (load->count == 0 || load->calls < load->count) {
        load->next_ns += load->interval_ns;
        await_next(load);
    }
}

/* Reads the shares of the kinds from `--mix`, or one kind from `--kind`. */
static int read_mix(struct load *load)
{
    const char *kind = argument(load->env, "kind");
    const char *mix = argument(load->env, "mix");
    uint64_t sum = 0;
    for (size_t i = 0; i < LOAD_KINDS && kind != NULL; i++) {
        load->mix[i] = strcmp(kind, kinds[i].name) == 0;
        sum += load->mix[i];
    }
    for (size_t i = 0; i < LOAD_KINDS && kind == NULL && mix != NULL && *mix != '\0'; i++) {
        size_t len = strcspn(mix, ",");
        if (slice_to_u64(slice_of(mix, len), &load->mix[i]) != 0) {
            return ERR_USAGE;
        }
        sum += load->mix[i];
        mix += len + (mix[len] == ',' ? 1 : 0);
    }
    return sum > 0 ? 0 : ERR_USAGE;
}

static void weigh_keys(struct load *load)
{
    uint64_t sum = 0;
    uint64_t tenths = argument_number(load->env, "zipf-tenths", 0);
    load->keys = argument_number(load->env, "keys", 0);
    if (load->keys == 0) {
        return;
    }
    load->chosen = mem_zalloc(load->env->mem, load->keys, sizeof(load->chosen[0]));
    for (uint64_t i = 0; i < load->keys; i++) {
        sum += zipf_weight(i + 1, (uint32_t)tenths);
        load->chosen[i] = sum;
    }
}

static int read_args(struct load *load)
{
    const struct env *env = load->env;
    const char *calling = argument(env, "calling");
    const char *session = argument(env, "session");
    load->name = argument(env, "name");
    load->key = argument(env, "key");
    load->interval_ns = (int64_t)argument_number(env, "interval-ns", 0);
    load->sending_ns = (int64_t)argument_number(env, "sending-ns", 0);
    load->silent_ns = (int64_t)argument_number(env, "silent-ns", 0);
    load->timeout_ns = (int64_t)argument_number(env, "timeout-ns", 5 * SEC_NS);
    load->retries = argument_number(env, "retries", 0);
    load->retry_pause_ns = (int64_t)argument_number(env, "retry-pause-ns", 0);
    load->value_bytes = argument_number(env, "value-bytes", 0);
    load->count = argument_number(env, "count", 0);
    load->value_bytes_max = argument_number(env, "value-bytes-max", 0);
    load->paced = calling != NULL && strcmp(calling, "paced") == 0;
    load->recorded = argument(env, "requests") != NULL;
    load->wanted = slice_str(load->recorded ? argument(env, "requests") : "");
    load->fresh = session == NULL ? load->interval_ns > 0 : strcmp(session, "fresh") == 0;
    if (load->name == NULL || load->key == NULL ||
        arguments_client(load->env, &load->actor.config) != 0) {
        return ERR_USAGE;
    }
    weigh_keys(load);
    return read_mix(load);
}

static void start(struct env *env)
{
    struct load *load = mem_zalloc(env->mem, 1, sizeof(*load));
    load->env = env;
    buf_init(&load->line, env->mem);
    buf_init(&load->end, env->mem);
    if (read_args(load) != 0) {
        env_print(env, ENV_STDERR, slice_str("load: arguments are missing or wrong\n"));
        env_exit(env, 2, false);
        return;
    }
    load->seen = mem_zalloc(env->mem, load->keys + 1, sizeof(load->seen[0]));
    for (uint64_t i = 0; i <= load->keys; i++) {
        buf_init(&load->seen[i].value, env->mem);
    }
    load->actor = (struct actor){.env = env,
                                 .config = load->actor.config,
                                 .name = load->name,
                                 .prefix = load->key,
                                 .keys = load->keys > 0 ? load->keys : 1,
                                 .timeout_ns = load->timeout_ns};
    load->draws = env_random(env, "load");
    if (!load->fresh) {
        load->lasting = client_of(load);
    }
    load->timer.fire = on_interval;
    load->timer.data = load;
    load->next_ns = env_now_ns(env);
    load->silence_ns = load->next_ns + load->sending_ns;
    if (load->recorded) {
        next_wanted(load);
        return;
    }
    if (load->interval_ns == 0) {
        next_closed(load, request_new(load));
        return;
    }
    if (load->paced || load->chosen != NULL) {
        /* The first request is sent after a random part of the interval. Otherwise clients that
         * start together would always send at the same time. */
        load->next_ns += rng_range(&load->draws, 0, load->interval_ns);
    }
    await_next(load);
}

const struct env_program load_program = {.name = "load", .start = start};
