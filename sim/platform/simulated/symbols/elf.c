/* Segments, sections, relocations and symbols of an ELF file. Every offset is checked against the
 * size of the file. */
#include "impl.h"

struct slice elf_bytes(const struct symbols *symbols, uint64_t offset, uint64_t len)
{
    struct slice rest = slice_from(slice_of(symbols->image, symbols->size), offset);
    return slice_of(rest.ptr, len < rest.len ? len : rest.len);
}

/* Copies an element of an array in the file. Returns false if the array is too short. */
static bool element(struct slice array, size_t index, void *into, size_t size)
{
    if (index >= array.len / size) {
        return false;
    }
    memcpy(into, array.ptr + index * size, size);
    return true;
}

bool elf_segment(const struct symbols *symbols, size_t index, Elf64_Phdr *segment)
{
    const Elf64_Ehdr *header = &symbols->header;
    return element(elf_bytes(symbols, header->e_phoff, header->e_phnum * sizeof(*segment)), index,
                   segment, sizeof(*segment));
}

static bool section_at(const struct symbols *symbols, size_t index, Elf64_Shdr *section)
{
    const Elf64_Ehdr *header = &symbols->header;
    return element(elf_bytes(symbols, header->e_shoff, header->e_shnum * sizeof(*section)), index,
                   section, sizeof(*section));
}

static struct slice section_bytes(const struct symbols *symbols, size_t index)
{
    Elf64_Shdr section;
    return section_at(symbols, index, &section)
               ? elf_bytes(symbols, section.sh_offset, section.sh_size)
               : slice_of(NULL, 0);
}

const char *elf_text(struct slice table, uint64_t offset)
{
    struct slice text = slice_from(table, offset);
    return text.len > 0 && memchr(text.ptr, 0, text.len) != NULL ? (const char *)text.ptr : NULL;
}

struct slice elf_section_named(const struct symbols *symbols, const char *name)
{
    struct slice names = section_bytes(symbols, symbols->header.e_shstrndx);
    Elf64_Shdr section;
    for (size_t i = 0; section_at(symbols, i, &section); i++) {
        const char *own = elf_text(names, section.sh_name);
        if (own != NULL && strcmp(own, name) == 0) {
            return section_bytes(symbols, i);
        }
    }
    return slice_of(NULL, 0);
}

uint64_t elf_address_of(const struct symbols *symbols, const uint8_t *byte)
{
    uint64_t offset = (uint64_t)(byte - symbols->image);
    Elf64_Phdr segment;
    for (size_t i = 0; elf_segment(symbols, i, &segment); i++) {
        if (segment.p_type == PT_LOAD && offset - segment.p_offset < segment.p_filesz) {
            return segment.p_vaddr + (offset - segment.p_offset);
        }
    }
    return 0;
}

struct slice elf_loaded_at(const struct symbols *symbols, uint64_t address, uint64_t len)
{
    Elf64_Phdr segment;
    for (size_t i = 0; elf_segment(symbols, i, &segment); i++) {
        if (segment.p_type == PT_LOAD && address - segment.p_vaddr < segment.p_filesz) {
            return elf_bytes(symbols, segment.p_offset + (address - segment.p_vaddr), len);
        }
    }
    return slice_of(NULL, 0);
}

/* Returns the value of a tag of the dynamic segment; 0 if there is none. */
static uint64_t dynamic_value(const struct symbols *symbols, int64_t tag)
{
    Elf64_Phdr segment;
    for (size_t i = 0; elf_segment(symbols, i, &segment); i++) {
        if (segment.p_type != PT_DYNAMIC) {
            continue;
        }
        struct slice tags = elf_bytes(symbols, segment.p_offset, segment.p_filesz);
        Elf64_Dyn entry;
        for (size_t k = 0; element(tags, k, &entry, sizeof(entry)); k++) {
            if (entry.d_tag == tag) {
                return entry.d_un.d_val;
            }
        }
        break;
    }
    return 0;
}

void elf_relocate(struct symbols *symbols)
{
    struct slice relocations =
        elf_loaded_at(symbols, dynamic_value(symbols, DT_RELA), dynamic_value(symbols, DT_RELASZ));
    Elf64_Rela relocation;
    for (size_t i = 0; element(relocations, i, &relocation, sizeof(relocation)); i++) {
        struct slice pointer = elf_loaded_at(symbols, relocation.r_offset, 8);
        if (ELF64_R_TYPE(relocation.r_info) == isa.relative_relocation && pointer.len == 8) {
            store_u64(symbols->image + (pointer.ptr - symbols->image),
                      (uint64_t)relocation.r_addend);
        }
    }
}

void elf_add_functions(struct symbols *symbols)
{
    Elf64_Shdr section;
    for (size_t i = 0; section_at(symbols, i, &section); i++) {
        if (section.sh_type != SHT_SYMTAB && section.sh_type != SHT_DYNSYM) {
            continue;
        }
        struct slice table = section_bytes(symbols, i);
        struct slice names = section_bytes(symbols, section.sh_link);
        Elf64_Sym symbol;
        for (size_t k = 0; element(table, k, &symbol, sizeof(symbol)); k++) {
            if (ELF64_ST_TYPE(symbol.st_info) == STT_FUNC && symbol.st_shndx != SHN_UNDEF) {
                symbols_add(symbols, (struct function){.address = symbol.st_value,
                                                       .end = symbol.st_value + symbol.st_size,
                                                       .name = elf_text(names, symbol.st_name)});
            }
        }
    }
}
