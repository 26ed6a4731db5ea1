/* Names what was wrong with the starts of members, beside a failure that they can have caused. */
#include "base/text.h"
#include "impl.h"

static void add_line(struct journal *journal, struct buf *why, const char *line)
{
    buf_printf(why, "%s\n", failure_wrapped(journal, line));
}

struct breach with_wrong_starts(struct journal *journal, struct breach breach)
{
    const struct runbook_record *record = journal->runbook;
    struct buf why = {.mem = journal->mem};
    for (size_t i = 0; i < journal->member_count; i++) {
        if (record->stale_units[i] != NULL) {
            add_line(journal, &why,
                     text_printf(journal->mem,
                                 "%s was started with the old files of %s: `systemctl "
                                 "daemon-reload` is missing after their change",
                                 journal->members[i].spec->name,
                                 printable(journal, record->stale_units[i])));
        }
    }
    const char *settings = record->wrong_settings != NULL ? record->wrong_settings : "";
    for (struct slice rest = slice_str(settings); rest.len > 0;) {
        add_line(journal, &why, text_copy_slice(journal->mem, slice_cut(&rest, '\n')));
    }
    if (why.len == 0) {
        return breach;
    }
    if (breach.why != NULL) {
        buf_add_str(&why, breach.why);
    } else {
        why.len--;
    }
    breach.why = buf_cstr(&why);
    return breach;
}
