/* Says whether the simulator and real processes agree on what a scenario does to one server.
 *
 * `time-until-all-serve` begins at the end of the last fault, and ends with the last gap of more
 * than a second between the acknowledged writes of any one member. If such a gap lasts until the
 * end of the timeline, the value is `never` (null in JSON). It is not measured with --during.
 * It counts only the writes of a client whose one endpoint is that member, so a scenario needs such
 * a client for each member. The scenario should also name the leader: otherwise a fault hits
 * members with different roles in different runs. */
#include "base/duration.h"
#include "base/each.h"
#include "base/json.h"
#include "base/macros.h"
#include "base/text.h"
#include "figures/all_serve.h"
#include "impl.h"

#define WIDTH         100
#define NAME_COLUMNS  22
#define RANGE_COLUMNS 20
/* Two ranges may be apart by the real value divided by this, and times in any case by SLACK_NS. */
#define SLACK_DIVISOR 4
#define SLACK_NS      SEC_NS

enum answer {
    AGREE,
    UNDECIDED,
    DIFFER
};

static const char *const answer_names[] = {"agree", "undecided", "differ"};

struct value_range {
    size_t runs; /* that have the metric */
    int64_t low;
    int64_t high;
};

enum metric {
    OUTAGE,
    ELECTIONS,
    ALL_SERVE,
    METRICS
};

static const struct {
    const char *name;
    const char *key;
    enum figure_kind kind; /* for ALL_SERVE, one with its unit */
    const char *needs;
} metrics[METRICS] = {
    {"longest-write-outage", "longest_write_outage_ns", FIGURE_WRITE_OUTAGE, "clients that write"},
    {"elections", "elections", FIGURE_ELECTIONS, "a run that reaches its timeline"},
    {"time-until-all-serve", "time_until_all_serve_ns", FIGURE_WRITE_OUTAGE,
     "the whole timeline, and for each member a group of `load` that writes only to it"}};

struct agreement {
    const struct side *simulated;
    const struct side *real;
    bool is_random; /* each seed has other faults, so nothing is compared */
    struct {
        struct value_range simulated;
        struct value_range real;
        enum answer answer;
    } rows[METRICS];
    enum answer answer;
    const char *why; /* the runs show nothing, whatever their metrics; NULL: they do */
};

bool comparison_simulates(const struct target *simulated, const struct target *real)
{
    if (real == NULL || !target_can(simulated, HAS_VIRTUAL_TIME) ||
        target_can(real, HAS_VIRTUAL_TIME)) {
        return false;
    }
    return simulated == NULL ? !real->etcd : strcmp(simulated->version, real->version) == 0;
}

static void widen(struct value_range *range, int64_t value)
{
    range->low = range->runs == 0 ? value : MIN(range->low, value);
    range->high = range->runs == 0 ? value : MAX(range->high, value);
    range->runs++;
}

static struct value_range range_of(const struct side *side, enum metric metric)
{
    const struct series *series =
        side_series(side, &(struct subject){.kind = metrics[metric].kind, .group = ""});
    struct value_range range = {0};
    for (size_t i = 0; metric == ALL_SERVE && i < side->all_serve_ns.count; i++) {
        widen(&range, side->all_serve_ns.items[i]);
    }
    for (size_t i = 0; metric != ALL_SERVE && series != NULL && i < series->samples.count; i++) {
        widen(&range, series->samples.items[i].value);
    }
    return range;
}

/* Further runs can only widen the ranges, so a few are enough for an agreement. */
static enum answer answer_of(enum metric metric, struct value_range simulated,
                             struct value_range real)
{
    if (simulated.runs == 0 || real.runs == 0) {
        return UNDECIDED;
    }
    const bool is_above = simulated.low > real.high;
    const int64_t distance = is_above ? simulated.low - real.high : real.low - simulated.high;
    const int64_t nearest = is_above ? real.high : real.low;
    if (distance <= MAX(nearest / SLACK_DIVISOR, metric == ELECTIONS ? 0 : SLACK_NS)) {
        return AGREE;
    }
    return simulated.runs >= AGREEMENT_SEEDS && real.runs >= AGREEMENT_REAL_RUNS ? DIFFER
                                                                                 : UNDECIDED;
}

/* Returns why the runs cannot show whether the simulator predicts Linux; NULL: they can. */
static const char *why_unfit(const struct agreement *a)
{
    if (a->is_random) {
        return "each seed has other faults; compare a run that `quorate record` has written";
    }
    if (a->real->caveats[CAVEAT_INSTANT_HEAL] == 0) {
        return NULL;
    }
    return "this system refuses network namespaces, so the real connections continued at once "
           "after a fault; `quorate run` says how to allow them";
}

/* Finds the next pair of sides. *at begins as 0. */
static bool next_agreement(const struct comparison *c, size_t *at, struct agreement *a)
{
    while (*at < c->sides.count * c->sides.count) {
        *a = (struct agreement){.simulated = &c->sides.items[*at / c->sides.count],
                                .real = &c->sides.items[*at % c->sides.count]};
        (*at)++;
        if (!comparison_simulates(a->simulated->target, a->real->target) ||
            strcmp(a->simulated->s->name, a->real->s->name) != 0) {
            continue;
        }
        a->is_random = scenario_draws_faults(a->real->s);
        a->why = why_unfit(a);
        for (enum metric m = 0; m < METRICS && !a->is_random; m++) {
            a->rows[m].simulated = range_of(a->simulated, m);
            a->rows[m].real = range_of(a->real, m);
            a->rows[m].answer = answer_of(m, a->rows[m].simulated, a->rows[m].real);
            a->answer = MAX(a->answer, a->rows[m].answer);
        }
        a->answer = a->why != NULL ? UNDECIDED : a->answer;
        return true;
    }
    return false;
}

/* Text ------------------------------------------------------------------------------------------*/

static void write_value(enum metric metric, int64_t value, struct buf *out)
{
    if (value == ALL_SERVE_NEVER) {
        buf_add_str(out, "never");
    } else {
        figure_write(metrics[metric].kind, value, out);
    }
}

static void write_range(enum metric metric, struct value_range range, struct buf *out)
{
    struct buf text = {.mem = out->mem};
    struct buf high = {.mem = out->mem};
    if (range.runs > 0) {
        write_value(metric, range.low, &text);
        write_value(metric, range.high, &high);
    }
    if (!slice_eq(buf_slice(&text), buf_slice(&high))) {
        buf_printf(&text, " to %s", buf_cstr(&high));
    }
    buf_fini(&high);
    buf_printf(out, "%*s", RANGE_COLUMNS, text.len > 0 ? buf_cstr(&text) : "-");
    buf_fini(&text);
}

static void write_why_undecided(const struct agreement *a, enum metric m, struct buf *out)
{
    struct buf text = {.mem = out->mem};
    if (a->rows[m].simulated.runs == 0 || a->rows[m].real.runs == 0) {
        buf_printf(&text, "it needs %s", metrics[m].needs);
    } else {
        buf_printf(&text, "a difference needs %d seeds and %d real runs", AGREEMENT_SEEDS,
                   AGREEMENT_REAL_RUNS);
    }
    buf_add_str(out, "    ");
    text_wrap(out, buf_cstr(&text), 4, WIDTH - 4);
    buf_fini(&text);
}

static void write_rows(const struct agreement *a, struct buf *out)
{
    buf_printf(out, "  %-*s%*s%*s\n", NAME_COLUMNS, "", RANGE_COLUMNS, "simulated", RANGE_COLUMNS,
               "real");
    for (enum metric m = 0; m < METRICS; m++) {
        buf_printf(out, "  %-*s", NAME_COLUMNS, metrics[m].name);
        write_range(m, a->rows[m].simulated, out);
        write_range(m, a->rows[m].real, out);
        buf_printf(out, "   %s\n", answer_names[a->rows[m].answer]);
        if (a->rows[m].answer == UNDECIDED) {
            write_why_undecided(a, m, out);
        }
    }
}

void agreements_write(const struct comparison *c, struct buf *out)
{
    struct agreement a;
    for (size_t at = 0; next_agreement(c, &at, &a);) {
        buf_printf(out, "\nsimulated and real, %s: %s\n", a.real->s->name, answer_names[a.answer]);
        if (a.why != NULL) {
            buf_add_str(out, "  ");
            text_wrap(out, a.why, 2, WIDTH - 2);
        }
        if (!a.is_random) {
            write_rows(&a, out);
        }
        side_write_distortions(a.real, "  caveat  ", out);
    }
}

/* JSON ------------------------------------------------------------------------------------------*/

static void json_value(const char *key, int64_t value, struct json *j)
{
    if (value == ALL_SERVE_NEVER) {
        json_key(j, key);
        json_null(j);
    } else {
        json_key_i64(j, key, value);
    }
}

static void json_range(const char *key, struct value_range range, struct json *j)
{
    if (range.runs > 0) {
        json_key_object(j, key);
        json_key_u64(j, "runs", range.runs);
        json_value("low", range.low, j);
        json_value("high", range.high, j);
        json_object_end(j);
    }
}

void agreements_json(const struct comparison *c, struct json *j)
{
    struct agreement a;
    json_key_array(j, "agreements");
    for (size_t at = 0; next_agreement(c, &at, &a);) {
        json_object(j);
        json_key_cstr(j, "scenario", a.real->s->name);
        json_key_cstr(j, "simulated", side_platform(a.simulated));
        json_key_cstr(j, "real", side_platform(a.real));
        json_key_cstr(j, "result", answer_names[a.answer]);
        if (a.why != NULL) {
            json_key_cstr(j, "why", a.why);
        }
        json_key_array(j, "figures");
        for (enum metric m = 0; m < METRICS && !a.is_random; m++) {
            json_object(j);
            json_key_cstr(j, "name", metrics[m].key);
            json_range("simulated", a.rows[m].simulated, j);
            json_range("real", a.rows[m].real, j);
            json_key_cstr(j, "result", answer_names[a.rows[m].answer]);
            json_object_end(j);
        }
        json_array_end(j);
        json_object_end(j);
    }
    json_array_end(j);
}
