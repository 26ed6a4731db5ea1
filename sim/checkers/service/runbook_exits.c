/* Tells an exit that a runbook has caused from a crash of the member. */
#include "base/text.h"
#include "impl.h"
#include "journal/exit_output.h"
#include "journal/runbook.h"

/* Returns when a process of the member last began to serve clients; INT64_MIN: none has. */
static int64_t began_to_serve_ns(const struct journal *journal, size_t member)
{
    int64_t began_ns = INT64_MIN;
    uint64_t before = 0;
    ARRAY_EACH (sample, journal->oracle.samples) {
        began_ns = (sample->published & ~before & bit(member)) != 0 ? sample->time_ns : began_ns;
        before = sample->published;
    }
    return began_ns;
}

/* True if the runbook has given the member files or flags with which it has not served yet. */
static bool has_untried_change(const struct journal *journal, const struct member_view *m)
{
    const int64_t since_ns = began_to_serve_ns(journal, m->index);
    ARRAY_EACH (command, journal->runbook->commands) {
        ARRAY_EACH (change, command->changes) {
            if (change->member == m->index && change->time_ns >= since_ns &&
                (change->kind == CHANGE_FILE ||
                 (change->kind == CHANGE_START && !m->ever_booted))) {
                return true;
            }
        }
    }
    return false;
}

/* Raft panics if the leader counts on entries that the member had before its data was replaced. */
static bool misses_its_log(const struct member_view *m)
{
    return m->wiped && text_find(last_words_panic(slice_str(m->last_lines)),
                                 "is out of range [lastIndex(") >= 0;
}

bool runbook_explains_exit(const struct journal *journal, const struct member_view *m,
                           bool is_defect)
{
    if (is_defect && !misses_its_log(m)) {
        return false;
    }
    if (journal->runbook->trial.is_rebooting && !m->has_reported) {
        return true; /* runbook/reboot reports it */
    }
    return (m->lost_directory || m->wiped || !m->has_reported) && has_untried_change(journal, m);
}
