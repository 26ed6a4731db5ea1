/* Creates checks, finds the member of an event, and passes the event to its rules. */
#include "invariants/invariants.h"

#include "base/bits.h"
#include "base/map.h"
#include "base/text.h"
#include "internal.h"

struct invariants *invariants_new(void)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct invariants *c = mem_zalloc(mem_pool_mem(pool), 1, sizeof(*c));
    c->pool = pool;
    c->mem = mem_pool_mem(pool);
    map_init(&c->by_id, c->mem);
    list_init(&c->members);
    return c;
}

void invariants_free(struct invariants *c)
{
    if (c != NULL) {
        mem_pool_free(c->pool);
    }
}

struct invariants_place *invariants_place_new(struct invariants *c, size_t index, const char *name,
                                              bool (*survives)(void *disk, const char *path,
                                                               uint64_t offset, uint64_t len),
                                              void *disk)
{
    struct invariants_place *place = mem_zalloc(c->mem, 1, sizeof(*place));
    place->invariants = c;
    place->index = index;
    place->name = text_copy(c->mem, name);
    place->survives = survives;
    place->disk = disk;
    return place;
}

struct member *invariants_member_find(const struct invariants *c, member_id_t id)
{
    return map_get(&c->by_id, id);
}

const char *place_name(struct invariants *c, const struct invariants_place *place)
{
    c->about |= bit(place->index);
    return place->name;
}

const char *member_name(struct invariants *c, member_id_t id)
{
    const struct member *m = invariants_member_find(c, id);
    return m == NULL ? "?" : place_name(c, m->place);
}

/* Returns what is known about the member on this machine. After its data directory was copied, the
 * same member may run on several machines. A copy counts from its first boot on, because the
 * process may refuse the directory; before that, NULL is returned. */
static struct member *member_at(struct invariants_place *place, member_id_t id, bool boots)
{
    struct invariants *c = place->invariants;
    if (place->member != NULL && place->member->id == id && !boots) {
        return place->member;
    }
    struct member *newest = invariants_member_find(c, id);
    struct member **link = &newest;
    while (*link != NULL && strcmp((*link)->place->name, place->name) != 0) {
        link = &(*link)->copy;
    }
    struct member *m = *link;
    if (m == NULL && newest != NULL && !boots) {
        return NULL;
    }
    if (m == NULL) {
        m = mem_zalloc(c->mem, 1, sizeof(*m));
        m->id = id;
        m->base_cell.chain = CHAIN_EMPTY;
        m->cut_low = UINT64_MAX;
        list_push_back(&c->members, &m->link);
    } else if (boots) {
        *link = m->copy;
    }
    if (boots || newest == NULL) {
        m->copy = newest;
        (void)map_put(&c->by_id, id, m);
    }
    m->place = place;
    place->member = m;
    return m;
}

/* Forgets what the member's disk has made durable, so that its next boot may lack it. */
static void forget_durable(struct member *m)
{
    m->durable = 0;
    m->durable_term = 0;
    m->durable_votes.count = 0;
    m->boot = 0;
}

static void boot(struct invariants *c, struct member *m, const struct obs_event *obs)
{
    if (m->was_running) {
        c->performed++;
        if (obs->boot.boot <= m->boot) {
            violate(c, RULE_MONOTONIC, "%s starts with boot number %llu after boot number %llu",
                    m->place->name, (unsigned long long)obs->boot.boot,
                    (unsigned long long)m->boot);
        }
    }
    invariants_boot_votes(c, m, obs);
    invariants_boot_log(c, m, obs);
    m->running = true;
    m->was_running = true;
    m->boot = obs->boot.boot;
    m->role = obs->boot.learner ? OBS_LEARNER : OBS_FOLLOWER;
    m->leader = 0;
    m->commit = obs->boot.commit;
    m->applied = 0;
    m->revision = 0;
    m->config = NULL;
    m->boot_claim_false = false;
}

static void end(struct member *m)
{
    m->running = false;
    m->role = OBS_FOLLOWER;
    m->leader = 0;
}

void invariants_event(struct invariants_place *place, int64_t now_ns, uint64_t event,
                      const struct obs_event *obs)
{
    struct invariants *c = place->invariants;
    struct member *m =
        obs->member != 0 ? member_at(place, obs->member, obs->kind == OBS_BOOT) : NULL;
    if (m == NULL) {
        return;
    }
    c->now_ns = now_ns;
    c->event = event;
    c->actor = place->index;
    c->about = bit(c->actor);
    c->kind = obs->kind;
    switch (obs->kind) {
    case OBS_BOOT: boot(c, m, obs); break;
    case OBS_EXIT: end(m); break;
    case OBS_ROLE: invariants_role(c, m, obs); break;
    case OBS_VOTE: invariants_vote(c, m, obs); break;
    case OBS_APPEND: invariants_append(c, m, obs); break;
    case OBS_TRUNCATE: invariants_truncate(c, m, obs); break;
    case OBS_PERSISTED: invariants_persisted(c, m, obs); break;
    case OBS_COMMIT: invariants_commit(c, m, obs); break;
    case OBS_APPLY: invariants_apply(c, m, obs); break;
    case OBS_CONFIG: invariants_config(c, m, obs); break;
    case OBS_SNAPSHOT: invariants_snapshot(c, m, obs); break;
    case OBS_READ: invariants_read(c, m, obs); break;
    case OBS_REQUEST:
    case OBS_ANSWER:
    case OBS_TRANSFER:
    case OBS_LOADED:
    case OBS_PUBLISHED:
    case OBS_EPOCH: /* this event breaks no rule; the caller creates a check for the new epoch */
    case OBS_KIND_COUNT: break;
    }
}

void invariants_ended(struct invariants_place *place)
{
    messages_ended(place, false);
    if (place->member != NULL) {
        end(place->member);
    }
}

void invariants_amnesia(struct invariants_place *place)
{
    messages_ended(place, true);
    list_each (it, &place->invariants->members) {
        struct member *m = container_of(it, struct member, link);
        if (m->place == place) {
            forget_durable(m);
        }
    }
}

uint64_t invariants_violation_count(const struct invariants *c)
{
    return c->violation_count;
}

const struct invariants_violation *invariants_violation(const struct invariants *c, size_t i)
{
    return i < c->violation_count && i < INVARIANTS_VIOLATIONS_MAX ? &c->violations[i] : NULL;
}

void invariants_add_held(const struct invariants *c, struct rule_tally *tally)
{
    for (size_t i = 0; i < RULE_COUNT; i++) {
        tally->rules[i].held += c->tested[i];
        tally->rules[i].lacks |= c->undecided[i] > 0 ? NEEDS_COMPARABLE : 0;
    }
    tally_exempted(tally, RULE_COMMIT_QUORUM, EXEMPTION_EARLIER_QUORUM, c->earlier_quorums);
}

uint64_t invariants_performed(const struct invariants *c)
{
    return c->performed;
}

index_t invariants_committed(const struct invariants *c)
{
    return c->committed.count;
}
