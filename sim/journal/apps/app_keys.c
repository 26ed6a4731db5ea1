/* The tables of an instance's leases, leased keys, reads and locks. */
#include "app_key_calls.h"
#include "base/hash.h"
#include "base/macros.h"
#include "base/text.h"
#include "journal/journal.h"

struct app_keys *app_keys_new(struct mem *mem)
{
    struct app_keys *keys = mem_zalloc(mem, 1, sizeof(*keys));
    keys->mem = keys->scratch.mem = mem;
    map_init(&keys->rivals, mem);
    map_init(&keys->leases_by_id, mem);
    map_init(&keys->leased_by_key, mem);
    map_init(&keys->sent_puts, mem);
    map_init(&keys->watches_by_request, mem);
    map_init(&keys->ranges_by_span, mem);
    map_init(&keys->reads_by_span, mem);
    map_init(&keys->contests_by_span, mem);
    return keys;
}

static struct slice copy_key(struct app_keys *keys, struct slice key)
{
    return slice_of(key.len > 0 ? text_copy_slice(keys->mem, key) : "", key.len);
}

struct key_span app_keys_copy_span(struct app_keys *keys, struct key_span span)
{
    return (struct key_span){copy_key(keys, span.begin), copy_key(keys, span.end)};
}

void app_keys_end_process(struct app_decoder *d)
{
    struct app_keys *keys = d->view->requests.keys;
    if (keys != NULL) {
        *PUSH(keys, keys->process_ends) = journal_now(d->journal);
    }
}

/* Leases ----------------------------------------------------------------------------------------*/

struct used_lease *app_keys_use_lease(struct app_keys *keys, int64_t id)
{
    struct used_lease *lease = map_get(&keys->leases_by_id, (uint64_t)id);
    if (lease == NULL) {
        lease = mem_zalloc(keys->mem, 1, sizeof(*lease));
        lease->id = id;
        map_put(&keys->leases_by_id, (uint64_t)id, lease);
    }
    lease->process = keys->process_ends.count;
    return lease;
}

const struct used_lease *app_keys_lease(const struct app_keys *keys, int64_t id)
{
    const struct used_lease *lease = map_get(&keys->leases_by_id, (uint64_t)id);
    return lease != NULL && lease->process == keys->process_ends.count ? lease : NULL;
}

void app_keys_note_ttl(struct app_decoder *d, int64_t id, int64_t ttl_s, bool is_renewal)
{
    struct app_keys *keys = d->view->requests.keys;
    if (keys == NULL) {
        return;
    }
    if (!is_renewal) { /* a program may choose the ID of an expired lease again */
        (void)map_remove(&keys->leases_by_id, (uint64_t)id);
    }
    struct used_lease *lease = app_keys_use_lease(keys, id);
    if (ttl_s > 0) {
        lease->ttl_ns = MIN(ttl_s, INT32_MAX) * SEC_NS;
        lease->refreshed_ns = journal_now(d->journal);
        lease->renewals += is_renewal;
    } else if (lease->ended_ns == 0) {
        lease->ended_ns = journal_now(d->journal);
    }
}

/* Leased keys -----------------------------------------------------------------------------------*/

void app_keys_send_put(struct app_keys *keys, struct slice key, int64_t lease)
{
    if (lease != 0) {
        map_put(&keys->sent_puts, hash64(key.ptr, key.len, (uint64_t)lease),
                app_keys_use_lease(keys, lease));
    }
}

bool app_keys_has_put(const struct app_keys *keys, struct slice key, int64_t lease)
{
    return map_get(&keys->sent_puts, hash64(key.ptr, key.len, (uint64_t)lease)) != NULL;
}

/* Returns NULL unless the instance's last write of the key had a lease. */
static struct leased_key *find_leased(const struct app_keys *keys, struct slice key)
{
    struct leased_key *leased = map_get(&keys->leased_by_key, hash64(key.ptr, key.len, 0));
    return leased != NULL && leased->to_ns == INT64_MAX ? leased : NULL;
}

bool app_keys_has_leased(const struct app_keys *keys, struct slice key, int64_t now_ns)
{
    const struct leased_key *leased = find_leased(keys, key);
    return leased != NULL && leased_key_end(keys, leased, now_ns).time_ns == INT64_MAX;
}

void app_keys_put(struct app_keys *keys, struct slice key, int64_t lease, int64_t now_ns)
{
    const struct used_lease *used = lease != 0 ? app_keys_use_lease(keys, lease) : NULL;
    struct leased_key *old = find_leased(keys, key);
    if (old != NULL && old->lease == used) {
        return;
    }
    if (old != NULL) {
        old->to_ns = now_ns;
        old->why = used != NULL ? "it put the key with another lease"
                                : "it overwrote the key without a lease";
    }
    if (used != NULL) {
        struct leased_key *leased = mem_alloc(keys->mem, sizeof(*leased));
        *leased = (struct leased_key){.key = old != NULL ? old->key : copy_key(keys, key),
                                      .lease = used,
                                      .from_ns = now_ns,
                                      .to_ns = INT64_MAX,
                                      .is_repeated = old != NULL};
        *PUSH(keys, keys->leased) = leased;
        /* The copy of the key is followed by a zero. */
        const struct key_span span = {leased->key, slice_of(leased->key.ptr, key.len + 1)};
        span_index_add(&keys->undeleted, span, leased, keys->mem);
        map_put(&keys->leased_by_key, hash64(key.ptr, key.len, 0), leased);
    }
}

static void note_deleted(struct leased_key *leased, int64_t now_ns)
{
    if (leased != NULL && leased->to_ns == INT64_MAX) {
        leased->to_ns = now_ns;
        leased->why = "it deleted the key";
        leased->is_deleted = true;
    }
}

void app_keys_delete(struct app_keys *keys, struct key_span span, int64_t now_ns)
{
    if (key_span_is_single(span)) {
        note_deleted(find_leased(keys, span.begin), now_ns);
        return;
    }
    SPANS_IN (entry, keys->undeleted, span) {
        note_deleted(entry->item, now_ns);
        span_index_remove(&keys->undeleted, entry);
    }
}

struct leased_key_end leased_key_end(const struct app_keys *keys, const struct leased_key *key,
                                     int64_t now_ns)
{
    const struct used_lease *lease = key->lease;
    const int64_t expires_ns = MAX(lease->refreshed_ns + lease->ttl_ns, key->from_ns);
    struct leased_key_end end = {key->to_ns, key->why, key->is_deleted};
    if (lease->ended_ns != 0 && lease->ended_ns < end.time_ns) {
        const char *why =
            lease->is_revoked ? "it revoked the lease" : "a renewal did not find the lease";
        end = (struct leased_key_end){lease->ended_ns, why, lease->is_revoked};
    }
    if (lease->ttl_ns > 0 && expires_ns < MIN(end.time_ns, now_ns)) {
        end =
            (struct leased_key_end){expires_ns, "the lease's TTL ran out without a renewal", false};
    }
    if (lease->process < keys->process_ends.count &&
        keys->process_ends.items[lease->process] < end.time_ns) {
        end = (struct leased_key_end){keys->process_ends.items[lease->process],
                                      "the process that had the lease exited", false};
    }
    return end;
}

/* Reads and locks -------------------------------------------------------------------------------*/

void app_keys_add_receipt(struct app_keys *keys, struct key_receipt receipt,
                          const Etcdserverpb__ResponseHeader *header)
{
    if (keys->records_receipts) {
        receipt.member_id = header->member_id;
        receipt.member_revision = header->revision;
        *PUSH(keys, keys->receipts) = receipt;
    }
}

void app_keys_add_read(struct app_keys *keys, struct key_read read,
                       const Etcdserverpb__ResponseHeader *header)
{
    const uint64_t source = hash64_mix(read.cluster_id, read.process);
    const uint64_t hash = key_span_hash(read.span, hash64_mix(source, read.is_brief));
    struct key_read *known = map_get(&keys->reads_by_span, hash);
    if (known == NULL) {
        known = mem_alloc(keys->mem, sizeof(*known));
        *known = read;
        known->span = app_keys_copy_span(keys, read.span);
        span_index_add(&keys->reads, known->span, known, keys->mem);
        map_put(&keys->reads_by_span, hash, known);
    }
    known->revision = MAX(known->revision, read.revision);
    known->time_ns = read.time_ns;
    app_keys_add_receipt(
        keys,
        (struct key_receipt){.kind = read.is_brief ? RECEIPT_BRIEF_READ : RECEIPT_READ,
                             .span = known->span,
                             .revision = read.revision,
                             .time_ns = read.time_ns},
        header);
}

int64_t app_keys_rival_since(const struct app_keys *keys, struct slice key)
{
    const int64_t *since_ns = map_get(&keys->rivals, hash64(key.ptr, key.len, 0));
    return since_ns != NULL ? *since_ns : INT64_MAX;
}

void app_keys_add_rival(struct app_keys *keys, struct slice key, int64_t now_ns)
{
    if (app_keys_rival_since(keys, key) == INT64_MAX) {
        int64_t *since_ns = mem_alloc(keys->mem, sizeof(*since_ns));
        *since_ns = now_ns;
        map_put(&keys->rivals, hash64(key.ptr, key.len, 0), since_ns);
    }
}

void app_keys_add_contest(struct app_keys *keys, struct key_span span, bool is_won, int64_t now_ns)
{
    const uint64_t hash = key_span_hash(span, 0);
    struct lock_contest *contest = map_get(&keys->contests_by_span, hash);
    if (contest == NULL) {
        contest = mem_alloc(keys->mem, sizeof(*contest));
        *contest = (struct lock_contest){app_keys_copy_span(keys, span), INT64_MAX, 0};
        span_index_add(&keys->contests, contest->span, contest, keys->mem);
        map_put(&keys->contests_by_span, hash, contest);
    }
    if (is_won) {
        contest->won_ns = now_ns;
    } else {
        contest->lost_ns = MIN(contest->lost_ns, now_ns);
    }
}
