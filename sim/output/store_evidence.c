/* Writes what the failure page says about the worst failure into the table `evidence` of a results
 * file, so that the timeline of a report opens there; and the origins of all failures. */
#include "base/each.h"
#include "base/macros.h"
#include "failure_history.h"
#include "impl.h"

struct evidence_row {
    const char *kind;
    int64_t from_ns;
    int64_t to_ns;
    const char *who;
    const char *text;
};

struct saving {
    const struct scene *scene;
    struct resultdb *store;
    int64_t number;
};

static void save(const struct saving *s, struct evidence_row e)
{
    const struct journal *journal = s->scene->journal;
    RESULTDB_ROW(s->store, RESULTDB_EVIDENCE, resultdb_int(s->number), resultdb_text(e.kind),
                 resultdb_int(journal_time(journal, e.from_ns)),
                 resultdb_int(journal_time(journal, e.to_ns)), resultdb_text(e.who),
                 resultdb_text(e.text));
}

static const char *exchange_words(const struct scene *scene, const char *request,
                                  const char *answer)
{
    struct buf text = {.mem = scene->mem};
    buf_add_str(&text, request);
    if (answer != NULL && *answer != '\0') {
        buf_printf(&text, " -> %s", answer);
    }
    return buf_cstr(&text);
}

static void save_failure(const struct saving *s)
{
    const struct scene *scene = s->scene;
    const struct failure_origin *o = &scene->origin;
    save(s, (struct evidence_row){"failure", o->from_ns, o->to_ns,
                                  o->culprit != NULL ? o->culprit : "", scene->text});
    struct buf who = {.mem = scene->mem};
    struct buf why = {.mem = scene->mem};
    if (o->culprit != NULL) {
        buf_add_str(&who, o->culprit);
    } else {
        origin_write_involved(scene, &who);
    }
    origin_write_culprit(scene, &why);
    save(s, (struct evidence_row){"act", o->acted_ns, o->acted_ns, buf_cstr(&who), buf_cstr(&why)});
    if (o->reloaded_ns != 0) {
        save(s, (struct evidence_row){"reload", o->reloaded_ns, o->reloaded_ns, buf_cstr(&who),
                                      "the culprit starts again, or installs a snapshot"});
    }
}

static void save_proof(const struct saving *s)
{
    const struct scene *scene = s->scene;
    ARRAY_EACH (call, scene->proof->calls) {
        const int64_t end_ns = call->answered_ns != INT64_MAX ? call->answered_ns : call->sent_ns;
        struct buf request = {.mem = scene->mem};
        buf_printf(&request, "%s to %s: %s", call->client, call->member, call->request);
        save(s, (struct evidence_row){"proof", call->sent_ns, end_ns, call->client,
                                      exchange_words(scene, buf_cstr(&request), call->answer)});
    }
}

static void save_suspect(const struct saving *s, struct scene *scene)
{
    const struct history history = history_of_suspect(scene, &scene->suspects.items[0]);
    ARRAY_EACH (item, history.items) {
        save(s,
             (struct evidence_row){"proof", item->time_ns, item->time_ns, "",
                                   exchange_words(scene, item->text.request, item->text.answer)});
    }
}

static bool is_in_proof(const struct scene *scene, const struct history_item *item)
{
    for (size_t i = 0; scene->proof != NULL && i < scene->proof->calls.count; i++) {
        if (item->order != 0 && scene->proof->calls.items[i].sent_ns == item->time_ns) {
            return true;
        }
    }
    return false;
}

static void save_clues(const struct saving *s, struct scene *scene)
{
    const struct history history = history_of(scene);
    ARRAY_EACH (item, history.items) {
        if (!is_in_proof(scene, item)) {
            save(s, (struct evidence_row){
                        "clue", item->time_ns, item->time_ns, "",
                        exchange_words(scene, item->text.request, item->text.answer)});
        }
    }
}

void save_origins(const struct journal *journal, struct resultdb *store, int64_t number)
{
    for (size_t i = 0; i < journal->failures.count; i++) {
        struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
        const struct scene scene =
            scene_with_origin(journal, &journal->failures.items[i], mem_pool_mem(pool));
        const struct failure_origin *o = &scene.origin;
        struct buf involved = {.mem = scene.mem};
        struct buf why = {.mem = scene.mem};
        origin_write_involved(&scene, &involved);
        origin_write_culprit(&scene, &why);
        RESULTDB_ROW(store, RESULTDB_ORIGIN, resultdb_int(number), resultdb_int((int64_t)i + 1),
                     resultdb_int(journal_time(journal, o->from_ns)),
                     resultdb_int(journal_time(journal, o->to_ns)),
                     resultdb_text(o->culprit != NULL ? o->culprit : ""),
                     resultdb_text(buf_cstr(&involved)), resultdb_text(buf_cstr(&why)));
        mem_pool_free(pool);
    }
}

void save_evidence(const struct journal *journal, struct resultdb *store, int64_t number)
{
    const struct failure *f = journal_worst_failure(journal);
    if (f == NULL) {
        return;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
    struct scene scene = scene_with_origin(journal, f, mem_pool_mem(pool));
    struct buf unused = {.mem = scene.mem};
    const struct saving s = {&scene, store, number};
    /* This narrows the scene, as it does for the page. */
    if (journal->member_count > 0 && journal->record != NULL) {
        page_reasons(&scene, &unused);
    }
    save_failure(&s);
    if (scene.proof != NULL) {
        save_proof(&s);
    }
    if (scene.origin.is_guess && scene.suspects.count > 0) {
        save_suspect(&s, &scene);
    }
    save_clues(&s, &scene);
    mem_pool_free(pool);
}
