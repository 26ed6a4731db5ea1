/* Chooses the inquiry for a failure, and writes its result. */
#include "origin.h"

#include "base/json.h"

const char *inquiry_text(const struct inquiry *q, const char *format, ...)
{
    struct buf text = {.mem = q->scene->mem};
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    return buf_cstr(&text);
}

const char *inquiry_time(const struct inquiry *q, int64_t time_ns)
{
    struct buf text = {.mem = q->scene->mem};
    format_time(q->journal, time_ns, &text);
    buf_add_u8(&text, 's');
    return buf_cstr(&text);
}

const char *inquiry_name(const struct inquiry *q, size_t member)
{
    return q->journal->members[member].spec->name;
}

void inquiry_blame(struct inquiry *q, size_t member, const char *why)
{
    q->origin.culprit = inquiry_name(q, member);
    q->origin.why = why;
    q->origin.members |= bit(member);
}

/* True for the rules of which the whole timeline is one case. */
static bool is_about_run(const struct failure *f)
{
    return f->verdict == VERDICT_UNDECIDED || f->verdict == VERDICT_NONDETERMINISTIC ||
           f->row == rule_at(RULE_SOME_CHECK) || f->row == rule_at(RULE_EVENT_LIMIT) ||
           f->row == rule_at(RULE_EXPECT_INTERVAL);
}

static void inquire_run(struct inquiry *q)
{
    const struct journal *journal = q->journal;
    if (q->origin.from_ns == 0) {
        q->origin.from_ns = journal->zero_ns;
    }
    if (q->origin.to_ns == 0 && journal->end_ns > 0) {
        q->origin.to_ns = MIN(journal->end_ns, q->f->time_ns);
    }
    if (q->origin.why == NULL) {
        q->origin.why = "this is about the run, not about what a member did";
    }
}

static bool is_lack_of_progress(const struct failure *f)
{
    static const enum rule_name rules[] = {
        RULE_SERVED,         RULE_WRITE_DEADLINE, RULE_ELECTION_ENDS, RULE_ACKNOWLEDGED_SOME,
        RULE_SETTLE,         RULE_FORMED,         RULE_CATCHES_UP,    RULE_STORE_RECOVERS,
        RULE_AUDIT_RESPONDS, RULE_EXPECT_DURING};
    for (size_t i = 0; i < COUNT(rules); i++) {
        if (f->row == rule_at(rules[i])) {
            return true;
        }
    }
    return false;
}

static bool is_leak(const struct failure *f)
{
    return f->row == rule_at(RULE_AUDIT_GOROUTINES) || f->row == rule_at(RULE_AUDIT_GAUGES) ||
           f->row == rule_at(RULE_AUDIT_FILES);
}

static void inquire(struct inquiry *q)
{
    const struct failure *f = q->f;
    const size_t only =
        __builtin_popcountll(f->members) == 1 ? (size_t)__builtin_ctzll(f->members) : SIZE_MAX;
    if (f->instance != NULL) {
        inquire_instance(q);
    } else if (f->row == rule_at(RULE_APPLICATION_HISTORY)) {
        inquire_history(q);
    } else if (is_about_run(f)) {
        inquire_run(q);
    } else if (inquire_raft(q)) {
        return;
    } else if (q->scene->diverged.text != NULL && f->verdict == VERDICT_UNSAFE) {
        inquire_divergence(q);
    } else if (f->row == rule_at(RULE_EXPECT_FIGURE) && q->origin.instances != 0) {
        inquire_leaders(q);
    } else if (f->row == rule_at(RULE_AUDIT_AGREE) || f->row == rule_at(RULE_AUDIT_DATABASE) ||
               f->row == rule_at(RULE_AUDIT_RESTART)) {
        inquire_audit(q);
    } else if (q->origin.why != NULL) {
        return;
    } else if (is_lack_of_progress(f)) {
        inquire_stall(q);
    } else if (q->scene->call != CALL_NONE) {
        inquire_response(q);
    } else if (only != SIZE_MAX &&
               (f->row == rule_at(RULE_NODE_EXIT) || f->row == rule_at(RULE_NODE_SOUND))) {
        inquire_exit(q, only);
    } else if (only != SIZE_MAX && is_leak(f)) {
        q->origin.from_ns = q->journal->zero_ns;
        inquiry_blame(q, only, "has the leak; the audit cannot tell when it began");
    } else if (only != SIZE_MAX) {
        q->origin.culprit = inquiry_name(q, only);
    }
}

static uint64_t instance_set(const struct journal *journal, const char *name)
{
    for (size_t i = 0; i < journal->instance_count && name != NULL; i++) {
        if (strcmp(journal->instances[i].name, name) == 0) {
            return i < SCENARIO_INSTANCES_MAX ? bit(i) : 0;
        }
    }
    return 0;
}

static bool never_began(const struct journal *journal)
{
    return journal->halted && journal->end_ns <= journal->zero_ns &&
           journal_summary(journal).steps_fired == 0;
}

/* Fills in what neither the checker nor the inquiry has set. */
static void complete(struct inquiry *q)
{
    const struct scene *scene = q->scene;
    struct failure_origin *o = &q->origin;
    o->to_ns = o->to_ns != 0 ? o->to_ns : scene->failed_ns;
    o->from_ns = MIN(o->from_ns != 0 ? o->from_ns : scene->from_ns, o->to_ns);
    o->acted_ns = o->acted_ns != 0 ? MIN(o->acted_ns, o->to_ns) : o->to_ns;
    o->members |= q->f->members | (scene->members != UINT64_MAX ? scene->members : 0);
    o->instances |= instance_set(q->journal, o->culprit) | instance_set(q->journal, q->f->instance);
    if (o->why == NULL && o->culprit != NULL) {
        o->why = "broke the rule";
    } else if (o->why == NULL) {
        o->why = __builtin_popcountll(o->members) > 1 ? "the run does not show which one is wrong"
                                                      : "the run does not show who caused it";
    }
    if (never_began(q->journal) && !journal_can(q->journal, SEES_EVENTS)) {
        o->why = inquiry_text(
            q, "%s; the run ended in its warm-up, and its times count back from there", o->why);
    }
}

void scene_find_origin(struct scene *scene)
{
    struct inquiry q = {scene, scene->journal, scene->f, .origin = scene->f->origin};
    inquire(&q);
    complete(&q);
    scene->origin = q.origin;
    scene->suspects = q.suspects;
}

struct scene scene_with_origin(const struct journal *journal, const struct failure *f,
                               struct mem *mem)
{
    struct scene scene = scene_of(journal, f, mem);
    (void)page_divergence(&scene, &(struct buf){.mem = mem});
    scene_set_origin(&scene);
    return scene;
}

/* Output ----------------------------------------------------------------------------------------*/

void origin_write_interval(const struct scene *scene, struct buf *out)
{
    const struct failure_origin *o = &scene->origin;
    struct buf from = {.mem = scene->mem};
    struct buf to = {.mem = scene->mem};
    format_time(scene->journal, o->from_ns, &from);
    format_time(scene->journal, o->to_ns, &to);
    if (slice_eq(buf_slice(&from), buf_slice(&to))) {
        buf_printf(out, "at %ss", buf_cstr(&to));
    } else {
        buf_printf(out, "from %ss to %ss", buf_cstr(&from), buf_cstr(&to));
    }
    const bool is_early = o->to_ns < scene->journal->zero_ns || never_began(scene->journal);
    buf_add_str(out, is_early ? ", in the warm-up" : "");
}

void origin_write_involved(const struct scene *scene, struct buf *out)
{
    const struct journal *journal = scene->journal;
    const char *joint = "";
    for (uint64_t rest = scene->origin.members; rest != 0; rest &= rest - 1, joint = " ") {
        buf_printf(out, "%s%s", joint, journal->members[__builtin_ctzll(rest)].spec->name);
    }
    for (uint64_t rest = scene->origin.instances; rest != 0; rest &= rest - 1, joint = " ") {
        buf_printf(out, "%s%s", joint, journal->instances[__builtin_ctzll(rest)].name);
    }
}

static const char *nobody(const struct scene *scene)
{
    return scene->origin.instances != 0 || scene->journal->member_count == 0 ? "no single instance"
                                                                             : "no single member";
}

void origin_write_culprit(const struct scene *scene, struct buf *out)
{
    const struct failure_origin *o = &scene->origin;
    buf_add_str(out, o->culprit != NULL ? o->culprit : nobody(scene));
    buf_add_str(out, o->is_guess ? " (probably)" : "");
    if (o->culprit == NULL &&
        __builtin_popcountll(o->members) + __builtin_popcountll(o->instances) > 1) {
        buf_add_str(out, " (involved: ");
        origin_write_involved(scene, out);
        buf_add_u8(out, ')');
    }
    buf_printf(out, "%s%s", o->culprit != NULL ? ", which " : "; ", o->why);
}

void origin_write_json(const struct scene *scene, struct json *j)
{
    const struct journal *journal = scene->journal;
    struct buf text = {.mem = scene->mem};
    json_key_object(j, "origin");
    json_key_i64(j, "from_ns", journal_time(journal, scene->origin.from_ns));
    json_key_i64(j, "to_ns", journal_time(journal, scene->origin.to_ns));
    json_key(j, "culprit");
    if (scene->origin.culprit != NULL) {
        json_cstr(j, scene->origin.culprit);
    } else {
        json_null(j);
    }
    json_key_array(j, "involved");
    origin_write_involved(scene, &text);
    for (struct slice rest = buf_slice(&text); rest.len > 0;) {
        json_str(j, slice_cut(&rest, ' '));
    }
    json_array_end(j);
    buf_clear(&text);
    origin_write_culprit(scene, &text);
    json_key_str(j, "why", buf_slice(&text));
    json_object_end(j);
}

void json_origin(const struct journal *journal, const struct failure *f, struct json *j)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    const struct scene scene = scene_with_origin(journal, f, mem_pool_mem(pool));
    origin_write_json(&scene, j);
    mem_pool_free(pool);
}
