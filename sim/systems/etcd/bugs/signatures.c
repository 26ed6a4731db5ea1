/* Compares a failure with the evidence of a bug that is data: struct signature in claim.h. */
#include "base/text.h"
#include "evidence.h"
#include "journal/call_parts.h"
#include "journal/past_roles.h"

static bool has_texts(const struct failure *f, const struct signature *s)
{
    const char *text = f->exited != NULL ? f->exited->last_lines : "";
    return (s->texts[0] == NULL || strstr(text, s->texts[0]) != NULL) &&
           (s->texts[1] == NULL || strstr(text, s->texts[1]) != NULL);
}

static bool has_call(const struct journal *journal, uint32_t number, const struct signature *s)
{
    const struct call *call = number != 0 ? call_at(journal, number - 1) : NULL;
    return call != NULL &&
           (s->method == NULL || strcmp(call_method_name(call->method), s->method) == 0) &&
           (s->error == 0 || call_has_error(call, s->error, journal->mem)) &&
           (s->answer.field == NULL ||
            call_answer_has(&journal->calls, call, s->answer.field, s->answer.value, journal->mem));
}

static bool was_held(const struct journal *journal, const char *function, size_t member,
                     int64_t from_ns, int64_t to_ns)
{
    ARRAY_EACH (f, journal->faults) {
        if ((f->effects & HOLDS_THREAD) != 0 && f->victims == bit(member) && f->function != NULL &&
            strstr(f->function, function) != NULL && f->from_ns <= to_ns && f->to_ns >= from_ns) {
            return true;
        }
    }
    return false;
}

static bool has_diverged(const struct journal *journal, size_t member)
{
    const struct divergence d = journal_divergence(journal);
    return d.found && (d.skipped_by == member || d.applied_by == member);
}

/* True if another member has begun the same incident between the start of this one and the time. */
static bool was_replaced(const struct incidents *all, const struct incident *it, int64_t time_ns)
{
    return incident_during(all, it->kind, SIZE_MAX, it->from_ns, time_ns)->member != it->member;
}

/* True if any member has begun an incident of this kind and with the same number before `it`. */
static bool has_earlier(const struct incidents *all, enum incident_kind kind,
                        const struct incident *it)
{
    ARRAY_EACH (other, *all) {
        if (other->kind == kind && other->number == it->number && other->from_ns < it->from_ns) {
            return true;
        }
    }
    return false;
}

/* True if everything else that the signature requires has happened around the incident. The times
 * are those of the failure. */
static bool has_circumstances(const struct journal *journal, const struct signature *s,
                              const struct incident *it, int64_t from_ns, int64_t to_ns)
{
    const struct incidents *all = journal->incidents;
    size_t other =
        it->kind == INCIDENT_SENDING ? journal_find_ever(journal, it->number) : it->member;
    int64_t since_ns = it->from_ns - s->beside.before_ns;
    if (incident_during(all, s->beside.kind, other, since_ns, it->to_ns) == NULL) {
        return false;
    }
    if (s->replaced && !was_replaced(all, it, to_ns)) {
        return false;
    }
    if (s->same_number != 0 && !has_earlier(all, s->same_number, it)) {
        return false;
    }
    if (s->diverged && !has_diverged(journal, it->member)) {
        return false;
    }
    return s->held == NULL || was_held(journal, s->held, it->member, from_ns, to_ns);
}

/* True if the member may have served the call, also as the leader to which a follower has passed it
 * on by this time. */
static bool may_have_handled(const struct journal *journal, const struct call *call, size_t member,
                             int64_t time_ns)
{
    const size_t follower = call_responder(journal, call);
    if (may_have_served(journal, call, member)) {
        return true;
    }
    if (!call_goes_to_leader(call)) {
        return false;
    }
    ARRAY_EACH (change, journal->roles) {
        if (change->member == follower && change->time_ns <= time_ns &&
            leader_known_to(journal, follower, MAX(change->time_ns, call->sent_ns)) == member) {
            return true;
        }
    }
    return false;
}

/* Returns the incident `during` if the failure has the whole signature; otherwise NULL. */
static const struct incident *shows(struct journal *journal, const struct failure *f,
                                    const struct signature *s)
{
    const struct incidents *all = journal->incidents;
    const struct call *call = f->calls.failed != 0 ? call_at(journal, f->calls.failed - 1) : NULL;
    int64_t from_ns = call != NULL ? call->sent_ns : f->time_ns;
    bool fits =
        slice_starts_with(slice_str(f->checker), s->fingerprint) &&
        ((s->method == NULL && s->error == 0) || has_call(journal, f->calls.failed, s) ||
         has_call(journal, f->calls.earlier, s)) &&
        (s->never == 0 || incident_during(all, s->never, SIZE_MAX, INT64_MIN, f->time_ns) == NULL);
    for (size_t i = 0; i < all->count && fits; i++) {
        const struct incident *it = &all->items[i];
        bool is_meant = call != NULL ? may_have_handled(journal, call, it->member, f->time_ns)
                                     : f->members == bit(it->member);
        bool is_in_time = it->from_ns <= f->time_ns && it->to_ns >= from_ns - s->during.before_ns;
        if (it->kind != s->during.kind || !is_in_time || !(is_meant || s->of_any_member)) {
            continue;
        }
        if (has_texts(f, s) && has_circumstances(journal, s, it, from_ns, f->time_ns)) {
            return it;
        }
    }
    return NULL;
}

/* The start of a process says nothing about its exit, and the timeline has no time of the warm-up.
 */
static const char *when_seen(struct journal *journal, const struct failure *f,
                             const struct incident *it)
{
    if (it->kind == INCIDENT_PROCESS && f->verdict == VERDICT_ABORTED) {
        return text_printf(journal->mem, "at %s", etcd_seconds(journal, f->time_ns));
    }
    return it->from_ns < journal->zero_ns
               ? "since the warm-up"
               : text_printf(journal->mem, "from %s", etcd_seconds(journal, it->from_ns));
}

struct bug_match signature_match(const struct bug *bug, const struct signature *signature,
                                 struct journal *journal, const struct failure *f)
{
    const struct incident *it = shows(journal, f, signature);
    if (it == NULL) {
        return NO_MATCH;
    }
    struct bug_match match = etcd_match(journal, bug, it->member, it->from_ns,
                                        text_printf(journal->mem, "on %s, %s: %s", it->name,
                                                    when_seen(journal, f, it), bug->evidence));
    match.began_ns = it->kind != INCIDENT_PROCESS ? it->from_ns : 0;
    return match;
}
