#include <elf.h>

#include "isa/isa.h"

/* AT_HWCAP hides the features from all libraries. */
static const struct isa_variable variables[] = {
    {"GODEBUG", "netdns=go", ","},
    {NULL, NULL, NULL},
};

/* The stub's traps are `udf` with an operand from 0x4000 on, returns to odd addresses, and reads of
 * the counter, which raise SI_KERNEL. */
static const char is_fault[] =
    "$_siginfo.si_signo == 4 ? *(unsigned *)$pc < 0x4000 || *(unsigned *)$pc > 0xffff : "
    "$_siginfo.si_signo == 7 ? (unsigned long)$pc % 4 == 0 : $_siginfo.si_code != 128";

const struct isa isa = {
    .name = "arm64",
    .download_name = "arm64",
    .elf_machine = EM_AARCH64,
    .relative_relocation = R_AARCH64_RELATIVE,
    .dynamic_linker = "ld-linux-aarch64.so.1",
    .unit_bytes = 4,
    .call_bytes = 4,
    .has_link_register = true,
    .dwarf_stack_pointer = 31,
    .dwarf_return_address = 30,
    .patches_counter = true,
    .variables = variables,
    .cpuinfo_names = "|model name|",
    .cpuinfo_numbers = "|CPU implementer|CPU variant|CPU part|",
    .cpuinfo_features = "|Features|",
    .gdb_pass_steps = "define quorate-pass-steps\nend\n", /* the stub's steps end in SIGILL */
    .gdb_is_fault = is_fault,
};
