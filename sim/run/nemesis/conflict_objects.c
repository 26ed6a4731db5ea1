#include "conflict_objects.h"

#include "base/duration.h"
#include "base/macros.h"
#include "base/text.h"
#include "journal/call_parts.h"
#include "journal/responder.h"
#include "pb/fields.h"

#define OPEN_CALLS_BACK   200 /* how many of the newest calls are searched for an open one */
#define RECENT_CALLS_BACK 40
#define JUST_SENT_NS      (20 * MS_NS)
#define NAME_BYTES_MAX    64

/* Parts of the names of etcd's functions and of the paths of its methods. */
static const struct {
    const char *word;
    unsigned topics;
} hints[] = {{"mvcc.", TOPIC_KEYS | TOPIC_DATABASE},
             {"Watch", TOPIC_KEYS},
             {"lease", TOPIC_LEASES},
             {"Lease", TOPIC_LEASES},
             {"v3lock", TOPIC_LOCKS | TOPIC_LEASES},
             {"v3election", TOPIC_LOCKS | TOPIC_LEASES},
             {"auth", TOPIC_USERS},
             {"Auth", TOPIC_USERS},
             {"backend.", TOPIC_DATABASE},
             {"bbolt.", TOPIC_DATABASE},
             {"Maintenance", TOPIC_DATABASE},
             {"Compact", TOPIC_KEYS | TOPIC_DATABASE},
             {"Snapshot", TOPIC_DATABASE},
             {"Member", TOPIC_MEMBERS},
             {"ConfChange", TOPIC_MEMBERS}};

struct search {
    struct part_visitor visitor;
    struct journal *journal;
    struct conflict_objects found;
};

static unsigned topics_of(const char *name)
{
    unsigned topics = 0;
    for (size_t i = 0; i < COUNT(hints); i++) {
        topics |= strstr(name, hints[i].word) != NULL ? hints[i].topics : 0;
    }
    return topics;
}

bool conflict_is_plain(struct slice text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] < ' ' || text.ptr[i] > '~' || strchr("\"\\$", text.ptr[i]) != NULL) {
            return false;
        }
    }
    return text.len > 0 && text.len <= NAME_BYTES_MAX;
}

/* Returns the value of the field with this name and type; NULL: the message has none. */
static const void *value_of(const ProtobufCMessage *part, const char *name, ProtobufCType type)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(part->descriptor, name);
    bool has = field != NULL && field->type == type && field_count(part, field) > 0;
    return has ? field_at(part, field, 0) : NULL;
}

static struct slice text_of(const ProtobufCMessage *part, const char *name)
{
    const ProtobufCBinaryData *bytes = value_of(part, name, PROTOBUF_C_TYPE_BYTES);
    const char *const *string = value_of(part, name, PROTOBUF_C_TYPE_STRING);
    return bytes != NULL ? pb_slice(*bytes) : slice_str(string != NULL ? *string : "");
}

static void take_name(struct search *s, const char **name, struct slice text)
{
    if (*name == NULL && conflict_is_plain(text) && !slice_eq_str(text, "root")) {
        *name = text_copy_slice(s->journal->mem, text);
    }
}

/* The range stays within the keys of one group of `load`. */
static void take_keys(struct search *s, const ProtobufCMessage *part)
{
    struct slice key = text_of(part, "key");
    struct slice end = text_of(part, "range_end");
    const size_t group_bytes = strlen(LOAD_KEY_PREFIX) + 1;
    if (s->found.key != NULL || !slice_starts_with(key, LOAD_KEY_PREFIX) ||
        !conflict_is_plain(key)) {
        return;
    }
    bool is_range = conflict_is_plain(end) && slice_cmp(key, end) < 0 && key.len >= group_bytes &&
                    end.len >= group_bytes && memcmp(key.ptr, end.ptr, group_bytes) == 0;
    s->found.key = text_copy_slice(s->journal->mem, key);
    s->found.range_end = is_range ? text_copy_slice(s->journal->mem, end) : "";
}

static void visit_request(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    struct search *s = container_of(visitor, struct search, visitor);
    const struct slice type = slice_str(part->descriptor->short_name);
    const int64_t *lease =
        value_of(part, slice_starts_with(type, "Lease") ? "ID" : "lease", PROTOBUF_C_TYPE_INT64);
    take_keys(s, part);
    if (lease != NULL && *lease != 0 && s->found.lease == NULL) {
        s->found.lease = text_printf(s->journal->mem, "%lld", (long long)*lease);
    }
    take_name(s, &s->found.user, text_of(part, "user"));
    take_name(s, &s->found.role, text_of(part, "role"));
    if (slice_starts_with(type, "AuthRole")) {
        take_name(s, &s->found.role, text_of(part, "name"));
    } else if (slice_starts_with(type, "Auth")) {
        take_name(s, &s->found.user, text_of(part, "name"));
    } else {
        take_name(s, &s->found.lock, text_of(part, "name"));
    }
}

static void visit_response(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    struct search *s = container_of(visitor, struct search, visitor);
    const int64_t *revision = value_of(part, "revision", PROTOBUF_C_TYPE_INT64);
    if (revision != NULL) {
        s->found.revision = MAX(s->found.revision, *revision);
    }
}

static void visit_and_free(struct search *s, ProtobufCMessage *message,
                           void (*visit)(struct part_visitor *, const ProtobufCMessage *))
{
    s->visitor.visit = visit;
    message_visit(message, &s->visitor);
    pb_free(s->journal->mem, message);
}

/* Returns the last request of a stream after its first; NULL: there is none. */
static const struct call_message *last_request(const struct call_log *log, const struct call *call)
{
    const struct call_message *last = NULL;
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        last = log->messages.items[i].received ? last : &log->messages.items[i];
    }
    return last;
}

static int64_t last_sent_ns(const struct call_log *log, const struct call *call)
{
    const struct call_message *last = last_request(log, call);
    return last != NULL ? last->at_ns : call->sent_ns;
}

static void take_call(struct search *s, const struct call *call)
{
    const struct call_log *log = &s->journal->calls;
    const struct call_message *last = last_request(log, call);
    struct mem *mem = s->journal->mem;
    if (call->route->user != NULL) {
        take_name(s, &s->found.user, slice_str(call->route->user));
    }
    visit_and_free(s, last != NULL ? call_message_unpack(log, last, mem) : call_request(call, mem),
                   visit_request);
    visit_and_free(s, call_response(call, mem), visit_response);
}

/* The objects of probes and applications are left alone. */
static bool is_candidate(const struct call *call)
{
    enum call_source source = call->route->client->source;
    return call->sent_order != CALL_NONE && (source == SOURCE_LOAD || source == SOURCE_COMMAND);
}

/* Returns how many calls the log has since the last so many of Quorate's own clients began. */
static size_t calls_back(const struct call_log *log, size_t own_calls)
{
    size_t back = 0;
    while (back < log->calls.count && own_calls > 0) {
        own_calls -= call_is_own(&log->calls.items[log->calls.count - ++back]);
    }
    return back;
}

/* Computation takes no time, so a goroutine that has just been paused most likely serves the
 * request that was sent last. That may have gone to another member. */
static void take_newest_open_call(struct search *s, size_t member)
{
    const struct call_log *log = &s->journal->calls;
    const struct call *newest = NULL;
    int64_t newest_ns = INT64_MIN;
    for (size_t back = 1, most = calls_back(log, OPEN_CALLS_BACK); back <= most; back++) {
        const struct call *call = &log->calls.items[log->calls.count - back];
        if (!is_candidate(call) || call->end != CALL_END_NONE) {
            continue;
        }
        s->found.is_login_open |= call->method == METHOD_AUTHENTICATE;
        int64_t sent_ns = last_sent_ns(log, call);
        if (sent_ns > newest_ns) {
            newest = call;
            newest_ns = sent_ns;
        }
    }
    if (newest == NULL) {
        return;
    }
    take_call(s, newest);
    s->found.topics |=
        topics_of(call_methods[newest->method]->path) | (s->found.key != NULL ? TOPIC_KEYS : 0) |
        (s->found.lease != NULL ? TOPIC_LEASES : 0) | (s->found.user != NULL ? TOPIC_USERS : 0);
    s->found.has_caller = newest->route->client->source == SOURCE_LOAD &&
                          call_responder(s->journal, newest) == member &&
                          journal_now(s->journal) - newest_ns <= JUST_SENT_NS;
}

struct conflict_objects conflict_objects_find(struct journal *journal, size_t member,
                                              const char *function)
{
    const struct call_log *log = &journal->calls;
    struct search s = {.journal = journal,
                       .found = {.topics = function != NULL ? topics_of(function) : TOPIC_DATABASE,
                                 .revision = MAX(journal->members[member].revision, 1)}};
    take_newest_open_call(&s, member);
    for (size_t back = 1, most = calls_back(log, RECENT_CALLS_BACK); back <= most; back++) {
        const struct call *call = &log->calls.items[log->calls.count - back];
        if (is_candidate(call)) {
            take_call(&s, call);
        }
    }
    if (s.found.key == NULL) {
        s.found.key = LOAD_KEY_PREFIX "1/1";
        s.found.range_end = "";
    }
    return s.found;
}
