/* Names the known bugs of etcd among the findings of the final audit. */
#include "etcd.h"
#include "journal/call_parts.h"
#include "journal/http_requests.h"
#include "journal/member_state.h"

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
    return false;
}

/* True if promotions and updates explain all that the stored record of a member lacks. */
static bool lacks_changes(const struct journal *journal, const struct state_difference *d,
                          uint64_t id)
{
    bool stored_learner = slice_starts_with(slice_str(d->found), STATE_LEARNER);
    bool served_learner = slice_starts_with(slice_str(d->expected), STATE_LEARNER);
    bool same_urls =
        strcmp(d->found + strlen(stored_learner ? STATE_LEARNER : STATE_VOTER),
               d->expected + strlen(served_learner ? STATE_LEARNER : STATE_VOTER)) == 0;
    /* An update also makes a learner appear as a voter: update-forgets-learner. */
    return (stored_learner || !served_learner) &&
           (was_requested(journal, METHOD_MEMBER_UPDATE, id) ||
            (same_urls && was_requested(journal, METHOD_MEMBER_PROMOTE, id)));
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

/* True if a forced member had this ID in its configuration, and has discarded entries. The entry
 * that removes it then has an index that the database counts as applied. */
static bool was_forced_out_after_discard(const struct journal *journal, uint64_t id)
{
    const struct incident *discards = incident_during(journal->incidents, INCIDENT_DISCARDS,
                                                      SIZE_MAX, INT64_MIN, journal_now(journal));
    bool was_member = false;
    ARRAY_EACH (change, journal->configs) {
        if (discards != NULL && change->member == discards->member &&
            change->time_ns < discards->from_ns) {
            was_member = config_has(&change->config, id);
        }
    }
    return was_member;
}

static enum bug_name bug_of_stored_member(const struct journal *journal,
                                          const struct state_difference *d)
{
    uint64_t id = 0;
    if (slice_hex_to_u64(d->name, &id) != 0) {
        return BUG_COUNT;
    }
    if (d->found == NULL) {
        return is_restored_and_unstarted(journal, id) ? BUG_RESTORE_KEEPS_MEMBERS : BUG_COUNT;
    }
    if (d->expected != NULL) {
        return lacks_changes(journal, d, id) ? BUG_MEMBER_CHANGE_NOT_STORED : BUG_COUNT;
    }
    if (is_from_backup(journal, id)) {
        return BUG_RESTORE_KEEPS_MEMBERS;
    }
    return was_forced_out_after_discard(journal, id) ? BUG_FORCED_DROPS_ENTRY : BUG_COUNT;
}

static struct bug_match match_at(struct journal *journal, enum bug_name bug, size_t member)
{
    if (bug == BUG_COUNT) {
        return (struct bug_match){0};
    }
    const char *evidence = journal_text(journal, "on %s, %s", journal->members[member].spec->name,
                                        bug_at(bug)->evidence);
    return etcd_match(journal, bug, member, journal_now(journal), evidence);
}

struct bug_match etcd_match_difference(struct journal *journal, const struct state_difference *d)
{
    if (journal->system->recognise == NULL) {
        return (struct bug_match){0};
    }
    if (d->between == DIFFERS_ON_DISK && d->kind == STATE_MEMBER) {
        return match_at(journal, bug_of_stored_member(journal, d), d->member);
    }
    if (d->between == DIFFERS_FROM_MEMBER && d->kind != STATE_MEMBER && journal->split != NULL) {
        return journal->split->match;
    }
    return (struct bug_match){0};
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

/* True if the member's process has accepted a WebSocket for a watch, or has not responded to a
 * malformed watch request. */
static bool has_odd_watch(const struct journal *journal, size_t member, int64_t time_ns)
{
    const struct incident *process =
        incident_during(journal->incidents, INCIDENT_PROCESS, member, INT64_MIN, time_ns);
    ARRAY_EACH (response, journal->client_checks) {
        const struct client_check *sent = journal_request_of(journal, response);
        if (sent == NULL || sent->time_ns < process->from_ns) {
            continue;
        }
        const struct http_request request = http_request_of(sent);
        bool is_odd = slice_eq_str(request.kind, "websocket-watch")
                          ? slice_starts_with(slice_str(response->text), "101:")
                          : slice_eq_str(request.kind, "gateway-watch-broken") &&
                                strcmp(response->text, LOAD_NO_RESPONSE) == 0;
        if (is_odd && slice_eq_str(request.endpoint, journal->members[member].spec->client_url)) {
            return true;
        }
    }
    return false;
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

static enum bug_name bug_of_copy(const struct incidents *all, size_t member)
{
    ARRAY_EACH (it, *all) {
        if (it->member == member && may_leave_copy(all, it)) {
            return BUG_DEFRAGMENT_LEAVES_FILE;
        }
    }
    return BUG_COUNT;
}

static enum bug_name bug_of_leak(struct journal *journal, const struct failure *f, size_t member)
{
    if (strcmp(f->place, "db.tmp") == 0) {
        return bug_of_copy(journal->incidents, member);
    }
    if (strcmp(f->place, "v3rpc.(*serverWatchStream).recvLoop/send") == 0) {
        return BUG_WATCH_GOROUTINE_LEAK;
    }
    if (strstr(f->place, "etcdserver.(*EtcdServer).Compact/receive") != NULL) {
        const struct call *compact = unfinished_call(journal, METHOD_COMPACT, member, f->time_ns);
        bool interrupted =
            compact != NULL && incident_during(journal->incidents, INCIDENT_INSTALLING, member,
                                               compact->sent_ns, f->time_ns) != NULL;
        return interrupted ? BUG_COMPACT_NEVER_RETURNS : BUG_COUNT;
    }
    /* These calls watch inside the server. */
    bool left_waiting = unfinished_call(journal, METHOD_LOCK, member, f->time_ns) != NULL ||
                        unfinished_call(journal, METHOD_CAMPAIGN, member, f->time_ns) != NULL ||
                        unfinished_call(journal, METHOD_OBSERVE, member, f->time_ns) != NULL;
    if (strcmp(f->place, "etcd_debugging_mvcc_watcher_total/in-process") == 0 && left_waiting) {
        return BUG_CANCELED_LOCK_LEAKS;
    }
    if ((strcmp(f->place, "v3rpc.(*watchServer).Watch/select") == 0 ||
         strcmp(f->place, "etcd_debugging_mvcc_watch_stream_total") == 0) &&
        has_odd_watch(journal, member, f->time_ns)) {
        return BUG_GATEWAY_WATCH;
    }
    const struct watch_signs signs = watch_signs_of(journal, member, f->time_ns);
    if (strcmp(f->place, "etcd_debugging_mvcc_pending_events_total") == 0 && signs.filtered) {
        return BUG_FILTERED_EVENTS_PENDING;
    }
    if (strcmp(f->place, "etcd_debugging_mvcc_watcher_total/negative") == 0 &&
        (signs.canceled || left_waiting)) {
        return BUG_WATCHER_COUNTED_TWICE;
    }
    return BUG_COUNT;
}

/* Diverged members refuse requests that others accept, and lack events. A call without any response
 * is another matter. */
static bool follows_from_split(const struct journal *journal, const struct failure *f)
{
    const struct call *call = f->calls.failed != 0 ? call_at(journal, f->calls.failed - 1) : NULL;
    return call != NULL && (call->end == CALL_END_ERROR || call->first_message != CALL_NONE);
}

void etcd_name_audit_failure(struct journal *journal, struct failure *f)
{
    if (f->row == rule_at(RULE_AUDIT_GOROUTINES) || f->row == rule_at(RULE_AUDIT_GAUGES) ||
        f->row == rule_at(RULE_AUDIT_STOPS) || f->row == rule_at(RULE_AUDIT_FILES)) {
        size_t member = (size_t)__builtin_ctzll(f->members);
        f->match = match_at(journal, bug_of_leak(journal, f, member), member);
    } else if (f->row == rule_at(RULE_AUDIT_RESPONDS) && journal->split != NULL &&
               follows_from_split(journal, f)) {
        f->match = journal->split->match;
    }
}
