/* Functions of the installed etcd, of this test, and of small files with each format of Go's
 * table. */
#define _POSIX_C_SOURCE 200809L
/* clang-format off */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
/* clang-format on */

#include <elf.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/fmt.h"
#include "base/rng.h"
#include "base/slice.h"
#include "isa/isa.h"
#include "symbols/symbols.h"

#define LOADED 0x400000 /* address of the first byte of a small file */
#define TEXT   0x500000

/* A position-independent program without sections. */
struct program {
    Elf64_Ehdr header;
    Elf64_Phdr segments[2];
    Elf64_Dyn dynamic[2];
    Elf64_Rela relocation;
    uint8_t table[256];
    uint64_t module[24];
};

enum {
    NAMES = 72,
    INDEX = 96,
    RECORDS = 160
}; /* offsets in the table */

static void put_field(uint8_t *at, size_t width, uint64_t value)
{
    memcpy(at, &value, width);
}

/* Returns a program with the functions main.a and main.b, of 32 bytes each. */
static struct program program_of(int format)
{
    struct program p = {
        .header = {.e_ident = ELFMAG "\2",
                   .e_type = ET_DYN,
                   .e_phoff = offsetof(struct program, segments),
                   .e_phnum = 2},
        .segments = {{PT_LOAD, PF_W, 0, LOADED, .p_filesz = sizeof(p)},
                     {PT_DYNAMIC, 0, offsetof(struct program, dynamic), .p_filesz = 32}},
        .dynamic = {{DT_RELA, {LOADED + offsetof(struct program, relocation)}},
                    {DT_RELASZ, {sizeof(p.relocation)}}}};
    size_t width = format >= 18 ? 4 : 8;
    size_t index = format == 2 ? 16 : INDEX;
    store_u32(p.table, format == 2 ? ~4U : format == 16 ? ~5U : format == 18 ? ~15U : ~14U);
    store_u32(p.table + 4, 0x08000000U | (uint32_t)isa.unit_bytes << 16);
    store_u64(p.table + 8, 2);
    if (format > 2) {
        store_u64(p.table + (format == 16 ? 24 : 32), NAMES);
        store_u64(p.table + (format == 16 ? 56 : 64), INDEX);
    }
    memcpy(p.table + NAMES, "main.a\0main.b", 14);
    for (size_t n = 0; n < 3; n++) {
        uint64_t entry = (format >= 18 ? 0 : TEXT) + 32 * n;
        size_t record = RECORDS + 16 * n;
        put_field(p.table + index + 2 * n * width, width, entry);
        put_field(p.table + index + (2 * n + 1) * width, width, record - (format == 2 ? 0 : index));
        put_field(p.table + record, width, entry);
        put_field(p.table + record + width, 4, (format == 2 ? NAMES : 0) + 7 * n);
    }
    uint64_t table = LOADED + offsetof(struct program, table);
    if (format == 18) {
        p.relocation = (Elf64_Rela){table + 24, isa.relative_relocation, TEXT};
    } else if (format == 20) {
        p.module[0] = table;
        p.module[1] = table + NAMES;
        p.module[20] = TEXT;
    }
    return p;
}

static const struct symbols *symbols_in(const void *bytes, size_t len)
{
    char path[] = "/tmp/quorate-symbols-XXXXXX";
    int fd = mkstemp(path);
    assert_int_equal(write(fd, bytes, len), len);
    const struct symbols *symbols = symbols_of(path);
    assert_ptr_equal(symbols_of(path), symbols);
    assert_int_equal(unlink(path) | close(fd), 0);
    return symbols;
}

static void test_each_format_of_the_go_table_is_read(void **state)
{
    static const int formats[] = {2, 16, 18, 20};
    (void)state;
    for (size_t i = 0; i < 4; i++) {
        struct program program = program_of(formats[i]);
        const struct symbols *symbols = symbols_in(&program, sizeof(program));
        assert_int_equal(symbols_go_format(symbols), formats[i]);
        assert_int_equal(symbols_address(symbols, "main.b"), TEXT + 32);
        assert_int_equal(symbols_address(symbols, "main"), 0);
        assert_null(symbols_name(symbols, TEXT - 1));
        assert_string_equal(symbols_name(symbols, TEXT + 31), "main.a");
        assert_string_equal(symbols_name(symbols, TEXT + 32), "main.b");
        assert_null(symbols_name(symbols, TEXT + 64));
    }
}

static void test_stock_etcd_has_the_functions_of_channels(void **state)
{
    char path[4096] = "";
    (void)state;
    for (struct slice rest = slice_str(getenv("PATH")); rest.len > 0 && access(path, X_OK) != 0;) {
        struct slice folder = slice_cut(&rest, ':');
        fmt(path, sizeof(path), "%.*s/etcd", (int)folder.len, (const char *)folder.ptr);
    }
    const struct symbols *symbols = symbols_of(path);
    assert_non_null(symbols);
    uint64_t address = symbols_address(symbols, "runtime.selectgo");
    assert_string_equal(symbols_name(symbols, address + 100), "runtime.selectgo");
    assert_int_not_equal(symbols_address(symbols, "runtime.chansend"), 0);
    assert_int_not_equal(symbols_address(symbols, "runtime.chanrecv"), 0);
}

static void test_a_c_program_has_its_elf_symbols(void **state)
{
    const struct symbols *symbols = symbols_of("/proc/self/exe");
    (void)state;
    uint64_t address = symbols_address(symbols, "symbols_of");
    assert_int_equal(symbols_go_format(symbols), 0);
    assert_int_equal(symbols_address(symbols, "symbols_name") - address,
                     (uintptr_t)symbols_name - (uintptr_t)symbols_of);
    assert_string_equal(symbols_name(symbols, address + 1), "symbols_of");
}

static void test_malformed_files_give_no_function_outside_of_the_file(void **state)
{
    struct rng rng = {.key = 1};
    (void)state;
    assert_null(symbols_of("/"));
    assert_null(symbols_in("#!/bin/sh\n", 10));
    for (size_t round = 0; round < 400; round++) {
        struct program program = program_of(round % 2 == 0 ? 2 : 20);
        size_t at = 1 + (size_t)rng_below(&rng, sizeof(program) / 8 - 1);
        store_u64((uint8_t *)&program + 8 * at, rng_u64(&rng) >> rng_below(&rng, 64));
        const char *name = symbols_name(symbols_in(&program, sizeof(program)), TEXT + 40);
        assert_true(name == NULL || strlen(name) < sizeof(program));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_format_of_the_go_table_is_read),
        cmocka_unit_test(test_stock_etcd_has_the_functions_of_channels),
        cmocka_unit_test(test_a_c_program_has_its_elf_symbols),
        cmocka_unit_test(test_malformed_files_give_no_function_outside_of_the_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
