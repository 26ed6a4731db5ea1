/* Reports failures to CI systems, which show them beside the line of the scenario: one report for
 * each scenario and fingerprint, the worst verdicts first, without known failures. */
#include "base/json.h"
#include "base/text.h"
#include "impl.h"

struct note {
    const char *path; /* path of the scenario, relative to the campaign's working directory */
    uint64_t line;    /* line of the failure in the scenario file, counted from 1 */
    uint64_t column;  /* column of the failure, counted from 1; 0: unknown */
    enum verdict verdict;
    bool is_warning; /* it does not fail the campaign */
    const char *fingerprint;
    const char *title;
    const char *text;
};

typedef void note_fn(void *ctx, const struct note *note);

static const char *without_dot_slash(const char *path)
{
    return strncmp(path, "./", 2) == 0 ? path + 2 : path;
}

static void add_note(const struct campaign *c, const struct kind *k, size_t part, note_fn *take,
                     void *ctx)
{
    const struct scenario *s = c->parts.items[part].s;
    const struct failed_run *first = NULL;
    struct buf title;
    struct buf text;
    uint64_t count = 0;
    for (size_t i = 0; i < k->runs.count; i++) {
        if (k->runs.items[i].part == part) {
            first = first != NULL ? first : &k->runs.items[i];
            count++;
        }
    }
    if (first == NULL) {
        return;
    }
    buf_init(&title, c->mem);
    buf_init(&text, c->mem);
    buf_printf(&title, "%s: %s, %llu of %llu seeds", s->name, verdict_name(k->verdict),
               (unsigned long long)count, (unsigned long long)c->parts.items[part].runs);
    if (c->baseline != NULL) {
        buf_printf(&title, " (%s)", kind_status(c, k));
    }
    buf_printf(&text, "%s\nfingerprint: %s\n", first->reason, k->identifier);
    tell_origin(first, 0, &text);
    tell_flags(first, 0, &text);
    bug_match_write(first->match, 0, &text);
    buf_add_str(&text, "again: ");
    tell_command(c, first, "", &text);
    struct note note = {.line = first->layout.at.line > 0 ? (uint64_t)first->layout.at.line : 1,
                        .column = (uint64_t)first->layout.at.column,
                        .verdict = k->verdict,
                        .is_warning = k->against_baseline == TEST_INHERITED,
                        .fingerprint = k->identifier,
                        .title = buf_cstr(&title),
                        .text = buf_cstr(&text)};
    note.path = without_dot_slash(s->path);
    take(ctx, &note);
    buf_fini(&text);
    buf_fini(&title);
}

static void add_probes(const struct campaign *c, note_fn *take, void *ctx)
{
    struct buf text;
    if (!probes_fail(c)) {
        return;
    }
    buf_init(&text, c->mem);
    buf_add_str(&text, "no run reached these probes, and this list does not name them:");
    probes_add_missing(c, &text);
    struct note note = {.path = c->options.unreached_path,
                        .line = 1,
                        .verdict = VERDICT_UNMET,
                        .fingerprint = "probes",
                        .title = "probes that no run reached",
                        .text = buf_cstr(&text)};
    take(ctx, &note);
    buf_fini(&text);
}

static void add_not_run(const struct campaign *c, const struct not_run *entry, note_fn *take,
                        void *ctx)
{
    struct buf title = {.mem = c->mem};
    not_run_title(c, entry, &title);
    const char *headline = buf_cstr(&title);
    take(ctx, &(struct note){.path = without_dot_slash(entry->path),
                             .line = entry->line,
                             .verdict = VERDICT_UNDECIDED,
                             .is_warning = true,
                             .fingerprint = headline,
                             .title = headline,
                             .text = entry->reason});
    buf_fini(&title);
}

static void each_note(const struct campaign *c, note_fn *take, void *ctx)
{
    for (int verdict = VERDICT_COUNT - 1; verdict >= 0; verdict--) {
        for (size_t i = 0; i < c->kinds.count; i++) {
            const struct kind *k = &c->kinds.items[i];
            for (size_t part = 0; part < c->parts.count; part++) {
                if (k->verdict == (enum verdict)verdict && (!k->known || kind_counts(k))) {
                    add_note(c, k, part, take, ctx);
                }
            }
        }
    }
    add_probes(c, take, ctx);
    for (size_t i = 0; i < c->not_run.count; i++) {
        if (c->not_run.items[i].warns) {
            add_not_run(c, &c->not_run.items[i], take, ctx);
        }
    }
}

/* Annotations for GitHub ------------------------------------------------------------------------*/

/* Escapes text for a GitHub command. A line feed would end the command, and `:` or `,` a
 * property. */
static void add_escaped(struct buf *out, const char *text, bool property)
{
    struct buf shown;
    buf_init(&shown, out->mem);
    text_printable(&shown, slice_str(text));
    for (text = buf_cstr(&shown); *text != '\0'; text++) {
        bool special = strchr("%\r\n", *text) != NULL || (property && strchr(":,", *text) != NULL);
        if (special) {
            buf_printf(out, "%%%02X", (unsigned)(uint8_t)*text);
        } else {
            buf_add_u8(out, (uint8_t)*text);
        }
    }
    buf_fini(&shown);
}

static void add_command(void *ctx, const struct note *note)
{
    struct buf *out = ctx;
    buf_add_str(out, note->is_warning ? "::warning file=" : "::error file=");
    add_escaped(out, note->path, true);
    buf_printf(out, ",line=%llu", (unsigned long long)note->line);
    if (note->column > 0) {
        buf_printf(out, ",col=%llu", (unsigned long long)note->column);
    }
    buf_add_str(out, ",title=");
    add_escaped(out, note->title, true);
    buf_add_str(out, "::");
    add_escaped(out, note->text, false);
    buf_add_str(out, "\n");
}

void campaign_github(struct campaign *c, struct buf *out)
{
    each_note(c, add_command, out);
    for (size_t i = 0; i < c->parts.count; i++) {
        struct buf text = {.mem = c->mem};
        not_done_sums_write(&c->parts.items[i].not_done, "", &text);
        if (text.len > 0) {
            buf_add_str(out, "::notice file=");
            add_escaped(out, c->parts.items[i].s->path, true);
            buf_add_str(out, ",title=not done as written::");
            add_escaped(out, buf_cstr(&text), false);
            buf_add_str(out, "\n");
        }
        buf_fini(&text);
    }
    if (campaign_unfinished(c)) {
        buf_add_str(out, "::error title=the campaign is unfinished::");
        tell_stopped(c, out);
    }
    if (c->not_stored.len > 0) {
        buf_add_str(out, "::warning title=results are incomplete::");
        add_escaped(out, buf_cstr(&c->not_stored), false);
        buf_add_str(out, "\n");
    }
}

/* Code Quality report for GitLab ----------------------------------------------------------------*/

static const char *severity(enum verdict verdict)
{
    switch (verdict) {
    case VERDICT_ABORTED:
    case VERDICT_NONDETERMINISTIC:
    case VERDICT_UNSAFE: return "blocker";
    case VERDICT_STALLED: return "critical";
    case VERDICT_UNDECIDED: return "minor";
    case VERDICT_PASS: return "info";
    default: return "major";
    }
}

static void add_printable(struct json *j, const char *text)
{
    struct buf shown;
    buf_init(&shown, j->out->mem);
    text_printable(&shown, slice_str(text));
    json_str(j, buf_slice(&shown));
    buf_fini(&shown);
}

static void add_issue(void *ctx, const struct note *note)
{
    struct json *j = ctx;
    struct buf id;
    buf_init(&id, j->out->mem);
    /* GitLab recognises the same issue in a later report by this text, the fingerprint. */
    buf_printf(&id, "%s %s", note->path, note->fingerprint);
    json_object(j);
    json_key(j, "description");
    add_printable(j, note->text);
    json_key(j, "check_name");
    add_printable(j, note->title);
    json_key(j, "fingerprint");
    add_printable(j, buf_cstr(&id));
    json_key_cstr(j, "severity", severity(note->verdict));
    json_key_object(j, "location");
    json_key(j, "path");
    add_printable(j, note->path);
    json_key_object(j, "lines");
    json_key_u64(j, "begin", note->line);
    json_object_end(j);
    json_object_end(j);
    json_object_end(j);
    buf_fini(&id);
}

static void add_not_done(struct json *j, const struct part *part)
{
    const char *path = without_dot_slash(part->s->path);
    for (size_t i = 0; i < part->not_done.list.count; i++) {
        const char *text = part->not_done.list.items[i].text;
        add_issue(j, &(struct note){.path = path,
                                    .line = 1,
                                    .verdict = VERDICT_PASS,
                                    .fingerprint = text,
                                    .title = "not done as written",
                                    .text = text});
    }
}

void campaign_gitlab(const struct campaign *c, struct buf *out)
{
    struct json j;
    json_init(&j, out);
    json_array(&j);
    each_note(c, add_issue, &j);
    for (size_t i = 0; i < c->parts.count; i++) {
        add_not_done(&j, &c->parts.items[i]);
    }
    json_array_end(&j);
    buf_add_str(out, "\n");
}
