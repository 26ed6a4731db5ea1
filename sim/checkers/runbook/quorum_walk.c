#include "quorum_walk.h"

#include "base/macros.h"
#include "base/text.h"
#include "journal/incident.h"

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
static struct quorum_state state_as_polled(const struct oracle_sample *sample)
{
    return (struct quorum_state){sample, &sample->newest, working(sample) & sample->published};
}

/* Returns the members that do not serve clients yet, but take part in a quorum. */
static uint64_t voting_early(const struct walk *w, const struct oracle_sample *sample)
{
    const uint64_t starting = working(sample) & ~sample->published;
    return w->subject->voting != NULL && starting != 0
               ? w->subject->voting(w, starting, sample->time_ns)
               : 0;
}

/* Polls show late that a member serves, or that a removal is committed. A script may know both
 * earlier and act on them, so they count from one poll before (EXEMPTION_SEEN_LATE). */
struct quorum_state walk_state_of(const struct walk *w, const struct oracle_sample *sample)
{
    const struct journal *journal = w->journal;
    const int64_t until_ns = sample->time_ns + facts_view_lag_ns(w->facts);
    struct quorum_state state = state_as_polled(sample);
    uint64_t running = working(sample);
    if (w->subject->unchecked != NULL && running != state.up) {
        running &= ~w->subject->unchecked(w, sample->time_ns);
    }
    for (const struct oracle_sample *later = sample; later < w->end && later->time_ns <= until_ns;
         later++) {
        running &= later->running;
        const uint64_t fresh = running & later->published & ~state.up;
        if (fresh != 0) {
            state.up |= fresh & ~still_starting(journal, sample->time_ns, later->time_ns);
        }
        if (voter_only_in(state.config, &later->newest) != 0 &&
            voter_only_in(&later->newest, state.config) == 0) {
            if (w->subject->had_asked_removal == NULL ||
                w->subject->had_asked_removal(w, later->time_ns, sample->time_ns)) {
                state.config = &later->newest;
            }
        }
    }
    /* Their votes help only if clients have another voter to ask. */
    if ((state.up & quorum_voters(journal, &state)) != 0) {
        state.up |= voting_early(w, sample);
    }
    return state;
}

uint64_t quorum_voters(const struct journal *journal, const struct quorum_state *state)
{
    uint64_t voters = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        voters |= config_votes(state->config, state->sample->ids[i]) ? bit(i) : 0;
    }
    return voters;
}

static bool is_quorum(const struct quorum_state *state, uint64_t voters)
{
    return (size_t)__builtin_popcountll(voters) >= oracle_quorum(state->config->voter_count);
}

bool quorum_exists_with(const struct journal *journal, const struct quorum_state *state,
                        uint64_t up, const uint64_t *open)
{
    const uint64_t voters = quorum_voters(journal, state) & up;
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

bool quorum_exists(const struct journal *journal, const struct quorum_state *state)
{
    return quorum_exists_with(journal, state, state->up, state->sample->open);
}

static bool has_quorum_without_faults(const struct walk *w)
{
    return is_quorum(&w->now, quorum_voters(w->journal, &w->now) & ~w->kept_down);
}

/* True if a fault that never ends keeps so many voters down that the others are no quorum. */
static bool is_lost_for_good(const struct walk *w)
{
    const int64_t end_ns = w->journal->end_ns;
    uint64_t voters = quorum_voters(w->journal, &w->now);
    for (size_t i = 0; i < w->journal->member_count; i++) {
        if (((w->now.up | w->kept_down) & bit(i)) == 0 &&
            facts_hit(w->facts, i, FAULTS_OF_MEMBERS, end_ns, end_ns)) {
            voters &= ~bit(i);
        }
    }
    return !is_quorum(&w->now, voters) && has_quorum_without_faults(w);
}

static void keep_down(struct walk *w, size_t member, struct cause cause)
{
    if (member != SIZE_MAX && cause.change != NULL) {
        w->kept_down |= bit(member);
        w->causes[member] = cause;
    }
}

/* Follows a change of the voters, and returns its request. */
static struct cause follow_voters(struct walk *w, const struct quorum_state *before)
{
    const member_id_t joined = voter_only_in(w->now.config, before->config);
    const member_id_t left = voter_only_in(before->config, w->now.config);
    if (joined == 0) {
        return left == 0
                   ? (struct cause){0}
                   : w->subject->cause_of_role(
                         w, CHANGE_REMOVE, member_with_id(w->journal, before->sample->ids, left));
    }
    const size_t member = member_with_id(w->journal, w->now.sample->ids, joined);
    if (config_has(before->config, joined)) {
        return w->subject->cause_of_role(w, CHANGE_PROMOTE, member);
    }
    const struct cause cause = w->subject->cause_of_role(w, CHANGE_ADD_VOTER, member);
    if (cause.change == NULL && (left != 0 || before->config->voter_count == 0)) {
        return cause; /* a founder of a new cluster counts at once */
    }
    /* It can only start after it was added, even if one poll shows both. */
    w->now.up &= member != SIZE_MAX ? ~bit(member) : UINT64_MAX;
    keep_down(w, member, cause);
    return cause;
}

/* Goes on to the next sample. Returns the change that has taken a voter down, or has changed the
 * voters. */
static struct cause advance(struct walk *w)
{
    const struct quorum_state before = w->now;
    w->now = walk_state_of(w, before.sample + 1);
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
        if ((voting_early(w, w->now.sample) & bit(i)) != 0) {
            keep_down(w, i, w->causes[i]); /* it has not stopped, but no voter serves any more */
            continue;
        }
        const struct cause absence = w->subject->cause_of_absence(w, i);
        keep_down(w, i, absence);
        if (absence.change != NULL && (quorum_voters(w->journal, &w->now) & bit(i)) != 0) {
            cause = absence;
        }
    }
    return cause;
}

bool walk_next(struct walk *w, struct walk_step *step)
{
    if (w->now.sample + 1 == w->end) {
        return false;
    }
    const bool would_have_had = has_quorum_without_faults(w);
    step->had_quorum = quorum_exists(w->journal, &w->now);
    step->was_lost_for_good = is_lost_for_good(w);
    step->cause = advance(w);
    step->is_lost = step->had_quorum && !quorum_exists(w->journal, &w->now);
    step->is_lost_without_faults = would_have_had && !has_quorum_without_faults(w);
    return true;
}

int64_t walk_outage_end_ns(const struct walk *w)
{
    for (const struct oracle_sample *s = w->now.sample; s < w->end; s++) {
        const struct quorum_state state = walk_state_of(w, s);
        if (quorum_exists_with(w->journal, &state, state.up & (s->published | voting_early(w, s)),
                               s->open)) {
            return s->time_ns;
        }
    }
    return NOT_YET_NS;
}

static const char *outage_words(const struct walk *w, int64_t from_ns)
{
    const int64_t end_ns = walk_outage_end_ns(w);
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
    const uint64_t voters = quorum_voters(journal, &w->now);
    struct buf text = {.mem = journal->mem};
    buf_printf(&text, "%zu voter%s, quorum %zu, up: %s", count, text_plural(count),
               oracle_quorum(count), names_of(journal, voters & w->now.up));
    if (is_quorum(&w->now, voters & w->now.up)) {
        buf_add_str(&text, ", but a fault keeps them apart");
    }
    if ((size_t)__builtin_popcountll(voters) < count) {
        buf_printf(&text, "\na voter has a peer URL at which there is no %s", host_noun(journal));
    }
    for (size_t i = 0; i < journal->member_count; i++) {
        if ((voters & ~w->now.up & bit(i)) == 0) {
            continue;
        }
        buf_printf(&text, "\n%s %s", journal->members[i].spec->name,
                   absence_words(w->now.sample, i));
        if ((w->kept_down & bit(i)) != 0) {
            buf_printf(&text, ", %s", w->subject->why_kept_down(w, i));
        } else if (facts_hit(w->facts, i, FAULTS_OF_MEMBERS, 0, w->now.sample->time_ns)) {
            buf_add_str(&text, ", after a fault");
        }
    }
    return buf_cstr(&text);
}

struct breach walk_breach(const struct walk *w, const char *culprit,
                          const struct runbook_change *change)
{
    struct journal *journal = w->journal;
    const int64_t end_ns = walk_outage_end_ns(w);
    /* A poll shows a new voter late. */
    const int64_t from_ns =
        change->kind == CHANGE_ADD_VOTER ? change->time_ns : w->now.sample->time_ns;
    return (struct breach){
        .what = text_printf(journal->mem, "%s %s, which takes the quorum away %s", culprit,
                            change->what, outage_words(w, from_ns)),
        .why = why_no_quorum(w),
        .members = quorum_voters(journal, &w->now) & ~w->now.up,
        .origin.to_ns = end_ns != NOT_YET_NS ? end_ns : MAX(journal->end_ns, from_ns)};
}

void walk_exempt_outage(const struct walk *w, enum exemption_name exemption)
{
    struct journal *journal = w->journal;
    bool has_fault = false;
    ARRAY_EACH (fault, journal->faults) {
        has_fault |= fault_harms(fault);
    }
    const char *reason = exemption == EXEMPTION_FAULT_OUTAGE && !has_fault
                             ? "members went down by themselves"
                             : exemption_at(exemption)->reason;
    const char *text = text_printf(journal->mem, "from %ss on, there was no quorum %s: %s",
                                   failure_time(journal, w->now.sample->time_ns),
                                   outage_words(w, w->now.sample->time_ns), reason);
    rule_exempted_as(journal, w->subject->rule, exemption, text, 1);
}

void walk_count_held(const struct walk *w)
{
    const struct quorum_state polled = state_as_polled(w->now.sample);
    if (quorum_exists(w->journal, &polled)) {
        rule_held(w->journal, w->subject->rule);
    } else {
        rule_exempted(w->journal, w->subject->rule, EXEMPTION_SEEN_LATE);
    }
}
