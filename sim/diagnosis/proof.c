/* Chooses what matters of the calls that contradict each other. */
#include "pb/rpc.pb-c.h"
#include "rules/table.h"
#include "scene.h"

#define CALLS_SHOWN 12

static const struct call_message *next_progress(const struct scene *scene)
{
    const struct call_log *log = &scene->journal->calls;
    if (scene->f->row != rule_at(RULE_WATCH_PROGRESS) || scene->wrong->message == CALL_NONE ||
        log->calls.items[scene->wrong->index].method != METHOD_WATCH) {
        return NULL;
    }
    const struct call_message *m = &log->messages.items[scene->wrong->message];
    while (m->next != CALL_NONE && log->messages.items[m->next].at_ns < scene->failed_ns + SEC_NS) {
        m = &log->messages.items[m->next];
        const Etcdserverpb__WatchResponse *response =
            m->received ? call_message_unpack(log, m, scene->mem) : NULL;
        if (response != NULL && response->n_events == 0 && !response->created &&
            !response->canceled) {
            return m;
        }
    }
    return NULL;
}

struct proof_told scene_tell_proof(const struct scene *scene)
{
    const struct contradiction *c = scene->proof;
    if (c == NULL) {
        return (struct proof_told){0};
    }
    bool *shown = mem_zalloc(scene->mem, c->calls.count, sizeof(bool));
    /* Permissions depend on many calls. Those about the same users and roles say most. */
    struct proof_told told = {.calls = c,
                              .shown = shown,
                              .by_name =
                                  c->calls.count > CALLS_SHOWN / 2 && scene->names.key_count > 0,
                              .next_progress = next_progress(scene)};
    for (size_t i = c->calls.count; i-- > 0;) {
        const struct contradicting_call *call = &c->calls.items[i];
        shown[i] = call->wrong ||
                   (told.shown_count < CALLS_SHOWN &&
                    (!told.by_name ||
                     scene_has_name(scene, &scene->journal->calls.calls.items[call->index])));
        told.shown_count += shown[i];
    }
    return told;
}
