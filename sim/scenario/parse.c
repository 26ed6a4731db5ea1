#include "cases/expand.h"
#include "scenario/amendment.h"
#include "syntax/schema.h"
#include "syntax/spellings.h"

#include "base/duration.h"
#include "base/list.h"
#include "base/macros.h"
#include "base/text.h"
#include "scenario/encoding.h"
#include "scenario/given_secrets.h"
#include "scenario/name.h"
#include "scenario/pasted.h"

#define MEMORY_MAX (UINT64_C(1) << 30)

static void read_version(struct parser *p, void *into, const struct tree *t)
{
    const char *text;
    (void)into;
    if (!value_text(p, t, "`version`", &text)) {
        return;
    }
    if (strcmp(text, "1") != 0 && strcmp(text, "2") != 0) {
        diagnostic_add(p->m, t->at, "version %s of the language is unknown here; the newest is %d",
                       text, SCENARIO_VERSION);
    }
}

bool scenario_name_is_valid(struct slice name)
{
    bool good = name.len > 0 && name.len <= 100;
    for (size_t i = 0; i < name.len && good; i++) {
        uint8_t c = name.ptr[i];
        good = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               c == '-' || c == '_' || (c == '.' && i > 0);
    }
    return good;
}

static void read_name(struct parser *p, void *into, const struct tree *t)
{
    const char *text;
    (void)into;
    if (!value_text(p, t, "`scenario`", &text)) {
        return;
    }
    if (scenario_name_is_valid(slice_str(text))) {
        p->s->name = text;
    } else {
        diagnostic_add(p->m, t->at, SCENARIO_NAME_RULE);
    }
}

static void read_about(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    value_text(p, t, "`about`", &p->s->about);
}

static void read_answer(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    value_text(p, t, "`answer`", &p->s->answer);
}

static void read_symptoms(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    value_texts(p, t, "`symptoms`", &p->s->symptoms);
}

static void read_optional_flags(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    value_texts(p, t, "`optional-flags`", &p->s->optional_flags);
}

bool scenario_flag_is_optional(const struct scenario *s, const char *name)
{
    for (size_t i = 0; i < s->optional_flags.count; i++) {
        if (strcmp(flag_short_name(s->optional_flags.items[i]), flag_short_name(name)) == 0) {
            return true;
        }
    }
    return false;
}

static void read_flags(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    flags_read(p, &p->s->flags, t, false);
}

static void read_boot(struct parser *p, void *into, const struct tree *t)
{
    static const char *const names[] = {"warm", "cold", "quick"};
    int choice = value_choice(p, t, "`boot`", names, 3);
    (void)into;
    p->s->cold = choice == 1;
    p->s->boots_quickly = choice == 2;
}

static void read_discovery(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    value_number(p, t, "`discovery`", 1, SCENARIO_MEMBERS_MAX, &p->s->discovery);
}

static void read_audit(struct parser *p, void *into, const struct tree *t)
{
    static const char *const names[] = {
        [AUDIT_STATE] = "state", [AUDIT_FULL] = "full", [AUDIT_NONE] = "none", "one-voter"};
    const int choice = value_choice(p, t, "`audit`", names, COUNT(names));
    (void)into;
    p->s->audits_one_voter = choice > AUDIT_NONE;
    p->s->audit = p->s->audits_one_voter ? AUDIT_FULL : (enum audit_level)choice;
}

static void read_gc(struct parser *p, void *into, const struct tree *t)
{
    static const char *const names[] = {"normal", "rare"};
    (void)into;
    p->s->collects_rarely = value_choice(p, t, "`gc`", names, 2) == 1;
}

static void read_budget(struct parser *p, void *into, const struct tree *t)
{
    static const char *const names[] = {"survivable", "none"};
    (void)into;
    p->s->unbounded = value_choice(p, t, "`budget`", names, 2) == 1;
}

static const struct key_rule probe_keys[] = {
    {"put", IN(struct probe_spec, put_ns), "duration", "Interval between writes"},
    {"get", IN(struct probe_spec, get_ns), "duration", "Interval between linearizable reads"},
    {"get-serializable", IN(struct probe_spec, serializable_ns), "duration",
     "Interval between serializable reads"},
    {"metrics", IN(struct probe_spec, metrics_ns), "duration",
     "Interval between scrapes of /metrics"},
};

static void read_probe(struct parser *p, void *into, const struct tree *t)
{
    struct probe_spec *probe = &p->s->probe;
    size_t before = p->m->count;
    (void)into;
    probe->at = t->at;
    if (t->kind == TREE_SCALAR) {
        diagnostic_add(p->m, t->at,
                       "`probe` says which requests to send, for instance {put: 500ms}");
        return;
    }
    if (!MAP_READ(p, t, "`probe`", probe_keys, probe) || p->m->count > before) {
        return;
    }
    const int64_t intervals[] = {probe->put_ns, probe->get_ns, probe->serializable_ns,
                                 probe->metrics_ns};
    for (size_t i = 0; i < sizeof(intervals) / sizeof(intervals[0]); i++) {
        if (intervals[i] != 0 && intervals[i] < MS_NS) {
            diagnostic_add(p->m, t->at, "a probe's interval must be at least 1ms");
        }
    }
}

static void read_until(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    p->s->until_given = value_duration(p, t, "`until`", &p->s->until_ns);
    if (p->s->until_given && p->s->until_ns == 0) {
        diagnostic_add(p->m, t->at, "`until` is 0: nothing would happen");
    }
}

static void read_settle(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    if (t->kind == TREE_SCALAR && strcmp(t->text, "none") == 0) {
        p->s->settle = false;
    } else {
        p->s->settle = value_duration(p, t, "`settle`", &p->s->settle_ns);
        /* No cluster can settle in no time, so 0s means `none`. */
        if (p->s->settle_ns == 0) {
            p->s->settle = false;
            p->s->settle_ns = SCENARIO_SETTLE_NS;
        }
    }
}

void read_later(struct parser *p, void *into, const struct tree *t)
{
    (void)p;
    (void)into;
    (void)t;
}

static void read_leader(struct parser *p, const struct tree *t)
{
    struct who who;
    if (!value_who(p, t, &who)) {
        return;
    }
    if (!who_is_named(p->s, &who) || !p->s->members[who.member].listed) {
        diagnostic_add(p->m, t->at, "`leader` is the name of a voter in `members`, or of its site");
        return;
    }
    p->s->leader_given = true;
    p->s->leader = who.member;
    if (p->s->cold) {
        diagnostic_add(p->m, t->at,
                       "`leader` and `boot: cold` contradict each other: a cold cluster "
                       "has no leader at the start");
    }
}

/* Replaces ${…} in the values of all keys except the lists whose items may have `if`. Those are
 * expanded when they are read. `on` is the same for all cases. */
static const struct tree *expand_root(struct expansion *e, const struct tree *root)
{
    static const char *const apart[] = {"vary", "timeline", "expect", "reaches", "on"};
    struct tree *out = mem_zalloc(e->p->mem, 1, sizeof(*out));
    *out = *root;
    out->items = mem_zalloc(e->p->mem, root->count + 1, sizeof(out->items[0]));
    for (size_t i = 0; i < root->count; i++) {
        bool as_it_is = false;
        for (size_t k = 0; k < sizeof(apart) / sizeof(apart[0]); k++) {
            as_it_is = as_it_is || strcmp(root->keys[i]->text, apart[k]) == 0;
        }
        out->items[i] =
            as_it_is ? root->items[i] : (struct tree *)(uintptr_t)expand(e, root->items[i]);
    }
    return out;
}

static void read_repeat(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    diagnostic_add(p->m, t->at,
                   "`repeat` is a step: timeline: [{repeat: {times: 3, steps: [...]}}]");
}

static void read_weight(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    value_number(p, t, "`weight`", 1, SCENARIO_WEIGHT_MAX, &p->s->weight);
}

static const struct key_rule rounds_keys[] = {
    {"cases", NUMBER(IN(struct rounds_spec, cases), 1, CASES_MAX), "1..2048",
     "Number of cases that run in each round of a campaign; default: 1"},
    {"from", NUMBER(IN(struct rounds_spec, from), 1, 100), "1..100",
     "Latest round in which the first cases run; default: 1"},
};

static void read_rounds(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    p->s->rounds = (struct rounds_spec){.cases = 1, .from = 1};
    MAP_READ(p, t, "`rounds`", rounds_keys, &p->s->rounds);
    if (tree_get(p->s->root, "weight") != NULL) {
        diagnostic_add(p->m, t->at, "`rounds` and `weight` both say how often it runs; choose one");
    }
}

static void read_control(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    p->s->control_at = t->at;
    value_bool(p, t, "`control`", &p->s->control);
}

static void read_localhost(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    value_bool(p, t, "`localhost`", &p->s->localhost);
}

static void read_outcome(struct parser *p, void *into, const struct tree *t)
{
    static const char *const subjects[] = {"all", "applications"};
    (void)into;
    p->s->grades_applications = value_choice(p, t, "`outcome`", subjects, 2) == 1;
}

static void read_known_stalls(struct parser *p, void *into, const struct tree *t)
{
    static const char *const effects[] = {"fail", "warn"};
    (void)into;
    p->s->warns_of_known_stalls = value_choice(p, t, "`known-stalls`", effects, 2) == 1;
}

static const struct key_rule root_keys[] = {
    {"version", read_version, "1..2", "Version of the scenario format; 1 means the same as 2"},
    {"scenario", read_name, "text",
     "Name of the scenario, used in run IDs and file names; one word"},
    {"on", read_later, "platform",
     "Platform that the scenario tests, unless --on or a suite names another; default: sim, the "
     "built-in server"},
    {"about", read_about, "text", "Description of what the scenario tests"},
    {"answer", read_answer, "text", "Answer to the question in `about`, printed with the outcome"},
    {"symptoms", read_symptoms, "texts",
     "Further messages for which `quorate explain` suggests this question"},
    {"members", read_later, "1..64 | text | member-list",
     "Initial members: a count, a range such as 3..7, their names, or with `pods` the word "
     "replicas"},
    {"flags", read_flags, "flags | ~[text]", "Server flags for all members"},
    {"optional-flags", read_optional_flags, "texts",
     "Names of flags without which a run may pass if its server lacks them"},
    {"configuration", configuration_read, "=random | [configuration-option]",
     "How simulated etcd is configured beside `flags`; with random, each seed picks valid "
     "settings"},
    {"dns", read_later, "dns", "Initial records of the simulated DNS server"},
    {"pods", pods_read, "pods",
     "Makes the members the pods of a StatefulSet with a headless service; --start-command or a "
     "manifest starts "
     "them"},
    {"leader", read_later, "text", "Member that is the leader at 0s; default: random"},
    {"boot", read_boot, "=warm | =quick | =cold",
     "With quick, etcd's warm-up skips the 6s that its strict reconfiguration check needs. With "
     "cold, there is no warm-up and steps must start the members; default: warm"},
    {"gc", read_gc, "=normal | =rare",
     "With rare, simulated etcd members collect garbage less often, which saves CPU time; default: "
     "normal"},
    {"probe", read_probe, "probe",
     "Clients that measure availability by sending a request at a fixed interval"},
    {"timeline", read_later, "[step]", "Steps that inject faults and run commands"},
    {"until", read_until, "duration",
     "Time at which the timeline ends; default: after the last step"},
    {"control", read_control, "bool",
     "Lets applications ask for steps at QUORATE_CONTROL; default: false"},
    {"runbook", runbook_read, "bool | runbook",
     "Makes the command after -- a script that operates the cluster; default: false"},
    {"hosts", hosts_read, "hosts", "How etcd is installed on the machines of a runbook"},
    {"localhost", read_localhost, "bool",
     "Lets simulated applications reach their first endpoint at localhost:2379; default: false"},
    {"outcome", read_outcome, "=all | =applications",
     "Whose calls the outcome rates; with applications, `load` is only background; default: all"},
    {"known-stalls", read_known_stalls, "=fail | =warn",
     "With warn, a known etcd bug does not fail the run if it is a stall, or a wrong response that "
     "the application survives; default: fail"},
    {"settle", read_settle, "duration | =none",
     "Time limit of the recovery phase, in which the cluster has to serve and converge; default: "
     "20s"},
    {"audit", read_audit, "=state | =full | =one-voter | =none",
     "Extent of the final consistency check; default: state"},
    {"expect", read_later, "[expectation] | ~expectation",
     "Expectations, checked during an interval or at the end"},
    {"reaches", read_later, "[text | reached-event]",
     "Events that show that the scenario's target situation occurred; a run that misses one is "
     "undecided"},
    {"sweep", read_later, "text",
     "Makes the cases a sweep: names the range of `vary` that gives a failpoint's `nth`"},
    {"vary", read_later, "{text | [text] | {nothing | {any}}}",
     "Values for ${NAME} placeholders; each value or combination is run as a case"},
    {"load", read_later, "load | =mixed-writes | [load | =mixed-writes]",
     "Workload: one or more client groups, or the name of a predefined one"},
    {"apps", read_later, "{nothing | application}",
     "Applications to run next to the cluster; --app supplies their commands"},
    {"nemesis", read_later, "nemesis", "Random fault injection"},
    {"swarm", swarm_read, "bool | =consensus | =drills | swarm",
     "Swarm testing: each seed uses a random subset of faults, workloads and flags"},
    {"avoid", avoid_read, "=known-bugs | [bug-trigger]",
     "Leaves out triggers of known etcd bugs: in most runs those of the tested version, or always "
     "the listed ones"},
    {"budget", read_budget, "=survivable | =none",
     "With none, disk faults may destroy the last copy of a committed entry; default: survivable"},
    {"discovery", read_discovery, "1..64",
     "Bootstraps a cluster of this size through a discovery service"},
    {"tls", tls_read, "bool | =members | =where-possible",
     "Enables TLS for peers and clients; with members, only for peers; with where-possible, for "
     "clients if the platform can"},
    {"repeat", read_repeat, NULL, NULL},
    {"from", origin_read, "from", "Origin of a scenario that `record` or `shrink` wrote"},
    {"needs", needs_read, "needs", "Platform and options without which the scenario is undecided"},
    {"data", data_read, "data", "Data to preload into each member's database; default: none"},
    {"checkpoint", read_later, "checkpoint",
     "Groups of seeds share the start of a run; default: seeds are independent"},
    {"weight", read_weight, "1..100",
     "Number of its seeds in each round of a campaign with --time; default: 1"},
    {"rounds", read_rounds, "rounds",
     "Makes the cases a test matrix, of which a campaign with --time runs a few per round; "
     "default: all run in each round"},
    {"machines", machines_read, "machines", "Network and disk performance when no fault is active"},
    {"spares", read_later, "member-list", "Spare machines for members that steps may add"},
    {"sites", read_later, "{nothing | texts}",
     "Sites, such as data centers, and the members in each"},
    {"round-trip", read_later, "span | {span}", "RTT between sites: {east <-> west: 80ms}"},
    {"learners", read_later, "member-list", "Learners that join during the warm-up"},
};

static void read_root(struct parser *p, struct expansion *e, const struct tree *root)
{
    const struct map_role role = {.what = "a scenario", .kind = MAP_SCENARIO};
    const struct position top = root->at;
    p->s->root = root;
    p->s->tcp_backoff = true;
    if (!MAP_READ_AS(p, root, role, root_keys, NULL)) {
        return;
    }
    runbook_complete(p);
    const struct tree *members = tree_get(root, "members");
    const struct tree *sites = tree_get(root, "sites");
    const struct tree *leader = tree_get(root, "leader");
    const struct tree *timeline = tree_get(root, "timeline");
    const struct tree *expect = tree_get(root, "expect");
    const struct tree *load = tree_get(root, "load");
    const struct tree *nemesis = tree_get(root, "nemesis");
    if (tree_get(root, "version") == NULL) {
        diagnostic_add(p->m, top, "`version: 2` is missing");
    }
    if (tree_get(root, "scenario") == NULL) {
        diagnostic_add(p->m, top, "`scenario` is missing: the scenario's name");
    }
    if (tree_get(root, "on") != NULL) {
        stated_platform_read(p, tree_get(root, "on"));
    }
    if (members == NULL) {
        diagnostic_add(p->m, top, "`members` is missing: a list of names, or a map");
    } else if (members->kind == TREE_LIST && members->count == 0 &&
               tree_get(root, "apps") != NULL) {
        p->no_members = true;
    } else {
        members_read(p, members);
        if (tree_get(root, "learners") != NULL) {
            spares_read(p, tree_get(root, "learners"), true);
        }
        if (tree_get(root, "spares") != NULL) {
            spares_read(p, tree_get(root, "spares"), false);
        }
        learners_check(p);
    }
    if (tree_get(root, "apps") != NULL) {
        apps_read(p, tree_get(root, "apps"));
    }
    if (sites != NULL) {
        sites_read(p, sites);
    }
    if (tree_get(root, "round-trip") != NULL) {
        round_trips_read(p, tree_get(root, "round-trip"));
    }
    if (tree_get(root, "dns") != NULL) {
        dns_read(p, &p->s->dns, tree_get(root, "dns"));
    }
    if (leader != NULL) {
        read_leader(p, leader);
    }
    if (load != NULL) {
        load_read(p, load);
    }
    if (timeline != NULL) {
        timeline_read(p, e, timeline);
    }
    if (sites != NULL) {
        sites_check(p, sites);
    }
    apps_read_endpoints(p, tree_get(root, "apps"));
    apps_check_names(p);
    if (p->no_members) {
        apps_check_alone(p, root);
    }
    known_delay_find(p->s);
    placeholders_fill_flags(p);
    origin_read_learners(p, tree_get(root, "from"));
    if (tree_get(tree_get(root, "runbook"), "effect") != NULL) {
        runbook_effect_read(p, tree_get(tree_get(root, "runbook"), "effect"));
    }
    if (nemesis != NULL) {
        nemesis_read(p, nemesis);
    } else if (scenario_is_consensus_swarm(p->s)) {
        nemesis_allow_all(p, tree_get(root, "swarm")->at);
    }
    /* After an error, the timeline may be empty only because its steps were rejected. */
    const bool has_no_steps = timeline == NULL || (p->s->step_count == 0 && p->m->count == 0);
    if (tree_get(root, "until") == NULL && !p->s->runbook && (has_no_steps || p->s->control)) {
        diagnostic_add(p->m, top, "`until` is missing: the time at which the timeline ends");
    }
    if (tree_get(root, "checkpoint") != NULL) {
        checkpoint_read(p, tree_get(root, "checkpoint"));
    }
    if (expect != NULL) {
        expects_read(p, e, expect);
    }
    if (tree_get(root, "reaches") != NULL) {
        reaches_read(p, e, tree_get(root, "reaches"));
    }
    if (tree_get(root, "sweep") != NULL) {
        sweep_read(p, e, tree_get(root, "sweep"));
    }
    for (size_t i = 0; i < p->s->step_count; i++) {
        const struct trigger *g = &p->s->steps[i].trigger;
        if (g->kind == TRIGGER_AT && p->s->until_given && g->point.offset_ns >= p->s->until_ns) {
            diagnostic_add(
                p->m, g->at,
                "this step is never reached, because the timeline ends earlier (`until`)");
        }
    }
}

struct parsed_case {
    struct scenario s;
    struct parsed_file *file;
    size_t which;
};

/* Returns the file with one user. Its `root` is NULL if it is not valid YAML. */
static struct parsed_file *read_file(struct slice text, const struct amendment *amendment,
                                     struct diagnostics *m)
{
    struct mem_pool *pool = mem_pool_new(MEMORY_MAX, -1);
    struct mem *mem = mem_pool_mem(pool);
    struct parsed_file *file = mem_zalloc(mem, 1, sizeof(*file));
    file->pool = pool;
    file->users = 1;
    file->written_keys.hashes.mem = mem;
    file->text = slice_of(text_copy_slice(mem, text), text.len);
    struct tree *root = tree_read(text, m, mem);
    if (root != NULL) {
        struct parser p = {.m = m, .mem = mem};
        given_secrets_in_tree(root, mem);
        root = usual_scenario(&p, root);
        usual_flags(&p, root, root_keys, COUNT(root_keys));
    }
    if (amendment != NULL && root != NULL && root->kind == TREE_MAP) {
        amendment->apply(amendment, root, m, mem);
    }
    file->root = root;
    return file;
}

static void release_file(struct parsed_file *file)
{
    if (--file->users == 0) {
        mem_pool_free(file->pool);
    }
}

/* Reads one case of the file and sets *cases to the number of cases. */
static struct scenario *parse_case(struct parser p, const char *path, size_t which, size_t *cases)
{
    struct parsed_file *file = p.file;
    struct mem_pool *pool = mem_pool_new(MEMORY_MAX, -1);
    struct mem *mem = mem_pool_mem(pool);
    struct parsed_case *parsed = mem_zalloc(mem, 1, sizeof(*parsed));
    struct scenario *s = &parsed->s;
    const struct tree *root = file->root;
    struct expansion e;
    parsed->file = file;
    parsed->which = which;
    file->users++;
    s->pool = pool;
    s->path = text_copy(mem, path);
    s->about = "";
    s->settle = true;
    s->settle_ns = SCENARIO_SETTLE_NS;
    s->members = mem_zalloc(mem, SCENARIO_MEMBERS_MAX, sizeof(s->members[0]));
    s->text = file->text;
    s->written_keys = &file->written_keys.list;
    p.s = s;
    p.mem = mem;
    if (root->kind != TREE_MAP) {
        e = (struct expansion){.p = &p};
        read_root(&p, &e, root);
        return s;
    }
    *cases = expand_begin(&e, &p, root, which);
    read_root(&p, &e, expand_root(&e, pods_take_size(&e, root)));
    if (e.name != NULL && s->name != NULL) {
        struct buf name;
        buf_init(&name, mem);
        buf_printf(&name, "%s.%s", s->name, e.name);
        s->name = text_copy_slice(mem, buf_slice(&name));
        s->case_name = e.name;
        buf_fini(&name);
    }
    return s;
}

struct scenario *parse_again(const struct scenario *s, const struct pod_naming *naming,
                             size_t replicas, struct buf *mistakes)
{
    const struct parsed_case *parsed = (const struct parsed_case *)s;
    struct mem *scratch = mem_pool_mem(s->pool);
    struct diagnostics m = {.mem = scratch};
    struct conditions conditions = {.mem = scratch, .numbers.mem = scratch};
    const struct parser p = {.m = &m,
                             .conditions = &conditions,
                             .file = parsed->file,
                             .naming = naming,
                             .unnamed = s,
                             .replicas = replicas};
    size_t cases = 0;
    struct scenario *named = parse_case(p, s->path, parsed->which, &cases);
    if (m.count > 0 && mistakes != NULL) {
        diagnostic_print(&m, s->path, mistakes);
    }
    if (m.count > 0) {
        scenario_free(named);
        return NULL;
    }
    return named;
}

static void note_unused(struct scenario *cases, const struct conditions *conditions)
{
    for (size_t i = conditions->list.count; i-- > 0;) {
        const struct condition *c = &conditions->list.items[i];
        for (struct scenario *s = cases; s != NULL && !c->held; s = s->next) {
            *(c->expects ? &s->unused_expectation : &s->unused_step) = c->at;
        }
    }
}

enum source {
    FROM_USER,
    FROM_QUORATE /* stored in a results file, or generated */
};

static int parse(struct slice text, const char *path, enum source source,
                 const struct amendment *amendment, struct scenario **out, struct buf *mistakes,
                 size_t *count)
{
    struct mem_pool *pool = mem_pool_new(MEMORY_MAX, -1);
    struct diagnostics *m = mem_zalloc(mem_pool_mem(pool), 1, sizeof(*m));
    struct scenario **last = out;
    struct conditions conditions = {.mem = mem_pool_mem(pool), .numbers.mem = mem_pool_mem(pool)};
    size_t cases = 1;
    struct text_place place;
    struct buf decoded;
    struct buf why;
    m->mem = mem_pool_mem(pool);
    buf_init(&decoded, m->mem);
    buf_init(&why, m->mem);
    *out = NULL;
    /* A text over the size limit is not checked for valid characters, because its end may be in the
     * middle of one; tree_read reports its size. */
    if (text.len <= SCENARIO_BYTES_MAX) {
        if (text_decode(text, &decoded, &place, &why) != 0) {
            diagnostic_add(m, (struct position){place.line, place.column}, "%s", buf_cstr(&why));
            cases = 0;
        } else if (source == FROM_USER && pasted_report_invisible(buf_slice(&decoded), m)) {
            cases = 0;
        }
        text = buf_slice(&decoded);
    }
    if (cases > 0) {
        struct parsed_file *file = read_file(text, amendment, m);
        for (size_t i = 0; file->root != NULL && i < cases; i++) {
            const struct parser p = {.m = m, .conditions = &conditions, .file = file};
            *last = parse_case(p, path, i, &cases);
            if (m->count == 0) {
                written_keys_add(&file->written_keys, *last, mem_pool_mem((*last)->pool));
            }
            last = &(*last)->next;
        }
        if (source == FROM_USER && file->root != NULL && m->count == 0) {
            refuse_unused_variables(file, m);
            refuse_long_limits_of_file(*out, m);
        }
        release_file(file);
    }
    note_unused(*out, &conditions);
    *count = m->count;
    int err = m->count > 0 ? ERR_INVALID : 0;
    if (err != 0) {
        diagnostic_print(m, path, mistakes);
        scenario_free(*out);
        *out = NULL;
    }
    mem_pool_free(pool);
    return err;
}

int scenario_parse(struct slice text, const char *path, struct scenario **out, struct buf *mistakes,
                   size_t *count)
{
    return parse(text, path, FROM_QUORATE, NULL, out, mistakes, count);
}

int scenario_parse_input(struct slice text, const char *path, struct scenario **out,
                         struct buf *mistakes, size_t *count)
{
    return parse(text, path, FROM_USER, NULL, out, mistakes, count);
}

int scenario_parse_amended(struct slice text, const char *path, const struct amendment *amendment,
                           struct scenario **out, struct buf *mistakes, size_t *count)
{
    return parse(text, path, FROM_USER, amendment, out, mistakes, count);
}

void scenario_free(struct scenario *s)
{
    while (s != NULL) {
        struct scenario *next = s->next;
        release_file(container_of(s, struct parsed_case, s)->file);
        mem_pool_free(s->pool);
        s = next;
    }
}

struct scenario *scenario_take(struct scenario *first, struct slice name)
{
    struct scenario *found = first;
    for (struct scenario *s = first; s != NULL; s = s->next) {
        found = slice_eq_str(name, s->name) ? s : found;
    }
    for (struct scenario *s = first; s != NULL;) {
        struct scenario *next = s->next;
        s->next = NULL;
        if (s != found) {
            scenario_free(s);
        }
        s = next;
    }
    return found;
}

void root_schema(struct json *j)
{
    SCHEMA_TABLE(j, "scenario", "version scenario members", root_keys);
    SCHEMA_TABLE(j, "probe", "", probe_keys);
    SCHEMA_TABLE(j, "rounds", "", rounds_keys);
    runbook_schema(j);
    hosts_schema(j);
}
