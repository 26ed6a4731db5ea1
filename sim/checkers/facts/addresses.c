/* Follows the peer URLs of members through `member update`, and their addresses through starts. A
 * member whose peer URL is replaced loses its links, and messages with them. While the others have
 * no URL at which it listens, it has links only because it dials them itself, so two such members
 * have none. */
#include "base/fmt.h"
#include "impl.h"
#include "pb/rpc.pb-c.h"

#define URL_BYTES 64

/* Returns the URL at which the others reach the member. A name in DNS may follow a move. */
static const char *own_url(const struct member_view *m, char text[URL_BYTES])
{
    if (m->moved_to == NULL || m->spec->listen_url != NULL) {
        return m->spec->peer_url;
    }
    fmt(text, URL_BYTES, "%.*s://%s:%d", (int)strcspn(m->spec->peer_url, ":"), m->spec->peer_url,
        m->moved_to, (int)m->spec->peer_port);
    return text;
}

/* True if the cluster lists the URL for the member. */
static bool lists(const struct facts *facts, size_t member, const char *url)
{
    const Etcdserverpb__MemberUpdateRequest *update = facts->following->addresses[member].update;
    /* A member that was added again has the URL of its addition. */
    update = update != NULL && update->id == facts->journal->members[member].id ? update : NULL;
    for (size_t i = 0; update != NULL && i < update->n_peerurls; i++) {
        if (strcmp(update->peerurls[i], url) == 0) {
            return true;
        }
    }
    return update == NULL && strcmp(facts->journal->members[member].spec->peer_url, url) == 0;
}

bool facts_move_is_in_doubt(const struct facts *facts, size_t member)
{
    const struct address *address = &facts->following->addresses[member];
    if (facts->journal->members[member].moved_to == NULL || address->update == NULL) {
        return false;
    }
    enum call_end end = facts->journal->calls.calls.items[address->call].end;
    return end != CALL_END_OK && end != CALL_END_NONE;
}

/* Returns true if the member is misaddressed, or was until now. */
static bool look_at(struct facts *facts, size_t member)
{
    struct journal *journal = facts->journal;
    uint64_t *set = &facts->following->misaddressed;
    char text[URL_BYTES];
    bool was = (*set & bit(member)) != 0;
    const struct member_view *m = &journal->members[member];
    bool is = m->misaddressed || (!m->scripted && !lists(facts, member, own_url(m, text))) ||
              facts_move_is_in_doubt(facts, member);
    *set = is ? *set | bit(member) : *set & ~bit(member);
    periods_note(&facts->members[member].misaddressed, journal->mem, journal_now(journal), is);
    return was || is;
}

void addresses_survey(struct facts *facts)
{
    for (size_t i = 0; i < facts->journal->member_count; i++) {
        const struct member_view *m = &facts->journal->members[i];
        struct address *address = &facts->following->addresses[i];
        const bool was_updated_by_others =
            address->update == NULL && address->urls != NULL && address->urls != m->peer_urls;
        address->urls = m->peer_urls;
        if (m->moved_to != NULL || m->peer_urls != NULL) {
            look_at(facts, i);
        }
        if (was_updated_by_others) {
            facts_disturbed(facts, bit(i));
        }
    }
}

void addresses_update(struct facts *facts)
{
    struct journal *journal = facts->journal;
    struct following *f = facts->following;
    for (; f->calls_seen < journal->calls.calls.count; f->calls_seen++) {
        const struct call *call = &journal->calls.calls.items[f->calls_seen];
        if (!call_is_own(call) || call->method != METHOD_MEMBER_UPDATE ||
            call->end == CALL_END_ERROR) {
            continue;
        }
        Etcdserverpb__MemberUpdateRequest *request = call_request(call, journal->mem);
        size_t i = journal_find_member(journal, request->id);
        if (i != SIZE_MAX) {
            f->addresses[i].update = request;
            f->addresses[i].call = f->calls_seen;
            if (look_at(facts, i)) {
                facts_disturbed(facts, bit(i));
            }
        }
    }
}

void addresses_finish(struct facts *facts)
{
    const struct call_log *log = &facts->journal->calls;
    for (size_t i = 0; i < facts->journal->member_count; i++) {
        const struct address *address = &facts->following->addresses[i];
        struct periods *p = &facts->members[i].misaddressed;
        /* The update that seemed to correct the URL may have had no effect. */
        if (p->count > 0 && address->update != NULL &&
            log->calls.items[address->call].end != CALL_END_OK) {
            p->items[p->count - 1].to_ns = NOT_YET_NS;
        }
    }
}
