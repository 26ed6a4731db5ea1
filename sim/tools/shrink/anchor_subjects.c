/* Finds the steps that can get an anchor, and the instances and calls that each of them has met. */
#include "anchor_scene.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "scenario/optional_step.h"

bool is_fault(const struct action *action)
{
    switch (action->kind) {
    case ACTION_WAIT:
    case ACTION_CTL:
    case ACTION_START:
    case ACTION_HEAL:
    case ACTION_EXIT:
    case ACTION_SAVE_DIR:
    case ACTION_UPGRADE:
    case ACTION_CTL_VIA:
    case ACTION_BACKUP: return false;
    default: return true;
    }
}

bool hits_process(const struct action *action)
{
    return action_spares_members(action) && action->kind != ACTION_PARTITION &&
           action->kind != ACTION_LINK && action->kind != ACTION_CALL;
}

const char *app_name_of(const struct scenario *s, size_t instance)
{
    return instance < s->instance_count ? s->apps[s->instances[instance].app].name : COMMAND_NAME;
}

struct point point_before(const struct anchoring *a, size_t step)
{
    const int64_t fired_ns = a->seen.steps[step].fired_ns;
    struct point point = {.kind = POINT_ABSOLUTE, .offset_ns = fired_ns};
    for (size_t i = 0; i < step; i++) {
        const struct seen_step *earlier = &a->seen.steps[i];
        const bool has_ended = a->base.s.steps[i].duration.present && earlier->ended_ns <= fired_ns;
        const int64_t offset_ns = fired_ns - (has_ended ? earlier->ended_ns : earlier->finished_ns);
        if (!is_recurring(&a->base.s.steps[i]) && offset_ns >= 0 && offset_ns <= point.offset_ns) {
            point = (struct point){
                .kind = has_ended ? POINT_STEP_END : POINT_STEP, .step = i, .offset_ns = offset_ns};
        }
    }
    return point;
}

/* The calls that a step has met -----------------------------------------------------------------*/

/* Adds the first call like this one that is open or follows in the spared run. If there is none,
 * the program has only made the call because of the fault, which therefore cannot wait for it. */
static void add_target(struct scene *scene, const struct seen_call *call)
{
    for (size_t i = 0; i < scene->target_count; i++) {
        if (calls_are_alike(scene->targets[i], call)) {
            return;
        }
    }
    ARRAY_EACH (other, scene->spared.calls) {
        if (other->end_ns >= scene->fired_ns && scene_has_sender(scene, other) &&
            calls_are_alike(other, call) && scene->target_count < TARGETS_MAX) {
            scene->targets[scene->target_count++] = other;
            return;
        }
    }
}

/* The calls that the fault has disturbed come first, and among them the writes. */
static void find_calls(struct scene *scene)
{
    const struct observation *seen = &scene->a->seen;
    const int64_t ended_ns = seen->steps[scene->subject->step].ended_ns;
    for (int writes = 1; writes >= 0; writes--) {
        ARRAY_EACH (call, seen->calls) {
            if (scene_has_sender(scene, call) && call->end_ns >= scene->fired_ns &&
                call->sent_ns <= ended_ns && call_is_disturbed(call) &&
                call_is_write(call) == writes) {
                add_target(scene, call);
            }
        }
    }
    ARRAY_EACH (call, scene->spared.calls) {
        if (!scene_has_sender(scene, call) || call->end_ns < scene->from_ns) {
            continue;
        }
        scene->first = scene->first != NULL ? scene->first : call;
        if (call->end_ns <= scene->fired_ns && call->is_served) {
            const bool is_later = scene->last == NULL || call->end_ns >= scene->last->end_ns;
            scene->last = is_later ? call : scene->last;
        } else if (call->end_ns > scene->fired_ns && call->sent_ns <= ended_ns &&
                   !call_has_method(call, APP_CALL_WATCH_EVENT)) {
            add_target(scene, call);
        }
    }
}

/* Subjects --------------------------------------------------------------------------------------*/

/* Returns the step's only word for instances; NULL: it has none, or several. */
static const struct who *named_victim(const struct action *action)
{
    const struct who *found = NULL;
    size_t count = 0;
    for (size_t i = 0; i <= action->group_count; i++) {
        ARRAY_EACH (who, *(i < action->group_count ? &action->groups[i] : &action->who)) {
            found = who_is_instance(who) ? who : found;
            count += who_is_instance(who);
        }
    }
    return count == 1 ? found : NULL;
}

/* Another instance may lead in the next run, so a step is to name its victim by its role. */
static void find_victim(struct scene *scene)
{
    const struct scenario *s = &scene->a->base.s;
    const struct who *who = named_victim(scene->action);
    struct subject *subject = scene->subject;
    subject->instances = scene->a->seen.culprits;
    if (who == NULL || who->kind == WHO_COMMAND) {
        return;
    }
    const size_t index = who->kind == WHO_INSTANCE ? s->instances[who->member].app : who->member;
    const struct app_spec *app = &s->apps[index];
    uint64_t leaders = 0;
    for (size_t i = app->first; i < app->first + app->count; i++) {
        leaders |= seen_leads(&scene->spared, i, scene->fired_ns) ? bit(i) : 0;
    }
    switch (who->kind) {
    case WHO_INSTANCE: subject->instances = bit(who->member); break;
    case WHO_APP_SENDER:
    case WHO_APP: subject->instances = app_instances(app); break;
    case WHO_APP_LEADER: subject->instances = leaders; break;
    default: subject->instances = app_instances(app) & ~leaders; break;
    }
    scene->victim = app->count > 1 ? scenario_who_name(s, who) : app->name;
    scene->victim_kind = app->count > 1 ? who->kind : WHO_APP;
    if (who->kind == WHO_INSTANCE && instance_has_roles(s, who->member) && leaders != 0) {
        const bool leads = (leaders & bit(who->member)) != 0;
        scene->victim =
            text_printf(scene->a->mem, "%s.%s", app->name, leads ? "leader" : "follower");
        subject->role = (struct who){.kind = leads ? WHO_APP_LEADER : WHO_APP_FOLLOWER,
                                     .member = index,
                                     .word = scene->victim};
        scene->victim_kind = subject->role.kind;
    }
    subject->has_role =
        scene->victim_kind == WHO_APP_LEADER || scene->victim_kind == WHO_APP_FOLLOWER;
}

static void find_window(const struct scene *scene)
{
    struct mem *mem = scene->a->mem;
    if (scene->last == NULL) {
        return;
    }
    struct named_call last = scene_name_call(scene, scene->last);
    last.sender = app_name_of(&scene->a->base.s, scene->last->instance);
    scene->subject->window = call_condition("served", &last, mem);
    const struct seen_call *next = scene->target_count > 0 ? scene->targets[0] : NULL;
    if (next != NULL && next->sent_ns > scene->fired_ns && scene_occurrence(scene, next) == 1) {
        const struct named_call coming = scene_name_call(scene, next);
        scene->subject->window = text_printf(mem, "(%s) and not (%s)", scene->subject->window,
                                             call_condition("sent", &coming, mem));
    }
}

/* Returns the failing run if there is no time for another. */
static struct observation observe_spared(const struct anchoring *a, size_t step)
{
    struct observation seen = a->seen;
    struct draft d;
    draft_copy(&d, &a->base);
    draft_remove_steps(&d, step, SIZE_MAX);
    d.s.settle = false;
    d.s.until_given = true;
    d.s.until_ns = MAX(d.s.until_ns, a->seen.length_ns);
    struct scenario *s = is_past_limit(a->sh) ? NULL : draft_read(&d, a->mem);
    if (s != NULL) {
        seen = observe(a->sh, s, a->sh->shrink->seed, a->mem);
    }
    scenario_free(s);
    draft_fini(&d);
    return seen;
}

static bool has_program_begun(const struct anchoring *a, int64_t time_ns)
{
    ARRAY_EACH (call, a->seen.calls) {
        if ((a->seen.culprits & bit(call->instance)) != 0) {
            return call->sent_ns < time_ns;
        }
    }
    return false;
}

/* Steps before the program's first call set the cluster up, and other commands follow a fault. */
static bool can_have_anchor(const struct anchoring *a, size_t index)
{
    const struct step *step = &a->base.s.steps[index];
    const int64_t fired_ns = a->seen.steps[index].fired_ns;
    bool follows_call = false;
    for (size_t i = 0; i < index; i++) {
        follows_call |= a->base.s.steps[i].action.kind == ACTION_CALL;
    }
    if (fired_ns == INT64_MAX || is_recurring(step) || step_is_optional(step) ||
        action_is_armed_first(&step->action)) {
        return false;
    }
    return is_fault(&step->action) || (step->action.kind != ACTION_WAIT && !follows_call &&
                                       a->subject_count == 0 && has_program_begun(a, fired_ns));
}

void subjects_find(struct anchoring *a)
{
    for (size_t i = 0; i < a->base.s.step_count && a->subject_count < ANCHORED_MAX; i++) {
        if (!can_have_anchor(a, i)) {
            continue;
        }
        const int64_t fired_ns = a->seen.steps[i].fired_ns;
        struct scene *scene = mem_zalloc(a->mem, 1, sizeof(*scene));
        *scene = (struct scene){.a = a,
                                .subject = &a->subjects[a->subject_count],
                                .action = &a->base.s.steps[i].action,
                                .spared = observe_spared(a, i),
                                .from_ns = fired_ns - point_before(a, i).offset_ns,
                                .fired_ns = fired_ns};
        scene->subject->step = i;
        scene->subject->scene = scene;
        find_victim(scene);
        find_calls(scene);
        find_window(scene);
        scene_add_options(scene, a->subject_count++ == 0);
    }
}
