#include "journal/endpoints.h"

#include "base/bisect.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "ctl/line.h"
#include "journal/stalls.h"
#include "scenario/effect.h"

static void add_addresses(const struct journal *journal, struct slice list, struct endpoints *e)
{
    while (list.len > 0) {
        const struct slice part = slice_cut(&list, ',');
        const char *address = text_copy_slice(journal->mem, part);
        size_t member = journal_find_endpoint(journal, address);
        if (member != SIZE_MAX) {
            e->members |= bit(member);
        } else if (e->foreign == NULL) {
            e->foreign = address;
        }
    }
}

/* Adds the values of the command's flag --endpoints. */
static void add_flag(const struct journal *journal, const struct ctl_action *ctl,
                     struct endpoints *e)
{
    struct buf text = {.mem = journal->mem};
    for (size_t i = 0; ctl->line != NULL && i < ctl->line->flag_count; i++) {
        const struct ctl_flag *flag = &ctl->line->flags[i];
        const struct word *word = &ctl->words[flag->value_word];
        if (!slice_eq_str(flag->name, "endpoints")) {
            continue;
        }
        buf_clear(&text);
        for (const struct word_part *p = word->parts; p < word->parts + word->count; p++) {
            if (p->kind == PART_TEXT) {
                buf_add_str(&text, p->text);
            } else if (p->kind == PART_CLIENT || p->kind == PART_PEER) {
                const struct member_spec *spec = journal->members[p->member].spec;
                buf_add_str(&text, p->kind == PART_CLIENT ? spec->client_url : spec->peer_url);
            }
        }
        struct slice list = buf_slice(&text);
        if (flag->value_word == flag->word) {
            (void)slice_cut(&list, '=');
        }
        add_addresses(journal, list, e);
    }
    buf_fini(&text);
}

static uint64_t voters_at(const struct journal *journal, int64_t time_ns)
{
    const struct oracle_sample *sample = journal_sample_at(journal, time_ns);
    uint64_t set = 0;
    for (size_t i = 0; i < journal->member_count && sample != NULL; i++) {
        set |= config_votes(&sample->newest, sample->ids[i]) ? bit(i) : 0;
    }
    return set;
}

/* Only the last command of a step that recurs is known. */
static struct endpoints of_command(const struct journal *journal, const struct call *call)
{
    struct endpoints e = {.has_own_host = true};
    for (size_t i = 0; i < journal->s->step_count; i++) {
        const struct ctl_action *ctl = &journal->s->steps[i].action.ctl;
        if (journal->steps[i].client != call->route->client) {
            continue;
        }
        add_flag(journal, ctl, &e);
        for (size_t k = journal->rows.count; k-- > 0 && e.members == 0 && e.foreign == NULL;) {
            if (journal->rows.items[k].op == journal->steps[i].op) {
                e.members = journal->rows.items[k].via;
            }
        }
        e.are_chosen = e.members != 0 || e.foreign != NULL;
        e.members = e.are_chosen ? e.members : voters_at(journal, call->queued_ns);
        e.has_own_host = ctl->host != NULL;
    }
    return e;
}

static struct endpoints of_load(const struct journal *journal, const struct load_spec *load,
                                int64_t time_ns)
{
    const struct who_list *list = &load->endpoints;
    struct endpoints e = {.members = list->count == 0 ? voters_at(journal, time_ns) : 0,
                          .are_chosen = list->count > 0,
                          .has_own_host = load->site_given};
    for (const struct who *who = list->items; who < list->items + list->count; who++) {
        if (who->kind != WHO_MEMBER && who->kind != WHO_SITE) {
            return (struct endpoints){.has_own_host = load->site_given};
        }
        for (size_t i = 0; i < journal->member_count; i++) {
            size_t place = who->kind == WHO_SITE ? journal->members[i].spec->site : i;
            e.members |= place == who->member ? bit(i) : 0;
        }
    }
    return e;
}

struct endpoints endpoints_of_call(const struct journal *journal, const struct call *call)
{
    const struct call_client *client = call->route->client;
    switch (client->source) {
    case SOURCE_COMMAND: return of_command(journal, call);
    case SOURCE_LOAD: return of_load(journal, &journal->s->loads[client->group], call->queued_ns);
    case SOURCE_TOOL:
    case SOURCE_APPLICATION:
    case SOURCE_UNCHECKED: return (struct endpoints){.has_own_host = true};
    default: return (struct endpoints){.members = voters_at(journal, call->queued_ns)};
    }
}

static bool is_in_force(const struct fault *fault, int64_t time_ns)
{
    return fault->from_ns <= time_ns && (fault->to_ns == NEVER_NS || fault->to_ns > time_ns);
}

/* Returns the members whose links to the client a fault may affect. */
static uint64_t hindered_at(const struct journal *journal, const struct endpoints *e,
                            int64_t time_ns, int64_t *until_ns)
{
    uint64_t set = 0;
    ARRAY_EACH (fault, journal->faults) {
        bool is_of_links = (fault->effects & (CUTS_LINKS | DELAYS_MESSAGES)) != 0;
        uint64_t members = e->has_own_host && is_of_links ? UINT64_MAX : fault->client_links;
        if (members == 0 || fault->once) {
            continue;
        }
        set |= is_in_force(fault, time_ns) ? members : 0;
        int64_t next_ns = fault->from_ns > time_ns ? fault->from_ns : fault->to_ns;
        *until_ns = next_ns > time_ns ? MIN(*until_ns, next_ns) : *until_ns;
    }
    return set;
}

bool endpoints_link_has_fault(const struct journal *journal, size_t member, int64_t time_ns,
                              int64_t *until_ns)
{
    /* With sites, a fault does not tell which links of clients it has hit. */
    const struct endpoints own = {.members = bit(member)};
    const uint64_t hindered = hindered_at(journal, &own, time_ns, until_ns);
    return hindered != UINT64_MAX && (hindered & own.members) != 0;
}

enum obstacle endpoints_obstacle(const struct journal *journal, const struct endpoints *endpoints,
                                 int64_t time_ns, int64_t *until_ns)
{
    const struct oracle_sample *sample = journal_sample_at(journal, time_ns);
    if (endpoints->members == 0 && endpoints->foreign != NULL &&
        scenario_tool_count(journal->s) == 0) {
        return OBSTACLE_ADDRESS;
    }
    if (endpoints->members == 0 || sample == NULL) {
        return OBSTACLE_UNCERTAIN;
    }
    uint64_t serving = endpoints->members & sample->running & sample->published;
    if (serving == 0) {
        return OBSTACLE_DOWN;
    }
    uint64_t reached = endpoints->has_own_host ? serving : serving & sample->reached;
    if (reached == 0) {
        return OBSTACLE_CUT;
    }
    return (reached & ~hindered_at(journal, endpoints, time_ns, until_ns)) == 0 ? OBSTACLE_UNCERTAIN
                                                                                : OBSTACLE_NONE;
}

void endpoints_explain_partition(const struct journal *journal, uint64_t members, int64_t time_ns,
                                 struct buf *out)
{
    const struct oracle_sample *sample = journal_sample_at(journal, time_ns);
    uint64_t cut_off = sample != NULL ? members & ~sample->reached : 0;
    ARRAY_EACH (fault, journal->faults) {
        if (is_in_force(fault, time_ns) && (fault->client_links & cut_off) != 0 &&
            fault->title != NULL && strcmp(fault->kind, "partition") == 0) {
            buf_printf(out, ": \"%s\" cuts clients off too, unless that step has `keep: clients`",
                       fault->title);
            return;
        }
    }
}

static const char *explain_down(const struct journal *journal, const struct endpoints *e,
                                bool is_command, int64_t time_ns, struct buf *out)
{
    const struct oracle_sample *sample = journal_sample_at(journal, time_ns);
    bool are_several = __builtin_popcountll(e->members) > 1;
    const char *state = "not serving clients";
    if ((e->members & (sample->running | sample->paused)) == 0) {
        state = "down";
    } else if ((e->members & ~sample->paused) == 0) {
        state = "paused";
    }
    buf_printf(out, ", which %s %s.", are_several ? "are" : "is", state);
    if (!e->are_chosen || (sample->running & sample->published) == 0) {
        return NULL;
    }
    return is_command ? "Name a running member in `via`, or leave it out."
                      : "Name a running member in `endpoints`, or leave it out.";
}

const struct call *endpoints_unsent_call(const struct journal *journal, const char *client,
                                         int64_t from_ns, int64_t to_ns)
{
    const struct call *calls = journal->calls.calls.items;
    const struct call *first = NULL;
    size_t at;
    BISECT(at, journal->calls.calls.count, calls[at].queued_ns < from_ns);
    for (; at < journal->calls.calls.count && calls[at].queued_ns <= to_ns; at++) {
        if (strcmp(calls[at].route->client->name, client) != 0) {
            continue;
        }
        if (calls[at].sent_order != CALL_NONE) {
            return NULL;
        }
        first = first != NULL ? first : &calls[at];
    }
    return first;
}

bool endpoints_have_responded(const struct journal *journal, const struct call *call)
{
    const bool is_outage =
        call->status == GRPC_UNAVAILABLE || call->status == GRPC_DEADLINE_EXCEEDED;
    return call->sent_order != CALL_NONE && call_member_set(journal, call) != 0 &&
           (call->end == CALL_END_OK || call->first_message != CALL_NONE ||
            (call->end == CALL_END_ERROR && !is_outage));
}

const char *endpoints_explain(const struct journal *journal, const struct call *call,
                              struct buf *out)
{
    const struct endpoints e = endpoints_of_call(journal, call);
    bool is_command = call->route->client->source == SOURCE_COMMAND;
    int64_t until_ns = INT64_MAX;
    enum obstacle obstacle = endpoints_obstacle(journal, &e, call->queued_ns, &until_ns);
    buf_add_str(out, "The client cannot reach its endpoint");
    if (obstacle == OBSTACLE_ADDRESS) {
        const char *name = journal->members[0].spec->name;
        buf_printf(out, " %s: no member serves clients there.", e.foreign);
        return text_printf(journal->mem, "Name a member, as in --endpoints=%s.", name);
    }
    if (e.members != 0) {
        buf_add_str(out, __builtin_popcountll(e.members) > 1 ? "s " : " ");
        format_members(journal, e.members, out);
    }
    switch (obstacle) {
    case OBSTACLE_CUT:
        endpoints_explain_partition(journal, e.members, call->queued_ns, out);
        buf_add_str(out, ".");
        break;
    case OBSTACLE_DOWN: return explain_down(journal, &e, is_command, call->queued_ns, out);
    default: buf_add_str(out, ": no connection was ready before it gave up."); break;
    }
    return NULL;
}
