/* Lets an event be set now as if it had been set earlier. */
#ifndef ENGINE_PLACES_H
#define ENGINE_PLACES_H

#include "engine/engine.h"

/* What an event takes from the moment at which it is set: its order among the events of one
 * instant, and its cause. */
struct engine_place {
    uint64_t seq;
    uint64_t cause;
};

/* Returns the first of so many places with consecutive `seq`, for events that may be set later. */
struct engine_place engine_reserve(struct engine *engine, uint64_t count);
/* Like engine_set. No other event that is set may have that place. */
void engine_set_in_place(struct engine *engine, struct engine_event *event, int64_t at_ns,
                         struct engine_place place);

#endif
