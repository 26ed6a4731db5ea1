/* The parts of a clean reboot of a member's machine, in their order. Time has to pass after each.
 */
#ifndef HOSTS_REBOOT_H
#define HOSTS_REBOOT_H

#include "hosts/hosts.h"

struct host *reboot_host(const struct hosts *hosts, size_t member);
/* Returns the name of the unit that has last started the member; NULL: a command has. */
const char *reboot_unit(const struct host *host);
/* True if the machine has booted, and none of its units runs a process or will restart one. */
bool reboot_is_idle(const struct host *host);

void reboot_stop_units(struct host *host);
/* Begins to remove the files that a boot does not keep. */
void reboot_remove_volatile(struct host *host);
/* Writes all data to the disk, and switches the machine off and on. */
void reboot_cycle_power(struct host *host);
/* Starts the enabled units. Returns false if that of the member is not among them. */
bool reboot_start_units(struct host *host);

#endif
