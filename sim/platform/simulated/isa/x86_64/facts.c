#include <elf.h>

#include "isa/isa.h"

/* They turn off the features that the stub's `cpuid` does not show, so that libraries choose the
 * same code where it cannot be trapped. */
static const struct isa_variable variables[] = {
    {"GODEBUG",
     "cpu.all=off,cpu.aes=on,cpu.pclmulqdq=on,cpu.popcnt=on,cpu.sse3=on,cpu.sse41=on,cpu.sse42=on,"
     "cpu.ssse3=on,netdns=go",
     ","},
    {"GLIBC_TUNABLES",
     "glibc.cpu.hwcaps=-AVX,-AVX2,-AVX512F,-AVX512CD,-AVX512BW,-AVX512DQ,-AVX512VL,-BMI1,-BMI2,"
     "-FMA,-FMA4,-LZCNT,-MOVBE,-RTM,-ERMS,-XSAVE,-XSAVEC",
     ":"},
    {"OPENSSL_ia32cap", "~0x5000100000000000:0", NULL}, /* without RDRAND, AVX, FMA and leaf 7 */
    {NULL, NULL, NULL},
};

/* The stub single-steps a thread that seems to spin. Those traps have the CPU's trap flag, unlike
 * gdb's own, and must reach the stub even after a `delete` of all breakpoints. */
static const char pass_steps[] =
    "define quorate-pass-steps\n"
    "  pipe catch signal SIGTRAP | cat >/dev/null\n"
    "  set $quorate_steps = $bpnum\n"
    "  with language c -- condition $bpnum ((int)$eflags & 0x100) && $_siginfo.si_code == 2\n"
    "  commands\n"
    "    silent\n"
    "    signal SIGTRAP\n"
    "  end\n"
    "end\n"
    "define hookpost-delete\n"
    "  pipe delete $quorate_steps | cat >/dev/null\n"
    "  quorate-pass-steps\n"
    "end\n";

/* The stub emulates hlt, cpuid, rdtsc and rdtscp, which raise SI_KERNEL, and illegal instructions
 * other than ud2. */
static const char is_fault[] =
    "$_siginfo.si_signo == 4 ? *(unsigned short *)$pc == 0x0b0f : $_siginfo.si_code != 128 || "
    "!(*(unsigned char *)$pc == 0xf4 || *(unsigned short *)$pc == 0xa20f || "
    "*(unsigned short *)$pc == 0x310f || *(unsigned short *)$pc == 0x010f)";

const struct isa isa = {
    .name = "x86-64",
    .download_name = "amd64",
    .elf_machine = EM_X86_64,
    .relative_relocation = R_X86_64_RELATIVE,
    .dynamic_linker = "ld-linux-x86-64.so.2",
    .unit_bytes = 1,
    .call_bytes = 5,
    .dwarf_stack_pointer = 7,
    .dwarf_return_address = 16,
    .variables = variables,
    .cpuinfo_names = "|vendor_id|model name|",
    .cpuinfo_numbers = "|cpu family|model|",
    .cpuinfo_features = "|flags|",
    .gdb_pass_steps = pass_steps,
    .gdb_is_fault = is_fault,
};
