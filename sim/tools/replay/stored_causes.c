/* Describes the cause of a stored line. A results file has only the number of that event, so the
 * event's lines go into a record of their own, which describes it as that of the run has done. */
#include "base/each.h"
#include "impl.h"
#include "journal/journal.h"

#define CAUSE_COLUMNS 40 /* as in the trace of a run */
#define ONLY_EVENT    1

struct stored_causes {
    struct resultdb_trace *trace;
    const struct replay_facts *facts;
    bool has_program_logs;
    struct journal journal;
    struct buf text;
};

struct stored_causes *stored_causes_new(const struct replay *r, struct resultdb_trace *trace,
                                        const struct replay_facts *facts)
{
    struct stored_causes *c = mem_zalloc(r->mem, 1, sizeof(*c));
    c->trace = trace;
    c->facts = facts;
    c->has_program_logs = r->kept.run.inputs.on != NULL;
    c->text.mem = c->journal.mem = r->mem;
    c->journal.s = r->kept.s;
    c->journal.record = record_new(&c->journal);
    map_init(&c->journal.texts, r->mem);
    ARRAY_EACH (node, facts->nodes) {
        *ARRAY_PUSH(r->mem, c->journal.platform.node_names) =
            *node->name != '\0' ? node->name : "world";
    }
    return c;
}

/* Returns the number of the node from 1; 0 if the run's record has none of its lines from this
 * event on. */
static uint32_t recorded_node(const struct stored_causes *c, const char *name, uint64_t event)
{
    for (uint32_t i = 0; i < c->facts->nodes.count; i++) {
        const struct recorded_node *node = &c->facts->nodes.items[i];
        if (strcmp(node->name, name) == 0 && event <= node->last_event) {
            return i + 1;
        }
    }
    return 0;
}

static void record_stored_line(void *ctx, const struct resultdb_line *stored)
{
    struct stored_causes *c = ctx;
    /* The record keeps the address of the kind. */
    struct engine_line line = {.event = ONLY_EVENT,
                               .node = recorded_node(c, stored->node, stored->event),
                               .kind = journal_shared(&c->journal, slice_str(stored->kind)),
                               .text = stored->text};
    if (c->has_program_logs && strcmp(line.kind, "log") == 0) {
        buf_clear(&c->text);
        logged_line(slice_str(line.text), &c->text);
        line.text = buf_cstr(&c->text);
    }
    if (line.node != 0) {
        record_line(&c->journal, &line);
    }
}

const char *stored_causes_describe(struct stored_causes *c, const struct resultdb_line *line)
{
    struct record *record = c->journal.record;
    if (line->cause != 0) {
        resultdb_trace_of_event(c->trace, line->cause, record_stored_line, c);
    }
    buf_clear(&c->text);
    record_words(&c->journal, ONLY_EVENT, recorded_node(c, line->node, line->cause), CAUSE_COLUMNS,
                 &c->text);
    ARRAY_EACH (recorded, record->lines) {
        mem_free(c->journal.mem, recorded->text);
    }
    record->lines.count = 0;
    if (record->event_cap > 0) {
        record->events[ONLY_EVENT] = (struct record_event){0};
    }
    return buf_cstr(&c->text);
}
