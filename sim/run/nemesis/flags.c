/* The flags of the members that a seed draws with `swarm`. Small limits and short intervals make
 * the paths common that a short run with the defaults never takes. */
#include "base/text.h"
#include "impl.h"

struct flag_draw {
    const char *name;
    /* The values, separated by blanks; each is as likely as the others. "-" leaves the flag out. */
    const char *values;
    const char *narrow;    /* those of runs with few kinds of requests; NULL: the same */
    const char *storm;     /* those of storms; NULL: as in other such runs */
    const char *consensus; /* those of `swarm: consensus`; likewise */
    bool (*applies)(const struct nemesis *nemesis); /* NULL: in every run */
};

/* True if the scenario has an operator (`commands`), who also disarms alarms. */
static bool is_operated(const struct nemesis *nemesis)
{
    return nemesis->journal->given->nemesis[NEMESIS_COMMANDS].mean_ns != 0;
}

static bool is_operated_built_in(const struct nemesis *nemesis)
{
    return is_operated(nemesis) && nemesis_explores(nemesis);
}

static bool needs_long_retention(const struct nemesis *nemesis)
{
    return is_operated(nemesis) && nemesis->journal->system->needs_long_retention;
}

static bool allows_short_retention(const struct nemesis *nemesis)
{
    return is_operated(nemesis) && !nemesis->journal->system->needs_long_retention;
}

/* With few keys in a turn, deletions, transactions and large reads take several turns. Such a run
 * has no deadlines, so only a fifth have them, together with the trait slow-turns. */
static bool has_quick_turns(const struct nemesis *nemesis)
{
    return is_operated(nemesis) && nemesis->scenario->nemesis[NEMESIS_CPU].mean_ns == 0;
}

/* False if a low limit for the size of requests would refuse most of those of a focus. */
static bool has_small_requests(const struct nemesis *nemesis)
{
    return is_operated_built_in(nemesis) && !nemesis->has_large_values;
}

/* True if members keep their data directories, with which a log in another place has to agree. */
static bool keeps_directories(const struct nemesis *nemesis)
{
    const struct scenario *s = nemesis->scenario;
    return is_operated_built_in(nemesis) && s->focused && s->step_count == 0 &&
           s->nemesis[NEMESIS_MEMBERSHIP].mean_ns == 0 && s->nemesis[NEMESIS_RECOVERY].mean_ns == 0;
}

/* False for etcd, which gets small segments only in the runs that age it (ageing.c). */
static bool has_segment_flag(const struct nemesis *nemesis)
{
    return nemesis->journal->system->wal_segment_bytes == 0;
}

static const struct flag_draw draws[] = {
    {"pre-vote", "false true true true", .storm = "false false false true true",
     .consensus = "false true true"},
    {"strict-reconfig-check", "false true", .storm = "false false true"},
    {"max-append-entries", .values = "1 2 4 1024 1024"},
    {"snapshot-count", "10 40 100 1000", .narrow = "5 10 10 20 40 1000",
     .consensus = "1 2 4 4 4 4 4 8 8 20 1000"},
    {"experimental-snapshot-catchup-entries", "1 5 20 5000", .narrow = "1 1 1 5 20 5000",
     .consensus = "1 1 2 2 2 5 20"},
    {"wal-segment-bytes", .values = "4096 65536 67108864", .applies = has_segment_flag},
    {"log-memory-bytes", .values = "1 4096 2097152"},
    {"large-snapshot-bytes", "1 1 16384 -", .applies = nemesis_explores},
    {"initial-election-tick-advance", "false - - -", .applies = nemesis_explores},
    {"grpc-keepalive-interval", "1s - - - - -", .applies = nemesis_explores},
    {"self-check", "true", .applies = nemesis_explores},

    {"max-turn-keys", "1 4 - - - - - - - - - - - - - - - - - -", .applies = has_quick_turns},
    {"experimental-compaction-batch-limit", "1 20 -", .narrow = "1 1 4 -",
     .applies = allows_short_retention},
    /* etcd fsyncs each batch, so batches of one key can make compactions outlast the audit. */
    {"experimental-compaction-batch-limit", "8 20 -", .narrow = "4 4 8 -",
     .applies = needs_long_retention},
    {"auto-compaction-retention", "- - 200ms 2s", .applies = allows_short_retention},
    {"auto-compaction-retention", "- 2s", .consensus = "- - - - - - - 2s",
     .applies = needs_long_retention},
    {"experimental-corrupt-check-time", "- - 500ms", .consensus = "- - - - - - - 500ms",
     .applies = is_operated},
    {"quota-backend-bytes", "- - - 65536", .narrow = "- - - - - - 16384 65536",
     .consensus = "65536 - - - - - - - - - - - - - - -", .applies = allows_short_retention},
    /* etcd's database soon outgrows such a quota, and the rest of the run writes nothing. */
    {"quota-backend-bytes", "65536 - - - - - - - - - - - - - - - - - - - - - - - -",
     .applies = needs_long_retention},

    {"max-txn-ops", "3 - - -", .narrow = "3 - - - - - - -", .applies = is_operated_built_in},
    {"max-request-bytes", "1024 8192 - -", .applies = has_small_requests},
    {"wal-dir", "apart/wal - - -", .applies = keeps_directories},
    {"metrics", "extensive - - - - - - -", .applies = is_operated_built_in},
    {"auth-token-ttl", "1 - -", .applies = is_operated_built_in},
    {"auth-token",
     "jwt,sign-method=RS256,priv-key=jwt.key jwt,sign-method=ES256,priv-key=jwt.key,ttl=2s - - - -",
     .applies = is_operated_built_in},
    {"auth-strict", "- - - false", .applies = is_operated_built_in},
    {"experimental-watch-progress-notify-interval", "200ms -", .applies = is_operated_built_in},
    {"experimental-initial-corrupt-check", "true - - -", .applies = is_operated_built_in},
    {"experimental-enable-lease-checkpoint", "true - -", .applies = is_operated_built_in},
    {"experimental-lease-checkpoint-interval", "300ms 1s", .applies = is_operated_built_in},
};

bool flags_have(const struct flag_list *flags, const char *name)
{
    for (size_t i = 0; i < flags->count; i++) {
        if (strcmp(flag_short_name(flags->items[i].name), flag_short_name(name)) == 0) {
            return true;
        }
    }
    return false;
}

bool swarm_has_flag(const struct scenario *s, const char *name)
{
    bool given = flags_have(&s->flags, name);
    for (size_t i = 0; i < s->member_count; i++) {
        given = given || flags_have(&s->members[i].flags, name);
    }
    return given;
}

void swarm_set_flag(struct nemesis *nemesis, const char *name, const char *value)
{
    struct flag_list *flags = &nemesis->scenario->flags;
    if (swarm_has_flag(nemesis->scenario, name)) {
        return;
    }
    struct flag *items = mem_zalloc(nemesis->mem, flags->count + 1, sizeof(items[0]));
    for (size_t i = 0; i < flags->count; i++) {
        items[i] = flags->items[i];
    }
    items[flags->count] = (struct flag){.name = name, .value = value};
    *flags = (struct flag_list){items, flags->count + 1};
}

static struct slice draw_word(struct rng *rng, const char *words)
{
    struct slice word = {NULL, 0};
    uint64_t seen = 0;
    for (struct slice rest = slice_str(words); rest.len > 0;) {
        struct slice next = slice_cut(&rest, ' ');
        word = rng_below(rng, ++seen) == 0 ? next : word;
    }
    return word;
}

static const char *values_of(const struct flag_draw *d, enum focus_kind focus)
{
    if (focus == FOCUS_STORM && d->storm != NULL) {
        return d->storm;
    }
    if (focus == FOCUS_CONSENSUS && d->consensus != NULL) {
        return d->consensus;
    }
    return focus != FOCUS_WIDE && d->narrow != NULL ? d->narrow : d->values;
}

void flags_draw(struct nemesis *nemesis)
{
    enum focus_kind focus = nemesis->journal->drawn.focus;
    for (const struct flag_draw *d = draws; d < draws + sizeof(draws) / sizeof(draws[0]); d++) {
        struct rng rng = rng_stream(nemesis->journal->options.seed, d->name, 0);
        struct slice value = avoid_flag(nemesis, d->name, draw_word(&rng, values_of(d, focus)));
        if ((d->applies == NULL || d->applies(nemesis)) && !slice_eq_str(value, "-")) {
            swarm_set_flag(nemesis, d->name, text_copy_slice(nemesis->journal->mem, value));
        }
    }
}
