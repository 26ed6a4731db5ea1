/* What a run on real processes needs beside its platform: a scenario without impossible faults, a
 * warm-up of variable length, and a verdict that does not blame the server for a busy machine. */
#include "base/duration.h"
#include "processes/processes.h"
#include "run.h"

#define LOOK_NS (50 * MS_NS)
/* After a start, etcd's members need this long until all their streams are open. */
#define STREAMS_NS (300 * MS_NS)

const struct scenario *real_scenario(struct run *run, const struct scenario *s)
{
    const struct target *target = run->options.target;
    struct scenario *own = mem_alloc(run->mem, sizeof(*own));
    struct buf removed = {.mem = run->mem};
    *own = *s;
    own->flags.count += target->flags.count;
    own->flags.items = mem_zalloc(run->mem, own->flags.count + 1, sizeof(struct flag));
    own->flags.count = 0;
    for (size_t i = 0; i < s->flags.count + target->flags.count; i++) {
        const struct flag *flag =
            i < s->flags.count ? &s->flags.items[i] : &target->flags.items[i - s->flags.count];
        size_t k = 0;
        while (k < own->flags.count && strcmp(own->flags.items[k].name, flag->name) != 0) {
            k++;
        }
        own->flags.items[k] = *flag;
        own->flags.count += k == own->flags.count;
    }
    target_limit_nemesis(target, own, &removed);
    run->real.not_drawn = buf_cstr(&removed);
    return own;
}

struct platform *real_platform(const struct run *run)
{
    struct processes_options options = {.target = run->options.target,
                                        .seed = run->options.seed,
                                        .outside = CLIENT_HOST,
                                        .power_fails =
                                            run->s->nemesis[NEMESIS_POWER_OFF].mean_ns != 0 ||
                                            run->options.console != NULL,
                                        .sync_max_ns = run->s->sync_max_ns};
    for (size_t i = 0; i < run->s->step_count; i++) {
        options.power_fails |= run->s->steps[i].action.kind == ACTION_POWER_OFF;
    }
    return processes_new(&options);
}

/* True if the run may change the membership, which needs links that are older than 5 s. */
static bool changes_members(const struct run *run)
{
    bool changes = run->s->member_count > run->s->listed_count ||
                   run->s->nemesis[NEMESIS_MEMBERSHIP].mean_ns != 0;
    for (size_t i = 0; i < run->s->step_count; i++) {
        const char *command = run->s->steps[i].action.ctl.text;
        changes = changes || (command != NULL && strstr(command, "member") != NULL);
    }
    return changes && run->s->listed_count > 1;
}

/* Ends the warm-up as soon as the cluster is ready. Until then, zero_ns is its deadline. */
void real_warm_up(struct engine_event *event)
{
    struct run *run = container_of(event, struct run, boot_event);
    struct real *real = &run->real;
    bool formed = boot_ready(run);
    bool led = !run->s->leader_given || cluster_leader(&run->cluster) == run->s->leader;
    bool lost = (size_t)__builtin_popcountll(cluster_running(&run->cluster)) < run->s->listed_count;
    if (formed && real->ready_ns == 0) {
        real->ready_ns = run_now(run) + (changes_members(run) ? LINKS_OLD_NS : STREAMS_NS);
    }
    if (formed && !led && !real->transferring) {
        boot_transfer(run);
    }
    if (!lost && run_now(run) < run->zero_ns &&
        !(formed && led && run_now(run) >= real->ready_ns)) {
        engine_set(run->engine, event, run_now(run) + LOOK_NS);
        return;
    }
    /* The cluster stands for one that has run for long, so its first files are on the disk. */
    for (size_t i = 0; i < run->s->listed_count; i++) {
        machine_disk_flush(run->members[i].host);
    }
    run->zero_ns = run_now(run);
    bool ends = run->s->until_given && run->options.console == NULL;
    run->until_ns = ends ? run->zero_ns + run->s->until_ns : INT64_MAX;
    run->stopping = true; /* run_go goes on with the end of the timeline, which is known now */
    boot_end(run);
}

/* Returns the longest wait for a processor before the failure; NULL: there was none. A wait long
 * before may have caused an election, after which the steps hit other members than they meant. */
static const struct starvation *starved_before(const struct run *run, const struct failure *f)
{
    const struct starvation *worst = NULL;
    int64_t from_ns = run->end_ns > run->zero_ns ? run->zero_ns : 0;
    for (size_t i = 0; i < run->platform->starved.count; i++) {
        const struct starvation *s = &run->platform->starved.items[i];
        if (s->to_ns > from_ns && s->from_ns <= f->time_ns + run->platform->slack_ns &&
            (worst == NULL || s->waited_ns > worst->waited_ns)) {
            worst = s;
        }
    }
    return worst;
}

/* True if waiting for a processor can cause this failure. It cannot make answers contradict each
 * other, and the exit code of an application counts whatever the cause. */
static bool depends_on_time(const struct failure *f)
{
    struct slice name = slice_str(f->checker);
    return !slice_starts_with(name, "application/") &&
           (f->verdict == VERDICT_UNMET || f->verdict == VERDICT_STALLED ||
            slice_starts_with(name, "oracle/") || slice_starts_with(name, "lease/late"));
}

void real_judge(struct run *run)
{
    if (run->platform->trouble != NULL) {
        run->failures.count = 0; /* they may all be its consequences */
        run_fail(run, VERDICT_UNDECIDED, "machine", "error", "",
                 run_text(run, "this machine failed, not the cluster: %s", run->platform->trouble));
    }
    for (size_t i = 0; i < run->failures.count; i++) {
        struct failure *f = &run->failures.items[i];
        const struct starvation *s = depends_on_time(f) ? starved_before(run, f) : NULL;
        struct buf at = {.mem = run->mem};
        if (s == NULL) {
            continue;
        }
        words_time(run, s->from_ns, &at);
        f->text =
            run_text(run,
                     "the machine was too busy: %s waited %lldms for a processor at %ss\n"
                     "that may explain the following; use fewer --jobs or an idle machine\n%s",
                     s->who, (long long)(s->waited_ns / MS_NS), buf_cstr(&at), f->text);
        f->verdict = VERDICT_UNDECIDED;
        f->checker = "machine/starved";
        f->rule = "starved";
        f->place = "";
    }
}

void real_not_checked(const struct run *run, struct buf *out)
{
    buf_add_str(out, "Raft's rules, equal states, the disk budget, the leader's deadlines and its "
                     "step-down (polling does not show them)");
    for (size_t i = 0; i < run->s->step_count && run->options.target->etcd; i++) {
        if (run->s->steps[i].expect.logs.count > 0) {
            buf_add_str(out, "; expected `log` texts (they are those of quorated)");
            break;
        }
    }
    for (size_t i = 0; i < run->s->end_count; i++) {
        if (run->s->ends[i].oracle_may.op != COMPARE_NONE) {
            buf_add_str(out, "; `oracle-may` (the oracle knows less)");
            break;
        }
    }
}

void run_outcomes(const struct run *run, struct buf *out)
{
    struct run_summary sum = run_summary(run);
    struct buf title = {.mem = run->mem};
    bool drawn = false;
    buf_printf(out, "the verdict\t%s%s%s\n", verdict_name(sum.verdict),
               *sum.fingerprint != '\0' ? " " : "", sum.fingerprint);
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        drawn = drawn || run->given->nemesis[i].mean_ns != 0;
    }
    if (drawn || run->given->swarm) {
        return; /* each platform has drawn other faults */
    }
    for (size_t i = 0; i < run->given->step_count; i++) {
        const struct step *step = &run->s->steps[i];
        const struct op *op =
            run->steps[i].op != SIZE_MAX ? &run->ops.items[run->steps[i].op] : NULL;
        if (step->action.kind != ACTION_CTL || step->trigger.each ||
            step->trigger.kind == TRIGGER_EVERY) {
            continue;
        }
        const char *text = scenario_step_title(run->s, i, &title);
        buf_printf(out, "line %d: %.*s\t", step->at.line, (int)strcspn(text, "\t\n"), text);
        if (op != NULL && op->return_ns != NEVER_NS) {
            buf_add_str(out, load_outcome_name(op->outcome));
        }
        if (op != NULL && op->outcome == LOAD_REFUSED) {
            buf_printf(out, ": %.*s", (int)strcspn(op->result, "\n"), op->result);
        }
        buf_add_str(out, "\n");
    }
    buf_add_str(out, "the members at the end\t");
    if (sum.verdict == VERDICT_PASS) {
        buf_printf(out, "%zu voters, %zu learners", run->cluster.newest.voter_count,
                   run->cluster.newest.learner_count);
    }
    buf_add_str(out, "\n");
}
