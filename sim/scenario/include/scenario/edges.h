/* The workload `random-edges` in a scenario. */
#ifndef SCENARIO_EDGES_H
#define SCENARIO_EDGES_H

#include "scenario/scenario.h"

/* True if the load is one client that sends requests of `random-edges`, one at a time. */
static inline bool scenario_sends_only_edges(const struct scenario *s)
{
    if (s->load_count != 1) {
        return false;
    }
    const struct load_spec *load = &s->loads[0];
    bool has_others = load->clients > 1 || load->rate > 0 || load->recorded;
    for (size_t op = 0; op < LOAD_OPS; op++) {
        has_others = has_others || (op != LOAD_OP_EDGES && load->mix[op] > 0);
    }
    return load->mix[LOAD_OP_EDGES] > 0 && !has_others;
}

/* True if that client has the cluster to itself, so that two servers must respond alike. */
static inline bool scenario_compares_responses(const struct scenario *scenario)
{
    struct scenario s = *scenario;
    s.avoids_known_bugs = false; /* it is drawn, but is no fault */
    return scenario_sends_only_edges(&s) && !scenario_draws_faults(&s) && s.step_count == 0 &&
           s.app_count == 0 && s.probe.put_ns == 0;
}

#endif
