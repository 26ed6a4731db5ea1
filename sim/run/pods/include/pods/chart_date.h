/* The date at which a chart is installed. */
#ifndef PODS_CHART_DATE_H
#define PODS_CHART_DATE_H

#include "journal/journal.h"

/* Returns the wall time from which the chart's certificates are valid; 0: there are none. A chart
 * that generates them does so by the real clock. */
int64_t chart_earliest_ns(const struct journal *journal);

#endif
