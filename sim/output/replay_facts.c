/* Each line of the facts is a word, a number, and a text. */
#include "output/replay_facts.h"

#include "base/each.h"
#include "impl.h"
#include "responses/serialized_calls.h"
#include "secrets/secrets.h"

static void add_line(struct buf *out, const char *word, int64_t number, const char *text)
{
    buf_printf(out, "%s %lld %s\n", word, (long long)number, text);
}

static void write_nodes(const struct journal *journal, struct buf *out)
{
    const struct record *record = journal->record;
    const size_t count = journal->platform.node_names.count;
    uint64_t *last = mem_zalloc(journal->mem, count + 1, sizeof(*last));
    for (size_t i = 0; i < record->event_cap; i++) {
        if (record->events[i].kind != NULL) {
            last[record->events[i].node] = record->event_first + i;
        }
    }
    for (size_t i = 0; i <= count; i++) {
        if (last[i] != 0) {
            add_line(out, "node", (int64_t)last[i],
                     i > 0 ? journal->platform.node_names.items[i - 1] : "");
        }
    }
    mem_free(journal->mem, last);
}

void write_replay_facts(const struct journal *journal, struct buf *out)
{
    if (journal->record == NULL) {
        return;
    }
    ARRAY_EACH (f, journal->failures) {
        if (f->acceptance == NOT_ACCEPTED) {
            add_line(out, "failed", journal_time(journal, f->time_ns), verdict_name(f->verdict));
        }
    }
    for (size_t i = 0; i < journal->s->member_count; i++) {
        const struct member_spec *member = &journal->s->members[i];
        if (member->client_url != NULL) {
            buf_printf(out, "member 0 %s %s\n", member->name, member->client_url);
        }
    }
    write_nodes(journal, out);
    add_line(out, "whole", journal->stored.kept_from == 0 && journal->record->event_first == 0, "");
    add_line(out, "timeline-end", journal_time(journal, journal->end_ns), "");
    add_line(out, "end", journal_time(journal, journal_now(journal)), "");
}

/* The calls are encoded, so the results file would not find the secrets in them that it has to
 * list. */
void write_replay_calls(const struct journal *journal, struct buf *out)
{
    const uint64_t keep_bytes = journal->options.keep_bytes;
    const uint64_t most = keep_bytes != 0 ? keep_bytes / 4 : UINT64_MAX;
    if (journal->record == NULL || secrets_have_unkept() ||
        call_log_bytes(&journal->calls) > most) {
        return;
    }
    responses_store(&journal->calls, &(struct responses_facts){.zero_ns = journal->zero_ns}, out);
    if (out->len > most) {
        buf_clear(out);
    }
}

static bool read_failure(struct slice name, struct timed_verdict *failure)
{
    while (failure->verdict < VERDICT_COUNT &&
           !slice_eq_str(name, verdict_name(failure->verdict))) {
        failure->verdict++;
    }
    return failure->verdict < VERDICT_COUNT;
}

bool replay_facts_read(struct slice text, struct mem *mem, struct replay_facts *facts)
{
    *facts = (struct replay_facts){0};
    while (text.len > 0) {
        struct slice line = slice_cut(&text, '\n');
        const struct slice word = slice_cut(&line, ' ');
        int64_t number = 0;
        if (slice_to_i64(slice_cut(&line, ' '), &number) != 0) {
            return false;
        }
        if (slice_eq_str(word, "failed")) {
            struct timed_verdict *failure = ARRAY_PUSH(mem, facts->failures);
            *failure = (struct timed_verdict){.time_ns = number};
            if (!read_failure(line, failure)) {
                return false;
            }
        } else if (slice_eq_str(word, "member")) {
            const char *name = text_copy_slice(mem, slice_cut(&line, ' '));
            *ARRAY_PUSH(mem, facts->members) =
                (struct member_spec){.name = name, .client_url = text_copy_slice(mem, line)};
        } else if (slice_eq_str(word, "node")) {
            *ARRAY_PUSH(mem, facts->nodes) =
                (struct recorded_node){text_copy_slice(mem, line), (uint64_t)number};
        } else if (slice_eq_str(word, "whole")) {
            facts->has_whole_trace = number != 0;
        } else if (slice_eq_str(word, "timeline-end")) {
            facts->timeline_end_ns = number;
        } else {
            facts->end_ns = number;
            return slice_eq_str(word, "end");
        }
    }
    return false;
}
