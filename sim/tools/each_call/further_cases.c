/* The cases that need no call: faults of the members, and a leadership that returns. */
#include <ctype.h>

#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "scenario/command.h"
#include "scenario/tree.h"

#define MINORITY_INSTANCES_MAX UINT64_C(5) /* of an application; each has a case for each voter */
#define HOST_BYTES_MAX         48          /* in the name of a case */

uint64_t first_voters(const struct scenario *s)
{
    uint64_t voters = 0;
    for (size_t i = 0; i < s->listed_count; i++) {
        voters |= s->members[i].learner ? 0 : bit(i);
    }
    return voters;
}

bool table_acts_as_root(const struct call_table *table)
{
    return table->login == NULL || slice_starts_with(slice_str(table->login), "root:");
}

static const char *members_text(const struct call_table *table, uint64_t members)
{
    struct text_list names = {0};
    for (; members != 0; members &= members - 1) {
        text_list_add(&names, table->s->members[__builtin_ctzll(members)].name, table->mem);
    }
    return text_list_join(names, ", ", table->mem);
}

/* Returns the members that the list has by their names or their sites. */
static uint64_t members_in(const struct scenario *s, const struct who_list *list)
{
    uint64_t set = 0;
    ARRAY_EACH (who, *list) {
        for (size_t i = 0; i < s->listed_count; i++) {
            const bool is_named = (who->kind == WHO_MEMBER && who->member == i) ||
                                  (who->kind == WHO_SITE && who->member == s->members[i].site);
            set |= is_named ? bit(i) : 0;
        }
    }
    return set;
}

static uint64_t if_alone(uint64_t members)
{
    return __builtin_popcountll(members) == 1 ? members : 0;
}

static bool has_word(const char *text, const char *word)
{
    for (const char *at = strstr(text, word); at != NULL; at = strstr(at + 1, word)) {
        if ((at == text || !isalnum((unsigned char)at[-1])) &&
            !isalnum((unsigned char)at[strlen(word)])) {
            return true;
        }
    }
    return false;
}

/* Returns the members whose names occur in a part of the file, such as a command or a condition. */
static uint64_t members_named(const struct scenario *s, const struct tree *t)
{
    uint64_t set = 0;
    for (size_t i = 0; t != NULL && i < t->count; i++) {
        set |= members_named(s, t->items[i]);
    }
    for (size_t i = 0; t != NULL && t->kind == TREE_SCALAR && i < s->listed_count; i++) {
        set |= has_word(t->text, s->members[i].name) ? bit(i) : 0;
    }
    return set;
}

/* Returns the members without which the scenario, or a program in it, could not go on. */
static uint64_t irreplaceable_members(const struct call_table *table)
{
    const struct scenario *s = table->s;
    uint64_t set = table->pinned_members;
    for (size_t i = 0; i < s->instance_count; i++) {
        set |= if_alone(members_in(s, &s->instances[i].endpoints));
    }
    for (size_t i = 0; i < s->load_count; i++) {
        set |= if_alone(members_in(s, &s->loads[i].endpoints));
    }
    for (size_t i = 0; i < s->step_count; i++) {
        set |= members_named(s, s->steps[i].source);
        set |= if_alone(members_in(s, &s->steps[i].action.ctl.via));
    }
    for (size_t i = 0; i < s->expect_count; i++) {
        set |= members_named(s, s->expects[i]);
    }
    return set;
}

static bool changes_members(const struct action *a)
{
    return a->kind == ACTION_CTL && ctl_action_is(&a->ctl, "member", NULL) &&
           !ctl_action_is(&a->ctl, "member", "list");
}

/* Returns why no member can be replaced; NULL: nothing forbids it. etcd changes only the members of
 * a healthy cluster. */
static const char *replacement_obstacle(const struct call_table *table)
{
    for (size_t i = 0; i < table->s->step_count; i++) {
        const struct action *a = &table->s->steps[i].action;
        if (action_effects(a) != 0 || changes_members(a)) {
            return "No case replaces a member, because the scenario's own steps hit or change the "
                   "members.";
        }
    }
    return table_acts_as_root(table) ? NULL
                                     : "No case replaces a member or raises NOSPACE, because no "
                                       "step gives root a password.";
}

bool case_is_selected(const struct call_table *table, const struct call_case *c,
                      struct text_list selection)
{
    return selection_has(selection, text_printf(table->mem, "%s %s", c->name, case_title(table, c)),
                         table->mem);
}

static void add_case(struct call_table *table, struct text_list selection, struct call_case c)
{
    if (case_is_selected(table, &c, selection)) {
        c.result = RESULT_NOT_RUN;
        *ARRAY_PUSH(table->mem, table->further) = c;
    }
}

/* Returns a name such as "n1-lags". That of a member may be a host name, or too long. */
static const char *name_of(const struct call_table *table, const char *host, size_t number,
                           const char *word)
{
    const bool fits = strlen(host) <= HOST_BYTES_MAX;
    return fits ? text_printf(table->mem, "%s-%s", scenario_replace(table->mem, host, ".", "-"),
                              word)
                : text_printf(table->mem, "host-%zu-%s", number, word);
}

static void add_member_cases(struct call_table *table, struct text_list selection,
                             enum script script, uint64_t members)
{
    const bool lags = script == SCRIPT_MEMBER_LAGS;
    for (; members != 0; members &= members - 1) {
        const size_t index = (size_t)__builtin_ctzll(members);
        const char *name = table->s->members[index].name;
        const char *title = lags ? "lags a minute behind its peers, and still takes calls"
                                 : "loses its power, and is replaced for good";
        add_case(table, selection,
                 (struct call_case){
                     .name = name_of(table, name, index + 1, lags ? "lags" : "replaced"),
                     .script = script,
                     .title = text_printf(table->mem, "%s %s", name, title),
                     .who = name,
                     .others = members_text(table, first_voters(table->s) & ~bit(index))});
    }
}

static void add_replacements(struct call_table *table, struct text_list selection)
{
    const uint64_t voters = first_voters(table->s);
    const uint64_t kept = voters & irreplaceable_members(table);
    const char *note = replacement_obstacle(table);
    if (note == NULL) {
        add_member_cases(table, selection, SCRIPT_MEMBER_REPLACED, voters & ~kept);
    }
    if (note == NULL && kept != 0) {
        note = text_printf(table->mem,
                           "No case replaces %s, which the scenario names, or which is the only "
                           "endpoint of a client.",
                           members_text(table, kept));
    }
    if (note != NULL && selection.count == 0) {
        text_list_add(&table->notes, note, table->mem);
    }
}

/* Each instance has a case, so one of them is that of the first leader with any seed. */
static void add_returns(struct call_table *table, struct text_list selection,
                        const struct app_spec *app)
{
    const struct instance_spec *instances = table->s->instances;
    for (size_t i = app->first; i < app->first + app->running; i++) {
        struct text_list others = {0};
        for (size_t k = app->first; k < app->first + app->count; k++) {
            if (k != i) {
                text_list_add(&others, instances[k].name, table->mem);
            }
        }
        add_case(
            table, selection,
            (struct call_case){
                .name = name_of(table, instances[i].name, i + 1, "returns"),
                .script = SCRIPT_LEAD_RETURNS,
                .title = text_printf(table->mem, "%s is cut off, and returns while the others are",
                                     instances[i].name),
                .who = instances[i].name,
                .others = text_list_join(others, ", ", table->mem)});
    }
}

/* The instance then gets only stale responses, while the others can take over. */
static void add_minorities(struct call_table *table, struct text_list selection,
                           const struct app_spec *app)
{
    const uint64_t voters = first_voters(table->s);
    for (size_t i = app->first; i < app->first + MIN(app->running, MINORITY_INSTANCES_MAX); i++) {
        const char *instance = table->s->instances[i].name;
        for (uint64_t rest = voters; rest != 0; rest &= rest - 1) {
            const size_t index = (size_t)__builtin_ctzll(rest);
            const char *member = table->s->members[index].name;
            const char *both = text_printf(table->mem, "%s-with-%s", instance, member);
            add_case(
                table, selection,
                (struct call_case){
                    .name = name_of(table, both, i * SCENARIO_MEMBERS_MAX + index + 1, "minority"),
                    .script = SCRIPT_MINORITY,
                    .title =
                        text_printf(table->mem, "%s and %s are cut off together", instance, member),
                    .who = text_printf(table->mem, "%s, %s", member, instance),
                    .others = members_text(table, voters & ~bit(index))});
        }
    }
}

void further_cases_choose(struct call_table *table, struct text_list selection)
{
    const struct scenario *s = table->s;
    const uint64_t voters = first_voters(s);
    if (__builtin_popcountll(voters) >= 3) {
        add_member_cases(table, selection, SCRIPT_MEMBER_LAGS, voters);
        add_replacements(table, selection);
    }
    add_case(table, selection,
             (struct call_case){.name = "members-crash",
                                .script = SCRIPT_MEMBERS_CRASH,
                                .title = text_printf(table->mem,
                                                     "all members crash, and are down for %s",
                                                     duration_text(table->outage_ns, table->mem))});
    for (size_t i = 0; i < s->app_count; i++) {
        const struct app_spec *app = &s->apps[i];
        const bool may_elect = app_has_roles(app) || (app->count > 1 && table->ttl_ns > 0);
        if (!may_elect || (table->callers & app_instances(app)) == 0) {
            continue;
        }
        add_returns(table, selection, app);
        if (__builtin_popcountll(voters) >= 3) {
            add_minorities(table, selection, app);
        }
    }
}
