/* The known bugs of etcd by which a member restarts wrongly after a snapshot from its leader. */
#include "evidence.h"

static struct responses_split *old_database(const struct bug *bug, struct journal *journal,
                                            const struct symptom *s)
{
    const struct incident *process = s->process;
    const struct divergence *d = s->divergence;
    const struct incident *found =
        incident_during(journal->incidents, INCIDENT_OLD_DATABASE, process->member,
                        process->from_ns, process->from_ns);
    if (found == NULL || !d->found || d->skipped_by != process->member ||
        proven_ns(d) < process->from_ns) {
        return NULL;
    }
    const char *evidence = journal_text(
        journal,
        "%s started at %s with a database that has the index of its snapshot, although the "
        "snapshot's own database still lies beside it",
        process->name, etcd_seconds(journal, process->from_ns));
    return etcd_split_of(journal, bug, process->member, process->from_ns, evidence);
}

/* The WAL has a gap after the older snapshot. Raft or the WAL's reader then rejects an index. */
static struct bug_match older_snapshot(const struct bug *bug, struct journal *journal,
                                       const struct symptom *s)
{
    const struct incidents *all = journal->incidents;
    const struct incident *process = s->process;
    const struct incident *taken = incident_during(all, INCIDENT_BOOT_SNAPSHOT, process->member,
                                                   process->from_ns, process->to_ns);
    const struct incident *saved =
        incident_during(all, INCIDENT_SNAPSHOT_SAVED, process->member, INT64_MIN, process->from_ns);
    if (taken == NULL || saved == NULL || taken->number == 0 || taken->number >= saved->number ||
        !mentions(s->failure->details, "out of range")) {
        return NO_MATCH;
    }
    return match_exit(bug, journal, s,
                      journal_text(journal,
                                   "restarted from its snapshot at entry %llu, although it had "
                                   "saved the leader's at entry %llu",
                                   (unsigned long long)taken->number,
                                   (unsigned long long)saved->number));
}

static const struct bug rows[] = {
    {.name = "old-database-returns",
     .since = {"3.5.0"},
     .what = "after a power failure that undoes the rename of a snapshot's database, a follower "
             "takes its old database for current, and silently lacks the writes in between",
     .scenario = "etcd-old-database-returns",
     .needs_votes = true,
     .evidence = "the member starts with a database that has the index of its snapshot while that "
                 "snapshot's .snap.db file still exists, and it then has fewer revisions or panics "
                 "about an unknown member",
     .unnamed = "other effects of missing members, users or leases",
     .impact = IMPACT_DIVERGES,
     .needs = WITH_SEVERAL_MEMBERS,
     .claims = CLAIMS({.symptoms = SYMPTOM_PROCESS_START, .splits = old_database},
                      {.signature = {"node/exit/", .texts = {"member unknown"},
                                     .beside = {INCIDENT_OLD_DATABASE, 0}}})},
    {.name = "older-snapshot-saved-last",
     .since = {"3.7.0"},
     .what =
         "a follower that saves its own snapshot after a newer one from the leader never starts "
         "again if it stops before its next snapshot",
     .scenario = "etcd-older-snapshot-saved-last",
     .evidence = "the member has restarted from an older snapshot than the last one that it got "
                 "from a leader, and exits because an index is out of range",
     .needs = WITH_SEVERAL_MEMBERS,
     .claims = CLAIMS({.symptoms = SYMPTOM_EXIT, .recognise = older_snapshot})},
};

const struct bug_subject snapshots_bugs = {rows, COUNT(rows)};
