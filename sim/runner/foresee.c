/* Gives the oracle the true state of processes, disks and links, and the configurations that
 * members report, whenever one of them changes. */
#include "run.h"

static bool both_open(const struct machine *a, const struct machine *b)
{
    return machine_link_is(a, b, LINK_IS_OPEN) && machine_link_is(b, a, LINK_IS_OPEN);
}

static void view_member(struct run *run, size_t i)
{
    const struct member *m = &run->members[i];
    struct oracle_member *o = &run->view->members[i];
    struct machine *client = run->client_host;
    run->view->open[i] = 0;
    o->id = m->id;
    /* A member with the data of another cluster is of no use for this one. */
    o->running = m->running && !m->paused && !m->foreign;
    o->leaving = m->stopping;
    if (m->host == NULL) {
        return;
    }
    o->disk_works = machine_disk_is(m->host, DISK_IS_WORKING);
    o->published = m->published;
    o->reached = both_open(client, m->host);
    o->replaying = m->replaying;
    o->fetching = m->fetching;
    o->behind = !m->fetching && run->cluster.commit_max > m->applied + BEHIND_ENTRIES;
    if (m->epoch == epoch_newest(&run->cluster)) {
        o->config = m->config;
    } else {
        o->config = (struct oracle_config){0};
    }
    for (size_t k = 0; k < run->member_count; k++) {
        const struct machine *other = run->members[k].host;
        if (other != NULL && machine_link_is(m->host, other, LINK_IS_OPEN)) {
            run->view->open[i] |= UINT64_C(1) << k;
        }
    }
}

static struct sight sight_of(const struct run *run, const struct oracle_answer *answer)
{
    const struct oracle_view *view = run->view;
    struct sight sight;
    memset(&sight, 0, sizeof(sight));
    sight.time_ns = run_now(run);
    sight.answer = *answer;
    sight.newest = run->cluster.newest;
    for (size_t i = 0; i < view->count; i++) {
        uint64_t bit = UINT64_C(1) << i;
        sight.running |= view->members[i].running ? bit : 0;
        sight.paused |= run->members[i].running && run->members[i].paused ? bit : 0;
        sight.published |= view->members[i].published ? bit : 0;
        sight.reached |= view->members[i].reached ? bit : 0;
        sight.disk_works |= view->members[i].disk_works ? bit : 0;
        sight.ever_started |= run->members[i].ever_started ? bit : 0;
        sight.ids[i] = view->members[i].id;
        sight.open[i] = view->open[i];
    }
    return sight;
}

static uint64_t followers_of(const struct run *run, size_t leader)
{
    const struct member *l = &run->members[leader];
    uint64_t set = 0;
    for (size_t i = 0; i < run->member_count; i++) {
        const struct member *m = &run->members[i];
        if (m->running && m->leader == l->id && m->term == l->term) {
            set |= UINT64_C(1) << i;
        }
    }
    return set;
}

static uint64_t published(const struct run *run)
{
    uint64_t set = 0;
    for (size_t i = 0; i < run->member_count; i++) {
        set |= run->members[i].published ? UINT64_C(1) << i : 0;
    }
    return set;
}

/* True if the set of members that serve requests has changed without the need for an election: the
 * leader is the same, and a quorum of the earlier set still follows it. Members may leave the set.
 * A member may also join it before it has published itself through the log: clients do not use it
 * yet, and pre-vote keeps it from disturbing the leader. */
static bool goes_on(const struct run *run, uint64_t before, uint64_t after)
{
    size_t leader = cluster_leader(&run->cluster);
    uint64_t common = before & after;
    if (leader == SIZE_MAX || before == 0 || after == 0 || !run->pre_vote) {
        return false;
    }
    return (common & (UINT64_C(1) << leader)) != 0 &&
           (common & followers_of(run, leader)) == common &&
           (after & ~before & published(run)) == 0 && oracle_set_is_quorum(run->view, common);
}

/* Updates the predicted availability of serializable reads. Any published member can answer them.
 * If a member leaves the set of those that can, requests to it may fail. */
static void track_local(struct run *run, enum oracle_now now)
{
    uint64_t set = 0;
    for (size_t i = 0; i < run->member_count && now == ORACLE_SOUND; i++) {
        const struct oracle_member *m = &run->view->members[i];
        set |= m->running && m->reached && m->published ? UINT64_C(1) << i : 0;
    }
    if (now == ORACLE_SOUND && run->serializable.now == ORACLE_SOUND &&
        set != run->serializable.set) {
        oracle_track_move(&run->serializable, run_now(run), set);
    }
    oracle_track_set(&run->serializable, run_now(run), now, set);
}

/* True if a member of an earlier cluster epoch still runs. It may answer requests from the data of
 * that epoch. */
static bool two_histories(const struct run *run)
{
    for (size_t i = 0; i < run->member_count; i++) {
        if (run->members[i].running && run->members[i].epoch != epoch_newest(&run->cluster)) {
            return true;
        }
    }
    return false;
}

/* True if the disk of a running member has a fault in force or damaged data. */
static bool some_disk_is_bad(const struct run *run)
{
    for (size_t i = 0; i < run->member_count; i++) {
        const struct member *m = &run->members[i];
        if (m->running && !machine_disk_is(m->host, DISK_IS_WELL)) {
            return true;
        }
    }
    return false;
}

/* True if a processor is slow, or a monotonic clock jumps. */
static bool is_strained(const struct run *run)
{
    bool strained = run->clock_jumps;
    for (size_t i = 0; i < run->member_count; i++) {
        strained = strained || run->notes[i].cpu_slow_ns > 0;
    }
    return strained;
}

void never_look(struct run *run, struct oracle_track *track, struct oracle_sum *sum,
                enum oracle_now (*ask)(const struct oracle_view *view))
{
    if (track->now != ORACLE_NEVER) {
        *sum = (struct oracle_sum){0};
        return;
    }
    oracle_sum_add(sum, run->view);
    oracle_sum_swap(sum, run->view);
    enum oracle_now together = ask(run->view);
    oracle_sum_swap(sum, run->view);
    if (together != ORACLE_NEVER) {
        oracle_track_break(track, run_now(run));
        *sum = (struct oracle_sum){0};
        oracle_sum_add(sum, run->view);
    }
}

static enum oracle_now possible_writes(const struct oracle_view *view)
{
    return oracle_judge(view, 0).writes;
}

void foresee(struct run *run)
{
    struct oracle_view *view = run->view;
    view->count = run->member_count;
    view->newest = run->cluster.newest;
    view->pre_vote = run->pre_vote;
    for (size_t i = 0; i < run->member_count; i++) {
        view_member(run, i);
    }
    lost_look(run);
    enum oracle_now before = run->writes.now;
    struct oracle_answer answer = oracle_judge(view, run->writes.set);
    if (two_histories(run)) {
        answer = (struct oracle_answer){ORACLE_UNSURE, ORACLE_UNSURE, 0};
    }
    if (run->bad_link_count > 0 || some_disk_is_bad(run) || is_strained(run)) {
        /* With bad links, disks or processors the oracle no longer predicts that requests must
         * succeed. It still predicts when they cannot succeed. */
        answer.writes = answer.writes == ORACLE_SOUND ? ORACLE_UNSURE : answer.writes;
        answer.serializable =
            answer.serializable == ORACLE_SOUND ? ORACLE_UNSURE : answer.serializable;
        answer.set = 0;
    }
    if (run->phase == RUN_SETTLING || run->phase == RUN_OVER) {
        return;
    }
    if (run->writes.set != answer.set && goes_on(run, run->writes.set, answer.set)) {
        oracle_track_move(&run->writes, run_now(run), answer.set);
    }
    oracle_track_set(&run->writes, run_now(run), answer.writes, answer.set);
    never_look(run, &run->writes, &run->writes_sum, possible_writes);
    track_local(run, answer.serializable);
    *PUSH(run, run->sights) = sight_of(run, &answer);
    if (answer.writes != before) {
        struct row *row = row_add(run, ROW_ORACLE, "oracle", "");
        row->sight = run->sights.count - 1;
    }
}

static bool has_short_memory(const struct run *run)
{
    for (size_t i = 0; i < run->s->member_count; i++) {
        const char *text = member_flag(&run->s->members[i], &run->s->flags, "log-memory-bytes");
        uint64_t bytes = UINT64_MAX;
        if (text != NULL && slice_to_u64(slice_str(text), &bytes) == 0 && bytes < 65536) {
            return true;
        }
    }
    return false;
}

void foresee_begin(struct run *run)
{
    run->led.short_memory = has_short_memory(run);
    oracle_track_init(&run->writes, run->mem, run->bound_ns, 0);
    oracle_track_init(&run->serializable, run->mem, run->bound_local_ns, 0);
    oracle_track_init(&run->led.track, run->mem, 0, 0);
    run->led.plain_since = mem_zalloc(run->mem, run->member_count * run->member_count,
                                      sizeof(run->led.plain_since[0]));
    run->led.track.least_ns = oracle_delay_ns(&run->timeouts);
    run->led.leader = ORACLE_NOBODY;
    run->cluster.changed = true;
}

const struct sight *sight_at(const struct run *run, int64_t time_ns)
{
    const struct sight *found = NULL;
    for (size_t i = 0; i < run->sights.count && run->sights.items[i].time_ns <= time_ns; i++) {
        found = &run->sights.items[i];
    }
    return found;
}
