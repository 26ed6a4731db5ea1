/* What Linux tells about processes and their sockets. */
#ifndef PROCESSES_PROCFS_H
#define PROCESSES_PROCFS_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* Finds at most `max` children of a process, and returns their number. Reads all of /proc. */
size_t procfs_children(pid_t parent, pid_t *children, size_t max);
/* Returns how long the threads of a process have waited for a processor, all together. */
int64_t procfs_waited_ns(pid_t pid);
/* Returns the inode of the TCP socket that is connected from `from` to `to`; 0: no process has such
 * a socket, or the kernel does not say. */
uint32_t procfs_socket_inode(const struct sockaddr_in *from, const struct sockaddr_in *to);
bool procfs_has_socket(pid_t pid, uint32_t inode);

#endif
