#include "oracle/oracle.h"

#include "base/array.h"
#include "base/assert.h"
#include "base/bisect.h"
#include "base/mem.h"

const char *oracle_state_name(enum oracle_state state)
{
    static const char *const names[] = {"may", "cannot", "must", "cannot"};
    return names[state];
}

void oracle_track_init(struct oracle_track *track, struct mem *mem, int64_t bound_ns,
                       int64_t now_ns)
{
    *track = (struct oracle_track){.mem = mem, .bound_ns = bound_ns, .since_ns = now_ns};
}

/* Appends the span [from, to), or extends the last span if it has the same state. */
static void add_span(struct oracle_track *track, int64_t from, int64_t to, enum oracle_state state)
{
    if (from >= to) {
        return;
    }
    if (track->count > 0 && track->spans[track->count - 1].state == state) {
        track->spans[track->count - 1].to_ns = to;
        return;
    }
    ARRAY_ROOM(track->mem, track->spans, track->count, track->cap);
    track->spans[track->count++] = (struct oracle_span){from, to, state};
}

/* Converts the current answer, valid from since_ns to now_ns, into spans. */
static void settle(struct oracle_track *track, int64_t now_ns)
{
    ASSERT(now_ns >= track->since_ns);
    if (track->now == ORACLE_SOUND) {
        int64_t must = track->since_ns + track->bound_ns;
        must = now_ns - must < track->least_ns ? now_ns : must;
        add_span(track, track->since_ns, must < now_ns ? must : now_ns, ORACLE_MAY);
        add_span(track, must, now_ns, ORACLE_MUST);
    } else {
        add_span(track, track->since_ns, now_ns,
                 track->now == ORACLE_NEVER ? ORACLE_CANNOT : ORACLE_MAY);
    }
}

void oracle_track_set(struct oracle_track *track, int64_t now_ns, enum oracle_now now, uint64_t set)
{
    if (track->now == now && track->set == set) {
        return;
    }
    if (track->now != now && track->since_ns == now_ns) {
        /* The last answer was valid for this moment only, so it leaves no span. */
        oracle_track_break(track, now_ns);
    }
    settle(track, now_ns);
    track->now = now;
    track->set = set;
    track->since_ns = now_ns;
}

void oracle_track_break(struct oracle_track *track, int64_t now_ns)
{
    ARRAY_ROOM(track->mem, track->moves, track->move_count, track->move_cap);
    track->moves[track->move_count++] = now_ns;
}

void oracle_track_move(struct oracle_track *track, int64_t now_ns, uint64_t set)
{
    ASSERT(track->now == ORACLE_SOUND);
    track->set = set;
    oracle_track_break(track, now_ns);
}

static bool moved_within(const struct oracle_track *track, int64_t from_ns, int64_t to_ns)
{
    size_t at;
    BISECT(at, track->move_count, track->moves[at] < from_ns);
    return at < track->move_count && track->moves[at] <= to_ns;
}

void oracle_track_end(struct oracle_track *track, int64_t now_ns)
{
    settle(track, now_ns);
    track->since_ns = now_ns;
}

static enum oracle_state joined(enum oracle_state quorum, enum oracle_state leader)
{
    if (quorum == ORACLE_MUST || leader == ORACLE_MUST) {
        return ORACLE_MUST;
    }
    return quorum == ORACLE_MAY && leader == ORACLE_CANNOT ? ORACLE_ELECTING : quorum;
}

void oracle_track_join(struct oracle_track *track, const struct oracle_track *quorum,
                       const struct oracle_track *leader)
{
    size_t i = 0;
    size_t k = 0;
    while (i < quorum->count && k < leader->count) {
        const struct oracle_span *x = &quorum->spans[i];
        const struct oracle_span *y = &leader->spans[k];
        int64_t from = x->from_ns > y->from_ns ? x->from_ns : y->from_ns;
        int64_t to = x->to_ns < y->to_ns ? x->to_ns : y->to_ns;
        add_span(track, from, to, joined(x->state, y->state));
        i += x->to_ns == to;
        k += y->to_ns == to;
    }
}

static int64_t within(const struct oracle_span *span, int64_t time_ns)
{
    return time_ns < span->from_ns ? span->from_ns : time_ns > span->to_ns ? span->to_ns : time_ns;
}

/* Gives the times in [from, to) the state `next`, if they have one in the set `states`. */
static void replace(struct oracle_track *track, int64_t from_ns, int64_t to_ns, unsigned states,
                    enum oracle_state next)
{
    struct oracle_span *old = track->spans;
    size_t count = track->count;
    track->spans = NULL;
    track->count = track->cap = 0;
    for (size_t i = 0; i < count; i++) {
        const struct oracle_span *span = &old[i];
        add_span(track, span->from_ns, within(span, from_ns), span->state);
        add_span(track, within(span, from_ns), within(span, to_ns),
                 (states & 1U << span->state) != 0 ? next : span->state);
        add_span(track, within(span, to_ns), span->to_ns, span->state);
    }
    mem_free(track->mem, old);
}

void oracle_track_doubt(struct oracle_track *track, int64_t from_ns, int64_t to_ns)
{
    replace(track, from_ns, to_ns, 1U << ORACLE_MUST, ORACLE_MAY);
}

void oracle_track_demand(struct oracle_track *track, int64_t from_ns, int64_t to_ns)
{
    replace(track, from_ns, to_ns, 1U << ORACLE_MAY | 1U << ORACLE_ELECTING, ORACLE_MUST);
}

/* Returns the span that contains this time; NULL: none. */
static const struct oracle_span *span_at(const struct oracle_track *track, int64_t time_ns)
{
    size_t at;
    BISECT(at, track->count, track->spans[at].to_ns <= time_ns);
    return at < track->count && track->spans[at].from_ns <= time_ns ? &track->spans[at] : NULL;
}

enum oracle_state oracle_track_during(const struct oracle_track *track, int64_t from_ns,
                                      int64_t to_ns)
{
    const struct oracle_span *span = span_at(track, from_ns);
    bool whole = span != NULL && to_ns <= span->to_ns && !moved_within(track, from_ns, to_ns);
    return whole ? span->state : ORACLE_MAY;
}

int64_t oracle_track_share(const struct oracle_track *track, enum oracle_state state,
                           int64_t from_ns, int64_t to_ns)
{
    int64_t sum = 0;
    for (size_t i = 0; i < track->count; i++) {
        const struct oracle_span *span = &track->spans[i];
        int64_t from = span->from_ns > from_ns ? span->from_ns : from_ns;
        int64_t to = span->to_ns < to_ns ? span->to_ns : to_ns;
        if (span->state == state && from < to) {
            sum += to - from;
        }
    }
    return sum;
}
