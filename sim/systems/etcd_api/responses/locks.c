/* A client holds a lock, or leads an election, while its key is the oldest one of the name. Each
 * answer that says so needs a revision at which that was possible. */
#include "base/macros.h"
#include "base/ordered.h"
#include "deviation.h"
#include "fields.h"
#include "keys.h"
#include "leases.h"
#include "pb/election.pb-c.h"
#include "pb/lock.pb-c.h"

/* An answer which says that a key was the oldest one, at `revision` or earlier. */
struct victory {
    const struct exchange *by;
    struct model_range rivals;
    struct model_key *key;
    int64_t revision;
    int64_t created; /* the key was not created before this revision */
    bool ended;      /* the key was gone before the answer */
};

struct victories {
    struct victory *items;
    size_t count;
    size_t cap;
};

static void campaign_won(struct verifier *a, const struct exchange *x, const struct unpacked *u)
{
    const V3electionpb__CampaignRequest *request = u->request;
    const V3electionpb__LeaderKey *got = ((V3electionpb__CampaignResponse *)u->response)->leader;
    if (got == NULL || got->rev < 2 || got->rev > x->revision) {
        verifier_fail(a, RULE_WRONG_FIELD, x, NULL,
                      "the leader's key has no possible create revision");
        return;
    }
    V3electionpb__LeaderKey expected = *got;
    expected.name = request->name;
    expected.key = u->op->request_put->key;
    expected.lease = request->lease;
    const char *difference = fields_difference(a->scratch, &expected, got);
    if (difference != NULL) {
        verifier_fail(a, RULE_WRONG_FIELD, x, NULL, "leader.%s", difference);
        return;
    }
    Mvccpb__KeyValue *kv = model_message(a->scratch, &mvccpb__key_value__descriptor);
    kv->key = got->key;
    kv->create_revision = kv->mod_revision = got->rev;
    kv->version = 1;
    key_shown(a, x, kv, OPEN_VALUE | OPEN_LEASE, got->rev);
}

/* True if all unresolved puts of the key have leases that are gone at this revision. */
static bool has_only_expired_puts(struct verifier *a, struct model_key *key, int64_t revision)
{
    const struct pending_list *puts =
        key_of(key)->pending != NULL ? &key_of(key)->pending->puts : NULL;
    for (size_t i = 0; puts != NULL && i < puts->count; i++) {
        const int64_t lease = puts->items[i].lease;
        if (lease == 0 || (puts->items[i].open & OPEN_LEASE) != 0 ||
            lease_may_exist(a, lease, verifier_span_of_revision(a, revision))) {
            return false;
        }
    }
    return puts != NULL && puts->count > 0;
}

void verifier_lock_granted(struct verifier *a, const struct exchange *x, const struct unpacked *u)
{
    const Etcdserverpb__PutRequest *put = u->op->request_put;
    struct model_key *key = model_key(&a->model, pb_slice(put->key));
    if (x->call->method == METHOD_CAMPAIGN) {
        campaign_won(a, x, u);
    } else if (put->lease == 0 ||
               !slice_eq(pb_slice(((V3lockpb__LockResponse *)u->response)->key), key->name)) {
        verifier_fail(a, RULE_WRONG_FIELD, x, NULL,
                      "the key of a lock is not its name and its lease");
    } else if (version_at(key, x->revision) == NULL && key_doubt(a, key, x->revision) != 0 &&
               !has_only_expired_puts(a, key, x->revision)) {
        const struct pending_list *puts = &key_of(key)->pending->puts;
        struct version *v =
            version_of(model_insert(&a->model, key, revision_at(a, x->revision)->last_gap));
        v->base.version = 1;
        v->base.lease = put->lease;
        v->open = OPEN_ORIGIN | OPEN_VALUE | OPEN_REVISION;
        for (size_t i = 0; i < puts->count; i++) {
            v->open |= puts->items[i].lease != put->lease || a->other_writers ? OPEN_LEASE : 0;
        }
    }
}

static bool may_exist(struct verifier *a, const struct victory *won, int64_t revision)
{
    const struct version *v = version_at(won->key, revision);
    const bool is_lock = won->by->call->method == METHOD_LOCK;
    if ((key_doubt(a, won->key, revision) & MAY_BE_PUT) != 0 &&
        !(is_lock && has_only_expired_puts(a, won->key, revision))) {
        return true;
    }
    return v != NULL && (v->base.lease == 0 || v->open & OPEN_LEASE ||
                         lease_may_exist(a, v->base.lease, verifier_span_of_revision(a, revision)));
}

/* True if a Lock may have waited for another key up to the revision `last`, and no key that is
 * older than the call is left at the revision `first`. */
static bool has_waited(struct verifier *a, const struct victory *won, int64_t last, int64_t first)
{
    int64_t before = verifier_floor(a, won->by->call->sent_order);
    bool waited = false;
    MODEL_EACH (key, &a->model, won->rivals) {
        const struct version *v = version_at(key, first);
        if (v != NULL && v->base.revision <= before && key != won->key &&
            !(key_doubt(a, key, first) & MAY_BE_GONE)) {
            return false;
        }
        for (int64_t r = before; r <= last && !waited && key != won->key; r++) {
            waited = version_at(key, r) != NULL || key_doubt(a, key, r) & MAY_BE_PUT;
        }
    }
    return waited;
}

/* If a Lock that has won without its key has waited for all older keys, returns the last revision
 * at which it may have had the key; otherwise 0. */
static int64_t waited_until(struct verifier *a, const struct victory *won, int64_t first)
{
    int64_t before = verifier_floor(a, won->by->call->sent_order);
    int64_t last = first;
    while (last >= before && !may_exist(a, won, last)) {
        last--;
    }
    return has_waited(a, won, last, first) ? last : 0;
}

/* True if a Lock may have found the key of an earlier call that its client had just given up. The
 * member of that call deletes the key, while the later call waits with it. */
static bool may_have_lost_old_key(struct verifier *a, const struct victory *won)
{
    const struct call *call = won->by->call;
    if (a->facts->incidents == NULL || call->method != METHOD_LOCK) {
        return false;
    }
    /* With OPEN_REVISION, only the answer of the Lock says that the key exists. */
    const struct version *v = version_at(won->key, won->revision);
    if (v != NULL && !(v->open & OPEN_REVISION) &&
        !(key_doubt(a, won->key, won->revision) & MAY_BE_GONE)) {
        return false;
    }
    struct slice request = call_bytes_read(call->request, &(struct buf){.mem = a->scratch});
    for (const struct exchange *x = a->exchanges; x < won->by; x++) {
        if (x->call->method == METHOD_LOCK && x->outcome == OUTCOME_UNKNOWN &&
            x->call->end_ns > call->sent_ns - a->facts->election_ns &&
            slice_eq(request,
                     call_bytes_read(x->call->request, &(struct buf){.mem = a->scratch}))) {
            return true;
        }
    }
    return false;
}

/* True if a known bug lets the call win, although its key was gone after this revision. */
static bool may_win_without_key(struct verifier *a, const struct exchange *x, struct slice key,
                                int64_t revision)
{
    enum deviation_kind kind = x->call->method == METHOD_LOCK ? DEVIATION_LOCK_WITHOUT_KEY
                                                              : DEVIATION_ELECTION_WITHOUT_KEY;
    return deviation_is_claimed(
        a, &(struct deviation){kind, .x = x, .key = key, .revision = revision});
}

/* Adds a victory at the last revision from `first` on at which its key may exist. Older keys only
 * become fewer, so the key was the oldest one then if it ever was. */
static void add(struct verifier *a, struct victories *all, struct victory won, int64_t first)
{
    /* All these requests begin with the name. */
    const V3electionpb__LeaderRequest *request = call_request(won.by->call, a->scratch);
    won.rivals = model_rivals(a->mem, pb_slice(request->name));
    for (; won.revision >= first && !may_exist(a, &won, won.revision); won.revision--) {
        won.ended = true;
    }
    if (won.revision < first && won.by->call->method == METHOD_LOCK) {
        int64_t last = waited_until(a, &won, first);
        if (last != 0 && may_win_without_key(a, won.by, won.key->name, last)) {
            return;
        }
    }
    if (may_have_lost_old_key(a, &won) &&
        may_win_without_key(a, won.by, won.key->name,
                            verifier_floor(a, won.by->call->sent_order))) {
        return;
    }
    verifier_held(a, RULE_LOCK_WITHOUT_KEY);
    verifier_held(a, RULE_TWO_HOLDERS);
    if (won.revision < first || !model_covers(won.rivals, won.key->name)) {
        verifier_fail(a, RULE_LOCK_WITHOUT_KEY, won.by, NULL,
                      "%s has won, but at revision %lld it was deleted or its lease had expired or "
                      "been revoked",
                      verifier_key(a, won.key->name), (long long)first);
    }
    *ARRAY_PUSH(a->mem, *all) = won;
}

static void add_claim(struct verifier *a, struct victories *all, const struct exchange *x)
{
    struct unpacked u;
    verifier_unpack(a, x, &u);
    struct victory won = {
        .by = x, .key = model_key(&a->model, model_op_range(u.op).key), .revision = x->revision};
    const struct version *v = version_at(won.key, x->revision);
    if (x->call->method == METHOD_CAMPAIGN) {
        /* The header is that of the put, before the wait. */
        won.created = ((V3electionpb__CampaignResponse *)u.response)->leader->rev;
        won.revision = verifier_ceiling(a, x->call->end_order);
    } else if (v != NULL && !(v->open & OPEN_ORIGIN)) {
        won.created = v->base.create;
    } else if (v != NULL && v->open & OPEN_REVISION && !a->other_writers) {
        const struct exchange *first = key_of(won.key)->pending->puts.items[0].call->by;
        won.created = verifier_floor(a, first->call->sent_order) + 1;
    }
    add(a, all, won, x->revision);
}

static void add_leader(struct verifier *a, struct victories *all, const struct exchange *x,
                       const V3electionpb__LeaderResponse *response)
{
    const Mvccpb__KeyValue *kv = response->kv;
    int64_t last = response->header->revision;
    if (kv == NULL || kv->mod_revision < 2 || kv->mod_revision > last) {
        verifier_fail(a, RULE_WRONG_FIELD, x, NULL, "the leader's key has no possible revision");
        return;
    }
    /* An observer may get a value that was replaced before the response was sent. */
    int64_t first = x->call->method == METHOD_OBSERVE ? kv->mod_revision : last;
    struct model_key *key = model_key(&a->model, pb_slice(kv->key));
    key_shown(a, x, kv, 0, first);
    add(a, all,
        (struct victory){.by = x, .key = key, .revision = last, .created = kv->create_revision},
        first);
}

/* An observer gets the leaders in their order, and each value that a leader proclaims, once. After
 * a compaction the member may have to read the present value instead. */
static void check_succession(struct verifier *a, const struct exchange *x,
                             const Mvccpb__KeyValue *last, const Mvccpb__KeyValue *kv,
                             uint32_t order)
{
    if (kv->create_revision < last->create_revision) {
        verifier_fail(a, RULE_WATCH_ORDER, x, NULL, "an observer saw a leader after its successor");
    } else if (kv->create_revision == last->create_revision && kv->version != last->version + 1 &&
               slice_eq(pb_slice(kv->key), pb_slice(last->key)) &&
               (kv->version < last->version ||
                verifier_compacted(a, verifier_span_between(a, 0, order), true) <=
                    last->mod_revision)) {
        verifier_fail(a, kv->version > last->version ? RULE_WATCH_MISSING : RULE_WATCH_ORDER, x,
                      NULL, "an observer got version %lld of %s after %lld", (long long)kv->version,
                      verifier_key(a, pb_slice(kv->key)), (long long)last->version);
    }
}

static void add_observations(struct verifier *a, struct victories *all, const struct exchange *x)
{
    for (const struct call_message *m, *last = NULL;
         !a->stopped && (m = verifier_message(a, x, last)) != NULL; last = m) {
        arena_empty(&a->arena);
        const V3electionpb__LeaderResponse *response = call_message_unpack(a->log, m, a->scratch);
        add_leader(a, all, x, response);
        if (last != NULL && !a->stopped) {
            const V3electionpb__LeaderResponse *before =
                call_message_unpack(a->log, last, a->scratch);
            check_succession(a, x, before->kv, response->kv, m->order);
        }
    }
}

static int by_name_and_revision(const void *a, const void *b, void *ctx)
{
    const struct victory *x = a;
    const struct victory *y = b;
    int order = slice_cmp(x->rivals.key, y->rivals.key);
    (void)ctx;
    return order != 0 ? order : (x->revision > y->revision) - (x->revision < y->revision);
}

/* A put of a key of the name, and the call to which that key gave the lock. */
struct rival {
    const struct version *version;
    const struct victory *holder;
};

ORDER_BY(by_revision, struct rival, it->version->base.revision)

/* True if a Campaign has lost its key, and the rival may have been gone before the answer. */
static bool has_outwaited(struct verifier *a, const struct victory *won,
                          const struct version *rival)
{
    int64_t last = verifier_ceiling(a, won->by->call->end_order);
    return won->ended && won->by->call->method == METHOD_CAMPAIGN &&
           (version_at(rival->base.key, last) != rival ||
            key_doubt(a, rival->base.key, last) & MAY_BE_GONE);
}

/* Returns how a Lock has lost its key while it waited for the keys that were older than that one;
 * zeros if it has not. */
static struct lost_key key_lost_by(struct verifier *a, const struct victory *won)
{
    const struct lost_key none = {0};
    const struct lost_key lost =
        won->by->call->method == METHOD_LOCK ? lost_key_of(a, won->by, won->key->name) : none;
    if (lost.remover == NULL) {
        return none;
    }
    const uint32_t gone = MIN(lost.remover->call->end_order, won->by->call->end_order);
    const int64_t last = MIN(won->revision, verifier_ceiling(a, gone));
    return has_waited(a, won, last, won->by->revision) ? lost : none;
}

/* True if a known bug lets a Lock that has lost its key win out of turn. */
static bool may_jump_queue(struct verifier *a, const struct victory *won, struct lost_key lost)
{
    if (lost.creator != NULL) {
        return deviation_is_claimed(a, &(struct deviation){DEVIATION_LOCK_WITH_NEWER_KEY,
                                                           .x = won->by, .key = won->key->name,
                                                           .time_ns = lost.creator->call->sent_ns});
    }
    return lost.is_certain && may_win_without_key(a, won->by, won->key->name,
                                                  verifier_floor(a, won->by->call->sent_order));
}

/* Reports a victory although the key `rival` was older, or its call `witness` held the lock. */
static void fail_victory(struct verifier *a, const struct victory *won,
                         const struct model_key *rival, const struct exchange *witness,
                         bool is_older)
{
    const struct lost_key lost = key_lost_by(a, won);
    if (may_jump_queue(a, won, lost)) {
        return;
    }
    const char *remark = "";
    if (won->ended) {
        remark = ", after which the winner's key was gone";
    } else if (lost.is_certain) {
        remark = "; the winner's key was deleted while it waited";
    } else if (lost.remover != NULL) {
        remark = "; the winner's key may have been deleted while it waited";
    }
    const char *winner = verifier_key(a, won->key->name); /* the page begins with its key */
    verifier_fail(a, won->ended ? RULE_LOCK_WITHOUT_KEY : RULE_TWO_HOLDERS, won->by, witness,
                  is_older ? "%s has won, although the older key %s existed at revision %lld%s"
                           : "%s has won, although %s held the lock at revision %lld%s",
                  winner, verifier_key(a, rival->name), (long long)won->revision, remark);
}

/* Returns false if the rival may be gone, and so concerns no later victory either. */
static bool check_rival(struct verifier *a, const struct victory *won, struct rival *rival)
{
    const struct version *v = rival->version;
    if (version_at(v->base.key, won->revision) != v ||
        key_doubt(a, v->base.key, won->revision) & MAY_BE_GONE) {
        return false;
    }
    const struct victory *holder = rival->holder;
    const bool locks = won->by->call->method == METHOD_LOCK;
    const int64_t created = v->open & OPEN_ORIGIN ? v->base.revision : v->base.create;
    const bool is_older = created < won->created;
    if (v->base.key == won->key) {
        rival->holder = locks ? won : holder;
    } else if (is_older) {
        if (!has_outwaited(a, won, v) ||
            !may_win_without_key(a, won->by, won->key->name, won->revision)) {
            fail_victory(a, won, v->base.key, holder != NULL ? holder->by : writer_of(a, created),
                         true);
        }
    } else if (locks && holder != NULL) {
        /* Either key may be the older one. A call that has lost its key has lost its turn, too. */
        const bool blames_holder = key_lost_by(a, holder).remover != NULL;
        const struct victory *wrong = blames_holder ? holder : won;
        const struct victory *right = blames_holder ? won : holder;
        struct victory at_conflict = *wrong;
        at_conflict.revision = won->revision;
        fail_victory(a, &at_conflict, right->key, right->by, false);
    }
    return true;
}

/* Checks the victories of one name, and returns their number. */
static size_t check_name(struct verifier *a, const struct victory *won, size_t most)
{
    ARRAY(struct rival) puts = {0};
    MODEL_EACH (key, &a->model, won->rivals) {
        for (size_t i = 0; i < key->versions.count; i++) {
            ARRAY_PUSH(a->mem, puts)->version = version_of(key->versions.items[i]);
        }
    }
    sort_stable(puts.items, puts.count, sizeof(*puts.items), by_revision, NULL, a->mem);
    size_t present = 0; /* the first puts are those that certainly still exist */
    size_t next = 0;
    size_t i = 0;
    for (; i < most && slice_eq(won[i].rivals.key, won->rivals.key); i++) {
        while (next < puts.count && puts.items[next].version->base.revision <= won[i].revision) {
            puts.items[present++] = puts.items[next++];
        }
        for (size_t k = present; k-- > 0;) {
            if (!check_rival(a, &won[i], &puts.items[k])) {
                puts.items[k] = puts.items[--present];
            }
        }
    }
    mem_free(a->mem, puts.items);
    return i;
}

void verifier_locks(struct verifier *a)
{
    struct victories all = {0};
    VERIFIER_EACH (x, a) {
        if (x->outcome == OUTCOME_OK && is_claim(x) && !x->inherited) {
            add_claim(a, &all, x);
        } else if (x->outcome == OUTCOME_OK && x->call->method == METHOD_LEADER) {
            arena_empty(&a->arena);
            add_leader(a, &all, x, call_response(x->call, a->scratch));
        } else if (x->outcome == OUTCOME_STREAM && x->call->method == METHOD_OBSERVE) {
            add_observations(a, &all, x);
        }
    }
    sort_stable(all.items, all.count, sizeof(*all.items), by_name_and_revision, NULL, a->mem);
    for (size_t i = 0; i < all.count && !a->stopped;) {
        i += check_name(a, &all.items[i], all.count - i);
    }
}
