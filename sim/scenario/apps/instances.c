/* Reads the words by which steps, conditions and sites mean instances of applications: "worker",
 * "worker.2", "worker.leader". */
#include "base/text.h"
#include "steps/steps.h"

static const char *const suffixes[] = {[WHO_APP] = "",
                                       [WHO_APP_LEADER] = ".leader",
                                       [WHO_APP_FOLLOWER] = ".follower",
                                       [WHO_APP_FOLLOWERS] = ".followers",
                                       [WHO_APP_SENDER] = ".sender"};

int app_named_by(const struct scenario *s, const char *word)
{
    for (size_t i = 0; i < s->app_count; i++) {
        if (slice_eq_str(slice_of(word, strcspn(word, ".")), s->apps[i].name)) {
            return (int)i;
        }
    }
    return -1;
}

bool app_has_leaders(struct parser *p, size_t app, struct position at)
{
    const struct app_spec *spec = &p->s->apps[app];
    if (spec->patterns[SIGN_LEADS] == NULL) {
        diagnostic_add(p->m, at,
                       "nothing shows which instance of \"%s\" leads; give the application "
                       "`leads`, for instance leads: \"^leading\"",
                       spec->name);
    }
    return spec->patterns[SIGN_LEADS] != NULL;
}

static bool may_hit_call_of(const struct scenario *s, const struct action *a, size_t app)
{
    const struct who *from = &a->call.call.from;
    if (a->kind != ACTION_CALL || !a->call.call.has_from) {
        return a->kind == ACTION_CALL;
    }
    return from->kind != WHO_COMMAND &&
           (from->kind == WHO_INSTANCE ? s->instances[from->member].app : from->member) == app;
}

static bool has_sender(struct parser *p, size_t app, struct position at)
{
    for (size_t i = 0; i < p->step && i < p->s->step_count; i++) {
        if (may_hit_call_of(p->s, &p->s->steps[i].action, app)) {
            return true;
        }
    }
    diagnostic_add(p->m, at,
                   "\"%s.sender\" is the instance whose call an earlier step has hit; put a step "
                   "such as `delay-response: {from: %s}` above this one",
                   p->s->apps[app].name, p->s->apps[app].name);
    return false;
}

bool host_at(struct parser *p, const char *word, struct position at, struct who *out)
{
    int index = app_named_by(p->s, word);
    if (index < 0 || member_spec_find(p->s, word) >= 0 || site_find(p->s, word) >= 0) {
        return who_at(p, word, at, out);
    }
    const struct app_spec *app = &p->s->apps[index];
    for (size_t i = app->first; i < app->first + app->count; i++) {
        if (strcmp(word, p->s->instances[i].name) == 0) {
            *out = (struct who){.kind = WHO_INSTANCE, .member = i, .at = at};
            return true;
        }
    }
    for (enum who_kind kind = WHO_APP; kind <= WHO_APP_SENDER; kind++) {
        if (strcmp(word + strlen(app->name), suffixes[kind]) == 0) {
            *out = (struct who){
                .kind = kind, .member = (size_t)index, .at = at, .word = text_copy(p->mem, word)};
            return kind == WHO_APP ||
                   (kind == WHO_APP_SENDER ? has_sender(p, (size_t)index, at)
                                           : app_has_leaders(p, (size_t)index, at));
        }
    }
    diagnostic_add(p->m, at,
                   "unknown instance \"%s\"; \"%s.\" must be followed by a number up to %llu, "
                   "leader, follower, followers or sender",
                   word, app->name, (unsigned long long)app->count);
    return false;
}

bool instances_place(struct parser *p, const struct tree *name, size_t site)
{
    struct who who;
    if (app_named_by(p->s, name->text) < 0 || member_spec_find(p->s, name->text) >= 0) {
        return false;
    }
    if (!host_at(p, name->text, name->at, &who) || !who_is_instance(&who)) {
        return true;
    }
    if (who.kind != WHO_INSTANCE && who.kind != WHO_APP) {
        diagnostic_add(p->m, name->at, "a site has instances by their numbers, not by their roles");
        return true;
    }
    for (size_t i = 0; i < p->s->instance_count; i++) {
        struct instance_spec *instance = &p->s->instances[i];
        if ((who.kind == WHO_APP ? instance->app : i) != who.member) {
            continue;
        }
        if (instance->site_given) {
            diagnostic_add(p->m, name->at, "\"%s\" is in site \"%s\" already", instance->name,
                           p->s->sites[instance->site].name);
        }
        instance->site_given = true;
        instance->site = site;
    }
    return true;
}

static size_t count_instances(const struct who_list *list)
{
    size_t count = 0;
    for (size_t i = 0; i < list->count; i++) {
        count += who_is_instance(&list->items[i]);
    }
    return count;
}

bool action_names_instances(const struct action *a)
{
    size_t count = count_instances(&a->who);
    for (size_t i = 0; i < a->group_count; i++) {
        count += count_instances(&a->groups[i]);
    }
    return count > 0;
}

bool action_spares_members(const struct action *a)
{
    size_t sides = 0; /* that have members */
    if (!action_names_instances(a)) {
        return false;
    }
    for (size_t i = 0; i < a->group_count; i++) {
        sides += count_instances(&a->groups[i]) < a->groups[i].count;
    }
    return a->group_count > 0 ? sides < (a->group_count > 1 ? 2 : 1)
                              : count_instances(&a->who) == a->who.count;
}

void instances_check_step(struct parser *p, const struct step *step)
{
    const struct action *a = &step->action;
    const char *problem = NULL;
    if (!action_names_instances(a)) {
        return;
    }
    bool of_members = a->dir != DIR_OWN || a->flags.count > 0 || a->data != NULL ||
                      a->address != NULL || a->program != NULL ||
                      tree_get(step->source, "expect") != NULL;
    if (a->kind == ACTION_EXIT) {
        problem = step->expect.logs.count > 0 ? "`log` is for members" : NULL;
    } else if (of_members) {
        problem = "an instance starts without options or `expect`; `when: ready(...)` waits for it";
    } else if (a->restart.kind == RESTART_ROLLING && !action_spares_members(a)) {
        problem = "a `rolling-restart` is of members or of instances, not of both";
    } else if (a->kind == ACTION_DISK && a->disk.clone) {
        problem = "`clone` is for members";
    } else if (a->kind == ACTION_PARTITION && a->partition >= PARTITION_BRIDGE &&
               !action_spares_members(a)) {
        problem = "a bridge or ring has either members or instances";
    } else if (a->link.fault.messages != 0 && action_has_end(a, WHO_COMMAND)) {
        problem = "`messages` is for links between members; the command after `--` sends no Raft "
                  "messages";
    } else if (a->link.clients) {
        problem = "`clients: true` takes members; a link of an instance is worker.1 <-> members";
    }
    if (problem != NULL) {
        diagnostic_add(p->m, a->at, "%s", problem);
    }
}
