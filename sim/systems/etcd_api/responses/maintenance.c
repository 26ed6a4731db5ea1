/* Answers of the service Maintenance. The model has no disks, so they are compared with their
 * requests and with each other. */
#include <nettle/sha2.h>

#include "base/hash.h"
#include "deviation.h"
#include "pb/newer.pb-c.h"
#include "verifier.h"

struct hash_seen {
    const struct exchange *by;
    uint32_t hash;
};

static bool follows_compaction_at_zero(const struct verifier *a, const struct exchange *x)
{
    bool follows = false;
    for (size_t i = 0; i < a->compactions.count; i++) {
        const struct compaction *c = &a->compactions.items[i];
        follows |= c->revision == 0 && c->by->call->sent_order < x->call->end_order;
    }
    return follows;
}

/* Since etcd 3.6, a response names the revision up to which it has hashed. */
static void check_hash_revision(struct verifier *a, const struct exchange *x)
{
    const struct call *call = &a->sent->calls.items[x - a->exchanges];
    const Etcdserverpb__HashKVRequest *request = call_request(call, a->scratch);
    struct slice bytes = call_bytes_read(call->answer, &(struct buf){.mem = a->scratch});
    ProtobufCMessage *message = NULL;
    if (pb_unpack(a->scratch, &newerpb__hash_kvresponse__descriptor, bytes, &pb_limits_response,
                  &message) != 0) {
        verifier_fail(a, RULE_WRONG_FIELD, x, NULL, "hash_revision is malformed");
        return;
    }
    const Newerpb__HashKVResponse *response = (const Newerpb__HashKVResponse *)message;
    int64_t expected = request->revision != 0 ? request->revision : response->header->revision;
    if (response->hash_revision != 0 && expected > 0 && response->hash_revision != expected) {
        verifier_fail(a, RULE_WRONG_FIELD, x, NULL, "hash_revision is %lld instead of %lld",
                      (long long)response->hash_revision, (long long)expected);
    }
}

/* All members have the same hash for the same kept revisions. */
static void check_hash(struct verifier *a, const struct exchange *x, const struct unpacked *u,
                       struct map *hashes)
{
    const Etcdserverpb__HashKVResponse *response = u->response;
    int64_t revision = ((Etcdserverpb__HashKVRequest *)u->request)->revision;
    int64_t compacted = response->compact_revision;
    if (revision == 0 && compacted == -1 && follows_compaction_at_zero(a, x) &&
        deviation_is_tolerated(a, DEVIATION_HASH_BEFORE_COMPACTION, x,
                               "has the hash that was kept for a compaction at revision 0")) {
        return;
    }
    check_hash_revision(a, x);
    revision = revision != 0 ? revision : x->revision;
    /* etcd 3.5 remembers the hash that it had when it compacted at a revision. */
    bool remembered = a->facts->etcd && compacted < revision &&
                      verifier_may_be_compacted_at(a, revision, x->call->end_order);
    if ((compacted < verifier_compacted(a, verifier_span(a, x), false) && !remembered) ||
        (revision > 0 && revision < compacted) || revision > x->revision ||
        compacted > verifier_compacted(a, verifier_span(a, x), true)) {
        verifier_fail(a, RULE_WRONG_FIELD, x, NULL, "the member cannot have had these revisions");
    }
    struct hash_seen *seen = mem_alloc(a->mem, sizeof(*seen));
    *seen = (struct hash_seen){x, response->hash};
    seen =
        map_put(hashes, hash64_mix(hash64_mix(0, (uint64_t)revision), (uint64_t)compacted), seen);
    /* The hash of etcd changes while it removes compacted revisions. */
    if (seen == NULL ||
        !verifier_needs(a, RULE_WRONG_HASH, NEEDS_COMPARABLE, !a->facts->etcd || compacted <= 0)) {
        return;
    }
    verifier_held(a, RULE_WRONG_HASH);
    if (seen->hash != response->hash) {
        verifier_fail(a, RULE_WRONG_HASH, x, seen->by, "two hashes of revision %lld differ",
                      (long long)revision);
    }
}

static void check_status(struct verifier *a, const struct exchange *x,
                         const Etcdserverpb__StatusResponse *status, struct map *variants)
{
    bool says_no_leader = false;
    for (size_t i = 0; i < status->n_errors; i++) {
        says_no_leader |= strcmp(status->errors[i], err_text(ERR_ETCD_NO_LEADER)) == 0;
        /* The text of an alarm leaves out the type NONE, which is a failure of the Alarm call. */
        bool is_alarm = strstr(status->errors[i], "alarm:") != NULL ||
                        slice_starts_with(slice_str(status->errors[i]), "memberID:");
        if (!is_alarm && (i > 0 || !says_no_leader)) {
            verifier_fail(a, RULE_WRONG_FIELD, x, NULL,
                          "the status lists an error that is not an alarm");
        }
    }
    bool fit = status->dbsizeinuse <= status->dbsize &&
               status->raftappliedindex <= status->raftindex &&
               status->raftterm == status->header->raft_term;
    if (!fit && a->facts->etcd) {
        verifier_exempted(a, RULE_WRONG_FIELD, EXEMPTION_TORN_STATUS);
        fit = true;
    }
    if (!fit || status->dbsize <= 0 || says_no_leader != (status->leader == 0)) {
        verifier_fail(a, RULE_WRONG_FIELD, x, NULL,
                      "the fields of the status contradict each other");
    }
    verifier_variant(a, variants, x, x->member, "version", status->version,
                     verifier_starts(a, x->member));
}

/* A complete backup ends with the SHA-256 of all bytes before. `remaining_bytes` does not count the
 * hash, and is 0 if the member does not know the size. */
static void check_snapshot(struct verifier *a, const struct exchange *x)
{
    struct buf tail = {.mem = a->mem};
    struct sha256_ctx sha;
    uint8_t digest[SHA256_DIGEST_SIZE];
    uint64_t size = 0;
    uint64_t announced = 0;
    bool agree = true;
    sha256_init(&sha);
    for (const struct call_message *m = NULL; (m = verifier_message(a, x, m)) != NULL;) {
        arena_empty(&a->arena);
        const Etcdserverpb__SnapshotResponse *part = call_message_unpack(a->log, m, a->scratch);
        size += part->blob.len;
        if (part->remaining_bytes != 0) {
            agree = agree && (announced == 0 || announced == size + part->remaining_bytes);
            announced = size + part->remaining_bytes;
        }
        buf_add_slice(&tail, pb_slice(part->blob));
        if (tail.len > sizeof(digest)) {
            sha256_update(&sha, tail.len - sizeof(digest), tail.ptr);
            buf_consume(&tail, tail.len - sizeof(digest));
        }
    }
    sha256_digest(&sha, sizeof(digest), digest);
    verifier_held(a, RULE_WRONG_HASH);
    if (!slice_eq(buf_slice(&tail), slice_of(digest, sizeof(digest)))) {
        verifier_fail(a, RULE_WRONG_HASH, x, NULL,
                      "the backup does not end with the checksum of its bytes");
    } else if (!agree || (announced != 0 && announced + sizeof(digest) != size)) {
        verifier_fail(a, RULE_WRONG_FIELD, x, NULL,
                      "remaining_bytes does not fit the size of the backup");
    }
    buf_fini(&tail);
}

void verifier_maintenance(struct verifier *a)
{
    struct map hashes;
    struct map variants;
    struct unpacked u;
    map_init(&hashes, a->mem);
    map_init(&variants, a->mem);
    VERIFIER_EACH (x, a) {
        enum call_method method = x->call->method;
        if (method == METHOD_SNAPSHOT && x->call->end == CALL_END_OK && a->epoch == 0) {
            check_snapshot(a, x);
        } else if (x->outcome == OUTCOME_OK && method == METHOD_HASH_KV) {
            verifier_unpack(a, x, &u);
            check_hash(a, x, &u, &hashes);
        } else if (x->outcome == OUTCOME_OK && method == METHOD_STATUS) {
            verifier_unpack(a, x, &u);
            check_status(a, x, u.response, &variants);
        }
    }
}
