/* The known bugs of etcd by which a member that starts has other data than it had shown, or than
 * the other members have. */
#include "etcd.h"
#include "pb/rpc.pb-c.h"

/* Returns the first poll of the member's process that shows a revision; NULL: there is none. */
static const struct applied_poll *first_poll(const struct journal *journal, size_t member,
                                             int64_t after_ns)
{
    ARRAY_EACH (poll, journal->polls) {
        if (poll->member == member && poll->time_ns > after_ns && poll->revision > 0) {
            return poll;
        }
    }
    return NULL;
}

/* True if a poll of the other member shows a higher revision after no more entries. */
static bool is_behind(const struct journal *journal, const struct applied_poll *poll, size_t other)
{
    ARRAY_EACH (ahead, journal->polls) {
        if (ahead->member == other && ahead->epoch == poll->epoch && ahead->index <= poll->index &&
            ahead->revision > poll->revision) {
            return true;
        }
    }
    return false;
}

/* The forced member has an entry in its database that its log, and so a new member, lacks. */
static struct responses_split *
dropped_entry(struct journal *journal, const struct incident *process, const struct divergence *d)
{
    const struct incidents *all = journal->incidents;
    const struct incident *forced =
        incident_during(all, INCIDENT_DISCARDS, SIZE_MAX, INT64_MIN, process->from_ns);
    const struct applied_poll *poll = first_poll(journal, process->member, process->from_ns);
    if (forced == NULL || poll == NULL || forced->member == process->member ||
        poll->time_ns > process->to_ns ||
        journal->epochs.items[poll->epoch].member != forced->member) {
        return NULL;
    }
    /* Two writes with one revision do not show which of the members is behind. */
    bool differ = d->found && d->seen[0].epoch == poll->epoch;
    bool never_agreed =
        (bit(d->applied_by) | bit(d->skipped_by)) == (bit(forced->member) | bit(process->member)) &&
        d->agreed <= journal->epochs.items[poll->epoch].first;
    if (differ ? !never_agreed : !is_behind(journal, poll, forced->member)) {
        return NULL;
    }
    const char *evidence =
        journal_text(journal,
                     "%s was forced and discarded entries at %s; %s, which joined later, has "
                     "differed from it since its start",
                     forced->name, etcd_seconds(journal, forced->from_ns), process->name);
    return etcd_split_of(journal, BUG_FORCED_DROPS_ENTRY, forced->member, process->from_ns,
                         evidence);
}

/* What clients were told up to the end of a process. */
struct told {
    revision_t revision;    /* the highest from this process */
    const struct call *put; /* the newest successful Put */
    revision_t put_revision;
};

static struct told told_until(struct journal *journal, const struct incident *process)
{
    struct told told = {0};
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->method > METHOD_COMPACT || call->end != CALL_END_OK ||
            call->end_ns > process->to_ns) {
            continue;
        }
        /* Every response begins with its header. */
        Etcdserverpb__CompactionResponse *response = call_response(call, journal->mem);
        revision_t revision =
            response != NULL && response->header != NULL ? response->header->revision : 0;
        if (call->method == METHOD_PUT && revision > told.put_revision) {
            told.put = call;
            told.put_revision = revision;
        }
        if (call_responder(journal, call) == process->member && call->sent_ns > process->from_ns &&
            revision > told.revision) {
            told.revision = revision;
        }
        pb_free(journal->mem, (ProtobufCMessage *)response);
    }
    return told;
}

/* Returns the revision of the member after the end of this process; 0: it is not known, or its disk
 * may have lost durable data. */
static revision_t revision_after(const struct facts *facts, const struct incident *process)
{
    const struct applied_poll *poll = first_poll(facts->journal, process->member, process->to_ns);
    bool same =
        poll != NULL &&
        poll->epoch == epoch_of_machine(facts->journal, process->member, process->to_ns - 1) &&
        !facts_hit(facts, process->member, DAMAGES_DATA, 0, poll->time_ns);
    return same ? poll->revision : 0;
}

static struct responses_split *revision_used_twice(const struct facts *facts,
                                                   const struct incident *process,
                                                   const struct divergence *d)
{
    struct journal *journal = facts->journal;
    const struct incident *compaction =
        incident_during(journal->incidents, INCIDENT_COMPACTION, process->member,
                        process->to_ns - UNSYNCED_NS, process->to_ns);
    revision_t after = compaction != NULL ? revision_after(facts, process) : 0;
    if (after == 0) {
        return NULL;
    }
    revision_t compacted = (revision_t)compaction->number;
    const struct told told = told_until(journal, process);
    bool lags = d->found && d->skipped_by == process->member && proven_ns(d) > process->to_ns &&
                d->agreed <= compacted;
    if (compacted < told.revision || compacted == told.put_revision ||
        (after >= compacted && !lags)) {
        return NULL;
    }
    const char *evidence = journal_text(
        journal,
        "%s ended at %s in a compaction at its newest revision %lld, which was no put; after its "
        "restart it had a lower one",
        process->name, etcd_seconds(journal, process->to_ns), (long long)compacted);
    return etcd_split_of(journal, BUG_REVISION_USED_TWICE, process->member, process->to_ns,
                         evidence);
}

static struct responses_split *unsynced_write(const struct facts *facts,
                                              const struct incident *process)
{
    struct journal *journal = facts->journal;
    if (journal->member_count > 1 ||
        incident_during(journal->incidents, INCIDENT_POWER_OFF, process->member, process->to_ns,
                        process->to_ns) == NULL) {
        return NULL;
    }
    revision_t after = revision_after(facts, process);
    const struct told told = told_until(journal, process);
    if (after == 0 || told.put == NULL || after >= told.put_revision ||
        told.put->end_ns < process->to_ns - UNSYNCED_NS) {
        return NULL;
    }
    const char *evidence = journal_text(
        journal, "the only member lost its power %lld ms after it had answered revision %lld",
        (long long)((process->to_ns - told.put->end_ns) / MS_NS), (long long)told.put_revision);
    return etcd_split_of(journal, BUG_SINGLE_MEMBER, process->member, process->to_ns, evidence);
}

/* A member that restarts applies the entries again that its database lacks, and then has no client
 * to answer either. The database lacks a refused transaction until a later write is committed. */
static struct responses_split *replayed_transaction(const struct facts *facts,
                                                    const struct incident *process)
{
    struct journal *journal = facts->journal;
    for (size_t i = 0; i < journal->calls.calls.count; i++) {
        const struct call *call = call_at(journal, i);
        if (call->method != METHOD_TXN || call->status != GRPC_OUT_OF_RANGE ||
            call->sent_ns < process->from_ns || call->sent_ns > process->to_ns ||
            !may_have_served(journal, call, process->member) ||
            etcd_read_of_transaction(journal, call) == 0) {
            continue;
        }
        const struct told told = told_until(journal, process);
        bool is_last = told.put == NULL || told.put->end_ns < call->end_ns ||
                       process->to_ns - UNSYNCED_NS < call->end_ns;
        if (is_last && revision_after(facts, process) > told.revision) {
            const char *evidence = journal_text(journal,
                                                "%s refused the writing transaction of %s at %s "
                                                "for the revision that it reads, and "
                                                "applied that entry again after its end at %s",
                                                process->name, call->route->client->name,
                                                etcd_seconds(journal, call->sent_ns),
                                                etcd_seconds(journal, process->to_ns));
            struct responses_split *split = etcd_split_of(journal, BUG_REFUSED_TRANSACTION,
                                                          process->member, call->sent_ns, evidence);
            split->call = (uint32_t)i;
            return split;
        }
    }
    return NULL;
}

static struct responses_split *earlier(struct responses_split *one, struct responses_split *other)
{
    return other == NULL || (one != NULL && one->from_ns <= other->from_ns) ? one : other;
}

struct responses_split *etcd_split_by_restart(const struct facts *facts, const struct divergence *d,
                                              struct responses_split *split)
{
    struct journal *journal = facts->journal;
    const struct incidents *all = journal->incidents;
    ARRAY_EACH (it, *all) {
        if (it->kind == INCIDENT_PROCESS) {
            split = earlier(split, dropped_entry(journal, it, d));
        }
        if (it->kind == INCIDENT_PROCESS && it->to_ns != INT64_MAX) {
            split = earlier(split, revision_used_twice(facts, it, d));
            split = earlier(split, unsynced_write(facts, it));
            split = earlier(split, replayed_transaction(facts, it));
        }
    }
    return split;
}
