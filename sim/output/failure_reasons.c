/* What the states of the members mean, for the page of a failed run: who refuses a candidate, who
 * waits for a snapshot, whose disk was emptied, and what a process has logged before it ended. */
#include "impl.h"

#define LOGGED_LINES 3

static const char *name_of(const struct journal *journal, size_t member)
{
    return journal->members[member].spec->name;
}

static bool is_connected(const struct journal *journal, size_t a, size_t b)
{
    return (journal->members[a].open_to & bit(b)) != 0 &&
           (journal->members[b].open_to & bit(a)) != 0;
}

/* Writes why the candidate gets no vote from this voter. Writes nothing if there is no reason. */
static void print_refusal(const struct journal *journal, size_t candidate, member_id_t id,
                          struct buf *out)
{
    size_t voter = journal_find_member(journal, id);
    if (voter == SIZE_MAX || voter == candidate) {
        return;
    }
    const struct record_member *own = &journal->record->members[candidate];
    const struct record_member *other = &journal->record->members[voter];
    const char *name = name_of(journal, voter);
    if (!journal->members[voter].running || journal->members[voter].paused) {
        buf_printf(out, "; %s %s", name,
                   journal->members[voter].running ? "is paused" : "does not run");
    } else if (!is_connected(journal, candidate, voter)) {
        buf_printf(out, "; %s is cut off from it", name);
    } else if (other->durable_term > own->durable_term ||
               (other->durable_term == own->durable_term && other->durable > own->durable)) {
        buf_printf(out, "; %s refuses it, because its own log is newer: entry %llu of term %llu",
                   name, (unsigned long long)other->durable,
                   (unsigned long long)other->durable_term);
    }
}

static void print_candidate(const struct journal *journal, size_t member, struct buf *out)
{
    const struct member_view *m = &journal->members[member];
    const struct record_member *own = &journal->record->members[member];
    struct buf text;
    buf_init(&text, journal->mem);
    buf_printf(&text, "%s needs %zu of %zu votes", m->spec->name,
               oracle_quorum(m->config.voter_count), m->config.voter_count);
    if (!journal_is_polled(journal)) {
        buf_printf(&text, ", with entry %llu of term %llu", (unsigned long long)own->durable,
                   (unsigned long long)own->durable_term);
    }
    for (size_t i = 0; i < m->config.voter_count; i++) {
        print_refusal(journal, member, m->config.voters[i], &text);
    }
    page_text(buf_cstr(&text), 4, out);
    buf_fini(&text);
}

static void print_ended(const struct journal *journal, const struct member_view *m, struct buf *out)
{
    const char *text = logged_last(journal->mem, m, LOGGED_LINES);
    buf_printf(out, "    %s has ended with code %d%s\n", m->spec->name, m->exit_code,
               *text != '\0' ? "; its last lines:" : "");
    page_text(text, 6, out);
}

void print_failure_reasons(const struct journal *journal, bool later, struct buf *out)
{
    size_t leader = journal_leader(journal);
    size_t start = out->len;
    buf_add_str(out, later ? "\n  at the end of the run\n" : "\n  why\n");
    size_t empty = out->len;
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        if (m->wiped && m->ever_started) {
            buf_printf(out, "    %s came back without its data: its disk was emptied or replaced\n",
                       m->spec->name);
        }
        if (m->running && m->stopping) {
            buf_printf(out, "    %s was told to stop, and has not ended\n", m->spec->name);
        } else if (m->running && leader == SIZE_MAX && m->config.voter_count > 0 &&
                   (m->role == OBS_CANDIDATE || m->role == OBS_PRE_CANDIDATE)) {
            print_candidate(journal, i, out);
        }
        if (m->running && leader != SIZE_MAX && i != leader &&
            journal->record->members[i].last + 1 < journal->record->members[leader].first) {
            buf_printf(out,
                       "    %s waits for a snapshot: %s has compacted its log through entry %llu\n",
                       m->spec->name, name_of(journal, leader),
                       (unsigned long long)journal->record->members[leader].first - 1);
        }
        if (m->ever_started && !m->running && !m->stopping) {
            print_ended(journal, m, out);
        }
    }
    out->len = out->len == empty ? start : out->len;
}
