/* Finds writes whose result the instance may have misread, and updates that it left half done. */
#include "usage.h"

#define REPEATS_WITHIN 6      /* calls after a write, among which its repetition is searched */
#define HABIT_MIN      3      /* so many updates show how the application makes them */
#define STEP_NS        SEC_NS /* two writes of one update follow each other within this time */

static uint64_t shape_of_write(const struct access *a)
{
    return shape_of(a->range.key, (uint64_t)a->kind * 2 + a->compares_key);
}

/* Returns the line that the process printed between this call and its next one; NULL: none. */
static const struct instance_event *line_after(const struct usage *u, const struct access *a)
{
    const struct access *next = access_after(u, a);
    const int64_t until_ns = MIN(next != NULL ? next->sent_ns : INT64_MAX, a->end_ns + STEP_NS);
    const struct instance_event *events = u->journal->instance_events.items;
    const size_t count = u->journal->instance_events.count;
    size_t first = 0;
    for (size_t end = count; first < end;) {
        const size_t middle = first + (end - first) / 2;
        if (events[middle].time_ns < a->end_ns) {
            first = middle + 1;
        } else {
            end = middle;
        }
    }
    for (size_t i = first; i < count && events[i].time_ns <= MIN(until_ns, u->complaint.time_ns);
         i++) {
        if (events[i].instance == a->actor.instance) {
            return events[i].line != NULL ? &events[i] : NULL;
        }
    }
    return NULL;
}

/* Returns the line after a write that was not done if it is the one that follows most writes of
 * that kind that were; otherwise NULL. */
static const struct instance_event *claim_of_success(const struct usage *u, const struct access *a)
{
    const struct instance_event *line = line_after(u, a);
    size_t alike = 0;
    size_t compared = 0;
    for (size_t i = u->accesses.count; i-- > 0 && line != NULL && compared < HABIT_MIN;) {
        const struct access *good = &u->accesses.items[i];
        if (is_write(good) && good->result == ACCESS_DONE && is_of_instance(good->actor) &&
            shape_of_write(good) == shape_of_write(a)) {
            const struct instance_event *usual = line_after(u, good);
            compared++;
            alike += usual != NULL &&
                     shape_of(slice_str(usual->line), 0) == shape_of(slice_str(line->line), 0);
        }
    }
    return alike * 2 > compared ? line : NULL;
}

static size_t count_changes_to(const struct usage *u, struct slice value)
{
    size_t count = 0;
    ARRAY_EACH (a, u->accesses) {
        count += is_change(a) && a->kind == ACCESS_PUT && slice_eq(a->value, value);
    }
    return count;
}

/* Returns the process's next put of the same key, or of the same value if that is otherwise unique;
 * NULL: there is none soon. */
static const struct access *repetition_of(const struct usage *u, const struct access *a)
{
    const bool is_unique = count_changes_to(u, a->value) <= REPEATS_WITHIN / 2;
    const struct access *next = access_after(u, a);
    for (size_t i = 0; i < REPEATS_WITHIN && next != NULL; i++, next = access_after(u, next)) {
        if (next->kind == ACCESS_PUT && (next->result != ACCESS_IN_DOUBT || is_change(next)) &&
            (slice_eq(next->range.key, a->range.key) ||
             (is_unique && slice_eq(next->value, a->value)))) {
            return next;
        }
    }
    return NULL;
}

static struct finding finding_about(const struct access *a, enum mistake kind, const char *why)
{
    return (struct finding){
        kind, STRENGTH_WEAK, a->range,
        .suspect = {a->actor.name, why, a->sent_ns, a->sent_ns, a->end_ns, .calls = {a->call}}};
}

static void add_unnoticed_effect(struct usage *u, const struct access *a)
{
    const struct access *again = repetition_of(u, a);
    struct finding f = finding_about(
        a, MISTAKE_UNNOTICED_WRITE,
        usage_text(u, "got no result for its write of %s at %s, which took effect as revision %lld",
                   range_words(u, a->range), usage_time(u, a->sent_ns), (long long)a->revision));
    f.strength = STRENGTH_MEDIUM;
    if (again != NULL) {
        const bool is_same_value = slice_eq(again->value, a->value);
        const char *deed = is_same_value ? "sent the same value again" : "wrote the key again";
        if (again->result == ACCESS_NOT_DONE) {
            deed = "tried again, and that compare failed";
        } else if (!slice_eq(again->range.key, a->range.key)) {
            deed = usage_text(u, "stored the same value again as %s", range_words(u, again->range));
            f.strength = STRENGTH_STRONG;
        }
        f.suspect.why =
            usage_text(u, "%s; at %s it %s", f.suspect.why, usage_time(u, again->sent_ns), deed);
        f.suspect.acted_ns = again->sent_ns;
        f.suspect.to_ns = again->end_ns;
        f.suspect.calls[1] = again->call;
    }
    *PUSH(u, u->findings) = f;
}

static void add_failed_write(struct usage *u, const struct access *a)
{
    const struct instance_event *claim = claim_of_success(u, a);
    const char *end = "got no result, and no later response shows it";
    if (a->result == ACCESS_NOT_DONE) {
        end =
            a->call->end == CALL_END_OK ? "was not made because its compare failed" : "was refused";
    }
    struct finding f = finding_about(
        a, a->result == ACCESS_NOT_DONE ? MISTAKE_REFUSED_WRITE : MISTAKE_WRITE_IN_DOUBT,
        usage_text(u, "sent a write of %s at %s that %s", range_words(u, a->range),
                   usage_time(u, a->sent_ns), end));
    if (claim != NULL) {
        f.kind = MISTAKE_MISREAD_RESULT;
        f.strength = STRENGTH_STRONG;
        f.suspect.why = usage_text(u, "%s, and then printed \"%.60s\" as after a successful one",
                                   f.suspect.why, claim->line);
        f.suspect.acted_ns = f.suspect.to_ns = claim->time_ns;
    }
    *PUSH(u, u->findings) = f;
}

void find_failed_writes(struct usage *u)
{
    const struct call *last = NULL;
    ARRAY_EACH (a, u->accesses) {
        if (!is_write(a) || a->result == ACCESS_DONE || !is_of_instance(a->actor) ||
            a->call == last) {
            continue;
        }
        last = a->call;
        if (a->revision != 0) {
            add_unnoticed_effect(u, a);
        } else {
            add_failed_write(u, a);
        }
    }
}

/* Code that handles an error or a restart runs seldom, and so has most of the bugs. */
void find_writes_after_trouble(struct usage *u)
{
    ARRAY_EACH (a, u->accesses) {
        const char *trouble = is_change(a) && is_of_instance(a->actor) ? trouble_words(u, a) : "";
        if (*trouble != '\0') {
            const struct access *before = access_before(u, a);
            struct finding f = finding_about(
                a, MISTAKE_AFTER_TROUBLE,
                usage_text(u, "%s %s at %s%s", a->kind == ACCESS_PUT ? "wrote" : "deleted",
                           range_words(u, a->range), usage_time(u, a->sent_ns), trouble));
            f.suspect.calls[1] = before != NULL ? before->call : NULL;
            *PUSH(u, u->findings) = f;
        }
    }
}

/* Updates of several calls ----------------------------------------------------------------------*/

/* How often writes of one kind were directly followed by a write of another key. */
struct habit {
    size_t seen;
    size_t continued;
    const struct access *example; /* of the second write */
};

/* The first and the second write of an update often look alike, so what came before counts. */
static uint64_t context_of(const struct usage *u, const struct access *a)
{
    const struct access *before = access_before(u, a);
    const struct access *second = before != NULL ? access_before(u, before) : NULL;
    const bool is_second = before != NULL && is_write(before) &&
                           (second == NULL || !is_write(second) ||
                            a->sent_ns - before->end_ns < before->sent_ns - second->end_ns);
    return shape_of_write(a) + is_second;
}

static bool continues(const struct access *a, const struct access *next)
{
    return next != NULL && is_write(next) && !ranges_overlap(next->range, a->range);
}

/* In a loop, the last write of one update is followed by the first of the next, but after a pause.
 */
static bool is_one_step(const struct usage *u, const struct access *a, const struct access *next)
{
    const struct access *before = access_before(u, a);
    const int64_t pause_ns =
        before != NULL && is_write(before) ? a->sent_ns - before->end_ns : INT64_MAX;
    return next->sent_ns - a->end_ns < MIN(pause_ns / 2, STEP_NS);
}

/* Returns when the process ended; INT64_MAX: not before the complaint. */
static int64_t exit_ns(const struct usage *u, const struct access *a)
{
    ARRAY_EACH (e, u->journal->instance_events) {
        if (e->instance == a->actor.instance && e->state == INSTANCE_DOWN &&
            e->time_ns >= a->sent_ns && e->time_ns <= u->complaint.time_ns) {
            return e->time_ns;
        }
    }
    return INT64_MAX;
}

static void check_update(struct usage *u, const struct access *a, const struct habit *habit)
{
    const struct access *next = access_after(u, a);
    const int64_t down_ns = next == NULL ? exit_ns(u, a) : INT64_MAX;
    struct finding f = finding_about(a, MISTAKE_HALF_DONE, NULL);
    const char *end = NULL;
    f.strength = STRENGTH_STRONG;
    if (continues(a, next) && next->revision == 0 && next->result != ACCESS_DONE) {
        end = "the second one failed";
        f.suspect.calls[1] = next->call;
        f.suspect.to_ns = next->end_ns;
    } else if (next == NULL && down_ns != INT64_MAX) {
        end = usage_text(u, "it went down at %s before the second one", usage_time(u, down_ns));
        f.suspect.to_ns = down_ns;
    } else if (next == NULL && strcmp(a->actor.name, u->complaint.instance) != 0) {
        end = "the second one was still missing";
        f.strength = STRENGTH_MEDIUM;
    } else if (a->result == ACCESS_IN_DOUBT &&
               (!continues(a, next) || shape_of_write(next) != shape_of_write(habit->example))) {
        end = "the first took effect without a response, and it left out the second";
    } else if (next != NULL && !continues(a, next)) {
        end = "the second one was left out";
        f.strength = STRENGTH_WEAK;
        f.suspect.to_ns = MIN(next->sent_ns, a->end_ns + STEP_NS);
    } else {
        return;
    }
    f.suspect.why = usage_text(u,
                               "wrote %s at %s as the first of two separate writes, which is "
                               "usually followed by one like that of %s; %s",
                               range_words(u, a->range), usage_time(u, a->sent_ns),
                               range_words(u, habit->example->range), end);
    *PUSH(u, u->findings) = f;
}

/* The first write of an update has not taken effect. */
static void check_second_half(struct usage *u, const struct access *a, const struct habit *habit)
{
    const struct access *next = access_after(u, a);
    if (a->result == ACCESS_DONE || !continues(a, next) || !is_change(next) ||
        shape_of_write(next) != shape_of_write(habit->example) ||
        shape_of_write(next) == shape_of_write(a)) {
        return;
    }
    struct finding f = finding_about(
        next, MISTAKE_HALF_DONE,
        usage_text(u,
                   "went on to %s %s at %s, although its write of %s, which usually comes first, "
                   "had failed",
                   next->kind == ACCESS_PUT ? "write" : "delete", range_words(u, next->range),
                   usage_time(u, next->sent_ns), range_words(u, a->range)));
    f.strength = STRENGTH_STRONG;
    f.suspect.from_ns = a->sent_ns;
    f.suspect.calls[1] = a->call;
    *PUSH(u, u->findings) = f;
}

void find_half_done_updates(struct usage *u)
{
    struct map habits;
    map_init(&habits, u->mem);
    ARRAY_EACH (a, u->accesses) {
        const struct access *next =
            is_change(a) && is_of_instance(a->actor) ? access_after(u, a) : NULL;
        if (next == NULL) {
            continue;
        }
        struct habit *habit = map_get(&habits, context_of(u, a));
        if (habit == NULL) {
            habit = mem_zalloc(u->mem, 1, sizeof(*habit));
            map_put(&habits, context_of(u, a), habit);
        }
        habit->seen++;
        if (continues(a, next) && is_one_step(u, a, next)) {
            habit->continued++;
            habit->example = next;
        }
    }
    ARRAY_EACH (a, u->accesses) {
        const struct habit *habit =
            is_write(a) && is_of_instance(a->actor) ? map_get(&habits, context_of(u, a)) : NULL;
        if (habit != NULL && habit->continued >= HABIT_MIN &&
            habit->continued * 4 >= habit->seen * 3) {
            (is_change(a) ? check_update : check_second_half)(u, a, habit);
        }
    }
}
