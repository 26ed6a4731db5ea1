/* The command txn: reads compares, then the requests of both branches, line by line. Each of the
 * three parts ends with an empty line. */
#include "base/assert.h"
#include "private.h"
#include "text.h"

enum section {
    SECTION_COMPARES,
    SECTION_SUCCESS,
    SECTION_FAILURE,
    SECTION_COUNT
};

/* One request of the branch `success` or `failure`, with the bytes that it borrows. */
struct op {
    struct list link;
    enum section section;
    struct buf words; /* the words of the line, each with a NUL at its end */
    struct buf own;
    struct flags flags;
    Etcdserverpb__RequestOp message;
    union {
        Etcdserverpb__RangeRequest range;
        Etcdserverpb__PutRequest put;
        Etcdserverpb__DeleteRangeRequest deletion;
    };
};

struct compare {
    struct list link;
    struct buf key;
    struct buf value;
    Etcdserverpb__Compare message;
};

struct txn {
    struct ctl *ctl;
    enum section section;
    struct buf line;
    struct list compares;
    struct list ops;
    size_t counts[SECTION_COUNT];
};

static void fini(struct ctl *ctl)
{
    struct txn *txn = ctl->job;
    list_each_safe (it, &txn->compares) {
        struct compare *compare = container_of(it, struct compare, link);
        buf_fini(&compare->key);
        buf_fini(&compare->value);
        mem_free(ctl->mem, compare);
    }
    list_each_safe (it2, &txn->ops) {
        struct op *op = container_of(it2, struct op, link);
        flags_fini(&op->flags);
        buf_fini(&op->words);
        buf_fini(&op->own);
        mem_free(ctl->mem, op);
    }
    buf_fini(&txn->line);
    mem_free(ctl->mem, txn);
}

static void prompt(struct txn *txn)
{
    static const char *const texts[] = {"compares:\n", "success requests (get, put, del):\n",
                                        "failure requests (get, put, del):\n"};
    if (flag_bool(&txn->ctl->flags, F_INTERACTIVE)) {
        ctl_print(txn->ctl, slice_str(texts[txn->section]));
    }
}

static bool is_space(uint8_t c)
{
    return c == ' ' || (c >= '\t' && c <= '\r');
}

static struct slice trim(struct slice s)
{
    while (s.len > 0 && is_space(s.ptr[0])) {
        s = slice_from(s, 1);
    }
    while (s.len > 0 && is_space(s.ptr[s.len - 1])) {
        s.len--;
    }
    return s;
}

/* Removes the text up to the next space from *text and returns it. */
static struct slice take_word(struct slice *text)
{
    struct slice word = *text;
    size_t len = 0;
    while (len < text->len && !is_space(text->ptr[len])) {
        len++;
    }
    word.len = len;
    *text = slice_from(*text, len);
    return word;
}

/* Compares ------------------------------------------------------------------------------------- */

#define TARGET(name) ETCDSERVERPB__COMPARE__COMPARE_TARGET__##name
#define RESULT(name) ETCDSERVERPB__COMPARE__COMPARE_RESULT__##name
#define UNION(name)  ETCDSERVERPB__COMPARE__TARGET_UNION_##name

static const struct target {
    const char *names[2];
    Etcdserverpb__Compare__CompareTarget target;
    Etcdserverpb__Compare__TargetUnionCase field;
} targets[] = {
    {{"ver", "version"}, TARGET(VERSION), UNION(VERSION)},
    {{"c", "create"}, TARGET(CREATE), UNION(CREATE_REVISION)},
    {{"m", "mod"}, TARGET(MOD), UNION(MOD_REVISION)},
    {{"val", "value"}, TARGET(VALUE), UNION(VALUE)},
    {{"lease", "lease"}, TARGET(LEASE), UNION(LEASE)},
};

static const struct target *find_target(struct slice name)
{
    for (size_t i = 0; i < sizeof(targets) / sizeof(targets[0]); i++) {
        if (slice_eq_str(name, targets[i].names[0]) || slice_eq_str(name, targets[i].names[1])) {
            return &targets[i];
        }
    }
    return NULL;
}

static bool find_result(struct slice operator, Etcdserverpb__Compare__CompareResult * result)
{
    static const struct {
        const char *text;
        Etcdserverpb__Compare__CompareResult result;
    } results[] = {{"=", RESULT(EQUAL)},
                   {"!=", RESULT(NOT_EQUAL)},
                   {">", RESULT(GREATER)},
                   {"<", RESULT(LESS)}};
    for (size_t i = 0; i < sizeof(results) / sizeof(results[0]); i++) {
        if (slice_eq_str(operator, results[i].text)) {
            *result = results[i].result;
            return true;
        }
    }
    return false;
}

/* Sets the value to compare the target with. Returns ERR_INVALID if the target is a number and the
 * value is not. */
static int set_value(struct ctl *ctl, struct compare *compare, const struct target *target)
{
    Etcdserverpb__Compare *message = &compare->message;
    int64_t number = 0;
    int rv = 0;
    struct buf error;
    message->target = target->target;
    message->target_union_case = target->field;
    if (target->field == UNION(VALUE)) {
        message->value = pb_bytes(buf_slice(&compare->value));
        return 0;
    }
    buf_init(&error, ctl->mem);
    /* Lease IDs are written in hexadecimal digits, as in the other commands. */
    rv = target->field == UNION(LEASE) ? text_hex_i64(buf_cstr(&compare->value), &number, &error)
                                       : text_i64(buf_cstr(&compare->value), &number, &error);
    buf_fini(&error);
    /* All numbers that a compare can have are in one union, so this sets the right field for every
     * target. */
    message->version = number;
    return rv;
}

/* Ends the program with an error that shows the parts of a compare that could be read: `got
 * target("key") operator "value"`. */
static void malformed(struct ctl *ctl, struct slice line, struct slice target,
                      const struct compare *compare, struct slice operator)
{
    struct buf got;
    buf_init(&got, ctl->mem);
    buf_add_slice(&got, target);
    buf_add_u8(&got, '(');
    text_quote(&got, buf_slice(&compare->key));
    buf_add_str(&got, ") ");
    buf_add_slice(&got, operator);
    buf_add_u8(&got, ' ');
    text_quote(&got, buf_slice(&compare->value));
    ctl_fail(ctl, EXIT_INPUT, "malformed comparison: %.*s; got %s", (int)line.len,
             (const char *)line.ptr, buf_cstr(&got));
    buf_fini(&got);
}

/* Reads a compare such as `mod("key") > "0"`. If the line is malformed, ends the program and
 * returns false. */
static bool read_compare(struct txn *txn, struct slice line)
{
    struct ctl *ctl = txn->ctl;
    struct slice rest = line;
    struct slice operator= {NULL, 0};
    ptrdiff_t open = slice_find(line, '(');
    if (open < 0) {
        ctl_fail(ctl, EXIT_INPUT, "malformed comparison: %.*s", (int)line.len,
                 (const char *)line.ptr);
        return false;
    }
    struct slice name = slice_of(line.ptr, (size_t)open);
    struct compare *compare = mem_zalloc(ctl->mem, 1, sizeof(*compare));
    buf_init(&compare->key, ctl->mem);
    buf_init(&compare->value, ctl->mem);
    list_push_back(&txn->compares, &compare->link);
    rest = slice_from(line, (size_t)open + 1);
    bool good = text_unquote(&rest, &compare->key) == 0 && rest.len > 1 && rest.ptr[0] == ')' &&
                is_space(rest.ptr[1]);
    if (good) {
        rest = trim(slice_from(rest, 1));
        operator= take_word(&rest);
        rest = trim(rest);
        good = text_unquote(&rest, &compare->value) == 0;
    }
    if (!good) {
        malformed(ctl, line, name, compare, operator);
        return false;
    }
    etcdserverpb__compare__init(&compare->message);
    const struct target *target = find_target(name);
    if (target == NULL) {
        ctl_fail(ctl, EXIT_INPUT, "malformed comparison: %.*s (unknown target %.*s)", (int)line.len,
                 (const char *)line.ptr, (int)name.len, (const char *)name.ptr);
    } else if (!find_result(operator, & compare->message.result)) {
        ctl_fail(ctl, EXIT_INPUT, "malformed comparison: %.*s (unknown operator %.*s)",
                 (int)line.len, (const char *)line.ptr, (int)operator.len,
                 (const char *)operator.ptr);
    } else if (set_value(ctl, compare, target) != 0) {
        ctl_fail(ctl, EXIT_INPUT, "invalid txn compare request: %.*s", (int)line.len,
                 (const char *)line.ptr);
    } else {
        compare->message.key = pb_bytes(buf_slice(&compare->key));
        txn->counts[SECTION_COMPARES]++;
        return true;
    }
    return false;
}

/* Requests ------------------------------------------------------------------------------------- */

/* Splits the line into words, which may be quoted. Returns their number. */
static size_t split(struct slice line, struct buf *words)
{
    size_t count = 0;
    for (line = trim(line); line.len > 0; line = trim(line)) {
        uint8_t quote = line.ptr[0];
        struct slice before = line;
        ptrdiff_t end = quote == '\'' ? slice_find(slice_from(line, 1), '\'') : -1;
        size_t begin = words->len;
        if (end >= 0) {
            buf_add(words, line.ptr + 1, (size_t)end);
            line = slice_from(line, (size_t)end + 2);
        } else if (quote != '"' || text_unquote(&line, words) != 0) {
            words->len = begin;
            line = before;
            buf_add_slice(words, take_word(&line));
        }
        buf_add_u8(words, 0);
        count++;
    }
    return count;
}

/* Fills in the request from the command's name (get, put or del), arguments and flags. If they are
 * invalid, ends the program and returns false. */
static bool fill_op(struct ctl *ctl, struct op *op, const char *name)
{
    const struct flags *flags = &op->flags;
    if (strcmp(name, "get") == 0) {
        op->message.request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_RANGE;
        op->message.request_range = &op->range;
        return kv_get_request(ctl, flags, &op->range, &op->own) == 0;
    }
    if (strcmp(name, "del") == 0) {
        op->message.request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_DELETE_RANGE;
        op->message.request_delete_range = &op->deletion;
        return kv_delete_request(ctl, flags, &op->deletion, &op->own) == 0;
    }
    bool ignores = flag_bool(flags, F_IGNORE_VALUE);
    if (flags->arg_count == 0 || (flags->arg_count == 1 && !ignores)) {
        ctl_fail(ctl, EXIT_ARGUMENTS, PUT_USAGE);
        return false;
    }
    if (flags->arg_count > 1 && ignores) {
        ctl_fail(ctl, EXIT_ARGUMENTS,
                 "put command needs only 1 argument when 'ignore-value' is set");
        return false;
    }
    op->message.request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT;
    op->message.request_put = &op->put;
    return kv_put_request(ctl, flags, slice_str(ignores ? "" : flags->args[1]), &op->put) == 0;
}

/* True if one of the program's global flags was given, which a request inside a transaction cannot
 * have. */
static bool has_global_flag(const struct flags *flags)
{
    for (size_t i = 0; i < F_LOCAL_FIRST; i++) {
        if (flags->values[i].given) {
            return true;
        }
    }
    return flags->help;
}

/* Reads a command line such as `put key value`. If it is malformed, ends the program and returns
 * false. */
static bool read_op(struct txn *txn, struct slice line)
{
    struct ctl *ctl = txn->ctl;
    struct op *op = mem_zalloc(ctl->mem, 1, sizeof(*op));
    op->section = txn->section;
    buf_init(&op->words, ctl->mem);
    buf_init(&op->own, ctl->mem);
    flags_init(&op->flags, ctl->mem);
    etcdserverpb__request_op__init(&op->message);
    list_push_back(&txn->ops, &op->link);
    size_t count = split(line, &op->words);
    if (count < 2) {
        ctl_fail(ctl, EXIT_INPUT, "invalid txn compare request: %.*s", (int)line.len,
                 (const char *)line.ptr);
        return false;
    }
    const char **words = mem_zalloc(ctl->mem, count, sizeof(*words));
    const char *word = (const char *)op->words.ptr;
    for (size_t i = 0; i < count; i++) {
        words[i] = word;
        word += strlen(word) + 1;
    }
    static const char *const known[] = {"get", "put", "del"};
    const struct command *command = NULL;
    for (size_t i = 0; i < 3; i++) {
        command = strcmp(words[0], known[i]) == 0 ? ctl_command(NULL, known[i]) : command;
    }
    bool good =
        command != NULL &&
        flags_parse(&op->flags, words + 1, count - 1, 0, command_flags(command, ctl->minor)) == 0 &&
        !has_global_flag(&op->flags) && !flag_bool(&op->flags, F_STREAM);
    const char *name = words[0];
    mem_free(ctl->mem, words);
    if (!good) {
        ctl_fail(ctl, EXIT_INPUT, "invalid txn request: %.*s", (int)line.len,
                 (const char *)line.ptr);
        return false;
    }
    if (!fill_op(ctl, op, name)) {
        return false;
    }
    txn->counts[txn->section]++;
    return true;
}

/* The whole ------------------------------------------------------------------------------------ */

static void done(struct client_call *call)
{
    struct session *session = ctl_succeeded(call);
    if (session != NULL) {
        print_txn(session->ctl, (const Etcdserverpb__TxnResponse *)call->response);
    }
}

static void commit(struct txn *txn)
{
    struct ctl *ctl = txn->ctl;
    struct session *session = ctl_session(ctl, ctl->flags.endpoints, ctl->flags.endpoint_count);
    if (session == NULL) {
        return;
    }
    Etcdserverpb__TxnRequest request;
    etcdserverpb__txn_request__init(&request);
    size_t ops = txn->counts[SECTION_SUCCESS] + txn->counts[SECTION_FAILURE];
    Etcdserverpb__Compare **compares =
        mem_zalloc(ctl->mem, txn->counts[SECTION_COMPARES] + 1, sizeof(*compares));
    Etcdserverpb__RequestOp **all = mem_zalloc(ctl->mem, ops + 1, sizeof(*all));
    request.compare = compares;
    request.success = all;
    request.failure = all + txn->counts[SECTION_SUCCESS];
    list_each (it, &txn->compares) {
        compares[request.n_compare++] = &container_of(it, struct compare, link)->message;
    }
    list_each (it2, &txn->ops) {
        struct op *op = container_of(it2, struct op, link);
        if (op->section == SECTION_SUCCESS) {
            request.success[request.n_success++] = &op->message;
        } else {
            request.failure[request.n_failure++] = &op->message;
        }
    }
    ctl_call(session, &client_txn, &request.base, done);
    mem_free(ctl->mem, compares);
    mem_free(ctl->mem, all);
}

/* Handles one line of the input. Returns true if the next line is needed; false if the transaction
 * was sent, or if the program has ended after an error. */
static bool read_line(struct txn *txn, struct slice line)
{
    line = trim(line);
    if (line.len > 0) {
        return txn->section == SECTION_COMPARES ? read_compare(txn, line) : read_op(txn, line);
    }
    if (++txn->section == SECTION_COUNT) {
        commit(txn);
        return false;
    }
    prompt(txn);
    return true;
}

static void read_input(struct env_input *input, struct slice bytes, bool end)
{
    struct txn *txn = input->data;
    struct ctl *ctl = txn->ctl;
    if (ctl->exiting || txn->section == SECTION_COUNT) {
        return;
    }
    while (bytes.len > 0) {
        ptrdiff_t at = slice_find(bytes, '\n');
        buf_add(&txn->line, bytes.ptr, at < 0 ? bytes.len : (size_t)at);
        if (at < 0) {
            break;
        }
        bytes = slice_from(bytes, (size_t)at + 1);
        if (!read_line(txn, buf_slice(&txn->line))) {
            return;
        }
        buf_clear(&txn->line);
    }
    if (end) {
        ctl_fail(ctl, EXIT_INPUT, "EOF");
    }
}

void command_txn(struct ctl *ctl)
{
    if (ctl->flags.arg_count != 0) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "txn command does not accept argument");
        return;
    }
    if (print_check_format(ctl) != 0) {
        return;
    }
    struct txn *txn = mem_zalloc(ctl->mem, 1, sizeof(*txn));
    txn->ctl = ctl;
    buf_init(&txn->line, ctl->mem);
    list_init(&txn->compares);
    list_init(&txn->ops);
    ctl->job = txn;
    ctl->job_fini = fini;
    prompt(txn);
    ctl->input.read = read_input;
    ctl->input.data = txn;
    ctl_read_input(ctl, &ctl->input);
}
