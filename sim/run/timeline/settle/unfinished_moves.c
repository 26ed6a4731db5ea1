/* Finds the members whose move to another address the timeline has left unfinished. A move has two
 * steps, `member update` and a start at the new address, and either may come first. In between, no
 * snapshot reaches the member, so the settle phase lets it listen on both addresses. Repeating the
 * update would not do: its outcome may be unknown, and it may need this member for its quorum. */
#include "base/each.h"
#include "base/text.h"
#include "journal/rule_results.h"
#include "pb/rpc.pb-c.h"
#include "settle_impl.h"

enum announcement {
    NOT_REQUESTED,
    REQUESTED,
    CONFIRMED
};

static bool names_address(char *const *urls, size_t count, const char *part)
{
    for (size_t i = 0; i < count; i++) {
        if (strstr(urls[i], part) != NULL) {
            return true;
        }
    }
    return false;
}

/* Returns whether the cluster was told that a member has this address. */
static enum announcement announcement_of(struct journal *journal, const char *address)
{
    const char *part = text_printf(journal->mem, "//%s:", address);
    enum announcement found = NOT_REQUESTED;
    ARRAY_EACH (call, journal->calls.calls) {
        Etcdserverpb__MemberUpdateRequest *update =
            call->method == METHOD_MEMBER_UPDATE && call_is_own(call)
                ? call_request(call, journal->mem)
                : NULL;
        if (update == NULL) {
            continue;
        }
        if (found != CONFIRMED && names_address(update->peerurls, update->n_peerurls, part)) {
            found = call->end == CALL_END_OK ? CONFIRMED : REQUESTED;
        }
        pb_free(journal->mem, &update->base);
    }
    return found;
}

void moves_find_unfinished(struct timeline *t)
{
    for (size_t i = 0; i < t->member_count && journal_can(t->journal, CAN_MOVE_MEMBERS); i++) {
        struct member *m = &t->members[i];
        if (m->host == NULL || m->spec->dns_name != NULL) {
            continue;
        }
        const char *address = m->address != NULL
                                  ? m->address
                                  : text_printf(t->journal->mem, MOVED_PREFIX "%zu", i + 1);
        enum announcement told = announcement_of(t->journal, address);
        bool was_drawn = m->address != NULL && slice_starts_with(slice_str(address), MOVED_PREFIX);
        if (told == CONFIRMED ? m->address == NULL : told == REQUESTED || was_drawn) {
            member_move_address(m, address);
            if (!m->has_both_addresses) {
                rule_exempted(t->journal, RULE_SETTLE, EXEMPTION_UNFINISHED_MOVE);
            }
            m->has_both_addresses = true;
        }
    }
}
