/* Prints answers in etcdctl's formats: `simple` is here, `json` in pb/json.c, `fields` in
 * print_fields.c, tables in print_table.c; `protobuf` is the encoded answer itself. */
#include "backup/files.h"
#include "base/json.h"
#include "base/text.h"
#include "pb/json.h"
#include "private.h"
#include "text.h"

static const char *const formats[] = {"fields", "json", "protobuf", "simple", "table"};

bool print_is(const struct ctl *ctl, const char *format)
{
    return strcmp(flag_text(&ctl->flags, F_WRITE_OUT), format) == 0;
}

int print_check_format(struct ctl *ctl)
{
    for (size_t i = 0; i < sizeof(formats) / sizeof(formats[0]); i++) {
        if (print_is(ctl, formats[i])) {
            return 0;
        }
    }
    ctl_fail(ctl, EXIT_FEATURE, "unsupported output format");
    return ERR_USAGE;
}

void print_unsupported(struct ctl *ctl)
{
    ctl_fail(ctl, EXIT_FEATURE, "%s not supported as output format",
             flag_text(&ctl->flags, F_WRITE_OUT));
}

bool print_whole(struct ctl *ctl, const ProtobufCMessage *answer)
{
    struct buf out;
    bool json = print_is(ctl, "json");
    if (!json && !print_is(ctl, "protobuf")) {
        return false;
    }
    buf_init(&out, ctl->mem);
    if (json) {
        struct json writer;
        json_init(&writer, &out);
        pb_json_write(&writer, answer);
        buf_add_u8(&out, '\n');
    } else {
        pb_pack(answer, &out);
    }
    ctl_print(ctl, buf_slice(&out));
    buf_fini(&out);
    return true;
}

static void add_bytes(struct ctl *ctl, struct buf *out, ProtobufCBinaryData bytes)
{
    if (!flag_bool(&ctl->flags, F_HEX)) {
        buf_add(out, bytes.data, bytes.len);
    } else {
        for (size_t i = 0; i < bytes.len; i++) {
            buf_printf(out, "\\x%02x", bytes.data[i]);
        }
    }
    buf_add_u8(out, '\n');
}

void print_add_kv(struct ctl *ctl, struct buf *out, const Mvccpb__KeyValue *kv)
{
    if (!flag_bool(&ctl->flags, F_PRINT_VALUE_ONLY)) {
        add_bytes(ctl, out, kv->key);
    }
    add_bytes(ctl, out, kv->value);
}

static void print_kvs(struct ctl *ctl, const char *before, Mvccpb__KeyValue *const *kvs,
                      size_t count)
{
    struct buf out;
    buf_init(&out, ctl->mem);
    buf_add_str(&out, before);
    for (size_t i = 0; i < count; i++) {
        print_add_kv(ctl, &out, kvs[i]);
    }
    ctl_print(ctl, buf_slice(&out));
    buf_fini(&out);
}

void print_put(struct ctl *ctl, const Etcdserverpb__PutResponse *answer)
{
    if (print_is(ctl, "simple")) {
        print_kvs(ctl, "OK\n", &answer->prev_kv, answer->prev_kv != NULL ? 1 : 0);
    } else if (print_is(ctl, "fields")) {
        fields_put(ctl, answer);
    } else if (!print_whole(ctl, &answer->base)) {
        print_unsupported(ctl);
        return;
    }
    ctl_exit(ctl, EXIT_OK);
}

/* Prints the result of one operation of a transaction in the format of the command for that
 * operation. */
static void print_response(struct ctl *ctl, const Etcdserverpb__ResponseOp *op)
{
    switch (op->response_case) {
    case ETCDSERVERPB__RESPONSE_OP__RESPONSE_RESPONSE_PUT: {
        Mvccpb__KeyValue *prev = op->response_put->prev_kv;
        print_kvs(ctl, "\nOK\n", &prev, prev != NULL ? 1 : 0);
        break;
    }
    case ETCDSERVERPB__RESPONSE_OP__RESPONSE_RESPONSE_RANGE:
        print_kvs(ctl, "\n", op->response_range->kvs, op->response_range->n_kvs);
        break;
    case ETCDSERVERPB__RESPONSE_OP__RESPONSE_RESPONSE_DELETE_RANGE:
        ctl_printf(ctl, "\n%lld\n", (long long)op->response_delete_range->deleted);
        print_kvs(ctl, "", op->response_delete_range->prev_kvs,
                  op->response_delete_range->n_prev_kvs);
        break;
    default: break; /* quoratectl sends no operations of other kinds in a transaction */
    }
}

void print_txn(struct ctl *ctl, const Etcdserverpb__TxnResponse *answer)
{
    if (print_is(ctl, "simple")) {
        ctl_printf(ctl, answer->succeeded ? "SUCCESS\n" : "FAILURE\n");
        for (size_t i = 0; i < answer->n_responses; i++) {
            print_response(ctl, answer->responses[i]);
        }
    } else if (print_is(ctl, "fields")) {
        fields_txn(ctl, answer);
    } else if (!print_whole(ctl, &answer->base)) {
        print_unsupported(ctl);
        return;
    }
    ctl_exit(ctl, EXIT_OK);
}

static const char *alarm_name(int type)
{
    return type == ETCDSERVERPB__ALARM_TYPE__NOSPACE   ? "NOSPACE"
           : type == ETCDSERVERPB__ALARM_TYPE__CORRUPT ? "CORRUPT"
                                                       : "NONE";
}

/* Prints alarms. The `fields` of 3.4 lack the header of the answer; that etcdctl panics there. */
void print_alarms(struct ctl *ctl, const Etcdserverpb__AlarmResponse *answer)
{
    bool simple = print_is(ctl, "simple");
    if (simple || print_is(ctl, "fields")) {
        if (!simple && ctl->minor >= 5) {
            struct buf out = {.mem = ctl->mem};
            fields_header(&out, answer->header);
            ctl_print(ctl, buf_slice(&out));
            buf_fini(&out);
        }
        for (size_t i = 0; i < answer->n_alarms; i++) {
            ctl_printf(ctl,
                       simple ? "memberID:%llu alarm:%s \n"
                              : "\"MemberID\" : %llu\n\"AlarmType\" : %s\n\n",
                       (unsigned long long)answer->alarms[i]->memberid,
                       alarm_name((int)answer->alarms[i]->alarm));
        }
    } else if (!print_whole(ctl, &answer->base)) {
        print_unsupported(ctl);
        return;
    }
    ctl_exit(ctl, EXIT_OK);
}

bool print_found(struct ctl *ctl, const Etcdserverpb__RangeResponse *answer)
{
    if (print_is(ctl, "simple")) {
        print_kvs(ctl, "", answer->kvs, answer->n_kvs);
    } else if (print_is(ctl, "fields")) {
        fields_range(ctl, answer);
    } else if (!print_whole(ctl, &answer->base)) {
        print_unsupported(ctl);
        return false;
    }
    return true;
}

void print_range(struct ctl *ctl, const Etcdserverpb__RangeResponse *answer)
{
    if (print_found(ctl, answer)) {
        ctl_exit(ctl, EXIT_OK);
    }
}

void print_delete(struct ctl *ctl, const Etcdserverpb__DeleteRangeResponse *answer)
{
    if (print_is(ctl, "simple")) {
        ctl_printf(ctl, "%lld\n", (long long)answer->deleted);
        print_kvs(ctl, "", answer->prev_kvs, answer->n_prev_kvs);
    } else if (print_is(ctl, "fields")) {
        fields_delete(ctl, answer);
    } else if (!print_whole(ctl, &answer->base)) {
        print_unsupported(ctl);
        return;
    }
    ctl_exit(ctl, EXIT_OK);
}

static void join(struct buf *out, char *const *items, size_t count, const char *between)
{
    for (size_t i = 0; i < count; i++) {
        buf_printf(out, "%s%s", i > 0 ? between : "", items[i]);
    }
}

void print_member_columns(const Etcdserverpb__Member *member, struct buf *columns)
{
    buf_printf(&columns[0], "%llx", (unsigned long long)member->id);
    buf_add_str(&columns[1], *member->name != '\0' ? "started" : "unstarted");
    buf_add_str(&columns[2], member->name);
    join(&columns[3], member->peerurls, member->n_peerurls, ",");
    join(&columns[4], member->clienturls, member->n_clienturls, ",");
    buf_add_str(&columns[5], member->islearner ? "true" : "false");
    buf_add_str(&columns[5], member->autopromote ? ", waits for promotion" : "");
}

static void status_columns(const struct ctl *ctl, struct slice endpoint,
                           const Newerpb__StatusResponse *status, struct buf *column)
{
    uint64_t member = status->header != NULL ? status->header->member_id : 0;
    uint64_t size = (uint64_t)status->dbsize;
    uint64_t used = (uint64_t)status->dbsizeinuse;
    buf_add_slice(column++, endpoint);
    buf_printf(column++, "%llx", (unsigned long long)member);
    buf_add_str(column++, status->version);
    if (ctl->minor >= 6) {
        buf_add_str(column++, status->storageversion);
    }
    text_size(column++, size);
    if (ctl->minor >= 6) {
        text_size(column++, used);
        buf_printf(column++, "%d%%", used < size ? 100 - (int)(used * 100 / size) : 0);
        text_size(column++, (uint64_t)status->dbsizequota);
    }
    buf_add_str(column++, status->leader == member ? "true" : "false");
    buf_add_str(column++, status->islearner ? "true" : "false");
    buf_printf(column++, "%llu", (unsigned long long)status->raftterm);
    buf_printf(column++, "%llu", (unsigned long long)status->raftindex);
    buf_printf(column++, "%llu", (unsigned long long)status->raftappliedindex);
    join(column++, status->errors, status->n_errors, ", ");
    if (ctl->minor >= 6) {
        const Newerpb__DowngradeInfo *downgrade = status->downgradeinfo;
        buf_add_str(column++, downgrade != NULL ? downgrade->targetversion : "");
        buf_add_str(column, downgrade != NULL && downgrade->enabled ? "true" : "false");
    }
}

static struct buf *cells_new(struct ctl *ctl, size_t count)
{
    struct buf *cells = mem_zalloc(ctl->mem, count, sizeof(*cells));
    for (size_t i = 0; i < count; i++) {
        buf_init(&cells[i], ctl->mem);
    }
    return cells;
}

static void cells_free(struct ctl *ctl, struct buf *cells, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        buf_fini(&cells[i]);
    }
    mem_free(ctl->mem, cells);
}

/* Prints all rows of a table except the first, which has the titles. */
static void print_rows(struct ctl *ctl, const struct buf *cells, size_t rows, size_t columns)
{
    struct buf out;
    buf_init(&out, ctl->mem);
    for (size_t i = columns; i < rows * columns; i++) {
        buf_add_str(&out, text_comma(i % columns));
        buf_add_slice(&out, buf_slice(&cells[i]));
        buf_add_str(&out, i % columns == columns - 1 ? "\n" : "");
    }
    ctl_print(ctl, buf_slice(&out));
    buf_fini(&out);
}

static void print_cells(struct ctl *ctl, struct buf *cells, size_t rows, size_t columns,
                        const char *const *titles)
{
    for (size_t i = 0; i < columns; i++) {
        buf_add_str(&cells[i], titles[i]);
    }
    if (print_is(ctl, "simple")) {
        print_rows(ctl, cells, rows, columns);
    } else {
        table_print(ctl, cells, rows, columns);
    }
    cells_free(ctl, cells, rows * columns);
}

void print_members(struct ctl *ctl, const Etcdserverpb__MemberListResponse *answer)
{
    static const char *const titles[MEMBER_COLUMNS] = {"ID",         "STATUS",       "NAME",
                                                       "PEER ADDRS", "CLIENT ADDRS", "IS LEARNER"};
    if (print_is(ctl, "fields")) {
        fields_members(ctl, answer);
    } else if (ctl->minor >= 5 && print_is(ctl, "json") && flag_bool(&ctl->flags, F_HEX) &&
               answer->header != NULL) {
        print_members_in_hex(ctl, answer);
    } else if (!print_whole(ctl, &answer->base)) {
        size_t rows = answer->n_members + 1;
        struct buf *cells = cells_new(ctl, rows * MEMBER_COLUMNS);
        for (size_t i = 0; i < answer->n_members; i++) {
            print_member_columns(answer->members[i], &cells[(i + 1) * MEMBER_COLUMNS]);
        }
        print_cells(ctl, cells, rows, MEMBER_COLUMNS, titles);
    }
    ctl_exit(ctl, EXIT_OK);
}

void print_snapshot(struct ctl *ctl, const struct backup_status *status)
{
    static const char *const titles[] = {"HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE"};
    const unsigned long long hash = status->hash;
    const unsigned long long keys = status->keys;
    const unsigned long long size = status->size;
    if (print_is(ctl, "json")) {
        ctl_printf(ctl, "{\"hash\":%llu,\"revision\":%lld,\"totalKey\":%llu,\"totalSize\":%llu}\n",
                   hash, (long long)status->revision, keys, size);
    } else if (print_is(ctl, "fields")) {
        ctl_printf(ctl, "\"Hash\" : %llu\n\"Revision\" : %lld\n\"Keys\" : %llu\n\"Size\" : %llu\n",
                   hash, (long long)status->revision, keys, size);
    } else if (print_is(ctl, "protobuf")) {
        print_unsupported(ctl);
        return;
    } else {
        struct buf *cells = cells_new(ctl, 8);
        buf_printf(&cells[4], "%llx", hash);
        buf_printf(&cells[5], "%lld", (long long)status->revision);
        buf_printf(&cells[6], "%llu", keys);
        text_size(&cells[7], size);
        print_cells(ctl, cells, 2, 4, titles);
    }
    ctl_exit(ctl, EXIT_OK);
}

void print_change(struct ctl *ctl, const ProtobufCMessage *answer, const char *verb,
                  uint64_t member, uint64_t cluster)
{
    if (print_is(ctl, "simple")) {
        ctl_printf(ctl, "Member %16llx %s cluster %16llx\n", (unsigned long long)member, verb,
                   (unsigned long long)cluster);
    } else if (!print_whole(ctl, answer)) {
        print_unsupported(ctl);
    }
}

void print_move_leader(struct ctl *ctl, const Etcdserverpb__MoveLeaderResponse *answer,
                       uint64_t from)
{
    if (print_is(ctl, "simple")) {
        ctl_printf(ctl, "Leadership transferred from %llx to %llx\n", (unsigned long long)from,
                   (unsigned long long)ctl->member);
    } else if (!print_whole(ctl, &answer->base)) {
        print_unsupported(ctl);
        return;
    }
    ctl_exit(ctl, EXIT_OK);
}

/* Returns the answer of the endpoint with index i; NULL if its call failed. */
static const ProtobufCMessage *answer_of(const struct ctl *ctl, size_t i)
{
    const struct session *session = ctl->answers[i];
    return session == NULL ? NULL : session->call.response;
}

static const Etcdserverpb__StatusResponse *status_of(const struct ctl *ctl, size_t i)
{
    return (const Etcdserverpb__StatusResponse *)answer_of(ctl, i);
}

static const Etcdserverpb__HashKVResponse *hash_of(const struct ctl *ctl, size_t i)
{
    return (const Etcdserverpb__HashKVResponse *)answer_of(ctl, i);
}

/* Prints an array with an object for each endpoint, which has the endpoint's answer under
 * `name`. */
static void json_answers(struct ctl *ctl, const char *name)
{
    struct buf out;
    struct json json;
    buf_init(&out, ctl->mem);
    json_init(&json, &out);
    json_array(&json);
    for (size_t i = 0; i < ctl->endpoint_count; i++) {
        const ProtobufCMessage *answer = answer_of(ctl, i);
        if (answer == NULL) {
            continue;
        }
        json_object(&json);
        json_key(&json, "Endpoint");
        json_str(&json, ctl->endpoints[i]);
        json_key(&json, name);
        ProtobufCMessage *newer = newer_answer(ctl, answer);
        pb_json_write(&json, newer);
        pb_free(ctl->mem, newer);
        json_object_end(&json);
    }
    json_array_end(&json);
    buf_add_u8(&out, '\n');
    ctl_print(ctl, buf_slice(&out));
    buf_fini(&out);
}

static void cells_statuses(struct ctl *ctl)
{
    static const char *const titles[] = {"ENDPOINT",  "ID",         "VERSION",
                                         "DB SIZE",   "IS LEADER",  "IS LEARNER",
                                         "RAFT TERM", "RAFT INDEX", "RAFT APPLIED INDEX",
                                         "ERRORS"};
    static const char *const newer_titles[] = {"ENDPOINT",
                                               "ID",
                                               "VERSION",
                                               "STORAGE VERSION",
                                               "DB SIZE",
                                               "IN USE",
                                               "PERCENTAGE NOT IN USE",
                                               "QUOTA",
                                               "IS LEADER",
                                               "IS LEARNER",
                                               "RAFT TERM",
                                               "RAFT INDEX",
                                               "RAFT APPLIED INDEX",
                                               "ERRORS",
                                               "DOWNGRADE TARGET VERSION",
                                               "DOWNGRADE ENABLED"};
    size_t columns = (ctl->minor >= 6 ? sizeof(newer_titles) : sizeof(titles)) / sizeof(titles[0]);
    size_t rows = 1;
    struct buf *cells = cells_new(ctl, (ctl->endpoint_count + 1) * columns);
    for (size_t i = 0; i < ctl->endpoint_count; i++) {
        const Etcdserverpb__StatusResponse *status = status_of(ctl, i);
        if (status != NULL) {
            Newerpb__StatusResponse *newer = newer_answer(ctl, &status->base);
            status_columns(ctl, ctl->endpoints[i], newer, &cells[rows * columns]);
            pb_free(ctl->mem, &newer->base);
            rows++;
        }
    }
    print_cells(ctl, cells, rows, columns, ctl->minor >= 6 ? newer_titles : titles);
}

void print_statuses(struct ctl *ctl)
{
    if (print_is(ctl, "json")) {
        json_answers(ctl, "Status");
    } else if (print_is(ctl, "fields")) {
        for (size_t i = 0; i < ctl->endpoint_count; i++) {
            const Etcdserverpb__StatusResponse *status = status_of(ctl, i);
            if (status != NULL) {
                fields_status(ctl, ctl->endpoints[i], status);
            }
        }
    } else if (print_is(ctl, "protobuf")) {
        print_unsupported(ctl);
        return;
    } else {
        cells_statuses(ctl);
    }
    ctl_tell_unreached(ctl);
    ctl_exit(ctl, ctl->failed ? EXIT_ERROR : EXIT_OK);
}

static void cells_hashes(struct ctl *ctl)
{
    static const char *const titles[] = {"ENDPOINT", "HASH", "HASH REVISION"};
    size_t columns = ctl->minor >= 6 ? 3 : 2;
    size_t rows = 1;
    struct buf *cells = cells_new(ctl, (ctl->endpoint_count + 1) * columns);
    for (size_t i = 0; i < ctl->endpoint_count; i++) {
        const Etcdserverpb__HashKVResponse *hash = hash_of(ctl, i);
        if (hash != NULL) {
            buf_add_slice(&cells[rows * columns], ctl->endpoints[i]);
            buf_printf(&cells[rows * columns + 1], "%u", (unsigned)hash->hash);
            if (ctl->minor >= 6) {
                Newerpb__HashKVResponse *newer = newer_answer(ctl, &hash->base);
                buf_printf(&cells[rows * columns + 2], "%lld", (long long)newer->hash_revision);
                pb_free(ctl->mem, &newer->base);
            }
            rows++;
        }
    }
    print_cells(ctl, cells, rows, columns, titles);
}

void print_hashes(struct ctl *ctl)
{
    if (print_is(ctl, "json")) {
        json_answers(ctl, "HashKV");
    } else if (print_is(ctl, "fields")) {
        for (size_t i = 0; i < ctl->endpoint_count; i++) {
            const Etcdserverpb__HashKVResponse *hash = hash_of(ctl, i);
            if (hash != NULL) {
                fields_hash(ctl, ctl->endpoints[i], hash);
            }
        }
    } else if (print_is(ctl, "protobuf")) {
        print_unsupported(ctl);
        return;
    } else {
        cells_hashes(ctl);
    }
    if (ctl->failed) {
        struct slice error = ctl_error(ctl->last_failed);
        ctl_fail(ctl, EXIT_ERROR, "%.*s", (int)error.len, (const char *)error.ptr);
    } else {
        ctl_exit(ctl, EXIT_OK);
    }
}

static void json_healths(struct ctl *ctl)
{
    struct buf out;
    struct json json;
    buf_init(&out, ctl->mem);
    json_init(&json, &out);
    json_array(&json);
    for (size_t i = 0; i < ctl->endpoint_count; i++) {
        const struct health *health = &ctl->healths[i];
        json_object(&json);
        json_key(&json, "endpoint");
        json_str(&json, health->endpoint);
        json_key(&json, "health");
        json_bool(&json, health->error.len == 0);
        json_key(&json, "took");
        json_cstr(&json, health->took);
        if (health->error.len > 0) {
            json_key(&json, "error");
            json_str(&json, buf_slice(&health->error));
        }
        json_object_end(&json);
    }
    json_array_end(&json);
    buf_add_u8(&out, '\n');
    ctl_print(ctl, buf_slice(&out));
    buf_fini(&out);
}

/* Prints the health of the endpoints to standard error, as etcdctl does. That of 3.5 uses standard
 * output for the healthy ones. */
static void simple_healths(struct ctl *ctl)
{
    for (size_t i = 0; i < ctl->endpoint_count; i++) {
        const struct health *health = &ctl->healths[i];
        if (health->error.len == 0) {
            (ctl->minor >= 5 ? ctl_printf : ctl_warn)(
                ctl, "%.*s is healthy: successfully committed proposal: took = %s\n",
                (int)health->endpoint.len, (const char *)health->endpoint.ptr, health->took);
        } else {
            ctl_warn(ctl, "%.*s is unhealthy: failed to commit proposal: %.*s\n",
                     (int)health->endpoint.len, (const char *)health->endpoint.ptr,
                     (int)health->error.len, (const char *)health->error.ptr);
        }
    }
}

static void table_healths(struct ctl *ctl)
{
    static const char *const titles[] = {"ENDPOINT", "HEALTH", "TOOK", "ERROR"};
    size_t rows = ctl->endpoint_count + 1;
    struct buf *cells = cells_new(ctl, rows * 4);
    for (size_t i = 0; i < ctl->endpoint_count; i++) {
        const struct health *health = &ctl->healths[i];
        struct buf *row = &cells[(i + 1) * 4];
        buf_add_slice(&row[0], health->endpoint);
        buf_add_str(&row[1], health->error.len == 0 ? "true" : "false");
        buf_add_str(&row[2], health->took);
        buf_add_slice(&row[3], buf_slice(&health->error));
    }
    print_cells(ctl, cells, rows, 4, titles);
}

void print_healths(struct ctl *ctl)
{
    if (print_is(ctl, "json")) {
        json_healths(ctl);
    } else if (print_is(ctl, "simple")) {
        simple_healths(ctl);
    } else if (print_is(ctl, "fields")) {
        for (size_t i = 0; i < ctl->endpoint_count; i++) {
            fields_health(ctl, &ctl->healths[i]);
        }
    } else if (print_is(ctl, "table")) {
        table_healths(ctl);
    } else {
        print_unsupported(ctl);
        return;
    }
    if (ctl->failed) {
        ctl_fail(ctl, EXIT_ERROR, "unhealthy cluster");
    } else {
        ctl_exit(ctl, EXIT_OK);
    }
}
