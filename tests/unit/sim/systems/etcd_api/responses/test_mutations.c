/* Changes one field of one answer of a passing run, for every method and field that the run has.
 * The checker must object, unless `possible` says why the changed answer could be right too. */
#include "support/told.h"

#include <fnmatch.h>

#include "base/fmt.h"
#include "base/hash.h"
#include "checkers/checkers.h"
#include "responses/responses.h"

/* Number of answers in which each field is changed. */
#define TRIES 2

static const char scenario[] =
    "version: 2\nscenario: t\nmembers: [n1]\nuntil: 8s\naudit: none\nflags: {bcrypt-cost: 4, "
    "strict-reconfig-check: false}\n"
    "load: [{clients: 2, keys: {count: 4}, rate: %d/s open, mix: {%s}}]\ntimeline: [%s]\n";

/* Each method of the service Cluster, with a learner that has never run and one that has. */
static const char member_steps[] =
    "{at: 1s, ctl: 'member add n2 --learner --peer-urls=${n2.peer}'}, {start: n2}, "
    "{after: 1s, ctl: 'member update ${n2.id} --peer-urls=${n2.peer}', via: n1}, {ctl: member "
    "list, via: n1}, "
    "{ctl: 'member promote ${n2.id}', via: n1}, {after: 1s, transfer: n1}, {ctl: 'member promote "
    "${n2.id}', via: n1}, "
    "{after: 1s, ctl: 'member remove ${n2.id}', via: n1}, {ctl: 'member remove ${n2.id}', via: n1}";

static const struct {
    const char *fields; /* a pattern for fnmatch */
    const char *why;
} possible[] = {
    {"*.header.raft_term", "an election may have happened"},
    {"Observe.header.revision", "the response may have been sent after a later write"},
    {"Authenticate.token", "tokens are random"},
    {"LeaseTimeToLive.TTL", "a new leader extends leases"},
    {"Hash*.hash", "the API does not define the hash, only that all members have the same"},
    {"Status.dbSize*", "the API does not define the size of the database"},
    {"Status.raftIndex", "a further entry may be committed and not applied yet"},
    {"Status.raftAppliedIndex", "the next entry may make no revision"},
    {"Member*.members.name", "the only answer that shows the member may have any name"},
    {"Member*.members.clientURLs-", "a member that lags may not know that another one has started"},
    {"Alarm.alarms-", "a request at the same time may have cleared the alarm"},
};

static struct checkers *checkers;
static struct journal *journal;
static struct call_log *calls;
static struct mem *mem;
static struct responses_facts facts;
static struct map tries;
static bool served[METHOD_COUNT];
static size_t objections, exempted, missed;

/* The answer that is being changed. */
static const struct call_bytes **stored;
static ProtobufCMessage *whole;
static const struct call *changed;

static bool is_due(const char *path)
{
    uint64_t hash = hash64(path, strlen(path), 0);
    for (uint64_t i = 0; i < TRIES; i++) {
        if (map_put(&tries, hash + i, &tries) == NULL) {
            return true;
        }
    }
    return false;
}

static bool writes_keys(const struct call *call)
{
    return (call->method >= METHOD_PUT && call->method <= METHOD_TXN) ||
           call->method == METHOD_LEASE_REVOKE ||
           (call->method >= METHOD_LOCK && call->method <= METHOD_RESIGN);
}

static bool changes_users(const struct call *call)
{
    return call->method >= METHOD_AUTH_ENABLE && call_may_change(call);
}

/* True if another call of this kind ran during this one. With `or_open`, also if it was sent before
 * and never got an answer. */
static bool meets(const struct call *call, bool (*is_of_kind)(const struct call *call),
                  bool or_open)
{
    for (size_t i = 0; i < calls->calls.count; i++) {
        const struct call *other = &calls->calls.items[i];
        bool open = or_open && other->end != CALL_END_OK && other->end != CALL_END_ERROR;
        if (other != call && is_of_kind(other) && other->sent_order < call->end_order &&
            (open || other->end_order > call->sent_order)) {
            return true;
        }
    }
    return false;
}

static void check_with(struct slice bytes, const char *path)
{
    const struct call_bytes *original = *stored;
    struct responses_verdict verdict;
    *stored = call_bytes_keep(calls, bytes);
    responses_check(calls, &facts, &verdict);
    check_member_answers(checkers->facts);
    *stored = original;
    if (verdict.rule != NULL || journal->failures.count > 0) {
        journal->failures.count = 0;
        objections++;
        return;
    }
    /* The other write may have come first. */
    if (strcmp(path + strcspn(path, "."), ".header.revision") == 0 &&
        meets(changed, writes_keys, true)) {
        exempted++;
        return;
    }
    for (size_t i = 0; i < sizeof(possible) / sizeof(possible[0]); i++) {
        if (fnmatch(possible[i].fields, path, 0) == 0) {
            exempted++;
            return;
        }
    }
    print_error("no objection to another %s\n", path);
    missed++;
}

static void try_value(void *field, const void *value, size_t size, const char *path)
{
    uint8_t original[sizeof(ProtobufCBinaryData)];
    struct buf bytes = {.mem = mem};
    if (is_due(path)) {
        memcpy(original, field, size);
        memcpy(field, value, size);
        pb_pack(whole, &bytes);
        memcpy(field, original, size);
        check_with(buf_slice(&bytes), path);
        buf_fini(&bytes);
    }
}

#define TRY(type, field, ...) try_value(field, &(type){__VA_ARGS__}, sizeof(type), path)

static void change_fields(ProtobufCMessage *message, const char *parent);

static void change_value(const ProtobufCFieldDescriptor *field, void *value, const char *path)
{
    static char other[] = "other";
    switch (field->type) {
    case PROTOBUF_C_TYPE_MESSAGE: change_fields(*(ProtobufCMessage **)value, path); break;
    case PROTOBUF_C_TYPE_STRING: TRY(char *, value, other); break;
    case PROTOBUF_C_TYPE_BYTES:
        TRY(ProtobufCBinaryData, value, strlen(other), (uint8_t *)other);
        break;
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_UINT64: TRY(int64_t, value, *(int64_t *)value + 1); break;
    default: TRY(int32_t, value, *(int32_t *)value == 0); break;
    }
}

/* Lists lose their last element, and messages are left out: the path of these changes ends in "-".
 */
static void change_fields(ProtobufCMessage *message, const char *parent)
{
    for (size_t i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        void *value = (char *)message + field->offset;
        void *count = (char *)message + field->quantifier_offset;
        bool list = field->label == PROTOBUF_C_LABEL_REPEATED;
        char path[256];
        size_t len = fmt(path, sizeof(path), "%s.%s-", parent, field->name);
        if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF && *(uint32_t *)count != field->id) ||
            (list ? *(size_t *)count == 0
                  : field->type == PROTOBUF_C_TYPE_MESSAGE && *(void **)value == NULL)) {
            continue;
        }
        if (list) {
            TRY(size_t, count, *(size_t *)count - 1);
        } else if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
            TRY(void *, value, NULL);
        }
        path[len - 1] = '\0';
        change_value(field, list ? *(void **)value : value, path);
    }
}

static void change_answer(const struct call *call, const struct call_bytes **bytes, void *message)
{
    stored = bytes;
    whole = message;
    changed = call;
    served[call->method] = true;
    change_fields(message, call_method_name(call->method));
    pb_free(mem, message);
}

static void change_error(struct call *call)
{
    uint8_t status = call->status;
    int other = status == GRPC_OUT_OF_RANGE ? ERR_ETCD_KEY_EMPTY : ERR_ETCD_LEASE_TTL;
    char path[64];
    fmt(path, sizeof(path), "%s error", call_method_name(call->method));
    if (is_due(path)) {
        stored = &call->answer;
        call->status = (uint8_t)err_grpc(other);
        check_with(slice_str(err_text(other)), path);
        call->status = status;
    }
}

static void change_run(int rate, const char *mix, const char *steps)
{
    struct responses_verdict verdict;
    struct fixture f;
    char text[1024];
    fmt(text, sizeof(text), scenario, rate, mix, steps);
    setup(&f, text, false);
    go(&f);
    static struct responses_start starts[2];
    facts = (struct responses_facts){.starts = starts, .start_count = f.run->journal->boots.count};
    for (size_t i = 0; i < facts.start_count; i++) {
        const struct boot_seen *boot = &f.run->journal->boots.items[i];
        starts[i] = (struct responses_start){boot->member, boot->name, 0};
    }
    checkers = f.run->checkers;
    journal = f.run->journal;
    calls = &journal->calls;
    responses_check(calls, &facts, &verdict);
    assert_string_equal(verdict.text, "");
    for (size_t i = 0; i < calls->calls.count; i++) {
        struct call *call = &calls->calls.items[i];
        /* Beside a change, the next revision of users and roles is right too. */
        if (call->method == METHOD_AUTH_STATUS && meets(call, changes_users, false)) {
            continue;
        }
        if (call->end == CALL_END_OK &&
            (call->first_message == CALL_NONE || call->method == METHOD_RANGE_STREAM)) {
            change_answer(call, &call->answer, call_response(call, mem));
        } else if (call->end == CALL_END_ERROR) {
            change_error(call);
        }
    }
    for (size_t i = 0; i < calls->messages.count; i++) {
        struct call_message *m = &calls->messages.items[i];
        if (m->received && calls->calls.items[m->call].method != METHOD_RANGE_STREAM) {
            change_answer(&calls->calls.items[m->call], &m->bytes,
                          call_message_unpack(calls, m, mem));
        }
    }
    teardown(&f);
}

static void test_the_judge_objects_to_each_changed_field(void **state)
{
    struct mem_pool *pool = mem_pool_new(1 << 26, -1);
    (void)state;
    mem = mem_pool_mem(pool);
    map_init(&tries, mem);
    change_run(
        30, "random-range: 5, random-put: 6, random-delete: 2, random-txn: 8, random-watch: 2", "");
    change_run(8, "random-lease: 4, random-put: 2, random-maintenance: 4", "");
    change_run(8, "random-put: 2, random-compact: 1, random-watch: 1", "");
    change_run(5, "random-lock: 1, random-election: 2", "");
    change_run(4, "random-users: 1, random-auth: 1", "");
    change_run(1, "put: 1",
               "{at: 2s, calls: [{Put: {key: a, value: x}}, {RangeStream: {key: a}}]}");
    change_run(2, "random-alarm: 1", member_steps);
    mem_pool_free(pool);
    print_message("%zu objections, %zu changes without one\n", objections, exempted + missed);
    for (int method = 0; method < METHOD_COUNT; method++) {
        if (!served[method]) {
            print_error("no call of %s was answered\n", call_method_name((enum call_method)method));
            missed++;
        }
    }
    assert_int_equal(missed, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_judge_objects_to_each_changed_field),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
