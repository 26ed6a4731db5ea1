/* Reports failures to CI systems, which show them beside the line of the scenario: one report for
 * each scenario and finding, the most important first, without accepted failures. */
#include "base/each.h"
#include "base/json.h"
#include "base/text.h"
#include "impl.h"

struct note {
    const char *path; /* path of the scenario, relative to the campaign's working directory */
    uint64_t line;    /* line of the failure in the scenario file, counted from 1 */
    uint64_t column;  /* column of the failure, counted from 1; 0: unknown */
    enum verdict verdict;
    const char *level; /* "error" if it fails the campaign, or else "warning" */
    const char *fingerprint;
    const char *title;
    const char *text;
};

typedef void note_fn(void *ctx, const struct note *note);

static const char *without_dot_slash(const char *path)
{
    return strncmp(path, "./", 2) == 0 ? path + 2 : path;
}

static void add_failure(const struct campaign *c, const struct occurrence *o, note_fn *take,
                        void *ctx)
{
    const struct part *part = &c->parts.items[o->part];
    const struct kind *k = o->kind;
    const struct position at = o->first->layout.at;
    struct buf title = {.mem = c->mem};
    struct buf text = {.mem = c->mem};
    buf_printf(&title, "%s: %s, %llu of %llu seeds", part->s->name, verdict_name(k->verdict),
               (unsigned long long)o->runs, (unsigned long long)part->runs);
    if (c->baseline != NULL) {
        buf_printf(&title, " (%s)", k->status);
    }
    buf_printf(&text, "%s\nfingerprint: %s\n", o->first->reason, k->identifier);
    tell_origin(o->first, 0, &text);
    tell_flags(o->first, 0, &text);
    bug_match_write(o->first->match, 0, &text);
    buf_add_str(&text, "again: ");
    tell_command(c, o->first, "", &text);
    take(ctx, &(struct note){.path = without_dot_slash(part->s->path),
                             .line = at.line > 0 ? (uint64_t)at.line : 1,
                             .column = (uint64_t)at.column,
                             .verdict = k->verdict,
                             .level = standing_counts(k->standing) ? "error" : "warning",
                             .fingerprint = k->identifier,
                             .title = buf_cstr(&title),
                             .text = buf_cstr(&text)});
    buf_fini(&text);
    buf_fini(&title);
}

static void each_note(const struct campaign *c, note_fn *take, void *ctx)
{
    struct buf text = {.mem = c->mem};
    ARRAY_EACH (f, c->result.findings) {
        for (size_t i = 0; i < f->scenarios.count && f->kind->standing != STANDING_ACCEPTED; i++) {
            add_failure(c, &f->scenarios.items[i], take, ctx);
        }
    }
    if (probes_fail(c)) {
        buf_add_str(
            &text, "no run reached these instrumented branches, and this list does not name them:");
        probes_add_missing(c, &text);
        take(ctx, &(struct note){c->options.unreached_path, 1, 0, VERDICT_UNMET, "error", "probes",
                                 "instrumented branches that no run reached", buf_cstr(&text)});
    }
    ARRAY_EACH (entry, c->not_run) {
        buf_clear(&text);
        not_run_title(c, entry, &text);
        const char *title = buf_cstr(&text);
        if (entry->warns) {
            take(ctx, &(struct note){without_dot_slash(entry->path), entry->line, 0,
                                     VERDICT_UNDECIDED, "warning", title, title, entry->reason});
        }
    }
    buf_fini(&text);
}

/* Annotations for GitHub ------------------------------------------------------------------------*/

/* Escapes text for a GitHub command. A line feed would end the command, and `:` or `,` a
 * property. */
static void add_escaped(struct buf *out, struct slice plain, bool property)
{
    struct buf shown = {.mem = out->mem};
    text_printable(&shown, plain);
    for (const char *text = buf_cstr(&shown); *text != '\0'; text++) {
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
    buf_printf(out, "::%s file=", note->level);
    add_escaped(out, slice_str(note->path), true);
    buf_printf(out, ",line=%llu", (unsigned long long)note->line);
    if (note->column > 0) {
        buf_printf(out, ",col=%llu", (unsigned long long)note->column);
    }
    buf_add_str(out, ",title=");
    add_escaped(out, slice_str(note->title), true);
    buf_add_str(out, "::");
    add_escaped(out, slice_str(note->text), false);
    buf_add_str(out, "\n");
}

void campaign_github(const struct campaign *c, struct buf *out)
{
    each_note(c, add_command, out);
    for (size_t i = 0; i < c->parts.count; i++) {
        struct buf text = {.mem = c->mem};
        not_done_sums_write(&c->parts.items[i].not_done, "", &text);
        if (text.len > 0) {
            buf_add_str(out, "::notice file=");
            add_escaped(out, slice_str(c->parts.items[i].s->path), true);
            buf_add_str(out, ",title=not done as written::");
            add_escaped(out, buf_slice(&text), false);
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
        add_escaped(out, buf_slice(&c->not_stored), false);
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

static void add_printable(struct json *j, const char *key, const char *text)
{
    struct buf shown = {.mem = j->out->mem};
    text_printable(&shown, slice_str(text));
    json_key_str(j, key, buf_slice(&shown));
    buf_fini(&shown);
}

static void add_issue(void *ctx, const struct note *note)
{
    struct json *j = ctx;
    struct buf id = {.mem = j->out->mem};
    /* GitLab recognises the same issue in a later report by this text, the fingerprint. */
    buf_printf(&id, "%s %s", note->path, note->fingerprint);
    json_object(j);
    add_printable(j, "description", note->text);
    add_printable(j, "check_name", note->title);
    add_printable(j, "fingerprint", buf_cstr(&id));
    json_key_cstr(j, "severity", severity(note->verdict));
    json_key_object(j, "location");
    add_printable(j, "path", note->path);
    json_key_object(j, "lines");
    json_key_u64(j, "begin", note->line);
    json_object_end(j);
    json_object_end(j);
    json_object_end(j);
    buf_fini(&id);
}

void campaign_gitlab(const struct campaign *c, struct buf *out)
{
    struct json j;
    json_init(&j, out);
    json_array(&j);
    each_note(c, add_issue, &j);
    ARRAY_EACH (part, c->parts) {
        ARRAY_EACH (entry, part->not_done.list) {
            add_issue(&j,
                      &(struct note){without_dot_slash(part->s->path), 1, 0, VERDICT_PASS,
                                     "warning", entry->text, "not done as written", entry->text});
        }
    }
    json_array_end(&j);
    buf_add_str(out, "\n");
}
