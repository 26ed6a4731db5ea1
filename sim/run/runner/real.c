/* What a run on real processes needs beside its platform: a scenario without impossible faults, and
 * a verdict that does not blame the server for a busy machine. */
#include "base/duration.h"
#include "journal/judging.h"
#include "processes/processes.h"
#include "run.h"

int run_find_target(const char *name, struct target *target, struct buf *why)
{
    int err = target_find(name, target, why);
    target->seccomp_err = processes_check();
    return err;
}

const struct scenario *real_scenario(struct run *run, const struct scenario *s)
{
    const struct target *target = run->journal->options.target;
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
    run->journal->platform.not_drawn = buf_cstr(&removed);
    return own;
}

static const char *flags_left_out(const struct run *run)
{
    struct buf text = {.mem = run->mem};
    for (size_t i = 0; i < run->s->flags.count; i++) {
        const char *name = run->s->flags.items[i].name;
        if (target_ignores(run->journal->options.target, slice_str(name))) {
            buf_printf(&text, "%s --%s", text.len == 0 ? "flags that this server lacks:" : "",
                       name);
        }
    }
    return buf_cstr(&text);
}

struct platform *real_platform(const struct run *run)
{
    run->journal->platform.flags_left_out = flags_left_out(run);
    struct processes_options options = {.target = run->journal->options.target,
                                        .seed = run->journal->options.seed,
                                        .outside = CLIENT_HOST,
                                        .power_fails =
                                            run->s->nemesis[NEMESIS_POWER_OFF].mean_ns != 0 ||
                                            run->journal->options.console != NULL,
                                        .sync_max_ns = run->s->sync_max_ns};
    for (size_t i = 0; i < run->s->step_count; i++) {
        options.power_fails |= run->s->steps[i].action.kind == ACTION_POWER_OFF;
    }
    return processes_new(&options);
}

/* Returns the longest wait for a processor before the failure; NULL: there was none. A wait long
 * before may have caused an election, after which the steps hit other members than they meant. */
static const struct starvation *starved_before(const struct run *run, const struct failure *f)
{
    const struct starvation *worst = NULL;
    int64_t from_ns = run->journal->end_ns > run->journal->zero_ns ? run->journal->zero_ns : 0;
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
    return f->row->timing == TIMING_MATTERS ||
           (f->row->timing == TIMING_BY_VERDICT &&
            (f->verdict == VERDICT_UNMET || f->verdict == VERDICT_STALLED));
}

void real_judge(struct run *run)
{
    if (run->platform->trouble != NULL) {
        /* All failures may be its consequences. */
        for (; run->journal->failures.count > 0; run->journal->failures.count--) {
            const struct failure *f =
                &run->journal->failures.items[run->journal->failures.count - 1];
            run->journal->tally.rules[rule_number(f->row)].broken--;
        }
        const char *text = journal_text(run->journal, "this machine failed, not the cluster: %s",
                                        run->platform->trouble);
        rule_broken(run->journal, RULE_MACHINE_WORKS, (struct breach){.text = text});
    }
    for (size_t i = 0; i < run->journal->failures.count; i++) {
        struct failure *f = &run->journal->failures.items[i];
        const struct starvation *s = depends_on_time(f) ? starved_before(run, f) : NULL;
        struct buf at = {.mem = run->mem};
        if (s == NULL) {
            continue;
        }
        format_time(run->journal, s->from_ns, &at);
        const char *text =
            journal_text(run->journal,
                         "the machine was too busy: %s waited %lldms for a processor at %ss\n"
                         "that may explain the following; use fewer --jobs or an idle machine\n%s",
                         s->who, (long long)(s->waited_ns / MS_NS), buf_cstr(&at), f->text);
        rule_broken_instead(run->journal, f, RULE_MACHINE_PROMPT, text);
    }
    if (journal_is_real(run->journal) && run->platform->starved.count == 0) {
        rule_held(run->journal, RULE_MACHINE_PROMPT);
    }
}
