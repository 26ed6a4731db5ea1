#define _DEFAULT_SOURCE
#include "broken_etcd.h"

#include <elf.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include <cmocka.h>

#include "machine_code.h"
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
                         uint8_t *code)
{
    if (how == FUNCTION_DENIES_ONCE) {
        return machine_code_deny_once(code, address, spare_address(fd), 12);
    }
    if (how == FUNCTION_HANGS) {
        /* Receiving from a nil channel blocks forever. */
        return machine_code_pass_zeros(code, address,
                                       symbols_address(symbols_of(etcd), "runtime.chanrecv1"));
    }
    return machine_code_return_zeros(code);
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
    uint8_t code[MACHINE_CODE_MAX];
    size_t len = write_code(etcd, from, address, how, code);
    assert_int_equal(pwrite(to, code, len, offset_of_address(from, address)), len);
    assert_int_equal(close(from) | close(to), 0);
}
