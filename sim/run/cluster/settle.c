/* Heals members and waits until the cluster works again. The user of this module sends the requests
 * that test it. */
#include "base/duration.h"
#include "impl.h"
#include "journal/fault_ends.h"
#include "scripted.h"

#define LOOK_AGAIN_NS (10 * MS_NS)
#define TRY_AGAIN_NS  (500 * MS_NS)
#define DIFFERING_NS  (600 * MS_NS) /* after which polls prove a divergence (divergence.c) */
#define LOOKS_PATIENT 200           /* after so many looks, misleading processes are stopped */

static bool refuses_to_run(const struct member *m)
{
    return m->rejects_log || restore_has_left_out(m);
}

/* True if the member may never catch up, or may rightly refuse to start, because its disk lost or
 * damaged durable data: before the process started and it is still fetching, or since then and the
 * member has to start again. */
static bool may_lack_data(const struct member *m)
{
    bool restarts = !m->view->running && machine_disk_totals(m->host).losses != m->disk_losses;
    return restarts || refuses_to_run(m) || (m->view->lacks_writes && m->view->fetching);
}

/* True if the member has data with which it has to work in the current epoch. */
static bool has_sound_data(const struct member *m)
{
    bool is_restored = m->restored_among != 0 && m->view->running;
    return m->host != NULL && (!m->view->wiped || is_restored) && !member_has_old_data(m) &&
           !may_lack_data(m) && m->view->epoch == m->cluster->journal->epoch;
}

/* Returns the voters of this configuration that must be able to run: they have a host, and have
 * been started before or have the settings to join. Excluded are removed members, which end when
 * they learn of their removal; members whose data was replaced, which may rightly refuse to start;
 * new members whose machine has the data of an earlier one;
 * members that only a script may start, that clients cannot reach, or that run on deleted files;
 * members that lost durable data, which may never catch up because the leader counts the lost
 * entries as replicated; and members of an earlier cluster epoch, even if their ID is that of a
 * voter. */
static uint64_t able(const struct cluster *cluster, const struct oracle_config *config)
{
    uint64_t set = 0;
    for (size_t i = 0; i < config->voter_count; i++) {
        size_t k = journal_find_member(cluster->journal, config->voters[i]);
        const struct member *m = k != SIZE_MAX ? &cluster->members[k] : NULL;
        if (m != NULL && has_sound_data(m) && (m->view->ever_started || m->view->added) &&
            !m->view->kept_down && !m->view->deaf_to_clients && !m->view->lost_directory &&
            config_has(&cluster->journal->newest, m->view->id)) {
            set |= bit(k);
        }
    }
    return set;
}

/* True if running voters know of the newest configuration, but none of them can be elected, because
 * a running voter that does not know of it has a longer log. */
static bool informed_voters_lag(const struct cluster *cluster)
{
    const struct oracle_config *newest = &cluster->journal->newest;
    index_t informed = 0;
    index_t others = 0;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member_view *m = cluster->members[i].view;
        index_t *last = m->config.index >= newest->index ? &informed : &others;
        if (m->running && config_votes(newest, m->id) && m->last > *last) {
            *last = m->last;
        }
    }
    return informed > 0 && others > informed;
}

/* Returns the number of removed voters of this configuration whose votes need no replacement. A
 * removed member votes until a voter knows of its removal, and only then ends with code 0. That
 * voter can then lead without it, unless its log lags. If the removed member was killed before, or
 * its disk or process has a fault, its vote may be missing for good. */
static int released(const struct cluster *cluster, const struct oracle_config *config)
{
    int count = 0;
    for (size_t i = 0; i < config->voter_count; i++) {
        size_t k = journal_find_member(cluster->journal, config->voters[i]);
        const struct member *m = k != SIZE_MAX ? &cluster->members[k] : NULL;
        if (m == NULL || m->node == NULL || config_has(&cluster->journal->newest, m->view->id)) {
            continue;
        }
        bool votes =
            m->view->running && !m->view->paused && !m->view->wiped && !m->view->lacks_writes;
        bool ended = !m->view->running && m->view->ever_booted && !m->view->stopping &&
                     m->node->exit_code == 0 && !informed_voters_lag(cluster);
        count += votes || ended;
    }
    return count;
}

/* Returns a random member of the set. */
static uint64_t draw(uint64_t set, struct rng *rng)
{
    uint64_t nth = rng_below(rng, (uint64_t)__builtin_popcountll(set));
    while (nth-- > 0) {
        set &= set - 1;
    }
    return set & -set;
}

/* Returns the running voters that know the newest configuration. */
static uint64_t informed_voters(const struct cluster *cluster)
{
    const struct oracle_config *newest = &cluster->journal->newest;
    uint64_t set = 0;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member_view *m = cluster->members[i].view;
        bool knows = m->running && m->config.index >= newest->index;
        set |= knows && config_votes(newest, m->id) ? bit(i) : 0;
    }
    return set;
}

/* Adds random voters to the healed set until it is a quorum of this configuration. Returns false if
 * too few voters are able to run. */
static bool make_quorum_of(struct settle *s, const struct oracle_config *config)
{
    uint64_t from = able(s->cluster, config);
    int quorum = (int)oracle_quorum(config->voter_count) - released(s->cluster, config);
    if (config->voter_count == 0 || __builtin_popcountll(from) < quorum) {
        return false;
    }
    while (__builtin_popcountll(from & s->set) < quorum) {
        s->set |= draw(from & ~s->set, s->rng);
    }
    /* A removed member may end at any time. Only a healed voter that knows of the removal, or one
     * more voter, then replaces its vote. */
    uint64_t informed = informed_voters(s->cluster) & from;
    uint64_t rest = informed != 0 ? informed : from & ~s->set;
    if ((size_t)__builtin_popcountll(from & s->set) < oracle_quorum(config->voter_count) &&
        (informed & s->set) == 0 && rest != 0) {
        s->set |= draw(rest, s->rng);
    }
    return true;
}

/* Makes the healed set a quorum of the configurations that this member uses now, or may use after a
 * restart. */
static bool make_quorum_for(struct settle *s, const struct member *m)
{
    bool acts = m->view->running && m->view->config.voter_count > 0;
    const struct oracle_config *first = acts ? &m->view->config : &m->seen;
    const struct oracle_config *second = acts ? &m->view->config : &m->seen_before;
    return (first->voter_count == 0 || make_quorum_of(s, first)) &&
           (second->voter_count == 0 || make_quorum_of(s, second));
}

/* Makes the healed set a quorum of the newest configuration and, with `every_config`, of each
 * configuration that a voter in the set may use. Returns false if there is no such set. */
static bool make_quorum(struct settle *s)
{
    const struct cluster *cluster = s->cluster;
    uint64_t before;
    do {
        before = s->set;
        if (!make_quorum_of(s, &cluster->journal->newest)) {
            return false;
        }
        for (size_t i = 0; i < cluster->member_count && s->every_config; i++) {
            const struct member *m = &cluster->members[i];
            if ((s->set & bit(i)) != 0 && config_votes(&cluster->journal->newest, m->view->id) &&
                !make_quorum_for(s, m)) {
                return false;
            }
        }
    } while (s->set != before);
    return true;
}

/* A polled member that has never served may have shown neither its ID nor a configuration. Chooses
 * the running founders of a cluster that has never served, if they are a quorum. */
static bool choose_founders(struct settle *s)
{
    const struct journal *journal = s->cluster->journal;
    size_t founders = 0;
    for (size_t i = 0; i < s->cluster->member_count; i++) {
        founders += s->cluster->members[i].spec->listed;
    }
    s->set = 0;
    for (size_t i = 0; i < s->cluster->member_count; i++) {
        const struct member *m = &s->cluster->members[i];
        const struct epoch *epoch = &journal->epochs.items[journal->epoch];
        bool forced = m->view->forced || (epoch->forced && epoch->member == i);
        bool founds = journal->epoch == 0 ? m->spec->listed : m->restored_among != 0 || forced;
        if (founds && m->view->running && has_sound_data(m) && !m->view->on_damaged_disk) {
            s->set |= bit(i);
            founders = journal->epoch == 0 ? founders : forced ? 1 : m->restored_among;
        }
    }
    /* With discovery, each founder waits for all others. */
    size_t needed = s->cluster->discovery != NULL ? journal->s->discovery : oracle_quorum(founders);
    return !journal->epochs.items[journal->epoch].served &&
           (size_t)__builtin_popcountll(s->set) >= needed;
}

/* True if the healed members have applied everything committed and have the same state. */
static bool agrees(const struct settle *s)
{
    const struct cluster *cluster = s->cluster;
    const struct member *first = NULL;
    /* Polled members are seen at different moments, while clients may still write. */
    bool exact = cluster->platform->reports_all_events;
    index_t needed = exact && !s->under_load ? cluster->journal->commit_max : s->written;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member *m = &cluster->members[i];
        if ((s->set & bit(i)) == 0) {
            continue;
        }
        if (!config_has(&cluster->journal->newest, m->view->id)) {
            continue;
        }
        if (!m->view->running || !m->view->published || m->view->rejoining ||
            member_reached(m->view) < needed ||
            m->view->config.index < cluster->journal->newest.index) {
            return false;
        }
        if (exact && first != NULL &&
            (m->view->applied != first->view->applied
                 ? !s->under_load
                 : m->view->state_hash != first->view->state_hash)) {
            return false;
        }
        first = m;
    }
    return first != NULL && (journal_leader(cluster->journal) != SIZE_MAX ||
                             !journal_can(cluster->journal, SEES_ROLES));
}

/* True if `b` has or lately had another revision after the entries that `a` has applied. */
static bool differ(const struct journal *journal, const struct member_view *a,
                   const struct member_view *b)
{
    for (size_t i = journal->polls.count; i-- > 0;) {
        const struct applied_poll *poll = &journal->polls.items[i];
        if (poll->member == b->index && poll->index <= a->applied) {
            return poll->index == a->applied && poll->revision != 0 &&
                   poll->revision != a->revision &&
                   (b->applied == a->applied || poll->time_ns > journal->end_ns - DIFFERING_NS);
        }
    }
    return false;
}

/* Notes polled voters that have different revisions after the same entries. Returns true until
 * polls have had the time to show whether that lasts. */
static bool waits_for_polls(struct settle *s)
{
    const struct journal *journal = s->cluster->journal;
    int64_t now_ns = cluster_now(s->cluster);
    size_t count = journal_can(journal, SEES_EVENTS) ? 0 : journal->member_count;
    for (size_t i = 0; i < count * count; i++) {
        const struct member_view *a = &journal->members[i / count];
        const struct member_view *b = &journal->members[i % count];
        if (a->published && b->published && a->epoch == b->epoch &&
            config_votes(&journal->newest, a->id) && config_votes(&journal->newest, b->id) &&
            differ(journal, a, b)) {
            s->differing_ns = s->differing_ns == 0 ? now_ns : s->differing_ns;
            s->differing |= (bit(a->index) | bit(b->index)) & s->set;
        }
    }
    return s->differing_ns != 0 && now_ns < s->differing_ns + DIFFERING_NS;
}

/* Chooses the members to heal. A member that was chosen before and has
 * refused its log since then is left out. */
static bool choose(struct settle *s)
{
    if (s->rest == REST_HEALED) {
        s->set |= able(s->cluster, &s->cluster->journal->newest);
    }
    for (size_t i = 0; i < s->cluster->member_count; i++) {
        const struct member *m = &s->cluster->members[i];
        if (refuses_to_run(m) || m->view->kept_down || m->view->deaf_to_clients) {
            s->set &= ~bit(i);
        }
    }
    if (!make_quorum(s) && !choose_founders(s)) {
        s->set = 0;
        s->stage = SETTLE_EXEMPTED;
    }
    return s->set != 0;
}

/* Cuts off the members of the newest configuration that are not healed. Removed members stay
 * connected, because their votes may be needed. */
static void cut_rest(struct settle *s)
{
    const struct net_fault blocked = {.blocked = true};
    struct cluster *cluster = s->cluster;
    platform_heal_links(cluster->platform, "settle");
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member *m = &cluster->members[i];
        if ((s->set & bit(i)) != 0 || m->host == NULL ||
            !config_has(&cluster->journal->newest, m->view->id)) {
            continue;
        }
        for (size_t k = 0; k < cluster->member_count; k++) {
            struct machine *other = cluster->members[k].host;
            if (k == i || other == NULL) {
                continue;
            }
            machine_link_fault(other, m->host, "settle", &blocked);
            if (s->rest == REST_CUT_OFF) {
                machine_link_fault(m->host, other, "settle", &blocked);
            }
        }
    }
    cluster->changed = true;
}

/* Heals the members of the set that are not in `before`, and starts those members of the set that
 * are down. */
static void heal(struct settle *s, uint64_t before)
{
    if (s->rest >= REST_CUT_OFF &&
        (s->set != before || s->cut_config != s->cluster->journal->newest.index)) {
        s->cut_config = s->cluster->journal->newest.index;
        cut_rest(s);
    }
    for (size_t i = 0; i < s->cluster->member_count; i++) {
        struct member *m = &s->cluster->members[i];
        bool added = (before & bit(i)) == 0;
        if ((s->set & bit(i)) == 0) {
            continue;
        }
        if (added) {
            member_heal(m);
        }
        if (added && m->view->running && m->view->role == OBS_LEADER) {
            s->cluster->journal->settle.leader_healed_ns = cluster_now(s->cluster);
        }
        if (m->view->running && !m->view->stopping && m->has_both_addresses &&
            !m->listens_on_both) {
            member_crash(m);
        }
        bool planned = m->start_ns != NOT_PLANNED_NS;
        if (!m->view->running &&
            (planned ? added : config_has(&s->cluster->journal->newest, m->view->id))) {
            m->start_ns = cluster_now(s->cluster);
            member_join_newest(m);
        }
        cluster_tend(s->cluster, bit(i));
    }
}

bool settle_look(struct settle *s)
{
    uint64_t before = s->set;
    if (s->stage == SETTLE_EXEMPTED || !choose(s)) {
        return false;
    }
    heal(s, before);
    return true;
}

/* Stops processes that give a joining member a wrong member list, as an operator would. One kind
 * runs with an emptied disk: the other members refuse it only if it connects to them, and it may
 * know only removed members. The other kind belongs to an earlier cluster epoch, and has the
 * address of a new member. */
static void stop_misleading(const struct settle *s)
{
    struct cluster *cluster = s->cluster;
    for (size_t i = 0; i < cluster->member_count; i++) {
        struct member *m = &cluster->members[i];
        bool emptied = m->view->wiped && !m->view->added && (s->set & bit(i)) == 0;
        bool replaced = member_has_old_data(m) && m->view->epoch < cluster->journal->epoch;
        if (m->view->running && (emptied || replaced) && !m->view->scripted) {
            member_stop(m);
        }
    }
}

static void on_event(struct engine_event *event)
{
    struct settle *s = container_of(event, struct settle, event);
    if (settle_look(s) && (s->stage == SETTLE_AGREE || s->stage == SETTLE_FOLLOW)) {
        if (!agrees(s) || waits_for_polls(s)) {
            if (++s->looks == LOOKS_PATIENT) {
                stop_misleading(s);
            }
            engine_set(s->cluster->platform->engine, event,
                       cluster_now(s->cluster) + LOOK_AGAIN_NS);
            return;
        }
        s->agreed_ns = cluster_now(s->cluster);
        s->stage = s->stage == SETTLE_AGREE && s->change ? SETTLE_CHANGE : SETTLE_READ;
    }
    s->call(s, s->stage);
}

/* Heals members that run with an emptied disk, so that the others refuse them and they end. Until
 * then no new member joins, because it could get a wrong member list from them. */
static void heal_emptied(struct cluster *cluster)
{
    for (size_t i = 0; i < cluster->member_count; i++) {
        if (cluster->members[i].view->wiped && cluster->members[i].view->running) {
            member_heal(&cluster->members[i]);
        }
    }
}

/* Kills the members of a forced or restored cluster that has lost its quorum, if an earlier one is
 * current again. While they run, members of that one end whenever they have no leader. */
static void end_later_epochs(struct cluster *cluster)
{
    for (size_t i = 0; i < cluster->member_count; i++) {
        struct member *m = &cluster->members[i];
        if (m->view->running && !m->view->scripted && m->view->epoch > cluster->journal->epoch &&
            epoch_at(cluster, m->view->epoch)->id != 0) {
            member_crash(m);
        }
    }
}

bool settle_start(struct settle *s)
{
    given_certificates_look(s->cluster);
    if (!choose(s)) {
        return false;
    }
    platform_heal_links(s->cluster->platform, NULL);
    faults_end_on_links(s->cluster->journal);
    s->cluster->changed = true;
    if (s->cluster->journal->draws) {
        end_later_epochs(s->cluster);
    }
    heal_emptied(s->cluster);
    heal(s, 0);
    s->event.run = on_event;
    s->event.kind = ENGINE_STEP;
    engine_set(s->cluster->platform->engine, &s->event, cluster_now(s->cluster));
    return true;
}

void settle_answered(struct settle *s, bool ok)
{
    int64_t now = cluster_now(s->cluster);
    if (s->stage == SETTLE_EXEMPTED) {
        return;
    }
    if (ok) {
        if (s->stage == SETTLE_READ) {
            s->differing &= s->differing - 1;
        }
        s->stage += s->stage != SETTLE_READ || s->differing == 0;
        /* Not commit_max: a cluster that has lost entries must get to the read that shows it. */
        size_t leader = journal_leader(s->cluster->journal);
        s->written = leader != SIZE_MAX ? s->cluster->members[leader].view->commit : 0;
    } else {
        stop_misleading(s);
        s->differing = 0;
        /* After a failed request the members have to agree again before the request is repeated,
         * because the cluster may have changed since they last agreed. */
        s->stage -= s->stage != SETTLE_WRITE;
    }
    if (s->stage != SETTLE_DONE) {
        engine_set(s->cluster->platform->engine, &s->event, now + (ok ? 0 : TRY_AGAIN_NS));
    }
}
