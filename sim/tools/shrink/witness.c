/* Writes into `reaches` the situation that a failure has needed. A fixed program has to get into it
 * too, so the witness says what the faults did to the program, and never how it reacted. */
#include "anchors.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "scenario/optional_step.h"
#include "scenario/tree.h"

/* When the witness looks whether a call still waits: early enough for any client's timeout to have
 * played no part, and in whole units of this. */
#define LOOK_MAX_NS  (500 * MS_NS)
#define LOOK_UNIT_NS (50 * MS_NS)
#define KEYS_MAX     256 /* among which the newest is looked for */

/* `moment` has the keys that say when; it or `condition` may be NULL. */
static void add_item(struct candidate *c, const char *moment, const char *condition)
{
    struct buf item = {.mem = c->d.mem};
    buf_printf(&item, "{%s", moment != NULL ? moment : "");
    if (condition != NULL) {
        buf_add_str(&item, moment != NULL ? ", when: " : "when: ");
        write_text(&item, condition);
    }
    buf_add_u8(&item, '}');
    text_list_add(&c->witness, buf_cstr(&item), c->d.mem);
}

static void add_at(struct candidate *c, const char *label, const char *condition)
{
    add_item(c, text_printf(c->d.mem, "at: %s", label), condition);
}

static const struct anchor *anchor_of(const struct anchoring *a, const struct plan *plan, size_t i)
{
    return &a->subjects[i].options.items[plan->options[i]];
}

/* A correct program may prevent an optional step. */
static bool waits_for_event(const struct step *step)
{
    return (step->trigger.kind == TRIGGER_WHEN || action_is_armed_first(&step->action)) &&
           !step_is_optional(step);
}

bool witness_needs_step(const struct candidate *c, const struct anchoring *a, size_t index)
{
    bool is_needed = c->nemesis == NULL && waits_for_event(&c->d.s.steps[index]);
    for (size_t i = 0; i < a->base.s.step_count && is_needed; i++) {
        is_needed = c->places[i] != index || !a->seen.steps[i].is_missed;
    }
    return is_needed;
}

void witness_add_anchors(struct candidate *c, const struct anchoring *a)
{
    for (size_t i = 0; i < c->d.s.step_count; i++) {
        if (witness_needs_step(c, a, i)) {
            add_at(c, c->d.s.steps[i].label, NULL);
        }
    }
}

/* Returns a condition for the call, by whichever method a fix may send it. */
static const char *any_call(const char *moment, const char *sender, const struct seen_call *call,
                            struct mem *mem)
{
    struct named_call named = {.sender = sender, .like = *call};
    named.method = call->key != NULL ? "any" : call->method;
    return call_condition(moment, &named, mem);
}

/* Returns the first disturbed call of these instances that overlaps a time; NULL: there is none. */
static const struct seen_call *first_disturbed(const struct observation *seen, uint64_t instances,
                                               int64_t from_ns, int64_t to_ns)
{
    ARRAY_EACH (call, seen->calls) {
        if ((instances & bit(call->instance)) != 0 && call->end_ns >= from_ns &&
            call->sent_ns <= to_ns && call_is_disturbed(call)) {
            return call;
        }
    }
    return NULL;
}

/* The fault may have hit another member than the one that had the call. So the call must not have
 * been served as usual. A program with a longer timeout still waits for it, and one that retries
 * has had it fail. */
static void add_hit_call(struct candidate *c, size_t step, const struct named_call *named,
                         const struct observation *seen)
{
    struct mem *mem = c->d.mem;
    const char *label = c->d.s.steps[step].label;
    const int64_t fired_ns = seen->steps[step].fired_ns;
    const struct seen_call *hit = NULL;
    ARRAY_EACH (call, seen->calls) {
        if (call->sent_ns <= fired_ns && call->end_ns >= fired_ns && call_is_disturbed(call) &&
            call->operation == named->like.operation &&
            (call->operation != NULL || strcmp(call->method, named->like.method) == 0)) {
            hit = call;
        }
    }
    if (hit == NULL) {
        return;
    }
    const int64_t waited_ns = MIN(hit->end_ns, seen->length_ns) - fired_ns;
    const char *unanswered = any_call("unanswered", named->sender, &named->like, mem);
    if (waited_ns < STALL_NS) {
        add_item(c, text_printf(mem, "after: %s", label), unanswered);
        return;
    }
    const int64_t look_ns = MIN(waited_ns / 2, LOOK_MAX_NS) / LOOK_UNIT_NS * LOOK_UNIT_NS;
    const struct trigger soon = {.kind = TRIGGER_AFTER,
                                 .point = {.kind = POINT_STEP, .step = step, .offset_ns = look_ns}};
    const char *look = candidate_add_wait(c, "stalled", soon);
    add_item(c, text_printf(mem, "after: %s, at: %s", label, look),
             text_printf(mem, "%s or not %s", unanswered,
                         any_call("served", named->sender, &named->like, mem)));
}

/* A fault that has not waited for a call has to meet the one that it has disturbed. If it follows
 * the clock, it may also end too soon for that call, so a call that has failed has to fail again.
 * Returns false if there is none. */
static bool add_met_call(struct candidate *c, const struct subject *subject, bool follows_clock,
                         const struct observation *seen)
{
    struct mem *mem = c->d.mem;
    const size_t index = c->places[subject->step];
    const struct step *step = &c->d.s.steps[index];
    const struct seen_step *times = &seen->steps[index];
    const uint64_t instances = subject->has_role ? seen->culprits : subject->instances;
    const struct seen_call *call =
        first_disturbed(seen, instances, times->fired_ns, times->ended_ns);
    if (call == NULL || !is_fault(&step->action) || hits_process(&step->action)) {
        return false;
    }
    const char *sender = app_name_of(&c->d.s, call->instance);
    const char *moment = text_printf(mem, "after: %s", step->label);
    if (follows_clock && call->is_unanswered) {
        const struct named_call named = {.sender = sender,
                                         .like = *call,
                                         .method = call->operation != NULL ? call->operation
                                                                           : call->method};
        add_item(c, moment, call_condition("unanswered", &named, mem));
        return true;
    }
    if (step->duration.present) {
        moment = text_printf(mem, "%s, before: %s.end", moment, step->label);
    }
    add_item(c, moment,
             text_printf(mem, "%s or %s", any_call("sent", sender, call, mem),
                         any_call("unanswered", sender, call, mem)));
    return true;
}

/* A nemesis has no step to refer to, so the witness can only say that some time a call has failed.
 */
static void add_failed_call(struct candidate *c, const struct observation *seen)
{
    ARRAY_EACH (call, seen->calls) {
        if ((seen->culprits & bit(call->instance)) != 0 && call->is_unanswered) {
            add_item(c, NULL,
                     any_call("unanswered", app_name_of(&c->d.s, call->instance), call, c->d.mem));
            return;
        }
    }
}

/* Returns the first served call with the last key that the program had come to when it failed. If
 * no call has a key, it returns the first served one; NULL: there is none. */
static const struct seen_call *newest_key(const struct observation *seen, struct mem *mem)
{
    const struct seen_call *newest = NULL;
    struct text_list keys = {0};
    ARRAY_EACH (call, seen->calls) {
        if ((seen->culprits & bit(call->instance)) == 0 || !call->is_served ||
            call->end_ns > seen->failure_ns || strcmp(call->method, APP_CALL_WATCH_EVENT) == 0) {
            continue;
        }
        if (call->key != NULL && keys.count < KEYS_MAX &&
            !text_is_among(call->key, keys.items, keys.count)) {
            text_list_add(&keys, call->key, mem);
            newest = call;
        }
        newest = newest != NULL ? newest : call;
    }
    return newest;
}

/* Of a program without calls, only the first line counts: a later one may be a sign of its bug. */
void witness_add_progress(struct candidate *c, const struct observation *seen)
{
    struct mem *mem = c->d.mem;
    const struct seen_call *call = c->witness.count == 0 ? newest_key(seen, mem) : NULL;
    if (call != NULL) {
        add_item(c, NULL, any_call("served", app_name_of(&c->d.s, call->instance), call, mem));
    }
    ARRAY_EACH (line, seen->lines) {
        if (c->witness.count > 0 || (seen->culprits & bit(line->instance)) == 0 ||
            line->time_ns >= seen->failure_ns) {
            continue;
        }
        const char *condition = line_condition(app_name_of(&c->d.s, line->instance), line, mem);
        if (condition != NULL) {
            add_item(c, NULL, condition);
        }
    }
}

void witness_add_calls(struct candidate *c, const struct anchoring *a, const struct plan *plan,
                       const struct observation *seen)
{
    for (size_t i = 0; i < a->subject_count && !plan->is_nemesis; i++) {
        const struct anchor *anchor = anchor_of(a, plan, i);
        const size_t step = c->places[a->subjects[i].step];
        const struct action *action = &c->d.s.steps[step].action;
        if (seen->steps[step].fired_ns == INT64_MAX || anchor->kind == ANCHOR_CALL_FAULT) {
            continue;
        }
        const struct subject *subject = &a->subjects[i];
        if (anchor->kind == ANCHOR_NONE ? i == 0 : anchor->delay_ns > 0) {
            /* It follows the clock, so it may come between other calls. */
            if (!add_met_call(c, subject, true, seen) && subject->window != NULL) {
                add_at(c, c->d.s.steps[step].label, subject->window);
            }
        } else if (anchor->call.sender != NULL && is_fault(action) && !hits_process(action)) {
            add_hit_call(c, step, &anchor->call, seen);
        } else if (anchor->kind != ANCHOR_NONE && !a->seen.is_about_leaders) {
            (void)add_met_call(c, subject, false, seen);
        }
    }
    if (plan->is_nemesis) {
        add_failed_call(c, seen);
    }
    witness_add_progress(c, seen);
}

void witness_write(struct text_list witness, struct buf *out)
{
    if (witness.count == 0) {
        return;
    }
    buf_add_str(out, "# The situation that the failure needs. The verdict is undecided if no run "
                     "gets into it.\n"
                     "# If a fix changes a call or an event that this file names, name the new one "
                     "beside it, and\n"
                     "# check that the file still fails without the fix.\n"
                     "reaches:\n");
    ARRAY_EACH (item, witness) {
        buf_printf(out, "  - %s\n", *item);
    }
}

/* Failures of the cluster -----------------------------------------------------------------------*/

static bool names_leader(const struct action *action)
{
    bool names = who_list_has(&action->who, WHO_LEADER);
    for (size_t i = 0; i < action->group_count; i++) {
        names |= who_list_has(&action->groups[i], WHO_LEADER);
    }
    return names;
}

void witness_add_to_result(struct shrinking *sh)
{
    const struct scenario *s = sh->best.s;
    struct candidate c = {.base = s};
    int64_t *fired_ns = mem_zalloc(sh->shrink->mem, s->step_count + 1, sizeof(fired_ns[0]));
    bool has_rounds = false; /* which the file would lose if it were written again */
    draft_init(&c.d,
               &(struct best){.s = sh->best.s, .target = sh->best.target, .fired_ns = fired_ns});
    for (size_t i = 0; i < s->step_count; i++) {
        struct step *step = &c.d.s.steps[i];
        const bool needs_leader =
            is_fault(&step->action) && names_leader(&step->action) && !step_is_optional(step);
        has_rounds |= step->round != 0;
        if (waits_for_event(step) || needs_leader) {
            struct buf label = {.mem = c.d.mem};
            scenario_step_name(s, i, &label);
            step->label = buf_cstr(&label);
            add_at(&c, step->label, needs_leader ? "leader != none" : NULL);
        }
    }
    const bool is_worth_a_run = c.witness.count > 0 && !has_rounds && !is_past_limit(sh);
    struct scenario *witnessed = is_worth_a_run ? candidate_read(&c, sh->shrink) : NULL;
    if (witnessed != NULL) {
        const struct observation seen = observe(sh, witnessed, sh->shrink->seed, c.d.mem);
        if (seen.fails && seen.reach == REACH_SEEN) {
            candidate_publish(sh, &c, sh->shrink->seed);
        }
    }
    scenario_free(witnessed);
    candidate_fini(&c);
    mem_free(sh->shrink->mem, fired_ns);
}
