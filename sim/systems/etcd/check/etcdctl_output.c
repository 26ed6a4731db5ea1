/* What etcdctl has to print for a response, in each of its formats. */
#include "base/json.h"
#include "base/json_read.h"
#include "base/text.h"
#include "etcdctl.h"
#include "journal/call_parts.h"
#include "pb/json.h"

#include <ctype.h>

#define SHOWN_BYTES       300
#define IS(message, type) ((message)->descriptor == &etcdserverpb__##type##_response__descriptor)

const char *shown_line(struct etcdctl_check *j, struct slice text)
{
    struct buf shown = {.mem = j->mem};
    for (text.len = MIN(text.len, SHOWN_BYTES); text.len > 0;) {
        text_printable(&shown, slice_cut(&text, '\n'));
        buf_add_str(&shown, text.len > 0 ? "\\n" : "");
    }
    return shown.len > 0 ? buf_cstr(&shown) : "nothing";
}

static const char *message_json(struct etcdctl_check *j, const ProtobufCMessage *message)
{
    struct buf text = {.mem = j->mem};
    struct json json;
    json_init(&json, &text);
    pb_json_write(&json, message);
    return buf_cstr(&text);
}

/* JSON ------------------------------------------------------------------------------------------*/

/* Returns the values in the JSON that are not defaults. Their names differ between commands and
 * releases. */
static const char *values_in(struct etcdctl_check *j, struct slice json)
{
    struct buf values = {.mem = j->mem};
    struct json_reader r;
    json_reader_init(&r, json);
    while (json_next(&r) > JSON_END) {
        bool has_text = r.token == JSON_STRING || r.token == JSON_NUMBER;
        if (r.token == JSON_TRUE) {
            buf_add_str(&values, "true ");
        } else if (has_text && r.text.len > 0 && !slice_eq_str(r.text, "0")) {
            buf_add_slice(&values, r.text);
            buf_add_u8(&values, ' ');
        }
    }
    buf_add_str(&values, r.token == JSON_END ? "" : "(malformed)");
    return buf_cstr(&values);
}

/* The simple format for keys, and protobuf ------------------------------------------------------*/

static void add_bytes(const struct etcdctl_command *c, ProtobufCBinaryData bytes, struct buf *out)
{
    for (size_t i = 0; i < bytes.len && c->prints_hex; i++) {
        buf_printf(out, "\\x%02x", bytes.data[i]);
    }
    buf_add(out, bytes.data, c->prints_hex ? 0 : bytes.len);
    buf_add_u8(out, '\n');
}

static void add_pair(const struct etcdctl_command *c, const Mvccpb__KeyValue *kv, struct buf *out)
{
    if (kv != NULL && !c->prints_only_values) {
        add_bytes(c, kv->key, out);
    }
    if (kv != NULL) {
        add_bytes(c, kv->value, out);
    }
}

/* Returns false if the response is not one about keys. */
static bool add_simple(const struct etcdctl_command *c, const ProtobufCMessage *m, struct buf *out)
{
    const Etcdserverpb__RangeResponse *range = (const void *)m;
    const Etcdserverpb__PutResponse *put = (const void *)m;
    const Etcdserverpb__DeleteRangeResponse *deletion = (const void *)m;
    const Etcdserverpb__TxnResponse *txn = (const void *)m;
    const Etcdserverpb__WatchResponse *watch = (const void *)m;
    if (IS(m, range)) {
        for (size_t i = 0; i < range->n_kvs; i++) {
            add_pair(c, range->kvs[i], out);
        }
    } else if (IS(m, put)) {
        buf_add_str(out, "OK\n");
        add_pair(c, put->prev_kv, out);
    } else if (IS(m, delete_range)) {
        buf_printf(out, "%lld\n", (long long)deletion->deleted);
        for (size_t i = 0; i < deletion->n_prev_kvs; i++) {
            add_pair(c, deletion->prev_kvs[i], out);
        }
    } else if (IS(m, txn)) {
        buf_add_str(out, txn->succeeded ? "SUCCESS\n" : "FAILURE\n");
        for (size_t i = 0; i < txn->n_responses && txn->responses[i]->response_case != 0; i++) {
            buf_add_u8(out, '\n');
            (void)add_simple(c, &txn->responses[i]->response_range->base, out);
        }
    } else if (IS(m, watch)) {
        for (size_t i = 0; i < watch->n_events; i++) {
            const Mvccpb__Event *event = watch->events[i];
            buf_add_str(out, event->type == MVCCPB__EVENT__EVENT_TYPE__PUT ? "PUT\n" : "DELETE\n");
            add_pair(c, event->prev_kv, out);
            add_pair(c, event->kv, out);
        }
    } else {
        return false;
    }
    return true;
}

/* Changes the bytes as the timeline does when it reads lines: no NUL, no CR at the end. */
static void make_lines(struct buf *text)
{
    size_t len = 0;
    if (text->len > 0 && text->ptr[text->len - 1] != '\n') {
        buf_add_u8(text, '\n');
    }
    for (size_t i = 0; i < text->len; i++) {
        if (text->ptr[i] != '\r' || text->ptr[i + 1] != '\n') {
            text->ptr[len++] = text->ptr[i] != '\0' ? text->ptr[i] : ' ';
        }
    }
    text->len = len;
}

/* The main values of any other output -----------------------------------------------------------*/

/* Collects them in their order, each on a line. */
struct values {
    struct part_visitor visitor;
    enum etcdctl_format format;
    struct buf lines;
};

static void add_number(struct values *v, const char *label, int64_t number)
{
    if (v->format == OUTPUT_FIELDS) {
        buf_printf(&v->lines, "\"%s\" : ", label);
    }
    buf_printf(&v->lines, "%lld\n", (long long)number);
}

static void add_id(struct values *v, uint64_t id, int hex_digits)
{
    if (v->format == OUTPUT_JSON || v->format == OUTPUT_FIELDS) {
        buf_printf(&v->lines, "%llu\n", (unsigned long long)id);
    } else {
        buf_printf(&v->lines, "%0*llx\n", hex_digits, (unsigned long long)id);
    }
}

/* Adds the bytes as Go's %q has them, unless they need an escape other than a backslash. */
static void add_quoted(struct values *v, const char *label, ProtobufCBinaryData bytes)
{
    size_t start = v->lines.len;
    buf_printf(&v->lines, "%s\" : \"", label);
    for (size_t i = 0; i < bytes.len; i++) {
        if (bytes.data[i] < ' ' || bytes.data[i] > '~') {
            v->lines.len = start;
            return;
        }
        buf_add_str(&v->lines, bytes.data[i] == '"' || bytes.data[i] == '\\' ? "\\" : "");
        buf_add_u8(&v->lines, bytes.data[i]);
    }
    buf_add_str(&v->lines, "\"\n");
}

static void visit_keys(struct part_visitor *visitor, const ProtobufCMessage *m)
{
    struct values *v = container_of(visitor, struct values, visitor);
    const Mvccpb__KeyValue *kv = (const void *)m;
    if (m->descriptor == &etcdserverpb__response_header__descriptor) {
        add_number(v, "Revision", ((const Etcdserverpb__ResponseHeader *)m)->revision);
    } else if (m->descriptor == &mvccpb__key_value__descriptor) {
        add_quoted(v, "Key", kv->key);
        buf_printf(&v->lines, "CreateRevision\" : %lld\nModRevision\" : %lld\nVersion\" : %lld\n",
                   (long long)kv->create_revision, (long long)kv->mod_revision,
                   (long long)kv->version);
        add_quoted(v, "Value", kv->value);
        buf_printf(&v->lines, "Lease\" : %lld\n", (long long)kv->lease);
    }
}

static void add_lease_values(struct values *v, const ProtobufCMessage *m)
{
    const Etcdserverpb__LeaseGrantResponse *grant = (const void *)m;
    const Etcdserverpb__LeaseTimeToLiveResponse *look = (const void *)m;
    const Etcdserverpb__LeaseLeasesResponse *list = (const void *)m;
    if (IS(m, lease_grant)) {
        add_id(v, (uint64_t)grant->id, 16);
        add_number(v, "TTL", grant->ttl);
    } else if (IS(m, lease_time_to_live)) {
        add_id(v, (uint64_t)look->id, 16);
        if (look->ttl >= 0) {
            add_number(v, "TTL", look->ttl);
        }
    } else if (IS(m, lease_leases)) {
        for (size_t i = 0; i < list->n_leases; i++) {
            add_id(v, (uint64_t)list->leases[i]->id, 16);
        }
    }
}

static void add_member(struct values *v, const Etcdserverpb__Member *member)
{
    if (member->id != 0) {
        add_id(v, member->id, 1);
    }
    buf_printf(&v->lines, "%s\n", member->name);
    for (size_t i = 0; i < member->n_peerurls; i++) {
        buf_printf(&v->lines, "%s\n", member->peerurls[i]);
    }
    for (size_t i = 0; i < member->n_clienturls; i++) {
        buf_printf(&v->lines, "%s\n", member->clienturls[i]);
    }
}

static void add_cluster_values(struct values *v, const ProtobufCMessage *m)
{
    const Etcdserverpb__MemberListResponse *list = (const void *)m;
    const Etcdserverpb__StatusResponse *status = (const void *)m;
    const Etcdserverpb__AlarmResponse *alarms = (const void *)m;
    const Etcdserverpb__AuthUserGetResponse *user = (const void *)m;
    const Etcdserverpb__AuthUserListResponse *users = (const void *)m;
    const Etcdserverpb__AuthRoleListResponse *roles = (const void *)m;
    for (size_t i = 0; IS(m, member_list) && i < list->n_members; i++) {
        add_member(v, list->members[i]);
    }
    for (size_t i = 0; IS(m, alarm) && i < alarms->n_alarms; i++) {
        buf_printf(&v->lines, "%llu\n", (unsigned long long)alarms->alarms[i]->memberid);
    }
    for (size_t i = 0; IS(m, auth_user_get) && i < user->n_roles; i++) {
        buf_printf(&v->lines, "%s\n", user->roles[i]);
    }
    for (size_t i = 0; IS(m, auth_user_list) && i < users->n_users; i++) {
        buf_printf(&v->lines, "%s\n", users->users[i]);
    }
    for (size_t i = 0; IS(m, auth_role_list) && i < roles->n_roles; i++) {
        buf_printf(&v->lines, "%s\n", roles->roles[i]);
    }
    if (IS(m, status) && status->header != NULL) {
        add_id(v, status->header->member_id, 1);
        buf_printf(&v->lines, "%s\n", status->version);
        add_number(v, "RaftIndex", (int64_t)status->raftindex);
    } else if (m->descriptor == &etcdserverpb__hash_kvresponse__descriptor) {
        add_number(v, "Hash", ((const Etcdserverpb__HashKVResponse *)m)->hash);
    }
}

/* Removes the text up to the end of the value. Returns false if it has none. A number does not
 * count as part of a longer one. */
static bool take_value(struct slice *text, struct slice value)
{
    for (size_t at = 0; at + value.len <= text->len; at++) {
        size_t end = at + value.len;
        if (memcmp(text->ptr + at, value.ptr, value.len) == 0 &&
            !(at > 0 && isdigit(value.ptr[0]) && isdigit(text->ptr[at - 1])) &&
            !(end < text->len && isdigit(text->ptr[end - 1]) && isdigit(text->ptr[end]))) {
            *text = slice_from(*text, end);
            return true;
        }
    }
    return false;
}

const char *printed_lack(struct etcdctl_check *j, struct slice printed,
                         const ProtobufCMessage *response)
{
    struct values v = {.visitor = {visit_keys}, .format = j->c->format, .lines.mem = j->mem};
    if (j->c->method <= METHOD_TXN && v.format == OUTPUT_FIELDS && j->c->kind == COMMAND_UNARY) {
        message_visit(response, &v.visitor);
    }
    add_lease_values(&v, response);
    add_cluster_values(&v, response);
    struct slice text = printed;
    for (struct slice rest = buf_slice(&v.lines); rest.len > 0;) {
        struct slice value = slice_cut(&rest, '\n');
        if (value.len > 0 && !take_value(&text, value)) {
            return text_printf(j->journal->mem, "has not printed %s\nreceived: %s\nprinted: %s",
                               shown_line(j, value),
                               shown_line(j, slice_str(message_json(j, response))),
                               shown_line(j, printed));
        }
    }
    return NULL;
}

/* Any format ------------------------------------------------------------------------------------*/

static const char *mismatch(struct etcdctl_check *j, const ProtobufCMessage *response,
                            struct slice printed)
{
    return text_printf(j->journal->mem, "has not printed its response\nreceived: %s\nprinted: %s",
                       shown_line(j, slice_str(message_json(j, response))), shown_line(j, printed));
}

const char *printed_difference(struct etcdctl_check *j, struct slice *printed, const void *response)
{
    const struct etcdctl_command *c = j->c;
    struct slice all = *printed;
    struct buf text = {.mem = j->mem};
    if (c->format == OUTPUT_JSON) {
        struct slice line = slice_cut(printed, '\n');
        const char *wanted = values_in(j, slice_str(message_json(j, response)));
        return strcmp(values_in(j, line), wanted) == 0 ? NULL : mismatch(j, response, line);
    }
    if (c->is_interactive && c->method == METHOD_TXN) {
        buf_add_str(
            &text,
            "compares:\nsuccess requests (get, put, del):\nfailure requests (get, put, del):\n");
    }
    if (c->format == OUTPUT_PROTOBUF) {
        pb_pack(response, &text);
    } else if (c->format != OUTPUT_SIMPLE || !add_simple(c, response, &text)) {
        *printed = slice_str("");
        return c->signaled ? NULL : printed_lack(j, all, response);
    }
    make_lines(&text);
    /* A signal can come between two lines. */
    size_t len = c->signaled && all.len > 0 ? MIN(text.len, all.len) : text.len;
    *printed = slice_from(all, len);
    bool is_equal = all.len >= len && slice_eq(slice_of(all.ptr, len), slice_of(text.ptr, len));
    return is_equal ? NULL : mismatch(j, response, all);
}
