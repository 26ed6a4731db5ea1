/* Finds the settings with which a runbook's members cannot form a cluster.
 *
 * It compares what each process really got. etcd reads the initial-* settings only when it has no
 * data, so those of that start count. */
#include "base/text.h"
#include "journal/endpoints.h"
#include "scripted.h"

#define CLUSTER "initial-cluster"
#define TOKEN   "initial-cluster-token"
#define STATE   "initial-cluster-state"
#define OWN_URL "initial-advertise-peer-urls"

static const char *present(const struct member *m, const char *flag)
{
    return flag_value_or(&m->view->flags, flag, "");
}

/* Returns "" if the member's data is not from a start of its own. */
static const char *initial(const struct member *m, const char *flag)
{
    return flag_value_or(&m->scripted->initial_flags, flag, "");
}

static bool was_started(const struct member *m)
{
    return m->scripted != NULL && m->view->ever_started;
}

static bool is_founder(const struct member *m)
{
    return was_started(m) && strcmp(initial(m, STATE), "new") == 0 && *initial(m, CLUSTER) != '\0';
}

static bool has_served(const struct member *m)
{
    return epoch_at(m->cluster, m->view->epoch)->served;
}

static bool joins_nothing(const struct member *m)
{
    return strcmp(initial(m, STATE), "existing") == 0 && !has_served(m);
}

/* Returns the URLs that a value of initial-cluster has for the name, separated by commas. */
static const char *urls_of(struct mem *mem, const char *cluster, struct slice name)
{
    struct buf urls = {.mem = mem};
    for (struct slice rest = slice_str(cluster); rest.len > 0;) {
        struct slice url = slice_cut(&rest, ',');
        if (slice_eq(slice_cut(&url, '='), name)) {
            buf_add_str(&urls, urls.len > 0 ? "," : "");
            buf_add_slice(&urls, url);
        }
    }
    return buf_cstr(&urls);
}

/* Returns how many members its first configuration has; 0: that is not known. */
static size_t founding_size(const struct member *m)
{
    struct slice names[MEMBERS_MAX];
    size_t count = 0;
    if (!is_founder(m)) {
        return m->restored_as != 0 ? m->restored_among : 0;
    }
    for (struct slice rest = slice_str(initial(m, CLUSTER)); rest.len > 0 && count < MEMBERS_MAX;) {
        struct slice entry = slice_cut(&rest, ',');
        size_t first = 0;
        names[count] = slice_cut(&entry, '=');
        while (!slice_eq(names[first], names[count])) {
            first++;
        }
        count += first == count;
    }
    return count;
}

static const char *peer_urls(const struct member *m)
{
    if (!has_served(m) && *initial(m, OWN_URL) != '\0') {
        return initial(m, OWN_URL);
    }
    if (!has_served(m) && m->scripted->restored_url != NULL) {
        return m->scripted->restored_url;
    }
    return m->view->peer_urls != NULL ? m->view->peer_urls : present(m, OWN_URL);
}

static bool listens_for_peers(const struct member *m)
{
    return member_listens_at(m, present(m, "listen-peer-urls"), peer_urls(m));
}

static bool is_in_cluster(const struct member *m)
{
    return was_started(m) && (m->view->running || !m->view->kept_down) && !m->view->foreign &&
           m->view->epoch == m->cluster->journal->epoch;
}

/* What is wrong with one member -----------------------------------------------------------------*/

static bool differ(const char *cluster, const char *other)
{
    return epoch_signature("", cluster) != epoch_signature("", other);
}

/* Returns the founder that agrees with the most others; NULL: there is none. */
static const struct member *usual_founder(const struct cluster *cluster)
{
    const struct member *const end = cluster->members + cluster->member_count;
    const struct member *usual = NULL;
    size_t most = 0;
    for (const struct member *m = cluster->members; m < end; m++) {
        size_t alike = 0;
        for (const struct member *other = cluster->members; other < end && is_founder(m); other++) {
            alike += is_founder(other) && other->view->epoch == m->view->epoch;
        }
        usual = alike > most ? m : usual;
        most = alike > most ? alike : most;
    }
    return usual;
}

/* Returns the setting in which the flags make another cluster than the member's first start. */
static const char *other_cluster_flag(const struct member *m, const struct flag_list *flags)
{
    if (differ(initial(m, CLUSTER), flag_value_or(flags, CLUSTER, ""))) {
        return CLUSTER;
    }
    return strcmp(initial(m, TOKEN), flag_value_or(flags, TOKEN, "")) != 0 ? TOKEN : NULL;
}

static const char *own_entry_problem(const struct member *m, struct mem *mem)
{
    const char *name = initial(m, "name");
    const char *listed = urls_of(mem, initial(m, CLUSTER), slice_str(name));
    if (*initial(m, CLUSTER) == '\0' || m->view->running || member_has_wal(m)) {
        return NULL;
    }
    if (*listed == '\0') {
        return text_printf(mem, "has name=%s, which is not in its " CLUSTER "=%s", name,
                           initial(m, CLUSTER));
    }
    if (strchr(listed, ',') != NULL || strcmp(listed, initial(m, OWN_URL)) == 0) {
        return NULL;
    }
    return text_printf(mem, "has " OWN_URL "=%s, but its " CLUSTER " has %s=%s",
                       initial(m, OWN_URL), name, listed);
}

static const char *founding_problem(const struct member *m, struct mem *mem)
{
    const struct member *usual = usual_founder(m->cluster);
    if (joins_nothing(m)) {
        return "has " STATE "=existing, but there is no cluster to join; all members of a new "
               "cluster need `new`";
    }
    if (!is_founder(m) || (has_served(m) && m->view->epoch == usual->view->epoch)) {
        return NULL;
    }
    const char *flag = other_cluster_flag(m, &m->view->flags);
    if (flag != NULL) {
        return text_printf(mem,
                           "has old data in /%s, from a start with %s=%s, so etcd ignores its "
                           "present %s",
                           m->data, flag, initial(m, flag), flag);
    }
    flag = other_cluster_flag(m, &usual->scripted->initial_flags);
    if (flag == NULL) {
        return NULL;
    }
    return text_printf(mem, "has begun a cluster with %s=%s, but %s with %s", flag,
                       initial(m, flag), usual->spec->name, initial(usual, flag));
}

/* etcd compares the settings of a joining member with the member list, and logs all of that list.
 */
static const char *joining_problem(const struct member *m, struct mem *mem)
{
    const struct member_view *view = m->view;
    if (view->running || view->last_lines == NULL ||
        strstr(view->last_lines, "error validating peerURLs") == NULL) {
        return NULL;
    }
    if (view->peer_urls != NULL && strchr(view->peer_urls, ',') == NULL &&
        strcmp(view->peer_urls, present(m, OWN_URL)) != 0) {
        return text_printf(mem, "has " OWN_URL "=%s, but the member list has it at %s",
                           present(m, OWN_URL), view->peer_urls);
    }
    return text_printf(mem,
                       "has " CLUSTER "=%s, which differs from the member list; use the value that "
                       "`member add` prints",
                       present(m, CLUSTER));
}

bool given_peers_was_emptied(const struct member *m)
{
    return was_started(m) && m->view->wiped && m->scripted->initial_flags.count > 0 &&
           m->started_ns >= m->loaded_ns;
}

const char *given_peers_wrong_data(const struct member *m)
{
    const struct journal *journal = m->cluster->journal;
    if (!was_started(m)) {
        return NULL;
    }
    if (member_is_new(m) && m->source != SIZE_MAX && m->source != m->index) {
        return text_printf(journal->mem, "on a copy of the data of %s",
                           journal->members[m->source].spec->name);
    }
    for (size_t i = 0; i < journal->member_count && is_founder(m); i++) {
        const struct member_view *other = &journal->members[i];
        if (other->running && other->published && other->epoch < m->view->epoch) {
            return strcmp(present(m, STATE), "new") == 0
                       ? "with " STATE "=new, which has founded another cluster"
                       : "on the data of a cluster that an earlier start had founded";
        }
    }
    return NULL;
}

/* Returns a clause that follows the member's name; NULL: its settings explain nothing. */
static const char *problem_of(const struct member *m, struct mem *mem)
{
    const char *problem = own_entry_problem(m, mem);
    problem = problem != NULL ? problem : founding_problem(m, mem);
    problem = problem != NULL ? problem : joining_problem(m, mem);
    if (problem != NULL || !m->view->running) {
        return problem;
    }
    if (founding_size(m) != 1 && !listens_for_peers(m)) {
        return text_printf(mem, "is not reachable at its peer URL %s, with listen-peer-urls=%s",
                           peer_urls(m), present(m, "listen-peer-urls"));
    }
    if (m->view->deaf_to_clients && m->view->tls_problem == NULL) {
        return text_printf(mem, "is not reachable at %s, with listen-client-urls=%s",
                           m->spec->client_url, present(m, "listen-client-urls"));
    }
    return NULL;
}

/* The cluster -----------------------------------------------------------------------------------*/

struct attendance {
    size_t size; /* of a cluster that has never served; 0: it has, or that is not known */
    bool is_restored;
    uint64_t started;  /* the members that run in it, or will again */
    uint64_t voting;   /* those of them that can elect a leader */
    bool is_reachable; /* the others can dial one of these, which is enough for Raft's messages */
};

static struct attendance attendance_of(const struct cluster *cluster)
{
    struct attendance a = {0};
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member *m = &cluster->members[i];
        if (!is_in_cluster(m)) {
            continue;
        }
        a.started |= bit(i);
        if (!has_served(m) && !m->view->forced && founding_size(m) > 0) {
            a.size = founding_size(m);
            a.is_restored = !is_founder(m);
        }
        if (!joins_nothing(m)) {
            a.voting |= bit(i);
            a.is_reachable |= listens_for_peers(m);
        }
    }
    return a;
}

static bool are_too_few(const struct attendance *a, uint64_t members)
{
    return a->size > 0 && (size_t)__builtin_popcountll(members) < oracle_quorum(a->size);
}

bool given_peers_cannot_meet(const struct cluster *cluster)
{
    const struct attendance a = attendance_of(cluster);
    const bool needs_peers = a.size > 1 || cluster->journal->newest.voter_count > 1;
    return are_too_few(&a, a.voting) || (needs_peers && a.voting != 0 && !a.is_reachable);
}

/* A space after each comma lets a long list of URLs be wrapped. */
static void add_with_spaces(struct buf *out, const char *text)
{
    for (struct slice rest = slice_str(text); rest.len > 0;) {
        text_printable(out, slice_cut(&rest, ','));
        if (rest.len > 0) {
            buf_add_str(out, rest.ptr[0] != ' ' ? ", " : ",");
        }
    }
}

const char *given_peers_explain(const struct cluster *cluster, uint64_t members)
{
    struct journal *journal = cluster->journal;
    const struct attendance a = attendance_of(cluster);
    struct buf text = {.mem = journal->mem};
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member *m = &cluster->members[i];
        const char *problem = was_started(m) && members != 0 ? problem_of(m, journal->mem) : NULL;
        /* The cluster that serves may be the wrong one. */
        if (problem != NULL && ((members & bit(i)) != 0 || journal->survey.foreign != 0)) {
            buf_printf(&text, "%s%s ", text.len > 0 ? "\n" : "", m->spec->name);
            add_with_spaces(&text, problem);
        }
    }
    if (text.len == 0 && are_too_few(&a, a.started)) {
        buf_printf(
            &text, "the " CLUSTER " of the %s has %zu members, and a quorum is %zu; started: ",
            a.is_restored ? "restore" : "new cluster", a.size, (size_t)oracle_quorum(a.size));
        format_members(journal, a.started, &text);
    }
    return text.len > 0 ? buf_cstr(&text) : NULL;
}
