/* Checks that a leader of stock etcd is a voter, has the votes of a quorum, and commits with one.
 *
 * Messages do not show configurations, and polling shows them late. So an election is right if any
 * configuration explains it that is not older than the last one which its winner had shown. It is
 * wrong only when polling has also shown the winner after the election. */
#include "base/text.h"
#include "messages.h"

static bool has_voter(const struct voter_set *set, member_id_t id)
{
    return ids_have(set->ids, set->count, id);
}

static bool same_voters(const struct voter_set *a, const struct voter_set *b)
{
    return a->count == b->count && memcmp(a->ids, b->ids, a->count * sizeof(a->ids[0])) == 0;
}

/* Adds a new configuration. If it replaces a voter, there was one in between that polling has
 * missed: either without the old voter or with both. */
static void add_config(struct messages *all, const struct voter_set *next)
{
    if (all->configs.count > 0) {
        const struct voter_set last = all->configs.items[all->configs.count - 1];
        struct voter_set common = {.count = 0};
        struct voter_set both = *next;
        for (size_t i = 0; i < last.count; i++) {
            struct voter_set *to = has_voter(next, last.ids[i]) ? &common : &both;
            to->ids[to->count++] = last.ids[i];
        }
        if (common.count < last.count && common.count < next->count) {
            *ARRAY_PUSH(all->mem, all->configs) = common;
            *ARRAY_PUSH(all->mem, all->configs) = both;
        }
    }
    *ARRAY_PUSH(all->mem, all->configs) = *next;
}

static void polled_config(struct messages *all, struct sender *s, const struct obs_event *obs)
{
    struct voter_set set = {.count = 0};
    for (; set.count < obs->config.voter_count && set.count < MEMBERS_MAX; set.count++) {
        set.ids[set.count] = obs->config.voters[set.count];
    }
    if (all->configs.count == 0 ||
        !same_voters(&set, &all->configs.items[all->configs.count - 1])) {
        add_config(all, &set);
    }
    while (!same_voters(&set, &all->configs.items[s->process.config])) {
        s->process.config++;
        s->process.shown_at_config = s->process.shown;
    }
}

void invariants_polled(struct invariants_place *place, const struct obs_event *obs)
{
    if (obs->member != 0) {
        logs_polled(place->invariants, sender_at(place, obs->member), obs);
    }
    if (obs->member == 0 || (obs->kind != OBS_CONFIG && obs->kind != OBS_APPLY)) {
        return;
    }
    struct sender *s = sender_at(place, obs->member);
    const struct election *e = s->process.uncounted;
    if (obs->kind == OBS_APPLY) {
        s->process.applied = obs->apply.index;
        /* When etcd applies a change, Raft may have committed a further batch with the old quorum.
         * Polls show all of its commits as soon as they show one of its entries applied. */
        if (obs->apply.index > s->process.shown_at_config) {
            s->process.binding_config = s->process.config;
        }
    }
    if (obs->kind == OBS_CONFIG) {
        polled_config(place->invariants->messages, s, obs);
    } else if (e != NULL) {
        const struct last_entry *last = election_campaign(e, s->id);
        s->process.polled_since = last == NULL || obs->apply.index > last->index;
    }
}

/* Returns the bit of the member's place; 0: it has sent nothing. */
static uint64_t place_bit(const struct messages *all, member_id_t id)
{
    for (size_t i = all->senders.count; i-- > 0;) {
        if (all->senders.items[i]->id == id) {
            return UINT64_C(1) << all->senders.items[i]->place->index;
        }
    }
    return 0;
}

static bool has_granted(const struct election *e, member_id_t voter)
{
    bool granted = voter == e->leader->id; /* the only voter sends no request */
    for (size_t k = 0; k < e->votes.count && !granted; k++) {
        granted =
            e->votes.items[k].voter->id == voter && e->votes.items[k].candidate == e->leader->id;
    }
    return granted;
}

static size_t votes_in(const struct voter_set *set, const struct election *e, struct buf *names)
{
    size_t count = 0;
    for (size_t i = 0; i < set->count; i++) {
        bool granted = has_granted(e, set->ids[i]);
        count += granted;
        if (names != NULL) {
            buf_printf(names, "%s%s: %s", text_comma(i),
                       sender_name(e->leader->place->invariants, set->ids[i]),
                       granted ? "yes" : "no");
        }
    }
    return count;
}

void sender_count_votes(struct invariants *c, struct sender *s)
{
    const struct messages *all = c->messages;
    const struct election *e = s->process.uncounted;
    const struct voter_set *with_leader = NULL;
    if (e == NULL) {
        return;
    }
    for (size_t i = s->process.campaign_config; i < all->configs.count; i++) {
        const struct voter_set *set = &all->configs.items[i];
        with_leader = has_voter(set, s->id) ? set : with_leader;
        if (with_leader == set && votes_in(set, e, NULL) > set->count / 2) {
            c->tested[RULE_LEADER_VOTER]++;
            c->tested[RULE_LEADER_VOTES]++;
            s->process.uncounted = NULL;
            return;
        }
    }
    if (!s->process.polled_since) {
        return;
    }
    s->process.uncounted = NULL;
    c->actor = s->place->index;
    if (with_leader == NULL) {
        violate(c, RULE_LEADER_VOTER, "%s leads in term %llu without being a voter", s->place->name,
                (unsigned long long)e->term);
        return;
    }
    struct buf names = {.mem = all->mem};
    size_t count = votes_in(with_leader, e, &names);
    struct invariants_violation *v =
        violate(c, RULE_LEADER_VOTES,
                "%s leads in term %llu with only %zu votes; the quorum is %zu (%s)", s->place->name,
                (unsigned long long)e->term, count, with_leader->count / 2 + 1, buf_cstr(&names));
    v->margin = 2 * (int)count - (int)with_leader->count;
    for (size_t i = 0; i < with_leader->count; i++) {
        v->agreed |= has_granted(e, with_leader->ids[i]) ? place_bit(all, with_leader->ids[i]) : 0;
    }
}

/* Until the open commit is decided, later ones are not counted. */
void sender_count_holders(struct invariants *c, struct sender *s, const struct election *e,
                          bool rises)
{
    struct open_commit *open = &s->process.commit;
    if (open->index == 0 && rises) {
        /* An append may leave after the next configuration was shown. Before the first poll it
         * comes from the member's log, without a commit index. */
        bool is_new = e->commit > s->process.shown && s->process.applied != 0;
        if (is_new) {
            s->process.commit_config = s->process.binding_config;
        }
        *open = (struct open_commit){.index = e->commit, .holders = {{s->id}, 1}};
        open->shown_config = is_new ? s->process.config : s->process.commit_config;
        for (size_t i = e->matches.count; i-- > 0 && open->holders.count <= MEMBERS_MAX;) {
            if (e->matches.items[i].index >= e->commit) {
                open->holders.ids[open->holders.count++] = e->matches.items[i].member;
            }
        }
    }
    for (size_t i = c->messages->configs.count;
         open->index != 0 && i-- > s->process.commit_config;) {
        const struct voter_set *set = &c->messages->configs.items[i];
        size_t count = 0;
        for (size_t k = 0; k < set->count; k++) {
            count += has_voter(&open->holders, set->ids[k]);
        }
        if (count > set->count / 2) {
            *(i < open->shown_config ? &c->earlier_quorums : &c->tested[RULE_COMMIT_QUORUM]) += 1;
            open->index = 0;
        }
    }
    if (open->index != 0 && s->process.applied >= open->index && c->messages->configs.count > 0) {
        const struct voter_set *set = &c->messages->configs.items[s->process.config];
        int margin = 0;
        uint64_t agreed = 0;
        struct buf names = {.mem = c->messages->mem};
        for (size_t k = 0; k < set->count; k++) {
            margin += has_voter(&open->holders, set->ids[k]) ? 1 : -1;
            agreed |=
                has_voter(&open->holders, set->ids[k]) ? place_bit(c->messages, set->ids[k]) : 0;
            buf_printf(&names, "%s%s: %s", text_comma(k), sender_name(c, set->ids[k]),
                       has_voter(&open->holders, set->ids[k]) ? "yes" : "no");
        }
        c->actor = s->place->index;
        struct invariants_violation *v =
            violate(c, RULE_COMMIT_QUORUM,
                    "%s has committed entry %llu before a quorum had acknowledged it (%s)",
                    s->place->name, (unsigned long long)open->index, buf_cstr(&names));
        v->margin = margin;
        v->agreed = agreed;
        open->index = 0;
    }
}
