/* The clients of `probe`, and the requests that all clients print. */
#include "impl.h"

#include "base/assert.h"
#include "base/duration.h"
#include "base/fmt.h"
#include "base/hash.h"

static void probe_make(struct timeline *t, const char *kind, enum service service,
                       int64_t interval_ns)
{
    if (interval_ns == 0) {
        return;
    }
    struct probe *probe = &t->probes[t->probe_count];
    *probe = (struct probe){.timeline = t, .kind = kind, .service = service};
    probe->interval_ns = interval_ns;
    probe->name = journal_text(t->journal, "probe-%s", kind);
    /* The addresses of clients must differ from those of members. Members have addresses below
     * 10.0, unless the scenario sets others. */
    const char *address = journal_text(t->journal, "10.255.0.%d", (int)t->probe_count + 2);
    probe->node = task_new(machine_new(t->platform, probe->name, address), probe->name);
    t->probe_count++;
}

void probes_make(struct timeline *t)
{
    const struct probe_spec *spec = &t->s->probe;
    probe_make(t, "put", SERVICE_WRITES, spec->put_ns);
    probe_make(t, "get", SERVICE_LINEARIZABLE, spec->get_ns);
    probe_make(t, "get-serializable", SERVICE_SERIALIZABLE, spec->serializable_ns);
}

const char *client_timeout_flag(struct timeline *t, int64_t given_ns)
{
    int64_t timeout_ns = OP_TIMEOUT_NS;
    for (size_t i = 0; i < t->s->interval_count; i++) {
        for (size_t service = 0; service < SERVICE_COUNT; service++) {
            int64_t limit_ns = t->s->intervals[i].limit_ns[service];
            timeout_ns = limit_ns > timeout_ns ? limit_ns : timeout_ns;
        }
    }
    return journal_text(t->journal, "--timeout-ns=%lld",
                        (long long)(given_ns > 0 ? given_ns : timeout_ns));
}

static const char *endpoints_flag(struct timeline *t, enum service service)
{
    struct buf endpoints;
    buf_init(&endpoints, t->mem);
    for (size_t i = 0; i < t->member_count; i++) {
        if (t->members[i].spec->startable &&
            (service == SERVICE_SERIALIZABLE || !t->members[i].view->left_out)) {
            buf_printf(&endpoints, "%s%s",
                       endpoints.len > 0 ? "," : "--endpoints=", t->members[i].spec->client_url);
        }
    }
    return buf_cstr(&endpoints);
}

void probes_begin(struct timeline *t)
{
    for (size_t i = 0; i < t->probe_count; i++) {
        struct probe *probe = &t->probes[i];
        const char *args[] = {
            "load",
            journal_text(t->journal, "--kind=%s", probe->kind),
            journal_text(t->journal, "--name=%s", probe->name),
            "--key=probe",
            client_timeout_flag(t, 0),
            journal_text(t->journal, "--interval-ns=%lld", (long long)probe->interval_ns),
            endpoints_flag(t, probe->service),
        };
        struct task_start start = {
            .program = &load_program,
            .args = args,
            .arg_count = sizeof(args) / sizeof(args[0]),
            .observer = &call_log_client(&t->journal->calls, probe->name, SOURCE_PROBE)->observer,
            .printed = probes_output,
            .data = t};
        bool started = task_start(probe->node, &start);
        ASSERT(started);
    }
}

void probes_end(struct timeline *t)
{
    for (size_t i = 0; i < t->probe_count; i++) {
        task_signal(t->probes[i].node, SIGNAL_KILL);
    }
}

static enum service service_of(struct slice kind)
{
    if (slice_eq_str(kind, "put") || slice_eq_str(kind, "delete") || slice_eq_str(kind, "clear") ||
        slice_eq_str(kind, "txn")) {
        return SERVICE_WRITES;
    }
    if (slice_eq_str(kind, "get") || slice_eq_str(kind, "list")) {
        return SERVICE_LINEARIZABLE;
    }
    return slice_eq_str(kind, "get-serializable") ? SERVICE_SERIALIZABLE : SERVICE_COUNT;
}

static void called(struct timeline *t, struct probe *client, const struct load_line *line)
{
    struct op op = {.client = client->name,
                    .kind = journal_shared(t->journal, line->kind),
                    .key = journal_shared(t->journal, line->key),
                    .service = service_of(line->kind),
                    .usual = !client->load,
                    .load = client->load,
                    .group = (uint16_t)client->group,
                    .number = (uint16_t)client->number,
                    .fresh = client->load && t->s->loads[client->group].fresh,
                    .settling = t->journal->phase == RUN_SETTLING,
                    .call_ns = journal_now(t->journal),
                    .return_ns = NEVER_NS,
                    .outcome = LOAD_UNKNOWN,
                    .result = ""};
    bool has_value = slice_eq_str(line->kind, "put") || slice_eq_str(line->kind, "unlock");
    op.arg = has_value ? journal_value(t->journal, line->text) : op.key;
    /* The text of a random kind is the size of its values. */
    if (has_value || slice_to_u64(line->text, &op.bytes) != 0) {
        op.bytes = has_value ? line->text.len : 0;
    }
    ptrdiff_t space = slice_eq_str(line->kind, "txn") ? slice_find(line->text, ' ') : -1;
    if (space >= 0) {
        op.arg = journal_value(t->journal, slice_from(line->text, (size_t)space + 1));
        op.bytes = line->text.len - (size_t)space - 1;
    }
    *PUSH(t, client->ops) = journal_add_op(t->journal, op);
}

static void checked(struct timeline *t, const struct probe *client, struct slice line)
{
    struct client_check check = {.time_ns = journal_now(t->journal), .client = client->name};
    check.subject = (enum load_check)(slice_cut(&line, ' ').ptr[0] - '0');
    check.held = slice_eq_str(slice_cut(&line, ' '), "1");
    check.text = line.len > 0 ? journal_copy(t->journal, line) : "";
    *PUSH(t, t->journal->client_checks) = check;
}

static struct probe *client_of(struct timeline *t, const struct task *node)
{
    for (size_t i = 0; i < t->probe_count; i++) {
        if (t->probes[i].node == node) {
            return &t->probes[i];
        }
    }
    /* loads_make creates the nodes of these clients one after the other, so their numbers have no
     * gaps. */
    const struct task *first = t->clients.count > 0 ? t->clients.items[0].node : node;
    size_t at = node->number - first->number;
    return at < t->clients.count ? &t->clients.items[at] : NULL;
}

void probes_output(struct task *node, struct slice text, void *data)
{
    struct timeline *t = data;
    struct probe *client = client_of(t, node);
    struct load_line line;
    if (client == NULL || text.len == 0) {
        return;
    }
    text.len--; /* the newline is not part of the line */
    if (slice_starts_with(text, LOAD_CHECK)) {
        checked(t, client, slice_from(text, strlen(LOAD_CHECK)));
        return;
    }
    if (load_line_read(text, &line) != 0) {
        if (client->load) {
            holder_printed(t, client, text);
        }
        return;
    }
    if (!line.done) {
        ASSERT(line.n == client->ops.count + 1);
        called(t, client, &line);
        return;
    }
    ASSERT(line.n >= 1 && line.n <= client->ops.count);
    size_t index = client->ops.items[line.n - 1];
    /* The answers of these kinds are kept completely, because the checks read each value in them.
     */
    const char *kind = t->journal->ops.items[index].kind;
    bool whole = strcmp(kind, "list") == 0 || strcmp(kind, "watch") == 0 ||
                 strcmp(kind, "random-resume") == 0;
    journal_end_op(t->journal, index, line.outcome,
                   whole ? journal_copy(t->journal, line.text)
                         : journal_value(t->journal, line.text));
    t->journal->ops.items[index].revision = line.revision;
}
