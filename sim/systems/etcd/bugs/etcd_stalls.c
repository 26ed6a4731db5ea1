/* The known bugs of etcd after which a cluster does not serve, or a member does not join or stop.
 */
#include "base/duration.h"
#include "base/fmt.h"
#include "base/macros.h"
#include "etcd.h"
#include "journal/call_parts.h"

/* The cause of a stall must have lasted for so long before the failure. */
#define STALL_NS (4 * SEC_NS)

static int64_t election_timeout_ms(const struct journal *journal, size_t member)
{
    const char *text =
        member_flag(journal->members[member].spec, &journal->s->flags, "election-timeout");
    int64_t ms = 0;
    return text != NULL && slice_to_i64(slice_str(text), &ms) == 0 ? ms : 1000;
}

/* Returns how many terms a member has begun without a leader in the time before the failure. */
static term_t terms_without_leader(const struct journal *journal, size_t member, int64_t from_ns,
                                   int64_t to_ns)
{
    term_t count = 0;
    ARRAY_EACH (c, journal->roles) {
        count += c->member == member && !c->down && c->role == OBS_CANDIDATE &&
                 c->time_ns >= from_ns && c->time_ns <= to_ns;
    }
    return count;
}

static struct bug_match match_no_leader(struct journal *journal, int64_t from_ns, int64_t to_ns)
{
    const struct incidents *all = journal->incidents;
    size_t fastest = SIZE_MAX;
    size_t equals = 0;
    for (size_t m = 0; m < journal->member_count; m++) {
        if (incident_during(all, INCIDENT_PROCESS, m, from_ns, from_ns) == NULL) {
            continue;
        }
        int64_t more_ms = fastest != SIZE_MAX ? election_timeout_ms(journal, m) -
                                                    election_timeout_ms(journal, fastest)
                                              : -1;
        equals = more_ms < 0 ? 0 : equals + (more_ms == 0);
        fastest = more_ms < 0 ? m : fastest;
    }
    const struct oracle_timeouts *timeouts = &journal->oracle.timeouts;
    if (journal->oracle.pre_vote || fastest == SIZE_MAX || equals > 0 ||
        timeouts->election_least_ns == timeouts->election_ns ||
        incident_during(all, INCIDENT_LEADER, SIZE_MAX, from_ns, to_ns) != NULL) {
        return (struct bug_match){0};
    }
    term_t terms = terms_without_leader(journal, fastest, from_ns, to_ns);
    if (terms < 3 && journal_sees_elections(journal)) {
        return (struct bug_match){0};
    }
    return etcd_match(journal, BUG_NO_LEADER, fastest, from_ns,
                      journal_text(journal,
                                   "pre-vote is off, %s has the shortest election timeout, and no "
                                   "member led from %s to %s",
                                   journal->members[fastest].spec->name,
                                   etcd_seconds(journal, from_ns), etcd_seconds(journal, to_ns)));
}

static bool revisions_differ(const struct journal *journal)
{
    for (size_t i = 0; i < journal->member_count * journal->member_count; i++) {
        const struct member_view *a = &journal->members[i / journal->member_count];
        const struct member_view *b = &journal->members[i % journal->member_count];
        if (a->running && b->running && a->epoch == b->epoch && a->applied == b->applied &&
            a->revision != b->revision) {
            return true;
        }
    }
    return false;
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

static struct bug_match match_dead_stream(struct journal *journal, int64_t from_ns, int64_t to_ns)
{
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
                journal, BUG_DEAD_STREAM, it->member, from_ns,
                journal_text(journal,
                             "%s had no leader, and still read the stream that it had "
                             "from %s before the power failure of %s",
                             it->name, off->name, etcd_seconds(journal, off->from_ns)));
        }
    }
    return (struct bug_match){0};
}

/* Returns the incident if it has lasted all this time, in which the member had no fault. */
static const struct incident *stuck_in(const struct journal *journal, enum incident_kind kind,
                                       size_t member, int64_t from_ns, int64_t to_ns)
{
    const struct incidents *all = journal->incidents;
    const struct incident *it = incident_during(all, kind, member, to_ns, to_ns);
    bool hindered = incident_during(all, INCIDENT_PAUSE, member, from_ns, to_ns) != NULL ||
                    incident_during(all, INCIDENT_DISK_FAULT, member, from_ns, to_ns) != NULL;
    return it != NULL && it->from_ns <= from_ns && !hindered ? it : NULL;
}

static struct bug_match match_join(struct journal *journal, int64_t from_ns, int64_t to_ns)
{
    const struct incident *first = NULL;
    for (size_t m = 0; m < journal->member_count; m++) {
        const struct incident *it = journal->members[m].added
                                        ? stuck_in(journal, INCIDENT_OPENING, m, from_ns, to_ns)
                                        : NULL;
        if (it != NULL && first != NULL) {
            return etcd_match(journal, BUG_JOIN_WAITS, m, to_ns,
                              journal_text(journal,
                                           "the added members %s and %s have listened since %s and "
                                           "%s, and neither has started Raft",
                                           first->name, it->name,
                                           etcd_seconds(journal, first->from_ns),
                                           etcd_seconds(journal, it->from_ns)));
        }
        first = first != NULL ? first : it;
    }
    return (struct bug_match){0};
}

/* Returns how long a starting member can wait for its peers. It asks one after the other, and each
 * request ends after the timeout of 5s and two election timeouts. */
static int64_t longest_wait_ns(const struct journal *journal, int64_t further_requests)
{
    int64_t members = (int64_t)(journal->newest.voter_count + journal->newest.learner_count);
    return (MAX(members - 1, 1) + further_requests) *
           (6 * SEC_NS + 2 * journal->oracle.timeouts.election_ns);
}

/* A member responds to its peers only after its own check. Its first attempt to publish its name
 * can then time out too. */
static struct bug_match match_initial_check(struct journal *journal, int64_t to_ns)
{
    const struct incidents *all = journal->incidents;
    ARRAY_EACH (it, *all) {
        int64_t seen_ns = it->from_ns + STALL_NS;
        if (it->kind != INCIDENT_INITIAL_CHECK || it->to_ns < seen_ns || it->from_ns > to_ns ||
            seen_ns > journal_now(journal) || to_ns - it->from_ns > longest_wait_ns(journal, 1) ||
            stuck_in(journal, INCIDENT_RETURNING, it->member, it->from_ns, to_ns) == NULL) {
            continue;
        }
        for (size_t m = 0; m < journal->member_count; m++) {
            const struct incident *other =
                stuck_in(journal, INCIDENT_INITIAL_CHECK, m, seen_ns, seen_ns);
            if (m != it->member && other != NULL) {
                return etcd_match(journal, BUG_INITIAL_CHECK_WAITS, it->member, to_ns,
                                  journal_text(journal,
                                               "%s has not served since it began its initial check "
                                               "at %s, and %s was in its own check meanwhile",
                                               it->name, etcd_seconds(journal, it->from_ns),
                                               other->name));
            }
        }
    }
    return (struct bug_match){0};
}

/* An election follows the wait. */
static struct bug_match match_second_voter(struct journal *journal, int64_t from_ns, int64_t to_ns)
{
    int64_t longest_ns = longest_wait_ns(journal, 0);
    for (size_t m = 0; m < journal->member_count; m++) {
        const struct incident *it =
            incident_during(journal->incidents, INCIDENT_OPENING, m, from_ns, to_ns);
        int64_t end_ns = it != NULL && it->to_ns < to_ns ? it->to_ns : to_ns;
        /* With short election timeouts, a deadline passes before the wait is long enough to tell.
         */
        int64_t seen_ns = it != NULL ? MAX(end_ns, it->from_ns + STALL_NS) : end_ns;
        if (it != NULL && journal->members[m].added && end_ns - it->from_ns <= longest_ns &&
            seen_ns <= journal_now(journal) &&
            stuck_in(journal, INCIDENT_OPENING, m, seen_ns - STALL_NS, seen_ns) != NULL &&
            incident_during(journal->incidents, INCIDENT_LEADER, SIZE_MAX, end_ns, end_ns) ==
                NULL) {
            return etcd_match(journal, BUG_SECOND_VOTER, m, end_ns,
                              journal_text(journal,
                                           "the added member %s did not start Raft from %s to %s, "
                                           "and the others had no leader",
                                           it->name, etcd_seconds(journal, it->from_ns),
                                           etcd_seconds(journal, end_ns)));
        }
    }
    return (struct bug_match){0};
}

/* Two added members that wait for a quorum look like two that wait for each other. */
static struct bug_match match_added(struct journal *journal, int64_t from_ns, int64_t to_ns)
{
    const struct bug_match join = match_join(journal, from_ns, to_ns);
    const struct bug_match quorum = match_second_voter(journal, from_ns, to_ns);
    bool takes_join = join.bug != NULL || (is_match(&join) && quorum.bug == NULL);
    return takes_join ? join : quorum;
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

static struct bug_match match_stop(struct journal *journal, int64_t from_ns, int64_t to_ns)
{
    for (size_t m = 0; m < journal->member_count; m++) {
        const struct incident *stop = stuck_in(journal, INCIDENT_STOPPING, m, from_ns, to_ns);
        const struct incident *silent =
            stop != NULL ? silent_peer(journal->incidents, stop, to_ns) : NULL;
        if (silent != NULL) {
            return etcd_match(
                journal, BUG_STOP_WAITS, m, to_ns,
                journal_text(journal,
                             "%s still runs after the SIGTERM of %s; it was the leader "
                             "while %s %s",
                             stop->name, etcd_seconds(journal, stop->from_ns), silent->name,
                             silent->kind == INCIDENT_PAUSE ? "was paused" : "had no power"));
        }
    }
    return (struct bug_match){0};
}

/* Returns the two voters that the cluster had at this time; NULL if it had more or fewer. */
static const struct oracle_config *pair_at(const struct journal *journal, int64_t time_ns)
{
    const struct oracle_config *newest = NULL;
    for (size_t i = 0; i < journal->configs.count && journal->configs.items[i].time_ns <= time_ns;
         i++) {
        const struct oracle_config *config = &journal->configs.items[i].config;
        newest = newest == NULL || config->index >= newest->index ? config : newest;
    }
    return newest != NULL && newest->voter_count == 2 ? newest : NULL;
}

static bool knows_removal(const struct incidents *all, size_t member, member_id_t id,
                          int64_t time_ns)
{
    ARRAY_EACH (it, *all) {
        if (it->kind == INCIDENT_REMOVED && it->member == member && it->number == id &&
            it->from_ns <= time_ns && it->to_ns >= time_ns) {
            return true;
        }
    }
    return false;
}

static struct bug_match match_pair(struct journal *journal, int64_t to_ns)
{
    const struct incidents *all = journal->incidents;
    for (size_t i = journal->calls.calls.count; i-- > 0;) {
        const struct call *call = &journal->calls.calls.items[i];
        bool removes =
            call->method == METHOD_MEMBER_REMOVE && call->sent_ns < to_ns && !call_is_refused(call);
        const struct oracle_config *pair = removes ? pair_at(journal, call->sent_ns) : NULL;
        if (pair == NULL) {
            continue;
        }
        member_id_t id = target_of(journal, call);
        size_t removed = journal_find_ever(journal, id);
        size_t other = journal_find_ever(journal, pair->voters[pair->voters[0] == id]);
        if (config_votes(pair, id) && removed != SIZE_MAX && other != SIZE_MAX &&
            !knows_removal(all, other, id, to_ns) &&
            incident_during(all, INCIDENT_PROCESS, removed, to_ns, to_ns) == NULL &&
            incident_during(all, INCIDENT_PROCESS, other, to_ns, to_ns) != NULL &&
            incident_during(all, INCIDENT_LEADER, other, call->sent_ns + STALL_NS, to_ns) == NULL) {
            return etcd_match(journal, BUG_ONE_OF_TWO_REMOVED, other, to_ns,
                              journal_text(journal,
                                           "%s, one of two voters, was removed at %s and has "
                                           "stopped; %s has not led since",
                                           journal->members[removed].spec->name,
                                           etcd_seconds(journal, call->sent_ns),
                                           journal->members[other].spec->name));
        }
    }
    return (struct bug_match){0};
}

/* The forced start writes the removals of the other members to the WAL, but not their commit. */
static struct bug_match match_interrupted_force(struct journal *journal, int64_t to_ns)
{
    const struct incidents *all = journal->incidents;
    const struct epoch *epoch = &journal->epochs.items[journal->epochs.count - 1];
    if (!epoch->forced || epoch->served) {
        return (struct bug_match){0};
    }
    const struct incident *forced =
        incident_during(all, INCIDENT_FORCING, epoch->member, INT64_MIN, to_ns);
    const struct incident *process =
        stuck_in(journal, INCIDENT_PROCESS, epoch->member, to_ns - STALL_NS, to_ns);
    if (forced == NULL || process == NULL || process->from_ns <= forced->from_ns ||
        incident_during(all, INCIDENT_LEADER, epoch->member, process->from_ns, to_ns) != NULL) {
        return (struct bug_match){0};
    }
    return etcd_match(journal, BUG_FORCE_INTERRUPTED, epoch->member, to_ns,
                      journal_text(journal,
                                   "%s was forced at %s and exited before it served; it has not "
                                   "been the leader since its start at %s",
                                   process->name, etcd_seconds(journal, forced->from_ns),
                                   etcd_seconds(journal, process->from_ns)));
}

/* True if the settle phase was told both that authentication is off, and that it needs a user. */
static bool differ_in_authentication(struct journal *journal)
{
    bool off = false;
    bool on = false;
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->route->client->source == SOURCE_SETTLE && call->end == CALL_END_ERROR &&
            call->sent_ns > journal_now(journal) - STALL_NS) {
            off = off || slice_eq_str(error_of(journal, call), err_text(ERR_ETCD_AUTH_OFF));
            on = on || slice_eq_str(error_of(journal, call), err_text(ERR_ETCD_USER_EMPTY));
        }
    }
    return off && on;
}

static struct bug_match match_unchecked_switch(struct journal *journal, int64_t to_ns)
{
    const struct incidents *all = journal->incidents;
    ARRAY_EACH (call, journal->calls.calls) {
        const struct incident *alarm =
            call->method == METHOD_AUTH_DISABLE && call->sent_ns < to_ns
                ? incident_during(all, INCIDENT_ALARM, SIZE_MAX, call->sent_ns, call->end_ns)
                : NULL;
        const struct incident *checks =
            alarm != NULL ? incident_checks_again(all, SIZE_MAX, call->sent_ns, to_ns) : NULL;
        if (checks != NULL && differ_in_authentication(journal)) {
            return etcd_match(
                journal, BUG_ALARM_SKIPS_PERMISSIONS, alarm->member, call->sent_ns,
                journal_text(journal,
                             "%s applied the AuthDisable of %s during an alarm without "
                             "a check, and %s checked it; only some members demand a user",
                             alarm->name, etcd_seconds(journal, call->sent_ns), checks->name));
        }
    }
    return (struct bug_match){0};
}

void etcd_name_stall(struct journal *journal, struct failure *f)
{
    bool settles = f->row == rule_at(RULE_SETTLE);
    bool is_step = f->row == rule_at(RULE_STEP);
    bool waits = is_step && strcmp(f->rule, "when") == 0;
    bool exits = is_step && (strcmp(f->rule, "exit") == 0 || strcmp(f->rule, "stop") == 0);
    int64_t to_ns = settles || f->time_ns < journal->end_ns ? f->time_ns : journal->end_ns;
    int64_t from_ns = to_ns - STALL_NS;
    if (settles && journal->split != NULL &&
        (revisions_differ(journal) || etcd_split_raised_alarm(journal))) {
        f->match = journal->split->match;
        return;
    }
    if (!is_step) {
        f->match = etcd_match_alarm(journal, from_ns, to_ns);
        f->match = is_match(&f->match) ? f->match : match_pair(journal, to_ns);
        f->match = is_match(&f->match) ? f->match : match_interrupted_force(journal, to_ns);
    }
    if (settles) {
        f->match = is_match(&f->match) ? f->match : match_unchecked_switch(journal, to_ns);
    }
    if (!is_step || waits) {
        f->match = is_match(&f->match) ? f->match : match_added(journal, from_ns, to_ns);
        f->match = is_match(&f->match) ? f->match : match_initial_check(journal, to_ns);
        f->match = is_match(&f->match) ? f->match : match_no_leader(journal, from_ns, to_ns);
    }
    if (!is_step || exits) {
        f->match = is_match(&f->match) ? f->match : match_stop(journal, from_ns, to_ns);
    }
    if (!is_step || waits) {
        f->match = is_match(&f->match) ? f->match : match_dead_stream(journal, from_ns, to_ns);
    }
    if (f->match.bug != NULL) {
        fmt(f->match.undecided, sizeof(f->match.undecided),
            is_step ? "the steps that wait for the one that failed at %s were not run"
            : settles
                ? "after %s it is not judged whether the cluster recovers and its members agree"
                : "from %s until the next successful write, it is not judged whether the cluster "
                  "serves",
            etcd_seconds(journal, is_step ? to_ns : from_ns));
    }
}
