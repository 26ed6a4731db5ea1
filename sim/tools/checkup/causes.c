/* Why a member is unavailable, and the fix that belongs to that cause. */
#include "base/text.h"
#include "base/url.h"
#include "state_impl.h"

/* Returns the line in which a peer has rejected this member's certificate; NULL: there is none. */
static const char *rejection_of(const struct profile *p, const struct profile_member *m,
                                enum log_sign sign)
{
    for (size_t i = 0; i < p->total; i++) {
        const struct member_log *log = &p->members[i].log;
        ARRAY_EACH (dial, log->dials) {
            if (dial->peer_id == m->id && dial->sign == sign && sign != SIGN_NONE) {
                return text_printf(p->mem, "%s:%zu says \"%s\"", log->path, dial->line,
                                   dial->message);
            }
        }
    }
    return NULL;
}

bool cause_is_own_certificate(const struct profile *p, const struct profile_member *m)
{
    return rejection_of(p, m, SIGN_CERTIFICATE_EXPIRED) != NULL ||
           rejection_of(p, m, SIGN_CERTIFICATE_INVALID) != NULL;
}

/* True if the log of this member objects to a certificate that another member accepts. Otherwise
 * the fault is that of the certificate, and not of this member's CA or clock. */
static bool rejects_alone(const struct profile *p, const struct profile_member *m,
                          enum log_sign sign)
{
    size_t rejected = 0;
    ARRAY_EACH (dial, m->log.dials) {
        rejected += dial->sign == sign;
    }
    for (size_t i = 0; i < p->total; i++) {
        const struct profile_member *other = &p->members[i];
        if (other != m && rejected < 2 && rejection_of(p, other, sign) != NULL) {
            return false;
        }
    }
    return true;
}

/* Returns the line of a log that shows this sign. A bad certificate is logged by whoever checks it.
 */
static const char *evidence_of(const struct profile *p, const struct profile_member *m,
                               enum log_sign sign)
{
    const char *evidence = rejection_of(p, m, sign);
    bool is_of_tls = log_sign_is_of_tls(sign);
    /* A member that rejects the certificates of its peers loses its leader, but keeps running. */
    bool runs =
        m->health != HEALTH_DOWN || (m->log.source != NULL && m->log.source->phase == LOG_STARTING);
    evidence = evidence != NULL ? evidence : m->log.rejection[sign];
    if (evidence == NULL && (!is_of_tls || (runs && rejects_alone(p, m, sign)))) {
        evidence = m->log.evidence[sign];
    }
    return evidence == NULL && m->status.sign == sign ? m->status.evidence : evidence;
}

static enum log_sign own_sign(const struct profile_member *m)
{
    if (profile_member_responds(m) || m->health == HEALTH_UNRESPONSIVE) {
        return SIGN_NONE;
    }
    if (m->disk.is_corrupt) {
        return SIGN_DATABASE_CORRUPT;
    }
    return m->disk.is_gone ? SIGN_DATA_LOST : m->log.fatal;
}

enum log_sign cause_sign(const struct profile *p, const struct profile_member *m)
{
    static const enum log_sign lasting[] = {SIGN_OPEN_FILES, SIGN_CERTIFICATE_EXPIRED,
                                            SIGN_CERTIFICATE_INVALID, SIGN_TLS_MISMATCH};
    if (own_sign(m) != SIGN_NONE) {
        return own_sign(m);
    }
    if (m->health == HEALTH_DOWN && m->disk.bytes > 0 && m->disk.free_bytes == 0) {
        return SIGN_DISK_FULL;
    }
    for (size_t i = 0; i < COUNT(lasting) && m->log.last_fatal == NULL; i++) {
        if (evidence_of(p, m, lasting[i]) != NULL) {
            return lasting[i];
        }
    }
    return SIGN_NONE;
}

bool cause_is_certificate(const struct profile *p, const struct profile_member *m)
{
    enum log_sign sign = cause_sign(p, m);
    return sign == SIGN_CERTIFICATE_EXPIRED || sign == SIGN_CERTIFICATE_INVALID;
}

bool cause_needs_replacement(const struct profile_member *m)
{
    return !m->never_joined &&
           (m->health == HEALTH_FOREIGN || log_cause_of(own_sign(m))->needs_new_data);
}

static bool is_one_address(const char *host)
{
    return host[strspn(host, "0123456789.")] == '\0' && strcmp(host, "0.0.0.0") != 0;
}

/* etcd ignores initial-advertise-peer-urls after its first start, so that flag may just be
 * outdated. The member has moved only if it does not listen at its listed URL either. */
bool cause_is_peer_url(const struct profile_member *m)
{
    const char *own = resolved_setting(m->settings, "initial-advertise-peer-urls");
    const char *listens = resolved_setting(m->settings, "listen-peer-urls");
    struct url listed;
    struct url bound;
    if (m->old_address != NULL) {
        return true;
    }
    if (own == NULL || listens == NULL || m->peer_urls == NULL ||
        urls_share_address(own, m->peer_urls) || url_parse(slice_str(m->peer_urls), &listed) != 0 ||
        url_parse(slice_str(listens), &bound) != 0) {
        return false;
    }
    return listed.port != bound.port ||
           (is_one_address(listed.host) && is_one_address(bound.host) &&
            strcmp(listed.host, bound.host) != 0);
}

const char *cause_of(const struct profile *p, const struct profile_member *m)
{
    if (cause_sign(p, m) == SIGN_NONE && m->old_address != NULL) {
        return text_printf(p->mem, "its peers still dial its old address %s", m->old_address);
    }
    if (cause_sign(p, m) == SIGN_NONE && cause_is_peer_url(m)) {
        return "the member list has another peer URL than its settings";
    }
    return log_cause_of(cause_sign(p, m))->text;
}

const char *cause_title(const struct profile *p, const struct profile_member *m)
{
    static const char *const states[] = {[HEALTH_UNKNOWN] = "is in an unknown state",
                                         [HEALTH_UP] = "is up",
                                         [HEALTH_NO_LEADER] = "runs, but has no leader",
                                         [HEALTH_UNRESPONSIVE] = "does not respond to clients",
                                         [HEALTH_DOWN] = "is unreachable",
                                         [HEALTH_UNSTARTED] = "was added, but never started",
                                         [HEALTH_FOREIGN] = "belongs to another cluster"};
    bool is_cut_off = m->health == HEALTH_NO_LEADER && p->has_leader;
    const char *state = is_cut_off ? "is cut off from the leader" : states[m->health];
    if (m->health == HEALTH_DOWN && !m->status.failed && m->log.source != NULL) {
        state = m->log.fatal != SIGN_NONE ? "cannot run" : state;
        state = m->log.source->phase == LOG_FAILED ? "has exited with an error" : state;
    }
    if (m->health == HEALTH_UNSTARTED && (m->log.source != NULL || cause_of(p, m) != NULL)) {
        state = "was added, but has never joined";
    }
    if (cause_of(p, m) == NULL) {
        return text_printf(p->mem, "%s %s", m->name, state);
    }
    return text_printf(p->mem, "%s %s: %s", m->name, state, cause_of(p, m));
}

static void quote_last_words(struct state_finding *f, const struct profile_member *m,
                             bool of_supervisor)
{
    const struct profile *p = f->advice.profile;
    struct log_last_words last = {0};
    const char *path = NULL;
    for (size_t i = 0; i < p->logs->source_count; i++) {
        const struct log_source *s = &p->logs->sources[i];
        if ((m->log.sources >> i & 1) == 0) {
            continue;
        }
        const struct log_last_words words = log_last_words(p->mem, s, of_supervisor);
        bool is_later = s->path == path ? words.line > last.line : words.time_ns >= last.time_ns;
        if (words.text != NULL && is_later) {
            last = words;
            path = s->path;
        }
    }
    if (last.text != NULL) {
        finding_explain(f, "The last line %s %s is \"%s\" (%s:%llu).",
                        of_supervisor ? "from the supervisor of" : "of", m->name, last.text, path,
                        (unsigned long long)last.line);
    }
}

void cause_quote_last_words(struct state_finding *f, const struct profile_member *m)
{
    if (m->log.sources != 0) {
        quote_last_words(f, m, false);
        quote_last_words(f, m, true);
    }
}

void cause_explain_election(struct state_finding *f)
{
    finding_explain(f, "An election looks the same while it lasts. If a member has only just "
                       "failed or restarted, repeat the checkup with new data before you act.");
}

void cause_explain(struct state_finding *f, const struct profile_member *m)
{
    const struct profile *p = f->advice.profile;
    const char *evidence = evidence_of(p, m, cause_sign(p, m));
    uint32_t missing_it = 0;
    for (size_t i = 0; i < p->count; i++) {
        if (profile_link(&p->members[i], m).disconnected) {
            missing_it |= 1U << i;
        }
    }
    if (missing_it != 0) {
        finding_explain(f, "%s has no connection to %s.", m->name, profile_names(p, missing_it));
    }
    if (evidence != NULL) {
        finding_explain(f, "%s.", evidence);
    } else if (m->old_address != NULL) {
        finding_explain(f, "%s shows that, whereas its settings have %s.", m->old_address_evidence,
                        resolved_setting(m->settings, "initial-advertise-peer-urls"));
    } else if (cause_is_peer_url(m)) {
        finding_explain(f, "The list has %s.", m->peer_urls);
    } else if (m->disk.is_gone || m->disk.is_corrupt) {
        finding_explain(f, "Its file `revision` says so.");
    } else if (m->log.last_fatal != NULL && !profile_member_responds(m)) {
        finding_explain(f, "It has exited with \"%s\", which has no known cause.",
                        log_error_text(p->mem, m->log.last_fatal));
    } else if (m->health == HEALTH_UNSTARTED && m->peer_urls != NULL) {
        finding_explain(f, "Its peer URL is %s.", m->peer_urls);
    } else if (m->health == HEALTH_DOWN && m->log.path == NULL) {
        finding_explain(f, "The log of %s may name the cause, but was not given.", m->name);
    } else if (m->health == HEALTH_DOWN) {
        finding_explain(f, "%s of %s names no known cause%s.",
                        log_unread_count(p->logs) > 0 ? "What was read of the log" : "The log",
                        m->name,
                        history_has_errors_of(p, m) ? "; its errors are listed above" : "");
    }
    if (!profile_member_available(m) && !profile_member_responds(m)) {
        cause_quote_last_words(f, m);
    }
}

/* Returns the path of a file on the member's machine, as a word for a shell; NULL: it is not set.
 */
static const char *file_of(const struct advice *a, const struct profile_member *m, const char *flag)
{
    const char *path = resolved_setting(m->settings, flag);
    if (path == NULL) {
        return NULL;
    }
    const char *host_path = settings_volume(m->settings, flag).host_path;
    return advice_quoted(a, host_path != NULL ? host_path : path);
}

static bool is_same_file(const char *a, const char *b)
{
    return a != NULL && b != NULL && strcmp(a, b) == 0;
}

void cause_advise_certificates(struct advice *a, const struct profile_member *m)
{
    const char *files[] = {file_of(a, m, "peer-cert-file"), file_of(a, m, "cert-file")};
    const char *authorities[] = {file_of(a, m, "peer-trusted-ca-file"),
                                 file_of(a, m, "trusted-ca-file")};
    size_t count = is_same_file(files[0], files[1]) ? 1 : 2;
    if (files[0] == NULL && files[1] == NULL) {
        files[0] = "\"${CERT_FILE:?}\"";
    }
    advise(a, "On %s, look at the dates, issuer, addresses and uses of its certificates.%s",
           m->name,
           m->peer_urls != NULL
               ? text_printf(a->profile->mem, " Its peers expect the host of %s.", m->peer_urls)
               : "");
    for (size_t i = 0; i < count; i++) {
        if (files[i] != NULL) {
            advise_command(a,
                           "openssl x509 -in %s -noout -ext subjectAltName,extendedKeyUsage \\\n"
                           "  -dates -issuer",
                           files[i]);
        }
    }
    bool by_kubeadm = a->profile->settings->launcher == LAUNCHER_KUBELET;
    advise(a, "On %s, %s.%s", m->name, log_cause_of(cause_sign(a->profile, m))->fix,
           by_kubeadm ? " With kubeadm, see `kubeadm certs check-expiration` and `kubeadm certs "
                        "renew NAME`."
                      : "");
    /* This fails until the certificates are replaced, and the user stops at a step that fails. */
    if ((files[0] != NULL && authorities[0] != NULL) ||
        (files[1] != NULL && authorities[1] != NULL)) {
        advise(a, "On %s, check that its CA accepts the certificates.", m->name);
    }
    for (size_t i = 0; i < COUNT(files); i++) {
        bool repeats = i == 1 && count == 1 && is_same_file(authorities[0], authorities[1]);
        if (files[i] != NULL && authorities[i] != NULL && !repeats) {
            advise_command(a, "openssl verify -CAfile %s -untrusted %s %s", authorities[i],
                           files[i], files[i]);
        }
    }
}

/* Returns false if the member needs no restart. */
static bool advise_fix(struct advice *a, const struct profile_member *m)
{
    const struct profile *p = a->profile;
    const struct log_cause *cause = log_cause_of(cause_sign(p, m));
    if (cause_is_peer_url(m) && profile_spare(p) >= 0) {
        advise(a, "Tell the cluster the peer URL that %s now has.", m->name);
        advise_peer_url_update(a, m);
    } else if (cause_is_peer_url(m)) {
        advise(a,
               "Give %s its old peer address %s again, on its machine and in listen-peer-urls. "
               "`etcdctl member update` can change it only once there is a quorum.",
               m->name, m->old_address != NULL ? m->old_address : m->peer_urls);
    } else if (cause_is_certificate(p, m)) {
        cause_advise_certificates(a, m);
    } else if (m->never_joined && (cause->fix == NULL || cause->needs_new_data)) {
        return true;
    } else if (cause->fix != NULL) {
        advise(a, "On %s, %s.", m->name, cause->fix);
        return !cause->needs_new_data;
    } else if (m->health == HEALTH_NO_LEADER) {
        advise(a,
               "Restore the network between %s (%s) and its peers, in both directions: check "
               "firewalls, routes and DNS. It rejoins by itself; keep its data.",
               m->name, m->peer_urls != NULL ? m->peer_urls : "its peer URL");
        return false;
    } else if (m->log.last_fatal != NULL ||
               (m->log.source != NULL && m->log.source->phase == LOG_FAILED)) {
        advise(a, "On %s, fix the error that its log ends with. Keep its data directory.", m->name);
    } else {
        advise(a,
               "Check that the machine of %s runs, that no firewall blocks its ports, and that its "
               "data directory is there: with an empty one it could found a second cluster.",
               m->name);
    }
    return true;
}

void cause_advise(struct advice *a, const struct profile_member *m)
{
    const struct profile *p = a->profile;
    /* A member with data ignores the settings of a joiner, so they do no harm. */
    bool may_be_new = p->count == 2 && !p->has_leader && !m->has_started && m->log.source == NULL &&
                      !profile_member_responds(m);
    if (!advise_fix(a, m)) {
        return;
    }
    if (m->never_joined || may_be_new) {
        advise_first_join(a, m);
    } else {
        advise_stop_and_start(a, m);
    }
}
