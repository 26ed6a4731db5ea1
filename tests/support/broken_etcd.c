#define _DEFAULT_SOURCE
#include "broken_etcd.h"

#include <elf.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include <cmocka.h>

#include "symbols/go_code.h"
#include "symbols/symbols.h"

static off_t offset_of_address(int fd, uint64_t address)
{
    Elf64_Ehdr header;
    Elf64_Phdr segment;
    assert_int_equal(pread(fd, &header, sizeof(header), 0), sizeof(header));
    for (size_t i = 0;; i++) {
        assert_true(i < header.e_phnum);
        assert_int_equal(
            pread(fd, &segment, sizeof(segment), (off_t)(header.e_phoff + i * sizeof(segment))),
            sizeof(segment));
        if (segment.p_type == PT_LOAD && address - segment.p_vaddr < segment.p_filesz) {
            return (off_t)(address - segment.p_vaddr + segment.p_offset);
        }
    }
}

/* Returns the address of unused bytes behind the last variable. */
static uint64_t spare_address(int fd)
{
    Elf64_Ehdr header;
    Elf64_Phdr segment;
    uint64_t end = 0;
    assert_int_equal(pread(fd, &header, sizeof(header), 0), sizeof(header));
    for (size_t i = 0; i < header.e_phnum; i++) {
        assert_int_equal(
            pread(fd, &segment, sizeof(segment), (off_t)(header.e_phoff + i * sizeof(segment))),
            sizeof(segment));
        end = segment.p_type == PT_LOAD ? segment.p_vaddr + segment.p_memsz : end;
    }
    assert_true(end % 4096 != 0 && end % 4096 <= 4088);
    return (end | 4095) - 7;
}

/* Writes the new code of the function at `address`, and returns its length. */
static size_t write_code(const char *etcd, int fd, uint64_t address, enum breakage how,
                         uint8_t code[32])
{
    if (how == FUNCTION_DENIES_ONCE) {
        /* lea COUNTER(%rip), %rax; incl (%rax); cmpl $12, (%rax); setne %al; ret */
        static const uint8_t counting[] = {0x48, 0x8d, 0x05, 0,    0,    0,    0,    0xff,
                                           0x00, 0x83, 0x38, 0x0c, 0x0f, 0x95, 0xc0, 0xc3};
        memcpy(code, counting, sizeof(counting));
        store_u32(code + 3, (uint32_t)(spare_address(fd) - address - 7));
        return sizeof(counting);
    }
    /* Two zeros are a nil error for `ret`, and a nil channel, which blocks forever, for `jmp`. */
    const uint8_t zeros[9] = {0x31, 0xc0, 0x31, 0xdb, how == FUNCTION_HANGS ? 0xe9 : 0xc3};
    memcpy(code, zeros, sizeof(zeros));
    store_u32(code + 5, (uint32_t)(symbols_address(symbols_of(etcd), "runtime.chanrecv1") -
                                   address - sizeof(zeros)));
    return sizeof(zeros);
}

void broken_etcd_write(const char *etcd, const char *function, enum breakage how, const char *path)
{
    const struct go_function *found = go_code_find(go_code_of(etcd), function);
    /* Failpoints leave out the functions of Go's runtime. */
    uint64_t address =
        found != NULL ? found->spots[0].address : symbols_address(symbols_of(etcd), function);
    if (address == 0) {
        fail_msg("%s has no function %s", etcd, function);
        return;
    }
    int from = open(etcd, O_RDONLY | O_CLOEXEC);
    int to = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0700);
    assert_true(from >= 0 && to >= 0);
    for (ssize_t copied; (copied = sendfile(to, from, NULL, 1 << 24)) != 0;) {
        assert_true(copied > 0);
    }
    uint8_t code[32];
    size_t len = write_code(etcd, from, address, how, code);
    assert_int_equal(pwrite(to, code, len, offset_of_address(from, address)), len);
    assert_int_equal(close(from) | close(to), 0);
}
