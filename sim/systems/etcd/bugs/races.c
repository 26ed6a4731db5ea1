/* The known bugs of etcd that concern races and crashes in rare operations.
 *
 * Some forms of snapshot-waits-for-dead-peer fail as audit/first-read, without the bug's name. The
 * default log of etcd 3.4 does not show when a member opens its database or which snapshot it
 * begins to install, so with that log a few bugs around starts and snapshots count as new
 * failures. */
#include "evidence.h"

#include "base/text.h"
#include "scenario/command.h"

static struct bug_match waits_for_dead_receiver(const struct bug *bug, struct journal *journal,
                                                const struct symptom *s)
{
    return match_dead_connection(bug, journal, s->failure, INCIDENT_SENDING);
}

static struct bug_match keeps_learner_of_snapshot(const struct bug *bug, struct journal *journal,
                                                  const struct symptom *s)
{
    const struct failure *f = s->failure;
    if (f->row != rule_at(RULE_FORCED_ALONE)) {
        return NO_MATCH;
    }
    size_t member = (size_t)__builtin_ctzll(f->members);
    const struct oracle_config *config = config_at(journal, member, f->time_ns);
    const struct incident *forcing = incident_during(journal->incidents, INCIDENT_FORCING, member,
                                                     f->time_ns - MIN_NS, f->time_ns);
    if (config == NULL || forcing == NULL) {
        return NO_MATCH;
    }
    ARRAY_EACH (it, *journal->incidents) {
        if (it->kind == INCIDENT_HAS_LEARNER && it->member == member &&
            it->from_ns >= forcing->from_ns && it->from_ns <= forcing->to_ns &&
            config_has(config, it->number)) {
            return etcd_match(journal, bug, member, forcing->from_ns, bug->evidence);
        }
    }
    return NO_MATCH;
}

/* True if the leader has no quorum of running voters without this member. */
static bool is_needed(const struct journal *journal, size_t leader, size_t member, int64_t time_ns)
{
    const struct oracle_config *config = config_at(journal, leader, time_ns);
    size_t others = 0;
    for (size_t i = 0; config != NULL && i < config->voter_count; i++) {
        size_t voter = journal_find_ever(journal, config->voters[i]);
        others +=
            voter != SIZE_MAX && voter != member &&
            incident_during(journal->incidents, INCIDENT_PROCESS, voter, time_ns, time_ns) != NULL;
    }
    return config != NULL && others < oracle_quorum(config->voter_count);
}

/* The whole cluster stalls if its quorum needs the receiver. */
static struct bug_match needs_dead_receiver(const struct bug *bug, struct journal *journal,
                                            const struct symptom *s)
{
    ARRAY_EACH (it, *journal->incidents) {
        size_t peer =
            it->kind == INCIDENT_SENDING ? journal_find_ever(journal, it->number) : SIZE_MAX;
        if (peer != SIZE_MAX && it->to_ns >= s->to_ns &&
            is_needed(journal, it->member, peer, s->to_ns)) {
            struct failure between = *s->failure;
            between.members = bit(it->member) | bit(peer);
            between.time_ns = s->to_ns;
            const struct bug_match match =
                match_dead_connection(bug, journal, &between, INCIDENT_SENDING);
            if (is_match(&match)) {
                return match;
            }
        }
    }
    return NO_MATCH;
}

static struct bug_match own_address_in_use(const struct bug *bug, struct journal *journal,
                                           const struct symptom *s)
{
    const struct failure *f = s->failure;
    struct bug_match match = {0};
    if (!configuration_has(&journal->s->configuration, OPTION_REPEATED_URLS)) {
        return match;
    }
    for (size_t i = 0; i < journal->member_count && match.bug == NULL; i++) {
        const struct member_view *m = f->exited != NULL ? f->exited : &journal->members[i];
        if (m->index == i && m->last_lines != NULL && mentions(m->last_lines, "listen tcp") &&
            mentions(m->last_lines, "bind: address already in use")) {
            match =
                etcd_match(journal, bug, i, f->time_ns,
                           text_printf(journal->mem, "on %s, %s", m->spec->name, bug->evidence));
        }
    }
    return match;
}

static struct bug_match blocked_substream(const struct bug *bug, struct journal *journal,
                                          const struct symptom *s)
{
    const struct failure *f = s->failure;
    const struct stack_sample *last = NULL;
    ARRAY_EACH (sample, journal->audit.stacks) {
        last = f->members == bit(sample->member) && sample->time_ns <= f->time_ns ? sample : last;
    }
    bool fits = f->row == rule_at(RULE_AUDIT_RESPONDS) && last != NULL &&
                mentions(last->text, "Stream).serveSubstream.func1") &&
                mentions(last->text, "Stream).run.func1");
    return fits ? on_member(bug, journal, &(struct symptom){.member = last->member}) : NO_MATCH;
}

/* Returns when the member's Raft loop ended a wait on its channel of read states that can have
 * lasted at this time; INT64_MAX: it had none. The channel holds one state. The wait ends after 1s,
 * or when a new read discards that state and the one that has waited. */
static int64_t unblocked_ns(const struct journal *journal, size_t member, int64_t time_ns)
{
    int64_t discarded_ns = INT64_MIN;
    ARRAY_EACH (it, *journal->incidents) {
        if (it->member != member || it->from_ns < time_ns || it->from_ns > time_ns + SEC_NS) {
            continue;
        }
        if (it->kind == INCIDENT_READ_STATE_WAITS ||
            (it->kind == INCIDENT_OLD_READ_STATE && discarded_ns >= it->from_ns - MS_NS)) {
            return it->from_ns;
        }
        discarded_ns = it->kind == INCIDENT_OLD_READ_STATE ? it->from_ns : discarded_ns;
    }
    return INT64_MAX;
}

/* Matches if one of the members was a leader that sent no heartbeat from this time until its Raft
 * loop was unblocked, and if the symptom had ended soon after that. */
static struct bug_match match_blocked_leader(const struct bug *bug, struct journal *journal,
                                             uint64_t members, int64_t time_ns, int64_t ended_ns)
{
    for (size_t m = 0; m < journal->member_count; m++) {
        bool leads =
            incident_during(journal->incidents, INCIDENT_LEADER, m, time_ns, time_ns) != NULL;
        int64_t until_ns =
            (members & bit(m)) != 0 && leads ? unblocked_ns(journal, m, time_ns) : INT64_MAX;
        bool is_silent = until_ns != INT64_MAX && ended_ns <= until_ns + SEC_NS / 2;
        ARRAY_EACH (sent_ns, journal->members[m].worked_ns[OBS_WORK_HEARTBEAT]) {
            is_silent &= *sent_ns <= time_ns || *sent_ns >= until_ns - MS_NS;
        }
        if (is_silent) {
            return etcd_match(
                journal, bug, m, time_ns,
                text_printf(journal->mem,
                            "the leader %s sent no heartbeat until %s, when it got rid "
                            "of late responses to ReadIndex",
                            name_of_member(journal, m), etcd_seconds(journal, until_ns)));
        }
    }
    return NO_MATCH;
}

/* Returns when the stream got an event of this revision or a later one; or else when it or the
 * timeline ended. */
static int64_t delivered_ns(struct journal *journal, uint32_t stream, revision_t revision)
{
    int64_t until_ns = MIN(call_at(journal, stream)->end_ns, journal->end_ns);
    ARRAY_EACH (m, journal->calls.messages) {
        if (m->call != stream || !m->received || m->at_ns >= until_ns) {
            continue;
        }
        Etcdserverpb__WatchResponse *response =
            call_message_unpack(&journal->calls, m, journal->mem);
        size_t count = response != NULL ? response->n_events : 0;
        if (count > 0 && response->events[count - 1]->kv->mod_revision >= revision) {
            until_ns = m->at_ns;
        }
        pb_free(journal->mem, (ProtobufCMessage *)response);
    }
    return until_ns;
}

/* Returns when a poll first showed the revision; INT64_MAX: never. SIZE_MAX is any member. */
static int64_t reached_ns(const struct journal *journal, size_t member, revision_t revision)
{
    ARRAY_EACH (poll, journal->polls) {
        if ((member == SIZE_MAX || poll->member == member) && poll->revision >= revision) {
            return poll->time_ns;
        }
    }
    return INT64_MAX;
}

/* Matches if the member of the watch applied the missing revision only when its Raft loop was
 * unblocked, and if the silence had ended soon after that. */
static struct bug_match match_blocked_watch(const struct bug *bug, struct journal *journal,
                                            uint32_t stream, revision_t missed)
{
    size_t member = call_responder(journal, call_at(journal, stream));
    int64_t due_ns = reached_ns(journal, SIZE_MAX, missed);
    int64_t until_ns = due_ns != INT64_MAX ? unblocked_ns(journal, member, due_ns) : INT64_MAX;
    int64_t applied_ns = reached_ns(journal, member, missed);
    if (until_ns == INT64_MAX || applied_ns < until_ns || applied_ns > until_ns + SEC_NS / 2 ||
        delivered_ns(journal, stream, missed) > until_ns + SEC_NS / 2) {
        return NO_MATCH;
    }
    return etcd_match(journal, bug, member, due_ns,
                      text_printf(journal->mem,
                                  "%s lagged from %s until %s, when it got rid of late "
                                  "responses to ReadIndex",
                                  name_of_member(journal, member), etcd_seconds(journal, due_ns),
                                  etcd_seconds(journal, until_ns)));
}

/* True if polls show that the member applied an entry between the times. */
static bool has_advanced(const struct journal *journal, size_t member, int64_t from_ns,
                         int64_t to_ns)
{
    index_t before = 0;
    ARRAY_EACH (poll, journal->polls) {
        if (poll->member != member || poll->time_ns > to_ns) {
            continue;
        }
        if (poll->time_ns < from_ns) {
            before = poll->index;
        } else if (poll->index > before) {
            return true;
        }
    }
    return false;
}

/* Matches if the Raft loop of a follower was blocked for all the time that it had to catch up, and
 * if it continued right after that. */
static struct bug_match match_blocked_follower(const struct bug *bug, struct journal *journal,
                                               const struct failure *f)
{
    int64_t from_ns = f->origin.from_ns + POLL_LAG_NS;
    for (size_t m = 0; m < journal->member_count; m++) {
        bool follows =
            (f->members & bit(m)) != 0 &&
            incident_during(journal->incidents, INCIDENT_LEADER, m, f->time_ns, f->time_ns) == NULL;
        int64_t until_ns = follows ? unblocked_ns(journal, m, from_ns) : INT64_MAX;
        /* Each late response blocks the loop anew. */
        while (until_ns != INT64_MAX &&
               !has_advanced(journal, m, until_ns, until_ns + SEC_NS / 2)) {
            until_ns = unblocked_ns(journal, m, until_ns + POLL_LAG_NS);
        }
        if (until_ns != INT64_MAX && until_ns >= f->time_ns - POLL_LAG_NS) {
            return etcd_match(journal, bug, m, from_ns,
                              text_printf(journal->mem,
                                          "%s lagged until %s, when it got rid of late responses "
                                          "to ReadIndex",
                                          name_of_member(journal, m),
                                          etcd_seconds(journal, until_ns)));
        }
    }
    return NO_MATCH;
}

static struct bug_match blocked_member(const struct bug *bug, struct journal *journal,
                                       const struct symptom *s)
{
    const struct failure *f = s->failure;
    if (f->row == rule_at(RULE_WATCH_SILENT) && f->objection != NULL && f->objection->missed != 0) {
        return match_blocked_watch(bug, journal, f->calls.failed - 1, f->objection->missed);
    }
    if (f->row == rule_at(RULE_CATCHES_UP)) {
        return match_blocked_follower(bug, journal, f);
    }
    if (f->row == rule_at(RULE_FLAG) && strcmp(f->place, "heartbeat-interval") == 0) {
        return match_blocked_leader(bug, journal, f->members, f->origin.from_ns, f->origin.from_ns);
    }
    if (f->row == rule_at(RULE_STABLE_LEADER) && strcmp(f->place, "campaign") == 0) {
        return match_blocked_leader(bug, journal, f->members, f->time_ns, f->time_ns);
    }
    if (f->row == rule_at(RULE_CALL_PROMPT) && f->calls.failed != 0) {
        const struct call *call = call_at(journal, f->calls.failed - 1);
        return match_blocked_leader(bug, journal, UINT64_MAX, call->sent_ns, call->end_ns);
    }
    return NO_MATCH;
}

/* The entry that enables or cancels a downgrade has no result, so applying it wakes no caller. */
static struct bug_match downgrade_times_out(const struct bug *bug, struct journal *journal,
                                            const struct symptom *s)
{
    const struct failure *f = s->failure;
    if (f->row != rule_at(RULE_STEP) || f->command_error == NULL ||
        !ctl_action_is(f->command, "downgrade", NULL)) {
        return NO_MATCH;
    }
    const char *action = ctl_action_argument(f->command);
    const bool writes_entry = strcmp(action, "enable") == 0 || strcmp(action, "cancel") == 0;
    if (!writes_entry || strstr(f->command_error, "context deadline exceeded") == NULL ||
        journal->faults.count > 0) {
        return NO_MATCH;
    }
    return etcd_match(journal, bug, 0, f->time_ns, bug->evidence);
}

static const struct bug rows[] = {
    {.name = "auth-reads-closed-database",
     .what = "a follower panics at an authenticated request while it installs a snapshot",
     .scenario = "etcd-auth-reads-closed-database",
     .evidence =
         "the member installs a snapshot, and its store of users panics in a closed database",
     .needs = WITH_AUTH,
     .claims = CLAIMS(
         {.signature = {"node/exit/nil-pointer-in-bbolt.", .texts = {"auth.(*authStore)"},
                        .during = {INCIDENT_INSTALLING, 0}}},
         {.signature = {"node/exit/assertion-failed-tx-closed", .texts = {"auth.(*authStore)"},
                        .during = {INCIDENT_INSTALLING, 0}}})},
    {.name = "removed-member-panics",
     .what = "a removed member panics at a read while it stops",
     .scenario = "etcd-removed-member-panics",
     .evidence = "the member has logged that it stops for its removal, and a read or a "
                 "defragmentation finds no open transaction of the database",
     .claims = CLAIMS(
         {.signature = {"node/exit/nil-pointer-in-bbolt.", .texts = {".UnsafeRange", ".rangeKeys"},
                        .during = {INCIDENT_LEAVING, 0}}},
         {.signature = {"node/exit/nil-pointer-in-bbolt.", .texts = {".UnsafeForEach", "HashByRev"},
                        .during = {INCIDENT_LEAVING, 0}}},
         {.signature = {"node/exit/failed-to-commit-tx-tx-closed", .texts = {".Defragment"},
                        .during = {INCIDENT_LEAVING, 0}}})},
    {.name = "status-panics-removed-member",
     .issue = 21966,
     .what = "a removed member panics at a Status request before it has stopped",
     .scenario = "etcd-status-panics-removed-member",
     .evidence = "the member's removal was requested, and it panics because its own ID is missing "
                 "when it looks up whether it is a learner",
     .claims = CLAIMS({.symptoms = SYMPTOM_EXIT, .recognise = match_removal_status})},
    {.name = "defragment-overwrites-snapshot",
     .issue = 20271,
     .pull = 20553,
     .fixed = {"3.4.38", "3.5.23", "3.6.5"},
     .what = "a defragmentation puts the old database back over a snapshot that was installed "
             "meanwhile",
     .scenario = "etcd-defragment-overwrites-snapshot",
     .evidence =
         "the member has installed a snapshot during a defragmentation, and then lacks its data",
     .unnamed = "an installation that waits for the file lock of the defragmented database",
     .impact = IMPACT_DIVERGES,
     .claims = CLAIMS(
         {.signature = {"node/exit/failed-to-recover-backend-from-snapshot",
                        .during = {INCIDENT_INSTALLING, 60 * MIN_NS},
                        .beside = {INCIDENT_DEFRAGMENTING, 0}}},
         {.signature = {"durability/acknowledged", .during = {INCIDENT_INSTALLING, 60 * MIN_NS},
                        .beside = {INCIDENT_DEFRAGMENTING, 0}}},
         {.signature = {"durable/snapshot-covered/snapshot",
                        .during = {INCIDENT_INSTALLING, 5 * SEC_NS},
                        .beside = {INCIDENT_DEFRAGMENTING, 0}}},
         {.signature = {"audit/agree/key", .diverged = true, .of_any_member = true,
                        .during = {INCIDENT_INSTALLING, 60 * MIN_NS},
                        .beside = {INCIDENT_DEFRAGMENTING, 0}}},
         {.signature = {"linearizability/", .diverged = true,
                        .during = {INCIDENT_INSTALLING, 60 * MIN_NS},
                        .beside = {INCIDENT_DEFRAGMENTING, 0}},
          .rank = 1})},
    {.name = "backup-reads-replaced-database",
     .pull = 1057,
     .tracker = "etcd-io/bbolt",
     .fixed = {"3.4.38", "3.5.23", "3.6.5"},
     .what = "a backup from a member that installs a snapshot is corrupt, although its checksum is "
             "right",
     .scenario = "etcd-backup-reads-replaced-database",
     .evidence = "the member installs a snapshot during the call of Snapshot",
     .claims = CLAIMS(
         {.signature = {"answer/backup", .method = "Snapshot", .during = {INCIDENT_INSTALLING, 0}},
          .rank = 1})},
    {.name = "backup-never-ends",
     .pull = 22125,
     .what =
         "if a member fails to read its database for a backup, it sends empty parts without end",
     .scenario = "etcd-backup-never-ends",
     .evidence = "the stream has an empty part, and the member's disk had a fault during the call",
     .claims = CLAIMS({.signature = {"answer/backup/empty-part", .method = "Snapshot",
                                     .during = {INCIDENT_DISK_FAULT, 0}}})},
    {.name = "late-read-states-block-raft",
     .since = {"3.4.42", "3.5.28", "3.6.9"},
     .what = "late responses to a repeated ReadIndex block the Raft loop for up to 1 s each, so "
             "writes wait and the leader can be replaced",
     .scenario = "etcd-late-read-states-block-raft",
     .evidence =
         "a member has logged \"timed out sending read state\" while the request waited; or a "
         "leader has sent no heartbeat until it logged that, or discarded two late responses at "
         "once; or a follower has lagged until then",
     .unnamed = "the wait of a call at a follower that a later read ends",
     .claims = CLAIMS({.signature = {"oracle/must/call", .during = {INCIDENT_READ_STATE_WAITS, 0}}},
                      {.symptoms = SYMPTOM_FAILURE, .recognise = blocked_member},
                      {.signature = {"step/ctl", .of_any_member = true,
                                     .during = {INCIDENT_READ_STATE_WAITS, 50 * MS_NS}}})},
    {.name = "first-boot-interrupted",
     .issue = 2877,
     .what = "a new cluster never elects a leader after a crash between the creation of a log and "
             "its first entry",
     .scenario = "etcd-first-boot-interrupted",
     .evidence =
         "a member has restarted with an empty log and knows no member, and nobody has ever led",
     .claims =
         CLAIMS({.signature = {"settle/", .of_any_member = true, .during = {INCIDENT_NO_VOTERS, 0},
                               .never = INCIDENT_LEADER}},
                {.signature = {"pod/serves/not-serving", .during = {INCIDENT_NO_VOTERS, 0},
                               .never = INCIDENT_LEADER}},
                /* A probe kills such a member again and again, so it may be in its back-off. */
                {.signature = {"pod/serves/killed", .during = {INCIDENT_NO_VOTERS, 5 * MIN_NS},
                               .never = INCIDENT_LEADER}})},
    {.name = "hash-at-revision-one",
     .what = "Hash returns revision 1 while the member installs a snapshot",
     .scenario = "etcd-hash-at-revision-one",
     .evidence = "the member installs a snapshot during the call, and the response has revision 1",
     .claims = CLAIMS({.signature = {"", .method = "Hash", .answer = {"revision", 1},
                                     .during = {INCIDENT_INSTALLING, 0}}})},
    {.name = "live-lease-reported-expired",
     .what = "a former leader that has restarted or is cut off reports a live lease as expired",
     .scenario = "etcd-live-lease-reported-expired",
     .evidence = "a response reports the lease as expired, while a former leader has restarted and "
                 "does not serve clients yet, or has not learned of its successor",
     .unnamed = "a lease that could have expired, if only its later use shows that it had not",
     .needs = WITH_LEASES,
     .claims =
         CLAIMS({.signature = {"lease/early", .method = "LeaseTimeToLive", .answer = {"TTL", -1},
                               .during = {INCIDENT_RETURNING, 0},
                               .beside = {INCIDENT_LEADER, 2 * SEC_NS}}},
                {.signature = {"lease/early", .method = "LeaseTimeToLive", .answer = {"TTL", -1},
                               .during = {INCIDENT_LEADER, 0}, .replaced = true}},
                {.signature = {"lease/early", .method = "LeaseKeepAlive", .answer = {"TTL", 0},
                               .during = {INCIDENT_LEADER, 0}, .replaced = true}})},
    {.name = "former-leader-describes-lease",
     .pull = 17705,
     .fixed = {"3.4.32", "3.5.14"},
     .what = "a member that no longer leads responds to LeaseTimeToLive with old keys and the TTL "
             "9223372036",
     .scenario = "etcd-former-leader-describes-lease",
     .evidence = "the response has the TTL 9223372036, as only a follower's leases do",
     .needs = WITH_LEASES,
     .claims = CLAIMS(
         {.signature = {"answer/field", .method = "LeaseTimeToLive", .answer = {"TTL", 9223372036}},
          .rank = 1})},
    {.name = "new-leader-tells-endless-lease",
     .what = "a member that becomes the leader during LeaseTimeToLive returns the TTL 9223372036",
     .scenario = "etcd-new-leader-tells-endless-lease",
     .evidence = "the response has the TTL 9223372036, and a member that led during the call was "
                 "paused in a method of a lease",
     .needs = WITH_LEASES,
     .claims = CLAIMS(
         {.signature = {"answer/field", .method = "LeaseTimeToLive", .answer = {"TTL", 9223372036},
                        .during = {INCIDENT_LEADER, 0}, .held = "lease.(*Lease)."}})},
    {.name = "refused-watches-block-locks",
     .what =
         "after a member has refused two of its own watches together, Lock and Campaign hang on it",
     .evidence =
         "the Lock or Campaign of the final consistency check does not return, and a goroutine of "
         "a refused watch is blocked in sending to the stream that waits for it",
     .needs = WITH_AUTH,
     .claims = CLAIMS(
         {.symptoms = SYMPTOM_FAILURE, .place = "Lock", .recognise = blocked_substream},
         {.symptoms = SYMPTOM_FAILURE, .place = "Campaign", .recognise = blocked_substream})},
    {.name = "refused-put-applied",
     .pull = 11935,
     .fixed = {"3.5.0"},
     .what = "a restarted member applies a put that it had refused, if the lease was granted "
             "afterwards",
     .scenario = "etcd-refused-put-applied",
     .evidence = "a member that has restarted shows a put that was refused for a missing lease",
     .unnamed = "such a put among concurrent writes",
     .impact = IMPACT_DIVERGES,
     .needs = WITH_LEASES,
     .claims = CLAIMS({.signature = {"linearizability/refused-took-effect", .method = "Put",
                                     .error = ERR_ETCD_LEASE_NOT_FOUND,
                                     .during = {INCIDENT_RETURNING, 60 * MIN_NS}},
                       .rank = 1})},
    {.name = "forced-cluster-keeps-learner",
     .pull = 20896,
     .fixed = {"3.5.25", "3.6.6"},
     .what = "--force-new-cluster keeps a learner that was added before the last snapshot",
     .scenario = "etcd-forced-cluster-keeps-learner",
     .evidence =
         "the forced member has started Raft from a snapshot with the learner that it keeps",
     .claims = CLAIMS({.symptoms = SYMPTOM_FAILURE, .recognise = keeps_learner_of_snapshot})},
    {.name = "snapshot-waits-for-dead-peer",
     .what = "a follower gets no entries for 30 s if it loses power while it stores a snapshot",
     .scenario = "etcd-snapshot-waits-for-dead-peer",
     .evidence = "the leader still waits for the response to a snapshot, whose receiver lost power "
                 "meanwhile; for an outage, the quorum needs that receiver",
     .claims =
         CLAIMS({.symptoms = SYMPTOM_LAGGING_MEMBER, .recognise = waits_for_dead_receiver},
                {.symptoms = SYMPTOM_OUTAGE, .recognise = needs_dead_receiver},
                {.signature = {"settle/", .of_any_member = true, .during = {INCIDENT_SENDING, 0},
                               .beside = {INCIDENT_POWER_OFF, 0}}})},
    {.name = "repeated-url-stops-start",
     .pull = 16272,
     .fixed = {"3.4.28", "3.5.10"},
     .what = "a member does not start if a flag has the same listen URL twice",
     .scenario = "etcd-repeated-url-stops-start",
     .needs_votes = true,
     .evidence = "its URLs are repeated, and it has exited because its own address is in use",
     .avoided_by = AVOIDING(REPEATED_URLS),
     .claims = CLAIMS({.symptoms = SYMPTOM_FAILED_START, .recognise = own_address_in_use})},
    {.name = "stale-unix-socket",
     .fixed = {"3.5.0"},
     .what =
         "a member that listens for clients on a Unix socket does not start again after a crash",
     .scenario = "etcd-stale-unix-socket",
     .needs_votes = true,
     .evidence = "it has exited because the file of its Unix socket still exists",
     .avoided_by = AVOIDING(UNIX_SOCKET),
     .claims =
         CLAIMS({.signature = {"node/exit/", .texts = {"listen unix", "address already in use"}}})},
    {.name = "restart-during-downgrade",
     .hazard = true,
     .since = {"3.5.0"},
     .fixed = {"3.6.0"},
     .what = "a member that stops while a downgrade is enabled never starts again with its "
             "version, even after the downgrade is canceled",
     .scenario = "etcd-restart-during-downgrade",
     .needs_votes = true,
     .evidence = "it has refused to start because its database says that a downgrade is enabled",
     .avoided_by = AVOIDING(EXIT_IN_DOWNGRADE),
     .claims = CLAIMS({.signature = {"node/exit/",
                                     .texts = {"not allowed to join when downgrade is enabled"}}})},
    {.name = "downgrade-unanswered",
     .since = {"3.5.0"},
     .fixed = {"3.6.0"},
     .what = "a request that enables or cancels a downgrade takes effect, but always times out",
     .scenario = "etcd-downgrade-unanswered",
     .evidence = "a step has timed out with such a request, and no fault was injected",
     .claims = CLAIMS({.symptoms = SYMPTOM_FAILURE, .recognise = downgrade_times_out})},
};

const struct bug_subject races_bugs = {rows, COUNT(rows)};
