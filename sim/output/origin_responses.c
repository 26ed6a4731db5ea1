/* The origin of a wrong response, of a divergence, and of a difference that the audit has found. */
#include "journal/call_parts.h"
#include "journal/member_state.h"
#include "origin.h"
#include "rafthttp/message_log.h"

#define POLLS_COMPARED 64 /* how far before a poll another one of the same entry is searched */

static const struct call *call_at(const struct inquiry *q, uint32_t index)
{
    return index != CALL_NONE ? &q->journal->calls.calls.items[index] : NULL;
}

static size_t member_of(const struct inquiry *q, const struct call *call)
{
    const uint64_t set = call_member_set(q->journal, call);
    return set != 0 ? (size_t)__builtin_ctzll(set) : SIZE_MAX;
}

/* Divergence ------------------------------------------------------------------------------------*/

/* Returns the last time at which polls have shown both members at the same entry and revision, or
 * with `same` false at different revisions; NEVER_NS: there is none. */
static int64_t last_comparison_ns(const struct inquiry *q, size_t a, size_t b, bool same)
{
    const struct applied_poll *polls = q->journal->polls.items;
    for (size_t i = q->journal->polls.count; i-- > 0;) {
        for (size_t k = i; k-- > 0 && i - k < POLLS_COMPARED;) {
            if ((bit(polls[i].member) | bit(polls[k].member)) == (bit(a) | bit(b)) &&
                polls[i].epoch == polls[k].epoch && polls[i].index == polls[k].index &&
                (polls[i].revision == polls[k].revision) == same) {
                return polls[i].time_ns;
            }
        }
    }
    return NEVER_NS;
}

/* Returns how many further members last agreed with this one, and not with its rival. */
static size_t count_allies(const struct inquiry *q, size_t member, size_t rival)
{
    size_t allies = 0;
    for (size_t i = 0; i < q->journal->member_count; i++) {
        allies +=
            i != member && i != rival &&
            last_comparison_ns(q, i, member, true) > last_comparison_ns(q, i, member, false) &&
            last_comparison_ns(q, i, member, true) > last_comparison_ns(q, i, rival, true);
    }
    return allies;
}

/* Returns the member's first exit or snapshot between these times, as inquiry_last_reload does. */
static int64_t first_reload(const struct inquiry *q, size_t member, int64_t from_ns, int64_t to_ns,
                            const char **words)
{
    int64_t first_ns = NEVER_NS;
    const char *text = NULL;
    for (int64_t ns = inquiry_last_reload(q, member, to_ns, &text); ns != NEVER_NS && ns >= from_ns;
         ns = inquiry_last_reload(q, member, ns - 1, &text)) {
        first_ns = ns;
        *words = text;
    }
    return first_ns;
}

/* Several members can lose the same write in one crash, so a majority is the weakest evidence. */
static size_t find_odd_member(const struct inquiry *q, int64_t since_ns)
{
    const struct divergence_told *d = &q->scene->diverged;
    const struct call *cause = d->certain ? call_at(q, d->calls[0]) : NULL;
    const char *words = NULL;
    const bool applier_reloaded =
        first_reload(q, d->applied_by, since_ns, q->origin.to_ns, &words) != NEVER_NS;
    const bool skipper_reloaded =
        first_reload(q, d->skipped_by, since_ns, q->origin.to_ns, &words) != NEVER_NS;
    const size_t appliers = count_allies(q, d->applied_by, d->skipped_by);
    const size_t skippers = count_allies(q, d->skipped_by, d->applied_by);
    if (d->explains || (appliers > 0 && skippers == 0)) {
        return d->skipped_by;
    }
    if (skipper_reloaded && (!applier_reloaded || (cause != NULL && cause->end == CALL_END_OK))) {
        return d->skipped_by;
    }
    return (applier_reloaded && !skipper_reloaded) || (skippers > 0 && appliers == 0)
               ? d->applied_by
               : SIZE_MAX;
}

void inquire_divergence(struct inquiry *q)
{
    const struct scene *scene = q->scene;
    const struct divergence_told *d = &scene->diverged;
    const struct call *cause = d->certain ? call_at(q, d->calls[0]) : NULL;
    const int64_t agreed_ns = last_comparison_ns(q, d->applied_by, d->skipped_by, true);
    const int64_t since_ns = cause != NULL ? scene->from_ns : MIN(agreed_ns, scene->from_ns);
    q->origin = (struct failure_origin){.from_ns = scene->from_ns,
                                        .to_ns = scene->time_ns,
                                        .acted_ns = cause != NULL ? cause->sent_ns : 0,
                                        .members = bit(d->applied_by) | bit(d->skipped_by)};
    const size_t odd = find_odd_member(q, since_ns);
    if (odd == SIZE_MAX) {
        q->origin.why = "they differ, and the run does not show which one is right";
        return;
    }
    const char *why =
        odd == d->skipped_by
            ? inquiry_text(q, "lacks a write that %s applied", inquiry_name(q, d->applied_by))
            : inquiry_text(q, "applied one write more than %s", inquiry_name(q, d->skipped_by));
    const char *reload = NULL;
    const int64_t reload_ns = first_reload(q, odd, since_ns, scene->time_ns, &reload);
    if (!d->explains && reload_ns != NEVER_NS) {
        q->origin.from_ns = MIN(scene->from_ns, reload_ns);
        q->origin.acted_ns = reload_ns;
        why = inquiry_text(q, "%s; %s", why, reload);
    }
    inquiry_blame(q, odd, why);
}

/* The audit -------------------------------------------------------------------------------------*/

/* Returns the key or lease of the first difference that fits the failure. */
static struct subjects audited_item(const struct inquiry *q)
{
    struct subjects item = q->scene->subjects;
    ARRAY_EACH (d, q->journal->audit.differences) {
        uint64_t id = 0;
        if (d->kind == STATE_LEASE && strcmp(q->f->place, state_kind_name(d->kind)) == 0 &&
            (bit(d->member) | bit(d->other)) == q->f->members && item.lease_count == 0 &&
            slice_hex_to_u64(d->name, &id) == 0) {
            subjects_add_lease(&item, (int64_t)id);
        }
    }
    return item;
}

static bool changes_item(const struct inquiry *q, const struct call *call,
                         const struct subjects *item)
{
    const enum call_method m = call->method;
    if (call->sent_order == CALL_NONE || call->route->client->source == SOURCE_AUDIT ||
        !call_may_change(call) || call_is_refused(call)) {
        return false;
    }
    if (strcmp(q->f->place, state_kind_name(STATE_MEMBER)) == 0) {
        return m >= METHOD_MEMBER_ADD && m <= METHOD_MEMBER_PROMOTE;
    }
    const unsigned concern =
        m == METHOD_LEASE_GRANT || m == METHOD_LEASE_REVOKE ? CONCERNS_LEASE : CONCERNS_WRITE;
    return item->key_count + item->lease_count > 0 &&
           (call_concerns(&q->journal->calls, call, item, q->scene->mem) & concern) != 0;
}

/* The difference arose between the last change of the item and the audit. */
void inquire_audit(struct inquiry *q)
{
    const struct journal *journal = q->journal;
    const struct subjects item = audited_item(q);
    q->origin.from_ns = journal->zero_ns;
    q->origin.to_ns = journal->audit.began_ns;
    for (size_t i = journal->calls.calls.count; i-- > 0;) {
        const struct call *call = &journal->calls.calls.items[i];
        if (changes_item(q, call, &item)) {
            q->origin.from_ns = q->origin.acted_ns = call->sent_ns;
            break;
        }
    }
    if (q->origin.culprit == NULL && __builtin_popcountll(q->f->members) == 1) {
        inquiry_blame(q, (size_t)__builtin_ctzll(q->f->members), "has the corrupt database");
    }
    if (q->f->row == rule_at(RULE_AUDIT_RESTART)) {
        q->origin.to_ns = q->f->time_ns;
    }
    for (size_t i = 0; i < journal->member_count && q->origin.culprit != NULL; i++) {
        const char *reload = NULL;
        if (q->origin.culprit == inquiry_name(q, i) &&
            inquiry_last_reload(q, i, journal->audit.began_ns, &reload) >= q->origin.from_ns) {
            q->origin.why = inquiry_text(q, "%s; %s", q->origin.why, reload);
        }
    }
}

/* Responses -------------------------------------------------------------------------------------*/

/* Returns when the last thing that the wrong response contradicts was asked for or seen. */
static int64_t contradicted_ns(const struct inquiry *q, const struct call *wrong)
{
    const struct scene *scene = q->scene;
    const struct call *earlier = call_at(q, scene->earlier);
    const bool is_stream = wrong->first_message != CALL_NONE;
    int64_t last_ns = NEVER_NS;
    int64_t witness_ns = NEVER_NS;
    for (size_t i = 0; scene->proof != NULL && i < scene->proof->calls.count; i++) {
        const struct contradicting_call *c = &scene->proof->calls.items[i];
        const int64_t at_ns = c->message != CALL_NONE ? c->answered_ns : c->sent_ns;
        if (!c->wrong && at_ns <= scene->failed_ns) {
            last_ns = MAX(last_ns, at_ns);
            witness_ns = c->witness ? at_ns : witness_ns;
        }
    }
    if (scene->proof == NULL && earlier != NULL && earlier->sent_order != CALL_NONE) {
        witness_ns = earlier->sent_ns;
    }
    const int64_t own_ns = wrong->sent_order != CALL_NONE ? wrong->sent_ns : wrong->queued_ns;
    const int64_t other_ns = witness_ns != NEVER_NS ? witness_ns : last_ns;
    if (other_ns == NEVER_NS) {
        return own_ns;
    }
    return is_stream ? other_ns : MIN(own_ns, other_ns);
}

static bool had_open_write(const struct inquiry *q, const char *member, int64_t time_ns)
{
    ARRAY_EACH (call, q->journal->calls.calls) {
        if (call->sent_ns <= time_ns && call->end_ns >= time_ns &&
            call->first_message == CALL_NONE && call_may_change(call) &&
            strcmp(call_member_name(q->journal->s, call), member) == 0) {
            return true;
        }
    }
    return false;
}

/* Only a leader revokes expired leases. A former leader that still does so has to forward its
 * proposal, which shows in the messages. */
static bool blame_proposer(struct inquiry *q)
{
    const struct journal *journal = q->journal;
    const struct message_log *log = journal->platform.messages;
    for (size_t i = 0; log != NULL && i < log->messages.count; i++) {
        const struct logged_message *m = &log->messages.items[i];
        if (m->message.type != ETCD_PROPOSAL || m->sent_ns < q->origin.from_ns ||
            m->sent_ns > q->scene->failed_ns || had_open_write(q, m->sender, m->sent_ns)) {
            continue;
        }
        ARRAY_EACH (led, journal->roles) {
            if (!led->down && led->role == OBS_LEADER && led->time_ns < m->sent_ns &&
                led->time_ns > last_exit_ns(journal, led->member, m->sent_ns) &&
                strcmp(inquiry_name(q, led->member), m->sender) == 0) {
                q->origin.acted_ns = m->sent_ns;
                inquiry_blame(q, led->member,
                              inquiry_text(q,
                                           "had been the leader, and at %s forwarded to %s a "
                                           "proposal that no client had sent",
                                           inquiry_time(q, m->sent_ns), m->receiver));
                return true;
            }
        }
    }
    return false;
}

static void inquire_lease(struct inquiry *q)
{
    const size_t first = leader_at(q->journal, q->origin.from_ns);
    const size_t last = leader_at(q->journal, q->scene->failed_ns);
    q->origin.acted_ns = 0;
    if (q->f->row == rule_at(RULE_LEASE_EARLY) && blame_proposer(q)) {
        return;
    }
    if (last != SIZE_MAX && (first == last || q->f->row == rule_at(RULE_LEASE_LATE))) {
        inquiry_blame(q, last, "was the leader, and so decided when the lease expired");
        return;
    }
    q->origin.members |= (first != SIZE_MAX ? bit(first) : 0) | (last != SIZE_MAX ? bit(last) : 0);
    q->origin.why = "the leader revokes leases, and it changed meanwhile";
}

/* Returns the acknowledged write that the failure is about; NULL: it is about none. */
static const struct call *lost_write(const struct inquiry *q)
{
    const struct rule *rule = q->f->row;
    const struct call *write = NULL;
    if (rule == rule_at(RULE_AUDIT_KEPT)) {
        write = call_at(q, q->scene->call);
    } else if (rule == rule_at(RULE_NOT_DURABLE) || rule == rule_at(RULE_LOST_WRITE) ||
               rule == rule_at(RULE_SAME_REVISION)) {
        write = call_at(q, q->scene->earlier);
    }
    return write != NULL && write->end == CALL_END_OK && call_may_change(write) ? write : NULL;
}

static void blame_responder(struct inquiry *q, const struct call *call, size_t member)
{
    const struct journal *journal = q->journal;
    const size_t known = leader_known_to(journal, member, call->sent_ns);
    const size_t newest = leader_at(journal, call->sent_ns + journal->platform.slack_ns);
    const bool is_read =
        q->f->row == rule_at(RULE_STALE_READ) ||
        (q->f->row == rule_at(RULE_STORE_LINEARIZABLE) && call->method == METHOD_RANGE);
    const char *reload = NULL;
    const char *why = q->f->verdict == VERDICT_STALLED ? "did not serve the call in time"
                                                       : "sent the wrong response";
    if (is_read && known == member && newest != SIZE_MAX && newest != member) {
        why = inquiry_text(q, "%s as a deposed leader, after %s had been elected", why,
                           inquiry_name(q, newest));
    } else if (is_read && known != member) {
        why = inquiry_text(q, "%s while it was not the leader", why);
    }
    if (inquiry_last_reload(q, member, q->scene->failed_ns, &reload) >= q->origin.from_ns) {
        why = inquiry_text(q, "%s; %s", why, reload);
    }
    inquiry_blame(q, member, why);
}

/* These rules are about what the client did with its responses. */
static bool is_of_client(const struct failure *f)
{
    return f->row == rule_at(RULE_RETRIES) || f->row == rule_at(RULE_RESUMES) ||
           f->row == rule_at(RULE_COMMAND) || f->row == rule_at(RULE_RECONNECTS) ||
           f->row == rule_at(RULE_TWICE) || f->row == rule_at(RULE_PROXY_CACHE);
}

void inquire_response(struct inquiry *q)
{
    const struct call *call = call_at(q, q->scene->call);
    const struct call *earlier = call_at(q, q->scene->earlier);
    const struct call *lost = lost_write(q);
    q->origin.from_ns = contradicted_ns(q, call);
    /* Without revisions, the call that ended last need not be the one that shows a wrong value. */
    if (q->f->row == rule_at(RULE_STORE_LINEARIZABLE) && call->method == METHOD_PUT &&
        earlier != NULL && earlier->method != METHOD_PUT) {
        call = earlier;
    }
    const size_t member = member_of(q, call);
    if (call->sent_order != CALL_NONE && call->first_message == CALL_NONE) {
        q->origin.acted_ns = call->sent_ns;
    }
    if (is_of_client(q->f)) {
        q->origin.why = "the rule is about the client or its proxy";
    } else if (lost != NULL) {
        const int64_t to_ns = lost == call ? q->journal->audit.began_ns : q->scene->failed_ns;
        q->origin = origin_of_loss(q->journal, lost, to_ns, q->scene->mem);
    } else if (q->f->row == rule_at(RULE_LEASE_EARLY) || q->f->row == rule_at(RULE_LEASE_LATE)) {
        inquire_lease(q);
    } else if (member != SIZE_MAX) {
        blame_responder(q, call, member);
    }
}
