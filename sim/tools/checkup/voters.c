/* Who the voters are if there is no member list. The logs can tell that, and other files can
 * suggest it. Members that only a simulation needs are marked as assumed, and no finding sees them.
 */
#include "base/text.h"
#include "impl.h"

#define USUAL_VOTERS 3

/* True if `m` was a member before the only listed one founded its cluster, or still waits for a
 * leader of its own. */
static bool is_left_behind(const struct profile_member *m, const struct profile_member *listed)
{
    const struct log_source *own = m->log.source;
    const struct log_source *other = listed->log.source;
    return m->lacks_leader ||
           (own != NULL && other != NULL && own->served.voters != 0 && !other->served.is_change &&
            own->clock != LOG_CLOCK_NONE && own->served.at_ns < other->empty_start_ns);
}

void profile_check_list(struct profile *p)
{
    bool is_of_stray = false;
    for (size_t i = 1; i < p->total && p->listed && p->members[1].role == MEMBERSHIP_UNLISTED;
         i++) {
        is_of_stray |= p->list_owner != NULL && is_left_behind(&p->members[i], &p->members[0]);
    }
    if (!is_of_stray) {
        return;
    }
    p->members[0].has_own_list = true;
    p->listed = false;
    p->roster = ROSTER_UNKNOWN;
    for (size_t i = 1; i < p->total; i++) {
        struct profile_member *m = &p->members[i];
        m->role = m->role == MEMBERSHIP_UNLISTED ? MEMBERSHIP_VOTER : m->role;
    }
}

static const struct log_source *trusted_log(const struct profile_member *m)
{
    return m->has_own_list ? NULL : m->log.source;
}

/* A member that has never served may be in the middle of loading its configuration. */
static const struct log_configuration *configuration_of(const struct log_source *s)
{
    if (s->served.voters != 0) {
        return &s->served;
    }
    bool has_waited = s->phase == LOG_STARTING && s->last_ns > s->loaded.at_ns + SEC_NS;
    return has_waited && s->loaded.voters != 0 ? &s->loaded : NULL;
}

static int rank_of(const struct log_source *s)
{
    return (s->served.voters != 0) + s->served.is_change;
}

/* Returns the last configuration of the cluster; NULL: the logs show none, or contradict each
 * other. Only a change that a running member has applied supersedes what another has served with.
 */
static const struct log_configuration *logged_configuration(const struct profile *p)
{
    const struct log_source *best = NULL;
    for (size_t i = 0; i < p->total; i++) {
        const struct log_source *s = trusted_log(&p->members[i]);
        if (s != NULL && configuration_of(s) != NULL &&
            (best == NULL || rank_of(s) > rank_of(best) ||
             (rank_of(s) == rank_of(best) && s->served.at_ns > best->served.at_ns))) {
            best = s;
        }
    }
    if (best == NULL) {
        return NULL;
    }
    const struct log_configuration *last = configuration_of(best);
    for (size_t i = 0; i < p->total && last != NULL; i++) {
        const struct log_source *s = trusted_log(&p->members[i]);
        const struct log_configuration *other = s != NULL ? configuration_of(s) : NULL;
        if (other == NULL || other->voters == last->voters ||
            (rank_of(s) == 0 && rank_of(best) > 0)) {
            continue;
        }
        if (!last->is_change || other->at_ns > last->at_ns) {
            return NULL;
        }
    }
    return last;
}

/* Returns its bit in the sets of the logs; 0: they do not name this ID. */
static uint64_t bit_in_logs(const struct profile *p, uint64_t id)
{
    for (size_t i = 0; i < p->logs->id_count && id != 0; i++) {
        if (p->logs->ids[i] == id) {
            return UINT64_C(1) << i;
        }
    }
    return 0;
}

/* A member that was started with wrong settings has another ID, but the peer URL of its entry. */
static struct profile_member *member_of_entry(struct profile *p, size_t entry, uint64_t voters)
{
    struct profile_member *found = profile_member_by_id(p, p->logs->ids[entry]);
    for (size_t i = 0; i < p->total && found == NULL; i++) {
        struct profile_member *m = &p->members[i];
        if ((bit_in_logs(p, m->id) & voters) == 0 &&
            urls_share_address(m->peer_urls, p->logs->peer_urls[entry])) {
            found = m;
            m->running_id = m->id;
            m->id = p->logs->ids[entry];
        }
    }
    return found;
}

/* True if a cluster with a leader has added it, and has waited in vain for a connection, or if it
 * runs with another ID. */
static bool has_never_connected(const struct profile *p, const struct profile_member *m,
                                size_t entry)
{
    const struct log_history *h = &p->history;
    bool has_led = false;
    if ((p->logs->connected >> entry & 1) != 0 || h->members[entry].has_log) {
        return false;
    }
    ARRAY_EACH (fact, h->facts) {
        has_led |= fact->kind == FACT_LEADER || fact->kind == FACT_KNOWS_NO_LEADER;
        if (fact->kind == FACT_ADDED && fact->member == entry) {
            return (has_led || p->logs->id_count == 2) &&
                   (m->running_id != 0 || h->to_ns > fact->from_ns + h->election_ns);
        }
    }
    return false;
}

static size_t voters_without_id(const struct profile *p)
{
    size_t count = 0;
    for (size_t i = 0; i < p->total; i++) {
        count += p->members[i].id == 0 && p->members[i].role == MEMBERSHIP_VOTER;
    }
    return count;
}

/* A member that responds, but is not in the configuration, shows that the logs are older. */
static bool is_outdated(const struct profile *p, const struct log_configuration *last)
{
    for (size_t i = 0; i < p->total; i++) {
        const struct profile_member *m = &p->members[i];
        if (m->role == MEMBERSHIP_VOTER && m->id != 0 && profile_member_responds(m) &&
            (bit_in_logs(p, m->id) & (last->voters | last->learners)) == 0) {
            return true;
        }
    }
    return false;
}

void profile_take_logged_voters(struct profile *p)
{
    const struct log_configuration *last = logged_configuration(p);
    uint64_t unmatched = 0;
    for (size_t i = 0; last != NULL && i < p->logs->id_count; i++) {
        if (((last->voters | last->learners) >> i & 1) != 0 &&
            member_of_entry(p, i, last->voters | last->learners) == NULL) {
            unmatched |= UINT64_C(1) << i;
        }
    }
    /* With members that lack an ID, the files do not say which of the IDs are theirs. */
    size_t nameless = voters_without_id(p);
    bool are_alike = nameless == (size_t)__builtin_popcountll(unmatched) &&
                     (last == NULL || (unmatched & last->learners) == 0);
    if (last == NULL || is_outdated(p, last) || (nameless > 0 && !are_alike) ||
        __builtin_popcountll(last->voters) > PROFILE_MEMBERS_MAX) {
        return;
    }
    for (size_t i = 0; i < p->logs->id_count; i++) {
        uint64_t id = p->logs->ids[i];
        if ((unmatched >> i & 1) != 0 && nameless == 0) {
            profile_add_member(p, MEMBERSHIP_VOTER)->id = id;
        }
        struct profile_member *m = profile_member_by_id(p, id);
        if (m == NULL || m->id != id) {
            continue;
        }
        m->peer_urls = m->peer_urls != NULL ? m->peer_urls : p->logs->peer_urls[i];
        m->never_joined = has_never_connected(p, m, i) && (m->running_id != 0 || !m->has_leader);
        if ((last->voters >> i & 1) == 0 && m->role == MEMBERSHIP_VOTER) {
            m->role = (last->learners >> i & 1) != 0 ? MEMBERSHIP_LEARNER : MEMBERSHIP_UNLISTED;
        }
    }
    p->roster = ROSTER_CERTAIN;
    p->roster_source = "as at the end of the logs";
}

/* Returns how many members --initial-cluster names; 0: it does not tell. */
static size_t initial_members(const char *list, struct slice names[PROFILE_MEMBERS_MAX + 1])
{
    size_t count = 0;
    for (struct slice rest = slice_str(list != NULL ? list : "");
         rest.len > 0 && count <= PROFILE_MEMBERS_MAX;) {
        struct slice url = slice_cut(&rest, ',');
        struct slice name = text_trim(slice_cut(&url, '='));
        size_t i = 0;
        if (url.len == 0 || name.len == 0 || strstr(list, "{%") != NULL) {
            return 0;
        }
        while (i < count && !slice_eq(name, names[i])) {
            i++;
        }
        if (i == count) {
            names[count++] = name;
        }
    }
    return count;
}

/* True if these are the whole settings of a member, and lead it to no other. */
static bool is_alone(const struct settings *settings)
{
    static const char *const ways[] = {"initial-cluster", "discovery", "discovery-srv",
                                       "discovery-endpoints"};
    bool alone = settings_value(settings, "data-dir") != NULL ||
                 settings_value(settings, "listen-client-urls") != NULL;
    for (size_t i = 0; i < COUNT(ways); i++) {
        alone = alone && settings_value(settings, ways[i]) == NULL;
    }
    return alone;
}

static bool has_name(const struct profile *p, struct slice name)
{
    for (size_t i = 0; i < p->total; i++) {
        if (p->members[i].name != NULL && slice_eq_str(name, p->members[i].name)) {
            return true;
        }
    }
    return false;
}

/* Adds the members of initial-cluster, unless one of them may be a known member by another name. */
static void add_initial_members(struct profile *p, const struct slice *names, size_t count)
{
    size_t known = 0;
    for (size_t i = 0; i < count; i++) {
        known += has_name(p, names[i]);
    }
    for (size_t i = 0; i < count && known == p->count; i++) {
        const char *name = text_copy_slice(p->mem, names[i]);
        if (settings_is_unresolved(name)) {
            profile_note(p, PROFILE_WARNING,
                         "the name %.40s in initial-cluster is not filled in; pass --members, or "
                         "the file that sets it",
                         name);
        } else if (!has_name(p, names[i])) {
            profile_add_member(p, MEMBERSHIP_VOTER)->name = name;
        }
    }
    profile_sort_members(p);
}

/* A status lacks the members that were not asked, whereas metrics show the peers that were ever
 * connected. A log file is no member, because a member may have several. */
static bool has_seen_all(const struct profile *p)
{
    const struct profile_member *first = &p->members[0];
    for (size_t i = 0; i < p->count; i++) {
        const struct profile_member *m = &p->members[i];
        if (m->log.source != NULL && m->directory == NULL && m->id == 0) {
            return false;
        }
    }
    return p->count > 2 || (p->count == 2 && p->metrics_count > 0) ||
           (first->metrics.present && first->leads);
}

/* True if the files show more members than these. A single voter always has a leader. */
static bool shows_more(const struct profile *p, size_t count, size_t initial)
{
    size_t logged = 0;
    for (size_t i = 0; i < p->history.member_count; i++) {
        logged += p->history.members[i].is_voter;
    }
    return p->has_further_members || MAX(logged, initial) > count ||
           (count == 1 && p->members[0].lacks_leader);
}

void profile_assume_voters(struct profile *p)
{
    struct slice names[PROFILE_MEMBERS_MAX + 1] = {{NULL, 0}};
    size_t initial = initial_members(settings_value(p->settings, "initial-cluster"), names);
    const struct {
        size_t count;
        const char *source;
    } guesses[] = {
        {has_seen_all(p) ? p->count : 0,
         "as in the status, metrics or logs, which can lack members or show former ones"},
        {p->backup.voters, "as in the backup"},
        {p->settings->members, "one for each node with the role etcd"},
        {initial, "as in initial-cluster, which lacks members that joined later"},
        {is_alone(p->settings) ? 1 : 0, "because the settings name no other member"},
        {MAX(p->count, USUAL_VOTERS), "as is usual"}};
    size_t best = 0;
    while (guesses[best].count < MAX(p->count, 1)) {
        best++;
    }
    size_t count = guesses[best].count;
    if (count == initial) {
        add_initial_members(p, names, initial);
    }
    /* The only member is the one that the files are about. */
    if (count == 1 && p->count == 0) {
        (void)profile_add_member(p, MEMBERSHIP_VOTER);
        profile_sort_members(p);
    }
    bool is_likely =
        best + 1 < COUNT(guesses) && p->count == count && !shows_more(p, count, initial);
    p->roster = is_likely ? ROSTER_LIKELY : ROSTER_UNKNOWN;
    p->roster_source = guesses[best].source;
    for (size_t i = p->count; i < count; i++) {
        profile_add_member(p, MEMBERSHIP_VOTER)->is_assumed = true;
    }
    profile_sort_members(p);
    profile_note(p, PROFILE_ASSUMED, "%zu voter%s, %s (pass --members to use yours)", count,
                 text_plural(count), guesses[best].source);
}

const struct profile *profile_without_assumptions(const struct profile *p)
{
    struct profile *known = mem_alloc(p->mem, sizeof(*known));
    *known = *p;
    known->notes.count = 0; /* those of `p` still grow */
    /* A leader without a quorum shows that some of these are no voters. */
    known->lacks_voters = p->roster == ROSTER_UNKNOWN ||
                          (p->roster == ROSTER_LIKELY && p->has_leader && profile_spare(p) < 0);
    known->total = 0;
    for (size_t i = 0; i < p->total; i++) {
        /* Advice needs a member to address, even if the files name none. */
        if (!p->members[i].is_assumed || i == 0) {
            known->members[known->total++] = p->members[i];
        }
    }
    if (known->members[0].is_assumed) {
        known->members[0].name = "a member";
    }
    known->count -= p->total - known->total;
    known->leader = p->leader < known->count ? p->leader : 0;
    known->home = p->home < known->count ? p->home : 0;
    return known;
}
