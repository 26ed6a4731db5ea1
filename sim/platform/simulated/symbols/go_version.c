/* Reads the version of Go and the main module from .go.buildinfo, which does not depend on the
 * function table. It begins with a mark, the size of a pointer and flags. Since Go 1.18 the version
 * follows at byte 32, after its length; Go 1.13 to 1.17 have a pointer to it. */
#include "base/text.h"
#include "impl.h"

#define MARK       "\xff Go buildinf:"
#define FLAGS_AT   15
#define IS_INLINE  2
#define VERSION_AT 33

int symbols_go_version(const struct symbols *symbols)
{
    struct slice info = elf_section_named(symbols, ".go.buildinfo");
    if (info.len < VERSION_AT - 1 || !slice_starts_with(info, MARK)) {
        return 0;
    }
    if ((info.ptr[FLAGS_AT] & IS_INLINE) == 0) {
        return 13;
    }
    struct slice text = slice_from(info, VERSION_AT);
    text = slice_starts_with(text, "devel ") ? slice_from(text, strlen("devel ")) : text;
    if (!slice_starts_with(text, "go1.")) { /* an obfuscator has removed it */
        return 0;
    }
    int minor = 0;
    for (size_t i = strlen("go1.");
         i < text.len && text.ptr[i] >= '0' && text.ptr[i] <= '9' && minor < 1000; i++) {
        minor = 10 * minor + (text.ptr[i] - '0');
    }
    return minor;
}

/* After the version come the lines that `go version -m` prints. */
struct slice go_main_module(const struct symbols *symbols)
{
    static const char mark[] = "\nmod\t";
    struct slice info = elf_section_named(symbols, ".go.buildinfo");
    ptrdiff_t at = text_find(info, mark);
    struct slice rest = slice_from(info, at >= 0 ? (size_t)at + strlen(mark) : info.len);
    return slice_cut(&rest, '\t');
}
