/* The commands put, get, del and compaction. */
#include "client/newer.h"
#include "private.h"
#include "text.h"

/* Returns the argument as a protobuf `bytes` field. */
static ProtobufCBinaryData bytes_of(const char *text)
{
    return pb_bytes(slice_str(text));
}

/* Sets key and range_end from the command line. `own` has space for the bytes of range_end. */
static void range_of(const struct flags *flags, ProtobufCBinaryData *key,
                     ProtobufCBinaryData *range_end, struct buf *own)
{
    uint8_t *end = buf_reserve(own, strlen(flags->args[0]) + 1);
    ctl_range(flags->args[0], flags->arg_count > 1 ? flags->args[1] : NULL,
              flag_bool(flags, F_PREFIX), flag_bool(flags, F_FROM_KEY), key, range_end, end);
}

/* Checks the arguments of get and del: a key and an optional range_end. Returns 0, or ERR_USAGE
 * after ending the program. */
static int check_range_args(struct ctl *ctl, const struct flags *flags, const char *name)
{
    bool prefix = flag_bool(flags, F_PREFIX);
    bool from_key = flag_bool(flags, F_FROM_KEY);
    /* As in etcdctl, only del refuses further arguments. */
    if (flags->arg_count == 0 || (flags->arg_count > 2 && strcmp(name, "del") == 0)) {
        ctl_fail(ctl, EXIT_ARGUMENTS,
                 "%s command needs one argument as key and an optional argument as range_end",
                 name);
    } else if (prefix && from_key) {
        ctl_fail(ctl, EXIT_ARGUMENTS,
                 "`--prefix` and `--from-key` cannot be set at the same time, choose one");
    } else {
        return 0;
    }
    return ERR_USAGE;
}

static int check_one_arg(struct ctl *ctl, const struct flags *flags)
{
    if (flags->arg_count > 1 && (flag_bool(flags, F_PREFIX) || flag_bool(flags, F_FROM_KEY))) {
        ctl_fail(ctl, EXIT_ARGUMENTS,
                 "too many arguments, only accept one argument when `--prefix` or `--from-key` "
                 "is set");
        return ERR_USAGE;
    }
    return 0;
}

static void put_done(struct client_call *call)
{
    struct session *session = ctl_succeeded(call);
    if (session != NULL) {
        print_put(session->ctl, (const Etcdserverpb__PutResponse *)call->response);
    }
}

int kv_put_request(struct ctl *ctl, const struct flags *flags, struct slice value,
                   Etcdserverpb__PutRequest *request)
{
    struct buf error;
    int64_t lease;
    buf_init(&error, ctl->mem);
    if (text_hex_i64(flag_text(flags, F_LEASE), &lease, &error) != 0) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "bad lease ID (%s), expecting ID in Hex", buf_cstr(&error));
        buf_fini(&error);
        return ERR_USAGE;
    }
    etcdserverpb__put_request__init(request);
    request->key = bytes_of(flags->args[0]);
    request->value = pb_bytes(value);
    request->lease = lease;
    request->prev_kv = flag_bool(flags, F_PREV_KV);
    request->ignore_value = flag_bool(flags, F_IGNORE_VALUE);
    request->ignore_lease = flag_bool(flags, F_IGNORE_LEASE);
    return 0;
}

static void put(struct ctl *ctl)
{
    Etcdserverpb__PutRequest request;
    if (kv_put_request(ctl, &ctl->flags, buf_slice(&ctl->value), &request) == 0) {
        ctl_ask(ctl, &client_put, &request.base, put_done);
    }
}

static void put_input(struct env_input *input, struct slice bytes, bool end)
{
    struct ctl *ctl = input->data;
    if (ctl->exiting || ctl->done_count > 0) {
        return;
    }
    buf_add_slice(&ctl->value, bytes);
    /* Puts the value at the end of the input, or as soon as it is too long: then the client refuses
     * the request anyway, so the rest of the input is not read. */
    if (end && ctl->value.len == 0) {
        ctl_fail(ctl, EXIT_ARGUMENTS, PUT_USAGE);
    } else if (end || ctl->value.len > CLIENT_SEND_BYTES_MAX) {
        ctl->done_count = 1;
        put(ctl);
    }
}

void command_put(struct ctl *ctl)
{
    const struct flags *flags = &ctl->flags;
    if (flags->arg_count == 0) {
        ctl_fail(ctl, EXIT_ARGUMENTS, PUT_USAGE);
    } else if (flag_bool(flags, F_IGNORE_VALUE)) {
        if (flags->arg_count > 1) {
            ctl_fail(ctl, EXIT_ARGUMENTS,
                     "put command needs only 1 argument when 'ignore-value' is set");
            return;
        }
        put(ctl);
    } else if (flags->arg_count > 1) {
        buf_add_str(&ctl->value, flags->args[1]);
        put(ctl);
    } else {
        ctl->input.read = put_input;
        ctl->input.data = ctl;
        ctl_read_input(ctl, &ctl->input);
    }
}

/* Copies the text in upper case. A text that is too long for `out` is cut; it matches none of
 * the known words in any case. */
static void upper(const char *text, char *out, size_t size)
{
    size_t i = 0;
    for (; text[i] != '\0' && i + 1 < size; i++) {
        out[i] = (char)(text[i] >= 'a' && text[i] <= 'z' ? text[i] - 'a' + 'A' : text[i]);
    }
    out[i] = '\0';
}

static int find_word(const char *const *words, size_t count, const char *text)
{
    char word[16];
    upper(text, word, sizeof(word));
    for (size_t i = 0; i < count; i++) {
        if (strcmp(word, words[i]) == 0) {
            return (int)i;
        }
    }
    return -1;
}

/* Sets the sort order and target. Ascending order by key is the server's default, so it is not
 * requested (clientv3: WithSort). Returns 0, or ERR_USAGE after ending the program. */
static int sort_of(struct ctl *ctl, const struct flags *flags, Etcdserverpb__RangeRequest *request)
{
    /* The position of a word is the enum value in the request. */
    static const char *const orders[] = {"", "ASCEND", "DESCEND"};
    static const char *const targets[] = {"KEY", "VERSION", "CREATE", "MODIFY", "VALUE"};
    const char *order_text = flag_text(flags, F_ORDER);
    const char *target_text = flag_text(flags, F_SORT_BY);
    int order = find_word(orders, 3, order_text);
    int target = *target_text == '\0' ? 0 : find_word(targets, 5, target_text);
    if (order < 0) {
        ctl_fail(ctl, EXIT_FEATURE, "bad sort order %s", order_text);
        return ERR_USAGE;
    }
    if (target < 0) {
        ctl_fail(ctl, EXIT_FEATURE, "bad sort target %s", target_text);
        return ERR_USAGE;
    }
    request->sort_target = (Etcdserverpb__RangeRequest__SortTarget)target;
    request->sort_order = (Etcdserverpb__RangeRequest__SortOrder)order;
    if (target == 0 && request->sort_order == ETCDSERVERPB__RANGE_REQUEST__SORT_ORDER__ASCEND) {
        request->sort_order = ETCDSERVERPB__RANGE_REQUEST__SORT_ORDER__NONE;
    }
    return 0;
}

static void print_get(struct ctl *ctl, const ProtobufCMessage *response)
{
    if (flag_bool(&ctl->flags, F_PRINT_VALUE_ONLY) && !print_is(ctl, "simple")) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "print-value-only is only for `--write-out=simple`");
        return;
    }
    if (flag_bool(&ctl->flags, F_COUNT_ONLY) && !print_is(ctl, "fields")) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "--count-only is only for `--write-out=fields`");
        return;
    }
    print_range(ctl, (const Etcdserverpb__RangeResponse *)response);
}

static void get_done(struct client_call *call)
{
    struct session *session = ctl_succeeded(call);
    if (session != NULL) {
        print_get(session->ctl, call->response);
    }
}

/* Collects the parts of the response. Protobuf merges messages that are concatenated. */
static void stream_message(struct client_call *call, struct slice bytes)
{
    struct ctl *ctl = ((struct session *)call->data)->ctl;
    ProtobufCMessage *message;
    if (pb_unpack(ctl->mem, client_range_stream.response, bytes, &pb_limits_response, &message) !=
        0) {
        ctl->failed = true;
        return;
    }
    const Etcdserverpb__RangeResponse *part =
        ((const Newerpb__RangeStreamResponse *)message)->range_response;
    if (part != NULL) {
        pb_pack(&part->base, &ctl->value);
    }
    pb_free(ctl->mem, message);
}

/* Prints only a complete response, so that a script never takes a part for all keys. */
static void stream_done(struct client_call *call)
{
    struct session *session = ctl_succeeded(call);
    if (session == NULL) {
        return;
    }
    struct ctl *ctl = session->ctl;
    struct mem *mem = ctl->mem;
    ProtobufCMessage *response;
    if (ctl->failed || pb_unpack(mem, client_range.response, buf_slice(&ctl->value),
                                 &pb_limits_response, &response) != 0) {
        ctl_fail(ctl, EXIT_ERROR, "the response to RangeStream is malformed or too large");
        return;
    }
    buf_fini(&ctl->value);
    print_get(ctl, response);
    pb_free(mem, response);
}

static void ask_stream(struct ctl *ctl, const Etcdserverpb__RangeRequest *request)
{
    if (print_check_format(ctl) != 0) {
        return;
    }
    struct session *session = ctl_session(ctl, ctl->flags.endpoints, ctl->flags.endpoint_count);
    if (session != NULL) {
        session->call.message = stream_message;
        ctl_call(session, &client_range_stream, &request->base, stream_done);
    }
}

int kv_get_request(struct ctl *ctl, const struct flags *flags, Etcdserverpb__RangeRequest *request,
                   struct buf *own)
{
    const char *consistency = flag_text(flags, F_CONSISTENCY);
    bool serializable = strcmp(consistency, "s") == 0;
    if (check_range_args(ctl, flags, "get") != 0) {
        return ERR_USAGE;
    }
    if (flag_bool(flags, F_KEYS_ONLY) && flag_bool(flags, F_COUNT_ONLY)) {
        ctl_fail(ctl, EXIT_ARGUMENTS,
                 "`--keys-only` and `--count-only` cannot be set at the same time, choose one");
        return ERR_USAGE;
    }
    if (!serializable && strcmp(consistency, "l") != 0) {
        struct buf quoted;
        buf_init(&quoted, ctl->mem);
        text_quote(&quoted, slice_str(consistency));
        ctl_fail(ctl, EXIT_FEATURE, "unknown consistency flag %s", buf_cstr(&quoted));
        buf_fini(&quoted);
        return ERR_USAGE;
    }
    etcdserverpb__range_request__init(request);
    if (check_one_arg(ctl, flags) != 0 || sort_of(ctl, flags, request) != 0) {
        return ERR_USAGE;
    }
    range_of(flags, &request->key, &request->range_end, own);
    request->limit = flag_number(flags, F_LIMIT);
    request->revision = flag_number(flags, F_REV) > 0 ? flag_number(flags, F_REV) : 0;
    request->serializable = serializable;
    request->keys_only = flag_bool(flags, F_KEYS_ONLY);
    request->count_only = flag_bool(flags, F_COUNT_ONLY);
    request->min_create_revision = flag_number(flags, F_MIN_CREATE_REV);
    request->min_mod_revision = flag_number(flags, F_MIN_MOD_REV);
    request->max_create_revision = flag_number(flags, F_MAX_CREATE_REV);
    request->max_mod_revision = flag_number(flags, F_MAX_MOD_REV);
    return 0;
}

void command_get(struct ctl *ctl)
{
    Etcdserverpb__RangeRequest request;
    struct buf own;
    buf_init(&own, ctl->mem);
    if (kv_get_request(ctl, &ctl->flags, &request, &own) == 0) {
        if (flag_bool(&ctl->flags, F_STREAM)) {
            ask_stream(ctl, &request);
        } else {
            ctl_ask(ctl, &client_range, &request.base, get_done);
        }
    }
    buf_fini(&own);
}

static void del_done(struct client_call *call)
{
    struct session *session = ctl_succeeded(call);
    if (session != NULL) {
        print_delete(session->ctl, (const Etcdserverpb__DeleteRangeResponse *)call->response);
    }
}

int kv_delete_request(struct ctl *ctl, const struct flags *flags,
                      Etcdserverpb__DeleteRangeRequest *request, struct buf *own)
{
    if (check_range_args(ctl, flags, "del") != 0 || check_one_arg(ctl, flags) != 0) {
        return ERR_USAGE;
    }
    etcdserverpb__delete_range_request__init(request);
    range_of(flags, &request->key, &request->range_end, own);
    request->prev_kv = flag_bool(flags, F_PREV_KV);
    return 0;
}

void command_del(struct ctl *ctl)
{
    Etcdserverpb__DeleteRangeRequest request;
    struct buf own;
    buf_init(&own, ctl->mem);
    if (kv_delete_request(ctl, &ctl->flags, &request, &own) == 0) {
        ctl_ask(ctl, &client_delete_range, &request.base, del_done);
    }
    buf_fini(&own);
}

/* Prints the compacted revision. The text is the same in every output format. */
static void compaction_done(struct client_call *call)
{
    struct session *session = ctl_succeeded(call);
    if (session != NULL) {
        struct ctl *ctl = session->ctl;
        ctl_printf(ctl, "compacted revision %lld\n", (long long)ctl->revision);
        ctl_exit(ctl, EXIT_OK);
    }
}

void command_compaction(struct ctl *ctl)
{
    const struct flags *flags = &ctl->flags;
    struct buf error;
    if (flags->arg_count != 1) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "compaction command needs 1 argument");
        return;
    }
    buf_init(&error, ctl->mem);
    if (text_i64(flags->args[0], &ctl->revision, &error) != 0) {
        ctl_fail(ctl, EXIT_ERROR, "%s", buf_cstr(&error));
        buf_fini(&error);
        return;
    }
    Etcdserverpb__CompactionRequest request;
    etcdserverpb__compaction_request__init(&request);
    request.revision = ctl->revision;
    request.physical = flag_bool(flags, F_PHYSICAL);
    ctl_ask(ctl, &client_compact, &request.base, compaction_done);
}
