#include "oracle/oracle.h"

#include "base/bits.h"

#include "base/assert.h"
#include "base/duration.h"
#include "fault/fault.h"

/* The largest number of members of which all subsets are tried, because the number of subsets
 * doubles with each member. With more members, only the set of all of them is tried. */
#define SUBSETS_MAX_MEMBERS 12

#define MILLION             INT64_C(1000000)
#define ALL_SPLIT_PPM       1000 /* the chance that all elections of a bound end in split votes */

struct predictor {
    const struct oracle_view *view;
    uint64_t able;    /* running members with a working disk, as bits */
    uint64_t staying; /* the members in `able` that were not asked to stop, as bits */
    uint64_t unused;
    /* for each running member: those in `able` to which it has two-way links, or that it is */
    uint64_t mesh[ORACLE_MEMBERS_MAX];
    const struct oracle_config *configs[ORACLE_MEMBERS_MAX + 1];
    /* for each configuration: its voters as bits, as far as their IDs are known */
    uint64_t voters[ORACLE_MEMBERS_MAX + 1];
    size_t config_count;
    uint64_t always_voters; /* in every configuration */
    uint64_t ever_voters;   /* in any of them */
};

static size_t bits(uint64_t set)
{
    return (size_t)__builtin_popcountll(set);
}

static void find_able(struct predictor *j)
{
    const struct oracle_view *v = j->view;
    for (size_t i = 0; i < v->count; i++) {
        j->unused |= v->members[i].unused ? bit(i) : 0;
        if (v->members[i].running && v->members[i].disk_works) {
            j->able |= bit(i);
            j->staying |= v->members[i].leaving ? 0 : bit(i);
        }
    }
    for (size_t a = 0; a < v->count; a++) {
        for (size_t b = 0; b < v->count && v->members[a].running; b++) {
            bool both = (v->open[a] & bit(b)) != 0 && (v->open[b] & bit(a)) != 0;
            if ((j->able & bit(b)) != 0 && (a == b || both)) {
                j->mesh[a] |= bit(b);
            }
        }
    }
}

static uint64_t voters_of(const struct oracle_view *v, const struct oracle_config *config)
{
    uint64_t set = 0;
    for (size_t i = 0; i < v->count; i++) {
        for (size_t k = 0; k < config->voter_count; k++) {
            if (v->members[i].id != 0 && v->members[i].id == config->voters[k]) {
                set |= bit(i);
            }
        }
    }
    return set;
}

/* True if this member could lead a configuration with these voters: it has two-way links to a
 * quorum of them. */
static bool could_lead(const struct predictor *j, size_t member, uint64_t voters, size_t quorum)
{
    return (j->able & bit(member)) != 0 && bits(j->mesh[member] & voters) >= quorum;
}

static void add_config(struct predictor *j, const struct oracle_config *config)
{
    if (config->voter_count == 0) {
        return;
    }
    uint64_t voters = voters_of(j->view, config);
    j->always_voters = j->config_count == 0 ? voters : j->always_voters & voters;
    j->ever_voters |= voters;
    j->configs[j->config_count] = config;
    j->voters[j->config_count] = voters;
    j->config_count++;
}

bool oracle_none_has_newest(const struct oracle_view *v)
{
    for (size_t i = 0; i < v->count; i++) {
        const struct oracle_member *m = &v->members[i];
        if (m->running &&
            (m->replaying || m->config.voter_count == 0 || m->config.index >= v->newest.index)) {
            return false;
        }
    }
    return true;
}

/* A member that is catching up gets the newest configuration from another, if one has it. */
static void find_configs(struct predictor *j)
{
    const struct oracle_view *v = j->view;
    bool is_lost = oracle_none_has_newest(v);
    add_config(j, &v->newest);
    for (size_t i = 0; i < v->count; i++) {
        const struct oracle_member *m = &v->members[i];
        if (!m->running || m->replaying || m->config.voter_count == 0) {
            continue;
        }
        uint64_t voters = voters_of(v, &m->config);
        bool by_itself = (voters & bit(i)) != 0 &&
                         could_lead(j, i, voters, oracle_quorum(m->config.voter_count));
        if (!m->fetching || by_itself || is_lost) {
            add_config(j, &m->config);
        }
    }
}

static uint64_t reached_endpoints(const struct predictor *j)
{
    uint64_t set = 0;
    for (size_t i = 0; i < j->view->count; i++) {
        const struct oracle_member *m = &j->view->members[i];
        set |= m->running && m->reached ? bit(i) : 0;
    }
    return set;
}

/* True if no member can be leader in any possible configuration, or if the client reaches no
 * member. A leader whose disk stops working still commits what a quorum of the others has. */
static bool is_never(const struct predictor *j)
{
    if (reached_endpoints(j) == 0) {
        return true;
    }
    for (size_t c = 0; c < j->config_count; c++) {
        size_t quorum = oracle_quorum(j->configs[c]->voter_count);
        for (size_t i = 0; i < j->view->count; i++) {
            if (bits(j->mesh[i] & j->voters[c]) >= quorum) {
                return false;
            }
        }
    }
    return j->config_count > 0;
}

static bool set_is_meshed(const struct predictor *j, uint64_t set)
{
    for (size_t i = 0; i < j->view->count; i++) {
        if ((set & bit(i)) != 0 && (j->mesh[i] & set) != set) {
            return false;
        }
    }
    return true;
}

/* True if no member outside the set could lead or disturb the members of the set. */
static bool set_is_undisturbed(const struct predictor *j, uint64_t set)
{
    for (size_t i = 0; i < j->view->count; i++) {
        if ((set & bit(i)) != 0 || !j->view->members[i].running) {
            continue;
        }
        for (size_t c = 0; c < j->config_count; c++) {
            if (could_lead(j, i, j->voters[c], oracle_quorum(j->configs[c]->voter_count))) {
                return false;
            }
        }
        if (!j->view->pre_vote && (j->view->open[i] & set) != 0) {
            return false;
        }
    }
    return true;
}

static bool set_is_quorum(const struct predictor *j, uint64_t set)
{
    for (size_t c = 0; c < j->config_count; c++) {
        if (bits(set & j->voters[c]) < oracle_quorum(j->configs[c]->voter_count)) {
            return false;
        }
    }
    return j->config_count > 0 && (set & j->able) == set;
}

static bool set_holds(const struct predictor *j, uint64_t set)
{
    uint64_t reached = reached_endpoints(j) & ~j->unused;
    if (set == 0 || (set & j->staying) != set || reached == 0 || (reached & set) != reached ||
        !set_is_quorum(j, set)) {
        return false;
    }
    /* Learners refuse writes, so every member that the client reaches has to be a voter in all
     * possible configurations. */
    if ((reached & j->always_voters) != reached) {
        return false;
    }
    for (size_t i = 0; i < j->view->count; i++) {
        if ((set & bit(i)) != 0 && j->view->members[i].behind) {
            return false;
        }
    }
    return set_is_meshed(j, set) && set_is_undisturbed(j, set);
}

/* Returns the largest set of members that fulfils the conditions of *must*; of equally large ones
 * the one that is the smallest as a number; 0 if there is none. */
static uint64_t find_set(const struct predictor *j)
{
    uint64_t best = 0;
    if (set_holds(j, j->staying)) {
        return j->staying;
    }
    if (bits(j->staying) > SUBSETS_MAX_MEMBERS) {
        return 0;
    }
    /* The loop tries all subsets of `staying`, from the largest number to the smallest. */
    for (uint64_t set = j->staying; set != 0; set = (set - 1) & j->staying) {
        bool larger = bits(set) > bits(best) || (bits(set) == bits(best) && set < best);
        if (larger && set_holds(j, set)) {
            best = set;
        }
    }
    return best;
}

/* A member that serves clients answers serializable reads from its own state. A member that does
 * not serve clients yet can only begin to do so if writes are possible. */
static enum oracle_now check_serializable(const struct predictor *j, bool writes_never)
{
    bool may_serve = false;
    for (size_t i = 0; i < j->view->count; i++) {
        const struct oracle_member *m = &j->view->members[i];
        if (m->running && m->reached && m->published && !m->leaving) {
            return ORACLE_SOUND;
        }
        may_serve = may_serve || (m->running && m->reached && (m->published || !writes_never));
    }
    return may_serve ? ORACLE_UNSURE : ORACLE_NEVER;
}

struct oracle_answer oracle_predict(const struct oracle_view *view, uint64_t previous)
{
    struct predictor j = {.view = view};
    struct oracle_answer answer = {ORACLE_UNSURE, ORACLE_UNSURE, 0};
    ASSERT(view->count <= ORACLE_MEMBERS_MAX);
    find_able(&j);
    find_configs(&j);
    bool never = is_never(&j);
    if (never) {
        answer.writes = ORACLE_NEVER;
    } else {
        answer.set = set_holds(&j, previous) ? previous : find_set(&j);
        answer.writes = answer.set != 0 ? ORACLE_SOUND : ORACLE_UNSURE;
    }
    answer.serializable = check_serializable(&j, never);
    return answer;
}

bool oracle_set_is_quorum(const struct oracle_view *view, uint64_t set)
{
    struct predictor j = {.view = view};
    find_able(&j);
    find_configs(&j);
    return set_is_quorum(&j, set);
}

/* Healthy quorums -------------------------------------------------------------------------------*/

static bool is_learner(const struct predictor *j, size_t member)
{
    const struct oracle_view *v = j->view;
    for (size_t i = 0; i < v->newest.learner_count; i++) {
        if (v->newest.learners[i] == v->members[member].id) {
            return (j->ever_voters & bit(member)) == 0;
        }
    }
    return false;
}

/* True if the member can send to the set, or a faulty link may still deliver what it has sent. */
static bool is_heard(const struct oracle_view *v, size_t member, uint64_t set)
{
    const struct oracle_member *m = &v->members[member];
    return (v->open[member] & set & (m->running ? UINT64_MAX : ~m->plain)) != 0;
}

static bool is_healthy_quorum(const struct predictor *j, uint64_t set)
{
    const struct oracle_view *v = j->view;
    term_t term = 0;
    uint64_t followed = 0;
    bool has_leader = false;
    if (!set_is_quorum(j, set)) {
        return false;
    }
    for (size_t i = 0; i < v->count; i++) {
        const struct oracle_member *m = &v->members[i];
        if ((set & bit(i)) == 0) {
            continue;
        }
        if ((set & ~bit(i) & ~(j->mesh[i] & m->plain)) != 0) {
            return false;
        }
        term = m->term > term ? m->term : term;
        followed |= m->follows;
        has_leader = has_leader || m->contends;
    }
    for (size_t i = 0; i < v->count; i++) {
        const struct oracle_member *m = &v->members[i];
        bool disturbs = m->term > term || (m->contends && m->term == term) ||
                        (followed & bit(i)) != 0 ||
                        (v->hides_campaigns && (!has_leader || m->contends));
        if ((set & bit(i)) == 0 && disturbs && is_heard(v, i, set) && !is_learner(j, i)) {
            return false;
        }
    }
    return true;
}

void oracle_healthy_quorums(const struct oracle_view *view, struct oracle_quorums *quorums)
{
    struct predictor j = {.view = view};
    find_able(&j);
    find_configs(&j);
    uint64_t healthy = j.staying & j.ever_voters;
    for (size_t i = 0; i < view->count; i++) {
        healthy &= view->members[i].impaired || view->members[i].behind ? ~bit(i) : UINT64_MAX;
    }
    bool tries_subsets = bits(healthy) <= ORACLE_SUBSET_VOTERS;
    quorums->count = 0;
    quorums->voting = j.always_voters;
    for (uint64_t set = healthy; set != 0; set = tries_subsets ? (set - 1) & healthy : 0) {
        if (is_healthy_quorum(&j, set)) {
            quorums->sets[quorums->count++] = set;
        }
    }
}

/* Bounds ----------------------------------------------------------------------------------------*/

bool oracle_elections_are_sure(const struct oracle_timeouts *t)
{
    return ELECTION_ROUND_TRIPS * t->distance_ns <= t->election_least_ns;
}

/* Two members split the vote if their random timeouts end less than a message apart. The chance is
 * about the round trip divided by the election timeout. An election takes far less than its budget
 * on average, and a failure needs a second bound to pass, so a false alarm is much rarer than all
 * of these elections failing. */
int oracle_elections(const struct oracle_timeouts *t)
{
    int count = 2;
    if (t->distance_ns == 0) {
        return count;
    }
    int64_t split_ppm = oracle_elections_are_sure(t)
                            ? t->distance_ns * MILLION / t->election_least_ns
                            : MILLION / ELECTION_ROUND_TRIPS;
    for (int64_t ppm = split_ppm * split_ppm / MILLION; ppm > ALL_SPLIT_PPM; count++) {
        ppm = ppm * split_ppm / MILLION;
    }
    return count;
}

int64_t oracle_bound_ns(const struct oracle_timeouts *t)
{
    return INT64_C(2) * oracle_elections(t) * t->election_ns + t->redial_ns +
           10 * t->round_trip_ns + 10 * t->sync_ns;
}

int64_t oracle_bound_local_ns(const struct oracle_timeouts *t)
{
    return t->redial_ns + 10 * t->round_trip_ns;
}

int64_t oracle_delay_ns(const struct oracle_timeouts *t)
{
    return 5 * t->round_trip_ns + 5 * t->sync_ns + 10 * MS_NS;
}
