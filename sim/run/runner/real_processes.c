/* What only a run on real processes needs: its platform, caveats if that lacks network
 * namespaces or was overloaded, and a verdict that does not blame the server for a busy machine. */
#include "base/duration.h"
#include "base/each.h"
#include "base/text.h"
#include "journal/rule_results.h"
#include "processes/processes.h"
#include "run.h"

/* True if the run may have a fault that the proxy cannot make, or in which TCP's backoff matters.
 * Other runs keep the proxy, which passes large values several times faster. */
static bool needs_packets(const struct run *run)
{
    const struct scenario *s = run->s;
    const struct nemesis_spec *drawn = &s->nemesis[NEMESIS_LINK];
    bool needs = run->journal->options.console != NULL ||
                 (s->tcp_backoff && scenario_draws_faults(s)) ||
                 (drawn->mean_ns != 0 && target_fault_needs_packets(&drawn->worst));
    for (size_t i = 0; i < s->step_count; i++) {
        const struct action *a = &s->steps[i].action;
        const bool is_of_link = a->kind == ACTION_LINK;
        const bool silences = (action_effects(a) & (CUTS_LINKS | SILENCES_HOST)) != 0;
        needs |= (s->tcp_backoff && (is_of_link || silences)) ||
                 (is_of_link && target_fault_needs_packets(&a->link.fault));
    }
    return needs;
}

struct platform *real_platform(struct run *run)
{
    struct processes_options options = {
        .target = run->journal->options.target,
        .seed = run->journal->options.seed,
        .outside = CLIENT_HOST,
        .power_fails = run->s->nemesis[NEMESIS_POWER_OFF].mean_ns != 0 ||
                       run->journal->options.console != NULL,
        .sync_max_ns = run->s->sync_max_ns,
        .passes_packets = needs_packets(run) && journal_can(run->journal, CAN_FAULT_PACKETS),
        .tcp_backoff = run->s->tcp_backoff,
        .tcp_observer = &run->tcp_observer};
    for (size_t i = 0; i < run->s->step_count; i++) {
        options.power_fails |= run->s->steps[i].action.kind == ACTION_POWER_OFF;
    }
    return processes_new(&options);
}

/* False for a wait during the warm-up of a run that has reached its timeline. */
static bool is_relevant(const struct journal *journal, const struct starvation *s)
{
    return s->to_ns > (journal->end_ns > journal->zero_ns ? journal->zero_ns : 0);
}

/* Returns the longest wait for a processor before the failure; NULL: there was none. A wait long
 * before may have caused an election, after which the steps hit other members than they meant. */
static const struct starvation *starved_before(const struct run *run, const struct failure *f)
{
    const struct starvation *worst = NULL;
    for (size_t i = 0; i < run->platform->starved.count; i++) {
        const struct starvation *s = &run->platform->starved.items[i];
        if (is_relevant(run->journal, s) && s->from_ns <= f->time_ns + run->platform->slack_ns &&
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

/* Adds a caveat if the proxy has held back packets that the scenario wanted to be lost. */
static void note_proxy(struct journal *journal)
{
    if (!journal->s->tcp_backoff || journal_can(journal, CAN_FAULT_PACKETS)) {
        return;
    }
    ARRAY_EACH (fault, journal->faults) {
        bool hangs = (fault->effects & DELAYS_MESSAGES) != 0;
        if ((fault->effects & (CUTS_LINKS | SILENCES_HOST)) != 0 && !hangs) {
            const char *text = text_printf(
                journal->mem,
                "this system refuses network namespaces, so a proxy held the traffic back, and "
                "connections continued at once after a partition or power failure; with TCP's "
                "retransmission backoff, an outage can last twice as long; %s",
                target_namespaces_advice);
            journal_add_caveat(journal, CAVEAT_INSTANT_HEAL, text, 1);
            return;
        }
    }
}

static void note_starvation(struct run *run)
{
    const struct starvation *worst = NULL;
    int64_t total_ns = 0;
    struct buf at = {.mem = run->mem};
    ARRAY_EACH (s, run->platform->starved) {
        if (is_relevant(run->journal, s)) {
            total_ns += s->waited_ns;
            worst = worst == NULL || s->waited_ns > worst->waited_ns ? s : worst;
        }
    }
    if (worst == NULL) {
        return;
    }
    format_time(run->journal, worst->from_ns, &at);
    const char *text = text_printf(
        run->journal->mem,
        "the machine was too busy: the run was starved of CPU for %lldms in all, and longest at "
        "%ss, when %s waited %lldms. Times and outages may be too long; use fewer --jobs or an "
        "idle machine",
        (long long)(total_ns / MS_NS), buf_cstr(&at), worst->who,
        (long long)(worst->waited_ns / MS_NS));
    journal_add_caveat(run->journal, CAVEAT_STARVED, text, 1);
}

static void note_switch_loss(struct run *run)
{
    const uint64_t drops = run->platform->overload_drops;
    if (drops > 0) {
        const char *text = text_printf(
            run->journal->mem,
            "Quorate's packet switch was overloaded, and dropped %llu packet%s that no fault had "
            "hit. Retransmissions may have lengthened times and outages; use less load, fewer "
            "--jobs or an idle machine",
            (unsigned long long)drops, text_plural(drops));
        journal_add_caveat(run->journal, CAVEAT_SWITCH_LOSS, text, 1);
    }
}

void real_check(struct run *run)
{
    note_proxy(run->journal);
    note_starvation(run);
    note_switch_loss(run);
    for (size_t i = 0; i < run->journal->failures.count; i++) {
        struct failure *f = &run->journal->failures.items[i];
        const struct starvation *s = depends_on_time(f) ? starved_before(run, f) : NULL;
        struct buf at = {.mem = run->mem};
        if (s == NULL) {
            continue;
        }
        format_time(run->journal, s->from_ns, &at);
        const char *text =
            text_printf(run->journal->mem,
                        "the machine was too busy: %s waited %lldms for a CPU at %ss\n"
                        "that may explain the following; use fewer --jobs or an idle machine\n"
                        "in doubt: %s, %s",
                        s->who, (long long)(s->waited_ns / MS_NS), buf_cstr(&at),
                        verdict_name(f->verdict), f->checker);
        rule_broken_instead(run->journal, f, RULE_MACHINE_PROMPT, text);
    }
    if (!journal_can(run->journal, HAS_VIRTUAL_TIME) && run->platform->starved.count == 0) {
        rule_held(run->journal, RULE_MACHINE_PROMPT);
    }
}
