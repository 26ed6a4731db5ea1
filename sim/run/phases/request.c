#include "phases/request.h"

#include "base/macros.h"
#include "base/text.h"
#include "journal/command.h"
#include "phases/phases.h"

#define RETRY_NS  (200 * MS_NS)
#define WORDS_MAX 8

static void on_response(struct task *task, void *data)
{
    struct final_request *request = data;
    struct journal *journal = request->timeline->journal;
    /* A removal is refused if an earlier attempt has taken effect. */
    bool is_gone = request->kind == FINAL_REMOVE && !config_has(&journal->newest, request->removed);
    if (request->via != 0 && (task->exit_code == 0 || request->is_single || is_gone)) {
        request->via = 0;
        request->over_ns = journal_now(journal);
        journal->stopping = true;
    } else if (request->via != 0) {
        const struct call *last = command_calls(request->client).last;
        request->failures++;
        request->was_refused =
            last != NULL && last->end == CALL_END_ERROR && last->status == GRPC_FAILED_PRECONDITION;
        request->error =
            text_copy_slice(journal->mem, last_lines_of(task_output(task, ENV_STDERR), 1));
        engine_set(journal->engine, &request->due, journal_now(journal) + RETRY_NS);
    }
}

/* Writes the command line of the next attempt, and returns the number of its words. */
static size_t write_command(const struct final_request *request, const char **words)
{
    struct timeline *t = request->timeline;
    struct journal *journal = t->journal;
    const struct member_view *m = &journal->members[request->member];
    const bool is_put = request->kind == FINAL_PUT || journal->system->has_only_keys;
    size_t count = 0;
    switch (request->kind) {
    case FINAL_WRITE:
    case FINAL_PUT:
        words[count++] = is_put ? "put" : "del";
        words[count++] = request->key;
        if (is_put) {
            words[count++] = text_printf(journal->mem, "%zu", request->attempts);
        }
        break;
    case FINAL_READ:
        words[count++] = "get";
        words[count++] = request->key;
        break;
    case FINAL_READ_ALL: count = settle_read_command(t, words); break;
    case FINAL_READ_PREFIX:
        words[count++] = "get";
        words[count++] = "--prefix";
        words[count++] = "--";
        words[count++] = request->key;
        break;
    case FINAL_COMPACT:
        words[count++] = "compaction";
        words[count++] = request->key;
        break;
    case FINAL_CHANGE:
        words[count++] = "member";
        words[count++] = "update";
        words[count++] = text_printf(journal->mem, "%llx", (unsigned long long)m->id);
        words[count++] = text_printf(journal->mem, "--peer-urls=%s", settle_peer_url(t, m));
        break;
    case FINAL_REMOVE:
        words[count++] = "member";
        words[count++] = "remove";
        words[count++] = text_printf(journal->mem, "%llx", (unsigned long long)request->removed);
        break;
    }
    return count;
}

static void attempt(struct engine_event *event)
{
    struct final_request *request = container_of(event, struct final_request, due);
    struct timeline *t = request->timeline;
    const char *words[WORDS_MAX];
    size_t count = 0;
    if (request->via == 0) {
        return;
    }
    do {
        request->member = (request->member + 1) % t->member_count;
    } while ((request->via & bit(request->member)) == 0);
    request->attempts++;
    /* It begins with the password that the settle phase has found. */
    const char *password = root_password(
        &t->journal->calls, MAX(t->settle_tries, (size_t)1) - 1 + request->failures, t->mem);
    if (password != NULL) {
        words[count++] = text_printf(t->journal->mem, "--user=root:%s", password);
    }
    count += write_command(request, words + count);
    const struct task_start start = {.args = words,
                                     .arg_count = count,
                                     .observer = &request->client->observer,
                                     .ended = on_response,
                                     .data = request};
    (void)cluster_start_command(&t->cluster, request->task, bit(request->member), start);
}

struct final_request *final_request_new(struct timeline *t, const char *client)
{
    /* The checkers of stores take the reads of the audit for those of all keys. */
    enum call_source source = t->journal->system->has_revisions ? SOURCE_AUDIT : SOURCE_SETTLE;
    struct final_request *request = mem_alloc(t->mem, sizeof(*request));
    *request = (struct final_request){.timeline = t,
                                      .task = task_new(t->client_host, client),
                                      .client = call_log_client(&t->journal->calls, client, source),
                                      .due = {.run = attempt, .kind = ENGINE_STEP}};
    return request;
}

void final_request_begin(struct final_request *request, uint64_t via)
{
    struct journal *journal = request->timeline->journal;
    request->via = via;
    request->error = NULL;
    request->was_refused = false;
    engine_set(journal->engine, &request->due, journal_now(journal));
}

bool final_request_await(const struct phase_host *host, struct final_request *request,
                         int64_t until_ns)
{
    struct timeline *t = host->timeline;
    while (request->via != 0 && journal_now(t->journal) < until_ns && journal_goes_on(t->journal) &&
           t->platform->trouble == NULL) {
        t->journal->stopping = false;
        phase_advance(host, until_ns);
    }
    bool is_over = request->via == 0;
    request->via = 0;
    return is_over;
}

bool final_request_repeat(const struct phase_host *host, struct final_request *request,
                          uint64_t via)
{
    const struct timeline *t = host->timeline;
    final_request_begin(request, via);
    return final_request_await(host, request, journal_now(t->journal) + final_request_limit_ns(t));
}

int64_t final_request_limit_ns(const struct timeline *t)
{
    const struct prediction *oracle = &t->journal->oracle;
    if (t->journal->system->declares_recovery_time) {
        return oracle->bound_ns + OP_TIMEOUT_NS;
    }
    return MAX(settle_limit_ns(t),
               2 * (oracle_election_limit_ns(&oracle->timeouts) + OP_TIMEOUT_NS));
}
