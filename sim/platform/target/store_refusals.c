/* Which parts of a scenario need more than the put and get of a driver. */
#include "base/bits.h"
#include "base/each.h"
#include "base/fmt.h"
#include "base/macros.h"
#include "ctl/line.h"
#include "impl.h"
#include "scenario/driver.h"

static void need_etcd(struct checking *c, bool is_used, struct position at, const char *what)
{
    if (is_used) {
        refuse(c, at.line != 0 ? at : (struct position){1, 1},
               "%s is for etcd and quorated; a driver does not offer it", what);
    }
}

static void check_flags(struct checking *c, const struct flag_list *flags)
{
    if (flags->count > 0) {
        refuse(c, flags->items[0].at,
               "`flags` are those of etcd; pass settings to a driver with --env");
    }
}

static void check_who(struct checking *c, const struct who *who)
{
    if (who->kind != WHO_MEMBER && who->kind != WHO_ALL && who->kind < WHO_SITE) {
        need(c, who->at, SEES_ROLES);
    }
}

static void check_whos(struct checking *c, const struct who_list *list)
{
    ARRAY_EACH (who, *list) {
        check_who(c, who);
    }
}

void check_predicate_for_store(struct checking *c, const struct predicate *p)
{
    if (p == NULL) {
        return;
    }
    if (p->op == PRED_STABLE || p->op == PRED_JOINED || p->op == PRED_ROLE || p->op == PRED_EVENT) {
        need(c, p->at, SEES_ROLES);
    }
    need_etcd(c, p->op == PRED_TERM || p->op == PRED_COMMIT || p->op == PRED_APPLIED, p->at,
              "a condition on terms or indexes");
    check_who(c, &p->who);
    check_predicate_for_store(c, p->a);
    check_predicate_for_store(c, p->b);
}

static void check_option(struct checking *c, const struct action *a, const struct ctl_flag *flag)
{
    static const char *const allowed[] = {"peer-urls", "command-timeout", "print-value-only",
                                          "learner"};
    bool is_allowed = false;
    for (size_t i = 0; i < COUNT(allowed); i++) {
        is_allowed |= slice_eq_str(flag->name, allowed[i]);
    }
    need_etcd(c, !is_allowed, a->at, a->ctl.words[flag->word].parts[0].text);
}

/* The adapter ignores the fields that a driver lacks, such as the lease of a Put. */
static bool is_plain(const struct call_item *item, const char *method)
{
    static const char *const lacking[] = {"lease:", "prev_kv:", "ignore_value:", "range_end:"};
    bool fits = strcmp(item->method, method) == 0 && item->user == NULL;
    for (size_t i = 0; i < COUNT(lacking); i++) {
        fits &= strstr(item->fields, lacking[i]) == NULL;
    }
    return fits;
}

static void check_calls(struct checking *c, const struct action *a)
{
    for (size_t i = 0; i < a->ctl.call_count; i++) {
        const struct call_item *item = &a->ctl.calls[i];
        if (item->method == NULL || is_plain(item, "Put")) {
            continue;
        }
        if (!is_plain(item, "DeleteRange")) {
            refuse(c, a->at,
                   "the only `calls` for a store are Put with `key` and `value`, and DeleteRange "
                   "with `key`");
        } else if (!item->is_optional) {
            need(c, a->at, CAN_DELETE);
        }
    }
    check_whos(c, &a->ctl.via);
}

static void check_command(struct checking *c, const struct action *a)
{
    static const struct {
        const char *verb;
        enum ability ability;
    } changes[] = {{"add", CAN_ADD_MEMBERS},
                   {"remove", CAN_REMOVE_MEMBERS},
                   {"promote", HAS_LEARNERS},
                   {"list", SEES_ROLES}};
    const struct ctl_line *line = a->ctl.line;
    bool is_known = ctl_line_is(line, "put", NULL) || ctl_line_is(line, "get", NULL);
    if (ctl_line_is(line, "move-leader", NULL)) {
        is_known = true;
        need(c, a->at, CAN_TRANSFER);
    }
    for (size_t i = 0; i < COUNT(changes); i++) {
        if (ctl_line_is(line, "member", changes[i].verb)) {
            is_known = true;
            need(c, a->at, changes[i].ability);
        }
    }
    if (!is_known) {
        refuse(c, a->at,
               "the commands for a store are put, get, move-leader, and member add, remove, "
               "promote and list");
        return;
    }
    if (ctl_line_is_on(line, "learner")) {
        need(c, a->at, HAS_LEARNERS);
    }
    for (size_t i = 0; i < line->flag_count; i++) {
        check_option(c, a, &line->flags[i]);
    }
    check_whos(c, &a->ctl.via);
}

static void check_step(struct checking *c, const struct step *step)
{
    const struct action *a = &step->action;
    bool of_members = !action_spares_members(a);
    check_predicate_for_store(c, step->trigger.when);
    check_flags(c, &a->flags);
    check_whos(c, &a->who);
    for (size_t i = 0; i < a->group_count; i++) {
        check_whos(c, &a->groups[i]);
    }
    if (a->kind == ACTION_CTL && a->ctl.script != NULL) {
        check_calls(c, a);
    } else if (a->kind == ACTION_CTL) {
        check_command(c, a);
    }
    if (a->restart.kind == RESTART_ROLLING && of_members) {
        need(c, a->at, SEES_ROLES);
    }
    if ((a->dir == DIR_EMPTY || a->disk.wipe) && of_members) {
        need(c, a->at, CAN_WIPE);
    }
    bool loads_data =
        (a->dir != DIR_OWN && a->dir != DIR_EMPTY) || a->data != NULL || a->disk.clone;
    need_etcd(c, loads_data && of_members, a->at, "a start with another data directory");
    need_etcd(c, a->peer_url != NULL, a->at, "a start with another URL");
    need_etcd(c, a->program != NULL && a->kind == ACTION_CTL, a->at, "a command with `program`");
}

static void refuse_workload(struct checking *c, struct position at)
{
    char text[256] = "the `mix` for a store has only";
    uint64_t left = workloads_with(WORK_ANY_STORE);
    const char *separator = " ";
    while (left != 0) {
        const size_t op = (size_t)__builtin_ctzll(left);
        const size_t len = strlen(text);
        left &= left - 1;
        fmt(text + len, sizeof(text) - len, "%s%s%s", separator, workloads[op].name,
            workload_has(op, WORK_NEEDS_CAS) ? " (compare-and-swap)" : "");
        separator = __builtin_popcountll(left) == 1 ? " and " : ", ";
    }
    refuse(c, at, "%s", text);
}

static void check_load(struct checking *c, const struct load_spec *load)
{
    const uint64_t uses = scenario_workloads_of(load);
    for (size_t op = 0; op < LOAD_OPS; op++) {
        if ((uses & bit(op)) == 0) {
            continue;
        }
        if (!workload_has(op, WORK_ANY_STORE)) {
            refuse_workload(c, load->at);
        } else if (workload_has(op, WORK_NEEDS_CAS)) {
            need(c, load->at, HAS_CAS);
        }
    }
    need_etcd(c, load->hold != HOLD_NOTHING, load->at, "`hold`");
    need_etcd(c, load->value_max > DRIVER_VALUE_MAX, load->at, "a value above 64KiB");
    check_whos(c, &load->endpoints);
    ARRAY_EACH (who, load->endpoints) {
        need_etcd(c, who_is_instance(who), who->at, "an application among the `endpoints`");
    }
}

/* Without roles, a run would seem to have no elections. */
static void check_figures(struct checking *c, struct position at, const struct figure_expects *list)
{
    ARRAY_EACH (e, *list) {
        if (e->kind == FIGURE_ELECTIONS || e->kind == FIGURE_WITHOUT_LEADER) {
            need(c, at, SEES_ROLES);
        }
    }
}

void check_for_store(struct checking *c)
{
    const struct scenario *s = c->s;
    const struct position top = {1, 1};
    need_etcd(c, s->swarm && !scenario_is_consensus_swarm(s), top, "`swarm`");
    need_etcd(c, s->leader_given, top, "choosing the first `leader`");
    need_etcd(c, s->audit == AUDIT_FULL, top, "`audit: full`");
    need_etcd(c, s->probe.serializable_ns != 0, s->probe.at, "`get-serializable`");
    need_etcd(c, s->probe.metrics_ns != 0, s->probe.at, "`metrics`");
    check_flags(c, &s->flags);
    for (size_t i = 0; i < s->member_count; i++) {
        check_flags(c, &s->members[i].flags);
        if (s->members[i].learner) {
            need(c, s->members[i].at, HAS_LEARNERS);
        }
    }
    for (size_t i = 0; i < s->load_count; i++) {
        check_load(c, &s->loads[i]);
    }
    for (size_t i = 0; i < s->step_count; i++) {
        check_step(c, &s->steps[i]);
    }
    for (size_t i = 0; i < s->interval_count; i++) {
        check_figures(c, s->intervals[i].at, &s->intervals[i].figures);
    }
    for (size_t i = 0; i < s->end_count; i++) {
        check_figures(c, s->ends[i].at, &s->ends[i].figures);
        if (s->ends[i].leader != END_LEADER_UNASKED || s->ends[i].role_count > 0) {
            need(c, s->ends[i].at, SEES_ROLES);
        }
    }
}
