/* Chooses the inquiry for a failure. */
#include "origin.h"

#include "base/text.h"
#include "scenario/figure.h"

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

bool scene_is_whole_run(const struct scene *scene)
{
    return scene->search == SEARCH_RUN || scene->f->verdict == VERDICT_UNDECIDED ||
           scene->f->verdict == VERDICT_NONDETERMINISTIC;
}

/* The key has been wrong since its last change at the latest. */
static void inquire_key(struct inquiry *q)
{
    const struct key_changes changes = scene_key_changes(q->scene, q->origin.to_ns);
    const struct call *last =
        inquiry_call(q, changes.revocation != CALL_NONE ? changes.revocation : changes.write);
    if (changes.expiry != NULL) {
        q->origin.from_ns = changes.expiry->time_ns;
    } else if (last != NULL) {
        q->origin.from_ns = last->sent_ns;
    }
    /* Other clients and a restore change keys without a call in the journal. */
    if (history_lacks_calls(q->journal) || q->journal->epochs.count > 1 || changes.has_rival) {
        return;
    }
    if (changes.expiry != NULL) {
        q->origin.why = text_printf(q->scene->mem, "the key's lease expired at %s",
                                    scene_time(q->scene, q->origin.from_ns));
    } else if (last != NULL && last->end == CALL_END_OK) {
        q->origin.why =
            text_printf(q->scene->mem, "the last write to the key was the %s at %s",
                        call_method_name(last->method), scene_time(q->scene, last->sent_ns));
    }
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
}

/* True if the failure is about instances that led at the same time. */
static bool is_overlap(const struct failure *f)
{
    const bool is_about_calls = f->limit != NULL && figure_types[f->limit->kind].scopes == OF_CALLS;
    return f->origin.instances != 0 && !is_about_calls;
}

static void inquire(struct inquiry *q)
{
    const struct failure *f = q->f;

    const enum search search = q->scene->search;
    if (q->scene->instance != NULL) {
        inquire_instance(q);
    } else if (search == SEARCH_CHECKER) {
        return;
    } else if (scene_is_whole_run(q->scene)) {
        inquire_run(q);
    } else if (inquire_raft(q)) {
        return;
    } else if (q->scene->diverged.text != NULL && f->verdict == VERDICT_UNSAFE) {
        inquire_divergence(q);
    } else if (search == SEARCH_LEADERS && is_overlap(f)) {
        inquire_leaders(q);
    } else if (search == SEARCH_AUDIT) {
        inquire_audit(q);
    } else if (f->row == rule_at(RULE_EXPECT_KEY)) {
        inquire_key(q);
    } else if (q->origin.why != NULL || f->command != NULL) {
        return;
    } else if (search == SEARCH_STALL) {
        inquire_stall(q);
    } else if (q->scene->call != CALL_NONE) {
        inquire_response(q);
    } else if (search == SEARCH_LEAK) {
        q->origin.from_ns = q->journal->zero_ns;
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
    o->instances |= scene->awaited;
    o->instances |=
        instance_set(q->journal, o->culprit) | instance_set(q->journal, scene->instance);
}

void scene_find_origin(struct scene *scene)
{
    struct inquiry q = {scene, scene->journal, scene->f, .origin = scene->f->origin};
    inquire(&q);
    complete(&q);
    scene->wrong_response = inquire_wrong_response(&q);
    scene->origin = q.origin;
}

/* Without a culprit, the run shows only when progress was missing. The cause may be much older. */
static bool is_only_symptom(const struct scene *scene)
{
    return scene->f->verdict == VERDICT_STALLED && scene->origin.culprit == NULL &&
           scene->search != SEARCH_LEAK;
}

/* True if the settle phase had succeeded before the interval began. */
static bool follows_recovery(const struct scene *scene)
{
    const struct settle_record *settle = &scene->journal->settle;
    return settle->done && settle->healed != 0 && settle->agreed_ns >= scene->journal->end_ns &&
           scene->origin.from_ns >= settle->agreed_ns;
}

/* Says how the interval relates to the other times in the output. */
static void write_remark(const struct scene *scene, struct buf *out)
{
    const struct failure *f = scene->f;
    if (f->verdict == VERDICT_STALLED && scene->search != SEARCH_LEAK && follows_recovery(scene)) {
        buf_printf(out, " (the cluster had passed the recovery phase, and then stalled%s)",
                   is_only_symptom(scene) ? "; the cause may be earlier" : "");
    } else if (is_only_symptom(scene)) {
        buf_add_str(out, " (the time of the stall; its cause may be earlier)");
    } else if (scene->search == SEARCH_LEADERS && is_overlap(f) &&
               scene->origin.to_ns < f->origin.to_ns) {
        buf_add_str(out, " (only the beginning: several instances led until ");
        format_time(scene->journal, f->origin.to_ns, out);
        buf_add_str(out, "s)");
    }
}

static void write_interval(const struct scene *scene, struct buf *out)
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
    write_remark(scene, out);
}

static void write_involved(const struct scene *scene, struct buf *out)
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

static const char *words_of(const struct scene *scene,
                            void (*write)(const struct scene *scene, struct buf *out))
{
    struct buf text = {.mem = scene->mem};
    write(scene, &text);
    return buf_cstr(&text);
}

void scene_tell_origin(const struct scene *scene, struct diagnosis *d)
{
    d->origin = scene->origin;
    d->follows_wrong_response = scene->wrong_response != NULL;
    d->is_only_symptom = is_only_symptom(scene);
    d->is_leak = scene->search == SEARCH_LEAK;
    d->when = words_of(scene, write_interval);
    d->involved = words_of(scene, write_involved);
}
