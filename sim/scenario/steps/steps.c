#include "steps.h"
#include "syntax/schema.h"

#include "base/duration.h"
#include "base/text.h"
#include "cases/expand.h"

#define KEEP(field)                                                              \
    static void keep_##field(struct parser *p, void *into, const struct tree *t) \
    {                                                                            \
        struct step_reading *r = into;                                           \
        (void)p;                                                                 \
        r->field = t;                                                            \
    }
KEEP(at)
KEEP(after)
KEEP(when)
KEEP(every)
KEEP(each)
KEEP(within)
KEEP(via)
KEEP(host)
KEEP(input)
KEEP(program)
KEEP(keep)
KEEP(unsynced)
KEEP(expect)

static void read_unsynced(struct parser *p, struct action *a, const struct tree *t)
{
    static const char *const outcomes[] = {"random"};
    if (a->kind != ACTION_POWER_OFF && a->kind != ACTION_POWER_OFF_AT) {
        diagnostic_add(p->m, t->at, "`unsynced` belongs to `power-off`");
    } else {
        a->has_random_outcome = value_choice(p, t, "`unsynced`", outcomes, 1) == 0;
    }
}

static void restart_expect_read(struct parser *p, struct step *step, const struct tree *t)
{
    const struct action *a = &step->action;
    if (a->restart.kind == RESTART_ROLLING && strcmp(t->text, "ok") == 0) {
        return; /* the step fails anyway if a member does not join again */
    }
    step_expect_read(p, &step->expect, t, ACTION_START);
    const bool names_one = a->who.count == 1 && a->who.items[0].kind == WHO_MEMBER;
    if (step->expect.present && (a->restart.kind == RESTART_ROLLING || !names_one)) {
        diagnostic_add(p->m, t->at,
                       "this `expect` is about one member, by its name: write restart: %s",
                       p->s->member_count > 0 ? p->s->members[0].name : "n1");
    }
}

static void read_as(struct parser *p, void *into, const struct tree *t)
{
    struct step_reading *r = into;
    const char *label;
    if (!value_text(p, t, "`as`", &label)) {
        return;
    }
    if (label[0] >= '0' && label[0] <= '9') {
        diagnostic_add(p->m, t->at, "a label does not begin with a digit: it would read as a time");
        return;
    }
    if (strpbrk(label, " +\t\n") != NULL ||
        (t->len > 4 && strcmp(label + t->len - 4, ".end") == 0) || t->len > 64 ||
        strcmp(label, "end") == 0) {
        diagnostic_add(p->m, t->at, "\"%s\" cannot be a label: one word, not `end`", label);
        return;
    }
    for (size_t i = 0; i < p->step; i++) {
        const struct step *other = &p->s->steps[i];
        bool other_round = other->round != 0 && other->round != r->step->round &&
                           other->repeats.line == r->step->repeats.line &&
                           other->repeats.column == r->step->repeats.column;
        if (other->label != NULL && !other_round && strcmp(other->label, label) == 0) {
            diagnostic_add(p->m, t->at, "label \"%s\" is taken by the step at line %d", label,
                           p->s->steps[i].at.line);
            return;
        }
    }
    r->step->label = label;
}

static void read_for(struct parser *p, void *into, const struct tree *t)
{
    struct step_reading *r = into;
    value_range(p, t, "`for`", true, &r->step->duration);
}

static void read_until_recovered(struct parser *p, void *into, const struct tree *t)
{
    struct step_reading *r = into;
    value_bool(p, t, "`until-recovered`", &r->step->until_recovered);
}

static void read_strict(struct parser *p, void *into, const struct tree *t)
{
    value_bool(p, t, "`strict`", &((struct step_reading *)into)->is_strict);
}

/* The value stays in the step's source; see optional_step.h. */
static void read_optional(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    value_bool(p, t, "`optional`", &(bool){false});
}

static void read_survives_heal(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    value_bool(p, t, "`survives-heal`", &(bool){false});
}

/* Reads `at`: a time of the timeline. */
static void read_time(struct parser *p, struct step_reading *r)
{
    struct point *point = &r->step->trigger.point;
    if (r->step->round != 0 && !r->is_firing) {
        diagnostic_add(p->m, r->at->at,
                       "inside `repeat` a step has `after` or `when`: `at` would be the same time "
                       "in each iteration");
    }
    value_duration(p, r->at, "`at`", &point->offset_ns);
    point->at = r->at->at;
}

/* Reads the times that may stand beside `when`: from when on the condition is checked, and how long
 * the step waits after it has become true. */
static void check_wait(struct parser *p, struct step_reading *r)
{
    struct trigger *g = &r->step->trigger;
    if (r->at != NULL) {
        g->dated = true;
        read_time(p, r);
    }
    bool label = r->after != NULL && r->after->kind == TREE_SCALAR &&
                 strchr("0123456789", r->after->text[0]) == NULL;
    if (label && r->at != NULL) {
        diagnostic_add(p->m, r->after->at,
                       "`at` and `after: LABEL` both set when the step starts to wait; choose one");
    } else if (label) {
        g->dated = value_point(p, r->after, 0, r->after->len, p->step, &g->point);
    } else if (r->after != NULL) {
        value_duration(p, r->after, "`after` beside `when`", &g->delay_ns);
    }
    if (g->each && (r->at != NULL || r->after != NULL)) {
        diagnostic_add(p->m, r->each->at, "`each` cannot be combined with `at` or `after`");
    }
}

/* True if the text begins with the label of a step above, as in "cut.end + 2s". */
static bool begins_with_label(struct parser *p, const struct tree *t)
{
    char *word = mem_strdup(p->mem, t->text, strcspn(t->text, " +"));
    if (text_ends_with(word, ".end")) {
        word[strlen(word) - strlen(".end")] = '\0';
    }
    return step_labelled(p, word) != SIZE_MAX;
}

static void check_trigger(struct parser *p, struct step_reading *r)
{
    if (r->at != NULL && r->after == NULL && strchr("0123456789", r->at->text[0]) == NULL &&
        begins_with_label(p, r->at)) {
        r->after = r->at;
        r->at = NULL;
    }
    struct trigger *g = &r->step->trigger;
    const struct tree *given[4] = {r->when, r->at, r->after, r->every};
    static const char *const names[4] = {"when", "at", "after", "every"};
    int first = -1;
    g->at = r->step->at;
    for (int i = 0; i < 4; i++) {
        bool joins = first == 0 && i < 3; /* `at` and `after` may stand beside `when` */
        if (given[i] != NULL && first >= 0 && !joins) {
            diagnostic_add(p->m, given[i]->at, "step has both `%s` and `%s`; choose one",
                           names[first], names[i]);
            return;
        }
        first = given[i] != NULL && first < 0 ? i : first;
    }
    const bool starts =
        r->step->action.kind == ACTION_START || r->step->action.restart.kind == RESTART_TOGETHER;
    if (r->each != NULL && r->when == NULL) {
        diagnostic_add(p->m, r->each->at,
                       "`each` belongs to `when`: the step fires each time it becomes true");
    }
    if (r->within != NULL && r->when == NULL &&
        (r->step->action.kind == ACTION_EXIT || (starts && r->expect != NULL))) {
        value_duration(p, r->within, "`within`", &r->step->expect.within_ns);
    } else if (r->within != NULL && r->when == NULL) {
        diagnostic_add(p->m, r->within->at,
                       "`within` belongs to `when`; for what a step should take "
                       "there is `expect: {took: ..}`");
    }
    if (first >= 0) {
        g->at = given[first]->at;
    }
    if (r->when != NULL) {
        g->kind = TRIGGER_WHEN;
        g->when_text = r->when->text;
        g->when = predicate_read(p, r->when);
        if (r->each != NULL) {
            value_bool(p, r->each, "`each`", &g->each);
        }
        if (r->within == NULL && (g->each || (g->when != NULL && g->when->op == PRED_PRINTED))) {
            g->within_ns = 0;
        } else if (r->within == NULL) {
            diagnostic_add(p->m, r->when->at,
                           "`when` needs `within`: how long may it take (`within: 5s`)?");
        } else {
            value_duration(p, r->within, "`within`", &g->within_ns);
        }
        check_wait(p, r);
    } else if (r->every != NULL) {
        g->kind = TRIGGER_EVERY;
        if (value_range(p, r->every, "`every`", true, &g->every) && g->every.low < MS_NS) {
            diagnostic_add(p->m, r->every->at, "`every` must be at least 1ms");
        }
    } else if (r->at != NULL) {
        g->kind = TRIGGER_AT;
        read_time(p, r);
    } else {
        const char *text;
        g->kind = TRIGGER_AFTER;
        g->point = (struct point){.kind = POINT_STEP, .step = p->step - 1, .at = g->at};
        if (r->after != NULL && value_text(p, r->after, "`after`", &text)) {
            value_point(p, r->after, 0, r->after->len, p->step, &g->point);
        }
        /* `after: 100ms` without a label counts from the end of the previous step; in the first
         * step, from the start of the timeline. */
        if (g->point.kind == POINT_ABSOLUTE && p->step > 0) {
            g->point.kind = POINT_STEP;
            g->point.step = p->step - 1;
        }
        if (p->step == 0) {
            g->kind = TRIGGER_AT;
            g->point.kind = POINT_ABSOLUTE;
        }
    }
}

/* Checks the triggers `every` and `each`. A step with one of them never finishes, so the run needs
 * `until`. */
static void check_again(struct parser *p, const struct step_reading *r)
{
    const struct trigger *g = &r->step->trigger;
    if (g->kind != TRIGGER_EVERY && !g->each) {
        return;
    }
    if (!p->s->until_given) {
        diagnostic_add(p->m, g->at,
                       "a recurring step needs `until`, the time at which the timeline ends");
    }
    if (r->step->round != 0) {
        diagnostic_add(p->m, g->at, "`every` and `each` are not allowed inside `repeat`");
    }
    const enum action_kind kind = r->step->action.kind;
    if (kind == ACTION_EXIT || kind == ACTION_SAVE_DIR || kind == ACTION_UPGRADE) {
        diagnostic_add(p->m, r->step->action.at, "`%s` can happen only once, so it cannot recur",
                       r->action_name);
    }
}

static void check_link(struct parser *p, const struct step_reading *r)
{
    if (r->of_link != NULL && r->step->action.kind != ACTION_LINK) {
        diagnostic_add(p->m, r->of_link->at, "%s belong to `link` (`link: n1 -> n2`)",
                       key_names(p, link_keys, link_key_count, "and"));
    } else if (r->of_link == NULL && r->step->action.kind == ACTION_LINK) {
        diagnostic_add(p->m, r->action->at, "`link` needs a fault: %s",
                       key_names(p, link_keys, link_key_count - 2, "or"));
    } else {
        link_complete(p, r);
    }
}

/* Checks keys that a step may only have together with certain actions, such as `via` with `ctl`. */
static void check_companions(struct parser *p, struct step_reading *r)
{
    struct action *a = &r->step->action;
    const struct tree *ctl_only[3] = {r->via, r->host, r->input};
    static const char *const names[3] = {"via", "host", "stdin"};
    for (int i = 0; i < 3; i++) {
        if (ctl_only[i] != NULL &&
            (a->kind != ACTION_CTL || (ctl_only[i] == r->input && a->ctl.script != NULL))) {
            diagnostic_add(p->m, ctl_only[i]->at, "`%s` belongs to `ctl`", names[i]);
            return;
        }
    }
    if (r->via != NULL) {
        value_whos(p, r->via, &a->ctl.via);
    }
    if (r->host != NULL) {
        value_text(p, r->host, "`host`", &a->ctl.host);
    }
    if (r->input != NULL) {
        value_any_text(p, r->input, "`stdin`", &a->ctl.input);
        results_read(p, r->input);
    }
    command_program_read(p, r);
    if (r->unsynced != NULL) {
        read_unsynced(p, a, r->unsynced);
    }
    if (r->keep != NULL) {
        static const char *const kept[] = {"clients"};
        if (a->kind != ACTION_PARTITION) {
            diagnostic_add(p->m, r->keep->at, "`keep` belongs to `partition`");
        } else {
            a->keep_clients = value_choice(p, r->keep, "`keep`", kept, 1) == 0;
        }
    }
    check_link(p, r);
    check_again(p, r);
    if (a->kind == ACTION_EXIT && a->who.count == 1 && r->within == NULL) {
        diagnostic_add(p->m, a->at, "`exit` needs `within`: how long may it take (`within: 5s`)?");
    }
    if (a->kind == ACTION_EXIT && r->when != NULL) {
        diagnostic_add(p->m, r->when->at, "`exit` already waits; put `when` into an earlier step");
    }
    if (a->kind == ACTION_CTL_VIA && !r->step->duration.present) {
        diagnostic_add(p->m, a->at, "`ctl-via` needs `for`: how long does it last (`for: 5s`)?");
    }
    if (a->kind == ACTION_SAVE_DIR && r->step->label == NULL) {
        diagnostic_add(p->m, a->at, "`save-dir` needs `as`: the name by which a start finds it");
    }
    if (r->step->relay_part >= RELAY_PUT && a->kind != ACTION_CTL) {
        diagnostic_add(p->m, r->step->at, "`relay-part: put` and `get` belong to `ctl` or `calls`");
    }
    if (r->step->relay_part == RELAY_CHECK && a->kind != ACTION_WAIT) {
        diagnostic_add(p->m, r->step->at,
                       "`relay-part: check` belongs to a step without an action");
    }
    if (r->step->until_recovered && (!r->step->duration.present || p->s->probe.put_ns == 0)) {
        diagnostic_add(p->m, r->step->at,
                       "`until-recovered` needs `for`, and a `probe` with `put`");
    }
    if (r->step->duration.present && action_end_of(a) == ENDS_AT_ONCE && !r->has_mistakes) {
        diagnostic_add(
            p->m, r->step->duration.at,
            "`for` needs something that can be undone: a start, stop, crash, power-off, pause, "
            "partition, link, expire-certificate, or a fault of a disk, clock or CPU");
    }
}

/* Does nothing when map_read calls it: expand.c has already evaluated these keys. */
static void read_nothing(struct parser *p, void *into, const struct tree *t)
{
    (void)p;
    (void)into;
    (void)t;
}

/* The keys of a step, except for those that describe the fault of a `link` action. */
static const struct key_rule own_keys[] = {
    {"at", keep_at, "duration | ~point",
     "Time at which the step fires; default: when the previous step has finished"},
    {"after", keep_after, "text",
     "Fires after a labelled step (LABEL, LABEL.end + 2s), or this long after the previous step"},
    {"when", keep_when, "text",
     "Fires when a condition is true, such as leader != none or joined(n4)"},
    {"within", keep_within, "duration", "Timeout for `when` or `exit`"},
    {"as", read_as, "text", "Label by which other steps and expectations refer to this step"},
    {"for", read_for, "span",
     "Duration of the fault; default: until a step or the recovery phase heals it"},
    {"until-recovered", read_until_recovered, "bool",
     "Extends `for` until `probe` is served again, or the recovery time is over; default: false"},
    {"expect", keep_expect, "=ok | =error | =empty | =timeout | of-command | of-start | ~result",
     "Expected result of the step"},
    {"ctl", action_ctl, "texts", "Runs an etcdctl command, using quoratectl"},
    {"via", keep_via, "texts",
     "Members that the command uses as endpoints; default: all running voters"},
    {"ctl-via", action_ctl_via, "=none | texts",
     "Until `for` ends, the commands of the steps above use only these members, or else wait"},
    {"host", keep_host, "text",
     "The machine or site where the command runs; default: a machine with the latencies of the "
     "first site"},
    {"stdin", keep_input, "text", "Standard input of the command"},
    {"program", keep_program, "text",
     "Server binary whose version of etcdctl or etcdutl applies to the command; default: first"},
    {"start", action_start, "texts | start", "Starts members"},
    {"stop", action_stop, "texts | ~members", "Stops members with SIGTERM"},
    {"restart", action_restart, "texts | restart", "Stops members together and starts them again"},
    {"rolling-restart", action_rolling_restart, "texts | restart", "Restarts one member at a time"},
    {"upgrade", action_upgrade, "=chart",
     "Renders the chart again and waits for its rollout, as `helm upgrade --wait` does"},
    {"crash", action_crash, "texts | crash | failpoint | ~members", "Kills members with SIGKILL"},
    {"power-off", action_power_off, "texts | failpoint | ~members",
     "Simulates a power failure, which can lose unsynced writes"},
    {"unsynced", keep_unsynced, "=random",
     "Lets the power failure pick any outcome that Linux allows; default: it loses the page cache"},
    {"pause", action_pause, "texts | failpoint | ~members",
     "Suspends members, or pauses one goroutine at a failpoint"},
    {"partition", action_partition, "arrow | [texts] | partition | ~text",
     "Creates a network partition"},
    {"keep", keep_keep, "=clients", "Exempts clients from the partition"},
    {"heal", action_heal, "nothing | text",
     "Heals the fault with this label or, without a label, all network faults"},
    {"survives-heal", read_survives_heal, "bool",
     "Keeps a `heal` without a label from ending this fault; default: false"},
    {"every", keep_every, "span",
     "Repeats the step at this interval; `at` gives the first time, and `times` how often"},
    {"each", keep_each, "bool", "Fires each time that `when` becomes true"},
    {"if", read_nothing, "text", "Applies only to the `vary` cases that match this condition"},
    {"repeat", read_nothing, "repeat | ~1..1000", "Runs a list of steps several times"},
    {"relay", read_nothing, "text",
     "Makes this member alone carry acknowledged writes from one bare quorum to another"},
    {"relay-part", relay_part_read, "=wait | =check | =put | =get",
     "In a recorded run, the part that the step had in a `relay`"},
    {"optional", read_optional, "bool",
     "Skips the step if its condition or call does not come, and lets a run pass in which it has "
     "no effect; default: false"},
    {"strict", read_strict, "bool",
     "In a recorded run, lets the step fail as in other files, instead of being skipped; default: "
     "false"},
    {"exit", action_exit, "text", "Waits for this member to exit on its own"},
    {"link", action_link, "arrow",
     "Injects a network fault, such as `loss` or `delay`, on these links"},
    {"save-dir", action_save_dir, "text",
     "Saves a copy of this member's data directory, for `dir` in a later start"},
    {"backup", action_backup, "text",
     "Takes a snapshot, and puts it at this path on all machines of a runbook"},
    {"transfer", action_transfer, "text", "Transfers leadership to this member"},
    {"disk", action_disk, "disk | ~texts", "Injects a disk fault"},
    {"dns", action_dns, "dns", "Changes DNS records"},
    {"discovery", action_discovery, "=down", "Crashes the discovery service"},
    {"clock", action_clock, "clock | ~texts", "Injects clock skew, drift or a jump"},
    {"cpu", action_cpu, "cpu | ~texts", "Slows down a CPU"},
    {"renew-certificate", action_renew_certificate, "texts | renewal",
     "Gives members or clients a new certificate"},
    {"expire-certificate", action_expire_certificate, "texts",
     "Gives members or clients a certificate that has expired"},
    {"trust", action_trust, "trust", "Replaces the CA bundle of members or clients"},
    {"await-command", action_await_command, "0..1000",
     "Waits for the end of the runbook's nth command that changes something; 0: for its beginning"},
    {"interrupt", action_interrupt, "1..1000",
     "Kills the runbook after that command; after `for` it runs again from its beginning"},
    {"lose-response", action_lose_response, "1..1000 | application-call",
     "Lets that command, or an application's call, take effect, and resets its connection in place "
     "of the response"},
    {"lose-request", action_lose_request, "application-call",
     "Resets the connection of an application's call in place of delivering its request"},
    {"delay-request", action_delay_request, "application-call",
     "Holds the request of an application's call, and what follows it, until `for` ends"},
    {"delay-response", action_delay_response, "application-call",
     "Holds the response to an application's call, and what follows it, until `for` ends"},
    {"fail-start", action_fail_start, "1..1000",
     "Fails the start of etcd that this command asks for"},
    {"slow-start", action_slow_start, "1..1000",
     "Lets the etcd that this command starts take 10s between opening its ports and serving"},
    {"runbook", action_runbook, "=begin",
     "Begins the runbook, from the state that earlier steps have made; default: it begins at 0s"},
    {"compact", action_compact, "text", "Compacts at a revision, such as newest - 100"},
    {"calls", action_calls, "call | [duration | call]",
     "Sends a list of gRPC requests, with optional pauses between them"},
};
#define OWN_KEYS (sizeof(own_keys) / sizeof(own_keys[0]))

static void read_step(struct parser *p, const struct expanded *item, const struct key_rule *keys)
{
    const struct tree *t = item->tree;
    const struct map_role role = {.what = "a step", .kind = MAP_STEP};
    struct step_reading r = {.step = &p->s->steps[p->step], .is_firing = item->is_firing};
    size_t before = p->m->count;
    r.step->at = t->at;
    r.step->source = t;
    if (!map_read_as(p, t, role, keys, OWN_KEYS + link_key_count, &r)) {
        return;
    }
    r.has_mistakes = p->m->count > before;
    check_trigger(p, &r);
    check_companions(p, &r);
    r.step->expect.present = r.step->action.kind == ACTION_EXIT;
    if (r.expect != NULL && r.step->action.restart.kind != RESTART_NONE) {
        restart_expect_read(p, r.step, r.expect);
    } else if (r.expect != NULL) {
        step_expect_read(p, &r.step->expect, r.expect, r.step->action.kind);
    }
    command_check(p, &r);
    instances_check_step(p, r.step);
    link_ends_check(p, &r.step->action);
    /* A run whose call has not come is undecided, also if the file is a recording. */
    r.is_strict |= r.step->action.kind == ACTION_CALL;
    r.step->drawn = p->s->from.given && !r.is_strict && r.expect == NULL && !r.step->expect.present;
    if (r.action == NULL && r.at == NULL && r.after == NULL && r.when == NULL && r.every == NULL &&
        r.step->label == NULL && r.step->relay_part != RELAY_CHECK && p->m->count == before) {
        diagnostic_add(p->m, t->at, "this step has neither a trigger nor an action");
    }
}

void timeline_read(struct parser *p, struct expansion *e, const struct tree *t)
{
    struct expanded *items = NULL;
    if (t->kind != TREE_LIST) {
        diagnostic_add(p->m, t->at, "`timeline` is a list of steps, not %s", tree_kind_name(t));
        return;
    }
    size_t count = expand_list(e, t, true, &items);
    if (count > SCENARIO_STEPS_MAX) {
        diagnostic_add(p->m, t->at, "more than %d steps", SCENARIO_STEPS_MAX);
        return;
    }
    p->s->steps = mem_zalloc(p->mem, count + 1, sizeof(p->s->steps[0]));
    p->s->step_count = count;
    for (size_t i = 0; i < count; i++) {
        p->s->steps[i].at = items[i].tree->at;
        p->s->steps[i].round = items[i].round;
        p->s->steps[i].repeats = items[i].repeats;
    }
    struct key_rule *keys = mem_alloc(p->mem, (OWN_KEYS + link_key_count) * sizeof(keys[0]));
    memcpy(keys, own_keys, sizeof(own_keys));
    memcpy(keys + OWN_KEYS, link_keys, link_key_count * sizeof(keys[0]));
    for (p->step = 0; p->step < count; p->step++) {
        read_step(p, &items[p->step], keys);
    }
}

void steps_schema(struct json *j)
{
    static const struct key_rule repeat_keys[] = {
        {"times", NULL, "1..1000", "Number of iterations"},
        {"steps", NULL, "[step]", "The steps of each iteration"}};
    schema_tables(j, "step", "", own_keys, OWN_KEYS, link_keys, link_key_count);
    static const struct key_rule members_keys[] = {{"member", NULL, "texts", "The members"}};
    SCHEMA_TABLE(j, "members", "member", members_keys);
    SCHEMA_TABLE(j, "repeat", "times steps", repeat_keys);
}
