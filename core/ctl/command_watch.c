/* The command watch: prints events, from one watch or, interactively, from any number. For each
 * event it may run a command. */
#include "base/assert.h"
#include "base/fmt.h"
#include "base/text.h"
#include "client/watcher.h"
#include "private.h"
#include "text.h"
#include "words.h"

/* Number of responses that may wait until the commands for earlier events have ended. At this
 * number, reading from the server stops. */
#define ITEMS_MAX  64
#define LINE_BYTES ((size_t)1024 * 1024)

#define NO_KEY     "bad number of arguments"
#define TWO_KEYS   "bad number of arguments (found conflicting environment key)"
#define NO_EXEC    "bad number of arguments (found separator --, but no commands)"
#define BOTH_ENDS  "`range_end` and `--prefix` are mutually exclusive"

struct job {
    struct ctl *ctl;
    struct client_watcher *watcher;
    struct list shown;
    const char *key; /* key from the environment variable ETCDCTL_WATCH_KEY; NULL: it is not set */
    const char *range_end;
    struct buf line; /* interactive input that does not end with a newline yet */
    bool paused;
};

/* A response of the server that was not printed yet, or for whose events commands still have to
 * run. */
struct item {
    struct list link;
    /* Response to print; NULL: the watch has ended without one. */
    Etcdserverpb__WatchResponse *response;
    char *error; /* error text of the end of the watch; NULL: the watch has not ended */
    bool printed;
    size_t event; /* index of the next event for which the command is run */
};

struct shown {
    struct list link;
    struct job *job;
    struct client_watch watch;
    struct words words; /* in an interactive session: the words of the line that began the watch */
    const char *const *exec; /* command to run for each event, and its arguments */
    size_t exec_count;
    struct env_command command;
    struct list items;
    size_t item_count;
};

/* The arguments of a watch command. */
struct plan {
    const char *key;
    const char *range_end;
    const char *const *exec;
    size_t exec_count;
};

static void item_free(struct shown *shown, struct item *item)
{
    struct mem *mem = shown->job->ctl->mem;
    list_remove(&item->link);
    shown->item_count--;
    pb_free(mem, item->response != NULL ? &item->response->base : NULL);
    mem_free(mem, item->error);
    mem_free(mem, item);
}

static void shown_free(struct shown *shown)
{
    while (!list_empty(&shown->items)) {
        item_free(shown, container_of(shown->items.next, struct item, link));
    }
    list_remove(&shown->link);
    ctl_words_fini(&shown->words);
    mem_free(shown->job->ctl->mem, shown);
}

static void job_fini(struct ctl *ctl)
{
    struct job *job = ctl->job;
    if (job->watcher != NULL) {
        client_watcher_free(job->watcher);
    }
    while (!list_empty(&job->shown)) {
        shown_free(container_of(job->shown.next, struct shown, link));
    }
    buf_fini(&job->line);
    mem_free(ctl->mem, job);
}

/* Commands ------------------------------------------------------------------------------------- */

/* Ends the program because the command that was run for an event has failed; `why` is the
 * reason. */
static void fail_command(const struct shown *shown, struct buf *why)
{
    struct ctl *ctl = shown->job->ctl;
    struct buf text;
    buf_init(&text, ctl->mem);
    for (size_t i = 0; i < shown->exec_count; i++) {
        buf_add_str(&text, i > 0 ? " " : "");
        text_quote(&text, slice_str(shown->exec[i]));
    }
    ctl_warn(ctl, "command [%s] error (%s)\n", buf_cstr(&text), buf_cstr(why));
    buf_fini(&text);
    ctl_exit(ctl, EXIT_ERROR);
}

static void go_on(struct shown *shown);

static void command_done(struct env_command *command, int code, int signal)
{
    struct shown *shown = command->data;
    struct buf why;
    if (shown->job->ctl->exiting) {
        return;
    }
    if (code == 0 && signal == 0) {
        go_on(shown);
        return;
    }
    buf_init(&why, shown->job->ctl->mem);
    exec_end_text(&why, code, signal);
    fail_command(shown, &why);
    buf_fini(&why);
}

/* Runs the user's command for this event. Returns false after ending the program. */
static bool run_command(struct shown *shown, const Etcdserverpb__WatchResponse *response,
                        const Mvccpb__Event *event)
{
    struct ctl *ctl = shown->job->ctl;
    bool put = event->type == MVCCPB__EVENT__EVENT_TYPE__PUT;
    int64_t at = response->header != NULL ? response->header->revision : 0;
    char revision[24];
    struct buf key;
    struct buf value;
    buf_init(&key, ctl->mem);
    buf_init(&value, ctl->mem);
    fmt(revision, sizeof(revision), "%lld", (long long)at);
    text_quote(&key, pb_slice(event->kv->key));
    text_quote(&value, pb_slice(event->kv->value));
    const struct env_var vars[] = {{"ETCD_WATCH_REVISION", revision},
                                   {"ETCD_WATCH_EVENT_TYPE", put ? "\"PUT\"" : "\"DELETE\""},
                                   {"ETCD_WATCH_KEY", buf_cstr(&key)},
                                   {"ETCD_WATCH_VALUE", buf_cstr(&value)}};
    shown->command.done = command_done;
    shown->command.data = shown;
    int err = env_run(ctl->env, &shown->command, shown->exec, shown->exec_count, vars, 4);
    buf_fini(&key);
    buf_fini(&value);
    if (err != 0) {
        struct buf why;
        buf_init(&why, ctl->mem);
        exec_error_text(&why, shown->exec[0], err);
        fail_command(shown, &why);
        buf_fini(&why);
    }
    return err == 0;
}

/* Responses ------------------------------------------------------------------------------------ */

/* Prints a response, or the error that ended the watch. Returns false if the program has ended. */
static bool print_item(struct ctl *ctl, const struct item *item)
{
    const Etcdserverpb__WatchResponse *response = item->response;
    if (item->error != NULL) {
        ctl_warn(ctl, "watch was canceled (%s)\n", item->error);
    } else if (response->n_events == 0 && response->header != NULL) {
        ctl_printf(ctl, "progress notify: %lld\n", (long long)response->header->revision);
    }
    return print_watch(ctl, response);
}

static void pause(struct job *job, bool on)
{
    if (job->paused != on) {
        job->paused = on;
        client_watcher_pause(job->watcher, on);
    }
}

static void end_shown(struct shown *shown)
{
    struct ctl *ctl = shown->job->ctl;
    shown_free(shown);
    if (!flag_bool(&ctl->flags, F_INTERACTIVE)) {
        ctl_fail(ctl, EXIT_INTERRUPTED, "watch is canceled by the server");
    }
}

/* Prints the waiting responses in order. After each, runs the user's command for its events. */
static void go_on(struct shown *shown)
{
    while (!list_empty(&shown->items) && shown->command.impl == NULL) {
        struct item *item = container_of(shown->items.next, struct item, link);
        const Etcdserverpb__WatchResponse *response = item->response;
        if (!item->printed && !print_item(shown->job->ctl, item)) {
            return;
        }
        item->printed = true;
        if (shown->exec_count > 0 && response != NULL && item->event < response->n_events) {
            if (!run_command(shown, response, response->events[item->event++])) {
                return;
            }
            continue;
        }
        bool over = item->error != NULL;
        item_free(shown, item);
        if (over) {
            end_shown(shown);
            return;
        }
    }
    pause(shown->job, shown->item_count > ITEMS_MAX);
}

/* Adds a copy of the response to those that wait, because commands for earlier events may still
 * run. */
static void add_item(struct shown *shown, const Etcdserverpb__WatchResponse *response,
                     struct slice error)
{
    struct mem *mem = shown->job->ctl->mem;
    struct item *item = mem_zalloc(mem, 1, sizeof(*item));
    if (response != NULL) {
        ProtobufCMessage *copy = NULL;
        struct buf bytes;
        buf_init(&bytes, mem);
        pb_pack(&response->base, &bytes);
        int err = pb_unpack(mem, response->base.descriptor, buf_slice(&bytes), &pb_limits_response,
                            &copy);
        ASSERT(err == 0);
        item->response = (Etcdserverpb__WatchResponse *)copy;
        buf_fini(&bytes);
    }
    if (error.ptr != NULL) {
        item->error = text_copy_slice(mem, error);
    }
    list_push_back(&shown->items, &item->link);
    shown->item_count++;
    go_on(shown);
}

static void received(struct client_watch *watch, const Etcdserverpb__WatchResponse *response)
{
    struct shown *shown = watch->data;
    if (!shown->job->ctl->exiting) {
        add_item(shown, response, slice_of(NULL, 0));
    }
}

static void ended(struct client_watch *watch, struct slice text,
                  const Etcdserverpb__WatchResponse *last)
{
    struct shown *shown = watch->data;
    if (!shown->job->ctl->exiting) {
        add_item(shown, last, text);
    }
}

/* The command line ----------------------------------------------------------------------------- */

/* Reads the arguments into *plan. Returns an error text; NULL: they are valid. */
static const char *read_plan(const struct job *job, const struct flags *flags, struct plan *plan)
{
    size_t count = flags->args_before;
    *plan = (struct plan){.exec = flags->args + count, .exec_count = flags->arg_count - count};
    if (flags->separated && plan->exec_count == 0) {
        return NO_EXEC;
    }
    if (job->key != NULL) {
        plan->key = job->key;
        plan->range_end = job->range_end;
        return count > 0 ? TWO_KEYS : NULL;
    }
    plan->key = count > 0 ? flags->args[0] : NULL;
    /* As in etcdctl, range_end is ignored if there is a third argument. */
    plan->range_end = count == 2 ? flags->args[1] : NULL;
    return plan->key == NULL ? NO_KEY : NULL;
}

/* Begins the watch that is described by `plan`. The watch takes ownership of the words, if there
 * are any. */
static void begin(struct job *job, const struct flags *flags, const struct plan *plan,
                  const struct words *words)
{
    struct ctl *ctl = job->ctl;
    struct shown *shown = mem_zalloc(ctl->mem, 1, sizeof(*shown));
    Etcdserverpb__WatchCreateRequest request;
    uint8_t *end = mem_alloc(ctl->mem, strlen(plan->key) + 1);
    shown->job = job;
    shown->words = *words;
    shown->exec = plan->exec;
    shown->exec_count = plan->exec_count;
    shown->watch.received = received;
    shown->watch.ended = ended;
    shown->watch.data = shown;
    list_init(&shown->items);
    list_push_back(&job->shown, &shown->link);
    etcdserverpb__watch_create_request__init(&request);
    ctl_range(plan->key, plan->range_end, flag_bool(flags, F_PREFIX), false, &request.key,
              &request.range_end, end);
    request.start_revision = flag_number(flags, F_WATCH_REV);
    request.prev_kv = flag_bool(flags, F_PREV_KV);
    request.progress_notify = flag_bool(flags, F_PROGRESS_NOTIFY);
    client_watch_begin(job->watcher, &shown->watch, &request);
    mem_free(ctl->mem, end);
}

/* Handles "watch …" of an interactive session. Returns false after ending the program. */
static bool watch_line(struct job *job, struct slice line, struct words *words)
{
    struct ctl *ctl = job->ctl;
    struct flags flags;
    struct plan plan;
    bool running = true;
    if (words->count < 2 && job->key == NULL) {
        ctl_warn(ctl, "Invalid command %.*s (command type or key is not provided)\n", (int)line.len,
                 (const char *)line.ptr);
        return true;
    }
    flags_init(&flags, ctl->mem);
    flags.only_local = true;
    bool parsed = flags_parse(&flags, words->at + 1, words->count - 1, 0,
                              command_flags(ctl->command, ctl->minor)) == 0;
    const char *error = parsed ? read_plan(job, &flags, &plan) : buf_cstr(&flags.error);
    if (!parsed || error != NULL) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "%s", error);
        running = false;
    } else if (plan.range_end != NULL && flag_bool(&flags, F_PREFIX)) {
        ctl_warn(ctl, "Invalid command %.*s (%s)\n", (int)line.len, (const char *)line.ptr,
                 BOTH_ENDS);
    } else {
        /* The arguments of the command point to the words of the line, which the watch keeps, and
         * not to the flags, which are freed here. */
        plan.exec = words->at + (words->count - plan.exec_count);
        begin(job, &flags, &plan, words);
        *words = (struct words){.text = {.mem = ctl->mem}};
    }
    flags_fini(&flags);
    return running;
}

/* Handles a line of an interactive session. Returns false after ending the program. */
static bool take_line(struct job *job, struct slice line)
{
    struct ctl *ctl = job->ctl;
    struct words words;
    bool running = true;
    if (ctl_words_split(line, ctl->mem, &words) != 0) {
        ctl_fail(ctl, EXIT_INPUT, "a quoted word does not end, or has an unknown escape");
        running = false;
    } else if (words.count == 0) {
        ctl_warn(ctl, "Invalid command: %.*s (watch and progress supported)\n", (int)line.len,
                 (const char *)line.ptr);
    } else if (strcmp(words.at[0], "watch") == 0) {
        running = watch_line(job, line, &words);
    } else if (strcmp(words.at[0], "progress") == 0) {
        client_watcher_ask_progress(job->watcher);
    } else {
        ctl_warn(ctl, "Invalid command %.*s (only support watch)\n", (int)line.len,
                 (const char *)line.ptr);
    }
    ctl_words_fini(&words);
    return running;
}

static void input(struct env_input *input, struct slice bytes, bool end)
{
    struct ctl *ctl = input->data;
    struct job *job = ctl->job;
    if (ctl->exiting) {
        return;
    }
    buf_add_slice(&job->line, bytes);
    struct slice rest = buf_slice(&job->line);
    for (ptrdiff_t at = slice_find(rest, '\n'); at >= 0; at = slice_find(rest, '\n')) {
        if (!take_line(job, slice_of(rest.ptr, (size_t)at))) {
            return;
        }
        rest = slice_from(rest, (size_t)at + 1);
    }
    buf_consume(&job->line, job->line.len - rest.len);
    if (end || job->line.len > LINE_BYTES) {
        ctl_fail(ctl, EXIT_INPUT, "Error reading watch request line: %s",
                 end ? "EOF" : "the line is too long");
    }
}

/* Returns the value of an environment variable; NULL if it is empty or not set. */
static const char *variable(const struct ctl *ctl, const char *name)
{
    const char *value = env_var(ctl->env, name);
    return value != NULL && *value != '\0' ? value : NULL;
}

static bool connect(struct job *job)
{
    struct ctl *ctl = job->ctl;
    const struct flags *flags = &ctl->flags;
    if (print_check_format(ctl) != 0) {
        return false;
    }
    struct session *session = ctl_session(ctl, flags->endpoints, flags->endpoint_count);
    if (session == NULL) {
        return false;
    }
    job->watcher = client_watcher_new(session->client, true);
    return true;
}

void command_watch(struct ctl *ctl)
{
    const struct flags *flags = &ctl->flags;
    struct job *job = mem_zalloc(ctl->mem, 1, sizeof(*job));
    struct plan plan;
    job->ctl = ctl;
    job->key = variable(ctl, "ETCDCTL_WATCH_KEY");
    job->range_end = variable(ctl, "ETCDCTL_WATCH_RANGE_END");
    list_init(&job->shown);
    buf_init(&job->line, ctl->mem);
    ctl->job = job;
    ctl->job_fini = job_fini;
    if (job->key == NULL && job->range_end != NULL) {
        ctl_fail(ctl, EXIT_ARGUMENTS,
                 "ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END=\"%s\"",
                 job->range_end);
        return;
    }
    if (flag_bool(flags, F_INTERACTIVE)) {
        if (connect(job)) {
            ctl->input.read = input;
            ctl->input.data = ctl;
            ctl_read_input(ctl, &ctl->input);
        }
        return;
    }
    const char *error = read_plan(job, flags, &plan);
    if (error == NULL && plan.range_end != NULL && flag_bool(flags, F_PREFIX)) {
        error = BOTH_ENDS;
    }
    if (error != NULL) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "%s", error);
    } else if (connect(job)) {
        const struct words none = {.text = {.mem = ctl->mem}};
        begin(job, flags, &plan, &none);
    }
}
