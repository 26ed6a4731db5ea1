/* Reads each key that has an acknowledged write, after the store has settled and again under its
 * next leader. A key that lacks a write is read again later, to tell a loss from a stale read. */
#include "base/each.h"
#include "base/text.h"
#include "journal/call_parts.h"
#include "journal/rule_results.h"
#include "pb/rpc.pb-c.h"
#include "scenario/driver.h"
#include "store/lost_writes.h"
#include "store/run.h"

#define READERS  4
#define RETRY_NS (200 * MS_NS)

struct final_reads {
    struct timeline *timeline;
    uint64_t via;
    struct key_list keys;
    size_t taken;
    size_t done;
    int64_t progress_ns;
    bool is_over;
    struct key_reader {
        struct final_reads *all;
        struct task *task;
        struct call_client *client;
        const char *key; /* NULL: it takes the next one */
        size_t member;
        struct engine_event due;
    } readers[READERS];
};

static struct key_list written_keys(struct journal *journal)
{
    struct key_list keys = {0};
    struct map seen;
    map_init(&seen, journal->mem);
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->end != CALL_END_OK ||
            (call->method != METHOD_PUT && call->method != METHOD_TXN)) {
            continue;
        }
        void *request = call_request(call, journal->mem);
        const Etcdserverpb__TxnRequest *txn = request;
        const Etcdserverpb__PutRequest *put =
            call->method == METHOD_PUT ? request : txn->success[0]->request_put;
        uint64_t hash = hash64(put->key.data, put->key.len, 0);
        if (map_get(&seen, hash) == NULL) {
            map_put(&seen, hash, journal);
            *PUSH(journal, keys) = text_copy_slice(journal->mem, pb_slice(put->key));
        }
        pb_free(journal->mem, request);
    }
    return keys;
}

size_t store_written_keys(struct journal *journal, const char ***keys)
{
    const struct key_list list = written_keys(journal);
    *keys = list.items;
    return list.count;
}

static void on_read(struct task *task, void *data)
{
    struct key_reader *reader = data;
    struct final_reads *all = reader->all;
    struct journal *journal = all->timeline->journal;
    if (all->is_over) {
        return;
    }
    if (task->exit_code == 0) {
        reader->key = NULL;
        all->progress_ns = journal_now(journal);
        journal->stopping |= ++all->done == all->keys.count;
    }
    engine_set(journal->engine, &reader->due,
               journal_now(journal) + (reader->key != NULL ? RETRY_NS : 0));
}

/* Each reader uses the members in turn. */
static void read_next(struct engine_event *event)
{
    struct key_reader *reader = container_of(event, struct key_reader, due);
    struct final_reads *all = reader->all;
    struct timeline *t = all->timeline;
    if (all->is_over || (reader->key == NULL && all->taken == all->keys.count)) {
        return;
    }
    reader->key = reader->key != NULL ? reader->key : all->keys.items[all->taken++];
    do {
        reader->member = (reader->member + 1) % t->member_count;
    } while ((all->via & bit(reader->member)) == 0);
    const char *const words[] = {"get", "--", reader->key};
    const struct task_start start = {.args = words,
                                     .arg_count = 3,
                                     .observer = &reader->client->observer,
                                     .ended = on_read,
                                     .data = reader};
    (void)cluster_start_command(&t->cluster, reader->task, bit(reader->member), start);
}

/* Returns false if not all keys could be read. */
static bool read_keys(const struct phase_host *host, struct key_list keys, uint64_t via)
{
    struct timeline *t = host->timeline;
    struct journal *journal = t->journal;
    struct final_reads *all = mem_alloc(t->mem, sizeof(*all));
    *all = (struct final_reads){
        .timeline = t, .via = via, .keys = keys, .progress_ns = journal_now(journal)};
    for (size_t i = 0; i < READERS; i++) {
        const char *name = text_printf(journal->mem, "final.%zu", ++journal->examination.readers);
        all->readers[i] =
            (struct key_reader){.all = all,
                                .task = task_new(t->client_host, name),
                                .client = call_log_client(&journal->calls, name, SOURCE_AUDIT),
                                .member = i,
                                .due = {.run = read_next, .kind = ENGINE_STEP}};
        engine_set(t->engine, &all->readers[i].due, journal_now(journal));
    }
    while (all->done < all->keys.count && journal_goes_on(journal) &&
           t->platform->trouble == NULL) {
        size_t before = all->done;
        journal->stopping = false;
        phase_advance(host, all->progress_ns + journal->oracle.bound_ns + OP_TIMEOUT_NS);
        if (all->done == before && journal_goes_on(journal)) {
            const char *text = text_printf(
                journal->mem, "%zu of %zu keys cannot be read after all faults have ended%s",
                all->keys.count - all->done, all->keys.count,
                buf_cstr(&t->platform->driver_record->last_error));
            rule_broken(journal, RULE_STORE_RECOVERS,
                        (struct breach){
                            .text = text, .place = "reads", .origin.from_ns = all->progress_ns});
            break;
        }
    }
    all->is_over = true;
    return all->done == all->keys.count;
}

void store_read_keys_via(const struct phase_host *host, uint64_t via)
{
    struct timeline *t = host->timeline;
    struct journal *journal = t->journal;
    const int64_t began_ns = journal_now(journal);
    (void)read_keys(host, written_keys(journal), via);
    const struct key_list missed = store_keys_missed_since(journal, began_ns);
    if (missed.count == 0) {
        return;
    }
    journal_add_row(journal, ROW_STORY, "settle",
                    "some keys lack a write; they are read again after the recovery time");
    const int64_t until_ns = journal_now(journal) + journal->oracle.bound_ns;
    while (journal_now(journal) < until_ns && journal_goes_on(journal) &&
           t->platform->trouble == NULL) {
        journal->stopping = false;
        phase_advance(host, until_ns);
    }
    for (size_t i = 0; i < t->member_count; i++) {
        if ((via & journal_running(journal) & bit(i)) != 0 && !read_keys(host, missed, bit(i))) {
            return;
        }
    }
}

void store_read_keys(const struct phase_host *host)
{
    const struct timeline *t = host->timeline;
    if (t->journal->settle.done && t->settle.set != 0) {
        store_read_keys_via(host, t->settle.set);
    }
}
