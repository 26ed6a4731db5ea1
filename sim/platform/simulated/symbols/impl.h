/* Private to the module: the image of a file, and the functions that were found in it. */
#ifndef SYMBOLS_IMPL_H
#define SYMBOLS_IMPL_H

#include <elf.h>
#include <sys/stat.h>

#include "base/array.h"
#include "base/slice.h"
#include "isa/isa.h"
#include "symbols/go_code.h"
#include "symbols/symbols.h"

#define FUNCTIONS_MAX 4000000 /* further functions are left out */

struct function {
    uint64_t address;
    uint64_t end;
    const char *name;       /* points into the image */
    uint8_t go_kind;        /* its funcID in Go's table; 0: an ordinary function */
    struct slice go_frames; /* begins with the table of its frame sizes; empty before Go 1.18 */
};

struct symbols {
    struct symbols *next; /* the file that was read before this one */
    struct stat identity;
    struct mem_pool *pool;
    /* a private mapping of the file, with the pointers that it has when loaded at address 0 */
    uint8_t *image;
    size_t size;
    Elf64_Ehdr header;
    int go_format;
    uint64_t go_start; /* of the functions in Go's table */
    uint64_t go_end;
    ARRAY(struct function) functions; /* sorted by address */
    bool has_functions;
    ARRAY(uint32_t) cpu_reads; /* see symbols_find_cpu_reads */
    bool has_cpu_reads;
    struct go_code go_code; /* made at its first use */
};

/* elf.c */
/* Returns the bytes of the file from `offset` on, at most `len`; none if it is shorter. */
struct slice elf_bytes(const struct symbols *symbols, uint64_t offset, uint64_t len);
/* Returns false if the file has no such segment. */
bool elf_segment(const struct symbols *symbols, size_t index, Elf64_Phdr *segment);
/* Returns the bytes of the section with this name; none if there is no such section. */
struct slice elf_section_named(const struct symbols *symbols, const char *name);
/* Returns the address at which a byte of the image is loaded; 0 if it is not loaded. */
uint64_t elf_address_of(const struct symbols *symbols, const uint8_t *byte);
/* Returns the bytes of the file that are loaded at the address, at most `len`. */
struct slice elf_loaded_at(const struct symbols *symbols, uint64_t address, uint64_t len);
/* Returns the text at `offset`; NULL if it does not end within the table. */
const char *elf_text(struct slice table, uint64_t offset);
/* Writes the pointers of a position-independent program into the image. */
void elf_relocate(struct symbols *symbols);
void elf_add_functions(struct symbols *symbols);

/* go_table.c */
void go_table_add_functions(struct symbols *symbols);
/* Returns by how much the function has lowered the stack pointer at this instruction; UINT64_MAX if
 * that is unknown. */
uint64_t go_frame_bytes(const struct function *f, uint64_t pc);

/* A function with Go's tables that map its instructions to values. */
struct go_record {
    uint64_t address;
    uint64_t end;
    const char *name;
    struct slice frame_sizes;
    struct slice files;
    struct slice lines;
    struct slice file_offsets; /* for each value of `files`, 4 bytes: an offset in `file_names` */
    struct slice file_names;
};
/* Visits the functions in the order of their addresses. Before Go 1.16, they have no files. */
void go_table_visit(const struct symbols *symbols,
                    void (*visit)(void *data, const struct go_record *function), void *data);

/* go_dwarf.c */
struct dwarf {
    struct buf abbrev;
    struct buf info;
    struct buf line;
    struct buf frame;
};
void go_dwarf_write(const struct symbols *symbols, struct mem *mem, struct dwarf *out);

/* go_version.c */
/* Returns the path of the binary's main module; empty: it has none. */
struct slice go_main_module(const struct symbols *symbols);

/* go_names.c */
#define GO_NAME_MAX 256
/* These three take a name with the path of its package. */
bool go_name_is_of_runtime(const char *name);
bool go_name_is_own(const char *name);
/* The same in any other binary: its main module, and libraries beyond those of Go itself. */
bool go_name_is_of_user(const char *name, struct slice module);
void go_name_shorten(const char *name, char out[GO_NAME_MAX]);
/* Like strcmp, but it ignores the "(*" and ")" of methods. */
int go_name_compare(const char *a, const char *b);

/* symbols.c */
/* Like symbols_of, but the file may be only mapped, without its functions. */
struct symbols *symbols_map(const char *path);
/* Returns the function that contains the address, or NULL. */
const struct function *symbols_find(const struct symbols *symbols, uint64_t address);
struct isa_function symbols_code(const struct symbols *symbols, const struct function *function);
void symbols_add(struct symbols *symbols, struct function function);

#endif
