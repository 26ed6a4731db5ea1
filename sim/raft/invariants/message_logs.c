/* Checks the logs and commits of stock etcd, as far as its messages show them. */
#include "base/bits.h"
#include "base/hash.h"
#include "messages.h"

#define U(x) ((unsigned long long)(x))

/* An entry, as the latest leader that has named it had it. */
struct sent_entry {
    term_t term;
    const struct election *by;
    bool committed;
};

void logs_received(struct sender *s, const struct etcd_message *m)
{
    if ((m->type == ETCD_APPEND || m->type == ETCD_SNAPSHOT) && m->term > s->disk.offered_term) {
        s->disk.offered_term = m->term;
    }
    index_t commit = m->type == ETCD_SNAPSHOT ? m->index : m->commit;
    s->process.told = commit > s->process.told ? commit : s->process.told;
}

void logs_polled(struct invariants *c, struct sender *s, const struct obs_event *obs)
{
    struct sender_process *p = &s->process;
    p->serves |= obs->kind == OBS_PUBLISHED;
    p->has_led |= obs->kind == OBS_ROLE && obs->role.role == OBS_LEADER;
    if (obs->kind != OBS_COMMIT) {
        return;
    }
    p->shown = obs->commit.index;
    /* The first poll may show a commit from the disk, and a leader need not send its own. */
    if (p->serves && !p->has_led) {
        c->actor = s->place->index;
        c->about = bit(c->actor);
        c->kind = OBS_COMMIT;
        c->tested[RULE_COMMIT_LEADER]++;
        if (p->shown > p->told) {
            violate(c, RULE_COMMIT_LEADER,
                    "%s counts entry %llu as committed, but was only sent the commit index %llu",
                    s->place->name, U(p->shown), U(p->told));
        }
    }
}

static void check_entry(struct invariants *c, const struct sender *s, const struct election *e,
                        struct last_entry entry)
{
    if (entry.term == 0) {
        return; /* etcd gives a compacted entry the term 0 */
    }
    uint64_t key = hash64_mix(e->cluster, entry.index);
    struct sent_entry *known = map_get(&c->messages->entries, key);
    if (known == NULL) {
        known = mem_zalloc(c->messages->mem, 1, sizeof(*known));
        (void)map_put(&c->messages->entries, key, known);
    } else if (known->by->term > e->term) {
        return;
    } else {
        known->committed = known->committed || known->by->commit >= entry.index;
    }
    if (known->by == e || known->committed) {
        enum rule_name rule = known->by == e ? RULE_APPEND_ONLY : RULE_COMMIT_SAME;
        c->tested[rule]++;
        if (known->term != entry.term) {
            violate(
                c, rule,
                "%s leads in term %llu with entry %llu of term %llu, which was %s with term %llu",
                s->place->name, U(e->term), U(entry.index), U(entry.term),
                known->by == e ? "sent" : "committed", U(known->term));
        }
    }
    const struct election *of = map_get(&c->messages->by_term, hash64_mix(e->cluster, entry.term));
    const struct last_entry *before =
        of != NULL && of->leader != NULL ? election_campaign(of, of->leader->id) : NULL;
    c->tested[RULE_LOG_MATCHING] += before != NULL;
    if (before != NULL && entry.index <= before->index) {
        violate(c, RULE_LOG_MATCHING,
                "%s has entry %llu of term %llu, but the first entry of that term is %llu",
                s->place->name, U(entry.index), U(entry.term), U(before->index + 1));
    }
    known->term = entry.term;
    known->by = e;
}

/* A heartbeat has only what its receiver is known to hold, so only appends count. */
static void check_commit_index(struct invariants *c, struct sender *s, struct election *e,
                               index_t commit)
{
    bool rises = commit > e->commit && e->commit_low != UINT64_MAX;
    const struct last_entry *last = rises ? election_campaign(e, s->id) : NULL;
    e->commit_low = commit < e->commit_low ? commit : e->commit_low;
    e->commit = commit > e->commit ? commit : e->commit;
    c->tested[RULE_COMMIT_TERM] += last != NULL;
    if (last != NULL && commit <= last->index) {
        violate(c, RULE_COMMIT_TERM,
                "%s commits entry %llu in term %llu, before entry %llu, the first of that term",
                s->place->name, U(commit), U(e->term), U(last->index + 1));
    }
    sender_count_holders(c, s, e, rises);
}

/* A leader accepts a membership change only after it has applied all that may be earlier ones. */
static void check_change(struct invariants *c, const struct sender *s, struct election *e,
                         const struct etcd_message *m)
{
    if (m->change <= e->change) {
        return;
    }
    const struct last_entry *inherited = election_campaign(e, s->id);
    if (e->change != 0 && inherited != NULL && m->change > inherited->index) {
        c->tested[RULE_CONF_STALE]++;
        if (m->commit < e->change) {
            violate(c, RULE_CONF_STALE,
                    "%s appends a membership change at entry %llu before the one at entry %llu is "
                    "committed",
                    s->place->name, U(m->change), U(e->change));
        }
    }
    e->change = m->change;
}

static void note_match(struct invariants *c, struct sender *s, struct election *e, index_t index)
{
    struct last_entry *acknowledged = &s->disk.acknowledged;
    size_t i = 0;
    while (i < e->matches.count && e->matches.items[i].member != s->id) {
        i++;
    }
    struct match *match =
        i < e->matches.count ? &e->matches.items[i] : ARRAY_PUSH(c->messages->mem, e->matches);
    *match = (struct match){s->id, index > match->index ? index : match->index};
    if (e->term > acknowledged->term ||
        (e->term == acknowledged->term && index > acknowledged->index)) {
        *acknowledged = (struct last_entry){index, e->term};
        s->disk.restarted = false;
    }
}

/* Only the append of a later leader removes acknowledged entries, and only uncommitted ones.
 * Without a restart, the term has to show that the campaign came after the acknowledgement. */
static void check_kept(struct invariants *c, const struct sender *s, const struct etcd_message *m)
{
    const struct last_entry *acknowledged = &s->disk.acknowledged;
    const struct election *e =
        map_get(&c->messages->by_term, hash64_mix(m->cluster, acknowledged->term));
    if (acknowledged->index == 0 || e == NULL ||
        (!s->disk.restarted && etcd_message_own_term(m) <= e->term)) {
        return;
    }
    bool replaced = s->disk.offered_term > e->term;
    index_t owed = replaced && e->commit < acknowledged->index ? e->commit : acknowledged->index;
    enum rule_name rule = replaced            ? RULE_COMMITTED_KEPT
                          : s->disk.restarted ? RULE_DURABLE_KEPT
                                              : RULE_ACKNOWLEDGED;
    c->tested[rule]++;
    if (m->index < owed) {
        violate(c, rule, "%s has acknowledged entry %llu in term %llu, and %s its log ends at %llu",
                s->place->name, U(owed), U(e->term),
                s->disk.restarted ? "after a restart" : "later", U(m->index));
    }
}

/* The first message of a process has at least the term in which the one before has answered. */
static void check_term(struct invariants *c, struct sender *s, term_t term)
{
    if (s->disk.boot_term == 0 || term == 0) {
        return;
    }
    c->tested[RULE_MONOTONIC]++;
    if (term < s->disk.boot_term) {
        violate(c, RULE_MONOTONIC,
                "%s has responded in term %llu, but has term %llu after a restart", s->place->name,
                U(s->disk.boot_term), U(term));
    }
    s->disk.boot_term = 0;
}

void logs_sent(struct invariants *c, struct sender *s, struct election *e,
               const struct etcd_message *m)
{
    bool campaigns = m->type == ETCD_VOTE || m->type == ETCD_PRE_VOTE;
    check_term(c, s, etcd_message_own_term(m));
    c->kind = campaigns ? OBS_VOTE : OBS_APPEND;
    if (campaigns || m->type == ETCD_APPEND) {
        c->tested[RULE_LOG_SHAPE]++;
        if (m->log_term > m->term) {
            violate(c, RULE_LOG_SHAPE,
                    "%s has entry %llu of term %llu, although it is only in term %llu",
                    s->place->name, U(m->index), U(m->log_term), U(m->term));
        }
    }
    if (campaigns) {
        check_kept(c, s, m);
    } else if (m->type == ETCD_APPEND) {
        check_entry(c, s, e, (struct last_entry){m->previous, m->previous_term});
        if (m->index != m->previous) {
            check_entry(c, s, e, (struct last_entry){m->index, m->log_term});
        }
        check_change(c, s, e, m);
        c->kind = OBS_COMMIT;
        check_commit_index(c, s, e, m->commit);
    } else if (!m->rejected &&
               (m->type == ETCD_VOTE_RESULT || (m->type == ETCD_APPEND_RESULT && m->index > 0))) {
        s->disk.term = m->term > s->disk.term ? m->term : s->disk.term;
        if (m->type == ETCD_APPEND_RESULT) {
            note_match(c, s, e, m->index);
        }
    }
}
