/* Follows the files of TLS that scripts give to members.
 *
 * Quorate's clients bypass TLS, and peers keep their connections when a certificate changes. So a
 * wrong file need not show in a run. This module reads the files when etcd does: the CAs at its
 * start, and certificates and keys at any time. While a real client would be rejected, the built-in
 * ones are too. */
#include <errno.h>

#include "base/duration.h"
#include "base/hash.h"
#include "base/text.h"
#include "cluster/tls.h"
#include "given_tls.h"
#include "platform/scripted_member.h"

#define LOOK_NS       (100 * MS_NS)
#define FIRST_LOOK_NS MS_NS
#define CHECK_SECONDS 20 /* unchanged files are checked this often, because they may expire */
#define CLOSED_PORT   1

static struct given_tls *state_of(const struct cluster *cluster)
{
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct scripted *scripted = cluster->members[i].scripted;
        if (scripted != NULL && scripted->tls != NULL) {
            return scripted->tls;
        }
    }
    return NULL;
}

static bool has_tls(const struct member *m, enum tls_end end)
{
    const char *flag = end == END_CLIENT_PORT ? "listen-client-urls" : "listen-peer-urls";
    return strstr(flag_value_or(&m->view->flags, flag, ""), "https://") != NULL;
}

static void name_file(const struct member *m, enum tls_end end, const char *flag,
                      struct named_file *file)
{
    const char *path = flag_value_or(&m->view->flags, flag, "");
    file->path = *path != '\0' && has_tls(m, end) ? path : NULL;
    file->text.mem = m->cluster->mem;
}

static void name_files(const struct member *m, struct member_tls *own)
{
    static const char *const flags[TLS_ENDS][3] = {
        [END_CLIENT_PORT] = {"cert-file", "key-file", "trusted-ca-file"},
        [END_PEER_PORT] = {"peer-cert-file", "peer-key-file", "peer-trusted-ca-file"},
        [END_DIALER] = {"peer-client-cert-file", "peer-client-key-file", ""}};
    for (enum tls_end end = 0; end < TLS_ENDS; end++) {
        name_file(m, end, flags[end][0], &own->ends[end].certificate);
        name_file(m, end, flags[end][1], &own->ends[end].key);
        name_file(m, end, flags[end][2], &own->ends[end].trusted);
    }
}

/* Continues the hash with the result. Returns false if the process cannot read files yet. */
static bool read_file(const struct member *m, struct named_file *file, uint64_t *hash)
{
    buf_clear(&file->text);
    file->error = file->path != NULL ? task_read_file(m->node, file->path, &file->text) : 0;
    *hash = hash64(buf_cstr(&file->text), file->text.len, *hash + (uint64_t)file->error);
    return file->error != -ESRCH;
}

/* tls_links.c follows the files that the steps of a scenario change. */
static bool has_files_of_steps(const struct member *m, const struct member_tls *own)
{
    if (m->cluster->tls == NULL || !cluster_tls_may_change(m->cluster)) {
        return false;
    }
    const struct tls_files *issued = tls_member_files(m);
    bool has = true;
    for (const struct end_files *end = own->ends; end < own->ends + TLS_ENDS; end++) {
        has &= end->certificate.path == NULL ||
               strcmp(end->certificate.path, issued->certificate) == 0;
        has &= end->trusted.path == NULL || strcmp(end->trusted.path, issued->authorities) == 0;
    }
    return has;
}

static void read_files(const struct member *m, struct member_tls *own, uint64_t *hash)
{
    const bool is_first = !own->is_read;
    uint64_t unused = 0;
    own->is_read = m->view->running && m->scripted->tls != NULL && !has_files_of_steps(m, own);
    for (struct end_files *end = own->ends; end < own->ends + TLS_ENDS && own->is_read; end++) {
        own->is_read = read_file(m, &end->certificate, hash) && read_file(m, &end->key, hash) &&
                       (!is_first || read_file(m, &end->trusted, &unused));
    }
    const char *urls = m->view->peer_urls != NULL ? m->view->peer_urls : "";
    *hash = hash64(urls, strlen(urls), hash64_mix(*hash, m->view->epoch));
    *hash = hash64_mix(*hash, own->is_read ? (uint64_t)m->started_ns + 1 : 0);
}

static void lead_clients(const struct member *m, bool are_rejected)
{
    const bool is_moved = scenario_hides_plaintext(m->cluster->journal->s);
    const uint16_t from = is_moved ? PLAINTEXT_CLIENT_PORT : m->spec->client_port;
    uint16_t to = from;
    const char *listeners = flag_value_or(&m->view->flags, "listen-client-urls", "");
    if (member_serves_only_tls(m, listeners)) {
        to = are_rejected ? CLOSED_PORT : PLAINTEXT_CLIENT_PORT;
    } else if (member_serves_at(m, listeners)) {
        to = m->spec->client_port;
    }
    machine_divert_clients(m->host, from, to);
}

static bool is_same_problem(const char *a, const char *b)
{
    return a != NULL && b != NULL ? strcmp(a, b) == 0 : a == b;
}

static void set_problem(struct member *m, struct member_tls *own)
{
    struct member_view *view = m->view;
    const char *problem = own->client_problem != NULL ? own->client_problem : own->peer_problem;
    const bool was_deaf = view->deaf_to_clients;
    const bool is_same = is_same_problem(problem, view->tls_problem);
    /* A problem has not ended just because the other side is down. */
    if (!is_same_problem(problem, own->shown_problem) && (problem != NULL || own->opponents == 0)) {
        own->shown_problem = problem;
        journal_add_member_row(m->cluster->journal, ROW_PLAIN, ROW_SAYS_OTHER, m->index,
                               problem != NULL ? problem
                                               : "is no longer rejected for its certificates");
    }
    view->tls_problem = problem;
    member_note_listeners(m);
    lead_clients(m, own->client_problem != NULL);
    m->cluster->changed |= !is_same || view->deaf_to_clients != was_deaf;
}

void given_certificates_look(struct cluster *cluster)
{
    struct given_tls *tls = state_of(cluster);
    if (tls == NULL) {
        return;
    }
    struct journal *journal = cluster->journal;
    const int64_t now = (cluster->platform->wall_start_ns + cluster_now(cluster)) / SEC_NS;
    uint64_t hash = hash64_mix((uint64_t)now / CHECK_SECONDS, journal->phase);
    for (size_t i = 0; i < cluster->member_count; i++) {
        read_files(&cluster->members[i], &tls->members[i], &hash);
    }
    if (hash == tls->checked) {
        return;
    }
    tls->checked = hash;
    given_handshakes_check(tls, now);
    journal->bad_link_count -= tls->is_doubtful;
    tls->is_doubtful = false;
    for (size_t i = 0; i < cluster->member_count; i++) {
        if (tls->members[i].is_read) {
            set_problem(&cluster->members[i], &tls->members[i]);
            tls->is_doubtful |= cluster->members[i].view->tls_problem != NULL;
        }
    }
    journal->bad_link_count += tls->is_doubtful;
    cluster->changed = true;
}

static void on_due(struct engine_event *event)
{
    struct cluster *cluster = container_of(event, struct given_tls, due)->cluster;
    if (!cluster->detached && cluster->journal->phase != RUN_OVER) {
        given_certificates_look(cluster);
        engine_set(cluster->platform->engine, event, cluster_now(cluster) + LOOK_NS);
    }
}

void given_certificates_note_start(struct member *m)
{
    struct cluster *cluster = m->cluster;
    struct given_tls *tls = state_of(cluster);
    if (tls == NULL && !has_tls(m, END_CLIENT_PORT) && !has_tls(m, END_PEER_PORT)) {
        lead_clients(m, false);
        return;
    }
    if (tls == NULL) {
        tls = mem_zalloc(cluster->mem, 1, sizeof(*tls));
        tls->cluster = cluster;
        tls->due = (struct engine_event){.run = on_due, .kind = ENGINE_STEP};
    }
    m->scripted->tls = tls;
    tls->members[m->index].is_read = false;
    name_files(m, &tls->members[m->index]);
    lead_clients(m, false);
    engine_set(cluster->platform->engine, &tls->due, cluster_now(cluster) + FIRST_LOOK_NS);
}
