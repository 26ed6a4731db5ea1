/* The finding about a lost quorum. Members return with their data if enough of them can. */
#include "base/text.h"
#include "state_impl.h"

static bool has_no_leader(const struct profile *p)
{
    bool lacks = false;
    size_t statuses = 0;
    for (size_t i = 0; i < p->total; i++) {
        lacks |= p->members[i].health == HEALTH_NO_LEADER;
        statuses += i < p->count && p->members[i].status.present;
    }
    return !p->has_leader && (lacks || (p->listed && statuses == p->count));
}

static bool any_voter_responds(const struct profile *p)
{
    for (size_t i = 0; i < p->count; i++) {
        if (profile_member_responds(&p->members[i]) && p->members[i].health != HEALTH_FOREIGN) {
            return true;
        }
    }
    return false;
}

static void advise_waiting_for_quorum(struct advice *a, const struct profile_member *contact)
{
    advise(a,
           "Writes resume, and nothing is lost, once %zu of the voters are connected. Repeat this "
           "until it succeeds.",
           a->profile->count / 2 + 1);
    advise_etcdctl(a, contact, "--command-timeout=60s endpoint health");
    a->effects.left = ~advice_bit(a, contact); /* not all of the others have to return */
    a->effects.started |= advice_bit(a, contact);
    a->effects.needs_comparison = true;
}

/* Members with an empty database could outvote those with data. */
static bool can_return(const struct profile *p, const struct profile_member *m)
{
    bool is_emptied =
        !m->never_joined && m->disk.revision == 1 && highest_revision(p, UINT32_MAX) > 1;
    return !cause_needs_replacement(m) && !is_emptied && !member_is_stranded(p, m);
}

static void advise_quorum(struct advice *a, uint32_t broken)
{
    const struct profile *p = a->profile;
    const struct profile_member *contact = NULL;
    uint32_t intact = 0;
    for (const struct profile_member *m = p->members; m < p->members + p->count; m++) {
        intact |= can_return(p, m) ? advice_bit(a, m) : 0;
        if (can_return(p, m) && !m->never_joined &&
            (contact == NULL || (m->status.present && !contact->status.present))) {
            contact = m;
        }
    }
    if (contact == NULL || (size_t)__builtin_popcount(intact) <= p->count / 2) {
        advise(a, "Check that the volumes are mounted and no data-dir has changed. If a quorum "
                  "still has its data, start those members with it, and stop here.");
        advise_recovery(a, RECOVERY_OF_QUORUM);
        return;
    }
    for (size_t i = 0; i < p->count; i++) {
        if (((broken & intact) >> i & 1) != 0) {
            cause_advise(a, &p->members[i]);
        }
    }
    advise_waiting_for_quorum(a, contact);
    advise_if(a, "Only as a last resort, if so many voters can never run with their data again:");
    advise_recovery(a, RECOVERY_OF_QUORUM);
}

static void explain_members(struct state_finding *f, uint32_t set)
{
    const struct profile *p = f->advice.profile;
    for (size_t i = 0; i < p->count; i++) {
        if ((set >> i & 1) != 0) {
            finding_explain(f, "%s.", cause_title(p, &p->members[i]));
            cause_explain(f, &p->members[i]);
        }
    }
}

static void advise_second_look(struct advice *a)
{
    advise(a,
           "First run `etcdctl endpoint status` on each member's own machine. If one has a "
           "leader, the cluster works, and only the source of these files is cut off: stop here.");
}

static void report_no_quorum(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    const char *cause = NULL;
    uint32_t gone = 0;
    uint32_t explained = 0;
    bool asked_all = true;
    for (size_t i = 0; i < p->count; i++) {
        const struct profile_member *m = &p->members[i];
        asked_all &=
            profile_member_responds(m) || m->status.failed || (m->never_joined && p->listed);
        if (!profile_member_available(m) && m->health != HEALTH_NO_LEADER) {
            gone |= 1U << i;
        }
        if (!profile_member_available(m) && (cause_of(p, m) != NULL || m->never_joined)) {
            explained |= 1U << i;
            cause = cause_title(p, m);
        }
    }
    bool too_few = 2 * (size_t)__builtin_popcount(gone) >= p->count;
    uint32_t broken = too_few ? gone | explained : profile_unavailable(p);
    if (cause == NULL) {
        cause = too_few ? text_printf(s->mem, "%s cannot be reached", profile_names(p, gone))
                        : "the running voters do not elect one";
    }
    struct state_finding *f =
        finding_add(s, CHECK_NO_QUORUM, SEVERITY_CRITICAL, "%s; %s",
                    too_few ? "the quorum is lost" : "there is no leader", cause);
    finding_explain(f, "Writes and linearizable reads fail.");
    if (!too_few && explained == 0) {
        cause_explain_election(f);
    }
    if (stalled_founder(p) != NULL) {
        finding_explain(f, "A voter counts for the quorum as soon as it is added.");
    }
    explain_members(f, broken);
    explain_copies(f);
    if (!asked_all || !any_voter_responds(p)) {
        advise_second_look(&f->advice);
    }
    if (p->roster != ROSTER_CERTAIN) {
        advise(&f->advice,
               "Check that the only voters are %s. If not, stop here, and pass the member list.",
               profile_names(p, (1U << p->count) - 1));
    }
    for (size_t i = 0; i < p->count && p->count == 2; i++) {
        if (p->members[i].health == HEALTH_UNKNOWN && !p->members[i].has_started) {
            advise_possible_stall(&f->advice);
        }
    }
    advise_quorum(&f->advice, broken);
}

/* Without the number of voters, no step may change the membership. */
static void report_no_leader(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    uint32_t leaderless = 0;
    for (size_t i = 0; i < p->total; i++) {
        leaderless |= p->members[i].health == HEALTH_NO_LEADER ? 1U << i : 0;
    }
    struct state_finding *f = finding_add(s, CHECK_NO_QUORUM, SEVERITY_CRITICAL,
                                          "there is no leader on %s", profile_names(p, leaderless));
    finding_explain(f, "Writes and linearizable reads fail there.");
    explain_members(f, profile_unavailable(p));
    advise_second_look(&f->advice);
    if (p->count <= 2) {
        advise_possible_stall(&f->advice);
    }
    for (size_t i = 0; i < p->count; i++) {
        if (cause_of(p, &p->members[i]) != NULL && !profile_member_available(&p->members[i])) {
            cause_advise(&f->advice, &p->members[i]);
        }
    }
    advise_collection(&f->advice);
}

bool assess_quorum(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    bool is_lost = has_no_leader(p) || (!p->lacks_voters && profile_spare(p) < 0);
    if (is_lost && !s->has_diverged) {
        (p->lacks_voters ? report_no_leader : report_no_quorum)(s);
    }
    return is_lost;
}
