/* Writes JUnit's XML as CI systems read it: a suite with a testcase for each scenario, one for
 * the comparison with a baseline, one for the probes, and one with an error if the campaign is
 * unfinished. */
#include "base/duration.h"
#include "base/each.h"
#include "base/text.h"
#include "base/xml.h"
#include "impl.h"

static void add_text(struct buf *out, const char *text)
{
    xml_escape(out, slice_str(text));
}

static void add_seconds(struct buf *out, int64_t ns)
{
    buf_printf(out, "%lld.%03lld", (long long)(ns / SEC_NS), (long long)(ns % SEC_NS / MS_NS));
}

/* A new failure matters more than a known bug of etcd. */
static bool matters_more(const struct kind *k, const struct kind *other)
{
    bool is_new = k->match.bug == NULL;
    return is_new != (other->match.bug == NULL) ? is_new : k->verdict > other->verdict;
}

/* Returns the scenario's failure that matters most, the first one if there are several; NULL
 * if it has none. Sets *runs to the number of its failed runs and *first to the first of them. */
static const struct kind *worst_of(const struct campaign *c, size_t part, uint64_t *runs,
                                   const struct failed_run **first)
{
    const struct kind *worst = NULL;
    for (size_t i = 0; i < c->kinds.count; i++) {
        const struct kind *k = &c->kinds.items[i];
        const struct failed_run *found = NULL;
        uint64_t count = 0;
        for (size_t j = 0; j < k->runs.count; j++) {
            if (k->runs.items[j].part == part) {
                found = found != NULL ? found : &k->runs.items[j];
                count++;
            }
        }
        if (count > 0 && kind_counts(k) && (worst == NULL || matters_more(k, worst))) {
            worst = k;
            *runs = count;
            *first = found;
        }
    }
    return worst;
}

static bool has_failed(const struct campaign *c, size_t part)
{
    const struct failed_run *first = NULL;
    uint64_t runs = 0;
    return worst_of(c, part, &runs, &first) != NULL;
}

static void list_inherited(const struct campaign *c, size_t part, struct buf *out)
{
    for (size_t i = 0; i < c->kinds.count; i++) {
        const struct kind *k = &c->kinds.items[i];
        if (k->against_baseline == TEST_INHERITED && kind_has_part(k, part)) {
            buf_printf(out, "inherited from the baseline: %s\n", k->identifier);
        }
    }
}

static void add_failure(const struct campaign *c, size_t part, struct buf *out)
{
    const struct part *p = &c->parts.items[part];
    const struct failed_run *first = NULL;
    uint64_t runs = 0;
    const struct kind *k = worst_of(c, part, &runs, &first);
    if (k == NULL) {
        return;
    }
    buf_printf(out, "    <failure type=\"%s\" message=\"", verdict_name(k->verdict));
    if (c->baseline != NULL) {
        buf_printf(out, "%s: ", kind_status(c, k));
    }
    xml_escape(out, reason_line(first->reason, 0));
    buf_printf(out, ": %llu of %llu seeds, ", (unsigned long long)runs,
               (unsigned long long)p->runs);
    add_text(out, k->identifier);
    struct buf text = {.mem = c->mem};
    if (first->match->bug != NULL) {
        buf_add_str(&text, "; known: ");
        bug_match_write_title(first->match, &text);
        add_text(out, buf_cstr(&text));
        buf_clear(&text);
    }
    buf_add_str(out, "\">\n");
    tell_reason(first->reason, &first->layout, k->rule, 0, &text);
    tell_origin(first, 0, &text);
    tell_command(c, first, "", &text);
    buf_printf(&text, "   # build %s\n", c->options.build);
    tell_flags(first, 0, &text);
    bug_match_write(first->match, 0, &text);
    if (c->baseline != NULL) {
        baseline_tell_failure(c, k, &text);
    }
    ARRAY_EACH (other, c->kinds) {
        if (other != k && kind_counts(other) && kind_has_part(other, part)) {
            buf_printf(&text, "also: %s  %s\n", verdict_name(other->verdict), other->identifier);
        }
    }
    buf_printf(&text, "\nin full:\n%s", first->reason);
    add_text(out, buf_cstr(&text));
    buf_fini(&text);
    buf_add_str(out, "\n    </failure>\n");
}

/* Writes the path's folders as a class name: "scenarios/regress/x.yaml" is in
 * "scenarios.regress". */
static void add_class(struct buf *out, const char *path)
{
    const char *slash = strrchr(path, '/');
    if (slash == NULL || slash == path) {
        buf_add_str(out, "scenarios");
        return;
    }
    path += *path == '/' ? 1 : 0;
    while (path < slash) {
        size_t len = strcspn(path, "/");
        xml_escape(out, slice_of(path, len));
        path += len + 1;
        buf_add_str(out, path < slash ? "." : "");
    }
}

/* Writes the testcase for probes, which exists if there is a list of unreached probes. */
static void add_probes(const struct campaign *c, struct buf *out)
{
    struct buf missing;
    buf_init(&missing, c->mem);
    probes_add_missing(c, &missing);
    buf_add_str(out, "  <testcase classname=\"campaign\" name=\"probes\" time=\"0.000\"");
    if (!probes_checked(c)) {
        buf_add_str(
            out,
            ">\n    <skipped message=\"it needs all runs of the campaign\"/>\n  </testcase>\n");
    } else if (missing.len == 0) {
        buf_add_str(out, "/>\n");
    } else {
        buf_add_str(out, ">\n    <failure type=\"unmet\" message=\"never reached:");
        xml_escape(out, buf_slice(&missing));
        buf_add_str(out, "\"/>\n  </testcase>\n");
    }
    buf_fini(&missing);
}

/* A regression or an undecided failure fails the testcase of its scenario. This one fails if the
 * comparison has gone wrong in another way. */
static bool comparison_fails(const struct campaign *c)
{
    bool has_failure = false;
    ARRAY_EACH (k, c->kinds) {
        has_failure |= kind_counts(k);
    }
    return c->baseline != NULL && baseline_exit(c) != 0 && !has_failure;
}

static void add_comparison(const struct campaign *c, struct buf *out)
{
    struct buf text = {.mem = c->mem};
    buf_add_str(out, "  <testcase classname=\"campaign\" name=\"baseline\" time=\"0.000\">\n");
    if (comparison_fails(c)) {
        baseline_tell_result(c, &text);
        buf_add_str(out, "    <failure type=\"undecided\" message=\"");
        xml_escape(out, text_trim(buf_slice(&text)));
        buf_add_str(out, "\"/>\n");
        buf_clear(&text);
    }
    baseline_tell(c, &text);
    buf_add_str(out, "    <system-out>");
    add_text(out, buf_cstr(&text));
    buf_add_str(out, "</system-out>\n  </testcase>\n");
    buf_fini(&text);
}

static void add_unfinished(const struct campaign *c, struct buf *out)
{
    struct buf reason;
    buf_init(&reason, c->mem);
    tell_stopped(c, &reason);
    buf_add_str(out, "  <testcase classname=\"campaign\" name=\"all runs\" time=\"0.000\">\n"
                     "    <error type=\"unfinished\" message=\"");
    xml_escape(out, text_trim(buf_slice(&reason)));
    buf_add_str(out, "\"/>\n  </testcase>\n");
    buf_fini(&reason);
}

static void add_not_run(const struct campaign *c, const struct not_run *entry, struct buf *out)
{
    buf_add_str(out, "  <testcase classname=\"not run\" name=\"");
    add_text(out, entry->name);
    buf_add_str(out, "\" time=\"0.000\">\n    <skipped message=\"");
    add_text(out, entry->reason);
    buf_add_str(out, "\"/>\n");
    if (entry->warns) {
        struct buf title = {.mem = c->mem};
        not_run_title(c, entry, &title);
        buf_add_str(out, "    <system-err>warning: ");
        add_text(out, buf_cstr(&title));
        buf_add_str(out, "</system-err>\n");
        buf_fini(&title);
    }
    buf_add_str(out, "  </testcase>\n");
}

void campaign_junit(struct campaign *c, struct buf *out)
{
    bool probes = c->options.unreached_path != NULL;
    size_t failed = (size_t)probes_fail(c) + goals_fail(c) + comparison_fails(c);
    bool compares = c->baseline != NULL;
    size_t skipped = probes && !probes_checked(c);
    bool unfinished = campaign_unfinished(c);
    size_t refused = c->not_run.count;
    for (size_t i = 0; i < c->parts.count; i++) {
        failed += has_failed(c, i);
        skipped += c->parts.items[i].runs == 0;
    }
    buf_printf(out,
               "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
               "<testsuites>\n<testsuite name=\"quorate campaign\" tests=\"%zu\" failures=\"%zu\" "
               "errors=\"%d\" skipped=\"%zu\" time=\"",
               c->parts.count + refused + compares + probes + unfinished + goals_fail(c), failed,
               unfinished, skipped + refused);
    add_seconds(out, c->wall_ns);
    buf_add_str(out, "\">\n");
    if (compares) {
        add_comparison(c, out);
    }
    for (size_t i = 0; i < c->parts.count; i++) {
        const struct part *p = &c->parts.items[i];
        buf_add_str(out, "  <testcase classname=\"");
        add_class(out, p->s->path);
        buf_add_str(out, "\" name=\"");
        add_text(out, p->s->name);
        buf_add_str(out, "\" time=\"");
        add_seconds(out, p->wall_ns);
        struct buf notes = {.mem = c->mem};
        bugs_list(c, i, &notes);
        list_inherited(c, i, &notes);
        not_done_sums_write(&p->not_done, "not done in ", &notes);
        if (p->runs > 0 && !has_failed(c, i) && notes.len == 0) {
            buf_add_str(out, "\"/>\n");
            continue;
        }
        buf_add_str(out, "\">\n");
        buf_add_str(out, p->runs == 0 ? "    <skipped message=\"no run of it was done\"/>\n" : "");
        add_failure(c, i, out);
        if (notes.len > 0) {
            buf_add_str(out, "    <system-out>");
            add_text(out, buf_cstr(&notes));
            buf_add_str(out, "</system-out>\n");
        }
        buf_fini(&notes);
        buf_add_str(out, "  </testcase>\n");
    }
    for (size_t i = 0; i < refused; i++) {
        add_not_run(c, &c->not_run.items[i], out);
    }
    if (probes) {
        add_probes(c, out);
    }
    if (unfinished) {
        add_unfinished(c, out);
    }
    goals_junit(c, out);
    buf_add_str(out, "</testsuite>\n</testsuites>\n");
}
