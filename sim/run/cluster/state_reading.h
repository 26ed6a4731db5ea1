/* What the files that read the state of a cluster share. */
#ifndef CLUSTER_STATE_READING_H
#define CLUSTER_STATE_READING_H

#include "cluster/states.h"
#include "scripted.h"

struct state_reading {
    struct cluster *cluster;
    struct journal *journal;
    struct mem *mem; /* it is freed as a whole after the reading */
    struct cluster_state *state;
};

/* states.c. These copy their texts. The fact is valid until the next one is added. */
struct state_fact *reading_add_fact(struct state_reading *r, enum state_topic topic, size_t member,
                                    const char *name, const char *value);
void reading_add_gap(struct state_reading *r, enum state_topic topic, size_t member,
                     const char *name, const char *why);
/* Returns the text with POD_ADDRESS for the address of the member's pod. */
const char *reading_without_pod_address(const struct state_reading *r, const struct member *m,
                                        const char *text);

/* state_members.c: also sets state.members. */
void reading_add_members(struct state_reading *r);

/* These are for a scripted member that runs. state_settings.c: */
void reading_add_settings(struct state_reading *r, struct member *m);
/* state_certificates.c: */
void reading_add_certificates(struct state_reading *r, const struct member *m);

/* state_backups.c */
/* Adds the files of `backup` steps, which are all that there is when a runbook begins. */
void reading_add_given_backups(struct state_reading *r);
/* Adds those of them that are left, and the files that the survey of the machines has found. */
void reading_add_backups(struct state_reading *r, const struct machine *of_operator);

/* state_keys.c */
/* Reads the keys of these members. Returns false if a database file lags behind its member. */
bool reading_add_keys(struct state_reading *r, uint64_t members);
/* Applies the writes that steps have made since the keys were read. The facts are sorted. */
void reading_update_keys(struct state_reading *r);

#endif
