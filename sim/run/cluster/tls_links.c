/* What certificates do to links, as facts for the checkers and as rows of the story.
 *
 * Certificates are only checked in a handshake. So two processes that could once connect may keep
 * their connections, and fail whenever they need another one: such a link is faulty, and the oracle
 * demands nothing. Between processes that never could, the link is cut. Probes and commands connect
 * anew, so they do not reach a member from the moment at which a handshake fails. */
#include "base/text.h"
#include "impl.h"
#include "tls_state.h"

static bool accepts(unsigned trusted, const struct tls_party *other)
{
    return !other->expired && (trusted & 1U << other->signer) != 0;
}

static bool can_connect(const struct tls_party *a, const struct tls_party *b)
{
    return accepts(a->trusts, b) && accepts(b->trusts, a);
}

static bool may_connect(const struct tls_party *a, const struct tls_party *b)
{
    return accepts(a->may_trust, b) && accepts(b->may_trust, a);
}

/* False in the simulator, where only applications have TLS. The facts about links concern the
 * built-in clients. */
static bool has_clients(const struct cluster *cluster)
{
    return cluster->journal->s->tls == TLS_ALL;
}

void tls_note_links(struct cluster *cluster)
{
    struct tls_party *parties = cluster->tls->members;
    uint64_t running = journal_running(cluster->journal);
    for (size_t a = 0; a < cluster->member_count; a++) {
        for (size_t b = 0; b < cluster->member_count && (running & bit(a)) != 0; b++) {
            bool connects = (running & bit(b)) != 0 && may_connect(&parties[a], &parties[b]);
            parties[a].linked |= connects ? bit(b) : 0;
        }
    }
}

bool tls_is_sound(const struct cluster *cluster)
{
    const struct cluster_tls *tls = cluster->tls;
    bool clients = journal_clients_have_tls(cluster->journal);
    unsigned trusted = clients ? tls->clients.trusts : ~0U;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct tls_party *party = &tls->members[i];
        const struct member *m = &cluster->members[i];
        trusted &= m->host == NULL ? ~0U : m->view->running ? party->trusts : party->listed;
    }
    bool sound = !clients || accepts(trusted, &tls->clients);
    for (size_t i = 0; i < cluster->member_count; i++) {
        sound = sound && (cluster->members[i].host == NULL || accepts(trusted, &tls->members[i]));
    }
    return sound;
}

/* The story -------------------------------------------------------------------------------------*/

/* Returns the members that run, or are down for now. */
static uint64_t present_members(const struct cluster *cluster)
{
    uint64_t set = journal_running(cluster->journal);
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct member_view *m = cluster->members[i].view;
        set |= m->ever_started && config_has(&cluster->journal->newest, m->id) ? bit(i) : 0;
    }
    return set;
}

static const char *names_of(const struct cluster *cluster, struct tls_owners owners)
{
    struct buf text = {.mem = cluster->mem};
    for (size_t i = 0; i < cluster->member_count; i++) {
        if ((owners.members & bit(i)) != 0) {
            buf_printf(&text, "%s%s", text_comma(text.len), cluster->members[i].spec->name);
        }
    }
    buf_add_str(&text, !owners.clients ? "" : text.len > 0 ? ", clients" : "clients");
    return buf_cstr(&text);
}

/* Shows who refuses the party's certificate, and returns true, if that has changed. */
static bool tell(struct cluster *cluster, struct tls_party *party, const char *name,
                 struct tls_owners others)
{
    const struct cluster_tls *tls = cluster->tls;
    struct tls_owners refusers = {0, others.clients && !accepts(tls->clients.trusts, party)};
    for (size_t i = 0; i < cluster->member_count; i++) {
        refusers.members |= accepts(tls->members[i].trusts, party) ? 0 : others.members & bit(i);
    }
    if (refusers.members == party->refusers.members &&
        refusers.clients == party->refusers.clients) {
        return false;
    }
    party->refusers = refusers;
    struct journal *journal = cluster->journal;
    /* Members load their certificate for each handshake. An application may hold an earlier one. */
    const char *accepted = party == &tls->clients && party->has_revoked
                               ? "new certificate is accepted; those before the expiry are not"
                               : "certificate is accepted again";
    const char *text = refusers.members == 0 && !refusers.clients ? accepted
                       : party->expired
                           ? "certificate has expired: no new connections"
                           : text_printf(journal->mem, "certificate is not trusted by %s",
                                         names_of(cluster, refusers));
    if (others.members != 0 || others.clients) {
        journal_add_row(journal, ROW_PLAIN, name, text);
    }
    return true;
}

/* Replaces the fault in the journal by one for the present refusals. */
static void note_fault(struct cluster *cluster)
{
    struct cluster_tls *tls = cluster->tls;
    struct journal *journal = cluster->journal;
    struct tls_owners refused = {0, tls->clients.refusers.members != 0};
    uint64_t client_links = tls->clients.refusers.members;
    bool cuts_links = has_clients(cluster);
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct tls_owners *by = &tls->members[i].refusers;
        refused.members |= by->members != 0 || by->clients ? bit(i) : 0;
        client_links |= by->clients ? bit(i) : 0;
        cuts_links = cuts_links || by->members != 0;
    }
    if (tls->fault != SIZE_MAX) {
        journal->faults.items[tls->fault].to_ns = journal_now(journal);
        tls->fault = SIZE_MAX;
    }
    if (refused.members != 0 || refused.clients) {
        struct fault *fault =
            journal_add_fault(journal, "certificates", "certificate", names_of(cluster, refused));
        if (cuts_links) { /* else it only hits applications, which have to recover from it */
            fault->effects = CUTS_LINKS;
            fault->link_ends[0] = fault->link_ends[1] = UINT64_MAX;
            fault->client_links = has_clients(cluster) ? client_links : 0;
        }
        tls->fault = journal->faults.count - 1;
    }
}

static void tell_changes(struct cluster *cluster)
{
    struct cluster_tls *tls = cluster->tls;
    uint64_t present = present_members(cluster);
    const bool with_clients = journal_clients_have_tls(cluster->journal);
    bool changed = false;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct tls_owners others = {present & ~bit(i), with_clients};
        changed |= tell(cluster, &tls->members[i], cluster->members[i].spec->name,
                        (present & bit(i)) != 0 ? others : (struct tls_owners){0});
    }
    if (with_clients) {
        changed |= tell(cluster, &tls->clients, "clients", (struct tls_owners){present, false});
    }
    if (changed) {
        note_fault(cluster);
    }
}

/* The facts -------------------------------------------------------------------------------------*/

/* Returns true if it is not known whether one of the member's links works. */
static bool survey_member(const struct cluster *cluster, size_t index, uint64_t running)
{
    const struct cluster_tls *tls = cluster->tls;
    const struct tls_party *party = &tls->members[index];
    struct member_view *view = cluster->members[index].view;
    bool doubtful = false;
    for (size_t k = 0; k < cluster->member_count; k++) {
        if (k != index && (running & bit(k)) != 0 && !can_connect(party, &tls->members[k])) {
            view->plain_to &= ~bit(k);
            view->open_to &= party->linked | ~bit(k);
            doubtful = doubtful || (party->linked & bit(k)) != 0;
        }
    }
    if (has_clients(cluster) && !can_connect(party, &tls->clients)) {
        view->reached = view->reached && may_connect(party, &tls->clients);
        doubtful = doubtful || view->reached;
    }
    return doubtful;
}

void tls_survey(struct cluster *cluster)
{
    uint64_t running = journal_running(cluster->journal);
    bool doubtful = false;
    tls_note_links(cluster);
    for (size_t i = 0; i < cluster->member_count; i++) {
        doubtful |= (running & bit(i)) != 0 && survey_member(cluster, i, running);
    }
    cluster->journal->bad_link_count += doubtful;
    cluster->journal->bad_link_count -= cluster->tls->doubtful;
    cluster->tls->doubtful = doubtful;
    tell_changes(cluster);
}
