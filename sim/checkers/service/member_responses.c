/* Compares what members tell clients about the cluster with what they have reported of Raft: lists
 * of members with configurations, and the status with roles and applied entries. For etcd, roles
 * come from its Raft messages, and configurations from /members on its peer port. */
#include "base/text.h"
#include "impl.h"
#include "journal/call_parts.h"
#include "pb/rpc.pb-c.h"

enum member_role {
    ABSENT = 1,
    LEARNER = 2,
    VOTER = 4
};

/* What an answer says, or what its error means. */
struct claim {
    const struct facts *facts;
    const struct journal *journal;
    const struct call *call;
    int64_t from_ns; /* the time of the call, widened by the lag of polling */
    int64_t to_ns;
    size_t member; /* that answered; SIZE_MAX: any member may have decided */
    Etcdserverpb__Member *const *listed;
    size_t listed_count;
    member_id_t about;
    unsigned roles;    /* that member had one of these */
    member_id_t added; /* the new member in the answer to an addition */
    const Etcdserverpb__StatusResponse *status;
    uint64_t learners_max; /* the lowest limit that a member has */
};

static bool is_listed_config(const struct claim *claim, const struct oracle_config *config)
{
    for (size_t i = 0; i < claim->listed_count; i++) {
        const Etcdserverpb__Member *m = claim->listed[i];
        if (!config_has(config, m->id) || config_votes(config, m->id) == (bool)m->islearner) {
            return false;
        }
    }
    return claim->listed_count == config->voter_count + config->learner_count;
}

static bool has_role(const struct claim *claim, const struct oracle_config *config)
{
    enum member_role role = config_votes(config, claim->about) ? VOTER
                            : config_has(config, claim->about) ? LEARNER
                                                               : ABSENT;
    return (claim->roles & role) != 0;
}

static bool has_learners(const struct claim *claim, const struct oracle_config *config)
{
    return config->learner_count >= claim->learners_max;
}

/* True if the claim holds for a configuration that the member had during the call. */
static bool in_some_config(const struct journal *journal, const struct claim *claim,
                           bool (*holds)(const struct claim *claim,
                                         const struct oracle_config *config))
{
    uint64_t done = claim->member != SIZE_MAX ? ~bit(claim->member) : 0;
    for (size_t i = journal->configs.count; i-- > 0;) {
        const struct config_change *change = &journal->configs.items[i];
        if ((done & bit(change->member)) != 0 || change->time_ns > claim->to_ns) {
            continue;
        }
        if (holds(claim, &change->config)) {
            return true;
        }
        done |= change->time_ns < claim->from_ns ? bit(change->member) : 0;
    }
    return false;
}

/* True if the member knew this leader during the call, in this term or a later one. With `other`:
 * if it knew another leader, or none. */
static bool knew_leader(const struct journal *journal, const struct claim *claim,
                        member_id_t leader, term_t term, bool other)
{
    for (size_t i = journal->roles.count; i-- > 0;) {
        const struct role_change *change = &journal->roles.items[i];
        if (change->member != claim->member || change->time_ns > claim->to_ns) {
            continue;
        }
        if ((change->leader == leader) != other && change->term >= term) {
            return true;
        }
        if (change->time_ns < claim->from_ns) {
            break;
        }
    }
    return false;
}

/* True if the target of a successful MoveLeader has won a later term than the one in which the call
 * found its polled member. The messages of a former leader show only later whom it follows. */
static bool has_succeeded(const struct claim *claim)
{
    const struct journal *journal = claim->journal;
    if (claim->call->method != METHOD_MOVE_LEADER || claim->call->end != CALL_END_OK ||
        !facts_are_polled(claim->facts)) {
        return false;
    }
    size_t target = journal_find_ever(journal, target_of(journal, claim->call));
    term_t own_term = 0;
    term_t led_term = 0;
    ARRAY_EACH (change, journal->roles) {
        if (change->member == claim->member && change->time_ns <= claim->from_ns) {
            own_term = change->term;
        }
        if (change->member == target && change->role == OBS_LEADER &&
            change->time_ns <= claim->to_ns) {
            led_term = change->term;
        }
    }
    return led_term > own_term;
}

static const char *mistake_of_status(const struct journal *journal, struct claim *claim)
{
    const Etcdserverpb__StatusResponse *status = claim->status;
    const struct invariants *check =
        journal->epochs.items[epoch_of_answer(journal, claim->about, claim->call->end_ns)].check;
    if (!knew_leader(journal, claim, status->leader, status->raftterm, false)) {
        return "the member did not have this leader and term";
    }
    claim->roles = status->islearner ? LEARNER : ABSENT | VOTER;
    if (!in_some_config(journal, claim, has_role)) {
        return "isLearner is not the member's role in its configuration";
    }
    if (facts_are_polled(claim->facts)) {
        return NULL; /* indexes and revisions are only known from Status itself */
    }
    if (status->raftindex > invariants_committed(check)) {
        return "raftIndex names an entry that was never committed";
    }
    return invariants_revision(check, status->raftappliedindex) != status->header->revision
               ? "the revision does not match the entry raftAppliedIndex"
               : NULL;
}

/* Returns why a membership change or a transfer could not succeed, or NULL. */
static const char *mistake_of_success(const struct journal *journal, struct claim claim)
{
    enum call_method method = claim.call->method;
    if (peer_urls_are_malformed(journal, claim.call)) {
        return "the request has no peer URL, or a malformed one";
    }
    if (method == METHOD_MEMBER_ADD) {
        Etcdserverpb__MemberAddRequest *add = call_request(claim.call, journal->mem);
        size_t learners = 0;
        bool differs = false;
        for (size_t i = 0; i < claim.listed_count && add->islearner; i++) {
            const Etcdserverpb__Member *m = claim.listed[i];
            learners += m->islearner != 0;
            differs = differs ||
                      (m->id == claim.added && m->islearner && m->autopromote != add->autopromote);
        }
        pb_free(journal->mem, &add->base);
        if (differs && journal_can(journal, CAN_AUTO_PROMOTE)) { /* etcd has no such field */
            return "autoPromote of the new learner is not as requested";
        }
        return learners > flag_highest(journal, "max-learners")
                   ? "there are more learners than allowed"
                   : NULL;
    }
    claim.about = target_of(journal, claim.call);
    if (method == METHOD_MOVE_LEADER) {
        return knew_leader(journal, &claim, claim.about, 0, false)
                   ? NULL
                   : "the target has not become the leader";
    }
    claim.roles = method == METHOD_MEMBER_PROMOTE ? LEARNER : LEARNER | VOTER;
    return in_some_config(journal, &claim, has_role)
               ? NULL
               : "no configuration during the call had such a member";
}

static const char *mistake_of_response(const struct journal *journal, struct claim *claim,
                                       const void *response)
{
    const Etcdserverpb__MemberAddResponse *added = response;
    const Etcdserverpb__MemberListResponse *list = response; /* all other lists have this form */
    claim->about = list->header != NULL ? list->header->member_id : 0;
    if (journal_find_ever(journal, claim->about) != claim->member) {
        return NULL; /* the checker of answers checks headers */
    }
    if (claim->call->method == METHOD_STATUS) {
        claim->status = response;
        return mistake_of_status(journal, claim);
    }
    if (claim->call->method == METHOD_MEMBER_PROMOTE) {
        claim->member = SIZE_MAX; /* the list is the leader's */
    }
    bool adds = claim->call->method == METHOD_MEMBER_ADD;
    claim->added = adds && added->member != NULL ? added->member->id : 0;
    claim->listed = adds ? added->members : list->members;
    claim->listed_count = adds ? added->n_members : list->n_members;
    if (!in_some_config(journal, claim, is_listed_config)) {
        return "the listed voters and learners match no configuration that this member had";
    }
    return is_change(claim->call->method) ? mistake_of_success(journal, *claim) : NULL;
}

/* True if the new member may have got the ID of a removed one, which is refused as not found. As in
 * etcd, an ID is made of the peer URLs and the second of the member's wall clock. */
static bool may_repeat_id(const struct facts *facts, const struct call *call)
{
    struct journal *journal = facts->journal;
    Etcdserverpb__MemberAddRequest *add = call_request(call, journal->mem);
    int64_t from_ns = facts_had(facts, SHIFTS_CLOCK, NOT_YET_NS) ? 0 : call->sent_ns - SEC_NS;
    bool added = false;
    bool removed = journal->epochs.count > 1; /* a new epoch removes members, too */
    ARRAY_EACH (other, journal->calls.calls) {
        bool answered = other->end == CALL_END_OK;
        if (other == call || other->sent_ns > call->end_ns) {
            continue;
        }
        removed = removed || other->method == METHOD_MEMBER_REMOVE;
        if (other->method == METHOD_MEMBER_ADD && (!answered || other->end_ns >= from_ns)) {
            Etcdserverpb__MemberAddRequest *earlier = call_request(other, journal->mem);
            added = added || (earlier->n_peerurls > 0 && add->n_peerurls > 0 &&
                              strcmp(earlier->peerurls[0], add->peerurls[0]) == 0);
            pb_free(journal->mem, &earlier->base);
        }
    }
    pb_free(journal->mem, &add->base);
    return added && removed;
}

/* True if a member other than claim->about may have one of the requested URLs. */
static bool may_have_url(const struct claim *claim, const struct oracle_config *config)
{
    for (size_t i = 0; i < config->voter_count + config->learner_count; i++) {
        member_id_t id =
            i < config->voter_count ? config->voters[i] : config->learners[i - config->voter_count];
        if (id != claim->about && peer_urls_may_collide(claim->journal, claim->call, id)) {
            return true;
        }
    }
    return false;
}

static const char *mistake_of_collision(struct journal *journal, struct claim *claim)
{
    if (claim->call->method == METHOD_MEMBER_UPDATE) {
        claim->about = target_of(journal, claim->call);
    } else if (claim->call->method != METHOD_MEMBER_ADD) {
        return "the request has no peer URL";
    }
    return in_some_config(journal, claim, may_have_url) ? NULL
                                                        : "no other member had such a peer URL";
}

static const char *mistake_of_error(struct journal *journal, struct claim *claim,
                                    struct slice error)
{
    static const struct {
        int err;
        unsigned roles; /* 0: the error is about the number of learners */
    } causes[] = {{ERR_ETCD_MEMBER_NOT_FOUND, ABSENT},
                  {ERR_ETCD_NOT_LEARNER, VOTER},
                  {ERR_ETCD_LEARNER_NOT_READY, LEARNER | VOTER},
                  {ERR_ETCD_TOO_MANY_LEARNERS, 0},
                  {ERR_ETCD_BAD_TRANSFEREE, ABSENT | LEARNER}};
    enum call_method method = claim->call->method;
    if (method == METHOD_MOVE_LEADER && slice_eq_str(error, err_text(ERR_ETCD_NOT_LEADER))) {
        member_id_t self = journal->members[claim->member].id;
        return knew_leader(journal, claim, self, 0, true) ? NULL : "the member was the leader";
    }
    if (method == METHOD_MEMBER_ADD && slice_eq_str(error, err_text(ERR_ETCD_MEMBER_NOT_FOUND)) &&
        may_repeat_id(claim->facts, claim->call)) {
        return NULL;
    }
    bool weighed = slice_eq_str(error, err_text(ERR_ETCD_TOO_MANY_LEARNERS)) ||
                   slice_eq_str(error, err_text(ERR_ETCD_UNHEALTHY)) ||
                   slice_eq_str(error, err_text(ERR_ETCD_PEER_URL_EXISTS));
    if (weighed && peer_urls_are_malformed(journal, claim->call)) {
        return "the request had to be refused for its peer URLs first";
    }
    if (slice_eq_str(error, err_text(ERR_ETCD_PEER_URL_EXISTS))) {
        return mistake_of_collision(journal, claim);
    }
    if ((method == METHOD_MEMBER_ADD || method == METHOD_MEMBER_UPDATE) &&
        slice_eq_str(error, err_text(ERR_ETCD_BAD_URLS))) {
        return peer_urls_are_valid(journal, claim->call) ? "a member can listen at this URL" : NULL;
    }
    int minor = (int)etcd_minor_of(journal, claim->member, claim->call->sent_ns);
    claim->learners_max = flag_lowest_in_version(journal, "max-learners", minor);
    for (size_t i = 0; i < sizeof(causes) / sizeof(causes[0]); i++) {
        if (!slice_eq_str(error, err_text(causes[i].err))) {
            continue;
        }
        bool for_one =
            method != METHOD_MEMBER_ADD && method != METHOD_MEMBER_LIST && method != METHOD_STATUS;
        claim->about = for_one ? target_of(journal, claim->call) : 0;
        claim->member =
            method == METHOD_MEMBER_PROMOTE ? SIZE_MAX : claim->member; /* the leader decides */
        claim->roles = causes[i].roles;
        return for_one == (claim->roles != 0) &&
                       in_some_config(journal, claim, for_one ? has_role : has_learners)
                   ? NULL
                   : "no configuration during the call explains the error";
    }
    return NULL;
}

static struct claim claim_of(const struct facts *facts, const struct call *call)
{
    return (struct claim){.facts = facts,
                          .journal = facts->journal,
                          .call = call,
                          .from_ns = call->sent_ns - facts_view_lag_ns(facts),
                          .to_ns = call->end_ns + facts_view_lag_ns(facts),
                          .member = member_of(facts->journal, call)};
}

static const char *mistake_of(struct claim claim)
{
    struct journal *journal = claim.facts->journal;
    const struct call *call = claim.call;
    const char *mistake = NULL;
    if (claim.member == SIZE_MAX) {
        return NULL;
    }
    if (call->end == CALL_END_ERROR) {
        mistake = mistake_of_error(journal, &claim, error_of(journal, call));
    } else if (call->end == CALL_END_OK && call->method == METHOD_MOVE_LEADER) {
        mistake = mistake_of_success(journal, claim);
    } else if (call->end == CALL_END_OK) {
        ProtobufCMessage *response = call_response(call, journal->mem);
        mistake = response != NULL ? mistake_of_response(journal, &claim, response) : NULL;
        pb_free(journal->mem, response);
    }
    return mistake;
}

struct failure *fail_member_answer(struct journal *journal, const struct call *call,
                                   enum rule_name rule, const char *mistake)
{
    const char *text = text_printf(journal->mem, "%s\n%s: %s to %s at %s", mistake,
                                   call->route->client->name, call_method_name(call->method),
                                   call->route->endpoint, failure_time(journal, call->sent_ns));
    return rule_broken(
        journal, rule,
        (struct breach){.details = text, .op = op_of_call(journal, call), .call = call});
}

/* True if a configuration may have come and gone between two polls around the call. */
static bool met_two_changes(const struct facts *facts, const struct call *call)
{
    int64_t lag_ns = facts_view_lag_ns(facts);
    size_t changes = 0;
    ARRAY_EACH (index, facts->change_calls) {
        const struct call *other = &facts->journal->calls.calls.items[*index];
        if (other->sent_ns <= call->end_ns + lag_ns && other->end_ns >= call->sent_ns - lag_ns &&
            !call_is_refused(other)) {
            changes++;
        }
    }
    return changes > 1;
}

bool has_view_of_call(const struct facts *facts, enum rule_name rule, const struct call *call)
{
    struct journal *journal = facts->journal;
    return !facts_are_polled(facts) ||
           rule_needs(
               journal, rule, NEED_FRESH_VIEW,
               facts_view_is_fresh(facts, member_of(journal, call), call->sent_ns, call->end_ns) &&
                   (call->method == METHOD_STATUS || !met_two_changes(facts, call)));
}

void check_member_answers(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    ARRAY_EACH (call, journal->calls.calls) {
        bool counts = (call->method >= METHOD_MEMBER_ADD && call->method <= METHOD_STATUS) ||
                      call->method == METHOD_MOVE_LEADER;
        bool has_response = call->end == CALL_END_OK || call->end == CALL_END_ERROR;
        if (!counts || !has_response || member_of(journal, call) == SIZE_MAX ||
            !has_view_of_call(facts, RULE_MEMBER_STATE, call)) {
            continue;
        }
        const struct claim claim = claim_of(facts, call);
        const char *mistake = mistake_of(claim);
        if (mistake != NULL && has_succeeded(&claim)) {
            rule_exempted(journal, RULE_MEMBER_STATE, EXEMPTION_LATE_MESSAGE);
        } else if (mistake != NULL) {
            fail_member_answer(journal, call, RULE_MEMBER_STATE, mistake);
            return;
        } else if (call->end == CALL_END_OK) {
            rule_held(journal, RULE_MEMBER_STATE);
        }
    }
}
