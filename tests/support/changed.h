/* Plays a scenario in which a test changes something that no checker is told of. */
#ifndef TESTS_RUNNER_CHANGED_H
#define TESTS_RUNNER_CHANGED_H

#include "told.h"

#include "base/duration.h"

static inline struct run *run_of(struct engine_event *event)
{
    return container_of(event, struct fixture, event)->run;
}

/* `change` is called at this time of the timeline, unless it is NULL. The run must have a
 * fingerprint that begins with `fingerprint`; "": it must pass. */
static inline void play_changed(const char *text, int64_t time_ns,
                                void (*change)(struct engine_event *event), const char *fingerprint)
{
    struct fixture f;
    setup(&f, text, false);
    if (change != NULL) {
        f.event.run = change;
        engine_set(f.run->engine, &f.event, f.run->journal->zero_ns + time_ns);
    }
    go(&f);
    const char *got = run_summary(f.run).fingerprint;
    if (*fingerprint == '\0' ? *got != '\0' : strncmp(got, fingerprint, strlen(fingerprint)) != 0) {
        fail_msg("expected \"%s\", got \"%s\": %s", fingerprint, got, run_summary(f.run).reason);
    }
    teardown(&f);
}

static inline void play_plain(const char *text, const char *fingerprint)
{
    play_changed(text, 0, NULL, fingerprint);
}

/* Returns the last call of this method. */
static inline struct call *last_call(struct journal *journal, enum call_method method)
{
    for (size_t i = journal->calls.calls.count; i-- > 0;) {
        if (journal->calls.calls.items[i].method == method) {
            return &journal->calls.calls.items[i];
        }
    }
    return NULL;
}

static inline void replace_answer(struct journal *journal, struct call *call, const void *response)
{
    struct buf bytes = {.mem = journal->mem};
    pb_pack(response, &bytes);
    call->answer = call_bytes_keep(&journal->calls, buf_slice(&bytes));
}

#endif
