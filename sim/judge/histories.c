/* Judges the histories of all clients. */
#include "impl.h"

#include "check/clients.h"

/* Limits for judging a history by values alone (check/box.h): BOX_STEPS steps, or BOX_STEPS_EACH
 * for each request if that is more. Normal histories take 5 steps for each request. */
#define BOX_STEPS      4000000
#define BOX_STEPS_EACH 16

/* The rule that each checker of client histories enforces, for failure messages. */
static const char *const history_laws[][2] = {
    {"linearizability", "requests take effect in one order, each between its call and its answer "
                        "(thesis 6.3, linearizability)"},
    {"serializable-reads", "a serializable read returns a state that existed, and the answers "
                           "of one member do not go back while it runs (etcd, API guarantees)"},
    {"client", "a request takes effect at most once (thesis 6.3)"},
};

struct checks {
    struct journal *journal;

    bool probed; /* true if an answer contained a revision; only then is `verdict` valid */
    struct clients_verdict verdict;
};

/* Converts the answer of a `list` request to an array of keys with their values, which the caller
 * frees. */
static void add_list(struct journal *journal, const struct op *op, struct history_op *h)
{
    struct slice text = slice_str(op->result);
    struct load_entry entry;
    struct history_kv *kvs = mem_zalloc(journal->mem, (size_t)op->version + 1, sizeof(*kvs));
    h->kvs = kvs;
    h->count = 0;
    while (h->count < (size_t)op->version && load_entry_take(&text, &entry)) {
        kvs[h->count++] =
            (struct history_kv){.key = entry.key,
                                .value = slice_str(journal_value(journal, entry.value)),
                                .create_revision = entry.create,
                                .mod_revision = entry.mod,
                                .version = entry.version};
    }
}

/* Returns the end of the key range that a `list` or `clear` request covers; "" for other requests,
 * which have a single key. */
static struct slice end_of(struct journal *journal, const struct op *op)
{
    struct buf end;
    if (op->key == NULL || (strcmp(op->kind, "list") != 0 && strcmp(op->kind, "clear") != 0)) {
        return slice_str("");
    }
    buf_init(&end, journal->mem);
    load_end_of(slice_str(op->key), &end);
    struct slice kept = slice_str(journal_shared(journal, buf_slice(&end)));
    buf_fini(&end);
    return kept;
}

/* Returns the maximum number of writes of a request whose answer does not show them: `lock` and
 * `lease` put and delete keys, and `lease` changes one in between. */
static size_t hidden_writes(const struct op *op)
{
    bool known = op->key == NULL || op->service != SERVICE_COUNT;
    return known ? 0 : strcmp(op->kind, "lease") == 0 ? 3 : strcmp(op->kind, "lock") == 0 ? 2 : 0;
}

/* Adds these writes, whose times are unknown. They explain revisions that no answer does. */
static void add_hidden_writes(struct journal *journal, struct history *history, size_t index,
                              uint32_t *numbers)
{
    const struct op *op = &journal->ops.items[index];
    struct history_op h = {.client = op->client,
                           .kind = HISTORY_PUT,
                           .outcome = HISTORY_UNKNOWN,
                           .key = slice_str(journal_text(journal, "%s-%s", op->kind, op->key)),
                           .value = slice_str(""),
                           .call_ns = journal_time(journal, op->call_ns),
                           .return_ns = NEVER_NS};
    for (size_t i = 0; i < hidden_writes(op); i++) {
        numbers[history_add(history, &h)] = (uint32_t)index;
    }
}

/* Adds a request to the history of an epoch. For requests of `probe` and `load` the revisions in
 * the answer are known. For a quoratectl command only the exit code is known, so a write counts as
 * one that may have taken effect at any time. */
static void add_op(struct journal *journal, struct history *history, size_t epoch, size_t index,
                   uint32_t *numbers)
{
    const struct op *op = &journal->ops.items[index];
    static const enum history_outcome outcomes[] = {HISTORY_OK, HISTORY_REFUSED, HISTORY_UNKNOWN};
    bool ctl = op->key == NULL;
    struct history_op h = {.client = op->client,
                           .outcome = outcomes[op->outcome],
                           .key = slice_str(ctl ? op->arg : op->key),
                           .call_ns = journal_time(journal, op->call_ns)};
    struct history_kv kv = {.key = h.key,
                            .create_revision = op->create,
                            .mod_revision = op->mod,
                            .version = op->version};
    if (op->key != NULL && op->service == SERVICE_COUNT) {
        if (hidden_writes(op) > 0 && epoch_holds(journal, op, epoch)) {
            add_hidden_writes(journal, history, index, numbers);
        }
        return; /* the answers are judged by watches.c, locks.c and leases.c */
    }
    if (op->service != SERVICE_WRITES && op->outcome != LOAD_OK) {
        return; /* a read that got no answer tells nothing about the history */
    }
    if ((ctl && (op->service != SERVICE_WRITES || op->outcome == LOAD_REFUSED)) ||
        !epoch_holds(journal, op, epoch)) {
        return;
    }
    h.return_ns = op->return_ns == NEVER_NS ? NEVER_NS : journal_time(journal, op->return_ns);
    h.end = end_of(journal, op);
    if (op->service == SERVICE_WRITES) {
        h.kind = HISTORY_PUT;
        h.value = slice_str(op->arg);
        if (op->return_ns == NEVER_NS || ctl) {
            h.outcome = HISTORY_UNKNOWN;
        }
        if (!ctl && strcmp(op->kind, "put") != 0) {
            h.kind = HISTORY_DELETE;
            h.count = (size_t)op->version;
        }
        h.swap = op->expected != NULL;
        h.expected = slice_str(h.swap ? op->expected : "");
        if (h.swap) {
            h.kind = HISTORY_PUT;
            h.count = 0;
        }
        if (h.swap && h.outcome == HISTORY_OK && !op_swapped(op)) {
            h.kind = HISTORY_RANGE;
            kv.value = slice_str(op->result);
            h.kvs = &kv;
            h.count = op->mod != 0 ? 1 : 0;
        }
    } else {
        h.kind = HISTORY_RANGE;
        h.serializable = op->service == SERVICE_SERIALIZABLE;
        kv.value = slice_str(op->result);
        h.kvs = &kv;
        h.count = op->mod != 0 ? 1 : 0;
        if (h.end.len > 0) {
            add_list(journal, op, &h);
        }
    }
    h.revision = op->revision;
    h.member = op->member;
    numbers[history_add(history, &h)] = (uint32_t)index;
    if (h.kvs != &kv) {
        mem_free(journal->mem, (struct history_kv *)(uintptr_t)h.kvs);
    }
}

/* Links the failure to the two requests that contradict each other. The chain of causes begins at
 * the one that was answered last. */
static void fail_shown(struct checks *checks, const uint32_t *numbers)
{
    struct journal *journal = checks->journal;
    size_t last = SIZE_MAX;
    size_t other = SIZE_MAX;
    for (size_t i = 0; i < checks->verdict.shown_count; i++) {
        size_t index = numbers[checks->verdict.shown[i]];
        if (last == SIZE_MAX ||
            journal->ops.items[index].return_ns > journal->ops.items[last].return_ns) {
            other = last;
            last = index;
        } else {
            other = index;
        }
    }
    if (last != SIZE_MAX) {
        journal_blame_op(journal, &journal->ops.items[last]);
        journal->failures.items[journal->failures.count - 1].witness = other;
    }
}

static void fail_history(struct checks *checks, const uint32_t *numbers)
{
    struct journal *journal = checks->journal;
    const struct clients_verdict *verdict = &checks->verdict;
    const char *law = "";
    for (size_t i = 0; i < sizeof(history_laws) / sizeof(history_laws[0]); i++) {
        law = strcmp(history_laws[i][0], verdict->checker) == 0 ? history_laws[i][1] : law;
    }
    journal_fail(journal, VERDICT_UNSAFE, verdict->checker, verdict->rule, "",
                 journal_text(journal, "%s: %s\nrule: %s\n%s", verdict->checker, verdict->rule, law,
                              verdict->text));
    fail_shown(checks, numbers);
}

static void judge_epoch(struct checks *checks, size_t epoch)
{
    struct journal *journal = checks->journal;
    struct history *history = history_borrowing(journal->mem);
    size_t most = journal->ops.count + 1;
    for (size_t i = 0; i < journal->ops.count; i++) {
        most += hidden_writes(&journal->ops.items[i]);
    }
    uint32_t *numbers = mem_alloc(journal->mem, most * sizeof(*numbers));
    struct box_limits limits = box_limits_default();
    limits.steps = BOX_STEPS_EACH * journal->ops.count;
    limits.steps = limits.steps > BOX_STEPS ? limits.steps : BOX_STEPS;
    for (size_t i = 0; i < journal->ops.count; i++) {
        add_op(journal, history, epoch, i, numbers);
    }
    for (size_t i = 0; i < journal->boots.count; i++) {
        const struct boot_seen *boot = &journal->boots.items[i];
        history_started(history, boot->member, boot->time_ns);
    }
    clients_check(history, &limits, &checks->verdict);
    history_free(history);
    if (checks->verdict.result == HISTORY_VIOLATED) {
        fail_history(checks, numbers);
    }
    mem_free(journal->mem, numbers);
}

/* Returns the verdict for the client histories: that of the first epoch with a violation, or else
 * that of the last epoch. */
static void judge_all(struct checks *checks)
{
    struct journal *journal = checks->journal;
    for (size_t i = 0; i < journal->ops.count; i++) {
        checks->probed = checks->probed || journal->ops.items[i].revision != 0;
    }
    for (size_t e = 0; checks->probed && e < journal->epochs.count; e++) {
        judge_epoch(checks, e);
        if (checks->verdict.result == HISTORY_VIOLATED) {
            return;
        }
    }
    watches_judge(journal);
    locks_judge(journal);
    leases_judge(journal);
}

static const char *verdict_text(const struct checks *checks)
{
    const struct clients_verdict *v = &checks->verdict;
    if (!checks->probed) {
        return "none to judge: `probe` and `load` make requests";
    }
    if (v->result == HISTORY_UNDECIDED) {
        return "linearizability not decided";
    }
    if (v->result == HISTORY_VIOLATED) {
        return strcmp(v->checker, "linearizability") == 0 ? "NOT linearizable"
                                                          : "clients got impossible answers";
    }
    if (v->witness.result != HISTORY_LINEARIZABLE) {
        return "linearizable, by values; by revisions not decided";
    }
    return v->box.result == BOX_ACCEPTS
               ? "linearizable; two methods agree: by revisions, and by values alone"
               : "linearizable, by revisions; by values not decided";
}

void judge_histories(struct journal *journal)
{
    struct checks checks = {.journal = journal};
    struct answers_verdict answers = {0};
    enum traffic traffic = traffic_in(journal);
    if (traffic != TRAFFIC_PLAIN) {
        answers_check(journal, &answers);
    }
    if (traffic != TRAFFIC_OTHER_WRITES && answers.checker == NULL) {
        judge_all(&checks);
    }
    bool by_model = traffic != TRAFFIC_PLAIN &&
                    (!checks.probed || checks.verdict.result == HISTORY_LINEARIZABLE);
    journal->histories = by_model ? answers_summary(journal, &answers) : verdict_text(&checks);
}
