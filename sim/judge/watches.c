/* Judges the watches of `load` clients at the end of a run. */
#include "check/watches.h"
#include "impl.h"

#define LAW                                                                                       \
    "a watch receives every event of its range once, in the order of revisions, all events of a " \
    "revision together (etcd, API guarantees)"

static bool is_watch(const struct op *op)
{
    return strcmp(op->kind, "watch") == 0 && op->outcome == LOAD_OK && op->key != NULL;
}

/* Reads the events of one watch. Their memory belongs to the run. */
static struct watch_seen seen_of(struct journal *journal, const struct op *op)
{
    struct watch_event *events = mem_zalloc(journal->mem, (size_t)op->version + 1, sizeof(*events));
    struct watch_seen seen = {.beginning = slice_str(op->key),
                              .from = op->create,
                              .through = op->revision,
                              .events = events};
    struct slice text = slice_str(op->result);
    struct load_event event;
    while (seen.count < (size_t)op->version && load_event_take(&text, &event)) {
        events[seen.count++] = (struct watch_event){.revision = event.revision,
                                                    .version = event.version,
                                                    .key = event.key,
                                                    .value = event.value,
                                                    .begins = event.begins};
    }
    return seen;
}

/* Sets *write to the event that the request has made. Returns false if it has made none, or one
 * that is not known. */
static bool write_of(const struct op *op, struct watch_write *write)
{
    bool deletion = strcmp(op->kind, "delete") == 0 && op->version > 0;
    if (op->outcome != LOAD_OK || op->key == NULL || op->revision == 0 ||
        (!deletion && strcmp(op->kind, "put") != 0)) {
        return false;
    }
    *write = (struct watch_write){.revision = op->revision,
                                  .key = slice_str(op->key),
                                  .value = slice_str(op->arg),
                                  .deletion = deletion};
    return true;
}

void watches_judge(struct journal *journal)
{
    size_t ops = journal->ops.count;
    size_t count = 0;
    size_t writes = 0;
    for (size_t i = 0; i < ops; i++) {
        count += is_watch(&journal->ops.items[i]);
    }
    /* Revisions of different cluster epochs cannot be compared. */
    if (count == 0 || journal->epochs.count != 1) {
        return;
    }
    struct watch_seen *seen = mem_alloc(journal->mem, count * sizeof(*seen));
    size_t *numbers = mem_alloc(journal->mem, count * sizeof(*numbers));
    struct watch_write *written = mem_alloc(journal->mem, ops * sizeof(*written));
    count = 0;
    for (size_t i = 0; i < ops; i++) {
        const struct op *op = &journal->ops.items[i];
        if (is_watch(op)) {
            numbers[count] = i;
            seen[count++] = seen_of(journal, op);
        } else if (write_of(op, &written[writes])) {
            writes++;
        }
    }
    struct watches_verdict verdict;
    watches_check(journal->mem, seen, count, written, writes, &verdict);
    if (*verdict.rule != '\0') {
        journal_fail(
            journal, VERDICT_UNSAFE, "watch", verdict.rule, "",
            journal_text(journal, "watch: %s\nrule: %s\n%s", verdict.rule, LAW, verdict.text));
        journal_blame_op(journal, &journal->ops.items[numbers[verdict.shown]]);
    }
    mem_free(journal->mem, written);
    mem_free(journal->mem, numbers);
    mem_free(journal->mem, seen);
}
