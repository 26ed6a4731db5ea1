/* The failures of a campaign that are known bugs of etcd. One bug may have several fingerprints. */
#include "base/sort.h"
#include "base/text.h"
#include "etcd_bugs/table.h"
#include "impl.h"

static int by_number(const void *a, const void *b, void *ctx)
{
    uint64_t x = ((const struct failed_run *)a)->number;
    uint64_t y = ((const struct failed_run *)b)->number;
    (void)ctx;
    return (x > y) - (x < y);
}

/* Returns the runs of this scenario, or with SIZE_MAX of all, that have met the bug. `fingerprint`
 * lists those of all its failures. Free the result with drop. */
static struct kind joined(const struct campaign *c, const struct bug *bug, bool known, size_t part)
{
    struct kind all = {.known = known};
    struct buf fingerprints = {.mem = c->mem};
    const struct failed_run *best = NULL;
    for (size_t i = 0; i < c->kinds.count; i++) {
        const struct kind *k = &c->kinds.items[i];
        if (k->match.bug != bug || k->known != known) {
            continue;
        }
        buf_printf(&fingerprints, "%s%s", fingerprints.len > 0 ? ", " : "", k->identifier);
        for (size_t j = 0; j < k->runs.count; j++) {
            if (part == SIZE_MAX || k->runs.items[j].part == part) {
                *ARRAY_PUSH(c->mem, all.runs) = k->runs.items[j];
            }
        }
        if (best == NULL || run_is_shorter(&k->runs.items[k->shortest], best)) {
            best = &k->runs.items[k->shortest];
            all.match = k->match;
        }
    }
    sort_stable(all.runs.items, all.runs.count, sizeof(*all.runs.items), by_number, NULL, c->mem);
    for (size_t i = 0; i < all.runs.count; i++) {
        const struct failed_run *run = &all.runs.items[i];
        bool is_best = run->number == best->number && run->origin.lines == best->origin.lines;
        all.shortest = is_best ? i : all.shortest;
    }
    all.fingerprint = mem_strdup(c->mem, buf_cstr(&fingerprints), fingerprints.len);
    buf_fini(&fingerprints);
    return all;
}

static void drop(const struct campaign *c, struct kind *k)
{
    mem_free(c->mem, k->fingerprint);
    mem_free(c->mem, k->runs.items);
}

static void write_count(const struct kind *k, struct buf *out)
{
    campaign_number(k->runs.count, out);
    buf_printf(out, " run%s%s", k->runs.count == 1 ? "" : "s", k->known ? ", known: ignored" : "");
}

static void tell_line(const char *label, const char *text, struct buf *out)
{
    buf_printf(out, "     %s", label);
    text_wrap(out, text, 5 + strlen(label), 95 - strlen(label));
}

static void tell_bug(const struct campaign *c, const struct kind *k, bool verbose, struct buf *out)
{
    struct buf text = {.mem = c->mem};
    bug_match_write_title(&k->match, &text);
    buf_add_str(out, "  ");
    text_wrap(out, buf_cstr(&text), 5, 98);
    tell_line("", k->match.bug->what, out);
    buf_clear(&text);
    write_count(k, &text);
    buf_printf(&text, "; as %s", k->fingerprint);
    tell_line("", buf_cstr(&text), out);
    tell_runs(c, k, verbose, out);
    tell_line("seen: ", k->match.evidence, out);
    if (*k->match.undecided != '\0') {
        tell_line("hides: ", k->match.undecided, out);
    }
    tell_commands(c, k, out);
    buf_fini(&text);
}

void bugs_tell(const struct campaign *c, bool verbose, struct buf *out)
{
    const char *heading =
        "\nknown bugs of etcd; --known NAME accepts one, --known " CAMPAIGN_ETCD_BUGS " all\n";
    for (int known = 0; known <= 1; known++) {
        for (size_t i = 0; i < bug_count(); i++) {
            struct kind k = joined(c, bug_at(i), known, SIZE_MAX);
            if (k.runs.count > 0) {
                buf_add_str(out, heading);
                heading = "";
                tell_bug(c, &k, verbose, out);
            }
            drop(c, &k);
        }
    }
}

void bugs_list(const struct campaign *c, size_t part, struct buf *out)
{
    for (int known = 0; known <= 1; known++) {
        for (size_t i = 0; i < bug_count(); i++) {
            struct kind k = joined(c, bug_at(i), known, part);
            if (k.runs.count > 0) {
                bug_match_write_title(&k.match, out);
                buf_add_str(out, ": ");
                write_count(&k, out);
                buf_add_str(out, "\n");
                tell_flags(&k.runs.items[k.shortest], 2, out);
            }
            drop(c, &k);
        }
    }
}
