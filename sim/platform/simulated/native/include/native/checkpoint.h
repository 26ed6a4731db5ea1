/* Forks a simulated world together with the real processes of its programs.
 *
 * While a process has a checkpoint, its own world stands still. Its stubs are parked, and each
 * fork gets copies of them. Linux copies private memory. Shared memory stays shared: mailboxes,
 * mapped files, and what the processes of an application have in common. It is saved once and
 * restored before each further fork, so only one fork runs at a time.
 *
 * The copies are children of the process that has the checkpoint, like the fork itself. It reaps
 * them, and all die with it. */
#ifndef NATIVE_CHECKPOINT_H
#define NATIVE_CHECKPOINT_H

#include <stdint.h>

#include "base/mem.h"

struct native_checkpoint;

/* To be called between two events, in a process with one world. Returns NULL if a fork would not be
 * an exact copy. `mem` is a pool. */
struct native_checkpoint *native_checkpoint_take(struct mem *mem);
/* True if a fork takes less CPU time than it saves: that of the running programs so far, and
 * unless it only lends members, that of this process and of the programs that have ended. */
bool native_checkpoint_pays(bool lends_members);
/* Returns the CPU time of this process, its parked programs, and its earlier forks. */
int64_t native_checkpoint_cpu_ns(const struct native_checkpoint *checkpoint);

/* To be called before the run, so that forks of its checkpoint can lend its members. */
void native_log_turns(struct mem *mem);
/* To be called before such a checkpoint is taken. Kills all other programs, so this process cannot
 * continue its world. */
void native_keep_lendable(void);
/* In a fork that leaves its world for a new run. A member of that run which is started like one of
 * the checkpoint continues as that one, so its turns until then cost almost nothing. If it then
 * gets another input before it has caught up, `give_up` is called, and must not return. */
void native_lend_members(void (*give_up)(void *data), void *data);

enum native_fork {
    NATIVE_FORK_INSIDE, /* this is the fork, which has to end with _exit */
    NATIVE_FORK_EXITED, /* the fork has exited with code 0 */
    NATIVE_FORK_FAILED  /* the checkpoint is unusable */
};
/* Like fork and then waitpid. */
enum native_fork native_checkpoint_fork(struct native_checkpoint *checkpoint);
/* Gives the checkpoint up, so that this process can continue its world, and take a later one. After
 * false it cannot. */
bool native_checkpoint_resume(struct native_checkpoint *checkpoint);
/* In a fork: returns the CPU time of the copies that it has ended, which getrusage does not count.
 */
int64_t native_copies_cpu_ns(void);
/* Kills and reaps the stubs of this process, which has to exit next. */
void native_end_all(void);

#endif
