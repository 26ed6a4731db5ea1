/* A phase is a part of a run after its timeline. sim/systems/phases.c lists them. */
#ifndef SYSTEMS_PHASE_H
#define SYSTEMS_PHASE_H

#include "systems/system.h"

struct timeline;

/* What the runner gives to a phase. */
struct phase_host {
    struct timeline *timeline;
    void (*advance)(void *data, int64_t until_ns);
    void *data;
};

/* Runs events until this time, or until journal.stopping is set. */
static inline void phase_advance(const struct phase_host *host, int64_t until_ns)
{
    host->advance(host->data, until_ns);
}

enum phase_stage {
    BEFORE_END, /* checkers see what the phase does to members */
    AFTER_END   /* the journal already has the final state of the members */
};

struct phase {
    /* Returns when the phase is over. It is also called after a failure has halted the run, so it
     * asks journal_goes_on before it advances. NULL ends the table. */
    void (*run)(const struct phase_host *host);
    enum phase_stage stage;
    const struct system *only; /* NULL: runs on all systems have the phase */
};

#endif
