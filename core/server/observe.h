/* Events for observers, such as the checkers of the simulator. Private to core/server. */
#ifndef SERVER_OBSERVE_H
#define SERVER_OBSERVE_H

#include "node.h"

void observe_boot(struct server *server, const struct raft_hard_state *hard);
/* Returns a hash of the replicated state: keys, members, leases, users and alarms. `parts` gets
 * the `state_parts` of env/state_hash.h. */
uint64_t server_state_hash(const struct server *server, uint64_t *parts);
void observe_update(struct server *server, const struct raft_update *update);
void observe_apply(struct server *server, index_t index, term_t term);
void observe_config(struct server *server, index_t index);
/* Reports that the state was replaced by that of a snapshot, then the members in that state. */
void observe_snapshot(struct server *server, enum obs_snapshot what);
void observe_keys_loaded(struct server *server);
void observe_read(struct server *server, bool serializable);
void observe_request(struct request *request, int64_t deadline_ns);
void observe_answer(struct server *server, uint64_t seq, int status);
void observe_published(struct server *server);

#endif
