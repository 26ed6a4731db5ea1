#include "journal/backups.h"

#include "base/each.h"
#include "base/hash.h"
#include "journal/runbook.h"
#include "pb/rpc.pb-c.h"

uint64_t put_key_hash(struct slice key)
{
    return hash64(key.ptr, key.len, 0);
}

uint64_t put_hash(struct slice key, struct slice value)
{
    return hash64(value.ptr, value.len, put_key_hash(key));
}

bool content_has(const struct database_content *content, uint64_t hash, revision_t revision)
{
    const struct stored_put *puts = content->puts.items;
    size_t low = 0;
    for (size_t high = content->puts.count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (puts[middle].hash < hash) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    for (; low < content->puts.count && puts[low].hash == hash; low++) {
        if (revision == 0 || puts[low].revision == revision) {
            return true;
        }
    }
    return false;
}

/* Returns zeros unless the call is an acknowledged put. */
static struct stored_put acknowledged_put(const struct journal *journal, const struct call *call)
{
    struct stored_put put = {0};
    if (call->method != METHOD_PUT || call->end != CALL_END_OK) {
        return put;
    }
    Etcdserverpb__PutRequest *request = call_request(call, journal->mem);
    Etcdserverpb__PutResponse *response = call_response(call, journal->mem);
    if (request != NULL && response != NULL && response->header != NULL) {
        put.hash = put_hash(pb_slice(request->key), pb_slice(request->value));
        put.revision = response->header->revision;
    }
    pb_free(journal->mem, (ProtobufCMessage *)request);
    pb_free(journal->mem, (ProtobufCMessage *)response);
    return put;
}

size_t content_epoch(const struct journal *journal, const struct database_content *content)
{
    const struct snapshot_taken *snapshot = snapshot_with(journal, content);
    if (snapshot != NULL) {
        return snapshot->content->epoch;
    }
    bool is_foreign = content->key_count > 0 &&
                      content->revision > journal->epochs.items[journal->epoch].revision;
    for (size_t i = journal->calls.calls.count; i-- > 0;) {
        const struct call *call = &journal->calls.calls.items[i];
        const struct stored_put put = acknowledged_put(journal, call);
        if (!call_is_own(call) || put.revision == 0 || put.revision > content->revision) {
            continue;
        }
        if (content_has(content, put.hash, put.revision)) {
            return epoch_of_machine(journal, journal_find_endpoint(journal, call->route->endpoint),
                                    call->sent_ns);
        }
        is_foreign = true;
    }
    return is_foreign ? SIZE_MAX : journal->epoch;
}

const struct snapshot_taken *snapshot_with(const struct journal *journal,
                                           const struct database_content *content)
{
    ARRAY_EACH (snapshot, journal->runbook->backups->snapshots) {
        if (snapshot->content->hash == content->hash) {
            return snapshot;
        }
    }
    return NULL;
}

bool epoch_is_beside(const struct journal *journal, size_t epoch, size_t other)
{
    const struct epoch *e = &journal->epochs.items[epoch];
    const struct epoch *o = &journal->epochs.items[other];
    return e->backup != NULL && o->served && ((e->published | bit(e->member)) & o->published) == 0;
}

bool epoch_is_trial(const struct journal *journal, size_t epoch)
{
    for (size_t i = journal->epoch; epoch_is_beside(journal, epoch, i);
         i = journal->epochs.items[i].parent) {
        if (i == 0) {
            return true;
        }
    }
    return false;
}
