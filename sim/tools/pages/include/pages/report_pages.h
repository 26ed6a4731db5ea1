/* Writes the HTML report about a results file into a directory. Each function returns 0, or an
 * error after a message. */
#ifndef PAGES_REPORT_PAGES_H
#define PAGES_REPORT_PAGES_H

#include "base/err.h"
#include "messages/messages.h"

/* Adds the run's ID and the paths of the files to `output`. Without an `id`, the run is the newest.
 */
int report_pages_of_run(const char *db, const char *id, const char *dir, struct messages *output,
                        struct messages *messages) MUST_CHECK;
/* Writes the overview of all runs, and a page for each failure. `list` gets the paths of the files,
 * unless it is NULL. */
int report_pages_of_campaign(const char *db, const char *dir, struct messages *list,
                             struct messages *messages) MUST_CHECK;

#endif
