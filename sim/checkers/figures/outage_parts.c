/* Divides an outage into its causes. At each moment the newest open request decides, because it
 * shows why a further attempt does not succeed either. */
#include "impl.h"

#include "base/each.h"
#include "base/macros.h"

/* Parts that are shorter than the outage divided by this are left out. */
#define SMALLEST_PART 100
/* The summary divides an outage if the cluster was healthy for this long during it. */
#define HEALTHY_NS SEC_NS

/* True if the call is one of the attempts that make up the outage. */
static bool is_attempt(const struct journal *journal, const struct call *call,
                       const struct outage *outage)
{
    const struct call_client *client = call->route->client;
    size_t group =
        client->source == SOURCE_COMMAND ? scenario_group_count(journal->s) : client->group;
    bool waits_on_purpose = call->method == METHOD_WATCH || call->method == METHOD_LOCK ||
                            call->method == METHOD_CAMPAIGN || call->method == METHOD_OBSERVE;
    if (client->source > SOURCE_COMMAND ||
        (outage->group != GROUP_CLUSTER && outage->group != group) ||
        (call->end == CALL_END_OK && call->end_ns < outage->to_ns - MS_NS)) {
        return false;
    }
    if (outage->is_of_writes) {
        return call->method <= METHOD_TXN && !call_is_serializable_range(call, journal->mem);
    }
    return !waits_on_purpose || call->sent_ns > outage->from_ns;
}

/* The caller frees `items`. */
static struct wait_parts parts_of(const struct wait_causes *causes, const struct outage *outage)
{
    const struct journal *journal = causes->journal;
    const struct call *calls = journal->calls.calls.items;
    const size_t count = journal->calls.calls.count;
    struct wait_parts parts = {0};
    ARRAY(size_t) open = {0}; /* indexes of calls, the newest last */
    size_t next = 0;
    for (int64_t now_ns = outage->from_ns; now_ns < outage->to_ns;) {
        for (; next < count && calls[next].queued_ns <= now_ns; next++) {
            if (calls[next].end_ns > now_ns && is_attempt(journal, &calls[next], outage)) {
                *ARRAY_PUSH(journal->mem, open) = next;
            }
        }
        while (open.count > 0 && calls[open.items[open.count - 1]].end_ns <= now_ns) {
            open.count--;
        }
        const struct call *call = open.count > 0 ? &calls[open.items[open.count - 1]] : NULL;
        int64_t until_ns = MIN(outage->to_ns, next < count ? calls[next].queued_ns : INT64_MAX);
        until_ns = call != NULL ? MIN(until_ns, call->end_ns) : until_ns;
        const struct wait_cause cause = wait_cause_at(causes, call, now_ns, &until_ns);
        wait_parts_add(&parts, journal->mem, cause, until_ns - now_ns);
        now_ns = until_ns;
    }
    mem_free(journal->mem, open.items);
    return parts;
}

static void write_parts(const struct journal *journal, const struct wait_parts *parts,
                        int64_t outage_ns, struct buf *out)
{
    const char *before = "";
    ARRAY_EACH (part, *parts) {
        if (part->ns >= outage_ns / SMALLEST_PART) {
            buf_add_str(out, before);
            figure_write(FIGURE_WRITE_OUTAGE, part->ns, out);
            buf_add_str(out, " ");
            wait_cause_write(journal, part->cause, false, out);
            before = "; ";
        }
    }
}

void outage_summarize(const struct wait_causes *causes, const struct outage *outage,
                      struct buf *out)
{
    const struct journal *journal = causes->journal;
    const struct wait_parts parts = parts_of(causes, outage);
    int64_t healthy_ns = 0;
    ARRAY_EACH (part, parts) {
        healthy_ns += part->cause.kind > CAUSE_NO_LEADER ? part->ns : 0;
    }
    if (healthy_ns >= HEALTHY_NS) {
        if (outage->is_of_writes) {
            buf_add_str(out, "the write outage of ");
        } else {
            buf_printf(out, "%s: the wait of ", waiting_group_name(journal, outage->group));
        }
        figure_write(FIGURE_WRITE_OUTAGE, outage_ns(outage), out);
        buf_add_str(out, " began at ");
        format_time(journal, outage->from_ns, out);
        buf_add_str(out, "s: ");
        write_parts(journal, &parts, outage_ns(outage), out);
        buf_add_str(out, "\n");
    }
    mem_free(journal->mem, parts.items);
}

void figures_explain_outage(const struct journal *journal, const struct figure *figure,
                            int64_t from_ns, int64_t to_ns, struct buf *out)
{
    const struct measuring m = {.journal = journal,
                                .from_ns = MAX(from_ns, journal->zero_ns),
                                .to_ns = MIN(to_ns, journal->end_ns)};
    if (figure->kind != FIGURE_WRITE_OUTAGE) {
        return;
    }
    const struct outage outage = longest_write_outage(&m, figure->group);
    if (outage_ns(&outage) != figure->value) {
        return; /* the database was out of space for longer */
    }
    struct wait_causes causes;
    wait_causes_init(&causes, journal);
    const struct wait_parts parts = parts_of(&causes, &outage);
    write_parts(journal, &parts, figure->value, out);
    mem_free(journal->mem, parts.items);
    wait_causes_fini(&causes);
}
