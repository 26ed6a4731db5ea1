/* The parts of a clean reboot of a member's machine, in their order. Time has to pass after each.
 */
#ifndef HOSTS_REBOOT_H
#define HOSTS_REBOOT_H

#include "hosts/hosts.h"

struct host *reboot_host(const struct hosts *hosts, size_t member);
/* Returns the name of the unit that has last started the member; NULL: a command has. */
const char *reboot_unit(const struct host *host);
/* True if the last `systemctl start` or `restart` of that unit could not load changed files. */
bool reboot_had_stale_start(const struct host *host);
/* True if that unit has commands beside ExecStart. */
bool reboot_runs_hooks(const struct host *host);
/* True if the machine has booted, and none of its units runs a process or will restart one. */
bool reboot_is_idle(const struct host *host);

void reboot_stop_units(struct host *host);
/* Begins to remove the files that a boot does not keep. */
void reboot_remove_volatile(struct host *host);
/* Writes all data to the disk, and switches the machine off and on. */
void reboot_cycle_power(struct host *host);

/* The units that a boot starts. Each name may be NULL. */
struct booted_units {
    bool has_member;     /* that of the member is among them */
    const char *rival;   /* another one that has run etcd before */
    const char *skipped; /* one that Quorate cannot run, and that no other one needs */
};
struct booted_units reboot_start_units(struct host *host);

#endif
