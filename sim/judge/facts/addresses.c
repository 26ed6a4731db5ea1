/* Follows the peer URLs of members through `member update`. A member whose peer URL is replaced
 * loses its links, and messages with them. While the others have a URL at which it does not listen,
 * it has links only because it dials them itself, so two such members have none. */
#include "impl.h"
#include "pb/rpc.pb-c.h"

static bool has_url(const Etcdserverpb__MemberUpdateRequest *request, const char *url)
{
    for (size_t i = 0; i < request->n_peerurls; i++) {
        if (strcmp(request->peerurls[i], url) == 0) {
            return true;
        }
    }
    return false;
}

void addresses_update(struct facts *facts)
{
    struct journal *journal = facts->journal;
    for (; facts->following->calls_seen < journal->calls.calls.count;
         facts->following->calls_seen++) {
        const struct call *call = &journal->calls.calls.items[facts->following->calls_seen];
        if (call->method != METHOD_MEMBER_UPDATE || call->end == CALL_END_ERROR) {
            continue;
        }
        Etcdserverpb__MemberUpdateRequest *request = call_request(call, journal->mem);
        size_t i = journal_find_member(journal, request->id);
        if (i != SIZE_MAX) {
            bool wrong = !has_url(request, journal->members[i].spec->peer_url);
            bool changes = wrong || (facts->following->misaddressed & bit(i)) != 0;
            facts->following->misaddressed = wrong ? facts->following->misaddressed | bit(i)
                                                   : facts->following->misaddressed & ~bit(i);
            if (changes) {
                facts->readdressed = true;
                facts_disturbed(facts, bit(i));
            }
        }
        pb_free(journal->mem, &request->base);
    }
}
