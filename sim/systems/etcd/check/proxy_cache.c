/* Checks that the caches of etcd's gRPC proxy do not hide a write that went through the proxy. The
 * model accepts any old state for a serializable read, and does not see a leasing proxy's calls. */
#include "base/text.h"
#include "impl.h"
#include "journal/etcdctl.h"
#include "pb/pb.h"
#include "pb/rpc.pb-c.h"

/* A put, or a deletion of one key, that has made a revision. */
struct write {
    const struct call *call;
    struct slice key;
    const Etcdserverpb__ResponseHeader *header;
};

struct checking {
    struct journal *journal;
    const struct call_log *log;
    struct mem *mem; /* freed as a whole */
    ARRAY(struct write) writes;
};

static void note_write(struct checking *c, const struct call *call)
{
    struct write w = {.call = call};
    if (call->method == METHOD_PUT) {
        const Etcdserverpb__PutRequest *request = call_request(call, c->mem);
        const Etcdserverpb__PutResponse *response = call_response(call, c->mem);
        if (request != NULL && response != NULL) {
            w = (struct write){call, pb_slice(request->key), response->header};
        }
    } else if (call->method == METHOD_DELETE_RANGE) {
        const Etcdserverpb__DeleteRangeRequest *request = call_request(call, c->mem);
        const Etcdserverpb__DeleteRangeResponse *response = call_response(call, c->mem);
        if (request != NULL && response != NULL && request->range_end.len == 0 &&
            response->deleted > 0) {
            w = (struct write){call, pb_slice(request->key), response->header};
        }
    }
    if (w.header != NULL) {
        *ARRAY_PUSH(c->mem, c->writes) = w;
    }
}

static bool is_open_ended(const Etcdserverpb__RangeRequest *range)
{
    return slice_eq(pb_slice(range->range_end), slice_of("", 1));
}

static bool covers(const Etcdserverpb__RangeRequest *range, struct slice key)
{
    if (range->range_end.len == 0) {
        return slice_eq(key, pb_slice(range->key));
    }
    return slice_cmp(key, pb_slice(range->key)) >= 0 &&
           (is_open_ended(range) || slice_cmp(key, pb_slice(range->range_end)) < 0);
}

static bool same_proxy(const struct call *one, const struct call *other)
{
    return one->route->endpoint != NULL &&
           strcmp(one->route->endpoint, other->route->endpoint) == 0;
}

/* The proxy invalidates a key before it passes the write on. So a read of the key or a transaction
 * that overlaps the write can put the old state back into the cache. */
static bool may_have_refilled(struct checking *c, const struct write *w, int64_t revision)
{
    ARRAY_EACH (call, c->log->calls) {
        bool overlaps = call->sent_order < w->call->end_order &&
                        (call->end != CALL_END_OK || call->end_order > w->call->sent_order);
        if (!overlaps || (call->method != METHOD_RANGE && call->method != METHOD_TXN) ||
            !same_proxy(call, w->call)) {
            continue;
        }
        const Etcdserverpb__RangeRequest *range =
            call->method == METHOD_RANGE ? call_request(call, c->mem) : NULL;
        /* Every response begins with its header. */
        const Etcdserverpb__CompactionResponse *response = call_response(call, c->mem);
        bool may_have_it = response == NULL ? call->end != CALL_END_ERROR
                                            : response->header == NULL ||
                                                  response->header->revision <= revision + 1;
        if (may_have_it && (range == NULL || covers(range, w->key))) {
            return true;
        }
    }
    return false;
}

/* True if the member that has served the read cannot have been behind the write at that time. */
static bool had_write(struct checking *c, const struct write *w, const struct call *read,
                      const Etcdserverpb__ResponseHeader *header)
{
    ARRAY_EACH (boot, c->journal->boots) {
        int64_t boot_ns = boot->time_ns + c->journal->zero_ns;
        if (boot->member == header->member_id && boot_ns >= w->call->sent_ns &&
            boot_ns <= read->end_ns) {
            return false;
        }
    }
    return header->member_id == w->header->member_id;
}

static void report(struct checking *c, const struct call *read, const struct write *w,
                   const char *place, int64_t revision)
{
    struct journal *journal = c->journal;
    if (journal_has_failure(journal, rule_at(RULE_PROXY_CACHE), place)) {
        return;
    }
    const char *text =
        text_printf(journal->mem,
                    "%s: the read from %ss has got the state of revision %lld\nthe proxy had "
                    "acknowledged the write of revision %lld to %s at %ss",
                    read->route->client->name, failure_time(journal, read->sent_ns),
                    (long long)revision, (long long)w->header->revision,
                    w->call->route->client->name, failure_time(journal, w->call->end_ns));
    rule_broken(journal, RULE_PROXY_CACHE,
                (struct breach){.details = text,
                                .place = place,
                                .call = c->log == &journal->calls ? read : NULL});
}

static void check_serializable(struct checking *c, const struct call *read,
                               const Etcdserverpb__RangeRequest *range,
                               const Etcdserverpb__ResponseHeader *header)
{
    for (size_t i = c->writes.count; i-- > 0;) {
        const struct write *w = &c->writes.items[i];
        if (w->call->end_order > read->sent_order || !same_proxy(w->call, read) ||
            !covers(range, w->key)) {
            continue;
        }
        if (header->revision >= w->header->revision) {
            rule_held(c->journal, RULE_PROXY_CACHE);
        } else if (had_write(c, w, read, header) && !may_have_refilled(c, w, header->revision)) {
            report(c, read, w, is_open_ended(range) ? "open-ended" : "serializable",
                   header->revision);
        } else {
            rule_exempted(c->journal, RULE_PROXY_CACHE, EXEMPTION_STALE_SOURCE);
        }
        return;
    }
}

/* The headers of a leasing proxy are old, so this compares the keys. */
static void check_linearizable(struct checking *c, const struct call *read,
                               const Etcdserverpb__RangeResponse *response)
{
    for (size_t i = 0; i < response->n_kvs; i++) {
        const Mvccpb__KeyValue *kv = response->kvs[i];
        ARRAY_EACH (w, c->writes) {
            if (w->call->end_order > read->sent_order || !slice_eq(w->key, pb_slice(kv->key))) {
                continue;
            }
            if (kv->mod_revision < w->header->revision) {
                report(c, read, w, "linearizable", kv->mod_revision);
            } else {
                rule_held(c->journal, RULE_PROXY_CACHE);
            }
        }
    }
}

static void check_log(struct journal *journal, const struct call_log *log)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct checking c = {.journal = journal, .log = log, .mem = mem_pool_mem(pool)};
    ARRAY_EACH (call, log->calls) {
        if (!call->route->proxied) {
            continue;
        }
        note_write(&c, call);
        const Etcdserverpb__RangeResponse *response =
            call->method == METHOD_RANGE ? call_response(call, c.mem) : NULL;
        const Etcdserverpb__RangeRequest *range =
            response != NULL ? call_request(call, c.mem) : NULL;
        if (range == NULL || range->revision > 0 || response->header == NULL) {
            continue;
        }
        if (range->serializable) {
            check_serializable(&c, call, range, response->header);
        } else if (log != &journal->calls) {
            check_linearizable(&c, call, response);
        }
    }
    mem_pool_free(pool);
}

void check_proxy_cache(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    if (journal->calls.proxies.count == 0 || !rule_applies(journal, RULE_PROXY_CACHE)) {
        return;
    }
    check_log(journal, &journal->calls);
    ARRAY_EACH (command, journal->etcdctl_commands) {
        const struct call_client *client = (*command)->client;
        if (client->log != &journal->calls && client->number == 0) {
            check_log(journal, client->log);
        }
    }
}
