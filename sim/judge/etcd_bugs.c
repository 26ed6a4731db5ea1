/* Names the known bugs of etcd among the failures that are not about answers: members that end, and
 * clusters that do not serve. */
#include "base/duration.h"
#include "base/fmt.h"
#include "impl.h"
#include "journal/divergence.h"

/* The cause of a stall must have lasted for so long before the failure. */
#define STALL_NS (4 * SEC_NS)
/* The hashes that a check compares are at most this old. */
#define HASH_CHECK_NS SEC_NS
/* The answer to a poll may arrive so long after the end of its process. */
#define POLL_LAG_NS (100 * MS_NS)

struct bug_match etcd_match(const struct journal *journal, enum bug_name bug, size_t member,
                            int64_t time_ns, const char *evidence)
{
    const char *version = incident_version(journal->incidents, member, time_ns);
    return version != NULL ? bug_match_of(bug_at(bug), version, evidence) : (struct bug_match){0};
}

const char *etcd_seconds(struct journal *journal, int64_t time_ns)
{
    struct buf text = {.mem = journal->mem};
    format_time(journal, time_ns, &text);
    buf_add_str(&text, "s");
    return buf_cstr(&text);
}

static void add_incident(struct journal *journal, enum incident_kind kind, size_t member,
                         int64_t from_ns, int64_t to_ns)
{
    *PUSH(journal, *journal->incidents) = (struct incident){
        kind, member, journal->members[member].spec->name, from_ns, to_ns, NULL, 0};
}

static void add_faults(const struct facts *facts, unsigned effect, enum incident_kind kind)
{
    struct journal *journal = facts->journal;
    for (size_t i = 0; i < journal->faults.count; i++) {
        const struct fault *f = &journal->faults.items[i];
        for (size_t m = 0; m < journal->member_count && (f->effects & effect) != 0; m++) {
            if ((f->victims & bit(m)) != 0) {
                add_incident(journal, kind, m, f->from_ns,
                             f->to_ns != NEVER_NS ? f->to_ns : INT64_MAX);
            }
        }
    }
}

void etcd_add_incidents(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    const struct role_change *roles = journal->roles.items;
    add_faults(facts, PAUSES_MEMBER, INCIDENT_PAUSE);
    add_faults(facts, STRAINS_DISK, INCIDENT_DISK_FAULT);
    add_faults(facts, SILENCES_HOST, INCIDENT_POWER_OFF);
    for (size_t i = 0; i < journal->roles.count; i++) {
        if (roles[i].down || roles[i].role != OBS_LEADER) {
            continue;
        }
        size_t next = i + 1;
        while (next < journal->roles.count && roles[next].member != roles[i].member) {
            next++;
        }
        add_incident(journal, INCIDENT_LEADER, roles[i].member, roles[i].time_ns,
                     next < journal->roles.count ? roles[next].time_ns : INT64_MAX);
    }
}

static bool has_flag(const struct journal *journal, const char *name, const char *value)
{
    const char *text;
    for (size_t i = 0; (text = flag_next(journal, name, &i)) != NULL;) {
        if (strcmp(text, value) == 0) {
            return true;
        }
    }
    return false;
}

/* Members that end ------------------------------------------------------------------------------*/

static bool has_served_since(const struct journal *journal, size_t member, int64_t time_ns)
{
    for (size_t i = 0; i < journal->polls.count; i++) {
        if (journal->polls.items[i].member == member && journal->polls.items[i].time_ns > time_ns) {
            return true;
        }
    }
    return false;
}

static struct bug_match match_exit(struct journal *journal, const struct failure *f,
                                   const struct incident *process)
{
    const struct incident *failed = incident_during(journal->incidents, INCIDENT_LOG_FAILED,
                                                    process->member, INT64_MIN, process->from_ns);
    enum bug_name bug = BUG_COUNT;
    const char *evidence = NULL;
    if (strstr(f->text, "removed all voters") != NULL &&
        has_flag(journal, "strict-reconfig-check", "false")) {
        bug = BUG_LAST_VOTER;
        evidence = "panicked with \"removed all voters\", and the strict check is off";
    } else if (strstr(f->text, "nil pointer") != NULL && strstr(f->text, "v3compactor.") != NULL &&
               !has_served_since(journal, process->member, process->from_ns)) {
        bug = BUG_COMPACTOR_BEFORE_START;
        evidence = "met a nil pointer in a call from its compactor, before it served clients";
    } else if (strstr(f->text, "crc mismatch") != NULL && failed != NULL &&
               !has_served_since(journal, process->member, failed->from_ns + POLL_LAG_NS)) {
        bug = BUG_LOG_AFTER_FAILED_WRITE;
        evidence = journal_text(
            journal, "refuses its log, and has not served since a write to that failed at %s",
            etcd_seconds(journal, failed->from_ns));
    } else {
        return (struct bug_match){0};
    }
    return etcd_match(journal, bug, process->member, f->time_ns,
                      journal_text(journal, "%s %s", process->name, evidence));
}

static void name_exit(struct journal *journal, struct failure *f)
{
    const struct incidents *all = journal->incidents;
    for (const struct incident *it = all->items; it < all->items + all->count; it++) {
        size_t len = strlen(it->name);
        if (it->kind == INCIDENT_PROCESS && it->to_ns == f->time_ns &&
            strncmp(f->text, it->name, len) == 0 && f->text[len] == ' ') {
            f->match = match_exit(journal, f, it);
        }
    }
    if (f->match.bug != NULL) {
        fmt(f->match.undecided, sizeof(f->match.undecided),
            "the run ended at %s, without its later steps and the settle phase",
            etcd_seconds(journal, f->time_ns));
    }
}

/* Clusters that do not serve --------------------------------------------------------------------*/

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
    for (size_t i = 0; i < journal->roles.count; i++) {
        const struct role_change *c = &journal->roles.items[i];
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
    for (const struct incident *it = all->items; it < all->items + all->count; it++) {
        if (it->kind != INCIDENT_STREAM || it->from_ns > from_ns || it->to_ns < from_ns + SEC_NS) {
            continue;
        }
        size_t peer = journal_find_ever(journal, it->number);
        const struct incident *off =
            peer != SIZE_MAX ? incident_during(all, INCIDENT_POWER_OFF, peer, it->from_ns, from_ns)
                             : NULL;
        if (off != NULL && off->from_ns > it->from_ns &&
            incident_during(all, INCIDENT_PROCESS, peer, to_ns, to_ns) != NULL &&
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

/* Returns the fault of another member that can have left a leader's request unanswered up to this
 * time; NULL: there is none. Only TCP's keep-alive ends a connection to a machine without power. */
static const struct incident *silent_peer(const struct incidents *all, const struct incident *stop,
                                          int64_t time_ns)
{
    for (const struct incident *it = all->items; it < all->items + all->count; it++) {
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

/* The hashes of members that have really diverged also differ when no compaction runs. */
static struct bug_match match_false_alarm(struct journal *journal, int64_t from_ns, int64_t time_ns)
{
    const struct incidents *all = journal->incidents;
    const struct incident *first = NULL;
    const struct incident *compaction = NULL;
    for (const struct incident *it = all->items; it < all->items + all->count; it++) {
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
        incident_during(all, INCIDENT_ALARM, SIZE_MAX,
                        from_ns > first->from_ns ? from_ns : first->from_ns, time_ns) == NULL) {
        return (struct bug_match){0};
    }
    return etcd_match(journal, BUG_FALSE_CORRUPT, first->member, first->from_ns,
                      journal_text(journal,
                                   "%s found different hashes at %s, during the compaction at "
                                   "revision %llu, and at no time without a compaction",
                                   first->name, etcd_seconds(journal, first->from_ns),
                                   (unsigned long long)compaction->number));
}

static bool is_match(const struct bug_match *match)
{
    return match->bug != NULL || match->resembles != NULL;
}

static void name_stall(struct journal *journal, struct failure *f)
{
    bool settles = f->row == rule_at(RULE_SETTLE);
    bool is_step = f->row == rule_at(RULE_STEP);
    bool waits = is_step && strcmp(f->rule, "when") == 0;
    bool exits = is_step && (strcmp(f->rule, "exit") == 0 || strcmp(f->rule, "stop") == 0);
    int64_t to_ns = settles || f->time_ns < journal->end_ns ? f->time_ns : journal->end_ns;
    int64_t from_ns = to_ns - STALL_NS;
    if (settles && journal->split != NULL && revisions_differ(journal)) {
        f->match = journal->split->match;
        return;
    }
    if (!is_step) {
        f->match = match_false_alarm(journal, from_ns, to_ns);
    }
    if (!is_step || waits) {
        f->match = is_match(&f->match) ? f->match : match_join(journal, from_ns, to_ns);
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
            is_step ? "the run ended at %s, without its later steps and the settle phase"
            : settles
                ? "after %s it is not judged whether the cluster recovers and its members agree"
                : "from %s until the next successful write, it is not judged whether the cluster "
                  "serves",
            etcd_seconds(journal, is_step ? to_ns : from_ns));
    }
}

/* The periodic check raises CORRUPT for a real divergence, too. */
static void name_corrupt_alarm(struct journal *journal, struct failure *f)
{
    const struct answers_split *split = journal->split;
    if (split != NULL && incident_during(journal->incidents, INCIDENT_ALARM, SIZE_MAX,
                                         split->from_ns, f->time_ns) != NULL) {
        f->match = split->match;
        return;
    }
    f->match = match_false_alarm(journal, 0, f->time_ns);
    if (f->match.bug != NULL) {
        fmt(f->match.undecided, sizeof(f->match.undecided),
            "after the alarm, no refusal of a request is judged");
    }
}

void etcd_name_failures(struct journal *journal, size_t first)
{
    for (size_t i = first; i < journal->failures.count && journal_is_etcd(journal); i++) {
        struct failure *f = &journal->failures.items[i];
        if (f->row == rule_at(RULE_NODE_EXIT)) {
            name_exit(journal, f);
        } else if (f->row == rule_at(RULE_SETTLE) || f->row == rule_at(RULE_SERVED) ||
                   f->row == rule_at(RULE_STEP)) {
            name_stall(journal, f);
        } else if (f->row == rule_at(RULE_REFUSAL) &&
                   strstr(f->text, err_text(ERR_ETCD_CORRUPT)) != NULL) {
            name_corrupt_alarm(journal, f);
        }
    }
}
