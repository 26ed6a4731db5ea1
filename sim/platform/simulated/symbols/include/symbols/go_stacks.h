/* Reads the stacks of a Go program's goroutines from its memory, as a debugger does. The program
 * must be stopped meanwhile, and does not notice. Needs Go 1.18 or later. */
#ifndef SYMBOLS_GO_STACKS_H
#define SYMBOLS_GO_STACKS_H

#include "base/slice.h"
#include "symbols/symbols.h"

/* Appends a line for each goroutine that is not executing: its functions from the innermost on,
 * each followed by a tab. Inlined functions are missing. `memory_fd` is the open /proc/PID/mem, and
 * `base` the address at which the binary was loaded. Returns false if no goroutine is found. */
bool go_stacks_read(const struct symbols *symbols, int memory_fd, uint64_t base, struct buf *out);

#endif
