/* The runtime keeps all goroutines in the slice `allgs`. A stripped binary has no symbol for it, so
 * its address is taken from the instructions of runtime.allgadd. Each goroutine has saved its stack
 * pointer and program counter, and Go's function table has the size of each frame. */
#define _DEFAULT_SOURCE
#include "symbols/go_stacks.h"

#include <unistd.h>

#include "base/macros.h"
#include "impl.h"

#define GOROUTINES_MAX 100000
#define STACK_BYTES    32768 /* the outer frames of a deeper stack are left out */
#define WORD           sizeof(uint64_t)

/* The first fields of runtime.g, which cgo and assembly code rely on. */
struct goroutine {
    uint64_t stack_low;
    uint64_t stack_high;
    uint64_t others[5];
    uint64_t sp; /* 0 while it executes */
    uint64_t pc;
    uint64_t self;
};

struct go_slice {
    uint64_t items;
    uint64_t count;
    uint64_t cap;
};

static bool peek(int fd, uint64_t address, void *into, size_t len)
{
    return address <= INT64_MAX && pread(fd, into, len, (off_t)address) == (ssize_t)len;
}

static bool read_goroutine(int fd, uint64_t address, struct goroutine *g)
{
    return peek(fd, address, g, sizeof(*g)) && g->self == address;
}

static bool read_list(int fd, uint64_t address, struct go_slice *list)
{
    uint64_t first;
    struct goroutine g;
    return peek(fd, address, list, sizeof(*list)) && list->count > 0 && list->count <= list->cap &&
           list->count <= GOROUTINES_MAX && peek(fd, list->items, &first, WORD) &&
           read_goroutine(fd, first, &g);
}

/* Tries each variable that runtime.allgadd loads. */
static bool find_list(const struct symbols *symbols, int fd, uint64_t base, struct go_slice *list)
{
    const struct function *f = symbols_find(symbols, symbols_address(symbols, "runtime.allgadd"));
    if (f == NULL) {
        return false;
    }
    const struct isa_function code = symbols_code(symbols, f);
    uint64_t address;
    for (size_t at = 0; (at = isa_next_variable(&code, at, &address)) != ISA_NONE; at++) {
        if (read_list(fd, base + address, list)) {
            return true;
        }
    }
    return false;
}

/* Where an unwinder is in a copy of a stack. */
struct frame {
    struct slice stack; /* from the stack pointer on */
    uint64_t link;      /* the link register; 0: it is unknown */
};

/* Leaves the frame of a function, and returns its return address; 0 if that is unknown. */
static uint64_t unwind(struct frame *frame, const struct function *f, uint64_t bytes)
{
    const struct slice stack = frame->stack;
    if (bytes > stack.len || stack.len - bytes < WORD) {
        return 0;
    }
    if (!isa.has_link_register) {
        frame->stack = slice_from(stack, bytes + WORD);
        return load_u64(stack.ptr + bytes);
    }
    uint64_t pc = bytes > 0 ? load_u64(stack.ptr) : frame->link;
    /* Above its frame lies the link register of the function that it has interrupted. */
    bool interrupts = strcmp(f->name, "runtime.asyncPreempt") == 0;
    frame->link = interrupts ? load_u64(stack.ptr + bytes) : 0;
    frame->stack = slice_from(stack, bytes + (interrupts ? 2 * WORD : 0));
    return pc;
}

static void add_stack(const struct symbols *symbols, int fd, uint64_t base,
                      const struct goroutine *g, struct buf *out)
{
    uint8_t stack[STACK_BYTES];
    size_t len = MIN(g->stack_high - g->sp, sizeof(stack));
    uint64_t pc = g->pc - base;
    const struct function *f = symbols_find(symbols, pc);
    bool has_exited = f != NULL && strcmp(f->name, "runtime.goexit1") == 0;
    if (f == NULL || has_exited || !peek(fd, g->sp, stack, len)) {
        return;
    }
    for (struct frame frame = {slice_of(stack, len), 0};
         f != NULL && strcmp(f->name, "runtime.goexit") != 0;) {
        buf_add_str(out, f->name);
        buf_add_u8(out, '\t');
        pc = unwind(&frame, f, go_frame_bytes(f, pc)) - base;
        f = symbols_find(symbols, pc);
    }
    buf_add_u8(out, '\n');
}

bool go_stacks_read(const struct symbols *symbols, int memory_fd, uint64_t base, struct buf *out)
{
    struct go_slice list;
    if (symbols->go_format < 18 || !find_list(symbols, memory_fd, base, &list)) {
        return false;
    }
    uint64_t *addresses = mem_alloc(out->mem, list.count * WORD);
    bool found = peek(memory_fd, list.items, addresses, list.count * WORD);
    for (size_t i = 0; i < list.count && found; i++) {
        struct goroutine g;
        if (read_goroutine(memory_fd, addresses[i], &g) && g.sp > g.stack_low &&
            g.sp < g.stack_high) {
            add_stack(symbols, memory_fd, base, &g, out);
        }
    }
    mem_free(out->mem, addresses);
    return found;
}
