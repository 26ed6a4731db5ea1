/* The known bugs of etcd that concern what the final audit finds left over: goroutines, gauges,
 * files and stored members. */
#include "evidence.h"
#include "journal/call_parts.h"
#include "journal/other_clients.h"

/* True if a call of this method for the member with this ID may have taken effect. */
static bool was_requested(const struct journal *journal, enum call_method method, uint64_t id)
{
    ARRAY_EACH (call, journal->calls.calls) {
        /* A follower repeats a promotion at the next member if the leader does not respond. */
        bool is_refused =
            call_is_refused(call) && !call_has_error(call, ERR_ETCD_NOT_LEARNER, journal->mem);
        if (call->method == method && call->sent_order != CALL_NONE && !is_refused &&
            target_of(journal, call) == id) {
            return true;
        }
    }
    return others_may_have_changed(journal, method, id);
}

/* True if promotions and updates explain all that the stored record of a member lacks. */
static bool lacks_changes(const struct journal *journal, const struct state_difference *d,
                          uint64_t id)
{
    const struct listed_member *stored = d->found_member;
    const struct listed_member *served = d->expected_member;
    bool same_urls = stored->peer_urls.count == served->peer_urls.count;
    for (size_t i = 0; same_urls && i < stored->peer_urls.count; i++) {
        same_urls = strcmp(stored->peer_urls.items[i], served->peer_urls.items[i]) == 0;
    }
    /* An update also makes a learner appear as a voter: update-forgets-learner. */
    return (stored->is_learner || !served->is_learner) &&
           (was_requested(journal, METHOD_MEMBER_UPDATE, id) ||
            (same_urls && was_requested(journal, METHOD_MEMBER_PROMOTE, id)));
}

static struct bug_match stale_record(const struct bug *bug, struct journal *journal,
                                     const struct symptom *s)
{
    const struct state_difference *d = s->difference;
    bool fits = d->found_member != NULL && d->expected_member != NULL &&
                lacks_changes(journal, d, s->member_id);
    return fits ? on_member(bug, journal, s) : NO_MATCH;
}

/* What the watches of one process have done. */
struct watch_signs {
    struct part_visitor visitor;
    bool filtered;
    bool canceled;
};

static void visit_watch(struct part_visitor *visitor, const ProtobufCMessage *part)
{
    struct watch_signs *signs = container_of(visitor, struct watch_signs, visitor);
    const void *message = part;
    if (part->descriptor == &etcdserverpb__watch_create_request__descriptor) {
        signs->filtered |= ((const Etcdserverpb__WatchCreateRequest *)message)->n_filters > 0;
    }
    signs->canceled |= part->descriptor == &etcdserverpb__watch_cancel_request__descriptor;
}

static struct watch_signs watch_signs_of(struct journal *journal, size_t member, int64_t time_ns)
{
    const struct call_log *log = &journal->calls;
    const struct incident *process =
        incident_during(journal->incidents, INCIDENT_PROCESS, member, INT64_MIN, time_ns);
    struct watch_signs signs = {.visitor = {visit_watch}};
    ARRAY_EACH (call, log->calls) {
        if (call->method != METHOD_WATCH || call->sent_order == CALL_NONE ||
            call->sent_ns < process->from_ns || !may_have_served(journal, call, member) ||
            call->route->client->source == SOURCE_AUDIT) {
            continue;
        }
        message_visit(call_request(call, journal->mem), &signs.visitor);
        for (uint32_t i = call->first_message; i != CALL_NONE; i = log->messages.items[i].next) {
            if (!log->messages.items[i].received) {
                message_visit(call_message_unpack(log, &log->messages.items[i], journal->mem),
                              &signs.visitor);
            }
        }
    }
    return signs;
}

/* Returns the first call of this method that the member's process has got and not completed. */
static const struct call *unfinished_call(const struct journal *journal, enum call_method method,
                                          size_t member, int64_t time_ns)
{
    const struct incident *process =
        incident_during(journal->incidents, INCIDENT_PROCESS, member, INT64_MIN, time_ns);
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->method == method && call->end != CALL_END_OK && !call_is_refused(call) &&
            call->sent_ns >= process->from_ns && call->sent_ns < journal->audit.began_ns &&
            may_have_served(journal, call, member)) {
            return call;
        }
    }
    return NULL;
}

/* These calls watch inside the server. */
static bool has_left_waiting(const struct journal *journal, const struct symptom *s)
{
    int64_t time_ns = s->failure->time_ns;
    return unfinished_call(journal, METHOD_LOCK, s->member, time_ns) != NULL ||
           unfinished_call(journal, METHOD_CAMPAIGN, s->member, time_ns) != NULL ||
           unfinished_call(journal, METHOD_OBSERVE, s->member, time_ns) != NULL;
}

static struct bug_match after_filtered_watch(const struct bug *bug, struct journal *journal,
                                             const struct symptom *s)
{
    bool fits = watch_signs_of(journal, s->member, s->failure->time_ns).filtered;
    return fits ? on_member(bug, journal, s) : NO_MATCH;
}

static struct bug_match after_canceled_watch(const struct bug *bug, struct journal *journal,
                                             const struct symptom *s)
{
    bool fits = watch_signs_of(journal, s->member, s->failure->time_ns).canceled ||
                has_left_waiting(journal, s);
    return fits ? on_member(bug, journal, s) : NO_MATCH;
}

static struct bug_match after_canceled_wait(const struct bug *bug, struct journal *journal,
                                            const struct symptom *s)
{
    return has_left_waiting(journal, s) ? on_member(bug, journal, s) : NO_MATCH;
}

static struct bug_match interrupted_compaction(const struct bug *bug, struct journal *journal,
                                               const struct symptom *s)
{
    const struct failure *f = s->failure;
    if (!mentions(f->place, "etcdserver.(*EtcdServer).Compact/receive")) {
        return NO_MATCH;
    }
    const struct call *compact = unfinished_call(journal, METHOD_COMPACT, s->member, f->time_ns);
    bool fits = compact != NULL && incident_during(journal->incidents, INCIDENT_INSTALLING,
                                                   s->member, compact->sent_ns, f->time_ns) != NULL;
    return fits ? on_member(bug, journal, s) : NO_MATCH;
}

static bool defragments(const struct incidents *all, size_t member, int64_t from_ns, int64_t to_ns)
{
    return incident_during(all, INCIDENT_DEFRAGMENTS, member, from_ns, to_ns) != NULL ||
           incident_during(all, INCIDENT_DEFRAGMENTING, member, from_ns, to_ns) != NULL;
}

/* True if the incident can have left the copy of a defragmentation behind. etcd does not fsync the
 * directory after it renames that copy, and a stopped member is defragmented by a tool. */
static bool may_leave_copy(const struct incidents *all, const struct incident *it)
{
    switch (it->kind) {
    case INCIDENT_PROCESS:
        return it->to_ns != INT64_MAX && defragments(all, it->member, it->to_ns, it->to_ns);
    case INCIDENT_POWER_OFF: return defragments(all, it->member, INT64_MIN, it->from_ns);
    case INCIDENT_DISK_FAULT:
        return incident_during(all, INCIDENT_PROCESS, it->member, it->from_ns, it->from_ns) == NULL;
    default: return false;
    }
}

static struct bug_match interrupted_defragmentation(const struct bug *bug, struct journal *journal,
                                                    const struct symptom *s)
{
    ARRAY_EACH (it, *journal->incidents) {
        if (it->member == s->member && it->from_ns <= s->failure->time_ns &&
            may_leave_copy(journal->incidents, it)) {
            return on_member(bug, journal, s);
        }
    }
    return NO_MATCH;
}

/* Before 3.7, a start removes the copies of earlier processes. */
static struct bug_match after_failed_defragmentation(const struct bug *bug, struct journal *journal,
                                                     const struct symptom *s)
{
    const struct incidents *all = journal->incidents;
    const int64_t time_ns = s->failure->time_ns;
    const struct incident *process =
        incident_during(all, INCIDENT_PROCESS, s->member, INT64_MIN, time_ns);
    const int64_t since_ns = etcd_minor(process->version) < 7 ? process->from_ns : INT64_MIN;
    bool fits =
        incident_during(all, INCIDENT_DEFRAGMENT_FAILED, s->member, since_ns, time_ns) != NULL;
    return fits ? on_member(bug, journal, s) : NO_MATCH;
}

/* True if the ID was that of a member before a restore. */
static bool is_from_backup(const struct journal *journal, uint64_t id)
{
    ARRAY_EACH (epoch, journal->epochs) {
        ARRAY_EACH (change, journal->configs) {
            if (epoch->origin == EPOCH_RECOVERED && !epoch->forced &&
                change->time_ns < epoch->time_ns && config_has(&change->config, id)) {
                return true;
            }
        }
    }
    return false;
}

/* True if a restore has made a member with this ID that has never started. etcd 3.4 stores a
 * restored member only when it publishes its name. */
static bool is_restored_and_unstarted(const struct journal *journal, uint64_t id)
{
    bool is_restored = false;
    ARRAY_EACH (epoch, journal->epochs) {
        if (epoch->origin != EPOCH_RECOVERED || epoch->forced) {
            continue;
        }
        ARRAY_EACH (change, journal->configs) {
            if (change->time_ns >= epoch->time_ns && change->member == epoch->member) {
                is_restored |= config_has(&change->config, id);
                break;
            }
        }
    }
    return is_restored && journal_find_ever(journal, id) == SIZE_MAX;
}

static struct bug_match restored_record(const struct bug *bug, struct journal *journal,
                                        const struct symptom *s)
{
    const struct state_difference *d = s->difference;
    bool fits = d->found == NULL ? is_restored_and_unstarted(journal, s->member_id)
                                 : d->expected == NULL && is_from_backup(journal, s->member_id);
    return fits ? on_member(bug, journal, s) : NO_MATCH;
}

static const struct bug rows[] = {
    {.name = "watch-leaks-goroutine",
     .pull = 18784,
     .fixed = {"3.4.35", "3.5.17"},
     .what = "a watch stream leaks a goroutine if its client cancels watches without reading, and "
             "leaves",
     .scenario = "etcd-watch-leaks-goroutine",
     .needs_votes = true,
     .evidence = "the receive loop of a closed watch stream is blocked in sending to a channel",
     .needs = WITH_WATCHES,
     .claims = CLAIMS({.symptoms = SYMPTOM_LEAK,
                       .place = "v3rpc.(*serverWatchStream).recvLoop/send",
                       .recognise = on_member})},
    {.name = "member-change-not-stored",
     .issue = 19557,
     .pull = 19563,
     .since = {"3.5.1"},
     .fixed = {"3.5.20"},
     .what = "a promotion or update of a member is not written to the database, which can break "
             "the upgrade to 3.6",
     .scenario = "etcd-member-change-not-stored",
     .needs_votes = true,
     .evidence = "the database has a member as it was before a MemberPromote or MemberUpdate",
     .claims = CLAIMS({.symptoms = SYMPTOM_STORED_MEMBER, .recognise = stale_record})},
    {.name = "filtered-events-stay-pending",
     .what = "the gauge of pending events grows by each event that a filter of a watch drops",
     .scenario = "etcd-filtered-events-stay-pending",
     .evidence = "only that gauge stays above 0, and the process has served a watch with a filter",
     .needs = WITH_WATCHES,
     .avoided_by = AVOIDING(WATCH_FILTERS),
     .claims = CLAIMS({.symptoms = SYMPTOM_LEAK,
                       .place = "etcd_debugging_mvcc_pending_events_total",
                       .recognise = after_filtered_watch})},
    {.name = "watcher-gauge-negative",
     .pull = 20067,
     .fixed = {"3.4.38", "3.5.22", "3.6.1"},
     .what = "the gauge of watchers falls twice if a watch is canceled while its stream closes",
     .evidence = "that gauge is negative, and a client of the process has canceled a watch, a "
                 "Lock, a Campaign or an Observe",
     .needs = WITH_WATCHES,
     .claims = CLAIMS({.symptoms = SYMPTOM_LEAK,
                       .place = "etcd_debugging_mvcc_watcher_total/negative",
                       .recognise = after_canceled_watch})},
    {.name = "canceled-lock-leaks-watcher",
     .what = "a Lock, Campaign or Observe that is canceled can leave its watcher behind",
     .evidence = "a watcher stays with an open in-process stream, after such a call was canceled",
     .needs = WITH_WATCHES,
     .claims = CLAIMS({.symptoms = SYMPTOM_LEAK,
                       .place = "etcd_debugging_mvcc_watcher_total/in-process",
                       .recognise = after_canceled_wait})},
    {.name = "compact-never-returns",
     .what = "a physical compaction never returns if its member installs a snapshot meanwhile, and "
             "the member then ignores SIGTERM",
     .evidence =
         "Compact still waits for its compaction, and a snapshot was installed after the call",
     .claims = CLAIMS({.symptoms = SYMPTOM_LEAK, .recognise = interrupted_compaction})},
    {.name = "failed-defragmentation-leaves-file",
     .since = {"3.4.35", "3.5.17"},
     .what = "a defragmentation that fails while it copies the database, as on a full disk, does "
             "not remove the copy",
     .scenario = "etcd-failed-defragmentation-leaves-file",
     .needs_votes = true,
     .evidence = "the file is a db.tmp, and the member has logged that a defragmentation failed; "
                 "before 3.7, since its last start",
     .claims = CLAIMS(
         {.symptoms = SYMPTOM_LEAK, .place = "db.tmp", .recognise = after_failed_defragmentation})},
    {.name = "defragment-crash-leaves-file",
     .pull = 22341,
     .since = {"3.7.0"},
     .what = "the copy of the database that an interrupted defragmentation leaves is never removed",
     .scenario = "etcd-defragment-crash-leaves-file",
     .needs_votes = true,
     .evidence = "the file is a db.tmp, and the member went down during a defragmentation, lost "
                 "power after one, or had a disk fault while it was stopped for offline tools",
     .claims = CLAIMS(
         {.symptoms = SYMPTOM_LEAK, .place = "db.tmp", .recognise = interrupted_defragmentation})},
    {.name = "restore-keeps-old-members",
     .pull = 20995,
     .fixed = {"3.5.0"},
     .what = "a restore leaves the members of the backup in the database, and they return after an "
             "upgrade to 3.6 unless 3.5.26 or later has removed them",
     .scenario = "etcd-restore-keeps-old-members",
     .needs_votes = true,
     .evidence = "the database has a member from before a restore, which the cluster does not "
                 "list, or lacks a restored member that has never started",
     .claims = CLAIMS({.symptoms = SYMPTOM_STORED_MEMBER, .recognise = restored_record})},
};

const struct bug_subject leftovers_bugs = {rows, COUNT(rows)};
