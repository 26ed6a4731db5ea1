/* Cases for arm64 alone. */
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include "guest.h"
#include "instructions.h"

/* counter_without_bounds has no entry in .eh_frame.
 *
 * long mix(count, flag) loops while *flag is 0, at most `count` times unless that is 0. Each pass
 * has every kind of instruction that a single step emulates, and both outcomes of each condition
 * change the result. */
__asm__(".text\n"
        "counter_without_bounds: mrs x0, cntvct_el0; ret\n"
        "mix: mov x15, x30; mov x2, 1\n"
        "1: ldr x3, 7f; ldr w4, 7f; ldrsw x5, 7f; add x3, x3, x4; eor x3, x3, x5\n"
        "adr x4, 7f; ldr x4, [x4]; adrp x5, 7f; ldr x5, [x5, :lo12:7f]; sub x4, x4, x5\n"
        "mul x6, x0, x3; add x6, x6, x4; ror x7, x6, 17\n"
        ".irp condition, eq, ne, cs, cc, mi, pl, vs, vc, hi, ls, ge, lt, gt, le\n"
        "cmp x6, x7; b.\\condition 2f; add x2, x2, x0; 2: ror x2, x2, 1\n"
        ".endr\n"
        "tbz x6, 3, 2f; add x2, x2, x0; 2: tbnz x6, 41, 2f; eor x2, x2, x0\n"
        "2: and x7, x6, 0x100000001; cbz w7, 2f; add x2, x2, x0; 2: cbnz x7, 2f; eor x2, x2, x0\n"
        "2: bl 6f; adr x7, 6f; blr x7; adr x7, 2f; br x7; udf 0\n"
        "2: cbnz x0, 2f; mov x2, 1; ldr w7, [x1]; cbz w7, 1b; b 3f\n"
        "2: subs x0, x0, 1; b.ne 1b\n"
        "3: mov x0, x2; ret x15\n"
        "6: add x2, x2, x0, lsl 1; ret\n"
        ".balign 8\n"
        "7: .quad 0x9e3779b9ff4a7c15\n");

uint64_t counter_without_bounds(void);
long mix(long count, const volatile int *flag);

static volatile int flag;

static void *set_flag_later(void *data)
{
    usleep(5000);
    flag = 1;
    return data;
}

static void show_processor(char **args)
{
    (void)args;
    printf("%lx %lx %lx %lx %lx %lu\n", getauxval(AT_HWCAP), getauxval(AT_HWCAP2),
           READ_SYSTEM_REGISTER("midr_el1"), READ_SYSTEM_REGISTER("id_aa64isar0_el1"),
           READ_SYSTEM_REGISTER("id_aa64isar1_el1"), READ_SYSTEM_REGISTER("cntfrq_el0"));
    uint64_t before = read_counter();
    printf("%lu\n", counter_without_bounds() - before);
}

/* With pointer authentication, the upper bits of a signed address would be random. */
static void sign_address(char **args)
{
    uint64_t address = 0x1234;
    (void)args;
    __asm__ volatile("mov x17, %0; mov x16, 0; hint 8; mov %0, x17" /* pacia1716 */
                     : "+r"(address)
                     :
                     : "x16", "x17");
    CHECK(address == 0x1234);
}

static void use_sve(char **args)
{
    (void)args;
    __asm__ volatile(".inst 0x2518e3e0" : : : "memory"); /* ptrue p0.b */
    printf("%lu\n", read_counter());
}

static void compute_mix(char **args)
{
    (void)args;
    printf("%lx\n", mix(20000000, &flag));
}

static void wait_in_mix(char **args)
{
    (void)args;
    start_thread(set_flag_later, NULL);
    mix(0, &flag);
}

static void wait_in_generated_code(char **args)
{
    /* 1: ldr w1, [x0]; cbz w1, 1b; ret */
    static const uint32_t loop[] = {0xb9400001, 0x34ffffe1, 0xd65f03c0};
    char *code =
        mmap(NULL, 4096, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANON, -1, 0);
    (void)args;
    memcpy(code, loop, sizeof(loop));
    __builtin___clear_cache(code, code + sizeof(loop));
    start_thread(set_flag_later, NULL);
    ((void (*)(const volatile int *))code)(&flag);
    CHECK(memcmp(code, loop, sizeof(loop)) == 0);
    *(volatile char *)code = 0;
}

/* Within Linux, -512 to -516 are results that restart a call. Each umask returns the one before. */
static void pass_restart_codes(char **args)
{
    (void)args;
    for (long code = -512; code >= -516; code--) {
        syscall(SYS_umask, 022);
        CHECK(syscall(SYS_umask, code) == 022);
        CHECK(syscall(SYS_umask, -4L) == (code & 0777));
        CHECK(syscall(SYS_umask, 0) == 0774);
    }
}

/* No address within an argument may look like such a result. */
static void check_string_addresses(char **args)
{
    for (char **string = args; *string != NULL; string++) {
        CHECK((uint32_t)(uintptr_t)(*string + strlen(*string)) < (uint32_t)-516);
    }
}

const struct guest_case cpu_cases[] = {
    {"processor", show_processor},
    {"sign", sign_address},
    {"sve", use_sve},
    {"mix", compute_mix},
    {"wait-in-mix", wait_in_mix},
    {"wait-in-generated", wait_in_generated_code},
    {"restart-codes", pass_restart_codes},
    {"string-addresses", check_string_addresses},
    {NULL, NULL},
};
