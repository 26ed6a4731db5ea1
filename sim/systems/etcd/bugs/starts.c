/* The known bugs of etcd that concern members that start, restart or stop.
 *
 * A stall matches a bug only if the bug's cause has lasted for STALL_NS. With a small election
 * timeout a run can miss a deadline sooner, and the stall may then count as new. Conversely, a new
 * bug can be mistaken for join-waits-for-version, which cannot see which peer a member asks. */
#include "base/text.h"
#include "evidence.h"

/* The claims of a bug that makes a starting member wait. */
#define START_WAIT(order)                                                 \
    CLAIMS(                                                               \
        {.symptoms = STALLS | SYMPTOM_ENDLESS_WAIT | SYMPTOM_LATE_MEMBER, \
         .recognise = match_start_waits,                                  \
         .rank = (order)},                                                \
        {.symptoms = SYMPTOM_FAILURE, .place = "silent-member", .recognise = match_start_waits})

static struct bug_match early_compaction(const struct bug *bug, struct journal *journal,
                                         const struct symptom *s)
{
    const char *words = s->failure->details;
    bool fits = mentions(words, "nil pointer") && mentions(words, "v3compactor.") &&
                !has_served(journal, s->process->member, s->process->from_ns, s->failure->time_ns);
    return fits ? match_exit(bug, journal, s,
                             "dereferenced a nil pointer in a call from its compactor, before it "
                             "served clients")
                : NO_MATCH;
}

/* True if the member knew no leader at some moment between the times. */
static bool lacked_leader(const struct journal *journal, size_t member, int64_t from_ns,
                          int64_t to_ns)
{
    bool lacked = false;
    for (size_t i = 0; i < journal->roles.count && journal->roles.items[i].time_ns <= to_ns; i++) {
        const struct role_change *c = &journal->roles.items[i];
        if (c->member == member) {
            lacked = c->leader == 0 || (lacked && c->time_ns > from_ns);
        }
    }
    return lacked;
}

static struct bug_match match_dead_stream(const struct bug *bug, struct journal *journal,
                                          const struct symptom *s)
{
    int64_t from_ns = s->from_ns;
    int64_t to_ns = s->to_ns;
    const struct incidents *all = journal->incidents;
    ARRAY_EACH (it, *all) {
        if (it->kind != INCIDENT_STREAM || it->from_ns > from_ns || it->to_ns < from_ns + SEC_NS) {
            continue;
        }
        size_t peer = journal_find_ever(journal, it->number);
        const struct incident *off =
            peer != SIZE_MAX ? incident_during(all, INCIDENT_POWER_OFF, peer, it->from_ns, from_ns)
                             : NULL;
        if (off != NULL && off->from_ns > it->from_ns &&
            incident_during(all, INCIDENT_PROCESS, peer, to_ns, to_ns) != NULL &&
            /* A peer that has not started Raft has no votes to send. */
            incident_during(all, INCIDENT_OPENING, peer, to_ns, to_ns) == NULL &&
            lacked_leader(journal, it->member, from_ns, to_ns)) {
            return etcd_match(journal, bug, it->member, from_ns,
                              text_printf(journal->mem,
                                          "%s had no leader, and still read the stream that it had "
                                          "from %s before the power failure of %s",
                                          it->name, off->name,
                                          etcd_seconds(journal, off->from_ns)));
        }
    }
    return NO_MATCH;
}

static struct bug_match reads_dead_stream(const struct bug *bug, struct journal *journal,
                                          const struct symptom *s)
{
    return match_dead_connection(bug, journal, s->failure, INCIDENT_STREAM);
}

/* A removed member learns of its removal when it dials the stream again. */
static struct bug_match misses_removal(const struct bug *bug, struct journal *journal,
                                       const struct symptom *s)
{
    return s->failure->row == rule_at(RULE_REMOVED_ENDS) ? reads_dead_stream(bug, journal, s)
                                                         : NO_MATCH;
}

/* Returns the fault of another member that can have left a leader's request unanswered up to this
 * time; NULL: there is none. Only TCP's keep-alive ends a connection to a machine without power. */
static const struct incident *silent_peer(const struct incidents *all, const struct incident *stop,
                                          int64_t time_ns)
{
    ARRAY_EACH (it, *all) {
        bool silent =
            it->kind == INCIDENT_PAUSE ? it->to_ns >= time_ns : it->kind == INCIDENT_POWER_OFF;
        if (silent && it->member != stop->member && it->from_ns <= stop->from_ns &&
            incident_during(all, INCIDENT_LEADER, stop->member, it->from_ns, it->to_ns) != NULL &&
            incident_during(all, INCIDENT_PROCESS, stop->member, time_ns, time_ns)->from_ns <
                it->to_ns) {
            return it;
        }
    }
    return NULL;
}

static struct bug_match match_stop(const struct bug *bug, struct journal *journal,
                                   const struct symptom *s)
{
    int64_t from_ns = s->from_ns;
    int64_t to_ns = s->to_ns;
    for (size_t m = 0; m < journal->member_count; m++) {
        const struct incident *stop = stuck_in(journal, INCIDENT_STOPPING, m, from_ns, to_ns);
        const struct incident *silent =
            stop != NULL ? silent_peer(journal->incidents, stop, to_ns) : NULL;
        if (silent != NULL) {
            return etcd_match(
                journal, bug, m, to_ns,
                text_printf(journal->mem,
                            "%s still runs after the SIGTERM of %s; it was the leader "
                            "while %s %s",
                            stop->name, etcd_seconds(journal, stop->from_ns), silent->name,
                            silent->kind == INCIDENT_PAUSE ? "was paused" : "had no power"));
        }
    }
    return NO_MATCH;
}

static struct bug_match empty_certificate(const struct bug *bug, struct journal *journal,
                                          const struct symptom *s)
{
    const char *words = s->failure->details;
    const struct member_view *m = s->failure->exited;
    bool fits = mentions(words, "failed to find any PEM data") &&
                configuration_has(&journal->s->configuration, OPTION_PEER_AUTO_TLS) &&
                incident_during(journal->incidents, INCIDENT_POWER_OFF, m->index, INT64_MIN,
                                s->process->from_ns) != NULL;
    return fits ? match_exit(bug, journal, s,
                             "found its own certificate or key empty after a power failure")
                : NO_MATCH;
}

/* True if an earlier process of the member has ended without SIGTERM, and none has served since. */
static bool is_recovering(const struct journal *journal, const struct incident *process)
{
    const struct incidents *all = journal->incidents;
    ARRAY_EACH (it, *all) {
        if (it->kind == INCIDENT_PROCESS && it->member == process->member && it != process &&
            it->to_ns <= process->from_ns &&
            incident_during(all, INCIDENT_STOPPING, it->member, it->from_ns, it->to_ns) == NULL &&
            !has_served(journal, it->member, it->to_ns + POLL_LAG_NS, process->to_ns)) {
            return true;
        }
    }
    return false;
}

static struct bug_match failed_verification(const struct bug *bug, struct journal *journal,
                                            const struct symptom *s)
{
    const char *words = s->failure->details;
    bool fits = (mentions(words, "must be <= WAL.HardState.commit") ||
                 mentions(words, "isn't equal to snapshot index")) &&
                is_recovering(journal, s->process);
    return fits ? match_exit(bug, journal, s,
                             "failed an assertion about its consistent index, before it served "
                             "after a crash")
                : NO_MATCH;
}

static struct bug_match verified_without_wal(const struct bug *bug, struct journal *journal,
                                             const struct symptom *s)
{
    const char *words = s->failure->details;
    size_t m = s->process->member;
    bool fits = mentions(words, "Verification failed") && mentions(words, "embed.StartEtcd") &&
                mentions(words, "wal: no such file or directory") && journal->members[m].added &&
                !s->failure->exited->ever_booted;
    return fits ? match_exit(bug, journal, s,
                             "could not join, and then verified a WAL that it had not created yet")
                : NO_MATCH;
}

static struct bug_match damaged_log(const struct bug *bug, struct journal *journal,
                                    const struct symptom *s)
{
    const struct incident *failed =
        incident_during(journal->incidents, INCIDENT_LOG_FAILED, s->process->member, INT64_MIN,
                        s->process->from_ns);
    const char *words = s->failure->details;
    bool fits = mentions(words, "crc mismatch") && failed != NULL &&
                !has_served(journal, s->process->member, failed->from_ns + POLL_LAG_NS,
                            s->failure->time_ns);
    return fits ? match_exit(
                      bug, journal, s,
                      text_printf(
                          journal->mem,
                          "rejects its WAL, and has not served since a write to it failed at %s",
                          etcd_seconds(journal, failed->from_ns)))
                : NO_MATCH;
}

/* Returns a running member that does not know as many members as the cluster has; SIZE_MAX: none.
 */
static size_t find_stale_member(const struct journal *journal)
{
    const struct oracle_config *newest = &journal->newest;
    for (size_t m = 0; m < journal->member_count; m++) {
        const struct member_view *view = &journal->members[m];
        if (view->running && view->config.voter_count + view->config.learner_count !=
                                 newest->voter_count + newest->learner_count) {
            return m;
        }
    }
    return SIZE_MAX;
}

static size_t running_voters(const struct journal *journal)
{
    size_t count = 0;
    for (size_t m = 0; m < journal->member_count; m++) {
        const struct member_view *view = &journal->members[m];
        count += view->running && config_votes(&journal->newest, view->id) ? 1 : 0;
    }
    return count;
}

static struct bug_match match_stale_list(const struct bug *bug, struct journal *journal,
                                         const struct symptom *s)
{
    const struct incident *refused = incident_during(journal->incidents, INCIDENT_JOIN_REFUSED,
                                                     SIZE_MAX, journal->end_ns, s->to_ns);
    size_t stale = find_stale_member(journal);
    if (refused == NULL || stale == SIZE_MAX || journal->members[refused->member].running ||
        running_voters(journal) >= oracle_quorum(journal->newest.voter_count)) {
        return NO_MATCH;
    }
    return etcd_match(journal, bug, refused->member, refused->from_ns,
                      text_printf(journal->mem,
                                  "%s gave up joining at %s while %s had an outdated member list, "
                                  "and the others were no quorum",
                                  refused->name, etcd_seconds(journal, refused->from_ns),
                                  name_of_member(journal, stale)));
}

/* The campaign begins at the next tick, and shows after the fsync of its vote. */
static struct bug_match campaigns_early(const struct bug *bug, struct journal *journal,
                                        const struct symptom *s)
{
    const struct failure *f = s->failure;
    if (f->row != rule_at(RULE_STABLE_LEADER) || strcmp(f->place, "campaign") != 0) {
        return NO_MATCH;
    }
    int64_t from_ns = f->time_ns - journal->oracle.timeouts.election_least_ns / 2;
    ARRAY_EACH (it, *journal->incidents) {
        if (it->kind == INCIDENT_SKIPS_TICKS && it->from_ns >= from_ns &&
            it->from_ns <= f->time_ns && strcmp(it->name, f->origin.culprit) == 0) {
            return etcd_match(journal, bug, it->member, it->from_ns,
                              text_printf(journal->mem, "%s advanced its election timer at %s",
                                          it->name, etcd_seconds(journal, it->from_ns)));
        }
    }
    return NO_MATCH;
}

/* The rule itself demands each step of the bug. */
static struct bug_match keeps_stream(const struct bug *bug, struct journal *journal,
                                     const struct symptom *s)
{
    const struct failure *f = s->failure;
    for (size_t m = 0; m < journal->member_count && f->row == rule_at(RULE_SILENT_STREAM); m++) {
        if (strcmp(name_of_member(journal, m), f->origin.culprit) == 0) {
            return etcd_match(journal, bug, m, f->time_ns,
                              text_printf(journal->mem,
                                          "at %s, %s still read a stream that a partition had "
                                          "silenced",
                                          etcd_seconds(journal, f->time_ns), f->origin.culprit));
        }
    }
    return NO_MATCH;
}

static const struct bug rows[] = {
    {.name = "second-voter-waits",
     .issue = 18385,
     .since = {"3.5.0"},
     .what = "an added voter asks for the state of downgrades, which needs a quorum with that "
             "voter, and starts 7 s late for each peer",
     .scenario = "etcd-second-voter-waits",
     .workaround = "Add the member with --learner, and promote it once it runs.",
     .evidence =
         "an added member has not started Raft while its stack or log shows that request, or "
         "without faults for 4 s; more than 8 s for each peer need the log or a silent peer; the "
         "other voters have not been a quorum for the time of an election, and no member leads",
     .claims = START_WAIT(7)},
    {.name = "initial-check-waits",
     .hazard = true,
     .what = "with the initial corruption check, members that restart together start 7 s late for "
             "each peer",
     .scenario = "etcd-initial-check-waits",
     .workaround = "Restart one member at a time.",
     .evidence = "a member without faults was in its initial check for 4 s (at most 8 s for each "
                 "peer), while a peer was starting or paused, or lost power",
     .claims = START_WAIT(8)},
    {.name = "lost-publish-delays-clients",
     .hazard = true,
     .what = "a starting member serves no client for 7 s if its attempt to publish its name is "
             "lost, for example in a change of the leader",
     .evidence = "the attempt has timed out although the member had all committed entries, and the "
                 "next one has succeeded at once; where Raft's messages cannot be read, there was "
                 "a new leader or a snapshot",
     .claims = START_WAIT(14)},
    {.name = "repair-waits-for-own-lock",
     .what = "if an fsync fails before the repair of a torn WAL, the member waits for its own lock "
             "on that file, for about two minutes",
     .scenario = "etcd-repair-waits-for-own-lock",
     .evidence = "the member has had a disk fault in its start, has not started Raft, and its "
                 "stack shows that wal.Repair waits for a file lock",
     .claims = START_WAIT(5)},
    {.name = "skipped-ticks-depose-leader",
     .hazard = true,
     .issue = 9333,
     .what = "a restarted follower advances its election timer when its second peer connects, and "
             "can then start an election although it hears its leader",
     .scenario = "etcd-skipped-ticks-depose-leader",
     .evidence = "the follower has logged that it advances its timer, at most half an election "
                 "timeout before it starts an election",
     .needs = WITH_SEVERAL_MEMBERS,
     .claims = CLAIMS({.symptoms = SYMPTOM_FAILURE, .recognise = campaigns_early})},
    {.name = "compactor-before-start",
     .what = "a member panics if its automatic compaction runs before the server has started",
     .scenario = "etcd-compactor-before-start",
     .evidence = "the panic is a nil pointer in a call from the compactor, before the member has "
                 "served clients",
     .needs = WITH_AUTO_COMPACTION,
     .claims = CLAIMS({.symptoms = SYMPTOM_EXIT, .recognise = early_compaction})},
    {.name = "dead-stream-blocks-votes",
     .since = {"3.5.0"},
     .what = "a member keeps reading the dead stream of a peer that lost power, and for 30 s gets "
             "no votes or heartbeats from it",
     .scenario = "etcd-dead-stream-blocks-votes",
     .evidence = "a member that has no leader, lags or was removed still reads the stream that it "
                 "had from a peer before the power failure of that peer",
     .claims = CLAIMS(
         {.symptoms = STALLS | SYMPTOM_ENDLESS_WAIT, .recognise = match_dead_stream, .rank = 11},
         {.symptoms = SYMPTOM_LAGGING_MEMBER, .recognise = reads_dead_stream},
         {.symptoms = SYMPTOM_FAILURE, .recognise = misses_removal})},
    {.name = "silent-stream-kept",
     .issue = 18052,
     .since = {"3.5.0"},
     .what = "the read timeout of peer streams has no effect, so after a partition a member waits "
             "for TCP's next retransmission, for up to as long as the partition has lasted",
     .scenario = "etcd-silent-stream-kept",
     .workaround = "Restart the member that does not rejoin, which replaces its peer connections.",
     .evidence = "after a partition of at least 7 s, a member without a leader still reads the "
                 "stream that it had before, and that waits for a retransmission",
     .needs = WITH_SEVERAL_MEMBERS,
     .likely_with = WITH_SEVERAL_MEMBERS,
     .claims = CLAIMS({.symptoms = SYMPTOM_FAILURE, .recognise = keeps_stream})},
    {.name = "join-waits-for-version",
     .issue = 13623,
     .pull = 13750,
     .fixed = {"3.6.0"},
     .what = "an added member waits for the version of each peer without a timeout, so it does not "
             "start while a peer hangs, and two that start together wait for each other",
     .scenario = "etcd-join-waits-for-version",
     .evidence = "an added member without faults has not started Raft for 4 s, and still asks its "
                 "peers, while one of them lost power, or was starting or paused until at most 8 s "
                 "for each peer before the end; no member hangs in its handler for that request",
     .claims = START_WAIT(6)},
    {.name = "join-asks-stale-member",
     .issue = 14174,
     .what = "an added voter exits if the first peer that responds has an outdated member list, "
             "which lasts for good if the quorum needs that voter",
     .scenario = "etcd-join-asks-stale-member",
     .evidence = "after all faults, an added member exits with \"error validating peerURLs\", a "
                 "running member has an outdated member list, and the others are no quorum",
     .needs = WITH_NO_STRICT_CHECK,
     .claims = CLAIMS({.symptoms = SYMPTOM_UNSETTLED, .recognise = match_stale_list, .rank = 12})},
    {.name = "stop-waits-for-version",
     .pull = 13750,
     .fixed = {"3.6.0"},
     .what = "a leader does not exit after SIGTERM while another member does not respond to the "
             "request for its version",
     .scenario = "etcd-stop-waits-for-version",
     .evidence = "a member still runs 4 s after SIGTERM, and was the leader while another one had "
                 "no power, or had a pause that still lasts",
     .claims = CLAIMS({.symptoms = STALLS | SYMPTOM_NO_EXIT, .recognise = match_stop, .rank = 10})},
    {.name = "auto-tls-files-not-synced",
     .issue = 17399,
     .what = "the certificate and key of auto TLS are written without fsync, and a member whose "
             "power failure leaves them empty never starts again",
     .scenario = "etcd-auto-tls-files-not-synced",
     .needs_votes = true,
     .evidence = "the member makes its own certificates, has lost power, and finds no PEM data",
     .claims = CLAIMS({.symptoms = SYMPTOM_EXIT, .recognise = empty_certificate})},
    {.name = "verification-fails-after-crash",
     .issue = 22028,
     .since = {"3.5.0"},
     .what = "with ETCD_VERIFY, a member exits if a crash has left its database ahead of the "
             "commit index in its WAL, which etcd otherwise accepts",
     .scenario = "etcd-verification-fails-after-crash",
     .needs_votes = true,
     .workaround = "Start the member without ETCD_VERIFY.",
     .evidence = "the assertion is about the consistent index, and the member has not served since "
                 "it went down without SIGTERM",
     .claims = CLAIMS({.symptoms = SYMPTOM_EXIT, .recognise = failed_verification})},
    {.name = "verification-fails-without-wal",
     .since = {"3.5.0"},
     .what = "with ETCD_VERIFY, an added member that cannot join reports a missing WAL instead of "
             "the reason",
     .scenario = "etcd-verification-fails-without-wal",
     .evidence = "an added member has never started Raft, and its failed start ends in a "
                 "verification that finds no WAL",
     .claims = CLAIMS({.symptoms = SYMPTOM_EXIT, .recognise = verified_without_wal})},
    {.name = "log-damaged-after-failed-write",
     .what = "after a failed write to its WAL, a member writes a further record, and then never "
             "starts again",
     .scenario = "etcd-log-damaged-after-failed-write",
     .evidence = "the member rejects its WAL with \"crc mismatch\", and has not served since a "
                 "write to the WAL failed",
     .claims = CLAIMS({.symptoms = SYMPTOM_EXIT, .recognise = damaged_log})},
};

const struct bug_subject starts_bugs = {rows, COUNT(rows)};
