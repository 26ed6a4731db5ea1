/* Finds the outcome of a run in its journal and figures.
 *
 * An outage is measured for the worst-affected client group. It is the longest time in which that
 * group got no response, had no successful write, or had no client that held its lock, lease or
 * leadership. Time in which the cluster had no leader also counts. These do not make the outcome
 * worse:
 *
 * - periods in which no client sent a request;
 * - requests that were rejected as invalid, if `random-*` workloads provoke such errors on purpose;
 * - random faults that found no member to hit, or that the platform does not support, as long as
 *   it supports some of the others. */
#include "impl.h"

#include "base/each.h"
#include "base/fmt.h"
#include "base/text.h"
#include "figures/no_space.h"
#include "journal/call_parts.h"
#include "responses/responses.h"
#include "rules/table.h"
#include "watch_blindness.h"

/* So many last writes have to fail before a cluster with a leader counts as not serving. A single
 * one may only have met a faulty member. */
#define LAST_WRITES 3

static int64_t larger(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static bool last_writes_failed(const struct journal *journal)
{
    size_t failed = 0;
    for (size_t i = journal->ops.count; i-- > 0 && failed < LAST_WRITES;) {
        const struct op *op = &journal->ops.items[i];
        if (op->service != SERVICE_WRITES || op->settling || !request_ended(journal, op) ||
            !request_shows_cluster(journal, op)) {
            continue;
        }
        if (op->outcome == LOAD_OK || responses_checks_error(slice_str(op->result)) ||
            op->return_ns < journal->end_ns - journal->oracle.bound_ns) {
            break;
        }
        failed++;
    }
    return failed == LAST_WRITES;
}

static enum recovery recovery_of(const struct journal *journal, bool serves)
{
    if (journal->settle.done && journal->settle.healed == 0) {
        return RECOVERY_NO_QUORUM;
    }
    if (journal->settle.timed_out) {
        return RECOVERY_NO_PROGRESS;
    }
    return no_space_remains(journal) ? RECOVERY_NO_SPACE
           : serves                  ? RECOVERY_SERVES
           : journal->settle.done    ? RECOVERY_AFTER_REPAIR
                                     : RECOVERY_NOT_TRIED;
}

static void find_service(const struct journal *journal, struct run_outcome *o)
{
    const struct measuring whole = {.from_ns = journal->zero_ns, .to_ns = journal->end_ns};
    /* The settle phase makes its first changes at the instant at which the timeline ends. */
    bool settled = journal->settle.done || journal->settle.healed != 0;
    int64_t last_ns = larger(journal->end_ns - (settled ? 1 : 0), journal->zero_ns);
    const struct oracle_sample *last = journal_sample_at(journal, last_ns);
    struct reigns reigns = reigns_of(journal);
    bool sees_roles = journal_can(journal, SEES_ROLES);
    bool led = !sees_roles;
    o->lacks_roles = !sees_roles;
    for (size_t i = 0; sees_roles && i < reigns.count && reigns.items[i].time_ns <= last_ns; i++) {
        const struct reign *reign = &reigns.items[i];
        int64_t to_ns = i + 1 < reigns.count ? reign[1].time_ns : INT64_MAX;
        led = reign->leader != SIZE_MAX;
        o->leaderless_ns =
            larger(o->leaderless_ns, led ? 0 : figure_overlap_ns(&whole, reign->time_ns, to_ns));
    }
    mem_free(journal->mem, reigns.items);
    if (last == NULL || (journal->end_ns == journal->zero_ns && !journal->settle.done)) {
        return;
    }
    o->voters = last->newest.voter_count;
    for (size_t i = 0; i < journal->member_count; i++) {
        o->voters_up += (last->running & bit(i)) != 0 && config_votes(&last->newest, last->ids[i]);
    }
    o->recovery = recovery_of(journal, led && last->answer.writes != ORACLE_NEVER &&
                                           !last_writes_failed(journal));
    if (o->recovery != RECOVERY_NO_SPACE) {
        const struct no_space periods = no_space_of(journal);
        o->harms[HARM_WAS_FULL] = no_space_during(&periods, journal->zero_ns, journal->end_ns);
        mem_free(journal->mem, periods.items);
    }
}

/* Returns the longest outage that is no harm: the oracle's bound, which has room for a fail-over.
 * It ends at etcdctl's timeout, or else longer election timeouts would seem to cure any outage. */
static int64_t harmless_ns(const struct journal *journal)
{
    return journal->oracle.bound_ns < 5 * SEC_NS ? journal->oracle.bound_ns : 5 * SEC_NS;
}

static void note_time(const struct journal *journal, int64_t ns, int64_t *harm)
{
    *harm = ns > harmless_ns(journal) ? larger(*harm, ns) : *harm;
}

static bool has_failed(const struct journal *journal, const struct op *op, bool random)
{
    if (!request_ended(journal, op)) {
        return op->service != SERVICE_COUNT; /* the other kinds wait on purpose */
    }
    return op->outcome != LOAD_OK && !(random && request_was_invalid(op));
}

/* True if requests of the group kept failing for longer than harmless_ns, without a break of
 * half of it. Others may have succeeded between them, as with one unreachable member. */
static bool keeps_failing(const struct journal *journal, size_t group, bool random)
{
    const struct measuring whole = {
        .journal = journal, .from_ns = journal->zero_ns, .to_ns = journal->end_ns};
    int64_t patience_ns = request_patience_ns(&whole, group);
    int64_t bound_ns = harmless_ns(journal);
    int64_t first_ns = 0;
    int64_t last_ns = NEVER_NS;
    for (size_t i = 0; i < journal->ops.count; i++) {
        const struct op *op = &journal->ops.items[i];
        if (!has_failed(journal, op, random) || !request_counts(&whole, op, group, patience_ns)) {
            continue;
        }
        first_ns = op->call_ns - bound_ns / 2 > last_ns ? op->call_ns : first_ns;
        last_ns = op->call_ns;
        if (last_ns - first_ns > bound_ns) {
            return true;
        }
    }
    return false;
}

static void take_requests(const struct journal *journal, size_t group, int64_t requests,
                          struct run_outcome *o)
{
    const struct measuring whole = {
        .journal = journal, .from_ns = journal->zero_ns, .to_ns = journal->end_ns};
    int64_t patience_ns = request_patience_ns(&whole, group);
    bool random = requests_are_random(journal);
    int64_t failed = 0;
    ARRAY_EACH (op, journal->ops) {
        failed += request_counts(&whole, op, group, patience_ns) && has_failed(journal, op, random);
    }
    int64_t failed_ppm = SHARE_WHOLE - (requests - failed) * SHARE_WHOLE / requests;
    int64_t timeline_ns = journal->end_ns - journal->zero_ns;
    o->requests += requests;
    o->failed_requests += failed;
    /* Scattered failures count like an outage that would cost the same share. */
    if (timeline_ns / SHARE_WHOLE * failed_ppm > harmless_ns(journal) || failed == requests ||
        (failed > 0 && keeps_failing(journal, group, random))) {
        o->harms[HARM_FAILED_REQUESTS] = larger(o->harms[HARM_FAILED_REQUESTS], failed_ppm);
    }
}

static void take_figures(const struct journal *journal, const struct figures *figures,
                         struct run_outcome *o)
{
    for (size_t i = 0; i < figures->list.count; i++) {
        const struct figure *f = &figures->list.items[i];
        if (f->kind == FIGURE_WRITE_OUTAGE && f->group == GROUP_CLUSTER) {
            o->outage_ns = f->value;
        } else if (f->kind == FIGURE_REQUESTS) {
            take_requests(journal, f->group, f->value, o);
        } else if (f->kind == FIGURE_HOLD_LOSSES) {
            const struct load_spec *load = &journal->s->loads[f->group];
            int64_t *lost = load->hold == HOLD_LEASE  ? &o->lost_leases
                            : load->hold == HOLD_LOCK ? &o->lost_locks
                                                      : &o->lost_leaderships;
            *lost = larger(*lost, 0) + f->value;
        } else if (f->kind == FIGURE_MISSED_EVENTS) {
            o->missed_events = larger(o->missed_events, f->value);
        } else if (f->kind == FIGURE_WATCH_STALENESS || f->kind == FIGURE_WATCH_DELAY_MAX) {
            note_time(journal, f->value, &o->harms[HARM_STALE_WATCH]);
        } else if (f->kind == FIGURE_LOST_LEASES && f->value > 0) {
            o->lost_leases = larger(o->lost_leases, 0) + f->value;
        } else if (f->kind == FIGURE_CANCELED_WATCHES && f->value > 0) {
            o->harms[HARM_CANCELED_WATCHES] +=
                app_harmful_cancellations(journal, f->group, harmless_ns(journal));
        } else if (f->kind == FIGURE_WATCH_LAG && f->value > harmless_ns(journal)) {
            note_time(journal, app_rated_watch_lag_ns(journal, f->group, harmless_ns(journal)),
                      &o->harms[HARM_APP_WATCH_LAG]);
        } else if (f->kind == FIGURE_UNSERVED) {
            note_time(journal, f->value, &o->harms[HARM_APP_UNSERVED]);
        } else if (f->kind == FIGURE_CALLS_FAILED &&
                   app_calls_keep_failing(journal, f->group, harmless_ns(journal))) {
            o->harms[HARM_APP_FAILED_CALLS] += f->value + app_denied_calls(journal, f->group);
        } else if (f->kind == FIGURE_SEVERAL_LEADERS) {
            o->harms[HARM_SEVERAL_LEADERS] = larger(o->harms[HARM_SEVERAL_LEADERS], f->value);
        }
    }
    find_longest_wait(journal, figures, o);
    note_time(journal, o->wait_ns, &o->harms[HARM_OUTAGE]);
    note_time(journal, larger(o->outage_ns, o->leaderless_ns), &o->harms[HARM_OUTAGE]);
}

/* A broken rule proves one loss, also of a client that the figures do not cover. */
static void take_failures(const struct journal *journal, struct run_outcome *o)
{
    for (size_t i = 0; i < journal->failures.count; i++) {
        const struct failure *f = &journal->failures.items[i];
        size_t rule = rule_number(f->row);
        int64_t *lost = rule == RULE_NOT_DURABLE || rule == RULE_LOST_WRITE ? &o->lost_writes
                        : rule == RULE_WATCH_MISSING                        ? &o->missed_events
                        : rule == RULE_LEASE_EARLY                          ? &o->lost_leases
                                                                            : NULL;
        if (lost != NULL) {
            *lost = larger(*lost, 1);
            o->losses_are_least = true;
        }
        o->harms[HARM_UNSAFE] |= f->verdict == VERDICT_UNSAFE;
        o->harms[HARM_APPLICATION] |=
            f->verdict == VERDICT_UNMET && slice_starts_with(slice_str(f->row->id), "application/");
        o->harms[HARM_DOWN_AT_FAILURE] |=
            o->recovery == RECOVERY_NOT_TRIED &&
            (f->verdict == VERDICT_ABORTED || f->verdict == VERDICT_STALLED);
    }
}

/* What a warning has done to clients is in the other harms. */
static bool has_unmet_check(const struct journal *journal, enum verdict least)
{
    ARRAY_EACH (f, journal->failures) {
        if (f->acceptance != ACCEPTED_AS_WARNING && f->row != rule_at(RULE_NO_GAP) &&
            f->verdict >= least) {
            return true;
        }
    }
    return false;
}

static void copy_reason(const char *reason, struct mem *mem, struct outcome_exit *exit)
{
    struct buf line = {.mem = mem};
    text_printable(&line, slice_of(reason, strcspn(reason, "\n")));
    /* The middle of a long line is left out, because its end often has the deciding values. */
    size_t head = line.len;
    size_t tail = line.len;
    if (line.len >= sizeof(exit->reason)) {
        tail = line.len - sizeof(exit->reason) / 3;
        head = sizeof(exit->reason) - sizeof(" ... ") - (line.len - tail);
        while (head > 0 && (line.ptr[head] & 0xC0) == 0x80) {
            head--; /* to the start of a UTF-8 character */
        }
        while (tail < line.len && (line.ptr[tail] & 0xC0) == 0x80) {
            tail++;
        }
    }
    const char *text = buf_cstr(&line);
    fmt(exit->reason, sizeof(exit->reason), "%.*s%s%s", (int)head, text, head < tail ? " ... " : "",
        text + tail);
    buf_fini(&line);
}

static void take_exits(const struct journal *journal, size_t member, struct run_outcome *o)
{
    const struct member_exit *first = NULL;
    size_t times = 0;
    for (size_t i = 0; i < journal->exits.count; i++) {
        const struct member_exit *e = &journal->exits.items[i];
        if (e->member == member) {
            first = first == NULL || (first->code == 0 && e->code != 0) ? e : first;
            times++;
        }
    }
    if (first == NULL) {
        return;
    }
    o->harms[HARM_EXITS] += first->code != 0;
    if (o->exit_count++ < OUTCOME_EXITS_MAX) {
        struct outcome_exit *exit = &o->exits[o->exit_count - 1];
        *exit = (struct outcome_exit){
            .time_ns = journal_time(journal, first->time_ns), .code = first->code, .times = times};
        fmt(exit->member, sizeof(exit->member), "%s", journal->members[member].spec->name);
        bool removed = first->code == 0 && !config_has(&journal->newest, first->id);
        copy_reason(removed ? "it was removed" : first->reason, journal->mem, exit);
    }
}

static void take_audit(const struct audit_record *audit, struct run_outcome *o)
{
    uint64_t needed = bit(STATE_LEASE) | bit(STATE_USER) | bit(STATE_ROLE);
    int64_t lost = 0;
    for (enum state_kind kind = 0; kind < STATE_KINDS; kind++) {
        lost += (int64_t)audit->lost[kind];
    }
    if (lost > 0 || (audit->compared_changes && (audit->covered & needed) == needed &&
                     o->harms[HARM_UNSAFE] == 0)) {
        o->lost_changes = o->harms[HARM_LOST_CHANGES] = lost;
    }
}

static bool has_call_with_error(const struct journal *journal, int error)
{
    ARRAY_EACH (call, journal->calls.calls) {
        if (call_has_error(call, error, journal->mem)) {
            return true;
        }
    }
    return false;
}

/* True if the run may have gone better than it would have with the omitted step or flag. A random
 * fault that is left out or misses is just one that the seed has not picked. */
static bool omission_matters(const struct journal *journal, const struct not_done *entry)
{
    switch (entry->kind) {
    case NOT_DONE_RENAMED:
    case NOT_DONE_REPLACED:
    case NOT_DONE_OTHER_LINKS:
    case NOT_DONE_UNREACHED: return false;
    case NOT_DONE_NOT_DRAWN:
        return journal->s->step_count == journal->given->step_count && !journal->given->swarm;
    case NOT_DONE_LIMITED:
    case NOT_DONE_NO_MEMBER:
    case NOT_DONE_NO_EFFECT: return entry->line != 0;
    case NOT_DONE_DROPPED:
        if (entry->flag != NULL && strcmp(entry->flag, "max-learners") == 0) {
            return has_call_with_error(journal, ERR_ETCD_TOO_MANY_LEARNERS);
        }
        return true;
    default: return true;
    }
}

struct run_outcome outcome_unknown(void)
{
    return (struct run_outcome){.harms[HARM_UNCHECKED] = 1,
                                .outage_ns = NOT_MEASURED,
                                .lost_writes = NOT_MEASURED,
                                .lost_changes = NOT_MEASURED,
                                .wait_ns = NOT_MEASURED,
                                .lost_leases = NOT_MEASURED,
                                .lost_locks = NOT_MEASURED,
                                .lost_leaderships = NOT_MEASURED,
                                .missed_events = NOT_MEASURED};
}

struct run_outcome outcome_of_run(const struct journal *journal, const struct figures *figures)
{
    struct run_outcome o = outcome_unknown();
    if (journal->member_count > 0) {
        find_service(journal, &o);
    } else {
        o.recovery = RECOVERY_NO_CLUSTER;
    }
    take_figures(journal, figures, &o);
    count_command_losses(journal, &o);
    note_time(journal, command_watch_delay_ns(journal), &o.harms[HARM_STALE_WATCH]);
    note_time(journal, longest_watch_blindness_ns(journal), &o.harms[HARM_APP_WATCH_LAG]);
    take_failures(journal, &o);
    count_lost_writes(journal, &o);
    take_audit(&journal->audit, &o);
    if (journal->system->has_only_keys) {
        o.lost_changes = 0;
    }
    o.has_other_clients = has_other_clients(journal);
    o.has_unseen_clients = history_lacks_calls(journal);
    for (size_t i = 0; i < journal->member_count; i++) {
        take_exits(journal, i, &o);
    }
    for (size_t i = 1; i < journal->epochs.count; i++) {
        o.harms[HARM_SPLIT_BRAIN] |= epoch_rival(journal, i) != SIZE_MAX;
    }
    for (size_t i = 0; i < journal->not_done.count; i++) {
        o.harms[HARM_NOT_DONE] += omission_matters(journal, &journal->not_done.items[i]);
    }
    o.harms[HARM_DOWN] = o.recovery == RECOVERY_NO_QUORUM || o.recovery == RECOVERY_NO_PROGRESS;
    o.harms[HARM_NO_SPACE] = o.recovery == RECOVERY_NO_SPACE;
    o.harms[HARM_DOWN_AT_END] =
        o.recovery == RECOVERY_AFTER_REPAIR ||
        (o.recovery == RECOVERY_NOT_TRIED && o.harms[HARM_DOWN_AT_FAILURE] == 0);
    o.harms[HARM_LOST_WRITES] = larger(o.lost_writes, 0);
    o.harms[HARM_LOST_LEASES] = larger(o.lost_leases, 0);
    o.harms[HARM_LOST_LOCKS] = larger(o.lost_locks, 0);
    o.harms[HARM_LOST_LEADERSHIPS] = larger(o.lost_leaderships, 0);
    o.harms[HARM_MISSED_EVENTS] = larger(o.missed_events, 0);
    bool ignores_load = journal->s->grades_applications && keep_harms_of_applications(figures, &o);
    bool lacks_final_read = journal->member_count > 0 && o.lost_writes == NOT_MEASURED;
    bool unconfirmed = !journal_goes_on(journal) || (lacks_final_read && !ignores_load);
    bool is_bad = outcome_grade(&o) == GRADE_BAD;
    const bool has_failed = has_unmet_check(journal, VERDICT_UNMET);
    unconfirmed |= !has_failed && has_unmet_check(journal, VERDICT_PASS);
    o.harms[HARM_UNCHECKED] = unconfirmed && !is_bad;
    o.harms[HARM_FAILED_CHECK] = has_failed && !unconfirmed && !is_bad;
    if (outcome_grade(&o) == GRADE_GOOD) {
        note_time(journal, worst_case_unserved_ns(journal, figures), &o.harms[HARM_MAYBE_UNSERVED]);
    }
    return o;
}
