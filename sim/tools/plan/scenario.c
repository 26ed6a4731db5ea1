/* Writes steps as a scenario file, so that `quorate run` can play and explain them. */
#include "etcd/versions.h"
#include "impl.h"
#include "scenario/name.h"

struct writer {
    const struct plan *plan;
    struct plan_state state; /* state of the members after the steps written so far */
    struct buf *out;
    const char *names[PLAN_MEMBERS_MAX];
};

/* Names the members as in the plan, with two exceptions that get a comment: a name that the
 * language does not allow, and the name of a member's predecessor. */
static void choose_names(struct writer *w)
{
    for (size_t i = 0; i < w->plan->member_count; i++) {
        const char *real = w->plan->members[i].name;
        struct buf name;
        buf_init(&name, w->plan->mem);
        if (scenario_member_name_problem(real) == NULL && strcmp(real, "null") != 0) {
            buf_add_str(&name, real);
        } else {
            buf_printf(&name, "member-%zu", i + 1);
        }
        for (size_t k = 0; k < i;) {
            bool taken = strcmp(w->names[k], buf_cstr(&name)) == 0;
            buf_add_str(&name, taken ? "-new" : "");
            k = taken ? 0 : k + 1;
        }
        w->names[i] = buf_cstr(&name);
        if (strcmp(w->names[i], real) != 0) {
            buf_printf(w->out, "# %s stands for %s\n", w->names[i], real);
        }
    }
}

/* Appends the members to which a command is sent: the running voters, because learners refuse
 * commands; or all voters if none runs. */
static void add_via(const struct writer *w)
{
    const char *separator = "";
    bool any = false;
    for (size_t i = 0; i < w->plan->member_count; i++) {
        any = any || state_letter(&w->state, i) == 'V';
    }
    buf_add_str(w->out, ", via: [");
    for (size_t i = 0; i < w->plan->member_count; i++) {
        if (any ? state_letter(&w->state, i) == 'V' : w->state.role[i] == PLAN_VOTER) {
            buf_printf(w->out, "%s%s", separator, w->names[i]);
            separator = ", ";
        }
    }
    buf_add_str(w->out, "]");
}

/* Appends a step of the timeline that begins 7 s after the one before it. */
static void add_step(struct writer *w, struct plan_step step, const char *expect, const char *more)
{
    const char *name = w->names[step.member];
    const char *option = state_option(step.verb);
    bool command = step.verb != PLAN_START && step.verb != PLAN_DIE;
    buf_add_str(w->out, "  - {after: 7s, ");
    switch (step.verb) {
    case PLAN_ADD:
    case PLAN_ADD_LEARNER:
    case PLAN_ADD_AUTO:
        buf_printf(w->out, "ctl: \"member add %s --peer-urls=${%s.peer}%s%s\"", name, name,
                   *option != '\0' ? " " : "", option);
        break;
    case PLAN_START: buf_printf(w->out, "start: %s", name); break;
    case PLAN_PROMOTE: buf_printf(w->out, "ctl: \"member promote ${%s.id}\"", name); break;
    case PLAN_REMOVE: buf_printf(w->out, "ctl: \"member remove ${%s.id}\"", name); break;
    case PLAN_DIE: buf_printf(w->out, "power-off: %s", name); break;
    case PLAN_VERBS: break;
    }
    if (command) {
        add_via(w);
        buf_printf(w->out, ", expect: %s", expect);
    }
    buf_printf(w->out, "%s}\n", more);
    state_step(&w->state, step);
}

/* Appends the steps that bring the cluster into the state in which the plan begins: they add
 * members, first those that have run and then those that have not, and power off those that are
 * down. */
static void add_state(struct writer *w)
{
    const struct plan_state *now = &w->plan->now;
    for (int unstarted = 0; unstarted < 2; unstarted++) {
        for (size_t i = 0; i < w->plan->member_count; i++) {
            char letter = state_letter(now, i);
            bool added = letter != '-' && letter != 'V' && letter != 'v';
            if (added && (now->process[i] == PLAN_UNSTARTED) == (unstarted == 1)) {
                add_step(w, (struct plan_step){state_addition(now, i), i}, "ok", "");
                if (unstarted == 0) {
                    add_step(w, (struct plan_step){PLAN_START, i}, "", "");
                }
            }
        }
    }
    for (size_t i = 0; i < w->plan->member_count; i++) {
        if (now->role[i] != PLAN_ABSENT && now->process[i] == PLAN_DOWN) {
            add_step(w, (struct plan_step){PLAN_DIE, i}, "", "");
        }
    }
}

/* Writes the key `members`: the members with which the cluster is created. */
static void add_members(struct writer *w)
{
    const char *separator = "";
    buf_add_str(w->out, "members: [");
    for (size_t i = 0; i < w->plan->member_count; i++) {
        char letter = state_letter(&w->plan->now, i);
        if (letter == 'V' || letter == 'v') {
            buf_printf(w->out, "%s%s", separator, w->names[i]);
            separator = ", ";
            w->state.role[i] = PLAN_VOTER;
            w->state.process[i] = PLAN_UP;
        }
    }
    buf_add_str(w->out, "]\n");
}

/* True if the cluster has a learner at any time. Probes ask all members, and learners refuse them.
 */
static bool has_learner(const struct plan *plan, const struct plan_step *steps, size_t count)
{
    bool found = false;
    for (size_t i = 0; i < plan->member_count; i++) {
        found = found || plan->now.role[i] == PLAN_LEARNER || plan->now.role[i] == PLAN_WAITING;
    }
    for (size_t i = 0; i < count; i++) {
        found = found || steps[i].verb == PLAN_ADD_LEARNER || steps[i].verb == PLAN_ADD_AUTO;
    }
    return found;
}

void plan_scenario(const struct plan *plan, const struct plan_step *steps, size_t count, bool lax,
                   const struct plan_result *expected, struct buf *out)
{
    static const char *const expects[] = {"ok", "{outcome: refused}", "{outcome: unknown}"};
    struct writer w = {.plan = plan, .out = out};
    buf_add_str(out, "version: 2\n"
                     "scenario: plan\n"
                     "about: Membership changes, as `quorate plan` has simulated them.\n");
    choose_names(&w);
    add_members(&w);
    buf_printf(out, "flags: {strict-reconfig-check: %s", lax ? "false" : "true");
    /* quorated needs a flag for the rule that this version of etcd has by itself. */
    buf_add_str(out, etcd_strict_rule_of(plan->version).adds_with_quorum
                         ? ", add-with-quorum: true}\noptional-flags: [add-with-quorum]\n"
                         : "}\n");
    buf_printf(out, "%stimeline:\n",
               has_learner(plan, steps, count) ? "" : "probe: {put: 500ms}\n");
    add_state(&w);
    for (size_t i = 0; i < count; i++) {
        struct plan_state before = w.state;
        bool last = i + 1 == count;
        add_step(&w, steps[i], expects[last ? expected->outcome : PLAN_DONE],
                 last ? ", as: last" : "");
        if (last && expected->outcome != PLAN_DONE) {
            w.state = before;
        }
    }
    buf_add_str(out, "  - {after: last + 7s, ctl: put key value");
    add_via(&w);
    buf_printf(out, ", expect: %s}\nexpect:\n  - {at: end, voters: %zu, quorum: %zu}\n",
               expected->writes ? "ok" : "{error: context deadline exceeded}", expected->voters,
               expected->quorum);
}
