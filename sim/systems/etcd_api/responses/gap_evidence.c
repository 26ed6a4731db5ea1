/* Collects what answers show of the revisions that no answered write has made. */
#include "base/hash.h"
#include "deviation.h"
#include "gaps.h"
#include "keys.h"
#include "pb/election.pb-c.h"

struct collector {
    struct verifier *verifier;
    struct map *by_revision;
    struct map by_change;
    const struct exchange *by;
    uint32_t response; /* counts the responses */
};

enum sighting {
    STORED,
    PUT_EVENT,
    DELETE_EVENT
};

static void add(struct collector *c, const Mvccpb__KeyValue *kv, int64_t revision, unsigned open,
                enum sighting sighting)
{
    struct verifier *a = c->verifier;
    bool deletion = sighting == DELETE_EVENT;
    if (revision < 2 || revision > a->newest || writer_of(a, revision) != NULL) {
        return;
    }
    uint64_t name = hash64(kv->key.data, kv->key.len, 0);
    uint64_t id = hash64_mix(name, 2 * (uint64_t)revision + deletion);
    struct clue *clue = map_get(&c->by_change, id);
    if (clue == NULL) {
        clue = mem_zalloc(a->mem, 1, sizeof(*clue));
        clue->key = model_key(&a->model, pb_slice(kv->key));
        clue->deletion = deletion;
        clue->next = map_put(c->by_revision, (uint64_t)revision, clue);
        (void)map_put(&c->by_change, id, clue);
        struct clue *opposite =
            map_get(&c->by_change, hash64_mix(name, 2 * (uint64_t)revision + !deletion));
        if (opposite != NULL) {
            clue->opposite = opposite;
            opposite->opposite = clue;
        }
    }
    /* The events of one response are in the order of the transaction's steps. */
    clue->survives |=
        sighting == STORED || (clue->opposite != NULL && clue->opposite->response == c->response);
    clue->response = c->response;
    if (clue->by != NULL && clue->open <= open) {
        return;
    }
    clue->by = c->by;
    clue->open = open;
    clue->value_hash = hash64(kv->value.data, kv->value.len, 0);
    clue->lease = open & OPEN_LEASE ? 0 : kv->lease;
}

static void add_kv(struct collector *c, const Mvccpb__KeyValue *kv, unsigned open,
                   enum sighting sighting)
{
    if (kv == NULL) {
        return;
    }
    add(c, kv, kv->mod_revision, open, sighting);
    if (kv->create_revision != kv->mod_revision) {
        add(c, kv, kv->create_revision, OPEN_VALUE | OPEN_LEASE, STORED);
    }
}

static void add_events(struct collector *c, const Etcdserverpb__WatchResponse *response)
{
    for (size_t i = 0; i < response->n_events; i++) {
        const Mvccpb__Event *event = response->events[i];
        if (event->type == MVCCPB__EVENT__EVENT_TYPE__DELETE && event->kv != NULL) {
            /* An answered deletion of a range may have hit a key that only this event names. */
            (void)model_key(&c->verifier->model, pb_slice(event->kv->key));
            add(c, event->kv, event->kv->mod_revision, 0, DELETE_EVENT);
        } else {
            add_kv(c, event->kv, 0, PUT_EVENT);
        }
        add_kv(c, event->prev_kv, 0, STORED);
    }
}

static void add_response(struct collector *c, const void *response)
{
    enum call_method method = c->by->call->method;
    const V3electionpb__CampaignResponse *campaign = response;
    c->response++;
    if (method == METHOD_WATCH) {
        add_events(c, response);
    } else if (method == METHOD_LEADER || method == METHOD_OBSERVE) {
        add_kv(c, ((const V3electionpb__LeaderResponse *)response)->kv, 0, PUT_EVENT);
    } else if (method == METHOD_CAMPAIGN && campaign->leader != NULL) {
        add(c, &(Mvccpb__KeyValue){.key = campaign->leader->key}, campaign->leader->rev,
            OPEN_VALUE | OPEN_LEASE, STORED);
    }
}

void clues_collect(struct verifier *a, struct map *clues)
{
    struct collector c = {.verifier = a, .by_revision = clues};
    struct unpacked u;
    map_init(&c.by_change, a->mem);
    VERIFIER_EACH (x, a) {
        c.by = x;
        for (const struct call_message *m = NULL;
             x->outcome == OUTCOME_STREAM && (m = verifier_message(a, x, m)) != NULL;) {
            arena_empty(&a->arena);
            if (m->received) {
                add_response(&c, call_message_unpack(a->log, m, a->scratch));
            }
        }
        if (x->outcome != OUTCOME_OK || x->revision <= a->model.revision) {
            continue;
        }
        verifier_unpack(a, x, &u);
        add_response(&c, u.response);
        for (size_t i = 0; i < u.results.count; i++) {
            struct view view = view_of(u.steps.items[i], u.results.items[i]);
            view.open |=
                verifier_omits_leases(a, x, u.steps.items[i], u.results.items[i]) ? OPEN_LEASE : 0;
            for (size_t k = 0; k < view.kv_count; k++) {
                add_kv(&c, view.kvs[k], view.open, STORED);
            }
        }
    }
    map_fini(&c.by_change);
}
