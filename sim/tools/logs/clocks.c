/* Compares the members' clocks at their elections. A vote is cast before the candidate receives it,
 * and a leader is elected before a follower hears of it. Delays can hide an offset, but cannot turn
 * that order round. */
#include "base/sort.h"
#include "impl.h"

/* Some times have whole seconds, and etcd itself tolerates one. */
#define TOLERANCE_NS (2 * SEC_NS)
/* No request for a vote is under way for longer. */
#define FLIGHT_NS (5 * MIN_NS)

/* By how much one member's clock is ahead of another's. */
struct bounds {
    int64_t least_ns;
    int64_t most_ns;
    int64_t at_ns;
};

struct comparing {
    struct log_history *h;
    struct bounds pairs[LOG_MEMBERS_MAX][LOG_MEMBERS_MAX];
};

static void bound(struct comparing *c, size_t a, size_t b, int64_t least_ns, int64_t at_ns)
{
    if (a < LOG_NOBODY && b < LOG_NOBODY && a != b && least_ns > c->pairs[a][b].least_ns) {
        c->pairs[a][b].least_ns = least_ns;
        c->pairs[b][a].most_ns = -least_ns;
        c->pairs[a][b].at_ns = c->pairs[b][a].at_ns = at_ns;
    }
}

/* Returns the leader whose election the event is about; LOG_NOBODY: it is about none. */
static size_t candidate_of(const struct log_event *e)
{
    switch (e->kind) {
    case EVENT_LEADS:
    case EVENT_VOTE_SEEN: return e->member;
    case EVENT_VOTE:
    case EVENT_FOLLOWS: return e->peer;
    default: return LOG_NOBODY;
    }
}

static int by_election(const void *left, const void *right, void *unused)
{
    const struct log_event *a = left;
    const struct log_event *b = right;
    (void)unused;
    if (a->term != b->term) {
        return a->term < b->term ? -1 : 1;
    }
    return (int)candidate_of(a) - (int)candidate_of(b);
}

static void compare_election(struct comparing *c, const struct log_event *events, size_t count)
{
    const struct log_event *won = NULL;
    int64_t seen_ns[LOG_MEMBERS_MAX + 1] = {0};
    for (const struct log_event *e = events; e < events + count; e++) {
        if (e->kind == EVENT_LEADS && won != NULL && e->ns != won->ns) {
            return; /* a new cluster has used the term again */
        }
        won = e->kind == EVENT_LEADS ? e : won;
        seen_ns[e->peer] = e->kind == EVENT_VOTE_SEEN ? e->ns : seen_ns[e->peer];
    }
    for (const struct log_event *e = events; e < events + count && won != NULL; e++) {
        if (e->kind == EVENT_FOLLOWS) {
            bound(c, won->member, e->member, won->ns - e->ns, won->ns);
        } else if (e->kind == EVENT_VOTE && seen_ns[e->member] != LOG_NO_TIME) {
            bound(c, e->member, won->member, e->ns - seen_ns[e->member], won->ns);
        } else if (e->kind == EVENT_VOTE && e->ns - won->ns > FLIGHT_NS) {
            bound(c, e->member, won->member, e->ns - won->ns, won->ns);
        }
    }
}

static void compare_elections(struct comparing *c, const struct log_reader *r)
{
    ARRAY(struct log_event) events = {0};
    ARRAY_EACH (e, r->events) {
        if (candidate_of(e) != LOG_NOBODY) {
            *ARRAY_PUSH(r->mem, events) = *e;
        }
    }
    sort_stable(events.items, events.count, sizeof(events.items[0]), by_election, NULL, r->mem);
    for (size_t first = 0, end = 0; first < events.count; first = end) {
        while (end < events.count &&
               by_election(&events.items[first], &events.items[end], NULL) == 0) {
            end++;
        }
        compare_election(c, &events.items[first], end - first);
    }
    mem_free(r->mem, events.items);
}

/* Returns by how much a's clock is certainly ahead of b's; 0: they may agree. */
static int64_t offset_of(const struct comparing *c, size_t a, size_t b)
{
    const struct bounds *pair = &c->pairs[a][b];
    if (pair->least_ns > TOLERANCE_NS) {
        return pair->least_ns;
    }
    return pair->most_ns < -TOLERANCE_NS ? pair->most_ns : 0;
}

/* True if one of the two has logged an event right after the other. */
static bool are_close(const struct comparing *c, size_t a, size_t b)
{
    const struct bounds *pair = &c->pairs[a][b];
    return offset_of(c, a, b) == 0 &&
           (pair->least_ns >= -TOLERANCE_NS || pair->most_ns <= TOLERANCE_NS);
}

static uint64_t disagreeing_with(const struct comparing *c, size_t member)
{
    uint64_t set = 0;
    for (size_t i = 0; i < c->h->member_count; i++) {
        set |= offset_of(c, member, i) != 0 ? member_bit(i) : 0;
    }
    return set;
}

/* Returns the member that disagrees with most others; among equals, the one that agrees with the
 * fewest. LOG_NOBODY: all agree. */
static size_t odd_member(const struct comparing *c)
{
    size_t odd = LOG_NOBODY;
    int worst = 0;
    for (size_t i = 0; i < c->h->member_count; i++) {
        int score = LOG_MEMBERS_MAX * __builtin_popcountll(disagreeing_with(c, i));
        for (size_t k = 0; k < c->h->member_count && score > 0; k++) {
            score -= are_close(c, i, k);
        }
        odd = score > worst ? i : odd;
        worst = MAX(worst, score);
    }
    return odd;
}

static void move_member(struct log_history *h, struct log_reader *r, size_t member, int64_t by_ns)
{
    h->members[member].first_ns += by_ns;
    h->members[member].last_ns += by_ns;
    for (size_t i = 0; i < r->events.count; i++) {
        struct log_event *e = &r->events.items[i];
        if (e->member == member) {
            e->ns += by_ns;
            e->until_ns += e->until_ns != LOG_NO_TIME ? by_ns : 0;
        }
    }
}

void clocks_align(struct log_history *h, struct log_reader *r)
{
    struct comparing *c = mem_alloc(h->mem, sizeof(*c));
    const struct bounds unknown = {.least_ns = -INT64_MAX / 2, .most_ns = INT64_MAX / 2};
    c->h = h;
    for (size_t a = 0; a < LOG_MEMBERS_MAX; a++) {
        for (size_t b = 0; b < LOG_MEMBERS_MAX; b++) {
            c->pairs[a][b] = unknown;
        }
    }
    compare_elections(c, r);
    for (size_t odd = odd_member(c); odd != LOG_NOBODY; odd = odd_member(c)) {
        uint64_t others = disagreeing_with(c, odd);
        size_t other = (size_t)__builtin_ctzll(others);
        const struct bounds pair = c->pairs[odd][other];
        struct log_fact *fact = log_history_add(h, FACT_CLOCK_OFFSET, odd, pair.at_ns, pair.at_ns);
        fact->others = others;
        fact->amount_ns = offset_of(c, odd, other);
        /* Otherwise the offset has changed between two elections. */
        fact->is_corrected = pair.least_ns - TOLERANCE_NS <= pair.most_ns;
        if (fact->is_corrected) {
            move_member(h, r, odd, -fact->amount_ns);
        }
        for (size_t i = 0; i < h->member_count; i++) {
            c->pairs[odd][i] = c->pairs[i][odd] = unknown;
        }
    }
    mem_free(h->mem, c);
}
