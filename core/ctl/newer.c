/* Flags and output that etcdctl has gained since 3.4. The warnings, global flags and `make-mirror`
 * flags of newer versions are not imitated. */
#include "base/assert.h"
#include "base/json.h"
#include "private.h"

static const struct {
    void (*run)(struct ctl *ctl);
    int minor;
    uint64_t flags;
} added[] = {
    {command_del, 5, F_BIT(F_RANGE)},
    {command_get, 5, F_BIT(F_COUNT_ONLY)},
    {command_watch, 5, F_BIT(F_PROGRESS_NOTIFY)},
    {command_get, 6,
     F_BIT(F_MIN_CREATE_REV) | F_BIT(F_MAX_CREATE_REV) | F_BIT(F_MIN_MOD_REV) |
         F_BIT(F_MAX_MOD_REV)},
    {command_member_list, 6, F_BIT(F_CONSISTENCY)},
};

uint64_t command_flags(const struct command *command, int minor)
{
    uint64_t flags = command != NULL ? command->flags : 0;
    for (size_t i = 0; i < sizeof(added) / sizeof(added[0]) && command != NULL; i++) {
        flags |= added[i].run == command->run && added[i].minor <= minor ? added[i].flags : 0;
    }
    return flags;
}

void *newer_answer(struct ctl *ctl, const ProtobufCMessage *answer)
{
    const ProtobufCMessageDescriptor *type =
        answer->descriptor == &etcdserverpb__status_response__descriptor
            ? &newerpb__status_response__descriptor
            : &newerpb__hash_kvresponse__descriptor;
    ProtobufCMessage *known = mem_alloc(ctl->mem, answer->descriptor->sizeof_message);
    ProtobufCMessage *newer = NULL;
    struct buf bytes = {.mem = ctl->mem};
    pb_pack(answer, &bytes);
    if (ctl->minor < 6 ||
        pb_unpack(ctl->mem, type, buf_slice(&bytes), &pb_limits_response, &newer) != 0) {
        const struct pb_limits none = {UINT32_MAX, UINT32_MAX, UINT32_MAX, 0};
        memcpy(known, answer, answer->descriptor->sizeof_message);
        known->n_unknown_fields = 0;
        buf_clear(&bytes);
        pb_pack(known, &bytes);
        int err = pb_unpack(ctl->mem, type, buf_slice(&bytes), &none, &newer);
        ASSERT(err == 0); /* these fields were unpacked before */
    }
    buf_fini(&bytes);
    mem_free(ctl->mem, known);
    return newer;
}

static void add_urls(const char *key, char *const *urls, size_t count, struct buf *out)
{
    struct json json;
    buf_printf(out, ",\"%s\":", key);
    json_init(&json, out);
    if (count == 0) {
        json_null(&json);
        return;
    }
    json_array(&json);
    for (size_t i = 0; i < count; i++) {
        json_cstr(&json, urls[i]);
    }
    json_array_end(&json);
}

void print_members_in_hex(struct ctl *ctl, const Etcdserverpb__MemberListResponse *answer)
{
    const Etcdserverpb__ResponseHeader *h = answer->header;
    struct buf out = {.mem = ctl->mem};
    buf_printf(&out,
               "{\"header\":{\"cluster_id\":\"%llx\",\"member_id\":\"%llx\",\"raft_term\":%llu}",
               (unsigned long long)h->cluster_id, (unsigned long long)h->member_id,
               (unsigned long long)h->raft_term);
    for (size_t i = 0; i < answer->n_members; i++) {
        const Etcdserverpb__Member *m = answer->members[i];
        buf_printf(&out, "%s{\"ID\":\"%llx\",\"name\":\"%s\"", i == 0 ? ",\"members\":[" : ",",
                   (unsigned long long)m->id, m->name);
        add_urls("peerURLs", m->peerurls, m->n_peerurls, &out);
        add_urls(ctl->minor == 5 ? "clientURLS" : "clientURLs", m->clienturls, m->n_clienturls,
                 &out);
        buf_add_str(&out, i + 1 < answer->n_members ? "}" : "}]");
    }
    buf_add_str(&out, "}\n");
    ctl_print(ctl, buf_slice(&out));
    buf_fini(&out);
}
