/* Names the known bugs of etcd among the failures that are not about answers. This file has those
 * of members that end, and of elections. */
#include "base/duration.h"
#include "base/fmt.h"
#include "etcd.h"
#include "journal/call_parts.h"
#include "journal/exit_output.h"
#include "pb/rpc.pb-c.h"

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
    return journal_text(journal, "%ss", failure_time(journal, time_ns));
}

static void add_incident(struct journal *journal, enum incident_kind kind, size_t member,
                         int64_t from_ns, int64_t to_ns)
{
    *PUSH(journal, *journal->incidents) = (struct incident){
        kind, member, journal->members[member].spec->name, from_ns, to_ns, NULL, 0};
}

/* With a `package`, takes only failpoints in its functions. */
static void add_faults(const struct facts *facts, unsigned effect, const char *package,
                       enum incident_kind kind)
{
    struct journal *journal = facts->journal;
    ARRAY_EACH (f, journal->faults) {
        if (package != NULL &&
            (f->function == NULL || !slice_starts_with(slice_str(f->function), package))) {
            continue;
        }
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
    add_faults(facts, PAUSES_MEMBER, NULL, INCIDENT_PAUSE);
    add_faults(facts, STRAINS_DISK, NULL, INCIDENT_DISK_FAULT);
    add_faults(facts, HOLDS_THREAD, "lease.", INCIDENT_LEASES_HELD);
    add_faults(facts, SILENCES_HOST, NULL, INCIDENT_POWER_OFF);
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

static bool has_served(const struct journal *journal, size_t member, int64_t from_ns, int64_t to_ns)
{
    ARRAY_EACH (poll, journal->polls) {
        if (poll->member == member && poll->time_ns > from_ns && poll->time_ns <= to_ns) {
            return true;
        }
    }
    return false;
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

static struct bug_match match_exit(struct journal *journal, const struct failure *f,
                                   const struct incident *process)
{
    const struct incident *failed = incident_during(journal->incidents, INCIDENT_LOG_FAILED,
                                                    process->member, INT64_MIN, process->from_ns);
    const struct member_view *m = f->exited;
    const char *words = f->details; /* the last ones of etcd */
    enum bug_name bug = BUG_COUNT;
    const char *evidence = NULL;
    if (strstr(words, "removed all voters") != NULL &&
        !flag_is_only(journal, "strict-reconfig-check", "true")) {
        bug = BUG_LAST_VOTER;
        evidence = "panicked with \"removed all voters\", and the strict check is off";
    } else if (strstr(words, "nil pointer") != NULL && strstr(words, "v3compactor.") != NULL &&
               !has_served(journal, process->member, process->from_ns, f->time_ns)) {
        bug = BUG_COMPACTOR_BEFORE_START;
        evidence = "met a nil pointer in a call from its compactor, before it served clients";
    } else if ((strstr(words, "must be <= WAL.HardState.commit") != NULL ||
                strstr(words, "isn't equal to snapshot index") != NULL) &&
               is_recovering(journal, process)) {
        bug = BUG_VERIFY_AFTER_CRASH;
        evidence = "failed an assertion about its consistent index, before it served after a crash";
    } else if (strstr(words, "failed to find any PEM data") != NULL &&
               configuration_has(&journal->s->configuration, OPTION_PEER_AUTO_TLS) &&
               incident_during(journal->incidents, INCIDENT_POWER_OFF, m->index, INT64_MIN,
                               process->from_ns) != NULL) {
        bug = BUG_AUTO_TLS_NOT_SYNCED;
        evidence = "found its own certificate or key empty after a power failure";
    } else if (strstr(words, "crc mismatch") != NULL && failed != NULL &&
               !has_served(journal, process->member, failed->from_ns + POLL_LAG_NS, f->time_ns)) {
        bug = BUG_LOG_AFTER_FAILED_WRITE;
        evidence = journal_text(
            journal, "refuses its log, and has not served since a write to that failed at %s",
            etcd_seconds(journal, failed->from_ns));
    } else if (strstr(words, "nil pointer") != NULL &&
               strstr(words, LAST_WORDS_FRAME "backend.") != NULL &&
               (m->disk_has_failed || m->disk_was_full) &&
               incident_during(journal->incidents, INCIDENT_DEFRAGMENTS, m->index, f->time_ns,
                               f->time_ns) != NULL) {
        bug = BUG_FAILED_DEFRAGMENTATION;
        evidence = "met a nil pointer in its backend, after its disk had failed a defragmentation";
    } else if (strstr(words, " is out of range [") != NULL &&
               strstr(words, LAST_WORDS_FRAME "raft.") != NULL &&
               (m->disk_is_damaged || m->wiped || m->copied)) {
        bug = BUG_LOST_LOG;
        evidence = "lacks entries that Raft refers to, and its data was damaged or replaced";
    } else if (strstr(words, "failed to open database") != NULL &&
               strstr(words, "invalid database") != NULL && m->disk_has_failed &&
               has_served(journal, m->index, f->time_ns + POLL_LAG_NS, INT64_MAX)) {
        bug = BUG_READ_ERROR_INVALID;
        evidence = "called its database invalid after an I/O error, and opened it at a later start";
    } else if (m->db_is_damaged && (strstr(words, LAST_WORDS_FRAME "bbolt.") != NULL ||
                                    strstr(words, "fatal error: fault") != NULL)) {
        bug = BUG_DAMAGED_DATABASE;
        evidence = "crashed on a page of its database, with a disk that has damaged or lost data";
    } else {
        return (struct bug_match){0};
    }
    return etcd_match(journal, bug, process->member, f->time_ns,
                      journal_text(journal, "%s %s", process->name, evidence));
}

static void note_end_of_run(struct journal *journal, struct failure *f)
{
    if (f->match.bug != NULL && (journal->halted || f->violation != NULL)) {
        fmt(f->match.undecided, sizeof(f->match.undecided),
            journal->halted ? "the run ended at %s, without its later steps and the settle phase"
                            : "after %s this rule is not judged",
            etcd_seconds(journal, f->time_ns));
    }
}

static void name_exit(struct journal *journal, struct failure *f)
{
    const struct incidents *all = journal->incidents;
    ARRAY_EACH (it, *all) {
        if (f->exited != NULL && it->kind == INCIDENT_PROCESS && it->to_ns == f->time_ns &&
            f->members == bit(it->member)) {
            f->match = f->match.bug != NULL ? f->match : match_exit(journal, f, it);
        }
    }
    note_end_of_run(journal, f);
}

static bool was_learner(const struct journal *journal, member_id_t id, int64_t time_ns)
{
    bool learner = false;
    for (size_t i = 0; i < journal->configs.count && journal->configs.items[i].time_ns <= time_ns;
         i++) {
        const struct oracle_config *config = &journal->configs.items[i].config;
        learner = config_has(config, id) ? !config_votes(config, id) : learner;
    }
    return learner;
}

static bool was_listed_as_voter(const struct journal *journal, member_id_t id, int64_t time_ns)
{
    const struct oracle_config *newest = NULL;
    ARRAY_EACH (change, journal->configs) {
        if (change->time_ns <= time_ns &&
            (newest == NULL || change->config.index >= newest->index)) {
            newest = &change->config;
        }
    }
    return newest != NULL && config_votes(newest, id);
}

/* Returns when the member was updated as a learner, if it has not been promoted since; otherwise
 * NEVER_NS. */
static int64_t updated_as_learner_ns(struct journal *journal, member_id_t id, int64_t until_ns)
{
    int64_t updated_ns = NEVER_NS;
    ARRAY_EACH (call, journal->calls.calls) {
        bool updates = call->method == METHOD_MEMBER_UPDATE;
        bool promotes = call->method == METHOD_MEMBER_PROMOTE && call->end == CALL_END_OK;
        if ((!updates && !promotes) || call->sent_ns > until_ns || target_of(journal, call) != id) {
            continue;
        }
        if (promotes || was_learner(journal, id, call->sent_ns)) {
            updated_ns = promotes ? NEVER_NS : call->sent_ns;
        }
    }
    return updated_ns;
}

/* Polls take the voters from the list of members. The leader must still have a quorum of the true
 * voters. */
static void name_election(struct journal *journal, struct failure *f)
{
    const char *evidence = NULL;
    size_t learner = SIZE_MAX;
    int majority = f->violation->margin;
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        int64_t updated_ns = updated_as_learner_ns(journal, m->id, f->time_ns);
        if (updated_ns != NEVER_NS && was_listed_as_voter(journal, m->id, f->time_ns)) {
            learner = i;
            majority++; /* it was not asked for its vote */
            evidence = journal_text(journal,
                                    "the learner %s is listed as a voter since its MemberUpdate of "
                                    "%s, and was not promoted",
                                    m->spec->name, etcd_seconds(journal, updated_ns));
        }
    }
    if (evidence != NULL && majority > 0) {
        const struct incident *leader =
            incident_during(journal->incidents, INCIDENT_LEADER, SIZE_MAX, INT64_MIN, f->time_ns);
        f->match = etcd_match(journal, BUG_UPDATE_FORGETS_LEARNER,
                              leader != NULL ? leader->member : learner, f->time_ns, evidence);
        note_end_of_run(journal, f);
    }
}

/* A member that never starts also fails the warm-up or the settle phase. */
static void name_repeated_url(struct journal *journal, struct failure *f)
{
    bool is_symptom = f->row == rule_at(RULE_FORMED) || f->row == rule_at(RULE_SETTLE) ||
                      f->row == rule_at(RULE_NODE_EXIT);
    if (!is_symptom || !configuration_has(&journal->s->configuration, OPTION_REPEATED_URLS)) {
        return;
    }
    for (size_t i = 0; i < journal->member_count && f->match.bug == NULL; i++) {
        const struct member_view *m = f->exited != NULL ? f->exited : &journal->members[i];
        if (m->index == i && m->last_lines != NULL && strstr(m->last_lines, "listen tcp") != NULL &&
            strstr(m->last_lines, "bind: address already in use") != NULL) {
            const char *evidence = journal_text(journal, "on %s, %s", m->spec->name,
                                                bug_at(BUG_REPEATED_URL)->evidence);
            f->match = etcd_match(journal, BUG_REPEATED_URL, i, f->time_ns, evidence);
            note_end_of_run(journal, f);
        }
    }
}

void etcd_name_failures(struct journal *journal, size_t first)
{
    for (size_t i = first; i < journal->failures.count; i++) {
        struct failure *f = &journal->failures.items[i];
        if (f->row == rule_at(RULE_NODE_EXIT)) {
            etcd_name_by_signs(journal, f); /* they are more specific */
            name_exit(journal, f);
        } else if (f->row == rule_at(RULE_LEADER_VOTES) || f->row == rule_at(RULE_COMMIT_QUORUM)) {
            name_election(journal, f);
        } else if (f->row == rule_at(RULE_SETTLE) || f->row == rule_at(RULE_SERVED) ||
                   f->row == rule_at(RULE_ELECTION_ENDS) || f->row == rule_at(RULE_STEP)) {
            etcd_name_stall(journal, f);
        } else if (f->row == rule_at(RULE_TOOL_HANG)) {
            etcd_name_tool_hang(journal, f);
        } else if (f->row == rule_at(RULE_REFUSAL) &&
                   call_has_error(call_at(journal, f->calls.failed - 1), ERR_ETCD_CORRUPT,
                                  journal->mem)) {
            etcd_name_corrupt_alarm(journal, f);
        }
        name_repeated_url(journal, f);
        etcd_name_call(journal, f);
        etcd_name_audit_failure(journal, f);
        etcd_name_by_signs(journal, f);
    }
}

bool etcd_explains_gap(struct journal *journal, const struct op *op, revision_t missed,
                       revision_t next)
{
    const struct call_log *log = &journal->calls;
    bool has_bug = false;
    for (size_t i = 0; i < journal->failures.count; i++) {
        has_bug =
            has_bug || journal->failures.items[i].match.bug == bug_at(BUG_PROGRESS_BEFORE_EVENTS);
    }
    for (size_t i = 0; i < log->messages.count && has_bug; i++) {
        const struct call_message *m = &log->messages.items[i];
        const struct call *call = &log->calls.items[m->call];
        if (!m->received || call->method != METHOD_WATCH || m->at_ns < op->call_ns ||
            m->at_ns > op->return_ns || strcmp(call->route->client->name, op->client) != 0) {
            continue;
        }
        Etcdserverpb__WatchResponse *response = call_message_unpack(log, m, journal->mem);
        bool skips = response->watch_id == -1 && !response->created &&
                     response->header->revision >= missed && response->header->revision < next;
        pb_free(journal->mem, &response->base);
        size_t member = call_responder(journal, call);
        if (skips &&
            etcd_match(journal, BUG_PROGRESS_BEFORE_EVENTS, member, m->at_ns, "").bug != NULL) {
            return true;
        }
    }
    return false;
}
