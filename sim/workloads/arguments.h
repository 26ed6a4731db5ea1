/* The arguments of the programs in sim/workloads, each `--name=value`. */
#ifndef LOAD_ARGUMENTS_H
#define LOAD_ARGUMENTS_H

#include "client/client.h"

/* Returns the value of the argument; NULL: it is not given. */
const char *argument(const struct env *env, const char *name);
uint64_t argument_number(const struct env *env, const char *name, uint64_t otherwise);
/* Returns the encryption for --cacert, --cert and --key-file; NULL without them, or if the files
 * cannot be read: the client then contacts no endpoint with https. */
struct env_tls *arguments_tls(struct env *env);
/* Makes the settings of a client from these, --endpoints and --balancer. Returns ERR_USAGE if there
 * is no endpoint or the balancer is unknown. */
int arguments_client(struct env *env, struct client_config *config) MUST_CHECK;

/* Returns a random value for client_call.prefers. By round robin, the long streams of clients that
 * start together would all avoid the member that answers first; gRPC begins at a random one. */
uint8_t arguments_any_endpoint(struct env *env, const struct client_config *config);

#endif
