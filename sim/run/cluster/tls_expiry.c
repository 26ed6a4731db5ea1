/* Makes an expiry hit the certificates that programs have already loaded.
 *
 * The end of a certificate is fixed when it is issued, but a step may come at any time, or never.
 * So an expiry puts an expired certificate into the file, and revokes the earlier ones. Members
 * read their revocation list after each handshake, and close the connection if it names the other
 * side.
 */
#include "impl.h"
#include "tls_state.h"

/* Only these runs pay for the lists. An application or a person can add steps later. */
static bool may_expire(const struct journal *journal)
{
    const struct scenario *s = journal->s;
    for (size_t i = 0; i < s->step_count; i++) {
        const struct action *a = &s->steps[i].action;
        if (a->kind == ACTION_TLS && a->tls.change == TLS_EXPIRE) {
            return true;
        }
    }
    return s->control || journal->options.console != NULL;
}

static void write_lists(struct cluster *cluster)
{
    struct cluster_tls *tls = cluster->tls;
    const struct key_owner issuer = tls_authority(cluster, AUTHORITY_OLD);
    struct buf list = {.mem = cluster->mem};
    revocation_list_write(&issuer, tls->revoked.items, tls->revoked.count, &list);
    for (size_t i = 0; i < cluster->member_count; i++) {
        const char **path = &tls->members[i].revocation_list;
        if (cluster->members[i].host != NULL) {
            *path = platform_give_file(cluster->platform, cluster->members[i].host, "expired.crl",
                                       buf_slice(&list), *path != NULL);
        }
    }
    buf_fini(&list);
}

void tls_expiry_init(struct cluster *cluster)
{
    if (may_expire(cluster->journal)) {
        write_lists(cluster);
    }
}

static void revoke_all(struct cluster *cluster, struct tls_party *party)
{
    for (size_t i = 0; i < party->unexpired.count; i++) {
        *PUSH(cluster, cluster->tls->revoked) = party->unexpired.items[i];
    }
    party->unexpired.count = 0;
    party->has_revoked = true;
}

void tls_expire_held(struct cluster *cluster, struct tls_owners owners)
{
    for (size_t i = 0; i < cluster->member_count; i++) {
        if ((owners.members & bit(i)) != 0) {
            revoke_all(cluster, &cluster->tls->members[i]);
        }
    }
    if (owners.clients) {
        revoke_all(cluster, &cluster->tls->clients);
    }
    write_lists(cluster);
}

const char *tls_revocation_list(const struct member *m)
{
    return m->cluster->tls->members[m->index].revocation_list;
}
