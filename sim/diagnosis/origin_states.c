/* The origin of a difference between the states of members, which polls or the audit have found. */
#include "base/text.h"
#include "journal/call_parts.h"
#include "journal/member_state.h"
#include "origin.h"

#define POLLS_COMPARED 64   /* how far before a poll another one of the same entry is searched */
#define POLLS_SEARCHED 8000 /* for the first one that shows a divergence */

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

/* Several members can lose the same write in one crash, so a majority is the weakest evidence. */
static size_t find_odd_member(const struct inquiry *q, int64_t since_ns)
{
    const struct divergence_told *d = &q->scene->diverged;
    const struct call *cause = d->certain ? inquiry_call(q, d->calls[0]) : NULL;
    const char *words = NULL;
    const bool applier_reloaded =
        inquiry_first_reload(q, d->applied_by, since_ns, q->origin.to_ns, &words) != NEVER_NS;
    const bool skipper_reloaded =
        inquiry_first_reload(q, d->skipped_by, since_ns, q->origin.to_ns, &words) != NEVER_NS;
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

/* True if a poll of the other member shows that this one should have another revision. */
static bool is_refuted(const struct applied_poll *poll, const struct applied_poll *other)
{
    return poll->epoch == other->epoch && poll->revision != 0 && other->revision != 0 &&
           ((other->index <= poll->index && other->revision > poll->revision) ||
            (other->index >= poll->index && other->revision < poll->revision));
}

/* Narrows the interval to the time between the odd member's last poll that agrees with the other
 * member's, and its first that cannot. Returns false if the polls do not show these. */
static bool narrow_by_polls(struct inquiry *q, size_t odd, size_t other)
{
    const struct applied_poll *polls = q->journal->polls.items;
    size_t end = q->journal->polls.count;
    int64_t agreed_ns = NEVER_NS;
    while (end > 0 && polls[end - 1].time_ns > q->origin.to_ns + SEC_NS) {
        end--;
    }
    const size_t first = end > POLLS_SEARCHED ? end - POLLS_SEARCHED : 0;
    for (size_t i = first; i < end; i++) {
        for (size_t k = first; k < end && polls[i].member == odd; k++) {
            if (polls[k].member == other && is_refuted(&polls[i], &polls[k])) {
                q->origin.from_ns = agreed_ns != NEVER_NS ? agreed_ns : q->origin.from_ns;
                q->origin.to_ns = MIN(q->origin.to_ns, polls[i].time_ns);
                return agreed_ns != NEVER_NS;
            }
            if (polls[k].member == other && polls[k].index == polls[i].index &&
                polls[k].revision == polls[i].revision && polls[i].revision != 0) {
                agreed_ns = polls[i].time_ns;
            }
        }
    }
    return false;
}

/* Returns when the last poll of the member before this time was recorded; NEVER_NS: none was. */
static int64_t last_poll_ns(const struct inquiry *q, size_t member, int64_t time_ns)
{
    int64_t last_ns = NEVER_NS;
    ARRAY_EACH (poll, q->journal->polls) {
        last_ns = poll->member == member && poll->time_ns < time_ns ? poll->time_ns : last_ns;
    }
    return last_ns;
}

void inquire_divergence(struct inquiry *q)
{
    const struct scene *scene = q->scene;
    const struct divergence_told *d = &scene->diverged;
    const struct call *cause = d->certain ? inquiry_call(q, d->calls[0]) : NULL;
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
            ? text_printf(q->scene->mem, "lacks a write that %s applied",
                          inquiry_name(q, d->applied_by))
            : text_printf(q->scene->mem, "has a higher revision than %s after the same entries",
                          inquiry_name(q, d->skipped_by));
    const char *reload = NULL;
    const size_t other = odd == d->skipped_by ? d->applied_by : d->skipped_by;
    const bool is_narrowed = !d->explains && narrow_by_polls(q, odd, other);
    int64_t reload_ns = inquiry_last_reload(q, odd, q->origin.to_ns, &reload);
    if (!is_narrowed || reload_ns < q->origin.from_ns) {
        reload_ns = inquiry_first_reload(q, odd, is_narrowed ? q->origin.from_ns : since_ns,
                                         q->origin.to_ns, &reload);
    }
    if (!d->explains && reload_ns != NEVER_NS) {
        inquiry_narrow_to_reload(q, odd, reload_ns);
        why = text_printf(q->scene->mem, "%s; %s", why, reload);
    } else if (is_narrowed) {
        /* Polls are recorded only when they show a change. */
        if (last_poll_ns(q, odd, q->origin.to_ns) == q->origin.from_ns) {
            q->origin.from_ns = MAX(q->origin.from_ns, q->origin.to_ns - CLOSE_NS);
        }
        q->origin.acted_ns = q->origin.to_ns;
        reload_ns = inquiry_last_reload(q, odd, q->origin.to_ns, &reload);
        if (reload_ns != NEVER_NS) {
            const int64_t from_ns = q->origin.from_ns;
            inquiry_begin_at_reload(q, odd, reload_ns, q->origin.to_ns);
            q->origin.from_ns = from_ns;
            why = text_printf(q->scene->mem, "%s; before that, %s", why, reload);
        }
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

/* Returns the member that is to blame for the difference, or SIZE_MAX. Members that have reloaded
 * their state can lose the same change, so a majority does not count against one that has not. */
static size_t find_differing_member(struct inquiry *q)
{
    const char *words = NULL;
    size_t named = SIZE_MAX;
    uint64_t reloaded = 0;
    for (uint64_t rest = q->f->members; rest != 0; rest &= rest - 1) {
        const size_t i = (size_t)__builtin_ctzll(rest);
        named = q->origin.culprit == inquiry_name(q, i) ? i : named;
        reloaded |=
            inquiry_last_reload(q, i, q->journal->audit.began_ns, &words) >= q->origin.from_ns
                ? bit(i)
                : 0;
    }
    if (named == SIZE_MAX && __builtin_popcountll(q->f->members) == 1) {
        q->origin.why = "has the corrupt database";
        return (size_t)__builtin_ctzll(q->f->members);
    }
    if (__builtin_popcountll(reloaded) == 1 && (named == SIZE_MAX || reloaded != bit(named))) {
        q->origin.culprit = NULL;
        q->origin.why = text_printf(
            q->scene->mem,
            "they differ, and only %s has restarted or installed a snapshot since the last change",
            inquiry_name(q, (size_t)__builtin_ctzll(reloaded)));
        return SIZE_MAX;
    }
    return named;
}

/* The difference arose when a member applied the last change of the item, or loaded it again. */
void inquire_audit(struct inquiry *q)
{
    const struct journal *journal = q->journal;
    const struct subjects item = audited_item(q);
    const struct call *change = NULL;
    for (size_t i = journal->calls.calls.count; i-- > 0 && change == NULL;) {
        const struct call *call = &journal->calls.calls.items[i];
        change = changes_item(q, call, &item) ? call : NULL;
    }
    q->origin.from_ns = change != NULL ? change->sent_ns : journal->zero_ns;
    q->origin.acted_ns = change != NULL ? change->sent_ns : 0;
    q->origin.to_ns = journal->audit.began_ns;
    const size_t member = find_differing_member(q);
    const char *reload = NULL;
    const int64_t reload_ns =
        member != SIZE_MAX
            ? inquiry_first_reload(q, member, q->origin.from_ns, q->origin.to_ns, &reload)
            : NEVER_NS;
    if (member != SIZE_MAX) {
        inquiry_blame(q, member,
                      reload != NULL ? text_printf(q->scene->mem, "%s; %s", q->origin.why, reload)
                                     : q->origin.why);
    }
    if (q->f->row == rule_at(RULE_AUDIT_RESTART)) {
        q->origin.to_ns = q->f->time_ns;
    } else if (reload_ns != NEVER_NS) {
        inquiry_narrow_to_reload(q, member, reload_ns);
    } else if (member != SIZE_MAX && change != NULL && change->end == CALL_END_OK &&
               change->method != METHOD_LEASE_GRANT) {
        q->origin.to_ns = MIN(q->origin.to_ns, change->end_ns + CLOSE_NS);
    }
}

/* Configurations --------------------------------------------------------------------------------*/

bool inquire_configurations(struct inquiry *q, const struct journal *then, size_t leader)
{
    const struct member_view *l = &then->members[leader];
    for (size_t i = 0; i < then->member_count; i++) {
        const struct member_view *m = &then->members[i];
        if (!m->running || !config_has(&l->config, m->id) || !config_has(&m->config, m->id) ||
            m->applied != l->applied || config_same_members(&m->config, &l->config)) {
            continue;
        }
        const char *reload = NULL;
        const int64_t reload_ns = inquiry_last_reload(q, i, q->origin.to_ns, &reload);
        const char *why = text_printf(
            q->scene->mem,
            "has applied the same entries as the leader %s, but has a different configuration",
            inquiry_name(q, leader));
        if (reload_ns != NEVER_NS) {
            inquiry_narrow_to_reload(q, i, reload_ns);
            why = text_printf(q->scene->mem, "%s; %s", why, reload);
        }
        q->origin.members |= bit(leader);
        inquiry_blame(q, i, why);
        return true;
    }
    return false;
}
