/* Makes the machines of a run look to a runbook like an operator's machine and servers with
 * Debian's etcd package: with ssh, scp, sudo, systemd and the files of the package.
 *
 * Each of these programs is an agent (platform/agent.h) that this module controls. A member's
 * machine runs one more, which accepts logins and is the parent of the units' processes. What a
 * program does not support ends the run as undecided. The module knows no checker. */
#ifndef HOSTS_HOSTS_H
#define HOSTS_HOSTS_H

#include "timeline/timeline.h"

/* To be called before the warm-up, which then starts the members through their units. */
struct hosts *hosts_new(struct timeline *t);
/* Boots the machines that have got their power back. To be called after each event. */
void hosts_look(struct hosts *hosts);
/* Sets up the machines of pods and images, also in a run without a runbook. */
void containers_install(struct timeline *t);

#endif
