/* Writes the HTML report about a results file into a directory. Each function returns 0, or an
 * error after a message on stderr. */
#ifndef CMD_REPORT_PAGES_H
#define CMD_REPORT_PAGES_H

#include "cmd.h"

/* Prints the run's ID and the paths of the files. Without an `id`, the run is the newest. */
int report_pages_of_run(const char *db, const char *id, const char *dir) MUST_CHECK;
/* Writes the overview of all runs, and a page for each failure. `list` gets the paths of the files,
 * unless it is NULL. */
int report_pages_of_campaign(const char *db, const char *dir, FILE *list) MUST_CHECK;

#endif
