/* Decides what a failure is about: its topic, and its call, members, keys and leases. */
#include <stdlib.h>

#include "base/text.h"
#include "failure.h"
#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"

/* The first row that fits the rule counts. A new rule gets the row of its group or its subject. */
static const struct topic topics[] = {
    {"watch/",
     {CLUE_READER, CLUE_COMPACTIONS, CLUE_RESTARTS, CLUE_STREAM, CLUE_SENT, CLUE_WRITES, CLUE_LEASE,
      CLUE_HOLDER},
     0},
    {"client/resumes", {CLUE_STREAM, CLUE_RESTARTS, CLUE_COMPACTIONS, CLUE_WRITES}, 0},
    {"lease/", {CLUE_RENEWALS, CLUE_LEADERS, CLUE_STEPS, CLUE_LEASE, CLUE_WRITES}, 0},
    {"lock/", {CLUE_LEASE, CLUE_HOLDER, CLUE_WRITES, CLUE_LEADERS, CLUE_RENEWALS, CLUE_LOCKS}, 0},
    {"auth/", {CLUE_ALARMS, CLUE_PERMISSIONS, CLUE_RESTARTS}, 0},
    {"linearizability/stale-read",
     {CLUE_STEPS, CLUE_LEADERS, CLUE_ROLES, CLUE_RESTARTS, CLUE_CLIENT},
     PART_EVENTS},
    {"linearizability/wrong-error",
     {CLUE_ALARMS, CLUE_COMPACTIONS, CLUE_LEASE, CLUE_WRITES, CLUE_RESTARTS},
     0},
    {"answer/hash", {CLUE_COMPACTIONS, CLUE_RESTARTS, CLUE_MAINTENANCE}, 0},
    {"answer/backup", {CLUE_MAINTENANCE, CLUE_COMPACTIONS, CLUE_RESTARTS, CLUE_WRITES}, 0},
    {"answer/",
     {CLUE_RESTARTS, CLUE_LEASE, CLUE_RENEWALS, CLUE_WRITES, CLUE_MEMBERSHIP, CLUE_ALARMS},
     0},
    {"election/stable-leader",
     {CLUE_VOTES, CLUE_STEPS, CLUE_TRANSFERS, CLUE_MEMBERSHIP},
     PART_STALL | PART_EVENTS},
    {"election/check-quorum", {CLUE_MEMBERSHIP, CLUE_STEPS}, 0},
    {"election/",
     {CLUE_VOTES, CLUE_RESTARTS, CLUE_MEMBERSHIP, CLUE_DAMAGE, CLUE_TRANSFERS},
     PART_EVENTS},
    {"oracle/must/election", {CLUE_VOTES, CLUE_STEPS, CLUE_MEMBERSHIP}, PART_STALL | PART_EVENTS},
    {"durable/", {CLUE_DAMAGE, CLUE_LOG, CLUE_RESTARTS}, 0},
    {"state/", {CLUE_RESTARTS, CLUE_DAMAGE, CLUE_CHANGES}, 0},
    {"config/", {CLUE_MEMBERSHIP, CLUE_RESTARTS, CLUE_LEADERS, CLUE_STEPS}, PART_EVENTS},
    {"call/",
     {CLUE_STEPS, CLUE_ROLES, CLUE_LEADERS, CLUE_TRANSFERS, CLUE_RESTARTS, CLUE_STREAM, CLUE_READER,
      CLUE_WAITING, CLUE_MEMBERSHIP},
     0},
    {"node/exit", {CLUE_DAMAGE, CLUE_WAITING, CLUE_STEPS, CLUE_RESTARTS, CLUE_MEMBERSHIP}, 0},
    {"node/",
     {CLUE_DAMAGE, CLUE_RESTARTS, CLUE_CHANGES, CLUE_WAITING, CLUE_MEMBERSHIP},
     PART_EVENTS},
    {"Answers",
     {CLUE_DAMAGE, CLUE_RESTARTS, CLUE_WRITES, CLUE_LEASE, CLUE_COMPACTIONS, CLUE_LEADERS,
      CLUE_HOLDER},
     0},
    {"Raft", {CLUE_DAMAGE, CLUE_LEADERS, CLUE_RESTARTS, CLUE_MEMBERSHIP, CLUE_LOG}, PART_EVENTS},
    {"Members and their roles", {CLUE_MEMBERSHIP, CLUE_STEPS, CLUE_TRANSFERS, CLUE_LEADERS}, 0},
    {"Limits and upkeep", {CLUE_COMPACTIONS, CLUE_RESTARTS, CLUE_STEPS, CLUE_ALARMS}, 0},
    {"Being served",
     {CLUE_STEPS, CLUE_TRANSFERS, CLUE_ALARMS, CLUE_RESTARTS, CLUE_LEADERS, CLUE_MEMBERSHIP,
      CLUE_WAITING, CLUE_SERVED},
     PART_STALL},
    {"", {CLUE_END_OF_LIST}, PART_STALL | PART_REQUESTS}};

const struct topic topic_of_divergence = {
    "", {CLUE_ALARMS, CLUE_RESTARTS, CLUE_DAMAGE, CLUE_COMPACTIONS}, 0};

bool scene_has_clue(const struct scene *scene, enum clue clue)
{
    size_t i = 0;
    while (i < TOPIC_CLUES && scene->topic->clues[i] != clue) {
        i++;
    }
    return i < TOPIC_CLUES;
}

bool call_may_change(const struct call *call)
{
    switch (call->method) {
    case METHOD_RANGE:
    case METHOD_MEMBER_LIST:
    case METHOD_STATUS:
    case METHOD_HASH:
    case METHOD_HASH_KV:
    case METHOD_LEASE_TIME_TO_LIVE:
    case METHOD_LEASE_LEASES:
    case METHOD_LEASE_KEEP_ALIVE:
    case METHOD_SNAPSHOT:
    case METHOD_WATCH:
    case METHOD_LEADER:
    case METHOD_OBSERVE:
    case METHOD_AUTH_STATUS:
    case METHOD_AUTHENTICATE:
    case METHOD_USER_GET:
    case METHOD_USER_LIST:
    case METHOD_ROLE_GET:
    case METHOD_ROLE_LIST: return false;
    default: return true;
    }
}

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

static bool has_word(const char *text, const char *word)
{
    for (const char *at = strstr(text, word); at != NULL; at = strstr(at + 1, word)) {
        if ((at == text || !is_of_word(at[-1])) && !is_of_word(at[strlen(word)])) {
            return true;
        }
    }
    return false;
}

uint64_t scene_members_in(const struct journal *journal, const char *text)
{
    uint64_t set = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        set |= has_word(text, journal->members[i].spec->name) ? bit(i) : 0;
    }
    return set;
}

/* The key of a lock ends with the ID of its lease. Returns 0 if the end is too short to be one. */
static int64_t lease_in_key(struct slice key)
{
    struct slice last = key;
    uint64_t id = 0;
    while (key.len > 0) {
        last = slice_cut(&key, '/');
    }
    return last.len >= 6 && slice_hex_to_u64(last, &id) == 0 ? (int64_t)id : 0;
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
            subjects_add_lease(subjects, depth == 0 ? lease_in_key(key) : 0);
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
            scene->members = scene_members_in(journal, call->member);
            const char *id = strstr(call->answer, "watch_id: ");
            scene->watch_id = id != NULL ? strtoll(id + strlen("watch_id: "), NULL, 10) : 0;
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

/* A judge names a call by its client, its method and the time of its sending. */
static uint32_t call_in_text(const struct scene *scene)
{
    const struct call_log *log = &scene->journal->calls;
    struct buf time = {.mem = scene->mem};
    for (uint32_t i = 0; i < log->calls.count; i++) {
        const struct call *call = &log->calls.items[i];
        if (call->sent_order == CALL_NONE || !has_word(scene->text, call->route->client->name) ||
            !has_word(scene->text, call_method_name(call->method))) {
            continue;
        }
        buf_clear(&time);
        buf_add_str(&time, "at ");
        format_time(scene->journal, call->sent_ns, &time);
        if (has_word(scene->text, buf_cstr(&time))) {
            return i;
        }
    }
    return CALL_NONE;
}

/* Returns the first call of the failed request that has not succeeded, or else its last. */
static uint32_t call_of_request(const struct scene *scene)
{
    const struct journal *journal = scene->journal;
    const struct op *op = NULL;
    uint32_t last = CALL_NONE;
    for (size_t i = 0; i < journal->ops.count && scene->f->since != 0; i++) {
        const struct op *at = &journal->ops.items[i];
        op = at->call_event == scene->f->since && at->return_event == scene->f->event ? at : op;
    }
    for (uint32_t i = 0; i < journal->calls.calls.count && op != NULL; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        const struct call_client *client = call->route->client;
        if (call->sent_ns >= op->call_ns && call->sent_ns < op->return_ns &&
            strcmp(client->source == SOURCE_COMMAND ? "ctl" : client->name, op->client) == 0) {
            last =
                last == CALL_NONE || journal->calls.calls.items[last].end == CALL_END_OK ? i : last;
        }
    }
    return last;
}

static void read_request(struct scene *scene)
{
    const struct journal *journal = scene->journal;
    scene->call = call_in_text(scene);
    scene->call = scene->call != CALL_NONE ? scene->call : call_of_request(scene);
    if (scene->call == CALL_NONE) {
        return;
    }
    const struct call *call = &journal->calls.calls.items[scene->call];
    /* What comes long after a call that got no answer in time does not explain that. */
    int64_t due_ns = scene->f->verdict == VERDICT_STALLED && call->first_message == CALL_NONE
                         ? call->sent_ns + journal->oracle.timeouts.election_ns
                         : INT64_MAX;
    due_ns = call->end_ns < due_ns ? call->end_ns : due_ns;
    scene->from_ns = call->sent_ns;
    scene->time_ns = due_ns < scene->time_ns ? due_ns : scene->time_ns;
    scene->members |= scene_members_in(journal, call_member_name(journal->s, call));
    add_subjects_of(scene, scene->call, scene->subjects.key_count == 0);
}

bool scene_has_name(const struct scene *scene, const char *text)
{
    struct buf quoted = {.mem = scene->mem};
    bool has = strstr(text, "AuthEnable ") != NULL || strstr(text, "AuthDisable ") != NULL;
    for (size_t i = 0; i < scene->names.key_count && !has; i++) {
        buf_clear(&quoted);
        buf_printf(&quoted, ": \"%.*s\"", (int)scene->names.keys[i].len,
                   (const char *)scene->names.keys[i].ptr);
        has = strstr(text, buf_cstr(&quoted)) != NULL;
    }
    buf_fini(&quoted);
    return has;
}

/* The names are those in the failure, the user of the failed call, and the roles of these users. */
static void read_names(struct scene *scene)
{
    const struct call_log *log = &scene->journal->calls;
    const struct call *failed = &log->calls.items[scene->call];
    struct buf text = {.mem = scene->mem};
    if (failed->method >= METHOD_AUTH_ENABLE) {
        call_write_request(failed, NULL, &text);
        for (struct slice rest = buf_slice(&text); rest.len > 0;) {
            (void)slice_cut(&rest, '"');
            subjects_add_key(&scene->names, slice_cut(&rest, '"'));
        }
        add_named_subjects(
            &scene->names,
            slice_str(scene->has_calls ? scene->journal->contradiction.objection : ""));
    }
    /* Every user may have been changed by root, so its name would select too much. */
    if (failed->route->user != NULL &&
        (strcmp(failed->route->user, "root") != 0 || failed->end != CALL_END_OK)) {
        subjects_add_key(&scene->names, slice_str(failed->route->user));
    }
    const struct subjects users = scene->names;
    for (size_t i = scene->call; i-- > 0;) {
        const Etcdserverpb__AuthUserGrantRoleRequest *grant =
            log->calls.items[i].method == METHOD_USER_GRANT_ROLE
                ? call_request(&log->calls.items[i], scene->mem)
                : NULL;
        for (size_t k = 0; k < users.key_count && grant != NULL; k++) {
            if (slice_eq_str(users.keys[k], grant->user)) {
                subjects_add_key(&scene->names, slice_str(grant->role));
            }
        }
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
                          .watch_id = -1,
                          .from_ns = f->time_ns,
                          .time_ns = f->time_ns,
                          .summary = {.mem = mem}};
    if (scene.has_calls) {
        read_contradiction(&scene);
    } else {
        scene.members = scene_members_in(journal, scene.text);
        add_named_subjects(&scene.subjects, buf_slice(&text));
        read_request(&scene);
    }
    if (scene_has_clue(&scene, CLUE_PERMISSIONS) && scene.call != CALL_NONE) {
        read_names(&scene);
    }
    if (scene.members == 0 || (scene.topic->parts & PART_STALL) != 0) {
        scene.members = UINT64_MAX;
    }
    return scene;
}
