/* Writes a journal into the tables of a results file. */
#include "impl.h"
#include "resultdb/inputs.h"

#include "figures/no_space.h"
#include "journal/client_damage.h"
#include "resultdb/rules.h"
#include "scenario/driver.h"

#include "base/duration.h"
#include "base/each.h"
#include "base/fmt.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/probe.h"
#include "journal/fault_ends.h"
#include "output/replay_facts.h"
#include "resultdb/privacy.h"

#define OP_BYTES 128 /* size of a request's row in the database without its texts, in bytes */

struct saving {
    const struct journal *journal;
    struct resultdb *store;
    int64_t number;
    struct buf text; /* buffer for a text that is only needed for a moment */
};

static struct resultdb_value time_value(const struct saving *s, int64_t engine_ns)
{
    return engine_ns == NEVER_NS ? resultdb_null()
                                 : resultdb_int(journal_time(s->journal, engine_ns));
}

static const char *rendered(struct saving *s, const char *text)
{
    buf_clear(&s->text);
    format_names(s->journal, text, &s->text);
    return buf_cstr(&s->text);
}

static void save_steps(struct saving *s)
{
    struct buf title;
    struct buf expected;
    buf_init(&title, s->journal->mem);
    buf_init(&expected, s->journal->mem);
    for (size_t i = 0; i < s->journal->s->step_count; i++) {
        const struct step *step = &s->journal->s->steps[i];
        const struct step_record *st = &s->journal->steps[i];
        buf_clear(&expected);
        format_expected(&step->expect, &expected);
        RESULTDB_ROW(s->store, RESULTDB_STEP, resultdb_int(s->number), resultdb_int((int64_t)i + 1),
                     resultdb_int(step->at.line), resultdb_int(step->at.column),
                     step->label != NULL ? resultdb_text(step->label) : resultdb_null(),
                     resultdb_text(scenario_step_title(s->journal->s, i, &title)),
                     time_value(s, st->fired_ns), time_value(s, st->finished_ns),
                     resultdb_text(buf_cstr(&expected)), resultdb_text(st->got),
                     st->checked ? resultdb_int(st->met) : resultdb_null());
    }
}

/* Returns the index of the oldest request that is stored. Only as many of the newest requests are
 * stored as fit into a quarter of options.keep_bytes. */
static size_t first_op(const struct journal *journal)
{
    uint64_t most = journal->options.keep_bytes / 4;
    uint64_t bytes = 0;
    size_t first = journal->ops.count;
    while (first > 0 && (journal->options.keep_bytes == 0 || bytes < most)) {
        const struct op *op = &journal->ops.items[--first];
        bytes += OP_BYTES + strlen(op->arg) + strlen(op->result);
    }
    return first;
}

static void save_ops(struct saving *s)
{
    for (size_t i = first_op(s->journal); i < s->journal->ops.count; i++) {
        const struct op *op = &s->journal->ops.items[i];
        RESULTDB_ROW(s->store, RESULTDB_OP, resultdb_int(s->number), resultdb_int((int64_t)i + 1),
                     resultdb_text(op->client), resultdb_text(op->kind), resultdb_text(op->arg),
                     time_value(s, op->call_ns), time_value(s, op->return_ns),
                     resultdb_text(load_outcome_name(op->outcome)),
                     op->revision != 0 ? resultdb_int(op->revision) : resultdb_null(),
                     resultdb_text(op->result));
    }
}

static void save_faults(struct saving *s)
{
    for (size_t i = 0; i < s->journal->faults.count; i++) {
        const struct fault *f = &s->journal->faults.items[i];
        const int64_t end_ns = fault_end_ns(s->journal, f);
        RESULTDB_ROW(s->store, RESULTDB_FAULT, resultdb_int(s->number),
                     resultdb_int((int64_t)i + 1), resultdb_text(f->label), resultdb_text(f->kind),
                     resultdb_text(f->target), time_value(s, f->from_ns),
                     time_value(s, end_ns != INT64_MAX ? end_ns : NEVER_NS));
    }
}

/* Writes a JSON array of when each fault of a process has ended for each of its members. */
static void write_fault_ends(const struct journal *journal, struct buf *out)
{
    struct json j;
    json_init(&j, out);
    json_array(&j);
    ARRAY_EACH (f, journal->faults) {
        const bool is_of_process = (f->subjects & (FAULT_DOWN | FAULT_PAUSED)) != 0;
        for (uint64_t rest = is_of_process ? f->victims : 0; rest != 0; rest &= rest - 1) {
            const int64_t end_ns = fault_end_on(journal, f, rest & -rest, 0);
            if (end_ns != INT64_MAX) {
                json_array(&j);
                json_i64(&j, f - journal->faults.items + 1);
                json_cstr(&j, journal->members[__builtin_ctzll(rest)].spec->name);
                json_i64(&j, journal_time(journal, end_ns));
                json_array_end(&j);
            }
        }
    }
    json_array_end(&j);
}

static void write_fault_titles(const struct journal *journal, struct buf *out)
{
    for (size_t i = 0; i < journal->faults.count; i++) {
        const char *title = journal->faults.items[i].title;
        title = title != NULL ? title : "";
        buf_printf(out, "%.*s\n", (int)strcspn(title, "\n"), title);
    }
}

/* Writes the periods as a JSON array of pairs of times; nothing if there is none. */
static void write_no_space(const struct journal *journal, struct buf *out)
{
    const struct no_space periods = no_space_of(journal);
    for (size_t i = 0; i < periods.count; i++) {
        buf_printf(out, "%s[%lld,%lld]", i == 0 ? "[" : ",",
                   (long long)journal_time(journal, periods.items[i].from_ns),
                   (long long)journal_time(journal, periods.items[i].to_ns));
    }
    buf_add_str(out, periods.count > 0 ? "]" : "");
    mem_free(journal->mem, periods.items);
}

static void write_recoveries(const struct journal *journal, struct buf *out)
{
    for (size_t i = 1; i < journal->epochs.count; i++) {
        const struct epoch *epoch = &journal->epochs.items[i];
        if (epoch->origin == EPOCH_RECOVERED) {
            buf_printf(out, "%s%lld", out->len == 0 ? "[" : ",",
                       (long long)journal_time(journal, epoch->time_ns));
        }
    }
    buf_add_str(out, out->len > 0 ? "]" : "");
}

static void save_holds(struct saving *s)
{
    const struct hold_change *all = s->journal->holds.items;
    for (size_t i = 0; i < s->journal->holds.count; i++) {
        const struct load_spec *load = &s->journal->s->loads[all[i].group];
        int64_t to_ns = NEVER_NS;
        if (!all[i].held || all[i].time_ns > s->journal->end_ns) {
            continue;
        }
        for (size_t k = i + 1; k < s->journal->holds.count && to_ns == NEVER_NS; k++) {
            bool same = all[k].group == all[i].group && all[k].number == all[i].number;
            to_ns = same && all[k].time_ns <= s->journal->end_ns ? all[k].time_ns : to_ns;
        }
        buf_clear(&s->text);
        buf_printf(&s->text, "%s.%zu", load->name, all[i].number);
        RESULTDB_ROW(s->store, RESULTDB_HOLD, resultdb_int(s->number),
                     resultdb_slice(buf_slice(&s->text)), resultdb_text(scenario_holds[load->hold]),
                     time_value(s, all[i].time_ns), time_value(s, to_ns));
    }
}

static void save_roles(struct saving *s)
{
    const bool has_terms = !driver_lacks_terms(s->journal->platform.driver);
    for (size_t i = 0; i < s->journal->roles.count; i++) {
        const struct role_change *r = &s->journal->roles.items[i];
        const char *role = journal_can(s->journal, SEES_ROLES) ? obs_role_name(r->role) : "running";
        buf_clear(&s->text);
        if (r->leader != 0) {
            struct buf mark;
            buf_init(&mark, s->journal->mem);
            format_member(r->leader, &mark);
            format_names(s->journal, buf_cstr(&mark), &s->text);
            buf_fini(&mark);
        }
        RESULTDB_ROW(s->store, RESULTDB_ROLE, resultdb_int(s->number), time_value(s, r->time_ns),
                     resultdb_text(s->journal->members[r->member].spec->name),
                     resultdb_text(r->down ? "down" : role),
                     resultdb_int(has_terms ? (int64_t)r->term : 0),
                     resultdb_text(buf_cstr(&s->text)));
    }
}

/* Without roles, the table only shows when members run and when they are down. */
static void save_running(struct saving *s)
{
    const struct journal *journal = s->journal;
    ARRAY_EACH (row, journal->rows) {
        for (size_t i = 0; row->event == ROW_SAYS_SERVING && i < journal->member_count; i++) {
            if (row->members == bit(i)) {
                RESULTDB_ROW(s->store, RESULTDB_ROLE, resultdb_int(s->number),
                             time_value(s, row->time_ns),
                             resultdb_text(journal->members[i].spec->name),
                             resultdb_text("running"), resultdb_int(0), resultdb_text(""));
            }
        }
    }
}

static const char *ids_text(struct saving *s, const member_id_t *ids, size_t count, struct buf *out)
{
    struct buf marks;
    buf_init(&marks, s->journal->mem);
    for (size_t i = 0; i < count; i++) {
        buf_add_str(&marks, i > 0 ? " " : "");
        format_member(ids[i], &marks);
    }
    buf_clear(out);
    format_names(s->journal, buf_cstr(&marks), out);
    buf_fini(&marks);
    return buf_cstr(out);
}

static void save_configs(struct saving *s)
{
    struct buf voters;
    struct buf learners;
    buf_init(&voters, s->journal->mem);
    buf_init(&learners, s->journal->mem);
    for (size_t i = 0; i < s->journal->configs.count; i++) {
        const struct config_change *c = &s->journal->configs.items[i];
        const struct oracle_config *o = &c->config;
        RESULTDB_ROW(s->store, RESULTDB_CONFIG, resultdb_int(s->number), time_value(s, c->time_ns),
                     resultdb_text(s->journal->members[c->member].spec->name),
                     resultdb_int((int64_t)o->index),
                     resultdb_text(ids_text(s, o->voters, o->voter_count, &voters)),
                     resultdb_text(ids_text(s, o->learners, o->learner_count, &learners)),
                     resultdb_int((int64_t)oracle_quorum(o->voter_count)));
    }
}

static void save_track(struct saving *s, const struct oracle_track *track, enum service service)
{
    struct buf why;
    buf_init(&why, s->journal->mem);
    for (size_t i = 0; i < track->count; i++) {
        const struct oracle_span *span = &track->spans[i];
        const struct oracle_sample *sample = journal_sample_at(s->journal, span->from_ns);
        const char *state = oracle_state_name(span->state);
        /* An election and the lack of a quorum are both "cannot", and share a row. */
        while (i + 1 < track->count &&
               strcmp(oracle_state_name(track->spans[i + 1].state), state) == 0) {
            i++;
        }
        buf_clear(&why);
        if (sample != NULL && sample->newest.voter_count > 0) {
            format_quorum(s->journal, sample, &why);
            if (span->state == ORACLE_ELECTING) {
                buf_add_str(&why, "\nNo leader among them can commit an entry.");
            }
        }
        RESULTDB_ROW(s->store, RESULTDB_AVAILABILITY, resultdb_int(s->number),
                     resultdb_text(scenario_service_name(service)), resultdb_text("predicted"),
                     time_value(s, span->from_ns), time_value(s, track->spans[i].to_ns),
                     resultdb_text(state), resultdb_text(rendered(s, buf_cstr(&why))));
    }
}

static void save_elections(struct saving *s)
{
    const struct journal *journal = s->journal;
    for (size_t i = 0; i < journal->oracle.elections.count; i++) {
        const struct election *e = &journal->oracle.elections.items[i];
        int64_t to_ns = e->to_ns < journal->end_ns ? e->to_ns : journal->end_ns;
        if (to_ns > e->from_ns) {
            RESULTDB_ROW(s->store, RESULTDB_ELECTING, resultdb_int(s->number),
                         time_value(s, e->from_ns), time_value(s, to_ns),
                         time_value(s, e->limit_ns != INT64_MAX ? e->limit_ns : NEVER_NS));
        }
    }
}

/* Stores the observed availability of a service as a series of intervals. The result of a request
 * counts from its call until the next request was sent. */
static void save_observed(struct saving *s, enum service service)
{
    const struct op *last = NULL;
    for (size_t i = 0; i <= s->journal->ops.count; i++) {
        const struct op *op = i < s->journal->ops.count ? &s->journal->ops.items[i] : NULL;
        if (op != NULL && (op->service != service || !op->usual || op->settling ||
                           strcmp(op->client, "ctl") == 0)) {
            continue;
        }
        if (last != NULL) {
            RESULTDB_ROW(s->store, RESULTDB_AVAILABILITY, resultdb_int(s->number),
                         resultdb_text(scenario_service_name(service)), resultdb_text("observed"),
                         time_value(s, last->call_ns),
                         time_value(s, op != NULL ? op->call_ns : s->journal->end_ns),
                         resultdb_text(last->outcome == LOAD_OK ? "served" : "failed"),
                         resultdb_text(""));
        }
        last = op;
    }
}

static void save_failures(struct saving *s)
{
    for (size_t i = 0; i < s->journal->failures.count; i++) {
        const struct failure *f = &s->journal->failures.items[i];
        if (f->acceptance != NOT_ACCEPTED) {
            continue; /* it is stored as a caveat */
        }
        RESULTDB_ROW(s->store, RESULTDB_VIOLATION, resultdb_int(s->number),
                     resultdb_int((int64_t)i + 1), time_value(s, f->time_ns),
                     resultdb_text(f->checker), resultdb_text(f->rule), resultdb_text(f->place),
                     resultdb_text(diagnosis_of(s->journal, f)->text));
    }
}

static void save_artifact(struct saving *s, const char *name,
                          void (*write)(const struct journal *journal, struct buf *out))
{
    buf_clear(&s->text);
    write(s->journal, &s->text);
    if (s->text.len > 0) {
        RESULTDB_ROW(s->store, RESULTDB_ARTIFACT, resultdb_int(s->number), resultdb_text(name),
                     resultdb_slice(buf_slice(&s->text)));
    }
}

/* Saves the calls that a report draws: first those of the worst failure. */
static void save_pictures(struct saving *s)
{
    const struct journal *journal = s->journal;
    const struct failure *worst = journal_worst_failure(journal);
    size_t count = 0;
    for (size_t i = 0; worst != NULL && i <= journal->failures.count; i++) {
        const struct failure *f = i == 0 ? worst : &journal->failures.items[i - 1];
        char name[32] = "contradiction";
        buf_clear(&s->text);
        if (i == 0 || (f != worst && f->calls.proof != NULL)) {
            write_failure_calls(journal, f, &s->text);
        }
        if (s->text.len > 0 && count++ > 0) {
            fmt(name, sizeof(name), "contradiction-%zu", count);
        }
        if (s->text.len > 0) {
            RESULTDB_ROW(s->store, RESULTDB_ARTIFACT, resultdb_int(s->number), resultdb_text(name),
                         resultdb_slice(buf_slice(&s->text)));
        }
    }
}

static void save_probes(struct saving *s)
{
    const struct probe_site *sites = probe_sites();
    for (size_t i = 0; i < probe_count(); i++) {
        RESULTDB_ROW(s->store, RESULTDB_PROBE, resultdb_int(s->number),
                     resultdb_text(sites[i].name),
                     resultdb_int((int64_t)s->journal->platform.probe_hits[i]));
    }
}

static void save_metric(struct saving *s, const char *name, uint64_t value)
{
    RESULTDB_ROW(s->store, RESULTDB_METRIC, resultdb_int(s->number), resultdb_text(name),
                 resultdb_int((int64_t)value));
}

static void save_metrics(struct saving *s)
{
    for (size_t i = 0; i < s->journal->platform.counters.count; i++) {
        save_metric(s, s->journal->platform.counters.items[i].name,
                    s->journal->platform.counters.items[i].value);
    }
    for (int kind = 0; kind < CAVEAT_COUNT; kind++) {
        size_t count = 0;
        for (size_t i = 0; i < s->journal->caveats.count; i++) {
            const struct caveat *caveat = &s->journal->caveats.items[i];
            count += (int)caveat->kind == kind ? caveat->count : 0;
        }
        if (count > 0) {
            buf_clear(&s->text);
            buf_printf(&s->text, "caveat.%s", caveat_name(kind));
            save_metric(s, buf_cstr(&s->text), count);
        }
    }
    save_metric(s, "check.events", checks_count(s->journal));
    save_metric(s, "check.comparisons", checks_performed(s->journal));
    save_metric(s, "left-out.events",
                s->journal->stored.kept_from > 0 ? s->journal->stored.kept_from - 1 : 0);
    save_metric(s, "left-out.requests", first_op(s->journal));
    save_metric(s, "left-out.calls", calls_left_out(s->journal));
    save_metric(s, "left-out.stream", stream_messages_left_out(s->journal));
}

void run_tested_build(const struct target *target, const struct app_commands *apps,
                      const char *build, struct buf *out)
{
    if (target == NULL) {
        buf_add_str(out, build);
    } else {
        uint64_t hash = hash64(target->checksums, strlen(target->checksums), 0);
        for (size_t i = 0; i < target->program_count; i++) {
            const char *checksums = target->programs[i].checksums;
            hash = hash64(checksums, strlen(checksums), hash);
        }
        buf_printf(out, "%s %08x", target->version, (unsigned)hash);
    }
    if (apps->checksum != 0) {
        buf_printf(out, " + %08x", (unsigned)apps->checksum);
    }
}

static void write_knobs(const struct scenario *sc, const struct run_summary *sum, const char *build,
                        bool has_text, struct buf *out)
{
    struct run_inputs inputs = run_inputs_of(sum->target, &sum->apps, sc, out->mem);
    struct json j;
    json_init(&j, out);
    json_object(&j);
    json_drawn(&sum->drawn, &j);
    if (sum->not_done != NULL && *sum->not_done != '\0') {
        json_key_cstr(&j, "not_done", sum->not_done);
    }
    if (sum->reach != REACH_UNNAMED) {
        json_key_cstr(&j, "reach", reach_name(sum->reach));
    }
    if (sum->damage != DAMAGE_NOT_ASKED) {
        json_key_cstr(&j, "client_damage", client_damage_name(sum->damage));
    }
    inputs.until_ns = sum->until_ns;
    inputs.events_limit = sum->events_limit;
    inputs.known = sum->known_values;
    resultdb_write_inputs(&inputs, &j);
    if (!has_text) {
        char checksum[17];
        fmt(checksum, sizeof(checksum), "%016llx",
            (unsigned long long)hash64(sc->text.ptr, sc->text.len, 0));
        json_key_cstr(&j, "text_checksum", checksum);
    }
    if (sum->apps.files != NULL) {
        json_key_cstr(&j, "files", sum->apps.files);
    }
    if (sum->target != NULL) {
        json_key_cstr(&j, "server", sum->target->version);
        json_key_cstr(&j, "checksums", sum->target->checksums);
        json_programs(sum->target, &j);
        struct added_flags added = {0};
        added_flags_find(&added, sum->target, sc, &sum->apps);
        added_flags_json(&added, &j);
    }
    if (sum->target != NULL || sum->apps.checksum != 0) {
        struct buf tested = {.mem = out->mem};
        run_tested_build(sum->target, &sum->apps, build, &tested);
        json_key_str(&j, "tested", buf_slice(&tested));
    }
    json_object_end(&j);
}

struct resultdb_source run_source(const struct scenario *sc, const struct run_summary *sum,
                                  bool whole)
{
    return (struct resultdb_source){sc->path, whole ? sc->text : slice_str(""),
                                    verdict_name(sum->verdict), sum->fingerprint, sum->trace_hash};
}

void run_save_summary(const struct scenario *sc, uint64_t seed, const char *build,
                      const struct run_summary *sum, bool whole, struct resultdb *store,
                      int64_t number)
{
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 26, -1);
    char hash[17];
    fmt(hash, sizeof(hash), "%016llx", (unsigned long long)sum->trace_hash);
    struct buf knobs;
    buf_init(&knobs, mem_pool_mem(pool));
    write_knobs(sc, sum, build, whole, &knobs);
    if (pods_have_chart(&sum->apps.member)) {
        resultdb_make_private(store); /* pods can print the chart's secrets in any encoding */
    }
    RESULTDB_ROW(store, RESULTDB_RUN, resultdb_int(number), resultdb_text(resultdb_id(store)),
                 resultdb_text(sc->name), resultdb_int((int64_t)seed), resultdb_text(build),
                 resultdb_text(sc->path), whole ? resultdb_slice(sc->text) : resultdb_text(""),
                 resultdb_text(buf_cstr(&knobs)), resultdb_text(verdict_name(sum->verdict)),
                 resultdb_text(sum->fingerprint), resultdb_text(sum->reason), resultdb_text(hash),
                 resultdb_int((int64_t)sum->members), resultdb_int((int64_t)sum->events),
                 resultdb_int((int64_t)sum->ops), resultdb_int((int64_t)sum->ops_ok),
                 resultdb_int((int64_t)sum->ops_refused), resultdb_int((int64_t)sum->ops_unknown),
                 resultdb_int(sum->sim_ns), resultdb_int(sum->wall_ns), resultdb_int(sum->cpu_ns),
                 resultdb_int(sum->bound_ns), resultdb_int(sum->must_ns),
                 resultdb_int(sum->cannot_ns), resultdb_int(sum->may_ns));
    save_failure_rows(sum, knobs.mem, store, number);
    mem_pool_free(pool);
}

static void save_run(struct saving *s, const char *build)
{
    struct run_summary sum = journal_summary(s->journal);
    sum.reason = diagnosis_reason(s->journal);
    run_save_summary(s->journal->s, s->journal->options.seed, build, &sum, true, s->store,
                     s->number);
    struct figures figures = figures_of_run(s->journal);
    run_save_figures(s->journal->s, &figures, s->store, s->number);
    const struct run_outcome outcome = outcome_of_run(s->journal, &figures);
    run_save_outcome(&outcome, sum.target, s->journal->mem, s->store, s->number);
    figures_fini(&figures);
}

void output_save(const struct journal *journal, const char *build, struct resultdb *store,
                 int64_t number)
{
    struct saving s = {.journal = journal, .store = store, .number = number};
    buf_init(&s.text, journal->mem);
    save_run(&s, build);
    save_steps(&s);
    save_ops(&s);
    save_calls(journal, store, number);
    save_metric(&s, "left-out.messages", save_messages(journal, store, number));
    save_faults(&s);
    if (!journal_can(journal, SEES_ROLES)) {
        save_running(&s);
    }
    save_roles(&s);
    save_holds(&s);
    save_instances(journal, store, number);
    save_configs(&s);
    save_track(&s, &journal->oracle.predicted, SERVICE_WRITES);
    save_track(&s, &journal->oracle.predicted, SERVICE_LINEARIZABLE);
    save_track(&s, &journal->oracle.serializable, SERVICE_SERIALIZABLE);
    save_track(&s, &journal->oracle.predicted, SERVICE_MEMBERS);
    save_elections(&s);
    save_observed(&s, SERVICE_WRITES);
    save_observed(&s, SERVICE_LINEARIZABLE);
    save_observed(&s, SERVICE_SERIALIZABLE);
    save_failures(&s);
    save_pictures(&s);
    save_conclusion(journal, store, number);
    save_origins(journal, store, number);
    save_evidence(journal, store, number);
    save_artifact(&s, "analysis", write_failure_analysis);
    save_artifact(&s, "step-calls", commands_write_calls);
    save_artifact(&s, "fault-titles", write_fault_titles);
    if (journal->faults.count > 0) {
        save_artifact(&s, "fault-ends", write_fault_ends);
    }
    save_artifact(&s, "recoveries", write_recoveries);
    save_artifact(&s, "no-space", write_no_space);
    save_artifact(&s, "remarks", write_remarks);
    save_artifact(&s, REPLAY_FACTS_ARTIFACT, write_replay_facts);
    save_artifact(&s, REPLAY_CALLS_ARTIFACT, write_replay_calls);
    save_probes(&s);
    save_metrics(&s);
    resultdb_rules_write(store, number, &journal->tally, true);
    buf_fini(&s.text);
}
