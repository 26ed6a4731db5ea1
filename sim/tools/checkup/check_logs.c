/* Findings about what the merged logs state. The past is a note; errors and how a log ends are a
 * reason to act, unless a status or metrics show that they are over. */
#include "base/text.h"
#include "state_impl.h"

#define TITLE_COLUMNS 150
#define END_NS        (10 * SEC_NS) /* a fact that ends so close to a log's last line lasts until it */

const char *history_outages(const struct profile *p)
{
    const struct log_fact *longest = NULL;
    struct buf out = {.mem = p->mem};
    size_t count = 0;
    ARRAY_EACH (fact, p->history.facts) {
        if (fact->kind == FACT_NO_LEADER) {
            count++;
            if (longest == NULL ||
                fact->to_ns - fact->from_ns > longest->to_ns - longest->from_ns) {
                longest = fact;
            }
        }
    }
    if (longest == NULL) {
        return NULL;
    }
    buf_printf(&out, "the logs show %zu time%s without a leader", count, text_plural(count));
    if (longest->to_ns - longest->from_ns >= p->history.election_ns) {
        buf_add_str(&out, count == 1 ? ", of at least " : ", the longest at least ");
        log_duration_write(longest->to_ns - longest->from_ns, &out);
    }
    return buf_cstr(&out);
}

static const char *since(const struct cluster_state *s, const struct log_fact *fact)
{
    struct buf out = {.mem = s->mem};
    buf_add_str(&out, "From ");
    log_time_write(fact->from_ns, &out);
    buf_add_str(&out, ": ");
    log_fact_write(&s->profile->history, fact, &out);
    return buf_cstr(&out);
}

void advise_collection(struct advice *a)
{
    advise(a,
           "Find out %show the cluster is now: run the script `collect` of the checkup's guide for "
           "all members, and pass its directory with their logs. Restore or remove nothing before "
           "that.",
           a->profile->lacks_voters ? "who the voters are, and " : "");
}

bool history_has_errors_of(const struct profile *p, const struct profile_member *m)
{
    ARRAY_EACH (listed, p->history.errors) {
        if (listed->source == m->log.source) {
            return true;
        }
    }
    return false;
}

/* An excerpt can be too short for a time without a leader, or have no times. */
static void check_last_election(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    for (const struct profile_member *m = p->members; m < p->members + p->total; m++) {
        const struct log_source *log = m->log.source;
        if (log != NULL && log->leaderless_line != 0 && log->phase < LOG_STOPPING) {
            struct state_finding *f = finding_add(s, CHECK_LEADERLESS_LOG, SEVERITY_WARNING,
                                                  "the log of %s ends without a leader", m->name);
            finding_explain(f, "It has none at %s:%llu, and no later line shows one.", log->path,
                            (unsigned long long)log->leaderless_line);
            advise_collection(&f->advice);
            return;
        }
    }
}

static void check_end(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    const struct log_history *h = &p->history;
    const struct log_fact *last = NULL;
    if (p->has_leader || findings_of_check(s, CHECK_NO_QUORUM) != NULL) {
        return;
    }
    ARRAY_EACH (fact, h->facts) {
        bool is_long = fact->to_ns - fact->from_ns > 2 * h->election_ns;
        bool lasts = fact->is_open && is_long && fact->to_ns + END_NS >= h->to_ns;
        if (lasts && (fact->kind == FACT_NO_LEADER ||
                      (fact->kind == FACT_KNOWS_NO_LEADER && last == NULL))) {
            last = fact;
        }
    }
    if (last == NULL) {
        check_last_election(s);
        return;
    }
    struct state_finding *f =
        last->kind == FACT_NO_LEADER
            ? finding_add(s, CHECK_LEADERLESS_LOG, SEVERITY_CRITICAL,
                          "the logs end without a leader")
            : finding_add(s, CHECK_LEADERLESS_LOG, SEVERITY_WARNING,
                          "the log of %s ends without a leader", h->members[last->member].name);
    finding_explain(f, "%s.%s", since(s, last),
                    last->kind == FACT_NO_LEADER
                        ? ""
                        : " The logs cannot tell whether the other members have one.");
    if (p->roster == ROSTER_CERTAIN ? p->count == 2 : h->member_count <= 2) {
        advise_possible_stall(&f->advice);
    }
    advise_collection(&f->advice);
}

static void check_alarms(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    for (size_t i = 0; i < p->total; i++) {
        if (p->members[i].status.present) {
            return;
        }
    }
    ARRAY_EACH (fact, p->history.facts) {
        if (fact->is_open && (fact->kind == FACT_NO_SPACE || fact->kind == FACT_CORRUPT)) {
            struct state_finding *f =
                finding_add(s, CHECK_LOGGED_ALARM, SEVERITY_WARNING,
                            "the logs show a %s alarm, and not that it was cleared",
                            fact->kind == FACT_NO_SPACE ? "NOSPACE" : "CORRUPT");
            finding_explain(f, "%s. Writes fail while it lasts.", since(s, fact));
            advise_collection(&f->advice);
        }
    }
}

static void report_loop(struct cluster_state *s, const struct profile_member *m)
{
    const struct log_source *log = m->log.source;
    struct buf span = {.mem = s->mem};
    log_duration_write(log->loop.last_ns - log->loop.first_ns, &span);
    struct state_finding *f =
        finding_add(s, CHECK_RESTART_LOOP, SEVERITY_WARNING,
                    "%s is in a restart loop: it has started %llu times in %s", m->name,
                    (unsigned long long)log->loop.count, buf_cstr(&span));
    finding_explain(
        f, "The last start is at %s:%llu.%s", log->path, (unsigned long long)log->loop.line,
        log->signal_ns >= log->loop.first_ns ? " It gets a signal to stop, as from a supervisor."
                                             : "");
    cause_quote_last_words(f, m);
    advise(&f->advice,
           "Unless you have restarted %s yourself, find out what ends it: read the log before that "
           "line, and the log of its supervisor (`journalctl -u kubelet`, `kubectl describe pod`, "
           "`systemctl status`). Keep its data directory.",
           m->name);
}

static void report_failed_start(struct cluster_state *s, const struct profile_member *m)
{
    struct state_finding *f =
        finding_add(s, CHECK_FAILED_START, SEVERITY_WARNING,
                    "%s was stopped before its last start had succeeded", m->name);
    cause_quote_last_words(f, m);
    advise(
        &f->advice,
        "A member serves only once it has a leader. Check that %s reaches a quorum of its peers, "
        "and that its supervisor waits long enough. Keep its data directory.",
        m->name);
    advise_collection(&f->advice);
}

/* A planned restart and one after a failed liveness probe write the same lines, so only their
 * number tells them apart. */
static bool has_loop(const struct profile_member *m)
{
    const struct log_source *log = m->log.source;
    bool is_repaired = m->health == HEALTH_UP && !log->is_unready;
    uint64_t starts = log->loop.count - (is_repaired ? log->loop_failures : 0);
    return starts >= THRESHOLD_LOOP_STARTS + log->loop_stops ||
           starts >= THRESHOLD_LOOP_CLEAN_STARTS;
}

static void check_starts(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    for (const struct profile_member *m = p->members; m < p->members + p->total; m++) {
        const struct log_source *log = m->log.source;
        if (log == NULL || log->clock == LOG_CLOCK_NONE) {
            continue;
        }
        bool is_recent = log->loop.last_ns + LOG_LOOP_NS >=
                         (m->health == HEALTH_UP ? log_present(p, log) : log->last_ns);
        if (has_loop(m) && is_recent) {
            report_loop(s, m);
        } else if (m->health == HEALTH_UNKNOWN && log->is_unready && log->phase == LOG_STOPPING) {
            report_failed_start(s, m);
        }
    }
}

static enum log_sign sign_of(const struct log_listed_error *listed)
{
    return listed->error->symptom != NULL ? listed->error->symptom->sign : SIGN_NONE;
}

static bool is_lost_connection(const struct log_error *e)
{
    return e->symptom != NULL && e->symptom->routine == ROUTINE_UNTIL_CONNECTED && e->peer_id != 0;
}

/* Adds a step for each cause, in the order of the list. */
static void advise_fixes(struct advice *a)
{
    const struct log_history *h = &a->profile->history;
    bool is_advised[SIGNS] = {false};
    bool has_advised_network = false;
    ARRAY_EACH (listed, h->errors) {
        enum log_sign sign = sign_of(listed);
        const char *member = log_error_member(h, listed);
        bool is_of_network = sign == SIGN_NONE && is_lost_connection(listed->error);
        bool *is_done = is_of_network ? &has_advised_network : &is_advised[sign];
        if (*is_done || (listed->error->is_outdated && listed != h->errors.items)) {
            continue;
        }
        *is_done = true;
        if (is_of_network) {
            advise(a,
                   "Check that the peers which %s cannot reach are running, and the firewalls, "
                   "routes and DNS on the way to them.",
                   member);
        } else if (sign == SIGN_NONE) {
            advise(a,
                   "Read the log around %s:%llu. `quorate explain - < LOG` prints the questions "
                   "that the list names.",
                   listed->source->path, (unsigned long long)listed->seen.line);
        } else {
            advise(a, "On %s%s, %s.", member,
                   log_sign_is_of_tls(sign) ? " or at the other end of the connection" : "",
                   log_cause_of(sign)->fix);
        }
    }
}

/* Errors are over only if they have stopped, and a status or metrics show that all voters are up.
 */
static void check_errors(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    const struct log_history *h = &p->history;
    const struct log_listed_error *first = NULL;
    struct buf text = {.mem = s->mem};
    ARRAY_EACH (listed, h->errors) {
        if (first == NULL && log_error_lasts(p, listed->source, listed->error) &&
            !error_ended_with_repair(p, listed)) {
            first = listed;
        }
    }
    if (h->errors.count == 0) {
        return;
    }
    bool is_over = first == NULL && findings_show_all_up(s);
    bool has_other = findings_of_check(s, CHECK_NO_QUORUM) != NULL ||
                     findings_of_check(s, CHECK_MEMBER_DOWN) != NULL || s->has_diverged ||
                     findings_of_check(s, CHECK_NO_SPACE) != NULL;
    first = first != NULL ? first : &h->errors.items[0];
    const char *cause = log_cause_of(sign_of(first))->text;
    const char *message = log_error_text(s->mem, first->error);
    size_t shown = 0;
    bool is_long = text_break(message, TITLE_COLUMNS, &shown) != NULL;
    struct state_finding *f =
        finding_add(s, CHECK_LOGGED_ERRORS, is_over ? SEVERITY_NOTE : SEVERITY_WARNING,
                    "%s has logged \"%.*s%s\"", log_error_member(h, first), (int)shown, message,
                    is_long ? " ..." : "");
    log_error_write_times(first, &text);
    finding_explain(f, "It did so %s. %s%s.", buf_cstr(&text),
                    cause != NULL ? "The cause is that " : "It has no known cause",
                    cause != NULL ? cause : "");
    if (h->errors.count > 1) {
        finding_explain(f, "The list has %zu more.", h->errors.count - 1);
    }
    if (is_over) {
        return;
    }
    if (has_other) {
        advise(&f->advice, "Fix the other findings first, which may be the cause. Errors count for "
                           "15 minutes after their last line.");
        return;
    }
    advise_fixes(&f->advice);
    if (!findings_show_all_up(s)) {
        advise_collection(&f->advice);
    }
}

void assess_logs(struct cluster_state *s)
{
    const char *outages = history_outages(s->profile);
    check_end(s);
    check_alarms(s);
    check_starts(s);
    check_errors(s);
    if (outages != NULL) {
        finding_explain(finding_add(s, CHECK_PAST_OUTAGE, SEVERITY_NOTE, "%s", outages),
                        "Members notice a lost leader or quorum after one or two election "
                        "timeouts, so such a time begins up to %s before the logs show it.",
                        checkup_time(s->mem, 2 * s->profile->history.election_ns));
    }
}
