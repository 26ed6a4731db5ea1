#include "fault/hidden_files.h"

#include "base/text.h"

struct slice hidden_files_cut_path(struct slice *rest)
{
    const ptrdiff_t comma = text_find(*rest, ",/");
    struct slice path = slice_of(rest->ptr, comma >= 0 ? (size_t)comma : rest->len);
    *rest = slice_from(*rest, path.len + (comma >= 0 ? 1 : 0));
    while (path.len > 1 && path.ptr[path.len - 1] == '/') {
        path.len--;
    }
    return path;
}
