/* Sends the notes of load/note.h. */
#ifndef LOAD_NOTES_H
#define LOAD_NOTES_H

#include "base/duration.h"
#include "client/client.h"
#include "load/note.h"

void note_send(struct env *env, struct load_note note);
void note_end(struct env *env, uint64_t request, enum load_outcome outcome, int64_t revision,
              struct slice text);

/* For the programs of holder.h, which have one request at a time. */

#define RETRY_NS (500 * MS_NS) /* after a failed request, as in etcd's client */

struct holder_notes {
    struct env *env;
    uint64_t requests;
    bool waiting; /* the newest request has not ended */
};

void holder_say_held(struct holder_notes *notes);
void holder_say_lost(struct holder_notes *notes, struct slice why);
void holder_say_call(struct holder_notes *notes, const char *kind, const char *key);
/* These do nothing if no request is waiting. */
void holder_say_done(struct holder_notes *notes, enum load_outcome outcome, const char *error);
void holder_say_result(struct holder_notes *notes, struct client_call *call);

#endif
