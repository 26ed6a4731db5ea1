/* Checks that no command of a runbook takes the quorum away.
 *
 * The check follows the oracle's samples, not the requests of clients, so an outage counts however
 * short it is. It follows two quorums: the real one, and the one that there would be without
 * faults. The second shows what a runbook does while a fault hides it. */
#include "impl.h"
#include "journal/incident.h"

#define FAULTS_OF_MEMBERS (ENDS_PROCESS | PAUSES_MEMBER | STRAINS_DISK | DAMAGES_DATA)

/* The cluster at one sample of the oracle. */
struct state {
    const struct oracle_sample *sample;
    const struct oracle_config *config;
    uint64_t up; /* the members that run, and have begun to serve clients */
};

struct walk {
    const struct facts *facts;
    struct journal *journal;
    struct state now;
    uint64_t kept_down; /* the members that are not up because of a command or the start state */
    struct cause causes[ORACLE_MEMBERS_MAX]; /* of those */
    int64_t started_ns[ORACLE_MEMBERS_MAX];  /* when each member last began to run */
};

static const struct oracle_sample *samples_end(const struct journal *journal)
{
    return journal->oracle.samples.items + journal->oracle.samples.count;
}

/* Returns a voter of `config` that is none in `other`; 0: there is none. */
static member_id_t voter_only_in(const struct oracle_config *config,
                                 const struct oracle_config *other)
{
    for (size_t i = 0; i < config->voter_count; i++) {
        if (!config_votes(other, config->voters[i])) {
            return config->voters[i];
        }
    }
    return 0;
}

/* Returns the members whose log shows that they were still starting between these times. */
static uint64_t still_starting(const struct journal *journal, int64_t from_ns, int64_t to_ns)
{
    uint64_t members = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        if (incident_during(journal->incidents, INCIDENT_RETURNING, i, from_ns, to_ns) != NULL) {
            members |= bit(i);
        }
    }
    return members;
}

/* A member is down from the moment that it is told to stop, however long its shutdown takes. */
static uint64_t working(const struct oracle_sample *sample)
{
    return sample->running & sample->disk_works & ~sample->stopping;
}

/* Returns the state as far as polls had shown it at the time of the sample. */
static struct state state_as_polled(const struct oracle_sample *sample)
{
    return (struct state){sample, &sample->newest, working(sample) & sample->published};
}

/* Polls show late that a member serves, or that a removal is committed. The runbook may know both
 * earlier and act on them, so they count from one poll before (EXEMPTION_SEEN_LATE). */
static struct state state_of(const struct facts *facts, const struct oracle_sample *sample)
{
    const struct journal *journal = facts->journal;
    const int64_t until_ns = sample->time_ns + facts_view_lag_ns(facts);
    struct state state = state_as_polled(sample);
    uint64_t running = working(sample);
    for (const struct oracle_sample *later = sample;
         later < samples_end(journal) && later->time_ns <= until_ns; later++) {
        running &= later->running;
        const uint64_t fresh = running & later->published & ~state.up;
        if (fresh != 0) {
            state.up |= fresh & ~still_starting(journal, sample->time_ns, later->time_ns);
        }
        if (voter_only_in(state.config, &later->newest) != 0 &&
            voter_only_in(&later->newest, state.config) == 0) {
            struct cause removal =
                cause_before(journal, KIND(CHANGE_REMOVE), SIZE_MAX, later->time_ns);
            if (removal.change != NULL && removal.change->time_ns <= sample->time_ns) {
                state.config = &later->newest;
            }
        }
    }
    return state;
}

/* Returns the voters that have a machine. */
static uint64_t voters_of(const struct journal *journal, const struct state *state)
{
    uint64_t voters = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        voters |= config_votes(state->config, state->sample->ids[i]) ? bit(i) : 0;
    }
    return voters;
}

static bool is_quorum(const struct state *state, uint64_t voters)
{
    return (size_t)__builtin_popcountll(voters) >= oracle_quorum(state->config->voter_count);
}

/* True if a voter of `up` has two-way links to a quorum of them. */
static bool has_quorum_with(const struct journal *journal, const struct state *state, uint64_t up,
                            const uint64_t *open)
{
    const uint64_t voters = voters_of(journal, state) & up;
    for (size_t a = 0; a < journal->member_count; a++) {
        uint64_t linked = bit(a);
        for (size_t b = 0; b < journal->member_count; b++) {
            linked |= (open[a] & bit(b)) != 0 && (open[b] & bit(a)) != 0 ? bit(b) : 0;
        }
        if ((voters & bit(a)) != 0 && is_quorum(state, voters & linked)) {
            return true;
        }
    }
    return false;
}

static bool has_quorum(const struct journal *journal, const struct state *state)
{
    return has_quorum_with(journal, state, state->up, state->sample->open);
}

static bool has_quorum_without_faults(const struct walk *w)
{
    return is_quorum(&w->now, voters_of(w->journal, &w->now) & ~w->kept_down);
}

/* True if a fault that never ends keeps so many voters down that the others are no quorum. */
static bool is_lost_for_good(const struct walk *w)
{
    const int64_t end_ns = w->journal->end_ns;
    uint64_t voters = voters_of(w->journal, &w->now);
    for (size_t i = 0; i < w->journal->member_count; i++) {
        if (((w->now.up | w->kept_down) & bit(i)) == 0 &&
            facts_hit(w->facts, i, FAULTS_OF_MEMBERS, end_ns, end_ns)) {
            voters &= ~bit(i);
        }
    }
    return !is_quorum(&w->now, voters) && has_quorum_without_faults(w);
}

/* Returns the change for which a member has just gone down; none if a fault explains that. */
static struct cause cause_of_absence(const struct walk *w, size_t member)
{
    const int64_t now_ns = w->now.sample->time_ns;
    const struct cause stop = cause_before(w->journal, KIND(CHANGE_STOP), member, now_ns);
    if (stop.change != NULL && stop.change->time_ns > w->started_ns[member]) {
        return stop;
    }
    if (facts_hit(w->facts, member, FAULTS_OF_MEMBERS, now_ns, now_ns)) {
        return (struct cause){0};
    }
    return cause_before(w->journal, ANY_KIND, member, now_ns);
}

/* Returns the request of this kind that has changed the role of a member. */
static struct cause cause_of_role(const struct walk *w, enum change_kind kind, size_t member)
{
    const int64_t now_ns = w->now.sample->time_ns;
    const struct cause cause = cause_before(w->journal, KIND(kind), member, now_ns);
    return cause.change != NULL ? cause : cause_before(w->journal, KIND(kind), SIZE_MAX, now_ns);
}

static void keep_down(struct walk *w, size_t member, struct cause cause)
{
    if (member != SIZE_MAX && cause.change != NULL) {
        w->kept_down |= bit(member);
        w->causes[member] = cause;
    }
}

/* Follows a change of the voters, and returns its request. */
static struct cause follow_voters(struct walk *w, const struct state *before)
{
    const member_id_t joined = voter_only_in(w->now.config, before->config);
    const member_id_t left = voter_only_in(before->config, w->now.config);
    if (joined == 0) {
        return left == 0 ? (struct cause){0}
                         : cause_of_role(w, CHANGE_REMOVE,
                                         member_with_id(w->journal, before->sample->ids, left));
    }
    const size_t member = member_with_id(w->journal, w->now.sample->ids, joined);
    if (config_has(before->config, joined)) {
        return cause_of_role(w, CHANGE_PROMOTE, member);
    }
    /* It can only start after it was added, even if one poll shows both. */
    const struct cause cause = cause_of_role(w, CHANGE_ADD_VOTER, member);
    w->now.up &= member != SIZE_MAX ? ~bit(member) : UINT64_MAX;
    keep_down(w, member, cause);
    return cause;
}

/* Goes on to the next sample. Returns the change that has taken a voter down, or has changed the
 * voters. */
static struct cause advance(struct walk *w)
{
    const struct state before = w->now;
    w->now = state_of(w->facts, before.sample + 1);
    w->kept_down &= ~w->now.up;
    const uint64_t gone = before.up & ~w->now.up;
    struct cause cause = follow_voters(w, &before);
    for (size_t i = 0; i < w->journal->member_count; i++) {
        if ((w->now.sample->running & ~before.sample->running & bit(i)) != 0) {
            w->started_ns[i] = w->now.sample->time_ns;
        }
        if ((gone & bit(i)) == 0) {
            continue;
        }
        const struct cause absence = cause_of_absence(w, i);
        keep_down(w, i, absence);
        if (absence.change != NULL && (voters_of(w->journal, &w->now) & bit(i)) != 0) {
            cause = absence;
        }
    }
    return cause;
}

/* Returns the last time at which the runbook could have decided against a change. */
static int64_t decided_ns(struct cause cause)
{
    if (cause.change->kind != CHANGE_STOP) {
        return cause.change->time_ns;
    }
    return cause.change > cause.command->changes.items ? cause.change[-1].time_ns
                                                       : cause.command->from_ns;
}

static bool was_safe_when_decided(const struct walk *w, struct cause cause)
{
    const struct oracle_sample *sample = journal_sample_at(w->journal, decided_ns(cause));
    return sample != NULL &&
           has_quorum_with(w->journal, &w->now, state_of(w->facts, sample).up & ~w->kept_down,
                           sample->open);
}

/* Returns when the cluster has a quorum again; NOT_YET_NS: not within the timeline. */
static int64_t outage_end_ns(const struct walk *w)
{
    for (const struct oracle_sample *s = w->now.sample; s < samples_end(w->journal); s++) {
        const struct state state = state_of(w->facts, s);
        if (has_quorum_with(w->journal, &state, state.up & s->published, s->open)) {
            return s->time_ns;
        }
    }
    return NOT_YET_NS;
}

static const char *outage_words(const struct walk *w, int64_t from_ns)
{
    const int64_t end_ns = outage_end_ns(w);
    struct buf text = {.mem = w->journal->mem};
    if (end_ns == NOT_YET_NS) {
        return "for the rest of the timeline";
    }
    buf_add_str(&text, "for ");
    format_took(end_ns - from_ns, &text);
    return buf_cstr(&text);
}

static const char *absence_words(const struct oracle_sample *sample, size_t member)
{
    if (((sample->running | sample->paused) & bit(member)) == 0) {
        return "does not run";
    }
    return (sample->stopping & bit(member)) != 0 ? "was told to stop" : "does not serve yet";
}

/* Says how many voters a quorum needs, and why the others do not count. */
static const char *why_no_quorum(const struct walk *w)
{
    struct journal *journal = w->journal;
    const size_t count = w->now.config->voter_count;
    const uint64_t voters = voters_of(journal, &w->now);
    struct buf text = {.mem = journal->mem};
    buf_printf(&text, "%zu voter%s, quorum %zu, up: %s", count, count == 1 ? "" : "s",
               oracle_quorum(count), names_of(journal, voters & w->now.up));
    if (is_quorum(&w->now, voters & w->now.up)) {
        buf_add_str(&text, ", but a fault keeps them apart");
    }
    if ((size_t)__builtin_popcountll(voters) < count) {
        buf_add_str(&text, "\na voter has a peer URL at which there is no machine");
    }
    for (size_t i = 0; i < journal->member_count; i++) {
        if ((voters & ~w->now.up & bit(i)) == 0) {
            continue;
        }
        buf_printf(&text, "\n%s %s", journal->members[i].spec->name,
                   absence_words(w->now.sample, i));
        if ((w->kept_down & bit(i)) != 0 && w->causes[i].change == NULL) {
            buf_add_str(&text, ", since before the runbook");
        } else if ((w->kept_down & bit(i)) != 0) {
            buf_printf(&text, ", after command %zu", cause_number(journal, w->causes[i]));
        } else if (facts_hit(w->facts, i, FAULTS_OF_MEMBERS, 0, w->now.sample->time_ns)) {
            buf_add_str(&text, ", after a fault");
        }
    }
    return buf_cstr(&text);
}

static void fail(const struct walk *w, struct cause cause)
{
    static const struct {
        const char *place;
        const char *advice;
    } kinds[CHANGE_STOP + 1] = {
        [CHANGE_ADD_VOTER] = {"add", "add the member with --learner, start it, and promote it"},
        [CHANGE_PROMOTE] = {"promote", "check right before that the learner and the voters run"},
        [CHANGE_REMOVE] = {"remove", "check right before that the other voters are healthy"},
        [CHANGE_STOP] = {"stop", "check right before that the other voters are a healthy quorum"}};
    struct journal *journal = w->journal;
    const char *place = kinds[cause.change->kind].place;
    const char *advice = kinds[cause.change->kind].advice;
    if (cause.change->kind == CHANGE_STOP && w->now.config->voter_count < 3) {
        advice = "with fewer than three voters, every stop of one is an outage";
    }
    const int64_t end_ns = outage_end_ns(w);
    /* A poll shows a new voter late. */
    const int64_t from_ns =
        cause.change->kind == CHANGE_ADD_VOTER ? cause.change->time_ns : w->now.sample->time_ns;
    cause_blame(journal, RULE_RUNBOOK_QUORUM, cause,
                (struct breach){
                    .what = journal_text(journal, "command %zu %s, which takes the quorum away %s",
                                         cause_number(journal, cause), cause.change->what,
                                         outage_words(w, from_ns)),
                    .details = advice,
                    .why = why_no_quorum(w),
                    .place = place != NULL ? place : "exit",
                    .members = voters_of(journal, &w->now) & ~w->now.up,
                    .origin.to_ns = end_ns != NOT_YET_NS ? end_ns : journal->end_ns});
}

static void report_outage(const struct walk *w, enum exemption_name exemption)
{
    struct journal *journal = w->journal;
    bool has_fault = false;
    ARRAY_EACH (fault, journal->faults) {
        has_fault |= fault_harms(fault);
    }
    const char *reason = exemption == EXEMPTION_FAULT_OUTAGE && !has_fault
                             ? "members went down by themselves"
                             : exemption_at(exemption)->reason;
    const char *text = journal_text(journal, "from %ss on, there was no quorum %s: %s",
                                    failure_time(journal, w->now.sample->time_ns),
                                    outage_words(w, w->now.sample->time_ns), reason);
    rule_exempted_as(journal, RULE_RUNBOOK_QUORUM, exemption, text, 1);
}

void check_runbook_quorum(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    const struct oracle_sample *first =
        journal->runbook->attempts.count > 0
            ? journal_sample_at(journal, journal->runbook->attempts.items[0].from_ns)
            : NULL;
    if (first == NULL) {
        return; /* the run has no runbook */
    }
    struct walk w = {.facts = facts, .journal = journal, .now = state_of(facts, first)};
    w.kept_down = journal->runbook->start.is_declared ? journal->runbook->start.down : 0;
    unsigned blamed = 0; /* the kinds of changes */
    while (w.now.sample + 1 < samples_end(journal)) {
        const bool had_quorum = has_quorum(journal, &w.now);
        const bool would_have_had = has_quorum_without_faults(&w);
        const bool was_gone = is_lost_for_good(&w);
        const struct cause cause = advance(&w);
        const struct state polled = state_as_polled(w.now.sample);
        const bool is_lost = had_quorum && !has_quorum(journal, &w.now);
        if (cause.change == NULL) {
            if (is_lost) {
                report_outage(&w, EXEMPTION_FAULT_OUTAGE);
            }
        } else if (was_gone) {
            rule_exempted(journal, RULE_RUNBOOK_QUORUM, EXEMPTION_FAULT_OUTAGE);
        } else if (cause.change->kind == CHANGE_STOP && !has_quorum(journal, &w.now) &&
                   restore_ends_outage(facts, w.now.sample->time_ns, outage_end_ns(&w))) {
            if (is_lost) {
                report_outage(&w, EXEMPTION_RESTORE_OUTAGE);
            }
        } else if ((would_have_had && !has_quorum_without_faults(&w)) ||
                   (is_lost && !was_safe_when_decided(&w, cause))) {
            if ((blamed & KIND(cause.change->kind)) == 0) {
                fail(&w, cause);
            }
            blamed |= KIND(cause.change->kind);
        } else if (is_lost) {
            report_outage(&w, EXEMPTION_FAULT_IN_COMMAND);
        } else if (had_quorum && !has_quorum(journal, &polled)) {
            rule_exempted(journal, RULE_RUNBOOK_QUORUM, EXEMPTION_SEEN_LATE);
        } else if (had_quorum) {
            rule_held(journal, RULE_RUNBOOK_QUORUM);
        }
    }
}
