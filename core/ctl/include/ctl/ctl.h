/* quoratectl: the command line client, with the commands, output, error texts and exit codes of
 * etcdctl 3.4.
 *
 * It is a program for an env, which supplies arguments, variables, standard input and output,
 * sockets, time and the exit. So `quoratectl` on a machine and a step `ctl: member add …` of a
 * scenario execute the same code.
 *
 * It uses the client module and backup files, but nothing of servers. It prints only what etcdctl
 * prints, except for etcdctl's warnings ("retrying of unary invoker failed").
 *
 * Exit codes: 0; 1 an error of the server or of the command line's form; 2 no connection is
 * possible at all, or a feature is not built yet; 4 an unknown value, or an output format that the
 * command does not have; 5 a snapshot could not be saved; 128 bad arguments. */
#ifndef CTL_CTL_H
#define CTL_CTL_H

#include "ctl/line.h"
#include "env/env.h"

/* Starts quoratectl in the node's first turn. The program frees everything and ends with
 * env_exit. */
void ctl_start(struct env *env);

extern const struct env_program ctl_program;
/* Returns the program that has the flags, requests and output of etcdctl 3.MINOR, for tests of that
 * server. From 3.5 on, the member list needs a quorum, and an endpoint with an alarm is not
 * healthy. */
const struct env_program *ctl_program_of(int minor);
bool ctl_is_program(const struct env_program *program);

#define CTL_EXIT_ARGUMENTS 128

#endif
