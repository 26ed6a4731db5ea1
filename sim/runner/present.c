/* Compares the answers of members with what the oracle says about the present leader
 * (oracle_present): while it leads a quorum without faults, each write that one of these members
 * has accepted must be answered in time. This judges the writes of every client, whatever member
 * the client has chosen. */
#include "run.h"

#include "base/assert.h"
#include "base/duration.h"

#define GRPC_UNAVAILABLE 14
#define CATCH_UPS        2
/* A write waits for at most this many busy times of slow processors. */
#define SLOW_TURNS 10

static uint64_t bit(size_t i)
{
    return UINT64_C(1) << i;
}

/* The members that can answer at once -----------------------------------------------------------*/

static int64_t *links_since(const struct run *run, size_t a, size_t b)
{
    return &run->led.plain_since[a > b ? a * run->member_count + b : b * run->member_count + a];
}

/* Notes since when the links between members have been without faults. */
static void look_at_links(struct run *run)
{
    for (size_t a = 0; a < run->member_count; a++) {
        for (size_t b = 0; b < a; b++) {
            const struct machine *x = run->members[a].host;
            const struct machine *y = run->members[b].host;
            bool plain = x != NULL && y != NULL && machine_link_is(x, y, LINK_IS_PLAIN) &&
                         machine_link_is(y, x, LINK_IS_PLAIN);
            int64_t *since = links_since(run, a, b);
            *since = !plain ? NOT_YET_NS : *since == NOT_YET_NS ? run_now(run) : *since;
        }
    }
}

void present_jumped(struct run *run, size_t member)
{
    run->notes[member].well_since_ns = NOT_YET_NS;
    for (size_t i = 0; i < run->member_count; i++) {
        int64_t *since = links_since(run, member, i);
        *since = i == member || *since == NOT_YET_NS ? *since : run_now(run);
    }
}

/* Returns the time from which on the links between two members work. Until the next ping, a link
 * may still break because of messages that a fault has lost. */
static int64_t links_ready_ns(const struct run *run, size_t a, size_t b)
{
    int64_t since = a == b ? 0 : *links_since(run, a, b);
    return since == 0 || since == NOT_YET_NS ? since : since + run->timeouts.election_ns / 3;
}

/* Returns since when no fault has affected the member's process and disk. */
static int64_t well_since_ns(struct run *run, const struct member *m)
{
    struct note *note = &run->notes[m->index];
    bool disk = machine_disk_is(m->host, DISK_IS_WELL);
    if (!m->running || m->paused || m->stopping || !disk) {
        note->well_since_ns = NOT_YET_NS;
        note->was_held = m->running && (m->paused || !disk || note->was_held);
    } else if (note->well_since_ns == NOT_YET_NS) {
        /* The other members may need this time to notice that links of a paused one are broken, and
         * a leader to end a transfer of leadership that it began because of its disk. */
        note->well_since_ns =
            run_now(run) + (note->was_held ? run->timeouts.election_ns * 4 / 3 : 0);
        note->was_held = false;
    }
    return note->well_since_ns;
}

/* Returns the index of the member that leads the term of `m`; ORACLE_NOBODY: unknown. */
static size_t leader_of(const struct run *run, const struct member *m)
{
    size_t leader = m->leader != 0 ? cluster_find(&run->cluster, m->leader) : SIZE_MAX;
    bool leads = leader != SIZE_MAX && run->members[leader].running &&
                 run->members[leader].role == OBS_LEADER && run->members[leader].term == m->term;
    return leads ? leader : ORACLE_NOBODY;
}

static void await(struct run *run, const struct member *m, index_t index)
{
    struct note *note = &run->notes[m->index];
    note->awaited = index > run->cluster.commit_max ? index : run->cluster.commit_max;
    note->caught = 0;
}

/* True if the member has applied what the leader had when it began to follow, and then also what
 * had been committed meanwhile. In a member that only did the first, the leader may have compacted
 * the next entries, so that it needs a snapshot. */
static bool has_caught_up(struct run *run, const struct member *m)
{
    struct note *note = &run->notes[m->index];
    while (note->caught < CATCH_UPS && m->applied >= note->awaited) {
        note->caught++;
        note->awaited = run->cluster.commit_max;
    }
    return note->caught == CATCH_UPS;
}

/* True if the member runs and still has to apply more than one committed entry. */
static bool lags(const struct run *run, const struct member *m)
{
    return m->running && m->applied + 1 < run->cluster.commit_max;
}

/* True if the member may have to wait for old entries, which the leader reads from its disk, for
 * one message after the other. On a slow processor this delays all members. */
static bool needs_old_entries(const struct run *run, const struct member *m)
{
    bool needed = run->led.short_memory && lags(run, m);
    if (run->led.short_memory && run->notes[m->index].cpu_slow_ns > 0) {
        for (size_t i = 0; i < run->member_count; i++) {
            needed = needed || lags(run, &run->members[i]);
        }
    }
    return needed;
}

/* True if the member can answer at once. Before that it needs time without faults, in which broken
 * links are dialled again, and then has to catch up. */
static bool is_prompt(struct run *run, const struct member *m, size_t leader)
{
    struct note *note = &run->notes[m->index];
    int64_t since = well_since_ns(run, m);
    int64_t links = leader != ORACLE_NOBODY ? links_ready_ns(run, m->index, leader) : NOT_YET_NS;
    since = links > since ? links : since;
    /* The other members refuse one that has lost data, but perhaps not before the next time that a
     * link between them is dialled. */
    if (since == NOT_YET_NS || m->replaying || m->on_damaged_disk) {
        note->awaited = 0;
        return false;
    }
    int64_t due = since + run->timeouts.redial_ns + oracle_delay_ns(&run->timeouts);
    if (due > run_now(run)) {
        note->awaited = 0;
        run->led.due_ns = due < run->led.due_ns ? due : run->led.due_ns;
        return false;
    }
    if (note->awaited == 0) {
        await(run, m, run->members[leader].last);
    }
    return has_caught_up(run, m) && !needs_old_entries(run, m);
}

static void look_at_members(struct run *run)
{
    int64_t busy = 0;
    run->led.due_ns = INT64_MAX;
    for (size_t i = 0; i < run->member_count; i++) {
        const struct member *m = &run->members[i];
        struct oracle_member *o = &run->view->members[i];
        o->leads = m->role == OBS_LEADER && run->notes[i].led_term == m->term;
        o->leader = m->host != NULL ? leader_of(run, m) : ORACLE_NOBODY;
        o->prompt = m->host != NULL && is_prompt(run, m, o->leader);
        busy = run->notes[i].cpu_slow_ns > busy ? run->notes[i].cpu_slow_ns : busy;
    }
    run->led.delay_ns = oracle_delay_ns(&run->timeouts) + SLOW_TURNS * busy;
}

/* The writes that they have accepted ------------------------------------------------------------*/

static void fail_write(struct run *run, const struct accepted *a, const char *what)
{
    struct buf text;
    char within[32];
    buf_init(&text, run->mem);
    duration_format(within, sizeof(within), a->delay_ns);
    buf_printf(
        &text,
        "%s %s a write that MUST pass\n"
        "rule: a leader with a quorum that is free of faults answers within %s (thesis 3.5)\n"
        "accepted ",
        run->members[a->member].spec->name, what, within);
    words_time(run, a->call_ns, &text);
    buf_printf(&text, ", leader %s", run->members[run->led.leader].spec->name);
    run_fail(run, VERDICT_STALLED, "oracle", "must", "answer", buf_cstr(&text));
}

/* Fails the run if an accepted write has waited too long. */
static void judge_waiting(struct run *run)
{
    struct led *led = &run->led;
    for (size_t i = 0; i < led->accepted.count; i++) {
        const struct accepted *a = &led->accepted.items[i];
        if (run_now(run) - a->call_ns > a->delay_ns) {
            fail_write(run, a, "has not answered");
            led->accepted.count = 0;
        }
    }
}

/* Keeps the writes that still must be answered: the leader, the member that has accepted the write,
 * and further members, together a quorum, were prompt all the time since then. */
static void narrow(struct run *run, uint64_t set)
{
    struct led *led = &run->led;
    ASSERT(led->leader < run->member_count);
    size_t quorum = oracle_quorum(run->members[led->leader].config.voter_count);
    size_t kept = 0;
    for (size_t i = 0; i < led->accepted.count; i++) {
        struct accepted a = led->accepted.items[i];
        uint64_t needed = bit(a.member) | bit(led->leader);
        a.set &= set;
        a.delay_ns = a.delay_ns > led->delay_ns ? a.delay_ns : led->delay_ns;
        if ((a.set & needed) == needed && (size_t)__builtin_popcountll(a.set) >= quorum) {
            led->accepted.items[kept++] = a;
        }
    }
    led->accepted.count = kept;
}

static enum oracle_now present_writes(const struct oracle_view *view)
{
    return oracle_present(view).writes;
}

void present_look(struct run *run, bool faults)
{
    struct led *led = &run->led;
    if ((run->phase != RUN_BOOTING && run->phase != RUN_TIMELINE) || run_is_real(run)) {
        return;
    }
    judge_waiting(run);
    if (faults) {
        look_at_links(run);
    }
    look_at_members(run);
    led->changed = false;
    struct oracle_present p = oracle_present(run->view);
    if (p.writes == ORACLE_SOUND && led->transfer_ns > run_now(run)) {
        p = (struct oracle_present){ORACLE_UNSURE, ORACLE_NOBODY, 0};
        led->due_ns = led->due_ns < led->transfer_ns ? led->due_ns : led->transfer_ns;
    }
    term_t term = p.leader != ORACLE_NOBODY ? run->members[p.leader].term : 0;
    if (p.writes == ORACLE_SOUND && p.leader == led->leader && term == led->term) {
        uint64_t common = led->track.set & p.set;
        narrow(run, p.set);
        if (common != led->track.set &&
            (size_t)__builtin_popcountll(common) >=
                oracle_quorum(run->members[p.leader].config.voter_count)) {
            oracle_track_move(&led->track, run_now(run), p.set);
        }
    } else {
        led->accepted.count = 0;
    }
    led->leader = p.leader;
    led->term = term;
    oracle_track_set(&led->track, run_now(run), p.writes, p.set);
    never_look(run, &led->track, &led->sum, present_writes);
}

static void answered(struct run *run, const struct member *m, const struct obs_event *e)
{
    struct led *led = &run->led;
    for (size_t i = 0; i < led->accepted.count; i++) {
        struct accepted *a = &led->accepted.items[i];
        if (a->member != m->index || a->id != e->answer.id) {
            continue;
        }
        /* The member's clock may be faster than the simulation's. */
        bool ended = run_now(run) >= a->end_ns - oracle_delay_ns(&run->timeouts);
        if (e->answer.status == GRPC_UNAVAILABLE && !led->changed && !ended) {
            fail_write(run, a, "has refused");
        }
        led->accepted.count--;
        memmove(a, a + 1, (led->accepted.count - i) * sizeof(*a));
        return;
    }
}

static bool is_write(const char *method)
{
    return strcmp(method, "Put") == 0 || strcmp(method, "DeleteRange") == 0 ||
           strcmp(method, "Txn") == 0;
}

static bool moves_leader(const struct op *op)
{
    return strcmp(op->kind, "move-leader") == 0;
}

/* During `move-leader` a leader accepts no writes, for up to an election timeout (thesis 3.10).
 * Several of these commands may be under way. */
void present_command(struct run *run, const struct op *op)
{
    if (!moves_leader(op)) {
        return;
    }
    int64_t last_ns = run_now(run);
    for (size_t i = 0; i < run->ops.count; i++) {
        const struct op *other = &run->ops.items[i];
        if (other->return_ns == NEVER_NS && moves_leader(other)) {
            int64_t end_ns = other->call_ns + OP_TIMEOUT_NS;
            last_ns = end_ns > last_ns ? end_ns : last_ns;
        }
    }
    run->led.transfer_ns = last_ns + run->timeouts.election_ns;
    run->led.changed = true;
}

void present_observed(struct run *run, const struct member *m, const struct obs_event *e)
{
    struct led *led = &run->led;
    struct note *note = &run->notes[m->index];
    if ((run->phase != RUN_BOOTING && run->phase != RUN_TIMELINE) || run_is_real(run)) {
        return;
    }
    switch (e->kind) {
    case OBS_BOOT:
    case OBS_ROLE:
    case OBS_CONFIG: led->changed = true; break; /* it may remove the leader, which then refuses */
    case OBS_COMMIT:
        if (e->commit.by_leader && note->led_term != m->term) {
            /* The member may end in the same event, before the oracle is asked again. */
            oracle_track_break(&led->track, run_now(run));
            note->led_term = m->term;
            led->changed = true;
        }
        break;
    case OBS_SNAPSHOT:
        if (e->snapshot.what == OBS_SNAPSHOT_INSTALLED && note->awaited != 0) {
            await(run, m, 0);
            led->changed = true;
        }
        break;
    case OBS_APPLY:
        led->changed = led->changed || (note->awaited != 0 && note->caught < CATCH_UPS &&
                                        m->applied >= note->awaited);
        break;
    case OBS_REQUEST:
        if (run->phase == RUN_TIMELINE && led->track.now == ORACLE_SOUND &&
            (led->track.set & bit(m->index)) != 0 && is_write(e->request.method)) {
            *PUSH(run, led->accepted) = (struct accepted){m->index,
                                                          e->request.id,
                                                          run_now(run),
                                                          led->delay_ns,
                                                          run_now(run) + e->request.left_ns,
                                                          led->track.set};
        }
        break;
    case OBS_ANSWER:
        judge_waiting(run);
        answered(run, m, e);
        break;
    default: break;
    }
}
