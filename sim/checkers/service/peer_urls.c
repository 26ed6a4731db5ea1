/* What the peer URLs in additions and updates of members allow as an answer. */
#include <strings.h>

#include "base/url.h"
#include "impl.h"
#include "pb/rpc.pb-c.h"

struct urls {
    char *const *items;
    size_t count;
};

static struct urls urls_of(const struct call *call, const void *request)
{
    const Etcdserverpb__MemberAddRequest *add = request;
    const Etcdserverpb__MemberUpdateRequest *update = request;
    return call->method == METHOD_MEMBER_ADD ? (struct urls){add->peerurls, add->n_peerurls}
                                             : (struct urls){update->peerurls, update->n_peerurls};
}

static bool share_url(struct urls a, struct urls b)
{
    for (size_t n = 0; n < a.count * b.count; n++) {
        struct slice x = url_trim(slice_str(a.items[n / b.count]));
        struct slice y = url_trim(slice_str(b.items[n % b.count]));
        if (x.len == y.len && strncasecmp((const char *)x.ptr, (const char *)y.ptr, x.len) == 0) {
            return true;
        }
    }
    return false;
}

bool peer_urls_are_valid(const struct journal *journal, const struct call *call)
{
    ProtobufCMessage *request = call_request(call, journal->mem);
    struct urls urls = urls_of(call, request);
    bool valid = false;
    for (size_t i = 0; i < journal->member_count && urls.count == 1; i++) {
        const struct member_spec *spec = journal->members[i].spec;
        valid = valid || (spec->startable && strcmp(urls.items[0], spec->peer_url) == 0);
    }
    pb_free(journal->mem, request);
    return valid;
}

/* True unless the URL may be SCHEME://HOST:PORT with a scheme that etcd knows. */
static bool is_malformed(struct slice url)
{
    bool controls = false;
    for (size_t i = 0; i < url.len; i++) {
        controls = controls || url.ptr[i] < ' ' || url.ptr[i] == 0x7F;
    }
    static const char *const schemes[] = {"http://", "https://", "unix://", "unixs://"};
    for (size_t i = 0; i < sizeof(schemes) / sizeof(schemes[0]); i++) {
        size_t len = strlen(schemes[i]);
        if (url.len >= len && strncasecmp((const char *)url.ptr, schemes[i], len) == 0) {
            struct slice host = slice_from(url, len);
            return controls || slice_find(host, '/') >= 0 || slice_find(host, ':') < 0;
        }
    }
    return true;
}

bool peer_urls_are_malformed(const struct journal *journal, const struct call *call)
{
    if (call->method != METHOD_MEMBER_ADD && call->method != METHOD_MEMBER_UPDATE) {
        return false;
    }
    ProtobufCMessage *request = call_request(call, journal->mem);
    struct urls urls = urls_of(call, request);
    bool malformed = urls.count == 0;
    for (size_t i = 0; i < urls.count; i++) {
        malformed = malformed || is_malformed(url_trim(slice_str(urls.items[i])));
    }
    pb_free(journal->mem, request);
    return malformed;
}

/* Returns the member in the list of an answer, or NULL. */
static const Etcdserverpb__Member *find_listed(const struct call *call, const void *response,
                                               member_id_t id)
{
    const Etcdserverpb__MemberAddResponse *added = response;
    const Etcdserverpb__MemberListResponse *list = response; /* all other lists have this form */
    bool adds = call->method == METHOD_MEMBER_ADD;
    for (size_t i = 0; response != NULL && i < (adds ? added->n_members : list->n_members); i++) {
        const Etcdserverpb__Member *m = adds ? added->members[i] : list->members[i];
        if (m->id == id) {
            return m;
        }
    }
    return NULL;
}

/* A member has the URLs that a list shows before its first update, or those of an update. */
bool peer_urls_may_collide(const struct journal *journal, const struct call *call, member_id_t id)
{
    ProtobufCMessage *request = call_request(call, journal->mem);
    struct urls wanted = urls_of(call, request);
    int64_t listed_ns = INT64_MAX;
    int64_t updated_ns = INT64_MAX;
    bool collides = journal->epochs.count > 1;
    for (size_t i = 0; i < journal->calls.calls.count && !collides; i++) {
        const struct call *other = &journal->calls.calls.items[i];
        if (other->method < METHOD_MEMBER_ADD || other->method > METHOD_MEMBER_PROMOTE) {
            continue;
        }
        if (other->method == METHOD_MEMBER_UPDATE) {
            Etcdserverpb__MemberUpdateRequest *update = call_request(other, journal->mem);
            collides = update->id == id && share_url(urls_of(other, update), wanted);
            updated_ns =
                update->id == id && other->sent_ns < updated_ns ? other->sent_ns : updated_ns;
            pb_free(journal->mem, &update->base);
        }
        ProtobufCMessage *response = call_response(other, journal->mem);
        const Etcdserverpb__Member *m = find_listed(other, response, id);
        if (m != NULL) {
            collides = collides || share_url((struct urls){m->peerurls, m->n_peerurls}, wanted);
            listed_ns = other->end_ns < listed_ns ? other->end_ns : listed_ns;
        }
        pb_free(journal->mem, response);
    }
    pb_free(journal->mem, request);
    return collides || listed_ns >= updated_ns;
}
