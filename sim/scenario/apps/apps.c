/* Reads `apps`: the applications of a scenario, and their instances. */
#include <regex.h>
#include <stdlib.h>

#include "base/duration.h"
#include "base/text.h"
#include "holdings_key.h"
#include "scenario/name.h"
#include "syntax/schema.h"
#include "syntax/spellings.h"

#define PATTERN_BYTES_MAX 256
#define COPIES_MAX        1000 /* that the repetitions in a pattern may make of its parts */

/* regcomp writes repetitions out, so nested ones need exponential memory. Returns an upper bound of
 * the copies, or a little more than COPIES_MAX. */
static uint64_t pattern_copies(const char *pattern)
{
    uint64_t copies = 1;
    for (const char *at = pattern + 1; *at != '\0' && copies <= COPIES_MAX; at++) {
        if (*at == '+' && strchr(")+*?}", at[-1]) != NULL) {
            copies *= 2;
        } else if (*at == '{' && at[-1] != '\\') {
            char *end;
            uint64_t least = strtoull(at + 1, &end, 10);
            uint64_t most = *end == ',' ? strtoull(end + 1, NULL, 10) : 0;
            most = most > least ? most : least;
            copies *= most < COPIES_MAX ? most + 1 : COPIES_MAX + 1;
        }
    }
    return copies;
}

/* Returns what is wrong with a pattern that regcomp would accept, or misread; NULL: nothing. */
static const char *pattern_problem(const char *pattern)
{
    for (const char *at = pattern; *at != '\0'; at++) {
        if (at[0] == '(' && at[1] == '?') {
            return "`(?` does not exist here";
        }
        if (*at != '\\' || *++at == '\0') {
            at -= *at == '\0';
        } else if (*at == 'd' || *at == 'D') {
            return "write [0-9] for \\d";
        } else if (*at >= '1' && *at <= '9') {
            return "it cannot refer to its groups";
        }
    }
    return strlen(pattern) > PATTERN_BYTES_MAX    ? "it has more than 256 characters"
           : pattern_copies(pattern) > COPIES_MAX ? "it has too many repetitions"
                                                  : NULL;
}

void pattern_check(struct parser *p, const char *pattern, struct position at, const char *what)
{
    char refusal[128];
    regex_t compiled;
    const char *problem = *pattern == '\0' ? "it is empty" : pattern_problem(pattern);
    int err = problem == NULL ? regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB) : 0;
    if (err != 0) {
        (void)regerror(err, &compiled, refusal, sizeof(refusal));
        problem = refusal;
    }
    if (problem == NULL) {
        regfree(&compiled);
    } else {
        diagnostic_add(p->m, at, "%s is a regular expression as for `grep -E`: %s", what, problem);
    }
}

static void read_pattern(struct parser *p, const struct tree *t, const char *what, const char **out)
{
    if (value_text(p, t, what, out)) {
        pattern_check(p, *out, t->at, what);
    }
}

static void read_patterns(struct parser *p, const struct tree *t, const char *what,
                          struct pattern_list *list)
{
    size_t count = t->kind == TREE_LIST ? t->count : 1;
    if (count > APP_PATTERNS_MAX) {
        diagnostic_add(p->m, t->at, "%s has at most %d patterns", what, APP_PATTERNS_MAX);
        return;
    }
    *list = (struct pattern_list){mem_zalloc(p->mem, count + 1, sizeof(list->items[0])), count};
    for (size_t i = 0; i < count; i++) {
        read_pattern(p, t->kind == TREE_LIST ? t->items[i] : t, what, &list->items[i]);
        if (list->items[i] != NULL && strchr(list->items[i], '\n') != NULL) {
            diagnostic_add(p->m, t->at,
                           "%s is matched against single lines, so it cannot have a line break",
                           what);
        }
    }
}

#define CHECK_KEY(key, check)                                                           \
    static void read_##key(struct parser *p, void *into, const struct tree *t)          \
    {                                                                                   \
        read_patterns(p, t, "`" #key "`", &((struct app_spec *)into)->checks[(check)]); \
    }
CHECK_KEY(never, APP_NEVER)
CHECK_KEY(sometimes, APP_SOMETIMES)
CHECK_KEY(finally, APP_FINALLY)

#define PATTERN_KEY(key, sign)                                                          \
    static void read_##key(struct parser *p, void *into, const struct tree *t)          \
    {                                                                                   \
        read_pattern(p, t, "`" #key "`", &((struct app_spec *)into)->patterns[(sign)]); \
    }
PATTERN_KEY(ready, SIGN_READY)
PATTERN_KEY(leads, SIGN_LEADS)
PATTERN_KEY(yields, SIGN_YIELDS)

static void read_exit(struct parser *p, void *into, const struct tree *t)
{
    struct compare *codes = &((struct app_spec *)into)->exit;
    if (t->kind == TREE_SCALAR && strcmp(t->text, "any") == 0) {
        *codes = (struct compare){COMPARE_GE, 0, t->at};
    } else {
        value_compare(p, t, "`exit`", 0, codes);
    }
}

static void read_restart(struct parser *p, void *into, const struct tree *t)
{
    struct app_spec *app = into;
    app->restarts = value_duration(p, t, "`restart`", &app->restart_ns);
    if (app->restarts && app->restart_ns < 10 * MS_NS) {
        diagnostic_add(p->m, t->at, "`restart` must be at least 10ms");
    }
}

/* Other names, such as PATH or LD_PRELOAD, would let a scenario choose what runs. */
static void read_env(struct parser *p, void *into, const struct tree *t)
{
    struct flag_list *env = &((struct app_spec *)into)->env;
    if (t->kind != TREE_MAP) {
        diagnostic_add(p->m, t->at, "`env` is a map of variables, for instance {APP_TTL: 5}");
        return;
    }
    env->items = mem_zalloc(p->mem, t->count + 1, sizeof(env->items[0]));
    for (size_t i = 0; i < t->count; i++) {
        const char *name = t->keys[i]->text;
        struct flag *var = &env->items[env->count++];
        *var = (struct flag){.name = name, .at = t->keys[i]->at};
        value_any_text(p, t->items[i], "the value of a variable", &var->value);
        if (strncmp(name, "APP_", 4) != 0 ||
            name[strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_")] != '\0') {
            diagnostic_add(p->m, var->at,
                           "a variable of `env` is APP_ and capital letters, digits or `_`; set "
                           "others in the command: --app 'NAME=%s=VALUE COMMAND'",
                           name);
        }
    }
}

static const struct key_rule app_keys[] = {
    {"tool", tool_read, "=etcdctl | =grpc-proxy | =gateway",
     "Runs this tool of the etcd under test, in place of a command from --app"},
    {"commands", tool_read_commands, "texts",
     "Commands that `tool: etcdctl` picks from: put, get, del, txn, compaction, lease, watch, "
     "lock, elect, status, maintenance, snapshot, make-mirror, misuse, auth; default: put to "
     "elect"},
    {"user", tool_read_user, "text", "NAME:PASSWORD with which `tool: etcdctl` authenticates"},
    {"options", tool_read_options, "texts",
     "Configurations of `tool: grpc-proxy`, of which each seed picks one: none, ordering, "
     "resolver, namespace, leasing; default: none"},
    {"instances", NUMBER(IN(struct app_spec, count), 1, SCENARIO_INSTANCES_MAX), "1..64",
     "Number of instances of the application; default: 1"},
    {"running", NUMBER(IN(struct app_spec, running), 0, SCENARIO_INSTANCES_MAX), "0..64",
     "Number of instances that start at 0s; steps can start the others; default: all"},
    {"ready", read_ready, "text",
     "Regex for the output line that shows that an instance is ready; default: ready at once"},
    {"leads", read_leads, "text",
     "Regex for the output line that shows that an instance became leader"},
    {"yields", read_yields, "text",
     "Regex for the output line that shows that an instance stepped down"},
    {"holds", holdings_read, "holds",
     "Leased keys and watches that the instances must have after the faults"},
    {"final-outage", IN(struct app_spec, has_final_outage), "bool",
     "Ends the run with an outage that takes from the instances what `holds` or --holds declares, "
     "and checks it again; default: false"},
    {"sparse-canary", IN(struct app_spec, has_sparse_canary), "bool",
     "Runs a command of --canary only where the verdict needs it, as --each-call does; default: "
     "false"},
    {"never", read_never, "texts", "Regexes for output lines that fail the run"},
    {"sometimes", read_sometimes, "texts",
     "Regexes that must match an output line in at least one run of a campaign"},
    {"finally", read_finally, "texts",
     "Regexes that each instance's output must match after the cluster has recovered"},
    {"recovery-check", IN(struct app_spec, checks_recovery), "bool",
     "Requires an instance that a fault has cut off to be served or to hold a watch again, unless "
     "`finally` checks it; default: true"},
    {"history", IN(struct app_spec, history), "bool",
     "Requires the application to record its calls in QUORATE_HISTORY; default: false"},
    {"endpoints", read_later, "texts | {texts}",
     "Members or proxies in ETCDCTL_ENDPOINTS, for all instances or by instance number; default: "
     "all"},
    {"exit", read_exit, "comparison | =any",
     "Exit codes that are allowed when an instance exits on its own"},
    {"restart", read_restart, "duration", "Restarts an instance this long after it exits"},
    {"restartable", IN(struct app_spec, is_restartable), "bool",
     "Lets random faults and --each-call kill an instance and start it again; default: true"},
    {"restart-during-start", IN(struct app_spec, restarts_during_start), "bool",
     "Restarts an instance that exits with an error after a fault at a call of its start, as a "
     "supervisor would; default: false"},
    {"env", read_env, "{text}",
     "Environment variables for the application; names must start with APP_"},
};

static void read_endpoint_list(struct parser *p, const struct app_spec *app, const struct tree *t,
                               struct who_list *list)
{
    if ((t->kind == TREE_SCALAR && strcmp(t->text, "all") == 0) || !value_hosts(p, t, list)) {
        return;
    }
    for (size_t i = 0; i < list->count; i++) {
        struct who first = list->items[i];
        if (who_is_proxy(p->s, &first) && !app_is_proxy(app)) {
            continue;
        }
        if (!who_is_named(p->s, &first) || !p->s->members[first.member].startable) {
            diagnostic_add(p->m, first.at,
                           "`endpoints` is `all`, or names of members or their sites");
        }
    }
}

void apps_read_endpoints(struct parser *p, const struct tree *apps)
{
    for (size_t k = 0; k < p->s->app_count; k++) {
        const struct app_spec *app = &p->s->apps[k];
        const struct tree *t = tree_get(tree_get(apps, app->name), "endpoints");
        struct instance_spec *instances = &p->s->instances[app->first];
        if (t != NULL && t->kind != TREE_MAP) {
            read_endpoint_list(p, app, t, &instances[0].endpoints);
            for (size_t i = 1; i < app->count; i++) {
                instances[i].endpoints = instances[0].endpoints;
            }
        }
        for (size_t i = 0; t != NULL && t->kind == TREE_MAP && i < t->count; i++) {
            uint64_t number = 0;
            if (value_number(p, t->keys[i], "the number of an instance", 1, app->count, &number)) {
                read_endpoint_list(p, app, t->items[i], &instances[number - 1].endpoints);
            }
        }
    }
}

static void add_instances(struct parser *p, struct app_spec *app)
{
    struct scenario *s = p->s;
    app->first = s->instance_count;
    for (size_t number = 1; number <= app->count; number++) {
        const char *name = text_printf(p->mem, "%s.%zu", app->name, number);
        s->instances[s->instance_count++] =
            (struct instance_spec){.name = name, .app = s->app_count, .number = number};
    }
    s->apps[s->app_count++] = *app;
}

static void read_app(struct parser *p, const struct tree *key, const struct tree *t)
{
    const struct map_role role = {.what = "an application", .kind = MAP_APPLICATION};
    struct app_spec app = {.name = key->text,
                           .at = key->at,
                           .count = 1,
                           .running = UINT64_MAX,
                           .checks_recovery = true,
                           .is_restartable = true};
    t = usual_keys(p, t, "application");
    if (!name_is_word(p, app.name, app.at) ||
        (t->kind != TREE_NULL && !MAP_READ_AS(p, t, role, app_keys, &app))) {
        return;
    }
    if (app.running != UINT64_MAX && app.running > app.count) {
        diagnostic_add(p->m, tree_get(t, "running")->at, "`running` is more than `instances`");
    }
    if (app.patterns[SIGN_YIELDS] != NULL && app.patterns[SIGN_LEADS] == NULL) {
        diagnostic_add(p->m, tree_get(t, "yields")->at, "`yields` needs `leads`");
    }
    if (app.checks[APP_FINALLY].count > 0 && !p->s->settle && !p->s->from.given) {
        diagnostic_add(p->m, tree_get(t, "finally")->at,
                       "`finally` needs a recovery phase; remove `settle: none`");
    }
    if (app.tool != APP_NO_TOOL && app.holds.count > 0) {
        diagnostic_add(p->m, tree_get(t, "holds")->at, "`holds` is not for a `tool`; use --app");
    }
    holdings_check_key(p, &app, tree_get(t, "holds"));
    tool_check(p, &app, t);
    app.running = app.running < app.count ? app.running : app.count;
    if (p->s->instance_count + app.count > SCENARIO_INSTANCES_MAX) {
        diagnostic_add(p->m, app.at, "all applications together have at most %d instances",
                       SCENARIO_INSTANCES_MAX);
    } else {
        add_instances(p, &app);
    }
}

void apps_read(struct parser *p, const struct tree *t)
{
    if (t->kind != TREE_MAP || t->count == 0 || t->count > APP_COMMANDS_MAX) {
        diagnostic_add(
            p->m, t->at,
            "`apps` is a map from up to %d names to their settings: {worker: {instances: "
            "3}}",
            APP_COMMANDS_MAX);
        return;
    }
    p->s->apps = mem_zalloc(p->mem, t->count, sizeof(p->s->apps[0]));
    p->s->instances = mem_zalloc(p->mem, SCENARIO_INSTANCES_MAX, sizeof(p->s->instances[0]));
    for (size_t i = 0; i < t->count; i++) {
        read_app(p, t->keys[i], t->items[i]);
    }
}

uint64_t scenario_killable_instances(const struct scenario *s, const struct app_commands *commands)
{
    uint64_t instances = 0;
    for (size_t i = 0; i < s->app_count; i++) {
        instances |= app_may_be_killed(&s->apps[i], commands) ? app_instances(&s->apps[i]) : 0;
    }
    return instances;
}

/* True if the name is the application's, or could be that of one of its instances. */
static bool collides(const struct app_spec *app, const char *name)
{
    size_t len = strlen(app->name);
    return strncmp(name, app->name, len) == 0 && (name[len] == '\0' || name[len] == '.');
}

/* Returns what else has the name of the application; NULL: nothing. */
static const char *namesake(const struct scenario *s, const struct app_spec *app)
{
    static const char *const words[] = {"follower", "followers", "members", "voters",   "quorum",
                                        "client",   "config",    "learner", "candidate"};
    const char *found = NULL;
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        found = collides(app, words[i]) ? "a reserved word" : found;
    }
    for (size_t i = 0; i < s->member_count; i++) {
        found = collides(app, s->members[i].name) ? "a member" : found;
    }
    for (size_t i = 0; i < s->site_count; i++) {
        found = collides(app, s->sites[i].name) ? "a site" : found;
    }
    for (size_t i = 0; i < scenario_group_count(s) - s->app_count; i++) {
        found = collides(app, scenario_group_name(s, i)) ? "a client group" : found;
    }
    return scenario_member_name_problem(app->name) != NULL ? "a reserved word" : found;
}

void apps_check_names(struct parser *p)
{
    for (size_t k = 0; k < p->s->app_count; k++) {
        const struct app_spec *app = &p->s->apps[k];
        const char *other = namesake(p->s, app);
        if (other != NULL) {
            diagnostic_add(p->m, app->at, "the name of application \"%s\" collides with %s",
                           app->name, other);
        }
    }
}

void apps_check_alone(struct parser *p, const struct tree *root)
{
    static const char *const keys[] = {"flags",     "boot", "probe",  "load",    "swarm",
                                       "discovery", "tls",  "spares", "learners"};
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        if (tree_get(root, keys[i]) != NULL) {
            diagnostic_add(p->m, tree_get(root, keys[i])->at, "`%s` " NEEDS_MEMBERS_TEXT, keys[i]);
        }
    }
    for (size_t i = 0; i < p->s->step_count; i++) {
        if (p->s->steps[i].action.kind == ACTION_CTL) {
            diagnostic_add(p->m, p->s->steps[i].action.at, "this step " NEEDS_MEMBERS_TEXT);
        }
    }
}

void apps_schema(struct json *j)
{
    SCHEMA_TABLE(j, "application", "", app_keys);
    holdings_schema(j);
}
