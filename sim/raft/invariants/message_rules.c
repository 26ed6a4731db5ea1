/* Checks the elections of stock etcd, from the messages that its members send and receive. */
#include "base/bits.h"
#include "base/hash.h"
#include "messages.h"

#define U(x) ((unsigned long long)(x))

struct sender *sender_at(struct invariants_place *place, member_id_t id)
{
    struct messages *all = place->invariants->messages;
    if (all == NULL) {
        all = place->invariants->messages = mem_zalloc(place->invariants->mem, 1, sizeof(*all));
        all->mem = place->invariants->mem;
        map_init(&all->by_term, all->mem);
        map_init(&all->entries, all->mem);
    }
    for (size_t i = 0; i < all->senders.count; i++) {
        if (all->senders.items[i]->place == place && all->senders.items[i]->id == id) {
            return all->senders.items[i];
        }
    }
    struct sender *s = mem_alloc(all->mem, sizeof(*s));
    *s = (struct sender){.place = place, .id = id};
    *ARRAY_PUSH(all->mem, all->senders) = s;
    return s;
}

const char *sender_name(struct invariants *c, member_id_t id)
{
    for (size_t i = c->messages->senders.count; i-- > 0;) {
        if (c->messages->senders.items[i]->id == id) {
            return place_name(c, c->messages->senders.items[i]->place);
        }
    }
    return "?";
}

static void lapse_candidacies(const struct messages *all, const struct sender *s)
{
    for (size_t k = 0; k < all->elections.count; k++) {
        struct election *e = all->elections.items[k];
        for (size_t i = 0; i < e->votes.count && e->leader != s; i++) {
            struct sent_vote *vote = &e->votes.items[i];
            vote->has_lapsed |= vote->voter == s && vote->candidate == s->id;
        }
    }
}

void messages_ended(struct invariants_place *place, bool disk_lost_data)
{
    struct messages *all = place->invariants->messages;
    for (size_t i = 0; all != NULL && i < all->senders.count; i++) {
        struct sender *s = all->senders.items[i];
        if (s->place == place) {
            place->invariants->undecided[RULE_LEADER_VOTES] += s->process.uncounted != NULL;
            place->invariants->undecided[RULE_COMMIT_QUORUM] += s->process.commit.index != 0;
            lapse_candidacies(all, s);
            s->process = (struct sender_process){.config = 0};
            s->losses += disk_lost_data;
            s->disk = disk_lost_data ? (struct sender_disk){0} : s->disk;
            s->disk.boot_term = s->disk.term;
            s->disk.restarted = true;
        }
    }
}

static struct election *election_of(struct messages *all, const struct etcd_message *m)
{
    uint64_t key = hash64_mix(m->cluster, m->term);
    struct election *e = map_get(&all->by_term, key);
    if (e == NULL) {
        e = mem_alloc(all->mem, sizeof(*e));
        *e = (struct election){.cluster = m->cluster, .term = m->term, .commit_low = UINT64_MAX};
        (void)map_put(&all->by_term, key, e);
        *ARRAY_PUSH(all->mem, all->elections) = e;
    }
    return e;
}

const struct last_entry *election_campaign(const struct election *e, member_id_t candidate)
{
    for (size_t i = e->votes.count; i-- > 0;) {
        const struct sent_vote *vote = &e->votes.items[i];
        if (vote->voter->id == candidate && vote->candidate == candidate) {
            return &vote->last;
        }
    }
    return NULL;
}

static void check_up_to_date(struct invariants *c, const struct sender *s, const struct election *e,
                             member_id_t candidate)
{
    const struct last_entry *asked = election_campaign(e, candidate);
    const struct last_entry *own = &s->process.held;
    if (asked == NULL || own->index == 0 || s->process.held_term >= e->term) {
        c->undecided[RULE_VOTE_UP_TO_DATE] += s->disk.acknowledged.index > 0;
        return;
    }
    c->tested[RULE_VOTE_UP_TO_DATE]++;
    if (own->term > asked->term || (own->term == asked->term && own->index > asked->index)) {
        violate(c, RULE_VOTE_UP_TO_DATE,
                "%s, whose log has entry %llu of term %llu, votes in term %llu for %s, whose log "
                "ends at %llu in term %llu",
                s->place->name, U(own->index), U(own->term), U(e->term), sender_name(c, candidate),
                U(asked->index), U(asked->term));
    }
}

static void sent_vote(struct invariants *c, struct sender *s, const struct etcd_message *m)
{
    struct election *e = election_of(c->messages, m);
    member_id_t candidate = etcd_message_vote(m);
    c->kind = OBS_VOTE;
    ARRAY_EACH (before, e->votes) {
        if (before->voter != s || before->losses != s->losses || before->has_lapsed) {
            continue;
        }
        if (before->candidate == candidate) {
            return;
        }
        violate(c, RULE_ONE_VOTE, "%s votes for %s in term %llu, and voted for %s before",
                s->place->name, sender_name(c, candidate), U(e->term),
                sender_name(c, before->candidate));
    }
    c->tested[RULE_ONE_VOTE]++;
    if (candidate == s->id) {
        s->process.campaign_config = s->process.config;
    } else {
        check_up_to_date(c, s, e, candidate);
    }
    *ARRAY_PUSH(c->messages->mem, e->votes) =
        (struct sent_vote){s, s->losses, candidate, {m->index, m->log_term}, false};
}

/* Compares the log with which a leader has asked for votes with the commits of earlier terms. */
static void check_complete(struct invariants *c, const struct sender *s, const struct election *e)
{
    const struct last_entry *last = election_campaign(e, s->id);
    if (last == NULL) {
        return; /* the only voter sends no request for votes */
    }
    c->tested[RULE_LEADER_COMPLETE]++;
    for (size_t i = c->messages->elections.count; i-- > 0;) {
        const struct election *old = c->messages->elections.items[i];
        bool of_its_term = old->commit > old->commit_low;
        if (old->cluster == e->cluster && old->term < e->term &&
            (last->index < old->commit || (of_its_term && last->term < old->term))) {
            violate(c, RULE_LEADER_COMPLETE,
                    "%s leads in term %llu without entry %llu, which was committed in term %llu; "
                    "its log ends at %llu in term %llu",
                    s->place->name, U(e->term), U(old->commit), U(old->term), U(last->index),
                    U(last->term));
            return;
        }
    }
}

static void sent_as_leader(struct invariants *c, struct sender *s, const struct etcd_message *m)
{
    struct election *e = election_of(c->messages, m);
    if (e->leader != s) {
        c->tested[RULE_ONE_LEADER]++;
        if (e->leader != NULL) {
            violate(c, RULE_ONE_LEADER, "%s leads in term %llu, in which %s was elected",
                    s->place->name, U(e->term), place_name(c, e->leader->place));
        }
        e->leader = s;
        check_complete(c, s, e);
        s->process.uncounted = e;
        s->process.polled_since = false;
    }
    sender_count_votes(c, s);
}

static void sent_as_follower(struct invariants *c, const struct sender *s,
                             const struct etcd_message *m)
{
    const struct election *e = election_of(c->messages, m);
    c->tested[RULE_KNOWN_LEADER] += e->leader != NULL;
    if (e->leader != NULL && e->leader->id != m->to) {
        violate(c, RULE_KNOWN_LEADER, "%s follows %s in term %llu, in which %s was elected",
                s->place->name, sender_name(c, m->to), U(e->term), place_name(c, e->leader->place));
    }
}

/* Follows an entry that the member's log certainly has: one that it has sent as leader, or has
 * acknowledged. Only an append of a later term can remove that. */
static void follow_log(struct sender_process *p, const struct etcd_message *m, bool sent)
{
    const struct last_entry entry = {m->index, m->log_term};
    bool appends = m->type == ETCD_APPEND || m->type == ETCD_SNAPSHOT;
    bool acknowledges = m->type == ETCD_APPEND_RESULT && !m->rejected &&
                        m->term == p->offered_term && m->index == p->offered.index;
    if (m->term < p->offered_term || m->term < p->held_term) {
        return;
    }
    if (appends && !sent) {
        p->offered = entry;
        p->offered_term = m->term;
        p->held = m->term > p->held_term ? (struct last_entry){0, 0} : p->held;
    } else if (sent && (appends || acknowledges) &&
               (m->term > p->held_term || m->index > p->held.index)) {
        p->held = appends ? entry : p->offered;
        p->held_term = m->term;
    }
}

void invariants_message(struct invariants_place *place, int64_t now_ns, uint64_t event,
                        const struct etcd_message *m, bool sent)
{
    struct invariants *c = place->invariants;
    struct sender *s = sender_at(place, sent ? m->from : m->to);
    c->now_ns = now_ns;
    c->event = event;
    c->actor = place->index;
    c->about = bit(c->actor);
    c->kind = OBS_ROLE;
    c->performed += sent;
    follow_log(&s->process, m, sent);
    if (!sent) {
        logs_received(s, m);
        return;
    }
    if (etcd_message_vote(m) != 0) {
        sent_vote(c, s, m);
    } else if (etcd_message_is_of_leader(m)) {
        sent_as_leader(c, s, m);
    } else if (etcd_message_followed(m) != 0) {
        sent_as_follower(c, s, m);
    }
    logs_sent(c, s, election_of(c->messages, m), m);
}

void invariants_count(struct invariants_place *place, enum rule_name rule, bool held)
{
    uint32_t *counts = held ? place->invariants->tested : place->invariants->undecided;
    counts[rule]++;
}

/* Returns the last part of the fingerprint, which is the same whichever checker breaks the rule. */
static enum obs_kind kind_of(enum rule_name rule)
{
    switch (rule) {
    case RULE_LEADER_VOTES:
    case RULE_MONOTONIC: return OBS_ROLE;
    case RULE_VOTE_UP_TO_DATE:
    case RULE_DURABLE_KEPT: return OBS_VOTE;
    case RULE_COMMIT_QUORUM:
    case RULE_COMMIT_TERM:
    case RULE_COMMIT_LEADER:
    case RULE_COMMIT_HEARTBEAT: return OBS_COMMIT;
    case RULE_DURABLE_TRUE:
    case RULE_RESTARTABLE: return OBS_PERSISTED;
    case RULE_SNAPSHOT_COVERED: return OBS_SNAPSHOT;
    case RULE_CONF_SAME: return OBS_CONFIG;
    case RULE_READ_INDEX: return OBS_READ;
    case RULE_MESSAGE_JUSTIFIED:
    case RULE_MESSAGE_ANSWERED: return OBS_KIND_COUNT;
    default: return OBS_APPEND;
    }
}

void invariants_report(struct invariants_place *place, int64_t now_ns, uint64_t event,
                       enum rule_name rule, const char *text, bool may_be_known)
{
    struct invariants *c = place->invariants;
    c->now_ns = now_ns;
    c->event = event;
    c->actor = place->index;
    c->about = bit(c->actor);
    c->kind = kind_of(rule);
    c->tested[rule]++;
    c->is_unexplained = !may_be_known;
    violate(c, rule, "%s %s", place->name, text)->may_be_known = may_be_known;
    c->is_unexplained = false;
}
