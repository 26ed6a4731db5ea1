/* Findings about unavailable members, links and the membership. */
#include "plan/plan.h"
#include "state_impl.h"

static void advise_return(struct advice *a, const struct profile_member *m)
{
    const struct profile *p = a->profile;
    if (profile_spare(p) < 0 || m->role == MEMBERSHIP_UNIDENTIFIED) {
        cause_advise(a, m);
        if (p->count <= 2 && m->log.source == NULL && !p->has_leader) {
            advise_possible_stall(a);
        }
        advise_collection(a);
    } else if (cause_needs_replacement(m)) {
        if (m->log.fatal == SIGN_DATA_LOST || m->log.fatal == SIGN_CLUSTER_MISMATCH) {
            advise(a,
                   "Check that the volume of %s is mounted and its data-dir unchanged. If its data "
                   "is still there, start it with that, and stop here.",
                   m->name);
        }
        advise_replacement(a, m);
    } else if (m->health == HEALTH_UNSTARTED && cause_of(p, m) == NULL) {
        advise_removal(a, m);
        advise(a,
               "If you still want this member, add it with --learner once its machine is ready.");
    } else {
        cause_advise(a, m);
        if (m->role == MEMBERSHIP_VOTER) {
            advise_wait(a, m);
        }
        if (m->health == HEALTH_DOWN && cause_of(p, m) == NULL) {
            bool is_surplus = m->role == MEMBERSHIP_LEARNER || (p->count > 3 && p->count % 2 == 0);
            advise_if(
                a, "Only if the machine or the data of %s is gone or unusable for good:", m->name);
            a->effects.assumes_no_data = m->disk.revision == 0 && m->log.last_fatal == NULL;
            (is_surplus ? advise_removal : advise_replacement)(a, m);
        }
    }
}

static void explain_directory(struct state_finding *f, const struct profile_member *m)
{
    if (m->origin.earlier_data_dir != NULL) {
        finding_explain(f, "%s", origin_directory_sentence(f->advice.profile, m));
    }
}

static void report_voter(struct cluster_state *s, const struct profile_member *m)
{
    const struct profile *p = s->profile;
    bool is_last = profile_spare(p) == 0 && !p->lacks_voters;
    struct state_finding *f = finding_add(
        s, CHECK_MEMBER_DOWN, profile_spare(p) <= 0 ? SEVERITY_CRITICAL : SEVERITY_WARNING, "%s",
        cause_title(p, m));
    cause_explain(f, m);
    if (m->health == HEALTH_NO_LEADER && cause_of(p, m) == NULL) {
        cause_explain_election(f);
    }
    explain_directory(f, m);
    if (m->health == HEALTH_UNRESPONSIVE && !origins_overlap(p)) {
        finding_explain(f,
                        "That also happens if the other members have started again without data, "
                        "which their logs would show.");
    }
    if (is_last) {
        finding_explain(f,
                        "One more failure stops all writes: do not restart, upgrade or defragment "
                        "another member now.");
    }
    if (p->roster != ROSTER_CERTAIN && p->has_leader) {
        finding_explain(f, "It may also be a former member; pass --members to rule that out.");
    }
    advise_return(&f->advice, m);
}

static void report_learner(struct cluster_state *s, const struct profile_member *m)
{
    const struct profile *p = s->profile;
    if (!profile_member_available(m)) {
        struct state_finding *f =
            finding_add(s, CHECK_LEARNER, SEVERITY_WARNING, "the learner %s", cause_title(p, m));
        cause_explain(f, m);
        explain_directory(f, m);
        finding_explain(
            f, "By default etcd allows one learner, so it blocks the next member from joining.");
        advise_return(&f->advice, m);
        return;
    }
    bool is_needed = p->count < 3 || p->count % 2 == 0;
    struct state_finding *f =
        finding_add(s, CHECK_LEARNER, SEVERITY_WARNING, "%s is still a learner", m->name);
    finding_explain(
        f, "It does not vote, and rejects writes. etcd never promotes a learner by itself.");
    if (!is_needed && !p->lacks_voters) {
        advise(&f->advice,
               "Decide whether you need it: %zu voters survive no more failures than %zu. If "
               "you promote it, then add or remove another.",
               p->count + 1, p->count);
    }
    advise_promotion(&f->advice, m);
    advise_if(&f->advice, "If it is not meant to stay:");
    advise_removal(&f->advice, m);
}

static bool was_member(const struct profile_member *m)
{
    return (m->log.fatal == SIGN_REMOVED || m->peer_urls != NULL) && !m->has_leader;
}

static void report_unlisted(struct cluster_state *s, const struct profile_member *m)
{
    const struct profile *p = s->profile;
    struct state_finding *f =
        finding_add(s, CHECK_MEMBER_DOWN, SEVERITY_WARNING, "%s %s", m->name,
                    m->log.fatal == SIGN_REMOVED ? "was removed from the cluster"
                                                 : "is not in the member list");
    if (m->log.fatal != SIGN_NONE) {
        finding_explain(f, "%s.", m->log.evidence[m->log.fatal]);
    }
    if (!profile_member_responds(m)) {
        cause_quote_last_words(f, m);
    }
    if (!was_member(m)) {
        advise(&f->advice,
               "Compare its name and URL with the list, and collect the files again. Take a "
               "former member out of the clients' endpoints.");
        advise_etcdctl(&f->advice, profile_contact(p, m), "member list");
        return;
    }
    finding_explain(f, "It cannot return with its old data. If --force-new-cluster or a restore "
                       "dropped it, that data may have writes that the cluster lacks.");
    advise(&f->advice,
           "If %s was retired on purpose, take it out of the clients' endpoints, and stop here.",
           m->name);
    /* With both logs, profile_check_list has ruled out that the listed member began anew. */
    bool has_logs = p->members[0].log.source != NULL && m->log.source != NULL &&
                    m->log.source->served.voters != 0;
    if (m->log.fatal != SIGN_REMOVED && p->count == 1 && !has_logs) {
        finding_explain(f, "No log shows that %s has kept its own data.", p->members[0].name);
        explain_copies(f);
        advise_recovery(&f->advice, RECOVERY_OF_HISTORIES);
    } else {
        advise_replacement(&f->advice, m);
    }
}

static void report_link(struct cluster_state *s, const struct profile_member *a,
                        const struct profile_member *b)
{
    const struct profile *p = s->profile;
    const struct profile_member *suspect = profile_link(a, b).disconnected ? b : a;
    const struct profile_member *other = suspect == a ? b : a;
    if (!cause_is_own_certificate(p, suspect) &&
        (cause_is_own_certificate(p, other) ||
         (cause_of(p, suspect) == NULL && cause_of(p, other) != NULL))) {
        suspect = other;
    }
    bool by_certificate = cause_is_certificate(p, suspect);
    struct state_finding *f =
        by_certificate
            ? finding_add(s, CHECK_BROKEN_LINK, SEVERITY_WARNING, "%s and %s do not connect: %s",
                          a->name, b->name, cause_of(p, suspect))
            : finding_add(s, CHECK_BROKEN_LINK, SEVERITY_WARNING,
                          "the link between %s and %s is broken", a->name, b->name);
    finding_explain(f, "Both run, but may be unable to elect a leader if another member fails.");
    if (by_certificate) {
        cause_explain(f, suspect);
        cause_advise_certificates(&f->advice, suspect);
        advise(&f->advice, "etcd reads a new certificate without a restart. Restart no member "
                           "until the two are connected.");
        return;
    }
    if (cause_of(p, suspect) != NULL) {
        finding_explain(f, "For %s, %s.", suspect->name, cause_of(p, suspect));
    }
    advise(&f->advice, "Check firewalls, routes, DNS and peer certificates between them, in "
                       "both directions. Restart no member until the link is back.");
}

static void check_links(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    for (size_t i = 0; i < p->count; i++) {
        const struct profile_member *a = &p->members[i];
        for (size_t k = i + 1; k < p->count && a->health == HEALTH_UP; k++) {
            const struct profile_member *b = &p->members[k];
            bool has_moved = cause_is_peer_url(a) || cause_is_peer_url(b); /* reported below */
            if (b->health == HEALTH_UP && !has_moved &&
                (profile_link(a, b).disconnected || profile_link(b, a).disconnected)) {
                report_link(s, a, b);
            }
        }
        if (profile_member_available(a) && cause_is_peer_url(a)) {
            struct state_finding *f = finding_add(
                s, CHECK_PEER_URL, SEVERITY_WARNING,
                "the member list has another peer URL for %s than its settings", a->name);
            finding_explain(f, "Its peers dial %s.",
                            a->old_address != NULL ? a->old_address : a->peer_urls);
            advise(&f->advice, "If %s has moved, update the list; otherwise correct its settings.",
                   a->name);
            advise_peer_url_update(&f->advice, a);
        }
    }
}

/* Members on one machine reach each other, so that is no reason to act. */
static void check_loopback(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    uint32_t set = 0;
    bool is_stranded = false;
    for (size_t i = 0; i < p->total && p->members[i].role <= MEMBERSHIP_LEARNER; i++) {
        set |= plan_urls_are_loopback(p->members[i].peer_urls) ? 1U << i : 0;
        is_stranded |= member_is_stranded(p, &p->members[i]);
    }
    if (set == 0) {
        return;
    }
    const struct profile_member *m = &p->members[__builtin_ctz(set)];
    struct state_finding *f =
        finding_add(s, CHECK_PEER_URL, is_stranded ? SEVERITY_WARNING : SEVERITY_NOTE,
                    "the peer URL of %s is on loopback, which no second machine can reach",
                    profile_names(p, set));
    finding_explain(f,
                    "%s has %s. Before you add a member on another machine, change that with "
                    "`etcdctl member update`, and in listen-peer-urls.",
                    m->name, m->peer_urls);
    if (is_stranded) {
        advise(&f->advice,
               "Put an address that the other machines reach into listen-peer-urls and "
               "initial-advertise-peer-urls of %s, restart it, and update the list.",
               m->name);
        advise_peer_url_update(&f->advice, m);
    }
}

static void check_client_access(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    const struct profile_member *m = profile_contact(p, NULL);
    if (m->status.failed && !m->status.present && profile_member_available(m)) {
        const char *cause = cause_of(p, m);
        struct state_finding *f = finding_add(s, CHECK_CLIENT_ACCESS, SEVERITY_WARNING,
                                              "the members run, but etcdctl reaches none: %s",
                                              cause != NULL ? cause : "the cause is unknown");
        cause_explain(f, m);
        advise(&f->advice,
               "Check the endpoints, and the dates and CA of the client and server certificates. "
               "etcd reads a renewed certificate without a restart.");
        advise_etcdctl(&f->advice, m, "endpoint health");
    }
}

/* With a password, etcdctl fails at its login and names no endpoint if the quorum is lost. */
static void check_status(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    bool has_status = false;
    for (size_t i = 0; i < p->total; i++) {
        has_status |= p->members[i].status.present;
    }
    if (p->empty_status == NULL && (has_status || !p->login_failed)) {
        return;
    }
    if (p->login_failed) {
        struct state_finding *f = finding_add(s, CHECK_NO_STATUS, SEVERITY_WARNING,
                                              "etcd has rejected the credentials of etcdctl");
        finding_explain(f, "The status does not show alarms, or whether the members agree.");
        advise(&f->advice, "Set ETCDCTL_USER=root:PASSWORD, and collect the files again.");
        return;
    }
    struct state_finding *f = finding_add(
        s, CHECK_NO_STATUS, p->has_leader ? SEVERITY_WARNING : SEVERITY_CRITICAL,
        "the status has only an error%s", p->has_leader ? "" : ", so the cluster may be down");
    finding_explain(f,
                    "%s names no member. etcdctl fails like this if it reaches none, or if it has "
                    "to authenticate and the quorum is lost.",
                    p->empty_status);
    advise(&f->advice, "Collect the files with the script `collect` of the checkup's guide, which "
                       "asks each member alone and saves its metrics without authentication.");
    if (p->lacks_voters && !p->has_leader) {
        advise_possible_stall(&f->advice);
    }
}

static void check_voter_count(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    if (!p->listed || profile_unavailable(p) != 0 ||
        findings_of_check(s, CHECK_MEMBER_DOWN) != NULL ||
        findings_of_check(s, CHECK_LEARNER) != NULL) {
        return; /* those fixes may change the number */
    }
    if (p->count == 1) {
        finding_explain(finding_add(s, CHECK_VOTER_COUNT, SEVERITY_NOTE, "there is only one voter"),
                        "Each restart is an outage, and only a backup survives its disk.");
    } else if (p->count % 2 == 0) {
        struct state_finding *f = finding_add(s, CHECK_VOTER_COUNT, SEVERITY_WARNING,
                                              "the number of voters is even (%zu)", p->count);
        finding_explain(f,
                        "They survive no more failures than %zu, and have one more that can fail.",
                        p->count - 1);
        advise_growth(&f->advice);
        if (p->count > 2) {
            advise_if(&f->advice,
                      "Or retire a follower that no client and no site depends on, for example:");
            advise_removal(&f->advice, profile_contact(p, &p->members[p->leader]));
        }
    } else if (p->count > THRESHOLD_VOTERS) {
        finding_explain(
            finding_add(s, CHECK_VOTER_COUNT, SEVERITY_NOTE, "there are %zu voters", p->count),
            "etcd advises at most %d, because each slows writes down.", THRESHOLD_VOTERS);
    }
}

void assess_members(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    check_loopback(s);
    if (assess_quorum(s)) {
        return;
    }
    for (size_t i = 0; i < p->total; i++) {
        const struct profile_member *m = &p->members[i];
        if (m->health == HEALTH_FOREIGN) {
            continue; /* a split brain */
        }
        if (m->role == MEMBERSHIP_LEARNER) {
            report_learner(s, m);
        } else if (m->role == MEMBERSHIP_UNLISTED) {
            report_unlisted(s, m);
        } else if (!profile_member_available(m)) {
            report_voter(s, m);
        }
    }
    check_links(s);
    check_status(s);
    check_client_access(s);
    check_voter_count(s);
}
