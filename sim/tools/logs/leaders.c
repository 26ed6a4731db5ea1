/* Follows each member's role through the merged events, and decides when the cluster had no leader.
 *
 * That is so only if no member can be leading a quorum. A member whose role is unknown, because its
 * log is missing, has ended or has not said it yet, may lead and may follow anybody. So one
 * follower's log never proves such a time: it shows only that this member knew no leader. */
#include "impl.h"

#define NO_FACT SIZE_MAX
/* Logs that leave the question open for less than this time do not interrupt a time without a
 * leader. A running member also takes less to log that it has heard of an election. */
#define DOUBT_NS    (10 * SEC_NS)
#define TRANSFER_NS (100 * MS_NS) /* followers know no leader for so long during a transfer */
/* Without a configuration in the logs, the cluster has at least so many voters. */
#define USUAL_VOTERS 3

struct view {
    enum log_role role;
    uint64_t term;
    size_t leader;     /* of a follower */
    uint64_t voters;   /* 0: it has not logged them */
    int64_t since_ns;  /* its last event about its role */
    int64_t silent_ns; /* its last line before an exit that it has not logged; 0: there is none */
    int64_t overtaken_ns; /* when a later term than its own got a leader; 0: none has */
    bool is_stalled;
    bool is_starting; /* it has not had a leader since its start */
    bool has_ended;   /* its log */
    size_t alone;     /* the fact that it knows no leader */
};

enum verdict {
    UNSURE,
    LED,
    LEADERLESS
};

struct tracing {
    struct log_history *h;
    struct view views[LOG_MEMBERS_MAX];
    uint64_t voters;
    bool has_live_voters; /* they are not just those of a starting member */
    int64_t now_ns;
    size_t leader;
    uint64_t term;
    size_t reign;  /* the fact of that leader */
    size_t outage; /* the last one, until there is a leader again */
    size_t first_reign;
    size_t reign_before_outage;
    bool has_stall;      /* in that outage */
    bool is_founding;    /* a member has begun without data, and no leader was seen */
    int64_t campaign_ns; /* the first one */
    int64_t transfer_ns; /* the last one */
    ARRAY(struct log_fact) outages;
    ARRAY(struct log_fact) alone;
    ARRAY(struct log_fact) stalls;
};

static bool is_covered(const struct tracing *t, size_t member)
{
    const struct log_member *m = &t->h->members[member];
    return m->has_log && m->first_ns <= t->now_ns && !t->views[member].has_ended;
}

/* `leader` is LOG_NOBODY for a voter that the logs never mention. */
static bool may_lead_quorum(const struct tracing *t, size_t leader)
{
    const struct view *own = leader != LOG_NOBODY ? &t->views[leader] : NULL;
    bool leads = own != NULL && own->role == LOG_ROLE_LEADER;
    uint64_t voters = leads && own->voters != 0 ? own->voters : t->voters;
    int count = __builtin_popcountll(voters);
    int unmentioned = t->h->knows_voters ? 0 : MAX(USUAL_VOTERS - count, 0);
    int support = unmentioned;
    for (size_t i = 0; i < t->h->member_count; i++) {
        const struct view *v = &t->views[i];
        bool is_ready = v->role == LOG_ROLE_STARTING || v->role == LOG_ROLE_WAITING;
        bool supports = i == leader || v->role == LOG_ROLE_UNKNOWN ||
                        (v->role == LOG_ROLE_FOLLOWER && v->leader == leader) ||
                        (leads && is_ready && v->term <= own->term);
        support += supports && (voters & member_bit(i)) != 0;
    }
    bool votes = leads || (own != NULL ? (voters & member_bit(leader)) != 0 : unmentioned > 0);
    return votes && support > (count + unmentioned) / 2;
}

static enum verdict judge(const struct tracing *t)
{
    if (t->leader != LOG_NOBODY && t->views[t->leader].role == LOG_ROLE_LEADER &&
        !t->views[t->leader].is_stalled && may_lead_quorum(t, t->leader)) {
        return LED;
    }
    for (size_t i = 0; i < t->h->member_count; i++) {
        if (t->views[i].role == LOG_ROLE_UNKNOWN && may_lead_quorum(t, i)) {
            return UNSURE;
        }
    }
    return may_lead_quorum(t, LOG_NOBODY) ? UNSURE : LEADERLESS;
}

/* Members notice the loss of a leader or a quorum within two election timeouts, unless they are
 * down themselves. */
static int64_t earliest_beginning(const struct tracing *t)
{
    int64_t earliest_ns = t->now_ns - 2 * t->h->election_ns;
    if (t->leader != LOG_NOBODY && t->views[t->leader].silent_ns != LOG_NO_TIME) {
        earliest_ns = MIN(earliest_ns, t->views[t->leader].silent_ns);
    }
    return t->reign != NO_FACT ? MAX(earliest_ns, t->h->facts.items[t->reign].from_ns)
                               : earliest_ns;
}

static void begin_outage(struct tracing *t)
{
    if (t->outage == NO_FACT || t->outages.items[t->outage].to_ns + DOUBT_NS < t->now_ns) {
        t->outage = t->outages.count;
        t->reign_before_outage = t->reign;
        t->has_stall = false;
        *ARRAY_PUSH(t->h->mem, t->outages) =
            (struct log_fact){.kind = FACT_NO_LEADER,
                              .member = LOG_NOBODY,
                              .from_ns = t->now_ns,
                              .amount_ns = t->now_ns - earliest_beginning(t),
                              .is_open = true};
    }
    t->outages.items[t->outage].to_ns = t->now_ns;
    t->has_stall |= t->leader != LOG_NOBODY && t->views[t->leader].is_stalled;
}

/* False for what every healthy cluster has: its first election, a transfer of the leadership, and
 * lines of different members that only seem to overlap. */
static bool is_outage(const struct tracing *t, const struct log_fact *outage)
{
    int64_t election_ns = t->h->election_ns;
    bool is_long = outage->to_ns - outage->from_ns > 2 * election_ns;
    if (t->reign_before_outage == NO_FACT) {
        return t->campaign_ns != LOG_NO_TIME && outage->to_ns - t->campaign_ns > 2 * election_ns &&
               (outage->is_open || !t->is_founding);
    }
    if (t->reign == t->reign_before_outage) {
        return is_long || t->has_stall;
    }
    return t->transfer_ns + election_ns + SEC_NS < outage->to_ns ||
           t->transfer_ns > outage->from_ns + SEC_NS;
}

static void end_outage(struct tracing *t, bool has_leader)
{
    if (t->outage != NO_FACT) {
        struct log_fact *outage = &t->outages.items[t->outage];
        bool is_seen_to_end = has_leader && outage->to_ns + DOUBT_NS >= t->now_ns;
        outage->is_open = !is_seen_to_end;
        t->outages.count -= !is_outage(t, outage);
    }
    t->outage = NO_FACT;
}

static void add_gap(struct tracing *t, size_t member, int64_t to_ns)
{
    (void)log_history_add(t->h, FACT_GAP, member, t->views[member].since_ns, to_ns);
}

static void begin_reign(struct tracing *t, size_t leader, uint64_t term)
{
    for (size_t i = 0; i < t->h->member_count; i++) {
        struct view *v = &t->views[i];
        if (v->role == LOG_ROLE_LEADER && !is_covered(t, i)) {
            v->role = LOG_ROLE_UNKNOWN;
        }
        /* A follower logs nothing if its leader is elected again. */
        bool has_other =
            v->role == LOG_ROLE_LEADER || (v->role == LOG_ROLE_FOLLOWER && v->leader != leader);
        if (has_other && i != leader && v->overtaken_ns == LOG_NO_TIME) {
            v->overtaken_ns = t->now_ns;
        }
    }
    t->leader = leader;
    t->term = term;
    t->first_reign = t->reign == NO_FACT ? t->h->facts.count : t->first_reign;
    t->reign = t->h->facts.count;
    log_history_add(t->h, FACT_LEADER, leader, t->now_ns, t->now_ns)->number = term;
    t->views[leader].role = LOG_ROLE_LEADER;
    t->views[leader].term = term;
    t->views[leader].silent_ns = LOG_NO_TIME;
}

static void take_election(struct tracing *t, const struct log_event *e)
{
    if (t->views[e->member].role == LOG_ROLE_FOLLOWER) {
        add_gap(t, e->member, e->ns);
    }
    if (t->leader != e->member || t->term != e->term) {
        /* The old leader had lost its quorum, even if all lines about that have the same time. */
        if (t->reign != NO_FACT) {
            begin_outage(t);
        }
        begin_reign(t, e->member, e->term);
    }
    t->views[e->member].role = LOG_ROLE_LEADER;
}

static void take_leader(struct tracing *t, const struct log_event *e)
{
    struct view *v = &t->views[e->member];
    struct view *leader = &t->views[e->peer];
    if (e->kind == EVENT_FOLLOWS && v->role == LOG_ROLE_FOLLOWER && e->value != v->leader) {
        add_gap(t, e->member, e->ns);
    }
    if (e->term > t->term && t->reign != NO_FACT && e->peer == t->leader && t->term == 0) {
        t->h->facts.items[t->reign].number = t->term = e->term;
    } else if (e->term > t->term || t->reign == NO_FACT) {
        /* The leader's own line may follow, because some times have whole seconds. */
        if (t->reign != NO_FACT && is_covered(t, e->peer)) {
            begin_outage(t);
        }
        begin_reign(t, e->peer, e->term);
    } else if (e->peer == t->leader && e->term == t->term && leader->role == LOG_ROLE_UNKNOWN) {
        leader->role = LOG_ROLE_LEADER;
    }
    v->role = e->peer == e->member ? LOG_ROLE_LEADER : LOG_ROLE_FOLLOWER;
    v->leader = e->peer;
    v->is_starting = false;
    v->term = e->term;
}

static void take_loss(struct tracing *t, const struct log_event *e)
{
    struct view *v = &t->views[e->member];
    if (v->role == LOG_ROLE_FOLLOWER && v->leader != e->peer) {
        add_gap(t, e->member, e->ns);
    }
    v->role = v->role == LOG_ROLE_CANDIDATE ? LOG_ROLE_CANDIDATE : LOG_ROLE_WAITING;
    v->term = e->term;
    bool has_follower = false;
    for (size_t i = 0; i < t->h->member_count; i++) {
        has_follower |= t->views[i].role == LOG_ROLE_FOLLOWER && t->views[i].leader == e->peer;
    }
    if (e->peer != LOG_NOBODY && t->views[e->peer].role == LOG_ROLE_LEADER &&
        !is_covered(t, e->peer) && !has_follower) {
        t->views[e->peer].role = LOG_ROLE_UNKNOWN;
    }
}

static void take_new_term(struct tracing *t, const struct log_event *e)
{
    struct view *v = &t->views[e->member];
    if (v->role == LOG_ROLE_STARTING && e->term < v->term) {
        t->term = 0; /* the cluster may have been restored, and counts its terms anew */
    }
    if (v->role != LOG_ROLE_FOLLOWER && v->role != LOG_ROLE_UNKNOWN) {
        v->role = LOG_ROLE_WAITING;
    }
    v->term = e->term;
}

/* A member that went on logging has heard of an election, so its log lacks lines if it does not
 * say so. */
static void check_overtaken(struct tracing *t, const struct log_event *e, int64_t last_line_ns)
{
    int64_t overtaken_ns = t->views[e->member].overtaken_ns;
    if (overtaken_ns != LOG_NO_TIME && last_line_ns > overtaken_ns + DOUBT_NS) {
        add_gap(t, e->member, last_line_ns);
    }
}

static void take_role(struct tracing *t, const struct log_event *e)
{
    struct view *v = &t->views[e->member];
    switch (e->kind) {
    case EVENT_START:
        t->is_founding |= e->value == 1 && t->reign == NO_FACT;
        *v = (struct view){.role = LOG_ROLE_STARTING,
                           .is_starting = true,
                           .term = v->term,
                           .silent_ns = v->silent_ns,
                           .alone = v->alone};
        break;
    case EVENT_EXIT:
        check_overtaken(t, e, e->until_ns);
        v->role = LOG_ROLE_DOWN;
        v->silent_ns = e->value == EXIT_UNLOGGED ? e->until_ns : LOG_NO_TIME;
        break;
    case EVENT_LOG_END:
        check_overtaken(t, e, e->ns);
        v->has_ended = true;
        /* Its followers will log it if they lose a leader. */
        v->role =
            v->role == LOG_ROLE_DOWN || v->role == LOG_ROLE_LEADER ? v->role : LOG_ROLE_UNKNOWN;
        break;
    case EVENT_NEW_TERM: take_new_term(t, e); break;
    case EVENT_CAMPAIGN:
        t->campaign_ns = t->campaign_ns != LOG_NO_TIME ? t->campaign_ns : e->ns;
        v->role = LOG_ROLE_CANDIDATE;
        v->term = e->term;
        break;
    case EVENT_LEADS: take_election(t, e); break;
    case EVENT_FOLLOWS:
    case EVENT_FOLLOWED: take_leader(t, e); break;
    case EVENT_LOSES: take_loss(t, e); break;
    case EVENT_STALL: v->is_stalled = v->role == LOG_ROLE_LEADER; return;
    case EVENT_STALL_END: v->is_stalled = false; return;
    default:
        if (v->role == LOG_ROLE_WAITING || v->role == LOG_ROLE_CANDIDATE) {
            v->role = LOG_ROLE_UNKNOWN;
        }
        return;
    }
    v->since_ns = e->ns;
    v->overtaken_ns = LOG_NO_TIME;
}

static void take(struct tracing *t, const struct log_event *e)
{
    bool names_leader = e->kind == EVENT_FOLLOWS || e->kind == EVENT_FOLLOWED;
    if (e->kind < EVENT_ROLES_END && !(names_leader && e->peer == LOG_NOBODY)) {
        take_role(t, e);
    } else if (e->kind == EVENT_TRANSFER) {
        t->transfer_ns = e->ns;
    } else if ((e->kind == EVENT_VOTERS || e->kind == EVENT_REPLAYED_VOTERS) && e->value != 0) {
        t->views[e->member].voters = e->value;
        t->voters = e->kind == EVENT_VOTERS || !t->has_live_voters ? e->value : t->voters;
        t->has_live_voters |= e->kind == EVENT_VOTERS;
        t->h->knows_voters = true;
    } else if (e->kind == EVENT_ADDED && !t->h->knows_voters) {
        t->voters |= member_bit(e->peer);
    } else if (e->kind == EVENT_REMOVED) {
        t->voters &= ~member_bit(e->peer);
    } else if (e->kind == EVENT_PEER_BACK && e->peer != LOG_NOBODY && t->views[e->peer].has_ended &&
               t->views[e->peer].role == LOG_ROLE_DOWN) {
        t->views[e->peer].role = LOG_ROLE_UNKNOWN;
    }
}

static void note_alone(struct tracing *t, size_t member)
{
    struct view *v = &t->views[member];
    bool continues = v->alone != NO_FACT && t->alone.items[v->alone].to_ns + DOUBT_NS >= t->now_ns;
    if (v->role == LOG_ROLE_WAITING || v->role == LOG_ROLE_CANDIDATE) {
        if (!continues) {
            v->alone = t->alone.count;
            *ARRAY_PUSH(t->h->mem, t->alone) = (struct log_fact){.kind = FACT_KNOWS_NO_LEADER,
                                                                 .member = member,
                                                                 .number = v->is_starting ? 0 : 1,
                                                                 .from_ns = t->now_ns,
                                                                 .to_ns = t->now_ns,
                                                                 .is_open = true};
        }
    } else if (v->alone != NO_FACT && v->role >= LOG_ROLE_FOLLOWER) {
        struct log_fact *alone = &t->alone.items[v->alone];
        alone->is_open = false;
        /* A new member waits for the others until the first election. */
        if (t->is_founding && t->reign == t->first_reign && alone->number == 0 &&
            alone->from_ns <= t->h->facts.items[t->reign].from_ns) {
            alone->to_ns = alone->from_ns;
        }
        v->alone = NO_FACT;
    }
}

/* The followers of a stalled leader may elect another. If their logs are missing or have ended,
 * only the stall is certain. */
static void note_stall(struct tracing *t, int64_t to_ns)
{
    size_t last = t->stalls.count - 1;
    if (t->stalls.count > 0 && t->stalls.items[last].member == t->leader &&
        t->stalls.items[last].to_ns == t->now_ns) {
        t->stalls.items[last].to_ns = to_ns;
    } else {
        *ARRAY_PUSH(t->h->mem, t->stalls) = (struct log_fact){
            .kind = FACT_STALLED, .member = t->leader, .from_ns = t->now_ns, .to_ns = to_ns};
    }
}

/* Lets the present roles last until the next event. */
static void advance(struct tracing *t, int64_t to_ns)
{
    enum verdict verdict = judge(t);
    if (verdict == LEADERLESS) {
        if (t->outage != NO_FACT && t->outages.items[t->outage].to_ns + DOUBT_NS < t->now_ns) {
            end_outage(t, false);
        }
        begin_outage(t);
        t->outages.items[t->outage].to_ns = to_ns;
    } else if (verdict == LED) {
        end_outage(t, true);
        t->h->facts.items[t->reign].to_ns = to_ns;
    } else if (t->leader != LOG_NOBODY && t->views[t->leader].is_stalled) {
        note_stall(t, to_ns);
    }
    for (size_t i = 0; i < t->h->member_count; i++) {
        struct log_member *m = &t->h->members[i];
        const struct view *v = &t->views[i];
        enum log_role role =
            v->is_stalled && v->role == LOG_ROLE_LEADER ? LOG_ROLE_STALLED : v->role;
        uint64_t term = role == LOG_ROLE_LEADER ? v->term : 0;
        size_t last = m->spans.count - 1;
        if (m->spans.count > 0 && m->spans.items[last].role == role &&
            m->spans.items[last].term == term) {
            m->spans.items[last].to_ns = to_ns;
        } else {
            *ARRAY_PUSH(t->h->mem, m->spans) = (struct log_span){t->now_ns, to_ns, role, term};
        }
        note_alone(t, i);
        if (role == LOG_ROLE_WAITING || role == LOG_ROLE_CANDIDATE) {
            t->alone.items[v->alone].to_ns = to_ns;
        }
    }
    t->now_ns = to_ns;
}

/* Keeps the times that say more than those in which the whole cluster had no leader. A short one
 * counts only with `number` 1, for a member that was not just starting. */
static void add_members_alone(struct tracing *t)
{
    size_t first = 0;
    ARRAY_EACH (alone, t->alone) {
        int64_t own_ns = alone->to_ns - alone->from_ns;
        bool overlaps = false;
        while (first < t->outages.count && t->outages.items[first].to_ns < alone->from_ns) {
            first++;
        }
        for (size_t i = first; i < t->outages.count && t->outages.items[i].from_ns <= alone->to_ns;
             i++) {
            const struct log_fact *outage = &t->outages.items[i];
            overlaps = true;
            own_ns -= MIN(outage->to_ns, alone->to_ns) - MAX(outage->from_ns, alone->from_ns);
        }
        bool is_apart = alone->number == 1 && !overlaps && (alone->is_open || own_ns > TRANSFER_NS);
        if (own_ns > 2 * t->h->election_ns || is_apart) {
            *ARRAY_PUSH(t->h->mem, t->h->facts) = *alone;
        }
    }
}

void leaders_trace(struct log_history *h, const struct log_reader *r)
{
    struct tracing *t = mem_zalloc(h->mem, 1, sizeof(*t));
    t->h = h;
    t->now_ns = h->from_ns;
    t->leader = LOG_NOBODY;
    t->reign = t->outage = t->reign_before_outage = NO_FACT;
    for (size_t i = 0; i < h->member_count; i++) {
        t->views[i] = (struct view){.alone = NO_FACT, .since_ns = h->members[i].first_ns};
        t->voters |= h->members[i].id != 0 ? member_bit(i) : 0;
    }
    ARRAY_EACH (e, r->events) {
        t->voters &= e->kind == EVENT_ADDED ? ~member_bit(e->peer) : UINT64_MAX;
    }
    ARRAY_EACH (e, r->events) {
        /* The end of a log must not hide what its last lines say. */
        if (e->ns > t->now_ns || e->kind == EVENT_LOG_END) {
            advance(t, MAX(e->ns, t->now_ns));
        }
        take(t, e);
    }
    end_outage(t, false);
    ARRAY_EACH (outage, t->outages) {
        *ARRAY_PUSH(h->mem, h->facts) = *outage;
    }
    ARRAY_EACH (stall, t->stalls) {
        if (stall->to_ns - stall->from_ns > h->election_ns) {
            *ARRAY_PUSH(h->mem, h->facts) = *stall;
        }
    }
    add_members_alone(t);
    for (size_t i = 0; i < h->member_count; i++) {
        h->members[i].is_voter = (t->voters & member_bit(i)) != 0;
    }
}
