/* Follows the changes of the membership that applications and scripts make.
 *
 * No step tells of them, so they are taken from the member list that polls read. A listed member
 * belongs to the machine to which its peer URL leads. */
#include "base/duration.h"
#include "base/each.h"
#include "base/fmt.h"
#include "base/json_read.h"
#include "base/text.h"
#include "base/url.h"
#include "cluster/pod_names.h"
#include "journal/call_parts.h"
#include "journal/runbook.h"
#include "platform/pod_network.h"
#include "scripted.h"

/* How long after the end of a call its step may still take the result. */
#define STEP_LAG_NS SEC_NS

static const struct pod_names *names_of(const struct member *m)
{
    return m->scripted != NULL ? m->scripted->names : NULL;
}

void member_set_pod_names(struct member *m, const struct pod_names *names)
{
    const bool was_misaddressed = m->view->misaddressed;
    m->scripted->names = names;
    member_note_listeners(m);
    m->cluster->changed |= m->view->misaddressed != was_misaddressed;
}

const char *member_own_address(const struct member *m)
{
    const struct pod_names *names = names_of(m);
    return names != NULL && names->address != NULL ? names->address : m->spec->host;
}

static bool has_name(const struct pod_names *names, const char *host)
{
    ARRAY_EACH (name, names->hosts) {
        if (strcmp(*name, host) == 0) {
            return true;
        }
    }
    return false;
}

size_t cluster_member_at(const struct cluster *cluster, const char *host)
{
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct pod_names *names = names_of(&cluster->members[i]);
        if (names != NULL && has_name(names, host)) {
            return i;
        }
    }
    const char *address = platform_resolve(cluster->platform, host);
    for (size_t i = 0; i < cluster->member_count && address != NULL; i++) {
        const struct member *m = &cluster->members[i];
        if (m->host != NULL && (strcmp(address, m->host->address) == 0 ||
                                strcmp(address, member_own_address(m)) == 0 ||
                                (m->address != NULL && strcmp(address, m->address) == 0))) {
            return i;
        }
    }
    return SIZE_MAX;
}

size_t cluster_member_of_urls(const struct cluster *cluster, struct slice urls)
{
    size_t member = SIZE_MAX;
    while (urls.len > 0 && member == SIZE_MAX) {
        struct url url;
        if (url_parse(slice_cut(&urls, ','), &url) == 0) {
            member = cluster_member_at(cluster, url.host);
        }
    }
    return member;
}

/* Where a process listens -----------------------------------------------------------------------*/

static bool is_listener_for(const struct member *m, const struct url *own, const struct url *url)
{
    if (names_of(m) != NULL) {
        return own->secure == url->secure &&
               own->port == pod_network_of(m->cluster->platform)
                                ->port_behind(m->host, url->host, url->port) &&
               (is_any_address(own->host) || strcmp(own->host, member_own_address(m)) == 0);
    }
    const char *address = platform_resolve(m->cluster->platform, url->host);
    return cluster_member_at(m->cluster, url->host) == m->index && own->port == url->port &&
           own->secure == url->secure &&
           (is_any_address(own->host) || strcmp(own->host, address) == 0);
}

bool member_listens_at(const struct member *m, const char *listeners, const char *urls)
{
    for (struct slice rest = slice_str(urls); rest.len > 0;) {
        struct url url;
        struct url own;
        const bool is_valid = url_parse(url_trim(slice_cut(&rest, ',')), &url) == 0;
        for (struct slice all = slice_str(listeners); is_valid && all.len > 0;) {
            if (url_parse(url_trim(slice_cut(&all, ',')), &own) == 0 &&
                is_listener_for(m, &own, &url)) {
                return true;
            }
        }
    }
    return false;
}

static bool listens_at_client_port(const struct member *m, const char *listeners,
                                   const char *scheme)
{
    char url[HOST_PORT_MAX + sizeof("https://")];
    fmt(url, sizeof(url), "%s://", scheme);
    host_port_format(url + strlen(url), HOST_PORT_MAX, m->spec->host, m->spec->client_port);
    return member_listens_at(m, listeners, url);
}

/* For a chart, --tls only supplies certificates. It decides itself whether clients need them. */
static bool serves_plaintext(const struct member *m, const char *listeners)
{
    const struct journal *journal = m->cluster->journal;
    if (journal->s == NULL || !scenario_hides_plaintext(journal->s)) {
        return member_listens_at(m, listeners, m->spec->client_url);
    }
    return pods_have_chart(&journal->options.apps.member) &&
           listens_at_client_port(m, listeners, "http");
}

bool member_serves_only_tls(const struct member *m, const char *listeners)
{
    return !serves_plaintext(m, listeners) && listens_at_client_port(m, listeners, "https");
}

bool member_serves_at(const struct member *m, const char *listeners)
{
    return serves_plaintext(m, listeners) || member_serves_only_tls(m, listeners);
}

/* The checkers follow the URLs that only steps have set by the calls of those steps. */
static bool has_urls_of_others(const struct member *m)
{
    const struct journal *journal = m->cluster->journal;
    if (m->view->peer_urls == NULL || m->address != NULL) {
        return false;
    }
    return m->view->scripted || (strcmp(m->view->peer_urls, m->spec->peer_url) != 0 &&
                                 (others_may_have_sent(journal, METHOD_MEMBER_ADD) ||
                                  others_may_have_sent(journal, METHOD_MEMBER_UPDATE)));
}

void member_note_listeners(struct member *m)
{
    struct member_view *view = m->view;
    const char *usual = m->spec->listen_url != NULL ? m->spec->listen_url : m->spec->peer_url;
    const char *peers = flag_value_or(&view->flags, "listen-peer-urls", usual);
    const char *clients = flag_value_or(&view->flags, "listen-client-urls", NULL);
    view->misaddressed =
        view->running && has_urls_of_others(m) && !member_listens_at(m, peers, view->peer_urls);
    view->deaf_to_clients = view->running && clients != NULL && !member_serves_at(m, clients);
    /* Until the timeline ends, a script may be between the certificate and its key. */
    view->deaf_to_clients |=
        view->running && view->tls_problem != NULL && m->cluster->journal->phase >= RUN_SETTLING;
}

static bool is_local(const struct url *url)
{
    return url->local || strcmp(url->host, "localhost") == 0 || strcmp(url->host, "::1") == 0 ||
           slice_starts_with(slice_str(url->host), "127.");
}

/* True if only programs on the member's own machine can connect to these listeners. */
static bool are_private(const struct member *m, const char *listeners)
{
    for (struct slice rest = slice_str(listeners); rest.len > 0;) {
        struct url url;
        if (url_parse(url_trim(slice_cut(&rest, ',')), &url) != 0 || !is_local(&url) ||
            strcmp(url.host, member_own_address(m)) == 0) {
            return false;
        }
    }
    return true;
}

void member_note_opening(const struct member *m)
{
    struct journal *journal = m->cluster->journal;
    struct runbook_record *record = journal->runbook;
    if (journal->s == NULL || !journal->s->hosts.is_unconfigured) {
        return;
    }
    const char *grpc = flag_value_or(&m->view->flags, "listen-client-urls", m->spec->client_url);
    const char *http = flag_value_or(&m->view->flags, "listen-client-http-urls", "");
    const char *listeners = are_private(m, grpc) ? http : grpc;
    if (are_private(m, listeners)) {
        return;
    }
    *PUSH(journal, record->open_epochs) = m->view->epoch;
    if (record->opening.listeners == NULL) {
        record->opening =
            (struct runbook_opening){listeners, m->index, m->started_ns, cluster_now(m->cluster)};
    }
}

/* The list --------------------------------------------------------------------------------------*/

static const char *read_urls(struct journal *journal, struct json_reader *r)
{
    struct buf urls = {.mem = journal->mem};
    if (json_next(r) == JSON_ARRAY) {
        while (json_next(r) == JSON_STRING) {
            buf_add_str(&urls, urls.len > 0 ? "," : "");
            buf_add_slice(&urls, r->text);
        }
    }
    const char *shared = journal_shared(journal, slice_str(buf_cstr(&urls)));
    buf_fini(&urls);
    return shared;
}

/* An added member has no name until it has started, unlike a founder. */
static struct list_entry read_member(const struct cluster *cluster, struct json_reader *r)
{
    struct listed listed = {.peer_url = ""};
    const char *client_urls = "";
    while (json_next(r) == JSON_KEY) {
        if (json_text_is(r, "id")) {
            (void)json_next(r);
            listed.id = json_to_u64(r, &listed.id) == 0 ? listed.id : 0;
        } else if (json_text_is(r, "peerURLs")) {
            listed.peer_url = read_urls(cluster->journal, r);
        } else if (json_text_is(r, "clientURLs")) {
            client_urls = read_urls(cluster->journal, r);
        } else if (json_text_is(r, "name")) {
            listed.started = json_next(r) == JSON_STRING && r->text.len > 0;
        } else if (json_text_is(r, "isLearner")) {
            listed.learner = json_next(r) == JSON_TRUE;
        } else if (json_skip(r) != 0) {
            break;
        }
    }
    return (struct list_entry){listed, client_urls};
}

/* Returns the machine that has run the member or was added as it, or else that of its URLs. */
static size_t machine_of(const struct cluster *cluster, const struct listed *listed)
{
    const size_t at_url = cluster_member_of_urls(cluster, slice_str(listed->peer_url));
    size_t found = SIZE_MAX;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member *m = &cluster->members[i];
        const bool has_id = m->view->id == listed->id || m->added_id == listed->id;
        found = has_id && (found == SIZE_MAX || i == at_url) ? i : found;
    }
    return found != SIZE_MAX ? found : at_url;
}

/* True if a step or a built-in client is adding the URL. It then tells the result itself. */
static bool is_own_addition(struct cluster *cluster, const char *urls)
{
    const struct call_log *log = &cluster->journal->calls;
    struct buf scratch = {.mem = cluster->mem};
    bool found = false;
    for (size_t i = 0; i < log->calls.count && !found; i++) {
        const struct call *call = &log->calls.items[i];
        found = call->method == METHOD_MEMBER_ADD && !call_is_read_from_connection(call) &&
                (call->end == CALL_END_NONE || call->end_ns > cluster_now(cluster) - STEP_LAG_NS) &&
                !call_is_refused(call) &&
                text_find(call_bytes_read(call->request, &scratch), urls) >= 0;
    }
    buf_fini(&scratch);
    return found;
}

/* True if the machine has another member of the list. */
static bool is_taken(const struct member *m)
{
    const struct oracle_config *newest = &m->cluster->journal->newest;
    return config_has(newest, m->added_id) || config_has(newest, m->view->id);
}

static void note_addition(struct member *m, const struct listed *all, size_t count)
{
    struct cluster *cluster = m->cluster;
    cluster->list.count = 0;
    for (size_t i = 0; i < count; i++) {
        if (all[i].member != SIZE_MAX) {
            *PUSH(cluster, cluster->list) = all[i];
        }
    }
    member_join_listed(m);
    if (m->view->running && m->booting && m->data_id == 0) {
        m->view->id = m->added_id;
    }
    m->view->added_ns = cluster_now(cluster);
    m->view->kept_down |= !m->view->scripted && !m->view->running;
    cluster->changed = true;
}

/* Takes the member's ID from the stopped machine from which a script has moved it here. */
static void note_move(const struct member *m, const struct listed *own)
{
    struct cluster *cluster = m->cluster;
    if (m->view->id != own->id ||
        cluster_member_of_urls(cluster, slice_str(own->peer_url)) != m->index) {
        return;
    }
    for (size_t i = 0; i < cluster->member_count; i++) {
        struct member *former = &cluster->members[i];
        if (former != m && former->view->id == own->id && former->view->kept_down &&
            !former->view->running) {
            former->view->id = former->added_id = 0;
            cluster->changed = true;
        }
    }
}

static void follow(struct member *m, const struct listed *own, const struct listed *all,
                   size_t count)
{
    struct member_view *view = m->view;
    const bool is_known = m->added_id == own->id || (view->id == own->id && own->started);
    if (!is_known && view->id != own->id && is_taken(m)) {
        return;
    }
    if (!is_known && own->started && !view->running && !view->ever_booted && !view->added) {
        view->id = own->id;
        m->cluster->changed = true;
    } else if (!is_known && !own->started &&
               (view->scripted || !is_own_addition(m->cluster, own->peer_url))) {
        note_addition(m, all, count);
    }
    note_move(m, own);
    if (view->peer_urls == NULL || strcmp(view->peer_urls, own->peer_url) != 0) {
        const bool was_misaddressed = view->misaddressed;
        const bool is_change = view->peer_urls != NULL;
        view->peer_urls = own->peer_url;
        member_note_listeners(m);
        m->cluster->changed |= is_change || view->misaddressed != was_misaddressed;
    }
}

/* Only the leader's URLs are certainly the newest, but without a leader any list has to do. */
static bool has_newest_list(const struct member *m)
{
    const struct journal *journal = m->cluster->journal;
    const size_t leader = journal_leader(journal);
    return !m->cluster->detached && !m->view->foreign && m->view->epoch == journal->epoch &&
           config_same_members(&m->view->config, &journal->newest) &&
           (leader == SIZE_MAX || m->view->applied >= journal->members[leader].applied ||
            !config_same_members(&journal->members[leader].config, &journal->newest));
}

size_t member_list_read(const struct cluster *cluster, struct slice json, struct list_entry *all)
{
    size_t count = 0;
    struct json_reader r;
    json_reader_init(&r, json);
    if (json_next(&r) != JSON_ARRAY) {
        return 0;
    }
    for (; count < MEMBERS_MAX && json_next(&r) == JSON_OBJECT; count++) {
        all[count] = read_member(cluster, &r);
        all[count].listed.member = machine_of(cluster, &all[count].listed);
    }
    return count;
}

void member_listed(struct observer *observer, struct slice members)
{
    const struct member *m = container_of(observer, struct member, observer);
    struct cluster *cluster = m->cluster;
    struct list_entry entries[MEMBERS_MAX];
    struct listed all[MEMBERS_MAX];
    if (m->scripted != NULL && !m->view->foreign) {
        buf_clear(&m->scripted->list);
        buf_add_slice(&m->scripted->list, members);
        m->scripted->list_epoch = m->view->epoch;
        m->scripted->list_applied = m->view->applied;
    }
    const size_t count = has_newest_list(m) ? member_list_read(cluster, members, entries) : 0;
    for (size_t i = 0; i < count; i++) {
        all[i] = entries[i].listed;
    }
    for (size_t i = 0; i < count; i++) {
        if (all[i].member != SIZE_MAX && all[i].id != 0) {
            follow(&cluster->members[all[i].member], &all[i], all, count);
        }
    }
}
