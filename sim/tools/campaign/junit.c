/* Writes JUnit's XML as CI systems read it: a suite with a testcase for each scenario, one for
 * the comparison with a baseline, one for the probes, and one with an error if the campaign is
 * unfinished. */
#include "base/duration.h"
#include "base/each.h"
#include "base/text.h"
#include "base/xml.h"
#include "impl.h"

struct suite {
    const struct campaign *c;
    struct buf cases;
    size_t tests, failures, errors, skipped;
    struct buf body; /* of the next testcase */
    /* Of the next element of that body. */
    struct buf message;
    struct buf text;
};

static void add_seconds(struct buf *out, int64_t ns)
{
    buf_printf(out, "%lld.%03lld", (long long)(ns / SEC_NS), (long long)(ns % SEC_NS / MS_NS));
}

/* Adds an element with the message and the text to the body, and clears both. `type` may be NULL.
 */
static void add_element(struct suite *s, const char *tag, const char *type)
{
    s->failures += strcmp(tag, "failure") == 0;
    s->errors += strcmp(tag, "error") == 0;
    s->skipped += strcmp(tag, "skipped") == 0;
    buf_printf(&s->body, "    <%s", tag);
    if (type != NULL) {
        buf_printf(&s->body, " type=\"%s\"", type);
    }
    if (s->message.len > 0) {
        buf_add_str(&s->body, " message=\"");
        xml_escape(&s->body, text_trim(buf_slice(&s->message)));
        buf_add_str(&s->body, "\"");
    }
    if (s->text.len > 0) {
        buf_add_str(&s->body, ">");
        xml_escape(&s->body, buf_slice(&s->text));
        buf_printf(&s->body, "</%s", tag);
    }
    buf_add_str(&s->body, s->text.len > 0 ? ">\n" : "/>\n");
    buf_clear(&s->message);
    buf_clear(&s->text);
}

/* Adds a testcase with the body, and clears that. The class of "scenarios/regress" is
 * "scenarios.regress". */
static void add_case(struct suite *s, struct slice class, const char *name, int64_t wall_ns)
{
    s->tests++;
    buf_add_str(&s->cases, "  <testcase classname=\"");
    while (class.len > 0) {
        xml_escape(&s->cases, slice_cut(&class, '/'));
        buf_add_str(&s->cases, class.len > 0 ? "." : "");
    }
    buf_add_str(&s->cases, "\" name=\"");
    xml_escape(&s->cases, slice_str(name));
    buf_add_str(&s->cases, "\" time=\"");
    add_seconds(&s->cases, wall_ns);
    buf_printf(&s->cases, s->body.len > 0 ? "\">\n%s  </testcase>\n" : "\"/>\n%s",
               buf_cstr(&s->body));
    buf_clear(&s->body);
}

/* Describes the failure that matters most. Its text names the others. */
static void add_failure(struct suite *s, const struct occurrence *o, const char *others)
{
    const struct campaign *c = s->c;
    const struct failed_run *run = o->first;
    if (c->baseline != NULL) {
        buf_printf(&s->message, "%s: ", o->kind->status);
    }
    buf_add_str(&s->message, o->kind->is_still_open ? "still open: " : "");
    buf_add_slice(&s->message, reason_line(run->reason, 0));
    buf_printf(&s->message, ": %llu of %llu seeds, %s", (unsigned long long)o->runs,
               (unsigned long long)c->parts.items[o->part].runs, o->kind->identifier);
    if (run->match->bug != NULL) {
        buf_add_str(&s->message, "; known: ");
        bug_match_write_title(run->match, &s->message);
    }
    buf_add_str(&s->text, "\n");
    tell_reason(run->reason, &run->layout, o->kind->rule, 0, &s->text);
    tell_origin(run, 0, &s->text);
    tell_command(c, run, "", &s->text);
    buf_printf(&s->text, "   # build %s\n", c->options.build);
    tell_flags(run, 0, &s->text);
    bug_match_write(run->match, 0, &s->text);
    if (c->baseline != NULL) {
        baseline_tell_failure(c, o->kind, &s->text);
    } else {
        state_tell_open(c, o->kind, 0, "", &s->text);
    }
    buf_printf(&s->text, "%s\nin full:\n%s\n    ", others, run->reason);
    add_element(s, "failure", verdict_name(o->kind->verdict));
}

/* Lists the scenario's known bugs, its inherited failures, and what it has not done. */
static void add_notes(struct suite *s, size_t part)
{
    ARRAY_EACH (f, s->c->result.findings) {
        const struct occurrence *o = finding_in(f, part);
        if (o != NULL && f->kind->match.bug != NULL) {
            bug_match_write_title(&f->kind->match, &s->text);
            buf_add_str(&s->text, ": ");
            campaign_plural(o->runs, "run", &s->text);
            buf_add_str(&s->text, f->kind->known ? ", known: ignored\n" : "\n");
            tell_flags(o->shortest, 2, &s->text);
        }
        if (o != NULL && f->kind->standing == STANDING_INHERITED) {
            buf_printf(&s->text, "inherited from the baseline: %s\n", o->kind->identifier);
        }
    }
    ARRAY_EACH (warning, s->c->warnings) {
        if (warning->first.part == part) {
            buf_add_str(&s->text, "warning: ");
            stalls_describe(s->c, warning, &s->text);
            buf_add_str(&s->text, "\n");
        }
    }
    states_tell_resolved(s->c, part, &s->text);
    not_done_sums_write(&s->c->parts.items[part].not_done, "not done in ", &s->text);
    if (s->text.len > 0) {
        add_element(s, "system-out", NULL);
    }
}

static void add_scenario(struct suite *s, size_t index)
{
    const struct part *part = &s->c->parts.items[index];
    const char *path = part->s->path + (*part->s->path == '/');
    const char *slash = strrchr(path, '/');
    const struct occurrence *worst = NULL;
    struct buf others = {.mem = s->c->mem};
    ARRAY_EACH (f, s->c->result.findings) {
        const struct occurrence *o =
            standing_counts(f->kind->standing) ? finding_in(f, index) : NULL;
        if (o != NULL && worst != NULL) {
            buf_printf(&others, "also: %s  %s\n", verdict_name(o->kind->verdict),
                       o->kind->identifier);
        }
        worst = worst != NULL ? worst : o;
    }
    if (worst != NULL) {
        add_failure(s, worst, buf_cstr(&others));
    } else if (part->runs == 0) {
        buf_add_str(&s->message, "no run of it was done");
        add_element(s, "skipped", NULL);
    }
    add_notes(s, index);
    add_case(s, slash != NULL ? slice_of(path, (size_t)(slash - path)) : slice_str("scenarios"),
             part->s->name, part->wall_ns);
    buf_fini(&others);
}

/* A regression or an undecided failure fails the testcase of its scenario. This one fails if the
 * comparison has gone wrong in another way. It is not `skipped`, which CI systems count as green:
 * the report has a failure or an error whenever the exit code is not 0. */
static void add_comparison(struct suite *s)
{
    if (s->c->result.exit != 0 && !s->c->result.has_failure) {
        buf_printf(&s->message, "undecided (exit %d): %s", s->c->result.exit,
                   s->c->result.comparison);
        add_element(s, "failure", "undecided");
    }
    baseline_tell(s->c, &s->text);
    add_element(s, "system-out", NULL);
    add_case(s, slice_str("campaign"), "baseline", 0);
}

static void add_not_run(struct suite *s, const struct not_run *entry)
{
    buf_add_str(&s->message, entry->reason);
    add_element(s, "skipped", NULL);
    if (entry->warns) {
        buf_add_str(&s->text, "warning: ");
        not_run_title(s->c, entry, &s->text);
        add_element(s, "system-err", NULL);
    }
    add_case(s, slice_str("not run"), entry->name, 0);
}

static void add_probes(struct suite *s)
{
    if (!probes_checked(s->c)) {
        buf_add_str(&s->message, "it needs all runs of the campaign");
        add_element(s, "skipped", NULL);
    } else if (probes_fail(s->c)) {
        buf_add_str(&s->message, "never reached:");
        probes_add_missing(s->c, &s->message);
        add_element(s, "failure", "unmet");
    }
    add_case(s, slice_str("campaign"), "probes", 0);
}

void campaign_junit(const struct campaign *c, struct buf *out)
{
    const struct buf empty = {.mem = c->mem};
    struct suite s = {.c = c, .cases = empty, .body = empty, .message = empty, .text = empty};
    if (c->baseline != NULL) {
        add_comparison(&s);
    }
    for (size_t i = 0; i < c->parts.count; i++) {
        if (!part_is_left_out(&c->parts.items[i])) {
            add_scenario(&s, i);
        }
    }
    ARRAY_EACH (entry, c->not_run) {
        add_not_run(&s, entry);
    }
    if (c->options.unreached_path != NULL) {
        add_probes(&s);
    }
    if (campaign_unfinished(c)) {
        tell_stopped(c, &s.message);
        add_element(&s, "error", "unfinished");
        add_case(&s, slice_str("campaign"), "all runs", 0);
    }
    if (goals_fail(c)) {
        buf_add_str(&s.message, "the campaign tested too little");
        goals_tell(c, false, &s.text);
        add_element(&s, "failure", "undecided");
        add_case(&s, slice_str("campaign"), "sometimes", 0);
    }
    buf_printf(out,
               "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
               "<testsuites>\n<testsuite name=\"quorate campaign\" tests=\"%zu\" failures=\"%zu\" "
               "errors=\"%zu\" skipped=\"%zu\" time=\"",
               s.tests, s.failures, s.errors, s.skipped);
    add_seconds(out, c->wall_ns);
    buf_printf(out, "\">\n%s</testsuite>\n</testsuites>\n", buf_cstr(&s.cases));
    buf_fini(&s.cases);
    buf_fini(&s.body);
    buf_fini(&s.message);
    buf_fini(&s.text);
}
