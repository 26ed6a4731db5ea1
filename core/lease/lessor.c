#include "lease/lessor.h"

#include "base/assert.h"
#include "base/duration.h"
#include "base/hash.h"

void lessor_init(struct lessor *lessor, struct mem *mem)
{
    *lessor = (struct lessor){.mem = mem};
    map_init(&lessor->by_id, mem);
    list_init(&lessor->all);
    list_init(&lessor->due);
    heap_init(&lessor->expiries, mem);
}

void lessor_fini(struct lessor *lessor)
{
    while (!list_empty(&lessor->all)) {
        lessor_revoke(lessor, container_of(lessor->all.next, struct lease, link)->id);
    }
    map_fini(&lessor->by_id);
    heap_fini(&lessor->expiries);
}

static uint64_t hash_of(const struct lease *lease)
{
    uint64_t h = hash64_mix((uint64_t)lease->id, (uint64_t)lease->ttl);
    return hash64_mix(h, (uint64_t)lease->left);
}

/* Returns the time that is `seconds` after `from_ns`, or INT64_MAX if it is out of range. */
static int64_t later(int64_t from_ns, int64_t seconds)
{
    return seconds > (INT64_MAX - from_ns) / SEC_NS ? INT64_MAX : from_ns + seconds * SEC_NS;
}

void lessor_move(struct lessor *to, struct lessor *from)
{
    int64_t interval_ns = to->interval_ns;
    ASSERT(!from->leads);
    lessor_fini(to);
    *to = *from;
    to->interval_ns = interval_ns;
    list_init(&to->all);
    list_init(&to->due);
    list_splice_back(&to->all, &from->all);
    lessor_init(from, to->mem);
}

/* Sets the time at which the lease expires, if this member is the leader; otherwise the lease does
 * not expire. */
static void expire_at(struct lessor *lessor, struct lease *lease, int64_t at_ns)
{
    heap_remove(&lessor->expiries, &lease->expiry);
    lease->expiry_ns = lessor->leads ? at_ns : INT64_MAX;
    if (lessor->leads) {
        heap_push(&lessor->expiries, &lease->expiry, at_ns);
    }
}

/* Sets the time of the lease's next checkpoint, if the lease lives longer than the interval. All
 * leases have the same interval, so the list lessor->due stays in the order of the times. */
static void plan_checkpoint(struct lessor *lessor, struct lease *lease, int64_t now_ns)
{
    list_remove(&lease->due);
    if (lessor->leads && lessor->interval_ns > 0 &&
        lease->expiry_ns - now_ns > lessor->interval_ns) {
        lease->due_ns = now_ns + lessor->interval_ns;
        list_push_back(&lessor->due, &lease->due);
    }
}

static struct lease *add(struct lessor *lessor, int64_t id, int64_t ttl, int64_t left)
{
    struct lease *lease = mem_zalloc(lessor->mem, 1, sizeof(*lease));
    ASSERT(lessor_find(lessor, id) == NULL);
    ASSERT(ttl > 0 && ttl <= LEASE_TTL_MAX);
    lease->id = id;
    lease->ttl = ttl;
    lease->left = left;
    lease->expiry_ns = INT64_MAX;
    list_init(&lease->due);
    list_push_back(&lessor->all, &lease->link);
    (void)map_put(&lessor->by_id, (uint64_t)id, lease);
    lessor->count++;
    lessor->hash += hash_of(lease);
    return lease;
}

void lessor_grant(struct lessor *lessor, int64_t id, int64_t ttl, int64_t now_ns)
{
    struct lease *lease = add(lessor, id, ttl, 0);
    expire_at(lessor, lease, later(now_ns, ttl));
    plan_checkpoint(lessor, lease, now_ns);
}

struct lease *lessor_find(const struct lessor *lessor, int64_t id)
{
    return map_get(&lessor->by_id, (uint64_t)id);
}

void lessor_revoke(struct lessor *lessor, int64_t id)
{
    struct lease *lease = map_remove(&lessor->by_id, (uint64_t)id);
    ASSERT(lease != NULL);
    heap_remove(&lessor->expiries, &lease->expiry);
    list_remove(&lease->link);
    list_remove(&lease->due);
    lessor->count--;
    lessor->hash -= hash_of(lease);
    mem_free(lessor->mem, lease);
}

void lessor_lead(struct lessor *lessor, int64_t now_ns, int64_t extra_ns)
{
    lessor->leads = true;
    list_each (it, &lessor->all) {
        struct lease *lease = container_of(it, struct lease, link);
        int64_t left = lease->left > 0 ? lease->left : lease->ttl;
        expire_at(lessor, lease, later(now_ns + extra_ns, left));
        lease->under_way = false;
        lease->reset_ns = 0;
        plan_checkpoint(lessor, lease, now_ns);
    }
}

void lessor_follow(struct lessor *lessor)
{
    lessor->leads = false;
    list_each (it, &lessor->all) {
        struct lease *lease = container_of(it, struct lease, link);
        expire_at(lessor, lease, INT64_MAX);
        list_remove(&lease->due);
    }
}

void lessor_renew(struct lessor *lessor, struct lease *lease, int64_t now_ns)
{
    ASSERT(lessor->leads && !lease_is_expired(lease, now_ns) && !lease_needs_reset(lease));
    expire_at(lessor, lease, later(now_ns, lease->ttl));
    plan_checkpoint(lessor, lease, now_ns);
}

void lessor_prolong(struct lessor *lessor, struct lease *lease, int64_t now_ns)
{
    int64_t at_ns = later(now_ns, lease->ttl);
    if (!lease_is_expired(lease, now_ns) && at_ns > lease->expiry_ns) {
        expire_at(lessor, lease, at_ns);
    }
}

int64_t lease_remaining(const struct lease *lease, int64_t now_ns)
{
    return (lease->expiry_ns - now_ns) / SEC_NS;
}

struct lease *lessor_next_expired(struct lessor *lessor, int64_t now_ns, int64_t again_ns)
{
    struct heap_item *first = heap_min(&lessor->expiries);
    if (first == NULL || first->key > now_ns) {
        return NULL;
    }
    heap_remove(&lessor->expiries, first);
    heap_push(&lessor->expiries, first, again_ns);
    return container_of(first, struct lease, expiry);
}

int64_t lessor_due_ns(const struct lessor *lessor)
{
    return list_empty(&lessor->due) ? INT64_MAX
                                    : container_of(lessor->due.next, struct lease, due)->due_ns;
}

struct lease *lessor_next_due(struct lessor *lessor, int64_t now_ns, int64_t *left)
{
    while (lessor_due_ns(lessor) <= now_ns) {
        struct lease *lease = container_of(lessor->due.next, struct lease, due);
        plan_checkpoint(lessor, lease, now_ns);
        if (!lease_is_expired(lease, now_ns)) {
            int64_t rest_ns = lease->expiry_ns - now_ns;
            int64_t seconds = rest_ns / SEC_NS + (rest_ns % SEC_NS > 0);
            /* More than the time to live can be left, because a new leader gives each lease an
             * election timeout in addition. */
            *left = seconds < lease->ttl ? seconds : lease->ttl;
            lease->under_way = true;
            return lease;
        }
    }
    return NULL;
}

int lessor_checkpoint(struct lessor *lessor, struct lease *lease, int64_t left)
{
    if (left < 0 || left > lease->ttl) {
        return ERR_PROTO;
    }
    lessor->hash -= hash_of(lease);
    lease->left = left;
    lessor->hash += hash_of(lease);
    lease->under_way = false;
    lease->reset_ns = 0;
    return 0;
}

void lessor_encode(const struct lessor *lessor, struct buf *out)
{
    list_each (it, &lessor->all) {
        const struct lease *lease = container_of(it, struct lease, link);
        buf_add_u64(out, (uint64_t)lease->id);
        buf_add_u64(out, (uint64_t)lease->ttl);
        buf_add_u64(out, (uint64_t)lease->left);
    }
}

int lessor_decode(struct lessor *lessor, struct slice bytes)
{
    struct reader r = reader_of(bytes);
    ASSERT(lessor->count == 0);
    if (bytes.len % LEASE_BYTES != 0) {
        return ERR_PROTO;
    }
    while (r.len > 0) {
        int64_t id = (int64_t)read_u64(&r);
        int64_t ttl = (int64_t)read_u64(&r);
        int64_t left = (int64_t)read_u64(&r);
        if (id == 0 || lessor_find(lessor, id) != NULL || ttl < 1 || ttl > LEASE_TTL_MAX ||
            left < 0 || left > ttl) {
            return ERR_PROTO;
        }
        (void)add(lessor, id, ttl, left);
    }
    return 0;
}

void lessor_check(const struct lessor *lessor)
{
    size_t count = 0;
    uint64_t hash = 0;
    int64_t due_ns = INT64_MIN;
    list_each (it, &lessor->all) {
        const struct lease *lease = container_of(it, struct lease, link);
        ASSERT(lessor_find(lessor, lease->id) == lease);
        ASSERT(lease->left >= 0 && lease->left <= lease->ttl);
        ASSERT(heap_has(&lease->expiry) == lessor->leads);
        ASSERT_IF(!lessor->leads, lease->expiry_ns == INT64_MAX && list_empty(&lease->due));
        hash += hash_of(lease);
        count++;
    }
    list_each (it, &lessor->due) {
        const struct lease *lease = container_of(it, struct lease, due);
        ASSERT(lessor_find(lessor, lease->id) == lease && lease->due_ns >= due_ns);
        due_ns = lease->due_ns;
    }
    ASSERT(count == lessor->count && count == lessor->by_id.count);
    ASSERT(lessor->expiries.count == (lessor->leads ? count : 0));
    ASSERT(hash == lessor->hash);
}
