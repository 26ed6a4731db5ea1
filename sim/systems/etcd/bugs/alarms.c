/* The known bugs of etcd that concern alarms, corruption checks and the quota. */
#include "base/text.h"
#include "evidence.h"
#include "journal/call_parts.h"

/* The hashes that a check compares are at most this old. */
#define HASH_CHECK_NS SEC_NS

/* Since 3.6 etcd does not log its alarms, so only its refusals show them. */
static bool had_alarm(struct journal *journal, int64_t from_ns, int64_t to_ns)
{
    bool had =
        incident_during(journal->incidents, INCIDENT_ALARM, SIZE_MAX, from_ns, to_ns) != NULL;
    for (size_t i = 0; i < journal->calls.calls.count && !had; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        had = call->end != CALL_END_OK && call->sent_ns <= to_ns && call->end_ns >= from_ns &&
              slice_eq_str(error_of(journal, call), err_text(ERR_ETCD_CORRUPT));
    }
    return had;
}

/* The hashes of members that have really diverged also differ when no compaction runs. */
static struct bug_match match_false_alarm(const struct bug *bug, struct journal *journal,
                                          const struct symptom *s)
{
    int64_t from_ns = s->from_ns;
    int64_t time_ns = s->to_ns;
    const struct incidents *all = journal->incidents;
    const struct incident *first = NULL;
    const struct incident *compaction = NULL;
    ARRAY_EACH (it, *all) {
        if (it->kind != INCIDENT_OTHER_HASH) {
            continue;
        }
        const struct incident *during = incident_during(all, INCIDENT_COMPACTION, SIZE_MAX,
                                                        it->from_ns - HASH_CHECK_NS, it->from_ns);
        if (during == NULL) {
            return NO_MATCH;
        }
        compaction = first != NULL ? compaction : during;
        first = first != NULL ? first : it;
    }
    if (first == NULL || first->from_ns > time_ns || journal_divergence(journal).found ||
        !had_alarm(journal, from_ns > first->from_ns ? from_ns : first->from_ns, time_ns)) {
        return NO_MATCH;
    }
    return etcd_match(journal, bug, first->member, first->from_ns,
                      text_printf(journal->mem,
                                  "%s found different hashes at %s, during the compaction at "
                                  "revision %llu, and at no time without a compaction",
                                  first->name, etcd_seconds(journal, first->from_ns),
                                  (unsigned long long)compaction->number));
}

static struct bug_match match_other_cluster(const struct bug *bug, struct journal *journal,
                                            const struct symptom *s)
{
    int64_t from_ns = s->from_ns;
    int64_t to_ns = s->to_ns;
    const struct incidents *all = journal->incidents;
    const struct incident *alarm = incident_during(all, INCIDENT_CORRUPT, SIZE_MAX, from_ns, to_ns);
    const struct incident *check =
        alarm != NULL ? incident_during(all, INCIDENT_PEER_DIFFERS, SIZE_MAX, 0, alarm->from_ns)
                      : NULL;
    for (size_t i = 0; check != NULL && i < journal->boots.count; i++) {
        const struct boot_seen *boot = &journal->boots.items[i];
        check =
            boot->member == check->number && boot->time_ns <= journal_time(journal, check->from_ns)
                ? NULL
                : check;
    }
    for (size_t m = 0; check != NULL && m < journal->member_count; m++) {
        const struct incident *old =
            incident_during(all, INCIDENT_PROCESS, m, check->from_ns, check->from_ns);
        if (old != NULL && epoch_of_machine(journal, m, check->from_ns) !=
                               epoch_of_machine(journal, check->member, check->from_ns)) {
            return etcd_match(journal, bug, check->member, check->from_ns,
                              text_printf(journal->mem,
                                          "%s got a response for the follower %llx at %s, which "
                                          "has never run, while %s ran in another cluster",
                                          check->name, (unsigned long long)check->number,
                                          etcd_seconds(journal, check->from_ns), old->name));
        }
    }
    return NO_MATCH;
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
static struct responses_split *lifted_for(const struct bug *bug, struct journal *journal,
                                          const struct divergence *d, uint32_t index)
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
            const char *evidence = text_printf(
                journal->mem,
                "%s applied a %s during the alarm %s of %s, after a change of the other alarm; %s "
                "did not, and has loaded the alarms from its database",
                name_of_member(journal, d->applied_by), call_method_name(call->method),
                alarms[i].name, etcd_seconds(journal, raised_ns), loads->name);
            struct responses_split *split =
                etcd_split_of(journal, bug, d->applied_by, changed_ns, evidence);
            split->call = index;
            return split;
        }
    }
    return NULL;
}

static struct responses_split *lifted_alarm(const struct bug *bug, struct journal *journal,
                                            const struct symptom *s)
{
    const struct divergence *d = s->divergence;
    if (d->call == CALL_NONE) {
        return NULL;
    }
    struct responses_split *split = lifted_for(bug, journal, d, d->call);
    for (size_t i = 0; split == NULL && i <= d->rivals && i < DIVERGENCE_FITTING_MAX; i++) {
        split = lifted_for(bug, journal, d, d->fitting[i]);
    }
    return split;
}

static struct responses_split *lifted_for_rival(const struct bug *bug, struct journal *journal,
                                                const struct symptom *s)
{
    struct divergence d = *s->divergence;
    d.call = s->first_choice;
    return lifted_for(bug, journal, &d, s->divergence->call);
}

/* The database has the end of the alarm, but an index from before the refused write. */
static struct responses_split *replayed_after_alarm(const struct bug *bug, struct journal *journal,
                                                    const struct symptom *s)
{
    const struct divergence *d = s->divergence;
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
    const char *evidence = text_printf(
        journal->mem,
        "the %s of %s was refused during the alarm NOSPACE; %s applied the end of that alarm, "
        "restarted at %s, and has the write",
        call_method_name(call->method), call->route->client->name, alarm->name,
        etcd_seconds(journal, start_ns));
    return etcd_split_of(journal, bug, d->applied_by, call->sent_ns, evidence);
}

static struct bug_match match_nested(const struct bug *bug, struct journal *journal,
                                     const struct symptom *s)
{
    return etcd_match(
        journal, bug, s->member, s->call->end_ns,
        text_printf(
            journal->mem,
            "without its nested transactions, the request costs %llu, which the quota permits",
            (unsigned long long)s->flat_cost));
}

static const struct bug rows[] = {
    {.name = "false-corrupt-alarm",
     .what = "without live keys the hash changes during a compaction, so the periodic check raises "
             "CORRUPT on a healthy member",
     .scenario = "etcd-false-corrupt-alarm",
     .evidence = "the members have logged different hashes only while one of them was compacting, "
                 "and their revisions and responses agree",
     .needs = WITH_HASH_CHECK,
     .avoided_by = AVOIDING(PERIODIC_HASH_CHECK),
     .claims = CLAIMS(
         {.symptoms = SYMPTOM_CORRUPT_ALARM | STALLS, .recognise = match_false_alarm, .rank = 2})},
    {.name = "compaction-at-zero-alarms",
     .since = {"3.5.5"},
     .what =
         "after a compaction at revision 0, the periodic check raises CORRUPT on a healthy member",
     .scenario = "etcd-compaction-at-zero-alarms",
     .evidence = "the cluster refuses requests after the leader's check has compared its compact "
                 "revision -1 with a follower's 0, or HashKV of the newest revision shows -1 after "
                 "such a compaction",
     .avoided_by = AVOIDING(PERIODIC_HASH_CHECK),
     .claims = CLAIMS(
         {.deviation = DEVIATION_HASH_BEFORE_COMPACTION, .allows = as_reported},
         {.signature = {"oracle/must/refusal", .error = ERR_ETCD_CORRUPT, .of_any_member = true,
                        .during = {INCIDENT_HASH_OF_ZERO, 60 * MIN_NS}}},
         {.signature = {"settle/no-progress", .of_any_member = true,
                        .during = {INCIDENT_HASH_OF_ZERO, 2 * SEC_NS}}})},
    {.name = "corruption-check-asks-other-cluster",
     .issue = 15548,
     .fixed = {"3.4.28", "3.5.10"},
     .what = "the periodic check takes the hash of another cluster's member at the address of a "
             "follower, and raises CORRUPT",
     .scenario = "etcd-corruption-check-asks-other-cluster",
     .evidence =
         "the follower that differs has never run, while a member of an earlier cluster does",
     .needs = WITH_HASH_CHECK,
     .claims = CLAIMS({.symptoms = SYMPTOM_CORRUPT_ALARM | STALLS,
                       .recognise = match_other_cluster,
                       .rank = 1})},
    {.name = "alarm-lifts-other-alarm",
     .fixed = {"3.6.0"},
     .what = "raising or disarming one alarm lifts the other one until a restart, so the members "
             "can diverge",
     .scenario = "etcd-alarm-lifts-other-alarm",
     .evidence = "a member applied a write during an alarm, after a change of the other alarm; the "
                 "member that lacks it has restarted or got a snapshot",
     .impact = IMPACT_DIVERGES,
     .avoided_by = AVOIDING(TWO_ALARMS),
     .claims = CLAIMS({.symptoms = SYMPTOM_DIVERGENCE, .splits = lifted_alarm, .rank = 2},
                      {.symptoms = SYMPTOM_RIVAL_CALL, .splits = lifted_for_rival, .rank = 2})},
    {.name = "write-refused-by-alarm-applied",
     .fixed = {"3.5.0"},
     .what = "a member that restarts after the NOSPACE alarm applies a write that all had refused, "
             "so the members diverge",
     .scenario = "etcd-write-refused-by-alarm-applied",
     .evidence = "the write was refused during the alarm, and the member that has it has restarted "
                 "since it applied the end of that alarm",
     .impact = IMPACT_DIVERGES,
     .claims = CLAIMS({.symptoms = SYMPTOM_DIVERGENCE | SYMPTOM_RIVAL_CALL,
                       .splits = replayed_after_alarm,
                       .rank = 3})},
    {.name = "quota-ignores-nested-txn",
     .pull = 22134,
     .fixed = {"3.5.33", "3.6.14", "3.7.1"},
     .what = "puts in a nested transaction succeed although they exceed --quota-backend-bytes",
     .scenario = "etcd-quota-ignores-nested-txn",
     .needs_votes = true,
     .evidence = "the transaction fits into the quota without its nested transactions",
     .claims = CLAIMS({.symptoms = SYMPTOM_NESTED_OVER_QUOTA, .recognise = match_nested})},
};

const struct bug_subject alarms_bugs = {rows, COUNT(rows)};
