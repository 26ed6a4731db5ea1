/* Adds the secrets in the inputs of a run to the list of secrets/secrets.h. */
#ifndef SCENARIO_GIVEN_SECRETS_H
#define SCENARIO_GIVEN_SECRETS_H

#include "scenario/inputs.h"
#include "scenario/tree.h"

/* Takes one value of an option. */
void given_secrets_in_option(const struct run_input *row, const char *text, struct mem *mem);
void given_secrets_in_inputs(const struct run_inputs *inputs, struct mem *mem);
/* Takes a scenario or a suite. Weak values count only in `env`. */
void given_secrets_in_tree(const struct tree *t, struct mem *mem);

#endif
