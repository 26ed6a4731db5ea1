/* Counts the acknowledged writes that the cluster lacks at the end of a run. A write is lost if the
 * current cluster epoch does not descend from it, or if its own epoch has gone back behind it. */
#include "impl.h"
#include "journal/client_damage.h"
#include "rules/table.h"

#include "journal/backups.h"
#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"

struct write {
    struct part_visitor visitor; /* must be the first field */
    const struct call *call;
    size_t member;
    size_t epoch;
    revision_t revision;
    bool puts;
    bool deletes;
    bool undone; /* its epoch has given out its revision again */
};

struct writes {
    struct write *items;
    size_t count;
    size_t cap;
};

static void read_part(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    struct write *w = (struct write *)visitor;
    if (part->descriptor == &etcdserverpb__response_header__descriptor) {
        revision_t revision = ((const Etcdserverpb__ResponseHeader *)part)->revision;
        w->revision = revision > w->revision ? revision : w->revision;
    } else if (part->descriptor == &etcdserverpb__delete_range_response__descriptor) {
        w->deletes |= ((const Etcdserverpb__DeleteRangeResponse *)part)->deleted > 0;
    }
    w->puts |= part->descriptor == &etcdserverpb__put_response__descriptor;
}

static struct writes acknowledged_writes(const struct journal *journal)
{
    struct writes writes = {0};
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        bool of_keys = call->method == METHOD_PUT || call->method == METHOD_DELETE_RANGE ||
                       call->method == METHOD_TXN;
        ProtobufCMessage *response =
            of_keys && call_is_checked(call) ? call_response(call, journal->mem) : NULL;
        if (response == NULL) {
            continue;
        }
        struct write w = {.visitor = {read_part}, .call = call};
        w.member = journal_find_endpoint(journal, call->route->endpoint);
        w.epoch = epoch_of_machine(journal, w.member, call->sent_ns);
        message_visit(response, &w.visitor);
        pb_free(journal->mem, response);
        if ((w.puts || w.deletes) && w.member != SIZE_MAX && !epoch_is_trial(journal, w.epoch)) {
            *ARRAY_PUSH(journal->mem, writes) = w;
        }
    }
    return writes;
}

/* Only puts count: a member that has compacted its last deletion may use that revision again, and
 * has lost nothing. */
static bool undoes(const struct write *later, const struct write *earlier)
{
    return earlier->puts && earlier->epoch == later->epoch &&
           earlier->revision >= later->revision &&
           earlier->call->end_order < later->call->sent_order;
}

/* A member has to go back behind its own answer. Different revisions of different members may be
 * a divergence without a loss. */
static void mark_undone(struct writes *writes)
{
    const struct write *last[SCENARIO_MEMBERS_MAX] = {NULL};
    for (size_t i = 0; i < writes->count; i++) {
        const struct write *w = &writes->items[i];
        bool went_back = last[w->member] != NULL && undoes(w, last[w->member]);
        for (size_t k = 0; k < i && went_back; k++) {
            writes->items[k].undone |= undoes(w, &writes->items[k]);
        }
        last[w->member] = w;
    }
}

/* Returns the last revision of an epoch that the current one has, or NOT_MEASURED. */
static revision_t inherited(const struct journal *journal, size_t epoch)
{
    revision_t last = INT64_MAX;
    for (size_t i = journal->epoch; i != epoch; i = journal->epochs.items[i].parent) {
        const struct epoch *e = &journal->epochs.items[i];
        if (i == 0 || e->origin == EPOCH_FOUNDED) {
            return 0;
        }
        if (e->polled && e->first == 0) {
            return NOT_MEASURED;
        }
        revision_t shared = epoch_shared(journal, i);
        last = shared < last ? shared : last;
    }
    return last;
}

/* True if an epoch may lack further acknowledged writes. */
static bool epochs_may_lack_more(const struct journal *journal)
{
    bool may = false;
    for (size_t i = 1; i < journal->epochs.count; i++) {
        may = may || journal->epochs.items[i].first_in_doubt ||
              (journal_has_applications(journal) && history_lacks_calls(journal) &&
               epoch_lost(journal, i) > 0);
    }
    return may;
}

void count_lost_writes(const struct journal *journal, struct run_outcome *o)
{
    bool unsafe = o->harms[HARM_UNSAFE] > 0 && client_damage_of(journal).kind != DAMAGE_NONE;
    /* Only the read of all keys in the settle phase shows that nothing else is missing. */
    bool exact = journal->settle.done && journal->settle.healed != 0 && !unsafe &&
                 journal->undecided == NULL && !epochs_may_lack_more(journal);
    struct writes writes = {0};
    int64_t lost = 0;
    if (!journal->system->has_revisions) {
        exact = exact && journal->tally.rules[RULE_STORE_RECOVERS].broken == 0;
        lost = journal->tally.rules[RULE_STORE_DURABLE].broken;
    } else if (unsafe || journal->epochs.count > 1) {
        writes = acknowledged_writes(journal);
        mark_undone(&writes);
    }
    for (size_t i = 0; i < writes.count; i++) {
        const struct write *w = &writes.items[i];
        revision_t kept = inherited(journal, w->epoch);
        exact = exact && kept != NOT_MEASURED;
        const enum call_source source = w->call->route->client->source;
        const bool is_lost = w->undone || (kept != NOT_MEASURED && w->revision > kept);
        lost += is_lost && source != SOURCE_SETTLE && source != SOURCE_AUDIT;
        o->lost_app_writes += is_lost && source == SOURCE_APPLICATION;
    }
    mem_free(journal->mem, writes.items);
    if (exact || lost > 0) {
        o->lost_writes = lost;
        o->losses_are_least |= !exact;
    }
}
