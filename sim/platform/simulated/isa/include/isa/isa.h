/* What the simulator knows, outside of the stub, about the instruction set that it was built for.
 * Each architecture has a directory that defines all of this. The functions only read bytes. */
#ifndef ISA_ISA_H
#define ISA_ISA_H

#include "base/slice.h"

/* A variable of the environment that makes a library ignore features of the CPU. */
struct isa_variable {
    const char *name;
    const char *value;
    const char *separator; /* before a value of the user; NULL: that replaces this one */
};

struct isa {
    const char *name;          /* "x86-64" */
    const char *download_name; /* in the names of etcd's releases: "amd64" */
    uint16_t elf_machine;
    uint32_t relative_relocation;
    const char *dynamic_linker; /* the name of its file */
    uint8_t unit_bytes;         /* in which Go's tables count instructions */
    uint8_t call_bytes;
    /* True if a call leaves its return address in a register, which Go saves at the bottom of the
     * frame. Otherwise the call pushes it. */
    bool has_link_register;
    uint8_t dwarf_stack_pointer;
    uint8_t dwarf_return_address;
    /* True if some kernels cannot trap reads of the CPU's counter. Those are then patched, also in
     * members and in Go's code. */
    bool patches_counter;
    const struct isa_variable *variables; /* ends with a NULL name */
    /* The fields of /proc/cpuinfo: those whose value speaks for itself, those that are shown with
     * their name, and the list of features. Each name is between two bars. */
    const char *cpuinfo_names;
    const char *cpuinfo_numbers;
    const char *cpuinfo_features;
    /* Commands of gdb that define `quorate-pass-steps`, which hands the stub its single steps. */
    const char *gdb_pass_steps;
    /* A condition of gdb: the present signal is a fault of the program, and no trap of the stub. */
    const char *gdb_is_fault;
};

extern const struct isa isa;

/* Reads of the CPU: instructions that show its counter, random numbers or identity ------------- */

/* Calls `visit` for each place whose bytes look like such an instruction. */
void isa_visit_cpu_reads(struct slice code, void (*visit)(void *data, const uint8_t *at),
                         void *data);
/* True if such a place really is one. `function` is empty if its bounds are unknown, and `rest` has
 * the bytes from the place on. */
bool isa_is_cpu_read(struct slice function, struct slice rest);

/* The code that Go's compiler writes. Offsets are within the function. ------------------------- */

#define ISA_NONE SIZE_MAX

struct isa_function {
    uint32_t address;
    struct slice code;
};

/* A function's check of its stack; symbols/go_code.h explains the fields. */
struct isa_stack_check {
    uint32_t address;
    uint32_t len;
    uint32_t next;
    uint32_t spill;
};

/* Returns false if the function does not begin with a check of its stack. */
bool isa_find_stack_check(const struct isa_function *f, struct isa_stack_check *check);
/* Returns the offset of the next place that looks like a direct call, or ISA_NONE. */
size_t isa_next_call(const struct isa_function *f, size_t from);
uint32_t isa_call_target(const struct isa_function *f, size_t call);
/* Returns the address of the instruction that the stub needs after a stack check has failed, or 0.
 * `call` is the offset of the call of morestack. */
uint32_t isa_grow_address(const struct isa_function *f, size_t call);
/* Returns the offset of the next compare-and-swap of 32 bits and sets *len, or returns ISA_NONE. */
size_t isa_next_exchange(const struct isa_function *f, size_t from, size_t *len);
/* Returns the offset of the next load of a global variable and sets *address, or ISA_NONE. */
size_t isa_next_variable(const struct isa_function *f, size_t from, uint64_t *address);

#endif
