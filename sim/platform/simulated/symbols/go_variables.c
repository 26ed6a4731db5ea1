/* Finds a variable of a stripped Go program by its initial value. */
#include "impl.h"

uint64_t symbols_find_go_variable(const char *path, uint64_t value)
{
    const struct symbols *symbols = symbols_map(path);
    if (symbols == NULL) {
        return 0;
    }
    struct slice data = elf_section_named(symbols, ".noptrdata");
    const uint8_t *found = NULL;
    for (size_t at = 0; at + sizeof(value) <= data.len; at += sizeof(value)) {
        if (load_u64(data.ptr + at) != value) {
            continue;
        }
        if (found != NULL) {
            return 0;
        }
        found = data.ptr + at;
    }
    return found != NULL ? elf_address_of(symbols, found) : 0;
}
