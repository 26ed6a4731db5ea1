/* The result of a search as text, as JSON, and in a results file. */
#include "base/json.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "resultdb/causes.h"
#include "scenario/printed_command.h"

#define WIDTH         100
#define LABEL_COLUMNS 9

static const char *const answers[] = {
    [CAUSE_UNKNOWN] = "unknown", [CAUSE_NO_FAULT] = "no-fault", [CAUSE_FOUND] = "found"};

static const struct {
    const char *name;
    const char *text;
} obstacles[OBSTACLES] = {
    [OBSTACLE_BUDGET] = {"budget", "the experiments need more CPU time than their share of"},
    [OBSTACLE_TIME_LIMIT] = {"time-limit",
                             "the time limit left too little time for the experiments"},
    [OBSTACLE_INTERRUPTED] = {"interrupted", "a signal interrupted the experiments"},
    [OBSTACLE_CRASHED] = {"crashed", "the process of the experiments crashed or could not start"},
    [OBSTACLE_REAL_PROCESSES] = {"real-processes",
                                 "a seed does not repeat a run on real processes"},
    [OBSTACLE_SIDE_EFFECTS] = {"side-effects", "the experiments may repeat the command of --render "
                                               "on this machine; `--blame on` allows that"},
    [OBSTACLE_NOT_REPRODUCIBLE] = {"not-reproducible",
                                   "the failure did not come again when the run was repeated"},
    [OBSTACLE_RARE] = {"rare", "too few other seeds fail to tell a cause from chance"},
    [OBSTACLE_OTHER_FAILURE] = {"other-failure",
                                "with fewer faults, the run fails in another way or is undecided"},
    [OBSTACLE_MANY_FAULTS] = {"many-faults", "the run fails only with many of its faults together"},
    [OBSTACLE_REQUESTED_FAULTS] = {"requested-faults",
                                   "the faults that an application requests cannot be left out"}};

/* Appends "5 s" or "5.25 s". */
static void add_seconds(int64_t ns, struct buf *out)
{
    const long long ms = MAX(ns, 0) / MS_NS;
    buf_printf(out, "%lld.%03lld", ms / 1000, ms % 1000);
    while (out->ptr[out->len - 1] == '0') {
        out->len--;
    }
    out->len -= out->ptr[out->len - 1] == '.' ? 1 : 0;
    buf_add_str(out, " s");
}

static void add_set(const struct cause_set *set, struct buf *out)
{
    for (size_t i = 0; i < set->count; i++) {
        const struct cause_fault *fault = &set->faults[i];
        buf_add_str(out, i > 0 && i + 1 == set->count ? " and " : text_comma(i));
        buf_printf(out, "%s %s", fault->step, fault->recurs ? "(recurring)" : "at ");
        if (!fault->recurs) {
            add_seconds(fault->time_ns, out);
        }
    }
    if (*set->leader != '\0') {
        buf_printf(out, ", when %s leads", set->leader);
    }
    if (set->undecided > 0) {
        buf_printf(out, ", and perhaps %zu more fault%s", set->undecided,
                   text_plural(set->undecided));
    }
}

static const char *verb_of(const struct cause *cause)
{
    const struct cause_set *set = &cause->sets[0];
    for (size_t i = 0; i < set->count && cause->is_only; i++) {
        if (set->faults[i].fails_without > 0) {
            return "fails far more often with";
        }
    }
    return cause->is_only ? "fails only with" : "fails with";
}

void cause_write_sentence(const struct cause *cause, struct buf *out)
{
    switch (cause->answer) {
    case CAUSE_UNKNOWN:
        buf_printf(out, "could not tell%s: %s",
                   cause->obstacle == OBSTACLE_SIDE_EFFECTS ? " which faults it needs" : "",
                   obstacles[cause->obstacle].text);
        if (cause->obstacle == OBSTACLE_BUDGET) {
            buf_add_str(out, " the budget of ");
            add_seconds(cause->budget_ns, out);
        }
        break;
    case CAUSE_NO_FAULT:
        buf_add_str(out, cause->has_faults
                             ? "needs no fault: it also fails with all faults left out"
                             : "needs no fault: the run has none");
        break;
    case CAUSE_FOUND:
        for (size_t i = 0; i < cause->set_count; i++) {
            buf_printf(out, "%s: ", i == 0 ? verb_of(cause) : "; and also with");
            add_set(&cause->sets[i], out);
        }
        buf_add_str(out, cause->has_more ? "; other faults may cause it too" : "");
        break;
    }
}

static const char *sentence_of(const struct cause *cause, struct mem *mem)
{
    struct buf text = {.mem = mem};
    cause_write_sentence(cause, &text);
    return buf_cstr(&text);
}

/* Commands --------------------------------------------------------------------------------------*/

static const char *replay_command(const struct cause_subject *subject, const char *options,
                                  struct mem *mem)
{
    struct buf text = {.mem = mem};
    printed_command_write(&(struct printed_command){.verb = "replay",
                                                    .db = subject->db,
                                                    .run = subject->run_id,
                                                    .options = options,
                                                    .target = subject->options.target,
                                                    .apps = &subject->options.apps,
                                                    .s = subject->s},
                          &text);
    return buf_cstr(&text);
}

/* Returns the millisecond before the first fault, as the value of an option. */
static const char *beginning_of(const struct cause *cause, struct mem *mem)
{
    const long long ms = MAX(cause->sets[0].faults[0].time_ns - 1, 0) / MS_NS;
    return text_printf(mem, "%lld.%03llds", ms / 1000, ms % 1000);
}

/* These return NULL if there is no such command. */
static const char *logs_command(const struct cause *cause, const struct cause_subject *subject,
                                struct mem *mem)
{
    const struct run_options *options = &subject->options;
    if (cause->answer != CAUSE_FOUND || subject->run_id == NULL) {
        return NULL;
    }
    const bool has_applications = subject->s->app_count > 0 || options->apps.beside != NULL;
    const char *kinds = ""; /* the built-in server has events in place of a log */
    if (has_applications) {
        kinds = " --kinds step,log,request,answer";
    } else if (options->target != NULL) {
        kinds = " --kinds step,log";
    }
    return replay_command(subject,
                          text_printf(mem, " --from %s%s", beginning_of(cause, mem), kinds), mem);
}

static const char *debug_command(const struct cause *cause, const struct cause_subject *subject,
                                 struct mem *mem)
{
    const char *host = cause->sets[0].faults[0].host;
    struct buf options = {.mem = mem};
    if (cause->answer != CAUSE_FOUND || subject->run_id == NULL || *host == '\0') {
        return NULL;
    }
    buf_printf(&options, " --until %s --debug ", beginning_of(cause, mem));
    text_shell_word(&options, host);
    return replay_command(subject, buf_cstr(&options), mem);
}

/* Returns the command that searches without these limits. */
static const char *blame_command(const struct cause *cause, const struct cause_subject *subject,
                                 struct mem *mem)
{
    const struct run_options *options = &subject->options;
    struct buf text = {.mem = mem};
    const enum cause_obstacle obstacle = cause->obstacle;
    if (cause->answer != CAUSE_UNKNOWN || !subject->suggests_blame ||
        (obstacle != OBSTACLE_BUDGET && obstacle != OBSTACLE_TIME_LIMIT &&
         obstacle != OBSTACLE_INTERRUPTED && obstacle != OBSTACLE_RARE)) {
        return NULL;
    }
    struct printed_command command =
        printed_command_of_run(subject->s, &options->seed, options->target, &options->apps);
    command.verb = "blame";
    printed_command_write(&command, &text);
    return buf_cstr(&text);
}

/* Output ----------------------------------------------------------------------------------------*/

static void add_command(size_t indent, const char *label, const char *command, struct buf *out)
{
    if (command != NULL) {
        buf_printf(out, "%*s%-*s%s\n", (int)indent, "", LABEL_COLUMNS, label, command);
    }
}

static void add_wrapped(size_t indent, const char *label, const char *text, struct buf *out)
{
    buf_printf(out, "%*s%-*s", (int)indent, "", LABEL_COLUMNS, label);
    text_wrap(out, text, indent + LABEL_COLUMNS, WIDTH - indent - LABEL_COLUMNS);
}

static const char *evidence_of(const struct cause_set *set, struct mem *mem)
{
    uint32_t runs = 0;
    uint32_t fails = 0;
    for (size_t i = 0; i < set->count; i++) {
        runs += set->faults[i].runs_without;
        fails += set->faults[i].fails_without;
    }
    const char *unnamed = set->undecided > 0 ? " and the unnamed ones" : "";
    return text_printf(mem, "(%u of %u further runs fail with %s%s, and %u of %u without %s)",
                       set->fails, set->runs, set->count > 1 ? "these" : "this", unnamed, fails,
                       runs, set->count > 1 ? "one of them" : "it");
}

void cause_write(const struct cause *cause, const struct cause_subject *subject, size_t indent,
                 struct buf *out)
{
    add_wrapped(indent, "blame:", sentence_of(cause, out->mem), out);
    if (cause->answer == CAUSE_FOUND && cause->set_count == 1) {
        add_wrapped(indent, "", evidence_of(&cause->sets[0], out->mem), out);
    }
    add_command(indent, "logs:", logs_command(cause, subject, out->mem), out);
    add_command(indent, "debug:", debug_command(cause, subject, out->mem), out);
    add_command(indent, "search:", blame_command(cause, subject, out->mem), out);
}

static void json_set(const struct cause_set *set, struct json *j)
{
    json_object(j);
    json_key_array(j, "faults");
    for (size_t i = 0; i < set->count; i++) {
        const struct cause_fault *fault = &set->faults[i];
        json_object(j);
        json_key_cstr(j, "step", fault->step);
        json_key_i64(j, "time_ns", fault->time_ns);
        if (fault->line != 0) {
            json_key_i64(j, "line", fault->line);
        }
        json_key_u64(j, "runs_without", fault->runs_without);
        json_key_u64(j, "fails_without", fault->fails_without);
        json_object_end(j);
    }
    json_array_end(j);
    if (*set->leader != '\0') {
        json_key_cstr(j, "leader", set->leader);
    }
    json_key_u64(j, "undecided_faults", set->undecided);
    json_key_u64(j, "runs", set->runs);
    json_key_u64(j, "fails", set->fails);
    json_object_end(j);
}

static void json_command(struct json *j, const char *key, const char *command)
{
    if (command != NULL) {
        json_key_cstr(j, key, command);
    }
}

void cause_json(const struct cause *cause, const struct cause_subject *subject, struct json *j)
{
    struct mem *mem = j->out->mem;
    json_object(j);
    json_key_cstr(j, "scenario", subject->s->name);
    json_key_u64(j, "seed", subject->options.seed);
    json_key_cstr(j, "identifier", subject->identifier);
    json_key_cstr(j, "answer", answers[cause->answer]);
    if (cause->answer == CAUSE_UNKNOWN) {
        json_key_cstr(j, "obstacle", obstacles[cause->obstacle].name);
    }
    json_key_cstr(j, "sentence", sentence_of(cause, mem));
    json_key_array(j, "causes");
    for (size_t i = 0; i < cause->set_count; i++) {
        json_set(&cause->sets[i], j);
    }
    json_array_end(j);
    json_command(j, "logs", logs_command(cause, subject, mem));
    json_command(j, "debug", debug_command(cause, subject, mem));
    json_key_u64(j, "runs", cause->runs);
    json_key_i64(j, "cpu_ns", cause->cpu_ns);
    json_key_i64(j, "budget_ns", cause->budget_ns);
    json_object_end(j);
}

int cause_store(const struct cause *cause, const struct cause_subject *subject,
                const struct resultdb_finding_key *finding, struct buf *why)
{
    struct resultdb *store = NULL;
    const struct resultdb_cause row = {.finding = finding,
                                       .run_id = subject->run_id,
                                       .scenario = subject->s->name,
                                       .seed = subject->options.seed,
                                       .identifier = subject->identifier,
                                       .answer = answers[cause->answer],
                                       .sentence = sentence_of(cause, why->mem),
                                       .logs = logs_command(cause, subject, why->mem),
                                       .debug = debug_command(cause, subject, why->mem)};
    int err = resultdb_open(subject->db, why->mem, &store, why);
    if (err == 0 && (err = resultdb_cause_write(store, &row)) != 0) {
        buf_printf(why, "%s: %s", subject->db, resultdb_error(store));
    }
    resultdb_close(store);
    return err;
}
