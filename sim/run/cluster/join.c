/* Settings of members that join an existing cluster. quorated compares them with the member list of
 * the cluster, so a member that starts late needs a newer list than the one that `member add`
 * printed. */
#include <string.h>

#include "base/text.h"
#include "impl.h"
#include "pb/rpc.pb-c.h"

static const char *const names[] = {"ETCD_INITIAL_ADVERTISE_PEER_URLS", "ETCD_INITIAL_CLUSTER",
                                    "ETCD_INITIAL_CLUSTER_STATE", "ETCD_NAME"};

/* Returns the text before the separator, and removes it and the separator from *rest. Without a
 * separator, the whole text is returned. */
static struct slice take(struct slice *rest, const char *separator)
{
    size_t len = strlen(separator);
    struct slice all = *rest;
    for (size_t i = 0; i + len <= all.len; i++) {
        if (memcmp(all.ptr + i, separator, len) == 0) {
            *rest = slice_from(all, i + len);
            return slice_of(all.ptr, i);
        }
    }
    *rest = slice_from(all, all.len);
    return all;
}

static bool has_run_as(const struct member *m, member_id_t id)
{
    const struct journal *journal = m->cluster->journal;
    for (size_t i = 0; i < journal->epoch_moves.count; i++) {
        const struct epoch_move *move = &journal->epoch_moves.items[i];
        if (move->index == m->index && move->member == id) {
            return true;
        }
    }
    return false;
}

/* A member that keeps its ID is no new one, for instance one whose disk was emptied. Nor is one
 * that gets back its ID of an earlier cluster epoch. */
static void set_id(struct member *m, member_id_t id)
{
    m->joined = id == m->added_id ? m->joined : id == m->view->id || has_run_as(m, id);
    m->added_id = id;
    m->view->id = m->view->running ? m->view->id : id;
    member_note_old_data(m);
    if (member_is_new(m) && m->data_id == 0) {
        m->view->wiped = false; /* the new member has lost nothing */
    }
}

static void set_settings(struct member *m, const char *own_urls, const char *all)
{
    const char *const values[] = {own_urls, all, "existing", m->spec->name};
    for (size_t i = 0; i < 4; i++) {
        m->settings[i] = (struct env_var){names[i], values[i]};
    }
    m->setting_count = 4;
    m->view->added = true;
}

bool member_is_in(const struct member *m, struct slice out)
{
    struct buf name;
    struct buf url;
    int found = 0;
    buf_init(&name, m->cluster->mem);
    buf_init(&url, m->cluster->mem);
    buf_printf(&name, "ETCD_NAME=\"%s\"", m->spec->name);
    buf_printf(&url, "ETCD_INITIAL_ADVERTISE_PEER_URLS=\"%s\"", m->spec->peer_url);
    while (out.len > 0) {
        struct slice line = slice_cut(&out, '\n');
        found += slice_eq(line, buf_slice(&name)) || slice_eq(line, buf_slice(&url));
    }
    buf_fini(&name);
    buf_fini(&url);
    return found == 2;
}

/* Reads the output of `member add`. The first line has the ID; each line `NAME="VALUE"` becomes an
 * environment variable of the new member. */
void member_added(struct member *m, struct slice out)
{
    static const char member[] = "Member ";
    m->setting_count = 0;
    while (out.len > 0) {
        struct slice line = slice_cut(&out, '\n');
        if (slice_starts_with(line, member)) {
            struct slice rest = slice_from(line, sizeof(member) - 1);
            while (slice_starts_with(rest, " ")) {
                rest = slice_from(rest, 1); /* a short ID is padded */
            }
            ptrdiff_t blank = slice_find(rest, ' ');
            uint64_t id = 0;
            if (blank > 0 && slice_hex_to_u64(slice_of(rest.ptr, (size_t)blank), &id) == 0) {
                set_id(m, id);
            }
        }
        for (size_t i = 0; i < 4; i++) {
            size_t len = strlen(names[i]);
            if (slice_starts_with(line, names[i]) && line.len > len + 2 && line.ptr[len] == '=') {
                struct slice value = slice_of(line.ptr + len + 2, line.len - len - 3);
                m->settings[m->setting_count++] =
                    (struct env_var){names[i], text_copy_slice(m->cluster->mem, value)};
            }
        }
    }
    m->view->added = m->setting_count == 4;
    m->view->added_ns = cluster_now(m->cluster);
    m->cluster->changed = true;
}

void member_added_by(struct member *m, const Etcdserverpb__MemberAddResponse *answer,
                     struct slice out)
{
    member_added(m, out);
    set_id(m, answer->member->id);
    if (m->view->added) {
        return;
    }
    struct buf own = {.mem = m->cluster->mem};
    struct buf all = {.mem = m->cluster->mem};
    for (size_t i = 0; i < answer->n_members; i++) {
        const Etcdserverpb__Member *member = answer->members[i];
        bool is_new = member->id == answer->member->id;
        for (size_t k = 0; k < member->n_peerurls; k++) {
            buf_printf(&all, "%s%s=%s", all.len > 0 ? "," : "",
                       is_new ? m->spec->name : member->name, member->peerurls[k]);
            if (is_new) {
                buf_printf(&own, "%s%s", k > 0 ? "," : "", member->peerurls[k]);
            }
        }
    }
    set_settings(m, buf_cstr(&own), buf_cstr(&all));
}

/* Returns the member whose machine has the address or name in this URL; SIZE_MAX: none. */
static size_t find_by_url(const struct cluster *cluster, struct slice url)
{
    if (cluster->follows_others && cluster_member_of_urls(cluster, url) != SIZE_MAX) {
        return cluster_member_of_urls(cluster, url);
    }
    const char *scheme = cluster->tls != NULL ? "https://" : "http://";
    if (!slice_starts_with(url, scheme)) {
        return SIZE_MAX;
    }
    url = slice_from(url, strlen(scheme));
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member_spec *spec = cluster->members[i].spec;
        const char *host =
            spec->dns_name != NULL ? spec->dns_name : scenario_url_host(spec->host, cluster->mem);
        size_t len = host != NULL ? strlen(host) : 0;
        if (len > 0 && slice_starts_with(url, host) && url.len > len && url.ptr[len] == ':') {
            return i;
        }
    }
    return SIZE_MAX;
}

uint64_t cluster_members_in(const struct cluster *cluster, struct slice initial_cluster)
{
    uint64_t set = 0;
    while (initial_cluster.len > 0) {
        struct slice url = take(&initial_cluster, ",");
        (void)take(&url, "=");
        size_t member = find_by_url(cluster, url);
        if (member == SIZE_MAX) {
            return 0;
        }
        set |= bit(member);
    }
    return set;
}

const struct listed *cluster_listed(const struct cluster *cluster, size_t member)
{
    for (size_t i = 0; i < cluster->list.count; i++) {
        if (cluster->list.items[i].member == member) {
            return &cluster->list.items[i];
        }
    }
    return NULL;
}

void member_join_listed(struct member *m)
{
    const struct cluster *cluster = m->cluster;
    const struct listed *own = cluster_listed(cluster, m->index);
    struct buf all;
    if (own == NULL) {
        return;
    }
    buf_init(&all, cluster->mem);
    for (size_t i = 0; i < cluster->list.count; i++) {
        const struct listed *l = &cluster->list.items[i];
        for (struct slice urls = slice_str(l->peer_url); urls.len > 0;) {
            buf_printf(&all, "%s%s=", all.len > 0 ? "," : "",
                       cluster->members[l->member].spec->name);
            buf_add_slice(&all, take(&urls, ","));
        }
    }
    set_id(m, own->id);
    set_settings(m, own->peer_url, buf_cstr(&all));
}

/* Returns the peer URLs that the member has in the last list, or else that of the scenario. */
static const char *listed_urls(const struct cluster *cluster, member_id_t id, size_t member)
{
    for (size_t i = 0; i < cluster->list.count; i++) {
        if (cluster->list.items[i].id == id) {
            return cluster->list.items[i].peer_url;
        }
    }
    return cluster->members[member].spec->peer_url;
}

void member_join_as(struct member *m, member_id_t id)
{
    struct cluster *cluster = m->cluster;
    const struct oracle_config *config = &cluster->journal->newest;
    struct listed newest[2 * MEMBERS_MAX];
    size_t count = config->voter_count + config->learner_count;
    for (size_t i = 0; i < count; i++) {
        bool learner = i >= config->voter_count;
        member_id_t its = learner ? config->learners[i - config->voter_count] : config->voters[i];
        size_t k = its == id ? m->index : journal_find_member(cluster->journal, its);
        if (k == SIZE_MAX) {
            return;
        }
        newest[i] = (struct listed){its, k, listed_urls(cluster, its, k),
                                    cluster->members[k].view->ever_booted, learner};
    }
    cluster->list.count = 0;
    for (size_t i = 0; i < count; i++) {
        *PUSH(cluster, cluster->list) = newest[i];
    }
    member_join_listed(m);
}

/* Adds a member to cluster->list, unless neither its URL nor its ID is that of a machine of this
 * cluster. Commas or blanks separate several URLs. */
static void list_add(struct cluster *cluster, struct slice id, struct slice url, bool started,
                     bool learner)
{
    size_t member = find_by_url(cluster, url);
    uint64_t number = 0;
    if (slice_hex_to_u64(id, &number) != 0) {
        return;
    }
    member = member != SIZE_MAX ? member : journal_find_member(cluster->journal, number);
    if (member != SIZE_MAX) {
        const char *urls =
            scenario_replace(cluster->mem, text_copy_slice(cluster->mem, url), " ", ",");
        *PUSH(cluster, cluster->list) = (struct listed){number, member, urls, started, learner};
    }
}

/* Each line of the output is "ID, started, NAME, PEER URLS, CLIENT URLS, false"; the last word is
 * true for a learner, and more may follow it. */
void cluster_take_list(struct cluster *cluster, struct slice out)
{
    cluster->list.count = 0;
    while (out.len > 0) {
        struct slice line = take(&out, "\n");
        struct slice id = take(&line, ", ");
        struct slice status = take(&line, ", ");
        (void)take(&line, ", ");
        struct slice url = take(&line, ", ");
        (void)take(&line, ", ");
        list_add(cluster, id, url, slice_eq_str(status, "started"),
                 slice_starts_with(line, "true"));
    }
    for (size_t i = 0; i < cluster->list.count; i++) {
        const struct listed *l = &cluster->list.items[i];
        struct member *m = &cluster->members[l->member];
        /* A list from a member that lags behind may have the ID of a removed member. */
        bool again = l->id != m->view->id && config_has(&cluster->journal->newest, l->id);
        bool joins = member_is_new(m) || (!m->view->ever_booted && !m->view->wiped);
        if (again || (joins && !m->view->running)) {
            member_join_listed(m);
        }
    }
}

/* Takes the list of members from the error with which the member has exited. Returns false if it
 * has none, because the process has exited for another reason than its settings. */
static bool read_refusal(struct member *m)
{
    struct cluster *cluster = m->cluster;
    struct slice text = task_output(m->node, ENV_STDERR);
    (void)take(&text, "Members:[");
    if (text.len == 0) {
        return false;
    }
    cluster->list.count = 0;
    text = take(&text, "] RemovedMemberIDs:");
    while ((void)take(&text, "{ID:"), text.len > 0) {
        struct slice id = take(&text, " ");
        (void)take(&text, "PeerURLs:[");
        struct slice url = take(&text, "] IsLearner:"); /* an IPv6 address has a "]", too */
        struct slice learner = take(&text, "}");
        (void)take(&text, "Name:");
        struct slice name = take(&text, " ");
        list_add(cluster, id, url, name.len > 0, slice_eq_str(learner, "true"));
    }
    return true;
}

void member_take_refusal(struct member *m)
{
    if (read_refusal(m)) {
        member_join_listed(m);
    }
}

void member_join_newest(struct member *m)
{
    const struct journal *journal = m->cluster->journal;
    bool has_failed = m->view->ever_started && m->node->exit_code != 0;
    if ((journal->draws || has_failed) && m->view->added && member_is_new(m) &&
        config_has(&journal->newest, m->added_id)) {
        if (has_failed) {
            (void)read_refusal(m); /* configurations have no URLs */
        }
        member_join_as(m, m->added_id);
    }
}
