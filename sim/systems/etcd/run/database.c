/* core/backup/database.c describes the buckets. */
#include "database.h"

#include "base/bits.h"
#include "base/each.h"
#include "base/fmt.h"
#include "base/hash.h"
#include "base/macros.h"
#include "base/text.h"
#include "bolt/read.h"
#include "membership/membership.h"

#define REVISION_BYTES 17 /* a deletion has one more */

struct revision_record {
    int64_t revision;
    uint64_t hash;
};

struct reading {
    struct member_state *state;
    ARRAY(struct revision_record) records;
    int64_t compacted;
};

static int64_t big_endian(struct slice bytes)
{
    return bytes.len >= sizeof(uint64_t) ? (int64_t)__builtin_bswap64(load_u64(bytes.ptr)) : 0;
}

static void take_key(struct reading *r, struct slice key, struct slice value, const void *message)
{
    const Mvccpb__KeyValue *kv = message;
    if (value.len == 0) {
        return; /* `snapshot restore --bump-revision` marks the new revision like this */
    }
    *ARRAY_PUSH(r->state->mem, r->records) = (struct revision_record){
        big_endian(key), hash64(value.ptr, value.len, (uint64_t)big_endian(key))};
    if (key.len > REVISION_BYTES) {
        member_state_add(r->state, STATE_KEY, pb_slice(kv->key), NULL);
    } else {
        member_state_add_key(r->state, kv);
    }
}

static bool take_member(struct member_state *state, struct slice json)
{
    struct buf text = {.mem = state->mem};
    struct membership list;
    membership_init(&list, state->mem);
    buf_printf(&text, "[%.*s]", (int)json.len, (const char *)json.ptr);
    bool valid = membership_read_json(&list, buf_slice(&text)) == 0 && list.count == 1;
    if (valid) {
        const struct member *m = list.members[0];
        char *urls[MEMBER_URLS_MAX];
        for (size_t i = 0; i < m->peer_urls.count; i++) {
            urls[i] = text_copy_slice(state->mem, m->peer_urls.at[i]);
        }
        member_state_add_member(state, &(Etcdserverpb__Member){.id = m->id,
                                                               .islearner = m->is_learner,
                                                               .peerurls = urls,
                                                               .n_peerurls = m->peer_urls.count});
    }
    membership_fini(&list);
    buf_fini(&text);
    return valid;
}

static bool take_message(struct reading *r, const ProtobufCMessageDescriptor *type,
                         struct slice key, struct slice value)
{
    ProtobufCMessage *unpacked;
    if (pb_unpack(r->state->mem, type, value, &pb_limits_response, &unpacked) != 0) {
        return false;
    }
    const void *message = unpacked;
    if (type == &mvccpb__key_value__descriptor) {
        take_key(r, key, value, message);
    } else if (type == &authpb__user__descriptor) {
        const Authpb__User *user = message;
        member_state_add_user(r->state, key, user->roles, user->n_roles);
    } else if (type == &authpb__role__descriptor) {
        const Authpb__Role *role = message;
        member_state_add_role(r->state, key, role->keypermission, role->n_keypermission);
    } else {
        member_state_add_alarm(r->state, message);
    }
    pb_free(r->state->mem, unpacked);
    return true;
}

/* Returns false if the entry is malformed. */
static bool take_entry(struct reading *r, struct slice bucket, struct slice key, struct slice value)
{
    if (slice_eq_str(bucket, "key")) {
        return take_message(r, &mvccpb__key_value__descriptor, key, value);
    }
    if (slice_eq_str(bucket, "authUsers")) {
        return take_message(r, &authpb__user__descriptor, key, value);
    }
    if (slice_eq_str(bucket, "authRoles")) {
        return take_message(r, &authpb__role__descriptor, key, value);
    }
    if (slice_eq_str(bucket, "alarm")) {
        return take_message(r, &etcdserverpb__alarm_member__descriptor, key, key);
    }
    if (slice_eq_str(bucket, "members")) {
        return take_member(r->state, value);
    }
    if (slice_eq_str(bucket, "lease")) {
        member_state_add_lease(r->state, big_endian(key));
    } else if (slice_eq_str(bucket, "auth") && slice_eq_str(key, "authEnabled")) {
        member_state_add_authentication(r->state, slice_eq_str(value, "\1"));
    } else if (slice_eq_str(bucket, "meta") && slice_eq_str(key, "scheduledCompactRev")) {
        r->compacted = MAX(big_endian(value), 0);
    }
    return true;
}

/* Older revisions are left out, because each member removes them at its own pace. */
static void add_history(const struct reading *r)
{
    uint64_t hash = 0;
    size_t count = 0;
    char value[128];
    ARRAY_EACH (record, r->records) {
        if (record->revision > r->compacted) {
            hash = hash64_mix(hash, record->hash);
            count++;
        }
    }
    fmt(value, sizeof(value), "%zu changes after revision %lld, with the hash %016llx", count,
        (long long)r->compacted, (unsigned long long)hash);
    member_state_add(r->state, STATE_HISTORY, slice_str("since the last compaction"), value);
}

bool database_read_state(struct slice file, struct member_state *state, struct buf *why)
{
    struct reading r = {.state = state};
    struct bolt_reader *reader = bolt_reader_new(state->mem, file.len);
    bool valid = true;
    member_state_add_authentication(state, false);
    for (enum bolt_step step; valid && (step = bolt_next(reader)) != BOLT_END;) {
        if (step == BOLT_READ) {
            struct bolt_part part = bolt_wanted(reader);
            struct slice rest = slice_from(file, part.offset);
            bolt_take(reader, slice_of(rest.ptr, MIN(part.len, rest.len)));
        } else if (step == BOLT_BAD) {
            bolt_words(reader, why);
            valid = false;
        } else if (step == BOLT_ENTRY &&
                   !take_entry(&r, bolt_name(reader), bolt_key(reader), bolt_value(reader))) {
            buf_add_str(why, "an entry is malformed in the bucket ");
            buf_add_slice(why, bolt_name(reader));
            valid = false;
        }
    }
    add_history(&r);
    state->covered = bit(STATE_KINDS) - 1;
    member_state_finish(state);
    bolt_reader_free(reader);
    mem_free(state->mem, r.records.items);
    return valid;
}
