#include "run.h"

#include "base/assert.h"
#include "base/fmt.h"
#include "base/hash.h"

/* values of keys are kept up to this many bytes; longer ones are shortened */
#define VALUE_KEPT 256

static void probe_make(struct run *run, const char *kind, enum service service, int64_t interval_ns)
{
    if (interval_ns == 0) {
        return;
    }
    struct probe *probe = &run->probes[run->probe_count];
    *probe = (struct probe){.run = run, .kind = kind, .service = service};
    probe->interval_ns = interval_ns;
    probe->name = run_text(run, "probe-%s", kind);
    /* The addresses of clients must differ from those of members. Members have addresses below
     * 10.0, unless the scenario sets others. */
    const char *address = run_text(run, "10.255.0.%d", (int)run->probe_count + 2);
    probe->node = task_new(machine_new(run->platform, probe->name, address), probe->name);
    run->probe_count++;
}

void probes_make(struct run *run)
{
    const struct probe_spec *spec = &run->s->probe;
    probe_make(run, "put", SERVICE_WRITES, spec->put_ns);
    probe_make(run, "get", SERVICE_LINEARIZABLE, spec->get_ns);
    probe_make(run, "get-serializable", SERVICE_SERIALIZABLE, spec->serializable_ns);
}

void probes_begin(struct run *run)
{
    struct buf endpoints;
    buf_init(&endpoints, run->mem);
    for (size_t i = 0; i < run->member_count; i++) {
        if (run->members[i].spec->startable) {
            buf_printf(&endpoints, "%s%s", endpoints.len > 0 ? "," : "",
                       run->members[i].spec->client_url);
        }
    }
    for (size_t i = 0; i < run->probe_count; i++) {
        struct probe *probe = &run->probes[i];
        const char *args[] = {
            "load",
            run_text(run, "--kind=%s", probe->kind),
            run_text(run, "--name=%s", probe->name),
            "--key=probe",
            run_text(run, "--interval-ns=%lld", (long long)probe->interval_ns),
            run_text(run, "--endpoints=%s", buf_cstr(&endpoints)),
        };
        struct task_start start = {
            .program = &load_program,
            .args = args,
            .arg_count = sizeof(args) / sizeof(args[0]),
            .observer = &call_log_client(&run->calls, probe->name, SOURCE_PROBE)->observer,
            .printed = probes_output,
            .data = run};
        bool started = task_start(probe->node, &start);
        ASSERT(started);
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

const char *run_value(struct run *run, struct slice value)
{
    char text[VALUE_KEPT + 64];
    if (value.len <= VALUE_KEPT) {
        return run_shared(run, value);
    }
    fmt(text, sizeof(text), "%.*s...(%zu bytes, hash %016llx)", VALUE_KEPT / 2,
        (const char *)value.ptr, value.len, (unsigned long long)hash64(value.ptr, value.len, 0));
    return run_shared(run, slice_str(text));
}

static void called(struct run *run, struct probe *client, const struct load_line *line)
{
    struct op op = {.client = client->name,
                    .kind = run_shared(run, line->kind),
                    .key = run_shared(run, line->key),
                    .service = service_of(line->kind),
                    .usual = !client->load,
                    .load = client->load,
                    .fresh = client->load && run->s->loads[client->group].fresh,
                    .settling = run->phase == RUN_SETTLING,
                    .call_ns = run_now(run),
                    .return_ns = NEVER_NS,
                    .outcome = LOAD_UNKNOWN,
                    .result = ""};
    bool has_value = slice_eq_str(line->kind, "put") || slice_eq_str(line->kind, "unlock");
    op.arg = has_value ? run_value(run, line->text) : op.key;
    /* The text of a random kind is the size of its values. */
    if (has_value || slice_to_u64(line->text, &op.bytes) != 0) {
        op.bytes = has_value ? line->text.len : 0;
    }
    ptrdiff_t space = slice_eq_str(line->kind, "txn") ? slice_find(line->text, ' ') : -1;
    if (space >= 0) {
        struct slice expected = slice_of(line->text.ptr, (size_t)space);
        op.expected = slice_eq_str(expected, "-") ? "" : run_value(run, expected);
        op.arg = run_value(run, slice_from(line->text, (size_t)space + 1));
        op.bytes = line->text.len - (size_t)space - 1;
    }
    *PUSH(run, client->ops) = op_add(run, op);
}

static struct probe *client_of(struct run *run, const struct task *node)
{
    for (size_t i = 0; i < run->probe_count; i++) {
        if (run->probes[i].node == node) {
            return &run->probes[i];
        }
    }
    /* loads_make creates the nodes of these clients one after the other, so their numbers have no
     * gaps. */
    const struct task *first = run->clients.count > 0 ? run->clients.items[0].node : node;
    size_t at = node->number - first->number;
    return at < run->clients.count ? &run->clients.items[at] : NULL;
}

void probes_output(struct task *node, struct slice text, void *data)
{
    struct run *run = data;
    struct probe *client = client_of(run, node);
    struct load_line line;
    if (client == NULL || text.len == 0) {
        return;
    }
    text.len--; /* the newline is not part of the line */
    if (load_line_read(text, &line) != 0) {
        return;
    }
    if (!line.done) {
        ASSERT(line.n == client->ops.count + 1);
        called(run, client, &line);
        return;
    }
    ASSERT(line.n >= 1 && line.n <= client->ops.count);
    size_t index = client->ops.items[line.n - 1];
    /* The answers of `list` and `watch` are kept completely, because the checks read each value in
     * them. */
    const char *kind = run->ops.items[index].kind;
    bool whole = strcmp(kind, "list") == 0 || strcmp(kind, "watch") == 0;
    op_end(run, index, line.outcome, whole ? run_copy(run, line.text) : run_value(run, line.text));
    run->ops.items[index].revision = line.revision;
    run->ops.items[index].create = line.create;
    run->ops.items[index].mod = line.mod;
    run->ops.items[index].version = line.version;
    run->ops.items[index].member = line.member;
}
