/* The diagram in the output of a run: a column for each interval of time, lines for each instance
 * and member, and below them the predicted and the observed availability of writes. */
#include "lanes.h"

#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "diagnosis/diagnosis.h"
#include "figures/no_space.h"
#include "journal/fault_ends.h"

#define MINUTE_NS (60 * SEC_NS)
#define HOUR_NS   (60 * MINUTE_NS)
#define NAME_MIN  9
#define NAME_MAX  24 /* columns for the name of a line; a longer one has a line of its own */

static const struct {
    enum lane_kind kind;
    char letter;
    const char *meaning;
} legend[] = {{LANE_MEMBER, 'L', "leader"},
              {LANE_MEMBER, 'f', "follower"},
              {LANE_MEMBER, 'c', "candidate"},
              {LANE_MEMBER, 'l', "learner"},
              {LANE_MEMBER, 'r', "running"},
              {LANE_MEMBER, 'p', "paused"},
              {LANE_MEMBER, 'x', "down"},
              {LANE_MEMBER, '-', "never started"},
              {LANE_MEMBER, '.', "not there yet"},
              {LANE_MEMBER, 'u', "starting, or a proxy"},
              {LANE_INSTANCE, 'L', "leader"},
              {LANE_INSTANCE, 'r', "ready"},
              {LANE_INSTANCE, 's', "starting"},
              {LANE_INSTANCE, 'p', "paused"},
              {LANE_INSTANCE, 'x', "down"},
              {LANE_INSTANCE, '-', "never started"},
              {LANE_CANARY, '=', "succeeds"},
              {LANE_CANARY, '~', "some tries failed"},
              {LANE_CANARY, 'x', "fails"},
              {LANE_HELD, '=', "held"},
              {LANE_HELD, '~', "part of the time"},
              {LANE_HELD, '.', "not held"},
              {LANE_HELD, 's', "has skipped revisions"},
              {LANE_HELD, 'x', "lost for good"},
              {LANE_CALLS, '=', "served"},
              {LANE_CALLS, '~', "some failed"},
              {LANE_CALLS, 'x', "not served"},
              {LANE_CALLS, '!', "lease lost"},
              {LANE_CALLS, 'w', "watch canceled"},
              {LANE_PREDICTED, '=', "must"},
              {LANE_PREDICTED, 'x', "cannot: no quorum"},
              {LANE_PREDICTED, 'e', "electing"},
              {LANE_PREDICTED, '~', "may"},
              {LANE_PREDICTED, 'n', "no space: puts are refused"},
              {LANE_OBSERVED, '=', "served within "},
              {LANE_OBSERVED, 's', "slower than "},
              {LANE_OBSERVED, 'x', "not served"},
              {LANE_OBSERVED, '?', "still waiting"}};

/* Returns the worst failure if the diagram may have to go on after the timeline to show it. */
static const struct failure *late_failure(const struct journal *journal)
{
    const struct failure *f = journal_worst_failure(journal);
    const bool is_late =
        f != NULL && (f->verdict == VERDICT_STALLED || f->row == rule_at(RULE_APPLICATION_HOLDS) ||
                      f->row == rule_at(RULE_APPLICATION_CANARY));
    return is_late && journal->end_ns > journal->zero_ns ? f : NULL;
}

/* Returns the end of the timeline, that of a stall after it, or a time after a later loss. */
static int64_t chart_end_ns(const struct journal *journal)
{
    const struct failure *f = late_failure(journal);
    if (f == NULL) {
        return journal->end_ns;
    }
    if (f->verdict != VERDICT_STALLED) {
        int64_t end_ns = f->origin.to_ns;
        ARRAY_EACH (fault, journal->faults) {
            end_ns = fault->from_ns <= f->origin.to_ns ? MAX(end_ns, fault->to_ns) : end_ns;
        }
        end_ns += (end_ns - journal->zero_ns) / 8;
        return f->origin.to_ns > journal->end_ns ? MIN(end_ns, journal_now(journal))
                                                 : journal->end_ns;
    }
    const struct diagnosis *d = diagnosis_of(journal, f);
    const int64_t end_ns = MIN(d->origin.to_ns, journal_now(journal));
    return d->is_leak ? journal->end_ns : MAX(journal->end_ns, end_ns);
}

static size_t count_columns(int64_t length_ns, int64_t step_ns)
{
    return MIN((size_t)((length_ns + step_ns - 1) / step_ns), (size_t)LANE_MAX);
}

static struct lanes lanes_of(const struct journal *journal)
{
    static const int64_t steps[] = {
        MS_NS,       5 * MS_NS,     10 * MS_NS,    50 * MS_NS,     100 * MS_NS,    200 * MS_NS,
        500 * MS_NS, SEC_NS,        2 * SEC_NS,    5 * SEC_NS,     10 * SEC_NS,    30 * SEC_NS,
        MINUTE_NS,   2 * MINUTE_NS, 5 * MINUTE_NS, 10 * MINUTE_NS, 20 * MINUTE_NS, HOUR_NS,
        2 * HOUR_NS, 6 * HOUR_NS,   12 * HOUR_NS,  24 * HOUR_NS};
    int64_t whole = chart_end_ns(journal) - journal->zero_ns;
    int64_t days = whole / (LANE_MAX * 24 * HOUR_NS) + 1;
    struct lanes lanes = {.journal = journal, .step_ns = days * 24 * HOUR_NS};
    for (size_t i = sizeof(steps) / sizeof(steps[0]); i > 0; i--) {
        if (whole / steps[i - 1] < LANE_MAX) {
            lanes.step_ns = steps[i - 1];
        }
    }
    lanes.count = count_columns(whole, lanes.step_ns);
    lanes.timed = count_columns(journal->end_ns - journal->zero_ns, lanes.step_ns);
    return lanes;
}

static void print_scale(struct printing *t, const struct lanes *lanes, int name_columns)
{
    struct buf line;
    buf_init(&line, t->journal->mem);
    for (size_t i = 0; i < lanes->count; i += 10) {
        char text[32];
        duration_format(text, sizeof(text), (int64_t)i * lanes->step_ns);
        while (line.len < i) {
            buf_add_u8(&line, ' ');
        }
        if (line.len == i) {
            buf_add_str(&line, text);
        }
    }
    buf_printf(t->out, "\n%*s%s\n", name_columns + 3, "", buf_cstr(&line));
    buf_fini(&line);
}

static char role_letter(const struct role_change *r)
{
    static const char letters[] = {[OBS_FOLLOWER] = 'f',
                                   [OBS_PRE_CANDIDATE] = 'c',
                                   [OBS_CANDIDATE] = 'c',
                                   [OBS_LEADER] = 'L',
                                   [OBS_LEARNER] = 'l'};
    return r->down ? 'x' : letters[r->role];
}

char *lanes_add(struct lanes *lanes, enum lane_kind kind, const char *name)
{
    struct lane *lane = ARRAY_PUSH(lanes->journal->mem, lanes->lines);
    *lane = (struct lane){.kind = kind, .name = name};
    return lane->letters;
}

/* Returns the letter of a member whose process has not reported a role, as a proxy never does. */
static char roleless_letter(const struct journal *journal, size_t member, int64_t at_ns,
                            char unstarted)
{
    const struct oracle_sample *s = journal_sample_at(journal, at_ns);
    if (s == NULL || (s->ever_started & bit(member)) == 0) {
        return unstarted;
    }
    return ((s->running | s->paused) & bit(member)) != 0 ? 'u' : 'x';
}

static bool is_paused(const struct journal *journal, size_t member, int64_t at_ns)
{
    /* The oracle's samples end with the timeline. */
    const struct oracle_sample *sample = journal_sample_at(journal, at_ns);
    if (sample == NULL || (sample->paused & bit(member)) == 0) {
        return false;
    }
    bool is_still_paused = at_ns <= journal->end_ns;
    ARRAY_EACH (fault, journal->faults) {
        is_still_paused = is_still_paused ||
                          (fault->subjects == FAULT_PAUSED && (fault->victims & bit(member)) != 0 &&
                           fault_end_on(journal, fault, bit(member), 0) > at_ns);
    }
    return is_still_paused;
}

/* Marks each column in which the member crashed or was paused, however briefly. */
static void mark_brief_faults(const struct journal *journal, const struct lanes *lanes,
                              size_t member, char *lane)
{
    bool was_running = false;
    ARRAY_EACH (s, journal->oracle.samples) {
        const int64_t column = (s->time_ns - journal->zero_ns) / lanes->step_ns;
        const bool is_running = (s->running & ~s->paused & bit(member)) != 0;
        if (was_running && !is_running && s->time_ns >= journal->zero_ns &&
            column < (int64_t)lanes->timed) {
            lane[column] = (s->paused & bit(member)) != 0 ? 'p' : 'x';
        }
        was_running = is_running;
    }
}

/* Adds the line of a member: its role in the middle of the interval of each column. */
static void add_member(struct lanes *lanes, size_t member)
{
    const struct journal *journal = lanes->journal;
    char *lane = lanes_add(lanes, LANE_MEMBER, journal->members[member].spec->name);
    bool announced = journal->members[member].spec->listed;
    for (size_t i = 0; i < lanes->count; i++) {
        int64_t at = lanes_time(lanes, i) + lanes->step_ns / 2;
        char letter =
            announced || (journal->members[member].added && journal->members[member].added_ns <= at)
                ? '-'
                : '.';
        char unstarted = letter;
        bool has_role = false;
        for (size_t r = 0; r < journal->roles.count && journal->roles.items[r].time_ns <= at; r++) {
            if (journal->roles.items[r].member == member) {
                letter = role_letter(&journal->roles.items[r]);
                has_role = letter != 'x';
            }
        }
        lane[i] = has_role ? letter : roleless_letter(journal, member, at, unstarted);
        if (!journal_can(journal, SEES_ROLES) && strchr("fu", lane[i]) != NULL) {
            lane[i] = 'r';
        }
        lane[i] = is_paused(journal, member, at) ? 'p' : lane[i];
    }
    /* A late failure makes the columns wider than the faults that led to it. */
    if (lanes->count > lanes->timed) {
        mark_brief_faults(journal, lanes, member, lane);
    }
}

static void add_predicted(struct lanes *lanes)
{
    static const char letters[] = {
        [ORACLE_MAY] = '~', [ORACLE_CANNOT] = 'x', [ORACLE_MUST] = '=', [ORACLE_ELECTING] = 'e'};
    const struct no_space periods = no_space_of(lanes->journal);
    char *lane = lanes_add(lanes, LANE_PREDICTED, "predicted");
    for (size_t i = 0; i < lanes->timed; i++) {
        int64_t at = lanes->journal->zero_ns + (int64_t)i * lanes->step_ns + lanes->step_ns / 2;
        at = at < lanes->journal->end_ns ? at : lanes->journal->end_ns - 1;
        lane[i] = letters[print_state_at(&lanes->journal->oracle.predicted, at)];
        lane[i] = lane[i] == '=' && no_space_during(&periods, at, at + 1) > 0 ? 'n' : lane[i];
    }
    mem_free(lanes->journal->mem, periods.items);
}

/* Adds the line of observed availability: for the writes sent in each column's interval, whether
 * most of them were served within the length of one interval, later, or not at all. */
static void add_observed(struct lanes *lanes)
{
    char lane[LANE_MAX + 1];
    size_t served[LANE_MAX] = {0};
    size_t late[LANE_MAX] = {0};
    size_t failed[LANE_MAX] = {0};
    bool waiting[LANE_MAX] = {false};
    for (size_t i = 0; i < lanes->journal->ops.count; i++) {
        const struct op *op = &lanes->journal->ops.items[i];
        int64_t column = journal_time(lanes->journal, op->call_ns) / lanes->step_ns;
        if (op->service != SERVICE_WRITES || !op->usual || op->settling || column < 0 ||
            column >= (int64_t)lanes->timed) {
            continue;
        }
        if (op->return_ns == NEVER_NS) {
            waiting[column] = true;
        } else if (op->outcome != LOAD_OK) {
            failed[column]++;
        } else if (op->return_ns - op->call_ns > lanes->step_ns) {
            late[column]++;
        } else {
            served[column]++;
        }
    }
    bool any = false;
    for (size_t i = 0; i < lanes->timed; i++) {
        lane[i] = served[i] > late[i] + failed[i]   ? '='
                  : served[i] + late[i] > failed[i] ? 's'
                  : failed[i] > 0                   ? 'x'
                  : waiting[i]                      ? '?'
                                                    : ' ';
        any = any || lane[i] != ' ';
    }
    if (any) {
        memcpy(lanes_add(lanes, LANE_OBSERVED, "observed"), lane, lanes->timed);
    }
}

/* Marks the interval of a stall that reaches past the timeline. */
static void add_stall(struct lanes *lanes)
{
    const struct journal *journal = lanes->journal;
    const int64_t from_ns = diagnosis_of(journal, journal_worst_failure(journal))->origin.from_ns;
    char *lane = lanes_add(lanes, LANE_MARK, "stall");
    for (size_t i = 0; i < lanes->count; i++) {
        lane[i] = lanes_time(lanes, i + 1) >= from_ns ? '^' : ' ';
    }
}

/* Marks the faults that begin after the timeline, which are those of the final outage. */
static void add_final_outage(struct lanes *lanes)
{
    char *lane = NULL;
    ARRAY_EACH (fault, lanes->journal->faults) {
        if (fault->from_ns <= lanes->journal->end_ns || fault->instance_links == 0) {
            continue;
        }
        for (size_t i = 0; i < lanes->count; i++) {
            if (fault->from_ns < lanes_time(lanes, i + 1) && fault->to_ns > lanes_time(lanes, i)) {
                lane = lane != NULL
                           ? lane
                           : memset(lanes_add(lanes, LANE_MARK, "final outage"), ' ', lanes->count);
                lane[i] = '^';
            }
        }
    }
}

static bool has_load(const struct journal *journal)
{
    ARRAY_EACH (op, journal->ops) {
        if (op->load) {
            return true;
        }
    }
    return false;
}

static bool is_letter_used(const struct lanes *lanes, enum lane_kind kind, char letter)
{
    ARRAY_EACH (lane, lanes->lines) {
        if (lane->kind == kind && strchr(lane->letters, letter) != NULL) {
            return true;
        }
    }
    return false;
}

/* Explains the letters that the lines of this kind have. */
static void print_legend(struct printing *t, const struct lanes *lanes, enum lane_kind kind)
{
    static const char *const titles[LANE_KINDS] = {
        [LANE_MEMBER] = "members: ",          [LANE_INSTANCE] = "instances: ",
        [LANE_CANARY] = "their canary: ",     [LANE_HELD] = "what they hold: ",
        [LANE_CALLS] = "their calls: ",       [LANE_PREDICTED] = "predicted writes: ",
        [LANE_OBSERVED] = "observed writes: "};
    const char *title = titles[kind];
    if (kind == LANE_OBSERVED && has_load(t->journal)) {
        title = "observed writes, without `load`: ";
    } else if (kind == LANE_CALLS && lanes->count > lanes->timed) {
        title = "their calls, until the scenario ends: ";
    } else if (kind == LANE_MEMBER && lanes->lines.items[0].kind == LANE_MEMBER) {
        title = "";
    }
    char step[32];
    duration_format(step, sizeof(step), lanes->step_ns);
    buf_clear(&t->scratch);
    for (size_t i = 0; i < COUNT(legend); i++) {
        const char *meaning = legend[i].meaning;
        if (legend[i].kind == kind && is_letter_used(lanes, kind, legend[i].letter)) {
            buf_printf(&t->scratch, "%s%c %s%s", t->scratch.len > 0 ? ", " : title,
                       legend[i].letter, meaning, meaning[strlen(meaning) - 1] == ' ' ? step : "");
        }
    }
    if (t->scratch.len > 0) {
        page_text(buf_cstr(&t->scratch), NAME_MIN + 3, t->out);
    }
}

/* Adds the instances of the user's services, or else those of tools and load balancers. */
static void add_instances(struct lanes *lanes, bool of_services)
{
    const struct scenario *s = lanes->journal->s;
    for (size_t i = 0; i < s->instance_count; i++) {
        const size_t app = s->instances[i].app;
        if ((s->apps[app].tool == APP_NO_TOOL && !app_serves_load(s, app)) == of_services) {
            lanes_add_instance(lanes, i);
        }
    }
}

static void add_lines(struct lanes *lanes, bool has_prediction)
{
    const struct journal *journal = lanes->journal;
    add_instances(lanes, true);
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        if (m->spec->listed || m->added || (m->scripted && m->ever_started)) {
            add_member(lanes, i);
        }
    }
    add_instances(lanes, false);
    if (journal->instance_count > journal->s->instance_count) {
        lanes_add_calls(lanes, journal->s->instance_count, "app calls");
    }
    if (journal->member_count > 0) {
        if (has_prediction) {
            add_predicted(lanes);
        }
        add_observed(lanes);
    }
    if (lanes->count > lanes->timed && late_failure(journal)->verdict == VERDICT_STALLED) {
        add_stall(lanes);
    } else if (lanes->count > lanes->timed) {
        add_final_outage(lanes);
    }
}

static void print_lane(struct printing *t, const struct lane *lane, int name_columns)
{
    const int columns = (int)print_columns(slice_str(lane->name));
    const bool alone = columns > name_columns;
    const bool is_cut = lane->kind == LANE_HELD && columns > NAME_MAX + LANE_MAX; /* it is ASCII */
    buf_printf(t->out, "  %.*s%s%s%*s %s\n",
               is_cut ? NAME_MAX + LANE_MAX - 3 : (int)strlen(lane->name), lane->name,
               is_cut ? "..." : "", alone ? "\n  " : "", name_columns - (alone ? 0 : columns), "",
               lane->letters);
}

void print_lanes(struct printing *t)
{
    struct lanes lanes = lanes_of(t->journal);
    if (lanes.count == 0) {
        return;
    }
    add_lines(&lanes, t->story);
    int name_columns = NAME_MIN;
    ARRAY_EACH (lane, lanes.lines) {
        const int columns = (int)print_columns(slice_str(lane->name));
        name_columns = MAX(name_columns, MIN(columns, NAME_MAX));
    }
    print_scale(t, &lanes, name_columns);
    ARRAY_EACH (lane, lanes.lines) {
        print_lane(t, lane, name_columns);
    }
    uint64_t explained = 0;
    ARRAY_EACH (lane, lanes.lines) {
        if ((explained & bit(lane->kind)) == 0) {
            print_legend(t, &lanes, lane->kind);
        }
        explained |= bit(lane->kind);
    }
    mem_free(t->journal->mem, lanes.lines.items);
}
