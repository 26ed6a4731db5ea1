/* Reads the steps that hit a call of an application, and the parts of such a call in conditions. */
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "load/script.h"
#include "scenario/key_operation.h"
#include "steps/steps.h"
#include "syntax/schema.h"

const char *const call_fault_keys[CALL_FAULTS] = {[CALL_LOSE_REQUEST] = "lose-request",
                                                  [CALL_LOSE_RESPONSE] = "lose-response",
                                                  [CALL_DELAY_REQUEST] = "delay-request",
                                                  [CALL_DELAY_RESPONSE] = "delay-response"};

/* Those of etcd's API that `calls` cannot send, and the events of watches. */
static const char *const further_methods[] = {"MemberAdd",    "MemberRemove",
                                              "MemberUpdate", "MemberPromote",
                                              "MoveLeader",   APP_CALL_WATCH_EVENT};
static const char *const methods_with_keys[] = {
    "Range",  "RangeStream", "Put",      "DeleteRange", "Txn",     "Watch",  "Lock",
    "Unlock", "Campaign",    "Proclaim", "Leader",      "Observe", "Resign", APP_CALL_WATCH_EVENT};
#define METHODS_MAX (SCRIPT_METHODS + COUNT(further_methods) + KEY_OPERATIONS)

static size_t list_methods(const char *names[METHODS_MAX])
{
    size_t count = 0;
    for (; count < SCRIPT_METHODS; count++) {
        names[count] = script_method_name(count);
    }
    for (size_t i = 0; i < COUNT(further_methods); i++) {
        if (!text_is_among(further_methods[i], names, count)) {
            names[count++] = further_methods[i];
        }
    }
    for (size_t i = 0; i < KEY_OPERATIONS; i++) {
        names[count++] = key_operation_methods[i];
    }
    return count;
}

bool call_method_at(struct parser *p, const char *word, struct position at)
{
    const char *names[METHODS_MAX];
    const size_t count = list_methods(names);
    if (!text_is_among(word, names, count)) {
        unknown_word(p, at, "method", word, names, count);
        return false;
    }
    return true;
}

bool call_sender_at(struct parser *p, const char *word, struct position at, struct call_selector *s)
{
    s->has_from = true;
    if (strcmp(word, COMMAND_NAME) == 0 && app_named_by(p->s, word) < 0) {
        s->from = (struct who){.kind = WHO_COMMAND, .at = at, .word = COMMAND_NAME};
        return true;
    }
    const int app = app_named_by(p->s, word);
    if (app >= 0 && !host_at(p, word, at, &s->from)) {
        return false;
    }
    if (app < 0 || !who_is_instance(&s->from)) {
        diagnostic_add(p->m, at,
                       "\"%s\" is no application; name one of `apps`, one of its instances, or "
                       "`" COMMAND_NAME "` for the command after `--`",
                       word);
        return false;
    }
    if (p->s->apps[app].tool != APP_NO_TOOL || app_serves_load(p->s, (size_t)app)) {
        diagnostic_add(p->m, at,
                       "the calls of \"%s\" cannot be named, because they are those of Quorate's "
                       "own clients; use `link` or `partition`",
                       word);
        return false;
    }
    return true;
}

/* Gives each byte the spelling of call_key_write. */
bool call_pattern_at(struct parser *p, struct slice text, struct position at,
                     struct call_selector *s)
{
    struct buf pattern = {.mem = p->mem};
    for (size_t i = 0; i < text.len; i++) {
        uint8_t byte = text.ptr[i];
        uint64_t number = 0;
        if (byte == '*') {
            buf_add_u8(&pattern, byte);
            continue;
        }
        if (byte == '\\') {
            if (i + 3 >= text.len || text.ptr[i + 1] != 'x' ||
                slice_hex_to_u64(slice_of(text.ptr + i + 2, 2), &number) != 0) {
                diagnostic_add(
                    p->m, at,
                    "in a key, `\\` begins a byte such as \\x2a for `*` or \\x5c for `\\`");
                return false;
            }
            byte = (uint8_t)number;
            i += 3;
        }
        call_key_write(&pattern, slice_of(&byte, 1));
    }
    if (pattern.len == 0 || pattern.len > CALL_PATTERN_BYTES_MAX) {
        diagnostic_add(p->m, at,
                       "the pattern of a key has 1 to %d characters; write `*` for a part",
                       CALL_PATTERN_BYTES_MAX);
        return false;
    }
    s->key = buf_cstr(&pattern);
    return true;
}

bool call_selector_check(struct parser *p, const struct call_selector *s, bool is_of_response,
                         struct position at)
{
    const size_t before = p->m->count;
    if (p->no_members) {
        diagnostic_add(p->m, at, "a call " NEEDS_MEMBERS_TEXT);
    }
    ARRAY_EACH (method, s->methods) {
        if (s->key != NULL && !text_is_among(*method, key_operation_methods, KEY_OPERATIONS) &&
            !text_is_among(*method, methods_with_keys, COUNT(methods_with_keys))) {
            diagnostic_add(p->m, at, "%s has no key; leave the key out", *method);
        } else if (!is_of_response && strcmp(*method, APP_CALL_WATCH_EVENT) == 0) {
            diagnostic_add(p->m, at,
                           APP_CALL_WATCH_EVENT
                           " has no request; use `lose-response`, "
                           "`delay-response` or `served`, or the method Watch");
        }
    }
    return p->m->count == before;
}

/* Steps -----------------------------------------------------------------------------------------*/

static struct call_selector *selector_of(void *into)
{
    return &((struct step_reading *)into)->step->action.call.call;
}

static void read_from(struct parser *p, void *into, const struct tree *t)
{
    const char *word;
    if (value_text(p, t, "`from`", &word)) {
        (void)call_sender_at(p, word, t->at, selector_of(into));
    }
}

static void read_method(struct parser *p, void *into, const struct tree *t)
{
    struct text_list *methods = &selector_of(into)->methods;
    if (!value_texts(p, t, "`method`", methods)) {
        return;
    }
    if (methods->count == 0) {
        diagnostic_add(p->m, t->at, "`method` is empty; leave it out for all");
    }
    for (size_t i = 0; i < methods->count; i++) {
        (void)call_method_at(p, methods->items[i], t->kind == TREE_LIST ? t->items[i]->at : t->at);
    }
}

static void read_key(struct parser *p, void *into, const struct tree *t)
{
    const char *text;
    if (value_text(p, t, "`key`", &text)) {
        (void)call_pattern_at(p, slice_str(text), t->at, selector_of(into));
    }
}

static void read_prefix(struct parser *p, void *into, const struct tree *t)
{
    const char *text;
    if (value_text(p, t, "`prefix`", &text)) {
        (void)call_pattern_at(p, slice_str(text_printf(p->mem, "%s**", text)), t->at,
                              selector_of(into));
    }
}

static void read_operation(struct parser *p, void *into, const struct tree *t)
{
    static const char *const names[] = {"put", "delete", "get"};
    const int choice = value_choice(p, t, "`operation`", names, COUNT(names));
    selector_of(into)->operation = choice >= 0 ? names[choice] : NULL;
}

static void read_succeeded(struct parser *p, void *into, const struct tree *t)
{
    static const char *const names[] = {"true"};
    selector_of(into)->has_succeeded = value_choice(p, t, "`succeeded`", names, COUNT(names)) == 0;
}

static const struct key_rule keys[] = {
    {"from", read_from, "text",
     "Application or instance that makes the call, or `app` for the command after --; default: "
     "all"},
    {"method", read_method, "texts",
     "Methods such as Put, AnyPut or LeaseKeepAlive, or WatchEvent; default: all but WatchEvent"},
    {"key", read_key, "text",
     "A key of the call; `*` stands for any text without a slash, and `**` for any text"},
    {"prefix", read_prefix, "text", "The beginning of a key of the call"},
    {"operation", read_operation, "=put | =delete | =get",
     "The first write of a Txn, whose key is then the only one; `get` if it has no write"},
    {"succeeded", read_succeeded, "=true",
     "Counts only the responses to a Txn whose comparison was true"},
    {"nth", NUMBER(IN_ACTION(call.call.nth), 1, UINT32_MAX), "1..4294967295",
     "Hits the Nth such call after the step fires; default: 1"},
    {"within", IN_ACTION(call.within_ns), "duration",
     "Time after which the next steps follow, and the run is undecided; default: the timeline"},
};

void call_step_read(struct parser *p, struct step_reading *r, const struct tree *t,
                    enum call_fault fault)
{
    struct call_action *a = &r->step->action.call;
    const size_t before = p->m->count;
    if (!action_begin(p, r, t, ACTION_CALL, call_fault_keys[fault])) {
        return;
    }
    *a = (struct call_action){.fault = fault, .call.nth = 1};
    if (t->kind != TREE_MAP) {
        diagnostic_add(p->m, t->at,
                       "`%s` takes a call, such as {from: worker, method: Put, key: /a}",
                       call_fault_keys[fault]);
        return;
    }
    if (!MAP_READ(p, t, "a call", keys, r) || p->m->count > before) {
        return;
    }
    const bool is_txn = a->call.methods.count == 1 && strcmp(a->call.methods.items[0], "Txn") == 0;
    if (tree_get(t, "key") != NULL && tree_get(t, "prefix") != NULL) {
        diagnostic_add(p->m, t->at, "the call has both `key` and `prefix`; choose one");
    } else if (tree_get(t, "within") != NULL && a->within_ns == 0) {
        diagnostic_add(p->m, t->at, "`within` must be longer than 0s");
    } else if (a->call.has_succeeded && !(is_txn && call_fault_hits_response(fault))) {
        diagnostic_add(p->m, t->at,
                       "`succeeded` is known only for the response to a Txn; use `lose-response` "
                       "or `delay-response` with `method: Txn`");
    } else if (a->call.operation != NULL && !is_txn) {
        diagnostic_add(p->m, t->at,
                       "`operation` tells transactions apart; give the call `method: Txn`");
    }
    (void)call_selector_check(p, &a->call, call_fault_hits_response(fault), t->at);
}

void action_lose_request(struct parser *p, void *into, const struct tree *t)
{
    call_step_read(p, into, t, CALL_LOSE_REQUEST);
}

void action_delay_request(struct parser *p, void *into, const struct tree *t)
{
    call_step_read(p, into, t, CALL_DELAY_REQUEST);
}

void action_delay_response(struct parser *p, void *into, const struct tree *t)
{
    call_step_read(p, into, t, CALL_DELAY_RESPONSE);
}

void call_step_title(const struct scenario *s, const struct call_action *a, struct buf *title)
{
    static const char *const words[CALL_FAULTS] = {[CALL_LOSE_REQUEST] = "lose the request of",
                                                   [CALL_LOSE_RESPONSE] = "lose the response to",
                                                   [CALL_DELAY_REQUEST] = "delay the request of",
                                                   [CALL_DELAY_RESPONSE] = "delay the response to"};
    const struct call_selector *call = &a->call;
    buf_printf(title, "%s %s", words[a->fault], call->nth == 1 ? "the next " : "");
    buf_add_str(title, call->methods.count == 0 ? "call" : "");
    for (size_t i = 0; i < call->methods.count; i++) {
        buf_printf(title, "%s%s", i > 0 ? " or " : "", call->methods.items[i]);
    }
    if (call->operation != NULL) {
        buf_printf(title, " %s", call->operation);
    }
    if (call->nth > 1) {
        buf_printf(title, " number %llu", (unsigned long long)call->nth);
    }
    if (call->key != NULL) {
        buf_add_str(title, " of ");
        call_key_show(title, slice_str(call->key));
    }
    buf_add_str(title, call->has_succeeded ? " that succeeds" : "");
    if (call->has_from) {
        buf_printf(title, " from %s", scenario_who_name(s, &call->from));
    }
}

void app_calls_schema(struct json *j)
{
    SCHEMA_TABLE(j, "application-call", "", keys);
}
