/* Tasks that are processes of their own: servers, and external programs such as an application. */
#include <poll.h>

#include "base/text.h"
#include "impl.h"
#include "secrets/secrets.h"

#define OUTPUT_KEPT                                                                 \
    ((size_t)1 << 20)    /* bytes at the end of the output; the trace has all of it \
                          */
#define LINE_BYTES 16384 /* longer lines are split */
#define STOP_LOOKS 50    /* of a millisecond each */

/* The arguments and variables of a process, with real addresses. */
struct command_line {
    struct processes *p;
    struct real_machine *machine;
    struct mem *mem;
    ARRAY(const char *) args;
    ARRAY(const char *) vars;
    const struct address *peer; /* where a server listens */
    const struct address *client;
    const struct address *polled_peer; /* where it does so without TLS */
    const struct address *polled_client;
};

static bool holds_addresses(struct slice name)
{
    static const char *const names[] = {
        "--advertise-client-urls",          "--initial-advertise-peer-urls", "--initial-cluster",
        "ETCD_INITIAL_ADVERTISE_PEER_URLS", "ETCD_INITIAL_CLUSTER",          "ETCDCTL_ENDPOINTS"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (slice_eq_str(name, names[i])) {
            return true;
        }
    }
    return false;
}

/* Returns the first address of a list that has no TLS; NULL: none. */
static const struct address *plain_address(struct addresses *addresses, struct slice urls)
{
    while (urls.len > 0) {
        struct slice url = slice_cut(&urls, ',');
        if (slice_starts_with(url, "http://")) {
            return addresses_get(addresses, slice_from(url, strlen("http://")));
        }
    }
    return NULL;
}

/* Returns "NAME=VALUE" for a flag or a variable. */
static const char *translate(struct command_line *c, struct slice name, struct slice value)
{
    struct addresses *addresses = &c->p->addresses;
    struct buf text = {.mem = c->mem};
    buf_add_slice(&text, name);
    buf_add_str(&text, "=");
    if (slice_eq_str(name, "--listen-peer-urls")) {
        c->peer = addresses_to_real(addresses, value, SIDE_INNER, &text);
        c->polled_peer = plain_address(addresses, value);
    } else if (slice_eq_str(name, "--listen-client-urls")) {
        c->client = addresses_to_real(addresses, value, SIDE_INNER, &text);
        c->polled_client = plain_address(addresses, value);
    } else if (holds_addresses(name)) {
        addresses_to_real(addresses, value, SIDE_OUTER, &text);
    } else if (!external_translate(c->machine, name, value, &text)) {
        buf_add_slice(&text, value);
    }
    return buf_cstr(&text);
}

static void add_server_args(struct command_line *c, const struct task_start *start)
{
    const struct target *target = start->server != NULL ? start->server : c->p->options.target;
    size_t count = 0;
    const char **args = target_arguments(target, start->args, start->arg_count,
                                         start->has_default_logger, c->mem, &count);
    *ARRAY_PUSH(c->mem, c->args) = target->path;
    for (size_t i = 1; i < count; i++) {
        struct slice value = slice_str(args[i]);
        struct slice name = slice_cut(&value, '=');
        const char *arg = translate(c, name, value);
        *ARRAY_PUSH(c->mem, c->args) = arg;
    }
}

size_t program_tls_vars(const struct processes *p, struct mem *mem, const char **out)
{
    const struct tls_files *files = &p->platform.client_files;
    const struct env_var vars[TLS_VARS] = {{"ETCDCTL_CACERT", files->authorities},
                                           {"ETCDCTL_CERT", files->certificate},
                                           {"ETCDCTL_KEY", files->key}};
    size_t count = 0;
    for (; count < TLS_VARS && files->key != NULL; count++) {
        out[count] = text_printf(mem, "%s=%s", vars[count].name, vars[count].value);
    }
    return count;
}

static void fill(struct command_line *c, const struct task_start *start)
{
    for (size_t i = 0; i < start->arg_count && start->external; i++) {
        *ARRAY_PUSH(c->mem, c->args) = start->args[i];
    }
    if (!start->external) {
        add_server_args(c, start);
    }
    for (size_t i = 0; i < start->var_count; i++) {
        const struct env_var *var = &start->vars[i];
        const char *text = translate(c, slice_str(var->name), slice_str(var->value));
        *ARRAY_PUSH(c->mem, c->vars) = text;
    }
    *ARRAY_PUSH(c->mem, c->args) = NULL;
    *ARRAY_PUSH(c->mem, c->vars) = NULL;
}

static void end_line(struct real_task *t)
{
    struct processes *p = processes_of(t->task.machine);
    struct buf *out = &t->output[!t->external];
    if (out->len > 2 * OUTPUT_KEPT) {
        buf_consume(out, out->len - OUTPUT_KEPT);
    }
    size_t from = out->len;
    addresses_to_scenario(&p->addresses, buf_slice(&t->line), out);
    buf_clear(&t->line);
    if (!t->external) {
        shortages_read(t, buf_cstr(out) + from);
    }
    secrets_find_in_output(buf_cstr(out) + from);
    if (!p->finished && engine_traced(&p->engine)) {
        loop_enter(p);
        /* engine_trace would shorten the line. */
        const struct engine_line line = {p->engine.now_ns,
                                         p->engine.event,
                                         0,
                                         t->task.number,
                                         "log",
                                         buf_cstr(out) + from,
                                         NULL};
        p->engine.sink->line(p->engine.sink, &line);
    }
    if (t->task.printed != NULL && t->external && !p->finished) {
        loop_enter(p);
        t->task.printed(&t->task, slice_from(buf_slice(out), from), t->task.data);
    }
    if (t->task.logged != NULL && !p->finished) {
        loop_enter(p);
        t->task.logged(&t->task, slice_from(buf_slice(out), from), t->task.data);
    }
    buf_add_str(out, "\n");
}

static void on_output(void *data, struct slice text)
{
    struct real_task *t = data;
    while (text.len > 0) {
        bool complete = slice_find(text, '\n') >= 0;
        buf_add_slice(&t->line, slice_cut(&text, '\n'));
        if (complete || t->line.len >= LINE_BYTES) {
            end_line(t);
        }
    }
}

static void on_ended(void *data, int code, int64_t cpu_ns)
{
    struct real_task *t = data;
    struct real_machine *m = machine_of(t);
    struct processes *p = processes_of(&m->machine);
    if (t->line.len > 0) {
        end_line(t);
    }
    reports_read(t, true);
    t->child = NULL;
    m->paused = false;
    polling_remove(&t->polled);
    list_remove(&t->link);
    loop_retire(t);
    if (!t->external) {
        shortages_ended(t, code);
        p->servers_cpu_ns += cpu_ns;
        syncs_detach(&m->syncs);
        if (!m->off) { /* a machine without power does not even refuse connections */
            proxy_unlisten(&p->proxy, machine_number(&m->machine));
        }
    }
    proxy_resume(&p->proxy);
    if (!p->finished) {
        loop_enter(p);
        task_ended(&t->task, t->killed ? TASK_KILLED : TASK_EXITED, code);
    }
}

static void on_stopped(void *data, enum program_role role, int code)
{
    struct real_task *t = data;
    if (t->task.reported != NULL && !processes_of(t->task.machine)->finished) {
        t->task.reported(&t->task,
                         &(struct task_report){.kind = REPORT_STOPPED + (int)role, .number = code},
                         t->task.data);
    }
}

static void wake_poller(struct polled_process *polled)
{
    struct real_task *t = container_of(polled, struct real_task, polled);
    t->poller_woken = true;
    if (t->poller != NULL) {
        polling_turn(polled, t->poller);
    }
}

static void begin_poller(struct env *env)
{
    struct real_task *t = container_of(env->observer, struct real_task, poller_handle);
    env->observer = NULL;
    t->poller = env;
    if (t->poller_woken) {
        polling_turn(&t->polled, env);
    }
}

static void ignore_output(void *data, enum env_output to, struct slice text)
{
    (void)data;
    (void)to;
    (void)text;
}

static int open_beside_server(void *data)
{
    const struct machine *machine = ((struct real_task *)data)->task.machine;
    return switch_socket(&processes_of(machine)->packets, machine_number(machine));
}

/* Polls a member at its inner ports, which no link fault affects. */
static void start_poller(struct real_task *t, const struct command_line *c,
                         struct observer *observer)
{
    static const struct env_program program = {"poller", begin_poller};
    const char *host = addresses_host(&c->p->addresses, SIDE_INNER);
    const struct polled_ports ports = {host, host, c->polled_client->ports[SIDE_INNER],
                                       c->polled_peer->ports[SIDE_INNER], 0};
    t->node = uv_world_start(
        c->p->world, &(struct uv_node_options){
                         .program = &program,
                         .open_socket = c->p->options.passes_packets ? open_beside_server : NULL,
                         .socket_data = t,
                         .output = ignore_output,
                         .observer = &t->poller_handle,
                         .log_level = LOG_ERROR});
    t->poller = NULL;
    t->poller_woken = false;
    t->polled.wake = wake_poller;
    polling_add(&c->p->polling, &t->polled, &ports, observer);
}

/* Connects a started server to the network, its disk and its poller. */
static void attach(struct real_task *t, const struct command_line *c, struct observer *observer)
{
    struct processes *p = c->p;
    struct real_machine *m = machine_of(t);
    int descriptor = child_take_descriptor(t->child);
    m->server = t;
    if (descriptor >= 0) {
        syncs_attach(&m->syncs, p->loop, descriptor);
    }
    if (c->peer == NULL || c->client == NULL) {
        return;
    }
    network_listen(m, c->peer);
    network_listen(m, c->client);
    m->client_port = c->client->ports[SIDE_OUTER];
    if (observer != NULL && c->polled_peer != NULL && c->polled_client != NULL) {
        start_poller(t, c, observer);
    }
}

bool program_start(struct real_task *t, const struct task_start *start)
{
    struct processes *p = processes_of(t->task.machine);
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct command_line c = {.p = p, .machine = machine_of(t), .mem = mem_pool_mem(pool)};
    fill(&c, start);
    struct child_options options = {.args = c.args.items,
                                    .vars = c.vars.items,
                                    .held = p->workdir.in_use,
                                    .output = on_output,
                                    .ended = on_ended,
                                    .stopped = on_stopped,
                                    .data = t};
    if (!start->external) {
        options.hidden = "ETCD_"; /* the user's settings for another cluster */
        options.dir = machine_of(t)->dir;
        options.prepare = p->options.target->seccomp_err == 0 ? syncs_intercept : NULL;
    } else {
        secrets_find_in_words((const char *const *)environ, SECRETS_SEEN); /* it inherits these */
    }
    t->external = start->external;
    t->killed = false;
    t->stopped = false;
    t->waits = t->waits != NULL ? t->waits : mem_alloc(p->platform.mem, sizeof(*t->waits));
    t->waits->count = 0;
    if (start->reported != NULL) {
        reports_begin(t);
    }
    bool started = loop_check(p, p->addresses.err, "reserve a port on " LOOPBACK) &&
                   p->platform.trouble == NULL &&
                   (start->external || network_admit(machine_of(t), &options)) &&
                   loop_check(p, child_start(p->loop, &options, &t->child), "start a process");
    if (started) {
        list_push_back(&p->children, &t->link);
    } else {
        reports_read(t, true);
    }
    if (started && !start->external) {
        t->polled.epoch = start->epoch;
        attach(t, &c, start->observer);
    }
    mem_pool_free(pool);
    return started;
}

/* Threads stop a moment after the signal. The proxy holds their bytes meanwhile, but the switch
 * cannot tell these from what the kernel sends for a paused process. */
static void await_stop(const struct real_task *t)
{
    for (int looks = 0; looks < STOP_LOOKS && !procfs_is_stopped(child_pid(t->child)); looks++) {
        (void)poll(NULL, 0, 1);
    }
}

void program_signal(struct real_task *t, enum task_signal signal)
{
    switch (signal) {
    case SIGNAL_STOP:
    case SIGNAL_STOP_MAIN:
        if (t->external && t->task.reported != NULL) {
            child_stop(t->child, signal == SIGNAL_STOP_MAIN);
        } else {
            child_signal(t->child, SIGTERM);
        }
        t->stopped = true;
        break;
    case SIGNAL_KILL:
        t->killed = true;
        child_kill(t->child);
        break;
    case SIGNAL_PAUSE:
    case SIGNAL_RESUME:
        machine_of(t)->paused = signal == SIGNAL_PAUSE;
        t->polled.paused = signal == SIGNAL_PAUSE;
        proxy_resume(&processes_of(t->task.machine)->proxy);
        (t->external ? child_signal_all : child_signal)(t->child,
                                                        signal == SIGNAL_PAUSE ? SIGSTOP : SIGCONT);
        if (signal == SIGNAL_PAUSE && !t->external &&
            processes_of(t->task.machine)->options.passes_packets) {
            await_stop(t);
        }
        break;
    }
}

uint32_t program_dialler(struct proxy *proxy, const struct sockaddr_in *from,
                         const struct sockaddr_in *to, struct traffic **traffic)
{
    struct processes *p = container_of(proxy, struct processes, proxy);
    uint32_t number = ntohl(from->sin_addr.s_addr) - CLIENT_SOURCES;
    if (number <= p->platform.machines.count) {
        return number;
    }
    for (size_t i = 0; i < p->platform.machines.count; i++) {
        const struct real_machine *m = (struct real_machine *)p->platform.machines.items[i];
        if (m->client_port == ntohs(to->sin_port)) {
            return external_dialler(p, from, to, &m->machine, traffic);
        }
    }
    /* The second round is for a server that was started by a script. */
    uint32_t inode = procfs_socket_inode(from, to);
    for (int round = 0; round < 2 && inode != 0; round++) {
        list_each (it, &p->children) {
            const struct real_task *t = container_of(it, struct real_task, link);
            if (!t->external && (round == 0 ? procfs_has_socket(child_pid(t->child), inode)
                                            : child_has_socket(t->child, inode))) {
                return machine_number(t->task.machine);
            }
        }
    }
    return 0;
}
