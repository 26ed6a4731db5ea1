/* What limits the result of a campaign: what was not checked or not run, and why it has stopped. */
#include "base/duration.h"
#include "base/each.h"
#include "base/text.h"
#include "campaign/untested.h"
#include "coverage/coverage_impl.h"
#include "plan/plan_impl.h"
#include "rules/explain.h"
#include "rules/table.h"
#include "summary_impl.h"

#define LABEL_COLUMNS 13
#define TEXT_COLUMNS  87

uint64_t verdict_sum(const struct campaign *c, enum verdict verdict)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < c->parts.count; i++) {
        sum += c->parts.items[i].verdicts[verdict];
    }
    return sum;
}

void unchecked_family_tell(const struct campaign *c, struct buf *out)
{
    const struct target *target = c->options.target;
    size_t begun = 0;
    ARRAY_EACH (part, c->parts) {
        begun += part->runs > 0 && part->s->member_count > 0;
    }
    if (target == NULL || begun == 0) {
        return;
    }
    if (target->tls && !target_can(target, HAS_CLIENT_TLS)) {
        buf_add_str(out, "members and applications use TLS; the built-in clients do not\n");
    }
    if (!target_can(target, HAS_VIRTUAL_TIME)) {
        buf_add_str(out, "Raft messages and most deadlines are not checked on real processes\n");
    } else if (!target_can(target, SEES_ELECTIONS)) {
        buf_add_str(out,
                    "Raft messages are not checked, because only those of etcd can be decoded\n");
    }
}

/* Names the rules that the runs on an unmodified server have not checked. */
static void tell_unchecked(const struct campaign *c, bool verbose, struct buf *out)
{
    struct rule_tally any = {0};
    size_t count = 0;
    struct buf text = {.mem = c->mem};
    for (size_t i = 0; i < rule_count(); i++) {
        for (enum need need = 0; need < NEED_COUNT; need++) {
            any.rules[i].lacks |= c->rules.rules[i].lacks[need] > 0 ? 1U << need : 0;
        }
        count += any.rules[i].lacks != 0;
    }
    if (!verbose && count > 0) {
        buf_add_str(out, "  unchecked  ");
        campaign_plural(count, "rule", out);
        buf_add_str(out, " in some or all runs; --verbose has the names\n");
    }
    for (enum need need = 0; need < NEED_COUNT && verbose; need++) {
        buf_clear(&text);
        if (rules_write_unchecked(&any, need, &text)) {
            tell_labelled(2, "unchecked  ", buf_cstr(&text), out);
        }
    }
    buf_fini(&text);
}

static void tell_caveat(const struct campaign *c, enum caveat_kind kind, struct buf *out)
{
    struct buf text = {.mem = out->mem};
    campaign_plural(c->caveats[kind], "run", &text);
    buf_printf(&text, ": %s", caveat_words(kind));
    buf_add_str(out, "  caveat     ");
    text_wrap(out, buf_cstr(&text), LABEL_COLUMNS, TEXT_COLUMNS);
    buf_fini(&text);
}

void caveats_tell(const struct campaign *c, bool verbose, struct buf *out)
{
    if (c->settles[RUN_SETTLE_EXEMPTED] > 0) {
        buf_add_str(out, "  caveat     ");
        campaign_plural(c->settles[RUN_SETTLE_EXEMPTED], "run", out);
        buf_add_str(out, ": the recovery was not checked, because no quorum could be started\n");
    }
    for (enum caveat_kind kind = 0; kind < CAVEAT_COUNT; kind++) {
        /* remarks_tell has the texts of those two */
        if (c->caveats[kind] > 0 && kind != CAVEAT_APPLICATION && kind != CAVEAT_UNFINISHED) {
            tell_caveat(c, kind, out);
        }
    }
    if (c->most_concurrent > 0) {
        buf_add_str(out, "  requests   ");
        output_concurrency(c->most_concurrent, out);
        buf_add_str(out, "\n  races      ");
        text_wrap(out, output_unreachable_races(c->runs_with_pauses > 0), LABEL_COLUMNS,
                  TEXT_COLUMNS);
    }
    if (c->options.target != NULL) {
        tell_unchecked(c, verbose, out);
    }
}

void tell_app_calls(const struct campaign *c, size_t indent, const char *label, struct buf *out)
{
    struct buf text = {.mem = c->mem};
    if (c->app_calls.runs == 0) {
        return;
    }
    buf_add_str(&text, "of applications, in ");
    campaign_plural(c->app_calls.runs, "run", &text);
    buf_add_str(&text, ": ");
    campaign_number(c->app_calls.served, &text);
    buf_add_str(&text, " served, ");
    campaign_number(c->app_calls.failed, &text);
    buf_add_str(&text, " failed");
    if (c->app_calls.rejected > 0) {
        buf_add_str(&text, ", ");
        campaign_number(c->app_calls.rejected, &text);
        buf_add_str(&text, " rejected");
    }
    tell_labelled(indent, label, buf_cstr(&text), out);
    buf_fini(&text);
}

void tell_limit(const struct campaign *c, struct buf *out)
{
    char limit[32];
    duration_format(limit, sizeof(limit), c->options.time_ns);
    buf_add_str(out, "stopped by ");
    if (c->by_signal) {
        buf_add_str(out, "a signal");
    } else if (c->by_failures) {
        buf_printf(out, "--max-failures %llu", (unsigned long long)c->options.failures_max);
    } else if (c->by_time) {
        buf_printf(out, "--time %s", limit);
    } else {
        buf_add_str(out, "an error");
    }
}

void tell_stopped(const struct campaign *c, struct buf *out)
{
    if (!c->ended) {
        buf_add_str(out, "the campaign was killed, could not begin, or is still running\n");
        return;
    }
    if (c->done == c->total) {
        if (c->lacks_trials) {
            buf_add_str(out, "stopped before its failures had run with fresh seeds\n");
        } else if (c->by_signal) {
            buf_add_str(out, "stopped by a signal while runs were repeated\n");
        }
        return;
    }
    tell_limit(c, out);
    buf_add_str(out, ": ");
    campaign_number(c->done, out);
    buf_add_str(out, " of ");
    campaign_number(c->total, out);
    buf_add_str(out, " runs done (");
    uint64_t seed = order_seeds_before(c, c->first_missing);
    if (seed > 0) {
        buf_printf(out, "seeds %llu..%llu of every scenario",
                   (unsigned long long)c->options.seed_first,
                   (unsigned long long)(c->options.seed_first + seed - 1));
    } else {
        buf_add_str(out, "no seed of every scenario");
    }
    buf_add_str(out, "), ");
    campaign_number(c->total - c->done, out);
    buf_add_str(out, " NOT run\n");
}

/* A gap is a property of all runs of a case together, so each of them is stored as a pass. */
static void tell_untested(const struct campaign *c, struct buf *out)
{
    const size_t untested = untested_count(c);
    uint64_t passes = 0;
    if (untested == 0) {
        return;
    }
    buf_add_str(out, "; ");
    campaign_plural(untested, "case", out);
    buf_add_str(out, " not tested");
    ARRAY_EACH (part, c->parts) {
        if (untested_case(c, part->s, NULL) != VERDICT_PASS) {
            passes += part->verdicts[VERDICT_PASS];
        }
    }
    if (passes > 0) {
        buf_add_str(out, untested == 1 ? ", which has " : ", which have ");
        campaign_number(passes, out);
        buf_add_str(out, " of the passed runs");
    }
}

static void tell_qualifications(const struct campaign *c, struct buf *out)
{
    size_t begun = 0;
    ARRAY_EACH (part, c->parts) {
        begun += part->runs > 0;
    }
    if (c->result.exit == 0 && c->done < c->total && begun < tables_count_parts(c)) {
        buf_printf(out, "; only %zu of %zu scenarios ran", begun, tables_count_parts(c));
    }
    tell_untested(c, out);
    buf_add_str(out, c->has_output_error ? "; some outputs were not written" : "");
}

void tell_exit(const struct campaign *c, const char *result, struct buf *out)
{
    buf_printf(out, "exit %d (%s; ", campaign_exit(c), result);
    campaign_plural(c->done, "run", out);
    const char *separator = ": ";
    for (enum verdict verdict = 0; verdict < VERDICT_COUNT; verdict++) {
        if (verdict_sum(c, verdict) > 0) {
            buf_add_str(out, separator);
            campaign_number(verdict_sum(c, verdict), out);
            buf_printf(out, " %s", verdict_name(verdict));
            separator = ", ";
        }
    }
    tell_qualifications(c, out);
    buf_printf(out, ") on %s\n", output_server(c->options.target));
}
