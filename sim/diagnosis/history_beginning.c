/* Adds the step or call at which a failure begins, whatever the topic of its rule lists. */
#include "base/each.h"
#include "history.h"
#include "origin.h"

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

/* The clues about a failed call tell more than a fault that is merely near. */
static enum beginning beginning_of(const struct scene *scene, enum step_relation relation,
                                   const struct row *row)
{
    if (relation == STEP_AT_BEGINNING) {
        return BEGINS_HERE;
    }
    return row->event == ROW_SAYS_ACTION && scene->call == CALL_NONE ? BEGINS_NEARBY : BEGINS_LATER;
}

static bool begins_at_action(const struct scene *scene)
{
    ARRAY_EACH (first, scene->first_steps) {
        if (first->relation == STEP_AT_BEGINNING &&
            scene->journal->rows.items[first->row].event == ROW_SAYS_ACTION) {
            return true;
        }
    }
    return false;
}

/* Returns true if the failure begins at the call that it adds. */
static bool add_first_call(struct history *h)
{
    const int64_t from_ns = h->scene->origin.from_ns;
    const struct row *step = scene_last_step(h->scene, from_ns);
    const uint32_t index = last_call(h, from_ns);
    if (index == CALL_NONE || scene_is_whole_run(h->scene)) {
        return false;
    }
    const int64_t sent_ns = h->journal->calls.calls.items[index].sent_ns;
    if (step != NULL && step->time_ns >= sent_ns) {
        return false;
    }
    if (sent_ns < from_ns && begins_at_action(h->scene)) {
        return false;
    }
    mark(item_of_call(h, index), sent_ns == from_ns ? BEGINS_HERE : BEGINS_LATER);
    return sent_ns == from_ns;
}

void history_add_beginning(struct history *h)
{
    const struct scene *scene = h->scene;
    /* The page has the command already, as a call or in the title of a failed step. */
    const bool has_command =
        add_first_call(h) || scene->call != CALL_NONE || scene->f->row == rule_at(RULE_STEP);
    ARRAY_EACH (first, scene->first_steps) {
        const struct row *row = &h->journal->rows.items[first->row];
        if (row->op != SIZE_MAX && (has_command || first->relation != STEP_AT_BEGINNING)) {
            continue;
        }
        mark(item_of_row(h, row), beginning_of(scene, first->relation, row));
    }
    /* A known bug can begin long before the interval in which it does harm. */
    const int64_t began_ns = scene_is_whole_run(scene) ? 0 : scene->f->match.began_ns;
    const struct row *step = began_ns != 0 ? scene_last_step(scene, began_ns) : NULL;
    if (step != NULL) {
        mark(item_of_row(h, step), BEGINS_HERE);
    }
}
