/* What the checkers of etcd's API share. */
#ifndef ETCD_API_CHECK_IMPL_H
#define ETCD_API_CHECK_IMPL_H

#include "etcd_api/checks.h"
#include "etcd_bugs/recognise.h"
#include "facts/failure_details.h"
#include "facts/flags.h"
#include "facts/queries.h"
#include "facts/requests.h"
#include "journal/incident.h"
#include "journal/rule_results.h"
#include "responses/responses.h"

#include "systems/checker.h"

/* model_log.c: returns the journal's calls, in which those that the model cannot check were never
 * sent. It can make history_lacks_calls true. */
const struct call_log *model_log_of(struct journal *journal);

#endif
