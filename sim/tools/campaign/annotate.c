/* Reports failures to CI systems, which show them beside the line of the scenario: one report for
 * each scenario and finding, the most important first, without accepted failures. */
#include "base/each.h"
#include "base/json.h"
#include "base/text.h"
#include "campaign/annotations.h"
#include "impl.h"

static void write_path(const struct annotations *all, const char *path, struct buf *out)
{
    if (all->directory != NULL && *path != '/') {
        buf_printf(out, "%s/", all->directory);
    }
    buf_add_str(out, strncmp(path, "./", 2) == 0 ? path + 2 : path);
}

static void add_failure(const struct campaign *c, const struct occurrence *o,
                        struct annotations *all)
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
    annotations_add(
        all, &(struct annotation){.path = part->s->path,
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

static void add_failures(const struct campaign *c, struct annotations *all)
{
    struct buf text = {.mem = c->mem};
    ARRAY_EACH (f, c->result.findings) {
        for (size_t i = 0; i < f->scenarios.count && f->kind->standing != STANDING_ACCEPTED; i++) {
            add_failure(c, &f->scenarios.items[i], all);
        }
    }
    if (probes_fail(c)) {
        buf_add_str(
            &text, "no run reached these instrumented branches, and this list does not name them:");
        probes_add_missing(c, &text);
        annotations_add(all, &(struct annotation){
                                 c->options.unreached_path, 1, 0, VERDICT_UNMET, "error", "probes",
                                 "instrumented branches that no run reached", buf_cstr(&text)});
    }
    ARRAY_EACH (gap, c->gaps.list) {
        buf_clear(&text);
        buf_printf(&text, "%s was not tested", gap->name);
        const char *title = buf_cstr(&text);
        annotations_add(all, &(struct annotation){gap->path, gap->line, 0, gap->verdict, "error",
                                                  title, title, gap->reason});
    }
    ARRAY_EACH (entry, c->not_run) {
        buf_clear(&text);
        not_run_title(c, entry, &text);
        const char *title = buf_cstr(&text);
        if (entry->warns) {
            annotations_add(all,
                            &(struct annotation){entry->path, entry->line, 0, VERDICT_UNDECIDED,
                                                 "warning", title, title, entry->reason});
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

static void add_command(const struct annotation *note, struct buf *out)
{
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

static void add_issue(const struct annotation *note, struct buf *out)
{
    struct json writer;
    struct json *j = &writer;
    buf_add_str(out, out->len > 0 ? "," : "");
    json_init(j, out);
    /* GitLab recognises the same issue in a later report by this text, the fingerprint. */
    char *id = text_printf(out->mem, "%s %s", note->path, note->fingerprint);
    json_object(j);
    add_printable(j, "description", note->text);
    add_printable(j, "check_name", note->title);
    add_printable(j, "fingerprint", id);
    json_key_cstr(j, "severity", severity(note->verdict));
    json_key_object(j, "location");
    add_printable(j, "path", note->path);
    json_key_object(j, "lines");
    json_key_u64(j, "begin", note->line);
    json_object_end(j);
    json_object_end(j);
    json_object_end(j);
    mem_free(out->mem, id);
}

/* Both ------------------------------------------------------------------------------------------*/

void annotations_add(struct annotations *all, const struct annotation *note)
{
    struct buf path = {.mem = all->github.mem};
    struct annotation placed = *note;
    write_path(all, note->path, &path);
    placed.path = buf_cstr(&path);
    add_command(&placed, &all->github);
    add_issue(&placed, &all->gitlab);
    buf_fini(&path);
}

static void add_not_done(const struct part *part, struct annotations *all)
{
    struct buf *out = &all->github;
    struct buf path = {.mem = out->mem};
    struct buf text = {.mem = out->mem};
    write_path(all, part->s->path, &path);
    not_done_sums_write(&part->not_done, "", &text);
    if (text.len > 0) {
        buf_add_str(out, "::notice file=");
        add_escaped(out, buf_slice(&path), true);
        buf_add_str(out, ",title=not done as written::");
        add_escaped(out, buf_slice(&text), false);
        buf_add_str(out, "\n");
    }
    ARRAY_EACH (entry, part->not_done.list) {
        add_issue(&(struct annotation){buf_cstr(&path), 1, 0, VERDICT_PASS, "warning", entry->text,
                                       "not done as written", entry->text},
                  &all->gitlab);
    }
    buf_fini(&text);
    buf_fini(&path);
}

void annotations_add_campaign(struct annotations *all, const struct campaign *c)
{
    struct buf *out = &all->github;
    add_failures(c, all);
    ARRAY_EACH (part, c->parts) {
        add_not_done(part, all);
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
