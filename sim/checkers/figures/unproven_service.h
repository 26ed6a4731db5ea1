/* The times in which nothing shows that the cluster could serve: neither the oracle, nor a request.
 * This needs no list of the faults that stop a cluster. */
#ifndef FIGURES_UNPROVEN_SERVICE_H
#define FIGURES_UNPROVEN_SERVICE_H

#include "facts/periods.h"
#include "figures/downtime.h"
#include "journal/endpoints.h"

#define UNTRIED_NS SEC_NS /* a shorter pause between requests hides no outage */

bool query_has_request(const struct downtime_query *q, const struct op *op);
/* True if the call was refused for an alarm that stops the service. NOSPACE stops only writes. */
bool query_meets_alarm(const struct downtime_query *q, const struct call *call);
/* True if the query's group had no request open for more than UNTRIED_NS of this time. Only
 * requests for the query's service count, or all if that is SERVICE_COUNT. */
bool query_is_untried(const struct downtime_query *q, int64_t from_ns, int64_t to_ns);
/* True if the query's group is closed-loop, and sent no new request for more than UNTRIED_NS of
 * this time. While it waits for a response, it omits the requests that would fail. */
bool query_is_held_back(const struct downtime_query *q, int64_t from_ns, int64_t to_ns);

/* Returns those of the times within the timeline that are untried. The caller frees the items. */
struct periods unproven_service(const struct downtime_query *q, const struct endpoints *endpoints);
/* Adds the untried times before a call that shows an alarm, even after the timeline. Unless a log
 * has its time, the alarm may have been in force since the last served put. */
void add_unseen_alarms(const struct downtime_query *q, struct periods *out);

#endif
