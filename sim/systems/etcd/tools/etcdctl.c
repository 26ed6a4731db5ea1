/* An instance of `tool: etcdctl` runs one random command after another until the timeline ends.
 * Commands that never exit by themselves get SIGTERM once they have done their work, so one that
 * is still running at the end of the run hangs. check/etcdctl.c checks what they have done. */
#include "etcdctl.h"
#include "base/duration.h"
#include "base/macros.h"
#include "base/text.h"
#include "scenario/target.h"
#include "target/target.h"

#define LOOK_NS     (200 * MS_NS)
#define PIECE_BYTES 65536 /* the simulator passes on a longer line in pieces */

/* Command lines ---------------------------------------------------------------------------------*/

void etcdctl_look_after(struct etcdctl *e, int64_t wait_ns)
{
    struct timeline *t = timeline_of(e);
    engine_set(t->engine, &e->look, journal_now(t->journal) + wait_ns);
}

void etcdctl_add(struct etcdctl *e, const char *format, ...)
{
    struct timeline *t = timeline_of(e);
    struct buf word = {.mem = t->mem};
    va_list args;
    va_start(args, format);
    buf_vprintf(&word, format, args);
    va_end(args);
    *PUSH(t, e->words) = journal_shared(t->journal, slice_str(buf_cstr(&word)));
    buf_fini(&word);
}

void etcdctl_begin(struct etcdctl *e, enum etcdctl_kind kind, enum call_method method,
                   const char *words)
{
    struct timeline *t = timeline_of(e);
    struct buf name = {.mem = t->mem};
    for (struct slice rest = slice_str(words); rest.len > 0;) {
        struct slice word = text_word(&rest);
        *PUSH(t, e->words) = journal_shared(t->journal, word);
        buf_printf(&name, "%s%.*s", name.len > 0 ? "-" : "", (int)word.len, (const char *)word.ptr);
    }
    e->command->kind = kind;
    e->command->method = method;
    e->command->name = journal_shared(t->journal, buf_slice(&name));
    e->command->limit_ns = kind <= COMMAND_INSPECT ? e->command->limit_ns : 0;
    buf_fini(&name);
}

void etcdctl_expect(struct etcdctl *e, const ProtobufCMessage *request)
{
    struct buf packed = {.mem = timeline_of(e)->journal->mem};
    pb_pack(request, &packed);
    (void)buf_cstr(&packed); /* an empty request needs an address too */
    e->command->request = buf_slice(&packed);
}

static void draw_line(struct etcdctl *e)
{
    static etcdctl_draw *const draws[ETCDCTL_USES] = {[ETCDCTL_PUT] = etcdctl_put,
                                                      [ETCDCTL_GET] = etcdctl_get,
                                                      [ETCDCTL_DEL] = etcdctl_del,
                                                      [ETCDCTL_TXN] = etcdctl_txn,
                                                      [ETCDCTL_COMPACTION] = etcdctl_compaction,
                                                      [ETCDCTL_LEASE] = etcdctl_lease,
                                                      [ETCDCTL_WATCH] = etcdctl_watch,
                                                      [ETCDCTL_LOCK] = etcdctl_lock,
                                                      [ETCDCTL_ELECT] = etcdctl_elect,
                                                      [ETCDCTL_STATUS] = etcdctl_status,
                                                      [ETCDCTL_MAINTENANCE] = etcdctl_maintenance,
                                                      [ETCDCTL_SNAPSHOT] = etcdctl_snapshot,
                                                      [ETCDCTL_MIRROR] = etcdctl_mirror,
                                                      [ETCDCTL_MISUSE] = etcdctl_misuse,
                                                      [ETCDCTL_AUTH] = etcdctl_auth};
    uint32_t uses = e->instance->app->uses != 0 ? e->instance->app->uses : ETCDCTL_USUAL;
    etcdctl_draw *draw = e->sequel;
    while (draw == NULL) {
        uint64_t use = rng_below(&e->rng, ETCDCTL_USES);
        draw = (uses >> use & 1) != 0 ? draws[use] : NULL;
    }
    e->sequel = NULL;
    draw(e);
}

/* Returns the command as a user would type it, with its input on the same line. */
static const char *line_of(struct etcdctl *e, const char *binary)
{
    struct timeline *t = timeline_of(e);
    struct buf typed = {.mem = t->mem};
    struct buf line = {.mem = t->mem};
    buf_add_str(&typed, strrchr(binary, '/') + 1);
    ARRAY_EACH (word, e->words) {
        buf_add_u8(&typed, ' ');
        text_shell_word(&typed, *word);
    }
    buf_add_str(&typed, e->instance->process.input.len > 0 ? " <<< " : "");
    buf_add_slice(&typed, e->instance->process.input);
    for (struct slice rest = buf_slice(&typed); rest.len > 0;) {
        text_printable(&line, slice_cut(&rest, '\n'));
        buf_add_str(&line, rest.len > 0 ? "\\n" : "");
    }
    const char *text = journal_shared(t->journal, buf_slice(&line));
    buf_fini(&typed);
    buf_fini(&line);
    return text;
}

static struct etcdctl_command *command_new(struct etcdctl *e)
{
    struct timeline *t = timeline_of(e);
    struct journal *journal = t->journal;
    struct etcdctl_command *c = mem_alloc(journal->mem, sizeof(*c));
    size_t endpoints = etcdctl_endpoint_count(e);
    bool has_password = e->instance->app->user != NULL;
    /* It dials and calls. A login may first try each endpoint. */
    int64_t timeouts = 2 + (has_password ? (int64_t)endpoints : 0);
    *c = (struct etcdctl_command){.endpoints = 1,
                                  .has_password = has_password,
                                  .has_other_endpoints = endpoints > 1,
                                  .limit_ns = timeouts * ETCDCTL_TIMEOUT_S * SEC_NS,
                                  .started_ns = journal_now(journal),
                                  .ended_ns = INT64_MAX,
                                  .printed.mem = journal->mem,
                                  .messages.mem = journal->mem};
    *PUSH(journal, journal->etcdctl_commands) = c;
    return c;
}

const char *etcdctl_endpoints(const struct etcdctl *e)
{
    const char *only = e->instance->process.endpoint;
    return only != NULL ? only : app_endpoints(timeline_of(e), &e->instance->spec->endpoints);
}

void etcdctl_pick_endpoint(struct etcdctl *e)
{
    struct slice urls = slice_str(etcdctl_endpoints(e));
    for (uint64_t skipped = rng_below(&e->rng, etcdctl_endpoint_count(e)); skipped > 0; skipped--) {
        (void)slice_cut(&urls, ',');
    }
    e->instance->process.endpoint = journal_shared(timeline_of(e)->journal, slice_cut(&urls, ','));
}

static bool has_simple_tokens(const struct etcdctl *e)
{
    const struct scenario *s = timeline_of(e)->s;
    const char *kind = member_flag(&s->members[0], &s->flags, "auth-token");
    return e->instance->app->user != NULL && (kind == NULL || strcmp(kind, "simple") == 0);
}

size_t etcdctl_endpoint_count(const struct etcdctl *e)
{
    const char *urls = etcdctl_endpoints(e);
    size_t count = 1;
    for (; *urls != '\0'; urls++) {
        count += *urls == ',';
    }
    return count;
}

const char *const *etcdctl_arguments(struct instance *instance)
{
    static const char *const formats[] = {"json", "simple", "fields", "protobuf", "table"};
    struct etcdctl *e = instance->etcdctl;
    struct app_process *process = &instance->process;
    struct timeline *t = timeline_of(e);
    const struct target *target = t->journal->options.target;
    struct arguments args = {0};
    if (t->journal->phase > RUN_TIMELINE) {
        return NULL;
    }
    process->endpoint = NULL;
    if (has_simple_tokens(e) && avoids(e, AVOID_TOKEN_ELSEWHERE)) {
        etcdctl_pick_endpoint(e);
    }
    e->previous = e->command;
    struct etcdctl_command *c = e->command = command_new(e);
    e->disk_before = machine_disk_totals(instance->machine);
    e->wanted = -1;
    e->words.count = 0;
    process->observer = etcdctl_record(instance, c);
    process->input = slice_str("");
    process->keeps_input_open = false;
    draw_line(e);

    bool is_offline = c->kind == COMMAND_INSPECT;
    *PUSH(t, args) =
        is_offline ? target_tool(target, TOOL_RESTORE, t->mem) : target_etcdctl(target, t->mem);
    *PUSH(t, args) = text_printf(t->journal->mem, "--write-out=%s", formats[c->format]);
    if (!is_offline) {
        *PUSH(t, args) = text_printf(t->journal->mem, "--dial-timeout=%ds", ETCDCTL_TIMEOUT_S);
        *PUSH(t, args) = text_printf(t->journal->mem, "--command-timeout=%ds", ETCDCTL_TIMEOUT_S);
    }
    if (!is_offline && c->has_password) {
        *PUSH(t, args) = text_printf(t->journal->mem, "--user=%s", instance->app->user);
    }
    ARRAY_EACH (word, e->words) {
        *PUSH(t, args) = *word;
    }
    *PUSH(t, args) = NULL;
    if (c->format != OUTPUT_JSON) {
        etcdctl_add(e, "%s", args.items[1]);
    }
    c->line = line_of(e, args.items[0]);
    journal_add_row(t->journal, ROW_STORY, instance->spec->name, c->line);
    return args.items;
}

/* A running command -----------------------------------------------------------------------------*/

static bool has_caught_up(struct etcdctl *e)
{
    const struct call_log *log = e->command->client->log;
    bool has = false;
    if (e->wanted < 0) {
        e->wanted = known_change(log, e->command->key, 1, INT64_MAX);
    }
    for (const struct call *call = NULL;
         !has && (call = etcdctl_next_call(e->command, call)) != NULL;) {
        const struct watched_span span = watched_span_of(log, call);
        has = span.created && span.through >= e->wanted;
    }
    return has;
}

/* True if the mirror has sent the changes that it had received when its watch had caught up. */
static bool has_mirrored(struct etcdctl *e)
{
    struct buf changes = {.mem = timeline_of(e)->mem};
    if (e->mirrored_bytes == SIZE_MAX && has_caught_up(e)) {
        mirror_add_received(e->command, &changes);
        e->mirrored_bytes = changes.len;
        buf_clear(&changes);
    }
    mirror_add_written(e->command, &changes);
    bool has = changes.len >= e->mirrored_bytes;
    buf_fini(&changes);
    return has;
}

static bool has_done_its_work(struct etcdctl *e)
{
    const struct etcdctl_command *c = e->command;
    if (c->kind == COMMAND_WATCH) {
        /* An interactive one waits for the next line, also if it has misread the last. */
        const struct slice messages = buf_slice(&c->messages);
        bool is_over = c->is_interactive && (text_find(messages, "watch was canceled") >= 0 ||
                                             text_find(messages, ETCDCTL_INVALID_LINE) >= 0 ||
                                             etcdctl_has_wrong_request(c, timeline_of(e)->mem));
        return is_over || has_caught_up(e);
    }
    if (c->kind == COMMAND_MIRROR) {
        return has_mirrored(e);
    }
    return c->printed.len > 0 || (c->kind == COMMAND_CLAIM && e->gives_up);
}

/* The signal comes one look later, so that the command can print what it has received. */
static void on_look(struct engine_event *event)
{
    struct etcdctl *e = container_of(event, struct etcdctl, look);
    struct etcdctl_command *c = e->command;
    if (!instance_runs(e->instance) || e->instance->doomed) {
        return;
    }
    if (c->due_ns != 0 && !e->instance->paused) {
        c->signaled = true;
        task_signal(e->instance->process.task, SIGNAL_STOP);
        return;
    }
    if (c->due_ns == 0 && has_done_its_work(e)) {
        c->due_ns = journal_now(timeline_of(e)->journal);
    }
    etcdctl_look_after(e, LOOK_NS);
}

/* True for a line that etcdctl writes to stderr, which arrives together with stdout. */
static bool is_message(const struct etcdctl_command *c, const char *line)
{
    static const char *const starts[] = {"{\"level\":", "Error: ", "watch was canceled",
                                         ETCDCTL_INVALID_LINE, "In etcd v3.6, the operation"};
    for (size_t i = 0; i < COUNT(starts); i++) {
        if (slice_starts_with(slice_str(line), starts[i])) {
            return true;
        }
    }
    return c->format == OUTPUT_JSON && *line != '{';
}

void etcdctl_read_line(struct instance *instance, const char *line)
{
    struct etcdctl_command *c = instance->etcdctl->command;
    bool continues = c->printed.len > 0 && c->printed.ptr[c->printed.len - 1] != '\n';
    if (!continues && is_message(c, line)) {
        buf_printf(&c->messages, "%s\n", line);
        return;
    }
    size_t len = strlen(line);
    buf_add_str(&c->printed, line);
    buf_add_str(&c->printed, len == PIECE_BYTES && line[len - 1] != '}' ? "" : "\n");
}

void etcdctl_note_pause(struct instance *instance)
{
    instance->etcdctl->command->disturbed = true;
}

int64_t etcdctl_ended(struct instance *instance)
{
    struct etcdctl *e = instance->etcdctl;
    struct app_process *process = &instance->process;
    struct journal *journal = process->timeline->journal;
    struct etcdctl_command *c = e->command;
    const struct disk_totals disk = machine_disk_totals(instance->machine);
    engine_cancel(journal->engine, &e->look);
    c->met_disk_error =
        disk.failures > e->disk_before.failures || disk.refusals > e->disk_before.refusals;
    c->left_failed_pages = disk.failed_pages > e->disk_before.failed_pages;
    c->ended_ns = journal_now(journal);
    c->code = app_process_code(process);
    c->due_ns = instance->doomed ? 0 : c->due_ns;
    c->signaled = c->signaled || instance->doomed;
    c->disturbed = c->disturbed || process->view->clock_changed;
    if (c->kind == COMMAND_RENEWAL && !c->signaled) {
        c->due_ns = c->ended_ns;
    }
    if (process->panic.len > 0 || process->crash.signal != 0) {
        c->panic = text_copy(journal->mem, app_process_tail(process));
    }
    if (e->follow_up != NULL) {
        e->follow_up(e);
        e->follow_up = NULL;
    }
    return e->sequel != NULL ? 0 : rng_range(&e->rng, 100 * MS_NS, 1500 * MS_NS);
}

const struct etcdctl_command *etcdctl_last(const struct instance *instance)
{
    return instance->etcdctl->command;
}

void etcdctl_make(struct instance *instance)
{
    struct timeline *t = instance->process.timeline;
    instance->etcdctl = mem_alloc(t->mem, sizeof(*instance->etcdctl));
    *instance->etcdctl =
        (struct etcdctl){.instance = instance,
                         .rng = engine_rng(t->engine, instance->app->name, instance->spec->number),
                         .look = {.run = on_look, .kind = ENGINE_STEP}};
}
