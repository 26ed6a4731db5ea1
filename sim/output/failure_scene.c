/* Decides what a failure is about: its topic, and its call, members, keys and leases. */
#include "base/text.h"
#include "failure.h"
#include "journal/call_parts.h"

/* The first row that fits the rule counts. A new rule gets the row of its group or its subject. */
static const struct topic topics[] = {
    {"watch/", {CLUE_READER, CLUE_COMPACTIONS, CLUE_STREAM, CLUE_RESTARTS, CLUE_WRITES}, false},
    {"client/resumes", {CLUE_STREAM, CLUE_RESTARTS, CLUE_COMPACTIONS, CLUE_WRITES}, false},
    {"lease/", {CLUE_RENEWALS, CLUE_LEADERS, CLUE_LEASE, CLUE_STEPS, CLUE_WRITES}, false},
    {"lock/", {CLUE_LEASE, CLUE_LOCKS, CLUE_LEADERS, CLUE_RENEWALS, CLUE_WRITES}, false},
    {"auth/", {CLUE_ALARMS, CLUE_PERMISSIONS, CLUE_RESTARTS}, false},
    {"linearizability/stale-read", {CLUE_STEPS, CLUE_LEADERS, CLUE_RESTARTS}, false},
    {"linearizability/wrong-error",
     {CLUE_ALARMS, CLUE_COMPACTIONS, CLUE_LEASE, CLUE_WRITES, CLUE_RESTARTS},
     false},
    {"answer/hash", {CLUE_COMPACTIONS, CLUE_RESTARTS, CLUE_MAINTENANCE}, false},
    {"answer/backup", {CLUE_MAINTENANCE, CLUE_COMPACTIONS, CLUE_RESTARTS, CLUE_WRITES}, false},
    {"answer/",
     {CLUE_RESTARTS, CLUE_LEASE, CLUE_RENEWALS, CLUE_MEMBERSHIP, CLUE_ALARMS, CLUE_WRITES},
     false},
    {"election/stable-leader", {CLUE_VOTES, CLUE_STEPS, CLUE_MEMBERSHIP}, true},
    {"election/check-quorum", {CLUE_STEPS, CLUE_LEADERS, CLUE_MEMBERSHIP}, true},
    {"election/", {CLUE_VOTES, CLUE_RESTARTS, CLUE_MEMBERSHIP, CLUE_DAMAGE}, false},
    {"oracle/must/election", {CLUE_VOTES, CLUE_STEPS, CLUE_MEMBERSHIP}, true},
    {"durable/", {CLUE_DAMAGE, CLUE_RESTARTS, CLUE_LOG}, false},
    {"state/", {CLUE_RESTARTS, CLUE_DAMAGE, CLUE_COMPACTIONS}, false},
    {"config/", {CLUE_MEMBERSHIP, CLUE_RESTARTS, CLUE_LEADERS, CLUE_STEPS}, false},
    {"call/", {CLUE_WAITING, CLUE_STEPS, CLUE_LEADERS, CLUE_CLIENT, CLUE_STREAM}, false},
    {"node/", {CLUE_DAMAGE, CLUE_WAITING, CLUE_STEPS, CLUE_RESTARTS, CLUE_MEMBERSHIP}, false},
    {"Answers",
     {CLUE_DAMAGE, CLUE_RESTARTS, CLUE_WRITES, CLUE_LEASE, CLUE_COMPACTIONS, CLUE_LEADERS},
     false},
    {"Raft", {CLUE_DAMAGE, CLUE_LEADERS, CLUE_RESTARTS, CLUE_MEMBERSHIP, CLUE_LOG}, false},
    {"Members and their roles", {CLUE_MEMBERSHIP, CLUE_STEPS, CLUE_LEADERS, CLUE_RESTARTS}, false},
    {"Being served",
     {CLUE_STEPS, CLUE_LEADERS, CLUE_WAITING, CLUE_MEMBERSHIP, CLUE_ALARMS, CLUE_DAMAGE},
     true},
    {"", {CLUE_END_OF_LIST}, true}};

const struct topic topic_of_divergence = {
    "", {CLUE_ALARMS, CLUE_RESTARTS, CLUE_DAMAGE, CLUE_COMPACTIONS, CLUE_PERMISSIONS}, false};

static const struct topic *topic_of(const struct rule *rule)
{
    const struct topic *topic = topics;
    while (!slice_starts_with(slice_str(rule->id), topic->prefix) &&
           strcmp(rule->subject, topic->prefix) != 0) {
        topic++;
    }
    return topic;
}

size_t scene_member_of(const struct journal *journal, uint32_t node)
{
    for (size_t i = 0; i < journal->member_count && node != 0; i++) {
        if (journal->members[i].node == node) {
            return i;
        }
    }
    return SIZE_MAX;
}

static bool is_of_word(char c)
{
    return (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '-' ||
           c == '_';
}

static uint64_t members_in(const struct journal *journal, const char *text)
{
    uint64_t set = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        const char *name = journal->members[i].spec->name;
        for (const char *at = strstr(text, name); at != NULL; at = strstr(at + 1, name)) {
            bool is_word = (at == text || !is_of_word(at[-1])) && !is_of_word(at[strlen(name)]);
            set |= is_word ? bit(i) : 0;
        }
    }
    return set;
}

/* Judges quote keys, and write a lease as "lease" and its hexadecimal ID. Quotes within braces are
 * the fields of a request. */
static void add_named_subjects(struct subjects *subjects, struct slice text)
{
    int depth = 0;
    while (text.len > 0) {
        struct slice rest = slice_from(text, 1);
        uint64_t id;
        depth += (text.ptr[0] == '{') - (text.ptr[0] == '}');
        if (text.ptr[0] == '"') {
            struct slice key = slice_cut(&rest, '"');
            subjects_add_key(subjects, depth == 0 ? key : slice_of("", 0));
        } else if (slice_starts_with(text, "lease ")) {
            struct slice word = slice_from(text, strlen("lease "));
            size_t len = 0;
            while (len < word.len && is_of_word((char)word.ptr[len])) {
                len++;
            }
            if (slice_hex_to_u64(slice_of(word.ptr, len), &id) == 0) {
                subjects_add_lease(subjects, (int64_t)id);
            }
        }
        text = rest;
    }
}

struct gathering {
    struct part_visitor visitor;
    struct subjects *subjects;
    bool any_key; /* takes each key; otherwise only the leases of the keys that it has */
};

static void gather(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    struct gathering *g = container_of(visitor, struct gathering, visitor);
    struct slice key = part_key(part);
    if (g->any_key) {
        subjects_add_key(g->subjects, key);
    }
    if (key.len == 0 || (message_concerns(part, g->subjects) & CONCERNS_KEY) != 0) {
        subjects_add_lease(g->subjects, part_lease(part));
    }
}

static void add_subjects_of(struct scene *scene, uint32_t index, bool any_key)
{
    const struct call *call = &scene->journal->calls.calls.items[index];
    struct gathering g = {{gather}, &scene->subjects, any_key};
    message_visit(call_request(call, scene->mem), &g.visitor);
    if (call->method != METHOD_LEASE_LEASES) {
        message_visit(call_response(call, scene->mem), &g.visitor);
    }
}

uint32_t scene_call_of(const struct call_log *log, const struct contradicting_call *told)
{
    for (uint32_t i = 0; i < log->calls.count; i++) {
        const struct call *call = &log->calls.items[i];
        if (call->sent_ns == told->sent_ns &&
            strcmp(call->route->client->name, told->client) == 0 &&
            slice_starts_with(slice_str(told->request), call_method_name(call->method))) {
            return i;
        }
    }
    return CALL_NONE;
}

static void read_contradiction(struct scene *scene)
{
    const struct journal *journal = scene->journal;
    const struct contradiction *c = &journal->contradiction;
    add_named_subjects(&scene->subjects, slice_str(c->objection));
    for (const struct contradicting_call *call = c->calls.items;
         call < c->calls.items + c->calls.count; call++) {
        scene->from_ns = call->sent_ns < scene->from_ns ? call->sent_ns : scene->from_ns;
        if (call->wrong) {
            scene->call = scene_call_of(&journal->calls, call);
            scene->members = members_in(journal, call->member);
            scene->time_ns = call->answered_ns != INT64_MAX ? call->answered_ns : scene->time_ns;
        }
    }
    if (scene->call != CALL_NONE) {
        add_subjects_of(scene, scene->call, scene->subjects.key_count == 0);
    }
    /* The lease of a key is in the call that has put it. */
    for (size_t i = c->calls.count; i-- > 0 && scene->subjects.lease_count == 0;) {
        uint32_t index = scene_call_of(&journal->calls, &c->calls.items[i]);
        if (index != CALL_NONE) {
            add_subjects_of(scene, index, false);
        }
    }
}

/* Finds the last call of the request that has failed. */
static void read_request(struct scene *scene)
{
    const struct journal *journal = scene->journal;
    const struct op *op = NULL;
    for (size_t i = 0; i < journal->ops.count && scene->f->since != 0; i++) {
        const struct op *at = &journal->ops.items[i];
        op = at->call_event == scene->f->since && at->return_event == scene->f->event ? at : op;
    }
    for (uint32_t i = 0; i < journal->calls.calls.count && op != NULL; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        const struct call_client *client = call->route->client;
        if (call->sent_ns >= op->call_ns && call->sent_ns < op->return_ns &&
            strcmp(client->source == SOURCE_COMMAND ? "ctl" : client->name, op->client) == 0) {
            scene->call = i;
            scene->from_ns = op->call_ns;
        }
    }
    if (scene->call != CALL_NONE) {
        const struct call *call = &journal->calls.calls.items[scene->call];
        scene->members |= members_in(journal, call_member_name(journal->s, call));
    }
}

struct scene scene_of(const struct journal *journal, const struct failure *f, struct mem *mem)
{
    const struct contradiction *c = &journal->contradiction;
    struct buf text = {.mem = mem};
    format_names(journal, f->text, &text);
    struct scene scene = {.journal = journal,
                          .mem = mem,
                          .f = f,
                          .topic = topic_of(f->row),
                          .text = buf_cstr(&text),
                          .has_calls = c->calls.count > 0 && c->objection != NULL &&
                                       &journal->failures.items[c->failure] == f,
                          .call = CALL_NONE,
                          .from_ns = f->time_ns,
                          .time_ns = f->time_ns,
                          .summary = {.mem = mem}};
    if (scene.has_calls) {
        read_contradiction(&scene);
    } else {
        scene.members = members_in(journal, scene.text);
        add_named_subjects(&scene.subjects, buf_slice(&text));
        read_request(&scene);
    }
    if (scene.members == 0 || scene.topic->of_service) {
        scene.members = UINT64_MAX;
    }
    return scene;
}
