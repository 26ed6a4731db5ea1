/* The labelled lines that end a failure page: when it happened and who caused it, its fingerprint,
 * and the commands that repeat the run and lead into it. */
#include "base/duration.h"
#include "base/fmt.h"
#include "failure.h"
#include "journal/client_damage.h"
#include "journal/pods.h"
#include "output/listed_origin.h"
#include "rules/explain.h"
#include "rules/table.h"
#include "scenario/printed_command.h"
#include "shipped/shipped.h"

#define LABEL_COLUMNS 9

static void add_labelled(const char *label, const char *text, struct buf *out)
{
    if (*text != '\0') {
        buf_printf(out, "%-*s", LABEL_COLUMNS, label);
        text_wrap(out, text, LABEL_COLUMNS, PRINT_WIDTH - LABEL_COLUMNS);
    }
}

static void add_replay(const struct journal *journal, const char *label, const char *options,
                       struct buf *out)
{
    const struct printed_command command = {.verb = "replay",
                                            .db = journal->stored.path,
                                            .run = journal->stored.id,
                                            .options = options,
                                            .target = journal->options.target,
                                            .apps = &journal->options.apps,
                                            .s = journal->s};
    buf_printf(out, "%-*s ", LABEL_COLUMNS - 1, label);
    printed_command_write(&command, out);
    buf_add_u8(out, '\n');
}

/* `at_ns` is rounded down to a millisecond. A time in the warm-up is left out. */
static void add_stop(const struct journal *journal, const char *label, int64_t at_ns,
                     const char *option, const char *value, struct buf *out)
{
    long long ms = journal_time(journal, at_ns) / MS_NS;
    struct buf options = {.mem = out->mem};
    if (at_ns >= journal->zero_ns) {
        buf_printf(&options, " --until %lld.%03llds", ms / 1000, ms % 1000);
    }
    buf_printf(&options, " %s ", option);
    text_shell_word(&options, value);
    add_replay(journal, label, buf_cstr(&options), out);
    buf_fini(&options);
}

static void explain_early_stop(const struct diagnosis *d, struct buf *out)
{
    const int64_t stop_ns = journal_time(d->journal, d->findings.attach_ns);
    if (stop_ns >= 0 && stop_ns / MS_NS < journal_time(d->journal, d->origin.from_ns) / MS_NS) {
        buf_printf(out, "%*s(this stops earlier than `when`, so that you can set breakpoints)\n",
                   LABEL_COLUMNS, "");
    }
}

/* Appends the commands that stop a replay at the right member and time. */
static void add_stops(const struct diagnosis *d, struct buf *later, struct buf *out)
{
    const struct journal *journal = d->journal;
    const struct findings *found = &d->findings;
    if (found->damages.count > 0) {
        const int64_t damaged_ns = found->damages.items[found->damages.count - 1]->time_ns;
        add_stop(journal, "files:", damaged_ns + MS_NS - 1, "--files", "files", out);
    }
    if (journal->member_count > 0 && journal->system->ctl != NULL &&
        found->ask_ns >= journal->zero_ns) {
        char command[64];
        fmt(command, sizeof(command), "%s endpoint status -w table", journal->system->ctl);
        add_stop(journal, "ask:", found->ask_ns, "--exec", command, out);
    }
    if (found->debugged != NULL) {
        add_stop(journal, "debug:", found->attach_ns, "--debug", found->debugged, later);
        explain_early_stop(d, later);
    }
}

/* Selects the instances that a failure is about, because the logs of members would bury theirs. */
static void add_only_instances(const struct diagnosis *d, struct buf *out)
{
    const struct rule *rule = d->failure->row;
    const char *separator = " --only ";
    if (rule->verdict != VERDICT_UNMET && rule->verdict != VERDICT_UNDECIDED) {
        return;
    }
    for (size_t i = 0; i < d->journal->instance_count; i++) {
        const struct instance_view *view = &d->journal->instances[i];
        if ((i < SCENARIO_INSTANCES_MAX && (d->origin.instances >> i & 1) != 0) ||
            (rule == rule_at(RULE_EXPECT_ATTEMPTS) && view->ever_started && !view->connected)) {
            buf_printf(out, "%s%s", separator, view->name);
            separator = ",";
        }
    }
}

/* Hides the events until at least a second before `when`. The replay gets no --until, because a
 * checker may decide long after a failure, and a replay that stopped earlier could exit with 0. */
static void add_from(const struct diagnosis *d, struct buf *out)
{
    const int64_t from_ns = journal_time(d->journal, d->origin.from_ns) - SEC_NS;
    if (journal_can(d->journal, HAS_VIRTUAL_TIME) && from_ns >= 0) {
        buf_printf(out, " --from %llds", (long long)(from_ns / SEC_NS));
    }
}

/* No member has logged anything about an upgrade that was never applied. */
static bool is_refused_manifest(const struct diagnosis *d)
{
    return d->failure->row == rule_at(RULE_POD_UPGRADE) && !d->journal->pods->upgrade.is_applied;
}

static void add_logs(const struct diagnosis *d, struct buf *later, struct buf *out)
{
    const struct journal *journal = d->journal;
    struct buf options = {.mem = out->mem};
    const char *label = "logs:";
    struct buf *to = later;
    if (journal_has_applications(journal)) {
        buf_add_str(&options, " --kinds log,request,answer");
        add_only_instances(d, &options);
    } else if (journal_can(journal, RUNS_PROGRAM)) {
        add_from(d, &options);
        buf_add_str(&options, " --kinds log");
    } else {
        label = "stop at:";
        to = out;
        buf_printf(&options, " --break %llu", (unsigned long long)d->event);
    }
    add_replay(journal, label, buf_cstr(&options), to);
    buf_fini(&options);
}

static void add_again(const struct journal *journal, struct buf *out)
{
    const struct run_options *options = &journal->options;
    const bool is_replay = options->recorded_files != NULL && journal->stored.path != NULL;
    if (is_replay && !shipped_path_exists(journal->s->path)) {
        add_replay(journal, "again:", "", out);
        return;
    }
    struct printed_command command =
        printed_command_of_run(journal->s, &options->seed, options->target, &options->apps);
    command.until_ns = options->until_ns;
    command.events_limit = options->events_limit;
    command.known = options->known_values;
    command.last_options =
        journal_summary(journal).verdict == VERDICT_NONDETERMINISTIC ? " --twice" : NULL;
    buf_add_str(out, "again:   ");
    printed_command_write(&command, out);
    buf_add_u8(out, '\n');
}

static void add_saved(const struct journal *journal, struct buf *out)
{
    buf_printf(out, "saved:   %s   (run %s)\n", journal->stored.path, journal->stored.id);
    if (journal->stored.kept_from > 0) {
        buf_printf(out,
                   "         without the trace of the first %llu events: --keep-bytes is %llu\n",
                   (unsigned long long)journal->stored.kept_from - 1,
                   (unsigned long long)journal->options.keep_bytes);
    }
}

void output_explain_fingerprint(const char *fingerprint, size_t indent, struct buf *out)
{
    const char *at = strstr(fingerprint, "/@");
    const int digits = 8;
    if (at != NULL && strspn(at + 2, "0123456789abcdef") == (size_t)digits) {
        buf_printf(out, "%*s(@%.*s is a hash of the step or expectation in the scenario file)\n",
                   (int)indent, "", digits, at + 2);
    }
}

static void add_identity(const struct diagnosis *d, struct buf *out)
{
    const struct run_summary sum = journal_summary(d->journal);
    const struct failure *f = d->failure;
    buf_add_str(out, "fingerprint: ");
    run_identifier(f->checker, &f->cause, out);
    buf_add_str(out, "\n");
    output_explain_fingerprint(f->checker, LABEL_COLUMNS, out);
    bug_match_write(&f->match, 0, out);
    if (sum.match.bug != NULL && sum.further_count > 0 && sum.further->match.bug == NULL) {
        buf_printf(out, "new:     %s, under ALSO above, is not a known bug\n",
                   sum.further->fingerprint);
    }
}

/* Returns the length of the first word of a command, which may have quoted spaces. */
static size_t word_length(struct slice text)
{
    bool is_quoted = false;
    size_t len = 0;
    for (; len < text.len && (is_quoted || text.ptr[len] != ' '); len++) {
        is_quoted ^= text.ptr[len] == '\'';
        len += !is_quoted && text.ptr[len] == '\\' && len + 1 < text.len ? 1 : 0;
    }
    return len;
}

/* Continues the labelled command at `start` on further lines, as a shell reads them, so that a
 * terminal does not wrap it within a word. */
static void fold_command(size_t start, struct buf *out)
{
    struct buf line = {.mem = out->mem};
    buf_add(&line, out->ptr + start + LABEL_COLUMNS, out->len - start - LABEL_COLUMNS - 1);
    out->len = start + LABEL_COLUMNS;
    size_t column = LABEL_COLUMNS;
    for (struct slice rest = buf_slice(&line); rest.len > 0;) {
        size_t len = word_length(rest);
        /* An option stays with its value. */
        if (slice_starts_with(rest, "--") && len < rest.len &&
            !slice_starts_with(slice_from(rest, len + 1), "-")) {
            len += 1 + word_length(slice_from(rest, len + 1));
        }
        const struct slice words = slice_of(rest.ptr, len);
        rest = slice_from(rest, len + 1);
        const size_t needed = 1 + print_columns(words) + (rest.len > 0 ? strlen(" \\") : 0);
        if (column > LABEL_COLUMNS && column + needed > PRINT_WIDTH) {
            column = LABEL_COLUMNS + 1;
            buf_printf(out, " \\\n%*s", (int)column, "");
        }
        buf_add_str(out, column > LABEL_COLUMNS ? " " : "");
        buf_add_slice(out, words);
        column += (column > LABEL_COLUMNS ? 1 : 0) + print_columns(words);
    }
    buf_add_u8(out, '\n');
    buf_fini(&line);
}

void page_conclusion(const struct diagnosis *d, enum page_length length, struct buf *later,
                     struct buf *out)
{
    const struct journal *journal = d->journal;
    const bool is_stored = journal->stored.path != NULL;
    add_labelled("when:", d->when, out);
    const bool is_short = length == PAGE_CONCISE || length == PAGE_BRIEF;
    add_labelled("culprit:", is_short && d->is_culprit_blank ? "" : d->culprit, out);
    add_labelled("network:", d->network, out);
    add_labelled("clients:", client_damage_of(journal).text, out);
    add_identity(d, out);
    buf_add_str(out, "explain: ");
    rule_write_command(d->failure->row, out);
    buf_add_str(out, "\n");
    /* On a terminal, `next` has the file and the run. */
    if (is_stored && (length != PAGE_CONCISE || journal->stored.kept_from > 0)) {
        add_saved(journal, out);
    }
    size_t start = out->len;
    add_again(journal, out);
    if (length == PAGE_CONCISE) {
        fold_command(start, out);
    }
    if (is_stored && length == PAGE_CONCISE) {
        start = out->len;
        add_replay(journal, "next:", " --verbose", out);
        fold_command(start, out);
    } else if (is_stored) {
        if (!is_refused_manifest(d)) {
            add_logs(d, later, out);
        }
        if (length != PAGE_BRIEF && journal_can(journal, HAS_VIRTUAL_TIME)) {
            add_stops(d, later, out);
        }
    }
}

void page_calls_command(const struct diagnosis *d, struct buf *out)
{
    const struct journal *journal = d->journal;
    struct buf key = {.mem = out->mem};
    if (journal->stored.path == NULL || !d->findings.is_about_calls ||
        (!journal_can(journal, HAS_VIRTUAL_TIME) && journal->stored.calls.len == 0)) {
        return;
    }
    struct buf options = {.mem = out->mem};
    bool has_key = d->findings.key.len > 0;
    for (size_t i = 0; i < d->findings.key.len; i++) {
        uint8_t c = d->findings.key.ptr[i];
        buf_printf(&key, c >= ' ' && c <= '~' && c != '\\' ? "%c" : "\\x%02x", c);
    }
    buf_add_str(&options, has_key ? " --key " : " --calls");
    if (has_key) {
        text_shell_word(&options, buf_cstr(&key));
    }
    add_replay(journal, "  all calls:", buf_cstr(&options), out);
    buf_fini(&options);
}
