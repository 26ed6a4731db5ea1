/* Explains why the requests of one key are not linearizable, and which member is at fault.
 *
 * If values are unique, each read names its write. A value is then certainly current from the first
 * response that shows it to the last request that does, and two such periods cannot overlap (P.
 * Gibbons and E. Korach, "Testing shared memories", 1997). The responses after the first overlap
 * tell whether one member is behind, or the whole cluster has gone back. */
#include "base/each.h"
#include "base/hash.h"
#include "base/macros.h"
#include "base/sort.h"
#include "base/text.h"
#include "journal/past_roles.h"
#include "journal/responder.h"
#include "store_history.h"

#define RIVALS_MAX 256 /* of the newest values, with which each read is compared */

struct value {
    size_t write;         /* SIZE_MAX: the key is absent */
    size_t swap;          /* that has replaced it; SIZE_MAX: none */
    int64_t certain_ns;   /* the first response that shows it; INT64_MAX: none */
    int64_t requested_ns; /* the last request that shows it */
    size_t first;         /* these two requests */
    size_t last;
    uint64_t readers; /* the members that have returned it */
};

struct search {
    const struct store_history *h;
    struct journal *journal;
    const struct history_op *ops;
    struct map by_text;
    ARRAY(size_t) answered;        /* the successful requests of the key, by their responses */
    ARRAY(struct value *) certain; /* by certain_ns */
};

/* A read has shown `old` although `missed` had replaced it. */
struct conflict {
    size_t read;
    const struct value *old;
    const struct value *missed; /* the first that replaced it */
    const struct value *newest;
    /* The members that showed `old` from this read on, and one of its successors after it. */
    uint64_t old_readers;
    uint64_t new_readers;
};

static const struct call *call_of(const struct search *s, size_t op)
{
    return s->h->calls.items[op];
}

static uint64_t members_of(const struct search *s, size_t op)
{
    const size_t member = call_responder(s->journal, call_of(s, op));
    return member != SIZE_MAX ? bit(member) : 0;
}

static size_t member_of(const struct search *s, size_t op)
{
    return (size_t)__builtin_ctzll(members_of(s, op));
}

static const char *time_of(const struct search *s, int64_t time_ns)
{
    struct buf text = {.mem = s->journal->mem};
    format_time(s->journal, time_ns, &text);
    return buf_cstr(&text);
}

/* Values ----------------------------------------------------------------------------------------*/

static struct value *value_named(const struct search *s, struct slice text)
{
    return map_get(&s->by_text, hash64(text.ptr, text.len, 0));
}

static bool is_read(const struct history_op *op)
{
    return op->kind == HISTORY_RANGE || op->swap;
}

/* Returns the value that a read or swap has found; NULL: no request wrote it. */
static struct value *value_found_by(const struct search *s, const struct history_op *op)
{
    if (op->kind != HISTORY_RANGE) {
        return value_named(s, op->expected);
    }
    return value_named(s, op->count > 0 ? op->kvs[0].value : slice_str(""));
}

static struct value *add_value(struct search *s, struct slice text, size_t write, int64_t call_ns)
{
    struct value *value = mem_alloc(s->journal->mem, sizeof(*value));
    *value = (struct value){write, SIZE_MAX, INT64_MAX, call_ns, write, write, 0};
    map_put(&s->by_text, hash64(text.ptr, text.len, 0), value);
    return value;
}

static int by_response(const void *a, const void *b, void *data)
{
    const struct history_op *ops = ((const struct search *)data)->ops;
    const int64_t a_ns = ops[*(const size_t *)a].return_ns;
    const int64_t b_ns = ops[*(const size_t *)b].return_ns;
    return (a_ns > b_ns) - (a_ns < b_ns);
}

/* Returns false if a value is not unique, the key may have been deleted, or a request went to no
 * member. */
static bool read_key(struct search *s, struct slice key)
{
    struct value *absent = add_value(s, slice_str(""), SIZE_MAX, INT64_MIN);
    absent->certain_ns = INT64_MIN;
    *PUSH(s->journal, s->certain) = absent;
    for (size_t i = 0; i < s->h->calls.count; i++) {
        const struct history_op *op = &s->ops[i];
        const bool writes = op->kind == HISTORY_PUT && op->outcome != HISTORY_REFUSED;
        if (!slice_eq(op->key, key)) {
            continue;
        }
        const bool deletes = op->kind == HISTORY_DELETE && op->outcome != HISTORY_REFUSED;
        if (members_of(s, i) == 0 || deletes || (writes && value_named(s, op->value) != NULL)) {
            return false;
        }
        if (writes) {
            (void)add_value(s, op->value, i, op->call_ns);
        }
        if (op->outcome == HISTORY_OK) {
            *PUSH(s->journal, s->answered) = i;
        }
    }
    sort_stable(s->answered.items, s->answered.count, sizeof(size_t), by_response, s,
                s->journal->mem);
    return true;
}

static void note_shown(struct search *s, struct value *value, size_t op)
{
    if (value->certain_ns == INT64_MAX) {
        value->certain_ns = s->ops[op].return_ns;
        value->first = op;
        *PUSH(s->journal, s->certain) = value;
    }
    if (s->ops[op].call_ns >= value->requested_ns) {
        value->requested_ns = s->ops[op].call_ns;
        value->last = op;
    }
}

static bool overlap(const struct value *a, const struct value *b)
{
    return a != b && a->certain_ns < b->requested_ns && b->certain_ns < a->requested_ns;
}

static bool has_rival(const struct search *s, const struct value *value)
{
    for (size_t i = s->certain.count; i-- > 0 && s->certain.count - i <= RIVALS_MAX;) {
        if (overlap(value, s->certain.items[i])) {
            return true;
        }
    }
    return false;
}

/* A swap makes its value the direct successor of the expected one. Returns a value that came
 * between them; NULL: there is none. */
static const struct value *overrun_by(const struct search *s, const struct value *value)
{
    const bool is_swapped = value->write != SIZE_MAX && s->ops[value->write].swap;
    const struct value *expected =
        is_swapped ? value_named(s, s->ops[value->write].expected) : NULL;
    for (size_t i = s->certain.count;
         expected != NULL && i-- > 0 && s->certain.count - i <= RIVALS_MAX;) {
        const struct value *between = s->certain.items[i];
        if (between != value && between != expected && between->write != SIZE_MAX &&
            expected->certain_ns < between->requested_ns &&
            between->certain_ns < value->requested_ns) {
            return between;
        }
    }
    return NULL;
}

static struct conflict conflict_of(const struct search *s, size_t read, const struct value *old)
{
    struct conflict c = {.read = read, .old = old};
    ARRAY_EACH (value, s->certain) {
        if ((*value)->write != SIZE_MAX && overlap(old, *value)) {
            c.missed = c.missed != NULL ? c.missed : *value;
            c.newest = *value;
        }
    }
    ARRAY_EACH (number, s->answered) {
        const struct history_op *op = &s->ops[*number];
        const struct value *found = is_read(op) ? value_found_by(s, op) : NULL;
        if (found == old && op->call_ns >= s->ops[read].call_ns) {
            c.old_readers |= members_of(s, *number);
        } else if (found != NULL && overlap(old, found) && op->call_ns > s->ops[read].return_ns) {
            c.new_readers |= members_of(s, *number);
        }
    }
    return c;
}

/* Culprits --------------------------------------------------------------------------------------*/

/* Returns the member's role when it responded, and how long it took. */
static const char *circumstances(const struct search *s, size_t op)
{
    struct journal *journal = s->journal;
    const struct call *call = call_of(s, op);
    const size_t member = member_of(s, op);
    const size_t known = leader_known_to(journal, member, call->sent_ns);
    const size_t newest = leader_at(journal, call->end_ns + journal->platform.slack_ns);
    const char *role = "";
    if (known == member) {
        role = newest == member ? " as the leader" : " as a deposed leader";
    } else if (newest != SIZE_MAX && newest != member) {
        role = " while it was not the leader";
    }
    return text_printf(journal->mem, "%s after %lldms", role,
                       (long long)((call->end_ns - call->sent_ns) / MS_NS));
}

static struct failure_origin blame_response(const struct search *s, size_t op, const char *deed)
{
    const struct call *call = call_of(s, op);
    return (struct failure_origin){
        .from_ns = call->sent_ns,
        .to_ns = call->end_ns,
        .acted_ns = call->sent_ns,
        .culprit = s->journal->members[member_of(s, op)].spec->name,
        .why = text_printf(s->journal->mem, "%s; it responded%s", deed, circumstances(s, op)),
        .members = members_of(s, op)};
}

/* Returns when the member was last started between these times; NEVER_NS: it was not. */
static int64_t restart_ns(const struct search *s, size_t member, int64_t from_ns, int64_t to_ns)
{
    int64_t last_ns = NEVER_NS;
    for (int64_t ns = next_start_ns(s->journal, member, from_ns); ns <= to_ns;
         ns = next_start_ns(s->journal, member, ns + 1)) {
        last_ns = ns;
    }
    return last_ns;
}

static struct failure_origin blame_stale_read(const struct search *s, const struct conflict *c)
{
    struct failure_origin origin =
        blame_response(s, c->read,
                       s->ops[c->read].kind == HISTORY_RANGE
                           ? "returned a value that had been replaced"
                           : "accepted a swap whose expected value had been replaced");
    const int64_t started_ns =
        restart_ns(s, member_of(s, c->read), call_of(s, c->missed->write)->sent_ns, origin.from_ns);
    if (started_ns != NEVER_NS) {
        origin.from_ns = MAX(started_ns, origin.from_ns - 2 * SEC_NS);
        origin.why = text_printf(s->journal->mem, "%s; it had been restarted at %ss", origin.why,
                                 time_of(s, started_ns));
    }
    return origin;
}

/* What has happened to the cluster between the first missed write and the read. */
struct upheaval {
    uint64_t exited;
    bool has_new_leader;
    bool is_read_by_leader;
    bool is_read_by_deposed; /* which still took itself for the leader */
};

static struct upheaval upheaval_of(const struct search *s, const struct conflict *c)
{
    const struct journal *journal = s->journal;
    const int64_t from_ns = call_of(s, c->missed->write)->sent_ns;
    const int64_t to_ns = call_of(s, c->read)->end_ns;
    const int64_t polled_ns = to_ns + journal->platform.slack_ns;
    const size_t leader = leader_at(journal, polled_ns);
    struct upheaval u = {.is_read_by_leader = leader == member_of(s, c->read)};
    u.is_read_by_deposed = !u.is_read_by_leader &&
                           leader_known_to(journal, member_of(s, c->read),
                                           call_of(s, c->read)->sent_ns) == member_of(s, c->read);
    u.has_new_leader =
        leader != SIZE_MAX &&
        (role_at(journal, leader, polled_ns)->time_ns > from_ns ||
         leader != leader_known_to(journal, member_of(s, c->missed->write), from_ns));
    for (size_t i = 0; i < journal->member_count; i++) {
        u.exited |= last_exit_ns(journal, i, to_ns) >= from_ns ? bit(i) : 0;
    }
    return u;
}

static bool is_several(uint64_t members)
{
    return __builtin_popcountll(members) > 1;
}

/* For two requests that contradict each other, of which either may be the wrong one. */
static struct failure_origin origin_between(const struct search *s, size_t first, size_t last,
                                            const char *why)
{
    return (struct failure_origin){.from_ns =
                                       MIN(call_of(s, first)->sent_ns, call_of(s, last)->sent_ns),
                                   .to_ns = call_of(s, last)->end_ns,
                                   .why = why,
                                   .members = members_of(s, first) | members_of(s, last)};
}

static void explain(const struct search *s, const struct conflict *c, struct anomaly *a)
{
    const struct upheaval u = upheaval_of(s, c);
    const size_t write = c->missed->write;
    const uint64_t new_readers = c->missed->readers | c->new_readers;
    const bool is_acknowledged = s->ops[write].outcome == HISTORY_OK;
    const bool is_calm = u.exited == 0 && !u.has_new_leader;
    const bool is_last = c->missed == c->newest;
    const bool is_common =
        is_several(c->old_readers) || call_of(s, c->read)->route->client->source == SOURCE_AUDIT;
    const bool is_gone =
        c->new_readers == 0 &&
        (is_common || (u.has_new_leader && (is_several(u.exited) || u.is_read_by_leader)));
    /* One member's word for the newer value stands against another's for the older one. */
    const bool is_doubtful = is_last && (is_acknowledged ? new_readers == 0 && !u.is_read_by_deposed
                                                         : !is_several(new_readers));
    if (is_calm && is_last && is_acknowledged && is_common && new_readers == 0) {
        a->origin = blame_response(s, write, "acknowledged a write that was never read");
    } else if (u.exited == 0 && is_last && is_acknowledged && is_several(c->old_readers) &&
               new_readers == members_of(s, write)) {
        a->origin = blame_response(s, write, "acknowledged a write that the other members lacked");
    } else if (!is_gone && !is_doubtful) {
        a->origin = blame_stale_read(s, c);
    } else if (is_gone && is_acknowledged && !is_calm) {
        a->kind = ANOMALY_OF_CLUSTER;
        a->origin = origin_of_loss(s->journal, call_of(s, write), call_of(s, c->read)->end_ns,
                                   s->journal->mem);
    } else {
        a->kind = ANOMALY_OF_CLUSTER;
        a->origin =
            origin_between(s, write, c->read,
                           text_printf(s->journal->mem,
                                       "a value that the write at %ss had replaced came back at %s",
                                       time_of(s, call_of(s, write)->sent_ns),
                                       s->journal->members[member_of(s, c->read)].spec->name));
    }
}

/* The text --------------------------------------------------------------------------------------*/

/* Lists the requests once each, by their calls. SIZE_MAX stands for none. */
static const char *with_requests(const struct search *s, const char *sentence, const size_t *ops,
                                 size_t count)
{
    struct buf text = {.mem = s->journal->mem};
    struct buf members = {.mem = s->journal->mem};
    buf_printf(&text, "no order of the requests explains their responses: %s", sentence);
    for (size_t from = 0;;) {
        size_t next = SIZE_MAX;
        for (size_t i = 0; i < count; i++) {
            next = ops[i] >= from ? MIN(next, ops[i]) : next;
        }
        if (next == SIZE_MAX) {
            buf_printf(&text, "\nthey were served by %s", buf_cstr(&members));
            return buf_cstr(&text);
        }
        history_write_op(&text, &s->ops[next]);
        buf_printf(&members, "%s%s", text_comma(from),
                   s->journal->members[member_of(s, next)].spec->name);
        from = next + 1;
    }
}

static struct anomaly anomaly_of_conflict(const struct search *s, size_t read,
                                          const struct value *old)
{
    const struct conflict c = conflict_of(s, read, old);
    if (c.missed == NULL) {
        return (struct anomaly){ANOMALY_NONE};
    }
    const size_t shown[] = {old->write, c.missed->write, c.missed->first, c.missed->last, read};
    struct anomaly a = {ANOMALY_OF_MEMBER, read, c.missed->first,
                        .text =
                            with_requests(s, "a replaced value comes back", shown, COUNT(shown))};
    explain(s, &c, &a);
    return a;
}

static struct anomaly anomaly_of_swaps(const struct search *s, size_t first, size_t second)
{
    const size_t shown[] = {first, second};
    return (struct anomaly){
        ANOMALY_OF_CLUSTER, second, first,
        with_requests(s, "two swaps have replaced the same value", shown, COUNT(shown)),
        origin_between(s, first, second, "both swaps were accepted")};
}

static struct anomaly anomaly_of_overrun(const struct search *s, size_t read,
                                         const struct value *swapped)
{
    const struct value *between = overrun_by(s, swapped);
    const size_t shown[] = {swapped->write, between->write, between->first, read};
    return (struct anomaly){
        ANOMALY_OF_MEMBER, read, between->first,
        with_requests(s, "a swap has replaced another value than the expected one", shown,
                      COUNT(shown)),
        blame_response(s, swapped->write, "let a swap overwrite a value that it did not expect")};
}

struct anomaly find_anomaly(const struct store_history *h, struct slice key)
{
    struct search s = {.h = h, .journal = h->journal, .ops = history_at(h->history, 0)};
    const struct anomaly none = {ANOMALY_NONE};
    map_init(&s.by_text, h->journal->mem);
    if (!read_key(&s, key)) {
        return none;
    }
    ARRAY_EACH (number, s.answered) {
        const struct history_op *op = &s.ops[*number];
        struct value *found = is_read(op) ? value_found_by(&s, op) : NULL;
        if (is_read(op) && (found == NULL || (found->write != SIZE_MAX &&
                                              s.ops[found->write].call_ns > op->return_ns))) {
            return none; /* the linearizability checker reports a phantom value itself */
        }
        if (found != NULL) {
            note_shown(&s, found, *number);
            if (has_rival(&s, found)) {
                return anomaly_of_conflict(&s, *number, found);
            }
            if (overrun_by(&s, found) != NULL) {
                return anomaly_of_overrun(&s, *number, found);
            }
            found->readers |= members_of(&s, *number);
        }
        if (found != NULL && op->kind == HISTORY_PUT) {
            if (found->swap != SIZE_MAX) {
                return anomaly_of_swaps(&s, found->swap, *number);
            }
            found->swap = *number;
        }
        if (op->kind == HISTORY_PUT) {
            note_shown(&s, value_named(&s, op->value), *number);
        }
    }
    return none;
}
