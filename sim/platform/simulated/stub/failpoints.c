/* Failpoints in a Go program. Each makes a detour that counts down in shared memory, which takes no
 * virtual time, and traps at 0.
 *
 * To Go's runtime, a held goroutine is in a blocking system call: it keeps its locks and gives its
 * processor away, so other goroutines and the garbage collector go on. The collector has to find
 * the function's arguments. So the goroutine takes the function's own way to morestack, which saves
 * them on the stack. While it is held, the five bytes of that call are traps, and serve as the
 * return addresses of the calls that are made instead. The stack cannot move during a system call.
 */
#include <sys/mman.h>

#include "parts.h"
#include "thread.h"

#define DETOUR_BYTES  32
#define CALL_BYTES    5
#define COMPARE_BYTES 4
#define TRAP          0xf4 /* `hlt` raises SIGSEGV, which leaves SIGTRAP to debuggers */
#define NOP           0x90
#define HOLDS_MAX     256
#define TABLE         (&SHARED->failpoints)

/* How far a hold has come, as the offset of its trap in the call of morestack. */
enum stage {
    HAS_SPILLED,
    IS_BLOCKED,
    HAS_RETURNED
};

struct hold {
    uint64_t goroutine; /* 0: the entry is free */
    uint32_t space;
    uint32_t thread;
    bool is_released;
    uint8_t *grow; /* NULL: the thread waits in the detour, and keeps its processor */
    uint8_t call[CALL_BYTES];
    greg_t registers[REGISTERS]; /* with which it goes on */
    uint8_t vectors[XSAVE_BYTES];
};

static uint8_t *detours;
static struct hold *holds;
static struct hold *holds_end;

static uint8_t *loaded(uint32_t address)
{
    return (uint8_t *)(space->running.base + address);
}

static uint8_t *put(uint8_t *at, const char *opcode, uint32_t operand)
{
    size_t len = strlen(opcode);
    for (size_t i = 0; i < len; i++) {
        at[i] = (uint8_t)opcode[i];
    }
    *(uint32_t *)(at + len) = operand;
    return at + len + sizeof(operand);
}

static uint8_t *put_jump(uint8_t *at, const char *opcode, const uint8_t *target)
{
    return put(at, opcode, (uint32_t)(target - (at + strlen(opcode) + sizeof(uint32_t))));
}

static void apply(const struct stub_patch *patch, uint8_t *detour)
{
    static const uint8_t not_equal[] = {0x48, 0x85, 0xe4}; /* test %rsp, %rsp */
    uint8_t *code = loaded(patch->address);
    uint8_t *at = detour;
    if (patch->kind == STUB_PATCH_EXCHANGE) {
        memset(code, NOP, patch->len);
        memcpy(code, not_equal, sizeof(not_equal));
        return;
    }
    if (patch->kind == STUB_PATCH_CHECK) {
        memcpy(at, code, COMPARE_BYTES);
        at = put_jump(at + COMPARE_BYTES, "\x0f\x86", loaded(patch->spill)); /* jbe */
    }
    at =
        put(at, "\x48\xff\x0c\x25", (uint32_t)(uint64_t)&TABLE->counters[patch->counter]); /* dec */
    *put_jump(at, "\x0f\x85", loaded(patch->next)) = TRAP;                                 /* jnz */
    put_jump(code, patch->kind == STUB_PATCH_CHECK ? "\xe9" : "\xe8", detour);
}

static void protect(const uint8_t *from, const uint8_t *to, int access)
{
    long result = REAL(mprotect, from, to - from, PROT_READ | access);
    if (result != 0) {
        stub_fail("the kernel refuses a change of the program's instructions", result);
    }
}

static bool is_patched(void)
{
    return TABLE->patch_count > 0 && TABLE->program == space->running.program;
}

void failpoints_install(void)
{
    const struct space_program *program = &space->program;
    if (!is_patched()) {
        return;
    }
    if (holds == NULL) {
        holds = holds_end = memory_own(HOLDS_MAX * sizeof(*holds));
    }
    size_t bytes = page_up((size_t)TABLE->patch_count * DETOUR_BYTES);
    /* A program that is linked to a low address may have too little room below it. */
    uint64_t end = (uint64_t)program->next_detour;
    detours = memory_at((end >= LOWEST + bytes ? end : SHARED_AT) - bytes, bytes);
    protect(program->code, program->code_end, PROT_WRITE);
    for (size_t i = 0; i < TABLE->patch_count; i++) {
        apply(&TABLE->patches[i], detours + i * DETOUR_BYTES);
    }
    protect(program->code, program->code_end, PROT_EXEC);
    protect(detours, detours + bytes, PROT_EXEC);
}

/* Returns a hold whose traps include this byte; NULL: there is none. */
static const struct hold *hold_at(const uint8_t *code)
{
    for (const struct hold *hold = holds; hold < holds_end; hold++) {
        if (hold->goroutine != 0 && hold->space == space->id &&
            (uint64_t)code - (uint64_t)hold->grow < CALL_BYTES) {
            return hold;
        }
    }
    return NULL;
}

/* Returns the hold of a goroutine; with 0 a free entry. holds_end: there is none. */
static struct hold *hold_of(uint64_t goroutine)
{
    struct hold *hold = holds;
    while (hold < holds_end &&
           (hold->goroutine != goroutine || (goroutine != 0 && hold->space != space->id))) {
        hold++;
    }
    return hold;
}

static _Noreturn void go_to(const uint8_t *code)
{
    current->registers[REG_RIP] = (greg_t)code;
    trap_resume(current);
}

static _Noreturn void call(const uint8_t *function, const uint8_t *back)
{
    current->registers[REG_RSP] -= (greg_t)sizeof(back);
    *(const uint8_t **)current->registers[REG_RSP] = back;
    go_to(function);
}

/* Whatever wakes the thread, it comes to the same trap again. */
static _Noreturn void wait_at(const uint8_t *trap)
{
    current->registers[REG_RIP] = (greg_t)trap;
    current->state = signal_next() != 0 ? THREAD_READY : THREAD_WAITS;
    current->deadline_ns = STUB_NEVER;
    schedule(false);
}

static _Noreturn void begin(const struct stub_patch *patch, const uint8_t *trap)
{
    static const uint8_t traps[CALL_BYTES] = {TRAP, TRAP, TRAP, TRAP, TRAP};
    const struct hold *other = hold_at(loaded(patch->grow));
    struct hold *hold = hold_of(0);
    if (hold == holds_end && holds_end++ == holds + HOLDS_MAX) {
        stub_fail("more than 256 goroutines are held at failpoints", 0);
    }
    *hold = (struct hold){.goroutine = (uint64_t)current->registers[REG_R14],
                          .space = space->id,
                          .thread = current->id};
    memcpy(hold->registers, current->registers, sizeof(hold->registers));
    memcpy(hold->vectors, current->vectors, sizeof(hold->vectors));
    hold->registers[REG_RIP] = (greg_t)loaded(patch->next);
    struct stub_message *message = mail_post(STUB_HELD, 0);
    message->args[0] = hold - holds;
    message->args[1] = patch->counter;
    SHARED->horizon_ns = SHARED->clock_ns; /* no other thread runs before a crash here */
    if (patch->grow == 0) {
        wait_at(trap);
    }
    hold->grow = loaded(patch->grow);
    memcpy(hold->call, other != NULL ? other->call : hold->grow, CALL_BYTES);
    memory_patch(hold->grow, traps, CALL_BYTES);
    go_to(loaded(patch->spill));
}

static _Noreturn void end(struct hold *hold)
{
    if (current->registers[REG_RSP] != hold->registers[REG_RSP]) {
        stub_fail("this version of Go has moved the stack of a goroutine at a failpoint", 0);
    }
    hold->goroutine = 0;
    if (hold->grow != NULL && hold_at(hold->grow) == NULL) {
        memory_patch(hold->grow, hold->call, CALL_BYTES);
    }
    memcpy(current->registers, hold->registers, sizeof(hold->registers));
    memcpy(current->vectors, hold->vectors, sizeof(hold->vectors));
    trap_resume(current);
}

static _Noreturn void advance(struct hold *hold, const uint8_t *trap)
{
    enum stage stage = hold->grow != NULL ? (enum stage)(trap - hold->grow) : HAS_RETURNED;
    if (stage == HAS_SPILLED) {
        call(loaded(TABLE->enter_call), hold->grow + IS_BLOCKED);
    }
    if (!hold->is_released) {
        wait_at(trap);
    }
    if (stage == IS_BLOCKED) {
        call(loaded(TABLE->exit_call), hold->grow + HAS_RETURNED);
    }
    end(hold);
}

void failpoints_trap(void)
{
    const uint8_t *trap = (const uint8_t *)current->registers[REG_RIP];
    uint64_t patch = ((uint64_t)trap - (uint64_t)detours) / DETOUR_BYTES;
    const struct hold *other = hold_at(trap);
    if (!is_patched() || (patch >= TABLE->patch_count && other == NULL)) {
        return;
    }
    struct hold *own = hold_of((uint64_t)current->registers[REG_R14]);
    if (own != holds_end) {
        advance(own, trap);
    }
    if (other != NULL) { /* this goroutine really needs morestack */
        call(trap + CALL_BYTES + *(const int32_t *)(other->call + 1), trap + CALL_BYTES);
    }
    begin(&TABLE->patches[patch], trap);
}

void failpoints_release(int64_t number)
{
    struct hold *hold = &holds[number];
    struct thread *thread = thread_find(hold->thread);
    hold->is_released = true;
    if (thread == NULL) {
        hold->goroutine = 0;
    } else if (thread->state == THREAD_WAITS) {
        thread->state = THREAD_READY;
    }
}
