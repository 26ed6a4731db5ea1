/* Makes, splits and joins the steps with `calls` of a draft. */
#include "base/duration.h"
#include "base/fmt.h"
#include "impl.h"

#define QUICK_NS (100 * MS_NS) /* calls that take less can be sent one after the other */

int64_t rounded_pause(int64_t pause_ns)
{
    int64_t unit_ns = pause_ns < 10 * MS_NS ? 50 * US_NS : MS_NS;
    return pause_ns > 0 ? pause_ns / unit_ns * unit_ns : 0;
}

static const char *unused_label(struct draft *d)
{
    char label[32];
    for (int number = 1;; number++) {
        size_t len = fmt(label, sizeof(label), "calls%d", number);
        size_t i = 0;
        while (i < d->s.step_count &&
               (d->s.steps[i].label == NULL || strcmp(d->s.steps[i].label, label) != 0)) {
            i++;
        }
        if (i == d->s.step_count) {
            return mem_strdup(d->mem, label, len);
        }
    }
}

/* Prepares a step for a new one at the index `at`. It keeps its name. */
static void make_room(struct draft *d, size_t index, size_t at)
{
    struct step *step = &d->s.steps[index];
    struct action *a = &step->action;
    struct buf name = {.mem = d->mem};
    if (step->label == NULL && action_rows[a->kind].draws) {
        scenario_step_name(&d->s, index, &name);
        step->label = buf_cstr(&name);
    }
    step->trigger.point.step += step->trigger.point.step >= at ? 1 : 0;
    a->heal_step += a->heal_step >= at ? 1 : 0;
    a->dir_of += (a->dir == DIR_SAVED || a->dir == DIR_HOST) && a->dir_of >= at ? 1 : 0;
    a->ctl.uses = draft_dup(d, a->ctl.uses, a->ctl.use_count, sizeof(a->ctl.uses[0]));
    for (size_t i = 0; i < a->ctl.use_count; i++) {
        a->ctl.uses[i].step += a->ctl.uses[i].step >= at ? 1 : 0;
    }
}

/* Adds a step with these calls, among the others by its time. An `early` one begins with the
 * timeline, and waits for the time of its first call. */
static void insert_step(struct draft *d, const struct call_item *items, size_t count, bool early)
{
    struct scenario *s = &d->s;
    int64_t first_ns = items[0].seen.sent_ns > 0 ? items[0].seen.sent_ns / US_NS * US_NS : 0;
    int64_t at_ns = early ? 0 : first_ns;
    struct step step = {.drawn = true,
                        .label = unused_label(d),
                        .trigger = {.kind = TRIGGER_AT, .point.offset_ns = at_ns},
                        .action = {.kind = ACTION_CTL, .ctl = {.text = "", .call_count = count}}};
    step.action.ctl.calls = draft_dup(d, items, count, sizeof(items[0]));
    step.action.ctl.calls[0].pause_ns = first_ns - at_ns;
    size_t at = s->step_count;
    while (at > 0 && (d->fired_ns[at - 1] > at_ns || d->fired_ns[at - 1] == REMOVED)) {
        at--;
    }
    for (size_t i = at; i < s->step_count; i++) {
        make_room(d, i, at);
    }
    s->steps = draft_dup(d, s->steps, s->step_count, sizeof(s->steps[0]));
    d->fired_ns = draft_dup(d, d->fired_ns, s->step_count, sizeof(d->fired_ns[0]));
    memmove(s->steps + at + 1, s->steps + at, (s->step_count - at) * sizeof(s->steps[0]));
    memmove(d->fired_ns + at + 1, d->fired_ns + at, (s->step_count - at) * sizeof(d->fired_ns[0]));
    s->steps[at] = step;
    d->fired_ns[at] = at_ns;
    s->step_count++;
}

/* True if the step is only a list of calls at a time, to which no other step refers. */
static bool is_plain_list(const struct draft *d, size_t index)
{
    const struct step *step = &d->s.steps[index];
    const struct ctl_action *ctl = &step->action.ctl;
    return d->fired_ns[index] != REMOVED && ctl->call_count > 0 && step->drawn &&
           step->trigger.kind == TRIGGER_AT && ctl->via.count == 0 && ctl->host == NULL &&
           ctl->use_count == 0 && !step->duration.present;
}

static bool same_stream(const struct call_item *a, const struct call_item *b)
{
    return a->streams && b->streams && strcmp(a->method, b->method) == 0 &&
           (a->stream > 1 ? a->stream : 1) == (b->stream > 1 ? b->stream : 1);
}

/* Returns the index after the last item that needs the stream, the login or the answer of this
 * one. */
static size_t reach_of(const struct call_item *items, size_t count, size_t index)
{
    const struct call_item *item = &items[index];
    bool open = item->streams && strcmp(item->fields, "close") != 0;
    size_t reach = index + 1;
    for (size_t i = index + 1; i < count; i++) {
        bool user =
            item->user != NULL && items[i].user != NULL && strcmp(item->user, items[i].user) == 0;
        reach = open || user || items[i].seen.sent_ns < item->seen.end_ns ? i + 1 : reach;
        open = open && !(same_stream(item, &items[i]) && strcmp(items[i].fields, "close") == 0);
    }
    return reach;
}

static bool fault_between(const struct draft *d, int64_t from_ns, int64_t to_ns)
{
    for (size_t i = 0; i < d->s.step_count; i++) {
        if (d->s.steps[i].action.ctl.call_count == 0 && d->fired_ns[i] > from_ns &&
            d->fired_ns[i] <= to_ns) {
            return true;
        }
    }
    return false;
}

/* Adds the calls as several steps. A new one begins after each other step, unless a stream, a login
 * or a call lasts across it. Returns their number. */
static size_t insert_steps(struct draft *d, const struct call_item *items, size_t count)
{
    size_t steps = 1;
    size_t first = 0;
    size_t reach = 0;
    for (size_t i = 1; i < count; i++) {
        size_t own = reach_of(items, count, i - 1);
        reach = own > reach ? own : reach;
        if (reach == i && call_item_sends(&items[i]) && has_request(items + first, i - first) &&
            fault_between(d, items[i - 1].seen.sent_ns, items[i].seen.sent_ns)) {
            insert_step(d, items + first, i - first, false);
            first = i;
            steps++;
        }
    }
    insert_step(d, items + first, count - first, false);
    return steps;
}

bool draft_split_calls(struct draft *d, size_t step)
{
    if (!is_plain_list(d, step)) {
        return false;
    }
    struct ctl_action ctl = d->s.steps[step].action.ctl;
    d->fired_ns[step] = REMOVED;
    d->s.steps[step].label = "";
    return insert_steps(d, ctl.calls, ctl.call_count) > 1 || ctl.calls[0].pause_ns > 0;
}

bool draft_join_calls(struct draft *d, size_t step)
{
    if (step + 1 >= d->s.step_count || !is_plain_list(d, step) || !is_plain_list(d, step + 1)) {
        return false;
    }
    struct ctl_action *ctl = &d->s.steps[step].action.ctl;
    const struct ctl_action *next = &d->s.steps[step + 1].action.ctl;
    size_t count = ctl->call_count - (ctl->calls[ctl->call_count - 1].method == NULL ? 1 : 0);
    struct call_item *items = mem_zalloc(d->mem, count + next->call_count + 1, sizeof(items[0]));
    const struct call_item *last = &ctl->calls[count - 1];
    int64_t free_ns = last->unawaited ? last->seen.sent_ns : last->seen.end_ns;
    memcpy(items, ctl->calls, count * sizeof(items[0]));
    memcpy(items + count, next->calls, next->call_count * sizeof(items[0]));
    items[count].pause_ns =
        free_ns < INT64_MAX ? rounded_pause(items[count].seen.sent_ns - free_ns) : 0;
    ctl->calls = items;
    ctl->call_count = count + next->call_count;
    d->fired_ns[step + 1] = REMOVED;
    return true;
}

static bool is_awaited(const struct call_list *list, size_t index, enum manner manner)
{
    const struct call_seen *seen = &list->items[index].seen;
    if (manner == MANNER_TIMED || seen->end_ns == INT64_MAX ||
        seen->end_ns - seen->sent_ns > QUICK_NS) {
        return false;
    }
    return manner != MANNER_OVERLAPPING || index + 1 == list->count ||
           seen->end_ns <= list->items[index + 1].seen.sent_ns;
}

bool draft_transcribe(struct draft *d, const struct best *best, enum manner manner)
{
    const struct call_list *list = &best->transcript;
    struct scenario *s = &d->s;
    struct call_item *items = draft_dup(d, list->items, list->count, sizeof(items[0]));
    int64_t free_ns = items[0].seen.sent_ns; /* when the next pause begins */
    for (size_t i = 0; i < list->count; i++) {
        struct call_item *item = &items[i];
        item->pause_ns = rounded_pause(item->seen.sent_ns - free_ns);
        item->unawaited = !item->streams && !is_awaited(list, i, manner);
        item->via = manner != MANNER_SIMPLE ? item->via : NULL;
        item->window = manner != MANNER_SIMPLE ? item->window : 0;
        free_ns += item->pause_ns + (item->unawaited ? 0 : item->seen.end_ns - item->seen.sent_ns);
    }
    size_t kept = 0;
    for (size_t i = 0; i < s->load_count; i++) {
        if (s->loads[i].hold != HOLD_NOTHING) {
            s->loads[kept++] = s->loads[i];
        }
    }
    s->load_count = kept;
    if (manner != MANNER_SIMPLE && !s->leader_given && best->first_leader < s->listed_count) {
        s->leader = best->first_leader;
        s->leader_given = !s->cold;
    }
    if (list->count > 0 && manner >= MANNER_OVERLAPPING) {
        insert_step(d, items, list->count, true);
    } else if (list->count > 0) {
        insert_steps(d, items, list->count);
    }
    return list->count > 0;
}
