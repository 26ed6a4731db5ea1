/* What only a run on real processes needs: its platform, a caveat if that lacks network
 * namespaces, and a verdict that does not blame the server for a busy machine. */
#include "base/duration.h"
#include "base/each.h"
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
        .releases_delayed = run->s->version >= 2,
        .tcp_observer = &run->tcp_observer};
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

/* Adds a caveat if the proxy has held back packets that the scenario wanted to be lost. */
static void note_proxy(struct journal *journal)
{
    if (!journal->s->tcp_backoff || journal_can(journal, CAN_FAULT_PACKETS)) {
        return;
    }
    ARRAY_EACH (fault, journal->faults) {
        bool hangs = (fault->effects & DELAYS_MESSAGES) != 0;
        if ((fault->effects & (CUTS_LINKS | SILENCES_HOST)) != 0 && !hangs) {
            const char *text = journal_text(
                journal,
                "this system refuses network namespaces, so a proxy held the traffic back, and "
                "connections continued at once after a partition or power failure; with TCP's "
                "retransmission backoff, an outage can last twice as long; %s",
                target_namespaces_advice);
            journal_add_caveat(journal, CAVEAT_INSTANT_HEAL, text, 1);
            return;
        }
    }
}

void real_check(struct run *run)
{
    note_proxy(run->journal);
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
                         "the machine was too busy: %s waited %lldms for a CPU at %ss\n"
                         "that may explain the following; use fewer --jobs or an idle machine",
                         s->who, (long long)(s->waited_ns / MS_NS), buf_cstr(&at));
        rule_broken_instead(run->journal, f, RULE_MACHINE_PROMPT, text);
    }
    if (!journal_can(run->journal, HAS_VIRTUAL_TIME) && run->platform->starved.count == 0) {
        rule_held(run->journal, RULE_MACHINE_PROMPT);
    }
}
