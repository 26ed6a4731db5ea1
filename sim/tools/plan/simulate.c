/* Plays steps on a simulated cluster of the real programs. */
#include <string.h>

#include "base/assert.h"
#include "base/fmt.h"
#include "base/list.h"
#include "base/text.h"
#include "cluster/cluster.h"
#include "ctl/ctl.h"
#include "etcd/versions.h"
#include "impl.h"
#include "simulated/simulated.h"
#include "systems/systems.h"
#include "target/target.h"

#define MEMORY_MAX (UINT64_C(1) << 30)
/* Pause after each step. It is longer than an election, and than the 5 s for which a link must be
 * up before the strict reconfiguration check counts its member as healthy. */
#define CALM_NS    (7 * SEC_NS)
#define FORM_NS    (10 * SEC_NS)
#define COMMAND_NS (20 * SEC_NS)
#define CURE_NS    (30 * SEC_NS)
#define LOOK_NS    (50 * MS_NS)

struct place {
    char name[16];
    char host[24];
    char peer_url[48];
    char client_url[48];
};

struct play {
    struct plan *plan;
    struct mem_pool *pool;
    struct mem *mem;
    struct platform *platform;
    struct cluster cluster;
    struct plan_state state;
    struct place places[PLAN_MEMBERS_MAX];
    struct member_spec specs[PLAN_MEMBERS_MAX];
    bool lax;
    struct flag own_flags[2];
    struct flag_list flags;
    struct machine *desk; /* the machine on which quoratectl runs */
    uint64_t commands;
    const char *violation; /* of a rule of Raft; NULL: none */
};

static void on_violated(struct cluster *cluster, const struct invariants_violation *violation)
{
    container_of(cluster, struct play, cluster)->violation = violation->text;
}

static void on_observed(struct cluster *cluster, struct member *m, const struct obs_event *e)
{
    const struct invariants_violation *violation = cluster_observe(m, e);
    if (violation != NULL) {
        on_violated(cluster, violation);
    }
}

/* Returns why the run says nothing about its steps; NULL: it is sound. */
static const char *trouble_of(const struct play *play)
{
    const struct platform *platform = play->platform;
    return platform->trouble != NULL   ? platform->trouble
           : platform->aborted != NULL ? platform->aborted->fault_text
                                       : play->violation;
}

static void on_ended(struct cluster *cluster, struct member *m)
{
    (void)cluster;
    (void)m;
}

static void run_for(struct play *play, int64_t ns)
{
    if (trouble_of(play) == NULL) {
        (void)platform_advance(play->platform, play->platform->engine->now_ns + ns, UINT64_MAX);
    }
}

static void start(struct play *play, struct member *m, const struct flag_list *flags)
{
    if (trouble_of(play) == NULL) {
        bool started = member_start(m, flags);
        ASSERT(started || trouble_of(play) != NULL);
    }
}

/* Waits until the member has ended after SIGTERM. etcd may wait for requests that need a quorum, so
 * it is killed in the end, as systemd does. */
static void await_end(struct play *play, struct member *m)
{
    for (int64_t ns = 0; ns == 0 || (m->view->running && ns < CURE_NS); ns += SEC_NS) {
        run_for(play, SEC_NS);
    }
    if (m->view->running) {
        task_signal(m->node, SIGNAL_KILL);
        run_for(play, SEC_NS);
    }
}

/* Returns the running voters, as bits. Learners are left out, because they refuse changes and
 * writes. */
static uint64_t voters_up(const struct play *play)
{
    uint64_t set = 0;
    for (size_t i = 0; i < play->plan->member_count; i++) {
        set |= (uint64_t)(state_letter(&play->state, i) == 'V') << i;
    }
    return set;
}

/* Returns the voters that a command is sent to. etcdctl takes a snapshot only from a single one. */
static uint64_t endpoints_for(const struct play *play, const struct ctl_line *line)
{
    uint64_t set = voters_up(play);
    return ctl_line_is(line, "snapshot", NULL) ? set & -set : set;
}

/* Starts a command as the etcdctl of the server would send it. A backup of etcd is restored by
 * etcd's own tool. */
static bool launch(struct play *play, struct task *node, const char *const *words, size_t count)
{
    const struct target *target = play->plan->target;
    struct journal *journal = play->cluster.journal;
    const char **args = mem_zalloc(play->mem, count + 1, sizeof(args[0]));
    struct task_start how = {
        .program = ctl_program_of(target_api_minor(target)), .args = args + 1, .arg_count = count};
    struct buf error = {.mem = play->mem};
    struct ctl_line line;
    for (size_t i = 0; i < count; i++) {
        args[i + 1] = text_copy(journal->mem, words[i]);
    }
    if (ctl_line_read(how.args, count, &line, &error) != 0 || target == NULL ||
        !ctl_line_is(&line, "snapshot", "restore")) {
        return cluster_start_command(&play->cluster, node, endpoints_for(play, &line), how);
    }
    cluster_note_command(&play->cluster, &line, node, NULL);
    args[0] = target_tool(target, TOOL_RESTORE, play->mem);
    return task_start(node,
                      &(struct task_start){.tool = args[0], .args = args, .arg_count = count + 1});
}

/* Runs quoratectl on a machine until it has ended, or kills it after COMMAND_NS. Returns its node.
 */
static struct task *command_on(struct play *play, struct machine *host, const char *const *words,
                               size_t count)
{
    char name[24];
    (void)fmt(name, sizeof(name), "ctl-%llu", (unsigned long long)++play->commands);
    struct task *node = task_new(host, name);
    bool started = launch(play, node, words, count);
    ASSERT(started || trouble_of(play) != NULL);
    for (int64_t ns = 0; node->state == TASK_RUNNING && ns < COMMAND_NS; ns += LOOK_NS) {
        run_for(play, LOOK_NS);
    }
    if (node->state == TASK_RUNNING) {
        task_signal(
            node,
            SIGNAL_KILL); /* quoratectl still runs, because some of its commands have no deadline */
    }
    return node;
}

static struct task *command(struct play *play, const char *const *words, size_t count)
{
    return command_on(play, play->desk, words, count);
}

void play_count(const struct play *play, struct plan_result *result)
{
    const struct oracle_config *config = &play->cluster.journal->newest;
    result->voters = config->voter_count;
    result->quorum = oracle_quorum(config->voter_count);
    result->up = 0;
    for (size_t i = 0; i < config->voter_count; i++) {
        size_t member = journal_find_member(play->cluster.journal, config->voters[i]);
        result->up += member != SIZE_MAX && play->cluster.members[member].view->running;
    }
}

bool play_serves(struct play *play, const char *const *words, size_t count)
{
    return voters_up(play) != 0 && command(play, words, count)->exit_code == 0;
}

static bool put(struct play *play, const char *key)
{
    const char *words[] = {"put", key, "1"};
    return play_serves(play, words, 3);
}

bool play_write(struct play *play)
{
    return put(play, "after");
}

bool play_has_data(struct play *play)
{
    const char *words[] = {"get", "before"};
    struct task *node = command(play, words, 2);
    return node->exit_code == 0 && task_output(node, ENV_STDOUT).len > 0;
}

/* Writes the last line that a command printed to stderr, without "Error: ". */
static void last_error(struct task *node, struct buf *out)
{
    static const char prefix[] = "Error: ";
    struct slice text = task_output(node, ENV_STDERR);
    while (text.len > 0 && text.ptr[text.len - 1] == '\n') {
        text.len--;
    }
    for (ptrdiff_t end = slice_find(text, '\n'); end >= 0; end = slice_find(text, '\n')) {
        text = slice_from(text, (size_t)end + 1);
    }
    text = slice_starts_with(text, prefix) ? slice_from(text, sizeof(prefix) - 1) : text;
    buf_add_slice(out, text);
}

/* Writes why the process of a member has ended after its start. */
static void start_error(struct task *node, struct buf *out)
{
    struct buf text;
    buf_init(&text, out->mem);
    buf_add_slice(&text, task_output(node, ENV_STDERR));
    buf_add_str(out, strstr(buf_cstr(&text), "member count is unequal") != NULL
                         ? "its settings are out of date, as others were added since"
                         : "its process exits");
    buf_fini(&text);
}

/* True if the error means that the cluster did not decide in time. */
static bool is_unanswered(const char *error)
{
    static const char *const texts[] = {"deadline exceeded", "timed out", "no leader"};
    for (size_t i = 0; i < 3; i++) {
        if (strstr(error, texts[i]) != NULL) {
            return true;
        }
    }
    return false;
}

/* True if the given version of etcd refuses a promotion that quorated would make. */
static bool refuses_promotion(const struct play *play)
{
    size_t voters = 0;
    size_t started = 0;
    for (size_t i = 0; i < play->plan->member_count; i++) {
        voters += play->state.role[i] == PLAN_VOTER;
        started += play->state.role[i] == PLAN_VOTER && play->state.process[i] != PLAN_UNSTARTED;
    }
    return !play->lax && play->plan->target == NULL &&
           etcd_strict_rule_of(play->plan->version).omits_learner &&
           started < oracle_quorum(voters + 1);
}

static enum plan_outcome change(struct play *play, struct plan_step step, struct buf *error)
{
    static const char *const verbs[PLAN_VERBS] = {[PLAN_ADD] = "add",
                                                  [PLAN_ADD_LEARNER] = "add",
                                                  [PLAN_ADD_AUTO] = "add",
                                                  [PLAN_PROMOTE] = "promote",
                                                  [PLAN_REMOVE] = "remove"};
    struct member *m = &play->cluster.members[step.member];
    char id[24];
    char url[64];
    bool adds = state_adds(step);
    const char *option = state_option(step.verb);
    (void)fmt(id, sizeof(id), "%llx", (unsigned long long)m->view->id);
    (void)fmt(url, sizeof(url), "--peer-urls=%s", m->spec->peer_url);
    const char *words[] = {"member", verbs[step.verb], adds ? m->spec->name : id, url, option};
    if (voters_up(play) == 0) {
        buf_add_str(error, "no voter is running");
        return PLAN_UNANSWERED;
    }
    if (step.verb == PLAN_PROMOTE && refuses_promotion(play)) {
        buf_add_str(error, err_text(ERR_ETCD_NOT_ENOUGH_STARTED));
        return PLAN_REFUSED;
    }
    struct task *node = command(play, words, !adds ? 3 : step.verb == PLAN_ADD ? 4 : 5);
    if (node->exit_code != 0) {
        last_error(node, error);
        return is_unanswered(buf_cstr(error)) ? PLAN_UNANSWERED : PLAN_REFUSED;
    }
    if (adds && trouble_of(play) == NULL) {
        member_added(m, task_output(node, ENV_STDOUT));
    }
    return PLAN_DONE;
}

enum plan_outcome play_step(struct play *play, struct plan_step step, struct buf *error)
{
    struct member *m = &play->cluster.members[step.member];
    enum plan_outcome outcome = PLAN_DONE;
    if (step.verb == PLAN_DIE) {
        member_power_off(m);
    } else if (step.verb == PLAN_START) {
        start(play, m, NULL);
    } else {
        outcome = change(play, step, error);
    }
    if (outcome == PLAN_DONE) {
        state_step(&play->state, step);
        run_for(play, CALM_NS);
    }
    /* A voter of etcd 3.5 that the quorum needs starts 7 s late. */
    if (step.verb == PLAN_START && play->plan->target != NULL && m->view->running &&
        !m->view->published) {
        run_for(play, FORM_NS);
    }
    if (step.verb == PLAN_START && !m->view->running) {
        start_error(m->node, error);
        return PLAN_REFUSED;
    }
    return outcome;
}

/* Cures ---------------------------------------------------------------------------------------- */

/* Returns after which time a write is acknowledged; -1: none was within CURE_NS. */
static int64_t wait_for_write(struct play *play)
{
    int64_t from = play->platform->engine->now_ns;
    while (play->platform->engine->now_ns < from + CURE_NS && trouble_of(play) == NULL) {
        if (play_write(play)) {
            return play->platform->engine->now_ns - from;
        }
    }
    return -1;
}

int64_t play_start(struct play *play, uint32_t set)
{
    for (size_t i = 0; i < play->plan->member_count; i++) {
        if ((set >> i & 1) != 0) {
            start(play, &play->cluster.members[i], NULL);
            state_step(&play->state, (struct plan_step){PLAN_START, i});
        }
    }
    return wait_for_write(play);
}

void play_restart(struct play *play, size_t member)
{
    member_stop(&play->cluster.members[member]);
    await_end(play, &play->cluster.members[member]);
    start(play, &play->cluster.members[member], NULL);
    run_for(play, CALM_NS);
}

/* Stops all members. All but this one count as removed from then on, so that commands are sent to
 * this member only. */
static void leave_only(struct play *play, size_t member)
{
    for (size_t i = 0; i < play->plan->member_count; i++) {
        if (i != member) {
            play->state.role[i] = PLAN_ABSENT;
        }
        if (i != member && play->cluster.members[i].view->running) {
            member_stop(&play->cluster.members[i]);
        }
    }
    member_stop(&play->cluster.members[member]);
    await_end(play, &play->cluster.members[member]);
}

int64_t play_force(struct play *play, size_t member)
{
    struct flag force = {.name = "force-new-cluster", .value = "true"};
    struct flag_list own = {&force, 1};
    leave_only(play, member);
    start(play, &play->cluster.members[member], &own);
    return wait_for_write(play);
}

int64_t play_restore(struct play *play, size_t member)
{
    struct member *m = &play->cluster.members[member];
    char url[80];
    char initial[96];
    const char *save[] = {"snapshot", "save", "backup.db"};
    (void)fmt(url, sizeof(url), "--initial-advertise-peer-urls=%s", m->spec->peer_url);
    (void)fmt(initial, sizeof(initial), "--initial-cluster=%s=%s", m->spec->name,
              m->spec->peer_url);
    const char *restore[] = {"snapshot", "restore",     "backup.db",
                             "--name",   m->spec->name, "--data-dir=restored",
                             url,        initial,       "--initial-cluster-token=restored"};
    struct task *saved = command_on(play, m->host, save, 3);
    if (saved->exit_code != 0) {
        return -1;
    }
    leave_only(play, member);
    if (command_on(play, m->host, restore, 9)->exit_code != 0) {
        return -1;
    }
    member_move_data(m, "restored");
    start(play, m, NULL);
    return wait_for_write(play);
}

/* Building the world ----------------------------------------------------------------------------*/

/* True if the simulated cluster is created with this member: it is a voter that has run before. */
static bool is_first(const struct plan *plan, size_t i)
{
    return plan->now.role[i] == PLAN_VOTER && plan->now.process[i] != PLAN_UNSTARTED;
}

static void describe(struct play *play, size_t i)
{
    struct place *p = &play->places[i];
    (void)fmt(p->name, sizeof(p->name), "m%zu", i + 1);
    (void)fmt(p->host, sizeof(p->host), "10.0.0.%zu", i + 1);
    (void)fmt(p->peer_url, sizeof(p->peer_url), "http://%s:2380", p->host);
    (void)fmt(p->client_url, sizeof(p->client_url), "http://%s:2379", p->host);
    play->specs[i] = (struct member_spec){.name = p->name,
                                          .listed = is_first(play->plan, i),
                                          .startable = true,
                                          .host = p->host,
                                          .peer_url = p->peer_url,
                                          .client_url = p->client_url};
}

/* Adds the members with which the simulated cluster was not created: with `started` those that have
 * run before, which are also started; otherwise those that have never run. */
static bool add_others(struct play *play, bool started, struct buf *why)
{
    const struct plan *plan = play->plan;
    for (size_t i = 0; i < plan->member_count; i++) {
        bool other = plan->now.role[i] != PLAN_ABSENT && !is_first(plan, i);
        struct buf error;
        if (!other || (plan->now.process[i] != PLAN_UNSTARTED) != started) {
            continue;
        }
        buf_init(&error, play->mem);
        struct plan_step add = {state_addition(&plan->now, i), i};
        if (play_step(play, add, &error) != PLAN_DONE) {
            buf_printf(
                why,
                "no cluster gets into this state: when %s is to be added, the response is \"%s\"\n"
                "(a member that has run before belongs to --down)",
                plan->members[i].name, buf_cstr(&error));
            return false;
        }
        if (started) {
            (void)play_step(play, (struct plan_step){PLAN_START, i}, &error);
        }
    }
    return true;
}

static bool form(struct play *play, struct buf *why)
{
    const struct plan *plan = play->plan;
    for (size_t i = 0; i < plan->member_count; i++) {
        play->state.role[i] = is_first(plan, i) ? PLAN_VOTER : PLAN_ABSENT;
        play->state.process[i] = PLAN_UP;
        if (is_first(plan, i)) {
            start(play, &play->cluster.members[i], NULL);
        }
    }
    if (voters_up(play) == 0) {
        buf_add_str(why, "no cluster is like this: at least one voter must have run");
        return false;
    }
    run_for(play, FORM_NS);
    for (size_t i = 0; i < plan->member_count && plan->target != NULL; i++) {
        machine_disk_flush(play->cluster.members[i].host); /* the cluster has run for long */
    }
    if (!put(play, "before") || trouble_of(play) != NULL) {
        buf_printf(why, "the simulated cluster did not form: %s",
                   trouble_of(play) != NULL ? trouble_of(play) : "its first write failed");
        return false;
    }
    if (!add_others(play, true, why) || !add_others(play, false, why)) {
        return false;
    }
    /* A crash closes the connections. After a loss of power, etcd 3.5 and later would still count
     * the member as connected, and accept changes that they refuse from then on. */
    for (size_t i = 0; i < plan->member_count; i++) {
        if (plan->now.role[i] != PLAN_ABSENT && plan->now.process[i] == PLAN_DOWN) {
            member_crash(&play->cluster.members[i]);
            run_for(play, LOOK_NS);
            member_power_off(&play->cluster.members[i]);
            state_step(&play->state, (struct plan_step){PLAN_DIE, i});
        }
    }
    run_for(play, CALM_NS);
    return true;
}

struct play *play_new(struct plan *plan, uint64_t seed, bool lax, struct buf *why)
{
    struct mem_pool *pool = mem_pool_new(MEMORY_MAX, -1);
    struct play *play = mem_zalloc(mem_pool_mem(pool), 1, sizeof(*play));
    const struct simulated_options options = {
        .target = plan->target, .seed = seed, .memory_fill = -1};
    play->plan = plan;
    play->pool = pool;
    play->mem = mem_pool_mem(pool);
    play->platform = simulated_new(play->mem, &options);
    play->lax = lax;
    play->flags.items = play->own_flags;
    play->own_flags[play->flags.count++] =
        (struct flag){.name = "strict-reconfig-check", .value = lax ? "false" : "true"};
    if (plan->target == NULL && etcd_strict_rule_of(plan->version).adds_with_quorum) {
        play->own_flags[play->flags.count++] =
            (struct flag){.name = "add-with-quorum", .value = "true"};
    }
    for (size_t i = 0; i < plan->member_count; i++) {
        describe(play, i);
    }
    struct journal *journal = journal_new(play->mem, system_of(plan->target));
    journal->options.target = plan->target;
    journal->platform.reads_messages = &play->platform->reads_messages;
    cluster_init(&play->cluster, journal, play->platform, play->specs, plan->member_count,
                 &play->flags);
    play->cluster.observed = on_observed;
    play->cluster.ended = on_ended;
    play->cluster.violated = on_violated;
    play->desk = machine_new(play->platform, "desk", "10.255.0.1");
    if (!form(play, why)) {
        play_free(play);
        return NULL;
    }
    return play;
}

void play_free(struct play *play)
{
    const char *trouble = trouble_of(play);
    if (trouble != NULL) {
        play->plan->trouble = text_copy(play->plan->mem, trouble);
    }
    platform_free(play->platform);
    cluster_fini(&play->cluster);
    mem_pool_free(play->pool);
}
