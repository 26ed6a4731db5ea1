/* Finds the instructions that read random numbers or the number of the core, which a kernel cannot
 * trap on every processor. Their bytes also occur inside other instructions, so each place is
 * confirmed by decoding its whole function. The bounds of functions come from .eh_frame_hdr (Linux
 * Standard Base, 10.6), which stripped files have too. */
#include <string.h>

#include "base/macros.h"
#include "impl.h"

#define TABLE_AT      12
#define ROW_BYTES     8
#define FRAME_SIZE_AT 12 /* in the description of a frame: the size of its function */

/* Each opcode is 0x0f and this byte. */
static const struct instruction {
    uint8_t opcode;
    uint8_t least_operand; /* of the next byte: ModRM, which has to name a register */
} instructions[] = {
    {0xc7, 0xf0}, /* rdrand, rdseed and rdpid */
    {0x03, 0xc0}, /* lsl */
    {0xa2, 0},    /* cpuid */
};

/* Returns the function in the segment `code` that has the byte at this offset of the file; or none.
 */
static struct slice function_around(const struct symbols *symbols, const Elf64_Phdr *index,
                                    const Elf64_Phdr *code, uint64_t offset)
{
    struct slice header = elf_bytes(symbols, index->p_offset, index->p_filesz);
    struct slice rows = slice_from(header, TABLE_AT);
    uint64_t base = index->p_vaddr - code->p_vaddr + code->p_offset;
    size_t low = 0; /* becomes the number of functions that begin at or before the byte */
    /* All linkers choose these encodings. */
    size_t high = slice_starts_with(header, "\x01\x1b\x03\x3b") ? rows.len / ROW_BYTES : 0;
    high = high > 0 && load_u32(header.ptr + 8) < high ? load_u32(header.ptr + 8) : high;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (base + (uint64_t)(int32_t)load_u32(rows.ptr + middle * ROW_BYTES) <= offset) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    if (low == 0) {
        return slice_str("");
    }
    const uint8_t *row = rows.ptr + (low - 1) * ROW_BYTES;
    struct slice size = elf_bytes(
        symbols, index->p_offset + (uint64_t)(int32_t)load_u32(row + 4) + FRAME_SIZE_AT, 4);
    return elf_bytes(symbols, base + (uint64_t)(int32_t)load_u32(row),
                     size.len == 4 ? load_u32(size.ptr) : 0);
}

/* True if an instruction of the function has its opcode there, after at most one prefix and REX. */
static bool has_opcode_at(struct slice function, const uint8_t *opcode)
{
    bool is_found = false;
    for (size_t len; function.ptr != NULL && (len = instruction_length(function)) > 0;
         function = slice_from(function, len)) {
        const uint8_t *at = function.ptr + (function.ptr[0] == 0x66 || function.ptr[0] == 0xf3);
        is_found = is_found || at + ((*at & 0xf0) == 0x40) == opcode;
    }
    return is_found && function.len == 0;
}

static void search(struct symbols *symbols, const Elf64_Phdr *index, const Elf64_Phdr *segment,
                   const struct instruction *wanted)
{
    struct slice code = elf_bytes(symbols, segment->p_offset, segment->p_filesz);
    for (const uint8_t *at;
         code.len > 2 && (at = memchr(code.ptr + 1, wanted->opcode, code.len - 2)) != NULL;
         code = slice_from(code, (size_t)(at - code.ptr))) {
        uint64_t offset = (uint64_t)(at - symbols->image);
        if (at[-1] == 0x0f && at[1] >= wanted->least_operand && offset <= UINT32_MAX &&
            has_opcode_at(function_around(symbols, index, segment, offset), at - 1)) {
            *ARRAY_PUSH(mem_pool_mem(symbols->pool), symbols->cpu_reads) = (uint32_t)offset;
        }
    }
}

static void search_all(struct symbols *symbols, const struct instruction *wanted)
{
    Elf64_Phdr index = {0};
    Elf64_Phdr segment;
    for (size_t i = 0; index.p_type != PT_GNU_EH_FRAME; i++) {
        if (!elf_segment(symbols, i, &index)) {
            return;
        }
    }
    for (size_t i = 0; elf_segment(symbols, i, &segment); i++) {
        if (segment.p_type == PT_LOAD && (segment.p_flags & (PF_X | PF_W)) == PF_X) {
            search(symbols, &index, &segment, wanted);
        }
    }
}

/* glibc only asks for features, which GLIBC_TUNABLES hides. It does so in many places, and each
 * exec would have to patch them. */
static bool is_c_library(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL &&
           (strcmp(slash, "/libc.so.6") == 0 || strcmp(slash, "/ld-linux-x86-64.so.2") == 0);
}

uint32_t symbols_find_cpu_reads(const char *path, uint32_t *offsets, uint32_t most)
{
    struct symbols *symbols = symbols_map(path);
    uint32_t count = 0;
    if (symbols != NULL && !symbols->has_cpu_reads) {
        symbols->has_cpu_reads = true;
        for (size_t i = 0; i < COUNT(instructions) && !is_c_library(path); i++) {
            search_all(symbols, &instructions[i]);
        }
    }
    for (; symbols != NULL && count < most && count < symbols->cpu_reads.count; count++) {
        offsets[count] = symbols->cpu_reads.items[count];
    }
    return count;
}
