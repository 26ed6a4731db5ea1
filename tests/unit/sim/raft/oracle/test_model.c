/* Compares the oracle with a model that follows single messages, on clusters of up to 4 members:
 * every configuration and change of one, every set of running members and every combination of
 * links. `test_model all` compares all changes of configurations, which takes some seconds;
 * without it a random share is compared. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/rng.h"
#include "oracle/oracle.h"

#define MOST  4
#define SHARE 199 /* one of this many changes of configurations is compared by default */

enum role {
    NONE,
    LEARNER,
    VOTER
};

enum {
    EARLIER,
    NEWEST
};

struct model {
    size_t count;
    enum role roles[2][MOST]; /* the roles in the earlier and in the newest configuration */
    int uses[MOST];           /* the configuration that the member uses */
    bool runs[MOST];
    bool sends[MOST][MOST]; /* sends[a][b]: messages from a reach b */
    bool asked[MOST];       /* clients reach the member */
    bool pre_vote;
};

static bool compare_all;
static uint64_t compared;

/* What the members can do, message by message ---------------------------------------------------*/

static bool returns(const struct model *m, size_t a, size_t b)
{
    return m->runs[a] && m->runs[b] && (a == b || (m->sends[a][b] && m->sends[b][a]));
}

/* True if the member asks all voters of a configuration and gets answers from a majority. */
static bool wins(const struct model *m, size_t member, int config)
{
    int voters = 0;
    int answers = 0;
    for (size_t i = 0; i < m->count; i++) {
        if (m->roles[config][i] == VOTER) {
            voters++;
            answers += returns(m, member, i) ? 1 : 0;
        }
    }
    return answers * 2 > voters;
}

/* True if the member may lead with this configuration, now or after it has learnt of the change.
 * A voter that the change removes may lead until the change is committed. */
static bool may_lead(const struct model *m, size_t member, int config)
{
    bool votes = m->roles[NEWEST][member] == VOTER || m->roles[m->uses[member]][member] == VOTER;
    return votes && config >= m->uses[member] && wins(m, member, config);
}

/* True if a client's write at this member is passed to the leader and its result returns. */
static bool serves(const struct model *m, size_t member, size_t leader)
{
    return m->roles[m->uses[member]][member] == VOTER && m->roles[NEWEST][member] == VOTER &&
           returns(m, member, leader);
}

/* True if the member never hears of this leader, but its candidacies reach the leader's voters.
 * Without pre-vote they depose the leader again and again. */
static bool disturbs(const struct model *m, size_t member, size_t leader)
{
    bool reaches = false;
    for (size_t i = 0; i < m->count; i++) {
        reaches = reaches || (m->sends[member][i] && returns(m, i, leader));
    }
    bool votes = m->roles[m->uses[member]][member] == VOTER;
    return m->runs[member] && votes && member != leader && !m->sends[leader][member] && reaches;
}

static bool leader_serves_all(const struct model *m, size_t leader)
{
    for (size_t i = 0; i < m->count; i++) {
        if ((m->runs[i] && m->asked[i] && !serves(m, i, leader)) ||
            (!m->pre_vote && disturbs(m, i, leader))) {
            return false;
        }
    }
    return wins(m, leader, NEWEST);
}

static enum oracle_now model_check(const struct model *m)
{
    bool asked = false;
    bool led = false;
    bool all = true;
    for (size_t i = 0; i < m->count; i++) {
        asked = asked || (m->runs[i] && m->asked[i]);
        for (int config = EARLIER; config <= NEWEST; config++) {
            if (may_lead(m, i, config)) {
                led = true;
                all = all && leader_serves_all(m, i);
            }
        }
    }
    return !asked || !led ? ORACLE_NEVER : all ? ORACLE_SOUND : ORACLE_UNSURE;
}

/* The same cluster for the oracle ---------------------------------------------------------------*/

static void set_config(struct oracle_config *config, const struct model *m, int which)
{
    config->index = (index_t)which + 1;
    config->voter_count = 0;
    config->learner_count = 0;
    for (size_t i = 0; i < m->count; i++) {
        if (m->roles[which][i] == VOTER) {
            config->voters[config->voter_count++] = i + 1;
        } else if (m->roles[which][i] == LEARNER) {
            config->learners[config->learner_count++] = i + 1;
        }
    }
}

static void show(struct oracle_view *v, const struct model *m)
{
    v->count = m->count;
    v->pre_vote = m->pre_vote;
    set_config(&v->newest, m, NEWEST);
    for (size_t i = 0; i < m->count; i++) {
        struct oracle_member *o = &v->members[i];
        o->id = i + 1;
        o->running = m->runs[i];
        o->disk_works = true;
        o->published = true;
        o->reached = m->asked[i];
        set_config(&o->config, m, m->uses[i]);
        v->open[i] = 0;
        for (size_t k = 0; k < m->count; k++) {
            v->open[i] |= (uint64_t)(m->sends[i][k] || i == k) << k;
        }
    }
}

/* True if the running members form groups in which each one reaches all others, as in a
 * partition. */
static bool in_groups(const struct model *m)
{
    for (size_t a = 0; a < m->count; a++) {
        for (size_t b = 0; b < m->count; b++) {
            for (size_t c = 0; c < m->count; c++) {
                if (m->runs[a] && m->runs[b] && m->runs[c] && a != b && b != c && a != c &&
                    returns(m, a, b) && returns(m, b, c) && !returns(m, a, c)) {
                    return false;
                }
            }
            if (m->runs[a] && m->runs[b] && m->sends[a][b] != m->sends[b][a]) {
                return false;
            }
        }
    }
    return true;
}

static void fail_with(const struct model *m, enum oracle_now expected, enum oracle_now got)
{
    static const char *const names[] = {"unsure", "never", "sound"};
    static const char letters[] = {'-', 'l', 'v'};
    print_error("model: %s, oracle: %s, pre-vote %d\n", names[expected], names[got], m->pre_vote);
    for (size_t i = 0; i < m->count; i++) {
        print_error("member %zu: role %c -> %c, uses %d, runs %d, asked %d, sends to", i,
                    letters[m->roles[EARLIER][i]], letters[m->roles[NEWEST][i]], m->uses[i],
                    m->runs[i], m->asked[i]);
        for (size_t k = 0; k < m->count; k++) {
            print_error("%s", m->sends[i][k] ? " yes" : " no");
        }
        print_error("\n");
    }
    fail();
}

static bool only_voters_run(const struct model *m)
{
    for (size_t i = 0; i < m->count; i++) {
        if (m->runs[i] && m->roles[NEWEST][i] != VOTER) {
            return false;
        }
    }
    return true;
}

/* The oracle may be unsure where the model is not. Without a change of the configuration both have
 * to agree in a partition, and on *never* if only voters run. */
static void compare(const struct model *m, bool steady)
{
    static struct oracle_view view;
    show(&view, m);
    enum oracle_now expected = model_check(m);
    enum oracle_now got = oracle_predict(&view, 0).writes;
    bool exact = steady && ((m->pre_vote && in_groups(m)) ||
                            (expected == ORACLE_NEVER && only_voters_run(m)));
    compared++;
    if (got != expected && (exact || got != ORACLE_UNSURE)) {
        fail_with(m, expected, got);
    }
}

/* All clusters ----------------------------------------------------------------------------------*/

/* Sets the links of running members from the bits of a number. Returns false if the number has
 * further bits. */
static bool set_links(struct model *m, uint64_t bits)
{
    for (size_t a = 0; a < m->count; a++) {
        for (size_t b = 0; b < m->count; b++) {
            bool used = a != b && m->runs[a] && m->runs[b];
            m->sends[a][b] = used && (bits & 1) != 0;
            bits >>= used ? 1 : 0;
        }
    }
    return bits == 0;
}

static void set_bits(bool *flags, size_t count, uint64_t bits)
{
    for (size_t i = 0; i < count; i++) {
        flags[i] = (bits >> i & 1) != 0;
    }
}

static void each_running(struct model *m, void (*visit)(struct model *m, struct rng *rng))
{
    struct rng rng = rng_stream(1, "model", m->count);
    for (uint64_t set = 0; set < UINT64_C(1) << m->count; set++) {
        set_bits(m->runs, m->count, set);
        for (uint64_t links = 0; set_links(m, links); links++) {
            visit(m, &rng);
        }
    }
}

/* Calls `visit` for each cluster with each configuration. Members with the same role are
 * interchangeable, so only configurations in the order voters, learners, others are used. */
static void each_cluster(void (*visit)(struct model *m, struct rng *rng))
{
    for (size_t count = 1; count <= MOST; count++) {
        for (size_t voters = 1; voters <= count; voters++) {
            for (size_t learners = 0; voters + learners <= count; learners++) {
                struct model m = {.count = count};
                for (size_t i = 0; i < count; i++) {
                    m.roles[NEWEST][i] = i < voters              ? VOTER
                                         : i < voters + learners ? LEARNER
                                                                 : NONE;
                    m.roles[EARLIER][i] = m.roles[NEWEST][i];
                    m.uses[i] = NEWEST;
                }
                each_running(&m, visit);
            }
        }
    }
}

static void ask_all(struct model *m, struct rng *rng)
{
    (void)rng;
    for (uint64_t asked = 0; asked < UINT64_C(1) << m->count; asked++) {
        set_bits(m->asked, m->count, asked);
        for (int pre_vote = 0; pre_vote <= 1; pre_vote++) {
            m->pre_vote = pre_vote != 0;
            compare(m, true);
        }
    }
}

static void test_oracle_agrees_with_the_model_on_each_small_cluster(void **state)
{
    (void)state;
    each_cluster(ask_all);
    assert_true(compared > 1000000);
}

static bool has_earlier_voter(const struct model *m)
{
    for (size_t i = 0; i < m->count; i++) {
        if (m->roles[EARLIER][i] == VOTER) {
            return true;
        }
    }
    return false;
}

/* Compares the cluster while a member changes its role, with each set of members that have not
 * applied the change yet. */
static void change(struct model *m, struct rng *rng)
{
    for (size_t member = 0; member < m->count; member++) {
        enum role newest = m->roles[NEWEST][member];
        for (enum role role = NONE; role <= VOTER; role++) {
            m->roles[EARLIER][member] = role;
            bool possible = role != newest && has_earlier_voter(m);
            for (uint64_t late = 0; late < UINT64_C(1) << m->count; late++) {
                if (!possible || (!compare_all && rng_below(rng, SHARE) != 0)) {
                    continue;
                }
                for (size_t i = 0; i < m->count; i++) {
                    m->uses[i] = (late >> i & 1) != 0 ? EARLIER : NEWEST;
                }
                set_bits(m->asked, m->count, rng_u64(rng));
                m->pre_vote = rng_below(rng, 2) != 0;
                compare(m, false);
            }
        }
        m->roles[EARLIER][member] = newest;
        for (size_t i = 0; i < m->count; i++) {
            m->uses[i] = NEWEST;
        }
    }
}

static void test_oracle_agrees_with_the_model_during_changes(void **state)
{
    (void)state;
    compared = 0;
    each_cluster(change);
    assert_true(compared > 10000);
}

/* The present leader ----------------------------------------------------------------------------*/

/* Compares the answer about the present leader: its writes are committed if the answers of a
 * majority return, and must be if the members of a majority are prompt. */
static void lead(struct model *m, struct rng *rng)
{
    static struct oracle_view view;
    m->pre_vote = true;
    for (size_t leader = 0; leader < m->count; leader++) {
        struct model prompt = *m;
        show(&view, m);
        for (size_t i = 0; i < m->count; i++) {
            bool follows = rng_below(rng, 8) != 0;
            bool well = rng_below(rng, 4) != 0;
            view.members[i].leads = i == leader;
            view.members[i].leader = follows || i == leader ? leader : ORACLE_NOBODY;
            view.members[i].prompt = well;
            prompt.runs[i] = m->runs[i] && well && (follows || i == leader);
        }
        bool commits = m->runs[leader] && wins(m, leader, NEWEST);
        bool must = m->roles[NEWEST][leader] == VOTER && prompt.runs[leader] &&
                    wins(&prompt, leader, NEWEST);
        assert_int_equal(oracle_present(&view).writes, must      ? ORACLE_SOUND
                                                       : commits ? ORACLE_UNSURE
                                                                 : ORACLE_NEVER);
        /* A leader whose configuration no poll has shown yet counts by the newest one. */
        view.members[leader].config = (struct oracle_config){0};
        assert_int_equal(oracle_present(&view).writes == ORACLE_NEVER, !commits);
    }
}

static void test_present_leader_is_judged_as_in_the_model(void **state)
{
    (void)state;
    each_cluster(lead);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_oracle_agrees_with_the_model_on_each_small_cluster),
        cmocka_unit_test(test_oracle_agrees_with_the_model_during_changes),
        cmocka_unit_test(test_present_leader_is_judged_as_in_the_model),
    };
    compare_all = argc == 2 && strcmp(argv[1], "all") == 0;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
