/* The known bugs of etcd by which one member applies a call and another does not.
 * journal/divergence.h finds where they differ; this file looks for the cause there. */
#include "base/duration.h"
#include "base/fmt.h"
#include "etcd.h"
#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"

#define POLLS_EARLY_NS (250 * MS_NS)
#define BATCH_NS       (200 * MS_NS) /* until etcd has written an applied entry to its database */

static const char *name_of(const struct journal *journal, size_t member)
{
    return journal->members[member].spec->name;
}

struct responses_split *etcd_split_of(struct journal *journal, enum bug_name bug, size_t member,
                                      int64_t from_ns, const char *evidence)
{
    struct responses_split *split = mem_alloc(journal->mem, sizeof(*split));
    *split = (struct responses_split){etcd_match(journal, bug, member, from_ns, evidence), from_ns,
                                      CALL_NONE};
    fmt(split->match.undecided, sizeof(split->match.undecided),
        "after %s no answer is judged, nor whether the members agree",
        etcd_seconds(journal, from_ns));
    return split;
}

/* If the branch has a write, returns the revision at which a range at its top level reads; else 0.
 * Members that do not answer the transaction leave out such ranges. */
static int64_t read_beside_write(Etcdserverpb__RequestOp *const *ops, size_t count)
{
    bool writes = false;
    int64_t read = 0;
    for (size_t i = 0; i < count; i++) {
        bool is_range = ops[i]->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_RANGE;
        read = is_range && ops[i]->request_range->revision != 0 ? ops[i]->request_range->revision
                                                                : read;
        writes = writes || !is_range;
    }
    return writes ? read : 0;
}

int64_t etcd_read_of_transaction(struct journal *journal, const struct call *call)
{
    Etcdserverpb__TxnRequest *txn = call_request(call, journal->mem);
    int64_t read = read_beside_write(txn->success, txn->n_success);
    read = read != 0 ? read : read_beside_write(txn->failure, txn->n_failure);
    pb_free(journal->mem, &txn->base);
    return read;
}

/* A poll reads the index and the revision at different moments, so busy members can seem to differ
 * a little before they do. Returns a refused transaction of that time, or NULL. */
static const struct call *refused_after_polls(struct journal *journal, const struct divergence *d)
{
    for (size_t i = 0; i < journal->calls.calls.count && d->proof == PROOF_POLLS; i++) {
        const struct call *call = call_at(journal, i);
        if (call->method == METHOD_TXN && call->status == GRPC_OUT_OF_RANGE &&
            call->sent_ns >= proven_ns(d) && call->sent_ns <= proven_ns(d) + POLLS_EARLY_NS &&
            may_have_served(journal, call, d->skipped_by) &&
            etcd_read_of_transaction(journal, call) != 0) {
            return call;
        }
    }
    return NULL;
}

static struct responses_split *refused_transaction(struct journal *journal,
                                                   const struct divergence *d)
{
    const struct call *call = d->kind == DIVERGED_BY_REFUSED_READ ? call_at(journal, d->call)
                                                                  : refused_after_polls(journal, d);
    int64_t revision = call != NULL ? etcd_read_of_transaction(journal, call) : 0;
    if (revision == 0) {
        return NULL;
    }
    const char *evidence = journal_text(
        journal,
        "the transaction of %s at %s writes, and reads at revision %lld; %s %s, and %s applied it",
        call->route->client->name, etcd_seconds(journal, call->sent_ns), (long long)revision,
        name_of(journal, d->skipped_by),
        call->status == GRPC_OUT_OF_RANGE ? "refused it for that" : "got it and lacks its revision",
        name_of(journal, d->applied_by));
    struct responses_split *split =
        etcd_split_of(journal, BUG_REFUSED_TRANSACTION, d->applied_by, call->sent_ns, evidence);
    split->call = (uint32_t)(call - journal->calls.calls.items);
    return split;
}

/* The other members do not check the permission for the ranges that they leave out. */
static struct responses_split *denied_transaction(struct journal *journal,
                                                  const struct divergence *d)
{
    if (d->kind != DIVERGED_BY_DENIED_READ) {
        return NULL;
    }
    const struct call *call = call_at(journal, d->call);
    const Etcdserverpb__TxnRequest *txn = call_request(call, journal->mem);
    bool reads = false;
    for (size_t i = 0; i < txn->n_success + txn->n_failure; i++) {
        const Etcdserverpb__RequestOp *op =
            i < txn->n_success ? txn->success[i] : txn->failure[i - txn->n_success];
        reads = reads || op->request_case == ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_RANGE;
    }
    const char *evidence =
        journal_text(journal,
                     "the transaction of %s at %s writes, and has a range; %s denied it to its "
                     "user, and %s applied it",
                     call->route->client->name, etcd_seconds(journal, call->sent_ns),
                     name_of(journal, d->skipped_by), name_of(journal, d->applied_by));
    return reads ? etcd_split_of(journal, BUG_REFUSED_TRANSACTION, d->applied_by, call->sent_ns,
                                 evidence)
                 : NULL;
}

static bool may_have_enabled_auth(const struct journal *journal, int64_t time_ns)
{
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->method == METHOD_AUTH_ENABLE && call->sent_ns < time_ns) {
            return true;
        }
    }
    return false;
}

/* Returns the first change of users, roles or the auth switch before a write, which only the member
 * that has applied the write can have applied without a check; NULL: there is none. Such a change
 * takes no revision, so the members differ only by a later write. */
static const struct call *unchecked_change(const struct journal *journal,
                                           const struct divergence *d, const struct call *write)
{
    const struct incidents *all = journal->incidents;
    for (const struct call *call = call_at(journal, 0); call < write; call++) {
        const char *user = call->route->user;
        if (call->method <= METHOD_AUTH_ENABLE || call->sent_ns >= write->sent_ns ||
            !call_may_change(call) || call_is_refused(call) ||
            (user != NULL && strcmp(user, "root") == 0) ||
            incident_during(all, INCIDENT_ALARM, d->applied_by, call->sent_ns, call->end_ns) ==
                NULL) {
            continue;
        }
        const struct incident *both =
            incident_during(all, INCIDENT_ALARM, d->skipped_by, call->sent_ns, call->sent_ns);
        if ((both == NULL || call->end != CALL_END_OK || both->to_ns - BATCH_NS < call->end_ns) &&
            may_have_enabled_auth(journal, call->sent_ns) &&
            incident_checks_again(all, d->skipped_by, call->sent_ns, proven_ns(d)) != NULL) {
            return call;
        }
    }
    return NULL;
}

static struct responses_split *unchecked_write(struct journal *journal, const struct incidents *all,
                                               const struct divergence *d)
{
    if (d->call == CALL_NONE) {
        return NULL;
    }
    const struct call *call = call_at(journal, d->call);
    const char *user = call->route->user;
    const struct incident *alarm =
        incident_during(all, INCIDENT_ALARM, d->applied_by, call->sent_ns, call->end_ns);
    const struct incident *checks =
        incident_checks_again(all, d->skipped_by, call->sent_ns, proven_ns(d));
    if (alarm == NULL || checks == NULL || (user != NULL && strcmp(user, "root") == 0) ||
        !may_have_enabled_auth(journal, call->end_ns)) {
        return NULL;
    }
    const struct call *change = unchecked_change(journal, d, call);
    call = change != NULL ? change : call;
    user = call->route->user;
    const char *evidence = journal_text(
        journal,
        "%s applied the %s of %s during an alarm without a check; %s did not, and has loaded that "
        "alarm from its database at %s",
        alarm->name, call_method_name(call->method),
        user != NULL ? user : "a client without a user", checks->name,
        etcd_seconds(journal, checks->from_ns));
    struct responses_split *split =
        etcd_split_of(journal, BUG_ALARM_SKIPS_PERMISSIONS, d->applied_by, call->sent_ns, evidence);
    split->call = (uint32_t)(call - journal->calls.calls.items);
    return split;
}

/* Returns a start or snapshot of the member that lacks the write, after this time; or NULL. */
static const struct incident *reloaded(const struct incidents *all, const struct divergence *d,
                                       int64_t time_ns)
{
    const struct incident *start =
        incident_during(all, INCIDENT_PROCESS, d->skipped_by, time_ns, proven_ns(d));
    return start != NULL && start->from_ns > time_ns
               ? start
               : incident_during(all, INCIDENT_SNAPSHOT, d->skipped_by, time_ns, proven_ns(d));
}

static const struct {
    const char *name;
    enum incident_kind raised;
    enum incident_kind ends;
} alarms[] = {{"CORRUPT", INCIDENT_CORRUPT, INCIDENT_CORRUPT_ENDS},
              {"NOSPACE", INCIDENT_NOSPACE, INCIDENT_NOSPACE_ENDS}};

/* Returns when the member last logged the beginning of this kind up to a time; NEVER_NS: never. */
static int64_t last_ns(const struct incidents *all, enum incident_kind kind, size_t member,
                       int64_t until_ns)
{
    const struct incident *it = incident_during(all, kind, member, INT64_MIN, until_ns);
    return it != NULL ? it->from_ns : NEVER_NS;
}

/* True if the member that lacks the write had this alarm from its database during the call, and
 * the alarm forbids the call. */
static bool was_forbidden(const struct incidents *all, const struct divergence *d, size_t alarm,
                          const struct incident *loads, const struct call *call)
{
    int64_t raised_ns = last_ns(all, alarms[alarm].raised, d->skipped_by, proven_ns(d));
    return (alarms[alarm].raised == INCIDENT_CORRUPT || call->method == METHOD_PUT) &&
           raised_ns < loads->from_ns && loads->from_ns <= call->end_ns &&
           raised_ns > last_ns(all, alarms[alarm].ends, d->skipped_by, call->end_ns);
}

/* True for the writes that the alarm NOSPACE allows. */
static bool only_deletes(const struct call *call)
{
    return call->method == METHOD_DELETE_RANGE || call->method == METHOD_LEASE_REVOKE ||
           call->method == METHOD_UNLOCK || call->method == METHOD_RESIGN;
}

/* A running member follows only the alarm that has changed last; one that loads the alarms from its
 * database follows both. The first alarm may be older than the process that has lifted it. A call
 * that is not the first choice of the search needs the alarm in the logs of both members. */
static struct responses_split *lifted_for(struct journal *journal, const struct divergence *d,
                                          uint32_t index)
{
    const struct incidents *all = journal->incidents;
    const struct call *call = call_at(journal, index);
    for (size_t i = 0; i < 2; i++) {
        int64_t raised_ns = last_ns(all, alarms[i].raised, d->applied_by, call->end_ns);
        int64_t other_ns = last_ns(all, alarms[1 - i].raised, d->applied_by, call->end_ns);
        int64_t ended_ns = last_ns(all, alarms[1 - i].ends, d->applied_by, call->end_ns);
        int64_t changed_ns = other_ns > ended_ns ? other_ns : ended_ns;
        bool lifted = raised_ns > last_ns(all, alarms[i].ends, d->applied_by, call->sent_ns) &&
                      changed_ns >= raised_ns &&
                      changed_ns >= last_ns(all, INCIDENT_PROCESS, d->applied_by, call->sent_ns);
        const struct incident *loads = lifted ? reloaded(all, d, raised_ns) : NULL;
        bool fits =
            index == d->call && (alarms[i].raised == INCIDENT_CORRUPT || !only_deletes(call));
        if (loads != NULL && (fits || was_forbidden(all, d, i, loads, call))) {
            const char *evidence = journal_text(
                journal,
                "%s applied a %s during the alarm %s of %s, after a change of the other alarm; %s "
                "did not, and has loaded the alarms from its database",
                name_of(journal, d->applied_by), call_method_name(call->method), alarms[i].name,
                etcd_seconds(journal, raised_ns), loads->name);
            struct responses_split *split =
                etcd_split_of(journal, BUG_ALARM_LIFTS_OTHER, d->applied_by, changed_ns, evidence);
            split->call = index;
            return split;
        }
    }
    return NULL;
}

static struct responses_split *lifted_alarm(struct journal *journal, const struct divergence *d)
{
    if (d->call == CALL_NONE) {
        return NULL;
    }
    struct responses_split *split = lifted_for(journal, d, d->call);
    for (size_t i = 0; split == NULL && i <= d->rivals && i < DIVERGENCE_FITTING_MAX; i++) {
        split = lifted_for(journal, d, d->fitting[i]);
    }
    return split;
}

/* The database has the end of the alarm, but an index from before the refused write. */
static struct responses_split *replayed_after_alarm(struct journal *journal,
                                                    const struct divergence *d)
{
    const struct incidents *all = journal->incidents;
    const struct call *call = d->call != CALL_NONE ? call_at(journal, d->call) : NULL;
    if (call == NULL || call->status != GRPC_RESOURCE_EXHAUSTED) {
        return NULL;
    }
    const struct incident *alarm =
        incident_during(all, INCIDENT_NOSPACE, d->applied_by, call->sent_ns, call->end_ns);
    int64_t start_ns = last_ns(all, INCIDENT_PROCESS, d->applied_by, proven_ns(d));
    if (alarm == NULL || start_ns < call->end_ns ||
        last_ns(all, INCIDENT_NOSPACE_ENDS, d->applied_by, start_ns) < call->sent_ns) {
        return NULL;
    }
    const char *evidence = journal_text(
        journal,
        "the %s of %s was refused during the alarm NOSPACE; %s applied the end of that alarm, "
        "restarted at %s, and has the write",
        call_method_name(call->method), call->route->client->name, alarm->name,
        etcd_seconds(journal, start_ns));
    return etcd_split_of(journal, BUG_ALARMED_WRITE, d->applied_by, call->sent_ns, evidence);
}

/* Returns the last incident of the member with this user between the times; NULL: there is none. */
static const struct incident *about_user(const struct incidents *all, enum incident_kind kind,
                                         size_t member, const char *user, int64_t from_ns,
                                         int64_t to_ns)
{
    for (size_t i = all->count; i-- > 0;) {
        const struct incident *it = &all->items[i];
        if (it->kind == kind && it->member == member && it->from_ns >= from_ns &&
            it->from_ns <= to_ns && it->number == incident_name(slice_str(user))) {
            return it;
        }
    }
    return NULL;
}

/* True if the member that lacks the write had just changed the user; or has not applied an earlier
 * change of the user, which came just after one of root. A denied change is not logged. */
static bool had_old_record(const struct incidents *all, const struct divergence *d,
                           const char *user, int64_t time_ns)
{
    ARRAY_EACH (it, *all) {
        if (it->kind == INCIDENT_USER_CHANGED && it->number == incident_name(slice_str(user)) &&
            it->member != d->skipped_by && it->from_ns < time_ns &&
            about_user(all, INCIDENT_USER_CHANGED, d->skipped_by, user, it->from_ns - UNSYNCED_NS,
                       time_ns) == NULL &&
            about_user(all, INCIDENT_USER_CHANGED, d->skipped_by, "root", it->from_ns - UNSYNCED_NS,
                       it->from_ns) != NULL) {
            return true;
        }
    }
    return about_user(all, INCIDENT_USER_CHANGED, d->skipped_by, user, time_ns - UNSYNCED_NS,
                      time_ns) != NULL;
}

/* A member that finds the old record of a user denies an entry that the others apply. */
static struct responses_split *old_user(struct journal *journal, const struct divergence *d)
{
    const struct incidents *all = journal->incidents;
    const struct call *call = d->call != CALL_NONE ? call_at(journal, d->call) : NULL;
    const char *user = call != NULL ? call->route->user : NULL;
    const struct incident *denies = user != NULL ? about_user(all, INCIDENT_DENIES, d->skipped_by,
                                                              user, call->sent_ns, proven_ns(d))
                                                 : NULL;
    if (denies == NULL || !had_old_record(all, d, user, denies->from_ns) ||
        about_user(all, INCIDENT_DENIES, d->applied_by, user, call->sent_ns, call->end_ns) !=
            NULL) {
        return NULL;
    }
    const char *evidence = journal_text(
        journal,
        "%s denied the %s of %s that %s applied; it had needed the record of that user or of root "
        "less than a second after a change of it",
        denies->name, call_method_name(call->method), user, name_of(journal, d->applied_by));
    return etcd_split_of(journal, BUG_OLD_USER_DIVERGES, d->skipped_by, call->sent_ns, evidence);
}

/* Returns how often the member has changed the user in the second after its last change of root
 * before a time; -1 if it has not changed root. */
static int changes_after_root(const struct incidents *all, size_t member, const char *user,
                              int64_t until_ns)
{
    const struct incident *root =
        about_user(all, INCIDENT_USER_CHANGED, member, "root", INT64_MIN, until_ns);
    int count = root != NULL ? 0 : -1;
    for (const struct incident *it = root; root != NULL && it < all->items + all->count; it++) {
        count += it->kind == INCIDENT_USER_CHANGED && it->member == member &&
                 it->number == incident_name(slice_str(user)) && it->from_ns <= until_ns &&
                 it->from_ns <= root->from_ns + UNSYNCED_NS;
    }
    return count;
}

/* The reverse case: a member finds the old record of root and denies a change of a user. It then
 * applies a write of that user, whose login is out of date on the others. */
static struct responses_split *old_root(struct journal *journal, const struct divergence *d)
{
    const struct incidents *all = journal->incidents;
    const struct call *call = d->call != CALL_NONE ? call_at(journal, d->call) : NULL;
    const char *user = call != NULL ? call->route->user : NULL;
    const struct incident *refuses =
        user != NULL
            ? about_user(all, INCIDENT_OLD_LOGIN, d->skipped_by, user, call->sent_ns, proven_ns(d))
            : NULL;
    int applied = refuses != NULL ? changes_after_root(all, d->applied_by, user, call->end_ns) : -1;
    if (applied < 0 || applied >= changes_after_root(all, d->skipped_by, user, refuses->from_ns)) {
        return NULL;
    }
    const char *evidence = journal_text(
        journal,
        "%s applied the %s of %s that %s refused; it had missed a change of that user less than a "
        "second after a change of root",
        name_of(journal, d->applied_by), call_method_name(call->method), user, refuses->name);
    return etcd_split_of(journal, BUG_OLD_USER_DIVERGES, d->applied_by, call->sent_ns, evidence);
}

/* Returns the revision that polls showed for the member last before this time, or with `after`
 * first after it. Without such a poll, every revision is possible. */
static revision_t polled_revision(const struct journal *journal, size_t member, int64_t time_ns,
                                  bool after)
{
    revision_t revision = 0;
    ARRAY_EACH (poll, journal->polls) {
        if (poll->member != member || poll->revision == 0) {
            continue;
        }
        if (poll->time_ns > time_ns) {
            return after ? poll->revision : revision;
        }
        revision = poll->revision;
    }
    return after ? INT64_MAX : revision;
}

/* True for a call of the Lease, Lock or Election service that can have made the revision at which
 * the members diverge. Such calls write keys without naming them, so journal_divergence omits them.
 */
static bool is_indirect_write(struct journal *journal, const struct divergence *d,
                              const struct call *call)
{
    bool waits = call->method == METHOD_LOCK || call->method == METHOD_CAMPAIGN;
    bool writes = waits || call->method == METHOD_LEASE_REVOKE || call->method == METHOD_UNLOCK ||
                  call->method == METHOD_PROCLAIM || call->method == METHOD_RESIGN;
    if (!writes || call->sent_ns > proven_ns(d)) {
        return false;
    }
    bool at_skipper = member_of(journal, call) == d->skipped_by;
    if (call->end == CALL_END_OK ? at_skipper : call_is_refused(call) && !at_skipper) {
        return false;
    }
    /* Every response begins with its header. */
    const Etcdserverpb__CompactionResponse *response = call_response(call, journal->mem);
    if (response != NULL && response->header != NULL && !waits) {
        return response->header->revision > d->agreed && response->header->revision <= d->revision;
    }
    return polled_revision(journal, d->applied_by, call->sent_ns, false) < d->revision &&
           polled_revision(journal, d->applied_by, call->end_ns, true) > d->agreed;
}

static bool is_rival(const struct divergence *d, uint32_t index)
{
    for (size_t i = 0; d->call != CALL_NONE && i <= d->rivals && i < DIVERGENCE_FITTING_MAX; i++) {
        if (d->fitting[i] == index) {
            return true;
        }
    }
    return false;
}

/* Looks for the evidence of a bug at the other calls that can have caused the divergence. */
static struct responses_split *by_other_call(struct journal *journal, const struct divergence *d)
{
    for (uint32_t i = 0; i < journal->calls.calls.count; i++) {
        bool is_indirect = is_indirect_write(journal, d, call_at(journal, i));
        if (!is_indirect && !is_rival(d, i)) {
            continue;
        }
        struct divergence other = *d;
        other.call = i;
        struct responses_split *split = unchecked_write(journal, journal->incidents, &other);
        split = split != NULL ? split : lifted_for(journal, is_indirect ? &other : d, i);
        split = split != NULL ? split : replayed_after_alarm(journal, &other);
        split = split != NULL ? split : old_user(journal, &other);
        split = split != NULL ? split : old_root(journal, &other);
        if (split != NULL) {
            split->call = split->call != CALL_NONE ? split->call : i;
            return split;
        }
    }
    return NULL;
}

const struct responses_split *etcd_split(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    const struct incidents *all = journal->incidents;
    const struct divergence d = journal_divergence(journal);
    struct responses_split *split = NULL;
    if (d.found) {
        split = refused_transaction(journal, &d);
        split = split != NULL ? split : unchecked_write(journal, all, &d);
        split = split != NULL ? split : lifted_alarm(journal, &d);
        split = split != NULL ? split : replayed_after_alarm(journal, &d);
        split = split != NULL ? split : denied_transaction(journal, &d);
        split = split != NULL ? split : old_user(journal, &d);
        split = split != NULL ? split : old_root(journal, &d);
        split = split != NULL ? split : by_other_call(journal, &d);
        if (split != NULL && split->call == CALL_NONE) {
            split->call = d.call;
        }
    }
    return etcd_split_by_restart(facts, &d, split);
}
