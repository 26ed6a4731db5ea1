/* Draws the commands of etcdctl for keys, each with the request that it stands for. */
#include "base/macros.h"
#include "base/text.h"
#include "etcdctl.h"
#include "journal/command.h"
#include "scenario/target.h"

#define OPS_MAX 2 /* in a branch of a transaction, and its comparisons */

static int minor_of(const struct etcdctl *e)
{
    return target_api_minor(timeline_of(e)->journal->options.target);
}

static ProtobufCBinaryData bytes_of(const char *text)
{
    return pb_bytes(slice_str(text));
}

/* Keys and values -------------------------------------------------------------------------------*/

static const char *draw_oddity(struct etcdctl *e)
{
    static const char *const oddities[] = {" a b", "'s", "\"q\"", "\\n",      "\n",  "\t",
                                           "=",    "%s", "(",     "\xc3\xa9", "\xff"};
    return PICK(e, oddities);
}

static const char *draw_key(struct etcdctl *e)
{
    int number = (int)rng_range(&e->rng, 1, 3);
    return text_printf(timeline_of(e)->journal->mem, KEY_PREFIX "%d%s", number,
                       one_in(e, 5) ? draw_oddity(e) : "");
}

static const char *draw_value(struct etcdctl *e)
{
    if (one_in(e, 10)) {
        return "";
    }
    return text_printf(timeline_of(e)->journal->mem, "%s-%llu%s", e->instance->spec->name,
                       (unsigned long long)++e->values, one_in(e, 3) ? draw_oddity(e) : "");
}

/* Returns the first key after all that have the prefix. */
static ProtobufCBinaryData end_of_prefix(struct etcdctl *e, const char *prefix)
{
    struct buf end = {.mem = timeline_of(e)->mem};
    buf_add_str(&end, prefix);
    while (end.ptr[end.len - 1] == 0xff) {
        end.len--;
    }
    end.ptr[end.len - 1]++;
    return pb_bytes(buf_slice(&end));
}

int64_t etcdctl_revision(struct etcdctl *e)
{
    int64_t newest = MAX(known_change(&timeline_of(e)->journal->calls, "", 1, INT64_MAX),
                         known_change(e->command->client->log, "", 1, INT64_MAX));
    int64_t revision = newest - ONE_OF(&e->rng, 0, 1, 5, 30);
    return revision > 1 ? revision : 1;
}

/* Operations ------------------------------------------------------------------------------------*/

static Etcdserverpb__PutRequest *draw_put(struct etcdctl *e, const char *key, uint64_t lease)
{
    Etcdserverpb__PutRequest *put = mem_alloc(timeline_of(e)->mem, sizeof(*put));
    etcdserverpb__put_request__init(put);
    etcdctl_add(e, "%s", key);
    put->key = bytes_of(key);
    put->ignore_value = etcdctl_option(e, 10, "--ignore-value");
    if (!put->ignore_value) {
        const char *value = draw_value(e);
        etcdctl_add(e, "%s", value);
        put->value = bytes_of(value);
    }
    put->prev_kv = etcdctl_option(e, 2, "--prev-kv");
    put->lease = (int64_t)lease;
    if (lease != 0) {
        etcdctl_add(e, "--lease=%llx", (unsigned long long)lease);
    } else {
        put->ignore_lease = etcdctl_option(e, 10, "--ignore-lease");
    }
    return put;
}

/* Appends a key, a prefix or a range, and sets the fields for it. */
static void draw_range(struct etcdctl *e, const char *key, ProtobufCBinaryData *start,
                       ProtobufCBinaryData *end)
{
    uint64_t shape = rng_below(&e->rng, 6);
    key = shape == 0 ? KEY_PREFIX : key;
    etcdctl_add(e, "%s", key);
    *start = bytes_of(key);
    if (shape <= 1) {
        etcdctl_add(e, "--prefix");
        *end = end_of_prefix(e, key);
    } else if (shape == 2) {
        etcdctl_add(e, KEY_PREFIX "3");
        *end = bytes_of(KEY_PREFIX "3");
    }
}

static void draw_order(struct etcdctl *e, Etcdserverpb__RangeRequest *range)
{
    static const char *const targets[] = {"KEY", "VERSION", "create", "MODIFY", "value"};
    static const char *const orders[] = {"", "ASCEND", "descend"};
    range->sort_target = (Etcdserverpb__RangeRequest__SortTarget)rng_below(&e->rng, COUNT(targets));
    range->sort_order = (Etcdserverpb__RangeRequest__SortOrder)rng_below(&e->rng, COUNT(orders));
    etcdctl_add(e, "--sort-by=%s", targets[range->sort_target]);
    etcdctl_add(e, "--order=%s", orders[range->sort_order]);
    /* The client library leaves out the order that the keys have anyway. */
    if (range->sort_target == ETCDSERVERPB__RANGE_REQUEST__SORT_TARGET__KEY &&
        range->sort_order == ETCDSERVERPB__RANGE_REQUEST__SORT_ORDER__ASCEND) {
        range->sort_order = ETCDSERVERPB__RANGE_REQUEST__SORT_ORDER__NONE;
    }
}

static void draw_revision_option(struct etcdctl *e, uint64_t n, const char *flag, int64_t *field)
{
    if (one_in(e, n)) {
        *field = etcdctl_revision(e);
        etcdctl_add(e, "%s=%lld", flag, (long long)*field);
    }
}

static Etcdserverpb__RangeRequest *draw_get(struct etcdctl *e, const char *key)
{
    Etcdserverpb__RangeRequest *range = mem_alloc(timeline_of(e)->mem, sizeof(*range));
    etcdserverpb__range_request__init(range);
    draw_range(e, key, &range->key, &range->range_end);
    if (range->range_end.len == 0 && etcdctl_option(e, 4, "--from-key")) {
        range->range_end = pb_bytes(slice_of("", 1));
    }
    range->limit = etcdctl_option(e, 4, "--limit=2") ? 2 : 0;
    range->serializable = etcdctl_option(e, 3, "--consistency=s");
    range->keys_only = etcdctl_option(e, 8, "--keys-only");
    if (one_in(e, 4)) {
        draw_order(e, range);
    }
    if (minor_of(e) >= 6) {
        /* A minimum above its maximum would be rejected. */
        draw_revision_option(e, 10, "--min-mod-rev", &range->min_mod_revision);
        draw_revision_option(e, 10, "--max-create-rev", &range->max_create_revision);
    }
    if (minor_of(e) >= 6 && range->min_mod_revision == 0 && range->max_create_revision == 0) {
        draw_revision_option(e, 10, "--max-mod-rev", &range->max_mod_revision);
        draw_revision_option(e, 10, "--min-create-rev", &range->min_create_revision);
    }
    return range;
}

static Etcdserverpb__DeleteRangeRequest *draw_del(struct etcdctl *e, const char *key)
{
    Etcdserverpb__DeleteRangeRequest *del = mem_alloc(timeline_of(e)->mem, sizeof(*del));
    size_t key_at = e->words.count;
    etcdserverpb__delete_range_request__init(del);
    draw_range(e, key, &del->key, &del->range_end);
    if (minor_of(e) >= 6 && e->words.count > key_at + 1 && e->words.items[key_at + 1][0] != '-') {
        etcdctl_add(e, "--range"); /* or else it warns and waits */
    }
    del->prev_kv = etcdctl_option(e, 2, "--prev-kv");
    return del;
}

/* Commands with one operation -------------------------------------------------------------------*/

static void draw_format(struct etcdctl *e)
{
    struct etcdctl_command *c = e->command;
    c->format = (enum etcdctl_format)ONE_OF(&e->rng, OUTPUT_JSON, OUTPUT_SIMPLE, OUTPUT_SIMPLE,
                                            OUTPUT_FIELDS, OUTPUT_PROTOBUF);
    c->prints_hex = c->format == OUTPUT_SIMPLE && etcdctl_option(e, 4, "--hex");
}

void etcdctl_put_leased(struct etcdctl *e, uint64_t lease)
{
    etcdctl_begin(e, COMMAND_UNARY, METHOD_PUT, "put");
    const Etcdserverpb__PutRequest *put = draw_put(e, draw_key(e), lease);
    if (put->value.len > 0 && one_in(e, 6)) {
        /* The value, which is the third word, can come from stdin instead. */
        e->instance->process.input = pb_slice(put->value);
        memmove(e->words.items + 2, e->words.items + 3, (--e->words.count - 2) * sizeof(char *));
    }
    etcdctl_expect(e, &put->base);
    draw_format(e);
}

void etcdctl_put(struct etcdctl *e)
{
    etcdctl_put_leased(e, 0);
}

void etcdctl_get(struct etcdctl *e)
{
    struct etcdctl_command *c = e->command;
    etcdctl_begin(e, COMMAND_UNARY, METHOD_RANGE, "get");
    Etcdserverpb__RangeRequest *range = draw_get(e, draw_key(e));
    draw_revision_option(e, 4, "--rev", &range->revision);
    draw_format(e);
    c->prints_only_values =
        c->format == OUTPUT_SIMPLE && etcdctl_option(e, 4, "--print-value-only");
    if (c->format == OUTPUT_FIELDS && minor_of(e) >= 5 && !range->keys_only) {
        range->count_only = etcdctl_option(e, 3, "--count-only");
    }
    bool has_sort_target = range->sort_target != ETCDSERVERPB__RANGE_REQUEST__SORT_TARGET__KEY;
    if (minor_of(e) >= 7 && !(has_sort_target && avoids(e, AVOID_STREAM_SORT_TARGET)) &&
        etcdctl_option(e, 3, "--stream")) {
        c->method = METHOD_RANGE_STREAM;
    }
    etcdctl_expect(e, &range->base);
}

void etcdctl_del(struct etcdctl *e)
{
    etcdctl_begin(e, COMMAND_UNARY, METHOD_DELETE_RANGE, "del");
    etcdctl_expect(e, &draw_del(e, draw_key(e))->base);
    draw_format(e);
}

void etcdctl_compaction(struct etcdctl *e)
{
    Etcdserverpb__CompactionRequest request;
    etcdserverpb__compaction_request__init(&request);
    etcdctl_begin(e, COMMAND_UNARY, METHOD_COMPACT, "compaction");
    request.revision = etcdctl_revision(e);
    etcdctl_add(e, "%lld", (long long)request.revision);
    request.physical = etcdctl_option(e, 3, "--physical");
    etcdctl_expect(e, &request.base);
}

/* Commands that read lines ----------------------------------------------------------------------*/

static void add_double_quoted(const char *word, struct buf *out)
{
    buf_add_u8(out, '"');
    for (const uint8_t *at = (const uint8_t *)word; *at != '\0'; at++) {
        if (*at < ' ' || *at > '~') {
            buf_printf(out, "\\x%02x", *at);
        } else {
            buf_printf(out, "%s%c", *at == '"' || *at == '\\' ? "\\" : "", *at);
        }
    }
    buf_add_u8(out, '"');
}

/* Moves the words from this one on into a line of input, each in any quotes that it can have. */
static void move_to_input(struct etcdctl *e, size_t first, struct buf *input)
{
    for (size_t i = first; i < e->words.count; i++) {
        const char *word = e->words.items[i];
        bool needs_quotes = *word == '\0' || strpbrk(word, " \t\n'\"\xff") != NULL;
        bool has_quotes = needs_quotes || (i > first && one_in(e, 4));
        if (has_quotes && strpbrk(word, "'\n\xff") == NULL && one_in(e, 3) &&
            !avoids(e, AVOID_SINGLE_QUOTES)) {
            e->command->has_single_quotes = true;
            buf_printf(input, "'%s'", word);
        } else if (has_quotes) {
            add_double_quoted(word, input);
        } else {
            buf_add_str(input, word);
        }
        buf_add_u8(input, i + 1 < e->words.count ? ' ' : '\n');
    }
    e->words.count = first;
}

static Etcdserverpb__Compare *draw_compare(struct etcdctl *e, struct buf *input)
{
    static const char *const targets[][2] = {
        {"ver", "version"}, {"c", "create"}, {"m", "mod"}, {"val", "value"}, {"lease", "lease"}};
    static const char *const results[] = {"=", ">", "<", "!="};
    Etcdserverpb__Compare *compare = mem_alloc(timeline_of(e)->mem, sizeof(*compare));
    size_t target_count = COUNT(targets) - avoids(e, AVOID_ODD_COMPARISONS);
    const char *key = draw_key(e);
    etcdserverpb__compare__init(compare);
    compare->key = bytes_of(key);
    compare->target = (Etcdserverpb__Compare__CompareTarget)rng_below(&e->rng, target_count);
    compare->result = (Etcdserverpb__Compare__CompareResult)rng_below(&e->rng, COUNT(results));
    /* The union has its members in the order of the targets. */
    compare->target_union_case =
        (Etcdserverpb__Compare__TargetUnionCase)(ETCDSERVERPB__COMPARE__TARGET_UNION_VERSION +
                                                 (int)compare->target);
    buf_printf(input, "%s(", PICK(e, targets[compare->target]));
    add_double_quoted(key, input);
    buf_printf(input, ") %s ", results[compare->result]);
    if (compare->target == ETCDSERVERPB__COMPARE__COMPARE_TARGET__VALUE) {
        const char *value = draw_value(e);
        compare->value = bytes_of(value);
        add_double_quoted(value, input);
    } else {
        bool is_zero =
            compare->target == ETCDSERVERPB__COMPARE__COMPARE_TARGET__LEASE || one_in(e, 2);
        compare->version = is_zero ? 0 : etcdctl_revision(e);
        buf_printf(input, "\"%lld\"", (long long)compare->version);
    }
    buf_add_u8(input, '\n');
    return compare;
}

enum access {
    BOTH,
    ONLY_READS,
    ONLY_WRITES
};

/* Members diverge over a transaction that writes, if one of them refuses a read in it. */
static enum access draw_access(struct etcdctl *e)
{
    bool has_users = root_password(&timeline_of(e)->journal->calls, 0, timeline_of(e)->mem) != NULL;
    if (!has_users || !avoids(e, AVOID_TXN_READS)) {
        return BOTH;
    }
    return one_in(e, 3) ? ONLY_READS : ONLY_WRITES;
}

/* Returns the number of operations. Only the first may write, so that no key is written twice. */
static size_t draw_branch(struct etcdctl *e, Etcdserverpb__RequestOp **ops, enum access access,
                          struct buf *input)
{
    size_t count = (size_t)ONE_OF(&e->rng, 0, 1, 1, OPS_MAX, OPS_MAX);
    count = access == ONLY_WRITES ? MIN(count, 1) : count;
    for (size_t i = 0; i < count; i++) {
        Etcdserverpb__RequestOp *op = ops[i] = mem_alloc(timeline_of(e)->mem, sizeof(*op));
        size_t first = e->words.count;
        etcdserverpb__request_op__init(op);
        if (i > 0 || access == ONLY_READS || (access == BOTH && one_in(e, 4))) {
            etcdctl_add(e, "get");
            op->request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_RANGE;
            op->request_range = draw_get(e, draw_key(e));
        } else if (one_in(e, 4)) {
            etcdctl_add(e, "del");
            op->request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_DELETE_RANGE;
            op->request_delete_range = draw_del(e, draw_key(e));
        } else {
            etcdctl_add(e, "put");
            op->request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT;
            op->request_put = draw_put(e, draw_key(e), 0);
        }
        move_to_input(e, first, input);
    }
    buf_add_u8(input, '\n');
    return count;
}

void etcdctl_txn(struct etcdctl *e)
{
    struct etcdctl_command *c = e->command;
    struct buf input = {.mem = timeline_of(e)->mem};
    Etcdserverpb__Compare *compares[OPS_MAX];
    Etcdserverpb__RequestOp *branches[2][OPS_MAX];
    enum access access = draw_access(e);
    Etcdserverpb__TxnRequest txn;
    etcdserverpb__txn_request__init(&txn);
    etcdctl_begin(e, COMMAND_UNARY, METHOD_TXN, "txn");
    c->limit_ns = 0; /* it ignores --command-timeout */
    txn.compare = compares;
    txn.n_compare = rng_below(&e->rng, OPS_MAX + 1);
    for (size_t i = 0; i < txn.n_compare; i++) {
        compares[i] = draw_compare(e, &input);
    }
    buf_add_u8(&input, '\n');
    txn.success = branches[0];
    txn.n_success = draw_branch(e, txn.success, access, &input);
    txn.failure = branches[1];
    txn.n_failure = draw_branch(e, txn.failure, access, &input);
    e->instance->process.input = buf_slice(&input);
    etcdctl_expect(e, &txn.base);
    draw_format(e);
    c->is_interactive = c->format == OUTPUT_SIMPLE && etcdctl_option(e, 2, "--interactive");
}

void etcdctl_watch(struct etcdctl *e)
{
    struct etcdctl_command *c = e->command;
    Etcdserverpb__WatchCreateRequest create;
    Etcdserverpb__WatchRequest request;
    etcdserverpb__watch_create_request__init(&create);
    etcdserverpb__watch_request__init(&request);
    etcdctl_begin(e, COMMAND_WATCH, METHOD_WATCH, "watch");
    c->key = one_in(e, 2) ? LOAD_KEY_PREFIX : one_in(e, 2) ? KEY_PREFIX : draw_key(e);
    create.key = bytes_of(c->key);
    create.range_end = end_of_prefix(e, c->key);
    etcdctl_add(e, "--prefix");
    etcdctl_add(e, "%s", c->key);
    create.prev_kv = etcdctl_option(e, 2, "--prev-kv");
    if (one_in(e, 2)) {
        create.start_revision = etcdctl_revision(e);
        create.start_revision += ONE_OF(&e->rng, 0, 0, 1, 40);
        etcdctl_add(e, "--rev=%lld", (long long)create.start_revision);
    }
    c->is_interactive = one_in(e, 4);
    if (c->is_interactive) {
        struct buf input = {.mem = timeline_of(e)->mem};
        move_to_input(e, 0, &input);
        etcdctl_add(e, "watch");
        etcdctl_add(e, "--interactive");
        e->instance->process.input = buf_slice(&input);
        e->instance->process.keeps_input_open = true;
    }
    c->format = one_in(e, 4) ? OUTPUT_SIMPLE : OUTPUT_JSON;
    request.request_union_case = ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST;
    request.create_request = &create;
    etcdctl_expect(e, &request.base);
    etcdctl_look_after(e, rng_range(&e->rng, SEC_NS, 10 * SEC_NS));
}
