/* Where machines are, how they find each other, and the faults of their links. */
#ifndef TIMELINE_NETWORK_IMPL_H
#define TIMELINE_NETWORK_IMPL_H

#include "timeline/delegates.h"
#include "timeline/endpoints.h"
#include "timeline/timeline.h"

/* sites.c */
/* Sets the distances. To be called when all machines exist. */
void sites_make(struct timeline *t);
/* Returns the members of a site, also those that are not added yet or were removed. */
uint64_t site_members(const struct timeline *t, size_t site);

/* dns.c */
void dns_apply(struct timeline *t, const struct dns_list *list);

/* network.c */
/* What a network fault has hit. `client_links` and `link_ends` are those of struct fault. */
struct network_hit {
    const char *target; /* the names in each of its ends */
    const char *links;  /* for the row of its step; NULL: the step's own words tell them */
    uint64_t members;   /* of its ends */
    uint64_t client_links;
    uint64_t instance_links;
    uint64_t link_ends[2];
};
struct network_hit network_begin(struct timeline *t, size_t index, const char *label);
void network_heal(struct timeline *t, size_t index, const char *label);

/* link_warnings.c */
/* To be called with the running members when one has started, and with the endpoints and the
 * machine of a command when that starts. */
void link_warnings_look(struct timeline *t, uint64_t members, const struct machine *commands);

#endif
