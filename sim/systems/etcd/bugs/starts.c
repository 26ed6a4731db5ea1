/* The known bugs of etcd that concern members that start, restart or stop. */
#include "evidence.h"
#include "journal/past_roles.h"

/* Returns the most members that a configuration has had, of those that were used since this time.
 */
static size_t most_members(const struct journal *journal, int64_t from_ns)
{
    size_t most = journal->newest.voter_count + journal->newest.learner_count;
    uint64_t done = 0;
    for (size_t i = journal->configs.count; i-- > 0;) {
        const struct config_change *change = &journal->configs.items[i];
        if ((done & bit(change->member)) == 0) {
            most = MAX(most, change->config.voter_count + change->config.learner_count);
            done |= change->time_ns <= from_ns ? bit(change->member) : 0;
        }
    }
    return most;
}

/* Returns how long a member can wait for the peers that it knew at its start. It asks one after the
 * other, and each request ends after the timeout of 5s and two election timeouts. */
static int64_t longest_wait_ns(const struct journal *journal, const struct incident *start,
                               int64_t further_requests)
{
    int64_t members = (int64_t)most_members(journal, start->from_ns);
    return (MAX(members - 1, 1) + further_requests) *
           (6 * SEC_NS + 2 * journal->oracle.timeouts.election_ns);
}

/* False if the member's goroutines were sampled in this time, and none waited for a peer. */
static bool may_ask_peers(const struct journal *journal, const struct incident *opening)
{
    bool is_sampled = false;
    ARRAY_EACH (sample, journal->audit.stacks) {
        if (sample->member == opening->member && sample->time_ns > opening->from_ns + SEC_NS &&
            sample->time_ns < opening->to_ns) {
            is_sampled = true;
            if (strstr(sample->text, "getDowngradeEnabled") != NULL ||
                strstr(sample->text, "getVersion") != NULL) {
                return true;
            }
        }
    }
    return !is_sampled;
}

/* Returns how long etcd waits for a proposal or a read index. */
static int64_t timeout_ns(const struct journal *journal)
{
    return 5 * SEC_NS + 2 * journal->oracle.timeouts.election_ns;
}

/* True if the member's log or its last stack shows the request of the bug, at most one timeout from
 * this time. That request is its last step before it starts Raft. */
static bool is_seen_asking(const struct journal *journal, const struct incident *opening,
                           int64_t time_ns)
{
    int64_t from_ns = MAX(opening->from_ns, time_ns - timeout_ns(journal));
    int64_t until_ns = MIN(opening->to_ns, time_ns + timeout_ns(journal));
    const struct stack_sample *last = NULL;
    ARRAY_EACH (sample, journal->audit.stacks) {
        if (sample->member == opening->member && sample->time_ns >= from_ns &&
            sample->time_ns <= until_ns) {
            last = sample;
        }
    }
    return (last != NULL && mentions(last->text, "getDowngradeEnabled")) ||
           incident_during(journal->incidents, INCIDENT_DOWNGRADE_UNANSWERED, opening->member,
                           time_ns - POLL_LAG_NS, until_ns) != NULL;
}

/* True if the voters that were not starting at this time were a quorum, and all of them connected.
 */
static bool others_are_quorum(const struct journal *journal, int64_t time_ns)
{
    const struct oracle_sample *sample = journal_sample_at(journal, time_ns);
    uint64_t others = 0;
    for (size_t m = 0; sample != NULL && m < journal->member_count; m++) {
        bool takes_part =
            (sample->running & sample->disk_works & bit(m)) != 0 &&
            config_votes(&sample->newest, sample->ids[m]) &&
            incident_during(journal->incidents, INCIDENT_OPENING, m, time_ns, time_ns) == NULL;
        others |= takes_part ? bit(m) : 0;
    }
    for (size_t m = 0; m < journal->member_count; m++) {
        if ((others & bit(m)) != 0 && (others & ~sample->open[m] & ~bit(m)) != 0) {
            return false;
        }
    }
    return others != 0 &&
           (size_t)__builtin_popcountll(others) >= oracle_quorum(sample->newest.voter_count);
}

/* Returns how long the stall can outlast a member's wait. Its first attempt to publish its name may
 * meet no leader yet, and then times out. */
static int64_t aftermath_ns(const struct journal *journal, const struct symptom *s, size_t member)
{
    bool is_missed = s->kind == SYMPTOM_UNSETTLED && !journal->members[member].published;
    return is_missed ? SEC_NS + 4 * journal->oracle.timeouts.election_ns : 0;
}

/* True if the others have been a quorum for as long as an election may take. */
static bool others_could_elect(const struct journal *journal, int64_t from_ns, int64_t to_ns)
{
    return others_are_quorum(journal, to_ns - 1) &&
           others_are_quorum(journal, MAX(from_ns, to_ns - journal->oracle.bound_ns));
}

static bool asks_for_version(const struct stack_sample *sample)
{
    return mentions(sample->text, "getVersion") &&
           mentions(sample->text, "isCompatibleWithCluster");
}

/* True if the member's last stack by this time shows it waiting for a peer's version. */
static bool still_awaits_version(const struct journal *journal, const struct incident *opening,
                                 int64_t time_ns)
{
    bool asks = false;
    ARRAY_EACH (sample, journal->audit.stacks) {
        if (sample->member == opening->member && sample->time_ns >= opening->from_ns &&
            sample->time_ns <= time_ns) {
            asks = asks_for_version(sample);
        }
    }
    return asks;
}

/* An election follows the wait. */
static struct bug_match match_second_voter(const struct bug *bug, struct journal *journal,
                                           const struct symptom *s)
{
    ARRAY_EACH (it, *journal->incidents) {
        size_t m = it->member;
        if (it->kind != INCIDENT_OPENING || !journal->members[m].added || it->from_ns > s->to_ns ||
            it->to_ns < s->from_ns - aftermath_ns(journal, s, m)) {
            continue;
        }
        int64_t end_ns = MIN(it->to_ns, s->to_ns);
        /* With short election timeouts, a deadline passes before the wait is long enough to tell.
         */
        int64_t seen_ns = MAX(end_ns, it->from_ns + STALL_NS);
        bool has_waited_long =
            seen_ns <= journal_now(journal) && may_ask_peers(journal, it) &&
            stuck_in(journal, INCIDENT_OPENING, m, seen_ns - STALL_NS, seen_ns) != NULL;
        bool waits_throughout = end_ns - it->from_ns >= journal->oracle.bound_ns &&
                                is_seen_asking(journal, it, end_ns) &&
                                stuck_in(journal, INCIDENT_OPENING, m, it->from_ns, end_ns) != NULL;
        /* A request whose connection is lost lasts longer, so only the stack or log can tell. */
        bool is_usual = end_ns - it->from_ns <= longest_wait_ns(journal, it, 0);
        if (((has_waited_long && is_usual && !still_awaits_version(journal, it, seen_ns)) ||
             waits_throughout) &&
            !others_could_elect(journal, it->from_ns, end_ns) &&
            incident_during(journal->incidents, INCIDENT_LEADER, SIZE_MAX, end_ns, end_ns) ==
                NULL) {
            return etcd_match(journal, bug, m, end_ns,
                              journal_text(journal,
                                           "the added member %s did not start Raft from %s to %s, "
                                           "and the others had no leader",
                                           it->name, etcd_seconds(journal, it->from_ns),
                                           etcd_seconds(journal, end_ns)));
        }
    }
    return NO_MATCH;
}

/* A member responds to its peers only after its own check. Its first attempt to publish its name
 * can then time out too. */
static struct bug_match match_initial_check(const struct bug *bug, struct journal *journal,
                                            const struct symptom *s)
{
    int64_t to_ns = s->to_ns;
    const struct incidents *all = journal->incidents;
    ARRAY_EACH (it, *all) {
        int64_t seen_ns = it->from_ns + STALL_NS;
        if (it->kind != INCIDENT_INITIAL_CHECK || it->to_ns < seen_ns || it->from_ns > to_ns ||
            seen_ns > journal_now(journal) ||
            to_ns - it->from_ns > longest_wait_ns(journal, it, 1) ||
            stuck_in(journal, INCIDENT_RETURNING, it->member, it->from_ns, to_ns) == NULL) {
            continue;
        }
        for (size_t m = 0; m < journal->member_count; m++) {
            const struct incident *other =
                stuck_in(journal, INCIDENT_INITIAL_CHECK, m, seen_ns, seen_ns);
            if (m != it->member && other != NULL) {
                return etcd_match(journal, bug, it->member, to_ns,
                                  journal_text(journal,
                                               "%s has not served since it began its initial check "
                                               "at %s, and %s was in its own check meanwhile",
                                               it->name, etcd_seconds(journal, it->from_ns),
                                               other->name));
            }
        }
    }
    return NO_MATCH;
}

/* Returns when the member could forward a proposal that it made between these times. etcd holds it
 * back until it knows a leader. */
static int64_t forwarded_ns(const struct journal *journal, size_t member, int64_t made_ns,
                            int64_t until_ns)
{
    bool has_leader = false;
    ARRAY_EACH (change, journal->roles) {
        if (change->member != member || change->time_ns > until_ns) {
            continue;
        }
        if (change->time_ns <= made_ns) {
            has_leader = change->leader != 0 && !change->down;
        } else if (!has_leader && change->leader != 0) {
            return change->time_ns;
        }
    }
    return made_ns;
}

/* True if an attempt to publish a name that began at this time can have gone unanswered: the
 * member got the entry in a snapshot, or forwarded it to a leader that was just ending. */
static bool may_lose_publish(const struct journal *journal, size_t member, int64_t time_ns)
{
    const int64_t from_ns = time_ns - 2 * journal->oracle.timeouts.election_ns;
    const int64_t to_ns = time_ns + SEC_NS / 2;
    ARRAY_EACH (it, *journal->incidents) {
        if (it->kind == INCIDENT_LEADER && it->member != member && it->to_ns >= from_ns &&
            it->to_ns <= to_ns) {
            return true;
        }
    }
    return incident_during(journal->incidents, INCIDENT_INSTALLING, member, time_ns, to_ns) != NULL;
}

/* Returns the member that has served the failed request at last, and sets *served_ns; SIZE_MAX:
 * none has. */
static size_t late_responder(const struct journal *journal, const struct failure *f,
                             int64_t *served_ns)
{
    const struct examination_record *first = &journal->examination;
    /* The failure also names the leader of a late follower. */
    const size_t leader = leader_at(journal, f->time_ns);
    const uint64_t followers = f->members & ~(leader != SIZE_MAX ? bit(leader) : 0);
    const uint64_t late = followers != 0 ? followers : f->members;
    for (size_t i = 0; i < journal->member_count && f->row == rule_at(RULE_EXAMINED_READ); i++) {
        if ((late & first->read & bit(i)) != 0 && first->read_served_ns[i] > f->time_ns) {
            *served_ns = first->read_served_ns[i];
            return i;
        }
    }
    if (f->row != rule_at(RULE_SERVED)) {
        return SIZE_MAX;
    }
    *served_ns = f->time_ns;
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->end == CALL_END_OK && call->end_ns <= f->time_ns &&
            call->end_ns >= f->time_ns - MS_NS && f->calls.client != NULL &&
            strcmp(call->route->client->name, f->calls.client) == 0) {
            return call_responder(journal, call);
        }
    }
    return SIZE_MAX;
}

/* Matches if the late request was served as soon as the member had made its second attempt. */
static struct bug_match waits_for_publish(const struct bug *bug, struct journal *journal,
                                          const struct symptom *s)
{
    const struct incidents *all = journal->incidents;
    int64_t to_ns = 0;
    size_t member = late_responder(journal, s->failure, &to_ns);
    if (member == SIZE_MAX) {
        return NO_MATCH;
    }
    const struct incident *process = incident_during(all, INCIDENT_PROCESS, member, to_ns, to_ns);
    const struct incident *failed =
        incident_during(all, INCIDENT_PUBLISH_FAILED, member, to_ns - SEC_NS / 2, to_ns);
    if (process == NULL || failed == NULL) {
        return NO_MATCH;
    }
    int64_t attempt_ns = failed->from_ns - timeout_ns(journal);
    bool is_first = attempt_ns < process->from_ns + STALL_NS;
    int64_t sent_ns = forwarded_ns(journal, member, attempt_ns, failed->from_ns);
    if (!is_first || !(may_lose_publish(journal, member, attempt_ns) ||
                       may_lose_publish(journal, member, sent_ns))) {
        return NO_MATCH;
    }
    return etcd_match(journal, bug, member, failed->from_ns,
                      journal_text(journal,
                                   "%s served no client until its first attempt to publish its "
                                   "name timed out at %s",
                                   failed->name, etcd_seconds(journal, failed->from_ns)));
}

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
            return etcd_match(
                journal, bug, it->member, from_ns,
                journal_text(journal,
                             "%s had no leader, and still read the stream that it had "
                             "from %s before the power failure of %s",
                             it->name, off->name, etcd_seconds(journal, off->from_ns)));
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

static struct bug_match match_join(const struct bug *bug, struct journal *journal,
                                   const struct symptom *s)
{
    int64_t from_ns = s->from_ns;
    int64_t to_ns = s->to_ns;
    const struct incident *first = NULL;
    for (size_t m = 0; m < journal->member_count; m++) {
        const struct incident *it = journal->members[m].added
                                        ? stuck_in(journal, INCIDENT_OPENING, m, from_ns, to_ns)
                                        : NULL;
        if (it != NULL && first != NULL) {
            return etcd_match(journal, bug, m, to_ns,
                              journal_text(journal,
                                           "the added members %s and %s have listened since %s and "
                                           "%s, and neither has started Raft",
                                           first->name, it->name,
                                           etcd_seconds(journal, first->from_ns),
                                           etcd_seconds(journal, it->from_ns)));
        }
        first = first != NULL ? first : it;
    }
    return NO_MATCH;
}

/* The others can be a quorum without them, so that only the audit misses the two. */
static struct bug_match match_silent_joiner(const struct bug *bug, struct journal *journal,
                                            const struct symptom *s)
{
    const struct failure *f = s->failure;
    const struct symptom stall = {.from_ns = f->time_ns - STALL_NS, .to_ns = f->time_ns};
    bool is_opening =
        f->members != 0 && stuck_in(journal, INCIDENT_OPENING, (size_t)__builtin_ctzll(f->members),
                                    stall.from_ns, stall.to_ns) != NULL;
    return is_opening ? match_join(bug, journal, &stall) : NO_MATCH;
}

/* The request for a peer's version also outlives that peer's power. */
static struct bug_match asks_dead_peer(const struct bug *bug, struct journal *journal,
                                       const struct symptom *s)
{
    ARRAY_EACH (sample, journal->audit.stacks) {
        const struct incident *it =
            stuck_in(journal, INCIDENT_OPENING, sample->member, s->from_ns, s->to_ns);
        if (it == NULL || sample->time_ns < s->from_ns || sample->time_ns > it->to_ns ||
            !asks_for_version(sample)) {
            continue;
        }
        const struct incident *off = incident_during(journal->incidents, INCIDENT_POWER_OFF,
                                                     SIZE_MAX, it->from_ns, s->from_ns);
        if (off != NULL && off->from_ns >= it->from_ns) {
            return etcd_match(journal, bug, it->member, s->to_ns,
                              journal_text(journal,
                                           "%s still asks for a version, and %s lost power at %s, "
                                           "after that member had opened its database",
                                           it->name, off->name,
                                           etcd_seconds(journal, off->from_ns)));
        }
    }
    return NO_MATCH;
}

/* Two added members that wait for a quorum look like two that wait for each other. */
static struct bug_match match_added(const struct bug *bug, struct journal *journal,
                                    const struct symptom *s)
{
    const struct bug_match join = match_join(bug, journal, s);
    bool waits_for_quorum =
        join.bug == NULL &&
        match_second_voter(bug_named("second-voter-waits"), journal, s).bug != NULL;
    return waits_for_quorum ? NO_MATCH : join;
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
                journal_text(journal,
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
                      journal_text(
                          journal,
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
                      journal_text(journal,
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
                              journal_text(journal, "%s advanced its election timer at %s",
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
                              journal_text(journal,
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
     .evidence =
         "an added member without faults has opened its database, and has not started Raft "
         "for 4 s (at most 8 s for each peer) or while its stack or log shows that request; the "
         "other voters have not been a quorum for the time of an election, and no member leads",
     .claims = CLAIMS({.symptoms = STALLS | SYMPTOM_ENDLESS_WAIT | SYMPTOM_NO_FIRST_READ,
                       .recognise = match_second_voter,
                       .rank = 7})},
    {.name = "initial-check-waits",
     .hazard = true,
     .what = "with the initial corruption check, members that restart together start 7 s late for "
             "each peer",
     .scenario = "etcd-initial-check-waits",
     .evidence = "two members without faults were in their initial checks together for 4 s, and "
                 "one of them has not served since, for at most 8 s for each member",
     .claims = CLAIMS({.symptoms = STALLS | SYMPTOM_ENDLESS_WAIT | SYMPTOM_NO_FIRST_READ,
                       .recognise = match_initial_check,
                       .rank = 8})},
    {.name = "lost-publish-delays-clients",
     .hazard = true,
     .what = "a starting member serves no client for 7 s if it installs a snapshot, or the leader "
             "changes, during its first attempt to publish its name",
     .evidence = "the member has installed a snapshot or lost its leader at its first attempt, and "
                 "has served the waiting call as soon as that attempt had timed out",
     .claims = CLAIMS({.symptoms = SYMPTOM_OUTAGE | SYMPTOM_NO_FIRST_READ,
                       .recognise = waits_for_publish,
                       .rank = 14})},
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
     .unnamed = "an outage while a peer is paused",
     .scenario = "etcd-join-waits-for-version",
     .evidence =
         "two added members without faults have opened their databases, and for 4 s neither has "
         "started Raft; or one still asks for a version after a peer has lost power",
     .claims =
         CLAIMS({.symptoms = STALLS | SYMPTOM_ENDLESS_WAIT, .recognise = match_added, .rank = 6},
                {.symptoms = SYMPTOM_UNSETTLED, .recognise = asks_dead_peer, .rank = 13},
                {.symptoms = SYMPTOM_FAILURE,
                 .place = "silent-member",
                 .recognise = match_silent_joiner})},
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
