/* The steps of a diagnosis. Each one may narrow the scene for those after it. */
#include "base/each.h"
#include "scene.h"

static void find_evidence(struct scene *scene, struct findings *findings)
{
    if (scene->journal->member_count > 0 && scene->journal->record != NULL) {
        findings->reasons = scene_reasons(scene);
    }
    findings->events = scene_events(scene);
    findings->is_about_calls = scene->call != CALL_NONE || scene->f->calls.client != NULL;
    if (scene->subjects.key_count > 0 && scene_has_clue(scene, CLUE_WRITES)) {
        findings->key = scene->subjects.keys[0];
    }
    findings->state_ns = scene->time_ns;
    findings->state_event = scene_event_at(scene, scene->time_ns);
    scene_plan_inspection(scene, findings);
}

/* Returns the checker's lines as one. */
static const char *joined_why(const struct scene *scene)
{
    struct buf named = {.mem = scene->mem};
    struct buf out = {.mem = scene->mem};
    format_names(scene->journal, scene->f->why, &named);
    for (struct slice rest = buf_slice(&named); rest.len > 0;) {
        if (out.len > 0) {
            buf_add_str(&out, strchr(".:;", out.ptr[out.len - 1]) != NULL ? " " : "; ");
        }
        buf_add_slice(&out, text_trim(slice_cut(&rest, '\n')));
    }
    return buf_cstr(&out);
}

static const char *origin_words(const struct scene *scene)
{
    const struct failure_origin *o = &scene->origin;
    return o->culprit != NULL ? text_printf(scene->mem, "%s %s", o->culprit, o->why) : o->why;
}

/* Returns the most specific of the proofs. */
static const char *cause_of(const struct scene *scene, const struct tcp_story *tcp)
{
    const struct failure_origin *o = &scene->origin;
    const struct log_cause *logged = scene_logged_cause(scene);
    if (scene->wrong_response != NULL) {
        return origin_words(scene);
    }
    if (scene->diverged.text != NULL && scene->f->verdict == VERDICT_UNSAFE) {
        return scene->diverged.text;
    }
    if (*scene->f->why != '\0') {
        return joined_why(scene);
    }
    if (logged != NULL) {
        return text_printf(scene->mem, "the member's log shows that %s", logged->text);
    }
    if (scene_lesson(scene).cause != NULL) {
        return scene_lesson(scene).cause;
    }
    if (scene_error_cause(scene) != NULL) {
        return scene_error_cause(scene)->text;
    }
    if (o->why == NULL || (*tcp->wait != '\0' && scene->instance == NULL)) {
        return tcp->wait;
    }
    return origin_words(scene);
}

static const char *last_line_of(const struct scene *scene)
{
    const struct instance_view *view = scene_instance(scene);
    const char *line = "";
    ARRAY_EACH (e, scene->journal->instance_events) {
        if (&scene->journal->instances[e->instance] == view && e->line != NULL &&
            e->time_ns <= scene->f->time_ns && view->lines < INSTANCE_LINES_KEPT) {
            line = e->line;
        }
    }
    return line;
}

static struct diagnosis *diagnose(const struct journal *journal, const struct failure *f)
{
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct scene scene = scene_of(journal, f, mem_pool_mem(pool));
    struct diagnosis *d = mem_alloc(scene.mem, sizeof(*d));
    *d = (struct diagnosis){.journal = journal,
                            .failure = f,
                            .text = scene.text,
                            .failed_ns = scene.failed_ns,
                            .event = scene_event_at(&scene, scene.failed_ns),
                            .subjects = scene.subjects,
                            .operations = scene.operations,
                            .pool = pool};
    d->proof = scene_tell_proof(&scene);
    scene_find_divergence(&scene);
    d->diverged = scene.diverged;
    scene_set_origin(&scene);
    scene_tell_origin(&scene, d);
    scene.steps = scene_steps(&scene);
    d->steps = scene_steps_and_commands(&scene);
    const struct tcp_story tcp = scene_tcp_wait(&scene);
    d->last_line = scene.step != NULL && scene.instance != NULL ? last_line_of(&scene) : "";
    d->network = tcp.whole;
    d->cause = cause_of(&scene, &tcp);
    d->advice = scene_advice(&scene, &tcp);
    if (f == journal_worst_failure(journal)) {
        find_evidence(&scene, &d->findings);
    }
    return d;
}

const struct diagnosis *diagnosis_of(const struct journal *journal, const struct failure *f)
{
    struct failure *kept = &journal->failures.items[f - journal->failures.items];
    if (kept->diagnosis == NULL) {
        kept->diagnosis = diagnose(journal, f);
    }
    kept->diagnosis->failure = f; /* a further failure can have moved it */
    return kept->diagnosis;
}

const char *diagnosis_reason(const struct journal *journal)
{
    const struct failure *worst = journal_worst_failure(journal);
    return worst != NULL ? diagnosis_of(journal, worst)->text : "";
}

void diagnoses_free(struct journal *journal)
{
    for (size_t i = 0; i < journal->failures.count; i++) {
        struct failure *f = &journal->failures.items[i];
        if (f->diagnosis != NULL) {
            mem_pool_free(f->diagnosis->pool);
            f->diagnosis = NULL;
        }
    }
}
