/* Answers of the service Cluster. Each member answers from its own state, which may be old, so they
 * are compared with their requests and with each other. */
#include <strings.h>

#include "verifier.h"

struct lists {
    struct verifier *verifier;
    struct map variants;
    ARRAY(const Etcdserverpb__MemberUpdateRequest *) updates; /* all that were sent */
};

struct member_list {
    Etcdserverpb__Member *const *items;
    size_t count;
};

static const Etcdserverpb__Member *find(struct member_list list, uint64_t id)
{
    for (size_t i = 0; i < list.count; i++) {
        if (list.items[i]->id == id) {
            return list.items[i];
        }
    }
    return NULL;
}

static const char *joined(struct verifier *a, char *const *urls, size_t count)
{
    struct buf text = {.mem = a->scratch};
    for (size_t i = 0; i < count; i++) {
        buf_printf(&text, "%s%s", i > 0 ? "," : "", urls[i]);
    }
    return buf_cstr(&text);
}

/* True if the member has the requested URLs. Members sort them, and may change their case. */
static bool has_urls(const Etcdserverpb__Member *m, char *const *urls, size_t count)
{
    size_t found = 0;
    for (size_t i = 0; i < count; i++) {
        size_t k = 0;
        while (k < m->n_peerurls && strcasecmp(m->peerurls[k], urls[i]) != 0) {
            k++;
        }
        found += k < m->n_peerurls;
    }
    return found == count && m->n_peerurls == count;
}

static bool share_url(const Etcdserverpb__Member *a, const Etcdserverpb__Member *b)
{
    for (size_t n = 0; n < a->n_peerurls * b->n_peerurls; n++) {
        if (strcmp(a->peerurls[n / b->n_peerurls], b->peerurls[n % b->n_peerurls]) == 0) {
            return true;
        }
    }
    return false;
}

static void check_member(struct lists *l, const struct exchange *x, const Etcdserverpb__Member *m)
{
    struct verifier *a = l->verifier;
    size_t starts = verifier_starts(a, m->id);
    bool updated = a->other_writers;
    for (size_t i = 0; i < l->updates.count; i++) {
        const Etcdserverpb__MemberUpdateRequest *update = l->updates.items[i];
        updated =
            updated || (update->id == m->id && has_urls(m, update->peerurls, update->n_peerurls));
    }
    if (m->id == 0 || m->n_peerurls == 0 || (m->autopromote && !m->islearner)) {
        verifier_fail(a, RULE_WRONG_FIELD, x, NULL,
                      "a member has no ID or no peer URL, or is a voter with autoPromote");
    }
    if (!updated) {
        verifier_variant(a, &l->variants, x, m->id, "peer URLs",
                         joined(a, m->peerurls, m->n_peerurls), 1);
    }
    if (m->islearner) {
        verifier_variant(a, &l->variants, x, m->id, "autoPromote",
                         m->autopromote ? "true" : "false", 1);
    }
    /* Until a member has published both, it has no name, or one that the others have given it. */
    if (*m->name != '\0' && m->n_clienturls > 0) {
        verifier_variant(a, &l->variants, x, m->id, "name", m->name, starts);
    }
    if (m->n_clienturls > 0) {
        verifier_variant(a, &l->variants, x, m->id, "client URLs",
                         joined(a, m->clienturls, m->n_clienturls), starts);
    }
}

static const char *mistake_of_addition(const struct unpacked *u, struct member_list list)
{
    const Etcdserverpb__MemberAddRequest *request = u->request;
    const Etcdserverpb__Member *added = ((Etcdserverpb__MemberAddResponse *)u->response)->member;
    if (added == NULL || added->islearner != request->islearner || find(list, added->id) == NULL ||
        !has_urls(added, request->peerurls, request->n_peerurls) || *added->name != '\0' ||
        (added->autopromote && !request->autopromote)) {
        return "the new member is not listed, or is not the requested one";
    }
    return NULL;
}

/* Returns what is wrong with the list as an answer to its request, or NULL. */
static const char *mistake_of(const struct exchange *x, const struct unpacked *u,
                              struct member_list list)
{
    /* The requests for one member begin with its ID. */
    const Etcdserverpb__MemberRemoveRequest *request = u->request;
    const Etcdserverpb__Member *self = find(list, x->member);
    for (size_t i = 0; i < list.count; i++) {
        if (find(list, list.items[i]->id) != list.items[i]) {
            return "a member is listed twice";
        }
        for (size_t k = 0; k < i; k++) {
            if (share_url(list.items[i], list.items[k])) {
                return "two members have the same peer URL";
            }
        }
    }
    if (self != NULL && (*self->name == '\0' || self->n_clienturls == 0)) {
        return "a member that serves clients lists itself as not started";
    }
    switch (x->call->method) {
    case METHOD_MEMBER_ADD: return mistake_of_addition(u, list);
    case METHOD_MEMBER_REMOVE:
        return find(list, request->id) != NULL ? "the removed member is still listed" : NULL;
    case METHOD_MEMBER_PROMOTE:
        return find(list, request->id) != NULL && find(list, request->id)->islearner
                   ? "the promoted member is still a learner"
                   : NULL;
    default: return NULL;
    }
}

static struct member_list list_of(const struct exchange *x, const void *response)
{
    const Etcdserverpb__MemberAddResponse *added = response;
    const Etcdserverpb__MemberListResponse *other = response; /* all others have this form */
    return x->call->method == METHOD_MEMBER_ADD
               ? (struct member_list){added->members, added->n_members}
               : (struct member_list){other->members, other->n_members};
}

void verifier_members(struct verifier *a)
{
    struct lists l = {.verifier = a};
    struct unpacked u;
    map_init(&l.variants, a->mem);
    VERIFIER_EACH (x, a) {
        if (x->call->method == METHOD_MEMBER_UPDATE && x->call->sent_order != CALL_NONE) {
            *ARRAY_PUSH(a->mem, l.updates) = call_request(x->call, a->mem);
        }
    }
    VERIFIER_EACH (x, a) {
        enum call_method method = x->call->method;
        if (x->outcome != OUTCOME_OK || method < METHOD_MEMBER_ADD ||
            method > METHOD_MEMBER_PROMOTE) {
            continue;
        }
        verifier_unpack(a, x, &u);
        struct member_list list = list_of(x, u.response);
        const char *mistake = mistake_of(x, &u, list);
        if (mistake != NULL) {
            verifier_fail(a, RULE_WRONG_FIELD, x, NULL, "%s", mistake);
        } else if (method == METHOD_MEMBER_ADD) {
            const Etcdserverpb__Member *m = ((Etcdserverpb__MemberAddResponse *)u.response)->member;
            verifier_variant(a, &l.variants, x, m->id, "peer URLs",
                             joined(a, m->peerurls, m->n_peerurls), 1);
            check_member(&l, x, m);
        }
        for (size_t i = 0; i < list.count; i++) {
            check_member(&l, x, list.items[i]);
        }
    }
}
