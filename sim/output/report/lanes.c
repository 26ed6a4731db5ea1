/* Computes the states of all members and the numbers of voters over time, from the changes in the
 * order of time.
 *
 * The configuration at any moment is the one with the greatest log index that any member has
 * applied. A restarted member applies older configurations again, which changes nothing. */
#include "base/sort.h"
#include "base/text.h"
#include "impl.h"

/* The state of a member at the current change. */
struct now {
    bool started;
    bool running;
    bool paused;
    bool voter;
    bool learner;
    const char *role;
    int64_t term;
};

struct walk {
    struct report *r;
    struct now *now; /* the present state of each member, in the order of the lanes */
    int64_t index;   /* log index of the newest configuration so far */
    int64_t voters;
    int64_t quorum;
};

const char *lane_state_name(enum lane_state state)
{
    static const char *const names[] = {"absent",   "never-started", "down",     "paused",
                                        "starting", "running",       "follower", "candidate",
                                        "leader",   "learner"};
    return names[state];
}

const char *lane_colour(enum lane_state state)
{
    static const char *const colours[] = {"#FFFFFF", "#F0F0F0", "#4D4D4D", "#A6A6A6", "#D9EEFB",
                                          "#8CCBF0", "#8CCBF0", "#E69F00", "#0072B2", "#CC79A7"};
    return colours[state];
}

const char *lane_label(const struct lane_span *span, int64_t width, struct mem *mem)
{
    const char *words = span->state == LANE_NEVER ? "never started" : lane_state_name(span->state);
    const char *text = text_printf(mem, "%s, term %lld", words, (long long)span->term);
    if (span->state == LANE_LEADER && span->term > 0 && text_width(text, FONT_SMALL) + 6 <= width) {
        return text;
    }
    return text_width(words, FONT_SMALL) + 6 <= width ? words : NULL;
}

static size_t lane_of(struct report *r, const char *name, size_t len, int64_t time_ns)
{
    for (size_t i = 0; i < r->lanes.count; i++) {
        if (slice_eq(slice_str(r->lanes.items[i].name), slice_of(name, len))) {
            return i;
        }
    }
    struct lane *lane = ARRAY_PUSH(r->mem, r->lanes);
    lane->name = mem_strdup(r->mem, name, len);
    lane->first_ns = time_ns;
    return r->lanes.count - 1;
}

/* Returns the next name of a list separated by spaces or commas; NULL at its end. */
static const char *next_name(const char *list, size_t *len)
{
    list += strspn(list, " ,");
    *len = strcspn(list, " ,");
    return *len > 0 ? list : NULL;
}

/* With `hosts`, the list may also have instances of applications, which have lanes of their own. */
static void collect(struct report *r, const char *list, int64_t time_ns, bool hosts)
{
    size_t len = 0;
    for (const char *at = list; (at = next_name(at, &len)) != NULL; at += len) {
        if (!hosts || instance_lane(r, slice_of(at, len)) == NULL) {
            (void)lane_of(r, at, len, time_ns);
        }
    }
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* Compares names so that "n2" comes before "n10". */
static int compare_names(const char *a, const char *b)
{
    while (*a != '\0' && *b != '\0') {
        size_t la = 0;
        size_t lb = 0;
        while (is_digit(a[la])) {
            la++;
        }
        while (is_digit(b[lb])) {
            lb++;
        }
        if (la > 0 && lb > 0 && la != lb) {
            return la < lb ? -1 : 1;
        }
        if (*a != *b) {
            return (uint8_t)*a < (uint8_t)*b ? -1 : 1;
        }
        a++;
        b++;
    }
    return *a == *b ? 0 : *a == '\0' ? -1 : 1;
}

/* Orders the lanes: first the members that exist since the warm-up, by name; then the others, by
 * the time when they were first mentioned. */
static int compare_lanes(const void *a, const void *b, void *ctx)
{
    const struct lane *x = a;
    const struct lane *y = b;
    int64_t tx = x->first_ns < 0 ? 0 : x->first_ns;
    int64_t ty = y->first_ns < 0 ? 0 : y->first_ns;
    (void)ctx;
    return tx != ty ? (tx < ty ? -1 : 1) : compare_names(x->name, y->name);
}

static int compare_changes(const void *a, const void *b, void *ctx)
{
    const struct change *x = a;
    const struct change *y = b;
    (void)ctx;
    return x->time_ns != y->time_ns ? (x->time_ns < y->time_ns ? -1 : 1) : 0;
}

static enum lane_state state_of(const struct now *now)
{
    if (!now->running) {
        return !now->voter && !now->learner ? LANE_ABSENT : now->started ? LANE_DOWN : LANE_NEVER;
    }
    if (now->paused) {
        return LANE_PAUSED;
    }
    if (*now->role == '\0') {
        return LANE_STARTING;
    }
    if (strcmp(now->role, "running") == 0) {
        return LANE_RUNNING;
    }
    if (strcmp(now->role, "leader") == 0) {
        return LANE_LEADER;
    }
    if (strcmp(now->role, "candidate") == 0 || strcmp(now->role, "pre-candidate") == 0) {
        return LANE_CANDIDATE;
    }
    return strcmp(now->role, "learner") == 0 || (now->learner && !now->voter) ? LANE_LEARNER
                                                                              : LANE_FOLLOWER;
}

static void take_names(struct walk *w, const char *list, bool voters)
{
    size_t len = 0;
    for (const char *at = list; (at = next_name(at, &len)) != NULL; at += len) {
        struct now *now = &w->now[lane_of(w->r, at, len, 0)];
        now->voter = now->voter || voters;
        now->learner = now->learner || !voters;
        w->voters += voters ? 1 : 0;
    }
}

static void take_config(struct walk *w, const struct change *c)
{
    if (c->log_index < w->index) {
        return;
    }
    w->index = c->log_index;
    w->quorum = c->quorum;
    w->voters = 0;
    for (size_t i = 0; i < w->r->lanes.count; i++) {
        w->now[i].voter = false;
        w->now[i].learner = false;
    }
    take_names(w, c->voters, true);
    take_names(w, c->learners, false);
}

static void take_role(struct walk *w, const struct change *c)
{
    struct now *now = &w->now[lane_of(w->r, c->member, strlen(c->member), 0)];
    now->running = strcmp(c->role, "down") != 0;
    now->started = true;
    now->paused = now->paused && now->running;
    now->role = c->role;
    now->term = c->term;
}

/* Marks the member's process as running. It has no role until it reports one. */
static void take_start(struct now *now)
{
    if (!now->running) {
        now->running = true;
        now->started = true;
        now->role = "";
    }
}

static void take(struct walk *w, const struct change *c)
{
    size_t len = 0;
    switch (c->kind) {
    case CHANGE_ROLE: take_role(w, c); return;
    case CHANGE_CONFIG: take_config(w, c); return;
    case CHANGE_RECOVERY: w->index = 0; return;
    case CHANGE_START:
    case CHANGE_PAUSE:
    case CHANGE_RESUME:
        for (const char *at = c->member; (at = next_name(at, &len)) != NULL; at += len) {
            if (instance_lane(w->r, slice_of(at, len)) != NULL) {
                continue;
            }
            struct now *now = &w->now[lane_of(w->r, at, len, 0)];
            if (c->kind == CHANGE_START) {
                take_start(now);
            } else {
                now->paused = c->kind == CHANGE_PAUSE;
            }
        }
        return;
    }
}

/* Adds the current states for this time range to all lanes and to the numbers of voters. If a state
 * is the same as before, its last span is extended. */
static void record(struct walk *w, int64_t from_ns, int64_t to_ns)
{
    struct report *r = w->r;
    struct count_span count = {
        .from_ns = from_ns, .to_ns = to_ns, .voters = w->voters, .quorum = w->quorum};
    for (size_t i = 0; i < r->lanes.count; i++) {
        const struct now *now = &w->now[i];
        struct lane *lane = &r->lanes.items[i];
        struct lane_span *spans = lane->spans.items;
        size_t n = lane->spans.count;
        enum lane_state state = state_of(now);
        count.up += now->voter && now->running && !now->paused ? 1 : 0;
        if (n > 0 && spans[n - 1].state == state && spans[n - 1].term == now->term) {
            spans[n - 1].to_ns = to_ns;
            continue;
        }
        *ARRAY_PUSH(r->mem, lane->spans) = (struct lane_span){from_ns, to_ns, state, now->term};
    }
    struct count_span *spans = r->counts.items;
    size_t n = r->counts.count;
    if (n > 0 && spans[n - 1].voters == count.voters && spans[n - 1].quorum == count.quorum &&
        spans[n - 1].up == count.up) {
        spans[n - 1].to_ns = to_ns;
    } else {
        *ARRAY_PUSH(r->mem, r->counts) = count;
    }
}

void lanes_make(struct report *r)
{
    struct walk w = {.r = r};
    sort_stable(r->changes.items, r->changes.count, sizeof(r->changes.items[0]), compare_changes,
                NULL, r->mem);
    for (size_t i = 0; i < r->changes.count; i++) {
        const struct change *c = &r->changes.items[i];
        if (c->kind == CHANGE_ROLE) {
            (void)lane_of(r, c->member, strlen(c->member), c->time_ns);
        } else if (c->kind == CHANGE_CONFIG) {
            collect(r, c->voters, c->time_ns, false);
            collect(r, c->learners, c->time_ns, false);
        } else {
            collect(r, c->member, c->time_ns, true);
        }
    }
    sort_stable(r->lanes.items, r->lanes.count, sizeof(r->lanes.items[0]), compare_lanes, NULL,
                r->mem);
    w.now = mem_zalloc(r->mem, r->lanes.count + 1, sizeof(w.now[0]));
    for (size_t i = 0; i < r->lanes.count; i++) {
        w.now[i].role = "";
    }
    int64_t at = r->from_ns;
    for (size_t i = 0; i < r->changes.count && r->changes.items[i].time_ns < r->to_ns; i++) {
        const struct change *c = &r->changes.items[i];
        if (c->time_ns > at) {
            record(&w, at, c->time_ns);
            at = c->time_ns;
        }
        take(&w, c);
    }
    record(&w, at, r->to_ns);
}
