/* Checks etcd's strict reconfiguration check and the readiness of learners in both directions: a
 * refusal needs its cause, and a change that had to be refused must not pass. The journal does not
 * show what a member knows of the others, so each count is a range, and an answer is wrong only if
 * no configuration and no count in the range gives it. */
#include "base/duration.h"
#include "base/macros.h"
#include "impl.h"
#include "journal/incident.h"
#include "pb/rpc.pb-c.h"

enum decision {
    PASSES = 1,
    TOO_FEW_STARTED = 2,
    UNHEALTHY = 4
};

struct count {
    size_t least;
    size_t most;
};

/* A membership change, and the member that has checked it. */
struct change {
    const struct facts *facts;
    const struct journal *journal;
    const struct call *call;
    size_t member;
    int64_t until_ns; /* by when it has done so */
    member_id_t self;
    member_id_t about; /* 0 for an addition */
    bool learner;      /* true if a learner is added */
    bool with_exemptions;
};

/* What the member can have known of the others --------------------------------------------------*/

/* Returns the first or the last boot of a member until this time; INT64_MAX: none. */
static int64_t boot_ns(const struct change *c, member_id_t id, int64_t until_ns, bool first)
{
    size_t member = journal_find_ever(c->journal, id);
    int64_t found = INT64_MAX;
    ARRAY_EACH (boot, c->journal->boots) {
        int64_t time_ns = boot->time_ns + c->journal->zero_ns;
        if (member != SIZE_MAX && facts_are_polled(c->facts)) {
            time_ns = facts_started_ns(c->facts, member, time_ns); /* the boot is seen late */
        }
        if (boot->member == id && time_ns <= until_ns && (!first || found == INT64_MAX)) {
            found = time_ns;
        }
    }
    return found;
}

static bool has_booted(const struct change *c, member_id_t id)
{
    return boot_ns(c, id, c->until_ns, true) != INT64_MAX;
}

/* True if the member may have lacked an address of the other one since this time. */
static bool may_lack_address(const struct change *c, member_id_t id, int64_t from_ns)
{
    size_t other = journal_find_ever(c->journal, id);
    return other == SIZE_MAX || c->journal->s->dns.count > 0 ||
           periods_meet(&c->facts->members[other].misaddressed, from_ns, c->until_ns);
}

/* True if both members served clients in the quorum of *must* from `before_ns` before the call, and
 * for the oracle's bound before that. */
static bool was_linked(const struct change *c, member_id_t id, int64_t before_ns)
{
    int64_t from_ns = c->call->sent_ns - before_ns - facts_lag_ns(c->facts, c->call->end_ns) -
                      c->journal->oracle.bound_ns;
    return !may_lack_address(c, id, from_ns) &&
           facts_both_present(c->facts, c->member, id, from_ns, c->until_ns);
}

/* True if the member had a link to this one for `age_ns` before the call. */
static bool had_link(const struct change *c, member_id_t id, int64_t age_ns)
{
    const struct journal *journal = c->journal;
    size_t other = journal_find_member(journal, id);
    if (id == c->self || was_linked(c, id, c->facts->limits.dial_fixed_ns + age_ns)) {
        return true;
    }
    int64_t from_ns = c->call->sent_ns - age_ns - facts_lag_ns(c->facts, c->call->end_ns) -
                      c->facts->limits.dial_ns;
    const struct prompt_time *own = prompt_during(c->facts, c->member, from_ns, c->until_ns);
    return own != NULL && other != SIZE_MAX && (own->leader == c->member || own->leader == other) &&
           prompt_during(c->facts, other, from_ns, c->until_ns) != NULL &&
           boot_ns(c, id, from_ns, true) != INT64_MAX && !may_lack_address(c, id, from_ns);
}

/* True if the other member has had a power failure before this time, and the member has not got a
 * new stream from it since. No error tells etcd that the old one is dead, so it misses even a later
 * exit of that peer, until the stream's timeout. */
static bool may_read_dead_stream(const struct change *c, size_t other, int64_t time_ns)
{
    int64_t renewed_ns = 0;
    ARRAY_EACH (it, *c->journal->incidents) {
        if (it->kind == INCIDENT_STREAM && it->member == c->member && it->from_ns < time_ns &&
            journal_find_ever(c->journal, it->number) == other) {
            renewed_ns = it->from_ns;
        }
    }
    if (c->journal->system->stream_timeout_ns == NULL) {
        return false;
    }
    int64_t timeout_ns = c->journal->system->stream_timeout_ns(c->journal, c->member, time_ns);
    int64_t given_up_ns = timeout_ns != INT64_MAX ? time_ns - limits_with_drift_ns(timeout_ns) : 0;
    return facts_hit(c->facts, other, SILENCES_HOST, MAX(renewed_ns, given_up_ns), time_ns);
}

/* False if the link to the voter cannot be old enough, because one of the two has just started, or
 * the member has noticed that the voter was absent. */
static bool may_be_connected(const struct change *c, member_id_t id)
{
    int64_t own_ns = boot_ns(c, c->self, c->call->sent_ns, false);
    size_t other = journal_find_member(c->journal, id);
    const struct prompt_time *time =
        other != SIZE_MAX ? prompt_during(c->facts, other, c->call->sent_ns, c->call->sent_ns)
                          : NULL;
    /* A link to an earlier process may still count, unless the leader has reached the present one.
     */
    int64_t since_ns = time != NULL && time->leader == c->member
                           ? boot_ns(c, id, c->call->sent_ns, false)
                           : INT64_MAX;
    if (since_ns != INT64_MAX && c->with_exemptions && may_read_dead_stream(c, other, since_ns)) {
        since_ns = INT64_MAX;
    }
    since_ns = since_ns != INT64_MAX ? since_ns : boot_ns(c, id, c->until_ns, true);
    if (id == c->self || since_ns == INT64_MAX) {
        return id == c->self;
    }
    since_ns = own_ns != INT64_MAX && own_ns > since_ns ? own_ns : since_ns;
    int64_t link_ns = other != SIZE_MAX ? facts_link_since_ns(c->facts, c->member, other,
                                                              c->call->sent_ns, !c->with_exemptions)
                                        : 0;
    if (link_ns > c->until_ns) {
        return false;
    }
    since_ns = link_ns > since_ns ? link_ns : since_ns;
    int64_t age_ns = c->until_ns - since_ns +
                     facts_jumps_ns(c->facts, c->member, since_ns, c->until_ns, INT64_MAX);
    return limits_with_drift_ns(age_ns) > c->facts->limits.healthy_ns;
}

/* True for the members with which the cluster was created. They have their names, and so count as
 * started, from the beginning. Its first entries add one of them each. */
static bool is_founder(const struct change *c, member_id_t id)
{
    const struct journal *journal = c->journal;
    for (size_t i = 0; i < journal->configs.count; i++) {
        const struct oracle_config *config = &journal->configs.items[i].config;
        bool founds = facts_are_polled(c->facts) ? i == 0 : config->index <= config->voter_count;
        if (founds && config_votes(config, id)) {
            return true;
        }
    }
    return false;
}

static struct count count_started(const struct change *c, const struct oracle_config *config)
{
    struct count count = {0, 0};
    for (size_t i = 0; i < config->voter_count; i++) {
        member_id_t id = config->voters[i];
        bool started = is_founder(c, id) || had_link(c, id, 0);
        count.least += id != c->about && started;
        count.most += id != c->about && (started || has_booted(c, id));
    }
    return count;
}

static struct count count_connected(const struct change *c, const struct oracle_config *config)
{
    struct count count = {0, 0};
    for (size_t i = 0; i < config->voter_count; i++) {
        member_id_t id = config->voters[i];
        count.least += had_link(c, id, c->facts->limits.healthy_ns);
        count.most += may_be_connected(c, id);
    }
    return count;
}

/* The possible outcomes, as sets of `enum decision`
 * ----------------------------------------------*/

static unsigned demand(struct count count, size_t needed, unsigned refusal, unsigned further)
{
    return (count.least < needed ? refusal : 0) | (count.most >= needed ? further : 0);
}

/* To add a member, the member must be connected to all voters, or to a quorum of the larger
 * cluster. Its version or its flag decides which. */
static unsigned outcomes_of_links(const struct change *c, const struct oracle_config *config)
{
    const struct journal *journal = c->journal;
    const struct count links = count_connected(c, config);
    size_t voters = config->voter_count;
    unsigned with_all = demand(links, voters, UNHEALTHY, PASSES);
    unsigned with_quorum = demand(links, MIN(voters, oracle_quorum(voters + 1)), UNHEALTHY, PASSES);
    if (journal->system->adds_with_quorum != NULL) {
        bool needs_quorum = journal->system->adds_with_quorum(journal, c->member, c->call->sent_ns);
        return needs_quorum ? with_quorum : with_all;
    }
    return (flag_is_always(journal, "add-with-quorum", "true") ? 0 : with_all) |
           (flag_is_always(journal, "add-with-quorum", "false") ? 0 : with_quorum);
}

static unsigned outcomes_of_addition(const struct change *c, const struct oracle_config *config)
{
    size_t voters = config->voter_count;
    unsigned health = outcomes_of_links(c, config);
    /* A single voter may add a second one. */
    return c->learner || voters == 1 ? health
                                     : demand(count_started(c, config), oracle_quorum(voters + 1),
                                              TOO_FEW_STARTED, health);
}

static unsigned outcomes_of_removal(const struct change *c, const struct oracle_config *config)
{
    size_t voters = config->voter_count;
    bool votes = config_votes(config, c->about);
    if (!votes && config_has(config, c->about)) {
        return PASSES;
    }
    /* A member without a link may be removed whatever the other links are. */
    unsigned health = votes && had_link(c, c->about, 0) ? 0 : PASSES;
    if (votes && has_booted(c, c->about)) {
        health |= demand(count_connected(c, config), 2 + (voters - 1) / 2, UNHEALTHY, PASSES);
    }
    return demand(count_started(c, config), oracle_quorum(voters - votes), TOO_FEW_STARTED, health);
}

/* The leader checks a promotion. It counts the new voter as started. */
static unsigned outcomes_of_promotion(const struct change *c, const struct oracle_config *config)
{
    struct count started = {1, SIZE_MAX};
    for (size_t i = 0; i < config->voter_count; i++) {
        started.least += is_founder(c, config->voters[i]);
    }
    return demand(started, oracle_quorum(config->voter_count + 1), TOO_FEW_STARTED, PASSES);
}

static unsigned outcomes_with(const struct change *c, const struct oracle_config *config,
                              bool strict)
{
    enum call_method method = c->call->method;
    if (!strict || method == METHOD_MEMBER_UPDATE) {
        bool last = method == METHOD_MEMBER_REMOVE && config->voter_count == 1 &&
                    config_votes(config, c->about);
        return last && !c->journal->system->removes_last_voter ? TOO_FEW_STARTED : PASSES;
    }
    return method == METHOD_MEMBER_ADD      ? outcomes_of_addition(c, config)
           : method == METHOD_MEMBER_REMOVE ? outcomes_of_removal(c, config)
                                            : outcomes_of_promotion(c, config);
}

static unsigned outcomes_of(const struct change *c, bool strict)
{
    const struct journal *journal = c->journal;
    uint64_t done = c->call->method == METHOD_MEMBER_PROMOTE ? 0 : ~bit(c->member);
    /* Polling may show only now what the member had at the call. A change that has passed is not
     * checked against its own result. */
    int64_t seen_ns = c->until_ns + (c->call->end == CALL_END_OK ? 0 : facts_view_lag_ns(c->facts));
    unsigned outcomes = 0;
    for (size_t i = journal->configs.count; i-- > 0;) {
        const struct config_change *change = &journal->configs.items[i];
        if ((done & bit(change->member)) != 0 || change->time_ns > seen_ns) {
            continue;
        }
        done |= change->time_ns < c->call->sent_ns ? bit(change->member) : 0;
        outcomes |= change->config.voter_count > 0 ? outcomes_with(c, &change->config, strict) : 0;
    }
    return outcomes;
}

/* True if the learner certainly had nine tenths of the leader's log: it was prompt and had its
 * keys, and the log grew by much less in the time that an entry needs. */
static bool was_ready(const struct change *c)
{
    const struct call *call = c->call;
    size_t learner = journal_find_member(c->journal, c->about);
    const struct prompt_time *time =
        learner != SIZE_MAX ? prompt_during(c->facts, learner, call->sent_ns, call->end_ns) : NULL;
    if (time == NULL || prompt_during(c->facts, c->member, call->sent_ns, call->end_ns) == NULL) {
        return false;
    }
    /* After lost messages, replication continues with the answer to the next heartbeat. */
    int64_t from_ns = call->sent_ns - 2 * time->delay_ns;
    /* A polled leader shows a new entry only when it has committed it. */
    bool may_be_hidden = c->with_exemptions && facts_are_polled(c->facts);
    int64_t seen_ns = call->end_ns + (may_be_hidden ? time->delay_ns : 0);
    return time->from_ns + facts_lag_ns(c->facts, c->call->end_ns) <=
               from_ns - c->facts->limits.heartbeat_ns &&
           boot_ns(c, c->about, from_ns, true) != INT64_MAX &&
           !periods_meet(&c->facts->members[learner].without_keys, from_ns, seen_ns) &&
           !periods_meet(&c->facts->growth, from_ns, seen_ns);
}

/* True if one leader decided on the promotion, and knew the learner before it was asked. */
static bool was_tracked(const struct change *c)
{
    const struct journal *journal = c->journal;
    const struct call *call = c->call;
    const struct prompt_time *time =
        prompt_during(c->facts, c->member, call->sent_ns, call->sent_ns);
    for (size_t i = journal->roles.count;
         i-- > 0 && journal->roles.items[i].time_ns >= call->sent_ns;) {
        if (journal->roles.items[i].role == OBS_LEADER &&
            journal->roles.items[i].time_ns <= call->end_ns) {
            return false;
        }
    }
    for (size_t i = journal->configs.count; i-- > 0 && time != NULL;) {
        const struct config_change *change = &journal->configs.items[i];
        if (change->member == time->leader && change->time_ns < call->sent_ns) {
            return config_has(&change->config, c->about);
        }
    }
    return false;
}

/* True if the learner cannot have had nine tenths of the log of the leader that promoted it. */
static bool was_far_behind(const struct change *c)
{
    size_t learner = journal_find_member(c->journal, c->about);
    int64_t lag_ns = facts_view_lag_ns(c->facts);
    return learner != SIZE_MAX && !c->journal->members[learner].copied &&
           c->call->end_ns + lag_ns < c->journal->end_ns && was_tracked(c) &&
           periods_cover(&c->facts->members[learner].far_behind, c->call->sent_ns,
                         c->call->end_ns + lag_ns);
}

static const char *mistake_of(const struct change *c, int err)
{
    if (err == ERR_ETCD_LEARNER_NOT_READY) {
        return was_ready(c) ? "the learner had caught up with the leader" : NULL;
    }
    unsigned outcomes =
        (flag_is_always(c->journal, "strict-reconfig-check", "false") ? 0 : outcomes_of(c, true)) |
        (flag_is_always(c->journal, "strict-reconfig-check", "true") ? 0 : outcomes_of(c, false));
    if (err == 0) {
        return (outcomes & PASSES) == 0 ? "the member should have refused the change" : NULL;
    }
    return (outcomes & (err == ERR_ETCD_UNHEALTHY ? UNHEALTHY : TOO_FEW_STARTED)) == 0
               ? "the strict reconfiguration check was off, or had no such reason to refuse the "
                 "change"
               : NULL;
}

/* Returns the refusal that this file checks, or 0. */
static int refusal_of(struct journal *journal, const struct call *call)
{
    static const int refusals[] = {ERR_ETCD_UNHEALTHY, ERR_ETCD_NOT_ENOUGH_STARTED,
                                   ERR_ETCD_LEARNER_NOT_READY};
    struct slice text = error_of(journal, call);
    int err = 0;
    for (size_t i = 0; i < sizeof(refusals) / sizeof(refusals[0]); i++) {
        err = slice_eq_str(text, err_text(refusals[i])) ? refusals[i] : err;
    }
    return err;
}

/* Returns the last moment before a member applied the removal that the call has made. */
static int64_t before_removal_ns(const struct change *c)
{
    index_t added = UINT64_MAX;
    ARRAY_EACH (change, c->journal->configs) {
        if (config_has(&change->config, c->about)) {
            added = change->config.index < added ? change->config.index : added;
        } else if (change->config.index > added && change->time_ns > c->call->sent_ns) {
            return change->time_ns <= c->until_ns ? change->time_ns - 1 : c->until_ns;
        }
    }
    return c->until_ns;
}

static const char *mistake_of_call(const struct facts *facts, const struct call *call)
{
    struct journal *journal = facts->journal;
    const struct moment then = facts_at(facts, call->sent_ns);
    size_t member = member_of(journal, call);
    int err = call->end == CALL_END_ERROR ? refusal_of(journal, call) : 0;
    if ((err == 0 && call->end != CALL_END_OK) || member == SIZE_MAX ||
        (then.published & bit(member)) == 0) {
        return NULL;
    }
    struct change c = {.facts = facts,
                       .journal = journal,
                       .call = call,
                       .member = member,
                       .until_ns = call->end_ns,
                       .self = facts_id_at(facts, member, call->sent_ns)};
    if (call->method == METHOD_MEMBER_ADD) {
        Etcdserverpb__MemberAddRequest *add = call_request(call, journal->mem);
        c.learner = add->islearner;
        pb_free(journal->mem, &add->base);
    } else {
        c.about = target_of(journal, call);
    }
    if (call->method == METHOD_MEMBER_REMOVE && err == 0) {
        c.until_ns = before_removal_ns(&c);
    }
    if (err == 0 && call->method == METHOD_MEMBER_PROMOTE && !has_booted(&c, c.about) &&
        (facts_are_polled(facts) || was_tracked(&c))) {
        return "the promoted learner has never started";
    }
    if (err == 0 && call->method == METHOD_MEMBER_PROMOTE && journal->epochs.count == 1 &&
        was_far_behind(&c)) {
        return "the promoted learner had less than 90% of the leader's log";
    }
    if (!has_view_of_call(facts, RULE_STRICT_CHECK, call)) {
        return NULL;
    }
    if (mistake_of(&c, err) == NULL) {
        rule_held(journal, RULE_STRICT_CHECK);
        return NULL;
    }
    c.with_exemptions = true;
    const char *mistake = mistake_of(&c, err);
    if (mistake == NULL) {
        rule_exempted(journal, RULE_STRICT_CHECK,
                      err == ERR_ETCD_LEARNER_NOT_READY ? EXEMPTION_UNCOMMITTED_ENTRIES
                                                        : EXEMPTION_DEAD_STREAM);
    }
    return mistake;
}

void check_strict_check(const struct facts *facts)
{
    struct journal *journal = facts->journal;

    ARRAY_EACH (call, journal->calls.calls) {
        /* The oracle has no samples of the settle phase. */
        const char *mistake = is_change(call->method) && call->sent_ns < journal->end_ns
                                  ? mistake_of_call(facts, call)
                                  : NULL;
        if (mistake != NULL) {
            fail_member_answer(journal, call, RULE_STRICT_CHECK, mistake);
            if (call->method != METHOD_MEMBER_PROMOTE) {
                return; /* a known bug of etcd may explain a promotion, and must hide nothing */
            }
        }
    }
}
