/* Where a replay of a failed run is worth stopping: at damaged files, and before the culprit acts.
 */
#include "base/each.h"
#include "base/macros.h"
#include "journal/past_roles.h"
#include "journal/stalls.h"
#include "rules/table.h"
#include "scene.h"

#define LEAD_NS SEC_NS /* by which gdb is attached before a failure that has no call */

/* False for a culprit such as a command of a runbook. */
static bool is_process(const struct journal *journal, const char *name)
{
    bool is_found = false;
    for (size_t i = 0; i < journal->member_count; i++) {
        is_found |= strcmp(journal->members[i].spec->name, name) == 0;
    }
    for (size_t i = 0; i < journal->instance_count; i++) {
        is_found |= strcmp(journal->instances[i].name, name) == 0;
    }
    return is_found;
}

/* Returns the culprit, or else an involved member or instance; NULL: there is none. */
static const char *process_to_debug(const struct scene *scene)
{
    const struct journal *journal = scene->journal;
    const struct failure_origin *o = &scene->origin;
    const struct call *call =
        scene->call != CALL_NONE ? &journal->calls.calls.items[scene->call] : NULL;
    const uint64_t asked = call != NULL ? call_member_set(journal, call) & o->members : 0;
    if (o->culprit != NULL) {
        return is_process(journal, o->culprit) ? o->culprit : NULL;
    }
    if (o->instances != 0) {
        return journal->instances[__builtin_ctzll(o->instances)].name;
    }
    return o->members != 0
               ? journal->members[__builtin_ctzll(asked != 0 ? asked : o->members)].spec->name
               : NULL;
}

/* Returns a time before the process acts. gdb does not follow a restart, so it is after the exit of
 * the previous process. */
static int64_t attach_ns(const struct scene *scene, const char *name)
{
    const struct journal *journal = scene->journal;
    const int64_t acted_ns = scene->origin.acted_ns;
    int64_t from_ns =
        acted_ns >= journal->zero_ns ? MAX(acted_ns - LEAD_NS, journal->zero_ns) : acted_ns;
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->sent_ns == acted_ns) {
            return acted_ns; /* the next call that it gets is the one that matters */
        }
    }
    for (size_t i = 0; i < journal->member_count; i++) {
        if (strcmp(journal->members[i].spec->name, name) == 0) {
            from_ns = MAX(from_ns, last_exit_ns(journal, i, acted_ns) + MS_NS);
        }
    }
    ARRAY_EACH (e, journal->instance_events) {
        if (e->state == INSTANCE_DOWN && e->time_ns < acted_ns &&
            strcmp(journal->instances[e->instance].name, name) == 0) {
            from_ns = MAX(from_ns, e->time_ns + MS_NS);
        }
    }
    return MIN(from_ns, acted_ns - 1);
}

/* Damage to a member that has no part in the failure would only mislead. */
static bool is_damage(const struct scene *scene, const struct record_line *line)
{
    const size_t member = scene_member_of(scene->journal, line->node);
    const bool is_involved = member == SIZE_MAX || scene->origin.members == 0 ||
                             (scene->origin.members & bit(member)) != 0;
    return strcmp(line->kind, "damage") == 0 && line->time_ns <= scene->origin.to_ns && is_involved;
}

void scene_plan_inspection(const struct scene *scene, struct findings *findings)
{
    const struct record *record = scene->journal->record;
    const struct failure_origin *o = &scene->origin;
    for (size_t i = 0; record != NULL && i < record->lines.count; i++) {
        if (is_damage(scene, &record->lines.items[i])) {
            *PUSH(scene, findings->damages) = &record->lines.items[i];
        }
    }
    /* The state that a metric is about is already changing at the end of its interval. */
    findings->ask_ns = scene->f->row == rule_at(RULE_EXPECT_FIGURE)
                           ? o->from_ns + (o->to_ns - o->from_ns) / 2
                           : o->to_ns - 1;
    findings->debugged = process_to_debug(scene);
    findings->attach_ns = findings->debugged != NULL ? attach_ns(scene, findings->debugged) : 0;
}
