/* Reads the goroutines of a Go program between two of its turns. */
#define _DEFAULT_SOURCE
#include <fcntl.h>
#include <unistd.h>

#include "base/fmt.h"
#include "impl.h"
#include "symbols/go_stacks.h"

bool native_goroutines(struct node *node, struct buf *out)
{
    const struct native *native = node_attached(node);
    if (native == NULL || native->child.pid == 0) {
        return false;
    }
    turn_log_require_process(native);
    const struct stub_running *running = &native->child.shared->running;
    if (running->program >= native->program->files.count) {
        return false;
    }
    const struct symbols *symbols =
        symbols_of(native->program->files.items[running->program]->path);
    char path[32];
    fmt(path, sizeof(path), "/proc/%d/mem", (int)native->child.pid);
    int fd = symbols != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0) {
        return false;
    }
    bool found = go_stacks_read(symbols, fd, running->base, out);
    (void)close(fd);
    return found;
}
