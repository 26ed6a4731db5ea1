/* Chooses the lines and calls of the instances that are involved in a failure. */
#include "failure_history.h"

#define LINES_SHOWN 3 /* of each instance */
#define CALLS_SHOWN 5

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

void history_add_instances(struct history *h)
{
    for (uint64_t rest = h->scene->origin.instances; rest != 0; rest &= rest - 1) {
        const size_t instance = (size_t)__builtin_ctzll(rest);
        add_lines(h, instance);
        add_calls(h, h->journal->instances[instance].name);
    }
}
