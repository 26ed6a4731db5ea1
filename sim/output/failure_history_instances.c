/* Chooses the lines and calls of the instances that are involved in a failure. */
#include "failure_history.h"
#include "journal/call_parts.h"

#define LINES_SHOWN  3 /* of each instance */
#define CALLS_SHOWN  5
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
    const struct call_log *log = &scene->journal->instance_calls;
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
           (call_concerns(&scene->journal->instance_calls, call, keys, scene->mem) &
            CONCERNS_WRITE) != 0;
}

static void add_lines(struct history *h, size_t instance)
{
    const struct journal *journal = h->journal;
    size_t count = 0;
    for (size_t i = journal->instance_events.count; i-- > 0 && count < LINES_SHOWN;) {
        const struct instance_event *e = &journal->instance_events.items[i];
        if (e->instance == instance && e->line != NULL && e->time_ns <= h->scene->origin.acted_ns) {
            buf_printf(&h->text, "%s prints: %s", journal->instances[instance].name, e->line);
            /* The failure's text may end with these lines. */
            history_note(h, CLUE_INSTANCE, e->time_ns)->routine =
                count++ > 0 || h->scene->f->instance != NULL;
        }
    }
}

static void add_call(struct history *h, const struct call *call)
{
    const struct call_log *log = &h->journal->instance_calls;
    const struct call_message *last = NULL;
    history_write_sender(h, call, "to");
    call_write_request(call, &h->brief, &h->text);
    struct history_item *item = history_note(h, CLUE_INSTANCE, call->sent_ns);
    item->routine = true;
    for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
        const struct call_message *m = &log->messages.items[i];
        last = m->received && m->at_ns <= h->scene->origin.acted_ns ? m : last;
    }
    if (last != NULL || call->end_ns != INT64_MAX) {
        format_time(h->journal, last != NULL ? last->at_ns : call->end_ns, &h->text);
        buf_add_u8(&h->text, ' ');
    }
    if (last != NULL) {
        call_write_message(log, last, &h->brief, &h->text);
    } else {
        call_write_end(call, &h->brief, &h->text);
    }
    item->text.answer = history_take_text(h);
}

static void add_calls(struct history *h, const char *name)
{
    const struct call_log *log = &h->journal->instance_calls;
    size_t count = 0;
    for (size_t i = log->calls.count; i-- > 0 && count < CALLS_SHOWN;) {
        const struct call *call = &log->calls.items[i];
        if (call->sent_ns <= h->scene->origin.acted_ns &&
            strcmp(call->route->client->name, name) == 0) {
            add_call(h, call);
            count++;
        }
    }
}

/* Adds the last writes to the keys that the instance has used, except those that add_calls has. */
static void add_writes(struct history *h, const char *name)
{
    const struct call_log *log = &h->journal->instance_calls;
    const int64_t acted_ns = h->scene->origin.acted_ns;
    const struct subjects keys = instance_last_keys(h->scene, name, acted_ns);
    size_t count = 0;
    for (size_t i = log->calls.count; i-- > 0 && count < WRITES_SHOWN;) {
        const struct call *call = &log->calls.items[i];
        bool is_listed = false;
        for (size_t k = 0; k < h->items.count; k++) {
            is_listed |= h->items.items[k].clue == CLUE_INSTANCE &&
                         h->items.items[k].time_ns == call->sent_ns &&
                         h->items.items[k].text.answer != NULL;
        }
        if (call->sent_ns <= acted_ns && !is_listed &&
            instance_call_writes(h->scene, call, &keys)) {
            add_call(h, call);
            count++;
        }
    }
}

void history_add_instances(struct history *h)
{
    const struct subjects brief = h->brief;
    h->brief.few_values = false; /* the values are often what an application gets wrong */
    for (uint64_t rest = h->scene->origin.instances; rest != 0; rest &= rest - 1) {
        const size_t instance = (size_t)__builtin_ctzll(rest);
        add_lines(h, instance);
        add_calls(h, h->journal->instances[instance].name);
    }
    if (h->scene->origin.instances != 0) {
        const char *name = h->scene->f->instance;
        add_writes(h,
                   name != NULL
                       ? name
                       : h->journal->instances[__builtin_ctzll(h->scene->origin.instances)].name);
    }
    h->brief = brief;
}
