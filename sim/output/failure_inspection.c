/* The part of a failure page that leads into the run: damaged files, the origin, and the commands
 * that stop a replay at the right member and time. */
#include "base/duration.h"
#include "base/fmt.h"
#include "failure.h"

#define DAMAGES_SHOWN 6
#define LABEL_COLUMNS 9

/* `at_ns` is rounded down to a millisecond. A time in the warm-up is left out. */
static void add_command(const struct journal *journal, const char *label, int64_t at_ns,
                        const char *option, const char *value, struct buf *out)
{
    long long ms = journal_time(journal, at_ns) / MS_NS;
    buf_printf(out, "%-8s quorate replay --db ", label);
    text_shell_word(out, journal->stored.path);
    buf_add_u8(out, ' ');
    text_shell_word(out, journal->stored.id);
    if (at_ns >= journal->zero_ns) {
        buf_printf(out, " --until %lld.%03llds", ms / 1000, ms % 1000);
    }
    buf_printf(out, " %s ", option);
    text_shell_word(out, value);
    app_commands_add_options(&journal->options.apps, journal->s, out);
    buf_add_u8(out, '\n');
}

void page_damages(const struct diagnosis *d, struct buf *out)
{
    const struct journal *journal = d->journal;
    const size_t count = d->findings.damages.count;
    struct buf text = {.mem = out->mem};
    if (count > DAMAGES_SHOWN) {
        buf_printf(out,
                   "\nfiles hit by power failures and disk faults (the last %d of %zu; --kinds "
                   "damage lists all)\n",
                   DAMAGES_SHOWN, count);
    } else if (count > 0) {
        buf_add_str(out, "\nfiles hit by power failures and disk faults\n");
    }
    for (size_t i = count > DAMAGES_SHOWN ? count - DAMAGES_SHOWN : 0; i < count; i++) {
        const struct record_line *line = d->findings.damages.items[i];
        buf_clear(&text);
        format_time(journal, line->time_ns, &text);
        buf_printf(&text, "  %s  %s",
                   line->node != 0 ? journal->platform.node_names.items[line->node - 1] : "",
                   line->text);
        page_text(buf_cstr(&text), 4, out);
    }
    buf_fini(&text);
}

void page_inspection(const struct diagnosis *d, struct buf *out)
{
    const struct journal *journal = d->journal;
    const struct findings *found = &d->findings;
    page_damages(d, out);
    buf_printf(out, "when:    %s\nculprit: ", d->when);
    text_wrap(out, d->culprit, LABEL_COLUMNS, PRINT_WIDTH - LABEL_COLUMNS);
    if (journal->stored.path == NULL || !journal_can(journal, HAS_VIRTUAL_TIME)) {
        return;
    }
    if (found->damages.count > 0) {
        const int64_t damaged_ns = found->damages.items[found->damages.count - 1]->time_ns;
        add_command(journal, "files:", damaged_ns + MS_NS - 1, "--files", "files", out);
    }
    if (journal->member_count > 0 && journal->system->ctl != NULL &&
        found->ask_ns >= journal->zero_ns) {
        char command[64];
        fmt(command, sizeof(command), "%s endpoint status -w table", journal->system->ctl);
        add_command(journal, "ask:", found->ask_ns, "--exec", command, out);
    }
    if (found->debugged != NULL) {
        add_command(journal, "debug:", found->attach_ns, "--debug", found->debugged, out);
    }
}
