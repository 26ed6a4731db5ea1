/* Reads `nemesis`: random faults, which sim/run/nemesis draws during a run. Each
 * key is a kind of fault, with the mean time between two faults, their length and their variants.
 */
#include "steps/steps.h"
#include "syntax/schema.h"

#include "base/duration.h"
#include "base/fmt.h"
#include "base/macros.h"

struct variant {
    const char *name;
    int number;
};

/* A key of `nemesis`, with its own keys and the allowed values of its `kinds`. */
struct kind {
    const char *name;
    const struct key_rule *keys;
    size_t key_count;
    const struct variant *variants;
    size_t variant_count;
};

/* The kind of fault that is being read. The keys of a `link` step describe the worst fault of
 * links, so they are read into a step. */
struct nemesis_reading {
    struct step_reading reading;
    struct step step;
    struct nemesis_spec *spec;
    const struct kind *kind;
};

static const struct variant crashes[] = {
    {"once", CRASH_ONCE}, {"loop", CRASH_LOOP}, {"call", CRASH_CALL}, {"probe", CRASH_PROBE}};
static const struct variant partitions[] = {{"isolate", PARTITION_ISOLATE},
                                            {"majority", PARTITION_GROUPS},
                                            {"one-way", PARTITION_ONE_WAY},
                                            {"bridge", PARTITION_BRIDGE},
                                            {"ring", PARTITION_RING},
                                            {"flapping", CUT_FLAPPING},
                                            {"staggered", CUT_STAGGERED},
                                            {"held", CUT_HELD},
                                            {"burst", CUT_BURST}};
static const struct variant disks[] = {
    {"slow", DISK_FAULT_SLOW},         {"stall", DISK_FAULT_STALL},
    {"short-reads", DISK_FAULT_SHORT}, {"fail", DISK_FAULT_FAIL},
    {"rot", DISK_FAULT_CORRUPT},       {"flip", DISK_FAULT_FLIP},
    {"stale", DISK_FAULT_STALE},       {"misdirect", DISK_FAULT_MISDIRECT},
    {"lie", DISK_FAULT_FALSE_SYNC},    {"full", DISK_FAULT_FULL},
    {"rate", DISK_FAULT_RATE}};
static const struct variant changes[] = {{"add", DRAW_ADD},
                                         {"add-learner", DRAW_ADD_LEARNER},
                                         {"never-start", DRAW_NEVER_START},
                                         {"late-start", DRAW_LATE_START},
                                         {"stale-start", DRAW_STALE_START},
                                         {"foreign-start", DRAW_FOREIGN_START},
                                         {"empty-start", DRAW_EMPTY_START},
                                         {"old-start", DRAW_OLD_START},
                                         {"add-again", DRAW_ADD_AGAIN},
                                         {"promote", DRAW_PROMOTE},
                                         {"remove", DRAW_REMOVE},
                                         {"remove-leader", DRAW_REMOVE_LEADER},
                                         {"remove-unheard", DRAW_REMOVE_UNHEARD},
                                         {"remove-cut-leader", DRAW_REMOVE_CUT},
                                         {"replace", DRAW_REPLACE},
                                         {"transfer", DRAW_TRANSFER},
                                         {"update", DRAW_UPDATE},
                                         {"promote-race", DRAW_RACE},
                                         {"other-url", DRAW_OTHER_URL},
                                         {"move", DRAW_MOVE},
                                         {"rebuild", DRAW_REBUILD}};
static const struct variant commands[] = {{"compact", DRAW_COMPACT},
                                          {"defragment", DRAW_DEFRAGMENT},
                                          {"users", DRAW_USERS},
                                          {"authentication", DRAW_AUTHENTICATION},
                                          {"disarm", DRAW_DISARM}};
static const struct variant recoveries[] = {
    {"force", DRAW_FORCE}, {"restore", DRAW_RESTORE}, {"restore-all", DRAW_RESTORE_ALL}};
static const struct variant aims[] = {
    {"election", AIM_ELECTION}, {"vote", AIM_VOTE},         {"write", AIM_WRITE},
    {"commit", AIM_COMMIT},     {"change", AIM_CHANGE},     {"snapshot", AIM_SNAPSHOT},
    {"campaign", AIM_CAMPAIGN}, {"truncate", AIM_TRUNCATE}, {"start", AIM_START},
    {"read", AIM_READ},         {"request", AIM_REQUEST},   {"command", AIM_COMMAND},
    {"overlap", AIM_OVERLAP},   {"ack", AIM_ACK},           {"promote", AIM_PROMOTE},
    {"return", AIM_RETURN},     {"rejoin", AIM_REJOIN},     {"application", AIM_APPLICATION}};
static const struct variant walk_exits[] = {
    {"crash", WALK_CRASH}, {"power-off", WALK_POWER_OFF}, {"isolate", WALK_ISOLATE}};
#define VARIANTS_MAX  COUNT(changes)
#define KEYS_MAX      20
#define MEAN_LEAST_NS (10 * MS_NS)

/* Reads one name or a list of names into a set of numbers. */
static void read_set(struct parser *p, const struct tree *t, const char *what,
                     const struct variant *variants, size_t count, uint32_t *set)
{
    const char *names[VARIANTS_MAX];
    size_t given = t->kind == TREE_LIST ? t->count : 1;
    for (size_t i = 0; i < count; i++) {
        names[i] = variants[i].name;
    }
    if (given == 0) {
        diagnostic_add(p->m, t->at, "%s is empty; leave it out for all", what);
    }
    *set = 0;
    for (size_t i = 0; i < given; i++) {
        int choice = value_choice(p, t->kind == TREE_LIST ? t->items[i] : t, what, names, count);
        *set |= choice >= 0 ? UINT32_C(1) << variants[choice].number : 0;
    }
}

static uint32_t all_of(const struct variant *variants, size_t count)
{
    uint32_t set = 0;
    for (size_t i = 0; i < count; i++) {
        set |= UINT32_C(1) << variants[i].number;
    }
    return set;
}

/* The last variant of these two kinds is meant for tests of clients, and has to be named. */
static uint32_t default_variants(const struct kind *kind)
{
    bool has_named_only = kind->variants == changes || kind->variants == recoveries;
    return all_of(kind->variants, kind->variant_count - (has_named_only ? 1 : 0));
}

static void read_mean(struct parser *p, void *into, const struct tree *t)
{
    struct nemesis_spec *spec = ((struct nemesis_reading *)into)->spec;
    if (value_duration(p, t, "`mean-every`", &spec->mean_ns) && spec->mean_ns < MEAN_LEAST_NS) {
        diagnostic_add(p->m, t->at, "`mean-every` must be at least 10ms");
    }
}

static void read_for(struct parser *p, void *into, const struct tree *t)
{
    value_range(p, t, "`for`", true, &((struct nemesis_reading *)into)->spec->duration);
}

static void read_aim(struct parser *p, void *into, const struct tree *t)
{
    read_set(p, t, "`aim`", aims, COUNT(aims), &((struct nemesis_reading *)into)->spec->aims);
}

static void read_file_ops(struct parser *p, void *into, const struct tree *t)
{
    value_percent(p, t, "`file-ops`", &((struct nemesis_reading *)into)->spec->file_ops_ppm);
}

static void read_variants(struct parser *p, void *into, const struct tree *t)
{
    struct nemesis_reading *r = into;
    read_set(p, t, "`kinds`", r->kind->variants, r->kind->variant_count, &r->spec->variants);
    r->spec->names_variants = true;
}

/* Reads `hits`: `members`, applications and instances. */
void nemesis_hits_read(struct parser *p, struct nemesis_spec *spec, const struct tree *t)
{
    size_t count = t->kind == TREE_LIST ? t->count : 1;
    spec->spares_members = true;
    spec->instances = 0;
    if (count == 0) {
        diagnostic_add(p->m, t->at, "`hits` is empty; leave it out for all");
    }
    for (size_t i = 0; i < count; i++) {
        const struct tree *item = t->kind == TREE_LIST ? t->items[i] : t;
        struct who who = {.kind = WHO_ALL};
        const char *text;
        if (!value_text(p, item, "`hits`", &text) ||
            (app_named_by(p->s, text) >= 0 && !host_at(p, text, item->at, &who))) {
            continue;
        }
        if (strcmp(text, "members") == 0) {
            spec->spares_members = false;
        } else if (who.kind == WHO_APP || who.kind == WHO_INSTANCE) {
            spec->instances |= who.kind == WHO_APP ? app_instances(&p->s->apps[who.member])
                                                   : UINT64_C(1) << who.member;
        } else {
            diagnostic_add(p->m, item->at,
                           "`hits` takes `members`, and names of applications or instances");
        }
    }
}

static void read_hits(struct parser *p, void *into, const struct tree *t)
{
    nemesis_hits_read(p, ((struct nemesis_reading *)into)->spec, t);
}

/* True if faults of this kind can hit instances of applications. */
static bool hits_instances(enum nemesis_kind number)
{
    return number <= NEMESIS_LINK || number == NEMESIS_DISK || number == NEMESIS_CLOCK ||
           number == NEMESIS_CPU;
}

#define MEAN_KEY                                                        \
    {                                                                   \
        "mean-every", read_mean, "duration", "Mean time between faults" \
    }
#define FOR_KEY                                                               \
    {                                                                         \
        "for", read_for, "span", "Duration of each fault; default: 500ms..5s" \
    }
#define AIM_KEY                                                                    \
    {                                                                              \
        "aim", read_aim, "aim | [aim]",                                            \
            "Injects most faults shortly after these events; default: at any time" \
    }
/* nemesis_schema gives `kinds` the form of each kind of fault. */
#define KINDS_KEY                                                                      \
    {                                                                                  \
        "kinds", read_variants, "texts",                                               \
            "Variants of the fault to choose from; default: all that the platform has" \
    }

static const struct key_rule attack_keys[] = {MEAN_KEY, FOR_KEY, AIM_KEY, KINDS_KEY};
static const struct key_rule change_keys[] = {MEAN_KEY, AIM_KEY, KINDS_KEY};

/* The order is that of enum nemesis_kind. */
static const struct kind kinds[NEMESIS_KINDS] = {
    {"crash", attack_keys, 4, crashes, COUNT(crashes)},
    {"power-off", attack_keys, 3, NULL, 0},
    {"pause", attack_keys, 3, NULL, 0},
    {"partition", attack_keys, 4, partitions, COUNT(partitions)},
    {"link", NULL, 0, NULL, 0}, /* add_worst_keys returns the keys of this kind */
    {"disk", attack_keys, COUNT(attack_keys), disks, COUNT(disks)},
    {"membership", change_keys, COUNT(change_keys), changes, COUNT(changes)},
    {"clock", NULL, 0, NULL, 0},
    {"cpu", NULL, 0, NULL, 0},
    {"commands", attack_keys, COUNT(attack_keys), commands, COUNT(commands)},
    {"recovery", change_keys, COUNT(change_keys), recoveries, COUNT(recoveries)}};

/* Sets `rules` to the keys that describe the worst fault of this kind, which are keys of steps.
 * Returns their number. */
static size_t add_worst_keys(enum nemesis_kind number, struct key_rule *rules)
{
    /* `clock_keys` and `cpu_keys` begin with `member`, which is left out because nemesis draws the
     * member. */
    const struct key_rule *from = number == NEMESIS_LINK    ? link_keys
                                  : number == NEMESIS_CLOCK ? clock_keys + 1
                                                            : cpu_keys + 1;
    size_t count = number == NEMESIS_LINK    ? link_key_count
                   : number == NEMESIS_CLOCK ? clock_key_count - 1
                                             : cpu_key_count - 1;
    memcpy(rules, from, count * sizeof(rules[0]));
    return count;
}

/* Sets `rules`, which has room for KEYS_MAX, to the keys of a kind. Returns their number. */
static size_t keys_of(enum nemesis_kind number, struct key_rule *rules)
{
    const struct kind *kind = &kinds[number];
    size_t count = kind->keys != NULL ? kind->key_count : 2;
    memcpy(rules, kind->keys != NULL ? kind->keys : attack_keys, count * sizeof(rules[0]));
    count += kind->keys != NULL ? 0 : add_worst_keys(number, rules + count);
    if (number == NEMESIS_LINK) {
        rules[count++] = (struct key_rule)AIM_KEY;
    }
    if (number == NEMESIS_CRASH || number == NEMESIS_POWER_OFF || number == NEMESIS_PAUSE) {
        rules[count++] = (struct key_rule){"file-ops", read_file_ops, "percent",
                                           "Share of the faults that wait for one of the member's "
                                           "next file operations; default: 0%"};
    }
    if (hits_instances(number)) {
        rules[count++] = (struct key_rule){
            "hits", read_hits, "texts",
            "Possible targets: `members`, applications or instances; default: all"};
    }
    return count;
}

/* Leaves a scenario without members the faults that instances can have among themselves. */
static void fit_to_instances(struct parser *p, enum nemesis_kind number, const struct tree *t)
{
    struct nemesis_spec *spec = &p->s->nemesis[number];
    spec->spares_members = true;
    if (spec->instances == 0 || spec->aims != 0) {
        diagnostic_add(p->m, t->at, "`%s` " NEEDS_MEMBERS_TEXT,
                       spec->aims != 0 ? "aim" : kinds[number].name);
    } else if ((number == NEMESIS_PARTITION || number == NEMESIS_LINK) &&
               p->s->instance_count < 2) {
        diagnostic_add(p->m, t->at, "`%s` needs members, or two instances", kinds[number].name);
    }
}

/* Rejects the options that would do nothing, because the faults hit only instances. */
static void check_for_instances(struct parser *p, enum nemesis_kind number, const struct tree *t)
{
    const struct nemesis_spec *spec = &p->s->nemesis[number];
    uint32_t asked = tree_get(t, "kinds") != NULL ? spec->variants : 0;
    bool has_peers = false;
    for (size_t i = 0; i < p->s->app_count; i++) {
        has_peers |=
            p->s->apps[i].count > 1 && (app_instances(&p->s->apps[i]) & spec->instances) != 0;
    }
    if (number == NEMESIS_CRASH && (asked & ~CRASHES_OF_INSTANCES) != 0) {
        diagnostic_add(p->m, t->at,
                       "the `kinds` of crash for instances are once and loop; `failpoints` crashes "
                       "them in their code");
    } else if (number == NEMESIS_PARTITION && (asked & ~CUTS_OF_INSTANCES) != 0) {
        diagnostic_add(p->m, t->at, "`burst` sends writes to a member, so it cannot hit instances");
    } else if (number == NEMESIS_PARTITION && (asked & ~CUTS_OF_CLIENTS) != 0 && !has_peers) {
        diagnostic_add(
            p->m, t->at,
            "bridge, ring, staggered and held need an application with several instances");
    } else if (spec->file_ops_ppm != 0 || spec->worst.messages != 0) {
        diagnostic_add(p->m, t->at, "`file-ops` and `messages` are for members");
    } else if (spec->clients) {
        diagnostic_add(
            p->m, t->at,
            "`clients: true` is for members; name the client application in `hits` instead");
    }
}

static void read_kind(struct parser *p, enum nemesis_kind number, const struct tree *t)
{
    const struct kind *kind = &kinds[number];
    struct nemesis_reading r = {.spec = &p->s->nemesis[number], .kind = kind};
    struct key_rule rules[KEYS_MAX];
    size_t count = keys_of(number, rules);
    r.reading.step = &r.step;
    *r.spec = (struct nemesis_spec){.at = t->at,
                                    .duration = {true, 500 * MS_NS, 5 * SEC_NS, t->at},
                                    .variants = default_variants(kind)};
    /* Beside members, the disks of instances have faults only if `hits` names them. */
    bool by_default = hits_instances(number) && (number != NEMESIS_DISK || p->no_members);
    for (size_t i = 0; i < p->s->app_count && by_default; i++) {
        r.spec->instances |= app_instances(&p->s->apps[i]);
    }
    if (!map_read(p, t, kind->name, rules, count, &r)) {
        return;
    }
    if (tree_get(t, "mean-every") == NULL) {
        diagnostic_add(p->m, t->at, "`%s` needs `mean-every`, for instance 10s", kind->name);
    }
    if (p->no_members) {
        fit_to_instances(p, number, t);
    }
    link_check_port(p, &r.reading);
    r.spec->worst = r.step.action.link.fault;
    r.spec->resets = r.step.action.link.reset_now;
    r.spec->clients = r.step.action.link.clients;
    if (r.spec->spares_members) {
        check_for_instances(p, number, t);
    }
    r.spec->clock = r.step.action.clock;
    r.spec->cpu_slow_ns = r.step.action.cpu_slow_ns;
    if ((number == NEMESIS_LINK && r.reading.of_link == NULL) ||
        (number == NEMESIS_CLOCK && clock_action_is_empty(&r.spec->clock)) ||
        (number == NEMESIS_CPU && r.spec->cpu_slow_ns == 0)) {
        diagnostic_add(p->m, t->at, "`%s` needs the upper limit of at least one fault: %s",
                       kind->name,
                       key_names(p, rules + 2, count - (number == NEMESIS_LINK ? 6 : 3), "or"));
    }
}

static void read_walk_exits(struct parser *p, void *into, const struct tree *t)
{
    read_set(p, t, "`kinds`", walk_exits, COUNT(walk_exits), &((struct walk_spec *)into)->exits);
}

static void read_walk_for(struct parser *p, void *into, const struct tree *t)
{
    value_range(p, t, "`for`", true, &((struct walk_spec *)into)->duration);
}

static const struct key_rule walk_keys[] = {
    {"for", read_walk_for, "span", "How long each quorum serves; default: 500ms..2500ms"},
    {"within", IN(struct walk_spec, patience_ns), "duration",
     "How long to wait for a quorum to form before moving on; default: 15s"},
    {"kinds", read_walk_exits, "kind-of-walk | [kind-of-walk]",
     "How members leave the quorum; default: all"},
    {"file-ops", IN(struct walk_spec, file_ops_ppm), "percent",
     "Probability that a returning member fails at one of its first file operations; default: 50%"},
};

static void read_walk(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    p->s->walk = (struct walk_spec){.at = t->at,
                                    .present = true,
                                    .duration = {true, 500 * MS_NS, 2500 * MS_NS, t->at},
                                    .patience_ns = 15 * SEC_NS,
                                    .exits = all_of(walk_exits, COUNT(walk_exits)),
                                    .file_ops_ppm = 500000};
    MAP_READ(p, t, "`walk`", walk_keys, &p->s->walk);
    if (p->no_members) {
        diagnostic_add(p->m, t->at, "`walk` " NEEDS_MEMBERS_TEXT);
    }
}

static const struct key_rule restart_keys[] = {
    MEAN_KEY,
    FOR_KEY,
    {"hits", read_hits, "texts", "Applications or instances to kill; default: all"},
};

static void read_restart(struct parser *p, void *into, const struct tree *t)
{
    struct nemesis_reading r = {.spec = &((struct nemesis_plan *)into)->restart};
    *r.spec = (struct nemesis_spec){.at = t->at,
                                    .duration = {true, 500 * MS_NS, 5 * SEC_NS, t->at},
                                    .spares_members = true,
                                    .instances = UINT64_MAX};
    if (!MAP_READ(p, t, "`restart`", restart_keys, &r)) {
        return;
    }
    if (tree_get(t, "mean-every") == NULL) {
        diagnostic_add(p->m, t->at, "`restart` needs `mean-every`, for instance 10s");
    } else if (!r.spec->spares_members || p->s->app_count == 0) {
        diagnostic_add(p->m, t->at, "`restart` is for applications; use `crash` for members");
    }
}

/* The keys of `nemesis` after those of enum nemesis_kind. The first two inject faults, too. */
static const struct key_rule further_keys[] = {
    {"failpoints", failpoint_draws_read, "random-failpoints",
     "Random pauses and crashes in etcd's functions, mostly in rarely called ones"},
    {"walk", read_walk, "quorum-walk",
     "Quorum walk: keeps only a bare quorum running, and replaces it by overlapping ones"},
    {"restart", read_restart, "random-restart",
     "In half of the seeds, kills and restarts applications before the other faults begin"},
    {"calm", IN(struct nemesis_plan, calm_ns), "duration",
     "Quiet period at the end of the timeline, in which no random fault begins; default: 0s"},
    {"subsets", IN(struct nemesis_plan, subsets), "bool",
     "Each seed uses only some of the faults, variants and aims; default: false"},
    {"optional", IN(struct nemesis_plan, is_optional), "bool",
     "A run may pass without the faults that its platform lacks, or without any; default: false"},
};
#define FAULT_KEYS (NEMESIS_KINDS + 2)

void nemesis_read(struct parser *p, const struct tree *t)
{
    struct key_rule rules[NEMESIS_KINDS + COUNT(further_keys)];
    memcpy(rules + NEMESIS_KINDS, further_keys, sizeof(further_keys));
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        rules[i] = (struct key_rule){kinds[i].name, read_later, "", NULL};
    }
    if (!MAP_READ(p, t, "`nemesis`", rules, &p->s->plan)) {
        return;
    }
    size_t named = 0;
    for (size_t i = 0; i < FAULT_KEYS; i++) {
        named += tree_get(t, rules[i].name) != NULL;
    }
    if (named == 0 && tree_get(t, "restart") != NULL) {
        diagnostic_add(p->m, t->at, "`restart` precedes other faults; without any, use `crash`");
    } else if (named == 0) {
        diagnostic_add(p->m, t->at, "`nemesis` names no kind of fault: %s",
                       key_names(p, rules, FAULT_KEYS, "or"));
    }
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        const struct tree *value = tree_get(t, kinds[i].name);
        if (value != NULL) {
            read_kind(p, (enum nemesis_kind)i, value);
        }
    }
    bool has_only_one_fault = t->count == 1 && p->s->failpoints.once.present;
    if (!p->s->until_given && !has_only_one_fault) {
        diagnostic_add(p->m, t->at, "`nemesis` needs `until`, the time at which the timeline ends");
    } else if (p->s->plan.calm_ns > 0 && p->s->plan.calm_ns >= p->s->until_ns) {
        diagnostic_add(p->m, t->at,
                       "`calm` leaves no time for faults; make it shorter than `until`");
    }
}

/* The most severe parameters of link, clock and CPU faults. */
static const char *const worst_of_all[NEMESIS_KINDS] = {
    [NEMESIS_LINK] = ("loss: 30%, delay: 0ms..200ms, duplicate: 30%, reorder: 20%, rate: 64KiB/s, "
                      "reset: true, hang: true, clients: true, messages: all"),
    [NEMESIS_CLOCK] = "offset: 10m, drift: 500ppm, jump: 10s, forward: 2s",
    [NEMESIS_CPU] = "slow: 20ms",
};

static const struct tree *tree_of(struct parser *p, const char *keys, const char *more)
{
    struct buf text = {.mem = p->mem};
    buf_printf(&text, "{%s%s}", keys, more != NULL ? more : "");
    return tree_read(buf_slice(&text), p->m, p->mem);
}

void nemesis_allow_all(struct parser *p, struct position at)
{
    for (enum nemesis_kind i = 0; i < NEMESIS_KINDS; i++) {
        read_kind(p, i, tree_of(p, "mean-every: 1s, ", worst_of_all[i]));
        p->s->nemesis[i].at = at;
        p->s->nemesis[i].aims = all_of(aims, COUNT(aims)) & ~(1U << AIM_APPLICATION);
        p->s->nemesis[i].file_ops_ppm = i <= NEMESIS_PAUSE ? 500000 : 0;
    }
    read_walk(p, NULL, tree_of(p, "", NULL));
    p->s->walk.at = at;
}

static void define_variants(struct json *j, const char *name, const struct variant *variants,
                            size_t count)
{
    const char *names[VARIANTS_MAX];
    for (size_t i = 0; i < count; i++) {
        names[i] = variants[i].name;
    }
    schema_words(j, name, names, count);
}

static const char *const descriptions[NEMESIS_KINDS] = {
    [NEMESIS_CRASH] = "Random process crashes",
    [NEMESIS_POWER_OFF] = "Random power failures, which can lose unsynced writes",
    [NEMESIS_PAUSE] = "Random process pauses",
    [NEMESIS_PARTITION] = "Random network partitions",
    [NEMESIS_LINK] = "Random message loss, delay and other network faults, up to the given values",
    [NEMESIS_DISK] = "Random disk errors, slowdowns and corruption",
    [NEMESIS_MEMBERSHIP] = "Random membership changes and leadership transfers",
    [NEMESIS_CLOCK] = "Random clock skew, drift and jumps, up to the given values",
    [NEMESIS_CPU] = "Random CPU slowdowns, up to the given delay",
    [NEMESIS_COMMANDS] = "Random administrative commands, such as compaction and defragmentation",
    [NEMESIS_RECOVERY] = "Random disaster recovery, by snapshot restore or --force-new-cluster",
};

void nemesis_schema(struct json *j)
{
    struct key_rule all[NEMESIS_KINDS + COUNT(further_keys)];
    memcpy(all + NEMESIS_KINDS, further_keys, sizeof(further_keys));
    char tables[NEMESIS_KINDS][32];
    for (enum nemesis_kind i = 0; i < NEMESIS_KINDS; i++) {
        struct key_rule rules[KEYS_MAX];
        size_t count = keys_of(i, rules);
        char words[32];
        char form[80];
        fmt(tables[i], sizeof(tables[i]), "random-%s", kinds[i].name);
        fmt(words, sizeof(words), "kind-of-%s", kinds[i].name);
        fmt(form, sizeof(form), "%s | [%s]", words, words);
        for (size_t k = 0; k < count; k++) {
            if (rules[k].read == read_variants) {
                rules[k].form = form;
                define_variants(j, words, kinds[i].variants, kinds[i].variant_count);
            }
        }
        schema_tables(j, tables[i], "mean-every", rules, count, NULL, 0);
        all[i] = (struct key_rule){kinds[i].name, NULL, tables[i], descriptions[i]};
    }
    define_variants(j, "aim", aims, COUNT(aims));
    define_variants(j, "kind-of-walk", walk_exits, COUNT(walk_exits));
    SCHEMA_TABLE(j, "random-restart", "mean-every", restart_keys);
    SCHEMA_TABLE(j, "quorum-walk", "", walk_keys);
    SCHEMA_TABLE(j, "nemesis", "", all);
}

void scenario_nemesis_words(const struct scenario *s, enum nemesis_kind kind, struct buf *out)
{
    const struct kind *row = &kinds[kind];
    uint32_t set = s->nemesis[kind].variants;
    const char *separator = " (";
    buf_add_str(out, row->name);
    if (set == default_variants(row)) {
        return;
    }
    for (size_t i = 0; i < row->variant_count; i++) {
        if ((set >> row->variants[i].number & 1) != 0) {
            buf_printf(out, "%s%s", separator, row->variants[i].name);
            separator = " ";
        }
    }
    buf_add_str(out, ")");
}

bool scenario_draws_faults(const struct scenario *s)
{
    bool draws = s->swarm || s->avoids_known_bugs || s->configuration.is_random ||
                 s->listed_least != 0 || s->failpoints.chance_ppm != 0 || s->walk.present;
    for (size_t i = 0; i < NEMESIS_KINDS; i++) {
        draws = draws || s->nemesis[i].mean_ns != 0;
    }
    return draws;
}

bool scenario_draws_kind(const struct scenario *s, enum nemesis_kind kind,
                         const struct app_commands *options)
{
    const struct nemesis_spec *spec = &s->nemesis[kind];
    const bool kills = kind == NEMESIS_CRASH || kind == NEMESIS_POWER_OFF;
    return spec->mean_ns != 0 && (!kills || !spec->spares_members ||
                                  (spec->instances & scenario_killable_instances(s, options)) != 0);
}
