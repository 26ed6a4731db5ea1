/* Which instance of an application leads, and which is next in line. The final outage goes by these
 * roles, so that it tests the same whichever instance has won first. */
#ifndef PHASES_INSTANCE_ROLES_H
#define PHASES_INSTANCE_ROLES_H

#include "journal/journal.h"

/* Returns the foremost of these instances of the application, of which there has to be one: the
 * last to have become leader by `leads`, or else the one with the oldest declared leased key. */
size_t foremost_instance(const struct journal *journal, const struct app_spec *app,
                         uint64_t instances);

#endif
