/* What the files that print the diagram of a run share. */
#ifndef OUTPUT_LANES_H
#define OUTPUT_LANES_H

#include "impl.h"

#define LANE_MAX 72

/* The kinds of lines. Each has letters of its own in the table `legend` of print_lanes.c. */
enum lane_kind {
    LANE_MEMBER,
    LANE_INSTANCE,
    LANE_CANARY,
    LANE_HELD,
    LANE_CALLS,
    LANE_PREDICTED,
    LANE_OBSERVED,
    LANE_MARK,
    LANE_KINDS
};

struct lane {
    enum lane_kind kind;
    const char *name;
    char letters[LANE_MAX + 1];
};

struct lanes {
    const struct journal *journal;
    int64_t step_ns;
    size_t count; /* of columns */
    size_t timed; /* how many of them belong to the timeline; the others show a later failure */
    ARRAY(struct lane) lines;
};

/* Returns the engine time at which a column begins. */
static inline int64_t lanes_time(const struct lanes *lanes, size_t column)
{
    return lanes->journal->zero_ns + (int64_t)column * lanes->step_ns;
}

/* print_lanes.c */
/* Adds a line, and returns its letters. They are all zero, and valid until the next call. */
char *lanes_add(struct lanes *lanes, enum lane_kind kind, const char *name);

/* instance_lanes.c */
/* Adds all lines of an instance of the scenario. */
void lanes_add_instance(struct lanes *lanes, size_t instance);
/* Adds the line of the calls of any instance, if they are known. */
void lanes_add_calls(struct lanes *lanes, size_t instance, const char *name);

#endif
