/* The known bugs of etcd by which its periodic check raises the alarm CORRUPT. */
#include "base/fmt.h"
#include "etcd.h"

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
static struct bug_match match_false_alarm(struct journal *journal, int64_t from_ns, int64_t time_ns)
{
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
            return (struct bug_match){0};
        }
        compaction = first != NULL ? compaction : during;
        first = first != NULL ? first : it;
    }
    if (first == NULL || first->from_ns > time_ns || journal_divergence(journal).found ||
        !had_alarm(journal, from_ns > first->from_ns ? from_ns : first->from_ns, time_ns)) {
        return (struct bug_match){0};
    }
    return etcd_match(journal, BUG_FALSE_CORRUPT, first->member, first->from_ns,
                      journal_text(journal,
                                   "%s found different hashes at %s, during the compaction at "
                                   "revision %llu, and at no time without a compaction",
                                   first->name, etcd_seconds(journal, first->from_ns),
                                   (unsigned long long)compaction->number));
}

static struct bug_match match_other_cluster(struct journal *journal, int64_t from_ns, int64_t to_ns)
{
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
            return etcd_match(
                journal, BUG_CHECK_ASKS_OTHER_CLUSTER, check->member, check->from_ns,
                journal_text(journal,
                             "%s got an answer for the follower %llx at %s, which has "
                             "never run, while %s ran in another cluster",
                             check->name, (unsigned long long)check->number,
                             etcd_seconds(journal, check->from_ns), old->name));
        }
    }
    return (struct bug_match){0};
}

struct bug_match etcd_match_alarm(struct journal *journal, int64_t from_ns, int64_t to_ns)
{
    const struct bug_match match = match_other_cluster(journal, from_ns, to_ns);
    return is_match(&match) ? match : match_false_alarm(journal, from_ns, to_ns);
}

bool etcd_split_raised_alarm(const struct journal *journal)
{
    return journal->split != NULL &&
           incident_during(journal->incidents, INCIDENT_PEER_DIFFERS, SIZE_MAX,
                           journal->split->from_ns, INT64_MAX) != NULL;
}

/* The periodic check raises CORRUPT for a real divergence, too. */
void etcd_name_corrupt_alarm(struct journal *journal, struct failure *f)
{
    if (etcd_split_raised_alarm(journal)) {
        f->match = journal->split->match;
        return;
    }
    f->match = etcd_match_alarm(journal, 0, INT64_MAX);
    if (f->match.bug != NULL) {
        fmt(f->match.undecided, sizeof(f->match.undecided),
            "further refusals for the alarm CORRUPT are not checked");
    }
}
