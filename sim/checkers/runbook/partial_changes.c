/* Reports changes that have reached only some members, of settings that have reached none, and of
 * members that no longer suit the others or their clients. */
#include "base/macros.h"
#include "base/text.h"
#include "effect.h"
#include "journal/difference.h"
#include "journal/member_sets.h"

static bool same_value(const struct state_fact *a, const struct state_fact *b)
{
    return a != NULL && b != NULL && a->value != NULL && b->value != NULL &&
           strcmp(a->value, b->value) == 0;
}

/* Returns the members that lack a change of others, given as all entries of one fact. Each member
 * has its own certificate. A version or setting counts only if those members had the same before,
 * and have another one now. */
static uint64_t left_behind(const struct cluster_states *states, const struct state_change *change,
                            uint64_t changed)
{
    const size_t one = (size_t)__builtin_ctzll(change->members);
    const struct state_fact *old = state_find(&states->before, change->topic, change->name, one);
    uint64_t behind = 0;
    EACH_MEMBER (i, states->before.members & states->after.members & ~changed) {
        const struct state_fact *now = state_find(&states->after, change->topic, change->name, i);
        const struct state_fact *own = state_find(&states->before, change->topic, change->name, i);
        if (same_value(now, change->topic == TOPIC_CERTIFICATES ? own : old)) {
            behind |= bit(i);
        }
    }
    return behind;
}

static bool is_spread_fact(const struct state_change *change)
{
    return change->side_effect == SIDE_NONE && change->members != 0 &&
           (change->topic == TOPIC_VERSIONS || change->topic == TOPIC_SETTINGS ||
            change->topic == TOPIC_CERTIFICATES);
}

/* The facts that have changed on the same members, and not on the same others. */
struct partial_change {
    uint64_t changed;
    uint64_t behind;
    size_t count;
    struct buf facts;
};

static const char *fact_words(struct journal *journal, const struct state_change *change)
{
    if (change->topic == TOPIC_CERTIFICATES) {
        return text_printf(journal->mem, "%s certificate", change->name);
    }
    return change->name;
}

/* An effect decides itself what may differ between members. */
static void report_uneven(struct journal *journal, const char *text)
{
    if (effect_of_run(journal).is_stated) {
        warn_of(journal, text);
    } else {
        report_flaw(journal, CAVEAT_UNEVEN_MEMBERS, text);
    }
}

static void warn_of_partial_changes(struct journal *journal, const struct cluster_states *states,
                                    const struct difference *difference)
{
    const struct state_change *end = difference->changes.items + difference->changes.count;
    ARRAY(struct partial_change) partials = {0};
    for (const struct state_change *first = difference->changes.items, *next; first < end;
         first = next) {
        uint64_t changed = 0;
        uint64_t behind = 0;
        for (next = first;
             next < end && next->topic == first->topic && strcmp(next->name, first->name) == 0;
             next++) {
            changed |= is_spread_fact(next) ? next->members : 0;
        }
        for (const struct state_change *change = first; change < next; change++) {
            behind |= is_spread_fact(change) ? left_behind(states, change, changed) : 0;
        }
        if (behind == 0) {
            continue;
        }
        size_t i = 0;
        while (i < partials.count &&
               (partials.items[i].changed != changed || partials.items[i].behind != behind)) {
            i++;
        }
        if (i == partials.count) {
            *PUSH(journal, partials) =
                (struct partial_change){changed, behind, .facts.mem = journal->mem};
        }
        struct partial_change *partial = &partials.items[i];
        buf_printf(&partial->facts, "%s%s", text_comma(partial->count++),
                   fact_words(journal, first));
    }
    for (size_t i = 0; i < partials.count; i++) {
        struct partial_change *partial = &partials.items[i];
        report_uneven(journal,
                      text_printf(journal->mem, "a change has reached %s, but not %s: %s",
                                  names_of(journal, partial->changed),
                                  names_of(journal, partial->behind), buf_cstr(&partial->facts)));
    }
}

/* Unknown variables, and settings that only a reboot loads, have warnings of their own. */
static bool is_in_vain(struct journal *journal, const struct cluster_states *states,
                       const struct ignored_setting *setting)
{
    ARRAY_EACH (old, states->before.ignored) {
        if (old->member == setting->member && strcmp(old->given, setting->given) == 0 &&
            strcmp(old->value, setting->value) == 0) {
            return false;
        }
    }
    if (setting->reason != IGNORED_FOR_CONFIG_FILE || setting->name == NULL) {
        return setting->reason == IGNORED_UNKNOWN_KEY;
    }
    const struct state_fact *fact =
        state_find(&states->after, TOPIC_SETTINGS, setting->name, setting->member);
    return fact != NULL &&
           strcmp(fact->value, state_normal_setting(journal->mem, &states->after, setting->member,
                                                    setting->name, setting->value)) != 0;
}

static void warn_of_ignored_settings(struct journal *journal, const struct cluster_states *states)
{
    ARRAY_EACH (setting, states->after.ignored) {
        uint64_t members = 0;
        ARRAY_EACH (other, states->after.ignored) {
            if (strcmp(other->why, setting->why) == 0 && is_in_vain(journal, states, other)) {
                members |= bit(other->member);
            }
        }
        if (members != 0 && setting->member == (size_t)__builtin_ctzll(members)) {
            report_flaw(
                journal, CAVEAT_IGNORED_SETTING,
                text_printf(journal->mem, "on %s, %s", names_of(journal, members), setting->why));
        }
    }
}

static void warn_of_unlike_members(struct journal *journal, const struct cluster_states *states)
{
    const struct unlike_facts unlike = unlike_facts_of(journal, &states->before, &states->after);
    ARRAY_EACH (fact, unlike.facts) {
        if (fact->is_path) {
            continue;
        }
        const char *text =
            text_printf(journal->mem, "a new member differs from the others: %s is %s", fact->name,
                        fact->values);
        /* Where the older members have only a default, the real ones may have the new value. */
        if (fact->is_chosen) {
            report_flaw(journal, CAVEAT_UNEVEN_MEMBERS, text);
        } else {
            warn_of(journal, text);
        }
    }
}

static bool is_url_of(struct mem *mem, const char *url, const struct member_spec *machine)
{
    const char *const hosts[] = {machine->host, machine->dns_name, machine->name};
    bool is_found = false;
    for (size_t i = 0; i < COUNT(hosts); i++) {
        is_found |= hosts[i] != NULL && strstr(url, text_printf(mem, "//%s:", hosts[i])) != NULL;
    }
    return is_found;
}

static void warn_of_foreign_urls(struct journal *journal, const struct state_change *change)
{
    for (struct slice rest = slice_str(change->after); rest.len > 0;) {
        const char *url = text_copy_slice(journal->mem, slice_cut(&rest, ','));
        uint64_t owners = 0;
        for (size_t i = 0; i < journal->member_count; i++) {
            owners |= is_url_of(journal->mem, url, journal->members[i].spec) ? bit(i) : 0;
        }
        if (owners != 0 && (change->members & ~owners) != 0) {
            report_flaw(journal, CAVEAT_WRONG_URL,
                        text_printf(journal->mem, "%s of %s has %s, which is a URL of %s",
                                    change->name, names_of(journal, change->members & ~owners), url,
                                    names_of(journal, owners)));
        }
    }
}

static void warn_of_addresses(struct journal *journal, const struct difference *difference)
{
    ARRAY_EACH (change, difference->changes) {
        if (change->topic == TOPIC_SETTINGS && change->after != NULL &&
            (strcmp(change->name, "advertise-client-urls") == 0 ||
             strcmp(change->name, "initial-advertise-peer-urls") == 0)) {
            warn_of_foreign_urls(journal, change);
        }
        /* The old names are those that the run has chosen. */
        if (change->lost_hosts != NULL) {
            warn_of(journal, text_printf(journal->mem,
                                         "a new certificate of %s lacks names of the old one: %s",
                                         names_of(journal, change->members), change->lost_hosts));
        }
    }
}

static void report_unused_binaries(struct journal *journal)
{
    for (size_t i = 0; i < journal->member_count; i++) {
        if (journal->runbook->unused_binaries[i] != NULL) {
            report_flaw(journal, CAVEAT_IGNORED_SETTING, journal->runbook->unused_binaries[i]);
        }
    }
}

void check_partial_changes(struct journal *journal)
{
    report_unused_binaries(journal);
    const struct cluster_states *states = journal->runbook->states;
    if (states != NULL && states->before.is_taken && states->after.is_taken) {
        const struct difference difference =
            difference_of(journal, &states->before, &states->after);
        warn_of_partial_changes(journal, states, &difference);
        warn_of_ignored_settings(journal, states);
        warn_of_unlike_members(journal, states);
        warn_of_addresses(journal, &difference);
    }
}
