/* Works out from the files of scripted members which TLS handshakes would fail now.
 *
 * A client is taken to have the CA of the members' trusted-ca-file, and a certificate from it. It
 * connects to the advertised URLs. Peers follow etcd's pkg/transport. */
#include "base/text.h"
#include "base/url.h"
#include "certificates/verification.h"
#include "cluster/tls.h"
#include "given_tls.h"
#include "journal/member_sets.h"
#include "journal/runbook.h"
#include "platform/agent.h"
#include "platform/scripted_member.h"

/* The parsed files of one end; NULL: it has no such file. */
struct parsed_end {
    const struct member *member;
    const struct end_files *files;
    struct certificate_file *own;
    struct certificate_file *trusted;
    const char *load_error; /* why etcd cannot load its key pair; NULL: it can */
};

struct check {
    struct given_tls *tls;
    struct cluster *cluster;
    struct journal *journal;
    int64_t now;
    struct certificate_file *issued_ca; /* of --tls; NULL: there is none */
    struct parsed_end ends[SCENARIO_MEMBERS_MAX][TLS_ENDS];
};

static const char *flag_of(const struct member *m, const char *name)
{
    return flag_value_or(&m->view->flags, name, "");
}

static const char *about(const struct check *c, const char *name, const char *words)
{
    struct buf text = {.mem = c->journal->mem};
    text_printable(&text, slice_str(name));
    buf_printf(&text, " %s", words);
    return buf_cstr(&text);
}

static const char *load_error_of(const struct check *c, const struct parsed_end *end)
{
    const struct end_files *files = end->files;
    const struct named_file *unread =
        files->certificate.error != 0 ? &files->certificate : &files->key;
    if (unread->error != 0) {
        return about(
            c, unread->path,
            text_printf(c->journal->mem, "cannot be read by etcd (%s)", strerror(-unread->error)));
    }
    return certificate_has_key(end->own, buf_slice(&files->key.text))
               ? NULL
               : about(c, files->certificate.path, "does not match its private key");
}

static struct parsed_end parse(const struct check *c, size_t member, const struct end_files *files)
{
    struct parsed_end end = {.member = &c->cluster->members[member], .files = files};
    if (files->trusted.path != NULL) {
        end.trusted = certificate_file_new(buf_slice(&files->trusted.text), c->cluster->mem);
    }
    if (files->certificate.path != NULL) {
        end.own = certificate_file_new(buf_slice(&files->certificate.text), c->cluster->mem);
        end.load_error = load_error_of(c, &end);
    }
    return end;
}

/* True if the file of CAs that the verifier has loaded would accept the certificate as it is now.
 */
static bool has_unloaded_ca(const struct check *c, const struct parsed_end *end,
                            const struct parsed_end *verifier, bool is_server)
{
    struct buf text = {.mem = c->cluster->mem};
    (void)task_read_file(verifier->member->node, verifier->files->trusted.path, &text);
    struct certificate_file *present = certificate_file_new(buf_slice(&text), c->cluster->mem);
    const bool accepts = certificate_verify(end->own, present, is_server, c->now) == FLAW_NONE;
    certificate_file_free(present);
    buf_fini(&text);
    return accepts;
}

/* These return why a handshake fails, or NULL.
 * ---------------------------------------------------*/

static const char *verify(const struct check *c, const struct member *m,
                          const struct parsed_end *end, const struct certificate_file *trusted,
                          bool is_server)
{
    if (end->load_error != NULL) {
        return end->load_error;
    }
    const enum certificate_flaw flaw = certificate_verify(end->own, trusted, is_server, c->now);
    if (flaw == FLAW_NONE) {
        return NULL;
    }
    const char *text = about(c, end->files->certificate.path, certificate_flaw_words(flaw));
    if (flaw == FLAW_NOT_YET_VALID) {
        machine_refuse(
            m->host,
            text_printf(c->journal->mem,
                        "on %s, %s by the simulated clock\nset that clock with --date YYYY-MM-DD",
                        m->spec->name, text));
    }
    return text;
}

/* Verifies with the CAs of `verifier`, and notes it if only a restart of that member is missing. */
static const char *verify_at(const struct check *c, const struct parsed_end *end,
                             const struct parsed_end *verifier, bool is_server)
{
    const char *why = verify(c, end->member, end, verifier->trusted, is_server);
    if (why == NULL || end->load_error != NULL || verifier->trusted == NULL ||
        !has_unloaded_ca(c, end, verifier, is_server)) {
        return why;
    }
    c->journal->runbook->unloaded_cas[verifier->member->index] =
        journal_shared(c->journal, slice_str(verifier->files->trusted.path));
    return about(c, end->files->certificate.path,
                 text_printf(c->journal->mem, "is signed by a CA that %s has not loaded",
                             verifier->member->spec->name));
}

/* Checks the certificate against those of the URLs that have TLS and lead to the member. */
static const char *check_names(const struct check *c, const struct member *m,
                               const struct parsed_end *end, const char *urls)
{
    for (struct slice rest = slice_str(urls); rest.len > 0;) {
        struct url url;
        if (url_parse(url_trim(slice_cut(&rest, ',')), &url) == 0 && url.secure &&
            cluster_member_at(c->cluster, url.host) == m->index &&
            !certificate_names(end->own, url.host)) {
            return about(c, end->files->certificate.path,
                         text_printf(c->journal->mem, "has no SAN for %s", url.host));
        }
    }
    return NULL;
}

/* A member that advertises none of its own names is reached by any of them. */
static const char *check_client_urls(const struct check *c, const struct member *m,
                                     const struct parsed_end *end)
{
    const char *urls = flag_of(m, "advertise-client-urls");
    const struct member_spec *spec = m->spec;
    if (cluster_member_of_urls(c->cluster, slice_str(urls)) == m->index) {
        return check_names(c, m, end, urls);
    }
    if (certificate_names(end->own, spec->name) ||
        (spec->dns_name != NULL && certificate_names(end->own, spec->dns_name))) {
        return NULL;
    }
    return check_names(
        c, m, end, text_printf(c->journal->mem, "https://%s:%d", spec->host, spec->client_port));
}

static void refuse(const struct check *c, const struct member *m, const char *why,
                   const char *advice)
{
    machine_refuse(m->host,
                   text_printf(c->journal->mem,
                               "Quorate cannot tell whether clients can connect to %s: %s\n%s",
                               m->spec->name, why, advice));
}

static bool is_signed_by(const struct check *c, const struct parsed_end *end,
                         const struct certificate_file *trusted)
{
    return end->own != NULL && trusted != NULL &&
           certificate_verify(end->own, trusted, true, c->now) == FLAW_NONE;
}

static const char *check_clients(const struct check *c, const struct member *m)
{
    const struct parsed_end *end = &c->ends[m->index][END_CLIENT_PORT];
    const bool has_only_tls = member_serves_only_tls(m, flag_of(m, "listen-client-urls"));
    if (has_only_tls && strstr(flag_of(m, "advertise-client-urls"), "https://") == NULL) {
        return "its advertise-client-urls lack https://";
    }
    if (end->own == NULL) {
        return NULL;
    }
    if (end->trusted == NULL && strcmp(flag_of(m, "client-cert-auth"), "true") == 0) {
        return "it has client-cert-auth, but no trusted-ca-file";
    }
    if (end->trusted != NULL && !certificate_file_has_ca(end->trusted)) {
        return "its trusted-ca-file holds no CA";
    }
    const char *why = verify(c, m, end, NULL, true);
    why = why != NULL ? why : check_client_urls(c, m, end);
    if (why != NULL || !c->tls->knows_client_ca) {
        return why;
    }
    return end->trusted != NULL ? verify_at(c, end, end, true)
                                : verify(c, m, end, c->issued_ca, true);
}

/* A client of one member has to be able to use the other one too. */
static const char *check_common_ca(const struct check *c, const struct member *from,
                                   const struct member *to)
{
    const struct parsed_end *near = &c->ends[from->index][END_CLIENT_PORT];
    const struct parsed_end *far = &c->ends[to->index][END_CLIENT_PORT];
    if (!is_signed_by(c, near, near->trusted) || is_signed_by(c, far, near->trusted) ||
        !is_signed_by(c, far, far->trusted)) {
        return NULL;
    }
    return about(c, far->files->certificate.path,
                 text_printf(c->journal->mem, "of %s is signed by a CA that the clients of %s lack",
                             to->spec->name, from->spec->name));
}

static const char *check_common_name(const struct check *c, const struct parsed_end *end,
                                     const char *allowed)
{
    for (struct slice rest = slice_str(allowed); rest.len > 0;) {
        if (certificate_has_common_name(end->own, slice_cut(&rest, ','))) {
            return NULL;
        }
    }
    return *allowed != '\0'
               ? about(c, end->files->certificate.path, "has another CN than peer-cert-allowed-cn")
               : NULL;
}

/* Checks the certificates that `owner` shows when it is dialled by `other`, and when it dials. */
static const char *check_peer(const struct check *c, const struct member *other,
                              const struct member *owner)
{
    const struct parsed_end *server = &c->ends[owner->index][END_PEER_PORT];
    const struct parsed_end *dialer = &c->ends[owner->index][END_DIALER];
    const struct parsed_end *verifier = &c->ends[other->index][END_PEER_PORT];
    const char *urls = owner->view->peer_urls != NULL
                           ? owner->view->peer_urls
                           : flag_of(owner, "initial-advertise-peer-urls");
    if (server->own == NULL || verifier->own == NULL || strstr(urls, "https://") == NULL) {
        return NULL;
    }
    dialer = dialer->own != NULL ? dialer : server;
    const char *why = verify_at(c, server, verifier, true);
    why = why != NULL ? why : check_names(c, owner, server, urls);
    if (why == NULL && verifier->trusted == NULL) { /* members have no CAs of the system */
        return text_printf(c->journal->mem, "%s has no peer-trusted-ca-file", other->spec->name);
    }
    why = why != NULL ? why : verify_at(c, dialer, verifier, false);
    why = why != NULL ? why : check_common_name(c, dialer, flag_of(other, "peer-cert-allowed-cn"));
    return why != NULL ? text_printf(c->journal->mem, "%s rejects %s, whose %s", other->spec->name,
                                     owner->spec->name, why)
                       : NULL;
}

/* All members -----------------------------------------------------------------------------------*/

/* Of two members that disagree, the one that disagrees with more others has the problem. */
static void check_pairs(const struct check *c, uint64_t members)
{
    const struct member *all = c->cluster->members;
    uint64_t opponents[SCENARIO_MEMBERS_MAX] = {0};
    const char *reasons[SCENARIO_MEMBERS_MAX] = {0};
    EACH_MEMBER (a, members) {
        EACH_MEMBER (b, members & ~bit(a)) {
            if (all[a].view->epoch != all[b].view->epoch) {
                continue;
            }
            const char *why = check_peer(c, &all[a], &all[b]);
            if (why == NULL && c->journal->phase >= RUN_SETTLING) {
                why = check_common_ca(c, &all[a], &all[b]);
            }
            if (why != NULL) {
                opponents[a] |= bit(b);
                opponents[b] |= bit(a);
                reasons[a] = reasons[a] != NULL ? reasons[a] : why;
                reasons[b] = why;
            }
        }
    }
    EACH_MEMBER (a, members) {
        c->tls->members[a].opponents = (c->tls->members[a].opponents & ~members) | opponents[a];
        EACH_MEMBER (b, opponents[a]) {
            if (__builtin_popcountll(opponents[a]) >= __builtin_popcountll(opponents[b])) {
                c->tls->members[a].peer_problem =
                    text_printf(c->journal->mem, "fails TLS handshakes: %s", reasons[a]);
            }
        }
    }
}

/* Says what the files of a member without a problem leave open, after the timeline. */
static void note_doubts(const struct check *c, const struct member *m)
{
    const struct parsed_end *end = &c->ends[m->index][END_CLIENT_PORT];
    const char *caveat = NULL;
    enum caveat_kind kind = CAVEAT_STAND_IN;
    if (*flag_of(m, "client-crl-file") != '\0' ||
        *flag_of(m, "client-cert-allowed-hostname") != '\0') {
        refuse(c, m, "it has client-crl-file or client-cert-allowed-hostname",
               "use settings without them");
    } else if (end->trusted != NULL && !c->tls->knows_client_ca) {
        refuse(c, m, "its cert-file is not signed by a valid CA of its trusted-ca-file",
               "if they trust another CA, add it to that file");
    } else if (c->issued_ca != NULL && !is_signed_by(c, end, c->issued_ca)) {
        caveat = "the script has replaced the CA, so clients need the new one";
        kind = CAVEAT_UNFINISHED;
    } else if (c->issued_ca == NULL && end->trusted == NULL) {
        caveat = "members have no trusted-ca-file, so the CA of their cert-file was not checked";
    }
    if (caveat != NULL && !c->tls->has_caveat) {
        c->tls->has_caveat = true;
        journal_add_caveat(c->journal, kind, caveat, 1);
    }
}

static void check_members(struct check *c, uint64_t members)
{
    EACH_MEMBER (i, members) {
        const struct parsed_end *end = &c->ends[i][END_CLIENT_PORT];
        c->tls->knows_client_ca =
            c->tls->knows_client_ca ||
            is_signed_by(c, end, end->trusted != NULL ? end->trusted : c->issued_ca);
        c->tls->members[i].peer_problem = NULL;
        c->journal->runbook->unloaded_cas[i] = NULL;
    }
    check_pairs(c, members);
    EACH_MEMBER (i, members) {
        const struct member *m = &c->cluster->members[i];
        struct member_tls *own = &c->tls->members[i];
        const char *why = check_clients(c, m);
        own->client_problem =
            why != NULL
                ? text_printf(c->journal->mem, "fails the TLS handshakes of clients: %s", why)
                : NULL;
        if (why == NULL && own->peer_problem == NULL && m->view->published &&
            c->ends[i][END_CLIENT_PORT].own != NULL && c->journal->phase >= RUN_SETTLING) {
            note_doubts(c, m);
        }
    }
}

void given_handshakes_check(struct given_tls *tls, int64_t now)
{
    struct cluster *cluster = tls->cluster;
    struct check c = {.tls = tls, .cluster = cluster, .journal = cluster->journal, .now = now};
    const char *issued = cluster_tls_texts(cluster, NULL).authorities;
    uint64_t members = 0;
    c.issued_ca = issued != NULL ? certificate_file_new(slice_str(issued), cluster->mem) : NULL;
    for (size_t i = 0; i < cluster->member_count; i++) {
        for (enum tls_end end = 0; end < TLS_ENDS && tls->members[i].is_read; end++) {
            c.ends[i][end] = parse(&c, i, &tls->members[i].ends[end]);
            members |= bit(i);
        }
    }
    check_members(&c, members);
    EACH_MEMBER (i, members) {
        for (enum tls_end end = 0; end < TLS_ENDS; end++) {
            certificate_file_free(c.ends[i][end].own);
            certificate_file_free(c.ends[i][end].trusted);
        }
    }
    certificate_file_free(c.issued_ca);
}
