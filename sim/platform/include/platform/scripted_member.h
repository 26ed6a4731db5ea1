/* What a run needs for a simulated member that a script has configured. */
#ifndef PLATFORM_SCRIPTED_MEMBER_H
#define PLATFORM_SCRIPTED_MEMBER_H

#include "platform/platform.h"

/* Appends a file of at most 1 MiB as the member's process would read it now, with its permissions
 * but without faults. Returns 0 or a negative errno; -ESRCH before its first turn. */
int task_read_file(struct task *member, const char *path, struct buf *out);
/* Leads new connections from the built-in clients of other machines to another port. This replaces
 * the machine's last diversion. */
void machine_divert_clients(struct machine *machine, uint16_t from, uint16_t to);
/* True if no program has removed, moved or overwritten the installed file at this path. */
bool machine_shows_installed(const struct machine *machine, const char *path);

#endif
