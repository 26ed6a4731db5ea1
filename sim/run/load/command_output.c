/* What a command has to print for an answer. The formats `json` and `fields` are compared field by
 * field, the others as text. */
#include "base/base64.h"
#include "base/json_read.h"
#include "command.h"
#include "fields.h"

#define NAME_BYTES  32
#define SHOWN_BYTES 200

void output_add_quoted(struct buf *out, struct slice bytes)
{
    buf_add_u8(out, '"');
    for (size_t i = 0; i < bytes.len; i++) {
        uint8_t c = bytes.ptr[i];
        const char *named = c != 0 ? strchr("\tt\nn\rr", c) : NULL;
        if (named != NULL && c < ' ') {
            buf_printf(out, "\\%c", named[1]);
        } else if (slice_utf8_length(slice_from(bytes, i)) == 2) {
            buf_add(out, bytes.ptr + i++, 2);
        } else if (c < ' ' || c > '~') {
            buf_printf(out, "\\x%02x", c);
        } else {
            buf_add_str(out, c == '"' || c == '\\' ? "\\" : "");
            buf_add_u8(out, c);
        }
    }
    buf_add_u8(out, '"');
}

static bool is_of_name(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
}

static void add_plain(struct buf *out, const ProtobufCFieldDescriptor *field, const void *value)
{
    if (field->type == PROTOBUF_C_TYPE_BYTES) {
        buf_add_slice(out, pb_slice(*(const ProtobufCBinaryData *)value));
    } else if (field->type == PROTOBUF_C_TYPE_STRING) {
        buf_add_str(out, *(const char *const *)value);
    } else if (field->type == PROTOBUF_C_TYPE_BOOL) {
        buf_add_str(out, field_is_default(field, value) ? "false" : "true");
    } else {
        field_add_number(out, field, value);
    }
}

void output_add_filled(struct buf *out, const char *text, const void *request, const void *response)
{
    while (*text != '\0') {
        if (*text != '$' && *text != '#') {
            buf_add_u8(out, (uint8_t)*text++);
            continue;
        }
        const ProtobufCMessage *message = *text++ == '$' ? request : response;
        bool hex = *text == '%';
        char name[NAME_BYTES] = {0};
        text += hex;
        for (size_t i = 0; is_of_name(*text); i++) {
            name[i] = *text++;
        }
        text += *text == '\\';
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);
        for (size_t i = 0; i < field_count(message, field); i++) {
            const void *value = field_at(message, field, i);
            buf_add_str(out, field->label == PROTOBUF_C_LABEL_REPEATED ? " " : "");
            if (hex) {
                buf_printf(out, "%016llx", (unsigned long long)*(const uint64_t *)value);
            } else {
                add_plain(out, field, value);
            }
        }
    }
}

/* The formats `simple` and `table` --------------------------------------------------------------*/

static void add_line(const struct invocation *c, struct buf *out, ProtobufCBinaryData bytes)
{
    for (size_t i = 0; i < bytes.len && c->hex; i++) {
        buf_printf(out, "\\x%02x", bytes.data[i]);
    }
    buf_add(out, bytes.data, c->hex ? 0 : bytes.len);
    buf_add_u8(out, '\n');
}

static void add_permissions(struct buf *out, const Etcdserverpb__AuthRoleGetResponse *role,
                            Authpb__Permission__Type without)
{
    for (size_t i = 0; i < role->n_perm; i++) {
        const Authpb__Permission *perm = role->perm[i];
        bool open = slice_eq(pb_slice(perm->range_end), slice_of("", 1));
        if (perm->permtype != without) {
            output_add_filled(out,
                              perm->range_end.len == 0 ? "\t$key\n"
                              : open                   ? "\t[$key, <open ended>" ANY_BYTES "\n"
                                                       : "\t[$key, $range_end)" ANY_BYTES "\n",
                              perm, NULL);
        }
    }
}

/* Appends the cells of a row, which have semicolons between them. */
static void add_row(const struct invocation *c, struct buf *out, struct buf *cells)
{
    bool table = c->format == FORMAT_TABLE;
    buf_add_str(out, table ? ANY_BYTES "|" ANY_BYTES : "");
    for (struct slice rest = buf_slice(cells); rest.len > 0;) {
        buf_add_slice(out, slice_cut(&rest, ';'));
        buf_add_str(out, table ? " " ANY_BYTES "|" ANY_BYTES : rest.len > 0 ? ", " : "\n");
    }
    buf_fini(cells);
}

static void add_member(const struct invocation *c, struct buf *out,
                       const Etcdserverpb__Member *member)
{
    struct buf cells = {.mem = out->mem};
    buf_printf(&cells, "%llx;%s;%s;", (unsigned long long)member->id,
               *member->name != '\0' ? "started" : "unstarted", member->name);
    buf_printf(&cells, "%s" ANY_BYTES ";%s" ANY_BYTES ";%s" ANY_BYTES,
               member->n_peerurls > 0 ? member->peerurls[0] : "",
               member->n_clienturls > 0 ? member->clienturls[0] : "",
               member->islearner ? "true" : "false");
    add_row(c, out, &cells);
}

static void add_status(const struct invocation *c, struct buf *out,
                       const Etcdserverpb__StatusResponse *status)
{
    struct buf cells = {.mem = out->mem};
    buf_printf(&cells, ANY_BYTES ";%llx;%s;" ANY_BYTES "B;%s;",
               (unsigned long long)status->header->member_id, status->version,
               status->leader == status->header->member_id ? "true" : "false");
    output_add_filled(&cells, "$isLearner;$raftTerm;$raftIndex;$raftAppliedIndex;" ANY_BYTES,
                      status, NULL);
    add_row(c, out, &cells);
}

static void add_time_to_live(const struct invocation *c, struct buf *out,
                             const Etcdserverpb__LeaseTimeToLiveResponse *lease)
{
    if (lease->ttl == -1 && lease->grantedttl == 0) {
        output_add_filled(out, "lease $%ID already expired\n", lease, NULL);
        return;
    }
    output_add_filled(out, "lease $%ID granted with TTL($grantedTTL\\s), remaining($TTL\\s)", lease,
                      NULL);
    if (((const Etcdserverpb__LeaseTimeToLiveRequest *)c->request)->keys) {
        buf_add_str(out, ", attached keys([");
        for (size_t i = 0; i < lease->n_keys; i++) {
            buf_add_str(out, i > 0 ? " " : "");
            buf_add_slice(out, pb_slice(lease->keys[i]));
        }
        buf_add_str(out, "])");
    }
    buf_add_u8(out, '\n');
}

/* Appends the messages in a field, or its strings as lines. */
static void add_each(const struct invocation *c, struct buf *out, const void *message,
                     const char *name)
{
    const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field_by_name(
        ((const ProtobufCMessage *)message)->descriptor, name);
    for (size_t i = 0; i < field_count(message, field); i++) {
        const void *item = *(const void *const *)field_at(message, field, i);
        if (field->type == PROTOBUF_C_TYPE_STRING) {
            buf_printf(out, "%s\n", (const char *)item);
        } else {
            output_add_simple(c, out, item);
        }
    }
}

static bool add_about_keys(const struct invocation *c, struct buf *out, const void *m)
{
    const ProtobufCMessageDescriptor *type = ((const ProtobufCMessage *)m)->descriptor;
    if (type == &mvccpb__key_value__descriptor) {
        if (!c->values_only) {
            add_line(c, out, ((const Mvccpb__KeyValue *)m)->key);
        }
        add_line(c, out, ((const Mvccpb__KeyValue *)m)->value);
    } else if (type == client_range.response) {
        add_each(c, out, m, "kvs");
    } else if (type == client_put.response) {
        buf_add_str(out, "OK\n");
        add_each(c, out, m, "prev_kv");
    } else if (type == client_delete_range.response) {
        output_add_filled(out, "$deleted\n", m, NULL);
        add_each(c, out, m, "prev_kvs");
    } else if (type == client_txn.response) {
        buf_add_str(out,
                    ((const Etcdserverpb__TxnResponse *)m)->succeeded ? "SUCCESS\n" : "FAILURE\n");
        add_each(c, out, m, "responses");
    } else if (type == &etcdserverpb__response_op__descriptor) {
        buf_add_u8(out, '\n');
        output_add_simple(c, out, ((const Etcdserverpb__ResponseOp *)m)->response_range);
    } else if (type == client_watch.response) {
        add_each(c, out, m, "events");
    } else if (type == &mvccpb__event__descriptor) {
        buf_add_str(out, ((const Mvccpb__Event *)m)->type == 0 ? "PUT\n" : "DELETE\n");
        add_each(c, out, m, "prev_kv");
        add_each(c, out, m, "kv");
    } else {
        return false;
    }
    return true;
}

void output_add_simple(const struct invocation *c, struct buf *out, const void *m)
{
    const ProtobufCMessageDescriptor *type = ((const ProtobufCMessage *)m)->descriptor;
    if (c->simple != NULL) {
        output_add_filled(out, c->simple, c->request, m);
    } else if (add_about_keys(c, out, m)) {
        return;
    } else if (type == client_lease_time_to_live.response) {
        add_time_to_live(c, out, m);
    } else if (type == client_lease_leases.response) {
        buf_printf(out, "found %zu leases\n",
                   ((const Etcdserverpb__LeaseLeasesResponse *)m)->n_leases);
        add_each(c, out, m, "leases");
    } else if (type == &etcdserverpb__lease_status__descriptor) {
        output_add_filled(out, "$%ID\n", m, NULL);
    } else if (type == client_member_list.response) {
        add_each(c, out, m, "members");
    } else if (type == &etcdserverpb__member__descriptor) {
        add_member(c, out, m);
    } else if (type == client_status.response) {
        add_status(c, out, m);
    } else if (type == client_hash_kv.response) {
        struct buf cells = {.mem = out->mem};
        output_add_filled(&cells, ANY_BYTES ";$hash", m, NULL);
        add_row(c, out, &cells);
    } else if (type == client_alarm.response) {
        add_each(c, out, m, "alarms");
    } else if (type == &etcdserverpb__alarm_member__descriptor) {
        bool full =
            ((const Etcdserverpb__AlarmMember *)m)->alarm == ETCDSERVERPB__ALARM_TYPE__NOSPACE;
        output_add_filled(out, "memberID:$memberID alarm:", m, NULL);
        buf_add_str(out, full ? "NOSPACE \n" : "CORRUPT \n");
    } else if (type == client_role_get.response) {
        output_add_filled(out, "Role $role\nKV Read:\n", c->request, NULL);
        add_permissions(out, m, AUTHPB__PERMISSION__TYPE__WRITE);
        buf_add_str(out, "KV Write:\n");
        add_permissions(out, m, AUTHPB__PERMISSION__TYPE__READ);
    } else {
        add_each(c, out, m, type == client_user_list.response ? "users" : "roles");
    }
}

bool invocation_matches(struct slice text, struct slice expected)
{
    size_t at = 0;
    size_t wild = SIZE_MAX; /* the position after the last ANY_BYTES, and that in the text */
    size_t wild_text = 0;
    for (size_t i = 0; i < text.len;) {
        if (at < expected.len && expected.ptr[at] == (uint8_t)*ANY_BYTES) {
            wild = ++at;
            wild_text = i;
        } else if (at < expected.len && expected.ptr[at] == text.ptr[i]) {
            at++;
            i++;
        } else if (wild != SIZE_MAX) {
            at = wild;
            i = ++wild_text;
        } else {
            return false;
        }
    }
    while (at < expected.len && expected.ptr[at] == (uint8_t)*ANY_BYTES) {
        at++;
    }
    return at == expected.len;
}

/* The formats `json` and `fields` ---------------------------------------------------------------*/

/* The values of all fields with one name that are not defaults, in their order. */
struct column {
    char name[NAME_BYTES];
    struct buf answered;
    struct buf printed;
};

struct columns {
    struct mem *mem;
    enum format format;
    ARRAY(struct column) all;
};

/* Names are compared in lower case, without separators and a plural's s. */
static struct column *column_of(struct columns *columns, const char *prefix, struct slice name,
                                bool creates)
{
    struct column wanted = {.answered.mem = columns->mem, .printed.mem = columns->mem};
    size_t len = strlen(prefix);
    memcpy(wanted.name, prefix, len);
    for (size_t i = 0; i < name.len && len + 1 < NAME_BYTES; i++) {
        uint8_t c = name.ptr[i] | 0x20;
        if (c >= 'a' && c <= 'z' && (c != 's' || i + 1 < name.len)) {
            wanted.name[len++] = (char)c;
        }
    }
    for (size_t i = 0; i < columns->all.count; i++) {
        if (strcmp(columns->all.items[i].name, wanted.name) == 0) {
            return &columns->all.items[i];
        }
    }
    if (!creates) {
        return NULL;
    }
    struct column *column = ARRAY_PUSH(columns->mem, columns->all);
    *column = wanted;
    return column;
}

static void add_answered(const struct columns *columns, struct buf *out,
                         const ProtobufCFieldDescriptor *field, const void *value)
{
    bool json = columns->format == FORMAT_JSON;
    if (field->type == PROTOBUF_C_TYPE_BYTES && json) {
        base64_add(out, pb_slice(*(const ProtobufCBinaryData *)value), BASE64_STANDARD);
    } else if (field->type == PROTOBUF_C_TYPE_BYTES) {
        output_add_quoted(out, pb_slice(*(const ProtobufCBinaryData *)value));
    } else if (field->type == PROTOBUF_C_TYPE_STRING && !json) {
        output_add_quoted(out, slice_str(*(const char *const *)value));
    } else if (field->type == PROTOBUF_C_TYPE_ENUM && !json) {
        buf_add_str(
            out,
            protobuf_c_enum_descriptor_get_value(field->descriptor, *(const int *)value)->name);
    } else {
        add_plain(out, field, value);
    }
    buf_add_u8(out, ' ');
}

static void collect_answered(struct columns *columns, const char *prefix, const ProtobufCMessage *m)
{
    /* The format `fields` lacks these, or has them as lists. */
    static const char lacking[] = " dbSizeInUse errors compact_revision watch_id ";
    for (unsigned i = 0; i < m->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &m->descriptor->fields[i];
        bool fields = columns->format == FORMAT_FIELDS;
        const char *listed = strstr(lacking, field->name);
        if (listed != NULL && listed[-1] == ' ' && (fields || field->name[0] == 'w')) {
            continue;
        }
        struct column *column = field->type == PROTOBUF_C_TYPE_MESSAGE
                                    ? NULL
                                    : column_of(columns, prefix, slice_str(field->name), true);
        for (size_t k = 0; k < field_count(m, field); k++) {
            const void *value = field_at(m, field, k);
            if (column == NULL) {
                bool previous = fields && strncmp(field->name, "prev_", 5) == 0;
                collect_answered(columns, previous ? "prev" : prefix,
                                 *(const ProtobufCMessage *const *)value);
            } else if (!field_is_default(field, value)) {
                add_answered(columns, &column->answered, field, value);
            }
        }
    }
}

static void add_printed(struct columns *columns, struct slice name, struct slice value)
{
    static const char *const defaults[] = {"", "\"\"", "0", "false", "PUT", "READ"};
    struct column *column = column_of(columns, "", name, false);
    for (size_t i = 0; i < sizeof(defaults) / sizeof(defaults[0]); i++) {
        column = slice_eq_str(value, defaults[i]) ? NULL : column;
    }
    if (column != NULL) {
        buf_add_slice(&column->printed, value);
        buf_add_u8(&column->printed, ' ');
    }
}

/* Returns false if the line is no JSON. */
static bool collect_json(struct columns *columns, struct slice line)
{
    struct json_reader r;
    struct slice name = {NULL, 0};
    json_reader_init(&r, line);
    while (json_next(&r) > JSON_END) {
        if (r.token == JSON_KEY) {
            name = r.text;
        } else if (r.token == JSON_STRING || r.token == JSON_NUMBER || r.token == JSON_TRUE) {
            add_printed(columns, name, r.token == JSON_TRUE ? slice_str("true") : r.text);
        }
    }
    return r.token == JSON_END;
}

static void check_fields(const struct invocation *c, const void *const *responses, size_t count)
{
    struct columns columns = {.mem = c->nested->out.mem, .format = c->format};
    bool sound = true;
    for (size_t i = 0; i < count; i++) {
        collect_answered(&columns, "", responses[i]);
    }
    for (struct slice rest = buf_slice(&c->nested->out); rest.len > 0 && sound;) {
        struct slice line = slice_cut(&rest, '\n');
        if (c->format == FORMAT_JSON) {
            sound = collect_json(&columns, line);
        } else {
            struct slice name = slice_cut(&line, ' ');
            name.len -= name.len > 0;
            add_printed(&columns, name, slice_from(line, slice_starts_with(line, ":  ") ? 3 : 2));
        }
    }
    invocation_check(c, sound, "has printed no JSON", slice_of(NULL, 0));
    for (size_t i = 0; i < columns.all.count; i++) {
        struct column *column = &columns.all.items[i];
        if (!slice_eq(buf_slice(&column->answered), buf_slice(&column->printed))) {
            buf_printf(&column->answered, "as %s", column->name);
            invocation_check(c, false, "has not printed the answer", buf_slice(&column->answered));
        }
        buf_fini(&column->answered);
        buf_fini(&column->printed);
    }
    mem_free(columns.mem, columns.all.items);
}

/* The checks ------------------------------------------------------------------------------------*/

static void add_shown(struct buf *out, const char *label, struct slice text)
{
    buf_add_str(out, text.len > 0 ? label : "");
    buf_add(out, text.ptr, text.len < SHOWN_BYTES ? text.len : SHOWN_BYTES);
}

void invocation_check(const struct invocation *c, bool held, const char *what,
                      struct slice expected)
{
    const struct nested *n = c->nested;
    struct buf text = {.mem = n->out.mem};
    for (size_t i = 0; i < n->word_count && !held; i++) {
        buf_printf(&text, "%.40s ", n->words[i]);
    }
    if (!held) {
        buf_add_str(&text, what);
        add_shown(&text, "; expected: ", expected);
        add_shown(&text, "; output: ", buf_slice(&n->out));
        add_shown(&text, "; errors: ", buf_slice(&n->err));
        buf_printf(&text, "; exit code: %d", n->code);
    }
    activity_check(n->activity, LOAD_CHECK_COMMAND, held, "%.*s", (int)text.len,
                   (const char *)text.ptr);
    buf_fini(&text);
}

void invocation_check_output(const struct invocation *c, const void *const *responses, size_t count)
{
    struct slice printed = buf_slice(&c->nested->out);
    struct buf expected = {.mem = c->nested->out.mem};
    if (c->format == FORMAT_JSON || c->format == FORMAT_FIELDS) {
        check_fields(c, responses, count);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        if (c->format == FORMAT_PROTOBUF) {
            pb_pack(responses[i], &expected);
        } else {
            output_add_simple(c, &expected, responses[i]);
        }
    }
    buf_add_str(&expected, c->format == FORMAT_TABLE ? ANY_BYTES : "");
    invocation_check(
        c,
        slice_eq(printed, buf_slice(&expected)) ||
            (c->format != FORMAT_PROTOBUF && invocation_matches(printed, buf_slice(&expected))),
        "has not printed the answer", buf_slice(&expected));
    buf_fini(&expected);
}
