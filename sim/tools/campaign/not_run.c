/* Scenarios that a campaign leaves out, because its platform cannot run them or a binary is not
 * given. That is normal for the shipped ones, which cover all platforms. A user's own scenario was
 * written to be run, so it gets a warning, or is a gap. */
#include "base/text.h"
#include "impl.h"
#include "shipped/shipped.h"

void not_run_add(struct campaign *c, const struct scenario *s, struct position at,
                 const char *reasons)
{
    struct not_run *entry = ARRAY_PUSH(c->mem, c->not_run);
    entry->name = text_copy(c->mem, s->name);
    entry->path = text_copy(c->mem, s->path);
    entry->reason = mem_strdup(c->mem, reasons, strcspn(reasons, "\n"));
    entry->line = at.line > 0 ? (uint64_t)at.line : 1;
    entry->is_gap = gaps_check_scenario(c, s, entry->reason, entry->line);
    entry->warns = !entry->is_gap && !shipped_contains(s->path);
}

void not_run_fini(struct campaign *c)
{
    for (size_t i = 0; i < c->not_run.count; i++) {
        mem_free(c->mem, c->not_run.items[i].name);
        mem_free(c->mem, c->not_run.items[i].path);
        mem_free(c->mem, c->not_run.items[i].reason);
    }
    mem_free(c->mem, c->not_run.items);
}

static const char *platform_title(const struct campaign *c)
{
    return c->options.target != NULL ? c->options.target->title : "sim";
}

void not_run_title(const struct campaign *c, const struct not_run *entry, struct buf *out)
{
    buf_printf(out, "%s was not run on %s", entry->name, platform_title(c));
}

void not_run_warn(const struct campaign *c, struct buf *out)
{
    for (size_t i = 0; i < c->not_run.count; i++) {
        if (c->not_run.items[i].warns) {
            buf_add_str(out, "warning: ");
            not_run_title(c, &c->not_run.items[i], out);
            buf_add_str(out, "\n");
        }
    }
}

void campaign_tell_not_run(const struct campaign *c, struct buf *out)
{
    const char *previous = "";
    if (c->not_run.count > 0) {
        buf_printf(out, "\nNOT run on %s\n", platform_title(c));
    }
    for (size_t i = 0; i < c->not_run.count; i++) {
        const char *reason = c->not_run.items[i].reason;
        if (strcmp(reason, previous) != 0) { /* the cases of a file often share it */
            buf_printf(out, "  %s\n", reason);
        }
        previous = reason;
    }
}
