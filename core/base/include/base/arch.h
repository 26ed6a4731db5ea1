/* The architecture for which this program was built. */
#ifndef BASE_ARCH_H
#define BASE_ARCH_H

#define ARCH_X86_64 "x86-64"

/* Returns ARCH_X86_64, "arm64", or the name that CMake has for another one. */
const char *arch_name(void);
/* Returns "with AES" or "without AES" if the simulator accepts CPUs of both kinds; else NULL. */
const char *arch_cpu_kind(void);

#endif
