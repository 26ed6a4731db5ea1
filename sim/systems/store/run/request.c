#include "request.h"

#define RETRY_NS (200 * MS_NS)

static void on_response(struct task *task, void *data)
{
    struct store_request *request = data;
    struct journal *journal = request->timeline->journal;
    if (request->via != 0 && task->exit_code == 0) {
        request->via = 0;
        journal->stopping = true;
    } else if (request->via != 0) {
        engine_set(journal->engine, &request->due, journal_now(journal) + RETRY_NS);
    }
}

static void attempt(struct engine_event *event)
{
    struct store_request *request = container_of(event, struct store_request, due);
    struct timeline *t = request->timeline;
    if (request->via == 0) {
        return;
    }
    do {
        request->member = (request->member + 1) % t->member_count;
    } while ((request->via & bit(request->member)) == 0);
    const char *const words[] = {request->is_put ? "put" : "get", request->key,
                                 journal_text(t->journal, "%zu", ++request->attempts)};
    const struct task_start start = {.args = words,
                                     .arg_count = request->is_put ? 3 : 2,
                                     .observer = &request->client->observer,
                                     .ended = on_response,
                                     .data = request};
    (void)cluster_start_command(&t->cluster, request->task, bit(request->member), start);
}

struct store_request *store_request_new(struct timeline *t, const char *client)
{
    struct store_request *request = mem_alloc(t->mem, sizeof(*request));
    *request =
        (struct store_request){.timeline = t,
                               .task = task_new(t->client_host, client),
                               .client = call_log_client(&t->journal->calls, client, SOURCE_SETTLE),
                               .due = {.run = attempt, .kind = ENGINE_STEP}};
    return request;
}

bool store_request_repeat(const struct phase_host *host, struct store_request *request,
                          uint64_t via)
{
    struct journal *journal = host->timeline->journal;
    request->via = via;
    engine_set(journal->engine, &request->due, journal_now(journal));
    journal->stopping = false;
    phase_advance(host, journal_now(journal) + journal->oracle.bound_ns + OP_TIMEOUT_NS);
    bool has_succeeded = request->via == 0;
    request->via = 0;
    return has_succeeded;
}
