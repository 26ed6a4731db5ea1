/* What the states of the members mean, for the page of a failed run: who refuses a candidate, who
 * waits for a snapshot, whose disk was emptied, and what a process has logged before it ended. */
#include "page.h"

#define LOGGED_LINES 2

static const char *name_of(const struct run *run, size_t member)
{
    return run->members[member].spec->name;
}

static bool is_connected(const struct run *run, size_t a, size_t b)
{
    return (run->view->open[a] & UINT64_C(1) << b) != 0 &&
           (run->view->open[b] & UINT64_C(1) << a) != 0;
}

/* Writes why the candidate gets no vote from this voter. Writes nothing if there is no reason. */
static void tell_refusal(const struct run *run, size_t candidate, member_id_t id, struct buf *out)
{
    size_t voter = cluster_find(&run->cluster, id);
    if (voter == SIZE_MAX || voter == candidate) {
        return;
    }
    const struct record_member *own = &run->record->members[candidate];
    const struct record_member *other = &run->record->members[voter];
    const char *name = name_of(run, voter);
    if (!run->members[voter].running || run->members[voter].paused) {
        buf_printf(out, "; %s %s", name,
                   run->members[voter].running ? "is paused" : "does not run");
    } else if (!is_connected(run, candidate, voter)) {
        buf_printf(out, "; %s is cut off from it", name);
    } else if (other->durable_term > own->durable_term ||
               (other->durable_term == own->durable_term && other->durable > own->durable)) {
        buf_printf(out, "; %s refuses it, because its own log is newer: entry %llu of term %llu",
                   name, (unsigned long long)other->durable,
                   (unsigned long long)other->durable_term);
    }
}

static void tell_candidate(const struct run *run, size_t member, struct buf *out)
{
    const struct member *m = &run->members[member];
    const struct record_member *own = &run->record->members[member];
    struct buf text;
    buf_init(&text, run->mem);
    buf_printf(&text, "%s needs %zu of %zu votes, with entry %llu of term %llu", m->spec->name,
               oracle_quorum(m->config.voter_count), m->config.voter_count,
               (unsigned long long)own->durable, (unsigned long long)own->durable_term);
    for (size_t i = 0; i < m->config.voter_count; i++) {
        tell_refusal(run, member, m->config.voters[i], &text);
    }
    page_text(buf_cstr(&text), 4, out);
    buf_fini(&text);
}

static void tell_ended(const struct run *run, const struct member *m, struct buf *out)
{
    const char *text = logged_last(run->mem, m, LOGGED_LINES);
    buf_printf(out, "    %s has ended with code %d%s\n", m->spec->name, m->node->exit_code,
               *text != '\0' ? "; its last lines:" : "");
    page_text(text, 6, out);
}

void reasons_tell(const struct run *run, struct buf *out)
{
    size_t leader = cluster_leader(&run->cluster);
    size_t start = out->len;
    buf_add_str(out, "\n  why\n");
    size_t empty = out->len;
    for (size_t i = 0; i < run->member_count; i++) {
        const struct member *m = &run->members[i];
        if (m->wiped && m->ever_started) {
            buf_printf(out, "    %s came back without its data: its disk was emptied or replaced\n",
                       m->spec->name);
        }
        if (m->running && leader == SIZE_MAX &&
            (m->role == OBS_CANDIDATE || m->role == OBS_PRE_CANDIDATE)) {
            tell_candidate(run, i, out);
        }
        if (m->running && leader != SIZE_MAX && i != leader &&
            run->record->members[i].last + 1 < run->record->members[leader].first) {
            buf_printf(out,
                       "    %s waits for a snapshot: %s has compacted its log through entry %llu\n",
                       m->spec->name, name_of(run, leader),
                       (unsigned long long)run->record->members[leader].first - 1);
        }
        if (m->ever_started && !m->running && !m->stopping) {
            tell_ended(run, m, out);
        }
    }
    out->len = out->len == empty ? start : out->len;
}
