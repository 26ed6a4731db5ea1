/* Chooses the lines and calls of the instances that are involved in a failure. */
#include "base/each.h"
#include "base/macros.h"
#include "history.h"
#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"
#include "rules/table.h"

#define LINES_SHOWN  3 /* of each instance */
#define OTHERS_SHOWN 3 /* instances, beside the one that has failed */
#define CALLS_SHOWN  5
#define EVENTS_SHOWN 3 /* responses of each stream of watches */
#define WRITES_SHOWN 8 /* of other instances */

struct key_gathering {
    struct part_visitor visitor;
    struct subjects keys;
};

static void gather_key(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    subjects_add_key(&container_of(visitor, struct key_gathering, visitor)->keys, part_key(part));
}

struct subjects instance_last_keys(const struct scene *scene, const char *name, int64_t time_ns)
{
    const struct call_log *log = &scene->journal->calls;
    struct key_gathering g = {.visitor = {gather_key}};
    size_t count = 0;
    for (size_t i = log->calls.count; i-- > 0 && count < CALLS_SHOWN;) {
        const struct call *call = &log->calls.items[i];
        if (call->sent_ns <= time_ns && strcmp(call->route->client->name, name) == 0) {
            message_visit(call_request(call, scene->mem), &g.visitor);
            count++;
        }
    }
    return g.keys;
}

bool instance_call_writes(const struct scene *scene, const struct call *call,
                          const struct subjects *keys)
{
    return keys->key_count > 0 && call_may_change(call) &&
           (call_concerns(&scene->journal->calls, call, keys, scene->mem) & CONCERNS_WRITE) != 0;
}

static void add_lines(struct history *h, size_t instance, int64_t until_ns)
{
    const struct journal *journal = h->journal;
    size_t count = 0;
    for (size_t i = journal->instance_events.count; i-- > 0 && count < LINES_SHOWN;) {
        const struct instance_event *e = &journal->instance_events.items[i];
        if (e->instance == instance && e->line != NULL && e->time_ns <= until_ns) {
            buf_printf(&h->text, "%s prints: %s", journal->instances[instance].name, e->line);
            const char *failed = h->scene->f->instance;
            struct history_item *item = history_note(h, CLUE_INSTANCE, e->time_ns);
            /* The failure's text may end with these lines. */
            item->routine = count++ > 0 || failed != NULL;
            if (instance >= journal->s->instance_count ||
                (failed != NULL && strcmp(failed, journal->instances[instance].name) == 0)) {
                item->printed = e->line;
            }
        }
    }
}

static bool is_listed(const struct history *h, const struct call *call)
{
    for (size_t i = 0; i < h->items.count; i++) {
        const struct history_item *item = &h->items.items[i];
        if (item->clue == CLUE_INSTANCE && item->time_ns == call->sent_ns &&
            item->text.answer != NULL) {
            return true;
        }
    }
    return false;
}

/* Returns the first response from this message on, up to `until_ns`; NULL: there is none. */
static const struct call_message *next_response(const struct call_log *log, uint32_t index,
                                                int64_t until_ns)
{
    while (index != CALL_NONE && !log->messages.items[index].received) {
        index = log->messages.items[index].next;
    }
    return index != CALL_NONE && log->messages.items[index].at_ns <= until_ns
               ? &log->messages.items[index]
               : NULL;
}

/* Adds the last responses of a stream after its first one, each at the time when it arrived. */
static void add_responses(struct history *h, const struct call *call,
                          const struct call_message *first, int64_t until_ns)
{
    const struct call_log *log = call->route->client->log;
    const struct call_message *newest[EVENTS_SHOWN] = {NULL};
    const size_t most = call->method == METHOD_WATCH ? EVENTS_SHOWN : 1;
    size_t count = 0;
    for (const struct call_message *m = next_response(log, first->next, until_ns); m != NULL;
         m = next_response(log, m->next, until_ns)) {
        newest[count++ % most] = m;
    }
    for (size_t i = 1; i <= MIN(count, most); i++) {
        const struct call_message *m = newest[(count - i) % most];
        history_write_sender(h, call, "from");
        buf_printf(&h->text, "%s ", call_method_name(call->method));
        call_write_message(log, m, &h->brief, &h->text);
        history_note(h, CLUE_INSTANCE, m->at_ns)->routine = true;
    }
    if (call->method == METHOD_WATCH) {
        history_leave_out(h, count - MIN(count, most), "earlier responses to a watch",
                          call->route->client->name);
    }
}

static void add_call(struct history *h, const struct call *call, enum clue clue, int64_t until_ns)
{
    const struct call_log *log = call->route->client->log;
    const struct call_message *first = next_response(log, call->first_message, until_ns);
    if (first != NULL) {
        add_responses(h, call, first, until_ns);
    }
    history_write_sender(h, call, "to");
    call_write_request(call, &h->brief, &h->text);
    struct history_item *item = history_note(h, clue, call->sent_ns);
    item->routine = clue == CLUE_INSTANCE;
    if (first != NULL || call->end_ns != INT64_MAX) {
        format_time(h->journal, first != NULL ? first->at_ns : call->end_ns, &h->text);
        buf_add_u8(&h->text, ' ');
    }
    if (first != NULL) {
        call_write_message(log, first, &h->brief, &h->text);
    } else if (clue != CLUE_INSTANCE && call->end == CALL_END_OK) {
        buf_add_str(&h->text, "ok"); /* the response lists all members */
    } else {
        const Etcdserverpb__TxnResponse *txn =
            call->method == METHOD_TXN ? call_response(call, h->scene->mem) : NULL;
        buf_add_str(&h->text, txn != NULL && !txn->succeeded ? "the compare failed; " : "");
        call_write_end(call, &h->brief, &h->text);
    }
    item->text.answer = history_take_text(h);
}

static void add_calls(struct history *h, const char *name, int64_t until_ns)
{
    const struct call_log *log = &h->journal->calls;
    size_t count = 0;
    for (size_t i = log->calls.count; i-- > 0;) {
        const struct call *call = &log->calls.items[i];
        if (!call_is_own(call) && call->sent_ns <= until_ns &&
            strcmp(call->route->client->name, name) == 0 && count++ < CALLS_SHOWN) {
            add_call(h, call, CLUE_INSTANCE, until_ns);
        }
    }
    history_leave_out(h, count - MIN(count, CALLS_SHOWN), "earlier calls", name);
}

/* Adds the last writes to the keys that the instance has used, except those that add_calls has. */
static void add_writes(struct history *h, const char *name, int64_t until_ns)
{
    const struct call_log *log = &h->journal->calls;
    const struct subjects keys = instance_last_keys(h->scene, name, until_ns);
    size_t count = 0;
    for (size_t i = log->calls.count; i-- > 0;) {
        const struct call *call = &log->calls.items[i];
        if (!call_is_own(call) && call->sent_ns <= until_ns && !is_listed(h, call) &&
            instance_call_writes(h->scene, call, &keys) && count++ < WRITES_SHOWN) {
            add_call(h, call, CLUE_INSTANCE, until_ns);
        }
    }
    history_leave_out(h, count - MIN(count, WRITES_SHOWN), "earlier writes to the keys", name);
}

/* Like steps, they can lead to a failure of the cluster in which no instance is involved. */
static void add_membership_changes(struct history *h)
{
    const struct call_log *log = &h->journal->calls;
    for (size_t i = log->calls.count; i-- > 0;) {
        const struct call *call = &log->calls.items[i];
        const enum clue clue = h->room[CLUE_MEMBERSHIP] > 0 ? CLUE_MEMBERSHIP : CLUE_OPERATIONS;
        if (history_is_of_cluster(h, call) || call->method < METHOD_MEMBER_ADD ||
            call->method > METHOD_MEMBER_PROMOTE || !history_wants(h, clue, call->sent_ns) ||
            call_is_refused(call) || call_has_error(call, ERR_ETCD_UNHEALTHY, h->scene->mem) ||
            is_listed(h, call)) {
            continue;
        }
        add_call(h, call, clue, INT64_MAX);
    }
}

/* An instance that has reported the failure is followed up to its report, others until the culprit
 * acted. */
static int64_t shown_until_ns(const struct scene *scene, const char *name)
{
    const struct failure *f = scene->f;
    if (scene->instance != NULL && strcmp(scene->instance, name) == 0) {
        return f->origin.to_ns != 0 ? f->origin.to_ns : f->time_ns;
    }
    return scene->origin.acted_ns;
}

void history_add_instances(struct history *h)
{
    const struct scene *scene = h->scene;
    const struct subjects brief = h->brief;
    const char *first = scene->instance;
    size_t others = 0;
    /* The values are often what an application gets wrong. */
    h->brief.few_values = false;
    h->brief.long_values = true;
    for (uint64_t rest = scene->origin.instances; rest != 0; rest &= rest - 1) {
        const size_t instance = (size_t)__builtin_ctzll(rest);
        const char *name = h->journal->instances[instance].name;
        first = first != NULL ? first : name;
        if (strcmp(name, first) != 0 && others++ >= OTHERS_SHOWN) {
            continue;
        }
        history_add_fate(h, &h->journal->instances[instance], shown_until_ns(scene, name));
        add_lines(h, instance, shown_until_ns(scene, name));
        add_calls(h, name, shown_until_ns(scene, name));
    }
    history_leave_out(h, others - MIN(others, OTHERS_SHOWN), "further instances", NULL);
    if (scene->origin.instances != 0) {
        add_writes(h, first, shown_until_ns(scene, first));
    }
    add_membership_changes(h);
    h->brief = brief;
}
