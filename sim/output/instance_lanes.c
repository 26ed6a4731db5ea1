/* The lines of an instance in the diagram of a run: its role, canary, holdings and calls. */
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "figures/app_calls.h"
#include "journal/canary.h"
#include "journal/held_spans.h"
#include "lanes.h"

/* A column has the role in its middle, unless the instance was killed or paused in it, however
 * briefly. */
static void add_role(struct lanes *lanes, size_t instance)
{
    static const char letters[] = {[INSTANCE_DOWN] = 'x',
                                   [INSTANCE_STARTING] = 's',
                                   [INSTANCE_READY] = 'r',
                                   [INSTANCE_LEADING] = 'L',
                                   [INSTANCE_PAUSED] = 'p'};
    const struct journal *journal = lanes->journal;
    const struct instance_event *events = journal->instance_events.items;
    const int64_t end_ns = lanes->count > lanes->timed ? INT64_MAX : journal->end_ns;
    char *lane = lanes_add(lanes, LANE_INSTANCE, journal->instances[instance].name);
    char letter = '-';
    for (size_t i = 0, k = 0; i < lanes->count; i++) {
        const int64_t middle_ns = lanes_time(lanes, i) + lanes->step_ns / 2;
        const int64_t to_ns = MIN(lanes_time(lanes, i + 1), end_ns);
        char fault = '\0';
        lane[i] = letter;
        for (; k < journal->instance_events.count && events[k].time_ns < to_ns; k++) {
            if (events[k].instance == instance) {
                letter = letters[events[k].state];
                lane[i] = events[k].time_ns <= middle_ns ? letter : lane[i];
                fault = letter == 'x' || letter == 'p' ? letter : fault;
            }
        }
        lane[i] = fault != '\0' ? fault : lane[i];
    }
}

static void add_canary(struct lanes *lanes, size_t instance)
{
    const struct journal *journal = lanes->journal;
    const struct canary_spans spans = canary_spans_of(journal, instance);
    const int64_t end_ns = lanes->count > lanes->timed ? INT64_MAX : journal->end_ns;
    char *lane = spans.count > 0 ? lanes_add(lanes, LANE_CANARY, "  canary") : NULL;
    for (size_t i = 0; lane != NULL && i < lanes->count; i++) {
        lane[i] = ' ';
        ARRAY_EACH (span, spans) {
            const char letter = span->failure == NULL ? '=' : 'x';
            if (span->to_ns > lanes_time(lanes, i) &&
                span->from_ns < MIN(lanes_time(lanes, i + 1), end_ns)) {
                lane[i] = lane[i] == ' ' || lane[i] == letter ? letter : '~';
            }
        }
    }
    mem_free(journal->mem, spans.items);
}

static char held_letter(const struct held_line *line, int64_t from_ns, int64_t to_ns)
{
    int64_t held_ns = 0;
    char failure = '\0';
    if (line->spans.count > 0) { /* the time before it first had it is no gap */
        from_ns = MAX(from_ns, line->spans.items[0].from_ns);
    }
    ARRAY_EACH (span, line->spans) {
        const int64_t shared_ns = MIN(span->to_ns, to_ns) - MAX(span->from_ns, from_ns);
        if (shared_ns > 0 && span->state != HELD_YES) {
            failure = span->state == HELD_LOST ? 'x' : 's';
        }
        held_ns += MAX(shared_ns, 0);
    }
    if (failure != '\0') {
        return failure;
    }
    if (held_ns == 0) {
        return '.';
    }
    return held_ns < to_ns - from_ns ? '~' : '=';
}

static void add_holdings(struct lanes *lanes, size_t instance)
{
    const struct journal *journal = lanes->journal;
    const struct held_lines lines = held_lines_of(journal, instance);
    const int64_t end_ns = lanes->count > lanes->timed ? journal_now(journal) : journal->end_ns;
    ARRAY_EACH (line, lines) {
        char *lane = lanes_add(lanes, LANE_HELD, text_printf(journal->mem, "  %s", line->name));
        for (size_t i = 0; i < lanes->count; i++) {
            lane[i] =
                held_letter(line, lanes_time(lanes, i), MIN(lanes_time(lanes, i + 1), end_ns));
        }
    }
}

static char calls_letter(unsigned marks)
{
    if ((marks & MARK_LOST_LEASE) != 0) {
        return '!';
    }
    if ((marks & MARK_CANCELED_WATCH) != 0) {
        return 'w';
    }
    static const char letters[] = {
        [0] = ' ', [MARK_SERVED] = '=', [MARK_UNSERVED] = 'x', [MARK_SERVED | MARK_UNSERVED] = '~'};
    return letters[marks];
}

void lanes_add_calls(struct lanes *lanes, size_t instance, const char *name)
{
    uint8_t marks[LANE_MAX];
    if (!app_marks_of(lanes->journal, instance, lanes->step_ns, marks, lanes->count)) {
        return;
    }
    char *lane = lanes_add(lanes, LANE_CALLS, name);
    for (size_t i = 0; i < lanes->count; i++) {
        lane[i] = calls_letter(marks[i]);
    }
}

void lanes_add_instance(struct lanes *lanes, size_t instance)
{
    add_role(lanes, instance);
    add_canary(lanes, instance);
    add_holdings(lanes, instance);
    lanes_add_calls(lanes, instance, "  calls");
}
