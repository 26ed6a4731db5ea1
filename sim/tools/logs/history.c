/* Merges the events of all sources by member and time, and makes facts of them. */
#include "base/sort.h"
#include "base/text.h"
#include "impl.h"

#define NO_FACT SIZE_MAX
/* Members log the same change within this time, unless they lag. */
#define SAME_CHANGE_NS (10 * SEC_NS)
/* A peer that is back within this time has only replaced a connection. */
#define RECONNECT_NS (100 * MS_NS)

struct log_fact *log_history_add(struct log_history *h, enum log_fact_kind kind, size_t member,
                                 int64_t from_ns, int64_t to_ns)
{
    struct log_fact *fact = ARRAY_PUSH(h->mem, h->facts);
    *fact = (struct log_fact){.kind = kind, .member = member, .from_ns = from_ns, .to_ns = to_ns};
    return fact;
}

static bool is_same_name(const char *a, const char *b)
{
    return a != NULL && b != NULL && *a != '\0' && strcmp(a, b) == 0;
}

/* A source without an ID belongs to the member that has its name, its label or its directory. */
static size_t member_of(struct log_reader *r, const struct log_source *s)
{
    uint64_t id = s->id;
    for (size_t i = 0; i < r->source_count && id == 0; i++) {
        const struct log_source *other = &r->sources[i];
        if (is_same_name(s->name, other->name) || is_same_name(s->label, other->label) ||
            is_same_name(s->directory, other->directory) || i == s->previous) {
            id = other->id;
        }
    }
    if (id == 0 && s->previous != SIZE_MAX) {
        return r->sources[s->previous].member;
    }
    if (id == 0 && r->id_count < LOG_MEMBERS_MAX) {
        return r->id_count++;
    }
    return reader_member(r, id);
}

const char *source_name(const struct log_source *s)
{
    const char *slash = strrchr(s->path, '/');
    if (s->name != NULL) {
        return s->name;
    }
    if (s->directory != NULL || *s->label != '\0') {
        return *s->label != '\0' && s->directory == NULL ? s->label : s->directory;
    }
    return s->id != 0 ? NULL : slash != NULL ? slash + 1 : s->path;
}

static void drop_label(struct log_reader *r, const char *label)
{
    for (size_t i = 0; i < r->source_count; i++) {
        if (strcmp(r->sources[i].label, label) == 0) {
            r->sources[i].label = "";
        }
    }
}

/* A label that two members have at the same time names neither. Containers on different hosts often
 * have the same one. */
static void drop_shared_labels(struct log_reader *r)
{
    for (const struct log_source *a = r->sources; a < r->sources + r->source_count; a++) {
        for (const struct log_source *b = r->sources; b < a; b++) {
            bool are_two_members = a->id != 0 && b->id != 0 && a->id != b->id && a->file != b->file;
            bool overlap = a->first_ns < b->last_ns && b->first_ns < a->last_ns;
            if (are_two_members && overlap && is_same_name(a->label, b->label)) {
                drop_label(r, a->label);
            }
        }
    }
}

static void gather_members(struct log_history *h, struct log_reader *r)
{
    drop_shared_labels(r);
    for (size_t i = 0; i < r->source_count; i++) {
        struct log_source *s = &r->sources[i];
        bool has_times = s->clock != LOG_CLOCK_NONE && s->last_ns > r->cut_ns;
        s->member = has_times ? member_of(r, s) : LOG_NOBODY;
        if (s->member == LOG_NOBODY) {
            continue;
        }
        struct log_member *m = &h->members[s->member];
        int64_t first_ns = MAX(s->first_ns, r->cut_ns);
        m->name = m->name == NULL || s->name != NULL ? source_name(s) : m->name;
        m->first_ns = m->has_log ? MIN(m->first_ns, first_ns) : first_ns;
        m->last_ns = MAX(m->last_ns, s->last_ns);
        m->has_log = true;
        if (s->previous != SIZE_MAX && r->sources[s->previous].member == s->member) {
            log_history_add(h, FACT_CLOCK_STEP, s->member, s->first_ns, s->first_ns)->amount_ns =
                r->sources[s->previous].last_ns - s->first_ns;
        }
    }
    h->member_count = r->id_count;
    for (size_t i = 0; i < h->member_count; i++) {
        const char *id = text_printf(h->mem, "%llx", (unsigned long long)r->ids[i]);
        h->members[i].id = r->ids[i];
        h->members[i].name = h->members[i].name != NULL ? h->members[i].name : id;
    }
}

static void drop_unplaced_events(struct log_reader *r)
{
    size_t kept = 0;
    for (size_t i = 0; i < r->events.count; i++) {
        struct log_event e = r->events.items[i];
        e.member = (uint8_t)r->sources[e.source].member;
        if (e.member != LOG_NOBODY && e.ns != LOG_NO_TIME && e.ns >= r->cut_ns) {
            r->events.items[kept++] = e;
        }
    }
    r->events.count = kept;
}

static int by_time(const void *left, const void *right, void *unused)
{
    const struct log_event *a = left;
    const struct log_event *b = right;
    (void)unused;
    return (a->ns > b->ns) - (a->ns < b->ns);
}

/* Files may overlap, so an event that another source of the member has too is dropped. */
static void sort_events(struct log_reader *r)
{
    const struct log_event *last[LOG_MEMBERS_MAX] = {0};
    size_t kept = 0;
    sort_stable(r->events.items, r->events.count, sizeof(r->events.items[0]), by_time, NULL,
                r->mem);
    for (size_t i = 0; i < r->events.count; i++) {
        const struct log_event e = r->events.items[i];
        if (last[e.member] == NULL || last[e.member]->ns != e.ns ||
            last[e.member]->source == e.source) {
            r->events.items[kept] = e;
            last[e.member] = &r->events.items[kept++];
        }
    }
    r->events.count = kept;
}

struct completing {
    struct log_history *h;
    struct log_reader *r;
    ARRAY(struct log_event) events; /* the result */
};

static void imply(struct completing *c, const struct log_event *by, enum event_kind kind,
                  int64_t ns)
{
    struct log_event *e = ARRAY_PUSH(c->h->mem, c->events);
    *e = *by;
    e->kind = (uint8_t)kind;
    e->ns = ns;
}

/* A process that has not logged its exit was gone when all its peers had lost it, and at the latest
 * when the next one started. */
static int64_t exit_time(const struct completing *c, const struct log_event *start)
{
    int64_t lost_ns[LOG_MEMBERS_MAX] = {0};
    int64_t exit_ns = LOG_NO_TIME;
    for (const struct log_event *e = start;
         e > c->r->events.items && e[-1].ns >= start->until_ns;) {
        e--;
        if (e->kind == EVENT_PEER_LOST && e->peer == start->member) {
            lost_ns[e->member] = e->ns;
        }
    }
    for (size_t i = 0; i < c->h->member_count; i++) {
        exit_ns = MAX(exit_ns, lost_ns[i]);
    }
    return exit_ns != LOG_NO_TIME ? exit_ns : start->ns;
}

/* Copies the events of one member, and adds what they imply. */
static void complete_member(struct completing *c, size_t member)
{
    const struct log_member *m = &c->h->members[member];
    struct log_event exit = {0}; /* that it has announced; it is gone after its last line */
    struct log_event role = {.kind = EVENT_LOG_END, .member = (uint8_t)member};
    bool knows_beginning = false;
    const int64_t silence_ns = 3 * c->h->election_ns;
    ARRAY_EACH (e, c->r->events) {
        if (e->member != member) {
            continue;
        }
        bool is_of_role = e->kind < EVENT_STALL;
        bool has_left =
            e->kind == EVENT_LOSES || (e->kind == EVENT_FOLLOWS && e->value != LOG_NOBODY);
        if (has_left && !knows_beginning) {
            const struct log_event first = {
                .member = e->member, .peer = e->kind == EVENT_LOSES ? e->peer : (uint8_t)e->value};
            imply(c, &first, EVENT_FOLLOWED, m->first_ns);
        }
        knows_beginning |= e->kind == EVENT_START || e->kind == EVENT_LOSES ||
                           e->kind == EVENT_FOLLOWS || e->kind == EVENT_LEADS;
        if (is_of_role && role.ns != LOG_NO_TIME && role.until_ns + silence_ns < e->ns) {
            imply(c, &role, EVENT_SILENCE, role.until_ns + silence_ns);
        }
        if (e->kind == EVENT_START && e->until_ns != LOG_NO_TIME) {
            struct log_event gone = *e;
            int64_t gone_ns = exit.ns != LOG_NO_TIME ? MAX(e->until_ns, exit.ns) : exit_time(c, e);
            gone.value = gone_ns < e->ns ? EXIT_SEEN_BY_PEERS : EXIT_UNLOGGED;
            gone.value = exit.ns != LOG_NO_TIME ? exit.value : gone.value;
            imply(c, &gone, EVENT_EXIT, gone_ns);
        }
        if (e->kind == EVENT_START || e->kind == EVENT_EXIT) {
            exit = e->kind == EVENT_EXIT ? *e : (struct log_event){0};
        }
        if (e->kind != EVENT_EXIT) {
            imply(c, e, e->kind, e->ns);
        }
        role = is_of_role ? *e : role;
        role.until_ns = MAX(role.until_ns, role.ns);
    }
    if (role.ns != LOG_NO_TIME && role.until_ns + silence_ns < m->last_ns) {
        imply(c, &role, EVENT_SILENCE, role.until_ns + silence_ns);
    }
    if (exit.ns != LOG_NO_TIME) {
        imply(c, &exit, EVENT_EXIT, m->last_ns);
    }
}

static void complete_events(struct log_history *h, struct log_reader *r)
{
    struct completing c = {.h = h, .r = r};
    for (size_t i = 0; i < h->member_count; i++) {
        complete_member(&c, i);
    }
    for (size_t i = 0; i < h->member_count; i++) {
        if (h->members[i].has_log) {
            imply(&c, &(struct log_event){.member = (uint8_t)i}, EVENT_LOG_END,
                  h->members[i].last_ns);
        }
    }
    mem_free(r->mem, r->events.items);
    r->events.items = c.events.items;
    r->events.count = c.events.count;
    r->events.cap = c.events.cap;
    sort_stable(r->events.items, r->events.count, sizeof(r->events.items[0]), by_time, NULL,
                r->mem);
}

/* The facts that are still growing, by their index. */
struct collecting {
    struct log_history *h;
    size_t alarms[2];
    int64_t disarmed_ns[2];
    size_t unreachable[LOG_MEMBERS_MAX];
    size_t drift[LOG_MEMBERS_MAX];
    uint64_t missing[LOG_MEMBERS_MAX];   /* the members that cannot reach this one */
    uint64_t connected[LOG_MEMBERS_MAX]; /* and those that can */
    uint64_t changed[EVENT_UPDATED - EVENT_ADDED + 1];
    int64_t updated_ns;
};

/* An ID is added, promoted and removed only once. */
static void collect_change(struct collecting *c, const struct log_event *e)
{
    uint64_t *changed = &c->changed[e->kind - EVENT_ADDED];
    bool may_repeat = e->kind == EVENT_UPDATED || e->peer == LOG_NOBODY;
    bool is_new =
        may_repeat ? e->ns > c->updated_ns + SAME_CHANGE_NS : (*changed & member_bit(e->peer)) == 0;
    if (is_new) {
        (void)log_history_add(c->h, FACT_ADDED + (e->kind - EVENT_ADDED), e->peer, e->ns, e->ns);
    }
    *changed |= member_bit(e->peer);
    c->updated_ns = may_repeat || e->kind == EVENT_PROMOTED ? e->ns : c->updated_ns;
}

static void collect_alarm(struct collecting *c, const struct log_event *e)
{
    size_t *open = &c->alarms[e->value - FACT_NO_SPACE];
    if (e->kind == EVENT_ALARM && *open == NO_FACT) {
        *open = c->h->facts.count;
        log_history_add(c->h, (enum log_fact_kind)e->value, LOG_NOBODY, e->ns, c->h->to_ns)
            ->is_open = true;
    } else if (e->kind == EVENT_DISARM && *open != NO_FACT) {
        c->h->facts.items[*open].to_ns = e->ns;
        c->h->facts.items[*open].is_open = false;
        *open = NO_FACT;
    }
}

/* `observer` no longer says that it cannot reach `peer`. */
static void end_missing(struct collecting *c, size_t observer, size_t peer, int64_t ns,
                        bool is_back)
{
    if ((c->missing[peer] & member_bit(observer)) != 0) {
        struct log_fact *fact = &c->h->facts.items[c->unreachable[peer]];
        c->missing[peer] &= ~member_bit(observer);
        fact->to_ns = MAX(fact->to_ns, ns);
        fact->is_open = !is_back;
    }
}

/* etcd's prober repeats its last result for some seconds after a peer has returned. */
static void collect_link(struct collecting *c, const struct log_event *e)
{
    uint64_t observer = member_bit(e->member);
    if ((c->changed[EVENT_REMOVED - EVENT_ADDED] & (observer | member_bit(e->peer))) != 0) {
        return;
    }
    if (e->kind == EVENT_PEER_BACK) {
        c->connected[e->peer] |= observer;
        end_missing(c, e->member, e->peer, e->ns, true);
    } else if (e->kind == EVENT_PEER_LOST || (c->connected[e->peer] & observer) == 0) {
        if (c->missing[e->peer] == 0) {
            c->unreachable[e->peer] = c->h->facts.count;
            (void)log_history_add(c->h, FACT_UNREACHABLE, e->peer, e->ns, e->ns);
        }
        c->h->facts.items[c->unreachable[e->peer]].others |= observer;
        c->connected[e->peer] &= ~observer;
        c->missing[e->peer] |= observer;
    }
}

static void collect_drift(struct collecting *c, const struct log_event *e)
{
    size_t *last = &c->drift[e->peer];
    if (*last == NO_FACT || c->h->facts.items[*last].to_ns + MIN_NS < e->ns) {
        *last = c->h->facts.count;
        (void)log_history_add(c->h, FACT_CLOCK_DRIFT, e->peer, e->ns, e->ns);
    }
    struct log_fact *fact = &c->h->facts.items[*last];
    fact->to_ns = MAX(fact->to_ns, e->until_ns);
    fact->amount_ns = MAX(fact->amount_ns, (int64_t)e->value);
    fact->others |= member_bit(e->member);
}

static void collect(struct collecting *c, const struct log_event *e)
{
    struct log_history *h = c->h;
    bool is_link = e->kind >= EVENT_PEER_LOST && e->kind <= EVENT_PEER_BACK;
    if (e->kind == EVENT_START) {
        (void)log_history_add(h, e->value == 1 ? FACT_START : FACT_RESTART, e->member, e->ns,
                              e->ns);
    } else if (e->kind == EVENT_EXIT && e->value >= EXIT_BY_SIGNAL) {
        (void)log_history_add(h, e->value == EXIT_BY_SIGNAL ? FACT_STOP : FACT_EXIT, e->member,
                              e->ns, e->ns);
    } else if (e->kind >= EVENT_ADDED && e->kind <= EVENT_UPDATED) {
        collect_change(c, e);
    } else if (e->kind == EVENT_ALARM || e->kind == EVENT_DISARM) {
        collect_alarm(c, e);
    } else if (e->kind == EVENT_SLOW_FSYNC) {
        struct log_fact *fact = log_history_add(h, FACT_SLOW_FSYNC, e->member, e->ns, e->until_ns);
        fact->number = e->term;
        fact->amount_ns = (int64_t)e->value;
    } else if (is_link && e->peer != LOG_NOBODY) {
        collect_link(c, e);
    } else if (e->kind == EVENT_CLOCK_DRIFT && e->peer != LOG_NOBODY) {
        collect_drift(c, e);
    } else if (e->kind == EVENT_SUPPRESSED) {
        (void)log_history_add(h, FACT_GAP, e->member, e->ns, e->ns);
    }
    for (size_t i = 0; i < h->member_count; i++) {
        if (e->kind == EVENT_EXIT || e->kind == EVENT_START || e->kind == EVENT_LOG_END) {
            end_missing(c, e->member, i, e->kind == EVENT_EXIT ? e->until_ns : e->ns, false);
            c->connected[i] &= ~member_bit(e->member);
        } else if (e->kind == EVENT_REMOVED && e->peer == i) {
            end_missing(c, e->member, i, e->ns, true);
        }
    }
}

static void collect_facts(struct log_history *h, const struct log_reader *r)
{
    struct collecting c = {.h = h, .alarms = {NO_FACT, NO_FACT}};
    for (size_t i = 0; i < LOG_MEMBERS_MAX; i++) {
        c.drift[i] = NO_FACT;
    }
    ARRAY_EACH (e, r->events) {
        collect(&c, e);
    }
    size_t kept = 0;
    ARRAY_EACH (fact, h->facts) {
        if (fact->kind != FACT_UNREACHABLE || fact->is_open ||
            fact->to_ns - fact->from_ns > RECONNECT_NS) {
            h->facts.items[kept++] = *fact;
        }
    }
    h->facts.count = kept;
}

/* A log has a gap at its beginning or its end if it misses an election there, unless the member
 * did not exist yet or had exited. */
static void add_missed_ends(struct log_history *h, size_t member)
{
    const struct log_member *m = &h->members[member];
    bool misses_beginning = false;
    bool misses_end = false;
    bool is_new = false;
    bool has_exited = false;
    ARRAY_EACH (fact, h->facts) {
        bool is_own = fact->member == member;
        bool is_election = fact->kind == FACT_LEADER && fact->number > 0;
        misses_beginning |= is_election && fact->from_ns + SAME_CHANGE_NS < m->first_ns;
        misses_end |= (is_election || fact->kind == FACT_NO_LEADER) &&
                      fact->from_ns > m->last_ns + SAME_CHANGE_NS;
        is_new |= is_own && fact->kind == FACT_START;
        has_exited |=
            is_own && fact->from_ns >= m->last_ns &&
            (fact->kind == FACT_STOP || fact->kind == FACT_EXIT || fact->kind == FACT_REMOVED);
    }
    if (m->has_log && misses_beginning && !is_new) {
        (void)log_history_add(h, FACT_GAP, member, h->from_ns, m->first_ns);
    }
    if (m->has_log && misses_end && !has_exited) {
        log_history_add(h, FACT_GAP, member, m->last_ns, h->to_ns)->is_open = true;
    }
}

static int by_beginning(const void *left, const void *right, void *unused)
{
    const struct log_fact *a = left;
    const struct log_fact *b = right;
    (void)unused;
    if (a->from_ns != b->from_ns) {
        return a->from_ns < b->from_ns ? -1 : 1;
    }
    return (int)a->kind - (int)b->kind;
}

void log_history_make(struct log_history *h, struct log_reader *r, int64_t election_ns)
{
    *h = (struct log_history){.mem = r->mem,
                              .election_ns = r->election_ns > 0 ? r->election_ns : election_ns};
    gather_members(h, r);
    errors_list(h, r);
    drop_unplaced_events(r);
    clocks_align(h, r);
    for (size_t i = 0; i < h->member_count; i++) {
        const struct log_member *m = &h->members[i];
        if (m->has_log) {
            h->from_ns = h->from_ns != LOG_NO_TIME ? MIN(h->from_ns, m->first_ns) : m->first_ns;
            h->to_ns = MAX(h->to_ns, m->last_ns);
        }
    }
    sort_events(r);
    complete_events(h, r);
    leaders_trace(h, r);
    collect_facts(h, r);
    for (size_t i = 0; i < h->member_count; i++) {
        add_missed_ends(h, i);
    }
    sort_stable(h->facts.items, h->facts.count, sizeof(h->facts.items[0]), by_beginning, NULL,
                h->mem);
}
