#include "requester.h"

#include "base/assert.h"
#include "base/fmt.h"
#include "lease.h"
#include "lock.h"
#include "watch.h"

#define BACK_MAX 64 /* reads of earlier revisions go back by less than this */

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

/* A request in progress. With `fresh` it has its own client. */
struct request {
    struct requester *owner;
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

const char *load_kind_name(enum load_kind kind)
{
    return kinds[kind].name;
}

/* The lines -------------------------------------------------------------------------------------*/

static void say(struct requester *self)
{
    buf_add_u8(&self->line, '\n');
    env_print(self->actor.env, ENV_STDOUT, buf_slice(&self->line));
    buf_clear(&self->line);
}

/* Gives the request the next number, and begins its `call` line. */
static void begin_call_line(struct request *r, const char *kind)
{
    r->n = ++r->owner->calls;
    buf_printf(&r->owner->line, "call %llu %s %s ", (unsigned long long)r->n, kind,
               buf_cstr(&r->key));
}

static void say_done(const struct request *r, struct load_line done)
{
    buf_printf(&r->owner->line, "done %llu %s %lld %lld %lld %lld %llu ", (unsigned long long)r->n,
               load_outcome_name(done.outcome), (long long)done.revision, (long long)done.create,
               (long long)done.mod, (long long)done.version, (unsigned long long)done.member);
    buf_add_slice(&r->owner->line, done.text);
    say(r->owner);
}

/* Ends a request whose `done` line was written. */
static void end_request(struct request *r)
{
    struct requester *self = r->owner;
    self->open--;
    if (self->fresh) {
        client_close(r->client, NULL, NULL);
    }
    buf_fini(&r->key);
    buf_fini(&r->value);
    mem_free(self->actor.env->mem, r);
    self->ended(self);
}

/* Requests that are one call --------------------------------------------------------------------*/

/* Returns the revision that a serializable read asks for; 0: the newest. Every third read of a
 * client with a lasting connection asks for an earlier one, which may be compacted. */
static int64_t revision_of(const struct request *r)
{
    const struct requester *self = r->owner;
    int64_t back = (int64_t)(r->n / 3 % BACK_MAX);
    bool early = r->kind == LOAD_GET_SERIALIZABLE && self->numbered && !self->fresh &&
                 r->n % 3 == 0 && self->newest > back;
    return early ? self->newest - back : 0;
}

static void start_call(struct request *r)
{
    struct requester *self = r->owner;
    struct client *client = r->client;
    int64_t deadline = env_now_ns(self->actor.env) + self->actor.timeout_ns;
    struct slice key = buf_slice(&r->key);
    struct slice end = {NULL, 0};
    if (r->kind == LOAD_LIST || r->kind == LOAD_CLEAR) {
        buf_clear(&self->end);
        load_end_of(key, &self->end);
        end = buf_slice(&self->end);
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
        r->txn = self->seen[r->key_number].kv;
        load_txn_start(client, &r->call, key, &self->seen[r->key_number], buf_slice(&r->value),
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
    range.revision = r->revision = revision_of(r);
    client_start(client, &r->call, &client_range, &range.base, deadline);
}

static struct load_line line_of(const Etcdserverpb__ResponseHeader *header)
{
    return (struct load_line){.outcome = LOAD_OK,
                              .revision = header != NULL ? header->revision : 0,
                              .member = header != NULL ? header->member_id : 0};
}

static void say_txn(const struct request *r, const Etcdserverpb__TxnResponse *txn)
{
    struct load_seen *seen = &r->owner->seen[r->key_number];
    struct load_line done = line_of(txn->header);
    load_txn_answered(txn, &r->txn, buf_slice(&r->value), seen);
    done.mod = seen->kv.mod;
    if (!txn->succeeded) {
        done.create = seen->kv.create;
        done.version = seen->kv.version;
        done.text = buf_slice(&seen->value);
    }
    say_done(r, done);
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

/* Returns the line for a read. The text of a list is in `list`. */
static struct load_line line_of_range(const struct request *r,
                                      const Etcdserverpb__RangeResponse *range, struct buf *list)
{
    struct load_line done = line_of(range->header);
    if (r->kind == LOAD_LIST) {
        add_list(list, range);
        done.version = range->count;
        done.text = buf_slice(list);
    } else if (range->n_kvs > 0) {
        done.create = range->kvs[0]->create_revision;
        done.mod = range->kvs[0]->mod_revision;
        done.version = range->kvs[0]->version;
        done.text = pb_slice(range->kvs[0]->value);
    }
    return done;
}

static void say_ok(const struct request *r, const void *response)
{
    struct requester *self = r->owner;
    struct buf list = {.mem = self->actor.env->mem};
    struct load_line done;
    if (r->call.method == &client_range) {
        done = line_of_range(r, response, &list);
    } else if (r->call.method == &client_put) {
        done = line_of(((const Etcdserverpb__PutResponse *)response)->header);
    } else {
        const Etcdserverpb__DeleteRangeResponse *gone = response;
        ASSERT_IF(r->kind == LOAD_CLEAR, gone->n_prev_kvs == (size_t)gone->deleted);
        done = line_of(gone->header);
        done.version = gone->deleted;
    }
    self->newest = done.revision > self->newest ? done.revision : self->newest;
    if (r->revision != 0) {
        /* The answer shows an earlier state, so it says nothing about the member's present one. */
        done.revision = r->revision;
        done.member = 0;
    }
    say_done(r, done);
    buf_fini(&list);
}

static void on_retry(struct env_timer *timer)
{
    start_call(timer->data);
}

static void call_done(struct client_call *call)
{
    struct request *r = call->data;
    struct requester *self = r->owner;
    struct env *env = self->actor.env;
    const void *response = call->status == GRPC_OK ? call->response : NULL;
    enum load_outcome outcome =
        response != NULL ? LOAD_OK : load_outcome_of(buf_slice(&call->text));
    if (outcome == LOAD_UNKNOWN && r->retries < self->retries) {
        r->retries++;
        r->retry = (struct env_timer){.fire = on_retry, .data = r};
        client_call_fini(call);
        env_timer_set(env, &r->retry, env_now_ns(env) + self->retry_pause_ns);
        return;
    }
    if (response == NULL) {
        /* After a retry, an earlier attempt may have taken effect. */
        say_done(r, (struct load_line){.outcome = r->retries > 0 ? LOAD_UNKNOWN : outcome,
                                       .text = buf_slice(&call->text)});
    } else if (r->kind == LOAD_TXN) {
        say_txn(r, response);
    } else {
        say_ok(r, response);
    }
    client_call_fini(call);
    end_request(r);
}

/* Requests that are several calls ---------------------------------------------------------------*/

static void watch_done(struct load_watch *watch)
{
    struct request *r = watch->data;
    struct requester *self = r->owner;
    say_done(r, (struct load_line){.revision = watch->through,
                                   .create = watch->from,
                                   .version = (int64_t)watch->count,
                                   .member = watch->member,
                                   .text = buf_slice(&watch->events)});
    buf_fini(&watch->events);
    self->watched = watch->through > self->watched ? watch->through : self->watched;
    end_request(r);
}

static void lock_taken(struct load_lock *lock, struct slice error)
{
    char lease[24];
    fmt(lease, sizeof(lease), "%llx", (unsigned long long)lock->lease);
    struct load_line taken = {
        .revision = lock->revision, .member = lock->member, .text = slice_str(lease)};
    struct load_line missed = {.outcome = load_outcome_of(error), .text = error};
    say_done(lock->data, error.len == 0 ? taken : missed);
}

/* Reports the release of the lock as a request of its own, so that the time at which the release
 * begins is known. */
static void lock_releasing(struct load_lock *lock)
{
    struct request *r = lock->data;
    r->releases = true;
    begin_call_line(r, "unlock");
    buf_printf(&r->owner->line, "%llx", (unsigned long long)lock->lease);
    say(r->owner);
}

static void lock_done(struct load_lock *lock)
{
    struct request *r = lock->data;
    if (r->releases) {
        say_done(r, (struct load_line){.outcome = LOAD_OK});
    }
    end_request(r);
}

static void begin_lock(struct request *r)
{
    /* The prefix keeps the keys of locks apart from the keys that other requests read. */
    struct env *env = r->owner->actor.env;
    struct buf name = {.mem = env->mem};
    buf_printf(&name, "lock-%s", buf_cstr(&r->key));
    r->lock = (struct load_lock){
        .taken = lock_taken, .releasing = lock_releasing, .done = lock_done, .data = r};
    load_lock_begin(&r->lock, env, r->client, buf_slice(&name));
    buf_fini(&name);
}

static void lease_done(struct load_lease *lease)
{
    bool ok = lease->outcome == LOAD_OK;
    say_done(lease->data, (struct load_line){.outcome = lease->outcome,
                                             .revision = lease->revision,
                                             .create = ok ? lease->ttl_ns / MS_NS : 0,
                                             .mod = ok ? lease->lasted_ns / MS_NS : 0,
                                             .version = (int64_t)lease->left,
                                             .member = lease->member,
                                             .text = buf_slice(&lease->text)});
    buf_fini(&lease->text);
    end_request(lease->data);
}

static void activity_done(void *data, struct slice error, struct slice report)
{
    say_done(data, (struct load_line){.outcome = error.len == 0 ? LOAD_OK : load_outcome_of(error),
                                      .text = error.len == 0 ? report : error});
    end_request(data);
}

static void begin_activity(struct request *r, const struct load_wanted *wanted)
{
    struct requester *self = r->owner;
    self->actor.newest = self->newest > self->actor.newest ? self->newest : self->actor.newest;
    r->activity = (struct activity){.actor = &self->actor,
                                    .rng = rng_stream(wanted->key, kinds[r->kind].name, 0),
                                    .value_bytes = wanted->bytes,
                                    .client = r->client,
                                    .done = activity_done,
                                    .data = r};
    activity_begin(&r->activity, kinds[r->kind].first);
}

/* The beginning ---------------------------------------------------------------------------------*/

static void set_key(struct request *r, uint64_t key)
{
    const struct requester *self = r->owner;
    buf_add_str(&r->key, self->actor.prefix);
    if (r->kind >= LOAD_ACTIVITY) {
        buf_printf(&r->key, "/seed/%llu", (unsigned long long)key);
    } else if (r->kind == LOAD_LEASE) {
        buf_printf(&r->key, "-lease/%s-%llu/", self->actor.name,
                   (unsigned long long)self->calls + 1);
    } else if (!load_kind_has_key(r->kind)) {
        buf_add_u8(&r->key, '/');
    } else if (self->numbered) {
        r->key_number = key > 0 && key <= self->actor.keys ? key - 1 : 0;
        buf_printf(&r->key, "/%llu", (unsigned long long)r->key_number + 1);
    }
}

static void set_value(struct request *r, uint64_t bytes)
{
    buf_printf(&r->value, "%s-%llu", r->owner->actor.name, (unsigned long long)r->n);
    if (r->value.len < bytes) {
        size_t dots = (size_t)bytes - r->value.len;
        memset(buf_reserve(&r->value, dots), '.', dots);
        r->value.len += dots;
    }
}

static void say_call(struct request *r, uint64_t bytes)
{
    struct requester *self = r->owner;
    begin_call_line(r, kinds[r->kind].name);
    if (r->kind == LOAD_TXN) {
        struct slice seen = buf_slice(&self->seen[r->key_number].value);
        buf_add_slice(&self->line, seen.len > 0 ? seen : slice_str("-"));
        buf_add_u8(&self->line, ' ');
    }
    if (r->kind == LOAD_PUT || r->kind == LOAD_TXN) {
        set_value(r, bytes);
        buf_add_slice(&self->line, buf_slice(&r->value));
    } else if (r->kind >= LOAD_ACTIVITY) {
        buf_printf(&self->line, "%llu", (unsigned long long)bytes);
    }
    say(self);
}

static struct client *connect_client(const struct requester *self)
{
    struct client *client = NULL;
    int err = client_new(self->actor.env, &self->actor.config, &client);
    ASSERT(err == 0);
    return client;
}

void requester_send(struct requester *self, const struct load_wanted *wanted)
{
    struct env *env = self->actor.env;
    struct request *r = mem_zalloc(env->mem, 1, sizeof(*r));
    r->owner = self;
    r->kind = (enum load_kind)wanted->kind;
    r->call.done = call_done;
    r->call.data = r;
    r->key.mem = r->value.mem = env->mem;
    self->open++;
    set_key(r, wanted->key);
    say_call(r, wanted->bytes);
    r->client = self->fresh ? connect_client(self) : self->lasting;
    if (r->kind >= LOAD_ACTIVITY) {
        begin_activity(r, wanted);
    } else if (r->kind == LOAD_WATCH) {
        r->watch = (struct load_watch){.done = watch_done, .data = r};
        load_watch_begin(&r->watch, env, r->client, buf_slice(&r->key), self->watched + 1);
    } else if (r->kind == LOAD_LOCK) {
        begin_lock(r);
    } else if (r->kind == LOAD_LEASE) {
        r->lease = (struct load_lease){.done = lease_done, .data = r};
        load_lease_begin(&r->lease, env, r->client, buf_slice(&r->key));
    } else {
        start_call(r);
    }
}

void requester_init(struct requester *self)
{
    struct mem *mem = self->actor.env->mem;
    self->line.mem = self->end.mem = mem;
    self->seen = mem_zalloc(mem, self->actor.keys, sizeof(self->seen[0]));
    for (uint64_t i = 0; i < self->actor.keys; i++) {
        buf_init(&self->seen[i].value, mem);
    }
    self->lasting = self->fresh ? NULL : connect_client(self);
}
