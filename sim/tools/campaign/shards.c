/* Records in the results file that a shard has begun and how it ended, and checks merged shards. */
#include "base/fmt.h"
#include "base/hash.h"
#include "impl.h"
#include "resultdb/shard.h"

/* Returns a hash that is the same in all shards of a campaign. */
static uint64_t identity(const struct campaign *c)
{
    uint64_t hash = hash64(c->options.build, strlen(c->options.build), c->options.shards);
    hash = hash64_mix(hash64_mix(hash, c->options.seed_first), c->options.seed_last);
    for (size_t i = 0; i < c->parts.count; i++) {
        hash = hash64(c->parts.items[i].s->text.ptr, c->parts.items[i].s->text.len, hash);
    }
    const struct target *target = c->options.target;
    if (target != NULL) {
        /* The path in the platform's name may differ between the machines of a campaign. */
        hash = hash64(target->version, strlen(target->version),
                      hash + !target_can(target, HAS_VIRTUAL_TIME));
        for (size_t i = 0; i < target->program_count; i++) {
            const struct target *program = &target->programs[i];
            hash = hash64(program->label, strlen(program->label), hash);
            hash = hash64(program->version, strlen(program->version), hash);
        }
        for (size_t i = 0; i < target->flags.count; i++) {
            const struct flag *flag = &target->flags.items[i];
            hash = hash64(flag->name, strlen(flag->name), hash);
            hash = hash64(flag->value, strlen(flag->value), hash);
        }
        hash = target->env != NULL ? hash64(target->env, strlen(target->env), hash) : hash;
    }
    return hash;
}

/* Beside a baseline, the verdict leaves out inherited failures. */
static enum verdict recorded_verdict(const struct campaign *c)
{
    if (c->baseline == NULL || campaign_worst(c) != c->worst) {
        return campaign_worst(c);
    }
    enum verdict worst = campaign_unfinished(c) ? VERDICT_UNFINISHED : VERDICT_PASS;
    for (size_t i = 0; i < c->kinds.count; i++) {
        const struct kind *k = &c->kinds.items[i];
        enum verdict verdict =
            k->against_baseline == TEST_REGRESSION ? k->verdict : VERDICT_UNDECIDED;
        worst = kind_counts(k) && verdict > worst ? verdict : worst;
    }
    return worst;
}

int shard_record(const struct campaign *c)
{
    char campaign[17];
    char seeds[48];
    fmt(campaign, sizeof(campaign), "%016llx", (unsigned long long)identity(c));
    fmt(seeds, sizeof(seeds), "%llu..%llu", (unsigned long long)c->options.seed_first,
        (unsigned long long)c->options.seed_last);
    const struct resultdb_shard row = {.campaign = campaign,
                                       .seeds = seeds,
                                       .build = c->options.build,
                                       .shard = c->options.shard,
                                       .shards = c->options.shards,
                                       .finished = !campaign_unfinished(c),
                                       .verdict = verdict_name(recorded_verdict(c))};
    /* If the simulator has repeated every run, a better verdict is due to --known, --baseline,
     * --unreached or more memory. */
    bool repeated = target_can(c->options.target, HAS_VIRTUAL_TIME) && c->done == c->total &&
                    campaign_worst(c) != VERDICT_UNFINISHED;
    int err = 0;
    for (size_t i = 0; i < c->goals.count && err == 0; i++) {
        const struct goal_sum *goal = &c->goals.items[i];
        /* Only `merge` reads the evidence. */
        if (goal_is_decided(goal) &&
            (!goal->is_evidence || c->options.shards > 1 || goal->runs == 0)) {
            err = resultdb_goal_write(c->store, campaign, goal->name, goal->runs > 0);
        }
    }
    return err != 0 ? err : resultdb_shard_write(c->store, &row, repeated);
}

static enum verdict worse(enum verdict a, enum verdict b)
{
    return a > b ? a : b;
}

static enum verdict verdict_of(const struct resultdb_shard *shard)
{
    for (int verdict = 0; verdict < VERDICT_COUNT; verdict++) {
        if (strcmp(shard->verdict, verdict_name((enum verdict)verdict)) == 0) {
            return (enum verdict)verdict;
        }
    }
    return VERDICT_UNDECIDED;
}

/* Reports the shards from `first` to `last`, if there are any, as missing. */
static enum verdict check_gap(uint64_t first, uint64_t last, uint64_t shards, struct buf *out)
{
    if (first > last) {
        return VERDICT_PASS;
    }
    if (first == last) {
        buf_printf(out, "  shard %llu of %llu is missing\n", (unsigned long long)first,
                   (unsigned long long)shards);
    } else {
        buf_printf(out, "  shards %llu to %llu of %llu are missing\n", (unsigned long long)first,
                   (unsigned long long)last, (unsigned long long)shards);
    }
    return VERDICT_UNFINISHED;
}

static enum verdict check_campaign(const struct resultdb_shard *shards, size_t count,
                                   struct buf *out)
{
    enum verdict worst = VERDICT_PASS;
    uint64_t next = 1;
    buf_printf(out, "campaign %.8s, seeds %s, build %s: %zu of %llu shards\n", shards->campaign,
               shards->seeds, shards->build, count, (unsigned long long)shards->shards);
    for (const struct resultdb_shard *s = shards; s < shards + count; s++) {
        worst = worse(worst, check_gap(next, s->shard - 1, s->shards, out));
        worst = worse(worst, verdict_of(s));
        if (verdict_fails(verdict_of(s))) {
            buf_printf(out, "  shard %llu of %llu: %s%s\n", (unsigned long long)s->shard,
                       (unsigned long long)s->shards, verdict_name(verdict_of(s)),
                       s->finished ? "" : "; some of its runs are missing");
        }
        next = s->shard + 1;
    }
    if (*shards->missed_goals != '\0' && count == shards->shards && worst != VERDICT_UNFINISHED) {
        buf_printf(out, "  the campaign tested too little; no run has seen:\n    %s\n",
                   shards->missed_goals);
        worst = worse(worst, VERDICT_UNDECIDED);
    }
    return worse(worst, check_gap(next, shards->shards, shards->shards, out));
}

int campaign_check_shards(const struct resultdb_shard *shards, size_t count, struct buf *out)
{
    enum verdict worst = VERDICT_PASS;
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && strcmp(shards[end].campaign, shards[first].campaign) == 0) {
            end++;
        }
        worst = worse(worst, check_campaign(shards + first, end - first, out));
    }
    return verdict_exit(worst);
}
