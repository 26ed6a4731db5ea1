/* Adds the step or call at which a failure begins, whatever the topic of its rule lists. */
#include "history.h"
#include "origin.h"

/* A step takes effect within this time, such as a start after the stop of a `restart`. */
#define SAME_MOMENT_NS MS_NS

/* Returns the last step up to this time; NULL: there is none. */
static const struct row *last_step(const struct history *h, int64_t time_ns)
{
    for (size_t i = h->journal->rows.count; i-- > 0;) {
        const struct row *row = &h->journal->rows.items[i];
        if (row->time_ns <= time_ns && row->time_ns >= h->journal->zero_ns &&
            strcmp(row->who, "step") == 0) {
            return row;
        }
    }
    return NULL;
}

/* Returns a call that was sent at this time, or else the last call of a step before it; CALL_NONE:
 * there is none. */
static uint32_t last_call(const struct history *h, int64_t time_ns)
{
    const struct call_log *log = &h->journal->calls;
    uint32_t found = CALL_NONE;
    for (uint32_t i = 0; i < log->calls.count && log->calls.items[i].queued_ns <= time_ns; i++) {
        const struct call *call = &log->calls.items[i];
        if (call->sent_ns == time_ns) {
            return i;
        }
        if (call->sent_ns < time_ns && call->route->client->source == SOURCE_COMMAND) {
            found = i;
        }
    }
    return found;
}

static struct history_item *item_of_row(struct history *h, const struct row *row)
{
    for (size_t i = 0; i < h->items.count; i++) {
        if (h->items.items[i].row == row) {
            return &h->items.items[i];
        }
    }
    history_add_row(h, row, CLUE_BEGINNING);
    return &h->items.items[h->items.count - 1];
}

static struct history_item *item_of_call(struct history *h, uint32_t index)
{
    for (size_t i = 0; i < h->items.count; i++) {
        if (h->items.items[i].call == index) {
            return &h->items.items[i];
        }
    }
    history_add_call(h, index, CLUE_BEGINNING, NULL);
    return &h->items.items[h->items.count - 1];
}

static void mark(struct history_item *item, enum beginning beginning)
{
    item->beginning = MAX(item->beginning, beginning);
}

void history_add_beginning(struct history *h)
{
    const struct scene *scene = h->scene;
    if (scene->search == SEARCH_RUN || scene->f->verdict == VERDICT_UNDECIDED ||
        scene->f->verdict == VERDICT_NONDETERMINISTIC) {
        return; /* the failure is about the run as a whole */
    }
    const int64_t from_ns = scene->origin.from_ns;
    const struct row *step = last_step(h, from_ns);
    const uint32_t index = last_call(h, from_ns);
    const struct call *call = index != CALL_NONE ? &h->journal->calls.calls.items[index] : NULL;
    if (call != NULL && (step == NULL || step->time_ns < call->sent_ns)) {
        mark(item_of_call(h, index), call->sent_ns == from_ns ? BEGINS_HERE : BEGINS_LATER);
    } else if (step != NULL) {
        mark(item_of_row(h, step),
             from_ns - step->time_ns <= SAME_MOMENT_NS ? BEGINS_HERE : BEGINS_LATER);
    }
    /* A known bug can begin long before the interval in which it does harm. */
    step = scene->f->match.began_ns != 0 ? last_step(h, scene->f->match.began_ns) : NULL;
    if (step != NULL) {
        mark(item_of_row(h, step), BEGINS_HERE);
    }
}
