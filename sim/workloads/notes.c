#include "notes.h"

#include "client/event.h"
#include "env/observer.h"

void note_send(struct env *env, struct load_note note)
{
    if (env->observer != NULL && env->observer->call != NULL) {
        env->observer->call(env->observer,
                            &(struct client_event){.kind = CLIENT_NOTE, .note = &note});
    }
}

void note_end(struct env *env, uint64_t request, enum load_outcome outcome, int64_t revision,
              struct slice text)
{
    note_send(env, (struct load_note){.kind = LOAD_NOTE_END,
                                      .request = request,
                                      .outcome = outcome,
                                      .revision = revision,
                                      .text = text});
}

void holder_say_held(struct holder_notes *notes)
{
    note_send(notes->env, (struct load_note){.kind = LOAD_NOTE_HOLD, .held = true});
}

void holder_say_lost(struct holder_notes *notes, struct slice why)
{
    note_send(notes->env, (struct load_note){.kind = LOAD_NOTE_HOLD, .text = why});
}

void holder_say_call(struct holder_notes *notes, const char *kind, const char *key)
{
    notes->waiting = true;
    note_send(notes->env,
              (struct load_note){
                  .kind = LOAD_NOTE_BEGIN, .request = ++notes->requests, .name = kind, .key = key});
}

void holder_say_done(struct holder_notes *notes, enum load_outcome outcome, const char *error)
{
    if (notes->waiting) {
        notes->waiting = false;
        note_end(notes->env, notes->requests, outcome, 0, slice_str(error));
    }
}

void holder_say_result(struct holder_notes *notes, struct client_call *call)
{
    if (call->response != NULL) {
        holder_say_done(notes, LOAD_OK, "");
    } else {
        holder_say_done(notes, load_outcome_of(buf_slice(&call->text)), buf_cstr(&call->text));
    }
}
