/* Who led the cluster when: from the roles that members reported, and from the true state of their
 * processes and links. */
#include "impl.h"

#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"

#define HIDDEN_MAX 1000000 /* at one change of the term, for which a driver may report anything */

/* The pauses between two polls of a member, as in platform/polling and the adapter of stores. */
#define POLL_NS                  (40 * MS_NS)
#define STORE_POLL_NS            (250 * MS_NS)
#define LEADERLESS_STORE_POLL_NS (100 * MS_NS)

struct reported {
    bool leads;
    term_t term;
};

bool sample_connects(const struct oracle_sample *sample, size_t a, size_t b)
{
    return a == b || ((sample->open[a] & bit(b)) != 0 && (sample->open[b] & bit(a)) != 0);
}

static size_t leader_of_quorum(const struct journal *journal, const struct oracle_sample *sample,
                               const struct reported *members)
{
    for (size_t i = 0; i < journal->member_count; i++) {
        size_t followers = 0;
        if (!members[i].leads || (sample->running & bit(i)) == 0) {
            continue;
        }
        for (size_t k = 0; k < journal->member_count; k++) {
            followers += (sample->running & bit(k)) != 0 && members[k].term <= members[i].term &&
                         sample_connects(sample, i, k) &&
                         config_votes(&sample->newest, sample->ids[k]);
        }
        if (followers >= oracle_quorum(sample->newest.voter_count)) {
            return i;
        }
    }
    return SIZE_MAX;
}

/* Goes through the changes of roles and the samples of the world in the order of time. */
struct reigns reigns_of(const struct journal *journal)
{
    struct reported members[SCENARIO_MEMBERS_MAX] = {0};
    struct reigns reigns = {0};
    size_t role = 0;
    size_t sample = 0;
    *ARRAY_PUSH(journal->mem, reigns) = (struct reign){NEVER_NS, SIZE_MAX};
    while (role < journal->roles.count || sample < journal->oracle.samples.count) {
        int64_t role_ns =
            role < journal->roles.count ? journal->roles.items[role].time_ns : INT64_MAX;
        int64_t sample_ns = sample < journal->oracle.samples.count
                                ? journal->oracle.samples.items[sample].time_ns
                                : INT64_MAX;
        int64_t now_ns = role_ns < sample_ns ? role_ns : sample_ns;
        for (; role < journal->roles.count && journal->roles.items[role].time_ns <= now_ns;
             role++) {
            const struct role_change *r = &journal->roles.items[role];
            members[r->member] = (struct reported){!r->down && r->role == OBS_LEADER, r->term};
        }
        while (sample < journal->oracle.samples.count &&
               journal->oracle.samples.items[sample].time_ns <= now_ns) {
            sample++;
        }
        size_t leader =
            sample > 0
                ? leader_of_quorum(journal, &journal->oracle.samples.items[sample - 1], members)
                : SIZE_MAX;
        if (leader != reigns.items[reigns.count - 1].leader) {
            *ARRAY_PUSH(journal->mem, reigns) = (struct reign){now_ns, leader};
        }
    }
    return reigns;
}

/* A new term of a member that leads already is no election: on real processes, one poll may show
 * the new role and only the next one its term. */
static int64_t count_elections(const struct measuring *m)
{
    bool led[SCENARIO_MEMBERS_MAX] = {0};
    int64_t count = 0;
    for (size_t i = 0; i < m->journal->roles.count; i++) {
        const struct role_change *r = &m->journal->roles.items[i];
        bool leads = !r->down && r->role == OBS_LEADER;
        count += leads && !led[r->member] && r->time_ns >= m->from_ns && r->time_ns < m->to_ns;
        led[r->member] = leads;
    }
    return count;
}

/* Returns how many elections polling may have missed: each term between two leaders that it has
 * shown may have had one, and a leader may have won again. */
static int64_t count_hidden_elections(const struct measuring *m)
{
    bool led[SCENARIO_MEMBERS_MAX] = {0};
    term_t term = 0;    /* the latest of a leader */
    term_t counted = 0; /* 1 from a counted election until a poll shows its term */
    int64_t count = 0;
    ARRAY_EACH (r, m->journal->roles) {
        const bool leads = !r->down && r->role == OBS_LEADER;
        const bool is_new = leads && !led[r->member];
        led[r->member] = leads;
        counted = is_new ? 1 : counted;
        if (!leads || r->term <= term) {
            continue;
        }
        if (term != 0 && r->time_ns >= m->from_ns && r->time_ns < m->to_ns) {
            count += (int64_t)MIN(r->term - term - counted, HIDDEN_MAX);
        }
        term = r->term;
        counted = 0;
    }
    return count;
}

int64_t roles_delay_ns(const struct journal *journal)
{
    if (journal_can(journal, SEES_ELECTIONS)) {
        return 0;
    }
    return journal->system->has_grpc_clients ? POLL_NS : STORE_POLL_NS;
}

/* Returns how long before a poll the member was last asked. `last` is what it had reported. */
static int64_t poll_pause_ns(const struct journal *journal, const struct role_change *last)
{
    if (journal->system->has_grpc_clients) {
        return POLL_NS;
    }
    return last->leader != 0 ? STORE_POLL_NS : LEADERLESS_STORE_POLL_NS;
}

/* A change that a poll shows has happened since the poll before. So a time without a leader may
 * have ended that much earlier, or may lie before the loss or change of a leader or its term. The
 * times of faults and exits are known, and widen nothing. */
static void add_times_between_polls(const struct measuring *m, const struct reigns *reigns,
                                    struct bounds *b)
{
    const struct journal *journal = m->journal;
    struct role_change lasts[SCENARIO_MEMBERS_MAX] = {0};
    int64_t counted_ns = NEVER_NS; /* until when the bounds are widened already */
    size_t i = 0;                  /* the reign just before the change */
    ARRAY_EACH (r, journal->roles) {
        const struct role_change last = lasts[r->member];
        lasts[r->member] = *r;
        while (i + 1 < reigns->count && reigns->items[i + 1].time_ns < r->time_ns) {
            i++;
        }
        const struct reign *before = &reigns->items[i];
        const bool ends_reign = i + 1 < reigns->count && before[1].time_ns == r->time_ns;
        const bool has_won_again = r->member == before->leader && r->term > last.term;
        if (r->down || r->time_ns > journal_observed_ns(journal) ||
            !(ends_reign || has_won_again)) {
            continue;
        }
        const int64_t polled_ns = r->time_ns - poll_pause_ns(journal, &last);
        const int64_t known_ns = MAX(before->time_ns, counted_ns);
        const int64_t unseen_ns = figure_overlap_ns(m, MAX(polled_ns, known_ns), r->time_ns);
        if (before->leader == SIZE_MAX) {
            b->lower -= unseen_ns;
        } else {
            b->upper += unseen_ns;
        }
        b->unseen |= unseen_ns > 0 ? UNSEEN_POLL : 0;
        counted_ns = r->time_ns;
    }
}

static void measure_time_without_leader(struct measuring *m)
{
    const struct journal *journal = m->journal;
    const struct reigns reigns = reigns_of(journal);
    int64_t without_ns = 0;
    int64_t last_to_ns = NEVER_NS; /* the end of the last such time that began in the timeline */
    for (size_t i = 0; i < reigns.count && reigns.items[i].time_ns <= journal->end_ns; i++) {
        if (reigns.items[i].leader == SIZE_MAX) {
            last_to_ns = i + 1 < reigns.count ? reigns.items[i + 1].time_ns : INT64_MAX;
            without_ns += figure_overlap_ns(m, reigns.items[i].time_ns, last_to_ns);
        }
    }
    struct bounds bounds = {without_ns, without_ns, 0};
    if (!journal_can(journal, SEES_ELECTIONS)) {
        add_times_between_polls(m, &reigns, &bounds);
    }
    if (last_to_ns > journal->end_ns) {
        add_rest_of_period(m, bounds.upper, last_to_ns, &bounds);
    }
    figure_add_bounded(m, FIGURE_WITHOUT_LEADER, GROUP_CLUSTER, without_ns, bounds);
    mem_free(journal->mem, reigns.items);
}

void measure_leadership(struct measuring *m)
{
    if (!journal_can(m->journal, SEES_ROLES)) {
        return;
    }
    const int64_t seen = count_elections(m);
    const int64_t hidden = journal_can(m->journal, SEES_ELECTIONS) ? 0 : count_hidden_elections(m);
    figure_add_bounded(m, FIGURE_ELECTIONS, GROUP_CLUSTER, seen,
                       (struct bounds){seen, seen + hidden, UNSEEN_TERM});
    measure_time_without_leader(m);
}
