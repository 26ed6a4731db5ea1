/* Makes a finished run the smallest failing run, also from another process. */
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "child/raw_values.h"
#include "impl.h"
#include "journal/journal.h"
#include "runner/misses.h"
#include "runner/moments.h"
#include "scenario/optional_step.h"

/* Writes the scenario of a finished run with the seed of that run. */
static void write_as_given(const struct run *run, struct buf *out)
{
    const struct journal *journal = run_journal(run);
    struct scenario s = *journal->given;
    s.from.seed = journal->options.seed;
    scenario_write(&s, NULL, out);
}

static bool is_futile(const struct journal *journal, size_t step)
{
    const struct step_record *record = &journal->steps[step];
    return record->fired_ns == NEVER_NS || record->misses == record->firings ||
           (record->firings == 1 && record->op != SIZE_MAX &&
            journal->ops.items[record->op].return_ns != NEVER_NS &&
            journal->ops.items[record->op].outcome == LOAD_REFUSED);
}

/* A recording leaves out the drawn steps that have not fired, and those that an application has
 * asked for. */
static bool is_written(const struct shrinking *sh, const struct journal *journal, size_t index)
{
    const struct step *step = &journal->s->steps[index];
    return sh->recurs || !step->drawn ||
           (!step->is_asked && journal->steps[index].fired_ns != NEVER_NS);
}

static void note_steps(struct shrinking *sh, const struct run *run)
{
    const struct journal *journal = run_journal(run);
    struct best *best = &sh->best;
    size_t count = best->s->step_count;
    for (size_t i = 0, kept = 0; i < journal->s->step_count && kept < count; i++) {
        if (is_written(sh, journal, i)) {
            best->fired_ns[kept] = run_step_fired(run, i);
            best->is_futile[kept++] = is_futile(journal, i);
        }
    }
}

static void note_failure(struct shrinking *sh, const struct run *run)
{
    const struct journal *journal = run_journal(run);
    struct best *best = &sh->best;
    ARRAY_EACH (f, journal->failures) {
        if (run_fails_alike(sh->shrink->fails, f->checker)) {
            int64_t caused_ns =
                f->origin.to_ns != 0 ? MIN(f->origin.to_ns, f->time_ns) : f->time_ns;
            best->has_exit = f->exited != NULL;
            best->failure_ns = journal_time(journal, f->time_ns);
            best->caused_ns = journal_time(journal, caused_ns);
            return;
        }
    }
}

static struct scenario *read_text(const struct shrink *shrink)
{
    struct buf mistakes = {.mem = shrink->mem};
    size_t wrong = 0;
    struct scenario *s = NULL;
    const char *path = shrink->path != NULL ? shrink->path : "shrunk";
    const int err = scenario_parse(buf_slice(&shrink->text), path, &s, &mistakes, &wrong);
    buf_fini(&mistakes);
    return err == 0 ? s : NULL;
}

/* A test of a shrunk file needs the effect of each fault, so one that had none in the failing run
 * becomes optional. A step that may be the failure itself stays as it is. Returns true if it has
 * written the text anew. */
static bool mark_idle_steps(const struct shrinking *sh, const struct run *run,
                            const struct scenario *s)
{
    const struct journal *journal = run_journal(run);
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    struct scenario marked = *s;
    bool has_changed = false;
    marked.steps = mem_zalloc(mem_pool_mem(pool), s->step_count + 1, sizeof(s->steps[0]));
    for (size_t i = 0; i < s->step_count; i++) {
        marked.steps[i] = s->steps[i];
    }
    for (size_t i = 0, kept = 0; i < journal->s->step_count && kept < s->step_count; i++) {
        if (!is_written(sh, journal, i)) {
            continue;
        }
        struct step *step = &marked.steps[kept++];
        const bool is_spare_call =
            step->action.kind == ACTION_CALL && sh->shrink->verdict != VERDICT_UNDECIDED;
        const bool is_optional = ((step->drawn || is_spare_call) && run_step_is_idle(run, i)) ||
                                 (sh->keeps_optional && step_is_optional(step));
        if (is_optional != step_is_optional(step)) {
            step_set_optional(step, is_optional, mem_pool_mem(pool));
            has_changed = true;
        }
    }
    if (has_changed) {
        buf_clear(&sh->shrink->text);
        scenario_write(&marked, NULL, &sh->shrink->text);
    }
    mem_pool_free(pool);
    return has_changed;
}

void best_fini(struct best *best)
{
    scenario_free(best->s);
    if (best->pool != NULL) {
        mem_pool_free(best->pool);
    }
    best->s = NULL;
    best->pool = NULL;
}

/* Takes over the scenario, with empty notes on its steps. All else is as in `values`. */
static void best_renew(struct best *best, struct scenario *s, const struct best *values)
{
    best_fini(best);
    *best = *values;
    best->s = s;
    best->pool = mem_pool_new(DRAFT_MEMORY_MAX, -1);
    struct mem *mem = mem_pool_mem(best->pool);
    best->fired_ns = mem_zalloc(mem, s->step_count + 1, sizeof(best->fired_ns[0]));
    best->is_futile = mem_zalloc(mem, s->step_count + 1, sizeof(best->is_futile[0]));
    best->pasts = mem_zalloc(mem, s->step_count + 1, sizeof(best->pasts[0]));
}

/* Sets sh->best and the text of the result. Returns false if the run cannot be written as a file.
 */
static bool note_run(struct shrinking *sh, const struct run *run)
{
    struct shrink *shrink = sh->shrink;
    buf_clear(&shrink->text);
    if (sh->recurs) {
        write_as_given(run, &shrink->text);
    } else {
        run_write(run, shrink->build, &shrink->text);
    }
    struct scenario *s = read_text(shrink);
    if (s != NULL && mark_idle_steps(sh, run, s)) {
        scenario_free(s);
        s = read_text(shrink);
    }
    if (s == NULL) {
        return false;
    }
    best_renew(&sh->best, s, &sh->best);
    note_steps(sh, run);
    past_note(sh, run);
    calls_note(sh, run);
    struct run_summary sum = run_summary(run);
    sh->best.events = sum.events;
    note_failure(sh, run);
    if (takes_large_cuts(sh)) {
        sh->best.suspects = suspects_of(sh, run);
    }
    sh->best.run_ns = shrink->counts_wall_time ? sum.wall_ns : sum.cpu_ns;
    sh->best.trace_hash = sum.trace_hash;
    return true;
}

static void announce(struct shrinking *sh)
{
    struct shrink *shrink = sh->shrink;
    shrink->seed = sh->best.s->from.seed;
    shrink->trace_hash = sh->best.trace_hash;
    shrink->now = size_of(sh->best.s);
    shrinking_offer(sh, (struct shrink_file){buf_slice(&shrink->text), shrink->now, shrink->seed});
}

void best_take(struct shrinking *sh, const struct run *run)
{
    if (note_run(sh, run)) {
        announce(sh);
    }
}

/* From another process --------------------------------------------------------------------------*/

#define PUT(out, value) buf_add(out, &(value), sizeof(value))
#define GET(r, value)   raw_value_read(r, &(value), sizeof(value))

static void put_text(struct buf *out, const char *text)
{
    const size_t size = text != NULL ? strlen(text) + 1 : 0;
    buf_add_u64(out, size);
    buf_add(out, text, size);
}

static const char *get_text(struct reader *r, struct mem *mem)
{
    const struct slice text = read_bytes(r, read_u64(r));
    return text.len > 0 ? text_copy(mem, (const char *)text.ptr) : NULL;
}

void best_pack(struct shrinking *sh, const struct run *run, struct buf *out)
{
    const struct best *best = &sh->best;
    if (!note_run(sh, run)) {
        return;
    }
    put_text(out, buf_cstr(&sh->shrink->text));
    PUT(out, *best);
    for (size_t i = 0; i < best->s->step_count; i++) {
        const struct ctl_action *ctl = &best->s->steps[i].action.ctl;
        PUT(out, best->fired_ns[i]);
        PUT(out, best->is_futile[i]);
        PUT(out, best->pasts[i]);
        for (size_t k = 0; k < ctl->call_count; k++) {
            PUT(out, ctl->calls[k].seen);
        }
    }
    ARRAY_EACH (item, best->transcript) {
        PUT(out, *item);
        put_text(out, item->method);
        put_text(out, item->fields);
        put_text(out, item->via);
        put_text(out, item->user);
    }
}

void best_unpack(struct shrinking *sh, struct reader *r)
{
    struct best *best = &sh->best;
    if (r->len == 0) {
        return;
    }
    const struct slice text = read_bytes(r, read_u64(r));
    buf_clear(&sh->shrink->text);
    buf_add_str(&sh->shrink->text, (const char *)text.ptr);
    struct best packed;
    GET(r, packed);
    best_renew(best, read_text(sh->shrink), &packed);
    struct mem *mem = mem_pool_mem(best->pool);
    for (size_t i = 0; i < best->s->step_count; i++) {
        const struct ctl_action *ctl = &best->s->steps[i].action.ctl;
        GET(r, best->fired_ns[i]);
        GET(r, best->is_futile[i]);
        GET(r, best->pasts[i]);
        for (size_t k = 0; k < ctl->call_count; k++) {
            GET(r, ctl->calls[k].seen);
        }
    }
    best->transcript.items = mem_zalloc(mem, best->transcript.count + 1, sizeof(struct call_item));
    for (size_t i = 0; i < best->transcript.count; i++) {
        struct call_item *item = &best->transcript.items[i];
        GET(r, *item);
        item->method = get_text(r, mem);
        item->fields = get_text(r, mem);
        item->via = get_text(r, mem);
        item->user = get_text(r, mem);
    }
    announce(sh);
}
