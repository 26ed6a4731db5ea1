/* What a run on a store needs: the final reads, and a verdict that does not blame the store for its
 * driver. */
#include "scenario/driver.h"

#include "journal/call_parts.h"
#include "journal/rule_results.h"
#include "pb/rpc.pb-c.h"
#include "run.h"

#define READERS  4
#define RETRY_NS (200 * MS_NS)

void driver_prepare(struct run *run)
{
    struct journal *journal = run->journal;
    journal->platform.driver = run->platform->driver_record;
    journal->oracle.bound_ns = journal->options.target->driver->recovery_ns;
    journal->oracle.pre_vote = false;
    for (size_t i = 0; i < run->s->member_count; i++) {
        struct member_spec *spec = &run->s->members[i];
        if (spec->startable) {
            spec->client_url =
                journal_text(journal, "http://%s:%d", spec->host, DRIVER_CLIENT_PORT);
        }
    }
}

/* The final reads -------------------------------------------------------------------------------*/

struct final_reads {
    struct run *run;
    ARRAY(const char *) keys;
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

static void collect_keys(struct final_reads *all)
{
    struct journal *journal = all->run->journal;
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
            map_put(&seen, hash, all);
            *PUSH(journal, all->keys) = journal_copy(journal, pb_slice(put->key));
        }
        pb_free(journal->mem, request);
    }
}

static void on_read(struct task *task, void *data)
{
    struct key_reader *reader = data;
    struct final_reads *all = reader->all;
    struct journal *journal = all->run->journal;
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

/* Each reader uses the healed members in turn. */
static void read_next(struct engine_event *event)
{
    struct key_reader *reader = container_of(event, struct key_reader, due);
    struct final_reads *all = reader->all;
    struct timeline *t = all->run->timeline;
    if (all->is_over || (reader->key == NULL && all->taken == all->keys.count)) {
        return;
    }
    reader->key = reader->key != NULL ? reader->key : all->keys.items[all->taken++];
    do {
        reader->member = (reader->member + 1) % t->member_count;
    } while ((t->settle.set & bit(reader->member)) == 0);
    const char *const words[] = {"get", "--", reader->key};
    const struct task_start start = {.args = words,
                                     .arg_count = 3,
                                     .observer = &reader->client->observer,
                                     .ended = on_read,
                                     .data = reader};
    (void)cluster_start_command(&t->cluster, reader->task, bit(reader->member), start);
}

void driver_read_keys(struct run *run)
{
    struct journal *journal = run->journal;
    if (journal->platform.driver == NULL || !journal->settle.done ||
        run->timeline->settle.set == 0) {
        return;
    }
    struct final_reads *all = mem_alloc(run->mem, sizeof(*all));
    *all = (struct final_reads){.run = run, .progress_ns = journal_now(journal)};
    collect_keys(all);
    for (size_t i = 0; i < READERS; i++) {
        const char *name = journal_text(journal, "final.%zu", i + 1);
        all->readers[i] =
            (struct key_reader){.all = all,
                                .task = task_new(run->timeline->client_host, name),
                                .client = call_log_client(&journal->calls, name, SOURCE_AUDIT),
                                .member = i,
                                .due = {.run = read_next, .kind = ENGINE_STEP}};
        engine_set(run->engine, &all->readers[i].due, journal_now(journal));
    }
    while (all->done < all->keys.count && journal_goes_on(journal) &&
           run->platform->trouble == NULL) {
        size_t before = all->done;
        journal->stopping = false;
        run_loop(run, all->progress_ns + journal->oracle.bound_ns + OP_TIMEOUT_NS);
        if (all->done == before && journal_goes_on(journal)) {
            const char *text = journal_text(
                journal, "%zu of %zu keys cannot be read after all faults have ended%s",
                all->keys.count - all->done, all->keys.count,
                buf_cstr(&run->platform->driver_record->last_error));
            rule_broken(journal, RULE_STORE_RECOVERS,
                        (struct breach){.text = text, .place = "reads"});
            break;
        }
    }
    all->is_over = true;
}

/* Errors of the driver --------------------------------------------------------------------------*/

/* Removes the failures up to this verdict. Returns true if there were any. */
static bool drop_failures(struct journal *journal, enum verdict worst)
{
    size_t count = journal->failures.count;
    journal->failures.count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct failure failure = journal->failures.items[i];
        if (failure.verdict > worst) {
            journal->failures.items[journal->failures.count++] = failure;
        } else {
            journal->tally.rules[rule_number(failure.row)].broken--;
        }
    }
    journal->settle.timed_out = false;
    return journal->failures.count < count;
}

static void blame(struct journal *journal, const char *kind, const char *details)
{
    rule_broken(journal, RULE_DRIVER,
                (struct breach){.text = "the driver failed; this says nothing about the store",
                                .details = details,
                                .name = kind});
}

static const char *why_not_started(struct run *run)
{
    struct journal *journal = run->journal;
    struct driver_record *record = run->platform->driver_record;
    if (journal->exits.count > 0) {
        const struct member_view *m = &journal->members[journal->exits.items[0].member];
        return journal_text(journal,
                            "`%s serve` exited with code %d on %s before any fault; it has to stay "
                            "in the foreground\n%s",
                            journal->options.target->driver->command, m->exit_code, m->spec->name,
                            m->last_lines);
    }
    return journal_text(journal, "%s%s",
                        record->works
                            ? "`status` never showed one leader, with all other founders as its "
                              "voters in the same term"
                            : "before any fault, no put succeeded whose value a get then returned",
                        buf_cstr(&record->last_error));
}

void driver_check(struct run *run)
{
    struct journal *journal = run->journal;
    const struct platform *platform = run->platform;
    const struct driver_record *record = platform->driver_record;
    if (record == NULL) {
        return;
    }
    if (platform->is_driver_trouble) {
        (void)drop_failures(journal, VERDICT_ABORTED);
        blame(journal, platform->trouble_kind, platform->trouble);
    } else if (rule_has_failed(journal, RULE_FORMED) ||
               (!record->works && journal->failures.count > 0)) {
        (void)drop_failures(journal, VERDICT_ABORTED);
        blame(journal, "start", why_not_started(run));
    } else if (record->unanswered == 0) {
        rule_held(journal, RULE_DRIVER);
    } else if (drop_failures(journal, VERDICT_STALLED) ||
               record->answered[record->last_unanswered] == 0) {
        blame(journal, "no-response",
              journal_text(
                  journal,
                  "it left %llu requests without a response for 4s, the last of them a `%s`\n"
                  "give each request a timeout, and respond with the result \"unknown\" after it",
                  (unsigned long long)record->unanswered,
                  driver_op_names[record->last_unanswered]));
    } else {
        journal_not_done(journal, NOT_DONE_LIMITED, 0,
                         "the driver left requests without a response for 4s, and was restarted");
    }
}
