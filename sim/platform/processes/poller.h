/* Asks a member again and again for its state, at its inner ports, which no link fault affects.
 *
 * It calls Maintenance.Status, and reads /members of the peer port, which also learners answer. A
 * member answers only once it serves clients. */
#ifndef PROCESSES_POLLER_H
#define PROCESSES_POLLER_H

#include "base/limits.h"
#include "base/types.h"
#include "uv_world/uv_world.h"

/* IDs in ascending order; the rest of the arrays is 0. */
struct polled_config {
    member_id_t voters[MEMBERS_MAX];
    member_id_t learners[MEMBERS_MAX];
    size_t voter_count;
    size_t learner_count;
};

struct polled {
    int64_t asked_ns; /* the state is not older than this time of uv_hrtime */
    member_id_t id;
    member_id_t leader;
    bool learner;
    term_t term;
    index_t commit;
    index_t applied;
    revision_t revision;
    struct polled_config config; /* as it was at `applied` */
};

struct poller;

struct poller_options {
    uint16_t client_port;
    uint16_t peer_port;
    void (*polled)(void *data, const struct polled *state);
    void *data;
};

/* Starts a node that polls until it is crashed. The poller is allocated from `mem`. */
struct uv_node *poller_start(struct uv_world *world, struct mem *mem,
                             const struct poller_options *options, struct poller **poller);
/* Has the member asked again at once. */
void poller_hurry(struct poller *poller);
/* To be called when the removal of a member is requested. etcd panics if it is asked for its status
 * after it has applied its own removal. So its poller pauses, and from then on reads the member
 * list first. */
void poller_expect_removal(struct poller *poller, member_id_t id);

#endif
