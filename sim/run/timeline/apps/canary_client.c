#include "canary_client.h"

#include "base/assert.h"
#include "base/duration.h"
#include "base/macros.h"
#include "base/text.h"
#include "http1/client.h"
#include "scenario/check_script.h"

#define TIMEOUT_NS     (10 * SEC_NS)
#define BODY_BYTES_MAX ((size_t)16 << 20)
#define SHOWN_BYTES    200 /* of a body or a line */

static struct timeline *timeline_of(const struct canary_client *client)
{
    return client->instance->process.timeline;
}

void canary_client_cancel(struct canary_client *client)
{
    struct timeline *t = timeline_of(client);
    client->is_open = false;
    engine_cancel(t->engine, &client->timeout);
    pod_network_of(t->platform)->close(&client->stream);
    task_signal(client->stream.task, SIGNAL_KILL);
    if (client->http != NULL) {
        http1_client_free(client->http);
        client->http = NULL;
    }
}

static void finish(struct canary_client *client, const char *failure)
{
    if (client->is_open && timeline_of(client)->journal->phase != RUN_OVER) {
        canary_client_cancel(client);
        client->done(client, failure);
    }
}

/* Adds the beginning of what the service or the command has said, as one line. */
static void fail(struct canary_client *client, const char *what, struct slice said)
{
    struct timeline *t = timeline_of(client);
    struct buf words = {.mem = t->mem};
    struct buf line = {.mem = t->mem};
    said = text_trim(said);
    size_t len = MIN(said.len, SHOWN_BYTES);
    while (len < said.len && len > 0 && (said.ptr[len] & 0xC0) == 0x80) {
        len--; /* to the start of a UTF-8 character */
    }
    for (size_t i = 0; i < len; i++) {
        buf_add_u8(&words,
                   said.ptr[i] != '\0' && strchr("\t\r\n", said.ptr[i]) ? ' ' : said.ptr[i]);
    }
    buf_printf(&line, "%s%s", what, len > 0 ? ": " : "");
    text_printable(&line, buf_slice(&words));
    buf_add_str(&line, len < said.len ? " ..." : "");
    const char *failure = journal_shared(t->journal, buf_slice(&line));
    buf_fini(&words);
    buf_fini(&line);
    finish(client, failure);
}

static void fail_with_number(struct canary_client *client, const char *what, int number,
                             struct slice said)
{
    char *text = text_printf(timeline_of(client)->mem, "%s %d", what, number);
    fail(client, text, said);
    mem_free(timeline_of(client)->mem, text);
}

static void on_timeout(struct engine_event *event)
{
    struct canary_client *client = container_of(event, struct canary_client, timeout);
    if (client->canary->port != 0) {
        finish(client, "no response within 10s");
    } else {
        fail(client, "no exit within 10s", buf_slice(&client->text));
    }
}

/* HTTP ------------------------------------------------------------------------------------------*/

static void on_opened(struct run_stream *stream)
{
    struct canary_client *client = container_of(stream, struct canary_client, stream);
    pod_network_of(timeline_of(client)->platform)->write(stream, buf_slice(&client->text));
}

/* A redirect shows nothing about the page to which it leads. */
static void take_response(struct canary_client *client)
{
    const int status = http1_client_status(client->http);
    if (status >= 200 && status < 300) {
        finish(client, NULL);
    } else {
        fail_with_number(client, "HTTP status", status, http1_client_body(client->http));
    }
}

static void on_received(struct run_stream *stream, struct slice bytes)
{
    struct canary_client *client = container_of(stream, struct canary_client, stream);
    const int err = http1_client_recv(client->http, bytes);
    if (http1_client_done(client->http)) {
        take_response(client);
    } else if (err == ERR_LIMIT) {
        finish(client, "the response has more than 8 KiB of headers, or a body above 16 MiB");
    } else if (err != 0) {
        fail(client, "the response is not plain HTTP/1", bytes);
    }
}

static void on_closed(struct run_stream *stream, int err)
{
    struct canary_client *client = container_of(stream, struct canary_client, stream);
    if (err != ERR_EOF) {
        finish(client, err_text(err));
    } else if (http1_client_eof(client->http) != 0) {
        finish(client, "connection closed without a whole response");
    } else {
        take_response(client);
    }
}

/* Commands --------------------------------------------------------------------------------------*/

static void on_printed(struct task *task, struct slice line, void *data)
{
    struct canary_client *client = data;
    (void)task;
    if (text_trim(line).len > 0) {
        buf_clear(&client->text);
        buf_add_slice(&client->text, line);
    }
}

/* The checkers do not get the command's calls to members. */
static void on_reported(struct task *task, const struct task_report *report, void *data)
{
    (void)task;
    timeline_of(data)->journal->lacks_app_calls |= report->kind == REPORT_REQUEST;
}

static void on_exited(struct task *task, void *data)
{
    struct canary_client *client = data;
    if (!client->is_open) {
        return;
    }
    if (task->exit_code == 0) {
        finish(client, NULL);
    } else if (task->exit_code > 0) {
        fail_with_number(client, "exit code", task->exit_code, buf_slice(&client->text));
    } else {
        fail_with_number(client, "signal", -task->exit_code, buf_slice(&client->text));
    }
}

static void prepare_command(struct canary_client *client)
{
    struct timeline *t = timeline_of(client);
    const struct tls_files *tls = &t->platform->client_files;
    client->args = check_script_arguments(slice_str(client->canary->request), t->mem);
    *PUSH(t, client->vars) = (struct env_var){"QUORATE_HOST", client->instance->machine->address};
    *PUSH(t, client->vars) = (struct env_var){
        "QUORATE_INSTANCE", text_printf(t->mem, "%zu", client->instance->spec->number)};
    *PUSH(t, client->vars) = (struct env_var){"QUORATE_DIR", TASK_OWN_DIR};
    *PUSH(t, client->vars) = (struct env_var){"ETCDCTL_ENDPOINTS", app_endpoints(t, NULL)};
    *PUSH(t, client->vars) = (struct env_var){"PYTHONUNBUFFERED", "1"};
    if (tls->key != NULL) {
        *PUSH(t, client->vars) = (struct env_var){"ETCDCTL_CACERT", tls->authorities};
        *PUSH(t, client->vars) = (struct env_var){"ETCDCTL_CERT", tls->certificate};
        *PUSH(t, client->vars) = (struct env_var){"ETCDCTL_KEY", tls->key};
    }
    for (size_t i = 0; i < t->s->app_count; i++) {
        *PUSH(t, client->vars) = app_hosts_var(t, &t->s->apps[i]);
    }
}

static void start_command(struct canary_client *client)
{
    if (client->args == NULL) {
        prepare_command(client);
    }
    struct task_start start = {.external = true,
                               .args = client->args,
                               .vars = client->vars.items,
                               .var_count = client->vars.count,
                               .printed = on_printed,
                               .reported = on_reported,
                               .ended = on_exited,
                               .data = client};
    while (client->args[start.arg_count] != NULL) {
        start.arg_count++;
    }
    buf_clear(&client->text);
    const bool has_started = task_start(client->stream.task, &start);
    ASSERT(has_started);
}

/* Tries -----------------------------------------------------------------------------------------*/

void canary_client_init(struct canary_client *client, const struct canary *canary,
                        struct instance *instance, struct machine *machine,
                        void (*done)(struct canary_client *client, const char *failure))
{
    struct mem *mem = instance->process.timeline->mem;
    struct task *task = task_new(machine, text_printf(mem, "canary of %s", instance->spec->name));
    *client = (struct canary_client){.canary = canary,
                                     .instance = instance,
                                     .done = done,
                                     .timeout = {.run = on_timeout, .kind = ENGINE_STEP},
                                     .stream = {task, on_opened, on_received, on_closed, NULL},
                                     .text.mem = mem};
    if (canary->port != 0) {
        const char *host = text_printf(mem, "%s:%d", instance->machine->address, canary->port);
        http1_request_write(&client->text, "GET", slice_str(canary->path), slice_str(host), NULL,
                            slice_str(""));
    }
}

void canary_client_start(struct canary_client *client)
{
    struct timeline *t = timeline_of(client);
    client->is_open = true;
    engine_set(t->engine, &client->timeout, journal_now(t->journal) + TIMEOUT_NS);
    if (client->canary->port == 0) {
        start_command(client);
        return;
    }
    client->http = http1_client_new(t->mem, BODY_BYTES_MAX);
    pod_network_of(t->platform)
        ->connect(&client->stream, client->instance->machine->address, client->canary->port);
}
