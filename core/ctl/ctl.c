/* The main part of quoratectl: finds the command, reads its flags, executes it, exits. */
#include "ctl/ctl.h"

#include "base/assert.h"
#include "base/duration.h"
#include "base/version.h"
#include "private.h"

/* Time for which a call without a deadline waits for a server before the program says why, and the
 * time until it says so again. */
#define EXPLAIN_AFTER_NS (5 * SEC_NS)
#define EXPLAIN_AGAIN_NS MIN_NS

/* A row for a group of commands, such as `member`. `flags` are the local flags that all its
 * commands accept. */
#define GROUP(group_name, text, flags)                      \
    {                                                       \
        NULL, group_name, "<subcommand>", text, flags, NULL \
    }

const struct command commands[] = {
    GROUP("alarm", "Alarm related commands", 0),
    {"alarm", "disarm", "", "Disarms all alarms", 0, command_alarm_disarm},
    {"alarm", "list", "", "Lists all alarms", 0, command_alarm_list},
    GROUP("auth", "Enable or disable authentication", 0),
    {"auth", "disable", "", "Disables authentication", 0, command_auth_disable},
    {"auth", "enable", "", "Enables authentication", 0, command_auth_enable},
    {"auth", "status", "", "Returns authentication status", 0, command_auth_status},
    GROUP("check", "commands for checking properties of the etcd cluster", 0),
    {"check", "datascale", "[options]",
     "Check how much memory a server uses for the keys of a workload",
     F_BIT(F_AUTO_COMPACT) | F_BIT(F_AUTO_DEFRAG) | F_BIT(F_LOAD) | F_BIT(F_DATASCALE_PREFIX),
     command_check_datascale},
    {"check", "perf", "[options]", "Check the performance of the etcd cluster",
     F_BIT(F_AUTO_COMPACT) | F_BIT(F_AUTO_DEFRAG) | F_BIT(F_LOAD) | F_BIT(F_PERF_PREFIX),
     command_check_perf},
    {NULL, "compaction", "<revision>", "Compacts the event history in etcd", F_BIT(F_PHYSICAL),
     command_compaction},
    GROUP("completion", "Generate the autocompletion script for the specified shell", 0),
    {"completion", "bash", "", "Generate the autocompletion script for bash", 0,
     command_completion_bash},
    {NULL, "defrag", "", "Defragments the storage of the etcd members with given endpoints",
     F_BIT(F_CLUSTER) | F_BIT(F_DATA_DIR), command_defrag},
    {NULL, "del", "<key> [range_end]",
     "Removes the specified key or range of keys [key, range_end)",
     F_BIT(F_FROM_KEY) | F_BIT(F_PREFIX) | F_BIT(F_PREV_KV), command_del},
    {NULL, "elect", "<election-name> [proposal]", "Observes and participates in leader election",
     F_BIT(F_LISTEN), command_elect},
    GROUP("endpoint", "Endpoint related commands", F_BIT(F_CLUSTER)),
    {"endpoint", "hashkv", "", "Prints the KV history hash for each endpoint in --endpoints",
     F_BIT(F_CLUSTER) | F_BIT(F_HASH_REV), command_endpoint_hashkv},
    {"endpoint", "health", "",
     "Checks the healthiness of endpoints specified in `--endpoints` flag", F_BIT(F_CLUSTER),
     command_endpoint_health},
    {"endpoint", "status", "", "Prints out the status of endpoints specified in `--endpoints` flag",
     F_BIT(F_CLUSTER), command_endpoint_status},
    {NULL, "get", "<key> [range_end]", "Gets the key or a range of keys",
     F_BIT(F_CONSISTENCY) | F_BIT(F_FROM_KEY) | F_BIT(F_KEYS_ONLY) | F_BIT(F_LIMIT) |
         F_BIT(F_ORDER) | F_BIT(F_PREFIX) | F_BIT(F_PRINT_VALUE_ONLY) | F_BIT(F_REV) |
         F_BIT(F_SORT_BY) | F_BIT(F_STREAM),
     command_get},
    GROUP("lease", "Lease related commands", 0),
    {"lease", "grant", "<ttl>", "Creates leases", 0, command_lease_grant},
    {"lease", "keep-alive", "[options] <leaseID>", "Keeps leases alive (renew)", F_BIT(F_ONCE),
     command_lease_keep_alive},
    {"lease", "list", "", "List all active leases", 0, command_lease_list},
    {"lease", "revoke", "<leaseID>", "Revokes leases", 0, command_lease_revoke},
    {"lease", "timetolive", "<leaseID> [options]", "Get lease information", F_BIT(F_KEYS),
     command_lease_timetolive},
    {NULL, "lock", "<lockname> [exec-command arg1 arg2 ...]", "Acquires a named lock", F_BIT(F_TTL),
     command_lock},
    {NULL, "make-mirror", "[options] <destination>",
     "Makes a mirror at the destination etcd cluster",
     F_BIT(F_DEST_CACERT) | F_BIT(F_DEST_CERT) | F_BIT(F_DEST_INSECURE_TRANSPORT) |
         F_BIT(F_DEST_KEY) | F_BIT(F_DEST_PREFIX) | F_BIT(F_NO_DEST_PREFIX) |
         F_BIT(F_MIRROR_PREFIX),
     command_make_mirror},
    GROUP("member", "Membership related commands", 0),
    {"member", "add", "<memberName>", "Adds a member into the cluster",
     F_BIT(F_AUTO_PROMOTE) | F_BIT(F_LEARNER) | F_BIT(F_PEER_URLS), command_member_add},
    {"member", "list", "", "Lists all members in the cluster", 0, command_member_list},
    {"member", "promote", "<memberID>", "Promotes a non-voting member in the cluster", 0,
     command_member_promote},
    {"member", "remove", "<memberID>", "Removes a member from the cluster", 0,
     command_member_remove},
    {"member", "update", "<memberID>", "Updates a member in the cluster", F_BIT(F_PEER_URLS),
     command_member_update},
    {NULL, "move-leader", "<transferee-member-id>",
     "Transfers leadership to another etcd cluster member.", 0, command_move_leader},
    {NULL, "put", "<key> <value> (<value> can also be given from stdin)",
     "Puts the given key into the store",
     F_BIT(F_IGNORE_LEASE) | F_BIT(F_IGNORE_VALUE) | F_BIT(F_LEASE) | F_BIT(F_PREV_KV),
     command_put},
    GROUP("role", "Role related commands", 0),
    {"role", "add", "<role name>", "Adds a new role", 0, command_role_add},
    {"role", "delete", "<role name>", "Deletes a role", 0, command_role_delete},
    {"role", "get", "<role name>", "Gets detailed information of a role", 0, command_role_get},
    {"role", "grant-permission", "[options] <role name> <permission type> <key> [endkey]",
     "Grants a key to a role", F_BIT(F_FROM_KEY) | F_BIT(F_PREFIX), command_role_grant_permission},
    {"role", "list", "", "Lists all roles", 0, command_role_list},
    {"role", "revoke-permission", "<role name> <key> [endkey]", "Revokes a key from a role",
     F_BIT(F_FROM_KEY) | F_BIT(F_PREFIX), command_role_revoke_permission},
    GROUP("snapshot", "Manages etcd node snapshots", 0),
    {"snapshot", "restore", "<filename> [options]",
     "Restores an etcd member snapshot to an etcd directory",
     F_BIT(F_DATA_DIR) | F_BIT(F_INITIAL_ADVERTISE_PEER_URLS) | F_BIT(F_INITIAL_CLUSTER) |
         F_BIT(F_INITIAL_CLUSTER_TOKEN) | F_BIT(F_NAME) | F_BIT(F_SKIP_HASH_CHECK) |
         F_BIT(F_WAL_DIR) | F_BIT(F_BUMP_REVISION) | F_BIT(F_MARK_COMPACTED),
     command_snapshot_restore},
    {"snapshot", "save", "<filename>", "Stores an etcd node backend snapshot to a given file",
     F_BIT(F_ETCD_FORMAT), command_snapshot_save},
    {"snapshot", "status", "<filename>", "Gets backend snapshot status of a given file", 0,
     command_snapshot_status},
    {NULL, "txn", "[options]", "Txn processes all the requests in one transaction",
     F_BIT(F_INTERACTIVE), command_txn},
    GROUP("user", "User related commands", 0),
    {"user", "add", "<user name or user:password> [options]", "Adds a new user",
     F_BIT(F_ASK) | F_BIT(F_NEW_USER_PASSWORD) | F_BIT(F_NO_PASSWORD), command_user_add},
    {"user", "delete", "<user name>", "Deletes a user", 0, command_user_delete},
    {"user", "get", "<user name> [options]", "Gets detailed information of a user", F_BIT(F_DETAIL),
     command_user_get},
    {"user", "grant-role", "<user name> <role name>", "Grants a role to a user", 0,
     command_user_grant_role},
    {"user", "list", "", "Lists all users", 0, command_user_list},
    {"user", "passwd", "<user name> [options]", "Changes password of user", F_BIT(F_ASK),
     command_user_passwd},
    {"user", "revoke-role", "<user name> <role name>", "Revokes a role from a user", 0,
     command_user_revoke_role},
    {NULL, "version", "", "Prints the version of quoratectl", 0, command_version},
    {NULL, "watch", "[key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]",
     "Watches events stream on keys or prefixes",
     F_BIT(F_INTERACTIVE) | F_BIT(F_PREFIX) | F_BIT(F_PREV_KV) | F_BIT(F_WATCH_REV), command_watch},
};
const size_t command_count = sizeof(commands) / sizeof(commands[0]);

void command_version(struct ctl *ctl)
{
    ctl_printf(ctl, "quoratectl version: %s\nAPI version: 3.%d\n", QUORATE_VERSION, ctl->minor);
    ctl_exit(ctl, EXIT_OK);
}

void ctl_print(struct ctl *ctl, struct slice text)
{
    env_print(ctl->env, ENV_STDOUT, text);
}

static void print_v(struct ctl *ctl, enum env_output to, const char *before, const char *format,
                    va_list args, const char *after) __attribute__((format(printf, 4, 0)));

static void print_v(struct ctl *ctl, enum env_output to, const char *before, const char *format,
                    va_list args, const char *after)
{
    struct buf text;
    buf_init(&text, ctl->mem);
    buf_add_str(&text, before);
    buf_vprintf(&text, format, args);
    buf_add_str(&text, after);
    env_print(ctl->env, to, buf_slice(&text));
    buf_fini(&text);
}

void ctl_printf(struct ctl *ctl, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    print_v(ctl, ENV_STDOUT, "", format, args, "");
    va_end(args);
}

void ctl_warn(struct ctl *ctl, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    print_v(ctl, ENV_STDERR, "", format, args, "");
    va_end(args);
}

bool ctl_was_late(const struct client_call *call)
{
    return call->status == GRPC_DEADLINE_EXCEEDED ||
           slice_eq_str(buf_slice(&call->text),
                        "rpc error: code = Unknown desc = context deadline exceeded");
}

void ctl_tell_unreached(struct ctl *ctl)
{
    struct buf text;
    buf_init(&text, ctl->mem);
    list_each (it, &ctl->sessions) {
        struct session *session = container_of(it, struct session, link);
        if (session->client != NULL && ctl_was_late(&session->call)) {
            client_unreached(session->client, &text);
        }
    }
    if (text.len > 0) {
        env_print(ctl->env, ENV_STDERR, buf_slice(&text));
    }
    buf_fini(&text);
}

void ctl_fail(struct ctl *ctl, enum exit_code code, const char *format, ...)
{
    va_list args;
    ctl_tell_unreached(ctl);
    va_start(args, format);
    print_v(ctl, ENV_STDERR, "Error: ", format, args, "\n");
    va_end(args);
    ctl_exit(ctl, code);
}

/* Frees all memory, so that the simulator can detect leaks, then exits. */
static void finish(struct ctl *ctl)
{
    struct env *env = ctl->env;
    int code = ctl->exit_code;
    ASSERT(ctl->clients_open == 0);
    list_each_safe (it, &ctl->sessions) {
        struct session *session = container_of(it, struct session, link);
        client_call_fini(&session->call);
        mem_free(ctl->mem, session);
    }
    mem_free(ctl->mem, ctl->alarms);
    for (size_t i = 0; ctl->healths != NULL && i < ctl->endpoint_count; i++) {
        buf_fini(&ctl->healths[i].error);
    }
    if (ctl->endpoints != ctl->flags.endpoints) {
        mem_free(ctl->mem, ctl->endpoints);
    }
    if (ctl->job_fini != NULL) {
        ctl->job_fini(ctl);
    }
    mem_free(ctl->mem, ctl->healths);
    mem_free(ctl->mem, ctl->answers);
    buf_fini(&ctl->value);
    ctl_input_fini(ctl);
    pb_free(ctl->mem, (ProtobufCMessage *)ctl->detail);
    mem_free(ctl->mem, ctl->user);
    mem_free(ctl->mem, ctl->password);
    flags_fini(&ctl->flags);
    ctl_discover_fini(ctl);
    mem_free(ctl->mem, ctl);
    env_exit(env, code, true);
}

static void client_closed(void *data)
{
    struct ctl *ctl = data;
    ASSERT(ctl->clients_open > 0);
    ctl->clients_open--;
    if (ctl->clients_open == 0) {
        finish(ctl);
    }
}

void ctl_exit(struct ctl *ctl, enum exit_code code)
{
    ASSERT(!ctl->exiting);
    ctl->exiting = true;
    ctl->exit_code = (int)code;
    if (ctl->clients_open == 0) {
        finish(ctl);
        return;
    }
    list_each (it, &ctl->sessions) {
        struct session *session = container_of(it, struct session, link);
        env_timer_stop(ctl->env, &session->waiting);
        if (session->client != NULL) {
            client_close(session->client, client_closed, ctl);
        }
    }
}

struct session *ctl_session(struct ctl *ctl, const struct slice *endpoints, size_t count)
{
    const char *name = flag_text(&ctl->flags, F_BALANCER);
    if (client_balancer_of(slice_str(name)) == BALANCERS) {
        ctl_fail(ctl, EXIT_ARGUMENTS, "--balancer is round-robin, pinned or single, not \"%s\"",
                 name);
        return NULL;
    }
    if (ctl->tls == NULL && !ctl_secure(ctl)) {
        return NULL;
    }
    return ctl_connect(ctl, endpoints, count, ctl->tls, true);
}

struct session *ctl_connect(struct ctl *ctl, const struct slice *endpoints, size_t count,
                            struct env_tls *tls, bool login)
{
    struct client_config config = {
        .endpoints = endpoints,
        .endpoint_count = count,
        .tls = tls,
        .keepalive_time_ns = flag_number(&ctl->flags, F_KEEPALIVE_TIME),
        .keepalive_timeout_ns = flag_number(&ctl->flags, F_KEEPALIVE_TIMEOUT),
        .balancer = client_balancer_of(slice_str(flag_text(&ctl->flags, F_BALANCER))),
        .user = login ? ctl->user : NULL,
        .password = ctl->password,
        .login_timeout_ns = flag_number(&ctl->flags, F_DIAL_TIMEOUT),
        /* Members choose the format of a backup by the name of the client. */
        .user_agent = flag_bool(&ctl->flags, F_ETCD_FORMAT) ? "grpc-quorate-etcd-format" : NULL,
    };
    struct client *client;
    if (client_new(ctl->env, &config, &client) != 0) {
        ctl_fail(ctl, EXIT_CONNECTION, "etcdclient: no available endpoints");
        return NULL;
    }
    if (flag_bool(&ctl->flags, F_DEBUG) && list_empty(&ctl->sessions)) {
        struct buf text;
        buf_init(&text, ctl->mem);
        flags_show(&ctl->flags, ctl->command->flags & F_BIT(F_CLUSTER), &text);
        env_print(ctl->env, ENV_STDERR, buf_slice(&text));
        buf_fini(&text);
    }
    struct session *session = mem_zalloc(ctl->mem, 1, sizeof(*session));
    session->ctl = ctl;
    session->client = client;
    list_push_back(&ctl->sessions, &session->link);
    ctl->clients_open++;
    return session;
}

static void still_waiting(struct env_timer *timer)
{
    struct session *session = timer->data;
    struct ctl *ctl = session->ctl;
    struct buf text;
    if (session->call.sent) {
        return;
    }
    buf_init(&text, ctl->mem);
    client_unreached_line(session->client, &text);
    if (text.len > 0) {
        ctl_warn(ctl, "cannot reach %s; still trying\n", buf_cstr(&text));
    }
    env_timer_set(ctl->env, timer,
                  env_now_ns(ctl->env) + (text.len > 0 ? EXPLAIN_AGAIN_NS : EXPLAIN_AFTER_NS));
    buf_fini(&text);
}

void ctl_explain_waiting(struct session *session)
{
    struct env *env = session->ctl->env;
    session->waiting = (struct env_timer){.fire = still_waiting, .data = session};
    env_timer_set(env, &session->waiting, env_now_ns(env) + EXPLAIN_AFTER_NS);
}

void ctl_call(struct session *session, const struct client_method *method,
              const ProtobufCMessage *request, void (*done)(struct client_call *call))
{
    struct ctl *ctl = session->ctl;
    int64_t deadline_ns = env_now_ns(ctl->env) + flag_number(&ctl->flags, F_COMMAND_TIMEOUT);
    session->call.done = done;
    session->call.data = session;
    client_start(session->client, &session->call, method, request,
                 method == &client_txn ? INT64_MAX : deadline_ns);
    if (method == &client_txn) {
        ctl_explain_waiting(session);
    }
}

struct session *ctl_done(struct client_call *call)
{
    struct session *session = call->data;
    if (!session->ctl->exiting && call->no_login) {
        struct slice error = ctl_error(session);
        ctl_fail(session->ctl, EXIT_CONNECTION, "%.*s", (int)error.len, (const char *)error.ptr);
        return NULL;
    }
    return session->ctl->exiting ? NULL : session;
}

struct session *ctl_ask(struct ctl *ctl, const struct client_method *method,
                        const ProtobufCMessage *request, void (*done)(struct client_call *call))
{
    if (print_check_format(ctl) != 0) {
        return NULL;
    }
    struct session *session = ctl_session(ctl, ctl->flags.endpoints, ctl->flags.endpoint_count);
    if (session != NULL) {
        ctl_call(session, method, request, done);
    }
    return session;
}

struct session *ctl_succeeded(struct client_call *call)
{
    struct session *session = ctl_done(call);
    if (session != NULL && call->status != GRPC_OK) {
        struct slice error = ctl_error(session);
        ctl_fail(session->ctl, EXIT_ERROR, "%.*s", (int)error.len, (const char *)error.ptr);
        return NULL;
    }
    return session;
}

struct slice ctl_error(struct session *session)
{
    return buf_slice(&session->call.text);
}

const struct command *ctl_command(const char *group, const char *name)
{
    const struct command *begins = NULL;
    size_t count = 0;
    for (size_t i = 0; i < command_count; i++) {
        const char *of = commands[i].group;
        ASSERT(commands[i].name != NULL);
        bool same_group = of == group || (of != NULL && group != NULL && strcmp(of, group) == 0);
        if (same_group && strcmp(name, commands[i].name) == 0) {
            return &commands[i];
        }
        if (same_group && strncmp(name, commands[i].name, strlen(name)) == 0) {
            begins = &commands[i];
            count++;
        }
    }
    return count == 1 ? begins : NULL;
}

const struct command *ctl_find_command(const char *const *words, size_t count, uint64_t *named,
                                       const char **unknown)
{
    const struct command *found = NULL;
    for (size_t i = 0; i < count && i < 64; i++) {
        if (strcmp(words[i], "--") == 0) {
            break;
        }
        if (flags_skip(words, count, found == NULL ? 0 : found->flags, &i)) {
            continue;
        }
        const struct command *next = ctl_command(found == NULL ? NULL : found->name, words[i]);
        if (next == NULL) {
            *unknown = found == NULL ? words[i] : NULL;
            break;
        }
        *named |= UINT64_C(1) << i;
        found = next;
        if (found->run != NULL) {
            break;
        }
    }
    return found;
}

/* Executes the command line. If its first word is `help`, prints the help of the named command. */
static void run(struct ctl *ctl)
{
    const char *const *words = ctl->env->args + 1;
    size_t count = ctl->env->arg_count > 0 ? ctl->env->arg_count - 1 : 0;
    uint64_t named = 0;
    const char *unknown = NULL;
    bool help = count > 0 && strcmp(words[0], "help") == 0;
    if (help) {
        words++;
        count--;
    }
    const struct command *command = ctl_find_command(words, count, &named, &unknown);
    if (unknown != NULL && !help) {
        ctl_warn(ctl,
                 "Error: unknown command \"%s\" for \"quoratectl\"\n"
                 "Run 'quoratectl --help' for usage.\n",
                 unknown);
        ctl_fail(ctl, EXIT_ERROR, "unknown command \"%s\" for \"quoratectl\"", unknown);
        return;
    }
    if (unknown != NULL) {
        ctl_warn(ctl, "Unknown help topic [`%s`]\n", unknown);
    }
    struct flags *flags = &ctl->flags;
    int err = flags_parse(flags, words, count, named, command_flags(command, ctl->minor));
    ctl->command = command;
    if (err != 0) {
        ctl_warn(ctl, "Error: %s\n", buf_cstr(&flags->error));
    }
    if (err != 0 || help || flags->help || command == NULL || command->run == NULL) {
        if (command == NULL) {
            help_root(ctl);
        } else {
            help_command(ctl, command);
        }
        if (err != 0) {
            ctl_warn(ctl, "\n");
            ctl_fail(ctl, EXIT_ERROR, "%s", buf_cstr(&flags->error));
        } else {
            ctl_exit(ctl, EXIT_OK);
        }
        return;
    }
    if (flags_from_vars(flags, ctl->env) != 0) {
        ctl_fail(ctl, EXIT_ERROR, "%s", buf_cstr(&flags->error));
        return;
    }
    /* Warns about unknown environment variables by their names only, because a value may be a
     * password. */
    size_t at = 0;
    for (const char *name; (name = flags_unknown_var(ctl->env, &at)) != NULL;) {
        ctl_warn(ctl, "Warning: unrecognized environment variable %s\n", name);
    }
    ctl_login(ctl);
}

static void start_as(struct env *env, int minor)
{
    struct ctl *ctl = mem_zalloc(env->mem, 1, sizeof(*ctl));
    ctl->env = env;
    ctl->minor = minor;
    ctl->mem = env->mem;
    list_init(&ctl->sessions);
    buf_init(&ctl->value, env->mem);
    ctl_input_init(ctl);
    flags_init(&ctl->flags, env->mem);
    run(ctl);
}

void ctl_start(struct env *env)
{
    start_as(env, MINOR_OLDEST);
}

static void start_3_5(struct env *env)
{
    start_as(env, 5);
}

static void start_3_6(struct env *env)
{
    start_as(env, 6);
}

const struct env_program ctl_program = {"quoratectl", ctl_start};
static const struct env_program newer[] = {{"quoratectl", start_3_5}, {"quoratectl", start_3_6}};

const struct env_program *ctl_program_of(int minor)
{
    return minor <= MINOR_OLDEST ? &ctl_program : &newer[minor >= 6];
}

bool ctl_is_program(const struct env_program *program)
{
    return program == &ctl_program || program == &newer[0] || program == &newer[1];
}
