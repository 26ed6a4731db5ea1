/* The states from which `quorate runbook --from` begins. Each is a shipped scenario. */
#ifndef RUNBOOK_RUNBOOK_STATES_H
#define RUNBOOK_RUNBOOK_STATES_H

#include "messages/messages.h"
#include "scenario/scenario.h"
#include "scenario/tree.h"

#define START_STATE_NAMES "empty lost-member lost-machine lost-quorum lost-data stall full-quota"

struct start_state {
    const char *name;
    const char *members; /* the defaults of these options */
    const char *spares;  /* NULL: it needs none */
    size_t members_min;
    size_t members_max;
};

/* Reads the value of --from into a pointer to its state. */
int start_state_take(void *into, const char *value, struct messages *messages);
const char *start_state_path(const struct start_state *state, struct mem *mem);
/* Returns false after a message if the state makes no sense with the machines of this scenario. */
bool start_state_fits(const struct start_state *state, const struct scenario *machines,
                      struct messages *messages);
/* Gives the state's file the names of those machines. There, n1 stands for the first member, n2 for
 * the second machine, and n3 for the last member. */
void start_state_rename(struct tree *t, const struct scenario *machines, struct mem *mem);

#endif
