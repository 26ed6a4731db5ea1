/* The steps that hit a call of an application. Such a step is armed when it fires, and finishes
 * when it has hit, so its `for` and the following steps count from the hit.
 *
 * The fault has no effect on the cluster, so it exempts the members from nothing. Only a connection
 * whose bytes are held counts as an open call at its member, which may wait for it when it stops.
 */
#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "call_traps.h"
#include "calls_impl.h"
#include "events/events_impl.h"
#include "steps/steps_impl.h"
#include "timeline/instances.h"

/* How long a timeline without `until` waits for a call while no other step is due. */
#define PATIENCE_NS (60 * SEC_NS)
#define KEY_SHOWN   100
#define PASSED_MAX  4096

void call_steps_make(struct timeline *t)
{
    bool is_needed = t->s->control || t->journal->options.console != NULL;
    for (size_t i = 0; i < t->s->step_count; i++) {
        is_needed |= t->s->steps[i].action.kind == ACTION_CALL;
    }
    if (is_needed && journal_can(t->journal, SEES_CALLS)) {
        t->call_traps = mem_alloc(t->mem, sizeof(*t->call_traps));
        *t->call_traps = (struct call_traps){.filter.look = passing_calls_look, .timeline = t};
        map_init(&t->call_traps->open_calls, t->mem);
        t->platform->call_filter = &t->call_traps->filter;
    }
}

static void arm(struct call_traps *traps, struct call_trap trap)
{
    trap.first_serial = traps->next_serial;
    *PUSH(traps->timeline, traps->armed) = trap;
}

static void remove_at(struct call_traps *traps, size_t place)
{
    struct call_trap *trap = &traps->armed.items[place];
    memmove(trap, trap + 1, (--traps->armed.count - place) * sizeof(*trap));
}

/* Hits ------------------------------------------------------------------------------------------*/

static const char *link_of(struct journal *journal, const struct passing_message *m)
{
    const char *instance = journal->instances[m->instance].name;
    const char *member = m->call->member->name;
    return m->is_response ? text_printf(journal->mem, "%s -> %s", member, instance)
                          : text_printf(journal->mem, "%s -> %s", instance, member);
}

static struct fault *add_fault(struct journal *journal, const char *label, const char *what,
                               const struct passing_message *m, bool lasts)
{
    const char *link = link_of(journal, m);
    struct fault *fault = journal_add_fault(journal, label, action_rows[ACTION_CALL].key, link);
    fault->title = text_printf(journal->mem, "%s (%s)", what, link);
    fault->hits_one_call = true;
    fault->instance_links = instance_bit(m->instance);
    fault->once = !lasts;
    fault->to_ns = lasts ? NEVER_NS : fault->from_ns;
    return fault;
}

static const char *hit_words(struct journal *journal, enum call_fault fault,
                             const struct passing_message *m)
{
    struct slice keys = slice_str(m->keys);
    const struct slice key = slice_cut(&keys, '\n');
    const bool is_event = strcmp(m->method, APP_CALL_WATCH_EVENT) == 0;
    const char *part = m->is_response ? "the response to " : "the request ";
    struct buf words = {.mem = journal->mem};
    buf_printf(&words, "%s %s%s%s", call_fault_is_delay(fault) ? "holds" : "drops",
               is_event ? "a " : part, m->method, key.len > 0 ? " of " : "");
    call_key_show(&words, slice_of(key.ptr, MIN(key.len, (size_t)KEY_SHOWN)));
    return buf_cstr(&words);
}

/* Returns NULL if the server of the hit is no member. */
static struct app_open_calls *open_calls_at(struct timeline *t, const struct call_hit *hit)
{
    for (size_t i = 0; i < t->member_count; i++) {
        if (t->members[i].host != NULL && strcmp(t->members[i].host->name, hit->member) == 0) {
            return &t->journal->instances[hit->instance].requests.open[i];
        }
    }
    return NULL;
}

static void hit_by_step(struct timeline *t, size_t index, const struct passing_message *m)
{
    struct step_state *st = &t->steps[index];
    struct call_hit *hit = &st->record->call;
    const enum call_fault fault = t->s->steps[index].action.call.fault;
    reaches_note_step(t, index);
    engine_cancel(t->engine, &st->late);
    *hit = (struct call_hit){.count = hit->count + 1,
                             .time_ns = journal_now(t->journal),
                             .instance = m->instance,
                             .method = m->method,
                             .keys = m->keys,
                             .main_keys = m->txn.operation != NULL ? m->txn.keys : m->keys,
                             .member = m->call->member->name,
                             .matches = hit->matches};
    st->holds_call = call_fault_is_delay(fault);
    const char *words = hit_words(t->journal, fault, m);
    const char *title = add_fault(t->journal, step_name(t, index), words, m, st->holds_call)->title;
    st->fault = t->journal->faults.count - 1;
    st->fault_count = 1;
    t->journal->faults.items[st->fault].step = index + 1;
    journal_add_step_row(t->journal, ROW_SAYS_ACTION, 0, title)->step = index;
    engine_trace(t->engine, m->call->task->number, "step", "%s", title);
    if (st->holds_call) {
        struct app_open_calls *open = open_calls_at(t, hit);
        if (open != NULL) {
            open->count++;
        }
        m->call->hold(m->call, st);
    } else {
        m->call->lose(m->call);
    }
    t->changed = true;
    step_finish(t, index);
}

static bool is_meant(const struct timeline *t, const struct call_trap *trap,
                     const struct passing_message *m)
{
    const struct call_selector *s = &trap->action->call;
    if (s->operation != NULL &&
        (m->txn.operation == NULL || strcmp(s->operation, m->txn.operation) != 0)) {
        return false;
    }
    if (s->has_succeeded && m->has_false_comparison) {
        return false;
    }
    bool is_named =
        call_is_named(t, s, m->instance, m->method, s->operation != NULL ? m->txn.keys : m->keys);
    for (size_t i = 0; i < KEY_OPERATIONS && !is_named; i++) {
        is_named =
            m->operations.keys[i] != NULL &&
            call_is_named(t, s, m->instance, key_operation_methods[i], m->operations.keys[i]);
    }
    return is_named && m->serial >= trap->first_serial &&
           (trap->step != SIZE_MAX || trap->instance == m->instance);
}

void call_traps_meet(struct call_traps *traps, const struct passing_message *m)
{
    struct timeline *t = traps->timeline;
    if (traps->armed.count > 0 && traps->passed.count < PASSED_MAX) {
        struct passed_message *passed = PUSH(t, traps->passed);
        *passed = (struct passed_message){journal_now(t->journal), *m};
        passed->message.call = NULL;
    }
    for (size_t i = 0; i < traps->armed.count && t->journal->phase != RUN_OVER;) {
        struct call_trap *trap = &traps->armed.items[i++];
        const bool hits_response = call_fault_hits_response(trap->action->fault);
        if (!is_meant(t, trap, m) || (m->is_response && !hits_response)) {
            continue;
        }
        if (hits_response && !m->is_response) {
            m->call->await_response(m->call);
            continue;
        }
        /* If another fault has dropped the call, the next such call takes its place. */
        const size_t step = trap->step;
        const bool is_hit = ++trap->matches >= trap->action->call.nth && m->call->can_be_hit;
        if (step != SIZE_MAX) {
            t->steps[step].record->call.matches = trap->matches;
        }
        if (!is_hit) {
            continue;
        }
        remove_at(traps, --i);
        if (step != SIZE_MAX) {
            hit_by_step(t, step, m);
        } else {
            const struct fault *fault =
                add_fault(t->journal, "lose-response", "lose the response to a write", m, false);
            journal_add_row(t->journal, ROW_PLAIN, "step", fault->title);
            m->call->lose(m->call);
        }
    }
}

/* Steps -----------------------------------------------------------------------------------------*/

void call_step_begin(struct timeline *t, size_t index)
{
    const struct call_action *a = &t->s->steps[index].action.call;
    struct step_state *st = &t->steps[index];
    struct buf title = {.mem = t->mem};
    call_step_end(t, index); /* the hold of an earlier firing without `for` */
    st->record->call.matches = 0;
    st->record->title = scenario_step_title(t->s, index, &title);
    arm(t->call_traps, (struct call_trap){.action = a, .step = index});
    if (a->within_ns != 0 ||
        (t->journal->until_ns == INT64_MAX && t->journal->options.console == NULL)) {
        engine_set(t->engine, &st->late,
                   journal_now(t->journal) + (a->within_ns != 0 ? a->within_ns : PATIENCE_NS));
    }
}

int64_t call_step_idle_ns(const struct timeline *t, const struct call_action *a, int64_t armed_ns)
{
    const struct call_traps *traps = t->call_traps;
    const int64_t late_ns = a->within_ns != 0 ? armed_ns + a->within_ns : INT64_MAX;
    struct call_action wider = *a;
    /* Another instance may have had the role when the call passed. */
    wider.call.has_from &= a->call.from.kind == WHO_INSTANCE || a->call.from.kind == WHO_APP;
    const struct call_trap trap = {.action = &wider};
    for (size_t i = 0; i < traps->passed.count; i++) {
        const struct passed_message *passed = &traps->passed.items[i];
        if (i == PASSED_MAX - 1 ||
            (passed->time_ns >= armed_ns && is_meant(t, &trap, &passed->message))) {
            return MIN(passed->time_ns, late_ns);
        }
    }
    return late_ns;
}

void call_step_renew(struct timeline *t, size_t index)
{
    struct step_state *st = &t->steps[index];
    struct buf title = {.mem = t->mem};
    if (st->record->firings == 0) {
        return;
    }
    st->record->title = scenario_step_title(t->s, index, &title);
    if (engine_is_set(&st->late)) {
        engine_set_in_place(t->engine, &st->late,
                            st->record->fired_ns + t->s->steps[index].action.call.within_ns,
                            (struct engine_place){st->late.seq, st->late.cause});
    }
}

void call_step_late(struct timeline *t, size_t index)
{
    const struct step *step = &t->s->steps[index];
    if (step->action.call.within_ns == 0 && steps_are_due(t)) {
        engine_set(t->engine, &t->steps[index].late, journal_now(t->journal) + PATIENCE_NS);
        return;
    }
    /* call_steps_end lists only the steps that have never hit. */
    if (step->trigger.kind == TRIGGER_EVERY || step->trigger.each) {
        step_not_done(t, index, NOT_DONE_SKIPPED,
                      "gave up once, because no such call came in time");
    }
    call_step_end(t, index);
}

/* Returns false if the step was not armed. */
static bool disarm(struct timeline *t, size_t index)
{
    for (size_t i = 0; i < t->call_traps->armed.count; i++) {
        if (t->call_traps->armed.items[i].step == index) {
            remove_at(t->call_traps, i);
            engine_cancel(t->engine, &t->steps[index].late);
            return true;
        }
    }
    return false;
}

static void release(struct timeline *t, struct step_state *st)
{
    if (!st->holds_call) {
        return;
    }
    struct app_open_calls *open = open_calls_at(t, &st->record->call);
    if (open != NULL) {
        open->count--;
        open->last_end_ns = journal_now(t->journal);
    }
    st->holds_call = false;
    t->journal->faults.items[st->fault].to_ns = journal_now(t->journal);
    platform_release(t->platform, st);
}

void call_step_end(struct timeline *t, size_t index)
{
    struct step_state *st = &t->steps[index];
    release(t, st);
    if (disarm(t, index) && st->record->phase == STEP_FIRED) {
        journal_add_step_row(t->journal, ROW_SAYS_HARMLESS, 0,
                             text_printf(t->mem, "gives up: %s", st->record->title));
        st->record->phase = STEP_FINISHED;
        step_pass_over(t, index);
    }
}

static void list_missed(struct timeline *t, size_t index)
{
    const struct journal *journal = t->journal;
    const uint64_t matches = journal->steps[index].call.matches;
    const bool is_response = call_fault_hits_response(t->s->steps[index].action.call.fault);
    const char *why = is_response ? "no such call was served" : "no such call was sent";
    if (matches > 0) {
        why = text_printf(t->mem, "only %llu such call%s came", (unsigned long long)matches,
                          text_plural(matches));
    }
    for (size_t i = 0; i < journal->instance_count; i++) {
        if (journal->instances[i].requests.has_unread_connection) {
            why = "it may be among the calls that could not be read";
        }
    }
    /* A failure that has ended the timeline early is the result of the run. */
    const bool has_failed =
        (journal->timeline_incomplete || journal->cut_short) && journal->failures.count > 0;
    step_not_done(t, index, has_failed ? NOT_DONE_NO_EFFECT : NOT_DONE_SKIPPED,
                  text_printf(t->mem, "never happened: %s", why));
}

void call_steps_end(struct timeline *t)
{
    for (size_t i = 0; i < t->s->step_count; i++) {
        struct step_state *st = &t->steps[i];
        if (t->s->steps[i].action.kind != ACTION_CALL || st->record->firings == 0) {
            continue;
        }
        release(t, st);
        if (disarm(t, i)) {
            st->record->phase = STEP_FINISHED;
        }
        if (st->record->call.count == 0) {
            list_missed(t, i);
        }
    }
}

/* `lose-response` alone -------------------------------------------------------------------------*/

void lost_response_arm(struct timeline *t, size_t instance)
{
    static const char *writes[] = {"Put", "Txn"};
    static const struct call_action action = {
        .fault = CALL_LOSE_RESPONSE, .call = {.methods = {.items = writes, .count = 2}, .nth = 1}};
    ARRAY_EACH (trap, t->call_traps->armed) {
        if (trap->step == SIZE_MAX && trap->instance == instance) {
            return;
        }
    }
    arm(t->call_traps,
        (struct call_trap){.action = &action, .step = SIZE_MAX, .instance = instance});
}

void lost_responses_withdraw(struct timeline *t)
{
    for (size_t i = t->call_traps != NULL ? t->call_traps->armed.count : 0; i-- > 0;) {
        const struct call_trap *trap = &t->call_traps->armed.items[i];
        if (trap->step == SIZE_MAX) {
            t->journal->instances[trap->instance].kept_response = true;
            remove_at(t->call_traps, i);
        }
    }
}
