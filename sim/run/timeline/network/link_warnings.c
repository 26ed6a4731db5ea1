/* Warns of a network fault that spares or hits other links than its words suggest.
 *
 * When the fault begins, its links are compared with those of each other reading of its words. A
 * difference is reported only once programs run at both ends of such a link, so `all` gets no
 * warning for a member that stays down. */
#include "base/each.h"
#include "base/text.h"
#include "links.h"
#include "network_impl.h"
#include "timeline/instances.h"

/* How the links of a fault in force differ from those of one reading. */
struct link_surprise {
    size_t step;
    enum link_reading reading;
    struct link_list spared;
    struct link_list extra;
};

static const char *advice_for(const struct action *a, enum link_reading reading)
{
    switch (reading) {
    case READ_OTHERS:
        return "`others` are the members that run when the step begins, except the leader; write "
               "`other-members` for all but the other end";
    case READ_ALL:
        return "`all` are the members that run when the step begins; write `members` for every "
               "one, or `other-members` for all but the other end";
    case READ_FOLLOWERS:
        return "`followers` are those that run when the step begins; write `other-members` "
               "opposite `leader`, or name the members";
    case READ_MINORITY:
        return "`minority` has only those that vote when the step begins; write `other-members`";
    case READ_CLIENTS_KEY:
        return "`clients: true` hits only `load` and `apps`; remove it, and write `clients` "
               "as one end, as in `clients <-> n1`";
    case READ_FIRST_SITE:
        return a->kind == ACTION_LINK || a->partition == PARTITION_ONE_WAY
                   ? "a site has only the clients that are placed in it; give them a `site` or "
                     "`host`, or write `other-machines` for all but the other end"
                   : "a site has only the clients that are placed in it; give them a `site` or "
                     "`host`, or write groups and add `clients` to one";
    default: break;
    }
    switch (a->partition) {
    case PARTITION_BRIDGE:
        return "the halves have the members that run when the step begins; write them as two "
               "groups, with `keep: clients`";
    case PARTITION_RING:
        return "`all` are the members that run when the step begins; write `ring: members`";
    default: return "a member in no group reaches all; write it, or `other-members`, into a group";
    }
}

static bool may_be_read_as(const struct action *a, enum link_reading reading)
{
    const bool is_partition = a->kind == ACTION_PARTITION;
    if (is_partition && a->partition >= PARTITION_BRIDGE) {
        return reading == READ_ABSENT;
    }
    switch (reading) {
    case READ_OTHERS: return action_has_end(a, WHO_OTHERS);
    case READ_ALL: return action_has_end(a, WHO_ALL);
    case READ_FOLLOWERS: return action_has_end(a, WHO_FOLLOWERS);
    case READ_MINORITY: return action_has_end(a, WHO_MINORITY);
    case READ_ABSENT: return is_partition && a->partition == PARTITION_GROUPS;
    case READ_CLIENTS_KEY: return a->link.clients;
    case READ_FIRST_SITE:
        return action_has_end(a, WHO_SITE) && !action_names_clients(a) &&
               a->link.fault.messages == 0;
    default: return false;
    }
}

static void warn(struct timeline *t, size_t index, const char *what, const char *advice)
{
    struct buf title = {.mem = t->mem};
    journal_not_done(t->journal, NOT_DONE_OTHER_LINKS, t->s->steps[index].at.line,
                     text_printf(t->journal->mem, "\"%s\" %s: %s",
                                 scenario_step_title(t->s, index, &title), what, advice));
    buf_fini(&title);
}

/* Returns the links of the first list that the second lacks. */
static struct link_list difference(const struct timeline *t, const struct link_list *some,
                                   const struct link_list *without,
                                   const struct machine_role *roles)
{
    const size_t count = t->platform->machines.count;
    bool *is_known = mem_zalloc(t->mem, count * count, sizeof(is_known[0]));
    struct link_list list = {0};
    ARRAY_EACH (pair, without->pairs) {
        is_known[pair->from->index * count + pair->to->index] = true;
    }
    ARRAY_EACH (pair, some->pairs) {
        if (!is_known[pair->from->index * count + pair->to->index] &&
            roles_talk(&roles[pair->from->index], &roles[pair->to->index])) {
            *ARRAY_PUSH(t->mem, list.pairs) = *pair;
        }
    }
    mem_free(t->mem, is_known);
    return list;
}

/* The machines on which programs run at this moment. */
struct busy_machines {
    const struct machine_role *roles;
    uint64_t members;
    const struct machine *commands;    /* NULL: no command starts */
    const struct machine *application; /* of the command after `--`; NULL: there is none */
};

static bool is_busy(const struct busy_machines *busy, const struct machine *machine)
{
    const struct machine_role *role = &busy->roles[machine->index];
    switch (role->use) {
    case USE_MEMBER: return (busy->members & bit(role->number)) != 0;
    case USE_COMMANDS: return machine == busy->commands || machine == busy->application;
    default: return role->use != USE_SERVICE;
    }
}

/* Appends the verb and those of the links that are in use, if there are any. */
static void add_used(struct timeline *t, const struct busy_machines *busy, const char *verb,
                     const struct link_list *links, struct buf *out)
{
    struct link_list used = {0};
    ARRAY_EACH (pair, links->pairs) {
        if (is_busy(busy, pair->from) && is_busy(busy, pair->to)) {
            *ARRAY_PUSH(t->mem, used.pairs) = *pair;
        }
    }
    if (used.pairs.count > 0) {
        buf_printf(out, "%s%s %s", out->len > 0 ? ", and " : "", verb,
                   links_named(t, &used, busy->roles));
    }
    mem_free(t->mem, used.pairs.items);
}

/* Gives each fault at most one warning. */
void link_warnings_look(struct timeline *t, uint64_t members, const struct machine *commands)
{
    if (t->link_surprises.count == 0 || t->journal->phase != RUN_TIMELINE) {
        return;
    }
    struct machine_role *roles = machine_roles(t);
    const struct busy_machines busy = {
        roles, members, commands, t->application != NULL ? t->application->task->machine : NULL};
    struct buf what = {.mem = t->mem};
    for (size_t i = 0; i < t->link_surprises.count;) {
        const struct link_surprise *s = &t->link_surprises.items[i++];
        buf_clear(&what);
        add_used(t, &busy, "spares", &s->spared, &what);
        add_used(t, &busy, "hits", &s->extra, &what);
        if (what.len > 0) {
            warn(t, s->step, buf_cstr(&what), advice_for(&t->s->steps[s->step].action, s->reading));
            link_warnings_end(t, s->step);
            i = 0;
        }
    }
    buf_fini(&what);
    mem_free(t->mem, roles);
}

void link_warnings_begin(struct timeline *t, size_t index, const struct link_list *links,
                         const struct machine_role *roles)
{
    const struct step *step = &t->s->steps[index];
    const struct action *a = &step->action;
    if (step_may_be_softened(step) && !action_has_roles_as_ends(a)) {
        return; /* the seed has picked these links */
    }
    if (a->link.clients && links->pairs.count > 0 &&
        end_members(link_end_of(t, a, 0, READ_AS_DEFINED)) !=
            end_members(link_end_of(t, a, 1, READ_AS_DEFINED))) {
        warn(t, index, text_printf(t->journal->mem, "hits %s", links_named(t, links, roles)),
             "`clients: true` takes the members of both ends; remove it, and write `clients` as "
             "one end, as in `clients -> n1`");
        return;
    }
    for (enum link_reading reading = READ_OTHERS; reading < LINK_READINGS; reading++) {
        if (!may_be_read_as(a, reading)) {
            continue;
        }
        struct link_list read = links_of_action(t, a, roles, reading);
        struct link_surprise surprise = {.step = index, .reading = reading};
        surprise.spared = difference(t, &read, links, roles);
        surprise.extra = difference(t, links, &read, roles);
        if (surprise.spared.pairs.count + surprise.extra.pairs.count > 0) {
            *PUSH(t, t->link_surprises) = surprise;
        }
        mem_free(t->mem, read.pairs.items);
    }
    link_warnings_look(t, journal_running(t->journal), NULL);
    if (action_only_resets(a)) {
        link_warnings_end(t, index);
    }
}

void link_warnings_end(struct timeline *t, size_t index)
{
    size_t kept = 0;
    for (size_t i = 0; i < t->link_surprises.count; i++) {
        const struct link_surprise *s = &t->link_surprises.items[i];
        if (s->step == index) {
            mem_free(t->mem, s->spared.pairs.items);
            mem_free(t->mem, s->extra.pairs.items);
        } else {
            t->link_surprises.items[kept++] = *s;
        }
    }
    t->link_surprises.count = kept;
}
