#include "model/key_space.h"

#include "base/duration.h"
#include "base/hash.h"
#include "base/sort.h"
#include "impl.h"

#define TTL_MAX INT64_C(9000000000)

void model_init(struct model *m)
{
    m->revision = 1;
    m->compacted = -1;
    map_init(&m->leases_by_id, m->mem);
    map_init(&m->attached, m->mem);
}

void *model_message(struct mem *scratch, const ProtobufCMessageDescriptor *type)
{
    void *message = mem_alloc(scratch, type->sizeof_message);
    protobuf_c_message_init(type, message);
    return message;
}

bool model_covers(struct model_range range, struct slice name)
{
    if (range.end.len == 0) {
        return slice_eq(range.key, name);
    }
    bool endless = range.end.len == 1 && range.end.ptr[0] == 0;
    return slice_cmp(name, range.key) >= 0 && (endless || slice_cmp(name, range.end) < 0);
}

struct model_key *model_seek(struct model *m, struct slice name, struct model_key **before)
{
    struct model_key **next = m->first;
    struct model_key *last = NULL;
    for (size_t level = MODEL_LEVELS; level-- > 0;) {
        while (next[level] != NULL && slice_cmp(next[level]->name, name) < 0) {
            last = next[level];
            next = last->next;
        }
        before[level] = last;
    }
    return next[0];
}

static const uint8_t *keep(struct mem *mem, struct slice bytes)
{
    return bytes.len == 0 ? NULL : memcpy(mem_alloc(mem, bytes.len), bytes.ptr, bytes.len);
}

struct model_key *model_key(struct model *m, struct slice name)
{
    struct model_key *before[MODEL_LEVELS];
    struct model_key *key = model_seek(m, name, before);
    if (key != NULL && slice_eq(key->name, name)) {
        return key;
    }
    size_t levels = 1;
    for (uint64_t h = hash64(name.ptr, name.len, 0); h % 4 == 0 && levels < MODEL_LEVELS; h /= 4) {
        levels++;
    }
    key = mem_zalloc(m->mem, 1, m->key_size);
    key->name = slice_of(keep(m->mem, name), name.len);
    key->next = mem_alloc(m->mem, levels * sizeof(struct model_key *));
    key->lifetimes = mem_alloc(m->mem, levels * sizeof(key->lifetimes[0]));
    key->levels = (uint8_t)levels;
    for (size_t level = 0; level < levels; level++) {
        struct model_key **link =
            before[level] != NULL ? &before[level]->next[level] : &m->first[level];
        key->next[level] = *link;
        *link = key;
    }
    lifetimes_renew(m, key);
    return key;
}

struct model_key *model_first(struct model *m, struct model_range range)
{
    struct model_key *before[MODEL_LEVELS];
    struct model_key *key = model_seek(m, range.key, before);
    return key != NULL && model_covers(range, key->name) ? key : NULL;
}

struct model_key *model_next(const struct model_key *key, struct model_range range)
{
    struct model_key *next = range.end.len > 0 ? key->next[0] : NULL;
    return next != NULL && model_covers(range, next->name) ? next : NULL;
}

size_t model_versions_until(const struct model_key *key, int64_t revision)
{
    size_t low = 0;
    size_t high = key->versions.count;
    /* The search begins with the newest version, which most requests ask for. */
    for (size_t at = high - 1; low < high; at = low + (high - low) / 2) {
        if (key->versions.items[at]->revision <= revision) {
            low = at + 1;
        } else {
            high = at;
        }
    }
    return low;
}

struct model_version *model_get(const struct model_key *key, int64_t revision)
{
    size_t count = model_versions_until(key, revision);
    struct model_version *last = count > 0 ? key->versions.items[count - 1] : NULL;
    return last != NULL && last->version > 0 ? last : NULL;
}

struct model_version *model_insert(struct model *m, struct model_key *key, int64_t revision)
{
    size_t at = model_versions_until(key, revision);
    struct model_version *version = mem_zalloc(m->history, 1, m->version_size);
    version->key = key;
    version->revision = revision;
    (void)ARRAY_PUSH(m->history, key->versions);
    memmove(&key->versions.items[at + 1], &key->versions.items[at],
            (key->versions.count - 1 - at) * sizeof(struct model_version *));
    key->versions.items[at] = version;
    if (!key->marked) {
        key->marked = true;
        *ARRAY_PUSH(m->mem, m->marked) = key;
    }
    return version;
}

struct model_version *model_change(struct model *m, struct model_key *key)
{
    struct model_version *version = model_insert(m, key, m->revision + 1);
    *ARRAY_PUSH(m->history, m->changes) = version;
    m->wrote = true;
    return version;
}

void model_commit(struct model *m)
{
    m->revision = model_now(m);
    m->wrote = false;
}

void model_set_value(struct model *m, struct model_version *version, struct slice value)
{
    size_t len = value.len;
    while (len > 1 && value.ptr[len - 1] == value.ptr[len - 2]) {
        len--;
    }
    version->value = keep(m->history, slice_of(value.ptr, len));
    version->value_len = (uint32_t)len;
    version->repetitions = (uint32_t)(value.len - len);
}

struct slice model_value(struct model *m, const struct model_version *version)
{
    size_t len = version->value_len;
    if (version->repetitions == 0) {
        return slice_of(version->value, len);
    }
    uint8_t *whole = mem_alloc(m->scratch, len + version->repetitions);
    memcpy(whole, version->value, len);
    memset(whole + len, whole[len - 1], version->repetitions);
    return slice_of(whole, len + version->repetitions);
}

Mvccpb__KeyValue *model_kv(struct model *m, const struct model_version *version)
{
    Mvccpb__KeyValue *kv = model_message(m->scratch, &mvccpb__key_value__descriptor);
    kv->key = pb_bytes(version->key->name);
    kv->value = pb_bytes(model_value(m, version));
    kv->create_revision = version->create;
    kv->mod_revision = version->revision;
    kv->version = version->version;
    kv->lease = version->lease;
    return kv;
}

struct model_lease *model_lease(struct model *m, int64_t id)
{
    struct model_lease *lease = map_get(&m->leases_by_id, (uint64_t)id);
    if (lease == NULL) {
        lease = mem_zalloc(m->mem, 1, m->lease_size);
        lease->id = id;
        (void)map_put(&m->leases_by_id, (uint64_t)id, lease);
        *ARRAY_PUSH(m->mem, m->leases) = lease;
    }
    return lease;
}

void model_attach(struct model *m, struct model_key *key, int64_t id)
{
    if (id == 0) {
        return;
    }
    uint64_t pair = hash64_mix(hash64(key->name.ptr, key->name.len, 0), (uint64_t)id);
    if (map_put(&m->attached, pair, key) == NULL) {
        struct model_lease *lease = model_lease(m, id);
        *ARRAY_PUSH(m->mem, lease->keys) = key;
    }
}

int model_grant_check(struct model *m, const Etcdserverpb__LeaseGrantRequest *request)
{
    if (request->ttl > TTL_MAX) {
        return ERR_ETCD_LEASE_TTL;
    }
    return request->id != 0 && model_lease(m, request->id)->exists ? ERR_ETCD_LEASE_EXISTS : 0;
}

int64_t model_granted_ttl(int64_t requested, int64_t election_ns)
{
    int64_t least = (3 * election_ns / 2 + SEC_NS - 1) / SEC_NS;
    return requested > least ? requested : least;
}

static int by_name(const void *a, const void *b, void *ctx)
{
    (void)ctx;
    return slice_cmp((*(struct model_key *const *)a)->name, (*(struct model_key *const *)b)->name);
}

void model_revoke(struct model *m, struct model_lease *lease)
{
    sort_stable(lease->keys.items, lease->keys.count, sizeof(struct model_key *), by_name, NULL,
                m->scratch);
    for (size_t i = 0; i < lease->keys.count; i++) {
        const struct model_version *version = model_get(lease->keys.items[i], m->revision);
        if (version != NULL && version->lease == lease->id) {
            (void)model_change(m, version->key);
        }
    }
    lease->exists = false;
}
