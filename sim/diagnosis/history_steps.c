/* Adds what the steps of a run have done, whatever the topic of its rule lists. */
#include "base/each.h"
#include "history.h"
#include "journal/call_parts.h"

#define LEADING_FAULTS 3

static void write_step(struct history *h, const struct listed_step *step)
{
    buf_printf(&h->text, "step: %s", step->text);
    if (step->to_ns == INT64_MAX) {
        buf_add_str(&h->text, ", until the end of the run");
    } else if (step->to_ns > step->from_ns) {
        buf_add_str(&h->text, ", until ");
        format_time(h->journal, step->to_ns, &h->text);
    }
    if (step->firings > 0) {
        buf_printf(&h->text, " (time %zu of %zu)", step->number, step->firings);
    }
}

/* The clues about a failed call tell more than a fault that is merely in force. */
static bool leads(const struct scene *scene, const struct listed_step *step)
{
    const bool is_in_interval = step->relation == STEP_IN_FORCE || step->relation == STEP_WITHIN;
    return step->relation == STEP_AT_BEGINNING || (is_in_interval && scene->call == CALL_NONE);
}

static void add_faults(struct history *h)
{
    const struct listed_steps *steps = &h->scene->steps;
    size_t leading = 0;
    ARRAY_EACH (step, *steps) {
        leading += leads(h->scene, step) ? 1 : 0;
    }
    for (size_t i = steps->count; i-- > 0;) {
        const struct listed_step *step = &steps->items[i];
        write_step(h, step);
        struct history_item *item = history_note(h, CLUE_STEPS, step->from_ns);
        item->is_first_step = step->relation == STEP_AT_BEGINNING;
        item->routine = step->relation == STEP_BEFORE || step->relation == STEP_AFTER;
        item->leads = leads(h->scene, step) && (--leading < LEADING_FAULTS || item->is_first_step);
    }
    history_leave_out(h, steps->repetitions, "repeated faults", NULL);
    history_leave_out(h, steps->random, "other faults", NULL);
}

/* The clues of the topic may have the call already. One that leads ranks before them. */
static void add_call(struct history *h, uint32_t index, bool is_leading)
{
    if (index == CALL_NONE) {
        return;
    }
    size_t i = 0;
    while (i < h->items.count && h->items.items[i].call != index) {
        i++;
    }
    if (i == h->items.count) {
        history_add_call(h, index, CLUE_OPERATIONS, NULL);
    }
    h->items.items[i].leads |= is_leading;
}

/* True for a call that changes the cluster as a whole, and not some of its keys. */
static bool is_operation(const struct history *h, const struct call *call)
{
    const enum call_method m = call->method;
    const bool is_of_cluster = (m >= METHOD_COMPACT && m <= METHOD_MOVE_LEADER) ||
                               (m >= METHOD_AUTH_ENABLE && m != METHOD_AUTHENTICATE);
    return is_of_cluster && !call_is_refused(call) &&
           !call_has_error(call, ERR_ETCD_UNHEALTHY, h->scene->mem);
}

/* Adds the last calls of steps that change the cluster, and the last that write keys. A write may
 * have raised an alarm even if it was refused. */
static void add_commands(struct history *h)
{
    const struct call_log *log = &h->journal->calls;
    size_t operations = 0;
    size_t writes = 0;
    size_t left_out = 0;
    for (size_t i = log->calls.count; i-- > 0;) {
        const struct call *call = &log->calls.items[i];
        if (call->route->client->source != SOURCE_COMMAND || call->sent_ns < h->journal->zero_ns ||
            call->sent_ns > h->scene->origin.to_ns || !call_may_change(call)) {
            continue;
        }
        if (is_operation(h, call)) {
            if (operations++ < OPERATIONS_SHOWN) {
                add_call(h, (uint32_t)i, true);
            } else {
                left_out++;
            }
        } else if (call->method <= METHOD_TXN && h->scene->f->verdict == VERDICT_UNMET &&
                   writes++ < OPERATIONS_SHOWN) {
            add_call(h, (uint32_t)i, false);
        }
    }
    history_leave_out(h, left_out, "earlier commands", NULL);
}

void history_add_steps(struct history *h)
{
    const struct scene *scene = h->scene;
    add_faults(h);
    if (scene_is_whole_run(scene)) {
        return;
    }
    ARRAY_EACH (call, h->journal->calls.calls) {
        if (call->sent_ns == scene->origin.from_ns && history_is_of_cluster(h, call)) {
            add_call(h, (uint32_t)(call - h->journal->calls.calls.items), true);
            break;
        }
    }
    if (scene->f->verdict == VERDICT_UNMET) {
        const struct key_changes changes = scene_key_changes(scene, scene->origin.to_ns);
        add_call(h, changes.write, true);
        add_call(h, changes.revocation, true);
        if (changes.expiry != NULL) {
            history_add_row(h, changes.expiry, CLUE_LEASE)->leads = true;
        }
    }
    if (scene->f->verdict == VERDICT_UNMET || scene->f->verdict == VERDICT_STALLED) {
        add_commands(h);
    }
}
