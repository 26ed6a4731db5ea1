/* Finds the instructions that read from the real CPU. Data can look like them, so each place is
 * confirmed within its function. The bounds of functions come from .eh_frame_hdr (Linux Standard
 * Base, 10.6), which stripped files have too, from .eh_frame itself, or from Go's table. */
#include <string.h>

#include "impl.h"

#define TABLE_AT  12
#define ROW_BYTES 8
/* In the description of a frame: the start of its function, relative to this field, and its size.
 */
#define FRAME_START_AT 8
#define FRAME_SIZE_AT  12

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

/* The same for a file without the index, as musl-gcc links them. `frames` is its .eh_frame. */
static struct slice unindexed_function_around(const struct symbols *symbols, struct slice frames,
                                              const uint8_t *at)
{
    const uint64_t address = elf_address_of(symbols, at);
    uint64_t frame = frames.len > 0 ? elf_address_of(symbols, frames.ptr) : 0;
    while (frames.len >= FRAME_SIZE_AT + 4) {
        const uint64_t bytes = 4 + (uint64_t)load_u32(frames.ptr);
        const bool has_function = bytes >= FRAME_SIZE_AT + 4 && load_u32(frames.ptr + 4) != 0;
        const uint64_t start =
            frame + FRAME_START_AT + (uint64_t)(int32_t)load_u32(frames.ptr + FRAME_START_AT);
        const uint32_t size = load_u32(frames.ptr + FRAME_SIZE_AT);
        if (has_function && address - start < size) {
            return elf_loaded_at(symbols, start, size);
        }
        frames = slice_from(frames, bytes);
        frame += bytes;
    }
    return slice_str("");
}

struct search {
    const char *path;
    struct symbols *symbols;
    Elf64_Phdr index;    /* of the functions; empty: the file has none */
    struct slice frames; /* of a file without that index */
    Elf64_Phdr segment;
};

static struct slice go_function_around(const struct search *s, const uint8_t *at)
{
    const struct symbols *symbols = symbols_of(s->path);
    const struct function *f = symbols == s->symbols && symbols->go_format != 0
                                   ? symbols_find(symbols, elf_address_of(symbols, at))
                                   : NULL;
    return f != NULL ? elf_loaded_at(symbols, f->address, f->end - f->address) : slice_str("");
}

static void confirm(void *data, const uint8_t *at)
{
    const struct search *s = data;
    uint64_t offset = (uint64_t)(at - s->symbols->image);
    struct slice function = s->frames.len > 0
                                ? unindexed_function_around(s->symbols, s->frames, at)
                                : function_around(s->symbols, &s->index, &s->segment, offset);
    if ((uintptr_t)at - (uintptr_t)function.ptr >= function.len) {
        function = isa.patches_counter ? go_function_around(s, at) : slice_str("");
    }
    if (offset <= UINT32_MAX &&
        isa_is_cpu_read(function, elf_bytes(s->symbols, offset, UINT64_MAX))) {
        *ARRAY_PUSH(mem_pool_mem(s->symbols->pool), s->symbols->cpu_reads) = (uint32_t)offset;
    }
}

static void search(struct symbols *symbols, const char *path)
{
    struct search s = {.path = path, .symbols = symbols};
    for (size_t i = 0; elf_segment(symbols, i, &s.segment); i++) {
        if (s.segment.p_type == PT_GNU_EH_FRAME) {
            s.index = s.segment;
        }
    }
    if (s.index.p_filesz == 0) {
        s.frames = elf_section_named(symbols, ".eh_frame");
    }
    if (s.index.p_filesz == 0 && s.frames.len == 0 && !isa.patches_counter) {
        return;
    }
    for (size_t i = 0; elf_segment(symbols, i, &s.segment); i++) {
        if (s.segment.p_type == PT_LOAD && (s.segment.p_flags & (PF_X | PF_W)) == PF_X) {
            isa_visit_cpu_reads(elf_bytes(symbols, s.segment.p_offset, s.segment.p_filesz), confirm,
                                &s);
        }
    }
}

/* glibc only asks for features, which are hidden in other ways. It does so in many places, and each
 * exec would have to patch them. */
static bool is_c_library(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL &&
           (strcmp(slash, "/libc.so.6") == 0 || strcmp(slash + 1, isa.dynamic_linker) == 0);
}

uint32_t symbols_find_cpu_reads(const char *path, uint32_t *offsets, uint32_t most)
{
    struct symbols *symbols = symbols_map(path);
    uint32_t count = 0;
    if (symbols != NULL && !symbols->has_cpu_reads) {
        symbols->has_cpu_reads = true;
        if (!is_c_library(path)) {
            search(symbols, path);
        }
    }
    for (; symbols != NULL && count < most && count < symbols->cpu_reads.count; count++) {
        offsets[count] = symbols->cpu_reads.items[count];
    }
    return count;
}
